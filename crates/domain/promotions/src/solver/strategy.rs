//! The strategies for a group of competing offers, and the order in which they are tried. The crate's
//! `DESIGN.md` shows what each one saves.

use strum::VariantArray;

use super::single_offer::{self, Supply};
use super::{
    OfferComponent, Selection, WorkBudget, distinct_items, is_plain_n_for_price, label_setting,
    set_packing, solve_n_for_price, total_gain,
};

/// If at least this many offers compete, all sets are enumerated before label setting is tried.
pub(super) const ENUMERATION_OFFERS_MIN: usize = 9;
/// The work limit for a search in which only rounding can still improve the result.
const ROUNDING_WORK_MAX: u64 = 50_000;

/// The strategies, in the order in which they are tried.
#[derive(Clone, Copy, VariantArray)]
enum Strategy {
    /// Offers that are all "any n for a price".
    Matroid,
    /// One distinct-item offer in which every unit can get the best rate.
    DistinctItems,
    /// One offer that competes with no other.
    SingleOffer,
    /// Many offers whose sets can all be listed.
    SetPacking,
    /// Any offers, while the budget lasts.
    LabelSetting,
}

/// The search for one component's sets.
pub(super) struct ComponentSearch<'s> {
    pub component: OfferComponent<'s>,
    /// Solutions that gain this much or less may be ignored.
    pub cutoff: i64,
    pub work: &'s mut WorkBudget,
    /// The budget that is reserved for greedy solutions.
    pub greedy_work: &'s mut WorkBudget,
}

impl ComponentSearch<'_> {
    /// Returns the result of the first strategy that applies, or else the greedy solution.
    pub fn run(mut self) -> Selection {
        let OfferComponent {
            kinds,
            offers,
            members,
            ..
        } = self.component;

        // Only set packing can enforce a minimum.
        if members.iter().any(|at| offers[*at].sets_min.is_some()) {
            return self.pack().unwrap_or_default();
        }

        let counts = super::unit_counts(kinds);
        let found = Strategy::VARIANTS
            .iter()
            .find_map(|strategy| self.attempt(*strategy, &counts));
        found.unwrap_or_else(|| self.at_least_greedy(Selection::default()))
    }

    /// Returns `None` if the strategy does not apply.
    fn attempt(&mut self, strategy: Strategy, counts: &[u32]) -> Option<Selection> {
        let OfferComponent {
            kinds,
            offers,
            bounds,
            members,
        } = self.component;

        let (sets, proven) = match (strategy, members) {
            (Strategy::Matroid, _)
                if members.iter().all(|at| is_plain_n_for_price(&offers[*at])) =>
            {
                solve_n_for_price(kinds, offers, members, self.work)
            }
            _ if self.work.remaining() == 0 => return None,
            (Strategy::DistinctItems, &[only]) => {
                let (_, sets) =
                    distinct_items::greedy_sets(self.component, counts, only, self.work);
                if !distinct_items::is_optimal_up_to_rounding(self.component, counts, only, &sets) {
                    return None;
                }

                let mut little = self.work.sub_budget(ROUNDING_WORK_MAX);
                let found = label_setting::solve(
                    self.component,
                    counts,
                    self.cutoff,
                    &mut little,
                    self.greedy_work,
                );
                self.work.spend(little.spent());
                found
            }
            (Strategy::SingleOffer, &[only]) => {
                let supply = Supply::new(kinds, counts);
                let eligible = &bounds.eligible[only];
                (
                    single_offer::best(supply, only, &offers[only], eligible, self.work)?.1,
                    true,
                )
            }
            (Strategy::SetPacking, _) if members.len() >= ENUMERATION_OFFERS_MIN => {
                return self.pack().map(|packed| self.at_least_greedy(packed));
            }
            (Strategy::LabelSetting, _) => label_setting::solve(
                self.component,
                counts,
                self.cutoff,
                self.work,
                self.greedy_work,
            ),
            _ => return None,
        };

        Some(Selection { sets, proven })
    }

    fn pack(&mut self) -> Option<Selection> {
        set_packing::solve(self.component, self.cutoff, self.work)
    }

    /// Replaces an unproven selection with the greedy one if that gains more.
    fn at_least_greedy(&mut self, mut found: Selection) -> Selection {
        if !found.proven {
            let OfferComponent { kinds, offers, .. } = self.component;
            let (gain, sets) = label_setting::greedy(self.component, self.greedy_work);
            if gain > total_gain(&found.sets, kinds, offers) {
                found.sets = sets;
            }
        }
        found
    }
}
