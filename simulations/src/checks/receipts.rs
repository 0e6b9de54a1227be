//! Recomputes a receipt's amounts from its line prices. The integer arithmetic here is independent of the
//! code under test, so that a bug there is not repeated in the check.

use std::collections::BTreeMap;

use ledger::DayTotal;
use model::{Line, LineTotal, Receipt, ReturnOrigin, Tender};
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
        i128::from(line.unit_price.minor()) * i128::from(line.quantity.milli()),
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
    if included {
        div_half_up(net * rate, FULL_RATE + rate)
    } else {
        div_half_up(net * rate, FULL_RATE)
    }
}

/// Receipts by id, used to look up the original cost of returned items.
pub type ReceiptsById<'a> = BTreeMap<&'a str, &'a Receipt>;

fn minor(money: Money) -> i128 {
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
    fn from_sale(line: &Line, total: &LineTotal) -> Cost {
        let (extended, discount) = (extended(line), minor(total.discount));
        Cost {
            extended,
            discount,
            deposit: deposit(line),
            tax: tax(line, extended - discount),
        }
    }

    /// Returns the discount on the first `milli` of a line's `whole` quantity. The price paid is prorated
    /// once for all promotions, and rounded in the customer's favor up to the prorated list price.
    fn discount_on(&self, milli: i128, whole: i128) -> i128 {
        let net = ((self.extended - self.discount) * milli + whole - 1) / whole;
        (self.extended * milli / whole - net).max(0)
    }

    /// Computes the refund for a return line by prorating each amount on the original line. If a line is
    /// returned in several parts, the cumulative amounts are rounded after each part.
    fn from_return(line: &Line, of: &ReturnOrigin, sold: &ReceiptsById<'_>) -> Option<Cost> {
        let (id, number) = of.sold_line()?;
        let receipt = sold.get(id.as_str())?;
        let mut lines = receipt.lines.iter().zip(&receipt.totals.lines);
        let (source, total) = lines.find(|(source, _)| source.number == number)?;
        let whole = i128::from(source.quantity.milli());
        let before = i128::from(of.before_milli);
        let after = before + i128::from(line.quantity.milli());
        let is_it = source.item == line.item && source.unit_price == line.unit_price;
        if !is_it || source.detail.returned.is_some() || after > whole {
            return None;
        }
        let part = |amount: i128| amount * before / whole - amount * after / whole;
        let paid = Cost::from_sale(source, total);
        if !total.units.is_empty() {
            // Units with different prices are refunded cheapest first, each with its share of the tax.
            let mut pieces: Vec<i128> = total
                .units
                .iter()
                .flat_map(|units| vec![minor(units.paid); units.count as usize])
                .collect();
            pieces.sort_unstable();
            let net = |milli: i128| pieces.iter().take((milli / 1000) as usize).sum::<i128>();
            let tax = |milli: i128| paid.tax * net(milli) / net(whole).max(1);
            return (net(whole) == paid.extended - paid.discount).then(|| Cost {
                extended: part(paid.extended),
                discount: part(paid.extended) - (net(before) - net(after)),
                deposit: part(paid.deposit),
                tax: tax(before) - tax(after),
            });
        }
        Some(Cost {
            extended: part(paid.extended),
            discount: paid.discount_on(before, whole) - paid.discount_on(after, whole),
            deposit: part(paid.deposit),
            tax: part(paid.tax),
        })
    }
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
    /// Returns `None` if the receipt refunds something that was not sold.
    fn from_receipt(receipt: &Receipt, sold: &ReceiptsById<'_>) -> Option<ReceiptTotals> {
        let mut sums = ReceiptTotals::default();
        for (line, total) in receipt.lines.iter().zip(&receipt.totals.lines) {
            let cost = match &line.detail.returned {
                None => Cost::from_sale(line, total),
                Some(of) => Cost::from_return(line, of, sold)?,
            };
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
    let wrong = |check: Check, message: String| {
        let message = format!("receipt {}: {message}", receipt.id);
        timeline.record_violation(check, &receipt.lane_name, message);
    };
    let arithmetic = |message: String| wrong(Check::ReceiptArithmetic, message);
    timeline.record_judged(Check::ReceiptArithmetic, 1);
    timeline.record_judged(Check::Tenders, 1);
    let totals = &receipt.totals;
    if receipt.lines.len() != totals.lines.len() {
        return arithmetic("the number of line totals differs from the number of lines".to_owned());
    }
    let Some(sums) = ReceiptTotals::from_receipt(receipt, sold) else {
        return arithmetic("it refunds more than was sold".to_owned());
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
    if minor(totals.total) != sums.total() {
        arithmetic(format!(
            "its total is {}, but its lines add up to {}",
            totals.total,
            sums.total()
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
    if tendered - minor(receipt.change) != sums.total() || receipt.change.is_negative() {
        let change = receipt.change;
        wrong(
            Check::Tenders,
            format!(
                "{tendered} was tendered with {change} in change for a total of {}",
                sums.total()
            ),
        );
    }
}

/// Adds a receipt to a day's totals.
pub fn add_to_day_total(total: &mut DayTotal, receipt: &Receipt, sold: &ReceiptsById<'_>) {
    let sums = ReceiptTotals::from_receipt(receipt, sold).unwrap_or_default();
    let whole = |sum: i128| i64::try_from(sum).unwrap_or(i64::MAX);
    total.receipts += 1;
    total.lines += receipt.lines.len() as u64;
    total.gross += whole(sums.gross);
    total.discount += whole(sums.discount);
    total.deposits += whole(sums.deposits);
    total.tax_added += whole(sums.tax_added);
    total.tax_included += whole(sums.tax_included);
    total.total += whole(sums.total());
    // The amount not covered by other tenders was paid in cash.
    let mut cash = whole(sums.total());
    let is_cash = |tender: &&Tender| matches!(tender, Tender::Cash { .. });
    for tender in receipt.tenders.iter().filter(|tender| !is_cash(tender)) {
        let amount = tender.amount().minor();
        *total.tenders.entry(tender.kind().to_owned()).or_default() += amount;
        cash -= amount;
    }
    if cash != 0 || receipt.tenders.iter().any(|tender| is_cash(&tender)) {
        *total.tenders.entry("cash".to_owned()).or_default() += cash;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_partial_refund_prorates_the_total_discount() {
        let check = |extended, discount, milli, whole, expected| {
            let cost = Cost {
                extended,
                discount,
                ..Cost::default()
            };
            assert_eq!(cost.discount_on(milli, whole), expected, "{cost:?} {milli}");
        };
        // Two promotions of 5 cents each. Prorating them separately would give 4.
        check(200, 10, 1000, 2000, 5);
        check(300, 10, 1000, 3000, 3);
        check(300, 10, 3000, 3000, 10);
        check(101, 0, 500, 1000, 0);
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
