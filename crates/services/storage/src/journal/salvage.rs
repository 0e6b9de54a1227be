//! Reads what is left of a quarantined journal.
//!
//! Invariant: a marker file names the quarantined files from before they are renamed until the journal has been
//! rebuilt, so a crash cannot make an empty journal look complete.

use std::collections::{BTreeMap, BTreeSet};

use checksums::SalvagedValue::{self, Bytes, Unsigned};
use ledger::{Entry, EntryHash, Head, LaneSignature, LaneSigner, Seq, SignedHead, StoreId};
use model::LaneId;
use providers::{Disk, DiskError};

use super::JOURNAL;
use crate::{SegmentId, read_checked, write_checked};

/// The marker file. Whoever rebuilds the journal removes it.
pub const JOURNAL_REBUILD_FILE: &str = "journal.rebuild";
/// The hashes and signatures that [`JournalRemains::sign`] has saved.
const SIGNATURES_FILE: &str = "journal.signatures";
const SIGNATURE_RECORD_BYTES: usize = size_of::<EntryHash>() + size_of::<LaneSignature>();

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
        let mut remains = match String::from_utf8_lossy(&names).split_once('\n') {
            Some((database, log)) => JournalRemains::of_files(disk, database, log)?,
            None => JournalRemains::default(),
        };

        let saved = read_checked(disk, SIGNATURES_FILE)?.unwrap_or_default();
        let (saved, _) = saved.as_chunks::<SIGNATURE_RECORD_BYTES>();
        for entry in remains
            .entries
            .iter_mut()
            .filter(|it| it.signature.is_none())
        {
            let hash = entry.hash();
            let found = saved.iter().find(|record| record.starts_with(&hash.0));
            entry.signature = found.and_then(|it| it.last_chunk().copied().map(LaneSignature));
        }
        Ok(Some(remains))
    }

    fn of_files(disk: &dyn Disk, database: &str, log: &str) -> Result<JournalRemains, DiskError> {
        let read = |file| disk.read(file).map(Option::unwrap_or_default);
        let mut remains = JournalRemains::default();
        let damaged = checksums::salvage_records(read(database)?, read(log)?, &mut |record| {
            remains.add(record);
        });
        remains.are_ends_known = damaged.is_some_and(|pages| pages <= 1);
        Ok(remains)
    }

    /// Signs each of `lane`'s entries in a damaged journal that no readable entry follows. Wherever the rebuilt journal
    /// ends, its entries then count, although the lane has given up its key by then.
    pub fn sign(
        disk: &dyn Disk,
        store: StoreId,
        lane: LaneId,
        signer: &dyn LaneSigner,
    ) -> Result<(), DiskError> {
        let remains = match JournalRemains::read(disk)? {
            Some(quarantined) => quarantined,
            None => JournalRemains::of_files(disk, JOURNAL.file, &format!("{}-wal", JOURNAL.file))?,
        };
        let own = || remains.entries.iter().filter(|entry| entry.lane == lane);
        let seqs = BTreeSet::from_iter(own().map(|entry| entry.seq));

        let mut records = Vec::new();
        for last in own().filter(|entry| !seqs.contains(&entry.seq.saturating_add(1))) {
            let signed = SignedHead::sign(store, lane, last.head(), signer);
            records.extend(signed.head.hash.0);
            records.extend(signed.signature.0);
        }
        write_checked(disk, SIGNATURES_FILE, &records)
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
