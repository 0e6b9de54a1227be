//! Tests of process crashes, freezes and slow disks on a store with three real lanes.

use std::sync::Arc;
use std::time::Duration;

use catalog::{Record, Reference};
use ledger::Edit;
use tokio::time::{Instant, sleep, timeout};

use crate::executor::Executor;
use crate::fixtures;
use crate::random::SimRng;
use crate::scenario;
use crate::store::{CrashKind, RunningLane, SimProcess, Store};
use crate::timeline::Timeline;

/// A wait that is long enough for three lanes to become voters.
const SETTLE_TIME: Duration = Duration::from_secs(12);

fn with_three_lanes<F>(seed: u64, test: impl FnOnce(Arc<Store>) -> F + Send + 'static)
where
    F: Future<Output = ()> + Send + 'static,
{
    let scenario = scenario::built_in("calm");
    with_three_lanes_of(scenario, seed, test);
}

pub fn with_three_lanes_of<F>(
    scenario: scenario::Scenario,
    seed: u64,
    test: impl FnOnce(Arc<Store>) -> F + Send + 'static,
) where
    F: Future<Output = ()> + Send + 'static,
{
    let rng = SimRng::new(seed);
    let executor = Executor::new(&rng);
    executor.clone().run(async move {
        let timeline = Arc::new(Timeline::start());
        let store = Store::new(&scenario, rng, executor, timeline.clone());
        let first = store.create_first_lane().await.unwrap();
        for _ in 1..3 {
            let process = first.process().unwrap();
            store
                .join_new_lane(&(first.clone(), process))
                .await
                .unwrap();
        }
        sleep(SETTLE_TIME).await;
        test(store).await;
        let violations = timeline.violations();
        assert!(violations.is_empty(), "seed {seed}: {violations:?}");
    });
}

fn leader(store: &Store) -> RunningLane {
    store.leader().expect("there is a leader")
}

fn term(process: &SimProcess) -> u64 {
    process.view().status.term
}

/// Changes prices and checks that the store has committed the change.
async fn change_prices(process: &SimProcess) {
    let (records, _) = fixtures::random_prices(&mut SimRng::new(5), 1);
    let version = process.edit(Edit::new("manager", records)).await;
    let committed = process.lane.store.view_committed(|view| Ok(view.version()));
    assert_eq!(version.unwrap().unwrap(), committed.unwrap());
}

#[test]
fn a_frozen_leader_is_replaced_and_follows_when_it_wakes_up() {
    for seed in 1..4 {
        with_three_lanes(seed, async |store| {
            let (old, old_process) = leader(&store);
            let old_term = term(&old_process);
            store.freeze_lane(&old);
            sleep(Duration::from_secs(3)).await;
            let view = old_process.lane.store.view();
            assert!(
                view.borrow().status.is_leader,
                "the frozen leader should not have noticed"
            );
            let (new, new_process) = leader(&store);
            assert_ne!(new.name, old.name);
            assert!(term(&new_process) > old_term);
            change_prices(&new_process).await;
            store.thaw_lane(&old);
            sleep(Duration::from_secs(3)).await;
            assert!(!view.borrow().status.is_leader);
            assert_eq!(view.borrow().status.leader.as_ref(), Some(&new.name));
            let version = |process: &SimProcess| process.view().status.book_version;
            assert_eq!(version(&old_process), version(&new_process));
        });
    }
}

#[test]
#[ignore = "slow; run with --include-ignored"]
fn a_process_dies_at_any_await_or_operation_and_starts_again() {
    for seed in 0..3 {
        with_three_lanes(seed, async move |store| {
            for round in 0..4 {
                let (slot, process) = leader(&store);
                match (seed + round) % 2 {
                    0 => store.kill_after_polls(&slot, 1 + 37 * seed + 11 * round),
                    _ => slot.kill_after_disk_ops(1 + seed + round),
                }
                drop(process);
                let (_, any) = store.running_lanes().pop().expect("a lane is running");
                // This may be the lane that crashes, in which case there is no response.
                let (records, _) = fixtures::random_prices(&mut SimRng::new(seed), 1);
                let change = any.edit(Edit::new("manager", records));
                let _ = timeout(Duration::from_secs(3), change).await;
                sleep(Duration::from_secs(2)).await;
                assert!(
                    slot.process().is_none(),
                    "seed {seed}: the process is still running"
                );
                if round % 2 == 1 {
                    store.kill_lane(&slot, CrashKind::PowerCut);
                }
                store.start_lane(&slot).await;
                sleep(Duration::from_secs(2)).await;
                assert_eq!(store.running_lanes().len(), 3, "seed {seed}");
            }
            change_prices(&leader(&store).1).await;
        });
    }
}

#[test]
fn a_response_waits_for_a_slow_disk() {
    with_three_lanes(1, async |store| {
        let (_, process) = leader(&store);
        let requested_at = Instant::now();
        change_prices(&process).await;
        let quick = requested_at.elapsed();
        // This sync latency is longer than a lane normally takes to show a change.
        let latency = Duration::from_millis(150);
        for slot in store.slots() {
            slot.device.set_sync_latency(Some((latency, latency)));
        }
        let requested_at = Instant::now();
        change_prices(&process).await;
        let slow = requested_at.elapsed();
        assert!(quick < latency && latency <= slow, "{quick:?} and {slow:?}");
    });
}

#[test]
fn an_import_is_atomic_wherever_the_power_fails() {
    const ITEMS: usize = 1500;
    let list = |cents| {
        let items =
            (0..ITEMS).map(|n| Record::Item(fixtures::item(&format!("X{n}"), cents, "none")));
        Edit::new("manager", items.collect())
    };
    with_three_lanes(1, async move |store| {
        let slot = store.slots().remove(2);
        // Interrupt the import later each time, until it takes effect.
        for round in 0.. {
            slot.kill_after_disk_ops(1 + 15 * round);
            slot.process().unwrap().edit(list(200)).await;
            store.kill_lane(&slot, CrashKind::PowerCut);
            store.start_lane(&slot).await;
            sleep(Duration::from_secs(5)).await;
            let counts = store.running_lanes().into_iter().map(|(_, process)| {
                let items = process
                    .lane
                    .store
                    .view_tentative(|view| view.items_after(Some(&"X".into()), ITEMS));
                items
                    .unwrap()
                    .iter()
                    .filter(|item| item.id.0.starts_with('X'))
                    .count()
            });
            match Vec::from_iter(counts)[..] {
                [0, 0, 0] => {}
                [ITEMS, ITEMS, ITEMS] => {
                    return assert!(round > 1, "no import was interrupted partway");
                }
                ref other => panic!("round {round}: {other:?}"),
            }
        }
    });
}
