//! Sends requests to other lanes over long-lived streams, one per lane and traffic class.
//!
//! A stream is opened on first use and then kept open. Responses are matched to requests by id, so many
//! requests can be in flight at once. If a stream breaks, its requests fail and the next request opens a new
//! stream. This layer never retries.
//!
//! A running lane introduces itself on every stream. Most requests may be sent only to members. Such a
//! request is held until the remote process has identified itself and [`crate::cluster::incarnations`] has
//! decided whether to accept that process. If the process is not accepted, the request fails.

use std::collections::{BTreeMap, VecDeque};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use bytes::Bytes;
use ledger::{Head, Incarnation, LaneId};
use providers::{
    FrameSink, FrameSource, NetworkError, PeerId, SharedClock, SharedNetwork, StreamClass, timeout,
};
use tokio::sync::{mpsc, oneshot, watch};
use wire::{Frame, Hello, LaneRequest, LaneResponse, WireError};

use crate::cluster::incarnations::IncarnationRegistry;
use crate::lock;

/// The maximum number of requests in flight on one stream. Further requests are rejected.
const PENDING_MAX: usize = 1024;
/// After a failed dial, requests to that lane fail immediately for this long.
const REDIAL_DELAY: Duration = Duration::from_millis(200);
/// How often to check whether the remote process has been accepted, while requests are waiting for that
/// decision.
const POLL_INTERVAL: Duration = Duration::from_millis(50);

#[derive(Debug, Clone, thiserror::Error)]
pub enum RpcError {
    #[error(transparent)]
    Network(#[from] NetworkError),
    #[error("{0} did not answer within {1:?}")]
    Timeout(PeerId, Duration),
    #[error("too many requests to {0} are in flight")]
    Busy(PeerId),
    #[error("the process that answers as {0} has not been accepted as that lane")]
    NotAccepted(PeerId),
    #[error(transparent)]
    Wire(#[from] WireError),
}

type InFlight = Arc<Mutex<BTreeMap<u64, oneshot::Sender<Result<LaneResponse, RpcError>>>>>;

struct Call {
    request: LaneRequest,
    reply: oneshot::Sender<Result<LaneResponse, RpcError>>,
}

/// The data that a running lane needs to introduce itself and to decide which processes it accepts.
pub struct Introduction {
    pub hello: Hello,
    /// The journal head just after this incarnation recorded its startup in the journal. Nothing is sent
    /// until this is set.
    pub started: watch::Receiver<Option<Head>>,
    pub incarnations: Arc<IncarnationRegistry>,
}

/// A lane's RPC client for its peers.
pub struct RpcClient {
    network: SharedNetwork,
    clock: SharedClock,
    introduction: Option<Arc<Introduction>>,
    calls: Mutex<BTreeMap<(PeerId, StreamClass), mpsc::Sender<Call>>>,
}

impl RpcClient {
    /// Creates a client that does not introduce itself automatically.
    pub fn new(network: SharedNetwork, clock: SharedClock) -> Arc<RpcClient> {
        Arc::new(RpcClient {
            network,
            clock,
            introduction: None,
            calls: Mutex::default(),
        })
    }

    /// Creates a client for a running lane, which introduces itself on every stream.
    pub fn with_introduction(
        network: SharedNetwork,
        clock: SharedClock,
        introduction: Introduction,
    ) -> Arc<RpcClient> {
        Arc::new(RpcClient {
            network,
            clock,
            introduction: Some(Arc::new(introduction)),
            calls: Mutex::default(),
        })
    }

    /// Sends a request to `peer` and waits up to `limit` for the response.
    pub async fn call(
        &self,
        peer: &PeerId,
        class: StreamClass,
        request: LaneRequest,
        limit: Duration,
    ) -> Result<LaneResponse, RpcError> {
        let (reply, answered) = oneshot::channel();
        let calls = self.link(peer, class);
        calls
            .try_send(Call { request, reply })
            .map_err(|_| RpcError::Busy(peer.clone()))?;
        match timeout(self.clock.as_ref(), limit, answered).await {
            Some(Ok(result)) => result,
            Some(Err(_)) => Err(NetworkError::Closed("the link was shut down".to_owned()).into()),
            None => Err(RpcError::Timeout(peer.clone(), limit)),
        }
    }

    fn link(&self, peer: &PeerId, class: StreamClass) -> mpsc::Sender<Call> {
        let mut links = lock(&self.calls);
        let link = links
            .entry((peer.clone(), class))
            .or_insert_with(|| self.spawn(peer, class));
        if link.is_closed() {
            *link = self.spawn(peer, class);
        }
        link.clone()
    }

    fn spawn(&self, peer: &PeerId, class: StreamClass) -> mpsc::Sender<Call> {
        let (sender, calls) = mpsc::channel(PENDING_MAX);
        let link = Link {
            network: self.network.clone(),
            clock: self.clock.clone(),
            peer: peer.clone(),
            class,
            introduction: self.introduction.clone(),
            calls,
            next_id: 0,
        };
        providers::spawn(link.run());
        sender
    }
}

struct Link {
    network: SharedNetwork,
    clock: SharedClock,
    peer: PeerId,
    class: StreamClass,
    introduction: Option<Arc<Introduction>>,
    calls: mpsc::Receiver<Call>,
    next_id: u64,
}

/// The identity of the process at the other end of a stream, as far as it is known.
enum RemoteIdentity {
    /// The identity is not checked.
    Unchecked,
    Requested(oneshot::Receiver<Result<LaneResponse, RpcError>>),
    Known(LaneId, Incarnation, Head),
    /// The remote process did not identify itself.
    Unknown,
}

impl RemoteIdentity {
    /// Waits for the remote process to identify itself. Never completes unless the state is `Requested`.
    async fn resolve(&mut self) -> RemoteIdentity {
        let RemoteIdentity::Requested(answer) = self else {
            return std::future::pending().await;
        };
        match answer.await {
            Ok(Ok(LaneResponse::Hello(hello_response))) => RemoteIdentity::Known(
                hello_response.lane,
                hello_response.incarnation,
                hello_response.started,
            ),
            _ => RemoteIdentity::Unknown,
        }
    }
}

/// The reason a stream is no longer used.
enum CloseReason {
    Lost,
    WrongIncarnation(NetworkError),
}

/// Whether a request may be sent.
enum SendPermission {
    Granted,
    /// No decision has been made yet.
    Pending,
    Denied,
}

/// Whether a request may be sent to a process that has not been identified yet.
fn is_open_to_all(request: &LaneRequest) -> bool {
    matches!(
        request,
        LaneRequest::Hello(_) | LaneRequest::WhichIncarnation { .. } | LaneRequest::Join(_)
    )
}

impl Link {
    async fn run(mut self) {
        while let Some(first) = self.calls.recv().await {
            match self.network.open(&self.peer, self.class).await {
                Ok(stream) => {
                    let ended = self.drive_stream(first, stream.sink, stream.source).await;
                    if let CloseReason::WrongIncarnation(error) = ended {
                        self.fail_until_redial(&error).await;
                    }
                }
                Err(error) => {
                    let _ = first.reply.send(Err(error.clone().into()));
                    self.fail_until_redial(&error).await;
                }
            }
        }
    }

    async fn fail_until_redial(&mut self, error: &NetworkError) {
        let pause = self.clock.sleep(REDIAL_DELAY);
        tokio::pin!(pause);
        loop {
            tokio::select! {
                biased;
                () = &mut pause => return,
                call = self.calls.recv() => match call {
                    Some(call) => { let _ = call.reply.send(Err(error.clone().into())); }
                    None => return,
                },
            }
        }
    }

    /// Writes requests until the stream ends. A separate task reads the responses, so that writing never
    /// blocks reading.
    async fn drive_stream(
        &mut self,
        first: Call,
        mut sink: Box<dyn FrameSink>,
        source: Box<dyn FrameSource>,
    ) -> CloseReason {
        let in_flight: InFlight = Arc::default();
        let (ended, mut end) = oneshot::channel();
        providers::spawn(read_responses(source, in_flight.clone(), ended));
        let mut remote = RemoteIdentity::Unchecked;
        let mut next = Some(first);
        let mut held = VecDeque::new();
        if let Some(introduction) = self.introduction.clone() {
            let mut started = introduction.started.clone();
            let Ok(started) = started.wait_for(Option::is_some).await.map(|head| *head) else {
                return CloseReason::Lost;
            };
            let (reply, answered) = oneshot::channel();
            let request = LaneRequest::Hello(Hello {
                started,
                ..introduction.hello
            });
            remote = RemoteIdentity::Requested(answered);
            held.extend(next.replace(Call { request, reply }));
        }
        let error = loop {
            let call = match next.take() {
                Some(call) => Some(call),
                None => tokio::select! {
                    biased;
                    error = &mut end => {
                        break error.unwrap_or(NetworkError::Closed("reader ended".to_owned()));
                    }
                    known = remote.resolve() => {
                        self.record_identity(&known);
                        remote = known;
                        None
                    }
                    () = self.clock.sleep(POLL_INTERVAL), if !held.is_empty() => None,
                    call = self.calls.recv() => match call {
                        Some(call) => Some(call),
                        None => break NetworkError::Closed("shut down".to_owned()),
                    },
                },
            };
            let sink = sink.as_mut();
            let sent = self.send_or_hold(call, &mut held, &remote, sink, &in_flight);
            if let Err(error) = sent.await {
                break error;
            }
            if self.is_wrong_incarnation(&remote) {
                let reason = "it is connected to another process of that lane";
                break NetworkError::Closed(reason.to_owned());
            }
        };
        fail_all(&in_flight, held, &error);
        if self.is_wrong_incarnation(&remote) {
            return CloseReason::WrongIncarnation(error);
        }
        CloseReason::Lost
    }

    /// Sends `call` immediately if it does not require an accepted peer. Otherwise, adds it to `held` and
    /// sends any held calls that are now allowed.
    async fn send_or_hold(
        &mut self,
        call: Option<Call>,
        held: &mut VecDeque<Call>,
        remote: &RemoteIdentity,
        sink: &mut dyn FrameSink,
        in_flight: &InFlight,
    ) -> Result<(), NetworkError> {
        match call {
            Some(call) if is_open_to_all(&call.request) => self.send(call, sink, in_flight).await,
            call => {
                held.extend(call);
                self.send_held(held, remote, sink, in_flight).await
            }
        }
    }

    /// Returns whether this lane accepts a different incarnation of the remote lane than the one on this
    /// stream.
    fn is_wrong_incarnation(&self, remote: &RemoteIdentity) -> bool {
        match (self.introduction.as_deref(), remote) {
            (
                Some(Introduction { incarnations, .. }),
                RemoteIdentity::Known(lane, incarnation, _),
            ) => incarnations
                .live_incarnation(*lane)
                .is_some_and(|seen| seen.active && seen.incarnation != *incarnation),
            _ => false,
        }
    }

    fn record_identity(&self, remote: &RemoteIdentity) {
        if let (Some(introduction), RemoteIdentity::Known(lane, incarnation, started)) =
            (&self.introduction, remote)
        {
            introduction
                .incarnations
                .record_response(*lane, *incarnation, *started);
        }
    }

    fn permission(&self, remote: &RemoteIdentity) -> SendPermission {
        let Some(Introduction { incarnations, .. }) = self.introduction.as_deref() else {
            return SendPermission::Granted;
        };
        match remote {
            RemoteIdentity::Unchecked => SendPermission::Granted,
            RemoteIdentity::Requested(_) => SendPermission::Pending,
            RemoteIdentity::Known(lane, incarnation, _)
                if incarnations.accepts(*lane, *incarnation) =>
            {
                SendPermission::Granted
            }
            RemoteIdentity::Known(lane, incarnation, _)
                if incarnations.is_pending(*lane, *incarnation) =>
            {
                SendPermission::Pending
            }
            RemoteIdentity::Known(..) | RemoteIdentity::Unknown => SendPermission::Denied,
        }
    }

    /// Sends the requests that were waiting for the remote process to be accepted, if they are now allowed.
    async fn send_held(
        &mut self,
        held: &mut VecDeque<Call>,
        remote: &RemoteIdentity,
        sink: &mut dyn FrameSink,
        in_flight: &InFlight,
    ) -> Result<(), NetworkError> {
        // Free the slots of callers that have stopped waiting.
        held.retain(|call| !call.reply.is_closed());
        while let Some(call) = held.pop_front() {
            match self.permission(remote) {
                SendPermission::Granted => self.send(call, sink, in_flight).await?,
                SendPermission::Pending if held.len() < PENDING_MAX => {
                    held.push_front(call);
                    return Ok(());
                }
                SendPermission::Pending => {
                    let _ = call.reply.send(Err(RpcError::Busy(self.peer.clone())));
                }
                SendPermission::Denied => {
                    let refusal = RpcError::NotAccepted(self.peer.clone());
                    let _ = call.reply.send(Err(refusal));
                }
            }
        }
        Ok(())
    }

    async fn send(
        &mut self,
        call: Call,
        sink: &mut dyn FrameSink,
        in_flight: &InFlight,
    ) -> Result<(), NetworkError> {
        self.next_id += 1;
        let id = self.next_id;
        let frame = match Frame::encode(&Frame::Request {
            id,
            request: call.request,
        }) {
            Ok(bytes) => Bytes::from(bytes),
            Err(error) => {
                let _ = call.reply.send(Err(error.into()));
                return Ok(());
            }
        };
        {
            let mut in_flight = lock(in_flight);
            // Free the slots of callers that have stopped waiting.
            if in_flight.len() >= PENDING_MAX {
                in_flight.retain(|_, answer| !answer.is_closed());
            }
            if in_flight.len() >= PENDING_MAX {
                let _ = call.reply.send(Err(RpcError::Busy(self.peer.clone())));
                return Ok(());
            }
            in_flight.insert(id, call.reply);
        }
        sink.send(frame).await
    }
}

/// Fails all in-flight and held requests with `error`.
fn fail_all(in_flight: &InFlight, held: VecDeque<Call>, error: &NetworkError) {
    let in_flight = std::mem::take(&mut *lock(in_flight)).into_values();
    for answer in in_flight.chain(held.into_iter().map(|call| call.reply)) {
        let _ = answer.send(Err(error.clone().into()));
    }
}

async fn read_responses(
    mut source: Box<dyn FrameSource>,
    in_flight: InFlight,
    ended: oneshot::Sender<NetworkError>,
) {
    let error = loop {
        match source.recv().await {
            Ok(Some(frame)) => match Frame::decode(&frame) {
                Ok(Frame::Response { id, response }) => {
                    if let Some(caller) = lock(&in_flight).remove(&id) {
                        let _ = caller.send(Ok(response));
                    }
                }
                Ok(Frame::Request { .. }) => {
                    break NetworkError::Closed(
                        "received a request instead of a response".to_owned(),
                    );
                }
                Err(error) => break NetworkError::Closed(error.to_string()),
            },
            Ok(None) => break NetworkError::Closed("the other side closed it".to_owned()),
            Err(error) => break error,
        }
    };
    let _ = ended.send(error);
}
