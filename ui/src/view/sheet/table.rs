//! Draws a table. A row is as high as its highest cell.

use std::sync::Arc;

use egui::{Align, Align2, Galley, Rect, Role, WidgetInfo, vec2};

use super::fields;
use super::pen::{CONTROL_HEIGHT, Pen, below, top};
use crate::sheet::{PageTable, SheetInput, TableCell, TableRow, Tone};
use crate::theme::{self, SPACE_L, SPACE_M, SPACE_S, SPACE_XL, SPACE_XS};

const ROW_HEIGHT_MIN: f32 = 40.0;

/// The horizontal extent and alignment of a column.
#[derive(Clone, Copy)]
struct Span {
    left: f32,
    right: f32,
    align: Align,
}

impl Span {
    fn within(self, row: Rect) -> Rect {
        row.with_min_x(self.left).with_max_x(self.right)
    }
}

pub fn show(pen: &mut Pen<'_, '_>, area: Rect, table: &PageTable) -> f32 {
    if table.rows.is_empty() {
        let font = theme::body_text();
        let galley = pen.layout(&table.empty_text, &font, area.width(), Align::Center);
        let height = pen.paint(below(area, SPACE_XL), galley, pen.ink(Tone::Muted));
        return if height > 0.0 {
            height + 2.0 * SPACE_XL
        } else {
            0.0
        };
    }
    let has_chevrons = table.rows.iter().any(|row| row.id.is_some());
    let chevron = if has_chevrons {
        SPACE_XL + SPACE_XS
    } else {
        0.0
    };
    let spans = spans(area.with_max_x(area.right() - chevron), table);
    let font = theme::bold_font(theme::FONT_SIZE_SMALL);
    let mut used: f32 = 0.0;
    for (span, column) in spans.iter().zip(&table.columns) {
        let title = pen.layout(&column.title, &font, span.right - span.left, span.align);
        used = used.max(pen.paint(span.within(area), title, pen.ink(Tone::Muted)));
    }
    if used > 0.0 {
        used += SPACE_S;
    }
    for row in &table.rows {
        if used > 0.0 {
            let color = pen.c.palette.divider;
            pen.c.fill_rect(top(below(area, used), 1.0), 0.0, color);
            used += 1.0;
        }
        used += show_row(pen, below(area, used), &spans, row);
    }
    used
}

fn spans(area: Rect, table: &PageTable) -> Vec<Span> {
    let total: f32 = table.columns.iter().map(|column| column.weight).sum();
    let room = area.width() - SPACE_L * table.columns.len().saturating_sub(1) as f32;
    let mut left = area.left();
    let spans = table.columns.iter().map(|column| {
        let span = Span {
            left,
            right: left + room * column.weight / total,
            align: if column.is_right_aligned {
                Align::Max
            } else {
                Align::Min
            },
        };
        left = span.right + SPACE_L;
        span
    });
    spans.collect()
}

/// Lays out the text and the detail of a cell.
fn layout_cell(pen: &Pen<'_, '_>, span: Span, cell: &TableCell) -> Vec<Arc<Galley>> {
    let size = theme::FONT_SIZE_BODY;
    let parts = match cell {
        TableCell::Text { text, detail, .. } if !detail.is_empty() => {
            vec![
                (text.as_str(), theme::bold_font(size)),
                (detail, theme::small_text()),
            ]
        }
        TableCell::Text { text, .. } => vec![(text.as_str(), theme::text(size))],
        TableCell::Field(field) => {
            vec![(
                pen.open.error(&field.id).unwrap_or_default(),
                theme::small_text(),
            )]
        }
        TableCell::Button(_) => Vec::new(),
    };
    let parts = parts.iter().filter(|(text, _)| !text.is_empty());
    let width = span.right - span.left;
    parts
        .map(|(text, font)| pen.layout(text, font, width, span.align))
        .collect()
}

fn show_row(pen: &mut Pen<'_, '_>, area: Rect, spans: &[Span], row: &TableRow) -> f32 {
    let cells = spans.iter().zip(&row.cells).map(|(span, cell)| {
        let texts = layout_cell(pen, *span, cell);
        let text_height: f32 = texts.iter().map(|galley| galley.size().y).sum();
        let (height, padding) = match cell {
            TableCell::Text { .. } => (text_height, SPACE_S),
            _ => (CONTROL_HEIGHT + text_height, SPACE_XS),
        };
        (height, padding, texts)
    });
    let cells: Vec<_> = cells.collect();
    let least = if row.id.is_some() {
        CONTROL_HEIGHT
    } else {
        ROW_HEIGHT_MIN
    };
    let heights = cells
        .iter()
        .map(|(height, padding, _)| height + 2.0 * padding);
    let rect = top(area, heights.fold(least, f32::max));
    show_row_background(pen, rect.expand2(vec2(SPACE_M - 2.0, 0.0)), row);
    for ((span, cell), (height, _, texts)) in spans.iter().zip(&row.cells).zip(cells) {
        let mut place = below(span.within(rect), (rect.height() - height) / 2.0);
        let mut tone = match cell {
            TableCell::Text { tone, .. } => *tone,
            TableCell::Field(field) => {
                place = below(place, fields::show_control(pen, place, field));
                Tone::Error
            }
            TableCell::Button(button) => {
                let size = vec2(pen.button_width(button).min(place.width()), CONTROL_HEIGHT);
                let align = Align2([span.align, Align::Min]);
                pen.button(align.align_size_within_rect(size, place), button);
                Tone::Normal
            }
        };
        for galley in texts {
            place = below(place, pen.paint(place, galley, pen.ink(tone)));
            tone = Tone::Muted;
        }
    }
    rect.height()
}

fn show_row_background(pen: &mut Pen<'_, '_>, rect: Rect, row: &TableRow) {
    let p = pen.c.palette;
    if row.is_selected {
        pen.c
            .draw_frame(rect, p.accent_bg, p.accent, p.border_width);
    }
    let Some(id) = &row.id else {
        return;
    };
    let info = WidgetInfo::labeled(Role::Button, true, row.label());
    let response = pen.target(rect, (id, ""), &info);
    if response.clicked() {
        pen.emit(SheetInput::Touch(id.clone()));
    }
    if response.is_pointer_button_down_on() {
        pen.c.fill_rounded(rect, p.pressed);
    }
    let chevron = rect.with_min_x(rect.right() - SPACE_XL - SPACE_M);
    pen.c.draw_icon(
        chevron,
        lucide_icons::Icon::ChevronRight,
        20.0,
        p.text_muted,
    );
    pen.ring(id, rect.shrink2(vec2(2.0, 4.0)));
}
