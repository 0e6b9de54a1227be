//! Applies a message to the model and returns the resulting effects. This module does not depend on egui.
//!
//! Invariant: the cashier's input reaches the lane in the order it was entered, one command at a time. If a
//! scan needs more input, such as an age or a weight, everything entered after it waits. This ensures that
//! nothing is lost or reordered.

mod actions;
mod enter;
mod first_run;
mod item_import;
mod lane_updates;
mod lists;
mod pay;
mod replies;

use api::{Query, RequestId};
use model::{Command, ItemCommand, Refusal, SessionCommand, TenderCommand};

use crate::commands::{Action, ScreenState, command_info};
use crate::form::{FieldKind, Form, FormKind};
use crate::message::{Effect, Message, Sound};
use crate::panel::Panel;
use crate::state::{
    InFlightCommand, Job, Model, Notice, NoticeKind, OUTBOX_JOBS_MAX, QueuedJob,
    RECENT_EMPLOYEES_MAX, RETRY_DELAY_MS,
};
use crate::texts::localize_with_args;

/// The number of rows that Page Up and Page Down move by.
const PAGE_ROWS: isize = 6;

/// The minimum, default and maximum widths of the on-screen bank card used for calibration, in points. They
/// correspond to screens with 60, 96 and 270 points per inch.
const CARD_WIDTH_MIN: u16 = 200;
const CARD_WIDTH_DEFAULT: u16 = 324;
const CARD_WIDTH_MAX: u16 = 910;

/// The scroll distance for one row of text, in points.
const ROW_POINTS: f32 = 20.0;

/// Applies one message. This is the only function that changes the model.
pub fn update(model: &mut Model, message: Message) -> Vec<Effect> {
    let before = panel_fingerprint(model);
    if matches!(
        message,
        Message::SelectLine(_)
            | Message::Sell(_)
            | Message::Cash(_)
            | Message::Pick(_)
            | Message::NewestLineAction(_)
    ) {
        model.just_voided_line = None;
    }
    match message {
        Message::Typed(text) => handle_text(model, &text),
        Message::Do(action) => handle_action(model, action),
        Message::SelectLine(line) => actions::select_line(model, line),
        Message::NewestLineAction(action) => {
            model.selected = None;
            handle_action(model, action);
        }
        Message::Scroll(by) => model.scroll_offset = (model.scroll_offset + by).max(0.0),
        Message::Pick(place) => enter::pick_option(model, place),
        Message::ReturnItems(reason) => {
            enter::return_items(model);
            if matches!(model.panels.last(), Some(Panel::Form(_))) {
                enter::pick_option(model, reason);
            }
        }
        Message::Sell(code) => enter::sell_tile(model, code),
        Message::Page(page) => model.page = page,
        Message::AddItem(code) => actions::open_add_item_form(model, code),
        Message::Cash(amount) => pay::handle_cash_button(model, amount),
        Message::Void(part) => pay::void_target(model, part),
        Message::Shift => model.shifted = !model.shifted,
        Message::NextTenderPage => model.tender_page += 1,
        Message::Dismiss(place) => dismiss_refused_scan(model, place),
        Message::SignInAs(number) => model.signing_in = Some(number),
        Message::CloseRequested => open_form(model, FormKind::CloseWindow),
        Message::CustomerDisplayClosed => model.appearance.customer_display = false,
        Message::NoSecondScreen => {
            model.appearance.customer_display = false;
            show_info(model, "told-no-second-screen", &[], "");
        }
        Message::Lane(update) => handle_lane_update(model, update),
        Message::Clock(ms) => model.clock_ms = ms,
    }
    // Rate-limit tile requests, because a large import changes the items many times per second.
    if let Some(book) = model
        .tiles_version_to_load()
        .filter(|_| model.clock_ms >= model.tiles_refresh_at_ms)
    {
        (model.tiles_version, model.tiles_refresh_at_ms) =
            (Some(book), model.clock_ms + RETRY_DELAY_MS);
        send_query(model, Query::Tiles);
    }
    run_queued_jobs(model);
    let now = panel_fingerprint(model);
    if now != before {
        model.field_shown_ms = model.clock_ms;
    }
    if now.0 != before.0 {
        model.panel_shown_ms = model.clock_ms;
    }
    std::mem::take(&mut model.effects)
}

/// Returns a value that identifies the open panel and the number of fields filled in. It is used to detect
/// changes.
fn panel_fingerprint(model: &Model) -> ((ScreenState, usize), usize) {
    let answers = match model.panels.last() {
        Some(Panel::Form(form)) => form.values.len(),
        _ => 0,
    };
    ((model.screen_state(), model.panels.len()), answers)
}

/// Runs queued jobs for as long as the lane is idle and no prompt is open.
fn run_queued_jobs(model: &mut Model) {
    while model.in_flight.is_none() && model.prompt.is_none() && model.view.is_some() {
        let down = model.lane_down.as_ref();
        if down.is_some_and(|down| model.clock_ms < down.retry_at_ms) || waits_for_card(model) {
            return;
        }
        let Some(QueuedJob { job, input_seq }) = model.outbox.pop_front() else {
            return;
        };
        model.insert_at = Some(0);
        match job {
            Job::Send(command) => submit(model, command, input_seq),
            Job::Query(query) => {
                send_query(model, query);
            }
            Job::Restore { line } => actions::restore_line(model, line),
            Job::Cash { amount } => pay::tender_cash(model, amount, true),
            Job::Press { action, typed } => run_queued_press(model, action, &typed),
        }
        model.insert_at = None;
    }
}

/// Returns whether the next job is a scan that must wait for a card payment to finish. The sale must not
/// change during the payment.
fn waits_for_card(model: &Model) -> bool {
    let next = model.outbox.front().map(|queued| &queued.job);
    let is_scan = matches!(
        next,
        Some(Job::Send(
            Command::Item(ItemCommand::Scan { .. }) | Command::Item(ItemCommand::Sell { .. })
        ))
    );
    is_scan && model.pending_card_request().is_some()
}

/// Returns whether a command ends a card payment. Such commands skip ahead of the queued scans.
fn ends_card_payment(command: &Command) -> bool {
    match command {
        Command::Session(SessionCommand::Approved { command, .. }) => ends_card_payment(command),
        _ => matches!(
            command,
            Command::Tender(TenderCommand::CancelCard)
                | Command::Tender(TenderCommand::DeferCard { .. })
        ),
    }
}

/// Returns whether the typed text is the argument of a key press that is still queued. For example, the
/// cashier presses F3 and types 3 before the quantity form has opened.
fn is_typed_ahead(model: &Model) -> bool {
    let Some(Job::Press { action, typed }) = model.outbox.back().map(|queued| &queued.job) else {
        return false;
    };
    let expects_input = matches!(action, Action::Price | Action::Submit)
        || (matches!(action, Action::Quantity | Action::Total) && typed.is_empty());
    expects_input
        && model.prompt.is_none()
        && model.panels.is_empty()
        && !model.locked
        && !crate::entry::is_barcode(model.entry.text())
}

/// Discards queued line actions that were meant for an item that was then refused. Otherwise, the actions
/// would apply to the previous line.
fn discard_line_actions(model: &mut Model) {
    while let Some(Job::Press {
        action: Action::Quantity | Action::VoidLine | Action::Price | Action::Submit,
        ..
    }) = model.outbox.front().map(|queued| &queued.job)
    {
        model.outbox.pop_front();
    }
}

/// Applies a lane update without disturbing a code that is being typed or scanned.
fn handle_lane_update(model: &mut Model, update: api::Update) {
    let sells = matches!(
        model.screen_state(),
        ScreenState::Sale | ScreenState::Paying | ScreenState::ChangeDue
    );
    let typing = sells.then(|| model.entry.clone());
    lane_updates::apply_update(model, update);
    if let Some(typing) = typing.filter(|_| model.is_signed_in()) {
        model.entry = typing;
    }
}

/// Runs a key press that was queued while the lane was busy, preserving any text typed in the meantime.
fn run_queued_press(model: &mut Model, action: Action, typed: &str) {
    let typed_since = model.entry.take();
    model.entry.push(typed);
    match action {
        Action::VoidLine => actions::void_or_restore_line(model, None),
        Action::Submit => enter::submit(model),
        _ => actions::perform_action(model, action),
    }
    if model.entry.text() == typed {
        model.entry.clear();
    }
    model.entry.push(&typed_since);
}

fn submit(model: &mut Model, command: Command, input_seq: u64) {
    let ticket = allocate_ticket(model);
    match (&mut model.pending_approval, &command) {
        (Some(pending), Command::Session(SessionCommand::Approved { command, .. }))
            if **command == pending.command =>
        {
            pending.approved_locally = true;
        }
        (Some(pending), _) => pending.needs_resend = true,
        (None, _) => {}
    }
    if let Some(cash) = pay::cash_to_return(model, &command) {
        model.cash_to_return = Some(cash);
    }
    model.effects.push(Effect::Submit {
        ticket,
        command: command.clone(),
    });
    model.in_flight = Some(InFlightCommand {
        ticket,
        command,
        input_seq,
        at_ms: model.clock_ms,
    });
}

fn allocate_ticket(model: &mut Model) -> RequestId {
    let ticket = model.next_ticket;
    model.next_ticket += 1;
    ticket
}

/// Sends a query immediately. Unlike commands, queries are not queued.
fn send_query(model: &mut Model, query: Query) -> RequestId {
    let ticket = allocate_ticket(model);
    model.effects.push(Effect::Query { ticket, query });
    ticket
}

/// Queues a job after everything that was entered before it.
fn queue(model: &mut Model, job: Job) {
    model.input_seq += 1;
    if model.outbox.len() >= OUTBOX_JOBS_MAX {
        let (message, hint) = (
            model.localize("told-full"),
            model.localize("told-full-hint"),
        );
        return notify(model, NoticeKind::Failed, message, hint);
    }
    let is_urgent = matches!(&job, Job::Send(command) if ends_card_payment(command));
    let queued = QueuedJob {
        job,
        input_seq: model.input_seq,
    };
    if is_urgent {
        return model.outbox.push_front(queued);
    }
    match &mut model.insert_at {
        Some(place) => {
            let at = (*place).min(model.outbox.len());
            model.outbox.insert(at, queued);
            *place = at + 1;
        }
        None => model.outbox.push_back(queued),
    }
}

fn send(model: &mut Model, command: Command) {
    queue(model, Job::Send(command));
}

fn play_sound(model: &mut Model, sound: Sound) {
    model.effects.push(Effect::Sound(sound));
}

/// Shows a notice to the cashier, replacing the previous one.
fn notify(model: &mut Model, kind: NoticeKind, message: &str, hint: &str) {
    model.notice = Some(Notice {
        kind,
        message: capitalize(message),
        hint: hint.to_owned(),
        input_seq: model.input_seq,
    });
}

/// Shows an informational notice. `message` and `hint` are message ids, and `args` are the arguments to fill
/// in.
fn show_info(
    model: &mut Model,
    message: &'static str,
    args: &[(&'static str, &str)],
    hint: &'static str,
) {
    let message = localize_with_args(model.language(), message, args);
    let hint = if hint.is_empty() {
        ""
    } else {
        model.localize(hint)
    };
    notify(model, NoticeKind::Info, &message, hint);
}

/// Capitalizes the first letter, because error messages from other crates start in lowercase.
fn capitalize(text: &str) -> String {
    let mut chars = text.chars();
    chars.next().map_or(String::new(), |first| {
        first.to_uppercase().chain(chars).collect()
    })
}

/// Shows a refusal that came from the window instead of the lane. Both kinds of refusal use the same text.
fn refuse(model: &mut Model, refusal: &Refusal) {
    let (message, hint) = refusal.localize(model.language());
    notify(model, NoticeKind::Refused, &message, hint);
    play_sound(model, Sound::Refused);
}

fn handle_text(model: &mut Model, text: &str) {
    if model.screen_state() == ScreenState::Starting {
        return;
    }
    model.confirm = None;
    model.just_voided_line = None;
    model.shifted = false;
    model.entry.push(text);
    lists::refresh_search(model);
}

/// Handles a key or button press. If the action is not available, shows the reason.
fn handle_action(model: &mut Model, action: Action) {
    let confirmed = model
        .confirm
        .take()
        .filter(|(of, _)| *of == action && model.entry.is_empty());
    let voided_line = model.just_voided_line.take();
    if let Some((_, job)) = confirmed {
        return queue(model, job);
    }
    let screen = model.screen_state();
    if !command_info(action).available_in.contains(&screen) {
        let reason_id = match screen {
            ScreenState::Starting | ScreenState::FirstRun => return,
            ScreenState::SignIn => "not-signed-in",
            ScreenState::Locked => "not-locked",
            _ => "not-answered",
        };
        let message = model.localize(reason_id);
        return notify(model, NoticeKind::Refused, message, "");
    }
    let is_busy = model.in_flight.is_some() || !model.outbox.is_empty();
    let is_undo = action == Action::VoidLine && voided_line.is_some();
    let waits =
        actions::must_be_queued(action) || (action == Action::Submit && is_typed_ahead(model));
    if is_busy && waits && !is_undo {
        let typed = model.entry.take();
        if model.is_searching_items() {
            model.panels.pop();
        }
        return queue(model, Job::Press { action, typed });
    }
    match action {
        Action::Submit => enter::submit(model),
        Action::Back => go_back(model),
        Action::Erase => {
            model.entry.erase_last_char();
            lists::refresh_search(model);
        }
        Action::Clear => {
            model.entry.clear();
            lists::refresh_search(model);
        }
        Action::Up => move_selection(model, -1),
        Action::Down => move_selection(model, 1),
        Action::PageUp => move_selection(model, -PAGE_ROWS),
        Action::PageDown => move_selection(model, PAGE_ROWS),
        Action::First => move_selection(model, isize::MIN),
        Action::Last => move_selection(model, isize::MAX),
        Action::VoidLine => actions::void_or_restore_line(model, voided_line),
        _ => actions::perform_action(model, action),
    }
}

/// Opens a panel in place of the item tiles, on top of any panels that are already open.
fn open_panel(model: &mut Model, panel: Panel) {
    enter::dismiss_receipt(model);
    model.entry.clear();
    model.scroll_offset = 0.0;
    model.panels.push(panel);
}

fn open_form(model: &mut Model, kind: FormKind) {
    open_panel(model, Panel::Form(Form::new(kind)));
}

/// Closes the approval form for the given command. Other approval forms stay open, such as the forms for the
/// remaining lines of a return.
fn close_approval(model: &mut Model, approved: &Command) {
    model.entry.clear();
    model.panels.retain(|panel| {
        panel
            .command_to_approve()
            .is_some_and(|command| command != approved)
    });
}

/// Closes all panels, returning to the item tiles.
fn close_panels(model: &mut Model) {
    model.panels.clear();
    model.entry.clear();
}

/// Goes back exactly one step.
fn go_back(model: &mut Model) {
    let screen = model.screen_state();
    if !model.entry.is_empty() {
        model.entry.clear();
        return lists::refresh_search(model);
    }
    match screen {
        ScreenState::Starting => {}
        // On the lock screen, toggle between asking for the cashier's PIN and asking for a supervisor's
        // employee number.
        ScreenState::Locked => model.signing_in = model.signing_in.is_none().then(String::new),
        ScreenState::FirstRun => first_run::go_back(model),
        ScreenState::SignIn => model.signing_in = None,
        ScreenState::Prompt => skip_item(model),
        ScreenState::Panel => {
            if let Some(Panel::Form(form)) = model.panels.last_mut()
                && form.values.pop().is_some()
            {
                form.selected = 0;
                return;
            }
            model.panels.pop();
        }
        ScreenState::ChangeDue => enter::start_next_sale(model),
        ScreenState::Paying => pay::go_back(model),
        ScreenState::Sale => back_in_sale(model),
    }
}

fn back_in_sale(model: &mut Model) {
    if model.lane_down.is_some() && !model.outbox.is_empty() {
        let count = model.outbox.len().to_string();
        model.outbox.clear();
        show_info(
            model,
            "told-dropped",
            &[("count", &count)],
            "told-dropped-hint",
        );
    } else if model.selected.is_some() {
        model.selected = None;
    } else {
        model.notice = None;
    }
}

/// Cancels the open prompt and skips its item.
fn skip_item(model: &mut Model) {
    if let Some(prompt) = model.prompt.take() {
        discard_line_actions(model);
        show_info(model, "told-left-out", &[("item", &prompt.description)], "");
    }
}

fn dismiss_refused_scan(model: &mut Model, place: usize) {
    if place < model.refused_scans.len() {
        model.refused_scans.remove(place);
    }
    model.warned = false;
}

/// Moves the selection in the topmost list, or scrolls the topmost text panel.
fn move_selection(model: &mut Model, by: isize) {
    let moved =
        |from: usize, count: usize| from.saturating_add_signed(by).min(count.saturating_sub(1));
    let language = model.language();
    match model.panels.last_mut() {
        Some(Panel::List(list)) => list.selected = moved(list.selected, list.rows.len()),
        Some(Panel::Receipt(of)) => of.selected = moved(of.selected, of.found.returns.len()),
        Some(Panel::Form(form)) => {
            if let Some(FieldKind::Choice(choices)) =
                form.current_field(language).map(|field| field.kind)
            {
                form.selected = moved(form.selected, choices.len());
            }
        }
        Some(Panel::Text { .. } | Panel::Help) => {
            let by = by.clamp(-1_000, 1_000) as f32 * ROW_POINTS;
            model.scroll_offset = (model.scroll_offset + by).max(0.0);
        }
        Some(Panel::Calibration { width }) => {
            let by = by.clamp(-PAGE_ROWS, PAGE_ROWS) as i16 * -2;
            *width = width
                .saturating_add_signed(by)
                .clamp(CARD_WIDTH_MIN, CARD_WIDTH_MAX);
        }
        Some(Panel::Menu(_) | Panel::Code { .. }) => {}
        None => {
            let lines: Vec<u32> = model.lines().iter().map(|line| line.number).collect();
            let marked = model.current_line().map(|line| line.number);
            let at = lines.iter().position(|line| Some(*line) == marked);
            if let Some(at) = at {
                model.selected = lines.get(moved(at, lines.len())).copied();
            }
        }
    }
}

/// Records an employee so that the sign-in screen can offer them next time.
fn remember_employee(model: &mut Model, number: &str, name: &str) {
    model.recent_employees.retain(|(known, _)| known != number);
    model
        .recent_employees
        .insert(0, (number.to_owned(), name.to_owned()));
    model.recent_employees.truncate(RECENT_EMPLOYEES_MAX);
}
