//! "Of every three the cheapest of all": the basket alone decides which units are rewarded, so they are found
//! before sets are chosen. Each set then takes its rewarded units from these, and the others from the rest.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use crate::book::{What, is_of_all};
use crate::pool::Entrant;
use crate::solver::Shape;
use crate::state::{Cell, State};

/// By entrant that rewards the cheapest of all, whether it does so with the units of each cell.
#[derive(Default)]
pub(crate) struct Cheapest(BTreeMap<usize, Vec<bool>>);

impl Cheapest {
    /// Splits the cells of which only some units are rewarded.
    pub fn split(state: &mut State<'_>, entrants: &[Entrant<'_>]) -> Cheapest {
        let of_all = entrants.iter().enumerate();
        // Prices decide on its goods, which is quicker to see.
        let of_all =
            of_all.filter(|(_, entrant)| entrant.glance.by_price && is_of_all(&entrant.act.what));
        let counts: Vec<(usize, Vec<i64>)> = of_all
            .map(|(at, entrant)| (at, rewarded(state, entrant)))
            .collect();
        let mut cheapest = Cheapest::default();
        if counts.is_empty() {
            return cheapest;
        }
        for (number, cell) in std::mem::take(&mut state.cells).into_iter().enumerate() {
            // The units at which anyone's reward ends, and the last.
            let mut ends: Vec<i64> = counts.iter().map(|(_, counts)| counts[number]).collect();
            ends.push(cell.count);
            ends.sort_unstable();
            ends.dedup();
            let mut begin = 0;
            for end in ends.into_iter().filter(|end| *end > 0) {
                state.cells.push(Cell {
                    count: end - begin,
                    offs: cell.offs.clone(),
                    ..cell
                });
                for (entrant, counts) in &counts {
                    let cells = cheapest.0.entry(*entrant).or_default();
                    cells.push(end <= counts[number]);
                }
                begin = end;
            }
        }
        cheapest
    }

    /// Whether a part of an entrant's set takes the units of a cell, as far as this decides.
    pub fn lets(&self, entrant: usize, part: usize, cell: usize) -> bool {
        let rewarded = self.0.get(&entrant);
        rewarded.is_none_or(|cells| cells[cell] == (part == 0))
    }
}

/// How many units of each cell an entrant rewards: the cheapest, and among equals the last.
fn rewarded(state: &State<'_>, entrant: &Entrant<'_>) -> Vec<i64> {
    let mut counts = vec![0; state.cells.len()];
    let What::Set { offer, parts, .. } = &entrant.act.what else {
        return counts;
    };
    let Shape::Parts { parts: sizes, .. } = &*offer.shape else {
        return counts;
    };
    let units = i64::from(sizes[0].units);
    let of: i64 = sizes.iter().map(|part| i64::from(part.units)).sum();
    let takes = |cell: &Cell| {
        let open = !cell.closed && cell.room() > 0;
        open && cell.is_piece && state.takes(&parts[0], cell)
    };
    let cells = state.cells.iter().enumerate();
    let mut taken: Vec<(usize, &Cell)> = cells.filter(|(_, cell)| takes(cell)).collect();
    taken.sort_by_key(|(at, cell)| (cell.now, Reverse(*at)));
    let there: i64 = taken.iter().map(|(_, cell)| cell.count).sum();
    let sets_max = entrant.times_max.map_or(i64::MAX, i64::from);
    let mut left = (there / of).min(sets_max) * units;
    for (at, cell) in taken {
        counts[at] = cell.count.min(left);
        left -= counts[at];
    }
    counts
}
