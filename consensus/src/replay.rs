//! Brings the state up to date with the committed log at startup.
//!
//! openraft does this while it creates the node. It would wait there for as long as the disk is full, and it
//! creates no node if an entry cannot be applied. A lane must start and sell in both cases, so the replay
//! happens here first, where it is allowed to fail.

use std::io;

use openraft::StorageHelper;
use openraft::storage::RaftLogStorage;
use storage::WriteRetry;

use crate::NodeId;
use crate::log_store::LogStore;
use crate::state_machine::StateMachine;

/// Applies as many committed entries as possible. The running node applies the rest when it next learns the
/// commit index. If that fails too, the node waits for free space or stops, as it would at any other time.
///
/// Returns whether the log makes this node the only voter. The state may be too far behind to show that.
pub async fn replay_committed(
    me: NodeId,
    log: &mut LogStore,
    machine: &mut StateMachine,
    free_space: &WriteRetry,
) -> bool {
    free_space.give_up();
    let is_only_voter = Box::pin(replay(me, log, machine)).await;
    free_space.resume();

    is_only_voter.unwrap_or_else(|error| {
        tracing::error!(%error, "starting with a state that is behind the committed log");
        log.forget_committed();
        false
    })
}

async fn replay(me: NodeId, log: &mut LogStore, machine: &mut StateMachine) -> io::Result<bool> {
    loop {
        let mut helper = StorageHelper::new(&mut *log, &mut *machine).with_id(me);
        let state = helper.get_initial_state().await.map_err(io::Error::other)?;
        let is_only_voter = state.membership_state.effective().voter_ids().eq([me]);

        // A power cut can lose the commit index, but the only voter has committed whatever it wrote as the leader.
        let last = log.get_log_state().await?.last_log_id;
        let is_own = last.is_some_and(|last| last.leader_id.node_id == me);
        if !is_only_voter || !is_own || log.read_committed().await? >= last {
            return Ok(is_only_voter);
        }
        log.save_committed(last).await?;
    }
}
