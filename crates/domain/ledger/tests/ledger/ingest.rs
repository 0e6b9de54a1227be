//! Tests that journal entries are ingested exactly once and in order, regardless of which lane submits them.

use std::assert_matches;
use std::collections::BTreeMap;

use itertools::Itertools;
use ledger::{
    DayFigures, DayTotal, Entry, ExceptionKind, Fact, LaneId, Outcome, Proposal, StoreId,
    TotalError,
};
use model::{BusinessDay, Figures, TenderKind};
use money::{Currency, Money};
use proptest::prelude::*;

use crate::common::{assert_first_exception_says, receipt_count, sales_minor};
use crate::fixtures::{
    DAY, Journal, TestStore, cart_id, lane, moved_milli, one_lane, receipt, two_lanes,
};
use crate::samples::completed;

/// Returns a journal of nine sales on lane `letter`.
fn journal(letter: char) -> Journal {
    let mut journal = Journal::for_lane(letter);
    for n in 1..=9 {
        journal.sell(DAY, &[("1", 1000, 100 + n)]);
    }
    journal
}

/// Parses a token into an entry. `a3` is the third entry of lane `a`. The suffix `!` corrupts a byte, `?`
/// gives the entry a different history, and `$` makes it belong to another store.
fn parse_entry(token: &str) -> Entry {
    let letter = token.chars().next().unwrap();
    let seq: usize = token[1..2].parse().unwrap();
    let mut journal = journal(letter);
    match &token[2..] {
        "" => journal.entries[seq - 1].clone(),
        "!" => {
            let mut entry = journal.entries[seq - 1].clone();
            entry.bytes[60] ^= 1;
            entry
        }
        "?" => {
            journal.head.next_seq = seq as u64;
            journal.write(Fact::LaneClosed)
        }
        "$" => {
            let mut foreign = Journal::for_lane(letter);
            foreign.store = StoreId([9; 16]);
            (0..seq)
                .map(|_| foreign.write(Fact::LaneClosed))
                .last()
                .unwrap()
        }
        other => panic!("unknown suffix {other}"),
    }
}

/// Submits entries to a store with lanes `a` and `b`. Each `|`-separated group in `offers` is sent as one
/// command.
///
/// `applied` lists the entries that should be applied, in order. `broken` lists the entries that should be
/// reported as breaking their chain.
fn check(offers: &str, applied: &str, broken: &str) {
    let mut store = TestStore::with_lanes("ab");
    for command in offers.split('|') {
        let entries: Vec<Entry> = command.split_whitespace().map(parse_entry).collect();
        let offered_lanes: Vec<LaneId> = entries.iter().map(|e| e.lane).collect();
        let outcome = store.apply(&Proposal::Ingest { entries });
        let Outcome::Ingested { next } = outcome else {
            panic!("{outcome:?}");
        };
        for (lane, next) in next {
            assert!(offered_lanes.contains(&lane));
            let known = store.view().lane(lane).unwrap().unwrap();
            assert_eq!(next, known.head.next_seq, "{offers}");
        }
    }
    let name = |lane: LaneId, seq: u64| format!("{}{seq}", lane.0[0] as char);
    let entries = store.view().entries_after(0, 100).unwrap();
    let got = entries.iter().map(|(_, e)| name(e.lane, e.seq)).join(" ");
    assert_eq!(got, applied, "{offers}");
    let count = entries.len() as u64;
    let globals = entries.iter().map(|(global, _)| *global);
    assert!(globals.eq(1..=count), "numbered from 1 without a gap");
    let got = store
        .exceptions()
        .into_iter()
        .map(|(kind, entry)| {
            assert_eq!(kind, ExceptionKind::BrokenChain);
            let (lane, seq) = entry.unwrap();
            name(lane, seq)
        })
        .join(" ");
    assert_eq!(got, broken, "{offers}");
    assert_eq!(
        receipt_count(&store.tables),
        count,
        "each receipt counts once"
    );
}

#[test]
fn ingests_entries_once_and_in_order() {
    check("", "", "");
    check("a1", "a1", "");
    check("a1 a2 a3", "a1 a2 a3", "");
    check("a1 | a1 | a2 a1 | a1 a2", "a1 a2", "");
    check("a1 a1 a1", "a1", "");
    check("b1 a1 b2 a2", "b1 a1 b2 a2", "");
    check("a1 a2 | b1 b2 | a3 b3", "a1 a2 b1 b2 a3 b3", "");
}

#[test]
fn ignores_early_entries_until_they_are_offered_again() {
    check("a2", "", "");
    check("a3 a2 a1", "a1", "");
    check("a3 a2 a1 | a3 a2 | a3", "a1 a2 a3", "");
    check("a1 a4 | b1", "a1 b1", "");
}

#[test]
fn ignores_entries_of_unknown_lanes() {
    check("c1", "", "");
    check("c1 a1 c2 b1", "a1 b1", "");
}

#[test]
fn rejects_a_broken_chain_and_reports_it_once() {
    check("a1 a2!", "a1", "a2");
    check("a1 a2? a3", "a1", "a2");
    check("a1$", "", "a1");
    check("a1 a2? | a2? | a2? b1", "a1 b1", "a2");
    check("a1 a2! b1 b2! b3", "a1 b1", "a2 b2");
    // The genuine entry is still applied when it is offered later.
    check("a1 a2? | a2 a3", "a1 a2 a3", "a2");
    // A corrupt entry is reported only if it has the next expected sequence number.
    check("a1 | a1! | a3!", "a1", "");
}

#[test]
fn refuses_entries_before_the_store_exists() {
    let mut store = TestStore::default();
    let entries = vec![parse_entry("a1")];
    let outcome = store.apply(&Proposal::Ingest { entries });
    assert!(matches!(outcome, Outcome::Refused { .. }), "{outcome:?}");
    assert_eq!(store.view().entry_count().unwrap(), 0);
}

#[test]
fn totals_and_stock_match_the_receipts() {
    let (mut store, mut a, mut b) = two_lanes();
    store.ingest(&[
        a.write(Fact::LaneClosed),
        a.sell(DAY, &[("milk", 2000, 198), ("ham", 455, 250)]),
        a.sell(DAY, &[("milk", 1000, 99)]),
        b.sell("2026-11-26", &[("milk", 1000, 99)]),
        b.sell(DAY, &[]),
    ]);
    let total = |receipts, lines, minor: i64| DayFigures {
        lines,
        sales: Figures {
            receipts,
            gross: minor,
            net: minor,
            exempt: minor,
            total: minor,
            ..Figures::default()
        },
        // The cash total is net of change.
        tenders: [(TenderKind::Cash, minor)].into(),
        ..DayFigures::zero(Currency::USD)
    };
    let day = |text: &str| text.parse::<BusinessDay>().unwrap();
    let totals = store.view().daily_totals().unwrap().into_iter();
    assert_eq!(
        Vec::from_iter(totals.map(|(day, lane, total)| (day, lane, total.figures()))),
        [
            (day("2026-11-26"), lane('b'), total(1, 1, 99)),
            (day(DAY), lane('a'), total(2, 3, 547)),
            (day(DAY), lane('b'), total(1, 0, 0)),
        ]
    );
    for (item, milli) in [("milk", -4000), ("ham", -455), ("never", 0)] {
        let stock = moved_milli(&store.view(), item);
        assert_eq!(stock, milli, "{item}");
    }
}

#[test]
fn an_entry_of_a_later_release_is_kept_and_reported() {
    let (mut store, mut a) = one_lane();
    store.ingest(&[
        a.write_with_version(99, Fact::LaneClosed),
        a.sell(DAY, &[("1", 1000, 100)]),
    ]);
    assert_eq!(store.view().entry_count().unwrap(), 2);
    store.assert_raised(ExceptionKind::UnreadableFact, 'a', 1);
    // The entry will never be counted, so the message asks for a manual correction.
    for words in [
        "even after an upgrade",
        "the same version",
        "add it manually",
    ] {
        assert_first_exception_says(&store, words);
    }
    assert_eq!(store.view().daily_totals().unwrap()[0].2.receipts, 1);
}

#[test]
fn an_uncountable_receipt_does_not_block_others() {
    let (mut store, mut a) = one_lane();
    // The store has no items, so its currency is not fixed yet.
    let mut in_euros = receipt(cart_id('a', 2), DAY, &[]);
    let totals = &mut in_euros.totals;
    let eur = Money::zero(Currency::EUR);
    [totals.gross, totals.discount, totals.deposits] = [eur; 3];
    [totals.tax_added, totals.tax_included, totals.total] = [eur; 3];
    in_euros.tenders.clear();
    in_euros.change = eur;

    store.ingest(&[
        a.sell(DAY, &[("1", 1000, 100)]),
        a.complete(in_euros),
        a.sell(DAY, &[("1", 1000, 100)]),
    ]);
    assert_eq!(store.exception_kinds(), [ExceptionKind::NotCounted]);
    assert_first_exception_says(&store, "it is in EUR");
    let total = store.view().daily_totals().unwrap()[0].2.figures().sales;
    assert_eq!((total.receipts, total.total), (2, 200));
}

#[test]
fn adding_totals_is_atomic() {
    let one = |minor| {
        let mut total = DayTotal::zero(Currency::USD);
        let receipt = receipt(cart_id('a', 1), DAY, &[("1", 1000, minor)]);
        total.add_event(&completed(receipt)).unwrap();
        total
    };
    let mut sum = one(100);
    sum.add(&one(50)).unwrap();
    let figures = sum.figures();
    assert_eq!(
        (
            figures.sales.receipts,
            figures.sales.total,
            figures.tenders[&TenderKind::Cash]
        ),
        (2, 150, 150)
    );
    let before = sum.clone();
    assert_eq!(sum.add(&one(i64::MAX / 2 - 120)), Err(TotalError::TooLarge));
    let eur = DayTotal::zero(Currency::EUR);
    assert_matches!(sum.add(&eur), Err(TotalError::CurrencyMismatch { .. }));
    assert_eq!(sum, before);
}

proptest! {
    /// Submits arbitrary and possibly overlapping parts of the journals, followed by the complete journals.
    /// Each lane's entries must be applied exactly once and in order.
    #[test]
    #[ignore = "slow; run with --include-ignored"]
    fn any_sequence_of_offers_applies_each_entry_once_and_in_order(
        offers in prop::collection::vec((0..3_usize, 0..9_usize, 1..6_usize), 0..40),
        split in prop::collection::vec(any::<bool>(), 40),
    ) {
        let journals: Vec<Journal> = "abc".chars().map(journal).collect();
        let mut store = TestStore::with_lanes("abc");
        let mut pending: Vec<Entry> = Vec::new();
        for ((who, from, count), end_of_command) in offers.into_iter().zip(split) {
            let entries = &journals[who].entries;
            pending.extend_from_slice(&entries[from..(from + count).min(entries.len())]);
            if end_of_command {
                store.ingest(&std::mem::take(&mut pending));
            }
        }
        for journal in &journals {
            store.ingest(&journal.entries);
        }
        let mut applied: BTreeMap<LaneId, Vec<Entry>> = BTreeMap::new();
        for (expected, (global, entry)) in (1..).zip(store.view().entries_after(0, 100).unwrap()) {
            prop_assert_eq!(expected, global);
            applied.entry(entry.lane).or_default().push(entry);
        }
        for journal in &journals {
            prop_assert_eq!(&applied[&journal.lane], &journal.entries);
        }
        prop_assert!(store.exceptions().is_empty());
        prop_assert_eq!(sales_minor(&store), 3 * (101..=109).sum::<i64>());
    }
}
