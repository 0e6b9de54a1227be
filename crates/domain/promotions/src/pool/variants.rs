//! Splits a promotion that the solver cannot model directly into variants that it can treat as ordinary
//! offers.
//!
//! An offer whose units must match each other becomes one variant for each item or price in the basket. A
//! limited discount that is affected by floor prices or weights becomes one variant for each discount amount.

use std::collections::{BTreeMap, BTreeSet};

use super::{Entrant, reward, unit_discount};
use crate::Matching;
use crate::book::{ActionKind, CompiledSelector, action_selectors};
use crate::solver::{Reward, Shape};
use crate::state::{Cell, State};

/// Restricts an offer to a subset of the units that it matches.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Variant {
    Whole,
    /// Units that have the same item as the line at this index.
    Item(usize),
    /// Rewarded units cost at most this price, and the other units cost at least this price.
    Price(i64),
    /// Units whose discount is exactly this amount.
    Discount(i64),
}

impl Entrant<'_> {
    /// Whether the units in `cell` can fill the given part of the offer.
    #[inline(always)]
    pub(super) fn matches(
        &self,
        state: &State<'_>,
        select: &CompiledSelector,
        part: usize,
        cell: &Cell,
    ) -> bool {
        let fits = match self.variant {
            Variant::Whole => true,
            Variant::Item(line) => state.lines[line].item == state.line(cell).item,
            Variant::Price(price) if self.is_rewarded_part(part) => cell.now <= price,
            Variant::Price(price) => cell.now >= price,
            Variant::Discount(off) => self.discount_for(state, reward(state, self), cell) == off,
        };
        fits && state.matches(select, cell) && !(select.full_price && cell.now < cell.original)
    }

    pub(super) fn discount_for(&self, state: &State<'_>, reward: Reward, cell: &Cell) -> i64 {
        unit_discount(state, self, reward, cell, cell.now)
    }

    /// Returns the matching groups of units that can still be discounted.
    fn discountable_cells<'s>(
        &self,
        state: &'s State<'_>,
        select: &CompiledSelector,
    ) -> impl Iterator<Item = &'s Cell> {
        let open = state
            .cells
            .iter()
            .filter(|cell| !cell.closed && cell.max_discount() > 0);
        open.filter(move |cell| self.matches(state, select, 0, cell))
    }

    /// Whether the solver would compute the wrong discount for some unit. The solver sees only current
    /// prices. It does not see floor prices, weights or list prices.
    pub(super) fn is_mispriced_by_solver(&self, state: &State<'_>) -> bool {
        if !self.is_limited() {
            return false;
        }
        let ActionKind::Unit { select, steps } = &self.action.kind else {
            return false;
        };
        let differs = |cell: &Cell| {
            let mut rewards = steps.iter().map(|(_, reward)| *reward);
            rewards.any(|reward| {
                self.discount_for(state, reward, cell) != reward.discount_on(cell.now)
            })
        };
        self.variant == Variant::Whole && self.discountable_cells(state, select).any(differs)
    }

    /// If the solver would misprice this promotion, splits it into one variant for each per-unit discount
    /// amount. Promotions with steps or a cap are not split, because variants cannot share steps or a cap.
    pub(super) fn split_by_amount(self, state: &State<'_>) -> Vec<Self> {
        let can_split = !self.summary.stepped && !self.summary.capped;
        match &self.action.kind {
            ActionKind::Unit { select, .. } if can_split && self.is_mispriced_by_solver(state) => {
                let reward = reward(state, &self);
                let offs = self
                    .discountable_cells(state, select)
                    .map(|cell| self.discount_for(state, reward, cell));
                let variants = BTreeSet::from_iter(offs).into_iter().map(Variant::Discount);
                variants
                    .map(|variant| Entrant { variant, ..self })
                    .collect()
            }
            _ => vec![self],
        }
    }

    fn is_rewarded_part(&self, part: usize) -> bool {
        let ActionKind::Set { offer, .. } = &self.action.kind else {
            return false;
        };
        matches!(&*offer.shape, Shape::Parts { parts, .. } if parts[part].reward != Reward::Nothing)
    }

    pub fn into_variants(self, state: &State<'_>) -> Vec<Self> {
        if self.action.matching == Matching::Any {
            return vec![self];
        }

        let mut items = BTreeMap::new();
        let mut prices = BTreeMap::new();
        for (part, select) in action_selectors(&self.action.kind).enumerate() {
            for cell in state.matching_cells(select) {
                if self.action.matching == Matching::SameItem {
                    items.insert(&state.line(cell).item, Variant::Item(cell.at));
                } else if self.is_rewarded_part(part) {
                    prices.insert(cell.now, Variant::Price(cell.now));
                }
            }
        }

        let variants = items.into_values().chain(prices.into_values());
        variants
            .map(|variant| Entrant { variant, ..self })
            .collect()
    }
}
