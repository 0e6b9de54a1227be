//! Tells people and programs how this lane and its peers are doing.

mod metrics;
pub mod observer;
pub mod recordings;
pub mod status;
pub mod warnings;

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use ledger::{Fact, UpdateProblem};
use providers::{PeerId, StreamClass};
use replica::LaneError;
use wire::{LaneRequest, LaneResponse, LaneVitals};

use crate::backups::Backups;
use crate::shared::health;
use crate::store::Store;

/// How long a page waits for a peer.
const VITALS_TIMEOUT: Duration = Duration::from_millis(300);

/// Provides the vitals, metrics and outage history of this lane and its peers.
pub struct Monitoring {
    pub(crate) store: Arc<Store>,
    pub(crate) backups: Arc<Backups>,
}

impl Monitoring {
    /// Returns the vitals of each lane that responds, by number.
    pub async fn vitals(&self) -> Result<BTreeMap<u32, LaneVitals>, LaneError> {
        let core = &self.store.core;
        let view = self.store.current_view();
        let mut peers = self.store.view_committed(|store| store.lanes())?;
        let reachable = || {
            view.status
                .lanes
                .iter()
                .filter(|it| it.reachable && !it.this_lane)
        };
        peers.retain(|peer| reachable().any(|it| it.lane == peer.lane));

        let asked = peers.into_iter().map(async |record| {
            let peer = PeerId(record.peer);
            match core
                .rpc
                .call(
                    &peer,
                    StreamClass::Control,
                    LaneRequest::Vitals,
                    VITALS_TIMEOUT,
                )
                .await
            {
                Ok(LaneResponse::HqSyncNoted(Some(vitals))) => Some((record.number, vitals)),
                _ => None,
            }
        });

        let mut all = futures::future::join_all(asked).await;
        all.push(health::vitals(core).map(|own| (core.identity.number, own)));
        Ok(all.into_iter().flatten().collect())
    }

    /// Sets the status that the back office and head office show for this lane's release.
    pub fn set_release_status(&self, status: wire::ReleaseStatus) {
        *self.store.core.health.release_status.lock() = status;
    }

    /// Raises an exception. Fails if the journal cannot be written.
    pub async fn report_failed_update(
        &self,
        release: String,
        problem: UpdateProblem,
    ) -> Result<(), String> {
        let facts = vec![Fact::UpdateFailed { release, problem }];
        self.store.register.append_and_flush(facts).await.map(drop)
    }
}
