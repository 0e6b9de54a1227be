//! The engine's input (basket, customer, location and time) and its output (`Pricing`).

use std::collections::{BTreeMap, BTreeSet};

use catalog::{Attributes, CustomerId, DepartmentId, Gtin, ItemId, Purchases, Tier};
use money::{Currency, Money, Quantity, Rate, Rounding, UnitPrice};
use serde::{Deserialize, Serialize};

use crate::{MonthlyTotals, PricedUnits, PricingPhase, PromotionId, SaleLocation};

/// A line of a basket. The caller leaves out voided lines and returns.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct BasketLine {
    /// The line's number in its sale. Must be unique within the basket.
    pub line: u32,
    pub item: ItemId,
    pub department: DepartmentId,
    pub brand: Option<String>,
    /// Other attributes of the item, such as `size` = `1l`.
    pub attributes: Attributes,
    pub quantity: Quantity,
    /// The price per piece or per kilogram, before any discount, rounded up to a whole minor unit.
    pub unit_price: Money,
    /// The hundredths of a minor unit by which `unit_price` was rounded up.
    #[serde(default)]
    pub price_excess: u8,
    /// The line's price before any discount, without deposit. Discounts cannot exceed it.
    pub extended: Money,
    /// The minimum price per piece or kilogram after all discounts.
    pub floor: Option<Money>,
    /// The line's tax rate, and whether its price includes the tax.
    pub tax: Option<(Rate, bool)>,
    /// Whether the line is a fee or delivery charge. Only promotions that explicitly select fees apply to it.
    pub fee: bool,
    /// The item's GTIN, used to check a coupon's purchase requirements.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub gtin: Option<Gtin>,
}

impl BasketLine {
    /// Returns the number of pieces if each can be discounted separately. Pieces that cost a fraction of a
    /// minor unit cannot, so their line is discounted as a whole, like a weighed one.
    pub(crate) fn separate_pieces(&self) -> Option<i64> {
        if self.price_excess == 0 {
            self.quantity.pieces()
        } else {
            None
        }
    }

    /// Creates a line at the price in the catalog.
    pub fn for_item(number: u32, item: &catalog::Item, quantity: Quantity) -> BasketLine {
        BasketLine {
            brand: item.brand.clone(),
            floor: item.selling.floor,
            attributes: item.line_attributes(),
            fee: item.selling.fee,
            ..BasketLine::new(
                number,
                item.id.clone(),
                item.department.clone(),
                quantity,
                item.exact_price(),
            )
        }
    }

    /// Creates a plain line whose extended price is unit price × quantity.
    pub fn new(
        line: u32,
        item: ItemId,
        department: DepartmentId,
        quantity: Quantity,
        unit_price: impl Into<UnitPrice>,
    ) -> BasketLine {
        let unit_price: UnitPrice = unit_price.into();
        BasketLine {
            line,
            item,
            department,
            brand: None,
            attributes: Attributes::default(),
            quantity,
            unit_price: unit_price.ceiling,
            price_excess: unit_price.excess,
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
    pub place: SaleLocation,
    /// The number of coupons presented, by code. The caller checks that they are still redeemable.
    pub coupons: BTreeMap<String, u32>,
    /// The purchase requirements encoded in the coupons' barcodes, by code, with one entry per coupon.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub coupon_requirements: BTreeMap<String, Vec<Purchases>>,
    /// The tenders known so far, such as `store-card`.
    pub tenders: BTreeSet<String>,
    /// How many more times this lane may apply each promotion that has a store-wide or daily limit. If such a
    /// promotion is not listed, the lane may not apply it.
    pub reservations: BTreeMap<PromotionId, u32>,
    /// Manual discounts, which are applied after all promotions.
    pub manual: Vec<ManualDiscount>,
    /// Whether only the promotions apply that a shelf label can state.
    #[serde(skip)]
    pub is_for_label: bool,
}

impl Basket {
    pub(crate) fn money(&self, minor: i64) -> Money {
        Money::from_minor(minor, self.currency)
    }

    /// Creates a basket with the given lines and no coupons, tenders or manual discounts.
    pub fn new(currency: Currency, lines: Vec<BasketLine>) -> Basket {
        Basket {
            currency,
            lines,
            place: SaleLocation::default(),
            coupons: BTreeMap::new(),
            coupon_requirements: BTreeMap::new(),
            tenders: BTreeSet::new(),
            reservations: BTreeMap::new(),
            manual: Vec::new(),
            is_for_label: false,
        }
    }
}

/// A manual discount.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ManualDiscount {
    /// The line to discount, or `None` for the whole basket.
    pub line: Option<u32>,
    pub off: ManualDiscountValue,
    /// The largest discount that the employee may give, including earlier ones on the same items.
    pub limit: Rate,
    pub reason: String,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum ManualDiscountValue {
    Percent(Rate),
    /// A percentage that never exceeds an amount.
    PercentUpTo(Rate, Money),
    Amount(Money),
}

/// The customer. `Shopper::default()` is an unknown customer without a tier.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Shopper {
    pub id: Option<CustomerId>,
    pub tier: Option<Tier>,
    pub groups: BTreeSet<String>,
    pub employee: bool,
    /// The price contracts that apply to this business customer.
    pub contracts: BTreeSet<String>,
    /// The number of earlier purchases; `None` if not known.
    pub purchases: Option<u64>,
    /// The customer's birthday, as (month, day).
    pub birthday: Option<(u8, u8)>,
    /// Stands in for `birthday` if the date must not be recorded. See [`crate::CompiledBook::birthday_window`].
    #[serde(default)]
    pub birthday_within_days: Option<u16>,
    /// The customer's total past spending, in minor units of the store's currency.
    pub spent_minor: i64,
    /// The number of pieces previously bought, by item.
    pub bought: BTreeMap<ItemId, u32>,
    /// How many times this customer has redeemed each promotion that has a per-customer limit.
    pub redemptions: BTreeMap<PromotionId, u32>,
    /// The stamps collected on each stamp card, including the stamps on completed cards.
    pub stamps: BTreeMap<String, i64>,
    /// The customer's totals by month, with keys such as `2026-05`.
    pub months: BTreeMap<String, MonthlyTotals>,
}

/// The discount that one promotion gives on a basket.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct AppliedPromotion {
    pub promotion: PromotionId,
    pub name: String,
    pub phase: PricingPhase,
    /// The total discount. Always positive, and equal to the sum of `per_line`.
    pub amount: Money,
    /// The (line number, positive discount) pairs, sorted by line number.
    pub per_line: Vec<(u32, Money)>,
    /// How many times the promotion was applied. This is the number of complete sets or, for a per-unit
    /// promotion, the number of discounted units.
    pub times: u32,
    /// Whether a cap or an item's floor price reduced the discount.
    pub capped: bool,
}

/// Loyalty points awarded by a promotion.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Points {
    pub promotion: PromotionId,
    pub name: String,
    pub points: i64,
    /// How many times the points were awarded: once, or once for each multiple of the required spend.
    pub times: u32,
    /// The lines that earned the points. Empty if all lines did.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub lines: Vec<u32>,
}

/// A coupon issued for a future purchase.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct NextCoupon {
    pub promotion: PromotionId,
    pub code: String,
    pub count: u32,
    /// How many days the coupon remains valid after the sale.
    pub valid_days: Option<u32>,
    /// The lines that earned the coupon.
    pub lines: Vec<u32>,
    /// For each coupon, the value of the items in `lines` that the customer can return without losing the
    /// coupon, in minor units.
    pub margins_minor: Vec<i64>,
}

/// The result of pricing a basket. Discounts are sorted by promotion id, with manual discounts last.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Pricing {
    pub currency: Currency,
    pub applied: Vec<AppliedPromotion>,
    /// The price of each unit, sorted by line and then by descending price. Lines that cannot be discounted
    /// are omitted.
    pub units: Vec<PricedUnits>,
    /// Points awarded, sorted by promotion id.
    pub points: Vec<Points>,
    /// Coupons issued, sorted by promotion id.
    pub next_coupons: Vec<NextCoupon>,
    /// Whether the search proved that no other combination of promotions saves the customer more.
    pub proven: bool,
}

impl Pricing {
    /// Returns a pricing with no discounts.
    pub fn no_discounts(currency: Currency) -> Pricing {
        Pricing {
            currency,
            applied: Vec::new(),
            units: Vec::new(),
            points: Vec::new(),
            next_coupons: Vec::new(),
            proven: true,
        }
    }

    /// Returns the total price after all discounts, excluding added tax and deposits.
    pub fn total_paid(&self) -> Money {
        let paid = self
            .units
            .iter()
            .map(|units| units.paid.times(i64::from(units.count)));
        paid.fold(Money::zero(self.currency), |sum, paid| sum + paid)
    }

    /// Returns the total discount on the basket.
    pub fn total(&self) -> Money {
        self.applied
            .iter()
            .fold(Money::zero(self.currency), |sum, a| sum + a.amount)
    }

    /// Returns how many redemptions of each promotion count against its limits. For a promotion that gave no
    /// discount, this is the number of times it awarded points or issued a coupon.
    pub fn redemption_counts(&self) -> BTreeMap<&PromotionId, u32> {
        let coupons = self.next_coupons.iter().map(|c| (&c.promotion, c.count));
        let points = self.points.iter().map(|p| (&p.promotion, p.times));
        let applied = self.applied.iter().map(|a| (&a.promotion, a.times));
        coupons.chain(points).chain(applied).collect()
    }

    pub fn total_points(&self) -> i64 {
        let points = self.points.iter().map(|points| points.points);
        points.fold(0, i64::saturating_add)
    }
}
