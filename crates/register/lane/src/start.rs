//! Lane startup: opens the data directory and starts all of the lane's tasks.
//!
//! If running with this data or this release would produce wrong totals or entries, startup fails with an
//! error that explains what to do. Each module starts its own tasks: [`crate::cluster`], [`crate::register`],
//! [`crate::peripherals`], [`crate::replication`], [`crate::head_office`].

use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use api::LaneView;
use consensus::LogLimits;
use futures::future::BoxFuture;
use ledger::StoreView;
use providers::{AbortHandle, Discovery, Providers};
use storage::{Journal, StateDb, StateReader};
use tokio::sync::watch;

use crate::clock::{LaneClock, last_event_time_ms};
use crate::cluster::heartbeat::MembershipFault;
use crate::cluster::{self, ClusterDeps, Participant};
use crate::head_office::{
    self, chain_reservations::ChainReservations, hq_receipts::HqReceiptCache,
    status::HqStatusBuilder,
};
use crate::idle_lock::IdleLock;
use crate::outages::OutageLog;
use crate::peripherals::attached::AttachedDevices;
use crate::peripherals::cards::CardTerminal;
use crate::peripherals::print::ReceiptPrinter;
use crate::peripherals::{self, Peripherals};
use crate::register::approvals::Approvals;
use crate::register::needs::{NeedSources, Scale};
use crate::register::prices::PriceQueries;
use crate::register::reservations::ReservationClient;
use crate::register::search::ItemSearch;
use crate::register::{self, PinCheck, RegisterDeps};
use crate::replication::backfill::Backfill;
use crate::replication::flush_signal::FlushSignal;
use crate::replication::journal_mirror::JournalMirror;
use crate::replication::{self, fork_rescue};
use crate::restore::catch_up;
use crate::status::{self, StatusDeps};
use crate::warnings;
use crate::{Core, Identity, Lane, LaneError, LaneTimeouts, Shared};

/// The dependencies needed to start a lane.
#[derive(Clone)]
pub struct LaneDeps {
    pub providers: Providers,
    pub discovery: Arc<dyn Discovery>,
    pub hq: Arc<dyn crate::HqConnector>,
    /// The key that signs this lane's entries and proposals. It must belong to the network's local peer id.
    pub key: Arc<dyn ledger::LaneSigner>,
    pub pin_check: PinCheck,
    pub pin_hash: crate::PinHash,
    /// The software version, which is recorded in the journal.
    pub release: String,
    pub log_limits: LogLimits,
    pub timeouts: LaneTimeouts,
    /// The newest supported cluster version. This is [`ledger::CLUSTER_VERSION`] unless an older release is
    /// being simulated.
    pub supports: u16,
    pub terminal: Option<Arc<dyn CardTerminal>>,
    pub printer: Option<Arc<dyn ReceiptPrinter>>,
    /// The client for the store's mail server.
    pub mailer: Option<Arc<dyn crate::Mailer>>,
    pub scale: Option<Arc<dyn Scale>>,
    /// The places that the lane can back up to. Without them, it neither makes backups nor warns about them.
    pub backups: Option<Arc<dyn crate::BackupMedia>>,
    /// The flight recorder's files. Without them, the lane records nothing.
    pub recording: Option<Arc<dyn recording::FlightFiles>>,
}

/// The background tasks that run until the lane closes. Clones share the list.
#[derive(Clone, Default)]
pub struct Tasks {
    handles: Arc<Mutex<Vec<AbortHandle>>>,
    parent: Option<Box<Tasks>>,
}

impl Tasks {
    pub fn spawn(&mut self, task: impl Future<Output = ()> + Send + 'static) {
        let handle = providers::spawn(Box::pin(task)).abort_handle();
        if let Some(parent) = &self.parent {
            parent.handles().push(handle.clone());
        }
        self.handles().push(handle);
    }

    /// Returns a group whose tasks can be aborted separately, and are also aborted with this group's.
    pub fn subgroup(&self) -> Tasks {
        Tasks {
            handles: Arc::default(),
            parent: Some(Box::new(self.clone())),
        }
    }

    pub fn abort_all(&self) {
        self.handles().iter().for_each(AbortHandle::abort);
    }

    fn handles(&self) -> MutexGuard<'_, Vec<AbortHandle>> {
        self.handles.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// A lane's opened and validated data directory.
pub struct DataDir {
    pub identity: Identity,
    pub journal: Journal,
    pub state: StateDb,
    pub time: Arc<LaneClock>,
}

impl DataDir {
    pub async fn open(parts: &LaneDeps) -> Result<DataDir, LaneError> {
        let disk = &parts.providers.disk;
        let identity = Identity::read(disk)?;
        let (journal, _) = Journal::open(disk.clone(), identity.store)?;
        let (state, state_damaged) = StateDb::open(disk.clone())?;
        state_damaged.inspect(|quarantined| quarantined.leave_note(&**disk));
        let reader = state.reader();
        refuse_older_release(parts.supports, &reader)?;
        let mut dir = DataDir {
            time: LaneClock::new(parts.providers.clock.clone(), Default::default()),
            identity,
            journal,
            state,
        };
        Box::pin(crate::repair::journal::rebuild_if_needed(parts, &mut dir)).await?;
        refuse_lost_journal(&dir.identity, &dir.journal, &reader)?;
        let last_ms = last_event_time_ms(&dir.journal, dir.identity.lane)?;
        dir.time = LaneClock::new(parts.providers.clock.clone(), last_ms);
        Ok(dir)
    }
}

impl Lane {
    /// Starts a lane from the data directory that the disk provider points to.
    pub fn start(parts: LaneDeps) -> BoxFuture<'static, Result<Lane, LaneError>> {
        Box::pin(Self::open_and_spawn(parts))
    }

    async fn open_and_spawn(mut parts: LaneDeps) -> Result<Lane, LaneError> {
        let (dir, fault) = Box::pin(catch_up::open_directory(&parts)).await?;
        parts.providers.clock = dir.time.clone();
        let participant = cluster::connect(&parts, dir).await?;
        let core = participant.core.clone();
        let flush_signal = FlushSignal::new(core.clock.clone());
        let mirror = JournalMirror::new(&core, flush_signal.clone());
        let closing = watch::Sender::new(false);
        let fault = watch::Sender::new(fault);
        let outages = OutageLog::new(&core);
        let register_parts = RegisterDeps {
            outages: outages.clone(),
            raft: core.consensus.watch_status(),
            core: core.clone(),
            pin_check: parts.pin_check.clone(),
            hash_key: blake3::hash(&parts.providers.random.next_id()).into(),
            closing: closing.subscribe(),
            flush_signal: flush_signal.clone(),
            fault: fault.subscribe(),
            replicas: mirror.replica_watch(),
            sources: sources(&core, &parts),
        };
        let started = register::start(register_parts, &parts.release, parts.supports).await?;
        let register = started.handle.clone();
        let mut tasks = Tasks::default();
        catch_up::report(&core, &register).await;
        let approvals = start_register_tasks(&core, &register, &mut tasks);
        let peripherals = peripherals::start(&core, &parts, &register, &mirror, &mut tasks);
        let cluster_deps = ClusterDeps {
            register: register.clone(),
            approvals: approvals.clone(),
            mirror: mirror.clone(),
            print: peripherals.print.clone(),
            fault: fault.clone(),
        };
        start_cluster(participant, &parts, &started, cluster_deps, &mut tasks);
        let committed_seq = replication::start(&core, &mirror, &register, &mut tasks);
        let hq_sync = head_office::start(&core, &parts, &register, fault.subscribe(), &mut tasks);
        let backfill = Backfill {
            core: core.clone(),
            hq_sync: hq_sync.clone(),
        };
        tasks.spawn(backfill.run());
        tasks.spawn(crate::close::hand_over_at_end_of_day(
            core.clone(),
            hq_sync.clone(),
        ));
        crate::backups::start(&core, &fault, &mut tasks);
        let warnings = warnings::start(&core, &parts, &peripherals, &mut tasks);
        crate::clock::wait_for_witnesses(&core).await;
        let idle_lock = IdleLock::start(register.clone(), started.last_event_ms, &mut tasks).await;
        let reports = (hq_sync.clone(), warnings, fault.subscribe());
        let view = start_view(&core, started, &mirror, &approvals, &peripherals, reports);
        tasks.spawn((outages.clone()).run(core.clone(), register.clone(), view.clone()));
        let shared = Arc::new(Shared {
            core,
            providers: parts.providers,
            register,
            prices: PriceQueries::default(),
            items: ItemSearch::default(),
            idle_lock,
            pin_hasher: parts.pin_hash,
            metrics: crate::metrics::CommandMetrics::new(),
            form_turn: tokio::sync::Mutex::default(),
            recovery_turn: Default::default(),
            approvals,
            peripherals,
            view,
            guesses: Default::default(),
            outages,
            mirror,
            flush_signal,
            committed_seq,
            hq_sync,
            closing,
            fault,
            tasks,
        });
        Ok(Lane::start_observers(shared, parts.release))
    }

    fn start_observers(shared: Arc<Shared>, release: String) -> Lane {
        head_office::health::connect(&shared, release);
        crate::flight::start(&shared);
        Lane { shared }
    }
}

/// Starts the tasks that submit inputs to the register, and those that repair its files.
fn start_register_tasks(
    core: &Core,
    register: &register::RegisterHandle,
    tasks: &mut Tasks,
) -> Arc<Approvals> {
    let approvals = Approvals::new(core.clone(), register.clone());
    tasks.spawn(approvals.clone().run());
    let reservations = &register.sources.reservations;
    tasks.spawn(reservations.clone().run(register.clone()));
    tasks.spawn(reservations.clone().void_duplicates(register.clone()));
    tasks.spawn(crate::clock::report(core.clone(), register.clone()));
    tasks.spawn(crate::edits::start_scheduled(register.clone()));
    crate::customers::start(core, register, tasks);
    crate::repair::start(core, tasks);
    approvals
}

/// Starts talking to peers as soon as this process's startup is journaled. Peers tell processes apart by that
/// entry, so a lane that starts with a full disk stays out of the mesh until it has space.
fn start_cluster(
    participant: Participant,
    parts: &LaneDeps,
    register: &register::StartedRegister,
    deps: ClusterDeps,
    tasks: &mut Tasks,
) {
    let mut started = register.head.clone();
    let head = *started.borrow();
    if let Some(head) = head {
        return cluster::start(participant, parts, head, deps, tasks);
    }
    let parts = parts.clone();
    let mut later = tasks.clone();
    tasks.spawn(async move {
        let head = started.wait_for(Option::is_some).await.map(|head| *head);
        if let Ok(Some(head)) = head {
            cluster::start(participant, &parts, head, deps, &mut later);
        }
    });
}

/// Status channels for the head office upload, the warnings and the membership fault.
type StatusChannels = (
    watch::Receiver<Option<head_office::HqSync>>,
    watch::Receiver<Vec<String>>,
    watch::Receiver<Option<MembershipFault>>,
);

/// Starts the task that builds this lane's view.
fn start_view(
    core: &Core,
    started_register: register::StartedRegister,
    mirror: &JournalMirror,
    approvals: &Approvals,
    peripherals: &Peripherals,
    (hq_sync, warnings, fault): StatusChannels,
) -> watch::Receiver<Arc<LaneView>> {
    status::start(StatusDeps {
        identity: core.identity.clone(),
        router: core.router.clone(),
        custody: core.custody.status.subscribe(),
        tentative: core.tentative.clone(),
        changes: core.tentative.watch_changes(),
        network: core.network.clone(),
        clock: core.clock.clone(),
        register: started_register.handle.state,
        raft: core.consensus.watch_status(),
        mirror_progress: mirror.progress(),
        due: started_register.handle.flush_signal.watch_due(),
        hq: HqStatusBuilder::new(hq_sync, core.journal.clone()),
        receipts: started_register.receipts,
        unapplied: started_register.unapplied,
        warnings,
        printer: peripherals.print.status.clone(),
        terminal: started_register.handle.sources.devices.terminal.subscribe(),
        approvals: approvals.open_requests(),
        fault,
    })
}

/// Refuses to start if the journal lacks entries that the store already has. The lane would otherwise reuse
/// their sequence numbers.
fn refuse_lost_journal(
    identity: &Identity,
    journal: &Journal,

    state: &StateReader,
) -> Result<(), LaneError> {
    let applied = state.read(|tables| StoreView::new(tables).lane(identity.lane))??;
    let applied_next = applied.as_ref().map_or(1, |record| record.head.next_seq);
    let held_next = journal.head(identity.lane).next_seq;
    if held_next < applied_next {
        let reason = format!(
            "its journal ends at entry {}, but the store has its entries up to {}",
            held_next - 1,
            applied_next - 1
        );
        return Err(LaneError::Damaged { reason });
    }
    if let Some(applied) = applied
        && fork_rescue::has_foreign_entries(journal, identity.lane, applied.head)?
    {
        let reason = format!(
            "the store's entry {} for this lane differs from its journal: another machine \
             worked with a copy of this disk",
            applied.head.next_seq - 1
        );
        return Err(LaneError::Damaged { reason });
    }
    Ok(())
}

/// Refuses to start if this release is older than the store's cluster version. An older release cannot read
/// newer entries, so its totals would differ from the other lanes'.
fn refuse_older_release(supports: u16, state: &StateReader) -> Result<(), LaneError> {
    let store = state.read(|tables| StoreView::new(tables).cluster_version())??;
    if supports < store {
        Err(LaneError::Outdated { supports, store })
    } else {
        Ok(())
    }
}

fn sources(core: &Core, parts: &LaneDeps) -> Arc<NeedSources> {
    let store = core.identity.store;
    let reservations = ReservationClient::new(core.clone());
    Arc::new(NeedSources {
        core: core.clone(),
        chain: ChainReservations::new(core.clone(), reservations.clone()),
        reservations,
        sealed_receipts: Arc::default(),
        hq_receipts: HqReceiptCache::new(store, core.hq.clone(), core.clock.clone()),
        devices: AttachedDevices::new(parts),
    })
}
