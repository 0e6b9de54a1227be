//! Gives the items that head office sends the terms of sale that the store has set for such goods.
//!
//! The law differs between stores, and head office knows only what it has published. A new item therefore starts with
//! the store's own terms wherever the publication states none.

use std::cell::LazyCell;
use std::collections::BTreeMap;

use catalog::{CategoryDefaults, Item, ProductId, Record, Reference, Settings, StatedTerms};
use itertools::Itertools;

use super::slots::Writer;
use crate::{Result, StoreView};

/// The fields that a new variant takes from the others.
const TERMS: [&str; 4] = ["tax", "age_min", "deposit", "attributes"];

impl StoreView<'_> {
    /// Fills in the terms of new items, each of which comes with a test for the fields that head office has stated. A
    /// variant follows its product, and any other item the defaults of its category.
    pub fn add_own_terms<'i>(
        &self,
        new: impl IntoIterator<Item = (&'i mut Item, impl Fn(&str) -> bool)>,
    ) -> Result<()> {
        let own = self.own_category_defaults()?;
        let products = LazyCell::new(|| self.items_by_product());

        for (item, is_stated) in new {
            let Some(variants) = item.product().and_then(|id| products.get(id)) else {
                let stated = StatedTerms {
                    tax: is_stated("tax"),
                    age_min: is_stated("age_min"),
                    ebt: is_stated("attributes") || CategoryDefaults::of(item).ebt.is_some(),
                };
                own.defaults_of(&item.category())
                    .without(stated)
                    .apply(item);
                continue;
            };

            let mut record = Record::Item(item.clone());
            for field in TERMS.into_iter().filter(|field| !is_stated(field)) {
                let is_shared = variants.iter().map(|it| it.field_value(field)).all_equal();
                if is_shared && self.is_own_value(&variants[0], field)? {
                    record.copy_field(&variants[0], field);
                }
            }
            if let Record::Item(completed) = record {
                *item = completed;
            }
        }
        self.check_read_errors()
    }

    /// Returns the items on sale by product. An item without variants gives its id to the product that it becomes.
    fn items_by_product(&self) -> BTreeMap<ProductId, Vec<Record>> {
        let mut products = BTreeMap::<_, Vec<_>>::new();
        self.each_item(&mut |item| {
            if !item.archived {
                let id = item.product().cloned();
                let id = id.unwrap_or_else(|| ProductId(item.id.0.clone()));
                products
                    .entry(id)
                    .or_default()
                    .push(Record::Item(item.clone()));
            }
        });
        products
    }

    /// Returns the settings without the category defaults that head office has applied to the items already.
    fn own_category_defaults(&self) -> Result<Settings> {
        let mut own = Settings::clone(&self.settings());
        let record = Record::Settings(own.clone());

        for (category, defaults) in std::mem::take(&mut own.categories) {
            if self.is_own_value(&record, &format!("categories.{category}"))? {
                own.categories.insert(category, defaults);
            }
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
