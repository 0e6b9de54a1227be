//! Kills a selling lane with SIGKILL at random moments, and checks that nothing acknowledged is lost and
//! nothing is counted twice.

use std::collections::BTreeSet;
use std::sync::{Arc, Mutex};
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use crate::common::{Lane, Store, path_str, plain_items, run_lanemesh, scan};
use api::CommandRequest;
use lane_http::LaneClient;
use model::{CartEvent, Command, Event, SaleEvent, TenderCommand};
use serde_json::Value;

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

/// xorshift64*; source: Vigna, "An experimental exploration of Marsaglia's xorshift generators".
struct Xorshift(u64);

impl Xorshift {
    fn next_below(&mut self, limit: u64) -> u64 {
        self.0 ^= self.0 >> 12;
        self.0 ^= self.0 << 25;
        self.0 ^= self.0 >> 27;
        self.0.wrapping_mul(0x2545_F491_4F6C_DD1D) % limit
    }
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
            Command::Tender(TenderCommand::TenderCash {
                amount: None,
                expect: None,
            })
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
    let view = lane.client.view().await.expect("a view");
    let mut acknowledged = acknowledged.lock().expect("no panic");
    let held: Vec<u32> = match &view.register.cart {
        Some(cart) => cart.lines.iter().map(|line| line.number).collect(),
        None => Vec::new(),
    };
    if let Some(receipt) = view.register.last_receipt.filter(|_| held.is_empty())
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

#[test]
fn two_hundred_kills_lose_nothing_that_was_acknowledged() {
    let seed = std::env::var("LANEMESH_SEED")
        .ok()
        .and_then(|s| s.parse().ok());
    let seed = seed.unwrap_or_else(|| {
        let now = SystemTime::now()
            .duration_since(UNIX_EPOCH)
            .expect("a clock");
        now.as_nanos() as u64 | 1
    });
    println!("seed {seed}: repeat with LANEMESH_SEED={seed}");
    let runtime = tokio::runtime::Runtime::new().expect("a runtime");
    runtime.block_on(async {
        let mut rng = Xorshift(seed | 1);
        let mut store = Store::start(1, false).await;
        store.lanes[0].sign_in().await;
        let items = plain_items(30);
        let acknowledged = Arc::new(Mutex::new(Acknowledged::default()));
        for _ in 0..KILL_COUNT {
            let lane = &mut store.lanes[0];
            let ringing = tokio::spawn(sell_until_killed(
                lane.client.clone(),
                items.clone(),
                acknowledged.clone(),
            ));
            let moment = Duration::from_micros(rng.next_below(KILL_WITHIN_MS * 1000));
            tokio::time::sleep(moment).await;
            lane.process.kill();
            ringing.await.expect("the cashier does not panic");
            *lane = Lane::start(&lane.dir.clone()).await;
            assert_nothing_lost(lane, &acknowledged).await;
        }
        store.wait_uploaded().await;
        store.assert_verified();
        let acknowledged = acknowledged.lock().expect("no panic");
        println!(
            "{} receipts over {KILL_COUNT} kills",
            acknowledged.receipts.len()
        );
        assert!(!acknowledged.receipts.is_empty(), "something was sold");
        assert_eq!(journaled_receipts(&store), acknowledged.receipts);
    });
}

/// Returns the receipts in the journal, in order, and asserts that none appears twice.
fn journaled_receipts(store: &Store) -> Vec<String> {
    let out = store.dir.path().join("journal.jsonl");
    let dir = store.lane_dir(1);
    let exported = run_lanemesh(&["export", path_str(&dir), "--out", path_str(&out)]);
    assert!(exported.status.success(), "{exported:?}");
    let journal = std::fs::read_to_string(out).expect("the export is text");
    let receipts: Vec<String> = journal
        .lines()
        .filter_map(|line| {
            let entry: Value = serde_json::from_str(line).expect("JSON lines");
            let event = &entry["fact"]["Register"]["event"];
            let id = event["completed"]["receipt"]["id"].as_str();
            id.map(str::to_owned)
        })
        .collect();
    let once: BTreeSet<&String> = receipts.iter().collect();
    assert_eq!(once.len(), receipts.len(), "a receipt appears twice");
    receipts
}
