//! Work on stock and customers in the back office. It follows the same rules as at a register, but does not
//! depend on any register's state.

use catalog::Employee;
use model::{
    Cashier, CustomerCommand, EnteredStockLine, Event, Refusal, Register, StockOperation,
    StockTransferAction,
};

use super::stock::{StockArgs, move_stock};
use super::transfers::decide_numbered;
use crate::Context;
use crate::session::employees::Operator;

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

    fn operator(&self) -> Operator<'_> {
        Operator {
            cashier: &self.cashier,
            approver: None,
        }
    }

    /// Decides a new customer, an edit, a merge or an erasure.
    pub fn change_customer(&self, command: &CustomerCommand) -> Result<Vec<Event>, Refusal> {
        super::customers::decide(&Register::default(), &self.operator(), command, self.ctx)
    }

    /// Decides a delivery, a count or an adjustment of one item.
    pub fn move_stock(
        &self,
        operation: &StockOperation,
        line: &EnteredStockLine,
        cost: Option<&str>,
    ) -> Result<Vec<Event>, Refusal> {
        let args = StockArgs {
            code: &line.code,
            quantity: &line.quantity,
            lot: line.lot.as_deref(),
            cost,
        };
        move_stock(&self.operator(), &args, operation, self.ctx)
    }

    /// Decides a step of a transfer. A new transfer is numbered with `serial`, which this lane must never
    /// use again. The register's own series of numbers is not affected.
    pub fn transfer(
        &self,
        action: &StockTransferAction,
        lines: &[EnteredStockLine],
        serial: u64,
    ) -> Result<Vec<Event>, Refusal> {
        let mut events = decide_numbered(
            &format!("B{serial}"),
            &self.operator(),
            action,
            Some(lines),
            self.ctx,
        )?;

        for event in &mut events {
            if let Event::Stock(model::StockEvent::TransferRecorded { is_new, .. }) = event {
                *is_new = false;
            }
        }
        Ok(events)
    }
}
