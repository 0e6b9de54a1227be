//! The list of items, with its filters and the row in which a price is edited.

use std::collections::{BTreeMap, HashMap};
use std::sync::Arc;

use catalog::{Item, ItemId};
use maud::{Html, html};
use money::Money;

use super::find::{keep_first, look_up, matching_ids};
use super::price::{self, FutureItem, UnitMargin, cost_text};
use crate::pages::promotions::RunningOffers;
use crate::pages::reports::period::DaySpan;
use crate::pages::stock::ItemStock;
use crate::widgets::{self, Tint, icon, tag};
use crate::{
    Cx, Icon, OfficeResult, PageReply, PageResult, Permit, SiteRecords, charts, form, t, table,
};

/// The parameters that select items.
pub(super) const FILTERS: [&str; 3] = ["q", "tab", "department"];
const SALES_DAYS: i32 = 28;
/// Adding up the daily sales of more stores would slow down the search.
const SALES_STORES_MAX: usize = 25;
/// A margin below this percentage is highlighted.
const THIN_MARGIN_PERCENT: i64 = 20;

/// A tab's key, label, permit and condition.
struct ItemTab(
    &'static str,
    &'static str,
    Permit,
    fn(&Item, &ItemStock) -> bool,
);

const ARCHIVED: &str = "archived";
const TABS: [ItemTab; 6] = [
    ItemTab("", "items-tab-all", Permit::View, |_, _| true),
    ItemTab("low", "items-tab-low", Permit::View, |item, stock| {
        stock.is_low(item)
    }),
    ItemTab("cost-up", "items-tab-cost-up", Permit::Costs, |_, stock| {
        stock.previous_cost.is_some()
    }),
    ItemTab(
        "no-cost",
        "items-tab-no-cost",
        Permit::Costs,
        |item, stock| {
            let how = &item.selling;
            stock.cost.is_none() && !(how.fee || how.gift_card || how.is_kit())
        },
    ),
    ItemTab(
        "not-selling",
        "items-tab-not-selling",
        Permit::Reports,
        |_, stock| stock.is_not_selling(),
    ),
    ItemTab(ARCHIVED, "items-archived", Permit::View, |_, _| true),
];

impl ItemTab {
    fn holds(&self, item: &Item, stock: &ItemStock) -> bool {
        item.archived == (self.0 == ARCHIVED) && self.3(item, stock)
    }
}

pub(super) struct ListedItem {
    pub item: Arc<Item>,
    pub stock: ItemStock,
}

/// The items that the filters select.
pub(super) struct Selection {
    pub items: Vec<ListedItem>,
    total: usize,
    tab_counts: [usize; TABS.len()],
}

/// Returns the first `limit` items: the best matches or else the best sellers, with variants kept together.
pub(super) fn select(cx: &Cx, records: &SiteRecords, limit: usize) -> OfficeResult<Selection> {
    let levels = cx.stock()?;
    let is_search = cx.has("q");
    let scanned = look_up(cx, records, cx.param("q")).map(|(item, _)| item.id.clone());
    let matches = matching_ids(cx, records, cx.param("q"), usize::MAX, true);
    let places: HashMap<&ItemId, i64> = matches.iter().zip(0..).collect();
    let category = cx
        .has("department")
        .then(|| catalog::Category::parse(cx.param("department")));
    let tab = TABS
        .iter()
        .find(|tab| tab.0 == cx.param("tab"))
        .unwrap_or(&TABS[0]);
    cx.require(tab.2)?;
    let mut found = Vec::new();
    let mut tab_counts = [0; TABS.len()];
    let mut product_ranks = BTreeMap::new();
    // Both lists are in order of id, and walking them together is much faster than a lookup for each item.
    let mut rest = levels.items.iter().peekable();
    let untracked = ItemStock::default();
    for item in records.items.values() {
        while rest.next_if(|(id, _)| **id < item.id).is_some() {}
        let stock = rest
            .next_if(|(id, _)| **id == item.id)
            .map_or(&untracked, |(_, stock)| stock);
        for (count, tab) in tab_counts.iter_mut().zip(&TABS) {
            *count += usize::from(tab.holds(item, stock));
        }
        let is_listed =
            tab.holds(item, stock) && category.as_ref().is_none_or(|it| it.contains(item));
        let rank = if is_search {
            places.get(&item.id).copied()
        } else {
            Some(-stock.daily_milli.max(0))
        };
        if let Some(rank) = rank
            && (is_listed || scanned.as_ref() == Some(&item.id))
        {
            found.push((rank, item, stock));
            if let Some(product) = item.product() {
                let best = product_ranks.entry(product).or_insert(rank);
                *best = rank.min(*best);
            }
        }
    }

    for (rank, item, _) in &mut found {
        if let Some(product) = item.product() {
            *rank = product_ranks[product];
        }
    }
    let total = found.len();
    keep_first(&mut found, limit, |&(rank, item, _)| {
        let variant = item.selling.variant.as_ref();
        let name = variant.map_or(&item.description, |it| &it.name);
        (
            rank,
            name,
            variant.map(|it| (&it.product, it.position)),
            &item.id,
        )
    });

    let items = found.into_iter().map(|(_, item, stock)| ListedItem {
        item: item.clone(),
        stock: *stock,
    });
    Ok(Selection {
        items: items.collect(),
        total,
        tab_counts,
    })
}

/// Returns the quantities sold on each day of the last four weeks, if they can be shown.
pub(super) fn recent_sales(
    cx: &Cx,
    ids: &[ItemId],
) -> OfficeResult<Option<BTreeMap<ItemId, Vec<i64>>>> {
    if !cx.may(Permit::Reports) || (cx.site.is_head_office && cx.site.expected > SALES_STORES_MAX) {
        return Ok(None);
    }
    let filter = DaySpan::ending(cx.site.today, SALES_DAYS).filter(cx);

    // The sales from before a merge count toward the replacement.
    let (records, stock) = (cx.records()?, cx.stock()?);
    let in_records = records
        .items
        .values()
        .filter_map(|it| Some((&it.id, it.replacement()?)));
    let merged = BTreeMap::from_iter(
        in_records
            .chain(&stock.replacements)
            .filter(|(_, into)| ids.contains(into)),
    );
    let all = Vec::from_iter(ids.iter().chain(merged.keys().copied()).cloned());

    let mut sales = cx.report(|db| reports::daily_quantities(db, &filter, &all))?;
    for (from, into) in merged {
        let Some(earlier) = sales.get(from).cloned() else {
            continue;
        };
        let days = sales
            .entry(into.clone())
            .or_insert_with(|| vec![0; earlier.len()]);
        for (day, milli) in days.iter_mut().zip(earlier) {
            *day = day.saturating_add(milli);
        }
    }
    Ok(Some(sales))
}

pub(super) fn sum(quantities: &[i64]) -> i64 {
    quantities.iter().copied().fold(0, i64::saturating_add)
}

/// Links to this page of the list, with the price of the item `edit` open.
fn list_url(cx: &Cx, edit: &str) -> String {
    cx.here(&[("page", cx.param("page")), ("edit", edit)])
}

pub(super) fn page(cx: &Cx) -> PageResult {
    show(cx, cx.param("edit"), html! {})
}

pub(super) fn save_price(cx: &Cx) -> PageResult {
    let item = super::requested(cx, "edit")?;
    match price::submit(cx, &item)? {
        None => page(cx),
        Some((message, saved)) if cx.is_htmx() => show(
            cx,
            "",
            widgets::toast(
                cx,
                &format!("{message} {}", saved.status),
                &cx.undo_url(&saved),
            ),
        ),
        Some((message, saved)) => cx.saved(&list_url(cx, ""), message, &saved),
    }
}

fn show(cx: &Cx, editing: &str, toast: Html) -> PageResult {
    if cx.has("csv") {
        return super::files::export(cx);
    }

    let records = cx.records()?;
    let (offset, limit) = cx.paging();
    let selection = select(cx, &records, offset + limit - 1)?;
    let shown = selection.items.get(offset..).unwrap_or_default();
    let ids = Vec::from_iter(shown.iter().map(|row| row.item.id.clone()));
    let rows = ItemRows {
        cx,
        records: &records,
        sales: recent_sales(cx, &ids)?,
        upcoming: price::upcoming(&records, &ids),
        editing: if cx.may(Permit::Catalog) { editing } else { "" },
    };

    let results = html! {
        #results {
            @if shown.is_empty() { (nothing_found(cx, &records)) }
            @else { (rows.table(shown)) (footer(cx, offset, &selection)) }
            @if offset == 0 { (cx.added_in_stores(catalog::RecordSection::Items)?) }
            form #bulk action="/items/bulk" {
                (form::kept(cx, &FILTERS))
            }
        }
    };
    if cx.is_htmx() {
        return Ok(PageReply::html(html! { (results) (toast) }));
    }

    let body = html! { .card { (toolbar(cx, &records, &selection)) (results) } };
    cx.page_with_header("nav-items", header(cx, selection.tab_counts[0]), body)
}

fn header(cx: &Cx, count: usize) -> Html {
    let common = html! {
        button.btn form="bulk" { (icon(Icon::ListChecks)) (t!(cx, "items-bulk")) }
        (cx.page_button("/items/import", Icon::Upload, "items-import"))
        (cx.page_button("/items/export", Icon::Download, "items-export"))
    };

    html! {
        .counted { h1 { (t!(cx, "nav-items")) } span.soft { (cx.number(count)) } }
        @if cx.may(Permit::Catalog) {
            .row.wrap {
                .row.wrap.wide-only { (common) }
                (cx.page_button("/items/new", Icon::Plus, "items-new"))
                details.more-menu {
                    summary.btn aria-label=(t!(cx, "nav-more")) { (icon(Icon::Ellipsis)) }
                    .card {
                        .narrow-only { (common) }
                        (cx.page_button("/items/product", Icon::Plus, "items-product"))
                        @if cx.may(Permit::Settings) {
                            (cx.page_button("/items/labels", Icon::ScanBarcode, "items-labels"))
                        }
                        (cx.page_button("/items/departments", Icon::Folder, "items-departments"))
                        (cx.page_button("/items/tiles", Icon::LayoutGrid, "items-tiles"))
                    }
                }
            }
        }
    }
}

fn toolbar(cx: &Cx, records: &SiteRecords, selection: &Selection) -> Html {
    let current = cx.param("tab");
    let hint = t!(cx, "items-search");
    let chosen = catalog::Category::parse(cx.param("department"));

    html! {
        form.toolbar.item-filters role="search" action="/items" hx-get="/items" hx-target="#results"
            hx-trigger="input delay:120ms, submit" hx-swap="outerHTML" hx-replace-url="true" hx-sync="this:replace" {
            (form::kept(cx, &["tab"]))
            .search {
                (icon(Icon::ScanBarcode))
                input type="search" name="q" value=(cx.param("q")) placeholder=(hint) aria-label=(hint) autocomplete="off";
            }
            .tabs {
                @for (ItemTab(key, label, permit, _), count) in TABS.into_iter().zip(selection.tab_counts) {
                    @if cx.may(permit) && (count > 0 || key == current || key.is_empty()) {
                        @let count = (!key.is_empty()).then_some(count);
                        (cx.tab(&cx.link_with("/items", "tab", key), label, count, key == current))
                    }
                }
            }
            select name="department" aria-label=(t!(cx, "items-department")) {
                option value="" { (t!(cx, "items-all-departments")) }
                @for (id, name) in super::department_options(records) {
                    option value=(id) selected[id == cx.param("department")] { (name) }
                    @if chosen.department().0 == id {
                        @for level in super::categories::counts(records).into_keys().filter(|it| it.department().0 == id).skip(1) {
                            option value=(level) selected[level == chosen] { (super::categories::full_name(records, &level)) }
                        }
                    }
                }
            }
        }
    }
}

fn nothing_found(cx: &Cx, records: &SiteRecords) -> Html {
    let text = cx.param("q");
    let field = if text.contains(char::is_alphabetic) {
        "description"
    } else {
        "code"
    };
    html! {
        .empty.stack {
            p role="status" { (t!(cx, if records.items.is_empty() { "items-none" } else { "items-no-match" })) }
            @if cx.may(Permit::Catalog) && !text.is_empty() {
                p { (cx.button(&cx.link_with("/items/new", field, text), Icon::Plus, "items-new")) }
            }
        }
    }
}

fn footer(cx: &Cx, offset: usize, selection: &Selection) -> Html {
    let [first, last, total] =
        [offset + 1, selection.items.len(), selection.total].map(|it| cx.number(it));
    html! {
        .table-foot {
            span.soft role="status" { (t!(cx, "items-range", first = first, last = last, total = total)) }
            a.row href=(cx.here(&[("csv", "items")])) { (icon(Icon::Download)) (t!(cx, "table-export")) }
            (table::pager(cx, selection.items.len() < selection.total))
        }
        @if cx.may(Permit::Catalog) { .selection-bar { button.btn.go form="bulk" { (t!(cx, "items-change-selected")) } } }
    }
}

struct ItemRows<'a> {
    cx: &'a Cx,
    records: &'a SiteRecords,
    sales: Option<BTreeMap<ItemId, Vec<i64>>>,
    upcoming: BTreeMap<ItemId, Vec<FutureItem<'a>>>,
    /// The id of the item whose price is being edited.
    editing: &'a str,
}

impl ItemRows<'_> {
    fn table(&self, rows: &[ListedItem]) -> Html {
        let cx = self.cx;
        let offers = RunningOffers::new(cx, self.records);

        html! {
            table.items {
                caption.sr { (t!(cx, "nav-items")) }
                thead { tr {
                    th scope="col" { .row {
                        @if cx.may(Permit::Catalog) {
                            input.wide-only type="checkbox" data-select-all aria-label=(t!(cx, "items-select-all"));
                        }
                        (t!(cx, "items-item"))
                    } }
                    th.n scope="col" { (t!(cx, "items-on-hand")) }
                    th.roomy.lasts scope="col" { (t!(cx, "items-lasts")) }
                    @if self.sales.is_some() { th.n.roomy scope="col" { (t!(cx, "items-sold")) } }
                    @if cx.may(Permit::Costs) { th.n.wide-only scope="col" { (t!(cx, "items-cost")) } }
                    th.n.price-column scope="col" { (t!(cx, "items-price")) }
                    @if cx.may(Permit::Costs) { th.n.wide-only scope="col" { (t!(cx, "items-margin")) } }
                } }
                @for variants in rows.chunk_by(|one, other| one.item.product().is_some() && one.item.product() == other.item.product()) {
                    tbody { @for row in variants { (self.row(row, offers.label(cx, &row.item))) } }
                }
            }
        }
    }

    fn row(&self, row: &ListedItem, offer: Option<String>) -> Html {
        let cx = self.cx;
        let item = &*row.item;
        let stock = row.stock;
        let is_editing = item.id.0 == self.editing;
        let days = self
            .sales
            .as_ref()
            .map(|all| all.get(&item.id).map_or(&[][..], Vec::as_slice));

        html! {
            tr.editing[is_editing] {
                td { .row {
                    @if cx.may(Permit::Catalog) {
                        input.wide-only type="checkbox" form="bulk" name="id" value=(item.id) aria-label=(item.description);
                    }
                    (super::item_cell(cx, self.records, item))
                    @if item.archived { (cx.tag(Tint::Plain, "items-archived")) }
                } }
                td.n { (cx.level_of(item, stock.milli)) }
                td.roomy.lasts.soft { (supply(cx, item, stock)) }
                @if let Some(days) = days {
                    td.n.roomy {
                        @if sum(days) > 0 { (charts::sparkline(&Vec::from_iter(days.chunks(2).map(sum)))) }
                        span.sold { (cx.quantity_of(item, sum(days).saturating_add(500).div_euclid(1000) * 1000)) }
                    }
                }
                @if cx.may(Permit::Costs) {
                    td.n.wide-only.soft { (stock.cost.map_or("–".to_owned(), |cost| cost_text(cx, cost))) }
                }
                td.n.price-column { @if is_editing { (price_input(cx, item)) } @else { (self.price(item, offer)) } }
                @if cx.may(Permit::Costs) {
                    td.n.wide-only id=[is_editing.then_some("new-margin")] {
                        (margin(cx, UnitMargin::of(self.records, item, stock.cost)))
                    }
                }
            }
            @if is_editing {
                @let columns = 4 + u8::from(days.is_some()) + 2 * u8::from(cx.may(Permit::Costs));
                tr.editing.editor { td colspan=(columns) { (editor(cx, row)) } }
            }
        }
    }

    fn price(&self, item: &Item, offer: Option<String>) -> Html {
        let cx = self.cx;
        let amount = cx.price(item.exact_price());
        let url = list_url(cx, &item.id.0);
        html! {
            @if cx.may(Permit::Catalog) {
                a.price-link href=(url) rel="nofollow" hx-get=(url) hx-target="#results" hx-swap="outerHTML"
                    autofocus[[cx.param("edit"), cx.header("x-focus").unwrap_or("")].contains(&&*item.id.0)]
                    aria-label=(t!(cx, "items-price-link", price = amount, name = item.description)) { (amount) }
            } @else { b { (amount) } }
            span.per-unit { (price::per_unit(item)) }
            @if let Some(next) = self.upcoming[&item.id].first() { small.scheduled { (next.describe(cx, item)) } }
            @else if let Some(offer) = offer { small.money title=(offer) { (offer) } }
        }
    }
}

/// Renders how long the stock will last.
pub(super) fn supply(cx: &Cx, item: &Item, stock: ItemStock) -> Html {
    let text = match stock.days_of_supply() {
        _ if stock.milli.is_some_and(|milli| milli <= 0) => t!(cx, "items-sold-out"),
        Some(..=0) => t!(cx, "items-under-a-day"),
        Some(366..) => t!(cx, "items-over-a-year"),
        Some(days) => t!(cx, "items-days", count = days),
        None if stock.is_low(item) => t!(cx, "items-tab-low"),
        None => "–".to_owned(),
    };
    let is_short = stock.is_low(item) || matches!(stock.days_of_supply(), Some(..=2));
    html! { @if is_short { (tag(Tint::Warn, &text)) } @else { (text) } }
}

pub(super) fn margin(cx: &Cx, margin: Option<UnitMargin>) -> Html {
    match margin {
        None => html! { "–" },
        Some(it) if it.profit < 0 => tag(Tint::Stop, &it.text(cx)),
        Some(it) if it.profit < it.net / 100 * THIN_MARGIN_PERCENT => tag(Tint::Warn, &it.text(cx)),
        Some(it) => html! { (it.text(cx)) },
    }
}

fn price_input(cx: &Cx, item: &Item) -> Html {
    let old = cx.locale.format_decimal(item.exact_price());
    html! {
        s.soft.wide-only { (old) }
        input name="price" form="price-editor" inputmode="decimal" autocomplete="off" autofocus
            value=(cx.posted("price").unwrap_or(&old)) aria-label=(t!(cx, "items-new-price"))
            aria-invalid=[cx.error("price").map(|_| "true")] aria-describedby="price-effect"
            hx-get=(cx.link_to("/items/price/effect", &item.id.0)) hx-trigger="input delay:120ms"
            hx-target="#price-effect" hx-sync="#price-editor:abort";
    }
}

/// Describes a recent increase in an item's cost.
pub(super) fn cost_increase(cx: &Cx, stock: ItemStock) -> Option<String> {
    if !cx.may(Permit::Costs) {
        return None;
    }

    let (old, new) = stock.previous_cost.zip(stock.cost)?;
    Some(t!(
        cx,
        "items-cost-rose",
        old = cost_text(cx, old),
        new = cost_text(cx, new)
    ))
}

fn editor(cx: &Cx, row: &ListedItem) -> Html {
    let url = list_url(cx, "");
    html! {
        form #price-editor method="post" action=(url) novalidate hx-post=(url) hx-target="#results" hx-swap="outerHTML" {
            (form::nonce()) (form::hidden("edit", &row.item.id.0))
            .advice {
                @if let Some(text) = cost_increase(cx, row.stock) { p { (text) } }
                #price-effect aria-live="polite" {
                    @if let Some(error) = cx.error("price") { p.error role="alert" { (error) } }
                }
            }
            (price::start_fields(cx))
            .row {
                a.btn href=(url) data-escape hx-get=(url) hx-target="#results" hx-swap="outerHTML"
                    hx-headers=(serde_json::json!({ "x-focus": row.item.id })) {
                    (t!(cx, "form-cancel")) kbd aria-hidden="true" { "Esc" }
                }
                button.btn.go { (t!(cx, "form-save")) kbd aria-hidden="true" { "Enter" } }
            }
        }
    }
}

/// Shows what the price that is being typed would earn.
pub(super) fn typed_price_effect(cx: &Cx) -> PageResult {
    let records = cx.records()?;
    let old = super::requested(cx, "id")?;
    let new = price::read_price(cx, &old).unwrap_or_else(|| Item::clone(&old));

    let sales = recent_sales(cx, std::slice::from_ref(&old.id))?.unwrap_or_default();
    let step = price::net_of_hundred(&records, &new) - price::net_of_hundred(&records, &old);
    let gain = step.saturating_mul(sales.get(&old.id).map_or(0, |days| sum(days))) / 100_000;
    let amount = cx.money(Money::from_minor(gain.abs(), old.price.currency()));
    let cost = cx.stock_of(&old)?.cost;
    let cost = if cx.may(Permit::Costs) { cost } else { None };
    let margins = UnitMargin::of(&records, &old, cost).zip(UnitMargin::of(&records, &new, cost));
    Ok(PageReply::html(html! {
        @if gain != 0 {
            p.money[gain > 0] { (t!(cx, if gain > 0 { "items-earns-more" } else { "items-earns-less" }, amount = amount)) }
        }
        @if let Some((was, now)) = margins {
            @let before = t!(cx, "items-was", value = was.text(cx));
            p.narrow-only { (t!(cx, "items-margin")) " " b { (margin(cx, Some(now))) } " (" (before) ")" }
            div hx-swap-oob="innerHTML:#new-margin" {
                b.money[step > 0] { (margin(cx, Some(now))) }
                @if step != 0 { small { (before) } }
            }
        }
    }))
}
