//! Detects resources that were spent beyond their supply. Only an accepted risk or a write-off can cause
//! this.
//!
//! An offline lane may have spent value that a reachable peer had just added. Overspending is therefore
//! reported only after the store has applied every entry that the lane had seen.

use i18n::{Note, exception};
use model::{Event, LaneId, LimitedResource, Receipt, ReceiptCode, ReceiptId, SaleEvent};
use money::Money;
use serde::{Deserialize, Serialize};

use crate::apply::Rules;
use crate::escrow::resource_key;
use crate::store::{encode, row};
use crate::{Entry, ExceptionKind, Fact, Seq, StoreView, Table, TableError};

const SUSPECTED_OVERSPENDS: &[u8] = b"suspicions";

#[derive(Serialize, Deserialize)]
struct SuspectedOverspend {
    resource: LimitedResource,
    seen: Vec<(LaneId, Seq)>,
    entry: (LaneId, Seq),
    kind: ExceptionKind,
    message: Note,
}

/// The sales state of one serial-numbered unit.
#[derive(Default, Serialize, Deserialize)]
pub(crate) struct SerialRecord {
    /// Sales minus returns.
    pub sold: i64,
    /// The last receipt that sold it.
    receipt: ReceiptId,
    /// Whether the unit was returned against that receipt.
    is_refunded: bool,
}

impl StoreView<'_> {
    pub(crate) fn serial_record(
        &self,
        resource: &LimitedResource,
    ) -> Result<SerialRecord, TableError> {
        Ok(row(self.tables, Table::Serial, &resource_key(resource))?.unwrap_or_default())
    }

    pub(crate) fn is_serial_returned(
        &self,
        piece: &LimitedResource,
        receipt: Option<&str>,
    ) -> Result<bool, TableError> {
        let known: Option<SerialRecord> = row(self.tables, Table::Serial, &resource_key(piece))?;
        // If the unit is currently with its most recent buyer, an earlier receipt cannot be used to return
        // it.
        let is_resold = |piece: &SerialRecord| {
            piece.sold == 1
                && !piece.is_refunded
                && receipt.is_some_and(|receipt| piece.receipt != receipt)
        };
        Ok(known.is_some_and(|piece| piece.sold <= 0 || is_resold(&piece)))
    }

    fn has_applied(&self, seen: &[(LaneId, Seq)]) -> Result<bool, TableError> {
        for (lane, next_seq) in seen {
            if self
                .lane(*lane)?
                .is_some_and(|lane| lane.is_member() && lane.head.next_seq < *next_seq)
            {
                return Ok(false);
            }
        }
        Ok(true)
    }
}

impl Rules<'_, '_> {
    /// Reports that the receipt in `entry` overspent a resource. The report is deferred if entries that are
    /// not yet applied could explain it.
    pub(crate) fn report_overspend(
        &mut self,
        entry: &Entry,
        resource: LimitedResource,
        kind: ExceptionKind,
        message: Note,
    ) -> Result<(), TableError> {
        let store = StoreView::new(self.tables);
        // A duplicate receipt repeats the spending of the original, and voiding the duplicate reverses that.
        if let Ok(Fact::Register {
            event: Event::Sale(SaleEvent::Completed { receipt, .. }),
            ..
        }) = entry.body().map(|body| body.fact)
            && store.original_of_duplicate(&receipt)?.is_some()
        {
            return Ok(());
        }
        let mut seen = store.open_sale_record(entry.lane)?.unwrap_or_default().seen;
        if seen.is_empty() && store.escrow(&resource)?.has_shrunk {
            return Ok(());
        }
        seen.retain(|(lane, _)| *lane != entry.lane);
        if store.has_applied(&seen)? {
            return self.raise_for_entry(kind, Some(entry), message);
        }
        let mut all: Vec<SuspectedOverspend> =
            row(self.tables, Table::Meta, SUSPECTED_OVERSPENDS)?.unwrap_or_default();
        all.push(SuspectedOverspend {
            resource,
            seen,
            entry: (entry.lane, entry.seq),
            kind,
            message,
        });
        self.put(Table::Meta, SUSPECTED_OVERSPENDS, &all)
    }

    pub(crate) fn review_suspected_overspends(&mut self) -> Result<(), TableError> {
        let Some(all) =
            row::<Vec<SuspectedOverspend>>(self.tables, Table::Meta, SUSPECTED_OVERSPENDS)?
        else {
            return Ok(());
        };
        let mut waiting = Vec::new();
        for one in all {
            let store = StoreView::new(self.tables);
            if !store.has_applied(&one.seen)? {
                waiting.push(one);
            } else if store.supply(&one.resource)? < 0 {
                self.raise(one.kind, Some(one.entry.0), Some(one.entry.1), one.message)?;
            }
        }
        let value = (!waiting.is_empty()).then(|| encode(&waiting));
        self.tables
            .set(Table::Meta, SUSPECTED_OVERSPENDS, value.as_deref())
    }

    fn was_written_off(&self, kind: catalog::ResourceKind) -> Result<bool, TableError> {
        let totals = StoreView::new(self.tables).reservation_totals()?;
        Ok(totals.get(&kind).is_some_and(|sum| sum.reclaimed > 0))
    }

    /// Reports any offer limits that a receipt exceeded.
    pub(crate) fn check_offers(
        &mut self,
        entry: &Entry,
        receipt: &Receipt,
    ) -> Result<(), TableError> {
        let open = StoreView::new(self.tables)
            .open_sale_record(entry.lane)?
            .unwrap_or_default();
        for reservation in open.reservations {
            let LimitedResource::Offer {
                promotion, limit, ..
            } = &reservation.resource
            else {
                continue;
            };
            let count = StoreView::new(self.tables)
                .supply(&reservation.resource)?
                .saturating_neg()
                .min(reservation.units);
            // Without a risk or a write-off, the only explanation is that the limit was raised after the sale
            // obtained its reservations.
            if count > 0
                && (!open.seen.is_empty() || self.was_written_off(reservation.resource.kind())?)
            {
                let part = receipt
                    .totals
                    .promotions
                    .iter()
                    .find(|part| part.promotion == *promotion);
                let amount =
                    part.map_or(Money::zero(receipt.change.currency()), |part| part.amount);
                let message = exception::OfferOverLimit {
                    promotion,
                    limit,
                    count,
                    amount,
                    receipt: &receipt.id,
                    lane: self.lane_number(entry.lane)?,
                }
                .note();
                self.report_overspend(
                    entry,
                    reservation.resource,
                    ExceptionKind::OfferOverLimit,
                    message,
                )?;
            }
        }
        Ok(())
    }

    /// Records the serial numbers that a receipt sells and returns.
    pub(crate) fn track_serials(
        &mut self,
        entry: &Entry,
        receipt: &Receipt,
    ) -> Result<(), TableError> {
        let mut pieces = Vec::from_iter(receipt.lines.iter().filter_map(|line| {
            let of = line.receipted_return().map(|(receipt, ..)| receipt);
            Some((line.detail.returned.is_none(), line.serialized_item()?, of))
        }));
        pieces.sort();
        for (is_sold, resource, of) in pieces {
            let before = StoreView::new(self.tables).serial_record(&resource)?;
            // A return against one of this store's receipts may be applied before the sale. For any other
            // return, no sale will follow.
            let may_be_early = of.is_some_and(|of| !ReceiptCode::is_from_other_store(of));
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
                    is_refunded: before.is_refunded || of == Some(&before.receipt),
                }
            };
            self.put(Table::Serial, &resource_key(&resource), &after)?;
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
                self.report_overspend(entry, resource, ExceptionKind::SerialSoldTwice, message)?;
            }
        }
        Ok(())
    }
}
