//! Tests of the sample store's promotions at the register.

use catalog::{Import, Item, ItemCode, Record};
use money::Currency;
use testkit::totals::assert_totals_add_up;

use crate::fixture::Lane;

/// Creates a lane with the sample store's catalog, but without tax.
fn lane() -> Lane {
    let pins = Box::new(|_: &str| String::new());
    let text = include_str!("../../../../tools/harness/sample/items.csv");
    let records = Import::new(text.as_bytes(), None, Currency::USD, pins);
    let items = records.filter_map(|record| match record {
        Ok(Record::Item(mut item)) => {
            item.codes.push(ItemCode::Internal(item.id.0.clone()));
            item.tax = "food".into();
            Some(item)
        }
        _ => None,
    });
    let items: Vec<Item> = items.collect();
    assert!(items.len() > 2_000);
    let text = include_str!("../../../../tools/harness/sample/promotions.toml");
    let mut lane = Lane::new().with_promotions(text);
    lane.reference.items = items;
    lane.then("in 101 7391 / age 21")
}

/// Asserts the promotions applied to the open cart after `commands`, with their discounts in cents.
/// Promotions that award points have a discount of 0. The time is Friday at 5 a.m.
#[track_caller]
fn check(commands: &str, expected: &[(&str, i64)]) {
    let totals = lane().then(commands).totals();
    assert_totals_add_up(&totals);
    let money = totals.promotions.iter();
    let money = money.map(|p| (p.promotion.as_str(), p.amount.minor()));
    let points = totals.points.iter().map(|p| (p.promotion.as_str(), 0));
    let got: Vec<_> = money.chain(points).collect();
    assert_eq!(got, expected, "{commands}");
}

#[test]
#[ignore = "slow; run with --include-ignored"]
fn the_sample_promotions_apply_at_the_register() {
    check("scan 16102", &[]);
    check("scan 16102 x 4", &[("soup-4-for-7", 216)]);
    check("scan 16074 x 5", &[("beans", 120)]);
    check("scan 10004 x 3", &[("avocado-buy-2", 149)]);
    check("scan 10004", &[("fresh-friday", 15)]);
    check("scan 17013 / scan 18009", &[("chips-and-soda", 168)]);
    check("scan 17124 x 3", &[("chocolate-3-for-2", 339)]);
    check(
        "scan 19063 / customer 700",
        &[("gold-wine", 210), ("points", 0)],
    );
    check(
        "scan 19063 x 2 / coupon LANTERN",
        &[("lantern-coupon", 300)],
    );
    check("scan 19063 x 5", &[("spend-and-save", 500)]);
}
