//! Tests that managers learn of new access to the store, whatever a stolen lane claims.

use catalog::{Employee, Record, Reference, Role};
use itertools::Itertools;
use ledger::{
    AuditAction, BrowserSession, Credential, CredentialHolder, DepartureReason, Edit, Fact,
};

use crate::common::{change_fact, priced};
use crate::fixtures::{Journal, TestStore, employee, lane};

fn manager(id: &str) -> Record {
    Record::Employee(Employee {
        role: Role::Manager,
        name: format!("Manager {id}"),
        ..employee(id)
    })
}

fn review(store: &mut TestStore, journal: &mut Journal, by: &str) {
    let changes = store.view().access_changes().unwrap();
    let action = AuditAction::ReviewedAccess(changes.iter().map(|change| change.at_ms).collect());
    store.ingest_fact(
        journal,
        Fact::Audit {
            by: by.to_owned(),
            action,
        },
    );
}

fn unread(store: &TestStore, manager: &str, at: char) -> Vec<String> {
    let mut changes = store.view().access_changes().unwrap();
    changes.retain(|change| change.is_new_to(&manager.into(), lane(at)));
    Vec::from_iter(changes.iter().map(|change| format!("{:?}", change.grant)))
}

#[test]
fn a_stolen_lane_cannot_hide_a_new_manager_or_token() {
    let mut store = TestStore::with_lanes("abc");
    let mut a = Journal::for_lane('a');
    let mut thief = Journal::for_lane('b');
    store.change_records(vec![manager("103"), manager("104")]);
    assert_eq!(unread(&store, "103", 'a').len(), 2, "lanes b and c joined");
    review(&mut store, &mut a, "103");

    // The thief names the real manager as the author, backdates the change and forges that manager's review.
    let token = Credential::new("example", [].into());
    let edit = Edit {
        credentials: vec![(CredentialHolder::Program("shop".to_owned()), Some(token))],
        ..Edit::new("103", vec![manager("666"), priced("tv", 1)])
    };
    let fact = change_fact(&store, edit, 2, 1);
    store.ingest_fact(&mut thief, fact);
    review(&mut store, &mut thief, "103");
    let expected = [
        r#"Manager { name: "Manager 666" }"#,
        r#"Token { name: "shop" }"#,
    ];
    assert_eq!(unread(&store, "103", 'a'), expected);

    // A review at one honest lane counts at the others, but only for that manager.
    review(&mut store, &mut a, "103");
    assert!(unread(&store, "103", 'c').is_empty());
    assert_eq!(unread(&store, "104", 'c').len(), 4);

    let logged = store.view().change_sets_of(lane('b')).unwrap();
    let changed = Vec::from_iter(logged.iter().flat_map(|set| &set.changed));
    assert_eq!(
        changed,
        ["The token shop", "Employee 666 (Manager 666)", "Item tv"]
    );
    assert!(store.view().change_sets_of(lane('a')).unwrap().is_empty());
}

const SECRETS: [&str; 3] = ["badge", "token", "session"];

/// Returns a store, and a change set in which manager 103 issues one credential of each kind at lane b.
fn store_with_issuer() -> (TestStore, Fact) {
    let mut store = TestStore::with_lanes("abc");
    store.change_records(vec![
        manager("103"),
        manager("104"),
        Record::Employee(employee("301")),
    ]);

    let holders = [
        CredentialHolder::Employee("301".into()),
        CredentialHolder::Program("shop".to_owned()),
        CredentialHolder::Browser(BrowserSession {
            expires_ms: 1,
            id: 1,
            employee: "103".into(),
            device: "iPad".to_owned(),
        }),
    ];
    let credentials = SECRETS.map(|secret| Some(Credential::new(secret, [].into())));
    let mut edit = Edit::new("103", Vec::new());
    edit.credentials = holders.into_iter().zip(credentials).collect();
    store.view().name_issuer(&mut edit);

    let fact = change_fact(&store, edit, 2, 1);
    (store, fact)
}

fn working_secrets(store: &TestStore) -> String {
    let works = |secret: &&str| store.view().credential(secret).unwrap().is_some();
    SECRETS.into_iter().filter(works).join(" ")
}

#[test]
fn credentials_end_with_their_issuer_in_any_order_and_stay_ended() {
    type Case = (&'static str, fn(&mut Employee), &'static str);
    let cases: [Case; 6] = [
        ("103", |it| it.left = true, ""),
        ("103", |it| it.pin_hash.push('x'), ""),
        ("103", |it| it.role = Role::Cashier, "session"),
        ("103", |it| it.name.push('x'), "badge token session"),
        ("104", |it| it.left = true, "badge token session"),
        ("301", |it| it.left = true, "token session"),
    ];
    for (id, change, expected) in cases {
        let (mut store, issued) = store_with_issuer();
        let before = store.view().employee(&id.into()).unwrap();
        let mut after = before.clone();
        change(&mut after);

        store.ingest_fact(&mut Journal::for_lane('b'), issued);
        store.change_records(vec![Record::Employee(after.clone())]);
        assert_eq!(working_secrets(&store), expected, "{after:?}");
        let is_reported = unread(&store, "103", 'a').concat().contains("TokenEnded");
        assert_eq!(is_reported, !expected.contains("token"), "{after:?}");

        store.change_records(vec![Record::Employee(before)]);
        assert_eq!(working_secrets(&store), expected, "undone: {after:?}");

        let (mut store, issued) = store_with_issuer();
        store.change_records(vec![Record::Employee(after.clone())]);
        store.ingest_fact(&mut Journal::for_lane('b'), issued);
        assert_eq!(working_secrets(&store), expected, "offline: {after:?}");
    }
}

#[test]
fn losing_a_manager_asks_even_the_author_to_replace_the_recovery_key() {
    type Case = (&'static str, fn(&mut Employee), bool);
    let cases: [Case; 5] = [
        ("104", |it| it.left = true, true),
        ("104", |it| it.role = Role::Cashier, true),
        ("104", |it| it.pin_hash.push('x'), false),
        ("104", |it| it.name.push('x'), false),
        ("301", |it| it.left = true, false),
    ];
    for (id, change, expected) in cases {
        let (mut store, _) = store_with_issuer();
        let mut after = store.view().employee(&id.into()).unwrap();
        change(&mut after);

        let edit = Edit::new("103", vec![Record::Employee(after.clone())]);
        let fact = change_fact(&store, edit, 2, 1);
        store.ingest_fact(&mut Journal::for_lane('b'), fact);

        let is_reported = unread(&store, "103", 'b')
            .concat()
            .contains("FormerManager");
        assert_eq!(is_reported, expected, "{after:?}");
    }
}

#[test]
fn a_new_device_is_reported_and_credentials_end_with_their_lane() {
    let (mut store, issued) = store_with_issuer();
    store.ingest_fact(&mut Journal::for_lane('b'), issued);
    assert!(unread(&store, "104", 'a').concat().contains("iPad"));

    store.decide(
        'a',
        crate::membership::retire('b', DepartureReason::Retired),
    );
    assert_eq!(working_secrets(&store), "");
    assert!(unread(&store, "104", 'a').concat().contains("TokenEnded"));
}
