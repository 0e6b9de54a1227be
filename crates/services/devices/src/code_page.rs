//! Windows-1252, the code page used to print receipts.
//!
//! Each character becomes exactly one byte, so columns stay aligned. If a row contains a character outside
//! the code page, the row is printed as an image. If no font has the character either, the closest ASCII
//! letter or a question mark is printed instead. The table is from the WHATWG Encoding Standard, index
//! windows-1252.

/// The byte printed for characters that cannot be represented.
const REPLACEMENT: char = '?';

/// The characters for bytes 0x80 to 0x9F, where Windows-1252 differs from Latin-1. `\0` marks unassigned
/// bytes.
const HIGH: [char; 32] = [
    '€', '\0', '‚', 'ƒ', '„', '…', '†', '‡', 'ˆ', '‰', 'Š', '‹', 'Œ', '\0', 'Ž', '\0', '\0', '‘',
    '’', '“', '”', '•', '–', '—', '˜', '™', 'š', '›', 'œ', '\0', 'ž', 'Ÿ',
];

/// Characters that look like a character in the code page, with the byte to print for them.
const LOOKALIKES: &[(&str, u8)] = &[
    ("‐‑‒−⁃", b'-'),
    ("―", 0x97),
    (
        "\u{2000}\u{2001}\u{2002}\u{2003}\u{2004}\u{2005}\u{2006}\u{2007}",
        b' ',
    ),
    (
        "\u{2008}\u{2009}\u{200a}\u{2028}\u{2029}\u{202f}\u{205f}",
        b' ',
    ),
    ("′ʼ‛", b'\''),
    ("″‟", b'"'),
    ("ẞ", 0xDF),
];

/// Accented Latin letters that are not in the code page and, by position, their ASCII substitutes.
const ASCII_SUBSTITUTES: [(&str, &str); 2] = [
    (
        "ąāăćčĉċďđęēėěĕğģĝġīįıĭĩķłľļĺńňņőōŏřŕŗśşșŝťţțűūůųŭũŵŷźż",
        "aaaccccddeeeeeggggiiiiikllllnnnooorrrsssstttuuuuuuwyzz",
    ),
    (
        "ĄĀĂĆČĈĊĎĐĘĒĖĚĔĞĢĜĠĪĮİĬĨĶŁĽĻĹŃŇŅŐŌŎŘŔŖŚŞȘŜŤŢȚŰŪŮŲŬŨŴŶŹŻ",
        "AAACCCCDDEEEEEGGGGIIIIIKLLLLNNNOOORRRSSSSTTTUUUUUUWYZZ",
    ),
];

/// Returns the character that a byte prints as.
#[cfg(test)]
pub(crate) fn decode_byte(byte: u8) -> char {
    match byte {
        0x80..=0x9F => HIGH[usize::from(byte - 0x80)],
        _ => char::from(byte),
    }
}

/// Returns the byte for a character, or `None` if it is not in the code page.
pub(crate) fn encode_char(c: char) -> Option<u8> {
    if let Ok(code @ (0x20..=0x7E | 0xA0..)) = u8::try_from(c) {
        return Some(code);
    }
    let high = (0x80..).zip(HIGH).find(|(_, high)| *high == c && c != '\0');
    high.map(|(code, _)| code).or_else(|| {
        LOOKALIKES
            .iter()
            .find_map(|(chars, byte)| chars.contains(c).then_some(*byte))
    })
}

/// Returns the substitute for a character that is in neither the code page nor any font.
pub(crate) fn ascii_substitute(c: char) -> char {
    let mut pairs = ASCII_SUBSTITUTES
        .iter()
        .flat_map(|(accented, plain)| accented.chars().zip(plain.chars()));
    pairs
        .find(|(accented, _)| *accented == c)
        .map_or(REPLACEMENT, |(_, plain)| plain)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn encodes_only_printable_characters_of_the_code_page() {
        let check = |c: char, expected: Option<u8>| assert_eq!(encode_char(c), expected, "{c:?}");
        check('A', Some(b'A'));
        check('~', Some(b'~'));
        check('é', Some(0xE9));
        check('×', Some(0xD7));
        check('€', Some(0x80));
        check('Ÿ', Some(0x9F));
        check('™', Some(0x99));
        check('−', Some(b'-'));
        for c in ['ł', 'Ș', '漢', '🍌', '\0', '\u{1b}', '\u{90}'] {
            check(c, None);
        }
        assert_eq!(
            ['ł', 'Ș', '漢', '🍌'].map(ascii_substitute),
            ['l', 'S', '?', '?']
        );
    }
}
