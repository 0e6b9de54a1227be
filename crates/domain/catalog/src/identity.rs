//! The identities of records, and the numbers by which people refer to them.
//!
//! Stores choose their numbers without asking each other, so a number identifies nothing in a chain. An id is the
//! number followed by the tag of the store that created the record, as in `1001~kqzmbdtrw`. Head office's ids have
//! no tag. Lanes that import the same file while they are apart therefore create the same records, and two stores
//! never do.
//!
//! Invariant: only ids are stored, journaled and published. A number is resolved where it enters, and means the
//! store's own record before any other. `1001~` means head office's in any store.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};

use crate::{
    CustomerId, Department, DepartmentId, Employee, EmployeeId, Gtin, Item, ItemCode, ItemId,
    ProductId, Recall, RecallIssuer, Reference, fold_text,
};

const SEPARATOR: char = '~';
/// Without vowels, a tag never spells a word.
const TAG_LETTERS: &[u8] = b"bcdfghjklmnpqrstvwxyz";
const TAG_CHARS: usize = i18n::STORE_TAG_CHARS;
/// How many replacements of an item are followed.
const REPLACEMENTS_MAX: usize = 4;

/// Names a store in the ids of the records that it creates. It has 39 bits.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct StoreTag([u8; TAG_CHARS]);

impl StoreTag {
    /// Derives the tag from a store's random id.
    pub fn new(mut store: u128) -> StoreTag {
        let base = TAG_LETTERS.len() as u128;
        StoreTag(std::array::from_fn(|_| {
            let letter = TAG_LETTERS[(store % base) as usize];
            store /= base;
            letter
        }))
    }

    /// Returns the id of this store's record with a number.
    pub fn id<T: RecordId>(self, number: &str) -> T {
        T::from(&format!("{number}{SEPARATOR}{self}"))
    }

    /// Returns whether this store created a record.
    pub fn owns(self, id: &impl RecordId) -> bool {
        split(id.text())
            .1
            .is_some_and(|tag| tag.as_bytes() == self.0)
    }
}

impl std::fmt::Display for StoreTag {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str(&String::from_iter(self.0.map(char::from)))
    }
}

/// Splits text into a number and the tag that follows it, which is empty in `1001~`.
fn split(text: &str) -> (&str, Option<&str>) {
    let is_tag = |tag: &str| {
        matches!(tag.len(), 0 | TAG_CHARS) && tag.bytes().all(|it| TAG_LETTERS.contains(&it))
    };
    match text.rsplit_once(SEPARATOR) {
        Some((number, tag)) if is_tag(tag) => (number, Some(tag)),
        _ => (text, None),
    }
}

/// Returns the number in an id. Any other text is returned as it is.
pub fn number_in(id: &str) -> &str {
    split(id).0
}

/// An id that is unique in any chain.
pub trait RecordId: for<'a> From<&'a str> + Clone {
    fn text(&self) -> &str;

    /// Returns the number that people see and type.
    fn number(&self) -> &str {
        number_in(self.text())
    }

    /// Returns the tag of the store that created the record. It is empty for head office.
    fn tag(&self) -> &str {
        split(self.text()).1.unwrap_or_default()
    }

    /// Returns whether a store created the record, and not head office.
    fn is_from_a_store(&self) -> bool {
        split(self.text()).1.is_some()
    }

    /// Returns text that means this record in every store.
    fn exact_code(&self) -> String {
        if self.is_from_a_store() {
            self.text().to_owned()
        } else {
            format!("{}{SEPARATOR}", self.text())
        }
    }

    /// Returns the text with which the ids of all stores' records with a number start.
    fn prefix_for(number: &str) -> String {
        format!("{number}{SEPARATOR}")
    }

    /// Returns the id that a number or an exact code means in the store `own`, or at head office if that is `None`.
    /// A number that is not in use yet means a new record of one's own.
    fn resolve(text: &str, own: Option<StoreTag>, exists: impl Fn(&Self) -> bool) -> Self {
        match (split(text), own) {
            ((number, Some("")), _) | ((number, None), None) => number.into(),
            ((_, Some(_)), _) => text.into(),
            ((number, None), Some(own)) => {
                let (own, chains) = (own.id(number), number.into());
                if !exists(&own) && exists(&chains) {
                    chains
                } else {
                    own
                }
            }
        }
    }

    /// Returns the shortest text that [`RecordId::resolve`] turns into this id.
    fn shortest_code(&self, own: Option<StoreTag>, exists: impl Fn(&Self) -> bool) -> String {
        let is_enough = match own {
            Some(own) if own.owns(self) => true,
            _ if self.is_from_a_store() => false,
            Some(own) => !exists(&own.id(self.number())),
            None => true,
        };
        if is_enough {
            self.number().to_owned()
        } else {
            self.exact_code()
        }
    }
}

macro_rules! record_ids {
    ($($name:ty),*) => {$(
        impl RecordId for $name {
            fn text(&self) -> &str {
                &self.0
            }
        }
    )*};
}

record_ids!(ItemId, ProductId, EmployeeId, CustomerId);

/// Turns numbers into ids and back, as one store or head office understands them.
impl dyn Reference + '_ {
    /// Returns the id of a new record with this number.
    pub fn new_id<T: RecordId>(&self, number: &str) -> T {
        T::resolve(number, self.store_tag(), |_| false)
    }

    /// Returns the id that an item number means, even if there is no such item yet.
    pub fn item_id(&self, number: &str) -> ItemId {
        let id = ItemId::resolve(number, self.store_tag(), |id| self.item(id).is_some());
        if !id.is_from_a_store()
            && id.0 == number
            && self.store_tag().is_some()
            && let Some(earlier) = self.other_stores_item(number)
        {
            return earlier;
        }

        let in_only_store = || {
            self.current_item(&ItemId::resolve(
                number,
                Some(self.only_store_tag()?),
                |_| false,
            ))
        };
        self.current_item(&id)
            .or_else(in_only_store)
            .or_else(|| self.current_item(&self.other_stores_item(number)?))
            .map_or(id, |item| item.id)
    }

    /// At head office, returns the chain's item and that of the only store in view, if they are different goods with one
    /// number.
    pub fn items_sharing(&self, number: &str) -> Option<[Item; 2]> {
        let own = self.current_item(&self.only_store_tag()?.id(number))?;
        let chains = self
            .item(&number.into())
            .or_else(|| self.item(&self.other_stores_item(number)?))?;

        let is_one = chains.id == own.id || chains.is_same_goods(&own);
        let is_sold = !chains.archived || !own.archived;
        (is_sold && !is_one).then_some([chains, own])
    }

    /// Returns the shortest text that means this item in a file or at a register.
    pub fn item_code(&self, id: &ItemId) -> String {
        let is_taken = || self.other_stores_item(id.number()).is_some();
        id.shortest_code(self.store_tag(), |own| {
            self.item(own).is_some() || is_taken()
        })
    }

    /// Returns the id that an employee number means, even if there is no such employee yet.
    pub fn employee_id(&self, number: &str) -> EmployeeId {
        EmployeeId::resolve(number, self.store_tag(), |id| self.employee(id).is_some())
    }

    /// Returns the id that a card number means, even if there is no such customer yet.
    pub fn customer_id(&self, number: &str) -> CustomerId {
        // A lookup also follows merges, and falls back on other stores' customers with the number.
        let exists = |id: &CustomerId| {
            self.customer(id)
                .is_some_and(|it| it.id == *id || it.id.number() != number)
        };
        CustomerId::resolve(number, self.store_tag(), exists)
    }

    /// Returns the department that an id or a name means. A renamed department keeps its id.
    pub fn department_named(&self, text: &str) -> Option<Department> {
        let derived = DepartmentId::from_name(text);
        let folded = fold_text(&derived.0);
        let has_name = |it: &Department| fold_text(&DepartmentId::from_name(&it.name).0) == folded;

        self.department(&text.into())
            .or_else(|| self.departments().into_iter().find(has_name))
            .or_else(|| self.department(&derived))
    }

    /// Returns an item, or the one that has replaced it.
    pub fn current_item(&self, id: &ItemId) -> Option<Item> {
        let replacements =
            std::iter::successors(self.item(id), |item| self.item(item.replacement()?));
        replacements.take(1 + REPLACEMENTS_MAX).last()
    }

    /// Returns the id under which some goods are sold now.
    pub fn current_id(&self, id: &ItemId) -> ItemId {
        self.current_item(id).map_or_else(|| id.clone(), |it| it.id)
    }

    /// Returns the recalls that concern an item: its own, and those of its barcodes. Head office's come first.
    pub fn recalls_of(&self, item: &Item) -> impl Iterator<Item = Recall> {
        RecallIssuer::ALL.into_iter().flat_map(move |issuer| {
            item.recall_keys()
                .filter_map(move |key| self.recall(&key, issuer))
        })
    }

    /// Returns a recall under each key that its goods have in this store. `recall.item` is an id or a barcode.
    ///
    /// The copies under barcodes also stop goods that reach the store later, whichever id they come with.
    pub fn expand_recall(&self, recall: &Recall) -> Vec<Recall> {
        // Any other number of one store's item may sell other goods here.
        let barcode = ItemCode::parse(recall.item.number()).ok();
        let code = barcode
            .filter(ItemCode::is_universal)
            .or_else(|| ItemCode::parse(&recall.item.0).ok());
        let by_code = || self.current_item(&self.item_by_code(code.as_ref()?)?.id);

        let keys = match self.current_item(&recall.item).or_else(by_code) {
            Some(item) => BTreeSet::from_iter(item.recall_keys()),
            None => {
                let barcode = code.iter().filter_map(ItemCode::recall_key);
                barcode.chain([recall.item.clone()]).collect()
            }
        };

        let under = |item| Recall {
            item,
            ..recall.clone()
        };
        keys.into_iter().map(under).collect()
    }

    /// Implements [`Reference::item_by_code`]. `holder` looks up the items' codes.
    ///
    /// The labels in a store keep their meaning whatever the chain sends, so the store's own items come first.
    pub fn find_by_code(
        &self,
        code: &ItemCode,
        holder: impl Fn(&ItemCode) -> Option<ItemId>,
    ) -> Option<Item> {
        let ItemCode::Internal(text) = code else {
            return self.current_item(&holder(code)?);
        };
        let own = self.store_tag();
        if split(text).1.is_some() {
            return self.current_item(&ItemId::resolve(text, own, |_| false));
        }

        let is_shared = self.may_have_stores_item(text);
        let own_item = match own {
            Some(own) if is_shared => self.current_item(&own.id(text)),
            _ => None,
        };
        if own_item.as_ref().is_some_and(|item| !item.archived) {
            return own_item;
        }

        let others = is_shared.then(|| self.other_stores_item(text)).flatten();
        let id = others.unwrap_or_else(|| text.as_str().into());
        let Some(numbered) = self.current_item(&id) else {
            return holder(code)
                .and_then(|id| self.current_item(&id))
                .or(own_item);
        };

        let plu = ItemCode::parse_plu(text).ok();
        let holders = [code].into_iter().chain(&plu).filter_map(holder);
        let mut own_holders = holders
            .filter(|id| {
                let is_own = own.is_some_and(|own| own.owns(id));
                is_own || (numbered.id.is_from_a_store() && id.number() != text)
            })
            .filter_map(|id| self.current_item(&id));

        // A leftover label of an archived item must not sell the chain's goods with that number.
        let on_sale = own_holders.find(|item| !item.archived);
        on_sale.or(own_item).or(Some(numbered))
    }
}

/// Returns the current employees whom a number or an id can mean, the store's own first.
pub fn employees_with_number(
    all: Vec<Employee>,
    text: &str,
    own: Option<StoreTag>,
) -> Vec<Employee> {
    let mut found = all;
    found.retain(|one| !one.left && (one.id.0 == text || one.id.number() == text));
    found.sort_by_key(|one| !own.is_some_and(|own| own.owns(&one.id)));
    found
}

impl ItemCode {
    /// Returns whether the code means the same product in every store. That holds for barcodes, except for the
    /// prefixes of restricted circulation. Source: GS1 General Specifications, section 2.1.11.
    pub fn is_universal(&self) -> bool {
        match self {
            ItemCode::Gtin(Gtin(ean_8 @ ..100_000_000)) => !matches!(ean_8 / 10_000_000, 0 | 2),
            ItemCode::Gtin(Gtin(gtin)) => {
                !matches!(gtin / 10_000_000_000 % 1000, 20..=29 | 40..=49 | 200..=299)
            }
            _ => false,
        }
    }

    /// Returns the key of this barcode's recall. Other codes have none, because they mean other goods in other stores.
    pub fn recall_key(&self) -> Option<ItemId> {
        self.is_universal().then(|| ItemId(self.to_printed()))
    }
}

impl Item {
    /// Returns the codes on the goods' labels, including those that sell another item in this store.
    pub fn label_codes(&self) -> impl Iterator<Item = &ItemCode> {
        self.codes.iter().chain(&self.selling.ceded_codes)
    }

    /// Returns the keys under which a recall of these goods may be stored.
    fn recall_keys(&self) -> impl Iterator<Item = ItemId> {
        std::iter::once(self.id.clone()).chain(self.label_codes().filter_map(ItemCode::recall_key))
    }

    /// Returns the item that is sold in this one's place. Restoring this item ends that.
    pub fn replacement(&self) -> Option<&ItemId> {
        self.selling.replaced_by.as_ref().filter(|_| self.archived)
    }

    /// Returns whether the item is goods without a tax, which another store may have to charge.
    pub fn is_untaxed_goods(&self) -> bool {
        self.tax.is_untaxed() && !self.selling.gift_card && !self.selling.fee
    }

    /// Returns whether two items share no word of their names and no barcode. Without barcodes, their prices must
    /// differ too.
    pub fn is_unrelated_to(&self, other: &Item) -> bool {
        let differs = if self.has_barcode() && other.has_barcode() {
            self.codes.iter().all(|code| !other.codes.contains(code))
        } else {
            self.price != other.price
        };
        differs && !self.is_named_like(&other.description)
    }

    /// Returns whether the item's name and another have a long word in common, or one has all the words of the other.
    pub fn is_named_like(&self, name: &str) -> bool {
        let names = [self.description.as_str(), name];
        let folded = names.map(fold_text);
        let [one, other] = folded.each_ref().map(|name| {
            let words = name.split(|c: char| !c.is_alphanumeric());
            BTreeSet::from_iter(words.filter(|word| !word.is_empty()))
        });

        one.is_subset(&other)
            || other.is_subset(&one)
            || !stems(names[0]).is_disjoint(&stems(names[1]))
    }

    /// Returns whether another item is the same goods, so that the two can share their stock. Prices play no part, so
    /// that changing one never merges anything.
    pub fn is_same_goods(&self, other: &Item) -> bool {
        let is_plain =
            |item: &Item| !(item.selling.is_kit() || item.selling.gift_card || item.selling.fee);
        // Many PLU codes are left to the retailer, so one name must be part of the other as well.
        let is_part = |one: &Item, other: &Item| {
            let words = stems(&one.description);
            !words.is_empty() && words.is_subset(&stems(&other.description))
        };
        let identifies = |code: &ItemCode| match code {
            ItemCode::Plu(_) => is_part(self, other) || is_part(other, self),
            other => other.is_universal(),
        };

        let mut shared = self.codes.iter().filter(|code| other.codes.contains(code));
        let has_barcode = |item: &Item| item.codes.iter().any(ItemCode::is_universal);

        // A merged item has passed its barcodes on, so its number and name would match other goods.
        let is_copy = self.replacement().is_none()
            && other.replacement().is_none()
            && self.id.number() == other.id.number()
            && fold_text(&self.description) == fold_text(&other.description)
            && !(has_barcode(self) && has_barcode(other));
        (is_copy || shared.any(identifies))
            && self.sold_by == other.sold_by
            && is_plain(self)
            && is_plain(other)
    }
}

/// Returns the first letters of each long word in a name, which its singular and its plural have in common.
fn stems(name: &str) -> BTreeSet<String> {
    let name = fold_text(name);
    let words = name.split(|c: char| !c.is_alphabetic());
    words
        .filter_map(|word| Some(word.get(..4)?.to_owned()))
        .collect()
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    proptest! {
        #[test]
        fn a_code_resolves_to_the_record_that_it_was_made_for(number in "[0-9a-c~]{0,3}[0-9]", existing in 1_u8..8) {
            let [own, other] = [1, 2].map(StoreTag::new);
            let all: [ItemId; 3] = [own.id(&number), other.id(&number), number.as_str().into()];
            let exists = |id: &ItemId| all.iter().position(|it| it == id).is_some_and(|at| existing >> at & 1 == 1);

            for id in all.iter().filter(|id| exists(id)) {
                prop_assert_eq!(id.number(), &number);
                for place in [Some(own), Some(other), None] {
                    for code in [id.exact_code(), id.shortest_code(place, exists)] {
                        prop_assert_eq!(&ItemId::resolve(&code, place, exists), id);
                    }
                }
            }
        }
    }

    #[test]
    fn names_are_alike_if_they_share_a_long_word_or_one_contains_the_other() {
        let named = |name: &str| Item {
            description: name.to_owned(),
            ..Item::blank("1".into(), money::Currency::USD)
        };

        for (one, other, is_alike) in [
            ("Gin", "London gin", true),
            ("Cap", "Cap, S", true),
            ("Red apples", "Apple, Gala", true),
            ("Tea", "Steak", false),
            ("Salt and pepper", "Mac and cheese", false),
        ] {
            assert_eq!(named(one).is_named_like(other), is_alike, "{one}");
        }
    }

    #[test]
    fn only_barcodes_that_gs1_assigns_are_universal() {
        for (code, is_universal) in [
            ("036000291452", true),
            ("4006381333931", true),
            ("96385074", true),
            ("2000000000015", false),
            ("400000000015", false),
            ("20000011", false),
            ("3170", false),
            ("SKU-1", false),
        ] {
            assert_eq!(
                ItemCode::parse(code).unwrap().is_universal(),
                is_universal,
                "{code}"
            );
        }
    }
}
