//! Handles a lane that is starting, down or not responding.
//!
//! Invariant: only scans wait for the lane. Anything else is refused at once or dropped, because by the time
//! the lane is back, the customer may have paid at another register or left.

use api::LaneView;
use catalog::Employee;
use model::{CartEvent, CartId, Command, Event, ItemCommand, LineCommand, RefusedScan};

use crate::commands::ScreenState;
use crate::input::{Input, is_label};
use crate::message::Sound;
use crate::payment::PaymentAttempt;
use crate::state::{InFlightCommand, Job, Model, NoticeKind, OUTBOX_JOBS_MAX, scanned_code};

/// The longest time that a payment may wait for the response to an earlier command, in milliseconds.
const PAYMENT_WAIT_MS_MAX: u64 = 2_000;

pub(super) fn may_wait(job: &Job) -> bool {
    matches!(job, Job::Send(command) if command.may_wait())
}

/// Returns whether new input would have to wait for a lane that is down.
pub(super) fn is_down(model: &Model) -> bool {
    model.disconnected || (model.lane_down.is_some() && !model.outbox.is_empty())
}

pub(super) fn report_not_accepted(model: &mut Model) {
    model.hold_notice();
    let message = model.localize("register-down-refused");
    model.alert(NoticeKind::Failed, message, "");
}

/// Reports a payment that cannot be sent because the lane is down.
pub(super) fn report_payment_not_accepted(model: &mut Model, attempt: PaymentAttempt) {
    if !report_unrecorded_card(model, &attempt.into_command()) {
        report_not_accepted(model);
    }
}

/// Tells the cashier not to run the card again if `command`, which the lane failed to execute, records a
/// transaction on the standalone terminal. Returns whether it does.
pub(super) fn report_unrecorded_card(model: &mut Model, command: &Command) -> bool {
    let attempt = PaymentAttempt::from_command(command).filter(PaymentAttempt::is_standalone);
    let Some(attempt) = attempt else {
        return false;
    };
    let id = if attempt.sale.due.is_negative() {
        "standalone-refund-unrecorded"
    } else {
        "standalone-charge-unrecorded"
    };
    let message = t!(model, id, amount = attempt.money());
    let hint = model.localize("standalone-unrecorded-hint");
    // Outlast the scans that are still queued, which would otherwise clear the notice.
    model.input_seq += 1;
    model.alert(NoticeKind::Failed, &message, hint);
    true
}

/// Keeps a line that was entered before the lane has started. Only the first view shows whether it may be a PIN
/// or an amount.
pub(super) fn hold_early_line(model: &mut Model) {
    let line = std::mem::take(&mut model.entry);
    if model.early_lines.len() >= OUTBOX_JOBS_MAX {
        report_not_accepted(model);
    } else if !line.is_empty() {
        model.early_lines.push(line);
    }
}

/// Queues the item codes among the early lines once the lane has started, and reports anything else as dropped.
pub(super) fn submit_early_lines(model: &mut Model) {
    if model.view.is_none() || model.early_lines.is_empty() {
        return;
    }

    let typing = std::mem::take(&mut model.entry);
    let is_selling = model.screen_state() == ScreenState::Sale;
    let mut has_dropped = false;
    for line in std::mem::take(&mut model.early_lines) {
        let code = match model.end_line(&line) {
            Input::Scan(code) if is_selling || !Employee::is_valid_pin(&code) => code,
            Input::Typed(code) if is_selling || is_label(&code) => code,
            _ => {
                has_dropped = true;
                continue;
            }
        };
        model.entry.push(&code);
        super::enter::submit_item(model);
    }
    model.entry = typing;

    if has_dropped {
        report_dropped(model);
    }
}

pub(super) fn handle_disconnect(model: &mut Model) {
    model.disconnected = true;
    model.notice = None;
    model.play_sound(Sound::Stop);
    drop_jobs(model, may_wait);
    // The queries in flight fail, so the tiles are requested again.
    model.tiles_version = None;
}

/// Notes the scans that waited while the lane was down, and refuses them once a view no longer has their sale.
pub(super) fn track_late_scans(model: &mut Model, view: &LaneView) {
    // Losing the connection twice must not forget the scans from the first time.
    if model.disconnected && !model.unrecorded_codes().is_empty() {
        let codes = Vec::from_iter(model.unrecorded_codes().into_iter().map(str::to_owned));
        model.late_scans = model.cart().map(|cart| (cart.id, codes));
    }

    let is_ended_here = model.pending_approval.is_some()
        || model.in_flight.iter().any(|sent| !sent.command.may_wait());
    if let Some(cart) = model.cart().map(|cart| cart.id)
        && is_gone(cart, view)
        && !is_ended_here
    {
        refuse_late_scans(model, cart);
    }
}

/// Lists the scans that another register did not get with the sale that it took over. They are recorded as not
/// sold, so that they neither vanish nor end up in the next customer's sale.
pub(super) fn refuse_late_scans(model: &mut Model, cart: CartId) {
    let Some((_, codes)) = model.late_scans.take_if(|(late, _)| *late == cart) else {
        return;
    };

    let is_late = |code: &str| codes.iter().any(|late| late == code);
    model
        .outbox
        .retain(|queued| !queued.job.scanned_code().is_some_and(is_late));
    model
        .prompt
        .take_if(|prompt| scanned_code(&prompt.command).is_some_and(is_late));

    for code in codes.iter().rev() {
        let count = codes.iter().filter(|other| *other == code).count();
        record_taken_over(model, code, count);
    }
}

/// Lists a scan as not sold if the lane gave up its sale while the scan was on its way. Returns whether it did.
pub(super) fn record_if_stray(model: &mut Model, sent: &InFlightCommand) -> bool {
    let (Some(code), Some(view)) = (scanned_code(&sent.command), &model.view) else {
        return false;
    };

    let is_stray = sent.cart.is_some_and(|cart| is_gone(cart, view));
    if is_stray {
        record_taken_over(model, code, 1);
    }
    is_stray
}

/// Takes such a scan back out of the sale that it opened.
pub(super) fn void_stray_scan(model: &mut Model, sent: &InFlightCommand, events: &[Event]) {
    for event in events {
        if let Event::Cart(CartEvent::LineAdded { cart, line }) = event
            && Some(*cart) != sent.cart
            && record_if_stray(model, sent)
        {
            // Voiding the line would replace the news of the takeover.
            model.hold_notice();
            let void = LineCommand::VoidLine { line: line.number };
            return model.queue_at_front(void, sent.input_seq);
        }
    }
}

/// Returns whether a sale is neither open nor paid.
fn is_gone(cart: CartId, view: &LaneView) -> bool {
    let open = view.register.cart.as_ref().map(|cart| cart.id);
    let paid = view
        .register
        .last_receipt
        .as_ref()
        .map(|receipt| receipt.cart);
    ![open, paid].contains(&Some(cart))
}

fn record_taken_over(model: &mut Model, code: &str, count: usize) {
    let scan = RefusedScan {
        code: code.to_owned(),
        reason: t!(model, "refused-scan-taken-over", count = count),
        is_unknown: false,
        lacks_variant: false,
    };
    model.queue_at_front(ItemCommand::RecordRefusedScan { scan }, model.input_seq);
}

/// Drops the queued payments if the lane took too long to respond to `sent`.
pub(super) fn drop_overdue_payments(model: &mut Model, sent: &InFlightCommand) {
    if model.clock_ms.saturating_sub(sent.at_ms) > PAYMENT_WAIT_MS_MAX {
        drop_jobs(model, |job| !job.may_move_money());
    }
}

pub(super) fn drop_jobs(model: &mut Model, keep: impl Fn(&Job) -> bool) {
    let dropped: Vec<Job> = model.jobs().filter(|job| !keep(job)).cloned().collect();
    model.outbox.retain(|queued| keep(&queued.job));
    let has_card = dropped
        .iter()
        .any(|job| matches!(job, Job::Send(command) if report_unrecorded_card(model, command)));
    if !has_card && !dropped.is_empty() {
        report_dropped(model);
    }
}

pub(super) fn report_dropped(model: &mut Model) {
    model.hold_notice();
    let (message, hint) = model::Refusal::NotExecuted.localize(model.locale());
    // Outlast the scans that are still queued, which would otherwise clear the notice.
    model.input_seq += 1;
    model.alert(NoticeKind::Failed, &message, hint);
}
