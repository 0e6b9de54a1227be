//! Mixed groups. A mixed group contains both per-unit discounts and discounts on a total, and only one of its
//! promotions may apply to an item.
//!
//! Choosing a discount on a total excludes the group's other promotions from all of the items in that total.
//! The choice affects every pricing phase, so the basket is fully priced for each option. A `best` group
//! keeps the option with the largest discount. A `first` group keeps the highest-priority promotion that
//! gives any discount.

use crate::GroupStacking;
use crate::book::{ActionKind, CompiledBook, CompiledPromotion};
use crate::evaluate::is_discount;
use crate::state::State;

/// The maximum number of options to price. If there are more, the result is not proven optimal.
const TRIES_MAX: usize = 64;

/// The discounts on totals that were chosen from the mixed groups. At most one is chosen from each group.
#[derive(Clone, Default)]
pub(crate) struct GroupChoice {
    /// The chosen total discounts.
    picked: Vec<usize>,
    /// The other total discounts in the same groups, which are skipped.
    excluded: Vec<usize>,
}

/// A group that must choose between unit discounts and total discounts.
pub(crate) struct MixedGroup {
    within: GroupStacking,
    /// The group's total discounts, in priority order.
    totals: Vec<usize>,
}

/// Returns the sort key that orders a group's promotions by priority.
fn priority_key(book: &CompiledBook, promotion: usize) -> (i32, usize) {
    (-book.promotion(promotion).priority, promotion)
}

/// Whether choosing the promotion `picked` prevents the promotion `other` from applying to the same items.
fn is_displaced(book: &CompiledBook, picked: usize, other: usize) -> bool {
    let group = book.promotion(picked).mixed;
    let is_of_group = other != picked && book.promotion(other).mixed == group;
    let is_best = || group.is_some_and(|group| book.mixed[group] == GroupStacking::Best);
    is_of_group && (is_best() || priority_key(book, other) > priority_key(book, picked))
}

/// Returns the groups for which `candidates` includes both a per-unit discount and a discount on a total.
pub(crate) fn find(book: &CompiledBook, candidates: &[usize]) -> Vec<MixedGroup> {
    let of_group = |(group, within): (usize, &GroupStacking)| {
        let mut members = candidates.to_vec();
        members.retain(|at| book.promotion(*at).mixed == Some(group));

        let gives = |at: &usize, on_total: bool| {
            let mut acts = book.promotion(*at).actions.iter();
            acts.any(|action| is_discount(action.phase) && action.kind.is_total() == on_total)
        };
        let off_units = members.iter().any(|at| gives(at, false));
        let mut totals = members.clone();
        totals.retain(|at| gives(at, true));
        totals.sort_by_key(|at| priority_key(book, *at));

        (members.len() > 1 && off_units && !totals.is_empty()).then_some(MixedGroup {
            within: *within,
            totals,
        })
    };

    (book.mixed.iter().enumerate())
        .filter_map(of_group)
        .collect()
}

/// Prices the basket with every option and returns the result that the groups' rules select.
pub(crate) fn choose_best<'b>(
    book: &CompiledBook,
    groups: &[MixedGroup],
    mut price: impl FnMut(&GroupChoice) -> State<'b>,
) -> State<'b> {
    let mut tries = OptionSearch {
        book,
        price: &mut price,
        left: TRIES_MAX,
        proven: true,
    };
    let mut state = tries.decide(groups, &GroupChoice::default());
    state.proven = tries.proven;
    state
}

struct OptionSearch<'t, 'b> {
    book: &'t CompiledBook,
    price: &'t mut dyn FnMut(&GroupChoice) -> State<'b>,
    left: usize,
    /// Whether every option was priced, and each pricing was proven optimal.
    proven: bool,
}

impl<'b> OptionSearch<'_, 'b> {
    fn decide(&mut self, groups: &[MixedGroup], choice: &GroupChoice) -> State<'b> {
        let Some((group, others)) = groups.split_first() else {
            self.left = self.left.saturating_sub(1);
            let state = (self.price)(choice);
            self.proven &= state.proven;
            return state;
        };

        let mut best: Option<State<'b>> = None;
        for &total in &group.totals {
            if self.left <= 1 {
                self.proven = false;
                break;
            }

            let tried = self.try_option(group, Some(total), others, choice);
            if !was_applied(self.book, &tried, total) {
                continue;
            }
            if group.within == GroupStacking::First {
                return tried;
            }
            if (best.as_ref()).is_none_or(|best| tried.total_discount() > best.total_discount()) {
                best = Some(tried);
            }
        }

        // On a tie, prefer the unit discounts.
        let without = self.try_option(group, None, others, choice);
        let better = best.filter(|best| best.total_discount() > without.total_discount());
        better.unwrap_or(without)
    }

    /// Chooses the discount `total` from this group and returns the best result. If `total` is `None`, none
    /// of the group's discounts on totals is chosen.
    fn try_option(
        &mut self,
        group: &MixedGroup,
        total: Option<usize>,
        others: &[MixedGroup],
        choice: &GroupChoice,
    ) -> State<'b> {
        let mut choice = choice.clone();
        choice.picked.extend(total);
        let excluded = group.totals.iter().filter(|other| Some(**other) != total);
        choice.excluded.extend(excluded);
        self.decide(others, &choice)
    }
}

impl GroupChoice {
    /// Removes the promotions that this choice excludes. Must be called after base prices are applied.
    pub fn apply(&self, book: &CompiledBook, state: &mut State<'_>) {
        if self.excluded.is_empty() && self.picked.is_empty() {
            return;
        }
        state.excluded_totals.clone_from(&self.excluded);
        state.pending_totals.clone_from(&self.picked);
        for &picked in &self.picked {
            let goods = covered_lines(state, book.promotion(picked));
            state.retain_candidates(|line, other| {
                !goods[line] || !is_displaced(book, picked, other)
            });
        }
    }
}

/// Whether the chosen total discount was applied, and no earlier promotion in its group discounted the same
/// items.
fn was_applied(book: &CompiledBook, state: &State<'_>, picked: usize) -> bool {
    if state.pending_totals.contains(&picked) {
        return false;
    }

    let compiled = book.promotion(picked);
    let goods = covered_lines(state, compiled);
    let is_earlier = |(other, _): &(usize, i64)| {
        if *other == picked {
            return false;
        }

        let other = book.promotion(*other);
        let gives = other.actions.iter().any(|action| is_discount(action.phase));
        other.mixed == compiled.mixed && gives
    };

    let mut cells = state.cells.iter().filter(|cell| goods[cell.at]);
    !cells.any(|cell| cell.discounts.iter().any(is_earlier))
}

/// Returns, for each line, whether the promotion's total discounts cover any of its units.
fn covered_lines(state: &State<'_>, compiled: &CompiledPromotion) -> Vec<bool> {
    let mut covered_lines = vec![false; state.lines.len()];
    for action in &compiled.actions {
        if let ActionKind::Total { select, .. } = &action.kind {
            for cell in state.matching_cells(select) {
                covered_lines[cell.at] = true;
            }
        }
    }
    covered_lines
}
