//! Connects the register to its card terminal.
//!
//! The register journals every request before the terminal sees it. This actor sends the journaled requests
//! in order without blocking the register, and passes each response back to be journaled.
//!
//! After a restart or a lost response, a request may already have been sent. Such a request is never
//! repeated. Instead, the actor asks the terminal for the request's status. A deferred refund is the exception: a
//! receipt counts it, so it is sent again once the terminal has said that it never arrived.

mod display;
mod outage;

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use cards::{CardTerminal, DeliveryState, TerminalPreferences};
use futures::future::BoxFuture;
use ledger::StoreView;

use model::{
    CardOperation, CardRequest, CardResponse, CardState, CartId, DeclineCause,
    InheritedCardRequest, PendingCardRequest, Refusal,
};
use providers::await_optional;

use crate::{CardPayments, RegisterLink, RegisterState, Services};
use display::CustomerDisplay;
use outage::Outage;

/// How often to ask the terminal for the status of the open sale's card request.
const OPEN_RETRY_DELAY: Duration = Duration::from_secs(3);
/// How often to ask the terminal for the status of a card request that was left for manual resolution.
const UNRESOLVED_RETRY_DELAY: Duration = Duration::from_secs(60);
/// How often to check whether a pending request is due.
const POLL_INTERVAL: Duration = Duration::from_millis(250);
/// If the gap between two polls exceeds this, the process is considered to have stalled.
const STALL_THRESHOLD: Duration = Duration::from_secs(1);
/// How long to wait for this lane to catch up after an outage. Before a card payment completes a sale, the
/// lane needs to learn whether another lane has taken over that sale.
const CATCH_UP_TIMEOUT: Duration = Duration::from_secs(5);

/// Runs an actor for the attached terminal, and starts a new one whenever the terminal is replaced. To the
/// requests that are pending, a replacement looks like a restart of the lane.
pub fn run(services: Services, register: RegisterLink) -> impl Future<Output = ()> {
    let mut attached = register.terminal.clone();
    let start_actor = move |terminal: Option<Arc<dyn CardTerminal>>| {
        let actor = CardTerminalActor::new(services.clone(), terminal?, register.clone());
        Some(Box::pin(actor.run()) as BoxFuture<'static, ()>)
    };
    // Create the first actor now, so that it does not mistake a new request for one from before the restart.
    let mut actor = start_actor(attached.borrow_and_update().clone());
    async move {
        loop {
            tokio::select! {
                biased;
                Ok(()) = attached.changed() => {}
                () = await_optional(&mut actor) => return,
            }
            actor = start_actor(attached.borrow_and_update().clone());
        }
    }
}

/// Sends the register's journaled card requests to the terminal.
struct CardTerminalActor {
    terminal: Arc<dyn CardTerminal>,
    register: RegisterLink,
    services: Services,
    /// The requests that the terminal may have received, each with the time of its next status query.
    sent: BTreeMap<u64, Duration>,
    /// The number of the last request that the terminal was told to abort.
    last_aborted: u64,
    display: CustomerDisplay,
    outage: Outage,
    /// Whether the lane was down or stalled while the open request was in flight.
    was_stalled: bool,
}

/// A request at the terminal. It resolves to the request's number and the response.
type InFlight = BoxFuture<'static, (u64, CardResponse)>;

/// Makes the status query for a request go to the terminal that received the request, as after a takeover.
///
/// A spare machine that runs from a lane's disk may have another terminal. That terminal would report that it
/// never saw the request, and the customer would pay twice.
fn address_to_original_terminal(
    mut request: CardRequest,
    delivery: DeliveryState,
    own_terminal: &str,
) -> CardRequest {
    // A reversal always goes to the terminal that made the charge.
    let is_reversal = request.operation.reversed().is_some();
    if delivery == DeliveryState::MaybeSent
        && request.terminal != own_terminal
        && !is_reversal
        && !failpoints::is("spare-asks-wrong-terminal")
    {
        request.inherited.get_or_insert(InheritedCardRequest {
            number: request.number,
            takeover_id: request.cart.takeover_id(0),
        });
    }
    request
}

/// Sends a request that the terminal has not seen, after journaling the provider's id for it.
async fn send_new_request(
    terminal: &dyn CardTerminal,
    payments: &dyn CardPayments,
    mut request: CardRequest,
    style: TerminalPreferences,
) -> CardResponse {
    request.intent = match terminal.create_intent(&request, style.language).await {
        Ok(intent) => intent,
        Err(response) => return response,
    };

    if let Some(intent) = request.intent.clone()
        && let Err(problem) = payments.submit_card_intent(request.number, intent).await
    {
        let reason = problem.message().to_owned();
        return CardResponse::Declined {
            reason,
            cause: DeclineCause::Other,
        };
    }

    terminal
        .send_request(&request, DeliveryState::NotSent, style)
        .await
}

/// Asks for the outcome of a deferred refund, and makes the refund if it has not happened and is still owed.
async fn complete_refund(
    terminal: &dyn CardTerminal,
    payments: &dyn CardPayments,
    services: &Services,
    deferred: &PendingCardRequest,
    request: &CardRequest,
    style: TerminalPreferences,
) -> CardResponse {
    let found = terminal
        .send_request(request, DeliveryState::OnHold, style)
        .await;
    if !matches!(found, CardResponse::Declined { .. }) {
        return found;
    }

    // A manager at another lane may have decided to refund the customer by hand.
    let knows_decisions = payments.knows_decisions(deferred).await;

    let lane = services.identity.lane;
    match services
        .tentative
        .view(|store| store.is_refund_owed(lane, request))
    {
        Ok(true) if knows_decisions => {
            terminal
                .send_request(request, DeliveryState::Owed, style)
                .await
        }
        Ok(true) => CardResponse::Unknown {
            reason: "the lane cannot reach every lane that may know of the refund".to_owned(),
        },
        Ok(false) => found,
        Err(error) => CardResponse::Unknown {
            reason: error.to_string(),
        },
    }
}

impl CardTerminalActor {
    /// Creates the actor. It assumes that any request already in the journal may have reached the terminal.
    fn new(
        services: Services,
        terminal: Arc<dyn CardTerminal>,
        register: RegisterLink,
    ) -> CardTerminalActor {
        let state = register.state.borrow().clone();
        let cards = &state.register.cards;
        let pending = cards
            .in_flight
            .as_deref()
            .into_iter()
            .chain(cards.deferred.values());
        let sent = pending.map(|open| (open.request.number, Duration::ZERO));

        CardTerminalActor {
            display: CustomerDisplay::default(),
            outage: Outage::new(register.is_terminal_down.clone()),
            services,
            terminal,
            sent: sent.collect(),
            last_aborted: 0,
            was_stalled: cards.in_flight.is_some(),
            register,
        }
    }

    /// Runs the actor's loop, which starts operations with [`CardTerminalActor::start_next`] and handles
    /// their results with [`CardTerminalActor::on_response`].
    async fn run(mut self) {
        let mut state = self.register.state.clone();
        let mut in_flight: Option<InFlight> = None;
        let mut showing: Option<BoxFuture<'static, bool>> = None;
        let mut probing: Option<BoxFuture<'static, bool>> = None;

        loop {
            let now = state.borrow_and_update().clone();
            let cards = &now.register.cards;

            // The terminal handles one operation at a time.
            let is_busy = in_flight.is_some() || showing.is_some() || probing.is_some();
            if let Some(operation) = self.start_next(&now, is_busy) {
                in_flight = Some(operation);
            } else if !is_busy
                && self
                    .outage
                    .is_probe_due(self.services.clock.monotonic_time())
            {
                probing = Some(self.terminal.is_reachable(self.services.clock.wall_ms()));
            } else if !is_busy && cards.in_flight.is_none() {
                showing = self
                    .display
                    .update(&now, &self.services)
                    .map(|rows| self.terminal.show_text(rows));
            }

            debug_assert!(in_flight.is_none() || showing.is_none());

            let is_waiting = cards.in_flight.is_some()
                || !cards.deferred.is_empty()
                || self.outage.is_suspected();
            let polled_at = self.services.clock.monotonic_time();
            let mut answered = None;
            tokio::select! {
                biased;
                changed = state.changed() => {
                    if changed.is_err() {
                        return;
                    }
                }
                was_shown = await_optional(&mut showing) => {
                    showing = None;
                    if !was_shown {
                        self.display.on_failure(self.services.clock.monotonic_time());
                    }
                }
                is_reachable = await_optional(&mut probing) => {
                    probing = None;
                    if self.outage.on_probe(is_reachable, self.services.clock.monotonic_time()) {
                        // A payment that was in doubt must not stay on the terminal.
                        self.sent.values_mut().for_each(|due| *due = Duration::ZERO);
                    }
                }
                answer = await_optional(&mut in_flight) => answered = Some(answer),
                () = self.services.clock.sleep(POLL_INTERVAL), if is_waiting => {}
            }

            self.was_stalled = cards.in_flight.is_some()
                && (self.was_stalled
                    || self.services.clock.monotonic_time() - polled_at > STALL_THRESHOLD);

            if let Some((number, answer)) = answered {
                in_flight = None;
                // The lane reverses a late charge, unless it knows that another lane has taken the sale over.
                let is_late_charge = matches!(answer, CardResponse::Approved { .. })
                    && cards.deferred.get(&number).is_some_and(|it| {
                        matches!(it.request.operation, CardOperation::Pay { .. })
                    });
                if std::mem::take(&mut self.was_stalled) || is_late_charge {
                    self.register.payments.catch_up(CATCH_UP_TIMEOUT).await;
                }
                self.on_response(number, answer, cards).await;
            }
        }
    }

    /// Starts the next terminal operation, unless the terminal is busy.
    fn start_next(&mut self, now: &RegisterState, is_busy: bool) -> Option<InFlight> {
        let register = &now.register;
        let request = self.next_request(&register.cards, is_busy)?;

        let deferred_refund = if request.operation.pays_back() && !request.operation.is_unattended()
        {
            register.cards.deferred.get(&request.number).cloned()
        } else {
            None
        };
        let delivery = if self.sent.contains_key(&request.number) || request.inherited.is_some() {
            DeliveryState::MaybeSent
        } else {
            DeliveryState::NotSent
        };
        // No status query is due until the response has arrived.
        self.sent.insert(request.number, Duration::MAX);
        let request = address_to_original_terminal(request, delivery, self.terminal.name());

        let is_new_for_sale =
            delivery == DeliveryState::NotSent && register.cards.in_flight.is_some();
        let cart = if is_new_for_sale {
            register.cart.as_ref()
        } else {
            None
        };

        let terminal = self.terminal.clone();
        let payments = self.register.payments.clone();
        let services = self.services.clone();
        let number = request.number;
        let style = self.preferences();
        let taken_over_by = self.wait_until_sendable(now.seq, cart.map(|it| (it.id, it.takeovers)));
        Some(Box::pin(async move {
            let answer = match taken_over_by.await {
                Some(lane) => {
                    failpoints::sometimes!(
                        "a terminal is not asked for a sale that was taken over"
                    );
                    CardResponse::Declined {
                        reason: Refusal::TakenOver { lane }.localize(style.language).0,
                        cause: DeclineCause::Other,
                    }
                }
                None if delivery == DeliveryState::NotSent => {
                    send_new_request(&*terminal, &*payments, request, style).await
                }
                None if let Some(deferred) = &deferred_refund => {
                    complete_refund(&*terminal, &*payments, &services, deferred, &request, style)
                        .await
                }
                None => terminal.send_request(&request, delivery, style).await,
            };
            (number, answer)
        }))
    }

    /// Waits until the request at `seq` may be sent to the terminal.
    ///
    /// For a new request from the open sale, `sale` has its id and the number of its takeovers. If another lane has taken
    /// over the sale in the meantime, the future returns that lane's number.
    fn wait_until_sendable(
        &self,
        seq: ledger::Seq,
        sale: Option<(CartId, u32)>,
    ) -> BoxFuture<'static, Option<u32>> {
        let Services {
            mut replicas,
            tentative,
            clock,
            ..
        } = self.services.clone();
        let payments = self.register.payments.clone();
        let began = clock.monotonic_time();

        Box::pin(async move {
            // Replicate the request first, because a lane that takes over the sale must know that the card
            // may have been charged.
            replicas.wait_for_replica(seq).await;
            let (cart, takeovers) = sale?;

            if clock.monotonic_time() - began > STALL_THRESHOLD {
                payments.catch_up(CATCH_UP_TIMEOUT).await;
            }

            // If this read misses a takeover, the card is charged for a sale that this lane no longer owns.
            // That charge is reversed later.
            tentative
                .read(|tables| StoreView::new(tables.committed()).takeover_lane(cart, takeovers))
                .ok()?
                .ok()?
        })
    }

    /// Returns the terminal options from the store's settings. They affect only the prompts, so a customer does not
    /// wait for settings that cannot be read.
    fn preferences(&self) -> TerminalPreferences {
        let settings = self.services.tentative.settings();
        settings.map_or_else(
            |error| {
                tracing::warn!(%error, "failed to read the settings; using the default terminal options");
                TerminalPreferences::default()
            },
            |settings| TerminalPreferences {
                language: settings.language,
                prompt_for_tip: settings.tips,
            },
        )
    }

    /// Returns the next request to send. Also aborts the open sale's request if it was canceled.
    fn next_request(&mut self, cards: &CardState, is_busy: bool) -> Option<CardRequest> {
        self.sent
            .retain(|number, _| cards.pending_request(*number).is_some());

        let open = cards.in_flight.as_deref();
        if let Some(open) = open
            && open.canceled
            && open.request.number != self.last_aborted
        {
            self.last_aborted = open.request.number;
            self.terminal.abort_request(&open.request);
        }

        if is_busy {
            return None;
        }

        let now = self.services.clock.monotonic_time();
        let is_due = |open: &&PendingCardRequest| {
            let again = self.sent.get(&open.request.number);
            again.is_none_or(|again| *again <= now)
        };

        // The open sale's request has priority, because a customer is waiting for it.
        match open {
            Some(open) => Some(open).filter(is_due),
            None => cards.deferred.values().find(is_due),
        }
        .map(|open| open.request.clone())
    }

    async fn on_response(&mut self, number: u64, answer: CardResponse, cards: &CardState) {
        // No status query was scheduled while the request was at the terminal.
        debug_assert!(self.sent.get(&number).is_none_or(|at| *at == Duration::MAX));

        let open = cards.in_flight.as_ref();
        let pause = if open.is_some_and(|open| open.request.number == number) {
            OPEN_RETRY_DELAY
        } else {
            UNRESOLVED_RETRY_DELAY
        };
        self.sent
            .insert(number, self.services.clock.monotonic_time() + pause);

        let settings = self.services.tentative.settings();
        if let Some(pending) = cards.pending_request(number)
            && settings.is_ok_and(|settings| settings.standalone_terminal)
        {
            self.outage.on_response(
                &pending.request,
                &answer,
                self.services.clock.monotonic_time(),
            );
        }

        // If the response cannot be made durable, the terminal is queried again later.
        let payments = &self.register.payments;
        if let Err(problem) = payments.submit_card_response(number, answer).await {
            tracing::warn!(?problem, "failed to record the card terminal's response");
        }
    }
}
