//! Recomputes a receipt's amounts from its line prices. The integer arithmetic here is independent of the
//! code under test, so that a bug there is not repeated in the check.

use std::collections::BTreeMap;

use ledger::DayFigures;
use model::{Line, LineTotal, Receipt};
use money::Money;

use super::Check;
use crate::fixtures;
use crate::timeline::Timeline;

/// A rate of 100%, in millionths.
const FULL_RATE: i128 = 1_000_000;

/// Divides, rounding halves away from zero. Both arguments must be positive.
fn div_half_up(numerator: i128, denominator: i128) -> i128 {
    (2 * numerator + denominator) / (2 * denominator)
}

/// Returns a line's cost before promotions, in minor units.
fn extended(line: &Line) -> i128 {
    div_half_up(
        minor(line.unit_price) * i128::from(line.quantity.milli()),
        1000,
    )
}

fn deposit(line: &Line) -> i128 {
    let pieces = i128::from(line.quantity.milli()) / 1000;
    i128::from(fixtures::deposit_minor(&line.item.0)) * pieces
}

/// Returns the tax on a line's net amount after promotions.
fn tax(line: &Line, net: i128) -> i128 {
    let (rate, included) = fixtures::tax_rate_millionths(&line.item.0);
    let rate = i128::from(rate);
    let base = if included {
        FULL_RATE + rate
    } else {
        FULL_RATE
    };
    div_half_up(net * rate, base)
}

/// Receipts by id, used to look up the original cost of returned items.
pub type ReceiptsById<'a> = BTreeMap<&'a str, &'a Receipt>;

pub(super) fn minor(money: Money) -> i128 {
    i128::from(money.minor())
}

/// The cost of one line, in minor units.
#[derive(Clone, Copy, Debug, Default)]
struct Cost {
    extended: i128,
    discount: i128,
    deposit: i128,
    tax: i128,
}

impl Cost {
    fn of(line: &Line, total: &LineTotal, sold: &ReceiptsById<'_>) -> Option<Cost> {
        match line.detail.returned {
            None => Some(Cost::from_sale(line, total)),
            Some(_) => Cost::from_return(line, total, sold),
        }
    }

    fn from_sale(line: &Line, total: &LineTotal) -> Cost {
        let extended = extended(line);
        let discount = minor(total.discount);
        Cost {
            extended,
            discount,
            deposit: deposit(line),
            // A real store's thresholds, holidays and rounding rules are not modeled here.
            tax: match crate::own_store::current() {
                Some(_) => minor(total.tax),
                None => tax(line, extended - discount),
            },
        }
    }

    /// Returns the refund on a return line, or `None` unless it is a fair share of the original line.
    ///
    /// A whole line refunds exactly its cost. The share of some of its units depends on the earlier returns
    /// that the lane had seen, by up to a cent per unit sold. The `money-trail` check verifies that the shares add
    /// up exactly.
    fn from_return(line: &Line, refund: &LineTotal, sold: &ReceiptsById<'_>) -> Option<Cost> {
        let Some((id, number, milli)) = line.receipted_return() else {
            // Without a receipt, an item is refunded at its current price.
            let extended = extended(line);
            let discount = minor(refund.discount);
            return Some(Cost {
                extended: -extended,
                discount,
                deposit: -deposit(line),
                tax: -tax(line, extended + discount),
            });
        };
        let receipt = sold.get(id.as_str())?;
        let mut lines = receipt.lines.iter().zip(&receipt.totals.lines);
        let (source, total) = lines.find(|(source, _)| source.number == number)?;
        let milli = i128::from(milli);
        let whole = i128::from(source.quantity.milli());
        let is_it = source.item == line.item && source.exact_price() == line.exact_price();
        if !is_it || source.detail.returned.is_some() || milli > whole {
            return None;
        }
        let paid = Cost::from_sale(source, total);
        let cost = Cost {
            extended: minor(refund.extended),
            discount: minor(refund.discount),
            deposit: minor(refund.deposit),
            tax: minor(refund.tax),
        };
        let net = cost.discount - cost.extended;
        let paid_net = paid.extended - paid.discount;
        let mut prices = Vec::new();
        for units in &total.units {
            prices.extend(vec![minor(units.paid); units.count as usize]);
        }
        let pieces = (milli + 999) / 1000;
        let slack = if milli == whole { 0 } else { whole / 1000 + 1 };
        let quantity = (milli, whole);
        let is_fair = is_share(-cost.extended, paid.extended, quantity, slack)
            && is_share(-cost.deposit, paid.deposit, quantity, 0)
            && if prices.is_empty() {
                is_share(net, paid_net, quantity, slack)
                    && is_share(-cost.tax, paid.tax, quantity, slack)
            } else {
                // Units with different prices are refunded at those prices, each with its share of the tax.
                // If two offline lanes both refund the cheapest unit, the last one makes up the difference.
                let cheapest = prices.iter().copied().min().unwrap_or(0);
                let least = cheapest * pieces;
                let most = paid_net - cheapest * (whole / 1000 - pieces);
                prices.iter().sum::<i128>() == paid_net
                    && (least..=most).contains(&net)
                    && is_share(-cost.tax, paid.tax, (net, paid_net.max(1)), slack)
            };
        is_fair.then_some(cost)
    }
}

/// Returns whether `found` is `part / whole` of `amount`, give or take `slack`.
fn is_share(found: i128, amount: i128, (part, whole): (i128, i128), slack: i128) -> bool {
    (found * whole - amount * part).abs() <= slack * whole
}

/// Totals over the lines of a receipt, in minor units.
#[derive(Debug, Default, PartialEq, Eq)]
struct ReceiptTotals {
    gross: i128,
    discount: i128,
    deposits: i128,
    tax_added: i128,
    tax_included: i128,
}

impl ReceiptTotals {
    /// Returns `None` if the receipt refunds something that was not sold, or a wrong amount.
    fn from_receipt(receipt: &Receipt, sold: &ReceiptsById<'_>) -> Option<ReceiptTotals> {
        let mut sums = ReceiptTotals::default();
        for (line, total) in receipt.lines.iter().zip(&receipt.totals.lines) {
            let cost = Cost::of(line, total, sold)?;
            sums.gross += cost.extended;
            sums.discount += cost.discount;
            sums.deposits += cost.deposit;
            if fixtures::tax_rate_millionths(&line.item.0).1 {
                sums.tax_included += cost.tax
            } else {
                sums.tax_added += cost.tax
            }
        }
        Some(sums)
    }

    fn total(&self) -> i128 {
        self.gross - self.discount + self.deposits + self.tax_added
    }
}

/// Checks a receipt's arithmetic, and checks its returns against the original sales.
pub fn check_receipt(timeline: &Timeline, receipt: &Receipt, sold: &ReceiptsById<'_>) {
    let wrong = |check, message: String| {
        let message = format!("receipt {}: {message}", receipt.id);
        timeline.record_violation(check, &receipt.lane_name, message);
    };
    let arithmetic = |message| wrong(Check::ReceiptArithmetic, message);
    timeline.record_judged(Check::ReceiptArithmetic, 1);
    timeline.record_judged(Check::Tenders, 1);
    let totals = &receipt.totals;
    if receipt.lines.len() != totals.lines.len() {
        return arithmetic("the number of line totals differs from the number of lines".to_owned());
    }
    let Some(sums) = ReceiptTotals::from_receipt(receipt, sold) else {
        return arithmetic("it refunds something other than what was paid".to_owned());
    };
    let found = ReceiptTotals {
        gross: minor(totals.gross),
        discount: minor(totals.discount),
        deposits: minor(totals.deposits),
        tax_added: minor(totals.tax_added),
        tax_included: minor(totals.tax_included),
    };
    if found != sums {
        arithmetic(format!(
            "its totals are {found:?}, but its lines add up to {sums:?}"
        ));
    }
    let total = sums.total();
    if minor(totals.total) != total {
        arithmetic(format!(
            "its total is {}, but its lines add up to {total}",
            totals.total
        ));
    }
    let promotions: i128 = totals.promotions.iter().map(|p| minor(p.amount)).sum();
    if promotions != sums.discount {
        arithmetic(format!(
            "its promotions add up to {promotions}, but its line discounts to {}",
            sums.discount
        ));
    }
    let taxed: i128 = totals.taxes.iter().map(|tax| minor(tax.amount)).sum();
    if taxed != sums.tax_added + sums.tax_included {
        arithmetic(format!(
            "its taxes add up to {taxed}, which differs from the tax on its lines"
        ));
    }
    let tendered: i128 = receipt.tenders.iter().map(|t| minor(t.amount())).sum();
    let change = receipt.change;
    if tendered - minor(change) != total || change.is_negative() {
        wrong(
            Check::Tenders,
            format!("{tendered} was tendered with {change} in change for a total of {total}"),
        );
    }
}

/// Adds a receipt to a day's totals, except for the tenders.
pub fn add_to_day_total(total: &mut DayFigures, receipt: &Receipt, sold: &ReceiptsById<'_>) {
    let whole = |sum: i128| i64::try_from(sum).unwrap_or(i64::MAX);
    let sums = ReceiptTotals::from_receipt(receipt, sold).unwrap_or_default();
    total.lines += receipt.lines.len() as u64;
    let sales = &mut total.sales;
    sales.receipts += 1;
    sales.deposits += whole(sums.deposits);
    sales.tax += whole(sums.tax_added + sums.tax_included);
    sales.total += whole(sums.total());

    for (line, amounts) in receipt.lines.iter().zip(&receipt.totals.lines) {
        if line.is_non_merchandise() {
            match line.detail.gift_card {
                Some(_) => sales.gift_cards += line.loaded_minor(),
                None => sales.accounts_paid += line.loaded_minor(),
            }
            continue;
        }

        let cost = Cost::of(line, amounts, sold).unwrap_or_default();
        let (rate, is_included) = fixtures::tax_rate_millionths(&line.item.0);
        let included = |tax| if is_included { tax } else { 0 };
        let net = whole(cost.extended - cost.discount - included(cost.tax));
        sales.net += net;
        if rate > 0 && crate::own_store::current().is_none() {
            sales.taxable += net;
        } else {
            sales.exempt += net;
        }

        if line.detail.returned.is_none() {
            let before = whole(cost.extended - included(tax(line, cost.extended)));
            let discount = (before - net).clamp(0, whole(cost.discount));
            sales.gross += net + discount;
            sales.discounts += discount;
        } else if receipt.detail.voids.is_some() {
            sales.voids -= net;
        } else {
            sales.returns -= net;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_share_may_differ_only_by_its_slack() {
        let third = |found, slack| is_share(found, 100, (1000, 3000), slack);
        assert_eq!(
            [32, 33, 34, 35].map(|found| third(found, 1)),
            [false, true, true, false]
        );
        assert!(!third(33, 0));
    }

    #[test]
    fn rounds_halves_away_from_zero() {
        let check = |numerator, denominator, expected| {
            assert_eq!(
                div_half_up(numerator, denominator),
                expected,
                "{numerator}/{denominator}"
            );
        };
        check(5, 10, 1);
        check(4, 10, 0);
        check(15, 10, 2);
        check(14, 10, 1);
        check(0, 7, 0);
        check(7, 7, 1);
    }
}
