//! Draws the blocks of a column. Each function draws at the top of `area` and returns the height it used.

use egui::{Align, Align2, Color32, Rect, pos2, vec2};
use lucide_icons::Icon;

use super::pen::{Pen, below, columns, flow, top};
use super::{fields, table};
use crate::fit::BANK_CARD_SIZE_MM;
use crate::sheet::{Figure, PageBlock, SheetButton, Tone};
use crate::theme::{self, SPACE_L, SPACE_M, SPACE_S, SPACE_XL, SPACE_XS};
use crate::view::layout::bottom_strip;
use crate::view::notice::show_callout;
use crate::view::qr_code::QrShape;

const FIELD_WIDTH_MIN: f32 = 170.0;
const NUMBER_WIDTH_MIN: f32 = 130.0;
const FIGURE_WIDTH_MIN: f32 = 160.0;
const TILE_WIDTH_MIN: f32 = 260.0;
const TILE_HEIGHT_MIN: f32 = 72.0;
const QR_SIZE: f32 = 260.0;

pub fn show_all<'b>(
    pen: &mut Pen<'_, '_>,
    area: Rect,
    blocks: impl IntoIterator<Item = &'b PageBlock>,
) -> f32 {
    let mut used = 0.0;
    for block in blocks {
        if matches!(block, PageBlock::Heading(_)) && used > 0.0 {
            used += SPACE_S;
        }
        let height = show(pen, below(area, used), block);
        if height > 0.0 {
            used += height
                + if matches!(block, PageBlock::Heading(_)) {
                    SPACE_S
                } else {
                    SPACE_L
                };
        }
    }
    (used - SPACE_L).max(0.0)
}

fn show(pen: &mut Pen<'_, '_>, area: Rect, block: &PageBlock) -> f32 {
    match block {
        PageBlock::Heading(text) => {
            let font = theme::bold_font(theme::FONT_SIZE_NAME);
            pen.write(area, text, &font, pen.ink(Tone::Normal))
        }
        PageBlock::Text(text, tone @ (Tone::Normal | Tone::Muted)) => {
            pen.write(area, text, &theme::body_text(), pen.ink(*tone))
        }
        PageBlock::Text(text, tone) => show_callout(pen.c, area, "", text, *tone),
        PageBlock::Hero {
            icon,
            tone,
            title,
            text,
        } => show_hero(pen, area, (*icon, *tone), title, text),
        PageBlock::Figures(figures) => {
            show_grid(pen, area, figures, FIGURE_WIDTH_MIN, show_figures)
        }
        PageBlock::Facts(facts) => show_facts(pen, area, facts),
        PageBlock::Fields(all) if all.iter().all(|field| field.kind.is_numeric()) => {
            show_grid(pen, area, all, NUMBER_WIDTH_MIN, fields::show_row)
        }
        PageBlock::Fields(all) => show_grid(pen, area, all, FIELD_WIDTH_MIN, fields::show_row),
        PageBlock::PageTable(content) => table::show(pen, area, content),
        PageBlock::Buttons(buttons) => {
            let (places, height) = flow(area, buttons.iter().map(|b| pen.button_width(b)));
            for (place, button) in places.into_iter().zip(buttons) {
                pen.button(place, button);
            }
            height
        }
        PageBlock::Tiles(tiles) => show_grid(pen, area, tiles, TILE_WIDTH_MIN, show_tiles),
        PageBlock::QrCode(text) => show_qr_code(pen, area, text),
        PageBlock::CardFrame(width) => {
            let width = f32::from(*width) / pen.c.ui.ctx().zoom_factor();
            let frame =
                Rect::from_min_size(area.min, BANK_CARD_SIZE_MM * width / BANK_CARD_SIZE_MM.x);
            let (fill, edge) = pen.c.wash(Tone::Info);
            pen.c.draw_frame(frame, fill, edge, theme::FOCUS_RING_WIDTH);
            frame.height()
        }
        PageBlock::Code(code) => {
            let place = top(area, 104.0);
            let (fill, ink) = pen.c.wash(Tone::Info);
            pen.c.fill_rounded(place, fill);
            let inner = place.shrink(SPACE_L);
            let fitting = inner.width() / pen.text_width(code, &theme::bold_font(100.0)) * 98.0;
            let font = theme::bold_font(fitting.min(60.0).floor());
            pen.c
                .draw_label(inner, Align2::CENTER_CENTER, code, font, ink);
            place.height()
        }
        PageBlock::Tape(text) => show_tape(pen, area, text),
        PageBlock::Columns(all) => {
            let places = columns(area, all.len(), SPACE_XL * 2.0);
            let heights = places
                .zip(all)
                .map(|(place, blocks)| show_all(pen, place, blocks));
            heights.fold(0.0, f32::max)
        }
    }
}

/// Draws items in rows of equal cells that are at least `width_min` wide.
fn show_grid<T>(
    pen: &mut Pen<'_, '_>,
    area: Rect,
    items: &[T],
    width_min: f32,
    show_row: fn(&mut Pen<'_, '_>, &[Rect], &[T]) -> f32,
) -> f32 {
    let fitting = (((area.width() + SPACE_M) / (width_min + SPACE_M)) as usize).max(1);
    let per_row = items
        .len()
        .div_ceil(items.len().div_ceil(fitting).max(1))
        .max(1);
    let mut used = 0.0;
    for row in items.chunks(per_row) {
        let places: Vec<Rect> = columns(below(area, used), per_row, SPACE_M).collect();
        used += show_row(pen, &places, row) + SPACE_M;
    }
    (used - SPACE_M).max(0.0)
}

fn show_hero(
    pen: &mut Pen<'_, '_>,
    area: Rect,
    (icon, tone): (Icon, Tone),
    title: &str,
    text: &str,
) -> f32 {
    const RADIUS: f32 = 38.0;
    let (fill, ink) = pen.c.wash(tone);
    let center = pos2(area.center().x, area.top() + SPACE_L + RADIUS);
    pen.c.ui.painter().circle_filled(center, RADIUS, fill);
    pen.c.draw_icon(Rect::from_pos(center), icon, RADIUS, ink);
    let mut used = 2.0 * (SPACE_L + RADIUS);
    let width = area.width().min(640.0);
    let parts = [
        (title, theme::bold_font(26.0), Tone::Normal),
        (text, theme::body_text(), Tone::Muted),
    ];
    for (text, font, tone) in parts {
        let galley = pen.layout(text, &font, width, Align::Center);
        used += pen.paint(below(area, used), galley, pen.ink(tone)) + SPACE_S;
    }
    used
}

fn show_figures(pen: &mut Pen<'_, '_>, places: &[Rect], figures: &[Figure]) -> f32 {
    const VALUE_HEIGHT: f32 = 42.0;
    let font = theme::small_text();
    let width = places[0].width() - 2.0 * SPACE_L;
    let labels = figures
        .iter()
        .map(|f| pen.layout(&f.label, &font, width, Align::Min));
    let labels: Vec<_> = labels.collect();
    let label_height = labels.iter().map(|g| g.size().y).fold(0.0, f32::max);
    let height = label_height + VALUE_HEIGHT + 2.0 * SPACE_M;
    for ((place, figure), label) in places.iter().zip(figures).zip(labels) {
        let (fill, ink) = pen.c.wash(figure.tone);
        let card = top(*place, height);
        pen.c.draw_frame(card, fill, pen.c.palette.divider, 1.0);
        let inner = card.shrink2(vec2(SPACE_L, SPACE_M));
        pen.paint(inner, label, ink);
        let fitting = width / pen.text_width(&figure.value, &theme::bold_font(100.0)) * 98.0;
        let font = theme::bold_font(fitting.clamp(theme::FONT_SIZE_BODY, 32.0).floor());
        let place = bottom_strip(inner, VALUE_HEIGHT);
        pen.c
            .draw_paragraph(place, Align2::LEFT_CENTER, &figure.value, font, ink, 2);
    }
    height
}

fn show_facts(pen: &mut Pen<'_, '_>, area: Rect, facts: &[Figure]) -> f32 {
    let size = theme::FONT_SIZE_BODY;
    let mut used = 0.0;
    for (i, fact) in facts.iter().enumerate() {
        if i > 0 {
            let rule = top(below(area, used + SPACE_S), 1.0);
            pen.c.fill_rect(rule, 0.0, pen.c.palette.divider);
            used += 2.0 * SPACE_S + 1.0;
        }
        let label_width = pen.text_width(&fact.label, &theme::text(size));
        let room = area.width() - label_width.min(area.width() * 0.45) - SPACE_L;
        let value = pen.layout(&fact.value, &theme::bold_font(size), room, Align::Max);
        let row = below(area, used);
        let label = row.with_max_x(row.right() - value.size().x - SPACE_M);
        let left = pen.write(label, &fact.label, &theme::text(size), pen.ink(Tone::Muted));
        used += pen.paint(row, value, pen.ink(fact.tone)).max(left);
    }
    used
}

fn show_tiles(pen: &mut Pen<'_, '_>, places: &[Rect], tiles: &[SheetButton]) -> f32 {
    const TILE_ICON_SIZE: f32 = 30.0;
    let indent = |tile: &SheetButton| SPACE_L + tile.icon.map_or(0.0, |_| TILE_ICON_SIZE + SPACE_L);
    let texts = tiles.iter().map(|tile| {
        let width = places[0].width() - indent(tile) - SPACE_L;
        let label = pen.layout(&tile.label, &theme::bold_font(19.0), width, Align::Min);
        let detail = pen.layout(&tile.detail, &theme::small_text(), width, Align::Min);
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
    for ((place, tile), (text_height, label, detail)) in places.iter().zip(tiles).zip(texts) {
        let rect = top(*place, height);
        let ink = pen.button_frame(rect, tile);
        let is_plain = ink == pen.c.palette.text;
        if let Some(icon) = tile.icon {
            let center = pos2(
                rect.left() + SPACE_L + TILE_ICON_SIZE / 2.0,
                rect.center().y,
            );
            let color = if is_plain { pen.ink(Tone::Info) } else { ink };
            pen.c
                .draw_icon(Rect::from_pos(center), icon, TILE_ICON_SIZE, color);
        }
        let at = rect.min + vec2(indent(tile), (height - text_height) / 2.0);
        let label_place = Rect::from_min_size(at, label.size());
        pen.c.paint_galley(label_place, label, ink);
        let color = if is_plain { pen.ink(Tone::Muted) } else { ink };
        pen.paint(
            below(label_place, label_place.height() + SPACE_XS),
            detail,
            color,
        );
    }
    height
}

fn show_qr_code(pen: &mut Pen<'_, '_>, area: Rect, text: &str) -> f32 {
    let size = egui::Vec2::splat(QR_SIZE.min(area.width()));
    let place = Align2::CENTER_TOP.align_size_within_rect(size, area);
    if let Some(code) = QrShape::encode(text) {
        pen.c
            .fill_rect(place, theme::CORNER_RADIUS_SMALL, Color32::WHITE);
        code.draw(pen.c, place);
    }
    place.height()
}

/// Draws printed text at the minimum size, whatever the text scale, because its lines cannot wrap.
fn show_tape(pen: &mut Pen<'_, '_>, area: Rect, text: &str) -> f32 {
    let font = theme::mono_font(theme::FONT_SIZE_SMALL / pen.c.text_scale);
    let galley = pen.layout(text.trim_end(), &font, f32::INFINITY, Align::Min);
    let place = Align2::CENTER_TOP.align_size_within_rect(galley.size(), area);
    pen.paint(place, galley, pen.ink(Tone::Normal))
}
