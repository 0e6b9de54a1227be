//! Deterministic promotion books and baskets for benchmarks and tests, generated from a store's items.
//!
//! This module is not used for pricing. A workload consists of a promotion file and baskets, so it goes
//! through the same parser and compiler as a merchandiser's file.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Write as _;

use itertools::Itertools;
use money::{Currency, Money, Quantity};

use crate::{Basket, BasketLine, Instant};

/// The time at which every workload is priced, on a Friday.
pub const PRICING_TIME: Instant = Instant {
    unix_ms: 1_777_651_200_000,
    offset_minutes: 0,
};
/// The basket sizes to benchmark, in lines. `BOOK_SIZES` lists the book sizes, in promotions.
pub const BASKET_SIZES: [usize; 4] = [5, 20, 50, 160];
pub const BOOK_SIZES: [usize; 4] = [10, 100, 1_000, 10_000];

/// The properties of an item that promotions depend on.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Product {
    pub id: String,
    /// Empty if the item has no category. The same goes for `brand`.
    pub category: String,
    pub brand: String,
    /// The price in cents. Always positive.
    pub price_minor: i64,
}

impl Product {
    /// Returns the id, quoted for a promotion file.
    pub fn quoted_id(&self) -> String {
        quoted(&self.id)
    }

    /// Returns a promotion file key that selects the product's category, or just the product if it has no
    /// category.
    pub fn select_category(&self) -> String {
        match self.category.trim() {
            "" => format!("items = [{}]", self.quoted_id()),
            category => format!("departments = [{}]", quoted(category)),
        }
    }

    /// Returns the keys that select the product's brand within its category, or the whole category if it has
    /// no brand.
    fn select_brand(&self) -> String {
        let category = self.select_category();
        match self.brand.trim() {
            "" => category,
            brand => format!("{category}\nbrands = [{}]\nmatch = \"all\"", quoted(brand)),
        }
    }
}

fn quoted(name: &str) -> String {
    toml::Value::from(name).to_string()
}

/// A small deterministic random number generator (splitmix64).
#[derive(Clone, Debug)]
pub struct SplitMix(pub u64);

impl SplitMix {
    /// Returns a random number less than `below`, or 0 if `below` is 0.
    pub fn next_below(&mut self, below: usize) -> usize {
        self.0 = self.0.wrapping_add(0x9e37_79b9_7f4a_7c15);
        let mut z = self.0;
        z = (z ^ (z >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
        z = (z ^ (z >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
        ((z ^ (z >> 31)) % below.max(1) as u64) as usize
    }
}

/// Creates a basket line with `pieces` pieces of a product. `basket_of` assigns the line number.
pub fn line_of(product: &Product, pieces: i64) -> BasketLine {
    let price = Money::from_minor(product.price_minor, Currency::USD);
    BasketLine {
        brand: Some(product.brand.clone()),
        ..BasketLine::new(
            0,
            product.id.as_str().into(),
            product.category.as_str().into(),
            Quantity::each(pieces),
            price,
        )
    }
}

/// Creates a basket from these lines, numbering them from 1.
pub fn basket_of(lines: impl IntoIterator<Item = BasketLine>) -> Basket {
    let numbered = lines.into_iter().zip(1..);
    let numbered = numbered.map(|(line, number)| BasketLine {
        line: number,
        ..line
    });
    Basket::new(Currency::USD, numbered.collect())
}

/// Builds up to `most` baskets of `size` lines each by concatenating consecutive real baskets. Returns fewer
/// if the lines run out.
pub fn baskets_of_size(baskets: &[Vec<BasketLine>], size: usize, most: usize) -> Vec<Basket> {
    let mut all = baskets.iter().flatten().cloned();
    (0..most)
        .map(|_| basket_of(all.by_ref().take(size)))
        .take_while(|basket| basket.lines.len() == size)
        .collect()
}

/// Generates promotions of every kind, spread over all products.
pub fn sparse_book(products: &[Product], count: usize) -> String {
    let all = products.iter().collect_vec();
    random_book(&all, &[], count, 7)
}

/// Generates percentage discounts on the whole basket, all of which stack.
pub fn basket_wide_book(count: usize) -> String {
    let promotions = (0..count).map(|number| {
        let rate = 1 + number % 3;
        format!("[[promotion]]\nid = \"p{number}\"\nname = \"P {number}\"\ntotal_percent_off = {rate}\neverything = true\n")
    });
    "schema = 1\n".to_owned() + &promotions.collect::<String>()
}

/// Generates promotions of every kind, all of which target the categories found in `basket`.
pub fn dense_book(
    by_id: &BTreeMap<&str, &Product>,
    by_category: &BTreeMap<&str, Vec<&Product>>,
    basket: &Basket,
    (count, seed): (usize, u64),
) -> String {
    let bought = basket
        .lines
        .iter()
        .filter_map(|line| by_id.get(line.item.0.as_str()).copied())
        .collect_vec();
    let categories: BTreeSet<&str> = bought.iter().map(|item| item.category.as_str()).collect();
    let near = categories
        .iter()
        .filter_map(|category| by_category.get(category))
        .flatten()
        .copied()
        .collect_vec();

    random_book(&near, &bought, count, seed + 100)
}

/// Indexes products by id and by category, for `dense_book`.
pub fn index_products(
    products: &[Product],
) -> (BTreeMap<&str, &Product>, BTreeMap<&str, Vec<&Product>>) {
    let mut by_category: BTreeMap<&str, Vec<&Product>> = BTreeMap::new();
    for product in products {
        let category = by_category.entry(&product.category).or_default();
        category.push(product);
    }
    let by_id = products.iter().map(|item| (item.id.as_str(), item));
    (by_id.collect(), by_category)
}

fn price(minor: i64) -> String {
    format!("\"{}.{:02}\"", minor.max(1) / 100, minor.max(1) % 100)
}

/// Generates a promotion file with every kind of promotion on these products. If `bought` is not empty, about
/// a third of the items that the promotions select come from `bought`.
///
/// One promotion in twenty is a discount on a total. These discounts form a single group, and only the best
/// of them applies.
pub fn random_book(products: &[&Product], bought: &[&Product], count: usize, seed: u64) -> String {
    let mut rng = SplitMix(seed);
    let mut text = "schema = 1\n[[group]]\nid = \"totals\"\n".to_owned();
    for number in 0..count {
        let keys = promotion(products, bought, &mut rng);
        let _ = write!(
            text,
            "[[promotion]]\nid = \"p{number}\"\nname = \"P {number}\"\n{keys}\n"
        );
    }
    text
}

fn promotion(products: &[&Product], bought: &[&Product], rng: &mut SplitMix) -> String {
    let pick = |rng: &mut SplitMix| {
        if !bought.is_empty() && rng.next_below(3) == 0 {
            bought[rng.next_below(bought.len())]
        } else {
            products[rng.next_below(products.len())]
        }
    };

    let item = pick(rng);
    let other = pick(rng);
    let category = item.select_category();
    let alike = (0..3 + rng.next_below(6))
        .map(|_| pick(rng).quoted_id())
        .chain([item.quoted_id()])
        .join(", ");
    let alike = format!("items = [{alike}]");
    let rate = 5 + rng.next_below(30);
    let units = 2 + rng.next_below(3) as i64;

    match rng.next_below(20) {
        0..=4 => format!("percent_off = {rate}\n{alike}"),
        5..=6 => format!("percent_off = {rate}\n{}", item.select_brand()),
        7..=8 => format!("amount_off = {}\n{alike}", price(item.price_minor / 10)),
        9..=12 => format!(
            "n_for = {{ units = {units}, price = {} }}\n{alike}",
            price(item.price_minor * units * 85 / 100)
        ),
        13 => format!("cheapest = {{ of = {units} }}\n{alike}"),
        14 => format!("cheapest = {{ of = 3, percent_off = {rate} }}\n{category}"),
        15..=16 => format!(
            "set = {{ price = {}, parts = [{{ items = [{}] }}, {{ items = [{}] }}] }}",
            price((item.price_minor + other.price_minor) * 8 / 10),
            item.quoted_id(),
            other.quoted_id()
        ),
        17 => format!(
            "set = {{ parts = [{{ units = 2, {category} }}, {{ percent_off = {rate}, {} }}] }}",
            other.select_category()
        ),
        18 => format!("steps = [{{ units = 3, percent_off = {rate} }}]\n{category}"),
        _ => format!(
            "total_amount_off = \"1.00\"\nneeds = [{{ spend = \"{}.00\" }}]\n{category}\ngroup = \"totals\"",
            20 + rate
        ),
    }
}

/// Generates a pathological workload. It has an "any six for a price" offer on twenty products, and 100
/// overlapping bundles of the same products. Each basket has one to three units of each product.
pub fn pathological(baskets: usize) -> (String, Vec<Basket>) {
    let mut rng = SplitMix(1);
    let all = (0..20).map(|item| format!("\"i{item}\"")).collect_vec();
    let mut text = format!(
        "schema = 1\n[[promotion]]\nid = \"six\"\nname = \"six\"\nn_for = {{ units = 6, price = \"15.00\" }}\nitems = [{}]\n",
        all.join(", ")
    );

    for number in 0..100 {
        let parts = (0..2 + rng.next_below(3))
            .map(|_| format!("{{ items = [{}] }}", all[rng.next_below(20)]))
            .collect_vec();
        let cost = price(250 * parts.len() as i64 + rng.next_below(120) as i64);
        let _ = write!(
            text,
            "[[promotion]]\nid = \"b{number}\"\nname = \"b\"\nset = {{ price = {cost}, parts = [{}] }}\n",
            parts.join(", ")
        );
    }

    let baskets = (0..baskets).map(|_| {
        let lines = (0..20).map(|item| {
            let pieces = 1 + rng.next_below(3) as i64;
            let product = Product {
                id: format!("i{item}"),
                category: "d".to_owned(),
                brand: String::new(),
                price_minor: 220 + rng.next_below(160) as i64,
            };
            line_of(&product, pieces)
        });
        basket_of(lines)
    });
    (text, baskets.collect())
}

/// Generates a synthetic store for use when no real data is available. It has 20,000 items in 300 categories,
/// and 8,000 baskets of one to twelve lines.
pub fn synthetic_store() -> (Vec<Product>, Vec<Vec<BasketLine>>) {
    let mut rng = SplitMix(3);
    let products = (0..20_000)
        .map(|id| Product {
            id: id.to_string(),
            category: format!("c{}", id % 300),
            brand: format!("b{}", id % 7),
            price_minor: 80 + rng.next_below(900) as i64,
        })
        .collect_vec();

    let baskets = (0..8_000).map(|_| {
        let lines = (0..1 + rng.next_below(12)).map(|_| {
            let product = &products[rng.next_below(products.len())];
            line_of(product, 1 + rng.next_below(2) as i64)
        });
        lines.collect()
    });
    let baskets = baskets.collect();
    (products, baskets)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{CompiledBook, PromotionFile};

    #[test]
    fn generated_books_compile_with_unusual_names() {
        for (id, category, brand) in [
            ("1", "", "National"),
            ("2", "milk", ""),
            ("3", " ", " "),
            ("12\" pan", "pots \\ pans", "Joe's \"Best\""),
            ("5", "two\nlines", "Müller"),
        ] {
            let product = Product {
                id: id.to_owned(),
                category: category.to_owned(),
                brand: brand.to_owned(),
                price_minor: 199,
            };
            let text = random_book(&[&product], &[], 200, 1);
            let book = PromotionFile::parse(&text)
                .and_then(|file| CompiledBook::compile(&file, Currency::USD));
            assert_eq!(book.err(), None, "{product:?}");
        }
    }
}
