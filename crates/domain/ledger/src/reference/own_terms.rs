//! Gives the items that head office sends the terms of sale that the store has set for such goods.
//!
//! The law differs between stores, and head office knows only what it has published. A new item therefore starts with
//! the store's own terms wherever the publication states none.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use catalog::{
    CategoryDefaults, Item, ItemValue, ProductId, Record, Reference, Settings, StatedTerms,
};
use itertools::Itertools;

use super::slots::Writer;
use crate::{Counterpart, Result, StoreView};

/// The fields that a new variant takes from the others.
const TERMS: [&str; 6] = ItemValue::fields([
    "tax",
    "age_min",
    "deposit",
    "linked",
    "ebt_eligible",
    "attributes",
]);

impl StoreView<'_> {
    /// Fills in the terms of new items, each of which comes with a test for the fields that head office has stated. A
    /// variant follows its product, and any other item the defaults of its category.
    pub fn add_own_terms<'i>(
        &self,
        new: impl IntoIterator<Item = (&'i mut Item, impl Fn(&str) -> bool)>,
    ) -> Result<()> {
        let own = self.own_category_defaults()?;
        let new = Vec::from_iter(new);
        let products = self.variants_of(
            new.iter()
                .filter_map(|(item, _)| item.product().cloned())
                .collect(),
        );

        for (item, is_stated) in new {
            // The merge passes on all terms, but it follows later, and the item is on sale at once.
            let duplicates = if is_stated("age_min") && is_stated("deposit") {
                Vec::new()
            } else {
                self.duplicates_of(item)?
            };
            let merged_age = duplicates.iter().filter_map(|it| it.age_min).max();
            let merged_age = merged_age.filter(|_| !is_stated("age_min"));

            // A linked item may be the same deposit. It may not have arrived yet, so the merge decides that.
            let may_have_deposit = is_stated("deposit") || !item.selling.linked.is_empty();
            let merged_deposit = if may_have_deposit {
                None
            } else {
                duplicates.iter().find_map(|it| it.deposit)
            };

            item.age_min = merged_age.or(item.age_min);
            item.deposit = merged_deposit.or(item.deposit);
            let is_stated = |field| match field {
                "age_min" if merged_age.is_some() => true,
                "deposit" if merged_deposit.is_some() => true,
                other => is_stated(other),
            };

            let Some(variants) = item.product().and_then(|id| products.get(id)) else {
                let stated = StatedTerms {
                    tax: is_stated("tax"),
                    age_min: is_stated("age_min"),
                    ebt: is_stated("ebt_eligible") || CategoryDefaults::of(item).ebt.is_some(),
                };
                own.defaults_of(&item.category())
                    .without(stated)
                    .apply(item);
                continue;
            };

            // Where the variants differ, the strictest age check is the safe guess.
            let variants = variants.iter().sorted_by_key(|it| Reverse(it.age_min));
            let variants = variants.cloned().map(Record::Item).collect_vec();

            let mut record = Record::Item(item.clone());
            for field in TERMS.into_iter().filter(|field| !is_stated(field)) {
                let is_shared = variants.iter().map(|it| it.field_value(field)).all_equal();
                if !is_shared && field != "age_min" {
                    continue;
                }

                for variant in &variants {
                    if self.is_own_value(variant, field)? {
                        record.copy_field(variant, field);
                        break;
                    }
                }
            }
            if let Record::Item(completed) = record {
                *item = completed;
            }
        }
        self.check_read_errors()
    }

    /// Returns the store's items that are the same goods as a new one. One may have been merged into another item already,
    /// by another of its barcodes.
    fn duplicates_of(&self, new: &Item) -> Result<Vec<Item>> {
        let own = self
            .counterparts(new)?
            .into_iter()
            .filter_map(|it| match it {
                Counterpart::Duplicate(own) => Some(own),
                Counterpart::Namesake { .. } => None,
            });
        Ok(own.collect())
    }

    /// Returns the items on sale of some products. An item without variants gives its id to the product that it becomes.
    fn variants_of(&self, wanted: BTreeSet<ProductId>) -> BTreeMap<ProductId, Vec<Item>> {
        let mut products = BTreeMap::<_, Vec<_>>::new();
        if wanted.is_empty() {
            return products;
        }

        self.each_item(&mut |item| {
            let id = item.product().cloned();
            let id = id.unwrap_or_else(|| ProductId(item.id.0.clone()));
            if !item.archived && wanted.contains(&id) {
                products.entry(id).or_default().push(item.clone());
            }
        });
        products
    }

    /// Returns the settings without the category defaults that head office has applied to the items already.
    fn own_category_defaults(&self) -> Result<Settings> {
        let mut own = Settings::clone(&self.settings());
        let record = Record::Settings(own.clone());

        for (category, defaults) in std::mem::take(&mut own.categories) {
            let name = category.to_string().to_lowercase();
            let is_own = |term| self.is_own_value(&record, &format!("categories.{name}.{term}"));
            let published = StatedTerms {
                tax: !is_own("tax")?,
                age_min: !is_own("age_min")?,
                ebt: !is_own("ebt")?,
            };
            own.categories.insert(category, defaults.without(published));
        }
        Ok(own)
    }

    /// Returns whether a value is the store's own, or was published to fewer stores than this view's layer reaches.
    fn is_own_value(&self, record: &Record, field: &str) -> Result<bool> {
        let rule = self.settings().rule_for(record, field);
        let writer = self.record_history(record)?.writer(field, rule);

        Ok(match writer {
            Some(Writer::Published(slot, _)) => self.layer.is_some_and(|it| slot.layer > it),
            _ => true,
        })
    }
}
