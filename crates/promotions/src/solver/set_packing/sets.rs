//! The candidate sets of a packing problem, and the resources that each one uses.

use super::UNUSED;
use crate::solver::{ChosenSet, UnitKind};

pub(in crate::solver) struct CandidateSets {
    /// The capacity of each resource. The resources are the `UnitKind`s, followed by offer limits and clique
    /// constraints.
    pub(super) counts: Vec<u32>,
    kinds: usize,
    pub(super) gains: Vec<i64>,
    /// The offer of each set, in ascending order.
    offers: Vec<usize>,
    /// The (resource, set part) entries for all sets, concatenated. Each set lists its units in ascending
    /// order, followed by its other resources. The set part is meaningful only for units.
    uses: Vec<(usize, usize)>,
    /// The offset in `uses` at which each set starts, followed by the total length.
    from: Vec<usize>,
}

impl CandidateSets {
    pub fn new(kinds: &[UnitKind]) -> CandidateSets {
        CandidateSets {
            counts: kinds.iter().map(|kind| kind.count).collect(),
            kinds: kinds.len(),
            gains: Vec::new(),
            offers: Vec::new(),
            uses: Vec::new(),
            from: vec![0],
        }
    }

    pub fn len(&self) -> usize {
        self.gains.len()
    }

    /// Adds a resource with a capacity of `max` and returns its index.
    pub fn add_resource(&mut self, max: u32) -> usize {
        self.counts.push(max);
        self.counts.len() - 1
    }

    /// Adds a set whose units are given as (`UnitKind` index, set part). Sets must be added in ascending
    /// order of offer.
    pub fn add(
        &mut self,
        (offer, limit): (usize, Option<usize>),
        units: &[(usize, usize)],
        gain: i64,
    ) {
        let from = self.uses.len();
        self.uses.extend_from_slice(units);
        self.uses[from..].sort_unstable();
        self.uses.extend(limit.map(|limit| (limit, 0)));
        self.from.push(self.uses.len());
        self.gains.push(gain);
        self.offers.push(offer);
    }

    pub(super) fn uses(&self, set: usize) -> &[(usize, usize)] {
        &self.uses[self.from[set]..self.from[set + 1]]
    }

    /// Returns the `UnitKind` index of each unit in a set.
    fn units(&self, set: usize) -> impl Iterator<Item = usize> {
        let kinds = self.kinds;
        let used = self.uses(set).iter().map(|(kind, _)| *kind);
        used.filter(move |kind| *kind < kinds)
    }

    /// Adds clique constraints, which tighten the dual bound.
    ///
    /// Suppose that an offer's sets need `n` units, and fewer than `2n` units are eligible. Then at most one
    /// set, across all offers, can take `n` of those units.
    pub fn add_cliques(&mut self) {
        let mut cliques: Vec<(Vec<usize>, usize)> = Vec::new();
        let mut end = 0;
        for of_offer in self.offers.chunk_by(|a, b| a == b) {
            let sets = end..end + of_offer.len();
            end = sets.end;
            let size = sets.clone().map(|set| self.units(set).count()).min();
            let size = size.unwrap_or(0);
            let mut among: Vec<usize> = sets.flat_map(|set| self.units(set)).collect();
            among.sort_unstable();
            among.dedup();
            let units: u64 = among.iter().map(|kind| u64::from(self.counts[*kind])).sum();
            let clique = (among, size);
            if (size as u64 + 1..2 * size as u64).contains(&units) && !cliques.contains(&clique) {
                cliques.push(clique);
            }
        }
        if cliques.is_empty() {
            return;
        }
        // The cliques that each `UnitKind` belongs to.
        let mut places: Vec<Vec<usize>> = vec![Vec::new(); self.kinds];
        for (place, (among, _)) in cliques.iter().enumerate() {
            among.iter().for_each(|kind| places[*kind].push(place));
        }
        let first = self.counts.len();
        let (mut uses, mut from) = (Vec::with_capacity(2 * self.uses.len()), vec![0]);
        let mut units = vec![0; cliques.len()];
        for set in 0..self.len() {
            uses.extend_from_slice(self.uses(set));
            units.fill(0);
            for &place in self.units(set).flat_map(|kind| &places[kind]) {
                units[place] += 1;
                if units[place] == cliques[place].1 {
                    uses.push((first + place, 0));
                }
            }
            from.push(uses.len());
        }
        (self.uses, self.from) = (uses, from);
        self.counts.resize(first + cliques.len(), 1);
    }

    /// Assigns consecutive numbers, starting at zero, to the resources that are in use. Their order is
    /// preserved. Returns the mapping and the count.
    pub(super) fn renumber(&self) -> (Vec<usize>, usize) {
        let (mut numbers, mut used) = (vec![UNUSED; self.counts.len()], 0);
        self.uses.iter().for_each(|(kind, _)| numbers[*kind] = 0);
        for number in numbers.iter_mut().filter(|number| **number != UNUSED) {
            *number = used;
            used += 1;
        }
        (numbers, used)
    }

    pub(super) fn to_chosen_set(&self, set: usize) -> ChosenSet {
        let units = self.uses(set).iter().filter(|(kind, _)| *kind < self.kinds);
        ChosenSet {
            offer: self.offers[set],
            units: units.copied().collect(),
        }
    }
}
