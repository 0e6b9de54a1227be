//! Handles a lane that is starting, down or not responding.
//!
//! Invariant: only scans wait for the lane. Anything else is refused at once or dropped, because by the time
//! the lane is back, the customer may have paid at another register or left.

use catalog::Employee;
use model::{Command, ItemCommand};

use crate::commands::ScreenState;
use crate::input::{Input, is_label};
use crate::message::Sound;
use crate::pending::Lookup;
use crate::state::{InFlightCommand, Job, Model, NoticeKind, OUTBOX_JOBS_MAX};

/// The longest time that a payment may wait for the response to an earlier command, in milliseconds.
const PAYMENT_WAIT_MS_MAX: u64 = 2_000;

pub(super) fn may_wait(job: &Job) -> bool {
    matches!(job, Job::Unused(_)) || matches!(job, Job::Send(command) if command.may_wait())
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
    super::lists::submit_entered_name(model);
    drop_jobs(model, may_wait);
    if model.notice.is_none() && has_unlisted_refusal(model) {
        report_not_accepted(model);
    }

    // The queries in flight fail, so the tiles are requested again.
    model.tiles_version = None;
}

/// Returns whether a code was not sold, and the lane has yet to list it with the sale.
fn has_unlisted_refusal(model: &Model) -> bool {
    let is_refusal = |command: &Command| {
        matches!(
            command,
            Command::Item(ItemCommand::RecordRefusedScan { .. })
        )
    };
    let is_queued = |job: &Job| {
        matches!(job, Job::Unused(_)) || matches!(job, Job::Send(command) if is_refusal(command))
    };

    model.in_flight.iter().any(|sent| is_refusal(&sent.command))
        || model.jobs().any(is_queued)
        || model
            .lookups
            .iter()
            .any(|(_, it)| matches!(it, Lookup::Unused(_)))
}

/// Drops the queued payments if the lane took too long to respond to `sent`.
pub(super) fn drop_overdue_payments(model: &mut Model, sent: &InFlightCommand) {
    if model.clock_ms.saturating_sub(sent.at_ms) > PAYMENT_WAIT_MS_MAX {
        drop_jobs(model, |job| !job.may_move_money());
    }
}

/// Drops the jobs that `keep` rejects, and tells the cashier.
pub(super) fn drop_jobs(model: &mut Model, keep: impl Fn(&Job) -> bool) {
    let mut has_dropped = false;
    model.outbox.retain_mut(|queued| {
        if keep(&queued.job) {
            return true;
        }
        has_dropped = true;

        let Some(code) = queued.possible_code() else {
            return false;
        };
        queued.job = Job::Unused(code.to_owned());
        queued.check = None;
        true
    });

    if has_dropped {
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
