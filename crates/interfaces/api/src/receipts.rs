//! Searching the store's receipts.

use catalog::{Locale, fold_text};
use itertools::Itertools;
use model::{BusinessDay, LocalTime, Receipt, Tender};
use money::Money;
use serde::{Deserialize, Serialize};

/// The number of item names in a [`ListedReceipt`].
const ITEM_NAMES_MAX: usize = 3;

/// One step of a search through the receipts, from the newest to the oldest.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ReceiptSearch {
    /// Words that must all match. Each is part of the receipt number, an amount, an item's name or code, or
    /// the name of the cashier or the customer.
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

impl ReceiptSearch {
    /// Returns whether a receipt matches the text. `customer` is the name of the receipt's customer, or empty
    /// to leave it out of the search.
    pub fn matches(&self, receipt: &Receipt, customer: &str, locale: Locale) -> bool {
        let items = receipt.lines.iter().map(|line| line.description.as_str());
        let mut names = items.chain([&receipt.cashier_name, customer]);
        let names = fold_text(&names.join(" "));

        self.text.split_whitespace().all(|word| {
            let is_code = |code: &str| code.trim_start_matches('0') == word.trim_start_matches('0');
            names.contains(&fold_text(word))
                || receipt.id.contains(word)
                || receipt.lines.iter().any(|line| is_code(&line.code))
                || has_amount(receipt, word, locale)
        })
    }
}

/// Returns whether a word is the receipt's total or one of its payments, ignoring the sign and any symbol.
fn has_amount(receipt: &Receipt, word: &str, locale: Locale) -> bool {
    let total = receipt.totals.total;
    let typed = locale.parse_amount(word.trim_matches(|c: char| !c.is_alphanumeric()));
    let Some(typed) = typed.and_then(|typed| Money::parse(&typed, total.currency()).ok()) else {
        return false;
    };
    let mut amounts = receipt.tenders.iter().map(Tender::amount).chain([total]);
    amounts.any(|amount| amount.minor().unsigned_abs() == typed.minor().unsigned_abs())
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
