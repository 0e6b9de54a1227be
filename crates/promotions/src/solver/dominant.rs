//! Drops what cannot matter before any search: an offer that another dominates, and a unit from every offer in which no
//! set with it gains anything. Some best choice has only sets that gain, so nothing is lost.

use std::cmp::Reverse;
use std::collections::BTreeSet;

use super::{Kind, Part, Places, Reward, SetOffer, Shape, part_off, title_adds};

/// The most offers of one make that are compared with each other.
const COMPARED_MAX: usize = 160;
/// The most units, times those of a set, for which the best sets of a cheapest-free offer are worked out.
const TABLE_MAX: usize = 16_384;
/// What a set gains that cannot be completed.
const NEVER: i64 = i64::MIN;

/// Which of some lists of places hold each part of each offer, as a row of bits for each part.
struct Holders {
    bits: Vec<u64>,
    /// Words in a row.
    width: usize,
    /// The first row of each offer, and at last the number of rows.
    first: Vec<usize>,
}

/// The bits that are set, ascending.
fn ones(row: &[u64]) -> impl Iterator<Item = usize> {
    let (mut words, mut word) = (0, 0_u64);
    std::iter::from_fn(move || {
        while word == 0 {
            (word, words) = (*row.get(words)?, words + 1);
        }
        let at = (words - 1) * 64 + word.trailing_zeros() as usize;
        word &= word - 1;
        Some(at)
    })
}

impl Holders {
    fn of<'p>(lists: impl ExactSizeIterator<Item = &'p Places>, offers: &[SetOffer]) -> Holders {
        let mut first = Vec::with_capacity(offers.len() + 1);
        let mut rows = 0;
        for offer in offers {
            first.push(rows);
            rows += match &*offer.shape {
                Shape::Parts { parts, .. } => parts.len(),
                Shape::Cheapest { .. } | Shape::Different { .. } => 1,
            };
        }
        first.push(rows);
        let width = lists.len().div_ceil(64).max(1);
        let mut bits = vec![0; rows * width];
        for (at, places) in lists.enumerate() {
            for place in places.iter() {
                bits[(first[place.offer] + place.part) * width + at / 64] |= 1 << (at % 64);
            }
        }
        Holders { bits, width, first }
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

    /// Drops the offers that lack a part, and those beside which another is at least as good for all of the same units.
    fn drop_dominated(&mut self, offers: &[SetOffer]) {
        let mut made = Vec::new();
        for (at, offer) in offers.iter().enumerate() {
            match self.has_every_part(at) {
                true => made.extend(make(offer).map(|(make, score)| (make, Reverse(score), at))),
                false => self.rows_mut(at).fill(0),
            }
        }
        made.sort_unstable();
        let mut kept = Vec::new();
        for alike in made.chunk_by(|one, other| one.0 == other.0) {
            kept.clear();
            for &(_, _, at) in alike {
                let covers = |better: &usize| {
                    let mut words = self.rows(at).iter().zip(self.rows(*better));
                    words.all(|(own, other)| own & !other == 0)
                };
                match kept.iter().any(covers) {
                    true => self.rows_mut(at).fill(0),
                    false if kept.len() < COMPARED_MAX => kept.push(at),
                    false => {}
                }
            }
        }
    }

    /// Removes from the lists what was dropped here.
    fn write<'p>(&self, lists: impl Iterator<Item = &'p mut Places>) {
        let (mut left, mut last) = (Vec::new(), Places::default());
        for (at, places) in lists.enumerate() {
            left.clear();
            left.extend_from_slice(places);
            // Without a branch, because which places stay cannot be predicted.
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

/// Removes the offers that never matter for units with these places, whatever they cost.
pub(crate) fn drop_dominated(lists: &mut [&mut Places], offers: &[SetOffer]) {
    let mut holders = Holders::of(lists.iter().map(|places| &**places), offers);
    holders.drop_dominated(offers);
    holders.write(lists.iter_mut().map(|places| &mut **places));
}

/// Removes the places that cannot matter. Answers for each offer what one set gains at most.
pub(super) fn narrow(kinds: &mut [Kind], offers: &[SetOffer]) -> Vec<i64> {
    let mut holders = Holders::of(kinds.iter().map(|kind| &kind.places), offers);
    let mut sieve = Sieve {
        kinds,
        width: holders.width,
        units: Vec::with_capacity(2 * kinds.len()),
        table: Vec::new(),
    };
    let mut best = vec![0; offers.len()];
    for (at, offer) in offers.iter().enumerate() {
        let is_possible = holders.has_every_part(at);
        let rows = holders.rows_mut(at);
        if is_possible {
            best[at] = sieve.offer(&offer.shape, rows).unwrap_or(0);
        }
        if best[at] <= 0 {
            rows.fill(0);
        }
    }
    holders.drop_dominated(offers);
    holders.write(kinds.iter_mut().map(|kind| &mut kind.places));
    best
}

/// What is known of offers before any search.
pub(super) struct Worth {
    /// The most that each can gain alone: its best set, as often as there are units.
    pub most: Vec<i64>,
    /// The kinds that each takes, ascending.
    pub takers: Vec<Vec<usize>>,
}

impl Worth {
    /// `best` is what [`narrow`] answered.
    pub fn of(kinds: &[Kind], offers: &[SetOffer], best: &[i64]) -> Worth {
        let holders = Holders::of(kinds.iter().map(|kind| &kind.places), offers);
        let mut worth = Worth {
            most: vec![0; offers.len()],
            takers: vec![Vec::new(); offers.len()],
        };
        for at in (0..offers.len()).filter(|at| holders.has_every_part(*at)) {
            let rows = holders.rows(at).chunks_exact(holders.width);
            let units = |row| ones(row).map(|at| i64::from(kinds[at].count)).sum();
            worth.most[at] =
                best[at].saturating_mul(sets_at_most(&offers[at], rows.clone().map(units)));
            let any =
                (0..holders.width).map(|word| rows.clone().fold(0, |any, row| any | row[word]));
            worth.takers[at] = ones(&Vec::from_iter(any)).collect();
        }
        worth
    }
}

/// How often a set of the offer can be made at most, with so many units for each part.
fn sets_at_most(offer: &SetOffer, units: impl Iterator<Item = i64>) -> i64 {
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

/// How a set is made up, without how much it gives. Sixteen bits for each part: its units, and what kind of reward it
/// or the set has.
pub(crate) type Make = u64;

fn packed(mut parts: impl ExactSizeIterator<Item = (u32, u8)>) -> Option<Make> {
    let start = (parts.len() <= 4).then_some(0)?;
    parts.try_fold(start, |make: Make, (units, tag)| {
        (units < 1 << 11).then(|| make << 16 | Make::from(units) << 5 | Make::from(tag))
    })
}

/// How an offer is made, and how good it is among those that are made alike; `None` where that is
/// not for one figure to say.
pub(crate) fn make(offer: &SetOffer) -> Option<(Make, i64)> {
    if offer.sets_max.is_some() || offer.cap.is_some() {
        return None;
    }
    match &*offer.shape {
        Shape::Parts {
            parts,
            whole: Reward::Nothing,
        } => {
            let mut rewarded = parts.iter().filter(|part| part.reward != Reward::Nothing);
            let (kind, score) = figure(rewarded.next()?.reward);
            let tag = |reward| if reward == Reward::Nothing { 0 } else { kind };
            let make = packed(parts.iter().map(|part| (part.units, tag(part.reward))))?;
            rewarded.next().is_none().then_some((make, score))
        }
        Shape::Parts { parts, whole } => {
            let (kind, score) = figure(*whole);
            Some((
                packed(parts.iter().map(|part| (part.units, 10 + kind)))?,
                score,
            ))
        }
        Shape::Cheapest { of, units, reward } => {
            let (kind, score) = figure(*reward);
            Some((
                packed([(*of, 20 + kind), (*units, 20 + kind)].into_iter())?,
                score,
            ))
        }
        Shape::Different { .. } => None,
    }
}

/// The kind of a reward, and how good it is among its kind.
fn figure(reward: Reward) -> (u8, i64) {
    match reward {
        Reward::Nothing => (0, 0),
        Reward::Percent(rate) => (1, rate.millionths()),
        Reward::Amount(off) => (2, off),
        Reward::Price(price) => (3, -price),
    }
}

/// Finds the best set of an offer, and takes the kinds out of its rows that are in no set that gains.
struct Sieve<'k> {
    kinds: &'k [Kind],
    width: usize,
    /// Kinds, and what one adds to a set. This and the table are kept for the room they have.
    units: Vec<(usize, i64)>,
    table: Vec<i64>,
}

impl Sieve<'_> {
    /// At least what the best set gains; `None` where there are not units enough for one.
    fn offer(&mut self, shape: &Shape, rows: &mut [u64]) -> Option<i64> {
        match shape {
            Shape::Parts { parts, whole } => self.parts(parts, *whole, rows),
            Shape::Cheapest { of, units, reward } => {
                self.cheapest((*of as usize, *units as usize), *reward, rows)
            }
            Shape::Different { tiers } => {
                let kinds = || ones(rows).map(|at| &self.kinds[at]);
                let titles: BTreeSet<u32> = kinds().map(|kind| kind.title).collect();
                let gains = kinds().map(|kind| (title_adds(tiers, kind.value) - kind.alone).max(0));
                (titles.len() >= tiers.first()?.0 as usize).then(|| gains.sum())
            }
        }
    }

    /// Each part is filled by itself. The best set with a kind has it in place of the weakest unit of that part.
    fn parts(&mut self, parts: &[Part], whole: Reward, rows: &mut [u64]) -> Option<i64> {
        let mut gain = match whole {
            Reward::Price(price) => -price,
            Reward::Amount(off) => off,
            Reward::Nothing | Reward::Percent(_) => 0,
        };
        self.units.clear();
        for (part, row) in parts.iter().zip(rows.chunks_exact(self.width)) {
            let (from, best) = (self.units.len(), &mut self.table);
            let needed = part.units as usize;
            best.clear();
            best.resize(needed, NEVER);
            for at in ones(row) {
                let kind = &self.kinds[at];
                let adds = part_off(kind.value, part.reward, whole) - kind.alone;
                self.units.push((at, adds));
                if adds > best[needed - 1] {
                    let place = best.partition_point(|better| *better >= adds);
                    let after = needed.min(place + kind.count as usize);
                    best.copy_within(place..place + needed - after, after);
                    best[place..after].fill(adds);
                }
            }
            let weakest = best.last().copied().filter(|adds| *adds != NEVER)?;
            gain = best
                .iter()
                .fold(gain, |sum, adds| sum.saturating_add(*adds));
            for (_, adds) in &mut self.units[from..] {
                *adds = adds.saturating_sub(weakest);
            }
        }
        let mut units = self.units.iter().take_while(|_| gain > 0);
        for row in rows.chunks_exact_mut(self.width) {
            let count: u32 = row.iter().map(|word| word.count_ones()).sum();
            for (at, more) in units.by_ref().take(count as usize) {
                row[at / 64] &= !(u64::from(*more <= -gain) << (at % 64));
            }
        }
        Some(gain)
    }

    /// A set takes its units dearest first, and the last `free` get the reward. The best set with a unit is the best
    /// beginning before it and the best end behind it.
    fn cheapest(
        &mut self,
        (of, free): (usize, usize),
        reward: Reward,
        row: &mut [u64],
    ) -> Option<i64> {
        self.units.clear();
        let mut alone_min = i64::MAX;
        for at in ones(row) {
            let kind = &self.kinds[at];
            alone_min = alone_min.min(kind.alone);
            for _ in 0..of.min(kind.count as usize) {
                self.units.push((at, kind.value));
            }
        }
        // No set gets more off than that of the dearest units.
        let (_, dearest) = *self.units.get(of - 1).and(self.units.get(of - free))?;
        let most = reward
            .off(dearest)
            .saturating_mul(free as i64)
            .saturating_sub(alone_min.saturating_mul(of as i64));
        let (states, count) = (of + 1, self.units.len());
        if most <= 0 || count * of > TABLE_MAX {
            return Some(most);
        }
        self.units
            .iter_mut()
            .for_each(|(_, value)| *value = reward.off(*value));
        let adds = |(at, off): (usize, i64), taken: usize| {
            let off = if taken + free >= of { off } else { 0 };
            off - self.kinds[at].alone
        };
        // By unit and by how many were taken before it, the most that the rest of a set adds.
        let ends = &mut self.table;
        ends.clear();
        ends.resize((count + 1) * states, NEVER);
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
        let mut begun = vec![NEVER; states];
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
