//! The way to the register of this lane, and what it shows of itself.

use std::sync::Arc;

use api::{Answer, CommandRequest, Problem};
use ledger::{AuditAction, Entry, Fact, Seq};
use money::Money;
use promotions::Hint;
use sale::{
    CardAnswer, CardStored, Event, LocalTime, Lookups, Need, Register, Signing, Totals, UsedUp,
};
use schemars::JsonSchema;
use serde::Serialize;
use storage::StorageError;
use tokio::sync::{broadcast, mpsc, oneshot, watch};

use crate::register::inputs::Input;
use crate::register::needs::{NeedSources, PATIENCE};

/// The register as it stands, durable.
#[derive(Clone, Debug, Default)]
pub struct RegisterState {
    pub register: Register,
    /// What the open cart costs.
    pub totals: Option<Totals>,
    /// What its customer could still get for a little more.
    pub hints: Vec<Hint>,
    /// Promotions that it would have but for their limits.
    pub used_up: Vec<UsedUp>,
    /// What it would cost with the newest prices and promotions, where it has older ones.
    pub newest_total: Option<Money>,
    /// Number of the newest journal entry.
    pub seq: Seq,
    /// Why the journal cannot be made durable, if it cannot.
    pub stopped: Option<String>,
}

/// An event that has become durable on this lane.
#[derive(Clone, Debug, Serialize, JsonSchema)]
pub struct LaneEvent {
    pub seq: Seq,
    pub event: Event,
}

/// A receipt in the journal, for counting what is not shared yet.
#[derive(Clone, Copy, Debug)]
pub struct ReceiptMark {
    pub seq: Seq,
    pub at: LocalTime,
}

/// An input, and what was fetched for it.
pub struct RegisterRequest {
    pub(super) input: Input,
    pub(super) lookups: Lookups,
}

pub(super) enum Reply {
    Decided(Answer),
    /// These are to be fetched for the question first.
    Needs(Box<RegisterRequest>, Vec<Need>),
}

pub(super) type Request = (RegisterRequest, oneshot::Sender<Reply>);
/// Facts from outside the register, and the number of the last one once they are durable.
pub(super) type Carry = (Vec<Fact>, oneshot::Sender<Result<Seq, StorageError>>);

/// The way to the register. Clones share it; it closes with the last one.
#[derive(Clone)]
pub struct RegisterHandle {
    pub(super) requests: mpsc::Sender<Request>,
    pub(super) carries: mpsc::Sender<Carry>,
    pub state: watch::Receiver<Arc<RegisterState>>,
    pub(super) events: broadcast::Sender<Arc<LaneEvent>>,
    pub sources: Arc<NeedSources>,
}

impl RegisterHandle {
    /// Carries a command out; returns once its events are durable, or it was refused.
    pub async fn command(&self, request: CommandRequest) -> Answer {
        self.decided(Input::Command(request)).await
    }

    /// Takes the card terminal's answer to the question with this number; returns once what it leads
    /// to is durable.
    pub async fn card_answered(&self, number: u64, answer: CardAnswer) -> Answer {
        self.decided(Input::Card { number, answer }).await
    }

    /// Takes what became of a card that was read while the acquirer could not be reached.
    pub async fn card_charged(&self, stored: Box<CardStored>, answer: CardAnswer) -> Answer {
        self.decided(Input::Charged { stored, answer }).await
    }

    /// Writes down what happened with the signing device; returns once that is durable.
    pub async fn signing(&self, what: Signing) -> Answer {
        self.decided(Input::Signing(what)).await
    }

    /// Has the register decide, and fetches what it needs for that, while it serves others; returns once what it leads
    /// to is durable, or it was refused. [`Lookups`] bounds how often it may need something.
    pub async fn decided(&self, input: Input) -> Answer {
        let closing = || Problem::Unavailable {
            message: "This lane is closing.".to_owned(),
        };
        let mut question = RegisterRequest {
            input,
            lookups: Lookups::default(),
        };
        let mut patience = PATIENCE;
        loop {
            let (reply, answer) = oneshot::channel();
            let sent = self.requests.send((question, reply)).await;
            sent.map_err(|_| closing())?;
            let (again, needs) = match answer.await.map_err(|_| closing())? {
                Reply::Decided(answer) => return answer,
                Reply::Needs(again, needs) => (again, needs),
            };
            question = *again;
            let after = self.state.borrow().seq;
            let fetched = self
                .sources
                .fetch(needs, after, &mut question.lookups, &mut patience);
            fetched.await;
        }
    }

    /// Writes entries of another journal into this lane's, see [`ledger::Fact::CarriedOver`]; returns once
    /// they are durable. `None` if the lane closes before.
    pub async fn carry_over(&self, entries: Vec<Entry>) -> Option<Result<(), StorageError>> {
        let facts = entries.into_iter().map(|entry| Fact::CarriedOver { entry });
        Some(self.write(facts.collect()).await?.map(drop))
    }

    /// Adds to the audit trail; returns the last entry once it is durable, or why it is not.
    pub async fn audit(&self, by: &str, action: AuditAction) -> Result<Seq, String> {
        /// So many of the longest changes fit in one entry.
        const CHANGES_PER_ENTRY: usize = 125;
        let actions = match action {
            AuditAction::Changed(all) => all
                .chunks(CHANGES_PER_ENTRY)
                .map(|part| AuditAction::Changed(part.to_vec()))
                .collect(),
            other => vec![other],
        };
        let facts = actions
            .into_iter()
            .map(|action| Fact::Audit {
                by: by.to_owned(),
                action,
            })
            .collect();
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
            written = self.write(facts) => written.map(|done| done.map_err(|error| error.to_string())),
        };
        written.unwrap_or_else(|| Err("This lane is closing.".to_owned()))
    }

    pub(crate) async fn write(&self, facts: Vec<Fact>) -> Option<Result<Seq, StorageError>> {
        let (reply, written) = oneshot::channel();
        self.carries.send((facts, reply)).await.ok()?;
        written.await.ok()
    }

    pub fn events(&self) -> broadcast::Receiver<Arc<LaneEvent>> {
        self.events.subscribe()
    }
}
