//! Shares the backup records between lanes, and reads segments from any lane's backups.

use std::collections::BTreeSet;
use std::time::Duration;

use backup::Vault;
use ledger::LaneId;
use providers::{PeerId, StreamClass, timeout};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use serde_bytes::ByteBuf;
use storage::SegmentId;
use wire::{LaneRequest, LaneResponse, WireError};

use super::{BackupRecords, on_worker, update};
use crate::Core;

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
    from: LaneId,
    call: &[u8],
) -> Result<LaneResponse, WireError> {
    let own = core.identity.lane;
    let reply = match wire::decode(call)? {
        Call::Exchange(theirs) => {
            let saved = update(core, |records| records.merge(own, from, theirs)).await;
            wire::encode(&saved.ok().map(|()| (own, core.backups.records())))
        }
        Call::Segment(address) => wire::encode(&read_own(core, address).await.map(ByteBuf::from)),
    };
    Ok(LaneResponse::Backups(reply?.into()))
}

async fn ask<T: DeserializeOwned>(core: &Core, peer: &PeerId, call: Call) -> Option<T> {
    let (class, limit) = match call {
        Call::Exchange(_) => (StreamClass::Replication, EXCHANGE_TIMEOUT),
        Call::Segment(_) => (StreamClass::Snapshot, SEGMENT_TIMEOUT),
    };
    let request = LaneRequest::Backups(wire::encode(&call).ok()?.into());
    match core.rpc.call(peer, class, request, limit).await.ok()? {
        LaneResponse::Backups(reply) => wire::decode(&reply).ok()?,
        _ => None,
    }
}

/// Exchanges records with each member once after the lane starts, and once after each change.
pub(super) async fn exchange(core: Core) {
    let mut changes = core.backups.records.subscribe();
    let mut informed = BTreeSet::new();
    loop {
        let peers = &core.network.connected_peers() & &core.address_book.members();
        for peer in &peers - &informed {
            if let Some((from, theirs)) =
                ask(&core, &peer, Call::Exchange(core.backups.records())).await
                && update(&core, |records| {
                    records.merge(core.identity.lane, from, theirs)
                })
                .await
                .is_ok()
            {
                informed.insert(peer);
            }
        }
        if timeout(core.clock.as_ref(), EXCHANGE_INTERVAL, changes.changed())
            .await
            .is_some()
        {
            informed.clear();
        }
    }
}

/// Reads a segment from this lane's destinations.
async fn read_own(core: &Core, address: [u8; 32]) -> Option<Vec<u8>> {
    let records = core.backups.records();
    let hq = core.hq.enrollment();
    if records.targets().is_empty() {
        return None;
    }

    let media = core.backups.media.clone()?;
    let work = async move {
        Ok(records.keys().find_map(|key| {
            records.targets().iter().find_map(|target| {
                let blobs = media.open(&target.destination, key, hq.as_ref()).ok()?;
                Vault::new(blobs, key).segment(&address).ok()?
            })
        }))
    };
    timeout(
        core.clock.as_ref(),
        SEGMENT_TIMEOUT,
        on_worker(&core.disk, work),
    )
    .await?
    .ok()?
}

impl Core {
    /// Reads a segment from the backups of this lane or of a reachable peer. The caller must verify it.
    pub(crate) async fn segment_from_backup(&self, id: SegmentId) -> Option<Vec<u8>> {
        let address = backup::segment_address(id.first_seq, id.end);
        if let Some(bytes) = read_own(self, address).await {
            return Some(bytes);
        }
        let holders = self.backups.records().peers_with_backups();
        for lane in self.lanes().ok()? {
            if holders.contains(&lane.lane)
                && self.can_reach(&lane)
                && let Some(bytes) = ask(self, &PeerId(lane.peer), Call::Segment(address)).await
            {
                return Some(ByteBuf::into_vec(bytes));
            }
        }
        None
    }
}
