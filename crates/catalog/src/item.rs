//! Items, departments and tax categories.

use std::fmt;

use money::{Money, Rate, Unit};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::{Attributes, BookVersion, ItemCode};

macro_rules! text_id {
    ($(#[$doc:meta])* $name:ident) => {
        $(#[$doc])*
        #[derive(
            Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize, JsonSchema,
        )]
        #[serde(transparent)]
        pub struct $name(pub String);

        impl fmt::Display for $name {
            fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                f.write_str(&self.0)
            }
        }

        impl From<&str> for $name {
            fn from(text: &str) -> Self {
                $name(text.to_owned())
            }
        }
    };
}
pub(crate) use text_id;

text_id!(
    /// The store's own number for an item. Never used again for another item.
    ItemId
);
text_id!(
    /// A department's short code, such as `produce`.
    DepartmentId
);
text_id!(
    /// A tax category's short code, such as `standard`.
    TaxId
);

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Department {
    pub id: DepartmentId,
    pub name: String,
}

/// A tax category and its rate. Tax is added to the price (`included: false`) or contained in it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct TaxCategory {
    pub id: TaxId,
    pub name: String,
    pub rate: Rate,
    pub included: bool,
    /// The part of each authority where several tax one sale. The rate above is then their sum, for display
    /// only.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub parts: Vec<TaxPart>,
}

/// The tax of one authority, such as a state, a county or a city.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct TaxPart {
    pub name: String,
    pub rate: Rate,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub threshold: Option<TaxThreshold>,
    /// Days on which it is not charged.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub holidays: Vec<TaxHoliday>,
}

/// A price per piece that part of a tax depends on.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum TaxThreshold {
    /// Below this price nothing is taxed; at or above it, the whole price is.
    ExemptBelow(Money),
    /// Only the part of the price above this is taxed.
    OnlyAbove(Money),
}

/// Days on which part of a tax is not charged, first and last included, as ISO 8601 dates.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct TaxHoliday {
    pub first_day: String,
    pub last_day: String,
    /// The highest price of a piece that it applies to.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub price_max: Option<Money>,
}

/// A price and the book version from which it holds.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct PriceSince {
    pub since: BookVersion,
    pub price: Money,
}

/// Something a lane can sell.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Item {
    pub id: ItemId,
    pub description: String,
    pub department: DepartmentId,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub brand: Option<String>,
    /// The unit that its price is for.
    pub sold_by: Unit,
    /// The regular price per piece, kilogram or pound.
    pub price: Money,
    /// Earlier prices, newest first, so that an open cart keeps the price of its pinned book
    /// version. Filled by the ledger when a price changes; empty in what is imported. At most
    /// `Item::PRICES_KEPT`.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub earlier_prices: Vec<PriceSince>,
    /// The book version at which `price` took effect. Set by the ledger.
    #[serde(default)]
    pub price_since: BookVersion,
    pub tax: TaxId,
    /// Whole years a buyer must be, for age-restricted items.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub age_min: Option<u8>,
    /// Bottle deposit per piece, charged with the line and never discounted.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub deposit: Option<Money>,
    /// Every code that finds this item, besides its id.
    pub codes: Vec<ItemCode>,
    #[serde(default, skip_serializing_if = "Selling::is_plain")]
    pub selling: Selling,
}

/// How selling an item differs from the ordinary.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
pub struct Selling {
    /// The price is typed at the lane.
    pub open_price: bool,
    /// The serial number of each piece is asked for.
    pub ask_serial: bool,
    /// Cannot be returned.
    pub not_returnable: bool,
    /// Items sold together with it, one for each piece: a bag, a fee, a warranty.
    pub linked: Vec<ItemId>,
    /// The parts of a kit: these leave stock, not the kit itself.
    pub kit: Vec<KitPart>,
    /// What the buyer chooses for a kit. An item belongs to only one choice.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub choices: Vec<KitChoice>,
    /// The weight of the packaging, subtracted from a weight that is typed or read.
    pub tare_grams: i64,
    /// The lowest price of a piece, a kilogram or a pound after promotions and manual discounts. At most the
    /// regular price.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub floor: Option<Money>,
    /// A gift card: what it costs is loaded onto the card whose number is asked for.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub gift_card: bool,
    /// What else promotions can select it by, besides department and brand.
    #[serde(skip_serializing_if = "Attributes::is_empty")]
    pub attributes: Attributes,
    /// A delivery or a service: it has no stock, and only promotions that say so apply to it.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub fee: bool,
    /// Its price is a deposit, refunded for each empty that comes back. It is a fee, too.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub is_deposit: bool,
    /// Its stock is also kept by lot: the lot of each piece is asked for.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub by_lot: bool,
}

impl Selling {
    /// The most items that one is linked to, and the most parts of one kit.
    pub const PARTS_MAX: usize = 50;

    pub fn is_plain(&self) -> bool {
        *self == Selling::default()
    }

    /// Whether its parts are in stock, and not the item itself.
    pub fn is_kit(&self) -> bool {
        !self.kit.is_empty() || !self.choices.is_empty()
    }
}

/// One part of a kit.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct KitPart {
    pub item: ItemId,
    /// How much of it one kit holds, in thousandths of its unit.
    pub milli: i64,
}

/// A number of pieces of a kit that the buyer chooses among some items.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct KitChoice {
    pub pieces: u32,
    #[schemars(length(max = Selling::PARTS_MAX))]
    pub of: Vec<ItemId>,
}

impl KitChoice {
    /// The most pieces of one.
    pub const PIECES_MAX: u32 = 100;
}

impl Item {
    /// How many earlier prices are kept for open carts.
    pub const PRICES_KEPT: usize = 8;

    /// The price in force at a book version; the oldest known price for a version before that.
    pub fn price_at(&self, version: BookVersion) -> Money {
        if self.price_since <= version {
            return self.price;
        }
        self.earlier_prices
            .iter()
            .find(|p| p.since <= version)
            .or(self.earlier_prices.last())
            .map_or(self.price, |p| p.price)
    }
}
