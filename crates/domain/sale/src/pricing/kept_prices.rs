//! New items in a resumed sale.
//!
//! A suspended sale, a quote or an order keeps its prices, but only for the items that it already has. When an
//! item is added, the whole sale switches to the current prices and promotions, and the original lines get a
//! discount that makes up for any increase. The promotion engine therefore still sees one basket, so no coupon
//! or limit can count twice. Changing an original line removes the discount, because the earlier price may have
//! depended on that line.

use std::collections::BTreeMap;

use model::{
    Cart, CartEvent, CartPhase, Event, KeptPrices, LineTotal, PromotionTotal, Register, Totals,
};
use money::{Money, apportion};

use crate::operations::day;
use crate::pricing::{reprice, shelf};
use crate::{Context, price_cart};

/// Whether `event` sells more than the cart already contains.
fn adds_items(cart: &Cart, event: &Event) -> bool {
    match event {
        Event::Cart(CartEvent::LineAdded { line, .. }) => line.detail.returned.is_none(),
        Event::Cart(CartEvent::QuantityChanged { line, quantity, .. }) => cart
            .line(*line)
            .is_some_and(|line| quantity.milli() > line.quantity.milli()),
        _ => false,
    }
}

/// Returns the event that switches the open sale to current prices, if `events` add items to a sale that was
/// suspended or left open, and prices may have changed since.
pub(crate) fn update_for_new_items(
    register: &Register,
    events: &[Event],
    ctx: &Context<'_>,
) -> Option<Event> {
    let cart = register.cart.as_ref()?;
    let was_interrupted = cart.ticket_secret.is_some() || day::is_stale(cart, ctx.now);
    if !was_interrupted
        || cart.phase != CartPhase::Selling
        || !events.iter().any(|event| adds_items(cart, event))
    {
        return None;
    }

    let then = cart.promotion_time(ctx.now).into();
    if ctx.reference.version() <= cart.book
        && !ctx.book.may_change_between(then, ctx.now.into())
        && !shelf::may_have_ended(cart, ctx.now)
    {
        return None;
    }

    let before = ctx.price(cart);
    let (mut newer, changes) =
        reprice::with_latest_prices(cart, ctx.reference, ctx.latest_book, ctx.now);
    let price = |cart: &Cart| price_cart(cart, ctx.latest_book, ctx.now, ctx.currency());

    let kept = Box::new(KeptPrices {
        name: i18n::register::EARLIER_PRICE
            .localize(ctx.locale())
            .to_owned(),
        included: (
            cart.terms.coupons.len() as u32,
            cart.terms.discounts.len() as u32,
        ),
        lines: increases(&before, &price(&newer)),
    });
    newer.terms.kept_prices = Some(kept.clone());

    Some(Event::Cart(CartEvent::Repriced {
        cart: cart.id,
        book: newer.book,
        prices: changes.prices,
        items: changes.items,
        shelves: changes.shelves,
        before: before.total,
        due: price(&newer).total,
        as_of: Some(ctx.now),
        kept: Some(kept),
    }))
}

/// Divides the increase from `before` to `after` among the lines that became more expensive. The result is
/// empty if the sale as a whole did not.
fn increases(before: &Totals, after: &Totals) -> BTreeMap<u32, (i64, i64)> {
    let pairs = before.lines.iter().zip(&after.lines);
    let changes = Vec::from_iter(pairs.map(|(old, new)| (new.net() - old.net()).minor()));
    let increase: i64 = changes.iter().sum();
    if increase <= 0 {
        return BTreeMap::new();
    }

    let weights = Vec::from_iter(changes.iter().map(|change| *change.max(&0)));
    let shares = apportion(
        Money::from_minor(increase, after.total.currency()),
        &weights,
    );

    debug_assert!(
        shares.iter().map(|share| share.minor()).sum::<i64>() == increase,
        "the discounts make up for the whole increase"
    );

    let lines = after.lines.iter().zip(shares);
    let kept =
        lines.map(|(total, share)| (total.line, (share.minor(), (total.net() - share).minor())));
    kept.collect()
}

/// Removes the kept prices if `event` changes something that they may have depended on.
pub(crate) fn evolve(cart: &mut Cart, event: &CartEvent) {
    if let (CartEvent::LinesMerged { lines, into, .. }, Some(kept)) =
        (event, &mut cart.terms.kept_prices)
    {
        for line in lines {
            if let Some((most, price)) = kept.lines.remove(line) {
                let sum = kept.lines.entry(*into).or_default();
                *sum = (sum.0.saturating_add(most), sum.1.saturating_add(price));
            }
        }
    }

    cart.terms.kept_prices.take_if(|kept| match event {
        CartEvent::LineVoided { line, .. }
        | CartEvent::QuantityChanged { line, .. }
        | CartEvent::PriceOverridden { line, .. } => kept.lines.contains_key(line),
        CartEvent::CouponRemoved { number, .. } => *number <= kept.included.0,
        CartEvent::DiscountVoided { number, .. } => *number <= kept.included.1,
        CartEvent::CustomerUnset { .. } => true,
        _ => false,
    });
}

/// Takes the cart's kept prices off these lines, whose tax is not computed yet. Returns the sum of the discounts.
pub(crate) fn apply<'a>(
    cart: &Cart,
    lines: impl Iterator<Item = &'a mut LineTotal>,
) -> Option<PromotionTotal> {
    let kept = cart.terms.kept_prices.as_ref()?;
    let discount = |amount, times| PromotionTotal {
        promotion: KeptPrices::PROMOTION_ID.to_owned(),
        name: kept.name.clone(),
        amount,
        times,
        funded_by: None,
        shared: true,
    };

    let discounted = lines.filter_map(|total| {
        // A current promotion may have lowered the price already, and the two do not add up.
        let (most, price) = *kept.lines.get(&total.line)?;
        let minor = most.min(total.net().minor() - price.max(0));
        if minor <= 0 {
            return None;
        }

        let amount = Money::from_minor(minor, total.extended.currency());
        total.discount += amount;
        debug_assert!(
            !total.net().is_negative(),
            "a discount never exceeds the price"
        );
        total.promotions.push(discount(amount, 0));
        // The discount applies to the line as a whole, so its units no longer have prices of their own.
        total.units.clear();
        Some(amount)
    });

    let sum = discounted.reduce(|sum, amount| sum + amount)?;
    Some(discount(sum, 1))
}
