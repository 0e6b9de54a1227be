//! Checks that the store makes progress whenever the [`QuorumModel`] says that it must.
//!
//! Health is read from the simulated machines and links, never from a lane's status or from the kind of
//! fault. No fault turns the check off: those that only slow the store down relax its limit.

use std::collections::BTreeMap;
use std::mem;
use std::sync::Arc;
use std::time::Duration;

use api::{LaneStatus, LaneView, Mode};
use ledger::Epoch;
use parking_lot::Mutex;
use providers::PeerId;
use tokio::time::Instant;

use super::quorum::{LinkSet, QuorumModel, StoreHealth};
use super::{Check, Excuse};
use crate::scenario::FaultKind;
use crate::store::{LanePhase, LaneSlot, Store};

/// The longest that a healthy lane may go without a commit while it has entries to commit.
const COMMIT_MAX: Duration = Duration::from_secs(2);
/// Replaces [`COMMIT_MAX`] while a link is degraded, a disk is slow or unreliable, or a clone is running.
const IMPAIRED_COMMIT_MAX: Duration = Duration::from_secs(20);
/// The longest that head office's backlog may go without shrinking.
const BACKLOG_MAX: Duration = Duration::from_secs(10);
/// The time allowed after a fault for a lane or link to start, dial and catch up. After this time, it counts
/// as healthy.
const RECOVERY_TIME: Duration = Duration::from_secs(10);
/// The time allowed for a lane that joined just before the store opened to commit its first entries.
const JOIN_TIME: Duration = Duration::from_secs(5);
/// The recovery time for the link to head office, which is longer because retries back off while it is down.
const WAN_RECOVERY_TIME: Duration = Duration::from_secs(45);
/// The faults that keep head office from receiving entries at the normal rate.
const UPLOAD_FAULTS: &[FaultKind] = &[
    FaultKind::WanDown,
    FaultKind::LaneWanDown,
    FaultKind::HqCrash,
    FaultKind::HqSlow,
];

/// Tracks which lanes must be able to commit, and since when.
#[derive(Default)]
pub struct LivenessTracker(Mutex<Obligations>);

#[derive(Default)]
struct Obligations {
    model: QuorumModel,
    /// When the store opened. The lanes that were running by then count as healthy at once.
    opened_at: Option<Instant>,
    /// When a cashier last closed the day, although customers still come.
    day_closed_at: Option<Instant>,
    /// The last entry in each lane's journal when the store's health last changed.
    seq_at_change: BTreeMap<usize, u64>,
    /// Since when each lane has had to commit within [`COMMIT_MAX`].
    healthy_since: BTreeMap<usize, Instant>,
}

/// Returns the last entry that is committed, or deferred and safely replicated.
fn settled_seq(status: &LaneStatus) -> u64 {
    status
        .journal_seq
        .saturating_sub(status.unreplicated_entries)
}

/// Returns the last entry of its own journal that a lane has applied.
pub(super) fn applied_seq(lane: &lane::Lane) -> u64 {
    super::lost_lanes::applied_entry_count(lane, lane.store.identity().lane).unwrap_or(0)
}

/// Returns whether a lane has started a newer epoch on the other side of a partition. The lane must then stop
/// committing as soon as it hears of that epoch, and cannot join it until the partition has healed.
fn is_cut_off_from_newer_epoch(store: &Store, slot: &LaneSlot, applied_index: u64) -> bool {
    let mut newer = store.running_lanes();
    newer.retain(|(_, process)| {
        Epoch::of(process.view().status.applied_index) > Epoch::of(applied_index)
    });
    let is_cut = |other: &LaneSlot| {
        store
            .fabric
            .cuts_within(RECOVERY_TIME)
            .into_iter()
            .any(|cut| cut.from == other.location && cut.to == slot.location)
    };
    !newer.is_empty() && newer.iter().all(|(other, _)| is_cut(other))
}

/// Returns whether there is a newer epoch of which neither a peer nor head office could have told this lane.
pub(super) fn cannot_know_epoch(store: &Store, slot: &LaneSlot, applied_index: u64) -> bool {
    // Head office is not told of a provisional epoch.
    is_cut_off_from_newer_epoch(store, slot, applied_index)
        && (!was_hq_reachable_for(store, WAN_RECOVERY_TIME) || store.is_in_doubt())
}

pub(super) fn was_hq_reachable_for(store: &Store, window: Duration) -> bool {
    let wan = &store.scenario.wan;
    !store.scenario.standalone
        && wan.lost_requests_permille + wan.lost_responses_permille == 0
        && !store
            .timeline
            .faults_within(window)
            .iter()
            .any(|fault| UPLOAD_FAULTS.iter().any(|kind| kind.name() == fault.kind))
}

impl Obligations {
    /// Returns the store's health, and the links whose cut is too recent for the lanes to have noticed.
    fn read_health(&mut self, store: &Store) -> (StoreHealth, LinkSet) {
        let slots = store.slots();
        let opened_at = *self.opened_at.get_or_insert_with(|| {
            self.model = QuorumModel::new(slots.iter().map(|slot| slot.number()).collect());
            Instant::now()
        });
        let has_clone = slots.iter().any(|slot| slot.has_twin());
        // End of day may have left the vote at head office, so that the store has to open without it.
        let is_vote_out_of_reach = self
            .day_closed_at
            .is_some_and(|at| at.elapsed() < IMPAIRED_COMMIT_MAX)
            && !store.scenario.standalone
            && !was_hq_reachable_for(store, RECOVERY_TIME);
        let mut health = StoreHealth {
            is_impaired: has_clone
                || is_vote_out_of_reach
                || store.fabric.was_degraded_within(RECOVERY_TIME),
            ..StoreHealth::default()
        };
        // A lane gives up its vote after End of day, and the last one leaves it at head office.
        let mut ended = store.timeline.faults_within(Duration::ZERO);
        ended.retain(|fault| fault.kind == super::END_OF_DAY);
        for slot in &slots {
            let lane = slot.number();
            let phase = slot.phase();
            match phase {
                LanePhase::Closed => health.closed.extend([lane]),
                LanePhase::Closing { .. } => health.closing.extend([lane]),
                LanePhase::Down | LanePhase::Open { .. } => {}
            }
            let (LanePhase::Open { since } | LanePhase::Closing { since }) = phase else {
                continue;
            };
            if !slot.is_frozen() {
                health.running.insert(lane);
                health.is_impaired |= slot.device.was_unreliable_within(RECOVERY_TIME);
            }
            let has_fault = slot.was_frozen_within(RECOVERY_TIME)
                || slot.device.was_faulty_within(RECOVERY_TIME)
                || slot.has_twin()
                || slot.lacked_log_within(RECOVERY_TIME);
            let has_ended_day = ended.iter().any(|fault| fault.lanes.contains(&lane));
            if !has_fault
                && !has_ended_day
                && (since <= opened_at || since.elapsed() >= RECOVERY_TIME)
            {
                health.healthy.insert(lane);
            }
        }
        let number = |at: &PeerId| Some(slots.iter().find(|slot| slot.location == *at)?.number());
        let mut unnoticed = LinkSet::new();
        for cut in store.fabric.cuts_within(RECOVERY_TIME) {
            let Some((from, to)) = number(&cut.from).zip(number(&cut.to)) else {
                continue;
            };
            let link = (from.min(to), from.max(to));
            health.recently_cut.insert(link);
            health.cut.extend(cut.is_active.then_some(link));
            unnoticed.extend(cut.may_be_unnoticed.then_some(link));
        }
        (health, unnoticed)
    }

    /// Returns the lanes that must be able to commit now, and how long they may take.
    fn update(&mut self, store: &Store) -> (BTreeMap<usize, Arc<LaneView>>, Duration) {
        if !store.timeline.is_store_open() {
            self.healthy_since.clear();
            return (BTreeMap::new(), COMMIT_MAX);
        }
        let (health, unnoticed) = self.read_health(store);
        if health != self.model.health {
            self.seq_at_change.clear();
        }
        let mut lanes = BTreeMap::new();
        let mut advanced = BTreeMap::new();
        for (slot, process) in store.running_lanes() {
            let view = process.view();
            let written = || process.journal_length(process.lane_id());
            let at_change = self.seq_at_change.entry(slot.number());
            let at_change = *at_change.or_insert_with(written);
            if settled_seq(&view.status) > at_change {
                advanced.insert(slot.number(), (process.lane.clone(), at_change));
            }
            let is_superseded = view.status.mode != Mode::Connected
                && is_cut_off_from_newer_epoch(store, &slot, view.status.applied_index);
            store.timeline.excuse_if(Excuse::TwoEpochs, is_superseded);
            if !is_superseded && slot.is_open_for(JOIN_TIME) {
                lanes.insert(slot.number(), view);
            }
        }
        let is_impaired = health.is_impaired;
        // Reading a lane's state is slow, and the model rarely needs it.
        let group = self.model.observe(health, |number| {
            advanced
                .get(number)
                .is_some_and(|(lane, at_change)| applied_seq(lane) > *at_change)
        });
        // Lanes cannot route around a cut link until they have noticed it.
        let is_rerouting = unnoticed
            .iter()
            .any(|(a, b)| group.contains(a) && group.contains(b));
        lanes.retain(|lane, _| group.contains(lane) && !is_rerouting);
        if is_impaired {
            self.healthy_since.clear();
            return (lanes, IMPAIRED_COMMIT_MAX);
        }
        let before = mem::take(&mut self.healthy_since);
        let since = |lane| before.get(lane).copied().unwrap_or_else(Instant::now);
        self.healthy_since = lanes.keys().map(|lane| (*lane, since(lane))).collect();
        (lanes, COMMIT_MAX)
    }
}

impl LivenessTracker {
    pub fn record_day_closed(&self) {
        let mut obligations = self.0.lock();
        obligations.model.forget_voter_count();
        obligations.day_closed_at = Some(Instant::now());
    }

    /// Requires the lanes that are switched on next to commit among themselves.
    pub fn begin_morning(&self) {
        self.0.lock().model.begin_morning();
    }
}

/// Returns the lanes that have had to commit promptly for at least `duration`, keyed by lane number.
pub fn healthy_lanes(store: &Store, duration: Duration) -> BTreeMap<usize, LaneStatus> {
    let mut obligations = store.liveness.0.lock();
    let (mut lanes, _) = obligations.update(store);
    let since = |lane: &usize| obligations.healthy_since.get(lane);
    lanes.retain(|lane, _| since(lane).is_some_and(|since| since.elapsed() >= duration));
    lanes
        .into_iter()
        .map(|(lane, view)| (lane, view.status.clone()))
        .collect()
}

/// Tracks how long commits and the head office backlog have been stalled.
#[derive(Default)]
pub struct StallDetector {
    /// The last committed sequence number of each lane that had to commit at the last poll.
    committed: BTreeMap<usize, u64>,
    /// For each lane with uncommitted entries, its last committed sequence number and the time at which that
    /// number was first seen.
    entries: BTreeMap<usize, (u64, Instant)>,
    /// The number of entries at head office and the time at which that value was first seen.
    backlog: Option<(u64, Instant)>,
}

/// Pairs a count with the time at which it first had its current value.
fn unchanged_since(count: u64, before: Option<(u64, Instant)>) -> (u64, Instant) {
    before
        .filter(|(then, _)| *then == count)
        .unwrap_or((count, Instant::now()))
}

impl StallDetector {
    pub fn poll(&mut self, store: &Store) {
        let (lanes, limit) = store.liveness.0.lock().update(store);
        self.poll_commits(store, &lanes, limit);
        let before = self.backlog.take();
        if was_hq_reachable_for(store, WAN_RECOVERY_TIME)
            && lanes
                .values()
                .any(|view| view.status.hq.lag_since.is_some())
        {
            let progress = unchanged_since(store.office.acknowledged_entries(store.id), before);
            store.timeline.record_judged(Check::MakesProgress, 1);
            if progress.1.elapsed() > BACKLOG_MAX.max(limit) {
                store.timeline.record_violation(
                    Check::MakesProgress,
                    "hq",
                    "the store must be able to commit, but the backlog is not shrinking",
                )
            } else {
                self.backlog = Some(progress)
            }
        }
    }

    fn poll_commits(
        &mut self,
        store: &Store,
        lanes: &BTreeMap<usize, Arc<LaneView>>,
        limit: Duration,
    ) {
        let committed = mem::take(&mut self.committed);
        let waiting = mem::take(&mut self.entries);
        for (lane, view) in lanes {
            let status = &view.status;
            let seq = settled_seq(status);
            self.committed.insert(*lane, seq);
            let advanced = committed
                .get(lane)
                .map_or(0, |was| seq.saturating_sub(*was));
            store
                .timeline
                .record_judged(Check::MakesProgress, advanced as usize);
            if status.unreplicated_entries == 0 {
                continue;
            }
            let progress = unchanged_since(seq, waiting.get(lane).copied());
            let waited = progress.1.elapsed();
            if limit == COMMIT_MAX {
                let mut counts = store.counters.lock();
                counts.stalled_ms_max = counts.stalled_ms_max.max(waited.as_millis() as u64);
            }
            if waited > limit {
                let message = format!(
                    "lanes {:?} must be able to commit, but none of this lane's entries were \
                     committed for {waited:?}",
                    lanes.keys()
                );
                let source = format!("lane-{lane}");
                store
                    .timeline
                    .record_violation(Check::MakesProgress, &source, message);
            } else {
                self.entries.insert(*lane, progress);
            }
        }
    }
}
