//! The drawing primitives of sheets. Unlike the sale screen, a sheet wraps text instead of shrinking it, so
//! most functions take the area's top and width and return the height that they used.

use std::sync::Arc;

use egui::text::LayoutJob;
use egui::{
    Align, Align2, Color32, FontId, Galley, Id, Rect, Response, Role, Sense, Stroke, StrokeKind,
    WidgetInfo, pos2, vec2,
};

use crate::message::Message;
use crate::sheet::{ButtonEmphasis, OpenSheet, SheetButton, SheetInput, Tone};
use crate::theme::{self, SPACE_L, SPACE_M, SPACE_S};
use crate::view::canvas::{ButtonKind, Canvas, breaks_word};
use crate::view::layout::{left_square, pad_sides};

/// The height of a field or a button.
pub const CONTROL_HEIGHT: f32 = 52.0;
pub const ICON_SIZE: f32 = 22.0;
const BUTTON_FONT_SIZE: f32 = 18.0;

pub struct Pen<'a, 'c> {
    pub c: &'a mut Canvas<'c>,
    pub open: &'a OpenSheet,
    pub focus: Option<&'a str>,
    /// Where the focused control was drawn.
    pub focus_rect: Option<Rect>,
}

impl Pen<'_, '_> {
    /// Returns whether a control has the focus, and if so, records where it is.
    pub fn track_focus(&mut self, id: &str, rect: Rect) -> bool {
        let is_focused = self.focus == Some(id);
        if is_focused {
            self.focus_rect = Some(rect);
        }
        is_focused
    }

    /// Outlines a focused control, unless the user is working by touch.
    pub fn ring(&mut self, id: &str, rect: Rect) {
        if self.track_focus(id, rect) && !self.c.model.by_touch {
            let stroke = Stroke::new(theme::FOCUS_RING_WIDTH, self.c.palette.accent);
            let rect = rect.expand(2.0);
            let radius = theme::CORNER_RADIUS + 2.0;
            self.c
                .ui
                .painter()
                .rect_stroke(rect, radius, stroke, StrokeKind::Outside);
        }
    }

    /// Registers a touch target. Its identity does not depend on its position, so it survives scrolling.
    pub fn target(&mut self, rect: Rect, id: (&str, &str), info: &WidgetInfo) -> Response {
        let id = Id::unique((self.open.state.serial, id));
        let response = self.c.ui.interact(rect, id, Sense::CLICK);
        response.widget_info(|| info.clone());
        response
    }

    /// Registers a target that reports a touch of the control `id` while it is enabled. Returns whether it is held down.
    pub fn touch_target(&mut self, rect: Rect, id: &str, info: &WidgetInfo) -> bool {
        let response = self.target(rect, (id, ""), info);
        if response.clicked() && info.enabled {
            self.emit(SheetInput::Touch(id.to_owned()));
        }
        response.is_pointer_button_down_on()
    }

    pub fn emit(&mut self, input: SheetInput) {
        self.c.out.push(Message::Sheet(input));
    }

    /// Wraps text to a width. The font shrinks only to keep a long word in one piece.
    pub fn layout(&self, text: &str, font: &FontId, width: f32, align: Align) -> Arc<Galley> {
        let lay = |scale: f32| {
            let size = (font.size * self.c.text_scale * scale).max(theme::FONT_SIZE_SMALL);
            let font = FontId::new(size, font.family.clone());
            let mut job = LayoutJob::simple(text.to_owned(), font, Color32::PLACEHOLDER, width);
            job.halign = align;
            self.c.ui.painter().layout_job(job)
        };
        let whole = [1.0, 0.9, 0.8]
            .into_iter()
            .map(lay)
            .find(|g| !breaks_word(g));
        whole.unwrap_or_else(|| {
            self.c.truncated.borrow_mut().push(text.to_owned());
            lay(1.0)
        })
    }

    pub fn text_width(&self, text: &str, font: &FontId) -> f32 {
        self.layout(text, font, f32::INFINITY, Align::Min).size().x
    }

    /// Paints laid-out text at the top of `area`, exposes it to screen readers and returns its height.
    pub fn paint(&mut self, area: Rect, galley: Arc<Galley>, color: Color32) -> f32 {
        if galley.text().is_empty() {
            return 0.0;
        }
        let align = Align2([galley.job.halign, Align::Min]);
        let place = align.align_size_within_rect(galley.size(), area);
        self.c.expose_label(place, galley.text());
        self.c.paint_galley(place, galley, color);
        place.height()
    }

    /// Draws wrapped, left-aligned text at the top of `area` and returns its height.
    pub fn write(&mut self, area: Rect, text: &str, font: &FontId, tone: Tone) -> f32 {
        let galley = self.layout(text, font, area.width(), Align::Min);
        self.paint(area, galley, self.ink(tone))
    }

    /// Returns the color of a tone's text on a plain surface.
    pub fn ink(&self, tone: Tone) -> Color32 {
        let p = self.c.palette;
        match tone {
            Tone::Normal => p.text,
            Tone::Muted => p.text_muted,
            Tone::Info => p.accent_text,
            Tone::Good => p.money,
            Tone::Warning => p.warn_text,
            Tone::Error => p.error_text,
        }
    }

    pub fn button_width(&self, button: &SheetButton) -> f32 {
        if button.is_icon_only {
            return CONTROL_HEIGHT;
        }
        let label = self.text_width(&button.label, &theme::bold_font(BUTTON_FONT_SIZE));
        let icon = button.icon.map_or(0.0, |_| ICON_SIZE + SPACE_S);
        (label + icon + self.key_width(button) + 2.0 * SPACE_L + SPACE_S).max(CONTROL_HEIGHT)
    }

    fn key_width(&self, button: &SheetButton) -> f32 {
        let font = theme::small_text();
        let width = |key: crate::commands::Key| self.text_width(&key.name(), &font) + SPACE_L;
        button.key.map_or(0.0, width)
    }

    /// Draws a button's background, makes it touchable and returns the color for its content.
    pub fn button_frame(&mut self, rect: Rect, button: &SheetButton) -> Color32 {
        let is_waiting = self.open.is_busy() && !self.open.state.is_confirming_discard;
        let is_enabled = button.is_enabled && !is_waiting;
        let info = WidgetInfo::labeled(Role::Button, is_enabled, &button.label);
        let is_down = self.touch_target(rect, &button.id, &info);
        let kind = match button.emphasis {
            _ if !is_enabled => ButtonKind::Disabled,
            ButtonEmphasis::Plain => ButtonKind::Plain,
            ButtonEmphasis::Primary => ButtonKind::Card,
            ButtonEmphasis::Danger => ButtonKind::Danger,
            ButtonEmphasis::Selected => ButtonKind::Selected,
        };
        let ink = self.c.draw_button_frame(rect, kind, is_down);
        self.ring(&button.id, rect);
        ink
    }

    pub fn button(&mut self, rect: Rect, button: &SheetButton) {
        let ink = self.button_frame(rect, button);
        if button.is_icon_only
            && let Some(icon) = button.icon
        {
            return self.c.draw_icon(rect, icon, ICON_SIZE, ink);
        }
        let mut inner = pad_sides(rect, SPACE_M);
        if let Some(key) = button.key {
            let strip = Rect::from_center_size(rect.center(), vec2(rect.width(), 24.0));
            inner.max.x = self.c.draw_shortcut_hint(strip, &key.name(), ink).left() - SPACE_S;
        }
        let font = theme::bold_font(BUTTON_FONT_SIZE);
        if let Some(icon) = button.icon {
            let content = self.text_width(&button.label, &font) + ICON_SIZE + SPACE_S + 1.0;
            inner = pad_sides(inner, (inner.width() - content).max(0.0) / 2.0);
            self.c
                .draw_icon(left_square(inner, ICON_SIZE), icon, ICON_SIZE, ink);
            inner.min.x += ICON_SIZE + SPACE_S;
        }
        self.c
            .draw_decorative_text(inner, Align2::CENTER_CENTER, &button.label, &font, ink, 2);
    }
}

/// Returns the part of `area` that starts `offset` below its top.
pub fn below(area: Rect, offset: f32) -> Rect {
    area.translate(vec2(0.0, offset))
}

/// Places items of the given widths in a row, or else in a grid of equal cells. Returns their places and the total height.
pub fn flow(area: Rect, widths: impl IntoIterator<Item = f32>) -> (Vec<Rect>, f32) {
    let mut widths = Vec::from_iter(widths);
    let pitches = widths.iter().map(|width| width + SPACE_S);
    let room = area.width() + SPACE_S;
    if pitches.clone().sum::<f32>() > room {
        let per_row = (room / pitches.fold(0.0, f32::max)).floor().max(1.0);
        widths.fill(room / per_row - SPACE_S);
    }

    let mut at = area.min;
    let mut places = Vec::new();
    for width in widths {
        if at.x + width > area.right() + 0.5 {
            at = pos2(area.left(), at.y + CONTROL_HEIGHT + SPACE_S);
        }
        places.push(Rect::from_min_size(at, vec2(width, CONTROL_HEIGHT)));
        at.x += width + SPACE_S;
    }
    let height = places.last().map_or(0.0, |last| last.bottom() - area.top());
    (places, height)
}

/// Splits `area` into columns of equal width.
pub fn columns(area: Rect, count: usize, gap: f32) -> impl Iterator<Item = Rect> {
    let width = (area.width() + gap) / count.max(1) as f32;
    (0..count).map(move |i| {
        let left = area.left() + width * i as f32;
        area.with_min_x(left).with_max_x(left + width - gap)
    })
}
