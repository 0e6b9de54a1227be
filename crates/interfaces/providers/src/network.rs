//! The network between lanes: framed, ordered, authenticated streams. Each class of traffic has its own
//! stream, so bulk transfers never delay a heartbeat.

use std::collections::BTreeSet;
use std::fmt;
use std::sync::Arc;

use async_trait::async_trait;
use bytes::Bytes;
use strum::VariantArray;

/// The maximum frame size in bytes. A larger frame closes its stream.
pub const FRAME_BYTES_MAX: usize = 4 * 1024 * 1024;
const JOIN_FRAME_BYTES_MAX: usize = 128 * 1024;

/// A lane's identity in text form, derived from its public key. The network authenticates it before returning
/// a stream.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, derive_more::Display)]
pub struct PeerId(pub String);

impl fmt::Debug for PeerId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

/// The kind of traffic that a stream carries. Two lanes use a separate stream for each class.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, VariantArray)]
pub enum StreamClass {
    /// Heartbeats, votes, and small requests and responses.
    Control,
    /// Raft log entries.
    Append,
    /// Journal entries that are replicated to peers or offered to the leader.
    Replication,
    /// Snapshots of the store.
    Snapshot,
    /// Join requests and certificates. This is the only class open to non-members.
    Join,
}

impl StreamClass {
    pub const ALL: [Self; Self::VARIANTS.len()] = *Self::VARIANTS.first_chunk().unwrap();

    /// Returns the size of the largest frame that is received. A non-member must not occupy much memory.
    pub fn frame_bytes_max(self) -> usize {
        if self == StreamClass::Join {
            JOIN_FRAME_BYTES_MAX
        } else {
            FRAME_BYTES_MAX
        }
    }
}

#[derive(Clone, Debug, thiserror::Error, PartialEq, Eq)]
pub enum NetworkError {
    #[error("{peer} cannot be reached: {reason}")]
    Unreachable { peer: PeerId, reason: String },
    #[error("{0} is not a member of this store")]
    NotAMember(PeerId),
    #[error("the stream ended: {0}")]
    Closed(String),
    #[error("a frame of {bytes} bytes is too large")]
    FrameTooLarge { bytes: usize },
}

/// The sending half of a stream. Frames arrive complete and in order unless the stream closes.
#[async_trait]
pub trait FrameSink: Send {
    async fn send(&mut self, frame: Bytes) -> Result<(), NetworkError>;
}

#[async_trait]
pub trait FrameSource: Send {
    /// Receives the next frame. Returns `None` if the peer closed the stream cleanly.
    async fn recv(&mut self) -> Result<Option<Bytes>, NetworkError>;
}

pub struct FrameStream {
    pub sink: Box<dyn FrameSink>,
    pub source: Box<dyn FrameSource>,
}

/// A stream that another peer opened to us.
pub struct Incoming {
    pub peer: PeerId,
    pub class: StreamClass,
    pub stream: FrameStream,
}

#[async_trait]
pub trait Network: Send + Sync + 'static {
    fn local_peer(&self) -> PeerId;
    /// Returns the addresses that peers can dial, as multiaddr text without the peer id.
    fn local_addresses(&self) -> Vec<String>;
    /// Replaces the set of peers that may talk to this lane. Streams to all other peers are closed.
    /// `StreamClass::Join` streams stay open as long as joining is enabled.
    fn set_members(&self, members: BTreeSet<PeerId>);
    /// Sets whether non-members may open `StreamClass::Join` streams. A running lane allows it.
    fn set_joining_allowed(&self, open: bool);
    /// Remembers an address to try for `peer`.
    fn add_address(&self, peer: &PeerId, address: &str);
    /// Opens a stream to `peer`, returning within 5 seconds. Fails immediately if the peer is not a member,
    /// unless `class` is `StreamClass::Join`.
    async fn open(&self, peer: &PeerId, class: StreamClass) -> Result<FrameStream, NetworkError>;
    /// Waits for the next incoming stream. Returns `None` once the network has shut down.
    async fn accept(&self) -> Option<Incoming>;
    fn connected_peers(&self) -> BTreeSet<PeerId>;
}

pub type SharedNetwork = Arc<dyn Network>;
