//! Card payments: requests to the card terminal and its responses.
//!
//! A request has external effects, so it is journaled as [`model::CardEvent::CardRequested`] and made durable before it
//! is sent to the terminal. The response is journaled as [`model::CardEvent::CardResponded`], in the same commit as the
//! resulting tender and receipt. Each request has a number that is unique on its lane. After a crash or a
//! lost response, the lane queries the terminal for the outcome of that number and never charges the card
//! again.
//!
//! While a request is in flight, the sale is frozen: it cannot be completed, voided, suspended or changed. If
//! the terminal cannot report the outcome, a supervisor can defer the request for manual review
//! ([`model::CardEvent::CardDeferred`]) and the sale continues. A deferred charge does not count, and is reversed if it
//! is discovered later. A deferred refund counts, and the lane completes it. Either way, the card ends up as the
//! receipt says.
//!
//! If the sale was quoted for one card brand, a charge to any other brand is reversed.
//!
//! A terminal that cannot reach the acquirer may approve a payment by itself. The store limits the total of
//! such payments. See the `offline` module.
//!
//! Card numbers are never stored, and neither is anything that looks like one.

use catalog::{Permission, Role, code_contains_card_data, normalize_brand};
use model::{
    CardApproval, CardEvent, CardOperation, CardPayment, CardRequest, CardResponse, Cart,
    CartEvent, CartId, Cashier, Command, DeclineCause, DrawerCommand, Event, PendingCardRequest,
    Reason, Refusal, Register, Tender, TenderCommand, TenderKind, truncate_text,
};
use money::Money;

use crate::cart::takeover;
use crate::input::{min_amount, numbered, parse_amount};
use crate::payment::external::standalone_request;
use crate::payment::tender::PaymentState;
use crate::payment::{offline, prepayments};
use crate::pricing::terms;
use crate::returns::voids;
use crate::session::employees::{Operator, require_reason};
use crate::{Context, Decider, Decision, Result};

/// Returns a refusal if the command must wait for the card terminal. Commands unrelated to the sale are not
/// blocked.
pub(crate) fn refuse_while_in_flight(register: &Register, command: &Command) -> Result {
    match command {
        Command::Tender(TenderCommand::DeferCard { .. } | TenderCommand::CancelCard)
        | Command::Drawer(
            DrawerCommand::NoSale { .. }
            | DrawerCommand::CashDrop { .. }
            | DrawerCommand::PayIn { .. }
            | DrawerCommand::PayOut { .. }
            | DrawerCommand::MoveCash { .. }
            | DrawerCommand::CountSafe { .. }
            | DrawerCommand::OpenDrawer { .. }
            | DrawerCommand::AssignDrawer { .. }
            | DrawerCommand::CountDrawer { .. }
            | DrawerCommand::OpenDay { .. }
            | DrawerCommand::CloseDay
            | DrawerCommand::ReportZ,
        ) => Ok(()),
        _ if let Some(open) = &register.cards.in_flight => Err(terminal_busy(open)),
        Command::Tender(TenderCommand::Tender { with, .. }) if with.answers_terminal() => Ok(()),
        _ if let Some(amount) = standalone_request(register) => Err(Refusal::TerminalBusy {
            amount: amount.abs(),
        }),
        _ => Ok(()),
    }
}

pub(crate) fn terminal_busy(open: &PendingCardRequest) -> Refusal {
    Refusal::TerminalBusy {
        amount: open.request.operation.amount(),
    }
}

impl Decider<'_> {
    /// Starts a card payment or refund.
    pub fn pay_by_card(&self, tip: Option<&str>, amount: Option<&str>) -> Decision {
        debug_assert!(
            self.register.cards.in_flight.is_none(),
            "a sale has one card request in flight at a time"
        );

        if let Some(step) = self.continue_void() {
            return step;
        }
        self.check_refund_terminal()?;
        if self.needs_standalone() {
            return self.refer_to_standalone(amount);
        }

        let terminal = self.terminal.ok_or(Refusal::NoTerminal)?;
        let mut paying = PaymentState::begin(self.register, &TenderKind::Card, self.ctx)?;
        let left = paying.remaining_due();
        let operation = if left.is_negative() {
            self.refund_operation(&paying, -left, amount)?
        } else {
            self.charge_operation(&paying, tip, amount)?
        };

        let mut request = self.card_request(paying.cart.id, terminal, operation);
        request.by = self.operator.id();

        // While the terminal is offline, any approval is asked for now instead of having the payment reversed.
        let expected = offline::expected_tender(self.register, &request);
        paying.check_unverified(expected.as_slice(), self)?;

        self.send_request(paying.events, request)
    }

    /// Adds a new request to `events`. The refund of a declined payment is not sent, since a terminal might pay it out.
    pub fn send_request(&self, mut events: Vec<Event>, request: Box<CardRequest>) -> Decision {
        let source = request.operation.source();
        if source.is_some_and(|source| self.ctx.live.recorded().is_charge_declined(source)) {
            let notice = i18n::terminal::NOTHING_PAID_BACK.localize(self.settings().language);
            return self.count_as_paid_back(events, &request, Some(notice));
        }

        events.push(Event::Card(CardEvent::CardRequested { request }));
        Ok(events)
    }

    /// Adds the effects of a refund or reversal to `events`, without the terminal's approval. `notice` is printed in place
    /// of the customer's slip.
    fn count_as_paid_back(
        &self,
        mut events: Vec<Event>,
        request: &CardRequest,
        notice: Option<&str>,
    ) -> Decision {
        if let Some(original) = request.operation.original() {
            let sentences = notice.into_iter().flat_map(|it| it.split_inclusive(". "));
            let assumed = CardApproval {
                customer_slip: sentences.map(|it| it.trim().to_owned()).collect(),
                ..CardApproval::new(request.operation.total(), original.clone())
            };
            let after = crate::register::register_after(self.register, &events);
            events.extend(on_approved(&after, request, assumed, self.ctx)?);
        }
        Ok(events)
    }

    fn charge_operation(
        &self,
        paying: &PaymentState<'_>,
        tip: Option<&str>,
        amount: Option<&str>,
    ) -> Result<CardOperation> {
        let left = paying.remaining_due();
        let amount = match amount {
            Some(text) => parse_amount(text, left)?,
            None => paying.payable_amount(&TenderKind::Card)?,
        };

        if amount.is_zero() {
            return Err(Refusal::bad_amount(Reason::NothingToCharge));
        }
        if amount > left {
            return Err(Refusal::OverTender { left });
        }
        paying.check_tender_rules(&TenderKind::Card, amount)?;

        let tip = tip.map(|text| parse_amount(text, left)).transpose()?;
        let tip = tip.filter(|tip| !tip.is_zero());
        if tip.is_some() && !self.settings().tips {
            return Err(Refusal::NoTips);
        }
        if tip.is_some_and(|tip| tip > amount) {
            return Err(Refusal::bad_amount(Reason::TipTooLarge));
        }

        Ok(CardOperation::Pay { amount, tip })
    }

    /// Builds a card refund. It goes to the first card that was used to pay for the returned items and has not
    /// yet been fully refunded.
    fn refund_operation(
        &self,
        paying: &PaymentState<'_>,
        owed: Money,
        amount: Option<&str>,
    ) -> Result<CardOperation> {
        let refunds = paying.refund_plan(self.ctx);
        let (charge, most) = refunds.cards().next().ok_or(Refusal::NoCardToRefund)?;
        let most = min_amount(most, owed);

        let amount = amount.map_or(Ok(most), |text| parse_amount(text, owed))?;
        if amount.is_zero() || amount > most {
            return Err(Refusal::bad_amount(Reason::CardRefundOutOfRange(most)));
        }
        debug_assert!(amount <= owed, "a refund never exceeds what is owed");
        refunds.check_allowed(&TenderKind::Card, amount)?;

        Ok(CardOperation::Refund {
            amount,
            tip: None,
            source: Some(voids::local_source(charge, self.store)),
            tender: None,
            original: charge.transaction.clone(),
            charged_at: (self.terminal != Some(&charge.terminal)).then(|| charge.terminal.clone()),
            last_four: charge.last_four.clone(),
        })
    }

    /// Reverses a tender of the open sale. Returns `None` unless the tender is a card that was charged.
    pub fn void_card(&self, number: u32) -> Option<Decision> {
        let cart = self.register.cart.as_ref()?;
        let tender = numbered(&cart.tenders, number)?;
        let card = tender.card()?;

        let Some(terminal) = self.terminal else {
            return Some(Err(Refusal::NoTerminal));
        };
        if tender.amount().is_negative() {
            return Some(Err(Refusal::CardRefunded));
        }

        let operation = CardOperation::Reverse {
            amount: card.approval.amount,
            original: card.approval.transaction.clone(),
            tender: Some(number),
            source: None,
        };

        // A sale that came from another lane was charged at that lane's terminal.
        let mut request = self.card_request(cart.id, terminal, operation);
        request.terminal.clone_from(&card.terminal);
        request.route.clone_from(&card.route);
        request.by = self.operator.id();
        Some(Ok(vec![Event::Card(CardEvent::CardRequested { request })]))
    }

    fn request_in_flight(&self) -> Result<&PendingCardRequest> {
        let open = self.register.cards.in_flight.as_deref();
        open.ok_or(Refusal::NoCardRequest)
    }

    /// Asks the terminal to cancel the request in flight.
    pub fn cancel_card(&self) -> Decision {
        if standalone_request(self.register).is_some() {
            let cart = self.register.require_sale()?.id;
            return Ok(vec![Event::Cart(CartEvent::StandaloneCanceled { cart })]);
        }

        let open = self.request_in_flight()?;
        if open.canceled {
            return Err(terminal_busy(open));
        }

        Ok(vec![Event::Card(CardEvent::CardCanceled {
            number: open.request.number,
            by: self.operator.id(),
            at: self.now,
        })])
    }

    /// Sets aside a card request for manual review because its outcome is unknown.
    pub fn defer_card(&self, reason: &str) -> Decision {
        let open = self.request_in_flight()?;
        let unknown_reason = open
            .unknown_reason
            .as_ref()
            .ok_or_else(|| terminal_busy(open))?;
        self.require(Permission::DeferCard)?;

        let events = vec![Event::Card(CardEvent::CardDeferred {
            request: Box::new(open.request.clone()),
            unknown_reason: unknown_reason.clone(),
            reason: require_reason(reason)?,
            lanes_off: self.live.lanes_off(),
            by: self.operator.id(),
            at: self.now,
        })];

        self.count_as_paid_back(events, &open.request, None)
    }
}

/// Refuses to cancel all tenders while the cart has card payments, because each charge must be reversed
/// first.
pub(crate) fn check_no_card_payments(cart: &Cart) -> Result {
    let paid = (1..).zip(&cart.tenders).find(|(_, t)| t.card().is_some());
    match paid {
        Some((number, _)) => Err(Refusal::PaidByCard { number }),
        None => Ok(()),
    }
}

/// Records the provider's id for the payment in flight.
pub fn record_card_intent(
    register: &Register,
    number: u64,
    intent: &str,
    ctx: &Context<'_>,
) -> Decision {
    let open = register.cards.in_flight.as_ref();
    if open.is_none_or(|open| open.request.number != number) {
        return Err(Refusal::NoCardRequest);
    }

    let intent = intent.to_owned();
    Ok(vec![Event::Card(CardEvent::CardIntentCreated {
        number,
        intent,
        at: ctx.now,
    })])
}

/// Handles the terminal's response to the request with this number. This is not a command, because only the
/// terminal may report a card payment. Returns no events if the response is already known.
pub fn handle_card_response(
    register: &Register,
    number: u64,
    response: &CardResponse,
    ctx: &Context<'_>,
) -> Decision {
    let pending = register
        .cards
        .pending_request(number)
        .ok_or(Refusal::NoCardRequest)?;
    let request = &pending.request;
    let open = register.cards.in_flight.as_ref();
    let late = open.is_none_or(|open| open.request.number != number);

    let response = match response.clone() {
        CardResponse::Unknown { .. } if late || pending.unknown_reason.is_some() => {
            return Ok(Vec::new());
        }
        response => sanitize_response(response),
    };

    // An approval for the wrong card brand becomes a decline, and must be reversed.
    let (response, charged) = match response {
        CardResponse::Approved { approval }
            if !late && let Some(reason) = brand_mismatch(register, request, &approval, ctx) =>
        {
            (
                CardResponse::Declined {
                    reason,
                    cause: DeclineCause::Other,
                },
                Some(approval),
            )
        }
        response => (response, None),
    };

    let mut events = vec![Event::Card(CardEvent::CardResponded {
        request: Box::new(request.clone()),
        response: response.clone(),
        late,
        at: ctx.now,
    })];
    if let Some(approval) = charged {
        events.extend(reverse_late_charge(register, request, &approval, ctx));
    }

    match (response, &request.operation) {
        (CardResponse::Declined { .. }, CardOperation::Reject { amount, card, .. }) if !late => {
            events.extend(offline::let_stand(register, request, *amount, card, ctx)?);
        }
        (
            CardResponse::Declined {
                cause: DeclineCause::Unreachable,
                ..
            },
            CardOperation::Pay { amount, .. },
        ) if !late && !pending.canceled && request.inherited.is_none() => {
            let after = crate::register::register_after(register, &events);
            events.extend(fall_back_to_standalone(&after, *amount, ctx));
        }
        (CardResponse::Approved { approval }, _) => events.extend(match late {
            // The request was part of a takeover, and the other lane may have recorded the charge as a
            // payment. The store decides whether to reverse it.
            true if ctx.queries.is_card_shared(request) => Vec::new(),
            true => reverse_late_charge(register, request, &approval, ctx),
            false => on_approved(register, request, *approval, ctx)?,
        }),
        // The terminal declined the reversal, possibly because the charge has already settled. Try a refund
        // instead.
        (CardResponse::Declined { .. }, CardOperation::Reverse { source, tender, .. })
            if !late
                && !pending.canceled
                && !ctx.queries.is_card_shared(request)
                && takeover::taken_over_by(register, ctx).is_none() =>
        {
            let terminal = ctx.terminal.unwrap_or(&request.terminal);
            let operation = match source {
                Some(source) => voids::fallback_refund(source, terminal, ctx),
                None => prepayments::fallback_refund(register, *tender, terminal),
            };
            let request = &CardRequest {
                terminal: terminal.to_owned(),
                ..request.clone()
            };
            events.extend(
                operation.map(|operation| follow_up_request(register, request, operation, ctx)),
            );
        }
        _ => {}
    }

    Ok(events)
}

/// Refers a payment that has not been charged to the standalone terminal. If the store has none, or the payment needs an
/// approval there, the cashier sees the decline instead.
fn fall_back_to_standalone(register: &Register, amount: Money, ctx: &Context<'_>) -> Vec<Event> {
    let Some(cashier) = &register.cashier else {
        return Vec::new();
    };
    if takeover::taken_over_by(register, ctx).is_some() {
        return Vec::new();
    }

    let operator = Operator::alone(cashier);
    let referred =
        Decider::new(register, &operator, ctx).refer_to_standalone(Some(&amount.to_string()));
    referred.unwrap_or_default()
}

/// Converts a response to the form that is journaled.
fn sanitize_response(response: CardResponse) -> CardResponse {
    match response {
        CardResponse::Approved { approval } => CardResponse::Approved {
            approval: Box::new(approval.sanitized()),
        },
        CardResponse::Declined { reason, cause } => CardResponse::Declined {
            reason: sanitize_reason(&reason),
            cause,
        },
        CardResponse::Unknown { reason } => CardResponse::Unknown {
            reason: sanitize_reason(&reason),
        },
    }
}

fn sanitize_reason(reason: &str) -> String {
    if code_contains_card_data(reason) {
        "the terminal's message was removed because it may contain card data".to_owned()
    } else {
        truncate_text(reason)
    }
}

/// Returns a reason to decline if the terminal reports a card brand other than the one the sale was quoted
/// for.
fn brand_mismatch(
    register: &Register,
    request: &CardRequest,
    approval: &CardApproval,
    ctx: &Context<'_>,
) -> Option<String> {
    let cart = register.cart.as_ref()?;
    if !ctx.book.depends_on_tenders() {
        return None;
    }

    let quoted = terms::quoted_brand(cart)?;
    let brand = approval.brand.as_deref()?;
    let pays = matches!(request.operation, CardOperation::Pay { .. });
    let differs = pays && normalize_brand(brand) != normalize_brand(quoted);
    differs.then(|| format!("the price is for {quoted}, and the card is {brand}"))
}

/// Returns the events that follow when the open sale's request succeeds.
fn on_approved(
    register: &Register,
    request: &CardRequest,
    mut approval: CardApproval,
    ctx: &Context<'_>,
) -> Decision {
    let (amount, refund_of) = match &request.operation {
        CardOperation::Pay { amount, tip } => {
            let cash_back = approval.cash_back.unwrap_or(Money::zero(amount.currency()));

            // A terminal need not repeat the tip that it was asked to charge.
            let is_charged = |tip: &Money| approval.amount - cash_back >= *amount + *tip;
            approval.tip = approval.tip.or(tip.filter(is_charged));

            let tip = approval.tip.unwrap_or(Money::zero(amount.currency()));
            // Anything that the terminal charges beyond the requested amount, tip and cash back is a surcharge.
            (min_amount(approval.amount - tip - cash_back, *amount), None)
        }
        CardOperation::Refund {
            amount,
            tender: Some(number),
            ..
        } if approval.amount >= *amount => return Ok(paid_back(register, request, *number, ctx)),
        CardOperation::Refund {
            amount,
            tip,
            source,
            last_four,
            ..
        } => {
            let extra = tip.unwrap_or(Money::zero(amount.currency()));
            let original = source
                .as_ref()
                .and_then(|source| voids::find_card_tender(source, ctx));
            let original = original.map(|(_, card)| card.approval);
            let with_extras = original.as_ref().filter(|_| tip.is_some());
            approval.tip = with_extras.and_then(|paid| paid.tip);
            approval.cash_back = with_extras.and_then(|paid| paid.cash_back);

            // A terminal that refunds by reference does not see the card.
            if approval.last_four.is_none() {
                approval.last_four.clone_from(last_four);
                approval.brand = original.and_then(|paid| paid.brand);
            }

            let refunded = min_amount(approval.amount - extra, *amount);
            (-refunded, source.clone())
        }
        CardOperation::Reverse {
            amount,
            source: Some(source),
            ..
        } => match voids::find_card_tender(source, ctx) {
            Some((paid, card)) => {
                approval = CardApproval {
                    transaction: approval.transaction,
                    slip: approval.slip,
                    customer_slip: approval.customer_slip,
                    signature: approval.signature,
                    approval_code: None,
                    offline: approval.offline,
                    ..card.approval
                };
                (-paid, Some(source.clone()))
            }
            None => (-*amount, Some(source.clone())),
        },
        CardOperation::Reverse { tender, .. } => {
            return Ok(paid_back(register, request, tender.unwrap_or(0), ctx));
        }
        CardOperation::Reject { .. } => return Ok(Vec::new()),
    };

    let card = Box::new(CardPayment {
        refund_of,
        ..request.to_payment(approval)
    });
    if card.approval.offline && matches!(request.operation, CardOperation::Pay { .. }) {
        return offline::accept_or_reject(register, request, amount, card, ctx);
    }
    paid(register, request, Tender::Card { amount, card }, ctx)
}

/// Removes the open sale's tender at the 1-based position `number`, whose card has its money back.
fn paid_back(
    register: &Register,
    request: &CardRequest,
    number: u32,
    ctx: &Context<'_>,
) -> Vec<Event> {
    let cart = request.cart;
    let voided = Event::Cart(CartEvent::TenderVoided { cart, number });
    let refund = prepayments::refund_event(register, Some(number), request.by.clone(), ctx);
    refund.into_iter().chain([voided]).collect()
}

/// Adds a card tender to the open sale, which may complete it.
pub(super) fn paid(
    register: &Register,
    request: &CardRequest,
    tender: Tender,
    ctx: &Context<'_>,
) -> Decision {
    let requester = Cashier {
        employee: request.by.clone(),
        name: request.by.to_string(),
        role: Role::Cashier,
        since: request.at,
    };
    let operator = Operator::alone(register.cashier.as_ref().unwrap_or(&requester));

    let mut events = Decider::new(register, &operator, ctx).apply_accepted_tenders(vec![tender])?;
    match takeover::taken_over_by(register, ctx) {
        // Another lane took over the sale, so do not complete it. Keep the tender, so that the store can
        // compare it with the other lane's tenders.
        Some(_) => events.retain(|event| event.receipt().is_none()),
        // If these events are part of a void, take its next automatic step. A failure in that step is not an
        // error, because the card has already been refunded. The cashier then refunds the rest manually.
        None => {
            let after = crate::register::register_after(register, &events);
            if after.cart.as_ref().is_some_and(voids::can_continue) {
                let step = Decider::new(&after, &operator, ctx).next_void_step();
                events.extend(step.unwrap_or_default());
            }
        }
    }
    Ok(events)
}

/// Returns the merchant reference of this lane's request with this number, such as
/// `S1a2b3c4d-L5e6f7a8b-C42-R3N57-T1a3c9e07b00`.
///
/// It names the store, the sale (its first lane and its cart number), and the request (its lane and number). The
/// time tells apart two machines that run from copies of one disk. The letters keep it from resembling a card
/// number, and it stays within the 80 characters that every provider accepts.
pub(crate) fn merchant_reference(cart: CartId, number: u64, ctx: &Context<'_>) -> String {
    format!(
        "{}L{}-C{}-R{}N{number}-T{:x}",
        model::merchant_reference_prefix(ctx.store),
        cart.lane.short(),
        cart.number,
        ctx.lane_number,
        ctx.now.unix_ms,
    )
}

pub(super) fn follow_up_request(
    register: &Register,
    request: &CardRequest,
    operation: CardOperation,
    ctx: &Context<'_>,
) -> Event {
    let number = register.cards.last_number + 1;
    Event::Card(CardEvent::CardRequested {
        request: Box::new(CardRequest {
            number,
            reference: merchant_reference(request.cart, number, ctx),
            operation,
            route: None,
            inherited: None,
            intent: None,
            at: ctx.now,
            ..request.clone()
        }),
    })
}

/// Reverses a charge that was approved too late, after the sale had already continued without it.
fn reverse_late_charge(
    register: &Register,
    request: &CardRequest,
    approval: &CardApproval,
    ctx: &Context<'_>,
) -> Vec<Event> {
    let CardOperation::Pay { .. } = request.operation else {
        return Vec::new();
    };

    let operation = CardOperation::Reverse {
        amount: approval.amount,
        original: approval.transaction.clone(),
        tender: None,
        source: None,
    };
    vec![follow_up_request(register, request, operation, ctx)]
}
