//! Net sales over time, and by item, department, cashier, lane and store.

use std::collections::BTreeMap;
use std::sync::Arc;

use catalog::{Item, ItemId, Record, RecordSection};
use itertools::Itertools;
use maud::{Html, html};
use model::{BusinessDay, LocalTime};
use money::{Money, Quantity, Unit};
use reports::{RowRange, SalesGroup, SalesRanking, SalesRow};

use super::period::DaySpan;
use super::{Selection, share_cell};
use crate::charts::{self, ChartBar};
use crate::table::{DataCell, DataTable};
use crate::widgets::{Tint, icon};
use crate::{Cx, Icon, OfficeResult, Permit, SiteRecords, t};

/// The maximum number of days or weeks in a chart.
const BARS_MAX: i32 = 400;

/// Returns the key and the name of the group that an item's sales count toward. The catalog may lack the item.
type GroupOf = fn(&SiteRecords, Option<&Item>, &SalesRow) -> (String, String);

/// The ways to group best sellers: the value of the parameter `group`, its message, and its rule.
const ITEM_GROUPS: [(&str, &str, Option<GroupOf>); 4] = [
    ("", "reports-item", None),
    ("product", "reports-product", Some(product_of)),
    ("brand", "items-brand", Some(brand_of)),
    ("category", "items-subcategory", Some(category_of)),
];

impl Selection<'_> {
    /// Returns the rows and their total, from one snapshot.
    pub fn sales(&self, group: SalesGroup) -> OfficeResult<(Vec<SalesRow>, SalesRow)> {
        self.report(|db, filter| {
            Ok((
                reports::sales(db, filter, group)?,
                reports::sales_total(db, filter, self.currency)?,
            ))
        })
    }

    /// Returns the rows of the period that this one is compared with.
    pub fn past_sales(&self, group: SalesGroup) -> OfficeResult<Vec<SalesRow>> {
        self.during(self.span.comparable())
            .report(|db, filter| reports::sales(db, filter, group))
    }

    fn bar(&self, label: String, value: i64, past: i64) -> ChartBar {
        let money = |minor| self.cx.money(self.amount(minor));
        let title = match past {
            0 => format!("{label}: {}", money(value)),
            _ => t!(
                self.cx,
                "reports-bar",
                label = label,
                amount = money(value),
                past = money(past)
            ),
        };
        ChartBar {
            label,
            value,
            past,
            is_partial: false,
            title,
        }
    }

    /// Returns a bar for each hour from the first sale to the last.
    pub fn hour_bars(&self, rows: &[SalesRow], past: &[SalesRow]) -> Vec<ChartBar> {
        let cx = self.cx;
        let is_today = self.span == DaySpan::day(cx.site.today);
        let mut bars = Vec::from_iter(business_hours(cx).map(|hour| {
            let key = format!("{hour:02}");
            ChartBar {
                is_partial: is_today && hour == cx.hour(),
                ..self.bar(hour_label(cx, hour), net_of(rows, &key), net_of(past, &key))
            }
        }));
        let is_used = |bar: &ChartBar| bar.value != 0 || bar.past != 0;
        bars.truncate(bars.iter().rposition(is_used).map_or(0, |last| last + 1));
        bars.split_off(bars.iter().position(is_used).unwrap_or(0))
    }
}

/// Returns the hours of a business day in order.
pub(crate) fn business_hours(cx: &Cx) -> impl Iterator<Item = u8> {
    (0..24)
        .cycle()
        .skip(cx.site.settings.day_starts_at_hour.into())
        .take(24)
}

/// Formats an hour as `14:00` or `2 PM`.
pub(crate) fn hour_label(cx: &Cx, hour: u8) -> String {
    let unix_ms = LocalTime::EARLIEST_MS + u64::from(hour) * 3_600_000;
    let time = cx.time(LocalTime::utc(unix_ms));
    if time.ends_with(":00") {
        time
    } else {
        time.replace(":00", "")
    }
}

pub(crate) fn net_of(rows: &[SalesRow], key: &str) -> i64 {
    let row = rows.iter().find(|row| row.key == key);
    row.map_or(0, |row| row.net.minor())
}

/// Returns the quantity in an item's row.
pub(crate) fn quantity_sold(records: &SiteRecords, row: &SalesRow) -> Quantity {
    let item = records.items.get(&row.key.as_str().into());
    Quantity::from_milli(row.milli, item.map_or(Unit::Each, |item| item.sold_by))
}

/// Renders the change from `past` to `now` and a sentence, unless there is nothing to compare with.
pub(crate) fn trend(cx: &Cx, now: i64, past: i64, sentence: &str) -> Html {
    let (tint, symbol, sign) = if now < past {
        (Tint::Warn, Icon::ArrowDown, "−")
    } else {
        (Tint::Good, Icon::ArrowUp, "+")
    };
    let percent = cx.percent(now.saturating_sub(past).saturating_abs(), past);
    html! {
        @if past > 0 {
            p.row.soft { span.tag.(tint) { (icon(symbol)) span.sr { (sign) } (percent) } (sentence) }
        }
    }
}

/// The card with a period's net sales, its chart and its key figures.
pub(crate) struct SalesSummary<'a> {
    pub heading: String,
    pub total: &'a SalesRow,
    pub trend: Html,
    pub bars: Vec<ChartBar>,
    /// The names of the period and of the one that it is compared with.
    pub legend: [String; 2],
}

impl SalesSummary<'_> {
    pub fn render(&self, selection: &Selection<'_>) -> Html {
        let cx = selection.cx;
        let total = self.total;
        let url = selection.receipts_url(&[]);
        let scale = 10_i64.pow(selection.currency.minor_digits());
        let margin = total.margin_permille();
        let margin = margin.map_or("–".to_owned(), |it| cx.percent(it, 1000));
        let margin_url = selection
            .span
            .url(cx, "/reports", &[("by", "item"), ("sort", "profit")]);

        html! {
            section.card.sales-card { div {
                .sales-total {
                    h2 { small { (self.heading) } }
                    @if url.is_empty() { span.big #net-sales { (cx.money(total.net)) } }
                    @else { a.big #net-sales href=(url) { (cx.money(total.net)) } }
                    (self.trend)
                }
                .sales-chart.pad {
                    @if self.bars.iter().all(|bar| bar.value == 0 && bar.past == 0) {
                        p.empty { (t!(cx, "reports-no-sales")) }
                    } @else {
                        (charts::bars(cx, &t!(cx, "reports-net"), &self.bars, scale))
                    }
                    @if self.bars.iter().any(|bar| bar.past != 0) { (charts::legend(&self.legend[0], &self.legend[1])) }
                    (cost_note(cx, total))
                }
                .figures {
                    (cx.figure("reports-transactions", cx.number(total.receipts), &url))
                    (cx.figure("reports-average", cx.money(total.average), &url))
                    @if !total.tips.is_zero() { (cx.figure("reports-tips", cx.money(total.tips), "")) }
                    @if cx.may(Permit::Costs) { (cx.figure("reports-margin", margin, &margin_url)) }
                }
            } }
        }
    }
}

fn cost_note(cx: &Cx, total: &SalesRow) -> Html {
    html! {
        @if cx.may(Permit::Costs) && !total.uncosted_net().is_zero() {
            small {
                (t!(cx, "reports-uncosted", amount = cx.money(total.uncosted_net()))) " "
                a href=(cx.link_with("/items", "tab", "no-cost")) { (t!(cx, "reports-add-costs")) }
            }
        }
    }
}

fn summary(
    selection: &Selection<'_>,
    total: &SalesRow,
    past: &[SalesRow],
    bars: Vec<ChartBar>,
) -> Html {
    let Selection { cx, span, .. } = *selection;
    let legend = [span.describe(cx), span.comparable().describe(cx)];
    // A period that is not over would always seem to be behind.
    let past = if span.last < cx.site.today {
        selection.sum(past.iter().map(|row| row.net)).minor()
    } else {
        0
    };

    let against = t!(cx, "reports-against", period = legend[1]);
    let trend = trend(cx, total.net.minor(), past, &against);

    let heading = t!(cx, "reports-net");
    SalesSummary {
        heading,
        total,
        trend,
        bars,
        legend,
    }
    .render(selection)
}

/// A table of sales. Its first two columns identify and count what each row stands for.
struct SalesTable<'a> {
    table: DataTable<'a>,
    cx: &'a Cx,
    total: &'a SalesRow,
    /// The largest net sales in a row. A table without it shows the way from gross to net instead of shares.
    largest: Option<i64>,
    has_tips: bool,
    /// Whether the total includes corrections of cost that belong to no row.
    has_corrections: bool,
}

impl<'a> SalesTable<'a> {
    fn new(
        selection: &Selection<'a>,
        name: &str,
        titles: [&'static str; 2],
        total: &'a SalesRow,
        ranked: &[SalesRow],
    ) -> Self {
        let cx = selection.cx;
        let largest = if cx.has("csv") {
            None
        } else {
            ranked.iter().map(|row| row.net.minor()).max()
        };

        let mut table = selection
            .table(name, "reports-sales")
            .paged()
            .when_empty("reports-no-sales")
            .column(titles[0])
            .numeric(titles[1]);
        if largest.is_none() {
            for id in ["reports-gross", "reports-discounts", "reports-returns"] {
                table = table.optional_numeric(id);
            }
        }
        table = table
            .numeric("reports-net")
            .optional_numeric(largest.map_or("reports-tax", |_| "reports-share"));

        let rows = if ranked.is_empty() {
            std::slice::from_ref(total)
        } else {
            ranked
        };
        let has_tips = rows.iter().any(|row| !row.tips.is_zero());
        if has_tips {
            table = table.numeric("reports-tips");
        }

        if cx.may(Permit::Costs) {
            table = table
                .optional_numeric("reports-profit")
                .optional_numeric("reports-margin");
        }

        SalesTable {
            table,
            cx,
            total,
            largest,
            has_tips,
            has_corrections: false,
        }
    }

    /// Adds a note if the costs of `rows`, on all pages, differ from the total.
    fn note_corrections(&mut self, rows: &[SalesRow]) {
        let costs = rows.iter().map(|row| row.cost.minor());
        self.has_corrections = costs.fold(0, i64::saturating_add) != self.total.cost.minor();
    }

    /// Appends a row's amounts to its leading `cells`.
    fn cells(&self, mut cells: Vec<DataCell>, row: &SalesRow) -> Vec<DataCell> {
        let cx = self.cx;
        let money = |amount| DataCell::money(cx, amount);
        if self.largest.is_none() {
            cells.extend([row.gross, row.discounts, row.returns].map(money));
        }
        cells.push(money(row.net));
        cells.push(match self.largest {
            Some(_) if row == self.total => DataCell::default(),
            Some(largest) => share_cell(cx, row.net, self.total.net, largest),
            None => money(row.tax),
        });
        cells.extend(self.has_tips.then(|| money(row.tips)));
        if cx.may(Permit::Costs) {
            let unknown = || DataCell::new(html! { "–" }, "");
            let percent = |permille| DataCell::percent(cx, permille, 1000);
            cells.push(row.profit().map_or_else(unknown, money));
            cells.push(row.margin_permille().map_or_else(unknown, percent));
        }
        cells
    }

    fn add(&mut self, name: DataCell, row: &SalesRow) {
        self.table
            .row(self.cells(vec![name, DataCell::number(self.cx, row.receipts)], row));
    }

    fn finish(mut self, count: Option<u64>) -> Html {
        let cx = self.cx;
        let count = count.map(|count| DataCell::number(cx, count));
        let cells = self.cells(vec![count.unwrap_or_default()], self.total);
        self.table.total("reports-total", cells);
        html! {
            (self.table)
            .report-note {
                small { (t!(cx, "reports-net-definition")) }
                @if self.has_corrections && cx.may(Permit::Costs) { small { (t!(cx, "reports-cost-corrections")) } }
                @if self.largest.is_some() { (cost_note(cx, self.total)) }
            }
        }
    }
}

/// A unit of time: its parameter, message, length in days, grouping and calendar.
type Step = (
    &'static str,
    &'static str,
    i32,
    SalesGroup,
    fn(BusinessDay) -> DaySpan,
);

const STEPS: [Step; 3] = [
    ("day", "reports-day", 1, SalesGroup::Day, DaySpan::day),
    ("week", "reports-week", 7, SalesGroup::Week, DaySpan::week),
    (
        "month",
        "reports-month",
        31,
        SalesGroup::Month,
        DaySpan::month,
    ),
];

pub(super) fn by_period(selection: &Selection<'_>) -> OfficeResult<Html> {
    let Selection { cx, span, .. } = *selection;
    if span.days() == 1 {
        return by_hour(selection);
    }

    let offered = || {
        STEPS
            .into_iter()
            .filter(|it| span.days() <= it.2 * BARS_MAX)
    };
    let chosen = offered().find(|it| it.0 == cx.param("step"));
    let step = chosen.or_else(|| offered().find(|it| span.days() <= it.2 * 35));
    let (step, title, _, group, unit) = step.unwrap_or(STEPS[2]);

    let (rows, total) = selection.sales(group)?;
    let past = selection.past_sales(group)?;
    let key = |part: &DaySpan| unit(part.first).first.to_string();
    let parts = span.split(unit);
    let past_parts = span.comparable().split(unit);

    let bars = parts.iter().enumerate().map(|(index, part)| {
        // The months of the earlier period do not line up with these.
        let earlier = if group == SalesGroup::Month {
            None
        } else {
            past_parts.get(index)
        };
        let past = earlier.map_or(0, |part| net_of(&past, &key(part)));
        ChartBar {
            is_partial: part.last >= cx.site.today,
            ..selection.bar(cx.short_date(part.first), net_of(&rows, &key(part)), past)
        }
    });

    let sold = parts.iter().rev().filter_map(|part| {
        let key = key(part);
        Some((*part, rows.iter().find(|row| row.key == key)?))
    });
    let titles = [title, "reports-transactions"];
    let mut table = SalesTable::new(selection, "sales", titles, &total, &[]);
    for (part, row) in cx.current_page(sold) {
        let name = DataCell::new(html! { (part.describe(cx)) }, part.first);
        table.add(selection.during(part).linked(name, &[]), row);
    }

    let steps = html! {
        .tabs { @for (name, label, ..) in offered() { (cx.view_tab(("step", name), label, None, name == step)) } }
    };
    Ok(html! {
        (summary(selection, &total, &past, bars.collect()))
        (cx.card_with_aside("reports-sales", steps, table.finish(Some(total.receipts))))
    })
}

pub(super) fn by_hour(selection: &Selection<'_>) -> OfficeResult<Html> {
    let cx = selection.cx;
    let (rows, total) = selection.sales(SalesGroup::Hour)?;
    let past = selection.past_sales(SalesGroup::Hour)?;
    let mut table = SalesTable::new(
        selection,
        "hours",
        ["reports-hour", "reports-transactions"],
        &total,
        &[],
    );
    table.note_corrections(&rows);
    for hour in business_hours(cx) {
        if let Some(row) = rows.iter().find(|row| row.key.parse() == Ok(hour)) {
            let name = DataCell::new(html! { (hour_label(cx, hour)) }, format!("{hour:02}:00"));
            table.add(selection.linked(name, &[("hour", &row.key)]), row);
        }
    }
    Ok(html! {
        (summary(selection, &total, &past, selection.hour_bars(&rows, &past)))
        (cx.card("reports-hours", table.finish(Some(total.receipts))))
    })
}

pub(super) fn by_item(selection: &Selection<'_>) -> OfficeResult<Html> {
    let cx = selection.cx;
    let mut orders = vec![
        ("net", "reports-net", SalesRanking::Net),
        ("quantity", "reports-quantity", SalesRanking::Quantity),
    ];
    if cx.may(Permit::Costs) {
        orders.push(("profit", "reports-profit", SalesRanking::Profit));
    }
    let order = orders
        .iter()
        .find(|it| it.0 == cx.param("sort"))
        .map_or(SalesRanking::Net, |it| it.2);

    let group = ITEM_GROUPS.into_iter().find(|it| it.0 == cx.param("group"));
    let (group, title, key) = group.unwrap_or(ITEM_GROUPS[0]);
    let table = match key {
        None => item_table(selection, order)?,
        Some(key) => group_table(selection, order, title, key)?,
    };

    let tabs = html! {
        .row.wrap {
            .tabs { @for (name, label, _) in ITEM_GROUPS { (cx.view_tab(("group", name), label, None, name == group)) } }
            .tabs { @for (name, label, it) in orders { (cx.view_tab(("sort", name), label, None, it == order)) } }
        }
    };
    Ok(cx.card_with_aside("today-best-sellers", tabs, table))
}

/// Returns a range of the items' sales in order. The sales of a merged item count toward its replacement.
pub(crate) fn item_sales(
    selection: &Selection<'_>,
    order: SalesRanking,
    range: RowRange,
) -> OfficeResult<Vec<SalesRow>> {
    let records = selection.cx.records()?;
    let stock = selection.cx.stock()?;
    let replacement = |id: &ItemId| {
        records
            .items
            .get(id)
            .and_then(|it| it.replacement())
            .or(stock.replacements.get(id))
    };
    if stock.replacements.is_empty() && records.items.values().all(|it| it.replacement().is_none())
    {
        return selection.report(|db, filter| reports::item_sales(db, filter, order, range));
    }

    let mut groups = BTreeMap::<String, Vec<SalesRow>>::new();
    for mut row in
        selection.report(|db, filter| reports::item_sales(db, filter, order, RowRange::ALL))?
    {
        if let Some(id) = replacement(&row.key.as_str().into()) {
            row.key.clone_from(&id.0);
            row.name = records
                .items
                .get(id)
                .map_or(row.name, |it| it.description.clone());
        }
        groups.entry(row.key.clone()).or_default().push(row);
    }

    let rows = groups.values().map(|rows| sum_rows(selection, rows));
    let ranked = rows.sorted_by_key(|row| std::cmp::Reverse(rank(row, order)));
    Ok(ranked.skip(range.offset).take(range.limit).collect())
}

fn rank(row: &SalesRow, order: SalesRanking) -> Option<i64> {
    match order {
        SalesRanking::Net => Some(row.net.minor()),
        SalesRanking::Quantity => Some(row.milli),
        SalesRanking::Profit => row.profit().map(Money::minor),
    }
}

fn item_table(selection: &Selection<'_>, order: SalesRanking) -> OfficeResult<Html> {
    let cx = selection.cx;
    let records = cx.records()?;
    let rows = item_sales(selection, order, cx.row_range())?;
    let total =
        selection.report(|db, filter| reports::sales_total(db, filter, selection.currency))?;

    let titles = ["reports-item", "reports-quantity"];
    let mut sales = SalesTable::new(selection, "items", titles, &total, &rows);
    sales.table = sales.table.optional_numeric("reports-item-number");

    for row in &rows {
        let name = selection.linked(DataCell::text(&row.name), &[("item", &row.key)]);
        let quantity = DataCell::quantity(cx, quantity_sold(&records, row));
        let mut cells = sales.cells(vec![name, quantity], row);
        let number = DataCell::text(catalog::number_in(&row.key));
        cells.push(if records.items.contains_key(&row.key.as_str().into()) {
            number.link(&cx.link_to("/items/view", &row.key))
        } else {
            number
        });
        sales.table.row(cells);
    }
    Ok(html! { (sales.finish(None)) })
}

/// Returns the scope's records, together with the sold items that only single stores have, and their departments.
fn catalog_of(cx: &Cx, sold: &[SalesRow]) -> OfficeResult<Arc<SiteRecords>> {
    let mut records = cx.records()?;

    let unknown = sold
        .iter()
        .filter(|row| !records.items.contains_key(&row.key.as_str().into()));
    let keys = unknown.map(|row| (RecordSection::Items, row.key.clone()));
    let mut departments = Vec::new();
    for record in cx.records_in_stores(keys.collect())? {
        if let Record::Item(item) = record {
            departments.push(item.department.clone());
            Arc::make_mut(&mut records)
                .items
                .insert(item.id.clone(), Arc::new(item));
        }
    }

    let unknown = departments
        .into_iter()
        .unique()
        .filter(|id| !records.departments.contains_key(id));
    let keys = unknown.map(|id| (RecordSection::Departments, id.0));
    for record in cx.records_in_stores(keys.collect())? {
        if let Record::Department(department) = record {
            Arc::make_mut(&mut records)
                .departments
                .insert(department.id.clone(), department);
        }
    }
    Ok(records)
}

/// Sums up the items' sales by what the catalog says about them today.
fn group_table(
    selection: &Selection<'_>,
    order: SalesRanking,
    title: &'static str,
    group_of: GroupOf,
) -> OfficeResult<Html> {
    let cx = selection.cx;
    let sold = item_sales(selection, order, RowRange::ALL)?;
    let records = catalog_of(cx, &sold)?;
    let total =
        selection.report(|db, filter| reports::sales_total(db, filter, selection.currency))?;

    let mut groups = BTreeMap::<String, Vec<SalesRow>>::new();
    for row in sold {
        let item = records.items.get(&row.key.as_str().into());
        let (key, name) = group_of(&records, item.map(|it| &**it), &row);
        groups
            .entry(key)
            .or_default()
            .push(SalesRow { name, ..row });
    }

    let mut rows = Vec::from_iter(groups.values().map(|rows| {
        // Pieces and weights have no sum.
        let unit = rows
            .iter()
            .map(|row| quantity_sold(&records, row).unit())
            .all_equal_value();
        (sum_rows(selection, rows), unit.ok())
    }));
    rows.sort_by_key(|(row, unit)| {
        let is_comparable = order != SalesRanking::Quantity || unit.is_some();
        std::cmp::Reverse((is_comparable, rank(row, order)))
    });

    let ranked = Vec::from_iter(rows.iter().map(|(row, _)| row.clone()));
    let file = format!("sales-by-{}", cx.param("group"));
    let mut sales = SalesTable::new(
        selection,
        &file,
        [title, "reports-quantity"],
        &total,
        &ranked,
    );
    for (row, unit) in cx.current_page(&rows) {
        let quantity =
            unit.map(|unit| DataCell::quantity(cx, Quantity::from_milli(row.milli, unit)));
        let cells = sales.cells(
            vec![DataCell::text(&row.name), quantity.unwrap_or_default()],
            row,
        );
        sales.table.row(cells);
    }
    Ok(html! { (sales.finish(None)) })
}

/// Adds up the rows of several items. The sum has the name of the first one.
fn sum_rows(selection: &Selection<'_>, rows: &[SalesRow]) -> SalesRow {
    let sum = |amount: fn(&SalesRow) -> Money| selection.sum(rows.iter().map(amount));
    SalesRow {
        milli: rows
            .iter()
            .map(|row| row.milli)
            .fold(0, i64::saturating_add),
        gross: sum(|row| row.gross),
        discounts: sum(|row| row.discounts),
        returns: sum(|row| row.returns),
        net: sum(|row| row.net),
        tax: sum(|row| row.tax),
        cost: sum(|row| row.cost),
        costed_net: sum(|row| row.costed_net),
        ..rows[0].clone()
    }
}

fn product_of(_: &SiteRecords, item: Option<&Item>, row: &SalesRow) -> (String, String) {
    match item.and_then(|it| it.selling.variant.as_deref()) {
        Some(variant) => (format!("product {}", variant.product), variant.name.clone()),
        None => (format!("item {}", row.key), row.name.clone()),
    }
}

fn category_of(records: &SiteRecords, item: Option<&Item>, _: &SalesRow) -> (String, String) {
    let name = item.map_or("–".to_owned(), |it| {
        crate::pages::items::categories::full_name(records, &it.category())
    });
    (name.clone(), name)
}

fn brand_of(_: &SiteRecords, item: Option<&Item>, _: &SalesRow) -> (String, String) {
    let brand = item.and_then(|it| it.brand.as_deref()).unwrap_or("–");
    (catalog::fold_text(brand), brand.to_owned())
}

/// Renders a group's rows, largest first. `titles` are the messages for the card and for the first column.
fn ranking(
    selection: &Selection<'_>,
    group: SalesGroup,
    titles: [&'static str; 2],
    name: &dyn Fn(&SalesRow) -> DataCell,
) -> OfficeResult<Html> {
    let cx = selection.cx;
    let (rows, total) = selection.sales(group)?;
    let file = format!("sales-by-{}", cx.param("by"));
    let mut table = SalesTable::new(
        selection,
        &file,
        [titles[1], "reports-transactions"],
        &total,
        &rows,
    );
    table.note_corrections(&rows);
    for row in cx.current_page(&rows) {
        table.add(name(row), row);
    }
    Ok(cx.card(titles[0], table.finish(Some(total.receipts))))
}

pub(super) fn by_department(selection: &Selection<'_>) -> OfficeResult<Html> {
    let records = selection.cx.records()?;
    ranking(
        selection,
        SalesGroup::Department,
        ["reports-departments", "reports-department"],
        &|row| {
            if row.key.is_empty() {
                return DataCell::text("–");
            }
            let known = records.departments.get(&row.key.as_str().into());
            let name = known.map(|it| &it.name).filter(|name| !name.is_empty());
            selection.linked(
                DataCell::text(name.unwrap_or(&row.name)),
                &[("department", &row.key)],
            )
        },
    )
}

pub(super) fn by_cashier(selection: &Selection<'_>) -> OfficeResult<Html> {
    ranking(
        selection,
        SalesGroup::Cashier,
        ["reports-cashiers", "reports-cashier"],
        &|row| selection.linked(DataCell::text(&row.name), &[("cashier", &row.key)]),
    )
}

pub(super) fn by_lane(selection: &Selection<'_>) -> OfficeResult<Html> {
    ranking(
        selection,
        SalesGroup::Lane,
        ["nav-lanes", "reports-lane"],
        &|row| {
            let name = t!(selection.cx, "reports-lane-number", number = row.key);
            selection.linked(DataCell::text(name), &[("lane", &row.key)])
        },
    )
}

pub(super) fn by_store(selection: &Selection<'_>) -> OfficeResult<Html> {
    ranking(
        selection,
        SalesGroup::Store,
        ["nav-stores", "reports-store"],
        &|row| {
            let scope = format!("store:{}", row.key);
            DataCell::text(&row.name).link(&selection.span.url(
                selection.cx,
                "/reports",
                &[("scope", &scope)],
            ))
        },
    )
}
