//! The lane's data directory, which holds SQLite databases and a few small files.

use std::path::PathBuf;
use std::sync::Arc;

use futures::channel::oneshot;
use futures::future::BoxFuture;

/// The location of a SQLite database: its path and the VFS to open it with (`None` for the system default).
#[derive(Clone, Debug)]
pub struct SqliteLocation {
    pub path: PathBuf,
    pub vfs: Option<String>,
}

#[derive(Debug, thiserror::Error)]
#[error("{action} {file}: {source}")]
pub struct DiskError {
    pub action: &'static str,
    pub file: String,
    pub source: std::io::Error,
}

/// A lane's data directory. File names are relative and contain no path separators.
pub trait Disk: Send + Sync + 'static {
    /// Returns the location of the database `file`.
    fn sqlite(&self, file: &str) -> SqliteLocation;
    /// Reads a small file in full. Returns `None` if it does not exist.
    fn read(&self, file: &str) -> Result<Option<Vec<u8>>, DiskError>;
    /// Atomically replaces a small file and makes it durable before returning. Only the file's owner can read
    /// it.
    fn write(&self, file: &str, bytes: &[u8]) -> Result<(), DiskError>;
    /// Renames a damaged `file` so that it is no longer used, and returns the new name. Never overwrites
    /// another file.
    fn quarantine(&self, file: &str) -> Result<String, DiskError>;
    /// Removes a file. It is not an error if the file does not exist.
    fn remove(&self, file: &str) -> Result<(), DiskError>;
    /// Preallocates `file` to a size of `bytes` if that speeds up later syncs. Existing contents are
    /// preserved. This is a best-effort optimization.
    fn preallocate(&self, _file: &str, _bytes: u64) {}
    /// Spawns a worker that may block on the disk. It gets its own thread in production and is an ordinary
    /// task in the simulator. Workers may wait on channels, [`Disk::flushed`] and the clock, but never on a
    /// socket.
    fn spawn_worker(&self, name: &str, worker: BoxFuture<'static, ()>) -> WorkerHandle;
    /// Completes once the device has finished the last durable write. A worker awaits this after a commit and
    /// before responding. In production the commit has already waited for the device, so this completes
    /// immediately. The simulator's slow disks wait here so that virtual time can advance.
    fn flushed(&self) -> BoxFuture<'static, ()> {
        Box::pin(std::future::ready(()))
    }
}

/// A handle for waiting until a worker has exited. Dropping it does not affect the worker.
pub struct WorkerHandle(oneshot::Receiver<()>);

impl WorkerHandle {
    /// Returns a handle, and a sender that must be dropped when the worker exits.
    pub fn new() -> (oneshot::Sender<()>, WorkerHandle) {
        let (gone, end) = oneshot::channel();
        (gone, WorkerHandle(end))
    }

    /// Waits until the worker has exited and released the data directory.
    pub async fn wait(self) {
        // The sender is dropped, never used.
        let _ = self.0.await;
    }
}

pub type SharedDisk = Arc<dyn Disk>;
