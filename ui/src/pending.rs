//! Input that waits for the lane to say what it is. This module does not depend on egui.
//!
//! Invariant: no scan waits for a lookup. Every other job does, because a lookup can still add an item to the sale.

use api::RequestId;
use model::RefusedScan;

use crate::entry::is_all_digits;

/// Fewer digits are always a value, even in a store that numbers its items from 1.
const CODE_DIGITS_MIN: usize = 3;

/// A question to the lane about text that was entered.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Lookup {
    /// A code that is not an item's. It is listed as not sold, unless it is a gift card's.
    GiftCard(RefusedScan),
    /// Text that was followed by Enter where a value is expected. It is sold if it is an item's code.
    Code(String),
    /// Digits whose key did nothing. They are listed as not sold if they are an item's code.
    Unused(String),
    /// A code that was scanned for a return.
    ReturnedItem(String),
}

/// The checks that a typed value must pass before its command is sent.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Check {
    /// What the command does, such as "Take $40.46, change $35.98".
    pub label: String,
    /// Why the value looks like a mistake, if it does.
    pub doubt: Option<String>,
    /// The value as it was typed, until the lane has said whether that is also an item's code.
    pub digits: Option<String>,
    /// The query for `digits`, once it has been sent.
    pub ticket: Option<RequestId>,
    /// The code and the name of the item that the lane has found.
    pub item: Option<(String, String)>,
}

impl Check {
    pub fn new(label: String, doubt: Option<String>, typed: &str) -> Check {
        let digits = may_be_code(typed).then(|| typed.trim().to_owned());
        Check {
            label,
            doubt,
            digits,
            ..Check::default()
        }
    }

    pub fn has_passed(&self) -> bool {
        self.digits.is_none() && self.doubt.is_none() && self.item.is_none()
    }
}

/// Returns whether a typed value could also be an item's code. A decimal separator rules that out.
pub(crate) fn may_be_code(typed: &str) -> bool {
    let typed = typed.trim();
    typed.len() >= CODE_DIGITS_MIN && is_all_digits(typed)
}
