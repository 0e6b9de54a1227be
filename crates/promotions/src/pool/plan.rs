//! What each unit of a pool is to get, before anything is taken off.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use smallvec::SmallVec;

use super::{Alone, Asked, Members, Variant, unit_off};
use crate::book::{Act, What};
use crate::solver::ChosenSet;
use crate::state::State;

#[derive(Clone)]
pub(super) struct Plan {
    /// By cell, the discount of its units that are in no set.
    pub alone: Vec<Alone>,
    pub sets: Vec<PlannedSet>,
    pub proven: bool,
}

#[derive(Clone)]
pub(super) struct PlannedSet {
    pub entrant: usize,
    /// The cell and the part of each unit. A discount per unit has one unit in each set.
    pub units: Vec<(usize, usize)>,
}

impl PlannedSet {
    /// Its discount before any cap.
    fn value(&self, state: &State<'_>, asked: &Asked<'_>) -> i64 {
        let entrant = &asked.entrants[self.entrant];
        if let What::Set { offer, .. } = &entrant.act.what {
            let priced = self
                .units
                .iter()
                .map(|&(cell, part)| (state.cells[cell].now, part));
            return offer.whole_discount(&priced.collect::<SmallVec<[_; 8]>>());
        }
        let cell = &state.cells[self.units[0].0];
        unit_off(
            state,
            (entrant, asked.rewards[self.entrant]),
            cell,
            cell.now,
        )
    }
}

impl Plan {
    pub fn add(
        &mut self,
        asked: &Asked<'_>,
        sets: &[ChosenSet],
        owners: &[usize],
        mut members: Members,
    ) {
        for set in sets {
            let (entrant, units) = (owners[set.offer], members.take(set));
            if matches!(asked.entrants[entrant].act.what, What::Set { .. }) {
                self.sets.push(PlannedSet { entrant, units });
            } else {
                self.sets.extend(units.into_iter().map(|unit| PlannedSet {
                    entrant,
                    units: vec![unit],
                }));
            }
        }
    }

    /// By cell, how many of its units are in no set.
    pub fn loose(&self, state: &State<'_>) -> Vec<i64> {
        let mut loose: Vec<i64> = state.cells.iter().map(|cell| cell.count).collect();
        for (cell, _) in self.sets.iter().flat_map(|set| &set.units) {
            loose[*cell] -= 1;
        }
        loose
    }

    /// The whole discount.
    pub fn value(&self, state: &State<'_>, asked: &Asked<'_>) -> i64 {
        let mut sums: BTreeMap<usize, i64> = BTreeMap::new();
        for set in &self.sets {
            *sums.entry(set.entrant).or_default() += set.value(state, asked);
        }
        let sets = sums
            .into_iter()
            .map(|(at, sum)| sum.min(asked.entrants[at].cap_left(state).unwrap_or(sum)));
        let alone = self.alone.iter().zip(self.loose(state));
        sets.chain(alone.map(|(alone, units)| alone.sum() * units))
            .sum()
    }

    /// A search may limit each variant of an act separately. This keeps the best sets of them all.
    pub fn share_limits(&mut self, state: &State<'_>, asked: &Asked<'_>) {
        let shares = |set: &mut PlannedSet| {
            let entrant = &asked.entrants[set.entrant];
            entrant.variant != Variant::Whole && entrant.times_max.is_some()
        };
        let mut limited: Vec<PlannedSet> = self.sets.extract_if(.., shares).collect();
        limited.sort_by_cached_key(|set| {
            let alone = set.units.iter().map(|(cell, _)| self.alone[*cell].sum());
            Reverse(set.value(state, asked) - alone.sum::<i64>())
        });
        let mut given: BTreeMap<*const Act, u32> = BTreeMap::new();
        for set in limited {
            let entrant = &asked.entrants[set.entrant];
            let times = given.entry(entrant.act).or_default();
            *times += 1;
            if Some(*times) <= entrant.times_max {
                self.sets.push(set);
            } else {
                self.proven = false;
            }
        }
    }
}
