//! Today for the chain or a region. The number of queries does not grow with the number of stores.

use std::collections::BTreeMap;

use hq::{Completeness, ScopeStore};
use maud::{Html, html};
use model::BusinessDay;
use office::pages::{attention, today};
use office::table::{DataCell, DataTable};
use office::widgets::{Tint, icon};
use office::{Cx, Icon, OfficeResult, PageResult, PageRoute, Permit, t};
use reports::{OutageSubject, RowRange, SalesGroup, SalesRow};

use crate::attention::is_incomplete;
use crate::standings::{GRID_DAYS, Standings, is_offline};
use crate::{chain, publishing, stores, stores_in_scope};

/// The number of recent outages from which one is shown.
const OUTAGES_COMPARED: usize = 10;

pub(crate) fn routes() -> Vec<PageRoute> {
    vec![PageRoute::get("/", Permit::Reports, page)]
}

pub(crate) fn week_ago(cx: &Cx) -> BusinessDay {
    office::pages::stock::days_before(cx.site.today, 7)
}

fn headline(cx: &Cx, stores: &[ScopeStore], standings: &Standings) -> String {
    let connected = cx.site.connected;
    let count = cx.site.expected;
    let reporting = if count == 0 {
        t!(cx, "chain-all-closed")
    } else if connected == count {
        t!(cx, "chain-all-reporting", count = count)
    } else {
        t!(
            cx,
            "chain-reporting",
            connected = cx.number(connected),
            count = count
        )
    };
    let complete = stores
        .iter()
        .filter(|it| !is_incomplete(it, standings))
        .count();
    let yesterday = match complete {
        _ if standings.len() < stores.len() => t!(cx, "chain-yesterday-unknown"),
        0 => t!(cx, "chain-yesterday-none"),
        count if count == stores.len() => t!(cx, "chain-yesterday-all"),
        count => t!(cx, "chain-yesterday", count = count),
    };
    format!("{reporting} {yesterday}")
}

fn page(cx: &Cx) -> PageResult {
    if cx.is_one_store() {
        return today::page(cx);
    }
    let day = cx.site.today;
    let title = "nav-today";
    let stores = stores_in_scope(cx)?;
    if stores.is_empty() {
        return cx.page_with_actions(
            title,
            stores::add_button(cx),
            html! { p.card.empty { (t!(cx, "stores-none")) } },
        );
    }
    let standings = chain(cx).standings(&stores)?;
    let search = t!(cx, "stores-search");
    let header = html! {
        .chain-title {
            small { (cx.weekday(day)) ", " (cx.short_date(day)) " · " (cx.time(cx.site.now)) }
            h1 { (headline(cx, &stores, &standings)) }
        }
        form.search.wide-only role="search" action="/scope" {
            (icon(Icon::Search)) input type="search" name="q" placeholder=(search) aria-label=(search);
        }
    };
    let body = html! {
        .two.chain-today {
            (today::sales_card(cx, day)?)
            .stack { (attention::today_section(cx)?) (outage_notice(cx, &stores)?) }
            (breakdown(cx, &stores, &standings)?)
            (publishing::rollouts(cx, &stores)?)
        }
        (cx.missing_notices(day, day)?)
    };
    cx.page_with_header(title, header, body)
}

/// Describes the recent outage during which a store sold the most.
fn outage_notice(cx: &Cx, stores: &[ScopeStore]) -> OfficeResult<Html> {
    let filter = cx.filter(cx.site.today, cx.site.today);
    let mut outages =
        cx.report(|db| reports::outages(db, &filter, RowRange::first(OUTAGES_COMPARED)))?;
    outages.retain(|it| {
        it.subject == OutageSubject::HeadOffice && it.receipts > 0 && it.until_ms.is_some()
    });

    if let Some(outage) = outages.iter().max_by_key(|it| it.receipts)
        && let Some(store) = stores.iter().find(|it| it.store == outage.store)
        && let Some(until_ms) = outage.until_ms
    {
        let text = t!(
            cx,
            "chain-outage",
            store = store.name,
            from = cx.when(outage.from_ms),
            until = cx.when(until_ms),
            count = outage.receipts
        );
        return Ok(cx.notice(Tint::Good, text));
    }
    Ok(html! {})
}

/// The sales of each region or store.
struct Figures {
    today: Vec<SalesRow>,
    /// The hours that have ended today, and the same hours a week ago.
    so_far: Vec<SalesRow>,
    week_ago: Vec<SalesRow>,
}

impl Figures {
    fn load(cx: &Cx, group: SalesGroup) -> OfficeResult<Figures> {
        let on = |day| cx.filter(day, day);
        cx.report(|db| {
            Ok(Figures {
                today: reports::sales(db, &on(cx.site.today), group)?,
                so_far: reports::sales_before_hour(db, &on(cx.site.today), group, cx.hour())?,
                week_ago: reports::sales_before_hour(db, &on(week_ago(cx)), group, cx.hour())?,
            })
        })
    }

    /// Returns the net sales, their change, and the margin if the user may see it.
    fn cells(&self, cx: &Cx, key: &str, currency: &str) -> Vec<DataCell> {
        let is_wanted = |row: &&SalesRow| row.key == key && row.currency().code() == currency;
        let net = |rows: &[SalesRow]| rows.iter().find(is_wanted).map_or(0, |it| it.net.minor());
        let before = net(&self.week_ago).max(0);
        let change = net(&self.so_far).saturating_sub(before);
        let text = cx.percent(change, before);
        let is_up = change > 0 && before > 0;
        let row = self.today.iter().find(is_wanted);
        let mut cells = vec![
            row.map_or(DataCell::text("–"), |it| DataCell::money(cx, it.net)),
            DataCell::new(
                html! { span.money[is_up] { @if is_up { "+" } (text) } },
                &text,
            ),
        ];
        if cx.may(Permit::Costs) {
            let margin = row.and_then(SalesRow::margin_permille);
            cells.push(margin.map_or(DataCell::text("–"), |it| DataCell::percent(cx, it, 1000)));
        }
        cells
    }
}

/// Returns the completeness of each day across several stores.
fn combined_days(
    stores: &[&ScopeStore],
    standings: &Standings,
) -> Vec<(BusinessDay, Completeness)> {
    use Completeness::{Closed, Partial};
    let mut days = Vec::new();
    for standing in stores.iter().filter_map(|it| standings.get(&it.store)) {
        if days.is_empty() {
            days.extend(standing.days.iter().map(|it| (it.day, Closed)));
        }
        for ((_, combined), verdict) in days.iter_mut().zip(&standing.days) {
            *combined = match (*combined, verdict.status) {
                (Closed, other) | (other, Closed) => other,
                (one, other) if one == other => one,
                _ => Partial,
            };
        }
    }
    days
}

/// Compares the regions, or the stores if there is only one region. Each currency has a row of its own.
fn breakdown(cx: &Cx, stores: &[ScopeStore], standings: &Standings) -> OfficeResult<Html> {
    let by_region = stores.iter().any(|it| it.region != stores[0].region);
    let (group, kind, title, column) = if by_region {
        (
            SalesGroup::Region,
            "region",
            "chain-regions",
            "stores-region",
        )
    } else {
        (SalesGroup::Store, "store", "nav-stores", "stores-store")
    };
    let mut groups: BTreeMap<_, Vec<_>> = BTreeMap::new();
    for store in stores {
        let (name, key) = if by_region {
            (&store.region, store.region.clone())
        } else {
            (&store.name, store.store.to_string())
        };
        groups
            .entry((name, key, &store.currency))
            .or_default()
            .push(store);
    }
    let mut table = DataTable::new(cx, "today", title)
        .paged()
        .column(column)
        .column("chain-reporting-column")
        .numeric("chain-net")
        .optional_numeric("chain-change");
    if cx.may(Permit::Costs) {
        table = table.optional_numeric("chain-margin");
    }
    table = table.optional_numeric(t!(cx, "stores-days", count = GRID_DAYS));
    let figures = Figures::load(cx, group)?;
    for ((name, key, currency), stores) in cx.current_page(groups) {
        let name = match name.as_str() {
            "" => DataCell::label(cx, "stores-no-region"),
            name => {
                DataCell::text(name).link(&cx.link_with("/", "scope", &format!("{kind}:{key}")))
            }
        };
        let mut cells = vec![name, reporting_cell(cx, &stores, standings)];
        cells.extend(figures.cells(cx, &key, currency));
        cells.push(stores::day_strip(cx, &combined_days(&stores, standings)));
        table.row(cells);
    }
    let all = html! { a href=(cx.link("/stores")) { (t!(cx, "nav-all-stores")) } };
    Ok(cx.card_with_aside(title, all, table))
}

fn reporting_cell(cx: &Cx, stores: &[&ScopeStore], standings: &Standings) -> DataCell {
    let connected = stores
        .iter()
        .filter(|it| it.is_in_contact(cx.site.now.unix_ms))
        .count();
    let text = t!(
        cx,
        "chain-part",
        part = cx.number(connected),
        count = stores.len()
    );
    if stores.iter().any(|it| is_offline(cx, it, standings)) {
        return DataCell::tag(Tint::Warn, &text);
    }
    DataCell::text(text)
}
