//! The basket to price, its customer and place, and the resulting pricing.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use catalog::{Attributes, CustomerId, DepartmentId, Gtin, ItemId, Purchases, Role, Tier};
use money::{Currency, Money, Quantity, Rate, Rounding};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::{MonthlyTotals, PricingPhase};

/// A promotion's short code, such as `fruit-friday`.
#[derive(
    Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize, JsonSchema,
)]
#[serde(transparent)]
pub struct PromotionId(pub String);

impl fmt::Display for PromotionId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

impl From<&str> for PromotionId {
    fn from(text: &str) -> Self {
        PromotionId(text.to_owned())
    }
}

/// One line of a basket that is for sale: voided lines and returns are left out by the caller.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct BasketLine {
    /// The line's number in its sale, unique in the basket.
    pub line: u32,
    pub item: ItemId,
    pub department: DepartmentId,
    pub brand: Option<String>,
    /// Other attributes of the item, such as `size` = `1l`.
    pub attributes: Attributes,
    pub quantity: Quantity,
    /// Per piece or per kilogram, before any discount.
    pub unit_price: Money,
    /// The line's price before any discount, without deposit. Discounts cannot exceed it.
    pub extended: Money,
    /// The least that a piece or kilogram may cost after all discounts.
    pub floor: Option<Money>,
    /// The tax on the line: its rate, and whether prices include it.
    pub tax: Option<(Rate, bool)>,
    /// A fee or a delivery: only promotions that say so apply to it.
    pub fee: bool,
    /// The GTIN, if it matters to a coupon.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub gtin: Option<Gtin>,
}

impl BasketLine {
    /// A line with nothing special about it; its price is unit price × quantity.
    pub fn new(
        line: u32,
        item: ItemId,
        department: DepartmentId,
        quantity: Quantity,
        unit_price: Money,
    ) -> BasketLine {
        BasketLine {
            line,
            item,
            department,
            brand: None,
            attributes: Attributes::default(),
            quantity,
            unit_price,
            extended: unit_price.for_quantity(quantity, Rounding::HalfUp),
            floor: None,
            tax: None,
            fee: false,
            gtin: None,
        }
    }
}

/// A basket to price. The order of the lines does not matter.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Basket {
    pub currency: Currency,
    pub lines: Vec<BasketLine>,
    pub place: Place,
    /// The coupons that were handed over, and how many of each. The caller checks whether they may still be
    /// used.
    pub coupons: BTreeMap<String, u32>,
    /// The purchases that their codes require, one entry per coupon.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub asks: BTreeMap<String, Vec<Purchases>>,
    /// How it is paid, as far as that is known, such as `store-card`.
    pub tenders: BTreeSet<String>,
    /// How often this lane may still give each promotion that is limited in the store or per day: its rights. A
    /// promotion that is not listed has none left.
    pub rights: BTreeMap<PromotionId, u32>,
    /// Manual discounts, taken off after everything else.
    pub manual: Vec<ManualDiscount>,
}

impl Basket {
    /// A basket with only these lines.
    pub fn new(currency: Currency, lines: Vec<BasketLine>) -> Basket {
        Basket {
            currency,
            lines,
            place: Place::default(),
            coupons: BTreeMap::new(),
            asks: BTreeMap::new(),
            tenders: BTreeSet::new(),
            rights: BTreeMap::new(),
            manual: Vec::new(),
        }
    }
}

/// Where something is sold.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Place {
    pub store: Option<String>,
    pub store_groups: BTreeSet<String>,
    /// Such as `store`, `phone`, `web`.
    pub channel: Option<String>,
    pub lane: Option<u32>,
    pub self_checkout: bool,
}

/// A manual discount.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ManualDiscount {
    /// The line that it is for; if left out, the whole basket.
    pub line: Option<u32>,
    pub off: ManualOff,
    /// The role that gives it. The book limits what each role may give.
    pub role: Role,
    pub reason: String,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum ManualOff {
    Percent(Rate),
    Amount(Money),
}

/// The customer. `Shopper::default()` is an unknown customer without a tier.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Shopper {
    pub id: Option<CustomerId>,
    pub tier: Option<Tier>,
    pub groups: BTreeSet<String>,
    pub employee: bool,
    /// The contracts whose prices a business customer gets.
    pub contracts: BTreeSet<String>,
    /// The number of earlier purchases; `None` if not known.
    pub purchases: Option<u64>,
    /// Month and day.
    pub birthday: Option<(u8, u8)>,
    /// The amount spent before, in minor units of the store's currency.
    pub spent_minor: i64,
    /// Pieces bought before, by item.
    pub bought: BTreeMap<ItemId, u32>,
    /// How often this customer was given each promotion that is limited per customer.
    pub given: BTreeMap<PromotionId, u32>,
    /// The stamps collected on each stamp card, including those of full cards.
    pub stamps: BTreeMap<String, i64>,
    /// By month, such as `2026-05`.
    pub months: BTreeMap<String, MonthlyTotals>,
}

/// The store's local time, given by the caller.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Instant {
    /// Milliseconds since 1970-01-01 00:00 UTC.
    pub unix_ms: u64,
    /// The offset of the store's local time from UTC, in minutes.
    pub offset_minutes: i32,
}

/// The discount of one promotion on a basket.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct AppliedPromotion {
    pub promotion: PromotionId,
    pub name: String,
    pub phase: PricingPhase,
    /// The whole discount, over zero; the sum of `per_line`.
    pub amount: Money,
    /// Line number and discount over zero, in the order of the line numbers.
    pub per_line: Vec<(u32, Money)>,
    /// How often it was given: complete sets, or units if it is given per unit.
    pub times: u32,
    /// Whether a cap, or the floor price of an item, reduced it.
    pub capped: bool,
}

/// Units of a line that cost the same after all discounts.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct PricedUnits {
    pub line: u32,
    /// How many; 1 for a weighed line.
    pub count: u32,
    /// What one costs before any discount.
    pub list: Money,
    /// What one costs.
    pub paid: Money,
}

/// Loyalty points that a promotion gives.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Points {
    pub promotion: PromotionId,
    pub name: String,
    pub points: i64,
    /// How often it was given: once, or for each amount spent.
    pub times: u32,
}

/// A coupon to hand out for next time.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct NextCoupon {
    pub promotion: PromotionId,
    pub code: String,
    pub count: u32,
    /// For how many days after the sale it is valid.
    pub valid_days: Option<u32>,
    /// The lines that earned it.
    pub lines: Vec<u32>,
    /// For each coupon, how much of those lines can be returned before it is no longer earned, in minor units.
    pub margins_minor: Vec<i64>,
}

/// The discounts of a basket, in the order of the promotions' ids, manual discounts last.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Pricing {
    pub currency: Currency,
    pub applied: Vec<AppliedPromotion>,
    /// The price of each unit, in the order of the lines, the cheaper units of a line last. Lines that cannot
    /// be discounted are left out.
    pub units: Vec<PricedUnits>,
    /// In the order of the promotions' ids.
    pub points: Vec<Points>,
    /// In the order of the promotions' ids.
    pub next_coupons: Vec<NextCoupon>,
    /// Whether no other choice of promotions gives the customer more.
    pub proven: bool,
}

impl Pricing {
    /// No discount at all.
    pub fn none(currency: Currency) -> Pricing {
        Pricing {
            currency,
            applied: Vec::new(),
            units: Vec::new(),
            points: Vec::new(),
            next_coupons: Vec::new(),
            proven: true,
        }
    }

    /// What all promotions together take off a line.
    pub fn line_discount(&self, line: u32) -> Money {
        self.applied
            .iter()
            .flat_map(|applied| &applied.per_line)
            .filter(|(number, _)| *number == line)
            .fold(Money::zero(self.currency), |sum, (_, part)| sum + *part)
    }

    /// What all promotions together take off the basket.
    pub fn total(&self) -> Money {
        self.applied
            .iter()
            .fold(Money::zero(self.currency), |sum, a| sum + a.amount)
    }

    /// How often each promotion was given, as its limits count it: by its discounts, or if it has none, by its
    /// points and coupons.
    pub fn times(&self) -> BTreeMap<&PromotionId, u32> {
        let coupons = self.next_coupons.iter().map(|c| (&c.promotion, c.count));
        let points = self.points.iter().map(|p| (&p.promotion, p.times));
        let applied = self.applied.iter().map(|a| (&a.promotion, a.times));
        coupons.chain(points).chain(applied).collect()
    }

    /// All loyalty points.
    pub fn points_total(&self) -> i64 {
        let points = self.points.iter().map(|points| points.points);
        points.fold(0, i64::saturating_add)
    }
}
