//! Property tests of invariants that hold after any sequence of commands.

use std::collections::BTreeMap;

use catalog::ItemId;
use model::{CartPhase, DrawerEvent, Event, Line, Refusal, SaleEvent, StockEvent, Tally};
use money::Quantity;
use proptest::prelude::*;
use sale::price_cart;
use testkit::totals::{assert_receipt_balances, assert_totals_add_up};

use crate::fixture::{Lane, replay};

/// A mix of valid and invalid commands.
pub const COMMANDS: [&str; 90] = [
    "in 101 7391",
    "in 102 7391",
    "in 102 7391",
    "in 101 2222",
    "out",
    "open",
    "open b-9",
    "scan 4006381333931",
    "scan 4006381333931",
    "scan 4006381333931 x 7",
    "scan 4006381333931 x 100000",
    "scan 4011",
    "scan 4011 x 0.455",
    "scan yogurt",
    "scan yogurt",
    "scan yogurt x 3",
    "scan book",
    "scan bread",
    "scan 036000291452",
    "scan 036000291452 x 24",
    "scan 96385074",
    "scan 2112345006789",
    "scan 2312345004550",
    "scan gold x 2",
    "scan nothing",
    "line 1 x 2",
    "line 2 x 100000",
    "line 3 x 0.25",
    "void 1",
    "void 2",
    "price 1 0.01",
    "price 2 99999999.99",
    "age 21",
    "customer 700",
    "cash",
    "cash 1",
    "cash 50",
    "cash 100000",
    "take back",
    "void sale",
    "drawer 100",
    "drop 20",
    "pay in 5 change",
    "pay out 3 stamps",
    "count 20x4 0.25x10",
    "no sale change",
    "suspend",
    "resume S3-1",
    "scan S3-2-00000000",
    "note gift",
    "note 1 gift",
    "tax 1 food why",
    "103: z",
    "103: open day",
    "103: close day",
    "assign 101",
    "102: price 1 1.00",
    "return 3-000001 1",
    "return 3-000001 1 x 1",
    "return 3-000002 2",
    "with voucher V-1 5",
    "with check 7 1",
    "with account",
    "with credit -",
    "with credit C3-000002-00000000 0.50",
    "untender 1",
    "scan pen x 3",
    "scan coat",
    "scan maple x 2",
    "customer 702",
    "sell gift at 4.50",
    "sell phone no SN-1",
    "sell phone no SN-2",
    "scan water x 3",
    "scan crate",
    "scan hamper",
    "scan nuts x 0.250",
    "line 1 x 0.1",
    "line 2 x 5",
    "void 3",
    "born 1999-12-31",
    "103: stock receive yogurt x 10 D-1",
    "103: stock count yogurt x 8",
    "103: stock adjust pen x -2 broken",
    "103: stock ship pen x 1 north",
    "103: back yogurt x 2 by ID-7 why sour",
    "103: back hamper by ID-8 damaged why wet",
    "103: close store",
    "pay account",
    "pay account 5",
];

pub fn tally_of(events: &[Event]) -> Tally {
    let mut tally = Tally::default();
    for event in events {
        tally.add(event);
    }
    tally
}

/// Round-trips an event through the journal's encoding and the API's encoding.
fn round_trip(event: &Event) -> (Event, Event) {
    let cbor = cbor4ii::serde::to_vec(Vec::new(), event).unwrap();
    let json = serde_json::to_string(event).unwrap();
    (
        cbor4ii::serde::from_slice(&cbor).unwrap(),
        serde_json::from_str(&json).unwrap(),
    )
}

fn check_register(lane: &Lane) {
    assert_eq!(
        lane.register,
        replay(&lane.journal),
        "the state is the fold of the journal"
    );
    check_cash(lane);
    let Some(cart) = &lane.register.cart else {
        return;
    };
    assert!(lane.register.cashier.is_some(), "no cart without a cashier");
    let totals = lane.totals();
    assert_totals_add_up(&totals);
    assert_eq!(totals, lane.totals(), "pricing is deterministic");
    match cart.phase {
        CartPhase::Selling => assert!(cart.tenders.is_empty()),
        CartPhase::Paying { at, due } => {
            let currency = due.currency();
            assert_eq!(price_cart(cart, &lane.promotions, at, currency).total, due);
            let paid = cart.amount_paid().unwrap();
            let open = if due.is_negative() {
                paid > due
            } else {
                paid < due
            };
            assert!(open, "a fully paid sale must be completed");
        }
    }
}

/// Checks that the expected cash equals the sum of all cash events since the last count.
fn check_cash(lane: &Lane) {
    let is_count =
        |event: &Event| matches!(event, Event::Drawer(DrawerEvent::DrawerCounted { .. }));
    let since_count = lane.journal.rsplit(is_count).next().unwrap();
    let facts = tally_of(since_count);
    assert_eq!(
        lane.register.contents.cash_minor,
        facts.expected_cash_minor()
    );
}

/// Checks that each Z report equals the merged tallies of its period. The period is split at `cuts`, given in
/// thousandths of its length.
fn check_reports(lane: &Lane, cuts: &[usize]) {
    let is_z = |event: &Event| matches!(event, Event::Drawer(DrawerEvent::ReportedZ { .. }));
    let mut periods = lane.journal.split_inclusive(is_z).peekable();
    while let Some(period) = periods.next() {
        let (report, facts) = match period.split_last() {
            Some((Event::Drawer(DrawerEvent::ReportedZ { report, .. }), facts)) => {
                (report.as_ref(), facts)
            }
            // The last period is still open, so compare with its X report.
            _ => (lane.register.period.as_ref(), period),
        };
        let mut bounds: Vec<usize> = cuts.iter().map(|cut| facts.len() * cut / 1000).collect();
        bounds.extend([0, facts.len()]);
        bounds.sort_unstable();
        let mut sum = Tally::default();
        for &[start, end] in bounds.array_windows() {
            sum.merge(&tally_of(&facts[start..end]));
        }

        // This is a balance, so it does not add up over time.
        sum.cash_stays = tally_of(facts).cash_stays;
        assert_eq!(sum, *report);
        assert!(is_z(period.last().unwrap()) || periods.peek().is_none());
    }
}

/// Recomputes stock from the journal, as stock movements minus sales plus restocked returns, and compares it
/// with the lane's. Kits count as their components.
fn check_stock(lane: &Lane) {
    let mut stock: BTreeMap<&str, i64> = BTreeMap::new();
    for event in &lane.journal {
        let receipt = match event {
            Event::Stock(StockEvent::StockCounted { item, count, .. }) => {
                stock.insert(&item.0, count.milli);
                continue;
            }
            Event::Stock(StockEvent::TransferRecorded { transfer, .. }) => {
                for line in transfer.shipped_lines() {
                    *stock.entry(&line.item.0).or_default() -= line.quantity.milli();
                }
                continue;
            }
            Event::Stock(StockEvent::StockMoved { item, milli, .. }) => {
                *stock.entry(&item.0).or_default() += milli;
                continue;
            }
            Event::Sale(SaleEvent::Completed { receipt, .. }) => receipt,
            _ => continue,
        };
        let is_stocked = |line: &&Line| !line.detail.fee && !line.is_non_merchandise();
        for line in receipt.lines.iter().filter(is_stocked) {
            let back = line.detail.returned.as_ref();
            let held = line.detail.package_quantity.map_or(1000, Quantity::milli);
            let whole = line.quantity.milli() * held / 1000;
            let milli = match back {
                None => -whole,
                Some(of) if of.restock => whole,
                Some(_) => 0,
            };
            if line.detail.kit.is_empty() {
                *stock.entry(&line.item.0).or_default() += milli;
            }
            for part in &line.detail.kit {
                *stock.entry(&part.item.0).or_default() += milli / 1000 * part.milli;
            }
        }
    }
    let known = |item: &str| lane.shared.stock_milli.get(&ItemId::from(item)).copied();
    for (item, milli) in stock {
        assert_eq!(known(item).unwrap_or(0), milli, "{item}");
    }
}

proptest! {
    #[test]
    #[ignore = "slow; run with --include-ignored"]
    fn register_stays_consistent_under_any_commands(
        commands in prop::collection::vec(prop::sample::select(&COMMANDS[..]), 0..80),
        cuts in prop::collection::vec(0_usize..1000, 0..4),
    ) {
        let mut lane = Lane::after("in 102 7391");
        let mut receipts = 0;
        for command in commands {
            let before = lane.register.clone();
            match lane.submit(command) {
                Ok(events) => {
                    for event in &events {
                        let (cbor, json) = round_trip(event);
                        prop_assert_eq!(&cbor, event);
                        prop_assert_eq!(&json, event);
                        if let Some(receipt) = event.receipt() {
                            receipts += 1;
                            assert_receipt_balances(receipt);
                            prop_assert_eq!(&receipt.id, &format!("3-{receipts:06}"));
                        }
                    }
                }
                Err(refusal) => {
                    let mut expected = before;
                    expected.wrong_pins = lane.register.wrong_pins.clone();
                    prop_assert_eq!(&lane.register, &expected);
                    let json = serde_json::to_string(&refusal).unwrap();
                    prop_assert_eq!(serde_json::from_str::<Refusal>(&json).unwrap(), refusal);
                }
            }
            check_register(&lane);
        }
        prop_assert_eq!(lane.register.receipts, receipts);
        check_reports(&lane, &cuts);
        check_stock(&lane);
    }

    /// Scan order does not affect the total, even with rounding and promotions.
    #[test]
    fn the_order_of_scanning_does_not_change_the_total(
        scans in prop::sample::subsequence(
            vec![
                "scan 4006381333931", "scan yogurt", "scan yogurt x 2", "scan book", "scan pen x 3",
                "scan 036000291452 x 3", "scan 4011 x 0.455", "scan 2112345006789", "scan bread",
            ],
            1..8,
        ).prop_shuffle(),
    ) {
        let mut sorted = scans.clone();
        sorted.sort_unstable();
        let total = |scans: &[&str]| {
            Lane::after(&format!("in 101 7391 / {}", scans.join(" / "))).totals().total
        };
        prop_assert_eq!(total(&scans), total(&sorted));
    }

    /// Events that do not fit the state must not cause a panic, so that a corrupt journal cannot stop a lane
    /// from starting.
    #[test]
    fn no_order_of_events_makes_folding_panic(picks in prop::collection::vec(any::<prop::sample::Index>(), 0..60)) {
        let mut lane = Lane::after("in 102 7391 / scan yogurt x 3 / age 21 / scan 96385074 / line 1 x 2");
        lane.run("price 2 1.00 / customer 700 / cash 1 / take back / void 1 / cash 50");
        lane.run("scan book / void sale / out");
        let mixed: Vec<Event> = picks.iter().map(|pick| pick.get(&lane.journal).clone()).collect();
        let register = replay(&mixed);
        prop_assert!(register.receipts <= mixed.len() as u64);
    }
}
