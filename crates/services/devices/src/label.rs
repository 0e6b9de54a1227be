//! Shelf labels and item tags. A label is laid out once, and then printed on sheets, on a receipt printer or as ZPL.
//!
//! Lengths are in dots of 1/8 mm. A label never shows an earlier price, because many countries restrict which one may
//! be named.

use std::fmt::Write as _;

use catalog::{Gtin, Locale, NetUnit, ShelfLabel};
use i18n::printout;
use itertools::Itertools;

use crate::barcode::encode_ean_13;
use crate::canvas::{BarMark, Canvas, Face, Paper, columns_of};
use crate::document::wrap_text;
use crate::{Bitmap, Block, Document, pdf, typeset};

/// The size for which the layout is written. Other sizes scale it.
const BASE_SIZE: (u32, u32) = (384, 203);
/// The size of a label on a receipt printer, which fits a 58 mm roll.
const RECEIPT_SIZE: (u32, u32) = (384, 240);
/// The most labels in one job for a receipt printer, which also has receipts to print.
pub const RECEIPT_LABELS_MAX: usize = 100;
/// The width of an EAN-13 symbol and of its left quiet zone, in modules. Source: ISO/IEC 15420.
const EAN_MODULES: u32 = 95;
const QUIET_MODULES: u32 = 11;

/// The contents of a label or a tag.
#[derive(Clone, Debug)]
pub struct Label {
    pub name: String,
    /// The options of a variant, such as `Navy, XL`. It is empty for other items.
    pub options: String,
    /// The item's number, which is printed if there is no barcode.
    pub number: String,
    pub terms: ShelfLabel,
    pub barcode: Option<Gtin>,
    pub copies: usize,
}

/// A sheet of self-adhesive labels.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct LabelSheet {
    /// The best-known product with this layout.
    pub name: &'static str,
    pub paper: Paper,
    /// The number of columns and rows.
    pub grid: (u32, u32),
    /// The size of a label, the corner of the first one, and the distance between two corners, in tenths of a millimeter.
    pub size: (u32, u32),
    first: (u32, u32),
    pitch: (u32, u32),
}

/// The sheets that can be printed. Source: the makers' templates.
pub const SHEETS: [LabelSheet; 5] = [
    LabelSheet {
        name: "Avery 5160",
        paper: Paper::Letter,
        grid: (3, 10),
        size: (667, 254),
        first: (48, 127),
        pitch: (698, 254),
    },
    LabelSheet {
        name: "Avery 5163",
        paper: Paper::Letter,
        grid: (2, 5),
        size: (1016, 508),
        first: (41, 127),
        pitch: (1064, 508),
    },
    LabelSheet {
        name: "Avery L7160",
        paper: Paper::A4,
        grid: (3, 7),
        size: (635, 381),
        first: (72, 151),
        pitch: (660, 381),
    },
    LabelSheet {
        name: "Avery L7651",
        paper: Paper::A4,
        grid: (5, 13),
        size: (381, 212),
        first: (47, 107),
        pitch: (406, 212),
    },
    LabelSheet {
        name: "Zweckform 3475",
        paper: Paper::A4,
        grid: (3, 8),
        size: (700, 360),
        first: (0, 45),
        pitch: (700, 360),
    },
];

/// The sizes of the rolls for a ZPL printer, in tenths of a millimeter.
pub const ROLLS: [(u32, u32); 3] = [(572, 318), (508, 254), (381, 254)];

fn to_dots((x, y): (u32, u32)) -> (u32, u32) {
    let dots = |tenths: u32| (tenths * 8 + 5) / 10;
    (dots(x), dots(y))
}

impl LabelSheet {
    pub fn capacity(&self) -> usize {
        (self.grid.0 * self.grid.1) as usize
    }
}

/// Writes the rows of one label. Positions and character widths are given for [`BASE_SIZE`].
struct Layout {
    canvas: Canvas,
    size: (u32, u32),
}

impl Layout {
    fn scaled(&self, dots: u32) -> u32 {
        (dots * self.size.0 / BASE_SIZE.0).min(dots * self.size.1 / BASE_SIZE.1)
    }

    fn y(&self, dots: u32) -> u32 {
        dots * self.size.1 / BASE_SIZE.1
    }

    fn margin(&self) -> u32 {
        self.scaled(22)
    }

    fn width(&self) -> u32 {
        self.size.0 - 2 * self.margin()
    }

    fn columns(&self, column: u32) -> usize {
        (self.width() / self.scaled(column)) as usize
    }

    /// Writes text into the given part of a row. Text that is too long gets smaller, so that no digit is lost.
    fn write(
        &mut self,
        span: std::ops::Range<u32>,
        baseline: u32,
        column: u32,
        face: Face,
        text: &str,
    ) {
        let fitting = span.len() / columns_of(text).max(1);
        let column = self.scaled(column).min(fitting as u32).max(1);
        self.canvas.text(
            (self.margin() + span.start, self.y(baseline)),
            column,
            face,
            text,
        );
    }

    fn write_name(&mut self, label: &Label) {
        let mut rows = wrap_text(&label.name, self.columns(12)).into_iter();
        self.write(
            0..self.width(),
            30,
            12,
            Face::SansBold,
            &rows.next().unwrap_or_default(),
        );

        // The size and the color must not be cut off, so the rest of the name gets the room that they leave.
        let contents = label.terms.contents.map(|it| it.to_string());
        let details = [label.options.clone(), contents.unwrap_or_default()];
        let details = details.iter().filter(|it| !it.is_empty()).join("  ");
        let room = self.columns(11).saturating_sub(columns_of(&details) + 2);
        let rest = wrap_text(&rows.join(" "), room)
            .into_iter()
            .next()
            .filter(|_| room > 0)
            .unwrap_or_default();

        let face = if label.options.is_empty() {
            Face::Sans
        } else {
            Face::SansBold
        };
        self.write(
            0..self.width(),
            53,
            11,
            face,
            format!("{rest}  {details}").trim(),
        );
    }

    fn write_prices(&mut self, terms: &ShelfLabel, locale: Locale) {
        let price = locale.format_price(terms.shown_price());
        let middle = self.width() * 3 / 5;
        self.write(0..middle - self.scaled(8), 104, 33, Face::SansBold, &price);

        let unit_price = match terms
            .contents
            .and_then(|it| it.unit_price(terms.shown_price()))
        {
            _ if terms.unit.is_measured() => printout::LabelPerUnit {
                unit: terms.unit.symbol(),
            }
            .localize(locale),
            Some((price, NetUnit::Count)) => printout::LabelEach {
                price: locale.format_price(price),
            }
            .localize(locale),
            Some((price, unit)) => format!("{}/{}", locale.format_price(price), unit.symbol()),
            None => String::new(),
        };
        self.write(middle..self.width(), 104, 12, Face::SansBold, &unit_price);

        if let Some(deposit) = terms.deposit {
            let text = printout::LabelDeposit {
                amount: locale.format_price(deposit.into()),
            }
            .localize(locale);
            self.write(middle..self.width(), 80, 10, Face::Sans, &text);
        }

        if let Some(sale) = &terms.sale {
            let text = match sale
                .last_day
                .as_ref()
                .and_then(|day| day.parse::<model::BusinessDay>().ok())
            {
                Some(day) => printout::LabelSaleUntil {
                    day: locale.format_date(day),
                    price: locale.format_price(terms.price),
                }
                .localize(locale),
                None => printout::LABEL_SALE.localize(locale).to_owned(),
            };
            self.write(0..self.width(), 126, 10, Face::SansBold, &text);
        }
    }

    fn write_barcode(&mut self, label: &Label) {
        let Some((code, runs)) = label
            .barcode
            .and_then(|code| Some((code, encode_ean_13(code)?)))
        else {
            return self.write(0..self.width(), 170, 12, Face::Fixed, &label.number);
        };

        // A module is a whole number of dots, so that no printer has to round the bars.
        let module = (self.size.0 / (EAN_MODULES + 2 * QUIET_MODULES + 10)).clamp(2, 3);
        let top = self.y(if label.terms.sale.is_some() { 134 } else { 118 });
        let start = self.margin().max(QUIET_MODULES * module);

        let mut left = start;
        for (index, run) in runs.into_iter().enumerate() {
            let width = u32::from(run) * module;
            if index % 2 == 0 {
                self.canvas.bars.push(BarMark {
                    left,
                    top,
                    width,
                    height: self.y(174) - top,
                });
            }
            left += width;
        }
        self.write(
            start - self.margin()..left - self.margin(),
            191,
            10,
            Face::Fixed,
            &format!("{:013}", code.0),
        );
    }
}

fn lay_out(label: &Label, size: (u32, u32), locale: Locale) -> Canvas {
    let mut layout = Layout {
        canvas: Canvas::default(),
        size,
    };
    layout.write_name(label);
    layout.write_prices(&label.terms, locale);
    layout.write_barcode(label);
    layout.canvas
}

/// Renders sheets of labels. The first `skipped` places on the first sheet stay empty.
pub fn render_sheets(
    labels: &[Label],
    sheet: &LabelSheet,
    skipped: usize,
    locale: Locale,
) -> Vec<u8> {
    let mut pages = vec![Canvas::default()];
    let mut place = skipped % sheet.capacity();

    for label in labels {
        let canvas = lay_out(label, to_dots(sheet.size), locale);
        for _ in 0..label.copies {
            if place == sheet.capacity() {
                pages.push(Canvas::default());
                place = 0;
            }

            let (row, column) = (place as u32 / sheet.grid.0, place as u32 % sheet.grid.0);
            let (left, top) = to_dots((
                sheet.first.0 + column * sheet.pitch.0,
                sheet.first.1 + row * sheet.pitch.1,
            ));
            pages
                .last_mut()
                .expect("there is a page")
                .place(&canvas, left, top);
            place += 1;
        }
    }
    pdf::render_canvases(&pages, sheet.paper.size(), sheet.name)
}

/// Returns whether this machine has a font for [`receipt_images`] and [`render_zpl`].
pub fn can_draw_text() -> bool {
    typeset::missing_glyphs("0Aa").is_empty()
}

/// Draws each copy of each label for a receipt printer.
pub fn receipt_images(labels: &[Label], locale: Locale) -> Vec<Bitmap> {
    let copies = |label: &Label| {
        vec![lay_out(label, RECEIPT_SIZE, locale).to_bitmap(RECEIPT_SIZE); label.copies]
    };
    labels.iter().flat_map(copies).collect()
}

/// Returns the job that prints up to [`RECEIPT_LABELS_MAX`] [`receipt_images`], with lines to cut along.
pub fn receipt_document(images: Vec<Bitmap>, locale: Locale) -> Document {
    let mut document = Document::new(locale);
    for image in images.into_iter().take(RECEIPT_LABELS_MAX) {
        document.push(Block::Image(image));
        document.push(Block::Rule);
    }
    document
}

/// Renders each label as an image (`^GF`), which needs none of the printer's fonts. `roll` is one of [`ROLLS`].
///
/// Source: Zebra's ZPL II Programming Guide.
pub fn render_zpl(labels: &[Label], roll: (u32, u32), locale: Locale) -> String {
    let size = to_dots(roll);
    let formats = labels.iter().filter(|it| it.copies > 0).map(|label| {
        let image = lay_out(label, size, locale).to_bitmap(size);
        let row_bytes = image.bytes_per_row();
        let bytes = row_bytes * size.1 as usize;
        format!(
            "^XA^PW{}^LL{}^LH0,0^FO0,0^GFA,{bytes},{bytes},{row_bytes},{}^FS^PQ{}^XZ\n",
            size.0,
            size.1,
            graphic_field(&image),
            label.copies
        )
    });
    formats.collect()
}

/// Writes an image in hexadecimal. A comma fills the rest of a row with white, and a colon repeats the previous row.
fn graphic_field(image: &Bitmap) -> String {
    let mut text = String::new();
    let mut previous = None;

    for row in image.rows() {
        if previous.replace(row) == Some(row) {
            text.push(':');
            continue;
        }

        let used = row
            .iter()
            .rposition(|byte| *byte != 0)
            .map_or(0, |last| last + 1);
        for byte in &row[..used] {
            write!(text, "{byte:02X}").expect("writing to a string cannot fail");
        }
        if used < row.len() {
            text.push(',');
        }
    }
    text
}
