//! Serves requests from other lanes. The network has already authenticated the sender.

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use providers::{FrameSource, Incoming, PeerId, StreamClass};
use tokio::sync::{Semaphore, mpsc};
use wire::{Frame, LaneRequest, LaneResponse};

use crate::membership::rpc_handlers::{RpcHandlers, refused};

/// The maximum number of concurrent requests per stream. Further requests are not read until one finishes.
const CONCURRENT_REQUESTS_MAX: usize = 64;
/// The pause after each frame on a `Join` stream, which anyone can open. A stream keeps its place among the guest's few
/// streams during the pause, so opening new ones gains nothing.
const JOIN_PAUSE: Duration = Duration::from_millis(100);

/// Accepts and serves streams until the network shuts down.
pub async fn serve(handler: Arc<RpcHandlers>) {
    while let Some(incoming) = handler.core.network.accept().await {
        providers::spawn(serve_stream(incoming, handler.clone()));
    }
}

async fn serve_stream(incoming: Incoming, handler: Arc<RpcHandlers>) {
    let Incoming {
        peer,
        class,
        stream,
    } = incoming;
    let mut sink = stream.sink;
    let (responses, mut outbox) = mpsc::channel(CONCURRENT_REQUESTS_MAX);
    let reading = read_requests(stream.source, peer.clone(), class, handler, responses);
    let writing = async {
        while let Some(frame) = outbox.recv().await {
            if let Err(error) = sink.send(frame).await {
                tracing::debug!(%peer, ?class, %error, "a stream ended");
                return;
            }
        }
    };
    // The stream ends as soon as either reading or writing stops.
    tokio::select! {
        biased;
        () = reading => {}
        () = writing => {}
    }
}

async fn read_requests(
    mut source: Box<dyn FrameSource>,
    peer: PeerId,
    class: StreamClass,
    handler: Arc<RpcHandlers>,
    responses: mpsc::Sender<Bytes>,
) {
    let permits = Arc::new(Semaphore::new(CONCURRENT_REQUESTS_MAX));
    let mut caller = None;
    let mut needs_pause = false;
    loop {
        if needs_pause {
            handler.core.clock.sleep(JOIN_PAUSE).await;
        }
        needs_pause = class == StreamClass::Join;

        let frame = match source.recv().await {
            Ok(Some(frame)) => frame,
            Ok(None) => return,
            Err(error) => {
                tracing::debug!(%peer, ?class, %error, "a stream ended");
                return;
            }
        };
        let (id, request) = match Frame::decode(&frame) {
            Ok(Frame::Request { id, request }) => (id, request),
            Ok(Frame::Response { .. }) => {
                tracing::warn!(%peer, ?class, "received a response instead of a request");
                return;
            }
            Err(error) => {
                // The error can quote the frame, so a stranger's is left out.
                let reason = (class != StreamClass::Join).then(|| error.to_string());
                tracing::warn!(%peer, ?class, error = reason, "failed to decode a message");

                // Refuse an unknown request from a newer release. Any other undecodable frame ends the
                // stream.
                let Some(id) = wire::peek_request_id(&frame) else {
                    return;
                };
                send(&responses, id, refused(error)).await;
                continue;
            }
        };
        if let LaneRequest::Hello(hello) = &request
            && class != StreamClass::Join
        {
            // Handle a hello inline, before any later request on this stream.
            let answer = handler.handle_hello(&peer, hello);
            if matches!(answer, LaneResponse::Hello(_)) {
                caller = Some(*hello);
            }
            send(&responses, id, answer).await;
            continue;
        }
        let Ok(permit) = permits.clone().acquire_owned().await else {
            return;
        };
        let handler = handler.clone();
        let peer = peer.clone();
        let responses = responses.clone();
        providers::spawn(async move {
            let answer = handler.handle_request(peer, caller, class, request).await;
            send(&responses, id, answer).await;
            drop(permit);
        });
    }
}

/// Queues a response for sending. A response that is too large is replaced with a refusal.
async fn send(responses: &mpsc::Sender<Bytes>, id: u64, response: LaneResponse) {
    let encode = |response| Frame::Response { id, response }.encode();
    if let Ok(frame) = encode(response).or_else(|error| encode(refused(error))) {
        // The stream may have ended meanwhile.
        let _ = responses.send(Bytes::from(frame)).await;
    }
}
