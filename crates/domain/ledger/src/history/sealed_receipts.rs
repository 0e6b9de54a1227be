//! The indexes that lead from a receipt number or a business day to a segment. They have a few rows for each
//! segment, and only a 32-bit fingerprint for each receipt.

use std::collections::BTreeMap;

use model::{BusinessDay, LaneId, Receipt, ReceiptId};

use crate::history::segments::segment_key;
use crate::log::apply::Rules;
use crate::sales::receipt_list::day_prefix;
use crate::state::store::decode;
use crate::{Entry, ReceiptHash, Result, SegmentRef, Seq, StoreView, Table};

/// Splits a receipt id into the lane's number and the receipt's.
pub(crate) fn parse_receipt_id(id: &str) -> Option<(u32, u64)> {
    let (lane, number) = id.split_once('-')?;
    let parts = (lane.parse().ok()?, number.parse().ok()?);
    (receipt_id(parts).as_str() == id).then_some(parts)
}

pub(crate) fn receipt_id((lane, number): (u32, u64)) -> ReceiptId {
    format!("{lane}-{number:06}").into()
}

fn number_key(lane: u32, number: u64) -> Vec<u8> {
    [&lane.to_be_bytes()[..], &number.to_be_bytes()].concat()
}

/// Returns the receipts in `entries` with their positions.
pub fn receipts_in(entries: &[Entry]) -> Vec<(usize, Receipt)> {
    entries
        .iter()
        .enumerate()
        .filter_map(|(at, entry)| Some((at, *entry.receipt()?)))
        .collect()
}

/// The receipts of one business day in one segment.
#[derive(Clone, Debug)]
pub struct SealedDayPart {
    pub day: BusinessDay,
    /// The times at which the oldest and the newest receipt were priced.
    pub oldest_ms: u64,
    pub newest_ms: u64,
    pub segment: SegmentRef,
}

impl SealedDayPart {
    fn key(&self) -> Vec<u8> {
        let segment = segment_key(self.segment.lane, self.segment.first_seq);
        [
            &day_prefix(&self.day)[..],
            &(!self.newest_ms).to_be_bytes(),
            &segment,
        ]
        .concat()
    }
}

impl StoreView<'_> {
    /// Returns the lane and the first entry of a sealed receipt's segment, and the receipt's fingerprint.
    fn find_sealed(&self, id: &str) -> Result<Option<(LaneId, Seq, u32)>> {
        let Some((prefix, number)) = parse_receipt_id(id) else {
            return Ok(None);
        };

        let found = self
            .tables
            .scan(Table::SealedNumbers, &number_key(prefix, number), 1)?
            .pop();
        let Some((_, value)) = found.filter(|(key, _)| key.starts_with(&prefix.to_be_bytes()))
        else {
            return Ok(None);
        };

        let (first, lane, seq, fingerprints): (u64, LaneId, Seq, Vec<u32>) = decode(&value)?;
        let at = number.checked_sub(first);
        let fingerprint = at.and_then(|at| fingerprints.get(at as usize));
        Ok(fingerprint.map(|fingerprint| (lane, seq, *fingerprint)))
    }

    /// Returns the segment that holds a receipt, if it is sealed.
    pub fn segment_of_receipt(&self, id: &str) -> Result<Option<SegmentRef>> {
        let Some((lane, seq, _)) = self.find_sealed(id)? else {
            return Ok(None);
        };
        Ok(self.segments_from(lane, seq, 1)?.pop())
    }

    /// Returns the fingerprint of the receipt that `lane` journaled under this number, sealed or not.
    pub(crate) fn receipt_fingerprint(&self, lane: LaneId, id: &str) -> Result<Option<u32>> {
        if let Some(global) = self.receipt(id)?.and_then(|record| record.entry) {
            let receipt = self.receipt_in_entry(global)?;
            return Ok(receipt.map(|receipt| ReceiptHash::of(lane, &receipt).fingerprint()));
        }
        Ok(self.find_sealed(id)?.map(|(.., fingerprint)| fingerprint))
    }

    pub(crate) fn is_receipt_sealed(&self, id: &str) -> Result<bool> {
        Ok(self.segment_of_receipt(id)?.is_some())
    }

    /// Returns the part that follows `after`, ordered by day and newest receipt, latest first. Without `after`,
    /// returns the first part that is not later than the day `until`.
    pub fn next_sealed_part(
        &self,
        until: Option<&BusinessDay>,
        after: Option<&SealedDayPart>,
    ) -> Result<Option<SealedDayPart>> {
        let from = after.map(|after| [after.key(), vec![0]].concat());
        let from = from.or(until.map(day_prefix)).unwrap_or_default();
        let found = self.values_from(Table::SealedDay, &from, 1)?.pop();
        let Some((day, oldest_ms, newest_ms, lane, seq)) = found else {
            return Ok(None);
        };

        let segment = self.segments_from(lane, seq, 1)?.pop();
        Ok(segment.map(|segment| SealedDayPart {
            day,
            oldest_ms,
            newest_ms,
            segment,
        }))
    }
}

impl Rules<'_> {
    /// Indexes a new segment's receipts, which are given by number. `prefix` is their lane's number.
    pub fn index_sealed_receipts(
        &mut self,
        segment: &SegmentRef,
        prefix: u32,
        receipts: &BTreeMap<u64, Receipt>,
    ) -> Result<()> {
        let lane = segment.lane;
        let seq = segment.first_seq;

        let numbers = Vec::from_iter(receipts.keys().copied());
        for run in numbers.chunk_by(|one, next| one + 1 == *next) {
            let key = number_key(prefix, run[run.len() - 1]);
            let hashes = run.iter().map(|it| ReceiptHash::of(lane, &receipts[it]));
            let fingerprints = Vec::from_iter(hashes.map(ReceiptHash::fingerprint));
            self.put_row(
                Table::SealedNumbers,
                &key,
                &(run[0], lane, seq, fingerprints),
            )?;
        }

        let mut days = BTreeMap::new();
        for receipt in receipts.values() {
            let ms = receipt.priced_at.unix_ms;
            let (oldest, newest) = days.entry(receipt.day).or_insert((ms, ms));
            *oldest = ms.min(*oldest);
            *newest = ms.max(*newest);
        }

        for (day, (oldest_ms, newest_ms)) in days {
            let part = SealedDayPart {
                day,
                oldest_ms,
                newest_ms,
                segment: segment.clone(),
            };
            self.put_row(
                Table::SealedDay,
                part.key(),
                &(day, oldest_ms, newest_ms, lane, seq),
            )?;
        }
        Ok(())
    }
}
