//! Needs attention: exceptions, cash differences, low stock and cost increases, by the amount at stake.
//!
//! The review of a cash difference or a cost increase is an entry in the store's audit trail, so every lane and
//! head office agree on what is still open.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use ledger::ExceptionRecord;
use maud::{Html, html};
use money::Money;
use reports::{CashCountRow, RowRange, TrailCriteria, TrailRow};

use super::stock::{RECENT_DAYS, SiteStock, amount, days_before, sum};
use crate::widgets::{self, Tint};
use crate::{
    Cx, Icon, OfficeError, OfficeResult, PageReply, PageResult, PageRoute, Permit, SiteRecords, t,
    table,
};

/// The number of rows on the Today page.
const TOP_ROWS: usize = 3;
/// The number of rows in a register's window.
const WINDOW_ROWS_MAX: usize = 100;
const JSON: &str = "application/json";
/// The number of drawer counts and of reviews that are read.
const HISTORY: RowRange = RowRange::first(2000);
/// A smaller cash difference appears only in the cash report.
const CASH_TOLERANCE_MINOR: u64 = 100;

/// Something that a person should look at.
#[derive(Clone)]
pub struct AttentionItem {
    pub id: String,
    pub icon: Icon,
    pub is_urgent: bool,
    pub title: String,
    pub detail: String,
    pub at_stake: Option<Money>,
    /// The page with the details.
    pub link: Option<String>,
    /// The value and the label of each button.
    pub decisions: Vec<(String, String)>,
}

impl AttentionItem {
    /// Describes an exception of a store that uses `currency`, without a link or decisions.
    pub fn exception(
        cx: &Cx,
        record: &ExceptionRecord,
        currency: money::Currency,
    ) -> AttentionItem {
        // Other details, such as the reason for rejecting a record, help to decide.
        let mut detail = record.message.localize(cx.locale);
        if record.kind == ledger::ExceptionKind::RecordConflict {
            detail = i18n::without_details(&detail);
        }

        // A message stores its arguments as text. The one named `amount` is always money.
        let amount = record.message.argument("amount");
        AttentionItem {
            id: record.number.to_string(),
            icon: Icon::TriangleAlert,
            is_urgent: false,
            title: record.kind.headline(cx.locale),
            detail,
            at_stake: amount.and_then(|text| Money::parse(text, currency).ok()),
            link: None,
            decisions: Vec::new(),
        }
    }
}

pub(crate) fn routes() -> Vec<PageRoute> {
    vec![
        PageRoute::get("/attention", Permit::Reports, page),
        PageRoute::post("/attention", Permit::Edit, decide),
    ]
}

/// Returns the usual decisions on a discrepancy.
pub fn resolutions(cx: &Cx) -> Vec<(String, String)> {
    cx.options(&[
        ("no-issue", "attention-no-issue"),
        ("corrected", "attention-corrected"),
        ("written-off", "attention-written-off"),
    ])
}

/// Returns everything that needs attention. Urgent problems without an amount come first, because nothing
/// limits what they may cost.
fn all(cx: &Cx) -> OfficeResult<Vec<AttentionItem>> {
    let mut items = cx.attention()?;
    if cx.site.store_count == 1 {
        items.extend(findings(cx)?);
    }
    items.sort_by_key(|item| {
        let unknown = if item.is_urgent { u64::MAX } else { 0 };
        Reverse(
            item.at_stake
                .map_or(unknown, |it| it.minor().unsigned_abs()),
        )
    });
    Ok(items)
}

/// Returns the number for the navigation's badge. A failure here must not break the page.
pub(crate) fn count(cx: &Cx) -> usize {
    if cx.is_htmx() {
        return 0;
    }
    all(cx).map_or(0, |items| items.len())
}

/// Derives a store's cash differences, low stock and cost increases.
fn findings(cx: &Cx) -> OfficeResult<Vec<AttentionItem>> {
    let today = cx.site.today;
    let filter = cx.filter(days_before(today, RECENT_DAYS), today.next());
    let about = |subject: &str| TrailCriteria {
        subject: Some(subject.to_owned()),
        ..TrailCriteria::default()
    };
    let (counts, safe, reviews) = cx.report(|db| {
        Ok((
            reports::cash_counts(db, &filter, HISTORY)?,
            reports::audit_trail(db, &filter, &about(reports::SAFE_DIFFERENCE), HISTORY)?,
            reports::audit_trail(db, &filter, &about("review"), HISTORY)?,
        ))
    })?;

    // The rows are newest first, and the latest entry about a finding decides.
    let mut reviewed = BTreeSet::new();
    for row in reviews.iter().rev() {
        let id = row.what.trim_start_matches("review ");
        match row.after {
            Some(_) => reviewed.insert(id),
            None => reviewed.remove(id),
        };
    }

    let mut items = Vec::from_iter(counts.iter().filter_map(|row| cash_difference(cx, row)));
    items.extend(safe_differences(cx, &safe));
    items.retain(|item| !reviewed.contains(item.id.as_str()));

    let stock = cx.stock()?;
    items.extend(low_stock(cx, &*cx.records()?, &stock));
    let times = reviewed
        .iter()
        .filter_map(|id| u64::from_str_radix(id.strip_prefix("costs-")?, 16).ok());
    items.extend(cost_increases(cx, &stock, times.max().unwrap_or(0)));

    if cx.site.is_head_office {
        items.iter_mut().for_each(|item| item.decisions.clear());
    }
    Ok(items)
}

fn cash_difference(cx: &Cx, row: &CashCountRow) -> Option<AttentionItem> {
    let source = &row.source;
    let minor = row.over_short.minor();
    if minor.unsigned_abs() < CASH_TOLERANCE_MINOR {
        return None;
    }

    let difference = Money::from_minor(minor.saturating_abs(), row.over_short.currency());
    let title = if minor < 0 {
        "attention-short"
    } else {
        "attention-over"
    };
    let day = source.day.to_string();

    Some(AttentionItem {
        id: format!("cash-{}-{}", source.lane.short(), source.seq),
        icon: Icon::Banknote,
        is_urgent: true,
        title: t!(
            cx,
            title,
            lane = source.lane_number,
            difference = cx.money(difference)
        ),
        detail: format!("{} · {}", source.by_name, cx.when(source.at.unix_ms)),
        at_stake: Some(difference),
        link: Some(cx.url("/reports", &[("by", "cash"), ("from", &day), ("to", &day)])),
        decisions: resolutions(cx),
    })
}

/// Returns an item for each day on which the safe was over or short. A recount or a lane that was cut off can change a
/// day's difference, which then needs another review.
fn safe_differences(cx: &Cx, rows: &[TrailRow]) -> Vec<AttentionItem> {
    let mut days = BTreeMap::new();
    for row in rows {
        let text = row.after.as_deref().unwrap_or_default();
        if let Ok(over) = Money::parse(text, cx.currency()) {
            let minor = days.entry(row.source.day).or_insert(0_i64);
            *minor = minor.saturating_add(over.minor());
        }
    }
    days.retain(|_, minor| minor.unsigned_abs() >= CASH_TOLERANCE_MINOR);

    let mut items = Vec::new();
    for (day, minor) in days {
        let difference = amount(cx, minor.saturating_abs());
        let title = if minor < 0 {
            "attention-safe-short"
        } else {
            "attention-safe-over"
        };
        items.push(AttentionItem {
            id: format!("safe-{day}:{minor}"),
            icon: Icon::Banknote,
            is_urgent: true,
            title: t!(cx, title, difference = cx.money(difference)),
            detail: cx.date(day),
            at_stake: Some(difference),
            link: None,
            decisions: resolutions(cx),
        });
    }
    items
}

/// The amount at stake is a week of the items' sales.
fn low_stock(cx: &Cx, records: &SiteRecords, stock: &SiteStock) -> Option<AttentionItem> {
    let watched = records
        .items
        .values()
        .filter(|item| item.selling.min_stock_milli.is_some());
    let low = Vec::from_iter(watched.filter(|item| stock.of(&item.id).is_low(item)));

    let weekly = low.iter().map(|item| {
        let weekly_milli = stock.of(&item.id).daily_milli.saturating_mul(7);
        weekly_milli.saturating_mul(item.price.minor()) / 1000
    });
    let at_stake = Some(amount(cx, sum(weekly))).filter(|it| !it.is_zero());

    (!low.is_empty()).then(|| AttentionItem {
        id: "low".to_owned(),
        icon: Icon::Truck,
        is_urgent: false,
        title: t!(cx, "attention-low", count = low.len()),
        detail: at_stake
            .map(|it| t!(cx, "attention-low-detail", sales = cx.money(it)))
            .unwrap_or_default(),
        at_stake,
        link: Some(cx.link_with("/stock", "show", "low")),
        decisions: Vec::new(),
    })
}

/// The amount at stake is the profit lost in a month. A review covers the deliveries up to `reviewed_ms`.
fn cost_increases(cx: &Cx, stock: &SiteStock, reviewed_ms: u64) -> Option<AttentionItem> {
    let new = || {
        stock
            .increases
            .iter()
            .filter(|(_, it)| it.at_ms > reviewed_ms)
    };
    if !cx.may(Permit::Costs) {
        return None;
    }

    let latest_ms = new().map(|(_, it)| it.at_ms).max()?;
    let losses = new().map(|(item, increase)| {
        let milli = stock.of(item).daily_milli.saturating_mul(30);
        increase
            .to
            .value_minor(milli)
            .saturating_sub(increase.from.value_minor(milli))
    });
    let at_stake = Some(amount(cx, sum(losses))).filter(|it| !it.is_zero());
    Some(AttentionItem {
        id: format!("costs-{latest_ms:x}"),
        icon: Icon::TrendingDown,
        is_urgent: false,
        title: t!(cx, "attention-costs", count = new().count()),
        detail: at_stake
            .map(|it| t!(cx, "attention-costs-detail", loss = cx.money(it)))
            .unwrap_or_default(),
        at_stake,
        link: Some(cx.link_with("/items", "tab", "cost-up")),
        decisions: cx.options(&[("reviewed", "attention-reviewed")]),
    })
}

fn mark(item: &AttentionItem) -> Html {
    widgets::mark(
        if item.is_urgent {
            Tint::Warn
        } else {
            Tint::Plain
        },
        item.icon,
    )
}

/// Renders items as a short list of links, for use inside a card.
fn list(cx: &Cx, items: &[AttentionItem]) -> Html {
    let inbox = cx.link("/attention");
    html! {
        .list.brief {
            @for item in items {
                @let link = if item.decisions.is_empty() { item.link.as_ref() } else { None };
                (widgets::list_row(link.unwrap_or(&inbox), mark(item), &item.title, &item.detail, html! {}))
            }
            @if items.is_empty() {
                (widgets::icon_row("", Tint::Good, Icon::Check, &t!(cx, "attention-none"), ""))
            }
        }
    }
}

/// Renders the most important items under a heading, for the Today page.
pub fn today_section(cx: &Cx) -> OfficeResult<Html> {
    let items = all(cx)?;
    Ok(html! {
        section.card {
            .head {
                h2.row { (t!(cx, "nav-attention")) @if !items.is_empty() { " " (widgets::tag(Tint::Warn, &cx.number(items.len()))) } }
                @if items.len() > TOP_ROWS { a href=(cx.link("/attention")) { (t!(cx, "attention-all")) } }
            }
            (list(cx, &items[..items.len().min(TOP_ROWS)]))
        }
    })
}

fn page(cx: &Cx) -> PageResult {
    let items = all(cx)?;
    if cx.header("accept") == Some(JSON) {
        return for_window(items);
    }

    let (offset, limit) = cx.paging();
    let body = html! {
        (cx.missing_notices(cx.site.today, cx.site.today)?)
        @if items.is_empty() { .card { (list(cx, &[])) } }
        @else { .card.list.inbox { @for item in items.iter().skip(offset).take(limit - 1) { (row(cx, item)) } } }
        (table::pager(cx, items.len() >= offset + limit))
    };
    cx.page("nav-attention", body)
}

/// Returns the list for the page of the same name in a register's window.
fn for_window(items: Vec<AttentionItem>) -> PageResult {
    let notices = items
        .into_iter()
        .take(WINDOW_ROWS_MAX)
        .map(|item| api::AttentionNotice {
            title: item.title,
            detail: item.detail,
            at_stake: item.at_stake,
        });
    let json = serde_json::to_vec(&Vec::from_iter(notices)).map_err(OfficeError::unavailable)?;
    Ok(PageReply::bytes(JSON, json))
}

fn row(cx: &Cx, item: &AttentionItem) -> Html {
    html! {
        div {
            (mark(item))
            .grow {
                .row.between {
                    h2 { (item.title) }
                    @if let Some(at_stake) = item.at_stake { b { span.sr { (t!(cx, "attention-at-stake")) " " } (cx.money(at_stake)) } }
                }
                p.soft { (item.detail) }
                .row.wrap {
                    @if cx.may(Permit::Edit) {
                        @for (value, label) in &item.decisions {
                            (cx.action_button(&cx.url("/attention", &[("id", &item.id), ("decision", value)]), label))
                        }
                    }
                    @if let Some(link) = &item.link { a href=(link) { (t!(cx, "attention-details")) } }
                }
            }
        }
    }
}

fn decide(cx: &Cx) -> PageResult {
    let saved = cx.decide(cx.param("id"), cx.param("decision"))?;
    cx.saved(&cx.back("/attention"), "attention-decided", &saved)
}
