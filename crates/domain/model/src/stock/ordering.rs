//! Suggested orders.

/// The number of days whose sales a suggested order is based on.
pub const DEMAND_DAYS: u32 = 42;

/// An item's sales over the last [`DEMAND_DAYS`] days.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct RecentDemand {
    /// The quantity sold less returns, in thousandths of the item's unit.
    pub sold_milli: i64,
    /// The number of those days on which the item could be bought.
    pub days_in_stock: u32,
}
