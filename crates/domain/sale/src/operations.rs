//! Work outside a sale: the drawer, the business day, stock and customers.

pub(crate) mod clerk;
pub(crate) mod costs;
pub(crate) mod counting;
pub mod customers;
pub(crate) mod day;
pub(crate) mod drawer;
pub(crate) mod stock;
pub mod stock_review;
pub(crate) mod transfers;
