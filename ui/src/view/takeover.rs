//! The offer to take over the sale of a register that is down.

use egui::accesskit::Live;
use egui::{Align2, Rect, vec2};
use lucide_icons::Icon;

use super::canvas::{Button, ButtonKind, Canvas};
use super::layout::{split_bottom, split_right, split_top};
use crate::commands::{Action, command_info};
use crate::message::Message;
use crate::registers::TakeoverOffer;
use crate::theme;

const CARD_HEIGHT: f32 = 240.0;
const BUTTON_HEIGHT: f32 = 64.0;
const ACCEPT_WIDTH: f32 = 180.0;
const DISMISS_WIDTH: f32 = 150.0;

/// Draws the offer as a card in the empty cart.
pub fn show_card(c: &mut Canvas<'_>, area: Rect, offer: &TakeoverOffer<'_>) {
    let size = vec2(
        area.width() - 2.0 * theme::SPACE_S,
        CARD_HEIGHT.min(area.height()),
    );
    let card = Rect::from_center_size(area.center(), size);
    c.draw_frame(card, c.palette.accent_bg, c.palette.accent, 2.0);
    let (words, buttons) = split_bottom(card.shrink(theme::SPACE_L), BUTTON_HEIGHT);
    let (down, question) = offer.text(c.model);
    let (title, rest) = split_top(words, 36.0);
    let icon = title.with_max_x(title.left() + 32.0);
    let title = title.with_min_x(title.left() + 42.0);
    c.draw_icon(icon, Icon::MonitorX, 28.0, c.palette.accent_text);
    let font = theme::bold_font(theme::FONT_SIZE_NAME);
    c.draw_decorative_text(
        title,
        Align2::LEFT_CENTER,
        &down,
        &font,
        c.palette.accent_text,
        1,
    );
    let (large, detail) = split_bottom(rest, 26.0);
    let font = theme::bold_font(theme::FONT_SIZE_LARGE);
    c.draw_decorative_text(
        large,
        Align2::LEFT_CENTER,
        &question,
        &font,
        c.palette.text,
        1,
    );
    c.announce(
        "takeover",
        words.with_max_y(large.bottom()),
        &format!("{down} {question}"),
        Live::Polite,
    );
    let paid = offer.sale.paid.map(|paid| {
        c.localize_with_args(
            "takeover-already-paid",
            &[("amount", &c.format_total(paid))],
        )
    });
    if let Some(text) = paid.or_else(|| {
        offer
            .sale
            .first_item
            .as_ref()
            .map(|item| format!("{item} …"))
    }) {
        c.draw_text_left(
            detail,
            &text,
            theme::text(theme::FONT_SIZE_BODY),
            c.palette.text_muted,
        );
    }
    show_buttons(c, buttons, true);
}

/// Draws the offer in the status bar, where it does not cover the change that is due.
pub fn show_strip(c: &mut Canvas<'_>, rect: Rect, offer: &TakeoverOffer<'_>) {
    c.fill_rect(rect, 0.0, c.palette.accent_bg);
    let inner = rect.shrink2(vec2(theme::SPACE_L, 0.0));
    let (words, buttons) = split_right(inner, ACCEPT_WIDTH + DISMISS_WIDTH);
    let (down, question) = offer.text(c.model);
    let text = format!("{down} {question}");
    let font = theme::bold_font(theme::FONT_SIZE_NAME);
    c.draw_decorative_text(
        words,
        Align2::LEFT_CENTER,
        &text,
        &font,
        c.palette.accent_text,
        1,
    );
    c.announce("takeover", words, &text, Live::Polite);
    // On this screen, Esc starts the next sale.
    show_buttons(c, buttons, false);
}

fn show_buttons(c: &mut Canvas<'_>, rect: Rect, escape_dismisses: bool) {
    let (accept, dismiss) = split_right(rect, DISMISS_WIDTH);
    let key = |action| command_info(action).key.map(|key| key.name());
    let mut button = Button::new(c.localize("takeover-accept"))
        .kind(ButtonKind::Card)
        .size(theme::FONT_SIZE_NAME);
    button.key = key(Action::SuspendOrResume);
    if c.button(accept, &button) {
        c.out.push(Message::AcceptTakeover);
    }
    let mut button = Button::new(c.localize("takeover-dismiss"));
    button.key = if escape_dismisses {
        key(Action::Back)
    } else {
        None
    };
    if c.button(dismiss, &button) {
        c.out.push(Message::DismissTakeover);
    }
}
