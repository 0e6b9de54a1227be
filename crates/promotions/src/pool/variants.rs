//! Splits an entrant into variants that the solver can treat as ordinary offers.
//!
//! An offer whose units must match each other becomes one variant for each item or price in the basket. A
//! limited discount that is affected by floor prices or weights becomes one variant for each discount amount.

use std::collections::{BTreeMap, BTreeSet};

use super::{Entrant, reward, unit_discount};
use crate::Matching;
use crate::book::{ActionKind, CompiledSelector, action_selectors};
use crate::solver::{Reward, Shape};
use crate::state::{Cell, State};

/// The subset of an offer's units that an entrant covers.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Variant {
    Whole,
    /// Units of the same item as the line at this index.
    Item(usize),
    /// Rewarded units cost at most this price, and the other units cost at least this price.
    Price(i64),
    /// Units whose discount is exactly this amount.
    Discount(i64),
}

impl Entrant<'_> {
    /// Whether a part of the offer matches the units of a cell.
    #[inline]
    pub(super) fn matches(
        &self,
        state: &State<'_>,
        (select, part): (&CompiledSelector, usize),
        cell: &Cell,
    ) -> bool {
        let fits = match self.variant {
            Variant::Whole => true,
            Variant::Item(line) => state.lines[line].item == state.line(cell).item,
            Variant::Price(price) if self.rewards(part) => cell.now <= price,
            Variant::Price(price) => cell.now >= price,
            Variant::Discount(off) => self.off(state, reward(state, self), cell) == off,
        };
        fits && state.matches(select, cell) && !(select.full_price && cell.now < cell.original)
    }

    fn off(&self, state: &State<'_>, reward: Reward, cell: &Cell) -> i64 {
        unit_discount(state, (self, reward), cell, cell.now)
    }

    /// Returns the matching cells that can still be discounted.
    fn open<'s>(
        &self,
        state: &'s State<'_>,
        select: &CompiledSelector,
    ) -> impl Iterator<Item = &'s Cell> {
        let open = state
            .cells
            .iter()
            .filter(|cell| !cell.closed && cell.headroom() > 0);
        open.filter(move |cell| self.matches(state, (select, 0), cell))
    }

    /// Whether the solver would compute the wrong discount for some unit. The solver sees only current
    /// prices, not floors, weights or list prices.
    pub(super) fn is_mispriced_by_solver(&self, state: &State<'_>) -> bool {
        if !self.is_limited() {
            return false;
        }
        let ActionKind::Unit { select, steps } = &self.action.kind else {
            return false;
        };
        let differs = |cell: &Cell| {
            let mut rewards = steps.iter().map(|(_, reward)| *reward);
            rewards.any(|reward| self.off(state, reward, cell) != reward.discount_on(cell.now))
        };
        self.variant == Variant::Whole && self.open(state, select).any(differs)
    }

    /// Splits an entrant that the solver would misprice into one variant for each per-unit discount amount.
    /// An entrant with steps or a cap is not split, because variants cannot share those.
    pub(super) fn split_by_amount(self, state: &State<'_>) -> Vec<Self> {
        let can_split = !self.summary.stepped && !self.summary.capped;
        match &self.action.kind {
            ActionKind::Unit { select, .. } if can_split && self.is_mispriced_by_solver(state) => {
                let reward = reward(state, &self);
                let offs = self
                    .open(state, select)
                    .map(|cell| self.off(state, reward, cell));
                let variants = BTreeSet::from_iter(offs).into_iter().map(Variant::Discount);
                variants
                    .map(|variant| Entrant { variant, ..self })
                    .collect()
            }
            _ => vec![self],
        }
    }

    fn rewards(&self, part: usize) -> bool {
        let ActionKind::Set { offer, .. } = &self.action.kind else {
            return false;
        };
        matches!(&*offer.shape, Shape::Parts { parts, .. } if parts[part].reward != Reward::Nothing)
    }

    pub fn variants(self, state: &State<'_>) -> Vec<Self> {
        if self.action.matching == Matching::Any {
            return vec![self];
        }
        let (mut items, mut prices) = (BTreeMap::new(), BTreeMap::new());
        for (part, select) in action_selectors(&self.action.kind).enumerate() {
            for cell in state.selected(select) {
                if self.action.matching == Matching::SameItem {
                    items.insert(&state.line(cell).item, Variant::Item(cell.at));
                } else if self.rewards(part) {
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
