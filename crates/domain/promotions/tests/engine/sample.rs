//! Tests that the sample store's promotions compile, refer to existing items and departments, and do what
//! their names say.

use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;

use catalog::{Import, Item, Record, Tier};
use money::{Currency, Quantity};
use promotions::{
    Basket, BasketLine, BenefitKind, CheckItem, CompiledBook, Instant, PromotionFile, Shopper,
    check, evaluate,
};

/// Noon on 2026-05-04. At this time, an anonymous customer gets none of the promotions that are restricted by
/// time or tier.
const MONDAY: Instant = Instant {
    unix_ms: (20_577 * 24 + 12) * 3_600_000,
    offset_minutes: 0,
};

fn file(name: &str) -> String {
    let dir = PathBuf::from(env!("CARGO_MANIFEST_DIR")).join("../../tools/harness/sample");
    std::fs::read_to_string(dir.join(name)).unwrap()
}

fn promotions() -> PromotionFile {
    PromotionFile::parse(&file("promotions.toml")).unwrap_or_else(|p| panic!("{p:#?}"))
}

fn items() -> BTreeMap<String, Item> {
    let text = file("items.csv");
    let pins = Box::new(|_: &str| String::new());
    let items = Import::new(text.as_bytes(), None, Currency::USD, pins);
    let item = |record| match record {
        Ok(Record::Item(item)) => Some((item.id.0.clone(), item)),
        _ => None,
    };
    items.filter_map(item).collect()
}

fn basket_line(number: u32, item: &Item, quantity: Quantity) -> BasketLine {
    BasketLine {
        brand: item.brand.clone(),
        ..BasketLine::new(
            number,
            item.id.clone(),
            item.department.clone(),
            quantity,
            item.price,
        )
    }
}

#[test]
fn sample_promotions_pass_all_checks() {
    let check_items: Vec<CheckItem> = items()
        .into_values()
        .map(|item| CheckItem::from_item(item, None))
        .collect();
    let file = promotions();
    assert_eq!(check(&file, Currency::USD, &check_items), []);
    assert_eq!(
        CompiledBook::compile(&file, Currency::USD).unwrap().len(),
        28
    );
    for promotion in &file.promotions {
        let until = promotion.when.until;
        assert_eq!(until, None, "demo promotions must never expire");
    }
}

#[test]
fn sample_promotions_cover_every_kind() {
    let file = promotions();
    let gives = file.promotions.iter().flat_map(|p| &p.benefits);
    let kinds: BTreeSet<&str> = gives
        .map(|benefit| match &benefit.kind {
            BenefitKind::Unit { steps, .. } if steps.len() > 1 => "steps",
            BenefitKind::Unit { .. } => "unit",
            BenefitKind::NFor { .. } => "n-for",
            BenefitKind::OfEvery { .. } => "of-every",
            BenefitKind::Set { .. } => "set",
            BenefitKind::Different { .. } => "different",
            BenefitKind::Total { .. } => "total",
            BenefitKind::PointsPer { .. } => "points",
            _ => "other",
        })
        .collect();
    let expected = [
        "different",
        "n-for",
        "of-every",
        "points",
        "set",
        "steps",
        "total",
        "unit",
    ];
    assert_eq!(kinds, expected.into());
    assert!(file.promotions.iter().any(|p| p.coupon.is_some()));
    let limited = file.promotions.iter().filter(|promotion| {
        let when = &promotion.when;
        !(promotion.audience.tiers.is_empty() && when.weekdays.is_empty() && when.times.is_empty())
    });
    assert!(limited.count() >= 4);
}

/// For each n-for-a-price promotion, prices one set made of its most expensive item.
#[test]
fn every_set_is_cheaper_than_its_most_expensive_units() {
    let items = items();
    let file = promotions();
    let book = CompiledBook::compile(&file, Currency::USD).unwrap();
    for promotion in &file.promotions {
        let BenefitKind::NFor {
            units, selector, ..
        } = &promotion.benefits[0].kind
        else {
            continue;
        };
        let most_expensive = selector.items.iter().map(|id| &items[&id.0]);
        let most_expensive = most_expensive
            .max_by_key(|item| item.price.minor())
            .unwrap();
        let line = |number| basket_line(number, most_expensive, Quantity::ONE);
        let basket = Basket::new(Currency::USD, (1..=*units).map(line).collect());
        let pricing = evaluate(&book, &basket, &Shopper::default(), MONDAY);
        assert_eq!(pricing.applied.len(), 1, "{}", promotion.id);
        assert_eq!(pricing.applied[0].promotion, promotion.id);
    }
}

#[test]
fn discounts_on_a_large_basket_never_exceed_line_prices() {
    let book = CompiledBook::compile(&promotions(), Currency::USD).unwrap();
    let items = items();
    let every_13th = items.values().step_by(13);
    let line = |(number, item): (u32, &Item)| {
        let quantity = Quantity::each(1 + i64::from(number % 4));
        basket_line(number, item, quantity)
    };
    let basket = Basket::new(Currency::USD, (1..).zip(every_13th).map(line).collect());
    assert!(basket.lines.len() >= 150);
    let gold = Shopper {
        tier: Some(Tier::Gold),
        ..Shopper::default()
    };
    // Friday 2026-05-01, 19:00.
    let friday = Instant {
        unix_ms: (20_574 * 24 + 19) * 3_600_000,
        offset_minutes: 0,
    };
    let pricing = evaluate(&book, &basket, &gold, friday);
    assert!(pricing.proven);
    assert!(pricing.applied.len() >= 8, "{pricing:#?}");
    for line in &basket.lines {
        let off = crate::common::line_discount(&pricing, line.line);
        assert!(!off.is_negative() && off <= line.extended);
    }
}
