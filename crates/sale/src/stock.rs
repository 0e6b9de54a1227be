//! Stock movements: sales, deliveries, counts, adjustments and transfers.
//!
//! Every movement is recorded as a delta. A count records the difference between the counted and the expected
//! quantity. Sales that other lanes replicate later are therefore still counted, and movements can be applied
//! in any order.

use catalog::{ItemId, Permission};
use money::{Quantity, Unit};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::decide::{Decision, parse_quantity, truncate_text};
use crate::people::{Operator, require_reason};
use crate::scan::{FoundItem, find_item};
use crate::{Context, Event, Line, Receipt, Refusal, goods};

/// A stock movement other than a sale.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case", deny_unknown_fields)]
pub enum StockOperation {
    /// A delivery.
    Receive {
        /// A reference such as the delivery note number.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        reference: Option<String>,
    },
    /// A physical count. The quantity is the total on hand, and may be 0.
    Count,
    /// A manual adjustment. A negative quantity reduces stock.
    Adjust { reason: String },
    TransferIn {
        /// The store that sent the items.
        from: String,
    },
    TransferOut {
        /// The store that receives the items.
        to: String,
    },
}

impl StockOperation {
    fn permission(&self) -> Permission {
        match self {
            StockOperation::Receive { .. } => Permission::ReceiveStock,
            StockOperation::Count => Permission::CountStock,
            StockOperation::Adjust { .. } => Permission::AdjustStock,
            StockOperation::TransferIn { .. } | StockOperation::TransferOut { .. } => {
                Permission::TransferStock
            }
        }
    }

    /// Validates and truncates the text fields for storage.
    fn sanitized(&self) -> Result<StockOperation, Refusal> {
        let place = |text: &str| match text.trim() {
            "" => Err(Refusal::TransferStoreNeeded),
            text => Ok(truncate_text(text)),
        };
        Ok(match self {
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
            StockOperation::TransferIn { from } => {
                StockOperation::TransferIn { from: place(from)? }
            }
            StockOperation::TransferOut { to } => StockOperation::TransferOut { to: place(to)? },
        })
    }

    /// Returns the change in stock in thousandths, given the previous level.
    fn delta_milli(&self, text: &str, unit: Unit, before_milli: i64) -> Result<i64, Refusal> {
        let text = text.trim();
        let milli = |text: &str| Ok(parse_quantity(text, unit)?.milli());
        match (self, text.strip_prefix('-')) {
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
}

/// The arguments of a stock command.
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
    goods::lot(&mut found, code, args.lot)?;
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
    Ok(vec![Event::StockMoved {
        operation: operation.sanitized()?,
        milli: operation.delta_milli(args.quantity, item.sold_by, before_milli.unwrap_or(0))?,
        before_milli,
        lot,
        item: item.id,
        code: code.to_owned(),
        by: operator.id(),
        at: ctx.now,
    }])
}

/// A change in an item's stock.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct StockMove<'a> {
    pub item: &'a ItemId,
    /// The lot, for lot-tracked items.
    pub lot: Option<&'a str>,
    /// The change in thousandths of the item's unit. Negative if stock decreases.
    pub milli: i128,
}

impl Line {
    /// Returns this line's stock movements. A kit moves its components. Fees, account payments and returns
    /// that are not restocked move nothing.
    pub fn stock_moves(&self) -> Vec<StockMove<'_>> {
        let detail = &self.detail;
        let sign = match &detail.returned {
            _ if detail.fee || detail.account.is_some() => return Vec::new(),
            None => -1,
            Some(of) if of.restock => 1,
            Some(_) => return Vec::new(),
        };
        let held_milli = detail.package_quantity.map_or(1000, Quantity::milli);
        let milli = i128::from(self.quantity.milli()) * i128::from(held_milli) / 1000 * sign;
        match detail.kit.as_slice() {
            [] => vec![StockMove {
                item: &self.item,
                lot: detail.marks.lot.as_deref().filter(|_| detail.by_lot),
                milli,
            }],
            parts => parts
                .iter()
                .map(|part| StockMove {
                    item: &part.item,
                    lot: None,
                    milli: milli * i128::from(part.milli) / 1000,
                })
                .collect(),
        }
    }
}

impl Receipt {
    /// Returns the stock movements of all lines.
    pub fn stock_moves(&self) -> impl Iterator<Item = StockMove<'_>> {
        self.lines.iter().flat_map(Line::stock_moves)
    }
}

impl Event {
    /// Returns the stock movements caused by this event.
    pub fn stock_moves(&self) -> Vec<StockMove<'_>> {
        match self {
            Event::Completed { receipt, .. } => receipt.stock_moves().collect(),
            Event::StockMoved {
                item, lot, milli, ..
            } => vec![StockMove {
                item,
                lot: lot.as_deref(),
                milli: i128::from(*milli),
            }],
            _ => Vec::new(),
        }
    }
}
