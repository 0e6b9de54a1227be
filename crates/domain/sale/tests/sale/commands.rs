//! Given/when/then tests for the cases that the files in `tests/scenarios` leave out.

use std::assert_matches;

use catalog::BookVersion;
use model::{CART_LINES_MAX, Event, Refusal, Register, SessionEvent};
use money::Unit;

use crate::fixture::Lane;

/// Asserts that after the commands in `given`, the command `when` produces the events in `then`. Commands and
/// events are separated by `/`.
#[track_caller]
pub fn check(given: &str, when: &str, then: &str) {
    let got = Lane::after(given).events_of(when);
    assert_eq!(got.join(" / "), then, "{given} / {when}");
}

/// Runs the commands in `given`, then asserts that the command `when` is refused with a message containing
/// `message`. The refusal must change nothing except the count of wrong PINs.
#[track_caller]
pub fn refuse(given: &str, when: &str, message: &str) -> Refusal {
    let mut lane = Lane::after(given);
    let before = lane.register.clone();
    let refusal = lane.submit(when).expect_err("it should be refused");
    assert!(refusal.to_string().contains(message), "{refusal}");
    assert!(!refusal.hint().is_empty());
    let after = Register {
        wrong_pins: before.wrong_pins.clone(),
        ..lane.register
    };
    assert_eq!(after, before);
    refusal
}

pub const ADA: &str = "in 101 7391";
pub const MILK: &str = "in 101 7391 / scan 4006381333931";
/// The total is 2.15: 1.99 plus 0.16 tax.
const PAYING: &str = "in 101 7391 / scan 4006381333931 / cash 1";

#[test]
fn signing_in_and_out() {
    check("", "in 103 7391", "Chien in as Manager");
    check(
        "in 101 7391 / out",
        "in 102 7391",
        "Barbara in as Supervisor",
    );
    let wrong = refuse("", "in 101 2222", "do not match");
    // An unknown employee gets the same refusal as a wrong PIN.
    assert_eq!(refuse("", "in 999 7391", "do not match"), wrong);
    refuse(ADA, "in 101 7391", "Ada is signed in");
    check("in 101 7391 / open / void sale", "out", "out");
}

#[test]
fn commands_require_signing_in() {
    for when in [
        "out",
        "open",
        "scan 4011 x 1",
        "line 1 x 2",
        "void 1",
        "price 1 0.50",
        "age 21",
        "customer 700",
        "cash",
        "take back",
        "void sale",
    ] {
        assert_eq!(
            refuse("", when, "No one is signed in"),
            Refusal::NotSignedIn
        );
    }
}

#[test]
fn former_employee_finishes_the_sale_and_is_signed_out() {
    let mut lane = Lane::after(MILK);
    lane.reference.former_employees.insert("101".into());
    lane.run("scan yogurt / cash");
    lane.assert_refuses("scan yogurt", Refusal::NotSignedIn);
    assert_matches!(
        lane.journal.last(),
        Some(Event::Session(SessionEvent::SignedOut { .. }))
    );
    assert_eq!(lane.register.cashier, None);
    lane.assert_refuses("in 101 7391", Refusal::WrongPin);
    lane.run("in 102 7391 / scan yogurt");

    let mut lane = Lane::after(ADA);
    lane.reference.former_employees.insert("101".into());
    lane.assert_refuses("102: train", Refusal::NotSignedIn);
    lane.run("in 102 7391 / out");

    for steps in ["out / in 102 7391", "in 102 7391 / scan yogurt"] {
        let mut lane = Lane::after(ADA);
        lane.reference.former_employees.insert("101".into());
        lane.run(steps);
    }
}

#[test]
fn opening_a_cart() {
    check(ADA, "open", "cart 1 opened, book 5, 2026-11-27, -");
    check(ADA, "open b-9", "cart 1 opened, book 5, 2026-11-27, b-9");
    check(
        "in 101 7391 / open / void sale",
        "open",
        "cart 2 opened, book 5, 2026-11-27, -",
    );
    refuse("in 101 7391 / open", "open", "A sale is open");
    refuse(MILK, "open", "A sale is open");
}

#[test]
fn scans_items_sold_by_the_piece() {
    check(MILK, "scan 4006381333931", "line 2: 1 milk at 1.99");
    check(
        MILK,
        "scan 4006381333931 x 100000",
        "line 2: 100000 milk at 1.99",
    );
}

#[test]
fn scans_weighed_items() {
    check(MILK, "scan 4011 x 2", "line 2: 2.000 kg bananas at 1.29");
    let refusal = refuse(MILK, "scan 4011", "bananas is sold by weight");

    assert_eq!(
        refusal,
        Refusal::WeightNeeded {
            scanned: "4011".to_owned(),
            description: "bananas".to_owned(),
            unit: Unit::Kilogram,
            price: Box::new(money::Money::from_minor(129, money::Currency::USD).into()),
            tare_grams: 0
        }
    );
}

#[test]
fn scans_scale_labels() {
    check(MILK, "scan 212345006788", "line 2: 1 ham at 6.78");
    refuse(MILK, "scan 2154321006789", "No item has the code");
}

#[test]
fn refuses_invalid_quantities() {
    for (when, message) in [
        ("scan 4006381333931 x 0", "is not a quantity"),
        ("scan 4006381333931 x -1", "is not a quantity"),
        ("scan 4006381333931 x 1.5", "whole number"),
        ("scan 4006381333931 x many", "not a quantity"),
        ("scan 4006381333931 x 100001", "is not a quantity"),
        ("scan 4011 x 0.4555", "finer than a gram"),
        ("scan gold x 3", "over the maximum amount for one line"),
        ("line 1 x 0", "is not a quantity"),
        ("line 1 x 0.5", "whole number"),
        ("line 2 x 3", "over the maximum amount for one line"),
    ] {
        let given = "in 101 7391 / scan 4006381333931 / scan gold x 2";
        let refusal = refuse(given, when, message);
        assert!(matches!(refusal, Refusal::BadQuantity { .. }), "{refusal}");
    }
}

#[test]
fn restricted_items_need_an_age_check() {
    let refusal = refuse(MILK, "scan 96385074", "the customer must be 21 or older");
    assert_eq!(
        refusal,
        Refusal::AgeCheck {
            scanned: "96385074".to_owned(),
            description: "wine".to_owned(),
            years: 21
        }
    );
    check(MILK, "age 21", "age 21 seen by 101");
    check(
        ADA,
        "age 18",
        "cart 1 opened, book 5, 2026-11-27, - / age 18 seen by 101",
    );
    let wine = "line 1: 1 wine at 12.00";
    check("in 101 7391 / age 30", "scan 96385074", wine);
    // Confirming a lower age later does not undo the earlier confirmation.
    check("in 101 7391 / age 21 / age 16", "scan 96385074", wine);
    refuse("in 101 7391 / age 18", "scan 96385074", "21 or older");
    // The confirmation applies to one sale only.
    refuse(
        "in 101 7391 / age 21 / void sale",
        "scan 96385074",
        "21 or older",
    );
}

#[test]
fn changing_a_line() {
    let voided = "in 101 7391 / scan 4006381333931 / void 1";
    for when in ["line 2 x 3", "void 2", "price 2 1.00", "void 0"] {
        refuse(MILK, when, "There is no line");
    }
    for when in ["line 1 x 3", "void 1"] {
        refuse(voided, when, "There is no line 1");
        refuse(ADA, when, "There is no open sale");
        refuse(PAYING, when, "Payment has started: 1.00 of 2.15 is paid");
    }
}

#[test]
fn overriding_a_price() {
    let supervisor = "in 102 7391 / scan 4006381333931";
    let manager = "in 103 7391 / scan 4006381333931";
    check(manager, "price 1 0", "line 1 now at 0.00 by 103: dented");
    for (price, message) in [
        ("-1", "is negative"),
        ("0.999", "decimal places"),
        ("cheap", "not an amount"),
        ("99999999999999999", "out of range"),
        ("999999999999.99", "over the maximum amount for one line"),
    ] {
        let refusal = refuse(supervisor, &format!("price 1 {price}"), message);
        assert!(matches!(refusal, Refusal::BadAmount { .. }), "{refusal}");
    }
    refuse("in 102 7391", "price 1 1.00", "There is no open sale");
    refuse(PAYING, "price 1 1.00", "Payment has started");
}

#[test]
fn setting_the_customer() {
    check(
        ADA,
        "customer 701",
        "cart 1 opened, book 5, 2026-11-27, - / customer 701, Basic",
    );
    refuse(PAYING, "customer 700", "Payment has started");
}

#[test]
fn paying_in_cash() {
    let exactly = "due 2.15 / cash 2.15 / receipt 3-000001, total 2.15, change 0.00";
    check(MILK, "cash 2.15", exactly);
    check(MILK, "cash 1", "due 2.15 / cash 1.00");
    check(PAYING, "cash 1", "cash 1.00");
    let rest = "cash 1.15 / receipt 3-000001, total 2.15, change 0.00";
    check(PAYING, "cash", rest);
    check(
        PAYING,
        "cash 5",
        "cash 5.00 / receipt 3-000001, total 2.15, change 3.85",
    );
    for (amount, message) in [
        ("0", "No amount was tendered"),
        ("-5", "is negative"),
        ("1.999", "decimal places"),
        ("much", "not an amount"),
        ("100000.01", "more cash than a drawer holds"),
    ] {
        for given in [MILK, PAYING] {
            let refusal = refuse(given, &format!("cash {amount}"), message);
            assert!(matches!(refusal, Refusal::BadAmount { .. }), "{refusal}");
        }
    }
    refuse(ADA, "cash", "There is no open sale");
    let all_void = "in 101 7391 / scan 4006381333931 / void 1";
    refuse(all_void, "cash 5", "nothing to pay for in this sale");
}

#[test]
fn completes_a_sale_with_a_zero_total() {
    let free = "in 102 7391 / scan yogurt / price 1 0";
    let done = "due 0.00 / cash 0.00 / receipt 3-000001, total 0.00, change 0.00";
    check(free, "cash", done);
    check(free, "cash 0", done);
}

#[test]
fn splits_a_total_above_the_cash_tender_limit() {
    let expensive = "in 101 7391 / scan yogurt x 100000 / scan bread x 40000";
    refuse(expensive, "cash", "more cash than a drawer holds");
    let mut lane = Lane::after(expensive);
    let receipt = lane.complete_sale("cash 100000 / cash 100000 / cash");
    assert_eq!(receipt.tenders.len(), 3);
    assert_eq!(receipt.change.minor(), 0);
}

#[test]
fn canceling_tenders() {
    refuse(ADA, "take back", "There is no open sale");
    let back = "in 101 7391 / scan 4006381333931 / cash 1 / take back";
    check(back, "scan yogurt", "line 2: 1 yogurt at 1.00");
    check(
        back,
        "cash 5",
        "due 2.15 / cash 5.00 / receipt 3-000001, total 2.15, change 2.85",
    );
}

#[test]
fn voiding_the_sale() {
    check(
        "in 101 7391 / open",
        "void sale",
        "cart void: left the shop",
    );
    refuse(ADA, "void sale", "There is no open sale");
}

#[test]
fn nothing_is_added_while_paying() {
    for when in ["scan 4011 x 1", "scan nothing", "age 21", "line 1 x 2"] {
        let refusal = refuse(PAYING, when, "Payment has started: 1.00 of 2.15 is paid");
        assert_matches!(refusal, Refusal::Paying { .. });
    }
    refuse(PAYING, "open", "A sale is open");
    refuse(PAYING, "out", "A sale is open");
}

#[test]
fn limits_the_number_of_lines_in_a_cart() {
    let mut lane = Lane::after("in 101 7391 / open");
    for _ in 0..CART_LINES_MAX {
        lane.run("scan yogurt");
    }
    // Voided lines count toward the limit, because their numbers are not reused.
    lane.run("void 1");
    let lines = CART_LINES_MAX;
    lane.assert_refuses("scan yogurt", Refusal::CartFull { lines });
    lane.run("cash 2000");
    lane.run("scan yogurt");
}

#[test]
fn a_cart_keeps_the_prices_of_its_first_scan() {
    let mut lane = Lane::new();
    lane.reference.version = BookVersion(4);
    lane.run("in 101 7391 / open");
    // The price changes while the cart is open.
    lane.reference.version = BookVersion(5);
    assert_eq!(
        lane.events_of("scan bread").last().unwrap(),
        "line 1: 1 bread at 2.80"
    );
    lane.run("cash");
    assert_eq!(lane.receipt().book, BookVersion(4));
    assert_eq!(
        lane.events_of("scan bread").last().unwrap(),
        "line 1: 1 bread at 3.00"
    );
}

#[test]
fn numbers_receipts_and_carts_sequentially() {
    let mut lane = Lane::after("in 101 7391");
    for number in 1..=3 {
        let receipt = lane.complete_sale("scan yogurt / void sale / scan yogurt / cash");
        assert_eq!(receipt.id, format!("3-{number:06}"));
        assert_eq!(receipt.cart.number, 2 * number);
    }
    assert_eq!((lane.register.carts, lane.register.receipts), (6, 3));
}

#[test]
fn receipt_records_the_sale_details() {
    let mut lane =
        Lane::after("in 102 7391 / open b-9 / customer 700 / scan yogurt / scan 4011 x 1");
    let receipt = lane.complete_sale("void 1 / price 2 1.00 / cash 5");
    assert_eq!(receipt.store_name, "Corner shop");
    assert_eq!(receipt.lane_name, "Lane 3");
    assert_eq!(
        (receipt.cashier.0.as_str(), receipt.cashier_name.as_str()),
        ("102", "Barbara")
    );
    assert_eq!(receipt.customer, Some("700".into()));
    assert_eq!(receipt.reference.as_deref(), Some("b-9"));
    assert_eq!(receipt.day.to_string(), "2026-11-27");
    assert_eq!(receipt.lines.len(), 1, "voided lines are left out");
    let line = &receipt.lines[0];
    assert_eq!(
        (line.number, line.selling_price().ceiling.minor()),
        (2, 100)
    );
    assert_eq!(line.price_override.as_ref().unwrap().reason, "dented");
    assert!(receipt.opened_at < receipt.priced_at);
}

#[test]
fn truncates_long_text() {
    let long = "é".repeat(150);
    let opened = format!("cart 1 opened, book 5, 2026-11-27, {}", "é".repeat(100));
    check(ADA, &format!("open {long}"), &opened);
}

#[test]
fn scans_unusual_gs1_codes() {
    check(
        MILK,
        "scan https://id.gs1.org/01/4006381333931/10/L8",
        "line 2: 1 milk at 1.99",
    );
    refuse(ADA, "scan (01)04006381333932", "check digit");
    refuse(
        ADA,
        "scan (255)9501101021518123",
        "does not match any promotion",
    );
    // An embedded weight is ignored for items sold by the piece.
    check(
        MILK,
        "scan (01)04006381333931(3103)000455",
        "line 2: 1 milk at 1.99",
    );
}

#[test]
fn line_records_the_data_in_its_barcode() {
    let lane = Lane::after("in 101 7391 / scan (01)04006381333931(10)L8(21)S1(15)261130");
    let marks = &lane.cart().lines[0].detail.marks;
    assert_eq!(marks.lot.as_deref(), Some("L8"));
    assert_eq!(marks.serial.as_deref(), Some("S1"));
    assert_eq!(marks.best_before.as_deref(), Some("2026-11-30"));
}

#[test]
fn every_kind_of_expiration_date_is_enforced() {
    // It is 05:00 on 2026-11-27.
    for (code, is_expired) in [
        ("(01)04006381333931(7003)2611201200", true),
        ("(01)04006381333931(7003)2611270459", true),
        ("(01)04006381333931(7003)2611270500", false),
        ("(01)04006381333931(7003)2611280000", false),
        ("(01)04006381333931(17)261127", false),
        ("(01)04006381333931(17)261127(7003)2611270400", true),
        ("(01)04006381333931(17)261126(7003)2612010000", true),
        ("010400638133393170032611201200", true),
        // The scanner lost the separator after the lot or the time.
        ("010400638133393110AB70032611201200", true),
        ("01040063813339317003261120120010AB", true),
    ] {
        let result = Lane::after("in 101 7391").submit(&format!("scan {code}"));
        if is_expired {
            assert!(
                matches!(result, Err(Refusal::Expired { .. })),
                "{code}: {result:?}"
            );
        } else {
            assert!(result.is_ok(), "{code}: {result:?}");
        }
    }

    let mut lane = Lane::after("in 101 7391");
    lane.reference.settings.past_best_before = catalog::PastBestBefore::Refuse;
    let past_sell_by = lane.submit("scan (01)04006381333931(15)261201(16)261126");
    testkit::assert_refused!(past_sell_by, PastBestBefore);
}

#[test]
fn a_shipment_states_the_senders_minimum_age_and_barcodes() {
    for (code, expected) in [("96385074", Some(21)), ("pen", None)] {
        let lane = Lane::after(&format!("in 103 7391 / stock ship {code} x 1 north"));

        let Some(Event::Stock(model::StockEvent::TransferRecorded { transfer, .. })) =
            lane.journal.last()
        else {
            panic!("{code} was not shipped");
        };
        let line = &transfer.shipped_lines()[0];
        assert_eq!(line.age_min, expected);
        assert!(line.description.is_some());
        if let Ok(barcode @ catalog::ItemCode::Gtin(_)) = catalog::ItemCode::parse(code) {
            assert!(line.barcodes.contains(&barcode));
        }
    }
}

#[test]
fn recalled_goods_are_not_shipped_alone_or_in_a_kit() {
    for code in ["soup", "bad-kit"] {
        let mut lane = Lane::after("in 103 7391");
        testkit::assert_refused!(
            lane.submit(&format!("stock ship {code} x 1 north")),
            Recalled
        );
    }
}
