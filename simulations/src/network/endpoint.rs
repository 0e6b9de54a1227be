//! A process's endpoint on the simulated network.

use std::collections::BTreeSet;
use std::sync::Arc;

use async_trait::async_trait;
use parking_lot::Mutex;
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
    /// Returns whether the process is alive. Traffic from a dead process must not reach anyone.
    pub fn is_plugged_in(&self) -> bool {
        self.state.lock().incoming.is_some()
    }

    pub(super) fn unplug(&self) {
        self.state.lock().incoming = None;
    }

    pub(super) fn admits_peer(&self, peer: &PeerId) -> bool {
        self.state.lock().members.contains(peer)
    }

    pub(super) fn admits_stream(&self, peer: &PeerId, class: StreamClass) -> bool {
        let state = self.state.lock();
        state.members.contains(peer) || (class == StreamClass::Join && state.joining)
    }

    pub(super) fn knows_address_of(&self, peer: &PeerId) -> bool {
        self.state.lock().known_addresses.contains(peer)
    }

    pub(super) fn offer_stream(&self, stream: Incoming) -> bool {
        let incoming = self.state.lock().incoming.clone();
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

impl Fabric {
    /// Connects a process to the network. Any earlier process at the same location must be unplugged first.
    /// To simulate a clone, connect the same peer id at a second location.
    pub fn plug_in(self: &Arc<Self>, location: PeerId, peer: PeerId) -> SimNet {
        let (incoming, accepted) = mpsc::channel(BACKLOG_MAX);
        let end = Arc::new(SimEndpoint {
            location: location.clone(),
            peer,
            state: Mutex::default(),
        });
        end.state.lock().incoming = Some(incoming);

        let before = self.lock().ends.insert(location, end.clone());
        assert!(before.is_none(), "two processes at the same location");
        self.notify_changed();

        SimNet {
            fabric: self.clone(),
            end,
            incoming: accepted.into(),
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
        self.end.state.lock().members = members;
        self.fabric.close_unauthorized_streams(&self.end);
        self.fabric.notify_changed();
    }

    fn set_joining_allowed(&self, open: bool) {
        let before = std::mem::replace(&mut self.end.state.lock().joining, open);
        if before != open {
            self.fabric.close_unauthorized_streams(&self.end);
            self.fabric.notify_changed();
        }
    }

    fn add_address(&self, peer: &PeerId, address: &str) {
        if address == address_of(peer) {
            self.end.state.lock().known_addresses.insert(peer.clone());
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
        let mut members = self.end.state.lock().members.clone();
        members.retain(|peer| self.fabric.is_connected(&self.end, peer));
        members
    }
}
