//! The value of a return: the part of its receipt that it takes, and the funds that it brings into the sale.
//!
//! Units are valued at their share of the line's *remaining* amounts, so the last unit closes the line exactly,
//! whichever lanes and stores returned the others. Their value is drawn from the funding of their own receipt:
//! first from the funds tied to the line, in proportion, and then from the shared funds in refund order.

use std::collections::BTreeMap;

use model::{
    Cart, CartEvent, Fund, FundOrigin, Line, LinePortion, LineTotal, Portion, ReceiptId, Refusal,
    ReturnFunding, ReturnOrigin, SoldReceipt, TenderKind, proportion, unreceipted_refund,
};
use money::Money;

use crate::returns::receipted::{already_returned, partial_refund, uniform_refund};
use crate::{Context, Result};

/// Some units of one line, split off a receipt's remainder.
pub(crate) struct ReturnValue {
    /// The amounts to refund, which are negative.
    pub cost: LineTotal,
    pub funding: ReturnFunding,
}

/// Splits `milli` thousandths of a line off a receipt's remainder. Returns `None` if fewer remain.
pub(crate) fn take(
    sold: &mut SoldReceipt,
    number: u32,
    milli: i64,
    is_gift: bool,
) -> Option<ReturnValue> {
    let (line, total) = (sold.receipt.sold_lines()).find(|(line, _)| line.number == number)?;
    let left = sold.remainder.line(number)?;
    if milli <= 0 || milli > left.milli {
        return None;
    }

    let remaining = remaining_total(line, total, left);
    let cost = if milli == left.milli {
        uniform_refund(&remaining, number, (0, milli), milli)
    } else {
        partial_refund(&remaining, number, (0, milli), left.milli)
    };

    let mut pieces = milli / 1000;
    let units = left.units.iter().map(|count| {
        let taken = pieces.min(*count).max(0);
        pieces -= taken;
        taken
    });
    let part = LinePortion {
        line: number,
        milli,
        units: units.collect(),
        ..LinePortion::default()
    };
    let (value, line_value) = (-cost.value_minor(line), remaining.value_minor(line));
    Some(split_off(sold, part, cost, (value, line_value), is_gift))
}

/// Splits `amount` off what remains of a line's price and tax, but none of its units. Deposits and promotions stay
/// with the units.
///
/// # Errors
///
/// Refuses more than remains.
pub(crate) fn take_amount(
    sold: &mut SoldReceipt,
    number: u32,
    amount: Money,
    is_gift: bool,
) -> Result<ReturnValue> {
    let found = (sold.receipt.sold_lines()).find(|(line, _)| line.number == number);
    let (line, total) = found.ok_or(Refusal::NoSuchLine { line: number })?;
    let left = sold.remainder.line(number).filter(|left| left.milli > 0);
    let left = left.ok_or_else(|| already_returned(line, 0))?;

    let remaining = remaining_total(line, total, left);
    let line_value = remaining.value_minor(line);
    let most = line_value - remaining.deposit.minor();
    if amount.minor() > most {
        let left = Money::from_minor(most.max(0), amount.currency());
        return Err(Refusal::RefundTooLarge { left });
    }

    let zero = Money::zero(amount.currency());
    let mut cost = uniform_refund(&remaining, number, (0, amount.minor()), most);
    cost.extended = -amount - cost.added_tax(&line.tax);
    cost.discount = zero;
    cost.deposit = zero;
    cost.promotions.iter_mut().for_each(|off| off.amount = zero);
    debug_assert_eq!(
        -cost.value_minor(line),
        amount.minor(),
        "an adjustment refunds exactly its amount"
    );

    // The units no longer have the prices on the receipt, so they share what remains equally.
    let part = LinePortion {
        line: number,
        units: left.units.clone(),
        ..LinePortion::default()
    };
    Ok(split_off(
        sold,
        part,
        cost,
        (amount.minor(), line_value),
        is_gift,
    ))
}

/// Removes `part` from a receipt's remainder, with the amounts of `cost` and its share of the points and funds. It is
/// worth `value` of the `line_value` that its line has left.
fn split_off(
    sold: &mut SoldReceipt,
    mut part: LinePortion,
    mut cost: LineTotal,
    (value, line_value): (i64, i64),
    is_gift: bool,
) -> ReturnValue {
    let points = sold
        .remainder
        .line(part.line)
        .map_or(0, |left| left.points.max(0));
    part.points = if part.milli == sold.remainder.milli(part.line) {
        points
    } else {
        proportion(points, value, line_value)
    };
    part.amounts = cost.amounts_mut().iter().map(|one| -one.minor()).collect();
    cost.promotions.retain(|off| !off.amount.is_zero());

    let (drawn, funds) = draw_funds(sold, part.line, value, line_value, is_gift);
    let mut taken = Portion::default();
    taken.add(&Portion {
        lines: vec![part],
        funds: drawn,
    });
    sold.remainder.subtract(&taken);
    if failpoints::is("refund-keeps-funding") {
        taken.funds.clear();
    }

    let funding = ReturnFunding { taken, funds };
    ReturnValue { cost, funding }
}

/// Returns the amounts of a line that have not been returned yet.
fn remaining_total(line: &Line, total: &LineTotal, left: &LinePortion) -> LineTotal {
    // Other lanes report what they took, and a defective entry must not make the arithmetic overflow.
    let parts = [total.extended, total.deposit, total.tax];
    let max: i64 = parts.iter().map(|part| part.minor().abs()).sum();
    let with_amounts = |amounts: &[i64]| {
        let mut remaining = total.clone();
        for (place, amount) in remaining.amounts_mut().into_iter().enumerate() {
            let minor = amounts
                .get(place)
                .map_or(0, |minor| (*minor).clamp(-max, max));
            *amount = Money::from_minor(minor, amount.currency());
        }
        remaining
    };

    let mut remaining = with_amounts(&left.amounts);
    // Two disconnected lanes may both have refunded the most expensive unit.
    if remaining.value_minor(line) < 0 {
        return LineTotal {
            units: Vec::new(),
            ..with_amounts(&[])
        };
    }

    if left.units.iter().all(|count| *count <= 0) {
        remaining.units.clear();
    }
    for (place, units) in remaining.units.iter_mut().enumerate() {
        let count = left.units.get(place).copied().unwrap_or(0);
        units.count = units.count.min(u32::try_from(count).unwrap_or(0));
    }
    remaining
}

/// Draws `value` for a line that had `line_value` left. Returns the amount drawn by fund index, and the funds.
fn draw_funds(
    sold: &SoldReceipt,
    line: u32,
    value: i64,
    line_value: i64,
    is_gift: bool,
) -> (Vec<(u32, i64)>, Vec<Fund>) {
    let mut funding = Vec::from_iter((0_u32..).zip(sold.receipt.funding()));
    funding.retain(|(_, fund)| fund.line.is_none_or(|own| own == line));
    let order = |fund: &Fund| fund.origin.kind().properties().refund_order;
    funding.sort_by_key(|(_, fund)| (fund.line.is_none(), order(fund)));

    let left = |index: u32| sold.remainder.fund_minor(index).max(0);
    let tied = funding.iter().filter(|(_, fund)| fund.line.is_some());
    let tied = tied.fold(0_i64, |sum, (index, _)| sum.saturating_add(left(*index)));
    let mut tied = proportion(tied, value, line_value);

    let mut missing = value;
    let mut drawn = Vec::new();
    let mut funds = Vec::new();
    for (index, fund) in &funding {
        let mut minor = missing.min(left(*index));
        if fund.line.is_some() {
            minor = minor.min(tied);
            tied -= minor;
        }
        missing -= minor;
        drawn.push((*index, minor));
        let mut part = fund.part(left(*index), minor);
        if is_gift && !fund.survives_gift() {
            part.origin = FundOrigin::CreditOnly;
        }
        part.add_to(&mut funds);
    }

    // The funding falls short only after disconnected lanes took a risk and refunded too much. The customer
    // is not left empty-handed, and the ledger reports the overdrawn fund.
    if missing > 0 {
        drawn.push((drawn.last().map_or(0, |(index, _)| *index), missing));
        Fund::new(FundOrigin::CreditOnly, missing).add_to(&mut funds);
    }

    debug_assert!(
        value < 0 || drawn.iter().map(|(_, minor)| minor).sum::<i64>() == value,
        "a return draws exactly its value"
    );
    (drawn, funds)
}

/// Returns the funds that a sale's return lines bring into it.
pub(crate) fn brought<'a>(lines: impl Iterator<Item = &'a Line>) -> Vec<Fund> {
    let mut funds = Vec::new();
    for origin in lines.filter_map(|line| line.detail.returned.as_ref()) {
        for fund in &origin.funding.funds {
            fund.clone().add_to(&mut funds);
        }
    }
    funds
}

/// Splits the value of a return without a receipt. `cash_left` is the part of the sale's cash limit that
/// earlier lines have not used, and is reduced by this line.
pub(crate) fn unreceipted_funding(minor: i64, cash_left: &mut i64) -> ReturnFunding {
    let cash = minor.min(*cash_left).max(0);
    *cash_left -= cash;
    let mut funds = Vec::new();
    Fund::new(FundOrigin::NoReceipt { cash: true }, cash).add_to(&mut funds);
    Fund::new(FundOrigin::NoReceipt { cash: false }, minor - cash).add_to(&mut funds);
    ReturnFunding {
        funds,
        ..ReturnFunding::default()
    }
}

/// Returns the most that one sale may refund in cash for items without a receipt, in minor units.
pub(crate) fn unreceipted_cash_limit(ctx: &Context<'_>) -> i64 {
    let settings = ctx.settings();
    let limits = &settings.unreceipted_returns;
    if limits.tenders.contains(&TenderKind::Cash) {
        limits.cash_limit_minor(settings.currency)
    } else {
        0
    }
}

/// Values the sale's returns from what remains of their receipts now. Another lane may have returned other
/// units since a line was added, or an earlier line may have been voided. Returns an event if anything changed.
///
/// # Errors
///
/// Refuses a line whose units are no longer there.
pub(crate) fn revalue(cart: &Cart, ctx: &Context<'_>) -> Result<Option<CartEvent>> {
    let mut receipts: BTreeMap<&ReceiptId, Option<SoldReceipt>> = BTreeMap::new();
    let mut cash_left = None;
    let mut lines = Vec::new();

    for line in cart.live_lines().filter(|line| !line.is_bottle_return()) {
        let Some(origin) = &line.detail.returned else {
            continue;
        };

        let mut valued = ReturnOrigin::clone(origin);
        if let Some((receipt, number, milli)) = line.receipted_return() {
            let sold = receipts.entry(receipt);
            let Some(sold) = sold.or_insert_with(|| ctx.live.receipt(receipt)) else {
                continue;
            };
            let value = if line.is_adjustment() {
                Some(take_amount(
                    sold,
                    number,
                    ctx.money(line.refund_minor()),
                    origin.gift,
                )?)
            } else {
                take(sold, number, milli, origin.gift)
            };
            let Some(value) = value else {
                if failpoints::is("items-refunded-twice") {
                    continue;
                }
                let left = sold.receipt.whole_portion().milli(number) - sold.returned_milli(number);
                return Err(already_returned(line, left));
            };
            valued.cost = LineTotal {
                line: line.number,
                ..value.cost
            };
            valued.funding = value.funding;
        } else if unreceipted_refund(line).is_some() {
            let cash_left = cash_left.get_or_insert_with(|| unreceipted_cash_limit(ctx));
            valued.funding = unreceipted_funding(line.refund_minor(), cash_left);
        }
        if valued != **origin {
            lines.push((line.number, valued));
        }
    }

    if lines.is_empty() {
        return Ok(None);
    }
    Ok(Some(CartEvent::ReturnsValued {
        cart: cart.id,
        lines,
    }))
}
