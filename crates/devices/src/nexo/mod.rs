//! Card payments over the nexo Retailer protocol: the lane's side, and a terminal simulator.
//!
//! A card number never passes through here whole, and a lost answer never charges twice: see
//! [`Terminal::pay`].

mod answer;
mod frame;
mod later;
mod message;
mod simulator;
mod terminal;
mod work;

pub use simulator::{Behaviour, Charge, Losing, Script, Simulator};
pub use terminal::{
    Approval, PaymentNumber, PaymentOutcome, ReadCard, Terminal, TerminalError, TerminalSettings,
    TerminalStyle, TerminalTransport,
};
