//! The screens that ask for a PIN. The employee touches their name or types their id and then enters a PIN, or
//! scans a badge.

use api::EmployeeSummary;
use egui::{Align2, Rect, vec2};

use super::canvas::{Button, ButtonKind, Canvas};
use super::keypad::{self, KeypadKind};
use super::layout::{grid_cells, split_bottom, split_right, split_top};
use super::{approval, keys};
use crate::commands::{Action, command_info};
use crate::message::Message;
use crate::staff::{PinPrompt, role_label_id};
use crate::theme;
use api::images::initials;

const SIZE_MAX: egui::Vec2 = vec2(1180.0, 600.0);
const PAD_WIDTH: f32 = 440.0;
const KEYPAD_HEIGHT_MAX: f32 = 420.0;
const HEADING_HEIGHT: f32 = 76.0;
const TILE_WIDTH_MIN: f32 = 280.0;
const TILE_HEIGHT: f32 = 72.0;
const BUTTON_HEIGHT: f32 = 68.0;

pub fn show(c: &mut Canvas<'_>, rect: Rect) {
    let (people, pad) = if rect.width() > rect.height() {
        let area = Rect::from_center_size(rect.center(), rect.size().min(SIZE_MAX));
        let (people, pad) = split_right(area, PAD_WIDTH.min(area.width() * 0.42));
        (people.with_max_x(people.right() - theme::SPACE_L), pad)
    } else {
        split_bottom(rect, (rect.height() * 0.46).min(560.0))
    };
    let (people, buttons) = split_bottom(people, BUTTON_HEIGHT);
    let tiles = match c.model.pin_prompt() {
        None => show_sign_in(c, people, buttons),
        Some(PinPrompt::Manager { role, action, .. }) => {
            let hint = c.localize(match role {
                catalog::Role::Manager => "staff-manager-needed",
                _ => "staff-supervisor-needed",
            });
            let back = grid_cells(buttons, 3, 1).next().unwrap_or(buttons);
            show_button(c, back, "action-back", Action::Back);
            show_heading(c, people, c.localize(command_info(*action).label_id), hint)
        }
        Some(_) => approval::show(c, people, buttons, TILE_HEIGHT),
    };
    show_tiles(c, tiles);
    show_pad(c, pad);
}

/// Draws the heading and the buttons of the sign-in or lock screen. Returns the area for the tiles.
fn show_sign_in(c: &mut Canvas<'_>, rect: Rect, buttons: Rect) -> Rect {
    let places: Vec<Rect> = grid_cells(buttons, 2, 1).collect();
    show_button(c, places[0], "staff-forgot-pin", Action::ForgotPin);
    if !c.model.approval_requests().is_empty() {
        let button = Button::new(c.localize("approval-review")).key(
            command_info(Action::Approvals)
                .key
                .map(|key| key.name())
                .unwrap_or_default(),
        );
        if c.button(places[1], &button.kind(ButtonKind::Card)) {
            c.out.push(Message::Do(Action::Approvals));
        }
    }
    let (title, hint) = match (c.model.is_locked(), c.model.cart()) {
        (false, _) => ("sign-in", "staff-sign-in-hint"),
        (true, None) => ("staff-locked", "staff-locked-hint"),
        (true, Some(_)) => ("staff-locked", "staff-locked-sale-hint"),
    };
    show_heading(c, rect, c.localize(title), c.localize(hint))
}

pub fn show_button(c: &mut Canvas<'_>, rect: Rect, label_id: &'static str, action: Action) {
    let mut button = Button::new(c.localize(label_id));
    button.key = command_info(action).key.map(|key| key.name());
    if c.button(rect, &button) {
        c.out.push(Message::Do(action));
    }
}

/// Draws a title and a line below it. Returns the remaining area.
fn show_heading(c: &mut Canvas<'_>, rect: Rect, title: &str, hint: &str) -> Rect {
    let (heading, rest) = split_top(rect, HEADING_HEIGHT);
    let (above, below) = heading.split_top_bottom_at_y(heading.top() + 42.0);
    c.draw_text_left(
        above,
        title,
        theme::bold_font(theme::FONT_SIZE_LARGE),
        c.palette.text,
    );
    let font = theme::text(theme::FONT_SIZE_BODY);
    c.draw_text_left(below, hint, font, c.palette.text_muted);
    rest
}

/// Draws the eligible employees. If they do not all fit, the last tile turns the page.
fn show_tiles(c: &mut Canvas<'_>, rect: Rect) {
    let people = c.model.eligible_employees();
    let pitch = TILE_HEIGHT + theme::SPACE_S;
    let columns = ((rect.width() / TILE_WIDTH_MIN) as usize).max(2);
    let rows = (((rect.height() + theme::SPACE_S) / pitch) as usize).max(1);
    let grid = rect.with_max_y(rect.top() + rows as f32 * pitch - theme::SPACE_S);
    let places: Vec<Rect> = grid_cells(grid, columns, rows).collect();
    let is_paged = people.len() > places.len();
    let per_page = places.len() - usize::from(is_paged);
    let pages = people.len().div_ceil(per_page).max(1);
    // Pages are counted from the one that has the expected employee.
    let expected = c.model.expected_employee();
    let at = people
        .iter()
        .position(|one| Some(one.id.0.as_str()) == expected);
    let page = (at.unwrap_or(0) / per_page + c.model.staff.page) % pages;
    for (place, person) in places
        .iter()
        .zip(people.iter().skip(page * per_page).take(per_page))
    {
        show_tile(c, *place, person, Some(person.id.0.as_str()) == expected);
    }
    if is_paged {
        let page = (page + 1).to_string();
        let pages = pages.to_string();
        let label = c.localize_with_args("staff-more", &[("page", &page), ("pages", &pages)]);
        if c.button(places[per_page], &Button::new(&label)) {
            c.out.push(Message::NextEmployeePage);
        }
    }
}

fn show_tile(c: &mut Canvas<'_>, rect: Rect, person: &EmployeeSummary, is_chosen: bool) {
    let p = c.palette;
    let (clicked, down) = c.add_touch_target(rect, &person.name);
    let (fill, edge, width) = match (is_chosen, down) {
        (true, _) => (p.accent_bg, p.accent, theme::FOCUS_RING_WIDTH),
        (false, true) => (p.pressed, p.border, p.border_width),
        (false, false) => (p.surface, p.border, p.border_width),
    };
    c.draw_frame(rect, fill, edge, width);
    let inner = rect.shrink2(vec2(theme::SPACE_M, theme::SPACE_S));
    let avatar = Align2::LEFT_CENTER.align_size_within_rect(vec2(42.0, 42.0), inner);
    let (disc, letters) = if is_chosen {
        (p.accent, p.on_accent)
    } else {
        (p.accent_bg, p.accent_text)
    };
    c.fill_rect(avatar, avatar.width() / 2.0, disc);
    let font = theme::bold_font(theme::FONT_SIZE_BODY);
    c.draw_decorative_text(
        avatar,
        Align2::CENTER_CENTER,
        &initials(&person.name),
        &font,
        letters,
        1,
    );
    let words = inner.with_min_x(avatar.right() + theme::SPACE_M);
    let (name, detail) = words.split_top_bottom_at_fraction(0.56);
    c.draw_decorative_text(
        name,
        Align2::LEFT_CENTER,
        &person.name,
        &theme::bold_font(19.0),
        p.text,
        1,
    );
    let mut text = format!("{} · {}", c.localize(role_label_id(person.role)), person.id);
    if let Some(demo) = c
        .model
        .demo_employees
        .iter()
        .find(|demo| demo.id == person.id.0)
    {
        text = format!("{text} · {} {}", c.localize("demo-pin"), demo.pin);
    }
    c.draw_text_left(
        detail,
        &text,
        theme::text(theme::FONT_SIZE_SMALL),
        p.text_muted,
    );
    if clicked {
        c.out.push(Message::ChooseEmployee(person.id.0.clone()));
    }
}

/// Draws the name of the expected employee, the input line and the keypad.
fn show_pad(c: &mut Canvas<'_>, rect: Rect) {
    let expected = c.model.expected_employee();
    let person = c
        .model
        .staff
        .employees
        .iter()
        .find(|one| Some(one.id.0.as_str()) == expected);
    // An unknown id is not shown, because it may be a PIN that was typed too early.
    let title = match (person, expected) {
        (Some(person), _) => &person.name,
        (None, Some(_)) => c.localize("prompt-pin"),
        (None, None) => c.localize("staff-choose"),
    };
    let hint = c.localize(match (expected, c.model.shown_request()) {
        (None, _) => "staff-choose-hint",
        (Some(_), None) => "staff-pin-hint",
        (Some(_), Some(_)) if c.model.staff.is_declining => "approval-pin-to-decline",
        (Some(_), Some(_)) => "approval-pin-to-approve",
    });
    let (entry, keys) = split_top(show_heading(c, rect, title, hint), 64.0);
    show_input(c, entry);
    keypad::show(
        c,
        keys.with_max_y(keys.bottom().min(keys.top() + KEYPAD_HEIGHT_MAX)),
        KeypadKind::Digits,
    );
}

/// Draws the input line. Both the PIN and the employee id are masked, because people often type their PIN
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
