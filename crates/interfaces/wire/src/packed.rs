//! The compressed form in which journal entries travel between a store and head office.
//!
//! Entries are grouped into *runs* of consecutive entries from one journal. A run states its store, lane,
//! first sequence number and previous hash once. The receiver recomputes these fields for every entry, and
//! verifies the result against the hash of the run's last entry. All runs are compressed into one zstd frame
//! with a bundled dictionary (see `dictionary/make.py`).
//!
//! Invariant: unpacking returns exactly the bytes that were packed, even for a malformed entry.

use std::cell::RefCell;

use ledger::{Entry, EntryHash, LaneId, LaneSignature, Seq, StoreId};
use serde::{Deserialize, Serialize};
use zstd::bulk::{Compressor, Decompressor};

use crate::codec::{compress, compress_with, decompress, unreadable};
use crate::{HQ_BATCH_ENTRIES_MAX, MESSAGE_BYTES_MAX, WireError};

const DICTIONARY: &[u8] = include_bytes!("../dictionary/entries.dict");

/// The offset of the omitted fields in an entry. They follow the CBOR map header and the version.
const OMITTED_AT: usize = 4;
/// The bytes between an entry's previous hash and the eight bytes of its wall-clock time.
const TIME_KEY: &[u8] = b"chlc\xa2gwall_ms\x1b";
/// The length of the hash prefix that verifies a run. It detects corruption, not forgery.
const CHECK_BYTES: usize = 8;

// Loading the dictionary takes longer than packing or unpacking a sale.
thread_local! {
    static FAST_COMPRESSOR: RefCell<Compressor<'static>> =
        Compressor::with_dictionary(1, DICTIONARY).expect("the dictionary is valid").into();
    static DECOMPRESSOR: RefCell<Decompressor<'static>> =
        Decompressor::with_dictionary(DICTIONARY).expect("the dictionary is valid").into();
}

/// Compressed journal entries of one store. The default value holds no entries.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(transparent)]
pub struct PackedEntries(#[serde(with = "serde_bytes")] Vec<u8>);

impl PackedEntries {
    /// Packs entries. Those of each lane keep their order. Fails if they exceed the size of a message.
    pub fn pack(store: StoreId, entries: &[Entry]) -> Result<PackedEntries, WireError> {
        if entries.is_empty() {
            return Ok(PackedEntries::default());
        }
        compress(&PackedEntries::write_runs(store, entries), DICTIONARY).map(PackedEntries)
    }

    /// Like [`PackedEntries::pack`], but favors speed over size.
    pub fn pack_fast(store: StoreId, entries: &[Entry]) -> Result<PackedEntries, WireError> {
        let plain = PackedEntries::write_runs(store, entries);
        FAST_COMPRESSOR
            .with_borrow_mut(|it| compress_with(it, &plain))
            .map(PackedEntries)
    }

    fn write_runs(store: StoreId, entries: &[Entry]) -> Vec<u8> {
        let mut sorted: Vec<&Entry> = entries.iter().collect();
        sorted.sort_by_key(|entry| entry.lane);
        let mut plain = Vec::new();
        let continues =
            |a: &&Entry, b: &&Entry| a.lane == b.lane && a.seq.checked_add(1) == Some(b.seq);
        for run in sorted.chunk_by(continues) {
            write_run(&mut plain, store, run);
        }
        plain
    }

    /// Returns the entries, grouped by lane. Fails if they are corrupt or exceed the limits of a batch.
    pub fn unpack(&self, store: StoreId) -> Result<Vec<Entry>, WireError> {
        let mut entries = Vec::new();
        if self.is_empty() {
            return Ok(entries);
        }
        let plain = DECOMPRESSOR.with_borrow_mut(|it| decompress(it, &self.0))?;
        let mut reader = Reader(&plain);
        while !reader.0.is_empty() {
            read_run(&mut reader, store, &mut entries)?;
        }
        Ok(entries)
    }

    /// Returns the size after decompression in bytes, without decompressing. It is at most the size of a
    /// message, because a larger frame cannot be unpacked.
    pub fn decompressed_len(&self) -> usize {
        let size = zstd::zstd_safe::get_frame_content_size(&self.0);
        let size = size.ok().flatten().unwrap_or(0);
        size.min(MESSAGE_BYTES_MAX as u64) as usize
    }

    /// Wraps the output of [`PackedEntries::as_bytes`], which is checked when it is unpacked.
    pub fn from_bytes(bytes: Vec<u8>) -> PackedEntries {
        PackedEntries(bytes)
    }

    pub fn as_bytes(&self) -> &[u8] {
        &self.0
    }

    /// Returns the compressed size in bytes.
    pub fn len(&self) -> usize {
        self.0.len()
    }

    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }
}

/// Returns the CBOR encoding of an entry's store, lane and sequence number, up to its previous hash.
fn id_fields(store: StoreId, lane: LaneId, seq: Seq) -> Vec<u8> {
    let fields = [b"estoreP", &store.0[..], b"dlaneP", &lane.0, b"cseq"].concat();
    let mut fields = cbor4ii::serde::to_vec(fields, &seq).expect("a number always encodes");
    fields.extend(b"dprevX\x20");
    fields
}

/// An entry without the fields that the receiver recomputes.
struct Stripped<'a> {
    prev: [u8; 32],
    wall_ms: u64,
    before: &'a [u8],
    after: &'a [u8],
}

/// Splits an entry. Returns `None` if it does not have the usual layout.
fn strip(store: StoreId, entry: &Entry) -> Option<Stripped<'_>> {
    let (before, rest) = entry.bytes.split_at_checked(OMITTED_AT)?;
    let rest = rest.strip_prefix(id_fields(store, entry.lane, entry.seq).as_slice())?;
    let (prev, rest) = rest.split_first_chunk()?;
    let (wall_ms, after) = rest.strip_prefix(TIME_KEY)?.split_first_chunk()?;
    Some(Stripped {
        prev: *prev,
        wall_ms: u64::from_be_bytes(*wall_ms),
        before,
        after,
    })
}

/// Writes the run's header, then each entry's length and time, the entries, and their signatures. The lowest
/// bit of a length says whether the entry is stripped.
fn write_run(out: &mut Vec<u8>, store: StoreId, run: &[&Entry]) {
    let mut prev = strip(store, run[0]).map_or(EntryHash::GENESIS.0, |first| first.prev);
    out.extend(run[0].lane.0);
    out.extend(prev);
    write_number(out, run[0].seq);
    write_number(out, run.len() as u64);
    let mut bodies = Vec::new();
    let mut wall_ms = 0;
    for entry in run {
        match strip(store, entry).filter(|stripped| stripped.prev == prev) {
            Some(stripped) => {
                write_number(out, (stripped.after.len() as u64) << 1 | 1);
                write_number(out, stripped.wall_ms.wrapping_sub(wall_ms));
                wall_ms = stripped.wall_ms;
                bodies.extend_from_slice(stripped.before);
                bodies.extend_from_slice(stripped.after);
            }
            None => {
                write_number(out, (entry.bytes.len() as u64) << 1);
                bodies.extend_from_slice(&entry.bytes);
            }
        }
        prev = entry.hash().0;
    }
    out.extend(&prev[..CHECK_BYTES]);
    out.extend_from_slice(&bodies);
    let signatures = (0..)
        .zip(run)
        .filter_map(|(at, entry)| Some((at, entry.signature?)));
    write_number(out, signatures.clone().count() as u64);
    for (offset, signature) in signatures {
        write_number(out, offset);
        out.extend(signature.0);
    }
}

fn read_run(
    reader: &mut Reader<'_>,
    store: StoreId,
    out: &mut Vec<Entry>,
) -> Result<(), WireError> {
    let lane = LaneId(reader.array()?);
    let mut prev = reader.array::<32>()?;
    let from = reader.number()?;
    let count = reader.number()?;
    if count > (HQ_BATCH_ENTRIES_MAX - out.len()) as u64 {
        let reason = format!("it has more than {HQ_BATCH_ENTRIES_MAX} entries");
        return Err(unreadable(reason));
    }
    let mut sizes = Vec::new();
    let mut wall_ms = 0_u64;
    for _ in 0..count {
        let length = reader.number()?;
        let is_stripped = length & 1 == 1;
        if is_stripped {
            wall_ms = wall_ms.wrapping_add(reader.number()?);
        }
        sizes.push((length >> 1, is_stripped.then_some(wall_ms)));
    }
    let check = reader.array::<CHECK_BYTES>()?;
    let first = out.len();
    for (offset, (length, wall_ms)) in (0..).zip(sizes) {
        let seq = from.wrapping_add(offset);
        let bytes = match wall_ms {
            Some(wall_ms) => {
                let before = reader.array::<OMITTED_AT>()?;
                let ids = id_fields(store, lane, seq);
                let time = wall_ms.to_be_bytes();
                let after = reader.bytes(length)?;
                [&before[..], &ids, &prev, TIME_KEY, &time, after].concat()
            }
            None => reader.bytes(length)?.to_vec(),
        };
        prev = EntryHash::compute(&bytes).0;
        out.push(Entry {
            lane,
            seq,
            bytes,
            signature: None,
        });
    }
    for _ in 0..reader.number()? {
        let offset = usize::try_from(reader.number()?).map_err(|_| truncated())?;
        let entry = out[first..].get_mut(offset).ok_or_else(truncated)?;
        entry.signature = Some(LaneSignature(reader.array()?));
    }
    if prev[..CHECK_BYTES] != check {
        let reason = format!("the entries of lane {lane} do not match their hash");
        return Err(unreadable(reason));
    }
    Ok(())
}

/// Writes an unsigned LEB128 number.
fn write_number(out: &mut Vec<u8>, mut number: u64) {
    while number >= 0x80 {
        out.push(number as u8 | 0x80);
        number >>= 7;
    }
    out.push(number as u8);
}

struct Reader<'a>(&'a [u8]);

fn truncated() -> WireError {
    unreadable("its entries are truncated")
}

impl<'a> Reader<'a> {
    fn bytes(&mut self, length: u64) -> Result<&'a [u8], WireError> {
        let length = usize::try_from(length).map_err(|_| truncated())?;
        self.0.split_off(..length).ok_or_else(truncated)
    }

    fn array<const N: usize>(&mut self) -> Result<[u8; N], WireError> {
        let (bytes, rest) = self.0.split_first_chunk().ok_or_else(truncated)?;
        self.0 = rest;
        Ok(*bytes)
    }

    fn number(&mut self) -> Result<u64, WireError> {
        let mut number = 0;
        for shift in (0..u64::BITS).step_by(7) {
            let [byte] = self.array()?;
            number |= u64::from(byte & 0x7f) << shift;
            if byte < 0x80 {
                return Ok(number);
            }
        }
        Err(truncated())
    }
}
