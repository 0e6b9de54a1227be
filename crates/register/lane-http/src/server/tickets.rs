//! The local API's endpoints for suspended sales, quotes and orders.

use std::collections::BTreeMap;

use admin::Permit;
use api::{SuspendedSaleSummary, request};
use axum::extract::{Path, Query};
use catalog::ResourceKind;
use devices::{Document, DocumentTitle};
use i18n::missing;
use lane::Lane;
use ledger::ReservationTotals;
use model::{Cart, MaskCodes, Refusal};
use sale::StoreQueries as _;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::render::{FormatQuery, Rendered, render};
use super::{ApiError, Json, JsonResult, Route, Sender, Shared, not_found};

/// The maximum number of rows in one response.
const ROWS_MAX: usize = 1000;

pub(super) fn routes() -> Vec<Route> {
    vec![
        Route::get_direct(
            "/v1/tickets",
            Permit::Public,
            "Returns a page of the suspended sales, quotes and orders that have not been \
             resumed, ordered by ticket. The last page has fewer rows than `limit`.",
            tickets,
        ),
        Route::get_direct(
            "/v1/tickets/{ticket}",
            Permit::Public,
            "Returns a suspended sale, quote or order that has not been resumed.",
            ticket,
        ),
        Route::get(
            "/v1/open-sales",
            "Returns the other lanes' open sales, which can be continued here with the \
             `take-over` command.",
            open_sales,
        ),
        Route::get_direct(
            "/v1/reservations",
            Permit::Public,
            "Returns, for each kind of limited resource, how much the store granted to its \
             lanes and how that was used.",
            reservations,
        ),
    ]
}

#[derive(Deserialize, JsonSchema)]
struct TicketsQuery {
    /// If set, the page starts after this ticket.
    after: Option<String>,
    /// The page size. The default and maximum is 1000.
    limit: Option<usize>,
}

async fn tickets(
    lane: Shared,
    Query(query): Query<TicketsQuery>,
) -> JsonResult<Vec<SuspendedSaleSummary>> {
    let limit = query.limit.unwrap_or(ROWS_MAX).clamp(1, ROWS_MAX);
    let page = lane.checkout.suspended_sales(query.after.as_deref(), limit);
    Ok(Json(page?))
}

async fn ticket(
    lane: Shared,
    Path(number): Path<String>,
    Query(query): Query<FormatQuery>,
) -> Result<Rendered<Cart>, ApiError> {
    let open = find_suspended(&lane, &number)?.masked();
    render(
        &lane,
        &query,
        &ticket_title(&lane, &number),
        || open.clone(),
        || Ok(render_ticket(&lane, &number, &open)),
    )
}

/// Returns a suspend ticket as a document, with its title.
pub(super) fn ticket_document(lane: &Lane, number: &str) -> Result<(String, Document), ApiError> {
    let open = find_suspended(lane, number)?;
    Ok((
        ticket_title(lane, number),
        render_ticket(lane, number, &open),
    ))
}

fn ticket_title(lane: &Lane, number: &str) -> String {
    DocumentTitle::SuspendTicket(number).localize(lane.store.locale())
}

fn find_suspended(lane: &Lane, number: &str) -> Result<Cart, ApiError> {
    let found = lane
        .store
        .query(|queries| Ok(queries.store.suspended_sale(number)));
    if let Some(cart) = found? {
        return Ok(cart);
    }

    let slip = number.to_owned();
    let unknown = Refusal::UnknownTicket { slip };
    lane.store.confirm_missing(&unknown)?;
    Err(not_found(lane, missing::TICKET))
}

fn render_ticket(lane: &Lane, number: &str, open: &Cart) -> Document {
    let view = lane.store.current_view();
    devices::suspend_ticket_document(number, open, &view.store_name, view.now, view.locale())
}

async fn open_sales(lane: Sender) -> JsonResult<Vec<SuspendedSaleSummary>> {
    Ok(Json(lane.ask(request::OpenSales {}).await?))
}

/// A report on the store's limited resources.
#[derive(Serialize, JsonSchema)]
struct ReservationsReport {
    kinds: BTreeMap<ResourceKind, ReservationTotals>,
    /// The number of reservation requests that commands on this lane have sent to the store since the lane
    /// started.
    round_trips: u64,
    /// The total time that commands spent waiting for those round trips, in microseconds.
    waited_us: u64,
}

async fn reservations(lane: Shared) -> JsonResult<ReservationsReport> {
    let kinds = lane
        .store
        .view_committed(|store| store.reservation_totals())?;
    let (round_trips, waited) = lane.store.reservation_wait_stats();
    Ok(Json(ReservationsReport {
        kinds,
        round_trips,
        waited_us: u64::try_from(waited.as_micros()).unwrap_or(u64::MAX),
    }))
}
