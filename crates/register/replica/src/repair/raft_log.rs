//! Replaces a lost Raft log. The lane sells in the meantime, as it does whenever it has no quorum.
//!
//! The leader readmits the lane if the store works without it. Otherwise, the lane starts a new epoch once every
//! lane is present, because no journal is missing then. Without them, that is a manager's decision as usual. If the
//! lane has lost its state too, or runs from an image that predates its vote, a peer starts that epoch.

use std::time::Duration;

use consensus::{Consensus, Member};
use ledger::{LaneId, LaneRecord};
use storage::Journal;

use crate::cluster::address_book::AddressBook;
use crate::cluster::custody::Custody;
use crate::cluster::replay::force_epoch;
use crate::cluster::transport::RaftTransport;
use crate::{Core, Identity, LaneError};

const RETRY_INTERVAL: Duration = Duration::from_millis(500);
/// How long the other lanes get to elect a leader.
const LEADER_TIMEOUT: Duration = Duration::from_secs(8);

/// Makes a lane that has no peer, and nothing left but its journal, create its store again. Fails if the store
/// once had other lanes.
pub fn found_again_if_needed(
    identity: &mut Identity,
    journal: &Journal,
    consensus: &Consensus,
    address_book: &AddressBook,
    custody: &Custody,
) -> Result<(), LaneError> {
    if !consensus.has_lost_log()
        || *consensus.watch_applied_index().borrow() > 0
        || !address_book.members().is_empty()
    {
        return Ok(());
    }
    if identity.number != 1 || !journal.heads().keys().eq([&identity.lane]) {
        return Err(LaneError::StateLost);
    }
    custody.forget_promises()?;
    identity.founding = true;
    Ok(identity.write(&custody.disk)?)
}

pub async fn recover(core: Core) {
    let transport = RaftTransport(core.router.clone());
    let mut leaderless_since = core.clock.monotonic_time();
    while core.consensus.has_lost_log() {
        core.clock.sleep(RETRY_INTERVAL).await;
        let mut peers = core.address_book.members();
        peers.remove(&core.network.local_peer());
        for peer in core.custody.peers_with_quorum() {
            // The transport needs only the peer id.
            let member = Member {
                lane: LaneId([0; 16]),
                peer: peer.0,
                name: String::new(),
            };
            leaderless_since = core.clock.monotonic_time();
            if core
                .consensus
                .request_readmission(&transport, &member)
                .await
            {
                break;
            }
        }
        let lanes = core.lanes().unwrap_or_default();
        let now = core.clock.monotonic_time();
        let is_other = |lane: &LaneRecord| lane.is_member() && lane.lane != core.identity.lane;
        let is_alone = peers.is_empty() && !lanes.iter().any(is_other);
        if !are_all_present(&core, &lanes) {
            leaderless_since = now;
        } else if core.consensus.has_lost_log()
            && (is_alone || now.saturating_sub(leaderless_since) >= patience(&core))
            && let Err(error) = force_epoch(&core, model::SYSTEM_EMPLOYEE_ID).await
        {
            tracing::warn!(%error, "failed to replace the Raft log");
        }
    }
    super::scrub::collect_notes(&core);
}

/// Starts an epoch if the store has no quorum because a voter has forgotten who votes. Call this periodically.
/// `since` is the result of the previous call: the time at which this lane first noticed that.
pub async fn replace_outdated_voter(core: &Core, since: Option<Duration>) -> Option<Duration> {
    if core.consensus.watch_status().borrow().has_quorum {
        return None;
    }
    let lanes = core.lanes().ok()?;
    let is_needed = core.custody.has_outdated_voter(&core.raft_status(), &lanes)
        && core.custody.peers_with_quorum().is_empty()
        && are_all_present(core, &lanes);
    let now = core.clock.monotonic_time();
    let since = is_needed.then(|| since.unwrap_or(now))?;
    if now.saturating_sub(since) < patience(core) {
        return Some(since);
    }
    if let Err(error) = Box::pin(force_epoch(core, model::SYSTEM_EMPLOYEE_ID)).await {
        tracing::warn!(%error, "failed to replace an outdated voter");
    }
    None
}

/// Returns how long this lane waits before it starts an epoch. If several could, the lowest number goes first.
fn patience(core: &Core) -> Duration {
    LEADER_TIMEOUT + 2 * RETRY_INTERVAL * core.identity.number
}

/// Whether `lanes` includes this lane, and every other member is reachable.
fn are_all_present(core: &Core, lanes: &[LaneRecord]) -> bool {
    let members = lanes.iter().filter(|lane| lane.is_member());
    let (own, others): (Vec<_>, Vec<_>) = members.partition(|lane| lane.lane == core.identity.lane);
    // The state may be too old to list every lane that the address book knows.
    let mut peers = core.address_book.members();
    peers.remove(&core.network.local_peer());
    // The address book may be too old as well. A lane without peers can only learn more by replaying its journal.
    let is_list_outdated = !others.is_empty()
        && peers.len() <= others.len()
        && core.custody.has_witness_seen_other_voters(lanes);
    !own.is_empty()
        && !is_list_outdated
        && others.iter().all(|lane| core.can_reach(lane))
        && peers.iter().all(|peer| core.custody.has_answered(peer))
}
