//! Tenders that may only pay for certain items.
//!
//! EBT is one example. Amounts paid with EBT are not taxed (7 CFR 272.1(b)), so an EBT tender records how
//! much of each line it covers, starting with the most heavily taxed lines.

use std::cmp::Reverse;
use std::collections::BTreeSet;

use catalog::{CategoryDefaults, ItemFilter, Reference, Settings, TenderRule};
use model::{Cart, Line, Tender, TenderKind, Totals};
use money::Money;

use crate::input::min_amount;
use crate::returns::portions;

/// Returns the store's rule for a tender type, if that rule excludes any items.
pub(crate) fn restriction<'a>(settings: &'a Settings, kind: &TenderKind) -> Option<&'a TenderRule> {
    settings
        .tenders
        .get(kind)
        .filter(|rule| rule.is_restricted())
}

/// Whether the tender may never pay for this line, whatever the store's rule says.
pub(crate) fn is_barred(kind: &TenderKind, line: &Line) -> bool {
    kind.properties().needs_rule && line.is_non_merchandise()
}

/// Whether the rule allows paying for this line. A kit is excluded if any of its components is.
pub(crate) fn allows(
    kind: &TenderKind,
    rule: &TenderRule,
    line: &Line,
    reference: &dyn Reference,
) -> bool {
    let is_excluded = |goods: &ItemFilter| {
        let mut parts = line.kit_components(reference);
        line.matches_filter(goods, reference) || parts.any(|part| goods.covers(&part, reference))
    };

    // What an item says about EBT counts before the goods that the rule lists.
    let is_included = match line.detail.attributes.get(CategoryDefaults::EBT_ATTRIBUTE) {
        Some(answer) if kind.properties().needs_rule && (answer == "yes" || answer == "no") => {
            answer == "yes"
        }
        _ => rule
            .only
            .as_ref()
            .is_none_or(|goods| line.matches_filter(goods, reference)),
    };
    is_included && !rule.except.as_ref().is_some_and(is_excluded)
}

/// Returns the most that a restricted tender can still pay, in minor units.
///
/// Several restricted tenders may allow the same item, but no item may be paid for twice. For every
/// combination of these tenders, the total they pay must therefore not exceed the cost of the items that are
/// eligible for at least one of them. The value of a returned item counts as a payment with its original tender.
pub(crate) fn payable_minor(
    cart: &Cart,
    totals: &Totals,
    reference: &dyn Reference,
    kind: &TenderKind,
) -> i64 {
    let settings = &*reference.settings();
    let brought = portions::brought(cart.live_lines());
    let brought = brought
        .iter()
        .map(|fund| (fund.origin.kind().rule_kind(), fund.minor));
    let tendered = cart
        .tenders
        .iter()
        .map(|one| (one.kind().rule_kind(), one.amount().minor()));
    let payments = Vec::from_iter(brought.chain(tendered));

    let used: BTreeSet<&TenderKind> = payments.iter().map(|(kind, _)| kind).collect();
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

    // A line that a tender may never pay for must not make room for it on an excluded item.
    let may_pay = |kind: &TenderKind, line: &Line| {
        !is_barred(kind, line)
            && restriction(settings, kind).is_some_and(|rule| allows(kind, rule, line, reference))
    };

    let left = |group: &Vec<&TenderKind>| {
        let lines = cart.live_lines().zip(&totals.lines);
        let sold = lines.filter(|(line, _)| line.detail.returned.is_none());
        let allowed = sold.filter(|(line, _)| group.iter().any(|kind| may_pay(kind, line)));
        let costs = allowed.map(|(line, cost)| cost.value_minor(line));
        let paid = payments.iter().filter(|(kind, _)| group.contains(&kind));
        costs.chain(paid.map(|(_, minor)| -minor)).sum::<i64>()
    };
    groups.iter().map(left).min().unwrap_or(0).max(0)
}

/// Builds an EBT tender that covers what is still owed for the eligible items before tax, up to `max`.
pub(crate) fn ebt_tender(
    cart: &Cart,
    totals: &Totals,
    rule: &TenderRule,
    reference: &dyn Reference,
    max: Money,
) -> Tender {
    let mut eligible: Vec<_> = cart.live_lines().zip(&totals.lines).collect();
    eligible.retain(|(line, _)| {
        allows(&TenderKind::Ebt, rule, line, reference)
            && !line.is_non_merchandise()
            && line.detail.returned.is_none()
    });
    eligible.sort_by_key(|(line, _)| Reverse(line.tax.rate));

    let zero = Money::zero(max.currency());
    let mut amount = zero;
    let mut lines = Vec::new();
    for (line, cost) in eligible {
        let open = cost.net() + cost.deposit - cost.tax_detail.ebt_paid.unwrap_or(zero);
        let part = min_amount(open, max - amount);
        if part > zero {
            amount += part;
            lines.push((line.number, part));
        }
    }

    debug_assert!(amount.is_zero() || amount <= max, "EBT never gives change");
    Tender::Ebt { amount, lines }
}
