//! Choosing an employee and entering a PIN, signing in, and the register's lock.

use api::{LaneProblem, LaneView, Query, QueryReply, RequestId};
use catalog::{Employee, EmployeeId, RecordId};
use model::{Command, Pin, Refusal, SessionCommand};

use super::{approvals, connection, enter};
use crate::commands::Action;
use crate::input::{Input, is_label};
use crate::sheets::recovery::ForgotPinSheet;
use crate::staff::PinPrompt;
use crate::state::{Job, Model, RETRY_DELAY_MS};

/// The interval between activity reports to the lane, in milliseconds. This is well below the shortest
/// idle time, which is one minute.
const ACTIVITY_INTERVAL_MS: u64 = 15_000;

/// Handles a key or button on a screen that asks for a PIN. Returns whether nothing is left to do.
pub(super) fn handle_action(model: &mut Model, action: Action) -> bool {
    match action {
        Action::Submit => submit(model),
        Action::Back if model.entry.is_empty() => go_back(model),
        Action::Up => move_choice(model, -1),
        Action::Down => move_choice(model, 1),
        Action::DeclineApproval => {
            if model.shown_request().is_some() {
                model.staff.is_declining = !model.staff.is_declining;
            }
        }
        Action::Approvals => approvals::show_next_request(model),
        Action::ForgotPin if model.needs_sign_in() => {
            model.close_panels();
            super::open_sheet(model, ForgotPinSheet::default());
        }
        Action::Back | Action::Clear => model.entry.clear(),
        Action::Erase => model.entry.erase_last_char(),
        _ => {
            // Part of a PIN must not become the argument of another key.
            model.entry.clear();
            return false;
        }
    }

    true
}

/// Handles Enter. The text is an employee id, a PIN, a badge or an item code.
fn submit(model: &mut Model) {
    let text = model.entry.text().trim().to_owned();
    let input = model.classify(&model.entry);
    let is_badge = matches!(input, Input::Badge(_));
    let is_id = model
        .staff
        .employees
        .iter()
        .any(|one| one.id.number() == text);
    let is_code = (input.is_scanned() || is_label(&text)) && !is_id;

    // The cashier may start scanning before the lane has confirmed the sign-in.
    if !is_badge && model.in_flight.iter().any(|sent| is_sign_in(&sent.command)) {
        return enter::submit_item(model);
    }

    // If the expected employee is only a default, the text may be another's id.
    let is_pin = match model.staff.chosen {
        _ if model.entry.is_scan() && !crate::entry::is_barcode(&text) => false,
        Some(_) => Employee::is_valid_pin(&text) || !is_code,
        None => Employee::is_valid_pin(&text) && !is_id,
    };
    let expected = if is_pin {
        model.expected_employee().map(EmployeeId::from)
    } else {
        None
    };

    let is_scan = !is_badge && expected.is_none() && is_code;
    if is_scan && !model.needs_sign_in() && model.sheet().is_none() {
        model.panels.clear();
        return enter::submit_item(model);
    }

    model.entry.clear();
    if is_scan {
        super::refused_scans::record_ignored(model, &text);
    }

    match expected {
        _ if text.is_empty() => {}
        _ if is_badge => use_pin(model, "".into(), Pin(text)),
        _ if is_scan && model.sheet().is_some() => model.inform("sheet-scan-ignored"),
        _ if is_scan => {
            model.hold_notice();
            let refusal = if model.is_locked() {
                Refusal::Locked
            } else {
                Refusal::NotSignedIn
            };
            model.refuse(&refusal);
        }
        Some(employee) => use_pin(model, employee, Pin(text)),
        None => {
            // If several employees have the number, the PIN decides.
            let numbered = model
                .staff
                .employees
                .iter()
                .filter(|one| one.id.number() == text);
            let chosen = match Vec::from_iter(numbered)[..] {
                [only] => only.id.0.clone(),
                _ => text,
            };
            choose(model, chosen);
        }
    }
}

fn is_sign_in(command: &Command) -> bool {
    matches!(command, Command::Session(SessionCommand::SignIn { .. }))
}

fn use_pin(model: &mut Model, employee: EmployeeId, pin: Pin) {
    model.notice = None;
    model.staff.chosen = None;
    model.staff.refused = Some(employee.0.clone()).filter(|id| !id.is_empty());
    match model.pin_prompt() {
        None => sign_in(model, employee, pin),
        Some(PinPrompt::Manager { .. }) => {
            model.send(SessionCommand::BeginManagerAccess { employee, pin })
        }
        Some(_) => approvals::answer(model, employee, pin),
    }
}

/// Signs in ahead of any scans that are waiting for the register to be unlocked.
pub(crate) fn sign_in(model: &mut Model, employee: EmployeeId, pin: Pin) {
    let command = Command::Session(SessionCommand::SignIn { employee, pin });
    if model.disconnected {
        return model.send(command);
    }
    model.queue_at_front(command, model.input_seq);
}

pub(super) fn choose(model: &mut Model, employee: String) {
    model.entry.clear();
    model.notice = None;
    model.staff.chosen = Some(employee);
}

/// Chooses the previous or next tile.
fn move_choice(model: &mut Model, by: isize) {
    let eligible = model.eligible_employees();
    let expected = model.expected_employee();
    let at = eligible
        .iter()
        .position(|one| Some(one.id.0.as_str()) == expected);
    let next = at.map_or(0, |at| at.saturating_add_signed(by));
    let next = eligible.get(next).or(eligible.last());
    if let Some(id) = next.map(|one| one.id.0.clone()) {
        choose(model, id);
        model.staff.page = 0;
    }
}

/// Handles Esc on a screen that asks for a PIN.
fn go_back(model: &mut Model) {
    model.staff.reset_choice();
    model.notice = None;
    match model.pin_prompt() {
        Some(PinPrompt::OwnApproval) => approvals::withdraw(model),
        Some(_) => drop(model.panels.pop()),
        None => {}
    }
}

/// Returns whether the next job has to wait until the register is unlocked.
pub(super) fn waits_for_unlock(model: &Model) -> bool {
    let next = model.jobs().next();
    model.is_locked() && !matches!(next, Some(Job::Send(command)) if is_sign_in(command))
}

/// Handles the refusal of a sign-in, or of a scan that reached a locked register. Returns whether it was one
/// of those.
pub(super) fn handle_refusal(
    model: &mut Model,
    command: &Command,
    input_seq: u64,
    refusal: &Refusal,
) -> bool {
    if *refusal == Refusal::Locked && command.may_wait() && model.is_locked() {
        model.queue_at_front(command.clone(), input_seq);
        return true;
    }
    if !is_sign_in(command) {
        return false;
    }
    // Drop whatever was typed ahead, but keep the scans from before the register locked.
    // If the lane was down, the sign-in was not wrong, and the later scans wait too.
    let was_down = *refusal == Refusal::NotExecuted;
    model.outbox.retain(|queued| {
        queued.input_seq <= input_seq || (was_down && connection::may_wait(&queued.job))
    });
    model.hold_notice();
    model.refuse(refusal);
    true
}

/// Reacts to the register being locked or unlocked, or changing hands.
pub(super) fn handle_view(model: &mut Model, before: Option<&LaneView>) {
    let Some(before) = before.map(|view| &view.register) else {
        return;
    };
    if model.is_locked() && !before.locked {
        model.close_panels();
        model.staff.reset_choice();
        model.notice = None;
        super::values::abandon_question(model);
        model.pending_approval = None;
        connection::drop_jobs(model, connection::may_wait);
        // The manager's sheets must not reappear for the cashier.
        if before.manager.is_some() {
            model.sheets.clear();
        }
    }

    if !model.needs_sign_in() && (before.locked || before.cashier.is_none()) {
        model.staff.reset_choice();
        if before.locked {
            model.panels.clear();
        }
    }
}

/// Requests the employees whenever a screen starts to show them, or they may have changed.
pub(super) fn load_employees(model: &mut Model) {
    let version = match &model.view {
        Some(view) if model.is_asking_for_pin() => Some(view.status.book_version),
        _ => None,
    };
    if version.is_some() && model.clock_ms < model.staff.retry_at_ms {
        return;
    }
    if std::mem::replace(&mut model.staff.version, version) != version && version.is_some() {
        model.staff.list_ticket = Some(model.send_query(Query::Employees));
    }
}

/// Handles the reply to a query for the employees or about an approval. Returns whether it was one of those.
pub(super) fn handle_reply(
    model: &mut Model,
    ticket: RequestId,
    reply: &Result<QueryReply, LaneProblem>,
) -> bool {
    if model
        .staff
        .list_ticket
        .take_if(|own| *own == ticket)
        .is_none()
    {
        return approvals::handle_reply(model, ticket, reply);
    }
    match reply {
        Ok(QueryReply::Employees(all)) => model.staff.employees.clone_from(all),
        _ => {
            model.staff.version = None;
            model.staff.retry_at_ms = model.clock_ms + RETRY_DELAY_MS;
        }
    }
    true
}

/// Postpones the idle lock after input. Work in a sheet, such as counting the drawer, can take minutes without
/// sending a command.
pub(super) fn report_activity(model: &mut Model) {
    let is_due = model.clock_ms >= model.staff.activity_at_ms + ACTIVITY_INTERVAL_MS;
    if is_due && model.is_signed_in() && !model.is_locked() {
        model.staff.activity_at_ms = model.clock_ms;
        model.send_query(Query::Activity);
    }
}
