//! Receipts over the local API: each with what of it came back, and the papers that go with it.

use api::ReceiptFound;
use axum::extract::{Path, Query, State};
use devices::{Beside, PrintKind, Title};
use i18n::missing;
use lane::receipt_on_paper;
use schemars::JsonSchema;
use serde::Deserialize;

use super::paper::{FormatQuery, Rendered, on_paper, render};
use super::{Failure, Route, Shared, not_found, printer};

pub(super) fn routes() -> Vec<Route> {
    vec![Route::get(
        "/v1/receipts/{id}",
        "Answers a receipt of any lane, by its number, such as 1-000042, or by what its barcode \
         says; on paper it is a reprint. By its barcode, a receipt of another store with the same \
         head office can be had as JSON.",
        receipt,
    )]
}

#[derive(Deserialize, JsonSchema)]
struct BesideQuery {
    /// A paper that goes with the receipt, in its place. There is no JSON of it.
    #[serde(default)]
    paper: Option<Beside>,
}

async fn receipt(
    State(local): Shared,
    Path(id): Path<String>,
    Query(query): Query<FormatQuery>,
    Query(BesideQuery { paper: beside }): Query<BesideQuery>,
) -> Result<Rendered<ReceiptFound>, Failure> {
    let format = query.format.as_deref();
    if let Some(beside) = beside {
        if matches!(beside, Beside::CreditNote) {
            printer::may_copy_credit_note(&local)?;
        }
        let laid_out = local.lane.beside(beside, &id);
        let (title, document) = laid_out.map_err(|error| printer::not_kept(&local, &error))?;
        return match format {
            Some("json") => Err(not_found(&local, missing::JSON_FORM)),
            format => on_paper(&local, format.unwrap_or("text"), &title, || document),
        };
    }
    let found = match format {
        None | Some("json") => local.lane.receipt_of_any_store(&id).await,
        Some(_) => local.lane.receipt(&id).await,
    };
    let (sold, settings) = found.map_err(|error| printer::not_kept(&local, &error))?;
    render(
        &local,
        &query,
        &Title::Receipt(&sold.receipt.id).said(settings.language),
        || ReceiptFound::from(&sold),
        || receipt_on_paper(&sold.receipt, settings, PrintKind::Reprint),
    )
}
