//! Gives a new item the terms that its row leaves open: those of its product, and then those of its category.

use std::collections::BTreeMap;

use i18n::row;

use super::Merger;
use crate::import::RowPatch;
use crate::import::words::slugify;
use crate::{Category, CategoryDefaults, DepartmentId, Item, RecordId, Reference, StatedTerms};

/// The fields that a new variant shares with the others, besides its [`CategoryDefaults`].
const SHARED_FIELDS: [&str; 6] = [
    "department",
    "brand",
    "attributes",
    "ask_serial",
    "not_returnable",
    "by_lot",
];

/// A variant of each of the store's products, by the two ways in which a row can refer to it.
pub(super) struct KnownProducts {
    by_number: BTreeMap<String, Item>,
    by_name: BTreeMap<String, Item>,
}

impl KnownProducts {
    fn read(store: &dyn Reference) -> KnownProducts {
        let mut known = KnownProducts {
            by_number: BTreeMap::new(),
            by_name: BTreeMap::new(),
        };

        let mut first = BTreeMap::new();
        store.each_item(&mut |item| {
            if let Some(product) = item.product()
                && !item.archived
            {
                first.entry(product.clone()).or_insert_with(|| item.clone());
            }
        });

        // The store's own product replaces the chain's.
        let mut items = Vec::from_iter(first.into_values());
        items.sort_by_key(|it| it.product().is_some_and(RecordId::is_from_a_store));
        for item in items {
            if let Some(variant) = &item.selling.variant {
                known
                    .by_number
                    .insert(variant.product.number().to_owned(), item.clone());
                known.by_name.insert(slugify(&variant.name), item.clone());
            }
        }
        known
    }

    /// Another system's number may be in use for a different product, so the name must always match.
    fn find(&self, patch: &RowPatch) -> Option<&Item> {
        let name = slugify(patch.get("variant_of"));
        let found = match patch.get("variant_group") {
            "" => self.by_name.get(&name),
            number => self.by_number.get(number),
        };
        found.filter(|it| {
            it.selling
                .variant
                .as_ref()
                .is_some_and(|variant| slugify(&variant.name) == name)
        })
    }
}

impl Merger {
    /// Adds a new variant to the product that the store has already, and returns the terms of that product.
    pub(super) fn join_product(
        &mut self,
        patch: &mut RowPatch,
        store: &dyn Reference,
    ) -> CategoryDefaults {
        if !patch.has_value("variant_of") || !patch.has_value("variant_options") {
            return CategoryDefaults::default();
        }
        let products = self
            .products
            .get_or_insert_with(|| KnownProducts::read(store));
        let Some(other) = products.find(patch).cloned() else {
            return CategoryDefaults::default();
        };

        if let Some(product) = other.product() {
            patch.set("variant_group", product.exact_code());
        }
        let is_in_same_department = !patch.has_value("department")
            || DepartmentId::from_name(patch.get("department")) == other.department;
        for (field, text) in other.import_cells() {
            let is_shared =
                SHARED_FIELDS.contains(&field) || (field == "subcategory" && is_in_same_department);
            if is_shared && !patch.has_value(field) {
                patch.set(field, text);
            }
        }

        self.add_note(patch.row, row::JOINS_PRODUCT);
        CategoryDefaults::of(&other)
    }

    /// Returns the terms of a new item's product or category that its row does not state.
    pub(super) fn open_terms(
        &mut self,
        patch: &RowPatch,
        product: CategoryDefaults,
        store: &dyn Reference,
    ) -> CategoryDefaults {
        let department = match patch.get("department") {
            "" => DepartmentId::from_name(super::OTHER_DEPARTMENT),
            name => DepartmentId::from_name(name),
        };
        let category = Category::new(
            &department,
            Category::subcategory(patch.get("subcategory")).as_deref(),
        );
        let category = store.settings().defaults_of(&category);
        let usual = CategoryDefaults {
            tax: product.tax.or(category.tax),
            age_min: product.age_min.or(category.age_min),
            ebt: product.ebt.or(category.ebt),
        };

        let takes_tax = usual
            .tax
            .as_ref()
            .is_some_and(|tax| self.leaves_tax_open(patch, tax));
        if takes_tax && patch.has_field("tax") && !patch.has_value("tax") {
            self.add_note(patch.row, row::EMPTY_TAX);
        } else if takes_tax
            && patch.has_value("tax")
            && usual.tax.as_ref().map(|it| &it.0) != self.default_tax.as_ref()
        {
            self.add_note(patch.row, row::TAXABLE_AS_USUAL);
        } else if !takes_tax && usual.tax.is_some() && patch.get("tax") == "yes" {
            self.add_note(patch.row, row::TAXABLE_IN_ZERO_CATEGORY);
        }

        usual.without(StatedTerms {
            tax: !takes_tax,
            // Other systems write 0 where nobody has entered an age.
            age_min: !matches!(patch.get("age_min"), "" | "0"),
            ebt: patch
                .get("attributes")
                .contains(CategoryDefaults::EBT_ATTRIBUTE),
        })
    }
}
