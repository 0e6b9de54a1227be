//! The screen that the demo shows until its store is ready.

use api::DemoStep;
use egui::{Rect, vec2};

use super::canvas::Canvas;
use super::layout::{bottom_strip, left_strip, split_bottom, split_top, top_strip};
use crate::theme;

const CARD_SIZE: egui::Vec2 = vec2(640.0, 240.0);
const PADDING: f32 = 40.0;
const TITLE_HEIGHT: f32 = 42.0;
const ROW_HEIGHT: f32 = 28.0;
const BAR_HEIGHT: f32 = 10.0;

pub fn show(c: &mut Canvas<'_>, rect: Rect, step: DemoStep) {
    let (label_id, fraction) = match step {
        DemoStep::Starting => ("starting", 0.05),
        DemoStep::Importing => ("demo-importing", 0.25),
        DemoStep::AddingHistory => ("demo-adding-history", 0.55),
        DemoStep::Connecting => ("demo-connecting", 0.85),
    };

    let p = c.palette;
    let size = CARD_SIZE.min(rect.shrink(theme::SPACE_L).size());
    let card = Rect::from_center_size(rect.center(), size);
    c.draw_frame(card, p.surface, p.border, p.border_width);

    let (title, rest) = split_top(card.shrink(PADDING), TITLE_HEIGHT);
    c.draw_text_left(
        title,
        c.localize("demo-preparing"),
        theme::large_bold(),
        p.text,
    );

    let hint = top_strip(rest, ROW_HEIGHT);
    c.draw_text_left(
        hint,
        c.localize("demo-preparing-hint"),
        theme::body_text(),
        p.text_muted,
    );

    let (rest, label) = split_bottom(rest, ROW_HEIGHT);
    let track = bottom_strip(rest, BAR_HEIGHT);
    let done = left_strip(track, track.width() * fraction);
    c.fill_rect(track, BAR_HEIGHT / 2.0, p.accent_bg);
    c.fill_rect(done, BAR_HEIGHT / 2.0, p.accent);
    c.draw_text_left(label, c.localize(label_id), theme::body_text(), p.text);
}
