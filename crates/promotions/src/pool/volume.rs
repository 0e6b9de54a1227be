//! Volume discounts (`steps`) count only the units that no other offer takes.
//!
//! The pool is first solved as if every unit counted. That is an upper bound, and the answer for most small baskets.
//! If a discount ends up with too few units, only the cells connected to it are solved again, by branch and
//! bound: it either drops a step or is made to take enough units.
//!
//! Moving a unit to the discount loses at least the difference to its best single discount. So the units that are in no
//! set and lose least give a good first answer, and the search only considers units that could improve on it. A discount
//! that another beats on all of its goods is left out before any search.

use std::cmp::Reverse;
use std::collections::BinaryHeap;
use std::sync::Arc;

use super::plan::PlannedSet;
use super::{
    Alone, Asked, Choice, Choices, Plan, add_tokens, best_alone, kinds, reached, set_offers,
    unit_off,
};
use crate::book::{CompiledBook, What};
use crate::solver::{self, Kind, Part, Place, Reward, Search, SetOffer, Shape, Work};
use crate::state::State;

/// The most searches in a small region, and in a large one.
const SEARCHES_MAX: u32 = 24;
const LARGE_SEARCHES_MAX: u32 = 8;
/// A region of up to this many cells is searched in full, and so is any region of a pool that took no more
/// than `EASY_WORK_MAX`. Otherwise only the sets next to the discount are reconsidered, once.
const REGION_CELLS_MAX: usize = 12;
const EASY_WORK_MAX: u64 = 20_000;
/// In a large region, a first answer within one part in this many of the bound is hardly ever improved. It is only worth
/// a proof, and only while the pool has taken less than `PROOF_WORK_MAX`.
const CLOSE_ENOUGH: i64 = 1_000;
const PROOF_WORK_MAX: u64 = 30_000;
/// The most units that the search picks for a step.
const PICKED_MAX: i64 = 100;

/// A volume discount and the step that it is at.
#[derive(Clone)]
pub(super) struct Volume<'a> {
    entrant: usize,
    /// The steps that are still possible; the last is the current one.
    steps: &'a [(u32, Reward)],
    cells: Vec<usize>,
    /// The cells that could improve on the first answer: the loss per unit and the cell, smallest loss first.
    near: Vec<(i64, usize)>,
    /// Whether it has no limit and adds up with nothing.
    plain: bool,
    claim: Claim,
}

/// How a discount is made to reach its step.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Claim {
    None,
    /// No other offer gets any of its units.
    All,
    /// The search picks enough units, each in a set that earns a bonus.
    Enough,
}

impl Volume<'_> {
    fn needed(&self) -> i64 {
        self.steps.last().map_or(0, |(units, _)| i64::from(*units))
    }

    fn reward(&self) -> Reward {
        reached(self.steps, i64::MAX)
    }

    fn step_down(&mut self) {
        self.steps = &self.steps[..self.steps.len() - 1];
    }

    fn units(&self, state: &State<'_>) -> i64 {
        self.cells.iter().map(|cell| state.cells[*cell].count).sum()
    }

    /// Whether its units can be picked one by one.
    fn is_picked(&self) -> bool {
        self.plain && self.needed() <= PICKED_MAX
    }

    /// The least that it loses to have enough units; `None` if too few are near.
    fn least_loss(&self, state: &State<'_>) -> Option<i64> {
        let (mut missing, mut sum) = (self.needed(), 0);
        for (loss, cell) in &self.near {
            let taken = missing.min(state.cells[*cell].count);
            (missing, sum) = (missing - taken, sum + loss * taken);
        }
        (missing == 0).then_some(sum)
    }
}

/// What stays the same while a pool is solved.
pub(super) struct Pool<'a> {
    pub book: &'a CompiledBook,
    pub state: &'a State<'a>,
    pub choices: &'a Choices,
    /// The entrant of each offer.
    pub owners: &'a [usize],
}

impl Pool<'_> {
    /// Finds the volume discounts, and sets each to the highest step that can pay off. Also answers the single
    /// discount of each cell at those steps.
    pub fn volumes<'a>(&self, asked: &mut Asked<'a>) -> (Vec<Volume<'a>>, Vec<Alone>) {
        let mut volumes = self.found(asked);
        for volume in &volumes {
            asked.rewards[volume.entrant] = Reward::Nothing;
        }
        let cells = 0..self.state.cells.len();
        let mut alone = Vec::from_iter(cells.map(|cell| self.alone(asked, self.choices, cell)));
        for volume in &mut volumes {
            while volume.needed() > 1 && !self.can_pay_off(asked, &alone, volume) {
                volume.step_down();
            }
        }
        // The last first, so that of two that give the same the earlier stays.
        for at in (0..volumes.len()).rev() {
            while (0..volumes.len())
                .any(|other| other != at && self.dominates(asked, &volumes[other], &volumes[at]))
            {
                volumes[at].step_down();
            }
        }
        set_rewards(asked, &volumes);
        let mut may_change = vec![false; alone.len()];
        for volume in volumes.iter().filter(|volume| volume.needed() > 0) {
            let own = (volume.entrant, volume.reward());
            let promotion = asked.entrants[volume.entrant].promotion;
            for &cell in &volume.cells {
                let (off, so_far) = (self.off(asked, own, cell), alone[cell].sum());
                match volume.plain && off != so_far {
                    true if off > so_far => alone[cell] = Alone::One((promotion, off)),
                    true => {}
                    false => may_change[cell] = true,
                }
            }
        }
        for cell in (0..alone.len()).filter(|cell| may_change[*cell]) {
            alone[cell] = self.alone(asked, self.choices, cell);
        }
        volumes.retain(|volume| volume.needed() > 1);
        (volumes, alone)
    }

    /// The volume discounts that reach a step if every unit counts, with their cells.
    fn found<'a>(&self, asked: &Asked<'a>) -> Vec<Volume<'a>> {
        let (mut volumes, mut selects) = (Vec::new(), Vec::new());
        let mut place_of = vec![None; asked.entrants.len()];
        for (at, entrant) in asked.entrants.iter().enumerate() {
            if entrant.glance.stepped
                && asked.rewards[at] != Reward::Nothing
                && let What::Unit { select, steps } = &entrant.act.what
            {
                place_of[at] = Some(volumes.len());
                selects.push((entrant, select));
                volumes.push(Volume {
                    entrant: at,
                    steps,
                    cells: Vec::new(),
                    near: Vec::new(),
                    plain: entrant.glance.one_act
                        && !entrant.is_limited()
                        && self.book.combined_in(entrant.compiled).is_none(),
                    claim: Claim::None,
                });
            }
        }
        let has_limited = selects.iter().any(|(entrant, _)| entrant.is_limited());
        let open = self.state.cells.iter().enumerate();
        for (number, cell) in open.filter(|(_, cell)| !cell.closed && !selects.is_empty()) {
            let Choice { alone, places, .. } = self.choices.of(number);
            let limited = places.iter().take_while(|_| has_limited);
            let limited = limited.map(|place| &self.owners[place.offer]);
            for at in alone.iter().chain(limited).filter_map(|at| place_of[*at]) {
                volumes[at].cells.push(number);
            }
            // A unit at its floor can get nothing, and still counts.
            if cell.room() == 0 {
                for (volume, (entrant, select)) in volumes.iter_mut().zip(&selects) {
                    let counts = entrant.takes(self.state, (select, 0), cell);
                    volume.cells.extend(counts.then_some(number));
                }
            }
        }
        volumes
    }

    /// Whether some choice of enough units gets more from it than from their single discounts.
    fn can_pay_off(&self, asked: &Asked<'_>, alone: &[Alone], volume: &Volume<'_>) -> bool {
        let mut missing = volume.needed();
        if volume.units(self.state) < missing {
            return false;
        }
        let (mut sum, mut losses) = (0, Vec::with_capacity(volume.cells.len()));
        for &cell in &volume.cells {
            let gain = self.off(asked, (volume.entrant, volume.reward()), cell) - alone[cell].sum();
            let count = self.state.cells[cell].count;
            match gain >= 0 {
                true => (sum, missing) = (sum + gain * count, missing - count),
                false => losses.push(Reverse((-gain, count))),
            }
        }
        if missing <= 0 || !volume.plain {
            return true;
        }
        let mut losses = BinaryHeap::from(losses);
        while let Some(Reverse((loss, count))) = losses.pop().filter(|_| missing > 0) {
            (sum, missing) = (sum - loss * missing.min(count), missing - count);
        }
        sum >= 0
    }

    /// Whether all units of the second discount could always go to the first, and get at least as much.
    fn dominates(&self, asked: &Asked<'_>, volume: &Volume<'_>, other: &Volume<'_>) -> bool {
        let off = |of: &Volume<'_>, cell| self.off(asked, (of.entrant, of.reward()), cell);
        let gives_as_much = |&cell: &usize| {
            volume.cells.binary_search(&cell).is_ok() && off(volume, cell) >= off(other, cell)
        };
        volume.plain
            && other.plain
            && (2..=other.needed()).contains(&volume.needed())
            && other.cells.iter().all(gives_as_much)
    }

    fn off(&self, asked: &Asked<'_>, (at, reward): (usize, Reward), cell: usize) -> i64 {
        let cell = &self.state.cells[cell];
        unit_off(self.state, (&asked.entrants[at], reward), cell, cell.now)
    }

    pub fn alone(&self, asked: &Asked<'_>, choices: &Choices, cell: usize) -> Alone {
        best_alone(self.book, self.state, asked, &choices.of(cell).alone, cell)
    }

    /// How many units a plan leaves the discount too few, if it gives it.
    fn missing(
        &self,
        asked: &Asked<'_>,
        (plan, loose): (&Plan, &[i64]),
        volume: &Volume<'_>,
    ) -> i64 {
        let promotion = asked.entrants[volume.entrant].promotion;
        let own_sets = plan.sets.iter().filter(|set| set.entrant == volume.entrant);
        let mut units = own_sets.count() as i64;
        let mut given = units > 0;
        for &cell in &volume.cells {
            let offs = plan.alone[cell].offs();
            let own = plan.alone[cell].is_of(promotion);
            given |= own && loose[cell] > 0;
            if own || offs.is_empty() {
                units += loose[cell];
            }
        }
        if given {
            (volume.needed() - units).max(0)
        } else {
            0
        }
    }

    fn first_short(&self, asked: &Asked<'_>, plan: &Plan, volumes: &[Volume<'_>]) -> Option<usize> {
        let loose = if volumes.is_empty() {
            Vec::new()
        } else {
            plan.loose(self.state)
        };
        volumes
            .iter()
            .position(|volume| self.missing(asked, (plan, &loose), volume) > 0)
    }

    /// Of the discounts with too few units, the one that is worth most to the plan: deciding it first shortens the search
    /// most. One that is still short after claiming its units comes before all others.
    fn costliest_short(
        &self,
        asked: &Asked<'_>,
        plan: &Plan,
        volumes: &[Volume<'_>],
    ) -> Option<usize> {
        let loose = plan.loose(self.state);
        let loss = |volume: &Volume<'_>, cell: usize| {
            let mut others = self.choices.of(cell).alone.to_vec();
            others.retain(|at| *at != volume.entrant);
            let without = best_alone(self.book, self.state, asked, &others, cell);
            (plan.alone[cell].sum() - without.sum()) * loose[cell]
        };
        let volumes = volumes.iter().enumerate();
        let short = volumes.filter(|(_, volume)| self.missing(asked, (plan, &loose), volume) > 0);
        let costliest = short.min_by_key(|(_, volume)| {
            let promotion = asked.entrants[volume.entrant].promotion;
            let is_given = |cell: &&usize| loose[**cell] > 0 && plan.alone[**cell].is_of(promotion);
            let given = volume.cells.iter().filter(is_given);
            let loss: i64 = given.map(|cell| loss(volume, *cell)).sum();
            (volume.claim == Claim::None, Reverse(loss))
        });
        costliest.map(|(at, _)| at)
    }

    /// What a unit of each of its cells gets less from a discount than alone, where that is `below` a limit; least first.
    fn losses(
        &self,
        asked: &Asked<'_>,
        plan: &Plan,
        volume: &Volume<'_>,
        below: i64,
    ) -> Vec<(i64, usize)> {
        let own = |cell| self.off(asked, (volume.entrant, volume.reward()), cell);
        let mut losses = Vec::from_iter(
            volume
                .cells
                .iter()
                .map(|&cell| (plan.alone[cell].sum() - own(cell), cell)),
        );
        losses.retain(|(loss, _)| *loss < below);
        losses.sort_unstable();
        losses
    }

    /// The plan in which a discount also gets the units in no set that lose least by it, if there are enough.
    fn filled(&self, asked: &Asked<'_>, plan: &Plan, volume: &Volume<'_>) -> Option<Plan> {
        let (loose, promotion) = (
            plan.loose(self.state),
            asked.entrants[volume.entrant].promotion,
        );
        let (mut missing, mut plan) = (self.missing(asked, (plan, &loose), volume), plan.clone());
        for (_, cell) in self.losses(asked, &plan, volume, i64::MAX) {
            let alone = &plan.alone[cell];
            if !alone.is_of(promotion)
                && !alone.offs().is_empty()
                && self.state.cells[cell].is_piece
            {
                let set = PlannedSet {
                    entrant: volume.entrant,
                    units: vec![(cell, 0)],
                };
                plan.sets
                    .extend(std::iter::repeat_n(set, missing.min(loose[cell]) as usize));
                missing -= missing.min(loose[cell]);
            }
            if missing == 0 {
                return Some(plan);
            }
        }
        None
    }

    /// Changes a plan until every discount in it has enough units. `spent` is the work that the plan took.
    pub fn enforce(
        &self,
        asked: &mut Asked<'_>,
        plan: &mut Plan,
        mut volumes: Vec<Volume<'_>>,
        (work, spent): (&mut Work, u64),
    ) {
        while let Some(short) = self.first_short(asked, plan, &volumes) {
            let mut region = self.region(asked, plan, (&volumes, short), |_| true);
            let cells = region.iter().filter(|inside| **inside).count();
            let whole = cells <= REGION_CELLS_MAX || plan.proven && spent <= EASY_WORK_MAX;
            if !whole {
                let limited = |entrant: &super::Entrant<'_>| {
                    entrant.times_max.is_some() || entrant.glance.capped
                };
                region = self.region(asked, plan, (&volumes, short), limited);
            }
            let mut inside: Vec<_> = volumes
                .extract_if(.., |volume| region[volume.cells[0]])
                .collect();
            let bound = plan.value(self.state, asked);
            let best = self.first_answer(asked, plan.clone(), inside.clone());
            for volume in &mut inside {
                let below = if volume.is_picked() {
                    bound - best.value
                } else {
                    i64::MAX
                };
                volume.near = self.losses(asked, plan, volume, below);
            }
            let is_close = bound - best.value <= bound / CLOSE_ENOUGH;
            let (searches_left, work_max) = match (whole, is_close) {
                _ if cells <= REGION_CELLS_MAX => (SEARCHES_MAX, u64::MAX),
                (true, false) => (LARGE_SEARCHES_MAX, u64::MAX),
                (true, true) => (LARGE_SEARCHES_MAX, PROOF_WORK_MAX - spent),
                (false, false) => (1, u64::MAX),
                (false, true) => (0, 0),
            };
            let mut repair = Repair {
                pool: self,
                region,
                bound,
                best,
                work: work.at_most(work_max),
                searches_left,
                exact: whole,
            };
            if self.state.search == Search::Best {
                repair.branch(asked, plan.clone(), inside);
            } else {
                repair.exact = false;
            }
            work.spend(repair.work.spent());
            let proven = plan.proven && (repair.exact || repair.best.value >= bound);
            set_rewards(asked, &repair.best.volumes);
            *plan = Plan {
                proven,
                ..repair.best.plan
            };
        }
    }

    /// A valid answer without a search: each discount with too few units drops a step or is filled, whichever is better.
    fn first_answer<'v>(
        &self,
        asked: &mut Asked<'_>,
        mut plan: Plan,
        mut volumes: Vec<Volume<'v>>,
    ) -> Answer<'v> {
        while let Some(short) = self.first_short(asked, &plan, &volumes) {
            let volume = &mut volumes[short];
            let is_tried = volume.is_picked() && self.state.search == Search::Best;
            let filled = is_tried
                .then(|| self.filled(asked, &plan, volume))
                .flatten();
            let filled = filled.map(|plan| (plan.value(self.state, asked), plan, volume.steps));
            volume.step_down();
            asked.rewards[volume.entrant] = volume.reward();
            plan.sets.retain(|set| set.entrant != volume.entrant);
            let promotion = asked.entrants[volume.entrant].promotion;
            for &cell in &volume.cells {
                if !volume.plain || plan.alone[cell].is_of(promotion) {
                    plan.alone[cell] = self.alone(asked, self.choices, cell);
                }
            }
            if let Some((_, better, steps)) =
                filled.filter(|(value, ..)| *value > plan.value(self.state, asked))
            {
                (plan, volume.steps) = (better, steps);
                asked.rewards[volume.entrant] = volume.reward();
            }
        }
        Answer {
            value: plan.value(self.state, asked),
            plan,
            volumes,
        }
    }

    /// The cells connected to a discount through chosen sets, volume discounts, and the offers that `links`.
    fn region(
        &self,
        asked: &Asked<'_>,
        plan: &Plan,
        (volumes, start): (&[Volume<'_>], usize),
        links: impl Fn(&super::Entrant<'_>) -> bool,
    ) -> Vec<bool> {
        fn root(parents: &mut [usize], mut cell: usize) -> usize {
            while parents[cell] != cell {
                parents[cell] = parents[parents[cell]];
                cell = parents[cell];
            }
            cell
        }
        let cells = 0..self.state.cells.len();
        let mut parents: Vec<usize> = cells.clone().collect();
        let mut join = |a, b| {
            let a = root(&mut parents, a);
            parents[a] = root(&mut parents, b);
        };
        let mut first = vec![None; self.owners.len()];
        let mut linked = vec![None; self.choices.different.len()];
        for (cell, &choice) in self.choices.of_cell.iter().enumerate() {
            if let Some(alike) = linked[choice] {
                join(cell, alike);
                continue;
            }
            for place in self.choices.of(cell).places.iter() {
                if links(&asked.entrants[self.owners[place.offer]]) {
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
        let start = root(&mut parents, volumes[start].cells[0]);
        cells
            .map(|cell| root(&mut parents, cell) == start)
            .collect()
    }
}

fn set_rewards(asked: &mut Asked<'_>, volumes: &[Volume<'_>]) {
    for volume in volumes {
        asked.rewards[volume.entrant] = volume.reward();
    }
}

/// A plan in which every discount of the region has enough units.
struct Answer<'v> {
    value: i64,
    plan: Plan,
    volumes: Vec<Volume<'v>>,
}

/// The branch and bound over one region.
struct Repair<'a, 'v> {
    pool: &'a Pool<'a>,
    /// By cell.
    region: Vec<bool>,
    /// The value of the plan in which every unit counts.
    bound: i64,
    best: Answer<'v>,
    work: Work,
    searches_left: u32,
    exact: bool,
}

impl<'v> Repair<'_, 'v> {
    fn branch(&mut self, asked: &mut Asked<'_>, plan: Plan, volumes: Vec<Volume<'v>>) {
        set_rewards(asked, &volumes);
        let value = plan.value(self.pool.state, asked);
        if value <= self.best.value {
            return;
        }
        let Some(short) = self.pool.costliest_short(asked, &plan, &volumes) else {
            self.best = Answer {
                value,
                plan,
                volumes,
            };
            return;
        };
        // Even the bonus did not get it enough units, so no better plan does.
        if volumes[short].claim != Claim::None {
            return;
        }
        // A plan that is worth the bound is usually the first one, which `enforce` has mended already.
        if value < self.bound {
            let mended = self.pool.first_answer(asked, plan.clone(), volumes.clone());
            if mended.value > self.best.value {
                self.best = mended;
            }
            set_rewards(asked, &volumes);
        }
        let (mut claimed, mut lower) = (volumes.clone(), volumes);
        let volume = &claimed[short];
        let least = volume.least_loss(self.pool.state);
        let can_gain =
            !volume.is_picked() || least.is_some_and(|loss| self.bound - loss > self.best.value);
        if can_gain {
            claimed[short].claim = self.claim(asked, &claimed[short]);
        }
        lower[short].step_down();
        for volumes in can_gain.then_some(claimed).into_iter().chain([lower]) {
            if value <= self.best.value {
                return;
            }
            if self.searches_left == 0 || self.work.left() == 0 {
                self.exact = false;
                return;
            }
            self.searches_left -= 1;
            set_rewards(asked, &volumes);
            let next = self.solve(asked, plan.clone(), &volumes);
            self.branch(asked, next, volumes);
        }
    }

    fn claim(&mut self, asked: &Asked<'_>, volume: &Volume<'_>) -> Claim {
        let (state, reward) = (self.pool.state, volume.reward());
        if volume.needed() == volume.units(state) {
            return Claim::All;
        }
        if !volume.is_picked() {
            self.exact = false;
            return Claim::All;
        }
        // The search knows nothing of weights and floors.
        self.exact &= volume.near.iter().all(|&(_, cell)| {
            self.pool.off(asked, (volume.entrant, reward), cell)
                == reward.off(state.cells[cell].now)
        });
        Claim::Enough
    }

    /// What the cells of the region can get under these claims. Offers for `Claim::Enough` follow all others.
    fn choices(&self, asked: &Asked<'_>, volumes: &[Volume<'_>]) -> Choices {
        let pool = self.pool;
        let mut choices = pool.choices.clone();
        for (of_cell, inside) in choices.of_cell.iter_mut().zip(&self.region) {
            *of_cell *= usize::from(*inside);
        }
        let with = |claim| volumes.iter().filter(move |volume| volume.claim == claim);
        for (volume, offer) in with(Claim::Enough).zip(pool.owners.len()..) {
            for &(_, cell) in &volume.near {
                let Choice { alone, places } = choices.of(cell).clone();
                let places = places
                    .iter()
                    .copied()
                    .chain([Place { offer, part: 0 }])
                    .collect();
                choices.set(cell, Choice { alone, places });
            }
        }
        for volume in with(Claim::All) {
            let side = |at: usize| {
                let entrant = &asked.entrants[at];
                pool.book
                    .combined_in(entrant.compiled)
                    .ok_or(entrant.promotion)
            };
            let is_beside = |at: &usize| side(*at) == side(volume.entrant);
            let is_own = |place: &Place| pool.owners.get(place.offer) == Some(&volume.entrant);
            for &cell in &volume.cells {
                let Choice { alone, places } = pool.choices.of(cell);
                let alone = alone.iter().copied().filter(is_beside).collect();
                let places = places.iter().copied().filter(is_own).collect();
                choices.set(cell, Choice { alone, places });
            }
        }
        choices
    }

    /// Solves the region again and keeps the rest of the plan.
    fn solve(&mut self, asked: &Asked<'_>, mut plan: Plan, volumes: &[Volume<'_>]) -> Plan {
        let state = self.pool.state;
        let choices = self.choices(asked, volumes);
        // Discounts only ever drop, so one that a cell does not get changes nothing there.
        for volume in volumes {
            let promotion = asked.entrants[volume.entrant].promotion;
            for &cell in volume.cells.iter().filter(|cell| self.region[**cell]) {
                if volume.claim == Claim::All || !volume.plain || plan.alone[cell].is_of(promotion)
                {
                    plan.alone[cell] = self.pool.alone(asked, &choices, cell);
                }
            }
        }
        let (mut offers, mut owners) = set_offers(state, asked);
        let (mut kinds, mut members) = kinds(state, &choices, &plan.alone, &offers);
        add_tokens(asked, &owners, &mut kinds, &mut members);
        // Each unit that is picked earns a bonus: an imaginary free unit, worth more than a better plan can lose.
        let bonus = (self.bound - self.best.value).max(0) + 1;
        let mut bonuses = 0;
        for volume in volumes
            .iter()
            .filter(|volume| volume.claim == Claim::Enough)
        {
            let at = kinds.partition_point(|kind| kind.value > bonus);
            let title = kinds.iter().map(|kind| kind.title + 1).max().unwrap_or(0);
            let places = [Place {
                offer: offers.len(),
                part: 1,
            }]
            .into();
            kinds.insert(
                at,
                Kind {
                    value: bonus,
                    alone: 0,
                    count: volume.needed() as u32,
                    title,
                    places,
                },
            );
            members.of_kind.insert(at, 0..0);
            bonuses += volume.needed() * bonus;
            let parts = [volume.reward(), Reward::Amount(bonus)];
            let parts = parts.map(|reward| Part { units: 1, reward }).into();
            offers.push(SetOffer {
                shape: Arc::new(Shape::Parts {
                    parts,
                    whole: Reward::Nothing,
                }),
                sets_max: None,
                cap: None,
            });
            owners.push(volume.entrant);
        }
        plan.sets.retain(|set| !self.region[set.units[0].0]);
        let beat = self.best.value + bonuses - plan.value(state, asked);
        let chosen = solver::choose(kinds, &offers, (Search::Best, beat), &mut self.work);
        self.exact &= chosen.proven;
        plan.add(asked, &chosen.sets, &owners, members);
        plan
    }
}
