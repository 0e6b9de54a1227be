//! A scrolling column of blocks. The scroll position depends on the laid-out height, so egui's memory holds
//! it instead of the model.

use egui::epaint::RectShape;
use egui::{Id, Rect, Sense, Shape, Stroke, StrokeKind, vec2};

use super::pen::{Pen, below};
use crate::sheet::PageBlock;
use crate::theme::{CORNER_RADIUS, SPACE_L, SPACE_S};

/// The distance of one keyboard scroll step, in points.
const STEP: f32 = 60.0;
/// The widest that blocks get, so that fields and lines of text stay easy to follow.
const CONTENT_WIDTH_MAX: f32 = 1040.0;

#[derive(Clone, Copy, Default, PartialEq)]
struct Position {
    offset: f32,
    content_height: f32,
    /// The sheet's keyboard scrolling that has been applied.
    steps: Option<i32>,
    /// The focus change and the viewport height for which the focus was last brought into view.
    revealed: (u32, u32),
}

impl Pen<'_, '_> {
    /// Draws the groups of blocks one after the other on a card.
    pub fn show_column(&mut self, rect: Rect, name: &str, groups: &[&[PageBlock]]) {
        let state = &self.open.state;
        let id = Id::unique((name, state.serial, &state.page_key));
        let before: Position = self.c.ui.data(|data| data.get_temp(id)).unwrap_or_default();
        let mut position = before;
        let viewport = rect.shrink(2.0);
        let response = self.c.ui.interact(rect, id, Sense::DRAG);
        position.offset -= response.drag_delta().y;
        if self.c.ui.rect_contains_pointer(rect) {
            position.offset -= self.c.ui.input(|input| input.smooth_scroll_delta().y);
        }
        let steps = state
            .scroll_steps
            .wrapping_sub(position.steps.unwrap_or(state.scroll_steps));
        position.steps = Some(state.scroll_steps);
        let hidden = |position: Position| (position.content_height - viewport.height()).max(0.0);
        position.offset = (position.offset + steps as f32 * STEP).clamp(0.0, hidden(position));
        let drawn_offset = position.offset;

        // The card is painted first, but its height is known only after its blocks.
        let card = self.c.ui.painter().add(Shape::Noop);
        let clip = self.c.ui.clip_rect();
        self.c.ui.set_clip_rect(viewport);
        self.focus_rect = None;
        let margin = ((rect.width() - CONTENT_WIDTH_MAX) / 2.0).max(SPACE_L);
        let area = Rect::from_x_y_ranges(rect.x_range().shrink(margin), viewport.y_range());
        let area = below(area, SPACE_L - drawn_offset.round());
        let all = groups.iter().copied().flatten();
        position.content_height = self.show_blocks(area, all) + 2.0 * SPACE_L;
        self.c.ui.set_clip_rect(clip);

        let filled = rect.with_max_y(rect.bottom().min(rect.top() + position.content_height));
        let palette = &self.c.palette;
        let border = Stroke::new(palette.border_width, palette.divider);
        self.c.ui.painter().set(
            card,
            RectShape::new(
                filled,
                CORNER_RADIUS,
                palette.surface,
                border,
                StrokeKind::Inside,
            ),
        );

        let reveal = (state.focus_moves, viewport.height() as u32);
        if state.focus.is_some()
            && position.revealed != reveal
            && let Some(focus) = self.focus_rect
        {
            let focus = focus.expand(SPACE_L);
            let down = (focus.bottom() - viewport.bottom()).max(0.0);
            position.offset += down.min(focus.top() - viewport.top());
        }
        position.revealed = reveal;
        position.offset = position.offset.clamp(0.0, hidden(position));
        let track = viewport.shrink2(vec2(SPACE_S + 2.0, SPACE_S));
        crate::view::scroll::indicator(
            self.c,
            track,
            position.offset,
            position.content_height - 2.0 * SPACE_S,
        );
        if (position.offset - drawn_offset).abs() > 0.5 {
            self.c.ui.ctx().request_repaint();
        }
        if position != before {
            self.c.ui.data_mut(|data| data.insert_temp(id, position));
        }
    }
}
