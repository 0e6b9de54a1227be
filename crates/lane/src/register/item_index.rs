//! An index of item names and codes for search-as-you-type.
//!
//! Each item is a row of text, and a search reads only the rows that might match. Words that contain letters
//! repeat often, so the index maps each such word to a list of its rows. Numbers and codes are nearly all
//! unique, so they are indexed by signature instead. A row's signature has one bit per short byte sequence.
//! Signatures are stored bit-sliced across thousands of rows, so a few AND operations rule out most rows.
//!
//! Source: Goodwin et al., "BitFunnel: Revisiting Signatures for Search", SIGIR 2017.

use std::collections::BTreeMap;

use catalog::{BookVersion, Item, ItemId};

const SIGNATURE_BITS: usize = 512;
const PAGE_ROWS: usize = 4096;
/// The minimum word length for typo tolerance. Shorter words would match too many names.
const MISTYPED_CHARS_MIN: usize = 4;
/// The minimum length that a search term needs to match part of a code.
const CODE_CHARS_MIN: usize = 3;

const PAGE_GROUPS: usize = PAGE_ROWS / 64;

/// A bitset with one bit per row, in groups of 64 rows.
type RowSet = Vec<u64>;

pub struct ItemIndex {
    /// The price book version that the index was built from.
    pub version: BookVersion,
    pages: Vec<Page>,
    name_words: Vocabulary,
    /// The first word of each name. Names that begin with a number or symbol are listed under the empty
    /// string.
    first_words: Vocabulary,
    departments: Vocabulary,
}

struct Page {
    /// One row per item, each preceded by a newline. A row holds the name, department, codes and id,
    /// separated by tabs.
    text: String,
    /// The start offset of each row, followed by the end offset of the last row.
    bounds: Vec<usize>,
    /// For each signature bit, the rows in which it is set.
    slices: Vec<[u64; PAGE_GROUPS]>,
}

/// Maps each word to the rows that contain it. The rows are stored as `(group index, bitmask)` pairs, where a
/// group is 64 rows.
#[derive(Default)]
struct Vocabulary(BTreeMap<String, Vec<(usize, u64)>>);

struct Row<'a> {
    name: &'a str,
    department: &'a str,
    codes: &'a str,
    id: &'a str,
}

impl ItemIndex {
    pub fn new(version: BookVersion) -> ItemIndex {
        ItemIndex {
            version,
            pages: Vec::new(),
            name_words: Vocabulary::default(),
            first_words: Vocabulary::default(),
            departments: Vocabulary::default(),
        }
    }

    pub fn push(&mut self, item: &Item) {
        // Strip the two-character prefix that identifies the code type.
        let codes =
            Vec::from_iter(item.codes.iter().map(|code| normalize(&code.key()[2..]))).join(" ");
        let (name, department) = (normalize(&item.description), normalize(&item.department.0));
        let text = format!("\n{name}\t{department}\t{codes}\t{}", item.id);
        let open = self.pages.pop_if(|page| page.bounds.len() <= PAGE_ROWS);
        let mut page = open.unwrap_or_else(|| Page {
            text: String::new(),
            bounds: vec![0],
            slices: vec![[0; _]; SIGNATURE_BITS],
        });
        let (place, id) = (page.bounds.len() - 1, format!("\t{}\n", item.id));
        let lettered = [&codes, &id]
            .into_iter()
            .filter(|code| code.contains(char::is_alphabetic));
        signature(&text)
            .chain(lettered.flat_map(|code| code_signature(code)))
            .for_each(|bit| page.slices[bit][place / 64] |= 1 << (place % 64));
        page.text.push_str(&text);
        page.bounds.push(page.text.len());
        let row = self.pages.len() * PAGE_ROWS + place;
        self.pages.push(page);
        self.departments.add(&department, row);
        for word in words_of(&name).filter(|word| is_word(word)) {
            self.name_words.add(word, row);
        }
        let first = words_of(&name).next().filter(|word| is_word(word));
        self.first_words.add(first.unwrap_or_default(), row);
    }

    /// Returns up to `limit` items that match all the words. Items whose name starts with the first word are
    /// listed first. If nothing matches, the search is repeated with one typo allowed per word.
    pub fn find(&self, words: &str, limit: usize) -> Vec<ItemId> {
        let words: Vec<String> = words.split_whitespace().map(normalize).collect();
        let Some(first) = words.first() else {
            return Vec::new();
        };
        let anywhere = self.candidate_rows(&words, contains);
        let in_front = intersect(self.rows_starting_with(first), &anywhere);
        let begins = |row: &Row<'_>| row.name.starts_with(first);
        let rows = self.rows(&in_front).filter(begins);
        let rows = rows.chain(self.rows(&anywhere).filter(|row| !begins(row)));
        let rows = rows.filter(|row| words.iter().all(|word| row.matches_word(word, contains)));
        let found: Vec<ItemId> = rows.take(limit).map(|row| row.id.into()).collect();
        if !found.is_empty() || !words.iter().any(|word| may_be_mistyped(word)) {
            return found;
        }
        let alike = self.candidate_rows(&words, resembles);
        let rows = self
            .rows(&alike)
            .filter(|row| words.iter().all(|word| row.matches_word(word, resembles)));
        rows.take(limit).map(|row| row.id.into()).collect()
    }

    /// Returns the rows that might match all the words.
    fn candidate_rows(&self, words: &[String], matches: fn(&str, &str) -> bool) -> RowSet {
        let with = |word: &String| {
            if !is_word(word) {
                return self.rows_with_bits(signature(word));
            }
            let mut rows = if word.len() >= CODE_CHARS_MIN {
                self.rows_with_bits(code_signature(word))
            } else {
                self.rows_with_bits(code_signature(&format!("\t{word}\n")))
            };
            self.name_words
                .add_matching_rows(&mut rows, |known| matches(known, word));
            self.departments
                .add_matching_rows(&mut rows, |known| known.starts_with(word));
            rows
        };
        words
            .iter()
            .map(with)
            .reduce(|rows, more| intersect(rows, &more))
            .unwrap_or_default()
    }

    fn rows_starting_with(&self, word: &str) -> RowSet {
        let first = words_of(word).next().unwrap_or_default();
        let mut rows = vec![0; self.pages.len() * PAGE_GROUPS];
        self.first_words.add_matching_rows(&mut rows, |known| {
            known.starts_with(first) || (known.is_empty() && !is_word(first))
        });
        if is_word(word) {
            rows
        } else {
            intersect(rows, &self.rows_with_bits(signature(&format!("\n{word}"))))
        }
    }

    fn rows_with_bits(&self, bits: impl Iterator<Item = usize>) -> RowSet {
        let bits = Vec::from_iter(bits);
        let of_page = |page: &Page| {
            let mut rows = vec![u64::MAX; PAGE_GROUPS];
            for bit in &bits {
                if rows.iter().any(|group| *group != 0) {
                    rows = intersect(rows, &page.slices[*bit]);
                }
            }
            rows
        };
        self.pages.iter().flat_map(of_page).collect()
    }

    fn rows<'a>(&'a self, set: &'a [u64]) -> impl Iterator<Item = Row<'a>> {
        let groups = (0..set.len()).filter(|group| set[*group] != 0);
        let rows = groups.flat_map(|group| 64 * group..64 * (group + 1));
        rows.filter(|row| set[row / 64] & (1 << (row % 64)) != 0)
            .filter_map(|row| {
                let (page, place) = (&self.pages[row / PAGE_ROWS], row % PAGE_ROWS);
                Row::read(&page.text[*page.bounds.get(place)? + 1..*page.bounds.get(place + 1)?])
            })
    }
}

impl Vocabulary {
    /// Records that `row` contains `word`. Rows must be added in ascending order.
    fn add(&mut self, word: &str, row: usize) {
        let groups = self.0.entry(word.to_owned()).or_default();
        let (group, bits) = groups
            .pop_if(|(group, _)| *group == row / 64)
            .unwrap_or((row / 64, 0));
        groups.push((group, bits | (1 << (row % 64))));
    }

    /// Adds every row that contains a matching word to `rows`.
    fn add_matching_rows(&self, rows: &mut [u64], fits: impl Fn(&str) -> bool) {
        let fitting = self.0.iter().filter(|(word, _)| fits(word));
        for (group, bits) in fitting.flat_map(|(_, groups)| groups) {
            rows[*group] |= bits;
        }
    }
}

fn intersect(mut rows: RowSet, others: &[u64]) -> RowSet {
    for (group, other) in rows.iter_mut().zip(others) {
        *group &= other;
    }
    rows
}

fn words_of(name: &str) -> impl Iterator<Item = &str> {
    name.split(|c: char| !c.is_alphanumeric())
}

/// Whether the text is indexed as a word: it is alphanumeric and contains at least one letter.
fn is_word(text: &str) -> bool {
    text.chars().all(char::is_alphanumeric) && text.contains(char::is_alphabetic)
}

/// Returns the signature bits of a text, most selective first. A substring's bits are a subset of the whole
/// text's bits.
fn signature(text: &str) -> impl Iterator<Item = usize> {
    let runs = [3, 2, 1]
        .into_iter()
        .flat_map(|length| text.as_bytes().windows(length));
    // Numeric codes look alike, because there are only ten digits. To tell them apart, also hash four-digit
    // sequences, and reserve half of the signature bits for digit sequences.
    let is_number = |run: &&[u8]| run.iter().all(u8::is_ascii_digit);
    let longer = text.as_bytes().windows(4).filter(is_number);
    longer.chain(runs).map(move |run| {
        let packed = run.iter().fold(1_u32, |sum, byte| {
            (sum << 8) | u32::from(byte.to_ascii_lowercase())
        });
        // Fibonacci hashing.
        let bit = (packed.wrapping_mul(0x9e37_79b1) >> (32 - SIGNATURE_BITS.ilog2())) as usize;
        (bit & !1) | usize::from(is_number(&run))
    })
}

/// Returns the signature bits for a code that contains letters. These differ from the bits of [`signature`],
/// so that a name with the same letters does not match as a code.
fn code_signature(code: &str) -> impl Iterator<Item = usize> {
    signature(code).map(|bit| bit ^ (SIGNATURE_BITS / 2))
}

/// Whether typo tolerance applies to a word. It never applies to numbers, where a different digit means a
/// different number.
fn may_be_mistyped(word: &str) -> bool {
    word.chars().count() >= MISTYPED_CHARS_MIN && is_word(word)
}

impl Row<'_> {
    fn read(row: &str) -> Option<Row<'_>> {
        let mut fields = row.split('\t');
        Some(Row {
            name: fields.next()?,
            department: fields.next()?,
            codes: fields.next()?,
            id: fields.next()?,
        })
    }

    fn matches_word(&self, word: &str, matches: fn(&str, &str) -> bool) -> bool {
        let is_code = word.len() >= CODE_CHARS_MIN;
        matches(self.name, word)
            || self.department.starts_with(word)
            || self.id.eq_ignore_ascii_case(word)
            || (is_code && self.codes.contains(word))
    }
}

fn contains(name: &str, word: &str) -> bool {
    name.contains(word)
}

/// Whether some word in `name` starts with `word`, allowing one typo.
fn resembles(name: &str, word: &str) -> bool {
    let is_like = |part: &str| {
        let same = word.chars().zip(part.chars()).take_while(|(a, b)| a == b);
        let same: usize = same.map(|(letter, _)| letter.len_utf8()).sum();
        let (typed, named) = (&word[same..], &part[same..]);
        let ((a, typed_rest), (b, named_rest)) = (split_first(typed), split_first(named));
        let ((c, typed_end), (d, named_end)) = (split_first(typed_rest), split_first(named_rest));
        // The typo can be a substitution, an insertion, a deletion or a transposition.
        named_rest.starts_with(typed_rest)
            || named.starts_with(typed_rest)
            || named_rest.starts_with(typed)
            || ((a, c) == (d, b) && named_end.starts_with(typed_end))
    };
    name.contains(word) || (may_be_mistyped(word) && words_of(name).any(is_like))
}

fn split_first(text: &str) -> (Option<char>, &str) {
    let mut letters = text.chars();
    (letters.next(), letters.as_str())
}

/// Converts text to lowercase and strips accents. Row and field separators are replaced with spaces.
fn normalize(text: &str) -> String {
    let mut normalized = String::with_capacity(text.len());
    for letter in text.chars().flat_map(char::to_lowercase) {
        normalized.push_str(match letter {
            'à'..='å' | 'ā' | 'ă' | 'ą' => "a",
            'ç' | 'ć' | 'č' => "c",
            'è'..='ë' | 'ē' | 'ę' | 'ě' => "e",
            'ì'..='ï' | 'ī' | 'ı' => "i",
            'ñ' | 'ń' | 'ň' => "n",
            'ò'..='ö' | 'ø' | 'ő' => "o",
            'ù'..='ü' | 'ū' | 'ů' | 'ű' => "u",
            'ý' | 'ÿ' => "y",
            'š' | 'ś' | 'ş' => "s",
            'ž' | 'ź' | 'ż' => "z",
            'ł' => "l",
            'ř' => "r",
            'ğ' => "g",
            'ß' => "ss",
            'æ' => "ae",
            'œ' => "oe",
            '\t' | '\n' => " ",
            other => {
                normalized.push(other);
                continue;
            }
        });
    }
    normalized
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn matches_names_ignoring_accents_and_one_typo() {
        let check = |name: &str, word: &str, found: bool, like: bool| {
            let (name, word) = (normalize(name), normalize(word));
            assert_eq!(contains(&name, &word), found, "{name} {word}");
            assert_eq!(resembles(&name, &word), like, "{name} ~ {word}");
        };
        check("Jalapeño peppers", "jalapeno", true, true);
        check("Käse, geräuchert", "KASE", true, true);
        check("Bananas", "bannanas", false, true);
        check("Bananas", "banaas", false, true);
        check("Bananas", "bnaanas", false, true);
        check("Bananas", "benanas", false, true);
        check("Bananas", "apples", false, false);
        check("Milk 1 l", "mlik", false, true);
    }

    fn item(id: &str, name: &str, department: &str) -> Item {
        Item {
            id: id.into(),
            description: name.to_owned(),
            department: department.into(),
            brand: None,
            sold_by: money::Unit::Each,
            price: money::Money::from_minor(100, money::Currency::USD),
            tax: "none".into(),
            age_min: None,
            deposit: None,
            codes: catalog::ItemCode::parse_plu(id).into_iter().collect(),
            selling: catalog::SellingOptions::default(),
        }
    }

    #[test]
    fn items_are_found_by_any_of_their_words() {
        let mut index = ItemIndex::new(BookVersion(1));
        for (id, name, department) in [
            ("4011", "Bananas", "produce"),
            ("4012", "Chips, banana", "snacks"),
            ("4013", "Jalapeño peppers", "produce"),
            ("4014", "Milk 1 l", "dairy"),
            ("5001", "Gum, 7 sticks", "snacks"),
            ("5002", "7up", "drinks"),
            ("5003", "7 spices", "grocery"),
            ("5004", "T-shirt", "clothes"),
        ] {
            index.push(&item(id, name, department));
        }
        let check = |words: &str, expected: &[&str]| {
            let found: Vec<String> = index.find(words, 9).into_iter().map(|id| id.0).collect();
            assert_eq!(found, expected, "{words}");
        };
        check("ban", &["4011", "4012"]);
        check("banana chips", &["4012"]);
        check("produce ban", &["4011"]);
        check("jalapeno", &["4013"]);
        check("401", &["4011", "4012", "4013", "4014"]);
        check("4014", &["4014"]);
        check("bannanas", &["4011"]);
        check("mlik", &["4014"]);
        check("7", &["5002", "5003", "5001"]);
        check("t-sh", &["5004"]);
        check("bread", &[]);
        check("", &[]);
        assert_eq!(index.find("401", 2).len(), 2);
    }

    #[test]
    fn any_single_typo_finds_the_item_on_any_page() {
        let mut index = ItemIndex::new(BookVersion(1));
        for n in 0..PAGE_ROWS {
            index.push(&item(&format!("n{n}"), "Tea", "grocery"));
        }
        index.push(&item("TS-RED", "Свежее молоко", "dairy"));
        let mut typed = vec!["ts-red".to_owned()];
        let word: Vec<char> = "молоко".chars().collect();
        for at in 0..word.len() - 1 {
            let mut typos = [(); 4].map(|()| word.clone());
            typos[0][at] = 'x';
            typos[1].insert(at, 'x');
            typos[2].remove(at);
            typos[3].swap(at, at + 1);
            typed.extend(typos.map(String::from_iter));
        }
        for words in typed {
            assert_eq!(index.find(&words, 9), [ItemId::from("TS-RED")], "{words}");
        }
        assert_eq!(index.find("tea", usize::MAX).len(), PAGE_ROWS);
    }
}
