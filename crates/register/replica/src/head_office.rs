//! The link to head office.
//!
//! A lane uses the greatest enrollment that it has seen in its committed state or in its identity file. It
//! copies each new one to that file, so that it can still upload its sales if it loses its state.

use std::sync::Arc;
use std::time::Duration;

use async_trait::async_trait;
use i18n::enroll;
use ledger::StoreEnrollment;
use parking_lot::{Mutex, MutexGuard};
use providers::timeout;
use sync::{HqLink, HqLinkError, UploadStatus, UploaderHandle};
use tokio::sync::watch;
use wire::HqStoreProfile;

use crate::replication::backfill;
use crate::{Core, Identity};

/// Creates links to head office that sign with this lane's key.
#[async_trait]
pub trait HqConnector: Send + Sync + 'static {
    /// Returns a link to the head office at `address`, without contacting it.
    fn connect(&self, address: &str) -> Result<Arc<dyn HqLink>, HqLinkError>;

    /// Redeems an enrollment code or confirms a new address, and returns the address to replicate. It is safe
    /// to repeat this after an error.
    async fn enroll(&self, attempt: EnrollAttempt<'_>) -> Result<String, EnrollError>;
}

pub struct EnrollAttempt<'a> {
    /// An enrollment code, or the new URL of the head office that the store is enrolled with.
    pub code: &'a str,
    /// The address that the store uses now.
    pub current: Option<&'a str>,
    pub profile: HqStoreProfile,
    /// Whether some lanes run on other machines, and therefore could not reach a loopback address.
    pub has_remote_lanes: bool,
}

#[derive(Debug, thiserror::Error)]
pub enum EnrollError {
    #[error("{0}")]
    Invalid(String),
    #[error("head office's address is on loopback, so lanes on other machines cannot reach it")]
    Loopback,
    #[error(transparent)]
    Link(#[from] HqLinkError),
}

impl EnrollError {
    pub fn localize(&self, locale: catalog::Locale) -> String {
        match self {
            EnrollError::Invalid(reason) => enroll::Invalid { reason }.localize(locale),
            EnrollError::Loopback => enroll::LOOPBACK.localize(locale).to_owned(),
            EnrollError::Link(HqLinkError::Unreachable(reason)) => {
                enroll::Unreachable { reason }.localize(locale)
            }
            EnrollError::Link(HqLinkError::Refused(reason)) => {
                enroll::Refused { reason }.localize(locale)
            }
        }
    }
}

/// An enrollment, and the link to its address.
#[derive(Clone)]
pub struct HqTarget {
    pub enrollment: StoreEnrollment,
    pub link: Arc<dyn HqLink>,
}

/// Holds the link to head office, which appears when the store enrolls and changes with its address.
#[derive(Default)]
pub struct HqSlot(Mutex<Option<HqTarget>>);

impl HqSlot {
    fn lock(&self) -> MutexGuard<'_, Option<HqTarget>> {
        self.0.lock()
    }

    pub fn target(&self) -> Option<HqTarget> {
        self.lock().clone()
    }

    /// Returns `None` if the store is not enrolled.
    pub fn link(&self) -> Option<Arc<dyn HqLink>> {
        self.lock().as_ref().map(|target| target.link.clone())
    }

    pub fn enrollment(&self) -> Option<StoreEnrollment> {
        self.target().map(|target| target.enrollment)
    }
}

impl Core {
    /// Switches to the latest enrollment that this lane knows of, and returns it.
    pub(crate) fn refresh_head_office(&self) -> Option<HqTarget> {
        let committed = self.state.view(|store| store.enrollment());
        let committed = committed.ok().flatten();
        let latest = committed.max(self.identity.hq.clone())?;
        let mut slot = self.hq.lock();
        if slot.as_ref().is_none_or(|known| known.enrollment < latest) {
            match self.hq_connector.connect(&latest.address) {
                Ok(link) => {
                    let enrollment = latest;
                    *slot = Some(HqTarget { enrollment, link });
                }
                Err(error) => tracing::error!(%error, "cannot use head office's address"),
            }
        }
        slot.clone()
    }

    /// Copies an enrollment to the identity file.
    pub(super) fn remember_enrollment(&self, enrollment: &StoreEnrollment) {
        let identity = Identity {
            hq: Some(enrollment.clone()),
            ..Identity::clone(&self.identity)
        };
        if identity != *self.identity
            && let Err(error) = identity.write(&self.disk)
        {
            tracing::warn!(%error, "failed to save head office's address");
        }
    }
}

/// A handle to this lane's synchronization with head office.
#[derive(Clone)]
pub struct HqSync {
    pub(super) core: Core,
    pub(super) uploader: UploaderHandle,
    pub enrollment: ledger::StoreEnrollment,
}

impl HqSync {
    /// Returns an entry at or before the fork, if head office counts another branch of `lane`'s journal.
    pub(crate) fn fork_start(&self, lane: ledger::LaneId) -> Option<ledger::Seq> {
        let status = self.uploader.status.borrow();
        if status.problem != Some(sync::SyncProblem::Forked(lane)) {
            return None;
        }
        status.missing_from.get(&lane).copied()
    }

    pub fn status(&self) -> watch::Receiver<UploadStatus> {
        self.uploader.status.clone()
    }

    /// Makes this lane upload now, whatever its role. Returns `true` once head office holds everything that
    /// this lane holds or has applied. Returns `false` if `limit` passes, head office is unreachable, or a
    /// journal is forked or stuck.
    ///
    /// This does not need Raft, but it must be called before the lane's tasks are aborted.
    pub(crate) async fn flush(&self, limit: Duration) -> bool {
        let core = &self.core;
        let flushed = async {
            // Upload what this lane holds even if it cannot copy the rest, for example on a full disk.
            let is_copied = backfill::copy_applied(core).await;
            let lanes = core.lanes().unwrap_or_default();
            if !self.uploader.flush().await || lanes.is_empty() {
                return false;
            }
            let has_all = || {
                let status = self.uploader.status.borrow();
                let mut lanes = lanes.iter();
                lanes.all(|lane| status.missing_entries(lane.lane, lane.head.next_seq) == 0)
            };
            // More entries may have been applied while the others were being copied.
            is_copied.is_ok()
                && (has_all()
                    || (backfill::copy_applied(core).await.is_ok()
                        && self.uploader.flush().await
                        && has_all()))
        };
        timeout(core.clock.as_ref(), limit, Box::pin(flushed)).await == Some(true)
    }
}
