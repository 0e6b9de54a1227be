//! Parses selectors (the items that a promotion applies to) and basket requirements.

use money::{Quantity, Unit};

use super::promotion::{COUNT_MAX, NAME_CHARS_MAX};
use super::reader::{Keys, Reader};
use crate::tree::Node;
use crate::{Measure, PriceBasis, Requirement, Selector, TaxBasis};

pub(super) const MATCH: &[(&str, bool)] = &[("any", false), ("all", true)];
pub(super) const TAX_BASES: &[(&str, TaxBasis)] =
    &[("net", TaxBasis::Net), ("gross", TaxBasis::Gross)];

impl Reader<'_> {
    pub(super) fn required_selector(&mut self, keys: &mut Keys<'_>) -> Option<Selector> {
        let selector = self.parse_selector(keys);
        if selector.is_empty() {
            let hint = "name items, departments, brands or attributes, or write everything = true";
            if !keys.has_typo_for(&["items", "products", "departments", "brands", "everything"]) {
                self.report_problem(keys.at, "no items are selected", hint);
            }
            return None;
        }
        Some(selector)
    }

    /// Parses a selector that matches everything if it has no criteria.
    pub(super) fn selector_or_everything(&mut self, keys: &mut Keys<'_>) -> Selector {
        let has_empty_list = ["items", "products", "departments", "brands"]
            .iter()
            .any(|key| keys.has_empty_list(key));

        let mut selector = self.parse_selector(keys);
        if selector.is_empty() {
            if has_empty_list {
                let hint = "add at least one name, or omit the list to select everything";
                self.report_problem(keys.at, "the selection list is empty", hint);
            }
            selector.everything = true;
        }
        selector
    }

    pub(super) fn parse_selector(&mut self, keys: &mut Keys<'_>) -> Selector {
        let mut selector = Selector {
            items: self.parse_names(keys, "items"),
            products: self.parse_names(keys, "products"),
            departments: self.parse_names(keys, "departments"),
            brands: self.parse_names(keys, "brands"),
            ..Selector::default()
        };

        let excluded = self.parse_names(keys, "exclude_items");
        if !excluded.is_empty() {
            selector.except = Some(Box::new(Selector {
                items: excluded,
                ..Selector::default()
            }));
        }

        selector.all = self.parse_keyword(keys, "match", MATCH).unwrap_or_default();
        selector.everything = self.parse_bool(keys, "everything");
        selector.fees = self.parse_bool(keys, "fees");
        selector.full_price = self.parse_bool(keys, "full_price");
        selector.price_from = self.optional_amount(keys, "price_from");
        selector.price_to = self.optional_amount(keys, "price_to");

        if let Some(node) = keys.take("attributes") {
            self.attributes(node, &mut selector);
        }

        if let Some(node) = keys.take("except") {
            let hint = "write except = { items = [\"…\"] }";
            if let Some(mut keys) = self.expect_table(node, "this is not a selection", hint) {
                let mut except = self.parse_selector(&mut keys);
                keys.finish(self);
                if except.full_price {
                    let hint = "write full_price = true outside of except";
                    self.report_problem(node.at, "full_price cannot be used inside except", hint);
                }

                if let Some(excluded) = selector.except.take() {
                    except.items.extend(excluded.items);
                }
                selector.except = Some(Box::new(except));
            }
        }

        selector
    }

    fn attributes(&mut self, node: &Node, selector: &mut Selector) {
        let hint = "write attributes = { size = [\"1l\"] }";
        let Some(mut keys) = self.expect_table(node, "these are not attributes", hint) else {
            return;
        };
        for (name, node) in keys.take_remaining() {
            let mut values = std::collections::BTreeSet::new();
            for entry in self.expect_array(node, hint).unwrap_or_default() {
                values.extend(self.parse_text(entry, "value", NAME_CHARS_MAX));
            }
            selector.attributes.insert(name.to_owned(), values);
        }
    }

    pub(super) fn parse_requirements(&mut self, keys: &mut Keys<'_>) -> Vec<Requirement> {
        let hint = "write needs = [{ units = 3, departments = [\"…\"] }]";
        self.parse_requirement_list(keys, "needs", hint)
    }

    fn parse_requirement_list(
        &mut self,
        keys: &mut Keys<'_>,
        key: &'static str,
        hint: &str,
    ) -> Vec<Requirement> {
        let tables = keys
            .take(key)
            .and_then(|node| self.parse_tables(node, hint));
        let tables = tables.unwrap_or_default().into_iter();
        tables
            .filter_map(|(entry, keys)| self.parse_requirement(entry, keys, hint))
            .collect()
    }

    fn parse_requirement(
        &mut self,
        entry: &Node,
        mut keys: Keys<'_>,
        hint: &str,
    ) -> Option<Requirement> {
        let measures = [
            "units",
            "distinct",
            "kilograms",
            "pounds",
            "spend",
            "spend_over",
        ];
        let stated = keys.take_each(&measures);

        let or = self.parse_requirement_list(
            &mut keys,
            "or",
            "write or = [{ units = 1, items = [\"…\"] }]",
        );
        let selector = self.selector_or_everything(&mut keys);

        let spends = stated
            .iter()
            .any(|(measure, _)| measure.starts_with("spend"));
        let mut of = PriceBasis::List;
        let mut tax = TaxBasis::AsPriced;
        if spends {
            of = self.price_basis(&mut keys).unwrap_or(PriceBasis::List);
            tax = self.tax_basis(&mut keys);
        }
        keys.finish(self);

        let [(measure, node)] = stated.as_slice() else {
            return self.reject(entry.at, "the required quantity or spend is missing", hint);
        };

        let measure = match *measure {
            "units" => Measure::Units(self.parse_count(node, "number of units", COUNT_MAX)?),
            "distinct" => {
                Measure::Distinct(self.parse_count(node, "number of items", COUNT_MAX)?)
            }
            "kilograms" => Measure::Weight(self.weight(node, Unit::Kilogram)?),
            "pounds" => Measure::Weight(self.weight(node, Unit::Pound)?),
            measure => Measure::Spend {
                amount: self.parse_amount(node)?,
                over: measure == "spend_over",
                of,
                tax,
            },
        };

        Some(Requirement {
            selector,
            measure,
            or,
        })
    }

    /// Parses whether amounts include tax. By default, they include tax only if the items' prices do.
    pub(super) fn tax_basis(&mut self, keys: &mut Keys<'_>) -> TaxBasis {
        self.parse_keyword(keys, "tax", TAX_BASES)
            .unwrap_or_default()
    }

    fn weight(&mut self, node: &Node, unit: Unit) -> Option<Quantity> {
        let hint = "write a number such as 1.5";
        let text = self.parse_number(node, hint)?;
        let weight = Quantity::parse(&text, unit).ok();
        weight.or_else(|| self.reject(node.at, "this is not a weight", hint))
    }
}
