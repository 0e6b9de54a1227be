//! Tests customer changes on real lanes, including while the lanes cannot reach each other.

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use catalog::{CustomerField, CustomerId, Role};
use harness::sample;
use model::{Command, CustomerCommand, CustomerEvent, Event};
use serde_json::{Value, json};

use crate::common::{
    Lane, Store, TIMEOUT, path_str, plain_items, run_json, runtime, with_manager_auth,
};
use crate::publications::run_hq_command;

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
        let first = &*ada.to_string();
        let second = &*ada.0.replace("K1-1-", "K1-2-");
        let values = [
            (CustomerField::Phone, "555-0193"),
            (CustomerField::Email, "x@example.org"),
        ];
        offline.execute(edit(&known_to_all, &values)).await;
        store.lanes[0].crash_and_restart().await;
        let offline = &store.lanes[0];
        assert_eq!(search(offline, "king").await, [first, second]);
        assert_eq!(search(offline, "5557191").await, [first]);
        let set = Command::Customer(CustomerCommand::SetCustomer {
            customer: ada.clone(),
        });
        offline.scan(&plain_items(1)[0]).await;
        offline.execute(set).await;
        offline.pay_cash().await;
        assert_eq!(get_customer(offline, first).await["receipts"], 1);
        assert_eq!(receipts(offline, first).await, ["1-000001"]);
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
        let path = format!("/v1/customers/{second}");
        for lane in &store.lanes {
            wait_for_json(lane, &path, Value::is_object).await;
        }
        let merge = Command::Customer(CustomerCommand::MergeCustomers {
            from: second.into(),
            into: ada,
            reason: "signed up twice".to_owned(),
        });
        store.lanes[2].execute(merge).await;
        store.wait_replicated().await;
        for lane in &store.lanes {
            let both = get_customer(lane, &known_to_all.0).await;
            assert_eq!(both["fields"]["phone"], "555-0194");
            assert_eq!(both["fields"]["email"], "x@example.org");
            assert_eq!(search(lane, "king").await, [first]);
            let expected = json!({ "name": "Ada King", "phone": "555-7191" });
            let of_other_number = get_customer(lane, second).await;
            assert_eq!(of_other_number["customer"], first);
            assert_eq!(of_other_number["fields"], expected);
            assert_eq!(of_other_number["receipts"], 1);
            assert_eq!(receipts(lane, second).await, ["1-000001"]);
        }
        let erase = Command::Customer(CustomerCommand::EraseCustomer {
            customer: second.into(),
            reason: "asked for it".to_owned(),
        });
        store.lanes[1].execute(erase).await;
        store.wait_replicated().await;
        for lane in &store.lanes {
            assert!(search(lane, "king").await.is_empty());
            assert!(
                lane.client
                    .get_json(&format!("/v1/customers/{first}"))
                    .await
                    .is_err()
            );
            let gone = lane
                .client
                .get_json(&format!("/v1/customers/{first}/receipts"))
                .await;
            assert!(gone.is_err());
        }
        store.assert_verified();
    });
}

/// Polls a lane until the response for `path` satisfies `is_settled`. An error counts as `null`.
pub async fn wait_for_json(lane: &Lane, path: &str, is_settled: impl Fn(&Value) -> bool) -> Value {
    let started = Instant::now();
    loop {
        let response = lane.client.get_json(path).await.unwrap_or_default();
        if is_settled(&response) {
            return response;
        }
        assert!(started.elapsed() < TIMEOUT, "{path}: {response}");
        tokio::time::sleep(Duration::from_millis(50)).await;
    }
}

async fn run(lane: &Lane, commands: &str) -> Vec<Event> {
    let mut events = Vec::new();
    for command in commands.split(" / ") {
        events.extend(lane.execute(testkit::syntax::command(command)).await.events);
    }
    events
}

/// The details of a customer who is created at a lane, of an imported one and of a published one.
const DETAILS: [&str; 7] = [
    "Quillon",
    "9001234",
    "qf@example.org",
    "Vegan",
    "Ysolde",
    "Xanthippe",
    "xw@example.org",
];

/// Returns the files that contain any of [`DETAILS`]. Head office compresses its journals, but they are copies of
/// the lanes', which are not compressed.
fn traces(home: &Store, branch: &Store) -> Vec<String> {
    let dirs = home
        .lanes
        .iter()
        .chain(&branch.lanes)
        .map(|it| it.dir.clone());
    let dirs = Vec::from_iter(dirs.chain([home.hq_dir()]));
    let mut found = Vec::new();
    for detail in DETAILS {
        let files = dirs.iter().flat_map(|dir| testkit::files_with(dir, detail));
        found.extend(files.map(|file| format!("{detail} in {file}")));
    }
    found
}

#[test]
fn a_customer_is_shared_by_the_chain_and_erased_from_every_file() {
    runtime().block_on(async {
        let mut home = Store::start(2, true).await;
        let branch = home.start_branch().await;
        let [imported, published] = [
            ("a.csv", "customer_id,name\n8001,Ysolde Brack\n"),
            (
                "b.csv",
                "customer_id,name,email\n8002,Xanthippe Wren,xw@example.org\n",
            ),
        ]
        .map(|(name, content)| {
            let file = home.dir.path().join(name);
            std::fs::write(&file, content).expect("a file");
            path_str(&file).to_owned()
        });
        let import = ["import", path_str(&home.lanes[0].dir), &imported];
        assert_eq!(run_json(&with_manager_auth(&import)).0, 0);
        assert_eq!(run_hq_command(&home, &["publish", &published]).0, 0);
        let one = &home.lanes[0];
        let far = &branch.lanes[0];
        let item = &plain_items(1)[0];
        for lane in [one, &home.lanes[1], far] {
            lane.sign_in_as(Role::Manager).await;
        }
        let fields = "name=Quillon_Fay phone=+44_7700_9001234 email=qf@example.org note=Vegan";
        run(one, &format!("new customer 8000 {fields}")).await;
        run(one, &format!("scan {item} / customer 8000 / cash")).await;
        run(one, &format!("scan {item} / customer 8001 / suspend")).await;
        wait_for_json(far, "/v1/customers/8000", |it| it["receipts"] == 1).await;
        run(far, &format!("scan {item} / customer 8002 / cash")).await;
        run(far, &format!("scan {item} / customer 8000 / cash")).await;
        run(far, "new customer 8003 name=Q._Fay phone=07700_9001234").await;
        let path = "/v1/customers/8000/receipts?other_stores=true";
        let elsewhere = wait_for_json(far, path, |it| it[0].is_object()).await;
        assert_eq!(elsewhere[0]["other_store"], "Test store");
        let is_flagged = |it: &Value| it.to_string().contains("8003");
        wait_for_json(far, "/v1/exceptions", is_flagged).await;
        run(far, "merge 8003 into 8000 twice").await;
        let merged = |it: &Value| it["customer"] == "8000" && it["receipts"] == 2;
        wait_for_json(&home.lanes[1], "/v1/customers/8003", merged).await;
        assert!(!traces(&home, &branch).is_empty());

        // The second lane makes a late edit and is off during the erasures.
        run(&home.lanes[1], "edit customer 8001 name=Ysolde_Late").await;
        home.lanes[1].stop();
        for number in ["8000", "8001", "8002"] {
            run(far, &format!("forget {number} asked by phone")).await;
        }
        wait_for_json(&home.lanes[0], "/v1/customers/8002", Value::is_null).await;
        restart(&mut home, 1).await;
        assert_eq!(run_hq_command(&home, &["publish", &published]).0, 0);
        let started = Instant::now();
        while let found @ [_, ..] = &traces(&home, &branch)[..] {
            assert!(started.elapsed() < TIMEOUT, "{found:?}");
            tokio::time::sleep(Duration::from_millis(500)).await;
        }
        assert!(search(&branch.lanes[0], "fay").await.is_empty());
        home.wait_replicated().await;
        home.assert_verified();
    });
}
