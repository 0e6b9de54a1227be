//! Taking over the open sale of a lane that has crashed or is unusable.
//!
//! The sale is rebuilt from that lane's journal and resumed like a suspended sale. If a card request was in
//! flight, the new lane inherits it and queries the terminal for the outcome before doing anything else. The
//! old lane gives up the sale as soon as it learns of the takeover, and reverses any card charges it made in
//! the meantime.

use catalog::Permission;
use model::{
    CardEvent, CardOperation, CardRequest, CardResponse, CartId, Event, InheritedCardRequest,
    ItemCommand, ObsoleteTicket, OpenSale, Refusal, Register, SYSTEM_EMPLOYEE_ID, SaleEvent,
    StrayCharge,
};

use crate::input::invalid_sale;
use crate::operations::day::today;
use crate::{Context, Decider, Decision, Result};

impl Decider<'_> {
    pub fn take_over(&self, lane: u32, wanted: Option<CartId>) -> Decision {
        self.register.require_no_sale()?;
        self.require(Permission::TakeOver)?;

        // Fetch the lane's latest entries before requesting a reservation.
        let is_current = self.request_journal(lane);
        let open = self
            .live
            .open_sale(lane)
            .filter(|open| is_current && wanted.is_none_or(|id| id == open.cart.id));
        let open = open.ok_or(Refusal::NoSaleAtLane { lane })?;
        open.validate(self.currency()).map_err(invalid_sale)?;

        let OpenSale {
            from,
            mut cart,
            card,
        } = open;
        let takeover_id = cart.takeover_id();
        cart.takeovers = cart.takeovers.saturating_add(1);
        cart.day = self.today();
        if failpoints::is("takeover-drops-tenders") {
            cart.tenders.clear();
        }
        cart.deposit_drawers.resize(cart.tenders.len(), None);

        let mut events = vec![Event::Sale(SaleEvent::Resumed {
            ticket: takeover_id.clone(),
            open: Box::new(cart),
            from: Some(from),
            by: self.operator.id(),
            at: self.now,
        })];
        if let Some(request) = card
            && !failpoints::is("takeover-forgets-the-card")
        {
            let number = request
                .inherited
                .as_ref()
                .map_or(request.number, |first| first.number);
            let request = Box::new(CardRequest {
                number: self.register.cards.last_number + 1,
                inherited: Some(InheritedCardRequest {
                    number,
                    takeover_id,
                }),
                ..request
            });
            events.push(Event::Card(CardEvent::CardRequested {
                request: request.clone(),
            }));
            if self.terminal.is_none() {
                let reason = Refusal::NoTerminal.words(self.settings().language);
                events.push(Event::Card(CardEvent::CardResponded {
                    request,
                    response: CardResponse::Unknown { reason },
                    late: false,
                    at: self.now,
                }));
            }
        }

        Ok(events)
    }
}

/// Returns the number of the lane that has taken over this register's sale.
pub(crate) fn taken_over_by(register: &Register, ctx: &Context<'_>) -> Option<u32> {
    let lane = ctx.queries.taken_over_by(register.cart.as_ref()?);
    failpoints::instead("old-lane-not-fenced", None, lane)
}

/// Refuses a scan that was made for a sale that this lane has given up since.
pub(crate) fn check_not_surrendered(register: &Register, command: &ItemCommand) -> Result {
    let (ItemCommand::Scan { cart, .. } | ItemCommand::Sell { cart, .. }) = command else {
        return Ok(());
    };
    match register.surrendered {
        Some((gone, lane)) if Some(gone) == *cart => Err(Refusal::TakenOver { lane }),
        _ => Ok(()),
    }
}

/// Gives up a sale that another lane has taken over. Does nothing while a card request is in flight.
pub fn surrender_sale(register: &Register, ctx: &Context<'_>) -> Vec<Event> {
    if register.cards.in_flight.is_some() {
        return Vec::new();
    }

    let taken = register.cart.as_ref().zip(taken_over_by(register, ctx));
    Vec::from_iter(taken.map(|(cart, to)| {
        Event::Sale(SaleEvent::Surrendered {
            open: Box::new(cart.clone()),
            to,
            lines_taken: ctx
                .queries
                .lines_taken_over(cart)
                .unwrap_or(cart.lines.len()),
            at: ctx.now,
        })
    }))
}

/// Recalls a copy of a sale and gives it up, which takes its payments out of the books and releases its reservations.
///
/// This is refused while a sale is open, and can be retried later.
pub fn surrender_ticket(
    register: &Register,
    obsolete: &ObsoleteTicket,
    ctx: &Context<'_>,
) -> Decision {
    if register.cart.is_some() || register.training.is_some() {
        return Err(Refusal::SaleOpen);
    }

    // Someone may have recalled it since.
    let Some(mut open) = ctx.queries.suspended_sale(&obsolete.ticket) else {
        return Ok(Vec::new());
    };
    open.document = None;
    open.day = today(register, ctx);

    let open = Box::new(open);
    Ok(vec![
        Event::Sale(SaleEvent::Resumed {
            ticket: obsolete.ticket.clone(),
            open: open.clone(),
            from: None,
            by: SYSTEM_EMPLOYEE_ID.into(),
            at: ctx.now,
        }),
        Event::Sale(SaleEvent::Surrendered {
            open,
            to: obsolete.to,
            lines_taken: obsolete.lines_taken,
            at: ctx.now,
        }),
    ])
}

/// Asks the terminal to reverse a charge that was made after another lane took over the sale. No sale waits
/// for the response.
pub fn reverse_stray_charge(
    register: &Register,
    stray: &StrayCharge,
    ctx: &Context<'_>,
) -> Decision {
    if ctx.terminal.is_none() {
        return Err(Refusal::NoTerminal);
    }

    let StrayCharge { cart, card } = stray.clone();
    let number = register.cards.last_number + 1;
    let request = Box::new(CardRequest {
        number,
        reference: crate::payment::card::merchant_reference(cart, number, ctx),
        cart,
        terminal: card.terminal,
        route: card.route,
        inherited: None,
        intent: None,
        operation: CardOperation::Reverse {
            amount: card.approval.amount,
            original: card.approval.transaction,
            tender: None,
            source: None,
        },
        by: SYSTEM_EMPLOYEE_ID.into(),
        at: ctx.now,
    });
    Ok(vec![Event::Card(CardEvent::CardRequested { request })])
}
