//! Turns head office's purchase orders into the store's own, and lists the store's orders for head office.

use std::cmp::Reverse;

use catalog::{ItemCode, ItemId, RecordId, Reference};
use ledger::{Fact, StoreView, TableError, Worksheet, WorksheetLine, WorksheetRow, WorksheetState};
use model::{LocalTime, OrderStage, PurchaseOrder, ShelfCount, WorksheetKind};

/// The employee in whose name head office's orders are journaled.
const AUTHOR: &str = "head-office";
/// The number of closed orders that are reported. Head office keeps the earlier ones as it last heard of them.
const CLOSED_ORDERS_MAX: usize = 50;

/// Returns the store's item for an id, a barcode or an item number. An unknown one stays as it was written.
fn resolve(store: &dyn Reference, named: &ItemId) -> ItemId {
    let by_code = || store.item_by_code(&ItemCode::parse(&named.0).ok()?);
    let found = store.current_item(named).or_else(by_code);
    let found = found.or_else(|| store.item_by_code(&ItemCode::internal(named.number())));
    found.map_or_else(|| named.clone(), |item| item.id)
}

/// Returns the facts that add an order from head office, or nothing if the store has it.
pub(super) fn facts_for(
    store: &StoreView<'_>,
    order: &PurchaseOrder,
) -> Result<Vec<Fact>, TableError> {
    if store.worksheet(&order.id)?.is_some() {
        return Ok(Vec::new());
    }

    let at = LocalTime::utc(order.at_ms);
    let mut sheet = Worksheet::new(
        order.id.clone(),
        WorksheetKind::Order,
        &order.number,
        AUTHOR.into(),
        at,
    );
    sheet.supplier = model::truncate_text(&order.supplier);
    sheet.state = WorksheetState::Posted;

    let ordered = order
        .ordered_lines()
        .take(PurchaseOrder::LINES_MAX)
        .enumerate();
    let mut lines = Vec::from_iter(ordered.map(|(number, line)| {
        // Head office does not know which items are sold by the piece.
        let item = resolve(store, &line.item);
        let is_counted = store
            .item(&item)
            .is_some_and(|it| !it.sold_by.is_measured());
        let pieces_milli = line.ordered_milli.saturating_add(999) / 1000 * 1000;

        WorksheetLine {
            sheet: order.id.clone(),
            id: format!("{number:03}"),
            item,
            lot: None,
            count: ShelfCount {
                milli: if is_counted {
                    pieces_milli
                } else {
                    line.ordered_milli
                },
                ..ShelfCount::default()
            },
            cost: line
                .cost
                .filter(|cost| cost.is_valid() && cost.currency == store.settings().currency),
            substitutes: None,
            by: AUTHOR.into(),
            at,
            is_removed: false,
        }
    }));
    store.fill_in_costs(&sheet, &mut lines)?;

    let rows = lines
        .into_iter()
        .map(WorksheetRow::Line)
        .chain([WorksheetRow::Sheet(sheet)]);
    Ok(rows.map(|row| Fact::Worksheet(Box::new(row))).collect())
}

/// Returns all worksheets, and the orders among them that head office should know of.
pub(super) fn reportable(
    store: &StoreView<'_>,
) -> Result<(Vec<Worksheet>, Vec<Worksheet>), TableError> {
    let mut sheets = store.worksheets()?;
    sheets.sort_by_key(|it| Reverse(it.at.unix_ms));

    // Head office may know a discarded draft as a placed order.
    for sheet in &mut sheets {
        if sheet.kind == WorksheetKind::Order && sheet.state == WorksheetState::Discarded {
            sheet.state = WorksheetState::Closed;
        }
    }

    let at_stage = |stage| {
        sheets
            .iter()
            .filter(move |it| it.order_stage() == Some(stage))
            .cloned()
    };
    let open = at_stage(OrderStage::Draft).chain(at_stage(OrderStage::Placed));
    let orders = open
        .chain(at_stage(OrderStage::Closed).take(CLOSED_ORDERS_MAX))
        .collect();
    Ok((sheets, orders))
}
