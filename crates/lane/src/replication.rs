//! The way of journal entries: as copies to every sibling in reach, and into the store's log.

pub mod absent_lanes;
pub mod batch;
pub mod flush_signal;
pub mod fork_rescue;
pub mod hybrid_clock;
pub mod ingestor;
pub mod journal_mirror;

use ledger::Seq;
use tokio::sync::watch;

use crate::Core;
use crate::register::RegisterHandle;
use crate::start::Tasks;
use flush_signal::FlushSignal;
use fork_rescue::ForkRescue;
use ingestor::Ingestor;

/// Offers this lane's entries to the store, and those of others that wait. Answers how far the store has taken this
/// lane's.
pub fn start(
    core: &Core,
    flush_signal: &FlushSignal,
    register: &RegisterHandle,
    tasks: &mut Tasks,
) -> watch::Receiver<Seq> {
    let (agreed, agreed_seen) = watch::channel(0);
    let offers = || Ingestor {
        core: core.clone(),
        flush_signal: flush_signal.clone(),
        agreed: agreed.clone(),
    };
    tasks.run(offers().offer_own(core.journal.subscribe()));
    tasks.run(offers().offer_held());
    let branches = ForkRescue {
        core: core.clone(),
        register: register.clone(),
    };
    tasks.run(branches.follow());
    tasks.run(absent_lanes::report(core.clone()));
    agreed_seen
}
