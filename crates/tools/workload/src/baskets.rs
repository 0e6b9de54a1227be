//! Shopping baskets for robot cashiers, simulations and benchmarks, and a reader for files of past sales.

mod basket;
mod file;

pub use basket::{LineAmount, ShopperBehavior, ShoppingTrip, TripLine, TripScan};
pub use file::{BasketFile, read_baskets};
