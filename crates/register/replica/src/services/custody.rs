//! This lane's promises about the store's vote, and the latest reports of its peers and head office.

use std::collections::BTreeMap;
use std::sync::Arc;

use ledger::{Epoch, LaneRecord, Lineage, Promises, WitnessRecord};
use parking_lot::Mutex;
use providers::{DiskError, PeerId, SharedDisk};
use tokio::sync::watch;
use wire::{ClusterReport, HelloResponse};

pub const CUSTODY_FILE: &str = "vote.json";

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct CustodyStatus {
    /// Whether head office has been asked since this process started, successfully or not.
    pub has_asked: bool,
    /// Whether this lane needs the vote that it left at head office, and has failed to take it back.
    pub is_vote_stranded: bool,
    /// Whether this lane is about to claim the vote at head office, or is downloading the journals for that.
    pub is_claiming: bool,
    /// Whether the store is opening, so that a missing quorum is expected within seconds.
    pub is_opening: bool,
    /// See [`ClusterReport::candidacy`].
    pub candidacy: Option<Lineage>,
    /// The numbers of the absent lanes that the store needs in order to commit.
    pub waiting_for: Vec<u32>,
}

pub struct Custody {
    pub disk: SharedDisk,
    promises: Mutex<Promises>,
    /// The applied index and the report of each peer that answered the last hello.
    pub peers: Mutex<BTreeMap<PeerId, (u64, ClusterReport)>>,
    /// The last response from head office.
    pub witness: Mutex<WitnessRecord>,
    /// Held for reading while the vote is taken back, and for writing while an epoch is started.
    /// The value is true once the lane is closing.
    pub transfer: tokio::sync::RwLock<bool>,
    pub status: watch::Sender<CustodyStatus>,
}

impl Custody {
    /// Reads the lane's promises. If they are unreadable, the lane assumes that it made all of them.
    pub fn open(disk: SharedDisk, applied: u64) -> Result<Arc<Custody>, DiskError> {
        let promises = match storage::read_checked(disk.as_ref(), CUSTODY_FILE)? {
            None => Promises::default(),
            Some(bytes) => serde_json::from_slice(&bytes).unwrap_or(Promises::assume_all(applied)),
        };
        Ok(Arc::new(Custody {
            disk,
            promises: Mutex::new(promises),
            peers: Mutex::default(),
            witness: Mutex::default(),
            transfer: tokio::sync::RwLock::default(),
            status: watch::Sender::default(),
        }))
    }

    /// Makes a stopped directory forget the vote that its lane left at head office.
    pub fn forget_deposit(disk: &SharedDisk) -> Result<(), DiskError> {
        let mut promises = Custody::open(disk.clone(), 0)?.promises();
        promises.deposited = None;

        let bytes = serde_json::to_vec(&promises).expect("plain data always encodes");
        storage::write_checked(disk.as_ref(), CUSTODY_FILE, &bytes)
    }

    pub fn promises(&self) -> Promises {
        self.promises.lock().clone()
    }

    /// Changes the promises durably. Returns whether the change is in effect.
    pub fn promise(&self, change: impl FnOnce(&mut Promises)) -> bool {
        let mut promises = self.promises.lock();
        let mut changed = promises.clone();
        change(&mut changed);

        if changed != *promises {
            let bytes = serde_json::to_vec(&changed).expect("plain data always encodes");
            if let Err(error) = storage::write_checked(self.disk.as_ref(), CUSTODY_FILE, &bytes) {
                tracing::debug!(%error, "failed to record who holds the vote");
                return false;
            }
            *promises = changed;
        }
        true
    }

    pub fn update_status(&self, change: impl FnOnce(&mut CustodyStatus)) {
        self.status.send_if_modified(|status| {
            let before = status.clone();
            change(status);
            *status != before
        });
    }

    /// Whether `test` holds for the report of any peer that has a state.
    pub(crate) fn any_peer(&self, test: impl Fn(&PeerId, &ClusterReport) -> bool) -> bool {
        self.peers
            .lock()
            .iter()
            .any(|(peer, (applied, report))| *applied > 0 && test(peer, report))
    }

    pub fn record_hello(&self, peer: &PeerId, response: Option<&HelloResponse>) {
        let mut peers = self.peers.lock();
        match response {
            Some(response) => {
                peers.insert(peer.clone(), (response.applied, response.cluster.clone()))
            }
            None => peers.remove(peer),
        };
    }

    /// Starts over in the first epoch. Only a lane that never had a peer may do this.
    pub fn forget_promises(&self) -> Result<(), DiskError> {
        *self.promises.lock() = Promises::default();
        storage::remove_checked(self.disk.as_ref(), CUSTODY_FILE)
    }

    /// Whether `peer` answered the last hello.
    pub fn has_answered(&self, peer: &PeerId) -> bool {
        self.peers.lock().contains_key(peer)
    }

    /// Whether a peer has applied an entry beyond `index`, in the same epoch.
    pub fn is_peer_ahead_of(&self, index: u64) -> bool {
        self.peers
            .lock()
            .values()
            .any(|(applied, _)| *applied > index && Epoch::of(*applied) == Epoch::of(index))
    }

    /// Counts the peers whose states are newer than that of the lane `me`. Peer ids break a tie.
    pub fn count_newer_peers(&self, me: &PeerId, applied: u64) -> usize {
        let peers = self.peers.lock();
        peers
            .iter()
            .filter(|(peer, (theirs, _))| (*theirs, *peer) > (applied, me))
            .count()
    }

    /// Whether head office knows of an entry beyond `index`, in the same epoch.
    pub fn is_witness_ahead_of(&self, index: u64) -> bool {
        let witness = self.witness.lock();
        // A lane takes its vote back by reporting the next index before it has written that entry.
        let known = witness
            .index
            .saturating_sub(witness.closing.is_none().into());
        known > index && Epoch::of(witness.index) == Epoch::of(index)
    }

    /// Whether head office names a voter that is not among `lanes`.
    pub fn has_witness_seen_other_voters(&self, lanes: &[LaneRecord]) -> bool {
        let is_unknown = |voter: &u32| find_voter(*voter, lanes).is_none();
        self.witness.lock().voters.iter().any(is_unknown)
    }

    /// Returns a peer that is part of a quorum in `epoch`.
    pub fn peer_with_quorum(&self, epoch: Epoch) -> Option<PeerId> {
        let peers = self.peers.lock();
        let working = peers
            .iter()
            .find(|(_, (_, report))| report.voters.is_none() && report.epoch == epoch);
        working.map(|(peer, _)| peer.clone())
    }

    /// Waits until this lane may lead the store as its only voter.
    pub async fn wait_until_vote_is_held(&self) {
        let is_held =
            |status: &CustodyStatus| status.has_asked && self.promises().deposited.is_none();
        drop(self.status.subscribe().wait_for(is_held).await);
    }
}

/// Finds a voter by its number. The founder of an epoch may be known only by its short number.
pub fn find_voter(voter: u32, lanes: &[LaneRecord]) -> Option<&LaneRecord> {
    lanes
        .iter()
        .find(|lane| lane.number == voter || ledger::short_lane_number(lane.number) == voter)
}
