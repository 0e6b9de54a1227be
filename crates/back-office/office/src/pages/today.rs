//! One business day at a glance, compared with the same weekday a week earlier.

use std::collections::BTreeSet;

use maud::{Html, html};
use model::BusinessDay;
use reports::{ReceiptCriteria, RowRange, SalesGroup, SalesRanking, SalesRow};

use super::reports::Selection;
use super::reports::period::{DaySpan, date_field, date_menu, days_before, optional_day};
use super::reports::sales::{self, SalesSummary, net_of};
use super::{attention, items, lanes};
use crate::widgets::{self, Tint, mark};
use crate::{Cx, Icon, OfficeResult, PageResult, PageRoute, Permit, form, t};

const BEST_SELLERS: usize = 5;

pub(crate) fn routes() -> Vec<PageRoute> {
    vec![PageRoute::get("/", Permit::View, page)]
}

/// Shows the day in the parameter `day`, or today. A user who may not see sales starts at the scanner.
pub fn page(cx: &Cx) -> PageResult {
    if !cx.may(Permit::Reports) {
        return cx.redirect(&cx.link("/scan"));
    }

    let day = optional_day(cx, "day").unwrap_or(cx.site.today);
    let is_today = day == cx.site.today;

    let body = html! {
        (cx.missing_notices(day, day)?)
        @if is_today { (super::backups::warning(cx)?) }
        .two.today {
            .stack { (sales_card(cx, day)?) .later { (best_sellers(cx, day)?) } }
            .stack {
                @if is_today { (attention::today_section(cx)?) }
                (lanes::outage_cards(cx, day)?)
                @if cx.is_one_store() {
                    (registers(cx, day)?)
                    .later { (closing(cx, if is_today { day.previous() } else { day })?) }
                }
            }
        }
    };

    let days = html! {
        .presets {
            @for day in (0..6).map(|ago| days_before(cx.site.today, ago)) {
                @let value = if day == cx.site.today { String::new() } else { day.to_string() };
                a href=(cx.link_with("/", "day", &value)) { (day_name(cx, day)) }
            }
        }
        (form::filters(cx, &[], date_field(cx, "day", "reports-day", Some(day))))
    };

    let menu = date_menu(cx, &DaySpan::day(day).describe(cx), days);
    cx.page_with_actions(day_name(cx, day), menu, body)
}

fn day_name(cx: &Cx, day: BusinessDay) -> String {
    if day == cx.site.today {
        t!(cx, "nav-today")
    } else if day == cx.site.today.previous() {
        t!(cx, "today-yesterday")
    } else {
        cx.weekday(day)
    }
}

fn select(cx: &Cx, day: BusinessDay) -> Selection<'_> {
    Selection {
        cx,
        span: DaySpan::day(day),
        currency: cx.currency(),
    }
}

fn report_link(cx: &Cx, day: BusinessDay, by: &str, label: &str) -> Html {
    html! { a href=(DaySpan::day(day).url(cx, "/reports", &[("by", by)])) { (t!(cx, label)) } }
}

/// Renders a row that ends with its net sales. It is a link unless `url` is empty.
fn amount_row(url: &str, start: Html, title: &str, note: Html, net: String) -> Html {
    let content = html! { (start) span.grow { (title) small { (note) } } b { (net) } };
    html! { @if url.is_empty() { div { (content) } } @else { a href=(url) { (content) } } }
}

/// Renders a day's net sales by hour, with its transactions, average sale and margin.
pub fn sales_card(cx: &Cx, day: BusinessDay) -> OfficeResult<Html> {
    let selection = select(cx, day);
    let (hours, totals, total) = selection.report(|db, filter| {
        let totals = reports::sales(db, &selection.span.filter(cx), SalesGroup::Total)?;
        let total = match totals.iter().find(|row| row.currency() == cx.currency()) {
            Some(total) => total.clone(),
            None => reports::sales_total(db, filter, cx.currency())?,
        };
        Ok((reports::sales(db, filter, SalesGroup::Hour)?, totals, total))
    })?;
    let past = selection.past_sales(SalesGroup::Hour)?;

    let (heading, past_name) = if day == cx.site.today {
        (
            t!(cx, "today-net-at", time = cx.time(cx.site.now)),
            t!(cx, "today-last-weekday", weekday = cx.weekday(day)),
        )
    } else {
        (
            t!(cx, "reports-net"),
            selection.span.comparable().describe(cx),
        )
    };

    let summary = SalesSummary {
        heading,
        total: &total,
        trend: html! {
            (comparison(&selection, &hours, &past))
            @for other in totals.iter().filter(|row| row.currency() != cx.currency()) {
                @let url = selection.span.url(cx, "/reports", &[("currency", &other.currency().to_string())]);
                p { a href=(url) { "+ " (cx.price(other.net)) " " (other.currency()) } }
            }
        },
        bars: selection.hour_bars(&hours, &past),
        legend: [day_name(cx, day), past_name],
    };
    Ok(summary.render(&selection))
}

/// Compares the hours that are over with the same hours a week earlier.
fn comparison(selection: &Selection<'_>, hours: &[SalesRow], past: &[SalesRow]) -> Html {
    let cx = selection.cx;
    let day = selection.span.first;

    let first_hour = cx.site.settings.day_starts_at_hour;
    let by_clock = cx.site.now.business_day_starting_at(first_hour);
    let is_over = |hour: &u8| day < by_clock || (day == by_clock && *hour != cx.hour());
    let [now, past] = [hours, past].map(|rows| {
        let over = sales::business_hours(cx).take_while(is_over);
        over.map(|hour| net_of(rows, &format!("{hour:02}")))
            .fold(0, i64::saturating_add)
    });

    let sentence = if day == by_clock {
        t!(
            cx,
            if now < past {
                "today-behind"
            } else {
                "today-ahead"
            },
            amount = cx.money(selection.amount(now.saturating_sub(past).saturating_abs())),
            weekday = cx.weekday(day),
            time = sales::hour_label(cx, cx.hour()),
        )
    } else {
        let period = selection.span.comparable().describe(cx);
        t!(cx, "reports-against", period = period)
    };
    sales::trend(cx, now, past, &sentence)
}

/// Renders the items with the highest net sales, and their stock.
fn best_sellers(cx: &Cx, day: BusinessDay) -> OfficeResult<Html> {
    let selection = select(cx, day);
    let range = RowRange::first(BEST_SELLERS);
    let rows = sales::item_sales(&selection, SalesRanking::Net, range)?;
    if rows.is_empty() {
        return Ok(html! {});
    }

    let records = cx.records()?;
    let stock = cx.stock()?;

    let rows = rows.iter().map(|row| {
        let item = records.items.get(&row.key.as_str().into());
        let left = item.and_then(|item| {
            if day != cx.site.today {
                return None;
            }
            let level = stock.of(&item.id);
            let milli = level.milli.filter(|milli| *milli >= 0)?;
            Some((cx.quantity_of(item, milli), level.is_low(item)))
        });

        let note = html! {
            (t!(cx, "today-sold", quantity = cx.quantity(sales::quantity_sold(&records, row))))
            @match left {
                Some((left, true)) => { " · " b.caution { (t!(cx, "today-left-low", quantity = left)) } }
                Some((left, false)) => { " · " (t!(cx, "today-left", quantity = left)) }
                None => {}
            }
        };
        let picture = item.map_or_else(|| mark(Tint::Plain, Icon::Tag), |item| items::picture(cx, item));
        amount_row(&selection.receipts_url(&[("item", &row.key)]), picture, &row.name, note, cx.price(row.net))
    });

    let all = report_link(cx, day, "item", "today-all-items");
    Ok(cx.card_with_aside("today-best-sellers", all, widgets::list(rows)))
}

/// Renders each lane's sales and latest cashier, and any fault that it has now.
fn registers(cx: &Cx, day: BusinessDay) -> OfficeResult<Html> {
    let selection = select(cx, day);
    let states = if day == cx.site.today {
        cx.lanes()?
    } else {
        Vec::new()
    };
    let sold = selection.report(|db, filter| reports::sales(db, filter, SalesGroup::Lane))?;
    let mut numbers = BTreeSet::from_iter(states.iter().map(|lane| lane.number));
    numbers.extend(sold.iter().filter_map(|row| row.key.parse::<u32>().ok()));

    let mut rows = Vec::new();
    for number in numbers {
        let criteria = ReceiptCriteria {
            lane: Some(number),
            ..ReceiptCriteria::default()
        };
        let last = selection
            .report(|db, filter| reports::receipts(db, filter, &criteria, RowRange::first(1)))?
            .pop();

        let key = number.to_string();
        let state = states.iter().find(|lane| lane.number == number);
        let count = sold
            .iter()
            .find(|row| row.key == key)
            .map_or(0, |row| row.receipts);

        let note = html! {
            (t!(cx, "today-sales", count = count))
            @match (state, &last) {
                (Some(state), _) if state.has_problem() => { " · " b.caution { (state.describe(cx)) } }
                (_, Some(last)) => { " · " (t!(cx, "today-last-sale", time = cx.time(last.source.at))) }
                (Some(state), None) => { " · " (state.describe(cx)) }
                (None, None) => {}
            }
        };
        let title = last.map_or_else(
            || t!(cx, "reports-lane-number", number = number),
            |last| last.source.by_name,
        );

        let net = cx.price(selection.amount(net_of(&sold, &key)));
        rows.push(amount_row(
            &selection.receipts_url(&[("lane", &key)]),
            html! { span.mark { (api::lane_badge(number, state.map_or("", |lane| &lane.name))) } },
            &title,
            note,
            net,
        ));
    }

    let drawers = report_link(cx, day, "cash", "reports-drawers");
    Ok(html! {
        @if !rows.is_empty() { (cx.card_with_aside("nav-lanes", drawers, widgets::list(rows))) }
    })
}

/// Renders whether a day was closed, and whether its receipts add up to the store's Z report.
fn closing(cx: &Cx, day: BusinessDay) -> OfficeResult<Html> {
    let selection = select(cx, day);
    let (total, closes) = selection.report(|db, filter| {
        let closes = reports::day_closes(db, &selection.span.filter(cx), RowRange::ALL)?;
        Ok((reports::sales_total(db, filter, cx.currency())?, closes))
    })?;

    // Of two closes, the one that the store kept counts. Until the reports have that one, the earliest stands in.
    let earliest = closes.last();
    let valid = match earliest {
        Some(close) => cx.valid_close(close.source.store, day)?,
        None => None,
    };
    let kept = closes.iter().find(|close| Some(close.source.lane) == valid);
    let close = kept.or(earliest);

    let warning = |title, note| (mark(Tint::Warn, Icon::TriangleAlert), title, note);
    let (symbol, title, note) = match close {
        None if total.receipts == 0 => return Ok(html! {}),
        None => (
            mark(Tint::Plain, Icon::Clock),
            "today-not-closed",
            t!(cx, "today-close-hint"),
        ),
        Some(close)
            if (close.receipts, close.total_minor) != (total.receipts, total.total.minor()) =>
        {
            warning(
                "today-differs",
                t!(
                    cx,
                    "today-differs-note",
                    closed = cx.number(close.receipts),
                    now = cx.number(total.receipts)
                ),
            )
        }
        Some(_) => match cx.missing(day, day)?.into_iter().next() {
            Some(reason) => warning("today-incomplete", reason),
            None => (
                mark(Tint::Good, Icon::Check),
                "today-complete",
                t!(cx, "today-matches"),
            ),
        },
    };

    let row = amount_row(
        &selection.receipts_url(&[]),
        symbol,
        &t!(cx, title),
        html! { (note) },
        cx.price(total.net),
    );
    let report = report_link(cx, day, "day", "today-day-report");
    Ok(cx.card_with_aside(day_name(cx, day), report, widgets::list([row])))
}
