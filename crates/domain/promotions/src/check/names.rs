//! Finds items, departments, brands and attributes that a promotion refers to but that are not in the
//! catalog.

use std::collections::BTreeSet;

use catalog::{Attributes, DepartmentId};
use i18n::{Note, finding};

use super::{CheckItem, Finding, FindingKind, selectors};
use crate::{BenefitKind, Promotion, PromotionFile, Requirement, Selector};

/// The kind of name (such as `item` or `brand`) and the name itself.
type Name = (&'static str, String);

/// The items, departments, brands and attributes that a promotion file refers to but that have not yet been
/// seen in the catalog.
///
/// Catalog items are passed in one at a time, so the catalog does not have to fit in memory.
pub struct UnknownNames<'f> {
    file: &'f PromotionFile,
    unmatched: BTreeSet<Name>,
}

impl<'f> UnknownNames<'f> {
    pub fn new(file: &'f PromotionFile) -> Self {
        let unmatched = file.promotions.iter().flat_map(names).map(key).collect();
        UnknownNames { file, unmatched }
    }

    pub fn is_empty(&self) -> bool {
        self.unmatched.is_empty()
    }

    /// Marks the item's id, department, brand and attributes as known.
    pub fn mark_known(&mut self, item: &CheckItem) {
        let own = [
            ("item", item.item.0.clone()),
            ("department", item.department.0.clone()),
        ];
        let brand = item.brand.clone().map(|brand| ("brand", brand));
        let attributes = item
            .attributes
            .iter()
            .map(|(name, value)| attribute(name, value));
        for name in own.into_iter().chain(brand).chain(attributes) {
            self.unmatched.remove(&key(name));
        }
    }

    pub fn findings(&self) -> Vec<Finding> {
        let mut findings = Vec::new();
        for promotion in &self.file.promotions {
            for (kind, name) in names(promotion) {
                if self.unmatched.contains(&key((kind, name.clone()))) {
                    let message = not_in_catalog(kind, catalog::number_in(&name));
                    findings.push(Finding::new(promotion, FindingKind::Impossible, message));
                }
            }
        }
        findings
    }
}

fn not_in_catalog(kind: &str, name: &str) -> Note {
    match kind {
        "item" => finding::UnknownItem { name }.note(),
        "department" => finding::UnknownDepartment { name }.note(),
        "brand" => finding::UnknownBrand { name }.note(),
        "product" => finding::UnknownProduct { name }.note(),
        _ => finding::UnknownAttribute { name }.note(),
    }
}

fn key((kind, name): Name) -> Name {
    match kind {
        "brand" => (kind, name.to_lowercase()),
        "department" => (kind, DepartmentId::from_name(&name).0),
        _ => (kind, name),
    }
}

fn attribute(name: &str, value: &str) -> Name {
    if name == Attributes::PRODUCT {
        return ("product", value.to_owned());
    }
    ("attribute", format!("{name}={value}"))
}

fn names(promotion: &Promotion) -> BTreeSet<Name> {
    let mut names = BTreeSet::new();
    add_requirements(&mut names, &promotion.needs);
    for benefit in &promotion.benefits {
        add_requirements(&mut names, &benefit.needs);
        for selector in selectors(&benefit.kind) {
            add(&mut names, selector);
        }
        if let BenefitKind::Prices(prices) = &benefit.kind {
            names.extend(prices.keys().map(|item| ("item", item.0.clone())));
        }
    }

    let bought = promotion
        .audience
        .bought
        .iter()
        .flat_map(|(_, items)| items);
    names.extend(bought.map(|item| ("item", item.0.clone())));
    names
}

fn add_requirements(names: &mut BTreeSet<Name>, needs: &[Requirement]) {
    for need in needs {
        add(names, &need.selector);
        add_requirements(names, &need.or);
    }
}

fn add(names: &mut BTreeSet<Name>, selector: &Selector) {
    names.extend(selector.items.iter().map(|item| ("item", item.0.clone())));
    names.extend(
        selector
            .departments
            .iter()
            .map(|id| ("department", id.0.clone())),
    );
    names.extend(selector.brands.iter().map(|brand| ("brand", brand.clone())));
    names.extend(selector.products.iter().map(|id| ("product", id.clone())));
    for (name, values) in &selector.attributes {
        names.extend(values.iter().map(|value| attribute(name, value)));
    }
    if let Some(except) = &selector.except {
        add(names, except);
    }
}
