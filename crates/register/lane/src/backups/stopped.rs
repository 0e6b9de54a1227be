//! Backs up a lane that is not running. Its journal and state are only read, never repaired.

use std::collections::BTreeMap;
use std::path::Path;

use api::BackupStatus;
use backup::BackupError;
use futures::future::BoxFuture;
use ledger::{Entry, Head, LaneId, LaneSigner, Seq, StoreView};
use providers::SharedDisk;
use replica::Identity;
use storage::{CustomerDb, OfflineJournal, OfflineState, Segment, SegmentId, StorageError};

use super::BackupMedia;
use super::job::{CapturedState, Job, PAGE_BYTES, PAGE_RECORDS, Source};
use super::records::{BackupRecords, Trouble};

struct Files {
    state: OfflineState,
    journal: OfflineJournal,
}

impl Source for Files {
    fn capture_state(&self) -> Result<CapturedState, BackupError> {
        CapturedState::read(
            self.state.applied_index().map_err(BackupError::failed)?,
            self.state.tables(),
        )
    }

    fn heads(&self) -> Result<BTreeMap<LaneId, Head>, StorageError> {
        self.journal.heads()
    }

    fn entries(&self, lane: LaneId, from: Seq) -> Result<Vec<Entry>, StorageError> {
        self.journal.read(lane, from, PAGE_RECORDS, PAGE_BYTES)
    }

    fn segment(&self, id: &SegmentId) -> Result<Option<Segment>, StorageError> {
        self.journal.segment(id)
    }

    fn fetch(&self, _: SegmentId) -> BoxFuture<'static, Option<Segment>> {
        Box::pin(std::future::ready(None))
    }
}

/// Backs up the lane in `dir`, whose lock `disk` holds, to each of its destinations. `progress` receives a
/// percentage.
pub fn back_up_stopped_lane(
    dir: &Path,
    disk: &SharedDisk,
    signer: &dyn LaneSigner,
    media: &dyn BackupMedia,
    now_ms: u64,
    progress: fn(u8),
) -> Result<BackupStatus, BackupError> {
    let identity = Identity::read(disk).map_err(BackupError::failed)?;
    let files = Files {
        state: OfflineState::open(dir).map_err(BackupError::failed)?,
        journal: OfflineJournal::open(dir).map_err(BackupError::failed)?,
    };

    let store = StoreView::new(files.state.tables());
    let records = BackupRecords::load(disk);
    let occasion = records
        .occasion(&store, now_ms)
        .map_err(BackupError::failed)?;

    let job = Job {
        source: &files,
        identity: &identity,
        disk,
        signer,
        customers: &CustomerDb::open(disk).map_err(BackupError::failed)?.0,
        hq: identity.hq.clone(),
        now_ms,
        is_thorough: true,
        progress: &|percent| {
            progress(percent);
            Ok(())
        },
    };

    for destination in records.destinations() {
        let key = records.key().ok_or(Trouble::NoKey);
        let result = key.and_then(|key| {
            Ok(futures::executor::block_on(job.run(
                media,
                &destination,
                key,
            ))?)
        });
        BackupRecords::edit(disk, |records| {
            records.record(&destination, &occasion, result)
        })?;
    }

    BackupRecords::load(disk)
        .status(&store, &identity, now_ms)
        .map_err(BackupError::failed)
}
