//! Caches compiled promotion books by price book version. Each cart keeps using the version it started with.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use catalog::{BookVersion, ItemId, PromotionRecord, RecordId, Reference, Relink};
use ledger::{StoreView, TableError};
use model::{LocalTime, Register};
use promotions::{CompiledBook, PromotionFile};
use sale::Context;

use super::queries::LaneQueries;

/// The maximum number of compiled books to cache. An older book is recompiled if a cart needs it.
const CACHED_BOOKS_MAX: usize = 4;

/// The promotion file, if any, and the currency that a book was compiled for.
type PromotionSource = (Option<String>, money::Currency);

/// The promotion books that open carts need.
#[derive(Default)]
pub struct BookCache {
    /// The key is the store's version together with the requested one, because a lane that lacks some of
    /// a version's change sets can only approximate it.
    compiled: BTreeMap<(BookVersion, BookVersion), (PromotionSource, Arc<CompiledBook>)>,
}

impl BookCache {
    /// Calls `compute` with a context that fetches nothing and assumes that every reservation is granted. It has
    /// no terminal and accepts no PIN.
    pub fn with_context<T>(
        &mut self,
        register: &Register,
        queries: &LaneQueries<'_>,
        now: LocalTime,
        compute: impl FnOnce(Context<'_>) -> T,
    ) -> Result<T, TableError> {
        let store = &queries.store;
        let cart = register.active_register().cart.as_ref();
        let pinned = cart.map_or_else(|| store.version(), |cart| cart.book);
        let book = self.get_or_compile(pinned, store)?;
        let newest = self.get_or_compile(store.version(), store)?;

        let identity = &queries.sources.core.identity;
        Ok(compute(Context {
            latest_book: &newest,
            lane_name: &identity.lane_name,
            ..Context::new(
                store,
                queries,
                &book,
                now,
                identity.store,
                identity.lane,
                identity.number,
            )
        }))
    }

    /// Returns the promotion book in effect at `version`, compiling it if it is not cached.
    ///
    /// A file that fails to compile is treated as having no promotions. Files are validated on import, so
    /// this happens only with a file from a newer release.
    pub fn get_or_compile(
        &mut self,
        version: BookVersion,
        store: &StoreView<'_>,
    ) -> Result<Arc<CompiledBook>, TableError> {
        let key = (store.version(), version);
        if let Some((_, book)) = self.compiled.get(&key) {
            return Ok(book.clone());
        }
        let text = store.promotions_at(version)?;
        let source = (
            text.map(|it| follow_merges(it, store)),
            store.settings().currency,
        );
        let same = self.compiled.values().find(|(known, _)| *known == source);
        let book = match same {
            Some((_, book)) => book.clone(),
            None => Arc::new(compile(source.0.as_deref(), store)),
        };
        if self.compiled.len() >= CACHED_BOOKS_MAX {
            self.compiled.pop_first();
        }
        self.compiled.insert(key, (source, book.clone()));
        Ok(book)
    }
}

/// Points a promotion file at the items into which the store's own have been merged. A merge rewrites the store's
/// promotions, but it cannot rewrite those that head office has published for the store.
fn follow_merges(text: String, store: &dyn Reference) -> String {
    // TOML requires quotes around a store's id. Looking for those is much faster than parsing the file.
    let quoted = text.split(['"', '\'']).map(ItemId::from);
    let named = BTreeSet::from_iter(quoted.filter(ItemId::is_from_a_store));
    if named.iter().all(|id| store.current_id(id) == *id) {
        return text;
    }

    let relink = Relink {
        item: &|id| store.current_id(id),
        product: &Clone::clone,
        department: &Clone::clone,
        customer: &Clone::clone,
    };
    let mut relinked = PromotionRecord::new("", &text);
    relink.promotion(&mut relinked);
    relinked.text
}

fn compile(text: Option<&str>, store: &StoreView<'_>) -> CompiledBook {
    // Even without promotions, a book needs the currency to apply manual discounts.
    let compile = |file: PromotionFile| CompiledBook::compile(&file, store.settings().currency);
    match text.map(|text| PromotionFile::parse(text).and_then(compile)) {
        Some(Ok(book)) => return book,
        Some(Err(problems)) => tracing::error!(?problems, "the store's promotions cannot be used"),
        None => {}
    }
    // An empty file has nothing that could fail to compile.
    compile(PromotionFile::default()).unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use catalog::{
        Department, DepartmentId, Employee, EmployeeId, Item, ItemCode, Settings, TaxCategory,
        TaxId,
    };

    use super::*;

    const MERGED: &str = "7~bcdfghjkl";

    /// A store that has merged one of its items into the chain's item 80.
    struct Store;

    impl Reference for Store {
        fn item(&self, id: &ItemId) -> Option<Item> {
            let mut item = Item::blank(id.clone(), money::Currency::USD);
            if id.0 == MERGED {
                item.archived = true;
                item.selling.replaced_by = Some("80".into());
            }
            Some(item)
        }

        fn item_by_code(&self, _: &ItemCode) -> Option<Item> {
            None
        }

        fn department(&self, _: &DepartmentId) -> Option<Department> {
            None
        }

        fn tax(&self, _: &TaxId) -> Option<TaxCategory> {
            None
        }

        fn employee(&self, _: &EmployeeId) -> Option<Employee> {
            None
        }

        fn settings(&self) -> Arc<Settings> {
            Arc::default()
        }
    }

    #[test]
    fn a_promotion_follows_its_item_into_a_merge() {
        let file =
            |terms: &str| format!("schema = 1\n[[promotion]]\nid = 'p'\nname = \"Ann's\"\n{terms}");
        let selecting = |id| {
            file(&format!(
                "items = [\"{id}\", '8~bcdfghjkl']\npercent_off = 10"
            ))
        };
        assert_eq!(follow_merges(selecting(MERGED), &Store), selecting("80"));

        // The chain's item keeps its own price, and the other promotions still follow.
        let prices = format!("prices = {{ '{MERGED}' = '1.00', 80 = '2.00' }}");
        let both = |id| format!("{}\n[[promotion]]\nid = 'q'\n{prices}", selecting(id));
        assert_eq!(follow_merges(both(MERGED), &Store), both("80"));
    }
}
