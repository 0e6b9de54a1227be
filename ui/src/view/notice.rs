//! Draws a notice in the input line. A notice is never truncated, because its advice comes last: a long one
//! extends the line downward.

use std::sync::Arc;

use egui::text::{LayoutJob, TextFormat};
use egui::{Align2, Color32, Galley, Id, LayerId, Order, Rect, StrokeKind, vec2};

use super::canvas::Canvas;
use crate::state::Notice;
use crate::theme::{self, SPACE_L, SPACE_S};

const HINT_SIZE: f32 = 14.0;

/// The colors of the input line.
#[derive(Clone, Copy)]
pub struct NoticeColors {
    pub fill: Color32,
    pub edge: Color32,
    pub text: Color32,
}

pub fn show(c: &mut Canvas<'_>, rect: Rect, notice: &Notice, colors: NoticeColors) {
    let width = rect.width() - 2.0 * SPACE_L;
    let lay = |(size, separator)| layout(c, notice, width, size, separator);
    let stacked = (theme::FONT_SIZE_BODY, "\n");
    let styles = [
        stacked,
        (theme::FONT_SIZE_SMALL, "\n"),
        (theme::FONT_SIZE_SMALL, " "),
    ];
    let fitting = styles
        .into_iter()
        .map(lay)
        .find(|g| g.size().y <= rect.height() - 2.0);
    let galley = fitting.unwrap_or_else(|| lay(stacked));
    let mut frame = rect;
    let mut painter = c.ui.painter().clone();
    if galley.size().y > rect.height() - 2.0 {
        frame.max.y = rect.top() + galley.size().y + 2.0 * SPACE_S;
        painter = painter.with_layer_id(LayerId::new(Order::Foreground, Id::unique("notice")));
        let stroke = (theme::FOCUS_RING_WIDTH, colors.edge);
        painter.rect(
            frame,
            theme::CORNER_RADIUS,
            colors.fill,
            stroke,
            StrokeKind::Inside,
        );
    }
    let place = Align2::LEFT_CENTER
        .align_size_within_rect(galley.size(), frame.shrink2(vec2(SPACE_L, 0.0)));
    let (message, hint) = place.split_top_bottom_at_fraction(0.5);
    c.expose_label(message, &notice.message);
    if !notice.hint.is_empty() {
        c.expose_label(hint, &notice.hint);
    }
    painter.galley(place.min, galley, colors.text);
}

fn layout(c: &Canvas<'_>, notice: &Notice, width: f32, size: f32, separator: &str) -> Arc<Galley> {
    let format = |font| TextFormat::simple(font, Color32::PLACEHOLDER);
    let bold = theme::bold_font(size * c.text_scale);
    let plain = theme::text(HINT_SIZE * c.text_scale);
    let mut job = LayoutJob::default();
    job.wrap.max_width = width;
    job.append(&notice.message, 0.0, format(bold.clone()));
    if !notice.hint.is_empty() {
        if !notice.message.ends_with(['.', '!', '?', '…', ':']) {
            job.append(".", 0.0, format(bold));
        }
        job.append(&format!("{separator}{}", notice.hint), 0.0, format(plain));
    }
    c.ui.painter().layout_job(job)
}
