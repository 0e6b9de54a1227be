//! Simulated card terminals for the demo's lanes. They charge no real cards and run for as long as the demo
//! does.

use devices::nexo::{PaymentBehavior, Simulator};

/// How often a card is declined, as one in N.
pub const DECLINED_ONE_IN: u64 = 8;

/// Starts a lane's terminal on a free port. Returns `None` if no port is available.
pub fn start() -> Option<Simulator> {
    let script = |before: u64| {
        if (before + 1).is_multiple_of(DECLINED_ONE_IN) {
            PaymentBehavior::Decline
        } else {
            PaymentBehavior::Approve
        }
    };
    Simulator::start(0, Box::new(script)).ok()
}
