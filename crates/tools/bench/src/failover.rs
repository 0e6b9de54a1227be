//! `bench failover`: measures how long a store of three lane processes cannot commit after its leader is
//! killed.
//!
//! In each trial, a surviving lane journals a fact at the moment of the kill. The clock stops when that lane
//! has applied the fact as committed. The killed lane is then restarted, and the next trial waits until all
//! three lanes are connected. Results are reported only if `verify` finds no problems at the end.

use std::path::PathBuf;
use std::time::{Duration, Instant};

use anyhow::bail;
use clap::Args;
use harness::Lane;
use node::Report;
use workload::measurements::Measurement;

use super::store::{
    execute, report, restart_lane, sample_codes, scan_command, sign_in, start_store, void_command,
    wait_until_connected,
};

/// The benchmark fails if a trial takes longer than this.
const TRIAL_LIMIT: Duration = Duration::from_secs(60);
/// The number of trials between progress reports.
const PROGRESS_EVERY: u32 = 10;

#[derive(Debug, Args)]
pub struct BenchFailoverArgs {
    /// A directory on the disk to benchmark [default: a temporary directory].
    #[arg(long)]
    pub dir: Option<PathBuf>,
    /// The number of times to kill the leader.
    #[arg(long, default_value_t = 200)]
    pub trials: u32,
}

pub async fn run(args: &BenchFailoverArgs) -> anyhow::Result<Report> {
    let mut store = start_store(args.dir.as_deref(), None).await?;
    let items = sample_codes();
    let mut times = Vec::new();
    for n in 0..args.trials {
        wait_until_connected(&store.lanes).await?;
        let killed = store.leader_index().await;
        let survivors = store.other_indexes(&[killed]);
        // Alternate between the survivors, because the new leader and its follower have different timings.
        let witness = survivors[n as usize % survivors.len()];
        times.push(run_trial(&mut store.lanes, killed, witness, &items, n).await?);
        if (n + 1).is_multiple_of(PROGRESS_EVERY) {
            print_progress(n + 1, &times);
        }
        restart_lane(&mut store.lanes[killed], &[]).await?;
        sign_in(&store.lanes[killed].client).await?;
    }
    wait_until_connected(&store.lanes).await?;
    // A fast failover is meaningless if it loses data.
    store.assert_verified();
    let label = "leader killed (SIGKILL) → next fact committed through a survivor";
    let measurements = [Measurement::from_durations(label, &times, None)];
    Ok(report("failover", "", &measurements))
}

/// Kills the leader and returns the time until a new fact is committed for the surviving lane at index
/// `witness`.
async fn run_trial(
    lanes: &mut [Lane],
    leader: usize,
    witness: usize,
    items: &[String],
    n: u32,
) -> anyhow::Result<Duration> {
    let started = Instant::now();
    lanes[leader].process.kill();
    let witness = &lanes[witness].client;
    let fact = execute(witness, scan_command(items, n)).await?;
    while witness.wait_until_committed(fact.seq).await? < fact.seq {
        if started.elapsed() > TRIAL_LIMIT {
            bail!("nothing was committed within {TRIAL_LIMIT:?} of trial {n}");
        }
    }
    let time = started.elapsed();
    execute(witness, void_command()).await?;
    Ok(time)
}

fn print_progress(trials: u32, times: &[Duration]) {
    let so_far = Measurement::from_durations("", times, None);
    eprintln!(
        "{trials} trials: p50 {:.0} ms, p99 {:.0} ms, max {:.0} ms",
        so_far.p50, so_far.p99, so_far.max
    );
}
