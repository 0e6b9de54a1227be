//! This lane's register, which turns commands into durable events.
//!
//! One worker owns the register. It takes all queued commands, decides each in turn, and writes their events
//! in one group commit. Only then does it respond and update the view.
//!
//! If the commit fails, the register rolls back and the lane stops selling. The lane keeps retrying the
//! journal and resumes selling as soon as a write succeeds.

pub mod attached;
pub mod books;
pub mod chain_reservations;
pub mod freshness;
pub mod handle;
pub mod hq_receipts;
pub mod idle_lock;
pub mod inputs;
pub mod needs;
pub mod queries;
pub mod reservations;

mod decide;
mod outbox;
mod rebuild;
mod response_cache;
mod returning;

use std::sync::Arc;
use std::time::Duration;

use api::{CommandOutput, CommandResult, LaneProblem};
use catalog::Employee;
use ledger::{CLUSTER_VERSION, Entry, EntryBody, Fact, Head, Seq, StoreId, StoreView};
use model::{
    CardEvent, CardResponse, CartEvent, Event, Pin, Register, SaleEvent, SessionEvent, Totals,
    UnavailablePromotion,
};
use money::Money;
use promotions::Hint;
use replica::{LaneError, ReplicaWatch, StoreTime, is_deferrable};
use sale::evolve;
use storage::StorageError;
use tokio::sync::{broadcast, mpsc, oneshot, watch};

use crate::shared::Core;
use books::BookCache;
use decide::{DecideOutcome, StoreSnapshot, unreadable_problem};
use handle::{FactWrite, Reply, Request, event_fact};
use needs::NeedSources;
use outbox::RegisterOutbox;
use response_cache::ResponseCache;

pub use handle::{ReceiptMark, RegisterHandle};
pub use peripherals::{LaneEvent, RegisterState};

/// The capacity of the register's command queue. Callers wait when it is full.
const QUEUE_MAX: usize = 1024;
/// The maximum number of commands in one group commit.
const GROUP_SIZE_MAX: usize = 128;
/// How many events a slow subscriber may fall behind before it starts to miss events.
const EVENT_BUFFER_SIZE: usize = 1024;
/// How often a stopped lane checks whether its journal is writable again.
const JOURNAL_RETRY_INTERVAL: Duration = Duration::from_secs(1);

/// Verifies a PIN against its hash. Production uses argon2id.
pub type PinCheck = Arc<dyn Fn(&Employee, &Pin) -> bool + Send + Sync>;

/// Hashes a new PIN for [`PinCheck`], with a salt from the given source.
pub type PinHash = Arc<dyn Fn(&Pin, &dyn providers::Random) -> String + Send + Sync>;

/// The open cart's pricing, for display.
struct CartPricing {
    totals: Totals,
    hints: Vec<Hint>,
    used_up: Vec<UnavailablePromotion>,
    newest_total: Option<Money>,
}

/// The register's dependencies.
pub struct RegisterDeps {
    pub pin_check: PinCheck,
    /// A random key that is never stored. See [`sale::Context::keyed_hash`].
    pub hash_key: [u8; 32],
    /// Becomes true when the lane closes. Commands that are already queued still get a response.
    pub closing: watch::Receiver<bool>,
    /// Its flush signal is raised for every receipt, because receipts must be replicated immediately.
    pub replicas: ReplicaWatch,
    pub sources: Arc<NeedSources>,
}

pub struct StartedRegister {
    pub handle: RegisterHandle,
    /// Receives the journal head just after the lane has recorded its startup in the journal. If the disk is
    /// full, that happens only once there is space.
    pub head: watch::Receiver<Option<Head>>,
    /// This lane's receipts that the store has not applied yet.
    pub unapplied: Vec<ReceiptMark>,
    /// Receives every receipt completed after startup.
    pub receipts: mpsc::UnboundedReceiver<ReceiptMark>,
    /// The wall-clock time of the register's last event before this process started.
    pub last_event_ms: u64,
}

/// Rebuilds the register from its journal and starts it. `release` is the software version, and `supports` is
/// the newest cluster version that this release supports.
pub async fn start(
    parts: RegisterDeps,
    release: &str,
    supports: u16,
) -> Result<StartedRegister, LaneError> {
    let core = parts.sources.core.clone();
    let applied = core.state.view(|store| store.lane(core.identity.lane))?;
    let applied_next = applied.map_or(1, |record| record.head.next_seq);

    let (receipts_out, receipts) = mpsc::unbounded_channel();
    let (mut task, last_event_ms) = RegisterTask::rebuild(parts, receipts_out).await?;
    let unapplied = task.receipts_from(applied_next).await?;

    if failpoints::is("start-stalls") {
        core.clock.sleep(Duration::from_secs(6)).await;
    }
    if let jitter_ms @ 1.. = failpoints::noise("jitter-not-seeded") {
        let jitter = Duration::from_millis(jitter_ms);
        core.clock.sleep(jitter).await;
    }

    let started = Fact::LaneStarted {
        name: core.identity.lane_name.clone(),
        release: release.to_owned(),
        supports,
        incarnation: core.replica.incarnation(),
        node: core.replica.node_id(),
    };
    let (head_out, head) = watch::channel(None);
    task.unwritten_start = Some((started, head_out));

    let (requests, queue) = mpsc::channel(QUEUE_MAX);
    let (fact_writes, fact_queue) = mpsc::channel(1);
    task.publish_state();
    let state = task.state.subscribe();
    task.write_start().await;
    let events = task.events.clone();

    // Use a dedicated thread, so that a scan is processed, written to disk and answered without a thread
    // switch.
    let sources = task.parts.sources.clone();
    let flush_signal = task.parts.replicas.flush_signal.clone();
    core.disk
        .spawn_worker("register", Box::pin(task.run(queue, fact_queue)));

    Ok(StartedRegister {
        handle: RegisterHandle {
            requests,
            fact_writes,
            state,
            events,
            sources,
            flush_signal,
            edit_turn: Arc::default(),
        },
        head,
        unapplied,
        receipts,
        last_event_ms,
    })
}

/// The state that a group commit may change, kept together so that a failed commit can be rolled back.
#[derive(Clone, Default)]
struct WorkingState {
    register: Register,
    head: Head,
}

struct RegisterTask {
    state: watch::Sender<Arc<RegisterState>>,
    core: Core,
    parts: RegisterDeps,
    current: WorkingState,
    time: StoreTime,
    books: BookCache,
    /// The format version for new entries. This is the latest cluster version known to this lane.
    cluster_version: u16,
    responses: ResponseCache,
    outbox: RegisterOutbox,
    stopped: Option<JournalFailure>,
    /// The fact that records this process's startup, and the channel that announces it, until it is durable.
    /// The lane is stopped in the meantime.
    unwritten_start: Option<(Fact, watch::Sender<Option<Head>>)>,
    priced: Option<CartPricing>,
    keys: model::Keys,
    checkpointed: Seq,
    events: broadcast::Sender<Arc<LaneEvent>>,
    receipts: mpsc::UnboundedSender<ReceiptMark>,
}

/// The reason that journal writes are failing, and the wall-clock time of the first failure.
#[derive(Clone)]
struct JournalFailure {
    reason: String,
    since_ms: u64,
}

/// A decided command that is waiting for the commit.
struct PendingReply {
    reply: oneshot::Sender<Reply>,
    id: Option<String>,
    done: CommandOutput,
    /// Whether the command is a duplicate whose events were already published.
    repeated: bool,
    /// The reason the command was refused, if it was. A refusal can still journal events, which are in
    /// `done`.
    refused: Option<LaneProblem>,
}

/// The entries and responses for a group of commands, accumulated until the commit.
#[derive(Default)]
struct GroupCommit {
    entries: Vec<Entry>,
    decided: Vec<PendingReply>,
}

fn answer(reply: oneshot::Sender<Reply>, answer: CommandResult) {
    // The caller may have stopped waiting.
    let _ = reply.send(Reply::Decided(answer));
}

/// Whether a command's events hold a payment that a peer must know of before the cashier does. A sale that ends
/// without a card needs no peer, because its customer leaves.
fn is_partial_or_card_payment(events: &[Event]) -> bool {
    let is_complete = events.iter().any(|event| event.receipt().is_some());
    events.iter().any(|event| match event {
        Event::Card(CardEvent::CardResponded { response, late, .. }) => {
            matches!(response, CardResponse::Approved { .. }) && !late
        }
        Event::Cart(CartEvent::Tendered { .. }) => !is_complete,
        _ => false,
    })
}

impl RegisterTask {
    /// Runs the register's loop, which waits for commands and passes them to [`RegisterTask::commit_group`].
    async fn run(
        mut self,
        mut queue: mpsc::Receiver<Request>,
        mut fact_writes: mpsc::Receiver<FactWrite>,
    ) {
        let mut group = Vec::with_capacity(GROUP_SIZE_MAX);
        let mut closing = self.parts.closing.clone();
        let mut fault = self.core.fault.clone();
        let clock = self.core.clock.clone();
        loop {
            let is_stopped = self.stopped.is_some();
            let is_fenced = self.fence_reason().is_some();
            let mut fact_write = None;
            let arrived = tokio::select! {
                biased;
                arrived = queue.recv_many(&mut group, GROUP_SIZE_MAX) => arrived,
                _ = closing.wait_for(|closing| *closing) => 0,
                changed = fault.changed(), if !is_fenced => usize::from(changed.is_ok()),
                received = fact_writes.recv(), if !is_fenced && !is_stopped => {
                    fact_write = received;
                    1
                }
                // Commit an empty group to test whether the journal is writable again.
                () = clock.sleep(JOURNAL_RETRY_INTERVAL), if is_stopped => 1,
            };
            if arrived == 0 {
                break;
            }
            // The caller may have stopped waiting.
            match fact_write {
                Some(FactWrite::Plain(facts, reply)) => drop(reply.send(self.write(facts).await)),
                Some(FactWrite::Customers(facts, reply)) => {
                    drop(reply.send(self.change_customers(facts).await))
                }
                None => {}
            }
            self.write_start().await;
            self.drain_outbox().await;
            match self.fence_reason().or_else(|| self.backlog_reason()) {
                Some(message) => {
                    let problem = LaneProblem::Stopped { message };
                    for (_, reply) in group.drain(..) {
                        answer(reply, Err(problem.clone()));
                    }

                    self.publish_state();
                }
                None => self.commit_group(&mut group).await,
            }
            self.checkpoint_if_due();
        }
        if self.fence_reason().is_some() || self.unwritten_start.is_some() {
            return;
        }
        assert!(!failpoints::is("register-panics-at-close"));
        let shares = self.parts.sources.reservations.wallet().release_all();
        let returned = (!shares.is_empty()).then_some(Fact::SharesReturned { shares });
        let last = [
            self.lock_for_shutdown(),
            returned,
            self.core.flight.take_unjournaled(),
            Some(Fact::LaneClosed),
        ];
        if let Err(error) = self.write(last.into_iter().flatten().collect()).await {
            tracing::warn!(%error, "failed to journal that the lane closed");
        }
    }

    /// Returns the fact that locks the register, unless it is already locked, nobody is signed in, or
    /// customers operate it.
    fn lock_for_shutdown(&mut self) -> Option<Fact> {
        let core = &self.core;
        if core.stays_unlocked.get().is_some() {
            return None;
        }

        let register = &self.current.register;
        // By default every lane is attended, so unreadable settings lock the register, which is the safe choice.
        let settings = core.tentative.settings().unwrap_or_default();
        let is_attended = !settings.self_checkout_lanes.contains(&core.identity.number);
        let at = self
            .time
            .local_time(core.clock.wall_ms(), &settings.time_zone);
        let reason = model::LockReason::Shutdown;
        let locked = event_fact(Event::Session(SessionEvent::Locked { reason, at }));
        (is_attended && register.cashier.is_some() && !register.locked).then_some(locked)
    }

    /// Journals this process's startup, unless that is already done. If the write fails, the lane stops.
    async fn write_start(&mut self) {
        let Some((fact, head)) = self.unwritten_start.take() else {
            return;
        };

        let mut facts = Vec::new();
        if self.current.head == Head::default() {
            let Core {
                identity,
                network,
                key,
                ..
            } = &self.core;
            let certificate = identity.journal_certificate(network.local_peer(), key.as_ref());
            facts.extend(certificate.map(Box::new).map(Fact::Admitted));
        }
        facts.push(fact.clone());

        match self.write(facts).await {
            Ok(_) => {
                self.publish_state();
                head.send_replace(Some(self.current.head));
            }
            Err(error) => {
                self.unwritten_start = Some((fact, head));
                self.stop(Vec::new(), &error);
            }
        }
    }

    /// Returns the reason that this process's startup or the outbox is not journaled yet, if it is not.
    fn backlog_reason(&self) -> Option<String> {
        let has_backlog = self.unwritten_start.is_some() || !self.outbox.facts.is_empty();
        if !has_backlog {
            return None;
        }
        self.stopped.as_ref().map(|failure| failure.reason.clone())
    }

    fn last_seq(&self) -> Seq {
        self.current.head.next_seq - 1
    }

    fn publish_state(&self) {
        let priced = self.priced.as_ref();
        self.state.send_replace(Arc::new(RegisterState {
            register: self.current.register.clone(),
            totals: priced.map(|priced| priced.totals.clone()),
            hints: priced.map_or(Vec::new(), |priced| priced.hints.clone()),
            used_up: priced.map_or(Vec::new(), |priced| priced.used_up.clone()),
            newest_total: priced.and_then(|priced| priced.newest_total),
            keys: self.keys.clone(),
            seq: self.last_seq(),
            stopped: self
                .fence_reason()
                .or(self.stopped.as_ref().map(|s| s.reason.clone())),
        }));
    }

    /// Returns a message if this process is fenced, meaning that another process now writes this lane's
    /// journal.
    fn fence_reason(&self) -> Option<String> {
        let fault = self.core.fault.borrow();
        let fencing = fault.as_ref().filter(|t| t.stops_selling());
        fencing.map(|fault| fault.localize(self.core.locale()))
    }

    /// Journals the outbox, followed by `facts`.
    async fn write(&mut self, facts: Vec<Fact>) -> Result<Seq, StorageError> {
        let before = self.current.clone();
        let facts = self.outbox.facts.clone().into_iter().chain(facts);
        let entries = facts.map(|fact| self.seal_fact(fact)).collect();
        if let Err(error) = self.core.journal.append(entries).await {
            self.current = before;
            return Err(error);
        }
        for (seq, fact) in (before.head.next_seq..).zip(self.outbox.facts.drain(..)) {
            if let Fact::Register { event, request } = fact {
                evolve(&mut self.current.register, &event);
                if let Some(id) = request {
                    self.responses.insert_event(id, seq, event);
                }
            }
        }
        Ok(self.last_seq())
    }

    async fn change_customers(&mut self, facts: Vec<Fact>) -> Result<Seq, LaneError> {
        let core = &self.core;
        let outbox = &mut self.outbox;
        core.tentative
            .read(|tables| outbox.save(core, &StoreView::new(tables), facts))??;
        Ok(self.write(Vec::new()).await?)
    }

    /// Journals the facts that a failed write has left in the outbox. If that fails too, the lane stops.
    async fn drain_outbox(&mut self) {
        if !self.outbox.facts.is_empty()
            && self.fence_reason().is_none()
            && let Err(error) = self.write(Vec::new()).await
        {
            self.stop(Vec::new(), &error);
        }
    }

    async fn commit_group(&mut self, group: &mut Vec<Request>) {
        let before = self.current.clone();
        let budgets = group.iter().map(|(request, _)| request.wait_budget);
        let wait_budget = budgets.min().unwrap_or_default();

        let mut work = GroupCommit::default();
        if let Some(JournalFailure { reason, since_ms }) = self.stopped.clone() {
            work.entries
                .push(self.seal_fact(Fact::SellingResumed { reason, since_ms }));
        }

        let store = self.core.tentative.clone();
        let read = store.read(|tables| {
            let snapshot = self.store_snapshot(tables);
            for request in group.drain(..) {
                self.execute(&snapshot, request, &mut work);
            }
            self.prepare_display(&snapshot)
        });
        let display = match read {
            Ok(display) => display,
            Err(error) => {
                self.current = before;
                let problem = unreadable_problem(error);
                let replies = group.drain(..).map(|(_, reply)| reply);
                for reply in replies.chain(work.decided.into_iter().map(|d| d.reply)) {
                    answer(reply, Err(problem.clone()));
                }
                return;
            }
        };

        let GroupCommit { entries, decided } = work;
        if entries.is_empty() {
            // The settings or the devices may have changed.
            self.keys = display.keys;
            self.publish(decided);
            return;
        }

        if let Err(error) = self.core.journal.append(entries).await {
            self.current = before;
            self.stop(decided, &error);
            return;
        }
        self.outbox.facts.clear();
        self.stopped = None;

        // Otherwise, a lane that takes over the sale would ask for the money again.
        if decided
            .iter()
            .any(|one| is_partial_or_card_payment(&one.done.events))
        {
            let seq = self.last_seq();
            self.parts
                .replicas
                .wait_for_replica_within(seq, wait_budget)
                .await;
        }

        self.set_display(display);
        self.publish(decided);
    }

    fn execute(
        &mut self,
        snapshot: &StoreSnapshot<'_>,
        (request, reply): Request,
        work: &mut GroupCommit,
    ) {
        let input = &request.input;
        // A duplicate may arrive in the same group as the original command.
        let again = input.id().and_then(|id| {
            let pending = work.decided.iter().find(|d| d.id.as_ref() == Some(id));
            if failpoints::is("retry-executed-again") {
                return None;
            }
            pending.map(|d| &d.done).or(self.responses.get(id)).cloned()
        });
        if let Some(done) = again {
            work.decided.push(PendingReply {
                reply,
                id: None,
                done,
                repeated: true,
                refused: None,
            });
            return;
        }

        match self.decide(snapshot, &request) {
            DecideOutcome::Needs(needs) => {
                let _ = reply.send(Reply::Needs(Box::new(request), needs));
            }
            DecideOutcome::Later => {
                let _ = reply.send(Reply::Later(Box::new(request)));
            }
            DecideOutcome::Made(events, Some(problem)) if events.is_empty() => {
                answer(reply, Err(problem));
            }
            DecideOutcome::Made(events, refused) => {
                // Only executed commands are deduplicated. A refused command is decided again if it is
                // resent.
                let id = if refused.is_none() {
                    input.id().cloned()
                } else {
                    None
                };
                let done = self.seal_events(events, &id, &mut work.entries);
                work.decided.push(PendingReply {
                    reply,
                    id,
                    done,
                    repeated: false,
                    refused,
                });
            }
        }
    }

    /// Publishes the new durable state and then responds. This order ensures that a caller who has a response
    /// also sees the command's effect.
    fn publish(&mut self, decided: Vec<PendingReply>) {
        // The status counts receipts by their marks, so the marks must arrive before the state.
        for pending in decided.iter().filter(|pending| !pending.repeated) {
            self.mark_receipts(&pending.done);
        }
        self.publish_state();
        for PendingReply {
            reply,
            id,
            done,
            repeated,
            refused,
        } in decided
        {
            if !repeated {
                self.publish_events(&done);
            }
            if let Some(id) = id {
                self.responses.insert(id, done.clone());
            }
            answer(reply, refused.map_or(Ok(done), Err));
        }
    }

    fn mark_receipts(&self, done: &CommandOutput) {
        let first = done.seq + 1 - done.events.len() as Seq;
        for (seq, event) in (first..).zip(&done.events) {
            if let Some(receipt) = event.receipt() {
                let at = receipt.priced_at;
                let _ = self.receipts.send(ReceiptMark { seq, at });
            }
        }
    }

    fn publish_events(&self, done: &CommandOutput) {
        let first = done.seq + 1 - done.events.len() as Seq;
        for (seq, event) in (first..).zip(&done.events) {
            // Replicate these events immediately, because other lanes may be waiting for the sale or for its
            // reservations.
            if matches!(
                event,
                Event::Sale(
                    SaleEvent::Completed { .. }
                        | SaleEvent::Suspended { .. }
                        | SaleEvent::Resumed { .. }
                        | SaleEvent::CartVoided { .. }
                )
            ) {
                self.parts.replicas.flush_signal.flush(seq);
            }
            if let Event::Session(SessionEvent::DateConfirmed { at, .. }) = event {
                self.core.time.confirm_time(at.unix_ms);
            }
            let event = event.clone();
            let _ = self.events.send(Arc::new(LaneEvent { seq, event }));
        }
    }

    /// Stops selling after a failed journal write. Publishes the failure, and then fails the pending commands.
    fn stop(&mut self, decided: Vec<PendingReply>, error: &StorageError) {
        let events = decided.iter().flat_map(|pending| &pending.done.events);
        self.outbox.keep_wrong_pins(events);
        let message = i18n::register::CannotSave { reason: &error }.localize(self.core.locale());
        let already = self.stopped.take();
        if already.as_ref().is_none_or(|s| s.reason != message) {
            tracing::error!(%error, "the journal could not be made durable");
        }
        let now_ms = self.core.clock.wall_ms();
        self.stopped = Some(JournalFailure {
            reason: message.clone(),
            since_ms: already.map_or(now_ms, |s| s.since_ms),
        });
        self.publish_state();
        for PendingReply { reply, .. } in decided {
            let message = message.clone();
            answer(reply, Err(LaneProblem::Stopped { message }));
        }
    }

    fn seal_events(
        &mut self,
        mut events: Vec<Event>,
        request: &Option<String>,
        entries: &mut Vec<Entry>,
    ) -> CommandOutput {
        for event in &events {
            evolve(&mut self.current.register, event);
            if matches!(event, Event::Cart(CartEvent::LineVoided { .. }))
                && failpoints::is("void-not-journaled")
            {
                continue;
            }
            let mut event = event.clone();
            if let Event::Sale(SaleEvent::Completed { receipt, .. }) = &mut event
                && failpoints::is("journaled-receipt-differs")
            {
                receipt.lane_name.push('?');
            }
            entries.push(self.seal_fact(Fact::Register {
                event,
                request: request.clone(),
            }));
        }

        if failpoints::is("response-lacks-receipt") {
            events.retain(|event| event.receipt().is_none());
        }
        CommandOutput {
            seq: self.last_seq(),
            events,
        }
    }

    fn seal_fact(&mut self, fact: Fact) -> Entry {
        let now = &mut self.current;
        if !is_deferrable(&fact) {
            self.parts.replicas.flush_signal.mark_due(now.head.next_seq);
        }

        let mut hlc = self.core.hybrid_clock.next_timestamp();
        if failpoints::is("timestamp-follows-the-clock") {
            hlc.wall_ms = self.core.time.machine().wall_ms();
        }

        let entry = Entry::from_body(&EntryBody {
            v: if failpoints::is("cluster-version-ignored") {
                CLUSTER_VERSION
            } else {
                self.cluster_version
            },
            store: if failpoints::every(9, "entry-of-another-store") {
                StoreId([9; 16])
            } else {
                self.core.identity.store
            },
            lane: self.core.identity.lane,
            seq: now.head.next_seq,
            prev: failpoints::instead("entries-not-linked", Head::default().hash, now.head.hash),
            hlc,
            fact,
        });

        now.head = Head {
            next_seq: now.head.next_seq + 1,
            hash: entry.hash(),
        };
        entry
    }
}
