//! Selects among enumerated sets to maximize the total gain (weighted set packing), by branch and cut on the
//! linear relaxation.
//!
//! `simplex` suggests a dual price for every constraint. Any nonnegative prices give an upper bound: the price
//! of all capacity, plus whatever a set gains beyond the price of what it uses. That bound is computed exactly,
//! and nothing else prunes a branch or removes a set.
//!
//! The search branches on how many sets an offer forms, which decides more than branching on one set does. It
//! also enforces `SetOffer::sets_min`, with one branch that forbids the offer and one that fills it.

mod sets;
mod simplex;

use std::cmp::Reverse;
use std::ops::Range;

use super::{OfferComponent, Selection, WorkBudget, enumerate};
pub(super) use sets::CandidateSets;
use simplex::{Constraint, EPSILON, ONE, SCALE, Tableau};

/// The maximum gain of all units together, in minor units, chosen so that no sum overflows.
const TOTAL_GAIN_MAX: i64 = 1 << 34;
/// The maximum number of steps in one search. A step updates one entry of a tableau.
const STEPS_MAX: u64 = 3_000_000;
const STEPS_PER_WORK: u64 = 8;
/// The steps charged at each node for every set and constraint, and the entries copied in one step.
const NODE_STEPS: u64 = 12;
const COPIED_PER_STEP: u64 = 3;
/// The number of Gomory cuts added before the first branch, and after each branch.
const ROOT_CUTS_MAX: u32 = 12;
const BRANCH_CUTS_MAX: u32 = 1;

/// Enumerates a component's sets and selects among them. Returns `None` if there are too many.
pub(super) fn solve(
    component: OfferComponent<'_>,
    cutoff: i64,
    work: &mut WorkBudget,
) -> Option<Selection> {
    let sets = enumerate::sets(component, work)?;
    choose(&sets, cutoff, work)
}

/// Selects the sets with the largest total gain, ignoring solutions that gain `cutoff` or less. Returns
/// `None` if the amounts or the problem are too large.
fn choose(sets: &CandidateSets, cutoff: i64, work: &mut WorkBudget) -> Option<Selection> {
    let constraints = sets.constraints();
    let most = sets.gains.iter().map(|gain| gain.abs()).max().unwrap_or(0);
    let units: i64 = constraints
        .iter()
        .map(|constraint| constraint.capacity)
        .sum();
    if most.saturating_mul(units).max(cutoff) > TOTAL_GAIN_MAX
        || (constraints.len() * sets.len()) as u64 > STEPS_MAX
    {
        return None;
    }

    let mut tableau = Tableau::new(&sets.gains, &constraints);
    let mut search = PackingSearch {
        sets,
        copies_max: (0..sets.len()).map(|set| sets.copies_max(set)).collect(),
        constraints,
        chosen: Vec::new(),
        needed: cutoff.max(0) + 1,
        steps: WorkBudget::new(STEPS_MAX.min(work.remaining().saturating_mul(STEPS_PER_WORK))),
        proven: true,
    };

    search.steps.spend(tableau.size() / COPIED_PER_STEP);
    while search.steps.remaining() > 0
        && let Some(steps) = tableau.primal_step()
    {
        search.steps.spend(steps);
    }
    search.explore(tableau, ROOT_CUTS_MAX);
    work.spend(search.steps.spent() / STEPS_PER_WORK);

    search.chosen.sort_unstable();
    Some(Selection {
        sets: search
            .chosen
            .iter()
            .map(|set| sets.to_chosen_set(*set))
            .collect(),
        proven: search.proven,
    })
}

/// A choice between selecting at least `at_least` or at most `at_most` copies from a range of sets.
struct Branching {
    sets: Range<usize>,
    at_least: i64,
    at_most: i64,
}

/// An exact upper bound on the gain below a node, scaled by `SCALE`.
struct DualBound {
    total: i128,
    /// Each set's gain minus the price of what it uses.
    excess: Vec<i128>,
}

struct PackingSearch<'s> {
    sets: &'s CandidateSets,
    /// The maximum number of copies of each set.
    copies_max: Vec<u32>,
    /// The capacities of the resources, followed by the cuts and branches that lead to the current node.
    constraints: Vec<Constraint>,
    /// The best solution so far, and the gain that would beat it.
    chosen: Vec<usize>,
    needed: i64,
    steps: WorkBudget,
    proven: bool,
}

impl PackingSearch<'_> {
    /// Searches below a node whose relaxation has been solved. Adds up to `cuts_max` cuts before branching.
    fn explore(&mut self, mut tableau: Tableau, cuts_max: u32) {
        self.steps
            .spend(NODE_STEPS * (self.sets.len() + self.constraints.len()) as u64);
        let bound = self.bound(&tableau);
        if bound.total < i128::from(self.needed * SCALE) {
            return;
        }

        let mut solution = Vec::from_iter(tableau.solution());
        solution.sort_unstable();
        self.round(&tableau, &solution);

        let surplus = bound.total - i128::from(self.needed * SCALE);
        if surplus >= 0 && cuts_max > 0 && self.steps.remaining() > 0 {
            tableau.remove_sets(|set| surplus + bound.excess[set] < 0);
            if let Some(cut) = self.gomory_cut(&tableau) {
                tableau = tableau.with_constraint(&cut);
                self.descend(tableau, cut, cuts_max - 1);
                return;
            }
        }

        let branching = self.branching(&solution);
        for is_up in [true, false] {
            let surplus = bound.total - i128::from(self.needed * SCALE);
            if surplus < 0 {
                return;
            }
            if self.steps.remaining() == 0 {
                self.proven = false;
                return;
            }
            let Some(branching) = &branching else {
                self.proven = false;
                return;
            };

            tableau.remove_sets(|set| surplus + bound.excess[set] < 0);
            let (weight, capacity) = if is_up {
                (-1, -branching.at_least)
            } else {
                (1, branching.at_most)
            };
            let terms = branching.sets.clone().map(|set| (set, weight)).collect();
            let constraint = Constraint { terms, capacity };
            self.descend(
                tableau.with_constraint(&constraint),
                constraint,
                BRANCH_CUTS_MAX,
            );
        }
    }

    /// Solves and explores a tableau to which `constraint` has just been added.
    fn descend(&mut self, mut tableau: Tableau, constraint: Constraint, cuts_max: u32) {
        self.steps.spend(tableau.size() / COPIED_PER_STEP);
        // The margin allows for the difference between the objective and the exact bound.
        let hopeless = self.needed * SCALE - SCALE / 8;
        while self.steps.remaining() > 0
            && tableau.objective() > hopeless
            && let Some(steps) = tableau.dual_step()
        {
            self.steps.spend(steps);
        }
        self.constraints.push(constraint);
        self.explore(tableau, cuts_max);
        self.constraints.pop();
    }

    /// Adds up multiples of constraints and rounds the sum down. Every whole solution satisfies the result,
    /// whatever the multipliers are (Chvátal 1973).
    fn gomory_cut(&mut self, tableau: &Tableau) -> Option<Constraint> {
        self.steps.spend(tableau.size() / COPIED_PER_STEP);
        let mut weights = vec![0_i64; self.sets.len()];
        let mut capacity = 0_i64;
        for (at, multiplier) in tableau.cut_multipliers()? {
            let constraint = &self.constraints[at];
            capacity = capacity.checked_add(multiplier.checked_mul(constraint.capacity)?)?;
            for &(set, weight) in &constraint.terms {
                weights[set] = weights[set].checked_add(multiplier.checked_mul(weight)?)?;
            }
        }

        let terms = weights
            .iter()
            .map(|weight| weight.div_euclid(ONE))
            .enumerate();
        Some(Constraint {
            terms: terms.filter(|(_, weight)| *weight != 0).collect(),
            capacity: capacity.div_euclid(ONE),
        })
    }

    fn bound(&self, tableau: &Tableau) -> DualBound {
        let mut excess =
            Vec::from_iter(self.sets.gains.iter().map(|gain| i128::from(gain * SCALE)));
        let mut bound = 0;
        for (at, price) in tableau.prices() {
            let constraint = &self.constraints[at];
            let price = i128::from(price);
            bound += price * i128::from(constraint.capacity);
            for &(set, weight) in &constraint.terms {
                excess[set] -= price * i128::from(weight);
            }
        }

        let beyond = |set: usize| excess[set].max(0) * i128::from(self.copies_max[set]);
        let total = bound + tableau.sets().map(beyond).sum::<i128>();
        DualBound { total, excess }
    }

    /// Rounds a relaxed solution and fills it up with other sets. Keeps the result if it is the best so far.
    fn round(&mut self, tableau: &Tableau, solution: &[(usize, i64)]) {
        let sets = self.sets;
        let mut left = sets.counts.clone();
        let mut chosen = Vec::with_capacity(2 * solution.len());
        let mut fractions = Vec::with_capacity(solution.len());
        for &(set, value) in solution {
            let copies = std::iter::repeat_n(set, ((value + EPSILON) / ONE) as usize);
            chosen.extend(copies.take_while(|set| sets.take(*set, &mut left)));
            if is_fractional(value) {
                let fraction = (value + EPSILON / 2) % ONE / EPSILON;
                fractions.push((Reverse(fraction), -sets.gains[set], set));
            }
        }

        fractions.sort_unstable();
        let rounded_up = fractions.iter().map(|(.., set)| *set);
        chosen.extend(rounded_up.filter(|set| sets.take(*set, &mut left)));
        if !fractions.is_empty() {
            let mut others = Vec::from_iter(
                tableau
                    .sets()
                    .filter(|set| sets.gains[*set] > 0 && sets.may_fit(*set, &left)),
            );
            others.sort_unstable_by_key(|set| (-sets.gains[*set], *set));
            chosen.extend(others.into_iter().filter(|set| sets.take(*set, &mut left)));
        }

        for (range, least) in &sets.minimums {
            if chosen.iter().filter(|set| range.contains(set)).count() < *least as usize {
                chosen.retain(|set| !range.contains(set));
            }
        }

        let gain: i64 = chosen.iter().map(|set| sets.gains[*set]).sum();
        if gain >= self.needed {
            self.chosen = chosen;
            self.needed = gain + 1;
        }
    }

    /// Returns a branching that excludes a relaxed solution, or `None` if it is a valid selection.
    fn branching(&self, solution: &[(usize, i64)]) -> Option<Branching> {
        let sets = self.sets;
        let total = |some: &[(usize, i64)]| some.iter().map(|(_, value)| value).sum::<i64>();
        let is_split = |some: &&[(usize, i64)]| is_fractional(total(some));
        // Prefer a large gain and a number of copies that is far from whole.
        let score = |some: &&[(usize, i64)]| {
            let fraction = total(some) % ONE;
            let gain = some.iter().map(|(set, _)| sets.gains[*set]).max();
            fraction.min(ONE - fraction) / EPSILON * gain.unwrap_or(0)
        };
        let split = |sets, value: i64| Branching {
            sets,
            at_least: value / ONE + 1,
            at_most: value / ONE,
        };

        let by_offer = solution.chunk_by(|a, b| sets.offers[a.0] == sets.offers[b.0]);
        if let Some(some) = by_offer.filter(is_split).max_by_key(score) {
            return Some(split(sets.of_offer(sets.offers[some[0].0]), total(some)));
        }
        if let Some(&[(set, value)]) = solution.chunks(1).filter(is_split).max_by_key(score) {
            return Some(split(set..set + 1, value));
        }

        sets.minimums.iter().find_map(|(range, least)| {
            let own = solution.iter().filter(|(set, _)| range.contains(set));
            let copies: i64 = own.map(|(_, value)| (value + EPSILON) / ONE).sum();
            let at_least = i64::from(*least);
            (1..at_least).contains(&copies).then(|| Branching {
                sets: range.clone(),
                at_least,
                at_most: 0,
            })
        })
    }
}

fn is_fractional(value: i64) -> bool {
    (value + EPSILON) % ONE > 2 * EPSILON
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::solver::UnitKind;
    use crate::workload::SplitMix;

    /// Returns the best gain from the sets at index `set` and later, by exhaustive search.
    fn explored(sets: &CandidateSets, set: usize, left: &mut [u32]) -> i64 {
        if set == sets.len() {
            return 0;
        }
        let mut best = explored(sets, set + 1, left);
        let mut use_up = sets.uses(set).iter().map(|(kind, _)| *kind);
        let before = left.to_vec();
        let fits = use_up.all(|kind| {
            let available = left[kind] > 0;
            left[kind] = left[kind].saturating_sub(1);
            available
        });
        if fits {
            best = best.max(sets.gains[set] + explored(sets, set, left));
        }
        left.copy_from_slice(&before);
        best
    }

    #[test]
    fn matches_exhaustive_search() {
        for seed in 0..2_000 {
            let mut rng = SplitMix(seed);
            let kind = |count: usize| UnitKind {
                value: 0,
                standalone: 0,
                count: count as u32,
                title: 0,
                placements: [].into(),
            };
            let kinds: Vec<UnitKind> = (0..3 + rng.next_below(6))
                .map(|_| kind(1 + rng.next_below(2)))
                .collect();
            let mut sets = CandidateSets::new(&kinds);
            for offer in 0..1 + rng.next_below(8) {
                let limit = (rng.next_below(3) == 0).then(|| sets.add_resource(1));
                let units = 1 + rng.next_below(3);
                for _ in 0..1 + rng.next_below(3) {
                    let units: Vec<(usize, usize)> = (0..units)
                        .map(|_| (rng.next_below(kinds.len()), 0))
                        .collect();
                    sets.add((offer, limit), &units, 1 + rng.next_below(50) as i64);
                }
            }
            let best = explored(&sets, 0, &mut sets.counts.clone());
            let result = choose(&sets, 0, &mut WorkBudget::new(u64::MAX)).unwrap();
            assert!(result.proven, "seed {seed}");
            let gains = result.sets.iter().map(|chosen| {
                let same = |set: &usize| sets.to_chosen_set(*set) == *chosen;
                let gains = (0..sets.len()).filter(same).map(|set| sets.gains[set]);
                gains.max().unwrap_or(0)
            });
            assert_eq!(gains.sum::<i64>(), best, "seed {seed}");
        }
    }
}
