//! Draws the fields of a sheet.

use egui::text::CCursor;
use egui::{Align, Align2, Rect, Role, WidgetInfo, pos2, vec2};
use lucide_icons::Icon;

use super::pen::{CONTROL_HEIGHT, ICON_SIZE, Pen, below, flow};
use crate::sheet::{FieldOption, SheetField, SheetFieldKind, SheetInput, Tone};
use crate::theme::{self, SPACE_L, SPACE_M, SPACE_S, SPACE_XS};
use crate::view::canvas::ButtonKind;
use crate::view::layout::{left_strip, pad_sides, top_strip};

const VALUE_FONT_SIZE: f32 = 20.0;
const SWITCH_SIZE: egui::Vec2 = vec2(52.0, 30.0);

impl Pen<'_, '_> {
    /// Draws fields side by side, with their labels above and their hints or errors below.
    pub fn show_fields(&mut self, places: &[Rect], fields: &[SheetField]) -> f32 {
        let font = theme::bold_font(theme::FONT_SIZE_SMALL);
        let mut label_height: f32 = 0.0;
        for (place, field) in places.iter().zip(fields) {
            if !matches!(field.kind, SheetFieldKind::Toggle | SheetFieldKind::Search) {
                let height = self.write(*place, &field.label, &font, Tone::Muted);
                label_height = label_height.max(if height > 0.0 { height + 6.0 } else { 0.0 });
            }
        }

        let mut height: f32 = 0.0;
        for (place, field) in places.iter().zip(fields) {
            let mut used = label_height + self.show_control(below(*place, label_height), field);

            let (note, tone) = match self.open.error(&field.id) {
                Some(error) => (error, Tone::Error),
                None => (field.hint.as_str(), Tone::Muted),
            };
            if !note.is_empty() {
                let font = theme::small_text();
                used += SPACE_XS + self.write(below(*place, used + SPACE_XS), note, &font, tone);
            }

            self.track_focus(&field.id, top_strip(*place, used));
            height = height.max(used);
        }
        height
    }

    /// Draws a field without its label and returns its height.
    pub fn show_control(&mut self, area: Rect, field: &SheetField) -> f32 {
        match &field.kind {
            SheetFieldKind::Toggle => self.show_toggle(area, field),
            SheetFieldKind::Choice(options) => self.show_choice(area, field, options),
            _ => {
                self.show_box(top_strip(area, CONTROL_HEIGHT), field);
                CONTROL_HEIGHT
            }
        }
    }

    fn show_toggle(&mut self, area: Rect, field: &SheetField) -> f32 {
        let is_on = self.open.values().is_on(&field.id);
        let words = area.with_min_x(area.left() + SWITCH_SIZE.x + SPACE_L);
        let font = theme::body_text();
        // A narrow table cell has room only for the switch.
        let text = if words.width() < 100.0 {
            ""
        } else {
            &field.label
        };

        let label = self.layout(text, &font, words.width().max(1.0), Align::Min);
        let rect = top_strip(
            area,
            (label.size().y + SPACE_S).max(CONTROL_HEIGHT - SPACE_S),
        );
        let info = WidgetInfo::selected(Role::CheckBox, true, is_on, &field.label);
        self.touch_target(rect, &field.id, &info);

        let p = self.c.palette;
        let switch = Align2::LEFT_CENTER.align_size_within_rect(SWITCH_SIZE, rect);
        let radius = SWITCH_SIZE.y / 2.0;
        let (fill, edge, knob, x) = if is_on {
            (p.accent, p.accent, p.on_accent, switch.right() - radius)
        } else {
            (p.canvas, p.border, p.border, switch.left() + radius)
        };
        let painter = self.c.ui.painter();
        painter.rect(switch, radius, fill, (1.5, edge), egui::StrokeKind::Inside);
        painter.circle_filled(pos2(x, switch.center().y), radius - 5.0, knob);

        let place = Align2::LEFT_CENTER
            .align_size_within_rect(label.size(), top_strip(words, rect.height()));
        self.c.paint_galley(place, label, p.text);
        self.ring(&field.id, rect.expand2(vec2(SPACE_XS, 0.0)));
        rect.height()
    }

    fn show_choice(&mut self, area: Rect, field: &SheetField, options: &[FieldOption]) -> f32 {
        let font = theme::bold_font(theme::FONT_SIZE_BODY);
        // The numbers choose an option from the keyboard.
        let has_numbers =
            self.track_focus(&field.id, top_strip(area, CONTROL_HEIGHT)) && !self.c.model.by_touch;

        let width = |option: &FieldOption| {
            (self.text_width(&option.label, &font) + 3.0 * SPACE_L).max(72.0)
        };
        let (places, height) = flow(area, options.iter().map(width));

        let current = match self.open.typed_option(field) {
            Some(option) if has_numbers => &option.value,
            _ => self.open.values().raw(&field.id),
        };
        let chosen = options.iter().position(|option| option.value == current);

        for (i, (place, option)) in places.into_iter().zip(options).enumerate() {
            let is_chosen = chosen == Some(i);
            let info = WidgetInfo::selected(Role::RadioButton, true, is_chosen, &option.label);
            let response = self.target(place, (&field.id, &option.value), &info);
            if response.clicked() {
                let field = field.id.clone();
                let value = option.value.clone();
                self.emit(SheetInput::Choose { field, value });
            }

            let kind = ButtonKind::Selected.when(is_chosen);
            let ink = self
                .c
                .draw_button_frame(place, kind, response.is_pointer_button_down_on());
            let mut inner = pad_sides(place, SPACE_S);
            if has_numbers {
                inner.max.x = self
                    .c
                    .draw_shortcut_hint(place, &(i + 1).to_string(), ink)
                    .left();
            }

            self.c
                .draw_decorative_text(inner, Align2::CENTER_CENTER, &option.label, &font, ink, 2);
            if i == chosen.unwrap_or(0) {
                self.ring(&field.id, place);
            }
        }

        height
    }

    /// Draws a field that is typed into or that opens a list.
    fn show_box(&mut self, rect: Rect, field: &SheetField) {
        let value = field.shown_value(self.open.values(), self.c.model);
        let is_typed = field.kind.is_typed();
        let role = if is_typed {
            Role::TextInput
        } else {
            Role::ComboBox
        };

        let mut info = WidgetInfo::labeled(role, true, &field.label);
        info.current_text_value = Some(value.clone());
        let response = self.target(rect, (&field.id, ""), &info);
        let is_focused = self.track_focus(&field.id, rect);

        let p = self.c.palette;
        let (edge, width) = match (self.open.error(&field.id), is_focused) {
            (Some(_), _) => (p.error_text, theme::FOCUS_RING_WIDTH),
            (None, true) => (p.accent, theme::FOCUS_RING_WIDTH + p.border_width - 1.0),
            (None, false) => (p.border, p.border_width),
        };
        self.c.draw_frame(rect, p.surface, edge, width);
        let inner = self.show_adornments(pad_sides(rect, SPACE_M), field);

        let is_number = field.kind.is_numeric();
        let align = if is_number {
            Align2::RIGHT_CENTER
        } else {
            Align2::LEFT_CENTER
        };
        if value.is_empty() {
            let is_search = field.kind == SheetFieldKind::Search && field.placeholder.is_empty();
            let text = if is_search {
                &field.label
            } else {
                &field.placeholder
            };
            let place = pad_sides(inner, SPACE_XS);
            let font = theme::body_text();
            self.c
                .draw_decorative_text(place, align, text, &font, p.text_muted, 1);
        }

        let pointer = if response.clicked() {
            response.interact_pointer_pos()
        } else {
            None
        };
        let caret = self.show_value(inner, &value, align, is_focused && is_typed, pointer);
        match (caret, &field.kind) {
            (Some(caret), SheetFieldKind::Text) => {
                let field = field.id.clone();
                self.emit(SheetInput::PlaceCaret { field, caret });
            }
            _ if response.clicked() => self.emit(SheetInput::Touch(field.id.clone())),
            _ => {}
        }
    }

    /// Draws a field's icon and suffix, and returns the room that is left for its value.
    fn show_adornments(&mut self, mut inner: Rect, field: &SheetField) -> Rect {
        let color = self.ink(Tone::Muted);
        if field.kind == SheetFieldKind::Search {
            let place = left_strip(inner, ICON_SIZE);
            self.c.draw_icon(place, Icon::Search, ICON_SIZE, color);
            inner.min.x = place.right() + SPACE_S;
        }

        if matches!(field.kind, SheetFieldKind::List(_)) {
            let place = inner.with_min_x(inner.right() - ICON_SIZE);
            self.c.draw_icon(place, Icon::ChevronDown, ICON_SIZE, color);
            inner.max.x = place.left() - SPACE_S;
        }

        if !field.suffix.is_empty() {
            let font = theme::body_text();
            let at = self.c.draw_decorative_text(
                inner,
                Align2::RIGHT_CENTER,
                &field.suffix,
                &font,
                color,
                1,
            );
            inner.max.x = at.left() - SPACE_S;
        }

        inner
    }

    /// Draws a value with its caret or selection, shifted so that the caret is visible. Returns the caret
    /// position that is nearest to `pointer`.
    fn show_value(
        &mut self,
        rect: Rect,
        value: &str,
        align: Align2,
        is_editing: bool,
        pointer: Option<egui::Pos2>,
    ) -> Option<usize> {
        let p = self.c.palette;
        let galley = self.layout(
            value,
            &theme::text(VALUE_FONT_SIZE),
            f32::INFINITY,
            Align::Min,
        );

        let length = value.chars().count();
        let caret_x = |index: usize| galley.pos_from_cursor(CCursor::new(index)).left();
        // A number is edited at its end, because its formatting adds characters.
        let caret = match self.open.state.caret {
            Some(caret) if align != Align2::RIGHT_CENTER => caret.min(length),
            _ => length,
        };

        let mut place = align.align_size_within_rect(galley.size(), rect);
        if place.width() > rect.width() {
            let hidden = if is_editing {
                caret_x(caret) - rect.width()
            } else {
                0.0
            };
            place = place.translate(vec2(rect.left() - place.left() - hidden.max(0.0), 0.0));
        }

        let clip = self.c.ui.clip_rect();
        self.c.ui.set_clip_rect(clip.intersect(rect.expand(2.0)));
        if is_editing && self.open.state.caret.is_none() && length > 0 {
            self.c
                .fill_rect(place.expand(2.0), theme::CORNER_RADIUS_SMALL, p.accent);
            self.c.paint_galley(place, galley.clone(), p.on_accent);
        } else {
            self.c.paint_galley(place, galley.clone(), p.text);
            if is_editing {
                let center = pos2(place.left() + caret_x(caret), rect.center().y);
                self.c.fill_rect(
                    Rect::from_center_size(center, vec2(2.0, 26.0)),
                    0.0,
                    p.accent,
                );
            }
        }
        self.c.ui.set_clip_rect(clip);

        let x = pointer?.x - place.left();
        (0..=length).min_by_key(|index| (caret_x(*index) - x).abs() as u32)
    }
}
