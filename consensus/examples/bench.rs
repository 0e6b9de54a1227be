//! Benchmarks a three-node group in one process, using real files.
//!
//! Reports throughput and latency with 1, 16 and 128 proposals in flight. Also reports how long commits take
//! to resume after the leader transfers leadership or is partitioned.
//!
//! `cargo run --release -p consensus --example bench`

#[path = "../tests/in_process/mod.rs"]
#[expect(
    dead_code,
    reason = "the benchmark needs only part of the test harness"
)]
mod in_process;

use std::sync::atomic::Ordering;
use std::time::{Duration, Instant};

use futures::StreamExt;
use futures::stream::FuturesUnordered;
use in_process::{Node, Store, member};
use workload::measurements::percentile;

const NODES: u64 = 3;
const RUN_TIME: Duration = Duration::from_secs(3);
const PROPOSAL_BYTES: usize = 200;
const LEADER_CHANGES: u32 = 20;
const POLL_INTERVAL: Duration = Duration::from_millis(1);

#[tokio::main]
async fn main() {
    let folder = tempfile::tempdir().expect("failed to create a temporary directory");
    let store = Store::new(folder.path(), |config| {
        config.timing.stable_for = Duration::from_millis(100);
        config.timing.autopilot_interval = Duration::from_millis(50);
    });
    let mut nodes = Vec::new();
    for id in 1..=NODES {
        nodes.push(store.start(id).await.expect("a node starts"));
    }
    form_group(&nodes[0]).await;
    println!("in flight  proposals/s  p50 ms  p99 ms");
    for in_flight in [1, 16, 128] {
        let took = measure(&nodes[0], in_flight).await;
        let per_second = took.len() as f64 / RUN_TIME.as_secs_f64();
        let (p50, p99) = p50_and_p99(took);
        println!("{in_flight:>9}  {per_second:>11.0}  {p50:>6.2}  {p99:>6.2}");
    }
    println!("next commit after   p50 ms  p99 ms");
    let mut handed_over = Vec::new();
    let mut cut_off = Vec::new();
    for change in 0..LEADER_CHANGES {
        handed_over.push(hand_over(&nodes, change).await);
        cut_off.push(partition_leader(&store, &nodes, change).await);
    }
    for (scenario, took) in [("hand-over", handed_over), ("cut", cut_off)] {
        let (p50, p99) = p50_and_p99(took);
        println!("{scenario:<18}  {p50:>6.1}  {p99:>6.1}");
    }
    for node in nodes {
        println!(
            "node {} applied {} proposals; the last leader change was {}",
            node.id,
            node.proposals.load(Ordering::Relaxed),
            node.value("cut").expect("it was committed"),
        );
        node.consensus.shutdown().await;
        node.kill();
    }
}

async fn form_group(leader: &Node) {
    let consensus = &leader.consensus;
    consensus
        .create_group(member(1))
        .await
        .expect("a group is created");
    let mut status = consensus.watch_status();
    let leads = status.wait_for(|status| status.is_leader);
    drop(leads.await.expect("the node runs"));
    for id in 2..=NODES {
        let added = consensus.add_lane(id, member(id));
        added.await.expect("a lane is added");
    }
    let voting = status.wait_for(|s| s.voters.len() == NODES as usize && !s.is_changing);
    drop(voting.await.expect("the node runs"));
}

/// Returns the median and the 99th percentile, in milliseconds.
fn p50_and_p99(mut took: Vec<Duration>) -> (f64, f64) {
    took.sort_unstable();
    let at = |percent| percentile(&took, percent).unwrap_or_default();
    (at(50).as_secs_f64() * 1e3, at(99).as_secs_f64() * 1e3)
}

/// Measures the latency of each proposal while keeping `in_flight` proposals pending.
async fn measure(leader: &Node, in_flight: usize) -> Vec<Duration> {
    let propose = || async {
        let begun = Instant::now();
        let proposed = leader.consensus.propose(vec![b'x'; PROPOSAL_BYTES]).await;
        proposed.map(|_| begun.elapsed())
    };
    let begun = Instant::now();
    let mut took = Vec::new();
    let mut pending: FuturesUnordered<_> = (0..in_flight).map(|_| propose()).collect();
    while let Some(outcome) = pending.next().await {
        took.push(outcome.expect("a proposal is committed"));
        if begun.elapsed() < RUN_TIME {
            pending.push(propose());
        }
    }
    took
}

/// Waits until a node other than `excluded` is the leader, and returns that node.
async fn leader<'a>(nodes: &'a [Node], excluded: Option<&Node>) -> &'a Node {
    loop {
        let found = nodes.iter().find(|node| {
            let status = node.consensus.watch_status().borrow().clone();
            status.is_leader
                && status.has_quorum
                && excluded.is_none_or(|excluded| excluded.id != node.id)
        });
        match found {
            Some(node) => return node,
            None => tokio::time::sleep(POLL_INTERVAL).await,
        }
    }
}

/// Retries the proposal until a node other than `excluded` commits it. Returns the time elapsed since
/// `begun`.
async fn commit(nodes: &[Node], excluded: &Node, proposal: &str, begun: Instant) -> Duration {
    loop {
        let node = leader(nodes, Some(excluded)).await;
        if node.consensus.propose(proposal.into()).await.is_ok() {
            return begun.elapsed();
        }
    }
}

async fn hand_over(nodes: &[Node], change: u32) -> Duration {
    let old = leader(nodes, None).await;
    let begun = Instant::now();
    old.consensus.set_closed_lanes(0, [old.id].into());
    old.consensus.release_vote(old.id).await;
    let took = commit(nodes, old, &format!("hand-over={change}"), begun).await;
    old.consensus.set_closed_lanes(0, [].into());
    let mut status = old.consensus.watch_status();
    let votes = status.wait_for(|status| status.voters.contains(&old.id) && !status.is_changing);
    drop(votes.await.expect("the node runs"));
    took
}

async fn partition_leader(store: &Store, nodes: &[Node], change: u32) -> Duration {
    let old = leader(nodes, None).await;
    store.links.isolate(&[old.id]);
    let begun = Instant::now();
    let took = commit(nodes, old, &format!("cut={change}"), begun).await;
    store.links.isolate(&[]);
    let mut status = old.consensus.watch_status();
    let follows = status.wait_for(|status| !status.is_leader && status.has_quorum);
    drop(follows.await.expect("the node runs"));
    took
}
