//! The network between lanes: the production `Network` and `Discovery`, built on libp2p and mDNS.
//!
//! Invariant: a frame is delivered only if libp2p has authenticated its sender and the sender is currently a
//! member of the store. The one exception is a `Join` stream while an invitation is open. Every resource that
//! a non-member can make this lane allocate (connections, streams, handshakes, bytes) has a named maximum.
//!
//! This crate does not interpret frames or decide who is a member (the lane calls `set_members`). It also
//! does not reconnect in the background: callers open a stream when they need one.
//!
//! - `key`: the lane's identity.
//! - `address`: address parsing and the address book.
//! - `frame`: the frame layout, and a libp2p stream split into a frame sink and source.
//! - `gate`: a libp2p behavior that controls which peers may open which stream classes.
//! - `driver`: the task that owns the swarm and handles dialing, liveness and shutdown.
//! - `mesh`: the handle that implements `providers::Network`.
//! - `mdns`, `fixed`: `providers::Discovery` by multicast and from a static list.
//! - `host_name`: answers multicast queries for the store's name.
//! - `printers`: finds network printers by multicast.
//!
//! `gate` opens streams itself because the `libp2p-stream` crate has three problems:
//!
//! - It drops an incoming stream when two streams of the same class arrive at once.
//! - It opens streams on a random connection, which may already be dead.
//! - It keeps a sender for every connection that ever existed.

mod address;
mod behaviour;
mod driver;
mod error;
mod fixed;
mod frame;
mod gate;
mod host_name;
mod key;
mod listen;
mod mdns;
mod mesh;
mod printers;

pub use error::MeshError;
pub use fixed::StaticDiscovery;
pub use host_name::{answer_host_name, lan_address};
pub use key::LaneKey;
pub use listen::{ListenOn, MeshConfig, Transports};
pub use mdns::MdnsDiscovery;
pub use mesh::Mesh;
pub use printers::discover_printers;
