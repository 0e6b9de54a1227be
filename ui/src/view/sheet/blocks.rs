//! Draws the blocks of a column. Each function draws at the top of `area` and returns the height it used.

use egui::{Align, Align2, Color32, Rect, pos2, vec2};
use itertools::izip;
use lucide_icons::Icon;

use super::pen::{Pen, below, columns, flow};
use crate::fit::BANK_CARD_SIZE_MM;
use crate::sheet::{Figure, PageBlock, SheetButton, Tone};
use crate::theme::{self, SPACE_L, SPACE_M, SPACE_S, SPACE_XL, SPACE_XS};
use crate::view::layout::{bottom_strip, top_strip};
use crate::view::notice::show_callout;
use crate::view::qr_code::QrShape;

const FIELD_WIDTH_MIN: f32 = 170.0;
const NUMBER_WIDTH_MIN: f32 = 130.0;
const FIGURE_WIDTH_MIN: f32 = 160.0;
const TILE_WIDTH_MIN: f32 = 260.0;
const TILE_HEIGHT_MIN: f32 = 72.0;
const QR_SIZE: f32 = 260.0;

impl Pen<'_, '_> {
    pub fn show_blocks<'b>(
        &mut self,
        area: Rect,
        blocks: impl IntoIterator<Item = &'b PageBlock>,
    ) -> f32 {
        let mut used = 0.0;
        for block in blocks {
            let is_heading = matches!(block, PageBlock::Heading(_));
            if is_heading && used > 0.0 {
                used += SPACE_S;
            }
            let height = self.show_block(below(area, used), block);
            if height > 0.0 {
                used += height + if is_heading { SPACE_S } else { SPACE_L };
            }
        }
        (used - SPACE_L).max(0.0)
    }

    fn show_block(&mut self, area: Rect, block: &PageBlock) -> f32 {
        match block {
            PageBlock::Heading(text) => {
                let font = theme::bold_font(theme::FONT_SIZE_NAME);
                self.write(area, text, &font, Tone::Normal)
            }
            PageBlock::Text(text, tone @ (Tone::Normal | Tone::Muted)) => {
                self.write(area, text, &theme::body_text(), *tone)
            }
            PageBlock::Text(text, tone) => show_callout(self.c, area, "", text, *tone),
            PageBlock::Hero {
                icon,
                tone,
                title,
                text,
            } => self.show_hero(area, *icon, *tone, title, text),

            PageBlock::Figures(figures) => {
                self.show_grid(area, figures, FIGURE_WIDTH_MIN, Self::show_figures)
            }
            PageBlock::Facts(facts) => self.show_facts(area, facts),
            PageBlock::Fields(all) if all.iter().all(|field| field.kind.is_numeric()) => {
                self.show_grid(area, all, NUMBER_WIDTH_MIN, Self::show_fields)
            }
            PageBlock::Fields(all) => self.show_grid(area, all, FIELD_WIDTH_MIN, Self::show_fields),
            PageBlock::PageTable(content) => self.show_table(area, content),

            PageBlock::Buttons(buttons) => {
                let (places, height) = flow(area, buttons.iter().map(|b| self.button_width(b)));
                for (place, button) in places.into_iter().zip(buttons) {
                    self.button(place, button);
                }
                height
            }
            PageBlock::Tiles(tiles) => {
                self.show_grid(area, tiles, TILE_WIDTH_MIN, Self::show_tiles)
            }

            PageBlock::QrCode(text) => self.show_qr_code(area, text),
            PageBlock::CardFrame(width) => {
                let width = f32::from(*width) / self.c.ui.ctx().zoom_factor();
                let frame =
                    Rect::from_min_size(area.min, BANK_CARD_SIZE_MM * width / BANK_CARD_SIZE_MM.x);
                let (fill, edge) = self.c.wash(Tone::Info);
                self.c
                    .draw_frame(frame, fill, edge, theme::FOCUS_RING_WIDTH);
                frame.height()
            }

            PageBlock::Code(code) => {
                let place = top_strip(area, 104.0);
                let (fill, ink) = self.c.wash(Tone::Info);
                self.c.fill_rounded(place, fill);
                let inner = place.shrink(SPACE_L);
                let fitting =
                    inner.width() / self.text_width(code, &theme::bold_font(100.0)) * 98.0;
                let font = theme::bold_font(fitting.min(60.0).floor());
                self.c
                    .draw_label(inner, Align2::CENTER_CENTER, code, font, ink);
                place.height()
            }

            PageBlock::Tape(text) => self.show_tape(area, text),
            PageBlock::Columns(all) => {
                let places = columns(area, all.len(), SPACE_XL * 2.0);
                let heights = places
                    .zip(all)
                    .map(|(place, blocks)| self.show_blocks(place, blocks));
                heights.fold(0.0, f32::max)
            }
        }
    }

    /// Draws items in rows of equal cells that are at least `width_min` wide.
    fn show_grid<T>(
        &mut self,
        area: Rect,
        items: &[T],
        width_min: f32,
        show_row: fn(&mut Self, &[Rect], &[T]) -> f32,
    ) -> f32 {
        let fitting = (((area.width() + SPACE_M) / (width_min + SPACE_M)) as usize).max(1);
        let per_row = items
            .len()
            .div_ceil(items.len().div_ceil(fitting).max(1))
            .max(1);
        let mut used = 0.0;
        for row in items.chunks(per_row) {
            let places: Vec<Rect> = columns(below(area, used), per_row, SPACE_M).collect();
            used += show_row(self, &places, row) + SPACE_M;
        }
        (used - SPACE_M).max(0.0)
    }

    fn show_hero(&mut self, area: Rect, icon: Icon, tone: Tone, title: &str, text: &str) -> f32 {
        const RADIUS: f32 = 38.0;
        let (fill, ink) = self.c.wash(tone);
        let center = pos2(area.center().x, area.top() + SPACE_L + RADIUS);
        self.c.ui.painter().circle_filled(center, RADIUS, fill);
        self.c.draw_icon(Rect::from_pos(center), icon, RADIUS, ink);
        let mut used = 2.0 * (SPACE_L + RADIUS);
        let width = area.width().min(640.0);
        let parts = [
            (title, theme::bold_font(26.0), Tone::Normal),
            (text, theme::body_text(), Tone::Muted),
        ];
        for (text, font, tone) in parts {
            let galley = self.layout(text, &font, width, Align::Center);
            used += self.paint(below(area, used), galley, self.ink(tone)) + SPACE_S;
        }
        used
    }

    fn show_figures(&mut self, places: &[Rect], figures: &[Figure]) -> f32 {
        const VALUE_HEIGHT: f32 = 42.0;
        let font = theme::small_text();
        let width = places[0].width() - 2.0 * SPACE_L;
        let labels: Vec<_> = figures
            .iter()
            .map(|f| self.layout(&f.label, &font, width, Align::Min))
            .collect();
        let label_height = labels.iter().map(|g| g.size().y).fold(0.0, f32::max);
        let height = label_height + VALUE_HEIGHT + 2.0 * SPACE_M;

        for (place, figure, label) in izip!(places, figures, labels) {
            let (fill, ink) = self.c.wash(figure.tone);
            let card = top_strip(*place, height);
            self.c.draw_frame(card, fill, self.c.palette.divider, 1.0);

            let inner = card.shrink2(vec2(SPACE_L, SPACE_M));
            self.paint(inner, label, ink);
            let fitting = width / self.text_width(&figure.value, &theme::bold_font(100.0)) * 98.0;
            let font = theme::bold_font(fitting.clamp(theme::FONT_SIZE_BODY, 32.0).floor());
            let place = bottom_strip(inner, VALUE_HEIGHT);
            self.c
                .draw_paragraph(place, Align2::LEFT_CENTER, &figure.value, font, ink, 2);
        }

        height
    }

    fn show_facts(&mut self, area: Rect, facts: &[Figure]) -> f32 {
        let size = theme::FONT_SIZE_BODY;
        let mut used = 0.0;
        for (i, fact) in facts.iter().enumerate() {
            if i > 0 {
                let rule = top_strip(below(area, used + SPACE_S), 1.0);
                self.c.fill_rect(rule, 0.0, self.c.palette.divider);
                used += 2.0 * SPACE_S + 1.0;
            }

            let label_width = self.text_width(&fact.label, &theme::text(size));
            let room = area.width() - label_width.min(area.width() * 0.45) - SPACE_L;
            let value = self.layout(&fact.value, &theme::bold_font(size), room, Align::Max);
            let row = below(area, used);
            let label = row.with_max_x(row.right() - value.size().x - SPACE_M);
            let left = self.write(label, &fact.label, &theme::text(size), Tone::Muted);
            used += self.paint(row, value, self.ink(fact.tone)).max(left);
        }
        used
    }

    fn show_tiles(&mut self, places: &[Rect], tiles: &[SheetButton]) -> f32 {
        const TILE_ICON_SIZE: f32 = 30.0;
        let indent =
            |tile: &SheetButton| SPACE_L + tile.icon.map_or(0.0, |_| TILE_ICON_SIZE + SPACE_L);
        let texts = tiles.iter().map(|tile| {
            let width = places[0].width() - indent(tile) - SPACE_L;
            let label = self.layout(&tile.label, &theme::bold_font(19.0), width, Align::Min);
            let detail = self.layout(&tile.detail, &theme::small_text(), width, Align::Min);
            let detail_height = if tile.detail.is_empty() {
                0.0
            } else {
                detail.size().y + SPACE_XS
            };
            (label.size().y + detail_height, label, detail)
        });
        let texts: Vec<_> = texts.collect();

        let heights = texts.iter().map(|(height, ..)| height + 2.0 * SPACE_L);
        let height = heights.fold(TILE_HEIGHT_MIN, f32::max);

        for (place, tile, (text_height, label, detail)) in izip!(places, tiles, texts) {
            let rect = top_strip(*place, height);
            let ink = self.button_frame(rect, tile);
            let is_plain = ink == self.c.palette.text;

            if let Some(icon) = tile.icon {
                let center = pos2(
                    rect.left() + SPACE_L + TILE_ICON_SIZE / 2.0,
                    rect.center().y,
                );
                let color = if is_plain { self.ink(Tone::Info) } else { ink };
                self.c
                    .draw_icon(Rect::from_pos(center), icon, TILE_ICON_SIZE, color);
            }

            let at = rect.min + vec2(indent(tile), (height - text_height) / 2.0);
            let label_place = Rect::from_min_size(at, label.size());
            self.c.paint_galley(label_place, label, ink);
            let color = if is_plain { self.ink(Tone::Muted) } else { ink };
            self.paint(
                below(label_place, label_place.height() + SPACE_XS),
                detail,
                color,
            );
        }

        height
    }

    fn show_qr_code(&mut self, area: Rect, text: &str) -> f32 {
        let size = egui::Vec2::splat(QR_SIZE.min(area.width()));
        let place = Align2::CENTER_TOP.align_size_within_rect(size, area);
        if let Some(code) = QrShape::encode(text) {
            self.c
                .fill_rect(place, theme::CORNER_RADIUS_SMALL, Color32::WHITE);
            code.draw(self.c, place);
        }
        place.height()
    }

    /// Draws printed text at the minimum size, whatever the text scale, because its lines cannot wrap.
    fn show_tape(&mut self, area: Rect, text: &str) -> f32 {
        let font = theme::mono_font(theme::FONT_SIZE_SMALL / self.c.text_scale);
        let galley = self.layout(text.trim_end(), &font, f32::INFINITY, Align::Min);
        let place = Align2::CENTER_TOP.align_size_within_rect(galley.size(), area);
        self.paint(place, galley, self.ink(Tone::Normal))
    }
}
