//! Text and bars at fixed positions, for labels and for documents on office paper.
//!
//! Lengths are in dots of 1/8 mm, as on a 203 dpi printer. The origin is the top left corner.

use unicode_width::UnicodeWidthChar as _;

use crate::document::TextRow;
use crate::raster::fill_path;
use crate::typeset::{HanVariant, draw_row, transform_path};
use crate::{Align, Bitmap, Emphasis};

pub(crate) const DOTS_PER_MM: f32 = 8.0;

/// A size of office paper.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Paper {
    A4,
    Letter,
}

impl Paper {
    /// Returns the usual size in a country.
    pub fn of(country: Option<catalog::CountryCode>) -> Paper {
        let uses_letter = country.is_none_or(|it| ["US", "CA", "MX"].contains(&it.as_str()));
        if uses_letter {
            Paper::Letter
        } else {
            Paper::A4
        }
    }

    /// Returns the width and the height in dots.
    pub(crate) fn size(self) -> (f32, f32) {
        let (width_mm, height_mm) = match self {
            Paper::A4 => (210.0, 297.0),
            Paper::Letter => (215.9, 279.4),
        };
        (width_mm * DOTS_PER_MM, height_mm * DOTS_PER_MM)
    }
}

/// The font of a text in a PDF file. Every character fits into its column in any of them.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Face {
    Fixed,
    FixedBold,
    Sans,
    SansBold,
}

/// One line of text.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct TextMark {
    pub left: u32,
    pub baseline: u32,
    /// The width of one character. Capitals are about 1.2 times as tall.
    pub column: u32,
    pub face: Face,
    pub text: String,
}

impl TextMark {
    /// Returns the text as a row, and that row's number of columns.
    pub fn to_row(&self) -> (TextRow, usize) {
        let emphasis = match self.face {
            Face::Fixed | Face::Sans => Emphasis::Plain,
            Face::FixedBold | Face::SansBold => Emphasis::Bold,
        };
        (
            TextRow::new(Align::Left, emphasis, self.text.clone()),
            columns_of(&self.text).max(1),
        )
    }
}

/// A black rectangle.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) struct BarMark {
    pub left: u32,
    pub top: u32,
    pub width: u32,
    pub height: u32,
}

#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct Canvas {
    pub texts: Vec<TextMark>,
    pub bars: Vec<BarMark>,
}

impl Canvas {
    /// Adds another canvas, with its corner at a position.
    pub fn place(&mut self, other: &Canvas, left: u32, top: u32) {
        let texts = other.texts.iter().cloned();
        self.texts.extend(texts.map(|it| TextMark {
            left: it.left + left,
            baseline: it.baseline + top,
            ..it
        }));

        let bars = other.bars.iter();
        self.bars.extend(bars.map(|it| BarMark {
            left: it.left + left,
            top: it.top + top,
            ..*it
        }));
    }

    /// Draws the canvas dot by dot, with the system's fonts.
    pub fn to_bitmap(&self, (width, height): (u32, u32)) -> Bitmap {
        let mut path = Vec::new();
        for text in &self.texts {
            let (row, columns) = text.to_row();
            let outlines = draw_row(&row, columns, HanVariant::default());
            let [left, baseline, column] =
                [text.left, text.baseline, text.column].map(|dots| dots as f32);

            // Bold text is drawn twice, a little apart.
            let shifts: &[f32] = if row.emphasis == Emphasis::Bold {
                &[0.0, 0.08]
            } else {
                &[0.0]
            };
            for shift in shifts {
                path.extend(transform_path(&outlines, |x, y| {
                    (left + (x + shift) * column, baseline - y * column)
                }));
            }
        }

        let mut bitmap = fill_path(path.into_iter(), width, height);
        for bar in &self.bars {
            for y in bar.top..height.min(bar.top + bar.height) {
                for x in bar.left..width.min(bar.left + bar.width) {
                    bitmap.set_black(x, y);
                }
            }
        }
        bitmap
    }

    pub fn text(&mut self, (left, baseline): (u32, u32), column: u32, face: Face, text: &str) {
        let text = text.replace(char::is_control, " ");
        if !text.trim().is_empty() {
            self.texts.push(TextMark {
                left,
                baseline,
                column,
                face,
                text,
            });
        }
    }
}

pub(crate) fn columns_of(text: &str) -> usize {
    text.chars().map(|c| c.width().unwrap_or(0)).sum()
}

/// Splits a text after as many characters as fit into a number of columns.
pub(crate) fn split_at_column(text: &str, columns: usize) -> (&str, &str) {
    let mut used = 0;
    let end = text.char_indices().find(|(_, c)| {
        used += c.width().unwrap_or(0);
        used > columns
    });
    text.split_at(end.map_or(text.len(), |(at, _)| at))
}
