//! Compiled selectors, which match basket lines by interned ids instead of names.

use std::hash::{BuildHasherDefault, Hash, Hasher};

use catalog::{Attributes, DepartmentId};
use indexmap::IndexMap;
use itertools::Itertools;

use crate::{BasketLine, Selector};

/// Maps keys to numeric ids, assigned in insertion order.
pub(crate) type Interner<K> = IndexMap<K, u32, BuildHasherDefault<FoldedHasher>>;

/// The interned names that a book's promotions refer to.
#[derive(Clone, Debug, Default)]
pub(crate) struct NameTable {
    items: Interner<String>,
    departments: Interner<String>,
    brands: Interner<String>,
    attributes: Interner<(String, String)>,
}

/// A hasher that multiplies eight bytes at a time and folds the product, like wyhash. It is deterministic and
/// fast for short names.
#[derive(Clone, Copy, Default)]
pub(crate) struct FoldedHasher(u64);

impl Hasher for FoldedHasher {
    fn finish(&self) -> u64 {
        self.0
    }

    fn write(&mut self, bytes: &[u8]) {
        let (words, rest) = bytes.as_chunks();
        for word in words {
            self.write_u64(u64::from_le_bytes(*word));
        }
        let rest = rest.iter().rev();
        self.write_u64(rest.fold(1, |word, byte| word << 8 | u64::from(*byte)));
    }

    fn write_u8(&mut self, byte: u8) {
        self.write_u64(u64::from(byte));
    }

    fn write_u32(&mut self, word: u32) {
        self.write_u64(u64::from(word));
    }

    fn write_usize(&mut self, word: usize) {
        self.write_u64(word as u64);
    }

    fn write_u64(&mut self, word: u64) {
        let mixed = u128::from(self.0 ^ word ^ 0x9e37_79b9_7f4a_7c15) * 0xbf58_476d_1ce4_e5b9;
        self.0 = (mixed as u64) ^ (mixed >> 64) as u64;
    }
}

/// The interned ids of a line's item, department, brand and attributes. Names that no promotion uses are
/// omitted.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) struct LineKeys {
    pub item: Option<u32>,
    pub department: Option<u32>,
    pub brand: Option<u32>,
    attributes: Vec<u32>,
    pub fee: bool,
}

/// A `Selector` with its names interned. All lists are sorted.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) struct CompiledSelector {
    pub items: Vec<u32>,
    pub departments: Vec<u32>,
    pub brands: Vec<u32>,
    /// A line has its product among its attributes.
    products: Vec<u32>,
    all: bool,
    /// A line must have at least one attribute from each list.
    attributes: Vec<Vec<u32>>,
    price_from: Option<i64>,
    price_to: Option<i64>,
    everything: bool,
    pub fees: bool,
    /// Whether to match only full-priced units. This depends on the pricing state, so `State::matches` checks
    /// it.
    pub full_price: bool,
    except: Option<Box<CompiledSelector>>,
    /// A fast path for selectors that have a single criterion.
    only: Option<SingleCriterion>,
}

/// A selector that matches a single name, or every line except fees.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
enum SingleCriterion {
    Anything,
    Item(u32),
    Department(u32),
    Brand(u32),
}

fn intern<K: Eq + Hash>(names: &mut Interner<K>, name: K) -> u32 {
    let next = names.len() as u32;
    *names.entry(name).or_insert(next)
}

impl NameTable {
    pub fn intern_item(&mut self, item: &str) -> u32 {
        intern(&mut self.items, item.to_owned())
    }

    /// Interns a department, so that its display name and its id map to the same number.
    fn intern_department(&mut self, name: &DepartmentId) -> u32 {
        if let Some(known) = self.departments.get(&name.0) {
            return *known;
        }
        let id = intern(&mut self.departments, DepartmentId::from_name(&name.0).0);
        self.departments.insert(name.0.clone(), id);
        id
    }

    pub fn counts(&self) -> [usize; 3] {
        [self.items.len(), self.departments.len(), self.brands.len()]
    }

    /// Compiles a selector, interning any new names.
    pub fn compile_selector(
        &mut self,
        selector: &Selector,
        price: [Option<i64>; 2],
    ) -> CompiledSelector {
        let items = selector.items.iter();
        let departments = selector.departments.iter();
        let brands = selector.brands.iter();
        let products = selector
            .products
            .iter()
            .map(|id| (Attributes::PRODUCT.to_owned(), id.clone()));
        CompiledSelector {
            items: items
                .map(|item| intern(&mut self.items, item.0.clone()))
                .sorted()
                .collect(),
            departments: departments
                .map(|name| self.intern_department(name))
                .sorted()
                .collect(),
            brands: brands
                .map(|name| intern(&mut self.brands, name.to_lowercase()))
                .sorted()
                .collect(),
            products: products
                .map(|pair| intern(&mut self.attributes, pair))
                .sorted()
                .collect(),
            all: selector.all,
            attributes: selector
                .attributes
                .iter()
                .map(|(key, values)| {
                    let pairs = values.iter().map(|value| (key.clone(), value.clone()));
                    pairs
                        .map(|pair| intern(&mut self.attributes, pair))
                        .sorted()
                        .collect()
                })
                .collect(),
            price_from: price[0],
            price_to: price[1],
            everything: selector.everything,
            fees: selector.fees,
            full_price: selector.full_price,
            except: None,
            only: None,
        }
    }

    pub fn line_keys(&self, line: &BasketLine) -> LineKeys {
        // Most books name no brand, which saves the conversion.
        let brand = if self.brands.is_empty() {
            None
        } else {
            line.brand.as_ref()
        };
        let pairs = line.attributes.iter();
        LineKeys {
            item: self.items.get(&line.item.0).copied(),
            department: self.departments.get(&line.department.0).copied(),
            brand: brand.and_then(|brand| self.brands.get(&brand.to_lowercase()).copied()),
            attributes: if self.attributes.is_empty() {
                Vec::new()
            } else {
                pairs
                    .filter_map(|(key, value)| {
                        self.attributes.get(&(key.clone(), value.clone())).copied()
                    })
                    .collect()
            },
            fee: line.fee,
        }
    }
}

impl CompiledSelector {
    pub fn with_except(mut self, except: Option<CompiledSelector>) -> CompiledSelector {
        self.except = except.map(Box::new);
        self.only = self.single_criterion();
        self
    }

    fn name_lists(&self) -> [&[u32]; 3] {
        [&self.items, &self.departments, &self.brands]
    }

    fn single_criterion(&self) -> Option<SingleCriterion> {
        match self.name_lists() {
            _ if !self.is_plain() => None,
            _ if self.everything => Some(SingleCriterion::Anything),
            [[], [], []] => Some(SingleCriterion::Anything),
            [[item], [], []] => Some(SingleCriterion::Item(*item)),
            [[], [department], []] => Some(SingleCriterion::Department(*department)),
            [[], [], [brand]] => Some(SingleCriterion::Brand(*brand)),
            _ => None,
        }
    }

    /// Whether the selector matches a line with the given unit price. This is a hot path, so it is optimized
    /// for the common case of a selector with a single name.
    #[inline(always)]
    pub fn matches(&self, line: &LineKeys, price: impl Fn() -> i64 + Copy) -> bool {
        match self.only {
            None => self.matches_slow(line, price),
            Some(SingleCriterion::Anything) => !line.fee,
            Some(SingleCriterion::Item(item)) => line.item == Some(item) && !line.fee,
            Some(SingleCriterion::Department(name)) => line.department == Some(name) && !line.fee,
            Some(SingleCriterion::Brand(brand)) => line.brand == Some(brand) && !line.fee,
        }
    }

    #[inline(never)]
    fn matches_slow(&self, line: &LineKeys, price: impl Fn() -> i64 + Copy) -> bool {
        if line.fee != self.fees
            || self.price_from.is_some_and(|from| price() < from)
            || self.price_to.is_some_and(|to| price() > to)
        {
            return false;
        }

        let has = |list: &[u32], name: Option<u32>| {
            name.is_some_and(|name| list.binary_search(&name).is_ok())
        };
        let has_product = line
            .attributes
            .iter()
            .any(|it| has(&self.products, Some(*it)));
        let unnamed = self.products.is_empty()
            && self.items.is_empty()
            && self.departments.is_empty()
            && self.brands.is_empty();
        let named = if unnamed {
            true
        } else if self.all {
            let fits = |list: &[u32], name| list.is_empty() || has(list, name);
            fits(&self.items, line.item)
                && fits(&self.departments, line.department)
                && fits(&self.brands, line.brand)
                && (self.products.is_empty() || has_product)
        } else {
            self.everything
                || has(&self.items, line.item)
                || has(&self.departments, line.department)
                || has(&self.brands, line.brand)
                || has_product
        };

        let described = self
            .attributes
            .iter()
            .all(|values| values.iter().any(|value| line.attributes.contains(value)));

        named
            && described
            && !self
                .except
                .as_ref()
                .is_some_and(|e| e.excludes(line, &price))
    }

    /// Calls `matches` with `price` as a trait object. Otherwise, nested `except` selectors would cause
    /// infinite generic instantiation.
    fn excludes(&self, line: &LineKeys, price: &dyn Fn() -> i64) -> bool {
        self.matches(line, price)
    }

    /// Whether this selector matches every non-fee line that the index returns it for. This is true if the
    /// selector only lists alternative items, departments or brands.
    pub fn is_plain(&self) -> bool {
        let lists = self.name_lists();
        let named = lists.iter().filter(|list| !list.is_empty()).count();
        !self.fees
            && !self.full_price
            && (!self.all || named <= 1 && !self.everything)
            && self.products.is_empty()
            && self.attributes.is_empty()
            && self.price_from.is_none()
            && self.price_to.is_none()
            && self.except.is_none()
    }

    pub fn depends_on_price(&self) -> bool {
        let excepted = self.except.as_ref();
        self.full_price
            || self.price_from.or(self.price_to).is_some()
            || excepted.is_some_and(|e| e.depends_on_price())
    }

    /// Returns the item, department and brand ids to use as this selector's index keys. If a line must match
    /// all three lists, only the most specific nonempty list is needed.
    pub fn index_keys(&self) -> [&[u32]; 3] {
        let mut lists = self.name_lists();
        let first = lists.iter().position(|list| !list.is_empty());
        for (at, list) in lists.iter_mut().enumerate() {
            if self.all && Some(at) != first {
                *list = &[];
            }
        }
        lists
    }

    /// Whether the selector can be indexed by item, department or brand.
    pub fn is_indexable(&self) -> bool {
        let named = self.name_lists();
        !self.everything && self.products.is_empty() && named.iter().any(|list| !list.is_empty())
    }
}
