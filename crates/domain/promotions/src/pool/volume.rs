//! Volume discounts (`steps`). A unit counts toward a volume discount's minimum quantity only if no other
//! offer takes it.
//!
//! The basket is first solved as if every unit counted. This relaxation gives an upper bound, and its result
//! is already valid for most small baskets. If a discount ends up with too few units, the *region* around it
//! (the units linked to it through shared offers) is solved again by branch and bound. Each branch either
//! lowers the discount by one step or forces it to take enough units.
//!
//! A unit that is moved to the volume discount gives up its best standalone discount. The difference between
//! the two discounts is the unit's *loss*. Moving the unassigned units with the smallest loss gives a good
//! initial solution. The search then considers only units that could improve on that solution.
//!
//! A large region is first tried in a single search that enforces all minimum quantities (`repair_jointly`).
//!
//! A volume discount is dropped before the search if another one is better on all of its items.

use std::cmp::Reverse;
use std::collections::BinaryHeap;
use std::ops::Range;

use itertools::Itertools;

use super::plan::PlannedSet;
use super::{
    Choice, Choices, Plan, PoolInput, StandaloneDiscount, best_standalone, kinds, reached_step,
    set_offers,
};
use crate::book::{ActionKind, CompiledBook};
use crate::solver::{
    self, Placement, Reward, SearchStrategy, SetOffer, Shape, UnitKind, WorkBudget, find_root,
};
use crate::state::State;

/// The maximum number of solver runs used to bring a volume discount up to its minimum quantity. If many
/// units are involved, `LARGE_SEARCHES_MAX` applies instead.
const SEARCHES_MAX: u32 = 24;
const LARGE_SEARCHES_MAX: u32 = 8;
/// Thresholds that decide how thoroughly to search when a volume discount has too few units.
///
/// The search is exhaustive if it involves at most `REGION_CELLS_MAX` groups of units, or if the first solver
/// run took at most `EASY_WORK_MAX` work. Otherwise, a single pass reconsiders only the sets that share units
/// with the discount.
const REGION_CELLS_MAX: usize = 12;
const EASY_WORK_MAX: u64 = 20_000;
/// A large search rarely improves on an initial solution that is within `1 / SMALL_GAP_DIVISOR` of the upper
/// bound. Continuing would only prove optimality, so such a search stops once the total work reaches
/// `PROOF_WORK_MAX`.
const SMALL_GAP_DIVISOR: i64 = 1_000;
const PROOF_WORK_MAX: u64 = 30_000;
/// The maximum number of units that the solver picks individually to reach a step.
const PICKED_MAX: i64 = 100;

/// A volume discount and its current step.
#[derive(Clone)]
pub(super) struct VolumeDiscount<'a> {
    entrant: usize,
    promotion: usize,
    /// The steps that are still possible; the last is the current one.
    steps: &'a [(u32, Reward)],
    cells: Vec<usize>,
    /// The units that could improve on the initial solution, as (discount lost per unit, index in
    /// `State::cells`), smallest loss first.
    candidate_cells: Vec<(i64, usize)>,
    /// Whether the discount has no limit and does not stack with any other.
    plain: bool,
    claim: Claim,
}

/// The constraint that forces a volume discount to get enough units for its current step.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Claim {
    None,
    /// No other offer may take any of the discount's units.
    All,
    /// The solver picks the required number of units. Each picked unit earns an artificial bonus, so that the
    /// solver prefers to pick it.
    Enough,
}

impl VolumeDiscount<'_> {
    fn needed(&self) -> i64 {
        self.steps.last().map_or(0, |(units, _)| i64::from(*units))
    }

    fn reward(&self) -> Reward {
        reached_step(self.steps, i64::MAX)
    }

    fn step_down(&mut self) {
        self.steps = &self.steps[..self.steps.len() - 1];
    }

    fn units(&self, state: &State<'_>) -> i64 {
        self.cells
            .iter()
            .map(|cell| state.pieces(&state.cells[*cell]))
            .sum()
    }

    /// Whether the solver can pick the discount's units individually.
    fn can_pick_units(&self) -> bool {
        self.plain && self.needed() <= PICKED_MAX
    }

    /// Returns the smallest total discount that units must give up for this volume discount to reach its
    /// minimum quantity. Returns `None` if there are too few candidate units.
    fn min_loss(&self, state: &State<'_>) -> Option<i64> {
        debug_assert!(
            self.candidate_cells.is_sorted(),
            "candidates are sorted by loss"
        );

        let mut missing = self.needed();
        let mut sum = 0;
        for (loss, cell) in &self.candidate_cells {
            let taken = missing.min(state.cells[*cell].count);
            missing -= taken;
            sum += loss * taken;
        }
        (missing == 0).then_some(sum)
    }
}

/// The data that does not change while a pool is solved.
pub(super) struct Pool<'a> {
    pub book: &'a CompiledBook,
    pub state: &'a State<'a>,
    pub choices: &'a Choices,
    /// Maps each offer to its index in `PoolInput::entrants`.
    pub owners: &'a [usize],
}

impl Pool<'_> {
    /// Finds the volume discounts. Each one starts at the highest step that can save the customer money. Also
    /// returns the resulting standalone discount for each entry in `State::cells`.
    pub fn plan_volume_discounts<'a>(
        &self,
        input: &mut PoolInput<'a>,
    ) -> (Vec<VolumeDiscount<'a>>, Vec<StandaloneDiscount>) {
        let mut volumes = self.find_volumes(input);
        for volume in &volumes {
            input.rewards[volume.entrant] = Reward::Nothing;
        }

        let cells = 0..self.state.cells.len();
        let mut standalone =
            Vec::from_iter(cells.map(|cell| self.standalone_discount(input, self.choices, cell)));
        for volume in &mut volumes {
            while volume.needed() > 1 && !self.can_pay_off(input, &standalone, volume) {
                volume.step_down();
            }
        }

        // Iterate in reverse, so that the earlier of two equal discounts is kept.
        for at in (0..volumes.len()).rev() {
            while (0..volumes.len())
                .any(|other| other != at && self.dominates(input, &volumes[other], &volumes[at]))
            {
                volumes[at].step_down();
            }
        }
        set_rewards(input, &volumes);

        let mut may_change = vec![false; standalone.len()];
        for volume in volumes.iter().filter(|volume| volume.needed() > 0) {
            for &cell in &volume.cells {
                let off = self.discount_for(input, volume, cell);
                let so_far = standalone[cell].sum();
                if !volume.plain || off == so_far {
                    may_change[cell] = true;
                } else if off > so_far {
                    standalone[cell] = StandaloneDiscount::One((volume.promotion, off));
                }
            }
        }
        for cell in (0..standalone.len()).filter(|cell| may_change[*cell]) {
            standalone[cell] = self.standalone_discount(input, self.choices, cell);
        }

        volumes.retain(|volume| volume.needed() > 1);
        (volumes, standalone)
    }

    /// Returns the volume discounts that would reach their minimum quantity if every matching unit counted.
    fn find_volumes<'a>(&self, input: &PoolInput<'a>) -> Vec<VolumeDiscount<'a>> {
        let mut volumes = Vec::new();
        let mut selects = Vec::new();
        let mut place_of = vec![None; input.entrants.len()];
        for (at, entrant) in input.entrants.iter().enumerate() {
            if entrant.summary.stepped
                && input.rewards[at] != Reward::Nothing
                && let ActionKind::Unit { select, steps } = &entrant.action.kind
            {
                place_of[at] = Some(volumes.len());
                selects.push((entrant, select));
                volumes.push(VolumeDiscount {
                    entrant: at,
                    promotion: entrant.promotion,
                    steps,
                    cells: Vec::new(),
                    candidate_cells: Vec::new(),
                    plain: entrant.summary.has_one_action
                        && !entrant.is_limited()
                        && self.book.stacking_group(entrant.compiled).is_none(),
                    claim: Claim::None,
                });
            }
        }

        let has_limited = selects.iter().any(|(entrant, _)| entrant.is_limited());
        let open = self.state.cells.iter().enumerate();
        for (number, cell) in open.filter(|(_, cell)| !cell.closed && !selects.is_empty()) {
            let Choice {
                standalone, places, ..
            } = self.choices.for_cell(number);
            let limited: &[Placement] = if has_limited { places } else { &[] };
            let limited = limited.iter().map(|place| &self.owners[place.offer]);
            for at in standalone
                .iter()
                .chain(limited)
                .filter_map(|at| place_of[*at])
            {
                volumes[at].cells.push(number);
            }

            // A unit at its floor price gets no discount but still counts toward the step.
            if cell.max_discount() == 0 {
                for (volume, (entrant, select)) in volumes.iter_mut().zip(&selects) {
                    if entrant.matches(self.state, select, 0, cell) {
                        volume.cells.push(number);
                    }
                }
            }
        }

        volumes
    }

    /// Whether there is a selection of units that reaches the minimum quantity and is better off with the
    /// volume discount than with standalone discounts.
    fn can_pay_off(
        &self,
        input: &PoolInput<'_>,
        standalone: &[StandaloneDiscount],
        volume: &VolumeDiscount<'_>,
    ) -> bool {
        let mut missing = volume.needed();
        if volume.units(self.state) < missing {
            return false;
        }

        let mut sum = 0;
        let mut losses = Vec::with_capacity(volume.cells.len());
        for &cell in &volume.cells {
            let gain = self.discount_for(input, volume, cell) - standalone[cell].sum();
            let count = self.state.cells[cell].count;
            if gain >= 0 {
                let pieces = self.state.pieces(&self.state.cells[cell]);
                sum += gain * count;
                missing -= pieces;
            } else {
                losses.push(Reverse((-gain, count)))
            }
        }

        if missing <= 0 || !volume.plain {
            return true;
        }

        let mut losses = BinaryHeap::from(losses);
        while missing > 0
            && let Some(Reverse((loss, count))) = losses.pop()
        {
            sum -= loss * missing.min(count);
            missing -= count;
        }
        sum >= 0
    }

    /// Whether `volume` can always take over all of the units in `other` and give each at least the same
    /// discount.
    fn dominates(
        &self,
        input: &PoolInput<'_>,
        volume: &VolumeDiscount<'_>,
        other: &VolumeDiscount<'_>,
    ) -> bool {
        let off = |of, cell| self.discount_for(input, of, cell);
        let gives_as_much = |&cell: &usize| {
            volume.cells.binary_search(&cell).is_ok() && off(volume, cell) >= off(other, cell)
        };

        volume.plain
            && other.plain
            && (2..=other.needed()).contains(&volume.needed())
            && other.cells.iter().all(gives_as_much)
    }

    fn discount_for(&self, input: &PoolInput<'_>, volume: &VolumeDiscount<'_>, cell: usize) -> i64 {
        let cell = &self.state.cells[cell];
        input.entrants[volume.entrant].discount_for(self.state, volume.reward(), cell)
    }

    pub fn standalone_discount(
        &self,
        input: &PoolInput<'_>,
        choices: &Choices,
        cell: usize,
    ) -> StandaloneDiscount {
        best_standalone(
            self.book,
            self.state,
            input,
            &choices.for_cell(cell).standalone,
            cell,
        )
    }

    /// Returns how many more units the discount needs to reach its step, or 0 if the plan does not use it.
    fn missing_units(&self, plan: &Plan, unassigned: &[i64], volume: &VolumeDiscount<'_>) -> i64 {
        let own_sets = plan.sets.iter().filter(|set| set.entrant == volume.entrant);
        let mut units = own_sets.count() as i64;
        let mut given = units > 0;
        for &cell in &volume.cells {
            let offs = plan.standalone[cell].discounts();
            let own = plan.standalone[cell].includes(volume.promotion);
            given |= own && unassigned[cell] > 0;
            if own || offs.is_empty() {
                units += unassigned[cell] * self.state.pieces_per_unit(&self.state.cells[cell]);
            }
        }

        if given {
            (volume.needed() - units).max(0)
        } else {
            0
        }
    }

    fn first_infeasible(&self, plan: &Plan, volumes: &[VolumeDiscount<'_>]) -> Option<usize> {
        if volumes.is_empty() {
            return None;
        }

        let unassigned = plan.unassigned_counts(self.state);
        volumes
            .iter()
            .position(|volume| self.missing_units(plan, &unassigned, volume) > 0)
    }

    /// Selects the volume discount to branch on, among those with too few units.
    ///
    /// A discount that is still short after being forced to take units comes first. Otherwise, the discount
    /// that contributes most to the plan is chosen, because deciding it early prunes the most.
    fn select_branch(
        &self,
        input: &PoolInput<'_>,
        plan: &Plan,
        volumes: &[VolumeDiscount<'_>],
    ) -> Option<usize> {
        let unassigned = plan.unassigned_counts(self.state);
        let loss = |volume: &VolumeDiscount<'_>, cell: usize| {
            let mut others = self.choices.for_cell(cell).standalone.to_vec();
            others.retain(|at| *at != volume.entrant);
            let without = best_standalone(self.book, self.state, input, &others, cell);
            (plan.standalone[cell].sum() - without.sum()) * unassigned[cell]
        };

        let short = volumes
            .iter()
            .enumerate()
            .filter(|(_, volume)| self.missing_units(plan, &unassigned, volume) > 0);
        let costliest = short.min_by_key(|(_, volume)| {
            let is_given = |cell: &&usize| {
                unassigned[**cell] > 0 && plan.standalone[**cell].includes(volume.promotion)
            };
            let given = volume.cells.iter().filter(is_given);
            let loss: i64 = given.map(|cell| loss(volume, *cell)).sum();
            (volume.claim == Claim::None, Reverse(loss))
        });

        costliest.map(|(at, _)| at)
    }

    /// Computes how much discount each matching unit would lose by switching from its standalone discount to
    /// `volume`. Returns (loss, cell index) for the losses under `below`, smallest first.
    fn losses(
        &self,
        input: &PoolInput<'_>,
        plan: &Plan,
        volume: &VolumeDiscount<'_>,
        below: i64,
    ) -> Vec<(i64, usize)> {
        let own = |cell| self.discount_for(input, volume, cell);
        let mut losses = Vec::from_iter(
            volume
                .cells
                .iter()
                .map(|&cell| (plan.standalone[cell].sum() - own(cell), cell)),
        );

        losses.retain(|(loss, _)| *loss < below);
        losses.sort_unstable();
        losses
    }

    /// Returns a plan that gives `volume` its missing units, using the unassigned units that lose the least
    /// by switching. Returns `None` if there are too few.
    fn fill_step(
        &self,
        input: &PoolInput<'_>,
        plan: &Plan,
        volume: &VolumeDiscount<'_>,
    ) -> Option<Plan> {
        let unassigned = plan.unassigned_counts(self.state);
        let mut missing = self.missing_units(plan, &unassigned, volume);
        let mut plan = plan.clone();

        for (_, cell) in self.losses(input, &plan, volume, i64::MAX) {
            let standalone = &plan.standalone[cell];
            if !standalone.includes(volume.promotion)
                && !standalone.discounts().is_empty()
                && self.state.cells[cell].is_piece
            {
                let set = PlannedSet {
                    entrant: volume.entrant,
                    units: vec![(cell, 0)],
                };
                plan.sets.extend(std::iter::repeat_n(
                    set,
                    missing.min(unassigned[cell]) as usize,
                ));
                missing -= missing.min(unassigned[cell]);
            }
            if missing == 0 {
                return Some(plan);
            }
        }

        None
    }

    /// Repairs a plan until every volume discount in it has enough units. `spent` is the work that it took to
    /// compute the plan.
    pub fn enforce_min_quantities(
        &self,
        input: &mut PoolInput<'_>,
        plan: &mut Plan,
        mut volumes: Vec<VolumeDiscount<'_>>,
        work: &mut WorkBudget,
        spent: u64,
    ) {
        let count = volumes.len();
        while let Some(short) = self.first_infeasible(plan, &volumes) {
            let mut region = self.region(input, plan, &volumes, short, |_| true);
            let cells = region.iter().filter(|inside| **inside).count();
            // A joint repair replaces the whole plan, so it would undo earlier repairs.
            if cells > REGION_CELLS_MAX
                && volumes.len() == count
                && self.repair_jointly(input, plan, &volumes, work)
            {
                return;
            }

            let whole = cells <= REGION_CELLS_MAX || plan.proven && spent <= EASY_WORK_MAX;
            if !whole {
                let limited = |entrant: &super::Entrant<'_>| {
                    entrant.times_max.is_some() || entrant.summary.capped
                };
                region = self.region(input, plan, &volumes, short, limited);
            }

            let mut inside = volumes
                .extract_if(.., |volume| region[volume.cells[0]])
                .collect_vec();
            let bound = plan.total_discount(self.state, input);
            let best = self.initial_solution(input, plan.clone(), inside.clone());
            for volume in &mut inside {
                let below = if volume.can_pick_units() {
                    bound - best.value
                } else {
                    i64::MAX
                };
                volume.candidate_cells = self.losses(input, plan, volume, below);
            }

            let is_close = bound - best.value <= bound / SMALL_GAP_DIVISOR;
            let (searches_left, work_max) = match (whole, is_close) {
                _ if cells <= REGION_CELLS_MAX => (SEARCHES_MAX, u64::MAX),
                (true, false) => (LARGE_SEARCHES_MAX, u64::MAX),
                (true, true) => (LARGE_SEARCHES_MAX, PROOF_WORK_MAX - spent),
                (false, false) => (1, u64::MAX),
                (false, true) => (0, 0),
            };

            let mut repair = BranchAndBound {
                pool: self,
                region,
                bound,
                best,
                work: work.sub_budget(work_max),
                searches_left,
                exact: whole,
            };
            if self.state.search == SearchStrategy::Best {
                repair.branch(input, plan.clone(), inside);
            } else {
                repair.exact = false;
            }

            work.spend(repair.work.spent());
            let proven = plan.proven && (repair.exact || repair.best.value >= bound);
            set_rewards(input, &repair.best.volumes);
            *plan = Plan {
                proven,
                ..repair.best.plan
            };
        }
    }

    /// Repairs all volume discounts in one search, in which each is an offer with a minimum number of units.
    /// Changes nothing and returns `false` if they cannot be modeled that way, or if the search neither finishes
    /// nor finds a better plan.
    fn repair_jointly(
        &self,
        input: &mut PoolInput<'_>,
        plan: &mut Plan,
        volumes: &[VolumeDiscount<'_>],
        work: &mut WorkBudget,
    ) -> bool {
        let is_modeled = |volume: &VolumeDiscount<'_>| {
            let is_exact = |&at: &usize| {
                let cell = &self.state.cells[at];
                let reward = volume.reward();
                let off = self.discount_for(input, volume, at);
                cell.is_piece && off > 0 && off == reward.discount_on(cell.now)
            };
            volume.plain && volume.steps.len() == 1 && volume.cells.iter().all(is_exact)
        };

        if self.state.search != SearchStrategy::Best
            || !plan.proven
            || !volumes.iter().all(is_modeled)
        {
            return false;
        }

        let bound = plan.total_discount(self.state, input);
        let initial = self.initial_solution(input, plan.clone(), volumes.to_vec());
        let mut proven = true;
        if initial.value < bound {
            let found = self.solve_jointly(input, plan, volumes, initial.value..bound, work);
            if found.total_discount(self.state, input) > initial.value {
                *plan = found;
                return true;
            }
            proven = found.proven;
        }

        if proven {
            set_rewards(input, &initial.volumes);
            *plan = initial.plan;
        }
        proven
    }

    /// Searches for a plan whose discount exceeds `gap.start`. `gap.end` is the discount of the `relaxed` plan.
    fn solve_jointly(
        &self,
        input: &mut PoolInput<'_>,
        relaxed: &Plan,
        volumes: &[VolumeDiscount<'_>],
        gap: Range<i64>,
        work: &mut WorkBudget,
    ) -> Plan {
        let mut plan = relaxed.clone();
        plan.sets.clear();
        for volume in volumes {
            input.rewards[volume.entrant] = Reward::Nothing;
        }

        let mut choices = self.choices.clone();
        let (mut offers, mut owners) = set_offers(self.state, input);
        for volume in volumes {
            for (_, cell) in self.losses(input, relaxed, volume, gap.end - gap.start) {
                plan.standalone[cell] = self.standalone_discount(input, self.choices, cell);
                choices.add_offer(cell, offers.len());
            }

            offers.push(SetOffer {
                shape: Shape::of_single_units(&[volume.reward()]),
                sets_min: Some(volume.needed() as u32),
                sets_max: None,
                cap: None,
            });
            owners.push(volume.entrant);
        }
        set_rewards(input, volumes);

        let (kinds, members) = kinds(
            self.state,
            input,
            &choices,
            &plan.standalone,
            &offers,
            &owners,
        );
        let cutoff = gap.start - plan.total_discount(self.state, input);
        let chosen = solver::choose(kinds, &offers, SearchStrategy::Best, cutoff, work);
        plan.proven = chosen.proven;
        plan.add_sets(input, &chosen.sets, &owners, members);

        plan
    }

    /// Finds a feasible solution without searching. Each discount with too few units either drops a step or
    /// takes more units, whichever is better.
    fn initial_solution<'v>(
        &self,
        input: &mut PoolInput<'_>,
        mut plan: Plan,
        mut volumes: Vec<VolumeDiscount<'v>>,
    ) -> Solution<'v> {
        while let Some(short) = self.first_infeasible(&plan, &volumes) {
            let volume = &mut volumes[short];
            let is_tried = volume.can_pick_units() && self.state.search == SearchStrategy::Best;
            let filled = if is_tried {
                self.fill_step(input, &plan, volume)
            } else {
                None
            };
            let filled =
                filled.map(|plan| (plan.total_discount(self.state, input), plan, volume.steps));

            volume.step_down();
            input.rewards[volume.entrant] = volume.reward();
            plan.sets.retain(|set| set.entrant != volume.entrant);
            for &cell in &volume.cells {
                if !volume.plain || plan.standalone[cell].includes(volume.promotion) {
                    plan.standalone[cell] = self.standalone_discount(input, self.choices, cell);
                }
            }

            if let Some((value, better, steps)) = filled
                && value > plan.total_discount(self.state, input)
            {
                plan = better;
                volume.steps = steps;
                input.rewards[volume.entrant] = volume.reward();
            }
        }

        Solution {
            value: plan.total_discount(self.state, input),
            plan,
            volumes,
        }
    }

    /// Returns, for each entry in `State::cells`, whether it is connected to `volumes[start]`. Cells are
    /// connected by chosen sets, by volume discounts, and by the offers for which `links` returns true.
    fn region(
        &self,
        input: &PoolInput<'_>,
        plan: &Plan,
        volumes: &[VolumeDiscount<'_>],
        start: usize,
        links: impl Fn(&super::Entrant<'_>) -> bool,
    ) -> Vec<bool> {
        let cells = 0..self.state.cells.len();
        let mut parents = cells.clone().collect_vec();
        let mut join = |a, b| {
            let a = find_root(&mut parents, a);
            parents[a] = find_root(&mut parents, b);
        };

        let mut first = vec![None; self.owners.len()];
        let mut linked = vec![None; self.choices.distinct.len()];
        for (cell, &choice) in self.choices.of_cell.iter().enumerate() {
            if let Some(alike) = linked[choice] {
                join(cell, alike);
                continue;
            }
            for place in self.choices.for_cell(cell).places.iter() {
                if links(&input.entrants[self.owners[place.offer]]) {
                    join(cell, *first[place.offer].get_or_insert(cell));
                    linked[choice] = Some(cell);
                }
            }
        }

        for set in &plan.sets {
            set.units
                .iter()
                .for_each(|(cell, _)| join(*cell, set.units[0].0));
        }
        for volume in volumes {
            volume
                .cells
                .iter()
                .for_each(|cell| join(*cell, volume.cells[0]));
        }

        let start = find_root(&mut parents, volumes[start].cells[0]);
        cells
            .map(|cell| find_root(&mut parents, cell) == start)
            .collect()
    }
}

fn set_rewards(input: &mut PoolInput<'_>, volumes: &[VolumeDiscount<'_>]) {
    for volume in volumes {
        input.rewards[volume.entrant] = volume.reward();
    }
}

/// A feasible plan, in which every volume discount being repaired has enough units.
struct Solution<'v> {
    value: i64,
    plan: Plan,
    volumes: Vec<VolumeDiscount<'v>>,
}

/// A branch-and-bound search over the units that are connected to one volume discount.
struct BranchAndBound<'a, 'v> {
    pool: &'a Pool<'a>,
    /// Whether each entry of `State::cells` is part of this search.
    region: Vec<bool>,
    /// The upper bound: the value of the relaxed plan in which every unit counts.
    bound: i64,
    best: Solution<'v>,
    work: WorkBudget,
    searches_left: u32,
    exact: bool,
}

impl<'v> BranchAndBound<'_, 'v> {
    fn branch(&mut self, input: &mut PoolInput<'_>, plan: Plan, volumes: Vec<VolumeDiscount<'v>>) {
        set_rewards(input, &volumes);
        let value = plan.total_discount(self.pool.state, input);
        if value <= self.best.value {
            return;
        }

        let Some(short) = self.pool.select_branch(input, &plan, &volumes) else {
            self.best = Solution {
                value,
                plan,
                volumes,
            };
            return;
        };

        // The discount was already forced to take units and still has too few, so this branch has no better
        // plan.
        if volumes[short].claim != Claim::None {
            return;
        }

        // Try a quick repair. Skip it if the value equals the bound, because the plan is then usually the
        // initial one, which has already been repaired.
        if value < self.bound {
            let repaired = self
                .pool
                .initial_solution(input, plan.clone(), volumes.clone());
            if repaired.value > self.best.value {
                self.best = repaired;
            }
            set_rewards(input, &volumes);
        }

        let mut claimed = volumes.clone();
        let mut lower = volumes;
        let volume = &claimed[short];
        let least = volume.min_loss(self.pool.state);
        let can_gain = !volume.can_pick_units()
            || least.is_some_and(|loss| self.bound - loss > self.best.value);
        if can_gain {
            claimed[short].claim = self.claim(input, &claimed[short]);
        }
        lower[short].step_down();

        for volumes in can_gain.then_some(claimed).into_iter().chain([lower]) {
            if value <= self.best.value {
                return;
            }
            if self.searches_left == 0 || self.work.remaining() == 0 {
                self.exact = false;
                return;
            }

            self.searches_left -= 1;
            set_rewards(input, &volumes);
            let next = self.solve(input, plan.clone(), &volumes);
            self.branch(input, next, volumes);
        }
    }

    fn claim(&mut self, input: &PoolInput<'_>, volume: &VolumeDiscount<'_>) -> Claim {
        let state = self.pool.state;
        let reward = volume.reward();
        if volume.needed() == volume.units(state) {
            return Claim::All;
        }
        if !volume.can_pick_units() {
            self.exact = false;
            return Claim::All;
        }

        // The solver ignores weights and floor prices, so the result is exact only if they do not affect the
        // discount.
        self.exact &= volume.candidate_cells.iter().all(|&(_, cell)| {
            self.pool.discount_for(input, volume, cell) == reward.discount_on(state.cells[cell].now)
        });
        Claim::Enough
    }

    /// Returns the discounts available to the units being searched, after applying each volume discount's
    /// `Claim`. Offers for `Claim::Enough` are numbered after all others.
    fn choices(&self, input: &PoolInput<'_>, volumes: &[VolumeDiscount<'_>]) -> Choices {
        let pool = self.pool;
        let mut choices = pool.choices.clone();
        for (of_cell, inside) in choices.of_cell.iter_mut().zip(&self.region) {
            if !*inside {
                *of_cell = 0;
            }
        }

        let with = |claim| volumes.iter().filter(move |volume| volume.claim == claim);
        for (volume, offer) in with(Claim::Enough).zip(pool.owners.len()..) {
            for &(_, cell) in &volume.candidate_cells {
                choices.add_offer(cell, offer);
            }
        }

        for volume in with(Claim::All) {
            let side = |at: usize| {
                let entrant = &input.entrants[at];
                pool.book
                    .stacking_group(entrant.compiled)
                    .ok_or(entrant.promotion)
            };
            let stacks_with = |at: &usize| side(*at) == side(volume.entrant);
            let is_own = |place: &Placement| pool.owners.get(place.offer) == Some(&volume.entrant);

            for &cell in &volume.cells {
                let Choice { standalone, places } = pool.choices.for_cell(cell);
                let standalone = standalone.iter().copied().filter(stacks_with).collect();
                let places = places.iter().copied().filter(is_own).collect();
                choices.set(cell, Choice { standalone, places });
            }
        }

        choices
    }

    /// Runs the solver again on the units being searched, and keeps the rest of the plan.
    fn solve(
        &mut self,
        input: &PoolInput<'_>,
        mut plan: Plan,
        volumes: &[VolumeDiscount<'_>],
    ) -> Plan {
        let state = self.pool.state;
        let choices = self.choices(input, volumes);

        // Dropping to a lower step can only reduce a volume discount, so only the units that currently get it
        // need to be recomputed.
        for volume in volumes {
            for &cell in volume.cells.iter().filter(|cell| self.region[**cell]) {
                if volume.claim == Claim::All
                    || !volume.plain
                    || plan.standalone[cell].includes(volume.promotion)
                {
                    plan.standalone[cell] = self.pool.standalone_discount(input, &choices, cell);
                }
            }
        }

        let (mut offers, mut owners) = set_offers(state, input);
        let (mut kinds, mut members) =
            kinds(state, input, &choices, &plan.standalone, &offers, &owners);

        // To make the solver pick enough units, pair each picked unit with a free dummy unit that earns a
        // bonus. The bonus exceeds any discount that a better plan could give up.
        let bonus = (self.bound - self.best.value).max(0) + 1;
        let mut bonuses = 0;
        for volume in volumes.iter().filter(|v| v.claim == Claim::Enough) {
            let at = kinds.partition_point(|kind| kind.value > bonus);
            let title = kinds.iter().map(|kind| kind.title + 1).max().unwrap_or(0);
            let placements = [Placement {
                offer: offers.len(),
                part: 1,
            }]
            .into();
            let dummy = UnitKind {
                value: bonus,
                standalone: 0,
                count: volume.needed() as u32,
                title,
                placements,
            };
            kinds.insert(at, dummy);
            members.of_kind.insert(at, 0..0);
            bonuses += volume.needed() * bonus;

            offers.push(SetOffer::unlimited(Shape::of_single_units(&[
                volume.reward(),
                Reward::Amount(bonus),
            ])));
            owners.push(volume.entrant);
        }

        plan.sets.retain(|set| !self.region[set.units[0].0]);
        let cutoff = self.best.value + bonuses - plan.total_discount(state, input);
        let chosen = solver::choose(kinds, &offers, SearchStrategy::Best, cutoff, &mut self.work);
        self.exact &= chosen.proven;
        plan.add_sets(input, &chosen.sets, &owners, members);
        plan
    }
}
