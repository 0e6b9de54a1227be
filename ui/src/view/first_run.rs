//! The first-time setup screen.

use egui::{Align2, Rect, vec2};

use super::canvas::{ButtonKind, Canvas};
use super::layout::split_top;
use super::{keys, panel};
use crate::commands::Action;
use crate::panel::Panel;
use crate::theme;

const WIDTH: f32 = 720.0;
const HEIGHT: f32 = 620.0;
const ENTRY_HEIGHT: f32 = 58.0;

pub fn show(c: &mut Canvas<'_>, rect: Rect) {
    let size = vec2(WIDTH.min(rect.width()), HEIGHT.min(rect.height()));
    let middle = Rect::from_center_size(rect.center(), size);
    if c.model.panels.is_empty() {
        let text = c.localize("first-wait");
        let font = theme::text(theme::FONT_SIZE_LARGE);
        c.draw_label(
            middle,
            Align2::CENTER_CENTER,
            text,
            font,
            c.palette.text_muted,
        );
        return;
    }
    let (entry, body) = split_top(middle, ENTRY_HEIGHT);
    keys::show_input_line(c, entry);
    panel::show(c, body);
    if matches!(c.model.panels.last(), Some(Panel::Form(_))) {
        let corner = Align2::RIGHT_BOTTOM.align_size_within_rect(vec2(168.0, 48.0), rect);
        c.action_button(corner, Action::Calibrate, ButtonKind::Plain);
    }
}
