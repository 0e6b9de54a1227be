//! The list of sealed segments.
//!
//! Invariant: a lane's segments cover its journal without gaps from entry 1 to its sealed head, and
//! [`Table::Entry`] holds the rest of its applied entries.

use model::{BusinessDay, LaneId};
use serde::{Deserialize, Serialize};

use crate::log::apply::Rules;
use crate::state::store::decode;
use crate::{Head, LaneSignature, Result, Seq, StoreView, Table};

/// The state's record of consecutive entries of one lane that it no longer holds.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct SegmentRef {
    pub lane: LaneId,
    pub first_seq: Seq,
    /// The journal's head after the segment. Its hash covers every entry, so it is also the segment's address.
    pub end: Head,
    /// The lane's signature at the last entry.
    pub signature: Option<LaneSignature>,
    /// The timestamp of the last entry.
    pub last_ms: u64,
    /// The earliest and the latest business day of the receipts, if there are any.
    pub days: Option<(BusinessDay, BusinessDay)>,
    /// The lowest and the highest receipt number, without the lane's prefix.
    pub receipts: Option<(u64, u64)>,
    /// The global sequence numbers, as alternating lengths of gaps and runs.
    pub(crate) order: Vec<u64>,
}

impl SegmentRef {
    /// Returns the global sequence number of each entry, which gives the order in which the store applied them.
    pub fn globals(&self) -> Vec<u64> {
        let mut globals = Vec::new();
        let mut next = 0;
        for [gap, length] in self.order.as_chunks().0 {
            let first = next + gap;
            next = first + length;
            globals.extend(first..next);
        }
        globals
    }

    pub(crate) fn pack_order(globals: &[u64]) -> Vec<u64> {
        let mut order = Vec::new();
        let mut next = 0;
        for run in globals.chunk_by(|one, next| one + 1 == *next) {
            order.extend([run[0] - next, run.len() as u64]);
            next = run[0] + run.len() as u64;
        }
        order
    }
}

pub(crate) fn segment_key(lane: LaneId, last_seq: Seq) -> Vec<u8> {
    [&lane.0[..], &last_seq.to_be_bytes()].concat()
}

fn sealed_head_key(lane: LaneId) -> Vec<u8> {
    [b"sealed/".as_slice(), &lane.0].concat()
}

impl StoreView<'_> {
    /// Returns the end of a lane's sealed entries.
    pub fn sealed_head(&self, lane: LaneId) -> Result<Head> {
        self.row_or_default(Table::Meta, sealed_head_key(lane))
    }

    /// Returns the latest time at which any lane's sealed entries end.
    pub(crate) fn last_sealed_ms(&self) -> Result<u64> {
        self.lanes()?.iter().try_fold(0, |ms, record| {
            let seq = self.sealed_head(record.lane)?.next_seq - 1;
            let last = self.segments_from(record.lane, seq, 1)?.pop();
            Ok(last.map_or(ms, |last| ms.max(last.last_ms)))
        })
    }

    /// Returns up to `limit` of a lane's segments in order, starting with the one that holds the entry `from`.
    pub fn segments_from(&self, lane: LaneId, from: Seq, limit: usize) -> Result<Vec<SegmentRef>> {
        let rows = (self.tables).scan(Table::Segment, &segment_key(lane, from), limit)?;
        let own = rows.iter().take_while(|(key, _)| key.starts_with(&lane.0));
        own.map(|(_, value)| {
            let (first_seq, next_seq, hash, signature, last_ms, days, receipts, order) =
                decode(value)?;
            let end = Head { next_seq, hash };
            Ok(SegmentRef {
                lane,
                first_seq,
                end,
                signature,
                last_ms,
                days,
                receipts,
                order,
            })
        })
        .collect()
    }
}

impl Rules<'_> {
    pub fn add_segment(&mut self, segment: &SegmentRef) -> Result<()> {
        let SegmentRef {
            lane,
            first_seq,
            end,
            signature,
            last_ms,
            days,
            receipts,
            ref order,
        } = *segment;
        debug_assert!(first_seq < end.next_seq, "a segment is never empty");

        // These rows are kept forever, so they omit the field names.
        let value = (
            first_seq,
            end.next_seq,
            end.hash,
            signature,
            last_ms,
            days,
            receipts,
            order,
        );
        self.put_row(Table::Segment, segment_key(lane, end.next_seq - 1), &value)?;
        self.put_row(Table::Meta, sealed_head_key(lane), &end)
    }
}
