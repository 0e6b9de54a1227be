//! Handles duplicate receipts, which occur when two lanes complete the same sale after a takeover.
//!
//! The lane that issued the second receipt voids one of the two ([`sale::void_duplicate`]), unless a manager settles the
//! exception first. If that lane has left the store, the leader does. [`Contest::kept_receipt`] decides which one remains.

use std::collections::BTreeMap;

use catalog::Reference;
use i18n::exception;
use model::{CartId, DuplicateReceipt, LaneId, Receipt, ReceiptId, Tender};
use money::Money;

use crate::log::apply::Rules;
use crate::sales::contest::{Contest, Void, net_tenders};
use crate::sales::finished::FinishedRecord;
use crate::sales::takeovers::Cause;
use crate::{Entry, ExceptionKind, Result, StoreView, Subject, Table};

/// A duplicate that `lane` has to void.
pub(crate) struct DueVoid {
    lane: LaneId,
    exception: u64,
    duplicate: DuplicateReceipt,
}

impl StoreView<'_> {
    /// Returns the duplicates that a lane still has to void, keyed by exception number.
    pub fn pending_duplicates(&self, lane: LaneId) -> Result<BTreeMap<u64, DuplicateReceipt>> {
        let mut waiting = BTreeMap::new();
        for cart in self.unsettled_contests()? {
            let due = self.due_voids(&self.contest(cart)?)?.into_iter();

            // Each void changes what the next one has to undo, so they are made in turn.
            let next = due.take(1).filter(|it| it.lane == lane);
            waiting.extend(next.map(|it| (it.exception, it.duplicate)));
        }
        Ok(waiting)
    }

    /// Returns the pending duplicates of the lanes that have left the store.
    pub fn orphaned_duplicates(&self) -> Result<BTreeMap<u64, DuplicateReceipt>> {
        let mut orphaned = BTreeMap::new();
        for record in self.lanes()? {
            if !record.is_member() {
                orphaned.extend(self.pending_duplicates(record.lane)?);
            }
        }
        Ok(orphaned)
    }

    pub(crate) fn due_voids(&self, contest: &Contest) -> Result<Vec<DueVoid>> {
        let mut due = Vec::new();
        for second in &contest.completions {
            // A return or a void of either receipt may be someone's own correction, and a second one would give the items away.
            if let Some(exception) = second.exception
                && self.is_exception_open(exception)?
                && let Some(duplicate) = contest.duplicate(second)
                && self.is_untouched(&duplicate.receipt)?
                && self.is_untouched(&duplicate.first)?
            {
                due.push(DueVoid {
                    lane: second.lane,
                    exception,
                    duplicate,
                });
            }
        }
        Ok(due)
    }

    fn is_untouched(&self, receipt: &str) -> Result<bool> {
        let record = self.receipt(receipt)?;
        Ok(record.is_none_or(|it| {
            let is_returned = !it.returned_milli.is_empty() || !it.taken.is_empty();
            it.voided_by.is_none() && it.corrections.is_empty() && !is_returned
        }))
    }

    /// Returns the receipt that has voided `receipt`, and its lane.
    fn void_of(&self, receipt: &str) -> Result<Option<(LaneId, Box<Receipt>)>> {
        let Some(void) = self.receipt(receipt)?.and_then(|it| it.voided_by) else {
            return Ok(None);
        };
        let Some(global) = self.receipt(&void)?.and_then(|it| it.entry) else {
            return Ok(None);
        };

        let entry: Option<Entry> = self.row(Table::Entry, global.to_be_bytes())?;
        Ok(entry.and_then(|entry| Some((entry.lane, entry.receipt()?))))
    }

    /// Checks whether `receipt` is a second receipt for a sale that was taken over. If so, returns the id of
    /// the first receipt and the tenders that moved with the sale.
    pub(crate) fn original_of_duplicate(
        &self,
        receipt: &Receipt,
    ) -> Result<Option<(ReceiptId, Vec<Tender>)>> {
        let Some(FinishedRecord::Receipt(first)) = self.finished_sale(receipt.cart)? else {
            return Ok(None);
        };

        // Without a takeover, it comes from a suspended sale that was resumed twice. A separate exception reports that.
        let takeovers = self.contest(receipt.cart)?.takeovers;
        if takeovers.is_empty() {
            return Ok(None);
        }

        let moved = takeovers.into_iter().flat_map(|it| it.tenders);
        Ok(Some((first, moved.collect())))
    }
}

impl Rules<'_> {
    /// Reports each new duplicate.
    pub(crate) fn track_duplicates(
        &mut self,
        cart: CartId,
        contest: &mut Contest,
        cause: Cause,
    ) -> Result<()> {
        for position in 1..contest.completions.len() {
            if contest.completions[position].exception.is_none() {
                let number = self.report_duplicate(cart, contest, position, cause)?;
                contest.completions[position].exception = Some(number);
            }
        }
        Ok(())
    }

    /// Records each new void of one of a sale's receipts.
    pub(crate) fn track_voids(&mut self, contest: &mut Contest) -> Result<()> {
        for position in 0..contest.completions.len() {
            let voided = &contest.completions[position];
            if voided.void.is_none()
                && let Some((lane, void)) = self.view().void_of(&voided.id)?
            {
                self.record_void(contest, position, lane, &void)?;
            }
        }
        Ok(())
    }

    fn report_duplicate(
        &mut self,
        cart: CartId,
        contest: &Contest,
        position: usize,
        cause: Cause,
    ) -> Result<u64> {
        let second = &contest.completions[position];
        let twice = exception::FinishedTwice {
            first: &contest.completions[0].id,
            second: &second.id,
            total: Money::from_minor(second.total_minor, self.view().settings().currency),
        };

        let next = if second.is_voidable {
            let lane = self.lane_number(second.lane)?;
            exception::DuplicateToVoid { lane }.note()
        } else {
            exception::DUPLICATE_STANDS.note()
        };

        let (lane, seq) = cause.by;
        self.raise_about(
            ExceptionKind::FinishedTwice,
            Subject::of(cart),
            Some(lane),
            Some(seq),
            twice.note().followed_by(next),
        )
    }

    /// Records that `lane` has voided the receipt at `position`, and tells the manager of any store credit that it issued.
    fn record_void(
        &mut self,
        contest: &mut Contest,
        position: usize,
        lane: LaneId,
        void: &Receipt,
    ) -> Result<()> {
        // That lane has a terminal, or its void would not list the cards.
        for card in void.tenders.iter().filter_map(Tender::card) {
            if let Some(charge) = contest.charge_mut(&card.approval.transaction) {
                charge.lane = lane;
            }
        }

        let voided = &mut contest.completions[position];
        voided.void = Some(Void {
            tenders: net_tenders(void),
            is_by_hand: !void.voids_duplicate(),
        });

        let done = exception::DuplicateVoided {
            duplicate: &voided.id,
            receipt: &void.id,
        };
        let mut message = done.note();
        for tender in &void.tenders {
            if let Some(note) = tender.issued_credit() {
                let credited = exception::Credited {
                    number: note.store_credit_label(),
                    amount: -tender.amount(),
                };
                message = message.followed_by(credited.note());
            }
        }

        let mut later = contest.completions[position..].iter();
        match later.find_map(|it| it.exception) {
            Some(number) => self.add_to_exception(number, message),
            None => Ok(()),
        }
    }
}
