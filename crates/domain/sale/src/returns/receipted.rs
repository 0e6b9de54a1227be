//! Returns with a receipt: the returnable quantities and the exact refund amounts.
//!
//! For `n` of a line's `N` remaining units, the price, deposit and tax are each `n/N` of the remaining amount,
//! rounded down. The price after promotions is also `n/N`, but rounded up. Units with different prices are
//! returned in the order set by [`catalog::PartialReturns`], each at its own price. These prices are stored on
//! the receipt, so every lane in every store refunds the same amount. See the `portions` module for the rest.
//!
//! The stores in a chain accept each other's returns. A receipt is in one store at a time, and only that store
//! refunds it. See `reservations::chain`.

use catalog::Permission;
use model::{
    Cart, Line, LineData, LineDetail, LineTotal, PromotionTotal, Reason, ReceiptCode, ReceiptId,
    Refusal, ReturnBasis, ReturnOrigin, SoldReceipt, TaxDetail, TaxPartTotal, TaxTotal,
    portions_taken, truncate_text,
};
use money::{Money, Quantity, Rounding, Unit, apportion};

use crate::cart::items;
use crate::cart::open::{add_lines, next_line_number};
use crate::input::{parse_amount, parse_quantity};
use crate::returns::{lookup, portions};
use crate::session::employees::require_reason;
use crate::{Context, Decider, Decision, Result};

pub(crate) struct ReturnArgs<'a> {
    pub receipt: &'a str,
    pub line: u32,
    pub quantity: Option<&'a str>,
    pub reason: &'a str,
    pub restock: bool,
    pub serial: Option<&'a str>,
}

impl Decider<'_> {
    /// Returns lines of one receipt. Each line that turns out to need a serial number takes the next of `serials`.
    pub fn add_returns(&self, requests: Vec<ReturnArgs<'_>>, serials: &[String]) -> Decision {
        let receipt = requests
            .first()
            .ok_or(Refusal::NoSuchLine { line: 0 })?
            .receipt;

        let mut after = self.register.clone();
        let mut events = Vec::new();
        let mut serials = serials.iter();
        for request in requests {
            let decider = Decider {
                register: &after,
                ..*self
            };
            let added = match decider.add_return(&request) {
                Err(refusal @ Refusal::SerialNeeded { .. }) => {
                    let serial = Some(serials.next().ok_or(refusal)?.as_str());
                    decider.add_return(&ReturnArgs { serial, ..request })?
                }
                added => added?,
            };
            for event in &added {
                crate::evolve(&mut after, event);
            }
            events.extend(added);
        }

        // Ask only after all checks have passed, so that a refused command moves nothing between stores.
        self.borrow_receipt(receipt);
        Ok(events)
    }

    fn add_return(&self, args: &ReturnArgs<'_>) -> Decision {
        // Request the receipt before any refusal, so that an approver can see head office's data.
        self.request_receipt(args.receipt);
        self.require(Permission::Return)?;

        let number = next_line_number(self.register)?;
        let line = self.return_line(args, number)?;
        self.add_refund_line(line)
    }

    /// Refunds an amount for a line of a receipt, without taking the item back.
    pub fn refund_amount(&self, receipt: &str, line: u32, amount: &str, reason: &str) -> Decision {
        self.request_receipt(receipt);
        self.require(Permission::Return)?;

        let number = next_line_number(self.register)?;
        let reason = require_reason(reason)?;
        let amount = parse_amount(amount, self.money(0))?;
        if amount.is_zero() {
            return Err(Refusal::bad_amount(Reason::ZeroMovement));
        }

        let (name, mut sold, source) = self.find_sold_line(receipt, line)?;
        let gift = ReceiptCode::is_gift(receipt);
        let value = portions::take_amount(&mut sold, line, amount, gift)?;
        let origin = ReturnOrigin {
            basis: ReturnBasis::Adjustment {
                receipt: name.into(),
                line,
            },
            funding: value.funding,
            cost: LineTotal {
                line: number,
                ..value.cost
            },
            reason: truncate_text(&reason),
            restock: false,
            gift,
        };

        let events = self.add_refund_line(Line::from(LineData {
            number,
            quantity: Quantity::ONE,
            unit_price: -origin.cost.extended,
            deposit: None,
            price_override: None,
            detail: LineDetail {
                variant: source.detail.variant.clone(),
                returned: Some(Box::new(origin)),
                ..LineDetail::default()
            },
            ..LineData::clone(&source)
        }))?;
        self.borrow_receipt(receipt);
        Ok(events)
    }

    fn add_refund_line(&self, line: Line) -> Decision {
        self.check_return_period(&line)?;
        check_serial_not_returned(&line, self.register.cart.as_ref(), self.ctx)?;

        let others = self.register.cart.iter().flat_map(Cart::live_lines);
        let receipted = (others.chain([&line])).filter(|line| line.receipted_return().is_some());
        let refund = receipted.map(Line::refund_minor).sum();
        let refund = Money::from_minor(refund, line.unit_price.currency());
        self.check_limit(refund, |limits| limits.return_minor)?;

        add_lines(self.register, vec![line], self.ctx)
    }

    /// Returns a receipt's local id, what remains of it after the open sale's returns, and its line with this number.
    fn find_sold_line(&self, receipt: &str, number: u32) -> Result<(String, SoldReceipt, Line)> {
        let (name, mut sold) = lookup::find_receipt_to_refund(receipt, self.ctx)?;
        if let Some(by) = &sold.receipt.detail.voided_by {
            return Err(Refusal::ReceiptVoided {
                receipt: name,
                by: by.to_string(),
            });
        }

        let source = sold.receipt.lines.iter().find(|line| line.number == number);
        let source = source.filter(|line| line.detail.returned.is_none());
        let source = source.ok_or(Refusal::NoSuchLine { line: number })?.clone();
        if source.is_non_merchandise() {
            return Err(Refusal::NotReturnable {
                description: source.description.clone(),
            });
        }

        let in_cart = portions_taken(self.register.cart.iter().flat_map(Cart::live_lines));
        if let Some(taken) = in_cart.get(&ReceiptId::from(name.as_str())) {
            sold.remainder.subtract(taken);
        }
        Ok((name, sold, source))
    }

    fn return_line(&self, args: &ReturnArgs<'_>, number: u32) -> Result<Line> {
        let reason = require_reason(args.reason)?;
        let (name, mut sold, ref source) = self.find_sold_line(args.receipt, args.line)?;
        let id = name.as_str();

        let item = self.reference.item(&source.item);
        if item.is_some_and(|item| item.selling.not_returnable) {
            return Err(Refusal::NotReturnable {
                description: source.description.clone(),
            });
        }
        items::check_serial_matches(source, args.serial, self.ctx)?;

        let gift = ReceiptCode::is_gift(args.receipt);
        let left = sold.returnable_milli(source);
        let quantity = match args.quantity {
            Some(text) => parse_quantity(text, source.quantity.unit())?,
            None => quantity(left, source.quantity.unit()),
        };

        let value = portions::take(&mut sold, args.line, quantity.milli(), gift);
        let value = value.ok_or_else(|| already_returned(source, left))?;

        let origin = ReturnOrigin {
            basis: ReturnBasis::Receipted {
                receipt: id.into(),
                line: args.line,
            },
            funding: value.funding,
            cost: LineTotal {
                line: number,
                ..value.cost
            },
            reason: truncate_text(&reason),
            restock: args.restock,
            gift,
        };

        // The goods go back into the stock of the item that is sold today. A serial number stays with the item
        // that it was sold as.
        let line = build_return_line(source, number, quantity, origin);
        Ok(match self.ctx.reference.current_item(&source.item) {
            Some(current) if current.id != source.item && source.detail.marks.serial.is_none() => {
                Line::from(LineData {
                    item: current.id,
                    ..LineData::clone(&line)
                })
            }
            _ => line,
        })
    }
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
            variant: sold.variant.clone(),
            kit: sold.kit.clone(),
            serial_items: sold.serial_items.clone(),
            fee: sold.fee,
            price_excess: sold.price_excess,
            package_quantity: sold.package_quantity,
            by_lot: sold.by_lot,
            kit_lots: sold.kit_lots.clone(),
            gift_card: sold.gift_card.clone(),
            account: sold.account.clone(),
            ..LineDetail::default()
        },
        ..LineData::clone(source)
    })
}

pub(crate) fn quantity(milli: i64, unit: Unit) -> Quantity {
    match unit {
        Unit::Each => Quantity::each(milli / 1000),
        unit => Quantity::from_milli(milli, unit),
    }
}

/// Builds the refusal for a line of which only `left_milli` thousandths can still be returned.
pub(crate) fn already_returned(line: &Line, left_milli: i64) -> Refusal {
    Refusal::AlreadyReturned {
        description: line.description.clone(),
        left: quantity(left_milli.max(0), line.quantity.unit()).to_string(),
    }
}

/// Refuses a sale that returns a serialized item that another lane has returned in the meantime.
pub(crate) fn check_serials(cart: &Cart, ctx: &Context<'_>) -> Result {
    if failpoints::is("items-refunded-twice") {
        return Ok(());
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
) -> Result {
    let units = items::current_units(line, ctx);
    let is_twin = |other: &Line| {
        other.number != line.number
            && other.detail.returned.is_some()
            && items::current_units(other, ctx)
                .iter()
                .any(|unit| units.contains(unit))
    };

    let is_twice = !units.is_empty()
        && items::requires_serial(line, ctx)
        && cart.into_iter().flat_map(Cart::live_lines).any(is_twin);
    if is_twice
        || is_serial_returned(
            line,
            line.receipted_return()
                .map(|(receipt, ..)| receipt.as_str()),
            ctx,
        )
    {
        Err(already_returned(line, 0))
    } else {
        Ok(())
    }
}

/// Whether the ledger shows this line's serialized item as already returned. Items sold by another store are
/// skipped, because this store's record of them may be out of date.
pub(crate) fn is_serial_returned(line: &Line, receipt: Option<&str>, ctx: &Context<'_>) -> bool {
    let is_returned = |unit| ctx.queries.is_serial_returned(unit, receipt);
    let units = line.serialized_items();
    !receipt.is_some_and(ReceiptCode::is_from_other_store)
        && units.iter().any(is_returned)
        && items::requires_serial(line, ctx)
}

/// Computes the refund for part of a line, as negative amounts. `part` is the range being returned and
/// `whole` is the line's full quantity, both in thousandths. The result has the same
/// [`LineTotal::amounts_mut`] as `total`, even those that are zero.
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
        let mut left = milli / 1000;
        let mut sum = Money::zero(total.extended.currency());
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
        promotions: promotions.collect(),
        units: Vec::new(),
        ..total.clone()
    }
}

/// Adds the proportional share of tax to a partial refund.
fn add_tax_share(refund: LineTotal, total: &LineTotal, part: &dyn Fn(Money) -> Money) -> LineTotal {
    // Each authority's tax is rounded separately, so the total tax is their sum.
    let share = |tax: Money, parts: &[TaxPartTotal]| {
        let parts = Vec::from_iter(parts.iter().map(|origin| TaxPartTotal {
            taxable: part(origin.taxable),
            amount: part(origin.amount),
            ..origin.clone()
        }));
        let sum = parts
            .iter()
            .map(|one| one.amount)
            .reduce(|sum, one| sum + one);
        (sum.unwrap_or_else(|| part(tax)), parts)
    };

    let split = Vec::from_iter(total.tax_detail.split.iter().map(|origin| {
        let (amount, parts) = share(origin.amount, &origin.parts);
        TaxTotal {
            taxable: part(origin.taxable),
            amount,
            parts,
            ..origin.clone()
        }
    }));

    let (mut tax, parts) = share(total.tax, &total.tax_detail.parts);
    if !split.is_empty() {
        tax = split.iter().map(|one| one.amount).sum();
    }

    // If EBT paid for the whole line, rounding must not make any of its units taxable.
    let ebt_paid = total.tax_detail.ebt_paid.map(|paid| {
        if paid == total.net() + total.deposit {
            refund.net() + refund.deposit
        } else {
            part(paid)
        }
    });

    LineTotal {
        tax,
        tax_detail: TaxDetail {
            parts,
            split,
            ebt_paid,
            ..total.tax_detail.clone()
        },
        ..refund
    }
}
