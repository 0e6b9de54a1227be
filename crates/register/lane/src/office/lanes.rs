//! Reports the health of the lanes to the back office, and adds and retires lanes with approval at a register.

use std::time::Duration;

use catalog::Role;
use ledger::{LaneId, Outcome};
use providers::{PeerId, StreamClass};
use serde::{Deserialize, Serialize};
use wire::{LaneRequest, LaneResponse};

use super::{OfficeCaller, OfficeFault, OfficeReply, reply};
use crate::Lane;
use crate::replies::unavailable;

/// How long a page waits for a peer.
const VITALS_TIMEOUT: Duration = Duration::from_millis(300);

/// `summary` is the sentence that the approver sees.
#[derive(Serialize, Deserialize)]
pub enum LanesCall {
    /// Returns the invitation code, or `None` if the form was already submitted.
    Invite {
        summary: String,
    },
    Retire {
        lane: LaneId,
        summary: String,
    },
}

pub(super) async fn vitals(lane: &Lane, caller: &OfficeCaller) -> OfficeReply {
    caller.require(Role::Cashier)?;
    let core = &lane.shared.core;
    let view = lane.view().borrow().clone();
    let mut peers = lane.view_committed(|store| store.lanes())?;
    let reachable = || {
        view.status
            .lanes
            .iter()
            .filter(|it| it.reachable && !it.this_lane)
    };
    peers.retain(|peer| reachable().any(|it| it.lane == peer.lane));
    let asked = peers.into_iter().map(async |record| {
        let peer = PeerId(record.peer);
        match core
            .rpc
            .call(
                &peer,
                StreamClass::Control,
                LaneRequest::Vitals,
                VITALS_TIMEOUT,
            )
            .await
        {
            Ok(LaneResponse::HqSyncNoted(Some(vitals))) => Some((record.number, vitals)),
            _ => None,
        }
    });
    let mut all = futures::future::join_all(asked).await;
    all.push(crate::head_office::health::vitals(core).map(|own| (core.identity.number, own)));
    reply(&Vec::from_iter(all.into_iter().flatten()))
}

pub(super) async fn handle(lane: &Lane, caller: &OfficeCaller, call: LanesCall) -> OfficeReply {
    caller.require(Role::Manager)?;
    let manager = &caller.employee.id.0;
    let action = async {
        let (LanesCall::Invite { summary } | LanesCall::Retire { summary, .. }) = &call;
        lane.require_office_approval(&caller.token, &caller.form, summary, &call)?;
        let LanesCall::Retire { lane: retired, .. } = &call else {
            return Ok(Some(lane.invite_as(manager).await?.to_text()));
        };
        match lane
            .retire_lane(*retired, manager)
            .await
            .map_err(unavailable)?
        {
            Outcome::Refused { reason } => Err(OfficeFault::Refused(reason)),
            _ => Ok(None),
        }
    };
    reply(&lane.once(caller, action).await?.flatten())
}
