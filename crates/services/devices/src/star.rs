//! Renders a document for Star's TSP100 and TSP143 printers, which accept only raster data up to model III.
//!
//! Source: Star Micronics, STAR Graphic Mode Command Specifications, revision 2.31.

use crate::escpos::AutomaticStatus;
use crate::formats::Roll;
use crate::printout::{self, COLUMN_DOTS, ROW_DOTS, Strip};
use crate::{Align, Document};

/// ESC * r R, ESC * r A, ESC * r P 0: reset the raster settings and enter raster mode, on continuous paper.
const ENTER_RASTER: &[u8] = b"\x1b*rR\x1b*rA\x1b*rP0\0";
/// ESC * r E 3: feed to the tear bar at the end of the job, instead of cutting.
const END_AT_TEAR_BAR: &[u8] = b"\x1b*rE3\0";
/// ESC * r B: print the rest, end the job and leave raster mode.
const QUIT_RASTER: &[u8] = b"\x1b*rB";
/// ESC * r D 1, inside raster mode: pulse the first drawer.
pub(crate) const DRAWER_PULSE: &[u8] = b"\x1b*rA\x1b*rD1\0\x1b*rB";
/// ESC ACK SOH: request a status message, which the printer sends immediately.
pub(crate) const STATUS_REQUEST: &[u8] = b"\x1b\x06\x01";
/// The width of the print head on 80 mm paper, in bytes of eight dots.
const HEAD_BYTES: usize = 72;

pub(crate) fn render(document: &Document, roll: Roll) -> Vec<u8> {
    let text_bytes = (roll.columns * usize::from(COLUMN_DOTS)).div_ceil(8);
    let is_narrow = roll.columns == Roll::WIDTH_58_MM.columns;
    let paper_bytes = if is_narrow { text_bytes } else { HEAD_BYTES };

    let mut out = ENTER_RASTER.to_vec();
    if !roll.has_cutter {
        out.extend(END_AT_TEAR_BAR);
    }
    for strip in printout::lay_out(document, roll) {
        let Strip::Image(image, align) = strip else {
            debug_assert!(matches!(strip, Strip::Feed), "text is drawn as an image");
            // ESC * r Y n: feed n dots.
            out.extend(format!("\x1b*rY{ROW_DOTS}\0").bytes());
            continue;
        };

        let width = match align {
            Align::Left => text_bytes,
            Align::Center => image.bytes_per_row(),
        };
        let margin = vec![0; paper_bytes.saturating_sub(width) / 2];
        for row in image.rows() {
            // b n1 n2 d1 … dk: print one row of dots.
            let length = u16::try_from(margin.len() + row.len()).expect("a row is short");
            out.extend([b"b".as_slice(), &length.to_le_bytes(), &margin, row].concat());
        }
    }
    out.extend(QUIT_RASTER);
    out
}

/// Converts the start of a status message to its ESC/POS equivalent. Returns `None` until enough has arrived.
pub(crate) fn parse_status(received: &[u8]) -> Option<AutomaticStatus> {
    const PAPER_END: u8 = 0b0000_1000;

    // Only the header has bit 0 set.
    let header = received.iter().position(|byte| byte & 1 == 1)?;
    let [_, _, state, error, _, paper] = *received[header..].first_chunk()?;
    Some([state, error, paper & PAPER_END, 0])
}
