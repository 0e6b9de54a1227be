//! The store's lanes together: who belongs to it, how they reach each other, and what they agree on.

pub mod address_book;
pub mod bootstrap;
pub mod heartbeat;
pub mod invitation;
pub mod join;
pub mod members;
pub mod propose;
pub mod recover;
pub mod rpc_client;
pub mod rpc_handlers;
pub mod rpc_server;
pub mod run_registry;
pub mod state_machine;
pub mod transport;

use std::sync::Arc;

use consensus::{Consensus, ConsensusConfig, ConsensusError};
use ledger::Head;
use providers::SharedNetwork;
use storage::StateDb;
use tokio::sync::{mpsc, watch};
use wire::Hello;

use crate::peripherals::print::PrintHandle;
use crate::register::approvals::Approvals;
use crate::replication::fork_rescue;
use crate::replication::hybrid_clock::HybridClock;
use crate::replication::journal_mirror::JournalMirror;
use crate::start::{DataFolder, LaneParts, Tasks};
use crate::tentative::TentativeReader;
use crate::{Core, Identity, LaneError, run_id};
use address_book::AddressBook;
use bootstrap::{begin_epoch, found, member};
use heartbeat::{FencingPoll, Heartbeat, MembershipFault, Reception};
use members::Members;
use propose::Proposer;
use rpc_client::{Introduction, RpcClient};
use rpc_handlers::{LaneRecords, RpcHandlers};
use run_registry::{FencingQuestion, RunRegistry};
use transport::RaftOverLinks;

/// A lane that takes part in the store's decisions, and says nothing yet of its own.
pub struct Participant {
    pub core: Core,
    /// Told where the journal stands once it says that this process has started: no sibling is talked to before.
    started: watch::Sender<Option<Head>>,
    questions: mpsc::Receiver<FencingQuestion>,
    waits_to_stand: bool,
}

/// Opens the way to the siblings and to the store's log. A new store's first entries are written here.
pub async fn enter(parts: &LaneParts, folder: DataFolder) -> Result<Participant, LaneError> {
    let providers = &parts.providers;
    let (clock, network, disk) = (&providers.clock, &providers.network, &providers.disk);
    let DataFolder {
        mut identity,
        journal,
        state: db,
        time,
        ..
    } = folder;
    let state = db.reader();
    let stamps = HybridClock::of(identity.lane, &journal, time.machine())?;
    let run = run_id(providers.random.as_ref());
    let judge = Box::new(fork_rescue::judge(journal.clone(), state.clone()));
    let (run_registry, questions) = RunRegistry::new(clock.clone(), run, judge);
    let (started, started_seen) = watch::channel(None);
    let introduction = Introduction {
        hello: Hello {
            lane: identity.lane,
            epoch: identity.epoch,
            run,
            ticket: 0,
            stamp: stamps.newest(),
            started: None,
        },
        started: started_seen,
        run_registry: run_registry.clone(),
    };
    let links = RpcClient::introduced(network.clone(), clock.clone(), introduction);
    let contacts = Arc::new(AddressBook::open(disk.clone(), network.clone()));
    let mut config = consensus_config(&identity, &db, &contacts, network)?;
    config.limits = parts.log_limits;
    let waits_to_stand = config.waits_to_stand;
    let consensus = agree(parts, config, db, &links, &stamps).await?;
    let proposer = Proposer::new(consensus.clone(), links.clone(), clock.clone());
    if identity.founding {
        found(&identity, parts.supports, network, &consensus, &proposer).await?;
        identity.founding = false;
        identity.write(disk)?;
    }
    if let Some(recovering) = identity.recovering.take() {
        begin_epoch(&identity, recovering, &proposer).await?;
        identity.write(disk)?;
    }
    let (lane, held, applied) = (identity.lane, journal.clone(), state.clone());
    let tentative = TentativeReader::start(lane, held, applied, clock.clone(), disk)?;
    let core = Core {
        identity: Arc::new(identity),
        run,
        clock: clock.clone(),
        network: network.clone(),
        disk: disk.clone(),
        journal,
        state,
        tentative,
        time,
        stamps,
        links,
        contacts,
        run_registry,
        consensus,
        proposer,
    };
    Ok(Participant {
        core,
        started,
        questions,
        waits_to_stand,
    })
}

/// Starts this lane's part in the replicated log.
async fn agree(
    parts: &LaneParts,
    config: ConsensusConfig,
    state: StateDb,
    links: &Arc<RpcClient>,
    stamps: &Arc<HybridClock>,
) -> Result<Consensus, LaneError> {
    let started = Consensus::start(
        config,
        parts.providers.disk.clone(),
        parts.providers.clock.clone(),
        state,
        Box::new(state_machine::StoreStateMachine {
            stamps: stamps.clone(),
        }),
        Arc::new(RaftOverLinks(links.clone())),
    );
    started.await.map_err(|error| match error {
        lost @ (ConsensusError::LogLost { .. } | ConsensusError::StateLost) => {
            let reason = lost.to_string();
            LaneError::Damaged { reason }
        }
        other => LaneError::Consensus(other),
    })
}

/// How this lane takes part in the store's agreement.
fn consensus_config(
    identity: &Identity,
    state: &StateDb,
    contacts: &AddressBook,
    network: &SharedNetwork,
) -> Result<ConsensusConfig, ConsensusError> {
    let mut config = ConsensusConfig::new(identity.group(), identity.node);
    config.alone = identity
        .recovering
        .as_ref()
        .map(|_| member(identity, network));
    let voters = consensus::voters(state)?;
    let decides_alone = voters.len() == 1 && voters.contains(&identity.node);
    let has_siblings = !contacts.members().is_empty();
    config.waits_to_stand = decides_alone && has_siblings && config.alone.is_none();
    Ok(config)
}

/// What siblings ask of this lane, and what becomes of it among them.
pub struct Duties {
    /// Where the journal stood when this process had noted its start.
    pub started: Head,
    pub approvals: Arc<Approvals>,
    pub copies: Arc<JournalMirror>,
    pub print: PrintHandle,
    pub trouble: watch::Sender<Option<MembershipFault>>,
}

/// Begins to talk to the siblings, and to follow who they are.
pub fn start(entered: Participant, parts: &LaneParts, duties: Duties, tasks: &mut Tasks) {
    let core = entered.core;
    let Duties {
        started,
        approvals,
        copies,
        print,
        trouble,
    } = duties;
    entered.started.send_replace(Some(started));
    let answers = RpcHandlers {
        core: core.clone(),
        hq_token: parts.hq_token.clone(),
        approvals,
        started,
        print,
        records: LaneRecords::new(core.state.clone(), core.consensus.applied()),
    };
    tasks.run(rpc_server::serve(core.network.clone(), Arc::new(answers)));
    let members = Members {
        core: core.clone(),
        copies: copies.clone(),
        trouble: trouble.clone(),
    };
    tasks.run(members.follow());
    let (reception, received) = watch::channel(Reception::Silence);
    let greeter = Heartbeat {
        core: core.clone(),
        started,
        trouble: trouble.clone(),
        reception,
    };
    tasks.run(greeter.run());
    let inquirer = FencingPoll {
        since: core.clock.monotonic(),
        core: core.clone(),
    };
    tasks.run(inquirer.run(entered.questions));
    if entered.waits_to_stand {
        tasks.run(heartbeat::lead_when_received(core.clone(), received));
    }
    tasks.run(heartbeat::step_back(
        core.clone(),
        copies,
        trouble.subscribe(),
    ));
    tasks.run(members::announce(core.clone(), parts.discovery.clone()));
    tasks.run(members::listen(core, parts.discovery.clone()));
}
