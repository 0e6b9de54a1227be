//! Polls the invariants that must hold while the store is selling, and detects when the store has settled.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::mem;
use std::sync::Arc;
use std::time::Duration;

use itertools::Itertools;
use lane::{Lane, LaneError};
use ledger::{CLUSTER_VERSION, Gate, StateHash, Table};
use tokio::time::{Instant, sleep};

use super::liveness::{StallDetector, cannot_know_epoch};
use super::lost_lanes::{applied_entry_count as applied_of, unsalvaged_branch};
use super::timestamps::TimestampChecker;
use super::{Check, Excuse};
use crate::store::{LaneSlot, RunningLane, SimProcess, Store};
use crate::timeline::LaneSample;

/// How long a lane may claim to be connected while it lags behind the store and makes no progress. A
/// partitioned leader steps down well within this time.
const LAG_MAX: Duration = Duration::from_secs(6);
/// The maximum number of state hashes read from a lane per poll.
const HASHES_PER_POLL: usize = 1_000;
/// How many entries the store applies between two checks of a lane's books.
const BOOKS_CHECK_INTERVAL: u64 = 50;
/// The minimum time that a new lane must follow a leader before it may vote. This is only half of what
/// consensus requires, because a lane's reported status lags slightly.
const PROMOTION_DELAY_MIN: Duration = Duration::from_secs(1);

/// Checks invariants against everything that the lanes have reported so far.
#[derive(Default)]
pub struct Monitor {
    /// Leaders by term.
    leaders: BTreeMap<u64, TermLeaders>,
    /// State hashes by log index.
    hashes: BTreeMap<u64, (StateHash, String)>,
    /// The status history of each Raft node, by machine name and node id. A clone has the node id of its original.
    lanes: BTreeMap<(String, u64), LaneHistory>,
    /// The polling progress of each process, keyed by machine name and incarnation.
    polls: BTreeMap<(String, u32), PollState>,
    timestamps: TimestampChecker,
    stalls: StallDetector,
    /// The applied index at which the books were last checked.
    books_checked_at: u64,
    /// One sample per poll, going back [`LAG_MAX`]. Each sample is the highest index that any lane had
    /// applied.
    applied: VecDeque<(Instant, u64)>,
}

/// How far the monitor has checked a process.
#[derive(Default)]
struct PollState {
    /// The view at the last poll. If the view is unchanged, the process has applied nothing new.
    view: Option<Arc<api::LaneView>>,
    /// The last index whose state hash was compared.
    index: u64,
}

/// The lanes that have led in one term, by node id, and when each was first seen leading.
///
/// A term can have several leaders, because openraft orders leaders by term and then by node id. A node that
/// has voted may vote again in the same term for a candidate with a higher node id. This is safe: the new
/// candidate's log is as recent as its voters' logs, and the voters treat the previous leader as if it
/// belonged to an earlier term.
#[derive(Default)]
struct TermLeaders(BTreeMap<u64, (String, Instant)>);

impl TermLeaders {
    /// Records that a lane is the leader. Returns a description of the conflicting leader, if there is one.
    fn observe(&mut self, node: u64, lane: &str) -> Option<String> {
        if let Some((leader, _)) = self.0.get(&node) {
            return (leader != lane).then(|| format!("{leader} as the same node"));
        }
        let now = Instant::now();
        let mut higher = self.0.range(node..);
        let before = higher.find(|(_, (_, since))| *since < now);
        let wrong = before.map(|(higher, (leader, _))| format!("{leader} as node {higher}"));
        self.0.insert(node, (lane.to_owned(), now));
        wrong
    }
}

/// The status history of one lane.
struct LaneHistory {
    /// When the lane first reported a leader. It cannot be considered caught up before then.
    follows_since: Option<Instant>,
    term: u64,
    voted: bool,
    stopped: bool,
    /// The lane's incarnation and its applied index.
    progress: (u32, u64),
    /// The time since which the lane has been connected without making progress.
    stalled_at: Instant,
}

impl Monitor {
    pub fn poll(&mut self, store: &Store) {
        let running = store.running_lanes();
        let applied = |process: &SimProcess| process.view().status.applied_index;
        let newest = running.iter().max_by_key(|(_, process)| applied(process));
        let most = newest.map_or(0, |(_, process)| applied(process));
        self.applied.push_back((Instant::now(), most));
        while self
            .applied
            .front()
            .is_some_and(|(at, _)| at.elapsed() > LAG_MAX)
        {
            self.applied.pop_front();
        }
        for (slot, process) in &running {
            store.observe_double_vote(slot, process);
        }
        for (slot, process) in &running {
            self.poll_lane(store, slot, process);
        }
        if let Some((slot, process)) = newest
            && most.abs_diff(self.books_checked_at) >= BOOKS_CHECK_INTERVAL
        {
            self.books_checked_at = most;
            // A lane whose disk is failing cannot be read, which other checks cover.
            if let Ok(wrong) = process
                .lane
                .store
                .view_committed(|view| view.check_invariants())
            {
                slot.judge(Check::Money, wrong.into_iter().next());
            }
        }
        store.openings.poll(store);
        store.nights.poll(store);
        self.stalls.poll(store);
        let timestamps = mem::take(&mut self.timestamps.judged);
        store
            .timeline
            .record_judged(Check::CausalTimestamps, timestamps);
        for slot in store.slots() {
            if slot.process().is_none() {
                let down = LaneSample {
                    mode: "down",
                    ..LaneSample::default()
                };
                store.timeline.record_sample(&slot.name, down);
            }
        }
    }

    fn poll_lane(&mut self, store: &Store, slot: &LaneSlot, process: &SimProcess) {
        let view = process.view();
        let status = &view.status;
        store.timeline.record_sample(&slot.name, sample(status));
        let node = process.node();
        if slot.take_rollback()
            && let Some(history) = self.lanes.get_mut(&(slot.name.clone(), node))
        {
            history.term = 0;
        }
        slot.observe_node(node, status.mode == api::Mode::Connected);
        self.check_status(store, slot, process, status);

        if status.is_leader && !store.is_split_at(status.term) {
            let term_leaders = self.leaders.entry(status.term).or_default();
            let is_new = !term_leaders.0.contains_key(&node);
            store
                .timeline
                .record_judged(Check::OneLeaderPerTerm, is_new.into());
            if let Some(other) = term_leaders.observe(node, &slot.name) {
                let message = format!("leads term {} as node {node}, after {other}", status.term);
                slot.record_violation(Check::OneLeaderPerTerm, message);
            }
        }
        let poll_state = self.polls.entry((slot.name.clone(), process.run));
        let shown = poll_state.or_default().view.replace(view.clone());
        if shown.is_none_or(|shown| !Arc::ptr_eq(&shown, &view)) {
            Self::check_backlogs(store, slot, &view);
            self.check_hashes(store, slot, process);
        }
        // A clone writes under the original's lane id but has its own clock.
        let polled = if slot.has_twin() {
            self.timestamps.forget(view.lane);
            Ok(None)
        } else {
            self.timestamps
                .poll(&process.lane, process.run, &slot.clock)
        };
        match polled {
            Ok(None) => {}
            Ok(Some(message)) => slot.record_violation(Check::CausalTimestamps, message),
            Err(_) if slot.may_be_stopped() => {}
            Err(error) => slot.record_violation(
                Check::CausalTimestamps,
                format!("cannot read its journal: {error}"),
            ),
        }
    }

    fn check_status(
        &mut self,
        store: &Store,
        slot: &LaneSlot,
        process: &SimProcess,
        status: &api::LaneStatus,
    ) {
        let history = self.lanes.entry((slot.name.clone(), process.node()));
        let seen = history.or_insert(LaneHistory {
            // A lane may follow for seconds before it has started, while it waits to confirm the time.
            follows_since: status.leader.is_some().then_some(process.started_at),
            term: 0,
            // The founding lane is a voter from the start, and a clone inherits the original's role.
            voted: process.lane.store.identity().number == 1 || slot.has_twin(),
            stopped: false,
            progress: (0, 0),
            stalled_at: Instant::now(),
        });
        if let api::Mode::Stopped { reason } = &status.mode
            && !slot.may_be_stopped()
            && !slot.doubts_identity()
            && !mem::replace(&mut seen.stopped, true)
        {
            slot.record_violation(Check::NeverBlocked, format!("it has stopped: {reason}"));
        }

        let judged = |check, is_case: bool| store.timeline.record_judged(check, is_case.into());
        judged(Check::MonotonicTerm, status.term > 0 && seen.term > 0);
        // A process reports term 0 until it has read its vote.
        if status.term > 0 && status.term < seen.term {
            let message = format!("its term went back from {} to {}", seen.term, status.term);
            slot.record_violation(Check::MonotonicTerm, message);
        }
        // A lane may forget a term that its failing disk did not persist. This is safe because it never sent
        // a vote in that term.
        if !slot.may_be_stopped() {
            seen.term = seen.term.max(status.term);
        }

        let raft = process.lane.store.raft_status();
        let votes = raft.voters.contains(&raft.me)
            && status.lanes.iter().any(|lane| lane.this_lane && lane.voter);
        if status.leader.is_some() {
            seen.follows_since.get_or_insert_with(Instant::now);
        }
        if votes && !mem::replace(&mut seen.voted, true) {
            let follows = seen.follows_since.map_or(Duration::ZERO, |at| at.elapsed());
            // A lane becomes the only voter without delay when it takes over from a lane that closes.
            let is_alone = status.lanes.iter().filter(|lane| lane.voter).count() < 3;
            judged(Check::PromotedCaughtUp, !is_alone);
            if follows < PROMOTION_DELAY_MIN && !is_alone {
                let message = format!("became a voter after following for only {follows:?}");
                slot.record_violation(Check::PromotedCaughtUp, message);
            }
        }

        // A lane that reports being connected must keep up with the store.
        let may_stall =
            status.mode != api::Mode::Connected || store.is_split_at(status.applied_index);
        judged(Check::ConnectedIsCurrent, !may_stall);
        let held = status.applied_index;
        if may_stall || seen.progress != (process.run, held) {
            seen.progress = (process.run, held);
            seen.stalled_at = Instant::now();
        }
        let store_had = self.applied.front().map_or(0, |it| it.1);
        if seen.stalled_at.elapsed() > LAG_MAX
            && held < store_had
            && !store
                .timeline
                .excuse_if(Excuse::TwoEpochs, cannot_know_epoch(store, slot, held))
            && !slot.was_stalled_since(seen.stalled_at)
            && !slot.may_be_stopped()
        {
            seen.stalled_at = Instant::now();
            let message = format!("it reports being connected at index {held} of {store_had}");
            slot.record_violation(Check::ConnectedIsCurrent, message);
        }
    }

    /// Checks the backlogs that a lane reports.
    fn check_backlogs(store: &Store, slot: &LaneSlot, view: &api::LaneView) {
        let written = view.status.journal_seq;
        let lag = view.status.hq.lag_entries;
        let held = store.office.acknowledged_of_lane(view.lane);
        store
            .timeline
            .record_judged(Check::HqStatus, view.status.hq.configured.into());
        let unsent = view.status.unreplicated_sales;
        let sales = view.status.receipts;
        if unsent > sales {
            slot.record_violation(
                Check::NoPhantomReceipts,
                format!("it reports {unsent} unreplicated sales of {sales}"),
            );
        }
        if view.status.hq.configured && written > held + lag {
            let message = format!(
                "it reports that head office lacks {lag} entries, but head office holds only \
                 {held} of its {written}"
            );
            slot.record_violation(Check::HqStatus, message);
        }
    }

    /// Checks that the state at each index is the same on every lane and never changes.
    fn check_hashes(&mut self, store: &Store, slot: &LaneSlot, process: &SimProcess) {
        let poll_state = self.polls.entry((slot.name.clone(), process.run));
        let seen = &mut poll_state.or_default().index;
        match hashes_after(&process.lane, *seen) {
            Ok(hashes) => {
                for (index, hash) in hashes {
                    *seen = index;
                    // The states of two quorums must be equal only in the end.
                    if store.is_split_at(index) {
                        continue;
                    }

                    let known = self.hashes.entry(index);
                    let (first, by) = known.or_insert_with(|| (hash, slot.name.clone()));
                    let is_compared = *by != slot.name;
                    store
                        .timeline
                        .record_judged(Check::StateHash, is_compared.into());
                    if *first != hash {
                        slot.record_violation(
                            Check::StateHash,
                            format!("its state at index {index} differs from {by}'s"),
                        );
                    }
                }
            }
            Err(_) if slot.may_be_stopped() => {}
            Err(error) => {
                slot.record_violation(Check::StateHash, format!("cannot read its state: {error}"))
            }
        }
    }

    /// Checks that if any lane ever applied an entry, all lanes have now applied it. Call this after the
    /// store has settled.
    pub async fn check_final_state(&self, store: &Store) {
        // The last key belongs to the newest epoch.
        let newest = self.hashes.keys().next_back().map_or(0, |index| *index);
        // Even a settled store commits seals, and a lane's status shows them a moment later.
        let deadline = Instant::now() + Duration::from_secs(1);
        for (slot, process) in store.running_lanes() {
            let shown = || process.view().status.applied_index;
            while shown() < newest && Instant::now() < deadline {
                sleep(Duration::from_millis(50)).await;
            }
            let applied = shown();
            slot.require(Check::MonotonicCommit, applied >= newest, || {
                format!("it has applied up to {applied}, but index {newest} was applied earlier")
            });
        }
    }
}

/// Returns whether the run was halted during a sale, which then keeps its reservations.
fn has_halted_sale(store: &Store) -> bool {
    let has_cart =
        |(_, process): &RunningLane| process.lane.store.working_register().cart.is_some();
    store.steering.is_halted() && store.running_lanes().iter().any(has_cart)
}

pub fn sample(status: &api::LaneStatus) -> LaneSample {
    LaneSample {
        mode: match status.mode {
            api::Mode::Connected => "connected",
            api::Mode::Partial { .. } => "partial",
            api::Mode::Offline { .. } => "offline",
            api::Mode::Stopped { .. } => "stopped",
        },
        is_leader: status.is_leader,
        term: status.term,
        applied: status.applied_index,
        unreplicated_sales: status.unreplicated_sales,
        unreplicated_entries: status.unreplicated_entries,
        hq_lag: status.hq.lag_entries,
    }
}

/// Returns the state hash at each log index after `seen`.
fn hashes_after(lane: &Lane, seen: u64) -> Result<Vec<(u64, StateHash)>, LaneError> {
    let rows = lane.store.read_committed(|tables| {
        let from = (seen + 1).to_be_bytes();
        tables.scan(Table::HashAt, &from, HASHES_PER_POLL)
    })?;
    let hashes = rows.into_iter().filter_map(|(key, value)| {
        let index = u64::from_be_bytes(key.try_into().ok()?);
        Some((index, StateHash::from_bytes(&value.try_into().ok()?)))
    });
    Ok(hashes.collect())
}

/// Returns the reason why the store has not settled, or `None` if it has.
pub fn unsettled_reason(store: &Store) -> Option<String> {
    let running = store.running_lanes();
    if running.len() < store.slots().len() {
        return Some("a lane is not running".to_owned());
    }
    if let Some(reason) = store.unsettled_identity() {
        return Some(reason);
    }
    let mut leaders = BTreeSet::new();
    let mut applied = BTreeSet::new();
    let mut heads = BTreeSet::new();
    for (slot, process) in &running {
        let status = &process.view().status;
        if let api::Mode::Stopped { reason } = &status.mode {
            return Some(format!("{} is stopped: {reason}", slot.name));
        }
        let Some(leader) = status.leader.clone() else {
            return Some(format!("{} has no leader", slot.name));
        };
        leaders.insert((status.term, leader));
        // The status shows a commit a moment after the state has it.
        let newer = hashes_after(&process.lane, status.applied_index).unwrap_or_default();
        applied.extend(newer.last().map(|(index, _)| *index));
        applied.insert(status.applied_index);
        let mut held = process.lane.store.journal().heads();
        let own = held.get(&process.lane_id());
        if own.is_some_and(|head| head.next_seq > status.journal_seq + 1) {
            // The lane has just made a sale, and its status does not reflect it yet.
            return Some(format!(
                "{} does not show its newest entries yet",
                slot.name
            ));
        }
        for lost in store.lost_lanes() {
            let held = held.remove(&lost.lane).map_or(0, |head| head.next_seq - 1);
            if applied_of(&process.lane, lost.lane).is_ok_and(|applied| applied < held) {
                return Some(format!(
                    "{}'s replica of {} is not fully applied",
                    slot.name, lost.name
                ));
            }
        }
        heads.insert(held.iter().map(|(l, h)| (*l, h.next_seq)).collect_vec());
        if let Some(missing) = pending_work_at(store, slot, process, status) {
            return Some(missing);
        }
    }
    if leaders.len() != 1 {
        return Some(format!("the lanes follow {leaders:?}"));
    }
    if applied.len() != 1 {
        return Some(format!("the lanes have applied up to {applied:?}"));
    }
    let hash =
        |(_, process): &RunningLane| process.lane.store.read_committed(ledger::stored_hash).ok();
    if store.may_have_forks()
        && running
            .array_windows()
            .any(|[one, next]| hash(one) != hash(next))
    {
        return Some("the lanes' states have diverged".to_owned());
    }
    if heads.len() != 1 {
        return Some("a lane's replica of a peer's journal is incomplete".to_owned());
    }
    let directories = Vec::from_iter(running.iter().map(|(_, it)| customers_of(&it.lane)));
    if !directories.iter().all_equal() {
        return Some("the lanes have different customers".to_owned());
    }
    unsalvaged_branch(store)
}

/// Waits until no store has an [`unsettled_reason`].
pub async fn wait_until_settled(stores: &[Arc<Store>], poll_interval: Duration) {
    while stores.iter().any(|store| unsettled_reason(store).is_some()) {
        sleep(poll_interval).await;
    }
}

/// Returns the customers in a lane's directory, with `None` for an erased one.
fn customers_of(lane: &Lane) -> Vec<Option<catalog::Customer>> {
    let records = lane
        .store
        .view_tentative(|view| view.customer_records_after(None, usize::MAX));
    Vec::from_iter(records.unwrap_or_default().iter().map(|it| it.customer()))
}

/// Describes any data that this lane has yet to receive from the store, or has yet to deliver to the store
/// and head office.
fn pending_work_at(
    store: &Store,
    slot: &LaneSlot,
    process: &SimProcess,
    status: &api::LaneStatus,
) -> Option<String> {
    let name = &slot.name;
    let unapplied = status
        .journal_seq
        .saturating_sub(super::liveness::applied_seq(&process.lane));
    let waiting = status.unreplicated_entries.max(unapplied);
    if waiting > 0 {
        return Some(format!("{waiting} entries of {name} are not applied"));
    }
    if slot.number() == store.slots()[0].number() {
        if let Some(message) = leaked_reservation(store, process)
            && !has_halted_sale(store)
        {
            return Some(message);
        }
        let unfinished = store.unfinished_receipt();
        if let Some(message) = unfinished.or_else(|| unreported_payment(store, process)) {
            return Some(message);
        }
    }
    if let Some(message) = super::sealed::pending_work(&process.lane) {
        return Some(format!("{message} ({name})"));
    }
    let cards = process.lane.store.view_tentative(|it| {
        Ok((
            it.exposure()?.payments,
            it.due_write_offs()?.len()
                + it.due_reclaims()?.len()
                + it.due_safe_adjustments()?.len()
                + usize::from(it.due_adjustments()?.erased != model::ErasedBalances::default()),
        ))
    });
    if let Ok((waiting, unposted)) = cards
        && (waiting, unposted) != (0, 0)
    {
        return Some(format!(
            "at {name}, {waiting} offline cards lack a result and {unposted} postings are due"
        ));
    }
    let known = status.lanes.len();
    if known < store.running_lanes().len() {
        return Some(format!("{name} knows only {known} lanes"));
    }
    let last = store.office.last_publication_number();
    if status.hq.published < last {
        return Some(format!("publication {last} is not in effect at {name}"));
    }

    // No lane may prevent the store from upgrading its initial cluster version.
    let gate = Gate {
        since: CLUSTER_VERSION,
    };
    if let Ok(Some(behind)) = process
        .lane
        .store
        .view_committed(|view| view.lanes_blocking(gate))
    {
        return Some(format!("{behind} were not updated"));
    }
    if store.scenario.standalone {
        return None;
    }

    // The head office lag in the lane's status can be slightly out of date, so also compute the lag from the
    // applied state. Read errors are reported by another check.
    let applied = process.lane.store.view_committed(|view| view.entry_count());
    let backlog = applied.map_or(0, |it| {
        it.abs_diff(store.office.acknowledged_entries(store.id))
    });
    let behind = backlog.max(status.hq.lag_entries);
    (behind > 0).then(|| format!("head office is {behind} entries behind ({name})"))
}

/// Describes a payment that a lost lane left unfinished, if the store has not reported it yet.
fn unreported_payment(store: &Store, process: &SimProcess) -> Option<String> {
    store.lost_lanes().into_iter().find_map(|lost| {
        let unreported = process.lane.store.view_committed(|view| {
            let record = view.lane(lost.lane)?;
            record.map_or(Ok(Vec::new()), |record| {
                view.unreported_stranded_sales(&record, false)
            })
        });
        let (_, message) = unreported.ok()?.pop()?;
        Some(format!("no exception says: {message}"))
    })
}

/// Describes a reservation that a running lane still holds although its cashier has finished.
fn leaked_reservation(store: &Store, process: &SimProcess) -> Option<String> {
    let running = Vec::from_iter(
        store
            .running_lanes()
            .iter()
            .map(|(_, process)| process.lane_id()),
    );
    let (escrows, totals) = process
        .lane
        .store
        .view_committed(|view| Ok((view.escrows()?, view.reservation_totals()?)))
        .ok()?;
    store
        .timeline
        .record_judged(Check::ReservationsBalance, totals.len());
    if !totals.values().all(ledger::ReservationTotals::is_balanced) {
        store
            .timeline
            .record_violation(Check::ReservationsBalance, "store", format!("{totals:?}"));
    }
    let is_stuck = |record: &ledger::EscrowRecord| {
        record
            .holdings
            .keys()
            .filter_map(ledger::Holder::lane)
            .any(|lane| running.contains(&lane))
    };
    escrows
        .into_iter()
        .find(is_stuck)
        .map(|record| format!("a lane still holds {record:?}"))
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Regression test for `bad-disks` seed 10007, in which the first leader of a term was unable to lead.
    #[tokio::test(start_paused = true)]
    async fn a_later_leader_in_the_same_term_must_have_a_higher_node_id() {
        let mut term_leaders = TermLeaders::default();
        let mut check = |node, lane, expected: Option<&str>| {
            assert_eq!(
                term_leaders.observe(node, lane).as_deref(),
                expected,
                "{node}"
            );
        };
        check(1, "lane-1", None);
        check(1, "lane-1", None);
        check(1, "copy-of-lane-1", Some("lane-1 as the same node"));
        tokio::time::advance(Duration::from_millis(1)).await;
        check(11, "lane-3", None);
        // The old leader does not know about the new one yet.
        check(1, "lane-1", None);
        tokio::time::advance(Duration::from_millis(1)).await;
        check(7, "lane-2", Some("lane-3 as node 11"));
    }
}
