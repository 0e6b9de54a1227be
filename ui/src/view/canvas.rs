//! The drawing primitives used by all views. No widget takes keyboard focus, because all keystrokes go to the
//! input line.

use std::borrow::Cow;
use std::cell::RefCell;
use std::collections::BTreeMap;
use std::sync::Arc;

use catalog::{PhotoDigest, PhotoFile};
use egui::accesskit::Live;
use egui::text::{LayoutJob, TextWrapping};
use egui::{
    Align2, Color32, ColorImage, FontId, Galley, Id, Rect, Role, Sense, Stroke, StrokeKind,
    TextureHandle, TextureOptions, Ui, WidgetInfo, pos2, vec2,
};
use itertools::Itertools;
use lucide_icons::Icon;
use money::Money;
use zune_jpeg::zune_core::colorspace::ColorSpace;
use zune_jpeg::zune_core::options::DecoderOptions;

use super::layout::left_square;
use crate::commands::{Action, command_info};
use crate::message::Message;
use crate::numbers::format_amount;
use crate::sheet::Tone;
use crate::state::Model;
use crate::theme::{self, Palette, SPACE_S, SPACE_XS, palette};
use api::images::{image_for_item, initials};

/// The font scale factors to try, down to the minimum size, before truncating text.
const SHRINK_STEPS: [f32; 4] = [1.0, 0.9, 0.8, 0.7];
/// The smallest font size for a number that would otherwise be truncated.
const NUMBER_SIZE_MIN: f32 = 6.0;
/// The height of a row of text, as a multiple of its font size.
const LINE_HEIGHT: f32 = 1.18;

/// A button shorter than this shows its keyboard shortcut beside the label instead of above it.
const COMPACT_BUTTON_HEIGHT: f32 = 50.0;

pub struct Canvas<'a> {
    pub ui: &'a mut Ui,
    pub model: &'a Model,
    pub palette: &'static Palette,
    /// The factor by which text grows wherever it has room.
    pub text_scale: f32,
    pub out: &'a mut Vec<Message>,
    /// The texts that had to be truncated. Used by tests.
    pub truncated: &'a RefCell<Vec<String>>,
}

/// A button's purpose, which determines its colors.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ButtonKind {
    Plain,
    /// The selected tab or option.
    Selected,
    /// The primary payment button.
    Confirm,
    /// A suggested cash amount.
    Money,
    Card,
    Refund,
    /// A button drawn on the colored background of the "change due" screen.
    OnConfirm,
    /// An inactive button. Pressing it explains why it is unavailable.
    Inactive,
    /// A button of a sheet that does not respond.
    Disabled,
    /// A button whose action cannot be undone.
    Danger,
    /// The chosen row or tile.
    Chosen,
}

impl ButtonKind {
    /// Returns this kind if `condition` holds, and otherwise a plain button.
    pub fn when(self, condition: bool) -> ButtonKind {
        if condition { self } else { ButtonKind::Plain }
    }
}

/// A button to be drawn with [`Canvas::button_for`].
pub struct Button<'b> {
    pub label: &'b str,
    pub key: Option<Cow<'b, str>>,
    pub icon: Option<Icon>,
    pub kind: ButtonKind,
    pub size: f32,
}

impl<'b> Button<'b> {
    pub fn new(label: &'b str) -> Self {
        Button {
            label,
            key: None,
            icon: None,
            kind: ButtonKind::Plain,
            size: theme::FONT_SIZE_BODY,
        }
    }

    pub fn kind(self, kind: ButtonKind) -> Self {
        Button { kind, ..self }
    }

    pub fn size(self, size: f32) -> Self {
        Button { size, ..self }
    }

    pub fn small(self) -> Self {
        self.size(theme::FONT_SIZE_SMALL)
    }

    pub fn icon(self, icon: Icon) -> Self {
        Button {
            icon: Some(icon),
            ..self
        }
    }

    /// Shows the key that an action has in the command table.
    pub fn key_of(self, action: Action) -> Self {
        Button {
            key: command_info(action).key.map(|key| key.name()),
            ..self
        }
    }

    pub fn key(self, key: impl Into<Cow<'b, str>>) -> Self {
        Button {
            key: Some(key.into()),
            ..self
        }
    }
}

impl<'a> Canvas<'a> {
    pub fn new(
        ui: &'a mut Ui,
        model: &'a Model,
        out: &'a mut Vec<Message>,
        truncated: &'a RefCell<Vec<String>>,
    ) -> Self {
        Canvas {
            text_scale: crate::fit::text_scale(ui.max_rect().size(), model.appearance.scale),
            ui,
            model,
            palette: palette(model.appearance.scheme),
            out,
            truncated,
        }
    }

    pub fn locale(&self) -> i18n::Locale {
        self.model.locale()
    }

    pub fn localize(&self, id: &'static str) -> &'static str {
        self.model.localize(id)
    }

    /// Returns a button whose label has this message id.
    pub fn labeled(&self, id: &'static str) -> Button<'static> {
        Button::new(self.localize(id))
    }

    pub fn format_amount(&self, money: Money) -> String {
        format_amount(money, self.locale())
    }

    pub fn format_total(&self, money: Money) -> String {
        self.model.format_total(money)
    }

    pub fn fill_rect(&self, rect: Rect, radius: f32, color: Color32) {
        self.ui.painter().rect_filled(rect, radius, color);
    }

    pub fn fill_rounded(&self, rect: Rect, color: Color32) {
        self.fill_rect(rect, theme::CORNER_RADIUS, color);
    }

    pub fn draw_frame(&self, rect: Rect, color: Color32, edge: Color32, width: f32) {
        let stroke = Stroke::new(width, edge);
        self.ui.painter().rect(
            rect,
            theme::CORNER_RADIUS,
            color,
            stroke,
            StrokeKind::Inside,
        );
    }

    /// Draws a bordered background for content.
    pub fn draw_surface(&self, rect: Rect) {
        self.draw_frame(
            rect,
            self.palette.surface,
            self.palette.divider,
            self.palette.border_width,
        );
    }

    /// Lays out text in `rows` rows, or in as many as there is room for. Large text that does not fit shrinks,
    /// but only a number goes below the minimum size. Text that still does not fit is truncated with an ellipsis.
    fn layout_text(
        &self,
        align: Align2,
        text: &str,
        font: &FontId,
        color: Color32,
        room: egui::Vec2,
        rows: usize,
    ) -> Arc<Galley> {
        let width = room.x;
        let lay_at = |size: f32| {
            let font = FontId::new(size, font.family.clone());
            let mut job = LayoutJob::simple(text.to_owned(), font, color, width);
            job.halign = align.x();
            job.wrap = TextWrapping {
                max_width: width.max(1.0),
                max_rows: rows.max((room.y / (size * LINE_HEIGHT)) as usize),
                break_anywhere: false,
                overflow_character: Some('…'),
            };
            self.ui.painter().layout_job(job)
        };
        let lay = |scale: f32| lay_at((font.size * scale).max(theme::FONT_SIZE_SMALL));
        let is_whole = |galley: &Arc<Galley>| !galley.elided && !breaks_word(galley);

        let larger = [self.text_scale, f32::midpoint(self.text_scale, 1.0)];
        let larger = larger.into_iter().filter(|scale| *scale > 1.0).map(lay);
        let larger = larger.filter(|galley| galley.size().y <= room.y);
        let whole = larger
            .chain(SHRINK_STEPS.into_iter().map(lay))
            .find(is_whole);
        if let Some(whole) = whole {
            return whole;
        }

        // A truncated number reads as another number, so it shrinks until it fits in one row.
        if text.matches(char::is_numeric).count() >= text.matches(char::is_alphabetic).count() {
            let natural = self
                .ui
                .painter()
                .layout_no_wrap(text.to_owned(), font.clone(), color);
            let size = (font.size * width / natural.size().x).floor() - 1.0;
            if (NUMBER_SIZE_MIN..font.size).contains(&size) && is_whole(&lay_at(size)) {
                return lay_at(size);
            }
        }

        self.truncated.borrow_mut().push(text.to_owned());
        lay(SHRINK_STEPS[SHRINK_STEPS.len() - 1])
    }

    /// Draws one row of left-aligned text.
    pub fn draw_text_left(&mut self, rect: Rect, text: &str, font: FontId, color: Color32) -> Rect {
        self.draw_label(rect, Align2::LEFT_CENTER, text, font, color)
    }

    /// Draws one row of right-aligned text.
    pub fn draw_text_right(
        &mut self,
        rect: Rect,
        text: &str,
        font: FontId,
        color: Color32,
    ) -> Rect {
        self.draw_label(rect, Align2::RIGHT_CENTER, text, font, color)
    }

    /// Draws one row of aligned text and exposes it to screen readers as a label.
    pub fn draw_label(
        &mut self,
        rect: Rect,
        align: Align2,
        text: &str,
        font: FontId,
        color: Color32,
    ) -> Rect {
        self.draw_paragraph(rect, align, text, font, color, 1)
    }

    /// Draws up to `rows` rows of aligned text and returns their bounds.
    pub fn draw_paragraph(
        &mut self,
        rect: Rect,
        align: Align2,
        text: &str,
        font: FontId,
        color: Color32,
        rows: usize,
    ) -> Rect {
        let place = self.draw_decorative_text(rect, align, text, &font, color, rows);
        self.expose_label(place, text);
        place
    }

    /// Exposes drawn text to screen readers.
    pub fn expose_label(&mut self, place: Rect, text: &str) {
        // The position serves as the widget id, because no two labels share a position.
        let id = self.ui.scope_id().with((
            place.min.x.to_bits(),
            place.min.y.to_bits(),
            place.max.x.to_bits(),
        ));
        let response = self.ui.interact(place, id, Sense::hover());
        response.widget_info(|| WidgetInfo::labeled(Role::Label, true, text));
    }

    /// Makes a screen reader announce `text` whenever it changes.
    pub fn announce(&mut self, region: &'static str, rect: Rect, text: &str, live: Live) {
        let id = self.ui.scope_id().with(region);
        let response = self.ui.interact(rect, id, Sense::hover());
        response.widget_info(|| WidgetInfo::labeled(Role::Label, true, text));
        self.ui
            .ctx()
            .accesskit_node_builder(id, |node| node.set_live(live));
    }

    pub fn draw_icon(&self, rect: Rect, icon: Icon, size: f32, color: Color32) {
        self.ui.painter().text(
            rect.center(),
            Align2::CENTER_CENTER,
            char::from(icon),
            theme::icon_font(size),
            color,
        );
    }

    /// Returns how far the rectangle was dragged or scrolled down, in points.
    pub fn scroll_delta(&self, rect: Rect) -> f32 {
        let id = self
            .ui
            .scope_id()
            .with(("pulled", rect.min.x.to_bits(), rect.min.y.to_bits()));
        let response = self.ui.interact(rect, id, Sense::DRAG);
        let wheel = if response.hovered() {
            self.ui.input(|input| input.smooth_scroll_delta().y)
        } else {
            0.0
        };
        response.drag_delta().y + wheel
    }

    /// Registers a touch target that emits a message. Returns whether it is held down.
    pub fn touch_target(&mut self, rect: Rect, name: &str, message: Message) -> bool {
        let id = Id::unique((name, rect.min.x.to_bits(), rect.min.y.to_bits()));
        let response = self.ui.interact(rect, id, Sense::CLICK);
        response.widget_info(|| WidgetInfo::labeled(Role::Button, true, name));
        if response.clicked() {
            self.out.push(message);
        }
        response.is_pointer_button_down_on()
    }

    /// Draws the background of a button, tile or row, and returns the color of its label.
    pub fn draw_button_frame(&self, rect: Rect, kind: ButtonKind, is_down: bool) -> Color32 {
        let p = self.palette;
        let (mut fill, ink, edge) = match kind {
            ButtonKind::Plain if is_down => (p.pressed, p.text, p.border),
            ButtonKind::Plain => (p.surface, p.text, p.border),
            ButtonKind::Selected => (p.text, p.surface, p.text),
            ButtonKind::Confirm => (p.confirm, p.on_confirm, p.confirm),
            ButtonKind::Money => (p.money_bg, p.money, p.money),
            ButtonKind::Card => (p.accent, p.on_accent, p.accent),
            ButtonKind::Refund => (p.refund, p.on_refund, p.refund),
            ButtonKind::OnConfirm => (p.on_confirm, p.confirm, p.on_confirm),
            ButtonKind::Inactive => (p.canvas, p.text_muted, p.border),
            ButtonKind::Disabled => (p.canvas, p.border, p.divider),
            ButtonKind::Danger => (p.stop, p.on_stop, p.stop),
            ButtonKind::Chosen => (p.accent_bg, p.text, p.accent),
        };

        if is_down && kind != ButtonKind::Plain {
            fill = fill.gamma_multiply(0.85);
        }
        let width = if kind == ButtonKind::Chosen {
            theme::FOCUS_RING_WIDTH
        } else {
            p.border_width
        };
        self.draw_frame(rect, fill, edge, width);
        ink
    }

    /// Draws an empty button that emits a message, and returns the color for its content.
    pub fn card(&mut self, rect: Rect, name: &str, kind: ButtonKind, message: Message) -> Color32 {
        let is_down = self.touch_target(rect, name, message);
        self.draw_button_frame(rect, kind, is_down)
    }

    /// Returns the background and text colors of a tone's box.
    pub fn wash(&self, tone: Tone) -> (Color32, Color32) {
        let p = self.palette;
        match tone {
            Tone::Normal => (p.canvas, p.text),
            Tone::Muted => (p.canvas, p.text_muted),
            Tone::Info => (p.accent_bg, p.accent_text),
            Tone::Good => (p.money_bg, p.money),
            Tone::Warning => (p.warn_bg, p.warn),
            Tone::Error => (p.stop, p.on_stop),
        }
    }

    /// Draws a button that emits a message when it is clicked.
    pub fn button_for(&mut self, rect: Rect, button: Button<'_>, message: Message) {
        let label_color = self.card(rect, button.label, button.kind, message);
        let key = if button.kind == ButtonKind::Plain {
            self.palette.text_muted
        } else {
            label_color
        };

        let shortcut = button.key.as_ref();
        let shortcut = shortcut.map(|name| self.draw_shortcut_hint(rect, name, key));
        let mut inner = rect.shrink2(vec2(SPACE_S, SPACE_XS));
        if rect.height() < COMPACT_BUTTON_HEIGHT
            && let Some(shortcut) = shortcut
        {
            inner.max.x = shortcut.left() - SPACE_XS;
        }

        let font = theme::bold_font(button.size);
        let rows = if button.label.contains(' ') { 2 } else { 1 };
        let (area, align, rows) = match button.icon {
            Some(icon) if (56.0..82.0).contains(&rect.height()) => {
                let at = Rect::from_min_size(inner.min + vec2(2.0, 2.0), vec2(24.0, 24.0));
                self.draw_icon(at, icon, 21.0, key);
                let below = inner.with_min_y(inner.center().y + 2.0);
                (below, Align2::LEFT_CENTER, 1)
            }
            Some(icon) => {
                let at = left_square(inner, button.size * 1.5).translate(vec2(SPACE_XS, 0.0));
                self.draw_icon(at, icon, button.size * 1.25, key);
                let mut beside = inner.with_min_x(at.right() + SPACE_S);
                // Move the label below the shortcut if the two would overlap.
                if button.key.is_some() && (COMPACT_BUTTON_HEIGHT..82.0).contains(&rect.height()) {
                    beside.min.y += 14.0;
                }
                (beside, Align2::LEFT_CENTER, rows)
            }
            None => {
                let clear = self.clear_of_shortcut(inner, shortcut, button.label, &font, rows);
                (clear, Align2::CENTER_CENTER, rows)
            }
        };

        let place = self.draw_decorative_text(area, align, button.label, &font, label_color, rows);
        if shortcut.is_some_and(|shortcut| shortcut.intersect(place).is_positive()) {
            self.truncated.borrow_mut().push(button.label.to_owned());
        }
    }

    /// Returns the part of `inner` in which a centered label does not run into the shortcut: all of it, the part
    /// below the shortcut, or the part beside it.
    fn clear_of_shortcut(
        &self,
        inner: Rect,
        shortcut: Option<Rect>,
        label: &str,
        font: &FontId,
        rows: usize,
    ) -> Rect {
        let Some(shortcut) = shortcut else {
            return inner;
        };

        let reported = self.truncated.borrow().len();
        let is_clear = |place: &Rect| {
            let galley = self.layout_text(
                Align2::CENTER_CENTER,
                label,
                font,
                Color32::PLACEHOLDER,
                place.size(),
                rows,
            );
            !Rect::from_center_size(place.center(), galley.size()).intersects(shortcut)
        };

        let clear = [inner, inner.with_min_y(shortcut.bottom() + 1.0)]
            .into_iter()
            .find(is_clear);
        self.truncated.borrow_mut().truncate(reported);
        clear.unwrap_or(inner.with_max_x(shortcut.left() - SPACE_XS))
    }

    /// Draws a button with an icon instead of a label.
    pub fn icon_button(
        &mut self,
        rect: Rect,
        label_id: &'static str,
        icon: Icon,
        message: Message,
    ) {
        let ink = self.card(rect, self.localize(label_id), ButtonKind::Plain, message);
        self.draw_icon(rect, icon, 22.0, ink);
    }

    /// Draws a button that shows only an action's icon.
    pub fn action_icon(&mut self, rect: Rect, action: Action) {
        let row = command_info(action);
        self.icon_button(rect, row.label_id, row.icon, Message::Do(action));
    }

    /// Draws a button that triggers an action, with the action's key in its corner.
    pub fn key_button(&mut self, rect: Rect, button: Button<'_>, action: Action) {
        self.button_for(rect, button.key_of(action), Message::Do(action));
    }

    pub fn back_button(&mut self, rect: Rect) {
        let button = self.labeled("action-back").icon(Icon::ArrowLeft);
        self.button_for(rect, button, Message::Do(Action::Back));
    }

    /// Draws text without a screen reader label, for use inside a widget that already has one. Returns its
    /// bounds.
    pub fn draw_decorative_text(
        &self,
        rect: Rect,
        align: Align2,
        text: &str,
        font: &FontId,
        color: Color32,
        rows: usize,
    ) -> Rect {
        let galley = self.layout_text(align, text, font, color, rect.size(), rows);
        let place = align.align_size_within_rect(galley.size(), rect);
        self.paint_galley(place, galley, color);
        place
    }

    /// Paints laid-out text. Centered text extends to the left of the galley's origin, so the origin is
    /// shifted to compensate.
    pub fn paint_galley(&self, place: Rect, galley: Arc<Galley>, color: Color32) {
        let origin = place.min - galley.rect.min.to_vec2();
        self.ui.painter().galley(origin, galley, color);
    }

    /// Draws a keyboard shortcut in the corner of a button and returns its bounds.
    pub fn draw_shortcut_hint(&self, rect: Rect, name: &str, color: Color32) -> Rect {
        let galley = self
            .ui
            .painter()
            .layout_no_wrap(name.to_owned(), theme::small_text(), color);

        let size = galley.size() + vec2(8.0, 0.0);
        let top = if rect.height() < COMPACT_BUTTON_HEIGHT {
            rect.center().y - size.y / 2.0
        } else {
            rect.top() + 5.0
        };
        let min = pos2(rect.right() - size.x - 6.0, top);
        let frame = Rect::from_min_size(min, size);

        let stroke = Stroke::new(1.0, color.gamma_multiply(0.5));
        self.ui.painter().rect_stroke(
            frame,
            theme::CORNER_RADIUS_SMALL,
            stroke,
            StrokeKind::Inside,
        );
        self.ui
            .painter()
            .galley(min + vec2(4.0, 0.0), galley, color);
        frame
    }

    /// Returns the look of an action's button, which is `kind` while the action is enabled.
    pub fn kind_for(&self, action: Action, kind: ButtonKind) -> ButtonKind {
        if self.model.is_enabled(action) {
            kind
        } else {
            ButtonKind::Inactive
        }
    }

    /// Draws the button for an action from the command table and emits the action when it is clicked.
    pub fn action_button(&mut self, rect: Rect, action: Action, kind: ButtonKind) {
        let kind = self.kind_for(action, kind);
        let row = command_info(action);
        let label_id = match action {
            Action::SuspendOrResume if !self.model.has_sale() => "action-recall",
            _ => row.label_id,
        };

        self.key_button(
            rect,
            self.labeled(label_id).icon(row.icon).kind(kind),
            action,
        );
    }

    /// Draws an item's image, or else its initials on the color of its department, which is given by id or name.
    pub fn draw_item_image(&mut self, rect: Rect, name: &str, department: &str) {
        match image_for_item(name, self.model.language()) {
            Some(picture) => {
                if let Some(texture) = self.texture(picture.name, picture.png) {
                    let whole = Rect::from_min_max(pos2(0.0, 0.0), pos2(1.0, 1.0));
                    self.ui
                        .painter()
                        .image(texture.id(), rect, whole, Color32::WHITE);
                }
            }
            None => {
                let position = self.model.department_position(department);
                self.fill_rounded(rect, theme::department_color(position));
                let font = theme::bold_font(rect.height() * 0.42);
                let letters = initials(name);
                self.draw_decorative_text(
                    rect,
                    Align2::CENTER_CENTER,
                    &letters,
                    &font,
                    Color32::WHITE,
                    1,
                );
            }
        }
    }

    /// Draws a photo in the middle of `rect`, and returns whether it could. One that is missing is requested.
    pub fn draw_photo(&mut self, rect: Rect, digest: PhotoDigest) -> bool {
        let Some(file) = self.model.photos.get(&digest) else {
            self.out.push(Message::NeedsPhoto(digest));
            return false;
        };
        let Some(texture) = file
            .as_ref()
            .and_then(|file| self.photo_texture(digest, file))
        else {
            return false;
        };

        let size = texture.resolution_vec2();
        let place = Rect::from_center_size(rect.center(), size * (rect.size() / size).min_elem());
        let whole = Rect::from_min_max(pos2(0.0, 0.0), pos2(1.0, 1.0));
        self.ui
            .painter()
            .image(texture.id(), place, whole, Color32::WHITE);
        true
    }

    /// Returns the texture for a photo, decoding it on first use. It lasts as long as the model keeps the photo.
    fn photo_texture(&self, digest: PhotoDigest, file: &PhotoFile) -> Option<TextureHandle> {
        type Textures = BTreeMap<PhotoDigest, Option<TextureHandle>>;
        let id = Id::unique("photos");
        let known = self.ui.data_mut(|data| {
            data.get_temp_mut_or_default::<Textures>(id)
                .get(&digest)
                .cloned()
        });
        if let Some(known) = known {
            return known;
        }

        let load = |image| {
            self.ui
                .ctx()
                .load_texture("photo", image, TextureOptions::LINEAR)
        };
        let texture = read_jpeg(file.bytes()).map(load);
        let mut all = self
            .ui
            .data_mut(|data| std::mem::take(data.get_temp_mut_or_default::<Textures>(id)));
        all.retain(|known, _| self.model.photos.contains_key(known));
        all.insert(digest, texture.clone());
        self.ui.data_mut(|data| data.insert_temp(id, all));
        texture
    }

    /// Returns the texture for an image, decoding it on first use.
    fn texture(&self, name: &'static str, png: &[u8]) -> Option<TextureHandle> {
        let id = Id::unique(("picture", name));
        if let Some(known) = self.ui.data(|data| data.get_temp(id)) {
            return Some(known);
        }
        let image = read_png(png)?;
        let texture = self
            .ui
            .ctx()
            .load_texture(name, image, TextureOptions::LINEAR);
        self.ui
            .data_mut(|data| data.insert_temp(id, texture.clone()));
        Some(texture)
    }
}

/// Returns whether any row ends in the middle of a word or a number. Writing systems without letter case, such
/// as Chinese, may break anywhere.
pub fn breaks_word(galley: &Galley) -> bool {
    let ends = galley.rows.iter().filter(|row| !row.ends_with_newline);
    let mut last_chars = ends.rev().skip(1).filter_map(|row| row.text().pop());
    let is_inside =
        |c: char| c.is_lowercase() || c.is_uppercase() || c.is_numeric() || ",.".contains(c);
    last_chars.any(is_inside)
}

fn read_jpeg(bytes: &[u8]) -> Option<ColorImage> {
    let options = DecoderOptions::default().jpeg_set_out_colorspace(ColorSpace::RGB);
    let mut decoder =
        zune_jpeg::JpegDecoder::new_with_options(std::io::Cursor::new(bytes), options);
    let pixels = decoder.decode().ok()?;
    let (width, height) = decoder.dimensions()?;
    (pixels.len() == width * height * 3).then(|| ColorImage::from_rgb([width, height], &pixels))
}

fn read_png(bytes: &[u8]) -> Option<ColorImage> {
    let mut decoder = png::Decoder::new(std::io::Cursor::new(bytes));
    decoder.set_transformations(
        png::Transformations::normalize_to_color8() | png::Transformations::ALPHA,
    );

    let mut reader = decoder.read_info().ok()?;
    let mut pixels = vec![0; reader.output_buffer_size()?];
    let frame = reader.next_frame(&mut pixels).ok()?;
    let size = [frame.width as usize, frame.height as usize];

    let rgba = match frame.color_type {
        png::ColorType::Rgba => pixels,
        png::ColorType::GrayscaleAlpha => pixels
            .into_iter()
            .tuples()
            .flat_map(|(gray, alpha)| [gray, gray, gray, alpha])
            .collect(),
        _ => return None,
    };
    Some(ColorImage::from_rgba_unmultiplied(size, &rgba))
}
