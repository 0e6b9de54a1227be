//! Price changes during an open sale.
//!
//! A sale keeps the prices and promotions that were valid when it was opened, even if a promotion ends in the
//! meantime. When payment begins, the sale is repriced automatically if that lowers the total. Otherwise the
//! cashier decides. Repricing does not affect coupons, manual discounts, refunds, or prices that were typed,
//! overridden or printed on a label.

use std::borrow::Cow;
use std::collections::BTreeMap;

use catalog::{ItemId, Reference};
use model::{Cart, CartEvent, CartPhase, Event, Line, LocalTime, Refusal, ShelfTerms};
use money::{Currency, Money, UnitPrice};
use promotions::{CompiledBook, changes_between};

use crate::cart::open::editable_cart;
use crate::input::check_line_cost;
use crate::pricing::limits;
use crate::pricing::price::{build_basket, build_shopper};
use crate::pricing::shelf::{self, PriceBasis};
use crate::register::evolve_cart;
use crate::{Context, Decider, Decision, price_cart};

/// A cart and its promotions when payment begins.
pub(crate) struct PreparedCart<'a> {
    pub cart: Cow<'a, Cart>,
    pub book: &'a CompiledBook,
    /// The limit updates and repricing events that produced this cart.
    pub events: Vec<Event>,
}

impl PreparedCart<'_> {
    /// Rechecks the remaining promotion limits.
    fn refresh_limits(&mut self, ctx: &Context<'_>) {
        if let Some(event) = limits::limits_update(&self.cart, self.book, ctx) {
            evolve_cart(self.cart.to_mut(), &event);
            self.events.push(Event::Cart(event));
        }
    }
}

/// Prepares a cart for payment, applying the latest prices if they are better for the customer.
pub(crate) fn prepare_for_payment<'a>(cart: &'a Cart, ctx: &Context<'a>) -> PreparedCart<'a> {
    debug_assert!(
        cart.phase == CartPhase::Selling,
        "the amount due is fixed once payment has begun"
    );

    let mut prepared = PreparedCart {
        cart: Cow::Borrowed(cart),
        book: ctx.book,
        events: Vec::new(),
    };
    prepared.refresh_limits(ctx);

    if let Some(newer) = repriced_in_context(&prepared.cart, ctx)
        && let before = ctx.price(&prepared.cart).total
        && newer.due < before
    {
        prepared.events.push(newer.event(before));
        prepared.book = ctx.latest_book;
        prepared.cart = Cow::Owned(newer.cart);
        prepared.refresh_limits(ctx);
    }
    prepared
}

/// Returns the time at which the sale's promotions are evaluated, or `None` if using the current time would
/// give the same result.
pub(crate) fn pinned_promotion_time(
    cart: &Cart,
    book: &CompiledBook,
    ctx: &Context<'_>,
) -> Option<LocalTime> {
    let currency = ctx.currency();
    let differs = promotions_changed(cart, book, ctx.now, currency);
    differs.then(|| cart.promotion_time(ctx.now))
}

/// Whether a different set of promotions from the same book would apply now.
fn promotions_changed(
    cart: &Cart,
    book: &CompiledBook,
    now: LocalTime,
    currency: Currency,
) -> bool {
    let then = cart.promotion_time(now);
    book.may_change_between(then.into(), now.into()) && {
        let basket = build_basket(cart, currency);
        let shopper = build_shopper(cart);
        changes_between(book, (&basket, &shopper), (then.into(), now.into()))
    }
}

impl Decider<'_> {
    /// Applies the latest prices to the open sale, even if the total goes up.
    pub fn reprice(&self) -> Decision {
        let cart = editable_cart(self.register)?;
        let newer = repriced_in_context(cart, self.ctx).ok_or(Refusal::NoNewerPrices)?;
        Ok(vec![newer.event(self.price(cart).total)])
    }
}

/// Returns the event that reprices a sale whose total was `before`, or `None` if there are no newer prices.
pub(crate) fn reprice_event(cart: &Cart, before: Money, ctx: &Context<'_>) -> Option<Event> {
    Some(repriced_in_context(cart, ctx)?.event(before))
}

fn repriced_in_context(cart: &Cart, ctx: &Context<'_>) -> Option<RepricedCart> {
    repriced(cart, ctx.reference, ctx.latest_book, ctx.now)
}

/// Returns an open sale's total with the latest prices and promotions, or `None` if it already uses them.
pub fn repriced_total(
    cart: &Cart,
    reference: &dyn Reference,
    newest: &CompiledBook,
    now: LocalTime,
) -> Option<Money> {
    repriced(cart, reference, newest, now).map(|newer| newer.due)
}

/// A sale with the latest prices and promotions applied.
struct RepricedCart {
    cart: Cart,
    changes: LineChanges,
    due: Money,
}

impl RepricedCart {
    fn event(&self, before: Money) -> Event {
        Event::Cart(CartEvent::Repriced {
            cart: self.cart.id,
            book: self.cart.book,
            prices: self.changes.prices.clone(),
            items: self.changes.items.clone(),
            shelves: self.changes.shelves.clone(),
            before,
            due: self.due,
            as_of: self.cart.terms.as_of,
            kept: None,
        })
    }
}

fn repriced(
    cart: &Cart,
    reference: &dyn Reference,
    book: &CompiledBook,
    now: LocalTime,
) -> Option<RepricedCart> {
    let newest = reference.version();
    let currency = reference.settings().currency;
    if newest <= cart.book
        && !promotions_changed(cart, book, now, currency)
        && !shelf::may_have_ended(cart, now)
    {
        return None;
    }

    let (newer, changes) = with_latest_prices(cart, reference, book, now);
    let due = price_cart(&newer, book, now, currency).total;
    Some(RepricedCart {
        cart: newer,
        changes,
        due,
    })
}

/// The differences that a newer price book makes, by line.
#[derive(Default)]
pub(crate) struct LineChanges {
    pub prices: BTreeMap<u32, UnitPrice>,
    /// The items that the lines' have been merged into. The newer book's promotions name only those.
    pub items: BTreeMap<u32, ItemId>,
    pub shelves: BTreeMap<u32, Option<Box<ShelfTerms>>>,
}

/// Returns the cart with the latest price book and the promotions of `now`, and the changes to its lines.
pub(crate) fn with_latest_prices(
    cart: &Cart,
    reference: &dyn Reference,
    book: &CompiledBook,
    now: LocalTime,
) -> (Cart, LineChanges) {
    let basis = PriceBasis {
        reference,
        version: reference.version(),
        book,
        lane: cart.terms.place.lane,
        at: now,
    };

    let mut changes = LineChanges::default();
    for line in cart.live_lines() {
        if let Some((price, terms)) = latest_price(line, cart, &basis) {
            if price != line.exact_price() {
                changes.prices.insert(line.number, price);
            }
            if terms != line.detail.shelf {
                changes.shelves.insert(line.number, terms);
            }
        }

        let current = reference.current_id(&line.item);
        if current != line.item && line.detail.returned.is_none() {
            changes.items.insert(line.number, current);
        }
    }

    let mut newer = cart.clone();
    newer.reprice(
        reference.version(),
        &changes.prices,
        &changes.items,
        &changes.shelves,
    );
    newer.terms.as_of = Some(now);
    (newer, changes)
}

/// Returns the item's latest price and the terms of its label, if the line uses the item's regular price.
fn latest_price(
    line: &Line,
    cart: &Cart,
    basis: &PriceBasis<'_>,
) -> Option<(UnitPrice, Option<Box<ShelfTerms>>)> {
    let reference = basis.reference;
    let detail = &line.detail;
    if line.price_override.is_some() || detail.returned.is_some() || line.is_non_merchandise() {
        return None;
    }

    let item = reference.item(&line.item)?;
    let has_regular_price = !item.selling.open_price
        && line.quantity.unit() == item.sold_by
        && (detail.shelf.is_some()
            || line.exact_price() == reference.charged_price_at(&item, cart.book));

    let item = reference
        .current_item(&item.id)
        .filter(|it| it.sold_by == item.sold_by && !it.selling.open_price)?;
    let (price, terms) = shelf::unit_price(&item, basis);
    let bounded = check_line_cost(line.quantity, price.ceiling, line.deposit).is_ok();
    (has_regular_price && bounded).then_some((price, terms))
}
