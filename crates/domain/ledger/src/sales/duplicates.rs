//! Handles duplicate receipts, which occur when two lanes complete the same sale after a takeover. The lane
//! that issued the duplicate voids it ([`sale::void_duplicate`]), unless a manager settles the exception
//! first. If that lane has left the store, the leader voids it.

use std::collections::BTreeMap;

use i18n::exception;
use model::{CardPayment, DuplicateReceipt, LaneId, Receipt, StrayCharge, Tender, TenderLocation};
use money::Money;

use crate::history::reviews::Culprit;
use crate::log::apply::Rules;
use crate::{Entry, ExceptionKind, Result, StoreView, Subject, Table};

fn key(lane: LaneId) -> Vec<u8> {
    [b"duplicates/".as_slice(), &lane.0].concat()
}

impl StoreView<'_> {
    /// Returns the duplicates that a lane still has to void, keyed by exception number.
    pub fn pending_duplicates(&self, lane: LaneId) -> Result<BTreeMap<u64, DuplicateReceipt>> {
        let all: BTreeMap<u64, DuplicateReceipt> = self.row_or_default(Table::Meta, key(lane))?;
        let mut waiting = BTreeMap::new();
        for (number, duplicate) in all {
            if self.is_exception_open(number)? {
                waiting.insert(number, duplicate);
            }
        }
        Ok(waiting)
    }

    /// Returns whether a duplicate's first receipt still has its items and its payments. Otherwise, voiding the duplicate
    /// would give the items away.
    pub fn is_first_receipt_intact(&self, duplicate: &DuplicateReceipt) -> Result<bool> {
        let record = self.receipt(&duplicate.first)?;
        let is_undone =
            record.is_some_and(|it| it.voided_by.is_some() || !it.returned_milli.is_empty());
        Ok(!is_undone && !self.was_left_unpaid(&duplicate.first)?)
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
}

fn is_same_tender(one: &Tender, other: &Tender) -> bool {
    match (one.card(), other.card()) {
        (Some(one), Some(other)) => one.approval.transaction == other.approval.transaction,
        _ => one == other,
    }
}

/// Returns how much of `tenders` has left the customer's hands, in minor units. A balance is spent only by a receipt.
pub(crate) fn handed_over_minor(tenders: &[Tender]) -> i64 {
    let moved = tenders
        .iter()
        .filter(|it| it.kind().properties().location != TenderLocation::Ledger);
    moved
        .map(|it| it.amount().minor())
        .fold(0, i64::saturating_add)
}

/// Removes a tender from a list and returns whether it was present.
fn remove_tender(tenders: &mut Vec<Tender>, tender: &Tender) -> bool {
    let place = tenders
        .iter()
        .position(|other| is_same_tender(other, tender));
    place.map(|place| tenders.remove(place)).is_some()
}

impl Rules<'_> {
    /// Raises an exception for a duplicate receipt. `inherited` lists the tenders that moved between the two
    /// lanes in the takeover.
    pub fn report_duplicate(
        &mut self,
        (lane, seq): Culprit,
        first: &Receipt,
        second: &Receipt,
        mut inherited: Vec<Tender>,
    ) -> Result<()> {
        let store = self.view();
        let mut tenders = first.tenders.iter().chain(&second.tenders);
        let has_card = tenders.any(|tender| tender.card().is_some());
        let mut earlier = first.tenders.clone();
        let first = first.id.clone();

        let twice = exception::FinishedTwice {
            first: &first,
            second: &second.id,
            total: second.totals.total,
        };
        let mut message = twice.note().followed_by(if second.is_void_or_return() {
            exception::DUPLICATE_STANDS.note()
        } else {
            let lane = self.lane_number(lane)?;
            exception::DuplicateToVoid { lane }.note()
        });

        // The customer must not also get credit for a charge that is being reversed.
        let mut strays = store.reported_strays(second.cart)?;
        strays.extend(store.reversed_charges(second.cart)?);

        let mut posted_twice = Vec::new();
        let mut is_paid_out_again = false;
        for (number, tender) in (1..).zip(&second.tenders) {
            // Card tenders need not be in `inherited`, because the terminal may have responded after the
            // takeover.
            let is_inherited = remove_tender(&mut inherited, tender);
            if (tender.card().is_some() || is_inherited) && remove_tender(&mut earlier, tender) {
                posted_twice.push(number);
                let amount = tender.amount();
                message = message.followed_by(if tender.card().is_some() && amount.is_negative() {
                    exception::RefundPostedTwice { amount: -amount }.note()
                } else {
                    exception::PostedTwice { amount }.note()
                });
            } else if is_inherited
                || tender
                    .card()
                    .is_some_and(|card| strays.contains(&card.approval.transaction))
            {
                // The other lane has handed it back, or it is being reversed.
                posted_twice.push(number);
            } else if tender.amount().is_negative() {
                is_paid_out_again = true;
                let amount = -tender.amount();
                message = message.followed_by(if has_card {
                    exception::MaybePaidOutAgain { amount }.note()
                } else {
                    exception::PaidOutAgain { amount }.note()
                });
            }
        }

        // The second lane has handed back the payments that moved with the sale and are only on the first receipt.
        inherited.retain(|tender| remove_tender(&mut earlier, tender));
        let amount = Money::from_minor(handed_over_minor(&inherited), second.change.currency());
        if amount.minor() > 0 {
            let receipt = &first;
            message = message.followed_by(exception::HandedBack { amount, receipt }.note());
        }

        let mut waiting = store.pending_duplicates(lane)?;
        self.claim_duplicate_charges(second)?;
        if is_paid_out_again {
            self.mark_paid_back_twice(second.cart)?;
        }

        let number = self.raise_about(
            ExceptionKind::FinishedTwice,
            Subject::of(second.cart),
            Some(lane),
            Some(seq),
            message,
        )?;
        let duplicate = DuplicateReceipt {
            receipt: second.id.clone(),
            first,
            posted_twice,
        };
        waiting.insert(number, duplicate);
        self.put_row(Table::Meta, key(lane), &waiting)
    }

    /// Updates the duplicate receipt's exception to say that the receipt was voided. The note lists any store
    /// credit issued by the void.
    pub fn record_duplicate_void(&mut self, entry: &Entry, void: &Receipt) -> Result<()> {
        for record in self.view().lanes()? {
            self.record_duplicate_void_of(entry, record.lane, void)?;
        }
        Ok(())
    }

    fn record_duplicate_void_of(
        &mut self,
        entry: &Entry,
        lane: LaneId,
        void: &Receipt,
    ) -> Result<()> {
        let mut waiting = self.view().pending_duplicates(lane)?;
        let voided = void.detail.voids.as_ref().map(|voids| &voids.receipt);
        let found = waiting.iter().find(|(_, one)| Some(&one.receipt) == voided);
        let Some((&number, duplicate)) = found else {
            return Ok(());
        };

        let is_extra = |card: &&CardPayment| {
            card.refund_of
                .as_ref()
                .is_some_and(|of| !duplicate.posted_twice.contains(&of.tender))
        };
        for card in void
            .tenders
            .iter()
            .filter_map(Tender::card)
            .filter(is_extra)
        {
            let card = CardPayment {
                refund_of: None,
                ..card.clone()
            };
            self.report_duplicate_charge(
                entry,
                &duplicate.receipt,
                StrayCharge {
                    cart: void.cart,
                    card,
                },
            )?;
        }

        waiting.remove(&number);
        self.put_row(Table::Meta, key(lane), &waiting)?;

        self.add_to_exception(
            number,
            exception::DuplicateVoided { receipt: &void.id }.note(),
        )?;
        for tender in &void.tenders {
            if let Some(note) = tender.issued_credit() {
                let credited = exception::Credited {
                    number: note.store_credit_label(),
                    amount: -tender.amount(),
                };
                self.add_to_exception(number, credited.note())?;
            }
        }
        Ok(())
    }
}
