//! The best sets of a single offer that competes with no other. They need no search.
//!
//! In a set made of parts, the gain of a unit does not depend on the other units. Only the number of sets links
//! the parts. So sets are added one by one, each with the units that add the most, which may move units between
//! parts (a transportation problem, solved by shortest augmenting paths). Each further set adds at most as much
//! as the one before. In sets that discount their cheapest units, the most expensive units go together, and
//! each unit is decided by the number of units in the last set.

use super::{ChosenSet, Kind, Part, Reward, SetOffer, Shape, Work, part_off};

/// The most parts of a set.
const PARTS_MAX: usize = 8;
/// What looking at an offer costs; so many looks at a unit are one step of work, and the most looks that are
/// taken here.
const OFFER_WORK: u64 = 60;
const LOOKS_A_WORK: usize = 4;
const LOOKS_MAX: usize = 200_000;

/// What the best sets gain, and these.
pub(super) type Gained = (i64, Vec<ChosenSet>);

/// Units to be had, and what they cost the sets that take them.
#[derive(Clone, Copy)]
pub(super) struct Stock<'s> {
    pub kinds: &'s [Kind],
    /// How many there are of each.
    pub left: &'s [u32],
    /// The price of one of each besides what it would get alone, where they have one: in parts of a minor unit, as
    /// all gains are then.
    pub priced: Option<(&'s [i64], i64)>,
}

impl<'s> Stock<'s> {
    /// Units without a price.
    pub fn new(kinds: &'s [Kind], left: &'s [u32]) -> Stock<'s> {
        Stock {
            kinds,
            left,
            priced: None,
        }
    }

    /// What a unit adds to a set in which it gets so much off.
    fn adds(&self, kind: usize, off: i64) -> i64 {
        let gain = off - self.kinds[kind].alone;
        match self.priced {
            None => gain,
            Some((prices, parts)) => gain * parts - prices[kind],
        }
    }

    fn parts(&self) -> i64 {
        self.priced.map_or(1, |(_, parts)| parts)
    }
}

/// The best sets of the offer at a place with what is in stock, of which `takers` may be in its sets; `None` where
/// finding them needs a search.
pub(super) fn best(
    stock: Stock<'_>,
    (place, offer): (usize, &SetOffer),
    takers: &[usize],
    work: &mut Work,
) -> Option<Gained> {
    let left = stock.left;
    work.spend(OFFER_WORK);
    let there: Vec<usize> = (takers.iter().copied())
        .filter(|at| left[*at] > 0)
        .collect();
    let count = there.iter().map(|at| left[*at] as usize).sum::<usize>();
    let sets_max = offer.sets_max.map(|max| max as usize);
    match &*offer.shape {
        _ if offer.cap.is_some() => None,
        Shape::Parts { parts, whole } if parts.len() <= PARTS_MAX => {
            let looks = count.saturating_mul(there.len() * (parts.len() + 1).pow(2));
            if looks > LOOKS_MAX {
                return None;
            }
            let (offer, stock) = ((place, &parts[..], *whole), (stock, &there[..]));
            let sets_max = sets_max.unwrap_or(usize::MAX);
            // Nearly all sets have one part or two, which need much smaller tables.
            match parts.len() {
                1 => Filled::<2>::best(offer, stock, sets_max, work),
                2 => Filled::<3>::best(offer, stock, sets_max, work),
                _ => Filled::<{ PARTS_MAX + 1 }>::best(offer, stock, sets_max, work),
            }
        }
        Shape::Cheapest { of, units, reward } => {
            let (of, units) = (*of as usize, *units as usize);
            // Where the number of sets is limited, it must be counted.
            let taken_max = sets_max.map(|max| of * max.min(count / of));
            let looks = count.saturating_mul(taken_max.unwrap_or(of));
            if looks > LOOKS_MAX {
                return None;
            }
            work.spend((looks / LOOKS_A_WORK) as u64);
            let order = there.iter();
            let order = order.flat_map(|at| std::iter::repeat_n(*at, left[*at] as usize));
            let gain = |at: usize, taken: usize| {
                let is_free = taken % of >= of - units;
                let value = stock.kinds[at].value;
                stock.adds(at, if is_free { reward.off(value) } else { 0 })
            };
            let (gain, taken) = cheapest(&order.collect::<Vec<_>>(), (of, taken_max), gain);
            let sets = taken.chunks_exact(of).map(|units| ChosenSet {
                offer: place,
                units: units.iter().map(|at| (*at, 0)).collect(),
            });
            Some((gain, sets.collect()))
        }
        _ => None,
    }
}

/// Decides of each unit, the dearest first, whether it is taken; `gain` says what it then adds, by how many
/// were taken before. These are counted up to `taken_max`, or else anew with each set.
fn cheapest(
    order: &[usize],
    (of, taken_max): (usize, Option<usize>),
    gain: impl Fn(usize, usize) -> i64,
) -> (i64, Vec<usize>) {
    let states = taken_max.map_or(of, |max| max + 1);
    let mut best: Vec<Option<i64>> = vec![None; states];
    best[0] = Some(0);
    // By unit and by how many are taken then, whether it was.
    let mut is_taken = vec![false; order.len() * states];
    let mut before = best.clone();
    for (unit, at) in order.iter().enumerate() {
        before.copy_from_slice(&best);
        for (taken, known) in before.iter().copied().enumerate() {
            let after = (taken + 1) % states;
            let is_full = taken_max == Some(taken);
            let Some(known) = known.filter(|_| !is_full) else {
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
    let ends = whole.filter_map(|taken| Some((best[taken]?, std::cmp::Reverse(taken))));
    let (gain, std::cmp::Reverse(mut taken)) = ends.max().unwrap_or((0, std::cmp::Reverse(0)));
    let mut units = Vec::new();
    for (unit, at) in order.iter().enumerate().rev() {
        if is_taken[unit * states + taken] {
            units.push(*at);
            taken = (taken + states - 1) % states;
        }
    }
    units.reverse();
    (gain, units)
}

/// What there is of a kind, and how many of it are in each part; the last place is outside of all sets.
struct Row<const N: usize> {
    kind: usize,
    value: i64,
    /// What one gains in each place; `None` where it may not be.
    gains: [Option<i64>; N],
    there: [u32; N],
}

/// The parts of an offer's sets, filled from all that there is. `N` is more than the number of parts.
struct Filled<const N: usize> {
    rows: Vec<Row<N>>,
    /// The place outside, which is as many as there are parts.
    outside: usize,
}

impl<const N: usize> Filled<N> {
    fn best(
        (place, parts, whole): (usize, &[Part], Reward),
        stock: (Stock<'_>, &[usize]),
        sets_max: usize,
        work: &mut Work,
    ) -> Option<Gained> {
        let mut filled = Self::new(place, stock, parts, whole);
        let each = match whole {
            Reward::Nothing | Reward::Percent(_) => 0,
            Reward::Amount(off) => off,
            Reward::Price(price) => -price,
        };
        let gain = filled.fill(parts, each * stock.0.parts(), sets_max, work);
        Some((gain, filled.sets(place, parts, whole)?))
    }

    fn new(
        offer: usize,
        (stock, there): (Stock<'_>, &[usize]),
        parts: &[Part],
        whole: Reward,
    ) -> Self {
        let outside = parts.len();
        let rows = there.iter().map(|&at| {
            let kind = &stock.kinds[at];
            let mut row = Row {
                kind: at,
                value: kind.value,
                gains: [None; N],
                there: [0; N],
            };
            for place in kind.places.iter().filter(|place| place.offer == offer) {
                let off = part_off(kind.value, parts[place.part].reward, whole);
                row.gains[place.part] = Some(stock.adds(at, off));
            }
            (row.gains[outside], row.there[outside]) = (Some(0), stock.left[at]);
            row
        });
        Filled {
            rows: rows.collect(),
            outside,
        }
    }

    /// Makes sets as long as one more gains something, `each` besides what its units do, and answers what they
    /// gain.
    fn fill(&mut self, parts: &[Part], each: i64, sets_max: usize, work: &mut Work) -> i64 {
        let mut gained = 0;
        for _ in 0..sets_max {
            let before: Vec<_> = self.rows.iter().map(|row| row.there).collect();
            let mut units = (parts.iter().enumerate())
                .flat_map(|(part, needed)| std::iter::repeat_n(part, needed.units as usize));
            let more = units.try_fold(each, |sum, part| Some(sum + self.add(part, work)?));
            match more.filter(|more| *more > 0) {
                Some(more) => gained += more,
                None => {
                    let rows = self.rows.iter_mut().zip(before);
                    rows.for_each(|(row, there)| row.there = there);
                    break;
                }
            }
        }
        gained
    }

    /// Puts one more unit into a part, the one that adds the most; others may change their parts for it.
    /// Answers what that adds, `None` where there is no unit for it.
    fn add(&mut self, part: usize, work: &mut Work) -> Option<i64> {
        let places = if N <= 3 { N } else { self.outside + 1 };
        work.spend((self.rows.len() * places * places / LOOKS_A_WORK) as u64 + 1);
        // From each place to each other, the unit that adds the most by it.
        let mut moves = [[None::<(i64, usize)>; N]; N];
        for (at, row) in self.rows.iter().enumerate() {
            for from in (0..places).filter(|from| row.there[*from] > 0) {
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
        // The most that can be added by coming to each place from outside, and from where (Bellman and Ford).
        let mut ways = [None::<(i64, usize)>; N];
        ways[self.outside] = Some((0, self.outside));
        for _ in 0..places {
            for from in 0..places {
                for to in (0..places).filter(|to| *to != self.outside) {
                    let (Some((sum, _)), Some((adds, _))) = (ways[from], moves[from][to]) else {
                        continue;
                    };
                    if ways[to].is_none_or(|(known, _)| sum + adds > known) {
                        ways[to] = Some((sum + adds, from));
                    }
                }
            }
        }
        let (adds, _) = ways[part]?;
        let mut to = part;
        while to != self.outside {
            let (_, from) = ways[to]?;
            let (_, row) = moves[from][to]?;
            self.rows[row].there[from] -= 1;
            self.rows[row].there[to] += 1;
            to = from;
        }
        Some(adds)
    }

    /// The sets, the dearest units of each part together; `None` where one is worth less than it gets off.
    fn sets(&self, offer: usize, parts: &[Part], whole: Reward) -> Option<Vec<ChosenSet>> {
        let mut sets: Vec<(i64, ChosenSet)> = Vec::new();
        for (part, needed) in parts.iter().enumerate() {
            let units = self.rows.iter().flat_map(|row| {
                std::iter::repeat_n((row.kind, row.value), row.there[part] as usize)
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
        let sets = sets.into_iter();
        sets.map(|(worth, set)| is_worth(worth).then_some(set))
            .collect()
    }
}
