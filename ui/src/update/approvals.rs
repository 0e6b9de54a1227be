//! Requests, answers and withdraws approvals.
//!
//! The lane withdraws a request whenever its register changes. While the cashier scans more items for the same
//! sale, the window therefore makes the request again. Anything else that the cashier does withdraws it.

use api::{LaneProblem, LaneView, Query, QueryReply, RequestId};
use catalog::EmployeeId;
use model::{ApprovalOutcome, ApprovalRequest, Command, Pin, Refusal, SessionCommand};

use super::lane_updates;
use crate::message::Sound;
use crate::panel::Panel;
use crate::staff::{PendingApproval, PinPrompt};
use crate::state::{InFlightCommand, Model, NoticeKind};
use crate::status::approval_subject;

const OWN_PANEL: Panel = Panel::Pin(PinPrompt::OwnApproval);

fn needs_higher_role(refusal: &Refusal) -> bool {
    matches!(
        refusal,
        Refusal::NotAllowed { .. }
            | Refusal::RoleLimit { .. }
            | Refusal::DiscountLimit { .. }
            | Refusal::ReturnPeriodEnded { .. }
    )
}

/// Handles a refusal that an approval, or another approver, can resolve. Returns whether it was one of those.
pub(super) fn handle_refusal(model: &mut Model, command: &Command, refusal: &Refusal) -> bool {
    let is_wrong_pin = matches!(
        refusal,
        Refusal::WrongPin | Refusal::NotReady | Refusal::TooManyWrongPins { .. }
    );

    match command {
        // Another register answered first, and the view reports that answer.
        Command::Session(SessionCommand::Approved { .. })
            if *refusal == Refusal::ApprovalWithdrawn => {}
        Command::Session(SessionCommand::Approved { .. }) if model.pending_approval.is_some() => {
            if !is_wrong_pin && !needs_higher_role(refusal) {
                withdraw(model);
                return false;
            }

            model.open_panel(OWN_PANEL);
            model.refuse(refusal);
        }
        Command::Session(
            SessionCommand::Approved { .. } | SessionCommand::BeginManagerAccess { .. },
        ) => {
            return false;
        }
        _ if !needs_higher_role(refusal) => return false,
        _ => {
            model.play_sound(Sound::Prompt);
            model.notice = None;

            if command
                .reason()
                .is_some_and(|reason| !reason.trim().is_empty())
            {
                request(model, command.clone(), String::new());
            } else {
                super::questions::ask_approval_reason(model, command.clone());
            }
        }
    }

    true
}

/// Asks for approval at this register and at all others.
pub(super) fn request(model: &mut Model, command: Command, reason: String) {
    model.pending_approval = Some(PendingApproval {
        command,
        reason,
        ticket: None,
        request: None,
    });
    send_request(model);
    open_prompt(model, PinPrompt::OwnApproval);
}

fn send_request(model: &mut Model) {
    if let Some(mut pending) = model.pending_approval.take() {
        let command = Box::new(pending.command.clone());
        let reason = pending.reason.clone();
        pending.ticket = Some(model.send_query(Query::AskApproval { command, reason }));
        model.pending_approval = Some(pending);
    }
}

fn open_prompt(model: &mut Model, prompt: PinPrompt) {
    model.panels.retain(|panel| !matches!(panel, Panel::Pin(_)));
    model.staff.reset_choice();
    model.open_panel(Panel::Pin(prompt));
}

/// Shows the first open request, or the one after the request that is on screen.
pub(super) fn show_next_request(model: &mut Model) {
    let open = model.approval_requests();
    let shown = model.shown_request().map(|request| request.lane_number);
    let at = open
        .iter()
        .position(|request| Some(request.lane_number) == shown);
    let next = at.and_then(|at| open.get(at + 1)).or(open.first());
    let own = model.view.as_ref().map(|view| view.lane_number);
    let is_own = next.is_none_or(|request| Some(request.lane_number) == own);
    match next.cloned() {
        _ if is_own && model.pending_approval.is_some() => {
            open_prompt(model, PinPrompt::OwnApproval)
        }
        Some(request) => open_prompt(model, PinPrompt::OtherApproval(Box::new(request))),
        None => model.inform("notice-no-approvals"),
    }
}

/// Closes the approval panel without withdrawing the request.
pub(super) fn close_own_panel(model: &mut Model) {
    if model.pin_prompt() == Some(&PinPrompt::OwnApproval) {
        // The text may be part of a PIN.
        model.entry.clear();
    }
    model.panels.retain(|panel| *panel != OWN_PANEL);
}

/// Approves or declines the request on screen.
pub(super) fn answer(model: &mut Model, employee: EmployeeId, pin: Pin) {
    let is_own = model.pin_prompt() == Some(&PinPrompt::OwnApproval);
    if is_own
        && !model.staff.is_declining
        && let Some(own) = model.pending_approval.clone()
    {
        close_own_panel(model);
        return model.send(SessionCommand::Approved {
            employee,
            pin,
            command: Box::new(own.command),
            reason: own.reason,
            request: own.request.map(|request| request.id),
        });
    }

    let open = model
        .shown_request()
        .and_then(|shown| model.open_request_like(shown));
    let Some(id) = open.map(|request| request.id.clone()) else {
        return model.refuse(&Refusal::ApprovalWithdrawn);
    };
    let query = if model.staff.is_declining {
        Query::Decline { id, employee, pin }
    } else {
        Query::Approve { id, employee, pin }
    };
    model.staff.answer_ticket = Some(model.send_query(query));
}

/// Withdraws the cashier's request from every register, and says so.
pub(crate) fn withdraw(model: &mut Model) {
    let Some(pending) = finish(model) else {
        return;
    };
    if let Some(request) = pending.request {
        announce(model, NoticeKind::Info, "approval-withdrawn", &request, "");
        model.send_query(Query::WithdrawApproval { id: request.id });
    }
}

fn finish(model: &mut Model) -> Option<PendingApproval> {
    close_own_panel(model);
    model.pending_approval.take()
}

/// Withdraws the request if this command means that the cashier has moved on.
pub(super) fn withdraw_before(model: &mut Model, command: &Command) {
    let keeps_request = |pending: &PendingApproval| match command {
        Command::Session(SessionCommand::Approved { .. } | SessionCommand::EndManagerAccess) => {
            true
        }
        Command::Item(_) => pending.allows_scanning(),
        _ => false,
    };
    if !model.pending_approval.iter().all(keeps_request) {
        withdraw(model);
    }
}

/// Tells the cashier that their command was approved at this register.
pub(super) fn handle_local_approval(model: &mut Model, by: &str) {
    if let Some(request) = finish(model).and_then(|pending| pending.request) {
        announce(model, NoticeKind::Info, "approval-approved", &request, by);
    }
}

/// Shows a notice whose hint names the request's action, items and amount.
fn announce(
    model: &mut Model,
    kind: NoticeKind,
    id: &'static str,
    request: &ApprovalRequest,
    by: &str,
) {
    let message = t!(model, id, name = by);
    let subject = approval_subject(request, model);
    model.notify(kind, &message, &subject);
}

/// Tells the cashier how their request was answered. This also covers an approval that was executed just
/// before the cashier tried to withdraw it.
pub(super) fn handle_view(model: &mut Model, before: Option<&LaneView>) {
    let (Some(before), Some(view)) = (before, model.view.clone()) else {
        return;
    };
    if !view.approvals.is_empty() {
        let none = model.localize("notice-no-approvals");
        model.notice.take_if(|notice| notice.message == none);
    }

    if view.closed_approval == before.closed_approval {
        return;
    }
    let Some(closed) = &view.closed_approval else {
        return;
    };

    let (sound, kind, id, by) = match &closed.outcome {
        ApprovalOutcome::Approved { by } => {
            (Sound::Prompt, NoticeKind::Info, "approval-approved", by)
        }
        ApprovalOutcome::Declined { by } => {
            (Sound::Refused, NoticeKind::Refused, "approval-declined", by)
        }
        ApprovalOutcome::Withdrawn => return,
    };

    model.play_sound(sound);
    announce(model, kind, id, &closed.request, by);
}

/// Brings the cashier's request in line with the lane and with the screen.
pub(super) fn sync_pending(model: &mut Model) {
    let pending = model.pending_approval.as_ref();
    let Some(pending) = pending.filter(|pending| pending.ticket.is_none()) else {
        return;
    };

    let closed = model
        .view
        .as_ref()
        .and_then(|view| view.closed_approval.as_ref());
    let id = pending.request.as_ref().map(|request| &request.id);
    let closed = closed.filter(|closed| Some(&closed.request.id) == id);
    let is_wanted = pending.allows_scanning() || model.panels.contains(&OWN_PANEL);

    match closed.map(|closed| closed.outcome.clone()) {
        Some(ApprovalOutcome::Approved { .. }) => {
            if let Some(pending) = finish(model) {
                super::sheets::finish_approved(model, &pending.command);
            }
        }
        Some(ApprovalOutcome::Declined { .. }) => drop(finish(model)),
        // The command in flight may be the approval itself.
        _ if model.in_flight.is_some() => {}
        _ if !is_wanted => withdraw(model),
        Some(ApprovalOutcome::Withdrawn) => send_request(model),
        None => {}
    }
}

/// Handles the reply to a request or to an answer. Returns whether it was one of those.
pub(super) fn handle_reply(
    model: &mut Model,
    ticket: RequestId,
    reply: &Result<QueryReply, LaneProblem>,
) -> bool {
    if model
        .staff
        .answer_ticket
        .take_if(|own| *own == ticket)
        .is_some()
    {
        handle_answer_reply(model, reply);
        return true;
    }

    let pending = model.pending_approval.as_mut();
    match (
        pending.filter(|pending| pending.ticket == Some(ticket)),
        reply,
    ) {
        (Some(pending), Ok(QueryReply::AskApproval(request))) => {
            pending.ticket = None;
            pending.request = Some(request.as_ref().clone());
        }
        // The cashier withdrew the request before its id was known.
        (None, Ok(QueryReply::AskApproval(request))) => {
            let id = request.id.clone();
            model.send_query(Query::WithdrawApproval { id });
        }
        (Some(_), Err(problem)) => handle_failed_request(model, ticket, problem),
        _ => return false,
    }

    true
}

/// Handles a command that would fail even with an approval, so that nobody is called over in vain. If it only
/// lacks input, such as a serial number, the cashier is asked for that first.
fn handle_failed_request(model: &mut Model, ticket: RequestId, problem: &LaneProblem) {
    let Some(PendingApproval { command, .. }) = finish(model) else {
        return;
    };

    match problem {
        LaneProblem::Refused {
            refusal,
            message,
            hint,
        } if !needs_higher_role(refusal) => {
            let sent = InFlightCommand {
                fallback: None,
                ticket,
                command,
                input_seq: model.input_seq,
                at_ms: model.clock_ms,
            };
            lane_updates::handle_refusal(model, sent, refusal.clone(), message, hint);
        }
        _ => model.show_problem(problem),
    }
}

fn handle_answer_reply(model: &mut Model, reply: &Result<QueryReply, LaneProblem>) {
    let id = match reply {
        Ok(QueryReply::Decline(_)) => "approval-you-declined",
        Ok(_) => "approval-you-approved",
        Err(problem) => return model.show_problem(problem),
    };
    if let Some(PinPrompt::OtherApproval(request)) = model.pin_prompt().cloned() {
        model.panels.pop();
        model.entry.clear();
        model.staff.reset_choice();
        announce(model, NoticeKind::Info, id, &request, &request.cashier_name);
    }
}
