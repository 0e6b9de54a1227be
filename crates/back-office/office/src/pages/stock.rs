//! The stock pages: levels, movements and value, and the worksheets for deliveries, counts and transfers.
//!
//! Only a store can move its stock. Head office shows what the stores have reported.

mod correct;
pub(crate) mod entry;
mod grid;
mod history;
pub(crate) mod labels;
mod levels;
mod orders;
mod review;
mod sheets;
mod start;
pub(crate) mod suppliers;
mod transfers;

use std::collections::BTreeMap;

use api::StockTaskReply;
use catalog::{EmployeeId, Item, ItemId, Permission, RecordId};
use ledger::{StoreView, TableError};
use maud::{Html, html};
use model::{BusinessDay, StockTask, StockTransfer};
use money::{Money, Quantity, UnitCost};
use reports::{MovementCause, ReportDb, ReportError, ReportFilter, ReportScope, RowRange};

use crate::table::DataCell;
use crate::widgets::Tint;
use crate::{
    Access, Cx, Icon, OfficeError, OfficeResult, PageResult, PageRoute, Permit, SiteRecords, t,
};

pub use labels::LabelsInStore;

/// The number of days for which a cost increase or a cash difference is pointed out.
pub(crate) const RECENT_DAYS: usize = 30;
/// The maximum number of delivered lines that are searched for cost increases.
const DELIVERIES_MAX: usize = 20_000;

/// The result of a [`StockTask`].
#[derive(Default)]
pub struct PerformedTask {
    pub undo: Option<StockTask>,
    /// The id of the worksheet that the task started, if it started one.
    pub sheet: Option<String>,
}

/// An item's stock. Quantities are in thousandths of its unit.
#[derive(Clone, Copy, Debug, Default)]
pub struct ItemStock {
    /// The stock on hand, or `None` if the item was never received or counted.
    pub milli: Option<i64>,
    /// The average daily sales over the last three to four weeks.
    pub daily_milli: i64,
    /// The sales from which an order is suggested. Only a single store has them.
    pub demand: model::RecentDemand,
    /// Whether the item was first stocked too recently to tell how it sells. Head office does not know.
    pub is_new: bool,
    /// The value of the stock on hand, in minor units.
    pub minor: i64,
    /// The cost of the latest delivery, or the supplier's price if that was entered later.
    pub cost: Option<UnitCost>,
    /// The cost before a recent delivery raised it.
    pub previous_cost: Option<UnitCost>,
    /// The part of the stock that is held for customers' orders. Head office does not know it.
    pub reserved_milli: i64,
    /// The quantity that is in transit from other stores.
    pub incoming_milli: i64,
}

impl ItemStock {
    pub fn is_not_selling(&self) -> bool {
        self.milli > Some(0) && self.daily_milli <= 0 && !self.is_new
    }

    pub(crate) fn known(&self) -> admin::KnownStock {
        admin::KnownStock {
            milli: self.milli,
            cost: self.cost,
        }
    }

    pub fn days_of_supply(&self) -> Option<i64> {
        self.milli?.max(0).checked_div(self.daily_milli)
    }

    /// Returns whether the item is at or below its minimum stock level.
    pub fn is_low(&self, item: &Item) -> bool {
        let min = item.selling.min_stock_milli;
        !item.archived && min.is_some_and(|min| self.milli.unwrap_or(0) <= min)
    }

    fn value_minor(&self) -> Option<i64> {
        self.cost.and(self.milli).map(|_| self.minor)
    }
}

/// A delivery that cost more than the one before it.
#[derive(Clone, Copy, Debug)]
pub struct CostIncrease {
    pub from: UnitCost,
    pub to: UnitCost,
    pub at_ms: u64,
}

/// The stock of a store, or the sum over several stores.
#[derive(Clone, Default)]
pub struct SiteStock {
    pub items: BTreeMap<ItemId, ItemStock>,
    pub increases: BTreeMap<ItemId, CostIncrease>,
    /// At head office, the names of the items that single stores have added.
    pub added_names: BTreeMap<ItemId, String>,
    /// The replacements of the items that were merged. At head office, single stores have merged them.
    pub replacements: BTreeMap<ItemId, ItemId>,
    /// The inverse of `replacements`.
    former_ids: BTreeMap<ItemId, Vec<ItemId>>,
}

impl SiteStock {
    /// Returns an item's stock. Its rate of sale includes the items that were merged into it.
    pub fn of(&self, item: &ItemId) -> ItemStock {
        let mut stock = self.items.get(item).copied().unwrap_or_default();

        let former_ids = self.former_ids.get(item).into_iter().flatten();
        for former in former_ids.filter_map(|id| self.items.get(id)) {
            stock.daily_milli = stock.daily_milli.saturating_add(former.daily_milli);
            stock.demand = stock.demand.after(former.demand);
        }
        stock
    }

    pub fn set_replacements(&mut self, replacements: BTreeMap<ItemId, ItemId>) {
        self.former_ids.clear();
        for (old, new) in &replacements {
            self.former_ids
                .entry(new.clone())
                .or_default()
                .push(old.clone());
        }
        self.replacements = replacements;
    }

    pub fn add_incoming(&mut self, transfers: &[StockTransfer]) {
        for line in transfers.iter().flat_map(StockTransfer::shipped_lines) {
            let stock = self.items.entry(line.item.clone()).or_default();
            stock.incoming_milli = stock.incoming_milli.saturating_add(line.quantity.milli());
        }
    }

    /// Finds the items whose latest delivery is recent, and cost over 1% more than before.
    pub fn find_increases(
        &mut self,
        db: &dyn ReportDb,
        scope: &ReportScope,
        today: BusinessDay,
    ) -> Result<(), ReportError> {
        let filter = ReportFilter::new(scope, days_before(today, RECENT_DAYS), today.next());
        let cause = Some(MovementCause::Delivery);
        let range = RowRange::first(DELIVERIES_MAX);
        let deliveries = reports::stock_movements(db, &filter, None, cause, range)?;

        for item in std::mem::take(&mut self.increases).into_keys() {
            self.items.entry(item).or_default().previous_cost = None;
        }

        for row in deliveries.into_iter().rev().filter(|row| row.milli != 0) {
            let Some((from, to)) = row.previous_cost.zip(row.unit_cost) else {
                continue;
            };
            if to.scaled > from.mul_ratio(101, 100).scaled {
                let at_ms = row.source.at.unix_ms;
                self.increases
                    .insert(row.item, CostIncrease { from, to, at_ms });
            } else {
                self.increases.remove(&row.item);
            }
        }

        for (item, increase) in &self.increases {
            self.items.entry(item.clone()).or_default().previous_cost = Some(increase.from);
        }
        Ok(())
    }
}

impl Cx {
    /// Carries out a task in the viewer's name, at most once for each [`Cx::form_id`].
    pub fn perform(&self, task: StockTask) -> OfficeResult<PerformedTask> {
        if self.site.is_head_office {
            return Err(self.invalid("stock-in-store"));
        }

        let task = Box::new(task);
        let reply = self.send(api::request::Stock { task })?;
        match *reply.ok_or_else(|| OfficeError::unavailable("the task has no reply"))? {
            StockTaskReply::Done(undo) => Ok(PerformedTask { undo, sheet: None }),
            StockTaskReply::Started(id) => Ok(PerformedTask {
                undo: None,
                sheet: Some(id),
            }),
            StockTaskReply::TooOld => Err(self.invalid("stock-too-old")),
            StockTaskReply::Gone => Err(self.invalid("stock-gone")),
            StockTaskReply::Recounted => Err(self.invalid("stock-recounted")),
        }
    }

    pub(crate) fn stock_of(&self, item: &Item) -> OfficeResult<ItemStock> {
        Ok(self.stock()?.of(&item.id))
    }
}

pub(crate) fn routes() -> Vec<PageRoute> {
    use Permit::{Costs, Manage, Reports, Stock, View};

    let mut routes = vec![
        PageRoute::get("/stock", View, levels::page),
        PageRoute::get("/stock/movements", Reports, history::movements),
        PageRoute::get("/stock/value", Costs, history::value),
        PageRoute::get("/stock/transfers", View, transfers::page),
        PageRoute::post("/stock/transfers", Stock, transfers::start),
        PageRoute::get("/stock/delivery-note", Stock, transfers::delivery_note),
        PageRoute::get("/stock/receive", View, start::delivery_page),
        PageRoute::post("/stock/receive", Stock, start::delivery),
        PageRoute::get("/stock/return", View, start::return_page),
        PageRoute::post("/stock/return", Stock, start::supplier_return),
        PageRoute::form("/stock/correct", Permit::Edit, correct::page, correct::save),
        PageRoute::get("/stock/suppliers", View, suppliers::list),
        PageRoute::form(
            "/stock/supplier",
            Permit::Settings,
            suppliers::page,
            suppliers::save,
        ),
        PageRoute::get("/stock/orders", View, orders::list),
        PageRoute::form(
            "/stock/orders/new",
            Access::ORDERING,
            suppliers::suggestion,
            suppliers::order,
        ),
        PageRoute::get("/stock/order", View, orders::page),
        PageRoute::get("/stock/order/pdf", Costs, orders::download),
        PageRoute::get("/stock/order/csv", Costs, orders::download),
        PageRoute::post("/stock/order/stage", Access::ORDERING, orders::set_stage),
        PageRoute::post("/stock/order/email", Access::ORDERING, orders::email),
        PageRoute::post("/stock/order/receive", Stock, orders::receive),
        PageRoute::post("/stock/order/fill", Stock, orders::fill),
        PageRoute::post("/stock/invoice", Permit::Edit, orders::save_invoice),
        PageRoute::form("/stock/grid", Stock, grid::page, grid::save),
        PageRoute::get("/stock/count", View, start::count_page),
        PageRoute::post("/stock/count", Stock, start::count),
        PageRoute::form("/stock/sheet", Stock, sheets::page, sheets::add),
        PageRoute::post("/stock/remove", Stock, sheets::remove),
        PageRoute::post("/stock/discard", Stock, sheets::discard),
        PageRoute::post("/stock/post", Stock, sheets::post),
        PageRoute::get("/stock/review", Manage, review::page),
        PageRoute::post("/stock/undo", Stock, undo),
    ];
    routes.extend(labels::routes());
    routes
}

pub fn days_before(day: BusinessDay, days: usize) -> BusinessDay {
    (0..days).fold(day, |day, _| day.previous())
}

/// Returns whether to offer an action. The lane checks the permission again.
pub(crate) fn may(cx: &Cx, records: &SiteRecords, permission: Permission) -> bool {
    let employee = records
        .employees
        .get(&EmployeeId(cx.viewer.actor.name.clone()));
    !cx.site.is_head_office
        && employee.is_some_and(|it| it.role >= cx.site.settings.required_role(permission))
}

pub(crate) fn read_ledger<T>(
    cx: &Cx,
    mut read: impl FnMut(&StoreView<'_>) -> Result<T, TableError>,
) -> OfficeResult<T> {
    let mut result = None;
    cx.read_ledger(&mut |store| result = Some(read(store)))?;
    Ok(result.ok_or(OfficeError::NotFound)??)
}

/// Redirects after a task, and confirms it with an Undo button if it can be undone.
pub(crate) fn confirm(
    cx: &Cx,
    url: &str,
    message: impl crate::Label,
    done: &PerformedTask,
) -> PageResult {
    let task = done
        .undo
        .as_ref()
        .and_then(|task| serde_json::to_string(task).ok());
    let undo_url = task.map(|task| cx.link_with("/stock/undo", "task", &task));
    cx.done_with_undo(url, message, &undo_url.unwrap_or_default())
}

/// Starts a worksheet with these lines, or puts them on the one that the parameter `sheet` names, and redirects to it.
pub(crate) fn fill_worksheet(
    cx: &Cx,
    kind: model::WorksheetKind,
    name: &str,
    lines: Vec<model::StockTaskLine>,
) -> PageResult {
    const NAME_CHARS_MAX: usize = 60;

    if let Some(sheet) = cx.given("sheet").filter(|_| kind.has_costs()) {
        cx.perform(StockTask::Extend {
            sheet: sheet.clone(),
            lines,
        })?;
        return cx.done(&sheets::url(cx, &sheet), "stock-worksheet-filled");
    }

    let name = format!("{name:.NAME_CHARS_MAX$}");
    let done = cx.perform(StockTask::Fill { kind, name, lines })?;
    let sheet = done
        .sheet
        .ok_or_else(|| OfficeError::unavailable("no worksheet was started"))?;
    cx.done(&sheets::url(cx, &sheet), "stock-worksheet-filled")
}

/// Returns the id and the title of each order and delivery that is being entered.
pub(crate) fn open_supplier_sheets(
    cx: &Cx,
    records: &SiteRecords,
) -> OfficeResult<Vec<(String, String)>> {
    let mut open = start::all_sheets(cx, records)?;
    open.retain(|it| it.state == ledger::WorksheetState::Open && it.kind.has_costs());
    Ok(open
        .iter()
        .map(|it| (it.id.clone(), sheets::title(cx, records, it)))
        .collect())
}

fn undo(cx: &Cx) -> PageResult {
    use StockTask::{SetDiscarded, SetOrderStage, SetRemoved, Undo};
    let Ok(task @ (Undo { .. } | SetRemoved { .. } | SetDiscarded { .. } | SetOrderStage { .. })) =
        serde_json::from_str(cx.param("task"))
    else {
        return Err(OfficeError::NotFound);
    };
    cx.perform(task)?;
    cx.done(&cx.back("/stock"), "undo-done")
}

/// Renders one of the section's main pages, with its tabs.
fn section(cx: &Cx, records: &SiteRecords, body: Html) -> PageResult {
    let tabs = [
        ("/stock", Permit::View, "stock-on-hand"),
        ("/stock/orders", Permit::View, "orders-title"),
        ("/stock/suppliers", Permit::View, "suppliers-title"),
        ("/stock/labels", Permit::View, "labels-title"),
        ("/stock/movements", Permit::Reports, "stock-movements"),
        ("/stock/value", Permit::Costs, "stock-value"),
        ("/stock/transfers", Permit::View, "stock-transfers"),
    ];

    let header = html! {
        h1 { (t!(cx, "nav-stock")) }
        .row.wrap.button-bar {
            @if cx.site.is_head_office && cx.may(admin::Access::ALLOCATION) {
                (cx.page_button("/stock/allocate", Icon::Truck, "stock-allocate"))
            }
            @if may(cx, records, Permission::AdjustStock) {
                (cx.button(&cx.link_with("/scan", "do", "write-off"), Icon::Trash2, "stock-write-off"))
                (cx.page_button("/stock/return", Icon::Undo2, "stock-return"))
            }
            @if may(cx, records, Permission::CountStock) {
                (cx.page_button("/stock/count", Icon::ClipboardList, "stock-count"))
            }
            @if may(cx, records, Permission::ReceiveStock) {
                (cx.main_button("/stock/receive", Icon::Truck, "stock-receive"))
            }
        }
    };

    let body = html! {
        .tabs {
            @for (path, _, label) in tabs.into_iter().filter(|tab| cx.may(tab.1)) {
                (cx.page_tab(path, label))
            }
        }
        (cx.missing_notices(cx.site.today, cx.site.today)?)
        (body)
        @if cx.site.is_head_office { (cx.notice(Tint::Info, "stock-in-store")) }
    };
    cx.page_with_header("nav-stock", header, body)
}

fn item_name<'a>(records: &'a SiteRecords, id: &'a ItemId) -> &'a str {
    records
        .items
        .get(id)
        .map_or(id.number(), |item| &item.description)
}

fn name_cell(records: &SiteRecords, id: &ItemId, lot: Option<&str>) -> DataCell {
    let lot = lot.map(|lot| format!(" ({lot})")).unwrap_or_default();
    DataCell::text(format!("{}{lot}", item_name(records, id)))
}

fn quantity_cell(cx: &Cx, records: &SiteRecords, id: &ItemId, milli: i64) -> DataCell {
    match records
        .items
        .get(id)
        .filter(|item| item.sold_by.is_measured())
    {
        Some(item) => DataCell::quantity(cx, Quantity::from_milli(milli, item.sold_by)),
        None => DataCell::number(cx, model::format_milli(milli)),
    }
}

/// Renders an amount, or a dash if it is not known.
fn amount_cell(cx: &Cx, minor: Option<i64>) -> DataCell {
    match minor {
        Some(minor) => DataCell::money(cx, amount(cx, minor)),
        None => DataCell::new(html! { "–" }, ""),
    }
}

pub(crate) fn amount(cx: &Cx, minor: i64) -> Money {
    cx.amount(minor.max(-i64::MAX))
}

pub(crate) fn sum(minors: impl IntoIterator<Item = i64>) -> i64 {
    minors.into_iter().fold(0, i64::saturating_add)
}

/// Formats a cost with two decimal places, or with four if it needs them.
fn cost_text(cx: &Cx, cost: UnitCost) -> String {
    let text = cost.to_string();
    cx.number(text.strip_suffix("00").unwrap_or(&text))
}

fn employee_name<'a>(records: &'a SiteRecords, id: &'a EmployeeId) -> &'a str {
    records.employees.get(id).map_or(&id.0, |it| &it.name)
}

#[cfg(test)]
mod tests {
    use model::RecentDemand;

    use super::*;

    #[test]
    fn an_item_inherits_the_sales_of_those_that_were_merged_into_it() {
        let sold = |units: i64, days_in_stock| ItemStock {
            daily_milli: units * 1000 / 28,
            demand: RecentDemand {
                sold_milli: units * 1000,
                days_in_stock,
            },
            ..ItemStock::default()
        };
        let mut stock = SiteStock::default();
        stock.items.insert("old".into(), sold(84, 40));
        stock.items.insert("new".into(), sold(0, 3));

        stock.set_replacements([("old".into(), "new".into())].into());
        let merged = stock.of(&"new".into());
        assert_eq!(
            (merged.daily_milli, merged.demand),
            (3000, sold(84, 42).demand)
        );

        stock.set_replacements(BTreeMap::new());
        assert_eq!(stock.of(&"new".into()).daily_milli, 0);
    }
}
