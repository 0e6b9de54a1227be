//! The rules for changing reference data: defaults, validation, permissions and the review of likely mistakes.
//!
//! Every change goes through [`decide()`], whether it comes from the window, a page, the API, a file or head
//! office. A front end only parses its input and displays the [`Decision`]. This crate does no I/O and uses no
//! clock or randomness.

mod access;
mod categories;
mod command;
mod companions;
mod decide;
mod decision;
mod describe;
mod employees;
mod item_index;
mod items;
mod products;
mod review;
mod settings;
mod state;
mod taxes;
mod validation;

pub use access::{Access, AccessScope, Actor, Permit, Reach};
pub use categories::{review_own_items, with_defaults};
pub use command::{AdminCommand, AdminRequest, EmployeeEdit, ItemFields, ItemFlag};
pub use companions::{COMPANION_FIELDS, review_missing_companions};
pub use decide::decide;
pub use decision::{AdminRefusal, Change, Decision, Question};
pub use describe::{Mention, describe, describe_with};
pub use employees::NO_PIN;
pub use item_index::ItemIndex;
pub use items::{
    FAVORITES, TILES_MAX, blank_item, check_item, is_generated_number, look_up, parse_scan,
};
pub use products::ProductFields;
pub use review::dependents::{concerns_dependents, review_dependents, with_terms_of_parts};
pub use review::neighbors::review_neighbors;
pub use review::regrouping::{regrouped, review_regrouping};
pub use review::reversal::{review_reversal, review_reversed_rates};
pub use review::units::{converted_items, review_promoted_units};
pub use review::{
    banned_goods, describe_sale_terms, has_surcharge, keep_unstated_terms, merge_effects,
    review_released_lots, review_stock, review_successors, review_tax_inclusion,
    review_unchecked_lots, terms_only_in_store,
};
pub use sale::customer_rules;
pub use sale::stock_review::KnownStock;
pub use settings::{SettingsError, settings_error};
pub use state::{AdminState, DecisionSite, ScheduledWrite};
pub use taxes::{follow_twins, taxes_left_behind, twin_of};
pub use validation::{card_data_error, promotions_error, record_error};
