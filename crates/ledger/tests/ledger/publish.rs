//! What head office publishes: taken once and in order, whatever is proposed how often; and what of it a
//! store cannot use is before a person.

use catalog::{BookVersion, ConflictRule, ItemId, Record, RecordKind, Reference};
use ledger::{ExceptionKind, Outcome, PUBLICATIONS_KEPT, Proposal, TakenPublication, stored_hash};
use money::{Currency, Money};

use crate::shop::{Shop, item};

fn publication(number: u64, after: u64, records: Vec<Record>) -> Proposal {
    Proposal::Publish {
        number,
        after,
        at_ms: 0,
        author: "head office".to_owned(),
        records,
        left_out: Vec::new(),
    }
}

fn milk(cents: i64) -> Record {
    Record::Item(item("milk", cents, &[]))
}

fn price(shop: &Shop, id: &str) -> Option<i64> {
    let item = shop.view().item(&ItemId::from(id));
    item.map(|item| item.price.minor())
}

#[test]
fn a_publication_is_taken_once_and_only_behind_the_one_before() {
    let mut shop = Shop::with_lanes("ab");
    let mut check = |number, after, cents, taken: bool, last: u64| {
        let before = stored_hash(&shop.tables).unwrap();
        let outcome = shop.apply(&publication(number, after, vec![milk(cents)]));
        let what = format!("{number} after {after}");
        assert_eq!(matches!(outcome, Outcome::Changed { .. }), taken, "{what}");
        let is_same = stored_hash(&shop.tables).unwrap() == before;
        assert_eq!(is_same, !taken, "{what}: what is refused changes nothing");
        assert_eq!(shop.view().published().unwrap().last, last, "{what}");
        price(&shop, "milk")
    };
    assert_eq!(check(2, 1, 100, false, 0), None, "a gap");
    assert_eq!(check(0, 0, 100, false, 0), None, "numbers begin at 1");
    assert_eq!(check(1, 0, 100, true, 1), Some(100));
    assert_eq!(check(1, 0, 100, false, 1), Some(100), "the answer was lost");
    assert_eq!(check(1, 1, 100, false, 1), Some(100));
    // Publication 2 was for other stores.
    assert_eq!(check(3, 1, 110, true, 3), Some(110));
    assert_eq!(check(1, 0, 100, false, 3), Some(110), "an old leader");
    assert_eq!(check(4, 3, 120, true, 4), Some(120));
}

#[test]
fn of_head_office_and_a_manager_the_later_one_in_the_log_is_in_force() {
    let mut shop = Shop::with_lanes("a");
    shop.change(vec![milk(100)]);
    shop.apply(&publication(1, 0, vec![milk(90)]));
    assert_eq!(price(&shop, "milk"), Some(90));
    assert_eq!(shop.change(vec![milk(95)]), BookVersion(3));
    assert_eq!(price(&shop, "milk"), Some(95));
    let recent = shop.view().published().unwrap().recent;
    let version = BookVersion(2);
    assert_eq!(recent, [TakenPublication { number: 1, version }]);
}

#[test]
fn what_a_store_cannot_use_is_before_a_person_and_blocks_nothing() {
    let mut shop = Shop::with_lanes("a");
    let mut foreign = item("wine", 700, &[]);
    foreign.price = Money::from_minor(700, Currency::EUR);
    shop.apply(&Proposal::Publish {
        number: 1,
        after: 0,
        at_ms: 0,
        author: "head office".to_owned(),
        records: vec![milk(100), Record::Item(foreign), milk(105)],
        left_out: vec!["A record is of a later release.".to_owned()],
    });
    assert_eq!(price(&shop, "milk"), Some(105));
    assert_eq!(price(&shop, "wine"), None);
    assert_eq!(shop.exceptions(), [(ExceptionKind::NotPublished, None)]);
    let message = shop.view().exception_list().unwrap()[0].message.to_string();
    let parts = ["publication 1: 2 of its 4 records", "later release", "wine"];
    assert!(parts.iter().all(|part| message.contains(part)), "{message}");
    shop.apply(&publication(2, 1, vec![milk(110)]));
    assert_eq!(price(&shop, "milk"), Some(110));
    assert_eq!(shop.exceptions().len(), 1);
}

#[test]
fn a_store_remembers_so_many_publications_and_no_more() {
    let mut shop = Shop::with_lanes("a");
    let all = PUBLICATIONS_KEPT as u64 + 3;
    for number in 1..=all {
        shop.apply(&publication(number, number - 1, vec![milk(number as i64)]));
    }
    let published = shop.view().published().unwrap();
    assert_eq!(published.last, all);
    let kept = published.recent.iter().map(|taken| taken.number);
    assert!(kept.eq(4..=all));
}

fn changed_at(shop: &mut Shop, at_ms: u64, records: Vec<Record>) {
    shop.apply(&Proposal::Reference {
        author: "101".to_owned(),
        at_ms,
        records,
    });
}

fn published_at(shop: &mut Shop, at_ms: u64, records: Vec<Record>) {
    let after = shop.view().published().unwrap().last;
    let (number, author, left_out) = (after + 1, String::new(), Vec::new());
    shop.apply(&Proposal::Publish {
        number,
        after,
        at_ms,
        author,
        records,
        left_out,
    });
}

fn takes_published(shop: &mut Shop) -> Outcome {
    let settlement = ledger::Settlement {
        by: "101".to_owned(),
        at: crate::shop::at(),
        decision: "theirs".to_owned(),
    };
    shop.apply(&Proposal::Settle {
        number: 1,
        settlement,
        takes_published: true,
    })
}

fn with_rule(kind: RecordKind, rule: ConflictRule) -> Shop {
    let mut shop = Shop::with_lanes("a");
    let conflicts = [(kind, rule)].into();
    shop.change(vec![Record::Settings(catalog::Settings {
        conflicts,
        ..Default::default()
    })]);
    shop
}

/// Version `n` of a record of some kinds, and which version a shop has.
type Versioned = (RecordKind, fn(i64) -> Record, fn(&Shop) -> String);

const KINDS: [Versioned; 4] = [
    (RecordKind::Prices, milk, |shop| {
        price(shop, "milk").unwrap().to_string()
    }),
    (
        RecordKind::Promotions,
        |n| Record::Promotions(n.to_string()),
        |shop| {
            shop.view()
                .promotions_at(shop.view().version())
                .unwrap()
                .unwrap()
        },
    ),
    (
        RecordKind::Employees,
        |n| {
            Record::Employee(catalog::Employee {
                name: n.to_string(),
                ..crate::shop::employee("7")
            })
        },
        |shop| shop.view().employee(&"7".into()).unwrap().name,
    ),
    (
        RecordKind::Customers,
        |n| {
            Record::Customer(catalog::Customer {
                name: n.to_string(),
                ..catalog::Customer::new("7".into())
            })
        },
        |shop| shop.view().customer(&"7".into()).unwrap().name,
    ),
];

#[test]
fn each_kind_of_record_follows_its_rule() {
    use ConflictRule::*;
    // The store makes version 1 at the time 100, and head office version 2 before or after that.
    let cases = [
        // rule, when head office, which version stands, exceptions, open ones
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
        for (rule, at_ms, stands, told, open) in cases {
            let mut shop = with_rule(kind, rule);
            changed_at(&mut shop, 100, vec![record(1)]);
            published_at(&mut shop, at_ms, vec![record(2)]);
            let found = (
                version(&shop),
                shop.exceptions().len(),
                shop.view().open_exceptions().unwrap(),
            );
            assert_eq!(
                found,
                (stands.to_owned(), told, open),
                "{kind:?} {rule:?} {at_ms}"
            );
        }
    }
}

#[test]
fn a_manager_takes_what_was_held_back_unless_it_has_changed_again() {
    for (kind, record, version) in KINDS {
        let mut shop = with_rule(kind, ConflictRule::Ask);
        changed_at(&mut shop, 100, vec![record(1)]);
        published_at(&mut shop, 150, vec![record(2)]);
        let mut changed_again = shop.clone();
        changed_at(&mut changed_again, 200, vec![record(9)]);
        assert!(matches!(
            takes_published(&mut changed_again),
            Outcome::Refused { .. }
        ));
        assert_eq!(version(&changed_again), "9");

        assert_eq!(
            [takes_published(&mut shop), takes_published(&mut shop)],
            [Outcome::Done, Outcome::Done]
        );
        assert_eq!(version(&shop), "2", "{kind:?}");
        // Now it is head office's, and its next change asks nobody.
        published_at(&mut shop, 250, vec![record(3)]);
        assert_eq!(
            (version(&shop).as_str(), shop.exceptions().len()),
            ("3", 1),
            "{kind:?}"
        );
    }
}

#[test]
fn held_back_settings_in_another_currency_are_refused_and_stay_to_be_decided() {
    let mut shop = with_rule(RecordKind::Settings, ConflictRule::Ask);
    let in_euros = catalog::Settings {
        currency: money::Currency::EUR,
        ..Default::default()
    };
    published_at(&mut shop, 50, vec![Record::Settings(in_euros)]);
    changed_at(&mut shop, 100, vec![milk(100)]);

    let Outcome::Refused { reason } = takes_published(&mut shop) else {
        panic!("dollars and euros were mixed");
    };
    assert!(reason.contains("prices are in USD"), "{reason}");
    assert_eq!(shop.view().open_exceptions().unwrap(), 1);
    assert_eq!(shop.view().held_back(1).unwrap().len(), 1);
}

/// Without a manager, anybody could make changes.
#[test]
fn the_last_manager_stays_until_there_is_another() {
    let person = |id, role| {
        Record::Employee(catalog::Employee {
            role,
            ..crate::shop::employee(id)
        })
    };
    let (manager, cashier) = (catalog::Role::Manager, catalog::Role::Cashier);
    let managers = |shop: &Shop| {
        let all = shop.view().employees().unwrap().into_iter();
        Vec::from_iter(all.filter(catalog::Employee::manages).map(|one| one.id.0))
    };
    let mut shop = Shop::with_lanes("a");
    shop.change(vec![person("1", manager)]);
    let import = Proposal::Reference {
        author: "1".to_owned(),
        at_ms: 0,
        records: vec![person("1", cashier)],
    };
    assert!(matches!(shop.apply(&import), Outcome::Refused { .. }));
    shop.apply(&publication(1, 0, vec![person("1", cashier)]));
    assert_eq!(managers(&shop), ["1"]);
    assert_eq!(shop.exceptions(), [(ExceptionKind::NotPublished, None)]);
    shop.apply(&publication(
        2,
        1,
        vec![person("1", cashier), person("2", manager)],
    ));
    assert_eq!(managers(&shop), ["2"]);
}
