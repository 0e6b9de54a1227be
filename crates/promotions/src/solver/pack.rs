//! Chooses among listed sets so that the units there are gain the most (weighted set packing).
//!
//! Every kind of unit gets a price, such that no set gains more than its units are worth. Then no choice gains
//! more than all units are worth (LP duality). The loss of a set is how much less it gains than its units are
//! worth; the loss of an unused unit is its price. A solution is below the bound by the sum of its losses. The
//! prices are improved step by step (subgradient method). Sets with too large a loss are dropped, and parts
//! that share no unit are solved separately, by branching on the kind with the fewest options, smallest loss
//! first.
//!
//! All arithmetic is in whole numbers. The budget counts steps, and always suffices for some solution.

mod prices;
mod sets;

use super::{ChosenSet, Work};
pub(super) use sets::Sets;

/// Parts of a minor unit in which gains, prices and losses are counted.
const FINE: i64 = 1 << 12;
/// In these parts, what all units together may be worth, so that every sum fits.
const WORTH_MAX: i64 = 1 << 46;
/// The most steps of one search.
const STEPS_MAX: u64 = 25_000;
/// How often prices are bettered at most, and how many steps are then tried, turn by turn: what one finds
/// tells the next what to leave out.
const TURNS: [(u32, u64); 2] = [(40, 5_000), (40, STEPS_MAX)];
/// What a choice costs besides looking at its sets, how much of what sets use is priced in one step, and
/// how many steps are one step of work.
const CHOICE_STEPS: u64 = 30;
const PRICED_A_STEP: u64 = 4;
const STEPS_A_WORK: u64 = 2;
/// The number of a kind that no set uses.
const UNUSED: usize = usize::MAX;

/// What was found.
pub(super) struct Packed {
    pub gain: i64,
    pub sets: Vec<ChosenSet>,
    /// Whether nothing gains more.
    pub proven: bool,
}

/// The sets that gain the most together; `None` where amounts are too large to be counted here, or there
/// are too many kinds.
/// It does not look for a gain of `beat` or less.
pub(super) fn choose(sets: &Sets, beat: i64, work: &mut Work) -> Option<Packed> {
    let most = sets.gains.iter().max().copied().unwrap_or(0);
    let units: i64 = sets.counts.iter().map(|count| i64::from(*count)).sum();
    if most.saturating_mul(units).max(beat) > WORTH_MAX / FINE {
        return None;
    }
    let (numbers, used) = sets.numbers();
    match used {
        0..=128 => Some(packed::<2>(sets, &numbers, beat, work)),
        129..=512 => Some(packed::<8>(sets, &numbers, beat, work)),
        513..=4_608 => Some(packed::<72>(sets, &numbers, beat, work)),
        _ => None,
    }
}

/// With so many words for the kinds that sets use: most often very few, which is quick.
fn packed<const W: usize>(sets: &Sets, numbers: &[usize], beat: i64, work: &mut Work) -> Packed {
    let mut search = Search::<W>::new(sets, numbers);
    let (gain, chosen) = search.run(
        beat.max(0) * FINE,
        STEPS_MAX.min(work.left().saturating_mul(STEPS_A_WORK)),
    );
    work.spend(search.steps / STEPS_A_WORK);
    Packed {
        gain: gain / FINE,
        sets: chosen.into_iter().map(|set| sets.chosen(set)).collect(),
        proven: !search.cut,
    }
}

/// Kinds, a bit each.
type Bits<const W: usize> = [u64; W];

/// A set as the search sees it.
struct Column<const W: usize> {
    /// The caller's set.
    set: usize,
    /// In `FINE` parts, as everything here.
    gain: i64,
    /// What it gains less than its units are worth.
    loss: i64,
    /// How many of it there are units for.
    most: i64,
    /// Where what it uses is in `Search::uses`, and the kinds of it.
    from: usize,
    to: usize,
    bits: Bits<W>,
    /// Whether it uses several of one kind.
    several: bool,
    /// Whether all that begins with it was tried already.
    tried: bool,
}

/// Kinds that sets bind together, and these sets: where they are in `Search::kinds` and `Search::open`.
#[derive(Clone, Copy)]
struct Part {
    kinds: (usize, usize),
    open: (usize, usize),
}

impl Part {
    fn sets(self) -> usize {
        self.open.1 - self.open.0
    }
}

/// Kinds are here those that sets use, numbered anew.
struct Search<const W: usize> {
    /// Once prices are settled the least loss first, and so wherever columns are listed.
    columns: Vec<Column<W>>,
    /// What the columns use, and how much of each.
    uses: Vec<(usize, i64)>,
    /// The kinds that something is left of, and those that a part's columns use.
    there: Bits<W>,
    used: Bits<W>,
    /// What is left of each kind, and what one is worth.
    left: Vec<i64>,
    prices: Vec<i64>,
    chosen: Vec<usize>,
    steps: u64,
    /// The most steps of this turn.
    steps_max: u64,
    /// Whether ways were left out because the steps ended.
    cut: bool,
    /// What is still open, choice upon choice: kinds, columns, and the ways to go on, each with what it
    /// loses and the column that it begins with, or none to use no more of the kind.
    kinds: Vec<usize>,
    open: Vec<usize>,
    todo: Vec<(i64, Option<usize>)>,
    /// How many columns each kind has, and the kind that stands for all that it shares them with.
    ways: Vec<u32>,
    leader: Vec<usize>,
}

impl<const W: usize> Search<W> {
    fn new(sets: &Sets, numbers: &[usize]) -> Search<W> {
        // Of sets that use the same only the best is kept.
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
            there: [0; W],
            used: [0; W],
            columns: Vec::with_capacity(order.len()),
            uses: Vec::with_capacity(order.len() * 3),
            prices: vec![0; left.len()],
            chosen: Vec::new(),
            steps: 0,
            steps_max: 0,
            cut: false,
            kinds: Vec::new(),
            open: Vec::new(),
            todo: Vec::new(),
            ways: vec![0; left.len()],
            leader: vec![0; left.len()],
            left,
        };
        (0..search.left.len()).for_each(|kind| search.note_left(kind));
        (order.into_iter()).for_each(|set| search.add(sets, numbers, set));
        search.leave_dominated_out();
        search
    }

    /// Leaves out sets beside which another gains as much with no more than the same.
    fn leave_dominated_out(&mut self) {
        let mut order: Vec<(i64, usize)> = (self.columns.iter().enumerate())
            .map(|(at, column)| (-column.gain, at))
            .collect();
        order.sort_unstable();
        // By the kind that they name first, the last that is kept, and the one that was kept before each.
        let mut last: Vec<Option<usize>> = vec![None; self.left.len()];
        let mut before: Vec<Option<usize>> = vec![None; self.columns.len()];
        let mut is_kept = vec![false; self.columns.len()];
        for (_, at) in order {
            let uses = self.uses(at);
            let beside = |(kind, _): &(usize, i64)| {
                let mut kept = std::iter::successors(last[*kind], |other| before[*other]);
                kept.any(|other| self.is_within(other, at))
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

    /// Whether a column uses no more than another.
    fn is_within(&self, column: usize, other: usize) -> bool {
        let there = |(kind, count): &(usize, i64)| {
            let same = self.uses(other).iter().find(|(used, _)| used == kind);
            same.is_some_and(|(_, there)| there >= count)
        };
        is_within(&self.columns[column].bits, &self.columns[other].bits)
            && (!self.columns[column].several || self.uses(column).iter().all(there))
    }

    /// Notes whether something is left of a kind.
    fn note_left(&mut self, kind: usize) {
        let (word, bit) = (&mut self.there[kind / 64], 1 << (kind % 64));
        match self.left[kind] > 0 {
            true => *word |= bit,
            false => *word &= !bit,
        }
    }

    fn add(&mut self, sets: &Sets, numbers: &[usize], set: usize) {
        let (from, mut bits) = (self.uses.len(), [0; W]);
        for kind in sets.uses(set).iter().map(|(kind, _)| numbers[*kind]) {
            match self.uses[from..].last_mut() {
                Some((last, count)) if *last == kind => *count += 1,
                _ => self.uses.push((kind, 1)),
            }
        }
        let gain = sets.gains[set] * FINE;
        // To begin with, all that a set uses bears the same part of what it gains.
        let each = gain / sets.uses(set).len() as i64 + 1;
        let mut most = i64::MAX;
        for (kind, count) in &self.uses[from..] {
            self.prices[*kind] = self.prices[*kind].max(each);
            most = most.min(self.left[*kind] / count);
            bits[kind / 64] |= 1 << (kind % 64);
        }
        self.columns.push(Column {
            set,
            gain,
            loss: 0,
            most,
            several: self.uses[from..].iter().any(|(_, count)| *count > 1),
            from,
            to: self.uses.len(),
            bits,
            tried: false,
        });
    }

    /// The sets of the best choice within so many steps, and what it gains.
    fn run(&mut self, beat: i64, steps_max: u64) -> (i64, Vec<usize>) {
        let (mut gain, columns) = self.greedy();
        let mut chosen = self.sets_of(&columns);
        self.kinds.extend(0..self.left.len());
        self.open.extend(0..self.columns.len());
        let all = self.since(0, 0);
        for (rounds, steps) in TURNS {
            self.better_prices(gain.max(beat) + FINE, rounds);
            self.settle();
            self.steps_max = steps_max.min(self.steps + steps);
            self.cut = false;
            if let Some(better) = self.best(all, gain.max(beat) + FINE) {
                gain = better;
                let columns = std::mem::take(&mut self.chosen);
                chosen = self.sets_of(&columns);
            }
            if !self.cut || self.steps >= steps_max {
                break;
            }
        }
        (gain, chosen)
    }

    fn sets_of(&self, columns: &[usize]) -> Vec<usize> {
        columns.iter().map(|at| self.columns[*at].set).collect()
    }

    /// Takes the set that gains most for what it uses, as often as it can, and then the next.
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
        is_within(&column.bits, &self.there)
            && (!column.several || uses.all(|(kind, count)| self.left[*kind] >= *count))
    }

    fn take(&mut self, column: usize, times: i64) {
        let Column { from, to, .. } = self.columns[column];
        for at in from..to {
            let (kind, count) = self.uses[at];
            self.left[kind] += times * count;
            self.note_left(kind);
        }
    }

    /// What a set gains more than its units are worth.
    fn over(&self, column: usize) -> i64 {
        let uses = self.uses(column).iter();
        let worth: i64 = uses.map(|(kind, count)| self.prices[*kind] * count).sum();
        self.columns[column].gain - worth
    }

    /// What the units that are left of a part's kinds are worth.
    fn bound(&self, part: Part) -> i64 {
        let worth = |kind: &usize| self.prices[*kind] * self.left[*kind];
        self.kinds[part.kinds.0..part.kinds.1]
            .iter()
            .map(worth)
            .sum()
    }

    /// The most that is gained with what is left, where that is at least `needed`; what was chosen for
    /// it is added to `chosen`.
    fn best(&mut self, among: Part, needed: i64) -> Option<i64> {
        let (kinds, open) = (self.kinds.len(), self.open.len());
        let found = match self.narrowed(among, needed) {
            Some(part) if part.sets() == 0 => Some(0),
            Some(part) => self.divided(part, needed),
            None => None,
        };
        self.kinds.truncate(kinds);
        self.open.truncate(open);
        found
    }

    /// What is left of a part when sets that cannot be made, or lose too much, are left out; `None`
    /// where nothing gains what is needed.
    fn narrowed(&mut self, among: Part, needed: i64) -> Option<Part> {
        self.steps += CHOICE_STEPS;
        let mut may_lose = self.bound(among) - needed;
        if may_lose < 0 {
            return None;
        }
        let (kinds, open) = (self.kinds.len(), self.open.len());
        self.kinds.extend_from_within(among.kinds.0..among.kinds.1);
        self.open_possible(among, may_lose);
        may_lose -= self.leave_out(kinds);
        while self.last_loses(open, may_lose) {
            self.leave_losing_out(open, may_lose);
            may_lose -= self.leave_out(kinds);
        }
        if may_lose < 0 {
            return None;
        }
        let part = self.since(kinds, open);
        self.count_ways(part);
        Some(part)
    }

    /// Whether any of the open sets from a place on loses more than it may.
    fn last_loses(&self, from: usize, may_lose: i64) -> bool {
        let last = self.open[from..].last();
        last.is_some_and(|open| self.columns[*open].loss > may_lose)
    }

    /// The part that was noted since there were so many kinds and columns.
    fn since(&self, kinds: usize, open: usize) -> Part {
        Part {
            kinds: (kinds, self.kinds.len()),
            open: (open, self.open.len()),
        }
    }

    /// Opens those sets of a part that can still be made, were not tried and lose no more than they may, and
    /// notes what they use.
    fn open_possible(&mut self, among: Part, may_lose: i64) {
        let open = &self.open[among.open.0..among.open.1];
        let few = open.partition_point(|open| self.columns[*open].loss <= may_lose);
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
            if !column.tried && self.fits(column) {
                add_bits(&mut self.used, &column.bits);
                kept += 1;
            }
        }
        self.open.truncate(kept);
    }

    /// Leaves out the open sets from a place on that lose more than they may, and notes what the others
    /// use.
    fn leave_losing_out(&mut self, from: usize, may_lose: i64) {
        while self.last_loses(from, may_lose) {
            self.open.pop();
        }
        self.used = [0; W];
        for open in &self.open[from..] {
            add_bits(&mut self.used, &self.columns[*open].bits);
        }
        self.steps += (self.open.len() - from) as u64;
    }

    /// Counts the sets of each of a part's kinds.
    fn count_ways(&mut self, part: Part) {
        for kind in &self.kinds[part.kinds.0..part.kinds.1] {
            self.ways[*kind] = 0;
        }
        for column in &self.open[part.open.0..part.open.1] {
            let column = &self.columns[*column];
            for (kind, _) in &self.uses[column.from..column.to] {
                self.ways[*kind] += 1;
            }
        }
    }

    /// Whether sets bind all kinds of the part together that was narrowed last.
    fn is_bound(&self, part: Part) -> bool {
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

    /// Binds the kinds together that a part's sets share.
    fn bind(&mut self, part: Part) {
        for kind in &self.kinds[part.kinds.0..part.kinds.1] {
            self.leader[*kind] = *kind;
        }
        for column in &self.open[part.open.0..part.open.1] {
            let column = &self.columns[*column];
            let uses = &self.uses[column.from..column.to];
            let first = leader_of(&mut self.leader, uses[0].0);
            for (kind, _) in uses {
                let other = leader_of(&mut self.leader, *kind);
                self.leader[other] = first;
            }
        }
    }

    /// Leaves out the kinds from a place on that no set is left for, and answers what they are worth.
    fn leave_out(&mut self, from: usize) -> i64 {
        let (mut lost, mut kept) = (0, from);
        for at in from..self.kinds.len() {
            let kind = self.kinds[at];
            if !has(&self.used, kind) {
                lost += self.prices[kind] * self.left[kind];
                continue;
            }
            self.kinds[kept] = kind;
            kept += 1;
        }
        self.kinds.truncate(kept);
        lost
    }

    /// Decides apart what shares no unit, the smallest first.
    fn divided(&mut self, all: Part, needed: i64) -> Option<i64> {
        if self.is_bound(all) {
            return self.branch(all, needed);
        }
        self.bind(all);
        let mut parts: Vec<Part> = Vec::new();
        for at in all.kinds.0..all.kinds.1 {
            let kind = self.kinds[at];
            let leader = leader_of(&mut self.leader, kind);
            if leader != kind {
                continue;
            }
            let (kinds, open) = (self.kinds.len(), self.open.len());
            let mut own = [0; W];
            for at in all.kinds.0..all.kinds.1 {
                let kind = self.kinds[at];
                if leader_of(&mut self.leader, kind) == leader {
                    own[kind / 64] |= 1 << (kind % 64);
                    self.kinds.push(kind);
                }
            }
            for at in all.open.0..all.open.1 {
                if is_within(&self.columns[self.open[at]].bits, &own) {
                    self.open.push(self.open[at]);
                }
            }
            parts.push(self.since(kinds, open));
        }
        parts.sort_by_key(|part| part.sets());
        let mut to_come: i64 = parts.iter().map(|part| self.bound(*part)).sum();
        let (start, mut gained) = (self.chosen.len(), 0);
        for part in parts {
            to_come -= self.bound(part);
            let Some(more) = self.branch(part, needed - gained - to_come) else {
                self.chosen.truncate(start);
                return None;
            };
            gained += more;
        }
        Some(gained)
    }

    /// Notes the ways to go on with the kind that has the fewest, the least loss first. Answers the kind.
    fn list_ways(&mut self, part: Part, may_lose: i64) -> Option<usize> {
        let left_out = |kind: usize| self.prices[kind] * self.left[kind];
        let priced = self.kinds[part.kinds.0..part.kinds.1].iter().copied();
        let priced = priced.filter(|kind| self.prices[*kind] > 0);
        let kind = priced.min_by_key(|kind| {
            let ways = self.ways[*kind] + u32::from(left_out(*kind) <= may_lose);
            (ways, *kind)
        })?;
        let from = self.todo.len();
        let left_out = left_out(kind);
        if left_out <= may_lose {
            self.todo.push((left_out, None));
        }
        for at in part.open.0..part.open.1 {
            let column = self.open[at];
            if has(&self.columns[column].bits, kind) {
                self.todo.push((self.columns[column].loss, Some(column)));
            }
        }
        self.todo[from..].sort_unstable();
        Some(kind)
    }

    /// Tries every way to go on with a part that nothing divides.
    fn branch(&mut self, part: Part, mut needed: i64) -> Option<i64> {
        let bound = self.bound(part);
        let first = self.todo.len();
        let kind = self.list_ways(part, bound - needed)?;
        let last = self.todo.len();
        let (start, mut best) = (self.chosen.len(), None);
        for at in first..last {
            let (loss, column) = self.todo[at];
            if loss > bound - needed {
                break;
            }
            if self.steps > self.steps_max && at > first {
                self.cut = true;
                break;
            }
            let now = self.chosen.len();
            match self.go(part, (kind, column), needed) {
                Some(gain) => {
                    (best, needed) = (Some(gain), gain + FINE);
                    self.chosen.drain(start..now);
                }
                None => self.chosen.truncate(now),
            }
        }
        for at in first..last {
            if let (_, Some(column)) = self.todo[at] {
                self.columns[column].tried = false;
            }
        }
        self.todo.truncate(first);
        best
    }

    /// What is gained one way: with a set, which is then tried, or with no more of a kind.
    fn go(
        &mut self,
        part: Part,
        (kind, column): (usize, Option<usize>),
        needed: i64,
    ) -> Option<i64> {
        let Some(column) = column else {
            let left = std::mem::take(&mut self.left[kind]);
            self.note_left(kind);
            let found = self.best(part, needed);
            self.left[kind] = left;
            self.note_left(kind);
            return found;
        };
        let gain = self.columns[column].gain;
        self.chosen.push(column);
        self.take(column, -1);
        let found = self.best(part, needed - gain);
        self.take(column, 1);
        self.columns[column].tried = true;
        Some(gain + found?)
    }
}

fn add_bits<const W: usize>(bits: &mut Bits<W>, more: &Bits<W>) {
    let both = bits.iter_mut().zip(more);
    both.for_each(|(bits, more)| *bits |= more);
}

fn is_within<const W: usize>(bits: &Bits<W>, others: &Bits<W>) -> bool {
    let mut both = bits.iter().zip(others);
    both.all(|(own, other)| own & !other == 0)
}

/// Whether a kind is among those that are noted as bits.
fn has(bits: &[u64], kind: usize) -> bool {
    bits[kind / 64] & 1 << (kind % 64) != 0
}

/// The kind that stands for all that a kind shares sets with.
fn leader_of(leader: &mut [usize], mut at: usize) -> usize {
    while leader[at] != at {
        leader[at] = leader[leader[at]];
        at = leader[at];
    }
    at
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::solver::Kind;
    use crate::workload::SplitMix;

    /// The most that can be gained with the sets from `set` on, by trying everything.
    fn tried(sets: &Sets, set: usize, left: &mut [u32]) -> i64 {
        if set == sets.len() {
            return 0;
        }
        let mut best = tried(sets, set + 1, left);
        let mut use_up = sets.uses(set).iter().map(|(kind, _)| *kind);
        let before = left.to_vec();
        let fits = use_up.all(|kind| {
            let there = left[kind] > 0;
            left[kind] = left[kind].saturating_sub(1);
            there
        });
        if fits {
            best = best.max(sets.gains[set] + tried(sets, set, left));
        }
        left.copy_from_slice(&before);
        best
    }

    #[test]
    fn as_much_is_gained_as_by_trying_everything() {
        for seed in 0..400 {
            let mut dice = SplitMix(seed);
            let kind = |count: usize| Kind {
                value: 0,
                alone: 0,
                count: count as u32,
                title: 0,
                places: [].into(),
            };
            let kinds: Vec<Kind> = (0..3 + dice.roll(6))
                .map(|_| kind(1 + dice.roll(2)))
                .collect();
            let mut sets = Sets::new(&kinds);
            for offer in 0..1 + dice.roll(4) {
                let limit = (dice.roll(3) == 0).then(|| sets.limit(1));
                let units = 1 + dice.roll(3);
                for _ in 0..1 + dice.roll(3) {
                    let units: Vec<(usize, usize)> =
                        (0..units).map(|_| (dice.roll(kinds.len()), 0)).collect();
                    sets.add((offer, limit), &units, 1 + dice.roll(50) as i64);
                }
            }
            let best = tried(&sets, 0, &mut sets.counts.clone());
            sets.add_cliques();
            let packed = choose(&sets, 0, &mut Work::new(u64::MAX)).unwrap();
            assert_eq!((packed.gain, packed.proven), (best, true), "seed {seed}");
            let gains = packed.sets.iter().map(|chosen| {
                let same = |set: &usize| sets.chosen(*set) == *chosen;
                let gains = (0..sets.len()).filter(same).map(|set| sets.gains[set]);
                gains.max().unwrap_or(0)
            });
            assert_eq!(gains.sum::<i64>(), best, "seed {seed}");
        }
    }
}
