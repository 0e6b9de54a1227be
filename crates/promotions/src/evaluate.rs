//! Pricing a basket, phase by phase.
//!
//! Base prices first (contracts, tiers, employees), then line promotions and multi-buys, which
//! compete for units (`pool`) before what comes off totals (`totals`), then the same for the
//! threshold phase and for coupons, then what the cashier takes off by hand, then points. Each
//! phase reads what the phases before it left, unless a promotion says that it reads the list.
//!
//! Within a phase the result is the best for the customer if it says `proven`. Phases are not weighed against
//! each other: an earlier discount is given even if it makes a later one smaller. A basket with an exclusive
//! promotion is priced with that one alone.

use std::collections::BTreeMap;

use money::Money;

use crate::book::{Among, Compiled, CompiledBook, Phases, What, goods};
use crate::conditions::{barrier, short, times_max};
use crate::manual_discounts::{self, RefusedByHand};
use crate::mixed_groups::{self, GroupChoice};
use crate::pool::{self, Entrant, Variant};
use crate::rewards::rewards;
use crate::solver::{Search, WORK_MAX};
use crate::state::{Cell, Class, State};
use crate::totals;
use crate::{
    AppliedPromotion, Basket, Choose, Exclusive, GivenTo, Instant, NextCoupon, Points, PricedUnits,
    Pricing, PricingPhase, PromotionId, Shopper, Within,
};

/// Phases that are decided together, in their order.
const STAGES: [&[PricingPhase]; 4] = [
    &[PricingPhase::Base],
    &[PricingPhase::Line, PricingPhase::MultiBuy],
    &[PricingPhase::Threshold],
    &[PricingPhase::Coupon],
];

/// Whether a phase takes something off what base prices have left.
pub(crate) fn is_discount(phase: PricingPhase) -> bool {
    (PricingPhase::Line..=PricingPhase::Coupon).contains(&phase)
}

/// The place of the stage that a phase is decided in.
pub(crate) fn stage_of(phase: PricingPhase) -> usize {
    let stage = STAGES.iter().position(|stage| stage.contains(&phase));
    stage.unwrap_or(STAGES.len())
}

/// The most work that one evaluation may count for its search: the budget, and as much again for a step that
/// started within it.
pub const EVALUATION_WORK_MAX: u64 = 2 * WORK_MAX;
/// The most exclusive promotions that are tried against all others together.
const EXCLUSIVES_MAX: usize = 64;

/// The discounts for a basket, the best for the customer where the answer says `proven`.
///
/// Lines that cost nothing, and baskets in another currency than the book's, get none.
pub fn evaluate(book: &CompiledBook, basket: &Basket, customer: &Shopper, at: Instant) -> Pricing {
    counted(book, (basket, customer, at), Search::Best).0
}

/// `evaluate`, and the work that its search counted: about 10 ns per unit on current hardware, and never more
/// than `EVALUATION_WORK_MAX`.
pub fn evaluate_counted(
    book: &CompiledBook,
    basket: &Basket,
    customer: &Shopper,
    at: Instant,
) -> (Pricing, u64) {
    counted(book, (basket, customer, at), Search::Best)
}

/// The baseline for `evaluate`: competing promotions are given one after the other, the largest discount on
/// what is left first. Never better than `evaluate`, and not `proven` where there are sets.
pub fn evaluate_greedily(
    book: &CompiledBook,
    basket: &Basket,
    customer: &Shopper,
    at: Instant,
) -> Pricing {
    counted(book, (basket, customer, at), Search::Greedy).0
}

fn counted(
    book: &CompiledBook,
    (basket, customer, at): (&Basket, &Shopper, Instant),
    search: Search,
) -> (Pricing, u64) {
    if book.currency() != Some(basket.currency) {
        return (Pricing::none(basket.currency), 0);
    }
    let mut state = State::new(book, basket, Among::Rivals);
    state.search = search;
    let met = book.met_by_any(state.met(), Among::Rivals);
    let candidates = unhindered(book, met, (basket, customer, at));
    let outcome = priced_from(state, book, (basket, customer, at), &candidates);
    let work = outcome.state.work.spent();
    (outcome.pricing(), work)
}

/// The candidates whose conditions are met.
pub(crate) fn unhindered(
    book: &CompiledBook,
    mut met: Vec<usize>,
    (basket, customer, at): (&Basket, &Shopper, Instant),
) -> Vec<usize> {
    met.retain(|index| {
        !book.glance(*index).conditional
            || barrier(book.promotion(*index), basket, customer, at).is_none()
    });
    met
}

/// Whether different promotions apply to a basket at two moments.
pub fn changes_between(
    book: &CompiledBook,
    (basket, customer): (&Basket, &Shopper),
    (then, now): (Instant, Instant),
) -> bool {
    if then == now || book.currency() != Some(basket.currency) {
        return false;
    }
    let state = State::new(book, basket, Among::Rivals);
    let met = book.met_by_any(state.met(), Among::Rivals);
    let mut conditional = met.iter().filter(|met| book.glance(**met).conditional);
    conditional.any(|met| {
        let holds = |at| barrier(book.promotion(*met), basket, customer, at).is_none();
        holds(then) != holds(now)
    })
}

/// A basket after all phases.
pub(crate) struct Outcome<'b> {
    pub state: State<'b>,
    book: &'b CompiledBook,
    basket: &'b Basket,
    points: Vec<Points>,
    next_coupons: Vec<NextCoupon>,
    /// The manual discounts that the role may not give.
    pub refused: Vec<RefusedByHand>,
    /// The exclusive promotion that kept all others out.
    pub exclusive: Option<usize>,
}

/// Prices a basket with some promotions of the book, whether others dominate them or not.
pub(crate) fn priced<'b>(
    book: &'b CompiledBook,
    (basket, customer, at): (&'b Basket, &Shopper, Instant),
    candidates: &[usize],
) -> Outcome<'b> {
    priced_from(
        State::new(book, basket, Among::All),
        book,
        (basket, customer, at),
        candidates,
    )
}

fn priced_from<'b>(
    start: State<'b>,
    book: &'b CompiledBook,
    (basket, customer, at): (&'b Basket, &Shopper, Instant),
    candidates: &[usize],
) -> Outcome<'b> {
    // All attempts share one budget.
    let mut work = start.work;
    let mut pass = |mut state: State<'b>, candidates: &[usize], choice: &GroupChoice| {
        state.work = work;
        for stage in STAGES {
            run_stage(book, &mut state, (basket, customer, at), candidates, stage);
            if stage == [PricingPhase::Base] {
                state.cells.iter_mut().for_each(|cell| cell.list = cell.now);
                choice.begin(book, &mut state);
            }
        }
        work = state.work;
        state
    };
    let is_exclusive = |index: &usize| book.glance(*index).exclusive;
    let (alone, together): (Vec<usize>, Vec<usize>) =
        candidates.iter().copied().partition(is_exclusive);
    // Most baskets meet no exclusive promotion, and need no second start.
    let again = (!alone.is_empty()).then(|| start.clone());
    let mut state = match mixed_groups::mixed(book, &together) {
        groups if groups.is_empty() => pass(start, &together, &GroupChoice::default()),
        groups => mixed_groups::decided(book, &groups, |choice| {
            pass(start.clone(), &together, choice)
        }),
    };
    let mut winner = None;
    if let Some(start) = again {
        let mut always: Vec<usize> = Vec::new();
        for index in alone.into_iter().take(EXCLUSIVES_MAX) {
            if book.promotion(index).exclusive == Some(Exclusive::Always) {
                always.push(index);
                continue;
            }
            let tried = pass(start.clone(), &[index], &GroupChoice::default());
            if tried.total_off() > state.total_off() {
                state = tried;
                winner = Some(index);
            }
        }
        always.sort_by_key(|index| (-book.promotion(*index).priority, *index));
        for index in always {
            let tried = pass(start.clone(), &[index], &GroupChoice::default());
            if tried.total_off() > 0 {
                state = tried;
                winner = Some(index);
                break;
            }
        }
    }
    state.work = work;
    state.begin();
    let refused = manual_discounts::take_off(book, &mut state, basket);
    let given = (winner.as_ref()).map_or(together.as_slice(), std::slice::from_ref);
    let (points, next_coupons) = rewards(book, &state, basket, customer, given);
    Outcome {
        state,
        book,
        basket,
        points,
        next_coupons,
        refused,
        exclusive: winner,
    }
}

fn run_stage(
    book: &CompiledBook,
    state: &mut State<'_>,
    (basket, customer, at): (&Basket, &Shopper, Instant),
    candidates: &[usize],
    stage: &[PricingPhase],
) {
    let phases = Phases::of(stage.iter().copied());
    let giving = |promotion: &&usize| book.glance(**promotion).gives_in(phases);
    let most = candidates.iter().filter(giving).count();
    if most == 0 {
        return;
    }
    let mut totals: Vec<Entrant<'_>> = Vec::new();
    let mut units: Vec<Entrant<'_>> = Vec::with_capacity(most);
    for &promotion in candidates.iter().filter(giving) {
        let glance = book.glance(promotion);
        let compiled = book.promotion(promotion);
        let ((times_max, coupons), allowance) = match glance.conditional {
            true => (
                times(compiled, state, basket, customer),
                compiled.allowance_left(customer, at),
            ),
            false => ((None, 1), i64::MAX),
        };
        if times_max == Some(0) {
            continue;
        }
        let acts = compiled.acts.iter();
        for act in acts.filter(|act| stage.contains(&act.phase)) {
            let of_kind = match act.what {
                What::Total { .. } if state.left_out.contains(&promotion) => continue,
                What::Total { .. } => &mut totals,
                _ => &mut units,
            };
            of_kind.push(Entrant {
                promotion,
                glance,
                compiled,
                act,
                times_max,
                coupons,
                allowance,
                variant: Variant::Whole,
            });
        }
    }
    for layer in 0..=book.layers.len() {
        // Usually there is only one layer.
        let is_of_layer = |entrant: &Entrant<'_>| entrant.glance.layer as usize == layer;
        let of_layer = match units.iter().all(is_of_layer) {
            true => std::mem::take(&mut units),
            false => units
                .extract_if(.., |entrant| is_of_layer(entrant))
                .collect(),
        };
        if !of_layer.is_empty() {
            run_layer(book, state, of_layer, layer);
        }
    }
    if !totals.is_empty() {
        totals::run(book, state, &totals);
    }
}

fn times(
    compiled: &Compiled,
    state: &State<'_>,
    basket: &Basket,
    customer: &Shopper,
) -> (Option<u32>, i64) {
    let handed = compiled
        .coupon
        .as_ref()
        .filter(|code| basket.coupons.contains_key(*code))
        .map(|code| basket.coupons_good(code));
    let coupons = match (handed, compiled.limits.basket) {
        (Some(count), Some(_)) => i64::from(count),
        _ => 1,
    };
    let cards = compiled
        .stamps(state, customer)
        .map(|(stamps, full)| u32::try_from(stamps.max(0) / full).unwrap_or(u32::MAX));
    (
        times_max(compiled, basket, customer)
            .into_iter()
            .chain(cards)
            .min(),
        coupons,
    )
}

/// Gives the per-unit promotions of a layer: the first is the shared pool, the others are groups that combine.
fn run_layer(book: &CompiledBook, state: &mut State<'_>, entrants: Vec<Entrant<'_>>, layer: usize) {
    state.begin();
    match layer {
        0 => run_everyone(book, state, entrants),
        layer => run_group(book, state, entrants, book.layers[layer - 1]),
    }
}

/// Gives the promotions of the shared pool: all together, or the highest priority first.
fn run_everyone(book: &CompiledBook, state: &mut State<'_>, entrants: Vec<Entrant<'_>>) {
    if let Some(group) = beside_limited(book, &entrants) {
        return run_beside_limited(book, state, entrants, group);
    }
    match book.choose {
        Choose::Best => run_level(book, state, entrants),
        Choose::Priority => {
            let mut levels: BTreeMap<i32, Vec<Entrant<'_>>> = BTreeMap::new();
            for entrant in entrants {
                let level = levels.entry(-entrant.compiled.priority).or_default();
                level.push(entrant);
            }
            (levels.into_values()).for_each(|level| run_level(book, state, level));
        }
    }
}

/// Gives a group's promotions by the unit, in the way that the group chooses.
fn run_group(
    book: &CompiledBook,
    state: &mut State<'_>,
    mut entrants: Vec<Entrant<'_>>,
    within: Within,
) {
    match within {
        Within::Best => run_level(book, state, entrants),
        Within::Add => {
            let limited = entrants.extract_if(.., |entrant| entrant.is_limited());
            let mut limited: Vec<Entrant<'_>> = limited.collect();
            keep_met(state, &mut limited);
            run_level(book, state, entrants);
            let mut all = true;
            for entrant in &limited {
                all &= pool::give_beside(state, entrant);
            }
            // What one leaves of a unit decides which units are best for the next.
            state.proven &= all || limited.len() == 1;
        }
        Within::Chain | Within::First => {
            // Each promotion is a level of its own.
            let mut levels: BTreeMap<(i32, usize), Vec<Entrant<'_>>> = BTreeMap::new();
            for entrant in entrants {
                let key = (-entrant.compiled.priority, entrant.promotion);
                levels.entry(key).or_default().push(entrant);
            }
            for level in levels.into_values() {
                run_level(book, state, level);
                if within == Within::Chain {
                    state.cells.iter_mut().for_each(|cell| cell.closed = false);
                }
            }
        }
    }
}

fn run_level(book: &CompiledBook, state: &mut State<'_>, mut entrants: Vec<Entrant<'_>>) {
    keep_met(state, &mut entrants);
    if entrants.iter().any(|entrant| entrant.glance.matched) {
        entrants = entrants
            .into_iter()
            .flat_map(|entrant| entrant.variants(state))
            .collect();
    }
    // Offers on full-priced goods get what the others leave.
    let waits = |entrant: &mut Entrant<'_>| {
        entrant.glance.by_price && goods(&entrant.act.what).any(|select| select.full_price)
    };
    let full_price: Vec<Entrant<'_>> = entrants.extract_if(.., waits).collect();
    pool::run(book, state, &entrants);
    if !full_price.is_empty() {
        pool::run(book, state, &full_price);
    }
}

/// A competing group that gives several promotions together, of which one is limited: which units get
/// that one is then chosen beside what the others give them.
fn beside_limited(book: &CompiledBook, entrants: &[Entrant<'_>]) -> Option<usize> {
    if book.competing.iter().all(|within| *within == Within::Best) {
        return None;
    }
    let limited = entrants.iter().filter(|entrant| entrant.is_limited());
    let mut groups = limited.filter_map(|limited| {
        let group = limited.compiled.competing?;
        let is_other = |other: &Entrant<'_>| {
            other.compiled.competing == Some(group) && other.promotion != limited.promotion
        };
        let combines = book.competing[group] != Within::Best;
        (combines && entrants.iter().any(is_other)).then_some(group)
    });
    // Where priority decides, it does so before any group chooses.
    let decides = |group: &usize| {
        let is_own = |entrant: &Entrant<'_>| entrant.compiled.competing == Some(*group);
        book.choose == Choose::Best || entrants.iter().all(is_own)
    };
    groups.find(decides)
}

/// Gives such a group apart where nothing else wants its goods. Otherwise it is given before everything else,
/// or competes with it for each unit, whatever is better; something else may be better still.
fn run_beside_limited(
    book: &CompiledBook,
    state: &mut State<'_>,
    mut entrants: Vec<Entrant<'_>>,
    group: usize,
) {
    let all = entrants.clone();
    let of_group = |entrant: &mut Entrant<'_>| entrant.compiled.competing == Some(group);
    let own: Vec<Entrant<'_>> = entrants.extract_if(.., of_group).collect();
    let is_shared = |class: &Class| {
        let meets = |some: &[Entrant<'_>]| {
            let mut promotions = some.iter().map(|entrant| entrant.promotion as u32);
            promotions.any(|promotion| class.met.binary_search(&promotion).is_ok())
        };
        meets(&own) && meets(&entrants)
    };
    let shared = state.classes.iter().any(is_shared);
    let mut competing = shared.then(|| state.clone());
    run_group(book, state, own, book.competing[group]);
    let Some(competing) = &mut competing else {
        return run_everyone(book, state, entrants);
    };
    let close = |cell: &mut Cell| cell.closed = cell.now < cell.start;
    state.cells.iter_mut().for_each(close);
    run_level(book, state, entrants);
    competing.work = state.work;
    run_level(book, competing, all);
    let work = competing.work;
    if competing.total_off() > state.total_off() {
        std::mem::swap(state, competing);
    }
    state.work = work;
    state.proven = false;
}

/// Leaves out what needs something that is not in the basket, and what took off all that it may.
fn keep_met(state: &State<'_>, entrants: &mut Vec<Entrant<'_>>) {
    entrants.retain(|entrant| {
        let met = !entrant.glance.needy
            || short(&entrant.compiled.needs, state)
                .or(short(&entrant.act.needs, state))
                .is_none();
        met && entrant.cap_left(state) != Some(0)
    });
}

impl Outcome<'_> {
    /// The points that a promotion gives; 0 where it gives a coupon instead.
    pub fn points_of(&self, promotion: &PromotionId) -> Option<i64> {
        let points = self
            .points
            .iter()
            .find(|points| points.promotion == *promotion);
        let coupon = self
            .next_coupons
            .iter()
            .any(|coupon| coupon.promotion == *promotion);
        points.map(|points| points.points).or(coupon.then_some(0))
    }

    /// Promotion by its place in the book, line by its number, and what the one took off the other;
    /// ascending.
    fn offs(&self) -> Vec<(usize, u32, i64)> {
        let mut offs: Vec<(usize, u32, i64)> = Vec::with_capacity(2 * self.state.cells.len());
        for cell in &self.state.cells {
            let line = self.state.line(cell).line;
            let of_cell = cell.offs.iter();
            offs.extend(of_cell.map(|(promotion, off)| (*promotion, line, off * cell.count)));
        }
        offs.sort_unstable();
        offs.dedup_by(|later, earlier| {
            let same = (later.0, later.1) == (earlier.0, earlier.1);
            if same {
                earlier.2 += later.2;
            }
            same
        });
        offs
    }

    /// The lines that a promotion took something off: how many of their units, and what.
    pub fn given_to(&self, promotion: usize) -> Vec<GivenTo> {
        let mut lines: BTreeMap<u32, (i64, i64)> = BTreeMap::new();
        for cell in &self.state.cells {
            let off = cell.offs.iter().find(|(known, _)| *known == promotion);
            if let Some((_, off)) = off {
                let sums = lines.entry(self.state.line(cell).line).or_default();
                sums.0 += cell.count;
                sums.1 += off * cell.count;
            }
        }
        let given = lines.into_iter().map(|(line, (units, off))| GivenTo {
            line,
            units,
            off: Money::from_minor(off, self.basket.currency),
        });
        given.collect()
    }

    /// What each promotion took off, by its place in the book and by line number.
    pub fn by_promotion(&self) -> BTreeMap<usize, BTreeMap<u32, i64>> {
        let mut sums: BTreeMap<usize, BTreeMap<u32, i64>> = BTreeMap::new();
        for (promotion, line, off) in self.offs() {
            sums.entry(promotion).or_default().insert(line, off);
        }
        sums
    }

    pub fn pricing(self) -> Pricing {
        let offs = self.offs();
        let applied = offs.chunk_by(|a, b| a.0 == b.0);
        Pricing {
            currency: self.basket.currency,
            applied: applied.map(|lines| self.applied(lines)).collect(),
            units: self.units(),
            proven: self.state.proven,
            points: self.points,
            next_coupons: self.next_coupons,
        }
    }

    /// What one promotion took off these lines.
    fn applied(&self, lines: &[(usize, u32, i64)]) -> AppliedPromotion {
        let index = lines[0].0;
        let money = |minor: i64| Money::from_minor(minor, self.basket.currency);
        let note = self.state.notes.get(&index).copied().unwrap_or_default();
        let (promotion, name, phase) = match index.checked_sub(self.book.len()) {
            None => {
                let compiled = self.book.promotion(index);
                let phase = compiled.acts.iter().map(|act| act.phase).min();
                let phase = phase.unwrap_or(PricingPhase::Line);
                (compiled.id.clone(), compiled.name.clone(), phase)
            }
            Some(number) => {
                let id = PromotionId(format!("by-hand-{}", number + 1));
                (
                    id,
                    self.basket.manual[number].reason.clone(),
                    PricingPhase::Manual,
                )
            }
        };
        AppliedPromotion {
            promotion,
            name,
            phase,
            amount: money(lines.iter().map(|(_, _, off)| off).sum()),
            per_line: lines
                .iter()
                .map(|(_, line, off)| (*line, money(*off)))
                .collect(),
            times: note.times,
            capped: note.capped,
        }
    }

    fn units(&self) -> Vec<PricedUnits> {
        let money = |minor: i64| Money::from_minor(minor, self.basket.currency);
        let key = |cell: &Cell| (cell.at, std::cmp::Reverse(cell.now), cell.listed);
        let cells = self.state.cells.iter();
        let mut merged: Vec<_> = cells.map(|cell| (key(cell), cell.count)).collect();
        merged.sort_unstable();
        merged.dedup_by(|later, earlier| {
            let same = later.0 == earlier.0;
            if same {
                earlier.1 += later.1;
            }
            same
        });
        let units = merged
            .into_iter()
            .map(|((at, now, listed), count)| PricedUnits {
                line: self.state.lines[at].line,
                count: u32::try_from(count).unwrap_or(u32::MAX),
                list: money(listed),
                paid: money(now.0),
            });
        units.collect()
    }
}
