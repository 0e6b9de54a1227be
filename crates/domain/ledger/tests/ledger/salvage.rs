//! Tests that the receipts of a forked journal count exactly once.

use ledger::{CountedReceipts, DayTotals, Entry, ExceptionKind, Fact, Table};
use model::{CartEvent, Event, LimitedResource, Receipt, Reservation, Tender};

use crate::common::{open_kinds, paid_with, voucher};
use crate::fixtures::{
    DAY, Journal, TestStore, cart_id, gift_card_tender, moved_milli, one_lane, receipt,
    register_fact, two_lanes, usd,
};
use crate::returns::{return_receipt, sold};

fn sale(minor: i64) -> Receipt {
    receipt(cart_id('a', 1), DAY, &[("milk", 1000, minor)])
}

/// Returns the first entry of a branch of lane `a`.
fn printed(receipt: Receipt) -> Entry {
    Journal::for_lane('a').complete(receipt)
}

fn salvaged_by(letter: char, entry: Entry) -> Entry {
    Journal::for_lane(letter).write(Fact::salvage(&[entry], None))
}

#[test]
fn every_sale_counts_once_in_any_order_whether_or_not_it_is_sealed() {
    let check = |copy: Receipt, expected: &[i64]| {
        let (mut reference, mut journal) = one_lane();
        for minor in expected {
            reference.ingest(&[journal.sell(DAY, &[("milk", 1000, *minor)])]);
        }
        let books = |store: &TestStore| {
            let view = store.view();
            let rows = [Table::Total, Table::Tally].map(|table| store.rows(table));
            let stock = moved_milli(&view, "milk");
            (rows, stock, view.trial_balance().unwrap())
        };

        let once = salvaged_by('b', printed(copy));
        let mut entries = [printed(sale(100)), salvaged_by('c', once.clone()), once];
        for seals in [false, false, false, true, true, true] {
            entries.rotate_left(1);
            let mut store = TestStore::with_lanes("abc");
            let mut counted = CountedReceipts::default();
            let mut recomputed = DayTotals::default();
            for entry in &entries {
                store.ingest_signed(vec![entry.clone()]);
                if seals {
                    store.seal_all();
                }

                let body = entry.body().unwrap();
                if let Some(body) = counted.admit(&body)
                    && let Fact::Register { event, .. } = &body.fact
                {
                    recomputed.add_event(body.lane, event).unwrap();
                }
            }

            assert_eq!(books(&store), books(&reference), "{entries:?} {seals}");
            let (day, lane, total) = store.view().daily_totals().unwrap().remove(0);
            assert_eq!(recomputed.0[&(day, lane)], total);
            let found = store.view().sold_receipt("1-000001", None).unwrap();
            assert_eq!(found.map(|it| it.receipt), (!seals).then(|| sale(100)));
        }
    };

    // Another sale with the same number.
    check(sale(700), &[100, 700]);
    // The salvaged branch is the one that the store chooses.
    check(sale(100), &[100]);

    let mut finished_on_both = paid_with(sale(100), Tender::Cash { amount: usd(100) });
    finished_on_both.priced_at.unix_ms += 1;
    check(finished_on_both, &[100]);

    let mut same_basket = sale(100);
    same_basket.opened_at.unix_ms -= 1;
    check(same_basket, &[100, 100]);
}

#[test]
fn a_salvaged_receipt_spends_balances_and_vouchers() {
    let voucher = voucher("7", 100, 100);
    let mut store = TestStore::with_lanes("ab");
    let mut copy = paid_with(sale(200), voucher.clone());
    copy.tenders.push(gift_card_tender("8", 100));
    store.ingest(&[salvaged_by('b', printed(copy))]);
    store.ingest(&[printed(paid_with(sale(100), voucher))]);

    use ExceptionKind::{CreditOverspent, SoldOnClone, VoucherUsedTwice};
    assert_eq!(
        store.exception_kinds(),
        [SoldOnClone, CreditOverspent, VoucherUsedTwice]
    );
}

#[test]
fn a_salvaged_return_is_charged_only_to_the_sale_that_it_refunded() {
    let check = |salvaged: &[Entry], journaled: &[Entry], expected: Option<i64>| {
        let (mut store, _, mut b) = two_lanes();
        for entry in salvaged.iter().cloned() {
            store.ingest_fact(&mut b, Fact::salvage(&[entry], None));
        }
        store.ingest(journaled);
        let record = store.view().receipt("1-000001").unwrap().unwrap();
        assert_eq!(record.returned_milli.get(&1).copied(), expected);
    };

    let mut copy = Journal::for_lane('a');
    copy.complete(sold("1-000001"));
    copy.complete(return_receipt("1-000002", 1000, true));
    let branch = &copy.entries;
    check(&branch[1..], &branch[..1], Some(1000));
    check(&branch[1..], branch, Some(1000));
    check(branch, branch, Some(1000));
    check(branch, &[printed(sale(700))], None);
}

#[test]
fn a_gift_card_that_a_copy_loaded_is_not_overspent_once_that_sale_arrives() {
    for (loaded, stays_open) in [(100, false), (99, true)] {
        let spent = paid_with(sale(100), gift_card_tender("8", 100));
        let mut load = sale(loaded);
        load.lines[0].detail.gift_card = Some("8".into());

        let mut store = TestStore::with_lanes("ab");
        store.ingest(&[printed(spent), salvaged_by('b', printed(load))]);
        assert_eq!(store.exception_kinds()[0], ExceptionKind::CreditOverspent);
        assert_eq!(store.view().is_exception_open(1).unwrap(), stays_open);
    }
}

#[test]
fn a_salvaged_receipt_counts_against_a_customers_limit_unless_it_was_lifted() {
    let redeeming = |minor, times| {
        let mut receipt = sale(minor);
        receipt.customer = Some("706".into());
        receipt.totals.promotions = vec![crate::limits::part("tv", times)];
        receipt
    };

    // A lane that gives the offer twice in one sale no longer has a limit of one.
    for (times, is_reported) in [(1, true), (2, false)] {
        let resource = LimitedResource::Offer {
            promotion: "tv".to_owned(),
            day: None,
            customer: Some("706".into()),
            limit: 1,
        };
        let mut journal = Journal::for_lane('a');
        let held = journal.write(register_fact(Event::Cart(CartEvent::ReservationsHeld {
            cart: cart_id('a', 1),
            reservations: vec![Reservation { resource, units: 1 }],
            drawn: Vec::new(),
            risk: None,
        })));

        let mut store = TestStore::with_lanes("ab");
        store.ingest(&[held, journal.complete(redeeming(100, 1))]);
        assert_eq!(store.exception_kinds(), []);

        store.ingest(&[salvaged_by('b', printed(redeeming(200, times)))]);
        assert_eq!(
            store
                .exception_kinds()
                .contains(&ExceptionKind::OfferOverLimit),
            is_reported
        );
    }
}

#[test]
fn a_broken_chain_stays_open_only_until_its_entry_is_salvaged() {
    for is_offered_first in [false, true] {
        let mut copy = Journal::for_lane('a');
        copy.complete(sale(700));
        let offered = [copy.write(Fact::LaneClosed)];

        let mut store = TestStore::with_lanes("ab");
        store.ingest(&[printed(sale(100))]);
        if is_offered_first {
            store.ingest(&offered);
            assert_eq!(open_kinds(&store), [ExceptionKind::BrokenChain]);
        }
        store.ingest(&[salvaged_by('b', offered[0].clone())]);
        store.ingest(&offered);
        assert_eq!(open_kinds(&store), []);
    }
}
