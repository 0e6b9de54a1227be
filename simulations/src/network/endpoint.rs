//! A process's endpoint on the simulated network.

use std::collections::BTreeSet;
use std::sync::Arc;

use async_trait::async_trait;
use parking_lot::{Mutex, MutexGuard};
use providers::{FrameStream, Incoming, Network, NetworkError, PeerId, StreamClass};
use tokio::sync::mpsc;

use super::Fabric;

/// The maximum number of streams waiting to be accepted. Further streams are refused.
const BACKLOG_MAX: usize = 64;

/// A process's network endpoint and its configuration.
pub struct SimEndpoint {
    /// The endpoint's location on the network. A cloned disk puts the same peer at two locations.
    pub location: PeerId,
    pub peer: PeerId,
    state: Mutex<State>,
}

#[derive(Default)]
struct State {
    members: BTreeSet<PeerId>,
    joining: bool,
    known_addresses: BTreeSet<PeerId>,
    /// `None` once the process is unplugged.
    incoming: Option<mpsc::Sender<Incoming>>,
}

impl SimEndpoint {
    pub(super) fn new(
        location: PeerId,
        peer: PeerId,
    ) -> (Arc<SimEndpoint>, mpsc::Receiver<Incoming>) {
        let (incoming, accepted) = mpsc::channel(BACKLOG_MAX);
        let state = State {
            incoming: Some(incoming),
            ..State::default()
        };
        let end = SimEndpoint {
            location,
            peer,
            state: Mutex::new(state),
        };
        (Arc::new(end), accepted)
    }

    fn lock(&self) -> MutexGuard<'_, State> {
        self.state.lock()
    }

    /// Returns whether the process is alive. Traffic from a dead process must not reach anyone.
    pub fn is_plugged_in(&self) -> bool {
        self.lock().incoming.is_some()
    }

    pub(super) fn unplug(&self) {
        self.lock().incoming = None;
    }

    pub(super) fn admits_peer(&self, peer: &PeerId) -> bool {
        self.lock().members.contains(peer)
    }

    pub(super) fn admits_stream(&self, peer: &PeerId, class: StreamClass) -> bool {
        let state = self.lock();
        state.members.contains(peer) || (class == StreamClass::Join && state.joining)
    }

    pub(super) fn knows_address_of(&self, peer: &PeerId) -> bool {
        self.lock().known_addresses.contains(peer)
    }

    pub(super) fn offer_stream(&self, stream: Incoming) -> bool {
        let incoming = self.lock().incoming.clone();
        incoming.is_some_and(|incoming| incoming.try_send(stream).is_ok())
    }
}

/// Returns the address at which a lane is dialed.
fn address_of(peer: &PeerId) -> String {
    format!("/simulated/{peer}")
}

/// One process's handle to the simulated network.
pub struct SimNet {
    fabric: Arc<Fabric>,
    pub end: Arc<SimEndpoint>,
    incoming: tokio::sync::Mutex<mpsc::Receiver<Incoming>>,
}

impl SimNet {
    pub(super) fn new(
        fabric: Arc<Fabric>,
        end: Arc<SimEndpoint>,
        incoming: mpsc::Receiver<Incoming>,
    ) -> SimNet {
        SimNet {
            fabric,
            end,
            incoming: tokio::sync::Mutex::new(incoming),
        }
    }
}

#[async_trait]
impl Network for SimNet {
    fn local_peer(&self) -> PeerId {
        self.end.peer.clone()
    }

    fn local_addresses(&self) -> Vec<String> {
        vec![address_of(&self.end.peer)]
    }

    fn set_members(&self, members: BTreeSet<PeerId>) {
        self.end.lock().members = members;
        self.fabric.close_unauthorized_streams(&self.end);
        self.fabric.notify_changed();
    }

    fn set_joining_allowed(&self, open: bool) {
        let before = std::mem::replace(&mut self.end.lock().joining, open);
        if before != open {
            self.fabric.close_unauthorized_streams(&self.end);
            self.fabric.notify_changed();
        }
    }

    fn add_address(&self, peer: &PeerId, address: &str) {
        if address == address_of(peer) {
            self.end.lock().known_addresses.insert(peer.clone());
            self.fabric.notify_changed();
        }
    }

    async fn open(&self, peer: &PeerId, class: StreamClass) -> Result<FrameStream, NetworkError> {
        self.fabric.open(&self.end, peer, class).await
    }

    async fn accept(&self) -> Option<Incoming> {
        self.incoming.lock().await.recv().await
    }

    fn connected_peers(&self) -> BTreeSet<PeerId> {
        let mut members = self.end.lock().members.clone();
        members.retain(|peer| self.fabric.is_connected(&self.end, peer));
        members
    }
}
