//! Tests that a bad entry or record is reported, has no effect, and blocks nothing else.

use catalog::{Record, TaxThreshold};
use ledger::{
    ExceptionKind, Fact, MemoryTables, Proposal, RULE_FAILED, Row, Table, TableError, Tables, apply,
};
use model::Receipt;
use money::{Currency, Money};

use crate::common::{assert_first_exception_says, assert_hash_is_current, priced};
use crate::fixtures::{
    DAY, Journal, TestStore, cart_id, completed_fact, employee, item, line_total, moved_milli,
    one_lane, receipt, register_fact, tax, usd,
};
use crate::samples;

/// Tables that fail whenever the receipt `1-000001` is looked up, after its totals have been written.
struct Faulty<'a> {
    tables: &'a mut MemoryTables,
    fault: fn() -> Result<Option<Vec<u8>>, TableError>,
}

impl Tables for Faulty<'_> {
    fn get(&self, table: Table, key: &[u8]) -> Result<Option<Vec<u8>>, TableError> {
        if (table, key) == (Table::Receipt, &b"1-000001"[..]) {
            return (self.fault)();
        }
        self.tables.get(table, key)
    }

    fn set(&mut self, table: Table, key: &[u8], value: Option<&[u8]>) -> Result<(), TableError> {
        self.tables.set(table, key, value)
    }

    fn scan(&self, table: Table, from: &[u8], limit: usize) -> Result<Vec<Row>, TableError> {
        self.tables.scan(table, from, limit)
    }
}

/// Checks that the first of two sales was quarantined for `reason`, and that only the second one counts.
fn assert_first_quarantined(store: &TestStore, reason: &str) {
    let view = store.view();
    store.assert_raised(ExceptionKind::Quarantined, 'a', 1);
    assert_first_exception_says(store, reason);
    assert_eq!(view.entries_after(0, 9).unwrap().len(), 2, "both are kept");
    let total = view.daily_totals().unwrap()[0].2.figures().sales;
    assert_eq!((total.receipts, total.total), (1, 100));
    assert_eq!(moved_milli(&view, "1"), -1000);
    assert_hash_is_current(store);
}

fn sale(number: u64, change: impl FnOnce(&mut Receipt)) -> Fact {
    let mut sold = receipt(cart_id('a', number), DAY, &[("1", 1000, 100)]);
    sold.totals.lines = vec![line_total(1, usd(100))];
    change(&mut sold);
    completed_fact(sold)
}

fn two_sales(change: impl FnOnce(&mut Receipt)) -> Proposal {
    let mut journal = Journal::for_lane('a');
    let entries = [sale(1, change), sale(2, |_| ())].map(|fact| journal.write(fact));
    Proposal::Ingest {
        entries: entries.into(),
    }
}

#[test]
fn an_invalid_receipt_is_quarantined_and_later_ones_count() {
    let check = |change: &dyn Fn(&mut Receipt), reason: &str| {
        let mut store = TestStore::with_lanes("a");
        store.change_records(vec![priced("1", 100)]);
        store.apply(&two_sales(change));
        assert_first_quarantined(&store, reason);
    };
    let eur = Money::zero(Currency::EUR);
    let mixed = "receipt 1-000001: it has amounts in both USD and EUR";
    check(&|sold| sold.totals.lines[0].discount = eur, mixed);
    check(&|sold| sold.totals.total = usd(i64::MAX), "too large");
    check(&|sold| sold.change = usd(i64::MIN), "too large");
    let all_in_euros = |sold: &mut Receipt| {
        let mut bytes = cbor4ii::serde::to_vec(Vec::new(), sold).unwrap();
        while let Some(at) = bytes.windows(3).position(|code| code == b"USD") {
            bytes[at..at + 3].copy_from_slice(b"EUR");
        }
        *sold = cbor4ii::serde::from_slice(&bytes).unwrap();
    };
    check(&all_in_euros, "it is in EUR, not in USD");
}

#[test]
fn a_failing_rule_leaves_no_partial_writes() {
    let run = |fault| {
        let mut store = TestStore::with_lanes("a");
        let tables = &mut store.tables;
        let outcome = apply(&mut Faulty { tables, fault }, 9, &two_sales(|_| ()));
        outcome.map(|_| store)
    };
    let panicked = run(|| panic!("a bug in a rule")).unwrap();
    assert_first_quarantined(&panicked, RULE_FAILED);
    let undecodable = run(|| Ok(Some(vec![0xff]))).unwrap();
    assert_first_quarantined(&undecodable, RULE_FAILED);
    // A disk fails on one lane only, so that lane must not quarantine an entry that its peers apply.
    let disk_failure = run(|| {
        Err(TableError {
            action: "read",
            reason: "the disk failed".to_owned(),
        })
    });
    assert!(disk_failure.is_err());
}

#[test]
fn a_sale_with_a_quarantined_receipt_cannot_be_taken_over() {
    let (mut store, mut journal) = one_lane();
    let mut is_open_after = |fact| {
        store.ingest_fact(&mut journal, fact);
        sale::LiveQueries::open_sale(&store.view(), 1).is_some()
    };
    let mut events = samples::events().into_iter();
    let event = events.find(|event| event.name() == "cart-opened").unwrap();
    assert!(is_open_after(register_fact(event)));
    assert!(!is_open_after(sale(3, |sold| sold.change = usd(i64::MIN))));
}

#[test]
fn an_invalid_published_record_is_skipped_and_reported() {
    let check = |record: Record, reason: &str| {
        let mut store = TestStore::with_lanes("a");
        let good = catalog::Item {
            tax: "none".into(),
            ..item("good", 100, &[])
        };
        let records = vec![record, Record::Item(good)];
        let edit = crate::publish::publication(&store, (1, 0), 0, records);
        store.edit(0, edit).unwrap();
        let view = store.view();
        assert_first_exception_says(&store, reason);
        assert_eq!(view.item_count().unwrap(), 1);
        assert!(view.employees().unwrap().is_empty() && view.taxes().unwrap().is_empty());
    };
    let mut slow = employee("101");
    slow.pin_hash = slow.pin_hash.replace("t=2", "t=4000000000");
    check(
        Record::Employee(slow),
        "Employee 101 cannot be used: the PIN",
    );
    check(priced("1", -1), "negative or too large");
    check(priced("1", i64::MAX), "negative or too large");
    let mut wordy = item("1", 100, &[]);
    wordy.description = "x".repeat(100_000);
    check(Record::Item(wordy), "too long");
    let mut part = samples::state_tax();
    part.threshold = Some(TaxThreshold::OnlyAbove(Money::zero(Currency::EUR)));
    let mut tax = tax("state", "State", part.rate);
    tax.parts.push(part);
    check(Record::Tax(tax), "Tax state is priced in EUR");
}
