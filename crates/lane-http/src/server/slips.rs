//! The part of the local API about sales that are put aside: suspended ones, quotes and orders.

use std::collections::BTreeMap;

use api::SlipFound;
use axum::Json;
use axum::extract::{Path, Query, State};
use catalog::RightKind;
use devices::{Document, Title};
use i18n::missing;
use ledger::{RightTotals, StoreView};
use sale::{Cart, StoreQueries as _};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::paper::{FormatQuery, Rendered, render};
use super::{Failure, Local, Route, Shared, not_found, unavailable};

/// The most rows of one answer.
const ROWS_MAX: usize = 1000;

pub(super) fn routes() -> Vec<Route> {
    vec![
        Route::get(
            "/v1/slips",
            "Answers a page of the suspended sales, quotes and orders that nobody has resumed, in \
             the order of their slips. The last page has fewer rows than `limit`.",
            slips,
        ),
        Route::get(
            "/v1/slips/{slip}",
            "Answers a suspended sale, a quote or an order that nobody has resumed.",
            slip,
        ),
        Route::get(
            "/v1/open-sales",
            "Answers the open sales of the other lanes, which the command `take-over` continues here.",
            open_sales,
        ),
        Route::get(
            "/v1/rights",
            "Answers, for each kind of scarce thing, what the store granted to its lanes and what became of that.",
            rights,
        ),
    ]
}

#[derive(Deserialize, JsonSchema)]
struct SlipsQuery {
    /// The slip after which the page begins.
    after: Option<String>,
    /// 1000 at most, which is also the default.
    limit: Option<usize>,
}

async fn slips(
    State(local): Shared,
    Query(query): Query<SlipsQuery>,
) -> Result<Json<Vec<SlipFound>>, Failure> {
    let limit = query.limit.unwrap_or(ROWS_MAX).clamp(1, ROWS_MAX);
    let page = local
        .lane
        .query(|queries| queries.store.put_aside_after(query.after.as_deref(), limit));
    let page = page.map_err(unavailable)?.into_iter();
    let rows = page.map(|(slip, cart)| SlipFound::of(slip, &cart));
    Ok(Json(rows.collect()))
}

async fn slip(
    State(local): Shared,
    Path(number): Path<String>,
    Query(query): Query<FormatQuery>,
) -> Result<Rendered<Cart>, Failure> {
    let open = open_of(&local, &number)?;
    render(
        &local,
        &query,
        &title_of(&local, &number),
        || open.clone(),
        || on_paper(&local, &number, &open),
    )
}

/// The same on paper, with its title.
pub(super) fn slip_paper(local: &Local, number: &str) -> Result<(String, Document), Failure> {
    let open = open_of(local, number)?;
    Ok((title_of(local, number), on_paper(local, number, &open)))
}

fn title_of(local: &Local, number: &str) -> String {
    Title::Slip(number).said(local.lane.view().borrow().language)
}

fn open_of(local: &Local, number: &str) -> Result<Cart, Failure> {
    let found = local.lane.query(|queries| Ok(queries.suspended(number)));
    let missing = || not_found(local, missing::SLIP);
    found.map_err(unavailable)?.ok_or_else(missing)
}

fn on_paper(local: &Local, number: &str, open: &Cart) -> Document {
    let view = local.lane.view().borrow().clone();
    devices::slip(number, open, &view.store_name, view.now, view.language)
}

async fn open_sales(State(local): Shared) -> Result<Json<Vec<SlipFound>>, Failure> {
    local.lane.open_sales().map(Json).map_err(unavailable)
}

/// What became of the store's scarce things.
#[derive(Serialize, JsonSchema)]
struct RightsReport {
    kinds: BTreeMap<RightKind, RightTotals>,
    /// How often a command at this lane has had to ask the store since the lane started.
    round_trips: u64,
    /// How long commands have waited for all of them, in microseconds.
    waited_us: u64,
}

async fn rights(State(local): Shared) -> Result<Json<RightsReport>, Failure> {
    let kinds = local
        .lane
        .read(|tables| StoreView::new(tables).right_totals());
    let (round_trips, waited) = local.lane.round_trips();
    Ok(Json(RightsReport {
        kinds: kinds.map_err(unavailable)?,
        round_trips,
        waited_us: u64::try_from(waited.as_micros()).unwrap_or(u64::MAX),
    }))
}
