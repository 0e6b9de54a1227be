//! Answers the Back office sheet. The code 111111 is a pairing, and 222222 is a change that needs a PIN.

use api::{BackOfficeReply, BackOfficeRequest, BackOfficeStatus, BrowserRequest, QueryReply};

fn status(is_on: bool) -> BackOfficeReply {
    BackOfficeReply::Status(BackOfficeStatus {
        has_phone_access: is_on,
        local_url: Some("http://127.0.0.1:40000".to_owned()),
        phone_url: is_on.then(|| "http://192.168.1.21:8643".to_owned()),
    })
}

fn with_code(code: &str, reply: fn(BrowserRequest) -> BackOfficeReply) -> BackOfficeReply {
    match code {
        "111111" => reply(BrowserRequest::Pairing {
            device: "iPhone, Safari".to_owned(),
            address: "192.168.1.57".to_owned(),
        }),
        "222222" => reply(BrowserRequest::Change {
            author: "Maria Lopez".to_owned(),
            summary: "Add Sam Okafor as a cashier".to_owned(),
            needs_pin: true,
        }),
        _ => BackOfficeReply::UnknownCode,
    }
}

pub fn reply(request: BackOfficeRequest) -> QueryReply {
    QueryReply::BackOffice(match request {
        BackOfficeRequest::Status => status(false),
        BackOfficeRequest::SetPhoneAccess { is_on } => status(is_on),
        BackOfficeRequest::LookUp { code } => {
            with_code(&code, |request| BackOfficeReply::Found { request })
        }
        BackOfficeRequest::Confirm { code, .. } => {
            with_code(&code, |request| BackOfficeReply::Confirmed { request })
        }
        BackOfficeRequest::Decline { .. } => BackOfficeReply::Declined,
        BackOfficeRequest::OpenHere => BackOfficeReply::NoBrowser,
        BackOfficeRequest::Attention => BackOfficeReply::Attention {
            notices: vec![api::AttentionNotice {
                title: "Register 1 was $200.00 over".to_owned(),
                detail: "Ann Miller · Thursday".to_owned(),
                at_stake: Some(super::usd("200.00")),
            }],
        },
    })
}
