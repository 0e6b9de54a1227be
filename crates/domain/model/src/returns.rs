//! Returned items, with or without a receipt.

use std::collections::BTreeMap;

use catalog::{CustomerId, EmployeeId};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::{Line, LineTotal, Portion, Receipt, ReceiptId, ReturnFunding};

/// A receipt and the returns made against it, as recorded by the store.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SoldReceipt {
    pub receipt: Receipt,
    /// The quantity returned so far from each line, in thousandths, as far as this lane knows.
    pub returned_milli: BTreeMap<u32, i64>,
    /// The units that can still be returned, with their amounts, points and funding.
    pub remainder: Portion,
    /// Whether another store in the chain issued the receipt.
    pub is_from_other_store: bool,
}

impl SoldReceipt {
    /// Wraps a receipt that has no returns yet.
    pub fn new(receipt: Receipt) -> SoldReceipt {
        SoldReceipt {
            remainder: receipt.whole_portion(),
            receipt,
            returned_milli: BTreeMap::new(),
            is_from_other_store: false,
        }
    }

    /// Records that a portion of the receipt was returned.
    pub fn record_return(&mut self, taken: &Portion) {
        self.remainder.subtract(taken);
        for line in &taken.lines {
            let sum = self.returned_milli.entry(line.line).or_default();
            *sum = sum.saturating_add(line.milli);
        }
    }

    /// Whether any units or any amount has been refunded.
    pub fn has_refunds(&self) -> bool {
        self.returned_milli.values().any(|milli| *milli > 0)
            || self.remainder.value_minor() < self.receipt.whole_portion().value_minor()
    }

    /// Returns the id by which this store refers to the receipt. See [`crate::ReceiptCode::to_local_id`].
    pub fn local_id(&self) -> ReceiptId {
        if self.is_from_other_store {
            self.receipt.full_code().into()
        } else {
            self.receipt.id.clone()
        }
    }

    /// Returns the quantity returned so far from a line, in thousandths.
    pub fn returned_milli(&self, line: u32) -> i64 {
        self.returned_milli.get(&line).copied().unwrap_or(0)
    }

    /// Returns the quantity of a line that can still be returned, in thousandths.
    pub fn returnable_milli(&self, line: &Line) -> i64 {
        self.remainder.milli(line.number).max(0)
    }
}

/// The origin of a return line.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct ReturnOrigin {
    pub basis: ReturnBasis,
    #[serde(default, skip_serializing_if = "crate::is_default")]
    pub funding: ReturnFunding,
    /// The amounts to refund. These are the original amounts, negated.
    pub cost: LineTotal,
    pub reason: String,
    /// Whether the items go back into stock.
    pub restock: bool,
    /// Whether a gift receipt was presented, in which case everything but EBT is refunded as store credit.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub gift: bool,
}

/// The grounds on which the store accepts a return.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum ReturnBasis {
    Receipted {
        /// The id of the original receipt, as used by the store that accepts the return.
        receipt: ReceiptId,
        line: u32,
    },
    /// A part of a line's price is refunded, and no goods come back. The refund's own line has a quantity of one.
    Adjustment {
        receipt: ReceiptId,
        line: u32,
    },
    Unreceipted(UnreceiptedReturn),
}

impl ReturnOrigin {
    /// Returns the original receipt's id and line number, or `None` for a return without a receipt.
    pub fn sold_line(&self) -> Option<(&ReceiptId, u32)> {
        match &self.basis {
            ReturnBasis::Receipted { receipt, line }
            | ReturnBasis::Adjustment { receipt, line } => Some((receipt, *line)),
            ReturnBasis::Unreceipted(_) => None,
        }
    }
}

impl Line {
    /// If this line is a return with a receipt, returns the original receipt's id, the line number and the
    /// quantity that comes back, in thousandths. That is zero for a price adjustment.
    pub fn receipted_return(&self) -> Option<(&ReceiptId, u32, i64)> {
        let (receipt, line) = self.detail.returned.as_ref()?.sold_line()?;
        let milli = if self.is_adjustment() {
            0
        } else {
            self.quantity.milli()
        };
        Some((receipt, line, milli))
    }

    /// Whether this line refunds an amount for an item that the customer keeps.
    pub fn is_adjustment(&self) -> bool {
        let basis = self.detail.returned.as_ref().map(|origin| &origin.basis);
        matches!(basis, Some(ReturnBasis::Adjustment { .. }))
    }
}

/// The details of a return without a receipt: the person who returned the item and the employee who approved
/// it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct UnreceiptedReturn {
    pub from: Returner,
    pub by: EmployeeId,
    /// Whether `by` accepted the risk of exceeding the store's limits. Such a return does not count toward them.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_over_limit: bool,
}

/// The person who returns items without a receipt.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum Returner {
    Customer {
        customer: CustomerId,
    },
    /// A person who showed an identity document.
    Document {
        /// The last four characters of the document's number and a checksum, such as `006H/3F`. The whole
        /// number is never journaled.
        note: String,
    },
    /// Anyone returning bottles. Deposits are refunded without limits.
    BottleReturn,
}

impl Returner {
    /// Returns the key under which the ledger totals this person's refunds. For an identity document, the key
    /// ignores case and punctuation.
    pub fn key(&self) -> String {
        match self {
            Returner::Customer { customer } => format!("customer/{customer}"),
            Returner::Document { note } => {
                let chars = note.chars().filter(|c| c.is_alphanumeric());
                let chars: String = chars.flat_map(char::to_uppercase).collect();
                format!("document/{chars}")
            }
            Returner::BottleReturn => "empties".to_owned(),
        }
    }
}

impl Line {
    pub fn unreceipted_return(&self) -> Option<&UnreceiptedReturn> {
        match &self.detail.returned.as_ref()?.basis {
            ReturnBasis::Receipted { .. } | ReturnBasis::Adjustment { .. } => None,
            ReturnBasis::Unreceipted(unreceipted) => Some(unreceipted),
        }
    }

    /// Returns the refund in minor units, or 0 if this line is not a return.
    pub fn refund_minor(&self) -> i64 {
        let Some(of) = &self.detail.returned else {
            return 0;
        };
        let cost = &of.cost;
        let added = cost.added_tax(&self.tax).minor();
        let parts = [cost.net().minor(), cost.deposit.minor(), added];
        parts.into_iter().fold(0, i64::saturating_sub)
    }
}

impl Receipt {
    /// Returns the refund for each item returned without a receipt, as ([`Returner::key`], amount in minor
    /// units), if it counts toward the limits.
    pub fn unreceipted_refunds(&self) -> impl Iterator<Item = (String, i64)> {
        self.lines.iter().filter_map(unreceipted_refund)
    }
}

pub fn unreceipted_refund(line: &Line) -> Option<(String, i64)> {
    match &line
        .unreceipted_return()
        .filter(|it| !it.is_over_limit)?
        .from
    {
        Returner::BottleReturn => None,
        from => Some((from.key(), line.refund_minor())),
    }
}
