//! Records and dismisses refused scans. The lane keeps them with the cart.

use api::{LaneProblem, Query, QueryReply, Update};
use catalog::{TenderKind, is_product_code};
use model::{BearerCode, ItemCommand, PaymentMethod, ReceiptCode, Refusal, RefusedScan};

use super::{capitalize, discard_line_actions, enter, lists, tender_form};
use crate::input::is_own_code;
use crate::message::Sound;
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

/// Handles a scan whose refusal is final. A store credit or gift card is offered as a tender instead, and a name
/// sells the item that a search finds first.
pub(super) fn handle(
    model: &mut Model,
    code: &str,
    quantity: &Option<String>,
    refusal: &Refusal,
    message: &str,
    hint: &str,
) {
    model.notice = None;
    let is_unknown = matches!(refusal, Refusal::UnknownCode { .. });
    let is_no_item = is_unknown || matches!(refusal, Refusal::BadCode { .. });
    let may_be_tender = is_no_item || matches!(refusal, Refusal::Paying { .. });
    model.name_match.take_if(|(typed, _)| typed != code);
    let is_word = code.contains(char::is_alphabetic) && !is_own_code(code);
    let is_name = is_no_item && (is_word || model.name_match.is_some());
    if !is_name {
        discard_line_actions(model);
    }

    let label = BearerCode::from(code).store_credit_label();
    if may_be_tender && ReceiptCode::from_store_credit(&label).is_some() {
        let number = code.trim().to_owned();
        return tender_form::open(model, PaymentMethod::StoreCredit { number }, None);
    }

    let scan = RefusedScan {
        code: code.to_owned(),
        reason: match refusal {
            Refusal::Paying { .. } => model.localize("refused-scan-after-payment").to_owned(),
            Refusal::TakenOver { .. } => t!(model, "refused-scan-taken-over", count = 1_usize),
            _ => format!("{} {hint}", capitalize(message)),
        },
        is_unknown,
        lacks_variant: false,
    };
    let takes_gift_cards = model
        .view
        .as_ref()
        .is_some_and(|view| view.tenders.accepts(&TenderKind::GiftCard));
    let text = code.to_owned();
    let query = if is_name {
        model.name_quantity.clone_from(quantity);
        Query::Products { text }
    } else if may_be_tender && takes_gift_cards && (model.is_paying() || may_be_gift_card(code)) {
        Query::GiftCard { number: text }
    } else {
        return record(model, scan);
    };
    model.payment.gift_card_lookup = Some((model.send_query(query), scan));
}

/// Returns whether to look a code up before payment has begun. A miss counts as a guess, and may wait for head
/// office, so typos and manufacturers' barcodes are left out. Only 2, 98 and 99 start a store's own long barcodes.
fn may_be_gift_card(code: &str) -> bool {
    let is_in_store = code.len() < 12 || ["2", "98", "99"].iter().any(|it| code.starts_with(it));
    is_own_code(code) && (is_in_store || !is_product_code(code))
}

/// Handles the reply to the lookup of a gift card or a name. Later input waits for it.
pub(super) fn finish_lookup(model: &mut Model, reply: Result<QueryReply, LaneProblem>) {
    let Some((_, scan)) = model.payment.gift_card_lookup.take() else {
        return;
    };

    let selected = model.name_match.take().map_or(0, |(_, index)| index);
    match reply {
        Ok(QueryReply::Products(ref found)) if let Some(item) = found.get(selected) => {
            let quantity = model.name_quantity.take();
            match item.variants.clone() {
                Some(choice) => {
                    lists::open_variants(model, item.description.clone(), choice, quantity)
                }
                None => {
                    let sell = enter::sell(item.code.clone(), quantity);
                    model.queue_at_front(sell, model.input_seq);
                }
            }
        }
        Ok(QueryReply::GiftCard(balance)) if model.lines().is_empty() || balance.is_zero() => {
            let card = BearerCode::from(scan.code).to_string();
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
            record(model, RefusedScan { reason, ..scan });
        }
        _ => record(model, scan),
    }
}

/// Records the scan ahead of any payment that was entered after it. The lane decides whether its text may be kept.
pub(super) fn record(model: &mut Model, scan: RefusedScan) {
    discard_line_actions(model);
    model.play_sound(Sound::Refused);
    model.payment.refused_page = 0;
    model.queue_at_front(ItemCommand::RecordRefusedScan { scan }, model.input_seq);
}

/// Returns whether the reply to this request belongs to [`finish_lookup`].
pub(super) fn awaits(model: &Model, request: api::RequestId) -> bool {
    let lookup = model.payment.gift_card_lookup.as_ref();
    lookup.is_some_and(|(ticket, _)| *ticket == request)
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
