//! End-to-end tests of realistic promotions at the register.

use testkit::journals::DAY_MS;

use crate::fixture::{Lane, usd};

/// Books and yogurt cost 10.00 with no tax added; milk costs 5.00 plus 8%.
fn store(promotions: &[&str]) -> Lane {
    let mut text = "schema = 1\n".to_owned();
    for (id, keys) in promotions.iter().enumerate() {
        text += &format!(
            "[[promotion]]\nid = 'p{id}'\nname = 'P'\n{}\n",
            keys.replace("; ", "\n")
        );
    }
    let mut lane = Lane::after("in 102 7391").with_promotions(&text);
    lane.reference.bread_before.clear();
    for item in &mut lane.reference.items {
        item.price = usd(if item.id.0 == "milk" { 500 } else { 1000 });
    }
    lane
}

#[track_caller]
fn pays(lane: &mut Lane, commands: &str, cents: i64) {
    lane.assert_pays(&format!("{commands} / cash"), cents);
}

#[test]
fn matches_a_department_by_name() {
    pays(
        &mut store(&["percent_off = 10; everything = true; except.departments = ['Grocery']"]),
        "scan book",
        1000,
    );
}

#[test]
fn a_product_stands_for_all_of_its_variants() {
    for (selection, cents) in [
        ("products = ['novel']", 1900),
        ("products = ['other']", 2000),
        ("products = ['novel']; items = ['yogurt']", 1800),
        (
            "products = ['novel']; items = ['yogurt']; match = 'all'",
            2000,
        ),
        ("everything = true; except.products = ['novel']", 1900),
    ] {
        let lane = &mut store(&[&format!("percent_off = 10; {selection}")]);
        lane.item_mut("book").selling.variant = Some(Box::new(catalog::Variant {
            product: "novel".into(),
            name: "Novel".to_owned(),
            options: vec![("Cover".to_owned(), "Hard".to_owned())],
            position: 0,
        }));
        pays(lane, "scan book / scan yogurt", cents);
    }
}

#[test]
fn full_price_excludes_discounted_items() {
    let lane = &mut store(&[
        "percent_off = 10; everything = true; full_price = true",
        "percent_off = 5; items = ['book']",
    ]);
    pays(lane, "scan book / scan yogurt", 1850);
}

#[test]
fn one_coupon_applies_to_one_unit() {
    let lane = &mut store(&["amount_off = 0.75; items = ['book']; coupon = 'C'"]);
    pays(lane, "scan book x 20 / scan C", 19_925);
    pays(lane, "scan book x 2 / scan C:1 / scan C:2 / scan C:3", 1850);
    let coupons = lane.receipt().detail.coupons_used.iter();
    let discounts = Vec::from_iter(coupons.map(|coupon| coupon.discount_minor));
    assert_eq!(discounts, [75, 75]);
}

#[test]
fn taxes_the_price_before_a_manufacturer_coupon() {
    let coupon = "amount_off = 1; items = ['milk']; coupon = '0614141-123456'";
    let sale = "scan 4006381333931 / scan (8112)0106141411234560000001";
    let lane = &mut store(&[coupon]);
    pays(lane, sale, 440);
    pays(lane, "scan 4006381333931 x 2 / coupon 0614141-123456", 980);
    pays(lane, "return 3-000002 1 x 1", -440);
    pays(lane, "return 3-000002 1 x 1", -540);
    pays(
        &mut store(&[&format!("{coupon}; funded_by = 'store'")]),
        sale,
        432,
    );
    let lane = &mut store(&[coupon]);
    lane.reference.settings.manufacturer_coupons_reduce_tax = true;
    pays(lane, sale, 432);
}

#[test]
fn returned_items_do_not_count_as_spending() {
    let lane = &mut store(&["total_percent_off = 5; who = { spent = 100, spent_in = 'month' }"]);
    pays(lane, "customer 700 / scan book x 10", 10_000);
    pays(lane, "customer 700 / scan yogurt", 950);
    pays(
        lane,
        "customer 700 / scan yogurt / return 3-000001 1 x 5",
        -4000,
    );
    pays(lane, "customer 700 / scan yogurt", 1000);
}

#[test]
fn prorated_return_matches_the_guide() {
    let lane = &mut store(&[
        "set.parts = [{ units = 2, items = ['book'] }, { items = ['yogurt'], percent_off = 10 }]",
    ]);
    pays(lane, "scan book x 5 / scan yogurt x 3", 7800);
    pays(lane, "return 3-000001 1 x 1", -967);
}

#[test]
fn stamp_card_can_be_filled_repeatedly() {
    let lane = &mut store(&["percent_off = 100; items = ['book']; stamp_card = 3"]);
    for cents in [2000, 1000, 1000, 2000] {
        pays(lane, "customer 700 / scan book x 2", cents);
    }
    pays(lane, "return 3-000004 1", -2000);
    pays(lane, "customer 700 / scan book x 2", 2000);
}

#[test]
fn allowance_runs_out_and_is_restored_by_returns() {
    let lane = &mut store(&[
        "percent_off = 20; everything = true; allowance = { amount = 3, per = 'year' }",
    ]);
    for cents in [800, 900, 1000] {
        pays(lane, "customer 700 / scan book", cents);
    }
    pays(lane, "scan book", 1000);
    pays(lane, "return 3-000002 1", -900);
    pays(lane, "customer 700 / scan book", 900);
}

#[test]
fn limit_covers_all_items_of_a_same_item_offer() {
    let lane = &mut store(&[
        "cheapest.of = 2; departments = ['grocery']; same_item = true; limit.basket = 1",
    ]);
    pays(lane, "scan book / scan yogurt", 2000);
    pays(lane, "scan book x 2 / scan yogurt x 2", 3000);
}

#[test]
fn printed_coupons_expire_and_cannot_be_guessed() {
    let lane = &mut store(&[
        "next_coupon = { code = 'B', per_spend = 50, valid_days = 14 }",
        "total_amount_off = 5; coupon = 'B'",
    ]);
    pays(lane, "scan book x 15", 15_000);
    let printed = lane.receipt().detail.coupons_printed.iter();
    let codes: Vec<String> = printed
        .map(|coupon| coupon.to_presented().to_string())
        .collect();
    assert_eq!(codes.len(), 3);
    let refused = |lane: &mut Lane, code: &str, expected: &str| {
        lane.assert_refusal_says(&format!("scan {code}"), expected);
    };
    for guess in ["B", "B:3-000001", "B:3-000001-AAAAAAAA"] {
        refused(lane, guess, "no record");
    }
    // The result does not depend on scan order or letter case.
    lane.run(&format!(
        "scan book x 3 / scan {} / return 3-000001 1 x 1",
        codes[2].to_lowercase()
    ));
    lane.assert_refusal_says("cash", "were returned");
    lane.run("void sale");
    pays(lane, "return 3-000001 1 x 1", -1000);
    refused(lane, &codes[2], "were returned");
    lane.now.unix_ms += 14 * DAY_MS;
    pays(lane, &format!("scan book / scan {}", codes[0]), 500);
    refused(lane, &codes[0], "3-000003");
    lane.now.unix_ms += DAY_MS;
    refused(lane, &codes[1], "valid until");
}

#[test]
fn adds_a_free_gift_while_it_is_earned() {
    let lane = &mut store(&[
        "percent_off = 100; items = ['yogurt']; add_gift = true; needs = [{ units = 2, items = ['book'] }]",
    ]);
    for (commands, cents, gifts) in [
        ("scan book", 1000, 0),
        ("scan book x 2 / scan book", 3000, 1),
        ("scan book x 2 / line 1 x 1", 1000, 0),
        ("scan book x 2 / line 1 x 1 / scan book", 2000, 1),
        ("scan book x 2 / scan yogurt", 2000, 1),
        ("scan book x 2 / void 2 / scan book", 3000, 0),
    ] {
        pays(lane, commands, cents);
        let lines = lane
            .receipt()
            .lines
            .iter()
            .filter(|line| line.item.0 == "yogurt");
        assert_eq!(lines.count(), gifts, "{commands}");
    }
}
