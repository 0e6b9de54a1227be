//! Applies the receipts of a forked journal. [`CountedReceipts`] decides which of them count.
//!
//! A salvaged receipt moves money, balances and stock by the usual rules, which also report any overspending. It
//! is not indexed, because its number may belong to another sale, and it leaves its lane's open sale alone.
//!
//! Nothing else on the fork is posted, because only a receipt can be recognized if it arrives a second time. A manager
//! is told what to enter again.

use std::collections::{BTreeMap, BTreeSet};

use catalog::Reference;
use i18n::{Note, exception};
use model::{BusinessDay, Cart, DrawerEvent, Event, LocalTime, Receipt, ReceiptId, SaleEvent};
use money::Money;
use serde::Serialize;

use crate::journal::salvage::{Original, UNPROVEN};
use crate::log::apply::Rules;
use crate::state::store::{cloned_receipt_key, encode, salvaged_key};
use crate::{
    ChangeSource, CountedReceipts, Entry, EntryBody, ExceptionKind, Fact, Hlc, LaneKeys,
    ReceiptHash, Result, Settlement, Table,
};

/// The salvaged receipts with one number. Each lists the receipts of its own branch that it returns or voids. Those
/// returns are not recorded, because they would be charged to other sales with the same numbers.
type SalvagedReceipts = BTreeMap<ReceiptHash, BTreeSet<ReceiptId>>;

/// The facts of a fork that one exception covers.
#[derive(Serialize)]
enum Unposted {
    Entry(Hlc),
    Stock(BusinessDay),
    Edits(BusinessDay),
}

impl Rules<'_> {
    fn salvaged_receipts(&self, id: &str) -> Result<SalvagedReceipts> {
        self.row_or_default(Table::Meta, cloned_receipt_key(id))
    }

    /// Marks an entry as salvaged, and returns whether that is new.
    fn mark_salvaged(&mut self, entry: &Entry, salvaged: &Entry) -> Result<bool> {
        let key = salvaged_key(salvaged.hash());
        let is_new = !self.has_row(Table::Meta, &key)?;
        if is_new {
            self.put_row(Table::Meta, &key, &entry.lane)?;
        }
        Ok(is_new)
    }

    /// Returns whether the named lane wrote a salvaged entry. If so, admits that lane unless it is known already.
    fn accept_original(&mut self, original: &Original) -> Result<bool> {
        let (Some(verifier), Some(record)) = (self.verifier, self.store()?) else {
            return Ok(true);
        };
        let store = self.view();
        let keys = LaneKeys::of_lanes(record.store, &store.lanes()?);
        if !original.is_authentic(keys, verifier) {
            return Ok(false);
        }

        if store.lane(original.entry.lane)?.is_none()
            && let Some(certificate) = &original.proof.certificate
        {
            self.admit_certified(certificate)?;
        }
        Ok(true)
    }

    /// Applies `entry`, whose `fact` salvages `wrapped`.
    pub fn apply_salvaged(&mut self, entry: &Entry, wrapped: &Entry, fact: &Fact) -> Result<()> {
        let Some(original) = fact.unwrap_salvaged() else {
            return self.mark_salvaged(entry, wrapped).map(drop);
        };
        // A copy without a proof is not marked, because it would hide the one that has a proof.
        let counts = original.counts();
        if counts && !self.accept_original(&original)? {
            return self.quarantine(entry, UNPROVEN);
        }

        let Original {
            entry: original,
            body,
            ..
        } = original;
        let is_new = self.mark_salvaged(entry, &original)?;
        self.mark_salvaged(entry, wrapped)?;
        if !is_new {
            return Ok(());
        }

        let settlement = Settlement::by_rule(LocalTime::utc(entry.written_ms()), "salvaged");
        self.settle_matching(&settlement, |raised| {
            let place = raised.lane.zip(raised.seq);
            raised.kind == ExceptionKind::BrokenChain && place == Some(original.id())
        })?;

        if !counts {
            self.use_up_salvaged_ticket(&body)?;
            return self.report_unposted(entry, &body);
        }

        let Fact::Register { event, .. } = &body.fact else {
            return Ok(());
        };
        self.track_salvaged_cards(entry, &original, event)?;
        self.record_offer_limits(event)?;

        let Some(receipt) = body.receipt() else {
            return Ok(());
        };
        if let Some(reason) = self.foreign_currency_reason(&body.fact)? {
            return self.quarantine(entry, &reason);
        }

        let store = self.view();
        let hash = ReceiptHash::of(original.lane, receipt);
        let mut salvaged = self.salvaged_receipts(&receipt.id)?;
        let mut counted = CountedReceipts::default();
        counted.salvaged.extend(salvaged.keys().copied());
        if store.receipt_fingerprint(original.lane, &receipt.id)? == Some(hash.fingerprint()) {
            counted.journaled.insert(hash);
        }
        if !counted.admit_salvaged(hash) {
            return Ok(());
        }

        let lane = store.lane(original.lane)?.map_or_else(
            || original.lane.short(),
            |lane| format!("{} ({})", lane.number, lane.name),
        );
        let sold = exception::SoldOnCopy {
            receipt: &receipt.id,
            total: receipt.totals.total,
            lane,
        };
        self.raise_conflict(ExceptionKind::SoldOnClone, hash, entry.id(), sold.note())?;

        let unindexed = self.returned_on_same_branch(receipt)?;
        self.apply_returns(&original, receipt, &|id| !unindexed.contains(id))?;
        salvaged.insert(hash, unindexed);
        self.put_row(Table::Meta, cloned_receipt_key(&receipt.id), &salvaged)?;

        self.count_salvaged(&original, body.hlc, event, receipt)
    }

    /// Keeps a suspended sale that the other machine resumed from being resumed again. That machine's own tickets
    /// may have the numbers of other sales.
    fn use_up_salvaged_ticket(&mut self, body: &EntryBody) -> Result<()> {
        if let Fact::Register { event, .. } = &body.fact
            && let Event::Sale(SaleEvent::Resumed { ticket, open, .. }) = event
            && let Some(known) = self.view().suspended_record(ticket)?
            && let Some(known) = known.open
            && (known.id, &known.ticket_secret) == (open.id, &open.ticket_secret)
        {
            self.use_up_ticket(ticket, Some(known), body.lane)?;
        }
        Ok(())
    }

    /// Raises an exception for a salvaged fact that a manager has to enter again. One covers all of a day's changes to
    /// stock, and one all of its edits.
    fn report_unposted(&mut self, entry: &Entry, body: &EntryBody) -> Result<()> {
        let (cause, details) = match &body.fact {
            Fact::Register { event, .. } => match self.describe_unposted(body, event) {
                Some(found) => found,
                None => return Ok(()),
            },
            Fact::ChangeSet(set) if set.source == ChangeSource::Store => {
                let day = LocalTime::utc(body.hlc.wall_ms).business_day();
                (Unposted::Edits(day), exception::EDITED_ON_COPY.note())
            }
            _ => return Ok(()),
        };

        let cause = (body.lane, cause);
        let key = [b"unposted/".as_slice(), &encode(&cause)].concat();
        if self.has_row(Table::Meta, &key)? {
            return Ok(());
        }
        self.put_row(Table::Meta, &key, &true)?;

        let lane = self.lane_number(body.lane)?;
        let message = exception::UnpostedOnCopy { lane }
            .note()
            .followed_by(details);
        self.raise_conflict(ExceptionKind::UnpostedOnClone, cause, entry.id(), message)
    }

    /// Returns `None` for an event that leaves the store with the same cash, goods and invoices.
    fn describe_unposted(&self, body: &EntryBody, event: &Event) -> Option<(Unposted, Note)> {
        let paid = |cart: &Cart| {
            let zero = Money::zero(self.view().settings().currency);
            cart.amount_paid().unwrap_or(zero)
        };

        let details = match event {
            Event::Stock(event) => {
                let day = event.at().business_day();
                let details = exception::StockOnCopy { day }.note();
                return Some((Unposted::Stock(day), details));
            }
            Event::Drawer(DrawerEvent::CashMoved {
                from,
                to,
                amount,
                reason,
                ..
            }) => match (from, to) {
                _ if from.is_asset() && to.is_asset() => exception::MovedOnCopy { amount }.note(),
                _ if to.holds_cash() => exception::PaidInOnCopy { amount, reason }.note(),
                _ => exception::PaidOutOnCopy { amount, reason }.note(),
            },
            Event::Drawer(DrawerEvent::BalancesOpened { .. }) => exception::EDITED_ON_COPY.note(),
            Event::Customer(model::CustomerEvent::InvoiceIssued { invoice, .. }) => {
                exception::InvoiceOnCopy {
                    number: &invoice.number,
                    receipt: &invoice.receipt,
                }
                .note()
            }
            Event::Sale(SaleEvent::Suspended { ticket, open, .. }) => exception::HeldOnCopy {
                slip: ticket,
                amount: paid(open),
            }
            .note(),
            Event::Sale(SaleEvent::Resumed { ticket, open, .. }) => exception::RecalledOnCopy {
                slip: ticket,
                amount: paid(open),
            }
            .note(),
            _ => return None,
        };
        Some((Unposted::Entry(body.hlc), details))
    }

    fn count_salvaged(
        &mut self,
        original: &Entry,
        hlc: Hlc,
        event: &Event,
        receipt: &Receipt,
    ) -> Result<()> {
        self.deduct_salvaged_stock(original, hlc, receipt)?;
        self.post_event(original, event)?;
        self.settle_covered_overspends(receipt)?;
        self.record_purchase(original, receipt)?;
        self.track_offline_cards(original, receipt)?;
        self.record_single_uses(original, receipt)?;
        self.check_salvaged_offers(original, receipt)?;
        self.track_serials(original, receipt)?;
        self.record_unknown_codes(receipt)?;

        self.add_to_tally(original.lane, &receipt.day, event)?;
        self.report_late_receipts(original, &receipt.day)
    }

    /// Returns the salvaged receipts of the same lane that `receipt` returns or voids.
    fn returned_on_same_branch(&self, receipt: &Receipt) -> Result<BTreeSet<ReceiptId>> {
        let voided = receipt.detail.voids.iter().map(|voids| &voids.receipt);
        let mut found = BTreeSet::new();
        for id in receipt.portions_taken().into_keys().chain(voided) {
            let is_same_lane = id.split('-').next() == receipt.id.split('-').next();
            if is_same_lane && !self.salvaged_receipts(id)?.is_empty() {
                found.insert(id.clone());
            }
        }
        Ok(found)
    }

    /// If the receipt in `entry` was counted when it was salvaged, applies only the rest of its effects, and
    /// returns true.
    pub fn adopt_salvaged(&mut self, entry: &Entry, global: u64, body: &EntryBody) -> Result<bool> {
        let (Fact::Register { event, .. }, Some(receipt)) = (&body.fact, body.receipt()) else {
            return Ok(false);
        };
        let mut salvaged = self.salvaged_receipts(&receipt.id)?;
        let Some(unindexed) = salvaged.remove(&ReceiptHash::of(entry.lane, receipt)) else {
            return Ok(false);
        };

        let key = cloned_receipt_key(&receipt.id);
        self.put_or_remove_row(Table::Meta, &key, &salvaged, !salvaged.is_empty())?;

        self.index_receipt(entry, global, receipt)?;
        self.apply_returns(entry, receipt, &|id| unindexed.contains(id))?;
        self.track_business_day(entry.lane, event)?;
        self.track_open_sale(entry, global, event)?;
        Ok(true)
    }
}
