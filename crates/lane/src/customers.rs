//! Keeps this lane's customer directory (see [`ledger::CustomerRecord`]) in step with the register, the peers
//! (`gossip`), head office (`chain`) and the journals (`review`). No sale waits for any of it.

pub mod chain;
pub mod gossip;
mod review;

use std::sync::Arc;
use std::time::Duration;

use futures::channel::oneshot;
use ledger::{CustomerRecord, Epoch, StoreView};
use model::Event;
use providers::{SharedDisk, timeout};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use storage::{CustomerDb, StorageError};
use tokio::sync::{Notify, watch};

use crate::register::RegisterHandle;
use crate::start::Tasks;
use crate::{Core, LaneError};

/// The number of records in one write. A customer command waits for at most one such write.
const RECORDS_PER_WRITE: usize = 1000;
/// The minimum interval between two rewrites of the database, so that many erasures share one.
const SCRUB_INTERVAL: Duration = Duration::from_secs(1);

pub struct Directory {
    pub db: CustomerDb,
    disk: SharedDisk,
    /// Notified when the directory has changes that no peer can have yet.
    news: Notify,
    /// The summary of the directory when all connected peers last had all of it.
    shared: watch::Sender<Option<u64>>,
}

impl Directory {
    pub fn open(disk: &SharedDisk) -> Result<Arc<Directory>, StorageError> {
        let (db, quarantined) = CustomerDb::open(disk)?;
        quarantined.inspect(|quarantined| quarantined.leave_note(&**disk));
        Ok(Arc::new(Directory {
            db,
            disk: disk.clone(),
            news: Notify::new(),
            shared: watch::Sender::new(None),
        }))
    }

    /// Runs a write on a worker, because it blocks on the disk.
    async fn on_worker(
        &self,
        write: impl FnOnce(&CustomerDb) -> Result<(), StorageError> + Send + 'static,
    ) -> Result<(), StorageError> {
        let ((reply, written), db, disk) = (oneshot::channel(), self.db.clone(), self.disk.clone());
        let work = async move {
            let result = write(&db);
            disk.flushed().await;
            drop(reply.send(result));
        };
        self.disk.spawn_worker("customers", Box::pin(work));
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
    /// Makes the directory reflect a register's events. This blocks on the disk if any concerns a customer
    /// record. It must happen before the events are journaled, because the journal omits the details.
    pub(crate) fn record_customer_events(
        &self,
        store: &StoreView<'_>,
        events: &mut [Event],
    ) -> Result<(), LaneError> {
        for event in events {
            if let Event::Customer(event) = event {
                let now_ms = self.hybrid_clock.next_timestamp().wall_ms;
                let records = store.records_for_event(event, self.identity.store, now_ms)?;
                self.customers.db.merge(records)?;
                self.customers.news.notify_one();
            }
        }
        Ok(())
    }

    /// Waits up to `limit` until the connected peers have this lane's customers.
    pub(crate) async fn wait_until_customers_shared(&self, limit: Duration) {
        let directory = &self.customers;
        let mut shared = directory.shared.subscribe();
        let is_current = shared.wait_for(|summary| *summary == Some(directory.db.summary()));
        drop(timeout(self.clock.as_ref(), limit, is_current).await);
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
            Ok(true) => directory.on_worker(CustomerDb::scrub).await,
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
