//! The local API's receipt endpoint. It also serves a receipt's attachments and the returns made against it.

use admin::Permit;
use api::{ReceiptLookup, request};
use axum::extract::{Path, Query};
use devices::{DocumentTitle, PrintKind, ReceiptAttachment};
use i18n::missing;
use lane::{Origin, receipt_document};
use model::MaskCodes;
use schemars::JsonSchema;
use serde::Deserialize;

use super::render::{FormatQuery, Rendered, render_document};
use super::{ApiError, Route, Shared, not_found, printer};

pub(super) fn routes() -> Vec<Route> {
    vec![Route::get_direct(
        "/v1/receipts/{id}",
        Permit::Public,
        "Returns a receipt from any lane by its number, such as 1-000042, or by its \
         barcode. Bearer codes are masked. A rendered receipt is marked as a reprint. A receipt from another store \
         with the same head office is available by barcode, as JSON only.",
        receipt,
    )]
}

#[derive(Deserialize, JsonSchema)]
struct AttachmentQuery {
    /// An attachment to return instead of the receipt. It is not available as JSON.
    #[serde(default)]
    attachment: Option<ReceiptAttachment>,
}

async fn receipt(
    lane: Shared,
    Path(id): Path<String>,
    Query(query): Query<FormatQuery>,
    Query(AttachmentQuery { attachment }): Query<AttachmentQuery>,
) -> Result<Rendered<ReceiptLookup>, ApiError> {
    let format = query.format.as_deref();
    if let Some(attachment) = attachment {
        if matches!(attachment, ReceiptAttachment::StoreCredit) {
            printer::check_store_credit_reprint(&lane)?;
        }
        let laid_out = lane.receipts.masked_attachment_document(attachment, &id);
        let (title, document) =
            laid_out.map_err(|error| lane.store.problem_from_print_error(&error))?;
        return match format {
            Some("json") => Err(not_found(&lane, missing::JSON_FORM)),
            format => render_document(&lane, format.unwrap_or("text"), &title, || Ok(document)),
        };
    }
    let failed = |error| lane.store.problem_from_print_error(&error);
    let Some(format) = format.filter(|format| *format != "json") else {
        let found = lane.ask(Origin::Api, request::Receipt { receipt: id });
        return Ok(Rendered::Json(*found.await?));
    };
    let (sold, settings) = lane.receipts.find_receipt(&id).await.map_err(failed)?;
    let title = DocumentTitle::Receipt(&sold.receipt.id).localize(settings.locale());
    let document = receipt_document(&sold.receipt.masked(), settings, PrintKind::Reprint);
    render_document(&lane, format, &title, || Ok(document))
}
