//! The part of the local API about the lane's printer, and receipts by e-mail.

use api::{PrinterStatus, Problem};
use axum::Json;
use axum::extract::{Path, State};
use axum::http::StatusCode;
use devices::Beside;
use i18n::missing;
use lane::{NotKept, NotSent, PapersSent};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::{Failure, Local, Route, Shared, day, not_found, slips};

pub(super) fn routes() -> Vec<Route> {
    vec![
        Route::get(
            "/v1/printer",
            "Answers the state of the lane's receipt printer, and the papers that wait for it, \
             the oldest first.",
            printer,
        ),
        Route::post(
            "/v1/printer/papers",
            "Prints a paper. It waits until the printer has printed it, also over a restart. What \
             a sale prints by itself needs no request.",
            print,
        ),
        Route::post(
            "/v1/printer/papers/{number}/cancel",
            "Cancels a paper that waits. What a printer has begun comes out all the same.",
            cancel,
        ),
        Route::post(
            "/v1/printer/papers/elsewhere",
            "Prints everything that waits at another lane. If nobody can say whether a paper \
             arrived there, it comes out here, marked as a reprint.",
            elsewhere,
        ),
        Route::post(
            "/v1/emails",
            "Sends a receipt by e-mail. It waits at this lane until the mail server takes it.",
            email,
        ),
    ]
}

/// A paper that can be printed.
#[derive(Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
enum Printable {
    /// A receipt of any lane, by its number, as a reprint.
    Receipt(String),
    /// A receipt of any lane without prices.
    GiftReceipt(String),
    /// What cards paid on a receipt of any lane.
    CardSlip(String),
    /// The credit note that a receipt of any lane made, as a reprint.
    CreditNote(String),
    /// The slip of a sale that is put aside.
    Slip(String),
    /// The X report of this lane.
    ReportX,
    /// A Z report of this lane.
    ReportZ(u64),
}

/// A paper that waits.
#[derive(Serialize, JsonSchema)]
struct WaitingPaper {
    number: u64,
    title: String,
    /// In milliseconds since 1970, by this lane's clock.
    made_at_ms: u64,
    /// A printer has taken some of it.
    begun: bool,
}

/// The number of a paper.
#[derive(Serialize, JsonSchema)]
struct PaperNumber {
    number: u64,
}

/// The printer, and what waits for it.
#[derive(Serialize, JsonSchema)]
struct PrinterView {
    /// None where the lane has no printer and no paper waits.
    printer: Option<PrinterStatus>,
    papers: Vec<WaitingPaper>,
}

async fn printer(State(local): Shared) -> Json<PrinterView> {
    let print = local.lane.print();
    let papers = print.waiting();
    let papers = papers.iter().map(|paper| WaitingPaper {
        number: paper.number,
        title: paper.title.clone(),
        made_at_ms: paper.made_at_ms,
        begun: paper.begun,
    });
    Json(PrinterView {
        papers: papers.collect(),
        printer: print.status.borrow().clone(),
    })
}

/// Answers once the paper is kept.
async fn print(
    State(local): Shared,
    Json(asked): Json<Printable>,
) -> Result<Json<PaperNumber>, Failure> {
    let lane = &local.lane;
    let paper = match asked {
        Printable::Receipt(id) => return answer(&local, lane.print_receipt(&id).await),
        Printable::GiftReceipt(id) => {
            return answer(&local, lane.print_beside(Beside::GiftReceipt, &id).await);
        }
        Printable::CardSlip(id) => {
            return answer(&local, lane.print_beside(Beside::CardSlip, &id).await);
        }
        Printable::CreditNote(id) => {
            may_copy_credit_note(&local)?;
            return answer(&local, lane.print_beside(Beside::CreditNote, &id).await);
        }
        Printable::Slip(slip) => slips::slip_paper(&local, &slip)?,
        Printable::ReportX => day::report_x_paper(&local)?,
        Printable::ReportZ(number) => day::report_z_paper(&local, number)?,
    };
    let (title, document) = paper;
    answer(&local, local.lane.print().print(title, document).await)
}

fn answer(local: &Local, kept: Result<u64, NotKept>) -> Result<Json<PaperNumber>, Failure> {
    match kept {
        Ok(number) => Ok(Json(PaperNumber { number })),
        Err(error) => Err(not_kept(local, &error)),
    }
}

pub(super) fn not_kept(local: &Local, error: &NotKept) -> Failure {
    let message = error.said(local.language());
    let status = match error {
        NotKept::Unknown | NotKept::OtherStore(_) | NotKept::Without => StatusCode::NOT_FOUND,
        NotKept::NoPrinter | NotKept::Full => StatusCode::CONFLICT,
        NotKept::NoHeadOffice(_) | NotKept::Closing | NotKept::Unreadable(_) => {
            StatusCode::SERVICE_UNAVAILABLE
        }
    };
    Failure(status, Problem::Unavailable { message })
}

/// Where papers are printed.
#[derive(Deserialize, JsonSchema)]
struct OtherPrinter {
    /// The number of the lane. If it is left out, the first one that can.
    #[serde(default)]
    lane: Option<u32>,
}

async fn elsewhere(
    State(local): Shared,
    Json(to): Json<OtherPrinter>,
) -> Result<Json<PapersSent>, Failure> {
    let sent = local.lane.print_elsewhere(to.lane).await;
    sent.map(Json).map_err(|error| {
        let status = match error {
            NotSent::NoLane => StatusCode::NOT_FOUND,
            NotSent::Nothing | NotSent::UnderWay | NotSent::Refused(_) => StatusCode::CONFLICT,
            NotSent::Unreadable(_) => StatusCode::SERVICE_UNAVAILABLE,
        };
        let message = error.said(local.language());
        Failure(status, Problem::Unavailable { message })
    })
}

async fn cancel(
    State(local): Shared,
    Path(number): Path<u64>,
) -> Result<Json<PaperNumber>, Failure> {
    match local.lane.print().cancel(number).await {
        Some(true) => Ok(Json(PaperNumber { number })),
        Some(false) => Err(not_found(&local, missing::PAPER)),
        None => Err(not_kept(&local, &NotKept::Closing)),
    }
}

/// A receipt and who gets it.
#[derive(Deserialize, JsonSchema)]
struct EmailRequest {
    /// Its number.
    receipt: String,
    /// If it is left out, the address of the receipt's customer.
    #[serde(default)]
    to: String,
}

/// Who gets an e-mail.
#[derive(Serialize, JsonSchema)]
struct Recipient {
    to: String,
}

async fn email(
    State(local): Shared,
    Json(asked): Json<EmailRequest>,
) -> Result<Json<Recipient>, Failure> {
    let to = local.lane.email_receipt(&asked.receipt, &asked.to).await;
    to.map(|to| Json(Recipient { to }))
        .map_err(|problem| Failure(StatusCode::CONFLICT, problem))
}

/// A copy can be spent like the original, so a supervisor must be signed in.
pub(super) fn may_copy_credit_note(local: &Local) -> Result<(), Failure> {
    local
        .lane
        .needs(catalog::Role::Supervisor)
        .map(drop)
        .map_err(super::failure)
}
