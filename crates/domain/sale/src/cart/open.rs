//! Opens a cart and checks whether the open cart can be changed.

use model::{
    CART_LINES_MAX, Cart, CartEvent, CartId, CartPhase, CustomerSnapshot, EMPTY_SALE_REASON, Event,
    Line, PostVoid, Refusal, Register, SaleEvent, SaleSite, Terms, truncate_text,
};
use money::Money;

use crate::operations::day;
use crate::{Context, Decider, Decision, Result};

pub(crate) fn next_cart_id(register: &Register, ctx: &Context<'_>) -> CartId {
    CartId {
        lane: ctx.lane,
        number: register.carts + 1,
    }
}

/// Returns the number of the next line. Refuses if the open cart is full or its payment has begun.
pub(crate) fn next_line_number(register: &Register) -> Result<u32> {
    if register.cart.is_none() {
        return Ok(1);
    }

    number_new_lines(Some(editable_cart(register)?), 1)
}

/// Returns the number of the first of `count` new lines. Refuses if they do not fit in the cart.
pub(crate) fn number_new_lines(cart: Option<&Cart>, count: usize) -> Result<u32> {
    let lines = cart.map_or(0, |cart| cart.lines.len());
    if lines + count > CART_LINES_MAX {
        return Err(Refusal::CartFull { lines });
    }
    Ok(u32::try_from(lines + 1).expect("bounded by CART_LINES_MAX"))
}

/// Returns the event that opens a cart, either for a sale or for voiding a receipt.
pub(crate) fn open_cart(
    register: &Register,
    reference: Option<&str>,
    voids: Option<Box<PostVoid>>,
    ctx: &Context<'_>,
) -> Event {
    debug_assert!(register.cart.is_none(), "a register has one open cart");

    Event::Sale(SaleEvent::CartOpened {
        cart: next_cart_id(register, ctx),
        book: ctx.reference.version(),
        day: day::today(register, ctx),
        at: ctx.now,
        reference: reference.map(truncate_text),
        place: SaleSite::from_settings(&ctx.settings(), ctx.lane_number),
        voids,
    })
}

/// Returns the event that voids the open cart, if there is nothing in it.
pub(crate) fn void_empty_sale(register: &Register, ctx: &Context<'_>) -> Option<Event> {
    if register.has_sale() {
        return None;
    }

    Some(Event::Sale(SaleEvent::CartVoided {
        cart: register.cart.as_ref()?.id,
        reason: EMPTY_SALE_REASON.to_owned(),
        at: ctx.now,
    }))
}

impl Decider<'_> {
    /// Builds an event for the open cart, opening a cart first if necessary.
    pub fn with_cart(&self, event: impl FnOnce(CartId) -> Event) -> Decision {
        with_cart_events(self.register, self.ctx, |cart| vec![event(cart)])
    }
}

/// Adds lines to the open cart, or to a new one.
pub(crate) fn add_lines(register: &Register, lines: Vec<Line>, ctx: &Context<'_>) -> Decision {
    with_cart_events(register, ctx, |cart| {
        let added = |line| Event::Cart(CartEvent::LineAdded { cart, line });
        lines.into_iter().map(added).collect()
    })
}

/// Like [`Decider::with_cart`], but builds several events.
fn with_cart_events(
    register: &Register,
    ctx: &Context<'_>,
    events: impl FnOnce(CartId) -> Vec<Event>,
) -> Decision {
    match &register.cart {
        Some(_) => Ok(events(editable_cart(register)?.id)),
        None => {
            let opened = open_cart(register, None, None, ctx);
            let events = events(next_cart_id(register, ctx));
            Ok([opened].into_iter().chain(events).collect())
        }
    }
}

pub(crate) fn editable_cart(register: &Register) -> Result<&Cart> {
    let cart = register.require_sale()?;
    check_not_paying(cart)?;
    Ok(cart)
}

pub(crate) fn check_not_paying(cart: &Cart) -> Result {
    match cart.phase {
        CartPhase::Selling => Ok(()),
        CartPhase::Paying { due, .. } => Err(Refusal::Paying {
            paid: cart.amount_paid().unwrap_or(Money::zero(due.currency())),
            due,
        }),
    }
}

pub(crate) fn find_line(cart: &Cart, line: u32) -> Result<&Line> {
    cart.line(line).ok_or(Refusal::NoSuchLine { line })
}

/// Builds a temporary cart that contains only these lines. The customer is copied from the open sale.
pub(crate) fn scratch_cart(register: &Register, lines: Vec<Line>, ctx: &Context<'_>) -> Cart {
    let open = register.cart.as_ref();
    let customer_snapshot = open.map_or(CustomerSnapshot::default(), |cart| {
        cart.terms.customer_snapshot.clone()
    });
    let place = match open {
        Some(cart) => cart.terms.place.clone(),
        None => SaleSite::from_settings(&ctx.settings(), ctx.lane_number),
    };

    Cart {
        lines,
        customer: open.and_then(|cart| cart.customer.clone()),
        terms: Terms {
            place,
            customer_snapshot,
            ..Terms::default()
        },
        ..Cart::new(
            next_cart_id(register, ctx),
            open.map_or(ctx.reference.version(), |cart| cart.book),
            day::today(register, ctx),
            open.map_or(ctx.now, |cart| cart.promotion_time(ctx.now)),
        )
    }
}

/// Returns the line with this number. Refuses a return line, because the price of returned items cannot be
/// changed.
pub(crate) fn sold_line(cart: &Cart, line: u32) -> Result<&Line> {
    let found = find_line(cart, line)?;
    match found.detail.returned {
        Some(_) => Err(Refusal::ReturnLine),
        None => Ok(found),
    }
}
