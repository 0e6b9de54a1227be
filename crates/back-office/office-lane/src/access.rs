//! Access to a store's back office: listeners, certificates, pairing and sessions.
//!
//! The lane decides who is signed in. Beyond loopback, a session is accepted only over TLS.

mod certificates;
mod connections;
mod listeners;
mod pages;

use catalog::Role;
use lane::office::access::{AccessCall, AccessReply, ApprovalStop};
use office::{Cx, OfficeError, OfficeResult, Permit, Viewer, t};

pub(crate) use certificates::StoreCertificates;
pub(crate) use listeners::serve;
pub(crate) use pages::routes;

use crate::LaneOffice;

fn ask(office: &LaneOffice, call: AccessCall) -> OfficeResult<AccessReply> {
    office
        .link
        .ask(&crate::Message::Access(call))
        .map_err(crate::internal)
}

pub(crate) fn authenticate(office: &LaneOffice, token: &str) -> OfficeResult<Option<Viewer>> {
    let call = AccessCall::Authenticate {
        token: token.to_owned(),
    };
    let AccessReply::User(user) = ask(office, call)? else {
        return Ok(None);
    };
    let role = match user.role {
        Role::Cashier => "role-cashier",
        Role::Supervisor => "role-supervisor",
        Role::Manager => "role-manager",
    };
    let settings = office::OfficeHost::site(office, None, None)?.settings;
    Ok(Some(Viewer {
        id: user.id.0,
        name: user.name,
        role,
        permits: Permit::of_role(user.role, &settings),
        region: None,
        token: token.to_owned(),
    }))
}

/// Explains why a request that needs someone at a register did not proceed.
pub(crate) fn explain(cx: &Cx, stop: ApprovalStop) -> OfficeError {
    OfficeError::Invalid(match stop {
        ApprovalStop::Waiting { code, summary } => {
            return OfficeError::NeedsApproval { code, summary };
        }
        ApprovalStop::Declined => t!(cx, "access-declined"),
        ApprovalStop::Expired => t!(cx, "access-expired"),
        ApprovalStop::TooMany => t!(cx, "access-too-many"),
        ApprovalStop::NeedsWindow => t!(cx, "access-needs-window"),
    })
}
