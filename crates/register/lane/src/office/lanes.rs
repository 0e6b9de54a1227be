//! Reports the health of the lanes to the back office.

use std::collections::BTreeMap;
use std::time::Duration;

use providers::{PeerId, StreamClass};
use wire::{LaneRequest, LaneResponse, LaneVitals};

use crate::{Lane, LaneError};

/// How long a page waits for a peer.
const VITALS_TIMEOUT: Duration = Duration::from_millis(300);

impl Lane {
    /// Returns the vitals of each lane that responds, by number.
    pub async fn vitals(&self) -> Result<BTreeMap<u32, LaneVitals>, LaneError> {
        let core = &self.core;
        let view = self.current_view();
        let mut peers = self.view_committed(|store| store.lanes())?;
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
        all.push(crate::head_office::health::vitals(core).map(|own| (core.identity.number, own)));
        Ok(all.into_iter().flatten().collect())
    }
}
