//! Discovery on the simulated network. An announcement reaches every lane that the sender can reach.

use std::collections::BTreeMap;
use std::sync::Arc;

use async_trait::async_trait;
use parking_lot::Mutex;
use providers::{Announcement, DiscoveredLane, Discovery, PeerId};
use tokio::sync::mpsc;

use crate::executor::spawn_in_world;
use crate::network::Fabric;
use crate::random::SimRng;

/// The delivery delay of an announcement, in milliseconds.
const DELAY_MS: (u64, u64) = (50, 1_000);
/// The maximum number of unread announcements per lane. Further ones are dropped, as with multicast.
const UNREAD_MAX: usize = 256;

/// All current announcements and listeners, keyed by network location.
pub struct Announcements {
    fabric: Arc<Fabric>,
    inner: Mutex<Inner>,
}

#[derive(Default)]
struct Inner {
    rng: SimRng,
    announced: BTreeMap<PeerId, Announcement>,
    listeners: BTreeMap<PeerId, mpsc::Sender<DiscoveredLane>>,
}

impl Announcements {
    pub fn new(fabric: Arc<Fabric>, rng: SimRng) -> Arc<Announcements> {
        let inner = Inner {
            rng,
            ..Inner::default()
        };
        Arc::new(Announcements {
            fabric,
            inner: Mutex::new(inner),
        })
    }

    /// Creates the discovery handle for a lane's process. It replaces the handle of any earlier process at
    /// that location.
    pub fn join(self: &Arc<Self>, location: PeerId) -> SimDiscovery {
        let (sender, found) = mpsc::channel(UNREAD_MAX);
        self.inner.lock().listeners.insert(location.clone(), sender);

        let announced = self.inner.lock().announced.clone();
        for (from, announcement) in &announced {
            self.deliver(from, announcement, &location);
        }
        SimDiscovery {
            board: self.clone(),
            location,
            found: tokio::sync::Mutex::new(found),
        }
    }

    /// Withdraws the announcement of a process that has exited.
    pub fn leave(&self, location: &PeerId) {
        let mut inner = self.inner.lock();
        inner.announced.remove(location);
        inner.listeners.remove(location);
    }

    /// Repeats all announcements, as happens when a network recovers.
    pub fn repeat_all(&self) {
        let announced = self.inner.lock().announced.clone();
        for (from, announcement) in &announced {
            self.broadcast(from, announcement);
        }
    }

    fn broadcast(&self, from: &PeerId, announcement: &Announcement) {
        let listeners = Vec::from_iter(self.inner.lock().listeners.keys().cloned());
        for listener in &listeners {
            self.deliver(from, announcement, listener);
        }
    }

    fn deliver(&self, from: &PeerId, announcement: &Announcement, listener: &PeerId) {
        if from == listener || !self.fabric.is_link_up(from, listener) {
            return;
        }
        let mut inner = self.inner.lock();
        let delay = inner.rng.millis(DELAY_MS);
        let Some(sender) = inner.listeners.get(listener).cloned() else {
            return;
        };
        let found = DiscoveredLane {
            store: announcement.store.clone(),
            peer: announcement.peer.clone(),
            lane_name: announcement.lane_name.clone(),
            addresses: announcement.addresses.clone(),
        };
        spawn_in_world(async move {
            tokio::time::sleep(delay).await;
            // A lane that is not listening misses the announcement.
            drop(sender.try_send(found));
        });
    }
}

/// One process's handle to the shared [`Announcements`].
pub struct SimDiscovery {
    board: Arc<Announcements>,
    location: PeerId,
    found: tokio::sync::Mutex<mpsc::Receiver<DiscoveredLane>>,
}

#[async_trait]
impl Discovery for SimDiscovery {
    fn announce(&self, announcement: Announcement) {
        self.board
            .inner
            .lock()
            .announced
            .insert(self.location.clone(), announcement.clone());
        self.board.broadcast(&self.location, &announcement);
    }

    async fn next_lane(&self) -> Option<DiscoveredLane> {
        self.found.lock().await.recv().await
    }

    fn unavailable_reason(&self) -> Option<String> {
        None
    }
}
