//! Offers that reward the cheapest units in the whole basket, such as "for every three, the cheapest overall
//! is free".
//!
//! The rewarded units depend only on the basket, so they are identified first. Each set is then formed from
//! some of these cheapest units plus enough other units to complete it.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use itertools::Itertools;

use crate::book::{ActionKind, rewards_cheapest_of_all};
use crate::pool::Entrant;
use crate::solver::Shape;
use crate::state::{Cell, State};

/// Records which units are the cheapest in the basket, for each offer that rewards such units. Maps the
/// offer's index to one flag per `Cell` (a group of identical units).
#[derive(Default)]
pub(crate) struct CheapestUnits(BTreeMap<usize, Vec<bool>>);

impl CheapestUnits {
    /// Identifies the rewarded units. A group of identical units (`Cell`) is split if only some of them are
    /// rewarded.
    pub fn identify(state: &mut State<'_>, entrants: &[Entrant<'_>]) -> CheapestUnits {
        let of_all = entrants.iter().enumerate();
        // Check the summary flag first, because it is cheaper.
        let of_all = of_all.filter(|(_, entrant)| {
            entrant.summary.depends_on_price && rewards_cheapest_of_all(&entrant.action.kind)
        });
        let counts = of_all
            .map(|(at, entrant)| (at, rewarded_counts(state, entrant)))
            .collect_vec();

        let mut cheapest = CheapestUnits::default();
        if counts.is_empty() {
            return cheapest;
        }

        for (number, cell) in std::mem::take(&mut state.cells).into_iter().enumerate() {
            // Split the cell so that each offer rewards either all or none of the units in each piece.
            let ends = counts
                .iter()
                .map(|(_, counts)| counts[number])
                .chain([cell.count]);

            let mut begin = 0;
            for end in ends.sorted().dedup().filter(|end| *end > 0) {
                state.cells.push(Cell {
                    count: end - begin,
                    discounts: cell.discounts.clone(),
                    ..cell
                });
                for (entrant, counts) in &counts {
                    let cells = cheapest.0.entry(*entrant).or_default();
                    cells.push(end <= counts[number]);
                }
                begin = end;
            }
            debug_assert_eq!(begin, cell.count, "splitting a cell keeps all of its units");
        }

        cheapest
    }

    /// Whether the given part of an offer's set may take units from `cell`. If the offer rewards the basket's
    /// cheapest units, those units are reserved for part 0, and part 0 may not take any others.
    pub fn allows(&self, entrant: usize, part: usize, cell: usize) -> bool {
        let flags = self.0.get(&entrant);
        flags.is_none_or(|cells| cells[cell] == (part == 0))
    }
}

/// Returns how many units the offer rewards in each of `state.cells`. The cheapest units are rewarded, and
/// later cells win ties.
fn rewarded_counts(state: &State<'_>, entrant: &Entrant<'_>) -> Vec<i64> {
    let mut counts = vec![0; state.cells.len()];
    let ActionKind::Set { offer, parts, .. } = &entrant.action.kind else {
        return counts;
    };
    let Shape::Parts { parts: sizes, .. } = &*offer.shape else {
        return counts;
    };

    let units = i64::from(sizes[0].units);
    let of: i64 = sizes.iter().map(|part| i64::from(part.units)).sum();
    let takes = |cell: &Cell| {
        let open = !cell.closed && cell.max_discount() > 0;
        open && cell.is_piece && state.matches(&parts[0], cell)
    };
    let mut taken = state
        .cells
        .iter()
        .enumerate()
        .filter(|(_, cell)| takes(cell))
        .collect_vec();
    taken.sort_by_key(|(at, cell)| (cell.now, Reverse(*at)));

    let available: i64 = taken.iter().map(|(_, cell)| cell.count).sum();
    let sets_max = entrant.times_max.map_or(i64::MAX, i64::from);
    let mut left = (available / of).min(sets_max) * units;
    for (at, cell) in taken {
        counts[at] = cell.count.min(left);
        left -= counts[at];
    }

    counts
}
