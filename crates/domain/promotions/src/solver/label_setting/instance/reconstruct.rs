//! Reconstructs the chosen sets from the choices of a label-setting search.

use std::cmp::Reverse;

use super::units::Unit;
use super::{LAST_TITLE_WORD, OPEN_WORDS, OfferKind, OfferModel, TITLES_WORD, add_title};
use crate::solver::ChosenSet;

/// An unfinished distinct-item set, as (its encoding in the search state, its units).
type OpenSet = ([i64; OPEN_WORDS], Vec<(usize, usize)>);

/// Rebuilds the sets of one offer by replaying the choices that the search made.
pub(super) struct SetBuilder<'g> {
    rules: &'g OfferModel,
    /// The units of the open set, by part. A part may already hold units for a later set.
    parts: Vec<Vec<usize>>,
    /// The open distinct-item sets.
    open: Vec<OpenSet>,
    /// The units of each complete set.
    done: Vec<Vec<(usize, usize)>>,
}

impl<'g> SetBuilder<'g> {
    pub fn new(rules: &'g OfferModel) -> SetBuilder<'g> {
        let (parts, open) = match &rules.kind {
            OfferKind::Parts { parts, .. } => (parts.len(), 0),
            OfferKind::Cheapest { .. } => (1, 0),
            OfferKind::Different { open, .. } => (0, *open),
        };
        SetBuilder {
            rules,
            parts: vec![Vec::new(); parts],
            open: vec![([0; OPEN_WORDS], Vec::new()); open],
            done: Vec::new(),
        }
    }

    pub fn forget_last_title(&mut self, kind: &Unit) {
        for (words, _) in &mut self.open {
            if words[LAST_TITLE_WORD] != kind.title + 1 {
                words[LAST_TITLE_WORD] = 0;
            }
        }
        self.open.sort_by_key(|(words, _)| Reverse(*words));
    }

    pub fn add(&mut self, unit: (usize, usize), kind: &Unit, open: Option<usize>) {
        match (&self.rules.kind, open) {
            (OfferKind::Different { all, .. }, Some(open)) => {
                let (words, units) = &mut self.open[open];
                add_title(words, kind);
                units.push(unit);

                if words[TITLES_WORD] == *all as i64 {
                    *words = [0; OPEN_WORDS];
                    self.done.push(std::mem::take(units));
                }
                self.open.sort_by_key(|(words, _)| Reverse(*words));
            }
            (OfferKind::Parts { parts, .. }, _) => {
                let needed: Vec<usize> = parts.iter().map(|(units, _)| *units as usize).collect();
                self.add_to_part(unit, &needed);
            }
            (OfferKind::Cheapest { of, .. }, _) => self.add_to_part(unit, &[*of as usize]),
            (OfferKind::Different { .. }, None) => {}
        }
    }

    fn add_to_part(&mut self, (member, part): (usize, usize), needed: &[usize]) {
        self.parts[part].push(member);
        if self
            .parts
            .iter()
            .zip(needed)
            .any(|(there, needed)| there.len() < *needed)
        {
            return;
        }

        let mut units = Vec::new();
        for (part, needed) in needed.iter().enumerate() {
            units.extend(
                self.parts[part]
                    .drain(..needed)
                    .map(|member| (member, part)),
            );
        }

        self.done.push(units);
    }

    pub fn finish(self) -> Vec<ChosenSet> {
        let offer = self.rules.index;
        let open = self
            .open
            .into_iter()
            .map(|(_, units)| units)
            .filter(|units| !units.is_empty());
        self.done
            .into_iter()
            .chain(open)
            .map(|units| ChosenSet { offer, units })
            .collect()
    }
}
