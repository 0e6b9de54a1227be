//! Describes what head office lacks, for this lane's status.

use std::collections::VecDeque;

use api::HqStatus;
use i18n::{Language, hq};
use ledger::{LaneId, LaneRecord, Seq};
use model::LocalTime;
use replica::HqSync;
use storage::Journal;
use sync::{HqLinkError, SyncProblem, UploadStatus};
use tokio::sync::watch;

use crate::register::handle::ReceiptMark;

/// Combines the uploader's status with the entries that are too new for it, so that a sale shows as missing
/// as soon as it is complete.
pub struct HqStatusBuilder {
    hq_sync: watch::Receiver<Option<HqSync>>,
    /// Head office's URL and the status of the upload to it, or `None` if the store is not enrolled.
    upload: Option<(String, watch::Receiver<UploadStatus>)>,
    journal: Journal,
    /// This lane's receipts that the uploader has not counted yet, oldest first.
    uncounted: VecDeque<ReceiptMark>,
}

impl HqStatusBuilder {
    pub fn new(mut hq_sync: watch::Receiver<Option<HqSync>>, journal: Journal) -> HqStatusBuilder {
        HqStatusBuilder {
            upload: current_upload(&mut hq_sync),
            hq_sync,
            journal,
            uncounted: VecDeque::new(),
        }
    }

    pub fn has_changed(&self) -> bool {
        let mut upload = self.upload.iter();
        self.hq_sync.has_changed().unwrap_or(false)
            || upload.any(|(_, upload)| upload.has_changed().unwrap_or(false))
    }

    pub fn record_receipt(&mut self, mark: ReceiptMark) {
        if self.hq_sync.borrow().is_some() {
            self.uncounted.push_back(mark);
        }
    }

    /// Builds the status, except for [`HqStatus::published`]. `local_time` converts Unix milliseconds.
    pub fn build(
        &mut self,
        lanes: &[LaneRecord],
        language: Language,
        local_time: impl FnOnce(u64) -> LocalTime,
    ) -> HqStatus {
        if self.hq_sync.has_changed().unwrap_or(false) {
            self.upload = current_upload(&mut self.hq_sync);
        }
        let Some((url, upload)) = &mut self.upload else {
            return HqStatus::default();
        };

        let upload = upload.borrow_and_update();
        self.uncounted
            .retain(|mark| mark.seq >= upload.uncounted_from);

        let mut heads = self.journal.heads();
        for record in lanes {
            let head = heads.entry(record.lane).or_default();
            *head = std::cmp::max_by_key(*head, record.head, |head| head.next_seq);
        }
        let missing = heads
            .iter()
            .map(|(lane, head)| upload.missing_entries(*lane, head.next_seq));

        let name = |lane: LaneId| {
            let record = lanes.iter().find(|record| record.lane == lane);
            record.map_or_else(|| lane.short(), |record| record.name.clone())
        };
        let since = upload.since_ms.map(local_time);

        HqStatus {
            configured: true,
            address: Some(url.clone()),
            lag_entries: failpoints::instead("hq-lag-hidden", 0, missing.sum::<Seq>()),
            lag_sales: upload.sales + self.uncounted.len() as u64,
            lag_since: since.or(self.uncounted.front().map(|mark| mark.at)),
            syncing_lane: upload.syncing_lane.map(name),
            quarantined_entries: upload.quarantined_entries,
            forked_lanes: upload.forks.keys().copied().map(name).collect(),
            published: 0,
            problem: upload
                .problem
                .as_ref()
                .map(|problem| describe(problem, name, language)),
        }
    }
}

fn current_upload(
    hq_sync: &mut watch::Receiver<Option<HqSync>>,
) -> Option<(String, watch::Receiver<UploadStatus>)> {
    let hq_sync = hq_sync.borrow_and_update();
    let hq_sync = hq_sync.as_ref()?;
    Some((hq_sync.enrollment.url().to_owned(), hq_sync.status()))
}

fn describe(problem: &SyncProblem, name: impl Fn(LaneId) -> String, language: Language) -> String {
    match problem {
        SyncProblem::NotContacted => hq::NOT_CONTACTED.localize(language).to_owned(),
        SyncProblem::Link(HqLinkError::Unreachable(reason)) => {
            hq::Unreachable { reason }.localize(language)
        }
        SyncProblem::Link(HqLinkError::Refused(reason)) => {
            hq::Refused { reason }.localize(language)
        }
        SyncProblem::Forked(lane) => hq::Forked { lane: name(*lane) }.localize(language),
        SyncProblem::Stuck { lane, reason } => hq::Stuck {
            lane: name(*lane),
            reason,
        }
        .localize(language),
    }
}
