//! Lists the items and employees that single stores have added, and adopts them for all stores of a scope.

use admin::AdminCommand;
use catalog::RecordSection;
use hq::PublishScope;
use maud::{Html, html};
use office::widgets::list_row;
use office::{Cx, OfficeError, OfficeResult, PageResult, PageRoute, Permit, t};

use crate::scope::{covers, publish_scope, scope_name};
use crate::{head_office, now_ms, stores_in_scope, wait};

const ROWS_SHOWN: usize = 25;
/// How many records are read to find them, because the adopted ones are left out afterward.
const ROWS_READ: usize = 500;

pub(crate) fn routes() -> Vec<PageRoute> {
    vec![
        PageRoute::post("/items/adopt", Permit::Catalog, |cx| {
            adopt(cx, RecordSection::Items)
        }),
        PageRoute::post("/staff/adopt", Permit::Staff, |cx| {
            adopt(cx, RecordSection::Employees)
        }),
    ]
}

/// Returns the paths of a section's list and of a record's page, and the permit for changing it.
fn pages(section: RecordSection) -> (&'static str, &'static str, Permit) {
    match section {
        RecordSection::Employees => ("/staff", "/staff/edit", Permit::Staff),
        _ => ("/items", "/items/view", Permit::Catalog),
    }
}

pub(crate) fn list(cx: &Cx, section: RecordSection) -> OfficeResult<Html> {
    let (list, page, permit) = pages(section);
    if cx.is_one_store() || (section == RecordSection::Employees && !cx.may(permit)) {
        return Ok(Html::default());
    }

    let records = cx.records()?;
    let mut found =
        wait(head_office(cx).added_records(publish_scope(cx), section, cx.param("q"), ROWS_READ))?;
    found.retain(|it| match section {
        RecordSection::Employees => !records.employees.contains_key(&it.id.as_str().into()),
        _ => !records.items.contains_key(&it.id.as_str().into()),
    });
    if found.is_empty() {
        return Ok(Html::default());
    }

    let stores = stores_in_scope(cx)?;
    Ok(html! {
        .head { h2 { (t!(cx, "adoption-title")) } }
        .list.adoption {
            @for record in found.iter().take(ROWS_SHOWN) {
                @let store = PublishScope::Store(record.store);
                @let note = format!("{} · {}", catalog::number_in(&record.id), scope_name(cx, &store, &stores));
                @let buttons = html! {
                    (cx.small_button(&cx.url(page, &[("id", &record.id), ("scope", &store.to_string())]), "adoption-open"))
                    @if cx.may(permit) {
                        @let url = cx.url(&format!("{list}/adopt"), &[("id", &record.id), ("store", &record.store.to_string())]);
                        (cx.action_button(&url, "adoption-adopt"))
                    }
                };
                (list_row("", html! {}, &record.name, &note, buttons))
            }
        }
        @if found.len() > ROWS_SHOWN { p.pad.soft { (t!(cx, "adoption-more")) } }
    })
}

fn adopt(cx: &Cx, section: RecordSection) -> PageResult {
    let store = cx
        .param("store")
        .parse()
        .map_err(|_| OfficeError::NotFound)?;
    if !covers(cx, &PublishScope::Store(store))? {
        return Err(OfficeError::NotFound);
    }

    let key = (section, cx.param("id").to_owned());
    let writes = wait(head_office(cx).adoption(store, key, publish_scope(cx), now_ms()))?;
    let saved = cx.submit(AdminCommand::Import(writes), None)?;
    cx.saved(&cx.back(pages(section).0), t!(cx, "adoption-done"), &saved)
}
