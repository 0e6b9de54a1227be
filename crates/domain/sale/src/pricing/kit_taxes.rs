//! The tax on kits whose components are taxed differently.
//!
//! Such a kit is taxed as if it were one line per tax. Its price, discounts and deposit are divided among those
//! lines in proportion to the components' regular prices.

use model::{Cart, Line, LineTotal, LocalTime};
use money::{Money, apportion};

use super::price::add_tax;
use super::tax;

/// A tax that a manager has overridden applies to the whole kit.
fn is_split(line: &Line) -> bool {
    !line.detail.kit_taxes.is_empty() && line.detail.tax_override.is_none()
}

/// Computes the tax on sold lines like [`tax::assess_tax`], and divides that of kits among their taxes.
pub(crate) fn assess_tax(cart: &Cart, lines: &mut [(&Line, LineTotal)], at: LocalTime) {
    if !lines.iter().any(|(line, _)| is_split(line)) {
        return tax::assess_tax(cart, lines, at);
    }

    let mut renumbered = cart.clone();
    let mut parts = Vec::new();
    let mut owners = Vec::new();
    renumbered.terms.ebt_by_line.clear();
    for (owner, (line, total)) in lines.iter().enumerate() {
        let mut covered = cart.terms.ebt_by_line.iter();
        let ebt_paid = covered.find(|(of, _)| *of == line.number);
        for (mut part, total, paid) in split(line, total, ebt_paid.map(|(_, paid)| *paid)) {
            part.number = u32::try_from(parts.len()).unwrap_or(u32::MAX);
            let paid = paid.map(|paid| (part.number, paid));
            renumbered.terms.ebt_by_line.extend(paid);
            parts.push((part, total));
            owners.push(owner);
        }
    }

    let mut assessed = Vec::from_iter(parts.iter().map(|(part, total)| (part, total.clone())));
    tax::assess_tax(&renumbered, &mut assessed, at);

    for ((part, taxed), owner) in assessed.into_iter().zip(owners) {
        let (line, total) = &mut lines[owner];
        if !is_split(line) {
            *total = taxed;
            continue;
        }

        let mut taxes = Vec::new();
        add_tax(&mut taxes, part, &taxed);
        total.tax += taxed.tax;
        let sum = &mut total.tax_detail;
        let detail = taxed.tax_detail;
        sum.split.extend(taxes);
        sum.exempt |= detail.exempt;
        sum.deposit_taxed |= detail.deposit_taxed;
        sum.coupons_taxed |= detail.coupons_taxed;
        if let Some(paid) = detail.ebt_paid {
            sum.ebt_paid = Some(sum.ebt_paid.map_or(paid, |before| before + paid));
        }
    }
}

/// Returns one line per tax, each with its amounts and its part of the EBT payment.
fn split(
    line: &Line,
    total: &LineTotal,
    ebt_paid: Option<Money>,
) -> Vec<(Line, LineTotal, Option<Money>)> {
    if !is_split(line) {
        return vec![(line.clone(), total.clone(), ebt_paid)];
    }

    let taxes = &line.detail.kit_taxes;
    let weights = taxes
        .iter()
        .map(|one| i64::try_from(one.weight).unwrap_or(i64::MAX));
    let weights = Vec::from_iter(weights);

    let parts = taxes.iter().enumerate().map(|(at, one)| {
        let share = |amount: Money| apportion(amount, &weights)[at];
        let mut part = line.clone();
        let mut total = total.clone();
        part.tax = one.tax.clone();
        // Dividing the net price instead of the extended one keeps every part's net price positive.
        total.extended = share(total.net()) + share(total.discount);
        total.discount = share(total.discount);
        total.deposit = share(total.deposit);
        for promotion in &mut total.promotions {
            promotion.amount = share(promotion.amount);
        }
        (part, total, ebt_paid.map(share))
    });
    parts.collect()
}
