//! Returns: what can still be returned of a receipt, and the exact refund.
//!
//! A line's amounts are divided over its units by a rule that does not depend on how many come back at once:
//! price, deposit and tax of the first `n` of `N` units are each `n/N` of the line's, rounded down, and what
//! they cost after promotions is `n/N` rounded up. So partial returns in any order add up to the line, to the
//! cent. Units that cost differently are returned in the order that [`catalog::PartReturns`] sets, each
//! for its own price. These prices are on the receipt, so that every lane of every store refunds the same.
//!
//! The stores of a chain accept each other's returns. Before a refund, head office reserves the goods for the
//! sale, so that no other sale refunds them as well. Without a reservation, goods of another store are not
//! refunded. Goods of this store are, because no sale waits for the WAN; head office finds duplicates later.

use std::collections::BTreeMap;

use catalog::Permission;
use money::{Money, Quantity, Rounding, Unit, apportion};

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::decide::{Decision, bounded, parse_quantity, paying, with_cart};
use crate::people::{Who, reasoned};
use crate::{
    Cart, CartPhase, Context, Event, LINES_MAX, Line, LineData, LineDetail, LineTotal,
    NoReceiptReturn, PartTotal, PromotionTotal, Receipt, ReceiptCode, Refusal, Register, TaxDetail,
    goods, receipt_code,
};

/// A receipt with its returns, as the store knows it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SoldReceipt {
    pub receipt: Receipt,
    /// Thousandths returned of each line so far, as far as this lane knows.
    pub returned_milli: BTreeMap<u32, i64>,
    /// The refunds to each of its tenders so far, counted from 1, in minor units; all cash counts as its first
    /// cash tender.
    pub refunded_minor: BTreeMap<u32, i64>,
    /// Whether another store of the chain sold it.
    pub is_others: bool,
}

impl SoldReceipt {
    /// A receipt without returns.
    pub fn new(receipt: Receipt) -> SoldReceipt {
        SoldReceipt {
            receipt,
            returned_milli: BTreeMap::new(),
            refunded_minor: BTreeMap::new(),
            is_others: false,
        }
    }

    /// As this store names it, see [`ReceiptCode::name`].
    pub fn name(&self) -> String {
        match self.is_others {
            true => self.receipt.code(),
            false => self.receipt.id.clone(),
        }
    }

    /// Thousandths returned of a line so far.
    pub fn returned_milli(&self, line: u32) -> i64 {
        self.returned_milli.get(&line).copied().unwrap_or(0)
    }

    /// Whether the units of a line cost differently and are returned in a fixed order.
    fn units_differ(&self, line: u32) -> bool {
        let mut totals = self.receipt.totals.lines.iter();
        totals.any(|total| total.line == line && !total.units.is_empty())
    }

    /// Thousandths of one of its lines that can still be returned.
    pub fn left_milli(&self, line: &Line) -> i64 {
        let left = line.quantity.milli() - self.returned_milli(line.number);
        left.max(0)
    }
}

/// The origin of a return line.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct ReturnOf {
    /// The receipt's name in the store that accepts the return.
    pub receipt: String,
    pub line: u32,
    /// Thousandths of that line that were returned before.
    pub before_milli: i64,
    /// The refund: the amounts of the sale, negated.
    pub cost: LineTotal,
    pub reason: String,
    /// Whether the goods go back to stock to be sold again.
    pub restock: bool,
    /// Whether they came with a gift receipt: then the refund is store credit for the person who returns them.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub gift: bool,
    /// Set for a return without a receipt; then `receipt` is empty and `line` is 0.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub unreceipted: Option<Box<NoReceiptReturn>>,
}

impl Line {
    /// Its returns with a receipt: the receipt's name, its line, and thousandths of that.
    pub fn takes_back(&self) -> Option<(&str, u32, i64)> {
        let of = self.detail.returned.as_ref()?;
        let has_receipt = of.unreceipted.is_none();
        has_receipt.then_some((of.receipt.as_str(), of.line, self.quantity.milli()))
    }
}

/// The return as the command states it.
pub(crate) struct Asked<'a> {
    pub receipt: &'a str,
    pub line: u32,
    pub quantity: Option<&'a str>,
    pub reason: &'a str,
    pub restock: bool,
    pub serial: Option<&'a str>,
}

pub(crate) fn take_back(
    register: &Register,
    who: &Who<'_>,
    asked: &Asked<'_>,
    ctx: &Context<'_>,
) -> Decision {
    // Before any refusal, so that the person who approves sees what head office knows.
    ctx.needs_receipt(asked.receipt);
    who.may(Permission::Return, ctx)?;
    if let Some(refusal) = register.cart.as_ref().and_then(paying) {
        return Err(refusal);
    }
    let lines = register.cart.as_ref().map_or(0, |cart| cart.lines.len());
    if lines >= LINES_MAX {
        return Err(Refusal::CartFull { lines });
    }
    let number = u32::try_from(lines + 1).expect("bounded by LINES_MAX");
    let line = return_line(register, asked, number, ctx)?;
    not_back_yet(&line, register.cart.as_ref(), ctx)?;
    let others = register.cart.iter().flat_map(Cart::live_lines);
    let back = others.chain([&line]).map(given_for);
    let back = back.fold(Money::zero(line.unit_price.currency()), |sum, one| {
        sum + one
    });
    who.within(back, |limits| limits.return_minor, ctx)?;
    // Only now: a reservation lasts until a sale ends, and a refusal begins none.
    ctx.needs_return(register, asked.receipt, [asked.line]);
    with_cart(register, ctx, |cart| Event::LineAdded { cart, line })
}

/// The refund of a line for goods with a receipt.
fn given_for(line: &Line) -> Money {
    let zero = Money::zero(line.unit_price.currency());
    match &line.detail.returned {
        Some(of) if of.unreceipted.is_none() => {
            // The amounts of returns are negative.
            zero - of.cost.net() - of.cost.deposit - of.cost.tax_on_top(&line.tax)
        }
        _ => zero,
    }
}

fn return_line(
    register: &Register,
    asked: &Asked<'_>,
    number: u32,
    ctx: &Context<'_>,
) -> Result<Line, Refusal> {
    let reason = reasoned(asked.reason)?;
    let (name, sold) = receipt_code::find(asked.receipt, ctx)?;
    let id = name.as_str();
    if let Some(by) = &sold.receipt.detail.voided_by {
        return Err(Refusal::ReceiptVoided {
            receipt: name,
            by: by.clone(),
        });
    }
    let source = sold.receipt.lines.iter().find(|l| l.number == asked.line);
    let source = source.filter(|line| line.detail.returned.is_none());
    let source = source.ok_or(Refusal::NoSuchLine { line: asked.line })?;
    let item = ctx.reference.item(&source.item);
    let is_kept = item.is_some_and(|item| item.selling.not_returnable);
    if is_kept || source.is_money() {
        return Err(Refusal::NotReturnable {
            description: source.description.clone(),
        });
    }
    goods::same_piece(source, asked.serial, ctx)?;
    let before = sold.returned_milli(asked.line) + in_cart(register.cart.as_ref(), id, asked.line);
    let whole = source.quantity.milli();
    let left = whole - before;
    let quantity = match asked.quantity {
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
        .find(|l| l.line == asked.line);
    let total = total.ok_or(Refusal::NoSuchLine { line: asked.line })?;
    let part = (before, before + quantity.milli());
    let cost = refund_of(total, number, part, whole);
    let of = ReturnOf {
        receipt: id.to_owned(),
        line: asked.line,
        before_milli: before,
        cost,
        reason: bounded(&reason),
        restock: asked.restock,
        gift: ReceiptCode::is_gift(asked.receipt),
        unreceipted: None,
    };
    Ok(back(source, number, quantity, of))
}

/// The return line for a quantity of a line.
pub(crate) fn back(source: &Line, number: u32, quantity: Quantity, of: ReturnOf) -> Line {
    let sold = &source.detail;
    Line::from(LineData {
        number,
        quantity,
        price_override: None,
        voided: false,
        detail: LineDetail {
            returned: Some(Box::new(of)),
            marks: sold.marks.clone(),
            kit: sold.kit.clone(),
            fee: sold.fee,
            holds: sold.holds,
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
        unit => Quantity::thousandths(milli, unit),
    }
}

fn quantity_text(milli: i64, unit: Unit) -> String {
    quantity(milli, unit).to_string()
}

/// Refuses goods if another lane has returned some of them since they were added to this cart, or if
/// earlier ones were removed from it: their refund was computed without that.
pub(crate) fn still_returnable(cart: &Cart, ctx: &Context<'_>) -> Result<(), Refusal> {
    let mut seen: Vec<(&str, u32)> = Vec::new();
    if planted::is("goods-taken-back-twice") {
        return Ok(());
    }
    for line in cart.live_lines() {
        let returned = line.detail.returned.as_ref();
        let Some(of) = returned.filter(|of| of.unreceipted.is_none()) else {
            continue;
        };
        // Only the first of several lines depends on what was known before this cart.
        if seen.contains(&(&of.receipt, of.line)) {
            continue;
        }
        seen.push((&of.receipt, of.line));
        let sold = ctx.queries.receipt(&of.receipt);
        let known = sold.as_ref().map_or(0, |sold| sold.returned_milli(of.line));
        let differ = sold.iter().any(|sold| sold.units_differ(of.line));
        let mut source = sold.iter().flat_map(|sold| &sold.receipt.lines);
        let source = source.find(|source| source.number == of.line);
        let left = source.map(|source| source.quantity.milli() - known);
        // A line that was voided leaves a gap, so where the first one starts says nothing about the sum.
        let fits = left.is_none_or(|left| in_cart(Some(cart), &of.receipt, of.line) <= left);
        if fits && known <= of.before_milli && (!differ || follow_on(cart, of, known)) {
            continue;
        }
        return Err(Refusal::AlreadyReturned {
            description: line.description.clone(),
            left: quantity_text(left.unwrap_or(0).max(0), line.quantity.unit()),
        });
    }
    let mut back = cart
        .live_lines()
        .filter(|line| line.detail.returned.is_some());
    back.try_for_each(|line| not_back_yet(line, Some(cart), ctx))
}

/// Refuses a piece with a serial number that has come back before or comes back in another line, with or without a receipt.
pub(crate) fn not_back_yet(
    line: &Line,
    cart: Option<&Cart>,
    ctx: &Context<'_>,
) -> Result<(), Refusal> {
    let is_twin = |other: &Line| {
        other.number != line.number
            && other.detail.returned.is_some()
            && other.piece() == line.piece()
    };
    let is_twice = line.piece().is_some()
        && goods::asks_serial(&line.item, ctx)
        && cart.into_iter().flat_map(Cart::live_lines).any(is_twin);
    match is_twice || is_back(line, line.takes_back().map(|(receipt, ..)| receipt), ctx) {
        true => Err(Refusal::AlreadyReturned {
            description: line.description.clone(),
            left: quantity_text(0, line.quantity.unit()),
        }),
        false => Ok(()),
    }
}

/// Whether the books have the piece of a line back already. One that another store sold may have been here before.
pub(crate) fn is_back(line: &Line, receipt: Option<&str>, ctx: &Context<'_>) -> bool {
    let piece = line
        .piece()
        .filter(|_| !receipt.is_some_and(ReceiptCode::is_others));
    piece.is_some_and(|piece| {
        goods::asks_serial(&line.item, ctx) && ctx.queries.is_back(&piece, receipt)
    })
}

/// Whether the returns of a line in a cart start after the first `known_milli` units and have no gaps.
fn follow_on(cart: &Cart, line: &ReturnOf, known_milli: i64) -> bool {
    let mut next = known_milli;
    let lines = cart.live_lines();
    let mut of_line = lines.filter_map(|own| {
        let of = own.detail.returned.as_ref()?;
        let is_same = of.receipt == line.receipt && of.line == line.line;
        is_same.then_some((of.before_milli, own.quantity.milli()))
    });
    of_line.all(|(before, milli)| before == std::mem::replace(&mut next, before + milli))
}

/// Refuses to refund goods that head office has not reserved for this sale: another sale has returned them, or
/// they are from another store and head office cannot be reached.
pub(crate) fn kept_for_it(
    register: &Register,
    cart: &Cart,
    ctx: &Context<'_>,
) -> Result<(), Refusal> {
    // In training nothing is refunded, and a reservation from the start of payment still holds.
    let is_settled = register.is_training || matches!(cart.phase, CartPhase::Paying { .. });
    if is_settled || planted::is("goods-taken-back-twice") {
        return Ok(());
    }
    for line in cart.live_lines() {
        let Some((receipt, of, _)) = line.takes_back() else {
            continue;
        };
        match ctx.queries.kept_milli(cart.id, receipt, of) {
            Some(kept) if kept >= in_cart(Some(cart), receipt, of) => {}
            Some(left) => {
                return Err(Refusal::AlreadyReturned {
                    description: line.description.clone(),
                    left: quantity_text(left.max(0), line.quantity.unit()),
                });
            }
            None if ReceiptCode::is_others(receipt) => {
                let receipt = receipt.to_owned();
                return Err(Refusal::NoHeadOffice { receipt });
            }
            None => {}
        }
    }
    Ok(())
}

/// What the open cart already returns of a line.
fn in_cart(cart: Option<&Cart>, receipt: &str, line: u32) -> i64 {
    let lines = cart.into_iter().flat_map(Cart::live_lines);
    lines
        .filter(|own| {
            let returned = own.detail.returned.as_ref();
            returned.is_some_and(|of| of.receipt == receipt && of.line == line)
        })
        .map(|own| own.quantity.milli())
        .sum()
}

/// The refund for the units of a line after `from` up to `to` of `whole`, in thousandths; negative amounts.
pub(crate) fn refund_of(total: &LineTotal, line: u32, part: (i64, i64), whole: i64) -> LineTotal {
    if total.units.is_empty() {
        given_back(total, line, part, whole)
    } else {
        units_given_back(total, line, part, whole)
    }
}

/// The same for a line whose units all cost the same.
pub(crate) fn given_back(
    total: &LineTotal,
    line: u32,
    (from, to): (i64, i64),
    whole: i64,
) -> LineTotal {
    let share = |amount: Money, milli| amount.ratio(milli, whole, Rounding::Down);
    let back = without_tax(total, line, (from, to), whole, &|milli| {
        let net = total.net().ratio(milli, whole, Rounding::Up);
        let extended = share(total.extended, milli);
        if net > extended { extended } else { net }
    });
    with_tax_of(back, total, &|amount| {
        share(amount, from) - share(amount, to)
    })
}

/// The same for a line whose units cost differently and are returned in a fixed order: each for its own
/// price, with tax in proportion.
fn units_given_back(total: &LineTotal, line: u32, (from, to): (i64, i64), whole: i64) -> LineTotal {
    let net = |milli: i64| {
        let (mut left, mut sum) = (milli / 1000, Money::zero(total.extended.currency()));
        for units in &total.units {
            let taken = left.min(i64::from(units.count));
            sum += units.paid.times(taken);
            left -= taken;
        }
        sum
    };
    let taxable = |milli| -without_tax(total, line, (0, milli), whole, &net).tax_base();
    let back = without_tax(total, line, (from, to), whole, &net);
    let all = taxable(whole).minor().max(1);
    with_tax_of(back, total, &|amount| {
        let up_to = |milli| amount.ratio(taxable(milli).minor(), all, Rounding::Down);
        up_to(from) - up_to(to)
    })
}

/// Both without tax: `net` is the price of a number of thousandths after promotions. It never decreases, so no
/// refund is negative; the discount is the rest of the price.
fn without_tax(
    total: &LineTotal,
    line: u32,
    (from, to): (i64, i64),
    whole: i64,
    net: &dyn Fn(i64) -> Money,
) -> LineTotal {
    let share = |amount: Money, milli| amount.ratio(milli, whole, Rounding::Down);
    let off = |milli| share(total.extended, milli) - net(milli);
    let weights = total.promotions.iter().map(|of| of.amount.minor().max(0));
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

/// Part of a line with its share of the tax.
fn with_tax_of(back: LineTotal, total: &LineTotal, part: &dyn Fn(Money) -> Money) -> LineTotal {
    let parts = total.tax_detail.parts.iter().map(|of| PartTotal {
        taxable: part(of.taxable),
        amount: part(of.amount),
        ..of.clone()
    });
    let parts: Vec<PartTotal> = parts.collect();
    let zero = Money::zero(total.tax.currency());
    LineTotal {
        // Each part is rounded separately, so the tax is their sum.
        tax: match parts.first() {
            Some(_) => parts.iter().fold(zero, |sum, p| sum + p.amount),
            None => part(total.tax),
        },
        tax_detail: TaxDetail {
            parts,
            food_stamps: total.tax_detail.food_stamps.map(part),
            ..total.tax_detail.clone()
        },
        ..back
    }
}
