//! Tests that head office publications are applied once and in order, and that unusable or conflicting
//! records raise exceptions.

use catalog::{
    ConflictRule, Employee, ItemId, Layer, PublishedSlot, Record, RecordKind, Reference, Role,
    Settings, SlotAction,
};
use ledger::{
    AppliedPublication, ChangeSource, Edit, ExceptionKind, PUBLICATIONS_KEPT, StagedPublication,
};
use money::{Currency, Money};

use crate::common::{
    assert_first_exception_says, open_count, person, priced, settings, stored_item,
};
use crate::fixtures::{TestStore, item};

/// Returns a publication of complete records to the chain.
pub fn publication(
    store: &TestStore,
    (number, after): (u64, u64),
    ms: u64,
    records: Vec<Record>,
) -> Edit {
    let slot = PublishedSlot {
        ms,
        origin: number,
        ..PublishedSlot::default()
    };
    to_slot(store, slot, after, records)
}

pub fn to_slot(store: &TestStore, slot: PublishedSlot, after: u64, records: Vec<Record>) -> Edit {
    let view = store.view();
    let position = AppliedPublication {
        number: slot.origin,
        after,
    };
    let mut staged = StagedPublication::new(&view, "hq".to_owned(), position, slot.ms).unwrap();
    let group = records
        .iter()
        .map(|it| (it.clone(), catalog::RecordWrite::from(it.clone()).fields()));
    staged.add(slot, group.collect(), 0).unwrap();
    staged.into_edits().unwrap().remove(0)
}

pub fn last_publication(store: &TestStore) -> u64 {
    store.view().applied_publications().unwrap().last
}

pub fn conflict_rule(kind: RecordKind, rule: ConflictRule) -> Record {
    settings(|it| it.conflicts = [(kind, rule)].into())
}

fn milk(cents: i64) -> Record {
    priced("milk", cents)
}

fn price(store: &TestStore, id: &str) -> Option<i64> {
    let item = store.view().item(&ItemId::from(id));
    item.map(|item| item.price.minor())
}

#[test]
fn applies_each_publication_once_and_in_order() {
    let mut store = TestStore::with_lanes("ab");
    let mut check = |number, after, cents, last: u64| {
        let edit = publication(&store, (number, after), 0, vec![milk(cents)]);
        store.edit(0, edit).unwrap();
        assert_eq!(last_publication(&store), last, "{number} after {after}");
        price(&store, "milk")
    };
    assert_eq!(check(2, 1, 105, 0), Some(105), "the first is still missing");
    assert_eq!(check(1, 0, 100, 2), Some(105), "it arrives late");
    assert_eq!(check(1, 0, 100, 2), Some(105), "a second copy");
    // Publication 3 was for other stores.
    assert_eq!(check(4, 2, 110, 4), Some(110));
    assert_eq!(check(2, 1, 105, 4), Some(110));
    assert_eq!(check(5, 4, 120, 5), Some(120));
}

#[test]
fn unusable_records_raise_an_exception_and_block_nothing() {
    let mut store = TestStore::with_lanes("a");
    let tax = testkit::journals::tax("standard", "Sales tax", money::Rate::ZERO);
    store
        .edit(0, Edit::new("owner", vec![Record::Tax(tax)]))
        .unwrap();

    let mut foreign = item("wine", 700, &[]);
    foreign.price = Money::from_minor(700, Currency::EUR);
    let records = vec![milk(100), Record::Item(foreign), milk(105)];
    let mut edit = publication(&store, (1, 0), 0, records);
    assert_eq!(edit.rejected_ids, ["wine"]);
    edit.skipped
        .push("A record is of a later release.".to_owned());
    // A second copy raises no second exception.
    for copy in [edit.clone(), edit] {
        store.edit(0, copy).unwrap();
    }
    assert_eq!(price(&store, "milk"), Some(105));
    assert_eq!(price(&store, "wine"), None);
    assert_eq!(store.exceptions(), [(ExceptionKind::RecordsRejected, None)]);
    for words in ["publication 1: 2 of its 4 records", "later release", "wine"] {
        assert_first_exception_says(&store, words);
    }
    publish_at(&mut store, 0, vec![milk(110)]);
    assert_eq!(price(&store, "milk"), Some(110));
    assert_eq!(store.exceptions().len(), 1);
}

#[test]
fn remembers_a_bounded_number_of_publications() {
    let mut store = TestStore::with_lanes("a");
    let all = PUBLICATIONS_KEPT as u64 + 3;
    for number in 1..=all {
        publish_at(&mut store, 0, vec![milk(number as i64)]);
    }
    let published = store.view().applied_publications().unwrap();
    assert_eq!(published.last, all);
    let kept = published.recent.iter().map(|applied| applied.number);
    assert!(kept.eq(4..=all));
}

fn change_at(store: &mut TestStore, at_ms: u64, records: Vec<Record>) {
    store.edit(at_ms, Edit::new("101", records)).unwrap();
}

fn publish_at(store: &mut TestStore, at_ms: u64, records: Vec<Record>) {
    let after = last_publication(store);
    let edit = publication(store, (after + 1, after), at_ms, records);
    store.edit(at_ms, edit).unwrap();
}

/// Accepts the records that are held back for the first exception, and returns their number.
fn accept_published(store: &mut TestStore) -> Result<usize, String> {
    let records = store.view().held_back_records(1).unwrap();
    let count = records.len();
    let edit = Edit {
        source: ChangeSource::Accepted,
        ..Edit::new("101", records)
    };
    store.edit(220, edit).map(|_| count)
}

fn with_rule(kind: RecordKind, rule: ConflictRule) -> TestStore {
    let mut store = TestStore::with_lanes("a");
    store.change_records(vec![conflict_rule(kind, rule)]);
    store
}

/// A test case for one record type: the type, a function that builds version `n` of a record, and a function
/// that reads the store's current version.
type Versioned = (RecordKind, fn(i64) -> Record, fn(&TestStore) -> String);

const KINDS: [Versioned; 3] = [
    (RecordKind::Prices, milk, |fixture| {
        price(fixture, "milk").unwrap().to_string()
    }),
    (
        RecordKind::Promotions,
        |n| crate::reference::promotion("p", &n.to_string()),
        |fixture| crate::reference::promotion_names(&fixture.view(), fixture.view().version()),
    ),
    (
        RecordKind::Employees,
        |n| {
            Record::Employee(Employee {
                name: n.to_string(),
                ..crate::fixtures::employee("7")
            })
        },
        |fixture| fixture.view().employee(&"7".into()).unwrap().name,
    ),
];

#[test]
fn each_kind_of_record_follows_its_rule() {
    use ConflictRule::*;
    // The store writes version 1 at time 100. Head office publishes version 2 before or after that.
    let cases = [
        // (rule, publication time, winning version, exceptions, open exceptions)
        (HeadOffice, 50, "2", 1, 1),
        (HeadOffice, 150, "2", 0, 0),
        (Newest, 50, "1", 1, 1),
        (Newest, 150, "2", 0, 0),
        (Store, 50, "1", 1, 0),
        (Store, 150, "1", 1, 0),
        (Ask, 50, "1", 1, 1),
        (Ask, 150, "1", 1, 1),
    ];
    for (kind, record, version) in KINDS {
        for (rule, at_ms, winner, exceptions, open) in cases {
            let mut store = with_rule(kind, rule);
            change_at(&mut store, 100, vec![record(1)]);
            publish_at(&mut store, at_ms, vec![record(2)]);
            let found = (
                version(&store),
                store.exceptions().len(),
                open_count(&store),
            );
            assert_eq!(
                found,
                (winner.to_owned(), exceptions, open),
                "{kind:?} {rule:?} {at_ms}"
            );
        }
    }
}

#[test]
fn a_manager_can_accept_a_held_back_record_unless_it_changed_again() {
    for (kind, record, version) in KINDS {
        let mut store = with_rule(kind, ConflictRule::Ask);
        change_at(&mut store, 100, vec![record(1)]);
        publish_at(&mut store, 150, vec![record(2)]);
        let mut changed_again = store.clone();
        change_at(&mut changed_again, 200, vec![record(9)]);
        assert_eq!(accept_published(&mut changed_again), Ok(0));
        assert_eq!(version(&changed_again), "9");

        assert_eq!(
            [accept_published(&mut store), accept_published(&mut store)],
            [Ok(1), Ok(0)]
        );
        assert_eq!(version(&store), "2", "{kind:?}");
        // The store's own edit has been replaced, so the next publication applies without a conflict.
        publish_at(&mut store, 250, vec![record(3)]);
        assert_eq!(
            (version(&store).as_str(), store.exceptions().len()),
            ("3", 1),
            "{kind:?}"
        );
    }
}

fn write_slot(store: &mut TestStore, layer: Layer, action: SlotAction, record: Record) {
    let after = last_publication(store);
    let slot = PublishedSlot {
        layer,
        ms: 200 + after,
        origin: after + 1,
        action,
    };
    let edit = to_slot(store, slot, after, vec![record]);
    store.edit(slot.ms, edit).unwrap();
}

#[test]
fn removing_a_layer_uncovers_the_next_and_carts_keep_their_prices() {
    let steps = [
        (Layer::Region, SlotAction::Set, 2, 2),
        (Layer::Chain, SlotAction::Set, 3, 2),
        (Layer::Store, SlotAction::Set, 4, 4),
        (Layer::Region, SlotAction::Reset, 2, 4),
        (Layer::Store, SlotAction::Clear, 4, 3),
        (Layer::Chain, SlotAction::Reset, 3, 1),
        (Layer::Chain, SlotAction::Set, 5, 5),
    ];
    for (kind, record, version) in KINDS {
        let mut store = TestStore::with_lanes("a");
        change_at(&mut store, 100, vec![record(1)]);
        let pinned = steps.map(|(layer, action, value, expected)| {
            write_slot(&mut store, layer, action, record(value));
            assert_eq!(version(&store), expected.to_string(), "{kind:?} {layer:?}");
            (store.view().version(), expected)
        });

        change_at(
            &mut store,
            300,
            vec![conflict_rule(kind, ConflictRule::Store)],
        );
        assert_eq!(version(&store), "1", "{kind:?} follows a new rule");

        let view = store.view();
        if let Some(milk) = view.item(&"milk".into()) {
            for (book, expected) in pinned {
                assert_eq!(view.price_at(&milk, book).ceiling.minor(), expected);
            }
        }
    }
}

#[test]
fn a_withdrawn_item_is_off_sale_until_someone_adds_it_again() {
    let mut store = TestStore::with_lanes("a");
    let is_on_sale = |store: &TestStore| !stored_item(store, "milk").archived;
    for action in [SlotAction::Set, SlotAction::Reset].repeat(2) {
        write_slot(&mut store, Layer::Chain, action, milk(100));
        assert_eq!(is_on_sale(&store), action == SlotAction::Set);
    }
    change_at(&mut store, 300, vec![milk(100)]);
    assert!(is_on_sale(&store));
}

#[test]
fn withdrawing_settings_restores_the_defaults_except_for_the_currency() {
    let mut store = TestStore::with_lanes("a");
    let before = store.view().settings();
    let settings = Record::Settings(Settings {
        currency: Currency::EUR,
        receipt_footer: "Danke".to_owned(),
        ..Default::default()
    });
    for action in [SlotAction::Set, SlotAction::Reset] {
        write_slot(&mut store, Layer::Chain, action, settings.clone());
    }
    let after = store.view().settings();
    assert_eq!(after.receipt_footer, before.receipt_footer);
    assert_eq!(after.currency, Currency::EUR);
}

/// If the store had no manager, anyone could make changes.
#[test]
fn the_last_manager_stays_until_there_is_another() {
    use Role::{Cashier, Manager};

    let managers = |store: &TestStore| {
        let all = store.view().employees().unwrap().into_iter();
        Vec::from_iter(all.filter(Employee::is_active_manager).map(|one| one.id.0))
    };
    let mut store = TestStore::with_lanes("a");
    store.change_records(vec![person("1", Manager)]);
    assert!(
        store
            .edit(0, Edit::new("1", vec![person("1", Cashier)]))
            .is_err()
    );
    publish_at(&mut store, 10, vec![person("1", Cashier)]);
    assert_eq!(managers(&store), ["1"]);
    assert_eq!(store.exceptions(), [(ExceptionKind::RecordConflict, None)]);
    publish_at(&mut store, 20, vec![person("2", Manager)]);
    assert_eq!(managers(&store), ["2"]);
}
