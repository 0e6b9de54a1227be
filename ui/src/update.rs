//! What happens next: a model and a message give effects and the changed model. Knows no egui.
//!
//! The invariant: what the cashier enters reaches the lane in the order in which it was entered, one
//! command at a time. A scan whose item needs an answer first (age, weight) holds back everything
//! entered behind it, so nothing is lost and nothing overtakes.

mod answers;
mod enter;
mod first_run;
mod functions;
mod goods;
mod lists;
mod pay;
mod replies;

use api::{Query, Ticket};
use sale::{Command, Refusal};

use crate::commands::{Action, Situation, info};
use crate::form::{FieldKind, Form, Purpose};
use crate::message::{Effect, Message, Sound};
use crate::model::{
    Job, Model, Notice, NoticeKind, OUTBOX_MAX, PEOPLE_MAX, Queued, RETRY_MS, Sent,
};
use crate::panel::Panel;
use crate::words::fill;

/// How far Page Up and Page Down go.
const PAGE_ROWS: isize = 6;

/// How wide a bank card is on screens of 60, 96 and 270 points an inch.
const CARD_WIDTH_MIN: u16 = 200;
const CARD_WIDTH_USUAL: u16 = 324;
const CARD_WIDTH_MAX: u16 = 910;

/// How far one row of a text scrolls, in points.
const ROW_POINTS: f32 = 20.0;

/// Takes one message in. The only place in which a model changes.
pub fn update(model: &mut Model, message: Message) -> Vec<Effect> {
    let before = stands_there(model);
    if matches!(
        message,
        Message::MarkLine(_)
            | Message::Sell(_)
            | Message::Cash(_)
            | Message::Pick(_)
            | Message::DoToNewest(_)
    ) {
        model.struck = None;
    }
    match message {
        Message::Typed(text) => typed(model, &text),
        Message::Do(action) => pressed(model, action),
        Message::MarkLine(line) => functions::line_touched(model, line),
        Message::DoToNewest(action) => {
            model.selected = None;
            pressed(model, action);
        }
        Message::Scroll(by) => model.scrolled = (model.scrolled + by).max(0.0),
        Message::Pick(place) => enter::pick(model, place),
        Message::TakeGoodsBack(reason) => {
            enter::take_goods_back(model);
            if matches!(model.panels.last(), Some(Panel::Form(_))) {
                enter::pick(model, reason);
            }
        }
        Message::Sell(code) => enter::tile(model, code),
        Message::Page(page) => model.page = page,
        Message::NameItem(code) => functions::name(model, code),
        Message::Cash(amount) => pay::touched(model, amount),
        Message::TakeBack(part) => pay::take_back(model, part),
        Message::Shift => model.shifted = !model.shifted,
        Message::OtherParts => model.parts_page += 1,
        Message::Dismiss(place) => dismiss(model, place),
        Message::SignInAs(number) => model.signing_in = Some(number),
        Message::CloseAsked => open_form(model, Purpose::CloseWindow),
        Message::CustomerDisplayClosed => model.look.customer_display = false,
        Message::NoSecondScreen => {
            model.look.customer_display = false;
            tell(model, "told-no-second-screen", &[], "");
        }
        Message::Lane(update) => from_lane(model, update),
        Message::Clock(ms) => model.clock_ms = ms,
    }
    // A large import changes the items many times a second.
    if let Some(book) = model
        .tiles_due()
        .filter(|_| model.clock_ms >= model.tiles_kept_ms)
    {
        (model.tiles_of, model.tiles_kept_ms) = (Some(book), model.clock_ms + RETRY_MS);
        ask(model, Query::Tiles);
    }
    pump(model);
    let now = stands_there(model);
    if now != before {
        model.asked_ms = model.clock_ms;
    }
    if now.0 != before.0 {
        model.opened_ms = model.clock_ms;
    }
    std::mem::take(&mut model.effects)
}

/// What is open in the place of the tiles, and how far it is answered.
fn stands_there(model: &Model) -> ((Situation, usize), usize) {
    let answers = match model.panels.last() {
        Some(Panel::Form(form)) => form.values.len(),
        _ => 0,
    };
    ((model.place(), model.panels.len()), answers)
}

/// Gives the lane the next job, if it is free and nothing has to be answered first.
fn pump(model: &mut Model) {
    while model.sent.is_none() && model.question.is_none() && model.view.is_some() {
        let down = model.lane_down.as_ref();
        if down.is_some_and(|down| model.clock_ms < down.retry_at_ms) || waits_for_card(model) {
            return;
        }
        let Some(Queued { job, stamp }) = model.outbox.pop_front() else {
            return;
        };
        model.turn = Some(0);
        match job {
            Job::Send(command) => submit(model, command, stamp),
            Job::Ask(query) => {
                ask(model, query);
            }
            Job::Restore { line } => functions::restore(model, line),
            Job::Cash { amount } => pay::cash(model, amount, true),
            Job::Press { action, typed } => press_later(model, action, &typed),
        }
        model.turn = None;
    }
}

/// While a card is read its sale stands still: what is scanned meanwhile waits.
fn waits_for_card(model: &Model) -> bool {
    let next = model.outbox.front().map(|queued| &queued.job);
    let is_scan = matches!(
        next,
        Some(Job::Send(Command::Scan { .. } | Command::Sell { .. }))
    );
    is_scan && model.card().is_some()
}

/// These overtake the scans that wait for a card payment to end.
fn ends_card_payment(command: &Command) -> bool {
    match command {
        Command::Approved { command, .. } => ends_card_payment(command),
        _ => matches!(command, Command::CancelCard | Command::LeaveCard { .. }),
    }
}

/// Whether what is typed answers a key that still waits for its turn, as the 3 of F3, 3, Enter does.
fn is_typed_ahead(model: &Model) -> bool {
    let Some(Job::Press { action, typed }) = model.outbox.back().map(|queued| &queued.job) else {
        return false;
    };
    let asks = matches!(action, Action::Price | Action::Submit)
        || (matches!(action, Action::Quantity | Action::Total) && typed.is_empty());
    asks && model.question.is_none()
        && model.panels.is_empty()
        && !model.locked
        && !crate::entry::is_barcode(model.entry.text())
}

/// Keys that were meant for goods that were not sold must not change the line before them.
fn drop_line_keys(model: &mut Model) {
    while let Some(Job::Press {
        action: Action::Quantity | Action::Strike | Action::Price | Action::Submit,
        ..
    }) = model.outbox.front().map(|queued| &queued.job)
    {
        model.outbox.pop_front();
    }
}

/// News from the lane may come in the middle of a code, which goes on.
fn from_lane(model: &mut Model, update: api::Update) {
    let sells = matches!(
        model.place(),
        Situation::Sale | Situation::Paying | Situation::Change
    );
    let typing = sells.then(|| model.entry.clone());
    answers::take(model, update);
    if let Some(typing) = typing.filter(|_| model.signed_in()) {
        model.entry = typing;
    }
}

/// A key that was pressed while the lane was busy; what is typed meanwhile stays.
fn press_later(model: &mut Model, action: Action, typed: &str) {
    let meanwhile = model.entry.take();
    model.entry.push(typed);
    match action {
        Action::Strike => functions::strike(model, None),
        Action::Submit => enter::submit(model),
        _ => functions::act(model, action),
    }
    if model.entry.text() == typed {
        model.entry.clear();
    }
    model.entry.push(&meanwhile);
}

fn submit(model: &mut Model, command: Command, stamp: u64) {
    let ticket = take_ticket(model);
    match (&mut model.pending, &command) {
        (Some(pending), Command::Approved { command, .. }) if **command == pending.command => {
            pending.answered = true;
        }
        (Some(pending), _) => pending.disturbed = true,
        (None, _) => {}
    }
    if let Some(back) = pay::cash_back(model, &command) {
        model.giving_back = Some(back);
    }
    model.effects.push(Effect::Submit {
        ticket,
        command: command.clone(),
    });
    model.sent = Some(Sent {
        ticket,
        command,
        stamp,
        at_ms: model.clock_ms,
    });
}

fn take_ticket(model: &mut Model) -> Ticket {
    let ticket = model.next_ticket;
    model.next_ticket += 1;
    ticket
}

/// Asks the lane something now: questions wait for nothing.
fn ask(model: &mut Model, query: Query) -> Ticket {
    let ticket = take_ticket(model);
    model.effects.push(Effect::Ask { ticket, query });
    ticket
}

/// Puts a job behind everything entered before it.
fn queue(model: &mut Model, job: Job) {
    model.stamp += 1;
    if model.outbox.len() >= OUTBOX_MAX {
        let (message, hint) = (model.say("told-full"), model.say("told-full-hint"));
        return notify(model, NoticeKind::Failed, message, hint);
    }
    let is_urgent = matches!(&job, Job::Send(command) if ends_card_payment(command));
    let queued = Queued {
        job,
        stamp: model.stamp,
    };
    if is_urgent {
        return model.outbox.push_front(queued);
    }
    match &mut model.turn {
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

fn sound(model: &mut Model, sound: Sound) {
    model.effects.push(Effect::Sound(sound));
}

/// Shows words to the cashier, in place of those before them.
fn notify(model: &mut Model, kind: NoticeKind, message: &str, hint: &str) {
    model.notice = Some(Notice {
        kind,
        message: sentence(message),
        hint: hint.to_owned(),
        stamp: model.stamp,
    });
}

/// The same by ids, with what is filled in.
fn tell(
    model: &mut Model,
    message: &'static str,
    with: &[(&'static str, &str)],
    hint: &'static str,
) {
    let message = fill(model.language(), message, with);
    let hint = if hint.is_empty() { "" } else { model.say(hint) };
    notify(model, NoticeKind::Info, &message, hint);
}

/// With a capital letter in front, as errors of the lower crates have none.
fn sentence(words: &str) -> String {
    let mut letters = words.chars();
    letters.next().map_or(String::new(), |first| {
        first.to_uppercase().chain(letters).collect()
    })
}

/// Shows a refusal that needs no lane to be known, in the lane's own words.
fn refuse(model: &mut Model, refusal: &Refusal) {
    let (message, hint) = refusal.said(model.language());
    notify(model, NoticeKind::Refused, &message, hint);
    sound(model, Sound::Refused);
}

fn typed(model: &mut Model, text: &str) {
    if model.place() == Situation::Starting {
        return;
    }
    model.confirm = None;
    model.struck = None;
    model.shifted = false;
    model.entry.push(text);
    lists::look(model);
}

/// A key, or its button. Where it cannot apply, it says why.
fn pressed(model: &mut Model, action: Action) {
    let confirmed = model
        .confirm
        .take()
        .filter(|(of, _)| *of == action && model.entry.is_empty());
    let struck = model.struck.take();
    if let Some((_, job)) = confirmed {
        return queue(model, job);
    }
    let place = model.place();
    if !info(action).places.contains(&place) {
        let why = match place {
            Situation::Starting | Situation::FirstRun => return,
            Situation::SignIn => "not-signed-in",
            Situation::Locked => "not-locked",
            _ => "not-answered",
        };
        let message = model.say(why);
        return notify(model, NoticeKind::Refused, message, "");
    }
    let is_busy = model.sent.is_some() || !model.outbox.is_empty();
    let is_undo = action == Action::Strike && struck.is_some();
    let waits =
        functions::wants_its_turn(action) || (action == Action::Submit && is_typed_ahead(model));
    if is_busy && waits && !is_undo {
        let typed = model.entry.take();
        if model.is_finding() {
            model.panels.pop();
        }
        return queue(model, Job::Press { action, typed });
    }
    match action {
        Action::Submit => enter::submit(model),
        Action::Back => back(model),
        Action::Erase => {
            model.entry.erase();
            lists::look(model);
        }
        Action::Clear => {
            model.entry.clear();
            lists::look(model);
        }
        Action::Up => step(model, -1),
        Action::Down => step(model, 1),
        Action::PageUp => step(model, -PAGE_ROWS),
        Action::PageDown => step(model, PAGE_ROWS),
        Action::First => step(model, isize::MIN),
        Action::Last => step(model, isize::MAX),
        Action::Strike => functions::strike(model, struck),
        _ => functions::act(model, action),
    }
}

/// Opens something in the place of the tiles. What was opened from there stays under it.
fn open(model: &mut Model, panel: Panel) {
    enter::put_receipt_away(model);
    model.entry.clear();
    model.scrolled = 0.0;
    model.panels.push(panel);
}

fn open_form(model: &mut Model, purpose: Purpose) {
    open(model, Panel::Form(Form::new(purpose)));
}

/// Closes one approval. Others that wait, as for the further lines of a return, stay open.
fn close_approval(model: &mut Model, done: &Command) {
    model.entry.clear();
    model
        .panels
        .retain(|panel| panel.approval().is_some_and(|command| command != done));
}

/// Back to the tiles.
fn close_panels(model: &mut Model) {
    model.panels.clear();
    model.entry.clear();
}

/// One step back, and never more than one thing.
fn back(model: &mut Model) {
    let place = model.place();
    if !model.entry.is_empty() {
        model.entry.clear();
        return lists::look(model);
    }
    match place {
        Situation::Starting => {}
        // Between the cashier's PIN and a supervisor's number.
        Situation::Locked => model.signing_in = model.signing_in.is_none().then(String::new),
        Situation::FirstRun => first_run::back(model),
        Situation::SignIn => model.signing_in = None,
        Situation::Question => leave_out(model),
        Situation::Panel => {
            if let Some(Panel::Form(form)) = model.panels.last_mut()
                && form.values.pop().is_some()
            {
                form.chosen = 0;
                return;
            }
            model.panels.pop();
        }
        Situation::Change => enter::next_customer(model),
        Situation::Paying => pay::back(model),
        Situation::Sale => back_in_sale(model),
    }
}

fn back_in_sale(model: &mut Model) {
    if model.lane_down.is_some() && !model.outbox.is_empty() {
        let count = model.outbox.len().to_string();
        model.outbox.clear();
        tell(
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

/// The item that was asked about is not sold.
fn leave_out(model: &mut Model) {
    if let Some(question) = model.question.take() {
        drop_line_keys(model);
        tell(
            model,
            "told-left-out",
            &[("item", &question.description)],
            "",
        );
    }
}

/// A code that was not sold has been dealt with.
fn dismiss(model: &mut Model, place: usize) {
    if place < model.refused.len() {
        model.refused.remove(place);
    }
    model.warned = false;
}

/// Moves the mark in the list that is on top, or scrolls the text that is.
fn step(model: &mut Model, by: isize) {
    let moved =
        |from: usize, count: usize| from.saturating_add_signed(by).min(count.saturating_sub(1));
    let language = model.language();
    match model.panels.last_mut() {
        Some(Panel::List(list)) => list.chosen = moved(list.chosen, list.rows.len()),
        Some(Panel::Receipt(of)) => of.chosen = moved(of.chosen, of.found.returns.len()),
        Some(Panel::Form(form)) => {
            if let Some(FieldKind::Choice(choices)) = form.field(language).map(|field| field.ask) {
                form.chosen = moved(form.chosen, choices.len());
            }
        }
        Some(Panel::Text { .. } | Panel::Help) => {
            let by = by.clamp(-1_000, 1_000) as f32 * ROW_POINTS;
            model.scrolled = (model.scrolled + by).max(0.0);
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
            let marked = model.marked().map(|line| line.number);
            let at = lines.iter().position(|line| Some(*line) == marked);
            if let Some(at) = at {
                model.selected = lines.get(moved(at, lines.len())).copied();
            }
        }
    }
}

/// Keeps who signed in, to be offered by a touch the next time.
fn remember_person(model: &mut Model, number: &str, name: &str) {
    model.people.retain(|(known, _)| known != number);
    model.people.insert(0, (number.to_owned(), name.to_owned()));
    model.people.truncate(PEOPLE_MAX);
}
