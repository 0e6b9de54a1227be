//! Compares the commit of a receipt with a put on etcd, and counts the elections of a store under load.

use std::time::{Duration, Instant};

use anyhow::Result;
use futures::future::try_join_all;
use harness::Store;
use workload::measurements::Measurement;

use super::etcd::EtcdCluster;
use super::selling::Transport;
use super::store::print_stage;

/// The two systems take turns after this many commits, so that both see the same conditions.
const TURN_COMMITS: u32 = 20;
/// The time for one system's background work to finish before the other's turn.
const TURN_PAUSE: Duration = Duration::from_millis(150);
const SALE_LINES: u32 = 10;
/// The pause between two sales of a lane during the soak.
const SOAK_PAUSE: Duration = Duration::from_millis(250);
const PROGRESS_INTERVAL: Duration = Duration::from_secs(60);

/// Times `count` commits of each kind, at the leaders and at followers.
pub async fn compare_with_etcd(store: &mut Store, count: u32) -> Result<Vec<Measurement>> {
    let etcd = EtcdCluster::start(store)?;
    let lanes = &store.lanes;
    if etcd.is_none() {
        eprintln!("not measured: etcd is not installed (Debian's package is etcd-server)");
    }
    let mut measurements = Vec::new();
    for (is_leader, role) in [(true, "leader"), (false, "follower")] {
        print_stage(&format!("commits at a {role}"));
        let mut client = etcd.as_ref().map(|it| it.connect(is_leader)).transpose()?;
        store.wait_connected().await;
        let lane = (store.leader_index().await + usize::from(!is_leader)) % lanes.len();
        let transport = Transport::Http(&lanes[lane].client);
        let mut puts = Vec::new();
        let mut sales = [(1, Vec::new()), (SALE_LINES, Vec::new())];
        for first in (0..count).step_by(TURN_COMMITS as usize) {
            let turn = first..count.min(first + TURN_COMMITS);
            tokio::time::sleep(TURN_PAUSE).await;
            for _ in turn.clone() {
                puts.extend(client.as_mut().map(|it| it.time_put()).transpose()?);
            }
            tokio::time::sleep(TURN_PAUSE).await;
            for (lines, times) in &mut sales {
                for n in turn.clone() {
                    times.push(transport.time_receipt(n..n + *lines).await?);
                }
            }
        }
        let put =
            client.map(|_| Measurement::from_durations(format!("etcd put, gRPC, {role}"), &puts));
        let baseline = put.as_ref().map(|put| put.p50);
        measurements.extend(put);
        measurements.extend(sales.map(|(lines, times)| {
            let label = format!("{lines}-line receipt → committed by quorum, HTTP, {role}");
            Measurement::from_durations(label, &times).against(baseline)
        }));
    }
    Ok(measurements)
}

/// Sells on every lane for `duration`. No lane fails, so every election is spurious.
pub async fn soak(store: &Store, duration: Duration) -> Result<Vec<Measurement>> {
    print_stage("elections under load");
    store.wait_connected().await;
    let lanes = &store.lanes;
    let before = lanes[0].status().await;
    let started = Instant::now();
    let mut times = Vec::new();
    let mut report_at = PROGRESS_INTERVAL;
    for n in 0.. {
        let sales = lanes
            .iter()
            .map(|lane| Transport::Http(&lane.client).time_receipt(n..n + SALE_LINES));
        times.extend(try_join_all(sales).await?);
        tokio::time::sleep(SOAK_PAUSE).await;
        if started.elapsed() >= duration {
            break;
        }
        if started.elapsed() >= report_at {
            let elections = lanes[0].status().await.term - before.term;
            eprintln!(
                "{report_at:?}: {} sales, {elections} elections",
                times.len()
            );
            report_at += PROGRESS_INTERVAL;
        }
    }
    let after = lanes[0].status().await;
    let label = format!("elections in {} s under load", duration.as_secs());
    let entries = (after.committed_index - before.committed_index) as f64 / times.len() as f64;
    Ok(vec![
        Measurement::single(label, "terms", (after.term - before.term) as f64),
        Measurement::single("Raft entries per sale", "entries", entries),
        Measurement::from_durations("receipt → committed by quorum, all lanes at once", &times),
    ])
}
