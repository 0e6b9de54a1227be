//! Tests customer changes on real lanes, including while the lanes cannot reach each other.

use std::collections::BTreeMap;

use catalog::{CustomerField, CustomerId, Role};
use demo::sample;
use model::{Command, CustomerCommand, CustomerEvent, Event};
use serde_json::{Value, json};

use crate::common::{Lane, Store, plain_items, runtime};

fn fields(values: &[(CustomerField, &str)]) -> BTreeMap<CustomerField, String> {
    let values = values
        .iter()
        .map(|(field, text)| (*field, (*text).to_owned()));
    values.collect()
}

fn edit(customer: &CustomerId, values: &[(CustomerField, &str)]) -> Command {
    Command::Customer(CustomerCommand::EditCustomer {
        customer: customer.clone(),
        fields: fields(values),
    })
}

async fn get_customer(lane: &Lane, number: &str) -> Value {
    let path = format!("/v1/customers/{number}");
    lane.client.get_json(&path).await.expect("a customer")
}

/// Searches for customers and returns their customer numbers.
async fn search(lane: &Lane, words: &str) -> Vec<String> {
    let path = format!("/v1/customers?search={words}");
    let rows = lane.client.get_json(&path).await.expect("rows");
    let rows = rows.as_array().expect("rows").iter();
    rows.map(|row| row["customer"].as_str().expect("a number").to_owned())
        .collect()
}

/// Returns a customer's receipt numbers, newest first.
async fn receipts(lane: &Lane, number: &str) -> Vec<String> {
    let path = format!("/v1/customers/{number}/receipts");
    let rows = lane.client.get_json(&path).await.expect("rows");
    let rows = rows.as_array().expect("rows").iter();
    rows.map(|row| row["receipt"].as_str().expect("a number").to_owned())
        .collect()
}

async fn restart(store: &mut Store, index: usize) {
    let dir = store.lanes[index].dir.clone();
    store.lanes[index] = Lane::start(&dir).await;
}

#[test]
fn customer_edits_during_a_partition_converge() {
    runtime().block_on(async {
        let mut store = Store::start(3, false).await;
        let known_to_all = sample::customers()[0].id.clone();
        for lane in &store.lanes {
            lane.sign_in_as(Role::Manager).await;
        }
        // Lane 1 goes offline, and two new customers sign up at that lane.
        store.lanes[1].process.kill();
        store.lanes[2].process.kill();
        let offline = &store.lanes[0];
        offline
            .wait_for_status("the lane is offline", |s| {
                matches!(s.mode, api::Mode::Offline { .. })
            })
            .await;
        let create = |name: &str, phone: &str| {
            Command::Customer(CustomerCommand::CreateCustomer {
                customer: None,
                fields: fields(&[(CustomerField::Name, name), (CustomerField::Phone, phone)]),
            })
        };
        let done = offline.execute(create("Ada King", "555-7191")).await;
        let ada = match &done.events[..] {
            [Event::Customer(CustomerEvent::CustomerSaved { customer, .. })] => customer.clone(),
            other => panic!("{other:?}"),
        };
        offline.execute(create("A. King", "555-7192")).await;
        let values = [
            (CustomerField::Phone, "555-0193"),
            (CustomerField::Email, "x@example.org"),
        ];
        offline.execute(edit(&known_to_all, &values)).await;
        store.lanes[0].crash_and_restart().await;
        let offline = &store.lanes[0];
        assert_eq!(search(offline, "king").await, ["K1-1", "K1-2"]);
        assert_eq!(search(offline, "5557191").await, ["K1-1"]);
        let set = Command::Customer(CustomerCommand::SetCustomer {
            customer: ada.clone(),
        });
        offline.scan(&plain_items(1)[0]).await;
        offline.execute(set).await;
        offline.pay_cash().await;
        assert_eq!(get_customer(offline, "K1-1").await["receipts"], 1);
        assert_eq!(receipts(offline, "K1-1").await, ["1-000001"]);
        // While lane 1 is down, lanes 2 and 3 form a quorum and make a newer edit.
        store.lanes[0].stop();
        restart(&mut store, 1).await;
        restart(&mut store, 2).await;
        let later = [(CustomerField::Phone, "555-0194")];
        store.lanes[1].execute(edit(&known_to_all, &later)).await;
        store.lanes[1].wait_replicated().await;
        restart(&mut store, 0).await;
        store.wait_connected().await;
        store.wait_replicated().await;
        let merge = Command::Customer(CustomerCommand::MergeCustomers {
            from: "K1-2".into(),
            into: ada,
            reason: "signed up twice".to_owned(),
        });
        store.lanes[2].execute(merge).await;
        store.wait_replicated().await;
        for lane in &store.lanes {
            let both = get_customer(lane, &known_to_all.0).await;
            assert_eq!(both["fields"]["phone"], "555-0194");
            assert_eq!(both["fields"]["email"], "x@example.org");
            assert_eq!(search(lane, "king").await, ["K1-1"]);
            let expected = json!({ "name": "Ada King", "phone": "555-7191" });
            let of_other_number = get_customer(lane, "K1-2").await;
            assert_eq!(of_other_number["customer"], "K1-1");
            assert_eq!(of_other_number["fields"], expected);
            assert_eq!(of_other_number["receipts"], 1);
            assert_eq!(receipts(lane, "K1-2").await, ["1-000001"]);
        }
        let erase = Command::Customer(CustomerCommand::EraseCustomer {
            customer: "K1-2".into(),
            reason: "asked for it".to_owned(),
        });
        store.lanes[1].execute(erase).await;
        store.wait_replicated().await;
        for lane in &store.lanes {
            assert!(search(lane, "king").await.is_empty());
            assert!(lane.client.get_json("/v1/customers/K1-1").await.is_err());
            let gone = lane.client.get_json("/v1/customers/K1-1/receipts").await;
            assert!(gone.is_err());
        }
        store.assert_verified();
    });
}
