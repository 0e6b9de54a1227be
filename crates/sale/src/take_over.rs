//! Taking over the open sale of a lane that has crashed or is unusable.
//!
//! The sale is rebuilt from that lane's journal and resumed like a suspended sale. If a card request was in
//! flight, the new lane inherits it and queries the terminal for the outcome before doing anything else. The
//! old lane gives up the sale as soon as it learns of the takeover, and reverses any card charges it made in
//! the meantime.

use catalog::Permission;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::decide::Decision;
use crate::people::Operator;
use crate::{
    CardOperation, CardPayment, CardRequest, CardResponse, Cart, CartId, Context, Event, LaneId,
    Refusal, Register, drawer,
};

/// The employee id recorded for actions that the system takes automatically.
pub const SYSTEM_EMPLOYEE: &str = "rule";

/// A lane's open sale, as seen from another lane.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct OpenSale {
    pub from: TakeoverSource,
    pub cart: Cart,
    /// The card request that the sale is waiting for.
    pub card: Option<CardRequest>,
}

/// The lane from which a sale was taken over.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct TakeoverSource {
    pub lane: LaneId,
    pub number: u32,
    /// The number of the sale's events that were known at the takeover.
    pub steps: u64,
    /// Whether a card request was in flight.
    pub has_card: bool,
}

/// The origin of a card request that was inherited in a takeover.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct InheritedCardRequest {
    /// The original request number, which the terminal knows.
    pub number: u64,
    /// See [`Cart::takeover_id`].
    pub takeover_id: String,
}

/// A card payment made at a lane for a sale that another lane had already taken over.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct StrayCharge {
    pub cart: CartId,
    pub card: CardPayment,
}

impl CartId {
    /// Returns the id of the takeover that follows `takeovers` earlier ones.
    pub fn takeover_id(self, takeovers: u32) -> String {
        format!("{self}/{takeovers}")
    }
}

impl Cart {
    /// Returns the id of this cart's next takeover. Each id can be used only once.
    pub fn takeover_id(&self) -> String {
        self.id.takeover_id(self.takeovers)
    }
}

pub(crate) fn take_over(
    register: &Register,
    operator: &Operator<'_>,
    (lane, wanted): (u32, Option<CartId>),
    ctx: &Context<'_>,
) -> Decision {
    if register.cart.is_some() {
        return Err(Refusal::SaleOpen);
    }
    operator.require(Permission::TakeOver, ctx)?;
    // Fetch the lane's latest entries before requesting a reservation.
    let is_current = ctx.needs_journal(lane);
    let open = ctx
        .queries
        .open_sale(lane)
        .filter(|open| is_current && wanted.is_none_or(|id| id == open.cart.id));
    let OpenSale {
        from,
        mut cart,
        card,
    } = open.ok_or(Refusal::NoSaleAtLane { lane })?;
    let takeover_id = cart.takeover_id();
    cart.takeovers += 1;
    // An offline card payment is never charged without a receipt, so drop it. The customer presents the card
    // again.
    cart.tenders.retain(|tender| !tender.is_charged_later());
    cart.day = drawer::day(register, ctx);
    if failpoints::is("takeover-drops-tenders") {
        cart.tenders.clear();
    }
    let mut events = vec![Event::Resumed {
        ticket: takeover_id.clone(),
        open: Box::new(cart),
        from: Some(from),
        by: operator.id(),
        at: ctx.now,
    }];
    if let Some(request) = card.filter(|_| !failpoints::is("takeover-forgets-the-card")) {
        let number = request
            .inherited
            .as_ref()
            .map_or(request.number, |first| first.number);
        let request = Box::new(CardRequest {
            number: register.cards.last_number + 1,
            inherited: Some(InheritedCardRequest {
                number,
                takeover_id,
            }),
            ..request
        });
        events.push(Event::CardRequested {
            request: request.clone(),
        });
        if ctx.terminal.is_none() {
            let reason = Refusal::NoTerminal.words(ctx.reference.settings().language);
            events.push(Event::CardResponded {
                request,
                response: CardResponse::Unknown { reason },
                late: false,
                at: ctx.now,
            });
        }
    }
    Ok(events)
}

/// Returns the number of the lane that has taken over this register's sale.
pub(crate) fn taken_over_by(register: &Register, ctx: &Context<'_>) -> Option<u32> {
    ctx.queries
        .taken_over_by(register.cart.as_ref()?)
        .filter(|_| !failpoints::is("old-lane-not-fenced"))
}

/// Gives up a sale that another lane has taken over. Does nothing while a card request is in flight.
pub fn surrender(register: &Register, ctx: &Context<'_>) -> Vec<Event> {
    let taken = register
        .cart
        .as_ref()
        .zip(taken_over_by(register, ctx))
        .filter(|_| register.cards.in_flight.is_none());
    Vec::from_iter(taken.map(|(cart, to)| Event::Surrendered {
        open: Box::new(cart.clone()),
        to,
        at: ctx.now,
    }))
}

/// Asks the terminal that made a stray charge to reverse it. No sale waits for the response.
pub fn reverse_stray_charge(
    register: &Register,
    stray: &StrayCharge,
    ctx: &Context<'_>,
) -> Decision {
    ctx.terminal.ok_or(Refusal::NoTerminal)?;
    let StrayCharge { cart, card } = stray.clone();
    let request = Box::new(CardRequest {
        number: register.cards.last_number + 1,
        cart,
        terminal: card.terminal,
        route: card.route,
        inherited: None,
        operation: CardOperation::Reverse {
            amount: card.approval.amount,
            original: card.approval.transaction,
            tender: None,
            source: None,
        },
        by: SYSTEM_EMPLOYEE.into(),
        at: ctx.now,
    });
    Ok(vec![Event::CardRequested { request }])
}
