//! Gift card numbers and similar codes, whose value can be spent by anyone who knows them.

use std::fmt;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::ReceiptCode;
use crate::receipt_code::SECRET_CHARS;

/// The number of a gift card, store credit or voucher. Case is ignored.
// `Display` and `Debug` mask the number, so that it cannot be spent from a receipt or a log.
#[derive(
    Clone, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize, JsonSchema,
)]
#[serde(from = "String")]
pub struct BearerCode(String);

impl BearerCode {
    /// Returns the full number. Anyone who sees it can spend its value.
    pub fn expose(&self) -> &str {
        &self.0
    }

    pub fn last_four(&self) -> &str {
        last_four(&self.0)
    }

    /// Returns the part that is safe to show: a store credit's label, or else the last four characters.
    pub(crate) fn visible_part(&self) -> String {
        self.as_store_credit()
            .unwrap_or_else(|| self.last_four().to_owned())
    }

    fn as_store_credit(&self) -> Option<String> {
        let label = self.store_credit_label();
        ReceiptCode::from_store_credit(&label)
            .is_some()
            .then_some(label)
    }

    /// Removes the secret from a store credit number or barcode, so that it is safe to display or print.
    pub fn store_credit_label(&self) -> String {
        let mut parts: Vec<&str> = self.0.split('-').collect();
        if parts.get(2).is_some_and(|part| part.len() == SECRET_CHARS) {
            parts.remove(2);
        }
        parts.join("-")
    }
}

pub(crate) fn last_four(code: &str) -> &str {
    let start = code.char_indices().nth_back(3).map_or(0, |(at, _)| at);
    &code[start..]
}

impl From<&str> for BearerCode {
    fn from(text: &str) -> BearerCode {
        BearerCode(text.trim().to_ascii_uppercase())
    }
}

impl From<String> for BearerCode {
    fn from(text: String) -> BearerCode {
        text.as_str().into()
    }
}

impl fmt::Display for BearerCode {
    /// Shows only the last four characters. For a store credit number, those characters are part of the
    /// secret, so [`BearerCode::store_credit_label`] is shown instead.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.as_store_credit() {
            Some(label) => f.write_str(&label),
            None => write!(f, "**** {}", self.last_four()),
        }
    }
}

impl fmt::Debug for BearerCode {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(self, f)
    }
}

#[cfg(test)]
mod tests {
    use serde::de::value::{Error, StrDeserializer};

    use super::*;

    #[test]
    fn normalizes_and_masks() {
        let check = |text: &str, full: &str, masked: &str| {
            let code = BearerCode::deserialize(StrDeserializer::<Error>::new(text)).unwrap();
            assert_eq!(code, BearerCode::from(text));
            assert_eq!(code.expose(), full);
            assert_eq!(format!("{code} {code:?}"), format!("{masked} {masked}"));
        };
        check(" gc-12345a ", "GC-12345A", "**** 345A");
        check("7", "7", "**** 7");
        check("c1-000042-9xw2m4tb", "C1-000042-9XW2M4TB", "C1-000042");
    }
}
