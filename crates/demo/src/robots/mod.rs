//! Robot cashiers: they ring up baskets on running lanes, through the local API and nothing else.
//!
//! Invariant: a basket is rung up once. One robot takes it and finishes it on one lane, or puts it aside there
//! for the next robot of any lane to finish; every
//! command carries an id made of the basket and the step, and is sent again under that id until the
//! lane answers, so a lane may be killed at any moment. What was taken is written down before the
//! first command, so that robots started later go on where these were stopped.
//!
//! Robots do not start, stop or repair lanes.

mod cashier;
mod crew;
mod generate;
mod habits;
mod patience;
mod paying;
mod progress;
mod till;
mod work;

pub use cashier::{Pace, RobotCashier};
pub use crew::{Crew, RobotReport};
pub use generate::Shoppers;
pub use progress::{Begin, ProgressFile};
pub use work::{BasketSource, Work};
