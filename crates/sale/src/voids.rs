//! Post-voids: a whole receipt is undone shortly after it was paid by mistake.
//!
//! A void is a receipt of its own, built like a return: each of its lines returns one of the original lines for
//! exactly what it cost, which also undoes stock, points, limits and the right to return. Its tenders are the
//! original ones, negated. Unlike a return, it also undoes money loaded onto gift cards, if it is still there,
//! and payments on accounts.
//!
//! Cards come first, one after the other: the terminal that charged a card reverses the charge; another
//! terminal, or one that refuses, refunds the money instead. Until the last card has its money, the sale stays
//! open and can be suspended or refunded in another way, like any return.

use std::collections::BTreeMap;

use catalog::Permission;
use money::Money;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::decide::{Decision, bounded, open_cart};
use crate::people::{Who, reasoned};
use crate::returns::{back, given_back};
use crate::tender::tendered_by;
use crate::{
    BusinessDay, CardPaid, CardSource, CardWork, Cart, CartId, CartPhase, Context, Event,
    HandedCoupon, Line, LineTotal, OverrideReason, Reason, Receipt, Refusal, Register, ReturnOf,
    Returner, SoldReceipt, Tender, card, customers, drawer, evolve, gift_cards, points, price,
    receipt_code,
};

/// The original receipt of a void.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct PostVoid {
    /// The number of the original receipt.
    pub receipt: String,
    pub reason: OverrideReason,
    /// Single-use coupons and vouchers that it used and that can be used again.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub frees: Vec<String>,
    /// Coupons for next time that came with it and are no longer valid.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub coupons: Vec<HandedCoupon>,
    /// The receipt of which the voided one was a duplicate. Such a void moves no money, see [`crate::void_duplicate`].
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub duplicate_of: Option<String>,
}

impl PostVoid {
    pub(crate) fn of(receipt: &Receipt, reason: OverrideReason, ctx: &Context<'_>) -> PostVoid {
        let coupons = receipt.detail.coupons_printed.iter();
        let coupons = coupons.map(crate::PrintedCoupon::handed);
        // If one of them was already used, that sale stays as it is.
        let is_unused = |coupon: &HandedCoupon| {
            let single = coupon.single();
            single.is_some_and(|single| ctx.queries.coupon_used(&single).is_none())
        };
        PostVoid {
            receipt: receipt.id.clone(),
            reason,
            frees: receipt.used_once().collect(),
            coupons: coupons.filter(is_unused).collect(),
            duplicate_of: None,
        }
    }

    /// Gives up the void, if nothing was refunded yet.
    pub(crate) fn given_up(&self, cart: CartId, ctx: &Context<'_>) -> Event {
        Event::CartVoided {
            cart,
            reason: self.reason.reason.clone(),
            at: ctx.now,
        }
    }
}

/// Voids a receipt, or starts to if cards paid.
pub(crate) fn void(
    register: &Register,
    who: &Who<'_>,
    receipt: &str,
    reason: &str,
    ctx: &Context<'_>,
) -> Decision {
    if register.cart.is_some() {
        return Err(Refusal::SaleOpen);
    }
    // Whether some of it came back in another store.
    ctx.needs_receipt(receipt);
    who.may(Permission::VoidReceipt, ctx)?;
    let reason = OverrideReason {
        by: who.id(),
        reason: reasoned(reason)?,
    };
    let (_, sold) = receipt_code::find(receipt, ctx)?;
    may_be_voided(&drawer::day(register, ctx), &sold, ctx)?;
    let receipt = &sold.receipt;
    who.within(receipt.totals.total, |limits| limits.return_minor, ctx)?;
    let settings = ctx.reference.settings();
    if moves_cash(receipt) {
        drawer::is_theirs(register, who, &settings)?;
    }
    let (mut events, after) = opened(register, receipt, PostVoid::of(receipt, reason, ctx), ctx)?;
    // Another store may be taking some of it back right now.
    let sold_lines = || {
        receipt
            .lines
            .iter()
            .filter(|line| line.detail.returned.is_none())
    };
    ctx.needs_return(register, &receipt.id, sold_lines().map(|line| line.number));
    ctx.needs_points_of(receipt);
    let cart = after.cart.as_ref().ok_or(Refusal::NoSale)?.id;
    let is_kept_elsewhere = |line: &Line| {
        ctx.queries
            .kept_milli(cart, &receipt.id, line.number)
            .is_some_and(|kept| kept < line.quantity.milli())
    };
    if sold_lines().any(is_kept_elsewhere) {
        let (receipt, why) = (sold.name(), Box::new(Reason::CameBack));
        return Err(Refusal::NotVoidable { receipt, why });
    }
    events.extend(go_on(&after, who, ctx)?);
    Ok(events)
}

/// The events of a void until its payment has begun, and the register after them.
pub(crate) fn opened(
    register: &Register,
    receipt: &Receipt,
    voids: PostVoid,
    ctx: &Context<'_>,
) -> Result<(Vec<Event>, Register), Refusal> {
    let cart = CartId {
        lane: ctx.lane,
        number: register.carts + 1,
    };
    let reason = voids.reason.reason.clone();
    let mut events = vec![open_cart(register, None, Some(Box::new(voids)), ctx)];
    // A customer who was erased since has no balance to protect.
    let customer = receipt.customer.as_ref();
    events.extend(customer.and_then(|id| customers::set(id, cart, ctx).ok()));
    let lines = receipt.lines.iter().zip(&receipt.totals.lines);
    events.extend(lines.map(|(line, total)| Event::LineAdded {
        cart,
        line: taken_back(&receipt.id, line, total, &reason),
    }));
    let mut after = register.clone();
    events.iter().for_each(|event| evolve(&mut after, event));
    let open = after.cart.as_ref().ok_or(Refusal::NoSale)?;
    let began = Event::TenderStarted {
        cart,
        at: ctx.now,
        due: price(open, ctx.book, ctx.now, receipt.change.currency()).total,
        as_of: None,
    };
    evolve(&mut after, &began);
    events.push(began);
    Ok((events, after))
}

/// Refuses a receipt that cannot be voided on this business day.
pub(crate) fn may_be_voided(
    day: &BusinessDay,
    sold: &SoldReceipt,
    ctx: &Context<'_>,
) -> Result<(), Refusal> {
    let receipt = &sold.receipt;
    if let Some(by) = &receipt.detail.voided_by {
        return Err(Refusal::ReceiptVoided {
            receipt: receipt.id.clone(),
            by: by.clone(),
        });
    }
    match why_not(day, sold, ctx) {
        None => Ok(()),
        Some(why) => Err(Refusal::NotVoidable {
            receipt: sold.name(),
            why: Box::new(why),
        }),
    }
}

fn why_not(day: &BusinessDay, sold: &SoldReceipt, ctx: &Context<'_>) -> Option<Reason> {
    let receipt = &sold.receipt;
    let takes_back = |line: &Line| line.detail.returned.is_some() && !is_empties(line);

    if sold.is_others {
        Some(Reason::OtherStores)
    } else if receipt.detail.voids.is_some() || receipt.lines.iter().any(takes_back) {
        Some(Reason::TakesBack)
    } else if receipt.day != *day {
        Some(Reason::OfDay(receipt.day.0.clone()))
    } else if sold.returned_milli.values().any(|milli| *milli > 0)
        || receipt
            .lines
            .iter()
            .any(|line| crate::returns::is_back(line, Some(&receipt.id), ctx))
    {
        Some(Reason::CameBack)
    } else if receipt.tenders.iter().any(Tender::is_charged_later) {
        Some(Reason::ChargedLater)
    } else {
        spent(receipt, ctx)
    }
}

fn is_empties(line: &Line) -> bool {
    let from = line.unreceipted().map(|of| &of.from);
    from == Some(&Returner::Empties)
}

/// Money that the receipt put onto a gift card or credit note and that is spent.
fn spent(receipt: &Receipt, ctx: &Context<'_>) -> Option<Reason> {
    let mut added: BTreeMap<String, i64> = BTreeMap::new();
    for (key, minor) in receipt.credit_moves() {
        let sum = added.entry(key).or_default();
        *sum = sum.saturating_add(minor);
    }
    let mut loaded = added.into_iter().filter(|(_, minor)| *minor > 0);
    loaded.find_map(|(key, minor)| {
        let number = gift_cards::gift_card_of(&key).unwrap_or(&key).to_owned();
        let held = ctx.queries.credit_minor(&key).unwrap_or(0);
        let left = Money::from_minor(held.max(0), receipt.change.currency());
        (held < minor).then_some(Reason::SpentSince { number, left })
    })
}

/// The line that reverses a line.
fn taken_back(receipt: &str, line: &Line, total: &LineTotal, reason: &str) -> Line {
    let whole = line.quantity.milli();
    let cost = given_back(total, line.number, (0, whole), whole);
    let of = match &line.detail.returned {
        // The refunded deposit of empties is paid again.
        Some(empties) => ReturnOf {
            cost,
            ..empties.as_ref().clone()
        },
        None => ReturnOf {
            receipt: receipt.to_owned(),
            line: line.number,
            before_milli: 0,
            cost,
            reason: bounded(reason),
            restock: true,
            gift: false,
            unreceipted: None,
        },
    };
    back(line, line.number, line.quantity, of)
}

/// Whether only cards were refunded so far, so that the rest can follow automatically.
pub(crate) fn goes_on(cart: &Cart) -> bool {
    let is_card = |tender: &Tender| matches!(tender, Tender::Card { .. });
    cart.voids.is_some()
        && matches!(cart.phase, CartPhase::Paying { .. })
        && cart.tenders.iter().all(is_card)
}

/// The next step of a void: the next card, or once all cards have their money, everything else at once.
pub(crate) fn go_on(register: &Register, who: &Who<'_>, ctx: &Context<'_>) -> Decision {
    let cart = register.cart.as_ref().ok_or(Refusal::NoSale)?;
    let voids = cart.voids.as_ref().ok_or(Refusal::NotPaying)?;
    let sold = ctx.queries.receipt(&voids.receipt);
    let sold = sold.ok_or_else(|| Refusal::UnknownReceipt {
        receipt: voids.receipt.clone(),
    })?;
    // It may have been open or suspended for a while.
    if cart.tenders.is_empty() {
        may_be_voided(&drawer::day(register, ctx), &sold, ctx)?;
    }
    let Some((of, amount, card)) = next_card(&sold.receipt, cart) else {
        let tenders = handed_back(&sold.receipt, cart, ctx)?;
        return tendered_by(register, who, tenders, ctx);
    };
    let terminal = ctx.terminal.ok_or(Refusal::NoTerminal)?;
    let work = match terminal == card.terminal {
        true => CardWork::Reverse {
            amount: card.approval.amount,
            original: card.approval.transaction.clone(),
            tender: None,
            of: Some(of),
        },
        false => refund(of, amount, card, terminal),
    };
    let ask = card::ask(register, who, cart.id, terminal, work, ctx);
    Ok(vec![Event::CardAsked { ask }])
}

/// The first card of a receipt without a refund, and what it paid.
fn next_card<'r>(receipt: &'r Receipt, cart: &Cart) -> Option<(CardSource, Money, &'r CardPaid)> {
    let mut tenders = (1..).zip(&receipt.tenders);
    tenders.find_map(|(tender, paid)| {
        let Tender::Card { amount, card } = paid else {
            return None;
        };
        let of = CardSource {
            receipt: receipt.id.clone(),
            tender,
        };
        let has_it = |tender: &Tender| {
            matches!(tender, Tender::Card { card, .. } if card.refund_of.as_ref() == Some(&of))
        };
        (!cart.tenders.iter().any(has_it)).then_some((of, *amount, card.as_ref()))
    })
}

/// Refunds a card everything that it was charged, with the tip and any surcharge.
fn refund(of: CardSource, amount: Money, card: &CardPaid, terminal: &str) -> CardWork {
    let is_here = terminal == card.terminal;
    CardWork::Refund {
        amount,
        tip: Some(card.approval.amount - amount).filter(|extra| extra.minor() > 0),
        of,
        original: card.approval.transaction.clone(),
        charged_at: (!is_here).then(|| card.terminal.clone()),
    }
}

/// The request to a terminal that refuses to reverse a charge.
pub(crate) fn instead_of_reversal(
    of: &CardSource,
    terminal: &str,
    ctx: &Context<'_>,
) -> Option<CardWork> {
    let (amount, card) = card_of(of, ctx)?;
    Some(refund(of.clone(), amount, &card, terminal))
}

/// A card that paid for a receipt, and how much.
pub(crate) fn card_of(of: &CardSource, ctx: &Context<'_>) -> Option<(Money, CardPaid)> {
    let sold = ctx.queries.receipt(&of.receipt)?;
    let place = usize::try_from(of.tender).ok()?.checked_sub(1)?;
    match sold.receipt.tenders.into_iter().nth(place)? {
        Tender::Card { amount, card } => Some((amount, *card)),
        _ => None,
    }
}

fn moves_cash(receipt: &Receipt) -> bool {
    let in_drawer = |tender: &Tender| {
        matches!(
            tender,
            Tender::Cash { .. }
                | Tender::ForeignCash { .. }
                | Tender::Voucher { .. }
                | Tender::Cheque { .. }
        )
    };
    receipt.tenders.iter().any(in_drawer)
}

/// The other tenders of a receipt, negated. Change was part of the cash.
pub(crate) fn handed_back(
    receipt: &Receipt,
    cart: &Cart,
    ctx: &Context<'_>,
) -> Result<Vec<Tender>, Refusal> {
    let (mut after, mut cash) = (cart.clone(), receipt.change);
    for tender in receipt.tenders.iter().cloned() {
        let back = match tender {
            Tender::Card { .. } => continue,
            Tender::Cash { amount } => {
                cash -= amount;
                continue;
            }
            Tender::Rounding { amount } => Tender::Rounding { amount: -amount },
            Tender::ForeignCash {
                given,
                rate,
                amount,
            } => Tender::ForeignCash {
                given: -given,
                rate,
                amount: -amount,
            },
            Tender::Voucher {
                number,
                face,
                amount,
            } => Tender::Voucher {
                number,
                face: -face,
                amount: -amount,
            },
            Tender::FoodStamps { amount, .. } => Tender::FoodStamps {
                amount: -amount,
                lines: Vec::new(),
            },
            Tender::Cheque { number, amount } => Tender::Cheque {
                number,
                amount: -amount,
            },
            Tender::StoreCredit { number, amount } => Tender::StoreCredit {
                number,
                amount: -amount,
            },
            Tender::Account { customer, amount } => Tender::Account {
                customer,
                amount: -amount,
            },
            Tender::GiftCard { number, amount, .. } => {
                gift_cards::give_back(&after, &number, -amount, ctx)?
            }
            Tender::Points {
                customer,
                points,
                amount,
                ..
            } => Tender::Points {
                left: points::balance(&after, &customer, ctx).saturating_add(points),
                customer,
                points: -points,
                amount: -amount,
            },
        };
        after.tenders.push(back);
    }
    let mut tenders = after.tenders.split_off(cart.tenders.len());
    tenders.extend((!cash.is_zero()).then_some(Tender::Cash { amount: cash }));
    Ok(tenders)
}
