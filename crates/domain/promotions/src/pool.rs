//! Chooses between promotions that compete for the same units. Each unit either gets its best standalone
//! discount or becomes part of a set, so that the total discount is as large as possible.
//!
//! A unit is one piece or one whole weighed line. Weighed lines are never part of a set. Standalone discounts
//! are rounded half up for each unit. Ties go to the promotion whose id comes first, and then to the line
//! with the lower number.
//!
//! In this module, an *entrant* is a promotion action that competes for units, and a *cell* is a group of
//! identical units on one line.

mod plan;
mod variants;
mod volume;

use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::ops::Range;
use std::rc::Rc;
use std::sync::Arc;

use itertools::Itertools;
use money::{Money, Rate, Rounding};
use smallvec::SmallVec;

use crate::apportion::{Share, apportion};
use crate::book::{
    Action, ActionKind, CompiledBook, CompiledPromotion, Interner, PromotionSummary,
};
use crate::cheapest::CheapestUnits;
use crate::conditions::first_deficit;
use crate::solver::{
    self, ChosenSet, Discount, Placement, Placements, Reward, SetOffer, Shape, UnitKind, WorkBudget,
};
use crate::state::{Cell, State};
use crate::{GroupStacking, PriceBasis, SpreadOver};
use plan::{Plan, PlannedSet};
pub(crate) use variants::Variant;
use volume::Pool;

/// A promotion action that competes for units, along with what remains of its limits.
#[derive(Clone, Copy)]
pub(crate) struct Entrant<'k> {
    pub promotion: usize,
    pub summary: PromotionSummary,
    pub compiled: &'k CompiledPromotion,
    pub action: &'k Action,
    pub times_max: Option<u32>,
    /// How many times a discount on a total is applied. This is the number of coupons presented if the limit
    /// is per coupon, and 1 otherwise.
    pub coupons: i64,
    /// The customer's remaining allowance, in minor units.
    pub allowance: i64,
    pub variant: Variant,
}

impl Entrant<'_> {
    /// Returns the key that sorts the highest priority first, and equal priorities by id.
    pub fn priority_key(&self) -> (i32, usize) {
        (-self.compiled.priority, self.promotion)
    }

    pub fn has_met_requirements(&self, state: &State<'_>) -> bool {
        first_deficit(&self.compiled.needs, state).is_none()
            && first_deficit(&self.action.needs, state).is_none()
    }

    /// Returns how much more discount the promotion's cap allows, in minor units, or `None` if it has no cap.
    pub fn cap_left(&self, state: &State<'_>) -> Option<i64> {
        if !self.summary.capped {
            return None;
        }

        let cap = match &self.action.kind {
            ActionKind::Total { select, tax, .. } => {
                state.to_priced_basis(self.compiled.cap?, select, *tax)
            }
            _ => self.compiled.cap?,
        };

        // A promotion with a single action cannot have given any discount yet.
        let taken = if self.summary.has_one_action {
            0
        } else {
            state.discount_by(self.promotion)
        };
        Some((cap.min(self.allowance) - taken).max(0))
    }

    /// Whether this is a per-unit discount with a limit or cap. If so, the solver must choose which units get
    /// the discount.
    pub fn is_limited(&self) -> bool {
        let limited = self.times_max.is_some() || self.summary.capped;
        limited && self.action.kind.is_unit()
    }
}

/// The discount that a unit gets if it is in no set, as (promotion, amount) pairs.
#[derive(Clone)]
enum StandaloneDiscount {
    Nothing,
    One((usize, i64)),
    Several(Vec<(usize, i64)>),
}

impl StandaloneDiscount {
    fn discounts(&self) -> &[(usize, i64)] {
        match self {
            StandaloneDiscount::Nothing => &[],
            StandaloneDiscount::One(one) => std::slice::from_ref(one),
            StandaloneDiscount::Several(discounts) => discounts,
        }
    }

    fn includes(&self, promotion: usize) -> bool {
        self.discounts()
            .iter()
            .any(|(given, _)| *given == promotion)
    }

    fn sum(&self) -> i64 {
        self.discounts().iter().map(|(_, off)| off).sum()
    }
}

/// Applies the best combination of the competing promotions to the units that are still available in this
/// round.
pub(crate) fn run(book: &CompiledBook, state: &mut State<'_>, entrants: &[Entrant<'_>]) {
    let is_mispriced = |entrant: &Entrant<'_>| entrant.is_mispriced_by_solver(state);
    let split: Vec<_>;
    let mut entrants = entrants;
    if entrants.iter().any(is_mispriced) {
        split = entrants
            .iter()
            .flat_map(|entrant| entrant.split_by_amount(state))
            .collect();
        entrants = &split;
        state.proven &= !entrants.iter().any(is_mispriced);
    }

    let cheapest = CheapestUnits::identify(state, entrants);
    let rewards = entrants.iter().map(|entrant| reward(state, entrant));
    let mut input = PoolInput {
        entrants,
        rewards: rewards.collect(),
        cheapest,
    };

    let mut work = state.work;
    let plan = best_plan(book, state, &mut input, &mut work);
    state.work = work;
    state.proven &= plan.proven;

    let mut taken = vec![Vec::new(); state.cells.len()];
    let mut caps = BTreeMap::new();
    for set in &plan.sets {
        apply_set(state, &input, set, &mut caps, &mut taken);
    }

    apply_to_cells(state, &plan.standalone, taken);
}

fn best_plan(
    book: &CompiledBook,
    state: &State<'_>,
    input: &mut PoolInput<'_>,
    work: &mut WorkBudget,
) -> Plan {
    let (mut offers, owners) = set_offers(state, input);
    let choices = Choices::for_all_cells(state, input, &offers, &owners);
    let pool = Pool {
        book,
        state,
        choices: &choices,
        owners: &owners,
    };

    let (volumes, standalone) = pool.plan_volume_discounts(input);
    // Rebuild the offers. A limited volume discount is modeled as an offer, and it may have just dropped to a
    // lower step.
    if owners.iter().any(|at| input.entrants[*at].summary.stepped) {
        offers = set_offers(state, input).0;
    }

    let mut plan = Plan {
        standalone,
        sets: Vec::new(),
        proven: true,
    };
    let before = work.spent();
    if !offers.is_empty() {
        let (kinds, members) = kinds(state, input, &choices, &plan.standalone, &offers, &owners);
        let chosen = solver::choose(kinds, &offers, state.search, 0, work);
        plan.proven = chosen.proven;
        plan.add_sets(input, &chosen.sets, &owners, members);
    }

    let spent = work.spent() - before;
    pool.enforce_min_quantities(input, &mut plan, volumes, work, spent);
    plan.enforce_shared_limits(state, input);
    plan
}

/// The promotions that compete for units, with their per-unit rewards. `cheapest` identifies the basket's
/// cheapest units, for the offers that reward them.
struct PoolInput<'a> {
    entrants: &'a [Entrant<'a>],
    rewards: Vec<Reward>,
    cheapest: CheapestUnits,
}

/// The discounts available to a group of identical units (a `Cell`).
#[derive(Clone, Default)]
struct Choice {
    /// The indexes of the `Entrant`s that discount these units outside of any set, in promotion order.
    standalone: Rc<[usize]>,
    /// The set parts that the units can fill, in ascending order.
    places: Placements,
}

/// The discounts available to each `Cell` (group of identical units). Cells that match the same promotions
/// share an entry, unless matching depends on price.
#[derive(Clone)]
struct Choices {
    /// The distinct choices. The first is empty, and is used for units that cannot be discounted in this
    /// round.
    distinct: Vec<Choice>,
    /// For each cell, its index in `distinct`.
    of_cell: Vec<usize>,
}

impl Choices {
    fn for_cell(&self, cell: usize) -> &Choice {
        &self.distinct[self.of_cell[cell]]
    }

    fn set(&mut self, cell: usize, choice: Choice) {
        self.of_cell[cell] = self.distinct.len();
        self.distinct.push(choice);
    }

    /// Lets a cell's units fill the first part of `offer`, which must come after the cell's other offers.
    fn add_offer(&mut self, cell: usize, offer: usize) {
        let Choice { standalone, places } = self.for_cell(cell).clone();
        let places = places
            .iter()
            .copied()
            .chain([Placement { offer, part: 0 }])
            .collect();
        self.set(cell, Choice { standalone, places });
    }

    /// Computes the available discounts for every group of identical units. `owners` maps each offer to its
    /// index in `input.entrants`.
    fn for_all_cells(
        state: &State<'_>,
        input: &PoolInput<'_>,
        offers: &[SetOffer],
        owners: &[usize],
    ) -> Choices {
        let finder = EntrantFinder::new(input, owners);
        let by_price = |entrant: &Entrant<'_>| {
            entrant.summary.depends_on_price || entrant.variant != Variant::Whole
        };
        let by_price = input.entrants.iter().any(by_price);

        let mut distinct = vec![Choice::default()];
        let mut of_class = vec![0; state.classes.len()];
        let mut standalone = Vec::new();
        let mut places = Vec::with_capacity(owners.len());
        let of_cell = state.cells.iter().enumerate().map(|(number, cell)| {
            if cell.closed || cell.max_discount() == 0 {
                return 0;
            }

            let known = &mut of_class[state.class_of(cell)];
            if *known == 0 || by_price {
                *known = distinct.len();
                finder.find(state, number, &mut standalone, &mut places);
                remove_dominated(input, &mut standalone);
                distinct.push(Choice {
                    standalone: standalone.as_slice().into(),
                    places: places.as_slice().into(),
                });
            }
            *known
        });
        let of_cell = of_cell.collect();

        // The solver also drops dominated offers, but doing it here is faster if many cells share a choice.
        if !by_price && 2 * distinct.len() <= state.cells.len() {
            let mut lists = Vec::from_iter(distinct.iter_mut().map(|choice| &mut choice.places));
            solver::drop_dominated(&mut lists, offers);
        }

        Choices { of_cell, distinct }
    }
}

/// Finds the competing promotions that match a group of identical units.
struct EntrantFinder<'a> {
    input: &'a PoolInput<'a>,
    /// Maps each promotion to the index of its first `Entrant` plus one, or to 0 if it has none. A
    /// promotion's `Entrant`s are contiguous.
    first: Vec<u32>,
    /// Maps each `Entrant` index to the index of its set offer, if it has one.
    offer_of: Vec<Option<usize>>,
}

impl<'a> EntrantFinder<'a> {
    fn new(input: &'a PoolInput<'a>, owners: &[usize]) -> EntrantFinder<'a> {
        let entrants = input.entrants;
        debug_assert!(
            entrants.is_sorted_by_key(|entrant| entrant.promotion),
            "entrants are sorted by promotion"
        );

        let promotions = entrants.last().map_or(0, |entrant| entrant.promotion + 1);
        let mut first = vec![0; promotions];
        for (at, entrant) in entrants.iter().enumerate().rev() {
            first[entrant.promotion] = at as u32 + 1;
        }

        let mut offer_of = vec![None; entrants.len()];
        for (offer, owner) in owners.iter().enumerate() {
            offer_of[*owner] = Some(offer);
        }

        EntrantFinder {
            input,
            first,
            offer_of,
        }
    }

    /// Collects the discounts available to `state.cells[number]`. See [`Choice`].
    fn find(
        &self,
        state: &State<'_>,
        number: usize,
        standalone: &mut Vec<usize>,
        places: &mut Vec<Placement>,
    ) {
        let entrants = self.input.entrants;
        let cell = &state.cells[number];
        let class = &state.classes[state.class_of(cell)];

        standalone.clear();
        places.clear();
        let mut add = |at: usize, part: usize| match self.offer_of[at] {
            Some(offer) => places.push(Placement { offer, part }),
            None => standalone.push(at),
        };

        for &promotion in &class.candidates {
            let promotion = promotion as usize;
            let Some(at) = (self.first.get(promotion)).and_then(|at| at.checked_sub(1)) else {
                continue;
            };
            let at = at as usize;
            let entrant = &entrants[at];
            if entrant.summary.matches_all_indexed_lines
                && entrant.variant == Variant::Whole
                && !class.keys.fee
            {
                if cell.is_piece || !entrant.action.kind.is_set() {
                    add(at, 0);
                }
                continue;
            }

            let of_promotion = entrants[at..].iter().zip(at..);
            for (entrant, at) in of_promotion.take_while(|(e, _)| e.promotion == promotion) {
                for_each_matching_part(state, cell, entrant, |part| {
                    if self.input.cheapest.allows(at, part, number) {
                        add(at, part);
                    }
                });
            }
        }
    }
}

/// Sets `most` to `own` if `own` is greater. Returns whether `most` changed.
fn raise_to<T: PartialOrd>(most: &mut T, own: T) -> bool {
    let more = own > *most;
    if more {
        *most = own;
    }
    more
}

/// Removes promotions that never give more than an earlier one. Promotions that stack are always kept.
fn remove_dominated(input: &PoolInput<'_>, standalone: &mut Vec<usize>) {
    let mut rate = Rate::ZERO;
    let mut amount = 0;
    let mut lowest = Reverse(i64::MAX);

    standalone.retain(|at| {
        let summary = input.entrants[*at].summary;
        if !summary.is_simple || summary.stepped {
            return true;
        }
        match input.rewards[*at] {
            Reward::Nothing => false,
            Reward::Percent(own) => raise_to(&mut rate, own),
            Reward::Amount(own) => raise_to(&mut amount, own),
            Reward::Price(own) => raise_to(&mut lowest, Reverse(own)),
        }
    });
}

/// Returns the per-unit reward of a promotion, given the number of matching units in the basket.
fn reward(state: &State<'_>, entrant: &Entrant<'_>) -> Reward {
    match &entrant.action.kind {
        ActionKind::Unit { select, steps } => {
            let units = match steps.as_slice() {
                [(1, _)] => 1,
                _ => state.unit_count(select),
            };
            reached_step(steps, units)
        }
        _ => Reward::Nothing,
    }
}

/// Calls `visit` with the index of each offer part that the units in `cell` can fill.
fn for_each_matching_part(
    state: &State<'_>,
    cell: &Cell,
    entrant: &Entrant<'_>,
    mut visit: impl FnMut(usize),
) {
    match &entrant.action.kind {
        ActionKind::Unit { select, .. } if entrant.matches(state, select, 0, cell) => visit(0),
        ActionKind::Prices(prices) => {
            let item = state.line_keys(cell).item;
            if item.is_some_and(|item| prices.contains_key(&item)) {
                visit(0);
            }
        }
        ActionKind::Set { parts, .. } if cell.is_piece => {
            for (part, select) in parts.iter().enumerate() {
                if entrant.matches(state, select, part, cell) {
                    visit(part);
                }
            }
        }
        _ => {}
    }
}

/// Returns the discount that `reward` gives on one unit of `cell`, given that the unit currently costs
/// `price`.
#[inline]
fn unit_discount(
    state: &State<'_>,
    entrant: &Entrant<'_>,
    reward: Reward,
    cell: &Cell,
    price: i64,
) -> i64 {
    if entrant.summary.is_simple && cell.is_piece {
        return reward.discount_on(price).min(price - cell.floor).max(0);
    }
    unit_discount_slow(state, entrant, reward, cell, price)
}

fn unit_discount_slow(
    state: &State<'_>,
    entrant: &Entrant<'_>,
    reward: Reward,
    cell: &Cell,
    price: i64,
) -> i64 {
    let line = state.line(cell);
    let reward = match &entrant.action.kind {
        ActionKind::Unit { .. } if reward == Reward::Nothing => return 0,
        ActionKind::Unit { .. } => reward,
        ActionKind::Prices(prices) => {
            let breaks = state
                .line_keys(cell)
                .item
                .and_then(|item| prices.get(&item));
            let same = |other: &&Cell| state.line_keys(other).item == state.line_keys(cell).item;
            let units = state
                .cells
                .iter()
                .filter(same)
                .map(|cell| state.pieces(cell))
                .sum();
            breaks.map_or(Reward::Nothing, |breaks| reached_step(breaks, units))
        }
        _ => Reward::Nothing,
    };

    let weighed = !cell.is_piece;
    let of_line = |per_kilogram: i64| {
        // Clamp to the price per kilogram, so that the product cannot overflow.
        let per_kilogram = per_kilogram.min(line.unit_price.minor());
        Money::from_minor(per_kilogram, line.extended.currency())
            .for_quantity(line.quantity, Rounding::HalfUp)
            .minor()
    };

    let off = match reward {
        Reward::Percent(_) if entrant.compiled.price_basis == Some(PriceBasis::List) => {
            reward.discount_on(cell.list)
        }
        Reward::Amount(off) if weighed => of_line(off),
        Reward::Price(fixed) if weighed && fixed < line.unit_price.minor() => {
            price - of_line(fixed)
        }
        Reward::Price(_) if weighed => 0,
        reward => reward.discount_on(price),
    };

    off.clamp(0, (price - cell.floor).max(0))
}

/// Returns the reward of the highest step reached.
fn reached_step(steps: &[(u32, Reward)], units: i64) -> Reward {
    let step = steps.iter().rfind(|(from, _)| i64::from(*from) <= units);
    step.map_or(Reward::Nothing, |(_, reward)| *reward)
}

/// Returns the best standalone discount for one unit in `state.cells[number]`. The discount comes either from
/// a single promotion, whose actions are added up, or from a single group of stacking promotions.
fn best_standalone(
    book: &CompiledBook,
    state: &State<'_>,
    input: &PoolInput<'_>,
    giving: &[usize],
    number: usize,
) -> StandaloneDiscount {
    let cell = &state.cells[number];

    // Track the best single promotion, preferring the first on a tie. Entrants are sorted by promotion.
    let mut single = (0, 0);
    let mut now = (0, 0);
    let mut grouped = Vec::new();
    for &at in giving {
        let entrant = &input.entrants[at];
        let reward = input.rewards[at];
        if entrant.summary.is_simple && reward == Reward::Nothing {
            continue;
        }
        if !entrant.summary.is_simple
            && let Some(group) = book.stacking_group(entrant.compiled)
        {
            grouped.push((group, at));
            continue;
        }

        if now.0 != entrant.promotion {
            now = (entrant.promotion, 0);
        }
        now.1 += unit_discount(state, entrant, reward, cell, cell.now);
        if now.1.min(cell.max_discount()) > single.1 {
            single = (now.0, now.1.min(cell.max_discount()));
        }
    }

    let mut best = if single.1 > 0 {
        StandaloneDiscount::One(single)
    } else {
        StandaloneDiscount::Nothing
    };

    grouped.sort_unstable();
    for members in grouped.chunk_by(|one, other| one.0 == other.0) {
        let group = members[0].0;
        let members = members.iter().map(|(_, at)| *at).collect();
        let within = book
            .competing
            .get(group)
            .copied()
            .unwrap_or(GroupStacking::Add);
        let standalone = combined(state, input, members, cell, within);
        if standalone.sum() > best.sum() {
            best = standalone;
        }
    }

    best
}

/// Returns the combined discount that a group's members give on one unit.
fn combined(
    state: &State<'_>,
    input: &PoolInput<'_>,
    mut members: Vec<usize>,
    cell: &Cell,
    within: GroupStacking,
) -> StandaloneDiscount {
    let entrants = input.entrants;
    members.sort_by_key(|at| entrants[*at].priority_key());

    let mut standalone = Vec::new();
    let mut left = cell.now;
    for at in members {
        let price = match within {
            GroupStacking::Add => cell.now,
            _ => left,
        };
        let off = unit_discount(state, &entrants[at], input.rewards[at], cell, price);
        let off = off.min((left - cell.floor).max(0));
        if off > 0 {
            standalone.push((entrants[at].promotion, off));
            left -= off;
            if within == GroupStacking::First {
                break;
            }
        }
    }

    StandaloneDiscount::Several(standalone)
}

/// Builds the solver's offers. Also returns each offer's index in `input.entrants`.
fn set_offers(state: &State<'_>, input: &PoolInput<'_>) -> (Vec<SetOffer>, Vec<usize>) {
    let mut offers = Vec::with_capacity(input.entrants.len());
    let mut owners = Vec::with_capacity(input.entrants.len());
    for (at, entrant) in input.entrants.iter().enumerate() {
        let shape = match &entrant.action.kind {
            ActionKind::Set { offer, .. } => Arc::clone(&offer.shape),
            // Model a limited per-unit discount as sets of one unit.
            ActionKind::Unit { .. } if entrant.is_limited() => {
                let rewards: &[Reward] = match entrant.variant {
                    // The second part consumes a dummy unit that enforces the shared limit. See `add_tokens`.
                    Variant::Discount(off) => &[Reward::Amount(off), Reward::Nothing],
                    _ => &[input.rewards[at]],
                };
                Shape::of_single_units(rewards)
            }
            _ => continue,
        };

        offers.push(SetOffer {
            shape,
            sets_min: None,
            sets_max: entrant.times_max,
            cap: entrant.cap_left(state),
        });
        owners.push(at);
    }

    (offers, owners)
}

/// Groups interchangeable units into `UnitKind`s for the solver, most expensive first. Also returns the
/// mapping back to `state.cells`.
fn kinds(
    state: &State<'_>,
    input: &PoolInput<'_>,
    choices: &Choices,
    standalone: &[StandaloneDiscount],
    offers: &[SetOffer],
    owners: &[usize],
) -> (Vec<UnitKind>, KindCells) {
    let has_titles = offers.iter().any(|offer| offer.shape.is_different());

    let mut titles: Interner<&catalog::ItemId> = Interner::default();
    let mut sorted = Vec::with_capacity(state.cells.len());
    for (number, cell) in state.cells.iter().enumerate() {
        if !choices.for_cell(number).places.is_empty() {
            let next = titles.len() as u32;
            let title = has_titles.then(|| *titles.entry(&state.line(cell).item).or_insert(next));
            // This order breaks ties between equally good solutions. It must not depend on the offers, so
            // that adding a dominated promotion changes nothing.
            let key = (
                Reverse(cell.now),
                standalone[number].sum(),
                title.unwrap_or(0),
            );
            sorted.push((key, choices.of_cell[number] as u32, number as u32));
        }
    }
    sorted.sort_unstable();

    let places = |choice: u32| &choices.distinct[choice as usize].places;
    let mut kinds = Vec::with_capacity(sorted.len() + 1);
    let mut members = KindCells {
        cells: sorted.iter().map(|(.., cell)| *cell as usize).collect(),
        of_kind: Vec::with_capacity(sorted.len() + 1),
        left: state.cells.iter().map(|cell| cell.count).collect(),
    };

    for alike in sorted.chunk_by(|a, b| a.0 == b.0 && (a.1 == b.1 || places(a.1) == places(b.1))) {
        let ((Reverse(value), standalone, title), choice, _) = alike[0];
        let count: i64 = alike
            .iter()
            .map(|(.., cell)| members.left[*cell as usize])
            .sum();
        kinds.push(UnitKind {
            value,
            standalone,
            count: u32::try_from(count).unwrap_or(u32::MAX),
            title,
            placements: Rc::clone(places(choice)),
        });

        let from = members.of_kind.last().map_or(0, |cells| cells.end);
        members.of_kind.push(from..from + alike.len());
    }

    add_tokens(input, owners, &mut kinds, &mut members);
    (kinds, members)
}

/// Adds dummy units (tokens) so that a discount that was split into several offers still has a single limit.
/// Each set formed by any of these offers consumes one token.
fn add_tokens(
    input: &PoolInput<'_>,
    owners: &[usize],
    kinds: &mut Vec<UnitKind>,
    members: &mut KindCells,
) {
    let offers = owners.iter().map(|at| &input.entrants[*at]).enumerate();
    let variants =
        Vec::from_iter(offers.filter(|(_, of)| matches!(of.variant, Variant::Discount(_))));

    for of_act in variants.chunk_by(|(_, one), (_, other)| std::ptr::eq(one.action, other.action)) {
        let places = of_act
            .iter()
            .map(|&(offer, _)| Placement { offer, part: 1 });
        // Add no more tokens than there are units. A limit can be in the thousands, and every token slows
        // down the search.
        let units = kinds
            .iter()
            .map(|kind| kind.count)
            .fold(0, u32::saturating_add);

        kinds.push(UnitKind {
            value: 0,
            standalone: 0,
            count: of_act[0]
                .1
                .times_max
                .map_or(units, |limit| limit.min(units)),
            title: 0,
            placements: places.collect(),
        });
        members.of_kind.push(0..0);
    }
}

/// Maps each of the solver's `UnitKind`s back to indexes in `State::cells`. Units are taken from earlier
/// cells first.
struct KindCells {
    /// Indexes into `State::cells`, grouped by `UnitKind`.
    cells: Vec<usize>,
    of_kind: Vec<Range<usize>>,
    /// The number of unassigned units in each cell.
    left: Vec<i64>,
}

impl KindCells {
    /// Assigns basket units to a set. Returns (index in `State::cells`, set part) for each unit.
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

/// Records a set's discount on each of its units.
fn apply_set(
    state: &mut State<'_>,
    input: &PoolInput<'_>,
    set: &PlannedSet,
    caps: &mut BTreeMap<usize, i64>,
    taken: &mut [Vec<(usize, i64)>],
) {
    let entrant = &input.entrants[set.entrant];
    let units = &set.units;
    let priced = units
        .iter()
        .map(|&(cell, part)| (state.cells[cell].now, part))
        .collect_vec();

    // Whether the solver took the cap into account.
    let mut counted = entrant.summary.has_one_action && entrant.variant == Variant::Whole;
    let discount = if let ActionKind::Set { offer, .. } = &entrant.action.kind {
        counted &= !offer.shape.is_different();
        offer.discount(&priced)
    } else {
        Discount::PerUnit(vec![set.discount(state, input)])
    };

    let whole = discount.total();
    let mut total = whole;
    if let Some(cap) = entrant.cap_left(state) {
        let left = caps.entry(entrant.promotion).or_insert(cap);
        total = total.min(*left);
        *left -= total;
    }

    let shares = set_shares(state, entrant, units, &discount);
    let parts = match (&discount, entrant.compiled.spread_over) {
        (Discount::PerUnit(discounts), SpreadOver::Reward) if total == whole => discounts
            .iter()
            .zip(&shares)
            .map(|(off, share)| SmallVec::from([((*off).min(share.headroom), 1)]))
            .collect(),
        _ => apportion(total, &shares, entrant.compiled.remainder_rule),
    };

    let mut given = 0;
    for (&(cell, _), parts) in units.iter().zip(parts) {
        let off: i64 = parts.iter().map(|(off, count)| off * count).sum();
        given += off;
        taken[cell].push((entrant.promotion, off));
    }
    debug_assert!(
        given <= total,
        "a set's units never get more than its capped discount"
    );

    if given < whole {
        state.record_capped(entrant.promotion, whole - given);
        // The solver assumed a larger discount, so another solution might be better.
        state.proven &= entrant.summary.capped && counted;
    }

    state.record_applied(entrant.promotion, 1);
}

/// Returns the weights and limits used to divide a set's discount among its units.
fn set_shares(
    state: &State<'_>,
    entrant: &Entrant<'_>,
    units: &[(usize, usize)],
    discount: &Discount,
) -> Vec<Share> {
    let receives = |at: usize| match discount {
        Discount::PerUnit(discounts) => discounts[at] > 0,
        Discount::Whole(_) => true,
    };

    units
        .iter()
        .enumerate()
        .map(|(at, &(cell, _))| Share {
            weight: state.cells[cell].now,
            headroom: if entrant.compiled.spread_over == SpreadOver::Set || receives(at) {
                state.cells[cell].max_discount()
            } else {
                0
            },
            count: 1,
            rewarded: receives(at),
        })
        .collect()
}

/// Applies a limited or capped per-unit discount on top of its group's other discounts. Picks the units on
/// which the discount is largest, based on their prices before the group was applied.
///
/// Returns `false` if a floor price prevents any matching unit from getting the full discount.
pub(crate) fn apply_on_top(state: &mut State<'_>, entrant: &Entrant<'_>) -> bool {
    let reward = reward(state, entrant);
    let mut all = true;
    let mut discounts = Vec::new();
    for (at, cell) in state.cells.iter().enumerate() {
        for_each_matching_part(state, cell, entrant, |_| {
            let wanted = unit_discount(state, entrant, reward, cell, cell.start);
            all &= wanted <= cell.max_discount();
            discounts.push((Reverse(wanted.min(cell.max_discount())), at));
        });
    }
    discounts.sort_unstable();

    let mut left = entrant.times_max.map_or(i64::MAX, i64::from);
    let mut cap = entrant.cap_left(state).unwrap_or(i64::MAX);
    for (Reverse(off), at) in discounts {
        let count = state.cells[at].count.min(left);
        if off <= 0 || count == 0 {
            break;
        }

        let whole = count.min(cap / off);
        discount_units(state, at, entrant.promotion, off, whole);
        left -= whole;
        cap -= off * whole;
        debug_assert!(
            left >= 0 && cap >= 0,
            "a promotion never exceeds its limit or its cap"
        );

        if whole < count {
            // The last unit gets the remainder of the cap.
            if cap > 0 {
                discount_units(state, at, entrant.promotion, cap, 1);
                state.record_capped(entrant.promotion, off - cap);
            }
            break;
        }
    }

    state.cells.sort_by_key(|cell| cell.at);
    all
}

/// Discounts `count` units in `state.cells[at]`. If the cell has more units than that, the discounted ones
/// are moved to a new `Cell` at the end of the list.
fn discount_units(state: &mut State<'_>, at: usize, promotion: usize, off: i64, count: i64) {
    if count == 0 {
        return;
    }
    let cell = &mut state.cells[at];
    debug_assert!(count <= cell.count, "a cell has the units to discount");

    let mut given = cell.with_discount(promotion, off, count);
    given.closed = true;
    cell.count -= count;
    match cell.count {
        0 => *cell = given,
        _ => state.cells.push(given),
    }
    state.record_applied(promotion, count);
}

/// Applies the discounts. A `Cell` holds identical units, so it is split if its units get different
/// discounts.
fn apply_to_cells(
    state: &mut State<'_>,
    standalone: &[StandaloneDiscount],
    taken: Vec<Vec<(usize, i64)>>,
) {
    if taken.iter().all(Vec::is_empty) && standalone.iter().all(|it| it.discounts().is_empty()) {
        return;
    }

    let cells = std::mem::take(&mut state.cells);
    state.cells.reserve(cells.len() + cells.len() / 2);
    for ((number, cell), mut taken) in cells.into_iter().enumerate().zip(taken) {
        taken.sort_unstable();
        for units in taken.chunk_by(|a, b| a == b) {
            let (promotion, off) = units[0];
            let mut part = cell.with_discount(promotion, off, units.len() as i64);
            part.closed = true;
            state.cells.push(part);
        }

        let left = cell.count - taken.len() as i64;
        debug_assert!(left >= 0, "every unit is in at most one set");
        if left == 0 {
            continue;
        }

        let mut rest = cell;
        rest.count = left;
        for &(promotion, off) in standalone[number].discounts() {
            rest.apply_discount(promotion, off);
            rest.closed = true;
            state.record_applied(promotion, left);
        }
        state.cells.push(rest);
    }
}
