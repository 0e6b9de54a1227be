//! Open and completed sales, their returns, and their card payments.

pub(crate) mod abandoned_cards;
pub(crate) mod card_results;
pub(crate) mod cards;
pub(crate) mod contest;
pub(crate) mod duplicates;
pub(crate) mod finished;
pub(crate) mod gift_card_claims;
pub(crate) mod held_copies;
pub(crate) mod open_sales;
pub(crate) mod receipt_list;
pub(crate) mod returns;
pub(crate) mod salvaged;
pub(crate) mod stranded;
pub(crate) mod stray_charges;
pub(crate) mod takeovers;
