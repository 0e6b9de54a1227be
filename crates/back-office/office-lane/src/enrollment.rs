//! The page on which a store joins a chain, or follows its head office to a new address.

use api::request;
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
        submit,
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

fn submit(cx: &Cx) -> PageResult {
    let Some(code) = cx.read_text("code", CODE_CHARS_MAX) else {
        return page(cx);
    };

    if cx.has(JOIN) || lane_office(cx).view()?.status.hq.address.is_some() {
        enroll(cx, code)
    } else {
        review(cx, code)
    }
}

fn review(cx: &Cx, code: String) -> PageResult {
    let request = request::PreviewEnrollment { code: code.clone() };
    let Some(differences) = cx.attempt("code", lane_office(cx).ask(cx, request))? else {
        return page(cx);
    };

    let fields = html! {
        @for difference in &differences { (cx.notice(Tint::Warn, difference.localize(cx.locale))) }
        @if differences.is_empty() { p { (t!(cx, "enrollment-no-differences")) } }
        (form::hidden("code", &code))
        (form::hidden(JOIN, "yes"))
        (form::buttons(cx, "enrollment-join", "/lanes"))
    };
    cx.form_page("enrollment-review", fields)
}

/// Head office can publish managers, so this needs approval at a register.
fn enroll(cx: &Cx, code: String) -> PageResult {
    let request = request::Enroll {
        code,
        is_confirmed: true,
    };
    let sent = change_members(cx, request, t!(cx, "enrollment-ask"));

    if cx.attempt("code", sent)?.is_none() {
        return page(cx);
    }
    cx.done("/lanes", "enrollment-done")
}
