//! The fuzz targets. They turn arbitrary bytes into promotion files, baskets and coupon codes, and check that
//! nothing panics, hangs or violates an invariant. Both cargo-fuzz and a randomized test call them.

use std::sync::LazyLock;

use catalog::{CodeRules, ItemId, ScannedCode};
use money::{Currency, Money, Quantity};
use promotions::workload::PRICING_TIME;
use promotions::{
    Basket, BasketLine, CompiledBook, ManualDiscount, ManualDiscountValue, PromotionFile, Shopper,
    evaluate, explain,
};

/// A book with one promotion of every kind.
pub const BOOK: &str = include_str!("book.toml");

/// Parses the bytes as a promotion file. If it is valid, prices a basket with it.
pub fn promotion_file(bytes: &[u8]) {
    let Ok(text) = std::str::from_utf8(bytes) else {
        return;
    };
    let Ok(file) = PromotionFile::parse(text) else {
        return;
    };
    if let Ok(book) = CompiledBook::compile(&file, Currency::USD) {
        check_invariants(&book, &basket_of(&bytes[bytes.len() / 2..]));
    }
}

/// The book, compiled once for all inputs.
static COMPILED: LazyLock<CompiledBook> = LazyLock::new(|| {
    let file = PromotionFile::parse(BOOK).expect("the test book should parse");
    CompiledBook::compile(&file, Currency::USD).expect("the test book should compile")
});

/// Decodes the bytes as a basket and prices it with every kind of promotion.
pub fn basket(bytes: &[u8]) {
    check_invariants(&COMPILED, &basket_of(bytes));
}

/// Uses the bytes as a coupon code, both verbatim and parsed as a scanned barcode.
pub fn code(bytes: &[u8]) {
    let text = String::from_utf8_lossy(bytes);
    let rules = CodeRules {
        layouts: &[],
        currency: Currency::USD,
        this_year: 2026,
    };
    let scanned = match ScannedCode::parse(&text, &rules) {
        Ok(ScannedCode::Coupon(coupon)) => coupon.name(),
        _ => "SPRING".to_owned(),
    };
    let mut basket = basket_of(&[1, 2, 3, 4, 5, 6, 7, 8]);
    let many = bytes.len() as u32;
    for code in [text.into_owned(), scanned] {
        let _ = (
            COMPILED.accepts_coupon(&code),
            COMPILED.allows_multiple_coupons(&code),
        );
        basket.coupons.insert(code, many);
    }
    check_invariants(&COMPILED, &basket);
}

/// Decodes a basket. Each line takes five bytes, which encode its item, number of pieces and price. Values
/// are either small or as large as allowed.
pub fn basket_of(bytes: &[u8]) -> Basket {
    let line = |(number, bytes): (usize, &[u8; 5])| {
        let item = ItemId(format!("i{}", bytes[0] % 6));
        let pieces = match bytes[1] {
            255 => 100_000,
            pieces => i64::from(pieces % 16) - 1,
        };
        let small = i64::from(u16::from_be_bytes([bytes[2], bytes[3]]));
        let price = match bytes[4] {
            255 => 99_999_999_999,
            254 => -small,
            _ => small,
        };
        let quantity = match bytes[4] % 8 {
            7 => Quantity::from_grams(i64::from(bytes[1]) * 37),
            _ => Quantity::each(pieces),
        };
        let mut line = BasketLine::new(
            number as u32,
            item,
            format!("d{}", bytes[0] % 3).as_str().into(),
            quantity,
            Money::from_minor(price, Currency::USD),
        );
        line.floor = (bytes[4] % 5 == 1).then(|| Money::from_minor(small / 2, Currency::USD));
        line
    };
    let lines = bytes
        .as_chunks::<5>()
        .0
        .iter()
        .take(40)
        .enumerate()
        .map(line);
    let mut basket = Basket::new(Currency::USD, lines.collect());
    if let Some(manual_amount) = bytes.first() {
        basket.manual.push(ManualDiscount {
            line: None,
            off: ManualDiscountValue::Amount(Money::from_minor(
                i64::from(*manual_amount),
                Currency::USD,
            )),
            limit: money::Rate::from_percent(50),
            reason: "fuzzed".to_owned(),
        });
    }
    basket
}

/// Checks the invariants of a pricing: it is deterministic, its parts sum to their totals, and no unit has a
/// negative price.
fn check_invariants(book: &CompiledBook, basket: &Basket) {
    let anonymous = Shopper::default();
    let pricing = evaluate(book, basket, &anonymous, PRICING_TIME);
    assert_eq!(
        explain(book, basket, &anonymous, PRICING_TIME).pricing,
        pricing
    );
    let mut off = Money::zero(Currency::USD);
    for units in &pricing.units {
        assert!(!units.paid.is_negative() && units.paid <= units.list);
        off += (units.list - units.paid).times(i64::from(units.count));
    }
    assert_eq!(off, pricing.total());
    for applied in &pricing.applied {
        let parts = applied.per_line.iter().map(|(_, part)| part.minor());
        assert_eq!(parts.sum::<i64>(), applied.amount.minor());
    }
}
