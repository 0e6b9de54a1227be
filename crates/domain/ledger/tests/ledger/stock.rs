//! Tests of counts, costs and transfers.

mod merged;
mod ordering;
mod shelf;
mod values;

use ledger::{
    Edit, ExceptionKind, Fact, Hlc, LaneId, StockNews, StoreId, WorksheetLine, WorksheetRow,
};
use model::{
    CartId, ChainStore, Event, LocalTime, ShelfCount, StockDayTotals, StockEvent, StockOperation,
    StockTransfer, StockTransferLine, StockTransferStep,
};
use money::{Currency, Quantity, UnitCost};

use crate::common::{change_fact, open_kinds, stock_record};
use crate::fixtures::{
    DAY, Journal, STORE, TestStore, business_day, completed_fact, fixed_time, receipt,
    register_fact, two_lanes,
};

pub const NORTH: StoreId = StoreId([0x4e; 16]);
const MINUTE_MS: u64 = 60_000;

pub fn cost(text: &str) -> UnitCost {
    UnitCost::parse(text, Currency::USD).unwrap()
}

pub fn counted(
    item: &str,
    lot: Option<&str>,
    milli: i64,
    seen: Vec<(LaneId, u64)>,
    at: LocalTime,
) -> Event {
    Event::Stock(StockEvent::StockCounted {
        item: item.into(),
        code: item.to_owned(),
        lot: lot.map(str::to_owned),
        count: ShelfCount {
            milli,
            seen,
            ..ShelfCount::default()
        },
        before_milli: None,
        by: "102".into(),
        at,
    })
}

fn step(units: i64, cost: Option<UnitCost>) -> Option<StockTransferStep> {
    let lines = vec![StockTransferLine {
        item: "milk".into(),
        lot: None,
        quantity: Quantity::each(units),
        cost,
        age_min: None,
        barcodes: Vec::new(),
        description: None,
    }];
    Some(StockTransferStep { at_ms: 1, lines })
}

/// Returns a shipment of ten units of milk that cost 0.50 each.
pub fn shipment(from: StoreId, to: StoreId) -> StockTransfer {
    let [from, to] = [from, to].map(|store| ChainStore {
        store,
        name: store.short(),
    });
    StockTransfer {
        shipped: step(10, Some(cost("0.50"))),
        ..StockTransfer::new("T-1".to_owned(), from, to)
    }
}

pub fn recorded(transfer: StockTransfer) -> Event {
    Event::Stock(StockEvent::TransferRecorded {
        transfer: Box::new(transfer),
        is_new: false,
        currency: money::Currency::USD,
        by: "102".into(),
        at: fixed_time(),
    })
}

pub fn printed_label() -> ledger::PrintedLabel {
    let price = |minor| money::Money::from_minor(minor, Currency::USD);
    let label = catalog::ShelfLabel {
        item: "milk".into(),
        category: catalog::Category::parse("dairy"),
        price: price(249).into(),
        unit: money::Unit::Each,
        contents: catalog::NetQuantity::parse("1 l"),
        deposit: Some(price(10)),
        sale: Some(catalog::LabelSale {
            price: price(199),
            last_day: Some(DAY.to_owned()),
            promotions: vec!["flyer".to_owned()],
        }),
    };
    ledger::PrintedLabel {
        code: label.code(0),
        label,
        day: business_day(),
    }
}

pub fn worksheet_line() -> Fact {
    let line = WorksheetLine {
        substitutes: None,
        sheet: "a".to_owned(),
        id: "b".to_owned(),
        item: "milk".into(),
        lot: None,
        count: ShelfCount {
            milli: 9000,
            taken: Some((LaneId([1; 16]), fixed_time().unix_ms)),
            ..ShelfCount::default()
        },
        cost: None,
        by: "102".into(),
        at: fixed_time(),
        is_removed: false,
    };
    Fact::Worksheet(Box::new(WorksheetRow::Line(line)))
}

fn time(unix_ms: u64) -> LocalTime {
    LocalTime {
        unix_ms,
        ..fixed_time()
    }
}

pub fn delivered(lot: Option<&str>, milli: i64, cost: Option<UnitCost>, at: LocalTime) -> Fact {
    register_fact(Event::Stock(StockEvent::StockMoved {
        item: "milk".into(),
        code: "milk".to_owned(),
        operation: StockOperation::Receive { reference: None },
        milli,
        before_milli: None,
        booked: None,
        lot: lot.map(str::to_owned),
        cost,
        by: "102".into(),
        at,
    }))
}

pub fn sold(journal: &Journal, lot: Option<&str>, milli: i64, at: LocalTime) -> Fact {
    let lane = journal.lane;
    let number = journal.head.next_seq;
    let mut receipt = receipt(CartId { lane, number }, DAY, &[("milk", milli, 99)]);
    receipt.id = format!("{}-{number:06}", lane.0[0]).into();
    receipt.priced_at = at;
    receipt.lines[0].detail.marks.lot = lot.map(str::to_owned);
    receipt.lines[0].detail.by_lot = lot.is_some();
    completed_fact(receipt)
}

/// Writes the journals of lanes `a` and `b`. Each step is `LANE MINUTE ACTION [UNITS] [DETAIL]`. A count has
/// seen nothing of the other lane, unless its detail is `seen`.
fn journals(steps: &str) -> [Journal; 2] {
    let mut journals = ['a', 'b'].map(Journal::for_lane);
    for step in steps.split(", ") {
        let words = Vec::from_iter(step.split(' '));
        let heads = Vec::from_iter(journals.iter().map(|it| (it.lane, it.head.next_seq)));
        let journal = &mut journals[usize::from(words[0] == "b")];
        let at = time(fixed_time().unix_ms + words[1].parse::<u64>().unwrap() * MINUTE_MS);
        let milli = words[3].parse::<i64>().unwrap() * 1000;
        let detail = words.get(4).copied();
        let lot = detail.filter(|it| it.starts_with('L'));
        let written = match words[2] {
            "receive" => delivered(
                lot,
                milli,
                detail.and_then(|it| it.strip_prefix('$')).map(cost),
                at,
            ),
            "sell" => sold(journal, lot, milli, at),
            "count" => {
                let seen = if detail == Some("seen") {
                    heads
                } else {
                    Vec::new()
                };
                register_fact(counted("milk", lot, milli, seen, at))
            }
            // Posts a count that lane `a` took at minute 60, after its first entry.
            "post" => {
                let mut event = counted("milk", lot, milli, vec![(heads[0].0, 2)], at);
                if let Event::Stock(StockEvent::StockCounted { count, .. }) = &mut event {
                    count.taken = Some((heads[0].0, fixed_time().unix_ms + 60 * MINUTE_MS));
                }
                register_fact(event)
            }
            "import" => {
                let edit = Edit::new("test", vec![stock_record("milk", milli)]);
                change_fact(&TestStore::with_lanes("ab"), edit, 1, at.unix_ms)
            }
            // The clock was this many minutes fast.
            "correct" => Fact::ClockCorrected {
                machine_ms: at.unix_ms + milli.unsigned_abs() * 60,
                now_ms: at.unix_ms,
            },
            other => panic!("unknown action {other}"),
        };
        journal.write_at(
            Hlc {
                wall_ms: at.unix_ms,
                counter: 0,
            },
            written,
        );
    }
    journals
}

/// Checks the stock, the latest variance and the need for a recount, for every order of the lanes' entries.
#[track_caller]
fn check_lot(steps: &str, lot: Option<&str>, expected: (i64, Option<i64>, bool)) {
    let [a, b] = journals(steps).map(|journal| journal.entries);
    let orders =
        (0_u32..1 << (a.len() + b.len())).filter(|bits| bits.count_ones() as usize == b.len());
    for order in orders {
        let mut store = TestStore::with_lanes("ab");
        let mut sides = [a.iter(), b.iter()];
        let entries = (0..a.len() + b.len()).map(|at| sides[(order as usize >> at) & 1].next());
        store.ingest(&Vec::from_iter(entries.flatten().cloned()));
        let view = store.view();
        let milk = "milk".into();
        let count = view.latest_count(&milk, lot).unwrap().unwrap();
        let units = view.stock_milli(&milk).unwrap() / 1000;
        let variance = count.variance_milli.map(|milli| milli / 1000);
        assert_eq!(
            (units, variance, count.needs_recount),
            expected,
            "order {order:b}"
        );
        assert_eq!(
            open_kinds(&store).contains(&ExceptionKind::StockRecount),
            count.needs_recount,
            "order {order:b}"
        );
    }
}

#[track_caller]
fn check(steps: &str, units: i64, variance: Option<i64>, needs_recount: bool) {
    check_lot(steps, None, (units, variance, needs_recount));
}

#[track_caller]
fn check_no_variance(steps: &str, units: i64) {
    check(steps, units, Some(0), false);
}

#[test]
fn a_count_that_is_posted_later_counts_once_and_as_of_its_own_moment() {
    let steps = "a 0 receive 100, b 20 sell 10, a 80 sell 5, b 90 sell 1, b 120 post 87";
    check(steps, 81, Some(-3), false);
    check(&format!("{steps}, a 130 post 87"), 81, Some(-3), false);
    check(
        "a 0 receive 100, a 90 count 95, b 120 post 87",
        95,
        Some(8),
        false,
    );
}

#[test]
fn a_count_of_90_stays_90_when_a_disconnected_lane_has_sold_10_of_100() {
    check_no_variance("a 0 receive 100, b 20 sell 10, a 60 count 90", 90);
    check_no_variance(
        "a 0 receive 100, b 20 sell 10, a 60 count 90, b 80 count 90",
        90,
    );
    check(
        "a 0 receive 100, b 20 sell 10, a 60 count 87, b 90 sell 5",
        82,
        Some(-3),
        false,
    );
}

#[test]
fn a_count_or_an_import_of_14_already_reflects_an_isolated_sale_of_6_from_20() {
    check_no_variance("a 0 import 20, b 20 sell 6, a 60 count 14", 14);
    check_no_variance("a 0 import 20, b 20 sell 6, a 21 import 14", 14);
    check("b 0 sell 6, a 1 import 14, b 2 sell 1", 13, None, false);
}

#[test]
fn a_sale_that_the_counting_lane_had_seen_precedes_the_count_whatever_its_timestamp() {
    check_no_variance("a 0 receive 100, b 900 sell 10, a 60 count 90 seen", 90);
}

#[test]
fn lots_are_counted_like_items() {
    let steps =
        "a 0 receive 12 L1, a 0 receive 5 L2, b 20 sell 2 L1, a 60 count 9 L1, b 90 sell 1 L1";
    check_lot(steps, Some("L1"), (13, Some(-1), false));
}

#[test]
fn a_variance_near_a_sale_or_with_a_wrong_clock_requests_a_recount() {
    check_no_variance("a 0 receive 100, b 58 sell 10, a 60 count 90", 90);
    check(
        "a 0 receive 100, b 62 sell 10, a 60 count 90",
        80,
        Some(-10),
        true,
    );
    check(
        "a 0 receive 100, b 62 sell 10, a 60 count 90, a 99 count 90",
        90,
        Some(10),
        false,
    );
    let fast_clock = "a 0 receive 100, b 200 sell 10, a 60 count 90, b 80 correct 180";
    check(fast_clock, 80, Some(-10), true);
}

#[test]
#[ignore = "slow; run with --include-ignored"]
fn a_late_count_finds_later_sales_in_the_history_or_requests_a_recount() {
    for (sales, expected) in [(100, (4900, false)), (2100, (2948, true))] {
        let [a, b] = journals(&format!(
            "a 0 receive 6000, a 20 count 5000{}",
            ", b 60 sell 1".repeat(sales)
        ));
        let mut store = TestStore::with_lanes("ab");
        store.ingest(&[b.entries, a.entries].concat());
        let view = store.view();
        let milk = "milk".into();
        let needs_recount = view
            .latest_count(&milk, None)
            .unwrap()
            .unwrap()
            .needs_recount;
        let units = view.stock_milli(&milk).unwrap() / 1000;
        assert_eq!((units, needs_recount), expected);
    }
}

/// Checks the average cost of 0.50 and the day's totals, and that the totals add up to the value of the stock.
#[track_caller]
fn check_value(store: &TestStore, expected: StockDayTotals) {
    let view = store.view();
    let day = business_day();
    let level = view.stock_level(&"milk".into()).unwrap().unwrap();
    assert_eq!(
        (level.stock.average(), view.stock_day(&day).unwrap()),
        (Some(cost("0.50")), expected)
    );
    let value = view.inventory_value_minor(&day).unwrap();
    assert_eq!(value, level.stock.minor);
}

#[test]
fn an_item_is_tracked_from_its_first_delivery_or_count_in_any_order() {
    for (steps, lot) in [
        (
            "b 0 sell 50, a 20 receive 24, b 40 sell 3, a 60 count 21",
            None,
        ),
        (
            "b 0 sell 50, b 20 receive 4, a 30 receive 20, b 40 sell 3, a 60 count 21",
            None,
        ),
        (
            "b 0 sell 50, a 20 count 24, b 40 sell 3, a 60 count 21",
            None,
        ),
        (
            "b 0 sell 50 L1, a 20 receive 24 L1, b 40 sell 3 L1, a 60 count 21 L1",
            Some("L1"),
        ),
        // The clock was set back after the delivery.
        ("a 30 receive 24, a 0 sell 3, a 60 count 21", None),
    ] {
        check_lot(steps, lot, (21, Some(0), false));
    }
}

fn news(transfer: StockTransfer) -> Fact {
    Fact::StockNews(StockNews {
        transfers: vec![transfer],
        ..StockNews::default()
    })
}

#[test]
fn corrections_raise_an_exception_only_if_they_differ_and_neither_knew_the_other() {
    let first = (1, 12_000, "2.00");
    for (second, count) in [
        ((1, 18_000, "2.00"), 1),
        ((1, 12_000, "2.20"), 1),
        (first, 0),
        ((2, 18_000, "2.20"), 0),
    ] {
        for versions in [[first, second], [second, first]] {
            let (mut store, mut a, mut b) = two_lanes();

            for (lane, (revision, milli, each)) in [&mut a, &mut b].into_iter().zip(versions) {
                let movement = model::StockMovement {
                    document: "one/0/0".to_owned(),
                    stamp: (fixed_time().unix_ms, 0, 1, 1).into(),
                    day: business_day(),
                    item: "milk".into(),
                    lot: None,
                    operation: StockOperation::Receive { reference: None },
                    milli,
                    cost: Some(cost(each)),
                    revision,
                };
                let event = StockEvent::StockCorrected {
                    movement: Box::new(movement),
                    replaced_milli: 0,
                    by: "102".into(),
                    at: fixed_time(),
                };
                store.ingest(&[lane.write(register_fact(Event::Stock(event)))]);
            }
            assert_eq!(
                open_kinds(&store),
                vec![ExceptionKind::StockConflict; count],
                "{versions:?}"
            );
        }
    }
}

fn worksheet_fact(row: WorksheetRow) -> Fact {
    Fact::Worksheet(Box::new(row))
}

fn open_delivery() -> ledger::Worksheet {
    let kind = model::WorksheetKind::Delivery;
    ledger::Worksheet::new("one".to_owned(), kind, "", "102".into(), fixed_time())
}

#[test]
fn a_posted_worksheet_stays_posted_whatever_a_disconnected_lane_does_with_it() {
    use ledger::WorksheetState::{Discarded, Open, Posted};

    for states in [
        [Posted, Discarded],
        [Discarded, Posted],
        [Posted, Open],
        [Open, Posted],
    ] {
        let (mut store, mut a, mut b) = two_lanes();

        for (lane, state) in [&mut a, &mut b].into_iter().zip(states) {
            let sheet = ledger::Worksheet {
                state,
                ..open_delivery()
            };
            store.ingest(&[lane.write(worksheet_fact(WorksheetRow::Sheet(sheet)))]);
        }
        assert_eq!(
            store.view().worksheet("one").unwrap().unwrap().state,
            Posted,
            "{states:?}"
        );
    }
}

#[test]
fn lines_that_a_posting_has_not_seen_raise_one_exception_in_any_order() {
    for (is_seen, posts_first) in [(false, false), (false, true), (true, false), (true, true)] {
        let (mut store, mut a, mut b) = two_lanes();

        let lines = ["1", "2"].map(|id| {
            b.write(worksheet_fact(WorksheetRow::Line(ledger::WorksheetLine {
                sheet: "one".to_owned(),
                id: id.to_owned(),
                item: "milk".into(),
                lot: None,
                count: Default::default(),
                cost: None,
                substitutes: None,
                by: "102".into(),
                at: fixed_time(),
                is_removed: false,
            })))
        });
        let end = if is_seen {
            lines[1].seq + 1
        } else {
            lines[0].seq
        };
        let sheet = ledger::Worksheet {
            state: ledger::WorksheetState::Posted,
            posting: Some(ledger::WorksheetPosting {
                lane: a.lane,
                seen: vec![(b.lane, end)],
            }),
            ..open_delivery()
        };
        let posting = [a.write(worksheet_fact(WorksheetRow::Sheet(sheet.clone())))];

        let mut batches = [&lines[..], &posting[..]];
        batches.rotate_left(usize::from(posts_first));
        for batch in batches {
            store.ingest(batch);
        }

        let found = (
            open_kinds(&store).len(),
            store.view().unseen_lines(&sheet).unwrap().len(),
        );
        assert_eq!(found, if is_seen { (0, 0) } else { (1, 2) });
    }
}

#[test]
fn a_worksheet_that_two_lanes_post_raises_an_exception_unless_it_was_reopened() {
    for (second_round, expected) in [(0, &[ExceptionKind::StockConflict][..]), (1, &[])] {
        let (mut store, mut a, mut b) = two_lanes();

        for (lane, round) in [(&mut a, 0), (&mut b, second_round)] {
            let sheet = ledger::Worksheet {
                state: ledger::WorksheetState::Posted,
                round,
                moved: Some(fixed_time()),
                posting: Some(ledger::WorksheetPosting {
                    lane: lane.lane,
                    seen: Vec::new(),
                }),
                ..open_delivery()
            };
            store.ingest(&[lane.write(worksheet_fact(WorksheetRow::Sheet(sheet)))]);
        }
        assert_eq!(open_kinds(&store), expected);
    }
}

#[test]
fn a_short_transfer_is_received_once_at_the_senders_cost_and_raises_an_exception() {
    let (mut store, mut a, mut b) = two_lanes();
    let shipped = shipment(NORTH, STORE);
    store.ingest(&[
        a.write(news(shipped.clone())),
        b.write(news(shipped.clone())),
    ]);
    assert_eq!(open_kinds(&store), [ExceptionKind::TransferWaiting]);
    let received = StockTransfer {
        received: step(8, None),
        ..shipped
    };
    store.ingest_event(&mut a, recorded(received.clone()));
    assert_eq!(open_kinds(&store), [ExceptionKind::TransferDiffers]);
    store.ingest_event(&mut b, recorded(received));
    assert_eq!(store.view().stock_milli(&"milk".into()).unwrap(), 8000);
    assert_eq!(store.view().open_stock_transfers(9).unwrap(), []);
    let expected = StockDayTotals {
        transferred_in: 500,
        shrinkage: 100,
        ..StockDayTotals::default()
    };
    check_value(&store, expected);
}

#[test]
fn the_receiver_hears_once_that_the_sender_asks_for_a_higher_age() {
    for (own_age, is_by_note) in [(None, false), (Some(18), true), (Some(21), false)] {
        let (mut store, mut a, _) = two_lanes();
        let milk = catalog::Item {
            description: "Milk punch".to_owned(),
            age_min: own_age,
            ..catalog::Item::blank("milk".into(), Currency::USD)
        };
        let edit = Edit::new("owner", vec![catalog::Record::Item(milk)]);
        store.ingest(&[a.write(change_fact(&store, edit, 1, 1))]);

        let mut transfer = shipment(NORTH, STORE);
        transfer.shipped.as_mut().unwrap().lines[0].age_min = Some(21);
        if !is_by_note {
            store.ingest(&[a.write(news(transfer.clone()))]);
        }
        transfer.received = step(10, None);
        store.ingest_event(&mut a, recorded(transfer));

        let expected = (own_age < Some(21)).then_some(ExceptionKind::CodeMoved);
        assert_eq!(open_kinds(&store), Vec::from_iter(expected));
    }
}

#[test]
fn the_receiver_hears_of_a_barcode_that_only_the_sender_has() {
    let [old, new] =
        ["036000291452", "012345678905"].map(|it| catalog::ItemCode::parse(it).unwrap());

    for (sent, is_unknown) in [(old.clone(), false), (new, true)] {
        let (mut store, mut a, _) = two_lanes();
        let milk = catalog::Item {
            description: "Milk".to_owned(),
            codes: vec![old.clone()],
            ..catalog::Item::blank("milk".into(), Currency::USD)
        };
        let edit = Edit::new("owner", vec![catalog::Record::Item(milk)]);
        store.ingest(&[a.write(change_fact(&store, edit, 1, 1))]);

        let mut transfer = shipment(NORTH, STORE);
        transfer.shipped.as_mut().unwrap().lines[0].barcodes = vec![sent];
        store.ingest(&[a.write(news(transfer))]);

        assert_eq!(
            open_kinds(&store).contains(&ExceptionKind::CodeMoved),
            is_unknown
        );
    }
}

#[test]
fn the_receiver_hears_that_the_sender_has_turned_an_item_into_other_goods() {
    for (sent, is_other, is_note_first) in [
        ("Whole milk", false, false),
        ("Snow shovel", true, false),
        ("Snow shovel", true, true),
    ] {
        let (mut store, mut a, _) = two_lanes();
        let milk = catalog::Item {
            description: "Milk".to_owned(),
            ..catalog::Item::blank("milk".into(), Currency::USD)
        };
        let edit = Edit::new("owner", vec![catalog::Record::Item(milk)]);
        store.ingest(&[a.write(change_fact(&store, edit, 1, 1))]);

        let mut transfer = shipment(NORTH, STORE);
        if is_note_first {
            let mut received = transfer.clone();
            received.received = step(10, None);
            store.ingest_event(&mut a, recorded(received));
        }
        transfer.shipped.as_mut().unwrap().lines[0].description = Some(sent.to_owned());
        store.ingest(&[a.write(news(transfer))]);

        assert_eq!(
            open_kinds(&store).contains(&ExceptionKind::CodeMoved),
            is_other
        );
    }
}

#[test]
fn the_sender_learns_of_a_shortfall_and_accepts_no_shipment_in_its_name() {
    let mut store = TestStore::with_lanes("ab");
    let [mut a, _] = journals("a 0 receive 30 $0.50");
    a.write(register_fact(recorded(shipment(STORE, NORTH))));
    a.write(news(StockTransfer {
        shipped: step(8, None),
        received: step(8, None),
        ..shipment(STORE, NORTH)
    }));
    store.ingest(&a.entries);
    assert_eq!(open_kinds(&store), [ExceptionKind::TransferDiffers]);
    let expected = StockDayTotals {
        received: 1500,
        transferred_out: 500,
        ..StockDayTotals::default()
    };
    check_value(&store, expected);
}
