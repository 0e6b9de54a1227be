//! The item search of registers and pages: an index of names, brands and codes for search-as-you-type.
//!
//! Each item is a row of text, and a search reads only the rows that might match. Words that contain letters
//! repeat often, so the index maps each such word to a list of its rows. Numbers and codes are nearly all
//! unique, so they are indexed by signature instead. A row's signature has one bit per short byte sequence.
//! Signatures are stored bit-sliced across thousands of rows, so a few AND operations rule out most rows.
//!
//! Source: Goodwin et al., "BitFunnel: Revisiting Signatures for Search", SIGIR 2017.

mod ranking;

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Bound;

use catalog::{BookVersion, Category, Item, ItemId, Language, ProductId, RecordId, fold_text};
use itertools::Itertools;

use ranking::Subject;

const SIGNATURE_BITS: usize = 512;
const PAGE_ROWS: usize = 4096;
/// The minimum word length for typo tolerance. Shorter words would match too many names.
const MISTYPED_CHARS_MIN: usize = 4;
/// The minimum length that a search term needs to match part of a code.
const CODE_CHARS_MIN: usize = 3;

const PAGE_GROUPS: usize = PAGE_ROWS / 64;

/// A bitset with one bit per row, in groups of 64 rows.
type RowSet = Vec<u64>;
/// Returns whether a name or one of its words matches a typed word.
type Matcher = fn(&str, &str) -> bool;

#[derive(Default)]
pub struct ItemIndex {
    /// The price book version that the index was built from.
    pub version: BookVersion,
    language: Language,
    pages: Vec<Page>,
    archived: RowSet,
    /// The word in each name that says what the item is. See [`Subject`].
    nouns: Vocabulary,
    /// The same, but only for names whose subject is that single word.
    bare_nouns: Vocabulary,
    name_words: Vocabulary,
    /// The first word of each name. Names that begin with a number or symbol are listed under the empty
    /// string.
    first_words: Vocabulary,
    departments: Vocabulary,
    variants: BTreeMap<ProductId, Vec<ItemId>>,
    /// The products on sale in each category, without those below it, by folded name. One variant stands for its product.
    categories: BTreeMap<Category, Vec<(String, ItemId)>>,
    listed_products: BTreeSet<ProductId>,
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
    pub fn new(version: BookVersion, language: Language) -> ItemIndex {
        ItemIndex {
            version,
            language,
            ..ItemIndex::default()
        }
    }

    pub fn item_count(&self) -> usize {
        self.pages.iter().map(|page| page.bounds.len() - 1).sum()
    }

    pub fn variants_of(&self, product: &ProductId) -> &[ItemId] {
        self.variants.get(product).map_or(&[], Vec::as_slice)
    }

    /// Returns the categories right below this one that have products on sale.
    pub fn subcategories(&self, parent: &Category) -> Vec<Category> {
        let child = |category: &Category| {
            category
                .lineage()
                .tuple_windows()
                .find(|(_, above)| above == parent)
                .map(|(child, _)| child)
        };
        let children = BTreeSet::from_iter(self.categories.keys().filter_map(child));
        children.into_iter().collect()
    }

    /// Returns the folded name and one item of each product on sale in a category or below it, in no particular order.
    pub fn products_in(&self, category: &Category) -> impl Iterator<Item = &(String, ItemId)> {
        let inside = self
            .categories
            .iter()
            .filter(|(own, _)| own.lineage().contains(category));
        inside.flat_map(|(_, products)| products)
    }

    /// Returns whether an index that holds `before` needs no update after it has changed to `after`.
    pub fn is_unaffected(before: &Item, after: &Item) -> bool {
        before.id == after.id
            && before.description == after.description
            && before.category() == after.category()
            && before.department == after.department
            && before.brand == after.brand
            && before.codes == after.codes
            && before.archived == after.archived
            && before.product() == after.product()
    }

    pub fn push(&mut self, item: &Item) {
        if let Some(product) = item.product() {
            let variants = self.variants.entry(product.clone()).or_default();
            variants.push(item.id.clone());
        }

        if !item.archived
            && item
                .product()
                .is_none_or(|id| self.listed_products.insert(id.clone()))
        {
            let products = self.categories.entry(item.category()).or_default();
            products.push((fold_text(&item.description), item.id.clone()));
        }

        // Strip the two-character prefix that identifies the code type.
        let codes = item.codes.iter().map(|code| fold_text(&code.key()[2..]));
        let codes = codes.chain(item.brand.as_deref().map(fold_text)).join(" ");
        let name = fold_text(&item.description);
        let department = fold_text(&item.department.0);
        let text = format!("\n{name}\t{department}\t{codes}\t{}", item.id);
        let open = self.pages.pop_if(|page| page.bounds.len() <= PAGE_ROWS);
        let mut page = open.unwrap_or_else(|| Page {
            text: String::new(),
            bounds: vec![0],
            slices: vec![[0; _]; SIGNATURE_BITS],
        });
        let place = page.bounds.len() - 1;
        let id = format!("\t{}\n", item.id.number());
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
        self.archived.resize(self.pages.len() * PAGE_GROUPS, 0);
        self.archived[row / 64] |= u64::from(item.archived) << (row % 64);
        let subject = Subject::of(&name, self.language);
        self.nouns.add(subject.noun, row);
        if subject.words == 1 {
            self.bare_nouns.add(subject.noun, row);
        }
        self.departments.add(&department, row);
        for word in words_of(&name).filter(|word| is_word(word)) {
            self.name_words.add(word, row);
        }
        let first = words_of(&name).next().filter(|word| is_word(word));
        self.first_words.add(first.unwrap_or_default(), row);
    }

    /// Returns up to `limit` items that match all the words, best first. If a word is unknown or nothing
    /// matches, one typo is allowed per word. Archived items come last, if they are wanted at all.
    pub fn find(&self, words: &str, limit: usize, with_archived: bool) -> Vec<ItemId> {
        let words = words.split_whitespace().map(fold_text).collect_vec();
        let search = |matches: Matcher| {
            let mut rows = self.candidate_rows(&words, matches);
            let archived = take_rows(&mut rows, &self.archived);
            let mut found = self.best_rows(rows, &words, matches, limit);
            if with_archived {
                found.extend(self.best_rows(archived, &words, matches, limit - found.len()));
            }
            found
        };
        // "aple" is inside "maple", but no word starts with it, so it is more likely to mean "apple".
        let is_typo = |word: &String| {
            may_be_mistyped(word)
                && !self.name_words.has_prefix(word)
                && !self.departments.has_prefix(word)
        };
        if !words.iter().any(is_typo) {
            let found = search(contains);
            if !found.is_empty() || !words.iter().any(|word| may_be_mistyped(word)) {
                return found;
            }
        }
        search(resembles)
    }

    /// Returns the best matches among `rows`. Ranking every row would be too slow for a common word, so the
    /// index first picks the rows that are likely to rank well.
    fn best_rows(
        &self,
        mut rows: RowSet,
        words: &[String],
        matches: Matcher,
        limit: usize,
    ) -> Vec<ItemId> {
        let first = match words.first() {
            Some(first) if rows.iter().any(|group| *group != 0) => first,
            _ => return Vec::new(),
        };
        let listed_in = |vocabulary: &Vocabulary, fits: Matcher| {
            let mut rows = vec![0; self.archived.len()];
            for word in words {
                // Typos in the first letter are rare. Such rows are still found, but are picked last.
                let initial = &word[..word.chars().next().map_or(0, char::len_utf8)];
                let prefix = if self.name_words.has_prefix(word) {
                    word
                } else {
                    initial
                };
                vocabulary.add_matching_rows(&mut rows, prefix, |known| {
                    matches(known, word) && fits(known, word)
                });
                if self.language == Language::German && word.len() >= MISTYPED_CHARS_MIN {
                    vocabulary.add_matching_rows(&mut rows, "", |known| known.ends_with(word));
                }
            }
            rows
        };
        let tiers: [&dyn Fn() -> RowSet; 7] = [
            &|| listed_in(&self.bare_nouns, ranking::is_whole),
            &|| listed_in(&self.nouns, ranking::is_whole),
            &|| listed_in(&self.bare_nouns, |_, _| true),
            &|| listed_in(&self.name_words, ranking::is_whole),
            &|| listed_in(&self.nouns, |_, _| true),
            &|| self.rows_starting_with(first),
            &|| vec![u64::MAX; self.archived.len()],
        ];
        let mut ranked = Vec::new();
        for tier in tiers {
            if ranked.len() >= limit {
                break;
            }
            let picked = take_rows(&mut rows, &tier());
            let picked = self.rows(&picked);
            let picked =
                picked.filter(|row| words.iter().all(|word| row.matches_word(word, matches)));
            let picked = picked.take(limit - ranked.len());
            ranked.extend(picked.map(|row| {
                let rank = ranking::rank(row.name, words, self.language);
                (rank, ItemId::from(row.id))
            }));
        }
        ranked.sort_by_key(|(rank, _)| *rank);
        ranked.into_iter().map(|(_, id)| id).collect()
    }

    /// Returns the rows that might match all the words.
    fn candidate_rows(&self, words: &[String], matches: Matcher) -> RowSet {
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
                .add_matching_rows(&mut rows, "", |known| matches(known, word));
            self.departments
                .add_matching_rows(&mut rows, word, |_| true);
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
        let mut rows = vec![0; self.archived.len()];
        let prefix = if is_word(first) { first } else { "" };
        self.first_words
            .add_matching_rows(&mut rows, prefix, |known| {
                known.starts_with(first) || known.is_empty()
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
                let page = &self.pages[row / PAGE_ROWS];
                let place = row % PAGE_ROWS;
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

    fn with_prefix<'a>(
        &'a self,
        prefix: &'a str,
    ) -> impl Iterator<Item = (&'a String, &'a Vec<(usize, u64)>)> {
        let from = self
            .0
            .range::<str, _>((Bound::Included(prefix), Bound::Unbounded));
        from.take_while(move |(word, _)| word.starts_with(prefix))
    }

    fn has_prefix(&self, prefix: &str) -> bool {
        self.with_prefix(prefix).next().is_some()
    }

    /// Adds every row that contains a matching word with this prefix to `rows`.
    fn add_matching_rows(&self, rows: &mut [u64], prefix: &str, fits: impl Fn(&str) -> bool) {
        let fitting = self.with_prefix(prefix).filter(|(word, _)| fits(word));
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

/// Removes the rows in `wanted` from `rows`, and returns those that were present.
fn take_rows(rows: &mut [u64], wanted: &[u64]) -> RowSet {
    let taken = intersect(rows.to_vec(), wanted);
    for (group, taken) in rows.iter_mut().zip(&taken) {
        *group &= !taken;
    }
    taken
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
        let (name, department, codes, id) = row.split('\t').next_tuple()?;
        Some(Row {
            name,
            department,
            codes,
            id,
        })
    }

    fn matches_word(&self, word: &str, matches: Matcher) -> bool {
        let is_code = word.len() >= CODE_CHARS_MIN;
        matches(self.name, word)
            || self.department.starts_with(word)
            || catalog::number_in(self.id).eq_ignore_ascii_case(word)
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
        let typed = &word[same..];
        let named = &part[same..];
        let (a, typed_rest) = split_first(typed);
        let (b, named_rest) = split_first(named);
        let (c, typed_end) = split_first(typed_rest);
        let (d, named_end) = split_first(named_rest);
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

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn matches_names_ignoring_accents_and_one_typo() {
        let check = |name: &str, word: &str, found: bool, like: bool| {
            let name = fold_text(name);
            let word = fold_text(word);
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
            codes: catalog::ItemCode::parse_plu(id).into_iter().collect(),
            ..crate::blank_item(&[], money::Currency::USD)
        }
    }

    #[test]
    fn items_are_found_by_any_of_their_words() {
        let mut index = ItemIndex::default();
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
            let found = index
                .find(words, 9, false)
                .into_iter()
                .map(|id| id.0)
                .collect_vec();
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
        check("eppers", &["4013"]);
        check("bread", &[]);
        check("", &[]);
        assert_eq!(index.find("401", 2, false).len(), 2);
    }

    #[test]
    fn the_obvious_item_comes_first() {
        let check = |language, words: &str, best: &str, others: &[&str]| {
            let mut index = ItemIndex::new(BookVersion(1), language);
            // The best item must be found even after more rivals than are ranked.
            for (n, name) in others.iter().cycle().take(100).enumerate() {
                index.push(&item(&format!("n{n}"), name, "grocery"));
            }
            index.push(&item("best", best, "grocery"));
            assert_eq!(index.find(words, 5, false)[0].0, "best", "{words}");
        };
        let english = |words, best, others| check(Language::English, words, best, others);
        for words in ["coffee", "cofee", "cof", "COFFE"] {
            let rivals = &["Coffee Ice Cream, pint", "Coffee Filters"];
            english(words, "Quillwood Dark Roast Coffee, 12 oz", rivals);
        }
        english(
            "milk",
            "Whole Milk 1 gal",
            &["Milk Chocolate", "Buttermilk"],
        );
        english(
            "ham",
            "Smoked Ham",
            &["Hamburger", "Shampoo", "Pizza with Ham"],
        );
        english("egg", "Large Eggs, dozen", &["Eggplant", "Egg Noodles"]);
        english("apple", "Apples, Gala", &["Apple Juice", "Pineapple"]);
        english(
            "tomatos",
            "Tomatoes, Roma",
            &["Tomato Soup", "Diced Tomatoes"],
        );
        english("aple", "Apples, Gala", &["Maple Syrup"]);
        english("chocolate", "Dark Chocolate Bar", &["Chocolate Donuts"]);
        english("ice cream", "Vanilla Ice Cream", &["Ice Cream Cones"]);
        check(
            Language::French,
            "cafe",
            "Café moulu",
            &["Glace café", "Éclair au café"],
        );
        check(
            Language::Spanish,
            "leche",
            "Leche entera",
            &["Arroz con leche"],
        );
        check(
            Language::German,
            "milch",
            "Frische Vollmilch",
            &["Milchreis"],
        );
    }

    #[test]
    fn archived_items_are_found_only_on_request_and_come_last() {
        let mut index = ItemIndex::default();
        let mut archived = item("old", "Tea", "grocery");
        archived.archived = true;
        index.push(&archived);
        index.push(&item("new", "Tea Towel", "home"));
        assert_eq!(index.find("tea", 9, false), ["new".into()]);
        assert_eq!(index.find("tea", 9, true), ["new".into(), "old".into()]);
    }

    #[test]
    fn any_single_typo_finds_the_item_on_any_page() {
        let mut index = ItemIndex::default();
        for n in 0..PAGE_ROWS {
            index.push(&item(&format!("n{n}"), "Tea", "grocery"));
        }
        index.push(&item("TS-RED", "Свежее молоко", "dairy"));
        let mut typed = vec!["ts-red".to_owned()];
        let word = "молоко".chars().collect_vec();
        for at in 0..word.len() - 1 {
            let mut typos = [(); 4].map(|()| word.clone());
            typos[0][at] = 'x';
            typos[1].insert(at, 'x');
            typos[2].remove(at);
            typos[3].swap(at, at + 1);
            typed.extend(typos.map(String::from_iter));
        }
        for words in typed {
            assert_eq!(index.find(&words, 9, false), ["TS-RED".into()], "{words}");
        }
        assert_eq!(index.find("tea", usize::MAX, false).len(), PAGE_ROWS);
    }
}
