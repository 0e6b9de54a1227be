//! Nested categories, and the defaults that they give their items.
//!
//! A department is the top level. The levels below it exist only as the paths in its items.

use std::cmp::Ordering;

use itertools::Itertools;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::{DepartmentId, Item, Settings, TaxId, TenderKind};

const SEPARATOR: &str = " > ";

/// A department's id, followed by the names of any levels below it: `clothing > Tops > Shirts`. Case makes no
/// difference.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema, derive_more::Display)]
#[serde(transparent)]
pub struct Category(pub(crate) String);

impl Ord for Category {
    fn cmp(&self, other: &Category) -> Ordering {
        let [own, other] = [self, other].map(|it| it.0.chars().flat_map(char::to_lowercase));
        own.cmp(other)
    }
}

impl PartialOrd for Category {
    fn partial_cmp(&self, other: &Category) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}

impl PartialEq for Category {
    fn eq(&self, other: &Category) -> bool {
        self.cmp(other).is_eq()
    }
}

impl Eq for Category {}

impl Category {
    /// The maximum number of levels below a department.
    pub const DEPTH_MAX: usize = 5;

    pub fn new(department: &DepartmentId, subcategory: Option<&str>) -> Category {
        Category(
            [department.0.as_str()]
                .into_iter()
                .chain(subcategory)
                .join(SEPARATOR),
        )
    }

    /// Reads the form that `Display` produces.
    pub fn parse(text: &str) -> Category {
        Category(Category::path(text).unwrap_or_default())
    }

    /// Normalizes typed levels such as `Tops>Shirts`, and drops those beyond [`Category::DEPTH_MAX`]. Returns `None` if
    /// there are none.
    pub fn subcategory(text: &str) -> Option<String> {
        Category::path(&text.split('>').take(Category::DEPTH_MAX).join(">"))
    }

    fn path(text: &str) -> Option<String> {
        let levels = text
            .split('>')
            .map(|level| level.split_whitespace().join(" "));
        Some(levels.filter(|level| !level.is_empty()).join(SEPARATOR))
            .filter(|path| !path.is_empty())
    }

    pub fn department(&self) -> DepartmentId {
        self.0
            .split_once(SEPARATOR)
            .map_or(&*self.0, |(first, _)| first)
            .into()
    }

    /// Returns the levels below the department, from the top.
    pub fn levels(&self) -> impl Iterator<Item = &str> {
        self.0.split(SEPARATOR).skip(1)
    }

    /// Returns this category and those above it, ending with the department.
    pub fn lineage(&self) -> impl Iterator<Item = Category> + use<> {
        std::iter::successors(Some(self.clone()), |it| {
            Some(Category(it.0.rsplit_once(SEPARATOR)?.0.to_owned()))
        })
    }

    /// Returns whether an item is in this category, or in one below it.
    pub fn contains(&self, item: &Item) -> bool {
        self.0.starts_with(&item.department.0) && item.category().lineage().contains(self)
    }
}

/// The terms that a category gives to the items that are added to it. A missing one comes from the level above.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub struct CategoryDefaults {
    /// The id of the items' tax.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub tax: Option<TaxId>,
    /// The buyer's minimum age in years, or 0 for none.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub age_min: Option<u8>,
    /// Whether EBT may pay for the items.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub ebt: Option<bool>,
}

/// The terms that a form or a file sets itself, and that a category therefore leaves alone.
#[derive(Clone, Copy, Debug)]
pub struct StatedTerms {
    pub tax: bool,
    pub age_min: bool,
    pub ebt: bool,
}

impl CategoryDefaults {
    /// The attribute that says whether EBT may pay for an item. Its value is `yes` or `no`.
    pub const EBT_ATTRIBUTE: &str = "snap";

    /// Returns an item's own terms. It has no minimum age or EBT term unless somebody has given it one.
    pub fn of(item: &Item) -> CategoryDefaults {
        CategoryDefaults {
            tax: Some(item.tax.clone()),
            age_min: item.age_min,
            ebt: item
                .selling
                .attributes
                .get(Self::EBT_ATTRIBUTE)
                .map(|it| it == "yes"),
        }
    }

    /// Returns the terms that are not stated.
    #[must_use]
    pub fn without(self, stated: StatedTerms) -> CategoryDefaults {
        CategoryDefaults {
            tax: if stated.tax { None } else { self.tax },
            age_min: if stated.age_min { None } else { self.age_min },
            ebt: if stated.ebt { None } else { self.ebt },
        }
    }

    /// Returns the terms that differ from the `old` ones.
    #[must_use]
    pub fn changed_from(self, old: &CategoryDefaults) -> CategoryDefaults {
        let unchanged = StatedTerms {
            tax: old.tax == self.tax,
            age_min: old.age_min == self.age_min,
            ebt: old.ebt == self.ebt,
        };
        self.without(unchanged)
    }

    /// Gives an item these terms, and leaves the missing ones as they are.
    pub fn apply(&self, item: &mut Item) {
        if let Some(tax) = &self.tax {
            item.tax = tax.clone();
        }
        if let Some(years) = self.age_min {
            item.age_min = (years > 0).then_some(years);
        }
        if let Some(is_eligible) = self.ebt {
            let value = if is_eligible { "yes" } else { "no" };
            item.set_ebt_attribute(Some(value.to_owned()));
        }
    }
}

impl Item {
    pub fn category(&self) -> Category {
        Category::new(&self.department, self.selling.subcategory.as_deref())
    }
}

impl Settings {
    /// Returns the defaults of a category, including those that it inherits.
    pub fn defaults_of(&self, category: &Category) -> CategoryDefaults {
        let levels = category
            .lineage()
            .filter_map(|level| self.categories.get(&level));
        levels.fold(CategoryDefaults::default(), |nearer, level| {
            CategoryDefaults {
                tax: nearer.tax.or_else(|| level.tax.clone()),
                age_min: nearer.age_min.or(level.age_min),
                ebt: nearer.ebt.or(level.ebt),
            }
        })
    }

    /// Returns whether the registers offer EBT.
    pub fn accepts_ebt(&self) -> bool {
        TenderKind::Ebt.is_set_up(self)
    }

    /// Lets EBT pay for the items that are marked as eligible, unless the store has a rule for it already.
    pub fn accept_ebt(&mut self) {
        if !self.accepts_ebt() {
            let rule = self.tenders.entry(TenderKind::Ebt).or_default();
            let attributes = &mut rule.only.get_or_insert_default().attributes;
            attributes.insert(CategoryDefaults::EBT_ATTRIBUTE.to_owned(), "yes".to_owned());
        }
    }
}
