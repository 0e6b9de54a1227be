//! Barcode encoding for output formats that have to draw the bars themselves.

use barcoders::sym::code128::Code128;
use barcoders::sym::ean13::EAN13;

/// The character that selects Code 128 set B in the barcode library.
const SET_B: char = '\u{181}';
/// The character that selects set C, which holds two digits in each character.
const SET_C: char = '\u{106}';

/// Splits off a leading six-digit lane number, if there is one. Set C packs it into three characters, so that the
/// barcodes of that lane's receipts fit on the paper.
pub(crate) fn split_lane_number(text: &str) -> (&str, &str) {
    match text.bytes().position(|byte| !byte.is_ascii_digit()) {
        Some(6) => text.split_at(6),
        _ => ("", text),
    }
}

/// Encodes text as Code 128, or returns `None` if it cannot be encoded.
///
/// The result holds the widths of the alternating bars and spaces, starting with a bar. Widths are in
/// modules, where a module is the width of the narrowest bar.
pub(crate) fn encode_code_128(text: &str) -> Option<Vec<u8>> {
    let is_encodable = !text.is_empty() && text.bytes().all(|b| matches!(b, 0x20..=0x7E));
    if !is_encodable {
        return None;
    }

    let data = match split_lane_number(text) {
        ("", _) => format!("{SET_B}{text}"),
        (digits, rest) => format!("{SET_C}{digits}{SET_B}{rest}"),
    };
    let modules = Code128::new(data).ok()?.encode();
    let runs = modules.chunk_by(|a, b| a == b);
    Some(runs.map(|run| run.len() as u8).collect())
}

/// Encodes a number of up to 13 digits as EAN-13, in the form of [`encode_code_128`].
pub(crate) fn encode_ean_13(code: catalog::Gtin) -> Option<Vec<u8>> {
    let modules = EAN13::new(format!("{:012}", code.0 / 10))
        .ok()
        .filter(|_| code.fits_ean_13())?
        .encode();
    let runs = modules.chunk_by(|a, b| a == b);
    Some(runs.map(|run| run.len() as u8).collect())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn code_128_matches_the_standard() {
        // Per ISO/IEC 15417, a barcode consists of the start B character, the data, a check character and a
        // stop character. The stop character has four bars and three spaces, and is 13 modules wide. Every
        // other character has three bars and three spaces, and is 11 modules wide.
        let runs = encode_code_128("1-000042").unwrap();
        assert_eq!(runs.len(), (1 + 8 + 1) * 6 + 7);
        let modules: u32 = runs.iter().map(|run| u32::from(*run)).sum();
        assert_eq!(modules, (1 + 8 + 1) * 11 + 13);
        assert_eq!(runs[..6], [2, 1, 1, 2, 1, 4], "start B");
        assert_eq!(runs[6..12], [1, 2, 3, 2, 2, 1], "1");
        assert_eq!(runs[runs.len() - 7..], [2, 3, 3, 1, 1, 1, 2], "stop");
        assert_eq!(encode_code_128(""), None);
        assert_eq!(encode_code_128("é"), None);
        assert_eq!(encode_code_128("a\nb"), None);
    }
}
