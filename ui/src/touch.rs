//! Keeps the second half of a double tap from pressing whatever has appeared under the finger.
//!
//! Invariant: a key that cannot be undone is never pressed by a touch at the same place as the one before it, however
//! much later that comes. The screens keep such keys away from the keys that lead to them, so this rule rarely
//! applies. It also covers what no layout can foresee, such as a list whose rows move up.
//!
//! On the keyboard, a key is not repeated until its new label can have been read, unless people press it quickly on
//! purpose.

use crate::commands::Action;
use crate::message::Message;
use crate::panel::Panel;
use crate::sheet::SheetInput;
use crate::state::Model;

/// Two touches within this distance are at the same place, in points.
const FINGER_RADIUS: f32 = 24.0;

/// The least time in which anyone can read a new key, in milliseconds. An earlier touch was not aimed at it.
pub const READING_MS: u64 = 400;

/// The latest touch or key press.
#[derive(Clone, Debug)]
pub struct Touch {
    /// `None` for a key of the keyboard.
    place: Option<[f32; 2]>,
    at_ms: u64,
    message: Message,
    /// Whether the cashier was asked to touch the key again, instead of it being pressed.
    was_questioned: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum TouchVerdict {
    Press,
    Ignore,
    /// The key is pressed only if it is touched once more.
    Question,
}

impl Model {
    /// Decides what a touch at `place` does, and remembers it.
    pub(crate) fn judge_touch(&mut self, place: [f32; 2], message: &Message) -> TouchVerdict {
        let is_near = |last: &&Touch| {
            last.place
                .is_some_and(|[x, y]| (x - place[0]).hypot(y - place[1]) <= FINGER_RADIUS)
        };
        let verdict = match self.last_touch.as_ref().filter(is_near) {
            None => TouchVerdict::Press,
            Some(last) if self.is_counting(&last.message, message) => TouchVerdict::Press,
            Some(last) if self.clock_ms < last.at_ms + READING_MS => TouchVerdict::Ignore,
            Some(last) if self.is_final(message) && !last.was_questioned => TouchVerdict::Question,
            Some(_) => TouchVerdict::Press,
        };

        match (verdict, &mut self.last_touch) {
            // A screen that keeps bouncing never gets through.
            (TouchVerdict::Ignore, Some(last)) => last.at_ms = self.clock_ms,
            (_, last) => {
                *last = Some(Touch {
                    place: Some(place),
                    at_ms: self.clock_ms,
                    message: message.clone(),
                    was_questioned: verdict == TouchVerdict::Question,
                });
            }
        }
        verdict
    }

    /// Returns whether input from the keyboard repeats a key too soon to be a decision.
    pub fn is_key_bounce(&self, message: &Message) -> bool {
        let is_repeat = |last: &Touch| {
            last.place.is_none()
                && matches!((&last.message, message), (Message::Do(one), Message::Do(other)) if one == other)
                && self.clock_ms < last.at_ms + READING_MS
        };
        let is_deliberate = matches!(message, Message::Do(action) if is_repeatable(*action));
        self.last_touch.as_ref().is_some_and(is_repeat)
            && (self.is_final(message) || !is_deliberate)
    }

    pub(crate) fn remember_key(&mut self, message: &Message) {
        // Typed text is not kept, because it may be a PIN.
        self.last_touch = matches!(message, Message::Do(_)).then(|| Touch {
            place: None,
            at_ms: self.clock_ms,
            message: message.clone(),
            was_questioned: false,
        });
    }

    /// Lets the next touch press the same key without a question, once there has been time to read its label.
    pub(crate) fn expect_same_touch(&mut self) {
        if let Some(last) = &mut self.last_touch {
            last.was_questioned = true;
        }
    }

    /// Returns whether two touches press one key that people tap quickly on purpose, such as a digit or a tile.
    fn is_counting(&self, first: &Message, second: &Message) -> bool {
        match (first, second) {
            (Message::Typed(_), Message::Typed(_)) | (Message::Shift, Message::Shift) => true,
            (Message::Sell(one), Message::Sell(other)) => one == other,
            (Message::Page(one), Message::Page(other)) => one.is_same_list(other),
            (Message::Pick(one), Message::Pick(other)) => {
                one == other && matches!(self.panels.last(), Some(Panel::Receipt(_)))
            }
            (Message::Sheet(one), Message::Sheet(other)) => one == other && !self.is_final(second),
            (Message::Do(one), Message::Do(other)) => {
                one == other
                    && matches!(
                        one,
                        Action::Erase
                            | Action::Up
                            | Action::Down
                            | Action::PageUp
                            | Action::PageDown
                    )
            }
            _ => false,
        }
    }

    /// Returns whether a touch moves money, or does anything else that one more touch cannot take back.
    fn is_final(&self, message: &Message) -> bool {
        match message {
            Message::Cash(_)
            | Message::Void(_)
            | Message::Dismiss(_)
            | Message::AcceptTakeover
            | Message::ConfirmStartingCash => true,
            Message::Do(Action::Total) => self.typed_amount().is_some(),
            // This drops the item that a prompt is about, or a payment that may have been made.
            Message::Do(Action::Back) => {
                (self.prompt.is_some() || self.standalone_request().is_some())
                    && self.entry.is_empty()
            }
            Message::Do(Action::CancelCard) => self.standalone_request().is_some(),
            Message::Do(action) => matches!(
                action,
                Action::ExactCash | Action::Card | Action::Commit | Action::Yes
            ),
            Message::Pick(_) => self.payment_panel().is_some(),
            Message::Sheet(SheetInput::Touch(id) | SheetInput::Choose { field: id, .. }) => self
                .sheet_page()
                .is_some_and(|page| page.find(id).is_some_and(|control| control.is_final())),
            _ => false,
        }
    }
}

/// Returns whether a key of the keyboard does the same thing again when it is repeated, at no cost.
fn is_repeatable(action: Action) -> bool {
    matches!(
        action,
        Action::Submit
            | Action::Back
            | Action::Erase
            | Action::Clear
            | Action::Up
            | Action::Down
            | Action::Left
            | Action::Right
            | Action::PageUp
            | Action::PageDown
            | Action::NextControl
            | Action::PreviousControl
            | Action::VoidLine
            | Action::Undo
    )
}
