//! Proposes seals while this lane is the leader. The ledger decides what is due, whether or not anybody runs
//! the end of day.
//!
//! A seal removes entries from every copy of the state. It is therefore proposed only if they are also in the
//! journals of this lane and of a majority of the open lanes.

use std::time::Duration;

use futures::future::join_all;
use ledger::{Outcome, Proposal};
use providers::{PeerId, StreamClass};
use wire::{LaneRequest, LaneResponse};

use crate::base::error::LaneError;
use crate::context::Core;
use crate::history::SEGMENT_PAUSE;

const REQUEST_TIMEOUT: Duration = Duration::from_secs(5);

pub async fn run(core: Core) {
    loop {
        core.clock.sleep(core.timeouts.seal_interval).await;
        core.journal.clear_segment_cache();
        loop {
            match Box::pin(seal_next(&core)).await {
                Ok(true) => core.clock.sleep(SEGMENT_PAUSE).await,
                Ok(false) => break,
                Err(error) => {
                    tracing::warn!(%error, "failed to seal the store's history");
                    break;
                }
            }
        }
    }
}

/// Commits the next seal that is due, and returns whether there was one.
async fn seal_next(core: &Core) -> Result<bool, LaneError> {
    let raft = core.raft_status();
    if !raft.is_leader || !raft.has_quorum {
        return Ok(false);
    }
    let now_ms = core.clock.wall_ms();
    let day_ms = core.timeouts.history_day.as_millis() as u64;
    let due = core.on_history_worker(|core| async move {
        Ok(core.state.view(|store| store.next_seal(now_ms, day_ms))?)
    });
    let Some(proposal) = due.await? else {
        return Ok(false);
    };
    if !has_enough_copies(core, &proposal).await? {
        return Ok(false);
    }
    let outcome = core.proposer.propose(&proposal, REQUEST_TIMEOUT).await;
    Ok(matches!(outcome, Ok(Outcome::Done)))
}

async fn has_enough_copies(core: &Core, proposal: &Proposal) -> Result<bool, LaneError> {
    let Some((lane, end)) = proposal.sealed_end() else {
        return Ok(true);
    };
    if core.journal.hash_before(lane, end.next_seq)? != Some(end.hash) {
        return Ok(false);
    }
    let mut peers = core.lanes()?;
    peers.retain(|peer| peer.lane != core.identity.lane && core.can_reach(peer));
    let needed = peers.len().div_ceil(2);
    let holders = peers.into_iter().map(|peer| async move {
        let peer = PeerId(peer.peer);
        match core
            .router
            .call(
                &peer,
                StreamClass::Replication,
                LaneRequest::Heads,
                REQUEST_TIMEOUT,
            )
            .await
        {
            Ok(LaneResponse::Heads(heads)) => heads
                .get(&lane)
                .is_some_and(|head| head.next_seq >= end.next_seq),
            _ => false,
        }
    });
    Ok(join_all(holders)
        .await
        .into_iter()
        .filter(|holds| *holds)
        .count()
        >= needed)
}
