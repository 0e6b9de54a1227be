//! Handles keys and touches on the topmost sheet: focus, text editing, validation and scans.

use super::sheets::{close_beside_sale, close_top, deliver_to_top, open_boxed};
use super::{actions, enter, lookups, values};
use crate::commands::{Action, ScreenState, command_info};
use crate::entry::{ENTRY_CHARS_MAX, EntryText, is_barcode};
use crate::input::{Input, OWN_CODE_CHARS_MIN, is_label};
use crate::message::Sound;
use crate::pending::{Check, Lookup, may_be_code};
use crate::sheet::{
    BackBehavior, ButtonEmphasis, DISCARD, KEEP_EDITING, OpenSheet, Page, PageControl, SheetButton,
    SheetEvent, SheetField, SheetFieldKind, SheetInput, SheetState, TypedRun,
};
use crate::sheets::picker::OptionPicker;
use crate::state::{KeyboardLayer, Model, NoticeKind};

/// A longer pause between two characters separates typing from a scan, in milliseconds.
const SCAN_PAUSE_MS: u64 = 400;

/// The number of scroll steps that Page Up and Page Down move by.
const PAGE_STEPS: i32 = 5;

/// A number of scroll steps that reaches the end of any page.
const END_STEPS: i32 = 10_000;

fn edit_state(model: &mut Model, edit: impl FnOnce(&mut SheetState)) {
    if let Some(open) = model.sheets.last_mut() {
        edit(&mut open.state);
    }
}

fn focused<'a>(model: &Model, page: &'a Page) -> Option<PageControl<'a>> {
    model.sheet()?.focused(page)
}

fn focus(model: &mut Model, id: &str) {
    edit_state(model, |state| state.move_focus(id));
}

/// Changes a field's value on behalf of the user.
pub(super) fn change_value(model: &mut Model, id: &str, value: String) {
    let page = model.sheet_page().unwrap_or_default();
    let is_search = |field: &SheetField| field.id == id && field.kind == SheetFieldKind::Search;
    let is_input = !page.is_beside_sale && !page.fields().any(is_search);
    edit_state(model, |state| {
        state.is_unsaved |= is_input && state.values.raw(id) != value;
        state.is_confirming_discard = false;
        state.errors.remove(id);
        state.values.set(id, value);
    });
    deliver_to_top(model, SheetEvent::Changed(id));
}

pub(super) fn handle_touch(model: &mut Model, input: SheetInput) {
    let Some(page) = model.sheet_page() else {
        return;
    };

    match input {
        SheetInput::Touch(id) => {
            if let Some(control) = page.find(&id) {
                activate(model, &page, control);
            }
        }
        SheetInput::Choose { field, value } => {
            focus(model, &field);
            change_value(model, &field, value);

            let field = page.find(&field).and_then(PageControl::field);
            if let Some(field) = field.filter(|it| {
                it.submits.is_some() || (page.is_beside_sale && page.commit_button().is_none())
            }) {
                leave_field(model, &page, field, false);
            }
        }
        SheetInput::PlaceCaret { field, caret } => {
            focus(model, &field);
            edit_state(model, |state| state.caret = Some(caret));
        }
        SheetInput::HideKeyboard => edit_state(model, |state| state.is_keyboard_hidden = true),
    }
}

/// Does what touching a control does.
fn activate(model: &mut Model, page: &Page, control: PageControl<'_>) {
    let Some(open) = model.sheet() else {
        return;
    };

    let id = control.id();
    let is_busy = open.is_busy();
    let value = open.values().raw(id).to_owned();
    let is_confirming = open.state.is_confirming_discard;

    match control {
        PageControl::Button(_) if is_confirming => answer_discard(model, id),
        PageControl::Button(_) | PageControl::Row(_) if is_busy => {}
        PageControl::Button(button) => {
            let is_checked = matches!(
                button.emphasis,
                ButtonEmphasis::Primary | ButtonEmphasis::Danger
            );
            if !is_checked || validate(model, page.fields()) {
                if button.is_commit() {
                    commit(model, page, button);
                } else {
                    focus(model, id);
                    press(model, id);
                }
            }
        }
        PageControl::Row(_) => {
            focus(model, id);
            model.notice = None;
            deliver_to_top(model, SheetEvent::Picked(id));
        }
        PageControl::Field(field) => {
            focus(model, id);
            match field.kind {
                SheetFieldKind::Toggle => {
                    let value = if value.is_empty() { "on" } else { "" };
                    change_value(model, id, value.to_owned());
                }
                SheetFieldKind::List(_) => {
                    let picker = OptionPicker {
                        field: field.clone(),
                        current: value,
                    };
                    open_boxed(model, Box::new(picker));
                }
                _ => {}
            }
        }
    }
}

/// Presses a button that commits the page's values. Beside the sale, the number that was typed last may have been meant
/// as an item's code.
fn commit(model: &mut Model, page: &Page, button: &SheetButton) {
    let number = typed_number(model, page).filter(|_| page.is_beside_sale);
    let check = Check::new(
        button.label.clone(),
        button.doubt.clone(),
        &number.unwrap_or_default(),
    );
    values::checked(model, check, |model| press(model, &button.id));
}

/// Returns the text of the focused number field, or else of the first one that is filled in.
fn typed_number(model: &Model, page: &Page) -> Option<String> {
    let open = model.sheet()?;
    let fields = focused(model, page)
        .and_then(PageControl::field)
        .into_iter()
        .chain(page.fields());
    let mut numbers = fields
        .filter(|field| field.kind.is_numeric())
        .map(|field| open.values().string(&field.id));
    numbers.find(|text| !text.is_empty())
}

fn press(model: &mut Model, id: &str) {
    model.notice = None;
    deliver_to_top(model, SheetEvent::Pressed(id));
}

fn answer_discard(model: &mut Model, id: &str) {
    edit_state(model, |state| {
        state.is_confirming_discard = false;
        state.focus = None;
    });
    if id == DISCARD {
        model.notice = None;
        close_top(model);
    }
}

/// Shows an error below each invalid field and focuses the first. Returns whether all fields are valid.
fn validate<'a>(model: &mut Model, fields: impl Iterator<Item = &'a SheetField>) -> bool {
    let Some(values) = model.sheet().map(OpenSheet::values) else {
        return false;
    };
    let errors: Vec<_> = fields
        .filter_map(|field| {
            let message = model.localize(field.problem(values, model)?);
            Some((field.id.clone(), message.to_owned()))
        })
        .collect();
    let Some((first, _)) = errors.first() else {
        return true;
    };
    focus(model, first);
    model.play_sound(Sound::Refused);
    edit_state(model, |state| state.errors.extend(errors));
    false
}

/// Returns the part of a scan that has arrived so far on the page beside the sale.
pub(super) fn scan_in_progress(model: &Model) -> Option<EntryText> {
    let run = model.sheet()?.state.typed.as_ref()?;
    let page = model.sheet_page()?;

    let is_on_sheet = model.screen_state() == ScreenState::Sheet && page.is_beside_sale;
    let may_be_pin = page.fields().any(|field| field.kind == SheetFieldKind::Pin);
    let is_recent = model.clock_ms <= run.last_at_ms + SCAN_PAUSE_MS;
    (is_on_sheet && is_recent && !may_be_pin).then(|| run.text.clone())
}

/// Moves text that was being typed or scanned when a page opened beside the sale onto that page.
pub(super) fn take_over_entry(model: &mut Model) {
    let is_on_sheet = model.screen_state() == ScreenState::Sheet;
    if is_on_sheet && !model.entry.is_empty() && model.is_asking_beside_sale() {
        let entry = std::mem::take(&mut model.entry);
        handle_text(model, entry.text());
        edit_state(model, |state| {
            if let Some(run) = &mut state.typed {
                run.text = entry;
            }
        });
    }
}

pub(super) fn handle_text(model: &mut Model, text: &str) {
    let Some(page) = model.sheet_page() else {
        return;
    };

    model.keyboard = KeyboardLayer::Lowercase;
    let text: String = text.chars().filter(|c| !c.is_control()).collect();
    let control = focused(model, &page);
    let is_typing = model.sheet().is_some_and(|open| open.state.typed.is_some());

    if model.scanner.is_license && model.is_in_scan_tail() && !model.by_touch {
        return record_typing(model, None, &text);
    }

    let field = control.and_then(PageControl::field);
    if let Some(field) = field.filter(|field| !field.kind.is_typed() && text == " " && !is_typing) {
        return match field.kind {
            SheetFieldKind::Choice(_) => step_choice(model, field, 1),
            _ => activate(model, &page, PageControl::Field(field)),
        };
    }

    if let Some(list) = field.filter(|field| matches!(field.kind, SheetFieldKind::List(_)))
        && text.starts_with(char::is_alphabetic)
        && !model
            .scanner
            .key
            .is_some_and(|key| "0123456789%;]@".contains(key))
        && !is_typing
    {
        activate(model, &page, PageControl::Field(list));
        return handle_text(model, &text);
    }

    let search = || page.fields().find(|f| f.kind == SheetFieldKind::Search);
    let target = field.filter(|field| field.kind.is_typed()).or_else(search);
    if let Some(target) =
        target.filter(|target| Some(target.id.as_str()) != control.map(PageControl::id))
    {
        focus(model, &target.id);
    }

    record_typing(model, target, &text);
    if let Some(target) = target {
        edit_text(model, &target.id, |chars, caret| {
            let room = ENTRY_CHARS_MAX.saturating_sub(chars.len());
            let added: Vec<char> = text.chars().take(room).collect();
            let end = caret + added.len();
            chars.splice(caret..caret, added);
            end
        });
    }
}

fn record_typing(model: &mut Model, target: Option<&SheetField>, text: &str) {
    let now_ms = model.clock_ms;
    let by_touch = model.by_touch;
    let key = model.scanner.key.take();

    edit_state(model, |state| {
        // Outside of a text field, the last digit of a slowly typed code must not choose an option.
        let is_stale = |run: &mut TypedRun| {
            target.is_some() && now_ms.saturating_sub(run.last_at_ms) > SCAN_PAUSE_MS
        };
        state.typed.take_if(is_stale);

        let undo = target.map(|field| (field.id.clone(), state.values.raw(&field.id).to_owned()));
        let run = state.typed.get_or_insert(TypedRun {
            text: EntryText::default(),
            last_at_ms: now_ms,
            undo,
            replaced_value: state.caret.is_none(),
            was_unsaved: state.is_unsaved,
        });

        run.last_at_ms = now_ms;
        run.text.push_keystroke(text, key, now_ms);
        // The on-screen keys are not a scanner.
        if by_touch {
            state.typed = None;
        }
    });
}

/// Edits a field's characters. Selected text is removed first. `edit` receives the caret and returns its new
/// position.
fn edit_text(model: &mut Model, id: &str, edit: impl FnOnce(&mut Vec<char>, usize) -> usize) {
    let Some(OpenSheet { state, .. }) = model.sheets.last_mut() else {
        return;
    };
    let mut chars: Vec<char> = match state.caret {
        Some(_) => state.values.raw(id).chars().collect(),
        None => Vec::new(),
    };
    let caret = state.caret.unwrap_or(0).min(chars.len());
    state.caret = Some(edit(&mut chars, caret));
    state.focus = Some(id.to_owned());
    state.focus_moves = state.focus_moves.wrapping_add(1);
    change_value(model, id, chars.into_iter().collect());
}

pub(super) fn handle_action(model: &mut Model, action: Action) {
    let Some(page) = model.sheet_page() else {
        return;
    };

    let typed = model
        .sheets
        .last_mut()
        .and_then(|open| open.state.typed.take());

    let field = focused(model, &page).and_then(PageControl::field);

    // The option is already highlighted, so it holds for whichever key follows its number.
    if !matches!(action, Action::Submit | Action::Back | Action::Erase)
        && let Some((run, field)) = typed.as_ref().zip(field)
        && let Some(option) = run.option_of(field)
    {
        change_value(model, &field.id, option.value.clone());
        // The choice may have changed what the commit key says.
        if action != Action::Commit {
            handle_action(model, action);
        }
        return;
    }

    let text_field = field.filter(|field| field.kind.is_typed());
    let choice = field.filter(|field| matches!(field.kind, SheetFieldKind::Choice(_)));
    let is_only_choice = page.controls().len() == 1 && choice.is_some();
    let is_scanned = |run: &TypedRun| model.classify(&run.text).is_scanned();

    match action {
        Action::Submit if typed.is_none() && !model.by_touch && model.is_in_scan_tail() => {}
        Action::Submit => handle_enter(model, &page, typed),
        // Some scanners end a code with Tab.
        Action::NextControl if typed.as_ref().is_some_and(is_scanned) => {
            handle_enter(model, &page, typed);
        }
        Action::Back => go_back(model, &page),
        Action::NextControl => move_focus(model, &page, 1, true),
        Action::PreviousControl => move_focus(model, &page, -1, true),
        Action::Down if is_only_choice => handle_action(model, Action::Right),
        Action::Up if is_only_choice => handle_action(model, Action::Left),
        Action::Down => move_focus(model, &page, 1, false),
        Action::Up => move_focus(model, &page, -1, false),
        Action::PageDown => scroll(model, PAGE_STEPS),
        Action::PageUp => scroll(model, -PAGE_STEPS),

        Action::Left | Action::Right | Action::First | Action::Last
            if let Some(field) = text_field =>
        {
            // A number is edited at its end.
            let action = if field.kind.is_numeric() {
                Action::Last
            } else {
                action
            };
            move_caret(model, &field.id, action);
        }
        Action::First => scroll(model, -END_STEPS),
        Action::Last => scroll(model, END_STEPS),
        Action::Left | Action::Right => {
            let by = if action == Action::Left { -1 } else { 1 };
            match choice {
                Some(field) => step_choice(model, field, by),
                None => move_focus(model, &page, by, false),
            }
        }

        Action::Erase if let Some(field) = text_field => {
            edit_text(model, &field.id, |chars, caret| {
                chars.drain(caret.saturating_sub(1)..caret);
                caret.saturating_sub(1)
            })
        }
        Action::Clear if let Some(field) = text_field => {
            edit_text(model, &field.id, |chars, caret| {
                chars.drain(caret..chars.len().min(caret + 1));
                caret
            })
        }
        Action::Erase | Action::Clear => {}

        _ if typed
            .as_ref()
            .is_some_and(|run| is_stray_code(&page, run, action)) =>
        {
            handle_enter(model, &page, typed)
        }
        _ => handle_shortcut(model, &page, action),
    }
}

/// Returns whether digits that were typed beside the sale are of no use to the key that follows them. They are then
/// more likely an item's code that was ended with the wrong key.
fn is_stray_code(page: &Page, run: &TypedRun, action: Action) -> bool {
    let is_committed = run.undo.is_some() && action == Action::Commit;
    page.is_beside_sale && may_be_code(run.text.text()) && !is_committed
}

/// Presses the button that has an action's key, or performs one of the actions of the status bar. The other
/// actions concern the sale, which is not on screen.
fn handle_shortcut(model: &mut Model, page: &Page, action: Action) {
    let key = command_info(action).key;
    let has_key =
        |c: &PageControl<'_>| matches!(c, PageControl::Button(b) if key.is_some() && b.key == key);
    if let Some(button) = page.controls().into_iter().find(has_key) {
        return activate(model, page, button);
    }

    let is_signed_in = model.sheet_user().is_some();
    match action {
        // These keys may be the second half of a double press.
        Action::Commit | Action::Yes => {}
        Action::Fullscreen | Action::Help | Action::ShutDown => {
            actions::perform_action(model, action)
        }
        Action::Lock | Action::Approvals | Action::Status | Action::Exceptions if is_signed_in => {
            actions::perform_action(model, action);
        }
        _ => model.warn("sheet-close-first"),
    }
}

fn handle_enter(model: &mut Model, page: &Page, typed: Option<TypedRun>) {
    let control = focused(model, page);
    let field = control.and_then(PageControl::field);
    let Some(run) = typed else {
        return match (field, control) {
            (Some(field), _) => leave_field(model, page, field, false),
            (None, Some(PageControl::Button(button))) if button.is_commit() => {
                values::explain_commit(model)
            }
            (None, Some(control)) => activate(model, page, control),
            (None, None) => {}
        };
    };

    let input = model.end_line(&run.text);
    if let (Input::Typed(_), Some(field)) = (&input, field)
        && let Some(option) = run.option_of(field)
    {
        change_value(model, &field.id, option.value.clone());
        return leave_field(model, page, field, false);
    }

    match (&input, field) {
        (Input::Amount(text) | Input::Typed(text) | Input::Scan(text), Some(field))
            if run.undo.is_some() && takes(field, &input) =>
        {
            if field.accepts_scans && !field.is_masked && text != run.text.text().trim() {
                undo_typing(model, &run);
                let value = match &run.undo {
                    Some((_, earlier)) if !run.replaced_value => format!("{earlier}{text}"),
                    _ => text.clone(),
                };
                change_value(model, &field.id, value);
            }
            leave_field(model, page, field, input.is_scanned());
        }
        _ => {
            undo_typing(model, &run);
            handle_scan(model, page, input);
        }
    }
}

/// Returns whether input is a value for a field.
fn takes(field: &SheetField, input: &Input) -> bool {
    let is_pin = field.kind == SheetFieldKind::Pin;
    match input {
        Input::Scan(code) if is_pin => is_barcode(code) && catalog::Employee::is_valid_pin(code),
        Input::Scan(_) => field.accepts_scans,
        // A short typo stays in the field to be corrected.
        Input::Typed(text) if is_pin || field.kind.is_numeric() => {
            text.len() < OWN_CODE_CHARS_MIN || !text.contains(char::is_alphabetic)
        }
        Input::Typed(_) | Input::Amount(_) => true,
        Input::Badge(_) | Input::License { .. } | Input::BankCard => false,
    }
}

/// Takes a scan back out of the field that it was typed into.
fn undo_typing(model: &mut Model, run: &TypedRun) {
    if let Some((id, value)) = &run.undo {
        let caret = (!run.replaced_value).then(|| value.chars().count());
        change_value(model, id, value.clone());
        edit_state(model, |state| {
            state.caret = caret;
            state.is_unsaved = run.was_unsaved;
        });
    }
}

/// Handles a scan that no field takes.
fn handle_scan(model: &mut Model, page: &Page, input: Input) {
    let pins = page.fields().filter(|it| it.kind == SheetFieldKind::Pin);
    let mut pins = Vec::from_iter(pins);
    if pins.len() > 1 {
        pins.retain(|pin| Some(pin.id.as_str()) == focused(model, page).map(PageControl::id));
    }

    let is_scanned = input.is_scanned();
    match input {
        Input::Badge(code) if let [pin] = pins[..] => {
            change_value(model, &pin.id, code);
            leave_field(model, page, pin, true);
        }
        Input::Scan(code) | Input::Typed(code) | Input::Amount(code) if page.takes_scans => {
            model.notice = None;
            deliver_to_top(model, SheetEvent::Scanned(&code));
        }
        // The cashier has moved on to the next item.
        Input::Scan(code) | Input::Typed(code)
            if page.is_beside_sale && (is_scanned || is_label(&code)) =>
        {
            // A field may have taken the item before it.
            let values = model
                .sheet()
                .map(|open| open.values().clone())
                .unwrap_or_default();
            let taken = page.fields().map(|field| values.text(&field.id));

            close_beside_sale(model);
            for code in taken
                .filter(|text| catalog::is_product_code(text))
                .chain([code.as_str()])
            {
                model.entry = EntryText::of_scan(code);
                enter::submit(model);
            }

            // The notice outlasts the scan, which would otherwise clear it.
            model.input_seq += 1;
            model.show_info(
                &t!(model, "notice-not-applied", what = page.title.as_str()),
                "",
            );
        }
        Input::Typed(text) | Input::Amount(text) if page.is_beside_sale => {
            model.warn("not-an-answer");
            if may_be_code(&text) {
                lookups::start(model, Lookup::Code(text));
            }
        }
        Input::Scan(code) | Input::Typed(code) | Input::Amount(code) => {
            super::refused_scans::record_ignored(model, &code);
            model.warn("sheet-scan-ignored");
        }
        secret => enter::handle_secret(model, secret),
    }
}

/// Handles Enter in a field: checks its value, tells the sheet, and moves on to the next field or to the
/// primary button.
fn leave_field(model: &mut Model, page: &Page, field: &SheetField, is_scanned: bool) {
    let position = |model: &Model| {
        let state = &model.sheet()?.state;
        Some((state.serial, state.focus_moves, state.page_key.clone()))
    };

    let is_unset = model
        .sheet()
        .is_some_and(|open| open.values().raw(&field.id).is_empty());
    if is_unset && field.is_required && matches!(field.kind, SheetFieldKind::List(_)) {
        return activate(model, page, PageControl::Field(field));
    }
    if !validate(model, std::iter::once(field)) {
        return;
    }

    // Enter never commits a number, but it may have ended an item's code.
    let text = model
        .sheet()
        .map(|open| open.values().string(&field.id))
        .unwrap_or_default();
    if page.is_beside_sale
        && field.kind.is_numeric()
        && may_be_code(&text)
        && !lookups::is_pending(model, &text)
    {
        values::identify_in_field(model, &field.id, text);
    }

    let before = position(model);
    deliver_to_top(model, SheetEvent::Entered(&field.id));
    if position(model) != before || field.kind == SheetFieldKind::Search {
        return;
    }

    let Some(page) = model.sheet_page() else {
        return;
    };
    let may_submit = !is_scanned || field.kind == SheetFieldKind::Pin;
    if may_submit && let Some(id) = &field.submits {
        // A choice needs no button of its own.
        let unlisted = SheetButton::new(id, "").primary();
        let is_choice = matches!(field.kind, SheetFieldKind::Choice(_));
        if let Some(button) = page
            .find(id)
            .or(is_choice.then_some(PageControl::Button(&unlisted)))
            && !button.button().is_some_and(SheetButton::is_commit)
        {
            return activate(model, &page, button);
        }
    }

    let next = page
        .fields()
        .skip_while(|other| other.id != field.id)
        .nth(1);
    let primary = page.primary_button().map(|button| &button.id);
    match next.map(|next| &next.id).or(primary) {
        Some(id) => focus(model, id),
        None => edit_state(model, |state| state.is_keyboard_hidden = true),
    }
}

fn go_back(model: &mut Model, page: &Page) {
    let Some(open) = model.sheet() else {
        return;
    };

    match &page.back {
        _ if open.state.is_confirming_discard => answer_discard(model, KEEP_EDITING),
        BackBehavior::Disabled => {}
        BackBehavior::Press(_) if open.is_busy() => {}
        BackBehavior::Press(id) => press(model, id),
        BackBehavior::Close if open.state.is_unsaved => edit_state(model, |state| {
            state.is_confirming_discard = true;
            state.move_focus(KEEP_EDITING);
        }),
        BackBehavior::Close => {
            model
                .notice
                .take_if(|notice| notice.kind != NoticeKind::Info);
            close_top(model);
        }
    }
}

/// Moves the focus to a neighboring control. At either end, Tab wraps around and the arrow keys scroll.
fn move_focus(model: &mut Model, page: &Page, by: isize, wraps: bool) {
    let controls = page.controls();
    let current = focused(model, page).map(PageControl::id);
    let index = controls.iter().position(|c| Some(c.id()) == current);
    let mut next = index.map_or(0, |index| index.cast_signed() + by);
    if wraps {
        next = next.rem_euclid(controls.len().max(1).cast_signed());
    }
    match usize::try_from(next)
        .ok()
        .and_then(|next| controls.get(next))
    {
        Some(control) => focus(model, control.id()),
        None => scroll(model, by as i32),
    }
}

fn scroll(model: &mut Model, steps: i32) {
    edit_state(model, |state| {
        state.scroll_steps = state.scroll_steps.wrapping_add(steps);
    });
}

fn move_caret(model: &mut Model, id: &str, action: Action) {
    edit_state(model, |state| {
        let end = state.values.raw(id).chars().count();
        state.focus = Some(id.to_owned());
        state.caret = Some(match (action, state.caret) {
            (Action::Left, Some(caret)) => caret.min(end).saturating_sub(1),
            (Action::Right, Some(caret)) => (caret + 1).min(end),
            (Action::Left | Action::First, _) => 0,
            _ => end,
        });
    });
}

fn step_choice(model: &mut Model, field: &SheetField, by: isize) {
    let options = field.kind.options();
    let current = model.sheet().map(|open| open.values().raw(&field.id));
    let index = options
        .iter()
        .position(|o| Some(o.value.as_str()) == current);
    let next = index.map_or(0, |index| index.cast_signed() + by);
    let next = next.rem_euclid(options.len().max(1).cast_signed());
    if let Some(option) = options.get(next.cast_unsigned()) {
        focus(model, &field.id);
        change_value(model, &field.id, option.value.clone());
    }
}
