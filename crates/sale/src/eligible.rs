//! Tenders that may pay for some goods only.
//!
//! Food stamps are one, and what they pay is not taxed (7 CFR 272.1(b)). Their tender says how much of each line
//! it covers, the most heavily taxed first.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use catalog::{GoodsFilter, Reference, Settings, TenderRule};
use money::Money;

use crate::refunds::Trail;
use crate::tender::least;
use crate::{Cart, Context, Line, LineTotal, Tender, Totals};

pub(crate) const FOOD_STAMPS: &str = "food-stamps";

/// The rule of a kind of tender, if it excludes any goods.
pub(crate) fn restriction<'a>(settings: &'a Settings, kind: &str) -> Option<&'a TenderRule> {
    settings
        .tenders
        .get(kind)
        .filter(|rule| rule.is_restricted())
}

/// A kit is excepted if any of its parts is.
fn allows(rule: &TenderRule, line: &Line, reference: &dyn Reference) -> bool {
    let is_excepted = |goods: &GoodsFilter| {
        let mut parts = line.parts(reference);
        line.is_among(goods) || parts.any(|part| goods.has(&part))
    };
    rule.only.as_ref().is_none_or(|goods| line.is_among(goods))
        && !rule.except.as_ref().is_some_and(is_excepted)
}

/// Whether goods that food stamps paid for come back in a sale of goods that they may not pay for.
pub(crate) fn exchanges_food_stamps(cart: &Cart, ctx: &Context<'_>) -> bool {
    let settings = ctx.reference.settings();
    let Some(rule) = restriction(&settings, FOOD_STAMPS) else {
        return false;
    };
    let mut sold = cart
        .live_lines()
        .filter(|line| line.detail.returned.is_none());
    Trail::of(cart, ctx).food_stamps > 0
        && sold.any(|line| line.is_money() || !allows(rule, line, ctx.reference))
}

/// The most that a restricted tender may still pay, in minor units. No goods are paid for twice: any group of
/// restricted tenders pays at most for the goods that one of them allows.
pub(crate) fn payable_minor(
    cart: &Cart,
    totals: &Totals,
    reference: &dyn Reference,
    kind: &str,
) -> i64 {
    let settings = &*reference.settings();
    let used: BTreeSet<&str> = cart.tenders.iter().map(Tender::kind).collect();
    let mut groups = vec![vec![kind]];
    for other in used {
        if other != kind && restriction(settings, other).is_some() {
            let larger: Vec<_> = groups
                .iter()
                .map(|group| [&group[..], &[other]].concat())
                .collect();
            groups.extend(larger);
        }
    }
    let left = |group: &Vec<&str>| {
        let rules = || group.iter().filter_map(|kind| restriction(settings, kind));
        let lines = cart.live_lines().zip(&totals.lines);
        let allowed = lines.filter(|(line, _)| rules().any(|rule| allows(rule, line, reference)));
        let costs =
            allowed.map(|(line, cost)| cost.net() + cost.deposit + cost.tax_on_top(&line.tax));
        let paid = cart
            .tenders
            .iter()
            .filter(|tender| group.contains(&tender.kind()));
        costs
            .chain(paid.map(|tender| -tender.amount()))
            .map(Money::minor)
            .sum::<i64>()
    };
    groups.iter().map(left).min().unwrap_or(0).max(0)
}

/// Food stamps for as much of `most` as eligible goods still cost without tax.
pub(crate) fn food_stamps(
    cart: &Cart,
    totals: &Totals,
    (rule, reference): (&TenderRule, &dyn Reference),
    most: Money,
) -> Tender {
    let mut eligible: Vec<(&Line, &LineTotal)> = cart.live_lines().zip(&totals.lines).collect();
    eligible.retain(|(line, _)| {
        allows(rule, line, reference) && !line.is_money() && line.detail.returned.is_none()
    });
    eligible.sort_by_key(|(line, _)| Reverse(line.tax.rate));
    let zero = Money::zero(most.currency());
    let (mut amount, mut lines) = (zero, Vec::new());
    for (line, cost) in eligible {
        let open = cost.net() + cost.deposit - cost.tax_detail.food_stamps.unwrap_or(zero);
        let part = least(open, most - amount);
        if part > zero {
            amount += part;
            lines.push((line.number, part));
        }
    }
    Tender::FoodStamps { amount, lines }
}

/// What the food stamps among these tenders pay of each line.
pub(crate) fn covered<'a>(tenders: impl IntoIterator<Item = &'a Tender>) -> Vec<(u32, Money)> {
    let mut sums: BTreeMap<u32, Money> = BTreeMap::new();
    for tender in tenders {
        if let Tender::FoodStamps { lines, .. } = tender {
            for (line, part) in lines {
                sums.entry(*line)
                    .and_modify(|sum| *sum += *part)
                    .or_insert(*part);
            }
        }
    }
    sums.into_iter().collect()
}
