//! The on-screen keypad and keyboard.

use egui::Rect;
use lucide_icons::Icon;

use super::canvas::{Button, ButtonKind, Canvas};
use super::layout::{grid_cells, split_right};
use crate::commands::Action;
use crate::message::Message;
use crate::theme;

/// The number of keys in a keyboard row.
const COLUMNS: usize = 10;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum KeypadKind {
    /// For item codes and quantities. Includes a `×` key.
    Sale,
    /// Amounts and weights.
    Amount,
    /// Amounts and percentages.
    AmountOrPercent,
    /// Employee numbers, counts and PINs.
    Digits,
}

/// Draws a numeric keypad with a large Enter key.
pub fn show(c: &mut Canvas<'_>, rect: Rect, pad: KeypadKind) {
    let (digits, side) = split_right(rect, rect.width() * 0.26);
    let separator = c.model.locale().decimal_separator().to_string();
    let last = match pad {
        KeypadKind::Sale => ["×", "0", separator.as_str()],
        KeypadKind::Amount => ["00", "0", separator.as_str()],
        KeypadKind::AmountOrPercent => ["%", "0", separator.as_str()],
        KeypadKind::Digits => ["", "0", ""],
    };
    let keys = ["7", "8", "9", "4", "5", "6", "1", "2", "3"]
        .into_iter()
        .chain(last);
    for (place, key) in grid_cells(digits, 3, 4).zip(keys) {
        if !key.is_empty() && c.button(place, &Button::new(key).size(28.0)) {
            let typed = if key == "×" { "*" } else { key };
            c.out.push(Message::Typed(typed.to_owned()));
        }
    }
    let places: Vec<Rect> = grid_cells(side, 1, 4).collect();
    let erase = c.localize("action-erase");
    if c.icon_button(places[0], erase, Icon::Delete) {
        c.out.push(Message::Do(Action::Erase));
    }
    let enter = c.localize("action-submit");
    let button = Button::new(enter)
        .kind(ButtonKind::Card)
        .size(theme::FONT_SIZE_NAME);
    if c.button(places[1].union(places[3]), &button) {
        c.out.push(Message::Do(Action::Submit));
    }
}

/// Draws a keyboard with letters, digits and the special characters of the store's language.
pub fn show_keyboard(c: &mut Canvas<'_>, rect: Rect) {
    let shifted = c.model.shifted;
    let more = match c.model.language() {
        catalog::Language::French if shifted => "êâôî",
        catalog::Language::French => "éèàç",
        catalog::Language::Spanish if shifted => "Ñíúü",
        catalog::Language::German if shifted => "ÄÖÜé",
        catalog::Language::Spanish => "ñáéó",
        catalog::Language::German => "äöüß",
        catalog::Language::English if shifted => "!?$=",
        catalog::Language::English => "'&/+",
    };
    let [top, middle, bottom] = match c.model.language() {
        catalog::Language::German => ["qwertzuiop", "asdfghjkl-", "yxcvbnm.@"],
        catalog::Language::French => ["azertyuiop", "qsdfghjklm", "wxcvbn-.@"],
        _ => ["qwertyuiop", "asdfghjkl-", "zxcvbnm.@"],
    };
    let digits = if shifted { "_*:,+/'&%#" } else { "1234567890" };
    let rows = [digits, top, middle, bottom, more];
    let places: Vec<Rect> = grid_cells(rect, COLUMNS, rows.len()).collect();
    for (row, keys) in rows.iter().enumerate() {
        for (column, key) in keys.chars().enumerate() {
            let label = if shifted {
                key.to_ascii_uppercase()
            } else {
                key
            }
            .to_string();
            let button = Button::new(&label).size(theme::FONT_SIZE_NAME);
            if c.button(places[row * COLUMNS + column], &button) {
                c.out.push(Message::Typed(label.clone()));
            }
        }
    }
    let erase = c.localize("action-erase");
    if c.icon_button(places[39], erase, Icon::Delete) {
        c.out.push(Message::Do(Action::Erase));
    }
    let shift = c.localize("shift");
    if c.icon_button(places[44], shift, Icon::ArrowBigUp) {
        c.out.push(Message::Shift);
    }
    let space = c.localize("space");
    if c.icon_button(places[45].union(places[46]), space, Icon::Space) {
        c.out.push(Message::Typed(" ".to_owned()));
    }
    let enter = c.localize("action-submit");
    let button = Button::new(enter)
        .kind(ButtonKind::Card)
        .size(theme::FONT_SIZE_NAME);
    if c.button(places[47].union(places[49]), &button) {
        c.out.push(Message::Do(Action::Submit));
    }
}
