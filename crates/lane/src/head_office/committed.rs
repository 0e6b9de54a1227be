//! What shipping to head office, and taking what it publishes, need of this lane.

use std::sync::Arc;
use std::time::Duration;

use async_trait::async_trait;
use consensus::Consensus;
use ledger::{Entry, Outcome, Proposal, StoreId, StoreView, TableError};
use providers::Providers;
use storage::StateReader;
use sync::{
    Committed, CommittedError, HqLink, Published, ShipStatus, ShippedStore, Shipper, ShipperParts,
    Taker, TakerParts,
};
use tokio::sync::watch;
use wire::{HqLane, HqPublication};

use crate::cluster::propose::Proposer;
use crate::head_office::vet;

/// How long moving the cursor may wait for the other lanes.
const CURSOR_LIMIT: Duration = Duration::from_secs(5);
/// How long a publication may wait for them.
const PUBLICATION_LIMIT: Duration = Duration::from_secs(5);

/// The store as this lane has applied it.
pub struct CommittedHere {
    pub register: crate::register::RegisterHandle,
    pub state: StateReader,
    pub proposer: Proposer,
}

impl CommittedHere {
    /// What ships to head office and what takes from there, while this lane leads; both are to be run.
    pub fn work_with(
        self,
        link: Arc<dyn HqLink>,
        consensus: &Consensus,
        providers: &Providers,
    ) -> (Shipper, Taker, watch::Receiver<ShipStatus>) {
        let (is_leader, applied) = leadership(consensus);
        let committed = Arc::new(self);
        let (shipper, status) = Shipper::new(ShipperParts {
            committed: committed.clone(),
            link: link.clone(),
            clock: providers.clock.clone(),
            random: providers.random.clone(),
            is_leader: is_leader.clone(),
            applied,
        });
        let taker = Taker::new(TakerParts {
            published: committed,
            link,
            clock: providers.clock.clone(),
            random: providers.random.clone(),
            is_leader,
            shipping: status.clone(),
        });
        (shipper, taker, status)
    }

    fn read<T>(
        &self,
        read: impl FnOnce(&StoreView<'_>) -> Result<T, TableError>,
    ) -> Result<T, CommittedError> {
        let answer = self.state.read(|tables| read(&StoreView::new(tables)));
        answer
            .map_err(|error| CommittedError(error.to_string()))?
            .map_err(|error| CommittedError(error.to_string()))
    }

    async fn propose(&self, command: &Proposal, limit: Duration) -> Result<(), CommittedError> {
        match self.proposer.propose(command, limit).await {
            Ok(Outcome::Refused { reason }) => Err(CommittedError(reason)),
            Ok(_) => Ok(()),
            Err(failure) => Err(CommittedError(failure.to_string())),
        }
    }
}

#[async_trait]
impl Committed for CommittedHere {
    fn store(&self) -> Result<Option<ShippedStore>, CommittedError> {
        let record = self.read(|store| store.store())?;
        Ok(record.map(|record| ShippedStore {
            id: record.store,
            epoch: record.epoch(),
            name: record.name,
        }))
    }

    fn lanes(&self) -> Result<Vec<HqLane>, CommittedError> {
        let lanes = self.read(|store| store.lanes())?.into_iter();
        Ok(lanes
            .map(|lane| HqLane {
                lane: lane.lane,
                number: lane.number,
                name: lane.name,
            })
            .collect())
    }

    fn hq_cursor(&self) -> Result<u64, CommittedError> {
        self.read(|store| store.hq_cursor())
    }

    fn entries_after(&self, after: u64, limit: usize) -> Result<Vec<(u64, Entry)>, CommittedError> {
        self.read(|store| store.entries_after(after, limit))
    }

    async fn move_cursor(&self, cursor: u64) -> Result<(), CommittedError> {
        self.propose(&Proposal::HqCursor { cursor }, CURSOR_LIMIT)
            .await
    }
}

#[async_trait]
impl Published for CommittedHere {
    fn taken(&self) -> Result<Option<(StoreId, u64)>, CommittedError> {
        self.read(|view| {
            let Some(store) = view.store()? else {
                return Ok(None);
            };
            Ok(Some((store.store, view.published()?.last)))
        })
    }

    async fn take(&self, after: u64, publication: HqPublication) -> Result<(), CommittedError> {
        let (command, _) = self.read(|store| vet::to_publish(publication, after, store))?;
        let changes = self.read(|store| crate::audit_trail::of_proposal(&command, store))?;
        self.propose(&command, PUBLICATION_LIMIT).await?;
        // Journalled afterwards, because taking is retried until it works. Head office has its own record.
        if let Some((by, changes)) = changes.filter(|(_, changes)| !changes.is_empty()) {
            let action = ledger::AuditAction::Changed(changes);
            if let Err(error) = self.register.audit(&by, action).await {
                tracing::warn!(error, "a publication's changes were not journalled");
            }
        }
        Ok(())
    }
}

/// The parts of the Raft status that the shipper follows.
fn leadership(consensus: &Consensus) -> (watch::Receiver<bool>, watch::Receiver<u64>) {
    let (lead_out, lead) = watch::channel(false);
    let (applied_out, applied) = watch::channel(0);
    let mut status = consensus.status();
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
