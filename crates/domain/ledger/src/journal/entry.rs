//! Journal entries. Each journal has a single writer, is hash-chained, and is timestamped with a hybrid
//! logical clock.
//!
//! Entries are hashed, stored, replicated and uploaded as the exact bytes that their lane wrote. They are
//! never re-encoded.

use std::fmt;

use model::{Event, LaneId, StoreId, truncate_text};
use serde::{Deserialize, Serialize};

use crate::{CLUSTER_VERSION, Fact, LaneSignature};

/// The maximum size of an entry in bytes.
pub const ENTRY_BYTES_MAX: usize = 1024 * 1024;

/// The sequence number of an entry in its lane's journal, starting at 1.
pub type Seq = u64;

/// The BLAKE3 hash of an entry's bytes.
#[derive(
    Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize, derive_more::Display,
)]
#[display("{}", hex::encode(_0))]
pub struct EntryHash(#[serde(with = "serde_bytes")] pub [u8; 32]);

impl EntryHash {
    /// The value of the `prev` hash in a lane's first entry, which has no predecessor.
    pub const GENESIS: EntryHash = EntryHash([0; 32]);

    pub fn compute(bytes: &[u8]) -> EntryHash {
        EntryHash(*blake3::hash(bytes).as_bytes())
    }
}

impl fmt::Debug for EntryHash {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}", &self.to_string()[..12])
    }
}

/// A hybrid logical clock timestamp: wall-clock milliseconds plus a counter.
///
/// The counter orders events that happen in the same millisecond or while the wall clock is behind. After a
/// lane sees a peer's timestamp, everything it writes gets a later timestamp.
///
/// Source: Kulkarni et al., "Logical Physical Clocks", 2014.
#[derive(
    Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize,
)]
pub struct Hlc {
    pub wall_ms: u64,
    pub counter: u32,
}

impl Hlc {
    /// A peer's timestamp is ignored if it is more than this far ahead of this lane's wall clock. This
    /// prevents one lane with a wrong clock from pushing every lane's timestamps into the future.
    pub const AHEAD_MS_MAX: u64 = 10 * 60 * 1000;

    /// Returns the next timestamp, given the wall-clock time `wall_ms`. The result is never earlier than
    /// `self`.
    pub fn tick(self, wall_ms: u64) -> Hlc {
        let clocked = |wall_ms| Hlc {
            wall_ms,
            counter: 0,
        };
        match self.counter.checked_add(1) {
            _ if wall_ms > self.wall_ms => clocked(wall_ms),
            Some(counter) => Hlc { counter, ..self },
            // The counter overflowed, which only a forged timestamp from a peer can cause.
            None => clocked(self.wall_ms.saturating_add(1)),
        }
    }

    /// Returns the later of `self` and a peer's timestamp `seen`. Ignores `seen` if it is more than
    /// [`Hlc::AHEAD_MS_MAX`] ahead of `wall_ms`.
    pub fn merge(self, seen: Hlc, wall_ms: u64) -> Hlc {
        if seen.is_ahead_of(wall_ms) {
            self
        } else {
            self.max(seen)
        }
    }

    /// Returns whether this timestamp is too far ahead of `wall_ms` to be merged.
    pub fn is_ahead_of(self, wall_ms: u64) -> bool {
        self.wall_ms > wall_ms.saturating_add(Hlc::AHEAD_MS_MAX)
    }
}

/// The decoded contents of an entry.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct EntryBody {
    /// The cluster version that the lane knew when it wrote the entry. See [`CLUSTER_VERSION`].
    pub v: u16,
    pub store: StoreId,
    pub lane: LaneId,
    pub seq: Seq,
    /// The hash of the previous entry.
    pub prev: EntryHash,
    pub hlc: Hlc,
    pub fact: Fact,
}

/// An entry in stored form: its encoded bytes, plus the lane and sequence number so that it can be ordered
/// without decoding.
#[derive(Clone, Eq, Serialize, Deserialize)]
pub struct Entry {
    pub lane: LaneId,
    pub seq: Seq,
    #[serde(with = "serde_bytes")]
    pub bytes: Vec<u8>,
    /// The lane's signature of its journal up to this entry. Copies of a journal are signed at different
    /// entries, so this is not hashed, and comparisons ignore it. See [`crate::sign_entries`].
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub signature: Option<LaneSignature>,
}

impl PartialEq for Entry {
    fn eq(&self, other: &Entry) -> bool {
        self.id() == other.id() && self.bytes == other.bytes
    }
}

#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum EntryError {
    #[error("entry {lane:?}/{seq} cannot be read: {reason}")]
    Unreadable {
        lane: LaneId,
        seq: Seq,
        reason: String,
    },
    #[error("entry {lane:?}/{seq} is invalid: {reason}")]
    Invalid {
        lane: LaneId,
        seq: Seq,
        reason: String,
    },
    #[error("entry {lane:?}/{seq} has version {found}, which requires a later release")]
    UnsupportedVersion { lane: LaneId, seq: Seq, found: u16 },
    #[error("entry {lane:?}/{seq} breaks the hash chain: {reason}")]
    BrokenChain {
        lane: LaneId,
        seq: Seq,
        reason: String,
    },
}

/// The fields that precede an entry's fact. They can be read even if a later release wrote the entry.
#[derive(Deserialize)]
struct Header {
    v: u16,
    store: StoreId,
    lane: LaneId,
    seq: Seq,
    prev: EntryHash,
    hlc: Hlc,
}

/// The CBOR prefixes of maps with the six fields of a [`Header`], and the seven of an [`EntryBody`].
const HEADER_MAP: u8 = 0xa6;
const BODY_MAP: u8 = 0xa7;
const HEADER_BYTES_MAX: usize = 144;

impl Entry {
    /// The journal that holds this entry, and its position there.
    pub fn id(&self) -> (LaneId, Seq) {
        (self.lane, self.seq)
    }

    pub fn from_body(body: &EntryBody) -> Entry {
        let bytes = crate::state::store::encode(body);
        Entry {
            lane: body.lane,
            seq: body.seq,
            bytes,
            signature: None,
        }
    }

    pub fn hash(&self) -> EntryHash {
        EntryHash::compute(&self.bytes)
    }

    /// Returns the head of a chain that ends with this entry.
    pub fn head(&self) -> Head {
        Head {
            next_seq: self.seq.saturating_add(1),
            hash: self.hash(),
        }
    }

    fn unreadable_error(&self, error: impl fmt::Display) -> EntryError {
        EntryError::Unreadable {
            lane: self.lane,
            seq: self.seq,
            // A decoding error may quote any part of the entry.
            reason: truncate_text(&error.to_string()),
        }
    }

    /// Decodes and validates the entry. Fails if the entry is invalid or was written by a later release,
    /// although its hash chain can still be verified.
    pub fn body(&self) -> Result<EntryBody, EntryError> {
        let body = self.decode()?;
        match body.fact.validate() {
            Ok(()) => Ok(body),
            Err(invalid) => Err(EntryError::Invalid {
                lane: self.lane,
                seq: self.seq,
                reason: invalid.0,
            }),
        }
    }

    /// Like [`Entry::body`], but without validation. Never compute with the amounts in the result.
    pub fn decode(&self) -> Result<EntryBody, EntryError> {
        let read: Result<EntryBody, _> = cbor4ii::serde::from_slice(&self.bytes);
        let found = match &read {
            Ok(body) => body.v,
            Err(_) => self.header()?.v,
        };

        if found > CLUSTER_VERSION {
            return Err(EntryError::UnsupportedVersion {
                lane: self.lane,
                seq: self.seq,
                found,
            });
        }
        read.map_err(|e| self.unreadable_error(e))
    }

    /// Returns the register event in this entry, or `None` if it holds another kind of fact or cannot be
    /// read.
    pub fn event(&self) -> Option<Event> {
        match self.body().ok()?.fact {
            Fact::Register { event, .. } => Some(event),
            _ => None,
        }
    }

    /// Returns the receipt, if this entry completes a sale.
    pub fn receipt(&self) -> Option<Box<model::Receipt>> {
        self.event()?.into_receipt()
    }

    /// Decodes the header. The fact is parsed too only if the entry has an unusual layout.
    fn header(&self) -> Result<Header, EntryError> {
        if let Some(mut start @ [BODY_MAP, ..]) =
            self.bytes.first_chunk::<HEADER_BYTES_MAX>().copied()
        {
            start[0] = HEADER_MAP;
            if let Ok(header) = cbor4ii::serde::from_slice(&start) {
                return Ok(header);
            }
        }
        cbor4ii::serde::from_slice(&self.bytes).map_err(|e| self.unreadable_error(e))
    }

    pub(crate) fn prev_hash(&self) -> Option<EntryHash> {
        Some(self.header().ok()?.prev)
    }

    /// Returns the entry's hybrid logical clock timestamp. This also works for entries written by later
    /// releases.
    pub fn timestamp(&self) -> Result<Hlc, EntryError> {
        Ok(self.header()?.hlc)
    }

    /// Returns the wall-clock part of the timestamp, or 0 if it cannot be read.
    pub(crate) fn written_ms(&self) -> u64 {
        self.timestamp().unwrap_or_default().wall_ms
    }

    pub fn store_id(&self) -> Result<StoreId, EntryError> {
        Ok(self.header()?.store)
    }

    /// Verifies that this entry belongs to `store`, that its contents match its lane and sequence number, and
    /// that it continues the chain at `before`. Returns the new head.
    pub fn check_follows(&self, store: StoreId, before: &Head) -> Result<Head, EntryError> {
        let link = self.header()?;
        let broken = |reason: String| EntryError::BrokenChain {
            lane: self.lane,
            seq: self.seq,
            reason,
        };

        if link.store != store {
            return Err(broken(format!("it belongs to store {:?}", link.store)));
        }
        if (link.lane, link.seq) != self.id() {
            return Err(broken(format!(
                "its contents identify it as {:?}/{}",
                link.lane, link.seq
            )));
        }
        if self.seq != before.next_seq {
            return Err(broken(format!("expected entry {}", before.next_seq)));
        }
        if link.prev != before.hash && !failpoints::is("entries-not-linked") {
            return Err(broken("its previous hash does not match".to_owned()));
        }

        Ok(self.head())
    }
}

impl fmt::Debug for Entry {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:?}/{}", self.lane, self.seq)
    }
}

/// The end of a lane's hash chain: the next sequence number and the hash of the last entry.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Head {
    pub next_seq: Seq,
    pub hash: EntryHash,
}

impl Head {
    /// Returns the unsigned entry of version `v` that follows this head, and advances the head past it.
    pub fn append(&mut self, v: u16, store: StoreId, lane: LaneId, hlc: Hlc, fact: Fact) -> Entry {
        let entry = Entry::from_body(&EntryBody {
            v,
            store,
            lane,
            seq: self.next_seq,
            prev: self.hash,
            hlc,
            fact,
        });

        *self = entry.head();
        entry
    }
}

impl Default for Head {
    fn default() -> Head {
        Head {
            next_seq: 1,
            hash: EntryHash::GENESIS,
        }
    }
}
