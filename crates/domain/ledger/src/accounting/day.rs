//! Rules for report tallies, suspended sales, and business days (both per lane and store-wide).

use std::collections::{BTreeMap, BTreeSet};

use catalog::Reference;
use i18n::exception;
use model::{
    BusinessDay, CardEvent, Cart, CartEvent, CustomerEvent, DrawerEvent, Event, LaneId, LocalTime,
    SaleEvent, SessionEvent, Sum, Tally, TrainingEvent,
};

use crate::exceptions::with_amount_at_stake;
use crate::log::apply::Rules;
use crate::state::store::day_key;
use crate::{
    Entry, ExceptionKind, Holder, LaneDayRecord, Result, StoreDayRecord, StoreView,
    SuspendedRecord, Table,
};

const VALID_CLOSES_KEY: &[u8] = b"valid-closes";
/// The number of days that were closed twice for which the store keeps telling head office the valid close.
const VALID_CLOSES_MAX: usize = 64;

impl Rules<'_> {
    pub fn apply_day_event(&mut self, entry: &Entry, event: &Event) -> Result<()> {
        self.track_end_of_day(entry.lane, event)?;

        let day = self.track_business_day(entry.lane, event)?;
        if Tally::counts(event)
            && let Some(day) = day
        {
            self.add_to_tally(entry.lane, &day, event)?;
        }

        match event {
            Event::Sale(SaleEvent::Suspended { ticket, open, .. }) => {
                self.suspend_sale(ticket, open)
            }
            Event::Sale(SaleEvent::Resumed {
                ticket,
                open,
                from: None,
                at,
                ..
            }) => self.resume_sale(entry, ticket, open, *at),
            Event::Sale(SaleEvent::Completed { receipt, .. }) => {
                self.report_late_receipts(entry, &receipt.day)
            }
            Event::Drawer(DrawerEvent::StoreClosed {
                day,
                lanes,
                books,
                by,
                at,
                ..
            }) => {
                let record = StoreDayRecord {
                    closed_on: entry.lane,
                    by: by.clone(),
                    at: *at,
                    lanes: lanes.clone(),
                    books: books.clone(),
                    reported_late: BTreeSet::new(),
                };
                self.close_store_day(entry, day, &record)
            }
            _ => Ok(()),
        }
    }

    pub fn add_to_tally(&mut self, lane: LaneId, day: &BusinessDay, event: &Event) -> Result<()> {
        let key = day_key(day, lane);
        let mut tally: Tally = self.row_or_default(Table::Tally, &key)?;
        tally.add(event);
        self.put_row(Table::Tally, &key, &tally)
    }

    /// Closes a business day for the store. If two partitioned lanes both closed the day, the close that
    /// appears first in the log wins.
    fn close_store_day(
        &mut self,
        entry: &Entry,
        day: &BusinessDay,
        record: &StoreDayRecord,
    ) -> Result<()> {
        if let Some(first) = self.view().store_day(day)? {
            let mut valid = self.view().valid_closes()?;
            valid.insert(*day, first.closed_on);
            if valid.len() > VALID_CLOSES_MAX {
                valid.pop_first();
            }
            self.put_row(Table::Meta, VALID_CLOSES_KEY, &valid)?;

            let twice = exception::ClosedTwice {
                day,
                first: self.lane_number(first.closed_on)?,
                second: self.lane_number(entry.lane)?,
            };
            return self.raise_conflict(ExceptionKind::ClosedTwice, day, entry.id(), twice.note());
        }

        self.put_row(Table::StoreDay, day.to_string(), record)?;
        self.report_late_receipts(entry, day)
    }

    /// If `day` is closed, raises one exception for each lane that has receipts which the Z report lacks. The
    /// store may apply such receipts before or after the close.
    pub fn report_late_receipts(&mut self, entry: &Entry, day: &BusinessDay) -> Result<()> {
        let Some(mut record) = self.view().store_day(day)? else {
            return Ok(());
        };

        for (lane, tally) in self.view().tallies(day)? {
            let Some(lane) = self.lane(lane)? else {
                continue;
            };
            let lane = lane.number;
            if record.late_receipts(lane, &tally).is_some() && record.reported_late.insert(lane) {
                let message = exception::ClosedWithout { day, lane }.note();
                self.raise_conflict(
                    ExceptionKind::LateReceipts,
                    (day, lane),
                    entry.id(),
                    message,
                )?;
                self.put_row(Table::StoreDay, day.to_string(), &record)?;
            }
        }
        Ok(())
    }

    /// Updates the lane's day state and returns the business day of `event`.
    pub fn track_business_day(
        &mut self,
        lane: LaneId,
        event: &Event,
    ) -> Result<Option<BusinessDay>> {
        let before = self.view().lane_day(lane)?;
        let mut after = before.clone();
        let cutoff = || self.view().settings().day_starts_at_hour;
        let day = after.advance_with(event, cutoff);

        if after != before {
            self.put_row(Table::LaneDay, lane.0, &after)?;
        }
        Ok(day)
    }

    fn suspend_sale(&mut self, ticket: &str, open: &Cart) -> Result<()> {
        // Another lane may have resumed the sale from a replica before this entry was applied.
        if self.view().suspended_record(ticket)?.is_some() {
            return Ok(());
        }

        self.replace_holds(&Holder::Ticket(ticket.to_owned()), &[], &open.reservations)?;
        let record = SuspendedRecord {
            open: Some(open.clone()),
            resumed_on: None,
        };
        self.put_row(Table::Suspended, ticket, &record)
    }

    fn resume_sale(
        &mut self,
        entry: &Entry,
        ticket: &str,
        cart: &Cart,
        at: LocalTime,
    ) -> Result<()> {
        let known: SuspendedRecord = self.row_or_default(Table::Suspended, ticket)?;
        if let Some(first) = known.resumed_on {
            let twice = exception::ResumedTwice {
                slip: ticket,
                first: self.lane_number(first)?,
                second: self.lane_number(entry.lane)?,
            };
            // Both sales count the payments that were made before the sale was suspended.
            let message = with_amount_at_stake(twice.note(), cart.amount_paid());
            self.raise_conflict(ExceptionKind::ResumedTwice, ticket, entry.id(), message)?;
            return self.record_second_recall(entry, (ticket, cart), first, at);
        }

        self.use_up_ticket(ticket, known.open, entry.lane)
    }

    /// Records that `lane` has resumed a ticket. `open` is its sale, unless that has yet to be applied.
    pub fn use_up_ticket(&mut self, ticket: &str, open: Option<Cart>, lane: LaneId) -> Result<()> {
        if let Some(open) = &open {
            self.replace_holds(&Holder::Ticket(ticket.to_owned()), &open.reservations, &[])?;
        }

        let record = SuspendedRecord {
            open: failpoints::instead("ticket-not-used-up", open, None),
            resumed_on: Some(lane),
        };
        self.put_row(Table::Suspended, ticket, &record)
    }
}

impl LaneDayRecord {
    /// Applies the next event of the lane's journal and returns its business day. The result depends on no
    /// other journal, so every lane and head office agree on it. It is the first of these that exists:
    ///
    ///  1. The day named in the event.
    ///  2. The day of the lane's open sale.
    ///  3. The day of the event's time, or the next one if the lane has already started it.
    ///  4. The day of the lane's last activity.
    pub fn advance(&mut self, event: &Event, day_starts_at_hour: u8) -> Option<BusinessDay> {
        self.advance_with(event, || day_starts_at_hour)
    }

    /// Like [`LaneDayRecord::advance`], but reads the cutoff only if the event needs it.
    fn advance_with(&mut self, event: &Event, cutoff: impl FnOnce() -> u8) -> Option<BusinessDay> {
        let day = match event {
            Event::Sale(SaleEvent::CartOpened { day, .. })
            | Event::Cart(CartEvent::DayChanged { day, .. }) => Some(*self.sale.insert(*day)),
            Event::Sale(SaleEvent::Resumed { open, .. }) => Some(*self.sale.insert(open.day)),
            Event::Sale(SaleEvent::Completed { receipt, .. }) => {
                self.unclosed.get_or_insert(receipt.day);
                Some(receipt.day)
            }
            Event::Drawer(DrawerEvent::DayOpened { day, .. }) => Some(*self.open.insert(*day)),
            Event::Drawer(DrawerEvent::DayClosed { day, .. }) => {
                self.open = None;
                self.unclosed = None;
                Some(*self.closed.insert(*day))
            }
            _ => event
                .posting_day()
                .or(self.sale)
                .or_else(|| match event_time(event) {
                    Some(at) => Some(
                        at.business_day_starting_at(cutoff())
                            .or_started_early(self.last),
                    ),
                    None => self.last,
                }),
        };
        self.last = day.or(self.last);

        match event {
            Event::Session(SessionEvent::SignedIn { employee, .. }) => {
                self.cashier = Some(employee.clone())
            }
            Event::Sale(SaleEvent::CartOpened { .. } | SaleEvent::Resumed { .. }) => {}
            // A cart that holds only a refused scan closes when that scan is dismissed.
            Event::Sale(_) | Event::Cart(CartEvent::ScanDismissed { .. }) => self.sale = None,
            _ => {}
        }

        day
    }
}

impl StoreDayRecord {
    /// Returns the totals that the Z report holds for the lane with this number.
    pub fn totals_of(&self, lane: u32) -> Option<&Tally> {
        let closed = self.lanes.iter().find(|closed| closed.number == lane)?;
        closed.totals.as_deref()
    }

    /// Returns the receipts that are in a lane's `current` totals for the day but not in the Z report.
    pub fn late_receipts(&self, lane: u32, current: &Tally) -> Option<Sum> {
        let reported = self
            .totals_of(lane)
            .map_or(Sum::default(), |at| at.receipts);
        (current.receipts.count > reported.count).then(|| Sum {
            count: current.receipts.count - reported.count,
            amount: current.receipts.amount.saturating_sub(reported.amount),
        })
    }
}

impl StoreView<'_> {
    /// Returns the latest days that were closed twice, each with the lane whose close is the valid one.
    pub fn valid_closes(&self) -> Result<BTreeMap<BusinessDay, LaneId>> {
        self.row_or_default(Table::Meta, VALID_CLOSES_KEY)
    }

    /// Returns the closing record of a business day, if the store has closed it.
    pub fn store_day(&self, day: &BusinessDay) -> Result<Option<StoreDayRecord>> {
        self.row(Table::StoreDay, day.to_string())
    }
}

pub fn event_time(event: &Event) -> Option<LocalTime> {
    match event {
        Event::Session(
            SessionEvent::SignedIn { at, .. }
            | SessionEvent::SignedOut { at }
            | SessionEvent::Approved { at, .. }
            | SessionEvent::ApprovedRemotely { at, .. }
            | SessionEvent::DateConfirmed { at, .. },
        )
        | Event::Sale(
            SaleEvent::CartOpened { at, .. }
            | SaleEvent::CartVoided { at, .. }
            | SaleEvent::Suspended { at, .. }
            | SaleEvent::Surrendered { at, .. }
            | SaleEvent::Resumed { at, .. },
        )
        | Event::Cart(CartEvent::TenderStarted { at, .. })
        | Event::Drawer(
            DrawerEvent::DayOpened { at, .. }
            | DrawerEvent::DayClosed { at, .. }
            | DrawerEvent::StoreClosed { at, .. }
            | DrawerEvent::DrawerOpened { at, .. }
            | DrawerEvent::DrawerAssigned { at, .. }
            | DrawerEvent::NoSale { at, .. }
            | DrawerEvent::CashMoved { at, .. }
            | DrawerEvent::TenderDropped { at, .. }
            | DrawerEvent::SafeCounted { at, .. }
            | DrawerEvent::SafeAdjusted { at, .. }
            | DrawerEvent::BalancesWrittenOff { at, .. }
            | DrawerEvent::TenderCorrected { at, .. }
            | DrawerEvent::PrepaymentRefunded { at, .. }
            | DrawerEvent::DrawerCounted { at, .. }
            | DrawerEvent::ReportedZ { at, .. }
            | DrawerEvent::BalancesOpened { at, .. },
        )
        | Event::Customer(
            CustomerEvent::CustomerSaved { at, .. }
            | CustomerEvent::CustomersMerged { at, .. }
            | CustomerEvent::CustomerErased { at, .. },
        )
        | Event::Training(
            TrainingEvent::TrainingStarted { at, .. } | TrainingEvent::TrainingEnded { at, .. },
        )
        | Event::Card(
            CardEvent::CardIntentCreated { at, .. }
            | CardEvent::CardCanceled { at, .. }
            | CardEvent::CardResponded { at, .. }
            | CardEvent::CardSettled { at, .. }
            | CardEvent::CardWrittenOff { at, .. }
            | CardEvent::GiftCardReclaimed { at, .. }
            | CardEvent::CardDeferred { at, .. },
        ) => Some(*at),
        Event::Card(CardEvent::CardRequested { request }) => Some(request.at),
        Event::Customer(CustomerEvent::InvoiceIssued { invoice, .. }) => Some(invoice.at),
        Event::Stock(event) => Some(event.at()),
        _ => None,
    }
}
