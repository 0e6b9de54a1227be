//! Assigns units to sets so that the customer saves the most.
//!
//! Terms used in the solver:
//!
//! - A *set* is the units of one multi-buy, such as three for a price, a bundle, two with the cheaper one
//!   free, or several distinct items. Every unit is in at most one set.
//! - The *gain* of a set is its discount minus the standalone discounts that its units would otherwise get.
//! - A *kind* is a `UnitKind`: a group of interchangeable units.
//! - A *title* identifies an item in an offer that requires distinct items.
//!
//! Offers that share no unit are solved separately, and `strategy` picks a solver for each group. Each solver is
//! either exact or reports that its budget ran out. The budget counts steps, never time.

mod distinct_items;
mod enumerate;
mod label_setting;
mod lagrangian;
mod matroid;
mod presolve;
mod set_packing;
mod single_offer;
mod strategy;

use std::collections::BTreeMap;
use std::rc::Rc;
use std::sync::Arc;

use itertools::Itertools;
use money::{Money, Rate, Rounding};

pub(crate) use presolve::{drop_dominated, ones, signature};

use presolve::OfferBounds;
use strategy::ComponentSearch;

/// A list of placements, shared between many units.
pub(crate) type Placements = Rc<[Placement]>;

/// A group of units that are interchangeable for every offer.
#[derive(Clone, Debug)]
pub(crate) struct UnitKind {
    /// The unit price before set discounts, in minor units.
    pub value: i64,
    /// The discount that a unit gets if it is in no set. At most `value`.
    pub standalone: i64,
    pub count: u32,
    /// Identifies the item, for distinct-item sets.
    pub title: u32,
    /// The offer parts that these units can fill, in ascending order.
    pub placements: Placements,
}

/// A part of an offer that a unit can be placed in.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Placement {
    pub offer: usize,
    pub part: usize,
}

/// The discount on a unit or on a whole set.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Reward {
    Nothing,
    Percent(Rate),
    Amount(i64),
    /// A fixed price.
    Price(i64),
}

impl Reward {
    /// Returns the discount on `price`. The result is between zero and `price`.
    #[inline]
    pub fn discount_on(self, price: i64) -> i64 {
        match self {
            Reward::Nothing => 0,
            Reward::Percent(rate) => percent_of(price, rate),
            Reward::Amount(off) => off.min(price),
            Reward::Price(fixed) => (price - fixed).max(0),
        }
    }
}

/// Returns a percentage of an amount in minor units, rounded half up.
#[inline]
pub(crate) fn percent_of(minor: i64, rate: Rate) -> i64 {
    const WHOLE: i64 = 1_000_000;
    // Realistic prices fit in 64 bits, so avoid slow 128-bit arithmetic.
    if (0..1 << 42).contains(&minor) && (0..=WHOLE).contains(&rate.millionths()) {
        return (minor * rate.millionths() + WHOLE / 2) / WHOLE;
    }
    wide_percent_of(minor, rate)
}

#[cold]
fn wide_percent_of(minor: i64, rate: Rate) -> i64 {
    let money = Money::from_minor(minor, money::Currency::USD);
    money.share(rate, Rounding::HalfUp).minor()
}

/// Returns a unit's contribution to the discount of a set. If the set has a fixed price, this is the unit's
/// whole price, and the caller subtracts the set price separately.
fn part_discount(value: i64, reward: Reward, whole: Reward) -> i64 {
    match whole {
        Reward::Nothing => reward.discount_on(value),
        Reward::Percent(rate) => percent_of(value, rate),
        Reward::Amount(_) => 0,
        Reward::Price(_) => value,
    }
}

/// Returns the part of a set's discount that does not depend on its units. See `part_discount`.
fn fixed_discount(whole: Reward) -> i64 {
    match whole {
        Reward::Price(price) => -price,
        Reward::Amount(off) => off,
        Reward::Nothing | Reward::Percent(_) => 0,
    }
}

/// The structure of a set and its reward.
#[derive(Clone, Debug, strum::EnumIs)]
pub(crate) enum Shape {
    /// A fixed number of units for each part, with either a per-unit reward for each part or one reward for
    /// the whole set.
    Parts { parts: Vec<Part>, whole: Reward },
    /// A set of any `of` units, in which the cheapest `units` units each get `reward`.
    Cheapest { of: u32, units: u32, reward: Reward },
    /// Units of distinct items, with tiers in ascending order. See `tier_of`.
    Different { tiers: Vec<(u32, Reward)> },
}

impl Shape {
    fn part_count(&self) -> usize {
        match self {
            Shape::Parts { parts, .. } => parts.len(),
            _ => 1,
        }
    }

    /// Returns the shape of a set that has one unit for each reward.
    pub fn of_single_units(rewards: &[Reward]) -> Arc<Shape> {
        let parts = rewards.iter().map(|&reward| Part { units: 1, reward });
        Arc::new(Shape::Parts {
            parts: parts.collect(),
            whole: Reward::Nothing,
        })
    }
}

#[derive(Clone, Debug)]
pub(crate) struct Part {
    pub units: u32,
    pub reward: Reward,
}

#[derive(Clone, Debug)]
pub(crate) struct SetOffer {
    /// Shared with the book, so that it is not copied for every basket.
    pub shape: Arc<Shape>,
    /// If present, the offer forms either no sets or at least this many. Each set must be a single unit.
    pub sets_min: Option<u32>,
    /// The maximum number of sets.
    pub sets_max: Option<u32>,
    /// The maximum total discount over all of the offer's sets.
    pub cap: Option<i64>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct ChosenSet {
    pub offer: usize,
    /// The units in the set, as (`UnitKind` index, set part) pairs.
    pub units: Vec<(usize, usize)>,
}

/// A group of offers that share units, with the data needed to solve it independently of the others.
#[derive(Clone, Copy)]
struct OfferComponent<'c> {
    kinds: &'c [UnitKind],
    /// All offers, including those of other components.
    offers: &'c [SetOffer],
    bounds: &'c OfferBounds,
    /// The indexes of this component's offers, in ascending order.
    members: &'c [usize],
}

#[derive(Default)]
pub(crate) struct Selection {
    /// Sorted by offer.
    pub sets: Vec<ChosenSet>,
    pub proven: bool,
}

impl SetOffer {
    pub fn unlimited(shape: impl Into<Arc<Shape>>) -> SetOffer {
        SetOffer {
            shape: shape.into(),
            sets_min: None,
            sets_max: None,
            cap: None,
        }
    }

    /// Returns the discount on a set, given the price and part of each unit. If the offer specifies which
    /// units are discounted, returns one amount per unit. Otherwise, returns one amount for the whole set.
    pub fn discount(&self, units: &[(i64, usize)]) -> Discount {
        let whole = units.iter().map(|(value, _)| value).sum();
        match &*self.shape {
            Shape::Parts {
                parts,
                whole: reward @ (Reward::Nothing | Reward::Percent(_)),
            } => Discount::PerUnit(
                units
                    .iter()
                    .map(|&(value, part)| part_discount(value, parts[part].reward, *reward))
                    .collect(),
            ),
            Shape::Parts { whole: reward, .. } => Discount::Whole(reward.discount_on(whole)),
            Shape::Cheapest {
                of,
                units: free,
                reward,
            } => {
                let order = (0..units.len()).sorted_by_key(|at| -units[*at].0);
                let mut off = vec![0; units.len()];
                for at in order.skip((of - free) as usize) {
                    off[at] = reward.discount_on(units[at].0);
                }
                Discount::PerUnit(off)
            }
            Shape::Different { tiers } => {
                Discount::Whole(distinct_set_discount(tiers, units.len(), whole).unwrap_or(0))
            }
        }
    }

    /// Returns the total discount on a set whose units have these prices and parts.
    pub fn total_discount(&self, units: &[(i64, usize)]) -> i64 {
        if let Shape::Parts { parts, whole } = &*self.shape {
            let values = units.iter().map(|(value, _)| *value);
            return match whole {
                Reward::Nothing => units
                    .iter()
                    .map(|&(value, part)| parts[part].reward.discount_on(value))
                    .sum(),
                Reward::Percent(rate) => values.map(|value| percent_of(value, *rate)).sum(),
                reward => reward.discount_on(values.sum()),
            };
        }

        self.discount(units).total()
    }
}

/// Returns a set's gain: its discount minus the standalone discounts of its units.
fn gain_of(set: &ChosenSet, kinds: &[UnitKind], offers: &[SetOffer]) -> i64 {
    let units = set
        .units
        .iter()
        .map(|(kind, part)| (kinds[*kind].value, *part))
        .collect_vec();
    let standalone = set.units.iter().map(|(kind, _)| kinds[*kind].standalone);
    offers[set.offer].total_discount(&units) - standalone.sum::<i64>()
}

fn unit_counts(kinds: &[UnitKind]) -> Vec<u32> {
    kinds.iter().map(|kind| kind.count).collect()
}

fn total_gain(sets: &[ChosenSet], kinds: &[UnitKind], offers: &[SetOffer]) -> i64 {
    sets.iter().map(|set| gain_of(set, kinds, offers)).sum()
}

pub(crate) enum Discount {
    PerUnit(Vec<i64>),
    Whole(i64),
}

impl Discount {
    pub fn total(&self) -> i64 {
        match self {
            Discount::PerUnit(offs) => offs.iter().sum(),
            Discount::Whole(off) => *off,
        }
    }
}

/// Returns the tier for a set of `titles` different items, or `None` if there is none. A percentage tier
/// requires at least its number of items, and a fixed-price tier requires exactly that number.
fn tier_of(tiers: &[(u32, Reward)], titles: usize) -> Option<(u32, Reward)> {
    let (from, reward) = tiers.iter().rfind(|(from, _)| *from as usize <= titles)?;
    let is_priced = matches!(reward, Reward::Price(_));
    (!is_priced || *from as usize == titles).then_some((*from, *reward))
}

/// Returns the discount on a set of `titles` different items with a total price of `worth`.
fn distinct_set_discount(tiers: &[(u32, Reward)], titles: usize, worth: i64) -> Option<i64> {
    let (_, reward) = tier_of(tiers, titles)?;
    Some(reward.discount_on(worth))
}

/// Returns an upper bound on a unit's contribution to the discount of a distinct-item set. A fixed set price
/// is divided evenly among the units.
fn title_discount_bound(tiers: &[(u32, Reward)], value: i64) -> i64 {
    let adds = tiers.iter().map(|(titles, reward)| match reward {
        Reward::Price(price) => value - price / i64::from(*titles),
        reward => reward.discount_on(value),
    });
    // Add one to allow for rounding on the whole set.
    adds.max().unwrap_or(0) + 1
}

/// Whether `kind` has a unit left for a partial set, that is, whether the set uses fewer than `available`
/// units of that kind. `kind` is a `UnitKind` index.
fn has_unit_left(set: &[(usize, usize)], kind: usize, available: usize) -> bool {
    set.iter().filter(|(other, _)| *other == kind).count() < available
}

/// Whether a partial set already contains the same item as the `UnitKind` at index `kind`.
fn has_title<T: PartialEq>(
    set: &[(usize, usize)],
    kind: usize,
    title: impl Fn(usize) -> T,
) -> bool {
    set.iter().any(|(other, _)| title(*other) == title(kind))
}

/// The work budget for pricing a basket, over all phases. One unit of work takes about 10 ns. A step that has
/// started always finishes, so the budget may be slightly exceeded.
pub(crate) const WORK_MAX: u64 = 900_000;

/// `1 / GREEDY_BUDGET_DIVISOR` of the budget is reserved for the greedy solution.
const GREEDY_BUDGET_DIVISOR: u64 = 4;

/// The remaining budget of the search. It counts steps, not time, so that every lane finds the same result.
#[derive(Clone, Copy, Debug)]
pub(crate) struct WorkBudget {
    left: u64,
    spent: u64,
}

impl WorkBudget {
    pub fn new(most: u64) -> WorkBudget {
        WorkBudget {
            left: most,
            spent: 0,
        }
    }

    pub fn remaining(&self) -> u64 {
        self.left
    }

    pub fn spent(&self) -> u64 {
        self.spent
    }

    pub fn spend(&mut self, steps: u64) {
        self.left = self.left.saturating_sub(steps);
        self.spent = self.spent.saturating_add(steps);
    }

    /// Returns a sub-budget of at most `most` steps. Afterward, the caller must call `spend` on this budget
    /// to account for the steps used.
    pub fn sub_budget(&self, most: u64) -> WorkBudget {
        WorkBudget::new(self.left.min(most))
    }
}

/// The strategy for choosing sets.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum SearchStrategy {
    /// Search for the optimal sets.
    Best,
    /// Take the offer with the largest gain first. This is the baseline for `Best`.
    Greedy,
}

/// Chooses the sets with the largest total gain. `kinds` must be sorted most expensive first.
///
/// Solutions that gain `cutoff` or less are ignored, which prunes much of the search. If no solution beats
/// `cutoff`, the returned sets are arbitrary. In that case, `proven` means that no such solution exists.
pub(crate) fn choose(
    mut kinds: Vec<UnitKind>,
    offers: &[SetOffer],
    search: SearchStrategy,
    cutoff: i64,
    work: &mut WorkBudget,
) -> Selection {
    debug_assert!(
        kinds.is_sorted_by(|a, b| a.value >= b.value),
        "kinds are sorted most expensive first"
    );
    debug_assert!(
        kinds.iter().all(|kind| kind.standalone <= kind.value),
        "a standalone discount never exceeds the price"
    );

    let mut chosen = Selection {
        sets: Vec::new(),
        proven: true,
    };

    let best = presolve::reduce(&mut kinds, offers);
    // After presolve, most units are in no offer. Leave those out of the search.
    let original_index = kinds
        .iter()
        .positions(|kind| !kind.placements.is_empty())
        .collect_vec();
    if original_index.is_empty() {
        return chosen;
    }

    kinds.retain(|kind| !kind.placements.is_empty());
    let kinds = kinds.as_slice();
    let bounds = OfferBounds::new(kinds, offers, &best);
    let mut components = components(kinds, offers.len());
    // Solve the smallest components first, so that a hard component cannot use up the budget before the
    // others are solved.
    components.sort_by_cached_key(|component| (component.len(), component[0]));

    // Reserve part of the budget so that every component gets at least a greedy solution.
    let mut greedy_work = work.sub_budget(work.remaining() / GREEDY_BUDGET_DIVISOR);
    let mut exact = work.sub_budget(work.remaining() - greedy_work.remaining());

    let last = components.len().saturating_sub(1);
    for (place, members) in components.iter().enumerate() {
        let cutoff = if place == last && cutoff > 0 {
            cutoff - total_gain(&chosen.sets, kinds, offers)
        } else {
            0
        };

        let component = OfferComponent {
            kinds,
            offers,
            bounds: &bounds,
            members,
        };
        let Selection { sets, proven } = match search {
            SearchStrategy::Greedy => Selection {
                sets: label_setting::greedy(component, work).1,
                proven: false,
            },
            SearchStrategy::Best => ComponentSearch {
                component,
                cutoff,
                work: &mut exact,
                greedy_work: &mut greedy_work,
            }
            .run(),
        };

        chosen.sets.extend(sets);
        chosen.proven &= proven;
    }

    work.spend(exact.spent() + greedy_work.spent());
    for (kind, _) in chosen.sets.iter_mut().flat_map(|set| &mut set.units) {
        *kind = original_index[*kind];
    }
    chosen.sets.sort_by_key(|set| set.offer);
    chosen
}

/// Returns the root of an element in a union-find forest, and shortens the path to it.
pub(crate) fn find_root(parents: &mut [usize], mut at: usize) -> usize {
    while parents[at] != at {
        parents[at] = parents[parents[at]];
        at = parents[at];
    }
    at
}

/// Returns the groups of offers that share units, either directly or through other offers.
fn components(kinds: &[UnitKind], offers: usize) -> Vec<Vec<usize>> {
    let mut parents = (0..offers).collect_vec();

    let mut touched = vec![false; offers];
    for kind in kinds {
        let Some(first) = kind.placements.first() else {
            continue;
        };
        for place in kind.placements.iter() {
            touched[place.offer] = true;
            let a = find_root(&mut parents, first.offer);
            let b = find_root(&mut parents, place.offer);
            parents[a.max(b)] = a.min(b);
        }
    }

    let mut groups: BTreeMap<usize, Vec<usize>> = BTreeMap::new();
    for offer in (0..offers).filter(|offer| touched[*offer]) {
        groups
            .entry(find_root(&mut parents, offer))
            .or_default()
            .push(offer);
    }
    groups.into_values().collect()
}

/// Whether the offer is "any n for a price" with no limit or cap.
fn is_plain_n_for_price(offer: &SetOffer) -> bool {
    offer.sets_max.is_none() && offer.cap.is_none() && as_n_for_price(offer).is_some()
}

fn as_n_for_price(offer: &SetOffer) -> Option<matroid::SetOffer> {
    match &*offer.shape {
        Shape::Parts {
            parts,
            whole: Reward::Price(price),
        } if let [part] = parts.as_slice() => Some(matroid::SetOffer {
            units: part.units,
            price: *price,
        }),
        _ => None,
    }
}

fn solve_n_for_price(
    kinds: &[UnitKind],
    offers: &[SetOffer],
    component: &[usize],
    work: &mut WorkBudget,
) -> (Vec<ChosenSet>, bool) {
    let units: Vec<matroid::UnitGroup> = kinds
        .iter()
        .map(|kind| {
            let placements = kind.placements.iter().map(|place| place.offer);
            matroid::UnitGroup {
                net: kind.value - kind.standalone,
                count: kind.count,
                sets: placements
                    .filter(|at| component.binary_search(at).is_ok())
                    .collect(),
            }
        })
        .collect();
    let (choices, proven) = matroid::choose_sets(&units, work, |at| as_n_for_price(&offers[at]));

    let mut sets = Vec::new();
    for choice in choices {
        let size =
            as_n_for_price(&offers[choice.promotion]).map_or(1, |offer| offer.units as usize);
        // Group the most expensive units together, so that the sets, and therefore the refunds, are
        // deterministic.
        let units = choice
            .taken
            .into_iter()
            .sorted_by_key(|(at, _)| *at)
            .flat_map(|(at, count)| (0..count).map(move |_| (at, 0)))
            .collect_vec();
        debug_assert!(
            units.len().is_multiple_of(size),
            "every chosen set is complete"
        );

        sets.extend(units.chunks(size).map(|units| ChosenSet {
            offer: choice.promotion,
            units: units.to_vec(),
        }));
    }

    (sets, proven)
}
