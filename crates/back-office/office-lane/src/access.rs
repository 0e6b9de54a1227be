//! Access to a store's back office: listeners, certificates, pairing and sessions.
//!
//! The lane decides who is signed in. Beyond loopback, a session is accepted only over TLS.

mod certificates;
mod connections;
mod listeners;
mod pages;

use api::ApprovalStop;
use lane::{AccessCall, AccessReply};
use office::{Cx, OfficeError, OfficeResult, Permit, Viewer};

use crate::LaneOffice;

pub(crate) use certificates::StoreCertificates;
pub(crate) use listeners::serve;
pub(crate) use pages::routes;

fn ask(office: &LaneOffice, call: AccessCall) -> OfficeResult<AccessReply> {
    Ok(office.link.ask(&crate::Message::Access(call))?)
}

pub(crate) fn authenticate(office: &LaneOffice, token: &str) -> OfficeResult<Option<Viewer>> {
    let call = AccessCall::Authenticate {
        token: token.to_owned(),
    };
    let AccessReply::User(user) = ask(office, call)? else {
        return Ok(None);
    };
    let settings = office::OfficeHost::site(office, None, None)?.settings;
    Ok(Some(Viewer {
        actor: admin::Actor {
            name: user.id.0,
            permits: Permit::of_role(user.role, &settings),
            region: None,
        },
        name: user.name,
        role: user.role.into(),
        token: token.to_owned(),
    }))
}

/// Explains why a request that needs someone at a register did not proceed.
pub(crate) fn explain(cx: &Cx, stop: ApprovalStop) -> OfficeError {
    cx.invalid(match stop {
        ApprovalStop::Waiting { code, summary } => {
            return OfficeError::NeedsApproval { code, summary };
        }
        ApprovalStop::Declined => "access-declined",
        ApprovalStop::Expired => "access-expired",
        ApprovalStop::TooMany => "access-too-many",
        ApprovalStop::NeedsWindow => "access-needs-window",
    })
}
