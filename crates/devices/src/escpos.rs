//! A document as ESC/POS bytes.
//!
//! Source: Epson, ESC/POS Command Reference; each command below is named as it is there. Only commands that
//! printers of other makes understand are used.

use harfrust::font::glyph::outline::PathElement;

use crate::code_page::byte;
use crate::document::TextRow;
use crate::paper::Roll;
use crate::picture::Qr;
use crate::typeset::{Han, Shown, moved, shown};
use crate::{Align, Block, Document, Emphasis, Picture, raster};

pub(crate) const ESC: u8 = 0x1B;
pub(crate) const FS: u8 = 0x1C;
pub(crate) const GS: u8 = 0x1D;
pub(crate) const LF: u8 = 0x0A;
pub(crate) const DLE: u8 = 0x10;
pub(crate) const EOT: u8 = 0x04;

/// ESC @: back to the power-on settings.
const INITIALIZE: [u8; 2] = [ESC, b'@'];
/// FS .: no Chinese signs. Printers that are made for China begin with them, and take an accented letter and the
/// one behind it for one sign.
const CANCEL_KANJI: [u8; 2] = [FS, b'.'];
/// ESC t 16: character code table WPC1252.
const CODE_TABLE_1252: [u8; 3] = [ESC, b't', 16];
/// GS V 66 0: feed to the cutter, then cut all but one point.
const FEED_AND_CUT: [u8; 4] = [GS, b'V', 66, 0];
/// ESC d 5: feed five rows, from the head to the edge where paper is torn off.
const FEED_TO_EDGE: [u8; 3] = [ESC, b'd', 5];
/// GS h 64: bars 64 dots high, 8 mm.
const BARCODE_HEIGHT: [u8; 3] = [GS, b'h', 64];
/// GS w 2: the narrowest bar is 2 dots wide.
const BARCODE_WIDTH: [u8; 3] = [GS, b'w', 2];
/// GS H 2: the text stands under the bars.
const BARCODE_TEXT_BELOW: [u8; 3] = [GS, b'H', 2];
/// ESC p 0 25 250: drawer connector pin 2, 50 ms on, 500 ms off.
pub(crate) const DRAWER_PULSE: [u8; 5] = [ESC, b'p', 0, 25, 250];

/// DLE DC4 1 0 1: the same for 100 ms, carried out at once, also by a printer that is offline.
pub(crate) const DRAWER_PULSE_AT_ONCE: [u8; 5] = [DLE, 0x14, 1, 0, 1];
/// GS r 1: transmit paper sensor status, answered once everything sent before it is printed.
pub(crate) const ASK_IN_TURN: [u8; 3] = [GS, b'r', 1];

/// DLE EOT n: a status question that is answered at once.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum AtOnce {
    Printer = 1,
    WhyOffline = 2,
    Error = 3,
    Paper = 4,
}

impl AtOnce {
    pub(crate) fn bytes(self) -> [u8; 3] {
        [DLE, EOT, self as u8]
    }
}

/// What a byte from a printer is.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Said {
    /// An answer to [`AtOnce`]: bits 1 and 4 are set, 0 and 7 are not.
    AtOnce,
    /// The first of four bytes that some printers send by themselves when their state changes (ASB, automatic
    /// status back): bit 4 is set, 0, 1 and 7 are not.
    ByItself,
    /// An answer to [`ASK_IN_TURN`], or a later byte of those four: bits 4 and 7 are not set.
    InTurn,
    /// None of them, such as flow control on a serial line.
    Other,
}

impl Said {
    pub(crate) fn of(byte: u8) -> Said {
        match byte & 0b1001_0011 {
            0b0001_0010 => Said::AtOnce,
            0b0001_0000 => Said::ByItself,
            rest if rest & 0b1001_0000 == 0 => Said::InTurn,
            _ => Said::Other,
        }
    }
}

/// The bytes that a printer sends by itself.
pub(crate) type Report = [u8; 4];

/// Dots across a column, and from the top of one row to the next.
const COLUMN_DOTS: u16 = 12;
const ROW_DOTS: u16 = 32;
/// From the top of a row to its base line.
const BASE_DOTS: u16 = 24;

pub(crate) fn render(document: &Document, roll: Roll) -> Vec<u8> {
    let han = Han::of(document);
    let mut out = Vec::new();
    out.extend(INITIALIZE);
    out.extend(CANCEL_KANJI);
    out.extend(CODE_TABLE_1252);
    for block in document.blocks() {
        match block {
            Block::Barcode(text) => {
                let has_it = |block: &Block| matches!(block, Block::Qr(qr) if qr.contains(text));
                barcode(&mut out, text, roll, document.blocks().iter().any(has_it));
            }
            Block::Qr(text) => {
                if let Some(qr) = Qr::of(text) {
                    centred(&mut out, &qr.picture());
                    out.push(LF);
                }
            }
            Block::Picture(dots) => centred(&mut out, dots),
            _ => {
                for row in block.rows(roll.columns) {
                    let emphasis = row.emphasis;
                    match shown(row, roll.columns, han) {
                        Shown::Letters(row) => text(&mut out, &row, roll),
                        Shown::Outlines(path) => drawn(&mut out, &path, emphasis, roll),
                    }
                }
            }
        }
    }
    match roll.is_cut {
        true => out.extend(FEED_AND_CUT),
        false => out.extend(FEED_TO_EDGE),
    }
    out
}

/// A row with letters that the code page lacks, as a picture.
fn drawn(out: &mut Vec<u8>, path: &[PathElement], emphasis: Emphasis, roll: Roll) {
    let (taller, bold) = match emphasis {
        Emphasis::Plain => (1, false),
        Emphasis::Bold => (1, true),
        Emphasis::Tall => (2, true),
    };
    let [column, base] = [COLUMN_DOTS, BASE_DOTS * taller].map(f32::from);
    let up = column * f32::from(taller);
    let dots = moved(path, |x, y| (x * column, base - y * up));
    let wide = u32::from(COLUMN_DOTS) * u32::try_from(roll.columns).expect("a row is short");
    let mut picture = raster::fill(dots, wide, u32::from(ROW_DOTS * taller));
    if bold {
        picture.embolden();
    }
    out.extend(justification(Align::Left));
    raster_image(out, &picture);
}

fn text(out: &mut Vec<u8>, row: &TextRow, roll: Roll) {
    out.extend(justification(row.align));
    let (bold, size) = match row.emphasis {
        Emphasis::Plain => (0, 0x00),
        Emphasis::Bold => (1, 0x00),
        Emphasis::Tall => (1, 0x01),
    };
    // ESC E n: emphasized; GS ! n: character size, low bits are the height.
    let (on, off) = (
        [ESC, b'E', bold, GS, b'!', size],
        [ESC, b'E', 0, GS, b'!', 0],
    );
    if row.emphasis != Emphasis::Plain {
        out.extend(on);
    }
    out.extend(row.padded(roll.columns).chars().filter_map(byte));
    out.push(LF);
    if row.emphasis != Emphasis::Plain {
        out.extend(off);
    }
}

/// ESC a n: justification.
fn justification(align: Align) -> [u8; 3] {
    let n = match align {
        Align::Left => 0,
        Align::Center => 1,
    };
    [ESC, b'a', n]
}

/// A Code 128; a QR code and its text where the bars are too wide for the paper.
fn barcode(out: &mut Vec<u8>, code: &str, roll: Roll, has_qr: bool) {
    let sound = code.bytes().all(|b| matches!(b, 0x20..=0x7A));
    // A start, a check and a stop sign besides; each has 11 modules of 2 dots, the stop sign 2 modules more.
    let dots = 2 * (11 * (code.len() + 3) + 2);
    // Heads are up to a column wider than their rows.
    let room = usize::from(COLUMN_DOTS) * (roll.columns + 1);
    let Some(length) = u8::try_from(code.len() + 2)
        .ok()
        .filter(|_| sound && dots <= room)
    else {
        if let Some(qr) = Qr::of(code).filter(|_| !has_qr) {
            centred(out, &qr.picture());
        }
        let row = TextRow {
            align: Align::Center,
            emphasis: Emphasis::Plain,
            left: code.to_owned(),
            right: String::new(),
        };
        return text(out, &row, roll);
    };
    out.extend(justification(Align::Center));
    out.extend(BARCODE_HEIGHT);
    out.extend(BARCODE_WIDTH);
    out.extend(BARCODE_TEXT_BELOW);
    // GS k 73 n: Code 128; "{B" selects code set B, which holds what a receipt id is made of.
    out.extend([GS, b'k', 73, length]);
    out.extend(b"{B");
    out.extend(code.bytes());
    out.push(LF);
}

/// The most rows of dots in one command: printers keep them in little memory.
const BAND_ROWS: usize = 64;

fn centred(out: &mut Vec<u8>, picture: &Picture) {
    out.extend(justification(Align::Center));
    raster_image(out, picture);
    out.extend(justification(Align::Left));
}

/// GS v 0 m xL xH yL yH d1 … dk: dots row by row, eight to a byte. Newer commands for pictures and QR
/// codes exist; this one is understood by nearly all printers.
fn raster_image(out: &mut Vec<u8>, picture: &Picture) {
    let across = u16::try_from(picture.row_bytes()).expect("a picture is no wider than paper");
    let rows: Vec<&[u8]> = picture.rows().collect();
    for band in rows.chunks(BAND_ROWS) {
        let down = u16::try_from(band.len()).expect("a band has few rows");
        out.extend([GS, b'v', b'0', 0]);
        out.extend(across.to_le_bytes());
        out.extend(down.to_le_bytes());
        out.extend(without_commands(band.concat()));
    }
}

/// A printer also obeys real-time commands that it finds among the dots of a picture, so there a dot is left
/// out.
fn without_commands(mut dots: Vec<u8>) -> Vec<u8> {
    const ENQ: u8 = 0x05;
    const DC4: u8 = 0x14;
    for place in 1..dots.len() {
        if dots[place - 1] == DLE && matches!(dots[place], EOT | ENQ | DC4) {
            dots[place - 1] = 0;
        }
    }
    dots
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_barcode_is_printed_only_where_it_can_be_read() {
        let check = |text: &str, roll: Roll, expected: bool| {
            let mut out = Vec::new();
            barcode(&mut out, text, roll, false);
            let printed = out.windows(3).any(|w| w == [GS, b'k', 73]);
            assert_eq!(printed, expected, "{text}");
        };
        check("1-000042", Roll::MM_80, true);
        check("12345678901234567890", Roll::MM_80, true);
        check("123456789012345678901", Roll::MM_80, false);
        check("12345678901234", Roll::MM_58, true);
        check("123456789012345", Roll::MM_58, false);
        check("1{2", Roll::MM_80, false);
        check("é", Roll::MM_80, false);
    }

    #[test]
    fn a_picture_is_printed_in_bands_of_dots() {
        let dots = Qr::of("https://example.com").unwrap().picture();
        let mut out = Vec::new();
        centred(&mut out, &dots);
        // Version 2 at M has 25 modules of 6 dots: 150, so 19 bytes across.
        let mut rest = out.strip_prefix(&[ESC, b'a', 1]).unwrap();
        for (down, high) in [(64_u8, 64_usize), (64, 64), (22, 22)] {
            rest = rest
                .strip_prefix(&[GS, b'v', b'0', 0, 19, 0, down, 0])
                .unwrap();
            rest = &rest[19 * high..];
        }
        assert_eq!(rest, [ESC, b'a', 0]);
        assert_eq!(out[3 + 8..][..6], [0xFF, 0xFF, 0xFF, 0xFF, 0xFF, 0xC0]);
    }

    #[test]
    fn dots_are_no_commands() {
        let check = |dots: &[u8], expected: &[u8]| {
            assert_eq!(without_commands(dots.to_vec()), expected);
        };
        check(&[DLE, EOT, 1], &[0, EOT, 1]);
        check(&[DLE, DLE, 0x14], &[DLE, 0, 0x14]);
        check(&[DLE, 0x05], &[0, 0x05]);
        check(&[DLE, 0, EOT], &[DLE, 0, EOT]);
        check(&[], &[]);
    }

    #[test]
    fn what_a_printer_sends_is_told_apart() {
        let check = |bytes: &[u8], expected: Said| {
            for byte in bytes {
                assert_eq!(Said::of(*byte), expected, "{byte:08b}");
            }
        };
        check(&[0x12, 0x1A, 0x16, 0x72], Said::AtOnce);
        check(&[0x10, 0x18, 0x14, 0x38], Said::ByItself);
        check(&[0x00, 0x0C, 0x03, 0x0F, 0x60], Said::InTurn);
        check(&[0x11, 0x13, 0x80, 0xFF], Said::Other);
    }

    #[test]
    fn the_drawer_is_pulsed_as_the_reference_says() {
        assert_eq!(&DRAWER_PULSE, b"\x1bp\x00\x19\xfa");
        assert_eq!(&DRAWER_PULSE_AT_ONCE, b"\x10\x14\x01\x00\x01");
    }
}
