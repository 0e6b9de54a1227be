//! Tests of prices and promotions that change while a sale is open.

use catalog::BookVersion;
use model::Refusal;
use sale::repriced_total;
use testkit::journals::DAY_MS;
use testkit::syntax::format_event;

use crate::fixture::{Lane, promotion_book, usd};

/// Runs `commands` under price book 5, then publishes book 6 with the given price for bread and, optionally,
/// new promotions.
fn lane_with(commands: &str, bread: i64, promotions: Option<&str>) -> Lane {
    let mut lane = Lane::after("in 102 7391 / open");
    lane.run(commands);
    let before = std::mem::replace(&mut lane.item_mut("bread").price, usd(bread));
    lane.reference.bread_before.push((BookVersion(6), before));
    lane.reference.version = BookVersion(6);
    lane.newest = promotions.map(|text| promotion_book(&format!("schema = 1\n{text}")));
    lane
}

const HALF_PRICE: &str = r#"
[[promotion]]
id = "half"
name = "Half price"
percent_off = 50
items = ["bread", "yogurt"]
"#;

/// Checks when a sale of bread at 3.00 and yogurt at 1.00 is repriced.
#[test]
fn reprices_at_payment_if_the_total_drops() {
    let bread = "scan bread / scan yogurt";
    for (given, price, promotions, when, expected) in [
        (
            bread,
            250,
            None,
            "cash",
            "repriced by book 6 1:2.50: 4.00 is 3.50",
        ),
        (
            bread,
            250,
            None,
            "with check 77",
            "repriced by book 6 1:2.50: 4.00 is 3.50",
        ),
        (
            bread,
            300,
            Some(HALF_PRICE),
            "cash",
            "repriced by book 6: 4.00 is 2.00",
        ),
        // Bread is more expensive but half off.
        (
            bread,
            400,
            Some(HALF_PRICE),
            "cash",
            "repriced by book 6 1:4.00: 4.00 is 2.50",
        ),
        // The total would be higher or the same.
        (bread, 350, None, "cash", ""),
        (bread, 300, None, "cash", ""),
        // The new book drops a promotion that the sale benefits from.
        (
            "scan yogurt / scan yogurt / scan yogurt",
            200,
            Some(""),
            "cash",
            "",
        ),
        // The price was overridden manually.
        ("scan bread / price 1 2.90", 250, None, "cash", ""),
        // The cashier can reprice even if the total goes up.
        (
            bread,
            350,
            None,
            "requote",
            "repriced by book 6 1:3.50: 4.00 is 4.50",
        ),
        (
            bread,
            300,
            None,
            "requote",
            "repriced by book 6: 4.00 is 4.00",
        ),
    ] {
        let mut lane = lane_with(given, price, promotions);
        let repriced = lane.events_of(when);
        let repriced = repriced.iter().find(|event| event.starts_with("repriced"));
        assert_eq!(
            repriced.map_or("", String::as_str),
            expected,
            "{given}, {price}, {when}"
        );
    }
}

#[test]
fn receipt_records_the_repriced_book_and_prices() {
    let mut lane = lane_with("scan bread / scan yogurt", 400, Some(HALF_PRICE));
    let receipt = lane.complete_sale("cash");
    assert_eq!(receipt.book, BookVersion(6));
    assert_eq!(receipt.totals.total, usd(250));
    assert_eq!(receipt.lines[0].unit_price, usd(400));
}

#[test]
fn partly_paid_sale_keeps_its_prices() {
    let mut lane = lane_with("scan bread / cash 1.00", 250, None);
    assert_eq!(
        lane.refusal("requote"),
        "Payment has started: 1.00 of 3.00 is paid."
    );
    lane.assert_pays("cash", 300);
}

#[test]
fn refunds_the_original_price_after_a_price_change() {
    let mut lane = Lane::after("in 102 7391 / scan bread / cash");
    lane.run("return 3-000001 1");
    lane.reference.version = BookVersion(6);
    lane.item_mut("bread").price = usd(100);
    lane.assert_pays("cash", -300);
}

#[test]
fn refuses_to_reprice_an_up_to_date_sale() {
    let mut lane = Lane::after("in 101 7391 / scan bread");
    lane.assert_refuses("requote", Refusal::NoNewerPrices);
}

#[test]
fn reprices_a_quote_only_after_it_expires() {
    let higher = "repriced by book 6 1:3.50: 4.00 is 4.50";
    for (kept, days, expected) in [
        ("keep quote 2026-11-28", 0, None),
        ("keep quote 2026-11-28", 1, None),
        ("keep quote 2026-11-28", 2, Some(higher)),
        ("keep quote", 2, None),
        ("customer 702 / keep order 2026-11-28", 2, None),
    ] {
        let given = format!("scan bread / scan yogurt / {kept}");
        let mut lane = lane_with(&given, 350, None);
        lane.now.unix_ms += days * DAY_MS;
        let shown = lane.events_of("resume S3-1");
        let expected: Vec<&str> = ["S3-1 goes on, 2 lines"]
            .into_iter()
            .chain(expected)
            .collect();
        assert_eq!(shown, expected, "{kept}, {days}");
        assert_eq!(lane.cart().document, None);
    }
}

/// Yogurt is half price during one time window. Bread is half price during a second window that starts when
/// the first ends.
const HOURS: &str = r#"
schema = 1

[[promotion]]
id = "first"
name = "Yogurt at half price"
percent_off = 50
items = ["yogurt"]
times = ["FIRST"]

[[promotion]]
id = "second"
name = "Bread at half price"
percent_off = 50
items = ["bread"]
times = ["SECOND"]
"#;

const MINUTE_MS: u64 = 60 * 1000;

/// Creates a lane whose sale was opened ten minutes before the first time window ends and the second begins.
fn lane_in_first_window(commands: &str) -> Lane {
    let lane = Lane::after("in 102 7391");
    let clock = |minutes: u64| {
        let mut at = lane.now;
        at.unix_ms += minutes * MINUTE_MS;
        at.to_iso_string()[11..16].to_owned()
    };
    let first = format!("{}-{}", clock(0), clock(10));
    let second = format!("{}-{}", clock(10), clock(70));
    let hours = HOURS.replace("FIRST", &first).replace("SECOND", &second);
    lane.with_promotions(&hours).then(commands)
}

/// Checks the payment events and the total of a sale opened ten minutes before the promotions change. Yogurt
/// costs 1.00 and bread 3.00.
#[test]
fn keeps_timed_promotions_from_the_first_scan_unless_the_total_drops() {
    for (given, minutes, when, expected, total) in [
        ("scan yogurt", 5, "cash", "due 0.50", 50),
        ("scan yogurt", 15, "cash", "due 0.50", 50),
        ("scan yogurt", 15, "cash 0.20 / cash", "due 0.50", 50),
        (
            "scan yogurt",
            15,
            "cash 0.20 / take back / cash",
            "due 0.50",
            50,
        ),
        (
            "scan yogurt",
            15,
            "suspend / resume S3-1 / cash",
            "due 0.50",
            50,
        ),
        // The total is lower with the current promotions.
        ("scan bread", 5, "cash", "due 3.00", 300),
        (
            "scan bread",
            15,
            "cash",
            "repriced by book 5: 3.00 is 1.50",
            150,
        ),
        (
            "scan bread / scan yogurt",
            15,
            "cash",
            "repriced by book 5: 3.50 is 2.50",
            250,
        ),
        // The cashier can reprice even if the total goes up.
        (
            "scan yogurt",
            15,
            "requote / cash",
            "repriced by book 5: 0.50 is 1.00",
            100,
        ),
    ] {
        let mut lane = lane_in_first_window(given);
        lane.now.unix_ms += minutes * MINUTE_MS;
        let begun = lane.journal.len();
        lane.assert_pays(when, total);
        let shown: Vec<String> = lane.journal[begun..].iter().map(format_event).collect();
        assert!(
            shown.iter().any(|event| event == expected),
            "{given}, {when}: {shown:?}"
        );
    }
}

#[test]
fn reports_a_new_total_only_after_promotions_change() {
    let total = |minutes: u64| {
        let mut lane = lane_in_first_window("scan yogurt");
        lane.now.unix_ms += minutes * MINUTE_MS;
        let cart = lane.cart();
        repriced_total(cart, &lane.reference, &lane.promotions, lane.now)
    };
    assert_eq!(total(5), None);
    assert_eq!(total(15), Some(usd(100)));
    let mut lane = lane_in_first_window("scan yogurt");
    lane.now.unix_ms += 5 * MINUTE_MS;
    lane.assert_refuses("requote", Refusal::NoNewerPrices);
}
