//! The work at this register: commands, approvals, suspended sales, gift card balances and attaching devices.

pub mod approvals;

use std::sync::Arc;
use std::time::Duration;

use api::{
    CommandRequest, CommandResult, LaneProblem, OpenSaleLocation, SuspendedSaleSummary, request,
};
use ledger::{AuditAction, AuditedChange};
use model::{Command, Event, ItemCommand, Refusal, SessionEvent};
use peripherals::{CardTerminal, ReceiptPrinter};
use replica::{LaneError, MANAGER_TIMEOUT};
use sale::BalanceElsewhere;

use crate::access::Caller;
use crate::guesses::{self, GuessLimit};
use crate::register::attached::AttachedDevices;
use crate::register::idle_lock::IdleLock;
use crate::register::inputs::Input;
use crate::register::needs::Scale;
use crate::shared::Answer;
use crate::store::Store;
use approvals::Approvals;

/// The maximum number of rows in one response.
const ROWS_MAX: usize = 100;

/// Passes commands to the register, and answers the queries that a cashier needs during a sale.
pub struct Checkout {
    pub(crate) store: Arc<Store>,
    pub(crate) approvals: Arc<Approvals>,
    pub(crate) idle_lock: Arc<IdleLock>,
    pub(crate) guesses: GuessLimit,
}

impl request::checkout::Handler for Checkout {
    type Caller = Caller;
    type Error = LaneProblem;

    async fn resumable_sales(&self, _: &Caller) -> Answer<Vec<SuspendedSaleSummary>> {
        let mut sales = self.sales_elsewhere().await?;
        sales.retain(|sale| sale.open_at.as_ref().is_some_and(|at| !at.is_reachable));
        sales.extend(self.suspended_sales(None, ROWS_MAX)?);
        Ok(sales)
    }

    async fn open_sales(&self, _: &Caller) -> Answer<Vec<SuspendedSaleSummary>> {
        Ok(self.sales_elsewhere().await?)
    }

    async fn gift_card(&self, _: &Caller, number: String) -> Answer<money::Money> {
        let number = &model::BearerCode::from(number.as_str());
        let guesses = &self.guesses;
        let now = self.store.core.clock.monotonic_time();
        guesses
            .check_allowed(now)
            .map_err(|refusal| self.store.refusal_problem(refusal))?;

        let card = model::LimitedResource::GiftCard(number.clone());
        self.store.look_up_in_chain(&card).await;
        let (here, elsewhere) = self.store.query(|queries| {
            let here = queries.store.credit_minor(&model::gift_card_key(number))?;
            let frozen = queries.store.frozen_minor(number)?;
            let here = here.map(|minor| minor.saturating_sub(frozen));
            Ok((here, sale::LiveQueries::balance_elsewhere(queries, &card)))
        })?;

        let is_known = here.is_some() || matches!(elsewhere, BalanceElsewhere::Units(_));
        if !is_known {
            guesses.record_miss(now);
        }

        let minor = here.unwrap_or(0).saturating_add(elsewhere.units());
        if minor <= 0 && elsewhere == BalanceElsewhere::Unanswered {
            let what = card.display_name().localize(self.store.locale());
            let refusal = Refusal::BalanceAtOtherStore { what };
            return self.store.refuse(refusal);
        }
        if is_known {
            let currency = self.store.view.borrow().currency;
            return Ok(money::Money::from_minor(minor, currency));
        }

        let number = number.into();
        let unknown = Refusal::UnknownGiftCard { number };
        self.store.confirm_missing(&unknown)?;
        self.store.refuse(unknown)
    }

    async fn explain_price(&self, _: &Caller) -> Answer<Vec<model::PromotionVerdict>> {
        self.store.explain_promotions()
    }

    async fn record_activity(&self, _: &Caller) -> Answer<()> {
        self.idle_lock.record_activity();
        Ok(())
    }
}

impl Checkout {
    /// Returns the result of the command with this id without executing it. If the lane never executed the
    /// command, the result is [`Refusal::NotExecuted`].
    pub async fn look_up_command(&self, id: String) -> CommandResult {
        let input = Input::Lookup { id };
        self.store.register.submit(input).await
    }

    /// Executes a register command. Returns once the command is durable or has been refused.
    pub async fn execute(&self, request: CommandRequest) -> CommandResult {
        let now = || self.store.core.clock.monotonic_time();
        let scanned_at =
            matches!(request.command, Command::Item(ItemCommand::Scan { .. })).then(now);
        let is_session = matches!(request.command, Command::Session(_));
        let _entry = is_session.then(|| self.idle_lock.begin_pin_entry());
        let result = self.screen_and_execute(request).await;
        let scan_time = scanned_at.map(|at| now().saturating_sub(at));
        self.store.metrics.record(&result, scan_time);

        for event in result.iter().flat_map(|output| &output.events) {
            if let Event::Session(
                SessionEvent::SignedIn { employee, .. }
                | SessionEvent::Unlocked { by: employee, .. }
                | SessionEvent::ManagerAccessStarted { employee, .. },
            ) = event
            {
                self.idle_lock.remember_pin(employee);
            }
        }
        result
    }

    async fn screen_and_execute(&self, mut request: CommandRequest) -> CommandResult {
        self.idle_lock.record_activity();
        if failpoints::is("sale-waits-for-quorum") {
            let mut view = self.store.view();
            let together = view.wait_for(|view| view.status.mode == api::Mode::Connected);
            drop(self.store.core.timeout(MANAGER_TIMEOUT, together).await);
        }

        // The request id is journaled, so it must not look like a card number. Such an id is hashed rather
        // than refused, because a random id can look like a card number by accident.
        if let Some(id) = request
            .id
            .as_mut()
            .filter(|id| catalog::contains_card_data(id))
        {
            *id = blake3::hash(id.as_bytes()).to_hex()[..8].to_owned();
        }

        if !guesses::has_guessable_code(&request.command) {
            return self.execute_in_turn(request).await;
        }

        let guesses = &self.guesses;
        let now = self.store.core.clock.monotonic_time();
        guesses
            .check_allowed(now)
            .map_err(|refusal| self.store.refusal_problem(refusal))?;

        let is_tender = guesses::is_tender(&request.command);
        let answer = self.execute_in_turn(request).await;
        if let Err(LaneProblem::Refused { refusal, .. }) = &answer
            && guesses::is_miss(refusal, is_tender)
        {
            guesses.record_miss(now);
        }
        answer
    }

    /// Returns a page of the suspended sales, quotes and orders, ordered by ticket.
    pub fn suspended_sales(
        &self,
        after: Option<&str>,
        limit: usize,
    ) -> Result<Vec<SuspendedSaleSummary>, LaneError> {
        let page = self
            .store
            .query(|queries| queries.store.suspended_sales_after(after, limit))?;
        let rows = page.into_iter().map(|(ticket, cart)| {
            let mut summary = self.summarize_cart(ticket, &cart);
            if summary.due.is_none() {
                summary.due = self.store.cart_total(&cart)?;
            }
            Ok(summary)
        });
        rows.collect()
    }

    fn summarize_cart(&self, ticket: String, cart: &model::Cart) -> SuspendedSaleSummary {
        let customer = cart.customer.as_ref();
        let tentative = &self.store.core.tentative;
        SuspendedSaleSummary {
            customer_name: customer.and_then(|(id, _)| tentative.customer_name(id)),
            ..SuspendedSaleSummary::from_cart(ticket, cart)
        }
    }

    /// Returns the sales that are open on other lanes. Sales on unreachable lanes come first.
    pub(crate) async fn sales_elsewhere(&self) -> Result<Vec<SuspendedSaleSummary>, LaneError> {
        let core = &self.store.core;
        core.replica.store_open_carts().await;

        let open = self.store.query(|queries| {
            let mut found = Vec::new();
            for lane in queries.store.lanes()? {
                if lane.lane != core.identity.lane
                    && let Some(open) = queries.store.open_sale_of(&lane)?
                {
                    found.push((lane, open));
                }
            }
            Ok(found)
        })?;

        let mut sales = Vec::new();
        for (lane, open) in open {
            let pieces = |line: &model::Line| line.quantity.pieces().map_or(1, i64::unsigned_abs);
            let at = OpenSaleLocation {
                lane: lane.number,
                cart: open.cart.id,
                is_reachable: core.replica.can_reach(&lane),
                lane_name: lane.name,
                items: open
                    .cart
                    .live_lines()
                    .map(pieces)
                    .fold(0, u64::saturating_add),
            };
            sales.push(SuspendedSaleSummary {
                open_at: Some(at),
                due: self.store.cart_total(&open.cart)?,
                ..self.summarize_cart(String::new(), &open.cart)
            });
        }

        sales.sort_by_key(|sale| sale.open_at.as_ref().map(|at| at.is_reachable));
        Ok(sales)
    }

    /// Replaces or removes the printer once the current job ends. Queued jobs go to the new printer.
    pub fn attach_printer(&self, printer: Option<Arc<dyn ReceiptPrinter>>) {
        self.devices().printer.send_replace(printer);
    }

    /// Replaces or removes the card terminal. Fails if a payment still needs the current one.
    pub async fn attach_terminal(&self, terminal: Option<Arc<dyn CardTerminal>>) -> Answer<()> {
        let input = Input::AttachTerminal(terminal);
        self.store.register.submit(input).await.map(drop)
    }

    pub fn attach_scale(&self, scale: Option<Arc<dyn Scale>>) {
        self.devices().scale.send_replace(scale);
    }

    /// Records in the audit trail that `author` changed a device.
    pub async fn audit_device_change(&self, author: &str, change: AuditedChange) {
        let action = AuditAction::Changed(vec![change]);
        if let Err(error) = self.store.register.append_audit(author, action).await {
            tracing::warn!(error, "failed to journal a device change");
        }
    }

    fn devices(&self) -> &AttachedDevices {
        &self.store.register.sources.devices
    }

    /// Returns the time since anyone last used the register.
    pub fn idle_time(&self) -> Duration {
        self.idle_lock.idle_time()
    }

    /// Keeps the cashier signed in through a close of the lane, so that scans made during a restart are sold.
    pub fn stay_unlocked_at_close(&self) {
        self.store.core.stays_unlocked.get_or_init(|| ());
    }
}
