//! The route of the cursor feeds.

use admin::Access;
use axum::extract::{Path, Query};
use axum::response::{IntoResponse, Response};
use hq::FeedCursor;
use schemars::JsonSchema;
use serde::Deserialize;

use super::{Caller, Problem, Routes};

pub(crate) fn routes(routes: &mut Routes) {
    routes.get(
        "/v1/feed/{feed}",
        Access::JOURNALS,
        "Read the receipts, stock, customers or exceptions feed as JSON lines. The Lanemesh-Cursor \
         header is the next value of `after`, and Lanemesh-More says whether more is available now.",
        read_feed,
    );
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct FeedQuery {
    /// The cursor from the previous response. Omit it to read from the start.
    after: Option<String>,
    /// The number of lines at which the page ends. A page can be up to 49 lines longer.
    limit: Option<usize>,
}

async fn read_feed(
    caller: Caller,
    Path(feed): Path<String>,
    Query(query): Query<FeedQuery>,
) -> Result<Response, Problem> {
    let cursor = FeedCursor::parse(feed.parse()?, query.after.as_deref())?;
    let limit = hq::page_limit(query.limit);
    let page = caller
        .hq
        .read_feed(cursor, caller.region().as_deref(), limit)
        .await?;
    let headers = [
        ("content-type", "application/x-ndjson".to_owned()),
        ("lanemesh-cursor", page.next.to_string()),
        ("lanemesh-more", page.has_more.to_string()),
    ];
    let body = String::from_iter(page.lines.iter().map(|line| format!("{line}\n")));
    Ok((headers, body).into_response())
}
