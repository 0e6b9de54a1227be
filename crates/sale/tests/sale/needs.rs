//! What a command needs that the store does not know: fetched, and the command decided again; or not to be had, and
//! refused, or done without.

use money::{Quantity, Unit};
use sale::{CartId, Need, ReturnedGoods, SoldReceipt};

use crate::shop::{HeadOffice, LANE, Lane};

/// The third line is a book for 10.70.
const SOLD: &str = "in 102 1111 / scan yogurt x 3 / scan 036000291452 x 2 / scan book / cash";
/// What the barcode of another store's receipt says. This store has a receipt of the same number.
const OTHERS: &str = "3-000001-K7QG";

/// Head office, which knows that receipt and holds a book of it.
fn head_office() -> HeadOffice {
    let mut sold = SoldReceipt::new(
        Lane::after(SOLD).shared.receipts["3-000001"]
            .receipt
            .clone(),
    );
    sold.is_others = true;
    sold.receipt.detail.store = "K7QG".to_owned();
    sold.receipt.store_name = "Harbour Street Market".to_owned();
    HeadOffice {
        receipts: [(OTHERS.to_owned(), sold)].into(),
        left_milli: 1000,
    }
}

#[test]
fn a_command_says_what_it_needs() {
    let receipt = |code: &str| Need::Receipt(code.to_owned());
    let hold = |code: &str, number, milli| Need::HoldReturn {
        cart: CartId { lane: LANE, number },
        goods: vec![ReturnedGoods {
            receipt: code.to_owned(),
            line: 3,
            milli,
        }],
    };
    let check = |before: &str, text: &str, expected: &[Need]| {
        let mut lane = Lane::after(&format!("{SOLD} / {before}"));
        lane.fetched.clear();
        // Head office cannot be reached, and nothing is on the scale: most of this is refused.
        let _ = lane.submit(text);
        assert_eq!(lane.fetched, expected, "{before} / {text}");
    };
    check("", "scan 4006381333931", &[]);
    check("", "scan 4011", &[Need::Weight]);
    check("", "scan 4011 x 0.5", &[]);
    check("", "scan 1-000042-K7QF", &[]);
    check("", "scan 1-000042-k7qg", &[receipt("1-000042-K7QG")]);
    let own = "3-000001-K7QF";
    let back = [receipt(own), hold(own, 2, i64::MAX)];
    check("", "return 3-000001 3", &back);
    check("scan book", "return 3-000001 3", &back);
    // What is refused reserves nothing.
    check("", "return 3-000001 3 x 2", &[receipt(own)]);
    check("", &format!("return {OTHERS} 3"), &[receipt(OTHERS)]);
    check("", "return milk 3", &[]);
    let void = "void receipt 3-000001 wrong sale";
    let goods = |line| ReturnedGoods {
        receipt: own.to_owned(),
        line,
        milli: i64::MAX,
    };
    let all = Need::HoldReturn {
        cart: CartId {
            lane: LANE,
            number: 2,
        },
        goods: [1, 2, 3].map(goods).into(),
    };
    check("", void, &[receipt(own), all]);
    check("scan book", "cash", &[]);
    check(
        "return 3-000001 3",
        "cash",
        &[hold("3-000001-K7QF", 2, 1000)],
    );
    check("train / return 3-000001 3", "cash", &[]);
    check("scan book", "with credit C1-000042", &[]);
    check("scan book", "with credit C1-000042-K7QF", &[]);
    let credit = format!("with credit C{OTHERS}");
    check("scan book", &credit, &[receipt(OTHERS)]);
}

#[test]
fn what_is_needed_is_fetched_or_the_command_refused() {
    // What comes of the last command where everything can be fetched, and where nothing can.
    let check = |commands: &str, fetched: &str, not_to_be_had: &str| {
        let said = [true, false].map(|is_there| {
            let mut lane = Lane::after(SOLD);
            if is_there {
                lane.on_scale = Some(Quantity::thousandths(455, Unit::Kilogram));
                lane.head_office = Some(head_office());
            }
            let done = commands.split(" / ").map(|text| lane.submit(text));
            match done.last().expect("there are commands") {
                Ok(events) => events
                    .iter()
                    .map(testkit::words::show)
                    .collect::<Vec<_>>()
                    .join(" / "),
                Err(refusal) => refusal.to_string(),
            }
        });
        for (said, expected) in said.iter().zip([fetched, not_to_be_had]) {
            assert!(said.contains(expected), "{commands}: {said}");
        }
    };
    check("scan 4011", "0.455 kg", "bananas is sold by weight");
    let unknown = format!("Receipt {OTHERS} is from another store.");
    let scanned = format!("That is receipt {OTHERS}.");
    check("scan 3R1K7QG00000000", &scanned, &unknown);
    check(&format!("return {OTHERS} 3"), "book", &unknown);
    // This store's own goods are taken back in any case.
    check(
        "return 3-000001 3 / cash",
        "receipt 3-000002",
        "receipt 3-000002",
    );
    let credit = format!("scan book / with credit C{OTHERS}");
    check(&credit, "Harbour Street Market", "another store: K7QG");
}

#[test]
fn goods_that_head_office_does_not_hold_are_not_paid_back() {
    let mut lane = Lane::after(SOLD);
    lane.head_office = Some(HeadOffice {
        left_milli: 0,
        ..head_office()
    });
    lane.all(&format!("return {OTHERS} 3"));
    let refusal = lane.submit("cash").unwrap_err().to_string();
    assert!(
        refusal.contains("0 of it can still be returned"),
        "{refusal}"
    );
    // It is asked anew with each try: the other sale may have been given up.
    lane.head_office = Some(head_office());
    lane.all("cash");
}
