//! Returns with a receipt: the returnable quantities and the exact refund amounts.
//!
//! A line's amounts are divided among its units by a rule that does not depend on how many are returned at
//! once. For the first `n` of `N` units, the price, deposit and tax are each `n/N` of the line's amount,
//! rounded down. The price after promotions is also `n/N` of the line's amount, but rounded up. Partial
//! returns in any order therefore add up to exactly what was paid for the line. Units with different prices
//! are returned in the order set by [`catalog::PartialReturns`], each at its own price. These prices are
//! stored on the receipt, so every lane in every store refunds the same amount.
//!
//! The stores in a chain accept each other's returns. Before a refund, head office reserves the items for the
//! sale so that no other sale can refund them too. Items from another store are never refunded without a
//! reservation. Items from this store can be refunded without one, because a sale must not wait for the WAN.
//! Head office detects any duplicate refunds later.

use catalog::Permission;
use model::{
    CART_LINES_MAX, Cart, CartEvent, CartPhase, Event, Line, LineData, LineDetail, LineTotal,
    PromotionTotal, ReceiptCode, ReceiptId, Refusal, Register, ReturnBasis, ReturnOrigin,
    TaxDetail, TaxPartTotal, truncate_text,
};
use money::{Money, Quantity, Rounding, Unit, apportion};

use crate::Context;
use crate::cart::items;
use crate::cart::open::{refuse_if_paying, with_cart};
use crate::context::Decision;
use crate::input::parse_quantity;
use crate::returns::lookup;
use crate::session::employees::{Operator, require_reason};

pub(crate) struct ReturnArgs<'a> {
    pub receipt: &'a str,
    pub line: u32,
    pub quantity: Option<&'a str>,
    pub reason: &'a str,
    pub restock: bool,
    pub serial: Option<&'a str>,
}

/// Returns lines of one receipt. Each line that turns out to need a serial number takes the next of `serials`.
pub(crate) fn add_returns(
    register: &Register,
    operator: &Operator<'_>,
    requests: Vec<ReturnArgs<'_>>,
    serials: &[String],
    ctx: &Context<'_>,
) -> Decision {
    let receipt = requests
        .first()
        .ok_or(Refusal::NoSuchLine { line: 0 })?
        .receipt;
    let lines: Vec<u32> = requests.iter().map(|request| request.line).collect();
    let (mut after, mut events, mut serials) = (register.clone(), Vec::new(), serials.iter());
    for request in requests {
        let added = match add_return(&after, operator, &request, ctx) {
            Err(refusal @ Refusal::SerialNeeded { .. }) => {
                let serial = Some(serials.next().ok_or(refusal)?.as_str());
                add_return(&after, operator, &ReturnArgs { serial, ..request }, ctx)?
            }
            added => added?,
        };
        added
            .iter()
            .for_each(|event| crate::evolve(&mut after, event));
        events.extend(added);
    }
    // Reserve only after all checks have passed. A reservation is released when its sale ends, so one made
    // for a refused command would never be released.
    ctx.request_return(register, receipt, lines);
    Ok(events)
}

fn add_return(
    register: &Register,
    operator: &Operator<'_>,
    args: &ReturnArgs<'_>,
    ctx: &Context<'_>,
) -> Decision {
    // Request the receipt before any refusal, so that an approver can see head office's data.
    ctx.request_receipt(args.receipt);
    operator.require(Permission::Return, ctx)?;
    if let Some(refusal) = register.cart.as_ref().and_then(refuse_if_paying) {
        return Err(refusal);
    }
    let lines = register.cart.as_ref().map_or(0, |cart| cart.lines.len());
    if lines >= CART_LINES_MAX {
        return Err(Refusal::CartFull { lines });
    }
    let number = u32::try_from(lines + 1).expect("bounded by CART_LINES_MAX");
    let line = return_line(register, args, number, ctx)?;
    check_serial_not_returned(&line, register.cart.as_ref(), ctx)?;
    let others = register.cart.iter().flat_map(Cart::live_lines);
    let refund = others.chain([&line]).map(refund_amount);
    let refund = refund.fold(Money::zero(line.unit_price.currency()), |sum, one| {
        sum + one
    });
    operator.check_limit(refund, |limits| limits.return_minor, ctx)?;
    with_cart(register, ctx, |cart| {
        Event::Cart(CartEvent::LineAdded { cart, line })
    })
}

/// Returns the amount to refund for a line that returns items with a receipt.
fn refund_amount(line: &Line) -> Money {
    let zero = Money::zero(line.unit_price.currency());
    match &line.detail.returned {
        Some(origin) if origin.sold_line().is_some() => {
            // The amounts of returns are negative.
            zero - origin.cost.net() - origin.cost.deposit - origin.cost.added_tax(&line.tax)
        }
        _ => zero,
    }
}

fn return_line(
    register: &Register,
    args: &ReturnArgs<'_>,
    number: u32,
    ctx: &Context<'_>,
) -> Result<Line, Refusal> {
    let reason = require_reason(args.reason)?;
    let (name, sold) = lookup::find_receipt(args.receipt, ctx)?;
    let id = name.as_str();
    if let Some(by) = &sold.receipt.detail.voided_by {
        return Err(Refusal::ReceiptVoided {
            receipt: name,
            by: by.to_string(),
        });
    }
    let source = sold.receipt.lines.iter().find(|l| l.number == args.line);
    let source = source.filter(|line| line.detail.returned.is_none());
    let source = source.ok_or(Refusal::NoSuchLine { line: args.line })?;
    let item = ctx.reference.item(&source.item);
    let is_final_sale = item.is_some_and(|item| item.selling.not_returnable);
    if is_final_sale || source.is_non_merchandise() {
        return Err(Refusal::NotReturnable {
            description: source.description.clone(),
        });
    }
    items::check_serial_matches(source, args.serial, ctx)?;
    let before =
        sold.returned_milli(args.line) + returned_in_cart(register.cart.as_ref(), id, args.line);
    let whole = source.quantity.milli();
    let left = whole - before;
    let quantity = match args.quantity {
        Some(text) => parse_quantity(text, source.quantity.unit())?,
        None => quantity(left, source.quantity.unit()),
    };
    if left <= 0 || quantity.milli() > left {
        return Err(Refusal::AlreadyReturned {
            description: source.description.clone(),
            left: quantity_text(left.max(0), source.quantity.unit()),
        });
    }
    let total = sold
        .receipt
        .totals
        .lines
        .iter()
        .find(|l| l.line == args.line);
    let total = total.ok_or(Refusal::NoSuchLine { line: args.line })?;
    let part = (before, before + quantity.milli());
    let cost = partial_refund(total, number, part, whole);
    let origin = ReturnOrigin {
        basis: ReturnBasis::Receipted {
            receipt: id.into(),
            line: args.line,
        },
        before_milli: before,
        cost,
        reason: truncate_text(&reason),
        restock: args.restock,
        gift: ReceiptCode::is_gift(args.receipt),
    };
    Ok(build_return_line(source, number, quantity, origin))
}

/// Builds the line that returns `quantity` of `source`.
pub(crate) fn build_return_line(
    source: &Line,
    number: u32,
    quantity: Quantity,
    origin: ReturnOrigin,
) -> Line {
    let sold = &source.detail;
    Line::from(LineData {
        number,
        quantity,
        price_override: None,
        voided: false,
        detail: LineDetail {
            returned: Some(Box::new(origin)),
            marks: sold.marks.clone(),
            kit: sold.kit.clone(),
            fee: sold.fee,
            package_quantity: sold.package_quantity,
            by_lot: sold.by_lot,
            gift_card: sold.gift_card.clone(),
            account: sold.account.clone(),
            ..LineDetail::default()
        },
        ..LineData::clone(source)
    })
}

fn quantity(milli: i64, unit: Unit) -> Quantity {
    match unit {
        Unit::Each => Quantity::each(milli / 1000),
        unit => Quantity::from_milli(milli, unit),
    }
}

fn quantity_text(milli: i64, unit: Unit) -> String {
    quantity(milli, unit).to_string()
}

/// Refuses a return whose refund amount is out of date. This happens if another lane has since returned some
/// of the same items, or if an earlier return line was removed from this cart.
pub(crate) fn check_still_returnable(cart: &Cart, ctx: &Context<'_>) -> Result<(), Refusal> {
    let mut seen: Vec<(&ReceiptId, u32)> = Vec::new();
    if failpoints::is("items-refunded-twice") {
        return Ok(());
    }
    for line in cart.live_lines() {
        let Some(origin) = &line.detail.returned else {
            continue;
        };
        let Some((receipt, number)) = origin.sold_line() else {
            continue;
        };
        // When several lines return the same original line, only the first depends on returns outside this
        // cart.
        if seen.contains(&(receipt, number)) {
            continue;
        }
        seen.push((receipt, number));
        let sold = ctx.queries.receipt(receipt);
        let known = sold.as_ref().map_or(0, |sold| sold.returned_milli(number));
        let differ = sold.iter().any(|sold| sold.has_mixed_prices(number));
        let mut source = sold.iter().flat_map(|sold| &sold.receipt.lines);
        let source = source.find(|source| source.number == number);
        let left = source.map(|source| source.quantity.milli() - known);
        // Voiding a return line leaves a gap in the range of returned units. Checking where the first line
        // starts is therefore not enough, so also check the total quantity.
        let fits = left.is_none_or(|left| returned_in_cart(Some(cart), receipt, number) <= left);
        if fits && known <= origin.before_milli && (!differ || are_contiguous(cart, origin, known))
        {
            continue;
        }
        return Err(Refusal::AlreadyReturned {
            description: line.description.clone(),
            left: quantity_text(left.unwrap_or(0).max(0), line.quantity.unit()),
        });
    }
    let mut returns = cart
        .live_lines()
        .filter(|line| line.detail.returned.is_some());
    returns.try_for_each(|line| check_serial_not_returned(line, Some(cart), ctx))
}

/// Refuses a serialized item that was already returned, either earlier or on another line of this cart, with
/// or without a receipt.
pub(crate) fn check_serial_not_returned(
    line: &Line,
    cart: Option<&Cart>,
    ctx: &Context<'_>,
) -> Result<(), Refusal> {
    let is_twin = |other: &Line| {
        other.number != line.number
            && other.detail.returned.is_some()
            && other.serialized_item() == line.serialized_item()
    };
    let is_twice = line.serialized_item().is_some()
        && items::requires_serial(&line.item, ctx)
        && cart.into_iter().flat_map(Cart::live_lines).any(is_twin);
    if is_twice
        || is_serial_returned(
            line,
            line.receipted_return()
                .map(|(receipt, ..)| receipt.as_str()),
            ctx,
        )
    {
        Err(Refusal::AlreadyReturned {
            description: line.description.clone(),
            left: quantity_text(0, line.quantity.unit()),
        })
    } else {
        Ok(())
    }
}

/// Whether the ledger shows this line's serialized item as already returned. Items sold by another store are
/// skipped, because this store's record of them may be out of date.
pub(crate) fn is_serial_returned(line: &Line, receipt: Option<&str>, ctx: &Context<'_>) -> bool {
    let piece = line
        .serialized_item()
        .filter(|_| !receipt.is_some_and(ReceiptCode::is_from_other_store));
    piece.is_some_and(|piece| {
        items::requires_serial(&line.item, ctx) && ctx.queries.is_serial_returned(&piece, receipt)
    })
}

/// Whether the units that the cart returns from one original line form a range without gaps. The range must
/// start right after `known_milli`, the quantity that was already returned.
fn are_contiguous(cart: &Cart, line: &ReturnOrigin, known_milli: i64) -> bool {
    let mut next = known_milli;
    let lines = cart.live_lines();
    let mut of_line = lines.filter_map(|own| {
        let origin = own.detail.returned.as_ref()?;
        let is_same = origin.sold_line() == line.sold_line();
        is_same.then_some((origin.before_milli, own.quantity.milli()))
    });
    of_line.all(|(before, milli)| before == std::mem::replace(&mut next, before + milli))
}

/// Refuses to refund items that head office has not reserved for this sale. Either another sale has already
/// returned them, or they are from another store and head office is unreachable.
pub(crate) fn check_reserved(
    register: &Register,
    cart: &Cart,
    ctx: &Context<'_>,
) -> Result<(), Refusal> {
    // Training mode refunds nothing, and a reservation made when payment began is still valid.
    let is_settled = register.is_training || matches!(cart.phase, CartPhase::Paying { .. });
    if is_settled || failpoints::is("items-refunded-twice") {
        return Ok(());
    }
    for line in cart.live_lines() {
        let Some((receipt, origin, _)) = line.receipted_return() else {
            continue;
        };
        match ctx.queries.reserved_return_milli(cart.id, receipt, origin) {
            Some(reserved) if reserved >= returned_in_cart(Some(cart), receipt, origin) => {}
            Some(left) => {
                return Err(Refusal::AlreadyReturned {
                    description: line.description.clone(),
                    left: quantity_text(left.max(0), line.quantity.unit()),
                });
            }
            None if ReceiptCode::is_from_other_store(receipt) => {
                let receipt = receipt.to_string();
                return Err(Refusal::HeadOfficeUnreachable { receipt });
            }
            None => {}
        }
    }
    Ok(())
}

/// Returns how much of a receipt line is already being returned in the open cart, in thousandths.
fn returned_in_cart(cart: Option<&Cart>, receipt: &str, line: u32) -> i64 {
    let lines = cart.into_iter().flat_map(Cart::live_lines);
    lines
        .filter_map(Line::receipted_return)
        .filter(|(of, number, _)| *of == receipt && *number == line)
        .map(|(.., milli)| milli)
        .sum()
}

/// Computes the refund for part of a line, as negative amounts. `part` is the range being returned and
/// `whole` is the line's full quantity, both in thousandths.
pub(crate) fn partial_refund(
    total: &LineTotal,
    line: u32,
    part: (i64, i64),
    whole: i64,
) -> LineTotal {
    if total.units.is_empty() {
        uniform_refund(total, line, part, whole)
    } else {
        per_unit_refund(total, line, part, whole)
    }
}

/// Computes the refund for a line whose units all have the same price.
pub(crate) fn uniform_refund(
    total: &LineTotal,
    line: u32,
    (from, to): (i64, i64),
    whole: i64,
) -> LineTotal {
    let share = |amount: Money, milli| amount.mul_ratio(milli, whole, Rounding::Down);
    let refund = refund_before_tax(total, line, (from, to), whole, &|milli| {
        let net = total.net().mul_ratio(milli, whole, Rounding::Up);
        let extended = share(total.extended, milli);
        if net > extended { extended } else { net }
    });
    add_tax_share(refund, total, &|amount| {
        share(amount, from) - share(amount, to)
    })
}

/// Computes the refund for a line whose units have different prices. Units are returned in a fixed order,
/// each at its own price and with proportional tax.
fn per_unit_refund(total: &LineTotal, line: u32, (from, to): (i64, i64), whole: i64) -> LineTotal {
    let net = |milli: i64| {
        let (mut left, mut sum) = (milli / 1000, Money::zero(total.extended.currency()));
        for units in &total.units {
            let taken = left.min(i64::from(units.count));
            sum += units.paid.times(taken);
            left -= taken;
        }
        sum
    };
    let taxable = |milli| -refund_before_tax(total, line, (0, milli), whole, &net).tax_base();
    let refund = refund_before_tax(total, line, (from, to), whole, &net);
    let all = taxable(whole).minor().max(1);
    add_tax_share(refund, total, &|amount| {
        let up_to =
            |milli| amount.mul_ratio(taxable(milli).minor().clamp(0, all), all, Rounding::Down);
        up_to(from) - up_to(to)
    })
}

/// Computes a refund before tax. `net` maps a quantity in thousandths to its price after promotions, and must
/// be monotonic so that no refund is negative. The discount is the full price minus `net`.
fn refund_before_tax(
    total: &LineTotal,
    line: u32,
    (from, to): (i64, i64),
    whole: i64,
    net: &dyn Fn(i64) -> Money,
) -> LineTotal {
    let share = |amount: Money, milli| amount.mul_ratio(milli, whole, Rounding::Down);
    let off = |milli| share(total.extended, milli) - net(milli);
    let weights = total
        .promotions
        .iter()
        .map(|origin| origin.amount.minor().max(0));
    let weights: Vec<i64> = weights.collect();
    let offs = apportion(off(from), &weights)
        .into_iter()
        .zip(apportion(off(to), &weights));
    let promotions = total.promotions.iter().zip(offs);
    let promotions = promotions.map(|(promotion, (before, after))| PromotionTotal {
        amount: before - after,
        ..promotion.clone()
    });
    LineTotal {
        line,
        extended: share(total.extended, from) - share(total.extended, to),
        discount: off(from) - off(to),
        deposit: share(total.deposit, from) - share(total.deposit, to),
        promotions: promotions
            .filter(|promotion| !promotion.amount.is_zero())
            .collect(),
        units: Vec::new(),
        ..total.clone()
    }
}

/// Adds the proportional share of tax to a partial refund.
fn add_tax_share(refund: LineTotal, total: &LineTotal, part: &dyn Fn(Money) -> Money) -> LineTotal {
    let parts = total.tax_detail.parts.iter().map(|origin| TaxPartTotal {
        taxable: part(origin.taxable),
        amount: part(origin.amount),
        ..origin.clone()
    });
    let parts: Vec<TaxPartTotal> = parts.collect();
    let zero = Money::zero(total.tax.currency());
    LineTotal {
        // Each authority's tax is rounded separately, so the total tax is their sum.
        tax: match parts.first() {
            Some(_) => parts.iter().fold(zero, |sum, p| sum + p.amount),
            None => part(total.tax),
        },
        tax_detail: TaxDetail {
            parts,
            ebt_paid: total.tax_detail.ebt_paid.map(part),
            ..total.tax_detail.clone()
        },
        ..refund
    }
}
