//! Work on stock and customers in the back office. It follows the same rules as at a register, but does not
//! depend on any register's state.

use std::collections::BTreeMap;

use catalog::Employee;
use model::{
    BusinessDay, Cashier, CustomerCommand, EnteredStockLine, Event, LaneId, LocalTime, Refusal,
    Register, StockBooking, StockCorrection, StockEvent, StockMovement, StockOperation, StockStamp,
    StockTransferAction, format_milli,
};

use money::{MILLI_MAX, QuantityError};

use super::stock::{StockArgs, booking, move_stock, on_hand_milli};
use super::transfers::decide_numbered;
use crate::session::employees::Operator;
use crate::{Context, Decider, Decision};

/// The reason of the adjustment that undoes a count.
const UNDO: &str = "undo";

/// An employee whom the caller has already authenticated.
pub struct OfficeClerk<'a> {
    cashier: Cashier,
    ctx: &'a Context<'a>,
}

impl<'a> OfficeClerk<'a> {
    pub fn new(employee: &Employee, ctx: &'a Context<'a>) -> OfficeClerk<'a> {
        let cashier = Cashier {
            employee: employee.id.clone(),
            name: employee.name.clone(),
            role: employee.role,
            since: ctx.now,
        };
        OfficeClerk { cashier, ctx }
    }

    /// Decides a new customer, an edit, a merge or an erasure.
    pub fn change_customer(&self, command: &CustomerCommand) -> Decision {
        Decider::new(
            &Register::default(),
            &Operator::alone(&self.cashier),
            self.ctx,
        )
        .decide_customer_command(command)
    }

    /// Decides a delivery, a count or an adjustment of one item.
    pub fn move_stock(
        &self,
        operation: &StockOperation,
        line: &EnteredStockLine,
        cost: Option<&str>,
    ) -> Decision {
        let args = StockArgs {
            code: &line.code,
            quantity: &line.quantity,
            lot: line.lot.as_deref(),
            cost,
            // A page asks about a whole worksheet at once.
            is_confirmed: true,
        };
        move_stock(&Operator::alone(&self.cashier), &args, operation, self.ctx)
    }

    /// Books the lines of a delivery or a return to a supplier as of the time at which they `moved`. They count once,
    /// however many lanes post the same `document`.
    pub fn post_lines(
        &self,
        document: &str,
        moved: LocalTime,
        mut lines: Vec<Event>,
    ) -> Vec<Event> {
        let mut repeats = BTreeMap::new();
        for event in &mut lines {
            if let Event::Stock(StockEvent::StockMoved {
                item, lot, booked, ..
            }) = event
            {
                let place = format!("{item}/{}", lot.as_deref().unwrap_or_default());
                let repeat: &mut u32 = repeats.entry(place.clone()).or_default();
                *repeat += 1;
                *booked = Some(Box::new(StockBooking {
                    document: Some(format!("{document}/{repeat}/{place}")),
                    ..booking(moved, self.ctx)
                }));
            }
        }
        lines
    }

    /// Returns the moment as of which goods count that moved on `day`: now if that is today, and otherwise the start
    /// of the day.
    pub fn moment_on(&self, day: BusinessDay) -> LocalTime {
        let hour = self.ctx.settings().day_starts_at_hour;
        let now = self.ctx.now;
        if day >= now.business_day_starting_at(hour) {
            now
        } else {
            day.start(hour, now)
        }
    }

    /// Decides the correction of the `known` version of a movement. The caller checks the permissions.
    pub fn correct_stock(&self, known: &StockMovement, new: &StockCorrection) -> Decision {
        if !(0..=MILLI_MAX).contains(&new.milli) {
            return Err(Refusal::bad_quantity(QuantityError::OutOfRange(
                format_milli(new.milli),
            )));
        }
        if new
            .cost
            .is_some_and(|cost| !cost.is_valid() || cost.currency != self.ctx.currency())
        {
            return Err(Refusal::BadCost);
        }

        let (sign, cost) = match known.operation {
            StockOperation::Receive { .. } => (1, new.cost),
            StockOperation::ReturnToSupplier { .. } => (-1, new.cost),
            StockOperation::SupplierCredit { .. } => (-1, Some(new.cost.ok_or(Refusal::BadCost)?)),
            _ => (if known.milli > 0 { 1 } else { -1 }, None),
        };
        let mut movement = StockMovement {
            milli: new.milli * sign,
            cost,
            revision: known.revision.saturating_add(1),
            ..known.clone()
        };
        if new.day != known.day {
            let moved = self.moment_on(new.day);
            let entered = StockStamp {
                ms: self.ctx.now.unix_ms,
                lane: 0,
                ..known.stamp
            };
            movement.stamp = entered.dated(moved.unix_ms);
            movement.day = booking(moved, self.ctx).day;
        }

        Ok(vec![Event::Stock(StockEvent::StockCorrected {
            movement: Box::new(movement),
            replaced_milli: known.milli,
            by: self.cashier.employee.clone(),
            at: self.ctx.now,
        })])
    }

    /// Returns the adjustment that takes back the variance of the count in a lane's entry `seq`, right after the
    /// shelf was `counted`. The caller checks that no later count has replaced it.
    pub fn undo_count(
        &self,
        (lane, seq): (LaneId, u64),
        counted: LocalTime,
        count: StockEvent,
    ) -> Option<Event> {
        let StockEvent::StockCounted {
            item,
            code,
            lot,
            count,
            before_milli,
            ..
        } = count
        else {
            return None;
        };

        let milli = before_milli.unwrap_or(0).saturating_sub(count.milli);
        // A first count was opening stock, so taking it back is no loss.
        let operation = match before_milli {
            None => StockOperation::Count,
            Some(_) => StockOperation::Adjust {
                reason: UNDO.to_owned(),
            },
        };
        let booked = StockBooking {
            moved_ms: Some(counted.unix_ms.saturating_add(1)),
            document: Some(format!("{UNDO}/{lane}/{seq}")),
            ..booking(counted, self.ctx)
        };
        (milli != 0).then(|| {
            Event::Stock(StockEvent::StockMoved {
                before_milli: on_hand_milli(&item, lot.as_deref(), self.ctx),
                item,
                code,
                lot,
                operation,
                milli,
                cost: None,
                booked: Some(Box::new(booked)),
                by: self.cashier.employee.clone(),
                at: self.ctx.now,
            })
        })
    }

    /// Decides a step of a transfer. A new transfer is numbered with `serial`, which this lane must never
    /// use again. The register's own series of numbers is not affected.
    pub fn transfer(
        &self,
        action: &StockTransferAction,
        lines: &[EnteredStockLine],
        serial: u64,
    ) -> Decision {
        let mut events = decide_numbered(
            &format!("B{serial}"),
            &Operator::alone(&self.cashier),
            action,
            Some(lines),
            self.ctx,
        )?;

        for event in &mut events {
            if let Event::Stock(StockEvent::TransferRecorded { is_new, .. }) = event {
                *is_new = false;
            }
        }
        Ok(events)
    }
}
