//! The screens that ask for a PIN. The employee touches their name or types their id and then enters a PIN, or
//! scans a badge.

use api::EmployeeSummary;
use api::images::initials;
use catalog::RecordId;
use egui::{Align2, Rect, vec2};

use super::canvas::{Button, ButtonKind, Canvas};
use super::keypad::{self, KeypadKind};
use super::layout::{ScreenLayout, cut_top, grid_cells, left_square, split_bottom, split_top};
use super::{approval, keys, notice};
use crate::commands::{Action, command_info};
use crate::message::Message;
use crate::staff::{PinPrompt, role_label_id};
use crate::theme::{self, SPACE_M, SPACE_S, SPACE_XL};

const HEADING_HEIGHT: f32 = 76.0;
const TILE_WIDTH_MIN: f32 = 280.0;
const TILE_HEIGHT: f32 = 72.0;
const BUTTON_HEIGHT: f32 = 68.0;

pub fn show(c: &mut Canvas<'_>, layout: &ScreenLayout) {
    let people = if layout.is_landscape() {
        layout.body.with_max_x(layout.keypad.left() - SPACE_XL)
    } else {
        layout.cart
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
    show_pad(c, layout);
}

/// Draws the heading and the buttons of the sign-in or lock screen. Returns the area for the tiles.
fn show_sign_in(c: &mut Canvas<'_>, rect: Rect, buttons: Rect) -> Rect {
    let places: Vec<Rect> = grid_cells(buttons, 3, 1).collect();
    show_button(c, places[0], "staff-forgot-pin", Action::ForgotPin);
    show_button(c, places[2], "closed-shut-down", Action::ShutDown);
    if !c.model.approval_requests().is_empty() {
        c.key_button(
            places[1],
            c.labeled("approval-review").kind(ButtonKind::Card),
            Action::Approvals,
        );
    }
    let (title, hint) = match (c.model.is_locked(), c.model.cart()) {
        (false, _) => ("sign-in", "staff-sign-in-hint"),
        (true, None) => ("staff-locked", "staff-locked-hint"),
        (true, Some(_)) => ("staff-locked", "staff-locked-sale-hint"),
    };
    show_heading(c, rect, c.localize(title), c.localize(hint))
}

pub fn show_button(c: &mut Canvas<'_>, rect: Rect, label_id: &'static str, action: Action) {
    c.key_button(rect, c.labeled(label_id), action);
}

/// Draws a title and a line below it. Returns the remaining area.
fn show_heading(c: &mut Canvas<'_>, rect: Rect, title: &str, hint: &str) -> Rect {
    let (heading, rest) = split_top(rect, HEADING_HEIGHT);
    let (above, below) = cut_top(heading, 42.0);
    c.draw_text_left(above, title, theme::large_bold(), c.palette.text);
    c.draw_text_left(below, hint, theme::body_text(), c.palette.text_muted);
    rest
}

/// Draws the eligible employees. If they do not all fit, the last tile turns the page.
fn show_tiles(c: &mut Canvas<'_>, rect: Rect) {
    let people = c.model.eligible_employees();
    let pitch = TILE_HEIGHT + SPACE_S;
    let columns = ((rect.width() / TILE_WIDTH_MIN) as usize).max(2);
    let rows = super::tiles::fitting(rect.height(), TILE_HEIGHT);
    let grid = rect.with_max_y(rect.top() + rows as f32 * pitch - SPACE_S);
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
        let label = t!(c, "staff-more", page = (page + 1), pages = pages);
        c.button_for(
            places[per_page],
            Button::new(&label),
            Message::NextEmployeePage,
        );
    }
}

fn show_tile(c: &mut Canvas<'_>, rect: Rect, person: &EmployeeSummary, is_chosen: bool) {
    let p = c.palette;
    let choose = Message::ChooseEmployee(person.id.0.clone());
    c.card(
        rect,
        &person.name,
        ButtonKind::Chosen.when(is_chosen),
        choose,
    );

    let inner = rect.shrink2(vec2(SPACE_M, SPACE_S));
    let avatar = left_square(inner, 42.0);
    let (disc, letters) = if is_chosen {
        (p.accent, p.on_accent)
    } else {
        (p.accent_bg, p.accent_text)
    };
    c.fill_rect(avatar, avatar.width() / 2.0, disc);
    c.draw_decorative_text(
        avatar,
        Align2::CENTER_CENTER,
        &initials(&person.name),
        &theme::body_bold(),
        letters,
        1,
    );

    let words = inner.with_min_x(avatar.right() + SPACE_M);
    let (name, detail) = words.split_top_bottom_at_fraction(0.56);
    c.draw_decorative_text(
        name,
        Align2::LEFT_CENTER,
        &person.name,
        &theme::bold_font(19.0),
        p.text,
        1,
    );

    let mut text = format!(
        "{} · {}",
        c.localize(role_label_id(person.role)),
        person.id.number()
    );
    if let Some(demo) = c
        .model
        .demo_employees
        .iter()
        .find(|demo| demo.id == person.id.number())
    {
        text = format!("{text} · {} {}", c.localize("demo-pin"), demo.pin);
    }
    c.draw_text_left(detail, &text, theme::small_text(), p.text_muted);
}

/// Draws the name of the expected employee, the input line, the keypad, and the notice and a hint.
fn show_pad(c: &mut Canvas<'_>, layout: &ScreenLayout) {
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

    let column = layout.side.with_min_x(layout.keypad.left());
    let (heading, entry) = split_bottom(
        column.with_max_y(layout.tabs.bottom()),
        layout.entry.height(),
    );
    c.draw_text_left(heading, title, theme::bold_font(24.0), c.palette.text);
    keys::show_input_line(c, entry);
    keypad::show(c, KeypadKind::Digits);

    let below = notice::show(c, column.with_min_y(layout.keypad.bottom() + SPACE_M));
    c.draw_label(
        below,
        Align2::LEFT_TOP,
        hint,
        theme::body_text(),
        c.palette.text_muted,
    );
}
