//! The plain records that the promotion engine shares with sales and receipts. They are defined here so that
//! `model` does not depend on the engine.

use std::collections::{BTreeMap, BTreeSet};

use derive_more::Display;
use itertools::Itertools;
use money::{Money, Quantity, Unit};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// The value of `funded_by` for a manufacturer's coupon.
pub const MANUFACTURER: &str = "manufacturer";

const LISTED_LINES_MAX: usize = 3;

crate::item::text_id!(
    /// A promotion's short code, such as `fruit-friday`.
    PromotionId
);

/// Where a sale takes place: its store, channel and lane.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct SaleLocation {
    pub store: Option<String>,
    pub store_groups: BTreeSet<String>,
    /// The sales channel, such as `store`, `phone` or `web`.
    pub channel: Option<String>,
    pub lane: Option<u32>,
    pub self_checkout: bool,
}

/// The store's local time, given by the caller.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Instant {
    /// Milliseconds since 1970-01-01 00:00 UTC.
    pub unix_ms: u64,
    /// The offset of the store's local time from UTC, in minutes.
    pub offset_minutes: i32,
}

/// A group of units on one line that cost the same after discounts and redeemed the same limited offers.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct PricedUnits {
    pub line: u32,
    /// The number of units. A weighed line counts as 1.
    pub count: u32,
    /// The price of one unit before any discount.
    pub list: Money,
    /// The price of one unit after all discounts.
    pub paid: Money,
    /// The promotions that discounted these units and have a limit across sales.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub offers: Vec<PromotionId>,
}

/// How many times a promotion has been redeemed, net of returns.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct PriorRedemptions {
    pub store: u64,
    /// Redemptions on this business day.
    pub day: u64,
    /// Redemptions by this customer on this business day.
    pub customer_day: u64,
}

/// A customer's totals for one month, net of returns, in minor units.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
pub struct MonthlyTotals {
    pub spent_minor: i64,
    /// The amount saved with each promotion, keyed by promotion id. Includes only promotions that cap a
    /// customer's savings per period.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub saved_minor: BTreeMap<String, i64>,
}

/// The stamp cards and savings allowances that a sale counts toward. This is stored with the sale, so that
/// the ledger can update customer balances without the promotion file.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
pub struct TrackedPromotions {
    /// For each stamp card, the lines that earn one stamp per piece.
    pub stamps: BTreeMap<String, BTreeSet<u32>>,
    /// The ids of the promotions whose discounts count against the customer's savings allowance.
    pub allowances: BTreeSet<String>,
}

/// A promotion that the customer would get by buying a little more.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema, Display)]
// For example, `Add 1 more: 3 yogurts for 2.50`.
#[display("{shortfall}: {name}")]
pub struct Hint {
    pub promotion: PromotionId,
    pub name: String,
    pub shortfall: Shortfall,
}

/// The additional purchase needed to qualify for a promotion.
#[derive(
    Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Serialize, Deserialize, JsonSchema, Display,
)]
#[serde(tag = "missing", rename_all = "kebab-case")]
pub enum Shortfall {
    #[display("Add {units} more")]
    Units { units: i64 },
    #[display("Add {items} different")]
    Different { items: i64 },
    #[display("Spend {amount} more")]
    Amount { amount: Money },
}

/// The outcome for one promotion.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema, Display)]
// For example, `Soup, 4 for 7.00 (soup-4-for-7): add 1 more to get it`.
#[display("{name} ({promotion}): {why}")]
pub struct PromotionVerdict {
    pub promotion: PromotionId,
    pub name: String,
    pub why: Explanation,
}

/// The units of a line that a promotion discounted.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema, Display)]
#[display("{units} of line {line}")]
pub struct DiscountedLine {
    pub line: u32,
    /// The number of units. A weighed line counts as 1.
    pub units: i64,
    /// The total discount on these units.
    pub off: Money,
}

/// The reason that a promotion was or was not applied.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema, Display)]
#[serde(tag = "verdict", rename_all = "kebab-case")]
pub enum Explanation {
    /// The promotion discounted these units, awarded points or issued a coupon.
    #[display("applied, {amount} off{}", applied_details(to, *points, *withheld))]
    Applied {
        amount: Money,
        points: i64,
        to: Vec<DiscountedLine>,
        /// The part of the discount lost to a cap or a floor price.
        withheld: Option<Money>,
    },
    /// The promotion is not active now. `until` is the store-local time at which it next starts, or `None` if
    /// it does not start within about two years.
    #[display("{}", until.as_ref().map_or("over".into(), |time| format!("not active until {time}")))]
    Inactive { until: Option<String> },
    #[display("not for this customer")]
    NotForThisCustomer,
    #[display("not valid at this location")]
    WrongLocation,
    /// The required coupon was not presented.
    #[display("needs the coupon {coupon}")]
    NeedsCoupon { coupon: String },
    /// The sale must be paid with this tender.
    #[display("must be paid with {tender}")]
    NeedsTender { tender: String },
    /// The promotion has reached its limit.
    #[display("limit reached")]
    LimitReached,
    /// This many more units are needed.
    #[display("add {units} more to get it")]
    ShortOfUnits { units: i64 },
    /// This many more different items are needed.
    #[display("add {items} more different items to get it")]
    ShortOfDistinctItems { items: i64 },
    #[display("add {grams} g more to get it")]
    ShortOfGrams { grams: i64 },
    #[display("add {} more to get it", Quantity::from_milli(*thousandths, Unit::Pound))]
    ShortOfPounds { thousandths: i64 },
    /// The customer must spend this much more.
    #[display("spend {amount} more to get it")]
    ShortOfAmount { amount: Money },
    /// The promotion is blocked by an exclusive promotion, or by one that comes earlier in the same group.
    #[display("blocked by {by}")]
    Blocked { by: PromotionId },
    /// Other promotions save `gain` more on the same units.
    #[display("{} is better by {gain}", by.iter().join(", "))]
    Beaten { by: Vec<PromotionId>, gain: Money },
    /// The promotion would give no discount.
    #[display("would give no discount")]
    NothingToGain,
    /// The promotion was not chosen. Its discount was not computed, because there were too many rejected
    /// promotions to reprice.
    #[display("other promotions were chosen")]
    NotChosen,
}

fn applied_details(to: &[DiscountedLine], points: i64, withheld: Option<Money>) -> String {
    let mut text = match to.len() {
        0 => String::new(),
        1..=LISTED_LINES_MAX => format!(" {}", to.iter().join(", ")),
        lines => format!(" {lines} lines"),
    };

    if points > 0 {
        text += &format!(", {points} points");
    }
    if let Some(more) = withheld {
        text += &format!(", {more} more withheld by a cap or a floor price");
    }
    text
}
