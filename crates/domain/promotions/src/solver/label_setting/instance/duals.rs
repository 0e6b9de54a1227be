//! Tightens the upper bound with dual prices on set positions (LP duality).
//!
//! A unit's net gain is the most that it can gain in any position, after paying that position's price. If the
//! prices satisfy the constraints on `OfferModel::prices`, no solution gains more than the sum of the net
//! gains. Any such prices therefore give a correct result, and better prices only end the search sooner.
//!
//! The prices are optimized by the subgradient method with Polyak's step size (Polyak 1969). All arithmetic
//! is on integers, so the result is the same on every machine.

use super::{Instance, OfferKind, OfferModel, SCALE, distinct_set_bound, div_ceil};
use crate::solver::{Placement, Reward, UnitKind, part_discount};

/// The maximum number of subgradient iterations.
const ITERATIONS_MAX: u64 = 120;
/// The step size is halved after this many iterations without a better bound.
const PATIENCE: u32 = 6;
/// The fixed-point value of a full step. The optimization stops when halving reduces the step to zero.
const FULL_STEP: i128 = 256;
/// The fixed-point scale of subgradients.
const GRADIENT_SCALE: i128 = 256;

impl Instance {
    /// Fills `discounts` with each unit's discount in each set part that the unit can fill.
    pub(super) fn compute_discounts(&mut self) {
        let places = self.kinds.iter().map(|unit| unit.placements.len());
        self.discounts.reserve(places.sum());
        for unit in &mut self.kinds {
            let off = |place: &Placement| match &self.offers[place.offer].kind {
                OfferKind::Parts { parts, whole, .. } => {
                    let off = part_discount(unit.value, parts[place.part].1, *whole);
                    i128::from(off) * SCALE
                }
                OfferKind::Cheapest { reward, .. } => {
                    i128::from(reward.discount_on(unit.value)) * SCALE
                }
                OfferKind::Different { tiers, .. } => {
                    distinct_set_bound(tiers.iter().copied(), 1, unit.value)
                }
            };

            unit.discounts_offset = self.discounts.len();
            self.discounts.extend(unit.placements.iter().map(off));
        }
    }

    /// Returns a unit's maximum gain after subtracting dual prices, for the placement at index `number`. Also
    /// returns how many times the unit pays the dual price in that placement.
    pub(super) fn net_gain(&self, kind: usize, number: usize) -> (i128, i64) {
        let unit = &self.kinds[kind];
        let place = unit.placements[number];
        let off = self.discounts[unit.discounts_offset + number];
        let rules = &self.offers[place.offer];
        let alone = i128::from(unit.standalone) * SCALE;

        match &rules.kind {
            OfferKind::Parts { .. } => (off - alone - rules.prices[place.part], 1),
            OfferKind::Cheapest { of, units, .. } => {
                let price = rules.prices[kind];
                let free = off - alone - price * i128::from(of - units);
                let paid = price * i128::from(*units) - alone;
                if free > paid {
                    (free, of - units)
                } else {
                    (paid, -units)
                }
            }
            OfferKind::Different { .. } => (off - alone, 0),
        }
    }

    /// Like `net_gain`, but for a "cheapest unit free" set. `free` specifies whether the unit is free or
    /// paid.
    pub(super) fn net_gain_in_role(&self, kind: usize, number: usize, free: bool) -> i128 {
        let unit = &self.kinds[kind];
        let rules = &self.offers[unit.placements[number].offer];
        let OfferKind::Cheapest { of, units, .. } = &rules.kind else {
            return self.net_gain(kind, number).0;
        };
        let price = rules.prices[kind];
        let alone = i128::from(unit.standalone) * SCALE;
        if free {
            self.discounts[unit.discounts_offset + number] - alone - price * i128::from(of - units)
        } else {
            price * i128::from(*units) - alone
        }
    }

    /// Returns a unit's maximum gain in any of its placements, after subtracting dual prices.
    pub(super) fn max_net_gain(&self, kind: usize) -> i128 {
        let places = 0..self.kinds[kind].placements.len();
        let most = places.map(|number| self.net_gain(kind, number).0).max();
        most.unwrap_or(0).max(0)
    }

    /// Recomputes `remaining_bound` from the current prices.
    pub(super) fn compute_remaining_bound(&mut self) {
        let adds: Vec<i128> = (0..self.kinds.len())
            .map(|k| self.max_net_gain(k))
            .collect();
        self.remaining_bound = vec![0; self.steps.len() + 1];
        for (step, kind) in self.steps.iter().enumerate().rev() {
            self.remaining_bound[step] = self.remaining_bound[step + 1] + adds[*kind];
        }
    }

    /// Returns an upper bound on the total gain, scaled by `SCALE`.
    pub fn total_gain_bound(&self) -> i128 {
        self.remaining_bound[0] + self.offers.iter().map(OfferModel::limit_term).sum::<i128>()
    }

    /// Returns the initial dual prices for an offer.
    pub(super) fn initial_prices(&self, offer: usize, offer_kind: &OfferKind) -> Vec<i128> {
        match offer_kind {
            OfferKind::Parts {
                parts, whole, cost, ..
            } => {
                let best: Vec<i64> = parts
                    .iter()
                    .enumerate()
                    .map(|(part, (_, reward))| {
                        self.best_gain(Placement { offer, part }, *reward, *whole)
                    })
                    .collect();
                let supply = |part: usize| self.units_for(offer, part) * 1_000 / parts[part].0;
                let scarcest = (0..parts.len()).min_by_key(|&part| supply(part));
                initial_part_prices(parts, &best, *cost, scarcest)
            }
            OfferKind::Cheapest { of, reward, .. } => {
                let offs = self.kinds.iter().map(|kind| reward.discount_on(kind.value));
                offs.map(|off| scaled_share(off, *of)).collect()
            }
            OfferKind::Different { .. } => Vec::new(),
        }
    }

    fn best_gain(&self, place: Placement, reward: Reward, whole: Reward) -> i64 {
        let gains = self
            .eligible_units(place)
            .map(|kind| part_discount(kind.value, reward, whole) - kind.standalone);
        gains.max().unwrap_or(0)
    }

    /// Optimizes the dual prices and returns the work done. Stops when the bound proves that nothing beats
    /// `incumbent`, when the bound stops improving, or after `most` work.
    pub fn optimize_duals(&mut self, incumbent: i128, most: u64) -> u64 {
        let places: usize = self
            .kinds
            .iter()
            .map(|kind| kind.placements.len() + 1)
            .sum();
        let prices: usize = self.offers.iter().map(|rules| rules.prices.len()).sum();
        let each = (places + 2 * prices) as u64;
        let rounds = ITERATIONS_MAX.min(most / each.max(1));

        let counts = self.counts();
        let mut paid = PriceUsage::new(&self.offers);
        let mut best = self.evaluate_dual(&counts, &mut paid);
        let mut checkpoint = Checkpoint::new(self.offers.len(), &paid);
        let mut bound = best;
        let mut step = FULL_STEP;
        let mut waited = 0;
        let mut done = 0;

        while done < rounds && step > 0 && best >= incumbent + SCALE {
            done += 1;
            self.subgradient_step(&paid, step * (bound - incumbent), &mut checkpoint);
            bound = self.evaluate_dual(&counts, &mut paid);
            if bound < best {
                best = bound;
                waited = 0;
                checkpoint.commit(&paid);
                continue;
            }

            waited += 1;
            if waited > PATIENCE {
                bound = best;
                step /= 2;
                waited = 0;
                checkpoint.restore(&mut self.offers);
                paid.copy_from(&checkpoint.paid);
            }
        }

        checkpoint.restore(&mut self.offers);
        self.compute_remaining_bound();
        done * each
    }

    fn counts(&self) -> Vec<i128> {
        let mut counts = vec![0; self.kinds.len()];
        self.steps.iter().for_each(|kind| counts[*kind] += 1);
        counts
    }

    /// Takes one subgradient step to lower the bound. Skips offers that no unit uses. When many offers
    /// compete, most of them are unused.
    fn subgradient_step(
        &mut self,
        paid: &PriceUsage,
        step_size: i128,
        checkpoint: &mut Checkpoint,
    ) {
        let mut turned = Vec::new();
        let mut directions: Vec<i128> = Vec::new();
        for (at, rules) in self.offers.iter().enumerate() {
            if paid.offers[at] || rules.limit_price > 0 {
                turned.push(at);
                rules.subgradient(paid.of(at), &mut directions);
            }
        }

        let norm: i128 = directions.iter().map(|d| d * d).sum();
        if norm == 0 {
            return;
        }

        let mut directions = directions.into_iter();
        for at in turned {
            let rules = &mut self.offers[at];
            checkpoint.save(at, rules);
            for (price, d) in rules.prices.iter_mut().zip(directions.by_ref()) {
                if d != 0 {
                    *price += step_size * d / norm;
                }
            }
            rules.project();
        }
    }

    /// Returns the bound, and records in `paid` how often each price is paid when every unit takes its best
    /// placement.
    fn evaluate_dual(&self, counts: &[i128], paid: &mut PriceUsage) -> i128 {
        paid.clear();
        let mut bound: i128 = self.offers.iter().map(OfferModel::limit_term).sum();
        for (kind, count) in counts.iter().enumerate() {
            let mut best = (0, 0, None);
            for (number, place) in self.kinds[kind].placements.iter().enumerate() {
                let (net_gain, pays) = self.net_gain(kind, number);
                if net_gain > best.0 {
                    best = (net_gain, pays, Some(*place));
                }
            }

            bound += best.0 * count;
            if let (_, pays, Some(place)) = best {
                let at = match self.offers[place.offer].kind {
                    OfferKind::Parts { .. } => place.part,
                    OfferKind::Cheapest { .. } => kind,
                    OfferKind::Different { .. } => continue,
                };
                paid.add(place.offer, at, i128::from(pays) * count);
            }
        }

        bound
    }

    /// Removes a placement from `kinds` if it cannot be part of a solution that beats `incumbent`
    /// (reduced-cost fixing). Returns whether any were removed.
    pub fn fix_by_reduced_cost(&self, incumbent: i128, kinds: &mut [UnitKind]) -> bool {
        let bound = self.total_gain_bound();
        let mut any = false;
        for (kind, unit) in self.kinds.iter().enumerate() {
            let adds = self.max_net_gain(kind);
            let wasted = |number: usize| adds - self.net_gain(kind, number).0;
            let places = unit.placements.iter().enumerate();
            let gone = places.filter(|(number, _)| bound - wasted(*number) < incumbent + SCALE);
            let gone: Vec<Placement> = gone
                .map(|(_, place)| Placement {
                    offer: self.offers[place.offer].index,
                    ..*place
                })
                .collect();
            if gone.is_empty() {
                continue;
            }

            any = true;
            for (member, _) in self.members_of(unit) {
                let places = kinds[*member].placements.iter().copied();
                kinds[*member].placements = places.filter(|place| !gone.contains(place)).collect();
            }
        }

        any
    }
}

/// How many times each dual price is paid in the relaxed solution.
#[derive(Clone)]
struct PriceUsage {
    /// The offset at which each offer's prices start, followed by the total length.
    from: Vec<usize>,
    times: Vec<i128>,
    /// The indexes in `times` that have been written to. `offers` marks the offers that they belong to.
    added: Vec<usize>,
    offers: Vec<bool>,
}

impl PriceUsage {
    fn new(offers: &[OfferModel]) -> PriceUsage {
        let mut from = vec![0];
        for rules in offers {
            from.push(from[from.len() - 1] + rules.prices.len());
        }
        PriceUsage {
            times: vec![0; from[offers.len()]],
            from,
            added: Vec::new(),
            offers: vec![false; offers.len()],
        }
    }

    fn copy_from(&mut self, other: &PriceUsage) {
        self.clear();
        for &at in &other.added {
            self.times[at] = other.times[at];
        }
        self.added.extend_from_slice(&other.added);
        self.offers.copy_from_slice(&other.offers);
    }

    fn clear(&mut self) {
        self.added.drain(..).for_each(|at| self.times[at] = 0);
        self.offers.fill(false);
    }

    fn add(&mut self, offer: usize, price: usize, times: i128) {
        let at = self.from[offer] + price;
        self.times[at] += times;
        self.added.push(at);
        self.offers[offer] = true;
    }

    fn of(&self, offer: usize) -> &[i128] {
        &self.times[self.from[offer]..self.from[offer + 1]]
    }
}

/// An undo log that restores the best prices found so far, and their usage.
struct Checkpoint {
    paid: PriceUsage,
    /// The offers whose prices have changed since the checkpoint, with their old prices.
    saved: Vec<(usize, Vec<i128>, i128)>,
    is_saved: Vec<bool>,
}

impl Checkpoint {
    fn new(offers: usize, paid: &PriceUsage) -> Checkpoint {
        Checkpoint {
            paid: paid.clone(),
            saved: Vec::new(),
            is_saved: vec![false; offers],
        }
    }

    /// Saves an offer's prices before they are changed.
    fn save(&mut self, offer: usize, rules: &OfferModel) {
        if !self.is_saved[offer] {
            self.is_saved[offer] = true;
            self.saved
                .push((offer, rules.prices.clone(), rules.limit_price));
        }
    }

    /// Makes the current prices the new checkpoint.
    fn commit(&mut self, paid: &PriceUsage) {
        for (offer, ..) in self.saved.drain(..) {
            self.is_saved[offer] = false;
        }
        self.paid.copy_from(paid);
    }

    fn restore(&mut self, offers: &mut [OfferModel]) {
        for (offer, prices, over) in self.saved.drain(..) {
            self.is_saved[offer] = false;
            offers[offer].prices = prices;
            offers[offer].limit_price = over;
        }
    }
}

/// Returns `off / of`, scaled by `SCALE`: the initial dual price for a free unit in a set of `of` units.
fn scaled_share(off: i64, of: i64) -> i128 {
    // Realistic prices fit in 64 bits, so avoid slow 128-bit arithmetic.
    if (0..1 << 42).contains(&off) {
        i128::from(off * SCALE as i64 / of)
    } else {
        i128::from(off) * SCALE / i128::from(of)
    }
}

/// Computes initial dual prices for a set with parts. Each position is priced at the gain of its best unit.
/// The best set's net gain is then subtracted from the part with the fewest available units.
fn initial_part_prices(
    parts: &[(i64, Reward)],
    best: &[i64],
    cost: i64,
    scarcest: Option<usize>,
) -> Vec<i128> {
    let sums = parts.iter().zip(best);
    let sums = sums.map(|((units, _), best)| i128::from(*units) * i128::from(*best));
    let surplus = sums.sum::<i128>() - i128::from(cost);

    let price = |part: usize| {
        let own = i128::from(best[part]) * SCALE;
        if scarcest == Some(part) {
            // Round down, so that the positions never cost more than the set.
            own - div_ceil(surplus * SCALE, i128::from(parts[part].0))
        } else {
            own
        }
    };
    (0..parts.len()).map(price).collect()
}

impl OfferModel {
    /// Returns the amount that the offer's limit on the number of sets adds to the bound.
    fn limit_term(&self) -> i128 {
        self.sets
            .map_or(0, |(_, max)| i128::from(max) * self.limit_price)
    }

    /// Appends the subgradient for each price to `directions`, scaled by `GRADIENT_SCALE`. A subgradient is
    /// positive if more units prefer that position than the sets can hold.
    fn subgradient(&self, paid: &[i128], directions: &mut Vec<i128>) {
        match (&self.kind, self.sets) {
            (OfferKind::Parts { parts, .. }, Some((_, max))) => {
                let all = if self.limit_price > 0 {
                    i128::from(max)
                } else {
                    0
                };
                let wanted = paid.iter().zip(parts);
                let wanted = wanted.map(|(paid, (units, _))| paid - all * i128::from(*units));
                directions.extend(wanted.map(|wanted| wanted * GRADIENT_SCALE));
            }
            (OfferKind::Parts { parts, .. }, None) => {
                // The sum of a set's prices is constrained, so project out the component that would change
                // it.
                let units = || parts.iter().map(|(units, _)| i128::from(*units));
                let squares: i128 = units().map(|units| units * units).sum();
                let sets: i128 = units().zip(paid).map(|(units, paid)| units * paid).sum();
                let rest = |(units, paid): (i128, &i128)| {
                    paid * GRADIENT_SCALE - units * sets * GRADIENT_SCALE / squares.max(1)
                };
                directions.extend(units().zip(paid).map(rest));
            }
            (OfferKind::Cheapest { .. }, _) => {
                directions.extend(paid.iter().map(|paid| paid * GRADIENT_SCALE))
            }
            (OfferKind::Different { .. }, _) => {}
        }
    }

    /// Projects the prices back onto their feasible region.
    fn project(&mut self) {
        match &self.kind {
            OfferKind::Parts { parts, cost, .. } => {
                let units = parts.iter().map(|(units, _)| i128::from(*units));
                let sum: i128 = units.clone().zip(&self.prices).map(|(u, p)| u * p).sum();
                let more = sum - i128::from(*cost) * SCALE;
                self.limit_price = 0;
                if more > 0 && self.sets.is_some() {
                    self.limit_price = more;
                    return;
                }

                let each = div_ceil(more, units.sum());
                self.prices.iter_mut().for_each(|price| *price -= each);
            }
            OfferKind::Cheapest { .. } => make_non_increasing(&mut self.prices),
            OfferKind::Different { .. } => {}
        }
    }
}

/// Replaces the prices with the nearest non-increasing, non-negative sequence (isotonic regression by pool
/// adjacent violators).
fn make_non_increasing(prices: &mut [i128]) {
    let mut pools: Vec<(i128, i128)> = Vec::with_capacity(prices.len());
    for price in prices.iter() {
        let mut pool = (*price, 1);
        while let Some(before) = pools.pop_if(|before| before.0 * pool.1 < pool.0 * before.1) {
            pool = (pool.0 + before.0, pool.1 + before.1);
        }
        pools.push(pool);
    }

    let mut at = 0;
    for (sum, count) in pools {
        prices[at..at + count as usize].fill(sum.div_euclid(count).max(0));
        at += count as usize;
    }
    debug_assert!(
        prices.is_sorted_by(|a, b| a >= b),
        "the projected prices never increase"
    );
}
