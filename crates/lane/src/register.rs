//! The register of this lane: commands in, durable events out.
//!
//! One worker owns the register. It takes what has arrived together, decides each command in turn,
//! writes all their events as one group commit, and only then answers and shows anything. A commit
//! that fails changes nothing: the register is as before, and the lane says that it must not sell.
//! While it does, it tries the journal again by itself, and sells as soon as that is durable again.

pub mod approvals;
pub mod authority;
pub mod books;
pub mod inputs;
pub mod item_index;
pub mod needs;
pub mod prices;
pub mod rights;
pub mod search;

mod answered;
mod decide;
mod handle;
mod rebuild;

use std::sync::Arc;
use std::time::Duration;

use api::{Answer, Done, Problem};
use catalog::Employee;
use consensus::RaftStatus;
use ledger::{CLUSTER_VERSION, Entry, EntryBody, Fact, Head, Seq, StoreId, StoreView, TableError};
use money::Money;
use promotions::Hint;
use providers::DiskError;
use sale::{CardAnswer, Event, Pin, Register, Totals, UsedUp, evolve};
use storage::StorageError;
use tokio::sync::{broadcast, mpsc, oneshot, watch};

use crate::cluster::heartbeat::MembershipFault;
use crate::register::books::BookCache;
use crate::register::needs::NeedSources;
use crate::replication::flush_signal::FlushSignal;
use crate::replication::journal_mirror::CopyWatch;
use crate::store_time::StoreTime;
use crate::{CardTerminal, Core};
use answered::Answered;
use decide::{Decision, Moment, unreadable};
use handle::{Carry, RegisterRequest, Reply, Request};
pub use handle::{LaneEvent, ReceiptMark, RegisterHandle, RegisterState};

/// Commands waiting for the register; a caller beyond that waits to hand its command over.
const QUEUE_MAX: usize = 1024;
/// Commands decided for one group commit.
const GROUP_MAX: usize = 128;
/// Events that a slow listener may fall behind before it misses some.
const EVENTS_KEPT: usize = 1024;
/// How often a lane that must not sell looks whether its journal can be made durable again.
const TRY_AGAIN_EVERY: Duration = Duration::from_secs(1);

/// Proves a PIN against its hash; argon2id in a shop.
pub type PinCheck = Arc<dyn Fn(&Employee, &Pin) -> bool + Send + Sync>;

/// What the open cart costs, as it is shown.
struct Priced {
    totals: Totals,
    hints: Vec<Hint>,
    used_up: Vec<UsedUp>,
    newest_total: Option<Money>,
}

#[derive(Debug, thiserror::Error)]
pub enum RegisterError {
    #[error(transparent)]
    Storage(#[from] StorageError),
    #[error(transparent)]
    Disk(#[from] DiskError),
    #[error("the journal of this lane cannot be read: {0}")]
    Entry(#[from] ledger::EntryError),
    #[error(transparent)]
    Table(#[from] TableError),
}

/// What the register works with.
pub struct RegisterParts {
    pub core: Core,
    pub pin_check: PinCheck,
    /// Random, and never stored: see [`sale::Context::keyed_hash`].
    pub hash_key: [u8; 32],
    /// Becomes true when the lane closes; what was asked before is still answered.
    pub closing: watch::Receiver<bool>,
    /// Told of receipts, which the other lanes are to have at once.
    pub flush_signal: FlushSignal,
    /// What is wrong with this lane's place in the store.
    pub trouble: watch::Receiver<Option<MembershipFault>>,
    pub terminal: Option<Arc<dyn CardTerminal>>,
    pub copies: CopyWatch,
    /// Whether the store can agree now, and this lane gets what it agrees on.
    pub raft: watch::Receiver<RaftStatus>,
    pub sources: Arc<NeedSources>,
}

pub struct Started {
    pub handle: RegisterHandle,
    /// The end of the journal once the start was noted there.
    pub head: Head,
    /// Receipts of this lane from the first that the store has not applied.
    pub unapplied: Vec<ReceiptMark>,
    /// Told about every further receipt.
    pub receipts: mpsc::UnboundedReceiver<ReceiptMark>,
}

/// Rebuilds the register from its journal and starts it. `release` is this software's version,
/// `supports` the newest version that it supports.
pub async fn start(
    parts: RegisterParts,
    release: &str,
    supports: u16,
) -> Result<Started, RegisterError> {
    let lane = parts.core.identity.lane;
    let applied = parts
        .core
        .state
        .read(|tables| StoreView::new(tables).lane(lane))??;
    let applied_next = applied.map_or(1, |record| record.head.next_seq);
    let (receipts_out, receipts) = mpsc::unbounded_channel();
    let mut task = Task::rebuild(parts, receipts_out)?;
    let unapplied = task.receipts_from(applied_next)?;
    let started = Fact::LaneStarted {
        name: task.parts.core.identity.lane_name.clone(),
        release: release.to_owned(),
        supports,
    };
    let entry = task.seal(started);
    task.parts.core.journal.append(vec![entry]).await?;
    let head = task.now.head;

    let (requests, queue) = mpsc::channel(QUEUE_MAX);
    let (carries, carried) = mpsc::channel(1);
    let (state_out, state) = watch::channel(Arc::new(task.snapshot()));
    let (events, _) = broadcast::channel(EVENTS_KEPT);
    task.events = events.clone();
    // On a thread of its own a scan is decided, made durable and answered without a hand-over.
    let disk = task.parts.core.disk.clone();
    let sources = task.parts.sources.clone();
    disk.spawn_worker("register", Box::pin(task.run(queue, carried, state_out)));
    Ok(Started {
        handle: RegisterHandle {
            requests,
            carries,
            state,
            events,
            sources,
        },
        head,
        unapplied,
        receipts,
    })
}

/// Everything a group commit may change, so that a failed one can be taken back.
#[derive(Clone)]
struct Volatile {
    register: Register,
    head: Head,
}

struct Task {
    parts: RegisterParts,
    now: Volatile,
    time: StoreTime,
    books: BookCache,
    /// The version in which it writes entries: the store's, as far as it is known here.
    cluster_version: u16,
    answered: Answered,
    stopped: Option<Stopped>,
    priced: Option<Priced>,
    checkpointed: Seq,
    events: broadcast::Sender<Arc<LaneEvent>>,
    receipts: mpsc::UnboundedSender<ReceiptMark>,
}

/// Why, and since when by the lane's wall clock, the journal cannot be made durable.
#[derive(Clone)]
struct Stopped {
    reason: String,
    since_ms: u64,
}

/// A command that was decided and waits for the commit.
struct Decided {
    reply: oneshot::Sender<Reply>,
    id: Option<String>,
    done: Done,
    /// The command was carried out before, and published then.
    repeated: bool,
    /// The command was refused; what it leaves in the journal is in `done`.
    refused: Option<Problem>,
}

/// What a group of commands leads to, until the commit.
#[derive(Default)]
struct Work {
    entries: Vec<Entry>,
    decided: Vec<Decided>,
}

fn answer(reply: oneshot::Sender<Reply>, answer: Answer) {
    // Whoever asked may have gone.
    let _ = reply.send(Reply::Decided(answer));
}

fn refuse_all(group: &mut Vec<Request>, reason: &str) {
    for (_, reply) in group.drain(..) {
        let message = reason.to_owned();
        answer(reply, Err(Problem::Stopped { message }));
    }
}

impl Task {
    /// Select: waits for commands. Apply: [`Task::group`], which waits for the disk alone.
    async fn run(
        mut self,
        mut queue: mpsc::Receiver<Request>,
        mut carries: mpsc::Receiver<Carry>,
        state: watch::Sender<Arc<RegisterState>>,
    ) {
        let mut group = Vec::with_capacity(GROUP_MAX);
        let mut closing = self.parts.closing.clone();
        let mut trouble = self.parts.trouble.clone();
        let clock = self.parts.core.clock.clone();
        loop {
            let is_stopped = self.stopped.is_some();
            let is_fenced = self.fence().is_some();
            let mut carried = None;
            let arrived = tokio::select! {
                biased;
                arrived = queue.recv_many(&mut group, GROUP_MAX) => arrived,
                _ = closing.wait_for(|closing| *closing) => 0,
                changed = trouble.changed(), if !is_fenced => usize::from(changed.is_ok()),
                carry = carries.recv(), if !is_fenced && !is_stopped => {
                    carried = carry;
                    1
                }
                // A group of no commands shows whether the journal works again.
                () = clock.sleep(TRY_AGAIN_EVERY), if is_stopped => 1,
            };
            if arrived == 0 {
                break;
            }
            if let Some((facts, reply)) = carried {
                let written = self.write(facts).await;
                // Whoever asked may have gone; it finds out when it looks again.
                let _ = reply.send(written);
            }
            match self.fence() {
                Some(reason) => {
                    refuse_all(&mut group, &reason);
                    state.send_replace(Arc::new(self.snapshot()));
                }
                None => self.group(&mut group, &state).await,
            }
            self.checkpoint_if_due();
        }
        if self.fence().is_some() {
            return;
        }
        let shares = self.parts.sources.rights.wallet().empty();
        let returned = (!shares.is_empty()).then_some(Fact::SharesReturned { shares });
        if let Err(error) = self
            .write(returned.into_iter().chain([Fact::LaneClosed]).collect())
            .await
        {
            tracing::warn!(%error, "closing could not be journalled");
        }
    }

    fn snapshot(&self) -> RegisterState {
        RegisterState {
            register: self.now.register.clone(),
            totals: self.priced.as_ref().map(|priced| priced.totals.clone()),
            hints: self
                .priced
                .as_ref()
                .map_or(Vec::new(), |priced| priced.hints.clone()),
            used_up: self
                .priced
                .as_ref()
                .map_or(Vec::new(), |priced| priced.used_up.clone()),
            newest_total: self.priced.as_ref().and_then(|priced| priced.newest_total),
            seq: self.now.head.next_seq - 1,
            stopped: self
                .fence()
                .or(self.stopped.as_ref().map(|s| s.reason.clone())),
        }
    }

    /// Why nothing must be written to this lane's journal any more: another process writes it.
    fn fence(&self) -> Option<String> {
        let trouble = self.parts.trouble.borrow();
        let fencing = trouble.as_ref().filter(|t| t.stops_selling());
        fencing.map(MembershipFault::in_words)
    }

    async fn write(&mut self, facts: Vec<Fact>) -> Result<Seq, StorageError> {
        let before = self.now.clone();
        let entries = facts.into_iter().map(|fact| self.seal(fact)).collect();
        let written = self.parts.core.journal.append(entries).await;
        if written.is_err() {
            self.now = before;
        }
        written.map(|()| self.now.head.next_seq - 1)
    }

    async fn group(&mut self, group: &mut Vec<Request>, state: &watch::Sender<Arc<RegisterState>>) {
        let before = self.now.clone();
        let mut work = Work::default();
        if let Some(Stopped { reason, since_ms }) = self.stopped.clone() {
            work.entries
                .push(self.seal(Fact::SellingResumed { reason, since_ms }));
        }
        let store = self.parts.core.tentative.clone();
        let read = store.read(|tables| {
            let moment = self.moment(tables);
            for request in group.drain(..) {
                self.carry_out(&moment, request, &mut work);
            }
            self.price_cart(&moment)
        });
        let priced = match read {
            Ok(priced) => priced,
            Err(error) => {
                self.now = before;
                let problem = unreadable(&error);
                let asked = group.drain(..).map(|(_, reply)| reply);
                for reply in asked.chain(work.decided.into_iter().map(|d| d.reply)) {
                    answer(reply, Err(problem.clone()));
                }
                return;
            }
        };
        let Work { entries, decided } = work;
        if entries.is_empty() {
            self.publish(decided, state);
            return;
        }
        if let Err(error) = self.parts.core.journal.append(entries).await {
            self.stop(before, decided, &error, state);
            return;
        }
        self.stopped = None;
        let is_approval = |event: &Event| {
            matches!(
                event,
                Event::CardAnswered {
                    answer: CardAnswer::Approved { .. },
                    late: false,
                    ..
                }
            )
        };
        if decided
            .iter()
            .flat_map(|one| &one.done.events)
            .any(is_approval)
        {
            // Nobody hears of a charge that would be lost with this lane.
            self.parts.copies.has(self.now.head.next_seq - 1).await;
        }
        match priced {
            Ok(priced) => self.priced = priced,
            Err(error) => tracing::error!(%error, "the cart cannot be priced for the screen"),
        }
        self.publish(decided, state);
    }

    fn carry_out(&mut self, moment: &Moment<'_>, (question, reply): Request, work: &mut Work) {
        let input = &question.input;
        // A command may arrive again in the very group that carries it out.
        let again = input.id().and_then(|id| {
            let pending = work.decided.iter().find(|d| d.id.as_ref() == Some(id));
            if planted::is("commands-carried-out-again") {
                return None;
            }
            pending.map(|d| &d.done).or(self.answered.get(id)).cloned()
        });
        if let Some(done) = again {
            work.decided.push(Decided {
                reply,
                id: None,
                done,
                repeated: true,
                refused: None,
            });
            return;
        }
        match self.decide(moment, &question) {
            Decision::Needs(needs) => {
                let _ = reply.send(Reply::Needs(Box::new(question), needs));
            }
            Decision::Made(events, Some(problem)) if events.is_empty() => {
                answer(reply, Err(problem));
            }
            Decision::Made(events, refused) => {
                // Only what was carried out is answered the same when it is asked for again.
                let id = input.id().filter(|_| refused.is_none()).cloned();
                let done = self.seal_events(&events, &id, &mut work.entries);
                work.decided.push(Decided {
                    reply,
                    id,
                    done,
                    repeated: false,
                    refused,
                });
            }
        }
    }

    /// Shows what is durable now, and then answers: who has an answer finds it in the state.
    fn publish(&mut self, decided: Vec<Decided>, state: &watch::Sender<Arc<RegisterState>>) {
        state.send_replace(Arc::new(self.snapshot()));
        for Decided {
            reply,
            id,
            done,
            repeated,
            refused,
        } in decided
        {
            if !repeated {
                self.announce(&done);
            }
            if let Some(id) = id {
                self.answered.remember(id, done.clone());
            }
            answer(reply, refused.map_or(Ok(done), Err));
        }
    }

    fn announce(&self, done: &Done) {
        let first = done.seq + 1 - done.events.len() as Seq;
        for (seq, event) in (first..).zip(&done.events) {
            if let Event::Completed { receipt, .. } = event {
                let at = receipt.priced_at;
                let _ = self.receipts.send(ReceiptMark { seq, at });
                self.parts.flush_signal.flush(seq);
            }
            // Other lanes may be waiting for the sale, or for what it held.
            if matches!(
                event,
                Event::Suspended { .. } | Event::Resumed { .. } | Event::CartVoided { .. }
            ) {
                self.parts.flush_signal.flush(seq);
            }
            if let Event::DateConfirmed { at, .. } = event {
                self.parts.core.time.confirm(at.unix_ms);
            }
            let event = event.clone();
            let _ = self.events.send(Arc::new(LaneEvent { seq, event }));
        }
    }

    /// Shows that nothing can be made durable, and then answers.
    fn stop(
        &mut self,
        before: Volatile,
        decided: Vec<Decided>,
        error: &StorageError,
        state: &watch::Sender<Arc<RegisterState>>,
    ) {
        // Wrong PINs count even where they cannot be journalled.
        let wrong_pins = std::mem::take(&mut self.now.register.wrong_pins);
        self.now = before;
        self.now.register.wrong_pins = wrong_pins;
        let message = error.to_string();
        let already = self.stopped.take();
        if already.as_ref().is_none_or(|s| s.reason != message) {
            tracing::error!(%error, "the journal could not be made durable");
        }
        let now_ms = self.parts.core.clock.wall_ms();
        self.stopped = Some(Stopped {
            reason: message.clone(),
            since_ms: already.map_or(now_ms, |s| s.since_ms),
        });
        state.send_replace(Arc::new(self.snapshot()));
        for Decided { reply, .. } in decided {
            let message = message.clone();
            answer(reply, Err(Problem::Stopped { message }));
        }
    }

    fn seal_events(
        &mut self,
        events: &[Event],
        request: &Option<String>,
        entries: &mut Vec<Entry>,
    ) -> Done {
        for event in events {
            evolve(&mut self.now.register, event);
            if matches!(event, Event::LineVoided { .. }) && planted::is("void-not-journalled") {
                continue;
            }
            entries.push(self.seal(Fact::Register {
                event: event.clone(),
                request: request.clone(),
            }));
        }
        Done {
            seq: self.now.head.next_seq - 1,
            events: events.to_vec(),
        }
    }

    fn seal(&mut self, fact: Fact) -> Entry {
        let now = &mut self.now;
        let mut hlc = self.parts.core.stamps.next();
        if planted::is("stamp-follows-the-clock") {
            hlc.wall_ms = self.parts.core.time.machine().wall_ms();
        }
        let entry = Entry::seal(&EntryBody {
            v: match planted::is("cluster-version-ignored") {
                true => CLUSTER_VERSION,
                false => self.cluster_version,
            },
            store: match planted::every(9, "entry-of-another-store") {
                true => StoreId([9; 16]),
                false => self.parts.core.identity.store,
            },
            lane: self.parts.core.identity.lane,
            seq: now.head.next_seq,
            prev: now.head.hash,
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
