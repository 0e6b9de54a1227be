//! How a lane starts: from its data folder to everything that works in it.
//!
//! A lane that would count or write anything wrongly does not start, and says what to do. Each room starts its own
//! part: [`crate::cluster`], [`crate::register`], [`crate::peripherals`], [`crate::replication`],
//! [`crate::head_office`].

use std::sync::Arc;

use api::LaneView;
use consensus::LogLimits;
use ledger::StoreView;
use providers::{AbortHandle, Discovery, Providers};
use storage::{Journal, SetAside, StateDb, StateReader};
use sync::{HqLink, ShipStatus};
use tokio::sync::watch;

use crate::clock::{LaneClock, last_time_ms};
use crate::cluster::heartbeat::MembershipFault;
use crate::cluster::{self, Duties};
use crate::head_office::{self, chain_rights::ChainRights, hq_receipts::HqReceiptCache};
use crate::peripherals::cards::CardTerminal;
use crate::peripherals::print::ReceiptPrinter;
use crate::peripherals::signing::Signer;
use crate::peripherals::{self, Peripherals};
use crate::register::approvals::Approvals;
use crate::register::needs::{NeedSources, Scale};
use crate::register::prices::PriceQueries;
use crate::register::rights::RightsClient;
use crate::register::search::ItemSearch;
use crate::register::{self, PinCheck, RegisterParts};
use crate::replication::flush_signal::FlushSignal;
use crate::replication::journal_mirror::JournalMirror;
use crate::replication::{self, fork_rescue};
use crate::status::{self, StatusParts};
use crate::warnings;
use crate::{Core, Identity, Lane, LaneError, Shared};

/// What a lane is started with.
pub struct LaneParts {
    pub providers: Providers,
    pub discovery: Arc<dyn Discovery>,
    pub hq: Option<Arc<dyn HqLink>>,
    /// Handed to lanes that join.
    pub hq_token: Option<String>,
    pub pin_check: PinCheck,
    /// This software's version, kept in the journal.
    pub release: String,
    pub log_limits: LogLimits,
    /// The newest version that it supports: [`ledger::CLUSTER_VERSION`], or less where an older release is
    /// simulated.
    pub supports: u16,
    /// The card terminal at the lane, where there is one.
    pub terminal: Option<Arc<dyn CardTerminal>>,
    /// The receipt printer at the lane, where there is one.
    pub printer: Option<Arc<dyn ReceiptPrinter>>,
    /// The way to the store's mail server.
    pub mailer: Option<Arc<dyn crate::Mailer>>,
    /// The scale at the lane, where there is one.
    pub scale: Option<Arc<dyn Scale>>,
    /// What signs the lane's receipts, where the law wants that.
    pub signer: Option<Arc<dyn Signer>>,
}

/// What runs until the lane closes.
#[derive(Default)]
pub struct Tasks(Vec<AbortHandle>);

impl Tasks {
    pub fn run(&mut self, task: impl Future<Output = ()> + Send + 'static) {
        self.0.push(providers::spawn(Box::pin(task)).abort_handle());
    }

    pub fn end(&self) {
        self.0.iter().for_each(AbortHandle::abort);
    }
}

/// A lane's data folder, read and found fit for work.
pub struct DataFolder {
    pub identity: Identity,
    pub journal: Journal,
    pub state: StateDb,
    pub time: Arc<LaneClock>,
    /// What was set aside of the state because it was damaged, in words.
    damage: Option<String>,
}

impl DataFolder {
    fn open(parts: &LaneParts) -> Result<DataFolder, LaneError> {
        let disk = &parts.providers.disk;
        let identity = Identity::read(disk)?;
        let (journal, damaged) = Journal::open(disk.clone(), identity.store)?;
        let (state, state_damaged) = StateDb::open(disk.clone())?;
        let reader = state.reader();
        refuse_lost_journal(&identity, &journal, damaged, &reader)?;
        refuse_older_release(parts.supports, &reader)?;
        let last_ms = last_time_ms(&journal, identity.lane)?;
        Ok(DataFolder {
            time: LaneClock::new(parts.providers.clock.clone(), last_ms),
            identity,
            journal,
            state,
            damage: state_damaged.map(|note| note.to_string()),
        })
    }
}

impl Lane {
    /// Starts the lane whose data folder the disk is.
    pub async fn start(mut parts: LaneParts) -> Result<Lane, LaneError> {
        let mut folder = DataFolder::open(&parts)?;
        let damage = folder.damage.take();
        parts.providers.clock = folder.time.clone();
        let entered = cluster::enter(&parts, folder).await?;
        let core = entered.core.clone();
        let flush_signal = FlushSignal::new(core.clock.clone());
        let copies = JournalMirror::new(&core, flush_signal.clone());
        let (closing, closing_seen) = watch::channel(false);
        let (trouble, trouble_seen) = watch::channel(None);
        let sources = sources(&core, &parts);
        let register_parts = RegisterParts {
            raft: core.consensus.status(),
            core: core.clone(),
            pin_check: parts.pin_check.clone(),
            hash_key: blake3::hash(&parts.providers.random.id()).into(),
            closing: closing_seen,
            flush_signal: flush_signal.clone(),
            trouble: trouble_seen,
            terminal: parts.terminal.clone(),
            copies: copies.watch(),
            sources: sources.clone(),
        };
        let begun = register::start(register_parts, &parts.release, parts.supports).await?;
        let register = begun.handle.clone();

        let mut tasks = Tasks::default();
        let approvals = Approvals::new(core.clone(), register.clone());
        tasks.run(approvals.clone().run());
        tasks.run(sources.rights.clone().run(register.clone()));
        tasks.run(sources.rights.clone().void_duplicates(register.clone()));
        tasks.run(crate::clock::report(core.clone(), register.clone()));
        let peripherals = peripherals::start(&core, &parts, &register, &copies, &mut tasks);
        let duties = Duties {
            started: begun.head,
            approvals: approvals.clone(),
            copies: copies.clone(),
            print: peripherals.print.clone(),
            trouble: trouble.clone(),
        };
        cluster::start(entered, &parts, duties, &mut tasks);
        let agreed = replication::start(&core, &flush_signal, &register, &mut tasks);
        let shipping = head_office::start(&core, &parts, &register, &mut tasks);
        let warnings = warnings::start(&core, &parts, damage, &peripherals, &mut tasks);
        let reports = (shipping, warnings, trouble.subscribe());
        let view = show(&core, begun, &copies, &approvals, &peripherals, reports);
        Ok(Lane {
            shared: Arc::new(Shared {
                core,
                providers: parts.providers,
                register,
                prices: PriceQueries::default(),
                items: ItemSearch::default(),
                approvals,
                peripherals,
                view,
                guesses: Default::default(),
                copies,
                flush_signal,
                agreed,
                closing,
                trouble,
                tasks,
            }),
        })
    }
}

/// What head office, the warnings and the siblings make of this lane, as it changes.
type Reports = (
    Option<watch::Receiver<ShipStatus>>,
    watch::Receiver<Vec<String>>,
    watch::Receiver<Option<MembershipFault>>,
);

/// Starts composing what is shown of this lane.
fn show(
    core: &Core,
    begun: register::Started,
    copies: &JournalMirror,
    approvals: &Approvals,
    peripherals: &Peripherals,
    (shipping, warnings, trouble): Reports,
) -> watch::Receiver<Arc<LaneView>> {
    status::start(StatusParts {
        identity: core.identity.clone(),
        state: core.state.clone(),
        network: core.network.clone(),
        clock: core.clock.clone(),
        register: begun.handle.state,
        raft: core.consensus.status(),
        held: copies.held(),
        shipping,
        receipts: begun.receipts,
        unapplied: begun.unapplied,
        warnings,
        printer: peripherals.print.status.clone(),
        terminal: peripherals.terminal.clone(),
        approvals: approvals.shown(),
        trouble,
    })
}

/// A lane never writes a sequence number twice, so it does not go on with less than it has shared.
fn refuse_lost_journal(
    identity: &Identity,
    journal: &Journal,
    damaged: Option<SetAside>,
    state: &StateReader,
) -> Result<(), LaneError> {
    if let Some(note) = damaged {
        let reason = note.to_string();
        return Err(LaneError::Damaged { reason });
    }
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
        && fork_rescue::is_foreign(journal, identity.lane, applied.head)?
    {
        let reason = format!(
            "the store has another entry {} of this lane than its journal: another machine worked \
             with a copy of this disk",
            applied.head.next_seq - 1
        );
        return Err(LaneError::Damaged { reason });
    }
    Ok(())
}

/// An older release would count less than the others do.
fn refuse_older_release(supports: u16, state: &StateReader) -> Result<(), LaneError> {
    let store = state.read(|tables| StoreView::new(tables).cluster_version())??;
    match supports < store {
        true => Err(LaneError::Outdated { supports, store }),
        false => Ok(()),
    }
}

fn sources(core: &Core, parts: &LaneParts) -> Arc<NeedSources> {
    let Identity { store, lane, .. } = *core.identity;
    let rights = RightsClient::new(core.clone());
    Arc::new(NeedSources {
        core: core.clone(),
        chain: ChainRights::new(core.clone(), parts.hq.clone(), rights.clone()),
        rights,
        hq_receipts: HqReceiptCache::new(store, lane, parts.hq.clone(), core.clock.clone()),
        scale: parts.scale.clone(),
    })
}
