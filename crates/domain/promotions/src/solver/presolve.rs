//! Presolve: shrinks the problem before any search.
//!
//! It drops offers that another offer dominates, and removes a unit from an offer if no set containing that
//! unit has a positive gain. This is safe because there is always an optimal solution in which every set has
//! a positive gain.

use std::cmp::Reverse;
use std::collections::BTreeSet;

use itertools::Itertools;

use super::{
    Part, Placements, Reward, SetOffer, Shape, UnitKind, fixed_discount, part_discount,
    title_discount_bound,
};

/// The maximum number of offers to compare with each other. Only offers with the same set structure are
/// compared.
const COMPARED_MAX: usize = 160;
/// The maximum table size (units × set size) for computing the best sets of a "cheapest unit free" offer.
const TABLE_MAX: usize = 16_384;
/// The gain of a set that cannot be completed.
const INFEASIBLE: i64 = i64::MIN;

/// A bit matrix with one row for each part of each offer, and one column for each list of placements.
struct IncidenceMatrix {
    bits: Vec<u64>,
    /// The number of words in a row.
    width: usize,
    /// The first row of each offer, followed by the total number of rows.
    first: Vec<usize>,
}

/// Returns the indexes of the set bits, in ascending order.
pub(crate) fn ones(row: &[u64]) -> impl Iterator<Item = usize> {
    let mut words = 0;
    let mut word = 0_u64;
    std::iter::from_fn(move || {
        while word == 0 {
            word = *row.get(words)?;
            words += 1;
        }
        let at = (words - 1) * 64 + word.trailing_zeros() as usize;
        word &= word - 1;
        Some(at)
    })
}

impl IncidenceMatrix {
    fn new<'p>(
        lists: impl ExactSizeIterator<Item = &'p Placements>,
        offers: &[SetOffer],
    ) -> IncidenceMatrix {
        let mut first = Vec::with_capacity(offers.len() + 1);
        let mut rows = 0;
        for offer in offers {
            first.push(rows);
            rows += offer.shape.part_count();
        }
        first.push(rows);

        let width = lists.len().div_ceil(64).max(1);
        let mut bits = vec![0; rows * width];
        for (at, places) in lists.enumerate() {
            for place in places.iter() {
                bits[(first[place.offer] + place.part) * width + at / 64] |= 1 << (at % 64);
            }
        }

        IncidenceMatrix { bits, width, first }
    }

    fn rows(&self, offer: usize) -> &[u64] {
        &self.bits[self.first[offer] * self.width..self.first[offer + 1] * self.width]
    }

    fn rows_mut(&mut self, offer: usize) -> &mut [u64] {
        &mut self.bits[self.first[offer] * self.width..self.first[offer + 1] * self.width]
    }

    fn has_every_part(&self, offer: usize) -> bool {
        let mut rows = self.first[offer]..self.first[offer + 1];
        rows.all(|row| {
            self.bits[row * self.width..][..self.width]
                .iter()
                .any(|word| *word != 0)
        })
    }

    /// Drops an offer if one of its parts cannot be filled, or if another offer is at least as good on all of
    /// the same units.
    fn drop_dominated(&mut self, offers: &[SetOffer]) {
        let mut signatures = Vec::new();
        for (at, offer) in offers.iter().enumerate() {
            if self.has_every_part(at) {
                signatures.extend(signature(offer).map(|(make, score)| (make, Reverse(score), at)))
            } else {
                self.rows_mut(at).fill(0)
            }
        }
        signatures.sort_unstable();

        let mut kept = Vec::new();
        for alike in signatures.chunk_by(|one, other| one.0 == other.0) {
            kept.clear();
            for &(_, _, at) in alike {
                let covers = |better: &usize| {
                    let mut words = self.rows(at).iter().zip(self.rows(*better));
                    words.all(|(own, other)| own & !other == 0)
                };
                if kept.iter().any(covers) {
                    self.rows_mut(at).fill(0);
                } else if kept.len() < COMPARED_MAX {
                    kept.push(at);
                }
            }
        }
    }

    /// Removes the dropped placements from the lists.
    fn write_back<'p>(&self, lists: impl Iterator<Item = &'p mut Placements>) {
        let mut left = Vec::new();
        let mut last = Placements::default();
        for (at, places) in lists.enumerate() {
            left.clear();
            left.extend_from_slice(places);
            // This loop is branchless, because it is unpredictable which placements remain.
            let mut kept = 0;
            for place in places.iter() {
                let row = self.first[place.offer] + place.part;
                left[kept] = *place;
                kept += (self.bits[row * self.width + at / 64] >> (at % 64) & 1) as usize;
            }

            if kept < places.len() {
                if *last != left[..kept] {
                    last = left[..kept].into();
                }
                places.clone_from(&last);
            }
        }
    }
}

/// Removes an offer from the placement lists if it can never be chosen, whatever the unit prices are.
pub(crate) fn drop_dominated(lists: &mut [&mut Placements], offers: &[SetOffer]) {
    let mut matrix = IncidenceMatrix::new(lists.iter().map(|places| &**places), offers);
    matrix.drop_dominated(offers);
    matrix.write_back(lists.iter_mut().map(|places| &mut **places));
}

/// Removes the placements that no optimal solution needs. Returns, for each offer, an upper bound on the gain
/// of a single set.
pub(super) fn reduce(kinds: &mut [UnitKind], offers: &[SetOffer]) -> Vec<i64> {
    let mut matrix = IncidenceMatrix::new(kinds.iter().map(|kind| &kind.placements), offers);
    let mut filter = GainFilter {
        kinds,
        width: matrix.width,
        units: Vec::with_capacity(2 * kinds.len()),
        table: Vec::new(),
    };

    let mut best = vec![0; offers.len()];
    for (at, offer) in offers.iter().enumerate() {
        if offer.sets_min.is_some() {
            continue;
        }

        let is_possible = matrix.has_every_part(at);
        let rows = matrix.rows_mut(at);
        if is_possible {
            best[at] = filter.filter_offer(&offer.shape, rows).unwrap_or(0);
        }
        if best[at] <= 0 {
            rows.fill(0);
        }
    }

    matrix.drop_dominated(offers);
    matrix.write_back(kinds.iter_mut().map(|kind| &mut kind.placements));
    best
}

/// Per-offer information computed before the search.
pub(super) struct OfferBounds {
    /// An upper bound on each offer's gain: the gain of its best set times the maximum number of sets.
    pub gain_max: Vec<i64>,
    /// For each offer, the indexes of the `UnitKind`s that it can use, in ascending order.
    pub eligible: Vec<Vec<usize>>,
}

impl OfferBounds {
    /// Computes the bounds. `best` is the result of [`reduce`].
    pub fn new(kinds: &[UnitKind], offers: &[SetOffer], best: &[i64]) -> OfferBounds {
        let matrix = IncidenceMatrix::new(kinds.iter().map(|kind| &kind.placements), offers);
        let mut bounds = OfferBounds {
            gain_max: vec![0; offers.len()],
            eligible: vec![Vec::new(); offers.len()],
        };

        for at in (0..offers.len()).filter(|at| matrix.has_every_part(*at)) {
            let rows = matrix.rows(at).chunks_exact(matrix.width);
            let units = |row| ones(row).map(|at| i64::from(kinds[at].count)).sum();
            bounds.gain_max[at] =
                best[at].saturating_mul(max_sets(&offers[at], rows.clone().map(units)));
            let any =
                (0..matrix.width).map(|word| rows.clone().fold(0, |any, row| any | row[word]));
            bounds.eligible[at] = ones(&Vec::from_iter(any)).collect();
        }

        bounds
    }
}

/// Returns the maximum number of sets that an offer can form, given the number of units available for each
/// part.
fn max_sets(offer: &SetOffer, units: impl Iterator<Item = i64>) -> i64 {
    let needed = |part: usize| match &*offer.shape {
        Shape::Parts { parts, .. } => parts[part].units,
        Shape::Cheapest { of, .. } => *of,
        Shape::Different { tiers } => tiers.first().map_or(1, |(titles, _)| (*titles).max(1)),
    };
    let sets = units
        .enumerate()
        .map(|(part, units)| units / i64::from(needed(part)));
    sets.fold(i64::from(offer.sets_max.unwrap_or(u32::MAX)), i64::min)
}

/// The structure of a set, ignoring the size of its reward. Each part takes 16 bits, which encode its number
/// of units and the kind of reward on the part or set.
pub(crate) type Signature = u64;

fn pack_signature(mut parts: impl ExactSizeIterator<Item = (u32, u8)>) -> Option<Signature> {
    if parts.len() > 4 {
        return None;
    }

    parts.try_fold(0, |signature: Signature, (units, tag)| {
        (units < 1 << 11)
            .then(|| signature << 16 | Signature::from(units) << 5 | Signature::from(tag))
    })
}

/// Returns an offer's set structure and a score. Among offers with the same structure, a better offer has a
/// higher score. Returns `None` if the offer cannot be ranked by a single number.
pub(crate) fn signature(offer: &SetOffer) -> Option<(Signature, i64)> {
    if offer.sets_min.or(offer.sets_max).is_some() || offer.cap.is_some() {
        return None;
    }

    match &*offer.shape {
        Shape::Parts {
            parts,
            whole: Reward::Nothing,
        } => {
            let rewarded = parts.iter().filter(|part| part.reward != Reward::Nothing);
            let (kind, score) = reward_score(rewarded.exactly_one().ok()?.reward);
            let tag = |reward| if reward == Reward::Nothing { 0 } else { kind };
            let signature =
                pack_signature(parts.iter().map(|part| (part.units, tag(part.reward))))?;
            Some((signature, score))
        }
        Shape::Parts { parts, whole } => {
            let (kind, score) = reward_score(*whole);
            Some((
                pack_signature(parts.iter().map(|part| (part.units, 10 + kind)))?,
                score,
            ))
        }
        Shape::Cheapest { of, units, reward } => {
            let (kind, score) = reward_score(*reward);
            Some((
                pack_signature([(*of, 20 + kind), (*units, 20 + kind)].into_iter())?,
                score,
            ))
        }
        Shape::Different { .. } => None,
    }
}

/// Returns a tag for the kind of reward, and a score that ranks rewards of that kind.
fn reward_score(reward: Reward) -> (u8, i64) {
    match reward {
        Reward::Nothing => (0, 0),
        Reward::Percent(rate) => (1, rate.millionths()),
        Reward::Amount(off) => (2, off),
        Reward::Price(price) => (3, -price),
    }
}

/// Finds an offer's best set, and removes the units that cannot be in any set with a positive gain.
struct GainFilter<'k> {
    kinds: &'k [UnitKind],
    width: usize,
    /// (`UnitKind` index, gain per unit) pairs. `units` and `table` are scratch buffers that are reused
    /// between offers.
    units: Vec<(usize, i64)>,
    table: Vec<i64>,
}

impl GainFilter<'_> {
    /// Returns an upper bound on the gain of the best set, or `None` if there are too few units for one.
    fn filter_offer(&mut self, shape: &Shape, rows: &mut [u64]) -> Option<i64> {
        match shape {
            Shape::Parts { parts, whole } => self.filter_parts(parts, *whole, rows),
            Shape::Cheapest { of, units, reward } => {
                self.filter_cheapest(*of as usize, *units as usize, *reward, rows)
            }
            Shape::Different { tiers } => {
                let kinds = || ones(rows).map(|at| &self.kinds[at]);
                let titles: BTreeSet<u32> = kinds().map(|kind| kind.title).collect();
                let gains = kinds()
                    .map(|kind| (title_discount_bound(tiers, kind.value) - kind.standalone).max(0));
                (titles.len() >= tiers.first()?.0 as usize).then(|| gains.sum())
            }
        }
    }

    /// Handles an offer with parts. The best set fills each part with its best units. For any other unit, the
    /// best set that contains it is found by swapping it with the worst unit in the same part.
    fn filter_parts(&mut self, parts: &[Part], whole: Reward, rows: &mut [u64]) -> Option<i64> {
        let mut gain = fixed_discount(whole);

        self.units.clear();
        for (part, row) in parts.iter().zip(rows.chunks_exact(self.width)) {
            let from = self.units.len();
            let best = &mut self.table;
            let needed = part.units as usize;
            best.clear();
            best.resize(needed, INFEASIBLE);
            for at in ones(row) {
                let kind = &self.kinds[at];
                let adds = part_discount(kind.value, part.reward, whole) - kind.standalone;
                self.units.push((at, adds));
                if adds > best[needed - 1] {
                    let place = best.partition_point(|better| *better >= adds);
                    let after = needed.min(place + kind.count as usize);
                    best.copy_within(place..place + needed - after, after);
                    best[place..after].fill(adds);
                }
            }

            let weakest = best.last().copied().filter(|adds| *adds != INFEASIBLE)?;
            gain = best
                .iter()
                .fold(gain, |sum, adds| sum.saturating_add(*adds));
            for (_, adds) in &mut self.units[from..] {
                *adds = adds.saturating_sub(weakest);
            }
        }

        if gain <= 0 {
            return Some(gain);
        }

        let mut units = self.units.iter();
        for row in rows.chunks_exact_mut(self.width) {
            let count: u32 = row.iter().map(|word| word.count_ones()).sum();
            for (at, more) in units.by_ref().take(count as usize) {
                row[at / 64] &= !(u64::from(*more <= -gain) << (at % 64));
            }
        }

        Some(gain)
    }

    /// Handles a "cheapest unit free" offer. A set's units are ordered most expensive first, and the last
    /// `free` units get the reward. The best set that contains a given unit consists of the best prefix
    /// before that unit and the best suffix after it.
    fn filter_cheapest(
        &mut self,
        of: usize,
        free: usize,
        reward: Reward,
        row: &mut [u64],
    ) -> Option<i64> {
        self.units.clear();
        let mut alone_min = i64::MAX;
        for at in ones(row) {
            let kind = &self.kinds[at];
            alone_min = alone_min.min(kind.standalone);
            for _ in 0..of.min(kind.count as usize) {
                self.units.push((at, kind.value));
            }
        }

        if self.units.len() < of {
            return None;
        }

        // No set gets a larger discount than the set of the most expensive units.
        let (_, most_expensive) = *self.units.get(of - free)?;
        let most = reward
            .discount_on(most_expensive)
            .saturating_mul(free as i64)
            .saturating_sub(alone_min.saturating_mul(of as i64));
        let states = of + 1;
        let count = self.units.len();
        if most <= 0 || count * of > TABLE_MAX {
            return Some(most);
        }

        self.units
            .iter_mut()
            .for_each(|(_, value)| *value = reward.discount_on(*value));
        let adds = |(at, off): (usize, i64), taken: usize| {
            let off = if taken + free >= of { off } else { 0 };
            off - self.kinds[at].standalone
        };

        // The table holds the best gain from completing the set. It is indexed by unit and by the number of
        // units already taken.
        let ends = &mut self.table;
        ends.clear();
        ends.resize((count + 1) * states, INFEASIBLE);
        ends[count * states + of] = 0;
        for (number, unit) in self.units.iter().enumerate().rev() {
            let (own, next) = ends[number * states..][..2 * states].split_at_mut(states);
            own[of] = 0;
            for taken in 0..of {
                own[taken] = next[taken].max(next[taken + 1].saturating_add(adds(*unit, taken)));
            }
        }

        let best = ends[0];
        if best <= 0 {
            return None;
        }

        let mut begun = vec![INFEASIBLE; states];
        begun[0] = 0;
        row.fill(0);
        for (unit, next) in self.units.iter().zip(ends.chunks_exact(states).skip(1)) {
            let mut gains = false;
            for taken in (0..of).rev() {
                let with = begun[taken].saturating_add(adds(*unit, taken));
                gains |= with.saturating_add(next[taken + 1]) > 0;
                begun[taken + 1] = begun[taken + 1].max(with);
            }
            row[unit.0 / 64] |= u64::from(gains) << (unit.0 % 64);
        }

        Some(best)
    }
}
