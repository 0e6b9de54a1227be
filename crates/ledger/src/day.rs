//! Rules for business days of lanes and of the store, report tallies, and suspended sales.

use std::collections::BTreeMap;

use catalog::Reference;
use i18n::exception;
use sale::{BusinessDay, Cart, Event, LaneDayStatus, LaneId, LocalTime, Receipt, Tally};

use crate::apply::Rules;
use crate::store::{day_key, row};
use crate::{
    Entry, ExceptionKind, Holder, LaneDayRecord, StoreDayRecord, StoreView, SuspendedRecord, Table,
    TableError,
};

impl Rules<'_, '_> {
    pub(crate) fn apply_day_event(
        &mut self,
        entry: &Entry,
        event: &Event,
    ) -> Result<(), TableError> {
        let day = self.track_business_day(entry.lane, event)?;
        if Tally::counts(event)
            && let Some(day) = day
        {
            let key = day_key(&day, entry.lane);
            let mut tally: Tally = row(self.tables, Table::Tally, &key)?.unwrap_or_default();
            tally.add(event);
            self.put(Table::Tally, &key, &tally)?;
        }
        match event {
            Event::Suspended { ticket, open, .. } => self.suspend_sale(ticket, open),
            Event::Resumed {
                ticket, from: None, ..
            } => self.resume_sale(entry, ticket),
            Event::Completed { receipt, .. } => self.record_late_receipt(entry, receipt),
            Event::StoreClosed {
                day, lanes, by, at, ..
            } => {
                let record = StoreDayRecord {
                    closed_on: entry.lane,
                    by: by.clone(),
                    at: *at,
                    lanes: lanes.clone(),
                    late: BTreeMap::new(),
                };
                self.close_store_day(day, &record)
            }
            _ => Ok(()),
        }
    }

    /// Closes a business day for the store. If two partitioned lanes both closed it, the first one in the log
    /// wins.
    fn close_store_day(
        &mut self,
        day: &BusinessDay,
        record: &StoreDayRecord,
    ) -> Result<(), TableError> {
        match StoreView::new(self.tables).store_day(day)? {
            Some(_) => Ok(()),
            None => self.put(Table::StoreDay, day.0.as_bytes(), record),
        }
    }

    /// Records a receipt that arrived after its business day was closed. It still counts toward that day.
    fn record_late_receipt(&mut self, entry: &Entry, receipt: &Receipt) -> Result<(), TableError> {
        let Some(mut record) = StoreView::new(self.tables).store_day(&receipt.day)? else {
            return Ok(());
        };
        let lane = self.lane_number(entry.lane)?;
        let was_away = record
            .lanes
            .iter()
            .any(|at| at.number.to_string() == lane && at.status == LaneDayStatus::Missing);
        if was_away && !record.late.contains_key(&entry.lane) {
            let message = exception::ClosedWithout {
                day: &receipt.day,
                lane,
                receipt: &receipt.id,
            };
            self.raise_for_entry(ExceptionKind::LateReceipts, Some(entry), message.note())?;
        }
        let late = record.late.entry(entry.lane).or_default();
        late.add(receipt.totals.total.minor());
        self.put(Table::StoreDay, receipt.day.0.as_bytes(), &record)
    }

    /// Updates the lane's day state and returns the business day of `event`. An event without an explicit day
    /// belongs to the lane's open day. If no day is open, the event's time decides, or else the day of the
    /// lane's last activity.
    fn track_business_day(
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
            _ => match (&before.open, event_time(event)) {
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

    fn suspend_sale(&mut self, ticket: &str, open: &Cart) -> Result<(), TableError> {
        // Another lane may have resumed the sale from a replica before this entry was applied.
        if row::<SuspendedRecord>(self.tables, Table::Suspended, ticket.as_bytes())?.is_some() {
            return Ok(());
        }
        self.hold(&Holder::Ticket(ticket.to_owned()), &[], &open.reservations)?;
        let record = SuspendedRecord {
            open: Some(open.clone()),
            resumed_on: None,
        };
        self.put(Table::Suspended, ticket.as_bytes(), &record)
    }

    fn resume_sale(&mut self, entry: &Entry, ticket: &str) -> Result<(), TableError> {
        let known: SuspendedRecord =
            row(self.tables, Table::Suspended, ticket.as_bytes())?.unwrap_or_default();
        if let Some(first) = known.resumed_on {
            let twice = exception::ResumedTwice {
                slip: ticket,
                first: self.lane_number(first)?,
                second: self.lane_number(entry.lane)?,
            };
            return self.raise_for_entry(ExceptionKind::ResumedTwice, Some(entry), twice.note());
        }
        if let Some(open) = known.open {
            self.hold(&Holder::Ticket(ticket.to_owned()), &open.reservations, &[])?;
        }
        let record = SuspendedRecord {
            open: None,
            resumed_on: Some(entry.lane),
        };
        self.put(Table::Suspended, ticket.as_bytes(), &record)
    }
}

impl StoreView<'_> {
    /// Returns the closing record of a business day, if the store has closed it.
    pub fn store_day(&self, day: &BusinessDay) -> Result<Option<StoreDayRecord>, TableError> {
        row(self.tables, Table::StoreDay, day.0.as_bytes())
    }
}

/// Returns the time of an event, if it has one.
pub fn event_time(event: &Event) -> Option<LocalTime> {
    match event {
        Event::SignedIn { at, .. }
        | Event::SignedOut { at }
        | Event::CartOpened { at, .. }
        | Event::TenderStarted { at, .. }
        | Event::CartVoided { at, .. }
        | Event::Approved { at, .. }
        | Event::ApprovedRemotely { at, .. }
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
        | Event::CustomerSaved { at, .. }
        | Event::CustomersMerged { at, .. }
        | Event::CustomerErased { at, .. }
        | Event::TrainingStarted { at, .. }
        | Event::TrainingEnded { at, .. }
        | Event::CardCanceled { at, .. }
        | Event::CardResponded { at, .. }
        | Event::CardCharged { at, .. }
        | Event::CardDeferred { at, .. } => Some(*at),
        Event::CardRequested { request } => Some(request.at),
        _ => None,
    }
}
