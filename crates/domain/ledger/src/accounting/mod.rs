//! Postings, business days, and the totals that are derived from them.

pub(crate) mod books;
pub(crate) mod day;
pub(crate) mod day_total;
pub(crate) mod due;
pub(crate) mod invariants;
pub(crate) mod opening_balances;
pub(crate) mod post;
pub(crate) mod safe;
