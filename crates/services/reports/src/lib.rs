//! Reports: one schema, its derivation from journal entries, and the queries. The same SQL runs on SQLite at a
//! lane ([`ReportFile`]), and on SQLite or PostgreSQL at head office.
//!
//! Invariants:
//!
//! - A store's rows are a function of its journals. They do not depend on how the entries were batched or
//!   interleaved, so they can always be rebuilt, and head office's equal the store's own. The exception is
//!   that a lane deletes receipt lines after [`LINE_DAYS`].
//! - Amounts other than costs are copied from receipts, and amounts in different currencies are never added.
//! - Every key begins with the store, so that Citus can distribute the tables.
//! - At head office, the totals of each region and of the chain change in the same transaction as their stores'.
//! - Like the journals, the tables identify customers only by number. Erasing a customer changes nothing here.

pub mod accounting;
mod balances;
mod db;
mod derive;
mod file;
mod movements;
mod origin;
mod projection;
mod pruning;
mod query;
mod rollup;
pub mod sqlite;
mod types;
pub mod value;

pub use balances::{BalanceMovement, balance_movements};
pub use db::{DISTINCT_KEYS, ReportDb, ReportError, add_rows};
pub use file::ReportFile;
pub use movements::receipt_costs;
pub use projection::{ReportBatch, clear, cursors, cursors_of_stores, table_names};
pub use pruning::{LINE_DAYS, first_kept_day};
pub use query::lists::{audit_trail, cash_counts, day_closes, receipts, stock_movements};
pub use query::outages::outages;
pub use query::store_names;
pub use query::totals::{
    daily_quantities, item_sales, loss_prevention, promotions, sales, sales_before_hour,
    sales_total, taxes_by_authority, taxes_by_rate, tenders,
};
pub use rollup::add_to_sums;
pub use types::*;

/// The report tables, in PostgreSQL's dialect. The host adds a table `store (store, name, region)`.
const SCHEMA: &str = include_str!("../schema.sql");
