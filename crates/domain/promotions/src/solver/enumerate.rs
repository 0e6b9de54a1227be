//! Enumerates every set with a positive gain, unless there are too many. A set's gain is its discount minus
//! the standalone discounts that its units give up.
//!
//! A set is built unit by unit, and is pruned once no further units can make its gain positive. A unit's gain
//! is exact, except in distinct-item sets, where it is an upper bound.

use super::set_packing::CandidateSets;
use super::{
    OfferComponent, Placement, Reward, SetOffer, Shape, UnitKind, WorkBudget,
    distinct_set_discount, fixed_discount, has_title, has_unit_left, part_discount,
    title_discount_bound,
};

const SETS_MAX: usize = 2_000;
const STEPS_MAX: u64 = 20_000;
/// The maximum number of units to enumerate sets over.
const UNITS_MAX: u64 = 500;

/// An offer's index and, if the offer has a limit, the index of the resource that represents that limit.
type OfferWithLimit = (usize, Option<usize>);

/// Enumerates the sets with a positive gain for a component's offers.
///
/// Returns `None` if there are too many sets. Also returns `None` if an offer has a cap, because the gain of
/// each set then depends on the others.
pub(super) fn sets(component: OfferComponent<'_>, work: &mut WorkBudget) -> Option<CandidateSets> {
    let OfferComponent {
        kinds,
        offers,
        bounds,
        members,
    } = component;

    debug_assert!(
        members.is_sorted(),
        "a component's offers are in ascending order"
    );

    let of_these = |place: &Placement| members.binary_search(&place.offer).is_ok();
    let there = kinds
        .iter()
        .filter(|kind| kind.placements.iter().any(of_these));
    let units: u64 = there.map(|kind| u64::from(kind.count)).sum();
    if units > UNITS_MAX || members.iter().any(|at| offers[*at].cap.is_some()) {
        return None;
    }

    let mut enumerator = Enumerator {
        kinds,
        sets: CandidateSets::new(kinds),
        units: Vec::new(),
        steps: 0,
        steps_max: STEPS_MAX.min(work.remaining()),
    };

    let whole = members
        .iter()
        .all(|&at| enumerator.enumerate_offer(&offers[at], at, &bounds.eligible[at]));
    work.spend(enumerator.steps);
    whole.then_some(enumerator.sets)
}

/// A position in a set. `gains` lists each `UnitKind` that can fill the position and its gain there, sorted
/// by index.
#[derive(Clone)]
struct Slot {
    part: usize,
    gains: Vec<(usize, i64)>,
    /// An upper bound on the gain of this position and all later ones.
    rest: i64,
}

struct Enumerator<'l> {
    kinds: &'l [UnitKind],
    sets: CandidateSets,
    /// The units in the set being built, as (`UnitKind` index, set part) pairs.
    units: Vec<(usize, usize)>,
    steps: u64,
    steps_max: u64,
}

impl Enumerator<'_> {
    /// Enumerates an offer's sets and returns whether the enumeration is complete.
    fn enumerate_offer(&mut self, offer: &SetOffer, at: usize, eligible: &[usize]) -> bool {
        let limit = offer
            .sets_max
            .map(|max| self.sets.add_resource(max.min(UNITS_MAX as u32)));
        if let Some(least) = offer.sets_min {
            // A unit with a negative gain may be needed to reach the minimum.
            for &kind in eligible {
                let UnitKind {
                    value, standalone, ..
                } = self.kinds[kind];
                let gain = offer.total_discount(&[(value, 0)]) - standalone;
                self.sets.add((at, limit), &[(kind, 0)], gain);
            }
            self.sets.add_minimum(at, least);
            return true;
        }

        self.units.clear();
        match &*offer.shape {
            Shape::Parts { parts, whole } => {
                let start = fixed_discount(*whole);
                let slots = parts.iter().enumerate().flat_map(|(part, wanted)| {
                    let gains = move |kind: &UnitKind| {
                        part_discount(kind.value, wanted.reward, *whole) - kind.standalone
                    };
                    let slot = self.slot(at, part, eligible, gains);
                    std::iter::repeat_n(slot, wanted.units as usize)
                });
                let slots = slots.collect();
                self.fill((at, limit), slots, start)
            }
            Shape::Cheapest { of, units, reward } => {
                // Units are sorted most expensive first, so the paid positions come before the free ones.
                let paid = self.slot(at, 0, eligible, |kind| -kind.standalone);
                let free = |kind: &UnitKind| reward.discount_on(kind.value) - kind.standalone;
                let free = self.slot(at, 0, eligible, free);
                let mut slots = vec![paid; (of - units) as usize];
                slots.resize(*of as usize, free);
                self.fill((at, limit), slots, 0)
            }
            Shape::Different { tiers } => {
                let most =
                    |kind: &UnitKind| title_discount_bound(tiers, kind.value) - kind.standalone;
                let gains = self.slot(at, 0, eligible, most).gains;
                self.extend_distinct_set((at, limit), tiers, &gains, (0, 0, 0))
            }
        }
    }

    fn slot(
        &self,
        offer: usize,
        part: usize,
        eligible: &[usize],
        gains: impl Fn(&UnitKind) -> i64,
    ) -> Slot {
        let place = Placement { offer, part };
        let takes = |at: &&usize| self.kinds[**at].placements.binary_search(&place).is_ok();
        let taken = eligible.iter().filter(takes);
        Slot {
            part,
            gains: taken.map(|&at| (at, gains(&self.kinds[at]))).collect(),
            rest: 0,
        }
    }

    /// Enumerates the sets that fill these slots. A set's gain is `start` plus the gains of its units.
    fn fill(&mut self, offer: OfferWithLimit, mut slots: Vec<Slot>, start: i64) -> bool {
        let mut rest = 0;
        for slot in slots.iter_mut().rev() {
            let Some(most) = slot.gains.iter().map(|(_, gains)| *gains).max() else {
                return true;
            };
            rest += most;
            slot.rest = rest;
        }
        self.fill_next_slot(offer, &slots, start)
    }

    /// Fills the slots recursively. Units are added to a part in ascending index order, so that each set is
    /// generated only once.
    fn fill_next_slot(&mut self, offer: OfferWithLimit, slots: &[Slot], gain: i64) -> bool {
        let Some((slot, later)) = slots.split_first() else {
            // A fixed-amount discount cannot exceed the price of the units.
            let nets = self.units.iter().map(|(kind, _)| &self.kinds[*kind]);
            let most: i64 = nets.map(|kind| kind.value - kind.standalone).sum();
            if gain.min(most) > 0 {
                self.sets.add(offer, &self.units, gain.min(most));
            }
            return self.sets.len() <= SETS_MAX;
        };

        let before = self.units.last().filter(|(_, part)| *part == slot.part);
        let least = before.map_or(0, |(kind, _)| *kind);
        let rest = later.first().map_or(0, |later| later.rest);
        for &(kind, gains) in &slot.gains {
            self.steps += 1;
            if kind < least
                || gain + gains + rest <= 0
                || !has_unit_left(&self.units, kind, self.kinds[kind].count as usize)
            {
                continue;
            }
            if self.steps > self.steps_max {
                return false;
            }

            self.units.push((kind, slot.part));
            let whole = self.fill_next_slot(offer, later, gain + gains);
            self.units.pop();
            if !whole {
                return false;
            }
        }

        true
    }

    /// Recursively extends a distinct-item set with further items, and records each intermediate set.
    fn extend_distinct_set(
        &mut self,
        offer: OfferWithLimit,
        tiers: &[(u32, Reward)],
        gains: &[(usize, i64)],
        (value, alone, so_far): (i64, i64, i64),
    ) -> bool {
        let gain = distinct_set_discount(tiers, self.units.len(), value).unwrap_or(0) - alone;
        if gain > 0 {
            self.sets.add(offer, &self.units, gain);
        }

        let upper_bound: i64 = gains.iter().map(|(_, gains)| (*gains).max(0)).sum();
        if so_far + upper_bound <= 0 {
            return true;
        }

        for (at, &(kind, more)) in gains.iter().enumerate() {
            self.steps += 1;
            let own = &self.kinds[kind];
            if has_title(&self.units, kind, |kind| self.kinds[kind].title) {
                continue;
            }
            if self.steps > self.steps_max || self.sets.len() > SETS_MAX {
                return false;
            }

            let sums = (value + own.value, alone + own.standalone, so_far + more);
            self.units.push((kind, 0));
            let whole = self.extend_distinct_set(offer, tiers, &gains[at + 1..], sums);
            self.units.pop();
            if !whole {
                return false;
            }
        }

        true
    }
}
