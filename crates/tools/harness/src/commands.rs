//! The commands that nearly every sale needs.

use model::{Command, ItemCommand, PaymentMethod, Pin, SessionCommand, TenderCommand};

/// Pays the exact amount due in cash.
pub const CASH: Command = Command::Tender(TenderCommand::TenderCash {
    amount: None,
    expect: None,
});

/// Pays the amount due by card.
pub const CARD: Command = Command::Tender(TenderCommand::Tender {
    with: PaymentMethod::Card { tip: None },
    amount: None,
    expect: None,
});

pub fn scan(code: &str) -> Command {
    Command::Item(ItemCommand::Scan {
        code: code.to_owned(),
        quantity: None,
    })
}

pub fn sign_in(employee: &str, pin: &str) -> Command {
    Command::Session(SessionCommand::SignIn {
        employee: employee.into(),
        pin: Pin(pin.to_owned()),
    })
}
