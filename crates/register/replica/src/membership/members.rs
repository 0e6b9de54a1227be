//! Keeps the network, the journal mirror and the Raft group in sync with the store's list of lanes.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use consensus::Member;
use futures::future::join_all;
use ledger::{LaneId, LaneRecord, SuccessionCause};
use providers::{Announcement, Discovery, PeerId, StreamClass};
use tokio::sync::watch;
use wire::{LaneRequest, LaneResponse};

use crate::base::error::LaneError;
use crate::base::fault::{MembershipFault, publish_fault};
use crate::context::Core;
use crate::replication::fork_rescue::has_foreign_entries;
use crate::replication::journal_mirror::JournalMirror;

/// The shortest time between two reviews of the lanes. Invitations and admissions do not wait for this.
const REVIEW_INTERVAL: Duration = Duration::from_secs(1);
/// How often peers exchange addresses.
const GOSSIP_INTERVAL: Duration = Duration::from_secs(20);
const GOSSIP_TIMEOUT: Duration = Duration::from_secs(2);
/// How many discoveries are logged and saved per [`DISCOVERY_PERIOD`], because anyone can forge them. Further ones are
/// still used.
const SAVED_DISCOVERIES_MAX: u32 = 64;
const DISCOVERY_PERIOD: Duration = Duration::from_secs(60);

pub struct MembershipTracker {
    pub core: Core,
    pub mirror: Arc<JournalMirror>,
}

/// The list of lanes as last read from the state, and what has been derived from it.
#[derive(Default)]
struct LaneList {
    /// A lower bound on the applied log index at the time the list was read, and the number of local journals.
    /// Another journal may certify a new lane.
    read_at: Option<(u64, usize)>,
    lanes: Vec<LaneRecord>,
    /// The id of every lane, paired with whether it is still a member. The journal mirror is updated when this
    /// list changes.
    memberships: Vec<(LaneId, bool)>,
    /// The peers that the network lets connect.
    admitted: BTreeSet<PeerId>,
}

impl MembershipTracker {
    /// Tracks changes to the list of lanes. Runs forever.
    pub async fn run(self, mut admissions: watch::Receiver<u64>) {
        let mut list = LaneList::default();
        let mut gossip_at = self.core.clock.monotonic_time() + REVIEW_INTERVAL;
        let mut wakeups = self.core.wakeups();
        loop {
            let has_work = match self.refresh(&mut list) {
                Ok(()) => self.reconcile_group(&list.lanes).await,
                Err(error) => {
                    tracing::error!(%error, "failed to read the store's lanes");
                    true
                }
            };
            if self.core.clock.monotonic_time() >= gossip_at {
                self.gossip().await;
                // A lane that does not have the store's list yet depends on gossip to find the lanes
                // that have it.
                let next = if list.memberships.is_empty() {
                    REVIEW_INTERVAL
                } else {
                    GOSSIP_INTERVAL
                };
                gossip_at = self.core.clock.monotonic_time() + next;
            }

            let clock = &self.core.clock;
            tokio::select! {
                biased;
                () = self.wait_for_admission(&mut admissions) => {}
                () = wakeups.next_turn(REVIEW_INTERVAL, has_work) => {}
                () = clock.sleep(gossip_at.saturating_sub(clock.monotonic_time())) => {}
            }
        }
    }

    /// Waits until another invitation or admission has been applied.
    async fn wait_for_admission(&self, admissions: &mut watch::Receiver<u64>) {
        if admissions.changed().await.is_err() {
            // Consensus has stopped.
            std::future::pending::<()>().await;
        }

        let index = *admissions.borrow_and_update();
        let mut status = self.core.consensus.watch_status();
        drop(status.wait_for(|status| status.applied >= index).await);
    }

    fn refresh(&self, list: &mut LaneList) -> Result<(), LaneError> {
        let core = &self.core;
        // Read the index before the state, so that entries applied in between trigger another read next time.
        let applied = core.consensus.watch_status().borrow().applied;
        let position = Some((applied, core.journal.heads().len()));
        let mut certified = None;
        if list.read_at.take() != position {
            list.lanes = core.lanes()?;
            let known = certified.insert(core.known_lanes()?);
            core.consensus
                .set_closed_lanes(applied, core.closed_nodes(&list.lanes)?);
            self.apply_lane_list(&list.lanes, known)?;
        }
        list.read_at = position;

        // A stopped clone must stay disconnected, or a peer keeps preferring it to the original. Holding this
        // guard ensures that the clone does not withdraw in the middle of the update.
        let fault = core.fault.borrow();
        if fault.iter().any(MembershipFault::stops_selling) {
            core.network.set_joining_allowed(false);
            return Ok(());
        }
        let known_lanes = core.address_book.allowed_peers();
        let has_changed = known_lanes != list.admitted;
        if has_changed {
            core.network.set_members(known_lanes.clone());
            list.admitted = known_lanes;
        }
        if let Some(certified) = certified {
            core.network.set_joining_allowed(true);
            let memberships =
                Vec::from_iter(certified.iter().map(|lane| (lane.lane, lane.is_member())));
            if memberships != list.memberships {
                self.mirror.set_peers(&certified);
                list.memberships = memberships;
            }
        }
        drop(fault);
        if has_changed {
            core.address_book.save();
        }
        Ok(())
    }

    /// Propagates the list of lanes to the other parts of this lane.
    fn apply_lane_list(
        &self,
        committed: &[LaneRecord],
        lanes: &[LaneRecord],
    ) -> Result<(), LaneError> {
        update_address_book(&self.core, committed, lanes)?;

        let own = lanes
            .iter()
            .find(|lane| lane.lane == self.core.identity.lane);
        match own.map_or(Ok(None), |own| self.find_doubt(own)) {
            Ok(Some(cause)) => publish_fault(&self.core.fault, MembershipFault::Doubted(cause)),
            Ok(None) => {}
            Err(error) => tracing::error!(%error, "failed to compare this lane with the store"),
        }
        Ok(())
    }

    /// Returns the reason why this machine cannot remain the lane that the store knows as `own`, if there is one.
    fn find_doubt(&self, own: &LaneRecord) -> Result<Option<SuccessionCause>, LaneError> {
        if has_foreign_entries(&self.core.journal, own.lane, own.head)? {
            return Ok(Some(SuccessionCause::Overtaken));
        }

        let is_duplicate = self
            .core
            .state
            .view(|store| store.has_duplicate_number(own.lane))?;
        Ok(is_duplicate.then_some(SuccessionCause::DuplicateNumber))
    }

    /// Makes the Raft group hold exactly the node that each member last started with, if this lane is the leader.
    /// Returns whether a change has to be retried.
    async fn reconcile_group(&self, lanes: &[LaneRecord]) -> bool {
        let consensus = &self.core.consensus;
        let status = self.core.raft_status();
        if !status.is_leader {
            return false;
        }
        let mut has_failed = false;

        // The leader's own start may not have been applied yet.
        let has_node = |lane: &LaneRecord| lane.node != 0 && lane.lane != self.core.identity.lane;
        for lane in lanes {
            if !lane.is_member() || !has_node(lane) || status.members.contains_key(&lane.node) {
                continue;
            }

            let member = Member {
                lane: lane.lane,
                peer: lane.peer.clone(),
                name: lane.name.clone(),
            };
            if let Err(error) = consensus.add_lane(lane.node, member).await {
                tracing::warn!(lane = lane.name, %error, "failed to add a lane to the Raft group");
                has_failed = true;
            }
        }

        for (node, member) in &status.members {
            let lane = lanes.iter().find(|lane| lane.lane == member.lane);
            let is_gone = lane
                .is_some_and(|lane| !lane.is_member() || (has_node(lane) && lane.node != *node));
            if is_gone && let Err(error) = consensus.remove_lane(*node).await {
                tracing::warn!(lane = member.name, %error, "failed to remove a node from the Raft group");
                has_failed = true;
            }
        }
        has_failed
    }

    /// Exchanges addresses with every reachable lane. On networks that block multicast, this is how lanes
    /// find a new lane, which then presents its certificate.
    async fn gossip(&self) {
        let core = &self.core;
        let mut peers = core.address_book.members();
        peers.extend(core.network.connected_peers());
        peers.retain(|peer| !core.address_book.has_left(peer));
        peers.remove(&core.network.local_peer());
        let requests = peers.iter().map(|peer| async move {
            let known = core.address_book.contacts();
            let request = LaneRequest::Contacts { known };
            let response = core
                .rpc
                .call(peer, StreamClass::Control, request, GOSSIP_TIMEOUT);
            if let Ok(LaneResponse::Contacts { known }) = response.await {
                core.address_book.merge(&known);
            }
        });
        join_all(requests).await;
    }
}

/// Tells the address book who is a member and who has left. `known` also has the lanes whose certificates have not
/// been committed yet.
pub fn update_address_book(
    core: &Core,
    committed: &[LaneRecord],
    known: &[LaneRecord],
) -> Result<(), LaneError> {
    // Retiring a lane also ends the certificates that it signed for lanes which the manager did not see.
    let introduced = core.address_book.introduced();
    let certified = core.state.view(|store| store.lanes_with(&introduced))?;
    let is_admitted = committed.iter().any(|lane| lane.lane == core.identity.lane);
    core.address_book.set_lanes(known, &certified, is_admitted);
    Ok(())
}

/// Announces this lane at startup and whenever its addresses change. If a router assigns new addresses,
/// announcements are the only way for lanes to find each other again.
pub async fn announce_lane(core: Core, discovery: Arc<dyn Discovery>) {
    let mut wakeups = core.wakeups();
    let Core {
        identity, network, ..
    } = core;
    let mut announced = None;
    loop {
        let addresses = network.local_addresses();
        if announced.as_ref() != Some(&addresses) {
            discovery.announce(Announcement {
                // The short id is long enough to tell stores apart and is not secret.
                store: identity.store.short(),
                peer: network.local_peer(),
                lane_name: identity.lane_name.clone(),
                addresses: addresses.clone(),
            });
            announced = Some(addresses);
        }
        wakeups.next_turn(REVIEW_INTERVAL, false).await;
    }
}

/// Adds discovered lanes of this store to the address book.
pub async fn discover_peers(core: Core, discovery: Arc<dyn Discovery>) {
    let store = core.identity.store.short();
    let contacts = core.address_book;
    let mut period_end = Duration::ZERO;
    let mut saved = 0;
    while let Some(found) = discovery.next_lane().await {
        if !found.may_belong_to(&store) || !contacts.add_announced(&found.peer, &found.addresses) {
            continue;
        }

        let now = core.clock.monotonic_time();
        if now >= period_end {
            period_end = now + DISCOVERY_PERIOD;
            saved = 0;
        }
        if saved < SAVED_DISCOVERIES_MAX {
            saved += 1;
            tracing::info!(peer = %found.peer, name = found.lane_name, "discovered a peer");
            contacts.save();
        }
    }
}
