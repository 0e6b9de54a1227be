//! Checks Raft's log matching property: if two logs contain an entry with the same index and leader, then
//! that entry and all earlier entries are identical.
//!
//! The check runs after the store has settled and reads copies of the lanes' disks, so it verifies durable
//! state rather than process memory. A log may start at any index because applied entries are compacted away.

use std::collections::BTreeMap;
use std::sync::Arc;

use anyhow::{Context as _, Result};
use serde::Deserialize;
use storage::{RaftLogDb, WriteRetry};

use super::Check;
use crate::disk::{ManualWorkers, SimDevice, SimDisk};
use crate::random::SimRng;
use crate::store::{LaneSlot, Store};

/// The number of bytes of entries read at a time.
const PAGE_BYTES: usize = 4 * 1024 * 1024;

/// The id of a log entry, as serialized by `consensus`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Deserialize)]
struct LogId {
    index: u64,
    leader_id: Leader,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Deserialize)]
struct Leader {
    term: u64,
    node_id: u64,
}

#[derive(Deserialize)]
struct Head {
    log_id: LogId,
}

/// An entry as it appears in the first log that contained it.
struct SeenEntry {
    lane: String,
    bytes: Vec<u8>,
    /// The id of the preceding entry, or `None` if the log starts with this one.
    before: Option<LogId>,
}

#[derive(Default)]
struct Logs(BTreeMap<LogId, SeenEntry>);

/// Compares the logs of all lanes.
pub fn check_log_matching(store: &Store) -> Result<()> {
    let mut logs = Logs::default();
    for (slot, _) in store.running_lanes() {
        let log = read_log(&slot, entries).with_context(|| format!("the log of {}", slot.name))?;
        store.timeline.record_judged(Check::LogMatching, log.len());
        if let Some(wrong) = logs.add(&slot.name, log) {
            slot.record_violation(Check::LogMatching, wrong);
        }
    }
    Ok(())
}

/// Returns the term of the vote on a lane's disk, or 0 if there is none.
pub fn durable_term(slot: &LaneSlot) -> Result<u64> {
    #[derive(Deserialize)]
    struct Vote {
        leader_id: Leader,
    }
    let Some(bytes) = read_log(slot, |log| Ok(log.read_value("vote")?))? else {
        return Ok(0);
    };
    let vote: Vote = cbor4ii::serde::from_slice(bytes.get(1..).unwrap_or_default())?;
    Ok(vote.leader_id.term)
}

/// Calls `read` with a copy of the durable part of a lane's log.
fn read_log<T>(slot: &LaneSlot, read: fn(&RaftLogDb) -> Result<T>) -> Result<T> {
    let copy = SimDevice::new(SimRng::new(0));
    copy.clone_from_device(&slot.device);
    let workers = ManualWorkers::default();
    let name = format!("log-of-{}", slot.name);
    let disk = SimDisk::manual(&name, &copy, &workers);
    let (log, _) = RaftLogDb::open(Arc::new(disk), WriteRetry::disabled())?;
    let result = read(&log);
    // Break the reference cycle between the workers and the disk.
    workers.lock().clear();
    result
}

fn entries(log: &RaftLogDb) -> Result<Vec<(LogId, Vec<u8>)>> {
    let mut entries = Vec::new();
    let mut from = 0;
    loop {
        let page = log.read(from..u64::MAX, PAGE_BYTES)?;
        let Some((last, _)) = page.last() else {
            return Ok(entries);
        };
        from = last + 1;
        for (index, bytes) in page {
            // The first byte is the format.
            let head: Head = cbor4ii::serde::from_slice(bytes.get(1..).unwrap_or_default())
                .with_context(|| format!("entry {index}"))?;
            entries.push((head.log_id, bytes));
        }
    }
}

impl Logs {
    /// Adds a lane's log and describes the first conflict with another lane's log, if any.
    fn add(&mut self, lane: &str, log: Vec<(LogId, Vec<u8>)>) -> Option<String> {
        let mut wrong = None;
        let mut before = None;
        for (id, bytes) in log {
            let known = self.0.entry(id).or_insert_with(|| SeenEntry {
                lane: lane.to_owned(),
                bytes: bytes.clone(),
                before,
            });
            let follows = known.before.is_none() || before.is_none() || known.before == before;
            if known.bytes != bytes || !follows {
                let Leader { term, node_id } = id.leader_id;
                let index = id.index;
                let other = &known.lane;
                wrong.get_or_insert_with(|| {
                    format!(
                        "its log differs from {other}'s at or before entry {index} of node \
                         {node_id} in term {term}"
                    )
                });
            }
            known.before = known.before.or(before);
            before = Some(id);
        }
        wrong
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn id(index: u64, term: u64) -> LogId {
        let leader_id = Leader { term, node_id: 1 };
        LogId { index, leader_id }
    }

    #[test]
    fn logs_that_share_an_entry_must_share_its_predecessors() {
        let check = |log: &[(LogId, u8)], matches: bool| {
            let mut logs = Logs::default();
            let mut add = |name, log: &[(LogId, u8)]| {
                logs.add(
                    name,
                    log.iter().map(|(id, byte)| (*id, vec![*byte])).collect(),
                )
            };
            let first = [(id(1, 1), 1), (id(2, 1), 2), (id(3, 3), 3)];
            assert_eq!(add("lane-1", &first), None);
            assert_eq!(add("lane-2", log).is_none(), matches, "{log:?}");
        };
        check(&[(id(1, 1), 1), (id(2, 1), 2), (id(3, 3), 3)], true);
        // A log may start later than the first log, or diverge from it.
        check(&[(id(3, 3), 3), (id(4, 3), 4)], true);
        check(&[(id(1, 1), 1), (id(2, 2), 9)], true);
        // An entry with the same id must not have different content or a different predecessor.
        check(&[(id(1, 1), 1), (id(2, 1), 9)], false);
        check(&[(id(1, 1), 1), (id(2, 2), 2), (id(3, 3), 3)], false);
    }
}
