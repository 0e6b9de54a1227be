//! The page on which a store joins a chain, or follows its head office to a new address.

use api::{EnrollReply, request};
use maud::html;
use office::form::{self, field};
use office::widgets::Tint;
use office::{Cx, PageResult, PageRoute, Permit, t};

use crate::lane_office;
use crate::lanes::change_members;

const CODE_CHARS_MAX: usize = 2000;
/// The field that accepts the review.
const JOIN: &str = "join";

pub(crate) fn routes() -> Vec<PageRoute> {
    vec![PageRoute::form(
        "/lanes/head-office",
        Permit::Manage,
        page,
        enroll,
    )]
}

fn page(cx: &Cx) -> PageResult {
    let address = lane_office(cx).view()?.status.hq.address;

    let fields = html! {
        @if let Some(address) = address {
            p { (t!(cx, "enrollment-change", address = address)) }
        } @else {
            p { (t!(cx, "enrollment-intro")) }
        }
        (field(cx, "code", "enrollment-code"))
        (form::buttons(cx, "enrollment-connect", "/lanes"))
    };
    cx.form_page("lanes-head-office", fields)
}

/// Head office can publish managers, so each step needs approval at a register.
fn enroll(cx: &Cx) -> PageResult {
    let Some(code) = cx.read_text("code", CODE_CHARS_MAX) else {
        return page(cx);
    };

    let request = request::Enroll {
        code: code.clone(),
        is_confirmed: cx.has(JOIN),
    };
    let sent = change_members(cx, request, t!(cx, "enrollment-ask"));

    match cx.attempt("code", sent)?.flatten() {
        Some(EnrollReply::Enrolled(_)) => cx.done("/lanes", "enrollment-done"),
        Some(EnrollReply::Question(differences)) => {
            let review = html! {
                @for difference in &differences { (cx.notice(Tint::Warn, difference.localize(cx.locale))) }
                (form::hidden("code", &code))
                (form::hidden(JOIN, "yes"))
                (form::buttons(cx, "enrollment-join", "/lanes"))
            };
            cx.form_page("enrollment-review", review)
        }
        None => page(cx),
    }
}
