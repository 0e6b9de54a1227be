//! This lane's customer directory, and how far its peers have it. `customers` keeps it in step.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use ledger::{CustomerRecord, Head, StoreView};
use providers::{PeerId, SharedDisk, run_on_worker};
use serde::Serialize;
use serde::de::DeserializeOwned;
use storage::{CustomerDb, StorageError};
use tokio::sync::{Notify, watch};

use super::Core;

/// The number of records in one write. A customer command waits for at most one such write.
const RECORDS_PER_WRITE: usize = 1000;

pub struct Directory {
    pub db: CustomerDb,
    disk: SharedDisk,
    /// Notified when the directory has changes that no peer can have yet.
    pub news: Notify,
    /// Held during a scrub, so that a change from the back office never makes the register wait for one.
    pub scrub_turn: tokio::sync::Mutex<()>,
    /// The peers that have had the same records as this lane at some moment since this process started.
    pub matched: watch::Sender<BTreeSet<PeerId>>,
    /// The process of each peer that last offered its records.
    pub offerers: watch::Sender<BTreeMap<PeerId, Head>>,
    /// The peers that have restarted with other records than this lane's, and may have lost what they were sent.
    pub restarted: watch::Sender<BTreeSet<PeerId>>,
    /// Whether this process found the database damaged.
    pub was_damaged: bool,
    /// The summary of the directory when all connected peers last had all of it.
    pub shared: watch::Sender<Option<u64>>,
}

impl Directory {
    pub fn new(disk: &SharedDisk, opened: &replica::OpenedReplica) -> Arc<Directory> {
        Arc::new(Directory {
            db: opened.customers.clone(),
            disk: disk.clone(),
            news: Notify::new(),
            scrub_turn: Default::default(),
            was_damaged: opened.were_customers_damaged,
            offerers: Default::default(),
            restarted: Default::default(),
            matched: Default::default(),
            shared: Default::default(),
        })
    }

    pub fn mark_matched(&self, peer: &PeerId) {
        self.matched
            .send_if_modified(|all| all.insert(peer.clone()));
    }

    /// Runs a write on a worker, because it blocks on the disk.
    pub async fn on_worker(
        &self,
        write: impl FnOnce(&CustomerDb) -> Result<(), StorageError> + Send + 'static,
    ) -> Result<(), StorageError> {
        let db = self.db.clone();
        let disk = self.disk.clone();
        let work = async move {
            let result = write(&db);
            disk.flushed().await;
            result
        };
        let written = run_on_worker(&self.disk, "customers", work);
        written.await.unwrap_or(Err(StorageError::Closed {
            file: "customers.db".to_owned(),
        }))
    }

    /// Merges records that originate on this lane or at head office, and offers them to the peers at once.
    pub async fn add(&self, mut records: Vec<CustomerRecord>) -> Result<(), StorageError> {
        while !records.is_empty() {
            let page = records.split_off(records.len().saturating_sub(RECORDS_PER_WRITE));
            self.on_worker(move |db| db.merge(page)).await?;
            self.news.notify_one();
        }
        Ok(())
    }

    /// Returns a task's saved position, or the default if there is none.
    pub fn load_position<T: DeserializeOwned + Default>(&self, name: &str) -> T {
        // Starting over only repeats work, so an unreadable position counts as none.
        let bytes = self.db.note(name).ok().flatten().unwrap_or_default();
        wire::decode(&bytes).unwrap_or_default()
    }

    pub async fn save_position(
        &self,
        name: &'static str,
        position: &impl Serialize,
    ) -> Result<(), StorageError> {
        let bytes = wire::encode(position).unwrap_or_default();
        self.on_worker(move |db| db.set_note(name, &bytes)).await
    }
}

impl Core {
    /// Whether this process has compared its customers with those of every open lane. If all other lanes are closed,
    /// it must have done so with one of them.
    pub(crate) fn has_synced_customers(&self, store: &StoreView<'_>) -> bool {
        let mut peers = store.defer_error(store.lanes()).unwrap_or_default();
        peers.retain(|peer| peer.is_member() && peer.lane != self.identity.lane);
        let matched = self.customers.matched.borrow();
        (peers.is_empty() || !matched.is_empty())
            && (peers.into_iter()).all(|it| it.closed || matched.contains(&PeerId(it.peer)))
    }

    /// Whether this process has yet to compare its customers with those of a connected peer.
    pub(crate) fn is_receiving_customers(&self) -> bool {
        let connected = self.connected_members();
        let matched = self.customers.matched.borrow();
        connected.iter().any(|peer| !matched.contains(peer))
    }

    /// Waits up to `limit` until the connected peers have this lane's customers.
    pub(crate) async fn wait_until_customers_shared(&self, limit: Duration) {
        let directory = &self.customers;
        let mut shared = directory.shared.subscribe();
        let is_current = shared.wait_for(|summary| *summary == Some(directory.db.summary()));
        drop(self.timeout(limit, is_current).await);
    }
}
