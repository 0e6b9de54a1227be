//! The requests between lanes that let a code be typed at any register, and that share the certificates.

use std::time::Duration;

use api::BrowserRequest;
use futures::future::join_all;
use providers::{PeerId, StreamClass};
use serde::{Deserialize, Serialize};
use wire::{LaneRequest, LaneResponse};

use super::OfficeAccess;
use super::codes::CodeAnswer;

const REQUEST_TIMEOUT: Duration = Duration::from_secs(2);

#[derive(Clone, Serialize, Deserialize)]
pub(super) enum PeerCall {
    /// Looks up a code. With an answer, the sender has checked that the employee may give it.
    Code(String, Option<CodeAnswer>),
    Certificates,
}

#[derive(Serialize, Deserialize)]
pub(super) enum PeerReply {
    Request(BrowserRequest),
    Certificates(String),
}

fn answer(office: &OfficeAccess, call: PeerCall) -> Option<PeerReply> {
    match call {
        PeerCall::Code(code, answer) => {
            let now = office.core.clock.monotonic_time();
            let request = office.state.lock().codes.enter(&code, answer, now);
            request.map(PeerReply::Request)
        }
        PeerCall::Certificates => super::network::stored(&office.core).map(PeerReply::Certificates),
    }
}

/// Handles [`LaneRequest::OfficeAccess`].
pub(crate) fn answer_peer(
    office: &OfficeAccess,
    call: &[u8],
) -> Result<LaneResponse, wire::WireError> {
    let reply = wire::encode(&answer(office, wire::decode(call)?))?;
    Ok(LaneResponse::OfficeAccess(reply.into()))
}

/// Asks a lane, which may be this one. Returns `None` if it has no answer or cannot be reached.
pub(super) async fn ask(office: &OfficeAccess, peer: &PeerId, call: PeerCall) -> Option<PeerReply> {
    if *peer == office.core.network.local_peer() {
        return answer(office, call);
    }
    let request = LaneRequest::OfficeAccess(wire::encode(&call).ok()?.into());
    let response = (office.core.rpc).call(peer, StreamClass::Replication, request, REQUEST_TIMEOUT);
    match response.await.ok()? {
        LaneResponse::OfficeAccess(reply) => wire::decode(&reply).ok()?,
        _ => None,
    }
}

/// Asks this lane and all connected members, and returns the answers.
pub(super) async fn ask_all(office: &OfficeAccess, call: &PeerCall) -> Vec<(PeerId, PeerReply)> {
    let mut peers = office.core.connected_members();
    peers.insert(office.core.network.local_peer());
    let replies = peers.into_iter().map(|peer| async move {
        let reply = ask(office, &peer, call.clone()).await?;
        Some((peer, reply))
    });
    join_all(replies).await.into_iter().flatten().collect()
}
