//! Checks that each entry's timestamp is later than everything its lane had seen, even across a restart.
//!
//! The check observes lanes from the outside. At each poll, a lane is considered to have seen all of the peer
//! entries that it holds. Anything that it writes afterward must have a later timestamp. A lane does not
//! adopt timestamps that are too far ahead of its wall clock, so the check ignores them. The check also
//! ignores entries that arrived while the clock was being changed.

use std::collections::BTreeMap;

use lane::{Lane, LaneError};
use ledger::{Hlc, LaneId, Seq};
use providers::Clock;

use crate::clock::SimClock;

/// The maximum time that the wall clock may advance between an entry's arrival and the next poll. This
/// includes the time that a lane takes to start.
const MARGIN_MS: u64 = 60_000;

/// Tracks the journal entries that each lane held at the last poll.
#[derive(Default)]
pub struct TimestampChecker {
    lanes: BTreeMap<LaneId, Observed>,
    /// The number of entries that were compared since the caller last reset this count.
    pub judged: usize,
}

#[derive(Default)]
struct Observed {
    /// The incarnation that was polled.
    run: u32,
    /// The next sequence number in the lane's own journal.
    own_next: Seq,
    /// The timestamp that the next entry must exceed.
    floor: Hlc,
    /// The next sequence number in each peer's journal.
    peers: BTreeMap<LaneId, Seq>,
    jumps: u64,
}

impl TimestampChecker {
    pub fn forget(&mut self, lane: LaneId) {
        self.lanes.remove(&lane);
    }

    /// Polls incarnation `run` of a lane and describes the violation, if there is one.
    pub fn poll(
        &mut self,
        lane: &Lane,
        run: u32,
        clock: &SimClock,
    ) -> Result<Option<String>, LaneError> {
        let own = lane.store.identity().lane;
        let heads = lane.store.journal().heads();
        let held = self.lanes.entry(own).or_default();
        let wall_ms = clock.wall_ms().saturating_sub(MARGIN_MS);
        let clock_was_set =
            std::mem::replace(&mut held.jumps, clock.jump_count()) != clock.jump_count();
        let is_new_run = std::mem::replace(&mut held.run, run) != run;
        // After a restart, a lane ignores timestamps that are too far ahead of its current wall clock.
        if is_new_run && (clock_was_set || held.floor.is_ahead_of(wall_ms)) {
            held.floor = Hlc::default();
            held.peers.clear();
        }
        let own_next = heads.get(&own).map_or(1, |head| head.next_seq);
        let mut wrong = None;
        if held.own_next > 0 && own_next > held.own_next {
            let timestamp = timestamp_of(lane, own, held.own_next)?;
            self.judged += usize::from(timestamp.is_some());
            if timestamp.is_some_and(|timestamp| timestamp <= held.floor) {
                wrong = Some(format!(
                    "entry {} has timestamp {timestamp:?}, but the lane had already seen {:?}",
                    held.own_next, held.floor
                ));
            }
        }
        held.own_next = own_next;
        for (peer, head) in heads.iter().filter(|(peer, _)| **peer != own) {
            let before = held.peers.insert(*peer, head.next_seq);
            if before == Some(head.next_seq) || clock_was_set {
                continue;
            }
            let timestamp = timestamp_of(lane, *peer, head.next_seq - 1)?;
            held.floor = timestamp.map_or(held.floor, |s| held.floor.merge(s, wall_ms));
        }
        Ok(wrong)
    }
}

fn timestamp_of(lane: &Lane, of: LaneId, seq: Seq) -> Result<Option<Hlc>, LaneError> {
    let entries = match lane.store.journal().read_cached(of, seq.max(1), 1, 1) {
        // The lane has not seen this entry yet.
        Err(storage::StorageError::SegmentMissing(_)) => return Ok(None),
        entries => entries?,
    };
    Ok(entries.first().and_then(|entry| entry.timestamp().ok()))
}
