//! Test helpers for building baskets and books from short strings.

use std::collections::BTreeMap;

use catalog::{CodeRules, Gtin, ScannedCode};
use itertools::Itertools;
use money::{Currency, Money, Quantity, Rate, Unit};
use promotions::{
    AppliedPromotion, Basket, BasketLine, CompiledBook, Instant, Pricing, PricingPhase,
    PromotionFile, Shopper, evaluate,
};
pub use testkit::journals::usd;

/// Friday 2026-05-01 12:00 in the store.
pub const NOON: Instant = Instant {
    unix_ms: (20_574 * 24 + 16) * 3_600_000,
    offset_minutes: -240,
};

/// Builds a basket from comma-separated lines like `apple 3 99`: item, pieces (or a weight such as `455g` or `1.5lb`), and
/// unit price in cents. Optional words may follow: `in:DEPARTMENT`, `by:BRAND`, `floor:CENTS`, `gtin:NUMBER`,
/// `tax:PERCENT`, `vat:PERCENT` (included in the price), `fee`, or an attribute such as `size=1l`. The
/// department defaults to the item's name.
pub fn basket(lines: &str) -> Basket {
    let lines = lines
        .split_terminator(", ")
        .zip(1..)
        .map(|(text, number)| line(text, number));
    Basket::new(Currency::USD, lines.collect())
}

/// Adds a coupon to the basket, given its barcode.
pub fn present_coupon(basket: &mut Basket, code: &str) {
    let rules = CodeRules {
        layouts: &[],
        currency: Currency::USD,
        this_year: 2026,
    };
    let ScannedCode::Coupon(coupon) = ScannedCode::parse(code, &rules).unwrap() else {
        panic!("{code} is not a coupon");
    };
    *basket.coupons.entry(coupon.name()).or_default() += 1;
    let requirements = basket.coupon_requirements.entry(coupon.name()).or_default();
    requirements.extend(coupon.requirements);
}

fn line(text: &str, number: u32) -> BasketLine {
    let words: Vec<&str> = text.split(' ').collect();
    let quantity = match words[1] {
        weight if weight.ends_with("lb") => {
            Quantity::parse(weight.trim_end_matches("lb"), Unit::Pound).unwrap()
        }
        weight if weight.ends_with('g') => {
            Quantity::from_grams(weight.trim_end_matches('g').parse().unwrap())
        }
        pieces => Quantity::each(pieces.parse().unwrap()),
    };
    let price = usd(words[2].parse().unwrap());
    let mut line = BasketLine::new(number, words[0].into(), words[0].into(), quantity, price);
    let mut known = BTreeMap::new();
    for word in &words[3..] {
        match word.split_once([':', '=']) {
            Some(("in", department)) => line.department = department.into(),
            Some(("by", brand)) => line.brand = Some(brand.to_owned()),
            Some(("gtin", gtin)) => line.gtin = Some(Gtin::parse(gtin).unwrap()),
            Some(("floor", floor)) => line.floor = Some(usd(floor.parse().unwrap())),
            Some(("tax", rate)) => line.tax = Some((Rate::parse_percent(rate).unwrap(), false)),
            Some(("vat", rate)) => line.tax = Some((Rate::parse_percent(rate).unwrap(), true)),
            Some((key, value)) => {
                known.insert(key.to_owned(), value.to_owned());
            }
            None => line.fee = *word == "fee",
        }
    }
    line.attributes = known.into();
    line
}

/// Builds a book. Each promotion is written as its id, a colon, and its keys separated by `; `.
pub fn book(promotions: &[impl AsRef<str>]) -> CompiledBook {
    book_with("", promotions)
}

/// Like `book`, with additional top-level keys.
pub fn book_with(keys: &str, promotions: &[impl AsRef<str>]) -> CompiledBook {
    let mut text = format!("schema = 1\n{keys}\n");
    for promotion in promotions {
        let (id, keys) = promotion.as_ref().split_once(": ").unwrap();
        let keys = keys.replace("; ", "\n");
        text += &format!("[[promotion]]\nid = \"{id}\"\nname = \"The {id}\"\n{keys}\n");
    }
    compiled(&text)
}

pub fn compiled(text: &str) -> CompiledBook {
    let file =
        PromotionFile::parse(text).unwrap_or_else(|problems| panic!("{text}\n{problems:#?}"));
    CompiledBook::compile(&file, Currency::USD).unwrap_or_else(|p| panic!("{text}\n{p:#?}"))
}

/// Prices a basket for an anonymous customer.
pub fn price_at_noon(book: &CompiledBook, basket: &Basket) -> Pricing {
    evaluate(book, basket, &Shopper::default(), NOON)
}

pub fn explain_at_noon(book: &CompiledBook, basket: &Basket) -> promotions::ExplainedPricing {
    promotions::explain(book, basket, &Shopper::default(), NOON)
}

/// Prices a basket at noon for an anonymous customer, and checks the invariants of the result.
pub fn price_and_check(book: &CompiledBook, basket: &Basket) -> Pricing {
    let pricing = price_at_noon(book, basket);
    assert_invariants(&pricing, basket);
    pricing
}

/// Like `price_and_check`, but returns only the total discount in cents.
pub fn discount(promotions: &[impl AsRef<str>], lines: &str) -> i64 {
    price_and_check(&book(promotions), &basket(lines))
        .total()
        .minor()
}

/// Asserts that parts sum to their totals, and that no price is negative or below its floor.
pub fn assert_invariants(pricing: &Pricing, basket: &Basket) {
    let mut by_line: BTreeMap<u32, i64> = BTreeMap::new();
    for applied in &pricing.applied {
        let parts = applied.per_line.iter().map(|(_, part)| part.minor());
        assert_eq!(parts.clone().sum::<i64>(), applied.amount.minor());
        assert!(parts.clone().all(|part| part > 0));
        assert!(applied.per_line.is_sorted_by(|a, b| a.0 < b.0));
        for (line, part) in &applied.per_line {
            *by_line.entry(*line).or_default() += part.minor();
        }
    }
    let order = |a: &AppliedPromotion| (a.phase == PricingPhase::Manual, a.promotion.clone());
    assert!(pricing.applied.is_sorted_by(|a, b| order(a) < order(b)));
    for line in &basket.lines {
        let off = by_line.get(&line.line).copied().unwrap_or(0);
        let of_line = pricing.units.iter().filter(|units| units.line == line.line);
        let mut list = 0;
        let mut paid = 0;
        let mut count = 0;
        for units in of_line {
            list += units.list.minor() * i64::from(units.count);
            paid += units.paid.minor() * i64::from(units.count);
            count += i64::from(units.count);
            let floor = line.floor.map_or(0, Money::minor);
            let weighed = line.quantity.pieces().is_none();
            assert!(weighed || units.paid.minor() >= floor.min(units.list.minor()));
            assert!(!units.paid.is_negative());
        }
        if count > 0 {
            assert_eq!(list, line.extended.minor());
            assert_eq!(list - paid, off, "line {}", line.line);
            assert_eq!(count, line.quantity.pieces().unwrap_or(1));
        }
    }
}

/// Returns the basket's total after all discounts, before added tax.
pub fn net_total(pricing: &Pricing, basket: &Basket) -> i64 {
    let gross: i64 = basket.lines.iter().map(|line| line.extended.minor()).sum();
    gross - pricing.total().minor()
}

/// Returns the price of each unit of a line, most expensive first.
pub fn unit_prices(pricing: &Pricing, line: u32) -> Vec<i64> {
    let units = pricing.units.iter().filter(|units| units.line == line);
    units
        .flat_map(|units| std::iter::repeat_n(units.paid.minor(), units.count as usize))
        .collect()
}

/// Formats each applied promotion like `a 30: 1=20 2=10`.
pub fn summarize(pricing: &Pricing) -> String {
    let one = |applied: &AppliedPromotion| {
        let lines = applied.per_line.iter();
        let lines = lines.map(|(l, m)| format!("{l}={}", m.minor())).join(" ");
        let id = &applied.promotion;
        let amount = applied.amount.minor();
        format!("{id} {amount}: {lines}")
    };
    pricing.applied.iter().map(one).join(", ")
}

pub fn messages(found: &[impl ToString]) -> Vec<String> {
    found.iter().map(ToString::to_string).collect()
}

/// Formats the `items` key for some of the items i0, i1 and so on.
pub fn list(items: &[u8]) -> String {
    let items = items.iter().map(|i| format!("\"i{i}\"")).join(", ");
    format!("items = [{items}]")
}

/// Formats cents as a quoted amount.
pub fn dollars(minor: i64) -> String {
    format!("\"{}.{:02}\"", minor / 100, minor % 100)
}

/// Returns the total discount on a line.
pub fn line_discount(pricing: &Pricing, line: u32) -> Money {
    let parts = pricing.applied.iter().flat_map(|applied| &applied.per_line);
    let parts = parts.filter(|(number, _)| *number == line);
    parts.fold(Money::zero(pricing.currency), |sum, (_, part)| sum + *part)
}
