//! What everything is drawn with. Nothing takes keyboard focus: the keyboard belongs to what is typed alone.

use std::borrow::Cow;
use std::cell::RefCell;
use std::sync::Arc;

use egui::accesskit::Live;
use egui::text::{LayoutJob, TextWrapping};
use egui::{
    Align2, Color32, ColorImage, FontId, Galley, Id, Rect, Role, Sense, Stroke, StrokeKind,
    TextureHandle, TextureOptions, Ui, WidgetInfo, pos2, vec2,
};
use lucide_icons::Icon;
use money::Money;

use crate::commands::{Action, info};
use crate::message::Message;
use crate::model::Model;
use crate::numbers::{amount, total};
use crate::pictures::{initials, picture_of};
use crate::theme::{self, Palette, palette};
use crate::words::{fill, say};

/// How much smaller words may get before they are cut off.
const SHRINK: [f32; 4] = [1.0, 0.9, 0.8, 0.7];

/// A button of less than this height has its key beside its words, not above them.
const FLAT: f32 = 50.0;

pub struct Canvas<'a> {
    pub ui: &'a mut Ui,
    pub model: &'a Model,
    pub look: &'static Palette,
    pub out: &'a mut Vec<Message>,
    /// Words that had to be cut off, for tests.
    pub cut: &'a RefCell<Vec<String>>,
}

/// What a button is for, which says its colours.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ButtonKind {
    Plain,
    /// A page or a row that is chosen.
    Chosen,
    /// Takes money.
    Go,
    /// Money that may be handed over.
    Money,
    Card,
    /// On the ground of a payment that is done.
    OnGo,
    /// Pressed now, it says why it does nothing.
    Idle,
}

/// A button to be drawn with [`Canvas::button`].
pub struct Button<'b> {
    pub label: &'b str,
    pub key: Option<Cow<'b, str>>,
    pub icon: Option<Icon>,
    pub kind: ButtonKind,
    pub size: f32,
}

impl<'b> Button<'b> {
    pub fn new(label: &'b str) -> Button<'b> {
        Button {
            label,
            key: None,
            icon: None,
            kind: ButtonKind::Plain,
            size: theme::SIZE_BODY,
        }
    }

    pub fn kind(self, kind: ButtonKind) -> Button<'b> {
        Button { kind, ..self }
    }

    pub fn size(self, size: f32) -> Button<'b> {
        Button { size, ..self }
    }

    pub fn icon(self, icon: Icon) -> Button<'b> {
        Button {
            icon: Some(icon),
            ..self
        }
    }

    pub fn key(self, key: impl Into<Cow<'b, str>>) -> Button<'b> {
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
        cut: &'a RefCell<Vec<String>>,
    ) -> Canvas<'a> {
        Canvas {
            ui,
            model,
            look: palette(model.look.scheme),
            out,
            cut,
        }
    }

    pub fn say(&self, id: &'static str) -> &'static str {
        say(self.model.language(), id)
    }

    pub fn fill_in(&self, id: &'static str, with: &[(&'static str, &str)]) -> String {
        fill(self.model.language(), id, with)
    }

    pub fn amount(&self, money: Money) -> String {
        amount(money, self.model.language())
    }

    pub fn total(&self, money: Money) -> String {
        total(money, self.model.language())
    }

    pub fn fill(&self, rect: Rect, radius: f32, color: Color32) {
        self.ui.painter().rect_filled(rect, radius, color);
    }

    pub fn framed(&self, rect: Rect, color: Color32, edge: Color32, width: f32) {
        let stroke = Stroke::new(width, edge);
        self.ui
            .painter()
            .rect(rect, theme::RADIUS, color, stroke, StrokeKind::Inside);
    }

    /// A sheet on which something stands.
    pub fn sheet(&self, rect: Rect) {
        self.framed(rect, self.look.surface, self.look.hair, self.look.line);
    }

    /// Text of at most `rows` rows: made smaller to fit, and ended by an ellipsis where that is not enough.
    fn galley(
        &self,
        align: Align2,
        text: &str,
        font: &FontId,
        color: Color32,
        width: f32,
        rows: usize,
    ) -> Arc<Galley> {
        let lay = |size: f32| {
            let font = FontId::new(size, font.family.clone());
            let mut job = LayoutJob::simple(text.to_owned(), font, color, width);
            job.halign = align.x();
            job.wrap = TextWrapping {
                max_width: width.max(1.0),
                max_rows: rows,
                break_anywhere: false,
                overflow_character: Some('…'),
            };
            self.ui.painter().layout_job(job)
        };
        let mut galley = lay(font.size);
        for part in &SHRINK[1..] {
            if !galley.elided && !breaks_word(&galley) {
                break;
            }
            galley = lay(font.size * part);
        }
        if galley.elided || breaks_word(&galley) {
            self.cut.borrow_mut().push(text.to_owned());
        }
        galley
    }

    /// One row of text at the left of a rectangle.
    pub fn left(&mut self, rect: Rect, text: &str, font: FontId, color: Color32) -> Rect {
        self.label(rect, Align2::LEFT_CENTER, text, font, color)
    }

    /// One row of text at the right of a rectangle.
    pub fn right(&mut self, rect: Rect, text: &str, font: FontId, color: Color32) -> Rect {
        self.label(rect, Align2::RIGHT_CENTER, text, font, color)
    }

    /// One row of text at a place in a rectangle. Read aloud as a label.
    pub fn label(
        &mut self,
        rect: Rect,
        align: Align2,
        text: &str,
        font: FontId,
        color: Color32,
    ) -> Rect {
        self.paragraph(rect, align, text, font, color, 1)
    }

    /// Several rows of text at a place in a rectangle. Answers where they are.
    pub fn paragraph(
        &mut self,
        rect: Rect,
        align: Align2,
        text: &str,
        font: FontId,
        color: Color32,
        rows: usize,
    ) -> Rect {
        let galley = self.galley(align, text, &font, color, rect.width(), rows);
        let place = align.align_size_within_rect(galley.size(), rect);
        // The place names the widget: two labels are never in one place.
        let id = self.ui.scope_id().with((
            place.min.x.to_bits(),
            place.min.y.to_bits(),
            place.max.x.to_bits(),
        ));
        let response = self.ui.interact(place, id, Sense::hover());
        response.widget_info(|| WidgetInfo::labeled(Role::Label, true, text));
        self.put(place, galley, color);
        place
    }

    /// Has a screen reader say `text` whenever it changes.
    pub fn announce(&mut self, region: &'static str, rect: Rect, text: &str, live: Live) {
        let id = self.ui.scope_id().with(region);
        let response = self.ui.interact(rect, id, Sense::hover());
        response.widget_info(|| WidgetInfo::labeled(Role::Label, true, text));
        self.ui
            .ctx()
            .accesskit_node_builder(id, |node| node.set_live(live));
    }

    pub fn icon(&self, rect: Rect, icon: Icon, size: f32, color: Color32) {
        let text = char::from(icon).to_string();
        self.ui.painter().text(
            rect.center(),
            Align2::CENTER_CENTER,
            text,
            theme::icons(size),
            color,
        );
    }

    /// By how many points what is in a rectangle was pulled down.
    pub fn pulled(&self, rect: Rect) -> f32 {
        let id = self
            .ui
            .scope_id()
            .with(("pulled", rect.min.x.to_bits(), rect.min.y.to_bits()));
        let response = self.ui.interact(rect, id, Sense::DRAG);
        let wheel = match response.hovered() {
            true => self.ui.input(|input| input.smooth_scroll_delta().y),
            false => 0.0,
        };
        response.drag_delta().y + wheel
    }

    /// Something that can be touched, named for whoever cannot see it. True when it was pressed.
    pub fn touch(&mut self, rect: Rect, name: &str) -> (bool, bool) {
        let id = Id::unique((name, rect.min.x.to_bits(), rect.min.y.to_bits()));
        let response = self.ui.interact(rect, id, Sense::CLICK);
        response.widget_info(|| WidgetInfo::labeled(Role::Button, true, name));
        (response.clicked(), response.is_pointer_button_down_on())
    }

    /// The fill, the words, the key and the edge of a button.
    fn colors(&self, kind: ButtonKind) -> (Color32, Color32, Color32, Color32) {
        let p = self.look;
        match kind {
            ButtonKind::Plain => (p.surface, p.ink, p.ink_soft, p.edge),
            ButtonKind::Chosen => (p.ink, p.surface, p.surface, p.ink),
            ButtonKind::Go => (p.go, p.on_go, p.on_go, p.go),
            ButtonKind::Money => (p.money_wash, p.money, p.money, p.money),
            ButtonKind::Card => (p.choice, p.on_choice, p.on_choice, p.choice),
            ButtonKind::OnGo => (p.on_go, p.go, p.go, p.on_go),
            ButtonKind::Idle => (p.canvas, p.ink_soft, p.ink_soft, p.edge),
        }
    }

    /// Draws a button; true when it was pressed.
    pub fn button(&mut self, rect: Rect, button: &Button<'_>) -> bool {
        let (clicked, down) = self.touch(rect, button.label);
        let (fill, words, key, edge) = self.colors(button.kind);
        let fill = match (down, button.kind) {
            (true, ButtonKind::Plain) => self.look.pressed,
            (true, _) => fill.gamma_multiply(0.85),
            (false, _) => fill,
        };
        self.framed(rect, fill, edge, self.look.line);
        let mark = button.key.as_ref();
        let mark = mark.map(|name| self.key_mark(rect, name, key));
        let mut inner = rect.shrink2(vec2(theme::SPACE_S, theme::SPACE_XS));
        if let Some(mark) = mark.filter(|_| rect.height() < FLAT) {
            inner.max.x = mark.left() - theme::SPACE_XS;
        }
        let font = theme::strong(button.size);
        let rows = if button.label.contains(' ') { 2 } else { 1 };
        let place = match button.icon {
            Some(icon) if rect.height() >= 56.0 && rect.height() < 82.0 => {
                let at = Rect::from_min_size(inner.min + vec2(2.0, 2.0), vec2(24.0, 24.0));
                self.icon(at, icon, 21.0, key);
                let below = inner.with_min_y(inner.center().y + 2.0);
                self.words(below, Align2::LEFT_CENTER, button.label, &font, words, 1)
            }
            Some(icon) => {
                let wide = button.size * 1.5;
                let at = Rect::from_min_size(
                    pos2(
                        inner.left() + theme::SPACE_XS,
                        inner.center().y - wide / 2.0,
                    ),
                    vec2(wide, wide),
                );
                self.icon(at, icon, button.size * 1.25, key);
                let beside = inner.with_min_x(at.right() + theme::SPACE_S);
                // Under the key, where both would touch.
                let top = if button.key.is_some() && rect.height() < 82.0 {
                    14.0
                } else {
                    0.0
                };
                let beside = beside.with_min_y(beside.top() + top);
                let at = Align2::LEFT_CENTER;
                self.words(beside, at, button.label, &font, words, rows)
            }
            None => self.words(
                inner,
                Align2::CENTER_CENTER,
                button.label,
                &font,
                words,
                rows,
            ),
        };
        if mark.is_some_and(|mark| mark.intersect(place).is_positive()) {
            self.cut.borrow_mut().push(button.label.to_owned());
        }
        clicked
    }

    /// A button with a picture in place of its name.
    pub fn icon_button(&mut self, rect: Rect, name: &str, icon: Icon) -> bool {
        let (clicked, down) = self.touch(rect, name);
        let fill = if down {
            self.look.pressed
        } else {
            self.look.surface
        };
        self.framed(rect, fill, self.look.edge, self.look.line);
        self.icon(rect, icon, 22.0, self.look.ink);
        clicked
    }

    /// Words that are part of something named already. Answers where they are.
    pub fn words(
        &self,
        rect: Rect,
        align: Align2,
        text: &str,
        font: &FontId,
        color: Color32,
        rows: usize,
    ) -> Rect {
        let galley = self.galley(align, text, font, color, rect.width(), rows);
        let place = align.align_size_within_rect(galley.size(), rect);
        self.put(place, galley, color);
        place
    }

    /// Rows that are centred begin left of their own origin.
    fn put(&self, place: Rect, galley: Arc<Galley>, color: Color32) {
        let origin = place.min - galley.rect.min.to_vec2();
        self.ui.painter().galley(origin, galley, color);
    }

    /// The key that does the same, small in the corner. Answers where it is.
    pub fn key_mark(&self, rect: Rect, name: &str, color: Color32) -> Rect {
        let font = theme::strong(theme::SIZE_KEY);
        let galley = self.galley(Align2::LEFT_TOP, name, &font, color, 80.0, 1);
        let size = galley.size() + vec2(10.0, 3.0);
        let top = match rect.height() < FLAT {
            true => rect.center().y - size.y / 2.0,
            false => rect.top() + 6.0,
        };
        let min = pos2(rect.right() - size.x - 7.0, top);
        let frame = Rect::from_min_size(min, size);
        let stroke = Stroke::new(1.0, color);
        self.ui
            .painter()
            .rect_stroke(frame, theme::RADIUS_SMALL, stroke, StrokeKind::Inside);
        self.ui
            .painter()
            .galley(min + vec2(5.0, 1.5), galley, color);
        frame
    }

    /// A button of the command table that does its action.
    pub fn command(&mut self, rect: Rect, action: Action, kind: ButtonKind) {
        let row = info(action);
        let mut button = Button::new(self.say(row.text)).icon(row.icon).kind(kind);
        button.key = row.key.map(|key| key.name());
        if self.button(rect, &button) {
            self.out.push(Message::Do(action));
        }
    }

    /// Goods as people know them: a picture, or two letters.
    pub fn picture(&mut self, rect: Rect, name: &str) {
        match picture_of(name) {
            Some(picture) => {
                if let Some(texture) = self.texture(picture.name, picture.png) {
                    let whole = Rect::from_min_max(pos2(0.0, 0.0), pos2(1.0, 1.0));
                    self.ui
                        .painter()
                        .image(texture.id(), rect, whole, Color32::WHITE);
                }
            }
            None => {
                self.fill(rect, theme::RADIUS, self.look.choice_wash);
                let font = theme::strong(rect.height() * 0.42);
                let letters = initials(name);
                self.words(
                    rect,
                    Align2::CENTER_CENTER,
                    &letters,
                    &font,
                    self.look.choice_ink,
                    1,
                );
            }
        }
    }

    /// A picture as the screen has it, read once.
    fn texture(&self, name: &'static str, png: &[u8]) -> Option<TextureHandle> {
        let id = Id::unique(("picture", name));
        if let Some(known) = self.ui.data(|data| data.get_temp::<TextureHandle>(id)) {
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

/// Whether a row ends in the middle of a word. Scripts without capitals may end a row anywhere.
fn breaks_word(galley: &Galley) -> bool {
    let ends = galley.rows.iter().filter(|row| !row.ends_with_newline);
    let mut last: Vec<Option<char>> = ends.map(|row| row.text().chars().next_back()).collect();
    last.pop();
    let is_cased = |c: char| c.is_lowercase() || c.is_uppercase();
    last.into_iter().flatten().any(is_cased)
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
    match frame.color_type {
        png::ColorType::Rgba => Some(ColorImage::from_rgba_unmultiplied(size, &pixels)),
        png::ColorType::GrayscaleAlpha => {
            let wide = pixels
                .chunks_exact(2)
                .flat_map(|pixel| [pixel[0], pixel[0], pixel[0], pixel[1]]);
            Some(ColorImage::from_rgba_unmultiplied(
                size,
                &wide.collect::<Vec<u8>>(),
            ))
        }
        _ => None,
    }
}
