//! What a store accepts of one kind of tender.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::GoodsFilter;

/// The rule for one kind of tender. Without one, it may pay any amount up to what is due; cash of any currency
/// may be more, and change is given.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub struct TenderRule {
    /// The smallest single payment, in minor units.
    #[serde(skip_serializing_if = "is_zero")]
    #[schemars(range(min = 0))]
    pub least_minor: i64,
    /// The most that it may pay of one sale, in minor units.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 0))]
    pub most_minor: Option<i64>,
    /// How much more than what is due it may be, in minor units; change is given in cash. Only of `cash`,
    /// `foreign-cash`, `voucher` and `cheque`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 0))]
    pub over_minor: Option<i64>,
    /// Whether it must pay all that is still due.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub whole: bool,
    /// The only goods that it may pay for. `food-stamps` are accepted once this or `except` is set.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub only: Option<GoodsFilter>,
    /// Goods that it may not pay for.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub except: Option<GoodsFilter>,
}

fn is_zero(minor: &i64) -> bool {
    *minor == 0
}

impl TenderRule {
    /// The kinds of tender that can have a rule.
    pub const KINDS: [&str; 10] = [
        "cash",
        "foreign-cash",
        "voucher",
        "cheque",
        "store-credit",
        "gift-card",
        "account",
        "points",
        "card",
        "food-stamps",
    ];
    /// Those that can be more than what is due.
    pub const KINDS_OVER: [&str; 4] = ["cash", "foreign-cash", "voucher", "cheque"];

    /// Whether there are goods that it may not pay for.
    pub fn is_restricted(&self) -> bool {
        self.only.is_some() || self.except.is_some()
    }

    /// Whether the rule makes sense for this kind of tender.
    pub fn is_sound(&self, kind: &str) -> bool {
        let limits = [Some(self.least_minor), self.most_minor, self.over_minor];
        let is_over = self.over_minor.is_none() || Self::KINDS_OVER.contains(&kind);
        Self::KINDS.contains(&kind) && is_over && limits.into_iter().flatten().all(|l| l >= 0)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_rule_fits_its_tender() {
        let check = |kind: &str, text: &str, expected: bool| {
            let rule: TenderRule = toml::from_str(text).unwrap();
            assert_eq!(rule.is_sound(kind), expected, "{kind} {text}");
        };
        check("card", "", true);
        check("card", "least_minor = 500", true);
        check("card", "least_minor = -1", false);
        check("card", "most_minor = -1", false);
        check("card", "over_minor = 100", false);
        check("cheque", "over_minor = 100", true);
        check("cheque", "over_minor = -1", false);
        check("shells", "least_minor = 500", false);
    }
}
