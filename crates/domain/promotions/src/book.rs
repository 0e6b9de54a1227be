//! Promotions compiled for fast pricing. Names are interned, amounts are converted to minor units, and an
//! index finds the promotions for each line.

mod compile;
mod dominated;
mod index;
mod select;

use std::collections::{BTreeMap, BTreeSet};

use catalog::ItemId;
use money::Currency;

use crate::solver::{Reward, SetOffer, ones};
use crate::time::Schedule;
use crate::{
    Audience, Exclusivity, GroupStacking, Instant, LocationFilter, Matching, Measure, Period,
    PointsBasis, PriceBasis, PricingPhase, PromotionId, PromotionLimits, RemainderRule,
    SelectionPolicy, SpreadOver, TaxBasis, Validity,
};
pub(crate) use compile::phase;
pub(crate) use dominated::action_selectors;
use index::Index;
pub(crate) use select::{CompiledSelector, Interner, LineKeys, NameTable};

/// A store's compiled promotions.
#[derive(Clone, Debug, Default)]
pub struct CompiledBook {
    /// The currency of the amounts; `None` for a book without promotions.
    currency: Option<Currency>,
    /// Sorted by id.
    promotions: Vec<CompiledPromotion>,
    /// A compact summary of each promotion, used to rule most of them out quickly. Parallel to `promotions`.
    summaries: Vec<PromotionSummary>,
    pub(crate) choose: SelectionPolicy,
    pub(crate) names: NameTable,
    /// An index of all promotions. `undominated` is the same index without the promotions that can never beat
    /// an earlier one.
    all: Index,
    undominated: Index,
    /// An index that maps items to the promotions that require those items to be in the basket.
    pub(crate) by_requirement: Index,
    /// The stacking rule for each group whose discounts are applied on top of other promotions. Entry `i`
    /// describes layer `i + 1`.
    pub(crate) layers: Vec<GroupStacking>,
    /// The stacking rule for each group that competes with other promotions for units.
    pub(crate) competing: Vec<GroupStacking>,
    /// The stacking rule for each mixed group. A mixed group contains both per-unit discounts and discounts
    /// on a total, and only one of its promotions may apply.
    pub(crate) mixed: Vec<GroupStacking>,
    /// The coupon codes that promotions require. The value is `true` if presenting several copies of the
    /// coupon increases the discount.
    coupons: BTreeMap<String, bool>,
    depends_on_tenders: bool,
    has_cross_basket_limits: bool,
    /// The distinct values of `birthday_days`.
    birthday_windows: BTreeSet<u16>,
    depends_on_months: bool,
    depends_on_history: bool,
    /// The codes of coupons that are valid only if a register printed them.
    printed: BTreeSet<String>,
    gifts: Vec<(PromotionId, ItemId)>,
    /// The distinct schedules of the promotions. Holds at most `SCHEDULES_MAX + 1` entries.
    schedules: Vec<Schedule>,
}

/// The maximum number of schedules that `may_change_between` checks. With more schedules, it is faster to
/// check only the promotions that match the basket.
pub(crate) const SCHEDULES_MAX: usize = 50;

#[derive(Clone, Debug)]
pub(crate) struct CompiledPromotion {
    pub id: PromotionId,
    pub name: String,
    pub schedule: Schedule,
    pub audience: Audience<i64>,
    pub place: LocationFilter,
    pub coupon: Option<String>,
    /// Whether each further copy of the coupon gives the benefit again.
    pub counts_coupons: bool,
    /// See [`crate::Promotion::is_plain`].
    pub is_plain: bool,
    pub tender: Option<String>,
    pub priority: i32,
    /// The pass in which the promotion is applied. Promotions in layer 0 compete for units, and higher layers
    /// are applied on top.
    pub layer: usize,
    /// The index of the promotion's competing group, if any.
    pub competing: Option<usize>,
    /// The index of the promotion's group in `CompiledBook::mixed`, if it is a mixed group.
    pub mixed: Option<usize>,
    pub exclusive: Option<Exclusivity>,
    pub price_basis: Option<PriceBasis>,
    pub limits: PromotionLimits,
    pub cap: Option<i64>,
    pub allowance: Option<(i64, Period)>,
    pub funded_by: Option<String>,
    pub remainder_rule: RemainderRule,
    pub spread_over: SpreadOver,
    pub needs: Vec<CompiledRequirement>,
    pub actions: Vec<Action>,
}

/// The subset of promotions that a lookup considers.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum PromotionScope {
    /// Every promotion. Used for explanations.
    All,
    /// Omits promotions that can never affect a price because an earlier promotion is always at least as
    /// good.
    Undominated,
}

/// The properties of a promotion that are checked first when pricing a basket. Small enough to stay in the
/// CPU cache.
#[derive(Clone, Copy, Debug)]
pub(crate) struct PromotionSummary {
    /// Whether the promotion depends on the time, customer, location, a coupon or a limit.
    pub conditional: bool,
    pub exclusive: bool,
    /// Whether the promotion or one of its actions requires other items in the basket.
    pub has_requirements: bool,
    pub capped: bool,
    /// Whether the per-unit discount depends on the number of units bought.
    pub stepped: bool,
    /// Whether the units of a set must match each other.
    pub matched: bool,
    /// Whether the promotion matches every non-fee line that the index returns it for. If so, its selector
    /// does not need to be checked.
    pub matches_all_indexed_lines: bool,
    /// Whether the set of matching units depends on their prices.
    pub depends_on_price: bool,
    /// Whether the promotion has exactly one action.
    pub has_one_action: bool,
    /// Whether the promotion is a single per-unit discount that is based on the current price and does not
    /// stack with other discounts.
    pub is_simple: bool,
    /// Whether an earlier promotion always gives at least as large a discount. If so, this promotion never
    /// affects a price.
    pub dominated: bool,
    /// See [`CompiledPromotion::layer`].
    pub layer: u32,
    phases: Phases,
}

/// A bit set of pricing phases.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Phases(u16);

impl Phases {
    pub fn from_phases(phases: impl Iterator<Item = PricingPhase>) -> Phases {
        Phases(phases.fold(0, |all, phase| all | 1 << phase as u16))
    }
}

/// One compiled benefit of a promotion.
#[derive(Clone, Debug)]
pub(crate) struct Action {
    pub phase: PricingPhase,
    pub needs: Vec<CompiledRequirement>,
    pub kind: ActionKind,
    pub matching: Matching,
}

#[derive(Clone, Debug, strum::EnumIs)]
pub(crate) enum ActionKind {
    Unit {
        select: CompiledSelector,
        /// The (minimum units, reward) steps, in ascending order.
        steps: Vec<(u32, Reward)>,
    },
    Set {
        /// The offer. Its limits are left unset and are filled in for each basket.
        offer: SetOffer,
        /// The selector for each part of the set.
        parts: Vec<CompiledSelector>,
        /// Whether the first part takes the cheapest matching units in the whole basket, and the second part
        /// takes the rest.
        cheapest_of_all: bool,
    },
    Total {
        select: CompiledSelector,
        steps: Vec<(i64, Reward)>,
        per: Option<i64>,
        /// Whether the amounts include tax.
        tax: TaxBasis,
    },
    /// Maps each interned item id to its (minimum quantity, unit price) steps.
    Prices(BTreeMap<u32, Vec<(u32, Reward)>>),
    Points(i64),
    PointsPer {
        select: CompiledSelector,
        points: i64,
        every: PointsBasis<i64>,
    },
    /// Multiplies the points earned on the selected items, or all points if there is no selector.
    PointsTimes {
        factor: u32,
        select: Option<CompiledSelector>,
    },
    NextCoupon {
        code: String,
        select: CompiledSelector,
        per: Option<i64>,
        valid_days: Option<u32>,
    },
}

/// A compiled `Requirement`: items that must be in the basket.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct CompiledRequirement {
    pub select: CompiledSelector,
    pub amount: Measure<i64>,
    /// Alternatives, any one of which also satisfies the requirement.
    pub or: Vec<CompiledRequirement>,
}

impl PromotionSummary {
    fn new(promotion: &CompiledPromotion, book: &CompiledBook) -> PromotionSummary {
        let unconditional = promotion.schedule.when == Validity::default()
            && promotion.audience == Audience::default()
            && promotion.place == LocationFilter::default()
            && promotion.coupon.is_none()
            && promotion.tender.is_none()
            && promotion.limits == PromotionLimits::default();

        let only = match promotion.actions.as_slice() {
            [action] => match &action.kind {
                ActionKind::Unit { select, .. } => Some(select),
                ActionKind::Set {
                    parts,
                    cheapest_of_all: false,
                    ..
                } if parts.len() == 1 => parts.first(),
                _ => None,
            },
            _ => None,
        };

        let needs = promotion.actions.iter().map(|action| &action.needs);
        let matched = promotion
            .actions
            .iter()
            .any(|action| action.matching != Matching::Any);
        let stepped = |action: &Action| match &action.kind {
            ActionKind::Unit { steps, .. } => steps.iter().any(|(units, _)| *units > 1),
            _ => false,
        };

        PromotionSummary {
            matched,
            stepped: promotion.actions.iter().any(stepped),
            conditional: !unconditional,
            exclusive: promotion.exclusive.is_some(),
            has_requirements: needs
                .chain([&promotion.needs])
                .any(|needs| !needs.is_empty()),
            capped: promotion.cap.is_some(),
            matches_all_indexed_lines: !matched && only.is_some_and(CompiledSelector::is_plain),
            depends_on_price: matched
                || (promotion.actions.iter()).any(|action| {
                    action_selectors(&action.kind).any(CompiledSelector::depends_on_price)
                        || rewards_cheapest_of_all(&action.kind)
                }),
            has_one_action: promotion.actions.len() == 1,
            is_simple: matches!(&promotion.actions[..], [action] if action.kind.is_unit())
                && promotion.price_basis != Some(PriceBasis::List)
                && book.stacking_group(promotion).is_none(),
            dominated: false,
            layer: promotion.layer as u32,
            phases: Phases::from_phases(promotion.actions.iter().map(|action| action.phase)),
        }
    }

    /// Whether the promotion has an action in any of these phases.
    pub fn has_action_in(self, phases: Phases) -> bool {
        self.phases.0 & phases.0 != 0
    }
}

/// Whether the action rewards the cheapest matching units in the whole basket.
pub(crate) fn rewards_cheapest_of_all(kind: &ActionKind) -> bool {
    matches!(
        kind,
        ActionKind::Set {
            cheapest_of_all: true,
            ..
        }
    )
}

impl CompiledPromotion {
    /// Whether the predicate holds for any selector in the promotion's actions or requirements.
    pub fn any_selector(&self, predicate: impl Fn(&CompiledSelector) -> bool) -> bool {
        fn any_requirement(
            needs: &[CompiledRequirement],
            predicate: &impl Fn(&CompiledSelector) -> bool,
        ) -> bool {
            needs
                .iter()
                .any(|need| predicate(&need.select) || any_requirement(&need.or, predicate))
        }

        let mut actions = self.actions.iter();
        any_requirement(&self.needs, &predicate)
            || actions.any(|action| {
                // A price list has no selector, but it counts as a match because the index only returns it
                // for items on the list.
                action.kind.is_prices()
                    || action_selectors(&action.kind).any(&predicate)
                    || any_requirement(&action.needs, &predicate)
            })
    }
}

impl CompiledBook {
    pub fn empty() -> CompiledBook {
        CompiledBook::default()
    }

    pub fn len(&self) -> usize {
        self.promotions.len()
    }

    pub fn is_empty(&self) -> bool {
        self.promotions.is_empty()
    }

    /// Returns the currency of the book's amounts, or `None` if the book was not compiled from a file.
    pub fn currency(&self) -> Option<Currency> {
        self.currency
    }

    /// Returns the id and name of each promotion, sorted by id.
    pub fn promotions(&self) -> impl Iterator<Item = (&PromotionId, &str)> {
        self.promotions.iter().map(|p| (&p.id, p.name.as_str()))
    }

    /// Whether any promotion accepts this coupon.
    pub fn accepts_coupon(&self, code: &str) -> bool {
        self.coupons.contains_key(code)
    }

    /// Looks up a typed coupon code, ignoring case.
    pub fn find_coupon(&self, typed: &str) -> Option<&str> {
        if let Some((code, _)) = self.coupons.get_key_value(typed) {
            return Some(code);
        }

        // Nearly every scanned code consists only of digits. Skip the case-insensitive search for those.
        if !typed.bytes().any(|b| b.is_ascii_alphabetic()) {
            return None;
        }

        self.coupons
            .keys()
            .find(|code| code.eq_ignore_ascii_case(typed))
            .map(String::as_str)
    }

    /// Whether presenting several copies of this coupon increases the discount.
    pub fn allows_multiple_coupons(&self, code: &str) -> bool {
        self.coupons.get(code) == Some(&true)
    }

    /// Whether this coupon is valid only with a serial number that a register printed.
    pub fn is_printed_only_coupon(&self, code: &str) -> bool {
        self.printed.contains(code)
    }

    /// Returns the number of coupons needed to apply a promotion `times` times. Returns `None` if the
    /// promotion uses up all of the coupons presented.
    pub fn coupons_needed(&self, promotion: &PromotionId, times: u32) -> Option<u32> {
        let promotion = self.find_promotion(promotion)?;
        if !promotion.counts_coupons {
            return Some(1);
        }

        let counted = |action: &Action| action.kind.is_unit() || action.kind.is_set();

        let each = promotion.limits.basket?;
        promotion
            .actions
            .iter()
            .all(counted)
            .then(|| times.div_ceil(each))
    }

    /// Returns the party that reimburses the store for a promotion's discount.
    pub fn funder_of(&self, promotion: &PromotionId) -> Option<&str> {
        self.find_promotion(promotion)?.funded_by.as_deref()
    }

    /// Returns the free gifts that a register adds automatically.
    pub fn gifts(&self) -> &[(PromotionId, ItemId)] {
        &self.gifts
    }

    /// Whether any promotion depends on the customer's purchase history.
    pub fn depends_on_history(&self) -> bool {
        self.depends_on_history
    }

    /// Returns the smallest `birthday_days` of any promotion that a birthday (month and day) matches. This is
    /// all that pricing needs to know about the birthday.
    pub fn birthday_window(&self, birthday: (u8, u8), at: Instant) -> Option<u16> {
        self.birthday_windows
            .iter()
            .copied()
            .find(|days| crate::conditions::is_within(birthday, *days, at))
    }

    /// Whether any promotion depends on [`crate::Shopper::months`].
    pub fn depends_on_months(&self) -> bool {
        self.depends_on_months
    }

    /// Returns the coupon code that a promotion requires.
    pub fn required_coupon(&self, promotion: &PromotionId) -> Option<&str> {
        self.find_promotion(promotion)?.coupon.as_deref()
    }

    /// Returns a promotion's limits, or `None` if there is no such promotion.
    pub fn limits_of(&self, promotion: &PromotionId) -> Option<&PromotionLimits> {
        Some(&self.find_promotion(promotion)?.limits)
    }

    pub(crate) fn find_promotion(&self, promotion: &PromotionId) -> Option<&CompiledPromotion> {
        let found = self.promotions.binary_search_by(|p| p.id.cmp(promotion));
        Some(&self.promotions[found.ok()?])
    }

    /// Returns the items for which a promotion depends on the customer's past purchases.
    pub fn purchase_history_items(&self) -> BTreeSet<ItemId> {
        let conditions = self
            .promotions
            .iter()
            .filter_map(|p| p.audience.bought.as_ref());
        conditions
            .flat_map(|(_, items)| items.iter().cloned())
            .collect()
    }

    /// Whether any promotion depends on how the sale is paid.
    pub fn depends_on_tenders(&self) -> bool {
        self.depends_on_tenders
    }

    /// Whether any promotion has a limit that spans several baskets.
    pub fn has_cross_basket_limits(&self) -> bool {
        self.has_cross_basket_limits
    }

    /// Whether any promotion might start or stop applying between `then` and `now`. This is a cheap check to
    /// run before `changes_between`.
    pub fn may_change_between(&self, then: Instant, now: Instant) -> bool {
        let changes = |schedule: &Schedule| schedule.is_active(then) != schedule.is_active(now);
        then != now
            && (!self.birthday_windows.is_empty()
                || self.depends_on_months
                || self.schedules.len() > SCHEDULES_MAX
                || self.schedules.iter().any(changes))
    }

    pub(crate) fn promotion(&self, index: usize) -> &CompiledPromotion {
        &self.promotions[index]
    }

    /// Returns the group within which a promotion's discounts stack, or `None` if a unit gets only the best
    /// discount.
    pub(crate) fn stacking_group(&self, promotion: &CompiledPromotion) -> Option<usize> {
        match (promotion.competing, promotion.layer) {
            (Some(group), _) if self.competing[group] != GroupStacking::Best => Some(group),
            (_, layer) if layer > 0 && self.layers[layer - 1] == GroupStacking::Add => {
                Some(layer + self.competing.len())
            }
            _ => None,
        }
    }

    pub(crate) fn summary(&self, index: usize) -> PromotionSummary {
        self.summaries[index]
    }

    /// Merges the candidate promotions of the individual lines with the promotions that are candidates for
    /// every basket. The result is sorted and has no duplicates.
    pub(crate) fn merge_candidates<'m>(
        &'m self,
        by_lines: impl Iterator<Item = &'m u32>,
        scope: PromotionScope,
    ) -> Vec<usize> {
        let mut met = vec![0_u64; self.promotions.len().div_ceil(64)];
        let anywhere = &self.index(scope).anywhere;
        for &place in by_lines.chain(anywhere) {
            met[place as usize / 64] |= 1 << (place % 64);
        }

        ones(&met).collect()
    }

    pub(crate) fn index(&self, scope: PromotionScope) -> &Index {
        match scope {
            PromotionScope::All => &self.all,
            PromotionScope::Undominated => &self.undominated,
        }
    }
}
