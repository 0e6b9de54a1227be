//! Work outside a sale: the drawer, the business day, stock, customers and fiscal signatures.

pub(crate) mod clerk;
pub(crate) mod counting;
pub(crate) mod customers;
pub(crate) mod day;
pub(crate) mod drawer;
pub(crate) mod signing;
pub(crate) mod stock;
pub(crate) mod transfers;
