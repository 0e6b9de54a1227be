//! Applies a message to the model and returns the resulting effects. This module does not depend on egui.
//!
//! Invariant: the cashier's input reaches the lane in the order it was entered, one command at a time. If a
//! scan needs more input, such as an age or a weight, everything entered after it waits. This ensures that
//! nothing is lost or reordered. Payments never wait for a lane that is down: see `connection`.

mod actions;
pub(crate) mod approvals;
mod browse;
mod connection;
pub(crate) mod day;
mod enter;
mod first_run;
mod invariants;
mod items;
mod lane_updates;
mod lists;
mod lookups;
pub(crate) mod manager;
mod notices;
mod pay;
mod payment_panels;
mod questions;
mod refused_scans;
mod replies;
pub(crate) mod returns;
mod sheet_input;
mod sheets;
pub(crate) mod sign_in;
mod tender_form;
mod values;

pub(crate) use sheets::open_sheet;
pub(crate) mod takeover;

use api::{LaneProblem, Query, RequestId};
use model::{Command, ItemCommand, Refusal, SessionCommand, TenderCommand};

use crate::commands::{Action, ScreenState, command_info};
use crate::message::{Effect, Message, Sound};
use crate::panel::{ListPanel, Panel};

use crate::pending::{Lookup, may_be_code};
use crate::state::{
    InFlightCommand, Job, KeyboardLayer, Model, Notice, NoticeKind, OUTBOX_JOBS_MAX, QueuedJob,
    sells_item, without_approval,
};
use crate::target::InputTarget;
use crate::touch::TouchVerdict;

/// The number of rows that Page Up and Page Down move by.
const PAGE_ROWS: isize = 6;

/// Applies one message. This is the only function that changes the model.
pub fn update(model: &mut Model, message: Message) -> Vec<Effect> {
    let notice = notices::NoticeContext::of(model);
    let is_input = !matches!(
        message,
        Message::Lane(_) | Message::Clock(_) | Message::NeedsPhoto(_)
    );
    if is_input {
        handle_input(model, message);
    } else {
        handle_message(model, message);
    }
    notice.clear_if_stale(model, is_input);

    run_queued_jobs(model);
    load_missing_data(model);

    invariants::check(model);
    std::mem::take(&mut model.effects)
}

/// Requests what the screen lacks. These queries only read, so their order does not matter.
fn load_missing_data(model: &mut Model) {
    browse::load(model);
    sign_in::load_employees(model);
    takeover::refresh(model);
}

fn handle_input(model: &mut Model, message: Message) {
    // The demo's progress screen has no controls, and no sale to ask about before it closes.
    if model.demo_step.is_some() {
        if matches!(message, Message::CloseRequested) {
            model.effects.push(Effect::Close);
        }
        return;
    }

    let message = match message {
        Message::Touched(place, message) => match model.judge_touch(place, &message) {
            TouchVerdict::Press => *message,
            TouchVerdict::Ignore => return,
            TouchVerdict::Question => return model.warn("notice-touch-again"),
        },
        message if model.is_key_bounce(&message) => return,
        message => {
            model.remember_key(&message);
            message
        }
    };

    // These keys would take a scan that has no suffix for their amount or quantity.
    let takes_number = matches!(
        message,
        Message::Sell(_)
            | Message::Cash(_)
            | Message::Do(Action::Total | Action::ExactCash | Action::Card | Action::OtherTenders)
    );
    if takes_number && model.has_scan_in_entry() && model.scan_ends_at_ms().is_some() {
        handle_message(model, Message::ScanEnded);
    }

    let keeps_undo = matches!(
        message,
        Message::Do(Action::VoidLine | Action::Undo)
            | Message::NewestLineAction(Action::VoidLine)
            | Message::PhysicalKey(_)
    );
    if !keeps_undo {
        model.voided_lines.clear();
    }

    handle_message(model, message);
    sign_in::report_activity(model);
}

fn handle_message(model: &mut Model, message: Message) {
    let is_on_sheet = model.screen_state() == ScreenState::Sheet;

    match message {
        Message::PhysicalKey(key) => model.scanner.key = Some(key),
        Message::ScanEnded => {
            handle_message(model, Message::Do(Action::Submit));
            model.expect_scan_tail();
        }

        Message::Typed(text) if is_on_sheet => sheet_input::handle_text(model, &text),
        Message::Do(action) if is_on_sheet => sheet_input::handle_action(model, action),
        Message::Sheet(input) if is_on_sheet => sheet_input::handle_touch(model, input),
        Message::Do(Action::NextControl) => handle_action(model, Action::Submit),
        Message::Do(Action::Left) => move_sideways(model, -1),
        Message::Do(Action::Right) => move_sideways(model, 1),
        Message::Sheet(_) | Message::Do(Action::PreviousControl) => {}

        Message::Typed(text) => handle_text(model, &text),
        Message::Do(action) => handle_action(model, action),
        Message::SelectLine(line) => actions::select_line(model, line),
        Message::NewestLineAction(action) => {
            model.selected = None;
            handle_action(model, action);
        }
        Message::Scroll(by) => model.scroll_offset = (model.scroll_offset + by).max(0.0),
        Message::Pick(place) => enter::pick_option(model, place),
        Message::ReturnItems(reason) => returns::finish(model, reason),
        Message::Sell(code) => enter::sell_tile(model, code),
        Message::Page(page) => model.tile_view = page,
        Message::AddItem(code) => items::add_item(model, &code),
        Message::CustomAmount(code) => items::open_custom_amount(model, code),
        Message::Cash(amount) => pay::handle_cash_button(model, Some(amount)),
        Message::NeedsPhoto(digest) => browse::load_photo(model, digest),
        Message::Touched(_, message) => handle_message(model, *message),
        Message::Void(part) => pay::void_target(model, part),
        Message::Shift => {
            model.keyboard = match model.keyboard {
                KeyboardLayer::Lowercase => KeyboardLayer::Capitals,
                KeyboardLayer::Capitals => KeyboardLayer::Symbols,
                KeyboardLayer::Symbols => KeyboardLayer::Lowercase,
            }
        }
        Message::NextTenderPage => model.tender_page += 1,
        Message::Dismiss(code) => refused_scans::dismiss(model, code),
        Message::NextRefusedPage => model.payment.refused_page += 1,
        Message::ChooseEmployee(id) => sign_in::choose(model, id),
        Message::NextEmployeePage => model.staff.page += 1,
        Message::KeepSelling => approvals::close_own_panel(model),
        Message::CloseRequested => questions::ask_to_close_window(model),
        Message::AcceptTakeover => takeover::accept(model),
        Message::ConfirmStartingCash => day::confirm_starting_cash(model),
        Message::DismissTakeover => takeover::dismiss(model),
        Message::CustomerDisplayClosed => model.appearance.customer_display = false,
        Message::CustomerDisplayFailed => {
            model.appearance.customer_display = false;
            model.inform("customer-display-failed");
        }

        Message::Lane(update) => handle_lane_update(model, update),
        Message::Clock(ms) => {
            model.clock_ms = ms;
            sheets::fire_timers(model);
        }
    }
}

/// Runs queued jobs until the next one has to wait. Whatever only lasts while there is work ends here too.
fn run_queued_jobs(model: &mut Model) {
    loop {
        while can_run_next_job(model) {
            run_next_job(model);
        }

        approvals::sync_pending(model);
        sheets::stop_waiting_if_idle(model);
        manager::end_unused_access(model);
        if !can_run_next_job(model) {
            return;
        }
    }
}

fn is_lock(job: &Job) -> bool {
    matches!(job, Job::Send(Command::Session(SessionCommand::Lock)))
}

fn can_run_next_job(model: &mut Model) -> bool {
    // The lock does not wait for an answer, because the cashier may have walked away.
    let lock = model.jobs().position(is_lock);
    if (model.prompt.is_some() || model.awaits_terminal())
        && let Some(lock) = lock.and_then(|place| model.outbox.remove(place))
    {
        model.outbox.push_front(lock);
    }

    let Some(next) = model.jobs().next() else {
        return false;
    };

    let is_retry_due = (model.lane_down.iter()).all(|down| model.clock_ms >= down.retry_at_ms);
    let is_lane_ready =
        model.view.is_some() && !model.disconnected && model.in_flight.is_none() && is_retry_due;
    let is_asking = sign_in::waits_for_unlock(model)
        || (model.prompt.is_some() && !model.is_locked() && !is_lock(next));
    is_lane_ready && !is_asking && !must_wait(model, next) && values::passes_check(model)
}

fn run_next_job(model: &mut Model) {
    let Some(QueuedJob {
        job,
        input_seq,
        shown,
        check,
        fallback,
    }) = model.outbox.pop_front()
    else {
        return;
    };
    debug_assert!(
        check.is_none_or(|check| check.has_passed()),
        "a doubtful value is questioned first"
    );

    model.insert_at = Some(0);
    model.payment.is_balance_unseen = shown != model.shown_sale();

    match job {
        // A return has begun since this scan was queued.
        Job::Send(Command::Item(ItemCommand::Scan {
            code,
            quantity: None,
            ..
        })) if model.input_target() == InputTarget::ReturnedItem => returns::scan(model, code),
        Job::Send(command) => submit(model, command, input_seq, fallback),
        Job::Query(query) => drop(model.send_query(query)),
        Job::Unused(code) => lookups::start(model, Lookup::Unused(code)),
        Job::Restore { line } => actions::restore_line(model, line),
        Job::Cash { .. } if pay::has_unapplied_input(model) => {}
        Job::Cash { amount } => pay::request(model, None, amount, ""),
        Job::Press { action, typed } => run_queued_press(model, action, &typed),
    }

    model.insert_at = None;
    model.payment.is_balance_unseen = false;
}

/// Returns whether a job has to wait for something other than the lane. The sale must not change during a card
/// payment. A key must not overtake a lookup, which may yet add the item or open the receipt that it is meant for.
fn must_wait(model: &Model, job: &Job) -> bool {
    match job {
        Job::Send(command) if sells_item(command) => model.awaits_terminal(),
        Job::Send(command) if command.may_wait() || ends_card_payment(command) => false,
        Job::Send(Command::Session(_)) => false,
        _ => !model.lookups.is_empty() || model.awaited_reply.is_some(),
    }
}

/// Returns whether a command ends a card payment. Such commands skip ahead of the queued scans.
fn ends_card_payment(command: &Command) -> bool {
    match without_approval(command) {
        Command::Tender(TenderCommand::CancelCard | TenderCommand::DeferCard { .. }) => true,
        Command::Tender(TenderCommand::Tender { with, .. }) => with.answers_terminal(),
        _ => false,
    }
}

/// Returns whether the typed text is the argument of a key press that is still queued. For example, the
/// cashier presses F3 and types 3 before the quantity form has opened.
fn is_typed_ahead(model: &Model) -> bool {
    let Some(Job::Press { action, typed }) = model.jobs().next_back() else {
        return false;
    };
    let expects_input = matches!(action, Action::Price | Action::Submit)
        || (*action == Action::Quantity && typed.is_empty());
    expects_input
        && model.prompt.is_none()
        && model.panels.is_empty()
        && !model.is_locked()
        && !model.has_scan_in_entry()
}

/// Discards queued line actions that were meant for an item that was then refused. Otherwise, the actions
/// would apply to the previous line.
fn discard_line_actions(model: &mut Model) {
    let is_line_action = |queued: &mut QueuedJob| match &queued.job {
        // These digits may be the next item's code.
        Job::Press {
            action: Action::Commit,
            typed,
        } => !may_be_code(typed),
        Job::Press { action, .. } => matches!(
            action,
            Action::Quantity | Action::VoidLine | Action::Price | Action::Submit
        ),
        _ => false,
    };
    while model.outbox.pop_front_if(is_line_action).is_some() {}
}

/// Applies a lane update without cutting a line of input in two. Its second half could pass for an amount.
fn handle_lane_update(model: &mut Model, update: api::Update) {
    // Text whose Enter waits for the lane is complete, and part of a PIN must not reach another screen.
    let is_entered = model.entry.is_entered() || model.list().is_some_and(ListPanel::is_entered);
    let keeps_entry = !is_entered && !model.is_asking_for_pin();
    let entry = model.entry.clone();
    let scan_on_sheet = sheet_input::scan_in_progress(model);

    let update = refused_scans::without_unrecognized_text(model, update);
    sheets::apply_update(model, update);
    connection::submit_early_lines(model);

    if keeps_entry && model.is_signed_in() {
        model.entry = match scan_on_sheet {
            Some(scan) if sheet_input::scan_in_progress(model).is_none() => scan,
            _ => entry,
        };
    }
    sheet_input::take_over_entry(model);
}

/// Runs a key press that was queued while the lane was busy, preserving any text typed in the meantime.
fn run_queued_press(model: &mut Model, action: Action, typed: &str) {
    let typed_since = std::mem::take(&mut model.entry);
    model.entry.push(typed);
    match action {
        _ if model.is_asking_beside_sale() => {
            sheet_input::take_over_entry(model);
            sheet_input::handle_action(model, action);
        }

        Action::Submit => enter::submit(model),
        _ => actions::perform_action(model, action),
    }
    if model.entry.text() == typed && may_be_code(typed) && !model.entry.is_entered() {
        lookups::start(model, Lookup::Unused(typed.trim().to_owned()));
    }
    if model.entry.text() == typed || !typed_since.is_empty() {
        model.entry = typed_since;
    }
    sheet_input::take_over_entry(model);
}

/// Ties a scan to the open sale, unless it already names one. The lane refuses it if another register has taken that
/// sale over, so that it cannot end up in the next customer's.
fn name_cart(job: &mut Job, open: Option<model::CartId>) {
    if let Job::Send(Command::Item(
        ItemCommand::Scan { cart, .. } | ItemCommand::Sell { cart, .. },
    )) = job
    {
        *cart = cart.or(open);
    }
}

fn submit(
    model: &mut Model,
    command: Command,
    input_seq: u64,
    fallback: Option<crate::panel::ListRow>,
) {
    debug_assert!(
        !model.disconnected,
        "nothing is sent to a lane that is down"
    );

    let ticket = model.allocate_ticket();
    approvals::withdraw_before(model, &command);
    pay::before_submit(model, &command);
    model.effects.push(Effect::Submit {
        ticket,
        command: command.clone(),
    });
    model.in_flight = Some(InFlightCommand {
        ticket,
        command,
        input_seq,
        at_ms: model.clock_ms,
        fallback,
    });
}

/// Capitalizes the first letter, because error messages from other crates start in lowercase.
pub(crate) fn capitalize(text: &str) -> String {
    let mut chars = text.chars();
    chars.next().map_or(String::new(), |first| {
        first.to_uppercase().chain(chars).collect()
    })
}

fn handle_text(model: &mut Model, text: &str) {
    if model.input_target() == InputTarget::Nothing {
        return enter::type_text(model, text);
    }

    model.keyboard = KeyboardLayer::Lowercase;
    lists::drop_entered_search(model);
    values::release_entered(model);
    enter::type_text(model, text);
    lists::refresh_search(model);
}

/// Handles a key or button press. If the action is not available, shows the reason.
fn handle_action(model: &mut Model, action: Action) {
    if action == Action::Submit && model.screen_state() == ScreenState::Starting {
        return connection::hold_early_line(model);
    }
    if action == Action::Submit && enter::submit_scan_after_typing(model) {
        return;
    }
    if action == Action::Submit && !enter::end_line(model) {
        return;
    }

    model.last_action = Some(action);
    if model.is_asking_for_pin() && sign_in::handle_action(model, action) {
        return;
    }

    let reason_id = match model.screen_state() {
        _ if command_info(action).is_everywhere => None,
        ScreenState::Starting => return,
        ScreenState::SignIn => Some("not-signed-in"),
        ScreenState::Locked => Some("not-locked"),
        ScreenState::Prompt if action == Action::Lock => None,
        ScreenState::Prompt | ScreenState::Sheet => Some("not-answered"),
        _ => None,
    };
    if let Some(id) = reason_id {
        // Digits that stayed behind would become the start of the next input.
        if !model.is_asking_for_pin() && may_be_code(model.entry.text()) {
            handle_action(model, Action::Submit);
        }
        return model.notify(NoticeKind::Refused, model.localize(id), "");
    }
    // A name that still waits for its search results comes before this key.
    if action != Action::Back {
        lists::submit_entered_name(model);
    }

    let waits = match action {
        Action::Submit => is_typed_ahead(model),
        Action::Commit => {
            model.prompt.is_none()
                && model.panels.is_empty()
                && model.standalone_request().is_none()
        }
        Action::Returns => model.awaited_reply.is_some() || model.in_flight.is_some(),
        _ => actions::must_be_queued(action),
    };
    if model.is_busy() && waits {
        let typed = model.entry.take();
        model.close_item_search();
        return model.queue(Job::Press { action, typed });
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

        _ => actions::perform_action(model, action),
    }
}

/// Goes back exactly one step.
fn go_back(model: &mut Model) {
    let screen = model.screen_state();
    if !model.entry.is_empty() {
        values::release_entered(model);
        model.entry.clear();
        return lists::refresh_search(model);
    }
    match screen {
        ScreenState::Starting | ScreenState::SignIn | ScreenState::Locked | ScreenState::Sheet => {}
        ScreenState::Prompt => skip_item(model),
        ScreenState::Panel => drop(model.panels.pop()),
        ScreenState::ChangeDue => enter::start_next_sale(model),
        ScreenState::Paying => pay::go_back(model),
        ScreenState::Sale if model.takeover_offer().is_some() => takeover::dismiss(model),
        ScreenState::Sale => back_in_sale(model),
    }
}

fn back_in_sale(model: &mut Model) {
    if connection::is_down(model) && !model.outbox.is_empty() {
        let count = model.outbox.len();
        model.outbox.clear();
        model.show_info(
            &t!(model, "notice-dropped", count = count),
            "notice-dropped-hint",
        );
    } else if model.pending_approval.is_some() {
        approvals::withdraw(model);
    } else if model.selected.is_some() {
        model.selected = None;
    } else if model.notice.take().is_none() {
        model.reminders.clear();
    }
}

/// Cancels the open prompt and skips its item.
fn skip_item(model: &mut Model) {
    if model
        .prompt
        .iter()
        .any(|prompt| matches!(prompt.missing, crate::state::MissingInput::Confirmation(_)))
    {
        return values::reject(model, false);
    }

    if let Some(prompt) = model.prompt.take() {
        discard_line_actions(model);
        model.show_info(
            &t!(model, "notice-item-skipped", item = prompt.description),
            "",
        );
    }
}

/// Moves the selection in the topmost list.
fn move_selection(model: &mut Model, by: isize) {
    let moved =
        |from: usize, by, count: usize| from.saturating_add_signed(by).min(count.saturating_sub(1));

    match model.panels.last_mut() {
        Some(Panel::List(list)) => {
            // Five rows fit above the on-screen keyboard, and turning the page must not skip any.
            let by = if by.unsigned_abs() == PAGE_ROWS.unsigned_abs() {
                by - by.signum()
            } else {
                by
            };
            list.selected = moved(list.selected, by, list.rows.len());
        }
        Some(Panel::Receipt(of)) => of.selected = moved(of.selected, by, of.rows.len()),

        Some(Panel::Variants(panel)) => {
            let columns = panel.grid.columns.len();
            let row = panel
                .selected
                .map_or(0, |cell| moved(cell / columns, by, panel.grid.rows.len()));
            panel.selected =
                (columns > 0).then(|| row * columns + panel.selected.unwrap_or(0) % columns);
        }
        Some(Panel::Menu(_) | Panel::Pin(_) | Panel::Payment(_)) => {}

        None => {
            let lines = model.row_numbers();
            let marked = model.current_line().map(|line| line.number);
            let at = lines.iter().position(|line| Some(*line) == marked);
            if let Some(at) = at {
                model.selected = lines.get(moved(at, by, lines.len())).copied();
            }
        }
    }
}

/// Moves to the next or the previous variant, or reason for a return.
fn move_sideways(model: &mut Model, by: isize) {
    let Some(Panel::Variants(panel)) = model.panels.last_mut() else {
        return returns::move_reason(model, by);
    };
    let last = panel.grid.cells().count().checked_sub(1);
    let next = panel
        .selected
        .map_or(0, |cell| cell.saturating_add_signed(by));
    panel.selected = last.map(|last| next.min(last));
}

/// The steps that all handlers share.
impl Model {
    fn allocate_ticket(&mut self) -> RequestId {
        let ticket = self.next_ticket;
        self.next_ticket += 1;
        ticket
    }

    /// Sends a query immediately. Unlike commands, queries are not queued.
    fn send_query(&mut self, query: Query) -> RequestId {
        let ticket = self.allocate_ticket();
        self.effects.push(Effect::Query { ticket, query });
        ticket
    }

    /// Sends a query whose reply opens a panel or shows a notice.
    fn await_reply(&mut self, query: Query) {
        self.awaited_reply = Some(self.send_query(query));
    }

    /// Queues a job after everything that was entered before it.
    fn queue(&mut self, job: Job) {
        if let Job::Send(command) = &job {
            actions::merge_row_for(self, command);
        }

        self.input_seq += 1;
        if !connection::may_wait(&job) && connection::is_down(self) {
            return connection::report_not_accepted(self);
        }
        if self.outbox.len() >= OUTBOX_JOBS_MAX {
            let message = self.localize("notice-busy");
            let hint = self.localize("notice-busy-hint");
            return self.notify(NoticeKind::Failed, message, hint);
        }

        let is_urgent = matches!(&job, Job::Send(command) if ends_card_payment(command));
        let queued = self.to_queued(job, self.input_seq);
        if is_urgent {
            return self.outbox.push_front(queued);
        }
        match &mut self.insert_at {
            Some(place) => {
                let at = (*place).min(self.outbox.len());
                self.outbox.insert(at, queued);
                *place = at + 1;
            }
            None => self.outbox.push_back(queued),
        }
    }

    /// Queues a command ahead of all other jobs.
    fn queue_at_front(&mut self, command: impl Into<Command>, input_seq: u64) {
        let queued = self.to_queued(Job::Send(command.into()), input_seq);
        self.outbox.push_front(queued);
    }

    fn to_queued(&self, mut job: Job, input_seq: u64) -> QueuedJob {
        name_cart(&mut job, self.cart().map(|cart| cart.id));
        QueuedJob {
            job,
            input_seq,
            shown: self.shown_sale(),
            check: None,
            fallback: None,
        }
    }

    fn send(&mut self, command: impl Into<Command>) {
        self.queue(Job::Send(command.into()));
    }

    /// Returns to the item tiles and queues a command.
    fn close_and_send(&mut self, command: impl Into<Command>) {
        self.close_panels();
        self.send(command);
    }

    fn play_sound(&mut self, sound: Sound) {
        self.effects.push(Effect::Sound(sound));
    }

    /// Shows a notice to the cashier, replacing the previous one.
    fn notify(&mut self, kind: NoticeKind, message: &str, hint: &str) {
        self.notice_shown_ms = self.clock_ms;
        self.notice = Some(Notice {
            kind,
            message: capitalize(message),
            hint: hint.to_owned(),
            input_seq: self.input_seq,
        });
    }

    /// Shows a notice with the sound of a refusal.
    fn alert(&mut self, kind: NoticeKind, message: &str, hint: &str) {
        self.notify(kind, message, hint);
        self.play_sound(Sound::Refused);
    }

    /// Refuses input, for the reason with this message id.
    fn warn(&mut self, message: &'static str) {
        self.alert(NoticeKind::Refused, self.localize(message), "");
    }

    /// Shows the information with this message id.
    fn inform(&mut self, message: &'static str) {
        self.notify(NoticeKind::Info, self.localize(message), "");
    }

    /// Shows an informational notice. `hint` is a message id.
    fn show_info(&mut self, message: &str, hint: &'static str) {
        self.notify(NoticeKind::Info, message, self.localize(hint));
    }

    /// Shows a refusal that came from the window instead of the lane. Both kinds of refusal use the same text.
    fn refuse(&mut self, refusal: &Refusal) {
        let (message, hint) = refusal.localize(self.locale());
        self.alert(NoticeKind::Refused, &message, hint);
    }

    fn show_problem(&mut self, problem: &LaneProblem) {
        match problem {
            LaneProblem::Refused { message, hint, .. } => {
                self.alert(NoticeKind::Refused, message, hint)
            }
            _ => self.alert(NoticeKind::Failed, problem.message(), ""),
        }
    }

    /// Opens a panel in place of the item tiles, on top of any panels that are already open.
    fn open_panel(&mut self, panel: Panel) {
        enter::dismiss_receipt(self);
        self.entry.clear();
        self.scroll_offset = 0.0;
        self.panels.push(panel);
    }

    /// Closes all panels, returning to the item tiles.
    fn close_panels(&mut self) {
        self.panels.clear();
        self.entry.clear();
    }

    fn close_item_search(&mut self) {
        if self.is_searching_items() {
            self.panels.pop();
        }
    }
}
