//! Who works here: a touch on a name, or a number, and the PIN.

use egui::{Rect, pos2, vec2};

use super::canvas::{Button, ButtonKind, Canvas};
use super::keypad::{self, Pad};
use super::keys;
use super::layout::{grid, split_right, split_top};
use crate::commands::{Action, Situation};
use crate::message::Message;
use crate::theme;

const WIDTH: f32 = 460.0;
const HEIGHT: f32 = 560.0;

pub fn show(c: &mut Canvas<'_>, rect: Rect) {
    let is_locked = c.model.place() == Situation::Locked;
    let people = if is_locked {
        Vec::new()
    } else {
        c.model.people.clone()
    };
    let width = if people.is_empty() {
        WIDTH
    } else {
        WIDTH * 1.7
    };
    let size = vec2(width.min(rect.width()), HEIGHT.min(rect.height()));
    let middle = Rect::from_center_size(rect.center(), size);
    let pad = middle.with_min_x(middle.right() - WIDTH.min(middle.width()));
    let (title, below) = split_top(pad, 84.0);
    heading(c, title, is_locked);
    let (entry, rest) = split_top(below, 58.0);
    field(c, entry);
    keypad::show(c, rest, Pad::Digits);
    let names = Rect::from_min_max(
        middle.min,
        pos2(pad.left() - theme::SPACE_XL, middle.bottom()),
    );
    for (place, (number, name)) in grid(names.with_min_y(below.top()), 1, 6).zip(&people) {
        let kind = match c.model.signing_in.as_ref() == Some(number) {
            true => ButtonKind::Chosen,
            false => ButtonKind::Plain,
        };
        if c.button(place, &Button::new(name).size(theme::SIZE_NAME).kind(kind)) {
            c.out.push(Message::SignInAs(number.clone()));
        }
    }
}

/// What is typed, or what was said. Even the number is hidden: people type their PIN first.
fn field(c: &mut Canvas<'_>, rect: Rect) {
    if c.model.entry.is_empty() {
        return keys::entry(c, rect);
    }
    c.framed(rect, c.look.surface, c.look.choice, theme::FOCUS);
    let dots = "•".repeat(c.model.entry.text().chars().count());
    let inner = rect.shrink2(vec2(theme::SPACE_L, 0.0));
    c.left(inner, &dots, theme::strong(theme::SIZE_LARGE), c.look.ink);
}

/// Who is asked, and for what.
fn heading(c: &mut Canvas<'_>, title: Rect, is_locked: bool) {
    let cashier = c
        .model
        .view
        .as_ref()
        .and_then(|view| view.register.cashier.clone());
    let (head, words) = match (is_locked, &c.model.signing_in) {
        (true, Some(number)) => (
            c.say("supervisor").to_owned(),
            if number.is_empty() {
                "ask-employee"
            } else {
                "ask-pin"
            },
        ),
        (true, None) => (
            cashier.map(|who| who.name).unwrap_or_default(),
            "ask-pin-unlock",
        ),
        (false, Some(number)) => {
            let known = c.model.people.iter().find(|(of, _)| of == number);
            (
                known.map_or_else(|| c.say("sign-in").to_owned(), |(_, name)| name.clone()),
                "ask-pin",
            )
        }
        (false, None) => (c.say("sign-in").to_owned(), "ask-employee"),
    };
    let mut above = title.with_max_y(title.top() + 44.0);
    if is_locked {
        let other;
        (above, other) = split_right(above, 150.0);
        let label = c.say(if c.model.signing_in.is_some() {
            "do-back"
        } else {
            "supervisor"
        });
        if c.button(other, &Button::new(label)) {
            c.out.push(Message::Do(Action::Back));
        }
    }
    c.left(above, &head, theme::strong(34.0), c.look.ink);
    let under = title.with_min_y(above.bottom());
    let words = c.say(words);
    c.left(under, words, theme::text(theme::SIZE_NAME), c.look.ink_soft);
}
