//! Builds the shared context, and starts the tasks that talk to peers.

use std::sync::Arc;

use consensus::{Consensus, ConsensusConfig};
use ledger::{Head, SignedHead};
use providers::Discovery;
use tokio::sync::{mpsc, watch};
use wire::Hello;

use crate::base::error::LaneError;
use crate::base::fault::recorded_departure;
use crate::base::flush_signal::FlushSignal;
use crate::base::hybrid_clock::HybridClock;
use crate::base::identity::Identity;
use crate::base::tasks::Tasks;
use crate::context::Core;
use crate::directory::DataDir;
use crate::epochs::bootstrap::create_store;
use crate::epochs::driver::{self, Worker};
use crate::epochs::{replay, standing};
use crate::membership::heartbeat::{self, Heartbeat};
use crate::membership::members::{self, MembershipTracker};
use crate::membership::rpc_handlers::RpcHandlers;
use crate::membership::{introductions, rpc_server};
use crate::repair::divergence;
use crate::repair::raft_log::found_again_if_needed;
use crate::replication::fork_rescue;
use crate::replication::hq_sync::HqSync;
use crate::replication::journal_mirror::JournalMirror;
use crate::rpc::address_book::AddressBook;
use crate::rpc::incarnations::{ForkCheck, IncarnationRegistry};
use crate::rpc::relay::Router;
use crate::rpc::rpc_client::{Introduction, RpcClient};
use crate::rpc::transport::RaftTransport;
use crate::services::custody::{Custody, REQUESTS_MAX, VoteRequest};
use crate::services::host::{Application, JournalWriter, ReplicaDeps};
use crate::services::propose::Proposer;
use crate::services::state_machine::StoreStateMachine;
use crate::tentative::TentativeReader;
use crate::vote::Start;

/// A lane whose Raft node is running but is not talking to peers yet.
pub struct Participant {
    pub core: Core,
    pub mirror: Arc<JournalMirror>,
    pub were_customers_damaged: bool,
    discovery: Arc<dyn Discovery>,
    /// Set once this process has journaled its start. No peer is contacted before then.
    hello: watch::Sender<Option<Hello>>,
    admissions: watch::Receiver<u64>,
}

/// The inputs of the task that runs the vote's state machine.
pub struct Voter {
    start: Start,
    requests: mpsc::Receiver<VoteRequest>,
}

impl Voter {
    /// Starts the task. Unlike the others, it also runs while the lane cannot journal its start.
    pub fn spawn(self, core: &Core, host: &Host, tasks: &mut Tasks) {
        let worker = Worker {
            core: core.clone(),
            register: host.journal.clone(),
            hq_sync: host.hq_sync.clone(),
        };
        tasks.spawn(driver::run(
            worker,
            self.start,
            host.started.clone(),
            self.requests,
        ));
    }
}

/// Sets up RPC and starts the Raft node. For a new store, this also writes the first log entries.
pub async fn connect(
    parts: &ReplicaDeps,
    folder: DataDir,
) -> Result<(Participant, Voter), LaneError> {
    let providers = &parts.providers;
    let clock = &providers.clock;
    let network = &providers.network;
    let disk = &providers.disk;
    let DataDir {
        mut identity,
        journal,
        state: db,
        time,
    } = folder;
    let state = db.reader();
    let hybrid_clock = HybridClock::from_journal(identity.lane, &journal, time.machine())?;
    let incarnation = new_incarnation(providers.random.as_ref());
    let incarnations = Arc::new(IncarnationRegistry::new(
        clock.clone(),
        fork_check(&identity, &journal),
    ));
    let hello = watch::Sender::new(None);
    let address_book = Arc::new(AddressBook::open(providers));
    let introduction = Introduction {
        hello: hello.subscribe(),
        incarnations: incarnations.clone(),
        address_book: address_book.clone(),
    };
    let rpc = RpcClient::new(providers, Some(introduction));
    let router = Router::new(rpc.clone(), clock.clone(), network.local_peer());
    let custody = Custody::open(disk.clone(), state.applied_index()?)?;
    let config = consensus_config(parts, &identity, incarnation, &address_book, &custody);
    let (admitted, admissions) = watch::channel(0);
    let machine = Box::new(StoreStateMachine {
        hybrid_clock: hybrid_clock.clone(),
        key: parts.key.clone(),
        admissions: admitted,
    });
    let transport = Arc::new(RaftTransport(router.clone()));
    let consensus =
        Consensus::start(config, disk.clone(), clock.clone(), db, machine, transport).await?;
    let proposer = Proposer {
        consensus: consensus.clone(),
        router: router.clone(),
        custody: custody.clone(),
        clock: clock.clone(),
        store: identity.store,
        lane: identity.lane,
        key: parts.key.clone(),
        unanswered_since: Arc::default(),
    };

    found_again_if_needed(&mut identity, &journal, &consensus, &address_book, &custody)?;
    if identity.founding {
        create_store(&identity, parts.supports, network, &consensus, &proposer).await?;
        identity.founding = false;
        identity.write(disk)?;
    }

    let (customers, quarantined) = storage::CustomerDb::open(disk)?;
    let were_customers_damaged = quarantined.is_some();
    quarantined.inspect(|quarantined| quarantined.leave_note(&**disk));
    let sources = (journal.clone(), state.clone(), customers.clone());
    let tentative = TentativeReader::start(
        identity.lane,
        parts.key.clone(),
        sources,
        clock.clone(),
        disk,
    )?;
    let departure = recorded_departure(disk.as_ref(), identity.lane)?;
    let (vote_requests, requests) = mpsc::channel(REQUESTS_MAX);
    let core = Core {
        lane_keys: Arc::new(ledger::LaneKeys::of_lanes(identity.store, &[]).into()),
        identity: Arc::new(identity),
        incarnation,
        clock: clock.clone(),
        network: network.clone(),
        disk: disk.clone(),
        journal,
        key: parts.key.clone(),
        fault: watch::Sender::new(departure),
        changes: watch::Sender::default(),
        flush_signal: FlushSignal::new(clock.clone()),
        peer_orders: Arc::default(),
        cart_buffers: Arc::default(),
        downloads: Arc::default(),
        repairs: Arc::new(crate::services::repair_log::RepairLog::open(disk)),
        state,
        tentative,
        customers,
        time,
        hybrid_clock,
        rpc,
        router,
        custody,
        vote_requests,
        hq: Arc::default(),
        hq_connector: parts.hq.clone(),
        address_book,
        incarnations,
        consensus,
        proposer,
        timeouts: Arc::new(parts.timeouts.clone()),
        backups: parts.backups.clone(),
    };

    // The saved contacts may include a retired lane, which no task may believe even once.
    members::update_address_book(&core, &core.lanes()?, &core.known_lanes()?)?;

    core.refresh_head_office();
    let start = standing::classify_start(&core)?;

    let participant = Participant {
        mirror: JournalMirror::new(&core),
        discovery: parts.discovery.clone(),
        core,
        were_customers_damaged,
        hello,
        admissions,
    };
    Ok((participant, Voter { start, requests }))
}

fn fork_check(identity: &Identity, journal: &storage::Journal) -> ForkCheck {
    let journal = journal.clone();
    let predecessor = identity.predecessor();

    // This machine has given way to its predecessor, so its own branch is no reason to stop that lane too.
    Box::new(move |lane, started| {
        if predecessor == Some(lane) {
            return None;
        }
        fork_rescue::prove_fork(&journal, lane, started)
    })
}

fn consensus_config(
    parts: &ReplicaDeps,
    identity: &Identity,
    incarnation: ledger::Incarnation,
    address_book: &AddressBook,
    custody: &Custody,
) -> ConsensusConfig {
    // The id has 53 bits, which every JSON parser reads exactly. The lane's number comes first, so that ties between
    // nodes are broken the same way in every store.
    let unused_id = ((u64::from(identity.number % 256) << 45) | (incarnation.0 >> 19)).max(1);
    let promises = custody.promises();

    let mut config = ConsensusConfig::new(identity.store.to_string(), unused_id);
    config.limits = parts.log_limits;
    config.timing = parts.timeouts.raft.clone();
    config.newest_epoch = promises.newest;
    config.defer_elections = promises.deposited.is_some();
    config.defer_if_only_voter = !address_book.members().is_empty();
    config
}

/// The running parts of the lane that the replica's tasks use.
#[derive(Clone)]
pub struct Host {
    pub journal: JournalWriter,
    /// The journal head right after this process journaled its start.
    pub started: watch::Receiver<Option<Head>>,
    pub application: Arc<dyn Application>,
    /// Holds `None` until the store is enrolled.
    pub hq_sync: watch::Receiver<Option<HqSync>>,
}

/// Starts the tasks that talk to peers and track membership. `started` is the journal head right after this
/// process journaled its start.
pub fn start(participant: Participant, started: Head, host: Host, tasks: &mut Tasks) {
    let Participant {
        core,
        mirror,
        discovery,
        ..
    } = participant;
    let lane = core.identity.lane;
    let started = SignedHead::sign(core.identity.store, lane, started, core.key.as_ref());
    participant.hello.send_replace(Some(Hello {
        lane,
        timestamp: core.hybrid_clock.latest_timestamp(),
        started,
    }));

    let handlers = RpcHandlers {
        core: core.clone(),
        application: host.application,
        started,
        digest: Default::default(),
    };
    tasks.spawn(rpc_server::serve(Arc::new(handlers)));
    let members = MembershipTracker {
        core: core.clone(),
        mirror: mirror.clone(),
    };
    tasks.spawn(members.run(participant.admissions));
    tasks.spawn(introductions::run(core.clone()));
    let heartbeat_task = Heartbeat {
        core: core.clone(),
        started,
        digests: watch::Sender::default(),
    };
    let digests = heartbeat_task.digests.subscribe();
    tasks.spawn(divergence::run(core.clone(), digests));
    tasks.spawn(heartbeat_task.run());
    tasks.spawn(replay::run(core.clone(), host.journal));

    tasks.spawn(heartbeat::withdraw_on_fault(core.clone(), mirror));
    tasks.spawn(members::announce_lane(core.clone(), discovery.clone()));
    tasks.spawn(members::discover_peers(core, discovery));
}

/// Generates a random id for this process. The id distinguishes this process from one started from a clone of
/// its disk.
fn new_incarnation(random: &dyn providers::Random) -> ledger::Incarnation {
    let mut bytes = [0; 8];
    random.fill(&mut bytes);
    ledger::Incarnation(u64::from_be_bytes(bytes))
}
