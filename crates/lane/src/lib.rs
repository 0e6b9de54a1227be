//! A lane at work: everything a register does, written against the provider traits.
//!
//! Nothing in here names tokio's clock, libp2p, SQLite or mDNS; `production` wires those in, and a
//! simulator can wire in others.

mod access;
mod audit_trail;
mod clock;
mod close;
mod cluster;
mod guesses;
mod head_office;
mod identity;
mod peripherals;
mod queries;
mod register;
mod replication;
mod replies;
mod start;
mod status;
mod store_time;
mod tentative;
mod warnings;
pub mod words;

use std::sync::Arc;
use std::time::Duration;

use api::{Answer, CommandRequest, ItemFound, LaneView, Problem};
use catalog::Customer;
use consensus::{Consensus, ConsensusError, RaftStatus};
use futures::future::BoxFuture;
use ledger::{AuditAction, Outcome, Proposal, Run, Seq, StoreView, TableError, Tables};
use providers::{DiskError, Providers, Random, SharedClock, SharedDisk, SharedNetwork, timeout};
use sale::Refusal;
use storage::{Journal, StateReader, StorageError};
use tokio::sync::{broadcast, watch};

pub use access::Authorization;
pub use cluster::heartbeat::MembershipFault;
pub use cluster::invitation::{Code, VALID_FOR_MINUTES as INVITATION_MINUTES};
pub use cluster::join::{JoinParts, join, leave_behind};
pub use cluster::propose::ProposeFailure;
pub use cluster::recover::{RecoverError, Survey, Surveyed, confirm, survey};
pub use consensus::LogLimits;
pub use head_office::vet;
pub use identity::{Identity, IdentityError, LANE_FILE, Recovering};
pub use peripherals::cards::{CardTerminal, TerminalReach};
pub use peripherals::mail::{Email, MailError, Mailer};
pub use peripherals::print::{
    CameOut, NotKept, NotPrinted, NotSent, PapersSent, PrintHandle, ReceiptPrinter,
    receipt_on_paper, report_names, z_on_paper,
};
pub use peripherals::signing::{Signer, ToSign};
pub use queries::LaneQueries;
pub use register::authority::NoAuthority;
pub use register::item_index::ItemIndex;
pub use register::needs::Scale;
pub use register::{LaneEvent, PinCheck, RegisterError};
pub use start::LaneParts;

use cluster::address_book::AddressBook;
use cluster::invitation;
use cluster::propose::Proposer;
use cluster::rpc_client::RpcClient;
use cluster::run_registry::RunRegistry;
use peripherals::Peripherals;
use register::approvals::Approvals;
use register::{RegisterHandle, prices, search};
use replication::flush_signal::FlushSignal;
use replication::hybrid_clock::HybridClock;
use replication::journal_mirror::JournalMirror;
use start::Tasks;
use tentative::TentativeReader;

/// How long a manager's command may wait for the other lanes to agree.
const MANAGER_LIMIT: Duration = Duration::from_secs(15);
/// How long an answer waits for what is shown to catch up with the register.
const SHOWN_LIMIT: Duration = Duration::from_secs(2);

#[derive(Debug, thiserror::Error)]
pub enum LaneError {
    #[error(transparent)]
    Identity(#[from] IdentityError),
    #[error(transparent)]
    Disk(#[from] DiskError),
    #[error(transparent)]
    Storage(#[from] StorageError),
    #[error(transparent)]
    Consensus(#[from] ConsensusError),
    #[error(transparent)]
    Register(#[from] RegisterError),
    #[error(transparent)]
    Table(#[from] TableError),
    #[error(
        "this lane cannot go on under its old identity: {reason}. What it had shared is safe on the \
         other lanes. Let it join again as a new lane: run `lanemesh invite` on another lane and \
         `lanemesh join DIR --again --code CODE` here; what its journal still holds is then shared, \
         too"
    )]
    Damaged { reason: String },
    #[error(
        "this lane runs an older release than its store: it supports version {supports}, and the \
         store keeps to version {store}. Nothing was changed. Install the release of the other lanes here \
         and start it again; what it sold is kept"
    )]
    Outdated { supports: u16, store: u16 },
}

/// A running lane. Clones share it.
#[derive(Clone)]
pub struct Lane {
    shared: Arc<Shared>,
}

/// What all rooms of a lane work with. Clones share it.
#[derive(Clone)]
struct Core {
    identity: Arc<Identity>,
    /// This process: another one, with a copy of the disk, has another number.
    run: Run,
    clock: SharedClock,
    /// The same clock, to correct it and to ask whether it can be trusted.
    time: Arc<clock::LaneClock>,
    network: SharedNetwork,
    disk: SharedDisk,
    journal: Journal,
    /// The store as this lane has applied it.
    state: StateReader,
    /// The same with what stands in the journal here beyond that.
    tentative: TentativeReader,
    stamps: Arc<HybridClock>,
    links: Arc<RpcClient>,
    contacts: Arc<AddressBook>,
    run_registry: Arc<RunRegistry>,
    consensus: Consensus,
    proposer: Proposer,
}

struct Shared {
    core: Core,
    providers: Providers,
    register: RegisterHandle,
    prices: prices::PriceQueries,
    items: search::ItemSearch,
    approvals: Arc<Approvals>,
    peripherals: Peripherals,
    view: watch::Receiver<Arc<LaneView>>,
    guesses: guesses::GuessLimit,
    copies: Arc<JournalMirror>,
    flush_signal: FlushSignal,
    agreed: watch::Receiver<Seq>,
    closing: watch::Sender<bool>,
    trouble: watch::Sender<Option<MembershipFault>>,
    tasks: Tasks,
}

impl Lane {
    pub fn identity(&self) -> &Identity {
        &self.shared.core.identity
    }

    /// This process, as its siblings know it: another one with a copy of its disk has another number.
    pub fn run(&self) -> Run {
        self.shared.core.run
    }

    pub fn providers(&self) -> &Providers {
        &self.shared.providers
    }

    /// The papers that wait for this lane's printer.
    pub fn print(&self) -> &PrintHandle {
        &self.shared.peripherals.print
    }

    /// Carries out a register command; returns once it is durable, or refused.
    pub async fn command(&self, mut request: CommandRequest) -> Answer {
        if planted::is("sale-waits-for-quorum") {
            let mut view = self.view();
            let together = view.wait_for(|view| view.status.mode == api::Mode::Together);
            drop(
                providers::timeout(
                    self.shared.providers.clock.as_ref(),
                    MANAGER_LIMIT,
                    together,
                )
                .await,
            );
        }
        // The id is journalled. Its hash serves as well, and a random id is never refused by accident.
        if let Some(id) = request
            .id
            .as_mut()
            .filter(|id| catalog::holds_card_data(id))
        {
            *id = blake3::hash(id.as_bytes()).to_hex()[..8].to_owned();
        }
        if !guesses::presents_number(&request.command) {
            return self.shared.register.command(request).await;
        }
        let (guesses, now) = (&self.shared.guesses, self.shared.core.clock.monotonic());
        guesses
            .check(now)
            .map_err(|refusal| self.refusal(refusal))?;
        let answer = self.shared.register.command(request).await;
        if let Err(Problem::Refused { refusal, .. }) = &answer
            && matches!(
                refusal,
                Refusal::UnknownGiftCard { .. }
                    | Refusal::BalanceElsewhere { .. }
                    | Refusal::UnknownCredit { .. }
                    | Refusal::NotGenuine
            )
        {
            guesses.miss(now);
        }
        answer
    }

    /// The balance of a gift card that someone presents. Unknown numbers count as guesses.
    pub async fn gift_card_balance(&self, number: &str) -> Result<Option<money::Money>, Problem> {
        let number = &number.trim().to_ascii_uppercase();
        let (guesses, now) = (&self.shared.guesses, self.shared.core.clock.monotonic());
        guesses
            .check(now)
            .map_err(|refusal| self.refusal(refusal))?;
        let here = || self.gift_card(number).map_err(replies::unavailable);
        let is_empty =
            |balance: Option<money::Money>| balance.is_none_or(|holds| holds.minor() <= 0);
        let (chain, card) = (
            &self.shared.register.sources.chain,
            sale::Scarce::GiftCard(number.to_owned()),
        );
        chain.fetch(card.clone(), is_empty(here()?)).await;
        let balance = here()?;
        if balance.is_none() {
            guesses.miss(now);
        }
        if is_empty(balance) && chain.is_elsewhere(&card) {
            let what = card.name().said(self.language());
            return Err(self.refusal(Refusal::BalanceElsewhere { what }));
        }
        Ok(balance)
    }

    /// What the window shows, whenever it changes.
    pub fn view(&self) -> watch::Receiver<Arc<LaneView>> {
        self.shared.view.clone()
    }

    /// What is shown once it shows all that was durable here when this was asked, so that who has the
    /// answer to a command sees what it did. Where showing takes longer than [`SHOWN_LIMIT`], what is
    /// shown by then.
    pub async fn shown(&self) -> Arc<LaneView> {
        let seq = self.shared.register.state.borrow().seq;
        let mut view = self.view();
        let shown = view.wait_for(|view| view.status.journal_seq >= seq);
        let clock = self.shared.providers.clock.as_ref();
        drop(providers::timeout(clock, SHOWN_LIMIT, shown).await);
        view.borrow().clone()
    }

    /// Every event that becomes durable on this lane from now on.
    pub fn events(&self) -> broadcast::Receiver<Arc<LaneEvent>> {
        self.shared.register.events()
    }

    /// Reads the store as this lane has applied it.
    pub fn read<T>(
        &self,
        read: impl FnOnce(&dyn Tables) -> Result<T, TableError>,
    ) -> Result<T, LaneError> {
        Ok(self.shared.core.state.read(read)??)
    }

    /// Asks the store as this lane knows it: what was applied, and what stands in the journal here beyond that.
    pub fn query<T>(
        &self,
        ask: impl FnOnce(&LaneQueries<'_>) -> Result<T, TableError>,
    ) -> Result<T, LaneError> {
        let Shared { core, register, .. } = &*self.shared;
        let answer = core.tentative.read(|tables| {
            let queries = LaneQueries::new(tables, &register.sources);
            let answer = ask(&queries)?;
            queries.store.check()?;
            Ok::<_, TableError>(answer)
        });
        Ok(answer??)
    }

    /// The register where things are rung up as it stands now, durable: in training, that of the
    /// training. What is shown may be a moment behind.
    pub fn working(&self) -> sale::Register {
        let state = self.shared.register.state.borrow();
        state.register.working().clone()
    }

    /// Looks for items by words of their names, their department or a part of a code.
    pub async fn search(&self, words: &str) -> Result<Vec<ItemFound>, LaneError> {
        let (state, clock) = (&self.shared.core.state, &self.shared.providers.clock);
        self.shared.items.find(state, clock.as_ref(), words).await
    }

    /// Keeps the search ready, so that no cashier's first letter waits for an index. Runs until the lane closes.
    pub async fn keep_search_ready(&self) {
        /// A start, or an import that is still going on, comes first.
        const SETTLES: Duration = Duration::from_secs(1);
        let (state, clock) = (&self.shared.core.state, &self.shared.providers.clock);
        let mut view = self.view();
        loop {
            let version = view.borrow().status.book_version;
            clock.sleep(SETTLES).await;
            let has_settled = view.borrow().status.book_version == version;
            if has_settled
                && let Err(error) = self.shared.items.refresh(state, clock.as_ref()).await
            {
                tracing::warn!(%error, "the items were not indexed");
            }
            let changed = view.wait_for(|view| view.status.book_version != version);
            if changed.await.is_err() {
                return;
            }
        }
    }

    /// Looks for customers by number, telephone number, e-mail address or name.
    pub async fn customers(&self, words: &str) -> Result<Vec<Customer>, LaneError> {
        search::customers(&self.shared.core.tentative, words).await
    }

    /// Journals a change and has the store agree on it. Who has the answer finds the change at this lane, unless it is
    /// further behind than [`SHOWN_LIMIT`].
    pub async fn propose(&self, command: &Proposal) -> Result<Outcome, ProposeFailure> {
        let outcome = self.commit(command).await?;
        if let Outcome::Changed { version } = &outcome {
            self.book_shown(version.0).await;
        }
        Ok(outcome)
    }

    /// Waits until this lane shows a book version, for [`SHOWN_LIMIT`] at most.
    pub async fn book_shown(&self, version: u64) {
        let mut view = self.view();
        let there = view.wait_for(|view| view.status.book_version >= version);
        drop(timeout(self.shared.providers.clock.as_ref(), SHOWN_LIMIT, there).await);
    }

    /// [`Lane::propose`] without that wait, for one change of many.
    pub async fn commit(&self, command: &Proposal) -> Result<Outcome, ProposeFailure> {
        let journalled = match self.clear(command).await {
            Ok(journalled) => journalled,
            Err(reason) => return Ok(Outcome::Refused { reason }),
        };
        let outcome = self
            .shared
            .core
            .proposer
            .propose(command, MANAGER_LIMIT)
            .await;
        let failure = match &outcome {
            Ok(Outcome::Refused { reason }) => Some(reason.clone()),
            Ok(_) => None,
            Err(failure) => Some(failure.to_string()),
        };
        if let Some(((by, seq), reason)) = journalled.zip(failure) {
            let action = AuditAction::Unconfirmed { seq, reason };
            if let Err(error) = self.shared.register.audit(&by, action).await {
                tracing::warn!(error, "a failed change was not journalled as such");
            }
        }
        outcome
    }

    /// Opens an invitation for one lane.
    pub async fn invite(&self) -> Result<Code, ProposeFailure> {
        let code = Code::new(self.shared.providers.random.as_ref());
        let now_ms = self.shared.providers.clock.wall_ms();
        let command = Proposal::Invite {
            invitation: code.id(),
            code_hash: code.key(),
            expires_ms: now_ms + invitation::VALID_FOR_MS,
            by: self.shared.core.identity.lane,
        };
        self.propose(&command).await?;
        self.shared.providers.network.set_joining(true);
        Ok(code)
    }

    /// This lane's part in the store's agreement, as it is now.
    pub fn raft(&self) -> RaftStatus {
        self.shared.core.consensus.status().borrow().clone()
    }

    /// This lane's own entries from `from` on, for reports.
    pub fn journal(&self) -> &Journal {
        &self.shared.core.journal
    }

    /// Waits until the store has agreed on this lane's journal up to `seq`, at most `limit`. Answers
    /// how far it has. This lane may apply it a moment later.
    pub async fn wait_shared(&self, seq: Seq, limit: Duration) -> Result<Seq, LaneError> {
        let shared = &self.shared;
        let lane = shared.core.identity.lane;
        shared
            .flush_signal
            .flush(seq.min(shared.core.journal.head(lane).next_seq - 1));
        let mut agreed = shared.agreed.clone();
        let mut status = shared.core.consensus.status();
        let reached = async {
            loop {
                agreed.mark_unchanged();
                status.mark_unchanged();
                let taken = self.taken()?;
                if taken >= seq {
                    return Ok(taken);
                }
                let changed = tokio::select! {
                    biased;
                    changed = agreed.changed() => changed,
                    changed = status.changed() => changed,
                };
                if changed.is_err() {
                    return Ok(taken);
                }
            }
        };
        match timeout(shared.providers.clock.as_ref(), limit, reached).await {
            Some(taken) => taken,
            None => self.taken(),
        }
    }

    /// How far the store has taken this lane's journal: what the store's leader said, or what this
    /// lane has applied, if that is more.
    fn taken(&self) -> Result<Seq, LaneError> {
        let lane = self.shared.core.identity.lane;
        let agreed = *self.shared.agreed.borrow();
        let applied = self.read(|tables| StoreView::new(tables).lane(lane))?;
        Ok(agreed.max(applied.map_or(0, |record| record.head.next_seq - 1)))
    }
}

/// One process of this lane: another one, with a copy of its disk, has another number.
fn run_id(random: &dyn Random) -> Run {
    let mut bytes = [0; 8];
    random.fill(&mut bytes);
    Run(u64::from_be_bytes(bytes))
}

/// The answer of what is under way; of nothing, none ever.
async fn answer_of<T>(under_way: &mut Option<BoxFuture<'static, T>>) -> T {
    match under_way {
        Some(answer) => answer.await,
        None => std::future::pending().await,
    }
}
