//! Brings the state up to date with the committed log at startup.
//!
//! openraft does this while it creates the node. It would wait there for as long as the disk is full, and it
//! creates no node if an entry cannot be applied. A lane must start and sell in both cases, so the replay
//! happens here first, where it is allowed to fail.

use openraft::StorageHelper;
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
    let mut helper = StorageHelper::new(log, machine).with_id(me);
    let initial = Box::pin(helper.get_initial_state()).await;
    free_space.resume();

    if let Err(error) = &initial {
        tracing::error!(%error, "starting with a state that is behind the committed log");
        log.forget_committed();
    }
    initial.is_ok_and(|state| state.membership_state.effective().voter_ids().eq([me]))
}
