//! Finds items by a scanned code, or by parts of their names and codes.

use std::hash::{DefaultHasher, Hash, Hasher};
use std::sync::{Arc, Weak};

use catalog::{
    BookVersion, CodeRules, Customer, CustomerId, Department, DepartmentId, Employee, EmployeeId,
    Item, ItemCode, ItemId, Reference, ScannedCode, ScannedItem, Settings, TaxCategory, TaxId,
    fold_text,
};
use maud::{Markup, html};
use parking_lot::Mutex;

use crate::{Cx, PageReply, PageResult, SiteRecords, form};

const INDEXES_MAX: usize = 8;
const WORDS_MAX: usize = 8;
const SUGGESTIONS_MAX: usize = 8;

/// An item, prepared for searching.
#[derive(Clone)]
pub(super) struct IndexedItem {
    pub item: Arc<Item>,
    /// The folded name, brand, number and codes.
    pub text: Arc<str>,
    /// The length of the name up to its first comma. Imports name variants like `Shirt, blue, XL`.
    stem_bytes: usize,
    /// A hash that is the same for all variants of a product.
    pub family: u64,
}

impl IndexedItem {
    fn new(item: &Arc<Item>) -> IndexedItem {
        let mut text = fold_text(&item.description);
        let stem_bytes = text.find(", ").unwrap_or(text.len());
        let mut hasher = DefaultHasher::new();
        (&text[..stem_bytes], &item.department).hash(&mut hasher);
        let codes = item.codes.iter().map(ItemCode::to_printed);
        for word in codes.chain(item.brand.clone()).chain([item.id.0.clone()]) {
            text.extend(["\n", &fold_text(&word)]);
        }
        IndexedItem {
            item: item.clone(),
            text: text.into(),
            stem_bytes,
            family: hasher.finish(),
        }
    }

    pub fn stem(&self) -> &str {
        &self.text[..self.stem_bytes]
    }
}

type SearchIndex = Arc<[IndexedItem]>;

/// Returns all items in order of id. After an edit, only the changed items are prepared again.
pub(super) fn index(records: &Arc<SiteRecords>) -> SearchIndex {
    static INDEXES: Mutex<Vec<(Weak<SiteRecords>, SearchIndex)>> = Mutex::new(Vec::new());
    let mut indexes = INDEXES.lock();
    let source = Arc::downgrade(records);
    if let Some((_, index)) = indexes.iter().find(|(known, _)| known.ptr_eq(&source)) {
        return index.clone();
    }
    let index = {
        let mut old = indexes
            .iter()
            .take(1)
            .flat_map(|(_, index)| index.iter())
            .peekable();
        SearchIndex::from_iter(records.items.values().map(|item| {
            while old.next_if(|it| it.item.id < item.id).is_some() {}
            let same = old.next_if(|it| Arc::ptr_eq(&it.item, item));
            same.cloned().unwrap_or_else(|| IndexedItem::new(item))
        }))
    };
    indexes.retain(|(known, _)| known.strong_count() > 0);
    indexes.insert(0, (source, index.clone()));
    indexes.truncate(INDEXES_MAX);
    index
}

/// The text in a search box.
pub(super) struct SearchTerms {
    words: Vec<String>,
    scanned: Option<Arc<Item>>,
}

impl SearchTerms {
    pub fn new(cx: &Cx, records: &SiteRecords, text: &str) -> SearchTerms {
        SearchTerms {
            words: text
                .split_whitespace()
                .take(WORDS_MAX)
                .map(fold_text)
                .collect(),
            scanned: look_up(cx, records, text).map(|(item, _)| item),
        }
    }

    /// Ranks a match: 0 for the scanned item, 1 for whole words, 2 for their beginnings, and 3 for other parts.
    pub fn rank(&self, entry: &IndexedItem) -> Option<u8> {
        if self
            .scanned
            .as_ref()
            .is_some_and(|it| Arc::ptr_eq(it, &entry.item))
        {
            return Some(0);
        }
        let text = &*entry.text;
        let rank = |(at, word): (usize, &str)| {
            if text[..at].ends_with(char::is_alphanumeric) {
                return 3;
            }
            1 + u8::from(text[at + word.len()..].starts_with(char::is_alphanumeric))
        };
        let best = |word: &String| text.match_indices(word).map(rank).min();
        let is_match = self.words.iter().all(|word| text.contains(word));
        is_match.then(|| self.words.iter().filter_map(best).max().unwrap_or(1))
    }
}

/// Returns the item with this number, barcode, PLU code, GS1 code or scale label, and the data in the code.
pub fn look_up(
    cx: &Cx,
    records: &SiteRecords,
    code: &str,
) -> Option<(Arc<Item>, Option<ScannedItem>)> {
    if let Some(item) = holder(records, &ItemCode::Internal(code.trim().to_owned())) {
        return Some((item.clone(), None));
    }
    // As at a register, an item's own barcode takes precedence over a scale label.
    [false, true].into_iter().find_map(|is_label| {
        let scanned = parse_scan(cx, code, is_label)?;
        Some((holder(records, &scanned.code)?.clone(), Some(scanned)))
    })
}

pub(super) fn parse_scan(cx: &Cx, code: &str, may_be_label: bool) -> Option<ScannedItem> {
    let rules = CodeRules {
        layouts: if may_be_label {
            &cx.site.settings.embedded_codes
        } else {
            &[]
        },
        currency: cx.currency(),
        this_year: cx.site.now.year(),
    };
    match ScannedCode::parse(code, &rules).ok()? {
        ScannedCode::Item(scanned) => Some(*scanned),
        ScannedCode::Coupon(_) => None,
    }
}

pub(super) fn holder<'a>(records: &'a SiteRecords, code: &ItemCode) -> Option<&'a Arc<Item>> {
    match (records.codes.get(code), code) {
        (Some(id), _) => records.items.get(id),
        (None, ItemCode::Internal(id)) => records.items.get(&id.as_str().into()),
        (None, _) => None,
    }
}

/// Returns the best matches. An archived item is found only by a complete code.
pub fn search(cx: &Cx, records: &Arc<SiteRecords>, text: &str, limit: usize) -> Vec<Arc<Item>> {
    let index = index(records);
    let terms = SearchTerms::new(cx, records, text);
    if terms.words.is_empty() {
        return Vec::new();
    }
    let ranked = index
        .iter()
        .filter_map(|entry| Some((terms.rank(entry)?, entry)));
    let mut found =
        Vec::from_iter(ranked.filter(|(rank, entry)| *rank == 0 || !entry.item.archived));
    keep_first(&mut found, limit, |&(rank, entry)| {
        (rank, entry.item.description.len(), &entry.text)
    });
    found
        .into_iter()
        .map(|(_, entry)| entry.item.clone())
        .collect()
}

/// Sorts and truncates a list, without sorting the part that is dropped.
pub(super) fn keep_first<T, K: Ord>(list: &mut Vec<T>, count: usize, key: impl Fn(&T) -> K) {
    if count < list.len() {
        list.select_nth_unstable_by_key(count, &key);
        list.truncate(count);
    }
    list.sort_unstable_by_key(key);
}

/// Renders a field that takes a scanned code, or suggests items while a name is typed. See [`picked`].
pub fn picker(cx: &Cx, name: &str, label: impl AsRef<str>) -> Markup {
    let value = if cx.is_post { "" } else { cx.param(name) };
    html! {
        .picker data-suggest=(cx.url("/items/suggest", &[])) {
            (form::field(cx, name, label.as_ref().to_owned()).value(value))
            .suggestions aria-live="polite" {}
        }
    }
}

/// Returns the item that was chosen in a [`picker`], or the only one that the text can mean.
pub fn picked(cx: &Cx, records: &Arc<SiteRecords>, text: &str) -> Option<Arc<Item>> {
    let code = text.rsplit_once(" · ").map_or(text, |(_, id)| id);
    if let Some((item, _)) = look_up(cx, records, code) {
        return Some(item);
    }
    let mut found = search(cx, records, text, SUGGESTIONS_MAX);
    if found.len() > 1 {
        found.retain(|item| fold_text(&item.description) == fold_text(text));
    }
    if found.len() == 1 { found.pop() } else { None }
}

pub(super) fn suggest(cx: &Cx) -> PageResult {
    let records = cx.records()?;
    Ok(PageReply::html(html! {
        @for item in search(cx, &records, cx.param("q"), SUGGESTIONS_MAX) {
            button.item type="button" data-pick={ (item.description) " · " (item.id) } {
                (super::picture(cx, &item))
                span { (item.description) small { (super::subtitle(&records, &item)) } }
            }
        }
    }))
}

/// Lets the importer merge rows with these records. They include no customers and have no version.
impl Reference for SiteRecords {
    fn version(&self) -> BookVersion {
        BookVersion::default()
    }

    fn item(&self, id: &ItemId) -> Option<Item> {
        self.items.get(id).map(|item| Item::clone(item))
    }

    fn item_by_code(&self, code: &ItemCode) -> Option<Item> {
        holder(self, code).map(|item| Item::clone(item))
    }

    fn department(&self, id: &DepartmentId) -> Option<Department> {
        self.departments
            .get(id)
            .filter(|it| !it.is_removed())
            .cloned()
    }

    fn tax(&self, id: &TaxId) -> Option<TaxCategory> {
        self.taxes.get(id).cloned()
    }

    fn employee(&self, id: &EmployeeId) -> Option<Employee> {
        self.employees.get(id).cloned()
    }

    fn customer(&self, _: &CustomerId) -> Option<Customer> {
        None
    }

    fn settings(&self) -> Arc<Settings> {
        self.settings.clone()
    }
}
