//! Handles typed values: Enter only asks whether they are an item's code, and a labeled key commits them.
//!
//! Invariant: a value that looks like a mistake is questioned exactly once, in its turn among the other input. The
//! answer has a key of its own, so pressing the first key again never confirms it.

use api::{LaneProblem, Query, QueryReply, RequestId};

use super::{enter, lookups};
use crate::amounts;
use crate::commands::{Action, command_info};
use crate::entry::{is_all_digits, is_barcode};
use crate::message::Sound;
use crate::pending::{Check, Lookup, may_be_code};

use crate::state::{ItemPrompt, Job, MissingInput, Model, NoticeKind, QueuedJob, scan_command};
use crate::target::{InputTarget, ValueKind};

/// A longer number that is entered stays on screen only if it is a plausible amount, because it may be a PIN.
const KEPT_DIGITS_MAX: usize = 5;

/// Handles Enter where a value is expected.
pub(super) fn identify(model: &mut Model, kind: ValueKind) {
    let text = model.entry.text().trim().to_owned();
    let is_value = match kind {
        ValueKind::GiftCard => true,
        _ if model.has_scan_in_entry() => false,
        ValueKind::Measure(_) => i18n::parse_decimal(&text).is_some(),
        ValueKind::Tender | ValueKind::Price => model.typed_amount().is_some(),
    };

    match kind {
        ValueKind::Measure(unit) if text.is_empty() && unit.is_weight() => {
            enter::retry_with_input(model, None)
        }
        _ if text.is_empty() => {}
        _ if !is_value => {
            super::payment_panels::close(model);
            enter::submit_item(model);
        }
        _ => {
            if kind != ValueKind::GiftCard && may_be_pin(model, &text) {
                model.entry.clear();
            } else {
                model.entry.mark_entered();
            }

            if kind == ValueKind::GiftCard || may_be_code(&text) {
                lookups::start(model, Lookup::Code(text));
            } else {
                explain_commit(model);
            }
        }
    }
}

/// Handles entered text that turned out to be an item's code: it is sold, and is no longer a value.
pub(super) fn sell_entered(model: &mut Model, code: String) {
    if model.entry.is_entered() && model.entry.text().trim() == code {
        model.entry.clear();
    }

    super::sheets::close_beside_sale(model);
    super::payment_panels::close(model);
    model.send(scan_command(code));
}

/// Handles entered text that is no item's code, and therefore still a value.
pub(super) fn keep_entered(model: &mut Model, text: &str) {
    let is_gift_card = model.input_target() == InputTarget::Value(ValueKind::GiftCard);
    let is_shown = model.entry.is_entered() && model.entry.text().trim() == text;
    if model.input_target() == InputTarget::Sheet {
        if may_be_pin(model, text) {
            model.warn("not-recognized");
        }
        return;
    }
    if is_gift_card && is_shown {
        return;
    }
    // The next scan has replaced the number, so it was not the card's.
    if is_gift_card || is_barcode(text) || !is_all_digits(text) {
        return model.send(scan_command(text));
    }

    let is_usable = model.prompt.is_none() || model.prompt_commitment(text).is_some();
    if may_be_pin(model, text) || (is_shown && !is_usable) {
        if is_shown {
            model.entry.clear();
        }
        return model.warn("not-recognized");
    }
    explain_commit(model);
}

/// Returns whether text is a long number that is no plausible amount.
fn may_be_pin(model: &Model, text: &str) -> bool {
    let amount = model
        .currency()
        .and_then(|currency| amounts::parse(text, currency, model.locale()));
    is_all_digits(text)
        && text.len() > KEPT_DIGITS_MAX
        && !amount.is_some_and(|amount| amounts::is_plausible(amount, None))
}

/// Asks whether the digits that were entered in a field are an item's code. A possible PIN does not stay there.
pub(super) fn identify_in_field(model: &mut Model, field: &str, text: String) {
    if may_be_pin(model, &text) {
        super::sheet_input::change_value(model, field, String::new());
    }
    lookups::start(model, Lookup::Code(text));
}

/// Passes on an entered gift card number that is about to be replaced. It may have been an unknown item's barcode.
pub(super) fn release_entered(model: &mut Model) {
    if !model.entry.is_entered() {
        return;
    }

    let is_gift_card = model.input_target() == InputTarget::Value(ValueKind::GiftCard);
    let was_scanned = model.has_scan_in_entry();
    let text = model.entry.take();
    if is_gift_card && was_scanned && !lookups::is_pending(model, &text) {
        model.send(scan_command(text));
    }
}

/// Says which key commits the value that the cashier has ended with Enter.
pub(super) fn explain_commit(model: &mut Model) {
    if model.input_target() == InputTarget::Value(ValueKind::Tender) {
        return model.warn("notice-use-payment-key");
    }

    let page = model.sheet_page();
    let own = page.as_ref().and_then(|page| page.commit_button()?.key);
    let key = own
        .or(command_info(Action::Commit).key)
        .map(|key| key.name());
    let message = t!(
        model,
        "notice-use-commit-key",
        key = key.unwrap_or_default()
    );
    model.alert(NoticeKind::Refused, &message, "");
}

/// Handles the key that commits the open prompt's value, or that reports a standalone terminal's approval.
pub(super) fn commit(model: &mut Model) {
    match model.input_target() {
        InputTarget::Value(ValueKind::Price | ValueKind::Measure(_) | ValueKind::GiftCard) => {
            let typed = model.entry.text().to_owned();
            commit_answer(model, &typed, None);
        }
        // A key that was pressed before the terminal was asked cannot report its answer.
        InputTarget::Answer if model.prompt.is_none() && model.insert_at.is_none() => {
            super::pay::approve_standalone(model)
        }
        _ if model.entry.is_empty() => {}
        // There is no value to commit, so the text can only be a code.
        _ => super::handle_action(model, Action::Submit),
    }
}

/// Answers the open prompt with a value. `doubt` is a further reason to ask first.
pub(super) fn commit_answer(model: &mut Model, typed: &str, doubt: Option<String>) {
    let Some(commitment) = model.prompt_commitment(typed) else {
        return model.warn("not-an-answer");
    };

    // The lane itself refuses an item's code as a card's number.
    let is_number = model.input_target() != InputTarget::Value(ValueKind::GiftCard);
    let check = Check::new(
        commitment.label,
        commitment.doubt.or(doubt),
        if is_number { typed } else { "" },
    );
    lookups::forget(model, typed);

    enter::retry_with_input(model, Some(commitment.value));
    if let Some(retry) = model.outbox.front_mut() {
        retry.check = Some(check);
    }
}

/// Answers the open prompt with a serial number, a lot or a kit's component. The lane itself tells an item's barcode
/// from those, but a short code can be either.
pub(super) fn answer_with_detail(model: &mut Model, text: String) {
    let is_number = |prompt: &&ItemPrompt| {
        matches!(prompt.missing, MissingInput::Serial | MissingInput::Lot) && !is_barcode(&text)
    };
    let check = model
        .prompt
        .as_ref()
        .filter(is_number)
        .map(|prompt| Check::new(format!("{}: {text}", prompt.description), None, &text));

    enter::retry_with_input(model, Some(text));
    if let Some(retry) = model.outbox.front_mut() {
        retry.check = check;
    }
}

/// Runs `commit`, and makes the last command that it queues wait for `check`.
pub(super) fn checked(model: &mut Model, check: Check, commit: impl FnOnce(&mut Model)) {
    let before = model.input_seq;
    if let Some(digits) = &check.digits {
        lookups::forget(model, digits);
    }
    commit(model);

    let queued = model
        .outbox
        .iter_mut()
        .filter(|queued| queued.input_seq > before);
    if let Some(queued) = queued.max_by_key(|queued| queued.input_seq) {
        queued.check = Some(check);
    }
}

/// Moves the check of the next job forward. Returns whether that job can run now.
pub(super) fn passes_check(model: &mut Model) -> bool {
    let Some(check) = model.outbox.front().and_then(|next| next.check.clone()) else {
        return true;
    };
    if check.has_passed() {
        return true;
    }

    match (&check.digits, check.ticket) {
        (Some(_), Some(_)) => {}
        (Some(digits), None) => {
            let ticket = Some(model.send_query(Query::Item {
                code: digits.clone(),
            }));
            model.outbox[0].check = Some(Check { ticket, ..check });
        }
        (None, _) => ask(model, check),
    }
    false
}

fn ask(model: &mut Model, check: Check) {
    debug_assert!(model.prompt.is_none(), "no job runs while a prompt is open");
    let Some(QueuedJob {
        job: Job::Send(command),
        input_seq,
        ..
    }) = model.outbox.pop_front()
    else {
        return;
    };

    model.notice = None;
    model.play_sound(Sound::Prompt);
    model.prompt = Some(ItemPrompt {
        description: check.label.clone(),
        missing: MissingInput::Confirmation(Box::new(check)),
        command,
        input_seq,
    });
}

/// Handles the reply to a check. Returns whether it was one.
pub(super) fn handle_reply(
    model: &mut Model,
    ticket: RequestId,
    reply: &Result<QueryReply, LaneProblem>,
) -> bool {
    let mut checks = model
        .outbox
        .iter_mut()
        .filter_map(|queued| queued.check.as_mut());
    let Some(check) = checks.find(|check| check.ticket == Some(ticket)) else {
        return false;
    };

    check.ticket = None;
    match reply {
        Ok(QueryReply::Item(found)) if !found.item.archived => {
            check.item = check
                .digits
                .take()
                .map(|code| (code, found.item.description.clone()));
        }
        // The check is repeated once the lane is back.
        Err(LaneProblem::Unavailable { .. }) if model.disconnected => {}
        _ => check.digits = None,
    }
    true
}

/// Handles the key that accepts a questioned value or a warning about a payment.
pub(super) fn accept(model: &mut Model) {
    let is_question =
        |prompt: &mut ItemPrompt| matches!(prompt.missing, MissingInput::Confirmation(_));
    match model.prompt.take_if(is_question) {
        // A payment must not wait for a lane that is down.
        Some(question) if !question.command.may_wait() && super::connection::is_down(model) => {
            super::connection::report_not_accepted(model)
        }
        Some(question) => model.queue_at_front(question.command, question.input_seq),
        None if model.prompt.is_none() => super::pay::accept_warning(model),
        None => model.warn("not-answered"),
    }
}

/// Closes a question without its command, and sells the item that the digits stood for if `sells_item`. If the value
/// answered a prompt, that prompt returns.
pub(super) fn reject(model: &mut Model, sells_item: bool) {
    let Some(ItemPrompt {
        missing: MissingInput::Confirmation(check),
        input_seq,
        ..
    }) = model.prompt.take()
    else {
        return;
    };

    let answered = model
        .answered
        .take_if(|(prompt, _)| prompt.input_seq == input_seq);
    match answered {
        Some((prompt, _)) => model.queue_at_front(prompt.command, input_seq),
        None => {
            super::discard_line_actions(model);
            model.show_info(&t!(model, "notice-not-applied", what = check.label), "");
        }
    }
    if let Some((code, _)) = check.item.filter(|_| sells_item) {
        model.queue_at_front(scan_command(code), model.input_seq);
    }
}

/// Closes a question whose command cannot wait, because the register has locked. Its digits may still be an item's code.
pub(super) fn abandon_question(model: &mut Model) {
    let Some(prompt) = model.prompt.take_if(|prompt| !prompt.command.may_wait()) else {
        return;
    };

    if let MissingInput::Confirmation(check) = prompt.missing
        && let Some((code, _)) = check.item
    {
        model.queue(Job::Unused(code));
    }
}

/// Keeps an amount whose key was refused for a second try, without letting it run into the next input.
pub(super) fn set_entry_aside(model: &mut Model) {
    let text = model.entry.text().trim().to_owned();
    if may_be_code(&text) && !model.entry.is_entered() {
        model.entry.mark_entered();
        model.queue(Job::Unused(text));
    }
}
