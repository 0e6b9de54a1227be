//! The scroll indicator of the cart and of lists.

use egui::Rect;

use super::canvas::Canvas;

const WIDTH: f32 = 5.0;
const THUMB_HEIGHT_MIN: f32 = 24.0;

/// Draws a bar just to the right of `viewport` if the content is taller than it. `offset` is the height of the
/// content that is hidden above.
pub fn indicator(c: &mut Canvas<'_>, viewport: Rect, offset: f32, content_height: f32) {
    let hidden = content_height - viewport.height();
    if hidden <= 0.0 {
        return;
    }
    let left = viewport.right() + 1.0;
    let track = viewport.with_min_x(left).with_max_x(left + WIDTH);
    let height = (track.height() * viewport.height() / content_height).max(THUMB_HEIGHT_MIN);
    let top = track.top() + (track.height() - height) * (offset / hidden).clamp(0.0, 1.0);
    c.fill_rect(track, WIDTH / 2.0, c.palette.divider);
    let thumb = track.with_min_y(top).with_max_y(top + height);
    c.fill_rect(thumb, WIDTH / 2.0, c.palette.text_muted);
    let id = c.ui.scope_id().with(("scroll", viewport.min.x.to_bits()));
    let response = c.ui.interact(track, id, egui::Sense::hover());
    let name = c.localize("scroll-indicator");
    response.widget_info(|| egui::WidgetInfo::labeled(egui::Role::ScrollBar, true, name));
}
