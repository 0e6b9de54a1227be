//! Tests that change sets are atomic, and that their result does not depend on the order of application.

use catalog::{
    BookVersion, ConflictRule, Department, Item, Layer, PromotionRecord, PublishedSlot, Recall,
    Record, RecordKind, Reference, Role, Settings, SlotAction,
};
use ledger::{
    Credential, CredentialHolder, Edit, Entry, ExceptionKind, Fact, FormOrigin, Journals, LaneId,
    Revision, Row, Seq, StoreView, Table, TableError, TentativeBook,
};
use proptest::prelude::*;

use crate::common::{
    assert_contains, contains_text, person, price_at, priced, settings, stock_record, stored_item,
};
use crate::fixtures::{DAY, Journal, TestStore, employee, item, lane_started};
use crate::publish::{conflict_rule, last_publication, publication, to_slot};
use crate::reference::{promotion, promotion_names};

/// A lane with its own view of the store.
#[derive(Clone)]
struct Editor {
    number: u32,
    journal: Journal,
    store: TestStore,
}

impl Editor {
    fn view(&self) -> StoreView<'_> {
        self.store.view()
    }

    fn change_set_of_form(&self, form: &str) -> Revision {
        self.view().change_set_of_form(form).unwrap().unwrap()
    }

    /// Journals an edit and returns the resulting version, or `None` if the edit is refused.
    fn edit(&mut self, now_ms: u64, edit: Edit) -> Option<BookVersion> {
        let prepared = self.view().prepare_change_set(edit, self.number, now_ms);
        let mut set = prepared.unwrap().ok()?;
        for part in set.split_off_parts() {
            set.parts.push(self.journal.write(part).seq);
        }
        Some(self.write(Fact::ChangeSet(Box::new(set))))
    }

    fn change(&mut self, now_ms: u64, records: Vec<Record>) -> BookVersion {
        self.edit(now_ms, Edit::new("101", records)).unwrap()
    }

    /// Schedules a change to start at time 50.
    fn schedule(&mut self, now_ms: u64, mut edit: Edit) -> Option<BookVersion> {
        edit.starts_ms = Some(50);
        self.edit(now_ms, edit)
    }

    fn publish(&mut self, now_ms: u64, number: u64, at_ms: u64, records: Vec<Record>) {
        let edit = publication(&self.store, (number, number - 1), at_ms, records);
        self.edit(now_ms, edit).unwrap();
    }

    fn write(&mut self, fact: Fact) -> BookVersion {
        self.journal.write(fact);
        self.store.ingest(&self.journal.entries);
        self.view().version()
    }

    fn receive(&mut self, other: &Editor) {
        self.store.ingest(&other.journal.entries);
    }
}

impl Journals for Editor {
    fn entry(&self, _: LaneId, seq: Seq) -> Result<Option<Entry>, TableError> {
        Ok(self.journal.entries.get(seq as usize - 1).cloned())
    }
}

/// Returns three lanes of a store that has `records`.
fn lanes(records: Vec<Record>) -> [Editor; 3] {
    let mut store = TestStore::with_lanes("abc");
    store.change_records(records);
    [(1, 'a'), (2, 'b'), (3, 'c')].map(|(number, letter)| Editor {
        number,
        journal: Journal::for_lane(letter),
        store: store.clone(),
    })
}

/// Exchanges the journals of two lanes, and checks that the lanes then agree.
fn merge(a: &mut Editor, b: &mut Editor) {
    a.receive(b);
    b.receive(a);
    assert_same_reference(&a.store, &b.store);
}

#[track_caller]
fn assert_same_reference(one: &TestStore, other: &TestStore) {
    assert_eq!(reference_rows(one), reference_rows(other));
}

fn reference_rows(store: &TestStore) -> Vec<(Table, Vec<Row>)> {
    let tables = Table::ALL.into_iter().filter(|table| table.is_reference());
    let rows = tables.map(|table| (table, store.rows(table)));
    // The rows of stock also record the order of application, so only the levels are compared.
    let levels = store
        .view()
        .stock_after(None, usize::MAX)
        .unwrap()
        .into_iter();
    let levels =
        levels.map(|(item, level)| (item.0.into_bytes(), format!("{level:?}").into_bytes()));
    rows.chain([(Table::Stock, levels.collect())]).collect()
}

fn price(lane: &Editor, id: &str) -> i64 {
    stored_item(&lane.store, id).price.minor()
}

#[test]
fn the_newer_edit_of_a_field_wins_and_other_fields_survive() {
    let [mut a, mut b, _] = lanes(vec![priced("milk", 100)]);
    let mut whole = item("milk", 110, &[]);
    whole.description = "Whole milk".to_owned();
    a.change(10, vec![Record::Item(whole)]);
    b.change(20, vec![priced("milk", 120)]);
    merge(&mut a, &mut b);
    let milk = stored_item(&a.store, "milk");
    assert_eq!(
        (milk.description.as_str(), milk.price.minor()),
        ("Whole milk", 120)
    );
    // An edit replaces the value that its author saw, even if the lane's clock is behind.
    a.change(5, vec![priced("milk", 90)]);
    merge(&mut a, &mut b);
    assert_eq!(price(&b, "milk"), 90);
    // A price that a file states wins over an older edit, even if it is not new to its own lane.
    a.change(30, vec![priced("milk", 130)]);
    let stated = catalog::RecordWrite::select(&priced("milk", 90), [Record::PRICE.into()].into());
    b.edit(
        40,
        Edit {
            writes: vec![stated],
            ..Edit::new("101", Vec::new())
        },
    );
    merge(&mut a, &mut b);
    assert_eq!(price(&a, "milk"), 90);
}

#[test]
fn disconnected_edits_of_different_promotions_both_survive() {
    let names = |lane: &Editor| promotion_names(&lane.view(), lane.view().version());
    let [mut a, mut b, _] = lanes(["tea", "jam", "old"].map(|id| promotion(id, id)).to_vec());
    let removal = Record::Promotion(PromotionRecord::removed("old"));

    let pinned = a.change(10, vec![promotion("tea", "tea2"), removal]);
    b.change(20, vec![promotion("jam", "jam2"), promotion("new", "new")]);
    merge(&mut a, &mut b);
    assert_eq!(names(&b), "jam2 new tea2");
    assert_eq!(promotion_names(&b.view(), pinned), "jam tea2");

    // An imported file replaces the store's own promotions.
    let own = a.view().own_promotions().unwrap();
    let file = PromotionRecord::expand("[[promotion]]\nid = 'tea'", &own).unwrap();
    a.change(30, file.into_iter().map(Record::Promotion).collect());
    merge(&mut a, &mut b);
    assert_eq!(names(&b), "tea");
}

#[test]
fn a_pinned_version_ignores_older_change_sets_that_arrive_later() {
    let [mut a, mut b, _] = lanes(vec![
        priced("milk", 100),
        priced("tea", 200),
        promotion("p", "first"),
    ]);
    let at_a = a.change(10, vec![priced("milk", 110), promotion("p", "second")]);
    let at_b = b.change(20, vec![priced("tea", 220)]);
    assert_ne!(at_a, at_b);
    merge(&mut a, &mut b);
    for lane in [a, b] {
        let view = lane.view();
        let book = |version| {
            let price = |id| price_at(&lane.store, id, version).minor();
            format!(
                "{} {} {}",
                price("milk"),
                price("tea"),
                promotion_names(&view, version)
            )
        };
        assert_eq!(
            [at_a, at_b, view.version()].map(book),
            ["110 200 second", "100 220 first", "110 220 second"]
        );
        assert!(view.version() > at_a.max(at_b));
    }
}

#[test]
fn a_large_change_set_is_atomic_wherever_its_journal_ends() {
    let list = |cents| Vec::from_iter((0..600).map(|n| priced(&n.to_string(), cents)));
    let [mut a, b, _] = lanes(list(100));
    a.change(10, list(200));
    let (marker, parts) = a.journal.entries.split_last().unwrap();
    assert!(parts.len() > 2);
    for committed in 0..=parts.len() {
        let mut store = b.store.clone();
        store.ingest(&parts[..committed]);
        assert_same_reference(&store, &b.store);
        // The tentative state takes the remaining parts from the journal.
        let book = TentativeBook::build(&store.tables, &a, std::slice::from_ref(marker)).unwrap();
        let items = book.scan(&store.tables, Table::Item, &[], 1000).unwrap();
        assert_eq!(items, a.store.rows(Table::Item));
    }
    assert_eq!((price(&a, "0"), price(&a, "599")), (200, 200));
    assert_eq!(a.store.rows(Table::ChangePart), []);
}

#[test]
fn a_restart_discards_the_parts_of_an_unfinished_change_set_only() {
    let list = || Vec::from_iter((0..300).map(|n| priced(&n.to_string(), 200)));
    let [mut a, ..] = lanes(vec![]);
    a.schedule(10, Edit::new("101", list()));
    a.write(Fact::ChangePart(vec![1, 2, 3]));
    a.write(lane_started(1));
    let id = *a.view().scheduled_change_sets().unwrap().first().unwrap();
    a.write(Fact::ChangeSetDue { id });
    assert_eq!(a.view().item_count().unwrap(), 300);
    assert_eq!(a.store.rows(Table::ChangePart), []);
}

fn from_form(id: &str, cancels: Option<Revision>, records: Vec<Record>) -> Edit {
    let form = Some(FormOrigin {
        id: id.to_owned(),
        undoes: None,
        cancels,
    });
    Edit {
        form,
        ..Edit::new("101", records)
    }
}

#[test]
fn another_lane_can_undo_a_change_and_later_changes_are_kept() {
    let [mut a, mut b, _] = lanes(vec![priced("milk", 100), priced("tea", 100)]);
    let records = ["milk", "tea", "jam"].map(|id| priced(id, 200));
    a.edit(10, from_form("raise", None, records.into()));
    a.change(20, vec![priced("tea", 300)]);
    b.receive(&a);
    let id = b.change_set_of_form("raise");
    let inverse = b.view().inverse_records(id).unwrap();
    b.change(30, inverse);
    assert_eq!((price(&b, "milk"), price(&b, "tea")), (100, 300));
    assert!(stored_item(&b.store, "jam").archived);
    assert_eq!(b.view().inverse_records(id).unwrap(), []);
}

#[test]
fn an_undo_does_not_restore_a_replaced_pin() {
    let mut person = employee("301");
    let [mut a, ..] = lanes(vec![Record::Employee(person.clone())]);
    person.pin_hash.push('x');
    a.edit(10, from_form("pin", None, vec![Record::Employee(person)]));

    let id = a.change_set_of_form("pin");
    assert_eq!(a.view().inverse_records(id).unwrap(), []);
}

#[test]
fn a_canceled_change_set_never_starts_even_if_it_arrives_later() {
    let [mut a, mut b, mut c] = lanes(vec![priced("milk", 100)]);
    let raise = |form| from_form(form, None, vec![priced("milk", 200)]);
    a.schedule(10, raise("first"));
    b.receive(&a);
    let id = b.change_set_of_form("first");
    b.edit(20, from_form("cancel", Some(id), vec![]));
    c.receive(&b);
    c.receive(&a);
    a.receive(&b);
    for lane in [&mut a, &mut c] {
        lane.write(Fact::ChangeSetDue { id });
        assert_eq!(price(lane, "milk"), 100);
    }
    // The same start time can be used again.
    a.schedule(30, raise("second"));
    let id = a.change_set_of_form("second");
    a.write(Fact::ChangeSetDue { id });
    assert_eq!(price(&a, "milk"), 200);
}

#[test]
fn a_change_set_with_a_missing_part_changes_nothing() {
    let [mut a, b, _] = lanes(vec![]);
    let prepared = a
        .view()
        .prepare_change_set(Edit::new("101", vec![priced("milk", 1)]), 1, 10);
    let mut set = prepared.unwrap().unwrap();
    set.parts = vec![77];
    a.write(Fact::ChangeSet(Box::new(set)));
    assert_same_reference(&a.store, &b.store);
    assert_eq!(
        a.store.exceptions(),
        [(ExceptionKind::UnreadableFact, None)]
    );
}

#[test]
fn a_scheduled_change_set_starts_once_and_replaces_edits_made_before_its_start() {
    let [mut a, mut b, mut c] = lanes(vec![priced("milk", 100)]);
    let before = a.view().version();
    let scheduled = a.schedule(10, Edit::new("101", vec![priced("milk", 80)]));
    assert_eq!((scheduled, price(&a, "milk")), (Some(before), 100));
    a.change(20, vec![priced("milk", 120)]);
    b.receive(&a);
    let id = *b.view().scheduled_change_sets().unwrap().first().unwrap();
    assert_eq!(
        a.write(Fact::ChangeSetDue { id }),
        b.write(Fact::ChangeSetDue { id })
    );
    merge(&mut a, &mut b);
    // The report that the change set is due arrives before the change set.
    c.receive(&b);
    c.receive(&a);
    assert_same_reference(&c.store, &a.store);
    assert_eq!(price(&c, "milk"), 80);
}

#[test]
fn a_second_copy_of_a_publication_does_not_undo_later_edits_or_sales() {
    let records = || vec![priced("milk", 110), stock_record("milk", 9000)];
    let [mut a, mut b, _] = lanes(vec![priced("milk", 100)]);
    a.publish(10, 1, 5, records());
    a.change(20, vec![priced("milk", 120)]);
    a.journal.sell(DAY, &[("milk", 1000, 120)]);
    a.write(Fact::LaneClosed);
    b.publish(30, 1, 5, records());
    merge(&mut a, &mut b);
    assert_eq!(price(&b, "milk"), 120);
    assert_eq!(b.view().stock_milli(&"milk".into()).unwrap(), 8000);
    assert_eq!(a.store.exceptions(), []);
}

#[test]
fn the_store_rule_also_protects_an_edit_that_the_downloading_lane_has_not_seen() {
    let [mut a, mut b, _] = lanes(vec![conflict_rule(RecordKind::Prices, ConflictRule::Store)]);
    a.publish(2, 1, 2, vec![priced("milk", 100)]);
    b.receive(&a);
    b.change(10, vec![priced("milk", 120)]);
    a.publish(30, 2, 20, vec![priced("milk", 110)]);
    assert_eq!(price(&a, "milk"), 110);
    merge(&mut a, &mut b);
    assert_eq!(price(&a, "milk"), 120);
}

#[test]
fn a_store_keeps_a_manager_when_two_lanes_remove_each_others() {
    let [mut a, mut b, _] = lanes(vec![person("1", Role::Manager), person("2", Role::Manager)]);
    a.change(10, vec![person("2", Role::Cashier)]);
    b.change(20, vec![person("1", Role::Cashier)]);
    merge(&mut a, &mut b);
    let is_manager = |lane: &Editor, id: &str| {
        lane.view()
            .employee(&id.into())
            .unwrap()
            .is_active_manager()
    };
    assert_eq!((is_manager(&a, "1"), is_manager(&a, "2")), (true, false));
    assert_eq!(
        a.store.exceptions(),
        [(ExceptionKind::RecordConflict, None)]
    );
    a.change(30, vec![person("3", Role::Manager)]);
    assert_eq!((is_manager(&a, "1"), is_manager(&a, "3")), (false, true));
}

#[test]
fn a_redacted_fact_contains_no_secrets() {
    let [mut a, ..] = lanes(vec![]);
    let employee = |n: u32| person(&n.to_string(), Role::Cashier);
    a.change(10, vec![person("1", Role::Manager)]);
    a.change(20, (2..1000).map(employee).collect());
    let has_pin = |entry: &Entry| contains_text(entry, "argon2");
    assert!(a.journal.entries[..2].iter().all(has_pin));
    for entry in a.journal.entries.clone() {
        for fact in [entry.body().unwrap().fact, Fact::salvage(&[entry], None)] {
            let shown = a.journal.write(fact.redacted());
            assert!(!has_pin(&shown));
        }
    }
}

/// Returns one of a few edits that overlap in every kind of record.
fn some_edit(kind: u8, n: u8, store: &TestStore) -> Edit {
    let id = ["1", "2"][usize::from(n % 2)];
    let text = n.to_string();
    let record = match kind {
        0 => priced(id, n.into()),
        1 => Record::Item(Item {
            description: text,
            ..item(id, 1, &[["4011", "4012"][usize::from(n / 2 % 2)]])
        }),
        2 => person(id, [Role::Manager, Role::Cashier][usize::from(n / 2 % 2)]),
        3 => Record::Department(Department {
            id: id.into(),
            name: text,
        }),
        4 => promotion(id, &text),
        5 => Record::Settings(Settings {
            receipt_footer: text,
            conflicts: (n > 3)
                .then_some((RecordKind::Prices, ConflictRule::Store))
                .into_iter()
                .collect(),
            ..Settings::default()
        }),
        6 => stock_record(id, n.into()),
        7 => Record::Recall(Recall {
            item: id.into(),
            all_lots: n > 3,
            lots: Vec::new(),
            reason: text,
            issuer: catalog::RecallIssuer::Store,
        }),
        8 => {
            let credential = (n > 3).then(|| Credential::new(&text, [].into()));
            let credentials = vec![(CredentialHolder::Employee(id.into()), credential)];
            return Edit {
                credentials,
                ..Edit::default()
            };
        }
        // Each lane downloads the publication after the last one that it knows.
        _ => {
            let after = last_publication(store);
            let actions = [
                SlotAction::Set,
                SlotAction::Reset,
                SlotAction::Set,
                SlotAction::Clear,
            ];
            let slot = PublishedSlot {
                layer: [Layer::Chain, Layer::Region][usize::from(n / 4)],
                ms: 17 * after % 40,
                origin: after + 1,
                action: actions[after as usize % 4],
            };
            let writes = some_edit(kind % 6, n, store).writes;
            let records = writes.iter().filter_map(|it| it.as_whole().cloned());
            return to_slot(store, slot, after, records.collect());
        }
    };
    Edit::new("101", vec![record])
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(100))]

    /// The lanes have unrelated clocks and see only some of each other's journals.
    #[test]
    fn the_order_of_journals_does_not_matter(
        steps in prop::collection::vec((0..3_usize, 0..17_u8, 0..8_u8, 0..40_u64, 0..6_usize), 1..20),
        order in prop::collection::vec(0..3_usize, 30),
    ) {
        let mut all = lanes(vec![priced("1", 100), person("1", Role::Manager), person("2", Role::Manager)]);
        let mut mixed = all[0].store.clone();
        for (lane, kind, n, now_ms, source) in steps {
            if let Some(source) = all.get(source).cloned() {
                all[lane].receive(&source);
            }
            let edit = some_edit(kind, n, &all[lane].store);
            all[lane].edit(now_ms, edit);
        }
        let mut pending = all.clone().map(|lane| lane.journal.entries.into_iter());
        for lane in order {
            mixed.ingest(&Vec::from_iter(pending[lane].next()));
        }
        mixed.ingest(&Vec::from_iter(pending.into_iter().flatten()));
        for mut lane in all.clone() {
            all.iter().for_each(|other| lane.receive(other));
            assert_same_reference(&lane.store, &mixed);
        }
    }
}

#[test]
fn a_change_of_currency_cannot_be_scheduled() {
    let edit = || {
        Edit::new(
            "101",
            vec![settings(|it| it.currency = money::Currency::EUR)],
        )
    };
    let mut store = TestStore::with_lanes("a");
    let refusal = store
        .edit(
            10,
            Edit {
                starts_ms: Some(50),
                ..edit()
            },
        )
        .unwrap_err();
    assert_contains(refusal, "cannot be scheduled");
    store.edit(10, edit()).unwrap();
}

#[test]
fn a_second_hiring_of_one_number_undoes_no_change_to_the_first() {
    let hired = catalog::Employee {
        role: Role::Supervisor,
        ..employee("7")
    };
    let changes: [fn(&mut catalog::Employee); 3] = [
        |it| it.left = true,
        |it| it.role = Role::Cashier,
        |it| it.pin_hash.push('x'),
    ];

    for change in changes {
        let [mut a, mut b, _] = lanes(Vec::new());
        let mut changed = hired.clone();
        change(&mut changed);

        a.change(10, vec![Record::Employee(hired.clone())]);
        a.change(20, vec![Record::Employee(changed.clone())]);
        b.change(30, vec![Record::Employee(hired.clone())]);
        merge(&mut a, &mut b);

        assert_eq!(b.view().employee(&hired.id), Some(changed));
    }
}

#[test]
fn the_later_of_two_costs_with_one_start_counts() {
    for is_reversed in [false, true] {
        let [mut a, ..] = lanes(vec![priced("milk", 100)]);
        for (now_ms, text) in [(10, "10.00"), (20, "0.50")] {
            let record = Record::Stock {
                item: "milk".into(),
                milli: None,
                cost: Some(crate::stock::cost(text)),
            };
            a.schedule(now_ms, Edit::new("101", vec![record]));
        }

        let mut waiting = Vec::from_iter(a.view().scheduled_change_sets().unwrap());
        if is_reversed {
            waiting.reverse();
        }
        for id in waiting {
            a.write(Fact::ChangeSetDue { id });
        }

        let level = a.view().stock_level(&"milk".into()).unwrap().unwrap();
        assert_eq!(level.stock.cost, Some(crate::stock::cost("0.50")));
    }
}
