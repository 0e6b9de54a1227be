//! What must hold while the store sells, looked at again and again; and when it has come to rest.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::sync::Arc;
use std::time::Duration;

use lane::{Lane, LaneError};
use ledger::{CLUSTER_VERSION, Epoch, Gate, LaneId, StateHash, StoreView, Table};
use tokio::time::Instant;

use super::Check;
use super::gone::applied as applied_of;
use super::liveness::Stalls;
use super::published::waits;
use super::stamps::Stamps;
use super::voters::Voters;
use crate::store::{SimProcess, Slot, Store};
use crate::timeline::Sample;

/// How long a lane may show itself together with the store, apply nothing, and hold less than the
/// store had applied when that began. A leader that is cut off ceases to lead well before.
const BEHIND_MAX: Duration = Duration::from_secs(6);
/// State hashes looked at for each lane at a time.
const HASHES: usize = 1_000;
/// How long a lane that has joined follows a leader before it may vote: half of the spell for which
/// consensus wants it caught up. What a lane shows of itself is a little old.
const VOTES_AFTER: Duration = Duration::from_secs(1);

/// What the lanes have shown so far.
#[derive(Default)]
pub struct Monitor {
    /// By epoch and term: what each of two epochs agrees on binds itself alone.
    leaders: BTreeMap<(Epoch, u64), Reigns>,
    /// By epoch and index.
    hashes: BTreeMap<(Epoch, u64), (StateHash, String)>,
    /// By machine and lane: a machine may become another lane, and two may be one.
    lanes: BTreeMap<(String, LaneId), Seen>,
    /// By machine and process.
    looks: BTreeMap<(String, u32), Look>,
    stamps: Stamps,
    voters: Voters,
    stalls: Stalls,
    /// The most that any lane had applied, at the looks of the last [`BEHIND_MAX`].
    applied: VecDeque<(Instant, u64)>,
}

/// How far a process was looked at.
#[derive(Default)]
struct Look {
    /// What it showed then. Without anything new to show it has applied nothing.
    view: Option<Arc<api::LaneView>>,
    /// The last index whose state was compared.
    index: u64,
}

/// The lanes that have led in one term, by node id, and when they were first seen to.
///
/// openraft orders leaders by term and node id, not by term alone: who has voted may vote once more in
/// the same term for a candidate with a higher node id. That one's log is as new as its voters', and
/// the leader before it is followed by none of them any more, as if it were one of an earlier term.
#[derive(Default)]
struct Reigns(BTreeMap<u64, (String, Instant)>);

impl Reigns {
    /// Notes that a lane leads; the leader that it must not lead beside or behind, if there is one.
    fn show(&mut self, node: u64, lane: &str) -> Option<String> {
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

/// What one lane has shown.
struct Seen {
    /// Since when it has shown that it knows a leader; before that nobody can hold it for caught up.
    follows_since: Option<Instant>,
    term: u64,
    voted: bool,
    stopped: bool,
    /// What its process, by number, had applied, and since when that has shown that it is together
    /// with the store and no more.
    stands_at: (u32, u64, Instant),
}

impl Monitor {
    /// Looks at every lane.
    pub fn look(&mut self, store: &Store) {
        let mut running = store.running();
        for copy in store.copies() {
            running.extend(copy.process().map(|process| (copy, process)));
        }
        let applied = |process: &SimProcess| process.lane.view().borrow().status.applied_index;
        let most = running.iter().map(|(_, process)| applied(process)).max();
        self.applied.push_back((Instant::now(), most.unwrap_or(0)));
        while (self.applied.front()).is_some_and(|(at, _)| at.elapsed() > BEHIND_MAX) {
            self.applied.pop_front();
        }
        for (slot, process) in &running {
            self.look_at(store, slot, process);
        }
        self.voters.look(store);
        self.stalls.look(store);
        for slot in store.slots() {
            if slot.process().is_none() {
                let down = Sample {
                    mode: "down",
                    leads: false,
                    term: 0,
                    applied: 0,
                    unshared_sales: 0,
                    unshared_entries: 0,
                    hq_lag: 0,
                };
                store.timeline.sample(&slot.name, down);
            }
        }
    }

    fn look_at(&mut self, store: &Store, slot: &Slot, process: &SimProcess) {
        let wrong = |check, what: String| store.timeline.violation(check, &slot.name, what);
        let epoch = process.lane.identity().epoch;
        let view = process.lane.view().borrow().clone();
        let status = &view.status;
        store.timeline.sample(&slot.name, sample(status));
        store
            .timeline
            .holds(&slot.name, &process.lane.journal().heads());
        self.look_at_status(store, slot, process, status);
        if status.is_leader {
            let node = process.lane.identity().node;
            let reigns = self.leaders.entry((epoch, status.term)).or_default();
            if let Some(other) = reigns.show(node, &slot.name) {
                let what = format!("leads term {} as node {node}, after {other}", status.term);
                wrong(Check::OneLeaderATerm, what);
            }
        }
        let look = self.looks.entry((slot.name.clone(), process.run));
        let shown = look.or_default().view.replace(view.clone());
        if shown.is_none_or(|shown| !Arc::ptr_eq(&shown, &view)) {
            self.state(store, slot, process);
        }
        // What a copy writes under its original's id is stamped by a clock of its own.
        let looked = match slot.is_copy() {
            true => Ok(None),
            false => self.stamps.look(&process.lane, process.run, &slot.clock),
        };
        match looked {
            Ok(None) => {}
            Ok(Some(what)) => wrong(Check::StampsFollow, what),
            Err(_) if slot.may_be_stopped() => {}
            Err(error) => wrong(
                Check::StampsFollow,
                format!("its journal cannot be read: {error}"),
            ),
        }
    }

    fn look_at_status(
        &mut self,
        store: &Store,
        slot: &Slot,
        process: &SimProcess,
        status: &api::LaneStatus,
    ) {
        let wrong = |check, what: String| store.timeline.violation(check, &slot.name, what);
        let lane = process.lane.identity().lane;
        let seen = self.lanes.entry((slot.name.clone(), lane)).or_insert(Seen {
            follows_since: None,
            term: 0,
            // The founder has voted from the beginning, and a copy as long as its original.
            voted: process.lane.identity().number == 1 || slot.is_copy(),
            stopped: false,
            stands_at: (0, 0, Instant::now()),
        });
        if let api::Mode::Stop { reason } = &status.mode
            && !slot.is_apart()
            && !slot.may_be_stopped()
            && !std::mem::replace(&mut seen.stopped, true)
        {
            wrong(
                Check::NeverHeldUp,
                format!("the lane has stopped: {reason}"),
            );
        }
        // 0 is what a process shows before it has read its vote.
        if status.term > 0 && status.term < seen.term {
            wrong(
                Check::TermForward,
                format!("from term {} back to {}", seen.term, status.term),
            );
        }
        // What a disk that fails did not take is forgotten; it was not answered, either.
        if !slot.may_be_stopped() {
            seen.term = seen.term.max(status.term);
        }
        let votes = status.lanes.iter().any(|lane| lane.this_lane && lane.voter);
        if status.leader.is_some() {
            seen.follows_since.get_or_insert_with(Instant::now);
        }
        if votes && !std::mem::replace(&mut seen.voted, true) {
            let follows = seen.follows_since.map_or(Duration::ZERO, |at| at.elapsed());
            if follows < VOTES_AFTER {
                let what = format!("votes {follows:?} after it began to follow a leader");
                wrong(Check::PromotedCaughtUp, what);
            }
        }
        let may_stand = status.mode != api::Mode::Together || slot.is_copy();
        let stands_at = (process.run, status.applied_index);
        if may_stand || stands_at != (seen.stands_at.0, seen.stands_at.1) {
            seen.stands_at = (process.run, status.applied_index, Instant::now());
        }
        let since = seen.stands_at.2;
        let store_had = self.applied.front().map_or(0, |(_, applied)| *applied);
        if since.elapsed() > BEHIND_MAX
            && status.applied_index < store_had
            && !slot.was_held_up_since(since)
            && !slot.may_be_stopped()
        {
            seen.stands_at.2 = Instant::now();
            let held = status.applied_index;
            let what = format!("it shows itself together and holds {held} of {store_had} entries");
            wrong(Check::TogetherIsCurrent, what);
        }
    }

    /// Looks at what a lane has applied.
    fn state(&mut self, store: &Store, slot: &Slot, process: &SimProcess) {
        let wrong = |check, what: String| store.timeline.violation(check, &slot.name, what);
        let promised = process
            .lane
            .read(|tables| StoreView::new(tables).hq_cursor());
        let held = store.office.acknowledged(store.id);
        match promised {
            Ok(cursor) if cursor > held => {
                let what = format!("head office is said to hold {cursor} entries, it holds {held}");
                wrong(Check::CursorHonest, what);
            }
            Ok(_) => {}
            // A disk that fails cannot be read, either.
            Err(_) if slot.may_be_stopped() => return,
            Err(error) => wrong(
                Check::StateHash,
                format!("its state cannot be read: {error}"),
            ),
        }
        self.hashes(store, slot, process);
    }

    /// The state at an index is the same on every lane and for good.
    fn hashes(&mut self, store: &Store, slot: &Slot, process: &SimProcess) {
        let wrong = |what: String| store.timeline.violation(Check::StateHash, &slot.name, what);
        let look = self.looks.entry((slot.name.clone(), process.run));
        let seen = &mut look.or_default().index;
        match hashes_after(&process.lane, *seen) {
            Ok(hashes) => {
                for (index, hash) in hashes {
                    *seen = index;
                    let known = self.hashes.entry((process.lane.identity().epoch, index));
                    let (first, by) = known.or_insert_with(|| (hash, slot.name.clone()));
                    if *first != hash {
                        wrong(format!("its state at index {index} differs from {by}'s"));
                    }
                }
            }
            Err(_) if slot.may_be_stopped() => {}
            Err(error) => wrong(format!("its state cannot be read: {error}")),
        }
    }

    /// Once at rest: what some lane had applied is applied everywhere.
    pub fn finish(&self, store: &Store) {
        // Of the newest epoch.
        let newest = self.hashes.keys().next_back();
        let newest = newest.map_or(0, |(_, index)| *index);
        for (slot, process) in store.running() {
            let applied = process.lane.view().borrow().status.applied_index;
            if applied < newest {
                let what = format!("it has applied up to {applied}, and {newest} was applied once");
                store
                    .timeline
                    .violation(Check::CommitForward, &slot.name, what);
            }
        }
    }
}

fn sample(status: &api::LaneStatus) -> Sample {
    Sample {
        mode: match status.mode {
            api::Mode::Together => "together",
            api::Mode::Partial { .. } => "partial",
            api::Mode::Alone { .. } => "alone",
            api::Mode::Stop { .. } => "stop",
        },
        leads: status.is_leader,
        term: status.term,
        applied: status.applied_index,
        unshared_sales: status.unshared_sales,
        unshared_entries: status.unshared_entries,
        hq_lag: status.hq.lag_entries,
    }
}

/// State hashes at the indexes behind `seen`.
fn hashes_after(lane: &Lane, seen: u64) -> Result<Vec<(u64, StateHash)>, LaneError> {
    let rows = lane.read(|tables| {
        let from = (seen + 1).to_be_bytes();
        tables.scan(Table::HashAt, &from, HASHES)
    })?;
    let hashes = rows.into_iter().filter_map(|(key, value)| {
        let index = u64::from_be_bytes(key.try_into().ok()?);
        Some((index, StateHash::from_bytes(&value.try_into().ok()?)))
    });
    Ok(hashes.collect())
}

/// Entries that a lane has applied and that head office is not known there to hold.
fn behind_of(lane: &Lane) -> u64 {
    let behind = lane.read(|tables| {
        let view = StoreView::new(tables);
        Ok(view.entries()?.saturating_sub(view.hq_cursor()?))
    });
    // What cannot be read is another check's matter.
    behind.unwrap_or(0)
}

/// Why the store has not come to rest; `None` once it has.
pub fn unsettled(store: &Store) -> Option<String> {
    let running = store.running();
    if running.len() < store.slots().len() {
        return Some("a lane does not run".to_owned());
    }
    if let Some(selling) = copy_that_sells(store) {
        return Some(selling);
    }
    let mut leaders = BTreeSet::new();
    let mut applied = BTreeSet::new();
    let mut heads = BTreeSet::new();
    for (slot, process) in &running {
        let status = process.lane.view().borrow().status.clone();
        let Some(leader) = status.leader.clone() else {
            return Some(format!("{} knows no leader", slot.name));
        };
        leaders.insert((status.term, leader));
        applied.insert(status.applied_index);
        let mut held = process.lane.journal().heads();
        let own = held.get(&process.lane.identity().lane);
        if own.is_some_and(|head| head.next_seq > status.journal_seq + 1) {
            // It has sold in this same moment: what it says of itself is older than that.
            return Some(format!(
                "{} does not show its newest entries yet",
                slot.name
            ));
        }
        for gone in store.gone() {
            let held = held.remove(&gone.lane).map_or(0, |head| head.next_seq - 1);
            if applied_of(&process.lane, gone.lane).is_ok_and(|applied| applied < held) {
                let (name, holder) = (&gone.name, &slot.name);
                return Some(format!("what {holder} holds of {name} is not applied"));
            }
        }
        heads.insert(
            held.iter()
                .map(|(l, h)| (*l, h.next_seq))
                .collect::<Vec<_>>(),
        );
        if let Some(missing) = missing_at(store, slot, process, &status) {
            return Some(missing);
        }
    }
    if leaders.len() != 1 {
        return Some(format!("the lanes follow {leaders:?}"));
    }
    if applied.len() != 1 {
        return Some(format!("the lanes have applied up to {applied:?}"));
    }
    if heads.len() != 1 {
        return Some("some lane lacks copies of a sibling's journal".to_owned());
    }
    None
}

/// A copy of a lane's disk with which somebody sells yet.
fn copy_that_sells(store: &Store) -> Option<String> {
    let is_stopped = |process: SimProcess| {
        let view = process.lane.view().borrow().clone();
        matches!(view.status.mode, api::Mode::Stop { .. })
    };
    let mut copies = store.copies().into_iter();
    let copy = copies.find(|copy| !copy.process().is_none_or(is_stopped))?;
    Some(format!("{} still sells", copy.name))
}

/// What a lane lacks of the store, or the store and head office of it.
fn missing_at(
    store: &Store,
    slot: &Slot,
    process: &SimProcess,
    status: &api::LaneStatus,
) -> Option<String> {
    let name = &slot.name;
    if status.unshared_entries > 0 {
        let waiting = status.unshared_entries;
        return Some(format!("{waiting} entries of {name} are not applied"));
    }
    if slot.number() == store.slots()[0].number()
        && let Some(what) = stuck_right(store, process).or_else(|| store.unfinished_receipt())
    {
        return Some(what);
    }
    let known = status.lanes.len();
    if known < store.running().len() {
        return Some(format!("{name} knows {known} lanes only"));
    }
    if waits(store, process) {
        let last = store.office.last_published();
        return Some(format!("publication {last} is not in force at {name}"));
    }
    if let Some(behind) = held_back(&process.lane) {
        return Some(format!("{behind} were not updated"));
    }
    // What a lane says of head office is a moment old, what it has applied is not.
    let behind = behind_of(&process.lane).max(status.hq.lag_entries);
    (behind > 0).then(|| format!("head office is {behind} entries behind ({name})"))
}

/// Which lanes keep the store to the release with which it began.
fn held_back(lane: &Lane) -> Option<String> {
    let gate = Gate {
        since: CLUSTER_VERSION,
    };
    let held_back = lane.read(|tables| StoreView::new(tables).held_back_by(gate));
    held_back.ok().flatten()
}

/// What a running lane still holds of something scarce, although its cashier has finished.
fn stuck_right(store: &Store, process: &SimProcess) -> Option<String> {
    let running = Vec::from_iter(
        store
            .running()
            .iter()
            .map(|(_, process)| process.lane.identity().lane),
    );
    let (escrows, totals) = process
        .lane
        .read(|tables| {
            let view = StoreView::new(tables);
            Ok((view.escrows()?, view.right_totals()?))
        })
        .ok()?;
    if !totals.values().all(ledger::RightTotals::adds_up) {
        store
            .timeline
            .violation(Check::RightsAddUp, "store", format!("{totals:?}"));
    }
    let is_stuck = |record: &ledger::EscrowRecord| {
        record
            .parts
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

    /// Found by bad-disks with seed 10007, where the first leader of a term could not lead.
    #[tokio::test(start_paused = true)]
    async fn a_second_leader_of_a_term_comes_later_and_has_a_higher_node_id() {
        let mut reigns = Reigns::default();
        let mut check = |node, lane, expected: Option<&str>| {
            assert_eq!(reigns.show(node, lane).as_deref(), expected, "{node}");
        };
        check(1, "lane-1", None);
        check(1, "lane-1", None);
        check(1, "copy-of-lane-1", Some("lane-1 as the same node"));
        tokio::time::advance(std::time::Duration::from_millis(1)).await;
        check(11, "lane-3", None);
        // It does not know of the other one yet.
        check(1, "lane-1", None);
        tokio::time::advance(std::time::Duration::from_millis(1)).await;
        check(7, "lane-2", Some("lane-3 as node 11"));
    }
}
