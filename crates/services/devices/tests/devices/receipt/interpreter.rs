//! An ESC/POS interpreter for tests that turns bytes into printed dots. It was written only from the command
//! reference and shares no code with the encoder, so the two cannot hide each other's bugs.
//!
//! Like real printers, the interpreter starts in Kanji mode with code page 437, so the encoder must change
//! both settings.

use encoding_rs::{GB18030, WINDOWS_1252};
use font8x8::{BASIC_FONTS, LATIN_FONTS, UnicodeFonts as _};

/// The size of a font A character and the height of a row, in dots.
const CHAR_SIZE: (usize, usize) = (12, 24);
const ROW_HEIGHT: usize = 32;

/// An element of a printout.
#[derive(Debug, PartialEq, Eq)]
pub enum Part {
    Text(String),
    Barcode(String),
    /// An image, given as the index of its first row and its height in dots.
    Image(usize, usize),
}

/// The printed output, and the state of the printer that produces it.
#[derive(Default)]
pub struct Printout {
    /// The dots in row-major order. `true` is black.
    pub dots: Vec<Vec<bool>>,
    pub parts: Vec<Part>,
    pub is_cut: bool,
    /// The paper width in dots.
    width: usize,
    row_text: String,
    is_kanji_mode: bool,
    code_table: u8,
    is_centered: bool,
    is_bold: bool,
    /// The character height multiplier.
    height_scale: usize,
}

/// Interprets ESC/POS bytes for paper that is `width` dots wide.
pub fn print(bytes: &[u8], width: usize) -> Printout {
    let mut printer = Printout {
        width,
        is_kanji_mode: true,
        height_scale: 1,
        ..Printout::default()
    };
    let mut rest = bytes;
    while !rest.is_empty() {
        rest = printer.execute(rest);
    }
    assert_eq!(printer.row_text, "", "the last row is not terminated");
    printer
}

impl Printout {
    /// Executes one command and returns the remaining bytes.
    fn execute<'b>(&mut self, bytes: &'b [u8]) -> &'b [u8] {
        match bytes {
            [0x1B, b'@', rest @ ..] => {
                self.is_kanji_mode = true;
                self.code_table = 0;
                self.is_centered = false;
                self.is_bold = false;
                self.height_scale = 1;
                rest
            }
            [0x1C, b'.', rest @ ..] => {
                self.is_kanji_mode = false;
                rest
            }
            [0x1B, b't', table, rest @ ..] => {
                self.code_table = *table;
                rest
            }
            [0x1B, b'a', place @ 0..=1, rest @ ..] => {
                assert_eq!(
                    self.row_text, "",
                    "justification is ignored in the middle of a row"
                );
                self.is_centered = *place == 1;
                rest
            }
            [0x1B, b'E', on, rest @ ..] => {
                self.is_bold = on & 1 == 1;
                rest
            }
            [0x1D, b'!', size @ 0..=7, rest @ ..] => {
                self.height_scale = usize::from(*size) + 1;
                rest
            }
            [0x1D, b'h' | b'w' | b'H', _, rest @ ..] => rest,
            [0x1D, b'k', 73, length, rest @ ..] => {
                let (code, rest) = rest.split_at(usize::from(*length));
                self.barcode(code);
                rest
            }
            [0x1D, b'v', b'0', 0, xl, xh, yl, yh, rest @ ..] => {
                let [across, down] = [[*xl, *xh], [*yl, *yh]].map(u16::from_le_bytes);
                let (dots, rest) = rest.split_at(usize::from(across) * usize::from(down));
                self.draw_image(dots, usize::from(across));
                rest
            }
            [0x1D, b'V', 66, _, rest @ ..] => {
                self.is_cut = true;
                rest
            }
            [0x1B, b'd', rows, rest @ ..] => {
                self.feed(usize::from(*rows) * ROW_HEIGHT);
                rest
            }
            [0x0A, rest @ ..] => {
                self.row();
                rest
            }
            [first @ 0x81..=0xFE, second, rest @ ..] if self.is_kanji_mode => {
                let bytes = [*first, *second];
                self.row_text.push_str(&GB18030.decode(&bytes).0);
                rest
            }
            [letter @ 0x20..=0xFF, rest @ ..] => {
                match (*letter, self.code_table) {
                    (0x20..=0x7E, _) => self.row_text.push(char::from(*letter)),
                    (_, 16) => self.row_text.push_str(&WINDOWS_1252.decode(&[*letter]).0),
                    _ => self.row_text.push('\u{fffd}'),
                }
                rest
            }
            _ => panic!(
                "not a universally supported command: {:02x?}",
                &bytes[..bytes.len().min(8)]
            ),
        }
    }

    fn feed(&mut self, rows: usize) {
        let white = vec![false; self.width];
        self.dots.extend(vec![white; rows]);
    }

    fn row(&mut self) {
        let row_text = std::mem::take(&mut self.row_text);
        let count = row_text.chars().count();
        let free = self.width.checked_sub(count * CHAR_SIZE.0);
        let free = free.unwrap_or_else(|| panic!("too wide for the paper: {row_text}"));
        let left = if self.is_centered { free / 2 } else { 0 };
        let top = self.dots.len();
        self.feed(ROW_HEIGHT * self.height_scale);
        for (place, letter) in row_text.chars().enumerate() {
            self.draw_char(letter, left + place * CHAR_SIZE.0, top);
        }
        self.parts.push(Part::Text(row_text));
    }

    fn draw_char(&mut self, letter: char, left: usize, top: usize) {
        const UNKNOWN: [u8; 8] = [0x7E, 0x42, 0x42, 0x42, 0x42, 0x42, 0x7E, 0];
        let glyph = BASIC_FONTS.get(letter).or_else(|| LATIN_FONTS.get(letter));
        let glyph = glyph.unwrap_or(UNKNOWN);
        for y in 0..CHAR_SIZE.1 * self.height_scale {
            for x in 0..CHAR_SIZE.0 {
                let bits = glyph[y * 8 / (CHAR_SIZE.1 * self.height_scale)];
                let at = x * 8 / CHAR_SIZE.0;
                let before = x.saturating_sub(1) * 8 / CHAR_SIZE.0;
                let is_black = bits >> at & 1 == 1 || self.is_bold && bits >> before & 1 == 1;
                self.dots[top + y][left + x] |= is_black;
            }
        }
    }

    /// Draws a placeholder of the barcode's size. Whether it is scannable is not tested here.
    fn barcode(&mut self, code: &[u8]) {
        let text = code.strip_prefix(b"{B").expect("code set B");
        let text = String::from_utf8(text.to_vec()).expect("ASCII");
        let width = 2 * (11 * (text.len() + 3) + 2);
        let free = self
            .width
            .checked_sub(width)
            .expect("the barcode fits the paper");
        let top = self.dots.len();
        self.feed(64 + ROW_HEIGHT);
        for row in &mut self.dots[top..top + 64] {
            for bar in row[free / 2..free / 2 + width].chunks_mut(4) {
                bar[..2].fill(true);
            }
        }
        self.parts.push(Part::Barcode(text));
    }

    fn draw_image(&mut self, dots: &[u8], across: usize) {
        assert_eq!(self.row_text, "", "an image must start a row");
        let free = self
            .width
            .checked_sub(across * 8)
            .expect("the image fits the paper");
        let left = if self.is_centered { free / 2 } else { 0 };
        let top = self.dots.len();
        self.feed(dots.len() / across);
        for (row, bytes) in self.dots[top..].iter_mut().zip(dots.chunks(across)) {
            for (x, dot) in row[left..left + across * 8].iter_mut().enumerate() {
                *dot = bytes[x / 8] >> (7 - x % 8) & 1 == 1;
            }
        }
        self.parts.push(Part::Image(top, dots.len() / across));
    }

    pub fn to_png(&self) -> Vec<u8> {
        let side = |dots: usize| u32::try_from(dots).expect("the printout size fits in u32");
        let width = side(self.dots[0].len());
        let height = side(self.dots.len());
        let mut file = Vec::new();
        let mut encoder = png::Encoder::new(&mut file, width, height);
        encoder.set_color(png::ColorType::Grayscale);
        let mut writer = encoder.write_header().expect("the header is valid");
        let shades = self
            .dots
            .iter()
            .flatten()
            .map(|dot| if *dot { 0 } else { 255 });
        writer
            .write_image_data(&shades.collect::<Vec<u8>>())
            .expect("the data matches the image size");
        writer.finish().expect("the PNG file is complete");
        file
    }
}
