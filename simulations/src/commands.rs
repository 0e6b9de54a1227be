//! The register commands that simulated people send most often.

use model::{
    CartCommand, Command, CustomerCommand, Event, ItemCommand, PaymentMethod, Pin, PricingCommand,
    Receipt, SaleEvent, SessionCommand, StockCommand, StockOperation, TenderCommand,
};

use crate::fixtures::PIN;

/// Pays the balance in cash.
pub const CASH: Command = cash(None);
/// Pays the balance by card.
pub const CARD: Command = tender(PaymentMethod::Card { tip: None }, None);
pub const SUSPEND: Command = Command::Cart(CartCommand::Suspend);
pub const CANCEL_TENDER: Command = Command::Tender(TenderCommand::CancelTender);

pub const fn cash(amount: Option<String>) -> Command {
    Command::Tender(TenderCommand::TenderCash {
        amount,
        expect: None,
    })
}

pub const fn tender(with: PaymentMethod, amount: Option<String>) -> Command {
    Command::Tender(TenderCommand::Tender {
        with,
        amount,
        expect: None,
    })
}

pub fn pay_with(method: PaymentMethod) -> Command {
    tender(method, None)
}

pub fn pay_part_with(method: PaymentMethod, amount: impl ToString) -> Command {
    tender(method, Some(amount.to_string()))
}

pub fn pay_part_in_cash(amount: impl ToString) -> Command {
    cash(Some(amount.to_string()))
}

pub fn scan_code(code: &str) -> Command {
    Command::Item(ItemCommand::Scan {
        code: code.to_owned(),
        quantity: None,
    })
}

pub fn scan_quantity(code: &str, quantity: impl ToString) -> Command {
    Command::Item(ItemCommand::Scan {
        code: code.to_owned(),
        quantity: Some(quantity.to_string()),
    })
}

pub fn sell_item(code: String, serial: Option<String>) -> Command {
    Command::Item(ItemCommand::Sell {
        code,
        quantity: None,
        price: None,
        serial,
        chosen: Vec::new(),
        lot: None,
    })
}

pub fn sign_in_as(employee: &str) -> Command {
    Command::Session(SessionCommand::SignIn {
        employee: employee.into(),
        pin: Pin(PIN.to_owned()),
    })
}

pub fn set_customer(id: &str) -> Command {
    Command::Customer(CustomerCommand::SetCustomer {
        customer: id.into(),
    })
}

pub fn single_use_coupon(code: &str, serial: &str) -> Command {
    Command::Pricing(PricingCommand::Coupon {
        code: format!("{code}:{serial}"),
    })
}

pub fn void_cart(reason: &str) -> Command {
    Command::Cart(CartCommand::VoidCart {
        reason: reason.to_owned(),
    })
}

pub fn resume_sale(ticket: &str) -> Command {
    Command::Cart(CartCommand::Resume {
        ticket: ticket.to_owned(),
    })
}

pub fn at_risk(command: Command, reason: &str) -> Command {
    Command::Session(SessionCommand::AtRisk {
        command: Box::new(command),
        reason: reason.to_owned(),
    })
}

pub fn move_stock(
    item: &str,
    quantity: String,
    operation: StockOperation,
    cost: Option<String>,
) -> Command {
    Command::Stock(StockCommand::Stock {
        code: item.to_owned(),
        quantity,
        operation,
        lot: None,
        cost,
    })
}

/// Returns the receipt of the sale that a command completed, if any.
pub fn find_receipt(events: &[Event]) -> Option<&Receipt> {
    events.iter().find_map(|event| match event {
        Event::Sale(SaleEvent::Completed { receipt, .. }) => Some(receipt.as_ref()),
        _ => None,
    })
}
