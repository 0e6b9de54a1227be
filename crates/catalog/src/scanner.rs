//! Undoes what badly configured scanners do to codes: they type for another keyboard layout, pad numbers with
//! zeros, or cut off the first or last digit.
//!
//! Everything here is a guess. A caller tries the code as it came first, and accepts a guess only if it names
//! exactly one item.

use crate::{Gtin, gs1};

/// What arrives when a scanner types for a US keyboard, and what it meant, key by key.
const LAYOUTS: [(&str, &str); 9] = [
    // French and Belgian AZERTY.
    (
        "&é\"'(-è_çà§)qaQAzwZW,?:!M$90",
        "12345678906-aqAQwzWZmM./:]()",
    ),
    (
        "&é\"'(§è!çà)qaQAzwZW,?:=M$90",
        "1234567890-aqAQwzWZmM./:]()",
    ),
    // AZERTY with Caps Lock or the number pad.
    ("&É\"'(-È_ÇÀ)°qaQAzwZW,?", "1234567890--aqAQwzWZmM"),
    // The reverse: an AZERTY or Czech scanner on a US keyboard.
    ("!@#$%^&*()", "1234567890"),
    // German QWERTZ.
    ("zyZYß-Ö_+)=´/?", "yzYZ-/:?]()=&_"),
    // Czech and Slovak.
    ("+ěščřžýáíéľťzyZY=-)", "123456789025yzYZ-/]"),
    // Hungarian.
    ("özyZYü-ú", "0yzYZ-/]"),
    // Spanish and Italian.
    ("'-Ñç_+)=", "-/::?]()"),
    // Russian.
    (
        "фисвуапршолдьтщзйкыегмцчняФИСВУАПРШОЛДЬТЩЗЙКЫЕГМЦЧНЯъ",
        "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ]",
    ),
];

/// With fewer digits, a text is more likely a word than a code.
const DIGITS_MIN: usize = 4;

fn in_each_layout(text: &str) -> impl Iterator<Item = String> {
    LAYOUTS.iter().map(move |(arrived, meant)| {
        let key = |c| arrived.chars().zip(meant.chars()).find(|key| key.0 == c);
        text.chars()
            .map(|c| key(c).map_or(c, |key| key.1))
            .collect()
    })
}

/// What a scanner may have meant if it is set to another keyboard layout.
pub fn retyped_codes(text: &str) -> Vec<String> {
    if gs1::is_too_long(text) {
        return Vec::new();
    }
    let digits = |code: &str| code.bytes().filter(u8::is_ascii_digit).count();
    let is_code = |code: &String| code != text && digits(code) >= DIGITS_MIN;
    in_each_layout(text).filter(is_code).collect()
}

/// The codes that a number may have been before it was padded or cut.
pub fn completed_codes(text: &str) -> Vec<String> {
    let text = gs1::without_symbology(text);
    let is_number = (6..=20).contains(&text.len()) && text.bytes().all(|b| b.is_ascii_digit());
    let Some(number) = text.parse::<u64>().ok().filter(|_| is_number) else {
        return Vec::new();
    };
    let mut codes = vec![
        format!("{number:014}"),
        format!("{number:013}{}", Gtin::check_digit(number)),
    ];
    match text.len() {
        // UPC-E, whose check digit is that of its long form.
        6 | 7 => {
            codes.push(format!("{number:08}"));
            codes.extend((0..10).map(|check| format!("{number:07}{check}")));
        }
        16 if text.starts_with("01") => codes.push(text[2..].to_owned()),
        _ => codes.extend([number.to_string(), format!("{number:08}")]),
    }
    codes
}

/// Every lot that a GS1 code may name, whatever happened to its separators and letters.
pub fn possible_lots(text: &str) -> Vec<String> {
    let mut lots = gs1::lots(text);
    let retyped: Vec<String> = lots.iter().flat_map(|lot| in_each_layout(lot)).collect();
    lots.extend(retyped);
    lots
}

#[cfg(test)]
mod tests {
    #[test]
    fn every_key_has_a_meaning() {
        for (arrived, meant) in super::LAYOUTS {
            assert_eq!(arrived.chars().count(), meant.chars().count(), "{arrived}");
        }
    }
}
