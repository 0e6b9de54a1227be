//! Recognizes the second half of a double tap, by touch or on the keyboard.
//!
//! Within [`DOUBLE_TAP_MS`] of a press, a repeat of the same control is ignored, and so is a touch on whatever has
//! replaced it, if either can move money or void something. Typing ends a double tap, so a scanner is never affected.

use std::mem::{Discriminant, discriminant};

use crate::commands::Action;
use crate::message::Message;
use crate::state::Model;

pub const DOUBLE_TAP_MS: u64 = 500;

/// A press of a key or an on-screen control.
#[derive(Clone, Copy, Debug)]
pub struct Press {
    /// Controls that take each other's place, such as the bills, count as one.
    control: (Discriminant<Message>, Option<Action>),
    at_ms: u64,
    by_touch: bool,
    /// Whether the press can move money or void something.
    is_costly: bool,
}

impl Model {
    /// Returns the press that a message stands for, or `None` if it is typing or not input at all.
    fn press_of(&self, message: &Message) -> Option<Press> {
        let action = match message {
            Message::Typed(_) | Message::Lane(_) | Message::Clock(_) => return None,
            Message::Do(action) | Message::NewestLineAction(action) => Some(*action),
            _ => None,
        };

        let is_confirming = self.payment_panel().is_some() || self.confirm.is_some();
        let is_costly = match (message, action) {
            (Message::Cash(_) | Message::Void(_) | Message::Dismiss(_), _) => true,
            (Message::Pick(_), _) => is_confirming,
            (Message::Sell(_), _) | (_, Some(Action::Quantity)) => self.confirm.is_some(),
            (_, Some(Action::Submit)) => is_confirming && self.entry.is_empty(),
            (_, action) => matches!(
                action,
                Some(
                    Action::Total
                        | Action::Card
                        | Action::OtherTenders
                        | Action::VoidLine
                        | Action::VoidLast
                        | Action::SuspendOrResume
                )
            ),
        };

        Some(Press {
            control: (discriminant(message), action),
            at_ms: self.clock_ms,
            by_touch: self.by_touch,
            is_costly,
        })
    }

    /// Returns whether a message would be ignored as the second half of a double tap.
    pub fn is_double_tap(&self, message: &Message) -> bool {
        let (Some(first), Some(second)) = (self.last_press, self.press_of(message)) else {
            return false;
        };

        let is_repeat = first.control == second.control;
        let is_replaced = first.by_touch && second.by_touch && self.panel_shown_ms >= first.at_ms;
        let is_costly = first.is_costly || second.is_costly;
        // One touch on a tile or a list sells an item, and one on a sheet can void the sale or close the day.
        let commits = matches!(message, Message::Sell(_) | Message::Sheet(_))
            || (matches!(message, Message::Pick(_)) && self.list().is_some());
        (first.at_ms..first.at_ms + DOUBLE_TAP_MS).contains(&second.at_ms)
            && ((is_repeat && is_costly) || (is_replaced && (is_costly || commits)))
    }

    /// Makes a repeat of the last press count as a double tap, because it would now pay or confirm something.
    pub(crate) fn guard_last_press(&mut self) {
        if let Some(press) = &mut self.last_press {
            press.is_costly = true;
        }
    }

    /// Remembers an input, and returns whether it counts.
    pub(crate) fn accept_press(&mut self, message: &Message) -> bool {
        let is_double_tap = self.is_double_tap(message);
        let press = self.press_of(message);
        match &mut self.last_press {
            // A key that keeps bouncing never pays.
            Some(first) if is_double_tap => {
                if press.is_some_and(|press| press.control == first.control) {
                    first.at_ms = self.clock_ms;
                }
            }
            last => *last = press,
        }
        !is_double_tap
    }
}
