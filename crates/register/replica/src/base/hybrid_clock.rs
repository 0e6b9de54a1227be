//! This lane's hybrid logical clock. Every entry the lane writes has a later timestamp than all entries it
//! has seen, regardless of the lanes' wall clocks.
//!
//! Invariant: each new timestamp is later than all earlier timestamps from this lane and all timestamps seen
//! from peers. The exception is a peer's timestamp that was more than [`Hlc::AHEAD_MS_MAX`] ahead of this
//! lane's wall clock when it arrived. Timestamps only order events and never affect prices or decisions.

use std::collections::BTreeSet;
use std::sync::Arc;

use ledger::{Entry, Hlc, LaneId, Seq};
use parking_lot::Mutex;
use providers::SharedClock;
use storage::{Journal, StorageError};

#[derive(Default)]
struct Latest {
    timestamp: Hlc,
    /// Whether a warning has already been logged that a peer's clock is far ahead.
    warned: bool,
}

pub struct HybridClock {
    own: LaneId,
    clock: SharedClock,
    latest: Mutex<Latest>,
}

impl HybridClock {
    /// Creates the clock for the lane `own`, and advances it past the timestamps in the journal's replicas.
    pub(crate) fn from_journal(
        own: LaneId,
        journal: &Journal,
        clock: SharedClock,
    ) -> Result<Arc<HybridClock>, StorageError> {
        let hybrid_clock = HybridClock {
            own,
            clock,
            latest: Mutex::default(),
        };
        for (lane, head) in journal.heads() {
            if lane != own {
                hybrid_clock.observe_replica(journal, lane, head.next_seq)?;
            }
        }
        Ok(Arc::new(hybrid_clock))
    }

    /// Advances past the newest acceptable timestamp in a peer's journal, considering only entries before
    /// `end`. A timestamp is acceptable if it is not too far ahead.
    ///
    /// The peer's clock may have jumped ahead partway through its journal. This lane observed the timestamps
    /// before that jump in an earlier run, so they must still count.
    fn observe_replica(
        &self,
        journal: &Journal,
        lane: LaneId,
        end: Seq,
    ) -> Result<(), StorageError> {
        // Timestamps increase within a journal, so the acceptable timestamps form a prefix that binary search
        // can find.
        // Sealed entries are days old, and may not be on this lane.
        let mut followed = journal.base(lane)?.next_seq - 1;
        let mut ahead = end;
        while followed + 1 < ahead {
            // Try the newest entry first, because it is acceptable unless the peer's clock is far off.
            let seq = if ahead == end {
                end - 1
            } else {
                followed.midpoint(ahead)
            };
            let entry = journal.read(lane, seq, 1, 1)?.pop();
            let stamp = entry.and_then(|entry| entry.timestamp().ok());
            if stamp.is_some_and(|stamp| self.observe(stamp)) {
                followed = seq
            } else {
                ahead = seq
            }
        }
        Ok(())
    }

    /// Advances to this lane's own newest timestamp after a restart. Unlike a peer's timestamp, it is
    /// accepted however far ahead it is.
    pub fn resume_from(&self, own: Hlc) {
        let mut latest = self.latest.lock();
        latest.timestamp = latest.timestamp.max(own);
    }

    /// Returns the timestamp for the next entry. A timestamp is never reused, even if its entry is not
    /// written.
    pub fn next_timestamp(&self) -> Hlc {
        let wall_ms = self.clock.wall_ms();
        let mut latest = self.latest.lock();
        latest.timestamp = latest.timestamp.tick(wall_ms);
        latest.timestamp
    }

    /// Returns the newest timestamp that was issued or observed.
    pub fn latest_timestamp(&self) -> Hlc {
        self.latest.lock().timestamp
    }

    /// Advances past the timestamps of newly received entries, ignoring timestamps that are too far ahead.
    /// Undecodable entries are skipped here and reported by the code that stores or applies them.
    pub(crate) fn observe_entries(&self, entries: &[Entry]) {
        let mut done = BTreeSet::from([self.own]);
        for entry in entries.iter().rev() {
            if !done.contains(&entry.lane)
                && entry.timestamp().is_ok_and(|stamp| self.observe(stamp))
            {
                done.insert(entry.lane);
            }
        }
    }

    /// Advances past a peer's timestamp unless it is too far ahead. Returns whether it was accepted.
    pub fn observe(&self, seen: Hlc) -> bool {
        if failpoints::is("timestamps-ignore-peers") {
            return true;
        }
        let wall_ms = self.clock.wall_ms();
        let mut latest = self.latest.lock();
        latest.timestamp = latest.timestamp.merge(seen, wall_ms);
        let is_ahead = seen.is_ahead_of(wall_ms);
        if is_ahead && !std::mem::replace(&mut latest.warned, true) {
            let ahead_s = (seen.wall_ms - wall_ms) / 1000;
            tracing::warn!(
                ahead_s,
                "a peer's clock is ahead of this lane's: check both clocks"
            );
        }
        !is_ahead
    }
}

#[cfg(test)]
mod tests {
    use futures::executor::block_on;
    use ledger::{CLUSTER_VERSION, Fact, Head};

    use super::*;
    use crate::base::fixtures::{OWN, PEER, STORE, next_entry, temporary_disk};
    use crate::base::manual_clock::ManualClock;

    const NOW_MS: u64 = 1_795_000_000_000;

    fn stamp(ahead_ms: u64) -> Hlc {
        Hlc {
            wall_ms: NOW_MS + ahead_ms,
            counter: 0,
        }
    }

    /// Builds a peer's journal with one entry per element of `ahead_ms`. Each entry's timestamp is that many
    /// milliseconds ahead.
    fn journal(ahead_ms: &[u64]) -> Vec<Entry> {
        let mut head = Head::default();
        let entries = ahead_ms.iter().map(|ahead_ms| {
            let fact = Fact::LaneStarted {
                name: "Lane 2".to_owned(),
                release: String::new(),
                supports: CLUSTER_VERSION,
                incarnation: ledger::Incarnation(1),
                node: 7,
            };
            next_entry(PEER, &mut head, stamp(*ahead_ms), fact)
        });
        entries.collect()
    }

    #[test]
    fn ignores_timestamps_far_ahead_the_same_way_before_and_after_a_restart() {
        const FAR: u64 = Hlc::AHEAD_MS_MAX + 1;
        let check = |ahead_ms: &[u64], followed_ms: Option<u64>| {
            let entries = journal(ahead_ms);
            let floor = followed_ms.map(stamp).unwrap_or_default();
            let (_folder, disk) = temporary_disk();
            let (held, _) = Journal::open(disk, STORE).unwrap();
            let start = || HybridClock::from_journal(OWN, &held, ManualClock::at(NOW_MS)).unwrap();
            let running = start();
            running.observe_entries(&entries);
            assert_eq!(
                running.latest_timestamp(),
                floor,
                "as they come: {ahead_ms:?}"
            );

            block_on(held.store_replicas(entries)).unwrap();
            assert_eq!(
                start().latest_timestamp(),
                floor,
                "at a start: {ahead_ms:?}"
            );
        };
        check(&[], None);
        check(&[5], Some(5));
        check(&[5, 6, 7], Some(7));
        check(&[FAR], None);
        check(&[5, FAR], Some(5));
        check(&[5, 6, FAR, FAR + 1, FAR + 2], Some(6));
        check(&[5, 6, 7, 8, FAR], Some(8));
    }
}
