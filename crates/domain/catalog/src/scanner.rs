//! Repairs codes from misconfigured scanners, which may use the wrong keyboard layout, pad numbers with
//! zeros, or drop the first or last digit.
//!
//! All results are guesses. A caller tries the original code first, and accepts a guess only if it matches
//! exactly one item. The window also knows which keys were pressed, so it repairs other layouts as well.

use itertools::Itertools;

use crate::{CodeRules, Gtin, ItemCode, ScannedCode, gs1};

/// One pair of strings per keyboard layout, for a scanner that is set to the US layout. The first string
/// holds the characters that the machine receives. The second holds the characters that the scanner meant to
/// send.
const LAYOUTS: [(&str, &str); 9] = [
    // French and Belgian AZERTY.
    (
        "&é\"'(-è_çà)qaQAzwZW,?:!M$90m§",
        "1234567890-aqAQwzWZmM./:]();?",
    ),
    (
        "&é\"'(§è!çà)qaQAzwZW,?:=M$90",
        "1234567890-aqAQwzWZmM./:]()",
    ),
    // AZERTY with Caps Lock or the number pad.
    ("&É\"'(-È_ÇÀ)°qaQAzwZW,?", "1234567890--aqAQwzWZmM"),
    // The reverse case: the scanner is set to AZERTY or Czech, and the machine uses the US layout.
    ("!@#$%^&*()", "1234567890"),
    // German QWERTZ.
    ("zyZYß-Ö_+)=´/?ö", "yzYZ-/:?]()=&_;"),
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

fn in_each_layout(text: &str) -> impl Iterator<Item = String> {
    LAYOUTS.iter().map(move |(arrived, meant)| {
        let key = |c| arrived.chars().zip(meant.chars()).find(|key| key.0 == c);
        text.chars()
            .map(|c| key(c).map_or(c, |key| key.1))
            .collect()
    })
}

/// Returns the code as it arrived, followed by the other codes that a scanner with the wrong keyboard layout may
/// have intended. All of them are [unwrapped](unwrap_scan).
pub fn scan_readings(text: &str) -> Vec<String> {
    let mut readings = vec![unwrap_scan(text).to_owned()];
    if !gs1::is_too_long(text) {
        readings.extend(in_each_layout(text).map(|retyped| unwrap_scan(&retyped).to_owned()));
    }
    readings.into_iter().unique().collect()
}

/// Removes what a reader adds to a code: the sentinels and further fields of a magnetic stripe (ISO/IEC 7813), or
/// a symbology identifier (ISO/IEC 15424). An identifier that changes how the code is parsed is kept.
pub fn unwrap_scan(text: &str) -> &str {
    let text = text.trim();
    let track = ["%B", "%", ";"]
        .iter()
        .find_map(|start| text.strip_prefix(start));
    if let Some(track) = track
        && track.ends_with('?')
    {
        return track.split(['?', '=', '^']).next().unwrap_or(track);
    }

    let mut significant = gs1::GS1_SYMBOLOGIES.iter().chain(&["]E4"]);
    if significant.any(|identifier| text.starts_with(identifier)) {
        text
    } else {
        gs1::strip_symbology(text)
    }
}

/// Returns whether text is a well-formed barcode that contains a GTIN. Other text that matches no item may be a
/// PIN or a bearer code, so it is never kept or shown again.
pub fn is_product_code(text: &str) -> bool {
    // The currency and the year only affect the data that follows the GTIN.
    let rules = CodeRules::in_dollars(&[], 2000);
    let scanned = ScannedCode::parse(text, &rules);
    matches!(scanned, Ok(ScannedCode::Item(item)) if matches!(item.code, ItemCode::Gtin(_)))
}

/// Returns the possible original codes for a number that a scanner may have padded or truncated.
pub fn truncation_candidates(text: &str) -> Vec<String> {
    let text = gs1::strip_symbology(text);
    let is_number = (6..=20).contains(&text.len()) && crate::code::all_digits(text);
    if !is_number {
        return Vec::new();
    }
    let Ok(number) = text.parse::<u64>() else {
        return Vec::new();
    };
    let mut codes = vec![
        format!("{number:014}"),
        format!("{number:013}{}", Gtin::check_digit(number)),
    ];
    // A magazine's issue number, or a book's price, follows its barcode as an add-on of two or five digits.
    let bodies = [2, 5]
        .map(|digits| &text[..text.len() - digits])
        .into_iter();
    codes.extend(
        bodies
            .filter(|it| matches!(it.len(), 12 | 13) && Gtin::parse(it).is_ok())
            .map(str::to_owned),
    );

    match text.len() {
        // This may be a UPC-E. Its check digit depends on the expanded form, so try all ten digits.
        6 | 7 => {
            codes.push(format!("{number:08}"));
            codes.extend((0..10).map(|check| format!("{number:07}{check}")));
        }
        16 if text.starts_with("01") => codes.push(text[2..].to_owned()),
        _ => codes.extend([number.to_string(), format!("{number:08}")]),
    }
    codes
}

/// Returns every lot number that a GS1 code might contain, allowing for lost separators and a wrong keyboard
/// layout.
pub fn possible_lots(text: &str) -> Vec<String> {
    let mut lots = gs1::candidate_lots(text);
    let retyped = lots
        .iter()
        .flat_map(|lot| in_each_layout(lot))
        .collect_vec();
    lots.extend(retyped);
    lots
}

#[cfg(test)]
mod tests {
    #[test]
    fn layout_tables_have_matching_lengths() {
        for (arrived, meant) in super::LAYOUTS {
            assert_eq!(arrived.chars().count(), meant.chars().count(), "{arrived}");
        }
    }
}
