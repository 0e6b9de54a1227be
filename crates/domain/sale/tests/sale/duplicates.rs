//! Tests of voiding a duplicate receipt, which moves no money.

use std::assert_matches;

use model::{CardEvent, CartEvent, DuplicateReceipt, Event, Refusal, Tender};
use sale::void_duplicate;
use testkit::assert_refused;

use crate::fixture::Lane;

/// The unpaid tenders and the missing cash of a [`DuplicateReceipt`].
type Unpaid<'a> = (&'a [u32], i64);

fn void_second(
    lane: &Lane,
    (unpaid, missing_cash_minor): Unpaid<'_>,
) -> Result<Vec<Event>, Refusal> {
    let second = DuplicateReceipt {
        receipt: "3-000001".into(),
        first: "1-000007".into(),
        unpaid: unpaid.to_vec(),
        missing_cash_minor,
    };
    void_duplicate(&lane.register, &second, &lane.context())
}

#[test]
fn reverses_shared_tenders_and_credits_the_rest() {
    // The book costs 10.70.
    let cases: [(&str, Unpaid<'_>, i64); 9] = [
        ("with card / terminal approves", (&[1], 0), 0),
        ("with card / terminal approves", (&[], 0), 0),
        ("with card 4 / terminal approves / cash", (&[], 0), 670),
        ("cash 4 / cash 20", (&[], 400), 670),
        ("with card / terminal gives 20", (&[], 0), 1070),
        ("with card / terminal gives 20", (&[1], 0), 0),
        ("cash 20", (&[], 400), 670),
        ("with card 4 / terminal approves / cash", (&[1], 0), 670),
        (
            "cash 1 / with check 77 4 / with card / terminal approves",
            (&[2, 3], 100),
            0,
        ),
    ];
    for (paid, unpaid, credited) in cases {
        let mut lane = Lane::after(&format!("in 103 7391 / drawer 100 / scan book / {paid}"));
        let drawer = lane.register.contents.cash_minor;
        let events = void_second(&lane, unpaid).unwrap();
        let moves_money = |event: &Event| {
            matches!(
                event,
                Event::Cart(CartEvent::Tendered { .. })
                    | Event::Card(CardEvent::CardRequested { .. })
            )
        };
        assert!(!events.iter().any(moves_money), "{paid}");
        lane.append(events);

        let report = &lane.register.period;
        assert_eq!(lane.register.contents.cash_minor, drawer, "{paid}");
        assert_eq!(
            (report.receipts.amount, report.expected_cash_minor()),
            (0, drawer),
            "{paid}"
        );
        let tenders = lane.receipt().tenders.iter();
        let notes = tenders.filter(|tender| matches!(tender, Tender::StoreCredit { .. }));
        assert_eq!(
            notes.map(|note| -note.amount().minor()).sum::<i64>(),
            credited,
            "{paid}"
        );
        let again = void_second(&lane, unpaid);
        assert!(
            matches!(again, Err(Refusal::ReceiptVoided { .. })),
            "{paid}"
        );
    }
}

#[test]
fn a_lane_without_a_terminal_gives_credit_for_a_charge() {
    let mut lane = Lane::after("in 103 7391 / scan book / with card / terminal approves");
    lane.terminal = None;

    let events = void_second(&lane, (&[], 0)).unwrap();
    lane.append(events);
    assert_matches!(lane.receipt().tenders[..], [Tender::StoreCredit { .. }]);
}

#[test]
fn refuses_during_a_sale_or_after_a_return() {
    let after = |more: &str| {
        let lane = Lane::after(&format!("in 103 7391 / scan book / cash / {more}"));
        void_second(&lane, (&[], 0))
    };
    assert_eq!(after("scan book"), Err(Refusal::SaleOpen));
    assert_refused!(after("return 3-000001 1 / cash"), NotVoidable);
}
