//! The on-screen keypad and keyboard. No caller can place the keypad, so it is in the same place on every screen.

use catalog::Language;
use egui::{Id, Rect};
use lucide_icons::Icon;

use super::canvas::{Button, ButtonKind, Canvas};
use super::layout::{ScreenLayout, grid_cells};
use crate::commands::Action;
use crate::message::Message;
use crate::state::KeyboardLayer;
use crate::target::InputTarget;
use crate::theme;

/// The label of the key that switches to the keyboard.
const LETTERS: &str = "ABC";
/// The number of keys in a keyboard row.
const COLUMNS: usize = 10;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum KeypadKind {
    /// For item codes and quantities. Includes a `×` key.
    Sale,
    /// Amounts and weights.
    Amount,
    /// Employee numbers, counts and PINs.
    Digits,
    /// Gift card numbers and other codes. Includes a key that switches to the keyboard.
    Code,
}

/// Draws the keypad, and returns the part of the item tiles' area that is left beside it.
pub fn show(c: &mut Canvas<'_>, pad: KeypadKind) -> Rect {
    let layout = ScreenLayout::new(c.ui.max_rect());
    let letters = Id::unique((
        LETTERS,
        c.model.prompt.as_ref().map(|prompt| prompt.input_seq),
    ));
    if pad == KeypadKind::Code && c.ui.data(|data| data.get_temp(letters)) == Some(true) {
        show_keyboard(c, layout.tiles);
        return Rect::NOTHING;
    }

    let separator = c.locale().decimal_separator().to_string();
    let [left, right] = match pad {
        KeypadKind::Sale => ["×", &separator],
        KeypadKind::Amount => ["00", &separator],
        KeypadKind::Digits => ["", ""],
        KeypadKind::Code => [LETTERS, ""],
    };
    let keys = [
        ["7", "8", "9"],
        ["4", "5", "6"],
        ["1", "2", "3"],
        [left, "0", right],
    ];

    let places: Vec<Rect> = grid_cells(layout.keypad, 4, 4).collect();
    let digits = places.chunks(4).flat_map(|row| &row[..3]);
    for (place, key) in digits.zip(keys.into_iter().flatten()) {
        if !key.is_empty() {
            let typed = Message::Typed(key.replace('×', "*"));
            c.button_for(*place, Button::new(key).size(28.0), typed);
        }
    }

    // The key for the letters types nothing, and only switches the keys that are shown.
    if c.out
        .pop_if(|last| matches!(last, Message::Typed(key) if key == LETTERS))
        .is_some()
    {
        c.ui.data_mut(|data| data.insert_temp(letters, true));
        c.ui.ctx().request_repaint();
    }

    show_erase_and_enter(c, places[3], places[7].union(places[15]));
    layout
        .tiles
        .with_max_x(layout.keypad.left() - theme::SPACE_S)
}

fn show_erase_and_enter(c: &mut Canvas<'_>, erase: Rect, enter: Rect) {
    c.action_icon(erase, Action::Erase);
    // Enter must not look like the key that commits a value.
    let has_commit = matches!(c.model.input_target(), InputTarget::Value(_))
        || c.model
            .sheet_page()
            .is_some_and(|page| page.commit_button().is_some());
    let button = c
        .labeled("action-submit")
        .kind(ButtonKind::Card.when(!has_commit));
    c.button_for(enter, button, Message::Do(Action::Submit));
}

/// Draws a keyboard with letters, digits and the special characters of the store's language.
pub fn show_keyboard(c: &mut Canvas<'_>, rect: Rect) {
    let shifted = c.model.keyboard == KeyboardLayer::Capitals;
    let more = match c.model.language() {
        Language::French if shifted => "êâôî",
        Language::French => "éèàç",
        Language::Spanish if shifted => "Ñíúü",
        Language::German if shifted => "ÄÖÜé",
        Language::Spanish => "ñáéó",
        Language::German => "äöüß",
        Language::English if shifted => "!?$=",
        Language::English => "'&/+",
    };
    let [top, middle, bottom] = match c.model.language() {
        Language::German => ["qwertzuiop", "asdfghjkl-", "yxcvbnm.@"],
        Language::French => ["azertyuiop", "qsdfghjklm", "wxcvbn-.@"],
        _ => ["qwertyuiop", "asdfghjkl-", "zxcvbnm.@"],
    };

    let digits = if shifted { "_*:,+/'&%#" } else { "1234567890" };
    let rows = if c.model.keyboard == KeyboardLayer::Symbols {
        ["!\"#$%&'()*", "+,-./:;<=>", "?@[\\]^_`{|", "}~", ""]
    } else {
        [digits, top, middle, bottom, more]
    };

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
            c.button_for(
                places[row * COLUMNS + column],
                button,
                Message::Typed(label.clone()),
            );
        }
    }

    c.icon_button(places[44], "shift", Icon::ArrowBigUp, Message::Shift);
    let space = Message::Typed(" ".to_owned());
    c.icon_button(places[45].union(places[46]), "space", Icon::Space, space);
    show_erase_and_enter(c, places[39], places[47].union(places[49]));
}
