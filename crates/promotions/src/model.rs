//! A parsed promotion file. Amounts are still text, because the currency is not known yet.

use std::collections::{BTreeMap, BTreeSet};

use catalog::{CustomerId, DepartmentId, ItemId, Role, Tier};
use money::{Quantity, Rate};
use serde::{Deserialize, Serialize};

use crate::{Period, PromotionId, Validity};

/// The value of `funded_by` for a manufacturer's coupon.
pub const MANUFACTURER: &str = "manufacturer";

/// A promotion file that was read.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct PromotionFile {
    /// In the order of the file; their ids differ.
    pub promotions: Vec<Promotion>,
    /// In the order of the file; their ids differ.
    pub groups: Vec<Group>,
    /// How promotions that want the same unit are chosen.
    pub choose: Choose,
    /// The most that each role may give as a manual discount; a role that is not listed may give none.
    pub manual_max: BTreeMap<Role, Rate>,
}

/// One promotion.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Promotion {
    pub id: PromotionId,
    /// Its name on receipts.
    pub name: String,
    /// The line of the file on which it begins.
    pub line: u32,
    /// What it gives; at least one thing.
    pub gives: Vec<Give>,
    /// What else must be in the basket, without being used up.
    pub needs: Vec<Requirement>,
    pub when: Validity,
    pub who: Audience,
    pub place: Where,
    /// The code of the coupon that must be handed over.
    pub coupon: Option<String>,
    /// The tender it must be paid with.
    pub tender: Option<String>,
    pub phase: Option<PricingPhase>,
    /// The higher comes first.
    pub priority: i32,
    pub group: Option<String>,
    pub exclusive: Option<Exclusive>,
    /// The price that percentages are taken of (running by default), and that counts towards the steps of a
    /// total (list by default).
    pub of: Option<Of>,
    pub limits: PromotionLimits,
    /// The most it takes off a basket.
    pub cap: Option<FileAmount>,
    pub spread: Spread,
    pub over: Over,
    /// Who repays the discount to the store; `None` if the store bears it.
    pub funded_by: Option<String>,
    /// Whether its coupon must be one that a register printed.
    pub printed_only: bool,
    /// The item that the register adds to a sale that earns it.
    pub gift: Option<ItemId>,
}

/// The steps in which a basket is priced, in this order. Tax follows, which is not computed here.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum PricingPhase {
    /// Contract, tier and employee prices, which replace the list price.
    Base,
    /// Discounts on single units.
    Line,
    /// Sets of units. By default a unit gets the better of its line and multi-buy promotions.
    #[serde(rename = "multi-buy")]
    MultiBuy,
    /// Discounts on the basket.
    Threshold,
    /// Coupons, on what is left.
    Coupon,
    /// Manual discounts.
    Manual,
    /// Loyalty points and coupons for next time.
    Points,
}

/// How promotions that want the same unit are chosen.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Choose {
    /// What is best for the customer.
    #[default]
    Best,
    /// The highest priority takes its units first; among equals, what is best for the customer.
    Priority,
}

/// How the promotions of a group stack.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Group {
    pub id: String,
    pub within: Within,
    pub across: Across,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Within {
    /// The best promotion for each unit, or the best discount on a total for everything that the total covers.
    #[default]
    Best,
    /// One after the other by priority, each on the price that the one before left.
    Chain,
    /// All together, each on the price before the first.
    Add,
    /// The one of the highest priority.
    First,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Across {
    /// After the groups before it, on what they left.
    #[default]
    Combine,
    /// In place of other promotions, where it is better.
    Compete,
}

/// A promotion that excludes all others.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Exclusive {
    /// Wherever it can be given.
    Always,
    /// Where it is better than all others together.
    IfBetter,
}

/// Which price something refers to.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Of {
    /// Before all promotions, after contract prices.
    List,
    /// What the promotions before have left.
    Running,
}

/// Whether an amount to reach is counted with tax.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum TaxBasis {
    #[default]
    AsPriced,
    Net,
    Gross,
}

/// Where the remainder goes when a discount does not divide evenly.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Spread {
    /// To the largest remainders; among equals, first to rewarded units, then to the first line.
    #[default]
    LargestRemainder,
    /// Shares are rounded down (so prices up), the last unit gets the rest.
    Last,
    /// Shares are rounded down, the first unit gets the rest.
    First,
}

/// Which units of a set carry its discount, which decides what is refunded when some of them are returned.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Over {
    /// Those that earned it and those that received it.
    #[default]
    Set,
    /// Those that received it.
    Reward,
}

/// How often a promotion is given: complete sets, or units where it is given unit by unit.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct PromotionLimits {
    pub basket: Option<u32>,
    pub customer: Option<u32>,
    /// Per customer and business day. Needs a right, see [`crate::Basket::rights`].
    pub customer_day: Option<u32>,
    /// In the whole store. Each lane gives what it holds rights for.
    pub store: Option<u32>,
    /// In the whole store on a business day, likewise.
    pub day: Option<u32>,
    /// Once for every so many pieces that a customer buys, over all visits.
    pub stamp_card: Option<u32>,
    /// The most that one customer saves in a period.
    pub allowance: Option<(FileAmount, Period)>,
}

/// The customers that a promotion is for. An empty condition matches everyone.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Audience {
    pub tiers: Vec<Tier>,
    pub groups: BTreeSet<String>,
    pub customers: BTreeSet<CustomerId>,
    pub employees: bool,
    pub contracts: BTreeSet<String>,
    pub first_purchase: bool,
    /// Every n-th purchase: 10 for the tenth, the twentieth and so on.
    pub every_purchases: Option<u32>,
    /// This many days before and after the birthday.
    pub birthday_days: Option<u16>,
    /// Spent before, at least.
    pub spent: Option<FileAmount>,
    /// The period that `spent` refers to; all time if left out.
    pub spent_in: Option<Period>,
    /// Pieces of any of the items bought before, at least.
    pub bought: Option<(u32, BTreeSet<ItemId>)>,
}

/// Where a promotion is valid. An empty condition matches everywhere.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Where {
    pub stores: BTreeSet<String>,
    pub store_groups: BTreeSet<String>,
    pub except_stores: BTreeSet<String>,
    pub except_store_groups: BTreeSet<String>,
    pub channels: BTreeSet<String>,
    pub lanes: BTreeSet<u32>,
    pub self_checkout: bool,
}

/// An amount as written, in the currency of the store that compiles the file.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct FileAmount {
    pub text: String,
    pub line: u32,
}

/// Which units: any of `items`, `departments` and `brands` (all of these with `all`), that have
/// every one of the `attributes`, cost no less than `price_from` and no more than `price_to`, and
/// are not in `except`.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Selector {
    pub items: BTreeSet<ItemId>,
    pub departments: BTreeSet<DepartmentId>,
    pub brands: BTreeSet<String>,
    pub all: bool,
    pub attributes: BTreeMap<String, BTreeSet<String>>,
    pub price_from: Option<FileAmount>,
    pub price_to: Option<FileAmount>,
    pub everything: bool,
    /// Fees and deliveries, which no other selector takes.
    pub fees: bool,
    /// Only units that earlier promotions have not reduced.
    pub full_price: bool,
    pub except: Option<Box<Selector>>,
}

impl Selector {
    /// Whether it names nothing at all.
    pub fn is_empty(&self) -> bool {
        *self == Selector::default()
    }
}

/// What a unit, a set or a basket gets off.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum FileReward {
    Percent(Rate),
    /// Per piece or kilogram.
    Amount(FileAmount),
    /// It costs this, per piece or kilogram.
    Price(FileAmount),
}

/// One thing that a promotion gives.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Give {
    pub what: Gives,
    pub matching: Matching,
    /// Needed for this alone.
    pub needs: Vec<Requirement>,
}

/// How the units of one set must relate to each other.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Matching {
    Any,
    SameItem,
    /// No rewarded unit costs more than a unit that earns the reward.
    EqualOrLesser,
}

/// What a promotion gives.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Gives {
    /// Off each unit. With steps, the reward of the last step that the number of units reaches.
    Unit {
        selector: Selector,
        steps: Vec<(u32, FileReward)>,
    },
    /// Any `units` qualifying pieces for `price`, as often as there are enough.
    NFor {
        selector: Selector,
        units: u32,
        price: FileAmount,
    },
    /// Of every `of` units, `units` get this reward.
    OfEvery {
        selector: Selector,
        of: u32,
        units: u32,
        reward: FileReward,
        rewarded: Rewarded,
    },
    /// A number of units of each part.
    Set {
        parts: Vec<SetPart>,
        reward: Option<FileReward>,
    },
    /// Units of different items: from a number of them on they get a percentage off, or exactly that many cost
    /// a price together.
    Different {
        selector: Selector,
        tiers: Vec<(u32, FileReward)>,
    },
    /// Off the basket, or what of it is selected: the reward of the last step that is reached, for
    /// every `per` spent where that is stated.
    Total {
        selector: Selector,
        steps: Vec<(Option<FileAmount>, FileReward)>,
        per: Option<FileAmount>,
        /// What its amounts are counted with, and the cap of the promotion.
        tax: TaxBasis,
    },
    /// Prices by item, by the number of its units.
    Prices(BTreeMap<ItemId, Vec<(u32, FileAmount)>>),
    Points(i64),
    /// Points for every amount spent or number of units.
    PointsPer {
        selector: Selector,
        points: i64,
        every: Every,
    },
    /// All other points, or those earned on some goods, times this.
    PointsTimes {
        factor: u32,
        selector: Selector,
    },
    /// One coupon, or one for every `per` spent on the selected goods.
    NextCoupon {
        code: String,
        selector: Selector,
        per: Option<FileAmount>,
        valid_days: Option<u32>,
    },
}

/// Which units of a set get the reward.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Rewarded {
    /// The cheapest of each set. The customer's best sets are the dearest units together.
    Cheapest,
    /// The cheapest of all.
    CheapestOfAll,
    /// The dearest of each set.
    Dearest,
}

/// What points are given for.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Every {
    Spend(FileAmount),
    /// Pieces; what is weighed counts as one.
    Units(u32),
}

/// A part of a set.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SetPart {
    pub selector: Selector,
    pub units: u32,
    pub reward: Option<FileReward>,
}

/// What must be in the basket.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Requirement {
    pub selector: Selector,
    pub measure: Measure,
    /// Alternatives.
    pub or: Vec<Requirement>,
}

/// How much must be there.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Measure {
    Units(u32),
    Distinct(u32),
    /// In kilograms or pounds.
    Weight(Quantity),
    /// At least this, or with `over` more than it.
    Spend {
        amount: FileAmount,
        over: bool,
        of: Of,
        tax: TaxBasis,
    },
}
