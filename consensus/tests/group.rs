//! Lifecycle tests for a Raft group: elections, crashes, partitions, catching up and durability.
//!
//! The tests do not depend on timing. Each step waits until a node's status reports the expected state.

mod in_process;

use std::assert_matches;
use std::collections::BTreeSet;
use std::fs;
use std::path::Path;
use std::sync::atomic::Ordering;
use std::time::Duration;

use bytes::Bytes;
use consensus::{
    Consensus, ConsensusConfig, ConsensusError, NodeId, ProposeError, RaftStatus, VoteRelease,
};
use in_process::{Node, Store, member};
use ledger::Epoch;
use serde_json::json;
use tokio::time::{sleep, timeout};

/// The timeout for every wait. It is much longer than any step takes, so it expires only if the expected
/// state is never reached.
const DEADLINE: Duration = Duration::from_secs(60);

const POLL_INTERVAL: Duration = Duration::from_millis(5);

fn fast_timing(config: &mut ConsensusConfig) {
    config.timing.autopilot_interval = Duration::from_millis(50);
    config.timing.stable_for = Duration::from_millis(200);
    config.timing.dead_after = Duration::from_secs(2);
    config.timing.propose_timeout = Duration::from_secs(2);
}

/// A configuration in which a silent voter keeps its vote.
fn stable_voters(config: &mut ConsensusConfig) {
    fast_timing(config);
    config.timing.dead_after = DEADLINE;
}

/// A configuration for tests in which the first leader must stay the leader, however slow the disk is.
fn stable_leader(config: &mut ConsensusConfig) {
    fast_timing(config);
    config.timing.election_min = Duration::from_secs(4);
    config.timing.election_max = Duration::from_secs(5);
    config.timing.dead_after = DEADLINE;
    config.timing.propose_timeout = DEADLINE;
}

/// A configuration in which no election timeout expires, so the leader changes only through a leadership
/// transfer.
fn no_elections(config: &mut ConsensusConfig) {
    stable_leader(config);
    config.timing.rpc_timeout = DEADLINE;
    config.timing.election_min = 10 * DEADLINE;
    config.timing.election_max = 11 * DEADLINE;
}

/// A configuration that takes a snapshot and purges the log after only a few entries.
fn frequent_snapshots(config: &mut ConsensusConfig) {
    fast_timing(config);
    config.limits.snapshot_after_entries = 50;
    config.limits.entries_retained = 5;
}

async fn wait_until(
    consensus: &Consensus,
    description: &str,
    condition: impl Fn(&RaftStatus) -> bool,
) {
    let mut status = consensus.watch_status();
    let waited = timeout(DEADLINE, status.wait_for(&condition)).await;
    if waited.is_err() {
        panic!(
            "timed out waiting until {description}; {:#?}",
            *consensus.watch_status().borrow()
        );
    }
    waited.unwrap().unwrap();
}

fn set(nodes: &[NodeId]) -> BTreeSet<NodeId> {
    nodes.iter().copied().collect()
}

fn seeded_rng() -> fastrand::Rng {
    let seed = std::process::id().into();
    println!("seed {seed}");
    fastrand::Rng::with_seed(seed)
}

/// Waits for a leader that has a quorum and returns it.
async fn leader(nodes: &[Node]) -> &Node {
    let led = async {
        loop {
            for node in nodes {
                let status = node.status();
                if status.is_leader && status.has_quorum {
                    return node;
                }
            }
            sleep(POLL_INTERVAL).await;
        }
    };
    let found = timeout(DEADLINE, led).await;
    found.unwrap_or_else(|_| {
        let statuses = nodes.iter().map(Node::status);
        panic!("no leader was elected; {:#?}", statuses.collect::<Vec<_>>())
    })
}

/// Retries the proposal on the current leader until it is committed, and returns its index.
async fn commit(nodes: &[Node], proposal: &str) -> u64 {
    loop {
        let node = leader(nodes).await;
        if let Ok(answer) = node.propose(proposal.into()).await {
            return u64::from_be_bytes(answer.try_into().unwrap());
        }
    }
}

/// Adds a lane through the current leader.
async fn add(nodes: &[Node], id: NodeId) {
    let added = async {
        while leader(nodes).await.add_lane(id, member(id)).await.is_err() {
            sleep(POLL_INTERVAL).await;
        }
    };
    timeout(DEADLINE, added).await.expect("never added");
}

async fn wait_until_applied(node: &Node, index: u64) {
    let mut applied = node.watch_applied_index();
    let waited = timeout(DEADLINE, applied.wait_for(|applied| *applied >= index));
    waited.await.expect("never applied").unwrap();
}

/// Waits until `node` has applied the entry at `index`, and checks the value of `key`.
async fn assert_applies(node: &Node, index: u64, key: &str, value: &str) {
    wait_until_applied(node, index).await;
    assert_eq!(node.value(key).as_deref(), Some(value), "{key}");
}

/// Starts nodes 1 to `count` and has node 1 create a group that contains only itself.
async fn start_nodes(count: u64, configure: fn(&mut ConsensusConfig)) -> (Store, Vec<Node>) {
    let store = Store::new(configure);
    let mut nodes = Vec::new();
    for id in 1..=count {
        nodes.push(store.start(id).await);
    }
    nodes[0].create_group(member(1)).await.unwrap();
    wait_until(&nodes[0], "node 1 is the leader", |s| s.is_leader).await;
    (store, nodes)
}

/// Starts a group of nodes 1 to `count`, and waits for the autopilot to choose the voters. Dropping the store
/// deletes the nodes' files.
async fn start_group(count: u64, configure: fn(&mut ConsensusConfig)) -> (Store, Vec<Node>) {
    let (store, nodes) = start_nodes(count, configure).await;
    for id in 2..=count {
        add(&nodes, id).await;
        add(&nodes, id).await;
    }
    let voters = match count {
        0..=2 => 1,
        3..=4 => 3,
        _ => 5,
    };
    for node in &nodes {
        wait_until(node, "the voters are in place", |status| {
            !status.is_changing
                && status.voters.len() == voters
                && status.members.len() == count as usize
                && status.has_quorum
        })
        .await;
    }
    (store, nodes)
}

fn take(nodes: &mut Vec<Node>, id: NodeId) -> Node {
    let at = nodes.iter().position(|node| node.id == id).unwrap();
    nodes.remove(at)
}

/// Closes node `id` as a lane does, and returns whether it was the last voter. `closed` lists all closed nodes.
async fn close(nodes: &mut Vec<Node>, id: NodeId, closed: &[NodeId]) -> VoteRelease {
    for node in nodes.iter() {
        node.set_closed_lanes(0, set(closed));
    }
    let released = async {
        loop {
            let leader = leader(nodes).await;
            match leader.release_vote(id).await {
                VoteRelease::Released => return VoteRelease::Released,
                VoteRelease::OnlyVoter
                    if nodes.len() == 1 && leader.freeze_as_only_voter().await =>
                {
                    return VoteRelease::OnlyVoter;
                }
                _ => sleep(POLL_INTERVAL).await,
            }
        }
    };
    let released = timeout(DEADLINE, released).await;
    take(nodes, id).stop().await;
    released.expect("never released")
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn three_lanes_commit_and_a_follower_redirects_to_the_leader() {
    let (_store, nodes) = start_group(3, stable_leader).await;
    let index = commit(&nodes, "milk=129").await;
    for node in &nodes {
        assert_applies(node, index, "milk", "129").await;
        assert_eq!(node.status().voters, set(&[1, 2, 3]));
    }
    let leads = leader(&nodes).await.id;
    let follower = nodes.iter().find(|node| node.id != leads).unwrap();
    let refused = follower.propose(b"milk=1".to_vec()).await;
    let leader = Some(member(leads));
    assert_eq!(refused, Err(ProposeError::NotLeader { leader }));
    let again = nodes[0].create_group(member(1)).await;
    assert_matches!(again, Err(ConsensusError::AlreadyCreated));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn concurrent_proposals_each_get_one_response() {
    let (_store, nodes) = start_group(3, stable_leader).await;
    let leader = leader(&nodes).await;
    let proposals = (0..500).map(|i| leader.propose(format!("{i}={i}").into_bytes()));
    let answers = futures::future::join_all(proposals).await;
    let indexes: BTreeSet<Vec<u8>> = answers.into_iter().map(Result::unwrap).collect();
    assert_eq!(indexes.len(), 500);
    assert_eq!(leader.value("499").as_deref(), Some("499"));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_killed_leader_is_replaced_and_catches_up_after_a_restart() {
    let (store, mut nodes) = start_group(3, fast_timing).await;
    let before = commit(&nodes, "milk=129").await;
    let killed = leader(&nodes).await.id;
    take(&mut nodes, killed).kill();
    let index = commit(&nodes, "milk=135").await;
    assert!(index > before);
    let back = store.start(killed).await;
    assert_applies(&back, index, "milk", "135").await;
    wait_until(&back, "it follows", |status| {
        status.has_quorum && status.leader.is_some()
    })
    .await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn committed_entries_survive_a_restart_of_all_nodes() {
    let (store, nodes) = start_group(3, fast_timing).await;
    let index = commit(&nodes, "milk=129").await;
    let term = nodes[0].status().term;
    for node in nodes {
        node.stop().await;
    }
    let mut nodes = Vec::new();
    for id in 1..=3 {
        nodes.push(store.start(id).await);
    }
    let next = commit(&nodes, "bread=249").await;
    assert!(next > index);
    assert!(leader(&nodes).await.status().term > term);
    for node in &nodes {
        assert_applies(node, next, "milk", "129").await;
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_partitioned_leader_commits_nothing_and_rejoins_as_a_follower() {
    let (store, mut nodes) = start_group(3, fast_timing).await;
    let cut = leader(&nodes).await.id;
    store.links.isolate(&[cut]);
    let alone = take(&mut nodes, cut);
    let lost = alone.propose(b"milk=1".to_vec()).await;
    assert!(
        matches!(
            lost,
            Err(ProposeError::NoQuorum | ProposeError::NotLeader { .. })
        ),
        "{lost:?}"
    );
    wait_until(&alone, "it notices that it has no quorum", |status| {
        !status.has_quorum
    })
    .await;
    let index = commit(&nodes, "milk=129").await;
    store.links.isolate(&[]);
    assert_applies(&alone, index, "milk", "129").await;
    wait_until(&alone, "it follows", |status| {
        status.has_quorum && !status.is_leader
    })
    .await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn lagging_and_new_lanes_catch_up_from_a_snapshot() {
    let (store, mut nodes) = start_group(3, frequent_snapshots).await;
    let away = nodes.iter().find(|node| !node.status().is_leader);
    let away = away.unwrap().id;
    take(&mut nodes, away).kill();
    // Each value is large, so that the snapshot takes several chunks.
    let value = "x".repeat(10_000);
    let mut index = 0;
    for i in 0..200 {
        index = commit(&nodes, &format!("{i}={value}")).await;
    }
    let leader = leader(&nodes).await;
    wait_until(leader, "the log is purged", |s| s.purged > 100).await;
    let back = store.start(away).await;
    let new = store.start(4).await;
    add(&nodes, 4).await;
    for node in [&back, &new] {
        wait_until_applied(node, index).await;
        let proposals = node.proposals.load(Ordering::Relaxed);
        assert!(
            proposals < 150,
            "{proposals} proposals were applied from the log"
        );
        for key in ["0", "99", "199"] {
            assert_eq!(node.value(key).as_ref(), Some(&value));
        }
    }
    nodes.extend([back, new]);
    commit(&nodes, "after=1").await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_only_voter_applies_its_whole_log_after_a_power_cut() {
    let (store, mut nodes) = start_group(1, fast_timing).await;
    commit(&nodes, "milk=129").await;

    // The log of an idle node has its last entry, but not that entry's commit index.
    let folder = store.data_dir(1);
    let image = ["raft.db", "raft.db-wal", "raft.db.status"]
        .map(|name| (name, fs::read(folder.join(name)).unwrap()));
    take(&mut nodes, 1).stop().await;

    let store = Store::new(fast_timing);
    let folder = store.data_dir(1);
    fs::create_dir_all(&folder).unwrap();
    for (name, bytes) in image {
        fs::write(folder.join(name), bytes).unwrap();
    }

    let node = store.start(1).await;
    assert_eq!(node.value("milk").as_deref(), Some("129"));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_lost_state_is_rebuilt_from_the_snapshot_and_the_log() {
    let (store, mut nodes) = start_group(1, frequent_snapshots).await;
    for i in 0..170 {
        commit(&nodes, &format!("{i}=1")).await;
    }
    let index = commit(&nodes, "last=1").await;
    take(&mut nodes, 1).stop().await;
    for file in ["store.db", "store.db-wal", "store.db-shm"] {
        let _ = fs::remove_file(store.data_dir(1).join(file));
    }
    let node = store.start(1).await;
    wait_until_applied(&node, index).await;
    for key in ["0", "169", "last"] {
        assert_eq!(node.value(key).as_deref(), Some("1"), "{key}");
    }
}

/// Destroys a sector of this page in every snapshot, and returns whether any of them has the page.
fn damage_snapshots(folder: &Path, page: usize) -> bool {
    const PAGE_BYTES: usize = 4096;
    const SECTOR_BYTES: usize = 512;

    let mut has_page = false;
    for name in storage::SNAPSHOT_FILES {
        let Ok(mut bytes) = fs::read(folder.join(name)) else {
            continue;
        };
        if let Some(page) = bytes.chunks_mut(PAGE_BYTES).nth(page) {
            page[..SECTOR_BYTES].fill(0xa5);
            fs::write(folder.join(name), bytes).unwrap();
            has_page = true;
        }
    }
    has_page
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "slow; run with --include-ignored"]
async fn no_damaged_page_of_a_snapshot_stops_a_node_or_a_new_lane() {
    let value = "x".repeat(200);
    for is_restarted in [true, false] {
        for page in 0.. {
            let (store, mut nodes) = start_group(1, frequent_snapshots).await;
            let mut index = 0;
            for i in 0..60 {
                index = commit(&nodes, &format!("{i}={value}")).await;
            }
            wait_until(&nodes[0], "the log is purged", |s| s.purged > 0).await;

            if !damage_snapshots(&store.data_dir(1), page) {
                assert!(page > 4, "the rows take several pages");
                break;
            }
            if is_restarted {
                take(&mut nodes, 1).stop().await;
                nodes.push(store.start(1).await);
            }

            let new = store.start(2).await;
            add(&nodes, 2).await;
            assert_applies(&new, index, "0", &value).await;
            assert_eq!(nodes[0].fatal_error(), None, "page {page}");
        }
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_node_that_lost_its_log_has_a_new_id_and_can_start_an_epoch() {
    for damage in [
        |folder: &Path| fs::remove_file(folder.join("raft.db")).unwrap(),
        |folder: &Path| fs::write(folder.join("raft.db"), [7; 9000]).unwrap(),
        |folder: &Path| {
            // Remove the status file too, so that there is no sign that the log ever existed.
            fs::remove_file(folder.join("raft.db")).unwrap();
            fs::remove_file(folder.join("raft.db.status")).unwrap();
        },
    ] {
        let (store, mut nodes) = start_group(1, fast_timing).await;
        commit(&nodes, "milk=129").await;
        take(&mut nodes, 1).stop().await;
        drop(store.disk(1).await);
        damage(&store.data_dir(1));

        let node = store.start_as(1, 11).await;
        wait_until(&node, "the old node is the voter", |s| {
            s.voters == set(&[1])
        })
        .await;
        assert_eq!(node.node_id(), 11);

        begin_epoch(&node).await;
        node.stop().await;

        let nodes = [store.start_as(1, 12).await];
        let index = commit(&nodes, "tea=499").await;
        assert_applies(&nodes[0], index, "milk", "129").await;
        assert!(nodes[0].status().members.keys().eq([&11]));
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_node_with_a_state_but_no_log_joins_as_a_learner() {
    let (store, mut nodes) = group_with_milk(2).await;
    take(&mut nodes, 2).stop().await;
    consensus::forget_node(&store.disk(2).await).unwrap();
    let index = commit(&nodes, "tea=499").await;

    let node = store.start_as(2, 12).await;
    while nodes[0].add_lane(12, member(2)).await.is_err() {
        sleep(POLL_INTERVAL).await;
    }

    assert_applies(&node, index, "tea", "499").await;
    assert_eq!(node.value("milk").as_deref(), Some("129"));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_log_that_contradicts_committed_entries_is_refused_until_the_next_epoch() {
    // Each node commits alone, as a voter and its clone would.
    let (_store, nodes) = start_nodes(2, stable_voters).await;
    nodes[1].create_group(member(2)).await.unwrap();
    let index = commit(&nodes[..1], "milk=1").await;
    wait_until(&nodes[0], "it has committed", |s| s.committed >= index).await;
    commit(&nodes[1..], "milk=2").await;

    add(&nodes[1..], 1).await;
    let noticed = async {
        while !nodes[1].has_diverged() {
            sleep(POLL_INTERVAL).await;
        }
    };
    timeout(DEADLINE, noticed).await.unwrap();
    assert_eq!(nodes[0].fatal_error(), None);

    let epoch = begin_epoch(&nodes[1]).await;
    assert_all_join(&nodes, epoch, "2").await;
    assert!(!nodes[1].has_diverged());
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_dead_voter_is_replaced() {
    let (_store, mut nodes) = start_group(4, fast_timing).await;
    let status = leader(&nodes).await.status();
    let spare = *status.learners.first().unwrap();
    let leads = leader(&nodes).await.id;
    let mut others = status.voters.iter().copied().filter(|node| *node != leads);
    let dead = others.next().unwrap();
    let alive = others.next().unwrap();
    take(&mut nodes, dead).kill();
    let wanted = set(&[leads, alive, spare]);
    for node in &nodes {
        wait_until(node, "the dead voter is replaced", |status| {
            status.voters == wanted && status.learners == set(&[dead])
        })
        .await;
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn lanes_that_have_just_gone_silent_are_not_promoted() {
    let (store, nodes) = start_nodes(3, stable_leader).await;
    let leader = &nodes[0];
    leader.set_closed_lanes(0, set(&[2, 3]));
    for node in &nodes[1..] {
        add(&nodes, node.id).await;
        wait_until_applied(node, commit(&nodes, "milk=129").await).await;
    }
    wait_until_applied(&nodes[2], commit(&nodes, "milk=135").await).await;

    // The learners become eligible while they still look responsive. A slow machine cannot fail this step.
    store.links.isolate(&[1]);
    leader.set_closed_lanes(0, set(&[]));
    sleep(Duration::from_millis(500)).await;
    assert_eq!(nodes[0].status().voters, set(&[1]));
    commit(&nodes, "milk=139").await;

    store.links.isolate(&[]);
    wait_until(leader, "all vote", |status| status.voters.len() == 3).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn lanes_leave_until_one_is_left() {
    let (_store, nodes) = start_group(3, fast_timing).await;
    let leads = leader(&nodes).await;
    let others: Vec<NodeId> = (1..=3).filter(|node| *node != leads.id).collect();
    leads.remove_lane(others[0]).await.unwrap();
    leads.remove_lane(others[0]).await.unwrap();
    wait_until(leads, "two lanes have one voter", |status| {
        status.members.len() == 2 && status.voters.len() == 1 && !status.is_changing
    })
    .await;
    let left = nodes.iter().find(|node| node.id == others[1]).unwrap();
    wait_until(left, "the other one follows", |status| status.has_quorum).await;
    // Remove the only voter. The other lane then becomes both the voter and the leader.
    let itself = leads.remove_lane(leads.id).await;
    assert!(
        matches!(itself, Ok(()) | Err(ConsensusError::NotLeader { .. })),
        "{itself:?}"
    );
    wait_until(left, "the other one leads", |s| s.is_leader).await;
    left.remove_lane(leads.id).await.unwrap();
    wait_until(left, "one is left", |s| s.members.len() == 1).await;
    let last = left.remove_lane(left.id).await;
    assert!(matches!(last, Err(ConsensusError::LastVoter)), "{last:?}");
    left.propose(b"milk=129".to_vec()).await.unwrap();
}

/// A configuration in which a new lane is promoted to a voter almost immediately.
fn fast_promotion(config: &mut ConsensusConfig) {
    fast_timing(config);
    config.timing.stable_for = Duration::from_millis(1);
    config.timing.autopilot_interval = Duration::from_millis(5);
}

/// Starts a group of three lanes. The first is the leader, and the other two are about to be promoted to
/// voters.
async fn growing_group() -> (Store, Vec<Node>) {
    let (store, nodes) = start_nodes(3, fast_promotion).await;
    for id in 2..=3 {
        add(&nodes, id).await;
    }
    (store, nodes)
}

/// The maximum time that a group takes to grow from one voter to three, in microseconds.
const GROWN_WITHIN_US: u64 = 60_000;

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_group_keeps_its_quorum_when_the_leader_closes_during_a_promotion() {
    const TRIALS: u64 = 8;
    let mut rng = seeded_rng();
    for _ in 0..TRIALS {
        let (_store, mut nodes) = growing_group().await;
        commit(&nodes, "milk=129").await;
        sleep(Duration::from_micros(rng.u64(..GROWN_WITHIN_US))).await;
        assert_eq!(close(&mut nodes, 1, &[1]).await, VoteRelease::Released);
        commit(&nodes, "milk=135").await;
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_promotion_interrupted_at_any_point_is_completed() {
    const TRIALS: u64 = 12;
    let mut rng = seeded_rng();
    for _ in 0..TRIALS {
        let (store, mut nodes) = growing_group().await;
        let before = commit(&nodes, "milk=129").await;
        sleep(Duration::from_micros(rng.u64(..GROWN_WITHIN_US))).await;
        take(&mut nodes, 1).kill();
        nodes.push(store.start(1).await);
        for node in &nodes {
            wait_until(node, "all three vote", |status| {
                status.voters == set(&[1, 2, 3]) && !status.is_changing && status.has_quorum
            })
            .await;
        }
        assert!(commit(&nodes, "milk=135").await > before);
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_next_leader_completes_an_interrupted_voter_replacement() {
    const KILLED_WITHIN_US: u64 = 40_000;
    let mut rng = seeded_rng();
    let (_store, mut nodes) = start_group(6, |config| {
        fast_timing(config);
        config.timing.dead_after = Duration::from_millis(400);
    })
    .await;
    let status = leader(&nodes).await.status();
    let leads = leader(&nodes).await.id;
    let dead = *status.voters.iter().find(|node| **node != leads).unwrap();
    let learner = *status.learners.first().unwrap();
    take(&mut nodes, dead).kill();
    let old = take(&mut nodes, leads);
    wait_until(&old, "the learner is promoted", |status| {
        status.voters.contains(&learner) || !status.is_leader
    })
    .await;
    sleep(Duration::from_micros(rng.u64(..KILLED_WITHIN_US))).await;
    old.kill();
    let next = leader(&nodes).await;
    wait_until(next, "the change is over", |status| {
        !status.is_changing && !status.voters.contains(&dead) && status.voters.contains(&learner)
    })
    .await;
    commit(&nodes, "milk=129").await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn leadership_is_handed_over_before_a_lane_closes() {
    let (_store, mut nodes) = start_group(4, no_elections).await;
    let closing = nodes[0].consensus.clone();
    let term = nodes[0].status().term;
    assert_eq!(closing.release_vote(1).await, VoteRelease::Pending);
    assert!(!nodes[1].freeze_as_only_voter().await);
    assert_eq!(close(&mut nodes, 1, &[1]).await, VoteRelease::Released);
    let refused = closing.propose(b"milk=1".to_vec()).await;
    assert!(
        matches!(refused, Err(ProposeError::Stopped { .. })),
        "{refused:?}"
    );
    wait_until(&closing, "it has stopped", |s| s.failed.is_some()).await;
    commit(&nodes, "milk=129").await;
    // If the learner was not stable yet when the lane closed, the group passes through a single voter.
    let next = leader(&nodes).await;
    wait_until(next, "all open lanes vote", |s| s.voters == set(&[2, 3, 4])).await;
    assert_eq!(next.status().term, term + 1);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn lanes_close_down_to_one_voter_and_open_again() {
    for order in [[1, 2, 3], [3, 2, 1]] {
        let (store, mut nodes) = start_group(3, stable_voters).await;
        for count in 1..=2 {
            let released = close(&mut nodes, order[count - 1], &order[..count]).await;
            assert_eq!(released, VoteRelease::Released);
            commit(&nodes, &format!("closed={count}")).await;
        }
        assert_eq!(
            close(&mut nodes, order[2], &order).await,
            VoteRelease::OnlyVoter
        );
        nodes.push(store.start(order[2]).await);
        let index = commit(&nodes, "open=1").await;
        for id in &order[..2] {
            nodes.push(store.start(*id).await);
        }
        for node in &nodes {
            assert_applies(node, index, "closed", "2").await;
            wait_until(node, "all vote", |s| s.voters.len() == 3).await;
        }
    }
}

/// Has `node` start the epoch after the newest one that it knows of, and waits until it leads.
async fn begin_epoch(node: &Node) -> Epoch {
    let epoch = node.newest_epoch().next(node.id as u32);
    let proposal = format!("founder={}", node.id).into_bytes();
    node.begin_epoch(member(node.id), epoch, Default::default(), proposal)
        .await
        .unwrap();
    wait_until_applied(node, epoch.base() + 1).await;
    epoch
}

/// Waits until all nodes have joined `epoch`, and checks that they have its founder's value of `milk`.
async fn assert_all_join(nodes: &[Node], epoch: Epoch, milk: &str) {
    for node in nodes {
        wait_until(node, "it is in the new epoch", |status| {
            Epoch::of(status.applied) == epoch && status.has_quorum
        })
        .await;
    }
    let index = commit(nodes, "joined=1").await;
    assert_eq!(Epoch::of(index), epoch);
    for node in nodes {
        wait_until_applied(node, index).await;
        assert_eq!(node.value("founder"), Some(epoch.founder().to_string()));
        assert_eq!(node.value("milk").as_deref(), Some(milk));
    }
}

/// Starts a group in which every node has applied `milk=129`.
async fn group_with_milk(count: u64) -> (Store, Vec<Node>) {
    let (store, nodes) = start_group(count, stable_voters).await;
    let index = commit(&nodes, "milk=129").await;
    for node in &nodes {
        wait_until_applied(node, index).await;
    }
    (store, nodes)
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_new_epoch_replaces_the_state_of_a_running_quorum() {
    let (store, mut nodes) = group_with_milk(3).await;
    store.links.isolate(&[3]);
    let founder = take(&mut nodes, 3);
    let epoch = begin_epoch(&founder).await;
    for proposal in ["milk=1", "tea=499"] {
        assert_eq!(Epoch::of(commit(&nodes, proposal).await), Epoch::FIRST);
    }
    store.links.isolate(&[]);
    nodes.push(founder);
    assert_all_join(&nodes, epoch, "129").await;
    for node in &nodes {
        assert_eq!(node.value("tea"), None);
        wait_until(node, "all vote", |s| s.voters.len() == 3 && !s.is_changing).await;
    }
    // The other nodes can lead the new epoch.
    take(&mut nodes, 3).kill();
    assert_eq!(Epoch::of(commit(&nodes, "tea=1").await), epoch);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn joining_an_epoch_costs_a_small_fraction_of_the_state() {
    let (store, nodes) = group_with_milk(2).await;
    let value = "x".repeat(10_000);
    for key in 0..50 {
        let index = commit(&nodes, &format!("{key}={value}")).await;
        wait_until_applied(&nodes[1], index).await;
    }

    let epoch = begin_epoch(&nodes[1]).await;
    assert_all_join(&nodes, epoch, "129").await;
    assert_eq!(nodes[0].value("49"), Some(value));

    let bytes = store.links.state().snapshot_bytes;
    assert!((1..50_000).contains(&bytes), "{bytes} bytes");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_higher_of_two_concurrent_epochs_wins() {
    let (store, nodes) = group_with_milk(3).await;
    store.links.isolate(&[1, 2, 3]);
    let (lower, higher) = tokio::join!(begin_epoch(&nodes[0]), begin_epoch(&nodes[1]));
    commit(&nodes[1..2], "milk=2").await;
    // The lower epoch has a longer log and a follower.
    store.links.isolate(&[2]);
    commit(&nodes[..1], "tea=1").await;
    wait_until_applied(&nodes[2], commit(&nodes[..1], "milk=1").await).await;
    store.links.isolate(&[]);
    assert_all_join(&nodes, higher, "2").await;
    let late = nodes[2]
        .begin_epoch(member(3), lower, Default::default(), Vec::new())
        .await;
    assert!(late.unwrap_err().to_string().contains("newer epoch"));
    assert_all_join(&nodes, higher, "2").await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_only_voter_from_an_earlier_epoch_never_deposes_the_founder() {
    let (store, mut nodes) = group_with_milk(2).await;
    store.links.isolate(&[1]);
    let epoch = begin_epoch(&nodes[1]).await;
    commit(&nodes[..1], "milk=1").await;
    let term = nodes[1].status().term;
    // Head office tells the old voter about the epoch.
    nodes[0].observe_epoch(epoch);
    let refused = nodes[0].propose(b"milk=2".to_vec()).await;
    assert_eq!(refused, Err(ProposeError::NoQuorum));
    wait_until(&nodes[0], "it has no quorum", |s| !s.has_quorum).await;
    // It adopts the founder's term, but cannot get the snapshot. It then restarts with its old log, which
    // still names it as the only voter.
    store.links.state().drops_snapshots = true;
    store.links.isolate(&[]);
    wait_until(&nodes[0], "it has the new term", |s| s.term == term).await;
    sleep(Duration::from_millis(200)).await;
    take(&mut nodes, 1).kill();
    nodes.insert(0, store.start(1).await);
    sleep(Duration::from_millis(200)).await;
    store.links.state().drops_snapshots = false;
    assert_all_join(&nodes, epoch, "129").await;
    for node in &nodes {
        assert_eq!(node.status().term, term);
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_epoch_that_is_interrupted_at_any_point_is_completed() {
    const TRIALS: u64 = 8;
    let mut rng = seeded_rng();
    let (store, mut nodes) = group_with_milk(1).await;
    let mut node = nodes.remove(0);
    let began = std::time::Instant::now();
    let mut epoch = begin_epoch(&node).await;
    let killed_within_us = began.elapsed().as_micros() as u64;
    for trial in 0..TRIALS {
        epoch = epoch.next(1);
        let proposal = || format!("trial={trial}").into_bytes();
        let limit = Duration::from_micros(rng.u64(..killed_within_us));
        drop(
            timeout(
                limit,
                node.begin_epoch(member(node.id), epoch, Default::default(), proposal()),
            )
            .await,
        );
        node.kill();
        node = store.start(1).await;
        if *node.watch_applied_index().borrow() < epoch.base() {
            node.begin_epoch(member(node.id), epoch, Default::default(), proposal())
                .await
                .unwrap();
        }
        wait_until_applied(&node, epoch.base() + 1).await;
        assert_eq!(node.value("trial"), Some(trial.to_string()));
        assert_eq!(node.value("milk").as_deref(), Some("129"));
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_malformed_request_is_rejected_and_changes_nothing() {
    let (_store, nodes) = start_group(1, fast_timing).await;
    let node = &nodes[0];
    wait_until(node, "no entries are in flight", |status| {
        status.applied == status.last_log && status.committed == status.last_log
    })
    .await;
    let before = node.status();
    for request in [
        &b""[..],
        b"\x01",
        b"\x09anything",
        b"\x01\xa1\x61\x61\x01",
        &[0xff; 4096],
    ] {
        let answer = node.handle_request(Bytes::copy_from_slice(request)).await;
        let text = String::from_utf8_lossy(&answer);
        assert!(text.contains("Refused"), "{text}");
    }
    assert_eq!(node.status(), before);
    commit(&nodes, "milk=129").await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_node_catches_up_over_a_link_that_is_too_slow_for_a_full_batch() {
    let (store, nodes) = start_group(2, stable_leader).await;
    store.links.isolate(&[2]);
    let mut last = 0;
    for number in 0..40 {
        last = commit(&nodes, &format!("{number}={number:01000}")).await;
    }
    store.links.state().request_bytes_max = Some(6_000);
    store.links.isolate(&[]);
    wait_until_applied(&nodes[1], last).await;
    assert_eq!(nodes[1].proposals.load(Ordering::Relaxed), 40);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_new_leader_resends_at_most_one_known_entry_per_request() {
    let (store, mut nodes) = start_group(3, stable_voters).await;
    for number in 0..30 {
        commit(&nodes, &format!("{number}={number:0600}")).await;
    }
    let last = commit(&nodes, "before=1").await;
    for node in &nodes {
        wait_until_applied(node, last).await;
    }
    assert!(store.links.take_largest_request() > 600);
    let old = leader(&nodes).await.id;
    take(&mut nodes, old).kill();
    commit(&nodes, "after=1").await;
    assert!(store.links.take_largest_request() < 2 * 600);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_leader_steps_down_for_a_vote_that_its_clone_requested() {
    let (store, nodes) = start_group(3, stable_leader).await;
    let RaftStatus { me, term, .. } = leader(&nodes).await.status();

    let vote = json!({ "leader_id": { "term": term + 1, "node_id": me }, "committed": false });
    store
        .links
        .forge_response(&json!({ "Append": { "Err": { "HigherVote": vote } } }));
    wait_until(&nodes[0], "a later term", |s| s.term > term + 1).await;

    let index = commit(&nodes, "milk=1").await;
    assert_applies(&nodes[2], index, "milk", "1").await;
}
