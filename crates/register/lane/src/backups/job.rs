//! Makes one backup. It blocks, so a running lane gives it a worker.
//!
//! The state is read in one transaction, and the journals afterward, so the backup also has the sales that the
//! store has not committed.

use std::collections::BTreeMap;
use std::sync::Arc;

use api::BackupDestination;
use backup::{
    BackupChunker, BackupError, BackupHeader, BackupRow, BackupWriter, RecoveryKey, Vault,
    WrittenBackup,
};
use catalog::Reference;
use futures::future::BoxFuture;
use itertools::Itertools;
use ledger::{
    Entry, Head, LaneId, LaneSigner, Rows, Seq, StoreEnrollment, StoreView, Table, Tables,
};
use providers::SharedDisk;
use replica::{Identity, SECRET_FILES, StoreTime};
use storage::{CustomerDb, Segment, SegmentId, StorageError};

use super::BackupMedia;
use crate::shared::Core;

/// The number of records that are read at once. It is small, because the register shares the connections.
pub(super) const PAGE_RECORDS: usize = 128;
pub(super) const PAGE_BYTES: usize = 256 * 1024;
/// After this many segments in a row could not be fetched, the others are left for the next attempt.
const FETCH_FAILURES_MAX: u32 = 16;

/// The data of a running or a stopped lane.
pub(super) trait Source {
    fn capture_state(&self) -> Result<CapturedState, BackupError>;
    fn heads(&self) -> Result<BTreeMap<LaneId, Head>, StorageError>;
    fn entries(&self, lane: LaneId, from: Seq) -> Result<Vec<Entry>, StorageError>;
    fn segment(&self, id: &SegmentId) -> Result<Option<Segment>, StorageError>;
    /// Fetches a segment that the lane lacks.
    fn fetch(&self, id: SegmentId) -> BoxFuture<'static, Option<Segment>>;
}

impl Source for Core {
    fn capture_state(&self) -> Result<CapturedState, BackupError> {
        self.state
            .read_with_index(CapturedState::read)
            .map_err(BackupError::failed)?
    }

    fn heads(&self) -> Result<BTreeMap<LaneId, Head>, StorageError> {
        Ok(self.journal.heads())
    }

    fn entries(&self, lane: LaneId, from: Seq) -> Result<Vec<Entry>, StorageError> {
        self.journal.read(lane, from, PAGE_RECORDS, PAGE_BYTES)
    }

    fn segment(&self, id: &SegmentId) -> Result<Option<Segment>, StorageError> {
        self.journal.segment(id)
    }

    fn fetch(&self, id: SegmentId) -> BoxFuture<'static, Option<Segment>> {
        // A worker must not wait on a socket.
        let core = self.clone();
        let task = providers::spawn(async move { core.replica.obtain_segment(id).await.ok() });
        Box::pin(async move { task.await.ok()? })
    }
}

pub(super) struct CapturedState {
    applied_index: u64,
    rows: BackupChunker,
    settings: Arc<catalog::Settings>,
    segments: Vec<SegmentId>,
    photos: std::collections::BTreeSet<catalog::PhotoDigest>,
    departed: Vec<LaneId>,
}

impl CapturedState {
    pub fn read(applied_index: u64, tables: &dyn Tables) -> Result<CapturedState, BackupError> {
        let store = StoreView::new(tables);
        let lanes = store.lanes().map_err(BackupError::failed)?;
        if lanes.is_empty() {
            return Err(BackupError::failed(
                "this lane does not have the store's data yet",
            ));
        }

        let mut rows = BackupChunker::default();
        for &table in Table::ALL.iter().sorted() {
            for row in Rows::new(tables, table) {
                let (key, value) = row.map_err(BackupError::failed)?;
                rows.push(&key, &BackupRow(table as u8, &key, &value))?;
            }
        }

        let mut segments = Vec::new();
        for lane in &lanes {
            let sealed = store
                .segments_from(lane.lane, 1, usize::MAX)
                .map_err(BackupError::failed)?;
            segments.extend(sealed.iter().map(SegmentId::from));
        }

        let departed = lanes
            .iter()
            .filter(|lane| !lane.is_member())
            .map(|lane| lane.lane)
            .collect();
        Ok(CapturedState {
            applied_index,
            rows,
            settings: store.settings(),
            photos: store.photo_digests().map_err(BackupError::failed)?,
            segments,
            departed,
        })
    }
}

pub(super) struct Job<'a, S> {
    pub source: &'a S,
    pub identity: &'a Identity,
    pub disk: &'a SharedDisk,
    pub signer: &'a dyn LaneSigner,
    pub customers: &'a CustomerDb,
    pub hq: Option<StoreEnrollment>,
    pub now_ms: u64,
    /// Whether to read every segment that the destination already holds.
    pub is_thorough: bool,
    /// Receives a percentage. An error stops the backup.
    pub progress: &'a (dyn Fn(u8) -> Result<(), BackupError> + Sync),
}

impl<S: Source> Job<'_, S> {
    pub async fn run(
        &self,
        media: &dyn BackupMedia,
        destination: &BackupDestination,
        key: &RecoveryKey,
    ) -> Result<WrittenBackup, BackupError> {
        let vault = Vault::new(media.open(destination, key, self.hq.as_ref())?, key);
        let state = self.source.capture_state()?;
        let prunable = [&state.departed[..], &[self.identity.lane]].concat();
        let written = self.write(&vault, state).await;
        // After other failures, the next attempt reuses the chunks that were written.
        if matches!(written, Ok(_) | Err(BackupError::Full))
            && let Err(error) = vault.prune(&prunable)
        {
            tracing::warn!(%error, "failed to remove old backups");
        }
        written
    }

    async fn write(
        &self,
        vault: &Vault,
        state: CapturedState,
    ) -> Result<WrittenBackup, BackupError> {
        let Identity {
            store,
            lane,
            store_name,
            lane_name,
            ..
        } = self.identity.clone();
        let header = BackupHeader {
            store,
            store_name: Some(state.settings.store_name.clone())
                .filter(|name| !name.is_empty())
                .unwrap_or(store_name),
            lane,
            lane_name,
            created_ms: self.now_ms,
            created_at: StoreTime::default().local_time(self.now_ms, &state.settings.time_zone),
            applied_index: state.applied_index,
            heads: self.source.heads().map_err(BackupError::failed)?,
            hq: self.hq.clone(),
        };

        let mut entries = BackupChunker::default();
        for (lane, head) in &header.heads {
            let sealed = state.segments.iter().rfind(|id| id.lane == *lane);
            self.read_journal(
                *lane,
                sealed.map_or(1, |id| id.end.next_seq),
                *head,
                &mut entries,
            )?;
        }

        let mut files = BTreeMap::new();
        for file in SECRET_FILES {
            match storage::read_checked(self.disk.as_ref(), file) {
                Ok(bytes) => files.extend(bytes.map(|bytes| (file.to_owned(), bytes.into()))),
                // A secret can be replaced, so it must not keep the sales from being backed up.
                Err(error) => tracing::warn!(%error, "leaving a file out of the backup"),
            }
        }

        let sections = [state.rows, entries, self.read_customers()?];
        let mut writer = BackupWriter::begin(vault, header, files, sections)?;
        if self.is_thorough {
            writer.check_all_segments();
        }

        // Like a segment, a photo is stored once for all generations. One that this lane lacks is left for the next.
        for digest in &state.photos {
            (self.progress)(0)?;
            if !writer.reuse_segment(&digest.0)
                && let Ok(Some(file)) = storage::read_photo(&**self.disk, *digest)
            {
                writer.write_segment(&digest.0, Some(file.bytes()))?;
            }
        }

        let total = state.segments.len() + writer.chunks_left();
        let mut failures = 0;
        for done in 0..total {
            (self.progress)((done * 100 / total) as u8)?;
            let Some(id) = state.segments.get(done) else {
                writer.write_chunk()?;
                continue;
            };

            let address = backup::segment_address(id.first_seq, id.end);
            if !writer.reuse_segment(&address) {
                // An unreadable segment is fetched like a missing one.
                let mut segment = self.source.segment(id).ok().flatten();
                if segment.is_none() && failures < FETCH_FAILURES_MAX {
                    segment = self.source.fetch(*id).await;
                    failures = if segment.is_some() { 0 } else { failures + 1 };
                }
                writer.write_segment(&address, segment.as_ref().map(Segment::bytes))?;
            }
        }

        writer.commit()
    }

    fn read_journal(
        &self,
        lane: LaneId,
        mut from: Seq,
        head: Head,
        out: &mut BackupChunker,
    ) -> Result<(), BackupError> {
        while from < head.next_seq {
            (self.progress)(0)?;
            let mut page = self
                .source
                .entries(lane, from)
                .map_err(BackupError::failed)?;

            page.retain(|entry| entry.seq < head.next_seq);
            let end = from + page.len() as u64;
            if page.is_empty() || !page.iter().map(|entry| entry.seq).eq(from..end) {
                return Err(BackupError::Failed(format!(
                    "the journal of lane {lane} has a gap after entry {from}"
                )));
            }

            ledger::sign_entries(
                self.identity.store,
                self.identity.lane,
                self.signer,
                &mut page,
            );
            page.iter()
                .try_for_each(|entry| out.push(&entry.bytes, entry))?;

            debug_assert!(end <= head.next_seq, "a backup ends at its heads");
            from = end;
        }
        Ok(())
    }

    /// A customer who changes in the meantime is read twice, which is harmless because records merge.
    fn read_customers(&self) -> Result<BackupChunker, BackupError> {
        let mut out = BackupChunker::default();
        let mut position = 0;
        loop {
            let page = self
                .customers
                .changed_after(position, PAGE_RECORDS)
                .map_err(BackupError::failed)?;
            let Some((last, _)) = page.last() else {
                return Ok(out);
            };
            position = *last;
            page.iter()
                .try_for_each(|(_, record)| out.push(record.id.0.as_bytes(), record))?;
        }
    }
}
