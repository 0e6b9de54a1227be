//! Derives ids and display names from the text in other systems' files.

use itertools::Itertools;

/// Converts a name to an id: `DRUG GM` becomes `drug-gm`. Returns an empty string if the name has no letters
/// or digits.
pub fn slugify(text: &str) -> String {
    let words: Vec<String> = text
        .split(|c: char| !c.is_alphanumeric())
        .filter(|word| !word.is_empty())
        // Lowercasing İ adds a combining dot, which is not a letter. Remove the dot so that `slugify` is
        // idempotent.
        .map(|word| word.to_lowercase().replace('\u{307}', ""))
        .collect();
    words.join("-")
}

/// Converts a name to title case, unless it is already in mixed case. Both `DRUG GM` and `drug-gm` become
/// `Drug GM`.
pub(super) fn display_name(text: &str) -> String {
    let text = text.trim();
    if text == slugify(text) {
        return to_title_case(&text.replace('-', " "));
    }
    if text.chars().any(char::is_lowercase) {
        return text.to_owned();
    }
    to_title_case(text)
}

/// Formats a package size as it is printed on packaging: `22 LB` becomes `22 lb`.
pub(super) fn format_package_size(text: &str) -> String {
    text.split_whitespace()
        .map(|word| match word {
            "L" => word.to_owned(),
            _ => word.to_lowercase(),
        })
        .join(" ")
}

fn to_title_case(text: &str) -> String {
    let is_separator = |c: char| !c.is_alphanumeric() && c != '\'';
    let mut out = String::new();
    for piece in text.split_inclusive(is_separator) {
        let word = piece.trim_end_matches(is_separator);
        out += &title_word(word);
        out += &piece[word.len()..];
    }
    out.split_whitespace().join(" ")
}

/// Capitalizes a word: `GROCERY` becomes `Grocery`. A two-letter word with no vowel, such as `GM`, is treated
/// as an abbreviation.
fn title_word(word: &str) -> String {
    let abbreviation = word.chars().count() == 2
        && word
            .chars()
            .all(|c| c.is_alphabetic() && !"aeiouyAEIOUY".contains(c));
    if abbreviation {
        return word.to_uppercase();
    }
    let mut chars = word.chars();
    match chars.next() {
        Some(first) => first.to_uppercase().collect::<String>() + &chars.as_str().to_lowercase(),
        None => String::new(),
    }
}

impl crate::DepartmentId {
    /// Returns the id that an import assigns to the department with this name: `beer-wine` for `Beer & Wine`.
    pub fn from_name(name: &str) -> Self {
        Self(slugify(name))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn derives_ids_and_display_names() {
        let check = |text: &str, id: &str, name: &str| {
            assert_eq!(
                (slugify(text).as_str(), display_name(text).as_str()),
                (id, name)
            );
        };
        check("DRUG GM", "drug-gm", "Drug GM");
        check("drug-gm", "drug-gm", "Drug GM");
        check("ELECT &PLUMBING", "elect-plumbing", "Elect &Plumbing");
        check("Dairy & Eggs", "dairy-eggs", "Dairy & Eggs");
        check(
            "BREAD:ITALIAN/FRENCH",
            "bread-italian-french",
            "Bread:Italian/French",
        );
        check("CHEF'S  SHOP", "chef-s-shop", "Chef's Shop");
        check("ÖL", "öl", "ÖL");
        check("İçecek", "içecek", "İçecek");
        check(" - ", "", "-");
        check("", "", "");
        assert_eq!(format_package_size("1/2 GAL"), "1/2 gal");
        assert_eq!(format_package_size("2 L"), "2 L");
    }
}
