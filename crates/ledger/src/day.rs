//! Rules for report tallies, suspended sales, and business days (both per lane and store-wide).

use std::collections::BTreeMap;

use catalog::{EmployeeId, Reference};
use i18n::exception;
use model::{
    BusinessDay, CardEvent, Cart, CartEvent, CustomerEvent, DrawerEvent, Event, LaneDayStatus,
    LaneId, LocalTime, Receipt, SaleEvent, SessionEvent, StockEvent, Tally, TrainingEvent,
};

use crate::apply::Rules;
use crate::exceptions::with_amount_at_stake;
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
        let (day, cashier) = self.track_business_day(entry.lane, event)?;
        if Tally::counts(event)
            && let Some(day) = day
        {
            let key = day_key(&day, entry.lane);
            let mut tally: Tally = row(self.tables, Table::Tally, &key)?.unwrap_or_default();
            tally.add(event);
            self.put_row(Table::Tally, &key, &tally)?;
            self.add_to_day_reports(&day, cashier.as_ref(), event)?;
        }
        match event {
            Event::Sale(SaleEvent::Suspended { ticket, open, .. }) => {
                self.suspend_sale(ticket, open)
            }
            Event::Sale(SaleEvent::Resumed {
                ticket,
                open,
                from: None,
                ..
            }) => self.resume_sale(entry, ticket, open),
            Event::Sale(SaleEvent::Completed { receipt, .. }) => {
                self.record_late_receipt(entry, receipt)
            }
            Event::Drawer(DrawerEvent::StoreClosed {
                day, lanes, by, at, ..
            }) => {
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

    /// Closes a business day for the store. If two partitioned lanes both closed the day, the close that
    /// appears first in the log wins.
    fn close_store_day(
        &mut self,
        day: &BusinessDay,
        record: &StoreDayRecord,
    ) -> Result<(), TableError> {
        match StoreView::new(self.tables).store_day(day)? {
            Some(_) => Ok(()),
            None => self.put_row(Table::StoreDay, day.to_string().as_bytes(), record),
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
        self.put_row(Table::StoreDay, receipt.day.to_string().as_bytes(), &record)
    }

    /// Updates the lane's day state and returns the business day and the cashier of `event`. The day is the
    /// first of these that exists:
    ///
    ///  1. The day named in the event.
    ///  2. The lane's open day.
    ///  3. The day of the event's time.
    ///  4. The day of the lane's last activity.
    fn track_business_day(
        &mut self,
        lane: LaneId,
        event: &Event,
    ) -> Result<(Option<BusinessDay>, Option<EmployeeId>), TableError> {
        let before: LaneDayRecord = row(self.tables, Table::LaneDay, &lane.0)?.unwrap_or_default();
        let mut after = before.clone();
        let day = match event {
            Event::Sale(SaleEvent::CartOpened { day, .. }) => Some(*day),
            Event::Sale(SaleEvent::Completed { receipt, .. }) => {
                after.unclosed.get_or_insert(receipt.day);
                Some(receipt.day)
            }
            Event::Drawer(DrawerEvent::DayOpened { day, .. }) => {
                after.open = Some(*day);
                Some(*day)
            }
            Event::Drawer(DrawerEvent::DayClosed { day, .. }) => {
                (after.open, after.unclosed) = (None, None);
                after.closed = Some(*day);
                Some(*day)
            }
            _ => match (&before.open, event_time(event)) {
                (Some(open), _) => Some(*open),
                (None, Some(at)) => {
                    let settings = StoreView::new(self.tables).settings();
                    Some(at.business_day_starting_at(settings.day_starts_at_hour))
                }
                (None, None) => before.last,
            },
        };
        if day.is_some() {
            after.last = day;
        }
        if let Event::Session(SessionEvent::SignedIn { employee, .. }) = event {
            after.cashier = Some(employee.clone());
        }
        if after != before {
            self.put_row(Table::LaneDay, &lane.0, &after)?;
        }
        Ok((day, after.cashier))
    }

    fn suspend_sale(&mut self, ticket: &str, open: &Cart) -> Result<(), TableError> {
        // Another lane may have resumed the sale from a replica before this entry was applied.
        if row::<SuspendedRecord>(self.tables, Table::Suspended, ticket.as_bytes())?.is_some() {
            return Ok(());
        }
        self.replace_holds(&Holder::Ticket(ticket.to_owned()), &[], &open.reservations)?;
        let record = SuspendedRecord {
            open: Some(open.clone()),
            resumed_on: None,
        };
        self.put_row(Table::Suspended, ticket.as_bytes(), &record)
    }

    fn resume_sale(&mut self, entry: &Entry, ticket: &str, cart: &Cart) -> Result<(), TableError> {
        let known: SuspendedRecord =
            row(self.tables, Table::Suspended, ticket.as_bytes())?.unwrap_or_default();
        if let Some(first) = known.resumed_on {
            let twice = exception::ResumedTwice {
                slip: ticket,
                first: self.lane_number(first)?,
                second: self.lane_number(entry.lane)?,
            };
            // Both sales count the payments that were made before the sale was suspended.
            let message = with_amount_at_stake(twice.note(), cart.amount_paid());
            return self.raise_for_entry(ExceptionKind::ResumedTwice, Some(entry), message);
        }
        if let Some(open) = known.open {
            self.replace_holds(&Holder::Ticket(ticket.to_owned()), &open.reservations, &[])?;
        }
        let record = SuspendedRecord {
            open: None,
            resumed_on: Some(entry.lane),
        };
        self.put_row(Table::Suspended, ticket.as_bytes(), &record)
    }
}

impl StoreView<'_> {
    /// Returns the closing record of a business day, if the store has closed it.
    pub fn store_day(&self, day: &BusinessDay) -> Result<Option<StoreDayRecord>, TableError> {
        row(self.tables, Table::StoreDay, day.to_string().as_bytes())
    }
}

pub fn event_time(event: &Event) -> Option<LocalTime> {
    match event {
        Event::Session(SessionEvent::SignedIn { at, .. })
        | Event::Session(SessionEvent::SignedOut { at })
        | Event::Sale(SaleEvent::CartOpened { at, .. })
        | Event::Cart(CartEvent::TenderStarted { at, .. })
        | Event::Sale(SaleEvent::CartVoided { at, .. })
        | Event::Session(SessionEvent::Approved { at, .. })
        | Event::Session(SessionEvent::ApprovedRemotely { at, .. })
        | Event::Sale(SaleEvent::Suspended { at, .. })
        | Event::Sale(SaleEvent::Surrendered { at, .. })
        | Event::Sale(SaleEvent::Resumed { at, .. })
        | Event::Drawer(DrawerEvent::DayOpened { at, .. })
        | Event::Drawer(DrawerEvent::DayClosed { at, .. })
        | Event::Drawer(DrawerEvent::StoreClosed { at, .. })
        | Event::Drawer(DrawerEvent::DrawerOpened { at, .. })
        | Event::Drawer(DrawerEvent::DrawerAssigned { at, .. })
        | Event::Drawer(DrawerEvent::NoSale { at, .. })
        | Event::Session(SessionEvent::DateConfirmed { at, .. })
        | Event::Drawer(DrawerEvent::CashMoved { at, .. })
        | Event::Drawer(DrawerEvent::TenderDropped { at, .. })
        | Event::Drawer(DrawerEvent::PrepaymentRefunded { at, .. })
        | Event::Drawer(DrawerEvent::DrawerCounted { at, .. })
        | Event::Drawer(DrawerEvent::ReportedZ { at, .. })
        | Event::Stock(StockEvent::StockMoved { at, .. })
        | Event::Customer(CustomerEvent::CustomerSaved { at, .. })
        | Event::Customer(CustomerEvent::CustomersMerged { at, .. })
        | Event::Customer(CustomerEvent::CustomerErased { at, .. })
        | Event::Training(TrainingEvent::TrainingStarted { at, .. })
        | Event::Training(TrainingEvent::TrainingEnded { at, .. })
        | Event::Card(CardEvent::CardCanceled { at, .. })
        | Event::Card(CardEvent::CardResponded { at, .. })
        | Event::Card(CardEvent::CardCharged { at, .. })
        | Event::Card(CardEvent::CardDeferred { at, .. }) => Some(*at),
        Event::Card(CardEvent::CardRequested { request }) => Some(request.at),
        _ => None,
    }
}
