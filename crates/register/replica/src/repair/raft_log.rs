//! Starts an epoch when the store's lanes are all present but cannot elect a leader.
//!
//! The cause does not matter. A voter may have lost its log, run from an older copy or appointed a successor, or the
//! founder of an epoch may have crashed. The epoch is provisional until every member has joined it.

use std::time::Duration;

use consensus::Consensus;
use ledger::{LaneRecord, SuccessionCause};
use storage::Journal;

use crate::base::error::LaneError;
use crate::base::identity::Identity;
use crate::context::Core;
use crate::epochs::opening::Standing;
use crate::epochs::replay::force_epoch_if;
use crate::rpc::address_book::AddressBook;
use crate::services::custody::Custody;

const POLL_INTERVAL: Duration = Duration::from_millis(500);
/// How long the lanes get to elect a leader.
const LEADER_TIMEOUT: Duration = Duration::from_secs(10);
/// How much longer a lane waits for each peer with a newer state.
const TURN_DELAY: Duration = Duration::from_secs(2);

/// Makes a lane that has no peer, and nothing left but its journal, create its store again. Fails if the store
/// once had other lanes.
pub fn found_again_if_needed(
    identity: &mut Identity,
    journal: &Journal,
    consensus: &Consensus,
    address_book: &AddressBook,
    custody: &Custody,
) -> Result<(), LaneError> {
    if identity.founding || !consensus.started_blank() || !address_book.members().is_empty() {
        return Ok(());
    }
    if identity.number != 1 || !journal.heads().keys().eq([&identity.lane]) {
        return Err(LaneError::StateLost);
    }
    custody.forget_promises()?;
    identity.founding = true;
    Ok(identity.write(&custody.disk)?)
}

/// Runs until the lane closes, leaves the store or doubts its identity.
pub async fn run(core: Core) {
    let mut epoch = core.consensus.newest_epoch();
    let mut stuck_since = core.clock.monotonic_time();

    let mut raft = core.consensus.watch_status();
    while !core.has_fault() {
        if raft.borrow().has_quorum {
            drop(raft.wait_for(|raft| !raft.has_quorum).await);
            stuck_since = core.clock.monotonic_time();
        }

        core.clock.sleep(POLL_INTERVAL).await;
        let now = core.clock.monotonic_time();
        let before = std::mem::replace(&mut epoch, core.consensus.newest_epoch());
        let is_quiet = before == epoch && core.custody.transfer.try_read().is_ok();

        let delay = if is_quiet { repair_delay(&core) } else { None };
        let Some(delay) = delay else {
            stuck_since = now;
            continue;
        };
        if now < stuck_since + delay {
            continue;
        }

        let cause = |_: &[LaneRecord]| {
            if core.consensus.newest_epoch() != epoch
                || repair_delay(&core).is_none()
                || core.has_fault()
            {
                return None;
            }

            Some(Standing::refresh(&core).ok()?.opening(&core))
        };
        if let Err(error) = Box::pin(force_epoch_if(&core, cause)).await {
            tracing::warn!(%error, "failed to restore the store's quorum");
        }
        stuck_since = core.clock.monotonic_time();
    }
}

/// Returns how long this lane waits before it starts an epoch, or `None` if it has no reason or no right to.
fn repair_delay(core: &Core) -> Option<Duration> {
    let newest = core.consensus.newest_epoch();
    if core.has_quorum() {
        return None;
    }

    let raft = core.raft_status();
    let is_claiming = core.custody.status.borrow().is_claiming;
    let is_disk_full = *core.consensus.watch_rejected_writes().borrow() > 0;
    let is_able = raft.applied > 0 && raft.failed.is_none() && !is_disk_full;
    if !is_able || is_claiming || core.custody.peer_with_quorum(newest).is_some() {
        return None;
    }

    let lanes = core.known_lanes().ok()?;
    if !are_all_present(core, &lanes, &core.lanes().ok()?) {
        return None;
    }

    let is_alone = lanes.iter().filter(|lane| lane.is_member()).count() == 1;
    let turn = core
        .custody
        .count_newer_peers(&core.network.local_peer(), raft.applied);
    if is_alone && turn == 0 && !raft.voters.contains(&raft.me) {
        return Some(Duration::ZERO);
    }
    Some(LEADER_TIMEOUT + TURN_DELAY * turn as u32)
}

/// Whether this lane is a member, and reaches all the others. A successor stands in for its predecessor until its
/// admission is among the `committed` lanes, because it may be the same machine. A known copy is not, so a manager
/// must decide, unless the store has no other lane.
fn are_all_present(core: &Core, lanes: &[LaneRecord], committed: &[LaneRecord]) -> bool {
    let is_own = |lane: &LaneRecord| lane.lane == core.identity.lane;
    if committed.is_empty() || !lanes.iter().any(|lane| is_own(lane) && lane.is_member()) {
        return false;
    }

    // The state may be too old to list every lane that the address book knows, and both may be too old to list the
    // voters. A lane without peers can only learn more by replaying its journal.
    let mut unlisted = core.address_book.members();
    unlisted.retain(|peer| lanes.iter().all(|lane| lane.peer != peer.0));
    let has_peers = lanes.iter().any(|lane| lane.is_member() && !is_own(lane));
    if has_peers && unlisted.is_empty() && core.custody.has_witness_seen_other_voters(lanes) {
        return false;
    }

    let is_new = |lane: &LaneRecord| committed.iter().all(|known| known.lane != lane.lane);
    let had_one_lane = committed.iter().filter(|lane| lane.is_member()).count() == 1;
    let stands_in = |heir: &LaneRecord| is_new(heir) && (had_one_lane || !is_copy(core, heir));
    let is_present = |lane: &LaneRecord| {
        is_own(lane)
            || core.can_reach(lane)
            || lanes
                .iter()
                .any(|heir| heir.predecessor == Some(lane.lane) && stands_in(heir))
    };
    lanes.iter().filter(|lane| lane.is_member()).all(is_present)
        && unlisted.iter().all(|peer| core.custody.has_answered(peer))
}

/// Whether a successor's certificate, which is the first entry of its journal, says that it is a copy. One
/// that cannot be read may be a copy, and must not stand in for its original.
fn is_copy(core: &Core, heir: &LaneRecord) -> bool {
    let Ok(entries) = core.journal.read_cached(heir.lane, 1, 1, 1) else {
        return true;
    };

    let certificate = entries.first().and_then(ledger::Entry::certificate);
    certificate.is_some_and(|it| it.admission.succession == Some(SuccessionCause::Copied))
}
