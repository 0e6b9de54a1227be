//! The offer to take over the sale of a register that is down.

use egui::accesskit::Live;
use egui::{Align2, Rect};
use lucide_icons::Icon;

use super::banner::{Banner, BannerKind};
use super::canvas::{Button, ButtonKind, Canvas};
use super::layout::{pad_sides, split_right};
use crate::commands::Action;
use crate::message::Message;
use crate::registers::TakeoverOffer;
use crate::theme;

const ACCEPT_WIDTH: f32 = 180.0;
const DISMISS_WIDTH: f32 = 150.0;

/// Draws the offer as a card in the empty cart.
pub fn show_card(c: &mut Canvas<'_>, area: Rect, offer: &TakeoverOffer<'_>) {
    let detail = match (offer.sale.paid, &offer.sale.first_item) {
        (Some(paid), _) => t!(c, "takeover-already-paid", amount = paid),
        (None, Some(item)) => format!("{item} …"),
        (None, None) => String::new(),
    };

    Banner::new(
        BannerKind::Card,
        Icon::MonitorX,
        &offer.text(c.model),
        &detail,
    )
    .button(accept_button(c), Message::AcceptTakeover)
    .button(
        c.labeled("takeover-dismiss").key_of(Action::Back),
        Message::DismissTakeover,
    )
    .show_in_cart(c, area);
}

/// Draws the offer in the status bar, where it does not cover the change that is due.
pub fn show_strip(c: &mut Canvas<'_>, rect: Rect, offer: &TakeoverOffer<'_>) {
    c.fill_rect(rect, 0.0, c.palette.accent_bg);
    let inner = pad_sides(rect, theme::SPACE_L);
    let (words, buttons) = split_right(inner, ACCEPT_WIDTH + DISMISS_WIDTH);
    let text = offer.text(c.model);
    c.draw_decorative_text(
        words,
        Align2::LEFT_CENTER,
        &text,
        &theme::name_bold(),
        c.palette.accent_text,
        1,
    );
    c.announce("takeover", words, &text, Live::Polite);

    // On this screen, Esc starts the next sale.
    let (accept, dismiss) = split_right(buttons, DISMISS_WIDTH);
    c.button_for(accept, accept_button(c), Message::AcceptTakeover);
    c.button_for(
        dismiss,
        c.labeled("takeover-dismiss"),
        Message::DismissTakeover,
    );
}

fn accept_button(c: &Canvas<'_>) -> Button<'static> {
    let button = c.labeled("takeover-accept").kind(ButtonKind::Card);
    button
        .size(theme::FONT_SIZE_NAME)
        .key_of(Action::SuspendOrResume)
}
