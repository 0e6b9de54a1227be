//! Tests of everything that affects promotions apart from the lines: coupons, manual discounts, customer,
//! location and the quoted tender.

use testkit::syntax::format_event;
use testkit::totals::{assert_receipt_balances, assert_totals_add_up};

use crate::fixture::{Lane, usd};

/// Returns the events of a command, or its refusal message.
pub fn outcome(lane: &mut Lane, command: &str) -> String {
    match lane.submit(command) {
        Ok(events) => Vec::from_iter(events.iter().map(format_event)).join(" / "),
        Err(refusal) => refusal.to_string(),
    }
}

/// Runs `before`, then asserts that the events or the refusal message of `command` contain `expected`.
#[track_caller]
fn check(before: &str, command: &str, expected: &str) {
    let mut lane = Lane::after(before);
    let output = outcome(&mut lane, command);
    assert!(output.contains(expected), "'{command}': {output}");
}

/// Asserts the promotions applied to the open cart after `commands`, with their discounts in cents.
#[track_caller]
fn check_discounts(commands: &str, expected: &[(&str, i64)]) {
    let totals = Lane::after(&format!("in 101 7391 / {commands}")).totals();
    assert_totals_add_up(&totals);
    let got: Vec<_> = totals
        .promotions
        .iter()
        .map(|total| (total.name.as_str(), total.amount.minor()))
        .collect();
    assert_eq!(got, expected, "{commands}");
}

const BOOK: &str = "in 101 7391 / scan book";
const MANUFACTURER_COUPON: &str = "(8110)10036000123456275110110";
const GLOBAL: &str = "(255)9501101021501123";

#[test]
fn coupons_are_scanned_or_typed() {
    check(BOOK, "scan SPRING:1-000007", "coupon SPRING:1-000007");
    check("in 101 7391", "scan SPRING", "coupon SPRING");
    check(BOOK, "scan SPRINGS", "No item has the code");
    check(
        BOOK,
        "coupon SPRINGS",
        "The coupon SPRINGS does not match any promotion here",
    );
    check(BOOK, "coupon book", "does not match any promotion");
    check(BOOK, "scan SPRING x 2", "one at a time");
    check(
        BOOK,
        &format!("scan {MANUFACTURER_COUPON}"),
        "coupon 0036000-123456",
    );
    check(BOOK, &format!("scan {GLOBAL}"), "coupon 9501101021501:123");
    check(
        BOOK,
        "scan (8110)106141416543212751101103201231",
        "The coupon 0614141-654321 does not match any promotion here",
    );
    check(
        BOOK,
        "scan (8110)100360001234562751101103200101",
        "is valid until 2020-01-01",
    );
    check(
        BOOK,
        "scan (8110)100360001234562751101107",
        "The part (8110) of the code cannot be used",
    );
    check(BOOK, "uncoupon 1", "There is no coupon or discount 1");
}

#[test]
fn coupons_count_once_unless_a_promotion_counts_them() {
    check(
        &format!("{BOOK} / coupon SPRING"),
        "coupon SPRING:1-000007",
        "already in this sale",
    );
    check_discounts("scan 4006381333931 / coupon SPRING", &[]);
    let scan_coupon = format!("scan {MANUFACTURER_COUPON}");
    check_discounts(
        &format!("scan 036000291452 x 2 / {scan_coupon} / {scan_coupon}"),
        &[("The maker's coupon", 200)],
    );
}

#[test]
fn manufacturer_coupon_requires_its_qualifying_purchase() {
    let off = [("The maker's coupon", 100)];
    let scan_coupon = format!("scan {MANUFACTURER_COUPON}");
    check_discounts(&format!("scan book / {scan_coupon}"), &[]);
    check_discounts(&format!("scan 036000291452 / {scan_coupon}"), &off);
    check_discounts(&format!("{scan_coupon} / scan 036000291452"), &off);
    check_discounts(
        &format!("{scan_coupon} / scan (01)00036000291452(10)L7"),
        &off,
    );
    check_discounts(&format!("scan 036000291452 / {scan_coupon} / void 1"), &[]);
    // This coupon requires one item from company 0036000 and two from company 4006381.
    let two = "scan (8110)1003600012345627511011011120850140063813261231";
    check_discounts(&format!("scan 036000291452 / {two}"), &[]);
    let milk = "scan 4006381333931";
    check_discounts(&format!("scan 036000291452 / {two} / {milk}"), &[]);
    check_discounts(&format!("scan 036000291452 / {two} / {milk} x 2"), &off);
    // With two coupons but only one qualifying purchase, the customer keeps the second coupon.
    let mut lane = Lane::after("in 101 7391 / scan 036000291452");
    let receipt = lane.complete_sale(&format!("{scan_coupon} / {scan_coupon} / cash"));
    assert_eq!(receipt.detail.coupons_used.len(), 1);
    assert!(receipt.detail.coupons_used[0].requirements.is_some());
}

#[test]
fn single_use_coupon_is_redeemed_once_and_only_if_it_applies() {
    let mut lane = Lane::after("in 101 7391 / scan book / scan SPRING:7 / cash");
    assert_eq!(lane.receipt().detail.coupons_used.len(), 1);
    assert_receipt_balances(lane.receipt());
    lane.run("scan book");
    assert_eq!(
        lane.refusal("scan SPRING:7"),
        "The coupon SPRING:7 was used on receipt 3-000001."
    );
    lane.run("scan SPRING:8 / void 1 / scan yogurt / cash");
    assert_eq!(lane.receipt().detail.coupons_used, []);
    lane.run("scan book / scan SPRING:8");
}

#[test]
fn manual_discounts_are_limited_by_role() {
    check(BOOK, "off 1 0.54 dented", "0.54 off line 1 by 101: dented");
    check(BOOK, "off 6% dented", "needs a supervisor");
    check(BOOK, "off 1 0.55 dented", "needs a supervisor");
    check(
        BOOK,
        "102: off 6% dented",
        "102 approved discount / 6% off the sale by 102",
    );
    check(BOOK, "102: off 21% dented", "needs a manager");
    check(BOOK, "off 0% why", "The discount cannot be zero");
    check(BOOK, "off 2 5% why", "There is no line 2");
    check("in 101 7391", "off 5% why", "There is no open sale");
    // The second discount applies to the price after the first.
    check_discounts(
        "scan book / off 3% dented / off 1 2% torn",
        &[("dented", 32), ("torn", 21)],
    );
    let receipt = Lane::after(BOOK).complete_sale("102: off 20% damaged / cash");
    assert_eq!(receipt.totals.discount, usd(214));
    assert_eq!(receipt.detail.terms.discounts[0].by.0, "102");
}

#[test]
fn role_limit_applies_to_combined_manual_discounts() {
    let twice = format!("{BOOK} / off 1 5% dented");
    check(&twice, "off 1 5% torn", "needs a supervisor");
    check(&twice, "102: off 5% torn", "5% off the sale by 102");
    check(&twice, "102: off 1 16% torn", "needs a manager");
    let sale = format!("{BOOK} / off 5% dented");
    check(&sale, "off 1 5% torn", "needs a supervisor");
    check(&sale, "off 0.01 torn", "needs a supervisor");
    // A discount on one line does not use up the limit for other lines.
    let two = format!("{twice} / scan bread x 100");
    check(&two, "off 2 5% torn", "5% off line 2");
    check(&two, "off 5% torn", "needs a supervisor");
    // Removing a discount frees up the limit.
    check(&format!("{twice} / on 1"), "off 5% torn", "5% off the sale");
}

#[test]
fn promotions_depend_on_customer_and_location() {
    check_discounts("scan bread / customer 700", &[("Bread at lane 3", 25)]);
    check_discounts("scan bread", &[]);
    // This promotion applies only once, after the customer has spent 5.00.
    let mut lane = Lane::after("in 101 7391");
    lane.assert_discount("customer 701 / scan 4011 x 1", 0);
    lane.assert_discount("scan book / cash / customer 701 / scan 4011 x 1", 99);
    lane.assert_discount("cash / customer 701 / scan 4011 x 1", 0);
    let points = Lane::after("in 101 7391 / scan book / cash");
    assert_eq!(points.receipt().totals.points_total(), 7);
}

#[test]
fn tender_discount_must_be_quoted_before_payment() {
    let sale = "in 101 7391 / customer 700 / scan book";
    check(sale, "cash", "due 10.70");
    check(sale, "quote Account", "not a valid tender name");
    let quoted = format!("{sale} / quote account");
    check(
        &quoted,
        "with account",
        "due 10.16 / account 10.16 / receipt",
    );
    check(
        &quoted,
        "cash",
        "The total in cash is 10.70, but the customer was told 10.16.",
    );
    check(&format!("{quoted} / quote"), "cash", "due 10.70");
    // The quoted price requires paying the whole amount on account.
    check(
        &format!("{quoted} / with account 1"),
        "cash",
        "The total in cash is 10.70",
    );
    // A customer who has already paid part in cash keeps the undiscounted price.
    check(
        &format!("{sale} / cash 1"),
        "with account",
        "account 9.70 / receipt",
    );
    Lane::after(&quoted).complete_sale("with account");
}

/// The price for a tender is quoted before payment, but a card's brand is not known until the terminal
/// responds.
#[test]
fn quotes_a_price_for_any_tender_or_card_brand() {
    const OFF: &str = r#"
schema = 1

[[promotion]]
id = "off"
name = "10% off"
total_percent_off = 10
tender = "TENDER"
"#;
    // A book costs 10.70, and the discount is 1.07.
    let check = |tender: &str, commands: &str, expected: &str| {
        let mut lane = Lane::after("in 101 7391 / customer 700")
            .with_promotions(&OFF.replace("TENDER", tender));
        lane.run("scan book");
        let (before, last) = commands.rsplit_once(" / ").unwrap();
        lane.run(before);
        let output = outcome(&mut lane, last);
        assert!(output.contains(expected), "{tender}, {commands}: {output}");
        lane
    };
    check(
        "points",
        "quote / with points",
        "The total with points is 9.63",
    );
    check(
        "gift-card",
        "quote / with gift-card G-1",
        "The total by gift card is 9.63",
    );
    check(
        "store-credit",
        "quote / with credit 1",
        "The total with store credit is 9.63",
    );
    check("card", "quote / with card", "The total by card is 9.63");
    check("card", "quote card / with card", "card 1 asked for 9.63");
    check("visa", "quote / with card", "card 1 asked for 10.70");
    check("visa", "quote visa / with card", "card 1 asked for 9.63");
    check("visa", "quote visa / cash", "The total in cash is 10.70");
    check(
        "visa",
        "quote visa / with card / terminal approves",
        "receipt 3-000001, total 9.63",
    );
    // The card's brand differs from the quoted one.
    let expected_events = "card 1 declined: the price is for our-card, and the card is VISA / \
                card 2 to take back 9.63 of t1";
    let mut lane = check(
        "our-card",
        "quote our-card / with card / terminal approves",
        expected_events,
    );
    assert_eq!(
        lane.refusal("cash"),
        "The total in cash is 10.70, but the customer was told 9.63."
    );
    lane.assert_pays("take back / quote / cash", 1070);
}

#[test]
fn a_suspended_sale_keeps_its_terms() {
    let mut lane = Lane::after(
        "in 101 7391 / customer 700 / scan book / coupon SPRING / off 5% torn / quote account",
    );
    let before = lane.totals();
    lane.run("suspend / resume S3-1");
    assert_eq!(lane.totals(), before);
    assert_eq!(before.discount, usd(54 + 50 + 48));
}

#[test]
fn receipt_terms_reproduce_the_price() {
    let mut lane = Lane::after(
        "in 101 7391 / customer 700 / scan book x 2 / coupon SPRING / off 1 5% torn / scan bread",
    );
    // This recomputes the price from the receipt.
    crate::limits::pay(&mut lane, "cash");
}

#[test]
fn promotions_depend_on_purchase_history() {
    let promotions = r#"
schema = 1

[[promotion]]
id = "fourth"
name = "The fourth yogurt is free"
percent_off = 100
items = ["yogurt"]
limit = { basket = 1 }
who = { bought = { units = 3, items = ["yogurt", "cheese"] } }
"#;
    let mut lane = Lane::after("in 102 7391").with_promotions(promotions);
    for (commands, discount, expected) in [
        ("customer 700 / scan yogurt x 2", 0, None),
        // Purchases by another customer do not count, and neither do purchases of other items.
        ("scan yogurt x 5", 0, None),
        ("customer 700 / scan bread x 5", 0, Some("2 yogurt")),
        ("customer 700 / scan yogurt", 0, Some("2 yogurt")),
        ("customer 700 / scan yogurt", 100, Some("3 yogurt")),
        ("customer 700 / return 3-000001 1 x 2", 0, Some("2 yogurt")),
        ("customer 700 / scan yogurt", 0, Some("2 yogurt")),
    ] {
        lane.run(commands);
        let receipt = lane.complete_sale("cash");

        let bought = receipt.detail.terms.customer_snapshot.bought.iter().next();
        let bought = bought.map(|(item, pieces)| format!("{pieces} {item}"));
        assert_eq!(receipt.totals.discount, usd(discount), "{commands}");
        assert_eq!(bought.as_deref(), expected, "{commands}");
    }
}
