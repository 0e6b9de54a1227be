//! Shares the backup records between lanes, and reads segments from any lane's backups.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use async_trait::async_trait;
use backup::Vault;
use ledger::{LaneId, LaneRecord, StoreEnrollment};
use providers::{PeerId, SharedClock, SharedDisk, StreamClass, timeout};
use replica::{RpcClient, SegmentBackups};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use serde_bytes::ByteBuf;
use storage::SegmentId;
use wire::{LaneRequest, LaneResponse, WireError};

use super::records::BackupRecords;
use super::schedule::BackupService;
use super::{on_worker, update};
use crate::shared::Core;

const EXCHANGE_INTERVAL: Duration = Duration::from_secs(2);
const EXCHANGE_TIMEOUT: Duration = Duration::from_secs(5);
const SEGMENT_TIMEOUT: Duration = Duration::from_secs(30);

#[derive(Serialize, Deserialize)]
enum Call {
    /// The reply is the responder's lane id and records, once it has saved these.
    Exchange(BackupRecords),
    /// The reply is the segment at this address.
    Segment([u8; 32]),
}

/// Handles [`LaneRequest::Backups`] from a member.
pub(crate) async fn answer(
    core: &Core,
    service: &Arc<BackupService>,
    from: LaneId,
    call: &[u8],
) -> Result<LaneResponse, WireError> {
    let own = core.identity.lane;
    let reply = match wire::decode(call)? {
        Call::Exchange(theirs) => {
            let saved = update(core, service, |records| records.merge(own, from, theirs)).await;
            wire::encode(&saved.ok().map(|()| (own, service.records())))
        }
        Call::Segment(address) => {
            let segments = BackedUpSegments {
                backups: service.clone(),
                clock: core.clock.clone(),
                disk: core.disk.clone(),
            };
            let bytes = segments.read_own(address, core.hq.enrollment()).await;
            wire::encode(&bytes.map(ByteBuf::from))
        }
    };
    Ok(LaneResponse::Backups(reply?.into()))
}

async fn ask<T: DeserializeOwned>(rpc: &RpcClient, peer: &PeerId, call: Call) -> Option<T> {
    let (class, limit) = match call {
        Call::Exchange(_) => (StreamClass::Replication, EXCHANGE_TIMEOUT),
        Call::Segment(_) => (StreamClass::Snapshot, SEGMENT_TIMEOUT),
    };
    let request = LaneRequest::Backups(wire::encode(&call).ok()?.into());
    match rpc.call(peer, class, request, limit).await.ok()? {
        LaneResponse::Backups(reply) => wire::decode(&reply).ok()?,
        _ => None,
    }
}

/// Exchanges records with each member once after the lane starts, and once after each change.
pub(super) async fn exchange(core: Core, service: Arc<BackupService>) {
    let mut changes = service.records.subscribe();
    let mut wakeups = core.replica.wakeups();
    let mut informed = BTreeSet::new();
    loop {
        let peers = core.connected_members();
        for peer in &peers - &informed {
            if let Some((from, theirs)) =
                ask(&core.rpc, &peer, Call::Exchange(service.records())).await
                && update(&core, &service, |records| {
                    records.merge(core.identity.lane, from, theirs)
                })
                .await
                .is_ok()
            {
                informed.insert(peer);
            }
        }

        tokio::select! {
            biased;
            _ = changes.changed() => informed.clear(),
            () = wakeups.next_turn(EXCHANGE_INTERVAL, !peers.is_subset(&informed)) => {}
        }
    }
}

pub struct BackedUpSegments {
    pub backups: Arc<BackupService>,
    pub clock: SharedClock,
    pub disk: SharedDisk,
}

impl BackedUpSegments {
    /// Reads a segment from this lane's destinations.
    async fn read_own(&self, address: [u8; 32], hq: Option<StoreEnrollment>) -> Option<Vec<u8>> {
        let records = self.backups.records();
        if records.targets().is_empty() {
            return None;
        }

        let media = self.backups.media.clone()?;
        let work = async move {
            Ok(records.keys().find_map(|key| {
                records.targets().iter().find_map(|target| {
                    let blobs = media.open(&target.destination, key, hq.as_ref()).ok()?;
                    Vault::new(blobs, key).segment(&address).ok()?
                })
            }))
        };
        timeout(
            self.clock.as_ref(),
            SEGMENT_TIMEOUT,
            on_worker(&self.disk, work),
        )
        .await?
        .ok()?
    }
}

#[async_trait]
impl SegmentBackups for BackedUpSegments {
    async fn read(
        &self,
        id: SegmentId,
        hq: Option<StoreEnrollment>,
        rpc: &RpcClient,
        peers: Vec<LaneRecord>,
    ) -> Option<Vec<u8>> {
        let address = backup::segment_address(id.first_seq, id.end);
        if let Some(bytes) = self.read_own(address, hq).await {
            return Some(bytes);
        }

        let holders = self.backups.records().peers_with_backups();
        for lane in peers {
            if holders.contains(&lane.lane)
                && let Some(bytes) = ask(rpc, &PeerId(lane.peer), Call::Segment(address)).await
            {
                return Some(ByteBuf::into_vec(bytes));
            }
        }
        None
    }
}
