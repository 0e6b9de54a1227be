//! The rule that counts each receipt once, however many copies of it the journals hold.
//!
//! A receipt from the losing branch of a forked journal arrives inside [`crate::Fact::Salvaged`]. Several lanes may
//! salvage it, a later epoch may choose its branch after all, and both machines may finish the sale that was open
//! on the copied disk. All of these copies have the same [`ReceiptHash`]. The first one counts, for the lane that
//! printed it, so the store, head office, reports and `verify` get the same totals in any order.

use std::borrow::Cow;
use std::collections::BTreeSet;

use model::{LaneId, Receipt};
use serde::{Deserialize, Serialize};

use crate::state::store::encode;
use crate::{EntryBody, short_digest};

/// Identifies a sale and the value that it moved. It omits what differs when two machines finish one sale, such as
/// the time, the barcode and the change. If they took different payments, both receipts count.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct ReceiptHash(pub i64);

impl ReceiptHash {
    pub fn of(lane: LaneId, receipt: &Receipt) -> ReceiptHash {
        let opened_ms = receipt.opened_at.unix_ms;
        let sale = (lane, &receipt.id, receipt.cart, opened_ms, receipt.day);

        let lines = receipt.lines.iter();
        let lines = lines.map(|line| (&line.item, line.quantity.milli(), &line.detail.gift_card));
        let totals = &receipt.totals;
        let amounts = [totals.gross, totals.discount, totals.total];
        let goods = (Vec::from_iter(lines), amounts, &receipt.customer);

        let tenders = receipt.tenders.iter();
        let noncash = tenders.filter(|tender| !tender.is_cash());

        let sale = encode(&(sale, goods, Vec::from_iter(noncash)));
        ReceiptHash(short_digest(&sale).cast_signed())
    }

    /// Returns enough of the hash to tell apart two receipts with the same number.
    pub(crate) fn fingerprint(self) -> u32 {
        self.0 as u32
    }
}

impl EntryBody {
    /// Returns the receipt, if this entry completes a sale.
    pub fn receipt(&self) -> Option<&Receipt> {
        self.fact.receipt()
    }

    pub fn receipt_hash(&self) -> Option<ReceiptHash> {
        Some(ReceiptHash::of(self.lane, self.receipt()?))
    }

    /// Returns the original entry, if this one salvages a receipt. See [`crate::Entry::verified_body`].
    pub fn salvaged_sale(&self) -> Option<EntryBody> {
        let original = self.fact.salvaged_original()?.body;
        original.receipt().is_some().then_some(original)
    }
}

/// The receipts that have been counted. A caller that stores them loads those that its next entries may repeat.
#[derive(Debug, Default)]
pub struct CountedReceipts {
    /// The receipts in their own lanes' journals.
    pub journaled: BTreeSet<ReceiptHash>,
    pub salvaged: BTreeSet<ReceiptHash>,
}

impl CountedReceipts {
    /// Returns the entry that counts in place of `body`: the original for a salvaged receipt, nothing for another
    /// copy of a counted receipt, and otherwise `body` itself.
    pub fn admit<'a>(&mut self, body: &'a EntryBody) -> Option<Cow<'a, EntryBody>> {
        if let Some(original) = body.salvaged_sale() {
            let counts = self.admit_salvaged(original.receipt_hash()?);
            return counts.then_some(Cow::Owned(original));
        }

        if let Some(hash) = body.receipt_hash() {
            self.journaled.insert(hash);
            if self.salvaged.contains(&hash) {
                return None;
            }
        }
        Some(Cow::Borrowed(body))
    }

    /// Returns whether a salvaged receipt counts.
    pub fn admit_salvaged(&mut self, hash: ReceiptHash) -> bool {
        !self.journaled.contains(&hash) && self.salvaged.insert(hash)
    }
}
