//! Replaces a lost Raft log. The lane sells in the meantime, as it does whenever it has no quorum.
//!
//! The leader readmits the lane if the store works without it. Otherwise, the lane starts a new epoch once every
//! lane is present, because no journal is missing then. Without them, that is a manager's decision as usual.

use std::time::Duration;

use consensus::{Consensus, Member};
use ledger::LaneId;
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
        let (lanes, now) = (
            core.lanes().unwrap_or_default(),
            core.clock.monotonic_time(),
        );
        let members = lanes.iter().filter(|lane| lane.is_member());
        let (own, others): (Vec<_>, Vec<_>) =
            members.partition(|lane| lane.lane == core.identity.lane);
        // The state may be too old to list every lane that the address book knows.
        let are_all_present = !own.is_empty()
            && others.iter().all(|lane| core.can_reach(lane))
            && peers.iter().all(|peer| core.custody.has_answered(peer));
        // If several lanes lost their logs, the lowest number goes first.
        let patience = LEADER_TIMEOUT + 2 * RETRY_INTERVAL * core.identity.number;
        let is_alone = others.is_empty() && peers.is_empty();
        if !are_all_present {
            leaderless_since = now;
        } else if core.consensus.has_lost_log()
            && (is_alone || now.saturating_sub(leaderless_since) >= patience)
            && let Err(error) = force_epoch(&core, model::SYSTEM_EMPLOYEE_ID).await
        {
            tracing::warn!(%error, "failed to replace the Raft log");
        }
    }
    super::scrub::collect_notes(&core);
}
