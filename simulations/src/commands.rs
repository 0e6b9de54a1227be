//! The register commands that simulated people send most often.

pub use model::commands::{
    CARD, CASH, approved, at_risk, move_stock, scan, sell_item, set_customer, tender, tender_cash,
    void_cart,
};
use model::{
    CartCommand, Command, Event, ItemCommand, PaymentMethod, PricingCommand, Receipt, TenderCommand,
};

use crate::fixtures::PIN;

pub const SUSPEND: Command = Command::Cart(CartCommand::Suspend);
pub const CANCEL_TENDER: Command = Command::Tender(TenderCommand::CancelTender);

pub fn pay_with(method: PaymentMethod) -> Command {
    tender(method, None)
}

pub fn pay_part_with(method: PaymentMethod, amount: impl ToString) -> Command {
    tender(method, Some(amount.to_string()))
}

pub fn pay_part_in_cash(amount: impl ToString) -> Command {
    tender_cash(Some(amount.to_string()))
}

pub fn scan_quantity(code: &str, quantity: impl ToString) -> Command {
    Command::Item(ItemCommand::Scan {
        code: code.to_owned(),
        quantity: Some(quantity.to_string()),
        cart: None,
    })
}

pub fn sign_in_as(employee: &str) -> Command {
    model::commands::sign_in(employee, PIN)
}

pub fn single_use_coupon(code: &str, serial: &str) -> Command {
    Command::Pricing(PricingCommand::Coupon {
        code: format!("{code}:{serial}"),
    })
}

pub fn resume_sale(ticket: &str) -> Command {
    Command::Cart(CartCommand::Resume {
        ticket: ticket.to_owned(),
    })
}

/// Returns the receipt of the sale that a command completed, if any.
pub fn find_receipt(events: &[Event]) -> Option<&Receipt> {
    events.iter().find_map(Event::receipt)
}
