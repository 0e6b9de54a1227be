//! Segments: immutable, compressed ranges of one journal, each in a file of its own.
//!
//! A segment's address is the hash of its last entry, which covers the others through the hash chain. It does
//! not depend on the compressor or on which entries are signed, so anyone who holds the entries can rebuild it.
//!
//! Invariant: a [`Segment`] value has been verified against its address.

use std::sync::Arc;

use checksums::{from_pages, to_pages};
use ledger::{Entry, Head, Seq, thin_signatures};
use model::{LaneId, StoreId};
use providers::SharedDisk;
use wire::PackedEntries;

use crate::{Result, StorageError, note_repair};

/// The folder of the data directory that holds the segments. Repairs are noted under this name.
pub const SEGMENTS_FOLDER: &str = "segments";
pub(crate) const SEGMENT_SUFFIX: &str = ".segment";

/// The address of a segment.
#[derive(Clone, Copy, Debug, PartialEq, Eq, derive_more::Display)]
#[display("entries {first_seq} to {} of lane {}", end.next_seq.saturating_sub(1), lane.short())]
pub struct SegmentId {
    pub lane: LaneId,
    pub first_seq: Seq,
    /// The journal's head after the segment's last entry.
    pub end: Head,
}

impl SegmentId {
    /// Returns the name of the segment's file.
    pub fn file(&self) -> String {
        let lane = self.lane.short();
        let hash = hex::encode(&self.end.hash.0[..16]);
        format!("{lane}-{:010}-{hash}{SEGMENT_SUFFIX}", self.first_seq)
    }

    pub fn entry_count(&self) -> usize {
        usize::try_from(self.end.next_seq.saturating_sub(self.first_seq)).unwrap_or(usize::MAX)
    }

    pub(crate) fn unusable(&self, reason: impl ToString) -> StorageError {
        StorageError::BadSegment {
            file: self.file(),
            reason: reason.to_string(),
        }
    }
}

impl From<&ledger::SegmentRef> for SegmentId {
    fn from(sealed: &ledger::SegmentRef) -> SegmentId {
        SegmentId {
            lane: sealed.lane,
            first_seq: sealed.first_seq,
            end: sealed.end,
        }
    }
}

/// A verified segment in memory. Clones share its contents.
#[derive(Clone, Debug)]
pub struct Segment {
    id: SegmentId,
    packed: Arc<PackedEntries>,
    entries: Arc<[Entry]>,
}

impl Segment {
    /// Compresses consecutive entries of one journal, which must fit in one batch for head office.
    pub fn pack(store: StoreId, mut entries: Vec<Entry>) -> Result<Segment> {
        let Some((first, last)) = entries.first().zip(entries.last()) else {
            let file = SEGMENTS_FOLDER.to_owned();
            let reason = "it has no entries".to_owned();
            return Err(StorageError::BadSegment { file, reason });
        };

        let id = SegmentId {
            lane: first.lane,
            first_seq: first.seq,
            end: last.head(),
        };

        thin_signatures(&mut entries);
        let packed = PackedEntries::pack(store, &entries).map_err(|error| id.unusable(error))?;
        Segment::from_bytes(store, id, packed.as_bytes().to_vec())
    }

    /// Decompresses the output of [`Segment::bytes`] and verifies its entries. Signatures are not verified.
    pub fn from_bytes(store: StoreId, id: SegmentId, bytes: Vec<u8>) -> Result<Segment> {
        let packed = PackedEntries::from_bytes(bytes);
        let entries = packed.unpack(store).map_err(|error| id.unusable(error))?;

        let first = entries.first().filter(|first| first.seq == id.first_seq);
        let mut head = Entry::head(first.ok_or_else(|| id.unusable("its first entry is missing"))?);
        for entry in &entries[1..] {
            head = entry
                .check_follows(store, &head)
                .map_err(|error| id.unusable(error))?;
        }
        if head != id.end || entries.iter().any(|entry| entry.lane != id.lane) {
            return Err(id.unusable("it does not match its hash"));
        }

        Ok(Segment {
            id,
            packed: Arc::new(packed),
            entries: entries.into(),
        })
    }

    /// Reads the contents of a segment's file. Also returns whether a damaged byte was corrected.
    pub(crate) fn from_file(id: SegmentId, file: &[u8]) -> Result<(Segment, bool)> {
        let damaged = || id.unusable("it fails its checksum");
        let contents = from_pages(file).ok_or_else(damaged)?;
        let is_corrected = to_pages(&contents) != file;
        let (store, bytes) = contents.split_first_chunk().ok_or_else(damaged)?;
        Ok((
            Segment::from_bytes(StoreId(*store), id, bytes.to_vec())?,
            is_corrected,
        ))
    }

    pub fn id(&self) -> SegmentId {
        self.id
    }

    pub fn entries(&self) -> &[Entry] {
        &self.entries
    }

    /// Returns the entry `seq`, if it is in this segment.
    pub fn entry(&self, seq: Seq) -> Option<&Entry> {
        self.entries
            .get(usize::try_from(seq.checked_sub(self.id.first_seq)?).ok()?)
    }

    /// Returns the compressed entries, in the format of [`PackedEntries`].
    pub fn bytes(&self) -> &[u8] {
        self.packed.as_bytes()
    }
}

/// The segment files of a data directory. All methods block on the disk.
#[derive(Clone)]
pub struct Segments {
    disk: SharedDisk,
    store: StoreId,
    /// Keeps two threads from replacing a file at once, or from quarantining one that was just replaced.
    turn: Arc<parking_lot::Mutex<()>>,
}

impl Segments {
    pub fn new(disk: SharedDisk, store: StoreId) -> Segments {
        Segments {
            disk,
            store,
            turn: Arc::default(),
        }
    }

    /// Stores a segment durably, and reads it back.
    pub fn put(&self, segment: &Segment) -> Result<()> {
        let file = segment.id.file();
        let _turn = self.turn.lock();
        let bytes = to_pages(&[&self.store.0, segment.bytes()].concat());
        self.disk.write(&file, &bytes)?;
        if self.disk.read(&file)? != Some(bytes) {
            return Err(segment
                .id
                .unusable("the disk did not store it as it was written"));
        }
        Ok(())
    }

    /// Reads a segment. Slight damage is corrected. A file with worse damage is quarantined, and counts as
    /// missing.
    pub fn get(&self, id: &SegmentId) -> Result<Option<Segment>> {
        let file = id.file();
        let Some(bytes) = self.disk.read(&file)? else {
            return Ok(None);
        };

        let note = |what: String| note_repair(&*self.disk, SEGMENTS_FOLDER, &what);
        match Segment::from_file(*id, &bytes) {
            Ok((segment, is_corrected)) => {
                if is_corrected && self.put(&segment).is_ok() {
                    note(format!(
                        "had a damaged byte in {file}, which was corrected from its checksum"
                    ));
                }
                Ok(Some(segment))
            }
            Err(error) => {
                tracing::error!("{error}");
                let _turn = self.turn.lock();
                if self.disk.read(&file)? == Some(bytes) {
                    let name = self.disk.quarantine(&file)?;
                    note(format!(
                        "had a damaged file, which was quarantined as {name} so that a good copy can be fetched"
                    ));
                }
                Ok(None)
            }
        }
    }

    pub fn remove(&self, id: &SegmentId) -> Result<()> {
        Ok(self.disk.remove(&id.file())?)
    }
}
