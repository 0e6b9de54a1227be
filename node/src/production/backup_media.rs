//! The drives, folders and head office that a lane backs up to.

use std::path::{Path, PathBuf};
use std::sync::Arc;

use api::BackupDestination;
use backup::{BackupError, BlobStore, FolderBlobs, RecoveryKey};
use hq_http::HqBlobs;
use lane::BackupMedia;
use ledger::{StoreEnrollment, StoreId};
use mesh::LaneKey;
use platform::machine::{is_under_drive_root, mounted_drives};
use tokio::runtime::Handle;

pub struct SystemBackupMedia {
    /// The lane's data directory.
    pub dir: PathBuf,
    pub store: StoreId,
    pub lane_key: LaneKey,
    pub runtime: Handle,
}

impl BackupMedia for SystemBackupMedia {
    fn drives(&self) -> Vec<String> {
        mounted_drives()
            .iter()
            .map(|drive| drive.display().to_string())
            .collect()
    }

    fn prepare(&self, folder: &str) -> Result<(), BackupError> {
        let path = Path::new(folder);
        let existing = path
            .ancestors()
            .find_map(|path| path.canonicalize().ok())
            .unwrap_or_default();
        let is_unplugged = is_under_drive_root(&existing)
            && !mounted_drives()
                .iter()
                .any(|drive| existing.starts_with(drive));
        if !path.is_absolute() || is_unplugged {
            return Err(BackupError::Absent(folder.to_owned()));
        }
        if self
            .dir
            .canonicalize()
            .is_ok_and(|dir| existing.starts_with(dir))
        {
            return Err(BackupError::failed(
                "a backup inside the lane's data directory would be lost with it",
            ));
        }
        FolderBlobs::prepare(path)
    }

    fn yield_to_sales(&self) {
        if let Err(error) = platform::process::lower_thread_priority() {
            tracing::debug!(%error, "cannot lower the backup's priority");
        }
    }

    fn open(
        &self,
        destination: &BackupDestination,
        key: &RecoveryKey,
        hq: Option<&StoreEnrollment>,
    ) -> Result<Arc<dyn BlobStore>, BackupError> {
        if let BackupDestination::Folder(path) = destination {
            return Ok(Arc::new(FolderBlobs::create(Path::new(path), key)?));
        }
        let hq = hq.ok_or_else(|| BackupError::failed("the store has no head office"))?;
        let address = hq.address.parse().map_err(BackupError::failed)?;
        Ok(Arc::new(HqBlobs::for_lane(
            &address,
            key,
            self.store,
            &self.lane_key.to_bytes(),
            self.runtime.clone(),
        )?))
    }
}
