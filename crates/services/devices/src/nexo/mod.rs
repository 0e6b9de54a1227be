//! Card payments over the nexo Retailer protocol: the lane's client and a terminal simulator.
//!
//! A full card number never passes through this module, and a lost response never causes a double charge. See
//! [`Terminal::execute_request`].

mod frame;
mod message;
mod operations;
mod response;
mod simulator;
mod terminal;

pub use operations::payment_id;
pub use simulator::{
    AcquirerResult, Charge, PaymentBehavior, PaymentScript, ResponseLossScript, ReversalBehavior,
    Simulator,
};
pub use terminal::{
    Terminal, TerminalError, TerminalPreferences, TerminalSettings, TerminalTransport,
};
