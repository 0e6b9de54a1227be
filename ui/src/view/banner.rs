//! A colored panel that states an outcome or asks a question during payment.

use egui::accesskit::Live;
use egui::{Align2, Color32, Rect};
use lucide_icons::Icon;

use super::canvas::{Button, ButtonKind, Canvas};
use super::layout::{grid_cells, split_bottom, split_top};
use crate::message::Message;
use crate::theme;

const BUTTON_HEIGHT: f32 = 74.0;
const TITLE_HEIGHT: f32 = 68.0;
const ICON_SIZE: f32 = 52.0;

#[derive(Clone, Copy)]
pub enum BannerKind {
    Card,
    Refund,
    Warning,
    Stop,
}

pub struct Banner<'a> {
    pub kind: BannerKind,
    pub icon: Icon,
    pub title: &'a str,
    /// The explanation and the next step.
    pub text: &'a str,
    pub buttons: Vec<(Button<'a>, Message)>,
}

/// Returns a button for a banner.
pub fn banner_button<'a>(label: &'a str, key: &'a str, kind: ButtonKind) -> Button<'a> {
    let button = Button::new(label).kind(kind).size(theme::FONT_SIZE_NAME);
    if key.is_empty() {
        button
    } else {
        button.key(key)
    }
}

/// Draws a banner that fills `rect`, and returns the free area below its text.
pub fn show(c: &mut Canvas<'_>, rect: Rect, banner: Banner<'_>) -> Rect {
    let palette = c.palette;
    let (fill, edge, ink): (Color32, _, _) = match banner.kind {
        BannerKind::Card => (palette.accent_bg, palette.accent, palette.accent_text),
        BannerKind::Refund => (palette.refund_bg, palette.refund_text, palette.refund_text),
        BannerKind::Warning => (palette.warn_bg, palette.warn, palette.warn),
        BannerKind::Stop => (palette.stop, palette.stop, palette.on_stop),
    };
    let mut body = rect;
    if !banner.buttons.is_empty() {
        let keys;
        (body, keys) = split_bottom(rect, BUTTON_HEIGHT);
        for (place, (button, message)) in
            grid_cells(keys, banner.buttons.len(), 1).zip(banner.buttons)
        {
            if c.button(place, &button) {
                c.out.push(message);
            }
        }
    }
    c.draw_frame(body, fill, edge, theme::FOCUS_RING_WIDTH);
    let (head, rest) = split_top(body.shrink(theme::SPACE_L), TITLE_HEIGHT);
    let icon = head.with_max_x(head.left() + ICON_SIZE);
    c.draw_icon(icon, banner.icon, ICON_SIZE, ink);
    let title = head.with_min_x(icon.right() + theme::SPACE_L);
    c.announce("banner", icon, banner.title, Live::Assertive);
    c.draw_decorative_text(
        title,
        Align2::LEFT_CENTER,
        banner.title,
        &theme::bold_font(28.0),
        ink,
        2,
    );
    if banner.text.is_empty() {
        return rest;
    }
    let font = theme::text(theme::FONT_SIZE_NAME);
    let rows = (rest.height() / (theme::FONT_SIZE_NAME * 1.2)).max(1.0) as usize;
    let used = c.draw_paragraph(rest, Align2::LEFT_TOP, banner.text, font, ink, rows);
    rest.with_min_y(used.bottom() + theme::SPACE_S)
}
