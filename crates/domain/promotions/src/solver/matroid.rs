//! Solves offers of the form "any n for a price".
//!
//! Given the number of sets for each promotion, the best units can be found exactly. A unit's value in a set
//! does not depend on the promotion, so the feasible selections of units form a transversal matroid. It is
//! therefore optimal to greedily add the most expensive unit that an augmenting path can reach (Edmonds and
//! Fulkerson 1965).
//!
//! The number of sets for each promotion is found by branch and bound, visiting the promotions in id order.
//! The gain is submodular: adding other sets never increases a set's gain. This gives two pruning rules:
//!
//! - Once a set has no gain, no more sets are tried for that promotion.
//! - The combined gain of the remaining promotions is at most the sum of their individual gains.
//!
//! Promotions that share no unit are solved separately. The search budget counts steps rather than time, so
//! slow and fast lanes find the same result. If the budget runs out, the best result so far is returned. It
//! is never worse than the greedy solution, but is not `proven`.

use std::collections::BTreeMap;

use super::WorkBudget;

/// The maximum number of steps in one search. This many steps take about a millisecond on a slow lane. A step
/// checks whether one promotion can transfer a unit to another or take an unassigned unit.
const STEPS_MAX: u64 = 100_000;

/// A group of identical units.
pub(crate) struct UnitGroup {
    /// The unit price after its best standalone discount, in minor units. Never negative.
    pub net: i64,
    pub count: u32,
    /// The promotions that can take these units, in ascending order.
    pub sets: Vec<usize>,
}

#[derive(Clone, Copy)]
pub(crate) struct SetOffer {
    pub units: u32,
    /// The price of a whole set, in minor units.
    pub price: i64,
}

/// The sets chosen for one promotion.
pub(crate) struct Choice {
    pub promotion: usize,
    /// The total price of the promotion's sets, in minor units.
    pub price: i64,
    /// The units taken, as (index of the unit group, count).
    pub taken: Vec<(usize, u32)>,
}

/// Chooses the sets that give the largest total discount on the units' `net` prices.
/// Returns them sorted by promotion, and whether they are proven optimal.
pub(crate) fn choose_sets(
    units: &[UnitGroup],
    work: &mut WorkBudget,
    offer: impl Fn(usize) -> Option<SetOffer>,
) -> (Vec<Choice>, bool) {
    let mut choices = Vec::new();
    let mut all_proven = true;
    for component in components(units, offer) {
        let (best, proven) = Search::run(&component, work);
        all_proven &= proven;
        choices.extend(component.choices(units, &best));
    }

    choices.sort_by_key(|choice| choice.promotion);
    (choices, all_proven)
}

/// A group of promotions that compete for units, either directly or through other promotions.
struct Component {
    /// Sorted in ascending order.
    promotions: Vec<usize>,
    offers: Vec<SetOffer>,
    /// Sorted by descending price.
    kinds: Vec<Kind>,
    /// For each promotion, the entries of `kinds` that it can use.
    allowed: Vec<BitSet>,
}

/// A group of units that are interchangeable for all promotions of the component.
struct Kind {
    net: i64,
    count: u32,
    /// Indexes into the `units` passed to `choose_sets`.
    members: Vec<usize>,
}

/// A set of small integers, stored as bits.
#[derive(Clone)]
struct BitSet(Vec<u64>);

impl BitSet {
    fn empty(kinds: usize) -> BitSet {
        BitSet(vec![0; kinds.div_ceil(64)])
    }

    fn from_flags(kinds: impl ExactSizeIterator<Item = bool>) -> BitSet {
        let mut bits = BitSet::empty(kinds.len());
        for (place, there) in kinds.enumerate() {
            bits.put(place, there);
        }
        bits
    }

    fn put(&mut self, place: usize, there: bool) {
        let bit = 1 << (place % 64);
        if there {
            self.0[place / 64] |= bit;
        } else {
            self.0[place / 64] &= !bit;
        }
    }

    fn is_subset(&self, other: &BitSet) -> bool {
        self.0.iter().zip(&other.0).all(|(a, b)| a & !b == 0)
    }

    /// Returns the smallest element that is in both sets.
    fn first_common(&self, other: &BitSet) -> Option<usize> {
        let both = self.0.iter().zip(&other.0).map(|(a, b)| a & b);
        both.enumerate()
            .find(|(_, word)| *word != 0)
            .map(|(at, word)| at * 64 + word.trailing_zeros() as usize)
    }
}

/// Splits the promotions into connected components by the units that they share. A promotion that gains
/// nothing by itself is dropped, because it cannot gain anything alongside others.
fn components(units: &[UnitGroup], offer: impl Fn(usize) -> Option<SetOffer>) -> Vec<Component> {
    let mut members: BTreeMap<usize, Vec<usize>> = BTreeMap::new();
    for (at, unit) in units.iter().enumerate() {
        for set in &unit.sets {
            members.entry(*set).or_default().push(at);
        }
    }

    let mut offers: BTreeMap<usize, SetOffer> = BTreeMap::new();
    for (promotion, members) in &mut members {
        members.sort_by_key(|at| (-units[*at].net, *at));
        if let Some(offer) = offer(*promotion)
            && first_set_gains(units, members, offer)
        {
            offers.insert(*promotion, offer);
        }
    }

    drop_dominated(units.len(), &members, &mut offers);
    groups_of(units, &offers)
        .into_iter()
        .map(|promotions| Component::new(units, promotions, &offers))
        .collect()
}

/// Drops an offer if another one has the same set size, costs no more and covers all of the same units. If
/// two offers are equal, the first is kept.
fn drop_dominated(
    units: usize,
    members: &BTreeMap<usize, Vec<usize>>,
    offers: &mut BTreeMap<usize, SetOffer>,
) {
    let mut by_size: BTreeMap<u32, Vec<(i64, usize)>> = BTreeMap::new();
    for (promotion, offer) in offers.iter() {
        let same_size = by_size.entry(offer.units).or_default();
        same_size.push((offer.price, *promotion));
    }

    for same_size in by_size.values_mut() {
        same_size.sort_unstable();
        let mut kept: Vec<BitSet> = Vec::new();
        for (_, promotion) in same_size {
            let mut own = BitSet::empty(units);
            members[promotion].iter().for_each(|at| own.put(*at, true));
            if kept.iter().any(|better| own.is_subset(better)) {
                _ = offers.remove(promotion)
            } else {
                kept.push(own)
            }
        }
    }
}

fn first_set_gains(units: &[UnitGroup], most_expensive_first: &[usize], offer: SetOffer) -> bool {
    let mut needed = i128::from(offer.units);
    let mut worth = 0;
    for at in most_expensive_first {
        let taken = needed.min(i128::from(units[*at].count));
        worth += taken * i128::from(units[*at].net);
        needed -= taken;
    }
    needed == 0 && worth > i128::from(offer.price)
}

/// Groups the promotions so that any two that share a unit are in the same group.
fn groups_of(units: &[UnitGroup], offers: &BTreeMap<usize, SetOffer>) -> Vec<Vec<usize>> {
    let mut group_of: BTreeMap<usize, usize> = offers.keys().map(|p| (*p, *p)).collect();
    for unit in units {
        let mut here = unit
            .sets
            .iter()
            .filter_map(|set| group_of.get(set).copied());
        let Some(first) = here.next() else {
            continue;
        };

        let others: Vec<usize> = here.filter(|group| *group != first).collect();
        if !others.is_empty() {
            for group in group_of.values_mut().filter(|g| others.contains(g)) {
                *group = first;
            }
        }
    }

    let mut groups: BTreeMap<usize, Vec<usize>> = BTreeMap::new();
    for (promotion, group) in group_of {
        groups.entry(group).or_default().push(promotion);
    }
    groups.into_values().collect()
}

impl Component {
    fn new(
        units: &[UnitGroup],
        promotions: Vec<usize>,
        offers: &BTreeMap<usize, SetOffer>,
    ) -> Self {
        let mut kinds: BTreeMap<(i64, Vec<bool>), Kind> = BTreeMap::new();
        for (at, unit) in units.iter().enumerate() {
            let allowed: Vec<bool> = promotions.iter().map(|p| unit.sets.contains(p)).collect();
            if !allowed.contains(&true) {
                continue;
            }

            let kind = kinds.entry((-unit.net, allowed)).or_insert_with(|| Kind {
                net: unit.net,
                count: 0,
                members: Vec::new(),
            });
            kind.count = kind.count.saturating_add(unit.count);
            kind.members.push(at);
        }

        let allowed =
            |place: usize| BitSet::from_flags(kinds.keys().map(|(_, allowed)| allowed[place]));
        Component {
            offers: promotions.iter().map(|p| offers[p]).collect(),
            allowed: (0..promotions.len()).map(allowed).collect(),
            promotions,
            kinds: kinds.into_values().collect(),
        }
    }

    /// Converts a solution into the units that each promotion takes. Drops promotions whose sets have no
    /// gain, which can happen only if the search was interrupted.
    fn choices(&self, units: &[UnitGroup], taken: &Incumbent) -> Vec<Choice> {
        let mut choices: Vec<Choice> =
            itertools::izip!(&self.promotions, &self.offers, &taken.sets)
                .map(|(promotion, offer, sets)| Choice {
                    promotion: *promotion,
                    price: offer.price * i64::from(*sets),
                    taken: Vec::new(),
                })
                .collect();

        for (place, kind) in self.kinds.iter().enumerate() {
            let mut left = kind.members.iter().map(|at| (*at, units[*at].count));
            let mut open = left.next();
            for (choice, by_kind) in choices.iter_mut().zip(&taken.by_promotion) {
                let mut wanted = by_kind[place];
                while let Some((at, count)) = open
                    && wanted > 0
                {
                    let part = wanted.min(count);
                    wanted -= part;
                    choice.taken.push((at, part));
                    open = match count - part {
                        0 => left.next(),
                        rest => Some((at, rest)),
                    };
                }
            }
        }

        choices.retain(|choice| {
            let worth: i128 = choice
                .taken
                .iter()
                .map(|&(at, count)| i128::from(units[at].net) * i128::from(count))
                .sum();
            worth > i128::from(choice.price)
        });

        choices
    }
}

/// The best solution found so far.
struct Incumbent {
    /// The number of sets for each promotion.
    sets: Vec<u32>,
    /// For each promotion, the number of units that it takes from each entry of `Component::kinds`.
    by_promotion: Vec<Vec<u32>>,
    gain: i128,
}

/// A reversible change to the search state.
#[derive(Clone, Copy)]
enum Move {
    /// A promotion takes an unassigned unit.
    Take { by: usize, kind: usize },
    /// A promotion transfers a unit to another.
    Transfer { from: usize, to: usize, kind: usize },
    /// A set is complete.
    Close { by: usize },
}

/// The current assignment of units to sets during the search. Every change can be undone.
struct State<'c> {
    component: &'c Component,
    sets: Vec<u32>,
    /// The promotions that have at least one set, in the order in which they completed their first set.
    holders: Vec<usize>,
    by_promotion: Vec<Vec<u32>>,
    /// For each promotion, the entries of `Component::kinds` from which it holds a unit.
    held: Vec<BitSet>,
    /// The number of unassigned units in each entry of `Component::kinds`. `free` has a bit for each nonzero
    /// count.
    left: Vec<u32>,
    free: BitSet,
    /// The total discount from the sets. This is a sum of products, so it could overflow an `i64`.
    gain: i128,
    moves: Vec<Move>,
}

impl<'c> State<'c> {
    fn empty(component: &'c Component) -> State<'c> {
        let kinds = &component.kinds;
        let promotions = component.offers.len();
        State {
            component,
            sets: vec![0; promotions],
            holders: Vec::new(),
            by_promotion: vec![vec![0; kinds.len()]; promotions],
            held: vec![BitSet::empty(kinds.len()); promotions],
            left: kinds.iter().map(|kind| kind.count).collect(),
            free: BitSet::from_flags(kinds.iter().map(|kind| kind.count > 0)),
            gain: 0,
            moves: Vec::new(),
        }
    }

    fn apply(&mut self, change: Move) {
        match change {
            Move::Take { by, kind } => {
                self.change(by, kind, 1);
                self.left[kind] -= 1;
                self.free.put(kind, self.left[kind] > 0);
                self.gain += i128::from(self.component.kinds[kind].net);
            }
            Move::Transfer { from, to, kind } => {
                self.change(from, kind, -1);
                self.change(to, kind, 1);
            }
            Move::Close { by } => {
                self.sets[by] += 1;
                if self.sets[by] == 1 {
                    self.holders.push(by);
                }
                self.gain -= i128::from(self.component.offers[by].price);
            }
        }

        self.moves.push(change);
    }

    /// Undoes moves until only the first `moves` remain.
    fn undo_to(&mut self, moves: usize) {
        for change in self.moves.split_off(moves).into_iter().rev() {
            match change {
                Move::Take { by, kind } => {
                    self.change(by, kind, -1);
                    self.left[kind] += 1;
                    self.free.put(kind, true);
                    self.gain -= i128::from(self.component.kinds[kind].net);
                }
                Move::Transfer { from, to, kind } => {
                    self.change(to, kind, -1);
                    self.change(from, kind, 1);
                }
                Move::Close { by } => {
                    self.sets[by] -= 1;
                    if self.sets[by] == 0 {
                        let last = self.holders.pop();
                        debug_assert_eq!(last, Some(by), "moves are undone in reverse order");
                    }
                    self.gain += i128::from(self.component.offers[by].price);
                }
            }
        }
    }

    fn change(&mut self, promotion: usize, kind: usize, by: i32) {
        let count = &mut self.by_promotion[promotion][kind];
        *count = count.saturating_add_signed(by);
        self.held[promotion].put(kind, *count > 0);
    }
}

struct Search<'c> {
    component: &'c Component,
    state: State<'c>,
    best: Incumbent,
    /// For each promotion, an upper bound on the combined gain of that promotion and all later ones, assuming
    /// that no unit is assigned yet.
    gain_from: Vec<i128>,
    steps: u64,
    steps_max: u64,
    /// Scratch buffers for `find_augmenting_paths`.
    reached: Vec<usize>,
    transfers: Vec<Option<(usize, usize)>>,
}

impl<'c> Search<'c> {
    /// Returns the best sets found, and whether they are proven optimal.
    fn run(component: &'c Component, work: &mut WorkBudget) -> (Incumbent, bool) {
        let promotions = component.offers.len();
        let state = State::empty(component);
        let mut search = Search {
            component,
            best: Incumbent {
                sets: state.sets.clone(),
                by_promotion: state.by_promotion.clone(),
                gain: 0,
            },
            state,
            gain_from: vec![0; promotions + 1],
            steps: 0,
            steps_max: STEPS_MAX.min(work.remaining()),
            reached: Vec::new(),
            transfers: vec![None; promotions],
        };

        for promotion in (0..promotions).rev() {
            let alone = search.marginal_gain(promotion);
            search.gain_from[promotion] = search.gain_from[promotion + 1] + alone;
        }

        search.greedy();
        if search.best.gain < search.gain_from[0] {
            search.branch(0);
        }

        let proven = !search.is_out_of_budget();
        work.spend(search.steps);
        (search.best, proven)
    }

    fn is_out_of_budget(&self) -> bool {
        self.steps > self.steps_max
    }

    fn update_incumbent(&mut self) {
        if self.state.gain > self.best.gain {
            self.best.sets.clone_from(&self.state.sets);
            self.best.by_promotion.clone_from(&self.state.by_promotion);
            self.best.gain = self.state.gain;
        }
    }

    /// Repeatedly makes the set with the largest positive gain. A set's gain never increases later, so a
    /// promotion is reevaluated only when its previous gain is the largest (lazy greedy).
    fn greedy(&mut self) {
        let mut gain_bounds: Vec<i128> = vec![i128::MAX; self.component.offers.len()];
        while let Some(promotion) = (0..gain_bounds.len()).rev().max_by_key(|p| gain_bounds[*p])
            && gain_bounds[promotion] > 0
            && !self.is_out_of_budget()
        {
            let moves_before = self.state.moves.len();
            let gain_before = self.state.gain;
            gain_bounds[promotion] = 0;
            if self.make_gaining_set(promotion) {
                let gain = self.state.gain - gain_before;
                gain_bounds[promotion] = gain;
                if gain_bounds.iter().any(|gain_bound| *gain_bound > gain) {
                    self.state.undo_to(moves_before);
                }
            }
        }

        self.update_incumbent();
        self.state.undo_to(0);
        debug_assert_eq!(self.state.gain, 0, "undoing every move leaves no gain");
    }

    /// Tries each number of sets for `promotion` that could still improve on the best solution.
    ///
    /// Adding sets can only reduce the gain available to later promotions, so `rest_adds_max` remains a valid
    /// bound without being recomputed.
    fn branch(&mut self, promotion: usize) {
        let before = self.state.moves.len();
        let rest = promotion + 1;
        let promotions = self.component.offers.len();
        let mut rest_adds_max = self.gain_from[rest];

        loop {
            self.update_incumbent();
            if self.state.gain + rest_adds_max > self.best.gain {
                rest_adds_max = (rest..promotions).map(|p| self.marginal_gain(p)).sum();
            }
            // For the last promotion, `marginal_gain` has already found the optimum.
            if rest + 1 < promotions && self.state.gain + rest_adds_max > self.best.gain {
                self.branch(rest);
            }
            if self.is_out_of_budget() || !self.make_gaining_set(promotion) {
                break;
            }
        }

        self.state.undo_to(before);
    }

    /// Returns the gain from adding only this promotion's sets to the current assignment.
    fn marginal_gain(&mut self, promotion: usize) -> i128 {
        let moves_before = self.state.moves.len();
        let gain_before = self.state.gain;
        while !self.is_out_of_budget() && self.make_gaining_set(promotion) {}
        self.update_incumbent();
        let gain = self.state.gain - gain_before;
        self.state.undo_to(moves_before);
        gain
    }

    /// Builds one more set for a promotion from the best available units. Changes nothing and returns false
    /// if there are too few units or the set has no gain.
    fn make_gaining_set(&mut self, promotion: usize) -> bool {
        let moves_before = self.state.moves.len();
        let gain_before = self.state.gain;
        let units = self.component.offers[promotion].units;
        let complete = (0..units).all(|_| self.add_unit(promotion));
        if complete {
            self.state.apply(Move::Close { by: promotion });
        }
        let gains = complete && self.state.gain > gain_before;
        if !gains {
            self.state.undo_to(moves_before);
        }
        gains
    }

    /// Adds the most expensive reachable unit to the sets for `promotion`. The unit is added either directly
    /// or through an augmenting path, in which each promotion passes one of its units to the next.
    fn add_unit(&mut self, promotion: usize) -> bool {
        self.find_augmenting_paths(promotion);
        self.steps += self.reached.len() as u64;

        let allowed = &self.component.allowed;
        let free = &self.state.free;
        let Some((kind, by)) = self
            .reached
            .iter()
            .filter_map(|by| Some((allowed[*by].first_common(free)?, *by)))
            .min_by_key(|(kind, _)| *kind)
        else {
            return false;
        };

        self.state.apply(Move::Take { by, kind });
        let mut from = by;
        while let Some((to, kind)) = self.transfers[from] {
            self.state.apply(Move::Transfer { from, to, kind });
            from = to;
        }
        true
    }

    /// Runs a breadth-first search for promotions that can pass a unit to `promotion`, directly or through
    /// others. For each one found, `transfers` records the unit that it would pass on and the recipient.
    fn find_augmenting_paths(&mut self, promotion: usize) {
        self.transfers.fill(None);
        self.reached.clear();
        self.reached.push(promotion);

        let mut next = 0;
        while let Some(&to) = self.reached.get(next) {
            next += 1;
            let allowed = &self.component.allowed[to];
            for &from in &self.state.holders {
                self.steps += 1;
                if from == promotion || self.transfers[from].is_some() {
                    continue;
                }
                if let Some(kind) = allowed.first_common(&self.state.held[from]) {
                    self.transfers[from] = Some((to, kind));
                    self.reached.push(from);
                }
            }
        }
    }
}
