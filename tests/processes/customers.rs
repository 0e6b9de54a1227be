//! Tests customer changes on real lanes, including while the lanes cannot reach each other.

use model::{CustomerEvent, Event};

use crate::common::*;

async fn get_customer(lane: &Lane, number: &str) -> Value {
    let path = format!("/v1/customers/{number}");
    lane.get_json(&path).await
}

/// Searches for customers and returns their customer numbers.
async fn search(lane: &Lane, words: &str) -> Vec<String> {
    let path = format!("/v1/customers?search={words}");
    let rows = lane.get_json(&path).await;
    let rows = rows.as_array().expect("rows").iter();
    rows.map(|row| row["customer"].as_str().expect("a number").to_owned())
        .collect()
}

/// Returns a customer's receipt numbers, newest first.
async fn receipts(lane: &Lane, number: &str) -> Vec<String> {
    let path = format!("/v1/customers/{number}/receipts");
    let rows = lane.get_json(&path).await;
    let rows = rows.as_array().expect("rows").iter();
    rows.map(|row| row["receipt"].as_str().expect("a number").to_owned())
        .collect()
}

#[tokio::test]
async fn customer_edits_during_a_partition_converge() {
    let mut store = start_store(3, false).await;
    for lane in &store.lanes {
        lane.sign_in_as(Role::Manager).await;
    }
    // Lane 1 goes offline, and two new customers sign up at that lane.
    store.lanes[1].process.kill();
    store.lanes[2].process.kill();
    let offline = &store.lanes[0];
    offline.wait_offline().await;
    let events = offline
        .run_commands("new customer name=Ada_King phone=555-7191")
        .await;
    let ada = match &events[..] {
        [Event::Customer(CustomerEvent::CustomerSaved { customer, .. })] => customer.clone(),
        other => panic!("{other:?}"),
    };
    offline
        .run_commands("new customer name=A._King phone=555-7192")
        .await;
    let first = &*ada.to_string();
    let second = &*ada.0.replace("K1-1-", "K1-2-");
    offline
        .run_commands("edit customer 500001 phone=555-0193 email=x@example.org")
        .await;
    store.lanes[0].restart().await;
    let offline = &store.lanes[0];
    assert_eq!(search(offline, "king").await, [first, second]);
    assert_eq!(search(offline, "5557191").await, [first]);
    offline
        .complete_sale(&format!("scan {ITEM} / customer {first} / cash"))
        .await;
    assert_eq!(get_customer(offline, first).await["receipts"], 1);
    assert_eq!(receipts(offline, first).await, ["1-000001"]);
    // While lane 1 is down, lanes 2 and 3 form a quorum and make a newer edit.
    store.lanes[0].stop();
    store.lanes[1].restart().await;
    store.lanes[2].restart().await;
    store.lanes[1]
        .run_commands("edit customer 500001 phone=555-0194")
        .await;
    store.lanes[1].wait_replicated().await;
    store.lanes[0].restart().await;
    store.wait_connected().await;
    store.wait_replicated().await;
    let path = format!("/v1/customers/{second}");
    for lane in &store.lanes {
        lane.wait_for_json(&path, Value::is_object).await;
    }
    store.lanes[2]
        .run_commands(&format!("merge {second} into {first} signed up twice"))
        .await;
    store.wait_replicated().await;
    for lane in &store.lanes {
        let both = get_customer(lane, "500001").await;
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
    store.lanes[1]
        .run_commands(&format!("forget {second} asked for it"))
        .await;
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

#[tokio::test]
async fn a_customer_is_shared_by_the_chain_and_erased_from_every_file() {
    let mut home = start_store(2, true).await;
    let branch = home.start_branch().await;
    let imported = home.write("a.csv", "customer_id,name\n8001,Ysolde Brack\n");
    let published = home.write(
        "b.csv",
        "customer_id,name,email\n8002,Xanthippe Wren,xw@example.org\n",
    );
    assert_eq!(run_as_manager(&home.lanes[0], "import", &[&imported]).0, 0);
    assert_eq!(run_hq_command(&home, &["publish", &published]).0, 0);
    let one = &home.lanes[0];
    let far = &branch.lanes[0];
    for lane in [one, &home.lanes[1], far] {
        lane.sign_in_as(Role::Manager).await;
    }
    let fields = "name=Quillon_Fay phone=+44_7700_9001234 email=qf@example.org note=Vegan";
    one.run_commands(&format!("new customer 8000 {fields}"))
        .await;
    one.run_commands(&format!("scan {ITEM} / customer 8000 / cash"))
        .await;
    one.run_commands(&format!("scan {ITEM} / customer 8001 / suspend"))
        .await;
    far.wait_for_json("/v1/customers/8000", |it| it["receipts"] == 1)
        .await;
    far.run_commands(&format!("scan {ITEM} / customer 8002 / cash"))
        .await;
    far.run_commands(&format!("scan {ITEM} / customer 8000 / cash"))
        .await;
    far.run_commands("new customer 8003 name=Q._Fay phone=07700_9001234")
        .await;
    let path = "/v1/customers/8000/receipts?other_stores=true";
    let elsewhere = far.wait_for_json(path, |it| it[0].is_object()).await;
    assert_eq!(elsewhere[0]["other_store"], "Test store");
    let is_flagged = |it: &Value| it.to_string().contains("8003");
    far.wait_for_json("/v1/exceptions", is_flagged).await;
    far.run_commands("merge 8003 into 8000 twice").await;
    let merged = |it: &Value| it["customer"] == "8000" && it["receipts"] == 2;
    home.lanes[1]
        .wait_for_json("/v1/customers/8003", merged)
        .await;
    assert!(!traces(&home, &branch).is_empty());

    // The second lane makes a late edit and is off during the erasures.
    home.lanes[1]
        .run_commands("edit customer 8001 name=Ysolde_Late")
        .await;
    home.lanes[1].stop();
    for number in ["8000", "8001", "8002"] {
        far.run_commands(&format!("forget {number} asked by phone"))
            .await;
    }
    home.lanes[0]
        .wait_for_json("/v1/customers/8002", Value::is_null)
        .await;
    home.lanes[1].restart().await;
    assert_eq!(run_hq_command(&home, &["publish", &published]).0, 0);
    let erased = poll(
        TIMEOUT,
        SLOW_POLL_INTERVAL,
        async || traces(&home, &branch),
        Vec::is_empty,
    );
    erased.await.expect("every trace is erased");
    assert!(search(&branch.lanes[0], "fay").await.is_empty());
    home.wait_replicated().await;
    home.assert_verified();
}
