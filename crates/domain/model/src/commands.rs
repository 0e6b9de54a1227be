//! Constructors for the most common commands.

use crate::{
    CartCommand, Command, CustomerCommand, ItemCommand, PaymentMethod, Pin, SessionCommand,
    StockCommand, StockOperation, TenderCommand,
};

/// Pays the exact amount due in cash.
pub const CASH: Command = tender_cash(None);

/// Pays the amount due by card.
pub const CARD: Command = tender(PaymentMethod::Card { tip: None }, None);

pub const fn tender_cash(amount: Option<String>) -> Command {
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

pub fn void_cart(reason: &str) -> Command {
    Command::Cart(CartCommand::VoidCart {
        reason: reason.to_owned(),
    })
}

pub fn scan(code: &str) -> Command {
    Command::Item(ItemCommand::Scan {
        code: code.to_owned(),
        quantity: None,
        cart: None,
    })
}

pub fn sign_in(employee: &str, pin: &str) -> Command {
    Command::Session(SessionCommand::SignIn {
        employee: employee.into(),
        pin: Pin(pin.to_owned()),
    })
}

/// Adds an employee's approval to a command.
pub fn approved(command: Command, employee: &str, pin: &str, reason: &str) -> Command {
    Command::Session(SessionCommand::Approved {
        employee: employee.into(),
        pin: Pin(pin.to_owned()),
        command: Box::new(command),
        reason: reason.to_owned(),
        request: None,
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
        cart: None,
    })
}

pub fn set_customer(id: &str) -> Command {
    Command::Customer(CustomerCommand::SetCustomer {
        customer: id.into(),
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
        is_confirmed: true,
        code: item.to_owned(),
        quantity,
        operation,
        lot: None,
        cost,
    })
}
