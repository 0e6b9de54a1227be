//! Prices a basket, phase by phase.
//!
//! Base prices (contract, tier and employee prices) come first. Line promotions and multi-buys follow: first
//! the discounts that compete for units (`pool`), then the discounts on totals (`totals`). The threshold and
//! coupon phases work the same way. Manual discounts come next, and points last. Each phase sees the prices
//! left by earlier phases, unless a promotion specifies the list price.
//!
//! If `Pricing::proven` is set, the result of each phase is optimal for the customer. Phases are not
//! optimized jointly: an earlier discount is applied even if it reduces a later one. If an exclusive
//! promotion applies, it is the only promotion on the basket.

use std::collections::BTreeMap;

use itertools::Itertools;

use crate::book::{
    ActionKind, CompiledBook, CompiledPromotion, Phases, PromotionScope, action_selectors,
};
use crate::conditions::{max_applications, unmet_condition};
use crate::manual_discounts::{self, RefusedManualDiscount};
use crate::mixed_groups::{self, GroupChoice};
use crate::pool::{self, Entrant, Variant};
use crate::rewards::rewards;
use crate::solver::{SearchStrategy, WORK_MAX};
use crate::state::{Cell, LineClass, State};
use crate::totals;
use crate::{
    AppliedPromotion, Basket, DiscountedLine, Exclusivity, GroupStacking, Instant, NextCoupon,
    Points, PricedUnits, Pricing, PricingPhase, PromotionId, SelectionPolicy, Shopper,
};

/// The pricing stages, in order. The phases within a stage are optimized together.
const STAGES: [&[PricingPhase]; 4] = [
    &[PricingPhase::Base],
    &[PricingPhase::Line, PricingPhase::MultiBuy],
    &[PricingPhase::Threshold],
    &[PricingPhase::Coupon],
];

/// Whether a phase applies promotional discounts on top of base prices.
pub(crate) fn is_discount(phase: PricingPhase) -> bool {
    (PricingPhase::Line..=PricingPhase::Coupon).contains(&phase)
}

/// Returns the index of the stage that contains a phase.
pub(crate) fn stage_of(phase: PricingPhase) -> usize {
    let stage = STAGES.iter().position(|stage| stage.contains(&phase));
    stage.unwrap_or(STAGES.len())
}

/// The maximum amount of search work in one evaluation. This is twice the budget, because a step that starts
/// within the budget always runs to completion.
pub const EVALUATION_WORK_MAX: u64 = 2 * WORK_MAX;
/// The maximum number of exclusive promotions to try. Each is priced alone and compared with the result of
/// the non-exclusive promotions.
const EXCLUSIVES_MAX: usize = 64;

/// Computes the discounts for a basket. The result is optimal for the customer if `Pricing::proven` is set.
///
/// Free lines get no discount, and neither does a basket whose currency differs from the book's.
pub fn evaluate(book: &CompiledBook, basket: &Basket, customer: &Shopper, at: Instant) -> Pricing {
    evaluate_with_work(book, basket, customer, at).0
}

/// Like `evaluate`, but also returns the work done by the search. A unit of work takes about 10 ns on current
/// hardware, and the total never exceeds `EVALUATION_WORK_MAX`.
pub fn evaluate_with_work(
    book: &CompiledBook,
    basket: &Basket,
    customer: &Shopper,
    at: Instant,
) -> (Pricing, u64) {
    Evaluation {
        book,
        basket,
        customer,
        at,
    }
    .run(SearchStrategy::Best)
}

/// A greedy baseline to compare `evaluate` with. Repeatedly applies the promotion that gives the largest
/// discount on the remaining units.
///
/// The result is never better than that of `evaluate`. It is not marked `proven` if multi-buy offers are
/// involved.
pub fn evaluate_greedily(
    book: &CompiledBook,
    basket: &Basket,
    customer: &Shopper,
    at: Instant,
) -> Pricing {
    Evaluation {
        book,
        basket,
        customer,
        at,
    }
    .run(SearchStrategy::Greedy)
    .0
}

/// The inputs that determine a basket's price.
#[derive(Clone, Copy)]
pub(crate) struct Evaluation<'b> {
    pub book: &'b CompiledBook,
    pub basket: &'b Basket,
    pub customer: &'b Shopper,
    pub at: Instant,
}

impl<'b> Evaluation<'b> {
    fn run(self, search: SearchStrategy) -> (Pricing, u64) {
        let Self { book, basket, .. } = self;
        if book.currency() != Some(basket.currency) {
            return (Pricing::no_discounts(basket.currency), 0);
        }

        let mut state = State::new(book, basket, PromotionScope::Undominated);
        state.search = search;
        let candidates = self.filter_by_conditions(state.merged_candidates(book));
        let outcome = price_from_state(state, self, &candidates);
        let work = outcome.state.work.spent();
        (outcome.into_pricing(), work)
    }

    /// Keeps only the candidates whose conditions are met.
    pub fn filter_by_conditions(self, mut met: Vec<usize>) -> Vec<usize> {
        let Self {
            book,
            basket,
            customer,
            at,
        } = self;
        met.retain(|&index| {
            !(book.summary(index).conditional || basket.is_for_label)
                || unmet_condition(book.promotion(index), basket, customer, at).is_none()
        });
        met
    }

    /// Prices a basket with the given promotions. Unlike `evaluate`, this does not skip promotions that an
    /// earlier promotion always beats.
    pub fn price_with_candidates(self, candidates: &[usize]) -> Outcome<'b> {
        let start = State::new(self.book, self.basket, PromotionScope::All);
        price_from_state(start, self, candidates)
    }
}

/// Whether different promotions apply to the basket at `then` than at `now`.
pub fn changes_between(
    book: &CompiledBook,
    (basket, customer): (&Basket, &Shopper),
    (then, now): (Instant, Instant),
) -> bool {
    if then == now || book.currency() != Some(basket.currency) {
        return false;
    }

    let met = State::new(book, basket, PromotionScope::Undominated).merged_candidates(book);
    let mut conditional = met.iter().filter(|met| book.summary(**met).conditional);
    conditional.any(|met| {
        let holds = |at| unmet_condition(book.promotion(*met), basket, customer, at).is_none();
        holds(then) != holds(now)
    })
}

/// The result of running all pricing phases on a basket.
pub(crate) struct Outcome<'b> {
    pub state: State<'b>,
    book: &'b CompiledBook,
    basket: &'b Basket,
    points: Vec<Points>,
    next_coupons: Vec<NextCoupon>,
    /// The manual discounts that exceed the role's limit.
    pub refused: Vec<RefusedManualDiscount>,
    /// The exclusive promotion that displaced all others, if any.
    pub exclusive: Option<usize>,
}

fn price_from_state<'b>(
    start: State<'b>,
    input: Evaluation<'b>,
    candidates: &[usize],
) -> Outcome<'b> {
    let Evaluation {
        book,
        basket,
        customer,
        ..
    } = input;

    // The basket may be priced several times below, and all passes share one work budget.
    let mut work = start.work;
    let mut pass = |mut state: State<'b>, candidates: &[usize], choice: &GroupChoice| {
        state.work = work;
        for stage in STAGES {
            run_stage(input, &mut state, candidates, stage);
            if stage == [PricingPhase::Base] {
                state.cells.iter_mut().for_each(|cell| cell.list = cell.now);
                choice.apply(book, &mut state);
            }
        }
        work = state.work;
        state
    };

    let is_exclusive = |index: &usize| book.summary(*index).exclusive;
    let (alone, together): (Vec<_>, Vec<_>) = candidates.iter().copied().partition(is_exclusive);
    // Most baskets have no exclusive promotion, so avoid cloning the initial state for them.
    let again = (!alone.is_empty()).then(|| start.clone());
    let mut state = match mixed_groups::find(book, &together) {
        groups if groups.is_empty() => pass(start, &together, &GroupChoice::default()),
        groups => mixed_groups::choose_best(book, &groups, |choice| {
            pass(start.clone(), &together, choice)
        }),
    };

    let mut winner = None;
    if let Some(start) = again {
        let is_always =
            |index: &usize| book.promotion(*index).exclusive == Some(Exclusivity::Always);
        let alone = alone.into_iter().take(EXCLUSIVES_MAX);
        let (mut always, if_better): (Vec<usize>, Vec<usize>) = alone.partition(is_always);

        for index in if_better {
            let tried = pass(start.clone(), &[index], &GroupChoice::default());
            if tried.total_discount() > state.total_discount() {
                state = tried;
                winner = Some(index);
            }
        }

        always.sort_by_key(|index| (-book.promotion(*index).priority, *index));
        for index in always {
            let tried = pass(start.clone(), &[index], &GroupChoice::default());
            if tried.total_discount() > 0 {
                state = tried;
                winner = Some(index);
                break;
            }
        }
    }

    state.work = work;
    state.begin_round();
    let refused = manual_discounts::apply(book, &mut state, basket);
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
    Evaluation {
        book,
        basket,
        customer,
        at,
    }: Evaluation<'_>,
    state: &mut State<'_>,
    candidates: &[usize],
    stage: &[PricingPhase],
) {
    debug_assert!(candidates.is_sorted(), "candidates are sorted by promotion");

    let phases = Phases::from_phases(stage.iter().copied());
    let giving = |promotion: &&usize| book.summary(**promotion).has_action_in(phases);
    let most = candidates.iter().filter(giving).count();
    if most == 0 {
        return;
    }

    let mut totals: Vec<Entrant<'_>> = Vec::new();
    let mut units: Vec<Entrant<'_>> = Vec::with_capacity(most);
    for &promotion in candidates.iter().filter(giving) {
        let summary = book.summary(promotion);
        let compiled = book.promotion(promotion);
        let (times_max, coupons) = if summary.conditional {
            times(compiled, state, basket, customer)
        } else {
            (None, 1)
        };
        let allowance = if summary.conditional {
            compiled.allowance_left(customer, at)
        } else {
            i64::MAX
        };
        if times_max == Some(0) {
            continue;
        }

        let acts = compiled.actions.iter();
        for action in acts.filter(|action| stage.contains(&action.phase)) {
            let of_kind = match action.kind {
                ActionKind::Total { .. } if state.excluded_totals.contains(&promotion) => continue,
                ActionKind::Total { .. } => &mut totals,
                _ => &mut units,
            };
            of_kind.push(Entrant {
                promotion,
                summary,
                compiled,
                action,
                times_max,
                coupons,
                allowance,
                variant: Variant::Whole,
            });
        }
    }

    for layer in 0..=book.layers.len() {
        // Usually there is only one layer.
        let is_of_layer = |entrant: &Entrant<'_>| entrant.summary.layer as usize == layer;
        let of_layer = if units.iter().all(is_of_layer) {
            std::mem::take(&mut units)
        } else {
            units
                .extract_if(.., |entrant| is_of_layer(entrant))
                .collect()
        };
        if of_layer.is_empty() {
            continue;
        }

        // Promotions in layer 0 compete for units. Each later layer is a promotion group that is applied on top.
        state.begin_round();
        match layer {
            0 => run_shared_pool(book, state, of_layer),
            layer => run_group(book, state, of_layer, book.layers[layer - 1]),
        }
    }

    if !totals.is_empty() {
        totals::run(book, state, &totals);
    }
}

fn times(
    compiled: &CompiledPromotion,
    state: &State<'_>,
    basket: &Basket,
    customer: &Shopper,
) -> (Option<u32>, i64) {
    let coupons = compiled.presented_coupons(basket).map_or(1, i64::from);

    let cards = compiled
        .stamp_progress(state, customer)
        .map(|(stamps, full)| u32::try_from(stamps.max(0) / full).unwrap_or(u32::MAX));

    (
        max_applications(compiled, basket, customer)
            .into_iter()
            .chain(cards)
            .min(),
        coupons,
    )
}

/// Applies the promotions of the shared pool, either all at once or in order of priority.
fn run_shared_pool(book: &CompiledBook, state: &mut State<'_>, mut entrants: Vec<Entrant<'_>>) {
    if let Some(group) = group_with_limited_member(book, &entrants) {
        return run_group_with_limited_member(book, state, entrants, group);
    }
    match book.choose {
        SelectionPolicy::Best => run_level(book, state, entrants),
        SelectionPolicy::Priority => {
            entrants.sort_by_key(|entrant| -entrant.compiled.priority);
            for level in entrants.chunk_by(|a, b| a.compiled.priority == b.compiled.priority) {
                run_level(book, state, level.to_vec());
            }
        }
    }
}

/// Applies a group's per-unit promotions according to its stacking rule.
fn run_group(
    book: &CompiledBook,
    state: &mut State<'_>,
    mut entrants: Vec<Entrant<'_>>,
    within: GroupStacking,
) {
    match within {
        GroupStacking::Best => run_level(book, state, entrants),
        GroupStacking::Add => {
            let mut limited = entrants
                .extract_if(.., |entrant| entrant.is_limited())
                .collect_vec();
            retain_eligible(state, &mut limited);
            run_level(book, state, entrants);

            let mut all = true;
            for entrant in &limited {
                all &= pool::apply_on_top(state, entrant);
            }
            // The result may not be optimal with several limited promotions, because the units chosen for one
            // affect the best choice for the next.
            state.proven &= all || limited.len() == 1;
        }
        GroupStacking::Chain | GroupStacking::First => {
            // Apply the promotions one at a time, in order of priority.
            entrants.sort_by_key(Entrant::priority_key);
            for level in entrants.chunk_by(|a, b| a.promotion == b.promotion) {
                run_level(book, state, level.to_vec());
                if within == GroupStacking::Chain {
                    state.cells.iter_mut().for_each(|cell| cell.closed = false);
                }
            }
        }
    }
}

fn run_level(book: &CompiledBook, state: &mut State<'_>, mut entrants: Vec<Entrant<'_>>) {
    retain_eligible(state, &mut entrants);
    if entrants.iter().any(|entrant| entrant.summary.matched) {
        entrants = entrants
            .into_iter()
            .flat_map(|entrant| entrant.into_variants(state))
            .collect();
    }

    // Offers restricted to full-priced items run last, on the units that no other offer discounted.
    let waits = |entrant: &mut Entrant<'_>| {
        entrant.summary.depends_on_price
            && action_selectors(&entrant.action.kind).any(|select| select.full_price)
    };
    let full_price = entrants.extract_if(.., waits).collect_vec();
    pool::run(book, state, &entrants);
    if !full_price.is_empty() {
        pool::run(book, state, &full_price);
    }
}

/// Finds a group that competes with other promotions, stacks its own promotions, and includes a promotion
/// with a limit.
///
/// Such a group needs special handling, because the best units for the limited promotion depend on the
/// group's other discounts.
fn group_with_limited_member(book: &CompiledBook, entrants: &[Entrant<'_>]) -> Option<usize> {
    if book
        .competing
        .iter()
        .all(|within| *within == GroupStacking::Best)
    {
        return None;
    }

    let limited = entrants.iter().filter(|entrant| entrant.is_limited());
    let mut groups = limited.filter_map(|limited| {
        let group = limited.compiled.competing?;
        let is_other = |other: &Entrant<'_>| {
            other.compiled.competing == Some(group) && other.promotion != limited.promotion
        };
        let combines = book.competing[group] != GroupStacking::Best;
        (combines && entrants.iter().any(is_other)).then_some(group)
    });

    // Selection by priority takes precedence over a group's stacking rule.
    let decides = |group: &usize| {
        let is_own = |entrant: &Entrant<'_>| entrant.compiled.competing == Some(*group);
        book.choose == SelectionPolicy::Best || entrants.iter().all(is_own)
    };
    groups.find(decides)
}

/// Applies a group found by `group_with_limited_member`.
///
/// If no outside promotion matches the group's items, the group is applied separately. Otherwise, two
/// strategies are tried: applying the group first, and letting it compete for each unit. The better result is
/// kept, but it may not be optimal.
fn run_group_with_limited_member(
    book: &CompiledBook,
    state: &mut State<'_>,
    mut entrants: Vec<Entrant<'_>>,
    group: usize,
) {
    let all = entrants.clone();
    let of_group = |entrant: &mut Entrant<'_>| entrant.compiled.competing == Some(group);
    let own = entrants.extract_if(.., of_group).collect_vec();

    let is_shared = |class: &LineClass| {
        let meets = |some: &[Entrant<'_>]| {
            let mut promotions = some.iter().map(|entrant| entrant.promotion as u32);
            promotions.any(|promotion| class.candidates.binary_search(&promotion).is_ok())
        };
        meets(&own) && meets(&entrants)
    };
    let shared = state.classes.iter().any(is_shared);
    let competing = shared.then(|| state.clone());

    run_group(book, state, own, book.competing[group]);
    let Some(mut competing) = competing else {
        return run_shared_pool(book, state, entrants);
    };

    let close = |cell: &mut Cell| cell.closed = cell.now < cell.start;
    state.cells.iter_mut().for_each(close);
    run_level(book, state, entrants);

    competing.work = state.work;
    run_level(book, &mut competing, all);
    let work = competing.work;
    if competing.total_discount() > state.total_discount() {
        *state = competing;
    }

    state.work = work;
    state.proven = false;
}

/// Removes the promotions whose requirements are unmet or whose discount cap is used up.
fn retain_eligible(state: &State<'_>, entrants: &mut Vec<Entrant<'_>>) {
    entrants.retain(|entrant| {
        let met = !entrant.summary.has_requirements || entrant.has_met_requirements(state);
        met && entrant.cap_left(state) != Some(0)
    });
}

impl Outcome<'_> {
    /// Returns the points that a promotion awarded. Returns `Some(0)` if it only issued a coupon, and `None`
    /// if it did neither.
    pub fn points_awarded(&self, promotion: &PromotionId) -> Option<i64> {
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

    /// Returns every (promotion index, line number, discount), in ascending order.
    fn line_discounts(&self) -> Vec<(usize, u32, i64)> {
        let mut offs = Vec::with_capacity(2 * self.state.cells.len());
        for cell in &self.state.cells {
            debug_assert_eq!(
                cell.discounts.iter().map(|(_, off)| off).sum::<i64>(),
                cell.original - cell.now,
                "a unit's discounts account for its whole price reduction"
            );

            let line = self.state.line(cell).line;
            let of_cell = cell.discounts.iter();
            offs.extend(of_cell.map(|(promotion, off)| (*promotion, line, off * cell.count)));
        }

        // The cells are in line order, so a stable sort by promotion leaves almost nothing for the full sort.
        offs.sort_by_key(|(promotion, ..)| *promotion);
        offs.sort_by_key(|(promotion, line, _)| (*promotion, *line));
        offs.dedup_by(|later, earlier| {
            let same = (later.0, later.1) == (earlier.0, earlier.1);
            if same {
                earlier.2 += later.2;
            }
            same
        });

        offs
    }

    /// Returns the lines that a promotion discounted, with the number of discounted units and the discount on
    /// each line.
    pub fn discounted_lines(&self, promotion: usize) -> Vec<DiscountedLine> {
        let mut lines: BTreeMap<u32, (i64, i64)> = BTreeMap::new();
        for cell in &self.state.cells {
            if let Some(off) = cell.discount_by(promotion) {
                let sums = lines.entry(self.state.line(cell).line).or_default();
                sums.0 += cell.count;
                sums.1 += off * cell.count;
            }
        }

        let given = lines
            .into_iter()
            .map(|(line, (units, off))| DiscountedLine {
                line,
                units,
                off: self.basket.money(off),
            });
        given.collect()
    }

    /// Returns the discounts, keyed by promotion index and then by line number.
    pub fn discounts_by_promotion(&self) -> BTreeMap<usize, BTreeMap<u32, i64>> {
        let mut sums: BTreeMap<usize, BTreeMap<u32, i64>> = BTreeMap::new();
        for (promotion, line, off) in self.line_discounts() {
            sums.entry(promotion).or_default().insert(line, off);
        }
        sums
    }

    pub fn into_pricing(self) -> Pricing {
        let offs = self.line_discounts();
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

    /// Builds the result for one promotion from its line discounts.
    fn applied(&self, lines: &[(usize, u32, i64)]) -> AppliedPromotion {
        debug_assert!(
            lines.is_sorted_by(|a, b| a.1 < b.1),
            "a promotion lists each line once, in ascending order"
        );

        let index = lines[0].0;
        let usage = self.state.usage.get(&index).copied().unwrap_or_default();

        let (promotion, name, phase) = match index.checked_sub(self.book.len()) {
            None => {
                let compiled = self.book.promotion(index);
                let phase = compiled.actions.iter().map(|action| action.phase).min();
                let phase = phase.unwrap_or(PricingPhase::Line);
                (compiled.id.clone(), compiled.name.clone(), phase)
            }
            Some(number) => {
                let id = PromotionId(format!("manual-{}", number + 1));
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
            amount: self.basket.money(lines.iter().map(|(_, _, off)| off).sum()),
            per_line: lines
                .iter()
                .map(|(_, line, off)| (*line, self.basket.money(*off)))
                .collect(),
            times: usage.times,
            capped: usage.capped,
        }
    }

    /// Returns the promotions that discounted a cell and have a limit across baskets.
    fn limited_offers(&self, cell: &Cell) -> Vec<PromotionId> {
        if !self.book.has_cross_basket_limits() {
            return Vec::new();
        }

        cell.discounts
            .iter()
            .filter(|(index, _)| *index < self.book.len())
            .map(|(index, _)| self.book.promotion(*index))
            .filter(|promotion| promotion.limits.spans_baskets())
            .map(|promotion| promotion.id.clone())
            .collect()
    }

    fn units(&self) -> Vec<PricedUnits> {
        let key = |cell: &Cell| {
            let offers = self.limited_offers(cell);
            (cell.at, std::cmp::Reverse(cell.now), cell.original, offers)
        };
        let mut merged = self
            .state
            .cells
            .iter()
            .map(|cell| (key(cell), cell.count))
            .collect_vec();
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
            .map(|((at, now, listed, offers), count)| PricedUnits {
                line: self.state.lines[at].line,
                count: u32::try_from(count).unwrap_or(u32::MAX),
                list: self.basket.money(listed),
                paid: self.basket.money(now.0),
                offers,
            });
        units.collect()
    }
}
