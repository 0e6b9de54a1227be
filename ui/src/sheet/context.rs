//! The operations that are available to a sheet while it handles an event.

use api::Query;
use model::Command;

use super::{FieldValues, Sheet, SheetState};
use crate::commands::Action;
use crate::message::Sound;
use crate::state::{Model, Notice, NoticeKind};

/// An operation that is performed, in order, once the sheet has handled its event.
pub(crate) enum SheetRequest {
    Query {
        tag: &'static str,
        query: Query,
        is_blocking: bool,
    },
    Command(&'static str, Command),
    Send(Command),
    Show(Query),
    Perform(Action),
    Sound(Sound),
    Open(Box<dyn Sheet>),
    Close,
    CloseAll,
    /// Changes a field of the topmost sheet as if the user had done so.
    Fill(String, String),
    /// Keeps the focus where the sheet put it, even if the page has changed.
    KeepFocus,
}

impl SheetRequest {
    pub fn closes(&self) -> bool {
        matches!(self, SheetRequest::Close | SheetRequest::CloseAll)
    }
}

pub struct SheetContext<'a> {
    /// The window's model. It does not contain the sheet that is handling the event.
    pub model: &'a mut Model,
    pub(crate) state: &'a mut SheetState,
    pub(crate) requests: Vec<SheetRequest>,
}

impl SheetContext<'_> {
    pub fn values(&self) -> &FieldValues {
        &self.state.values
    }

    /// Returns the trimmed text of a field.
    pub fn text(&self, id: &str) -> &str {
        self.values().text(id)
    }

    /// Sets a field's value. This does not count as input, so it sends no event and needs no confirmation to
    /// be discarded.
    pub fn set(&mut self, id: impl Into<String>, value: impl Into<String>) {
        let id = id.into();
        self.state.errors.remove(&id);
        if self.state.focus.as_ref().is_none_or(|focus| *focus == id) {
            self.state.caret = None;
        }
        self.state.values.set(id, value);
    }

    /// Sets a field to the option that means `wanted`. This is the inverse of [`FieldValues::chosen`].
    pub fn choose<T: PartialEq>(&mut self, id: &str, options: &[(&str, T)], wanted: T) {
        let option = options.iter().find(|(_, meaning)| *meaning == wanted);
        self.set(id, option.map_or("", |(value, _)| value));
    }

    pub fn set_on(&mut self, id: &str, is_on: bool) {
        self.state.values.set_on(id, is_on);
    }

    /// Shows an error below a field until the field changes, and moves the focus there.
    pub fn set_error(&mut self, id: &str, message: impl Into<String>) {
        self.state.errors.insert(id.to_owned(), message.into());
        self.focus(id);
        self.play(Sound::Refused);
    }

    /// Like [`Self::set_error`], but takes the id of a message.
    pub fn reject(&mut self, id: &str, message_id: &'static str) {
        self.set_error(id, self.model.localize(message_id));
    }

    /// Moves the focus to a control. The text of a field is selected, so that typing replaces it.
    pub fn focus(&mut self, id: &str) {
        self.state.move_focus(id);
        self.requests.push(SheetRequest::KeepFocus);
    }

    /// Sets whether closing the sheet would discard input. Editing a field sets this flag, and a successful
    /// [`submit`](Self::submit) or [`request`](Self::request) clears it.
    pub fn set_unsaved(&mut self, is_unsaved: bool) {
        self.state.is_unsaved = is_unsaved;
    }

    /// Sends a query that only reads. The reply to an earlier query with the same tag is dropped.
    pub fn query(&mut self, tag: &'static str, query: Query) {
        self.requests.push(SheetRequest::Query {
            tag,
            query,
            is_blocking: false,
        });
    }

    /// Sends a query that changes something. The sheet is busy until the lane replies.
    pub fn request(&mut self, tag: &'static str, query: Query) {
        self.requests.push(SheetRequest::Query {
            tag,
            query,
            is_blocking: true,
        });
    }

    /// Sends a command. The sheet is busy until the lane responds. If the command needs an approval or more
    /// input, the usual panel opens on top of the sheet. No event follows if the user abandons that panel.
    pub fn submit(&mut self, tag: &'static str, command: Command) {
        self.requests.push(SheetRequest::Command(tag, command));
    }

    /// Sends a command whose result the sheet does not wait for.
    pub fn send(&mut self, command: Command) {
        self.requests.push(SheetRequest::Send(command));
    }

    /// Passes a code on to the sale.
    pub fn scan(&mut self, code: &str) {
        self.send(crate::state::scan_command(code));
    }

    /// Performs an action from the command table. A panel that it opens appears on top of the sheet.
    pub fn perform(&mut self, action: Action) {
        self.requests.push(SheetRequest::Perform(action));
    }

    pub fn play(&mut self, sound: Sound) {
        self.requests.push(SheetRequest::Sound(sound));
    }

    /// Opens another sheet on top of this one.
    pub fn open(&mut self, sheet: impl Sheet + 'static) {
        self.requests.push(SheetRequest::Open(Box::new(sheet)));
    }

    pub fn close(&mut self) {
        self.requests.push(SheetRequest::Close);
    }

    /// Closes this sheet and the sheets below it.
    pub fn close_all(&mut self) {
        self.requests.push(SheetRequest::CloseAll);
    }

    /// Closes this sheet and changes a field of the sheet below, which receives
    /// [`SheetEvent::Changed`](super::SheetEvent::Changed).
    pub fn close_with(&mut self, field: &str, value: &str) {
        self.close();
        let fill = SheetRequest::Fill(field.into(), value.into());
        self.requests.push(fill);
    }

    /// Closes all sheets and sends a query whose reply opens a panel on the sale screen.
    pub fn leave_for(&mut self, query: Query) {
        self.close_all();
        self.requests.push(SheetRequest::Show(query));
    }

    /// Hides the on-screen keyboard until a field is touched.
    pub fn hide_keyboard(&mut self) {
        self.state.is_keyboard_hidden = true;
    }

    /// Shows a banner. If the sheet closes, the message moves to the cart.
    pub fn notify(
        &mut self,
        kind: NoticeKind,
        message: impl Into<String>,
        hint: impl Into<String>,
    ) {
        self.model.notice = Some(Notice {
            kind,
            message: message.into(),
            hint: hint.into(),
            input_seq: self.model.input_seq,
        });
    }

    /// Shows a message as information.
    pub fn announce(&mut self, message: impl Into<String>) {
        self.notify(NoticeKind::Info, message, "");
    }

    /// Like [`Self::announce`], but takes the id of a message.
    pub fn inform(&mut self, id: &'static str) {
        self.announce(self.model.localize(id));
    }

    /// Explains a fault below the field that caused it, or in the banner if no field did.
    pub fn show_fault(&mut self, field: Option<&str>, id: &'static str) {
        let message = self.model.localize(id);
        match field {
            Some(field) => self.set_error(field, message),
            None => self.notify(NoticeKind::Failed, message, ""),
        }
    }

    pub fn clear_banner(&mut self) {
        self.model.notice = None;
    }

    /// Requests one [`SheetEvent::Timer`](super::SheetEvent::Timer), replacing any earlier request.
    pub fn set_timer(&mut self, delay_ms: u64) {
        self.state.timer_at_ms = Some(self.model.clock_ms + delay_ms.max(1));
    }
}
