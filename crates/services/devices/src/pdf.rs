//! Renders a document as a PDF file for email or archiving. The page is as wide as a paper roll.
//!
//! The file uses the standard PDF fonts, so no fonts are embedded. If a row contains characters that the
//! standard fonts lack, the row is drawn as outlines from the system fonts. Such rows remain searchable.
//! Source: ISO 32000-1.

use harfrust::font::glyph::outline::PathElement;
use itertools::Itertools;
use pdf_writer::{Content, Finish, Name, Pdf, Rect, Ref, Str, TextStr};
use unicode_width::UnicodeWidthStr as _;

use crate::barcode::encode_code_128;
use crate::canvas::{Canvas, Face, TextMark};
use crate::code_page::encode_char;
use crate::document::TextRow;
use crate::qr::Qr;
use crate::typeset::{HanVariant, RenderedRow, render_row, transform_path};
use crate::{Align, Bitmap, Block, Document, Emphasis, RECEIPT_COLUMNS};

/// The width of an 80 mm roll. All lengths are in points (1/72 inch).
const PAGE_WIDTH: f32 = 226.77;
const MARGIN: f32 = 12.0;
/// The maximum page height. A longer document is split into several pages.
const PAGE_HEIGHT_MAX: f32 = 14_000.0;
/// The width of a Courier character, as a fraction of the font size.
const CHAR_WIDTH: f32 = 0.6;
const LEADING: f32 = 1.25;
const BARCODE_HEIGHT: f32 = 28.0;
/// The maximum width of a barcode module.
const MODULE_WIDTH_MAX: f32 = 1.2;
/// The size of a QR code module.
const QR_MODULE: f32 = 2.0;
/// The size of an image dot, which is 1/8 mm.
const DOT: f32 = 72.0 / 25.4 / 8.0;

const PLAIN: Name<'static> = Name(b"F1");
const BOLD: Name<'static> = Name(b"F2");

const FONT_SIZE: f32 = (PAGE_WIDTH - 2.0 * MARGIN) / (RECEIPT_COLUMNS as f32 * CHAR_WIDTH);

fn height_of_row(row: &TextRow) -> f32 {
    FONT_SIZE * LEADING * vertical_scale(row.emphasis)
}

/// Returns the vertical scale factor for text with this emphasis.
fn vertical_scale(emphasis: Emphasis) -> f32 {
    match emphasis {
        Emphasis::Plain | Emphasis::Bold => 1.0,
        Emphasis::Tall => 2.0,
    }
}

fn block_height(block: &Block) -> f32 {
    let row = FONT_SIZE * LEADING;
    match block {
        Block::Barcode(_) => BARCODE_HEIGHT + 1.5 * row,
        Block::Qr(text) => {
            Qr::encode(text).map_or(0.0, |qr| qr.modules_per_side() as f32 * QR_MODULE + row)
        }
        Block::Image(bitmap) => bitmap.height() as f32 * DOT + 0.5 * row,
        _ => block
            .to_rows(RECEIPT_COLUMNS)
            .iter()
            .map(height_of_row)
            .sum(),
    }
}

/// Renders a PDF file with the given title.
pub fn render(document: &Document, title: &str) -> Vec<u8> {
    let mut ids = (1..).map(Ref::new);
    let mut next = || ids.next().expect("the range of object ids is unbounded");
    let catalog = next();
    let tree = next();
    let info = next();
    let plain = next();
    let bold = next();
    let pages = pages(document.blocks());
    let han = HanVariant::detect(document);
    let refs = pages.iter().map(|_| (next(), next())).collect_vec();
    let mut pdf = Pdf::new();
    pdf.catalog(catalog).pages(tree);
    pdf.document_info(info)
        .title(TextStr(title))
        .producer(TextStr("Lanemesh"));
    let count = i32::try_from(refs.len()).expect("the page count fits in i32");
    pdf.pages(tree)
        .kids(refs.iter().map(|(page, _)| *page))
        .count(count);
    for (font, name) in [(plain, Name(b"Courier")), (bold, Name(b"Courier-Bold"))] {
        pdf.type1_font(font)
            .base_font(name)
            .encoding_predefined(Name(b"WinAnsiEncoding"));
    }
    for (blocks, (page_ref, content_ref)) in pages.into_iter().zip(refs) {
        let images = blocks
            .iter()
            .filter_map(|block| match block {
                Block::Image(bitmap) => Some(bitmap),
                _ => None,
            })
            .enumerate()
            .map(|(index, bitmap)| (image_name(index), image(&mut pdf, next(), bitmap)))
            .collect_vec();
        let total_height = blocks.iter().map(block_height).sum::<f32>() + 2.0 * MARGIN;
        let mut page = pdf.page(page_ref);
        page.media_box(Rect::new(0.0, 0.0, PAGE_WIDTH, total_height));
        page.parent(tree);
        page.contents(content_ref);
        let mut resources = page.resources();
        resources.fonts().pair(PLAIN, plain).pair(BOLD, bold);
        if !images.is_empty() {
            let pairs = images
                .iter()
                .map(|(name, image)| (Name(name.as_bytes()), *image));
            resources.x_objects().pairs(pairs);
        }
        resources.finish();
        page.finish();
        pdf.stream(content_ref, &content(blocks, total_height, han));
    }
    pdf.finish()
}

/// The resource name and the standard font of each [`Face`].
const FACES: [(Name<'static>, Name<'static>); 4] = [
    (PLAIN, Name(b"Courier")),
    (BOLD, Name(b"Courier-Bold")),
    (Name(b"F3"), Name(b"Helvetica")),
    (Name(b"F4"), Name(b"Helvetica-Bold")),
];
/// The width to which Helvetica is condensed, so that its capitals are no wider than Courier's on average.
const SANS_SCALE: f32 = 0.88;

/// Renders one page for each canvas. The pages' width and height are in dots.
pub(crate) fn render_canvases(
    pages: &[Canvas],
    (width, height): (f32, f32),
    title: &str,
) -> Vec<u8> {
    let mut ids = (1..).map(Ref::new);
    let mut next = || ids.next().expect("the range of object ids is unbounded");
    let [catalog, tree, info] = [next(), next(), next()];
    let fonts = FACES.map(|_| next());
    let refs = pages.iter().map(|_| (next(), next())).collect_vec();

    let mut pdf = Pdf::new();
    // A label only fits its sheet at the actual size.
    pdf.catalog(catalog)
        .pages(tree)
        .viewer_preferences()
        .pair(Name(b"PrintScaling"), Name(b"None"));
    pdf.document_info(info)
        .title(TextStr(title))
        .producer(TextStr("Lanemesh"));
    let count = i32::try_from(refs.len()).expect("the page count fits in i32");
    pdf.pages(tree)
        .kids(refs.iter().map(|(page, _)| *page))
        .count(count);
    for (font, (_, name)) in fonts.into_iter().zip(FACES) {
        pdf.type1_font(font)
            .base_font(name)
            .encoding_predefined(Name(b"WinAnsiEncoding"));
    }

    for (canvas, (page_ref, content_ref)) in pages.iter().zip(refs) {
        let mut page = pdf.page(page_ref);
        page.media_box(Rect::new(0.0, 0.0, width * DOT, height * DOT));
        page.parent(tree).contents(content_ref);
        page.resources()
            .fonts()
            .pairs(FACES.map(|it| it.0).into_iter().zip(fonts));
        page.finish();

        let mut content = Content::new();
        content.transform([DOT, 0.0, 0.0, DOT, 0.0, height * DOT]);
        for bar in &canvas.bars {
            content.rect(
                bar.left as f32,
                -(bar.top as f32),
                bar.width as f32,
                -(bar.height as f32),
            );
        }
        if !canvas.bars.is_empty() {
            content.fill_nonzero();
        }
        for text in &canvas.texts {
            draw_text_mark(&mut content, text);
        }
        pdf.stream(content_ref, &content.finish());
    }
    pdf.finish()
}

/// Draws text on a page whose unit is a dot, and whose origin is its top left corner.
fn draw_text_mark(content: &mut Content, mark: &TextMark) {
    let [left, baseline, column] = [mark.left, mark.baseline, mark.column].map(|dots| dots as f32);
    let (row, columns) = mark.to_row();
    let emphasis = row.emphasis;

    match render_row(row, columns, HanVariant::default()) {
        RenderedRow::Text(row) => {
            let letters = row.left.chars().filter_map(encode_char).collect_vec();
            let scale = if matches!(mark.face, Face::Sans | Face::SansBold) {
                SANS_SCALE
            } else {
                1.0
            };
            content
                .begin_text()
                .set_font(FACES[mark.face as usize].0, column / CHAR_WIDTH)
                .set_text_matrix([scale, 0.0, 0.0, 1.0, left, -baseline])
                .show(Str(&letters))
                .end_text();
        }
        RenderedRow::Outlines(path) => {
            // `draw_outlines` draws at a receipt's margin and size.
            let scale = column / (CHAR_WIDTH * FONT_SIZE);
            content.save_state().transform([
                scale,
                0.0,
                0.0,
                scale,
                left - MARGIN * scale,
                -baseline,
            ]);
            draw_outlines(content, 0.0, &path, emphasis);
            content.restore_state();
        }
    }
}

/// Returns the resource name for the image at `index` on a page.
fn image_name(index: usize) -> String {
    format!("P{index}")
}

fn image(pdf: &mut Pdf, id: Ref, bitmap: &Bitmap) -> Ref {
    let dots = bitmap.rows().flatten().copied().collect_vec();
    let side = |dots| i32::try_from(dots).expect("an image is no larger than the page");
    let mut image = pdf.image_xobject(id, &dots);
    image
        .width(side(bitmap.width()))
        .height(side(bitmap.height()))
        .bits_per_component(1);
    image.color_space().device_gray();
    // A set bit is black.
    image.decode([1.0, 0.0]);
    id
}

/// Splits the blocks into pages. There is always at least one page.
fn pages(blocks: &[Block]) -> Vec<&[Block]> {
    let mut pages = Vec::new();
    let mut from = 0;
    let mut total_height = 0.0;
    for (index, block) in blocks.iter().enumerate() {
        if total_height + block_height(block) + 2.0 * MARGIN > PAGE_HEIGHT_MAX {
            pages.push(&blocks[from..index]);
            from = index;
            total_height = 0.0;
        }
        total_height += block_height(block);
    }
    pages.push(&blocks[from..]);
    pages
}

fn content(blocks: &[Block], total_height: f32, han: HanVariant) -> Vec<u8> {
    let mut content = Content::new();
    let mut top = total_height - MARGIN;
    let mut names = (0..).map(image_name);
    for block in blocks {
        let bottom = top - block_height(block);
        match block {
            Block::Barcode(text) => {
                draw_barcode(&mut content, top - BARCODE_HEIGHT, text);
                let row = TextRow::new(Align::Center, Emphasis::Plain, text.clone());
                text_row(&mut content, bottom, row, han);
            }
            Block::Qr(text) => qr(&mut content, top, text),
            Block::Image(bitmap) => {
                let width = bitmap.width() as f32 * DOT;
                let total_height = bitmap.height() as f32 * DOT;
                let left = (PAGE_WIDTH - width) / 2.0;
                let name = names.next().unwrap_or_default();
                content
                    .save_state()
                    .transform([width, 0.0, 0.0, total_height, left, top - total_height])
                    .x_object(Name(name.as_bytes()))
                    .restore_state();
            }
            _ => {
                let mut top = top;
                for row in block.to_rows(RECEIPT_COLUMNS) {
                    top -= height_of_row(&row);
                    text_row(&mut content, top, row, han);
                }
            }
        }
        top = bottom;
    }
    content.finish().into_vec()
}

fn text_row(content: &mut Content, bottom: f32, row: TextRow, han: HanVariant) {
    // The baseline is slightly above the bottom of the row.
    let base = bottom + FONT_SIZE * 0.3;
    let emphasis = row.emphasis;
    let text = row.to_padded_string(RECEIPT_COLUMNS);
    match render_row(row, RECEIPT_COLUMNS, han) {
        RenderedRow::Text(row) => draw_text(content, base, &row),
        RenderedRow::Outlines(path) => {
            let mut mark = content.begin_marked_content_with_properties(Name(b"Span"));
            mark.properties().actual_text(TextStr(text.trim()));
            mark.finish();
            draw_outlines(content, base, &path, emphasis);
            content.end_marked_content();
        }
    }
}

fn draw_text(content: &mut Content, base: f32, row: &TextRow) {
    let text = row.to_padded_string(RECEIPT_COLUMNS);
    let free = RECEIPT_COLUMNS.saturating_sub(text.width()) as f32 * CHAR_WIDTH * FONT_SIZE;
    let left = match row.align {
        Align::Left => MARGIN,
        Align::Center => MARGIN + free / 2.0,
    };
    let font = match row.emphasis {
        Emphasis::Plain => PLAIN,
        Emphasis::Bold | Emphasis::Tall => BOLD,
    };
    let letters = text.chars().filter_map(encode_char).collect_vec();
    content
        .begin_text()
        .set_font(font, FONT_SIZE)
        .set_text_matrix([1.0, 0.0, 0.0, vertical_scale(row.emphasis), left, base])
        .show(Str(&letters))
        .end_text();
}

/// Fills a path whose coordinates are measured in column widths.
fn draw_outlines(content: &mut Content, base: f32, path: &[PathElement], emphasis: Emphasis) {
    let column = CHAR_WIDTH * FONT_SIZE;
    let up = column * vertical_scale(emphasis);
    let mut at = (0.0, 0.0);
    for element in transform_path(path, |x, y| (MARGIN + x * column, base + y * up)) {
        at = match element {
            PathElement::MoveTo { x, y } => {
                content.move_to(x, y);
                (x, y)
            }
            PathElement::LineTo { x, y } => {
                content.line_to(x, y);
                (x, y)
            }
            PathElement::QuadTo { cx0, cy0, x, y } => {
                // PDF supports only cubic curves, so convert the quadratic curve to a cubic one.
                let towards = |from: f32, to: f32| from + (to - from) * 2.0 / 3.0;
                let x1 = towards(at.0, cx0);
                let y1 = towards(at.1, cy0);
                content.cubic_to(x1, y1, towards(x, cx0), towards(y, cy0), x, y);
                (x, y)
            }
            PathElement::CurveTo {
                cx0,
                cy0,
                cx1,
                cy1,
                x,
                y,
            } => {
                content.cubic_to(cx0, cy0, cx1, cy1, x, y);
                (x, y)
            }
            PathElement::Close => {
                content.close_path();
                at
            }
        };
    }
    match emphasis {
        Emphasis::Plain => content.fill_nonzero(),
        Emphasis::Bold | Emphasis::Tall => {
            content.set_line_width(FONT_SIZE * 0.04);
            content.fill_nonzero_and_stroke()
        }
    };
}

fn draw_barcode(content: &mut Content, bottom: f32, text: &str) {
    let Some(runs) = encode_code_128(text) else {
        return;
    };
    let modules: u16 = runs.iter().map(|run| u16::from(*run)).sum();
    let available = PAGE_WIDTH - 2.0 * MARGIN;
    let module = (available / f32::from(modules)).min(MODULE_WIDTH_MAX);
    let mut left = (PAGE_WIDTH - f32::from(modules) * module) / 2.0;
    for (index, run) in runs.iter().enumerate() {
        let width = f32::from(*run) * module;
        if index % 2 == 0 {
            content.rect(left, bottom, width, BARCODE_HEIGHT);
        }
        left += width;
    }
    content.fill_nonzero();
}

fn qr(content: &mut Content, top: f32, text: &str) {
    let Some(qr) = Qr::encode(text) else {
        return;
    };
    let left = (PAGE_WIDTH - qr.modules_per_side() as f32 * QR_MODULE) / 2.0;
    let top = top - FONT_SIZE * LEADING / 2.0;
    for (x, y, run) in qr.dark_runs() {
        let bottom = top - (y + 1) as f32 * QR_MODULE;
        let from = left + x as f32 * QR_MODULE;
        content.rect(from, bottom, run as f32 * QR_MODULE, QR_MODULE);
    }
    content.fill_nonzero();
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn long_documents_are_split_into_pages() {
        let check = |rows: usize, expected: usize| {
            let mut document = Document::default();
            for _ in 0..rows {
                document.push_line("Milk 1.99");
            }
            let pages = pages(document.blocks());
            assert_eq!(pages.len(), expected, "{rows} rows");
            assert_eq!(pages.iter().map(|page| page.len()).sum::<usize>(), rows);
            for page in pages {
                let total_height: f32 = page.iter().map(block_height).sum();
                assert!(total_height + 2.0 * MARGIN <= PAGE_HEIGHT_MAX);
            }
        };
        check(0, 1);
        check(1, 1);
        check(1_000, 1);
        check(5_000, 4);
    }
}
