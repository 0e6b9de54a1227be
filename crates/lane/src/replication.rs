//! Replicates journal entries to every reachable peer and into the store's Raft log.

pub mod absent_lanes;
pub mod batch;
pub mod flush_signal;
pub mod fork_rescue;
pub mod hybrid_clock;
pub mod ingestor;
pub mod journal_mirror;
pub mod signed_entries;

use ledger::Seq;
use tokio::sync::watch;

use crate::Core;
use crate::register::RegisterHandle;
use crate::start::Tasks;
use flush_signal::FlushSignal;
use fork_rescue::ForkRescue;
use ingestor::Ingestor;

/// Starts the tasks that submit journal entries to the store's Raft log. They submit this lane's entries, as
/// well as any that other lanes have failed to submit. Returns a channel that reports this lane's last
/// committed sequence number.
pub fn start(
    core: &Core,
    flush_signal: &FlushSignal,
    register: &RegisterHandle,
    tasks: &mut Tasks,
) -> watch::Receiver<Seq> {
    let (committed_seq, committed_seen) = watch::channel(0);
    let offers = || Ingestor {
        core: core.clone(),
        flush_signal: flush_signal.clone(),
        committed_seq: committed_seq.clone(),
    };
    tasks.spawn(offers().offer_own_entries(core.journal.subscribe()));
    tasks.spawn(offers().offer_overdue_replicas());
    let fork_rescue_task = ForkRescue {
        core: core.clone(),
        register: register.clone(),
    };
    tasks.spawn(fork_rescue_task.run());
    tasks.spawn(absent_lanes::report(core.clone()));
    committed_seen
}
