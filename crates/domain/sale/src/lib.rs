//! The sale as a pure state machine: `decide` turns a command into events or a typed refusal, `evolve`
//! applies events to the register's state, and `price_cart` computes a cart's totals. The commands, events
//! and state are defined in the `model` crate.
//!
//! A register's state is always the fold of its events, so it can be rebuilt from the journal. This crate
//! does no I/O and uses no clock or randomness: the time, the catalog and the promotion book are passed as
//! arguments.

mod cart;
mod context;
mod decide;
mod input;
mod keys;
mod operations;
mod payment;
mod pricing;
mod register;
mod reservations;
mod returns;
mod session;
mod store_queries;

use context::{Decision, Result};
use decide::Decider;

pub use cart::custom_amounts::{
    default_tax, is_reserved_code, look_up_item, untaxed, usual_age_min,
};
pub use cart::takeover::{reverse_stray_charge, surrender_sale, surrender_ticket};
pub use context::{Context, DecideError, Lookups, Need, Reservations, finish_decision};
pub use decide::{decide, decide_without_fetching, refusal_events, wrong_pin_events};
pub use keys::keys;
pub use operations::clerk::OfficeClerk;
pub use operations::costs::move_merged_stock;
pub use operations::customers as customer_rules;
pub use operations::day::{day_to_close, reclaim_gift_card, write_off_balances, write_off_card};
pub use operations::drawer::adjust_safe;
pub use operations::stock_review;
pub use payment::card::{handle_card_response, record_card_intent};
pub use payment::offline::offline_cards_left;
pub use pricing::limits::unavailable_promotions;
pub use pricing::price::{
    build_basket, build_shopper, explain_promotions, past_basket, price_cart, promotion_hints,
};
pub use pricing::price_check::{price_check, savings_for_customer};
pub use pricing::reprice::repriced_total;
pub use register::{evolve, skip_quarantined};
pub use returns::duplicates::void_duplicate;
pub use returns::history::{add_to_history, deduct_returns};
pub use returns::lookup::match_lines;
pub use returns::refunds::refund_options;
pub use session::approvals::{OpenApprovalRequest, approve_remotely, decline_request};
pub use session::employees::verify_role;
pub use session::lock::{lock_register, recover_pin};
pub use store_queries::{BalanceElsewhere, LiveQueries, NoOtherLanes, StoreQueries};
