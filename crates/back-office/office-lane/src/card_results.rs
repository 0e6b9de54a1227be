//! Imports the acquirer's report, for the results of offline card payments.

use api::request;
use maud::html;
use office::form::field;
use office::widgets::Tint;
use office::{Cx, OfficeResult, PageResult, PageRoute, Permit, form, t};

use crate::lane_office;

const PATH: &str = "/accounting/cards";
const RESULTS_PER_QUERY: usize = 1000;

pub(crate) fn routes() -> Vec<PageRoute> {
    vec![PageRoute::form(PATH, Permit::Edit, page, page)]
}

/// Returns the number of payments that got a result, or `None` if no valid report was sent.
fn import(cx: &Cx) -> OfficeResult<Option<u64>> {
    let Some(file) = cx.file("file") else {
        return Ok(None);
    };
    let report = card_providers::report_of(&file.bytes);
    let Some(Ok(results)) = report.map(|report| (report.read)(&mut &file.bytes[..])) else {
        cx.reject("file", "cards-unreadable");
        return Ok(None);
    };

    let mut count = 0;
    for part in results.chunks(RESULTS_PER_QUERY) {
        let results = part.to_vec();
        count += lane_office(cx).ask(cx, request::CardResults { results })?;
    }
    Ok(Some(count))
}

fn page(cx: &Cx) -> PageResult {
    let imported = import(cx)?;
    let exposure = lane_office(cx).read(|store| store.exposure())?;
    let total = cx.amount(exposure.minor);

    let fields = html! {
        @if let Some(count) = imported { (cx.notice(Tint::Good, t!(cx, "cards-imported", count = cx.number(count)))) }
        p { (t!(cx, "cards-waiting", count = cx.number(exposure.payments), total = cx.money(total))) }
        (field(cx, "file", "cards-file").kind("file").hint("cards-hint"))
        .row { button.btn.go { (t!(cx, "cards-import")) } }
    };
    let body = html! { .card.pad { (form::upload(&cx.own_url(), fields)) } };
    cx.page("accounting-cards", body)
}
