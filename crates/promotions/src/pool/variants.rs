//! Offers whose units must match each other become several ordinary offers, one for each item or price in the
//! basket, so the search needs to know nothing about them.

use std::collections::BTreeMap;

use super::Entrant;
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
        };
        fits && state.takes(select, cell) && !(select.full_price && cell.now < cell.listed)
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
