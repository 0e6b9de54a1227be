//! Generates shoppers for a store that has no recorded baskets.
//!
//! The same items and shopper number produce the same basket on every machine.

use catalog::{Customer, EmbeddedLayout, EmbeddedValueKind, Gtin, Item, ItemCode};
use fastrand::Rng;
use money::{Money, Quantity, Rounding};
use workload::baskets::{LineAmount, ShopperBehavior, ShoppingTrip, TripLine};

/// The maximum number of lines in a basket.
const LINES_MAX: u64 = 24;
/// The range of weights on the scale, in grams.
const GRAMS: std::ops::RangeInclusive<u64> = 150..=2400;
/// How often a line is an item with special selling rules, as one in N.
const SPECIAL_ONE_IN: u64 = 20;
/// The percentage of shoppers who have a loyalty card.
const WITH_CARD_PERCENT: u64 = 40;
/// How often a loyalty shopper is a regular, as one in N. A regular is a customer with extra details on file.
const REGULAR_ONE_IN: u64 = 4;
/// How often a shopper also buys a gift card, as one in N.
const GIFT_CARD_ONE_IN: u64 = 12;

/// A deterministic generator of baskets.
#[derive(Clone, Debug)]
pub struct TripGenerator {
    items: Vec<Item>,
    /// The subset of `items` with special selling rules.
    special: Vec<Item>,
    /// The code of a gift card item whose price is the amount loaded onto the card.
    gift_card: Option<String>,
    customers: Vec<Customer>,
    /// Customers with extra details, such as an account or a group membership.
    regulars: Vec<Customer>,
    seed: u64,
}

impl TripGenerator {
    /// Creates a generator for these items and customers. Returns `None` if there are no items to buy.
    pub fn new(mut items: Vec<Item>, customers: Vec<Customer>, seed: u64) -> Option<TripGenerator> {
        // Bottle deposits are never sold by themselves.
        items.retain(|item| !item.selling.is_deposit);
        let special = items.iter().filter(|item| !item.selling.is_default());
        let is_loaded = |item: &&Item| item.selling.gift_card && !item.price.is_zero();
        let regulars = customers.iter().filter(|known| !known.detail.is_empty());
        (!items.is_empty()).then_some(TripGenerator {
            special: special.cloned().collect(),
            gift_card: items.iter().find(is_loaded).map(code_of),
            items,
            regulars: regulars.cloned().collect(),
            customers,
            seed,
        })
    }

    /// Returns the basket for the given shopper. Shoppers are numbered from 1.
    pub fn generate_trip(&self, number: u64) -> ShoppingTrip {
        let mut rng = Rng::with_seed(self.seed ^ number.wrapping_mul(0x9e37_79b9_7f4a_7c15));
        // Take the smaller of two random numbers to get many small baskets and few large ones.
        let lines = 1 + rng.u64(..LINES_MAX).min(rng.u64(..LINES_MAX));
        let customer = self.customer(&mut rng);
        let mut lines: Vec<TripLine> = (0..lines).map(|_| self.line(&mut rng)).collect();
        if let (0, Some(code)) = (rng.u64(..GIFT_CARD_ONE_IN), &self.gift_card) {
            lines.push(TripLine {
                code: code.clone(),
                quantity: LineAmount::Pieces(1),
                extended: None,
            });
        }
        ShoppingTrip {
            id: TripGenerator::trip_id(number),
            customer: customer.map(|known| known.id.0.clone()),
            lines,
            behavior: pick_behavior(customer, &mut rng),
        }
    }

    /// Picks the loyalty customer for a shopper, if any.
    fn customer(&self, rng: &mut Rng) -> Option<&Customer> {
        if rng.u64(..100) >= WITH_CARD_PERCENT {
            return None;
        }
        let from = match rng.u64(..REGULAR_ONE_IN) {
            0 if !self.regulars.is_empty() => &self.regulars,
            _ => &self.customers,
        };
        (!from.is_empty()).then(|| choose(rng, from))
    }

    /// Returns the basket id for the given shopper.
    pub fn trip_id(number: u64) -> String {
        format!("robot-{number:06}")
    }

    /// Extracts the shopper number from a basket id.
    pub fn parse_shopper_number(id: &str) -> Option<u64> {
        id.strip_prefix("robot-")?.parse().ok()
    }

    fn line(&self, rng: &mut Rng) -> TripLine {
        let item = match rng.u64(..SPECIAL_ONE_IN) {
            0 if !self.special.is_empty() => choose(rng, &self.special),
            _ => choose(rng, &self.items),
        };
        let grams = rng.u64(GRAMS);
        let (code, quantity) = match item
            .codes
            .iter()
            .find(|code| matches!(code, ItemCode::Embedded(_)))
        {
            Some(ItemCode::Embedded(number)) => (
                price_barcode(*number, label_price(item, grams)),
                LineAmount::InBarcode,
            ),
            _ if item.sold_by.is_measured() => {
                let weight = format!("{}.{:03}", grams / 1000, grams % 1000);
                (code_of(item), LineAmount::Weighed(weight))
            }
            // A unit with its own serial number needs its own line.
            _ if item.selling.ask_serial || item.selling.gift_card || item.selling.fee => {
                (code_of(item), LineAmount::Pieces(1))
            }
            // Most items are bought singly. Larger quantities trigger the multi-buy offers.
            _ => {
                let pieces = match rng.u64(..10) {
                    0..=6 => 1,
                    7 => 2,
                    8 => 3,
                    _ => 2 + rng.u64(..5) as u32,
                };
                (code_of(item), LineAmount::Pieces(pieces))
            }
        };
        TripLine {
            code,
            quantity,
            extended: None,
        }
    }
}

fn pick_behavior(customer: Option<&Customer>, rng: &mut Rng) -> ShopperBehavior {
    let roll = rng.u64(..24);
    if let (Some(known), 0..12) = (customer, roll)
        && !known.detail.is_empty()
    {
        return if known.detail.on_account {
            ShopperBehavior::PaysOnAccount
        } else {
            ShopperBehavior::SplitsTender
        };
    }
    match roll {
        0 => ShopperBehavior::ChangesMind,
        1 | 2 => ShopperBehavior::SuspendsSale,
        3 | 4 => ShopperBehavior::SplitsTender,
        5 => ShopperBehavior::ReturnsItem,
        6 | 7 => ShopperBehavior::ReturnsBottles,
        8 => ShopperBehavior::FindsDamage,
        9..=15 => ShopperBehavior::PaysByCard,
        _ => ShopperBehavior::Plain,
    }
}

/// Returns the code that a scanner or cashier would enter for the item.
fn code_of(item: &Item) -> String {
    match item.codes.first() {
        Some(ItemCode::Gtin(gtin)) => format!("{:013}", gtin.0),
        Some(ItemCode::Plu(plu)) => plu.to_string(),
        Some(ItemCode::Internal(text)) => text.clone(),
        Some(ItemCode::Embedded(_)) | None => item.id.0.clone(),
    }
}

/// Returns the price that a deli scale would print on the label. For an item without a catalog price, the
/// weight in grams is used as the price in minor units.
fn label_price(item: &Item, grams: u64) -> Money {
    let grams = grams.cast_signed();
    if item.price.is_zero() {
        Money::from_minor(grams, item.price.currency())
    } else {
        item.price
            .for_quantity(Quantity::from_grams(grams), Rounding::HalfUp)
    }
}

/// Builds a barcode that contains a price, using the first default layout for such barcodes.
fn price_barcode(item: u32, price: Money) -> String {
    let layout = EmbeddedLayout::defaults()
        .into_iter()
        .find(|layout| layout.embeds == EmbeddedValueKind::Price);
    let Some(layout) = layout else {
        return item.to_string();
    };
    let value = price.minor().clamp(1, 99_999);
    let digits = format!(
        "{}{item:0item_digits$}{value:0value_digits$}",
        layout.prefix,
        item_digits = usize::from(layout.item_digits),
        value_digits = usize::from(layout.value_digits),
    );
    let check = Gtin::check_digit(digits.parse().unwrap_or(0));
    format!("{digits}{check}")
}

/// Picks a random element, which is the same on 32-bit and 64-bit machines. `from` must not be empty.
fn choose<'a, T>(rng: &mut Rng, from: &'a [T]) -> &'a T {
    &from[rng.u64(..from.len() as u64) as usize]
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;
    use crate::sample;
    use catalog::{CodeRules, ScannedCode, Settings};

    fn baskets(seed: u64, count: u64) -> Vec<ShoppingTrip> {
        let shoppers = TripGenerator::new(sample::items(), sample::customers(), seed).unwrap();
        (1..=count).map(|n| shoppers.generate_trip(n)).collect()
    }

    #[test]
    fn baskets_are_determined_by_seed_and_number() {
        assert_eq!(baskets(7, 50), baskets(7, 50));
        assert_ne!(baskets(7, 50), baskets(8, 50));
        let sizes: BTreeSet<usize> = baskets(7, 50)
            .iter()
            .map(|basket| basket.lines.len())
            .collect();
        assert!(sizes.len() > 5, "{sizes:?}");
    }

    #[test]
    fn every_kind_of_line_is_bought() {
        let baskets = baskets(1, 300);
        let lines = || baskets.iter().flat_map(|basket| &basket.lines);
        assert!(lines().any(|line| matches!(line.quantity, LineAmount::Pieces(1))));
        assert!(lines().any(|line| matches!(line.quantity, LineAmount::Pieces(2..))));
        assert!(lines().any(|line| matches!(line.quantity, LineAmount::Weighed(_))));
        assert!(lines().any(|line| matches!(line.quantity, LineAmount::InBarcode)));
        assert!(baskets.iter().any(|basket| basket.customer.is_some()));
        assert!(baskets.iter().any(|basket| basket.customer.is_none()));
        let habits: BTreeSet<ShopperBehavior> =
            baskets.iter().map(|basket| basket.behavior).collect();
        assert_eq!(habits.len(), 9, "{habits:?}");
    }

    #[test]
    fn every_code_is_one_that_the_store_understands() {
        let settings = Settings::default();
        let mut items = sample::items();
        items.retain(|item| !item.selling.is_deposit);
        let codes: BTreeSet<String> = baskets(3, 300)
            .into_iter()
            .flat_map(|basket| basket.lines)
            .map(|line| line.code)
            .collect();
        for code in codes {
            let known = items.iter().any(|item| item.id.0 == code);
            let rules = CodeRules {
                layouts: &settings.embedded_codes,
                currency: settings.currency,
                this_year: 2026,
            };
            let found = match ScannedCode::parse(&code, &rules) {
                Ok(ScannedCode::Item(read)) => {
                    let sold = read.price.is_none_or(|price| price.minor() > 0);
                    sold && items.iter().any(|i| i.codes.contains(&read.code))
                }
                _ => false,
            };
            assert!(known || found, "{code}");
        }
    }

    #[test]
    fn ids_carry_their_number() {
        assert_eq!(TripGenerator::trip_id(12), "robot-000012");
        assert_eq!(
            TripGenerator::parse_shopper_number("robot-000012"),
            Some(12)
        );
        assert_eq!(TripGenerator::parse_shopper_number("31198481877"), None);
    }
}
