//! Finds what was spent beyond its supply, which only a risk or a write-off can lead to.
//!
//! A lane that was cut off may have spent what a sibling beside it had just added. So it is blamed only once the
//! store has applied everything that it had seen.

use i18n::{Note, exception};
use money::Money;
use sale::{Event, LaneId, Receipt, ReceiptCode, Scarce};
use serde::{Deserialize, Serialize};

use crate::apply::Rules;
use crate::escrow::scarce_key;
use crate::store::{encode, row};
use crate::{Entry, ExceptionKind, Fact, Seq, StoreView, Table, TableError};

const SUSPICIONS: &[u8] = b"suspicions";

#[derive(Serialize, Deserialize)]
struct Suspicion {
    what: Scarce,
    seen: Vec<(LaneId, Seq)>,
    entry: (LaneId, Seq),
    kind: ExceptionKind,
    message: Note,
}

/// A piece with a serial number.
#[derive(Default, Serialize, Deserialize)]
pub(crate) struct PieceRecord {
    /// Sales minus returns.
    pub sold: i64,
    /// The last receipt that sold it.
    receipt: String,
    /// Whether it has come back with that receipt.
    is_refunded: bool,
}

impl StoreView<'_> {
    pub(crate) fn piece(&self, what: &Scarce) -> Result<PieceRecord, TableError> {
        Ok(row(self.tables, Table::Piece, &scarce_key(what))?.unwrap_or_default())
    }

    pub(crate) fn has_come_back(
        &self,
        piece: &Scarce,
        receipt: Option<&str>,
    ) -> Result<bool, TableError> {
        let known: Option<PieceRecord> = row(self.tables, Table::Piece, &scarce_key(piece))?;
        // If one buyer has it, and that is the last one, an earlier receipt is used up.
        let is_resold = |piece: &PieceRecord| {
            piece.sold == 1
                && !piece.is_refunded
                && receipt.is_some_and(|receipt| receipt != piece.receipt)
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
    /// Reports that the receipt in an entry has overspent something, unless entries on their way may explain it.
    pub(crate) fn overspent(
        &mut self,
        entry: &Entry,
        what: Scarce,
        kind: ExceptionKind,
        message: Note,
    ) -> Result<(), TableError> {
        let store = StoreView::new(self.tables);
        // It spends again what the first receipt of its sale spent, and its void gives that back.
        if let Ok(Fact::Register {
            event: Event::Completed { receipt, .. },
            ..
        }) = entry.body().map(|body| body.fact)
            && store.duplicated_by(&receipt)?.is_some()
        {
            return Ok(());
        }
        let mut seen = store.open_record(entry.lane)?.unwrap_or_default().seen;
        if seen.is_empty() && store.escrow(&what)?.has_shrunk {
            return Ok(());
        }
        seen.retain(|(lane, _)| *lane != entry.lane);
        if store.has_applied(&seen)? {
            return self.exception(kind, Some(entry), message);
        }
        let mut all: Vec<Suspicion> =
            row(self.tables, Table::Meta, SUSPICIONS)?.unwrap_or_default();
        all.push(Suspicion {
            what,
            seen,
            entry: (entry.lane, entry.seq),
            kind,
            message,
        });
        self.put(Table::Meta, SUSPICIONS, &all)
    }

    pub(crate) fn judge_suspicions(&mut self) -> Result<(), TableError> {
        let Some(all) = row::<Vec<Suspicion>>(self.tables, Table::Meta, SUSPICIONS)? else {
            return Ok(());
        };
        let mut waiting = Vec::new();
        for one in all {
            let store = StoreView::new(self.tables);
            if !store.has_applied(&one.seen)? {
                waiting.push(one);
            } else if store.supply(&one.what)? < 0 {
                self.raise(one.kind, Some(one.entry.0), Some(one.entry.1), one.message)?;
            }
        }
        let value = (!waiting.is_empty()).then(|| encode(&waiting));
        self.tables.set(Table::Meta, SUSPICIONS, value.as_deref())
    }

    fn was_written_off(&self, kind: catalog::RightKind) -> Result<bool, TableError> {
        let totals = StoreView::new(self.tables).right_totals()?;
        Ok(totals.get(&kind).is_some_and(|sum| sum.reclaimed > 0))
    }

    /// Reports the limits of offers that a receipt has exceeded.
    pub(crate) fn check_offers(
        &mut self,
        entry: &Entry,
        receipt: &Receipt,
    ) -> Result<(), TableError> {
        let open = StoreView::new(self.tables)
            .open_record(entry.lane)?
            .unwrap_or_default();
        for right in open.rights {
            let Scarce::Offer {
                promotion, limit, ..
            } = &right.what
            else {
                continue;
            };
            let count = StoreView::new(self.tables)
                .supply(&right.what)?
                .saturating_neg()
                .min(right.units);
            // Without a risk or a write-off, the limit has been raised since the sale got its rights.
            if count > 0 && (!open.seen.is_empty() || self.was_written_off(right.what.kind())?) {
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
                self.overspent(entry, right.what, ExceptionKind::OfferOverLimit, message)?;
            }
        }
        Ok(())
    }

    /// Counts the serial numbers that a receipt takes back and sells.
    pub(crate) fn count_pieces(
        &mut self,
        entry: &Entry,
        receipt: &Receipt,
    ) -> Result<(), TableError> {
        let mut pieces = Vec::from_iter(receipt.lines.iter().filter_map(|line| {
            let of = line.takes_back().map(|(receipt, ..)| receipt);
            Some((line.detail.returned.is_none(), line.piece()?, of))
        }));
        pieces.sort();
        for (is_sold, what, of) in pieces {
            let before = StoreView::new(self.tables).piece(&what)?;
            // A return with a receipt of this store may be applied before its sale. For any other, no sale is to come.
            let may_be_early = of.is_some_and(|of| !ReceiptCode::is_others(of));
            let after = match is_sold {
                true => PieceRecord {
                    sold: before.sold + 1,
                    receipt: receipt.id.clone(),
                    is_refunded: false,
                },
                false => PieceRecord {
                    sold: before.sold - i64::from(before.sold > 0 || may_be_early),
                    receipt: before.receipt.clone(),
                    is_refunded: before.is_refunded || of == Some(&before.receipt),
                },
            };
            self.put(Table::Piece, &scarce_key(&what), &after)?;
            if let Scarce::Serial { serial, item } = &what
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
                self.overspent(entry, what, ExceptionKind::SerialSoldTwice, message)?;
            }
        }
        Ok(())
    }
}
