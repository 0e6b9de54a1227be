//! A parsed promotion file. Amounts are still text, because the currency is not known yet.

use std::collections::{BTreeMap, BTreeSet};

use catalog::{CustomerId, DepartmentId, ItemId, Tier};
use money::{Quantity, Rate};
use serde::{Deserialize, Serialize};

use crate::{Period, PromotionId, Validity};

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct PromotionFile {
    /// The promotions in file order. Their ids are unique.
    pub promotions: Vec<Promotion>,
    /// The groups in file order. Their ids are unique.
    pub groups: Vec<Group>,
    /// The policy for choosing between promotions that compete for the same unit.
    pub choose: SelectionPolicy,
}

/// A promotion, as written in a file.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Promotion {
    pub id: PromotionId,
    /// The name printed on receipts.
    pub name: String,
    /// The line of the file on which the promotion starts.
    pub line: u32,
    /// The discounts and rewards. Never empty.
    pub benefits: Vec<Benefit>,
    /// Other items that must be in the basket. The promotion does not consume them.
    pub needs: Vec<Requirement>,
    pub when: Validity,
    pub audience: Audience,
    pub place: LocationFilter,
    /// The code of the coupon that must be presented.
    pub coupon: Option<String>,
    /// The tender that the sale must be paid with.
    pub tender: Option<String>,
    pub phase: Option<PricingPhase>,
    /// Higher priorities are applied first.
    pub priority: i32,
    pub group: Option<String>,
    pub exclusive: Option<Exclusivity>,
    /// The price to use for percentages and for spending thresholds. By default, percentages use the running
    /// price and thresholds use the list price.
    pub price_basis: Option<PriceBasis>,
    pub limits: PromotionLimits,
    /// The maximum discount per basket.
    pub cap: Option<FileAmount>,
    pub remainder_rule: RemainderRule,
    pub spread_over: SpreadOver,
    /// The party that reimburses the store for the discount, or `None` if the store funds it.
    pub funded_by: Option<String>,
    /// Whether the coupon must have been printed by a register.
    pub printed_only: bool,
    /// The free item that the register adds to a qualifying sale.
    pub gift: Option<ItemId>,
}

/// The phases of pricing a basket, in order. Tax is computed afterward, outside this crate.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum PricingPhase {
    /// Contract, tier and employee prices, which replace the list price.
    Base,
    /// Discounts on single units.
    Line,
    /// Discounts on sets of units. By default, a unit gets either a line promotion or a multi-buy promotion,
    /// whichever is better.
    #[serde(rename = "multi-buy")]
    MultiBuy,
    /// Discounts on the basket.
    Threshold,
    /// Coupons, applied to the already discounted prices.
    Coupon,
    /// Manual discounts.
    Manual,
    /// Loyalty points and coupons for a future purchase.
    Points,
}

/// The policy for choosing between promotions that compete for the same unit.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum SelectionPolicy {
    /// Choose the combination that saves the customer the most.
    #[default]
    Best,
    /// Higher priorities take their units first. Within a priority, choose the combination that saves the
    /// most.
    Priority,
}

/// A group of promotions and its stacking rules.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Group {
    pub id: String,
    pub within: GroupStacking,
    pub across: CrossGroupStacking,
}

impl Group {
    /// Returns whether a promotion can join. A group that combines its discounts cannot hold sets.
    pub(crate) fn accepts(&self, promotion: &Promotion) -> bool {
        let is_combined = match self.within {
            GroupStacking::Add => true,
            GroupStacking::Chain | GroupStacking::First => {
                self.across == CrossGroupStacking::Compete
            }
            GroupStacking::Best => false,
        };
        let is_plain = |it: &Benefit| it.kind.is_unit() || it.kind.is_total();
        !is_combined || promotion.benefits.iter().all(is_plain)
    }
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum GroupStacking {
    /// Apply only the best promotion to each unit. A discount on a total is chosen or rejected for all of its
    /// items together.
    #[default]
    Best,
    /// Apply the promotions in priority order, each to the price left by the previous one.
    Chain,
    /// Apply all promotions, each computed from the same starting price.
    Add,
    /// Apply only the promotion with the highest priority.
    First,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum CrossGroupStacking {
    /// Apply the group after the earlier groups, to the prices that they left.
    #[default]
    Combine,
    /// Apply the group instead of other promotions if it saves more.
    Compete,
}

/// The condition under which an exclusive promotion replaces all others.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Exclusivity {
    /// Whenever it applies.
    Always,
    /// Only if it saves more than all other promotions combined.
    IfBetter,
}

/// The price that a percentage or threshold is based on.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum PriceBasis {
    /// The price after contract prices but before all promotions.
    List,
    /// The price after the promotions applied so far.
    Running,
}

/// Whether a threshold amount includes tax.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum TaxBasis {
    #[default]
    AsPriced,
    Net,
    Gross,
}

/// The rule for allocating the remainder when a discount does not divide evenly.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum RemainderRule {
    /// The remainder goes to the units whose exact shares have the largest fractions. Ties go to rewarded
    /// units, and then to the first line.
    #[default]
    LargestRemainder,
    /// Shares are rounded down (so prices are rounded up), and the last unit gets the remainder.
    Last,
    /// Shares are rounded down, and the first unit gets the remainder.
    First,
}

/// Determines which units in a set share its discount. This affects the refund when only some of the units
/// are returned.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum SpreadOver {
    /// Both the qualifying units and the rewarded units.
    #[default]
    Set,
    /// Only the rewarded units.
    Reward,
}

/// Limits on how many times a promotion is applied. Each complete set counts as one application. For a
/// per-unit promotion, each unit counts as one.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct PromotionLimits {
    pub basket: Option<u32>,
    pub customer: Option<u32>,
    /// The limit for each customer per business day. Needs a reservation; see
    /// [`crate::Basket::reservations`].
    pub customer_day: Option<u32>,
    /// The limit for the whole store. A lane needs one reservation for each time it applies the promotion.
    pub store: Option<u32>,
    /// The limit for the whole store per business day. Also needs a reservation.
    pub day: Option<u32>,
    /// The number of pieces that a customer must buy, across all visits, for each redemption.
    pub stamp_card: Option<u32>,
    /// The maximum that one customer may save in a period.
    pub allowance: Option<(FileAmount, Period)>,
}

/// The customers that a promotion is for. An empty condition matches everyone.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Audience<Amount = FileAmount> {
    pub tiers: Vec<Tier>,
    pub groups: BTreeSet<String>,
    pub customers: BTreeSet<CustomerId>,
    pub employees: bool,
    pub contracts: BTreeSet<String>,
    pub first_purchase: bool,
    /// Matches every nth purchase. For example, 10 matches the tenth, the twentieth and so on.
    pub every_purchases: Option<u32>,
    /// Matches within this many days before or after the customer's birthday.
    pub birthday_days: Option<u16>,
    /// The minimum past spending.
    pub spent: Option<Amount>,
    /// The period that `spent` refers to, or `None` for all time.
    pub spent_in: Option<Period>,
    /// The minimum number of pieces that the customer must have bought before, and the items that count
    /// toward this minimum.
    pub bought: Option<(u32, BTreeSet<ItemId>)>,
}

/// The locations at which a promotion is valid. An empty condition matches everywhere.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct LocationFilter {
    pub stores: BTreeSet<String>,
    pub store_groups: BTreeSet<String>,
    pub except_stores: BTreeSet<String>,
    pub except_store_groups: BTreeSet<String>,
    pub channels: BTreeSet<String>,
    pub lanes: BTreeSet<u32>,
    pub self_checkout: bool,
}

/// An amount as written, in the currency of the store that compiles the file.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct FileAmount {
    pub text: String,
    pub line: u32,
}

/// Selects the units that a promotion applies to.
///
/// A unit matches if all of the following are true:
///
/// - It is in `items`, `products`, `departments` or `brands`. If `all` is set, it must be in all of them.
/// - It has all of the `attributes`.
/// - Its price is between `price_from` and `price_to`, inclusive.
/// - It does not match `except`.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Selector {
    pub items: BTreeSet<ItemId>,
    /// The ids of products, each of which stands for all of its variants.
    pub products: BTreeSet<String>,
    pub departments: BTreeSet<DepartmentId>,
    pub brands: BTreeSet<String>,
    pub all: bool,
    pub attributes: BTreeMap<String, BTreeSet<String>>,
    pub price_from: Option<FileAmount>,
    pub price_to: Option<FileAmount>,
    pub everything: bool,
    /// Whether to match fees and delivery charges. They never match unless this is set.
    pub fees: bool,
    /// Whether to match only units that earlier promotions have not discounted.
    pub full_price: bool,
    pub except: Option<Box<Selector>>,
}

impl Selector {
    /// Whether the selector has no criteria.
    pub fn is_empty(&self) -> bool {
        *self == Selector::default()
    }
}

/// The discount on a unit, a set or a basket.
#[derive(Clone, Debug, PartialEq, Eq, strum::EnumIs)]
pub enum RewardSpec {
    Percent(Rate),
    /// An amount off each piece or kilogram.
    Amount(FileAmount),
    /// A fixed price per piece or kilogram.
    Price(FileAmount),
}

/// One discount or reward of a promotion.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Benefit {
    pub kind: BenefitKind,
    pub matching: Matching,
    /// Requirements that apply only to this benefit.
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

/// The kinds of discount and reward that a promotion can give.
#[derive(Clone, Debug, PartialEq, Eq, strum::EnumIs)]
pub enum BenefitKind {
    /// A discount on each unit. `steps` lists (minimum quantity, reward) pairs, and the highest step that the
    /// basket reaches applies.
    Unit {
        selector: Selector,
        steps: Vec<(u32, RewardSpec)>,
    },
    /// Any `units` qualifying pieces for `price`. Repeats while there are enough pieces.
    NFor {
        selector: Selector,
        units: u32,
        price: FileAmount,
    },
    /// Out of every `of` units, `units` get the reward.
    OfEvery {
        selector: Selector,
        of: u32,
        units: u32,
        reward: RewardSpec,
        rewarded: RewardedUnits,
    },
    /// A bundle that needs a number of units from each part.
    Set {
        parts: Vec<SetPart>,
        reward: Option<RewardSpec>,
    },
    /// A set of distinct items. Each tier gives either a percentage off for at least that many items, or a
    /// fixed price for exactly that many.
    Different {
        selector: Selector,
        tiers: Vec<(u32, RewardSpec)>,
    },
    /// A discount on the total of the selected items, using the highest step that the basket reaches. If
    /// `per` is set, the discount repeats for every `per` spent.
    Total {
        selector: Selector,
        steps: Vec<(Option<FileAmount>, RewardSpec)>,
        per: Option<FileAmount>,
        /// Whether the amounts and the promotion's cap include tax.
        tax: TaxBasis,
    },
    /// A price list with quantity breaks for each item.
    Prices(BTreeMap<ItemId, Vec<(u32, FileAmount)>>),
    Points(i64),
    /// Awards points each time the customer spends a given amount or buys a given number of units.
    PointsPer {
        selector: Selector,
        points: i64,
        every: PointsBasis,
    },
    /// Multiplies all other points, or only those earned on the selected items.
    PointsTimes {
        factor: u32,
        selector: Selector,
    },
    /// Issues a coupon. If `per` is set, issues one coupon for every `per` spent on the selected items.
    NextCoupon {
        code: String,
        selector: Selector,
        per: Option<FileAmount>,
        valid_days: Option<u32>,
    },
}

impl BenefitKind {
    /// Whether the benefit discounts sets of units.
    pub(crate) fn is_multi_buy(&self) -> bool {
        self.is_n_for() || self.is_of_every() || self.is_set() || self.is_different()
    }

    /// Returns the items that the benefit applies to, if it has a single selection.
    pub fn selector(&self) -> Option<&Selector> {
        match self {
            Self::Unit { selector, .. }
            | Self::NFor { selector, .. }
            | Self::OfEvery { selector, .. }
            | Self::Different { selector, .. }
            | Self::Total { selector, .. }
            | Self::PointsPer { selector, .. }
            | Self::PointsTimes { selector, .. }
            | Self::NextCoupon { selector, .. } => Some(selector),
            Self::Set { .. } | Self::Prices(_) | Self::Points(_) => None,
        }
    }
}

/// The units of a set that get the reward.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum RewardedUnits {
    /// The cheapest units of each set. The customer saves the most when the most expensive units are grouped
    /// together.
    Cheapest,
    /// The cheapest matching units in the whole basket.
    CheapestOfAll,
    /// The most expensive units of each set.
    MostExpensive,
}

/// The spend or number of units that earns points.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum PointsBasis<Amount = FileAmount> {
    Spend(Amount),
    /// A number of pieces. A weighed line counts as one.
    Units(u32),
}

/// One component of a bundle, such as the drink in a meal deal.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SetPart {
    pub selector: Selector,
    pub units: u32,
    pub reward: Option<RewardSpec>,
}

/// Items that must be in the basket for a promotion to apply.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Requirement {
    pub selector: Selector,
    pub measure: Measure,
    /// Alternatives, any one of which also satisfies the requirement.
    pub or: Vec<Requirement>,
}

/// The minimum quantity or spend needed to meet a requirement.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Measure<Amount = FileAmount> {
    Units(u32),
    Distinct(u32),
    /// A weight in kilograms or pounds.
    Weight(Quantity),
    /// A spend of at least `amount`. If `over` is set, the spend must exceed `amount`.
    Spend {
        amount: Amount,
        over: bool,
        of: PriceBasis,
        tax: TaxBasis,
    },
}
