//! Kills a selling lane with SIGKILL at random moments, and checks that nothing acknowledged is lost and
//! nothing is counted twice.

use std::sync::{Arc, Mutex};
use std::time::Duration;

use api::CommandRequest;
use itertools::Itertools;
use lane_http::LaneClient;
use model::{CartEvent, Event, SaleEvent};
use storage::OfflineJournal;

use crate::common::*;

const KILL_COUNT: u32 = 200;
/// The maximum time between starting the lane and killing it.
const KILL_WITHIN_MS: u64 = 60;
const SALE_LINES: usize = 7;

/// The results that the lane has acknowledged to the cashier.
#[derive(Default)]
struct Acknowledged {
    /// The acknowledged lines of the open cart.
    open_lines: Vec<u32>,
    receipts: Vec<String>,
}

/// Rings up sales until the lane stops responding.
async fn sell_until_killed(
    client: LaneClient,
    items: Vec<String>,
    acknowledged: Arc<Mutex<Acknowledged>>,
) {
    for n in 0.. {
        let lines = acknowledged.lock().expect("no panic").open_lines.len();
        let command = if lines >= SALE_LINES {
            CASH
        } else {
            scan(&items[n % items.len()])
        };
        let request = CommandRequest { id: None, command };
        let Ok(response) = client.execute(&request).await else {
            return;
        };
        let done = response.expect("nothing is refused here");
        let mut acknowledged = acknowledged.lock().expect("no panic");
        for event in done.events {
            match event {
                Event::Cart(CartEvent::LineAdded { line, .. }) => {
                    acknowledged.open_lines.push(line.number)
                }
                Event::Sale(SaleEvent::Completed { receipt, .. }) => {
                    acknowledged.open_lines.clear();
                    acknowledged.receipts.push(receipt.id.to_string());
                }
                _ => {}
            }
        }
    }
}

/// Asserts that the restarted lane still has everything that it acknowledged. The one command that was in
/// flight may or may not have been executed.
async fn assert_nothing_lost(lane: &Lane, acknowledged: &Mutex<Acknowledged>) {
    let view = lane.view().await;
    let mut acknowledged = acknowledged.lock().expect("no panic");
    let held: Vec<u32> = match &view.register.cart {
        Some(cart) => cart.lines.iter().map(|line| line.number).collect(),
        None => Vec::new(),
    };
    if held.is_empty()
        && let Some(receipt) = view.register.last_receipt
        && acknowledged.receipts.last() != Some(&receipt.id.to_string())
    {
        // The payment succeeded, but its response was lost.
        assert_eq!(acknowledged.open_lines.len(), SALE_LINES, "{}", receipt.id);
        acknowledged.open_lines.clear();
        acknowledged.receipts.push(receipt.id.to_string());
    }
    let known = acknowledged.open_lines.len();
    assert_eq!(
        held[..known],
        acknowledged.open_lines[..],
        "an acknowledged scan is missing"
    );
    assert!(
        held.len() <= known + 1,
        "the cart has {held:?}, but the lane acknowledged {:?}",
        acknowledged.open_lines
    );
    acknowledged.open_lines = held;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slow; run with --include-ignored"]
async fn two_hundred_kills_lose_nothing_that_was_acknowledged() {
    let mut rng = seeded_rng();
    let mut store = start_store(1, false).await;
    store.lanes[0].sign_in().await;
    let items = plain_items(25);
    let acknowledged = Arc::new(Mutex::new(Acknowledged::default()));
    for _ in 0..KILL_COUNT {
        let lane = &mut store.lanes[0];
        let ringing = tokio::spawn(sell_until_killed(
            lane.client.clone(),
            items.clone(),
            acknowledged.clone(),
        ));
        let moment = Duration::from_micros(rng.u64(..KILL_WITHIN_MS * 1000));
        tokio::time::sleep(moment).await;
        lane.kill();
        ringing.await.expect("the cashier does not panic");
        lane.restart().await;
        assert_nothing_lost(lane, &acknowledged).await;
    }
    store.assert_complete().await;
    let acknowledged = acknowledged.lock().expect("no panic");
    println!(
        "{} receipts over {KILL_COUNT} kills",
        acknowledged.receipts.len()
    );
    assert!(!acknowledged.receipts.is_empty(), "something was sold");
    let journaled = store.lanes[0].journaled_receipts();
    assert_eq!(journaled, acknowledged.receipts);
    assert!(journaled.iter().all_unique(), "a receipt appears twice");
}

/// What happens to a peer after the selling lane has died.
#[derive(Clone, Copy, Debug)]
enum Afterward {
    Nothing,
    ShutDown,
    /// It crashes once it has noticed that the lane is gone.
    Killed,
}

/// A peer has the scans after the first one only in its memory.
#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn the_scans_of_a_dead_lane_survive_at_its_only_peer() {
    let check = async |afterward: Afterward| {
        let mut store = start_store(2, false).await;
        store.wait_connected().await;
        let (peer, others) = store.lanes.split_first_mut().expect("there are lanes");
        let seller = &mut others[0];

        seller.sign_in().await;
        for item in sample::plain_items().take(SALE_LINES) {
            seller.scan(&item).await;
            tokio::time::sleep(Duration::from_millis(100)).await;
        }
        seller.wait_replicated().await;
        let end = seller.status().await.journal_seq;
        let lane = seller.view().await.lane;
        seller.kill();

        match afterward {
            Afterward::Nothing => {}
            Afterward::ShutDown => peer.reopen(&[]).await,
            Afterward::Killed => {
                wait_until("the peer has stored the scans", async || {
                    let heads = OfflineJournal::open(&peer.dir).and_then(|it| it.heads());
                    heads.is_ok_and(|heads| heads[&lane].next_seq > end)
                })
                .await;
                peer.kill();
                peer.restart().await;
            }
        }

        let sales = peer.get_json("/v1/open-sales").await;
        assert_eq!(sales[0]["lines"], SALE_LINES, "{afterward:?}");
    };
    tokio::join!(
        check(Afterward::Nothing),
        check(Afterward::ShutDown),
        check(Afterward::Killed)
    );
}
