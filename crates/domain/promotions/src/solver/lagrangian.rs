//! Solves a small number of offers that share units. Each offer must be one that `single_offer` can solve on
//! its own.
//!
//! This is a Lagrangian relaxation of the unit counts. Each unit gets a dual price, and each offer
//! independently finds its best sets at those prices. Adding the gains of these sets to the dual prices of
//! all units gives an upper bound on the total gain. The subgradient method lowers the bound by raising the
//! prices of units in short supply and lowering the others.
//!
//! To get a feasible solution, the offers take turns choosing from the remaining units. If that solution
//! reaches the bound, it is optimal.

use itertools::Itertools;

use super::single_offer::{self, ScoredSets, Supply};
use super::{OfferComponent, WorkBudget, gain_of};

/// The fixed-point scale of prices and the bound: the number of subdivisions of one minor unit.
const SCALE: i64 = 1 << 8;
/// The maximum number of subgradient iterations.
const ITERATIONS_MAX: u32 = 60;
/// The step size is halved after this many iterations without a better bound.
const PATIENCE: u32 = 4;
const FULL_STEP: i64 = 64;
/// The highest unit price that this solver handles. The limit prevents overflow in multiplications.
const VALUE_MAX: i64 = 1 << 32;

#[derive(Default)]
pub(super) struct SearchResult {
    /// A solution that beats the incumbent, if one was found.
    pub better: Option<ScoredSets>,
    /// Whether the best known solution is proven optimal.
    pub proven: bool,
}

/// The solution of the relaxed problem: the sets that each offer takes at the current prices.
struct Relaxation {
    /// The upper bound, including the total price of the units, scaled by `SCALE`.
    bound: i64,
    sets: Vec<ScoredSets>,
    /// Supply minus demand for each `UnitKind`. Negative if the offers want more units than exist.
    surplus: Vec<i64>,
}

struct Offers<'o> {
    component: OfferComponent<'o>,
    counts: &'o [u32],
}

/// Tries to beat `incumbent`. Returns `None` if `single_offer` cannot solve one of the offers.
pub(super) fn solve(
    component: OfferComponent<'_>,
    counts: &[u32],
    mut incumbent: i64,
    work: &mut WorkBudget,
) -> Option<SearchResult> {
    let kinds = component.kinds;
    if kinds.iter().any(|kind| kind.value > VALUE_MAX) {
        return None;
    }

    let offers = Offers { component, counts };
    let mut found = SearchResult::default();

    let mut prices = vec![0; kinds.len()];
    let mut bound = i64::MAX;
    let mut step = FULL_STEP;
    let mut waited = 0;
    for _ in 0..ITERATIONS_MAX {
        let relaxation = offers.relaxation(&prices, work)?;
        if let Some((gain, sets)) = offers.make_feasible(&relaxation, &prices, work)
            && gain > incumbent
        {
            incumbent = gain;
            found.better = Some((gain, sets));
        }

        if relaxation.bound < bound {
            bound = relaxation.bound;
            waited = 0;
        } else if waited == PATIENCE {
            step /= 2;
            waited = 0;
        } else {
            waited += 1;
        }

        if bound < (incumbent + 1) * SCALE {
            found.proven = true;
            break;
        }

        let mut surplus = relaxation.surplus;
        for (surplus, price) in surplus.iter_mut().zip(&prices) {
            // Prices must not become negative.
            if *price == 0 {
                *surplus = (*surplus).min(0);
            }
        }
        let norm: i64 = surplus.iter().map(|surplus| surplus * surplus).sum();
        if norm == 0 || step == 0 || work.remaining() == 0 {
            break;
        }

        let step_size = (relaxation.bound - incumbent * SCALE) / FULL_STEP * step / norm;
        for (price, surplus) in prices.iter_mut().zip(&surplus) {
            *price = (*price - step_size * surplus).max(0);
        }
    }

    Some(found)
}

impl Offers<'_> {
    fn best_sets_for(
        &self,
        offer: usize,
        left: &[u32],
        prices: &[i64],
        work: &mut WorkBudget,
    ) -> Option<ScoredSets> {
        let supply = Supply {
            kinds: self.component.kinds,
            left,
            multipliers: Some((prices, SCALE)),
        };
        let eligible = &self.component.bounds.eligible[offer];
        single_offer::best(supply, offer, &self.component.offers[offer], eligible, work)
    }

    fn relaxation(&self, prices: &[i64], work: &mut WorkBudget) -> Option<Relaxation> {
        debug_assert!(
            prices.iter().all(|price| *price >= 0),
            "only nonnegative prices give an upper bound"
        );

        let worth = self.counts.iter().zip(prices);
        let mut relaxation = Relaxation {
            bound: worth.map(|(count, price)| i64::from(*count) * price).sum(),
            sets: Vec::with_capacity(self.component.members.len()),
            surplus: self.counts.iter().map(|count| i64::from(*count)).collect(),
        };

        for &offer in self.component.members {
            let (gain, sets) = self.best_sets_for(offer, self.counts, prices, work)?;
            relaxation.bound += gain;
            let units = sets.iter().flat_map(|set| &set.units);
            units.for_each(|(kind, _)| relaxation.surplus[*kind] -= 1);
            relaxation.sets.push((gain, sets));
        }

        Some(relaxation)
    }

    /// Builds a feasible solution from the relaxed one. The offer with the largest gain chooses first, and
    /// each later offer chooses from the remaining units. The returned gain is in minor units.
    fn make_feasible(
        &self,
        relaxation: &Relaxation,
        prices: &[i64],
        work: &mut WorkBudget,
    ) -> Option<ScoredSets> {
        let order = (0..self.component.members.len()).sorted_by_key(|at| -relaxation.sets[*at].0);

        let mut left = self.counts.to_vec();
        let fits = relaxation.surplus.iter().all(|surplus| *surplus >= 0);
        let mut gain = 0;
        let mut chosen = Vec::new();
        for at in order {
            let offer = self.component.members[at];
            let sets = if fits || chosen.is_empty() {
                relaxation.sets[at].1.clone()
            } else {
                self.best_sets_for(offer, &left, prices, work)?.1
            };
            for set in &sets {
                gain += gain_of(set, self.component.kinds, self.component.offers);
                set.units.iter().for_each(|(kind, _)| left[*kind] -= 1);
            }
            chosen.extend(sets);
        }

        Some((gain, chosen))
    }
}
