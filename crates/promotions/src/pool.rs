//! Promotions that compete for units. Every unit either gets its best single discount or takes part in a set,
//! so that the total discount is as large as possible.
//!
//! A unit is a piece, or a whole weighed line, which takes part in no set. The single discount of a unit
//! is rounded half up per unit. Ties go to the promotion whose id comes first, and
//! to the line with the lower number.

mod plan;
mod variants;
mod volume;

use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::ops::Range;
use std::rc::Rc;
use std::sync::Arc;

use money::{Money, Rate, Rounding};
use smallvec::smallvec;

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
        if !self.glance.capped {
            return None;
        }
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
    let split: Vec<Entrant<'_>>;
    let mut entrants = entrants;
    if entrants.iter().any(|entrant| entrant.is_misjudged(state)) {
        split = entrants
            .iter()
            .flat_map(|entrant| entrant.by_amount(state))
            .collect();
        entrants = &split;
        state.proven &= !entrants.iter().any(|entrant| entrant.is_misjudged(state));
    }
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
    let choices = Choices::of_all(state, asked, (&offers, &owners));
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
        let (mut kinds, mut members) = kinds(state, &choices, &plan.alone, &offers);
        add_tokens(asked, &owners, &mut kinds, &mut members);
        let chosen = solver::choose(kinds, &offers, (state.search, 0), work);
        plan.proven = chosen.proven;
        plan.add(asked, &chosen.sets, &owners, members);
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
    alone: Rc<[usize]>,
    /// Where it may be in sets, in ascending order.
    places: Places,
}

/// What the units of each cell can get: the same for all that are of one class, unless prices decide.
#[derive(Clone)]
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

    fn set(&mut self, cell: usize, choice: Choice) {
        self.of_cell[cell] = self.different.len();
        self.different.push(choice);
    }

    /// `owners` says which entrants' units must be chosen among, offer by offer.
    fn of_all(
        state: &State<'_>,
        asked: &Asked<'_>,
        (offers, owners): (&[SetOffer], &[usize]),
    ) -> Choices {
        let finder = Finder::new(asked, owners);
        let by_price =
            |entrant: &Entrant<'_>| entrant.glance.by_price || entrant.variant != Variant::Whole;
        let by_price = asked.entrants.iter().any(by_price);
        let mut different = vec![Choice::default()];
        let mut of_class = vec![0; state.classes.len()];
        let (mut alone, mut places) = (Vec::new(), Vec::with_capacity(owners.len()));
        let of_cell = state.cells.iter().enumerate().map(|(number, cell)| {
            if cell.closed || cell.room() == 0 {
                return 0;
            }
            let known = &mut of_class[state.class_of(cell)];
            if *known == 0 || by_price {
                *known = different.len();
                finder.find(state, number, &mut alone, &mut places);
                leave_dominated_out(asked, &mut alone);
                different.push(Choice {
                    alone: alone.as_slice().into(),
                    places: places.as_slice().into(),
                });
            }
            *known
        });
        let of_cell = of_cell.collect();
        // The search does this as well. Where many cells are alike, it is quicker here.
        if !by_price && 2 * different.len() <= state.cells.len() {
            let mut lists = Vec::from_iter(different.iter_mut().map(|choice| &mut choice.places));
            solver::drop_dominated(&mut lists, offers);
        }
        Choices { of_cell, different }
    }
}

/// Finds the entrants that take a cell.
struct Finder<'a> {
    asked: &'a Asked<'a>,
    /// By promotion, the place of its first entrant, plus one. Entrants are in the order of promotions.
    first: Vec<u32>,
    /// By entrant, its offer.
    offer_of: Vec<Option<usize>>,
}

impl<'a> Finder<'a> {
    fn new(asked: &'a Asked<'a>, owners: &[usize]) -> Finder<'a> {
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
            first,
            offer_of,
        }
    }

    /// Lists what the units of a cell can get, see [`Choice`].
    fn find(
        &self,
        state: &State<'_>,
        number: usize,
        alone: &mut Vec<usize>,
        places: &mut Vec<Place>,
    ) {
        let (entrants, cell) = (self.asked.entrants, &state.cells[number]);
        let class = &state.classes[state.class_of(cell)];
        alone.clear();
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
            if entrant.glance.takes_all_met && entrant.variant == Variant::Whole && !class.keys.fee
            {
                if cell.is_piece || !matches!(entrant.act.what, What::Set { .. }) {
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
fn leave_dominated_out(asked: &Asked<'_>, alone: &mut Vec<usize>) {
    let (mut rate, mut amount, mut lowest) = (Rate::ZERO, 0, Reverse(i64::MAX));
    alone.retain(|at| {
        let glance = asked.entrants[*at].glance;
        if !glance.is_simple || glance.stepped {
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
        What::Set { parts, .. } if cell.is_piece => {
            let takes = |&(part, select): &(usize, &_)| entrant.takes(state, (select, part), cell);
            let parts = parts.iter().enumerate().filter(takes);
            parts.for_each(|(part, _)| tell(part));
        }
        _ => {}
    }
}

/// What a promotion's act, which gives this `reward` by the unit, takes off one unit of a cell that
/// costs `price`, alone.
#[inline]
fn unit_off(
    state: &State<'_>,
    (entrant, reward): (&Entrant<'_>, Reward),
    cell: &Cell,
    price: i64,
) -> i64 {
    if entrant.glance.is_simple && cell.is_piece {
        return reward.off(price).min(price - cell.floor).max(0);
    }
    any_unit_off(state, (entrant, reward), cell, price)
}

fn any_unit_off(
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
    let weighed = !cell.is_piece;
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
    let mut grouped: Vec<(usize, usize)> = Vec::new();
    for &at in giving {
        let (entrant, reward) = (&asked.entrants[at], asked.rewards[at]);
        if entrant.glance.is_simple && reward == Reward::Nothing {
            continue;
        }
        if !entrant.glance.is_simple
            && let Some(group) = book.combined_in(entrant.compiled)
        {
            grouped.push((group, at));
            continue;
        }
        if now.0 != entrant.promotion {
            now = (entrant.promotion, 0);
        }
        now.1 += unit_off(state, (entrant, reward), cell, cell.now);
        if now.1.min(cell.room()) > single.1 {
            single = (now.0, now.1.min(cell.room()));
        }
    }
    let mut best = match single.1 > 0 {
        true => Alone::One(single),
        false => Alone::Nothing,
    };
    grouped.sort_unstable();
    for members in grouped.chunk_by(|one, other| one.0 == other.0) {
        let (group, members) = (members[0].0, members.iter().map(|(_, at)| *at).collect());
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
            What::Unit { .. } if entrant.is_limited() => {
                let rewards: &[Reward] = match entrant.variant {
                    // The second part is a token, see `add_tokens`.
                    Variant::Off(off) => &[Reward::Amount(off), Reward::Nothing],
                    _ => &[asked.rewards[at]],
                };
                let parts = rewards
                    .iter()
                    .map(|&reward| solver::Part { units: 1, reward });
                Arc::new(Shape::Parts {
                    parts: parts.collect(),
                    whole: Reward::Nothing,
                })
            }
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

/// Units that no offer can tell apart, the dearest first, and their cells.
fn kinds(
    state: &State<'_>,
    choices: &Choices,
    alone: &[Alone],
    offers: &[SetOffer],
) -> (Vec<Kind>, Members) {
    let has_titles = offers
        .iter()
        .any(|offer| matches!(*offer.shape, Shape::Different { .. }));
    let mut titles: Numbers<&catalog::ItemId> = Numbers::default();
    let mut sorted = Vec::with_capacity(state.cells.len());
    for (number, cell) in state.cells.iter().enumerate() {
        if !choices.of(number).places.is_empty() {
            let next = titles.len() as u32;
            let title = has_titles.then(|| *titles.entry(&state.line(cell).item).or_insert(next));
            // The order decides between answers that are equally good. It must not depend on the offers, so that a
            // dominated promotion changes nothing.
            let key = (Reverse(cell.now), alone[number].sum(), title.unwrap_or(0));
            sorted.push((key, choices.of_cell[number] as u32, number as u32));
        }
    }
    sorted.sort_unstable();
    let places = |choice: u32| &choices.different[choice as usize].places;
    let mut kinds: Vec<Kind> = Vec::with_capacity(sorted.len() + 1);
    let mut members = Members {
        cells: sorted.iter().map(|(.., cell)| *cell as usize).collect(),
        of_kind: Vec::with_capacity(sorted.len() + 1),
        left: state.cells.iter().map(|cell| cell.count).collect(),
    };
    for alike in sorted.chunk_by(|a, b| a.0 == b.0 && (a.1 == b.1 || places(a.1) == places(b.1))) {
        let ((Reverse(value), alone, title), choice, _) = alike[0];
        let count: i64 = alike
            .iter()
            .map(|(.., cell)| members.left[*cell as usize])
            .sum();
        kinds.push(Kind {
            value,
            alone,
            count: u32::try_from(count).unwrap_or(u32::MAX),
            title,
            places: Rc::clone(places(choice)),
        });
        let from = members.of_kind.last().map_or(0, |cells| cells.end);
        members.of_kind.push(from..from + alike.len());
    }
    (kinds, members)
}

/// The variants of a limited discount share its limit as imaginary units, of which each of their sets takes one.
fn add_tokens(asked: &Asked<'_>, owners: &[usize], kinds: &mut Vec<Kind>, members: &mut Members) {
    let offers = owners.iter().map(|at| &asked.entrants[*at]).enumerate();
    let variants = Vec::from_iter(offers.filter(|(_, of)| matches!(of.variant, Variant::Off(_))));
    for of_act in variants.chunk_by(|(_, one), (_, other)| std::ptr::eq(one.act, other.act)) {
        let places = of_act.iter().map(|&(offer, _)| Place { offer, part: 1 });
        // A door-buster's limit can be thousands, and every token is work for the search.
        let units = kinds
            .iter()
            .map(|kind| kind.count)
            .fold(0, u32::saturating_add);
        kinds.push(Kind {
            value: 0,
            alone: 0,
            count: of_act[0]
                .1
                .times_max
                .map_or(units, |limit| limit.min(units)),
            title: 0,
            places: places.collect(),
        });
        members.of_kind.push(0..0);
    }
}

/// Assigns units of kinds to sets, those of earlier cells first.
struct Members {
    /// Kind after kind.
    cells: Vec<usize>,
    of_kind: Vec<Range<usize>>,
    /// By cell, its units that are not assigned yet.
    left: Vec<i64>,
}

impl Members {
    /// The cell and the part of each unit of a set.
    fn take(&mut self, set: &ChosenSet) -> Vec<(usize, usize)> {
        let mut units = Vec::with_capacity(set.units.len());
        for &(kind, part) in &set.units {
            let cells = &self.cells[self.of_kind[kind].clone()];
            if let Some(&cell) = cells.iter().find(|cell| self.left[**cell] > 0) {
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
            .map(|(off, share)| smallvec![((*off).min(share.room), 1)])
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
