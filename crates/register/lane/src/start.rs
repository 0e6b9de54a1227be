//! Lane startup: opens the data directory and starts all of the lane's tasks.

use std::sync::Arc;

use consensus::LogLimits;
use futures::future::BoxFuture;
use peripherals::{CardTerminal, Peripherals, ReceiptPrinter};
use providers::{Discovery, Providers};
use replica::{Host, LaneError, LaneTimeouts, OpenedReplica, Replica, ReplicaDeps, Tasks};
use tokio::sync::watch;

use crate::access::AccessControl;
use crate::access::sessions::OfficeAccess;
use crate::backups::BackupService;
use crate::backups::Backups;
use crate::backups::peers::BackedUpSegments;
use crate::changes::Changes;
use crate::checkout::Checkout;
use crate::checkout::approvals::Approvals;
use crate::customers::Customers;
use crate::decisions::Decisions;
use crate::flight::FlightRecorder;
use crate::items::Items;
use crate::monitoring::warnings::WarningSources;
use crate::monitoring::{Monitoring, observer, status};
use crate::peer_requests::PeerRequests;
use crate::receipts::Receipts;
use crate::register::attached::AttachedDevices;
use crate::register::chain_reservations::ChainReservations;
use crate::register::hq_receipts::HqReceiptCache;
use crate::register::idle_lock::IdleLock;
use crate::register::needs::{NeedSources, Scale};
use crate::register::reservations::ReservationClient;
use crate::register::{PinCheck, RegisterDeps};
use crate::reports::Reports;
use crate::shared::directory::Directory;
use crate::shared::{Core, health};
use crate::stock::Stock;
use crate::store::metrics::CommandMetrics;
use crate::store::{Store, edits};
use crate::{Lane, head_office, register};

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
    /// The flight recorder's files.
    pub recording: Arc<dyn recording::FlightFiles>,
    /// Keeps the recorder's times exact while the lane is idle, at the cost of constant writes. Replays need this.
    pub recorder_never_idles: bool,
}

impl Lane {
    /// Starts a lane from the data directory that the disk provider points to.
    pub fn start(parts: LaneDeps) -> BoxFuture<'static, Result<Lane, LaneError>> {
        Box::pin(Self::open_and_spawn(parts))
    }

    async fn open_and_spawn(mut parts: LaneDeps) -> Result<Lane, LaneError> {
        let backups = BackupService::open(parts.backups.clone(), &parts.providers.disk);
        let opened = Replica::open(replica_deps(&parts, &backups)).await?;
        parts.providers.clock = opened.time.clone();
        let core = new_core(&parts, &opened);
        let office = OfficeAccess::new(core.clone());
        // Read the PINs before the peers report any that were replaced while this lane was down. A lane
        // whose state is damaged must start so that it can be repaired. Without the PINs it misses a replacement
        // until that employee next signs in, but it still locks when idle and checks every PIN that is entered.
        let employees = core
            .state
            .view(|store| store.employees())
            .inspect_err(|error| tracing::warn!(%error, "failed to read the employees' PINs"))
            .unwrap_or_default();

        let closing = watch::Sender::new(false);
        let register_parts = RegisterDeps {
            pin_check: parts.pin_check.clone(),
            hash_key: blake3::hash(&parts.providers.random.next_id()).into(),
            closing: closing.subscribe(),
            replicas: core.replica.replica_watch(),
            sources: sources(&core, &parts),
        };
        let started = register::start(register_parts, &parts.release, parts.supports).await?;
        let register = started.handle.clone();
        let mut tasks = Tasks::default();
        let approvals = start_register_tasks(&core, &register, &mut tasks);
        let peripherals = start_peripherals(&core, &parts, &register, &mut tasks);
        let hq_sync = head_office::start(&core, &register, &mut tasks);

        let host = Host {
            journal: Arc::new(register.clone()),
            started: started.head.clone(),
            application: Arc::new(PeerRequests {
                core: core.clone(),
                approvals: approvals.clone(),
                office: office.clone(),
                backups: backups.clone(),
                print: peripherals.print.clone(),
            }),
            hq_sync: hq_sync.clone(),
        };
        let committed_seq = opened.start(host, &mut tasks);

        crate::backups::start(&core, &backups, &mut tasks);
        let (warn, warnings) = watch::channel(Vec::new());
        let warning_sources = WarningSources {
            core: core.clone(),
            backups: backups.clone(),
            mail: peripherals.mail.clone(),
            discovery: parts.discovery.clone(),
        };
        tasks.spawn(warning_sources.watch(warn));

        core.replica.wait_for_witnesses().await;
        let idle_lock = IdleLock::start(
            register.clone(),
            started.last_event_ms,
            employees,
            &mut tasks,
        )
        .await;
        let view = status::start(
            &core,
            started,
            &approvals,
            &peripherals,
            hq_sync.clone(),
            warnings,
        );

        let store = Arc::new(Store {
            core: core.clone(),
            register: register.clone(),
            view: view.clone(),
            committed_seq,
            prices: Default::default(),
            metrics: CommandMetrics::new(),
        });
        let access = Arc::new(AccessControl {
            store: store.clone(),
            idle_lock: idle_lock.clone(),
            office,
            pin_check: parts.pin_check,
            form_turn: Default::default(),
        });
        let checkout = Arc::new(Checkout {
            store: store.clone(),
            approvals,
            idle_lock,
            guesses: Default::default(),
        });
        let peripherals = Arc::new(peripherals);
        let receipts = Arc::new(Receipts {
            store: store.clone(),
            invoice_turn: Default::default(),
            peripherals: peripherals.clone(),
        });
        let backups = Arc::new(Backups {
            store: store.clone(),
            service: backups,
        });
        let changes = Arc::new(Changes {
            store: store.clone(),
            access: access.clone(),
            backups: backups.clone(),
            receipts: receipts.clone(),
            pin_hasher: parts.pin_hash,
            editing: Default::default(),
        });
        let decisions = Arc::new(Decisions {
            changes: changes.clone(),
            store: store.clone(),
            access: access.clone(),
            hq_connector: parts.hq,
        });

        health::connect(&core, view.clone(), parts.release);
        let revoked = core.revoked_lanes.subscribe();
        tasks.spawn(decisions.clone().retire_revoked_lanes(revoked));
        tasks.spawn(observer::run(core, register, view));

        Ok(Lane {
            items: Arc::new(Items {
                store: store.clone(),
                cached: Default::default(),
                building: Default::default(),
            }),
            customers: Arc::new(Customers {
                store: store.clone(),
                access: access.clone(),
            }),
            reports: Arc::new(Reports {
                store: store.clone(),
                checkout: checkout.clone(),
                peripherals: peripherals.clone(),
            }),
            stock: Arc::new(Stock {
                store: store.clone(),
                access: access.clone(),
                peripherals: peripherals.clone(),
                lookups: Default::default(),
            }),
            changes,
            monitoring: Arc::new(Monitoring {
                store: store.clone(),
                backups: backups.clone(),
            }),
            store,
            access,
            checkout,
            receipts,
            decisions,
            backups,
            providers: parts.providers,
            closing,
            tasks,
        })
    }
}

fn replica_deps(parts: &LaneDeps, backups: &Arc<BackupService>) -> ReplicaDeps {
    ReplicaDeps {
        providers: parts.providers.clone(),
        discovery: parts.discovery.clone(),
        hq: parts.hq.clone(),
        key: parts.key.clone(),
        log_limits: parts.log_limits,
        timeouts: parts.timeouts.clone(),
        supports: parts.supports,
        backups: Arc::new(BackedUpSegments {
            backups: backups.clone(),
            clock: parts.providers.clock.clone(),
            disk: parts.providers.disk.clone(),
        }),
    }
}

fn new_core(parts: &LaneDeps, opened: &OpenedReplica) -> Core {
    let disk = &parts.providers.disk;
    Core {
        replica: opened.replica.clone(),
        raft: opened.replica.watch_status(),
        fault: opened.replica.watch_fault(),
        random: parts.providers.random.clone(),
        identity: opened.identity.clone(),
        time: opened.time.clone(),
        journal: opened.journal.clone(),
        state: opened.state.clone(),
        tentative: opened.tentative.clone(),
        photos: Default::default(),
        hybrid_clock: opened.hybrid_clock.clone(),
        rpc: opened.rpc.clone(),
        hq: opened.hq.clone(),
        clock: parts.providers.clock.clone(),
        network: parts.providers.network.clone(),
        disk: disk.clone(),
        key: parts.key.clone(),
        customers: Directory::new(disk, opened),
        timeouts: Arc::new(parts.timeouts.clone()),
        hq_reports: watch::Sender::default(),
        revoked_lanes: watch::Sender::default(),
        health: Arc::default(),
        stays_unlocked: Arc::default(),
        flight: FlightRecorder::open(
            &parts.providers,
            parts.recording.clone(),
            parts.recorder_never_idles,
        ),
    }
}

fn start_peripherals(
    core: &Core,
    parts: &LaneDeps,
    register: &register::RegisterHandle,
    tasks: &mut Tasks,
) -> Peripherals {
    let core = core.clone();
    let services = peripherals::Services {
        identity: core.identity,
        clock: core.clock,
        network: core.network,
        disk: core.disk,
        journal: core.journal,
        state: core.state,
        tentative: core.tentative,
        rpc: core.rpc,
        timeouts: core.timeouts,
        customers: core.customers.db.clone(),
        replicas: core.replica.replica_watch(),
    };

    let register = register.link_for_peripherals();
    peripherals::start(&services, parts.mailer.clone(), &register, tasks)
}

/// Starts the tasks that submit inputs to the register.
fn start_register_tasks(
    core: &Core,
    register: &register::RegisterHandle,
    tasks: &mut Tasks,
) -> Arc<Approvals> {
    let approvals = Approvals::new(core.clone(), register.clone());
    tasks.spawn(approvals.clone().run());
    let reservations = &register.sources.reservations;
    tasks.spawn(reservations.clone().run(register.clone()));
    tasks.spawn(reservations.clone().remove_duplicates(register.clone()));
    tasks.spawn(edits::start_scheduled(register.clone()));
    tasks.spawn(head_office::card_results::review(register.clone()));
    tasks.spawn(crate::photos::fetch(core.clone()));
    crate::customers::start(core, register, tasks);
    approvals
}

fn sources(core: &Core, parts: &LaneDeps) -> Arc<NeedSources> {
    let reservations = ReservationClient::new(core.clone());
    Arc::new(NeedSources {
        core: core.clone(),
        chain: ChainReservations::new(core.clone(), reservations.clone()),
        reservations,
        sealed_receipts: Arc::default(),
        hq_receipts: HqReceiptCache::new(core.identity.store, core.hq.clone(), core.clock.clone()),
        devices: AttachedDevices {
            printer: watch::Sender::new(parts.printer.clone()),
            terminal: watch::Sender::new(parts.terminal.clone()),
            is_terminal_down: Arc::default(),
            scale: watch::Sender::new(parts.scale.clone()),
        },
    })
}
