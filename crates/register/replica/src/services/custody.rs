//! This lane's promises about the store's vote, and the latest reports of its peers and head office.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use ledger::{Epoch, Promises, WitnessRecord};
use parking_lot::Mutex;
use providers::{DiskError, PeerId, SharedDisk};
use tokio::sync::{oneshot, watch};
use wire::{ClusterReport, HelloResponse};

use crate::base::error::LaneError;
use crate::vote::CustodyStatus;

pub const CUSTODY_FILE: &str = "vote.json";

/// The number of requests that may wait for the vote's task, which takes them right away.
pub const REQUESTS_MAX: usize = 8;

/// A request to the task that runs the vote's state machine.
pub enum VoteRequest {
    /// A manager wants to continue. The answer is whether an epoch was started.
    Continue(String, oneshot::Sender<Result<bool, LaneError>>),
    /// The lanes' states have diverged in this epoch.
    Repair(Epoch),
    /// The lane is shutting down. The sender is dropped once it has left the Raft group.
    Close(oneshot::Sender<()>),
}

pub struct Custody {
    pub disk: SharedDisk,
    promises: Mutex<Promises>,
    /// The applied index and the report of each peer that answered the last hello.
    pub peers: Mutex<BTreeMap<PeerId, (u64, ClusterReport)>>,
    /// The last response from head office.
    pub witness: Mutex<Arc<WitnessRecord>>,
    /// Becomes true after a round of hellos in which a peer responded, and none refused this process.
    pub is_accepted: watch::Sender<bool>,
    /// When a stranger or a former member last said that this one has left the store.
    pub disowned_at: Mutex<Option<Duration>>,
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
            is_accepted: watch::Sender::default(),
            disowned_at: Mutex::default(),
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

    /// Returns a peer that is part of a quorum in `epoch`.
    pub fn peer_with_quorum(&self, epoch: Epoch) -> Option<PeerId> {
        let peers = self.peers.lock();
        let working = peers
            .iter()
            .find(|(_, (_, report))| report.voters.is_none() && report.epoch == epoch);
        working.map(|(peer, _)| peer.clone())
    }
}
