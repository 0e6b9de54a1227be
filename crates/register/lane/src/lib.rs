//! A running lane: everything a register does, written against the provider traits.
//!
//! This crate does not use tokio's clock, libp2p, SQLite or mDNS directly. `production` supplies those, and a
//! simulator can supply replacements.

mod access;
mod access_changes;
mod administer;
mod attached;
mod audit_trail;
mod backups;
mod card_results;
mod customers;
mod decisions;
mod edits;
mod employees;
mod flight;
mod freshness;
mod guesses;
mod head_office;
mod idle_lock;
mod item_edits;
mod metrics;
pub mod office;
mod opening_balances;
mod peer_requests;
mod queries;
mod receipt_copies;
mod receipt_search;
mod register;
mod replies;
mod report_queries;
mod reports;
mod sample_data;
mod shutdown;
mod start;
mod status;
mod stock;
mod store_details;
mod tiles;
mod updates;
mod warnings;

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use api::{CommandRequest, CommandResult, ItemMatch, LaneProblem, LaneView};
use catalog::{BookVersion, Locale};
use consensus::RaftStatus;
use futures::future::BoxFuture;
use ledger::{Edit, Outcome, Proposal, Seq, StoreView, TableError, Tables};
use model::{Command, Event, ItemCommand, Refusal, SessionEvent};
use peripherals::Peripherals;
use providers::{Providers, SharedClock, SharedDisk, SharedNetwork};
use replica::{
    HqSlot, HqSync, HybridClock, LaneClock, MANAGER_TIMEOUT, Replica, RpcClient, Tasks,
    TentativeReader,
};
use sale::BalanceElsewhere;
use storage::{Journal, StateReader};
use tokio::sync::{broadcast, watch};

pub use access::Authorization;
pub use admin::ItemIndex;
pub use backups::{
    BackupMedia, BackupRecords, add_backup_destination, back_up_stopped_lane, create_recovery_key,
    prepare_backup_destination, restore_store,
};
pub use consensus::{ConsensusError, LogLimits};
pub use decisions::DecisionError;
pub use edits::EditError;
pub use head_office::publications::publication_edits;
pub use head_office::validation;
pub use opening_balances::OpenedBalances;
pub use peripherals::{
    CardTerminal, DeliveryState, Email, MailError, Mailer, PrintFailure, PrintHandle,
    PrintProgress, PrintRequestError, ReceiptPrinter, RedirectError, RedirectedJobs, StoreDay,
    receipt_document,
};
pub use queries::LaneQueries;
pub use register::needs::Scale;
pub use register::{LaneEvent, PinCheck, PinHash};
pub use replica::{
    EnrollAttempt, EnrollError, HqConnector, INVITATION_MINUTES, Identity, IdentityError,
    InvitationCode, JoinDeps, JoinError, LANE_FILE, LaneError, LaneTimeouts, MembershipFault,
    ProposeFailure, RestoreDeps, RestoreError, appoint_successor, check_restorable,
    discard_unfinished_restore, doubt_identity, is_identity_doubted, is_repair_pending, join,
    reset_for_rejoin, sign_before_rejoin,
};
pub use replies::{QueryCaller, QueryError, QueryResult};
pub use reports::{XReport, ZReport};
pub use start::LaneDeps;
pub use store_details::validate_new_store;

use register::approvals::Approvals;
use register::{RegisterHandle, prices, search};

/// How long a response waits for the view to catch up with the register.
const VIEW_TIMEOUT: Duration = Duration::from_secs(2);

/// A running lane. Cloning returns another handle to the same lane.
#[derive(Clone, derive_more::Deref)]
pub struct Lane {
    shared: Arc<Shared>,
}

/// The services shared by all modules of a lane. Clones refer to the same services.
#[derive(Clone)]
struct Core {
    replica: Replica,
    /// The Raft status, which shows whether the store has a quorum and whether this lane is keeping up.
    raft: watch::Receiver<RaftStatus>,
    /// This lane's membership fault, if any.
    fault: watch::Receiver<Option<MembershipFault>>,
    random: Arc<dyn providers::Random>,
    identity: Arc<Identity>,
    clock: SharedClock,
    /// The same clock as `clock`, with methods to correct it and to check whether it can be trusted.
    time: Arc<LaneClock>,
    network: SharedNetwork,
    disk: SharedDisk,
    journal: Journal,
    key: Arc<dyn ledger::LaneSigner>,
    /// The committed state, as far as this lane has applied it.
    state: StateReader,
    /// The committed state plus the local journal entries that are not yet committed.
    tentative: TentativeReader,
    customers: Arc<customers::Directory>,
    hybrid_clock: Arc<HybridClock>,
    rpc: Arc<RpcClient>,
    hq: Arc<HqSlot>,
    hq_connector: Arc<dyn HqConnector>,
    timeouts: Arc<LaneTimeouts>,
    /// What the peers have reported about syncing with head office.
    hq_reports: watch::Sender<sync::PeerSyncReports>,
    /// The members that head office has revoked, as of the last report that named any.
    revoked_lanes: watch::Sender<Vec<ledger::LaneId>>,
    health: Arc<head_office::health::HealthCollector>,
    /// Set when the lane closes only to restart with another release.
    stays_unlocked: Arc<std::sync::OnceLock<()>>,
    stock_lookups: stock::StockLookups,
    backups: Arc<backups::BackupService>,
    flight: Arc<flight::FlightRecorder>,
    office_access: Arc<office::access::OfficeAccess>,
}

impl Core {
    /// Returns the end of this lane's own journal.
    fn own_head(&self) -> ledger::Head {
        self.journal.head(self.identity.lane)
    }

    /// Runs `work` for at most `limit`. Returns `None` if it times out.
    fn timeout<T>(
        &self,
        limit: Duration,
        work: impl Future<Output = T>,
    ) -> impl Future<Output = Option<T>> {
        providers::timeout(self.clock.as_ref(), limit, work)
    }

    fn has_quorum(&self) -> bool {
        self.raft.borrow().has_quorum
    }

    /// Whether this lane is the leader and has a quorum.
    fn is_leading(&self) -> bool {
        let raft = self.raft.borrow();
        raft.is_leader && raft.has_quorum
    }

    fn is_offline(&self) -> bool {
        self.replica.is_offline(&self.raft.borrow())
    }

    fn connected_members(&self) -> BTreeSet<providers::PeerId> {
        &self.network.connected_peers() & &self.replica.members()
    }

    fn locale(&self) -> Locale {
        self.replica.locale()
    }
}

/// The parts of a [`Lane`] that its handles share. All fields are private to this crate.
pub struct Shared {
    core: Core,
    providers: Providers,
    register: RegisterHandle,
    prices: prices::PriceQueries,
    items: search::ItemSearch,
    approvals: Arc<Approvals>,
    idle_lock: Arc<idle_lock::IdleLock>,
    pin_hasher: PinHash,
    /// Held while a form of the back office is carried out, so that a double click counts once.
    form_turn: tokio::sync::Mutex<()>,
    metrics: metrics::CommandMetrics,
    peripherals: Peripherals,
    view: watch::Receiver<Arc<LaneView>>,
    guesses: guesses::GuessLimit,
    committed_seq: watch::Receiver<Seq>,
    /// Holds `None` until the store is enrolled.
    hq_sync: watch::Receiver<Option<HqSync>>,
    closing: watch::Sender<bool>,
    tasks: Tasks,
}

impl Lane {
    pub fn identity(&self) -> &Identity {
        &self.core.identity
    }

    pub fn providers(&self) -> &Providers {
        &self.providers
    }

    /// Returns the print queue of this lane's printer.
    pub fn print_queue(&self) -> &PrintHandle {
        &self.peripherals.print
    }

    /// Returns the result of the command with this id without executing it. If the lane never executed the
    /// command, the result is [`Refusal::NotExecuted`].
    pub async fn look_up_command(&self, id: String) -> CommandResult {
        let input = register::inputs::Input::Lookup { id };
        self.register.submit(input).await
    }

    /// Executes a register command. Returns once the command is durable or has been refused.
    pub async fn execute(&self, request: CommandRequest) -> CommandResult {
        let now = || self.core.clock.monotonic_time();
        let scanned_at =
            matches!(request.command, Command::Item(ItemCommand::Scan { .. })).then(now);
        let is_session = matches!(request.command, Command::Session(_));
        let _entry = is_session.then(|| self.idle_lock.begin_pin_entry());
        let result = self.screen_and_execute(request).await;
        let scan_time = scanned_at.map(|at| now().saturating_sub(at));
        self.metrics.record(&result, scan_time);

        for event in result.iter().flat_map(|output| &output.events) {
            if let Event::Session(
                SessionEvent::SignedIn { employee, .. }
                | SessionEvent::Unlocked { by: employee, .. }
                | SessionEvent::ManagerAccessStarted { employee, .. },
            ) = event
            {
                self.remember_pin(employee);
            }
        }
        result
    }

    async fn screen_and_execute(&self, mut request: CommandRequest) -> CommandResult {
        self.idle_lock.record_activity();
        if failpoints::is("sale-waits-for-quorum") {
            let mut view = self.view();
            let together = view.wait_for(|view| view.status.mode == api::Mode::Connected);
            drop(self.core.timeout(MANAGER_TIMEOUT, together).await);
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
        let now = self.core.clock.monotonic_time();
        guesses
            .check_allowed(now)
            .map_err(|refusal| self.refusal_problem(refusal))?;
        let is_tender = request.command.awaits_store();
        let answer = self.execute_in_turn(request).await;
        if let Err(LaneProblem::Refused { refusal, .. }) = &answer
            && guesses::is_miss(refusal, is_tender)
        {
            guesses.record_miss(now);
        }
        answer
    }

    /// Asks head office about the other stores' part of a balance, on behalf of a person who is waiting.
    pub(crate) async fn look_up_in_chain(&self, resource: &model::LimitedResource) {
        let chain = &self.register.sources.chain;
        chain
            .look_up(resource, register::needs::TENDER_WAIT_MAX)
            .await;
    }

    /// Looks up the balance of a gift card in all stores. Unknown numbers count toward the rate limit on guessing
    /// card numbers.
    pub async fn gift_card_balance(&self, entered: &str) -> Result<money::Money, QueryError> {
        let number = &model::BearerCode::from(entered);
        let guesses = &self.guesses;
        let now = self.core.clock.monotonic_time();
        guesses
            .check_allowed(now)
            .map_err(|refusal| self.refusal_problem(refusal))?;

        let card = model::LimitedResource::GiftCard(number.clone());
        self.look_up_in_chain(&card).await;
        let (here, elsewhere) = self.query(|queries| {
            let here = queries.store.credit_minor(&model::gift_card_key(number))?;
            Ok((here, sale::LiveQueries::balance_elsewhere(queries, &card)))
        })?;

        let is_known = here.is_some() || matches!(elsewhere, BalanceElsewhere::Units(_));
        if !is_known {
            guesses.record_miss(now);
        }

        let minor = here.unwrap_or(0).saturating_add(elsewhere.units());
        if minor <= 0 && elsewhere == BalanceElsewhere::Unanswered {
            let what = card.display_name().localize(self.locale());
            let refusal = Refusal::BalanceAtOtherStore { what };
            return self.refuse(refusal);
        }
        if is_known {
            let currency = self.view.borrow().currency;
            return Ok(money::Money::from_minor(minor, currency));
        }

        let number = number.into();
        let unknown = Refusal::UnknownGiftCard { number };
        self.confirm_missing(&unknown)?;
        Err(QueryError::NotFound(self.refusal_problem(unknown)))
    }

    /// Subscribes to the view that the window displays.
    pub fn view(&self) -> watch::Receiver<Arc<LaneView>> {
        self.view.clone()
    }

    /// Returns the latest view without waiting.
    pub fn current_view(&self) -> Arc<LaneView> {
        self.view.borrow().clone()
    }

    /// Returns the view once it includes every entry that was durable at the time of the call
    /// (read-your-writes). If that takes longer than `VIEW_TIMEOUT`, returns the current view instead.
    pub async fn fresh_view(&self) -> Arc<LaneView> {
        let seq = self.register.state.borrow().seq;
        let mut view = self.view();
        let shown = view.wait_for(|view| view.status.journal_seq >= seq);
        drop(self.core.timeout(VIEW_TIMEOUT, shown).await);
        view.borrow().clone()
    }

    /// Subscribes to events as they become durable on this lane.
    pub fn subscribe_events(&self) -> broadcast::Receiver<Arc<LaneEvent>> {
        self.register.events.subscribe()
    }

    /// Reads the committed state, as far as this lane has applied it.
    pub fn read_committed<T>(
        &self,
        read: impl FnOnce(&dyn Tables) -> Result<T, TableError>,
    ) -> Result<T, LaneError> {
        Ok(self.core.state.read(read)??)
    }

    /// Reads the tentative state. Use this for reference data, so that edits take effect without a quorum.
    pub fn read_tentative<T>(
        &self,
        read: impl FnOnce(&dyn Tables) -> Result<T, TableError>,
    ) -> Result<T, LaneError> {
        Ok(self.core.tentative.read(|tables| read(tables))??)
    }

    /// Like [`Lane::read_committed`], for typed queries.
    pub fn view_committed<T>(
        &self,
        read: impl FnOnce(&StoreView<'_>) -> Result<T, TableError>,
    ) -> Result<T, LaneError> {
        Ok(self.core.state.view(read)?)
    }

    /// Like [`Lane::read_tentative`], for typed queries.
    pub fn view_tentative<T>(
        &self,
        read: impl FnOnce(&StoreView<'_>) -> Result<T, TableError>,
    ) -> Result<T, LaneError> {
        Ok(self.core.tentative.view(read)?)
    }

    /// Returns the store's tentative settings.
    pub fn settings(&self) -> Result<Arc<catalog::Settings>, LaneError> {
        Ok(self.core.tentative.settings()?)
    }

    /// Queries the tentative state: the committed state plus the local journal entries that are not yet
    /// committed.
    pub fn query<T>(
        &self,
        query: impl FnOnce(&LaneQueries<'_>) -> Result<T, TableError>,
    ) -> Result<T, LaneError> {
        let answer = self.core.tentative.read(|tables| {
            let queries = LaneQueries::new(tables, &self.register.sources);
            let answer = query(&queries)?;
            queries.store.check_read_errors()?;
            Ok::<_, TableError>(answer)
        });
        Ok(answer??)
    }

    /// Returns the current durable state of the register, or of the training register in training mode. This
    /// state may be slightly newer than the view.
    pub fn working_register(&self) -> model::Register {
        let state = self.register.state.borrow();
        state.register.active_register().clone()
    }

    /// Searches for items by name, department or partial code.
    pub async fn search_items(&self, words: &str) -> Result<Vec<ItemMatch>, LaneError> {
        self.find_items(words, false).await
    }

    /// Keeps the search index up to date, so that a cashier's first keystroke never waits for indexing. Runs
    /// until the lane closes.
    pub async fn maintain_search_index(&self) {
        /// The delay before indexing, which lets startup or an import in progress finish first.
        const SETTLE_DELAY: Duration = Duration::from_secs(1);

        let mut view = self.view();
        loop {
            let version = view.borrow().status.book_version;
            self.core.clock.sleep(SETTLE_DELAY).await;
            let has_settled = view.borrow().status.book_version == version;
            if has_settled && let Err(error) = self.refresh_index().await {
                tracing::warn!(%error, "failed to index the items");
            }
            let changed = view.wait_for(|view| view.status.book_version != version);
            if changed.await.is_err() {
                return;
            }
        }
    }

    /// Changes reference data, with or without a quorum, and returns the resulting price book version. When
    /// this returns, the change is durable and in effect on this lane, unless it has a start time.
    pub fn edit(&self, edit: Edit) -> BoxFuture<'_, Result<BookVersion, EditError>> {
        Box::pin(async move {
            if let Some(reason) = edit.records.iter().find_map(validation::card_data_error) {
                return Err(EditError::Refused(reason));
            }

            let version = edits::submit(&self.register, edit).await?;
            let mut view = self.view();
            let shown = view.wait_for(|view| view.status.book_version >= version.0);
            drop(self.core.timeout(VIEW_TIMEOUT, shown).await);
            Ok(version)
        })
    }

    /// Journals facts without validating them, as a lane with a bug would. Only the simulator calls this.
    #[doc(hidden)]
    pub async fn append_unchecked(&self, facts: Vec<ledger::Fact>) -> Result<Seq, String> {
        self.register.append_and_flush(facts).await
    }

    /// Commits a command through Raft.
    pub async fn propose(&self, command: &Proposal) -> Result<Outcome, ProposeFailure> {
        self.core.replica.propose(command, MANAGER_TIMEOUT).await
    }

    /// Opens an invitation that lets one new lane join the store.
    pub async fn invite(&self, issuer: Option<&str>) -> Result<InvitationCode, ProposeFailure> {
        let random = self.providers.random.as_ref();
        self.core.replica.invite(random, issuer).await
    }

    /// Returns this lane's current Raft status.
    pub fn raft_status(&self) -> RaftStatus {
        self.core.raft.borrow().clone()
    }

    /// Returns this lane's journal, for use in reports.
    pub fn journal(&self) -> &Journal {
        &self.core.journal
    }

    /// Waits up to `limit` for this lane's journal to be committed through `seq`, and returns the last
    /// committed sequence number. This lane may apply those entries slightly later.
    pub async fn wait_until_committed(&self, seq: Seq, limit: Duration) -> Result<Seq, LaneError> {
        let last = self.core.own_head().next_seq - 1;
        self.register.flush_signal.flush(seq.min(last));

        let mut agreed = self.committed_seq.clone();
        let mut applied = self.core.replica.watch_applied_index();
        let reached = async {
            loop {
                let reported = *agreed.borrow_and_update();
                if reported >= seq {
                    return Ok(reported);
                }
                applied.mark_unchanged();
                let committed = self.committed_seq()?;
                if committed >= seq {
                    return Ok(committed);
                }
                let changed = tokio::select! {
                    biased;
                    changed = agreed.changed() => changed,
                    changed = applied.changed() => changed,
                };
                if changed.is_err() {
                    return Ok(committed);
                }
            }
        };
        match self.core.timeout(limit, reached).await {
            Some(committed) => committed,
            None => self.committed_seq(),
        }
    }

    /// Returns the last committed sequence number in this lane's journal. It uses the leader's report or the
    /// locally applied state, whichever is further ahead.
    fn committed_seq(&self) -> Result<Seq, LaneError> {
        let lane = self.core.identity.lane;
        let agreed = *self.committed_seq.borrow();
        let applied = self.view_committed(|store| store.lane(lane))?;
        Ok(agreed.max(applied.map_or(0, |record| record.head.next_seq - 1)))
    }
}
