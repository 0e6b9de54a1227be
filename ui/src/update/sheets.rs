//! Runs the open sheets: delivers their events, performs their requests and routes the lane's responses back
//! to them. The user's input is handled in [`super::sheet_input`].

use admin::AdminRefusal;
use api::{AdminReply, LaneProblem, QueryReply, RequestId, Update};
use model::Command;

use super::{actions, lane_updates};
use crate::sheet::{
    OpenSheet, PendingQuery, Sheet, SheetContext, SheetEvent, SheetRequest, SheetState,
};
use crate::state::Model;

/// Opens a sheet on top of any that are already open, and closes all panels. Does nothing if the sheet on
/// screen has the same title, which happens when a key is pressed twice or a refusal repeats.
pub(crate) fn open_sheet(model: &mut Model, sheet: impl Sheet + 'static) {
    let is_open = model.sheet_page().is_some_and(|page| {
        page.title
            == sheet
                .page(model, &crate::sheet::FieldValues::default())
                .title
    });
    if !is_open {
        open_boxed(model, Box::new(sheet));
    }
}

pub(super) fn open_boxed(model: &mut Model, sheet: Box<dyn Sheet>) {
    model.close_panels();
    model.notice = None;
    let state = SheetState {
        serial: model.allocate_ticket(),
        owner: model.sheet_user().cloned(),
        ..SheetState::default()
    };
    model.sheets.push(OpenSheet { sheet, state });
    deliver_to_top(model, SheetEvent::Opened);
}

/// Closes the pages beside the sale, because the cashier or the lane has moved on.
pub(super) fn close_beside_sale(model: &mut Model) {
    let mut sheets = std::mem::take(&mut model.sheets);
    sheets.retain(|open| !open.page(model).is_beside_sale);
    model.sheets = sheets;
}

/// Closes the topmost sheet.
pub(super) fn close_top(model: &mut Model) {
    model.sheets.pop();
    deliver_to_top(model, SheetEvent::Resumed);
}

pub(super) fn deliver_to_top(model: &mut Model, event: SheetEvent<'_>) {
    if let Some(top) = model.sheets.last() {
        deliver(model, top.state.serial, event);
    }
}

fn position(model: &Model, serial: u64) -> Option<usize> {
    model
        .sheets
        .iter()
        .position(|open| open.state.serial == serial)
}

fn deliver(model: &mut Model, serial: u64, event: SheetEvent<'_>) {
    let Some(index) = position(model, serial) else {
        return;
    };
    let mut open = model.sheets.remove(index);
    let mut cx = SheetContext {
        model,
        state: &mut open.state,
        requests: Vec::new(),
    };
    open.sheet.handle(event, &mut cx);
    let requests = cx.requests;
    model.sheets.insert(index.min(model.sheets.len()), open);
    reset_focus_on_new_page(model, serial, &requests);
    for request in requests {
        perform(model, serial, request);
    }
}

/// Starts a new page with its default focus, unless the sheet has just moved the focus itself.
fn reset_focus_on_new_page(model: &mut Model, serial: u64, requests: &[SheetRequest]) {
    if requests.iter().any(SheetRequest::closes) {
        return;
    }
    let Some(index) = position(model, serial) else {
        return;
    };

    let page = model.sheets[index].page(model);
    let state = &mut model.sheets[index].state;
    let keeps_focus = requests
        .iter()
        .any(|r| matches!(r, SheetRequest::KeepFocus));

    let key = (page.title, page.step);
    if state.page_key != key {
        state.page_key = key;
        if !keeps_focus {
            state.focus = None;
            state.caret = None;
        }
    }
}

fn perform(model: &mut Model, serial: u64, request: SheetRequest) {
    let index = position(model, serial);

    match request {
        SheetRequest::Query {
            tag,
            query,
            is_blocking,
        } => {
            let ticket = model.send_query(query);
            let Some(index) = index else {
                return;
            };

            let queries = &mut model.sheets[index].state.queries;
            for earlier in queries.iter_mut().filter(|earlier| !earlier.is_blocking) {
                earlier.tag.take_if(|earlier| *earlier == tag);
            }
            queries.push(PendingQuery {
                ticket,
                tag: Some(tag),
                is_blocking,
            });
        }

        SheetRequest::Command(tag, command) => {
            if let Some(index) = index {
                let commands = &mut model.sheets[index].state.commands;
                commands.push((tag, command.without_approvals().clone()));
            }
            model.send(command);
        }

        SheetRequest::Send(command) => model.send(command),
        SheetRequest::Show(query) => model.await_reply(query),
        SheetRequest::Perform(action) => actions::perform_action(model, action),
        SheetRequest::Sound(sound) => model.play_sound(sound),
        SheetRequest::Open(sheet) => open_boxed(model, sheet),
        SheetRequest::Close => match index {
            Some(index) if index + 1 == model.sheets.len() => close_top(model),
            Some(index) => drop(model.sheets.remove(index)),
            None => {}
        },
        SheetRequest::CloseAll => {
            model.sheets.clear();
        }
        SheetRequest::Fill(field, value) => super::sheet_input::change_value(model, &field, value),
        SheetRequest::KeepFocus => {}
    }
}

/// Applies a lane update and passes it on to the sheets that it concerns.
pub(super) fn apply_update(model: &mut Model, update: Update) {
    match update {
        Update::Reply { request_id, reply } if awaits_reply(model, request_id) => {
            route_reply(model, request_id, reply);
        }
        Update::CommandResult {
            request_id,
            ref result,
        } if !model.sheets.is_empty() => {
            let sent = model
                .in_flight
                .clone()
                .filter(|sent| sent.ticket == request_id);
            let result = result.clone();
            let sheet_count = model.sheets.len();
            lane_updates::apply_update(model, update);

            // A refusal that an answer or an approval can resolve has opened its question by now.
            let is_asking = is_covered(model) || model.sheets.len() > sheet_count;
            if (result.is_ok() || !is_asking)
                && let Some(sent) = sent
                && let Some((serial, tag)) = take_command(model, &sent.command, result.is_ok())
            {
                let event = match &result {
                    Ok(output) => SheetEvent::Done(tag, &output.events),
                    Err(problem) => SheetEvent::Failed(tag, problem),
                };
                deliver(model, serial, event);
            }
        }
        Update::View(_) => {
            lane_updates::apply_update(model, update);
            assign_owners(model);
            for serial in serials(model, |_| true) {
                deliver(model, serial, SheetEvent::ViewChanged);
            }
        }
        _ => lane_updates::apply_update(model, update),
    }
}

/// Returns whether a sheet sent the query with this request id.
fn awaits_reply(model: &Model, ticket: RequestId) -> bool {
    let mut queries = model.sheets.iter().flat_map(|open| &open.state.queries);
    queries.any(|query| query.ticket == ticket)
}

fn route_reply(model: &mut Model, ticket: RequestId, reply: Result<QueryReply, LaneProblem>) {
    let reply = match reply {
        Ok(QueryReply::Admin(AdminReply::Refusal(refusal))) => Err(match refusal {
            AdminRefusal::Rule { refusal, .. } => {
                LaneProblem::from_refusal(*refusal, model.locale())
            }
            other => LaneProblem::invalid(other.localize(model.locale())),
        }),
        other => other,
    };

    let found = model.sheets.iter_mut().find_map(|open| {
        let state = &mut open.state;
        let index = state.queries.iter().position(|q| q.ticket == ticket)?;
        let query = state.queries.remove(index);
        state.is_unsaved &= !(query.is_blocking && reply.is_ok());
        Some((state.serial, query.tag?))
    });
    let Some((serial, tag)) = found else {
        return;
    };

    match reply {
        Ok(reply) => deliver(model, serial, SheetEvent::Reply(tag, reply)),
        Err(problem) => {
            model.show_problem(&problem);
            deliver(model, serial, SheetEvent::Failed(tag, &problem));
        }
    }
}

/// Removes a command from the sheet that is waiting for it, and returns that sheet's serial and tag.
fn take_command(
    model: &mut Model,
    command: &Command,
    is_done: bool,
) -> Option<(u64, &'static str)> {
    model.sheets.iter_mut().rev().find_map(|open| {
        let state = &mut open.state;
        let mut commands = state.commands.iter();
        // A prompt may have filled in a missing value, so a command of the same kind also matches.
        let index =
            commands.position(|(_, sent)| sent.name() == command.without_approvals().name())?;
        state.is_unsaved &= !is_done;
        Some((state.serial, state.commands.remove(index).0))
    })
}

/// Tells a sheet that its command ran after it was approved at another register.
pub(super) fn finish_approved(model: &mut Model, command: &Command) {
    if let Some((serial, tag)) = take_command(model, command, true) {
        deliver(model, serial, SheetEvent::Done(tag, &[]));
    }
}

fn is_covered(model: &Model) -> bool {
    !model.panels.is_empty() || model.prompt.is_some()
}

fn serials(model: &Model, test: impl Fn(&SheetState) -> bool) -> Vec<u64> {
    let states = model.sheets.iter().map(|open| &open.state);
    states.filter(|s| test(s)).map(|s| s.serial).collect()
}

/// Gives the sheets without an owner to the employee at the register, and closes those of other employees.
fn assign_owners(model: &mut Model) {
    if let Some(user) = model.sheet_user().cloned() {
        model
            .sheets
            .retain_mut(|open| *open.state.owner.get_or_insert_with(|| user.clone()) == user);
    }
}

pub(super) fn fire_timers(model: &mut Model) {
    let now_ms = model.clock_ms;
    let expired = serials(model, |s| s.timer_at_ms.is_some_and(|at| at <= now_ms));
    for open in &mut model.sheets {
        open.state.timer_at_ms.take_if(|at| *at <= now_ms);
    }

    for serial in expired {
        deliver(model, serial, SheetEvent::Timer);
    }
}

/// Stops waiting for responses that can no longer arrive, because the cashier has abandoned an approval or a prompt.
pub(super) fn stop_waiting_if_idle(model: &mut Model) {
    let is_idle = model.in_flight.is_none()
        && model.outbox.is_empty()
        && model.pending_approval.is_none()
        && !is_covered(model);
    if is_idle && let Some(top) = model.sheets.last_mut() {
        top.state.commands.clear();
    }
}
