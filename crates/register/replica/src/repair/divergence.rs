//! Detects lanes whose states differ at the same log index (P6), and repairs them by starting a new epoch.
//!
//! Raft rules this out, unless one vote is cast by two machines: a voter and a clone of its disk can each form a
//! quorum during a partition. Faulty memory or a bug can have the same effect.
//!
//! Every hello response carries the sender's state hash. After a mismatch, a lane on the larger side starts an
//! epoch, and all other lanes replace their states with its own. The other side's sales are not lost, because the
//! epoch replays the journals. Anything that both sides spent is then reported as usual.

use std::collections::BTreeMap;
use std::time::Duration;

use ledger::{Epoch, TableError};
use providers::PeerId;
use tokio::sync::watch;
use wire::StateDigest;

use crate::base::error::LaneError;
use crate::context::Core;
use crate::services::custody::VoteRequest;

/// The number of heartbeat rounds for which a leader's log must end before a peer's applied index. A leader that
/// has merely been replaced loses its quorum much sooner.
const OVERTAKEN_ROUNDS: u32 = 20;
/// How long the leader waits before a repair, so that it has compared its state with every peer's.
const REPAIR_DELAY: Duration = Duration::from_secs(2);
/// How much longer a follower waits for each lane that goes before it.
const TURN_DELAY: Duration = Duration::from_millis(1_500);
/// How much longer a lane waits for each reason to prefer another lane's state.
const DEFERENCE_DELAY: Duration = Duration::from_secs(8);
/// Repairs become less frequent if the states keep diverging, down to one in this time.
const BACKOFF_MAX: Duration = Duration::from_hours(1);

/// The digest of each peer that answered the last round of hellos, if this lane accepts that process.
pub type PeerDigests = BTreeMap<PeerId, StateDigest>;

/// Returns the digest of the committed state, or `None` if the state cannot be read.
pub fn read_digest(state: &storage::StateReader) -> Option<StateDigest> {
    let digest = state.read_with_index(|index, tables| {
        let hash = ledger::stored_hash(tables).ok()?.fingerprint();
        Some(StateDigest { index, hash })
    });
    digest.ok()?
}

/// The comparison of this lane's state with one peer's.
struct Comparison {
    /// The digest that was compared last, or that waits for this lane to reach its index.
    digest: StateDigest,
    is_pending: bool,
    overtaken_rounds: u32,
    /// The latest result, if there is one.
    is_equal: Option<bool>,
}

impl Comparison {
    fn update(&mut self, core: &Core, latest: StateDigest) -> Result<(), LaneError> {
        if latest != self.digest && (!self.is_pending || latest.index < self.digest.index) {
            self.digest = latest;
            self.is_pending = true;
        }
        if !self.is_pending {
            return Ok(());
        }
        let StateDigest { index, hash } = self.digest;
        let (applied, own) = core.state.read_with_index(|applied, tables| {
            let own = if applied == index {
                Some(ledger::stored_hash(tables)?)
            } else {
                ledger::hash_at(tables, index)?
            };
            Ok::<_, TableError>((applied, own))
        })??;
        self.is_pending = applied < index;
        // The peer may be too far ahead to compare hashes. A leader's log holds everything that was committed.
        let status = core.consensus.watch_status();
        let raft = status.borrow();
        if self.is_pending && raft.is_leader && raft.has_quorum && raft.last_log < index {
            self.overtaken_rounds += 1;
        } else {
            self.overtaken_rounds = 0;
        }
        if let Some(own) = own {
            self.is_equal = Some(own.fingerprint() == hash);
        } else if self.overtaken_rounds >= OVERTAKEN_ROUNDS {
            self.is_equal = Some(false);
        }
        Ok(())
    }
}

/// Returns how long this lane leaves the repair to the others.
fn repair_delay(
    core: &Core,
    peers: &BTreeMap<PeerId, Comparison>,
    is_minority: bool,
    holds_fork: bool,
) -> Duration {
    let turn = if core.raft_status().is_leader {
        0
    } else {
        1 + peers.range(..core.network.local_peer()).count() as u32
    };
    REPAIR_DELAY
        + TURN_DELAY * turn
        + DEFERENCE_DELAY * (u32::from(is_minority) + u32::from(holds_fork))
}

/// Compares states after each round of hellos. Runs until the heartbeat task ends.
pub async fn run(core: Core, mut digests: watch::Receiver<PeerDigests>) {
    let mut peers: BTreeMap<PeerId, Comparison> = BTreeMap::new();
    let mut noticed = None;
    let mut diverged_epoch = None;
    let mut backoff = Duration::ZERO;
    while digests.changed().await.is_ok() {
        let epoch = core.consensus.newest_epoch();
        let is_current =
            |digest: &StateDigest| digest.index > epoch.base() && Epoch::of(digest.index) == epoch;
        let mut latest = digests.borrow_and_update().clone();
        latest.retain(|_, digest| is_current(digest));
        peers.retain(|peer, known| latest.contains_key(peer) && is_current(&known.digest));
        for (peer, digest) in latest {
            let comparison = peers.entry(peer).or_insert(Comparison {
                digest,
                is_pending: true,
                overtaken_rounds: 0,
                is_equal: None,
            });
            if let Err(error) = comparison.update(&core, digest) {
                tracing::debug!(%error, "failed to compare this lane's state with a peer's");
            }
        }
        let count = |result| {
            peers
                .values()
                .filter(|it| it.is_equal == Some(result))
                .count()
        };
        let equal = count(true);
        let different = count(false).max(core.consensus.has_diverged().into());
        let now = core.clock.monotonic_time();
        if diverged_epoch
            .take_if(|diverged| *diverged < epoch)
            .is_some()
        {
            noticed = None;
            backoff = (4 * backoff + REPAIR_DELAY).min(BACKOFF_MAX);
        }
        if different == 0 {
            noticed = None;
            continue;
        }
        if diverged_epoch.replace(epoch).is_none() {
            tracing::error!(
                equal,
                different,
                "the lanes' states have diverged; a new epoch will rebuild them"
            );
        }
        let (since, holds_fork) = noticed.get_or_insert((now, false));
        // If this state contradicts a running lane's journal, choosing it would stop that lane.
        *holds_fork |= core
            .journal
            .unverified_lanes()
            .iter()
            .any(|lane| *lane != core.identity.lane);

        let delay = backoff + repair_delay(&core, &peers, different > equal + 1, *holds_fork);
        if now.saturating_sub(*since) >= delay && !failpoints::is("divergence-not-repaired") {
            // If the request is not taken, the next round repeats it.
            drop(core.vote_requests.try_send(VoteRequest::Repair(epoch)));
        }
    }
}
