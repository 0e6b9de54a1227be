//! Tests that customers are shared by a chain, and erased from its disks.

use itertools::{chain, iproduct};

use crate::common::*;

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
    let lanes = chain(&home.lanes, &branch.lanes);
    let dirs = lanes.map(|it| it.dir.clone()).chain([home.hq_dir()]);

    let mut found = Vec::new();
    for (dir, detail) in iproduct!(dirs, DETAILS) {
        for file in testkit::files_with(&dir, detail) {
            found.push(format!("{detail} in {file}"));
        }
    }
    found
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn a_customer_is_shared_by_the_chain_and_erased_from_every_file() {
    let mut home = start_store(2, true).await;
    let branch = home.start_branch().await;
    let imported = home.write("a.csv", "customer_id,name\n8001,Ysolde Brack\n");
    let published = home.write(
        "b.csv",
        "customer_id,name,email\n8002,Xanthippe Wren,xw@example.org\n",
    );
    success(run_as_manager(&home.lanes[0], "import", &[&imported]));
    success(run_hq_command(&home, &["publish", &published]));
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
    for path in ["/v1/customers/8001", "/v1/customers/8002"] {
        far.wait_for_json(path, Value::is_object).await;
    }
    far.run_commands(&format!("scan {ITEM} / customer 8002 / cash"))
        .await;
    far.run_commands(&format!("scan {ITEM} / customer 8000 / cash"))
        .await;
    far.run_commands("new customer 8003 name=Q._Fay phone=07700_9001234")
        .await;
    let path = "/v1/customers/8000/receipts?other_stores=true";
    let elsewhere = far.wait_for_json(path, |it| it[0].is_object()).await;
    assert_eq!(elsewhere[0]["other_store"], "Test store");
    far.wait_for_text("/v1/exceptions", "8003").await;
    far.run_commands("merge 8003 into 8000 twice").await;
    let merged = |it: &Value| json_number(&it["customer"]) == "8000" && it["receipts"] == 2;
    home.lanes[1]
        .wait_for_json("/v1/customers/8003", merged)
        .await;
    one.wait_for_json("/v1/customers/8003/receipts", |it| {
        it[0]["receipt"] == "1-000001"
    })
    .await;
    one.wait_for_json("/v1/customers?search=fay", |it| {
        json_number(&it[0]["customer"]) == "8000" && it[1].is_null()
    })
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
    // The erased customer's row is skipped, and the exit code says so.
    assert_eq!(run_hq_command(&home, &["publish", &published]).0, 4);
    let erased = poll(
        TIMEOUT,
        SLOW_POLL_INTERVAL,
        async || traces(&home, &branch),
        Vec::is_empty,
    );
    erased.await.expect("every trace is erased");
    assert_eq!(far.get_json("/v1/customers?search=fay").await, json!([]));
    far.assert_get_fails("/v1/customers/8000/receipts").await;
    home.wait_replicated().await;
    home.assert_verified();
}
