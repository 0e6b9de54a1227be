//! Connects two members of a store that do not know each other.
//!
//! A lane presents its certificate on a `Join` stream, which is open to non-members. The sender of an invalid one
//! learns nothing, and nothing is stored for it.

use std::time::Duration;

use futures::future::{join, join_all};
use ledger::{Certificate, Departure, LaneKeys};
use providers::{PeerId, StreamClass, timeout};
use wire::{Frame, JoinRefusal, LaneContact, LaneRequest, LaneResponse};

use crate::base::error::LaneError;
use crate::base::fault::MembershipFault;
use crate::context::Core;
use crate::membership::rpc_handlers::refused;

const ROUND_INTERVAL: Duration = Duration::from_secs(1);
const RESPONSE_TIMEOUT: Duration = Duration::from_secs(2);

/// Introduces this lane to the members that do not answer it, and to other lanes that announce its store. Those
/// include retired lanes, which must trust this one before it can tell them that they have left.
pub async fn run(core: Core) {
    let mut wakeups = core.wakeups();
    while !core.has_fault() {
        let mut peers = core.address_book.members();
        peers.retain(|peer| !core.custody.has_answered(peer));
        peers.remove(&core.network.local_peer());
        peers.extend(core.address_book.non_members());
        if core.identity.certificate.is_none() {
            // Every member knows the lane that created the store. A stranger may have restored the store without it.
            peers = &peers - &core.address_book.allowed_peers();
        }

        let mut attempts = Vec::new();
        for peer in &peers {
            let attempt = introduce(&core, peer);
            attempts.push(timeout(core.clock.as_ref(), RESPONSE_TIMEOUT, attempt));
        }
        join(
            join_all(attempts),
            wakeups.next_turn(ROUND_INTERVAL, !peers.is_empty()),
        )
        .await;
    }
}

/// Uses a stream of its own, because a peer has room for only a few non-members. Returns `None` on any failure.
async fn introduce(core: &Core, peer: &PeerId) -> Option<()> {
    let mut stream = core.network.open(peer, StreamClass::Join).await.ok()?;
    let request = LaneRequest::Introduce {
        certificate: core.identity.certificate.clone().map(Box::new),
        addresses: core.network.local_addresses(),
    };
    let frame = Frame::Request { id: 1, request }.encode().ok()?;
    stream.sink.send(frame.into()).await.ok()?;

    let frame = stream.source.recv().await.ok()??;
    let Frame::Response { response, .. } = Frame::decode(&frame).ok()? else {
        return None;
    };
    match response {
        LaneResponse::Introduced(theirs) if !core.has_fault() => {
            receive(core, peer, theirs, Vec::new()).ok()?;
        }
        LaneResponse::JoinRefused(refusal) if core.address_book.members().contains(peer) => {
            core.accept_verdict(MembershipFault::Left(refusal.reason));
        }
        // Anyone on the network could say this, so it is only shown.
        LaneResponse::JoinRefused(_) if !core.address_book.has_left(peer) => {
            *core.custody.disowned_at.lock() = Some(core.clock.monotonic_time());
        }
        _ => {}
    }
    Some(())
}

/// Lets `peer` connect if its certificate makes it a member. A former member stays one, but also gets this lane's
/// certificate, because it accepts no stream on a connection that it has dialed to a stranger.
pub fn receive(
    core: &Core,
    peer: &PeerId,
    certificate: Option<Box<Certificate>>,
    addresses: Vec<String>,
) -> Result<LaneResponse, LaneError> {
    let is_new = !core.address_book.allowed_peers().contains(peer);
    if is_new {
        let certificate = match certificate {
            Some(it) if it.admission.peer == peer.0 && is_genuine(core, &it)? => *it,
            _ => return Ok(refused("this certificate is not valid here")),
        };

        let lane = certificate.admission.lane;
        let lanes = core
            .state
            .view(|store| store.lanes_with(std::slice::from_ref(&certificate)))?;
        let record = lanes.into_iter().find(|record| record.lane == lane);
        if let Some(left) = record.and_then(|record| record.departure) {
            return Ok(refuse_departed(core, &left));
        }
        core.address_book.introduce(peer.clone(), certificate);
    }

    // A lane that restored the store has no certificate with which to make the old lanes believe it.
    if core.identity.certificate.is_none() && core.address_book.has_left(peer) {
        let record = core.lanes()?.into_iter().rfind(|it| it.peer == peer.0);
        if let Some(left) = record.and_then(|record| record.departure) {
            return Ok(refuse_departed(core, &left));
        }
    }

    let peer = peer.0.clone();
    core.address_book.merge(&[LaneContact { peer, addresses }]);
    if is_new {
        core.address_book.save();
        core.network.set_members(core.address_book.allowed_peers());
    }

    let own = core.identity.certificate.clone();
    Ok(LaneResponse::Introduced(own.map(Box::new)))
}

fn refuse_departed(core: &Core, left: &Departure) -> LaneResponse {
    let reason = left.reason.description().localize(core.locale()).to_owned();
    LaneResponse::JoinRefused(JoinRefusal { reason })
}

fn is_genuine(core: &Core, certificate: &Certificate) -> Result<bool, LaneError> {
    let store = core.identity.store;
    let lanes = core.lanes()?;
    if !lanes.is_empty() {
        return Ok(LaneKeys::of_lanes(store, &lanes).learn(certificate, core.key.as_ref()));
    }

    // A lane that has no state yet knows the members' keys, but not their lane ids.
    let members = core.address_book.members();
    Ok(certificate.admissions().any(|admission| {
        members.iter().any(|member| {
            let peers = [(admission.sponsor, member.0.clone())].into();
            LaneKeys { store, peers }.learn(certificate, core.key.as_ref())
        })
    }))
}
