//! Offers whose units must match each other become several ordinary offers, one for each item or price in the
//! basket, so the search needs to know nothing about them. So do limited discounts that floors or weights change.

use std::collections::{BTreeMap, BTreeSet};

use super::{Entrant, reward, unit_off};
use crate::Matching;
use crate::book::{Select, What, goods};
use crate::solver::{Reward, Shape};
use crate::state::{Cell, State};

/// Which of an offer's goods an entrant stands for.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Variant {
    Whole,
    /// The item of the line at this place.
    Item(usize),
    /// Rewarded units cost at most this, and the others at least this.
    Price(i64),
    /// Units that get exactly this much off.
    Off(i64),
}

impl Entrant<'_> {
    /// Whether a part of the offer takes the units of a cell.
    #[inline]
    pub(super) fn takes(
        &self,
        state: &State<'_>,
        (select, part): (&Select, usize),
        cell: &Cell,
    ) -> bool {
        let fits = match self.variant {
            Variant::Whole => true,
            Variant::Item(line) => state.lines[line].item == state.line(cell).item,
            Variant::Price(price) if self.rewards(part) => cell.now <= price,
            Variant::Price(price) => cell.now >= price,
            Variant::Off(off) => self.off(state, reward(state, self), cell) == off,
        };
        fits && state.takes(select, cell) && !(select.full_price && cell.now < cell.listed)
    }

    fn off(&self, state: &State<'_>, reward: Reward, cell: &Cell) -> i64 {
        unit_off(state, (self, reward), cell, cell.now)
    }

    /// The cells from which it can take something.
    fn open<'s>(&self, state: &'s State<'_>, select: &Select) -> impl Iterator<Item = &'s Cell> {
        let open = state
            .cells
            .iter()
            .filter(|cell| !cell.closed && cell.room() > 0);
        open.filter(move |cell| self.takes(state, (select, 0), cell))
    }

    /// Whether the search would choose its units by the wrong amounts. The search goes by prices alone, and knows no
    /// floors, weights or list prices.
    pub(super) fn is_misjudged(&self, state: &State<'_>) -> bool {
        if !self.is_limited() {
            return false;
        }
        let What::Unit { select, steps } = &self.act.what else {
            return false;
        };
        let differs = |cell: &Cell| {
            let mut rewards = steps.iter().map(|(_, reward)| *reward);
            rewards.any(|reward| self.off(state, reward, cell) != reward.off(cell.now))
        };
        self.variant == Variant::Whole && self.open(state, select).any(differs)
    }

    /// Splits a misjudged discount into one variant for each amount that a unit gets off. One with steps or a cap stays
    /// whole, because variants cannot share those.
    pub(super) fn by_amount(self, state: &State<'_>) -> Vec<Self> {
        let can_split = !self.glance.stepped && !self.glance.capped;
        match &self.act.what {
            What::Unit { select, .. } if can_split && self.is_misjudged(state) => {
                let reward = reward(state, &self);
                let offs = self
                    .open(state, select)
                    .map(|cell| self.off(state, reward, cell));
                let variants = BTreeSet::from_iter(offs).into_iter().map(Variant::Off);
                variants
                    .map(|variant| Entrant { variant, ..self })
                    .collect()
            }
            _ => vec![self],
        }
    }

    fn rewards(&self, part: usize) -> bool {
        let What::Set { offer, .. } = &self.act.what else {
            return false;
        };
        matches!(&*offer.shape, Shape::Parts { parts, .. } if parts[part].reward != Reward::Nothing)
    }

    pub fn variants(self, state: &State<'_>) -> Vec<Self> {
        if self.act.matching == Matching::Any {
            return vec![self];
        }
        let (mut items, mut prices) = (BTreeMap::new(), BTreeMap::new());
        for (part, select) in goods(&self.act.what).enumerate() {
            for cell in state.selected(select) {
                if self.act.matching == Matching::SameItem {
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
