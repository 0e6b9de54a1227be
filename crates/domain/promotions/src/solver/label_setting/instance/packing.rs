//! Selects whole sets instead of single units. When many offers compete for few units, most per-unit choices
//! only start sets that are never completed.
//!
//! The dual prices give an upper bound on the value of every unit. The *loss* (reduced cost) of a set is the
//! dual price of its units minus its gain. The loss of an unused unit is its dual price. Losses are never
//! negative, and a solution's gain equals the upper bound minus the sum of its losses.
//!
//! A solution therefore beats the incumbent only if its total loss is less than the gap between the bound and
//! the incumbent. Sets with a larger loss are discarded, and a partial solution is abandoned once its loss
//! exceeds the gap.
//!
//! The remaining sets are enumerated. The search then chooses among them, handling one group of identical
//! units at a time. If two partial solutions leave the same units, the one with the smaller loss is kept.

use itertools::Itertools;

use super::{Instance, OfferKind, SCALE};
use crate::solver::{ChosenSet, SetOffer, WorkBudget, has_title, has_unit_left};

const SETS_MAX: usize = 3_000;
/// The maximum number of steps in one enumeration.
const ENUMERATION_STEPS_MAX: u64 = 30_000;
/// The work charged for checking whether a set can be selected.
const TRY_WORK: u64 = 2;
/// A search is considered intractable if (candidate sets × units) exceeds this and the best known gain is far
/// below the upper bound.
const INTRACTABLE_SIZE: usize = 3_000;
/// The gap between the upper bound and the best known gain counts as large if it exceeds `1 /
/// LARGE_GAP_DIVISOR` of the bound.
const LARGE_GAP_DIVISOR: i128 = 20;
/// The number of steps charged for evaluating a complete set.
const EVALUATE_SET_WORK: u64 = 16;
/// The maximum number of enumeration attempts. If there are too many sets, the next attempt uses a smaller
/// loss limit.
const ENUMERATION_ATTEMPTS_MAX: u32 = 6;
/// The number of partial solutions kept at each step of the first search.
const INITIAL_BEAM_WIDTH: usize = 8;
/// The number of partial solutions kept at each step of the second search.
const FINAL_BEAM_WIDTH: usize = 8_192;

/// The units that can fill a position in a set, as (index in `Instance::kinds`, reduced cost) pairs.
type Slot = Vec<(usize, i64)>;

/// A set that the search may select.
struct CandidateSet {
    offer: usize,
    /// The units in the set, as sorted (index in `Instance::kinds`, set part) pairs.
    units: Vec<(usize, usize)>,
    loss: i64,
}

/// A partial solution. Its remaining units and offer limits are stored separately.
#[derive(Clone, Copy, Default)]
struct PartialSolution {
    loss: i64,
    hash: u64,
    /// The index in `Search::chosen` of the most recently selected set, which is the head of a linked list.
    chosen: u32,
}

#[derive(Default)]
pub(in crate::solver::label_setting) struct PackingResult {
    /// The gain and sets of a solution that beats the incumbent, if one was found.
    pub better: Option<(i64, Vec<ChosenSet>)>,
    /// Whether the best known solution is proven optimal.
    pub proven: bool,
    /// Whether the search gave up because it was unlikely to finish.
    pub intractable: bool,
}

impl Instance {
    /// Searches for sets that gain more than `incumbent`, within the `work` budget.
    pub fn pack_sets(
        &self,
        offers: &[SetOffer],
        incumbent: i64,
        work: &mut WorkBudget,
    ) -> PackingResult {
        let mut packed = PackingResult::default();

        let bound = self.total_gain_bound();
        let capped = self
            .offers
            .iter()
            .any(|rules| offers[rules.index].cap.is_some());
        if capped {
            return packed;
        }
        let Some(mut search) = Search::new(self, bound) else {
            return packed;
        };

        let mut allowed = search.allowed_loss(incumbent);
        if allowed < 0 {
            packed.proven = self.is_complete;
            return packed;
        }

        let listed = search.enumerate(offers, allowed, work);
        for width in [INITIAL_BEAM_WIDTH, FINAL_BEAM_WIDTH] {
            let found = search.choose(allowed, width, work);
            if let Some((loss, sets)) = found.best {
                let gain = (bound - i128::from(loss)).div_euclid(SCALE);
                let gain = i64::try_from(gain).unwrap_or(incumbent);
                allowed = search.allowed_loss(gain);
                packed.better = Some((gain, sets));
            }

            if !found.truncated || allowed < 0 {
                packed.proven = self.is_complete && listed >= allowed;
                break;
            }
            if search.is_intractable(allowed) {
                packed.intractable = true;
                break;
            }
        }

        packed
    }
}

struct Search<'g> {
    instance: &'g Instance,
    bound: i128,
    /// The dual price of each resource. The resources are the entries of `Instance::kinds`, followed by the
    /// limit of each limited offer.
    dual_prices: Vec<i64>,
    /// The capacity of each resource.
    counts: Vec<u16>,
    /// The resource index of each offer's limit, if it has one.
    limit: Vec<Option<usize>>,
    /// The candidate sets, sorted by their first unit and then by reduced cost.
    sets: Vec<CandidateSet>,
    /// For each entry in `Instance::kinds`, the offset in `sets` of the first set that starts with that
    /// entry. The last element is the length of `sets`.
    from: Vec<usize>,
    /// Linked list nodes, as (selected set, previous node). Node 0 ends a list.
    chosen: Vec<(u32, u32)>,
}

struct Chosen {
    best: Option<(i64, Vec<ChosenSet>)>,
    truncated: bool,
}

impl<'g> Search<'g> {
    /// Returns `None` if the amounts are too large for this search's integer types.
    fn new(instance: &'g Instance, bound: i128) -> Option<Search<'g>> {
        if bound > i128::from(i64::MAX / 4) {
            return None;
        }

        let kinds = 0..instance.kinds.len();
        let mut dual_prices: Vec<i64> = kinds
            .map(|kind| i64::try_from(instance.max_net_gain(kind)).ok())
            .collect::<Option<_>>()?;
        let mut counts: Vec<u16> = (instance.kinds.iter())
            .map(|unit| u16::try_from(instance.count_of(unit)).ok())
            .collect::<Option<_>>()?;

        let mut limit = Vec::with_capacity(instance.offers.len());
        for rules in &instance.offers {
            limit.push(rules.sets.map(|_| counts.len()));
            if let Some((_, max)) = rules.sets {
                dual_prices.push(i64::try_from(rules.limit_price).ok()?);
                counts.push(max.clamp(0, i64::from(u16::MAX)) as u16);
            }
        }

        Some(Search {
            instance,
            bound,
            dual_prices,
            counts,
            limit,
            sets: Vec::new(),
            from: Vec::new(),
            chosen: Vec::new(),
        })
    }

    /// Returns the largest total loss that a solution can have and still beat `incumbent`.
    fn allowed_loss(&self, incumbent: i64) -> i64 {
        let allowed = self.bound - (i128::from(incumbent) + 1) * SCALE;
        i64::try_from(allowed).unwrap_or(-1)
    }

    /// Whether the best known gain is far below the upper bound, and too many sets could still improve on it.
    fn is_intractable(&self, allowed: i64) -> bool {
        let sets = self.sets.iter().filter(|set| set.loss <= allowed).count();
        let is_gap_large = i128::from(allowed) * LARGE_GAP_DIVISOR > self.bound;
        is_gap_large && sets * self.instance.steps.len() > INTRACTABLE_SIZE
    }

    /// Enumerates the sets whose reduced cost is at most `allowed`. If there are too many, retries with a
    /// lower limit. Returns the limit used by the enumeration that finished, or -1 if none did.
    fn enumerate(&mut self, offers: &[SetOffer], allowed: i64, work: &mut WorkBudget) -> i64 {
        let mut most = allowed;
        for round in 0..ENUMERATION_ATTEMPTS_MAX {
            let mut enumerator = Enumerator {
                search: self,
                most,
                units: Vec::new(),
                priced: Vec::new(),
                sets: Vec::new(),
                steps: 0,
                steps_max: ENUMERATION_STEPS_MAX.min(work.remaining()),
            };
            let whole = (0..enumerator.search.instance.offers.len())
                .all(|place| enumerator.enumerate_offer(offers, place));
            work.spend(enumerator.steps);
            let sets = enumerator.sets;

            if whole || round + 1 == ENUMERATION_ATTEMPTS_MAX || work.remaining() == 0 {
                self.sort(sets);
                return if whole { most } else { -1 };
            }
            most /= 4;
        }

        -1
    }

    /// Sorts and stores the sets. If several sets have the same units, only the one with the smallest loss is
    /// kept.
    fn sort(&mut self, mut sets: Vec<CandidateSet>) {
        sets.sort_by(|a, b| {
            (self.resources(a).cmp(self.resources(b)))
                .then_with(|| (a.loss, a.offer).cmp(&(b.loss, b.offer)))
        });
        sets.dedup_by(|later, earlier| self.resources(later).eq(self.resources(earlier)));
        let first = |set: &CandidateSet| set.units.first().map_or(0, |(kind, _)| *kind);
        sets.sort_by_key(|set| (first(set), set.loss));
        let kinds = 0..=self.instance.kinds.len();
        self.from = kinds
            .map(|kind| sets.partition_point(|set| first(set) < kind))
            .collect();
        self.sets = sets;
    }

    /// Returns the resources that a set consumes: its units and, if its offer has a limit, one use of that
    /// offer.
    fn resources(&self, set: &CandidateSet) -> impl Iterator<Item = usize> {
        let units = set.units.iter().map(|(kind, _)| *kind);
        units.chain(self.limit[set.offer])
    }

    /// Runs a beam search. Each step selects the sets for one entry in `Instance::kinds`, and keeps at most
    /// `width` partial solutions.
    fn choose(&mut self, allowed: i64, width: usize, work: &mut WorkBudget) -> Chosen {
        let size = self.counts.len();
        let each = size as u64 / 4 + 8;
        self.chosen.clear();
        self.chosen.push((0, 0));

        let mut left = self.counts.clone();
        let mut partials = vec![PartialSolution::default()];
        let mut next = Frontier::default();
        let mut state = Vec::with_capacity(size);

        for kind in 0..self.instance.kinds.len() {
            next.left.clear();
            next.partials.clear();
            // Divide the budget evenly among the remaining steps.
            let share = work.remaining() / TRY_WORK / (self.instance.kinds.len() - kind) as u64;
            next.most = usize::try_from(share / each).unwrap_or(usize::MAX).max(1);
            next.tries_left = share.max(1);

            for (at, partial) in partials.iter().enumerate() {
                state.clear();
                state.extend_from_slice(&left[at * size..(at + 1) * size]);
                self.extend(
                    kind,
                    self.from[kind],
                    *partial,
                    &mut state,
                    allowed,
                    &mut next,
                );
            }

            let tries = share.max(1) - next.tries_left;
            work.spend(tries * TRY_WORK + next.partials.len() as u64 * each);

            let kept = best_partials(&next.left, &next.partials, size);
            next.truncated |= kept.len() > width;
            left.clear();
            partials.clear();
            for at in kept.into_iter().take(width) {
                left.extend_from_slice(&next.left[at * size..(at + 1) * size]);
                partials.push(next.partials[at]);
            }
        }

        // The unused capacity of limited offers also counts as a loss.
        let total = |at: usize, partial: &PartialSolution| {
            let kinds = self.instance.kinds.len();
            let rest = left[at * size + kinds..(at + 1) * size].iter();
            let rest = rest.zip(&self.dual_prices[kinds..]);
            partial.loss + rest.map(|(n, worth)| i64::from(*n) * worth).sum::<i64>()
        };
        let ends = partials
            .iter()
            .enumerate()
            .map(|(at, partial)| (total(at, partial), at));
        let best = ends.min().filter(|(loss, _)| *loss <= allowed);
        let best = best.map(|(loss, at)| (loss, self.sets_of(partials[at].chosen)));
        Chosen {
            best,
            truncated: next.truncated,
        }
    }

    /// Generates every way to extend a partial solution with the remaining units in `Instance::kinds[kind]`.
    ///
    /// Each extension selects some of the sets that start with one of these units, and leaves the other units
    /// unused. Only sets at index `from` or later are considered.
    fn extend(
        &mut self,
        kind: usize,
        from: usize,
        partial: PartialSolution,
        state: &mut [u16],
        allowed: i64,
        next: &mut Frontier,
    ) {
        if next.partials.len() >= next.most || next.tries_left == 0 {
            next.truncated = true;
            return;
        }

        let available = state[kind];
        let left_out = partial
            .loss
            .saturating_add(i64::from(available) * self.dual_prices[kind]);
        if left_out <= allowed {
            next.left.extend_from_slice(state);
            let at = next.left.len() - state.len() + kind;
            next.left[at] = 0;
            let hash = partial.hash.wrapping_sub(hash_count(kind, available));
            next.partials.push(PartialSolution {
                loss: left_out,
                hash,
                ..partial
            });
        }

        if available == 0 {
            return;
        }

        for at in from..self.from[kind + 1] {
            let loss = partial.loss + self.sets[at].loss;
            if loss > allowed {
                break;
            }
            if next.tries_left == 0 {
                next.truncated = true;
                return;
            }

            next.tries_left -= 1;
            let Some(hash) = self.consume(at, state, partial.hash) else {
                continue;
            };

            self.chosen.push((at as u32, partial.chosen));
            let chosen = self.chosen.len() as u32 - 1;
            self.extend(
                kind,
                at,
                PartialSolution { loss, hash, chosen },
                state,
                allowed,
                next,
            );

            let set = &self.sets[at];
            self.resources(set).for_each(|used| state[used] += 1);
        }
    }

    /// Subtracts a set's resources from `state` and returns the new hash. Returns `None` and leaves `state`
    /// unchanged if they are not available.
    fn consume(&self, at: usize, state: &mut [u16], mut hash: u64) -> Option<u64> {
        let set = &self.sets[at];
        for (done, used) in self.resources(set).enumerate() {
            if state[used] == 0 {
                self.resources(set)
                    .take(done)
                    .for_each(|used| state[used] += 1);
                return None;
            }
            hash = hash.wrapping_sub(hash_count(used, state[used]));
            state[used] -= 1;
            hash = hash.wrapping_add(hash_count(used, state[used]));
        }
        Some(hash)
    }

    /// Converts a linked list of selected sets to `ChosenSet`s, which use the original offer and `UnitKind`
    /// indexes.
    fn sets_of(&self, mut chosen: u32) -> Vec<ChosenSet> {
        let mut left = self.instance.members.clone();
        let mut sets = Vec::new();
        while chosen != 0 {
            let (at, before) = self.chosen[chosen as usize];
            let set = &self.sets[at as usize];
            let units = set
                .units
                .iter()
                .filter_map(|&(kind, part)| {
                    Some((self.instance.kinds[kind].take_member(&mut left)?, part))
                })
                .collect();

            let offer = self.instance.offers[set.offer].index;
            sets.push(ChosenSet { offer, units });
            chosen = before;
        }

        sets.sort_by(|a, b| (a.offer, &a.units).cmp(&(b.offer, &b.units)));
        sets
    }
}

/// Collects the partial solutions for the next step of the beam search.
#[derive(Default)]
struct Frontier {
    left: Vec<u16>,
    partials: Vec<PartialSolution>,
    /// The maximum number of partial solutions. `truncated` is set if there would have been more.
    most: usize,
    truncated: bool,
    /// The number of sets that may still be tried.
    tries_left: u64,
}

fn hash_count(at: usize, left: u16) -> u64 {
    super::hash_word(at, i64::from(left))
}

/// Returns the index of the best partial solution for each distinct state, smallest loss first.
fn best_partials(left: &[u16], partials: &[PartialSolution], size: usize) -> Vec<usize> {
    let state = |at: usize| &left[at * size..(at + 1) * size];
    let mut order = (partials.iter().enumerate())
        .map(|(at, partial)| (partial.hash, partial.loss, at))
        .collect_vec();
    order.sort_unstable_by(|a, b| {
        (a.0.cmp(&b.0))
            .then_with(|| state(a.2).cmp(state(b.2)))
            .then_with(|| (a.1, a.2).cmp(&(b.1, b.2)))
    });
    order.dedup_by(|later, earlier| later.0 == earlier.0 && state(later.2) == state(earlier.2));
    order.sort_unstable_by_key(|&(_, loss, at)| (loss, at));
    order.into_iter().map(|(.., at)| at).collect()
}

/// Enumerates the sets whose loss is at most `most`.
struct Enumerator<'s, 'g> {
    search: &'s Search<'g>,
    most: i64,
    /// The units in the set being built, as (index in `Instance::kinds`, set part) pairs.
    units: Vec<(usize, usize)>,
    /// The (price, set part) of each entry of `units`, used to evaluate the complete set.
    priced: Vec<(i64, usize)>,
    sets: Vec<CandidateSet>,
    steps: u64,
    steps_max: u64,
}

impl Enumerator<'_, '_> {
    /// Enumerates an offer's sets and returns whether the enumeration is complete.
    fn enumerate_offer(&mut self, offers: &[SetOffer], place: usize) -> bool {
        let instance = self.search.instance;
        let offer = &offers[instance.offers[place].index];
        let mut slots = Vec::new();
        let mut part_of_slot = Vec::new();
        let mut add_slots = |part, count: i64, free| {
            slots.resize(slots.len() + count as usize, self.slacks(place, part, free));
            part_of_slot.resize(slots.len(), part);
        };

        match &instance.offers[place].kind {
            OfferKind::Parts { parts, .. } => {
                for (part, (units, _)) in parts.iter().enumerate() {
                    add_slots(part, *units, None);
                }
            }
            OfferKind::Cheapest { of, units, .. } => {
                add_slots(0, of - units, Some(false));
                add_slots(0, *units, Some(true));
            }
            OfferKind::Different { .. } => {
                let slacks = self.slacks(place, 0, None);
                return self.extend_distinct_set(offer, place, &slacks, 0);
            }
        }
        self.fill_part_slots(offer, place, &part_of_slot, &slots, 0)
    }

    /// Returns the units that can fill a part, with their reduced costs. For a "cheapest unit free" set,
    /// `free` specifies whether the position is free or paid.
    fn slacks(&self, place: usize, part: usize, free: Option<bool>) -> Slot {
        let instance = self.search.instance;
        let mut slacks = Vec::new();
        for &kind in &instance.eligible[place] {
            let unit = &instance.kinds[kind];
            let wanted = crate::solver::Placement { offer: place, part };
            let Ok(number) = unit.placements.binary_search(&wanted) else {
                continue;
            };

            let worth = match free {
                None => instance.net_gain(kind, number).0,
                Some(free) => instance.net_gain_in_role(kind, number, free),
            };
            let slack = i128::from(self.search.dual_prices[kind]) - worth;
            if let Ok(slack) = i64::try_from(slack)
                && slack <= self.most
            {
                slacks.push((kind, slack));
            }
        }

        slacks
    }

    /// Fills the slots of a set recursively. Units are added to a part in ascending index order, so that
    /// each set is generated only once.
    fn fill_part_slots(
        &mut self,
        offer: &SetOffer,
        place: usize,
        parts: &[usize],
        slots: &[Slot],
        lost: i64,
    ) -> bool {
        let at = self.units.len();
        let Some(slot) = slots.get(at) else {
            return self.record_set(offer, place);
        };

        let before = self.units.last().filter(|(_, part)| *part == parts[at]);
        let least = before.map_or(0, |(kind, _)| *kind);
        for &(kind, slack) in slot.iter().filter(|(kind, _)| *kind >= least) {
            if lost + slack > self.most
                || !has_unit_left(&self.units, kind, self.search.counts[kind].into())
            {
                continue;
            }
            if self.step_exceeds_budget() {
                return false;
            }

            self.units.push((kind, parts[at]));
            let whole = self.fill_part_slots(offer, place, parts, slots, lost + slack);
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
        offer: &SetOffer,
        place: usize,
        slacks: &[(usize, i64)],
        lost: i64,
    ) -> bool {
        if !self.units.is_empty() && !self.record_set(offer, place) {
            return false;
        }

        for (at, &(kind, slack)) in slacks.iter().enumerate() {
            let title = |kind: usize| self.search.instance.kinds[kind].title;
            if lost + slack > self.most || has_title(&self.units, kind, title) {
                continue;
            }
            if self.step_exceeds_budget() {
                return false;
            }

            self.units.push((kind, 0));
            let whole = self.extend_distinct_set(offer, place, &slacks[at + 1..], lost + slack);
            self.units.pop();
            if !whole {
                return false;
            }
        }

        true
    }

    fn step_exceeds_budget(&mut self) -> bool {
        self.steps += 1;
        self.steps > self.steps_max
    }

    /// Records the current set unless its loss is too large. Returns whether more sets can be recorded.
    fn record_set(&mut self, offer: &SetOffer, place: usize) -> bool {
        self.steps += EVALUATE_SET_WORK;
        let instance = self.search.instance;
        self.priced.clear();
        let priced = self
            .units
            .iter()
            .map(|&(kind, part)| (instance.kinds[kind].value, part));
        self.priced.extend(priced);
        let off = offer.total_discount(&self.priced);

        let kinds = || self.units.iter().map(|(kind, _)| *kind);
        let alone: i64 = kinds().map(|kind| instance.kinds[kind].standalone).sum();
        let worth = kinds().chain(self.search.limit[place]);
        let worth: i128 = worth
            .map(|kind| i128::from(self.search.dual_prices[kind]))
            .sum();
        let loss = worth - i128::from(off - alone) * SCALE;
        let Ok(loss) = i64::try_from(loss) else {
            return true;
        };
        if loss > self.most || off <= alone {
            return true;
        }

        let mut units = self.units.clone();
        units.sort_unstable();
        self.sets.push(CandidateSet {
            offer: place,
            units,
            loss,
        });
        self.sets.len() < SETS_MAX
    }
}
