//! Sends requests to other lanes over long-lived streams, one per lane and traffic class.
//!
//! A stream is opened on first use and then kept open. Responses are matched to requests by id, so many
//! requests can be in flight at once. If a stream breaks, its requests fail and the next request opens a new
//! stream. This layer never retries.
//!
//! A running lane introduces itself on every stream. The first response identifies the remote process, and later
//! responses count only while [`crate::rpc::incarnations`] accepts that process.

use std::collections::BTreeMap;
use std::sync::{Arc, OnceLock};
use std::time::Duration;

use ledger::Head;
use parking_lot::Mutex;
use providers::{
    FrameSink, FrameSource, NetworkError, PeerId, Providers, SharedClock, SharedNetwork,
    StreamClass, timeout,
};
use tokio::sync::{mpsc, oneshot, watch};
use wire::{Frame, Hello, LaneRequest, LaneResponse, WireError};

use crate::rpc::address_book::AddressBook;
use crate::rpc::incarnations::IncarnationRegistry;

/// The maximum number of requests in flight on one stream. Further requests are rejected.
const PENDING_MAX: usize = 1024;
/// After a failed dial, requests to that lane fail immediately for this long.
const REDIAL_DELAY: Duration = Duration::from_millis(200);
const WRONG_PROCESS: &str = "it is connected to a process of that lane that is not accepted";

#[derive(Debug, Clone, thiserror::Error)]
pub enum RpcError {
    #[error(transparent)]
    Network(#[from] NetworkError),
    #[error("{0} did not answer within {1:?}")]
    Timeout(PeerId, Duration),
    #[error("too many requests to {0} are in flight")]
    Busy(PeerId),
    #[error(transparent)]
    Wire(#[from] WireError),
}

type Reply = oneshot::Sender<Result<LaneResponse, RpcError>>;
type InFlight = Arc<Mutex<BTreeMap<u64, Reply>>>;

struct Call {
    request: LaneRequest,
    reply: Reply,
}

/// The data that a running lane needs to introduce itself and to decide which processes it accepts.
#[derive(Clone)]
pub struct Introduction {
    /// Nothing is sent until this is set, which happens once the process has journaled its start.
    pub hello: watch::Receiver<Option<Hello>>,
    pub incarnations: Arc<IncarnationRegistry>,
    pub address_book: Arc<AddressBook>,
}

/// A lane's RPC client for its peers.
pub struct RpcClient {
    network: SharedNetwork,
    clock: SharedClock,
    introduction: Option<Introduction>,
    calls: Mutex<BTreeMap<(PeerId, StreamClass), mpsc::Sender<Call>>>,
}

impl RpcClient {
    /// Creates a client that sends the introduction, if there is one, on every stream.
    pub(crate) fn new(providers: &Providers, introduction: Option<Introduction>) -> Arc<RpcClient> {
        Arc::new(RpcClient {
            network: providers.network.clone(),
            clock: providers.clock.clone(),
            introduction,
            calls: Mutex::default(),
        })
    }

    /// Sends a request to `peer` and waits up to `limit` for the response.
    ///
    /// No journal goes to or comes from a lane that has left the store, because a thief may have it. It still gets
    /// heartbeats, which tell it so, and Raft's messages and proposals until the group has removed it.
    pub async fn call(
        &self,
        peer: &PeerId,
        class: StreamClass,
        request: LaneRequest,
        limit: Duration,
    ) -> Result<LaneResponse, RpcError> {
        let has_left = |it: &Introduction| it.address_book.has_left(peer);
        let is_records =
            class == StreamClass::Replication && !matches!(request, LaneRequest::Propose(_));
        if is_records && self.introduction.as_ref().is_some_and(has_left) {
            return Err(NetworkError::NotAMember(peer.clone()).into());
        }

        let (reply, answered) = oneshot::channel();
        let calls = self.link(peer, class);
        calls
            .try_send(Call { request, reply })
            .map_err(|_| RpcError::Busy(peer.clone()))?;
        match timeout(self.clock.as_ref(), limit, answered).await {
            Some(Ok(result)) => result,
            Some(Err(_)) => Err(closed("the link was shut down").into()),
            None => Err(RpcError::Timeout(peer.clone(), limit)),
        }
    }

    /// Returns a peer's journal heads, or `None` if it does not answer.
    pub(crate) async fn heads(&self, peer: &PeerId, limit: Duration) -> Option<wire::Heads> {
        let response = self.call(peer, StreamClass::Replication, LaneRequest::Heads, limit);
        match response.await {
            Ok(LaneResponse::Heads(heads)) => Some(heads),
            _ => None,
        }
    }

    /// Returns the hello with which this process introduces itself, once it has one.
    pub(crate) fn own_hello(&self) -> Option<Hello> {
        *self.introduction.as_ref()?.hello.borrow()
    }

    fn link(&self, peer: &PeerId, class: StreamClass) -> mpsc::Sender<Call> {
        let mut links = self.calls.lock();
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
    introduction: Option<Introduction>,
    calls: mpsc::Receiver<Call>,
    next_id: u64,
}

/// The process at the other end of a stream.
struct Remote {
    peer: PeerId,
    incarnations: Arc<IncarnationRegistry>,
    started: OnceLock<Head>,
}

impl Remote {
    /// Whether the process is accepted, or `None` if it has not identified itself.
    fn is_accepted(&self) -> Option<bool> {
        Some(self.incarnations.accepts(&self.peer, *self.started.get()?))
    }

    /// Whether `response` may be used. A hello always may, because it can prove that this lane was overtaken.
    fn admit(&self, response: &LaneResponse) -> bool {
        let LaneResponse::Hello(hello) = response else {
            return self.is_accepted() == Some(true);
        };

        self.incarnations
            .introduce(&self.peer, hello.lane, hello.started);
        self.started.get_or_init(|| hello.started.head);
        true
    }
}

fn closed(reason: &str) -> NetworkError {
    NetworkError::Closed(reason.to_owned())
}

impl Link {
    async fn run(mut self) {
        let mut next = self.calls.recv().await;
        while let Some(first) = next.take() {
            match self.network.open(&self.peer, self.class).await {
                Ok(stream) => next = self.drive_stream(first, stream.sink, stream.source).await,
                Err(error) => {
                    let _ = first.reply.send(Err(error.clone().into()));
                    self.fail_until_redial(&error).await;
                }
            }

            if next.is_none() {
                next = self.calls.recv().await;
            }
        }
    }

    async fn fail_until_redial(&mut self, error: &NetworkError) {
        let mut pause = self.clock.sleep(REDIAL_DELAY);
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
    /// blocks reading. Returns a request that needs a new stream, because another process has replaced the remote one.
    async fn drive_stream(
        &mut self,
        first: Call,
        mut sink: Box<dyn FrameSink>,
        source: Box<dyn FrameSource>,
    ) -> Option<Call> {
        let in_flight = InFlight::default();
        let mut remote = None;
        let mut sent = Ok(());
        if let Some(Introduction {
            mut hello,
            incarnations,
            ..
        }) = self.introduction.clone()
        {
            let hello = (*hello.wait_for(Option::is_some).await.ok()?)?;
            let call = Call {
                request: LaneRequest::Hello(hello),
                reply: oneshot::channel().0,
            };
            sent = self.send(call, sink.as_mut(), &in_flight).await;

            remote = Some(Arc::new(Remote {
                peer: self.peer.clone(),
                incarnations,
                started: OnceLock::new(),
            }));
        }

        let (ended, mut end) = oneshot::channel();
        providers::spawn(read_responses(
            source,
            remote.clone(),
            in_flight.clone(),
            ended,
        ));
        if sent.is_ok() {
            sent = self.send(first, sink.as_mut(), &in_flight).await;
        }

        let mut unsent = None;
        let error = loop {
            if let Err(error) = sent {
                break error;
            }

            let call = tokio::select! {
                biased;
                error = &mut end => break error.unwrap_or_else(|_| closed("reader ended")),
                call = self.calls.recv() => call,
            };
            let Some(call) = call else {
                break closed("shut down");
            };

            if remote.as_deref().and_then(Remote::is_accepted) == Some(false) {
                unsent = Some(call);
                break closed(WRONG_PROCESS);
            }
            sent = self.send(call, sink.as_mut(), &in_flight).await;
        };

        let unanswered = std::mem::take(&mut *in_flight.lock());
        for reply in unanswered.into_values() {
            let _ = reply.send(Err(error.clone().into()));
        }
        unsent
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
            Ok(bytes) => bytes.into(),
            Err(error) => {
                let _ = call.reply.send(Err(error.into()));
                return Ok(());
            }
        };
        {
            let mut in_flight = in_flight.lock();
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

async fn read_responses(
    mut source: Box<dyn FrameSource>,
    remote: Option<Arc<Remote>>,
    in_flight: InFlight,
    ended: oneshot::Sender<NetworkError>,
) {
    let error = loop {
        match source.recv().await {
            Ok(Some(frame)) => match Frame::decode(&frame) {
                Ok(Frame::Response { id, response }) => {
                    if remote
                        .as_ref()
                        .is_some_and(|remote| !remote.admit(&response))
                    {
                        break closed(WRONG_PROCESS);
                    }
                    if let Some(caller) = in_flight.lock().remove(&id) {
                        let _ = caller.send(Ok(response));
                    }
                }
                Ok(Frame::Request { .. }) => {
                    break closed("received a request instead of a response");
                }
                Err(error) => break NetworkError::Closed(error.to_string()),
            },
            Ok(None) => break closed("the other side closed it"),
            Err(error) => break error,
        }
    };
    let _ = ended.send(error);
}
