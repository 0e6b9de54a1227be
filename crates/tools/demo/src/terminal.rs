//! Simulated card terminals for the demo's lanes. They charge no real cards and run for as long as the demo
//! does.

use std::ffi::OsString;

use devices::nexo::{PaymentBehavior, Simulator};

/// How often a card is declined, as one in N.
pub const DECLINED_ONE_IN: u64 = 8;

/// A lane's simulated card terminal.
pub struct DemoTerminal {
    pub simulator: Simulator,
    lane: u32,
}

impl DemoTerminal {
    /// Starts a terminal on a free port. Returns `None` if no port is available.
    pub fn start(lane: u32) -> Option<DemoTerminal> {
        let script = |before: u64| {
            if (before + 1).is_multiple_of(DECLINED_ONE_IN) {
                PaymentBehavior::Decline
            } else {
                PaymentBehavior::Approve
            }
        };
        let simulator = Simulator::start(0, Box::new(script)).ok()?;
        Some(DemoTerminal { simulator, lane })
    }

    /// Returns the command-line arguments that connect a lane to this terminal.
    pub fn lane_args(&self) -> [OsString; 2] {
        let at = format!("POI-{}@{}", self.lane, self.simulator.address());
        ["--terminal".into(), at.into()]
    }
}
