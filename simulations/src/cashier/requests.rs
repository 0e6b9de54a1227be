//! Sends a cashier's commands to a lane. Each command has a unique id and is retried under that id, across
//! crashes and restarts, until the lane responds. Every retry must get the same response.

use std::collections::BTreeMap;
use std::time::Duration;

use api::{CommandOutput, CommandRequest, LaneProblem};
use ledger::{Head, LaneId};
use model::{
    BusinessDay, Command, Event, LocalTime, Refusal, SaleEvent, SessionCommand, TenderCommand,
};
use tokio::time::{Instant, sleep};

use super::{POLL_INTERVAL, SimCashier};
use crate::accounts::ObservedResponse;
use crate::checks::{Check, Excuse};
use crate::commands::{approved, at_risk, sign_in_as};
use crate::fixtures;
use crate::store::SimProcess;

/// The delay before retrying a command that reached the lane while it was shutting down.
const RETRY_DELAY: Duration = Duration::from_millis(100);

impl SimCashier {
    /// Executes a command that must succeed. A refusal is a violation.
    pub(super) async fn expect_ok(&mut self, command: impl Into<Command>) -> Option<CommandOutput> {
        let command = command.into();
        let response = self.send_command(command.clone()).await;
        self.handle_response(&command, response, |_| false)
    }

    /// Tracks a command's output, or reports its refusal unless that is expected.
    pub(super) fn handle_response(
        &mut self,
        command: &Command,
        response: Result<CommandOutput, Refusal>,
        is_expected: impl Fn(&Refusal) -> bool,
    ) -> Option<CommandOutput> {
        match &response {
            Ok(done) => self.track(done),
            Err(refusal) if is_expected(refusal) => {}
            Err(refusal) => self.report_refusal(command, refusal),
        }
        response.ok()
    }

    /// Executes a command approved by the employee `by`. A refusal is a violation.
    pub(super) async fn expect_approved(
        &mut self,
        by: &str,
        command: impl Into<Command>,
    ) -> Option<CommandOutput> {
        self.expect_ok(with_approval(by, command)).await
    }

    /// Sends a command that suspends the sale, and returns the ticket.
    pub(super) async fn expect_ticket(&mut self, command: Command) -> Option<String> {
        match self.expect_ok(command).await?.events.pop()? {
            Event::Sale(SaleEvent::Suspended { ticket, .. }) => Some(ticket),
            _ => None,
        }
    }

    /// Returns the lane's journal heads: the head of every journal that it has a copy of. The map is empty if
    /// the lane is not running.
    pub(super) fn journal_heads(&self) -> BTreeMap<LaneId, Head> {
        let Some(process) = self.slot.process() else {
            return BTreeMap::new();
        };
        let mut heads = process.lane.store.journal().heads();
        // A peer's journal may be replicated before that peer is admitted to the store, so skip unknown
        // lanes.
        if let Ok(lanes) = process.lane.store.view_committed(|view| view.lanes()) {
            let own = process.lane_id();
            heads.retain(|id, _| *id == own || lanes.iter().any(|known| known.lane == *id));
        }
        // A sequence number does not identify an entry of a journal that has forked.
        heads.retain(|lane, _| !self.store.may_have_forked(*lane));
        heads
    }

    /// Returns the timing of the last command, taking the current time as the response time.
    pub(super) fn observed_response(&self) -> ObservedResponse {
        ObservedResponse::now(
            &self.slot.name,
            self.requested_at,
            self.store.timeline.elapsed_ms(),
        )
    }

    /// Reports an unexpected refusal as a violation.
    pub(super) fn report_refusal(&self, command: &Command, refusal: &Refusal) {
        let timeline = &self.store.timeline;
        let is_justified = match refusal {
            Refusal::CustomersNotSynced => {
                timeline.excuse_if(Excuse::LaneBehind, self.may_lack_customers())
                    || timeline.excuse_if(Excuse::LostDisk, self.needs_lost_customer(command))
            }
            Refusal::UnknownCustomer { customer } => {
                timeline.excuse_if(Excuse::LostDisk, self.is_customer_lost(customer))
            }
            _ => false,
        };
        if is_justified {
            return;
        }
        let message = format!("{command:?} was refused: {refusal}");
        self.report_violation(Check::NeverBlocked, message);
    }

    pub(super) fn report_violation(&self, check: Check, message: impl Into<String>) {
        self.slot.record_violation(check, message);
    }

    /// Sends a command and retries until the lane responds, even across restarts.
    pub(super) async fn send_command(
        &mut self,
        command: Command,
    ) -> Result<CommandOutput, Refusal> {
        if self.store.steering.is_halted()
            && !self.is_paying
            && self.store.takeover_lock.try_lock().is_ok()
        {
            self.halted.notify_one();
            std::future::pending::<()>().await;
        }

        let approved = self.with_manager(&command);
        match (Box::pin(self.send_until_answered(command)).await, approved) {
            (Err(Refusal::NotAllowed { .. } | Refusal::RoleLimit { .. }), Some(approved)) => {
                Box::pin(self.send_until_answered(approved)).await
            }
            (response, _) => response,
        }
    }

    /// Returns a command as the manager approves it, if it may need that: a tender can exceed the cashier's limit
    /// on unverified value, and a store can have its own permissions and role limits.
    fn with_manager(&self, command: &Command) -> Option<Command> {
        let is_tender = matches!(
            command,
            Command::Tender(TenderCommand::TenderCash { .. } | TenderCommand::Tender { .. })
        );
        if !is_tender && self.store.scenario.own_store.is_none() {
            return None;
        }

        let command = match command {
            Command::Session(SessionCommand::Approved { command, .. }) => command,
            command => command,
        };
        Some(with_approval(fixtures::MANAGER_ID, command.clone()))
    }

    /// Returns the id of this cashier's command with this number.
    pub(super) fn request_id(&self, number: u64) -> String {
        format!("{}-{number}", self.slot.name)
    }

    async fn send_until_answered(&mut self, command: Command) -> Result<CommandOutput, Refusal> {
        self.commands += 1;
        self.slot.set_command_count(self.commands);
        self.requested_at = Instant::now();
        let request = CommandRequest {
            id: Some(self.request_id(self.commands)),
            command,
        };
        let mut lost_response: Option<CommandOutput> = None;
        loop {
            match self.try_send(&request).await {
                Some(Ok(done)) => {
                    if let Some(before) = &lost_response {
                        // Responses are compared as a client receives them, which is without personal details.
                        let sent =
                            |output| serde_json::to_string(output).expect("a response encodes");
                        let is_same = sent(before) == sent(&done);
                        self.slot.require(Check::Idempotent, is_same, || {
                            format!(
                                "command {:?} first returned {lost_response:?} \
                                 and then {done:?}",
                                request.id
                            )
                        });
                    }
                    self.check_dates(&done);
                    // Occasionally simulate a response that is lost on its way from the lane to the UI.
                    let lost_permille = self.workload.lost_responses_permille;
                    if lost_response.is_none() && self.rng.chance_permille(lost_permille) {
                        lost_response = Some(done);
                        continue;
                    }
                    return Ok(done);
                }
                Some(Err(LaneProblem::Refused { refusal, .. })) => match refusal {
                    Refusal::DateUncertain { day, time }
                    | Refusal::DateDisputed { day, time, .. } => {
                        let (day, time) = self.corrected_date().unwrap_or((day, time));
                        let day = day.to_string();
                        let command = Command::Session(SessionCommand::ConfirmDate { day, time });
                        self.try_send(&CommandRequest { id: None, command }).await;
                        sleep(RETRY_DELAY).await;
                    }
                    Refusal::Locked => self.unlock().await,
                    refusal => return Err(refusal),
                },
                Some(Err(LaneProblem::Stopped { .. })) if self.slot.may_be_stopped() => {
                    self.store.counters.lock().rejected_commands += 1;
                    sleep(POLL_INTERVAL).await;
                }
                Some(Err(LaneProblem::Stopped { message })) => {
                    // A lane that doubts its identity stops first, and then records why.
                    sleep(POLL_INTERVAL).await;
                    if !self.slot.doubts_identity() {
                        self.report_violation(
                            Check::NeverBlocked,
                            format!("the lane stopped: {message}"),
                        );
                    }
                }
                Some(Err(_)) | None => sleep(RETRY_DELAY).await,
            }
        }
    }

    /// Unlocks a lane that was shut down, as the cashier who was signed in.
    async fn unlock(&mut self) {
        let employee = self
            .slot
            .process()
            .and_then(|process| Some(process.lane.store.working_register().cashier?.employee));
        let mut response = None;
        if let Some(employee) = employee {
            let command = sign_in_as(&employee.0);
            response = self.try_send(&CommandRequest { id: None, command }).await;
        }
        if let Some(Err(LaneProblem::Refused {
            refusal: Refusal::WrongPin,
            ..
        })) = response
        {
            self.report_violation(Check::NeverBlocked, "it called a correct PIN wrong");
        }
        if !matches!(response, Some(Ok(_))) {
            sleep(RETRY_DELAY).await;
        }
    }

    /// Returns today's date and the time, if the lane's guess is so far off that anybody would notice.
    fn corrected_date(&self) -> Option<(BusinessDay, String)> {
        let guess = self.slot.process()?.view().now;
        let unix_ms = crate::clock::start_unix_ms() + self.store.timeline.elapsed_ms();
        let now = LocalTime { unix_ms, ..guess };

        let is_obvious = guess.unix_ms.abs_diff(unix_ms) > 2 * 86_400_000;
        is_obvious.then(|| (now.business_day(), now.format_time()))
    }

    /// Checks that every event is dated within a month of the true time. In every scenario, clocks start
    /// within a day of the true time, so a larger error means that the lane trusted a broken clock.
    fn check_dates(&self, done: &CommandOutput) {
        let true_ms = crate::clock::start_unix_ms() + self.store.timeline.elapsed_ms();
        for at in done.events.iter().filter_map(ledger::event_time) {
            if at.unix_ms.abs_diff(true_ms) > 30 * 86_400_000 {
                self.report_violation(Check::MonotonicTime, format!("an event is dated {at}"));
            }
        }
    }

    /// Sends the request once. Returns `None` if the process exited before its response was received.
    async fn try_send(&mut self, request: &CommandRequest) -> Option<api::CommandResult> {
        let running = self.process.wait_for(Option::is_some).await.ok()?.clone();
        let SimProcess { lane, run, .. } = running?;
        let sent_at = Instant::now();
        let waits = lane.store.reservation_wait_stats();
        let response = tokio::select! {
            biased;
            _ = self.process.changed() => return None,
            response = lane.checkout.execute(request.clone()) => response,
        };
        if !self.slot.is_current_incarnation(run) {
            return None;
        }
        tracing::trace!("{} {:?} -> {response:?}", self.slot.name, request.command);
        let has_reserved = lane.store.reservation_wait_stats() != waits;
        let is_partial = response
            .as_ref()
            .is_ok_and(|done| done.events.iter().all(|event| event.receipt().is_none()));
        self.store.check_latency(
            &self.slot,
            &request.command,
            sent_at,
            has_reserved || is_partial,
        );
        if response.is_ok() {
            self.store
                .work
                .record_command(&request.command, self.store.timeline.elapsed_ms());
        }
        Some(response)
    }
}

/// Wraps a command in the approval of the employee `by`.
pub(super) fn with_approval(by: &str, command: impl Into<Command>) -> Command {
    approved(command.into(), by, fixtures::PIN, "asked for")
}

/// Has a manager accept the risk of a command.
pub(super) fn approve_risk(command: &Command) -> Command {
    with_approval(fixtures::MANAGER_ID, at_risk(command.clone(), "a regular"))
}
