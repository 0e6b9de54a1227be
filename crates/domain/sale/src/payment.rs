//! Tenders: cash, cards, stored value, points and customer accounts.

pub(crate) mod accounts;
pub(crate) mod card;
mod corrections;
pub(crate) mod ebt;
pub(crate) mod external;
pub(crate) mod funding;
pub(crate) mod gift_cards;
pub(crate) mod methods;
pub(crate) mod offline;
pub(crate) mod points;
pub(crate) mod prepayments;
pub(crate) mod tender;
pub(crate) mod unverified;
pub(crate) mod vouchers;
