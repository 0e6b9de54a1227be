//! Going on with the open sale of another lane, which has died or cannot be used.
//!
//! The sale is rebuilt from that lane's journal and resumed like a suspended one. A request to a card terminal that
//! was under way comes along, and its terminal is asked for the outcome before anything else can happen. The old
//! lane gives the sale up as soon as it learns of this, and reverses what it charged to a card before it knew.

use catalog::Permission;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::decide::Decision;
use crate::people::Who;
use crate::{
    CardAnswer, CardAsk, CardPaid, CardWork, Cart, CartId, Context, Event, LaneId, Refusal,
    Register, drawer,
};

/// Stands for the employee in what a rule does without anybody's command.
pub const BY_RULE: &str = "rule";

/// The open sale of a lane, as another lane knows it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct OpenSale {
    pub from: TakenFrom,
    pub cart: Cart,
    /// The request to the card terminal that it waits for.
    pub card: Option<CardAsk>,
}

/// The lane from which a sale was taken over.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct TakenFrom {
    pub lane: LaneId,
    pub number: u32,
    /// How many of the sale's events were known.
    pub steps: u64,
    /// Whether a request to the card terminal was under way.
    pub has_card: bool,
}

/// Where a request to a card terminal was first made.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct InheritedAsk {
    /// The number by which the terminal knows it.
    pub number: u64,
    /// See [`Cart::handover`].
    pub handover: String,
}

/// A card payment that a lane took for a sale that another lane had taken over without it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct StrayCharge {
    pub cart: CartId,
    pub card: CardPaid,
}

impl CartId {
    /// The name of the take-over that follows this many earlier ones.
    pub fn handover(self, turn: u32) -> String {
        format!("{self}/{turn}")
    }
}

impl Cart {
    /// The name of its next take-over, which can happen only once.
    pub fn handover(&self) -> String {
        self.id.handover(self.turn)
    }
}

pub(crate) fn take_over(
    register: &Register,
    who: &Who<'_>,
    (lane, wanted): (u32, Option<CartId>),
    ctx: &Context<'_>,
) -> Decision {
    if register.cart.is_some() {
        return Err(Refusal::SaleOpen);
    }
    who.may(Permission::TakeOver, ctx)?;
    // No right is asked for before the newest entries are here.
    let is_current = ctx.needs_journal(lane);
    let open = ctx
        .queries
        .open_sale(lane)
        .filter(|open| is_current && wanted.is_none_or(|id| id == open.cart.id));
    let OpenSale {
        from,
        mut cart,
        card,
    } = open.ok_or(Refusal::NoSaleThere { lane })?;
    let handover = cart.handover();
    cart.turn += 1;
    // A card that was only read is never charged without a receipt. The customer shows it again.
    cart.tenders.retain(|tender| !tender.is_charged_later());
    cart.day = drawer::day(register, ctx);
    if planted::is("take-over-drops-tenders") {
        cart.tenders.clear();
    }
    let mut events = vec![Event::Resumed {
        slip: handover.clone(),
        open: Box::new(cart),
        from: Some(from),
        by: who.id(),
        at: ctx.now,
    }];
    if let Some(ask) = card.filter(|_| !planted::is("take-over-forgets-the-card")) {
        let number = ask
            .inherited
            .as_ref()
            .map_or(ask.number, |first| first.number);
        let ask = Box::new(CardAsk {
            number: register.cards.asked + 1,
            inherited: Some(InheritedAsk { number, handover }),
            ..ask
        });
        events.push(Event::CardAsked { ask: ask.clone() });
        if ctx.terminal.is_none() {
            let reason = Refusal::NoTerminal.words(ctx.reference.settings().language);
            events.push(Event::CardAnswered {
                ask,
                answer: CardAnswer::Doubtful { reason },
                late: false,
                at: ctx.now,
            });
        }
    }
    Ok(events)
}

/// The number of the lane that has taken this register's sale over.
pub(crate) fn taken_by(register: &Register, ctx: &Context<'_>) -> Option<u32> {
    ctx.queries
        .taken_over_by(register.cart.as_ref()?)
        .filter(|_| !planted::is("old-lane-not-fenced"))
}

/// Gives up a sale that another lane has taken over, once the card terminal has answered.
pub fn surrender(register: &Register, ctx: &Context<'_>) -> Vec<Event> {
    let taken = register
        .cart
        .as_ref()
        .zip(taken_by(register, ctx))
        .filter(|_| register.cards.open.is_none());
    Vec::from_iter(taken.map(|(cart, to)| Event::Surrendered {
        open: Box::new(cart.clone()),
        to,
        at: ctx.now,
    }))
}

/// Asks the terminal that made a stray charge to reverse it. No sale waits for the answer.
pub fn reverse_stray(register: &Register, stray: &StrayCharge, ctx: &Context<'_>) -> Decision {
    ctx.terminal.ok_or(Refusal::NoTerminal)?;
    let StrayCharge { cart, card } = stray.clone();
    let ask = Box::new(CardAsk {
        number: register.cards.asked + 1,
        cart,
        terminal: card.terminal,
        route: card.route,
        inherited: None,
        work: CardWork::Reverse {
            amount: card.approval.amount,
            original: card.approval.transaction,
            tender: None,
            of: None,
        },
        by: BY_RULE.into(),
        at: ctx.now,
    });
    Ok(vec![Event::CardAsked { ask }])
}
