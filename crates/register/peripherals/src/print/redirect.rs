//! Redirects print jobs from a failing printer to another lane's printer.
//!
//! The other lane adds the jobs to its own queue, so they survive a restart there. Before a job is sent, it
//! is marked as possibly printed. If this lane cannot tell whether the job arrived, it keeps the job and
//! prints it as a reprint. The other lane remembers the jobs it has received and never accepts a job twice.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use catalog::{Language, Locale};
use devices::Document;
use i18n::{Text, unsent};
use ledger::LaneRecord;
use providers::{NetworkError, PeerId, StreamClass};
use replica::RpcError;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_bytes::ByteBuf;
use tokio::sync::{oneshot, watch};
use wire::{ForwardedPrintJob, LaneRequest, LaneResponse};

use super::{PrintHandle, PrintJobInfo, ReceiptPrinter, RedirectBatch, RedirectOutcome};
use crate::Services;

/// How long a lane may take to accept a job.
const ACCEPT_TIMEOUT: Duration = Duration::from_secs(3);
/// How often to check whether jobs have been stuck for too long.
const POLL_INTERVAL: Duration = Duration::from_secs(5);

/// The result of redirecting print jobs to another lane.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct RedirectedJobs {
    pub lane_number: u32,
    pub lane_name: String,
    pub jobs: usize,
}

impl RedirectedJobs {
    pub fn localize(&self, language: Language) -> String {
        let count = self.jobs;
        let lane = &self.lane_name;
        unsent::Redirected { count, lane }.localize(language)
    }
}

/// The reason that no print job could be redirected.
#[derive(Clone, Debug, PartialEq, Eq, derive_more::Display)]
#[display("{}", self.localize(Locale::default()))]
pub enum RedirectError {
    NoJobs,
    InProgress,
    NoLane,
    /// The other lanes refused, with these localized reasons.
    Refused(String),
    Unreadable(String),
}

/// Redirects print jobs to other lanes. Clones refer to the same spooler.
#[derive(Clone)]
pub struct PrintRedirector {
    pub(crate) services: Services,
    pub(crate) print: PrintHandle,
}

impl PrintRedirector {
    /// Redirects the queued jobs to the lane with the given number, or to the first lane that can print them.
    pub async fn redirect_jobs(&self, to: Option<u32>) -> Result<RedirectedJobs, RedirectError> {
        if self.print.jobs().is_empty() {
            return Err(RedirectError::NoJobs);
        }
        let lanes = self.candidate_lanes(to)?;
        if lanes.is_empty() {
            return Err(RedirectError::NoLane);
        }

        let (done, sent) = oneshot::channel();
        let redirector = self.clone();
        // Use a separate task, so that the transfer completes even if the caller stops waiting.
        providers::spawn(async move { drop(done.send(redirector.transfer(&lanes).await)) });
        sent.await.unwrap_or(Err(RedirectError::InProgress))
    }

    fn candidate_lanes(&self, to: Option<u32>) -> Result<Vec<LaneRecord>, RedirectError> {
        let mut lanes = self
            .services
            .state
            .view(|store| store.lanes())
            .map_err(|error| RedirectError::Unreadable(error.to_string()))?;
        lanes.retain(|lane| lane.is_member() && lane.lane != self.services.identity.lane);
        lanes.retain(|lane| to.is_none_or(|number| lane.number == number));
        Ok(lanes)
    }

    /// Offers the jobs to each lane in turn until one accepts some of them.
    async fn transfer(&self, lanes: &[LaneRecord]) -> Result<RedirectedJobs, RedirectError> {
        let batch = self.print.hand_over().await;
        let RedirectBatch { jobs, outcomes } = batch.ok_or(RedirectError::InProgress)?;

        if jobs.is_empty() {
            // The last job was printed here in the meantime.
            return Err(RedirectError::NoJobs);
        }

        let jobs: Vec<ForwardedPrintJob> = jobs
            .into_iter()
            .map(|(listed, document)| self.to_wire(listed, &document))
            .collect();

        let mut refusals = Vec::new();
        let mut gone = BTreeMap::new();
        let mut sent = None;
        for lane in lanes {
            debug_assert!(gone.is_empty(), "at most one lane receives the jobs");
            let refusal = self.send_to_lane(lane, &jobs, &mut gone).await;

            let taken = gone
                .values()
                .filter(|gone| **gone == RedirectOutcome::Accepted)
                .count();
            if taken > 0 {
                sent = Some(RedirectedJobs {
                    lane_number: lane.number,
                    lane_name: lane.name.clone(),
                    jobs: taken,
                });
            }

            refusals.extend(refusal.map(|why| format!("{}: {why}", lane.name)));
            // Once a lane may have a job, offering it to another lane could print it twice.
            if !gone.is_empty() {
                break;
            }
        }

        // This fails only if the lane is shutting down.
        drop(outcomes.send(gone));
        sent.ok_or_else(|| RedirectError::Refused(refusals.join("; ")))
    }

    fn to_wire(&self, listed: PrintJobInfo, document: &Document) -> ForwardedPrintJob {
        let document = serde_json::to_vec(document).expect("plain data always encodes");
        ForwardedPrintJob {
            from: self.services.identity.lane,
            number: listed.number,
            created_at_ms: listed.made_at_ms,
            title: listed.title,
            document: ByteBuf::from(document),
        }
    }

    /// Sends jobs to a lane until the lane stops accepting them. Each job that the lane received, or may have
    /// received, is recorded in `outcomes`. Returns the reason for stopping early, if any.
    async fn send_to_lane(
        &self,
        lane: &LaneRecord,
        jobs: &[ForwardedPrintJob],
        outcomes: &mut BTreeMap<u64, RedirectOutcome>,
    ) -> Option<String> {
        let language = self.services.tentative.locale().language;
        let why = |text: Text| Some(text.localize(language).to_owned());

        let peer = PeerId(lane.peer.clone());
        if !self.services.network.connected_peers().contains(&peer) {
            return why(unsent::UNREACHABLE);
        }

        for job in jobs {
            let request = LaneRequest::Print(job.clone());
            let response =
                self.services
                    .rpc
                    .call(&peer, StreamClass::Control, request, ACCEPT_TIMEOUT);
            match response.await {
                Ok(LaneResponse::PrintJobQueued) => {
                    outcomes.insert(job.number, RedirectOutcome::Accepted);
                }
                Ok(LaneResponse::Refused { reason }) => return Some(reason),
                Ok(_) => return why(unsent::OTHER_VERSION),
                Err(error) => {
                    if may_have_arrived(&error) {
                        outcomes.insert(job.number, RedirectOutcome::Unknown);
                    }
                    tracing::warn!(%error, lane = lane.name, "a redirected print job may not have arrived");
                    return why(unsent::NO_RESPONSE);
                }
            }
        }
        None
    }

    /// Redirects stuck jobs automatically if the store's settings enable that. Runs until the lane closes.
    pub(crate) async fn run(self, mut printer: watch::Receiver<Option<Arc<dyn ReceiptPrinter>>>) {
        if printer.wait_for(Option::is_some).await.is_err() {
            return;
        }

        let mut since = None;
        loop {
            self.services.clock.sleep(POLL_INTERVAL).await;
            let now = self.services.clock.monotonic_time();
            if !self.is_stuck() {
                since = None;
                continue;
            }

            let stuck_for = now.saturating_sub(*since.get_or_insert(now));
            // The jobs stay here until a later round can read the setting.
            let Ok(settings) = self.services.tentative.settings() else {
                continue;
            };
            let after_s = settings.print_redirect_after_s;
            if after_s == 0 || stuck_for < Duration::from_secs(u64::from(after_s)) {
                continue;
            }

            since = None;
            match self.redirect_jobs(None).await {
                Ok(sent) => tracing::info!(?sent, "redirected print jobs to another lane"),
                Err(why) => tracing::warn!(%why, "failed to redirect print jobs"),
            }
        }
    }

    /// Whether jobs are queued for a printer that has a fault.
    fn is_stuck(&self) -> bool {
        let status = self.print.status.borrow();
        let printer = status.as_ref();
        printer.is_some_and(|printer| printer.waiting > 0 && printer.error.is_some())
    }
}

fn may_have_arrived(error: &RpcError) -> bool {
    match error {
        RpcError::Timeout(..) | RpcError::Network(NetworkError::Closed(_)) => true,
        RpcError::Network(_) | RpcError::Busy(_) | RpcError::Wire(_) => false,
    }
}
