//! Remote approvals between lanes. Lanes talk directly, so no quorum is needed. Only the answers are
//! written to disk.
//!
//! A lane broadcasts its cashier's request to every reachable peer. It repeats the request every
//! [`BROADCAST_INTERVAL`], so that peers that connect later also show it. A request expires once it is no
//! longer repeated, so it disappears even if its lane crashes.
//!
//! The approver's PIN is verified at the lane where it is entered. That lane notifies the requesting lane,
//! whose register either executes the command once or reports that the request no longer applies.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use api::{CommandOutput, CommandRequest, CommandResult, LaneProblem, request};
use catalog::{EmployeeId, Language};
use futures::future::join_all;
use i18n::approval;
use itertools::Itertools;
use ledger::LaneId;
use model::{
    ApprovalOutcome, ApprovalRequest, Approver, ClosedApproval, Command, Event, Pin, Refusal,
    SessionCommand, SessionEvent,
};
use parking_lot::Mutex;
use peripherals::RegisterState;
use providers::{PeerId, StreamClass};
use sale::OpenApprovalRequest;
use tokio::sync::watch;
use wire::{LaneRequest, LaneResponse};

use super::Checkout;
use crate::access::Caller;
use crate::guesses;
use crate::register::handle::RegisterHandle;
use crate::register::inputs::{ApprovedBy, Input};
use crate::shared::{Answer, Core};

/// How long a request stays open before the cashier must ask again.
const REQUEST_TTL: Duration = Duration::from_secs(120);
/// How often an open request is broadcast to the other lanes.
const BROADCAST_INTERVAL: Duration = Duration::from_secs(2);
/// Another lane's request expires if it is not repeated within this time.
const REMOTE_REQUEST_TTL: Duration = Duration::from_secs(7);
/// The timeout for sending a broadcast to one lane.
const BROADCAST_TIMEOUT: Duration = Duration::from_secs(1);
/// How long the requesting lane may take to execute an approved command.
const EXECUTE_TIMEOUT: Duration = Duration::from_secs(5);

/// This lane's open approval request.
#[derive(Clone)]
struct LocalRequest {
    open: Arc<OpenApprovalRequest>,
    /// The expiry time on the lane's monotonic clock.
    until: Duration,
}

/// Another lane's open approval request.
struct RemoteRequest {
    asked: ApprovalRequest,
    peer: PeerId,
    /// When the request was last received, on this lane's monotonic clock.
    received_at: Duration,
}

/// The approval requests that a lane displays.
#[derive(Clone, Default, PartialEq)]
pub struct ApprovalState {
    /// The open requests. This lane's request comes first.
    pub open: Vec<ApprovalRequest>,
    /// This lane's most recently closed request.
    pub closed: Option<Box<ClosedApproval>>,
}

pub struct Approvals {
    core: Core,
    register: RegisterHandle,
    own: watch::Sender<Option<LocalRequest>>,
    remote: Mutex<BTreeMap<LaneId, RemoteRequest>>,
    /// The open requests and the outcome of this lane's last one.
    pub open_requests: watch::Sender<ApprovalState>,
    /// Held while this lane's request is being answered or withdrawn, so that it has exactly one outcome.
    turn: tokio::sync::Mutex<()>,
}

/// Returns the employee who approved or declined a request, if the event records that.
fn answered_by(event: &Event) -> Option<Approver> {
    match event {
        Event::Session(
            SessionEvent::Approved { by, name, role, .. }
            | SessionEvent::ApprovedRemotely { by, name, role, .. }
            | SessionEvent::ApprovalDeclined { by, name, role, .. },
        ) => Some(Approver {
            employee: by.clone(),
            name: name.clone(),
            role: *role,
        }),
        Event::Training(model::TrainingEvent::Training { event }) => answered_by(event),
        _ => None,
    }
}

impl Approvals {
    pub fn new(core: Core, register: RegisterHandle) -> Arc<Approvals> {
        Arc::new(Approvals {
            core,
            register,
            own: watch::Sender::new(None),
            remote: Mutex::default(),
            open_requests: watch::Sender::default(),
            turn: Default::default(),
        })
    }

    /// Records another lane's current approval request. `None` means that the lane has no open request.
    pub fn receive_request(&self, lane: LaneId, peer: PeerId, asked: Option<ApprovalRequest>) {
        let received_at = self.core.clock.monotonic_time();
        match asked {
            Some(asked) => {
                let request = RemoteRequest {
                    asked,
                    peer,
                    received_at,
                };
                self.remote.lock().insert(lane, request)
            }
            None => self.remote.lock().remove(&lane),
        };
        self.publish();
    }

    fn find_remote(&self, id: &str) -> Option<(ApprovalRequest, PeerId)> {
        let remote = self.remote.lock();
        let found = remote.values().find(|other| other.asked.id == id)?;
        Some((found.asked.clone(), found.peer.clone()))
    }

    fn own_request(&self) -> Option<ApprovalRequest> {
        Some(self.own.borrow().as_ref()?.open.request.clone())
    }

    fn publish(&self) {
        let own = self.own_request();
        let remote = self.remote.lock();
        let others = remote.values().map(|other| other.asked.clone());
        let others = others.sorted_by_key(|asked| asked.lane_number);
        drop(remote);

        let asked = own.into_iter().chain(others).collect_vec();
        self.open_requests.send_if_modified(|shown| {
            let changed = shown.open != asked;
            shown.open = asked;
            changed
        });
    }

    /// Executes this lane's request `id` after another lane has approved it. Returns `None` on success, or a
    /// localized error for the approver.
    pub async fn apply_remote_approval(
        &self,
        id: &str,
        by: Approver,
        lane_number: u32,
        language: Language,
    ) -> Option<String> {
        let by = ApprovedBy::Remote {
            approver: by,
            lane_number,
        };
        match self.approve_own(id, by).await {
            Some(Ok(_)) => None,
            Some(Err(problem)) => Some(problem.message().to_owned()),
            None => Some(Refusal::ApprovalWithdrawn.localize(language).0),
        }
    }

    async fn approve_own(&self, id: &str, by: ApprovedBy) -> Option<CommandResult> {
        let _turn = self.turn.lock().await;
        let own = self.own.borrow().clone();
        let open = own.filter(|own| own.open.request.id == id)?.open;
        let result = self.register.submit(Input::Approved { open, by }).await;
        let mut events = result.iter().flat_map(|done| &done.events);
        if let Some(approver) = events.find_map(answered_by) {
            self.close(id, ApprovalOutcome::Approved { by: approver.name });
        }
        Some(result)
    }

    /// Closes this lane's request `id` after another lane has declined it. Returns `None` on success, or a
    /// localized error for the approver.
    pub async fn apply_remote_decline(&self, id: &str, by: Approver) -> Option<String> {
        let outcome = ApprovalOutcome::Declined { by: by.name };
        let was_open = self.close_in_turn(id, outcome).await;
        (!was_open).then(|| Refusal::ApprovalWithdrawn.localize(self.core.locale()).0)
    }

    async fn close_in_turn(&self, id: &str, outcome: ApprovalOutcome) -> bool {
        let _turn = self.turn.lock().await;
        self.close(id, outcome)
    }

    /// Closes this lane's request `id`, and returns whether it was still open.
    fn close(&self, id: &str, outcome: ApprovalOutcome) -> bool {
        let mut taken = None;
        self.own.send_if_modified(|own| {
            taken = own.take_if(|own| own.open.request.id == id);
            taken.is_some()
        });
        let Some(taken) = taken else {
            return false;
        };
        let request = taken.open.request.clone();
        self.open_requests.send_modify(|shown| {
            shown.open.retain(|open| open.id != id);
            shown.closed = Some(Box::new(ClosedApproval { request, outcome }));
        });
        true
    }

    /// Expires old requests and broadcasts this lane's request to its peers.
    pub async fn run(self: Arc<Self>) {
        let mut own = self.own.subscribe();
        let mut shown = self.open_requests.subscribe();
        let mut register = self.register.state.clone();
        let mut has_broadcast = false;
        loop {
            let has_request = own.borrow_and_update().is_some();
            let is_quiet = shown.borrow_and_update().open.is_empty();
            let is_due = tokio::select! {
                biased;
                // These cannot fail, because `self` owns both senders.
                _ = own.changed() => true,
                _ = shown.changed() => false,
                changed = register.changed(), if has_request => match changed {
                    Ok(()) => false,
                    Err(_) => return,
                },
                () = self.core.clock.sleep(BROADCAST_INTERVAL), if !is_quiet => true,
            };
            self.expire_requests(&register.borrow_and_update().clone());
            let asked = self.own_request();
            if (asked.is_some() && is_due) || (asked.is_none() && has_broadcast) {
                has_broadcast = asked.is_some();
                self.broadcast(asked).await;
            }
        }
    }

    fn expire_requests(&self, state: &RegisterState) {
        let now = self.core.clock.monotonic_time();
        let is_over =
            |own: &LocalRequest| now >= own.until || !own.open.is_valid_for(&state.register);
        let over = self.own.borrow().clone().filter(is_over);
        // While an approval is being executed, the register changes before the outcome is recorded.
        if let (Some(over), Ok(_turn)) = (over, self.turn.try_lock()) {
            self.close(&over.open.request.id, ApprovalOutcome::Withdrawn);
        }
        self.remote
            .lock()
            .retain(|_, other| now.saturating_sub(other.received_at) < REMOTE_REQUEST_TTL);
        self.publish();
    }

    /// Sends this lane's current request to every reachable peer.
    async fn broadcast(&self, asked: Option<ApprovalRequest>) {
        let peers = self.core.connected_members();
        let calls = peers.iter().map(|peer| {
            let request = LaneRequest::RequestApproval(asked.clone().map(Box::new));
            self.core
                .rpc
                .call(peer, StreamClass::Control, request, BROADCAST_TIMEOUT)
        });
        for result in join_all(calls).await {
            // Failures are harmless: an open request is repeated soon, and a withdrawn request expires.
            if let Err(error) = result {
                tracing::debug!(%error, "failed to send an approval request to a peer");
            }
        }
    }
}

impl request::approvals::Handler for Checkout {
    type Caller = Caller;
    type Error = LaneProblem;

    async fn ask(
        &self,
        _: &Caller,
        command: Box<Command>,
        reason: String,
    ) -> Answer<Box<ApprovalRequest>> {
        let mut id = [0; 8];
        self.store.core.random.fill(&mut id);
        let id = format!("{:016x}", u64::from_be_bytes(id));

        // The dry run reveals whether a code in the command is right, so it counts as a guess.
        let limit = guesses::has_guessable_code(&command).then_some(&self.guesses);
        let now = self.store.core.clock.monotonic_time();
        let open = self.store.with_context(|register, context| {
            limit.map_or(Ok(()), |limit| limit.check_allowed(now))?;
            OpenApprovalRequest::new(register, id, &command, &reason, context)
        });

        let open = open?.map_err(|refusal| {
            if guesses::is_miss(&refusal, guesses::is_tender(&command))
                && let Some(limit) = limit
            {
                limit.record_miss(now);
            }
            self.store.refusal_problem(refusal)
        })?;

        let request = open.request.clone();
        let approvals = &self.approvals;
        approvals.own.send_replace(Some(LocalRequest {
            open: Arc::new(open),
            until: self.store.core.clock.monotonic_time() + REQUEST_TTL,
        }));
        approvals.publish();
        Ok(Box::new(request))
    }

    async fn approve(
        &self,
        _: &Caller,
        id: String,
        employee: EmployeeId,
        pin: Pin,
    ) -> Answer<CommandOutput> {
        let approvals = &self.approvals;
        let Some((asked, peer)) = approvals.find_remote(&id) else {
            let by = ApprovedBy::Local { employee, pin };
            let answer = approvals.approve_own(&id, by).await;
            return answer.unwrap_or_else(|| Err(self.approval_gone()));
        };
        let input = Input::ApproveRemotely {
            asked: Box::new(asked.clone()),
            employee,
            pin,
        };
        let done = self.store.register.submit(input).await?;
        let by = done.events.iter().find_map(answered_by);
        let by = by.ok_or_else(|| self.approval_gone())?;
        let request = LaneRequest::Approve { id: asked.id, by };
        self.send_answer(&peer, asked.lane_name, request).await?;
        Ok(done)
    }

    async fn decline(
        &self,
        _: &Caller,
        id: String,
        employee: EmployeeId,
        pin: Pin,
    ) -> Answer<CommandOutput> {
        let approvals = &self.approvals;
        let asked = self
            .approval_requests()
            .into_iter()
            .find(|asked| asked.id == id);
        let asked = Box::new(asked.ok_or_else(|| self.approval_gone())?);

        let input = Input::Decline {
            asked,
            employee,
            pin,
        };
        let done = self.store.register.submit(input).await?;
        let by = done.events.iter().find_map(answered_by);
        let by = by.ok_or_else(|| self.approval_gone())?;

        if let Some((asked, peer)) = approvals.find_remote(&id) {
            let request = LaneRequest::Decline { id: asked.id, by };
            self.send_answer(&peer, asked.lane_name, request).await?;
        } else if !approvals
            .close_in_turn(&id, ApprovalOutcome::Declined { by: by.name })
            .await
        {
            return Err(self.approval_gone());
        }
        Ok(done)
    }

    async fn withdraw(&self, _: &Caller, id: String) -> Answer<()> {
        let was_open = self
            .approvals
            .close_in_turn(&id, ApprovalOutcome::Withdrawn)
            .await;
        if was_open {
            Ok(())
        } else {
            Err(self.approval_gone())
        }
    }
}

impl Checkout {
    /// Returns the open approval requests from this lane and its reachable peers.
    pub fn approval_requests(&self) -> Vec<ApprovalRequest> {
        self.approvals.open_requests.borrow().open.clone()
    }

    /// Executes a command. If it answers this lane's approval request, it takes turns with the answers from
    /// other lanes, so that only one of them executes the requested command.
    pub(crate) async fn execute_in_turn(&self, mut request: CommandRequest) -> CommandResult {
        let approvals = &self.approvals;
        let answered = match &mut request.command {
            Command::Session(SessionCommand::Approved { request, .. }) => request.take(),
            _ => None,
        };
        let Some(id) = answered else {
            return self.store.register.execute(request).await;
        };
        let turn = approvals.turn.lock().await;
        let closed = approvals.open_requests.borrow().closed.clone();
        if closed.is_some_and(|closed| {
            closed.request.id == id && closed.outcome != ApprovalOutcome::Withdrawn
        }) {
            return Err(self.approval_gone());
        }
        let result = self.store.register.execute(request).await;
        drop(turn);
        // The request could not expire while the turn was held.
        let state = self.store.register.state.borrow().clone();
        approvals.expire_requests(&state);
        result
    }

    /// Sends an approver's answer to the requesting lane, and waits for that lane to act on it.
    async fn send_answer(&self, peer: &PeerId, lane: String, request: LaneRequest) -> Answer<()> {
        let rpc = &self.store.core.rpc;
        let answer = rpc.call(peer, StreamClass::Control, request, EXECUTE_TIMEOUT);
        match answer.await {
            Ok(LaneResponse::Approved { refused: None }) => Ok(()),
            Ok(LaneResponse::Approved {
                refused: Some(message),
            }) => Err(LaneProblem::Conflict { message }),
            other => {
                tracing::debug!(?other, "the requesting lane did not confirm the approval");
                let language = self.store.view.borrow().language;
                let message = approval::Unconfirmed { lane }.localize(language);
                Err(LaneProblem::Unavailable { message })
            }
        }
    }

    fn approval_gone(&self) -> LaneProblem {
        let language = self.store.view.borrow().language;
        LaneProblem::from_refusal(Refusal::ApprovalWithdrawn, language)
    }
}
