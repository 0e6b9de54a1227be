//! Tests that managers learn of new access to the store, whatever a stolen lane claims.

use catalog::{Employee, Record, Role};
use ledger::{AuditAction, Credential, CredentialHolder, Edit, Fact};

use crate::fixtures::{Journal, TestStore, employee, item, lane};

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
    let by = by.to_owned();
    store.ingest_fact(journal, Fact::Audit { by, action });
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
        ..Edit::new(
            "103",
            vec![manager("666"), Record::Item(item("tv", 1, &[]))],
        )
    };
    let set = store
        .view()
        .prepare_change_set(edit, 2, 1)
        .unwrap()
        .unwrap();
    store.ingest_fact(&mut thief, Fact::ChangeSet(Box::new(set)));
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
