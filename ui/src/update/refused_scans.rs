//! Records and dismisses refused scans. The lane keeps them with the cart.

use api::{LaneProblem, QueryReply, Update};
use catalog::{TenderKind, is_product_code};
use model::{BearerCode, ItemCommand, PaymentMethod, ReceiptCode, Refusal, RefusedScan};

use super::{browse, capitalize, discard_line_actions, lookups, tender_form};
use crate::input::is_own_code;
use crate::message::Sound;
use crate::pending::Lookup;
use crate::state::Model;

/// Replaces a refusal's text if it repeats input that the lane did not recognize, which may be a PIN.
pub(super) fn without_unrecognized_text(model: &Model, mut update: Update) -> Update {
    let (Update::CommandResult {
        result: Err(problem),
        ..
    }
    | Update::Reply {
        reply: Err(problem),
        ..
    }) = &mut update
    else {
        return update;
    };

    if let LaneProblem::Refused {
        refusal, message, ..
    } = problem
        && let Refusal::UnknownCode { scanned: text }
        | Refusal::BadCode { scanned: text, .. }
        | Refusal::UnknownReceipt { receipt: text }
        | Refusal::UnknownCustomer { customer: text } = refusal
        && !is_product_code(text)
        && ReceiptCode::parse(text).is_none_or(|receipt| receipt.secret.is_some())
    {
        *message = model.localize("not-recognized").to_owned();
    }
    update
}

/// Handles a scan whose refusal is final.  A store credit or gift card is offered as a tender instead.
pub(super) fn handle(model: &mut Model, code: &str, refusal: &Refusal, message: &str, hint: &str) {
    model.notice = None;
    let is_unknown = matches!(refusal, Refusal::UnknownCode { .. });
    let is_no_item = is_unknown || matches!(refusal, Refusal::BadCode { .. });
    let may_be_tender = is_no_item || matches!(refusal, Refusal::Paying { .. });
    discard_line_actions(model);

    let label = BearerCode::from(code).store_credit_label();
    if may_be_tender && ReceiptCode::from_store_credit(&label).is_some() {
        let number = code.trim().to_owned();
        return tender_form::open(model, PaymentMethod::StoreCredit { number }, None);
    }

    let scan = RefusedScan {
        code: code.to_owned(),
        reason: match refusal {
            Refusal::Paying { .. } => model.localize("refused-scan-after-payment").to_owned(),
            Refusal::TakenOver { .. } => model.localize("refused-scan-taken-over").to_owned(),
            _ => format!("{} {hint}", capitalize(message)),
        },
        is_unknown,
        lacks_variant: false,
    };

    let takes_gift_cards = model
        .view
        .as_ref()
        .is_some_and(|view| view.tenders.accepts(&TenderKind::GiftCard));
    if may_be_tender && takes_gift_cards && (model.is_paying() || may_be_gift_card(code)) {
        lookups::start(model, Lookup::GiftCard(scan));
    } else {
        list(model, scan);
    }
}

/// Returns whether to look a code up before payment has begun. A miss counts as a guess, and may wait for head
/// office, so typos and manufacturers' barcodes are left out. Only 2, 98 and 99 start a store's own long barcodes.
fn may_be_gift_card(code: &str) -> bool {
    let is_in_store = code.len() < 12 || ["2", "98", "99"].iter().any(|it| code.starts_with(it));
    is_own_code(code) && (is_in_store || !is_product_code(code))
}

/// Handles the reply to the lookup of a gift card.
pub(super) fn finish_lookup(
    model: &mut Model,
    scan: RefusedScan,
    reply: &Result<QueryReply, LaneProblem>,
) {
    match reply {
        // Nothing may open over a question.
        Ok(QueryReply::GiftCard(balance))
            if model.lines().is_empty() || balance.is_zero() || model.prompt.is_some() =>
        {
            let card = BearerCode::from(scan.code).to_string();
            model.hold_notice();
            model.show_info(
                &t!(
                    model,
                    "notice-gift-card-balance",
                    card = card,
                    amount = balance
                ),
                "",
            );
        }

        Ok(QueryReply::GiftCard(_)) => {
            browse::abandon_variant(model);
            tender_form::open(model, PaymentMethod::GiftCard { number: scan.code }, None);
            model.play_sound(Sound::Prompt);
        }

        Err(LaneProblem::Refused {
            refusal: Refusal::CannotCheck { .. },
            message,
            ..
        }) => {
            // The code may be a valid gift card, or an item.
            let reason = format!("{message} {}", scan.reason);
            list(model, RefusedScan { reason, ..scan });
        }
        _ => list(model, scan),
    }
}

/// Records the scan ahead of any payment that was entered after it, and drops the keys that were meant for its line.
pub(super) fn record(model: &mut Model, scan: RefusedScan) {
    discard_line_actions(model);
    list(model, scan);
}

pub(super) fn record_with_reason(model: &mut Model, code: String, reason_id: &'static str) {
    let reason = model.localize(reason_id).to_owned();
    record(
        model,
        RefusedScan {
            code,
            reason,
            is_unknown: false,
            lacks_variant: false,
        },
    );
}

/// Lists an item that was scanned during a sale, on a screen that has no use for it.
pub(super) fn record_ignored(model: &mut Model, code: &str) {
    if !model.lines().is_empty() && is_product_code(code) {
        let reason = model.localize("refused-scan-other-screen").to_owned();
        list(
            model,
            RefusedScan {
                code: code.to_owned(),
                reason,
                is_unknown: false,
                lacks_variant: false,
            },
        );
    }
}

/// Adds a scan to the sale's list. The lane decides whether its text may be kept.
fn list(model: &mut Model, scan: RefusedScan) {
    model.play_sound(Sound::Refused);
    model.payment.refused_page = 0;
    model.queue_at_front(ItemCommand::RecordRefusedScan { scan }, model.input_seq);
}

pub(super) fn dismiss(model: &mut Model, code: String) {
    let code = Some(code);
    model.send(ItemCommand::DismissScan { code });
}

/// Dismisses the newest refused scan, and returns whether there was one.
pub(super) fn dismiss_newest(model: &mut Model) -> bool {
    let newest = model.refused_scans().last().map(|scan| scan.code.clone());
    newest.map(|code| dismiss(model, code)).is_some()
}
