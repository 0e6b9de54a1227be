//! A label-setting algorithm for competing bundles, "cheapest unit free" offers and distinct-item sets.
//!
//! Units are assigned one at a time, most expensive first. A label is a partial solution. Its state records
//! only how full each offer's unfinished set is, because nothing else affects later decisions. If two labels
//! have the same state, only the one with the larger gain is kept, so there are never more labels than
//! states. All labels for one step are generated before those for the next (dynamic programming), and the
//! best final label is optimal.
//!
//! A label that cannot beat the incumbent (the best known solution) is pruned. The gain from the remaining
//! units is bounded by LP duality. Each position in a set has a dual price, and these prices sum to at most
//! the set's cost. A unit can then add no more than its gain in a position minus that position's price. The
//! bound uses exact fixed-point arithmetic.
//!
//! "Cheapest unit free" sets can be filled in price order. An exchange argument shows that starting with the
//! most expensive unit is never worse than any other order.
//!
//! Two methods run before any wide search: `lagrangian` if only a few offers compete, and `instance::packing`,
//! which selects among the whole sets that the bound does not rule out.
//!
//! The work budget counts operations, not time. If a step has too many labels, only the most promising are
//! kept (beam search), and the result is not proven optimal.

mod instance;

use std::cmp::Reverse;
use std::collections::BTreeSet;

use itertools::Itertools;

use super::presolve::reduce;
use super::single_offer::{self, Supply};
use super::strategy::ENUMERATION_OFFERS_MIN;
use super::{
    ChosenSet, OfferComponent, Placement, Placements, SetOffer, UnitKind, WorkBudget, components,
    unit_counts,
};
use super::{distinct_items, lagrangian};
use instance::{Choice, Digest, Instance, SCALE};

/// If extending one label through all steps takes at most this much work, the search starts without first
/// finding a greedy solution.
const DIRECT_SEARCH_WORK_MAX: u64 = 300;
/// If set packing is intractable, label setting is still tried as long as extending one label through all
/// steps takes at most this much work.
const FALLBACK_SEARCH_WORK_MAX: u64 = 3_000;
/// The work limit for solving a single offer.
const SINGLE_OFFER_WORK_MAX: u64 = 40_000;
/// The fixed setup work of a search for one offer.
const INSTANCE_WORK: u64 = 100;
/// The maximum number of offers that the greedy heuristic evaluates after it has chosen its first offer.
const GREEDY_TRIES_MAX: usize = 200;
/// The beam width for the first search, which finds an incumbent for later searches to beat.
const INITIAL_BEAM_WIDTH: usize = 12;
/// The beam width used when searching a single offer.
const SINGLE_OFFER_BEAM_WIDTH: usize = 4_096;
/// The beam widths of the later searches, which run in order until the budget is used up. Each result lets
/// the next search prune more.
const BEAM_WIDTHS: [usize; 4] = [64, 512, 4_096, 16_384];
/// The initial beam search is skipped if extending one label through all steps takes more work than this.
const INITIAL_BEAM_WORK_MAX: u64 = 40_000;
/// The work limit for computing the initial dual prices. The higher `DUAL_WORK_MAX` applies to the
/// later searches.
const INITIAL_DUAL_WORK_MAX: u64 = 15_000;
const DUAL_WORK_MAX: u64 = 60_000;
/// The work charged for each `Placement` (a set part that a unit can fill) when the instances are rebuilt.
const PLACEMENT_WORK: u64 = 4;
/// Marks an empty slot in the label hash table.
const EMPTY_SLOT: u32 = u32::MAX;
/// The maximum number of rounds of reduced-cost fixing.
const FIXING_ROUNDS_MAX: u32 = 3;

/// Returns the sets with the largest gain, and whether they are proven optimal. The exact search uses the
/// `work` budget, and the greedy heuristic uses `greedy_work`. Solutions with a gain of `cutoff` or less may
/// be ignored.
pub(super) fn solve(
    component: OfferComponent<'_>,
    counts: &[u32],
    cutoff: i64,
    work: &mut WorkBudget,
    greedy_work: &mut WorkBudget,
) -> (Vec<ChosenSet>, bool) {
    let OfferComponent {
        kinds,
        offers,
        members,
        ..
    } = component;
    let every: Vec<usize>;
    let among = match members {
        [only] => &component.bounds.eligible[*only],
        _ => {
            every = (0..kinds.len()).collect();
            &every
        }
    };

    let mut instance = Instance::new(kinds, counts, offers, members, among);
    let mut labels = Labels::default();
    if instance.work_from[0] <= DIRECT_SEARCH_WORK_MAX {
        let first = beam_search(&instance, INITIAL_BEAM_WIDTH, work, 0, &mut labels);
        if !first.truncated {
            return (
                instance.reconstruct_sets(&first.choices),
                instance.is_complete,
            );
        }
    }

    // Start with a greedy solution. Its gain helps to find good dual prices, which guide the search and often
    // prove optimality right away.
    let (mut incumbent, mut sets) = greedy(component, greedy_work);
    incumbent = incumbent.max(cutoff);

    if members.len() < ENUMERATION_OFFERS_MIN
        && let Some(found) = lagrangian::solve(component, counts, incumbent, work)
    {
        if let Some((gain, better)) = found.better {
            incumbent = gain;
            sets = better;
        }
        if found.proven {
            return (sets, true);
        }
    }

    work.spend(instance.optimize_duals(i128::from(incumbent) * SCALE, INITIAL_DUAL_WORK_MAX));
    let packed = instance.pack_sets(offers, incumbent, work);
    if let Some((gain, better)) = packed.better {
        incumbent = gain;
        sets = better;
    }
    if packed.proven || packed.intractable && instance.work_from[0] > FALLBACK_SEARCH_WORK_MAX {
        return (sets, packed.proven);
    }

    if instance.work_from[0] <= INITIAL_BEAM_WORK_MAX {
        let found = beam_search(&instance, INITIAL_BEAM_WIDTH, work, incumbent, &mut labels);
        if found.gain > incumbent {
            incumbent = found.gain;
            sets = instance.reconstruct_sets(&found.choices);
        }
        if !found.truncated {
            return (sets, instance.is_complete);
        }
    }

    iterative_widening(&instance, component, incumbent, sets, work)
}

/// Repeats the search with increasing beam widths on a shrinking problem. `sets` is the best solution so far,
/// and `incumbent` is its gain.
fn iterative_widening(
    instance: &Instance,
    component: OfferComponent<'_>,
    mut incumbent: i64,
    mut sets: Vec<ChosenSet>,
    work: &mut WorkBudget,
) -> (Vec<ChosenSet>, bool) {
    let mut left = component.kinds.to_vec();
    let of_instance = |place: &Placement| component.members.binary_search(&place.offer).is_ok();
    // Ignore units that belong to other components. No unit is eligible for offers in more than one
    // component.
    for kind in left
        .iter_mut()
        .filter(|kind| !kind.placements.iter().any(of_instance))
    {
        kind.placements = Placements::default();
    }

    for width in BEAM_WIDTHS {
        instance.fix_by_reduced_cost(i128::from(incumbent) * SCALE, &mut left);
        let (found, is_optimal) = improve(left.clone(), component.offers, incumbent, width, work);
        if let Some((gain, better)) = found {
            incumbent = gain;
            sets = better;
        }
        if is_optimal || work.remaining() == 0 {
            return (sets, is_optimal && instance.is_complete);
        }
    }

    (sets, false)
}

/// Removes every placement that cannot lead to a gain above `wanted` (reduced-cost fixing), and returns the
/// remaining instances. Returns `None` if no such gain is possible.
fn reduce_instances(
    mut kinds: Vec<UnitKind>,
    offers: &[SetOffer],
    wanted: i128,
    work: &mut WorkBudget,
) -> Option<Vec<Instance>> {
    let counts = unit_counts(&kinds);
    let mut rounds = 0;
    loop {
        rounds += 1;
        reduce(&mut kinds, offers);
        let parts = components(&kinds, offers.len());
        let every = (0..kinds.len()).collect_vec();
        let instance = |part: &Vec<usize>| Instance::new(&kinds, &counts, offers, part, &every);
        let mut instances = parts.iter().map(instance).collect_vec();
        work.spend(PLACEMENT_WORK * placement_count(&kinds));

        for at in 0..instances.len() {
            let incumbent = wanted - bound_excluding(&instances, at);
            work.spend(instances[at].optimize_duals(incumbent, DUAL_WORK_MAX));
        }
        if total_bound(&instances) < wanted + SCALE {
            return None;
        }

        let mut fewer = false;
        for at in 0..instances.len() {
            let incumbent = wanted - bound_excluding(&instances, at);
            fewer |= instances[at].fix_by_reduced_cost(incumbent, &mut kinds);
        }
        if !fewer || rounds == FIXING_ROUNDS_MAX || work.remaining() == 0 {
            return Some(instances);
        }
    }
}

/// Searches for a solution that gains more than `incumbent`. Returns the gain and sets if it finds one, and
/// whether the best known solution is now proven optimal.
fn improve(
    kinds: Vec<UnitKind>,
    offers: &[SetOffer],
    incumbent: i64,
    width: usize,
    work: &mut WorkBudget,
) -> (Option<(i64, Vec<ChosenSet>)>, bool) {
    if PLACEMENT_WORK * placement_count(&kinds) > work.remaining() {
        return (None, false);
    }

    let wanted = i128::from(incumbent) * SCALE;
    let Some(mut instances) = reduce_instances(kinds, offers, wanted, work) else {
        return (None, true);
    };

    // Solve the smallest instance first, because its exact gain tightens the target for the others.
    instances.sort_by_key(|instance| instance.work_from[0]);
    if instances
        .iter()
        .map(|instance| instance.work_from[0])
        .sum::<u64>()
        > work.remaining()
    {
        return (None, false);
    }

    let mut sets = Vec::new();
    let mut gained = 0;
    let mut is_optimal = true;
    let mut bounds = instances
        .iter()
        .map(Instance::total_gain_bound)
        .collect_vec();
    let mut labels = Labels::default();
    for (at, instance) in instances.iter().enumerate() {
        let others: i128 = bounds.iter().sum::<i128>() - bounds[at];
        let incumbent = (wanted - others).div_euclid(SCALE);
        let incumbent = i64::try_from(incumbent).unwrap_or(i64::MIN);
        let found = beam_search(instance, width, work, incumbent, &mut labels);
        if found.choices.is_empty() {
            return (
                None,
                !found.truncated && instances.iter().all(|it| it.is_complete),
            );
        }

        if !found.truncated {
            bounds[at] = i128::from(found.gain) * SCALE;
        }
        is_optimal &= !found.truncated && instance.is_complete;
        gained += found.gain;
        sets.extend(instance.reconstruct_sets(&found.choices));
    }

    let sums: i128 = bounds.iter().sum();
    let is_optimal = is_optimal
        || sums < i128::from(gained + 1) * SCALE && instances.iter().all(|it| it.is_complete);
    ((gained > incumbent).then_some((gained, sets)), is_optimal)
}

/// Returns the sum of the upper bounds of all instances except the one at `at`.
fn bound_excluding(instances: &[Instance], at: usize) -> i128 {
    total_bound(instances) - instances[at].total_gain_bound()
}

fn total_bound(instances: &[Instance]) -> i128 {
    instances.iter().map(Instance::total_gain_bound).sum()
}

fn placement_count(kinds: &[UnitKind]) -> u64 {
    kinds.iter().map(|kind| kind.placements.len() as u64).sum()
}

/// Repeatedly applies the offer with the largest positive gain on the remaining units. The result is at least
/// as good as any single offer.
///
/// An offer's gain never increases as units are used up, so an offer is reevaluated only when its last known
/// gain is the largest (lazy greedy).
pub(super) fn greedy(
    component: OfferComponent<'_>,
    work: &mut WorkBudget,
) -> (i64, Vec<ChosenSet>) {
    let OfferComponent {
        kinds,
        offers,
        bounds,
        members,
    } = component;

    let mut left = unit_counts(kinds);
    let mut upper_bounds: BTreeSet<(Reverse<i64>, usize)> = members
        .iter()
        .map(|&offer| (Reverse(bounds.gain_max[offer]), offer))
        .collect();

    let mut gained = 0;
    let mut taken: Vec<ChosenSet> = Vec::new();
    let mut tries = 0;
    let mut labels = Labels::default();
    while let Some((Reverse(upper_bound), offer)) = upper_bounds.pop_first() {
        if upper_bound <= 0 || tries >= GREEDY_TRIES_MAX || work.remaining() == 0 {
            break;
        }
        if !taken.is_empty() {
            tries += 1;
        }

        let next = upper_bounds
            .first()
            .map_or(0, |(Reverse(upper_bound), _)| *upper_bound);
        let eligible = &bounds.eligible[offer];
        let supply = Supply::new(kinds, &left);
        let found = single_offer::best(supply, offer, &offers[offer], eligible, work);
        let (gain, sets) = found
            .unwrap_or_else(|| search_single_offer(component, &left, offer, work, &mut labels));

        if gain < next {
            upper_bounds.insert((Reverse(gain), offer));
            continue;
        }

        for (kind, _) in sets.iter().flat_map(|set: &ChosenSet| &set.units) {
            left[*kind] -= 1;
        }
        gained += gain;
        taken.extend(sets);
    }

    (gained, taken)
}

/// Searches for the best sets that one offer can form from the units in `left`. Returns the sets and their
/// gain.
fn search_single_offer(
    component: OfferComponent<'_>,
    left: &[u32],
    offer: usize,
    work: &mut WorkBudget,
    labels: &mut Labels,
) -> (i64, Vec<ChosenSet>) {
    let OfferComponent { kinds, offers, .. } = component;
    let eligible = &component.bounds.eligible[offer];
    let heuristic = distinct_items::greedy_sets(component, left, offer, work);
    if distinct_items::is_optimal_up_to_rounding(component, left, offer, &heuristic.1) {
        work.spend(INSTANCE_WORK);
        return heuristic;
    }

    let instance = Instance::new(kinds, left, offers, &[offer], eligible);
    let mut own = work.sub_budget(SINGLE_OFFER_WORK_MAX);
    let found = beam_search(
        &instance,
        SINGLE_OFFER_BEAM_WIDTH,
        &mut own,
        heuristic.0,
        labels,
    );
    work.spend(own.spent() + INSTANCE_WORK);

    if found.gain > heuristic.0 {
        (found.gain, instance.reconstruct_sets(&found.choices))
    } else {
        heuristic
    }
}

struct SearchResult {
    /// The gain of `choices`, or the incumbent's gain if nothing better was found.
    gain: i64,
    /// The choice made at each step. Empty if nothing better was found.
    choices: Vec<Choice>,
    /// Whether the beam dropped labels that might have led to a better solution.
    truncated: bool,
}

/// The labels generated in one step. The buffers are reused between searches.
#[derive(Default)]
struct Labels {
    /// The labels' states, concatenated.
    states: Vec<i64>,
    generated: Vec<Label>,
    /// A hash table of indexes into `kept`, used to find labels with the same state.
    table: Vec<u32>,
    /// The surviving labels, as (negated upper bound, index in `generated`), best first.
    kept: Vec<(i64, u32)>,
    /// Scratch buffers for the parent state and its available choices.
    before: Vec<i64>,
    choices: Vec<Choice>,
}

#[derive(Clone, Copy)]
struct Label {
    digest: Digest,
    gain: i64,
    upper_bound: i64,
    /// The gain if all remaining units are skipped, or `None` if a set is incomplete.
    final_gain: Option<i64>,
    parent: u32,
    choice: Choice,
}

/// Runs a beam search for a solution that gains more than `incumbent`. Each step keeps at most `width`
/// labels, or fewer if the budget for the remaining steps requires it.
fn beam_search(
    instance: &Instance,
    width: usize,
    work: &mut WorkBudget,
    incumbent: i64,
    next: &mut Labels,
) -> SearchResult {
    let size = instance.state_size;
    let mut found = SearchResult {
        gain: incumbent,
        choices: Vec::new(),
        truncated: false,
    };

    // History for backtracking: the labels from every step, and the offset at which each step starts.
    let mut history: Vec<(u32, Choice)> = Vec::with_capacity(4 * instance.steps.len());
    let mut begins = Vec::with_capacity(instance.steps.len());
    let (mut states, start) = instance.initial_state();
    let mut heads = vec![(0_i64, start)];

    for step in 0..instance.steps.len() {
        extend_labels(instance, step, &states, &heads, incumbent, next);
        work.spend(next.generated.len() as u64 * instance.label_work());
        let affordable = work.remaining() / instance.work_from[step + 1].max(1);
        let affordable = usize::try_from(affordable).unwrap_or(width);
        found.truncated |= prune_labels(next, size, width.min(affordable).max(1));

        states.clear();
        heads.clear();
        begins.push(history.len());
        for (_, at) in &next.kept {
            let label = &next.generated[*at as usize];
            let from = *at as usize * size;
            states.extend_from_slice(&next.states[from..from + size]);
            heads.push((label.gain, label.digest));
            history.push((label.parent, label.choice));
        }
    }

    let mut last = None;
    for (at, (gain, digest)) in heads.iter().enumerate() {
        let state = &states[at * size..(at + 1) * size];
        if let Some(more) = instance.closing_gain(state, digest)
            && gain + more > found.gain
        {
            found.gain = gain + more;
            last = Some(at);
        }
    }

    if let Some(mut at) = last {
        for begin in begins.iter().rev() {
            let (parent, choice) = history[begin + at];
            found.choices.push(choice);
            at = parent as usize;
        }
        found.choices.reverse();
        debug_assert_eq!(
            found.choices.len(),
            instance.steps.len(),
            "a solution has one choice for each step"
        );
    }

    found
}

/// Extends the given labels by one step. Keeps only the successors whose upper bound exceeds `incumbent`.
fn extend_labels(
    instance: &Instance,
    step: usize,
    states: &[i64],
    heads: &[(i64, Digest)],
    incumbent: i64,
    next: &mut Labels,
) {
    let size = instance.state_size;
    let Labels {
        states: next_states,
        generated,
        before,
        choices,
        ..
    } = next;

    next_states.clear();
    generated.clear();
    before.resize(size, 0);

    for (parent, (gain, before_it)) in heads.iter().enumerate() {
        before.copy_from_slice(&states[parent * size..(parent + 1) * size]);
        let mut begun = *before_it;
        instance.begin_step(step, before, &mut begun);
        choices.clear();
        instance.collect_choices(step, before, choices);

        for &choice in choices.iter() {
            let from = next_states.len();
            next_states.extend_from_slice(before);
            let state = &mut next_states[from..];
            let mut digest = begun;
            let gain = gain + instance.apply_choice(step, choice, state, &mut digest);
            let upper_bound = instance.upper_bound(step + 1, gain, state, &digest);
            if upper_bound <= incumbent {
                next_states.truncate(from);
                continue;
            }

            generated.push(Label {
                digest,
                gain,
                upper_bound,
                final_gain: (instance.closing_gain(state, &digest)).map(|more| gain + more),
                parent: parent as u32,
                choice,
            });
        }
    }
}

/// Keeps the best label for each state, and then keeps the `width` labels with the highest upper bounds. The
/// label with the best complete solution is always kept, so that the search has a result. Returns whether the
/// width limit dropped any label.
fn prune_labels(labels: &mut Labels, size: usize, width: usize) -> bool {
    let Labels {
        states,
        generated,
        table,
        kept,
        ..
    } = labels;
    let state = |at: u32| &states[at as usize * size..(at as usize + 1) * size];

    let mask = (2 * generated.len()).next_power_of_two() - 1;
    table.clear();
    table.resize(mask + 1, EMPTY_SLOT);
    kept.clear();

    for (label, at) in generated.iter().zip(0..) {
        let hash = label.digest.hash;
        let is_same =
            |other: u32| generated[other as usize].digest.hash == hash && state(other) == state(at);
        let mut slot = hash as usize & mask;
        while table[slot] != EMPTY_SLOT && !is_same(kept[table[slot] as usize].1) {
            slot = (slot + 1) & mask;
        }

        if table[slot] == EMPTY_SLOT {
            table[slot] = kept.len() as u32;
            kept.push((-label.upper_bound, at));
            continue;
        }
        let same = &mut kept[table[slot] as usize];
        if label.gain > generated[same.1 as usize].gain {
            *same = (-label.upper_bound, at);
        }
    }

    let truncated = kept.len() > width;
    if truncated {
        let final_gain = |at: u32| generated[at as usize].final_gain.unwrap_or(i64::MIN);
        let safest = kept
            .iter()
            .copied()
            .max_by_key(|label| (final_gain(label.1), Reverse(*label)));
        kept.select_nth_unstable(width - 1);
        kept.truncate(width);
        if let (Some(safest), Some(last)) = (safest, kept.last_mut())
            && safest > *last
        {
            *last = safest;
        }
    }

    kept.sort_unstable();
    truncated
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use money::Rate;

    use super::*;
    use crate::solver::{OfferBounds, Part, Reward, Shape, total_gain};
    use crate::workload::SplitMix;

    fn reward(rng: &mut SplitMix) -> Reward {
        match rng.next_below(4) {
            0 => Reward::Nothing,
            1 => Reward::Percent(Rate::parse_percent(&rng.next_below(100).to_string()).unwrap()),
            2 => Reward::Amount(rng.next_below(60) as i64),
            _ => Reward::Price(rng.next_below(150) as i64),
        }
    }

    fn shape(rng: &mut SplitMix) -> Shape {
        let units = |rng: &mut SplitMix| 1 + rng.next_below(3) as u32;
        if rng.next_below(2) == 0 {
            let of = 1 + units(rng);
            return Shape::Cheapest {
                of,
                units: 1 + rng.next_below(of as usize - 1) as u32,
                reward: reward(rng),
            };
        }
        let whole = reward(rng);
        let parts = (0..1 + rng.next_below(3)).map(|_| Part {
            units: units(rng),
            reward: match whole {
                Reward::Nothing => reward(rng),
                _ => Reward::Nothing,
            },
        });
        Shape::Parts {
            parts: parts.collect(),
            whole,
        }
    }

    fn offer(rng: &mut SplitMix) -> SetOffer {
        SetOffer {
            shape: Arc::new(shape(rng)),
            sets_max: (rng.next_below(4) == 0).then(|| 1 + rng.next_below(3) as u32),
            sets_min: None,
            cap: None,
        }
    }

    /// Generates random `UnitKind`s, each eligible for some parts of these offers.
    fn kinds(offers: &[SetOffer], rng: &mut SplitMix) -> Vec<UnitKind> {
        let all = offers.iter().enumerate().flat_map(|(offer, it)| {
            (0..it.shape.part_count()).map(move |part| Placement { offer, part })
        });
        let all = all.collect_vec();
        let mut kinds: Vec<UnitKind> = (0..1 + rng.next_below(6))
            .map(|_| {
                let value = 1 + rng.next_below(100) as i64;
                UnitKind {
                    value,
                    placements: all
                        .iter()
                        .copied()
                        .filter(|_| rng.next_below(3) > 0)
                        .collect(),
                    standalone: [0, rng.next_below(value as usize / 2) as i64][rng.next_below(2)],
                    count: 1 + rng.next_below(4) as u32,
                    title: 0,
                }
            })
            .collect();
        kinds.sort_by_key(|kind| (-kind.value, kind.standalone));
        kinds
    }

    /// Runs label setting on all of the units and offers, without a budget.
    fn search(kinds: &[UnitKind], offers: &[SetOffer], width: usize) -> SearchResult {
        let all = Vec::from_iter(0..offers.len());
        let every = Vec::from_iter(0..kinds.len());
        let instance = Instance::new(kinds, &unit_counts(kinds), offers, &all, &every);
        beam_search(
            &instance,
            width,
            &mut WorkBudget::new(u64::MAX),
            0,
            &mut Labels::default(),
        )
    }

    #[test]
    fn single_offer_solver_matches_label_setting() {
        let mut decided = 0;
        for seed in 0..2_000 {
            let mut rng = SplitMix(seed);
            let offers = [offer(&mut rng)];
            let kinds = kinds(&offers, &mut rng);
            let counts = unit_counts(&kinds);
            let eligible = kinds
                .iter()
                .positions(|kind| !kind.placements.is_empty())
                .collect_vec();
            let mut work = WorkBudget::new(u64::MAX);
            let supply = Supply::new(&kinds, &counts);
            let found = single_offer::best(supply, 0, &offers[0], &eligible, &mut work);
            let Some((found, sets)) = found else {
                continue;
            };
            decided += 1;
            let searched = search(&kinds, &offers, SINGLE_OFFER_BEAM_WIDTH);
            assert_eq!(
                (found, searched.truncated),
                (searched.gain, false),
                "seed {seed}"
            );
            assert_eq!(total_gain(&sets, &kinds, &offers), found, "seed {seed}");
        }
        assert!(decided > 1_900, "{decided}");
    }

    #[test]
    fn presolve_preserves_the_optimum() {
        let mut places_before = 0;
        let mut places_after = 0;
        for seed in 0..1_000 {
            let mut rng = SplitMix(seed);
            let offers = (0..1 + rng.next_below(2))
                .map(|_| offer(&mut rng))
                .collect_vec();
            let mut kinds = kinds(&offers, &mut rng);
            let best = |kinds: &[UnitKind], places: &mut u64| {
                *places += placement_count(kinds);
                let found = search(kinds, &offers, usize::MAX);
                assert!(!found.truncated, "seed {seed}");
                found.gain
            };
            let before = best(&kinds, &mut places_before);
            reduce(&mut kinds, &offers);
            assert_eq!(best(&kinds, &mut places_after), before, "seed {seed}");
        }
        assert!(
            places_after < places_before * 3 / 4,
            "{places_after} of {places_before}"
        );
    }

    #[test]
    fn lagrangian_solver_agrees_with_label_setting() {
        let mut decided = 0;
        let mut proven = 0;
        for seed in 0..500 {
            let mut rng = SplitMix(seed);
            let offers = (0..2 + rng.next_below(2))
                .map(|_| offer(&mut rng))
                .collect_vec();
            let kinds = kinds(&offers, &mut rng);
            let counts = unit_counts(&kinds);
            let all = (0..offers.len()).collect_vec();
            let mut work = WorkBudget::new(u64::MAX);
            let searched = search(&kinds, &offers, SINGLE_OFFER_BEAM_WIDTH);
            let mut reduced = kinds.clone();
            let best = reduce(&mut reduced, &offers);
            let offer_bounds = OfferBounds::new(&reduced, &offers, &best);
            let component = OfferComponent {
                kinds: &reduced,
                offers: &offers,
                bounds: &offer_bounds,
                members: &all,
            };
            let Some(found) = lagrangian::solve(component, &counts, 0, &mut work) else {
                continue;
            };
            decided += 1;
            proven += usize::from(found.proven);
            let (best, sets) = found.better.unwrap_or_default();
            assert_eq!(total_gain(&sets, &kinds, &offers), best, "seed {seed}");
            assert!(searched.truncated || best <= searched.gain, "seed {seed}");
            assert!(!found.proven || best >= searched.gain, "seed {seed}");
            for (kind, count) in counts.iter().enumerate() {
                let units = sets.iter().flat_map(|set| &set.units);
                let taken = units.filter(|(taken, _)| *taken == kind).count();
                assert!(taken <= *count as usize, "seed {seed}");
            }
        }
        assert!(
            decided > 400 && proven > decided * 8 / 10,
            "{proven} of {decided}"
        );
    }
}
