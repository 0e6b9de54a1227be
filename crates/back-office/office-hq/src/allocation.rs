//! Divides a warehouse's stock among the scope's stores, after a preview of the transfers.

use catalog::RecordId;
use hq::{AllocationRequest, PublishScope};
use maud::{Html, html};
use model::StockTransfer;
use office::form::{self, field};
use office::table::{DataCell, DataTable};
use office::{Access, Cx, OfficeError, OfficeResult, PageResult, PageRoute};

use crate::scope::publish_scope;
use crate::{actor, head_office, now_ms, stores_in_scope, wait};

pub(crate) fn routes() -> Vec<PageRoute> {
    vec![PageRoute::form(
        "/stock/allocate",
        Access::ALLOCATION,
        page,
        page,
    )]
}

/// Plans the transfers, and requests them if the form was posted. Returns `None` if the form is incomplete.
fn allocate(cx: &Cx) -> OfficeResult<Option<Vec<StockTransfer>>> {
    if !cx.has("warehouse") {
        return Ok(None);
    }
    let Some(days) = cx.read_integer("days", 1, 365) else {
        return Ok(None);
    };

    // An empty list of stores stands for the whole chain.
    let mut stores = Vec::new();
    if publish_scope(cx) != PublishScope::Chain {
        stores.extend(stores_in_scope(cx)?.iter().map(|it| it.store.to_string()));
        if stores.is_empty() {
            return Err(OfficeError::NotFound);
        }
    }

    let request = AllocationRequest {
        warehouse: cx.param("warehouse").to_owned(),
        days: days as u32,
        stores,
        items: Default::default(),
        dry_run: !cx.is_post,
    };
    let transfers = wait(head_office(cx).allocate_stock(request, &actor(cx), now_ms()));
    cx.attempt("warehouse", transfers)
}

fn preview(cx: &Cx, transfers: &[StockTransfer]) -> OfficeResult<Html> {
    let records = cx.records()?;
    let mut table = DataTable::new(cx, "allocation", "stock-transfers")
        .paged()
        .when_empty("allocation-empty")
        .column("stock-store")
        .column("stock-item")
        .numeric("stock-quantity");

    let lines = transfers
        .iter()
        .flat_map(|it| it.lines().iter().map(move |line| (&it.to.name, line)));
    for (store, line) in cx.current_page(lines) {
        let item = records.items.get(&line.item);
        table.row([
            DataCell::text(store),
            DataCell::text(item.map_or(line.item.number(), |it| &it.description)),
            DataCell::quantity(cx, line.quantity),
        ]);
    }

    let button = form::buttons(cx, "allocation-request", "");
    Ok(
        html! { .card { (table) @if !transfers.is_empty() { .pad { (form::post_here(cx, button)) } } } },
    )
}

fn page(cx: &Cx) -> PageResult {
    let transfers = allocate(cx)?;
    if cx.is_post && transfers.is_some() {
        return cx.done(&cx.link("/stock/transfers"), "allocation-requested");
    }

    let stores = wait(head_office(cx).stores_in(PublishScope::Chain))?;
    let mut choices = vec![(String::new(), "–".to_owned())];
    choices.extend(stores.into_iter().map(|it| (it.store.to_string(), it.name)));

    let days = cx.given("days").unwrap_or("14".to_owned());
    let fields = html! {
        (field(cx, "warehouse", "allocation-warehouse").select(choices).value(cx.param("warehouse")))
        (field(cx, "days", "allocation-days").integer().value(days))
    };
    let body = html! {
        (cx.hint("allocation-hint"))
        (form::filters(cx, &[], fields))
        @if let Some(transfers) = &transfers { (preview(cx, transfers)?) }
    };
    cx.page("stock-allocate", body)
}
