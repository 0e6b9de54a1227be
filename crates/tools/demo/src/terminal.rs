//! Simulated card terminals for the demo's lanes. They charge no real cards and run for as long as the demo
//! does.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use devices::nexo::{PaymentBehavior, Simulator};

/// How often a card is declined, as one in N.
pub const DECLINED_ONE_IN: u64 = 8;

/// Starts a lane's terminal on a free port. Returns `None` if no port is available. It declines no card while
/// `is_card_good` is set.
pub fn start(is_card_good: Arc<AtomicBool>) -> Option<Simulator> {
    let script = move |before: u64| {
        if (before + 1).is_multiple_of(DECLINED_ONE_IN) && !is_card_good.load(Ordering::SeqCst) {
            PaymentBehavior::Decline
        } else {
            PaymentBehavior::Approve
        }
    };
    Simulator::start(0, Box::new(script)).ok()
}
