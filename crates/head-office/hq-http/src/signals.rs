//! Wakes this process's long polls when any head office process raises a signal.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use hq::{HeadOffice, RaisedSignals, SeenSignals};
use ledger::StoreId;
use parking_lot::Mutex;
use tokio::sync::watch;

/// How often the database is polled while a request is waiting.
const POLL_INTERVAL: Duration = Duration::from_millis(25);
const RETRY_DELAY: Duration = Duration::from_millis(500);

#[derive(Default)]
struct Waiting {
    stores: BTreeMap<StoreId, watch::Sender<()>>,
    is_closed: bool,
}

/// The long polls that are waiting in this process.
#[derive(Clone, Default)]
pub(crate) struct Signals(Arc<Mutex<Waiting>>);

impl Signals {
    /// Subscribes to a store's signals. Subscribe before checking the database, or a signal may be missed.
    ///
    /// The receiver may wake without a reason. It fails once head office is shutting down.
    pub fn subscribe(&self, store: StoreId) -> watch::Receiver<()> {
        let mut waiting = self.0.lock();
        if waiting.is_closed {
            return watch::channel(()).1;
        }
        waiting.stores.entry(store).or_default().subscribe()
    }

    /// Ends all current and future long polls, and stops [`Signals::run`].
    pub fn close(&self) {
        let mut waiting = self.0.lock();
        waiting.is_closed = true;
        waiting.stores.clear();
    }

    /// Polls the database until [`Signals::close`] is called.
    pub async fn run(self, hq: HeadOffice) {
        let mut seen = SeenSignals::default();
        while !self.0.lock().is_closed {
            let mut pause = POLL_INTERVAL;
            if self.has_subscribers() {
                match hq.poll_signals(&mut seen).await {
                    Ok(raised) => self.wake(&raised),
                    Err(error) => {
                        tracing::debug!(%error, "failed to poll for signals");
                        pause = RETRY_DELAY;
                    }
                }
            }
            tokio::time::sleep(pause).await;
        }
    }

    fn has_subscribers(&self) -> bool {
        let stores = &mut self.0.lock().stores;
        stores.retain(|_, sender| !sender.is_closed());
        !stores.is_empty()
    }

    fn wake(&self, raised: &RaisedSignals) {
        let waiting = self.0.lock();
        let wake = |sender: &watch::Sender<()>| sender.send_replace(());
        match raised {
            RaisedSignals::All => waiting.stores.values().for_each(wake),
            RaisedSignals::Stores(stores) => {
                let senders = stores.iter().filter_map(|store| waiting.stores.get(store));
                senders.for_each(wake);
            }
        }
    }
}
