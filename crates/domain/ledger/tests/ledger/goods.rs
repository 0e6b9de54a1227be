//! Tests for returns without a receipt, stock movements and training mode.

use catalog::{Record, Reference};
use itertools::Itertools;
use ledger::{ExceptionKind, Fact};
use model::{
    BusinessDay, Event, Fund, FundOrigin, LimitedResource, Line, Receipt, ReturnBasis,
    ReturnOrigin, Returner, StockEvent, StockOperation, TrainingEvent, UnreceiptedReturn,
    unverified_key,
};
use money::Money;

use crate::common::{ingest_each, settings};
use crate::fixtures::{
    DAY, TestStore, business_day, cart_id, completed_fact, fixed_time, item, line, line_total,
    moved_milli, one_lane, receipt, register_fact, two_lanes, usd,
};
use crate::samples::completed;

/// Builds a line that refunds one milk without a receipt.
fn unreceipted_line(from: Returner, amount: Money) -> Line {
    let mut line = line(1, "milk", 1000, amount);
    line.detail.returned = Some(Box::new(ReturnOrigin {
        basis: ReturnBasis::Unreceipted(UnreceiptedReturn {
            from,
            is_over_limit: false,
            by: "103".into(),
        }),
        funding: Default::default(),
        cost: line_total(1, -amount),
        reason: "sour".to_owned(),
        restock: true,
        gift: false,
    }));
    line
}

fn document() -> Returner {
    Returner::Document {
        note: "passport C01X0006H".to_owned(),
    }
}

pub fn customer_returner() -> Returner {
    Returner::Customer {
        customer: "700".into(),
    }
}

/// Returns a receipt on lane `a` that refunds `minor` without an original receipt.
pub fn unreceipted_return(number: u64, day: &str, from: Returner, minor: i64) -> Receipt {
    let mut receipt = receipt(cart_id('a', number), day, &[]);
    receipt.lines = vec![unreceipted_line(from, usd(minor))];
    receipt
}

#[test]
fn counts_returns_without_a_receipt_by_person_and_day() {
    let (mut store, mut a, mut b) = two_lanes();
    ingest_each(
        &mut store,
        [
            a.complete(unreceipted_return(1, DAY, customer_returner(), 4000)),
            b.complete(unreceipted_return(2, DAY, customer_returner(), 2000)),
            b.complete(unreceipted_return(
                3,
                "2026-11-28",
                customer_returner(),
                3000,
            )),
            b.complete(unreceipted_return(4, DAY, document(), 500)),
        ],
    );
    let check = |day: &str, from: Returner, expected: i64| {
        let day = day.parse::<BusinessDay>().unwrap();
        let sum = store.view().daily_total_minor(&day, &from.key());
        assert_eq!(sum.unwrap(), expected, "{day} {from:?}");
    };
    check(DAY, customer_returner(), 6000);
    check("2026-11-28", customer_returner(), 3000);
    check(DAY, document(), 500);
    let other_writing = Returner::Document {
        note: "PASSPORT c01x-0006h".to_owned(),
    };
    check(DAY, other_writing, 500);
    assert_eq!(store.exceptions(), []);
    // These returns refer to no receipt, and the items are restocked.
    assert_eq!(store.view().receipt("").unwrap(), None);
    let stock = moved_milli(&store.view(), "milk");
    assert_eq!(stock, 4000);
}

#[test]
fn counts_unverified_value_by_cashier_and_day_across_lanes() {
    let bottles = |number, day, cashier: &str, minor| {
        let mut receipt = unreceipted_return(number, day, Returner::BottleReturn, minor);
        let returned = receipt.lines[0].detail.returned.as_mut().unwrap();
        returned.funding.funds = vec![Fund::new(FundOrigin::BottleReturn, minor)];
        receipt.cashier = cashier.into();
        receipt
    };
    let (mut store, mut a, mut b) = two_lanes();
    ingest_each(
        &mut store,
        [
            a.complete(bottles(1, DAY, "101", 2500)),
            b.complete(bottles(2, DAY, "101", 500)),
            b.complete(bottles(3, DAY, "102", 70)),
            b.complete(bottles(4, "2026-11-28", "101", 9)),
        ],
    );

    let key = unverified_key(&"101".into());
    assert_eq!(
        store
            .view()
            .daily_total_minor(&business_day(), &key)
            .unwrap(),
        3000
    );
}

#[test]
fn finds_a_departments_items_beyond_the_first_page() {
    let (mut store, _) = one_lane();
    let items = (0..1002).map(|number| {
        let mut item = item(&format!("item-{number:04}"), 100, &[]);
        item.department = if number % 1001 == 0 { "wine" } else { "dairy" }.into();
        Record::Item(item)
    });
    for records in Vec::from_iter(items).chunks(200) {
        store.change_records(records.to_vec());
    }

    let found = Reference::department_items(&store.view(), &"wine".into());
    assert_eq!(
        Vec::from_iter(found.iter().map(|item| &item.id.0)),
        ["item-0000", "item-1001"]
    );
}

#[test]
fn exceeding_the_daily_return_limit_raises_one_exception() {
    let (mut store, mut a, mut b) = two_lanes();
    store.change_records(vec![settings(|it| {
        it.unreceipted_returns.day_max_minor = Some(5000)
    })]);
    // The two lanes are partitioned from each other.
    ingest_each(
        &mut store,
        [
            a.complete(unreceipted_return(1, DAY, customer_returner(), 5000)),
            b.complete(unreceipted_return(2, DAY, customer_returner(), 1)),
            b.complete(unreceipted_return(3, DAY, customer_returner(), 1)),
        ],
    );
    store.assert_raised(ExceptionKind::ReturnedOverLimit, 'b', 1);
    let message = store.first_exception_message();
    let words = "50.01 was refunded without a receipt to customer/700 on 2026-11-27, over the limit of 50.00";
    assert!(message.starts_with(words), "{message}");
}

fn stock_moved(operation: StockOperation, milli: i64, lot: Option<&str>) -> Fact {
    register_fact(Event::Stock(StockEvent::StockMoved {
        item: "milk".into(),
        code: "4006381333931".to_owned(),
        operation,
        milli,
        before_milli: Some(2000),
        booked: None,
        cost: None,
        lot: lot.map(str::to_owned),
        by: "102".into(),
        at: fixed_time(),
    }))
}

#[test]
fn stock_movements_commute() {
    let movements = [
        stock_moved(
            StockOperation::Receive {
                reference: Some("D-1".to_owned()),
            },
            10_000,
            None,
        ),
        stock_moved(
            StockOperation::Adjust {
                reason: "north".to_owned(),
            },
            -500,
            None,
        ),
    ];
    for order in movements.into_iter().permutations(2) {
        let (mut store, mut a) = one_lane();
        assert_eq!(
            store.view().tracked_stock_milli(&"milk".into()).unwrap(),
            None
        );
        for fact in order {
            store.ingest_fact(&mut a, fact);
        }
        store.ingest(&[a.sell(DAY, &[("milk", 1000, 99)])]);
        assert_eq!(store.exceptions(), []);
        let page = store.view().stock_after(None, 10).unwrap();
        assert_eq!(page.len(), 1);
        assert_eq!(
            store.view().stock_after(Some(&"milk".into()), 10).unwrap(),
            []
        );
        assert_eq!(page[0].1.milli, Some(8500));
    }
}

/// Returns the events of a training session with one sale.
fn training() -> [TrainingEvent; 3] {
    let by = || "102".into();
    let at = fixed_time();
    let mut receipt = receipt(cart_id('a', 1), DAY, &[("milk", 1000, 99)]);
    receipt.id = "T1-000001".into();
    receipt.detail.training = true;
    let event = Box::new(completed(receipt));

    [
        TrainingEvent::TrainingStarted { by: by(), at },
        TrainingEvent::Training { event },
        TrainingEvent::TrainingEnded { by: by(), at },
    ]
}

#[test]
fn training_does_not_change_the_ledger() {
    let (mut store, mut a) = one_lane();
    store.ingest(&[a.sell(DAY, &[("milk", 1000, 99)])]);
    let summary = |store: &TestStore| {
        let view = store.view();
        (
            view.daily_totals().unwrap(),
            view.tallies(&business_day()).unwrap(),
            view.stock_after(None, 10).unwrap(),
            view.receipt("T1-000001").unwrap(),
            store.exceptions(),
        )
    };
    let before = summary(&store);
    for event in training() {
        store.ingest_event(&mut a, Event::Training(event));
    }
    assert_eq!(summary(&store), before);
    assert_eq!(store.view().entry_count().unwrap(), 4);
}

#[test]
fn tracks_stock_by_lot_for_lot_tracked_items() {
    let (mut store, mut a, mut b) = two_lanes();
    let received = |lot, milli| {
        stock_moved(
            StockOperation::Receive { reference: None },
            milli,
            Some(lot),
        )
    };
    let sold = |number: u64, lot: &str, milli, by_lot| {
        let mut receipt = receipt(cart_id('b', number), DAY, &[("milk", milli, 99)]);
        receipt.lines[0].detail.marks.lot = Some(lot.to_owned());
        receipt.lines[0].detail.by_lot = by_lot;
        completed_fact(receipt)
    };
    ingest_each(
        &mut store,
        [
            a.write(received("L1", 5000)),
            a.write(received("L2", 3000)),
            b.write(sold(1, "L1", 2000, true)),
            b.write(sold(2, "L2", 3000, true)),
            b.write(sold(3, "L3", 1000, true)),
            b.write(sold(4, "L1", 1000, false)),
        ],
    );
    let view = store.view();
    let lots = view.lots(&"milk".into(), 10).unwrap();
    let expected = [("L1".to_owned(), 3000), ("L3".to_owned(), -1000)];
    assert_eq!(lots, expected.into());
    assert_eq!(view.lots(&"mil".into(), 10).unwrap(), [].into());
    assert_eq!(view.stock_milli(&"milk".into()).unwrap(), 1000);
}

#[test]
fn a_serial_number_returned_without_a_receipt_is_restocked_once() {
    let (mut store, mut a) = one_lane();
    let mut back = unreceipted_return(1, DAY, document(), 100);
    back.lines[0].detail.marks.serial = Some("u1".to_owned());
    let piece = LimitedResource::Serial {
        item: "milk".into(),
        serial: "U1".to_owned(),
    };
    let is_back = |store: &TestStore, receipt| {
        sale::StoreQueries::is_serial_returned(&store.view(), &piece, receipt)
    };
    assert!(!is_back(&store, None));
    store.ingest_receipt(&mut a, back);
    assert!(is_back(&store, None));
    assert_eq!(store.view().supply(&piece).unwrap(), 1);
    // Once the unit is sold again, it can only be returned with the new receipt.
    let mut sold = receipt(cart_id('a', 2), DAY, &[("milk", 1000, 100)]);
    sold.lines[0].detail.marks.serial = Some("U1".to_owned());
    store.ingest_receipt(&mut a, sold);
    assert!(is_back(&store, Some("1-000000")) && !is_back(&store, Some("1-000002")));
}
