//! Merges the milk into another item while things are still recorded under its id.

use catalog::{Item, Record};
use ledger::{UncountedSearch, Worksheet, WorksheetState};
use model::{Cart, LimitedResource, Reservation, SaleEvent, WorksheetKind};
use sale::StoreQueries;

use super::*;
use crate::common::priced;
use crate::fixtures::{item, one_lane};

fn set_merged(store: &mut TestStore, id: &str, into: Option<&str>) {
    set_merged_at(store, id, into, fixed_time().unix_ms);
}

fn set_merged_at(store: &mut TestStore, id: &str, into: Option<&str>, now_ms: u64) {
    let mut merged = Item {
        archived: into.is_some(),
        ..item(id, 99, &[])
    };
    merged.selling.replaced_by = into.map(Into::into);
    let edit = Edit::new("test", vec![Record::Item(merged)]);
    store.edit(now_ms, edit).unwrap();
}

#[test]
fn purchases_and_orders_follow_an_item_through_its_merges() {
    let (mut store, mut lane) = one_lane();
    store.change_records(Vec::from(
        ["milk", "second", "third"].map(|id| priced(id, 99)),
    ));

    let cart = CartId {
        lane: lane.lane,
        number: 77,
    };
    let mut bought = receipt(cart, DAY, &[("milk", 2000, 99)]);
    bought.customer = Some("700".into());
    store.ingest_receipt(&mut lane, bought);

    let ordered = Reservation {
        resource: LimitedResource::Stock("milk".into()),
        units: 3000,
    };
    let order = SaleEvent::Suspended {
        ticket: "S1-1".to_owned(),
        open: Box::new(Cart {
            reservations: vec![ordered],
            ..crate::day::cart('a')
        }),
        by: "101".into(),
        at: fixed_time(),
    };
    store.ingest_event(&mut lane, Event::Sale(order));

    let recorded = |store: &TestStore| {
        let view = store.view();
        let pieces = view.units_bought(&"700".into(), &"third".into()).unwrap();
        (pieces, view.reserved_by_orders(&"third".into()))
    };
    assert_eq!(recorded(&store), (0, None));

    set_merged(&mut store, "milk", Some("second"));
    set_merged(&mut store, "second", Some("third"));
    assert_eq!(recorded(&store), (2, Some(("S1-1".to_owned(), 3000))));
    let replacements = ["milk", "second"].map(|old| (old.into(), "third".into()));
    assert_eq!(store.view().replacements().unwrap(), replacements.into());

    set_merged(&mut store, "milk", None);
    assert_eq!(recorded(&store), (0, None));
}

fn moved(item: &str, units: i64, at: LocalTime) -> Fact {
    register_fact(Event::Stock(StockEvent::StockMoved {
        item: item.into(),
        code: item.to_owned(),
        operation: StockOperation::Adjust {
            reason: "test".to_owned(),
        },
        milli: units * 1000,
        before_milli: None,
        booked: None,
        lot: None,
        cost: None,
        by: "102".into(),
        at,
    }))
}

#[test]
fn a_count_adds_up_whenever_its_item_is_merged() {
    let orders = [
        "merge front back sell",
        "front merge back sell",
        "front merge sell back",
        "front sell merge back",
        "front back merge sell",
        "front back sell merge",
    ];

    for order in orders {
        let (mut store, mut lane) = one_lane();
        store.change_records(vec![priced("milk", 99), priced("chains", 99)]);

        let mut now_ms = fixed_time().unix_ms;
        let mut write = |store: &mut TestStore, fact: &dyn Fn(LocalTime) -> Fact| {
            now_ms += 60 * MINUTE_MS;
            let hlc = Hlc {
                wall_ms: now_ms,
                counter: 0,
            };
            store.ingest(&[lane.write_at(hlc, fact(time(now_ms)))]);

            ShelfCount {
                seen: vec![(lane.lane, lane.head.next_seq)],
                taken: Some((lane.lane, now_ms + 1)),
                ..ShelfCount::default()
            }
        };
        let mut moment = write(&mut store, &|at| delivered(None, 50_000, None, at));

        let mut lines = Vec::new();
        let mut sold_as = "milk";
        for step in order.split(' ') {
            match step {
                "sell" => moment = write(&mut store, &|at| moved(sold_as, -1, at)),
                "merge" => {
                    let now_ms = moment.taken.unwrap().1 + MINUTE_MS;
                    set_merged_at(&mut store, "milk", Some("chains"), now_ms);
                    sold_as = "chains";

                    let units = store.view().stock_milli(&"milk".into()).unwrap() / 1000;
                    write(&mut store, &|at| moved("milk", -units, at));
                    moment = write(&mut store, &|at| moved("chains", units, at));
                }
                place => lines.push(WorksheetLine {
                    substitutes: None,
                    sheet: "a".to_owned(),
                    id: place.to_owned(),
                    item: sold_as.into(),
                    lot: None,
                    count: ShelfCount {
                        milli: if place == "front" { 80_000 } else { 10_000 },
                        ..moment.clone()
                    },
                    cost: None,
                    by: "102".into(),
                    at: time(moment.taken.unwrap().1),
                    is_removed: false,
                }),
            }
        }

        for line in store.view().count_totals(lines).unwrap() {
            write(&mut store, &|at| {
                let mut event = counted(&line.item.0, None, 0, Vec::new(), at);
                if let Event::Stock(StockEvent::StockCounted { count, .. }) = &mut event {
                    count.clone_from(&line.count);
                }
                register_fact(event)
            });
        }

        let stock = ["milk", "chains"].map(|id| store.view().stock_milli(&id.into()).unwrap());
        assert_eq!(stock[0] + stock[1], 89_000, "{order}");
    }
}

#[test]
fn uncounted_stock_is_found_once_whenever_its_item_is_merged() {
    for order in ["start", "merge start", "start merge"] {
        let (mut store, mut lane) = one_lane();
        store.change_records(vec![priced("milk", 99), priced("chains", 99)]);

        let mut now_ms = fixed_time().unix_ms;
        let mut write = |store: &mut TestStore, fact: &dyn Fn(LocalTime) -> Fact| {
            now_ms += 60 * MINUTE_MS;
            let hlc = Hlc {
                wall_ms: now_ms,
                counter: 0,
            };
            store.ingest(&[lane.write_at(hlc, fact(time(now_ms)))]);

            ShelfCount {
                seen: vec![(lane.lane, lane.head.next_seq)],
                taken: Some((lane.lane, now_ms + 1)),
                ..ShelfCount::default()
            }
        };
        let mut moment = write(&mut store, &|at| delivered(None, 50_000, None, at));

        let mut zero = ShelfCount::default();
        for step in order.split(' ') {
            if step == "start" {
                zero = moment.clone();
            } else {
                let now_ms = moment.taken.unwrap().1 + MINUTE_MS;
                set_merged_at(&mut store, "milk", Some("chains"), now_ms);
                write(&mut store, &|at| moved("milk", -50, at));
                moment = write(&mut store, &|at| moved("chains", 50, at));
            }
        }

        let sheet = Worksheet {
            id: "a".to_owned(),
            kind: WorksheetKind::FullCount(None),
            name: String::new(),
            state: WorksheetState::Open,
            by: "102".into(),
            at: time(zero.taken.unwrap().1),
            zero,
            round: 0,
            moved: None,
            posting: None,
            supplier: String::new(),
            order: None,
            sent: None,
        };
        let mut search = UncountedSearch::new(&sheet, &[]);
        let mut lines = Vec::new();
        while let Some(page) = store.view().next_uncounted(&mut search).unwrap() {
            lines.extend(page);
        }

        let expected = |line| store.view().expected_milli(line).unwrap();
        let shown: i64 = lines.iter().filter_map(expected).sum();
        assert_eq!(shown, 50_000, "{order}");

        for line in lines {
            write(&mut store, &|at| {
                let mut event = counted(&line.item.0, None, 0, Vec::new(), at);
                if let Event::Stock(StockEvent::StockCounted { count, .. }) = &mut event {
                    count.clone_from(&line.count);
                }
                register_fact(event)
            });
        }
        let stock = ["milk", "chains"].map(|id| store.view().stock_milli(&id.into()).unwrap());
        assert_eq!(stock[0] + stock[1], 0, "{order}");
    }
}

#[test]
fn a_serial_number_is_one_unit_under_both_ids() {
    let (mut store, mut lane) = one_lane();
    store.change_records(vec![priced("milk", 99), priced("chains", 99)]);

    for (number, item) in [(1, "milk"), (2, "chains")] {
        let mut sale = receipt(
            CartId {
                lane: lane.lane,
                number,
            },
            DAY,
            &[(item, 1000, 99)],
        );
        sale.id = format!("1-{number:06}").into();
        sale.lines[0].detail.marks.serial = Some("X1".to_owned());
        store.ingest_receipt(&mut lane, sale);
        if number == 1 {
            set_merged(&mut store, "milk", Some("chains"));
        }

        for id in ["milk", "chains"] {
            let unit = LimitedResource::Serial {
                item: id.into(),
                serial: "X1".to_owned(),
            };
            assert_eq!(
                store.view().supply(&unit).unwrap(),
                1 - number.cast_signed()
            );
        }
    }
}

#[test]
fn a_count_includes_whatever_is_still_recorded_under_a_former_id() {
    for is_late in [false, true] {
        let (mut store, mut a, mut b) = two_lanes();
        store.change_records(vec![priced("milk", 99), priced("chains", 99)]);

        let write = |lane: &mut Journal, hour: u64, fact: &dyn Fn(LocalTime) -> Fact| {
            let wall_ms = fixed_time().unix_ms + hour * 60 * MINUTE_MS;
            lane.write_at(
                Hlc {
                    wall_ms,
                    counter: 0,
                },
                fact(time(wall_ms)),
            )
        };
        store.ingest(&[write(&mut a, 1, &|at| delivered(None, 10_000, None, at))]);
        set_merged(&mut store, "milk", Some("chains"));
        store.ingest(&[write(&mut a, 2, &|at| moved("milk", -10, at))]);
        store.ingest(&[write(&mut a, 3, &|at| moved("chains", 10, at))]);

        // The other lane has not heard of the merge.
        let mut entries = [
            write(&mut b, 4, &|at| moved("milk", -2, at)),
            write(&mut a, 5, &|at| {
                register_fact(counted("chains", None, 8000, Vec::new(), at))
            }),
        ];
        if is_late {
            entries.reverse();
        }
        store.ingest(&entries);

        let stock = ["milk", "chains"].map(|id| store.view().stock_milli(&id.into()).unwrap());
        assert_eq!(stock, [0, 8000], "{is_late}");
    }
}
