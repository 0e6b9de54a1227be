//! Searching the store's receipts.

use itertools::Itertools;
use model::{BusinessDay, LocalTime, Receipt};
use money::Money;
use serde::{Deserialize, Serialize};

/// The number of item names in a [`ListedReceipt`].
const ITEM_NAMES_MAX: usize = 3;

/// One step of a search through the receipts, from the newest to the oldest.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ReceiptSearch {
    /// Words that must all match. See [`model::SearchWord`].
    pub text: String,
    pub day: Option<BusinessDay>,
    /// The [`ReceiptList::next`] of the previous step.
    pub after: Option<String>,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ReceiptList {
    pub receipts: Vec<ListedReceipt>,
    /// The last receipt that was examined, if older ones may remain.
    pub next: Option<String>,
    /// Whether other lanes may have receipts that this one has not received.
    pub is_partial: bool,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ListedReceipt {
    pub receipt: String,
    pub day: BusinessDay,
    pub at: LocalTime,
    /// The total, which is negative for a refund.
    pub total: Money,
    /// The names of the first few items.
    pub items: Vec<String>,
    pub is_voided: bool,
}

impl ListedReceipt {
    pub fn new(receipt: &Receipt, is_voided: bool) -> ListedReceipt {
        let names = receipt.lines.iter().map(|line| &line.description);
        let items = names.dedup().take(ITEM_NAMES_MAX).cloned().collect();

        ListedReceipt {
            receipt: receipt.id.to_string(),
            day: receipt.day,
            at: receipt.priced_at,
            total: receipt.totals.total,
            items,
            is_voided,
        }
    }
}
