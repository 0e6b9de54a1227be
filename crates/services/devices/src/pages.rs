//! A business document on office paper: a title, rows of text and one table.

use crate::canvas::{BarMark, Canvas, Face, Paper, columns_of, split_at_column};
use crate::pdf;

const MARGIN_DOTS: u32 = 130;
const COLUMN_DOTS: u32 = 14;
const ROW_DOTS: u32 = 36;

/// The widths of a table's columns in characters, and whether each is aligned on the right.
pub(crate) type Columns = [(usize, bool); 6];

/// Writes rows from the top of the page, and starts another page when one is full.
pub(crate) struct Pages<'a> {
    title: &'a str,
    paper: Paper,
    columns: Columns,
    done: Vec<Canvas>,
    page: Canvas,
    baseline: u32,
}

impl Pages<'_> {
    pub fn new(title: &str, paper: Paper, columns: Columns) -> Pages<'_> {
        let mut page = Canvas::default();
        page.text(
            (MARGIN_DOTS, MARGIN_DOTS + ROW_DOTS),
            2 * COLUMN_DOTS,
            Face::SansBold,
            title,
        );
        Pages {
            title,
            paper,
            columns,
            done: Vec::new(),
            page,
            baseline: MARGIN_DOTS + 2 * ROW_DOTS,
        }
    }

    /// Adds a text in as many rows as it needs.
    pub fn paragraph(&mut self, face: Face, mut text: &str) {
        let width = self.columns.iter().map(|(width, _)| width).sum();
        while !text.is_empty() {
            let (shown, rest) = wrap(text, width);
            self.break_if_full();
            self.row(face, shown);
            text = rest;
        }
    }

    pub fn skip_row(&mut self) {
        self.baseline += ROW_DOTS;
    }

    pub fn row(&mut self, face: Face, text: &str) {
        self.baseline += ROW_DOTS;
        self.page
            .text((MARGIN_DOTS, self.baseline), COLUMN_DOTS, face, text);
    }

    pub fn rule(&mut self) {
        let columns: usize = self.columns.iter().map(|(width, _)| width + 1).sum();
        let width = (columns as u32 - 1) * COLUMN_DOTS;
        self.page.bars.push(BarMark {
            left: MARGIN_DOTS,
            top: self.baseline + 12,
            width,
            height: 2,
        });
        self.baseline += 10;
    }

    /// Adds a row of the table. A cell that is too long continues below, so that no digit is lost.
    pub fn cells(&mut self, face: Face, mut cells: [&str; 6]) {
        while cells.iter().any(|cell| !cell.is_empty()) {
            let mut row = String::new();
            for (cell, (width, is_right)) in cells.iter_mut().zip(self.columns) {
                let (shown, rest) = wrap(cell, width);
                let padding = " ".repeat(width - columns_of(shown));
                row += &if is_right {
                    format!("{padding}{shown} ")
                } else {
                    format!("{shown}{padding} ")
                };
                *cell = rest;
            }
            self.row(face, row.trim_end());
        }
    }

    pub fn break_if_full(&mut self) -> bool {
        let is_full = self.baseline + 3 * ROW_DOTS > self.paper.size().1 as u32 - MARGIN_DOTS;
        if is_full {
            self.done.push(std::mem::take(&mut self.page));
            self.baseline = MARGIN_DOTS;
        }
        is_full
    }

    pub fn into_pdf(mut self) -> Vec<u8> {
        self.done.push(self.page);
        pdf::render_canvases(&self.done, self.paper.size(), self.title)
    }
}

/// Splits off the first row of a text, between two words if possible.
fn wrap(text: &str, columns: usize) -> (&str, &str) {
    let (shown, rest) = split_at_column(text, columns);
    match shown.rfind(' ') {
        Some(space) if !rest.is_empty() && !rest.starts_with(' ') && space > 0 => {
            (&text[..space], &text[space + 1..])
        }
        _ => (shown, rest.trim_start()),
    }
}
