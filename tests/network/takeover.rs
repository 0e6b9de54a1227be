//! Tests taking over an open sale at another lane after the original lane dies or is disconnected.

use std::time::{Duration, Instant};

use devices::nexo::{PaymentBehavior, Simulator};
use model::{Refusal, Tender};
use tokio::net::{TcpListener, TcpStream};

use super::lan::INITIAL_NETWORK;
use super::store::{LanStore, NO_EXCEPTIONS, open_exceptions, wait_for_exception};
use crate::common::*;

/// Gives a lane its own simulated terminal. It runs on a separate host, so a lane without a WAN still reaches it.
async fn attach_terminal(
    store: &mut LanStore,
    index: usize,
    behaviors: &'static [PaymentBehavior],
) -> &'static Simulator {
    let host = store.lan.add_host();
    let plugged = host.run(async move {
        let simulator = scripted_terminal(behaviors);
        let inside = simulator.address();
        let outside = TcpListener::bind("0.0.0.0:0").await.expect("a free port");
        let port = outside.local_addr().expect("an address").port();
        tokio::spawn(async move {
            while let Ok((mut lane, _)) = outside.accept().await {
                tokio::spawn(async move {
                    tokio::io::copy_bidirectional(&mut lane, &mut TcpStream::connect(inside).await?)
                        .await
                });
            }
        });
        (simulator, port)
    });
    let (simulator, port) = plugged.await;
    let terminal = format!("POI-{index}@{}:{port}", host.address_in(INITIAL_NETWORK));
    store.terminal_hosts.push(host);
    store.lanes[index].reopen(&["--terminal", &terminal]).await;
    store.wait_settled().await;
    // Leak the simulator, because it can only be stopped from inside its namespace.
    Box::leak(Box::new(simulator))
}

/// Returns, for each charge at a terminal, whether it was reversed.
fn reversals(terminal: &Simulator) -> Vec<bool> {
    terminal
        .charges()
        .iter()
        .map(|charge| charge.reversed)
        .collect()
}

#[tokio::test]
#[ignore = "needs root; run with --include-ignored"]
async fn a_partly_paid_sale_continues_at_another_lane_without_double_charging() {
    const FIRST: &[PaymentBehavior] = &[
        PaymentBehavior::Approve,
        PaymentBehavior::Delay(Duration::from_secs(20)),
    ];
    let Some(mut store) = LanStore::start_with_kettles().await else {
        return;
    };
    let dead = attach_terminal(&mut store, 0, FIRST).await;
    let living = attach_terminal(&mut store, 1, &[]).await;
    let old = &mut store.lanes[0];
    old.run_commands("scan kettle / scan kettle x 2 / customer 500002 / with card 9.60")
        .await;
    old.wait_for_terminal().await;
    let totals = old.get_json("/v1/view").await["totals"].take();
    // The second card is charged, and the lane dies before it receives the response.
    old.run_commands("with card 9.60").await;
    wait_until("the terminal charges", async || dead.charges().len() >= 2).await;
    old.kill();
    let killed = Instant::now();
    let new_lane = &store.lanes[1];
    assert_eq!(
        new_lane.get_json("/v1/open-sales").await[0]["open_at"]["lane"],
        1
    );
    wait_until("the sale is taken over", async || {
        new_lane.try_commands("take over 1").await.is_ok()
    })
    .await;
    println!(
        "from the kill to the cart on another lane: {:?}",
        killed.elapsed()
    );
    assert!(store.lanes[2].try_commands("take over 1").await.is_err());
    new_lane.wait_for_terminal().await;
    // The first charge is reversed at the terminal that made it.
    new_lane.run_commands("untender 1").await;
    new_lane.wait_for_terminal().await;
    let receipt = new_lane.complete_sale("cash").await;
    assert_eq!(json!(receipt.totals), totals);
    assert_eq!(json_number(&json!(receipt.customer)), "500002");
    assert_matches!(receipt.tenders[..], [Tender::Card { amount, .. }, Tender::Cash { .. }] if amount.minor() == 960);
    assert_eq!(reversals(dead), [true, false]);
    assert!(living.charges().is_empty());
}

#[tokio::test]
#[ignore = "needs root; run with --include-ignored"]
async fn a_card_payment_on_two_receipts_counts_once() {
    const SLOW: &[PaymentBehavior] = &[PaymentBehavior::Delay(Duration::from_secs(8))];
    let Some(mut store) = LanStore::start_with_kettles().await else {
        return;
    };
    let terminal = attach_terminal(&mut store, 0, SLOW).await;
    attach_terminal(&mut store, 1, &[]).await;
    let [old, new_lane] = first_lanes(&store);
    old.run_commands("scan kettle x 2 / with card").await;
    store.wait_settled().await;
    store.partition_lane(0);
    store.cut_wan(&[0]);
    old.wait_for_sale_to_end().await;
    store.wait_partitioned(0).await;
    new_lane.run_commands("take over 1").await;
    new_lane.wait_for_sale_to_end().await;
    store.lan.heal();
    let exceptions = wait_for_exception(new_lane, "was voided by receipt").await;
    assert_lacks!(exceptions, "Store credit");
    assert_lacks!(exceptions, "owes");
    store.assert_consistent().await;
    let totals = new_lane.get_json("/v1/totals").await;
    let rows = totals.as_array().expect("a list");
    let by_card: i64 = rows
        .iter()
        .filter_map(|row| row["total"]["tenders"]["card"].as_i64())
        .sum();
    assert_eq!(by_card, 1920, "{totals}");
    assert_eq!(reversals(terminal), [false]);
}

#[tokio::test]
#[ignore = "needs root; run with --include-ignored"]
async fn the_deposit_on_a_held_copy_of_a_finished_sale_counts_once() {
    let Some(mut store) = LanStore::start_with_kettles().await else {
        return;
    };
    let terminal = attach_terminal(&mut store, 0, &[]).await;
    let [old, new_lane] = first_lanes(&store);
    old.run_commands("scan kettle x 2 / with card 9.60").await;
    old.wait_for_terminal().await;

    store.isolate(0).await;
    old.run_commands("suspend").await;
    new_lane.complete_sale("take over 1 / cash").await;
    store.lan.heal();

    // Until the store has the old lane's journal, the list of tickets is empty too.
    store.wait_settled().await;
    store.wait_replicated().await;
    new_lane
        .wait_for_json("/v1/tickets", |tickets| *tickets == json!([]))
        .await;
    store.assert_consistent().await;

    let report = new_lane.get_json("/v1/totals").await;
    let by_card = json_items(&report).filter_map(|row| row["total"]["tenders"]["card"].as_i64());
    assert_eq!(by_card.sum::<i64>(), 960, "{report}");
    assert_eq!(reversals(terminal), [false]);
    assert_eq!(open_exceptions(new_lane), NO_EXCEPTIONS);
}

#[tokio::test]
#[ignore = "needs root; run with --include-ignored"]
async fn the_leader_voids_the_duplicate_of_a_retired_lane() {
    let Some(mut store) = LanStore::start_with_kettles().await else {
        return;
    };
    let [old, offline] = first_lanes(&store);
    old.run_commands("scan kettle x 2 / cash 9.60").await;
    store.isolate(1).await;
    offline.complete_sale("risk take over 1 / cash").await;
    old.complete_sale("cash").await;

    // A lane voids nothing while it has a sale open.
    offline.run_commands("scan kettle").await;
    store.lan.heal();
    wait_for_exception(old, "Register 2 will void one of them").await;

    store.lanes[1].kill();
    let member = &store.lanes[0];
    let arguments = with_manager_auth(&["retire", path_str(&member.dir), "2"]);
    member.run_cli("retire", &arguments[2..]);
    wait_for_exception(member, "was voided by receipt").await;
}

#[tokio::test]
#[ignore = "needs root; run with --include-ignored"]
async fn a_late_charge_by_the_old_lane_is_reversed() {
    let Some(mut store) = LanStore::start_with_kettles().await else {
        return;
    };
    let terminal = attach_terminal(&mut store, 0, &[]).await;
    let [old, new_lane] = first_lanes(&store);
    old.run_commands("scan kettle x 2").await;
    store.isolate(0).await;
    old.run_commands("with card 9.60").await;
    old.wait_for_terminal().await;
    let receipt = new_lane.complete_sale("take over 1 / cash").await;
    assert_matches!(receipt.tenders[..], [Tender::Cash { .. }]);
    assert_eq!(reversals(terminal), [false]);

    store.lan.heal();
    let healed = Instant::now();
    new_lane
        .wait_for_json("/v1/exceptions", |all| all[0]["settled"]["by"] == "rule")
        .await;
    println!("the charge is reversed after {:?}", healed.elapsed());
    assert_eq!(reversals(terminal), [true]);
    assert_eq!(open_exceptions(new_lane), NO_EXCEPTIONS);
    store.assert_consistent().await;
}

#[tokio::test]
#[ignore = "needs root; run with --include-ignored"]
async fn an_unreachable_lane_is_reported_and_gives_up_its_sale_when_it_returns() {
    let Some(mut store) = LanStore::start_with_kettles().await else {
        return;
    };
    store.lanes[2]
        .run_commands("scan kettle x 2 / cash 9.60")
        .await;
    store.wait_settled().await;
    store.lanes[2].kill();
    let killed = Instant::now();
    let new_lane = &store.lanes[0];
    wait_for_exception(
        new_lane,
        "Register 3 cannot be reached and has an open sale with 9.60 paid",
    )
    .await;
    println!("the exception is raised after {:?}", killed.elapsed());
    new_lane.complete_sale("take over 3 / cash").await;
    wait_for_exception(new_lane, NO_EXCEPTIONS).await;
    store.lanes[2].restart().await;
    store.lanes[2].wait_for_sale_to_end().await;
    store.assert_consistent().await;
    assert_eq!(open_exceptions(&store.lanes[0]), NO_EXCEPTIONS);

    // Without a quorum, a takeover needs a manager's approval. Nothing stops the original lane from also
    // completing the sale.
    let [old, offline] = first_lanes(&store);
    old.run_commands("scan kettle x 2 / cash 9.60").await;
    store.isolate(1).await;
    assert_matches!(
        offline.try_commands("take over 1").await,
        Err(Refusal::RiskNeeded { .. })
    );
    offline.complete_sale("risk take over 1 / cash").await;
    old.complete_sale("cash").await;
    store.lan.heal();
    let exceptions = wait_for_exception(old, "was voided by receipt").await;
    assert_contains!(
        exceptions,
        "Two registers completed the same sale",
        "has 9.60 that belongs to the customer"
    );

    // An offline lane completes a sale. Meanwhile, another lane takes over the same sale and voids it.
    offline.run_commands("scan kettle x 2 / cash 9.60").await;
    store.isolate(1).await;
    offline.complete_sale("cash").await;
    old.run_commands("take over 2 / take back / void sale")
        .await;
    store.lan.heal();
    wait_for_exception(old, "The customer owes the store 9.60").await;
    store.assert_consistent().await;
}
