//! A colored panel that states an outcome or asks a question during payment.

use egui::accesskit::Live;
use egui::{Align2, Rect, vec2};
use lucide_icons::Icon;

use super::canvas::{Button, Canvas};
use super::layout::{grid_cells, left_strip, split_bottom, split_top};
use crate::commands::Action;
use crate::message::Message;
use crate::theme::{self, SPACE_L, SPACE_S};

const BUTTON_HEIGHT: f32 = 74.0;
const TITLE_HEIGHT: f32 = 68.0;
const CARD_HEIGHT: f32 = 260.0;
const ICON_SIZE: f32 = 52.0;

pub enum BannerKind {
    Card,
    Refund,
    Warning,
    Stop,
}

pub struct Banner<'a> {
    kind: BannerKind,
    icon: Icon,
    title: &'a str,
    /// The explanation and the next step.
    text: &'a str,
    buttons: Vec<(Button<'a>, Message)>,
}

impl<'a> Banner<'a> {
    pub fn new(kind: BannerKind, icon: Icon, title: &'a str, text: &'a str) -> Self {
        Banner {
            kind,
            icon,
            title,
            text,
            buttons: Vec::new(),
        }
    }

    pub fn button(mut self, button: Button<'a>, message: Message) -> Self {
        self.buttons
            .push((button.size(theme::FONT_SIZE_NAME), message));
        self
    }

    /// Appends a button that does what Esc does.
    pub fn back(self, button: Button<'a>) -> Self {
        self.button(button.key_of(Action::Back), Message::Do(Action::Back))
    }

    /// Draws the banner as a card in the middle of the empty cart.
    pub fn show_in_cart(self, c: &mut Canvas<'_>, area: Rect) {
        let size = vec2(area.width() - 2.0 * SPACE_S, CARD_HEIGHT.min(area.height()));
        self.show(c, Rect::from_center_size(area.center(), size));
    }

    /// Draws the banner so that it fills `rect`, and returns the free area below its text.
    pub fn show(self, c: &mut Canvas<'_>, rect: Rect) -> Rect {
        let palette = c.palette;
        let (fill, edge, ink) = match self.kind {
            BannerKind::Card => (palette.accent_bg, palette.accent, palette.accent_text),
            BannerKind::Refund => (palette.refund_bg, palette.refund_text, palette.refund_text),
            BannerKind::Warning => (palette.warn_bg, palette.warn, palette.warn),
            BannerKind::Stop => (palette.stop, palette.stop, palette.on_stop),
        };

        let mut body = rect;
        if !self.buttons.is_empty() {
            let keys;
            (body, keys) = split_bottom(rect, BUTTON_HEIGHT);
            for (place, (button, message)) in
                grid_cells(keys, self.buttons.len(), 1).zip(self.buttons)
            {
                c.button_for(place, button, message);
            }
        }

        c.draw_frame(body, fill, edge, theme::FOCUS_RING_WIDTH);
        let (head, rest) = split_top(body.shrink(SPACE_L), TITLE_HEIGHT);
        let icon = left_strip(head, ICON_SIZE);
        c.draw_icon(icon, self.icon, ICON_SIZE, ink);
        let title = head.with_min_x(icon.right() + SPACE_L);
        c.announce("banner", icon, self.title, Live::Assertive);
        c.draw_decorative_text(
            title,
            Align2::LEFT_CENTER,
            self.title,
            &theme::bold_font(28.0),
            ink,
            2,
        );

        if self.text.is_empty() {
            return rest;
        }
        let font = theme::text(theme::FONT_SIZE_NAME);
        let rows = (rest.height() / (theme::FONT_SIZE_NAME * 1.2)).max(1.0) as usize;
        let used = c.draw_paragraph(rest, Align2::LEFT_TOP, self.text, font, ink, rows);
        rest.with_min_y(used.bottom() + SPACE_S)
    }
}
