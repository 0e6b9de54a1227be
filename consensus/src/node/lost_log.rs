//! Opens a log that may have been lost.
//!
//! A node that lost its log could vote twice in a term, or elect a leader that lacks an entry which it once
//! acknowledged. The node id is therefore stored in the log and lost with it. The lane keeps its state, and continues
//! as a new node that has promised nothing. That node waits until a leader adds it, or until it starts an epoch.

use providers::{DiskError, SharedDisk};
use storage::{Snapshots, StateDb, StorageError, WriteRetry};

use crate::log_store::LogStore;

const LOG_FILE: &str = "raft.db";

/// Opens the log, and makes sure that it fits the state and the snapshot, any of which may have been lost.
pub fn open_log(
    disk: &SharedDisk,
    free_space: &WriteRetry,
    state: &StateDb,
    snapshots: &Snapshots,
) -> Result<LogStore, StorageError> {
    let (log, quarantined) = LogStore::open(disk.clone(), free_space.clone())?;
    if quarantined.is_some() {
        storage::note_repair(&**disk, LOG_FILE, "was damaged, and was rebuilt");
    }

    let applied = state.writer.applied_index()?;
    let covered = || snapshots.current().map(|file| file.seal().applied_index);
    if covered() > Some(applied) {
        snapshots.quarantine_if_damaged()?;
    }

    let mut purged = log.purged_index();
    if covered().max(Some(applied)) < purged {
        let reason = "the state and the snapshot that it continues were both lost";
        return Err(storage::request_quarantine(&**disk, LOG_FILE, reason));
    }

    // After a failed fsync, the log may be missing entries that were already applied. openraft then purges
    // the log up to the applied index. The state database becomes the only record of those entries, so it
    // must be made durable first.
    if applied > log.last_index() {
        state.writer.make_durable()?;
        purged = Some(applied);
    }

    if covered() < purged {
        snapshots.build(&state.reader)?;
    }

    Ok(log)
}

/// Deletes a stopped node's id, vote and log. If this is interrupted, it must be repeated before the next start.
pub fn forget_node(disk: &SharedDisk) -> Result<(), DiskError> {
    for suffix in [
        ".status.copy",
        ".status",
        "-broken",
        "-journal",
        "-wal",
        "-shm",
        "",
    ] {
        disk.remove(&format!("{LOG_FILE}{suffix}"))?;
    }
    Ok(())
}
