//! The head of a journal, in the form that a Z report prints and a person types.
//!
//! A person with a lane's key can rewrite its journal and sign it again, but cannot change a printout.

use std::str::FromStr;

use crate::{Entry, EntryHash, Seq};

/// How much of the entry's hash is kept.
const HASH_BYTES: usize = 16;

/// Identifies an entry, and through the hash chain, everything that its lane wrote before it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, derive_more::Display)]
#[display("{}", self.lines().join("-"))]
pub struct JournalMark {
    pub lane_number: u32,
    pub seq: Seq,
    hash: [u8; HASH_BYTES],
}

#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error(
    "enter all three lines of the journal head on the Z report: the register's number, the entry's \
     number, and eight groups of four characters, as in 1-482-3f9a-0c11-77d2-b04e-91aa-5c38-e6f0-2d47"
)]
pub struct JournalMarkError;

impl JournalMark {
    pub fn new(lane_number: u32, entry: &Entry) -> JournalMark {
        let hash = entry.hash();
        JournalMark {
            lane_number,
            seq: entry.seq,
            hash: std::array::from_fn(|index| hash.0[index]),
        }
    }

    /// Returns whether `hash` is the hash of the marked entry.
    pub fn matches(&self, hash: EntryHash) -> bool {
        hash.0.starts_with(&self.hash)
    }

    /// Returns the mark as lines that fit on the narrowest receipt.
    pub fn lines(&self) -> [String; 3] {
        let groups = |bytes: &[u8]| Vec::from_iter(bytes.chunks(2).map(hex::encode)).join("-");
        let (first, second) = self.hash.split_at(HASH_BYTES / 2);
        let position = format!("{}-{}", self.lane_number, self.seq);
        [position, groups(first), groups(second)]
    }
}

impl FromStr for JournalMark {
    type Err = JournalMarkError;

    /// Accepts either case, and both hyphens and white space as separators.
    fn from_str(text: &str) -> Result<JournalMark, JournalMarkError> {
        let parse = || {
            let fields = text.split(|c: char| c == '-' || c.is_whitespace());
            let mut fields = fields.filter(|field| !field.is_empty());
            Some(JournalMark {
                lane_number: fields.next()?.parse().ok()?,
                seq: fields.next()?.parse().ok()?,
                hash: (hex::decode(String::from_iter(fields)).ok()?.try_into()).ok()?,
            })
        };
        parse().ok_or(JournalMarkError)
    }
}
