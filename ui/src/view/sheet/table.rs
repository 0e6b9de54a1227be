//! Draws a table. A row is as high as its highest cell.

use std::sync::Arc;

use egui::{Align, Align2, Galley, Rect, Role, WidgetInfo, vec2};

use super::pen::{CONTROL_HEIGHT, Pen, below};
use crate::sheet::{PageTable, TableCell, TableRow, Tone};
use crate::theme::{self, SPACE_L, SPACE_M, SPACE_S, SPACE_XL, SPACE_XS};
use crate::view::layout::top_strip;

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

impl Pen<'_, '_> {
    pub fn show_table(&mut self, area: Rect, table: &PageTable) -> f32 {
        if table.rows.is_empty() {
            let font = theme::body_text();
            let galley = self.layout(table.empty_text, &font, area.width(), Align::Center);
            let height = self.paint(below(area, SPACE_XL), galley, self.ink(Tone::Muted));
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
            let title = self.layout(column.title, &font, span.right - span.left, span.align);
            used = used.max(self.paint(span.within(area), title, self.ink(Tone::Muted)));
        }
        if used > 0.0 {
            used += SPACE_S;
        }

        for row in &table.rows {
            if used > 0.0 {
                let color = self.c.palette.divider;
                self.c
                    .fill_rect(top_strip(below(area, used), 1.0), 0.0, color);
                used += 1.0;
            }
            used += self.show_row(below(area, used), &spans, row);
        }

        used
    }

    /// Lays out the text and the detail of a cell.
    fn layout_cell(&self, span: Span, cell: &TableCell) -> Vec<Arc<Galley>> {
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
                    self.open.error(&field.id).unwrap_or_default(),
                    theme::small_text(),
                )]
            }
            TableCell::Button(_) => Vec::new(),
        };

        let parts = parts.iter().filter(|(text, _)| !text.is_empty());
        let width = span.right - span.left;
        parts
            .map(|(text, font)| self.layout(text, font, width, span.align))
            .collect()
    }

    fn show_row(&mut self, area: Rect, spans: &[Span], row: &TableRow) -> f32 {
        let cells = spans.iter().zip(&row.cells).map(|(span, cell)| {
            let texts = self.layout_cell(*span, cell);
            let text_height: f32 = texts.iter().map(|galley| galley.size().y).sum();
            let (height, padding) = match cell {
                TableCell::Text { .. } => (text_height, SPACE_S),
                _ => (CONTROL_HEIGHT + text_height, SPACE_XS),
            };
            (height, padding, texts, span, cell)
        });
        let cells: Vec<_> = cells.collect();

        let least = if row.id.is_some() {
            CONTROL_HEIGHT
        } else {
            ROW_HEIGHT_MIN
        };
        let heights = cells
            .iter()
            .map(|(height, padding, ..)| height + 2.0 * padding);
        let rect = top_strip(area, heights.fold(least, f32::max));

        self.show_row_background(rect.expand2(vec2(SPACE_M - 2.0, 0.0)), row);
        for (height, _, texts, span, cell) in cells {
            let mut place = below(span.within(rect), (rect.height() - height) / 2.0);
            let mut tone = match cell {
                TableCell::Text { tone, .. } => *tone,
                TableCell::Field(field) => {
                    place = below(place, self.show_control(place, field));
                    Tone::Error
                }
                TableCell::Button(button) => {
                    let size = vec2(self.button_width(button).min(place.width()), CONTROL_HEIGHT);
                    let align = Align2([span.align, Align::Min]);
                    self.button(align.align_size_within_rect(size, place), button);
                    Tone::Normal
                }
            };

            for galley in texts {
                place = below(place, self.paint(place, galley, self.ink(tone)));
                tone = Tone::Muted;
            }
        }

        rect.height()
    }

    fn show_row_background(&mut self, rect: Rect, row: &TableRow) {
        let p = self.c.palette;
        if row.is_selected {
            self.c
                .draw_frame(rect, p.accent_bg, p.accent, p.border_width);
        }

        let Some(id) = &row.id else {
            return;
        };
        let info = WidgetInfo::labeled(Role::Button, true, row.label());
        if self.touch_target(rect, id, &info) {
            self.c.fill_rounded(rect, p.pressed);
        }

        let chevron = rect.with_min_x(rect.right() - SPACE_XL - SPACE_M);
        self.c.draw_icon(
            chevron,
            lucide_icons::Icon::ChevronRight,
            20.0,
            p.text_muted,
        );
        self.ring(id, rect.shrink2(vec2(2.0, 4.0)));
    }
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
