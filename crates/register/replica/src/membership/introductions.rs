//! Connects two members of a store that do not know each other.
//!
//! A lane presents its certificate on a `Join` stream, which is open to non-members. The sender of an invalid one
//! learns nothing, and nothing is stored for it.

use std::time::Duration;

use futures::future::{join, join_all};
use ledger::{Certificate, LaneKeys};
use providers::{PeerId, StreamClass, timeout};
use wire::{Frame, JoinRefusal, LaneContact, LaneRequest, LaneResponse};

use crate::base::error::LaneError;
use crate::base::fault::MembershipFault;
use crate::context::Core;

const ROUND_INTERVAL: Duration = Duration::from_secs(1);
const RESPONSE_TIMEOUT: Duration = Duration::from_secs(2);

/// Introduces this lane to the members that do not answer it, and to other lanes that announce its store. Those
/// include retired lanes, which must trust this one before it can tell them that they have left.
pub async fn run(core: Core) {
    // Every member knows the lane that created or restored the store.
    let Some(certificate) = &core.identity.certificate else {
        return;
    };

    let mut wakeups = core.wakeups();
    while !core.has_fault() {
        let mut peers = core.address_book.members();
        peers.retain(|peer| !core.custody.has_answered(peer));
        peers.remove(&core.network.local_peer());
        peers.extend(core.address_book.non_members());

        let mut attempts = Vec::new();
        for peer in &peers {
            let attempt = introduce(&core, certificate, peer);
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
async fn introduce(core: &Core, certificate: &Certificate, peer: &PeerId) -> Option<()> {
    let mut stream = core.network.open(peer, StreamClass::Join).await.ok()?;
    let request = LaneRequest::Introduce {
        certificate: Box::new(certificate.clone()),
        addresses: core.network.local_addresses(),
    };
    let frame = Frame::Request { id: 1, request }.encode().ok()?;
    stream.sink.send(frame.into()).await.ok()?;

    let frame = stream.source.recv().await.ok()??;
    let Frame::Response { response, .. } = Frame::decode(&frame).ok()? else {
        return None;
    };
    match response {
        LaneResponse::Introduced(Some(theirs)) if !core.has_fault() => {
            receive(core, peer, *theirs, Vec::new()).ok()?;
        }
        LaneResponse::JoinRefused(refusal) if core.address_book.members().contains(peer) => {
            core.accept_verdict(MembershipFault::Left(refusal.reason));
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
    certificate: Certificate,
    addresses: Vec<String>,
) -> Result<LaneResponse, LaneError> {
    let is_new = !core.address_book.allowed_peers().contains(peer);
    if is_new {
        if certificate.admission.peer != peer.0 || !is_genuine(core, &certificate)? {
            let reason = "this certificate is not valid here".to_owned();
            return Ok(LaneResponse::Refused { reason });
        }

        let lane = certificate.admission.lane;
        let lanes = core
            .state
            .view(|store| store.lanes_with(std::slice::from_ref(&certificate)))?;
        let record = lanes.into_iter().find(|record| record.lane == lane);
        if let Some(left) = record.and_then(|record| record.departure) {
            let reason = left.reason.description().localize(core.locale()).to_owned();
            return Ok(LaneResponse::JoinRefused(JoinRefusal { reason }));
        }
        core.address_book.introduce(peer.clone(), certificate);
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
