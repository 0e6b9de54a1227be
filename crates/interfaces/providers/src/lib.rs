//! Traits for everything a lane needs from its environment: time, randomness, network, disk and discovery.
//!
//! Node and consensus code is written only against these traits. The same code therefore runs on tokio,
//! libp2p, SQLite files and mDNS in production, and on virtual time, a simulated network and a simulated disk
//! in the simulator.
//!
//! Lane code must start all of its tasks with [`spawn`].
//!
//! This crate performs no I/O. The production implementations are wired up in `node`.

mod clock;
mod discovery;
mod disk;
mod network;
mod random;
mod task;

pub use clock::{Clock, SharedClock, next_tick, timeout};
pub use discovery::{Announcement, DiscoveredLane, Discovery};
pub use disk::{Disk, DiskError, SharedDisk, SqliteLocation, WorkerHandle, run_on_worker};
pub use network::{
    FRAME_BYTES_MAX, FrameSink, FrameSource, FrameStream, Incoming, Network, NetworkError, PeerId,
    SharedNetwork, StreamClass,
};
pub use random::{Random, SharedRandom};
pub use task::{
    Abort, AbortHandle, JoinHandle, Spawner, SpawnerGuard, TaskError, install_spawner,
    seeded_random, spawn,
};

/// The environment of a lane, passed in once at startup.
#[derive(Clone)]
pub struct Providers {
    pub clock: SharedClock,
    pub random: SharedRandom,
    pub network: SharedNetwork,
    pub disk: SharedDisk,
}

/// Awaits the future, or never completes if there is none.
pub async fn await_optional<T>(pending: &mut Option<futures::future::BoxFuture<'static, T>>) -> T {
    match pending {
        Some(answer) => answer.await,
        None => std::future::pending().await,
    }
}
