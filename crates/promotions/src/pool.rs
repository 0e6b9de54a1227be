//! Promotions that compete for units. Every unit either gets its best single discount or takes part in a set,
//! so that the total discount is as large as possible.
//!
//! A unit is a piece, or a whole weighed line, which takes part in no set. The single discount of a unit
//! is rounded half up per unit. Ties go to the promotion whose id comes first, and
//! to the line with the lower number.

mod plan;
mod variants;
mod volume;

use std::cmp::{Ordering, Reverse};
use std::collections::BTreeMap;
use std::rc::Rc;
use std::sync::Arc;

use money::{Money, Rate, Rounding};

use crate::apportion::{Share, apportion};
use crate::book::{Act, Compiled, CompiledBook, Glance, Numbers, What};
use crate::cheapest::Cheapest;
use crate::solver::{
    self, ChosenSet, Discount, Kind, Place, Places, Reward, SetOffer, Shape, Work,
};
use crate::state::{Cell, State};
use crate::{Of, Over, Within};
use plan::Plan;
pub(crate) use variants::Variant;
use volume::Pool;

/// An act of a promotion that competes, and how often it may still be given.
#[derive(Clone, Copy)]
pub(crate) struct Entrant<'k> {
    pub promotion: usize,
    pub glance: Glance,
    pub compiled: &'k Compiled,
    pub act: &'k Act,
    pub times_max: Option<u32>,
    /// How often it is given off a total: once for each coupon, where it is limited by coupon.
    pub coupons: i64,
    /// What is left of the customer's allowance, in minor units.
    pub allowance: i64,
    pub variant: Variant,
}

impl Entrant<'_> {
    /// The most that its promotion may still take off the basket, in minor units; `None` for no limit.
    pub fn cap_left(&self, state: &State<'_>) -> Option<i64> {
        let cap = match &self.act.what {
            What::Total { select, tax, .. } => state.as_priced(self.compiled.cap?, select, *tax),
            _ => self.compiled.cap?,
        };
        // What gives one thing only has given nothing before.
        let taken = match self.glance.one_act {
            true => 0,
            false => state.taken_by(self.promotion),
        };
        Some((cap.min(self.allowance) - taken).max(0))
    }

    /// Whether it is given per unit but counted or capped, so that its units must be chosen.
    pub fn is_limited(&self) -> bool {
        let limited = self.times_max.is_some() || self.glance.capped;
        limited && matches!(self.act.what, What::Unit { .. })
    }
}

/// The single discount of one unit of a cell, by promotion.
#[derive(Clone)]
enum Alone {
    Nothing,
    One((usize, i64)),
    Several(Vec<(usize, i64)>),
}

impl Alone {
    fn offs(&self) -> &[(usize, i64)] {
        match self {
            Alone::Nothing => &[],
            Alone::One(one) => std::slice::from_ref(one),
            Alone::Several(offs) => offs,
        }
    }

    fn is_of(&self, promotion: usize) -> bool {
        self.offs().iter().any(|(given, _)| *given == promotion)
    }

    fn sum(&self) -> i64 {
        self.offs().iter().map(|(_, off)| off).sum()
    }
}

/// Gives the entrants to the open cells.
pub(crate) fn run(book: &CompiledBook, state: &mut State<'_>, entrants: &[Entrant<'_>]) {
    let cheapest = Cheapest::split(state, entrants);
    let rewards = entrants.iter().map(|entrant| reward(state, entrant));
    let mut asked = Asked {
        entrants,
        rewards: rewards.collect(),
        cheapest,
    };
    let mut work = state.work;
    let plan = best_plan(book, state, &mut asked, &mut work);
    state.work = work;
    state.proven &= plan.proven;
    let mut taken: Vec<Vec<(usize, i64)>> = vec![Vec::new(); state.cells.len()];
    let mut in_sets = vec![0_i64; state.cells.len()];
    let mut caps: BTreeMap<usize, i64> = BTreeMap::new();
    for set in &plan.sets {
        let giver = (&entrants[set.entrant], asked.rewards[set.entrant]);
        give_set(state, giver, &set.units, &mut caps, &mut taken);
        set.units.iter().for_each(|(cell, _)| in_sets[*cell] += 1);
    }
    settle(state, &plan.alone, &in_sets, taken);
}

fn best_plan(
    book: &CompiledBook,
    state: &State<'_>,
    asked: &mut Asked<'_>,
    work: &mut Work,
) -> Plan {
    let (mut offers, owners) = set_offers(state, asked);
    let choices = Choices::of_all(book, state, asked, &owners);
    let pool = Pool {
        book,
        state,
        choices: &choices,
        owners: &owners,
    };
    let (volumes, alone) = pool.volumes(asked);
    // A limited volume discount is an offer, and its step may have changed.
    if owners.iter().any(|at| asked.entrants[*at].glance.stepped) {
        offers = set_offers(state, asked).0;
    }
    let mut plan = Plan {
        alone,
        sets: Vec::new(),
        proven: true,
    };
    let before = work.spent();
    if !offers.is_empty() {
        let (kinds, members) = kinds(state, &choices, &plan.alone);
        let chosen = solver::choose(kinds, &offers, (state.search, 0), work);
        plan.proven = chosen.proven;
        plan.add(asked, &chosen.sets, &owners, Members::new(&members, state));
    }
    let spent = work.spent() - before;
    pool.enforce(asked, &mut plan, volumes, (work, spent));
    plan.share_limits(state, asked);
    plan
}

/// Entrants, the reward that each gives one unit alone, and which units are the cheapest of all.
struct Asked<'a> {
    entrants: &'a [Entrant<'a>],
    rewards: Vec<Reward>,
    cheapest: Cheapest,
}

/// What the units of a cell can get.
#[derive(Clone, Default)]
struct Choice {
    /// The entrants that give it something alone, in the order of their promotions.
    alone: Vec<usize>,
    /// Where it may be in sets, in ascending order.
    places: Places,
    /// How many offers come before the last that takes it, where that may be one that is dominated.
    offers_before: usize,
}

/// What the units of each cell can get: the same for all that are of one class, unless prices decide.
struct Choices {
    /// The first is nothing, for cells that are closed.
    different: Vec<Choice>,
    /// By cell, the place of its own.
    of_cell: Vec<usize>,
}

impl Choices {
    fn of(&self, cell: usize) -> &Choice {
        &self.different[self.of_cell[cell]]
    }

    /// `owners` says which entrants' units must be chosen among, offer by offer.
    fn of_all(
        book: &CompiledBook,
        state: &State<'_>,
        asked: &Asked<'_>,
        owners: &[usize],
    ) -> Choices {
        let finder = Finder::new(asked, owners);
        let by_price = asked.entrants.iter().any(|entrant| entrant.glance.by_price);
        let mut different = vec![Choice::default()];
        let mut of_class = vec![0; state.classes.len()];
        let mut places = Vec::with_capacity(owners.len());
        let of_cell = state.cells.iter().enumerate().map(|(number, cell)| {
            if cell.closed || cell.room() == 0 {
                return 0;
            }
            let known = &mut of_class[state.class_of(cell)];
            if *known == 0 || by_price {
                *known = different.len();
                let mut choice = finder.choice(state, number, &mut places);
                leave_dominated_out(book, asked, &mut choice.alone);
                different.push(choice);
            }
            *known
        });
        Choices {
            of_cell: of_cell.collect(),
            different,
        }
    }
}

/// Finds the entrants that take a cell.
struct Finder<'a> {
    asked: &'a Asked<'a>,
    owners: &'a [usize],
    /// By promotion, the place of its first entrant, plus one. Entrants are in the order of promotions.
    first: Vec<u32>,
    /// By entrant, its offer.
    offer_of: Vec<Option<usize>>,
}

impl<'a> Finder<'a> {
    fn new(asked: &'a Asked<'a>, owners: &'a [usize]) -> Finder<'a> {
        let entrants = asked.entrants;
        let promotions = entrants.last().map_or(0, |entrant| entrant.promotion + 1);
        let mut first = vec![0; promotions];
        for (at, entrant) in entrants.iter().enumerate().rev() {
            first[entrant.promotion] = at as u32 + 1;
        }
        let mut offer_of = vec![None; entrants.len()];
        for (offer, owner) in owners.iter().enumerate() {
            offer_of[*owner] = Some(offer);
        }
        Finder {
            asked,
            owners,
            first,
            offer_of,
        }
    }

    /// What the units of a cell can get. `places` is kept from one to the next for the room it has.
    fn choice(&self, state: &State<'_>, number: usize, places: &mut Vec<Place>) -> Choice {
        let (entrants, cell) = (self.asked.entrants, &state.cells[number]);
        let class = &state.classes[state.class_of(cell)];
        let mut alone = Vec::new();
        places.clear();
        let mut add = |at: usize, part: usize| match self.offer_of[at] {
            Some(offer) => places.push(Place { offer, part }),
            None => alone.push(at),
        };
        for &promotion in &class.met {
            let promotion = promotion as usize;
            let Some(at) = (self.first.get(promotion)).and_then(|at| at.checked_sub(1)) else {
                continue;
            };
            let at = at as usize;
            let entrant = &entrants[at];
            if entrant.glance.takes_all_met && !class.keys.fee {
                if class.pieces || !matches!(entrant.act.what, What::Set { .. }) {
                    add(at, 0);
                }
                continue;
            }
            let of_promotion = entrants[at..].iter().zip(at..);
            for (entrant, at) in of_promotion.take_while(|(e, _)| e.promotion == promotion) {
                let lets = |part| self.asked.cheapest.lets(at, part, number);
                parts_for(state, cell, entrant, |part| {
                    if lets(part) {
                        add(at, part);
                    }
                });
            }
        }
        let offers = places.iter().map(|place| self.owners[place.offer]);
        let last = offers
            .map(|owner| entrants[owner].glance.dominates as usize)
            .max();
        let before = |last: usize| {
            let is_before = |owner: &usize| entrants[*owner].promotion < last;
            self.owners.partition_point(is_before)
        };
        Choice {
            alone,
            places: places.as_slice().into(),
            offers_before: last.map_or(0, before),
        }
    }
}

/// Whether something is more than the most so far, which it then becomes.
fn is_more<T: PartialOrd>(most: &mut T, own: T) -> bool {
    let more = own > *most;
    if more {
        *most = own;
    }
    more
}

/// Leaves out promotions that never give more than an earlier one. Promotions that add up are all kept.
fn leave_dominated_out(book: &CompiledBook, asked: &Asked<'_>, alone: &mut Vec<usize>) {
    let (mut rate, mut amount, mut lowest) = (Rate::ZERO, 0, Reverse(i64::MAX));
    alone.retain(|at| {
        let entrant = &asked.entrants[*at];
        if !entrant.glance.one_act
            || entrant.glance.stepped
            || !matches!(entrant.act.what, What::Unit { .. })
            || entrant.compiled.of == Some(Of::List)
            || combined_in(book, entrant.compiled).is_some()
        {
            return true;
        }
        match asked.rewards[*at] {
            Reward::Nothing => false,
            Reward::Percent(own) => is_more(&mut rate, own),
            Reward::Amount(own) => is_more(&mut amount, own),
            Reward::Price(own) => is_more(&mut lowest, Reverse(own)),
        }
    });
}

/// What an entrant that is given by the unit gives each, for as many as there are.
fn reward(state: &State<'_>, entrant: &Entrant<'_>) -> Reward {
    match &entrant.act.what {
        What::Unit { select, steps } => {
            let units = match steps.as_slice() {
                [(1, _)] => 1,
                _ => state.units(select),
            };
            reached(steps, units)
        }
        _ => Reward::Nothing,
    }
}

/// Tells the parts of an entrant's act that take a cell.
fn parts_for(state: &State<'_>, cell: &Cell, entrant: &Entrant<'_>, mut tell: impl FnMut(usize)) {
    match &entrant.act.what {
        What::Unit { select, .. } if entrant.takes(state, (select, 0), cell) => tell(0),
        What::Prices(prices) => {
            let item = state.keys(cell).item;
            if item.is_some_and(|item| prices.contains_key(&item)) {
                tell(0);
            }
        }
        What::Set { parts, .. } if state.line(cell).quantity.pieces().is_some() => {
            let takes = |&(part, select): &(usize, &_)| entrant.takes(state, (select, part), cell);
            let parts = parts.iter().enumerate().filter(takes);
            parts.for_each(|(part, _)| tell(part));
        }
        _ => {}
    }
}

/// What a promotion's act, which gives this `reward` by the unit, takes off one unit of a cell that
/// costs `price`, alone.
fn unit_off(
    state: &State<'_>,
    (entrant, reward): (&Entrant<'_>, Reward),
    cell: &Cell,
    price: i64,
) -> i64 {
    let line = state.line(cell);
    let reward = match &entrant.act.what {
        What::Unit { .. } if reward == Reward::Nothing => return 0,
        What::Unit { .. } => reward,
        What::Prices(prices) => {
            let breaks = state.keys(cell).item.and_then(|item| prices.get(&item));
            let same = |other: &&Cell| state.keys(other).item == state.keys(cell).item;
            let units = state.cells.iter().filter(same).map(|cell| cell.count).sum();
            let breaks = breaks.map_or(&[][..], Vec::as_slice);
            let price = breaks
                .iter()
                .rev()
                .find(|(from, _)| i64::from(*from) <= units);
            price.map_or(Reward::Nothing, |(_, price)| Reward::Price(*price))
        }
        _ => Reward::Nothing,
    };
    let weighed = line.quantity.pieces().is_none();
    let of_line = |per_kilogram: i64| {
        // At most the price of a kilogram, so that the product cannot overflow.
        let per_kilogram = per_kilogram.min(line.unit_price.minor());
        Money::from_minor(per_kilogram, line.extended.currency())
            .for_quantity(line.quantity, Rounding::HalfUp)
            .minor()
    };
    let off = match reward {
        Reward::Percent(_) if entrant.compiled.of == Some(Of::List) => reward.off(cell.list),
        Reward::Amount(off) if weighed => of_line(off),
        Reward::Price(fixed) if weighed && fixed < line.unit_price.minor() => {
            price - of_line(fixed)
        }
        Reward::Price(_) if weighed => 0,
        reward => reward.off(price),
    };
    off.clamp(0, (price - cell.floor).max(0))
}

/// The reward of the last step that is reached.
fn reached(steps: &[(u32, Reward)], units: i64) -> Reward {
    let step = steps
        .iter()
        .rev()
        .find(|(from, _)| i64::from(*from) <= units);
    step.map_or(Reward::Nothing, |(_, reward)| *reward)
}

/// The group in which a promotion's discounts add up; `None` if a unit only gets the best one.
fn combined_in(book: &CompiledBook, promotion: &Compiled) -> Option<usize> {
    match (promotion.competing, promotion.layer) {
        (Some(group), _) if book.competing[group] != Within::Best => Some(group),
        (_, layer) if layer > 0 && book.layers[layer - 1] == Within::Add => {
            Some(layer + book.competing.len())
        }
        _ => None,
    }
}

/// The best that one unit of a cell gets alone, of the entrants that give it something: from one
/// promotion, all of whose acts add, or from one competing group.
fn best_alone(
    book: &CompiledBook,
    state: &State<'_>,
    asked: &Asked<'_>,
    giving: &[usize],
    number: usize,
) -> Alone {
    let cell = &state.cells[number];
    // The best of single promotions, the first of equals; entrants come promotion by promotion.
    let (mut single, mut now): ((usize, i64), (usize, i64)) = ((0, 0), (0, 0));
    let mut grouped: BTreeMap<usize, Vec<usize>> = BTreeMap::new();
    for &at in giving {
        let entrant = &asked.entrants[at];
        if let Some(group) = combined_in(book, entrant.compiled) {
            grouped.entry(group).or_default().push(at);
            continue;
        }
        if now.0 != entrant.promotion {
            now = (entrant.promotion, 0);
        }
        now.1 += unit_off(state, (entrant, asked.rewards[at]), cell, cell.now);
        if now.1.min(cell.room()) > single.1 {
            single = (now.0, now.1.min(cell.room()));
        }
    }
    let mut best = match single.1 > 0 {
        true => Alone::One(single),
        false => Alone::Nothing,
    };
    for (group, members) in grouped {
        let within = book.competing.get(group).copied().unwrap_or(Within::Add);
        let alone = combined(state, asked, members, cell, within);
        if alone.sum() > best.sum() {
            best = alone;
        }
    }
    best
}

/// What the members of a group take off a unit together.
fn combined(
    state: &State<'_>,
    asked: &Asked<'_>,
    mut members: Vec<usize>,
    cell: &Cell,
    within: Within,
) -> Alone {
    let entrants = asked.entrants;
    members.sort_by_key(|at| (-entrants[*at].compiled.priority, entrants[*at].promotion));
    let mut alone = Vec::new();
    let mut left = cell.now;
    for at in members {
        let price = match within {
            Within::Add => cell.now,
            _ => left,
        };
        let off = unit_off(state, (&entrants[at], asked.rewards[at]), cell, price);
        let off = off.min((left - cell.floor).max(0));
        if off > 0 {
            alone.push((entrants[at].promotion, off));
            left -= off;
            if within == Within::First {
                break;
            }
        }
    }
    Alone::Several(alone)
}

/// The offers of the entrants whose units must be chosen among, and the entrant of each.
fn set_offers(state: &State<'_>, asked: &Asked<'_>) -> (Vec<SetOffer>, Vec<usize>) {
    let mut offers = Vec::new();
    let mut owners = Vec::new();
    for (at, entrant) in asked.entrants.iter().enumerate() {
        let shape = match &entrant.act.what {
            What::Set { offer, .. } => Arc::clone(&offer.shape),
            // Limited: each unit is a set of its own.
            What::Unit { .. } if entrant.is_limited() => Arc::new(Shape::Parts {
                parts: vec![solver::Part {
                    units: 1,
                    reward: asked.rewards[at],
                }],
                whole: Reward::Nothing,
            }),
            _ => continue,
        };
        offers.push(SetOffer {
            shape,
            sets_max: entrant.times_max,
            cap: entrant.cap_left(state),
        });
        owners.push(at);
    }
    (offers, owners)
}

/// A cell on its way into a kind.
struct Alike {
    kind: Kind,
    cell: usize,
    /// See `Choice`.
    offers_before: usize,
}

impl Alike {
    /// The order of kinds, which decides between answers that are equally good: that of `Kind::key`, as if
    /// the offers that are dominated were still there.
    fn order(&self, other: &Alike) -> Ordering {
        let (own, others) = (&self.kind, &other.kind);
        (others.value.cmp(&own.value))
            .then_with(|| own.alone.cmp(&others.alone))
            .then_with(|| self.places().cmp(other.places()))
            .then_with(|| own.title.cmp(&others.title))
    }

    /// The offers and parts that take the cell. One that is dominated stands between two that are there.
    fn places(&self) -> impl Iterator<Item = (usize, usize)> {
        let places = self.kind.places.iter();
        let next = self.kind.places.last().map_or(0, |place| place.offer + 1);
        let dominated = (self.offers_before > next).then_some((2 * self.offers_before, 0));
        let places = places.map(|place| (2 * place.offer + 1, place.part));
        places.chain(dominated)
    }
}

/// Units that no offer can tell apart, the dearest first, and the cells of each.
fn kinds(state: &State<'_>, choices: &Choices, alone: &[Alone]) -> (Vec<Kind>, Vec<Vec<usize>>) {
    // By the number of the item's name, or by the item where no promotion names it.
    let mut titles: Numbers<(Option<u32>, Option<&catalog::ItemId>)> = Numbers::default();
    titles.reserve(state.cells.len());
    let mut alike: Vec<Alike> = Vec::with_capacity(state.cells.len());
    for (number, cell) in state.cells.iter().enumerate() {
        let choice = choices.of(number);
        if choice.places.is_empty() {
            continue;
        }
        let next = titles.len() as u32;
        let title = match state.keys(cell).item {
            Some(name) => (Some(name), None),
            None => (None, Some(&state.line(cell).item)),
        };
        alike.push(Alike {
            kind: Kind {
                value: cell.now,
                alone: alone[number].sum(),
                count: 0,
                title: *titles.entry(title).or_insert(next),
                places: Rc::clone(&choice.places),
            },
            cell: number,
            offers_before: choice.offers_before,
        });
    }
    alike.sort_by(Alike::order);
    let mut kinds: Vec<Kind> = Vec::with_capacity(alike.len());
    let mut members: Vec<Vec<usize>> = Vec::with_capacity(alike.len());
    for Alike { kind, cell, .. } in alike {
        if kinds.last().is_none_or(|last| last.key() != kind.key()) {
            kinds.push(kind);
            members.push(Vec::new());
        }
        if let Some(cells) = members.last_mut() {
            cells.push(cell);
        }
    }
    for (kind, cells) in kinds.iter_mut().zip(&members) {
        let count: i64 = cells.iter().map(|cell| state.cells[*cell].count).sum();
        kind.count = u32::try_from(count).unwrap_or(u32::MAX);
    }
    (kinds, members)
}

/// Assigns units of kinds to sets, those of earlier cells first.
struct Members<'m> {
    cells: &'m [Vec<usize>],
    left: Vec<i64>,
}

impl<'m> Members<'m> {
    fn new(cells: &'m [Vec<usize>], state: &State<'_>) -> Members<'m> {
        let left = state.cells.iter().map(|cell| cell.count).collect();
        Members { cells, left }
    }

    /// The cell and the part of each unit of a set.
    fn take(&mut self, set: &ChosenSet) -> Vec<(usize, usize)> {
        let mut units = Vec::with_capacity(set.units.len());
        for &(kind, part) in &set.units {
            let open = self.cells[kind].iter().find(|cell| self.left[**cell] > 0);
            if let Some(&cell) = open {
                self.left[cell] -= 1;
                units.push((cell, part));
            }
        }
        units.sort_unstable();
        units
    }
}

/// Notes what a set takes off each of its units.
fn give_set(
    state: &mut State<'_>,
    (entrant, reward): (&Entrant<'_>, Reward),
    units: &[(usize, usize)],
    caps: &mut BTreeMap<usize, i64>,
    taken: &mut [Vec<(usize, i64)>],
) {
    let priced: Vec<(i64, usize)> = units
        .iter()
        .map(|&(cell, part)| (state.cells[cell].now, part))
        .collect();
    // Whether the search knew of the cap.
    let mut counted = entrant.glance.one_act && entrant.variant == Variant::Whole;
    let discount = if let What::Set { offer, .. } = &entrant.act.what {
        counted &= !matches!(*offer.shape, Shape::Different { .. });
        offer.discount(&priced)
    } else {
        let cell = &state.cells[units[0].0];
        Discount::PerUnit(vec![unit_off(state, (entrant, reward), cell, cell.now)])
    };
    let whole: i64 = match &discount {
        Discount::PerUnit(offs) => offs.iter().sum(),
        Discount::Whole(off) => *off,
    };
    let mut total = whole;
    if let Some(cap) = entrant.cap_left(state) {
        let left = caps.entry(entrant.promotion).or_insert(cap);
        total = total.min(*left);
        *left -= total;
    }
    let receives = |at: usize| match &discount {
        Discount::PerUnit(offs) => offs[at] > 0,
        Discount::Whole(_) => true,
    };
    let shares: Vec<Share> = units
        .iter()
        .enumerate()
        .map(|(at, &(cell, _))| Share {
            weight: priced[at].0,
            room: match entrant.compiled.over == Over::Set || receives(at) {
                true => state.cells[cell].room(),
                false => 0,
            },
            count: 1,
            rewarded: receives(at),
        })
        .collect();
    let parts = match (&discount, entrant.compiled.over) {
        (Discount::PerUnit(offs), Over::Reward) if total == whole => offs
            .iter()
            .zip(&shares)
            .map(|(off, share)| vec![((*off).min(share.room), 1)])
            .collect(),
        _ => apportion(total, &shares, entrant.compiled.spread),
    };
    let mut given = 0;
    for (&(cell, _), parts) in units.iter().zip(parts) {
        let off: i64 = parts.iter().map(|(off, count)| off * count).sum();
        given += off;
        taken[cell].push((entrant.promotion, off));
    }
    if given < whole {
        state.note_capped(entrant.promotion, whole - given);
        // The search counted on more; something else might have given it.
        state.proven &= entrant.glance.capped && counted;
    }
    state.note(entrant.promotion, 1);
}

/// Gives a counted or capped per-unit discount in addition to what its group has already given, to the units
/// that it takes the most off. It is taken off the price at which the group began. Returns whether every unit
/// could take the whole discount.
pub(crate) fn give_beside(state: &mut State<'_>, entrant: &Entrant<'_>) -> bool {
    let reward = reward(state, entrant);
    let mut all = true;
    let mut offs: Vec<(Reverse<i64>, usize)> = Vec::new();
    for (at, cell) in state.cells.iter().enumerate() {
        parts_for(state, cell, entrant, |_| {
            let wanted = unit_off(state, (entrant, reward), cell, cell.start);
            all &= wanted <= cell.room();
            offs.push((Reverse(wanted.min(cell.room())), at));
        });
    }
    offs.sort_unstable();
    let mut left = entrant.times_max.map_or(i64::MAX, i64::from);
    let mut cap = entrant.cap_left(state).unwrap_or(i64::MAX);
    for (Reverse(off), at) in offs {
        let count = state.cells[at].count.min(left);
        if off <= 0 || count == 0 {
            break;
        }
        let whole = count.min(cap / off);
        give_some(state, at, (entrant.promotion, off), whole);
        (left, cap) = (left - whole, cap - off * whole);
        if whole < count {
            // The last gets what is left of the cap.
            if cap > 0 {
                give_some(state, at, (entrant.promotion, cap), 1);
                state.note_capped(entrant.promotion, off - cap);
            }
            break;
        }
    }
    state.cells.sort_by_key(|cell| cell.at);
    all
}

/// Takes something off some units of a cell. The others become a cell of their own, the last one.
fn give_some(state: &mut State<'_>, at: usize, (promotion, off): (usize, i64), count: i64) {
    if count == 0 {
        return;
    }
    let cell = &mut state.cells[at];
    let mut given = cell.with_off(promotion, off, count);
    given.closed = true;
    cell.count -= count;
    match cell.count {
        0 => *cell = given,
        _ => state.cells.push(given),
    }
    state.note(promotion, count);
}

/// Splits the cells by what their units got.
fn settle(state: &mut State<'_>, alone: &[Alone], in_sets: &[i64], taken: Vec<Vec<(usize, i64)>>) {
    let gets = |(alone, in_sets): (&Alone, &i64)| *in_sets > 0 || !alone.offs().is_empty();
    if !alone.iter().zip(in_sets).any(gets) {
        return;
    }
    let cells = std::mem::take(&mut state.cells);
    state.cells.reserve(cells.len() + cells.len() / 2);
    for ((number, cell), mut taken) in cells.into_iter().enumerate().zip(taken) {
        taken.sort_unstable();
        for units in taken.chunk_by(|a, b| a == b) {
            let (promotion, off) = units[0];
            let mut part = cell.with_off(promotion, off, units.len() as i64);
            part.closed = true;
            state.cells.push(part);
        }
        let left = cell.count - in_sets[number];
        if left == 0 {
            continue;
        }
        let mut rest = cell;
        rest.count = left;
        for &(promotion, off) in alone[number].offs() {
            rest.take_off(promotion, off);
            rest.closed = true;
            state.note(promotion, left);
        }
        state.cells.push(rest);
    }
}
