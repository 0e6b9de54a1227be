//! Everything that affects a cart's price, other than its lines.

use std::collections::{BTreeMap, BTreeSet};

use catalog::pricing::{PriorRedemptions, SaleLocation};
use catalog::{
    EmployeeId, Item, ItemFilter, ItemId, PartialReturns, Purchases, Reference, Role, Settings,
};
use derive_more::Display;
use money::{Money, Rate};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::{BusinessDay, Line, LocalTime, PurchaseHistory, TaxRules};

impl Line {
    /// Returns whether a rule covers this line, whichever id it has for the goods.
    pub fn matches_filter(&self, filter: &ItemFilter, reference: &dyn Reference) -> bool {
        filter.matches(&self.item, &self.department, &self.detail.attributes)
            || filter.names_goods(&self.item, reference)
    }

    pub fn kit_components(&self, reference: &dyn Reference) -> impl Iterator<Item = Item> {
        self.detail
            .kit
            .iter()
            .filter_map(|part| reference.current_item(&part.item))
    }
}

/// The number of times a promotion was redeemed, net of returns, as far as a lane knows.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct PromotionUses {
    /// Three redemption counts: the store's total, the store's count for the business day, and the customer's
    /// count for that day.
    pub before: PriorRedemptions,
    /// Redemptions by the customer across all days.
    pub customer: u32,
}

/// A promotion that would apply to the open sale if it were not for its limit.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema, Display)]
// Formats as, for example, `The first 50: limit reached`.
#[display("{name}: {reason}")]
pub struct UnavailablePromotion {
    pub promotion: String,
    pub name: String,
    pub reason: UnavailableReason,
}

/// The reason a limited promotion is not applied.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema, Display)]
#[serde(rename_all = "kebab-case")]
pub enum UnavailableReason {
    /// The limit has been reached, as far as this lane knows.
    #[display("limit reached")]
    LimitReached,
    /// This lane is offline, and other lanes may be using up the limit.
    #[display("unavailable while this lane is offline")]
    Offline,
}

/// A coupon issued on a receipt.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct PrintedCoupon {
    pub code: String,
    pub serial: String,
    /// The last day on which the coupon is valid, such as `2026-05-15`.
    pub until: Option<BusinessDay>,
    /// The lines that earned the coupon. The coupon becomes invalid once the refunds for these lines exceed
    /// `margin_minor`.
    pub lines: Vec<u32>,
    pub margin_minor: i64,
}

impl PrintedCoupon {
    pub fn to_presented(&self) -> PresentedCoupon {
        PresentedCoupon {
            code: self.code.clone(),
            serial: Some(self.serial.clone()),
            requirements: None,
            discount_minor: 0,
        }
    }
}

/// The maximum number of coupons and of manual discounts in one sale.
pub const COUPONS_MAX: usize = 50;
pub const DISCOUNTS_MAX: usize = 50;
/// Separates the code of a coupon from its serial number, if it has one: `SPRING:1-000123`.
pub const COUPON_SERIAL_SEPARATOR: char = ':';

/// The sales channel that promotions see for a sale at a register.
const CHANNEL: &str = "store";

/// Everything that affects a sale's price, other than its lines.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
pub struct Terms {
    #[serde(skip_serializing_if = "Option::is_none")]
    pub kept_prices: Option<Box<KeptPrices>>,
    /// Where the sale was opened.
    #[serde(skip_serializing_if = "is_default")]
    pub place: SaleSite,
    #[serde(skip_serializing_if = "is_default")]
    pub customer_snapshot: CustomerSnapshot,
    #[schemars(length(max = COUPONS_MAX))]
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub coupons: Vec<PresentedCoupon>,
    #[schemars(length(max = DISCOUNTS_MAX))]
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub discounts: Vec<CartDiscount>,
    /// The tender that the sale was quoted for.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub tender: Option<String>,
    /// The remaining uses of each promotion that has a store or daily limit, as far as the lane knew. A
    /// promotion with such a limit applies only if it is listed here.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub remaining_uses: BTreeMap<String, u32>,
    /// The time at which promotions are evaluated. If `None`, they are evaluated at the time the sale was
    /// opened or payment began.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub as_of: Option<LocalTime>,
    /// The amount of each line paid with EBT, by line number.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub ebt_by_line: Vec<(u32, Money)>,
}

/// The discounts that keep a resumed sale's original items at their earlier prices, after the sale has switched
/// to current prices for its new items.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct KeptPrices {
    /// The name of the discount on the receipt.
    pub name: String,
    /// The maximum discount and the price after it, in minor units, by line number. Every original line is
    /// listed, because even a line without a discount may have qualified the others for a promotion.
    pub lines: BTreeMap<u32, (i64, i64)>,
    /// The numbers of coupons and of manual discounts that the earlier prices included.
    pub included: (u32, u32),
}

impl KeptPrices {
    /// The promotion id under which reports list these discounts.
    pub const PROMOTION_ID: &str = "earlier-price";
}

/// Whether a field can be omitted when it is serialized.
pub fn is_default<T: Default + PartialEq>(value: &T) -> bool {
    *value == T::default()
}

/// The store and lane where a sale was opened, and the store's rules for taxes and returns at that time.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
pub struct SaleSite {
    /// The store number assigned by head office, or an empty string if there is none.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub store: String,
    #[serde(skip_serializing_if = "BTreeSet::is_empty")]
    pub store_groups: BTreeSet<String>,
    /// The lane number, or 0 if unknown.
    pub lane: u32,
    #[serde(skip_serializing_if = "is_default")]
    pub self_checkout: bool,
    #[serde(skip_serializing_if = "is_default")]
    pub tax: TaxRules,
    #[serde(skip_serializing_if = "is_default")]
    pub part_returns: PartialReturns,
}

impl SaleSite {
    pub fn from_settings(settings: &Settings, lane: u32) -> SaleSite {
        SaleSite {
            store: settings.store_number.clone(),
            store_groups: settings.store_groups.clone(),
            lane,
            self_checkout: settings.self_checkout_lanes.contains(&lane),
            tax: TaxRules::from_settings(settings),
            part_returns: settings.partial_returns,
        }
    }

    pub fn to_location(&self) -> SaleLocation {
        SaleLocation {
            store: Some(self.store.clone()).filter(|store| !store.is_empty()),
            store_groups: self.store_groups.clone(),
            channel: (self.lane > 0).then(|| CHANNEL.to_owned()),
            lane: Some(self.lane).filter(|lane| *lane > 0),
            self_checkout: self.self_checkout,
        }
    }
}

/// A snapshot of the customer data that promotions depend on.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
pub struct CustomerSnapshot {
    #[serde(skip_serializing_if = "BTreeSet::is_empty")]
    pub groups: BTreeSet<String>,
    #[serde(skip_serializing_if = "is_default")]
    pub employee: bool,
    #[serde(skip_serializing_if = "BTreeSet::is_empty")]
    pub contracts: BTreeSet<String>,
    /// The narrowest window of a birthday promotion that the sale was in. The date itself is never journaled.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub birthday_within_days: Option<u16>,
    #[serde(skip_serializing_if = "is_default")]
    pub history: PurchaseHistory,
    /// How many units of each item the customer has bought before. Includes only items that the cart's
    /// promotions refer to.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub bought: BTreeMap<ItemId, u32>,
    /// The tax exemption certificate.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub exemption: Option<String>,
}

/// A coupon that the customer presented.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct PresentedCoupon {
    /// The code that promotions refer to.
    pub code: String,
    /// The serial number. A coupon with a serial number can be used only once.
    pub serial: Option<String>,
    /// The purchase requirements encoded in the coupon's barcode.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub requirements: Option<Box<Purchases>>,
    /// The discount that the coupon gave, in minor units. It is zero until the coupon is redeemed on a
    /// receipt.
    #[serde(default, skip_serializing_if = "is_default")]
    pub discount_minor: i64,
}

impl PresentedCoupon {
    /// Returns the unique id of a single-use coupon, or `None` for a reusable one.
    pub fn single_use_id(&self) -> Option<String> {
        let serial = self.serial.as_ref()?;
        Some(format!("{}{COUPON_SERIAL_SEPARATOR}{serial}", self.code))
    }
}

impl std::fmt::Display for PresentedCoupon {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str(&self.single_use_id().unwrap_or_else(|| self.code.clone()))
    }
}

/// A manual discount.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct CartDiscount {
    /// The discounted line, or `None` for the whole sale.
    pub line: Option<u32>,
    pub value: DiscountValue,
    pub reason: String,
    /// The employee responsible for the discount.
    pub by: EmployeeId,
    pub role: Role,
    /// The role's limit when the discount was given, so that a change of settings never reprices a sale.
    pub limit: Rate,
    /// The amount that an approver agreed to. A percentage never exceeds it, however the sale grows.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub approved: Option<Money>,
}

/// The size of a manual discount.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum DiscountValue {
    Percent(Rate),
    Amount(Money),
}
