//! Computes dual prices for units, such that no set gains more than the price of its units.

use super::{PRICED_PER_STEP, Search};

/// The step size is halved after this many iterations without a better bound.
const PATIENCE: u32 = 3;
/// The fixed-point value of a full step.
const FULL_STEP: i64 = 64;

impl<const W: usize> Search<W> {
    /// Lowers the bound by the subgradient method with Polyak's step size (Polyak 1969), until it is below
    /// `needed` or stops improving.
    pub(super) fn optimize_duals(&mut self, needed: i64, rounds: u32) {
        let mut best = (i64::MAX, self.prices.clone());
        let mut direction = vec![0; self.left.len()];
        let (mut step, mut waited) = (FULL_STEP, 0);
        for _ in 0..rounds {
            let bound = self.evaluate_dual(&mut direction);
            if bound < best.0 {
                best.0 = bound;
                best.1.copy_from_slice(&self.prices);
                waited = 0;
            } else if waited == PATIENCE {
                (step, waited) = (step / 2, 0);
            } else {
                waited += 1;
            }
            let norm: i64 = direction.iter().map(|d| d * d).sum();
            if bound < needed || norm == 0 || step == 0 {
                break;
            }
            let step_size = (bound - needed) / FULL_STEP * step / norm;
            for (price, d) in self.prices.iter_mut().zip(&direction) {
                *price = (*price - step_size * d).max(0);
            }
        }
        self.prices = best.1;
    }

    /// Returns the Lagrangian bound and writes the subgradient to `direction`. The bound is valid even if
    /// some sets gain more than the dual price of their units.
    fn evaluate_dual(&mut self, direction: &mut [i64]) -> i64 {
        direction.copy_from_slice(&self.left);
        let worth = self.prices.iter().zip(&self.left);
        let mut bound: i64 = worth.map(|(price, left)| price * left).sum();
        for column in &self.columns {
            let uses = &self.uses[column.from..column.to];
            let worth: i64 = uses.iter().map(|(kind, n)| self.prices[*kind] * n).sum();
            let excess = column.gain - worth;
            if excess > 0 {
                bound += excess * column.copies_max;
                for (kind, count) in uses {
                    direction[*kind] -= count * column.copies_max;
                }
            }
        }
        self.steps += self.uses.len() as u64 / PRICED_PER_STEP;
        for (d, price) in direction.iter_mut().zip(&self.prices) {
            // Prices must not become negative.
            if *price == 0 {
                *d = (*d).min(0);
            }
        }
        bound
    }

    /// Raises prices until no set gains more than the price of its units, and then lowers them as far as that
    /// constraint allows.
    pub(super) fn make_dual_feasible(&mut self) {
        for at in 0..self.columns.len() {
            let excess = self.excess_gain(at);
            let fewest = self.uses(at).iter().copied();
            let fewest = fewest.min_by_key(|(kind, _)| (self.left[*kind], *kind));
            if let Some((kind, count)) = fewest.filter(|_| excess > 0) {
                self.prices[kind] += (excess + count - 1) / count;
            }
        }
        let mut slack = self.prices.clone();
        for at in 0..self.columns.len() {
            let units: i64 = self.uses(at).iter().map(|(_, count)| count).sum();
            let each = -self.excess_gain(at) / units;
            for (kind, _) in self.uses(at) {
                slack[*kind] = slack[*kind].min(each);
            }
        }
        for (price, slack) in self.prices.iter_mut().zip(slack) {
            *price -= slack;
        }
        for at in 0..self.columns.len() {
            self.columns[at].loss = -self.excess_gain(at);
        }
        self.columns.sort_by_key(|column| column.loss);
    }
}
