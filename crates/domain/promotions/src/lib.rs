//! The promotion engine: compiles promotion files into a book and prices baskets with it.
//!
//! `PromotionFile::parse` reads a merchandiser's file and reports errors by line. `CompiledBook::compile`
//! prepares the file once, and `evaluate` runs after every scan.
//!
//! The engine is pure: it does no I/O and does not depend on a clock, randomness or hash map order. The same
//! book, basket, customer and time produce byte-identical pricing on every lane. When promotions compete for
//! a unit, the unit takes part in at most one of them, and the customer gets the best combination.
//! `Pricing::proven` reports whether the search proved that combination optimal.

mod apportion;
mod basket;
mod book;
mod cheapest;
mod check;
mod conditions;
mod evaluate;
mod example;
mod explain;
mod file;
mod limits;
mod loyalty;
mod manual_discounts;
mod mixed_groups;
mod model;
mod pool;
mod purchases;
mod records;
mod replay;
mod rewards;
mod shelf;
mod solver;
mod state;
mod time;
mod totals;
mod tree;
pub mod workload;

pub use basket::{
    AppliedPromotion, Basket, BasketLine, ManualDiscount, ManualDiscountValue, NextCoupon, Points,
    Pricing, Shopper,
};
pub use book::CompiledBook;
pub use catalog::pricing::{
    DiscountedLine, Explanation, Hint, Instant, MANUFACTURER, MonthlyTotals, PricedUnits,
    PriorRedemptions, PromotionId, PromotionVerdict, SaleLocation, Shortfall, TrackedPromotions,
};
pub use check::{CheckItem, Finding, FindingKind, UnknownNames, check};
pub use evaluate::{
    EVALUATION_WORK_MAX, changes_between, evaluate, evaluate_greedily, evaluate_with_work,
};
pub use example::ExampleBasket;
pub use explain::{ExplainedPricing, explain, hints, refused_manual_discounts};
pub use file::{PromotionFileProblem, json_schema, misspelled_tender};
pub use limits::{exhausted_promotions, limited_promotions};
pub use loyalty::{Period, month_of, tracked_promotions};
pub use manual_discounts::RefusedManualDiscount;
pub use model::{
    Audience, Benefit, BenefitKind, CrossGroupStacking, Exclusivity, FileAmount, Group,
    GroupStacking, LocationFilter, Matching, Measure, PointsBasis, PriceBasis, PricingPhase,
    Promotion, PromotionFile, PromotionLimits, RemainderRule, Requirement, RewardSpec,
    RewardedUnits, SelectionPolicy, Selector, SetPart, SpreadOver, TaxBasis,
};
pub use records::assemble;
pub use replay::{BasketReplay, ReplayTotals, ReplayedPromotion};
pub use shelf::ShelfOffer;
pub use time::{DailyHours, Day, Validity, WallTime, Window};
