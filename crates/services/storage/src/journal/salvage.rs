//! Reads what is left of a quarantined journal.
//!
//! Invariant: a marker file names the quarantined files from before they are renamed until the journal has been
//! rebuilt, so a crash cannot make an empty journal look complete.

use std::collections::BTreeMap;

use checksums::SalvagedValue::{self, Bytes, Unsigned};
use ledger::{Entry, EntryHash, Head, LaneSignature, Seq};
use model::LaneId;
use providers::{Disk, DiskError};

use super::JOURNAL;
use crate::{SegmentId, read_checked, write_checked};

/// The marker file. Whoever rebuilds the journal removes it.
pub const JOURNAL_REBUILD_FILE: &str = "journal.rebuild";

/// Writes the marker, unless an earlier rebuild is unfinished.
pub(crate) fn announce_quarantine(disk: &dyn Disk) -> Result<(), DiskError> {
    if disk.read(JOURNAL_REBUILD_FILE)?.is_some() {
        return Ok(());
    }

    let mut names = Vec::new();
    for suffix in ["", "-wal"] {
        for name in (1..).map(|n| format!("{}{suffix}.damaged-{n}", JOURNAL.file)) {
            if disk.read(&name)?.is_none() {
                names.push(name);
                break;
            }
        }
    }

    write_checked(disk, JOURNAL_REBUILD_FILE, names.join("\n").as_bytes())
}

/// The readable part of a quarantined journal, in no particular order. It may include deleted rows.
#[derive(Default)]
pub struct JournalRemains {
    pub entries: Vec<Entry>,
    pub segments: Vec<SegmentId>,
    /// The highest sequence number of each lane that a row or an index key mentions.
    pub last_seqs: BTreeMap<LaneId, Seq>,
    /// Whether no journal can have been longer than that. An entry's row and its index key are on different
    /// pages, so one damaged page cannot hide both.
    pub are_ends_known: bool,
}

impl JournalRemains {
    /// Returns `None` unless a journal is waiting to be rebuilt.
    pub fn read(disk: &dyn Disk) -> Result<Option<JournalRemains>, DiskError> {
        let Some(names) = read_checked(disk, JOURNAL_REBUILD_FILE)? else {
            return Ok(None);
        };
        let mut remains = JournalRemains::default();
        if let Some((database, log)) = String::from_utf8_lossy(&names).split_once('\n') {
            let read = |file| disk.read(file).map(Option::unwrap_or_default);
            let damaged = checksums::salvage_records(read(database)?, read(log)?, &mut |record| {
                remains.add(record);
            });
            remains.are_ends_known = damaged.is_some_and(|pages| pages <= 1);
        }
        Ok(Some(remains))
    }

    fn add(&mut self, record: &[SalvagedValue<'_>]) -> Option<()> {
        let [Bytes(lane), Unsigned(seq), ref rest @ ..] = *record else {
            return None;
        };
        let lane = LaneId(lane.try_into().ok()?);

        match *rest {
            [Bytes(hash), Unsigned(first_seq), Unsigned(_)] => {
                let end = Head {
                    next_seq: seq,
                    hash: EntryHash(hash.try_into().ok()?),
                };
                self.segments.push(SegmentId {
                    lane,
                    first_seq,
                    end,
                });
                return Some(());
            }
            [Bytes(bytes), signature] => self.entries.push(Entry {
                lane,
                seq,
                bytes: bytes.to_vec(),
                signature: match signature {
                    Bytes(stored) => stored.first_chunk().copied().map(LaneSignature),
                    _ => None,
                },
            }),
            _ => {}
        }

        let last = self.last_seqs.entry(lane).or_default();
        *last = seq.max(*last);
        Some(())
    }
}
