//! Replicates journal entries to every reachable peer and into the store's Raft log.

pub mod absent_lanes;
pub mod backfill;
pub mod fork_rescue;
pub mod hq_sync;
pub mod ingestor;
pub mod journal_mirror;
pub mod signed_entries;

use ledger::Seq;
use tokio::sync::watch;

use crate::base::tasks::Tasks;
use crate::context::Core;
use crate::replication::fork_rescue::ForkRescue;
use crate::replication::ingestor::Ingestor;
use crate::replication::journal_mirror::JournalMirror;
use crate::services::host::JournalWriter;

/// Starts the tasks that submit journal entries to the store's Raft log. They submit this lane's entries, as
/// well as any that other lanes have failed to submit. Returns a channel that reports this lane's last
/// committed sequence number.
pub fn start(
    core: &Core,
    mirror: &JournalMirror,
    register: &JournalWriter,
    tasks: &mut Tasks,
) -> watch::Receiver<Seq> {
    let (committed_seq, committed_seen) = watch::channel(0);
    let offers = || Ingestor {
        core: core.clone(),
        replicas: mirror.progress(),
        committed_seq: committed_seq.clone(),
    };
    tasks.spawn(offers().offer_own_entries());
    tasks.spawn(offers().offer_overdue_replicas());
    let fork_rescue_task = ForkRescue {
        core: core.clone(),
        register: register.clone(),
    };
    tasks.spawn(fork_rescue_task.run());
    tasks.spawn(absent_lanes::report(core.clone(), register.clone()));
    crate::history::start(core, tasks);
    committed_seen
}
