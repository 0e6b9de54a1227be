//! The result of pricing a cart or checking a price.

use std::collections::BTreeMap;

use catalog::pricing::{Hint, PricedUnits};
use catalog::{BookVersion, ItemId, Settings, TaxId, TaxRounding};
use money::{Money, Quantity, Rate, Rounding};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::{Line, LineTax, StockInStore, is_default};

/// The amounts for one line.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct LineTotal {
    pub line: u32,
    /// Unit price × quantity.
    pub extended: Money,
    /// The total discount from promotions, as a positive amount.
    pub discount: Money,
    pub deposit: Money,
    /// The tax on `extended - discount`, and on the deposit if the store taxes deposits. The tax category
    /// determines whether the tax is added to the price or included in it.
    pub tax: Money,
    /// Each promotion's discount on this line, as positive amounts. They add up to
    /// `discount`.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub promotions: Vec<PromotionTotal>,
    #[serde(default, skip_serializing_if = "is_default")]
    pub tax_detail: TaxDetail,
    /// The price of each unit, excluding added tax and deposit. Units are listed in the order in which a
    /// customer would return them. Empty if all units cost the same.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub units: Vec<PricedUnits>,
}

impl LineTotal {
    /// The price of the line before added tax and deposit.
    pub fn net(&self) -> Money {
        self.extended - self.discount
    }
}

/// The discount from one promotion.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct PromotionTotal {
    pub promotion: String,
    pub name: String,
    /// The discount, as a positive amount.
    pub amount: Money,
    /// The number of times the promotion was applied. Zero in the per-line breakdown.
    #[serde(default, skip_serializing_if = "is_default")]
    pub times: u32,
    /// The party that reimburses the store: `manufacturer` or a supplier's name.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub funded_by: Option<String>,
    /// Whether several items can earn the discount together, so that a line's part is only an allocation.
    #[serde(default, skip_serializing_if = "is_default")]
    pub shared: bool,
}

impl PromotionTotal {
    /// The promotion id under which reports list the prices that employees have lowered.
    pub const LOWERED_PRICE: &str = "manual-price";

    pub fn lowered_price(amount: Money) -> PromotionTotal {
        PromotionTotal {
            promotion: PromotionTotal::LOWERED_PRICE.to_owned(),
            name: "Price override".to_owned(),
            amount,
            times: 0,
            funded_by: None,
            shared: false,
        }
    }
}

impl Totals {
    /// Returns the part of the discount that comes from prices that employees have lowered, in minor units.
    pub fn lowered_prices_minor(&self) -> i64 {
        self.promotions
            .iter()
            .filter(|it| it.promotion == PromotionTotal::LOWERED_PRICE)
            .fold(0, |sum, it| sum.saturating_add(it.amount.minor()))
    }
}

/// Loyalty points awarded by a promotion.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct PointsTotal {
    pub promotion: String,
    pub name: String,
    pub points: i64,
    /// The lines that earned the points. Empty if all items did.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub lines: Vec<u32>,
}

/// The total tax for one tax category.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct TaxTotal {
    pub tax: TaxId,
    pub name: String,
    pub rate: Rate,
    pub included: bool,
    pub taxable: Money,
    pub amount: Money,
    /// Whether the customer is exempt.
    #[serde(default, skip_serializing_if = "is_default")]
    pub exempt: bool,
    /// The part of the tax levied by each authority, if there are several authorities. The parts add up to
    /// `amount`.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub parts: Vec<TaxPartTotal>,
}

/// A sale's total and its breakdown.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Totals {
    pub lines: Vec<LineTotal>,
    pub promotions: Vec<PromotionTotal>,
    pub taxes: Vec<TaxTotal>,
    /// The sum of the lines' extended prices.
    pub gross: Money,
    /// The sum of all discounts, as a positive amount.
    pub discount: Money,
    /// The sum of all deposits.
    pub deposits: Money,
    /// The tax added on top of the prices. For an exempt customer, any included tax that they do not pay is
    /// subtracted here.
    pub tax_added: Money,
    /// Tax included in the prices.
    pub tax_included: Money,
    /// The amount to pay: `gross - discount + deposits + tax_added`.
    pub total: Money,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub points: Vec<PointsTotal>,
    /// The codes of coupons issued for a future purchase.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub next_coupons: Vec<String>,
    /// The number of times each promotion was applied, for promotions that award points or coupons instead of
    /// a discount. Only promotions with a limit that spans several sales are listed.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub gifts: BTreeMap<String, u32>,
}

impl Totals {
    /// Returns the ids of the promotions that awarded a discount or points.
    pub fn applied_promotions(&self) -> impl Iterator<Item = &str> {
        let money = self.promotions.iter().map(|p| p.promotion.as_str());
        money.chain(self.points.iter().map(|p| p.promotion.as_str()))
    }

    /// Returns the number of times each promotion was applied, as counted toward its limits. Returned items
    /// are not counted.
    pub fn redemptions(&self) -> impl Iterator<Item = (&str, u32)> {
        let off = self.promotions.iter().filter(|part| part.times > 0);
        let off = off.map(|part| (part.promotion.as_str(), part.times));
        off.chain(self.gifts.iter().map(|(id, times)| (id.as_str(), *times)))
    }

    /// Returns the total loyalty points earned.
    pub fn points_total(&self) -> i64 {
        let points = self.points.iter().map(|points| points.points);
        points.fold(0, i64::saturating_add)
    }
}

/// The current price of an item at a lane.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct PriceCheck {
    pub item: ItemId,
    pub description: String,
    /// The quantity that was priced: the quantity encoded in the barcode, or else one piece or one kilogram.
    pub quantity: Quantity,
    /// The price per piece or per kilogram, before promotions, rounded up to a whole minor unit. The first of
    /// `lines` has the exact price.
    pub unit_price: Money,
    /// The amount the customer would pay after promotions, including deposit, added tax and linked items.
    pub total: Money,
    /// The version of the prices and promotions.
    pub book: BookVersion,
    /// The minimum age of the buyer, in years.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub age_min: Option<u8>,
    /// The stock level in thousandths, as far as this lane knows. `None` if the item has no stock movements.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub stock_milli: Option<i64>,
    /// The stock in other stores of the chain, from head office's latest answer.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub other_stores: Vec<StockInStore>,
    /// The item and its linked items.
    pub lines: Vec<Line>,
    /// The totals for `lines`, including each promotion that applies.
    pub totals: Totals,
    /// Promotions that would apply if the customer bought more, starting with the one that is closest to
    /// applying.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub hints: Vec<Hint>,
}

/// The tax rules of a store. A sale keeps the rules that it began with.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
pub struct TaxRules {
    #[serde(skip_serializing_if = "is_default")]
    pub rounding: TaxRounding,
    #[serde(skip_serializing_if = "is_default")]
    pub rounding_mode: Rounding,
    /// Whether a deposit is taxed at the same rate as its item.
    #[serde(skip_serializing_if = "is_default")]
    pub deposits_taxed: bool,
    /// Whether tax exemptions also apply to tax included in prices.
    #[serde(skip_serializing_if = "is_default")]
    pub exempt_from_included: bool,
    /// Whether a manufacturer coupon reduces the taxable amount.
    #[serde(skip_serializing_if = "is_default")]
    pub manufacturer_coupons_reduce_tax: bool,
}

impl TaxRules {
    pub(crate) fn from_settings(settings: &Settings) -> TaxRules {
        TaxRules {
            rounding: settings.tax_rounding,
            deposits_taxed: settings.deposits_taxed,
            manufacturer_coupons_reduce_tax: settings.manufacturer_coupons_reduce_tax,
            exempt_from_included: settings.exempt_from_included,
            rounding_mode: settings.tax_rounding_mode,
        }
    }
}

/// The tax levied by one authority.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct TaxPartTotal {
    /// The authority, such as a state or a city.
    pub name: String,
    pub rate: Rate,
    /// The taxable amount, which is zero below the authority's threshold and during its tax holidays.
    pub taxable: Money,
    pub amount: Money,
}

/// Special cases that affect a line's tax.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
pub struct TaxDetail {
    /// Whether the customer is tax-exempt. If so, no tax is added, and any tax included in the price is
    /// deducted by recording a negative tax.
    #[serde(skip_serializing_if = "is_default")]
    pub exempt: bool,
    /// Whether the deposit was taxed, too.
    #[serde(skip_serializing_if = "is_default")]
    pub deposit_taxed: bool,
    /// Whether the amount covered by manufacturer coupons was also taxed.
    #[serde(skip_serializing_if = "is_default")]
    pub coupons_taxed: bool,
    /// The part of the tax levied by each authority, if there are several authorities. The order is the same
    /// as in the tax category.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub parts: Vec<TaxPartTotal>,
    /// The part of the line that was paid with EBT and is therefore not taxed.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub ebt_paid: Option<Money>,
    /// The amounts for each tax, if the line is a kit whose components are taxed differently.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub split: Vec<TaxTotal>,
}

impl LineTotal {
    /// Returns the taxable amount, even if no tax is charged on it.
    pub fn taxable_amount(&self) -> Money {
        let split = self.tax_detail.split.iter().map(|tax| tax.taxable);
        if let Some(sum) = split.reduce(Money::saturating_add) {
            return sum;
        }
        let base = self.tax_base();
        match self.tax_detail.ebt_paid {
            None => base,
            Some(paid) if paid.minor().unsigned_abs() < base.minor().unsigned_abs() => base - paid,
            Some(_) => Money::zero(base.currency()),
        }
    }

    pub fn tax_base(&self) -> Money {
        if self.tax_detail.deposit_taxed {
            self.taxed_price() + self.deposit
        } else {
            self.taxed_price()
        }
    }

    /// Returns the price of the items for tax purposes.
    pub fn taxed_price(&self) -> Money {
        if self.tax_detail.coupons_taxed {
            self.net() + self.paid_by_manufacturers()
        } else {
            self.net()
        }
    }

    pub fn paid_by_manufacturers(&self) -> Money {
        let funded = self
            .promotions
            .iter()
            .filter(|off| off.funded_by.as_deref() == Some(catalog::pricing::MANUFACTURER));
        funded.fold(Money::zero(self.extended.currency()), |sum, off| {
            sum + off.amount
        })
    }

    /// The tax that is added to the price of the line.
    pub fn added_tax(&self, tax: &LineTax) -> Money {
        if tax.included && !self.tax_detail.exempt {
            Money::zero(self.tax.currency())
        } else {
            self.tax
        }
    }
}
