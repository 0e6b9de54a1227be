//! Card payments over the nexo Retailer protocol: the lane's client and a terminal simulator.
//!
//! A full card number never passes through this module, and a lost response never causes a double charge. See
//! [`Terminal::execute_request`].

mod frame;
mod message;
mod operations;
mod provider;
mod response;
mod simulator;
mod terminal;

pub use cards::TerminalPreferences;
pub use operations::payment_id;
pub use provider::{Nexo, NexoTerminal};
pub use simulator::{
    AcquirerResult, Charge, PaymentBehavior, PaymentScript, ResponseLossScript, ReversalBehavior,
    Simulator,
};
pub use terminal::{Terminal, TerminalError, TerminalSettings, TerminalTransport};
