//! Tests publishing from head office. Prices change at every lane, including lanes that were closed at the
//! time, and a head office outage loses nothing.

use crate::common::*;

/// Publishes an item's price with these options.
fn publish(store: &Store, price: &str, options: &[&str]) -> (i32, Value) {
    let rows = format!("item_id,description,department,price\nnew-jam,New jam,Preserves,{price}\n");
    let file = store.write("new-prices.csv", &rows);
    run_hq_command(store, &[&["publish", &file], options].concat())
}

/// Waits until a lane has applied a publication, and returns that lane's price for the test item, in cents.
async fn price_after(lane: &Lane, number: u64) -> i64 {
    let description = "the publication is in effect";
    lane.wait_for_status(description, |status| status.hq.published == number)
        .await;
    let item = lane.get_json("/v1/items/new-jam").await;
    item["price"]["minor"].as_i64().expect("a price")
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn publications_take_effect_at_every_lane() {
    let mut store = start_store(2, true).await;
    let published = success(publish(&store, "2.50", &[]));
    assert_eq!(published["number"], 1);
    for lane in &store.lanes {
        assert_eq!(price_after(lane, 1).await, 250);
    }
    let elsewhere = "00".repeat(16);
    assert_ne!(publish(&store, "9.99", &["--store", &elsewhere]).0, 0);

    // Close a lane, then stop and restart head office.
    store.lanes[1].stop();
    success(publish(&store, "2.60", &["--store", "Test store"]));
    store.hq_process().stop();
    store.lanes[0].sign_in().await;
    store.lanes[0].sell("new-jam").await;
    store.start_hq().await;
    assert_eq!(price_after(&store.lanes[0], 2).await, 260);
    store.lanes[1].restart().await;
    assert_eq!(price_after(&store.lanes[1], 2).await, 260);

    let file = store.write("cheaper.csv", "item_id,price\nnew-jam,1.00\n");
    let report = success(run_hq_command(&store, &["publish", &file, "--dry-run"]));
    assert_eq!(report["preview"]["changes"], json!({ "price": 1 }));

    success(run_hq_command(&store, &["withdraw", "2"]));
    for lane in &store.lanes {
        assert_eq!(price_after(lane, 3).await, 250);
    }

    // Head office learns what a store has applied from its next poll.
    let list = async || run_hq_command(&store, &["publications"]);
    let listed = success(
        wait_for("the store polls again", list, |(_, listed)| {
            let mut stores = listed["stores"].as_array().into_iter().flatten();
            stores.any(|row| row["name"] == "Test store" && row["last"] == 3)
        })
        .await,
    );
    let numbers = json_items(&listed["publications"]).filter_map(|row| row["number"].as_u64());
    itertools::assert_equal(numbers, [1, 2, 3]);

    store.assert_complete().await;
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn a_catalog_and_the_records_that_it_needs_take_effect_in_one_step() {
    let store = start_store(1, true).await;
    let items = (0..3000).map(|n| format!("new-{n},Jam {},preserves,2.00,jam\n", n * 7919));
    let items = String::from_iter(items) + "new-jam,Jam,preserves,2.50,jam\n";
    let items = store.write(
        "items.csv",
        &format!("item_id,description,department,price,tax\n{items}"),
    );
    let taxes = store.write("taxes.csv", "tax_id,name,rate\njam,Jam tax,3\n");
    let customers = store.write("customers.csv", "customer_id,name\n77001,Grace\n");

    let published = success(run_hq_command(
        &store,
        &["publish", &items, &taxes, &customers],
    ));
    assert_eq!(published["number"], 1);
    let lane = &store.lanes[0];
    assert_eq!(price_after(lane, 1).await, 250);
    for id in ["new-0", "new-2999"] {
        let item = lane.get_json(&format!("/v1/items/{id}")).await;
        assert_eq!(item["tax"], "jam");
    }

    // Every command accepts a store's name, even after the store was revoked.
    for command in [
        "status",
        "days",
        "keys",
        "region North",
        "revoke --all-lanes",
        "enroll",
    ] {
        let run = |name| {
            let arguments = Vec::from_iter(command.split(' ').chain(["--store", name]));
            run_hq_command(&store, &arguments)
        };
        assert_contains!(run("Nowhere").1, "no store is named 'Nowhere'");
        success(run("test store"));
    }
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn accepting_head_offices_rate_changes_a_general_tax_under_both_its_ids() {
    let store = start_store(1, true).await;
    let lane = &store.lanes[0];
    let taxes = "tax_id,name,rate,parts\nstandard,Sales tax,8,\nstate,Sales tax,8,\n";
    for (name, text) in [
        ("taxes.csv", taxes),
        (
            "items.csv",
            "item_id,description,price,tax\nsoap,Soap,10.00,state\n",
        ),
        ("settings.toml", "[conflicts]\ntaxes = 'ask'\n"),
    ] {
        success(run_as_manager(
            lane,
            "import",
            &[&store.write(name, text), "--yes"],
        ));
    }

    let file = store.write(
        "chain.csv",
        "tax_id,name,rate,parts\nstandard,Sales tax,7,\n",
    );
    success(run_hq_command(&store, &["publish", &file, "--yes"]));
    let open = lane
        .wait_for_json("/v1/exceptions", |all| all[0]["kind"] == "record-conflict")
        .await;

    let number = open[0]["number"].to_string();
    let options = [
        "--settle",
        &number,
        "--decision",
        "Theirs",
        "--accept-published",
    ];
    success(run_as_manager(lane, "exceptions", &options));

    lane.sign_in().await;
    let receipt = lane.complete_sale("scan soap / cash").await;
    assert_eq!(receipt.totals.total.minor(), 1070);
}
