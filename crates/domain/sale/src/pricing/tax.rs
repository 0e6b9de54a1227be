//! Sales tax: levied by one or more authorities, added to or included in prices, and rounded per line or once
//! per receipt.
//!
//! A line's tax is always the sum of its parts, and a sale's tax is the sum of its lines, so a returned line
//! refunds exactly what was paid. All inputs are stored in the cart: the lines' tax categories, the store's
//! rules and the customer's exemption.

use std::collections::BTreeMap;

use catalog::{TaxHoliday, TaxPart, TaxRounding, TaxThreshold};
use model::{Cart, Line, LineTotal, LocalTime, TaxPartTotal, TaxRules};
use money::{Money, Rate, Rounding, apportion};

/// The tax that one authority levies on one line.
struct TaxShare<'a> {
    /// The line's index.
    index: usize,
    /// The name of the authority, or of the tax category if that has no parts.
    authority: &'a str,
    /// Whether the tax is one of a category's parts.
    is_part: bool,
    rate: Rate,
    /// Whether the tax is also levied on the line's earlier taxes.
    compound: bool,
    /// The pass in which the tax is computed. An added compound tax needs the rounded taxes before it.
    pass: usize,
    /// The tax is `taxable × numerator / denominator`.
    numerator: i64,
    denominator: i64,
    taxable: Money,
    amount: Money,
}

/// Computes the tax on sold lines whose other amounts are already known. `at` is the time at which they are
/// priced.
pub(crate) fn assess_tax(cart: &Cart, lines: &mut [(&Line, LineTotal)], at: LocalTime) {
    let rules = cart.terms.place.tax;
    let certified = cart.terms.customer_snapshot.exemption.is_some();
    let day = at.business_day().to_string();

    let mut shares = Vec::with_capacity(lines.len());
    for (index, (line, total)) in lines.iter_mut().enumerate() {
        total.tax_detail.exempt = certified && (!line.tax.included || rules.exempt_from_included);
        total.tax_detail.deposit_taxed = rules.deposits_taxed && !total.deposit.is_zero();
        let covered = cart
            .terms
            .ebt_by_line
            .iter()
            .find(|(of, _)| *of == line.number);
        total.tax_detail.ebt_paid = covered.map(|(_, paid)| *paid);
        total.tax_detail.coupons_taxed = !line.tax.included
            && !rules.manufacturer_coupons_reduce_tax
            && !total.paid_by_manufacturers().is_zero();
        if line.tax.included || !certified {
            add_shares(&mut shares, (index, line), total, &day);
        }
    }

    compute_amounts(&mut shares, rules);
    for share in shares {
        let (_, total) = &mut lines[share.index];
        let amount = if total.tax_detail.exempt {
            -share.amount
        } else {
            share.amount
        };
        total.tax += amount;
        if share.is_part {
            total.tax_detail.parts.push(TaxPartTotal {
                name: share.authority.to_owned(),
                rate: share.rate,
                taxable: share.taxable,
                amount,
            });
        }
    }
}

fn add_shares<'a>(
    shares: &mut Vec<TaxShare<'a>>,
    (index, line): (usize, &'a Line),
    total: &LineTotal,
    day: &str,
) {
    let zero = Money::zero(total.extended.currency());
    let share = |authority, rate: Rate, taxable| TaxShare {
        index,
        authority,
        is_part: !line.tax.parts.is_empty(),
        rate,
        compound: false,
        pass: 0,
        numerator: rate.millionths(),
        denominator: Rate::SCALE,
        taxable,
        amount: zero,
    };

    let first = shares.len();
    match line.tax.parts.as_slice() {
        [] => shares.push(share(
            line.tax.name.as_str(),
            line.tax.rate,
            total.taxable_amount(),
        )),
        parts => shares.extend(parts.iter().map(|part| {
            let taxable = taxable_for(part, line, total, day);
            TaxShare {
                compound: part.compound && !taxable.is_zero(),
                ..share(&part.name, part.rate, taxable)
            }
        })),
    }

    let own = &mut shares[first..];
    if line.tax.included {
        extract_from_price(own);
    } else {
        for (place, share) in own.iter_mut().enumerate() {
            share.pass = if share.compound { place } else { 0 };
        }
    }
}

/// Sets the ratios of one line's taxes to their parts of a tax-inclusive price, using only the rates that
/// apply to the line.
fn extract_from_price(shares: &mut [TaxShare<'_>]) {
    /// The net price. This scale keeps the product of two rates exact.
    const NET: i64 = Rate::SCALE * Rate::SCALE;
    let mut gross = NET;
    for share in shares.iter_mut() {
        let base = if share.compound { gross } else { NET };
        share.numerator = base / Rate::SCALE * share.rate.millionths();
        if !share.taxable.is_zero() {
            gross += share.numerator;
        }
    }
    for share in shares {
        share.denominator = gross;
    }
}

fn compute_amounts(shares: &mut [TaxShare<'_>], rules: TaxRules) {
    let last_pass = shares.iter().map(|share| share.pass).max().unwrap_or(0);
    for pass in 0..=last_pass {
        // A line's taxes are adjacent, and a compound tax's pass is its position among them.
        for at in 0..shares.len() {
            if pass > 0 && shares[at].pass == pass {
                debug_assert_eq!(
                    shares[at - pass].index,
                    shares[at].index,
                    "a tax compounds only on its own line"
                );
                let earlier = shares[at - pass..at].iter();
                shares[at].taxable = earlier.fold(shares[at].taxable, |sum, one| sum + one.amount);
            }
        }

        let due = shares.iter_mut().filter(|share| share.pass == pass);
        match rules.rounding {
            TaxRounding::Line => {
                due.for_each(|share| {
                    share.amount = share.tax_on(share.taxable, rules.rounding_mode)
                });
            }
            TaxRounding::Invoice => round_together(due.collect(), rules.rounding_mode),
        }
    }
}

/// Returns the taxable amount for one authority. Thresholds apply to the price per piece after discounts,
/// excluding deposit. A weighed line counts as one piece.
fn taxable_for(part: &TaxPart, line: &Line, total: &LineTotal, day: &str) -> Money {
    let net = total.taxed_price();
    let none = Money::zero(net.currency());
    let pieces = i128::from(line.quantity.pieces().unwrap_or(1).max(1));
    let whole = i128::from(net.minor());
    let limit = |price: Money| i128::from(price.minor()) * pieces;

    let free = |holiday: &TaxHoliday| {
        let days = holiday.first_day.as_str()..=holiday.last_day.as_str();
        days.contains(&day) && holiday.price_max.is_none_or(|max| whole <= limit(max))
    };
    if part.holidays.iter().any(free) {
        return none;
    }

    match part.threshold {
        Some(TaxThreshold::ExemptBelow(price)) if whole < limit(price) => none,
        Some(TaxThreshold::OnlyAbove(price)) => {
            let over = i64::try_from(whole - limit(price)).unwrap_or(0);
            Money::from_minor(
                over.min(total.taxable_amount().minor()).max(0),
                net.currency(),
            )
        }
        Some(TaxThreshold::ExemptBelow(_)) | None => total.taxable_amount(),
    }
}

impl TaxShare<'_> {
    fn tax_on(&self, taxable: Money, mode: Rounding) -> Money {
        let mode = match self.denominator {
            Rate::SCALE => failpoints::instead("tax-rounded-down", Rounding::Down, mode),
            _ => mode,
        };
        taxable.mul_ratio(self.numerator, self.denominator, mode)
    }
}

/// Rounds once per authority and rate, then allocates the result to lines by the largest remainder method.
fn round_together(shares: Vec<&mut TaxShare<'_>>, mode: Rounding) {
    let mut groups: BTreeMap<_, Vec<_>> = BTreeMap::new();
    for share in shares {
        let key = (share.authority, share.numerator, share.denominator);
        groups.entry(key).or_default().push(share);
    }

    for group in groups.into_values() {
        let taxable = group.iter().map(|share| share.taxable);
        let tax = group[0].tax_on(taxable.clone().sum(), mode);
        let weights = Vec::from_iter(taxable.map(Money::minor));
        for (share, amount) in group.into_iter().zip(apportion(tax, &weights)) {
            share.amount = amount;
        }
    }
}
