//! Caches compiled promotion books by price book version. Each cart keeps using the version it started with.

use std::collections::BTreeMap;
use std::sync::Arc;

use catalog::{BookVersion, ItemId, PromotionRecord, Reference, Relink};
use ledger::{StoreView, TableError};
use model::{LocalTime, Register};
use promotions::{CompiledBook, PromotionFile};
use sale::Context;

use super::queries::LaneQueries;

/// The maximum number of compiled books to cache. An older book is recompiled if a cart needs it.
const CACHED_BOOKS_MAX: usize = 4;

/// Everything that a book is compiled from.
#[derive(PartialEq)]
struct PromotionSource {
    file: Option<String>,
    /// The current id of each merged item that the file may name.
    merges: BTreeMap<ItemId, ItemId>,
    currency: money::Currency,
}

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
        let terminal = queries.sources.devices.terminal.borrow().clone();
        Ok(compute(Context {
            latest_book: &newest,
            terminal: terminal.as_ref().map(|terminal| terminal.name()),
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

        let file = store.promotions_at(version)?;
        let source = PromotionSource {
            merges: match &file {
                Some(text) => store.merges_concerning(text)?,
                None => BTreeMap::new(),
            },
            file,
            currency: store.settings().currency,
        };

        let same = self.compiled.values().find(|(known, _)| *known == source);
        let book = match same {
            Some((_, book)) => book.clone(),
            None => Arc::new(compile(&source)),
        };
        if self.compiled.len() >= CACHED_BOOKS_MAX {
            self.compiled.pop_first();
        }
        self.compiled.insert(key, (source, book.clone()));
        Ok(book)
    }
}

/// Points a promotion file at the items into which those that it names have been merged.
fn follow_merges(text: &str, merges: &BTreeMap<ItemId, ItemId>) -> String {
    if merges.is_empty() {
        return text.to_owned();
    }

    let relink = Relink {
        item: &|id| merges.get(id).unwrap_or(id).clone(),
        product: &Clone::clone,
        department: &Clone::clone,
        customer: &Clone::clone,
    };
    let mut relinked = PromotionRecord::new("", text);
    relink.promotion(&mut relinked);
    relinked.text
}

fn compile(source: &PromotionSource) -> CompiledBook {
    // Even without promotions, a book needs the currency to apply manual discounts.
    let compile = |file: PromotionFile| CompiledBook::compile(&file, source.currency);
    let text = source
        .file
        .as_ref()
        .map(|it| follow_merges(it, &source.merges));

    match text.map(|text| PromotionFile::parse(&text).and_then(compile)) {
        Some(Ok(book)) => return book,
        Some(Err(problems)) => tracing::error!(?problems, "the store's promotions cannot be used"),
        None => {}
    }
    // An empty file has nothing that could fail to compile.
    compile(PromotionFile::default()).unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use super::*;

    const MERGED: &str = "7~bcdfghjkl";

    #[test]
    fn a_promotion_follows_its_item_into_a_merge() {
        let merges = BTreeMap::from([(MERGED.into(), "80".into())]);
        let file =
            |terms: &str| format!("schema = 1\n[[promotion]]\nid = 'p'\nname = \"Ann's\"\n{terms}");
        let selecting = |id| {
            file(&format!(
                "items = [\"{id}\", '8~bcdfghjkl']\npercent_off = 10"
            ))
        };
        assert_eq!(follow_merges(&selecting(MERGED), &merges), selecting("80"));

        // The chain's item keeps its own price, and the other promotions still follow.
        let prices = format!("prices = {{ '{MERGED}' = '1.00', 80 = '2.00' }}");
        let both = |id| format!("{}\n[[promotion]]\nid = 'q'\n{prices}", selecting(id));
        assert_eq!(follow_merges(&both(MERGED), &merges), both("80"));
    }

    #[test]
    fn a_promotion_follows_a_chains_item_whose_number_has_no_quotes() {
        let merges = BTreeMap::from([("80".into(), MERGED.into())]);
        let file =
            |id: &str| format!("[[promotion]]\nitems = [{id}, 81]\nprices = {{ {id} = '1.00' }}");

        assert_eq!(
            follow_merges(&file("80"), &merges),
            file(&format!("\"{MERGED}\""))
        );
    }
}
