//! Backups of the store: their destinations, the recovery key and a manager's requests.
//!
//! Every lane holds the whole store, so any lane can back it up. Each lane has its own destinations, and needs no
//! quorum to use them. Lanes exchange the recovery key and their results directly, because the journals reach head
//! office, which must not be able to decrypt a backup.

mod job;
pub(crate) mod peers;
mod records;
mod schedule;
mod stopped;

use std::sync::Arc;

use api::{
    BackupDestination, BackupReply, BackupRequest, BackupStatus, LaneProblem, RecoveryKeyText,
    request,
};
use backup::{BackupError, BlobStore, MemoryBlobs, RecoveryKey};
use futures::future::BoxFuture;
use ledger::StoreEnrollment;
use providers::{SharedDisk, run_on_worker};
use replica::{RestoreDeps, RestoreError};

use crate::access::Caller;
use crate::shared::{Answer, Core};
use crate::store::Store;

pub use records::{BackupRecords, add_backup_destination, create_recovery_key};
pub(crate) use schedule::{BackupService, finish, start};
pub use stopped::back_up_stopped_lane;

/// The places that a lane can back up to. All methods but [`BackupMedia::drives`] block.
pub trait BackupMedia: Send + Sync + 'static {
    /// Returns the paths of the drives that are plugged in.
    fn drives(&self) -> Vec<String> {
        Vec::new()
    }

    /// Checks a folder that a person has chosen, and makes it ready for backups.
    fn prepare(&self, _folder: &str) -> Result<(), BackupError> {
        Ok(())
    }

    /// Lowers the priority of the calling worker.
    fn yield_to_sales(&self) {}

    fn open(
        &self,
        destination: &BackupDestination,
        key: &RecoveryKey,
        hq: Option<&StoreEnrollment>,
    ) -> Result<Arc<dyn BlobStore>, BackupError>;
}

/// One vault in memory, whatever the destination.
impl BackupMedia for Arc<MemoryBlobs> {
    fn open(
        &self,
        _: &BackupDestination,
        _: &RecoveryKey,
        _: Option<&StoreEnrollment>,
    ) -> Result<Arc<dyn BlobStore>, BackupError> {
        Ok(self.clone())
    }
}

/// Restores a store and leaves the directory ready for starting a lane. See [`replica::restore_store`].
pub fn restore_store(
    deps: RestoreDeps,
) -> BoxFuture<'static, Result<api::RestoreSummary, RestoreError>> {
    replica::restore_store(deps, add_backup_destination)
}

async fn on_worker<T: Send + 'static>(
    disk: &SharedDisk,
    work: impl Future<Output = Result<T, BackupError>> + Send + 'static,
) -> Result<T, BackupError> {
    let result = run_on_worker(disk, "backup", work);
    result.await.map_err(BackupError::failed)?
}

/// Changes the records durably, and only then in memory.
async fn update(
    core: &Core,
    service: &Arc<BackupService>,
    change: impl FnOnce(&mut BackupRecords),
) -> Result<(), BackupError> {
    let turn = service.saving.clone().lock_owned().await;
    let old = service.records();
    let mut new = old.clone();
    change(&mut new);
    if new == old {
        return Ok(());
    }
    let disk = core.disk.clone();
    let records = service.records.clone();
    on_worker(&core.disk, async move {
        new.save(&disk, &old)?;
        records.send_replace(new);
        drop(turn);
        Ok(())
    })
    .await
}

fn status(core: &Core, service: &Arc<BackupService>) -> Answer<BackupStatus> {
    // Read the progress first, so that a finished backup is never reported without its result.
    let percent_done = service.percent_done();
    let records = service.records();
    let now_ms = core.clock.wall_ms();
    let status = core
        .tentative
        .view(|store| records.status(store, &core.identity, now_ms));
    Ok(BackupStatus {
        percent_done,
        ..status.map_err(LaneProblem::internal)?
    })
}

/// Returns a warning if the store has retired its last destination, or has gone three days without a backup.
pub(crate) fn warning(core: &Core, service: &Arc<BackupService>) -> Option<String> {
    service.media.as_ref()?;
    let records = service.records();

    let lanes = core.replica.lanes().ok()?;
    let retired = lanes.iter().filter(|lane| !lane.is_member());
    if records.has_lost_destinations(&retired.map(|lane| lane.lane).collect()) {
        return Some(i18n::backup::RETIRED.localize(core.locale()).to_owned());
    }

    if !records.is_overdue(core.clock.wall_ms()) {
        return None;
    }
    let locale = core.locale();
    Some(match status(core, service).ok()?.last {
        Some(last) => i18n::backup::Overdue {
            since: locale.format_date(last.business_day()),
        }
        .localize(locale),
        None => i18n::backup::NEVER.localize(locale).to_owned(),
    })
}

/// Answers a manager's requests about backups and the recovery key.
pub struct Backups {
    pub(crate) store: Arc<Store>,
    pub(crate) service: Arc<BackupService>,
}

impl request::backups::Handler for Backups {
    type Caller = Caller;
    type Error = LaneProblem;

    async fn status(&self, _: &Caller) -> Answer<BackupStatus> {
        self.backup_status()
    }

    async fn start(&self, _: &Caller) -> Answer<BackupStatus> {
        self.service.request();
        self.backup_status()
    }

    async fn manage(&self, caller: &Caller, request: BackupRequest) -> Answer<BackupReply> {
        let author = caller.name();
        let core = &self.store.core;
        let service = &self.service;
        let failed = |error| {
            LaneProblem::conflict(records::Trouble::from(error).localize(self.store.locale()))
        };
        let audit = |what, action| self.store.journal_change(author, what, action);

        match &request {
            BackupRequest::Status | BackupRequest::ShowKey => {}
            BackupRequest::Start => service.request(),
            BackupRequest::Add { destination } => {
                self.prepare_destination(destination)
                    .await
                    .map_err(failed)?;
                audit("backup destination", "added").await?;
                update(core, service, |records| records.add(destination))
                    .await
                    .map_err(failed)?;
                service.request();
            }
            BackupRequest::Remove { destination } => {
                audit("backup destination", "removed").await?;
                update(core, service, |records| records.remove(destination))
                    .await
                    .map_err(failed)?;
            }
            BackupRequest::ReplaceKey => {
                audit("recovery key", "replaced").await?;
                let random = self.store.core.random.as_ref();
                let now_ms = core.clock.wall_ms();
                update(core, service, |records| records.replace_key(random, now_ms))
                    .await
                    .map_err(failed)?;
                service.request();
            }
        }

        if matches!(request, BackupRequest::ShowKey | BackupRequest::ReplaceKey) {
            return self.reveal_recovery_key(author).await.map(BackupReply::Key);
        }
        self.backup_status().map(BackupReply::Status)
    }
}

impl Backups {
    pub fn backup_status(&self) -> Answer<BackupStatus> {
        let core = &self.store.core;
        let service = &self.service;
        let drives = service
            .media
            .iter()
            .flat_map(|media| media.drives())
            .collect();
        Ok(BackupStatus {
            drives,
            ..status(core, service)?
        })
    }

    /// Backs up to each of this lane's destinations, and waits for the result.
    pub async fn back_up(&self) -> Answer<BackupStatus> {
        self.service.request();
        self.service.idle().await;
        self.backup_status()
    }

    /// Returns the recovery key for an authorized manager, and records that they know it.
    pub async fn reveal_recovery_key(&self, author: &str) -> Answer<RecoveryKeyText> {
        let core = &self.store.core;
        let service = &self.service;
        let key = service.records().key().cloned();
        let key =
            key.ok_or_else(|| LaneProblem::conflict(self.store.localize(i18n::backup::NO_KEY)))?;

        self.store
            .journal_change(author, "recovery key", "shown")
            .await?;
        update(core, service, |records| {
            records.note_shown(&key, author.into())
        })
        .await
        .map_err(LaneProblem::internal)?;
        Ok(RecoveryKeyText(key.reveal()))
    }

    async fn prepare_destination(
        &self,
        destination: &BackupDestination,
    ) -> Result<(), BackupError> {
        let core = &self.store.core;
        let service = &self.service;
        let media = service
            .media
            .clone()
            .ok_or_else(|| BackupError::failed("this lane makes no backups"))?;
        let destination = destination.clone();
        let hq = core.hq.enrollment();
        on_worker(&core.disk, async move {
            prepare_backup_destination(media.as_ref(), &destination, hq.as_ref())
        })
        .await
    }
}

/// Checks a destination before it is added.
pub fn prepare_backup_destination(
    media: &dyn BackupMedia,
    destination: &BackupDestination,
    hq: Option<&StoreEnrollment>,
) -> Result<(), BackupError> {
    match destination {
        BackupDestination::Folder(path) => media.prepare(path),
        BackupDestination::HeadOffice if hq.is_some() => Ok(()),
        BackupDestination::HeadOffice => Err(BackupError::failed(
            "the store has no head office: run `lanemesh enroll` first",
        )),
    }
}
