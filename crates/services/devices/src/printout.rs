//! Lays out a document for a receipt printer, independently of the printer's commands.

use harfrust::font::glyph::outline::PathElement;

use crate::barcode::encode_code_128;
use crate::document::TextRow;
use crate::formats::{PrintMode, Roll};
use crate::qr::Qr;
use crate::typeset::{HanVariant, RenderedRow, draw_row, render_row, transform_path};
use crate::{Align, Bitmap, Block, Document, Emphasis, raster};

/// The column width and the row pitch, in dots.
pub(crate) const COLUMN_DOTS: u16 = 12;
pub(crate) const ROW_DOTS: u16 = 32;
/// The distance from the top of a row to its baseline, in dots.
const BASELINE_DOTS: u16 = 24;
/// The width of the narrowest bar and the height of a barcode, in dots.
const MODULE_DOTS: u32 = 2;
const BARCODE_DOTS: u32 = 64;

/// A horizontal part of a printout. Only [`PrintMode::Text`] uses text and barcodes.
pub(crate) enum Strip<'a> {
    /// A row whose characters are all in the code page.
    Text(TextRow),
    /// A Code 128 barcode that fits on the paper, with its text below.
    Barcode(&'a str),
    Image(Bitmap, Align),
    /// An empty row.
    Feed,
}

pub(crate) fn lay_out(document: &Document, roll: Roll) -> Vec<Strip<'_>> {
    let han = HanVariant::detect(document);
    let text = |row| text_strip(row, roll, han);
    let qr = |code| Qr::encode(code).map(|qr| Strip::Image(qr.to_bitmap(), Align::Center));

    let mut strips = Vec::new();
    for block in document.blocks() {
        match block {
            Block::Barcode(code) => {
                let has_code = |block: &Block| matches!(block, Block::Qr(qr) if qr.contains(code));
                match draw_barcode(code, roll) {
                    Some(_) if roll.mode == PrintMode::Text => {
                        strips.push(Strip::Barcode(code));
                        continue;
                    }
                    Some(bars) => strips.push(Strip::Image(bars, Align::Center)),
                    None if document.blocks().iter().any(has_code) => {}
                    None => strips.extend(qr(code)),
                }
                strips.push(text(TextRow::new(
                    Align::Center,
                    Emphasis::Plain,
                    code.clone(),
                )));
            }
            Block::Qr(code) => strips.extend(qr(code).into_iter().chain([Strip::Feed])),
            Block::Image(image) => strips.push(Strip::Image(image.clone(), Align::Center)),
            _ => strips.extend(block.to_rows(roll.columns).into_iter().map(text)),
        }
    }
    strips
}

fn text_strip(row: TextRow, roll: Roll, han: HanVariant) -> Strip<'static> {
    let emphasis = row.emphasis;
    let path = match roll.mode {
        PrintMode::Text => match render_row(row, roll.columns, han) {
            RenderedRow::Text(row) => return Strip::Text(row),
            RenderedRow::Outlines(path) => path,
        },
        PrintMode::Image | PrintMode::Star => draw_row(&row, roll.columns, han),
    };
    Strip::Image(fill_row(&path, emphasis, roll), Align::Left)
}

fn fill_row(path: &[PathElement], emphasis: Emphasis, roll: Roll) -> Bitmap {
    let taller = if emphasis == Emphasis::Tall { 2 } else { 1 };
    let [column, base] = [COLUMN_DOTS, BASELINE_DOTS * taller].map(f32::from);
    let up = column * f32::from(taller);
    let dots = transform_path(path, |x, y| (x * column, base - y * up));

    let width = u32::from(COLUMN_DOTS) * u32::try_from(roll.columns).expect("a row is short");
    let mut image = raster::fill_path(dots, width, u32::from(ROW_DOTS * taller));
    if emphasis != Emphasis::Plain {
        image.embolden();
    }
    image
}

/// Draws a Code 128 barcode. Returns `None` if a printer cannot encode the text or it is too wide for the paper.
fn draw_barcode(code: &str, roll: Roll) -> Option<Bitmap> {
    let runs = encode_code_128(code)?;
    let width = runs.iter().map(|run| u32::from(*run) * MODULE_DOTS).sum();
    // The print head can be up to one column wider than a row of text. ESC/POS reserves `{`.
    if width as usize > usize::from(COLUMN_DOTS) * (roll.columns + 1) || code.contains('{') {
        return None;
    }

    let mut image = Bitmap::new_white(width, BARCODE_DOTS);
    let mut left = 0;
    for (index, run) in runs.into_iter().enumerate() {
        let right = left + u32::from(run) * MODULE_DOTS;
        if index % 2 == 0 {
            for x in left..right {
                (0..BARCODE_DOTS).for_each(|y| image.set_black(x, y));
            }
        }
        left = right;
    }
    Some(image)
}
