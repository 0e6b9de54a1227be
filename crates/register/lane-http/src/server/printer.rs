//! The local API's endpoints for printing and for emailing receipts.

use admin::Permit;
use api::{PrintableReport, PrinterStatus, ReceiptVariant, request};
use axum::extract::Path;
use devices::ReceiptAttachment::{CardSlip, StoreCredit};
use i18n::missing;
use lane::{Lane, Origin, PrintRequestError, RedirectedJobs};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::{ApiError, Json, JsonResult, Route, Sender, Shared, not_found, tickets};

pub(super) fn routes() -> Vec<Route> {
    vec![
        Route::get_direct(
            "/v1/printer",
            Permit::Public,
            "Returns the status of the lane's receipt printer and its queued jobs, oldest \
             first.",
            printer,
        ),
        Route::post_direct(
            "/v1/printer/jobs",
            Permit::Public,
            "Queues a document for printing. The job stays queued until it is printed, even \
             across a restart. Documents that a sale prints automatically need no request.",
            print,
        ),
        Route::post_direct(
            "/v1/printer/jobs/{number}/cancel",
            Permit::Public,
            "Cancels a queued print job. A job that has already started printing is not \
             stopped.",
            cancel,
        ),
        Route::post_direct(
            "/v1/printer/jobs/redirect",
            Permit::Public,
            "Redirects all queued print jobs to another lane. If it is unknown whether a \
             job arrived there, it is printed here and marked as a reprint.",
            redirect,
        ),
        Route::post(
            "/v1/emails",
            "Emails a receipt. The email stays queued at this lane until the mail server \
             accepts it.",
            email,
        ),
    ]
}

/// A document that can be printed.
#[derive(Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
enum Printable {
    /// A reprint of a receipt from any lane, by receipt number.
    Receipt(String),
    /// A receipt from any lane, without prices.
    GiftReceipt(String),
    /// The card slip for a receipt from any lane.
    CardSlip(String),
    /// A reprint of the store credit voucher for a receipt from any lane.
    StoreCredit(String),
    /// The ticket for a suspended sale.
    Ticket(String),
    /// The delivery note of a stock transfer, by number.
    DeliveryNote(String),
    /// This lane's X report.
    ReportX,
    /// One of this lane's Z reports, by number.
    ReportZ(u64),
}

/// A queued print job.
#[derive(Serialize, JsonSchema)]
struct QueuedJob {
    number: u64,
    title: String,
    /// The creation time in Unix milliseconds, by this lane's clock.
    made_at_ms: u64,
    /// Whether the printer has started on the job.
    started: bool,
}

/// The number of a print job.
#[derive(Serialize, JsonSchema)]
struct JobNumber {
    number: u64,
}

/// The printer's status and its queued jobs.
#[derive(Serialize, JsonSchema)]
struct PrinterView {
    /// Null if the lane has no printer and no queued jobs.
    printer: Option<PrinterStatus>,
    jobs: Vec<QueuedJob>,
}

async fn printer(lane: Shared) -> Json<PrinterView> {
    let print = lane.receipts.print_queue();
    let jobs = print.jobs();
    let jobs = jobs.iter().map(|job| QueuedJob {
        number: job.number,
        title: job.title.clone(),
        made_at_ms: job.made_at_ms,
        started: job.started,
    });
    Json(PrinterView {
        jobs: jobs.collect(),
        printer: print.status.borrow().clone(),
    })
}

/// Queues a document for printing and responds with the job number, without waiting for the printer.
async fn print(lane: Shared, Json(request): Json<Printable>) -> JsonResult<JobNumber> {
    let receipt = |receipt, variant| lane.ask(Origin::Api, request::Print { receipt, variant });
    let report = |report| lane.ask(Origin::Api, request::PrintReport { report });
    let actor = lane.access.require_permit(Permit::Public)?;
    let queue = lane.receipts.print_queue();
    let failed = |error| lane.store.problem_from_print_error(&error);

    let number = match request {
        Printable::Receipt(id) => receipt(id, ReceiptVariant::Receipt).await,
        Printable::GiftReceipt(id) => receipt(id, ReceiptVariant::GiftReceipt).await,
        Printable::ReportX => report(PrintableReport::X).await,
        Printable::ReportZ(number) => report(PrintableReport::Z(number)).await,
        Printable::CardSlip(id) => lane
            .receipts
            .print_attachment(&actor, CardSlip, &id)
            .await
            .map_err(failed),
        Printable::StoreCredit(id) => {
            check_store_credit_reprint(&lane)?;
            lane.receipts
                .print_attachment(&actor, StoreCredit, &id)
                .await
                .map_err(failed)
        }
        Printable::DeliveryNote(number) => {
            let reader = lane.access.require_permit(Permit::View)?;
            let (title, note) = lane.stock.delivery_note(&reader, &number)?;
            queue.print(title, note).await.map_err(failed)
        }
        Printable::Ticket(ticket) => {
            let (title, ticket) = tickets::ticket_document(&lane, &ticket)?;
            queue.print(title, ticket).await.map_err(failed)
        }
    }?;
    Ok(Json(JobNumber { number }))
}

/// A request to redirect the queued print jobs to another lane.
#[derive(Deserialize, JsonSchema)]
struct RedirectRequest {
    /// The lane's number. If omitted, the first lane that can print is used.
    #[serde(default)]
    lane: Option<u32>,
}

async fn redirect(lane: Shared, Json(to): Json<RedirectRequest>) -> JsonResult<RedirectedJobs> {
    Ok(Json(lane.receipts.redirect_print_jobs(to.lane).await?))
}

async fn cancel(lane: Shared, Path(number): Path<u64>) -> JsonResult<JobNumber> {
    match lane.receipts.print_queue().cancel_job(number).await {
        Some(true) => Ok(Json(JobNumber { number })),
        Some(false) => Err(not_found(&lane, missing::PRINT_JOB)),
        None => Err(lane
            .store
            .problem_from_print_error(&PrintRequestError::Closing)
            .into()),
    }
}

/// A request to email a receipt.
#[derive(Deserialize, JsonSchema)]
struct EmailRequest {
    /// The receipt number.
    receipt: String,
    /// The recipient's email address. Defaults to the address of the customer on the receipt.
    #[serde(default)]
    to: String,
}

/// The recipient of an email.
#[derive(Serialize, JsonSchema)]
struct Recipient {
    to: String,
}

async fn email(lane: Sender, Json(request): Json<EmailRequest>) -> JsonResult<Recipient> {
    let EmailRequest { receipt, to } = request;
    let to = lane.ask(request::Email { receipt, to }).await?;
    Ok(Json(Recipient { to }))
}

/// Checks that a supervisor is signed in. This is required because a reprinted store credit voucher can be
/// spent like the original.
pub(super) fn check_store_credit_reprint(lane: &Lane) -> Result<(), ApiError> {
    lane.access.require_permit(admin::Permit::Customers)?;
    Ok(())
}
