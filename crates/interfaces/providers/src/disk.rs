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
    fn sqlite_location(&self, file: &str) -> SqliteLocation;
    /// Reads a small file in full. Returns `None` if it does not exist.
    fn read(&self, file: &str) -> Result<Option<Vec<u8>>, DiskError>;
    /// Atomically replaces a small file and makes it durable before returning. Only the file's owner can read
    /// it.
    fn write(&self, file: &str, bytes: &[u8]) -> Result<(), DiskError>;
    /// Renames a corrupt `file` so that it is no longer used, and returns the new name. Never overwrites
    /// another file.
    fn quarantine(&self, file: &str) -> Result<String, DiskError>;
    /// Removes a file. It is not an error if the file does not exist.
    fn remove(&self, file: &str) -> Result<(), DiskError>;
    /// Preallocates `file` to a size of `bytes` if that speeds up later syncs. Existing contents are
    /// preserved. This is a best-effort optimization.
    fn preallocate(&self, _file: &str, _bytes: u64) {}
    /// Calls `retry` while the disk's reserved space is available, or does nothing if there is none. Use this
    /// to repeat a small write that failed and that cannot wait, such as one without which the lane cannot start.
    fn retry_with_reserve(&self, _retry: &mut dyn FnMut()) {}
    /// Returns the free space in bytes, if that is known.
    fn free_bytes(&self) -> Option<u64> {
        None
    }
    /// Deletes the files that only serve to diagnose past faults. No record of the store is among them.
    fn make_room(&self) {}

    /// Spawns a worker that may block on the disk. It gets its own thread in production and is an ordinary
    /// task in the simulator. Workers may wait on channels, [`Disk::flushed`] and the clock, but never on a
    /// socket.
    #[track_caller]
    fn spawn_worker(&self, name: &str, worker: BoxFuture<'static, ()>) -> WorkerHandle;
    /// Completes once the device has finished the last durable write. Workers await this between committing
    /// and responding.
    ///
    /// In production, it completes immediately, because the commit has already waited for the device. The
    /// simulator adds disk latency here.
    fn flushed(&self) -> BoxFuture<'static, ()> {
        Box::pin(std::future::ready(()))
    }
}

/// A handle for waiting until a worker has exited. Dropping it does not affect the worker.
pub struct WorkerHandle(oneshot::Receiver<()>);

impl WorkerHandle {
    /// Returns a handle, and a sender that must be dropped when the worker exits.
    pub fn new() -> (oneshot::Sender<()>, WorkerHandle) {
        let (sender, receiver) = oneshot::channel();
        (sender, WorkerHandle(receiver))
    }

    /// Waits until the worker has exited and released the data directory.
    pub async fn wait(self) {
        // Nothing is ever sent. The receiver completes with an error when the worker drops the sender.
        let _ = self.0.await;
    }
}

pub type SharedDisk = Arc<dyn Disk>;

/// Runs `work` on a new worker. The receiver yields its result, or fails if the worker could not run.
pub fn run_on_worker<T: Send + 'static>(
    disk: &SharedDisk,
    name: &str,
    work: impl Future<Output = T> + Send + 'static,
) -> oneshot::Receiver<T> {
    let (reply, result) = oneshot::channel();
    disk.spawn_worker(name, Box::pin(async move { drop(reply.send(work.await)) }));
    result
}
