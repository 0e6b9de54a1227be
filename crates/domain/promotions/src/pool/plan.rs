//! The planned discount for each unit of a pool, before it is applied.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use smallvec::SmallVec;

use super::{KindCells, PoolInput, StandaloneDiscount, Variant};
use crate::book::{Action, ActionKind};
use crate::solver::ChosenSet;
use crate::state::State;

#[derive(Clone)]
pub(super) struct Plan {
    /// The discount on units that are in no set, indexed like `State::cells`.
    pub standalone: Vec<StandaloneDiscount>,
    pub sets: Vec<PlannedSet>,
    pub proven: bool,
}

#[derive(Clone)]
pub(super) struct PlannedSet {
    pub entrant: usize,
    /// The units in the set, as (index in `State::cells`, set part) pairs. A per-unit discount is modeled as
    /// sets of one unit.
    pub units: Vec<(usize, usize)>,
}

impl PlannedSet {
    /// Returns the set's discount before any cap.
    pub fn discount(&self, state: &State<'_>, input: &PoolInput<'_>) -> i64 {
        let entrant = &input.entrants[self.entrant];
        if let ActionKind::Set { offer, .. } = &entrant.action.kind {
            let priced = self
                .units
                .iter()
                .map(|&(cell, part)| (state.cells[cell].now, part));
            return offer.total_discount(&priced.collect::<SmallVec<_, 8>>());
        }

        let cell = &state.cells[self.units[0].0];
        entrant.discount_for(state, input.rewards[self.entrant], cell)
    }
}

impl Plan {
    pub fn add_sets(
        &mut self,
        input: &PoolInput<'_>,
        sets: &[ChosenSet],
        owners: &[usize],
        mut members: KindCells,
    ) {
        for set in sets {
            let entrant = owners[set.offer];
            let units = members.take(set);
            if input.entrants[entrant].action.kind.is_set() {
                self.sets.push(PlannedSet { entrant, units });
            } else {
                self.sets.extend(units.into_iter().map(|unit| PlannedSet {
                    entrant,
                    units: vec![unit],
                }));
            }
        }
    }

    /// Returns the number of units that are in no set, indexed like `State::cells`.
    pub fn unassigned_counts(&self, state: &State<'_>) -> Vec<i64> {
        let mut unassigned: Vec<i64> = state.cells.iter().map(|cell| cell.count).collect();
        for (cell, _) in self.sets.iter().flat_map(|set| &set.units) {
            unassigned[*cell] -= 1;
        }
        unassigned
    }

    pub fn total_discount(&self, state: &State<'_>, input: &PoolInput<'_>) -> i64 {
        let mut sums: BTreeMap<usize, i64> = BTreeMap::new();
        for set in &self.sets {
            *sums.entry(set.entrant).or_default() += set.discount(state, input);
        }
        let sets = sums
            .into_iter()
            .map(|(at, sum)| sum.min(input.entrants[at].cap_left(state).unwrap_or(sum)));
        let standalone = self.standalone.iter().zip(self.unassigned_counts(state));
        sets.chain(standalone.map(|(standalone, units)| standalone.sum() * units))
            .sum()
    }

    /// Enforces the limit of each offer that was split into variants. The solver may have applied the limit
    /// to each variant separately, so this keeps only the best sets across all variants.
    pub fn enforce_shared_limits(&mut self, state: &State<'_>, input: &PoolInput<'_>) {
        let shares = |set: &mut PlannedSet| {
            let entrant = &input.entrants[set.entrant];
            entrant.variant != Variant::Whole && entrant.times_max.is_some()
        };
        let mut limited: Vec<PlannedSet> = self.sets.extract_if(.., shares).collect();
        limited.sort_by_cached_key(|set| {
            let standalone = set
                .units
                .iter()
                .map(|(cell, _)| self.standalone[*cell].sum());
            Reverse(set.discount(state, input) - standalone.sum::<i64>())
        });

        let mut applied: BTreeMap<*const Action, u32> = BTreeMap::new();
        for set in limited {
            let entrant = &input.entrants[set.entrant];
            let times = applied.entry(entrant.action).or_default();
            *times += 1;
            if Some(*times) <= entrant.times_max {
                self.sets.push(set);
            } else {
                self.proven = false;
            }
        }
    }
}
