//! Card payments: requests to the card terminal, and its answers.
//!
//! A request has effects outside, so it is an event of its own ([`Event::CardAsked`]) that is durable before
//! the terminal gets it. The answer is another event ([`Event::CardAnswered`]), in one commit with the tender
//! and the receipt that follow from it. Every request has a number that is unique on its lane, so after a crash
//! or a lost answer the terminal is asked for the outcome of that number, never again for the money. While a
//! request is open, its sale is frozen: nothing completes, voids, suspends or changes it. If the terminal
//! cannot tell the outcome, a supervisor can leave it to a person ([`Event::CardLeft`]) and the sale continues
//! without it; a charge that is found later is reversed.
//!
//! If the sale was quoted for one brand of card, the charge of any other is reversed.
//!
//! If the terminal reads a card but cannot reach the acquirer, the store may take the risk: see `offline`.
//!
//! Card numbers are never stored, nor anything that looks like one.

use std::collections::BTreeMap;

use catalog::{EmployeeId, Permission, plain_brand};
use money::Money;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::decide::{Decision, bounded, parse_amount};
use crate::people::{Who, reasoned};
use crate::refunds::Way;
use crate::tender::{Paying, least, tendered_by};
use crate::terms::is_plain;
use crate::{
    CardStored, Cart, CartId, Cashier, Command, Context, Event, InheritedAsk, LocalTime, Reason,
    Refusal, Register, Tender, offline, take_over, terms, voids,
};

/// The most requests that were left to a person and are still followed up; older ones are only on the person's
/// list.
pub const CARDS_LEFT_MAX: usize = 100;

/// The most lines of a terminal's text, and characters of each: more than any slip has.
const SLIP_LINES_MAX: usize = 60;
const SLIP_CHARS_MAX: usize = 60;

/// A terminal's own name of a transaction.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct CardTransaction {
    pub id: String,
    /// As the terminal wrote it.
    pub time: String,
}

/// A card tender of a receipt.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema)]
pub struct CardSource {
    pub receipt: String,
    /// Its place among that receipt's tenders, from 1.
    pub tender: u32,
}

/// What a terminal is asked to do. All amounts are over zero.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum CardWork {
    /// Charge a card with `amount` and the tip.
    Pay {
        amount: Money,
        #[serde(default, skip_serializing_if = "Option::is_none")]
        tip: Option<Money>,
    },
    /// Refund the card of an earlier sale.
    Refund {
        amount: Money,
        /// The tip and surcharge to refund.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        tip: Option<Money>,
        of: CardSource,
        original: CardTransaction,
        /// The terminal that charged it, if it is another one.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        charged_at: Option<String>,
    },
    /// Reverse a whole charge.
    Reverse {
        amount: Money,
        original: CardTransaction,
        /// Its place among the tenders of the open sale, from 1; none for a charge that was found after it had
        /// been left to a person.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        tender: Option<u32>,
        /// The tender of a receipt that is voided.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        of: Option<CardSource>,
    },
}

impl CardWork {
    pub fn amount(&self) -> Money {
        match self {
            CardWork::Pay { amount, .. }
            | CardWork::Refund { amount, .. }
            | CardWork::Reverse { amount, .. } => *amount,
        }
    }
}

/// A request to the card terminal.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct CardAsk {
    /// The number of the request on this lane, from 1; never reused.
    pub number: u64,
    pub cart: CartId,
    /// The terminal's name.
    pub terminal: String,
    /// How other lanes reach that terminal.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub route: Option<String>,
    /// Set if another lane made the request; then the terminal is only asked for the outcome.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub inherited: Option<InheritedAsk>,
    pub work: CardWork,
    pub by: EmployeeId,
    pub at: LocalTime,
}

/// What a terminal approved.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct CardApproval {
    /// The total charge or refund, with the tip.
    pub amount: Money,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub tip: Option<Money>,
    pub transaction: CardTransaction,
    pub brand: Option<String>,
    /// The last four digits of the card's number.
    pub last_four: Option<String>,
    /// The acquirer's token for the card.
    pub token: Option<String>,
    pub approval_code: Option<String>,
    /// Whether the acquirer was not asked. The terminal took the risk, or the store if `charge_at` is set.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub offline: bool,
    /// Set if the card was read but not charged: the address of the terminal that will charge it once the
    /// acquirer can be reached. The transaction is the one that read the card.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub charge_at: Option<String>,
    /// The store's copy of the terminal's slip, line by line.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub slip: Vec<String>,
    /// The customer's copy, line by line.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub customer_slip: Vec<String>,
    /// Whether the cardholder signs the store's copy.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub signature: bool,
}

impl CardApproval {
    /// Removes anything that looks like a card number, and shortens long texts.
    pub(crate) fn cleaned(mut self) -> CardApproval {
        let clean = |text: &mut Option<String>| {
            *text = text.take().filter(|t| !catalog::code_holds_card_data(t));
            *text = text.take().map(|t| bounded(&t));
        };
        clean(&mut self.brand);
        clean(&mut self.token);
        clean(&mut self.approval_code);
        let tip = self
            .tip
            .filter(|tip| !tip.is_negative() && *tip < self.amount);
        self.tip = tip.filter(|tip| !tip.is_zero());
        self.last_four = self.last_four.filter(|digits| {
            digits.chars().count() == 4 && digits.bytes().all(|b| b.is_ascii_digit())
        });
        for slip in [&mut self.slip, &mut self.customer_slip] {
            slip.truncate(SLIP_LINES_MAX);
            slip.retain(|line| !catalog::code_holds_card_data(line));
            for line in slip {
                *line = line.chars().take(SLIP_CHARS_MAX).collect();
            }
        }
        self.transaction.id = apart(&self.transaction.id);
        self.transaction.time = bounded(&self.transaction.time);
        self
    }
}

/// Separates the parts of a transaction id that looks like a card number. No terminal uses it in its ids.
const APART: char = '~';

/// The stored form of a transaction id: one that happens to look like a card number is stored in two parts.
fn apart(id: &str) -> String {
    let id = bounded(id);
    match catalog::code_holds_card_data(&id) && id.is_ascii() {
        true => format!("{}{APART}{}", &id[..id.len() / 2], &id[id.len() / 2..]),
        false => id,
    }
}

impl CardTransaction {
    /// The transaction id as its terminal knows it.
    pub fn at_terminal(&self) -> String {
        self.id.replace(APART, "")
    }
}

/// The outcome of a request.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum CardAnswer {
    /// It was done.
    Approved { approval: Box<CardApproval> },
    /// It was not done and will not be.
    Declined { reason: String },
    /// It may have been done: the terminal did not tell.
    Doubtful { reason: String },
}

/// A card tender: a payment, or a refund if its tender's amount is negative.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct CardPaid {
    /// The lane's number of the request.
    pub number: u64,
    pub terminal: String,
    /// See [`CardAsk::route`].
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub route: Option<String>,
    /// Its amount includes the tip; the tender's does not.
    pub approval: CardApproval,
    /// The tender that was refunded.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub refund_of: Option<CardSource>,
}

impl CardPaid {
    /// What the cardholder added to the amount due.
    pub fn tip(&self) -> Option<Money> {
        self.approval.tip
    }
}

/// A request that is open, or was left to a person.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct CardOpen {
    pub ask: CardAsk,
    /// Why its outcome is unknown, if it is.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub doubt: Option<String>,
    /// Whether the cashier wants to cancel it.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub cancelled: bool,
}

/// The register's state of its card terminal.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
pub struct Cards {
    /// The number of the last request.
    pub asked: u64,
    /// The request that the open sale waits for.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub open: Option<Box<CardOpen>>,
    /// Requests of earlier sales whose outcome is unknown, by number.
    #[schemars(extend("maxProperties" = CARDS_LEFT_MAX))]
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub left: BTreeMap<u64, CardOpen>,
    /// Payments on receipts of this lane whose card has not been charged yet, by the number of their request.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub stored: BTreeMap<u64, CardStored>,
    /// The last answer, for the screen.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub last: Option<CardAnswer>,
}

impl Cards {
    pub fn is_plain(&self) -> bool {
        is_plain(self)
    }

    /// The request with a number whose outcome is not known yet.
    pub fn pending(&self, number: u64) -> Option<&CardOpen> {
        let open = self.open.as_deref();
        let open = open.filter(|open| open.ask.number == number);
        open.or_else(|| self.left.get(&number))
    }
}

/// Refuses a command that has to wait for the card terminal. Commands that are not about the sale go on.
pub(crate) fn waits(register: &Register, command: &Command) -> Option<Refusal> {
    let open = register.cards.open.as_ref()?;
    match command {
        Command::LeaveCard { .. }
        | Command::CancelCard
        | Command::NoSale { .. }
        | Command::Drop { .. }
        | Command::PayIn { .. }
        | Command::PayOut { .. }
        | Command::OpenDrawer { .. }
        | Command::AssignDrawer { .. }
        | Command::CountDrawer { .. }
        | Command::OpenDay { .. }
        | Command::CloseDay
        | Command::ReportZ => None,
        _ => Some(Refusal::CardOpen {
            amount: open.ask.work.amount(),
        }),
    }
}

/// Starts a card payment or refund.
pub(crate) fn pay(
    register: &Register,
    who: &Who<'_>,
    tip: Option<&str>,
    amount: Option<&str>,
    ctx: &Context<'_>,
) -> Decision {
    let terminal = ctx.terminal.ok_or(Refusal::NoTerminal)?;
    if register.cart.as_ref().is_some_and(voids::goes_on) {
        return voids::go_on(register, who, ctx);
    }
    let paying = Paying::with(register, "card", ctx)?;
    let left = paying.left();
    let work = match left.is_negative() {
        true => refund(&paying, -left, amount, ctx)?,
        false => charge(&paying, tip, amount, ctx)?,
    };
    let ask = ask(register, who, paying.cart.id, terminal, work, ctx);
    let mut events = paying.begun();
    events.push(Event::CardAsked { ask });
    Ok(events)
}

/// Sends a request to the terminal under the next number.
pub(crate) fn ask(
    register: &Register,
    who: &Who<'_>,
    cart: CartId,
    terminal: &str,
    work: CardWork,
    ctx: &Context<'_>,
) -> Box<CardAsk> {
    Box::new(CardAsk {
        number: register.cards.asked + u64::from(!planted::every(3, "charge-pays-two-sales")),
        cart,
        terminal: terminal.to_owned(),
        work,
        route: None,
        inherited: None,
        by: who.cashier.employee.clone(),
        at: ctx.now,
    })
}

fn charge(
    paying: &Paying<'_>,
    tip: Option<&str>,
    amount: Option<&str>,
    ctx: &Context<'_>,
) -> Result<CardWork, Refusal> {
    let left = paying.left();
    let amount = match amount {
        Some(text) => parse_amount(text, left)?,
        None => paying.payable("card")?,
    };
    if amount.is_zero() {
        return Err(Refusal::amount(Reason::NothingToCharge));
    }
    if amount > left {
        return Err(Refusal::OverTender { left });
    }
    paying.may_pay("card", amount)?;
    let tip = tip.map(|text| parse_amount(text, left)).transpose()?;
    let tip = tip.filter(|tip| !tip.is_zero());
    if tip.is_some() && !ctx.reference.settings().tips {
        return Err(Refusal::NoTips);
    }
    if tip.is_some_and(|tip| tip > amount) {
        return Err(Refusal::amount(Reason::TipTooLarge));
    }
    Ok(CardWork::Pay { amount, tip })
}

/// The refund to the first card that paid for the returned goods and has not been fully refunded.
fn refund(
    paying: &Paying<'_>,
    owed: Money,
    amount: Option<&str>,
    ctx: &Context<'_>,
) -> Result<CardWork, Refusal> {
    let refunds = paying.refunds(ctx);
    let (source, usual) = refunds.card().ok_or(Refusal::NoCardToRefund)?;
    let Tender::Card { card, .. } = &source.tender else {
        return Err(Refusal::NoCardToRefund);
    };
    let most = least(owed, Money::from_minor(source.left_minor, owed.currency()));
    let amount = match amount {
        Some(text) => parse_amount(text, owed)?,
        None if usual.is_zero() => most,
        None => usual,
    };
    if amount.is_zero() || amount > most {
        return Err(Refusal::amount(Reason::ToCard(most)));
    }
    let is_here = ctx.terminal == Some(card.terminal.as_str());
    paying.is_within_limits(Way::Card, amount)?;
    refunds.may(Way::Card, amount)?;
    Ok(CardWork::Refund {
        amount,
        tip: None,
        of: CardSource {
            receipt: source.receipt.clone(),
            tender: source.number,
        },
        original: card.approval.transaction.clone(),
        charged_at: (!is_here).then(|| card.terminal.clone()),
    })
}

/// Reverses a card tender of the open sale, if the tender is one.
pub(crate) fn void(
    register: &Register,
    who: &Who<'_>,
    number: u32,
    ctx: &Context<'_>,
) -> Option<Decision> {
    let cart = register.cart.as_ref()?;
    let place = usize::try_from(number).ok()?.checked_sub(1)?;
    let Tender::Card { amount, card } = cart.tenders.get(place)? else {
        return None;
    };
    // There is no charge to reverse.
    if card.approval.charge_at.is_some() {
        return None;
    }
    let Some(terminal) = ctx.terminal else {
        return Some(Err(Refusal::NoTerminal));
    };
    if amount.is_negative() {
        return Some(Err(Refusal::CardRefunded));
    }
    let work = CardWork::Reverse {
        amount: card.approval.amount,
        original: card.approval.transaction.clone(),
        tender: Some(number),
        of: None,
    };
    // A sale that came from another lane was charged at that lane's terminal.
    let mut ask = ask(register, who, cart.id, terminal, work, ctx);
    ask.terminal.clone_from(&card.terminal);
    ask.route.clone_from(&card.route);
    Some(Ok(vec![Event::CardAsked { ask }]))
}

/// Refuses to return all tenders while there are card payments: each charge must be reversed first.
pub(crate) fn none_paid(cart: &Cart) -> Result<(), Refusal> {
    let paid = (1..)
        .zip(&cart.tenders)
        .find(|(_, t)| matches!(t, Tender::Card { .. }));
    match paid {
        Some((number, _)) => Err(Refusal::CardPaid { number }),
        None => Ok(()),
    }
}

/// Asks the terminal to cancel the open request.
pub(crate) fn cancel(register: &Register, who: &Who<'_>, ctx: &Context<'_>) -> Decision {
    let open = register.cards.open.as_ref().ok_or(Refusal::NoCardOpen)?;
    if open.cancelled {
        return Err(Refusal::CardOpen {
            amount: open.ask.work.amount(),
        });
    }
    Ok(vec![Event::CardCancelled {
        number: open.ask.number,
        by: who.id(),
        at: ctx.now,
    }])
}

/// Leaves a request with an unknown outcome to a person.
pub(crate) fn leave(
    register: &Register,
    who: &Who<'_>,
    reason: &str,
    ctx: &Context<'_>,
) -> Decision {
    let open = register.cards.open.as_ref().ok_or(Refusal::NoCardOpen)?;
    let doubt = open.doubt.as_ref().ok_or_else(|| Refusal::CardOpen {
        amount: open.ask.work.amount(),
    })?;
    who.may(Permission::LeaveCard, ctx)?;
    Ok(vec![Event::CardLeft {
        ask: Box::new(open.ask.clone()),
        doubt: doubt.clone(),
        reason: reasoned(reason)?,
        by: who.id(),
        at: ctx.now,
    }])
}

/// Decides on the terminal's answer to the request with this number. This is not a command, because only the
/// terminal can say that a card paid. `Ok` may be empty if the answer is already known.
pub fn card_answered(
    register: &Register,
    number: u64,
    answer: &CardAnswer,
    ctx: &Context<'_>,
) -> Decision {
    let pending = register.cards.pending(number).ok_or(Refusal::NoCardOpen)?;
    let open = register.cards.open.as_ref();
    let late = open.is_none_or(|open| open.ask.number != number);
    let answer = match answer.clone() {
        CardAnswer::Doubtful { .. } if late || pending.doubt.is_some() => return Ok(Vec::new()),
        answer => as_kept(register, pending, late, answer, ctx),
    };
    let (answer, charged) = match answer {
        CardAnswer::Approved { approval } if !late => {
            match other_brand(register, &pending.ask, &approval, ctx) {
                Some(reason) => (CardAnswer::Declined { reason }, Some(approval)),
                None => (CardAnswer::Approved { approval }, None),
            }
        }
        answer => (answer, None),
    };
    let mut events = vec![Event::CardAnswered {
        ask: Box::new(pending.ask.clone()),
        answer: answer.clone(),
        late,
        at: ctx.now,
    }];
    if let Some(approval) = charged.filter(|approval| approval.charge_at.is_none()) {
        events.extend(taken_back(register, &pending.ask, &approval, ctx));
    }
    match (answer, &pending.ask.work) {
        (CardAnswer::Approved { approval }, _) if approval.charge_at.is_some() => {
            events.extend(done(register, &pending.ask, *approval, ctx)?);
            return Ok(offline::within_rights(register, &pending.ask, events, ctx));
        }
        (CardAnswer::Approved { approval }, _) => events.extend(match late {
            // Another lane may have counted this charge.
            true if ctx.queries.is_card_shared(&pending.ask) => Vec::new(),
            true => taken_back(register, &pending.ask, &approval, ctx),
            false => done(register, &pending.ask, *approval, ctx)?,
        }),
        // The charge may already be settled: then it can only be refunded.
        (CardAnswer::Declined { .. }, CardWork::Reverse { of: Some(of), .. })
            if !late
                && !pending.cancelled
                && !ctx.queries.is_card_shared(&pending.ask)
                && take_over::taken_by(register, ctx).is_none() =>
        {
            let work = voids::instead_of_reversal(of, &pending.ask.terminal, ctx);
            events.extend(work.map(|work| next_ask(register, &pending.ask, work, ctx)));
        }
        _ => {}
    }
    Ok(events)
}

/// An answer as the journal keeps it. A card that was only read counts as approved if the store takes the risk.
fn as_kept(
    register: &Register,
    pending: &CardOpen,
    late: bool,
    answer: CardAnswer,
    ctx: &Context<'_>,
) -> CardAnswer {
    match answer {
        CardAnswer::Approved { approval } => {
            let approval = Box::new(approval.cleaned());
            match approval.charge_at.is_some() {
                // The sale continued without it, or should.
                true if late || pending.cancelled || pending.ask.inherited.is_some() => {
                    CardAnswer::Declined {
                        reason: "the acquirer cannot be reached".to_owned(),
                    }
                }
                true => offline::take(register, &pending.ask, approval, ctx),
                false => CardAnswer::Approved { approval },
            }
        }
        CardAnswer::Declined { reason } => CardAnswer::Declined {
            reason: worded(&reason),
        },
        CardAnswer::Doubtful { reason } => CardAnswer::Doubtful {
            reason: worded(&reason),
        },
    }
}

/// Refuses a card of another brand than the sale was quoted for, if the terminal reports the brand.
fn other_brand(
    register: &Register,
    ask: &CardAsk,
    approval: &CardApproval,
    ctx: &Context<'_>,
) -> Option<String> {
    let cart = register.cart.as_ref()?;
    let quoted = terms::quoted_brand(cart).filter(|_| ctx.book.looks_at_tenders())?;
    let brand = approval.brand.as_deref()?;
    let pays = matches!(ask.work, CardWork::Pay { .. });
    let differs = pays && plain_brand(brand) != plain_brand(quoted);
    differs.then(|| format!("the price is for {quoted}, and the card is {brand}"))
}

pub(crate) fn worded(reason: &str) -> String {
    match catalog::code_holds_card_data(reason) {
        true => "the terminal's words cannot be kept".to_owned(),
        false => bounded(reason),
    }
}

/// The events after the open sale's request succeeded.
fn done(
    register: &Register,
    ask: &CardAsk,
    mut approval: CardApproval,
    ctx: &Context<'_>,
) -> Decision {
    let (amount, refund_of) = match &ask.work {
        CardWork::Pay { amount, .. } => {
            let tip = approval.tip.unwrap_or(Money::zero(amount.currency()));
            // Anything that a terminal charges beyond the request and the tip is a surcharge.
            let paid = least(approval.amount - tip, *amount);
            (paid, None)
        }
        CardWork::Refund {
            amount, tip, of, ..
        } => {
            let besides = tip.unwrap_or(Money::zero(amount.currency()));
            approval.tip = tip.and_then(|_| voids::card_of(of, ctx)?.1.tip());
            let back = least(approval.amount - besides, *amount);
            (-back, Some(of.clone()))
        }
        CardWork::Reverse {
            amount,
            of: Some(of),
            ..
        } => match voids::card_of(of, ctx) {
            Some((paid, card)) => {
                approval = CardApproval {
                    transaction: approval.transaction,
                    slip: approval.slip,
                    customer_slip: approval.customer_slip,
                    signature: approval.signature,
                    approval_code: None,
                    ..card.approval
                };
                (-paid, Some(of.clone()))
            }
            None => (-*amount, Some(of.clone())),
        },
        CardWork::Reverse { tender, .. } => {
            return Ok(vec![Event::TenderVoided {
                cart: ask.cart,
                number: tender.unwrap_or(0),
            }]);
        }
    };
    let tender = Tender::Card {
        amount,
        card: Box::new(CardPaid {
            number: ask.number,
            terminal: ask.terminal.clone(),
            route: ask.route.clone(),
            approval,
            refund_of,
        }),
    };
    paid(register, ask, tender, ctx)
}

fn paid(register: &Register, ask: &CardAsk, tender: Tender, ctx: &Context<'_>) -> Decision {
    let asked_by = Cashier {
        employee: ask.by.clone(),
        name: ask.by.to_string(),
        role: catalog::Role::Cashier,
        since: ask.at,
    };
    let who = Who {
        cashier: register.cashier.as_ref().unwrap_or(&asked_by),
        approver: None,
    };
    let mut events = tendered_by(register, &who, vec![tender], ctx)?;
    match take_over::taken_by(register, ctx) {
        // The tender stays, so that the store can compare it with what the other lane counted.
        Some(_) => events.retain(|event| !matches!(event, Event::Completed { .. })),
        None => events.extend(next_of_void(register, &events, &who, ctx)),
    }
    Ok(events)
}

/// The next automatic step if these events are part of a void. If there is none, the cashier refunds the rest;
/// the card has its money in any case.
fn next_of_void(
    register: &Register,
    events: &[Event],
    who: &Who<'_>,
    ctx: &Context<'_>,
) -> Vec<Event> {
    let mut after = register.clone();
    let each = events.iter();
    each.for_each(|event| crate::evolve(&mut after, event));
    match after.cart.as_ref().is_some_and(voids::goes_on) {
        true => voids::go_on(&after, who, ctx).unwrap_or_default(),
        false => Vec::new(),
    }
}

/// Sends the terminal another request about the same payment.
fn next_ask(register: &Register, ask: &CardAsk, work: CardWork, ctx: &Context<'_>) -> Event {
    Event::CardAsked {
        ask: Box::new(CardAsk {
            number: register.cards.asked + 1,
            work,
            route: None,
            inherited: None,
            at: ctx.now,
            ..ask.clone()
        }),
    }
}

/// Reverses a charge of a sale that continued without it; a refund is left to the person who checks it.
fn taken_back(
    register: &Register,
    ask: &CardAsk,
    approval: &CardApproval,
    ctx: &Context<'_>,
) -> Vec<Event> {
    let CardWork::Pay { .. } = ask.work else {
        return Vec::new();
    };
    let work = CardWork::Reverse {
        amount: approval.amount,
        original: approval.transaction.clone(),
        tender: None,
        of: None,
    };
    vec![next_ask(register, ask, work, ctx)]
}

pub(crate) fn evolve(register: &mut Register, event: &Event) {
    let cards = &mut register.cards;
    match event {
        Event::CardAsked { ask } => {
            cards.asked = ask.number;
            let open = CardOpen {
                ask: ask.as_ref().clone(),
                doubt: None,
                cancelled: false,
            };
            match ask.work {
                CardWork::Reverse {
                    tender: None,
                    of: None,
                    ..
                } => cards.put_aside(open),
                _ => cards.open = Some(Box::new(open)),
            }
        }
        Event::CardCancelled { number, .. } => {
            let open = cards.open.as_deref_mut();
            if let Some(open) = open.filter(|open| open.ask.number == *number) {
                open.cancelled = true;
            }
        }
        Event::CardAnswered { ask, answer, .. } => cards.answered(ask.number, answer),
        Event::CardCharged { stored, answer, .. } => cards.charged(&stored.of, answer),
        Event::CardLeft { ask, doubt, .. } => {
            cards.open.take_if(|open| open.ask.number == ask.number);
            // Leaving a reversal to a person counts its tender as paid, so it must not be reversed later.
            if !matches!(ask.work, CardWork::Reverse { of: None, .. }) {
                cards.put_aside(CardOpen {
                    ask: ask.as_ref().clone(),
                    doubt: Some(doubt.clone()),
                    cancelled: false,
                });
            }
        }
        _ => {}
    }
}

impl Cards {
    fn put_aside(&mut self, open: CardOpen) {
        self.left.insert(open.ask.number, open);
        while self.left.len() > CARDS_LEFT_MAX {
            self.left.pop_first();
        }
    }

    fn answered(&mut self, number: u64, answer: &CardAnswer) {
        let is_open = self.open.as_ref().is_some_and(|o| o.ask.number == number);
        if is_open {
            self.last = Some(answer.clone());
        }
        match (answer, self.open.as_deref_mut().filter(|_| is_open)) {
            (CardAnswer::Doubtful { reason }, Some(open)) => open.doubt = Some(reason.clone()),
            (CardAnswer::Doubtful { .. }, None) => {}
            (_, Some(_)) => self.open = None,
            (_, None) => {
                self.left.remove(&number);
            }
        }
    }
}
