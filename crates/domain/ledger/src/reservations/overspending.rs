//! Detects resources that were spent beyond their supply. This can happen only if a sale accepted the risk of
//! spending without a share, if a share was written off, or if a disk was copied.
//!
//! An offline lane may have spent value that a reachable peer had just added. Overspending is therefore
//! reported only after the store has applied every entry that the lane had seen.
//!
//! The same holds for lanes that a manager continued without. They may have kept granting in their old epoch, and
//! their journals arrive in any order when they return, so a report also waits until none of them is missing.
//! A lane that merely did not open may stay off for weeks, so a report waits for it only until the others close.

use std::collections::{BTreeMap, BTreeSet};

use i18n::{Note, exception};
use model::{
    CartEvent, Event, LaneId, LimitedResource, Posting, Receipt, ReceiptCode, ReceiptId,
    Reservation,
};
use money::Money;
use serde::{Deserialize, Serialize};

use crate::exceptions::with_amount_at_stake;
use crate::log::apply::Rules;
use crate::reservations::escrow::resource_key;
use crate::{
    AppliedOrder, Entry, EpochCause, ExceptionKind, Head, Result, Seq, Settlement, StoreView,
    Subject, Table,
};

const SUSPECTED_OVERSPENDS: &[u8] = b"suspicions";

#[derive(Serialize, Deserialize)]
struct SuspectedOverspend {
    resource: LimitedResource,
    seen: Vec<(LaneId, Seq)>,
    entry: (LaneId, Seq),
    kind: ExceptionKind,
    message: Note,
}

/// The highest limits under which any sale has reserved a promotion, indexed by whether the limit is per day and
/// whether it is per customer.
type OfferLimits = [[Option<u32>; 2]; 2];

fn offer_limits_key(promotion: &str) -> Vec<u8> {
    [b"offer-limits/", promotion.as_bytes()].concat()
}

fn subject_of(resource: &LimitedResource) -> Subject {
    Subject::of(resource_key(resource))
}

/// The sales state of one serial-numbered unit.
#[derive(Default, Serialize, Deserialize)]
pub(crate) struct SerialRecord {
    /// Sales minus returns.
    pub sold: i64,
    /// The last receipt that sold it.
    receipt: ReceiptId,
    /// Whether the unit was returned against `receipt`.
    is_refunded: bool,
}

impl StoreView<'_> {
    /// Returns the key of a unit's record. It stays under the id with which the unit was first sold or returned.
    fn serial_key(&self, unit: &LimitedResource) -> Result<Vec<u8>> {
        if let LimitedResource::Serial { item, serial } = unit {
            for item in self.with_former_ids(&self.current_id(item))? {
                let serial = serial.clone();
                let key = resource_key(&LimitedResource::Serial { item, serial });
                if self.has_row(Table::Serial, &key)? {
                    return Ok(key);
                }
            }
        }
        Ok(resource_key(unit))
    }

    pub(crate) fn serial_record(&self, resource: &LimitedResource) -> Result<SerialRecord> {
        self.row_or_default(Table::Serial, self.serial_key(resource)?)
    }

    pub(crate) fn is_serial_returned(
        &self,
        unit: &LimitedResource,
        receipt: Option<&str>,
    ) -> Result<bool> {
        let known: Option<SerialRecord> = self.row(Table::Serial, self.serial_key(unit)?)?;
        // If the unit was resold and has not been returned since, it can be returned only with the latest
        // receipt.
        let is_resold = |unit: &SerialRecord| {
            unit.sold == 1
                && !unit.is_refunded
                && receipt.is_some_and(|receipt| unit.receipt != receipt)
        };
        Ok(known.is_some_and(|unit| unit.sold <= 0 || is_resold(&unit)))
    }

    /// Returns the subjects of the suspected overspends, and of the exceptions caused by the entries in `order`.
    pub(crate) fn reported_subjects(&self, order: &AppliedOrder) -> Result<BTreeSet<Subject>> {
        let suspected: Vec<SuspectedOverspend> =
            self.row_or_default(Table::Meta, SUSPECTED_OVERSPENDS)?;
        let mut subjects = BTreeSet::from_iter(suspected.iter().map(|it| subject_of(&it.resource)));

        for record in self.exception_list()? {
            if record
                .cause
                .is_some_and(|(lane, seq)| order.reaches_back_to(lane, seq))
            {
                subjects.insert(record.subject);
            }
        }
        Ok(subjects)
    }

    pub(crate) fn has_suspected_overspends(&self) -> Result<bool> {
        self.has_row(Table::Meta, SUSPECTED_OVERSPENDS)
    }

    fn has_entries_beyond(&self, heads: &BTreeMap<LaneId, Head>) -> Result<bool> {
        let end = |lane| heads.get(&lane).copied().unwrap_or_default().next_seq;
        Ok((self.lanes()?.iter()).any(|record| record.head.next_seq > end(record.lane)))
    }

    /// Returns whether the store has applied every entry that could have added the value that a sale spent.
    /// Its own lane counts too if it is missing, because it may have refunded the sale before the others spent.
    fn can_judge(&self, seen: &[(LaneId, Seq)]) -> Result<bool> {
        for (lane, next_seq) in seen {
            if self
                .lane(*lane)?
                .is_some_and(|lane| lane.is_member() && lane.head.next_seq < *next_seq)
            {
                return Ok(false);
            }
        }
        Ok(self.missing_lanes()?.is_empty() || self.has_closed_provisionally()?)
    }
}

impl Rules<'_> {
    /// Records that `receipt` used a resource, and returns a sentence that names the receipt which did so before.
    ///
    /// The receipt that the store applies last is not always the wrong one, so an exception names both.
    pub fn record_use(
        &mut self,
        resource: &LimitedResource,
        receipt: &ReceiptId,
    ) -> Result<Option<Note>> {
        let key = [b"used/".as_slice(), &resource_key(resource)].concat();
        let earlier = match self.row::<(Option<ReceiptId>, ReceiptId)>(Table::Meta, &key)? {
            Some((earlier, last)) if last == *receipt => earlier,
            uses => uses.map(|(_, last)| last),
        };

        self.put_row(Table::Meta, &key, &(&earlier, receipt))?;
        Ok(earlier.map(|receipt| exception::AlsoUsed { receipt }.note()))
    }

    /// Reports that the receipt in `entry` overspent a resource. The report is deferred if unapplied entries
    /// could explain the overspending.
    pub fn report_overspend(
        &mut self,
        entry: &Entry,
        resource: LimitedResource,
        kind: ExceptionKind,
        message: Note,
    ) -> Result<()> {
        let store = self.view();
        let mut seen = Vec::new();

        // The records of open and finished sales say nothing about a sale on another branch of the journal.
        if !store.is_salvaged(entry.hash())? {
            // A duplicate receipt spends the same resources as the original. Do not report it, because voiding
            // the duplicate will restore them.
            if let Some(receipt) = entry.receipt()
                && store.original_of_duplicate(&receipt)?.is_some()
            {
                return Ok(());
            }

            if let Some(open) = store.open_sale_record(entry.lane)? {
                seen = open.seen;
            }
            if seen.is_empty() && store.escrow(&resource)?.has_shrunk {
                return Ok(());
            }
        }

        // A replay lacks the grants, and sees a transfer from another store only when the leader journaled it,
        // which may be after the sale that spent it. The epoch that applied the receipt first knew better.
        // The order says nothing about a salvaged receipt, which is wrapped in the current entry.
        let culprit = entry.id();
        let subject = subject_of(&resource);
        seen.retain(|(lane, _)| *lane != entry.lane);
        if let Some(EpochCause::Handover(closing)) = store.replay_in_progress()?
            && self.current_entry()? == Some(culprit)
            && closing.order.contains(entry.lane, entry.seq)
            && !closing.reported.contains(&subject)
        {
            if !store.has_entries_beyond(&closing.heads)? {
                return Ok(());
            }

            // That epoch may have lacked the other receipt, so judge once everything that it had is here.
            seen = Vec::from_iter(
                closing
                    .heads
                    .iter()
                    .map(|(lane, head)| (*lane, head.next_seq)),
            );
        }

        if store.can_judge(&seen)? {
            return self.raise_conflict(kind, resource_key(&resource), culprit, message);
        }

        let mut all: Vec<SuspectedOverspend> =
            self.row_or_default(Table::Meta, SUSPECTED_OVERSPENDS)?;
        all.push(SuspectedOverspend {
            resource,
            seen,
            entry: culprit,
            kind,
            message,
        });
        self.put_row(Table::Meta, SUSPECTED_OVERSPENDS, &all)
    }

    pub fn review_suspected_overspends(&mut self) -> Result<()> {
        let Some(all) = self.row::<Vec<SuspectedOverspend>>(Table::Meta, SUSPECTED_OVERSPENDS)?
        else {
            return Ok(());
        };

        let mut waiting = Vec::new();
        for one in all {
            let store = self.view();
            if !store.can_judge(&one.seen)? {
                waiting.push(one);
            } else if store.supply(&one.resource)? < 0 {
                self.raise_conflict(
                    one.kind,
                    resource_key(&one.resource),
                    one.entry,
                    one.message,
                )?;
            }
        }

        self.put_or_remove_row(
            Table::Meta,
            SUSPECTED_OVERSPENDS,
            &waiting,
            !waiting.is_empty(),
        )
    }

    /// Settles the reports about balances that looked overspent only because this salvaged receipt was missing.
    pub fn settle_covered_overspends(&mut self, receipt: &Receipt) -> Result<()> {
        let decision = format!("receipt {} added the missing value", receipt.id);
        let settlement = Settlement::by_rule(receipt.priced_at, &decision);

        let postings = receipt.postings();
        for (account, debit) in postings.iter().flat_map(Posting::debits) {
            if let Some(resource) = account.limit() {
                self.settle_if_covered(&resource, debit.saturating_neg(), &settlement)?;
            }
        }
        Ok(())
    }

    /// Settles the reports about a resource if the units that were just `added` have made up for its overspending.
    pub fn settle_if_covered(
        &mut self,
        resource: &LimitedResource,
        added: i64,
        settlement: &Settlement,
    ) -> Result<()> {
        let supply = self.view().supply(resource)?;
        if supply < 0 || supply >= added {
            return Ok(());
        }

        self.settle_matching(settlement, |raised| raised.subject == subject_of(resource))
    }

    fn was_written_off(&self, kind: catalog::ResourceKind) -> Result<bool> {
        let totals = self.view().reservation_totals()?;
        Ok(totals.get(&kind).is_some_and(|sum| sum.reclaimed > 0))
    }

    fn offer_limits(&self, promotion: &str) -> Result<OfferLimits> {
        self.row_or_default(Table::Meta, offer_limits_key(promotion))
    }

    /// Remembers the limits of the offers that an event reserves. The ledger has no other source for them.
    pub fn record_offer_limits(&mut self, event: &Event) -> Result<()> {
        let Event::Cart(CartEvent::ReservationsHeld { reservations, .. }) = event else {
            return Ok(());
        };

        for reservation in reservations {
            if let LimitedResource::Offer {
                promotion,
                day,
                customer,
                limit,
            } = &reservation.resource
            {
                let mut limits = self.offer_limits(promotion)?;
                let highest =
                    &mut limits[usize::from(day.is_some())][usize::from(customer.is_some())];
                if *highest < Some(*limit) {
                    *highest = Some(*limit);
                    self.put_row(Table::Meta, offer_limits_key(promotion), &limits)?;
                }
            }
        }
        Ok(())
    }

    /// Like [`Rules::check_offers`], for a receipt whose reservations the store has not tracked.
    pub fn check_salvaged_offers(&mut self, original: &Entry, receipt: &Receipt) -> Result<()> {
        for (promotion, times) in receipt.totals.redemptions() {
            let terms = &receipt.detail.terms;
            let known = terms.customer_snapshot.history.redemptions.get(promotion);
            let known = known.map_or(times, |known| known.saturating_add(times));

            let days = [None, Some(receipt.day)];
            for (day, limits) in std::iter::zip(days, self.offer_limits(promotion)?) {
                let customers = [None].into_iter().chain(receipt.customer.clone().map(Some));
                for (customer, limit) in customers.zip(limits) {
                    // The limit may have been lifted. A receipt lists every limit except a customer's overall one.
                    let was_in_force = |limit: &u32| match (day, &customer) {
                        (None, Some(_)) => known <= *limit,
                        _ => terms.remaining_uses.contains_key(promotion),
                    };
                    let Some(limit) = limit.filter(was_in_force) else {
                        continue;
                    };

                    let resource = LimitedResource::Offer {
                        promotion: promotion.to_owned(),
                        day,
                        customer,
                        limit,
                    };
                    let units = i64::from(times);
                    self.check_offer(original, receipt, Reservation { resource, units }, true)?;
                }
            }
        }
        Ok(())
    }

    /// Reports any offer limits that a receipt exceeded.
    pub fn check_offers(&mut self, entry: &Entry, receipt: &Receipt) -> Result<()> {
        let Some(open) = self.view().open_sale_record(entry.lane)? else {
            return Ok(());
        };
        for reservation in open.reservations {
            self.check_offer(entry, receipt, reservation, !open.seen.is_empty())?;
        }
        Ok(())
    }

    fn check_offer(
        &mut self,
        entry: &Entry,
        receipt: &Receipt,
        Reservation { resource, units }: Reservation,
        is_risked: bool,
    ) -> Result<()> {
        let LimitedResource::Offer {
            promotion,
            day,
            customer,
            limit,
        } = &resource
        else {
            return Ok(());
        };
        let supply = self.view().supply(&resource)?;
        let count = supply.saturating_neg().min(units);
        if count <= 0 {
            return Ok(());
        }

        // The supply is computed from the limit in the reservation, so it is also negative if that limit has
        // since been raised.
        let limits = self.offer_limits(promotion)?;
        let highest = limits[usize::from(day.is_some())][usize::from(customer.is_some())];
        if highest > Some(*limit) && !is_risked && !self.was_written_off(resource.kind())? {
            return Ok(());
        }

        let mut parts = receipt.totals.promotions.iter();
        let part = parts.find(|part| part.promotion == *promotion);
        let amount = part.map_or(Money::zero(receipt.change.currency()), |part| part.amount);
        let message = exception::OfferOverLimit {
            promotion,
            limit,
            count,
            amount,
            receipt: &receipt.id,
            lane: self.lane_number(entry.lane)?,
        }
        .note();
        self.report_overspend(entry, resource, ExceptionKind::OfferOverLimit, message)
    }

    /// Records the serial numbers that a receipt sells and returns.
    pub fn track_serials(&mut self, entry: &Entry, receipt: &Receipt) -> Result<()> {
        let mut units = Vec::from_iter(receipt.lines.iter().flat_map(|line| {
            let original = line.receipted_return().map(|(receipt, ..)| receipt);
            let is_sold = line.detail.returned.is_none();
            let units = line.serialized_items();
            (units.into_iter()).map(move |unit| (is_sold, unit, original, line.number))
        }));
        units.sort();

        for (is_sold, resource, original, number) in units {
            let before = self.view().serial_record(&resource)?;
            // If the original receipt is from this store, the return may be applied before the sale, so the
            // count may temporarily go negative. Other returns have no matching sale in this ledger.
            let may_be_early =
                original.is_some_and(|original| !ReceiptCode::is_from_other_store(original));
            let after = if is_sold {
                SerialRecord {
                    sold: before.sold + 1,
                    receipt: receipt.id.clone(),
                    is_refunded: false,
                }
            } else {
                SerialRecord {
                    sold: before.sold - i64::from(before.sold > 0 || may_be_early),
                    receipt: before.receipt.clone(),
                    is_refunded: before.is_refunded || original == Some(&before.receipt),
                }
            };

            let key = self.view().serial_key(&resource)?;
            self.put_row(Table::Serial, key, &after)?;
            if let LimitedResource::Serial { serial, item } = &resource
                && is_sold
                && after.sold > 1
            {
                let message = exception::SerialTwice {
                    serial,
                    item,
                    first: before.receipt,
                    second: &receipt.id,
                }
                .note();
                let message = with_amount_at_stake(message, receipt.line_price(number));
                self.report_overspend(entry, resource, ExceptionKind::SerialSoldTwice, message)?;
            }
        }
        Ok(())
    }
}
