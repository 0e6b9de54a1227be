//! Finds items by a scanned code, or by parts of their names and codes.

use std::sync::Arc;

use admin::ItemIndex;
use catalog::{
    BookVersion, Department, DepartmentId, Employee, EmployeeId, Item, ItemCode, ItemId, Language,
    RecordId, Reference, Relink, ScannedItem, Settings, StoreTag, TaxCategory, TaxId, fold_text,
};
use itertools::Itertools;
use maud::{Html, html};
use parking_lot::Mutex;

use crate::{Cx, PageReply, PageResult, SiteRecords, form};

const INDEXES_MAX: usize = 2;
const WORDS_MAX: usize = 8;
const SUGGESTIONS_MAX: usize = 8;

/// An index, with the items and the language that it was built from.
struct CachedIndex {
    items: Vec<Arc<Item>>,
    language: Language,
    index: Arc<ItemIndex>,
}

/// Returns an index of the records. Scopes and versions that differ only in fields such as prices share one.
fn index(records: &SiteRecords) -> Arc<ItemIndex> {
    static INDEXES: Mutex<Vec<CachedIndex>> = Mutex::new(Vec::new());

    let language = records.settings.language;
    let is_current = |cached: &&CachedIndex| {
        let mut pairs = cached.items.iter().zip(records.items.values());
        cached.language == language
            && cached.items.len() == records.items.len()
            && pairs.all(|(old, new)| Arc::ptr_eq(old, new) || ItemIndex::is_unaffected(old, new))
    };
    let mut indexes = INDEXES.lock();
    if let Some(cached) = indexes.iter().find(is_current) {
        return cached.index.clone();
    }

    indexes.truncate(INDEXES_MAX - 1);
    let items = records.items.values().cloned().collect_vec();
    let mut index = ItemIndex::new(BookVersion::default(), language);
    items.iter().for_each(|item| index.push(item));
    let index = Arc::new(index);
    indexes.insert(
        0,
        CachedIndex {
            items,
            language,
            index: index.clone(),
        },
    );
    index
}

/// Returns the best matches in the order in which a register lists them. A complete code comes first, and
/// always finds its item.
pub(super) fn matching_ids(
    cx: &Cx,
    records: &SiteRecords,
    text: &str,
    limit: usize,
    with_archived: bool,
) -> Vec<ItemId> {
    let words = text.split_whitespace().take(WORDS_MAX).join(" ");
    if words.is_empty() {
        return Vec::new();
    }

    let mut ids = index(records).find(&words, limit, with_archived);
    if let Some((item, _)) = look_up(cx, records, text) {
        ids.retain(|id| *id != item.id);
        ids.insert(0, item.id.clone());
        ids.truncate(limit);
    }
    ids
}

/// Returns the item with this number, barcode, PLU code, GS1 code or scale label, and the data in the code.
pub fn look_up(
    cx: &Cx,
    records: &SiteRecords,
    code: &str,
) -> Option<(Arc<Item>, Option<ScannedItem>)> {
    if let Some((item, scanned)) = admin::look_up(code.trim(), records, cx.site.now) {
        return Some((Arc::new(item), scanned));
    }

    // Only the ledger knows the barcodes that the store prints itself.
    let gtin = catalog::Gtin::parse(code)
        .ok()
        .filter(|it| it.is_in_store())?;
    let found = crate::pages::stock::read_ledger(cx, |store| {
        Ok(catalog::Reference::item_by_code(
            store,
            &catalog::ItemCode::Gtin(gtin),
        ))
    });
    Some((Arc::new(found.ok()??), None))
}

/// Returns the best matches. An archived item is found only by a complete code.
pub fn search(cx: &Cx, records: &SiteRecords, text: &str, limit: usize) -> Vec<Arc<Item>> {
    let ids = matching_ids(cx, records, text, limit, false);
    ids.iter()
        .filter_map(|id| records.items.get(id).cloned())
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
pub fn picker(cx: &Cx, name: &str, label: impl crate::Label) -> Html {
    let value = if cx.is_post { "" } else { cx.param(name) };
    html! {
        .picker data-suggest=(cx.link("/items/suggest")) {
            (form::field(cx, name, label).value(value))
            .suggestions aria-live="polite" {}
        }
    }
}

/// Returns the item that was chosen in a [`picker`], or the only one that the text can mean.
pub fn picked(cx: &Cx, records: &SiteRecords, text: &str) -> Option<Arc<Item>> {
    let code = text.rsplit_once(" · ").map_or(text, |(_, id)| id);
    if let Some((item, _)) = look_up(cx, records, code) {
        return Some(item);
    }
    let mut found = search(cx, records, text, SUGGESTIONS_MAX);
    if found.len() > 1 {
        found.retain(|item| fold_text(&item.description) == fold_text(text));
    }
    found.into_iter().exactly_one().ok()
}

pub(super) fn suggest(cx: &Cx) -> PageResult {
    let records = cx.records()?;
    Ok(PageReply::html(html! {
        @for item in search(cx, &records, cx.param("q"), SUGGESTIONS_MAX) {
            button.item type="button" data-pick={ (item.description) " · " (records.code_of(&item.id)) } {
                (super::picture(cx, &item))
                span { (item.description) small { (super::subtitle(&records, &item)) } }
            }
        }
    }))
}

impl SiteRecords {
    /// Lets `rewrite` replace the ids in a record with the numbers that people read and type.
    pub(crate) fn to_numbers(&self, rewrite: impl FnOnce(&Relink<'_>)) {
        let store: &dyn Reference = self;
        rewrite(&Relink {
            item: &|id| {
                if self.items.contains_key(id) {
                    ItemId(store.item_code(id))
                } else {
                    id.clone()
                }
            },
            product: &|id| self.promoted_number(id),
            department: &Clone::clone,
            customer: &|id| self.promoted_number(id),
        });
    }

    /// Reverses [`Self::to_numbers`], and also accepts barcodes. [`admin::decide()`] resolves any other number.
    pub(crate) fn to_ids(&self, rewrite: impl FnOnce(&Relink<'_>)) {
        let store: &dyn Reference = self;
        let by_barcode = |text: &str| store.item_by_code(&ItemCode::parse(text).ok()?);
        rewrite(&Relink {
            item: &|typed| {
                let item = store
                    .item(&store.item_id(&typed.0))
                    .or_else(|| by_barcode(&typed.0));
                item.map_or_else(|| typed.clone(), |it| it.id)
            },
            product: &|number| self.promoted_id(number),
            department: &Clone::clone,
            customer: &|number| self.promoted_id(number),
        });
    }

    fn promoted_number<T: RecordId>(&self, id: &T) -> T {
        id.shortest_code(self.tag, |own| self.promotions.contains(own.text()))
            .as_str()
            .into()
    }

    fn promoted_id<T: RecordId>(&self, number: &T) -> T {
        let own: T = (self as &dyn Reference).new_id(number.text());
        if self.promotions.contains(own.text()) {
            own
        } else {
            number.clone()
        }
    }

    /// Returns the shortest text with which [`look_up`] finds an item.
    pub fn code_of(&self, id: &ItemId) -> String {
        let found = self.item_by_code(&ItemCode::internal(id.number()));
        if found.is_some_and(|item| item.id == *id) {
            id.number().to_owned()
        } else {
            id.exact_code()
        }
    }
}

/// Lets the importer merge rows with these records. They include no customers and have no version.
impl Reference for SiteRecords {
    fn item(&self, id: &ItemId) -> Option<Item> {
        self.items.get(id).map(|item| Item::clone(item))
    }

    fn store_tag(&self) -> Option<StoreTag> {
        self.tag
    }

    fn only_store_tag(&self) -> Option<StoreTag> {
        self.only_store_tag
    }

    fn employees_with_number(&self, number: &str) -> Vec<Employee> {
        catalog::employees_with_number(self.employees.values().cloned().collect(), number, self.tag)
    }

    fn item_by_code(&self, code: &ItemCode) -> Option<Item> {
        (self as &dyn Reference).find_by_code(code, |code| self.codes.get(code).cloned())
    }

    fn other_stores_item(&self, number: &str) -> Option<ItemId> {
        if self.tag.is_some() {
            return self.foreign_numbers.get(number).cloned();
        }
        if self.items.contains_key(&number.into()) {
            return None;
        }

        let ids = self
            .items
            .range(ItemId(ItemId::prefix_for(number))..)
            .map(|(id, _)| id);
        let numbered = ids.take_while(|id| id.number() == number);
        numbered.exactly_one().ok().cloned()
    }

    fn departments(&self) -> Vec<Department> {
        self.departments
            .values()
            .filter(|it| !it.is_removed())
            .cloned()
            .collect()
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

    fn settings(&self) -> Arc<Settings> {
        self.settings.clone()
    }
}
