//! Tests for business days, report tallies and suspended sales.

use ledger::{ExceptionKind, Fact};
use model::{
    BusinessDay, Cart, CashPlace, DrawerEvent, Event, LaneAtClose, LaneDayStatus, SaleEvent,
};

use crate::common::raised_count;
use crate::fixtures::{
    DAY, TestStore, business_day, cart_id, fixed_time, lane, register_fact, two_lanes, usd,
};

pub fn cart(letter: char) -> Cart {
    Cart::new(
        cart_id(letter, 1),
        catalog::BookVersion(1),
        business_day(),
        fixed_time(),
    )
}

pub fn suspended_fact(letter: char) -> Fact {
    register_fact(Event::Sale(SaleEvent::Suspended {
        ticket: "S1-1".to_owned(),
        open: Box::new(cart(letter)),
        by: "101".into(),
        at: fixed_time(),
    }))
}

pub fn resumed_fact(letter: char) -> Fact {
    register_fact(Event::Sale(SaleEvent::Resumed {
        from: None,
        ticket: "S1-1".to_owned(),
        open: Box::new(cart(letter)),
        by: "101".into(),
        at: fixed_time(),
    }))
}

#[test]
fn a_suspended_sale_is_available_until_it_is_resumed() {
    let (mut store, mut a, mut b) = two_lanes();
    store.ingest_fact(&mut a, suspended_fact('a'));
    let known = store.view().suspended_record("S1-1").unwrap().unwrap();
    assert_eq!(known.open, Some(cart('a')));
    store.ingest_fact(&mut b, resumed_fact('a'));
    let known = store.view().suspended_record("S1-1").unwrap().unwrap();
    assert_eq!((known.open, known.resumed_on), (None, Some(lane('b'))));
    assert_eq!(store.exceptions(), []);
}

#[test]
fn a_sale_resumed_before_its_suspension_arrives_stays_resumed() {
    let (mut store, mut a, mut b) = two_lanes();
    store.ingest_fact(&mut b, resumed_fact('a'));
    store.ingest_fact(&mut a, suspended_fact('a'));
    let known = store.view().suspended_record("S1-1").unwrap().unwrap();
    assert_eq!((known.open, known.resumed_on), (None, Some(lane('b'))));
}

#[test]
fn resuming_a_sale_on_two_lanes_raises_an_exception() {
    let (mut store, mut a, mut b) = two_lanes();
    store.ingest(&[a.write(suspended_fact('a')), b.write(resumed_fact('a'))]);
    store.ingest_fact(&mut a, resumed_fact('a'));
    store.assert_raised(ExceptionKind::ResumedTwice, 'a', 2);
}

#[test]
fn tracks_days_and_tallies_per_lane() {
    let (mut store, mut a, mut b) = two_lanes();
    let day = "2026-11-26".parse::<BusinessDay>().unwrap();
    let by = || "103".into();
    a.write(drawer_fact(DrawerEvent::DayOpened {
        day,
        by: by(),
        at: fixed_time(),
    }));
    a.write(drawer_fact(DrawerEvent::DrawerOpened {
        expected: None,
        used_since_ms: None,
        float: usd(10_000),
        day,
        by: by(),
        at: fixed_time(),
    }));
    a.write(drawer_fact(DrawerEvent::CashMoved {
        from: CashPlace::Drawer,
        to: CashPlace::Safe,
        amount: usd(2_000),
        reason: String::new(),
        day,
        by: by(),
        at: fixed_time(),
    }));
    a.sell("2026-11-26", &[("milk", 1000, 199)]);
    store.ingest(&a.entries);
    // A lane with no open business day uses the calendar date.
    b.write(drawer_fact(DrawerEvent::NoSale {
        reason: "change".to_owned(),
        by: by(),
        at: fixed_time(),
    }));
    store.ingest(&b.entries);
    let tallies = store.view().tallies(&day).unwrap();
    assert_eq!(tallies.len(), 1);
    assert_eq!(tallies[0].0, lane('a'));
    assert_eq!(tallies[0].1.expected_cash_minor(), 10_000 - 2_000 + 199);
    let tallies = store.view().tallies(&business_day()).unwrap();
    assert_eq!(tallies.len(), 1);
    assert_eq!((tallies[0].0, tallies[0].1.no_sales), (lane('b'), 1));

    let state = store.view().lane_day(lane('a')).unwrap();
    assert_eq!((state.open, state.closed), (Some(day), None));
    store.ingest_fact(&mut a, day_closed(day, 1));
    let state = store.view().lane_day(lane('a')).unwrap();
    assert_eq!((state.open, state.closed), (None, Some(day)));
}

pub fn missing_lane() -> Vec<LaneAtClose> {
    vec![LaneAtClose {
        number: 2,
        name: "Lane 2".to_owned(),
        status: LaneDayStatus::Missing,
        totals: None,
    }]
}

pub fn store_closed_fact(by: &str, lanes: Vec<LaneAtClose>) -> Fact {
    drawer_fact(DrawerEvent::StoreClosed {
        books: None,
        day: business_day(),
        lanes,
        unreplicated_receipts: 0,
        by: by.into(),
        at: fixed_time(),
    })
}

#[test]
fn late_receipts_are_reported_and_leave_the_z_report_unchanged() {
    let (mut store, mut a, mut b) = two_lanes();
    let day = business_day();
    let known = |store: &TestStore| store.view().store_day(&day).unwrap();
    store.ingest(&[a.sell(DAY, &[("milk", 1000, 199)])]);
    assert_eq!(known(&store), None);
    let lanes = store.view().lanes_at_close(&day, |_| true).unwrap();
    // Lane a sells again, and the store applies that receipt before the close, which does not include it.
    let sold = a.sell(DAY, &[("milk", 3000, 597)]);
    let closed = a.write(store_closed_fact("103", lanes.clone()));
    store.ingest(&[sold, closed]);
    assert_eq!(known(&store).unwrap().closed_on, lane('a'));
    // Lane b was unreachable when the day was closed, and another manager closed the same day on that lane.
    let sold = [
        b.sell(DAY, &[("milk", 2000, 398)]),
        b.write(store_closed_fact("104", missing_lane())),
    ];
    store.ingest(&sold);
    store.ingest(&[b.sell("2026-11-28", &[("milk", 1000, 199)])]);
    let closed = known(&store).unwrap();
    assert_eq!(closed.by.0, "103");
    assert_eq!(
        store.view().valid_closes().unwrap(),
        [(day, lane('a'))].into()
    );
    assert_eq!(closed.lanes, lanes);
    assert_eq!(closed.totals_of(1).unwrap().receipts.amount, 199);
    let tallies = store.view().tallies(&day).unwrap();
    let receipts = tallies.iter().map(|(_, tally)| tally.receipts.count);
    itertools::assert_equal(receipts, [2, 1]);
    let late = (1..)
        .zip(&tallies)
        .map(|(number, (_, tally))| closed.late_receipts(number, tally).unwrap());
    assert_eq!(
        Vec::from_iter(late.map(|sum| (sum.count, sum.amount))),
        [(1, 597), (1, 398)]
    );
    // There is one exception for each lane's late receipts, and one for the second close.
    assert_eq!(raised_count(&store, ExceptionKind::LateReceipts), 2);
    assert_eq!(raised_count(&store, ExceptionKind::ClosedTwice), 1);
}

#[test]
fn a_lane_is_open_from_its_first_sale_until_it_closes_the_day() {
    let (mut store, mut a, _) = two_lanes();
    let day = business_day();
    let statuses = |store: &TestStore| {
        let lanes = store.view().lanes_at_close(&day, |_| true).unwrap();
        Vec::from_iter(lanes.iter().map(|lane| lane.status))
    };
    store.ingest(&[a.sell(DAY, &[("milk", 1000, 199)])]);
    assert_eq!(
        statuses(&store),
        [LaneDayStatus::Open, LaneDayStatus::Closed]
    );
    store.ingest_fact(&mut a, day_closed(day, 0));
    assert_eq!(statuses(&store), [LaneDayStatus::Closed; 2]);
}

fn day_closed(day: BusinessDay, unreplicated_receipts: u64) -> Fact {
    drawer_fact(DrawerEvent::DayClosed {
        day,
        unreplicated_receipts,
        by: "103".into(),
        at: fixed_time(),
    })
}

fn drawer_fact(event: DrawerEvent) -> Fact {
    register_fact(Event::Drawer(event))
}
