//! Discounts on the total of the basket or of selected items.

use std::collections::BTreeMap;

use crate::apportion::{Share, apportion};
use crate::book::{ActionKind, CompiledBook};
use crate::pool::Entrant;
use crate::solver::Reward;
use crate::state::{Cell, State};
use crate::{GroupStacking, PriceBasis, TaxBasis};

/// Applies the promotions that discount a total. Groups are applied in sequence, each according to its
/// stacking rule.
pub(crate) fn run(book: &CompiledBook, state: &mut State<'_>, entrants: &[Entrant<'_>]) {
    state.begin_round();

    let mut layers: BTreeMap<(usize, Option<usize>), Vec<Entrant<'_>>> = BTreeMap::new();
    for entrant in entrants {
        let key = (entrant.compiled.layer, entrant.compiled.competing);
        layers.entry(key).or_default().push(*entrant);
    }

    let mut competing: Vec<(GroupStacking, Vec<Entrant<'_>>)> = Vec::new();
    for ((layer, group), mut members) in layers {
        members.sort_by_key(Entrant::priority_key);
        let within = match (layer, group) {
            // Total discounts outside any group are chained.
            (0, None) => GroupStacking::Chain,
            (0, Some(group)) => book.competing[group],
            (layer, _) => book.layers[layer - 1],
        };
        match group {
            Some(_) => competing.push((within, members)),
            None => apply_group(state, within, &members),
        }
    }

    if let [(within, members)] = competing.as_slice() {
        apply_group(state, *within, members);
        return;
    }

    let options = competing.iter().map(|(within, members)| {
        let mut tried = state.clone();
        apply_group(&mut tried, *within, members);
        tried
    });
    // The first group wins a tie.
    let best = options.min_by_key(|tried| -tried.total_discount());

    if let Some(best) = best {
        *state = best;
    }
}

fn apply_group(state: &mut State<'_>, within: GroupStacking, members: &[Entrant<'_>]) {
    match within {
        GroupStacking::Chain => {
            for entrant in members {
                apply_discount(state, entrant, None);
            }
        }
        GroupStacking::Add => {
            let before = state.clone();
            for entrant in members {
                apply_discount(state, entrant, Some(&before));
            }
        }
        GroupStacking::First => {
            let first = members
                .iter()
                .find(|entrant| capped_discount(state, entrant) > 0);
            if let Some(entrant) = first {
                apply_discount(state, entrant, None);
            }
        }
        GroupStacking::Best => {
            let best = members
                .iter()
                .rev()
                .max_by_key(|entrant| capped_discount(state, entrant));
            if let Some(entrant) = best {
                apply_discount(state, entrant, None);
            }
        }
    }
}

/// Returns a promotion's discount on the total of its items, after caps and floor prices.
fn capped_discount(state: &State<'_>, entrant: &Entrant<'_>) -> i64 {
    let (off, headroom) = uncapped_discount(state, entrant, None);
    off.min(entrant.cap_left(state).unwrap_or(off))
        .min(headroom)
}

/// Returns the discount before any cap or floor, and the largest discount that floor prices allow.
///
/// If the promotion's group adds up its discounts, each one is computed from `before`, the state before the
/// group was applied.
fn uncapped_discount(
    state: &State<'_>,
    entrant: &Entrant<'_>,
    before: Option<&State<'_>>,
) -> (i64, i64) {
    let basis = before.unwrap_or(state);
    let ActionKind::Total {
        select,
        steps,
        per,
        tax,
    } = &entrant.action.kind
    else {
        return (0, 0);
    };

    if !entrant.has_met_requirements(basis) {
        return (0, 0);
    }

    let sums = basis.selected_sums(select);
    let of = entrant.compiled.price_basis.unwrap_or(PriceBasis::List);
    let to_reach = match tax {
        TaxBasis::AsPriced => sums.total_spend(of),
        tax => basis.total_spend(select, of, *tax),
    };
    let Some((_, reward)) = steps.iter().rfind(|(from, _)| *from <= to_reach) else {
        return (0, 0);
    };

    let wanted = per.map_or(entrant.coupons, |per| to_reach / per);
    let times = wanted.min(entrant.times_max.map_or(i64::MAX, i64::from));
    let off = match reward {
        Reward::Amount(off) => basis.to_priced_basis(off.saturating_mul(times), select, *tax),
        reward => reward.discount_on(
            sums.total_spend(entrant.compiled.price_basis.unwrap_or(PriceBasis::Running)),
        ),
    };

    let headroom = match before {
        None => sums.headroom,
        Some(_) => state.selected_sums(select).headroom,
    };
    (off, headroom)
}

/// Applies a promotion's discount, apportioning it over the units that it selects.
fn apply_discount(state: &mut State<'_>, entrant: &Entrant<'_>, before: Option<&State<'_>>) {
    let (wanted, headroom) = uncapped_discount(state, entrant, before);
    let cap = entrant.cap_left(state);
    let off = wanted.min(cap.unwrap_or(wanted)).min(headroom);
    let ActionKind::Total { select, .. } = &entrant.action.kind else {
        return;
    };
    if off <= 0 {
        return;
    }

    let selected: Vec<bool> = state
        .cells
        .iter()
        .map(|cell| state.matches(select, cell))
        .collect();
    let promotion = entrant.promotion;
    apportion_over(
        state,
        &selected,
        promotion,
        off,
        entrant.compiled.remainder_rule,
    );

    state.record_applied(promotion, 1);
    state.pending_totals.retain(|awaited| *awaited != promotion);
    if cap == Some(off) {
        state.record_capped(promotion, wanted - off);
    }
}

/// Apportions a discount over the selected units, in proportion to their prices. `selected` is indexed like
/// `state.cells`.
pub(crate) fn apportion_over(
    state: &mut State<'_>,
    selected: &[bool],
    promotion: usize,
    off: i64,
    rule: crate::RemainderRule,
) {
    debug_assert_eq!(
        selected.len(),
        state.cells.len(),
        "the selection is indexed like the cells"
    );

    let share = |(cell, selected): (&Cell, &bool)| Share {
        weight: cell.now,
        headroom: if *selected { cell.max_discount() } else { 0 },
        count: cell.count,
        rewarded: true,
    };
    let shares: Vec<Share> = state.cells.iter().zip(selected).map(share).collect();

    let cells = std::mem::take(&mut state.cells);
    state.cells.reserve(cells.len() + cells.len() / 2);
    for (mut cell, parts) in cells.into_iter().zip(&apportion(off, &shares, rule)) {
        // The last part reuses the cell, so that its earlier discounts are copied only if it is split.
        if let Some((&(off, count), others)) = parts.split_last() {
            for &(off, count) in others {
                state.cells.push(cell.with_discount(promotion, off, count));
            }
            cell.count = count;
            cell.apply_discount(promotion, off);
        }
        state.cells.push(cell);
    }
}
