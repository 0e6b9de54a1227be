//! Verifies one lane's hash chain over the entries in one database.

use ledger::{Entry, EntryError, EntryHash, Head, Seq, StoreId};

#[derive(Clone, Debug, PartialEq, Eq)]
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
pub struct Chain {
    store: StoreId,
    head: Head,
    /// Whether the next entry must link to the head's hash. This is false right after a fault, so that the
    /// same fault is not reported again for the following entry.
    linked: bool,
    intact: bool,
    last_signed: Option<Entry>,
}

impl Chain {
    pub fn new(store: StoreId) -> Chain {
        Chain {
            store,
            head: Head::default(),
            linked: true,
            intact: true,
            last_signed: None,
        }
    }

    pub fn head(&self) -> Head {
        self.head
    }

    /// Returns the sequence number of the last entry, or 0 if there is none.
    pub fn last_seq(&self) -> Seq {
        self.head.next_seq - 1
    }

    pub fn last_signed(&self) -> Option<&Entry> {
        self.last_signed.as_ref()
    }

    /// Whether no fault has been found so far.
    pub fn is_intact(&self) -> bool {
        self.intact
    }

    /// Checks the next entry. Returns any faults found, including a gap before the entry.
    pub fn verify_next(&mut self, entry: &Entry) -> Vec<ChainFault> {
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
                self.linked = false;
            }
            if entry.signature.is_some() {
                self.last_signed = Some(entry.clone());
            }
            let checked = self.check(entry);
            self.linked = checked.is_ok();
            faults.extend(checked.err().map(ChainFault::Invalid));
            self.head = entry.head();
        }
        self.intact &= faults.is_empty();
        faults
    }

    fn check(&self, entry: &Entry) -> Result<(), EntryError> {
        let hash = if self.linked {
            self.head.hash
        } else {
            match entry.decode() {
                Ok(body) => body.prev,
                // This release cannot decode the entry, so its link to the previous entry cannot be checked.
                // The next entry's link still verifies this entry's hash.
                Err(EntryError::UnsupportedVersion { .. }) => return Ok(()),
                Err(error) => return Err(error),
            }
        };
        let before = Head {
            next_seq: entry.seq,
            hash,
        };
        entry.check_follows(self.store, &before).map(|_| ())
    }

    /// Skips the missing entries up to and including `to`, and returns them as a fault. Returns `None` if the
    /// chain is already past `to`.
    pub fn skip_missing(&mut self, to: Seq) -> Option<ChainFault> {
        let from = self.head.next_seq;
        if to < from {
            return None;
        }
        self.head.next_seq = to.saturating_add(1);
        self.linked = false;
        self.intact = false;
        Some(ChainFault::Missing { from, to })
    }

    /// Continues after a segment that is not available.
    pub fn skip_segment(&mut self, end: Head) {
        self.head = end;
        self.linked = true;
    }

    /// Whether the chain ends at the given head.
    pub fn ends_at(&self, next_seq: Seq, hash: EntryHash) -> bool {
        self.head == Head { next_seq, hash }
    }
}
