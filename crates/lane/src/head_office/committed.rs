//! Gives the head office uploader and downloader access to this lane's committed state.

use std::sync::Arc;
use std::time::Duration;

use async_trait::async_trait;
use consensus::Consensus;
use ledger::{Entry, Outcome, Proposal, StoreId, StoreView, TableError};
use providers::Providers;
use storage::StateReader;
use sync::{
    CommittedState, CommittedStateError, Downloader, DownloaderDeps, HqLink, PublicationSink,
    StoreIdentity, UploadStatus, Uploader, UploaderDeps,
};
use tokio::sync::watch;
use wire::{HqLane, HqPublication};

use crate::cluster::propose::Proposer;
use crate::head_office::validation;

/// How long a cursor update may wait to be committed.
const CURSOR_TIMEOUT: Duration = Duration::from_secs(5);
/// How long a publication may wait to be committed.
const PUBLICATION_TIMEOUT: Duration = Duration::from_secs(5);

/// The committed state, as far as this lane has applied it.
pub struct LocalCommittedState {
    pub register: crate::register::RegisterHandle,
    pub state: StateReader,
    pub proposer: Proposer,
}

impl LocalCommittedState {
    /// Creates the uploader and the downloader, which are active while this lane is the leader. The caller
    /// must run both.
    pub fn into_sync_tasks(
        self,
        link: Arc<dyn HqLink>,
        consensus: &Consensus,
        providers: &Providers,
    ) -> (Uploader, Downloader, watch::Receiver<UploadStatus>) {
        let (is_leader, applied) = watch_leadership(consensus);
        let committed = Arc::new(self);
        let (uploader, status) = Uploader::new(UploaderDeps {
            committed: committed.clone(),
            link: link.clone(),
            clock: providers.clock.clone(),
            random: providers.random.clone(),
            is_leader: is_leader.clone(),
            applied,
        });
        let downloader = Downloader::new(DownloaderDeps {
            sink: committed,
            link,
            clock: providers.clock.clone(),
            random: providers.random.clone(),
            is_leader,
            upload_status: status.clone(),
        });
        (uploader, downloader, status)
    }

    fn read<T>(
        &self,
        read: impl FnOnce(&StoreView<'_>) -> Result<T, TableError>,
    ) -> Result<T, CommittedStateError> {
        let answer = self.state.read(|tables| read(&StoreView::new(tables)));
        answer
            .map_err(|error| CommittedStateError(error.to_string()))?
            .map_err(|error| CommittedStateError(error.to_string()))
    }

    async fn propose(
        &self,
        command: &Proposal,
        limit: Duration,
    ) -> Result<(), CommittedStateError> {
        match self.proposer.propose(command, limit).await {
            Ok(Outcome::Refused { reason }) => Err(CommittedStateError(reason)),
            Ok(_) => Ok(()),
            Err(failure) => Err(CommittedStateError(failure.to_string())),
        }
    }
}

#[async_trait]
impl CommittedState for LocalCommittedState {
    fn store_identity(&self) -> Result<Option<StoreIdentity>, CommittedStateError> {
        let record = self.read(|store| store.store())?;
        Ok(record.map(|record| StoreIdentity {
            id: record.store,
            epoch: record.epoch(),
            name: record.name,
        }))
    }

    fn lanes(&self) -> Result<Vec<HqLane>, CommittedStateError> {
        let lanes = self.read(|store| store.lanes())?.into_iter();
        Ok(lanes
            .map(|lane| HqLane {
                lane: lane.lane,
                number: lane.number,
                name: lane.name,
            })
            .collect())
    }

    fn hq_cursor(&self) -> Result<u64, CommittedStateError> {
        self.read(|store| store.hq_cursor())
    }

    fn entries_after(
        &self,
        after: u64,
        limit: usize,
    ) -> Result<Vec<(u64, Entry)>, CommittedStateError> {
        self.read(|store| store.entries_after(after, limit))
    }

    async fn advance_cursor(&self, cursor: u64) -> Result<(), CommittedStateError> {
        self.propose(&Proposal::HqCursor { cursor }, CURSOR_TIMEOUT)
            .await
    }
}

#[async_trait]
impl PublicationSink for LocalCommittedState {
    fn last_applied(&self) -> Result<Option<(StoreId, u64)>, CommittedStateError> {
        self.read(|view| {
            let Some(store) = view.store()? else {
                return Ok(None);
            };
            Ok(Some((store.store, view.applied_publications()?.last)))
        })
    }

    async fn apply_publication(
        &self,
        after: u64,
        publication: HqPublication,
    ) -> Result<(), CommittedStateError> {
        let (command, _) =
            self.read(|store| validation::publication_proposal(publication, after, store))?;
        let changes = self.read(|store| crate::audit_trail::proposal_changes(&command, store))?;
        self.propose(&command, PUBLICATION_TIMEOUT).await?;
        // Journal the changes only after the commit. A failed publication is retried, so journaling first
        // would record it repeatedly. If journaling fails, head office still has its own record.
        if let Some((by, changes)) = changes.filter(|(_, changes)| !changes.is_empty()) {
            let action = ledger::AuditAction::Changed(changes);
            if let Err(error) = self.register.append_audit(&by, action).await {
                tracing::warn!(error, "failed to journal a publication's changes");
            }
        }
        Ok(())
    }
}

/// Returns channels for the parts of the Raft status that the uploader follows: leadership and the applied
/// index.
fn watch_leadership(consensus: &Consensus) -> (watch::Receiver<bool>, watch::Receiver<u64>) {
    let (lead_out, lead) = watch::channel(false);
    let (applied_out, applied) = watch::channel(0);
    let mut status = consensus.watch_status();
    providers::spawn(async move {
        loop {
            {
                let now = status.borrow_and_update();
                lead_out.send_if_modified(|l| std::mem::replace(l, now.is_leader) != *l);
                applied_out.send_if_modified(|a| std::mem::replace(a, now.applied) != *a);
            }
            if status.changed().await.is_err() {
                return;
            }
        }
    });
    (lead, applied)
}
