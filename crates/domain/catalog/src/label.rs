//! Shelf labels, and the barcodes that a store gives to its labels and to items without one.
//!
//! Both kinds of barcode are restricted circulation numbers with the GS1 prefix 04, which no scale uses. Source: GS1
//! General Specifications, section 2.1.11.

use money::{Money, Unit, UnitPrice};
use serde::{Deserialize, Serialize};

use crate::{Category, Gtin, Item, ItemId, NetQuantity, Settings};

/// The first number with the prefix 04, without its check digit.
const ITEM_CODES_START: u64 = 40_000_000_000;
/// The numbers from here on identify labels instead of items.
const LABEL_CODES_START: u64 = 49_000_000_000;
const LABEL_CODES_END: u64 = 50_000_000_000;
/// A pound in hundred-millionths of a kilogram.
const POUND_KILOGRAMS_E8: i128 = 45_359_237;

/// The terms that an item's label states. As a [`crate::Record`], it is the label that is on the shelf.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ShelfLabel {
    pub item: ItemId,
    /// The category whose shelf the label is for.
    pub category: Category,
    /// The regular price of one `unit`.
    pub price: UnitPrice,
    pub unit: Unit,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub contents: Option<NetQuantity>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub deposit: Option<Money>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub sale: Option<LabelSale>,
}

/// A reduced price that every customer gets for a single unit.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct LabelSale {
    pub price: Money,
    /// The last calendar day as an ISO 8601 date, if the sale has an end.
    pub last_day: Option<String>,
    /// The ids of the promotions that give the price.
    pub promotions: Vec<String>,
}

impl ShelfLabel {
    /// Returns an item's label without any sale.
    pub fn regular(item: &Item) -> ShelfLabel {
        ShelfLabel {
            item: item.id.clone(),
            category: item.category(),
            price: item.exact_price(),
            unit: item.sold_by,
            contents: item.selling.net_quantity,
            deposit: item.deposit,
            sale: None,
        }
    }

    /// Returns the sale price that the label promises on a calendar day, given as an ISO 8601 date.
    pub fn sale_price_on(&self, day: &str) -> Option<Money> {
        let sale = self.sale.as_ref()?;
        let has_ended = sale.last_day.as_deref().is_some_and(|last| last < day);
        (!has_ended).then_some(sale.price)
    }

    /// Returns the price that the label shows in large type.
    pub fn shown_price(&self) -> UnitPrice {
        self.sale
            .as_ref()
            .map_or(self.price, |sale| sale.price.into())
    }

    /// Returns the label with its prices for the unit in which an item is sold, rounded down. Returns `None` if they cannot
    /// be compared, as with a price per piece and one per pound.
    pub fn in_unit_of(&self, item: &Item) -> Option<ShelfLabel> {
        let currency = item.price.currency();
        let (times, per) = match (self.unit, item.sold_by) {
            _ if self.price.ceiling.currency() != currency => return None,
            (Unit::Pound, Unit::Kilogram) => (100_000_000, POUND_KILOGRAMS_E8),
            (Unit::Kilogram, Unit::Pound) => (POUND_KILOGRAMS_E8, 100_000_000),
            (own, other) => return (own == other).then(|| self.clone()),
        };
        let convert = |price: UnitPrice| {
            let minor = i64::try_from(i128::from(price.hundredths()) * times / per / 100).ok()?;
            Some(Money::from_minor(minor, currency))
        };

        let mut label = ShelfLabel {
            price: convert(self.price)?.into(),
            unit: item.sold_by,
            ..self.clone()
        };
        if let Some(sale) = &mut label.sale {
            sale.price = convert(sale.price.into())?;
        }
        Some(label)
    }

    /// Returns a barcode for this very label. If another label has it, the next `attempt` gives a different one.
    pub fn code(&self, attempt: u32) -> Gtin {
        let terms = serde_json::json!([self, attempt]).to_string();
        hashed_code(&terms, LABEL_CODES_START..LABEL_CODES_END)
    }
}

fn hashed_code(text: &str, range: std::ops::Range<u64>) -> Gtin {
    let hash = blake3::hash(text.as_bytes());
    let (words, _) = hash.as_bytes().as_chunks();
    let digits = range.start + u64::from_be_bytes(words[0]) % (range.end - range.start);
    Gtin(digits * 10 + u64::from(Gtin::check_digit(digits)))
}

impl Gtin {
    /// Returns whether this may be an [`ItemId::in_store_code`] or a [`ShelfLabel::code`].
    pub fn is_in_store(self) -> bool {
        (ITEM_CODES_START..LABEL_CODES_END).contains(&(self.0 / 10))
    }

    /// Returns whether an EAN-13 symbol can hold this number.
    pub fn fits_ean_13(self) -> bool {
        self.0 < 10_u64.pow(13)
    }
}

impl ItemId {
    /// Returns the barcode for an item that has none. It follows from the id, so tags also scan in the chain's other
    /// stores, and no change to the item's codes can remove it.
    pub fn in_store_code(&self) -> Gtin {
        hashed_code(&self.0, ITEM_CODES_START..LABEL_CODES_START)
    }
}

impl Item {
    /// Returns whether the item is goods with a fixed price, which a label can state.
    pub fn can_be_labeled(&self) -> bool {
        let how = &self.selling;
        !self.archived && !self.price.is_zero() && !how.open_price && !how.gift_card && !how.fee
    }

    /// Returns the item's own barcodes that a label can show.
    pub fn ean_codes(&self) -> impl Iterator<Item = Gtin> {
        self.codes.iter().filter_map(|code| match code {
            crate::ItemCode::Gtin(gtin) if gtin.fits_ean_13() => Some(*gtin),
            _ => None,
        })
    }
}

impl Settings {
    pub fn guaranteed_categories(&self) -> impl Iterator<Item = &Category> {
        self.shelf_guarantee
            .iter()
            .filter(|it| *it.1)
            .map(|it| it.0)
    }

    pub fn has_guarantee(&self) -> bool {
        self.guaranteed_categories().next().is_some()
    }

    /// Returns whether an item is in a category whose labels must be scanned.
    pub fn guarantees(&self, item: &Item) -> bool {
        item.can_be_labeled() && self.guaranteed_categories().any(|it| it.contains(item))
    }

    /// Returns the label on an item's shelf in the item's unit, if it limits the price. A label on a guaranteed shelf
    /// does so until it is replaced, even if its item has moved to another category.
    pub fn binding_label(&self, item: &Item, label: &ShelfLabel) -> Option<ShelfLabel> {
        let is_on_guaranteed_shelf = || {
            label
                .category
                .lineage()
                .any(|it| self.shelf_guarantee.get(&it) == Some(&true))
        };
        let is_binding =
            self.guarantees(item) || (item.can_be_labeled() && is_on_guaranteed_shelf());
        is_binding.then(|| label.in_unit_of(item))?
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{CodeRules, EmbeddedLayout, ItemCode, ScannedCode};

    #[test]
    fn no_in_store_code_reads_as_a_scale_label() {
        let layouts = EmbeddedLayout::defaults();

        for number in 0..1000 {
            let item = Item::blank(ItemId(number.to_string()), money::Currency::USD);
            for code in [item.id.in_store_code(), ShelfLabel::regular(&item).code(0)] {
                let scanned = ScannedCode::parse(
                    &format!("{:013}", code.0),
                    &CodeRules::in_dollars(&layouts, 2026),
                );

                assert!(code.is_in_store() && !ItemCode::Gtin(code).is_universal());
                assert!(
                    matches!(scanned, Ok(ScannedCode::Item(it)) if it.code == ItemCode::Gtin(code))
                );
            }
        }
    }
}
