//! Sealing: removes old entries from the state, together with the rows that only point to them.
//!
//! A seal changes no balance, total or right to a refund, so it is safe at any time, and a new epoch may seal
//! differently. Age only decides when it is worthwhile. No rule ever reads a segment. See [`crate::history::reviews`]
//! for the rules that need a sealed receipt.

use std::collections::{BTreeMap, btree_map};

use catalog::Reference;
use itertools::Itertools;
use model::{LaneId, Receipt};

use crate::history::sealed_receipts::{parse_receipt_id, receipts_in};
use crate::log::apply::{Rules, refused};
use crate::{Entry, Head, Outcome, Proposal, ReceiptRecord, Result, SegmentRef, StoreView, Table};

/// The limits on a segment. They also bound the time for which a seal holds up the log.
const SEGMENT_ENTRIES_MAX: usize = 1_000;
const SEGMENT_BYTES_MAX: usize = 2_500_000;
const PAGE_ENTRIES: usize = 64;
/// The search for a seal ends after this many entries that are too young, or this many that are due.
const YOUNG_ENTRIES_MAX: usize = 64;
const DUE_ENTRIES_MAX: usize = 16_000;
/// An entry that is this far in the future was written with a wrong clock. It must not hold up its journal.
const AHEAD_MS_MAX: u64 = 2 * 24 * 60 * 60 * 1000;

/// The entries of one lane that could form its next segment.
#[derive(Default)]
struct Candidate {
    globals: Vec<u64>,
    bytes: usize,
    /// The number of entries up to the last signed one, and the head after it. Peers can forward a segment
    /// only if it ends at a signature.
    signed: Option<(usize, Head)>,
    /// The global sequence number from which the lane's entries stay.
    kept_from: u64,
}

impl Candidate {
    /// Adds an entry, or returns false if the segment is full.
    fn push(&mut self, global: u64, entry: &Entry) -> bool {
        self.bytes += entry.bytes.len();
        if self.globals.len() == SEGMENT_ENTRIES_MAX || self.bytes > SEGMENT_BYTES_MAX {
            self.kept_from = global;
            return false;
        }
        debug_assert!(
            self.globals.len() < SEGMENT_ENTRIES_MAX,
            "a segment stays within its limit"
        );
        self.globals.push(global);
        if entry.signature.is_some() {
            self.signed = Some((self.globals.len(), entry.head()));
        }
        true
    }

    fn to_proposal(&self, lane: LaneId) -> Option<Proposal> {
        let (count, end) = self.signed?;
        let globals = self.globals[..count].to_vec();
        Some(Proposal::Seal { lane, end, globals })
    }
}

impl Proposal {
    /// Returns the lane and its new sealed head, if this is a seal.
    pub fn sealed_end(&self) -> Option<(LaneId, Head)> {
        match self {
            Proposal::Seal { lane, end, .. } => Some((*lane, *end)),
            _ => None,
        }
    }
}

impl StoreView<'_> {
    /// Returns the next seal of entries that are older than the setting `working_days`, whether or not their
    /// day was closed. `day_ms` is the length of a day.
    pub fn next_seal(&self, now_ms: u64, day_ms: u64) -> Result<Option<Proposal>> {
        // The cutoff moves a whole day at a time. Otherwise, every check would seal a tiny segment.
        let days = u64::from(self.settings().working_days.max(1));
        let cutoff_ms = (now_ms / day_ms.max(1)).saturating_sub(days) * day_ms;
        let young_ms = cutoff_ms..now_ms.saturating_add(AHEAD_MS_MAX);

        let mut lanes = BTreeMap::new();
        let mut after = 0;
        let mut young = 0;
        let mut due = 0;

        while young < YOUNG_ENTRIES_MAX && due < DUE_ENTRIES_MAX {
            let page = self.entries_after(after, PAGE_ENTRIES)?;
            let Some((last, _)) = page.last() else { break };
            after = *last;

            for (global, entry) in page {
                let candidate = match lanes.entry(entry.lane) {
                    btree_map::Entry::Occupied(known) => known.into_mut(),
                    btree_map::Entry::Vacant(new) => new.insert(self.new_candidate(entry.lane)?),
                };

                if young_ms.contains(&entry.written_ms()) {
                    young += 1;
                    candidate.kept_from = candidate.kept_from.min(global);
                } else if global < candidate.kept_from {
                    due += 1;
                    if !candidate.push(global, &entry) && candidate.signed.is_some() {
                        return Ok(candidate.to_proposal(entry.lane));
                    }
                }
            }
        }

        let longest = lanes
            .iter()
            .max_by_key(|(_, one)| one.signed.map(|(count, _)| count));
        Ok(longest.and_then(|(lane, candidate)| candidate.to_proposal(*lane)))
    }

    /// A takeover needs the entries of an open sale, so they stay.
    fn new_candidate(&self, lane: LaneId) -> Result<Candidate> {
        let open = self
            .open_sale_record(lane)?
            .and_then(|open| open.entries().first().copied());
        Ok(Candidate {
            kept_from: open.unwrap_or(u64::MAX),
            ..Candidate::default()
        })
    }

    /// Returns the entries of a proposed segment, or `None` if they cannot be the lane's next one.
    fn entries_to_seal(
        &self,
        lane: LaneId,
        end: Head,
        globals: &[u64],
    ) -> Result<Option<Vec<Entry>>> {
        let mut candidate = self.new_candidate(lane)?;
        let mut entries = Vec::new();
        for (seq, &global) in (self.sealed_head(lane)?.next_seq..).zip(globals) {
            let entry: Option<Entry> = self.row(Table::Entry, global.to_be_bytes())?;
            match entry.filter(|entry| entry.id() == (lane, seq)) {
                Some(entry) if global < candidate.kept_from && candidate.push(global, &entry) => {
                    entries.push(entry)
                }
                _ => return Ok(None),
            }
        }

        Ok((candidate.signed == Some((entries.len(), end))).then_some(entries))
    }
}

impl Rules<'_> {
    pub fn seal(&mut self, lane: LaneId, end: Head, globals: &[u64]) -> Result<Outcome> {
        let store = self.view();
        let entries = store.entries_to_seal(lane, end, globals)?;
        let record = store.lane(lane)?;
        let Some((entries, record)) = entries.zip(record) else {
            return refused("These entries cannot be sealed, or have been sealed already.");
        };
        debug_assert_eq!(
            entries.len(),
            globals.len(),
            "a seal removes only the entries that it checked"
        );

        let mut sealed = BTreeMap::new();
        for (at, receipt) in receipts_in(&entries) {
            let global = globals[at];
            self.unlist_receipt(&receipt, global)?;
            self.unindex_purchase(&receipt, global)?;

            // A quarantined receipt stays out of the indexes, and so does one with a peer's number.
            if self.shrink_record(&receipt, global)?
                && let Some((prefix, number)) = parse_receipt_id(&receipt.id)
                && prefix == record.number
                && !self.view().is_receipt_sealed(&receipt.id)?
            {
                self.add_sealed_purchase(&receipt, prefix, number)?;
                self.pack_finished_sale(&receipt, prefix, number)?;
                sealed.insert(number, receipt);
            }
        }

        let segment = SegmentRef {
            lane,
            first_seq: entries[0].seq,
            end,
            signature: entries.last().and_then(|last| last.signature),
            last_ms: entries.last().map_or(0, Entry::written_ms),
            days: sealed
                .values()
                .map(|receipt| receipt.day)
                .minmax()
                .into_option(),
            receipts: sealed.keys().copied().minmax().into_option(),
            order: SegmentRef::pack_order(globals),
        };
        debug_assert!(segment.signature.is_some(), "a segment ends at a signature");

        for global in globals {
            self.remove_row(Table::Entry, global.to_be_bytes())?;
        }
        self.add_segment(&segment)?;
        self.index_sealed_receipts(&segment, record.number, &sealed)?;

        self.prune_stock_history(entries[0].written_ms().min(segment.last_ms))?;
        Ok(Outcome::Done)
    }

    /// Reduces a receipt's record to whatever its segment does not hold. Returns false if the store does not
    /// know the receipt from the entry `global`.
    fn shrink_record(&mut self, receipt: &Receipt, global: u64) -> Result<bool> {
        let mut record = self.receipt_record(&receipt.id)?;
        if record.entry.take() != Some(global) {
            return Ok(false);
        }
        let is_needed =
            record != ReceiptRecord::default() && !failpoints::is("seal-forgets-returns");
        self.put_or_remove_row(Table::Receipt, receipt.id.as_bytes(), &record, is_needed)?;
        Ok(true)
    }
}
