//! Stock: changes by sales, deliveries, counts, corrections and transfers.
//!
//! Every movement says what it adds. A count adds the difference between what was there and what the lane
//! expected. So sales that other lanes share later still count, and movements can be applied in any order.

use catalog::{ItemId, Permission};
use money::{Quantity, Unit};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::decide::{Decision, bounded, parse_quantity};
use crate::people::{Who, reasoned};
use crate::scan::{FoundItem, find_item};
use crate::{Context, Event, Line, Receipt, Refusal, goods};

/// Why stock changes other than by sales.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case", deny_unknown_fields)]
pub enum StockWork {
    /// A delivery.
    Receive {
        /// Such as the number of the delivery note.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        reference: Option<String>,
    },
    /// A count: the quantity is everything that is there, and may be 0.
    Count,
    /// A correction: a negative quantity reduces stock.
    Adjust { reason: String },
    TransferIn {
        /// From another store.
        from: String,
    },
    TransferOut {
        /// To another store.
        to: String,
    },
}

impl StockWork {
    fn action(&self) -> Permission {
        match self {
            StockWork::Receive { .. } => Permission::ReceiveStock,
            StockWork::Count => Permission::CountStock,
            StockWork::Adjust { .. } => Permission::AdjustStock,
            StockWork::TransferIn { .. } | StockWork::TransferOut { .. } => {
                Permission::TransferStock
            }
        }
    }

    /// The same with texts as they are kept.
    fn kept(&self) -> Result<StockWork, Refusal> {
        let place = |text: &str| match text.trim() {
            "" => Err(Refusal::PlaceNeeded),
            text => Ok(bounded(text)),
        };
        Ok(match self {
            StockWork::Receive { reference } => {
                let reference = reference.as_deref().map(str::trim);
                let reference = reference.filter(|text| !text.is_empty());
                StockWork::Receive {
                    reference: reference.map(bounded),
                }
            }
            StockWork::Count => StockWork::Count,
            StockWork::Adjust { reason } => StockWork::Adjust {
                reason: reasoned(reason)?,
            },
            StockWork::TransferIn { from } => StockWork::TransferIn { from: place(from)? },
            StockWork::TransferOut { to } => StockWork::TransferOut { to: place(to)? },
        })
    }

    /// The change in stock, in thousandths, given what was there before.
    fn adds(&self, text: &str, unit: Unit, before_milli: i64) -> Result<i64, Refusal> {
        let text = text.trim();
        let milli = |text: &str| Ok(parse_quantity(text, unit)?.milli());
        match (self, text.strip_prefix('-')) {
            (StockWork::Adjust { .. }, Some(taken)) => Ok(-milli(taken)?),
            (StockWork::Count, _) => {
                let nothing = text.contains('0') && text.chars().all(|c| matches!(c, '0' | '.'));
                let counted = if nothing { 0 } else { milli(text)? };
                Ok(counted.saturating_sub(before_milli))
            }
            (StockWork::TransferOut { .. }, _) => Ok(-milli(text)?),
            (
                StockWork::Receive { .. } | StockWork::Adjust { .. } | StockWork::TransferIn { .. },
                _,
            ) => milli(text),
        }
    }
}

/// The movement as the command states it.
pub(crate) struct Asked<'a> {
    pub code: &'a str,
    pub quantity: &'a str,
    pub lot: Option<&'a str>,
}

/// Moves the stock of a scanned item.
pub(crate) fn move_stock(
    who: &Who<'_>,
    asked: &Asked<'_>,
    work: &StockWork,
    ctx: &Context<'_>,
) -> Decision {
    who.may(work.action(), ctx)?;
    let code = asked.code.trim();
    let mut found = find_item(code, ctx)?;
    goods::lot(&mut found, code, asked.lot)?;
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
        work: work.kept()?,
        milli: work.adds(asked.quantity, item.sold_by, before_milli.unwrap_or(0))?,
        before_milli,
        lot,
        item: item.id,
        code: code.to_owned(),
        by: who.id(),
        at: ctx.now,
    }])
}

/// A change in an item's stock.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct StockMove<'a> {
    pub item: &'a ItemId,
    /// If its stock is kept by lot.
    pub lot: Option<&'a str>,
    /// In thousandths of the item's unit; negative if it leaves stock.
    pub milli: i128,
}

impl Line {
    /// The changes that it makes to stock: none for returned goods that cannot be sold again. For a kit, its
    /// parts change; fees and account payments have no stock.
    pub fn stock_moves(&self) -> Vec<StockMove<'_>> {
        let detail = &self.detail;
        let sign = match &detail.returned {
            _ if detail.fee || detail.account.is_some() => return Vec::new(),
            None => -1,
            Some(of) if of.restock => 1,
            Some(_) => return Vec::new(),
        };
        let held_milli = detail.holds.map_or(1000, Quantity::milli);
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
    /// The changes that its lines make to stock.
    pub fn stock_moves(&self) -> impl Iterator<Item = StockMove<'_>> {
        self.lines.iter().flat_map(Line::stock_moves)
    }
}

impl Event {
    /// What it adds to stock.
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
