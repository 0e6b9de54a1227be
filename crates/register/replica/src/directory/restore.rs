//! Restores a store from a backup into an empty data directory.
//!
//! The restore loads the newest intact generation, downloads the newer entries that head office holds, and makes
//! a new lane the only member of a new epoch. That lane replays the entries when it starts, and sells meanwhile.
//!
//! Invariant: a marker file is written first and the identity file last. A directory with the marker and no
//! identity holds only copies, so the next attempt may erase it. No other directory is ever erased.

mod founding;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use api::{BackupDestination, RestoreSummary, RestoredJournal};
use async_trait::async_trait;
use backup::{BackupError, BackupManifest, Vault, segment_address};
use catalog::Reference as _;
use futures::future::BoxFuture;
use ledger::{
    Entry, Epoch, LaneId, LaneRecord, Seq, StoreEnrollment, StoreId, Table, TableError, Tables,
    WitnessRequest,
};
use providers::{DiskError, PeerId, Random, SharedClock, SharedDisk, timeout};
use storage::{CustomerDb, Journal, Segment, SegmentId, StateDb, StorageError};
use sync::{HqLink, HqLinkError};
use wire::{HqBatch, HqLaneKey, HqLaneKeys, HqStoreProfile};

use crate::base::error::LaneError;
use crate::base::identity::{Identity, LANE_FILE};
use crate::base::store_time::StoreTime;
use crate::services::download::{Downloader, Sink, Source};
use crate::services::head_office::{EnrollAttempt, EnrollError, HqConnector};
use crate::services::host::SECRET_FILES;

/// Marks an unfinished restore, and holds the new lane's id. Head office accepts an enrollment code again only
/// from the same lane.
const RESTORING_FILE: &str = "restoring";
const DATABASES: [&str; 4] = ["journal.db", "store.db", "customers.db", "raft.db"];
const HQ_TIMEOUT: Duration = Duration::from_secs(60);
const PAGE_SEGMENTS: usize = 256;

/// Makes the lane in a stopped directory back up to a destination.
type AddDestination = fn(&SharedDisk, BackupDestination) -> Result<(), BackupError>;

pub struct RestoreDeps {
    pub disk: SharedDisk,
    pub clock: SharedClock,
    pub random: Arc<dyn Random>,
    /// The peer id of the new lane's key.
    pub peer: PeerId,
    /// It may contain [`LaneRecord::NUMBER_PLACEHOLDER`].
    pub lane_name: String,
    pub vault: Vault,
    /// The vault's location, where the new lane keeps backing up.
    pub source: BackupDestination,
    pub hq: Arc<dyn HqConnector>,
    /// A new enrollment code. The recovery key is not enough, because a stolen lane holds it too.
    pub hq_code: Option<String>,
    /// Whether a store that has a head office may be restored without a code.
    pub without_hq: bool,
    /// Receives the percentage done.
    pub progress: Box<dyn Fn(u8) + Send + Sync>,
}

#[derive(Debug, thiserror::Error)]
pub enum RestoreError {
    #[error(
        "this directory already contains a lane's data. Nothing was changed: choose an empty directory"
    )]
    NotEmpty,
    #[error("every backup here is damaged: try another drive, or head office")]
    AllDamaged,
    #[error(
        "this store has a head office, which may hold newer sales. Ask it to run `lanemesh hq enroll \
         --store {0}`, and pass the code with --hq-code. To sell now and enroll later, add --without-hq"
    )]
    HqCodeNeeded(StoreId),
    #[error(transparent)]
    HeadOffice(#[from] EnrollError),
    #[error(transparent)]
    Backup(#[from] BackupError),
    #[error(transparent)]
    Disk(#[from] DiskError),
    #[error(transparent)]
    Storage(#[from] StorageError),
    #[error(transparent)]
    Table(#[from] TableError),
    #[error(transparent)]
    Lane(#[from] LaneError),
}

/// Restores a store and leaves the directory ready for [`crate::handle::Replica::open`]. After an error or a crash, it can be
/// called again. The future blocks while it reads the vault.
pub fn restore_store(
    deps: RestoreDeps,
    add_destination: AddDestination,
) -> BoxFuture<'static, Result<RestoreSummary, RestoreError>> {
    Box::pin(async move {
        check_restorable(&deps.disk)?;
        let listing = deps.vault.list()?;
        let mut damaged = listing.damaged.len() as u64;
        for manifest in &listing.generations {
            if manifest.header.hq.is_some() && deps.hq_code.is_none() && !deps.without_hq {
                return Err(RestoreError::HqCodeNeeded(manifest.header.store));
            }
            match check_generation(&deps.vault, manifest) {
                Err(error @ BackupError::Damaged(_)) => {
                    tracing::warn!(%error, "skipping backup {}", manifest.number);
                    damaged += 1;
                }
                Err(error) => return Err(error.into()),
                Ok(()) => {
                    let mut attempt = Attempt::begin(&deps, manifest)?;
                    let missing = attempt.load().await?;
                    return attempt
                        .finish(&listing.generations, damaged, missing, add_destination)
                        .await;
                }
            }
        }
        Err(if damaged > 0 {
            RestoreError::AllDamaged
        } else {
            BackupError::NoBackup.into()
        })
    })
}

/// Reads everything but a generation's segments, so that nothing is written for a damaged one.
fn check_generation(vault: &Vault, manifest: &BackupManifest) -> Result<(), BackupError> {
    vault.entries(manifest)?;
    vault.customers(manifest)?;
    vault.read_rows(manifest, |_, _, _| Ok(()))
}

/// Fails if the directory holds a lane, or data that an unfinished restore did not put there.
pub fn check_restorable(disk: &SharedDisk) -> Result<(), RestoreError> {
    let is_unfinished = disk.read(RESTORING_FILE)?.is_some();
    let mut files = vec![LANE_FILE];
    if !is_unfinished {
        files.push("journal.db.status");
        files.extend(DATABASES);
    }

    for file in files {
        if disk.read(file)?.is_some() {
            return Err(RestoreError::NotEmpty);
        }
    }
    Ok(())
}

/// Erases an unfinished restore, so that the directory can create or join a store instead.
pub fn discard_unfinished_restore(disk: &SharedDisk) -> Result<(), DiskError> {
    if disk.read(RESTORING_FILE)?.is_none() {
        return Ok(());
    }
    if disk.read(LANE_FILE)?.is_none() {
        remove_files(disk, &DATABASES)?;
        remove_files(disk, &SECRET_FILES)?;
    }
    disk.remove(RESTORING_FILE)
}

/// Removes files together with their companions.
fn remove_files(disk: &SharedDisk, files: &[&str]) -> Result<(), DiskError> {
    for file in files {
        for suffix in [
            ".status.copy",
            ".status",
            ".copy",
            "-broken",
            "-journal",
            "-wal",
            "-shm",
            "",
        ] {
            disk.remove(&format!("{file}{suffix}"))?;
        }
    }
    Ok(())
}

/// The restore of one generation.
struct Attempt<'a> {
    deps: &'a RestoreDeps,
    manifest: &'a BackupManifest,
    lane: LaneId,
    journal: Journal,
    state: StateDb,
    /// The lanes in the backup's state, and those that later entries admit.
    lanes: BTreeMap<LaneId, LaneRecord>,
    /// The number of downloaded receipts that the state lacks.
    receipts: u64,
    /// The progress of the download from head office, in entries.
    downloaded: u64,
    download_total: u64,
}

#[async_trait]
impl Sink for Attempt<'_> {
    fn next_seq(&self, lane: LaneId) -> Seq {
        self.journal.head(lane).next_seq
    }

    /// Also notes the lanes that the entries admit. The replay verifies the signatures.
    async fn store(&mut self, entries: Vec<Entry>) -> Result<(), LaneError> {
        let next = self.journal.store_replicas(entries.clone()).await?;
        self.downloaded += entries.len() as u64;
        for entry in entries {
            let applied = self
                .lanes
                .get(&entry.lane)
                .map_or(1, |lane| lane.head.next_seq);
            if entry.seq >= applied
                && next.get(&entry.lane) > Some(&entry.seq)
                && let Ok(body) = entry.body()
            {
                self.receipts += u64::from(body.receipt().is_some());
                for admission in entry.certificate().iter().flat_map(|it| it.admissions()) {
                    self.lanes
                        .entry(admission.lane)
                        .or_insert_with(|| admission.record(body.v));
                }
            }
        }

        if let Some(done) = (18 * self.downloaded).checked_div(self.download_total) {
            (self.deps.progress)(80 + done.min(18) as u8);
        }
        Ok(())
    }
}

impl<'a> Attempt<'a> {
    fn begin(deps: &'a RestoreDeps, manifest: &'a BackupManifest) -> Result<Self, RestoreError> {
        let disk = &deps.disk;
        let earlier = disk.read(RESTORING_FILE)?.and_then(|id| id.try_into().ok());
        let lane = LaneId(earlier.unwrap_or_else(|| deps.random.next_id()));
        disk.write(RESTORING_FILE, &lane.0)?;
        remove_files(disk, &DATABASES)?;
        Ok(Attempt {
            deps,
            manifest,
            lane,
            journal: Journal::open(disk.clone(), manifest.header.store)?.0,
            state: StateDb::open(disk.clone())?.0,
            lanes: BTreeMap::new(),
            receipts: 0,
            downloaded: 0,
            download_total: 0,
        })
    }

    /// Copies the generation to the disk. Returns the number of segments that it lacks.
    async fn load(&mut self) -> Result<u64, RestoreError> {
        let vault = &self.deps.vault;
        let manifest = self.manifest;
        let entries = vault.entries(manifest)?;
        let customers = vault.customers(manifest)?;
        self.state.writer.transaction(|state| {
            vault.read_rows(manifest, |number, key, value| {
                let table = Table::ALL
                    .into_iter()
                    .find(|table| *table as u8 == number)
                    .ok_or(BackupError::Newer)?;
                Ok::<_, RestoreError>(state.set(table, key, Some(value))?)
            })
        })?;
        if self.state.reader.view(|store| store.cluster_version())? > ledger::CLUSTER_VERSION {
            return Err(BackupError::Newer.into());
        }
        CustomerDb::open(&self.deps.disk)?.0.merge(customers)?;
        for digest in self.state.reader.view(|store| store.photo_digests())? {
            if let Some(file) = vault
                .segment(&digest.0)?
                .and_then(|it| catalog::PhotoFile::verified(it, digest))
            {
                storage::write_photo(&*self.deps.disk, &file)?;
            }
        }
        let lanes = self.state.reader.view(|store| store.lanes())?;
        self.lanes
            .extend(lanes.into_iter().map(|record| (record.lane, record)));
        (self.deps.progress)(10);
        let missing = self.load_segments().await?;

        let journals = BTreeSet::from_iter(entries.iter().map(|entry| entry.lane));
        let sources = [Source::Backup(entries)];
        let downloader = Downloader::new(manifest.header.store, self.deps.clock.clone());
        for lane in journals {
            downloader.fill(lane, Seq::MAX, &sources, self).await?;
        }
        Ok(missing)
    }

    /// All generations share their segments, so an older one cannot replace a damaged segment. The lane keeps
    /// looking for it elsewhere.
    async fn load_segments(&mut self) -> Result<u64, RestoreError> {
        let mut ids = Vec::new();
        for lane in self.lanes.keys() {
            let mut next = Some(1);
            while let Some(from) = next {
                let page = self
                    .state
                    .reader
                    .view(|store| store.segments_from(*lane, from, PAGE_SEGMENTS))?;
                next = page.last().map(|last| SegmentId::from(last).end.next_seq);
                ids.extend(page.iter().map(SegmentId::from));
            }
        }

        let store = self.manifest.header.store;
        let mut missing = 0;
        for (done, id) in ids.iter().enumerate() {
            (self.deps.progress)((10 + 70 * done / ids.len()) as u8);
            let bytes = self
                .deps
                .vault
                .segment(&segment_address(id.first_seq, id.end))?;
            if let Some(segment) =
                bytes.and_then(|bytes| Segment::from_bytes(store, *id, bytes).ok())
            {
                self.journal.seal(&segment, Seq::MAX).await?;
            } else {
                missing += 1;
                self.journal
                    .skip_sealed(self.journal.head(id.lane), &[*id])
                    .await?;
            }
        }
        Ok(missing)
    }

    /// Redeems the code, after which head office accepts only the new lane.
    async fn enroll(&mut self, code: &str) -> Result<StoreEnrollment, RestoreError> {
        let settings = self.state.reader.view(|store| Ok(store.settings()))?;
        let key = |lane, peer: &str| HqLaneKey {
            lane,
            peer: peer.to_owned(),
        };
        let profile = HqStoreProfile {
            store: self.manifest.header.store,
            currency: settings.currency.to_string(),
            time_zone: settings.time_zone.clone(),
            lanes: HqLaneKeys {
                active: vec![key(self.lane, &self.deps.peer.0)],
                retired: self
                    .lanes
                    .values()
                    .map(|old| key(old.lane, &old.peer))
                    .collect(),
            },
        };
        let attempt = EnrollAttempt {
            code,
            current: None,
            profile,
            has_remote_lanes: false,
        };
        let address = self.deps.hq.enroll(attempt).await?;
        Ok(StoreEnrollment::after(
            self.manifest.header.hq.as_ref(),
            address,
        ))
    }

    /// Downloads the entries that only head office holds, and returns the number of receipts among them.
    async fn download(&mut self, link: Arc<dyn HqLink>) -> Result<u64, RestoreError> {
        let deps = self.deps;
        let store = self.manifest.header.store;
        let journals = deps
            .ask(link.deliver(HqBatch::empty(store)))
            .await?
            .journals
            .unwrap_or_default();

        self.receipts = 0;
        self.downloaded = 0;
        for (lane, at_hq) in &journals {
            self.download_total += at_hq.head.next_seq.saturating_sub(self.next_seq(*lane));
        }

        let sources = [Source::HeadOffice(link)];
        let downloader = Downloader::new(store, deps.clock.clone());
        for (lane, at_hq) in &journals {
            // A journal stays short if head office holds another branch. The lane's status reports that.
            let until = at_hq.head.next_seq;
            if !downloader.fill(*lane, until, &sources, self).await? {
                let reason = "the download of the journals was interrupted".to_owned();
                return Err(EnrollError::from(HqLinkError::Unreachable(reason)).into());
            }
        }
        Ok(self.receipts)
    }

    async fn finish(
        mut self,
        generations: &[BackupManifest],
        damaged_backups: u64,
        missing_segments: u64,
        add_destination: AddDestination,
    ) -> Result<RestoreSummary, RestoreError> {
        let deps = self.deps;
        let header = &self.manifest.header;
        let indexes = generations.iter().map(|it| it.header.applied_index);
        let mut last_index = indexes.max().unwrap_or(0);
        let mut hq = header.hq.clone();
        let mut witness = None;
        let mut receipts_from_hq = None;
        if let Some(code) = &deps.hq_code {
            let enrollment = hq.insert(self.enroll(code).await?);
            let link = deps
                .hq
                .connect(&enrollment.address)
                .map_err(EnrollError::from)?;
            receipts_from_hq = Some(self.download(link.clone()).await?);
            let query = WitnessRequest::Report {
                index: 0,
                voters: Vec::new(),
            };
            let record = deps.ask(link.witness(header.store, query)).await?;
            last_index = last_index.max(record.index);
            witness = Some(link);
        }

        let lane_count = self.next_lane_count()?;
        let record = self.found_epoch(Epoch::of(last_index), lane_count)?;
        // This report ends the old epoch.
        if let Some(link) = witness {
            let report = WitnessRequest::Report {
                index: record.node,
                voters: vec![record.number],
            };
            deps.ask(link.witness(header.store, report)).await?;
        }
        if deps.source != BackupDestination::HeadOffice
            && let Err(error) = deps.vault.claim_number(lane_count)
        {
            tracing::warn!(%error, "cannot record the new lane's number beside the backup");
        }

        // Restore the secrets, and make the new lane back up to where its backup came from.
        for file in SECRET_FILES {
            if let Some(bytes) = self.manifest.files.get(file) {
                storage::write_checked(deps.disk.as_ref(), file, bytes)?;
            }
        }
        add_destination(&deps.disk, deps.source.clone())?;

        let summary = RestoreSummary {
            store_name: header.store_name.clone(),
            number: record.number,
            backup_at: header.created_at,
            damaged_backups,
            missing_segments,
            receipts_from_hq,
            needs_enrollment: hq.is_some() && deps.hq_code.is_none(),
            lanes: self.describe_lanes(),
        };

        consensus::seed_log(
            deps.disk.clone(),
            deps.clock.clone(),
            Epoch::of(record.node),
        )
        .await
        .map_err(LaneError::from)?;
        let identity = Identity {
            format: 1,
            store: header.store,
            store_name: header.store_name.clone(),
            lane: record.lane,
            lane_name: record.name,
            number: record.number,
            founding: false,
            certificate: None,
            hq,
        };
        identity.write(&deps.disk).map_err(LaneError::from)?;
        deps.disk.remove(RESTORING_FILE)?;
        (deps.progress)(100);
        Ok(summary)
    }

    fn last_entry_time(&self, lane: LaneId) -> Option<model::LocalTime> {
        let last = (self.journal.head(lane).next_seq - 1).max(1);
        let entry = self.journal.read(lane, last, 1, 1).ok()?.pop()?;
        let unix_ms = entry.timestamp().ok()?.wall_ms;

        let settings = self.state.reader.view(|store| Ok(store.settings())).ok()?;
        Some(StoreTime::default().local_time(unix_ms, &settings.time_zone))
    }

    fn describe_lanes(&self) -> Vec<RestoredJournal> {
        let mut lanes = Vec::from_iter(self.lanes.values().filter(|lane| lane.is_member()).map(
            |lane| RestoredJournal {
                number: lane.number,
                name: lane.name.clone(),
                known_until: self.last_entry_time(lane.lane),
            },
        ));
        lanes.sort_by_key(|lane| lane.number);
        lanes
    }
}

impl RestoreDeps {
    async fn ask<T>(
        &self,
        request: BoxFuture<'_, Result<T, HqLinkError>>,
    ) -> Result<T, EnrollError> {
        let response = timeout(self.clock.as_ref(), HQ_TIMEOUT, request).await;
        Ok(response.ok_or_else(|| HqLinkError::timed_out(HQ_TIMEOUT))??)
    }
}
