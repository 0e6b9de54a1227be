//! Compares what a person typed with names and phone numbers.

/// The minimum number of digits in a search for the end of a phone number.
const LAST_DIGITS_MIN: usize = 4;
/// The minimum number of digits that two forms of a phone number must share.
const NATIONAL_DIGITS_MIN: usize = 7;
/// The maximum number of digits that precede a national number: an exit code such as `011`, and a country code.
const PREFIX_DIGITS_MAX: usize = 6;

/// Converts text to lowercase and strips accents. Tabs and line breaks are replaced with spaces.
pub fn fold_text(text: &str) -> String {
    let mut folded = String::with_capacity(text.len());
    for letter in text.chars().flat_map(char::to_lowercase) {
        folded.push_str(match letter {
            'à'..='å' | 'ā' | 'ă' | 'ą' => "a",
            'ç' | 'ć' | 'č' => "c",
            'è'..='ë' | 'ē' | 'ę' | 'ě' => "e",
            'ì'..='ï' | 'ī' | 'ı' => "i",
            'ñ' | 'ń' | 'ň' => "n",
            'ò'..='ö' | 'ø' | 'ő' => "o",
            'ù'..='ü' | 'ū' | 'ů' | 'ű' => "u",
            'ý' | 'ÿ' => "y",
            'š' | 'ś' | 'ş' | 'ș' => "s",
            'ž' | 'ź' | 'ż' => "z",
            'ł' => "l",
            'đ' | 'ď' => "d",
            'ť' | 'ț' => "t",
            'ř' => "r",
            'ğ' => "g",
            'ß' => "ss",
            'æ' => "ae",
            'œ' => "oe",
            '\t' | '\n' => " ",
            '’' => "'",
            // Combining accents.
            '\u{300}'..='\u{36f}' => "",
            other => {
                folded.push(other);
                continue;
            }
        });
    }
    folded
}

/// Returns whether `name` contains every word of `typed`, ignoring case, accents and apostrophes. German
/// umlauts also match their two-letter spellings, so `Mueller` and `Müller` find each other.
pub(crate) fn name_matches(name: &str, typed: &str) -> bool {
    let plain = |text: &str| fold_text(text).replace('\'', "");
    let has_words = |name: &str, typed: &str| {
        let name = plain(name);
        let typed = plain(typed);
        let words = typed.split([' ', ',', '-']).filter(|word| !word.is_empty());
        let mut words = words.peekable();
        words.peek().is_some() && words.all(|word| name.contains(word))
    };
    let spell_out = |text: &str| {
        let text = text.to_lowercase();
        text.replace('ä', "ae")
            .replace('ö', "oe")
            .replace('ü', "ue")
    };
    let is_ascii = name.is_ascii() && typed.is_ascii();
    has_words(name, typed) || (!is_ascii && has_words(&spell_out(name), &spell_out(typed)))
}

pub(crate) fn digits_of(text: &str) -> String {
    text.replace(|c: char| !c.is_ascii_digit(), "")
}

/// Returns whether `typed` is the end of the `stored` phone number, or the same number in national or
/// international form.
pub(crate) fn phone_matches(stored: &str, typed: &str) -> bool {
    // In `+49 (0)30 123456`, the zero is dialed only within the country.
    let digits = |text: &str| digits_of(&text.replace("(0)", ""));
    let stored = digits(stored);
    let typed = digits(typed);
    let extends = |long: &str, short: &str| {
        let national = short.trim_start_matches('0');
        let prefix = long.strip_suffix(national);
        national.len() >= NATIONAL_DIGITS_MIN
            && prefix.is_some_and(|prefix| prefix.len() <= PREFIX_DIGITS_MAX)
    };
    (typed.len() >= LAST_DIGITS_MIN && stored.ends_with(&typed))
        || extends(&stored, &typed)
        || extends(&typed, &stored)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_match_without_accents() {
        for (name, typed, expected) in [
            ("José Núñez", "jose nunez", true),
            ("Jose Nunez", "Núñez, José", true),
            ("Jose\u{301}", "josé", true),
            ("Jörg Müller", "muller", true),
            ("Jörg Müller", "joerg mueller", true),
            ("Joerg Mueller", "müller", true),
            ("Siobhán O’Neill", "oneill", true),
            ("Manuel", "manul", false),
            ("Ada", "-", false),
        ] {
            assert_eq!(name_matches(name, typed), expected, "{name}: {typed}");
        }
    }

    #[test]
    fn every_form_of_a_phone_number_finds_every_other() {
        let numbers: [&[&str]; 3] = [
            &[
                "030 1234567",
                "030/123 45 67",
                "+49 30 1234567",
                "+49 (0)30 1234567",
                "0049301234567",
            ],
            &["(212) 555-0123", "+1 212 555 0123", "1-212-555-0123"],
            &["06.12.34.56.78", "+33 6 12 34 56 78"],
        ];
        for (one, stored_forms) in numbers.iter().enumerate() {
            for (other, typed_forms) in numbers.iter().enumerate() {
                for stored in *stored_forms {
                    for typed in *typed_forms {
                        assert_eq!(
                            phone_matches(stored, typed),
                            one == other,
                            "{stored}: {typed}"
                        );
                    }
                }
            }
        }
        assert!(phone_matches("+1 212 555 0123", "0123"));
        assert!(!phone_matches("+1 212 555 1123", "0123"));
        assert!(!phone_matches("+1 212 555 0123", "123"));
        assert!(!phone_matches("", "2125550123"));
    }
}
