//! The candidate sets of a packing problem, and the resources that each one uses.

use std::ops::Range;

use super::simplex::Constraint;
use crate::solver::{ChosenSet, UnitKind, unit_counts};

#[derive(Default)]
pub(in crate::solver) struct CandidateSets {
    /// The capacity of each resource. The resources are the `UnitKind`s, followed by offer limits.
    pub(super) counts: Vec<u32>,
    kinds: usize,
    pub(super) gains: Vec<i64>,
    /// The offer of each set, in ascending order.
    pub(super) offers: Vec<usize>,
    /// The sets of each offer that has a `SetOffer::sets_min`, and that minimum.
    pub(super) minimums: Vec<(Range<usize>, u32)>,
    /// The (resource, set part) entries for all sets, concatenated. Each set lists its units in ascending
    /// order, followed by its other resources. The set part is meaningful only for units.
    uses: Vec<(usize, usize)>,
    /// The offset in `uses` at which each set starts, followed by the total length.
    from: Vec<usize>,
}

impl CandidateSets {
    pub fn new(kinds: &[UnitKind]) -> CandidateSets {
        CandidateSets {
            counts: unit_counts(kinds),
            kinds: kinds.len(),
            from: vec![0],
            ..CandidateSets::default()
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
        debug_assert!(
            self.offers.last().is_none_or(|last| *last <= offer),
            "sets are added in ascending order of offer"
        );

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

    /// Returns the `UnitKind` index and set part of each unit in a set.
    fn units(&self, set: usize) -> impl Iterator<Item = &(usize, usize)> {
        self.uses(set).iter().filter(|(kind, _)| *kind < self.kinds)
    }

    /// Requires that an offer, whose sets have all been added, forms either no sets or at least `least`.
    pub fn add_minimum(&mut self, offer: usize, least: u32) {
        self.minimums.push((self.of_offer(offer), least));
    }

    pub(super) fn of_offer(&self, offer: usize) -> Range<usize> {
        let before = |offer| self.offers.partition_point(|other| *other < offer);
        before(offer)..before(offer + 1)
    }

    /// Returns a constraint for each resource that is in use.
    pub(super) fn constraints(&self) -> Vec<Constraint> {
        let mut sizes = vec![0; self.counts.len()];
        self.uses.iter().for_each(|(used, _)| sizes[*used] += 1);
        let mut all =
            Vec::from_iter(
                self.counts
                    .iter()
                    .zip(sizes)
                    .map(|(count, size)| Constraint {
                        terms: Vec::with_capacity(size),
                        capacity: i64::from(*count),
                    }),
            );

        for set in 0..self.len() {
            for same in self.uses(set).chunk_by(|a, b| a.0 == b.0) {
                all[same[0].0].terms.push((set, same.len() as i64));
            }
        }

        all.retain(|constraint| !constraint.terms.is_empty());
        all
    }

    /// Returns an upper bound on the number of copies of a set.
    pub(super) fn copies_max(&self, set: usize) -> u32 {
        self.units(set)
            .map(|&(kind, _)| self.counts[kind])
            .min()
            .unwrap_or(0)
    }

    /// Whether none of a set's resources is used up.
    pub(super) fn may_fit(&self, set: usize, left: &[u32]) -> bool {
        self.uses(set).iter().all(|(used, _)| left[*used] > 0)
    }

    /// Subtracts a set's resources from `left` if they are all available, and returns whether they were.
    pub(super) fn take(&self, set: usize, left: &mut [u32]) -> bool {
        let mut resources = self.uses(set).chunk_by(|a, b| a.0 == b.0);
        let fits = resources.all(|same| left[same[0].0] as usize >= same.len());
        if fits {
            self.uses(set).iter().for_each(|(used, _)| left[*used] -= 1);
        }
        fits
    }

    pub(super) fn to_chosen_set(&self, set: usize) -> ChosenSet {
        ChosenSet {
            offer: self.offers[set],
            units: self.units(set).copied().collect(),
        }
    }
}
