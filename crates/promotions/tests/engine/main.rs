//! What the engine gives, and that nothing better can be given.

mod case_list;
mod cases;
mod common;
mod exact;
mod explained;
mod findings;
mod golden;
mod groups;
mod guide;
mod laws;
mod limited;
mod makers_coupons;
mod refunds;
mod schema;
mod slips;
mod volume;
