//! Tests that customer records converge in any order, and that journals hold no personal details.

use catalog::CustomerField::{Email, Name, Note, Phone};
use catalog::{CustomerId, Reference, Tier, TierThresholds};
use ledger::{CustomerCursor, CustomerRecord, Edit, StoreId, Table, Tables};
use model::PurchaseHistory;
use proptest::prelude::*;

use crate::common::{contains_text, settings};
use crate::customers::{parse_fact, records};
use crate::fixtures::{Journal, TestStore};

const A: Option<StoreId> = Some(StoreId([0xa; 16]));
const B: Option<StoreId> = Some(StoreId([0xb; 16]));

fn person(origin: Option<StoreId>, name: &str) -> CustomerRecord {
    let mut record = CustomerRecord::new("700".into(), origin);
    assert!(record.write(Name, name, 10));
    record
}

fn merged(mut one: CustomerRecord, other: &CustomerRecord) -> CustomerRecord {
    one.merge(other.clone());
    one
}

fn spent(minor: i64) -> PurchaseHistory {
    PurchaseHistory {
        receipts: 1,
        spent_minor: minor,
        ..PurchaseHistory::default()
    }
}

fn cursor(change: u64) -> CustomerCursor {
    CustomerCursor {
        generation: 1,
        change,
    }
}

/// Returns a copy of one record after a few changes.
fn any_copy() -> impl Strategy<Value = CustomerRecord> {
    prop::collection::vec((0..9_u8, 0..12_u8), 0..5).prop_map(|steps| {
        let mut record = person(A, "Ada");
        for (kind, n) in steps {
            let text = n.to_string();
            let at_ms = u64::from(n / 3) + 9;
            match kind {
                0..3 => _ = record.write(Phone, &text, at_ms),
                3..5 => _ = record.write(Note, &text, at_ms),
                5 => record.make_alias(text.as_str().into()),
                6 if n < 3 => record.outlive_merges(),
                6 => record.make_alias(text.as_str().into()),
                7 => {
                    let shared = person(B, "Ada").for_store(cursor(n.into()), spent(n.into()));
                    record.merge(shared);
                }
                _ => record.erase(),
            }
        }
        record
    })
}

proptest! {
    #[test]
    fn merging_is_commutative_associative_and_idempotent(a in any_copy(), b in any_copy(), c in any_copy()) {
        let ab = merged(a.clone(), &b);
        prop_assert_eq!(&ab, &merged(b.clone(), &a));
        prop_assert_eq!(&ab, &merged(ab.clone(), &a));
        prop_assert!(ab.is_valid(0));
        prop_assert_eq!(merged(ab, &c), merged(a, &merged(b, &c)));
    }
}

#[test]
fn the_last_write_to_each_field_wins_even_with_a_slow_clock() {
    let mut one = person(A, "Ada");
    let mut other = person(A, "Ada");
    one.write(Phone, "1", 20);
    one.write(Email, "a@example.org", 20);
    other.write(Phone, "2", 30);
    let mut both = merged(one, &other);
    let field = |record: &CustomerRecord, field| record.customer().unwrap().field_text(field);
    assert_eq!(field(&both, Phone), "2");
    assert_eq!(field(&both, Email), "a@example.org");
    both.write(Phone, "", 5);
    assert_eq!(field(&merged(other, &both), Phone), "");
}

#[test]
fn an_erasure_wins_over_later_edits() {
    let mut erased = person(A, "Ada");
    let mut edited = person(A, "Ada");
    erased.erase();
    edited.write(Name, "Ada King", u64::MAX);
    assert_eq!(merged(edited, &erased), erased);
    assert_eq!(erased.customer(), None);
}

#[test]
fn no_journal_entry_has_personal_details() {
    let fields =
        "name=Quillon phone=5550199 email=q@example.org birthday=04-27 note=Vegan tier=gold";
    let entry = Journal::for_lane('a').write(parse_fact(&format!("new 800 {fields}"), 'a', 1));
    for detail in ["Quillon", "5550199", "q@example.org", "04-27", "Vegan"] {
        assert!(!contains_text(&entry, detail), "{detail}");
    }
    assert!(
        contains_text(&entry, "gold"),
        "changes to a customer's terms stay auditable"
    );
    let store = TestStore::with_lanes("a");
    let edit = Edit::new("101", records());
    let set = store
        .view()
        .prepare_change_set(edit, 1, 5)
        .unwrap()
        .unwrap();
    assert_eq!(set.changes, []);
}

#[test]
fn the_tier_follows_the_spend_in_all_stores() {
    let mut store = TestStore::with_lanes("a");
    let tiers = TierThresholds {
        silver_minor: 2000.try_into().ok(),
        gold_minor: 5000.try_into().ok(),
    };
    store.change_records(vec![settings(|it| it.tiers = tiers)]);
    let tier = |store: &TestStore, elsewhere_minor| {
        let record = person(A, "Ada").for_store(cursor(1), spent(elsewhere_minor));
        let mut store = store.clone();
        let bytes = record.to_bytes();
        store
            .tables
            .set(Table::Customer, b"700", Some(&bytes))
            .unwrap();
        store.view().customer(&"700".into()).unwrap().tier
    };
    assert_eq!(
        [1999, 2000].map(|it| tier(&store, it)),
        [Tier::Basic, Tier::Silver]
    );
    // The customer spends 20.00 in this store.
    store.ingest(&[Journal::for_lane('a').write(parse_fact("sell 700", 'a', 1))]);
    assert_eq!(
        [2999, 3000].map(|it| tier(&store, it)),
        [Tier::Silver, Tier::Gold]
    );
    let changes = store.view().history_changes_after(0, 9).unwrap();
    assert_eq!(changes, [(1, "700".into())]);
}

/// A store that keeps its journals and its directory in step, as its leader does.
struct ChainStore {
    committed: TestStore,
    /// The committed state and the directory.
    store: TestStore,
    journal: Journal,
}

impl ChainStore {
    fn records(&self) -> Vec<CustomerRecord> {
        self.store.view().customer_records_after(None, 99).unwrap()
    }

    fn current(&self, number: u8) -> CustomerId {
        let id = number.to_string().as_str().into();
        self.store.view().attributed_customer(&id).unwrap().unwrap()
    }

    fn receive(&mut self, records: impl IntoIterator<Item = CustomerRecord>) {
        for mut record in records {
            if let Some(old) = self.store.view().customer_record(&record.id).unwrap() {
                record.merge(old);
            }
            let key = record.id.0.as_bytes();
            let bytes = record.to_bytes();
            self.store
                .tables
                .set(Table::Customer, key, Some(&bytes))
                .unwrap();
        }
    }

    fn journal_merge(&mut self, from: &CustomerId, into: &CustomerId) {
        let fact = parse_fact(&format!("{from} is {into}"), 'a', 0);
        self.committed.ingest_fact(&mut self.journal, fact);

        let records = self.records();
        self.store = self.committed.clone();
        self.receive(records);
    }

    fn review(&mut self) {
        for record in self.records() {
            for (from, into) in self.store.view().merges_behind_directory(&record).unwrap() {
                self.journal_merge(&from, &into);
            }
            self.receive(self.store.view().survivor_of_cycle(&record.id).unwrap());
        }
        for record in self.records() {
            let view = self.store.view();
            self.receive(view.record_behind_journals(&record.id, A.unwrap()).unwrap());
        }
    }
}

proptest! {
    /// In each step, a store merges two customers, and may then hear from another store.
    #[test]
    fn stores_agree_on_the_survivor_of_any_merges(
        steps in prop::collection::vec((0..3_usize, 0..5_u8, 0..5_u8, 0..9_usize), 1..8)
    ) {
        let mut stores = [(); 3].map(|()| {
            let store = TestStore::with_lanes("a");
            let mut new = ChainStore { committed: store.clone(), store, journal: Journal::for_lane('a') };
            new.receive((0..5).map(|number| CustomerRecord::new(number.to_string().as_str().into(), None)));
            new
        });

        for &(at, from, into, other) in &steps {
            let from = stores[at].current(from);
let into = stores[at].current(into);
            if from != into {
                stores[at].journal_merge(&from, &into);
                let mut alias = CustomerRecord::new(from, None);
                alias.make_alias(into);
                stores[at].receive([alias]);
            }
            if let Some(records) = stores.get(other).map(ChainStore::records) {
                stores[at].receive(records);
                stores[at].review();
            }
        }
        for _ in 0..6 {
            let all = Vec::from_iter(stores.iter().flat_map(ChainStore::records));
            for store in &mut stores {
                store.receive(all.clone());
                store.review();
            }
        }

        for (_, from, into, _) in steps {
            let kept = stores[0].current(from);
            for store in &stores {
                prop_assert_eq!([&store.current(from), &store.current(into)], [&kept; 2]);
                let record = store.store.view().customer_record(&kept).unwrap().unwrap();
                prop_assert!(record.merged_into().is_empty(), "lists leave out aliases");
            }
        }
    }
}
