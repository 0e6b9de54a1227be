//! Restrictions on a kind of tender.

use itertools::Itertools;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::{ItemFilter, Settings, TenderKind, contains_card_data};

/// The restrictions on one kind of tender. Without a rule, a tender may pay any amount up to the balance due.
/// A cash payment in any currency may exceed the balance, in which case the customer gets change.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub struct TenderRule {
    /// The minimum amount of a single payment, in minor units.
    #[serde(skip_serializing_if = "crate::settings::is_default")]
    #[schemars(range(min = 0))]
    pub min_minor: i64,
    /// The maximum amount that this tender may pay per sale, in minor units.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 0))]
    pub max_minor: Option<i64>,
    /// The maximum amount by which a payment may exceed the balance due, in minor units. Change is given in
    /// cash. Only valid for `cash`, `foreign-cash`, `voucher` and `check`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 0))]
    pub overpay_max_minor: Option<i64>,
    /// Whether a payment must cover the entire balance due.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub whole: bool,
    /// If set, the tender may pay only for these items. The `ebt` tender is accepted only if either `only` or
    /// `except` is set.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub only: Option<ItemFilter>,
    /// The items that this tender may not pay for.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub except: Option<ItemFilter>,
}

impl TenderRule {
    /// Returns whether the tender is restricted to certain items.
    pub fn is_restricted(&self) -> bool {
        self.only.is_some() || self.except.is_some()
    }

    pub fn is_valid(&self, kind: &TenderKind) -> bool {
        let is_overpay_valid =
            self.overpay_max_minor.is_none() || TenderKind::OVERPAYABLE.contains(kind);
        TenderKind::WITH_RULES.contains(kind) && is_overpay_valid
    }
}

impl Settings {
    /// The maximum number of custom tenders.
    pub const CUSTOM_TENDERS_MAX: usize = 6;
    /// The maximum length of a custom tender's name, in characters.
    pub const TENDER_NAME_CHARS_MAX: usize = 20;

    /// Returns whether the custom tenders have distinct, printable names.
    pub fn has_valid_custom_tenders(&self) -> bool {
        let names = &self.custom_tenders;
        let is_name = |name: &String| {
            !name.is_empty()
                && name.trim() == name
                && !name.contains(char::is_control)
                && !contains_card_data(name)
        };
        names.iter().map(|name| name.to_lowercase()).all_unique() && names.iter().all(is_name)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn validates_a_rule_for_its_tender() {
        let check = |kind: &str, text: &str, expected: bool| {
            let rule: TenderRule = toml::from_str(text).unwrap();
            let is_valid = kind.parse().is_ok_and(|kind| rule.is_valid(&kind));
            assert_eq!(is_valid, expected, "{kind} {text}");
        };
        check("card", "", true);
        check("card", "min_minor = 500", true);
        check("card", "overpay_max_minor = 100", false);
        check("check", "overpay_max_minor = 100", true);
        check("shells", "min_minor = 500", false);
    }
}
