//! Keeps this lane's customer directory (see [`ledger::CustomerRecord`]) in step with the register, the peers
//! (`gossip`), head office (`chain`) and the journals (`review`). No sale waits for any of it.

pub mod chain;
pub mod gossip;
mod review;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use ledger::{CustomerRecord, Epoch, Head, StoreView};
use providers::{PeerId, SharedDisk, run_on_worker};
use replica::Tasks;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use storage::{CustomerDb, StorageError};
use tokio::sync::{Notify, watch};

use crate::Core;
use crate::register::RegisterHandle;

/// The number of records in one write. A customer command waits for at most one such write.
const RECORDS_PER_WRITE: usize = 1000;
/// The minimum interval between two rewrites of the database, so that many erasures share one.
const SCRUB_INTERVAL: Duration = Duration::from_secs(1);

/// The failure of a background step, which is logged and tried again.
type SyncError = Box<dyn std::error::Error + Send + Sync>;

pub struct Directory {
    pub db: CustomerDb,
    disk: SharedDisk,
    /// Notified when the directory has changes that no peer can have yet.
    pub news: Notify,
    /// Held during a scrub, so that a change from the back office never makes the register wait for one.
    pub scrub_turn: tokio::sync::Mutex<()>,
    /// The peers that have had the same records as this lane at some moment since this process started.
    matched: watch::Sender<BTreeSet<PeerId>>,
    /// The process of each peer that last offered its records.
    offerers: watch::Sender<BTreeMap<PeerId, Head>>,
    /// The peers that have restarted with other records than this lane's, and may have lost what they were sent.
    restarted: watch::Sender<BTreeSet<PeerId>>,
    /// Whether this process found the database damaged.
    was_damaged: bool,
    /// The summary of the directory when all connected peers last had all of it.
    shared: watch::Sender<Option<u64>>,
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

    fn mark_matched(&self, peer: &PeerId) {
        self.matched
            .send_if_modified(|all| all.insert(peer.clone()));
    }

    /// Runs a write on a worker, because it blocks on the disk.
    async fn on_worker(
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
    fn load_position<T: DeserializeOwned + Default>(&self, name: &str) -> T {
        let bytes = self.db.note(name).ok().flatten().unwrap_or_default();
        wire::decode(&bytes).unwrap_or_default()
    }

    async fn save_position(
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

    /// Waits up to `limit` until the connected peers have this lane's customers.
    pub(crate) async fn wait_until_customers_shared(&self, limit: Duration) {
        let directory = &self.customers;
        let mut shared = directory.shared.subscribe();
        let is_current = shared.wait_for(|summary| *summary == Some(directory.db.summary()));
        drop(self.timeout(limit, is_current).await);
    }
}

/// A position in the committed list of customers whose purchases changed. See
/// [`StoreView::history_changes_after`].
#[derive(Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
struct HistoryPosition {
    epoch: Epoch,
    position: u64,
}

impl HistoryPosition {
    /// Starts over in a new epoch, whose list may differ.
    fn at_index(self, applied_index: u64) -> HistoryPosition {
        let epoch = Epoch::of(applied_index);
        let position = if epoch == self.epoch {
            self.position
        } else {
            0
        };
        HistoryPosition { epoch, position }
    }
}

pub fn start(core: &Core, register: &RegisterHandle, tasks: &mut Tasks) {
    tasks.spawn(gossip::run(core.clone()));
    tasks.spawn(review::run(core.clone(), register.clone()));
    tasks.spawn(scrub(core.clone()));
}

/// Removes the remnants of erased customers from the database files, including after a crash.
async fn scrub(core: Core) {
    let directory = &core.customers;
    let mut changes = directory.db.watch_buckets();
    loop {
        let scrubbed = match directory.db.needs_scrub() {
            Ok(true) => {
                let _turn = directory.scrub_turn.lock().await;
                directory.on_worker(CustomerDb::scrub).await
            }
            other => other.map(drop),
        };
        if let Err(error) = &scrubbed {
            tracing::warn!(%error, "failed to remove erased customers from the disk");
            core.clock.sleep(30 * SCRUB_INTERVAL).await;
        }
        core.clock.sleep(SCRUB_INTERVAL).await;
        if scrubbed.is_ok() && changes.changed().await.is_err() {
            return;
        }
    }
}
