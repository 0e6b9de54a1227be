//! Awards loyalty points and coupons for future purchases, based on the amount paid.

use std::collections::BTreeMap;

use itertools::Itertools;

use crate::book::{
    Action, ActionKind, CompiledPromotion, CompiledRequirement, CompiledSelector, Phases,
};
use crate::conditions::{
    first_deficit, max_applications, measure_requirement, requirement_deficit,
};
use crate::state::State;
use crate::{
    Basket, CompiledBook, NextCoupon, Points, PointsBasis, PriceBasis, PricingPhase, Shopper,
    TaxBasis,
};

/// The maximum number of coupons that one promotion prints on a receipt.
const COUPONS_MAX: i64 = 20;

/// A reward that the basket qualifies for, as (action, promotion index, maximum number of applications).
type Earned<'b> = (&'b Action, usize, i64);

pub(crate) fn rewards(
    book: &CompiledBook,
    state: &State<'_>,
    basket: &Basket,
    customer: &Shopper,
    candidates: &[usize],
) -> (Vec<Points>, Vec<NextCoupon>) {
    let phases = Phases::from_phases([PricingPhase::Points].into_iter());
    let giving = |index: &&usize| book.summary(**index).has_action_in(phases);
    let mut earned = Vec::new();
    for &index in candidates.iter().filter(giving) {
        let compiled = book.promotion(index);
        if first_deficit(&compiled.needs, state).is_none() {
            let most = max_applications(compiled, basket, customer).map_or(i64::MAX, i64::from);
            let is_met = |action: &&Action| {
                action.phase == PricingPhase::Points
                    && first_deficit(&action.needs, state).is_none()
            };
            earned.extend(
                compiled
                    .actions
                    .iter()
                    .filter(is_met)
                    .map(|action| (action, index, most)),
            );
        }
    }

    let mut sums: BTreeMap<usize, (i64, i64)> = BTreeMap::new();
    for one in &earned {
        let (points, times) = match &one.0.kind {
            // Multipliers apply to the base points only, so they do not compound.
            ActionKind::PointsTimes { factor, select } => {
                let base = earned
                    .iter()
                    .map(|other| points(state, other, select.as_ref()).0);
                (
                    base.fold(0, i64::saturating_add)
                        .saturating_mul(i64::from(*factor) - 1),
                    1,
                )
            }
            _ => points(state, one, None),
        };
        let sum = sums.entry(one.1).or_insert((0, 1));
        *sum = (sum.0.saturating_add(points), sum.1.max(times));
    }

    let sums = sums.into_iter().filter(|(_, (points, _))| *points > 0);
    let named = sums.map(|(index, (points, times))| Points {
        promotion: book.promotion(index).id.clone(),
        name: book.promotion(index).name.clone(),
        points,
        times: u32::try_from(times).unwrap_or(u32::MAX),
        lines: earning_lines(book.promotion(index), index, state, &earned),
    });

    let coupons = earned
        .iter()
        .filter_map(|(action, index, most)| coupon(state, book.promotion(*index), action, *most));
    (named.collect(), coupons.collect())
}

/// Returns the lines that earned the points of the promotion at `index`, or nothing if all lines did.
fn earning_lines(
    promotion: &CompiledPromotion,
    index: usize,
    state: &State<'_>,
    earned: &[Earned<'_>],
) -> Vec<u32> {
    let mut selects = Vec::new();
    for (action, ..) in earned.iter().filter(|one| one.1 == index) {
        match &action.kind {
            ActionKind::PointsPer { select, .. }
            | ActionKind::PointsTimes {
                select: Some(select),
                ..
            } => selects.push(select),
            ActionKind::PointsTimes { select: None, .. } => {
                selects.extend(earned.iter().filter_map(|(base, ..)| match &base.kind {
                    ActionKind::PointsPer { select, .. } => Some(select),
                    _ => None,
                }));
            }
            ActionKind::Points(_) => {
                let needs = promotion.needs.iter().chain(&action.needs);
                let met = needs.filter_map(|need| first_met_alternative(state, need));
                selects.extend(met.map(|need| &need.select));
            }
            _ => {}
        }
    }

    let mut lines = matching_lines(state, selects);

    if lines.len() == state.lines.len() {
        lines.clear();
    }
    lines
}

/// Returns the points that an action awards and how many times it awards them. If `only` is set, counts only
/// the items that match `only`.
fn points(
    state: &State<'_>,
    (action, _, most): &Earned<'_>,
    only: Option<&CompiledSelector>,
) -> (i64, i64) {
    match &action.kind {
        ActionKind::Points(fixed) if only.is_none() => (*fixed, 1),
        ActionKind::PointsPer {
            select,
            points,
            every,
        } => {
            let cells = state
                .matching_cells(select)
                .filter(|cell| only.is_none_or(|only| state.matches(only, cell)));
            let times = match every {
                PointsBasis::Spend(spend) => {
                    cells
                        .map(|cell| cell.now * cell.count)
                        .fold(0, i64::saturating_add)
                        / spend
                }
                PointsBasis::Units(units) => {
                    cells.map(|cell| cell.count).sum::<i64>() / i64::from(*units)
                }
            };
            let times = times.min(*most);
            (times.saturating_mul(*points), times)
        }
        _ => (0, 1),
    }
}

/// Returns the numbers of the lines that any of the selectors matches, in ascending order.
fn matching_lines<'s>(
    state: &State<'_>,
    selects: impl IntoIterator<Item = &'s CompiledSelector>,
) -> Vec<u32> {
    let cells = selects
        .into_iter()
        .flat_map(|select| state.matching_cells(select));
    cells
        .map(|cell| state.line(cell).line)
        .sorted()
        .dedup()
        .collect()
}

fn coupon(
    state: &State<'_>,
    promotion: &CompiledPromotion,
    action: &Action,
    most: i64,
) -> Option<NextCoupon> {
    let ActionKind::NextCoupon {
        code,
        select,
        per,
        valid_days,
    } = &action.kind
    else {
        return None;
    };

    let paid = state.total_spend(select, PriceBasis::Running, TaxBasis::AsPriced);
    let count = per
        .map_or(state.unit_count(select).min(1), |per| paid / per)
        .min(most)
        .min(COUPONS_MAX);

    let needs = promotion.needs.iter().chain(&action.needs);
    let needs = needs
        .filter_map(|need| first_met_alternative(state, need))
        .collect_vec();
    let margin = needs
        .iter()
        .map(|need| margin(state, need))
        .min()
        .unwrap_or(i64::MAX);

    let own = (per.is_some() || needs.is_empty()).then_some(select);
    let selects = needs.iter().map(|need| &need.select).chain(own);

    (count > 0).then(|| NextCoupon {
        promotion: promotion.id.clone(),
        code: code.clone(),
        count: count as u32,
        valid_days: *valid_days,
        lines: matching_lines(state, selects),
        margins_minor: (1..=count)
            .map(|nth| (paid - nth * per.unwrap_or(1)).min(margin).max(0))
            .collect(),
    })
}

/// Returns the first of a requirement's alternatives that the basket meets.
fn first_met_alternative<'n>(
    state: &State<'_>,
    need: &'n CompiledRequirement,
) -> Option<&'n CompiledRequirement> {
    match requirement_deficit(need, state) {
        None => Some(need),
        Some(_) => need
            .or
            .iter()
            .find_map(|other| first_met_alternative(state, other)),
    }
}

/// Returns the value of the matching items beyond those needed to meet a requirement.
fn margin(state: &State<'_>, need: &CompiledRequirement) -> i64 {
    let select = &need.select;
    let (actual, needed, _) = measure_requirement(need, state);
    debug_assert!(actual >= needed, "only a met requirement has a margin");

    let paid = i128::from(state.total_spend(select, PriceBasis::Running, TaxBasis::AsPriced));
    (paid * i128::from(actual - needed) / i128::from(actual.max(1))) as i64
}
