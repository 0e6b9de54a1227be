//! Card payments over the nexo Retailer protocol: the lane's client and a terminal simulator.
//!
//! A full card number never passes through this module, and a lost response never causes a double charge. See
//! [`Terminal::pay`].

mod frame;
mod message;
mod operations;
mod response;
mod simulator;
mod store_and_forward;
mod terminal;

pub use simulator::{Charge, PaymentBehavior, PaymentScript, ResponseLossScript, Simulator};
pub use terminal::{
    Approval, CardDetails, PaymentNumber, PaymentOutcome, Terminal, TerminalError,
    TerminalPreferences, TerminalSettings, TerminalTransport,
};
