//! Free gifts that the register adds automatically for promotions with `add_gift`.
//!
//! A gift is added only by the command that earns it, so a gift that the cashier voids is not added again. A
//! gift is removed when it is no longer free, or when the cashier scans the same item.

use catalog::ItemId;
use model::{Cart, CartEvent, CartPhase, Event, Line, Register};
use promotions::{CompiledBook, PromotionId};

use crate::cart::items::{FoundItem, ScanDetails};
use crate::cart::scan;
use crate::pricing::limits;
use crate::register::cart_after;
use crate::{Context, evolve, price_cart};

/// Appends events that add the gifts earned by a command and remove the gifts that it forfeits.
pub(crate) fn append_gift_events(
    register: &Register,
    mut events: Vec<Event>,
    ctx: &Context<'_>,
) -> Vec<Event> {
    let book = limits::book_after(&events, ctx);
    let none = book.gifts().is_empty() && ctx.book.gifts().is_empty();
    if none || events.iter().any(limits::resumes_sale) {
        return events;
    }

    let before = cart_after(register, &[]);
    let mut after = cart_after(register, &events);
    let Some(cart) = after
        .cart
        .clone()
        .filter(|cart| cart.phase == CartPhase::Selling)
    else {
        return events;
    };

    for gift in cart.live_lines().filter(|line| line.detail.free_gift) {
        let scanned = sold_lines(&cart, &gift.item).count() > 1;
        if scanned || !is_free(after.clone(), gift.number, None, book, ctx) {
            let voided = Event::Cart(CartEvent::LineVoided {
                cart: cart.id,
                line: gift.number,
            });
            evolve(&mut after, &voided);
            events.push(voided);
        }
    }

    for gift in book.gifts() {
        let has = |register: &Register| {
            register
                .cart
                .iter()
                .any(|cart| sold_lines(cart, &gift.1).next().is_some())
        };
        if !has(&before)
            && !has(&after)
            && let Some(added) = earned_gift(&after, gift, book, ctx)
            && earned_gift(&before, gift, ctx.book, ctx).is_none()
        {
            evolve(&mut after, &added);
            events.push(added);
        }
    }

    events
}

fn sold_lines<'c>(cart: &'c Cart, item: &'c ItemId) -> impl Iterator<Item = &'c Line> {
    cart.live_lines()
        .filter(move |line| line.item == *item && line.detail.returned.is_none())
}

/// Returns the event that adds a gift, provided the gift would be free and needs no prompt or linked item.
fn earned_gift(
    register: &Register,
    (promotion, item): &(PromotionId, ItemId),
    book: &CompiledBook,
    ctx: &Context<'_>,
) -> Option<Event> {
    register
        .cart
        .as_ref()?
        .live_lines()
        .find(|line| line.detail.returned.is_none())?;

    let one = ScanDetails {
        quantity: Some("1"),
        ..ScanDetails::default()
    };
    let found = FoundItem::from_item(ctx.reference.item(item)?);
    let mut events =
        scan::add_item(register, found, &ctx.reference.item_code(item), &one, ctx).ok()?;
    let [Event::Cart(CartEvent::LineAdded { line, .. })] = events.as_mut_slice() else {
        return None;
    };

    line.detail.free_gift = true;
    let number = line.number;
    let mut with = register.clone();
    evolve(&mut with, &events[0]);
    if is_free(with, number, Some(promotion), book, ctx) {
        events.pop()
    } else {
        None
    }
}

/// Whether the promotion `by` makes at least one unit on a line free. If `by` is `None`, any promotion
/// counts.
fn is_free(
    mut register: Register,
    line: u32,
    by: Option<&PromotionId>,
    book: &CompiledBook,
    ctx: &Context<'_>,
) -> bool {
    if let Some(cart) = &register.cart
        && let Some(limits) = limits::limits_update(cart, book, ctx)
    {
        evolve(&mut register, &Event::Cart(limits));
    }

    let Some((cart, currency)) = register.cart.as_ref().zip(book.currency()) else {
        return false;
    };
    let mut lines = cart
        .live_lines()
        .zip(price_cart(cart, book, ctx.now, currency).lines);
    lines.any(|(own, total)| {
        let gave = |by: &PromotionId| total.promotions.iter().any(|off| off.promotion == by.0);
        own.number == line
            && total.discount
                >= own
                    .selling_price()
                    .for_quantity(money::Quantity::ONE, money::Rounding::HalfUp)
            && by.is_none_or(gave)
    })
}
