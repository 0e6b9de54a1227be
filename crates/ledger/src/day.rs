//! The rules about days: business days of a lane and of the store, the sums of reports, suspended sales.

use std::collections::BTreeMap;

use catalog::Reference;
use i18n::exception;
use sale::{BusinessDay, Cart, Event, LaneId, LaneStands, LocalTime, Receipt, Tally};

use crate::apply::Rules;
use crate::store::{day_key, row};
use crate::{
    Entry, ExceptionKind, Holder, LaneDayRecord, StoreDayRecord, StoreView, SuspendedRecord, Table,
    TableError,
};

impl Rules<'_, '_> {
    pub(crate) fn day(&mut self, entry: &Entry, event: &Event) -> Result<(), TableError> {
        let day = self.follow_days(entry.lane, event)?;
        if Tally::counts(event)
            && let Some(day) = day
        {
            let key = day_key(&day, entry.lane);
            let mut tally: Tally = row(self.tables, Table::Tally, &key)?.unwrap_or_default();
            tally.add(event);
            self.put(Table::Tally, &key, &tally)?;
        }
        match event {
            Event::Suspended { slip, open, .. } => self.suspended(slip, open),
            Event::Resumed {
                slip, from: None, ..
            } => self.resumed(entry, slip),
            Event::Completed { receipt, .. } => self.late(entry, receipt),
            Event::StoreClosed {
                day, lanes, by, at, ..
            } => {
                let record = StoreDayRecord {
                    on: entry.lane,
                    by: by.clone(),
                    at: *at,
                    lanes: lanes.clone(),
                    late: BTreeMap::new(),
                };
                self.store_closed(day, &record)
            }
            _ => Ok(()),
        }
    }

    /// Of two lanes that closed a day and could not reach each other, the first in the log did.
    fn store_closed(
        &mut self,
        day: &BusinessDay,
        record: &StoreDayRecord,
    ) -> Result<(), TableError> {
        match StoreView::new(self.tables).store_day(day)? {
            Some(_) => Ok(()),
            None => self.put(Table::StoreDay, day.0.as_bytes(), record),
        }
    }

    /// Notes a receipt that came after its day was closed. It counts there like any other.
    fn late(&mut self, entry: &Entry, receipt: &Receipt) -> Result<(), TableError> {
        let Some(mut record) = StoreView::new(self.tables).store_day(&receipt.day)? else {
            return Ok(());
        };
        let lane = self.lane_number(entry.lane)?;
        let was_away = record
            .lanes
            .iter()
            .any(|at| at.number.to_string() == lane && at.stands == LaneStands::Missing);
        if was_away && !record.late.contains_key(&entry.lane) {
            let told = exception::ClosedWithout {
                day: &receipt.day,
                lane,
                receipt: &receipt.id,
            };
            self.exception(ExceptionKind::DayClosedWithout, Some(entry), told.note())?;
        }
        let late = record.late.entry(entry.lane).or_default();
        late.add(receipt.totals.total.minor());
        self.put(Table::StoreDay, receipt.day.0.as_bytes(), &record)
    }

    /// The business day an event belongs to. Events that say nothing of a day belong to the one
    /// that is open on their lane, or else to the one on which something last happened there.
    fn follow_days(
        &mut self,
        lane: LaneId,
        event: &Event,
    ) -> Result<Option<BusinessDay>, TableError> {
        let before: LaneDayRecord = row(self.tables, Table::LaneDay, &lane.0)?.unwrap_or_default();
        let mut after = before.clone();
        let day = match event {
            Event::CartOpened { day, .. } => Some(day.clone()),
            Event::Completed { receipt, .. } => Some(receipt.day.clone()),
            Event::DayOpened { day, .. } => {
                after.open = Some(day.clone());
                Some(day.clone())
            }
            Event::DayClosed { day, .. } => {
                after.open = None;
                after.closed = Some(day.clone());
                Some(day.clone())
            }
            _ => match (&before.open, time_of(event)) {
                (Some(open), _) => Some(open.clone()),
                (None, Some(at)) => {
                    let settings = StoreView::new(self.tables).settings();
                    Some(at.business_day_from(settings.day_starts_at_hour))
                }
                (None, None) => before.last.clone(),
            },
        };
        if day.is_some() {
            after.last.clone_from(&day);
        }
        if after != before {
            self.put(Table::LaneDay, &lane.0, &after)?;
        }
        Ok(day)
    }

    fn suspended(&mut self, slip: &str, open: &Cart) -> Result<(), TableError> {
        // Another lane may have taken it up from a copy before this entry was applied.
        if row::<SuspendedRecord>(self.tables, Table::Suspended, slip.as_bytes())?.is_some() {
            return Ok(());
        }
        self.hold(&Holder::Slip(slip.to_owned()), &[], &open.rights)?;
        let record = SuspendedRecord {
            open: Some(open.clone()),
            resumed_on: None,
        };
        self.put(Table::Suspended, slip.as_bytes(), &record)
    }

    fn resumed(&mut self, entry: &Entry, slip: &str) -> Result<(), TableError> {
        let known: SuspendedRecord =
            row(self.tables, Table::Suspended, slip.as_bytes())?.unwrap_or_default();
        if let Some(first) = known.resumed_on {
            let twice = exception::ResumedTwice {
                slip,
                first: self.lane_number(first)?,
                second: self.lane_number(entry.lane)?,
            };
            return self.exception(ExceptionKind::ResumedTwice, Some(entry), twice.note());
        }
        if let Some(open) = known.open {
            self.hold(&Holder::Slip(slip.to_owned()), &open.rights, &[])?;
        }
        let record = SuspendedRecord {
            open: None,
            resumed_on: Some(entry.lane),
        };
        self.put(Table::Suspended, slip.as_bytes(), &record)
    }
}

impl StoreView<'_> {
    /// A business day of the whole store that was closed.
    pub fn store_day(&self, day: &BusinessDay) -> Result<Option<StoreDayRecord>, TableError> {
        row(self.tables, Table::StoreDay, day.0.as_bytes())
    }
}

/// When an event happened, where it says so.
pub fn time_of(event: &Event) -> Option<LocalTime> {
    match event {
        Event::SignedIn { at, .. }
        | Event::SignedOut { at }
        | Event::CartOpened { at, .. }
        | Event::TenderStarted { at, .. }
        | Event::CartVoided { at, .. }
        | Event::Approved { at, .. }
        | Event::Vouched { at, .. }
        | Event::Suspended { at, .. }
        | Event::Surrendered { at, .. }
        | Event::Resumed { at, .. }
        | Event::DayOpened { at, .. }
        | Event::DayClosed { at, .. }
        | Event::StoreClosed { at, .. }
        | Event::DrawerOpened { at, .. }
        | Event::DrawerAssigned { at, .. }
        | Event::NoSale { at, .. }
        | Event::DateConfirmed { at, .. }
        | Event::CashMoved { at, .. }
        | Event::TenderDropped { at, .. }
        | Event::DrawerCounted { at, .. }
        | Event::ReportedZ { at, .. }
        | Event::StockMoved { at, .. }
        | Event::CustomerKept { at, .. }
        | Event::CustomersMerged { at, .. }
        | Event::CustomerErased { at, .. }
        | Event::TrainingBegun { at, .. }
        | Event::TrainingEnded { at, .. }
        | Event::CardCancelled { at, .. }
        | Event::CardAnswered { at, .. }
        | Event::CardCharged { at, .. }
        | Event::CardLeft { at, .. } => Some(*at),
        Event::CardAsked { ask } => Some(ask.at),
        _ => None,
    }
}
