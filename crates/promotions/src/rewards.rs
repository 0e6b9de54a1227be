//! Points and coupons for next time, based on what is paid.

use std::collections::{BTreeMap, BTreeSet};

use crate::book::{Act, Amount, Compiled, Every, Needed, Phases, Select, What};
use crate::conditions::{short, short_of, times_max};
use crate::state::State;
use crate::{Basket, CompiledBook, NextCoupon, Of, Points, PricingPhase, Shopper, TaxBasis};

/// The most coupons that one promotion prints on a receipt.
const COUPONS_MAX: i64 = 20;

/// An act whose requirements are met, its promotion's place in the book, and how often it may be given.
type Earned<'b> = (&'b Act, usize, i64);

pub(crate) fn rewards(
    book: &CompiledBook,
    state: &State<'_>,
    basket: &Basket,
    customer: &Shopper,
    candidates: &[usize],
) -> (Vec<Points>, Vec<NextCoupon>) {
    let phases = Phases::of([PricingPhase::Points].into_iter());
    let giving = |index: &&usize| book.glance(**index).gives_in(phases);
    let mut earned: Vec<Earned<'_>> = Vec::new();
    for &index in candidates.iter().filter(giving) {
        let compiled = book.promotion(index);
        if short(&compiled.needs, state).is_none() {
            let most = times_max(compiled, basket, customer).map_or(i64::MAX, i64::from);
            let met = |act: &&Act| {
                act.phase == PricingPhase::Points && short(&act.needs, state).is_none()
            };
            earned.extend(
                compiled
                    .acts
                    .iter()
                    .filter(met)
                    .map(|act| (act, index, most)),
            );
        }
    }
    let mut sums: BTreeMap<usize, (i64, i64)> = BTreeMap::new();
    for one in &earned {
        let (points, times) = match &one.0.what {
            // Factors multiply what was earned, not each other's part.
            What::PointsTimes { factor, select } => {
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
    });
    let coupons = earned
        .iter()
        .filter_map(|(act, index, most)| coupon(state, book.promotion(*index), act, *most));
    (named.collect(), coupons.collect())
}

/// The points of an act and how often it gives them, on the whole basket or `only` on some goods.
fn points(state: &State<'_>, (act, _, most): &Earned<'_>, only: Option<&Select>) -> (i64, i64) {
    match &act.what {
        What::Points(fixed) if only.is_none() => (*fixed, 1),
        What::PointsPer {
            select,
            points,
            every,
        } => {
            let cells = state
                .selected(select)
                .filter(|cell| only.is_none_or(|only| state.takes(only, cell)));
            let times = match every {
                Every::Spend(spend) => {
                    cells
                        .map(|cell| cell.now * cell.count)
                        .fold(0, i64::saturating_add)
                        / spend
                }
                Every::Units(units) => cells.map(|cell| cell.count).sum::<i64>() / units,
            };
            let times = times.min(*most);
            (times.saturating_mul(*points), times)
        }
        _ => (0, 1),
    }
}

fn coupon(state: &State<'_>, promotion: &Compiled, act: &Act, most: i64) -> Option<NextCoupon> {
    let What::NextCoupon {
        code,
        select,
        per,
        valid_days,
    } = &act.what
    else {
        return None;
    };
    let paid = state.spend(select, Of::Running, TaxBasis::AsPriced);
    let count = per
        .map_or(state.units(select).min(1), |per| paid / per)
        .min(most)
        .min(COUPONS_MAX);
    let needs = promotion.needs.iter().chain(&act.needs);
    let needs: Vec<&Needed> = needs.filter_map(|need| met(state, need)).collect();
    let margin = needs
        .iter()
        .map(|need| margin(state, need))
        .min()
        .unwrap_or(i64::MAX);
    let own = (per.is_some() || needs.is_empty()).then_some(select);
    let selects = needs.iter().map(|need| &need.select).chain(own);
    let cells = selects.flat_map(|select| state.selected(select));
    let lines: BTreeSet<u32> = cells.map(|cell| state.line(cell).line).collect();
    (count > 0).then(|| NextCoupon {
        promotion: promotion.id.clone(),
        code: code.clone(),
        count: count as u32,
        valid_days: *valid_days,
        lines: lines.into_iter().collect(),
        margins_minor: (1..=count)
            .map(|nth| (paid - nth * per.unwrap_or(1)).min(margin).max(0))
            .collect(),
    })
}

/// The first alternative of a requirement that the basket meets.
fn met<'n>(state: &State<'_>, need: &'n Needed) -> Option<&'n Needed> {
    match short_of(need, state) {
        None => Some(need),
        Some(_) => need.or.iter().find_map(|other| met(state, other)),
    }
}

/// The value of the goods that a basket has beyond a requirement.
fn margin(state: &State<'_>, need: &Needed) -> i64 {
    let select = &need.select;
    let (there, needed) = match need.amount {
        Amount::Units(units) => (state.units(select), i64::from(units)),
        Amount::Distinct(items) => (state.distinct(select), i64::from(items)),
        Amount::Weight(weight) => (state.weight(select, weight.unit()), weight.milli()),
        Amount::Spend {
            minor,
            over,
            of,
            tax,
        } => (state.spend(select, of, tax), minor + i64::from(over)),
    };
    let paid = i128::from(state.spend(select, Of::Running, TaxBasis::AsPriced));
    (paid * i128::from(there - needed) / i128::from(there.max(1))) as i64
}
