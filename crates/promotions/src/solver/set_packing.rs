//! Selects among enumerated sets to maximize the total gain (weighted set packing).
//!
//! Each *kind* (group of interchangeable units) gets a dual price, such that no set gains more than the price
//! of its units. The total price of all units is then an upper bound on any solution (LP duality). The *loss*
//! (reduced cost) of a set is the price of its units minus its gain. The loss of an unused unit is its price.
//! A solution's gain equals the bound minus the sum of its losses.
//!
//! The prices are optimized by the subgradient method. Sets whose loss is too large are dropped, and
//! subproblems that share no unit are solved separately. The search branches on the kind with the fewest
//! options, and tries the option with the smallest loss first.
//!
//! All arithmetic is on integers. The budget counts steps, and is always large enough to find a solution.

mod duals;
mod sets;

use super::{ChosenSet, WorkBudget};
pub(super) use sets::CandidateSets;

/// The fixed-point scale of gains, prices and losses: the number of subdivisions of one minor unit.
const SCALE: i64 = 1 << 12;
/// The maximum scaled value of all units together, chosen so that no sum overflows.
const TOTAL_VALUE_MAX: i64 = 1 << 46;
const STEPS_MAX: u64 = 25_000;
/// The passes of the search, as (subgradient iterations, search steps). The result of one pass lets the next
/// prune more.
const PASSES: [(u32, u64); 2] = [(40, 5_000), (40, STEPS_MAX)];
/// The fixed cost of a search node, in steps. Pricing `PRICED_PER_STEP` entries counts as one step, and
/// `STEPS_PER_WORK` steps count as one unit of work.
const NODE_STEPS: u64 = 30;
const PRICED_PER_STEP: u64 = 4;
const STEPS_PER_WORK: u64 = 2;
/// The index given to a resource that no set uses.
const UNUSED: usize = usize::MAX;

pub(super) struct PackingResult {
    pub gain: i64,
    pub sets: Vec<ChosenSet>,
    /// Whether the solution is proven optimal.
    pub proven: bool,
}

/// Selects the sets with the largest total gain, ignoring solutions that gain `cutoff` or less. Returns
/// `None` if the amounts are too large or the sets use too many different resources.
pub(super) fn choose(
    sets: &CandidateSets,
    cutoff: i64,
    work: &mut WorkBudget,
) -> Option<PackingResult> {
    let most = sets.gains.iter().max().copied().unwrap_or(0);
    let units: i64 = sets.counts.iter().map(|count| i64::from(*count)).sum();
    if most.saturating_mul(units).max(cutoff) > TOTAL_VALUE_MAX / SCALE {
        return None;
    }
    let (numbers, used) = sets.renumber();
    match used {
        0..=128 => Some(solve_with_bit_width::<2>(sets, &numbers, cutoff, work)),
        129..=512 => Some(solve_with_bit_width::<8>(sets, &numbers, cutoff, work)),
        513..=4_608 => Some(solve_with_bit_width::<72>(sets, &numbers, cutoff, work)),
        _ => None,
    }
}

/// Runs the search with bit sets of `W` words. Most problems need only a small `W`, which makes the search
/// faster.
fn solve_with_bit_width<const W: usize>(
    sets: &CandidateSets,
    numbers: &[usize],
    cutoff: i64,
    work: &mut WorkBudget,
) -> PackingResult {
    let mut search = Search::<W>::new(sets, numbers);
    let (gain, chosen) = search.run(
        cutoff.max(0) * SCALE,
        STEPS_MAX.min(work.remaining().saturating_mul(STEPS_PER_WORK)),
    );
    work.spend(search.steps / STEPS_PER_WORK);
    PackingResult {
        gain: gain / SCALE,
        sets: chosen
            .into_iter()
            .map(|set| sets.to_chosen_set(set))
            .collect(),
        proven: !search.truncated,
    }
}

/// A bit set with one bit per resource (a group of identical units, or a limit).
type BitSet<const W: usize> = [u64; W];

/// A candidate set, as a column of the packing problem.
struct Column<const W: usize> {
    /// The set's index in the caller's list.
    set: usize,
    /// The gain, scaled by `SCALE` like all amounts in the search.
    gain: i64,
    /// The reduced cost: the price of the set's units minus its gain.
    loss: i64,
    /// The maximum number of copies that the available units allow.
    copies_max: i64,
    /// The start of this column's entries in `Search::uses`. They end at `to`.
    from: usize,
    to: usize,
    bits: BitSet<W>,
    /// Whether the set uses more than one unit of the same resource.
    has_repeats: bool,
    /// Whether the branch that selects this column has already been explored.
    explored: bool,
}

/// A group of resources and the columns that use them, as ranges in `Search::kinds` and `Search::open`.
#[derive(Clone, Copy)]
struct Subproblem {
    kinds: (usize, usize),
    open: (usize, usize),
}

impl Subproblem {
    fn set_count(self) -> usize {
        self.open.1 - self.open.0
    }
}

/// The branch-and-bound search. It considers only the resources that some set uses, renumbered from zero.
struct Search<const W: usize> {
    /// The candidate sets. After `make_dual_feasible`, this and every other list of columns is sorted by
    /// ascending reduced cost.
    columns: Vec<Column<W>>,
    /// The (resource, count) entries of all columns, concatenated.
    uses: Vec<(usize, i64)>,
    /// The resources that still have units. `used` holds the resources that the current subproblem's columns
    /// use.
    available: BitSet<W>,
    used: BitSet<W>,
    /// The remaining units of each resource.
    left: Vec<i64>,
    prices: Vec<i64>,
    chosen: Vec<usize>,
    steps: u64,
    /// The step limit for the current pass.
    steps_max: u64,
    /// Whether branches were skipped because the step limit was reached.
    truncated: bool,
    /// Stacks that grow with the search depth. They hold the undecided resources, the undecided columns, and
    /// the pending branches.
    ///
    /// Each branch is a (reduced cost, column to select) pair. If the column is `None`, the branch leaves the
    /// resource's remaining units unused.
    kinds: Vec<usize>,
    open: Vec<usize>,
    branches: Vec<(i64, Option<usize>)>,
    /// The number of undecided columns that use each resource. `parents` is a union-find forest over the
    /// resources.
    column_counts: Vec<u32>,
    parents: Vec<usize>,
}

impl<const W: usize> Search<W> {
    fn new(sets: &CandidateSets, numbers: &[usize]) -> Search<W> {
        // If several sets use the same units, keep only the best.
        let mut order: Vec<usize> = (0..sets.len()).collect();
        let used = |set: usize| sets.uses(set).iter().map(|(kind, _)| *kind);
        order.sort_unstable_by(|&a, &b| {
            (used(a).cmp(used(b))).then_with(|| (-sets.gains[a], a).cmp(&(-sets.gains[b], b)))
        });
        order.dedup_by(|later, earlier| used(*later).eq(used(*earlier)));
        let counts = sets.counts.iter().zip(numbers);
        let counts = counts.filter(|(_, number)| **number != UNUSED);
        let left: Vec<i64> = counts.map(|(count, _)| i64::from(*count)).collect();
        let mut search = Search {
            available: [0; W],
            used: [0; W],
            columns: Vec::with_capacity(order.len()),
            uses: Vec::with_capacity(order.len() * 3),
            prices: vec![0; left.len()],
            chosen: Vec::new(),
            steps: 0,
            steps_max: 0,
            truncated: false,
            kinds: Vec::new(),
            open: Vec::new(),
            branches: Vec::new(),
            column_counts: vec![0; left.len()],
            parents: vec![0; left.len()],
            left,
        };
        (0..search.left.len()).for_each(|kind| search.update_available(kind));
        (order.into_iter()).for_each(|set| search.add(sets, numbers, set));
        search.remove_dominated();
        search
    }

    /// Removes a set if another set gains at least as much from a subset of its units.
    fn remove_dominated(&mut self) {
        let mut order: Vec<(i64, usize)> = (self.columns.iter().enumerate())
            .map(|(at, column)| (-column.gain, at))
            .collect();
        order.sort_unstable();
        // The retained columns are stored in linked lists, grouped by their first resource. `last` holds the
        // heads and `before` holds the links.
        let mut last: Vec<Option<usize>> = vec![None; self.left.len()];
        let mut before: Vec<Option<usize>> = vec![None; self.columns.len()];
        let mut is_kept = vec![false; self.columns.len()];
        for (_, at) in order {
            let uses = self.uses(at);
            let beside = |(kind, _): &(usize, i64)| {
                let mut kept = std::iter::successors(last[*kind], |other| before[*other]);
                kept.any(|other| self.is_subset(other, at))
            };
            if !uses.iter().any(beside) {
                let first = uses[0].0;
                before[at] = last[first].replace(at);
                is_kept[at] = true;
            }
        }
        let mut is_kept = is_kept.into_iter();
        self.columns.retain(|_| is_kept.next().unwrap_or(false));
    }

    /// Whether a column uses a subset of another column's units.
    fn is_subset(&self, column: usize, other: usize) -> bool {
        let available = |(kind, count): &(usize, i64)| {
            let same = self.uses(other).iter().find(|(used, _)| used == kind);
            same.is_some_and(|(_, available)| available >= count)
        };
        is_subset(&self.columns[column].bits, &self.columns[other].bits)
            && (!self.columns[column].has_repeats || self.uses(column).iter().all(available))
    }

    /// Updates a resource's bit in `available`.
    fn update_available(&mut self, kind: usize) {
        let (word, bit) = (&mut self.available[kind / 64], 1 << (kind % 64));
        if self.left[kind] > 0 {
            *word |= bit;
        } else {
            *word &= !bit;
        }
    }

    fn add(&mut self, sets: &CandidateSets, numbers: &[usize], set: usize) {
        let (from, mut bits) = (self.uses.len(), [0; W]);
        for kind in sets.uses(set).iter().map(|(kind, _)| numbers[*kind]) {
            match self.uses[from..].last_mut() {
                Some((last, count)) if *last == kind => *count += 1,
                _ => self.uses.push((kind, 1)),
            }
        }
        let gain = sets.gains[set] * SCALE;
        // Initially, divide a set's gain evenly among its units.
        let each = gain / sets.uses(set).len() as i64 + 1;
        let mut copies_max = i64::MAX;
        for (kind, count) in &self.uses[from..] {
            self.prices[*kind] = self.prices[*kind].max(each);
            copies_max = copies_max.min(self.left[*kind] / count);
            bits[kind / 64] |= 1 << (kind % 64);
        }
        self.columns.push(Column {
            set,
            gain,
            loss: 0,
            copies_max,
            has_repeats: self.uses[from..].iter().any(|(_, count)| *count > 1),
            from,
            to: self.uses.len(),
            bits,
            explored: false,
        });
    }

    /// Returns the gain and sets of the best solution found within `steps_max` steps.
    fn run(&mut self, cutoff: i64, steps_max: u64) -> (i64, Vec<usize>) {
        let (mut gain, columns) = self.greedy();
        let mut chosen = self.sets_of(&columns);
        self.kinds.extend(0..self.left.len());
        self.open.extend(0..self.columns.len());
        let all = self.subproblem_since(0, 0);
        for (rounds, steps) in PASSES {
            self.optimize_duals(gain.max(cutoff) + SCALE, rounds);
            self.make_dual_feasible();
            self.steps_max = steps_max.min(self.steps + steps);
            self.truncated = false;
            if let Some(better) = self.best_gain(all, gain.max(cutoff) + SCALE) {
                gain = better;
                let columns = std::mem::take(&mut self.chosen);
                chosen = self.sets_of(&columns);
            }
            if !self.truncated || self.steps >= steps_max {
                break;
            }
        }
        (gain, chosen)
    }

    fn sets_of(&self, columns: &[usize]) -> Vec<usize> {
        columns.iter().map(|at| self.columns[*at].set).collect()
    }

    /// Selects sets in descending order of gain per unit, taking each as many times as possible.
    fn greedy(&mut self) -> (i64, Vec<usize>) {
        let mut order: Vec<(i64, usize)> = (self.columns.iter().enumerate())
            .map(|(at, column)| {
                let used = self.uses[column.from..column.to].iter();
                (-column.gain / used.map(|(_, count)| count).sum::<i64>(), at)
            })
            .collect();
        order.sort_unstable();
        let (mut gain, mut taken) = (0, Vec::new());
        for (_, at) in order {
            while self.fits(&self.columns[at]) {
                self.take(at, -1);
                taken.push(at);
                gain += self.columns[at].gain;
            }
        }
        taken.iter().for_each(|at| self.take(*at, 1));
        (gain, taken)
    }

    fn uses(&self, column: usize) -> &[(usize, i64)] {
        let column = &self.columns[column];
        &self.uses[column.from..column.to]
    }

    fn fits(&self, column: &Column<W>) -> bool {
        let mut uses = self.uses[column.from..column.to].iter();
        is_subset(&column.bits, &self.available)
            && (!column.has_repeats || uses.all(|(kind, count)| self.left[*kind] >= *count))
    }

    fn take(&mut self, column: usize, times: i64) {
        let Column { from, to, .. } = self.columns[column];
        for at in from..to {
            let (kind, count) = self.uses[at];
            self.left[kind] += times * count;
            self.update_available(kind);
        }
    }

    /// Returns a set's gain minus the price of its units.
    fn excess_gain(&self, column: usize) -> i64 {
        let uses = self.uses(column).iter();
        let worth: i64 = uses.map(|(kind, count)| self.prices[*kind] * count).sum();
        self.columns[column].gain - worth
    }

    /// Returns a subproblem's upper bound: the total price of its remaining units.
    fn bound(&self, part: Subproblem) -> i64 {
        let worth = |kind: &usize| self.prices[*kind] * self.left[*kind];
        self.kinds[part.kinds.0..part.kinds.1]
            .iter()
            .map(worth)
            .sum()
    }

    /// Returns the best gain from the remaining units if it is at least `needed`, and appends the selected
    /// columns to `chosen`.
    fn best_gain(&mut self, among: Subproblem, needed: i64) -> Option<i64> {
        let (kinds, open) = (self.kinds.len(), self.open.len());
        let found = match self.reduce(among, needed) {
            Some(part) if part.set_count() == 0 => Some(0),
            Some(part) => self.solve_components(part, needed),
            None => None,
        };
        self.kinds.truncate(kinds);
        self.open.truncate(open);
        found
    }

    /// Removes the sets that no longer fit or whose reduced cost is too large. Returns the smaller
    /// subproblem, or `None` if its gain cannot reach `needed`.
    fn reduce(&mut self, among: Subproblem, needed: i64) -> Option<Subproblem> {
        self.steps += NODE_STEPS;
        let mut slack_left = self.bound(among) - needed;
        if slack_left < 0 {
            return None;
        }
        let (kinds, open) = (self.kinds.len(), self.open.len());
        self.kinds.extend_from_within(among.kinds.0..among.kinds.1);
        self.push_feasible_columns(among, slack_left);
        slack_left -= self.remove_unused_kinds(kinds);
        while self.exceeds_slack(open, slack_left) {
            self.prune_columns(open, slack_left);
            slack_left -= self.remove_unused_kinds(kinds);
        }
        if slack_left < 0 {
            return None;
        }
        let part = self.subproblem_since(kinds, open);
        self.count_columns(part);
        Some(part)
    }

    /// Whether any column in `open[from..]` has a reduced cost above `slack_left`.
    fn exceeds_slack(&self, from: usize, slack_left: i64) -> bool {
        let last = self.open[from..].last();
        last.is_some_and(|open| self.columns[*open].loss > slack_left)
    }

    /// Returns a subproblem made up of the entries at the top of the stacks, starting at the offsets `kinds`
    /// and `open`.
    fn subproblem_since(&self, kinds: usize, open: usize) -> Subproblem {
        Subproblem {
            kinds: (kinds, self.kinds.len()),
            open: (open, self.open.len()),
        }
    }

    /// Pushes each column that can still be selected onto `open`, and records its resources in `used`. A
    /// column in the subproblem can be selected if it fits, is unexplored, and has a reduced cost of at most
    /// `slack_left`.
    fn push_feasible_columns(&mut self, among: Subproblem, slack_left: i64) {
        let open = &self.open[among.open.0..among.open.1];
        let few = open.partition_point(|open| self.columns[*open].loss <= slack_left);
        self.steps += few as u64;
        let from = self.open.len();
        self.open
            .extend_from_within(among.open.0..among.open.0 + few);
        self.used = [0; W];
        let mut kept = from;
        for at in from..self.open.len() {
            let open = self.open[at];
            let column = &self.columns[open];
            self.open[kept] = open;
            if !column.explored && self.fits(column) {
                add_bits(&mut self.used, &column.bits);
                kept += 1;
            }
        }
        self.open.truncate(kept);
    }

    /// Removes the columns in `open[from..]` whose reduced cost exceeds `slack_left`, and recomputes `used`.
    fn prune_columns(&mut self, from: usize, slack_left: i64) {
        while self.exceeds_slack(from, slack_left) {
            self.open.pop();
        }
        self.used = [0; W];
        for open in &self.open[from..] {
            add_bits(&mut self.used, &self.columns[*open].bits);
        }
        self.steps += (self.open.len() - from) as u64;
    }

    /// Counts the columns that use each of a subproblem's resources.
    fn count_columns(&mut self, part: Subproblem) {
        for kind in &self.kinds[part.kinds.0..part.kinds.1] {
            self.column_counts[*kind] = 0;
        }
        for column in &self.open[part.open.0..part.open.1] {
            let column = &self.columns[*column];
            for (kind, _) in &self.uses[column.from..column.to] {
                self.column_counts[*kind] += 1;
            }
        }
    }

    /// Whether the columns connect all resources of `part`, which must be the latest result of `reduce`.
    fn is_connected(&self, part: Subproblem) -> bool {
        let open = &self.open[part.open.0..part.open.1];
        let mut bound = self.columns[open[0]].bits;
        loop {
            let before = bound;
            for column in open {
                let own = &self.columns[*column].bits;
                if own.iter().zip(&bound).any(|(own, known)| own & known != 0) {
                    add_bits(&mut bound, own);
                }
            }
            if bound == self.used || bound == before {
                return bound == self.used;
            }
        }
    }

    /// Updates the union-find forest by merging resources that share a column.
    fn union_kinds(&mut self, part: Subproblem) {
        for kind in &self.kinds[part.kinds.0..part.kinds.1] {
            self.parents[*kind] = *kind;
        }
        for column in &self.open[part.open.0..part.open.1] {
            let column = &self.columns[*column];
            let uses = &self.uses[column.from..column.to];
            let first = find_root(&mut self.parents, uses[0].0);
            for (kind, _) in uses {
                let other = find_root(&mut self.parents, *kind);
                self.parents[other] = first;
            }
        }
    }

    /// Removes the resources in `kinds[from..]` that no remaining column uses, and returns the total dual
    /// price of their units.
    fn remove_unused_kinds(&mut self, from: usize) -> i64 {
        let (mut lost, mut kept) = (0, from);
        for at in from..self.kinds.len() {
            let kind = self.kinds[at];
            if !has_bit(&self.used, kind) {
                lost += self.prices[kind] * self.left[kind];
                continue;
            }
            self.kinds[kept] = kind;
            kept += 1;
        }
        self.kinds.truncate(kept);
        lost
    }

    /// Splits a subproblem into connected components and solves them separately, smallest first.
    fn solve_components(&mut self, all: Subproblem, needed: i64) -> Option<i64> {
        if self.is_connected(all) {
            return self.branch(all, needed);
        }
        self.union_kinds(all);
        let mut parts: Vec<Subproblem> = Vec::new();
        for at in all.kinds.0..all.kinds.1 {
            let kind = self.kinds[at];
            let parents = find_root(&mut self.parents, kind);
            if parents != kind {
                continue;
            }
            let (kinds, open) = (self.kinds.len(), self.open.len());
            let mut own = [0; W];
            for at in all.kinds.0..all.kinds.1 {
                let kind = self.kinds[at];
                if find_root(&mut self.parents, kind) == parents {
                    own[kind / 64] |= 1 << (kind % 64);
                    self.kinds.push(kind);
                }
            }
            for at in all.open.0..all.open.1 {
                if is_subset(&self.columns[self.open[at]].bits, &own) {
                    self.open.push(self.open[at]);
                }
            }
            parts.push(self.subproblem_since(kinds, open));
        }
        parts.sort_by_key(|part| part.set_count());
        let mut remaining_bound: i64 = parts.iter().map(|part| self.bound(*part)).sum();
        let (start, mut gained) = (self.chosen.len(), 0);
        for part in parts {
            remaining_bound -= self.bound(part);
            let Some(more) = self.branch(part, needed - gained - remaining_bound) else {
                self.chosen.truncate(start);
                return None;
            };
            gained += more;
        }
        Some(gained)
    }

    /// Selects the resource with the fewest branches and returns it. Pushes its branches in order of
    /// ascending reduced cost.
    fn push_branches(&mut self, part: Subproblem, slack_left: i64) -> Option<usize> {
        let left_out = |kind: usize| self.prices[kind] * self.left[kind];
        let priced = self.kinds[part.kinds.0..part.kinds.1].iter().copied();
        let priced = priced.filter(|kind| self.prices[*kind] > 0);
        let kind = priced.min_by_key(|kind| {
            let column_counts =
                self.column_counts[*kind] + u32::from(left_out(*kind) <= slack_left);
            (column_counts, *kind)
        })?;
        let from = self.branches.len();
        let left_out = left_out(kind);
        if left_out <= slack_left {
            self.branches.push((left_out, None));
        }
        for at in part.open.0..part.open.1 {
            let column = self.open[at];
            if has_bit(&self.columns[column].bits, kind) {
                self.branches
                    .push((self.columns[column].loss, Some(column)));
            }
        }
        self.branches[from..].sort_unstable();
        Some(kind)
    }

    /// Explores every branch of a connected subproblem.
    fn branch(&mut self, part: Subproblem, mut needed: i64) -> Option<i64> {
        let bound = self.bound(part);
        let first = self.branches.len();
        let kind = self.push_branches(part, bound - needed)?;
        let last = self.branches.len();
        let (start, mut best) = (self.chosen.len(), None);
        for at in first..last {
            let (loss, column) = self.branches[at];
            if loss > bound - needed {
                break;
            }
            if self.steps > self.steps_max && at > first {
                self.truncated = true;
                break;
            }
            let now = self.chosen.len();
            match self.explore_branch(part, kind, column, needed) {
                Some(gain) => {
                    (best, needed) = (Some(gain), gain + SCALE);
                    self.chosen.drain(start..now);
                }
                None => self.chosen.truncate(now),
            }
        }
        for at in first..last {
            if let (_, Some(column)) = self.branches[at] {
                self.columns[column].explored = false;
            }
        }
        self.branches.truncate(first);
        best
    }

    /// Explores one branch. Selects `column` and marks it as explored afterward. If `column` is `None`,
    /// leaves the remaining units of the resource `kind` unused instead.
    fn explore_branch(
        &mut self,
        part: Subproblem,
        kind: usize,
        column: Option<usize>,
        needed: i64,
    ) -> Option<i64> {
        let Some(column) = column else {
            let left = std::mem::take(&mut self.left[kind]);
            self.update_available(kind);
            let found = self.best_gain(part, needed);
            self.left[kind] = left;
            self.update_available(kind);
            return found;
        };
        let gain = self.columns[column].gain;
        self.chosen.push(column);
        self.take(column, -1);
        let found = self.best_gain(part, needed - gain);
        self.take(column, 1);
        self.columns[column].explored = true;
        Some(gain + found?)
    }
}

fn add_bits<const W: usize>(bits: &mut BitSet<W>, more: &BitSet<W>) {
    let both = bits.iter_mut().zip(more);
    both.for_each(|(bits, more)| *bits |= more);
}

fn is_subset<const W: usize>(bits: &BitSet<W>, others: &BitSet<W>) -> bool {
    let mut both = bits.iter().zip(others);
    both.all(|(own, other)| own & !other == 0)
}

fn has_bit(bits: &[u64], kind: usize) -> bool {
    bits[kind / 64] & 1 << (kind % 64) != 0
}

/// Returns the root of `at` in the union-find forest.
fn find_root(parents: &mut [usize], mut at: usize) -> usize {
    while parents[at] != at {
        parents[at] = parents[parents[at]];
        at = parents[at];
    }
    at
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::solver::UnitKind;
    use crate::workload::SplitMix;

    /// Returns the best gain from the sets at index `set` and later, by exhaustive search.
    fn explored(sets: &CandidateSets, set: usize, left: &mut [u32]) -> i64 {
        if set == sets.len() {
            return 0;
        }
        let mut best = explored(sets, set + 1, left);
        let mut use_up = sets.uses(set).iter().map(|(kind, _)| *kind);
        let before = left.to_vec();
        let fits = use_up.all(|kind| {
            let available = left[kind] > 0;
            left[kind] = left[kind].saturating_sub(1);
            available
        });
        if fits {
            best = best.max(sets.gains[set] + explored(sets, set, left));
        }
        left.copy_from_slice(&before);
        best
    }

    #[test]
    fn matches_exhaustive_search() {
        for seed in 0..400 {
            let mut rng = SplitMix(seed);
            let kind = |count: usize| UnitKind {
                value: 0,
                standalone: 0,
                count: count as u32,
                title: 0,
                placements: [].into(),
            };
            let kinds: Vec<UnitKind> = (0..3 + rng.next_below(6))
                .map(|_| kind(1 + rng.next_below(2)))
                .collect();
            let mut sets = CandidateSets::new(&kinds);
            for offer in 0..1 + rng.next_below(4) {
                let limit = (rng.next_below(3) == 0).then(|| sets.add_resource(1));
                let units = 1 + rng.next_below(3);
                for _ in 0..1 + rng.next_below(3) {
                    let units: Vec<(usize, usize)> = (0..units)
                        .map(|_| (rng.next_below(kinds.len()), 0))
                        .collect();
                    sets.add((offer, limit), &units, 1 + rng.next_below(50) as i64);
                }
            }
            let best = explored(&sets, 0, &mut sets.counts.clone());
            sets.add_cliques();
            let result = choose(&sets, 0, &mut WorkBudget::new(u64::MAX)).unwrap();
            assert_eq!((result.gain, result.proven), (best, true), "seed {seed}");
            let gains = result.sets.iter().map(|chosen| {
                let same = |set: &usize| sets.to_chosen_set(*set) == *chosen;
                let gains = (0..sets.len()).filter(same).map(|set| sets.gains[set]);
                gains.max().unwrap_or(0)
            });
            assert_eq!(gains.sum::<i64>(), best, "seed {seed}");
        }
    }
}
