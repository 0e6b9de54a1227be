//! Orders the names that match a search.
//!
//! People search for what an item is. "Dark Roast Coffee" is coffee, but "Coffee Ice Cream" is not, so a match
//! on a name's main noun counts most. Whole words beat parts of words, and short names beat long ones.

use catalog::Language;

use super::{resembles, words_of};

/// Words that begin a qualifier, as in "Pizza with Ham" or "Chocolat au lait".
const PREPOSITIONS: [&str; 13] = [
    "with", "in", "for", "mit", "im", "fur", "au", "aux", "avec", "pour", "con", "para", "sin",
];

/// Words for the form of an item, as in "Chocolate Bar" or "Tea Bags".
const FORMS: [&str; 4] = ["bar", "bars", "bags", "pack"];

/// The part of a name that says what the item is: everything before the first qualifier or size.
pub(super) struct Subject<'a> {
    /// The main noun. It comes last in English and German, and first in French and Spanish.
    pub noun: &'a str,
    pub words: usize,
}

impl<'a> Subject<'a> {
    pub fn of(name: &'a str, language: Language) -> Subject<'a> {
        let phrase = name.split([',', '(', ':', ';']).next().unwrap_or(name);
        let mut words = phrase.split(' ').filter(|word| !word.is_empty());
        let first = words.next().unwrap_or_default();
        let is_qualifier = |word: &str| {
            let is_size = word.starts_with(|c: char| c.is_ascii_digit()) && !word.ends_with('%');
            is_size || word == "-" || PREPOSITIONS.contains(&word) || FORMS.contains(&word)
        };
        let rest = words.take_while(|word| !is_qualifier(word));
        let (last, words) = rest.fold((first, 1), |(_, count), word| (word, count + 1));
        let noun = match language {
            Language::English | Language::German => words_of(last).find(|word| word.len() > 1),
            Language::French | Language::Spanish => words_of(first).next(),
        };
        Subject {
            noun: noun.unwrap_or(last),
            words,
        }
    }
}

/// Returns whether `typed` is all of the word `known`, apart from a plural ending or a typo.
pub(super) fn is_whole(known: &str, typed: &str) -> bool {
    match known.strip_prefix(typed) {
        Some(rest) => matches!(rest, "" | "s" | "es" | "n"),
        None if known.contains(typed) => false,
        None => known.len().abs_diff(typed.len()) <= 2 && resembles(known, typed),
    }
}

/// Returns the penalty for how `typed` matches the word `known` without typos, if it does.
fn exact_penalty(known: &str, typed: &str, language: Language) -> Option<i32> {
    if known.starts_with(typed) {
        Some(if is_whole(known, typed) { 0 } else { 3 })
    } else {
        // The last part of a German compound says what it is: Vollmilch is milk, but Milchreis is rice.
        (language == Language::German && known.ends_with(typed)).then_some(0)
    }
}

/// Returns the penalty for a match inside the word `known` or with a typo, if there is one.
fn loose_penalty(known: &str, typed: &str, _: Language) -> Option<i32> {
    if known.contains(typed) {
        return Some(9);
    }
    let is_likely = || known.chars().next() == typed.chars().next() && is_whole(known, typed);
    resembles(known, typed).then(|| if is_likely() { 6 } else { 13 })
}

/// Returns the sort key of a name that matches `typed`. Lower is better.
pub(super) fn rank(name: &str, typed: &[String], language: Language) -> (i32, bool, usize) {
    /// The penalty for a word that matches only a department or a code.
    const NOT_IN_NAME: i32 = 14;
    let subject = Subject::of(name, language);
    let mut score = 0;
    let mut names_noun = false;
    let mut length = 0;
    // Each word of the name answers one typed word, so that "32 32" prefers a waist and a length of 32.
    let mut unmatched = Vec::from_iter(words_of(name));
    for word in typed.iter().flat_map(|word| words_of(word)) {
        let best = [exact_penalty, loose_penalty]
            .into_iter()
            .find_map(|penalty| {
                let places = unmatched.iter().zip(0..);
                let (best, place) = places
                    .filter_map(|(known, place)| Some((penalty(known, word, language)?, place)))
                    .min()?;
                unmatched.remove(place);

                names_noun |= penalty(subject.noun, word, language) == Some(best)
                    || subject.noun.starts_with(word);
                length = subject.words;
                Some(best)
            });
        score += best.unwrap_or(NOT_IN_NAME);
    }
    if names_noun {
        score -= if subject.words <= typed.len() { 5 } else { 3 };
    }
    let starts_name = typed.first().is_some_and(|word| name.starts_with(word));
    (score, !starts_name, length)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_variant_whose_size_was_typed_comes_first() {
        for (typed, wanted, other) in [
            (
                "linen white s",
                "linen shirt, white, s",
                "linen shirt, white, m",
            ),
            ("slim 32 32", "slim jeans, 32, 32", "slim jeans, 30, 32"),
        ] {
            let typed = Vec::from_iter(typed.split(' ').map(str::to_owned));
            assert!(
                rank(wanted, &typed, Language::English) < rank(other, &typed, Language::English),
                "{wanted}"
            );
        }
    }
}
