//! Opens a cart and checks whether the open cart can be changed.

use model::{
    Cart, CartId, CartPhase, Event, Line, PostVoid, Refusal, Register, SaleEvent, SaleSite,
    truncate_text,
};
use money::Money;

use crate::Context;
use crate::context::Decision;
use crate::office::drawer;

/// Returns the event that opens a cart, either for a sale or for voiding a receipt.
pub(crate) fn open_cart(
    register: &Register,
    reference: Option<&str>,
    voids: Option<Box<PostVoid>>,
    ctx: &Context<'_>,
) -> Event {
    Event::Sale(SaleEvent::CartOpened {
        cart: CartId {
            lane: ctx.lane,
            number: register.carts + 1,
        },
        book: ctx.reference.version(),
        day: drawer::day(register, ctx),
        at: ctx.now,
        reference: reference.map(truncate_text),
        place: SaleSite::of(&ctx.reference.settings(), ctx.lane_number),
        voids,
    })
}

/// Builds an event for the open cart, opening a cart first if necessary.
pub(crate) fn with_cart(
    register: &Register,
    ctx: &Context<'_>,
    event: impl FnOnce(CartId) -> Event,
) -> Decision {
    with_cart_all(register, ctx, |cart| vec![event(cart)])
}

/// Like [`with_cart`], but builds several events.
pub(crate) fn with_cart_all(
    register: &Register,
    ctx: &Context<'_>,
    events: impl FnOnce(CartId) -> Vec<Event>,
) -> Decision {
    match &register.cart {
        Some(cart) => match refuse_if_paying(cart) {
            Some(refusal) => Err(refusal),
            None => Ok(events(cart.id)),
        },
        None => {
            let opened = open_cart(register, None, None, ctx);
            let events = events(CartId {
                lane: ctx.lane,
                number: register.carts + 1,
            });
            Ok([opened].into_iter().chain(events).collect())
        }
    }
}

pub(crate) fn editable_cart(register: &Register) -> Result<&Cart, Refusal> {
    let cart = register.cart.as_ref().ok_or(Refusal::NoSale)?;
    match refuse_if_paying(cart) {
        Some(refusal) => Err(refusal),
        None => Ok(cart),
    }
}

pub(crate) fn refuse_if_paying(cart: &Cart) -> Option<Refusal> {
    match cart.phase {
        CartPhase::Selling => None,
        CartPhase::Paying { due, .. } => Some(Refusal::Paying {
            paid: cart.paid().unwrap_or(Money::zero(due.currency())),
            due,
        }),
    }
}

pub(crate) fn find_line(cart: &Cart, line: u32) -> Result<&Line, Refusal> {
    cart.line(line).ok_or(Refusal::NoSuchLine { line })
}
