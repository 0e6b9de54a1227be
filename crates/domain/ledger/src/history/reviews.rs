//! The rules that compare an event with an earlier receipt, which may be sealed.
//!
//! The money and the returned quantities never wait: they are recorded without the earlier receipt. A *review*
//! needs its contents, in order to correct the buyer's purchase history or to raise an exception. If the receipt
//! is sealed, the review waits in the state until the leader reads the segment and proposes
//! [`crate::Proposal::Review`]. The result is the same as if the receipt had never been sealed.

use i18n::{Note, exception};
use model::{LaneId, Portion, Receipt, ReceiptId};
use money::Money;
use serde::{Deserialize, Serialize};

use crate::log::apply::{Rules, refused};
use crate::{Entry, ExceptionKind, Outcome, ReceiptRecord, Result, Seq, StoreView, Table};

/// The journal position of the entry that an exception names.
pub(crate) type Culprit = (LaneId, Seq);

/// `before` and `after` are the earlier receipt's record around the event.
#[derive(Serialize, Deserialize)]
pub(crate) enum Review {
    /// Units of a line were returned.
    Line {
        by: Culprit,
        line: u32,
        refund: Note,
        before: ReceiptRecord,
        after: ReceiptRecord,
    },
    /// A return drew on the receipt's funds.
    Funds {
        by: Culprit,
        before: Portion,
        after: ReceiptRecord,
    },
    /// Other stores refunded `minor` units of money.
    Elsewhere {
        minor: i64,
        before: ReceiptRecord,
        after: ReceiptRecord,
    },
    /// Another lane took over or recalled a stale copy of the sale that `lane` completed.
    Copied { by: Culprit, lane: LaneId },
}

impl StoreView<'_> {
    /// Returns up to `limit` sealed receipts for which reviews are waiting.
    pub fn receipts_to_review(&self, limit: usize) -> Result<Vec<ReceiptId>> {
        let rows = self.tables.scan(Table::Review, &[], limit)?;
        Ok(rows
            .iter()
            .map(|(key, _)| String::from_utf8_lossy(key).as_ref().into())
            .collect())
    }
}

impl Rules<'_> {
    /// Reviews the receipt `id` now, or later if it is sealed. A receipt that has not been applied yet is
    /// checked when it is.
    pub fn review(&mut self, id: &str, review: Review) -> Result<()> {
        let store = self.view();
        if let Some(sold) = store.sold_receipt(id, None)? {
            return self.run_review(&sold.receipt, review);
        }
        if !store.is_receipt_sealed(id)? {
            return Ok(());
        }

        let mut waiting: Vec<Review> = self.row_or_default(Table::Review, id.as_bytes())?;
        waiting.push(review);
        self.put_row(Table::Review, id.as_bytes(), &waiting)
    }

    /// Runs the reviews that wait for the receipt in `original`. Its contents are not verified, so a
    /// dishonest lane could hide an exception or change how a duplicate receipt is voided.
    pub fn review_sealed(&mut self, original: &Entry) -> Result<Outcome> {
        let Some(receipt) = original.receipt() else {
            return refused("This entry is not a receipt.");
        };

        let store = self.view();
        let id = receipt.id.clone();
        let is_in_segment = store.segment_of_receipt(&id)?.is_some_and(|segment| {
            segment.lane == original.lane
                && (segment.first_seq..segment.end.next_seq).contains(&original.seq)
        });
        let sold = match store.sold_receipt(&id, Some(*receipt))? {
            Some(sold) if is_in_segment => sold,
            _ => return refused("This receipt is not sealed."),
        };

        let waiting: Vec<Review> = self.row_or_default(Table::Review, id.as_bytes())?;
        self.remove_row(Table::Review, id.as_bytes())?;

        for review in waiting {
            if !failpoints::is("sealed-return-not-reviewed") {
                // A review that fails must not be proposed forever.
                self.isolate(|rules| rules.run_review(&sold.receipt, review))?;
            }
        }
        Ok(Outcome::Done)
    }

    fn run_review(&mut self, receipt: &Receipt, review: Review) -> Result<()> {
        match review {
            Review::Line {
                by,
                line,
                refund,
                before,
                after,
            } => {
                self.reverse_benefits(receipt, &before, &after)?;
                if after.over_returned_lines(receipt).contains(&line) {
                    self.report_over_return(by, receipt, &after, line, Some(refund))?;
                }
                Ok(())
            }
            Review::Funds { by, before, after } => {
                let earlier = ReceiptRecord {
                    taken: before,
                    ..after.clone()
                };
                self.release_returned(receipt, &earlier, &after)?;
                self.check_funding(by, receipt, &earlier.taken, &after)
            }
            Review::Elsewhere {
                minor,
                before,
                after,
            } => {
                self.reverse_benefits(receipt, &before, &after)?;

                let mut left = receipt.whole_portion();
                left.subtract(&after.taken);
                if left.lines.iter().any(|line| line.milli < 0)
                    || left.funds.iter().any(|(_, minor)| *minor < 0)
                {
                    let amount = Money::from_minor(minor, receipt.change.currency());
                    let message = exception::ReturnedInTwoStores {
                        receipt: &receipt.id,
                        amount,
                    }
                    .note();
                    self.mark_paid_back_twice(&receipt.id)?;
                    self.raise_for_store(ExceptionKind::ReturnedTwice, message)?;
                }
                Ok(())
            }
            Review::Copied { by, lane } => self.record_completion(by, lane, 0, receipt),
        }
    }
}
