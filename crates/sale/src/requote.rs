//! Price changes during an open sale.
//!
//! A sale keeps the prices and promotions that were valid when it was opened, even if the hours of a promotion
//! end in the meantime. When payment begins, it is priced again with the current ones if it then costs less; if
//! it would cost the same or more, the cashier decides. Coupons, manual discounts, and prices that were typed,
//! overridden, printed on a label or refunded stay as they are.

use std::borrow::Cow;
use std::collections::BTreeMap;

use catalog::Reference;
use money::{Currency, Money};
use promotions::{CompiledBook, changes_between};

use crate::decide::{Decision, bounded_cost, selling};
use crate::price::{basket_of, shopper_of};
use crate::register::evolve_cart;
use crate::{Cart, Context, Event, Line, LocalTime, Refusal, Register, limits, price};

/// A cart and its promotions when payment begins.
pub(crate) struct Quoted<'a> {
    pub cart: Cow<'a, Cart>,
    pub book: &'a CompiledBook,
    /// The events that led to it: limits of promotions, and new prices.
    pub events: Vec<Event>,
}

impl Quoted<'_> {
    /// Checks the remaining limits of promotions once more.
    fn look_at_limits(&mut self, ctx: &Context<'_>) {
        if let Some(event) = limits::known(&self.cart, self.book, ctx) {
            evolve_cart(self.cart.to_mut(), &event);
            self.events.push(event);
        }
    }
}

/// The cart when payment begins: with the newest prices if they are better for the customer.
pub(crate) fn as_paying_begins<'a>(cart: &'a Cart, ctx: &Context<'a>) -> Quoted<'a> {
    let mut quoted = Quoted {
        cart: Cow::Borrowed(cart),
        book: ctx.book,
        events: Vec::new(),
    };
    quoted.look_at_limits(ctx);
    let newer = of_context(&quoted.cart, ctx);
    let newer = newer.map(|newer| (pinned_total(&quoted.cart, ctx), newer));
    if let Some((before, newer)) = newer.filter(|(before, newer)| newer.due < *before) {
        quoted.events.push(newer.event(before));
        quoted.book = newer.book;
        quoted.cart = Cow::Owned(newer.cart);
        quoted.look_at_limits(ctx);
    }
    quoted
}

/// The moment whose promotions a sale keeps when payment begins, if others are valid by now.
pub(crate) fn kept_as_of(cart: &Cart, book: &CompiledBook, ctx: &Context<'_>) -> Option<LocalTime> {
    let currency = ctx.reference.settings().currency;
    let differs = others_hold(cart, book, ctx.now, currency);
    differs.then(|| cart.promotions_at(ctx.now))
}

/// Whether other promotions of the same book would apply by now.
fn others_hold(cart: &Cart, book: &CompiledBook, now: LocalTime, currency: Currency) -> bool {
    let then = cart.promotions_at(now);
    book.may_change_between(then.into(), now.into()) && {
        let (basket, shopper) = (basket_of(cart, currency), shopper_of(cart));
        changes_between(book, (&basket, &shopper), (then.into(), now.into()))
    }
}

/// Applies the newest prices to the open sale, whatever it then costs.
pub(crate) fn requote(register: &Register, ctx: &Context<'_>) -> Decision {
    let cart = selling(register)?;
    let newer = of_context(cart, ctx).ok_or(Refusal::NoNewerPrices)?;
    Ok(vec![newer.event(pinned_total(cart, ctx))])
}

/// Applies the newest prices to a sale that cost `before`; `None` if there are none.
pub(crate) fn costs_now(cart: &Cart, before: Money, ctx: &Context<'_>) -> Option<Event> {
    Some(of_context(cart, ctx)?.event(before))
}

fn of_context<'a>(cart: &Cart, ctx: &Context<'a>) -> Option<Anew<'a>> {
    anew(cart, ctx.reference, ctx.newest, ctx.now)
}

/// The price of a sale with its pinned book.
fn pinned_total(cart: &Cart, ctx: &Context<'_>) -> Money {
    let currency = ctx.reference.settings().currency;
    price(cart, ctx.book, ctx.now, currency).total
}

/// The price of an open sale with the newest prices and promotions; `None` if it already has them.
pub fn newest_total(
    cart: &Cart,
    reference: &dyn Reference,
    newest: &CompiledBook,
    now: LocalTime,
) -> Option<Money> {
    anew(cart, reference, newest, now).map(|newer| newer.due)
}

/// A sale with the newest prices and promotions.
struct Anew<'a> {
    cart: Cart,
    book: &'a CompiledBook,
    prices: BTreeMap<u32, Money>,
    due: Money,
}

impl Anew<'_> {
    fn event(&self, before: Money) -> Event {
        Event::Requoted {
            cart: self.cart.id,
            book: self.cart.book,
            prices: self.prices.clone(),
            before,
            due: self.due,
            as_of: self.cart.terms.as_of,
        }
    }
}

fn anew<'a>(
    cart: &Cart,
    reference: &dyn Reference,
    book: &'a CompiledBook,
    now: LocalTime,
) -> Option<Anew<'a>> {
    let (newest, currency) = (reference.version(), reference.settings().currency);
    if newest <= cart.book && !others_hold(cart, book, now, currency) {
        return None;
    }
    let lines = cart.live_lines();
    let prices = lines.filter_map(|line| Some((line.number, newer_price(line, cart, reference)?)));
    let prices: BTreeMap<u32, Money> = prices.collect();
    let mut newer = cart.clone();
    newer.quote_anew(newest, &prices);
    newer.terms.as_of = Some(now);
    let due = price(&newer, book, now, currency).total;
    Some(Anew {
        cart: newer,
        book,
        prices,
        due,
    })
}

/// The newest price of a line with its item's regular price, if it changed.
fn newer_price(line: &Line, cart: &Cart, reference: &dyn Reference) -> Option<Money> {
    let detail = &line.detail;
    if line.price_override.is_some() || detail.returned.is_some() || line.is_money() {
        return None;
    }
    let item = reference.item(&line.item)?;
    let is_items = !item.selling.open_price
        && line.quantity.unit() == item.sold_by
        && line.unit_price == item.price_at(cart.book);
    let changed = is_items && item.price != line.unit_price;
    let bounded = bounded_cost(line.quantity, item.price, line.deposit).is_ok();
    (changed && bounded).then_some(item.price)
}
