//! Keeps this lane's customer directory (see [`ledger::CustomerRecord`]) in step with the register, the peers
//! (`gossip`), head office (`chain`) and the journals (`review`). No sale waits for any of it.

pub mod chain;
mod directory;
pub mod gossip;
pub mod lookups;
mod review;

use std::sync::Arc;
use std::time::Duration;

use ledger::Epoch;
use replica::Tasks;
use serde::{Deserialize, Serialize};
use storage::CustomerDb;

use crate::access::AccessControl;
use crate::register::handle::RegisterHandle;
use crate::shared::Core;
use crate::store::Store;

/// The minimum interval between two rewrites of the database, so that many erasures share one.
const SCRUB_INTERVAL: Duration = Duration::from_secs(1);

/// The failure of a background step, which is logged and tried again.
type SyncError = Box<dyn std::error::Error + Send + Sync>;

/// Answers the requests about customers.
pub struct Customers {
    pub(crate) store: Arc<Store>,
    pub(crate) access: Arc<AccessControl>,
}

/// A position in the committed list of customers whose purchases changed. See
/// [`ledger::StoreView::history_changes_after`].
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
