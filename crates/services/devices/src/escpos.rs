//! Renders a document as ESC/POS bytes.
//!
//! Source: Epson, ESC/POS Command Reference. The commands below use the names from that reference. Only
//! commands that other manufacturers' printers also support are used.

use crate::barcode::split_lane_number;
use crate::code_page::encode_char;
use crate::document::TextRow;
use crate::formats::Roll;
use crate::printout::{self, Strip};
use crate::{Align, Bitmap, Document, Emphasis};

const ESC: u8 = 0x1B;
const FS: u8 = 0x1C;
const GS: u8 = 0x1D;
const LF: u8 = 0x0A;
const DLE: u8 = 0x10;
const EOT: u8 = 0x04;

/// ESC @: reset to the power-on settings.
const INITIALIZE: [u8; 2] = [ESC, b'@'];
/// FS .: cancel Kanji mode. Printers made for China start in this mode, in which an accented letter and the
/// byte after it are read as one character.
const CANCEL_KANJI: [u8; 2] = [FS, b'.'];
/// ESC t 16: character code table WPC1252.
const CODE_TABLE_1252: [u8; 3] = [ESC, b't', 16];
/// GS V 66 0: feed to the cutter and make a partial cut.
const FEED_AND_CUT: [u8; 4] = [GS, b'V', 66, 0];
/// ESC d 5: feed five rows, the distance from the print head to the tear bar.
const FEED_TO_EDGE: [u8; 3] = [ESC, b'd', 5];
/// GS h 64: set the barcode height to 64 dots (8 mm).
const BARCODE_HEIGHT: [u8; 3] = [GS, b'h', 64];
/// GS w 2: the narrowest bar is 2 dots wide.
const BARCODE_WIDTH: [u8; 3] = [GS, b'w', 2];
/// GS H 2: print the barcode's text below the bars.
const BARCODE_TEXT_BELOW: [u8; 3] = [GS, b'H', 2];
/// ESC p 0 25 250: pulse drawer connector pin 2 for 50 ms, then pause for 500 ms.
pub(crate) const DRAWER_PULSE: [u8; 5] = [ESC, b'p', 0, 25, 250];

/// DLE DC4 1 0 1: pulse the same pin for 100 ms in real time. This works even while the printer is offline.
pub(crate) const DRAWER_PULSE_REAL_TIME: [u8; 5] = [DLE, 0x14, 1, 0, 1];
/// GS r 1: transmit paper sensor status. The printer responds only after it has printed everything sent
/// before this command.
pub(crate) const QUEUED_STATUS_REQUEST: [u8; 3] = [GS, b'r', 1];

/// DLE EOT n: a real-time status request, which the printer answers immediately.
#[derive(Clone, Copy)]
pub(crate) enum StatusQuery {
    Printer = 1,
    OfflineCause = 2,
    Error = 3,
    Paper = 4,
}

impl StatusQuery {
    pub(crate) fn to_bytes(self) -> [u8; 3] {
        [DLE, EOT, self as u8]
    }
}

/// The kind of status byte received from a printer.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum StatusByte {
    /// A response to a [`StatusQuery`]: bits 1 and 4 are set, and bits 0 and 7 are clear.
    RealTime,
    /// The first byte of an automatic status back (ASB) message: bit 4 is set, and bits 0, 1 and 7 are clear.
    /// Some printers send this four-byte message unprompted when their status changes.
    Automatic,
    /// A response to [`QUEUED_STATUS_REQUEST`], or one of the last three bytes of an ASB message. Bits 4 and
    /// 7 are clear.
    Queued,
    /// Anything else, such as flow control on a serial port.
    Other,
}

impl StatusByte {
    pub(crate) fn classify(byte: u8) -> StatusByte {
        match byte & 0b1001_0011 {
            0b0001_0010 => StatusByte::RealTime,
            0b0001_0000 => StatusByte::Automatic,
            rest if rest & 0b1001_0000 == 0 => StatusByte::Queued,
            _ => StatusByte::Other,
        }
    }
}

/// An automatic status back (ASB) message.
pub(crate) type AutomaticStatus = [u8; 4];

pub(crate) fn render(document: &Document, roll: Roll) -> Vec<u8> {
    let mut out = Vec::new();
    out.extend(INITIALIZE);
    out.extend(CANCEL_KANJI);
    out.extend(CODE_TABLE_1252);
    for strip in printout::lay_out(document, roll) {
        match strip {
            Strip::Text(row) => print_text_row(&mut out, &row, roll),
            Strip::Barcode(code) => print_barcode(&mut out, code),
            Strip::Image(image, Align::Center) => print_centered_image(&mut out, &image),
            Strip::Image(image, Align::Left) => {
                out.extend(justification(Align::Left));
                raster_image(&mut out, &image);
            }
            Strip::Feed => out.push(LF),
        }
    }
    if roll.has_cutter {
        out.extend(FEED_AND_CUT)
    } else {
        out.extend(FEED_TO_EDGE)
    }
    out
}

fn print_text_row(out: &mut Vec<u8>, row: &TextRow, roll: Roll) {
    out.extend(justification(row.align));
    let size = u8::from(row.emphasis == Emphasis::Tall);
    // ESC E n turns emphasis on or off. GS ! n sets the character size, with the height in the low bits.
    let on = [ESC, b'E', 1, GS, b'!', size];
    let off = [ESC, b'E', 0, GS, b'!', 0];
    if row.emphasis != Emphasis::Plain {
        out.extend(on);
    }
    out.extend(
        row.to_padded_string(roll.columns)
            .chars()
            .filter_map(encode_char),
    );
    out.push(LF);
    if row.emphasis != Emphasis::Plain {
        out.extend(off);
    }
}

/// ESC a n: justification.
fn justification(align: Align) -> [u8; 3] {
    [ESC, b'a', u8::from(align == Align::Center)]
}

/// Prints a Code 128 barcode that fits on the paper.
fn print_barcode(out: &mut Vec<u8>, code: &str) {
    let (digits, rest) = split_lane_number(code);
    let mut data = Vec::new();
    if !digits.is_empty() {
        let pairs = digits.as_bytes().chunks(2);
        data.extend(b"{C");
        data.extend(pairs.map(|pair| (pair[0] - b'0') * 10 + (pair[1] - b'0')));
    }
    data.extend(b"{B");
    data.extend(rest.bytes());
    let length = u8::try_from(data.len()).expect("a barcode is no wider than the paper");

    out.extend(justification(Align::Center));
    out.extend(BARCODE_HEIGHT);
    out.extend(BARCODE_WIDTH);
    out.extend(BARCODE_TEXT_BELOW);
    // GS k 73 n: Code 128.
    out.extend([GS, b'k', 73, length]);
    out.extend(data);
    out.push(LF);
}

/// The maximum number of dot rows per command, because printers have small buffers.
const BAND_ROWS: usize = 64;

fn print_centered_image(out: &mut Vec<u8>, image: &Bitmap) {
    out.extend(justification(Align::Center));
    raster_image(out, image);
    out.extend(justification(Align::Left));
}

/// Sends `GS v 0 m xL xH yL yH d1 … dk`, which prints a raster image row by row, with eight dots per byte.
/// Newer commands exist for images and QR codes, but nearly all printers support `GS v 0`.
fn raster_image(out: &mut Vec<u8>, image: &Bitmap) {
    let across = u16::try_from(image.bytes_per_row()).expect("an image is no wider than the paper");
    let rows: Vec<&[u8]> = image.rows().collect();
    for band in rows.chunks(BAND_ROWS) {
        let down = u16::try_from(band.len()).expect("a band has few rows");
        out.extend([GS, b'v', b'0', 0]);
        out.extend(across.to_le_bytes());
        out.extend(down.to_le_bytes());
        out.extend(mask_real_time_commands(band.concat()));
    }
}

/// Clears a dot wherever the image data happens to form a real-time command. Printers execute real-time
/// commands even in the middle of image data.
fn mask_real_time_commands(mut dots: Vec<u8>) -> Vec<u8> {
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
    use crate::Block;
    use crate::qr::Qr;

    #[test]
    fn a_barcode_is_printed_only_if_it_is_scannable() {
        let check = |text: &str, roll: Roll, expected: bool| {
            let mut document = Document::default();
            document.push(Block::Barcode(text.to_owned()));
            let out = render(&document, roll);
            let printed = out.windows(3).any(|w| w == [GS, b'k', 73]);
            assert_eq!(printed, expected, "{text}");
        };
        check("1-000042", Roll::WIDTH_80_MM, true);
        check("12345678901234567890", Roll::WIDTH_80_MM, true);
        check("123456789012345678901", Roll::WIDTH_80_MM, false);
        check("12345678901234", Roll::WIDTH_58_MM, true);
        check("123456789012345", Roll::WIDTH_58_MM, false);
        check("712345RZZZK7QF9XW2M4TB", Roll::WIDTH_80_MM, true);
        check("1{2", Roll::WIDTH_80_MM, false);
        check("é", Roll::WIDTH_80_MM, false);
    }

    #[test]
    fn an_image_is_printed_in_bands() {
        let dots = Qr::encode("https://example.com").unwrap().to_bitmap();
        let mut out = Vec::new();
        print_centered_image(&mut out, &dots);
        // At error correction level M, this is a version 2 code with 25 modules per side. At 6 dots per
        // module, a row has 150 dots, or 19 bytes.
        let mut rest = out.strip_prefix(&[ESC, b'a', 1]).unwrap();
        for down in [64_u8, 64, 22] {
            rest = rest
                .strip_prefix(&[GS, b'v', b'0', 0, 19, 0, down, 0])
                .unwrap();
            rest = &rest[19 * usize::from(down)..];
        }
        assert_eq!(rest, [ESC, b'a', 0]);
        assert_eq!(out[3 + 8..][..6], [0xFF, 0xFF, 0xFF, 0xFF, 0xFF, 0xC0]);
    }

    #[test]
    fn image_data_never_contains_real_time_commands() {
        let check = |dots: &[u8], expected: &[u8]| {
            assert_eq!(mask_real_time_commands(dots.to_vec()), expected);
        };
        check(&[DLE, EOT, 1], &[0, EOT, 1]);
        check(&[DLE, DLE, 0x14], &[DLE, 0, 0x14]);
        check(&[DLE, 0x05], &[0, 0x05]);
        check(&[DLE, 0, EOT], &[DLE, 0, EOT]);
        check(&[], &[]);
    }

    #[test]
    fn classifies_status_bytes() {
        let check = |bytes: &[u8], expected: StatusByte| {
            for byte in bytes {
                assert_eq!(StatusByte::classify(*byte), expected, "{byte:08b}");
            }
        };
        check(&[0x12, 0x1A, 0x16, 0x72], StatusByte::RealTime);
        check(&[0x10, 0x18, 0x14, 0x38], StatusByte::Automatic);
        check(&[0x00, 0x0C, 0x03, 0x0F, 0x60], StatusByte::Queued);
        check(&[0x11, 0x13, 0x80, 0xFF], StatusByte::Other);
    }

    #[test]
    fn drawer_pulses_match_the_reference() {
        assert_eq!(&DRAWER_PULSE, b"\x1bp\x00\x19\xfa");
        assert_eq!(&DRAWER_PULSE_REAL_TIME, b"\x10\x14\x01\x00\x01");
    }
}
