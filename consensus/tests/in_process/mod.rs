//! Runs a Raft group in one process, with real databases and a network that can be partitioned.

use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::{Duration, Instant};

use async_trait::async_trait;
use bytes::Bytes;
use consensus::{
    Applier, Consensus, ConsensusConfig, Member, NodeId, RaftStatus, Transport, TransportError,
};
use futures::FutureExt;
use futures::future::BoxFuture;
use ledger::{LaneId, Table, TableError, Tables};
use parking_lot::{Mutex, MutexGuard};
use providers::{Clock, SharedDisk, StreamClass};
use storage::{FileDisk, StateDb, StateReader};
use tokio::runtime::Handle;

/// The real clock. Workers run on their own threads, but use the test runtime's timer to sleep.
pub struct MachineClock {
    started: Instant,
    runtime: Handle,
}

impl Clock for MachineClock {
    fn wall_ms(&self) -> u64 {
        self.monotonic_time().as_millis() as u64
    }

    fn monotonic_time(&self) -> Duration {
        self.started.elapsed()
    }

    fn sleep(&self, duration: Duration) -> BoxFuture<'static, ()> {
        let _entered = self.runtime.enter();
        tokio::time::sleep(duration).boxed()
    }
}

/// The running nodes by peer id, and the set of nodes that are partitioned.
#[derive(Clone, Default)]
pub struct Links(Arc<Mutex<State>>);

#[derive(Default)]
pub struct State {
    nodes: BTreeMap<String, Consensus>,
    isolated: BTreeSet<String>,
    pub drops_snapshots: bool,
    pub request_bytes_max: Option<usize>,
    largest_request: usize,
    pub snapshot_bytes: usize,
    forged_response: Option<Bytes>,
}

impl Links {
    pub fn state(&self) -> MutexGuard<'_, State> {
        self.0.lock()
    }

    /// Isolates each of `nodes` from all other nodes, replacing any previous partition.
    pub fn isolate(&self, nodes: &[NodeId]) {
        self.state().isolated = nodes.iter().map(|node| peer_name(*node)).collect();
    }

    /// Answers the next request with `response` instead of delivering it.
    pub fn forge_response(&self, response: &serde_json::Value) {
        let bytes = cbor4ii::serde::to_vec(vec![1], response).unwrap();
        self.state().forged_response = Some(bytes.into());
    }

    /// Returns the size of the largest request that was delivered since the last call.
    pub fn take_largest_request(&self) -> usize {
        std::mem::take(&mut self.state().largest_request)
    }

    fn find(&self, from: &str, to: &str) -> Option<Consensus> {
        let state = self.state();
        let is_cut = state.isolated.contains(from) || state.isolated.contains(to);
        if is_cut {
            None
        } else {
            state.nodes.get(to).cloned()
        }
    }
}

struct LinkTransport {
    links: Links,
    from: String,
}

#[async_trait]
impl Transport for LinkTransport {
    async fn call(
        &self,
        to: &Member,
        class: StreamClass,
        request: Bytes,
        limit: Duration,
    ) -> Result<Bytes, TransportError> {
        if let Some(response) = self.links.state().forged_response.take() {
            return Ok(response);
        }

        let unreachable = || TransportError::Unreachable(to.peer.clone());
        if class == StreamClass::Snapshot && self.links.state().drops_snapshots {
            return Err(unreachable());
        }
        let bytes_max = self.links.state().request_bytes_max;
        if bytes_max.is_some_and(|bytes_max| request.len() > bytes_max) {
            return Err(TransportError::Timeout);
        }
        let node = self.links.find(&self.from, &to.peer);
        let node = node.ok_or_else(unreachable)?;
        let request_bytes = request.len();
        {
            let largest = &mut self.links.state().largest_request;
            *largest = request_bytes.max(*largest);
        }
        let answer = tokio::time::timeout(limit, node.handle_request(request)).await;
        let answer = answer.map_err(|_| TransportError::Timeout)?;
        if class == StreamClass::Snapshot {
            self.links.state().snapshot_bytes += request_bytes + answer.len();
        }

        // Drop the response if the node was killed or partitioned in the meantime.
        self.links
            .find(&self.from, &to.peer)
            .ok_or_else(unreachable)?;
        Ok(answer)
    }
}

/// An applier that writes `key=value` to the item table, counts proposals and responds with the log index.
struct KeyValue {
    proposals: Arc<AtomicU64>,
}

impl Applier for KeyValue {
    fn apply(
        &mut self,
        tables: &mut dyn Tables,
        index: u64,
        payload: &[u8],
    ) -> Result<Vec<u8>, TableError> {
        self.proposals.fetch_add(1, Ordering::Relaxed);
        if let Some(at) = payload.iter().position(|byte| *byte == b'=') {
            tables.set(Table::Item, &payload[..at], Some(&payload[at + 1..]))?;
        }
        Ok(index.to_be_bytes().to_vec())
    }
}

pub fn peer_name(node: NodeId) -> String {
    format!("peer-{node}")
}

pub fn member(node: NodeId) -> Member {
    Member {
        lane: LaneId([node as u8; 16]),
        peer: peer_name(node),
        name: format!("Lane {node}"),
    }
}

/// A store's data directories and the configuration its nodes start with.
pub struct Store {
    pub links: Links,
    folder: tempfile::TempDir,
    configure: fn(&mut ConsensusConfig),
}

#[derive(derive_more::Deref)]
pub struct Node {
    pub id: NodeId,
    #[deref]
    pub consensus: Consensus,
    pub state: StateReader,
    /// How many proposals this node has applied since it was started.
    pub proposals: Arc<AtomicU64>,
    links: Links,
}

impl Store {
    pub fn new(configure: fn(&mut ConsensusConfig)) -> Store {
        Store {
            links: Links::default(),
            folder: tempfile::tempdir().unwrap(),
            configure,
        }
    }

    pub fn data_dir(&self, node: NodeId) -> PathBuf {
        self.folder.path().join(format!("lane-{node}"))
    }

    /// Starts a node. If another node was using its data directory, waits for the directory to be released
    /// first.
    pub async fn start(&self, id: NodeId) -> Node {
        self.start_as(id, id).await
    }

    /// Starts the lane `id`, whose node takes `unused_id` if its log is new.
    pub async fn start_as(&self, id: NodeId, unused_id: NodeId) -> Node {
        let disk = self.disk(id).await;
        let mut config = ConsensusConfig::new("a store".to_owned(), unused_id);
        (self.configure)(&mut config);
        let (state, _) = StateDb::open(disk.clone()).unwrap();
        let reader = state.reader();
        let proposals = Arc::new(AtomicU64::new(0));
        let transport = LinkTransport {
            links: self.links.clone(),
            from: peer_name(id),
        };
        let consensus = Consensus::start(
            config,
            disk,
            Arc::new(MachineClock {
                started: Instant::now(),
                runtime: Handle::current(),
            }),
            state,
            Box::new(KeyValue {
                proposals: proposals.clone(),
            }),
            Arc::new(transport),
        )
        .await
        .unwrap();

        let mut links = self.links.state();
        links.nodes.insert(peer_name(id), consensus.clone());
        Node {
            id,
            consensus,
            state: reader,
            proposals,
            links: self.links.clone(),
        }
    }

    pub async fn disk(&self, id: NodeId) -> SharedDisk {
        loop {
            match FileDisk::new(self.data_dir(id)) {
                Ok(disk) => return Arc::new(disk),
                Err(error) if error.source.kind() == std::io::ErrorKind::ResourceBusy => {
                    tokio::time::sleep(Duration::from_millis(5)).await;
                }
                Err(error) => panic!("{error}"),
            }
        }
    }
}

impl Node {
    pub fn status(&self) -> RaftStatus {
        self.watch_status().borrow().clone()
    }

    /// Stops the node cleanly.
    pub async fn stop(self) {
        self.shutdown().await;
        self.kill();
    }

    /// Stops the node abruptly, without transferring leadership or notifying other nodes.
    pub fn kill(self) {
        self.links.state().nodes.remove(&peer_name(self.id));
    }

    pub fn value(&self, key: &str) -> Option<String> {
        let value = self
            .state
            .read(|tables| tables.get(Table::Item, key.as_bytes()))
            .unwrap()
            .unwrap();
        value.map(|bytes| String::from_utf8(bytes).unwrap())
    }
}
