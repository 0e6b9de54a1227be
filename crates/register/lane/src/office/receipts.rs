//! Prints and emails copies of receipts for the back office. A copy is marked as a reprint, and has no codes
//! that are worth money.

use catalog::Role;
use devices::{DocumentTitle, PrintKind};
use model::MaskCodes;
use serde::{Deserialize, Serialize};

use super::{OfficeCaller, OfficeFault, OfficeReply, reply};
use crate::{Lane, receipt_document};

/// A request for a copy of a receipt. The reply is `()`.
#[derive(Serialize, Deserialize)]
pub struct ReceiptCall {
    pub receipt: String,
    /// The recipient, or `None` for this lane's printer. An empty address means the receipt's customer.
    pub email: Option<String>,
}

pub(super) async fn handle(lane: &Lane, caller: &OfficeCaller, call: ReceiptCall) -> OfficeReply {
    caller.require(Role::Supervisor)?;
    lane.once(caller, send_copy(lane, &call)).await?;
    reply(&())
}

async fn send_copy(lane: &Lane, call: &ReceiptCall) -> Result<(), OfficeFault> {
    if let Some(to) = &call.email {
        if catalog::contains_card_data(to) {
            return Err(lane.refusal_problem(model::Refusal::CardData).into());
        }
        lane.queue_email(&call.receipt, to, PrintKind::Reprint)
            .await?;
        return Ok(());
    }
    let problem = |error| lane.problem_from_print_error(&error);
    let (sold, settings) = lane.find_receipt(&call.receipt).await.map_err(problem)?;
    let title = DocumentTitle::Receipt(&sold.receipt.id).localize(settings.locale());
    let document = receipt_document(&sold.receipt.masked(), settings, PrintKind::Reprint);
    let queued = lane.shared.peripherals.print.print(title, document).await;
    queued.map_err(problem)?;
    Ok(())
}
