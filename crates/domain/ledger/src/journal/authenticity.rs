//! Signed journals. A signature on one entry also covers every earlier entry, through the hash chain.
//!
//! A lane signs its entries when it sends them, so signing costs a scan nothing. Recipients keep the
//! signatures. They cannot sign for another lane, so each batch that they forward must end at a signed entry.
//! A *span* is a signed entry and the unsigned entries before it. Spans are short, so that such a batch stays
//! close to its size limit.
//!
//! The functions here accept several journals in one list, provided that each lane's entries are in order.

use std::collections::{BTreeMap, BTreeSet};

use model::{LaneId, StoreId};
use serde::{Deserialize, Serialize};

use crate::{Entry, EntryHash, Head, LaneSignature, LaneSigner, LaneVerifier, Seq};

/// The limits on a span that a lane signs. A span of one entry may have more bytes.
const SPAN_ENTRIES_MAX: usize = 200;
const SPAN_BYTES_MAX: usize = 64 * 1024;
/// How many entries are read in search of a signature.
const SEARCH_ENTRIES_MAX: usize = 1_000;

/// Returns the digest that a lane signs for its entry `seq`, which has this hash.
fn entry_digest(store: StoreId, lane: LaneId, seq: Seq, hash: EntryHash) -> [u8; 32] {
    let fields = [&store.0[..], &lane.0, &seq.to_be_bytes(), &hash.0].concat();
    blake3::derive_key("lanemesh journal entry", &fields)
}

/// The proof that a lane's key has written the journal that ends at `head`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct SignedHead {
    pub head: Head,
    /// The signature of the last entry.
    pub signature: LaneSignature,
}

impl SignedHead {
    pub fn sign(store: StoreId, lane: LaneId, head: Head, signer: &dyn LaneSigner) -> SignedHead {
        let signature = signer.sign(&head_digest(store, lane, head));
        SignedHead { head, signature }
    }

    pub fn is_signed_by(
        &self,
        store: StoreId,
        lane: LaneId,
        peer: &str,
        verifier: &dyn LaneVerifier,
    ) -> bool {
        verifier.verify(peer, &head_digest(store, lane, self.head), &self.signature)
    }
}

fn head_digest(store: StoreId, lane: LaneId, head: Head) -> [u8; 32] {
    entry_digest(store, lane, head.next_seq.saturating_sub(1), head.hash)
}

impl Entry {
    /// Returns whether this entry carries a valid signature by the lane with the peer id `peer`.
    pub fn is_signed_by(&self, store: StoreId, peer: &str, verifier: &dyn LaneVerifier) -> bool {
        self.signature.is_some_and(|signature| {
            let digest = entry_digest(store, self.lane, self.seq, self.hash());
            verifier.verify(peer, &digest, &signature)
        })
    }

    /// Returns the number and hash of the entry that this one follows.
    fn predecessor(&self) -> Option<(Seq, EntryHash)> {
        Some((self.seq.checked_sub(1)?, self.prev_hash()?))
    }
}

/// The size of a span, which is measured from its signed entry backward.
#[derive(Default)]
struct Span {
    entries: usize,
    bytes: usize,
}

impl Span {
    fn has_room_for(&self, entry: &Entry) -> bool {
        self.entries < SPAN_ENTRIES_MAX && self.bytes + entry.bytes.len() <= SPAN_BYTES_MAX
    }

    fn add(&mut self, entry: &Entry) {
        self.entries += 1;
        self.bytes += entry.bytes.len();
    }
}

/// Signs the last entry of `lane`, and as many earlier ones as are needed to cover all of them with short
/// spans.
pub fn sign_entries(store: StoreId, lane: LaneId, signer: &dyn LaneSigner, entries: &mut [Entry]) {
    let mut covered = None;
    let mut span = Span::default();
    for entry in entries.iter_mut().rev().filter(|entry| entry.lane == lane) {
        let hash = entry.hash();
        if covered != Some((entry.seq, hash)) || !span.has_room_for(entry) {
            entry.signature = Some(signer.sign(&entry_digest(store, lane, entry.seq, hash)));
            span = Span::default();
        }
        span.add(entry);
        debug_assert!(
            span.entries == 1 || span.bytes <= SPAN_BYTES_MAX,
            "only a span of one entry exceeds the size limit"
        );
        covered = entry.predecessor();
    }
}

/// Removes the signatures that a nearby later one makes redundant. Each lane's entries must be consecutive.
pub fn thin_signatures(entries: &mut [Entry]) {
    let mut spans: BTreeMap<LaneId, Span> = BTreeMap::new();
    for entry in entries.iter_mut().rev() {
        match spans.get_mut(&entry.lane) {
            Some(span) if entry.signature.is_none() || span.has_room_for(entry) => {
                entry.signature = None;
                span.add(entry);
            }
            _ if entry.signature.is_some() => {
                let mut span = Span::default();
                span.add(entry);
                spans.insert(entry.lane, span);
            }
            _ => {}
        }
    }
}

/// Removes and returns the entries that follow their lane's last signed entry.
pub fn take_unsigned_tails(entries: &mut Vec<Entry>) -> Vec<Entry> {
    let mut signed_lanes = BTreeSet::new();
    entries.reverse();
    let mut tails = Vec::from_iter(entries.extract_if(.., |entry| {
        if entry.signature.is_some() {
            signed_lanes.insert(entry.lane);
        }
        !signed_lanes.contains(&entry.lane)
    }));

    entries.reverse();
    tails.reverse();
    debug_assert!(
        tails.iter().all(|entry| entry.signature.is_none()),
        "every signed entry is kept"
    );
    tails
}

/// Cuts a page of one journal after its last signed entry. If it has none, extends it to the next one with
/// `read`, which returns the page that starts at a sequence number. Returns nothing if no signature follows.
pub fn end_at_signature<E>(
    mut page: Vec<Entry>,
    mut read: impl FnMut(Seq) -> Result<Vec<Entry>, E>,
) -> Result<Vec<Entry>, E> {
    if let Some(last) = page.iter().rposition(|entry| entry.signature.is_some()) {
        page.truncate(last + 1);
        return Ok(page);
    }

    let mut searched = 0;
    while let Some(next) = page.last().and_then(|last| last.seq.checked_add(1)) {
        let more = read(next)?;
        if more.is_empty() || searched >= SEARCH_ENTRIES_MAX {
            break;
        }

        searched += more.len();
        for entry in more {
            let is_signed = entry.signature.is_some();
            page.push(entry);
            if is_signed {
                return Ok(page);
            }
        }
    }

    Ok(Vec::new())
}

/// The result of [`authenticate_entries`].
#[derive(Debug, Default, PartialEq, Eq)]
pub struct AuthenticatedEntries {
    /// The entries that their lane wrote, in their original order. All of their signatures are valid.
    pub authentic: Vec<Entry>,
    /// The first entry of each lane that no valid signature covers.
    pub rejected: BTreeMap<LaneId, Entry>,
}

/// Separates the entries that a valid signature covers from the others. `is_valid` is called for each entry
/// that has a signature, and should call [`Entry::is_signed_by`].
pub fn authenticate_entries(
    entries: Vec<Entry>,
    mut is_valid: impl FnMut(&Entry) -> bool,
) -> AuthenticatedEntries {
    let mut result = AuthenticatedEntries::default();
    let mut covered: BTreeMap<LaneId, Option<(Seq, EntryHash)>> = BTreeMap::new();
    for mut entry in entries.into_iter().rev() {
        // A lane that forwards entries can damage a signature that they do not need. Keeping it would make
        // the recipient's own batches fail.
        if entry.signature.is_some() && !is_valid(&entry) {
            entry.signature = None;
        }

        let covered = covered.entry(entry.lane).or_default();
        if entry.signature.is_some() || *covered == Some((entry.seq, entry.hash())) {
            *covered = entry.predecessor();
            result.authentic.push(entry);
        } else {
            result.rejected.insert(entry.lane, entry);
        }
    }

    result.authentic.reverse();
    debug_assert!(
        result
            .authentic
            .last()
            .is_none_or(|last| last.signature.is_some()),
        "authentic entries end at a signature"
    );
    result
}
