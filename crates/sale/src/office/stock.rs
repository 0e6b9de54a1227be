//! Stock movements: sales, deliveries, counts, adjustments and transfers.
//!
//! Every movement is recorded as a delta. For a stock count, the delta is the counted quantity minus the
//! expected quantity. Movements can therefore be applied in any order, and sales that arrive later from other
//! lanes still reduce the stock.

use model::{Event, Refusal, StockEvent, StockOperation, truncate_text};
use money::Unit;

use crate::Context;
use crate::cart::barcodes::find_item;
use crate::cart::items;
use crate::cart::items::FoundItem;
use crate::context::Decision;
use crate::input::parse_quantity;
use crate::session::employees::{Operator, require_reason};

/// Validates and truncates the text fields for storage.
fn sanitize_operation(operation: &StockOperation) -> Result<StockOperation, Refusal> {
    let place = |text: &str| match text.trim() {
        "" => Err(Refusal::TransferStoreNeeded),
        text => Ok(truncate_text(text)),
    };
    Ok(match operation {
        StockOperation::Receive { reference } => {
            let reference = reference.as_deref().map(str::trim);
            let reference = reference.filter(|text| !text.is_empty());
            StockOperation::Receive {
                reference: reference.map(truncate_text),
            }
        }
        StockOperation::Count => StockOperation::Count,
        StockOperation::Adjust { reason } => StockOperation::Adjust {
            reason: require_reason(reason)?,
        },
        StockOperation::TransferIn { from } => StockOperation::TransferIn { from: place(from)? },
        StockOperation::TransferOut { to } => StockOperation::TransferOut { to: place(to)? },
    })
}

/// Returns the change in stock in thousandths, given the previous level.
fn delta_milli(
    operation: &StockOperation,
    text: &str,
    unit: Unit,
    before_milli: i64,
) -> Result<i64, Refusal> {
    let text = text.trim();
    let milli = |text: &str| Ok(parse_quantity(text, unit)?.milli());
    match (operation, text.strip_prefix('-')) {
        (StockOperation::Adjust { .. }, Some(taken)) => Ok(-milli(taken)?),
        (StockOperation::Count, _) => {
            let nothing = text.contains('0') && text.chars().all(|c| matches!(c, '0' | '.'));
            let counted = if nothing { 0 } else { milli(text)? };
            Ok(counted.saturating_sub(before_milli))
        }
        (StockOperation::TransferOut { .. }, _) => Ok(-milli(text)?),
        (
            StockOperation::Receive { .. }
            | StockOperation::Adjust { .. }
            | StockOperation::TransferIn { .. },
            _,
        ) => milli(text),
    }
}

pub(crate) struct StockArgs<'a> {
    pub code: &'a str,
    pub quantity: &'a str,
    pub lot: Option<&'a str>,
}

/// Records a stock movement for a scanned item.
pub(crate) fn move_stock(
    operator: &Operator<'_>,
    args: &StockArgs<'_>,
    operation: &StockOperation,
    ctx: &Context<'_>,
) -> Decision {
    operator.require(operation.permission(), ctx)?;
    let code = args.code.trim();
    let mut found = find_item(code, ctx)?;
    items::lot(&mut found, code, args.lot)?;
    let FoundItem { item, marks, .. } = found;
    let lot = marks.lot.filter(|_| item.selling.by_lot);
    let description = item.description;
    if item.selling.is_kit() {
        return Err(Refusal::KitStock { description });
    }
    if item.selling.fee {
        return Err(Refusal::FeeStock { description });
    }
    let before_milli = match &lot {
        Some(lot) => ctx.queries.lot_milli(&item.id, lot),
        None => ctx.queries.stock_milli(&item.id),
    };
    Ok(vec![Event::Stock(StockEvent::StockMoved {
        operation: sanitize_operation(operation)?,
        milli: delta_milli(
            operation,
            args.quantity,
            item.sold_by,
            before_milli.unwrap_or(0),
        )?,
        before_milli,
        lot,
        item: item.id,
        code: code.to_owned(),
        by: operator.id(),
        at: ctx.now,
    })])
}
