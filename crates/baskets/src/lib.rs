//! Shopping baskets for robots, simulations and benchmarks: their type, and a reader for files of past ones.

mod basket;
mod file;

pub use basket::{Habit, LineAmount, Ring, ShoppingTrip, TripLine};
pub use file::{BasketFile, FileProblem, read_baskets};
