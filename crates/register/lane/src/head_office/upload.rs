//! Connects the uploader to this lane's journals and to its peers.

use std::time::Duration;

use futures::future::join_all;
use ledger::{Entry, Head, LaneId, LaneRecord, Seq, StoreView};
use providers::StreamClass;
use replica::MembershipFault;
use sync::{CommittedStateError, SyncRole, UploadSource};
use tokio::sync::watch;
use wire::{
    Heads, HqHeartbeat, HqJournals, HqLane, HqRoster, HqSyncReport, LaneRequest, LaneResponse,
};

use super::card_results::PaymentCursor;
use super::health;
use crate::shared::Core;

/// The file that holds head office's last known heads. It affects only the status, and can be deleted.
const HEADS_FILE: &str = "hq-heads";
const REPORT_TIMEOUT: Duration = Duration::from_millis(500);

/// Returns the lanes in the committed state, or none if it cannot be read.
pub fn lane_records(core: &Core) -> Vec<LaneRecord> {
    // Every caller does nothing for an empty list, and reads again after the next change or report.
    core.state.view(|store| store.lanes()).unwrap_or_default()
}

pub fn saved_heads(core: &Core) -> HqJournals {
    // The heads affect only the status, and head office sends them again.
    let bytes = storage::read_checked(core.disk.as_ref(), HEADS_FILE)
        .ok()
        .flatten();
    wire::decode(&bytes.unwrap_or_default()).unwrap_or_default()
}

/// The journals on this lane: its own and the replicas.
impl UploadSource for Core {
    fn heads(&self) -> Heads {
        self.journal.heads()
    }

    fn read(
        &self,
        lane: LaneId,
        from: Seq,
        entries_max: usize,
        bytes_max: usize,
    ) -> Result<Vec<Entry>, CommittedStateError> {
        let entries = self.journal.read(lane, from, entries_max, bytes_max);
        entries.map_err(|error| CommittedStateError(error.to_string()))
    }

    fn buffered_end(&self, lane: LaneId) -> Option<Seq> {
        self.replica.buffered_end(lane)
    }

    fn sealed_position(&self, lane: LaneId, next_seq: Seq) -> Option<Head> {
        let journal = &self.journal;
        let is_sealed = next_seq <= journal.base(lane).ok()?.next_seq;
        is_sealed.then(|| journal.base_until(lane, next_seq).ok())?
    }

    fn sign(&self, entries: &mut [Entry]) {
        self.replica.sign_own_entries(entries);
    }

    fn committed_head(&self, lane: LaneId) -> Option<(ledger::Epoch, Head)> {
        let found = self.state.read_with_index(|index, tables| {
            let record = StoreView::new(tables).lane(lane).ok()??;
            Some((ledger::Epoch::of(index), record.head))
        });
        found.ok()?
    }

    fn roster(&self) -> HqRoster {
        // The upload must go on while the state is unreadable. The roster is sent again once it differs.
        let lanes = self.replica.known_lanes().unwrap_or_default();
        let lanes = lanes.into_iter().map(|record| HqLane {
            lane: record.lane,
            number: record.number,
            name: record.name,
            peer: record.peer,
        });
        HqRoster {
            store_name: self.identity.store_name.clone(),
            lanes: lanes.collect(),
        }
    }

    fn heartbeat(&self) -> Option<HqHeartbeat> {
        health::heartbeat(self)
    }

    fn awaits_card_results(&self) -> bool {
        let mut cursor = PaymentCursor::default();
        !cursor.next_references(self).is_empty() || !cursor.is_at_start()
    }

    fn record_time(&self, unix_ms: u64) {
        super::record_time(self, Some(unix_ms));
    }

    fn role(&self) -> SyncRole {
        if self
            .fault
            .borrow()
            .as_ref()
            .is_some_and(MembershipFault::stops_selling)
        {
            SyncRole::Excluded
        } else if self.is_leading() {
            SyncRole::Leader
        } else {
            SyncRole::Member
        }
    }

    fn save(&self, journals: &HqJournals) {
        let bytes = wire::encode(journals).unwrap_or_default();
        if let Err(error) = storage::write_checked(self.disk.as_ref(), HEADS_FILE, &bytes) {
            tracing::debug!(%error, "failed to save head office's heads");
        }
    }
}

/// Sends each new report to the connected peers, and records the vitals in their responses. A lost report is
/// replaced by the next one.
pub async fn send_reports(core: Core, mut reports: watch::Receiver<HqSyncReport>) {
    while reports.changed().await.is_ok() {
        let report = Box::new(reports.borrow_and_update().clone());
        let peers = core.connected_members();
        let requests = peers.iter().map(|peer| {
            let request = LaneRequest::HqSync(report.clone());
            core.rpc
                .call(peer, StreamClass::Control, request, REPORT_TIMEOUT)
        });
        let responses = join_all(requests).await;
        let lanes = lane_records(&core);
        let now = core.clock.monotonic_time();
        for (peer, response) in peers.iter().zip(responses) {
            if let Ok(LaneResponse::HqSyncNoted(Some(vitals))) = response
                && let Some(record) = lanes.iter().find(|record| record.peer == peer.0)
            {
                core.health.peers.lock().insert(record.lane, (now, vitals));
            }
        }
    }
}
