//! Verifies one lane's hash chain over the entries in one database.

use ledger::{Entry, EntryError, Head, Seq, StoreId};

pub enum ChainFault {
    Missing {
        from: Seq,
        to: Seq,
    },
    /// An entry whose sequence number has already been seen.
    Repeated {
        seq: Seq,
    },
    Invalid(EntryError),
}

/// The progress of verifying a lane's hash chain.
#[derive(Default)]
pub struct Chain {
    pub head: Head,
    /// Whether the next entry need not link to the head's hash. This is true right after a fault, so that the
    /// same fault is not reported again for the following entry.
    is_unlinked: bool,
    /// Whether any fault has been found so far.
    pub is_broken: bool,
    pub last_signed: Option<Entry>,
}

impl Chain {
    /// Returns the sequence number of the last entry, or 0 if there is none.
    pub fn last_seq(&self) -> Seq {
        self.head.next_seq - 1
    }

    /// Checks the next entry. Returns any faults found, including a gap before the entry.
    pub fn verify_next(&mut self, store: StoreId, entry: &Entry) -> Vec<ChainFault> {
        let mut faults = Vec::new();
        let expected_seq = self.head.next_seq;
        if entry.seq < expected_seq {
            faults.push(ChainFault::Repeated { seq: entry.seq });
        } else {
            if entry.seq > expected_seq {
                faults.push(ChainFault::Missing {
                    from: expected_seq,
                    to: entry.seq - 1,
                });
                self.is_unlinked = true;
            }
            if entry.signature.is_some() {
                self.last_signed = Some(entry.clone());
            }
            let checked = self.check(store, entry);
            self.is_unlinked = checked.is_err();
            faults.extend(checked.err().map(ChainFault::Invalid));
            self.head = entry.head();
        }
        self.is_broken |= !faults.is_empty();
        faults
    }

    fn check(&self, store: StoreId, entry: &Entry) -> Result<(), EntryError> {
        let hash = if self.is_unlinked {
            match entry.decode() {
                Ok(body) => body.prev,
                // This release cannot decode the entry, so its link to the previous entry cannot be checked.
                // The next entry's link still verifies this entry's hash.
                Err(EntryError::UnsupportedVersion { .. }) => return Ok(()),
                Err(error) => return Err(error),
            }
        } else {
            self.head.hash
        };
        let before = Head {
            next_seq: entry.seq,
            hash,
        };
        entry.check_follows(store, &before).map(drop)
    }

    /// Skips the missing entries up to and including `to`, and returns them as a fault. Returns `None` if the
    /// chain is already past `to`.
    pub fn skip_missing(&mut self, to: Seq) -> Option<ChainFault> {
        let from = self.head.next_seq;
        if to < from {
            return None;
        }
        self.head.next_seq = to.saturating_add(1);
        self.is_unlinked = true;
        self.is_broken = true;
        Some(ChainFault::Missing { from, to })
    }

    /// Continues after a segment that is not available.
    pub fn skip_segment(&mut self, end: Head) {
        self.head = end;
        self.is_unlinked = false;
    }
}
