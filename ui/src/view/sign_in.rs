//! The sign-in screen: the employee touches their name or types their number, and then enters a PIN.

use catalog::Role;
use egui::{Rect, pos2, vec2};

use super::canvas::{Button, ButtonKind, Canvas};
use super::keypad::{self, KeypadKind};
use super::keys;
use super::layout::{grid_cells, split_right, split_top};
use crate::commands::{Action, ScreenState};
use crate::message::Message;
use crate::theme;

const WIDTH: f32 = 460.0;
const HEIGHT: f32 = 560.0;

pub fn show(c: &mut Canvas<'_>, rect: Rect) {
    let is_locked = c.model.screen_state() == ScreenState::Locked;
    let people = if is_locked {
        Vec::new()
    } else {
        c.model.recent_employees.clone()
    };
    let is_demo = !c.model.demo_employees.is_empty();
    let width = if is_demo {
        WIDTH * 1.9
    } else if people.is_empty() {
        WIDTH
    } else {
        WIDTH * 1.7
    };
    let size = vec2(width.min(rect.width()), HEIGHT.min(rect.height()));
    let middle = Rect::from_center_size(rect.center(), size);
    let pad = middle.with_min_x(middle.right() - WIDTH.min(middle.width()));
    let (title, below) = split_top(pad, 84.0);
    show_heading(c, title, is_locked);
    let (entry, rest) = split_top(below, 58.0);
    show_input(c, entry);
    keypad::show(c, rest, KeypadKind::Digits);
    let names = Rect::from_min_max(
        middle.min,
        pos2(pad.left() - theme::SPACE_XL, middle.bottom()),
    );
    if is_demo {
        return show_demo_employees(c, names);
    }
    for (place, (number, name)) in grid_cells(names.with_min_y(below.top()), 1, 6).zip(&people) {
        let kind = if c.model.signing_in.as_ref() == Some(number) {
            ButtonKind::Selected
        } else {
            ButtonKind::Plain
        };
        if c.button(
            place,
            &Button::new(name).size(theme::FONT_SIZE_NAME).kind(kind),
        ) {
            c.out.push(Message::SignInAs(number.clone()));
        }
    }
}

/// Draws a table of the demo store's employees with their IDs and PINs.
fn show_demo_employees(c: &mut Canvas<'_>, rect: Rect) {
    const COLUMN_WIDTH: f32 = 56.0;
    let columns = |row: Rect| {
        let (rest, pin) = split_right(row, COLUMN_WIDTH);
        let (name, id) = split_right(rest, COLUMN_WIDTH);
        (name, id, pin)
    };
    let (text, muted) = (c.palette.text, c.palette.text_muted);
    let (small, strong) = (
        theme::text(theme::FONT_SIZE_SMALL),
        theme::bold_font(theme::FONT_SIZE_NAME),
    );
    c.draw_surface(rect);
    let (head, rows) = split_top(rect.shrink(theme::SPACE_L), 36.0);
    let (title, id, pin) = columns(head);
    c.draw_text_left(title, c.localize("demo-employees"), strong.clone(), text);
    c.draw_text_right(id, c.localize("demo-id"), small.clone(), muted);
    c.draw_text_right(pin, c.localize("demo-pin"), small.clone(), muted);
    let employees = &c.model.demo_employees;
    for (row, employee) in grid_cells(rows, 1, employees.len()).zip(employees) {
        let (who, id, pin) = columns(row);
        let role = c.localize(match employee.role {
            Role::Cashier => "demo-cashier",
            Role::Supervisor => "supervisor",
            Role::Manager => "demo-manager",
        });
        let (upper, lower) = who.split_top_bottom_at_fraction(0.5);
        c.draw_text_left(
            upper,
            &employee.name,
            theme::text(theme::FONT_SIZE_BODY),
            text,
        );
        c.draw_text_left(lower, role, small.clone(), muted);
        c.draw_text_right(id, &employee.id, strong.clone(), text);
        c.draw_text_right(pin, &employee.pin, strong.clone(), text);
    }
}

/// Draws the input line. Both the PIN and the employee number are masked, because people often type their PIN
/// first by mistake.
fn show_input(c: &mut Canvas<'_>, rect: Rect) {
    if c.model.entry.is_empty() {
        return keys::show_input_line(c, rect);
    }
    c.draw_frame(
        rect,
        c.palette.surface,
        c.palette.accent,
        theme::FOCUS_RING_WIDTH,
    );
    let dots = "•".repeat(c.model.entry.text().chars().count());
    let inner = rect.shrink2(vec2(theme::SPACE_L, 0.0));
    c.draw_text_left(
        inner,
        &dots,
        theme::bold_font(theme::FONT_SIZE_LARGE),
        c.palette.text,
    );
}

/// Draws the heading, which names the employee and the expected input.
fn show_heading(c: &mut Canvas<'_>, title: Rect, is_locked: bool) {
    let cashier = c
        .model
        .view
        .as_ref()
        .and_then(|view| view.register.cashier.clone());
    let (head, prompt) = match (is_locked, &c.model.signing_in) {
        (true, Some(number)) => (
            c.localize("supervisor").to_owned(),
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
            let known = c.model.recent_employees.iter().find(|(of, _)| of == number);
            (
                known.map_or_else(
                    || c.localize("sign-in").to_owned(),
                    |(_, name)| name.clone(),
                ),
                "ask-pin",
            )
        }
        (false, None) => (c.localize("sign-in").to_owned(), "ask-employee"),
    };
    let mut above = title.with_max_y(title.top() + 44.0);
    if is_locked {
        let other;
        (above, other) = split_right(above, 150.0);
        let label = c.localize(if c.model.signing_in.is_some() {
            "do-back"
        } else {
            "supervisor"
        });
        if c.button(other, &Button::new(label)) {
            c.out.push(Message::Do(Action::Back));
        }
    }
    c.draw_text_left(above, &head, theme::bold_font(34.0), c.palette.text);
    let under = title.with_min_y(above.bottom());
    let prompt = c.localize(prompt);
    c.draw_text_left(
        under,
        prompt,
        theme::text(theme::FONT_SIZE_NAME),
        c.palette.text_muted,
    );
}
