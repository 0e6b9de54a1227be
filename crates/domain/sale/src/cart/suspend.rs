//! Suspended sales, which any lane can resume.
//!
//! The suspend event contains the whole cart, so any lane that has the event can continue the sale. Resuming
//! requires a reservation, so only one lane can do it.
//!
//! A sale can also be saved as a quote or an order. A quote's prices are valid until a given day, and an
//! expired quote is repriced when it is resumed. An order reserves available stock until the customer picks
//! it up. Both are suspended and resumed like any other sale, and they keep any payments made so far.

use catalog::Permission;
use model::{
    BusinessDay, Cart, DocumentKind, Event, Refusal, Register, SaleEvent, SavedDocument,
    TICKET_PREFIX, split_ticket_barcode,
};

use crate::Context;
use crate::cart::open::refuse_if_paying;
use crate::context::Decision;
use crate::input::invalid_sale;
use crate::operations::day;
use crate::payment::{offline, unverified};
use crate::pricing::reprice;
use crate::returns::lookup::{check_secret, secret};
use crate::session::employees::Operator;

/// Returns the number of the lane's next suspend ticket.
fn ticket(register: &Register, ctx: &Context<'_>) -> String {
    format!(
        "{TICKET_PREFIX}{}-{}",
        ctx.lane_number,
        register.tickets + 1
    )
}

pub(crate) fn suspend(register: &Register, operator: &Operator<'_>, ctx: &Context<'_>) -> Decision {
    let cart = register.require_sale()?;
    operator.require(Permission::Suspend, ctx)?;
    offline::check_no_offline_cards(cart)?;
    unverified::check_suspend(cart, operator, ctx)?;
    Ok(suspend_events(register, operator, cart.clone(), ctx))
}

fn suspend_events(
    register: &Register,
    operator: &Operator<'_>,
    mut cart: Cart,
    ctx: &Context<'_>,
) -> Vec<Event> {
    debug_assert!(
        register.cards.in_flight.is_none(),
        "a sale is frozen while a card request is in flight"
    );

    let ticket_number = ticket(register, ctx);
    cart.ticket_secret = Some(secret(&format!("slip {ticket_number}"), ctx));
    vec![Event::Sale(SaleEvent::Suspended {
        ticket: ticket_number,
        open: Box::new(cart),
        by: operator.id(),
        at: ctx.now,
    })]
}

/// Saves the open sale as a quote or an order.
pub(crate) fn save_document(
    register: &Register,
    operator: &Operator<'_>,
    kind: DocumentKind,
    until: Option<&str>,
    ctx: &Context<'_>,
) -> Decision {
    let cart = register.require_sale()?;
    operator.require(Permission::Suspend, ctx)?;
    offline::check_no_offline_cards(cart)?;
    unverified::check_suspend(cart, operator, ctx)?;
    if cart.live_lines().next().is_none() {
        return Err(Refusal::NothingToPay);
    }
    match (kind, refuse_if_paying(cart)) {
        (DocumentKind::Quote, Some(refusal)) => return Err(refusal),
        (DocumentKind::Order, _) if cart.customer.is_none() => return Err(Refusal::CustomerNeeded),
        _ => {}
    }

    let until = until.map(|day| match day.parse::<BusinessDay>() {
        Ok(day) if day >= cart.day => Ok(day),
        _ => Err(Refusal::BadDay {
            day: day.to_owned(),
        }),
    });
    let until = until.transpose()?;

    let totals = ctx.price(cart);
    let mut saved = cart.clone();
    saved.document = Some(Box::new(SavedDocument {
        kind,
        until,
        due: totals.total,
        totals: Box::new(totals),
    }));
    Ok(suspend_events(register, operator, saved, ctx))
}

/// Resumes a sale from a scanned ticket. The barcode must include the ticket's secret as well as its number.
pub(crate) fn resume_scanned(
    register: &Register,
    operator: &Operator<'_>,
    code: &str,
    ctx: &Context<'_>,
) -> Decision {
    let events = resume(register, operator, code, ctx)?;
    let (_, secret) = split_ticket_barcode(code.trim());
    if secret.is_none() {
        return Err(Refusal::InvalidBarcode);
    }
    Ok(events)
}

pub(crate) fn resume(
    register: &Register,
    operator: &Operator<'_>,
    ticket: &str,
    ctx: &Context<'_>,
) -> Decision {
    register.require_no_sale()?;
    operator.require(Permission::Resume, ctx)?;

    let (ticket, secret) = split_ticket_barcode(ticket.trim());
    let open: Option<Cart> = ctx.queries.suspended_sale(ticket);
    let mut open = open.ok_or_else(|| Refusal::UnknownTicket {
        slip: ticket.chars().take(40).collect(),
    })?;
    if let Some(secret) = secret {
        check_secret(secret, open.ticket_secret.as_deref())?;
    }
    open.validate(ctx.currency()).map_err(invalid_sale)?;

    let document = open.document.take();
    update_taxes(&mut open, ctx);

    let today = day::today(register, ctx);
    let is_expired = |document: &SavedDocument| {
        let is_quote = document.kind == DocumentKind::Quote;
        is_quote && document.until.as_ref().is_some_and(|until| *until < today)
    };
    let repriced = document.filter(|document| is_expired(document));
    let repriced = repriced.and_then(|document| reprice::reprice_event(&open, document.due, ctx));

    // Book the sale on the day it is completed, because its original day may be closed.
    open.day = today;
    let mut events = vec![Event::Sale(SaleEvent::Resumed {
        ticket: ticket.to_owned(),
        open: Box::new(open),
        from: None,
        by: operator.id(),
        at: ctx.now,
    })];
    events.extend(repriced);
    Ok(events)
}

/// Applies the current tax rates, because tax is due at the time of the sale. A sale whose payment has begun
/// keeps its total.
fn update_taxes(cart: &mut Cart, ctx: &Context<'_>) {
    if refuse_if_paying(cart).is_some() {
        return;
    }

    let lines = cart.lines.iter_mut();
    for line in lines.filter(|line| line.detail.returned.is_none()) {
        let line = &mut **line;
        let of_parts = line.detail.kit_taxes.iter_mut().map(|part| &mut part.tax);
        for old in of_parts.chain([&mut line.tax]) {
            if let Some(new) = ctx
                .reference
                .tax(&old.id)
                .filter(|new| new.included == old.included)
            {
                *old = new.into();
            }
        }
    }
}
