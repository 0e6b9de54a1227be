//! Decides commands and prices the open cart, using the lane's current tentative state.

use std::sync::Arc;

use api::LaneProblem;
use catalog::{Reference, Settings};
use ledger::{TableError, contain_panic};
use model::{
    CardEvent, CartEvent, Event, Keys, LimitedResource, LocalTime, Refusal, Register, SaleEvent,
    SessionEvent,
};
use peripherals::CardTerminal;
use replica::LaneTables;
use sale::{Context, DecideError, Need, price_cart};

use super::books::BookCache;
use super::freshness::Freshness;
use super::handle::{CATCH_UP_INTERVAL, RegisterRequest};
use super::queries::LaneQueries;
use super::{CartPricing, RegisterDeps, RegisterTask};
use crate::shared::{Answer, Core};

/// The store's state, settings and current time, captured once for a group of commands.
pub struct StoreSnapshot<'a> {
    queries: LaneQueries<'a>,
    settings: Arc<Settings>,
    now: LocalTime,
}

/// The parts of the view that are derived from the register after each group of commands.
pub(super) struct Display {
    priced: Result<Option<CartPricing>, TableError>,
    pub keys: Keys,
}

pub fn unreadable_problem(error: impl std::fmt::Display) -> LaneProblem {
    LaneProblem::internal(format!("The store's data cannot be read: {error}"))
}

/// Marks the counts that need a recount because this lane's time may be wrong.
fn doubt_counts(events: &mut [Event], core: &Core) {
    for event in events {
        if let Event::Stock(model::StockEvent::StockCounted { count, .. }) = event {
            count.is_clock_in_doubt |= core.replica.is_time_unconfirmed();
        }
    }
}

/// The result of deciding a command.
pub enum DecideOutcome {
    /// The command's events, and the problem if it was refused.
    Made(Vec<Event>, Option<LaneProblem>),
    /// This data must be fetched before the command can be decided.
    Needs(Vec<Need>),
    /// The command needs a record that may be among the entries that this lane is receiving.
    Later,
}

impl RegisterTask {
    pub(super) fn store_snapshot<'a>(&mut self, tables: &'a LaneTables<'a>) -> StoreSnapshot<'a> {
        let queries = LaneQueries::new(tables, &self.parts.sources);
        // If the cluster version cannot be read, the previous value is kept, which is safe because the version
        // never decreases.
        if let Ok(version) = queries.store.cluster_version() {
            self.cluster_version = version;
        }

        let settings = queries.store.settings();
        let wall_ms = self.core.clock.wall_ms();
        let now = self.time.local_time(wall_ms, &settings.time_zone);
        StoreSnapshot {
            queries,
            settings,
            now,
        }
    }

    pub(super) fn decide(
        &mut self,
        snapshot: &StoreSnapshot<'_>,
        request: &RegisterRequest,
    ) -> DecideOutcome {
        if let super::inputs::Input::AttachTerminal(terminal) = &request.input {
            let devices = &self.parts.sources.devices;
            let register = &self.current.register;
            let replaced =
                devices.replace_terminal(terminal.clone(), register, snapshot.settings.language);
            return DecideOutcome::Made(Vec::new(), replaced.err());
        }
        // The window resends an unanswered command, so restarting after a panic here would only repeat it.
        let decided = contain_panic(|| self.try_decide(snapshot, request)).unwrap_or_else(|| {
            let message = i18n::register::INTERNAL_ERROR.localize(snapshot.settings.locale());
            Err(LaneProblem::unavailable(message))
        });
        if let Ok(DecideOutcome::Made(events, problem)) = &decided {
            contain_panic(|| self.record_decision(snapshot, request, events, problem.as_ref()));
        }
        decided.unwrap_or_else(|problem| DecideOutcome::Made(Vec::new(), Some(problem)))
    }

    fn record_decision(
        &self,
        snapshot: &StoreSnapshot<'_>,
        request: &RegisterRequest,
        events: &[Event],
        problem: Option<&LaneProblem>,
    ) {
        let register = &self.current.register;
        if register.training.is_some() {
            return;
        }

        let recorder = &self.core.flight;
        let cart = register.cart.as_ref();
        let priced = self.priced.as_ref();
        if let super::inputs::Input::Command(api::CommandRequest { command, .. }) = &request.input {
            if let Some(LaneProblem::Refused { refusal, .. }) = problem {
                let total = priced.map(|priced| priced.totals.total);
                return recorder.record_refusal(
                    command,
                    refusal,
                    cart,
                    total,
                    &snapshot.queries.store,
                );
            }
            recorder.record_success(command, events, cart);
        }
        recorder.record_offline_cards(events);
        recorder.record_sale(events, priced.map_or(&[], |priced| &priced.used_up));
    }

    fn try_decide(
        &mut self,
        snapshot: &StoreSnapshot<'_>,
        RegisterRequest {
            input,
            lookups,
            wait_budget,
        }: &RegisterRequest,
    ) -> Answer<DecideOutcome> {
        let parts = &self.parts;
        let register = &self.current.register;
        let StoreSnapshot {
            queries, settings, ..
        } = snapshot;
        let store = &queries.store;
        let shares = parts.sources.reservations.shares();
        let reservations = self.core.reservations(&shares, store);

        let books = &mut self.books;
        let decision = with_context(parts, books, register, snapshot, |context| {
            let context = Context {
                lookups: Some(lookups),
                reservations,
                ..context
            };
            input.decide(register, &context)
        });
        let decision = decision.map_err(unreadable_problem)?;
        let decision = unless_receipt_unavailable(decision, queries);
        store.check_read_errors().map_err(unreadable_problem)?;
        Ok(match decision {
            Ok(events) => {
                let saved = (self.outbox).save_events(&self.core, store, events, input.id());
                let mut events = saved.map_err(|reason| {
                    LaneProblem::unavailable(
                        i18n::register::CannotSave { reason }.localize(settings.locale()),
                    )
                })?;
                doubt_counts(&mut events, &self.core);
                let terminal = parts.sources.devices.terminal.borrow().clone();
                set_terminal_route(&mut events, terminal.as_deref());
                parts.sources.reservations.spend_shares(&events);
                if let Some(Event::Session(SessionEvent::DateConfirmed { at, .. })) =
                    events.last_mut()
                {
                    *at = self.time.correct_offset(*at, &settings.time_zone);
                }
                DecideOutcome::Made(events, None)
            }
            Err(DecideError::Refused(refusal)) => {
                let doubt = queries.doubt(&refusal);
                if doubt.is_some()
                    && *wait_budget > CATCH_UP_INTERVAL
                    && queries.freshness() == Freshness::CatchingUp
                {
                    return Ok(DecideOutcome::Later);
                }

                let mut refusal = doubt.unwrap_or(refusal);
                let events = with_context(parts, books, register, snapshot, |context| {
                    input.events_of_refusal(register, &refusal, &context)
                });
                let mut events = events.map_err(unreadable_problem)?;
                if refusal == Refusal::WrongPin
                    && events
                        .iter()
                        .any(|event| blames_missing_employee(event, queries))
                {
                    refusal = Refusal::NotReady;
                    events.clear();
                }

                crate::flight::log_refusal(&refusal);
                let problem = LaneProblem::from_refusal(refusal, settings.locale());
                DecideOutcome::Made(events, Some(problem))
            }
            Err(DecideError::Needs(needs)) => DecideOutcome::Needs(needs),
        })
    }

    /// Prices the open cart and computes the keys. A cart that cannot be priced is shown without totals, so that
    /// the lane still starts and the cashier can void it.
    pub(super) fn prepare_display(&mut self, snapshot: &StoreSnapshot<'_>) -> Display {
        let priced = contain_panic(|| self.try_price_cart(snapshot)).unwrap_or(Ok(None));

        let totals = priced.iter().flatten().map(|priced| &priced.totals).next();
        let keys = contain_panic(|| {
            let register = &self.current.register;
            register.cashier.as_ref()?;
            let compute = |context: Context<'_>| sale::keys(register, totals, &context);
            with_context(&self.parts, &mut self.books, register, snapshot, compute).ok()
        });

        let keys = keys.flatten().unwrap_or_default();
        Display { priced, keys }
    }

    pub(super) fn set_display(&mut self, display: Display) {
        self.keys = display.keys;
        match display.priced {
            Ok(priced) => self.priced = priced,
            Err(error) => tracing::error!(%error, "the cart cannot be priced for the screen"),
        }
    }

    fn try_price_cart(
        &mut self,
        snapshot: &StoreSnapshot<'_>,
    ) -> Result<Option<CartPricing>, TableError> {
        let Some(cart) = &self.current.register.active_register().cart else {
            return Ok(None);
        };
        let store = &snapshot.queries.store;
        let book = self.books.get_or_compile(cart.book, store)?;
        let (at, newest_total) = match cart.phase {
            model::CartPhase::Paying { at, .. } => (at, None),
            model::CartPhase::Selling => {
                let newest = self.books.get_or_compile(store.version(), store)?;
                let total = sale::repriced_total(cart, store, &newest, snapshot.now);
                (snapshot.now, total)
            }
        };
        let used_up = sale::unavailable_promotions(cart, &book, at, self.core.is_offline());
        let totals = price_cart(cart, &book, at, snapshot.settings.currency);
        let hints = sale::promotion_hints(cart, &book, at, &totals);
        Ok(Some(CartPricing {
            totals,
            hints,
            used_up,
            newest_total,
        }))
    }
}

/// Like [`BookCache::with_context`], with the register's terminal, hash key and PIN check.
fn with_context<T>(
    parts: &RegisterDeps,
    books: &mut BookCache,
    register: &Register,
    snapshot: &StoreSnapshot<'_>,
    compute: impl FnOnce(Context<'_>) -> T,
) -> Result<T, TableError> {
    books.with_context(register, &snapshot.queries, snapshot.now, |context| {
        compute(Context {
            keyed_hash: &|text| keyed_hash(&parts.hash_key, text),
            pin_matches: parts.pin_check.as_ref(),
            ..context
        })
    })
}

/// Asks the cashier to try again if a sealed receipt is still being fetched. Without it, a refund cannot be
/// compared with earlier returns. The sale can still be edited, suspended or voided.
fn unless_receipt_unavailable(
    decision: Result<Vec<Event>, DecideError>,
    queries: &LaneQueries<'_>,
) -> Result<Vec<Event>, DecideError> {
    let Some(receipt) = queries.unavailable_receipt.take() else {
        return decision;
    };
    let is_payment = |event: &Event| {
        matches!(
            event,
            Event::Cart(CartEvent::TenderStarted { .. }) | Event::Sale(SaleEvent::Completed { .. })
        )
    };
    match &decision {
        Ok(events) if events.iter().any(is_payment) => {}
        Err(DecideError::Refused(Refusal::UnknownReceipt { .. })) => {}
        _ => return decision,
    }
    let name = LimitedResource::Refund(receipt).display_name();
    let what = name.localize(queries.store.settings().locale());
    Err(DecideError::Refused(Refusal::NotConfirmed { what }))
}

/// Whether an event counts a wrong PIN against an employee whom this lane may not have received yet.
fn blames_missing_employee(event: &Event, queries: &LaneQueries<'_>) -> bool {
    matches!(event, Event::Session(SessionEvent::SignInFailed { employee, .. }) if queries.may_lack_employee(employee))
}

fn keyed_hash(key: &[u8; 32], text: &str) -> u64 {
    let hash = blake3::keyed_hash(key, text.as_bytes());
    u64::from_be_bytes(std::array::from_fn(|at| hash.as_bytes()[at]))
}

/// Adds the terminal's address to new card requests, so that a lane that takes over the sale can reach the
/// terminal.
fn set_terminal_route(events: &mut [Event], terminal: Option<&dyn CardTerminal>) {
    for event in events {
        if let Event::Card(CardEvent::CardRequested { request }) = event
            && request.inherited.is_none()
            && request.route.is_none()
        {
            request.route = terminal.map(CardTerminal::route);
        }
    }
}
