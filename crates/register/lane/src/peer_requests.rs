//! Answers the requests from peers that are not about replication.

use std::sync::Arc;

use async_trait::async_trait;
use catalog::Reference as _;
use ledger::{LaneId, StoreView, TableError};
use model::Approver;
use peripherals::PrintHandle;
use providers::PeerId;
use wire::{LaneRequest, LaneResponse};

use crate::access::sessions::{self, OfficeAccess};
use crate::backups::BackupService;
use crate::checkout::approvals::Approvals;
use crate::customers::gossip;
use crate::monitoring::recordings;
use crate::shared::Core;
use crate::shared::health::vitals;

pub struct PeerRequests {
    pub core: Core,
    pub approvals: Arc<Approvals>,
    pub office: Arc<OfficeAccess>,
    pub backups: Arc<BackupService>,
    pub print: PrintHandle,
}

fn refused(reason: impl ToString) -> LaneResponse {
    LaneResponse::Refused {
        reason: reason.to_string(),
    }
}

#[async_trait]
impl replica::Application for PeerRequests {
    async fn answer(&self, peer: PeerId, lane: LaneId, request: LaneRequest) -> LaneResponse {
        match request {
            LaneRequest::Vitals => LaneResponse::HqSyncNoted(vitals(&self.core)),
            LaneRequest::HqSync(report) => {
                let report = (self.core.clock.monotonic_time(), *report);
                self.core
                    .hq_reports
                    .send_modify(|all| drop(all.insert(lane, report)));
                LaneResponse::HqSyncNoted(vitals(&self.core))
            }
            LaneRequest::RequestApproval(approval) => {
                self.approvals
                    .receive_request(lane, peer, approval.map(|approval| *approval));
                LaneResponse::ApprovalShown
            }
            LaneRequest::Approve { id, by } => self.approve(lane, &id, by).await,
            LaneRequest::Decline { id, by } => LaneResponse::Approved {
                refused: self.approvals.apply_remote_decline(&id, by).await,
            },
            LaneRequest::Print(job) => match self.print.receive_job(job).await {
                Ok(()) => LaneResponse::PrintJobQueued,
                Err(reason) => refused(reason),
            },
            LaneRequest::Customers(offer) => {
                let received = gossip::receive(&self.core, &peer, offer);
                received.await.map_or_else(refused, LaneResponse::Customers)
            }
            LaneRequest::OfficeAccess(call) => {
                sessions::answer_peer(&self.office, &call).unwrap_or_else(refused)
            }
            LaneRequest::Backups(call) => {
                let answer = crate::backups::peers::answer(&self.core, &self.backups, lane, &call);
                answer.await.unwrap_or_else(refused)
            }
            LaneRequest::Photos(digests) => {
                LaneResponse::Photos(self.core.read_photos(digests).await)
            }
            LaneRequest::Recording(day) => {
                let answer = recordings::answer(&self.core, &day).await;
                answer.unwrap_or_else(|| refused("the recording cannot be read"))
            }
            _ => refused("this request is not allowed on this stream"),
        }
    }
}

impl PeerRequests {
    /// Executes this lane's pending command after it was approved at another lane.
    async fn approve(&self, lane: LaneId, id: &str, by: Approver) -> LaneResponse {
        let found = self.core.state.read(|tables| {
            let store = StoreView::new(tables);
            Ok::<_, TableError>((store.lane(lane)?, store.settings().language))
        });
        match found {
            Ok(Ok((Some(record), language))) if record.is_member() => {
                let approved =
                    self.approvals
                        .apply_remote_approval(id, by, record.number, language);
                LaneResponse::Approved {
                    refused: approved.await,
                }
            }
            Ok(Ok(_)) => refused("your lane is not known here yet"),
            Ok(Err(error)) => refused(error),
            Err(error) => refused(error),
        }
    }
}
