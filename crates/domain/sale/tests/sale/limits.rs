//! Tests of promotion limits: how a sale learns the remaining uses, and how they affect its price.

use model::Receipt;
use money::Currency;
use sale::{price_cart, unavailable_promotions};
use testkit::journals::{DAY_MS, share};
use testkit::syntax::format_event;

use crate::fixture::Lane;

/// Four promotions with limits:
///
///
/// - Bread costs 1.00 instead of 3.00 for the first 50 units sold in the store.
/// - Wine is 2.00 off for the first 4 units each day.
/// - A book is 1.00 off, once per customer.
/// - Yogurt is 0.50 off, twice per customer per day.
const LIMITED: &str = r#"
schema = 1

[[promotion]]
id = "first-50"
name = "The first 50"
price = "1.00"
items = ["bread"]
limit = { store = 50 }

[[promotion]]
id = "daily"
name = "Four a day"
amount_off = "2.00"
items = ["wine"]
limit = { day = 4 }

[[promotion]]
id = "once"
name = "Once a customer"
amount_off = "1.00"
items = ["book"]
limit = { customer = 1 }

[[promotion]]
id = "twice"
name = "Twice a customer and day"
amount_off = "0.50"
items = ["yogurt"]
limit = { customer_day = 2 }
"#;

fn lane() -> Lane {
    Lane::after("in 102 7391").with_promotions(LIMITED)
}

fn set_redeemed_elsewhere(lane: &mut Lane, times: i64) {
    lane.shared
        .redeemed_elsewhere
        .insert("first-50".into(), times);
}

/// Completes a sale in cash and checks its discount.
#[track_caller]
fn check_buy(lane: &mut Lane, commands: &str, discount_minor: i64) {
    lane.run(commands);
    assert_eq!(pay(lane, "cash").totals.discount.minor(), discount_minor);
}

/// Pays for the open sale and checks that its price can be recomputed from the receipt.
pub fn pay(lane: &mut Lane, command: &str) -> Receipt {
    let mut cart = lane.cart().clone();
    lane.run(command);
    let receipt = lane.receipt();
    cart.lines.clone_from(&receipt.lines);
    cart.terms = receipt.detail.terms.clone();
    let totals = price_cart(&cart, &lane.promotions, receipt.priced_at, Currency::USD);
    assert_eq!(totals, receipt.totals);
    receipt.clone()
}

#[test]
fn the_51st_unit_costs_the_full_price() {
    let lane = &mut lane();
    check_buy(lane, "scan bread x 48", 48 * 200);
    // Only two of the three units get the discount.
    check_buy(lane, "scan bread x 3", 2 * 200);
    let checked_discount = |lane: &Lane| lane.price_check("bread").unwrap().totals.discount.minor();
    check_buy(lane, "scan bread", 0);
    assert_eq!(checked_discount(lane), 0);
    // The limit also reflects redemptions and returns at other lanes.
    set_redeemed_elsewhere(lane, -1);
    assert_eq!(checked_discount(lane), 200);
    check_buy(lane, "scan bread x 2", 200);
    set_redeemed_elsewhere(lane, -60);
    check_buy(lane, "scan bread x 2", 400);
}

#[test]
fn rechecks_limits_on_every_change_and_at_payment() {
    let lane = &mut lane();
    assert_eq!(lane.events_of("scan 4006381333931").len(), 2);
    let events_shown = lane.events_of("scan bread");
    assert_eq!(events_shown[1..], ["left first-50 50 given"]);
    // No event is needed while the remaining limit is more than the sale could use.
    set_redeemed_elsewhere(lane, 40);
    assert_eq!(lane.events_of("scan bread").len(), 1);
    set_redeemed_elsewhere(lane, 49);
    let events_shown = lane.events_of("scan 4006381333931");
    assert_eq!(events_shown[1..], ["left first-50 1 given"]);
    assert_eq!(lane.totals().discount.minor(), 200);
    set_redeemed_elsewhere(lane, 50);
    let events = lane.journal.len();
    let receipt = pay(lane, "cash 20");
    assert_eq!(format_event(&lane.journal[events]), "left first-50 0 given");
    assert_eq!(receipt.totals.discount.minor(), 0);
    assert_eq!(receipt.detail.terms.remaining_uses["first-50"], 0);
    // Limits are frozen once payment has begun.
    set_redeemed_elsewhere(lane, 0);
    lane.run("scan bread / cash 0.50");
    set_redeemed_elsewhere(lane, 50);
    check_buy(lane, "", 200);
}

#[test]
fn tracks_limits_per_day_and_per_customer() {
    let lane = &mut lane();
    check_buy(lane, "age 21 / scan 96385074 x 3", 600);
    check_buy(lane, "age 21 / scan 96385074 x 3", 200);
    lane.now.unix_ms += DAY_MS;
    check_buy(lane, "age 21 / scan 96385074 x 3", 600);

    check_buy(lane, "customer 700 / scan book", 100);
    check_buy(lane, "customer 700 / scan book", 0);
    check_buy(lane, "customer 701 / scan book", 100);

    check_buy(lane, "scan yogurt x 3 / customer 700", 100);
    check_buy(lane, "customer 700 / scan yogurt", 0);
    check_buy(lane, "customer 701 / scan yogurt", 50);
    lane.now.unix_ms += DAY_MS;
    check_buy(lane, "customer 700 / scan yogurt", 50);
}

/// If a customer has two open sales, the one that is paid first gets the promotion.
#[test]
fn customer_limit_holds_across_two_open_sales() {
    let lane = &mut lane();
    lane.run("customer 700 / scan book / suspend");
    check_buy(lane, "customer 700 / scan book", 100);
    lane.assert_discount("resume S3-1", 100);
    let events = lane.journal.len();
    let receipt = pay(lane, "cash");
    assert_eq!(format_event(&lane.journal[events]), "left given once 1");
    assert_eq!(receipt.totals.discount.minor(), 0);
}

#[test]
fn offline_lane_uses_no_more_than_its_share() {
    let unavailable = |lane: &Lane| -> Vec<String> {
        let cart = lane.cart();
        let used_up = unavailable_promotions(cart, &lane.promotions, lane.now, lane.is_offline);
        used_up.iter().map(ToString::to_string).collect()
    };
    let lane = &mut lane();
    lane.is_offline = true;
    // Promotions with only a per-customer limit still apply.
    lane.assert_discount("customer 700 / scan bread / scan book", 100);
    lane.assert_discount("scan yogurt", 150);
    lane.run("void 3");
    assert_eq!(
        unavailable(lane),
        ["The first 50: unavailable while this lane is offline"]
    );
    let resource = model::LimitedResource::Offer {
        promotion: "first-50".to_owned(),
        day: None,
        customer: None,
        limit: 50,
    };
    lane.shares.push(share(1, resource, 2));
    lane.assert_discount("scan 4006381333931", 300);
    lane.assert_discount("scan bread", 500);
    lane.assert_discount("scan bread", 500);
    // The lane's share is still capped by the overall remaining limit.
    set_redeemed_elsewhere(lane, 49);
    lane.assert_discount("scan 4006381333931", 300);
    check_buy(lane, "", 300);
    check_buy(lane, "scan bread", 0);
    lane.is_offline = false;
    lane.run("scan bread");
    assert_eq!(unavailable(lane), ["The first 50: limit reached"]);
}

/// Promotions that give no discount.
const GIFTS: &str = r#"
schema = 1

[[promotion]]
id = "welcome"
name = "Welcome"
points = 100
limit = { customer = 1 }

[[promotion]]
id = "first-two"
name = "A coupon for the first two"
next_coupon = "SPRING"
limit = { store = 2 }

[[promotion]]
id = "by-spend"
name = "A point for every dollar, five a day"
points_per = { points = 1, spend = "1.00" }
limit = { customer_day = 5 }
"#;

#[test]
fn points_and_coupons_are_limited_as_well() {
    let lane = &mut Lane::after("in 102 7391").with_promotions(GIFTS);
    let mut gets = |commands: &str| {
        lane.run(commands);
        let totals = pay(lane, "cash").totals;
        (totals.points_total(), totals.next_coupons.len())
    };
    // Bread costs 3.00.
    assert_eq!(gets("customer 700 / scan bread"), (103, 1));
    assert_eq!(gets("customer 700 / scan bread"), (2, 1));
    assert_eq!(gets("customer 700 / scan bread"), (0, 0));
    assert_eq!(gets("customer 701 / scan bread"), (103, 0));
    lane.now.unix_ms += DAY_MS;
    lane.run("customer 700 / scan bread");
    assert_eq!(pay(lane, "cash").totals.points_total(), 3);
}
