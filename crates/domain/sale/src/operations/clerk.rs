//! Work on stock and customers in the back office. It follows the same rules as at a register, but does not
//! depend on any register's state.

use std::collections::BTreeMap;

use catalog::Employee;
use model::{
    Cashier, CustomerCommand, EnteredStockLine, Event, LaneId, Register, StockEvent,
    StockOperation, StockTransferAction,
};

use super::costs::Costing;
use super::stock::{StockArgs, move_stock};
use super::transfers::decide_numbered;
use crate::session::employees::Operator;
use crate::{Context, Decider, Decision};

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

    /// Books the lines of a delivery together. They count once, however many lanes post the same `document`.
    pub fn post_delivery(&self, document: &str, lines: Vec<Event>) -> Vec<Event> {
        let mut events = Costing::new(self.ctx).book_events(lines);
        let mut repeats = BTreeMap::new();
        for event in &mut events {
            if let Event::Stock(StockEvent::StockMoved {
                item,
                lot,
                booked: Some(booked),
                ..
            }) = event
            {
                let place = format!("{item}/{}", lot.as_deref().unwrap_or_default());
                let repeat: &mut u32 = repeats.entry(place.clone()).or_default();
                *repeat += 1;
                booked.document = Some(format!("{document}/{repeat}/{place}"));
            }
        }
        events
    }

    /// Returns the movements that undo these journal entries. The caller checks the permissions, and leaves out
    /// the items that have been counted since.
    pub fn undo_stock(&self, entries: Vec<(LaneId, u64, StockEvent)>) -> Vec<Event> {
        Costing::new(self.ctx).undo(entries, &self.cashier.employee)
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
