//! Resolves a row's tax category by id, name or rate.

use i18n::row;
use itertools::Itertools;
use money::Rate;

use super::named_taxes::{is_same_tax, parse_tax, parts_of, split_taxes, stated_rate};
use super::{Merger, Problems, RowPatch};
use crate::import::patch::BY_AUTHORITY;
use crate::import::reference::NO_TAX;
use crate::import::taxes;
use crate::import::text::normalize_number;
use crate::import::words::slugify;
use crate::{DepartmentId, ImportProblem, Item, Record, Reference, TaxCategory, TaxId, TaxPart};

const NO_TAX_NAMES: [&str; 12] = [
    "",
    "nein",
    "non",
    "none",
    "no",
    "n",
    "false",
    "no-tax",
    "non-taxable",
    "exempt",
    "zero",
    "0",
];
const TAXED_NAMES: [&str; 10] = [
    "default",
    "yes",
    "y",
    "true",
    "ja",
    "oui",
    "sí",
    "si",
    "default-tax",
    "taxable",
];
const STANDARD: &str = TaxId::STANDARD;
/// Starts the id of a tax that was added beside others, which therefore does not displace the default.
const ADDED_PREFIX: &str = "added-";
/// Separates a tax's id from the mark of the store that it came from. People also write ids such as `city-of-mesa`.
const STORE_INFIX: &str = "-of-store-";

/// A cell such as `23%` that names the tax which it once created, although that has another rate by now.
#[derive(Clone, Debug)]
pub(super) struct OutdatedRate {
    item: String,
    stated: Rate,
    charged: Rate,
}

impl Merger {
    /// Reads a row of a tax file.
    pub(super) fn merge_tax(&mut self, patch: &mut RowPatch) -> Result<Vec<Record>, Problems> {
        if !patch.has_field("included") && self.includes_tax(patch) {
            patch.set("included", "yes");
            self.add_note(patch.row, row::ASSUMED_INCLUDED);
        }
        let records = taxes::tax(patch, &mut self.seen)?;
        let is_tiny = |rate: Rate| Rate::ZERO < rate && rate < Rate::from_percent(1);
        if matches!(&records[..], [Record::Tax(tax)] if is_tiny(tax.rate)) {
            self.add_note(patch.row, row::TINY_RATE);
        }
        Ok(records)
    }

    /// Returns the taxes in text such as `GST (5%);Liquor tax`. Returns `None` if there are none, or if one of
    /// them has no rate in the text and is unknown to the store.
    fn listed_taxes(&self, text: &str) -> Option<Vec<TaxPart>> {
        let pieces = split_taxes(text);
        let mut taxes = Vec::new();
        for piece in &pieces {
            match parse_tax(piece) {
                Some(part) => taxes.push(part),
                None if pieces.len() > 1 => {
                    taxes.extend(parts_of(self.find_by_name(&slugify(piece), None)?))
                }
                None => return None,
            }
        }

        (1..=TaxCategory::PARTS_MAX)
            .contains(&taxes.len())
            .then_some(taxes)
    }

    /// Returns whether these taxes are reported by authority, because there are several or because other items
    /// pay one of them together with another.
    fn is_by_authority(&self, patch: &RowPatch, taxes: &[TaxPart]) -> bool {
        let mut known = self.taxes.iter().flat_map(|tax| &tax.parts);
        taxes.len() > 1
            || patch.has_field(BY_AUTHORITY)
            || known.any(|part| taxes.iter().any(|tax| is_same_tax(part, tax)))
    }

    /// Returns the categories that consist of just one of `taxes`, changed so that reports add them to that
    /// authority's total.
    fn categories_of_authorities(&self, taxes: &[TaxPart]) -> Vec<TaxCategory> {
        let plain = self.taxes.iter().filter(|tax| tax.parts.is_empty());
        let changed = plain.map(|tax| TaxCategory {
            parts: parts_of(tax),
            ..tax.clone()
        });
        let is_listed = |own: &TaxCategory| taxes.iter().any(|tax| is_same_tax(&own.parts[0], tax));
        changed.filter(is_listed).collect()
    }

    /// Returns the taxes that a name or a rate may mean. One store's tax must not reach the others that way, because
    /// each of them may have its own with that name or rate.
    fn nameable_taxes<'a>(&'a self, kept: Option<&TaxId>) -> impl Iterator<Item = &'a TaxCategory> {
        self.taxes.iter().filter(move |tax| {
            !self.is_for_chain || tax.id.at_home().is_none() || Some(&tax.id) == kept
        })
    }

    /// Finds a category by id, or else by name. `kept` is the tax that the row's item has.
    fn find_by_name(&self, name: &str, kept: Option<&TaxId>) -> Option<&TaxCategory> {
        let by_name = || {
            self.nameable_taxes(kept)
                .find(|tax| slugify(&tax.name) == name)
        };
        self.taxes
            .iter()
            .find(|tax| tax.id.0 == name)
            .or_else(by_name)
    }

    /// Replaces the row's tax with a category id. Returns the categories that this adds or changes.
    pub(super) fn resolve_tax(
        &mut self,
        patch: &mut RowPatch,
        old: Option<&Item>,
        store: &dyn Reference,
    ) -> Result<Vec<TaxCategory>, ImportProblem> {
        if !patch.has_field("tax") {
            if !patch.parse_flag("gift_card")? {
                self.assume_tax(patch, store);
            }
            return Ok(Vec::new());
        }

        let text = patch.text("tax")?.to_owned();
        let is_omitted =
            text.is_empty() && !patch.has_value("taxable") && !patch.parse_flag("gift_card")?;
        if is_omitted && self.default_tax.is_some() && old.is_none_or(|old| old.tax.0 != NO_TAX) {
            self.untaxed
                .insert(patch.row, patch.get("description").to_owned());
        }
        let name = tax_id_from_row(patch)?;
        let listed = self.listed_taxes(&text);
        let rate = listed.as_deref().and_then(TaxPart::combined_rate);
        let parts = listed
            .filter(|taxes| self.is_by_authority(patch, taxes))
            .unwrap_or_default();
        let kept = old.map(|old| &old.tax);
        let named = self
            .find_by_name(&name, kept)
            .filter(|tax| tax.id.0 == name || rate.is_none());
        let stated = inclusion_from_name(&name);
        let included = stated.unwrap_or_else(|| self.includes_tax(patch));
        let current = old.map(|old| old.tax.0.clone()).filter(|tax| tax != NO_TAX);
        // A category with a name like `19% excl.` may differ from the store's other taxes in whether it is
        // included in prices. If it does, a plain `19%` must not match it.
        let fits = |tax: &&TaxCategory| {
            Some(tax.rate) == rate
                && has_parts(tax, &parts)
                && (tax.included == included || stated.or(inclusion_from_name(&tax.id.0)).is_none())
        };
        // The item's current category is preferred, then the standard category, and then any category that is
        // not split among authorities.
        let same_rate = self.nameable_taxes(kept).filter(fits).max_by_key(|tax| {
            (
                Some(&tax.id.0) == current.as_ref(),
                tax.id.0 == STANDARD,
                tax.parts.is_empty(),
            )
        });

        // A bare number may be the id from an export.
        let outdated = named
            .zip(rate)
            .filter(|(tax, stated)| tax.rate != *stated && text.contains('%'))
            .map(|(tax, stated)| OutdatedRate {
                item: patch.get("description").to_owned(),
                stated,
                charged: tax.rate,
            });

        let usual = || self.default_tax.clone().unwrap_or(STANDARD.to_owned());
        let id = match (named.or(same_rate), name.trim_end_matches("-rate")) {
            (Some(tax), _) => tax.id.0.clone(),
            (_, name) if NO_TAX_NAMES.contains(&name) => NO_TAX.to_owned(),
            (_, name) if TAXED_NAMES.contains(&name) => current.clone().unwrap_or_else(usual),
            (_, STANDARD) if patch.is_foreign => usual(),
            (_, name) => name.to_owned(),
        };
        if let Some(outdated) = outdated {
            self.outdated_rates.insert(patch.row, outdated);
        }

        let is_zero = |tax: &TaxCategory| tax.id.0 == id && tax.rate == Rate::ZERO;
        if TAXED_NAMES.contains(&name.as_str()) && self.taxes.iter().any(is_zero) {
            self.add_note(patch.row, row::TAXABLE_AT_ZERO);
        }

        let is_known = id == NO_TAX || self.taxes.iter().any(|tax| tax.id.0 == id);
        let mut changed = self.categories_of_authorities(&parts);
        changed.extend(match rate {
            _ if is_known => None,
            Some(rate) => Some(TaxCategory {
                id: TaxId(id.clone()),
                name: category_name(&text),
                rate,
                included,
                parts,
            }),
            None if self.has_unknown_taxes => None,
            None if old.is_some() && current.as_ref() != Some(&id) => {
                return patch.refuse("tax", row::UNKNOWN_TAX);
            }
            None => {
                self.add_note(patch.row, row::TaxWithoutRate { id: &id }.note());
                None
            }
        });
        patch.set("tax", id);
        Ok(changed)
    }

    /// Returns whether a row agrees with the `usual` tax of its product or category without naming a tax.
    pub(super) fn leaves_tax_open(&self, patch: &RowPatch, usual: &TaxId) -> bool {
        match patch.get("tax") {
            "" => !patch.has_value("taxable"),
            text => {
                let is_levied = |tax: &TaxCategory| tax.id == *usual && tax.rate != Rate::ZERO;
                TAXED_NAMES.contains(&slugify(text).as_str()) && self.taxes.iter().any(is_levied)
            }
        }
    }

    /// Gives a new item the standard tax. Without one, it gets the tax of most items in its department.
    fn assume_tax(&mut self, patch: &mut RowPatch, store: &dyn Reference) {
        let levied = self
            .taxes
            .iter()
            .filter(|tax| tax.rate != Rate::ZERO)
            .count();
        let is_guess = levied > 1 && self.default_tax.as_deref().is_some_and(|id| id != STANDARD);

        let mut usual = self.default_tax.clone();
        if is_guess {
            let department = DepartmentId::from_name(patch.get("department"));
            let common = self
                .department_taxes
                .entry(department)
                .or_insert_with_key(|id| {
                    let taxes = store.department_items(id).into_iter().map(|item| item.tax);
                    Some(taxes.sorted().dedup_with_count().max()?.1)
                });
            match common {
                Some(tax) => usual = Some(tax.0.clone()),
                None => self.guessed_taxes += 1,
            }
        }

        let category = self
            .taxes
            .iter()
            .find(|tax| Some(&tax.id.0) == usual.as_ref());
        let note = match category {
            Some(tax) => row::AssumedTax { name: &tax.name }.note(),
            None if usual.is_some() => row::GENERAL_TAX.note(),
            None => row::NO_TAX.note(),
        };
        self.add_note(patch.row, note);
        patch.set("tax", usual.unwrap_or_default());
    }

    /// Returns the question about new items whose tax is a mere guess, if there are any.
    pub(super) fn tax_question(&self) -> Option<i18n::Note> {
        let tax = self
            .taxes
            .iter()
            .find(|tax| Some(&tax.id.0) == self.default_tax.as_ref())?;
        let count = self.guessed_taxes;
        (count > 0).then(|| {
            i18n::admin::GuessedTax {
                count,
                name: &tax.name,
            }
            .note()
        })
    }

    /// Returns the question about items that do not get the rate in their cell, if there are any.
    pub(super) fn rate_question(&self) -> Option<i18n::Note> {
        let first = self.outdated_rates.values().next()?;
        let question = i18n::admin::OutdatedRate {
            count: self.outdated_rates.len(),
            name: &first.item,
            old: first.stated,
            new: first.charged,
        };
        Some(question.note())
    }

    /// Returns whether a new tax should be included in prices.
    ///
    /// The new tax behaves like the store's existing taxes, ignoring any with "incl" or "excl" in their
    /// names. If the store has no such tax to follow, the convention for the currency applies.
    fn includes_tax(&self, patch: &RowPatch) -> bool {
        let plain = self
            .taxes
            .iter()
            .filter(|tax| tax.rate != Rate::ZERO && inclusion_from_name(&tax.id.0).is_none());
        let like = plain.min_by_key(|tax| tax.id.0 != STANDARD);
        like.map_or(usually_includes_tax(patch.currency), |tax| tax.included)
    }
}

/// Returns whether shelf prices in a currency include tax by custom.
pub fn usually_includes_tax(currency: money::Currency) -> bool {
    !matches!(currency.code(), "USD" | "CAD")
}

/// Converts the name of a row's tax to an id. Rejects a small decimal number as ambiguous: 0.07 could mean 7%
/// or 0.07%.
fn tax_id_from_row(patch: &RowPatch) -> Result<String, ImportProblem> {
    let text = patch.get("tax");
    match normalize_number(text) {
        Some(zero) if zero == "0" => Ok(zero),
        Some(number) if number.contains('.') && stated_rate(text).is_none() => {
            patch.refuse("tax", row::WRITE_PERCENT_SIGN)
        }
        _ => Ok(slugify(text)),
    }
}

/// Returns whether a tax is included in the price, based on a name such as `19-excl`. Returns `None` if the
/// name does not say.
pub(super) fn inclusion_from_name(name: &str) -> Option<bool> {
    name.split('-').find_map(|word| match word {
        "inc" | "incl" | "included" | "inclusive" | "inkl" | "ttc" | "incluido" => Some(true),
        "exc" | "excl" | "excluded" | "exclusive" | "exkl" | "zzgl" | "ht" => Some(false),
        _ => None,
    })
}

impl TaxId {
    /// The id of the tax that new items get.
    pub const STANDARD: &str = "standard";

    /// Returns whether this id stands for no tax, which means the same in every store.
    pub fn is_untaxed(&self) -> bool {
        self.0 == NO_TAX
    }

    /// Returns the id under which the rest of a chain knows this tax of a store. The id itself may mean
    /// another tax there, or in a store that joins later. An id that means the same everywhere stays as it is.
    #[must_use]
    pub fn of_store(&self, store: crate::StoreTag) -> TaxId {
        if self.is_untaxed() || self.at_home().is_some() {
            return self.clone();
        }

        TaxId(slugify(&format!("{self}{STORE_INFIX}{store}")))
    }

    /// Returns whether this is one of a store's taxes, as the rest of its chain knows it.
    pub fn is_of_store(&self, store: crate::StoreTag) -> bool {
        self.at_home()
            .is_some_and(|own| own.of_store(store) == *self)
    }

    /// Reverses [`TaxId::of_store`]. Returns `None` for any other id.
    pub fn at_home(&self) -> Option<TaxId> {
        Some(self.0.rsplit_once(STORE_INFIX)?.0.into())
    }

    /// Returns the id for a tax that a person adds to `taxes`. The first tax that is levied becomes the default,
    /// and later ones leave the default as it is.
    pub fn for_added(taxes: &[TaxCategory], rate: Rate, unique: &str) -> TaxId {
        let is_first = taxes
            .iter()
            .all(|tax| tax.rate == Rate::ZERO && tax.id.0 != STANDARD);
        if is_first && rate != Rate::ZERO {
            STANDARD.into()
        } else {
            TaxId(format!("{ADDED_PREFIX}{unique:.6}"))
        }
    }
}

impl TaxCategory {
    /// Returns this tax under another id.
    #[must_use]
    pub fn with_id(&self, id: &TaxId) -> TaxCategory {
        TaxCategory {
            id: id.clone(),
            ..self.clone()
        }
    }

    /// Returns the name together with the rate, which the name may already state.
    pub fn name_with_rate(&self) -> String {
        let rate = self.rate.to_string();
        if self.name.split_whitespace().any(|word| word == rate) {
            return self.name.clone();
        }

        format!("{} {rate}", self.name)
    }

    /// Returns this tax with the rates of another. The name stays, because it ties a tax to a store's own version.
    #[must_use]
    pub fn with_rates_of(&self, other: &TaxCategory) -> TaxCategory {
        TaxCategory {
            name: self.name.clone(),
            ..other.with_id(&self.id)
        }
    }

    /// Returns whether two taxes with one id are for different goods. One tax may have another rate in each store.
    pub fn is_other_tax(&self, other: &TaxCategory) -> bool {
        self.rate != other.rate && crate::fold_text(&self.name) != crate::fold_text(&other.name)
    }

    /// Returns whether a store uses this tax in place of one that another store's item brings along.
    pub fn stands_for(&self, sent: &TaxCategory) -> bool {
        // Equal rates may be a coincidence, which the next change of either one would end.
        sent.id.at_home().as_ref() == Some(&self.id)
            && crate::fold_text(&self.name) == crate::fold_text(&sent.name)
    }

    /// Returns the tax among a store's that is charged in place of this one, if this one has come with another store's
    /// item. Stores choose their ids independently, so a name that only one tax has is enough.
    pub fn own_version<'a>(&self, all: &'a [TaxCategory]) -> Option<&'a TaxCategory> {
        self.id.at_home()?;

        let name = crate::fold_text(&self.name);
        let named = all
            .iter()
            .filter(|own| own.id.at_home().is_none() && crate::fold_text(&own.name) == name);

        // A general and a reduced rate often share a name, such as VAT.
        let general = default_tax(all).and_then(|id| all.iter().find(|it| it.id.0 == id));
        let is_general = |own: &TaxCategory| general.is_some_and(|it| it.rate == own.rate);
        let only = named.exactly_one().ok().filter(|own| !is_general(own));
        all.iter().find(|own| own.stands_for(self)).or(only)
    }
}

/// Returns the store's standard tax, or else the highest that it had before a person added more. Reduced rates are
/// the exception wherever there are several.
pub fn default_tax(taxes: &[TaxCategory]) -> Option<String> {
    let levied = taxes.iter().filter(|tax| tax.rate != Rate::ZERO);
    let highest = levied.max_by_key(|tax| (!tax.id.0.starts_with(ADDED_PREFIX), tax.rate));
    let standard = taxes.iter().find(|tax| tax.id.0 == STANDARD);
    standard.or(highest).map(|tax| tax.id.0.clone())
}

/// Returns whether a category levies exactly these taxes. Any category does if none are specified.
fn has_parts(tax: &TaxCategory, wanted: &[TaxPart]) -> bool {
    if wanted.is_empty() {
        return true;
    }
    let own = parts_of(tax);
    own.len() == wanted.len()
        && wanted
            .iter()
            .all(|part| own.iter().any(|it| is_same_tax(it, part)))
}

/// Names a category after its taxes. A rate that is written twice, as in `GST 5% (5%)`, is kept once.
fn category_name(text: &str) -> String {
    let mut names = text.split(';').map(|name| match name.rsplit_once(" (") {
        Some((start, _)) if start.contains('%') && stated_rate(start) == stated_rate(name) => start,
        _ => name,
    });
    names.join(" + ")
}

/// Renames a category whose name is only its rate, if the row changes that rate and states no name.
pub(super) fn rename_after_rate(patch: &mut RowPatch, old: &TaxCategory) {
    let is_only_rate = old.name.contains('%') && !old.name.contains(char::is_alphabetic);
    if is_only_rate
        && !patch.has_field("name")
        && let Ok(rate) = Rate::parse_percent(patch.get("rate"))
        && rate != old.rate
    {
        patch.set("name", rate.to_string());
    }
}

/// Returns the tax that a store levies on goods in general, if that is certain: its standard tax, or its only one.
pub fn general_tax(taxes: &[TaxCategory]) -> Option<&TaxCategory> {
    let levied = taxes.iter().filter(|tax| tax.rate != Rate::ZERO);

    taxes
        .iter()
        .find(|tax| tax.id.0 == STANDARD)
        .or(levied.exactly_one().ok())
}
