//! Items, departments and tax categories.

use money::{Money, Rate, Unit, UnitPrice};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::{Attributes, ItemCode};

macro_rules! text_id {
    ($(#[$doc:meta])* $name:ident) => {
        $(#[$doc])*
        #[derive(
            Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize, JsonSchema,
        )]
        #[derive(derive_more::From)]
        #[from(&str)]
        #[serde(transparent)]
        pub struct $name(pub String);

        impl std::fmt::Display for $name {
            fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
                f.write_str(&self.0)
            }
        }
    };
}
pub(crate) use text_id;

text_id!(
    /// Identifies an item in any chain, and is never reused. It starts with the item's number. See
    /// [`crate::RecordId`].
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

impl Department {
    /// Returns the record that removes a department. Records cannot be deleted, so it has an empty name.
    pub fn removed(id: DepartmentId) -> Department {
        let name = String::new();
        Department { id, name }
    }

    pub fn is_removed(&self) -> bool {
        self.name.is_empty()
    }
}

impl DepartmentId {
    /// The department of items that were not given one.
    pub const OTHER: &str = "other";
}

/// A tax category and its rate. The tax is either added to the price (`included: false`) or included in it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct TaxCategory {
    pub id: TaxId,
    pub name: String,
    pub rate: Rate,
    pub included: bool,
    /// Each authority's part, if several authorities tax the same sale. `rate` is then their combined rate,
    /// and is for display only.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub parts: Vec<TaxPart>,
}

impl TaxCategory {
    /// The maximum number of authorities per tax.
    pub const PARTS_MAX: usize = 10;
}

impl TaxPart {
    /// The maximum number of holidays per authority.
    pub const HOLIDAYS_MAX: usize = 20;

    /// Creates a part that applies to every price on every day.
    pub fn new(name: String, rate: Rate) -> TaxPart {
        TaxPart {
            name,
            rate,
            compound: false,
            threshold: None,
            holidays: Vec::new(),
        }
    }

    /// Returns the tax of all `parts` as a rate of the price, rounded down, or `None` if it exceeds 100%.
    pub fn combined_rate(parts: &[TaxPart]) -> Option<Rate> {
        parts.iter().try_fold(Rate::ZERO, |earlier, part| {
            let earlier = earlier.millionths();
            let rate = part.rate.millionths();
            let on_taxes = i64::from(part.compound) * earlier * rate / Rate::SCALE;
            Rate::from_millionths(earlier + rate + on_taxes)
        })
    }
}

/// The tax levied by one authority, such as a state, county or city.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct TaxPart {
    pub name: String,
    pub rate: Rate,
    /// Whether this tax is also levied on the taxes that are listed before it.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub compound: bool,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub threshold: Option<TaxThreshold>,
    /// The periods in which this tax is not charged.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub holidays: Vec<TaxHoliday>,
}

/// A threshold on the unit price that determines whether and how an authority's tax applies.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum TaxThreshold {
    /// Items below this price are exempt. At or above it, the whole price is taxed.
    ExemptBelow(Money),
    /// Only the portion of the price above this amount is taxed.
    OnlyAbove(Money),
}

/// A period during which an authority's tax is not charged. Both `first_day` and `last_day` are ISO 8601
/// dates and are part of the period.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct TaxHoliday {
    pub first_day: String,
    pub last_day: String,
    /// The maximum unit price that the holiday applies to.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub price_max: Option<Money>,
}

/// An item that a lane can sell.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Item {
    pub id: ItemId,
    pub description: String,
    pub department: DepartmentId,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub brand: Option<String>,
    /// The unit that the price refers to.
    pub sold_by: Unit,
    /// The regular price per piece, kilogram or pound, rounded up to a whole minor unit.
    pub price: Money,
    /// The hundredths of a minor unit by which `price` was rounded up: 50 for a price of 0.035.
    #[serde(default, skip_serializing_if = "crate::settings::is_default")]
    pub price_excess: u8,
    pub tax: TaxId,
    /// The buyer's minimum age in years, for age-restricted items.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub age_min: Option<u8>,
    /// Bottle deposit per piece, charged with the line and never discounted.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub deposit: Option<Money>,
    /// All codes that identify this item, other than its id.
    pub codes: Vec<ItemCode>,
    #[serde(default, skip_serializing_if = "SellingOptions::is_default")]
    pub selling: SellingOptions,
    /// Whether the store no longer sells the item. It keeps its codes and can still be returned.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub archived: bool,
}

/// Special rules for selling an item.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
pub struct SellingOptions {
    /// The cashier enters the price.
    pub open_price: bool,
    /// The cashier is prompted for each unit's serial number.
    pub ask_serial: bool,
    /// The item cannot be returned.
    pub not_returnable: bool,
    /// Items that are added with each unit sold, such as a bag, a fee or a warranty.
    pub linked: Vec<ItemId>,
    /// The components of a kit. Selling a kit reduces the stock of its components, not of the kit itself.
    pub kit: Vec<KitPart>,
    /// The components of a kit that the buyer chooses. An item may appear in only one choice.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub choices: Vec<KitChoice>,
    /// The weight of the packaging, which is subtracted from the entered or measured weight.
    pub tare_grams: i64,
    /// The minimum price per piece, kilogram or pound after promotions and manual discounts. It cannot exceed
    /// the regular price.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub floor: Option<Money>,
    /// The item is a gift card. The cashier is prompted for the card number, and the price is loaded onto
    /// that card.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub gift_card: bool,
    /// Attributes that promotions can use to select the item, in addition to its department and brand.
    #[serde(skip_serializing_if = "Attributes::is_empty")]
    pub attributes: Attributes,
    /// The item is a fee, such as for a delivery or a service. It has no stock, and promotions apply to it
    /// only if they explicitly include fees.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub fee: bool,
    /// The item's price is a deposit, which is refunded for each returned container. A deposit is also a fee.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub is_deposit: bool,
    /// Stock is also tracked by lot, and the cashier is prompted for each unit's lot.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub by_lot: bool,
    /// The stock level at which the item is running low, in thousandths of its unit.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub min_stock_milli: Option<i64>,
    /// The name of the supplier from whom the item is usually ordered. See [`crate::Supplier`].
    #[serde(skip_serializing_if = "Option::is_none")]
    pub supplier: Option<String>,
    /// That supplier's code for the item.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub supplier_code: Option<String>,
    /// The number of units in the cases in which the item is ordered.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub case_size: Option<u32>,
    /// Set if the item is one of a product's variants.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub variant: Option<Box<crate::Variant>>,
    /// The levels of the item's category below its department, such as `Tops > Shirts`. See [`crate::Category`].
    #[serde(skip_serializing_if = "Option::is_none")]
    pub subcategory: Option<String>,
    /// The contents of one package.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub net_quantity: Option<crate::NetQuantity>,
    /// The chain's item that a store's own was merged into. See [`Item::replacement`].
    #[serde(skip_serializing_if = "Option::is_none")]
    pub replaced_by: Option<ItemId>,
    /// The codes on a shipped item's labels that sell other items in the store that has received it.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub ceded_codes: Vec<ItemCode>,
}

impl SellingOptions {
    /// The maximum number of linked items. The same limit applies to the components of a kit.
    pub const PARTS_MAX: usize = 50;

    pub fn is_default(&self) -> bool {
        *self == SellingOptions::default()
    }

    /// Returns whether the item is a kit, whose stock is tracked through its components.
    pub fn is_kit(&self) -> bool {
        !self.kit.is_empty() || !self.choices.is_empty()
    }

    /// Returns the items that are sold with this one or as part of it: its components, choices and linked items.
    pub fn companions(&self) -> impl Iterator<Item = &ItemId> {
        let parts = self.kit.iter().map(|it| &it.item);
        let choices = self.choices.iter().flat_map(|it| &it.of);
        parts.chain(choices).chain(&self.linked)
    }
}

/// One component of a kit.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct KitPart {
    pub item: ItemId,
    /// The quantity per kit, in thousandths of the component's unit.
    pub milli: i64,
}

/// A choice in a kit: the buyer picks `pieces` units from the items in `of`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct KitChoice {
    pub pieces: u32,
    #[schemars(length(max = SellingOptions::PARTS_MAX))]
    pub of: Vec<ItemId>,
}

impl KitChoice {
    /// The maximum number of units in one choice.
    pub const PIECES_MAX: u32 = 100;
}

impl Item {
    /// Returns whether a unit cost is above the price, which is usually a typing error.
    pub fn sells_below(&self, cost: money::UnitCost) -> bool {
        let has_price = !self.price.is_zero() && !self.selling.open_price;
        has_price && cost.value_minor(1000) > self.price.minor()
    }

    /// Returns the regular price, including any fraction of a minor unit.
    pub fn exact_price(&self) -> UnitPrice {
        UnitPrice {
            ceiling: self.price,
            excess: self.price_excess,
        }
    }

    /// Returns whether the item has a GTIN. Other items get a checkout tile by default.
    pub fn has_barcode(&self) -> bool {
        let is_barcode = |code: &ItemCode| matches!(code, ItemCode::Gtin(_));
        self.codes.iter().any(is_barcode)
    }

    /// Returns whether one of the linked items is a deposit. `find` looks them up.
    pub fn links_deposit(&self, find: &dyn Fn(&ItemId) -> Option<Item>) -> bool {
        let mut linked = self.selling.linked.iter().filter_map(find);
        linked.any(|it| it.selling.is_deposit)
    }

    /// Gives up this item's deposit if its `successor` charges one in the other way: as an amount instead of a linked item,
    /// or the reverse. The goods would otherwise keep the one and gain the other.
    pub fn yield_deposit_to(&mut self, successor: &Item, find: &dyn Fn(&ItemId) -> Option<Item>) {
        let ways = |it: &Item| (it.deposit.is_some(), it.links_deposit(find));

        match (ways(self), ways(successor)) {
            ((true, false), (false, true)) => self.deposit = None,
            ((false, true), (true, false)) => {
                let is_deposit = |id: &ItemId| find(id).is_some_and(|it| it.selling.is_deposit);
                self.selling.linked.retain(|id| !is_deposit(id));
                self.deposit = successor.deposit;
            }
            _ => {}
        }
    }

    /// Returns the product of which this item is a variant.
    pub fn product(&self) -> Option<&crate::ProductId> {
        self.selling.variant.as_ref().map(|it| &it.product)
    }

    /// Returns the attributes by which promotions select this item, including [`Attributes::PRODUCT`].
    pub fn line_attributes(&self) -> Attributes {
        let Some(product) = self.product() else {
            return self.selling.attributes.clone();
        };

        let own = self.selling.attributes.iter();
        let mut all = std::collections::BTreeMap::from_iter(
            own.map(|(name, value)| (name.clone(), value.clone())),
        );
        all.insert(Attributes::PRODUCT.to_owned(), product.0.clone());
        all.into()
    }

    pub fn set_price(&mut self, price: UnitPrice) {
        self.price = price.ceiling;
        self.price_excess = price.excess;
    }

    /// Returns whether the price is valid. A gift card or a deposit is money, so its price must be whole.
    pub fn has_valid_price(&self) -> bool {
        let price = self.exact_price();
        let how = &self.selling;
        price.is_valid() && !(price.is_fractional() && (how.gift_card || how.is_deposit))
    }

    /// Returns the currency of the first of the item's amounts that is not in `currency`, if any.
    pub fn currency_other_than(&self, currency: money::Currency) -> Option<money::Currency> {
        let amounts = [Some(self.price), self.deposit, self.selling.floor];
        let mut used = amounts.into_iter().flatten().map(Money::currency);
        used.find(|used| *used != currency)
    }
}
