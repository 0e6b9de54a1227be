//! Rewrites the references that records make to items, products, departments and customers.

use std::cell::RefCell;
use std::collections::BTreeSet;
use std::ops::Range;

use toml_edit::{Document, Item as Node, TableLike, Value};

use crate::{
    CustomerId, DepartmentId, ItemFilter, ItemId, ItemValue, ProductId, PromotionRecord, Record,
    RecordWrite, SellingOptions, Settings,
};

/// Maps the references in a record to others.
pub struct Relink<'a> {
    pub item: &'a dyn Fn(&ItemId) -> ItemId,
    pub product: &'a dyn Fn(&ProductId) -> ProductId,
    pub department: &'a dyn Fn(&DepartmentId) -> DepartmentId,
    pub customer: &'a dyn Fn(&CustomerId) -> CustomerId,
}

/// The new text of each span of a TOML file.
type Replacements = Vec<(Range<usize>, String)>;

impl Settings {
    /// Returns the goods that each tender rule, return period and sales ban selects.
    pub fn item_filters_mut(&mut self) -> impl Iterator<Item = &mut ItemFilter> {
        let tenders = self
            .tenders
            .values_mut()
            .flat_map(|it| [&mut it.only, &mut it.except]);
        let periods = self.return_periods.iter_mut().map(|it| &mut it.items);
        let bans = self.not_sold.iter_mut().map(|it| &mut it.goods);

        tenders.chain(periods).flatten().chain(bans)
    }
}

impl Record {
    /// Returns the other items that this record refers to.
    pub fn named_items(&self) -> BTreeSet<ItemId> {
        let named = RefCell::new(BTreeSet::new());
        let collect = Relink {
            item: &|id| {
                named.borrow_mut().insert(id.clone());
                id.clone()
            },
            product: &Clone::clone,
            department: &Clone::clone,
            customer: &Clone::clone,
        };

        collect.record(&mut self.clone());
        named.take()
    }
}

impl Relink<'_> {
    /// Rewrites a record's references. Its own id stays.
    pub fn record(&self, record: &mut Record) {
        match record {
            Record::Item(item) => self.selling(&mut item.selling),
            Record::Settings(settings) => self.settings(settings),
            Record::Promotion(promotion) => self.promotion(promotion),
            _ => {}
        }
    }

    /// Like [`Relink::record`], for the fields that a write states.
    pub fn write(&self, write: &mut RecordWrite) {
        match write {
            RecordWrite::Whole(record) | RecordWrite::Implied(record) => self.record(record),
            RecordWrite::Settings(settings, _) => self.settings(settings),
            RecordWrite::Item(_, values) => {
                for value in values {
                    match value {
                        ItemValue::Linked(ids) => self.ids(ids.iter_mut()),
                        ItemValue::Kit(parts) => self.ids(parts.iter_mut().map(|it| &mut it.item)),
                        ItemValue::Choices(choices) => {
                            self.ids(choices.iter_mut().flat_map(|it| &mut it.of))
                        }
                        ItemValue::Variant(Some(variant)) => {
                            variant.product = (self.product)(&variant.product)
                        }
                        _ => {}
                    }
                }
            }
            RecordWrite::Employee(..) | RecordWrite::Recall(_) => {}
        }
    }

    fn ids<'i>(&self, ids: impl Iterator<Item = &'i mut ItemId>) {
        for id in ids {
            *id = (self.item)(id);
        }
    }

    /// Rewrites the items and the product that an item names.
    pub fn selling(&self, options: &mut SellingOptions) {
        self.ids(options.linked.iter_mut());
        self.ids(options.kit.iter_mut().map(|it| &mut it.item));
        self.ids(options.choices.iter_mut().flat_map(|it| &mut it.of));
        if let Some(variant) = &mut options.variant {
            variant.product = (self.product)(&variant.product);
        }
    }

    pub fn settings(&self, settings: &mut Settings) {
        self.ids(settings.tiles.values_mut().flatten());

        for ItemFilter {
            items, departments, ..
        } in settings.item_filters_mut()
        {
            *items = BTreeSet::from_iter(items.iter().map(self.item));
            *departments = BTreeSet::from_iter(departments.iter().map(self.department));
        }
    }

    /// Keeps the comments and the layout. Text that is not TOML stays as it is, and is refused later.
    pub fn promotion(&self, promotion: &mut PromotionRecord) {
        let mut replacements = Replacements::new();
        if let Ok(document) = Document::parse(promotion.text.as_str()) {
            self.table(document.as_table(), &mut replacements);
        }

        replacements.sort_by_key(|(span, _)| std::cmp::Reverse(span.start));
        for (span, id) in replacements {
            promotion
                .text
                .replace_range(span, &toml::Value::from(id).to_string());
        }
    }

    fn table(&self, table: &dyn TableLike, found: &mut Replacements) {
        let item = |text: &str| (self.item)(&text.into()).0;
        let product = |text: &str| (self.product)(&text.into()).0;

        for (key, node) in table.iter() {
            match key {
                "items" | "exclude_items" => names(node, &item, found),
                "products" => names(node, &product, found),
                "departments" => names(node, &|text| (self.department)(&text.into()).0, found),
                "customers" => names(node, &|text| (self.customer)(&text.into()).0, found),
                "prices" if let Some(prices) = node.as_table_like() => {
                    // A table cannot have a key twice. If two items become one, the price that it has already counts.
                    let mut taken = BTreeSet::from_iter(prices.iter().map(|it| it.0.to_owned()));

                    for (old, _) in prices.iter() {
                        let new = item(old);
                        if taken.insert(new.clone()) {
                            found.extend(prices.key(old).and_then(|key| Some((key.span()?, new))));
                        }
                    }
                }
                // The names of attributes are the store's own words.
                "attributes" => {}
                _ => tables_in(node).for_each(|table| self.table(table, found)),
            }
        }
    }
}

fn tables_in(node: &Node) -> impl Iterator<Item = &dyn TableLike> {
    let sections = node.as_array_of_tables().into_iter().flatten();
    let inline = node
        .as_array()
        .into_iter()
        .flatten()
        .filter_map(Value::as_inline_table);
    (node.as_table_like().into_iter())
        .chain(sections.map(|it| it as &dyn TableLike))
        .chain(inline.map(|it| it as &dyn TableLike))
}

/// Maps a list of names, or a single one. A name may be written as a number.
fn names(node: &Node, map: &dyn Fn(&str) -> String, found: &mut Replacements) {
    for value in node.as_array().into_iter().flatten().chain(node.as_value()) {
        let old = match value {
            Value::String(text) => text.value().trim().to_owned(),
            Value::Integer(number) => number.value().to_string(),
            _ => continue,
        };

        let new = map(&old);
        if new != old {
            found.extend(value.span().map(|span| (span, new)));
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_reference_in_a_promotion_is_rewritten_in_place() {
        let text = |[one, two, shirt, ann]: [&str; 4]| {
            format!(
                "# Summer\n[[promotion]]\nid = '1'\nitems = [{one}, '3'] # two\nproducts = [{shirt}]\nwho.customers = [{ann}]\n\
                 needs = [{{ except = {{ items = [{two}] }}, attributes = {{ items = '1' }} }}]\n\
                 prices = {{ {one} = '1.99' }}\n[[promotion.benefit]]\nexclude_items = [{two}]"
            )
        };
        let mut promotion = PromotionRecord::new("1", &text(["'1'", "2", "'shirt'", "7"]));

        let relink = Relink {
            item: &|id| {
                if id.0 == "3" {
                    id.clone()
                } else {
                    ItemId(format!("{id}x"))
                }
            },
            product: &|id| ProductId(format!("{id}y")),
            department: &Clone::clone,
            customer: &|id| CustomerId(format!("{id}z")),
        };
        relink.promotion(&mut promotion);

        assert_eq!(
            promotion.text,
            text([r#""1x""#, r#""2x""#, r#""shirty""#, r#""7z""#])
        );
    }
}
