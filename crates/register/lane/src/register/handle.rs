//! The handle to this lane's register, and the state that the register publishes.

use std::sync::Arc;
use std::time::Duration;

use api::{CommandRequest, CommandResult, LaneProblem};
use ledger::{AuditAction, Fact, Seq};
use model::{CardResponse, LocalTime};
use peripherals::{CardPayments, LaneEvent, RegisterLink, RegisterState};
use replica::{FlushSignal, LaneError};
use sale::{Lookups, Need};
use storage::StorageError;
use tokio::sync::{broadcast, mpsc, oneshot, watch};

use super::inputs::Input;
use super::needs::{NeedSources, SCAN_WAIT_MAX, TENDER_WAIT_MAX};

/// How often a command is decided again while this lane catches up. A scan cannot wait this long.
pub(super) const CATCH_UP_INTERVAL: Duration = Duration::from_millis(100);

/// A receipt's position in the journal, used to count unreplicated receipts.
#[derive(Clone, Copy, Debug)]
pub struct ReceiptMark {
    pub seq: Seq,
    pub at: LocalTime,
}

/// An input, together with the data fetched for it so far.
pub struct RegisterRequest {
    pub(super) input: Input,
    pub(super) lookups: Lookups,
    /// How much longer the input may wait for other lanes.
    pub(super) wait_budget: Duration,
}

pub(super) enum Reply {
    Decided(CommandResult),
    /// This data must be fetched before the request can be decided.
    Needs(Box<RegisterRequest>, Vec<Need>),
    /// The request must be submitted again after [`CATCH_UP_INTERVAL`].
    Later(Box<RegisterRequest>),
}

pub(super) type Request = (RegisterRequest, oneshot::Sender<Reply>);
/// A request to journal facts from outside the register. The channel receives the last sequence number once
/// the facts are durable.
pub(super) enum FactWrite {
    Plain(Vec<Fact>, oneshot::Sender<Result<Seq, StorageError>>),
    /// The customer events among these facts are also carried out in the directory.
    Customers(Vec<Fact>, oneshot::Sender<Result<Seq, LaneError>>),
}

/// A handle to the register. Cloning returns another handle to the same register. The register closes when
/// the last handle is dropped.
#[derive(Clone)]
pub struct RegisterHandle {
    pub(super) requests: mpsc::Sender<Request>,
    pub(super) fact_writes: mpsc::Sender<FactWrite>,
    pub state: watch::Receiver<Arc<RegisterState>>,
    pub events: broadcast::Sender<Arc<LaneEvent>>,
    pub sources: Arc<NeedSources>,
    pub(crate) flush_signal: FlushSignal,
    /// Held while an edit is being journaled, so that each edit sees the one before it.
    pub(crate) edit_turn: Arc<tokio::sync::Mutex<()>>,
}

impl RegisterHandle {
    /// Executes a command. Returns once its events are durable or it has been refused.
    pub async fn execute(&self, request: CommandRequest) -> CommandResult {
        self.submit(Input::Command(request)).await
    }

    /// Submits an input to the register and fetches any data that the register needs, without blocking other
    /// commands. Returns once the resulting events are durable or the input has been refused. [`Lookups`]
    /// limits the number of fetch rounds.
    pub async fn submit(&self, input: Input) -> CommandResult {
        let closing = || LaneProblem::unavailable(self.closing_message());
        let wait_budget = if input.awaits_store() {
            TENDER_WAIT_MAX
        } else {
            SCAN_WAIT_MAX
        };
        let mut request = RegisterRequest {
            input,
            lookups: Lookups::default(),
            wait_budget,
        };
        let clock = &self.sources.core.clock;
        let deadline = clock.monotonic_time() + wait_budget;

        loop {
            let (reply, answer) = oneshot::channel();
            let sent = self.requests.send((request, reply)).await;
            sent.map_err(|_| closing())?;

            match answer.await.map_err(|_| closing())? {
                Reply::Decided(answer) => return answer,
                Reply::Needs(again, needs) => {
                    request = *again;
                    self.sources
                        .fetch(needs, &mut request.lookups, &mut request.wait_budget)
                        .await;
                }
                Reply::Later(again) => {
                    request = *again;
                    clock.sleep(CATCH_UP_INTERVAL).await;
                    request.wait_budget = deadline.saturating_sub(clock.monotonic_time());
                }
            }
        }
    }

    /// Appends to the audit trail and returns the last entry's sequence number once it is durable.
    pub async fn append_audit(&self, by: &str, action: AuditAction) -> Result<Seq, String> {
        self.append_facts(audit_facts(by, action)).await
    }

    /// Appends facts in one write and returns the last entry's sequence number once it is durable. Fails if
    /// the lane has stopped or is closing.
    pub(crate) async fn append_facts(&self, facts: Vec<Fact>) -> Result<Seq, String> {
        self.unless_stopped(self.write_facts(facts)).await
    }

    /// Appends facts and offers them to the store at once.
    pub(crate) async fn append_and_flush(&self, facts: Vec<Fact>) -> Result<Seq, String> {
        let seq = self.append_facts(facts).await?;
        self.flush_signal.flush(seq);
        Ok(seq)
    }

    /// Like [`RegisterHandle::append_facts`], but also carries out the facts' customer events, atomically.
    pub(crate) async fn change_customers(&self, facts: Vec<Fact>) -> Result<Seq, String> {
        let _turn = self.sources.core.customers.scrub_turn.lock().await;
        let (reply, written) = oneshot::channel();
        let request = FactWrite::Customers(facts, reply);
        let write = async {
            self.fact_writes.send(request).await.ok()?;
            written.await.ok()
        };
        self.unless_stopped(write).await
    }

    async fn unless_stopped<E: ToString>(
        &self,
        write: impl Future<Output = Option<Result<Seq, E>>>,
    ) -> Result<Seq, String> {
        let mut state = self.state.clone();
        let stopped = async move {
            state
                .wait_for(|now| now.stopped.is_some())
                .await
                .ok()?
                .stopped
                .clone()
        };
        let written = tokio::select! {
            biased;
            reason = stopped => reason.map(Err),
            written = write => written.map(|done| done.map_err(|error| error.to_string())),
        };
        written.unwrap_or_else(|| Err(self.closing_message()))
    }

    fn closing_message(&self) -> String {
        let locale = self.sources.core.locale();
        i18n::register::SHUTTING_DOWN.localize(locale).to_owned()
    }

    pub(crate) async fn write_facts(&self, facts: Vec<Fact>) -> Option<Result<Seq, StorageError>> {
        let (reply, written) = oneshot::channel();
        self.fact_writes
            .send(FactWrite::Plain(facts, reply))
            .await
            .ok()?;
        written.await.ok()
    }

    pub fn link_for_peripherals(&self) -> RegisterLink {
        RegisterLink {
            state: self.state.clone(),
            events: self.events.clone(),
            printer: self.sources.devices.printer.subscribe(),
            terminal: self.sources.devices.terminal.subscribe(),
            is_terminal_down: self.sources.devices.is_terminal_down.clone(),
            payments: Arc::new(self.clone()),
        }
    }
}

#[async_trait::async_trait]
impl replica::OwnJournal for RegisterHandle {
    async fn write_facts(&self, facts: Vec<Fact>) -> Option<Result<Seq, StorageError>> {
        RegisterHandle::write_facts(self, facts).await
    }

    async fn append_facts(&self, facts: Vec<Fact>) -> Result<Seq, String> {
        RegisterHandle::append_facts(self, facts).await
    }

    fn is_stopped(&self) -> bool {
        self.state.borrow().stopped.is_some()
    }

    async fn finished(&self) {
        let mut state = self.state.clone();
        while state.changed().await.is_ok() {}
    }
}

#[async_trait::async_trait]
impl CardPayments for RegisterHandle {
    async fn submit_card_intent(&self, number: u64, intent: String) -> CommandResult {
        self.submit(Input::CardIntent { number, intent }).await
    }

    async fn submit_card_response(&self, number: u64, answer: CardResponse) -> CommandResult {
        self.submit(Input::Card { number, answer }).await
    }

    async fn catch_up(&self, limit: Duration) {
        self.sources.catch_up(limit).await;
    }

    async fn knows_decisions(&self, deferred: &model::PendingCardRequest) -> bool {
        let known = self.sources.knows_decisions(&deferred.lanes_off).await;
        known.unwrap_or_else(|error| {
            tracing::warn!(%error, "failed to check whether this lane has caught up");
            false
        })
    }
}

/// Returns the fact for an event that no request has caused.
pub fn event_fact(event: model::Event) -> Fact {
    Fact::Register {
        event,
        request: None,
    }
}

/// Splits an action into facts that each fit in one entry.
pub fn audit_facts(by: &str, action: AuditAction) -> Vec<Fact> {
    /// The number of changes that fit in one entry, even if each has the maximum length.
    const CHANGES_PER_ENTRY: usize = 125;
    let actions = match action {
        AuditAction::Changed(all) => all
            .chunks(CHANGES_PER_ENTRY)
            .map(|part| AuditAction::Changed(part.to_vec()))
            .collect(),
        other => vec![other],
    };
    let fact = |action| Fact::Audit {
        by: by.to_owned(),
        action,
    };
    actions.into_iter().map(fact).collect()
}
