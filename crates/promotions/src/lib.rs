//! Promotions: files become a compiled book, and `evaluate` prices a basket with it.
//!
//! `PromotionFile::parse` reads what a merchandiser writes and says what is wrong in it, line by
//! line; `CompiledBook::compile` makes it ready once; `evaluate` runs after every scan.
//!
//! Pure: no I/O, no clock, no randomness, and no order of a hash map. The same book, basket, customer
//! and instant give the same pricing, to the byte, on every lane. A unit of the basket takes part in
//! at most one of the promotions that compete for it, and the customer gets the best choice of them;
//! `Pricing::proven` says whether the search for it came to its end.

mod apportion;
mod basket;
mod book;
mod cheapest;
mod check;
mod conditions;
mod evaluate;
mod explain;
mod file;
mod limits;
mod loyalty;
mod manual_discounts;
mod mixed_groups;
mod model;
mod pool;
mod purchases;
mod refund;
mod rewards;
mod solver;
mod state;
mod time;
mod totals;
mod tree;
pub mod workload;

pub use basket::{
    AppliedPromotion, Basket, BasketLine, Instant, ManualDiscount, ManualOff, NextCoupon, Place,
    Points, PricedUnits, Pricing, PromotionId, Shopper,
};
pub use book::CompiledBook;
pub use check::{CheckItem, Finding, FindingKind, UnknownNames, check, slips};
pub use evaluate::{
    EVALUATION_WORK_MAX, changes_between, evaluate, evaluate_counted, evaluate_greedily,
};
pub use explain::{
    Explained, Explanation, GivenTo, Hint, Lacks, PromotionVerdict, explain, hints, refused_by_hand,
};
pub use file::{JSON_SCHEMA, PromotionFileProblem};
pub use limits::{GivenBefore, limited, used_up};
pub use loyalty::{MonthlyTotals, Period, TrackedPromotions, month_of, tracked};
pub use manual_discounts::RefusedByHand;
pub use model::{
    Across, Audience, Choose, Every, Exclusive, FileAmount, FileReward, Give, Gives, Group,
    MANUFACTURER, Matching, Measure, Of, Over, PricingPhase, Promotion, PromotionFile,
    PromotionLimits, Requirement, Rewarded, Selector, SetPart, Spread, TaxBasis, Where, Within,
};
pub use refund::{ReturnPolicy, reprice};
pub use time::{DailyHours, Day, Validity, WallTime, Weekday, Window};
