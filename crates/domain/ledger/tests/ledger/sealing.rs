//! Tests for sealing. Most compare a store that seals everything at once with one that never seals.

use ledger::{ExceptionKind, Fact, Hlc, Outcome, Proposal, Table};
use model::{LimitedResource, Receipt};

use crate::customers::{parse_fact, records};
use crate::fixtures::{
    DAY, DAY_MS, cart_id, completed_fact, fixed_time, lane, one_lane, receipt, two_lanes,
};
use crate::returns::{return_receipt, sold};

fn sale(number: u64, customer: &str) -> Receipt {
    let mut sale = receipt(cart_id('a', number), DAY, &[("milk", 2000, 198)]);
    sale.customer = Some(customer.into());
    sale.priced_at.unix_ms += number;
    sale
}

#[test]
fn returns_of_a_sealed_receipt_have_the_same_effects() {
    let outcome = |seals: bool| {
        let (mut store, mut a, mut b) = two_lanes();
        store.change_records(records());
        let original = a.complete(sale(1, "700"));
        store.ingest_signed(vec![original.clone(), a.write(Fact::LaneClosed)]);
        let mut supplies = Vec::new();
        for id in ["2-000001", "2-000002", "2-000003"] {
            if seals {
                store.seal_all();
            }
            supplies.push(
                store
                    .view()
                    .supply(&LimitedResource::Refund("1-000001".into()))
                    .unwrap(),
            );
            store.ingest_signed(vec![b.complete(return_receipt(id, 1000, true))]);
        }
        assert!(supplies.is_sorted_by(|earlier, later| earlier > later));
        assert_eq!(store.row_count(Table::Review), usize::from(seals));
        let review = Proposal::Review { original };
        store.apply(&review);
        store.apply(&review);
        store.assert_raised(ExceptionKind::ReturnedTwice, 'b', 3);
        let view = store.view();
        let found = view
            .sold_receipt("1-000001", Some(sale(1, "700")))
            .unwrap()
            .unwrap();
        let rows = [
            Table::History,
            Table::Bought,
            Table::Total,
            Table::Tally,
            Table::Stock,
        ]
        .map(|table| store.rows(table));
        (supplies, found.returned_milli, found.remainder, rows)
    };
    assert_eq!(outcome(true), outcome(false));
}

#[test]
fn only_the_indexes_of_segments_grow_with_history() {
    let (mut store, mut a) = one_lane();
    store.change_records(records());
    let mut counts = Vec::new();
    let mut cost_bytes = Vec::new();
    // The store trades every other week, so that its first stock movements have expired by the 35th day of trading.
    for day in (0..60).map(|turn| turn * 14) {
        let hlc = Hlc {
            wall_ms: fixed_time().unix_ms + day * DAY_MS,
            counter: 0,
        };
        let sales = (1..=8).map(|number| {
            let mut sale = sale(day / 14 * 8 + number, "700");
            sale.priced_at.unix_ms = hlc.wall_ms;
            a.write_at(hlc, completed_fact(sale))
        });
        store.ingest_signed(sales.collect());
        store.seal_until(day);
        counts.push(Table::ALL.map(|table| store.row_count(table)));

        let costs = store.rows(Table::StockCosts);
        cost_bytes.push(costs.iter().map(|(_, row)| row.len()).sum::<usize>());
    }

    // Larger numbers take a few more bytes.
    assert!(cost_bytes[59] < cost_bytes[34] * 11 / 10, "{cost_bytes:?}");
    for (at, table) in Table::ALL.into_iter().enumerate() {
        let allowed = match table {
            Table::HashAt => continue,
            Table::Segment | Table::SealedNumbers | Table::SealedDay => 25,
            // One row for each half year.
            Table::SealedPurchases => 2,
            _ => 0,
        };
        assert!(counts[59][at] <= counts[34][at] + allowed, "{table:?}");
    }
    store.ingest_signed(vec![a.write(Fact::LaneClosed)]);
    store.seal_all();
    for table in [Table::Receipt, Table::ReceiptList, Table::Purchase] {
        assert_eq!(store.row_count(table), 0, "{table:?}");
    }
}

#[test]
fn a_seal_must_continue_its_journal_and_applies_once() {
    let (mut store, mut a, mut b) = two_lanes();
    for _ in 0..2 {
        store.ingest_signed(vec![a.write(Fact::LaneClosed), b.write(Fact::LaneClosed)]);
    }
    assert_eq!(store.seal_on_day(7), None);
    let seal = |globals: &[u64]| Proposal::Seal {
        lane: a.lane,
        end: a.head,
        globals: globals.to_vec(),
    };
    assert!(store.seal_on_day(8).is_some());
    for wrong in [
        &[][..],
        &[1],
        &[3],
        &[2, 3],
        &[3, 1],
        &[1, 3, 3],
        &[1, 3, 9],
    ] {
        assert_ne!(store.apply(&seal(wrong)), Outcome::Done, "{wrong:?}");
    }
    assert_eq!(store.apply(&seal(&[1, 3])), Outcome::Done);
    assert_ne!(store.apply(&seal(&[1, 3])), Outcome::Done);
    assert_eq!(
        store.view().segments_from(a.lane, 2, 9).unwrap()[0].globals(),
        [1, 3]
    );
}

#[test]
fn a_peer_cannot_take_the_number_of_a_sealed_receipt() {
    let (mut store, mut a, mut b) = two_lanes();
    for (journal, ids) in [
        (&mut a, ["1-000001", "1-000003"]),
        (&mut b, ["1-000001", "1-000002"]),
    ] {
        store.ingest_signed(ids.map(|id| journal.complete(sold(id))).into());
        if journal.lane == lane('b') {
            assert_eq!(
                store
                    .view()
                    .receipt("1-000001")
                    .unwrap()
                    .and_then(|record| record.entry),
                None
            );
        }
        store.ingest_signed(vec![journal.write(Fact::LaneClosed)]);
        store.seal_all();
    }
    let owner = |id| Some(store.view().segment_of_receipt(id).unwrap()?.lane);
    assert_eq!(
        ["1-000001", "1-000002", "1-000003", "1-000004"].map(owner),
        [Some(a.lane), None, Some(a.lane), None]
    );
}

#[test]
fn sealed_purchases_follow_merges_and_erasures() {
    let (mut store, mut a) = one_lane();
    store.change_records(records());
    let sales = [(1, "700"), (2, "701"), (3, "700")];
    store.ingest_signed(
        sales
            .map(|(number, by)| a.complete(sale(number, by)))
            .into(),
    );
    store.seal_all();
    store.ingest_signed(vec![a.complete(sale(4, "701"))]);
    store.ingest_signed(vec![a.write(parse_fact("701 is 700", 'a', 0))]);
    let page = |after| {
        store
            .view()
            .customer_receipts(&"700".into(), after, 2)
            .unwrap()
            .unwrap()
            .join(" ")
    };
    assert_eq!(page(None), "1-000004 1-000003");
    assert_eq!(page(Some("1-000002")), "1-000001");
    store.ingest_signed(vec![a.write(parse_fact("forget 700", 'a', 0))]);
    store.seal_all();
    assert_eq!(store.row_count(Table::SealedPurchases), 0);
}
