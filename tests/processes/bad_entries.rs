//! Tests that bad data, a stuck state and a panic each stop nothing, and that each one is reported.

use std::path::Path;
use std::sync::Arc;

use ledger::{Entry, EntryBody};
use model::Receipt;
use money::{Currency, Money};
use storage::{FileDisk, Journal};

use crate::common::*;

/// Appends a copy of `receipt` to a stopped lane's journal, with the next number and a discount of 0 EUR.
async fn forge_receipt(dir: &Path, mut receipt: Receipt) -> Receipt {
    receipt.id = receipt.id.replace("000001", "000002").into();
    receipt.cart.number += 1;
    receipt.totals.lines[0].discount = Money::zero(Currency::EUR);
    let disk: providers::SharedDisk = Arc::new(FileDisk::new(dir).expect("the lane is stopped"));
    let identity = lane::Identity::read(&disk).expect("an identity");
    let (journal, _) = Journal::open(disk, identity.store).expect("a journal");
    let head = journal.head(identity.lane);
    let last = journal.read(identity.lane, head.next_seq - 1, 1, 1);
    let entry = Entry::from_body(&EntryBody {
        seq: head.next_seq,
        prev: head.hash,
        fact: testkit::journals::completed_fact(receipt.clone()),
        ..last.expect("an entry")[0].body().expect("a body")
    });
    journal.append(vec![entry]).await.expect("it is appended");
    drop(journal);
    node::wait_until_released(dir).await;
    receipt
}

async fn quarantine_at_head_office(store: &Store) -> reqwest::Result<String> {
    let token = read_text(store.hq_dir().join(hq_http::ADMIN_TOKEN_FILE));
    let request = http().get(store.hq_url() + "/v1/quarantine");
    let response = request.bearer_auth(token.trim()).send().await?;
    response.error_for_status()?.text().await
}

async fn wait_for_exception(lane: &Lane, words: &str) {
    lane.wait_for_status("an exception is raised", |status| status.exceptions > 0)
        .await;
    lane.wait_for_text("/v1/exceptions", words).await;
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn a_receipt_with_two_currencies_stops_no_lane_in_any_store() {
    const REASON: &str = "amounts in both USD and EUR";
    let mut store = start_store(3, true).await;
    store.lanes[2].sign_in().await;
    let genuine = store.lanes[2].sell(ITEM).await;
    store.lanes[2].stop();
    let forged = forge_receipt(&store.lane_dir(3), genuine.clone()).await;
    store.lanes[2].restart().await;
    assert_eq!(store.lanes[2].sell(ITEM).await.id, "3-000003");
    for lane in &mut store.lanes {
        wait_for_exception(lane, REASON).await;
        lane.restart().await;
    }
    store.wait_connected().await;
    sign_in_and_sell(&store.lanes[0]).await;
    store.wait_uploaded().await;
    assert_eq!(store.receipt_count().await, 3);
    store.assert_verified();
    assert_contains!(quarantine_at_head_office(&store).await.unwrap(), REASON);

    let branch = store.start_branch().await;
    branch.lanes[0].sign_in().await;
    let refund = |receipt: &Receipt| format!("return {} 1", receipt.full_code());
    for lane in [&store.lanes[0], &branch.lanes[0]] {
        lane.refusal(&refund(&forged)).await;
    }
    branch.lanes[0].run_commands(&refund(&genuine)).await;
    branch.lanes[0].pay_cash().await;
    for lane in store.lanes.iter().chain(&branch.lanes) {
        assert_lacks!(read_text(lane.dir.with_extension("out")), "panicked");
    }
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn a_lane_whose_state_is_stuck_starts_sells_and_says_so() {
    const WARNING: &str = "no longer receives the store's updates";
    let mut store = start_store(1, false).await;
    let dir = store.lane_dir(1);
    let execute_sql = |sql: &str| {
        let state = storage::open_checked(dir.join("store.db")).expect("the state");
        state.execute_batch(sql).expect("valid SQL");
    };
    store.lanes[0].sign_in().await;
    store.lanes[0].stop();
    execute_sql(
        "CREATE TRIGGER stuck BEFORE INSERT ON recent BEGIN SELECT raise(FAIL, 'stuck'); END",
    );

    // The lane has restarted itself as often as it may, so it keeps running with its Raft node stopped.
    let history = format!(r#"{{"repairs":[],"restarts_ms":{:?}}}"#, [now_ms(); 5]);
    node::wait_until_released(&dir).await;
    let disk = FileDisk::new(&dir).expect("a disk");
    storage::write_checked(&disk, "repairs.json", history.as_bytes()).expect("a write");
    drop(disk);

    // The state fails after the first start. The second start has committed entries to replay.
    for _ in 0..2 {
        let mut lane = start_lane(&dir, &[]).await;
        lane.sell(ITEM).await;
        lane.wait_for_warning(WARNING).await;
        lane.sell(ITEM).await;
        lane.stop();
    }
    assert_contains!(store.lanes[0].log(), WARNING, "behind the committed log");
    execute_sql("DROP TRIGGER stuck");
    store.lanes[0].restart().await;
    store.wait_replicated().await;
    assert_eq!(store.receipt_count().await, 4);
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn a_panic_in_any_thread_restarts_the_lane_with_backoff() {
    let overrides = format!("{},panic_poll_ms=20", overrides::FAST);
    let mut store = start_store_with(1, false, &overrides).await;
    let lane = &mut store.lanes[0];
    lane.sign_in().await;
    for (starts, file) in (2..).zip(["panic-in-worker", "panic-in-task"]) {
        lane.scan(ITEM).await;
        write_file(lane.dir.join(file), "");
        let output = async || lane.process.output();
        wait_for("a restart", output, |text| {
            text.matches("is running").count() >= starts
        })
        .await;
        lane.client = lane_http::LaneClient::from_dir(&lane.dir).expect("a new address");
        lane.pay_cash().await;
        assert_contains!(lane.log(), &format!("a test created {file}"));
    }
    assert_contains!(lane.process.output(), "Restarting in 250 ms.");
    store.wait_replicated().await;
    assert_eq!(store.receipt_count().await, 2);
    store.assert_verified();
}
