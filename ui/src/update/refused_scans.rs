//! Records and dismisses refused scans. The lane keeps them with the cart.

use api::{LaneProblem, Query, QueryReply};
use model::{BearerCode, Command, ItemCommand, PaymentMethod, ReceiptCode, Refusal, RefusedScan};

use super::lane_updates::queue_at_front;
use super::{capitalize, payment_panels, play_sound, send, send_query};
use crate::message::Sound;
use crate::payment::PaymentPanel;
use crate::state::Model;

/// Handles a scan whose refusal is final. A store credit, or a gift card that is scanned during payment, is
/// offered as a tender instead.
pub(super) fn handle(model: &mut Model, code: &str, refusal: &Refusal, message: &str, hint: &str) {
    super::discard_line_actions(model);
    model.notice = None;
    let is_unknown = matches!(refusal, Refusal::UnknownCode { .. });
    let may_be_tender =
        is_unknown || matches!(refusal, Refusal::BadCode { .. } | Refusal::Paying { .. });
    let label = BearerCode::from(code).store_credit_label();
    if may_be_tender && ReceiptCode::from_store_credit(&label).is_some() {
        let number = code.trim().to_owned();
        return payment_panels::ask_amount(model, PaymentMethod::StoreCredit { number }, None);
    }
    let scan = RefusedScan {
        code: code.to_owned(),
        reason: match refusal {
            Refusal::Paying { .. } => model.localize("refused-scan-after-payment").to_owned(),
            _ => format!("{} {hint}", capitalize(message)),
        },
        is_unknown,
    };
    let takes_gift_cards = model
        .view
        .as_ref()
        .is_some_and(|view| view.tenders.accepts("gift-card"));
    if may_be_tender && takes_gift_cards && model.is_paying() {
        let number = code.to_owned();
        let ticket = send_query(model, Query::GiftCard { number });
        model.payment.gift_card_lookup = Some((ticket, scan));
    } else {
        record(model, scan);
    }
}

/// Handles the reply to the gift card lookup. Later input waits for it.
pub(super) fn finish_lookup(model: &mut Model, reply: Result<QueryReply, LaneProblem>) {
    let Some((_, scan)) = model.payment.gift_card_lookup.take() else {
        return;
    };
    match reply {
        Ok(QueryReply::GiftCard { balance, .. }) => {
            let with = PaymentMethod::GiftCard { number: scan.code };
            let ticket = None;
            let balance = Some(balance);
            payment_panels::show(
                model,
                PaymentPanel::Amount {
                    with,
                    ticket,
                    balance,
                },
            );
            play_sound(model, Sound::Prompt);
        }
        Err(LaneProblem::Refused {
            refusal: Refusal::CannotCheck { .. },
            message,
            ..
        }) => {
            // The code may be a valid gift card, or an item.
            let reason = format!("{message} {}", scan.reason);
            record(model, RefusedScan { reason, ..scan });
        }
        _ => record(model, scan),
    }
}

/// Records the scan ahead of any payment that was entered after it.
fn record(model: &mut Model, scan: RefusedScan) {
    play_sound(model, Sound::Refused);
    model.payment.refused_page = 0;
    let command = Command::Item(ItemCommand::RecordRefusedScan { scan });
    queue_at_front(model, command, model.input_seq);
}

pub(super) fn dismiss(model: &mut Model, code: String) {
    // The next scan moves under the finger, so a double tap must not dismiss it too.
    model.last_void_ms = model.clock_ms;
    let code = Some(code);
    send(model, Command::Item(ItemCommand::DismissScan { code }));
}

/// Dismisses the newest refused scan, and returns whether there was one.
pub(super) fn dismiss_newest(model: &mut Model) -> bool {
    let newest = model.refused_scans().last().map(|scan| scan.code.clone());
    newest.map(|code| dismiss(model, code)).is_some()
}
