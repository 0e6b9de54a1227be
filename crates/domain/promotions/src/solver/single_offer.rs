//! Solves a single offer that competes with no other, without searching.
//!
//! In a set made of parts, a unit's gain does not depend on the other units. The only constraint between
//! parts is that all must be filled the same number of times. Sets are therefore added one at a time, using
//! the units that gain the most. Adding a set may move units between parts. This is a transportation problem,
//! solved by shortest augmenting paths. Each additional set gains at most as much as the previous one.
//!
//! For sets that discount their cheapest units, it is best to group the most expensive units together. A
//! dynamic program visits the units in price order and decides whether to take each one. Its state is the
//! number of units in the unfinished set.

use std::cmp::Reverse;

use super::{
    ChosenSet, Part, Reward, SetOffer, Shape, UnitKind, WorkBudget, fixed_discount, part_discount,
};

/// The maximum number of parts in a set.
const PARTS_MAX: usize = 8;
/// The fixed work charged for each offer. In addition, every `VISITS_PER_WORK` units examined count as one
/// unit of work. Offers that would need more than `VISITS_MAX` visits are left to the general search.
const OFFER_WORK: u64 = 60;
const VISITS_PER_WORK: usize = 4;
const VISITS_MAX: usize = 200_000;

/// A total gain and the sets that achieve it.
pub(super) type ScoredSets = (i64, Vec<ChosenSet>);

/// The units available to an offer, and the cost of using them.
#[derive(Clone, Copy)]
pub(super) struct Supply<'s> {
    pub kinds: &'s [UnitKind],
    /// The number of available units of each entry of `kinds`.
    pub left: &'s [u32],
    /// Optional Lagrange multipliers (an extra cost per unit, indexed like `kinds`) and their fixed-point
    /// scale. If present, all gains use that scale too.
    pub multipliers: Option<(&'s [i64], i64)>,
}

impl<'s> Supply<'s> {
    /// Creates a supply without multipliers.
    pub fn new(kinds: &'s [UnitKind], left: &'s [u32]) -> Supply<'s> {
        Supply {
            kinds,
            left,
            multipliers: None,
        }
    }

    /// Returns the net gain of a unit that gets the discount `off` in a set.
    fn net_gain(&self, kind: usize, off: i64) -> i64 {
        let gain = off - self.kinds[kind].standalone;
        match self.multipliers {
            None => gain,
            Some((prices, parts)) => gain * parts - prices[kind],
        }
    }

    fn scale(&self) -> i64 {
        self.multipliers.map_or(1, |(_, parts)| parts)
    }
}

/// Finds the optimal sets for one offer from the available units. `eligible` lists the indexes of the
/// `UnitKind`s that the offer can use. Returns `None` if the offer needs the general search.
pub(super) fn best(
    supply: Supply<'_>,
    place: usize,
    offer: &SetOffer,
    eligible: &[usize],
    work: &mut WorkBudget,
) -> Option<ScoredSets> {
    let left = supply.left;
    work.spend(OFFER_WORK);
    let mut available = eligible.to_vec();
    available.retain(|at| left[*at] > 0);
    let count = available.iter().map(|at| left[*at] as usize).sum::<usize>();
    let sets_max = offer.sets_max.map(|max| max as usize);

    match &*offer.shape {
        _ if offer.cap.is_some() => None,
        Shape::Parts { parts, whole } if parts.len() <= PARTS_MAX => {
            let visits = count.saturating_mul(available.len() * (parts.len() + 1).pow(2));
            if visits > VISITS_MAX {
                return None;
            }

            let sets_max = sets_max.unwrap_or(usize::MAX);
            // Nearly all sets have one or two parts, which need much smaller tables.
            let solve = match parts.len() {
                1 => Assignment::<2>::solve,
                2 => Assignment::<3>::solve,
                _ => Assignment::<{ PARTS_MAX + 1 }>::solve,
            };
            solve(place, parts, *whole, supply, &available, sets_max, work)
        }
        Shape::Cheapest { of, units, reward } => {
            let of = *of as usize;
            let units = *units as usize;
            // If the number of sets is limited, the state must count all units taken.
            let taken_max = sets_max.map(|max| of * max.min(count / of));
            let visits = count.saturating_mul(taken_max.unwrap_or(of));
            if visits > VISITS_MAX {
                return None;
            }
            work.spend((visits / VISITS_PER_WORK) as u64);

            let order = available
                .iter()
                .flat_map(|at| std::iter::repeat_n(*at, left[*at] as usize));
            let gain = |at: usize, taken: usize| {
                let is_free = taken % of >= of - units;
                let reward = if is_free { *reward } else { Reward::Nothing };
                supply.net_gain(at, reward.discount_on(supply.kinds[at].value))
            };

            let (gain, taken) =
                solve_cheapest_free(&order.collect::<Vec<_>>(), of, taken_max, gain);
            let sets = taken.chunks_exact(of).map(|units| ChosenSet {
                offer: place,
                units: units.iter().map(|at| (*at, 0)).collect(),
            });
            Some((gain, sets.collect()))
        }
        _ => None,
    }
}

/// Decides by dynamic programming which units to take, most expensive first.
///
/// `gain` returns a unit's gain given the number of units taken before it. If `taken_max` is set, that number
/// counts all units taken. Otherwise, it counts only the units in the current set.
fn solve_cheapest_free(
    order: &[usize],
    of: usize,
    taken_max: Option<usize>,
    gain: impl Fn(usize, usize) -> i64,
) -> (i64, Vec<usize>) {
    let states = taken_max.map_or(of, |max| max + 1);
    let mut best: Vec<Option<i64>> = vec![None; states];
    best[0] = Some(0);
    // Records whether each unit was taken on the way to each state. Used for backtracking.
    let mut is_taken = vec![false; order.len() * states];
    let mut before = best.clone();

    for (unit, at) in order.iter().enumerate() {
        before.copy_from_slice(&best);
        for (taken, known) in before.iter().copied().enumerate() {
            let after = (taken + 1) % states;
            if taken_max == Some(taken) {
                continue;
            }
            let Some(known) = known else {
                continue;
            };

            let with = known + gain(*at, taken);
            if best[after].is_none_or(|best| with > best) {
                best[after] = Some(with);
                is_taken[unit * states + after] = true;
            }
        }
    }

    let whole = (0..states).step_by(of);
    let ends = whole.filter_map(|taken| Some((best[taken]?, Reverse(taken))));
    let (gain, Reverse(mut taken)) = ends.max().unwrap_or_default();

    let mut units = Vec::new();
    for (unit, at) in order.iter().enumerate().rev() {
        if is_taken[unit * states + taken] {
            units.push(*at);
            taken = (taken + states - 1) % states;
        }
    }

    units.reverse();
    debug_assert!(
        units.len().is_multiple_of(of),
        "the units taken form complete sets"
    );
    (gain, units)
}

/// Records how the units of one `UnitKind` are distributed among an offer's parts. The position after the
/// last part holds the units that are in no set.
struct Row<const N: usize> {
    kind: usize,
    value: i64,
    /// The gain of one unit in each position, or `None` where it is not allowed.
    gains: [Option<i64>; N],
    available: [u32; N],
}

/// An assignment of the available units to an offer's parts. `N` must be greater than the number of parts.
struct Assignment<const N: usize> {
    rows: Vec<Row<N>>,
    /// The position for units that are in no set. Equal to the number of parts.
    outside: usize,
}

impl<const N: usize> Assignment<N> {
    fn solve(
        offer: usize,
        parts: &[Part],
        whole: Reward,
        supply: Supply<'_>,
        available: &[usize],
        sets_max: usize,
        work: &mut WorkBudget,
    ) -> Option<ScoredSets> {
        let outside = parts.len();
        debug_assert!(
            outside < N,
            "a row has a position for the units that are in no set"
        );

        let rows = available.iter().map(|&at| {
            let kind = &supply.kinds[at];
            let mut row = Row {
                kind: at,
                value: kind.value,
                gains: [None; N],
                available: [0; N],
            };
            for place in kind.placements.iter().filter(|place| place.offer == offer) {
                let off = part_discount(kind.value, parts[place.part].reward, whole);
                row.gains[place.part] = Some(supply.net_gain(at, off));
            }

            row.gains[outside] = Some(0);
            row.available[outside] = supply.left[at];
            row
        });

        let mut assignment = Self {
            rows: rows.collect(),
            outside,
        };

        let each = fixed_discount(whole) * supply.scale();
        let gain = assignment.fill(parts, each, sets_max, work);
        Some((gain, assignment.build_sets(offer, parts, whole)?))
    }

    /// Adds sets while doing so increases the gain, and returns the total gain. `each` is the fixed gain per
    /// set, in addition to the gains of its units.
    fn fill(&mut self, parts: &[Part], each: i64, sets_max: usize, work: &mut WorkBudget) -> i64 {
        let mut gained = 0;
        for _ in 0..sets_max {
            let before: Vec<_> = self.rows.iter().map(|row| row.available).collect();
            let mut units = (parts.iter().enumerate())
                .flat_map(|(part, needed)| std::iter::repeat_n(part, needed.units as usize));
            let more = units.try_fold(each, |sum, part| Some(sum + self.augment(part, work)?));
            match more.filter(|more| *more > 0) {
                Some(more) => gained += more,
                None => {
                    let rows = self.rows.iter_mut().zip(before);
                    rows.for_each(|(row, available)| row.available = available);
                    break;
                }
            }
        }

        gained
    }

    /// Adds one unit to a part along the best augmenting path, which may move other units between parts.
    /// Returns the gain, or `None` if no unit is available.
    fn augment(&mut self, part: usize, work: &mut WorkBudget) -> Option<i64> {
        let places = if N <= 3 { N } else { self.outside + 1 };
        work.spend((self.rows.len() * places * places / VISITS_PER_WORK) as u64 + 1);

        // For each pair of positions, find the unit that gains most by moving from one to the other.
        let mut moves = [[None::<(i64, usize)>; N]; N];
        for (at, row) in self.rows.iter().enumerate() {
            for from in (0..places).filter(|from| row.available[*from] > 0) {
                let own = row.gains[from].unwrap_or(0);
                for to in (0..places).filter(|to| *to != from) {
                    let adds = row.gains[to].map(|gain| gain - own);
                    let known = moves[from][to].map(|(adds, _)| adds);
                    if adds > known {
                        moves[from][to] = adds.map(|adds| (adds, at));
                    }
                }
            }
        }

        // Use Bellman-Ford to find the best path to each position, starting from the unassigned units.
        let mut paths = [None::<(i64, usize)>; N];
        paths[self.outside] = Some((0, self.outside));
        for _ in 0..places {
            for from in 0..places {
                for to in (0..places).filter(|to| *to != self.outside) {
                    let (Some((sum, _)), Some((adds, _))) = (paths[from], moves[from][to]) else {
                        continue;
                    };
                    if paths[to].is_none_or(|(known, _)| sum + adds > known) {
                        paths[to] = Some((sum + adds, from));
                    }
                }
            }
        }

        let (adds, _) = paths[part]?;
        let mut to = part;
        while to != self.outside {
            let (_, from) = paths[to]?;
            let (_, row) = moves[from][to]?;
            self.rows[row].available[from] -= 1;
            self.rows[row].available[to] += 1;
            to = from;
        }

        Some(adds)
    }

    /// Builds the sets, grouping the most expensive units of each part together. Returns `None` if a set is
    /// worth less than its discount.
    fn build_sets(&self, offer: usize, parts: &[Part], whole: Reward) -> Option<Vec<ChosenSet>> {
        let mut sets: Vec<(i64, ChosenSet)> = Vec::new();
        for (part, needed) in parts.iter().enumerate() {
            let units = self.rows.iter().flat_map(|row| {
                std::iter::repeat_n((row.kind, row.value), row.available[part] as usize)
            });
            for (number, (kind, value)) in units.enumerate() {
                let set = number / needed.units as usize;
                if set == sets.len() {
                    let units = Vec::new();
                    sets.push((0, ChosenSet { offer, units }));
                }
                sets[set].0 += value;
                sets[set].1.units.push((kind, part));
            }
        }

        let is_worth = |worth: i64| !matches!(whole, Reward::Amount(off) if worth < off);
        sets.into_iter()
            .map(|(worth, set)| is_worth(worth).then_some(set))
            .collect()
    }
}
