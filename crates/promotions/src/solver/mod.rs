//! Chooses which units go into which sets, so that the customer saves the most.
//!
//! A set is the units of one multi-buy: three for a price, a bundle, two with the cheaper one free, different
//! titles. Every unit is in at most one set, and a unit outside all sets keeps its single discount. So the gain
//! of a set is its discount minus the single discounts of its units.
//!
//! Offers that share no unit are solved separately. If all competing offers are "any n for a price", `equal`
//! solves them as a matroid. `alone` solves most offers that compete with no other. Everything else goes to
//! `label_setting`, which uses both, `shared` and `pack`. All of them are exact, or say that their budget ran
//! out; the budget counts steps, never time.

mod alone;
mod dominant;
mod equal;
mod label_setting;
mod list;
mod pack;
mod shared;
mod titles;

use std::collections::BTreeMap;
use std::rc::Rc;
use std::sync::Arc;

use money::{Money, Rate, Rounding};

pub(crate) use dominant::{drop_dominated, make};

use dominant::Worth;

/// Places that many units share.
pub(crate) type Places = Rc<[Place]>;

/// Units that no offer can tell apart.
#[derive(Clone, Debug)]
pub(crate) struct Kind {
    /// The price of one before sets, in minor units.
    pub value: i64,
    /// The single discount of one, up to `value`.
    pub alone: i64,
    pub count: u32,
    /// The item, where there are sets of different titles.
    pub title: u32,
    /// Offer and part of it that one may take, in ascending order.
    pub places: Places,
}

/// A part of an offer.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Place {
    pub offer: usize,
    pub part: usize,
}

/// What a unit, or a whole set, gets off.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Reward {
    Nothing,
    Percent(Rate),
    Amount(i64),
    /// It costs this.
    Price(i64),
}

impl Reward {
    /// What it takes off a price, from nothing up to all of it.
    #[inline]
    pub fn off(self, price: i64) -> i64 {
        match self {
            Reward::Nothing => 0,
            Reward::Percent(rate) => percent_of(price, rate),
            Reward::Amount(off) => off.min(price),
            Reward::Price(fixed) => (price - fixed).max(0),
        }
    }
}

/// A share of an amount in minor units, rounded half up.
#[inline]
pub(crate) fn percent_of(minor: i64, rate: Rate) -> i64 {
    const WHOLE: i64 = 1_000_000;
    // What is bought and sold needs no wide numbers, which are slow.
    if (0..1 << 42).contains(&minor) && (0..=WHOLE).contains(&rate.millionths()) {
        return (minor * rate.millionths() + WHOLE / 2) / WHOLE;
    }
    wide_percent_of(minor, rate)
}

#[cold]
fn wide_percent_of(minor: i64, rate: Rate) -> i64 {
    let money = Money::from_minor(minor, money::Currency::USD);
    money.share(rate, Rounding::HalfUp).minor()
}

/// What a unit gets off in a part of a set; its whole value where the set has a price.
fn part_off(value: i64, reward: Reward, whole: Reward) -> i64 {
    match whole {
        Reward::Nothing => reward.off(value),
        Reward::Percent(rate) => percent_of(value, rate),
        Reward::Amount(_) => 0,
        Reward::Price(_) => value,
    }
}

/// How a set is made up and what it gives.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Shape {
    /// So many units of each part; a reward per unit of each part, or one for the whole set.
    Parts { parts: Vec<Part>, whole: Reward },
    /// Any `of` units, the cheapest `units` of which get `reward` off each.
    Cheapest { of: u32, units: u32, reward: Reward },
    /// Units of different titles; see `tier_of`. Ascending.
    Different { tiers: Vec<(u32, Reward)> },
}

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Part {
    pub units: u32,
    pub reward: Reward,
}

#[derive(Clone, Debug)]
pub(crate) struct SetOffer {
    /// Shared with the book, so that it is not copied for every basket.
    pub shape: Arc<Shape>,
    /// The most sets.
    pub sets_max: Option<u32>,
    /// The most that all its sets together take off.
    pub cap: Option<i64>,
}

/// A set that was chosen.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct ChosenSet {
    pub offer: usize,
    /// Kind and part of each of its units, a unit at a time.
    pub units: Vec<(usize, usize)>,
}

pub(crate) struct Chosen {
    /// In the order of the offers.
    pub sets: Vec<ChosenSet>,
    pub proven: bool,
}

impl SetOffer {
    /// What a set of units with these prices and parts takes off: per unit where the offer says
    /// which unit gets what, as a whole otherwise.
    pub fn discount(&self, units: &[(i64, usize)]) -> Discount {
        let whole = units.iter().map(|(value, _)| value).sum();
        match &*self.shape {
            Shape::Parts {
                parts,
                whole: Reward::Nothing,
            } => Discount::PerUnit(
                units
                    .iter()
                    .map(|&(value, part)| parts[part].reward.off(value))
                    .collect(),
            ),
            Shape::Parts {
                whole: Reward::Percent(rate),
                ..
            } => Discount::PerUnit(units.iter().map(|(v, _)| percent_of(*v, *rate)).collect()),
            Shape::Parts { whole: reward, .. } => Discount::Whole(reward.off(whole)),
            Shape::Cheapest {
                of,
                units: free,
                reward,
            } => {
                let mut order: Vec<usize> = (0..units.len()).collect();
                order.sort_by_key(|at| (-units[*at].0, *at));
                let mut off = vec![0; units.len()];
                for &at in order.iter().skip((of - free) as usize) {
                    off[at] = reward.off(units[at].0);
                }
                Discount::PerUnit(off)
            }
            Shape::Different { tiers } => {
                Discount::Whole(titles_off(tiers, units.len(), whole).unwrap_or(0))
            }
        }
    }
}

impl SetOffer {
    /// What a set of units with these prices and parts takes off in all.
    pub fn whole_discount(&self, units: &[(i64, usize)]) -> i64 {
        if let Shape::Parts { parts, whole } = &*self.shape {
            let values = units.iter().map(|(value, _)| *value);
            return match whole {
                Reward::Nothing => {
                    let offs = units.iter();
                    offs.map(|&(value, part)| parts[part].reward.off(value))
                        .sum()
                }
                Reward::Percent(rate) => values.map(|value| percent_of(value, *rate)).sum(),
                reward => reward.off(values.sum()),
            };
        }
        match self.discount(units) {
            Discount::PerUnit(offs) => offs.iter().sum(),
            Discount::Whole(off) => off,
        }
    }
}

/// What a set gains: what it takes off less what its units would get alone.
fn gain_of(set: &ChosenSet, kinds: &[Kind], offers: &[SetOffer]) -> i64 {
    let units = set.units.iter();
    let units: Vec<(i64, usize)> = units
        .map(|(kind, part)| (kinds[*kind].value, *part))
        .collect();
    let alone = set.units.iter().map(|(kind, _)| kinds[*kind].alone);
    offers[set.offer].whole_discount(&units) - alone.sum::<i64>()
}

/// What a set takes off.
#[derive(Debug, PartialEq, Eq)]
pub(crate) enum Discount {
    PerUnit(Vec<i64>),
    Whole(i64),
}

/// What a set of so many different titles gets off: a share is for so many and more, a price for just as
/// many. `None` where they are no set.
fn tier_of(tiers: &[(u32, Reward)], titles: usize) -> Option<(u32, Reward)> {
    let reached = tiers.iter().rev();
    let mut reached = reached.skip_while(|(from, _)| *from as usize > titles);
    let (from, reward) = reached.next()?;
    let is_priced = matches!(reward, Reward::Price(_));
    (!is_priced || *from as usize == titles).then_some((*from, *reward))
}

/// What a set of so many different titles that cost `worth` gets off.
fn titles_off(tiers: &[(u32, Reward)], titles: usize, worth: i64) -> Option<i64> {
    let (_, reward) = tier_of(tiers, titles)?;
    Some(reward.off(worth))
}

/// At least what a unit adds to what a set of different titles gets off: of a price each bears its part.
fn title_adds(tiers: &[(u32, Reward)], value: i64) -> i64 {
    let adds = tiers.iter().map(|(titles, reward)| match reward {
        Reward::Price(price) => value - price / i64::from(*titles),
        reward => reward.off(value),
    });
    // One more for the rounding of a set as a whole.
    adds.max().unwrap_or(0) + 1
}

/// Whether a set that is being put together leaves one more unit of a kind, of which so many are there. Of
/// each of its units the set says kind and part.
fn leaves_one(set: &[(usize, usize)], kind: usize, there: usize) -> bool {
    set.iter().filter(|(other, _)| *other == kind).count() < there
}

/// Whether such a set has a unit with the title of a kind already.
fn has_title<T: PartialEq>(
    set: &[(usize, usize)],
    kind: usize,
    title: impl Fn(usize) -> T,
) -> bool {
    set.iter().any(|(other, _)| title(*other) == title(kind))
}

/// The work budget for pricing a basket, over all phases: about 10 ns per unit. A step that has started is
/// finished, so a little more may be spent.
pub(crate) const WORK_MAX: u64 = 900_000;

/// One part in this many is reserved for the greedy solution.
const SIMPLE_OF: u64 = 4;

/// The remaining budget of the search. It counts steps, not time, so that every lane finds the same result.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Work {
    left: u64,
    spent: u64,
}

impl Work {
    pub fn new(most: u64) -> Work {
        Work {
            left: most,
            spent: 0,
        }
    }

    pub fn left(&self) -> u64 {
        self.left
    }

    pub fn spent(&self) -> u64 {
        self.spent
    }

    pub fn spend(&mut self, steps: u64) {
        self.left = self.left.saturating_sub(steps);
        self.spent = self.spent.saturating_add(steps);
    }

    /// A part of the budget, to be charged with `spend` afterwards.
    pub fn at_most(&self, most: u64) -> Work {
        Work::new(self.left.min(most))
    }
}

/// How sets are searched for.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Search {
    /// The best there are.
    Best,
    /// Greedily, the offer that gains most first: the baseline for the best.
    Greedy,
}

/// Chooses the sets that gain the most. Kinds come dearest first.
///
/// A gain of `beat` or less is of no use to the caller, which cuts much of a search off. If nothing gains more, the
/// answer is any sets, and `proven` says that this is sure.
pub(crate) fn choose(
    mut kinds: Vec<Kind>,
    offers: &[SetOffer],
    (search, beat): (Search, i64),
    work: &mut Work,
) -> Chosen {
    let mut chosen = Chosen {
        sets: Vec::new(),
        proven: true,
    };
    let best = dominant::narrow(&mut kinds, offers);
    // Most kinds are now in no offer, so the search gets only the others.
    let original_index =
        Vec::from_iter((0..kinds.len()).filter(|at| !kinds[*at].places.is_empty()));
    if original_index.is_empty() {
        return chosen;
    }
    kinds.retain(|kind| !kind.places.is_empty());
    let kinds = kinds.as_slice();
    let worth = Worth::of(kinds, offers, &best);
    let mut components = components(kinds, offers.len());
    // The smallest first, so that one that cannot finish does not use up the budget of the others.
    components.sort_by_cached_key(|component| (component.len(), component[0]));
    // The reserve gives every component at least a greedy solution.
    let mut simple = work.at_most(work.left() / SIMPLE_OF);
    let mut exact = work.at_most(work.left() - simple.left());
    let last = components.len().saturating_sub(1);
    for (place, component) in components.into_iter().enumerate() {
        let gained = || {
            chosen
                .sets
                .iter()
                .map(|set| gain_of(set, kinds, offers))
                .sum::<i64>()
        };
        let beat = if place == last && beat > 0 {
            beat - gained()
        } else {
            0
        };
        let (sets, proven) = match component.iter().all(|at| is_equal(&offers[*at])) {
            _ if search == Search::Greedy => (
                label_setting::greedy((kinds, &worth), offers, &component, work).1,
                false,
            ),
            true => equal_sets(kinds, offers, &component, &mut exact),
            false => label_setting::solve(
                (kinds, &worth),
                offers,
                (&component, beat),
                [&mut exact, &mut simple],
            ),
        };
        chosen.sets.extend(sets);
        chosen.proven &= proven;
    }
    work.spend(exact.spent() + simple.spent());
    for (kind, _) in chosen.sets.iter_mut().flat_map(|set| &mut set.units) {
        *kind = original_index[*kind];
    }
    chosen.sets.sort_by_key(|set| set.offer);
    chosen
}

/// Groups of offers that share units, directly or through others.
fn components(kinds: &[Kind], offers: usize) -> Vec<Vec<usize>> {
    let mut leader: Vec<usize> = (0..offers).collect();
    fn find(leader: &mut [usize], mut at: usize) -> usize {
        while leader[at] != at {
            leader[at] = leader[leader[at]];
            at = leader[at];
        }
        at
    }
    let mut touched = vec![false; offers];
    for kind in kinds {
        let Some(first) = kind.places.first() else {
            continue;
        };
        for place in kind.places.iter() {
            touched[place.offer] = true;
            let (a, b) = (
                find(&mut leader, first.offer),
                find(&mut leader, place.offer),
            );
            leader[a.max(b)] = a.min(b);
        }
    }
    let mut groups: BTreeMap<usize, Vec<usize>> = BTreeMap::new();
    for offer in (0..offers).filter(|offer| touched[*offer]) {
        groups
            .entry(find(&mut leader, offer))
            .or_default()
            .push(offer);
    }
    groups.into_values().collect()
}

/// Whether it is "any n for a price", without limits.
fn is_equal(offer: &SetOffer) -> bool {
    offer.sets_max.is_none() && offer.cap.is_none() && equal_offer(offer).is_some()
}

fn equal_offer(offer: &SetOffer) -> Option<equal::SetOffer> {
    match &*offer.shape {
        Shape::Parts {
            parts,
            whole: Reward::Price(price),
        } => match parts.as_slice() {
            [part] => Some(equal::SetOffer {
                units: part.units,
                price: *price,
            }),
            _ => None,
        },
        _ => None,
    }
}

fn equal_sets(
    kinds: &[Kind],
    offers: &[SetOffer],
    component: &[usize],
    work: &mut Work,
) -> (Vec<ChosenSet>, bool) {
    let units: Vec<equal::Units> = kinds
        .iter()
        .map(|kind| {
            let places = kind.places.iter().map(|place| place.offer);
            equal::Units {
                net: kind.value - kind.alone,
                count: kind.count,
                sets: places
                    .filter(|at| component.binary_search(at).is_ok())
                    .collect(),
            }
        })
        .collect();
    let chosen = equal::choose_sets(&units, work, |at| equal_offer(&offers[at]));
    let mut sets = Vec::new();
    for choice in chosen.choices {
        let size = equal_offer(&offers[choice.promotion]).map_or(1, |offer| offer.units as usize);
        // The dearest together, so that the sets, and so the refunds, are the same everywhere.
        let mut taken = choice.taken;
        taken.sort_by_key(|(at, _)| *at);
        let units: Vec<(usize, usize)> = taken
            .iter()
            .flat_map(|&(at, count)| (0..count).map(move |_| (at, 0)))
            .collect();
        sets.extend(units.chunks(size).map(|units| ChosenSet {
            offer: choice.promotion,
            units: units.to_vec(),
        }));
    }
    (sets, chosen.proven)
}
