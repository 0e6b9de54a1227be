//! Resolves a row's tax category by id, name or rate.

use money::Rate;

use super::{Merger, Problems, RowPatch};
use crate::import::reference::NO_TAX;
use crate::import::taxes;
use crate::import::text::normalize_number;
use crate::import::words::slug;
use crate::{ImportProblem, Item, Record, TaxCategory, TaxId};

const NONE: [&str; 10] = [
    "",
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
const STANDARD: &str = "standard";

impl Merger {
    /// Reads a row of a tax file.
    pub(super) fn tax(&mut self, patch: &mut RowPatch) -> Result<Vec<Record>, Problems> {
        if !patch.has("included") && self.includes_tax(patch) {
            patch.set("included", "yes");
            self.note(
                patch.row,
                "New taxes are assumed to be included in prices; add a column named \
                 included to change that",
            );
        }
        let records = taxes::tax(patch, patch.currency, &mut self.seen)?;
        let is_tiny = |rate: Rate| Rate::ZERO < rate && rate < Rate::from_percent(1);
        if matches!(&records[..], [Record::Tax(tax)] if is_tiny(tax.rate)) {
            self.note(
                patch.row,
                "The rate is below 1%: for 19%, write 19 and not 0.19",
            );
        }
        Ok(records)
    }

    /// Returns the sum of the rates in text such as `GST (5%);Liquor tax`, provided that each tax has a rate
    /// or exists in the store.
    fn rate_of(&self, text: &str) -> Option<Rate> {
        // Odoo separates taxes with commas.
        let text = text.replace("%,", "%;").replace("%),", "%);");
        if !text.contains(';') {
            return rate_in(&text);
        }
        let millionths = text.split(';').map(|part| {
            let named = || self.find_by_name(&slug(part)).map(|tax| tax.rate);
            Some(rate_in(part.trim()).or_else(named)?.millionths())
        });
        rate_from_millionths(millionths.sum::<Option<_>>()?)
    }

    /// Finds a category by id, or else by name.
    fn find_by_name(&self, name: &str) -> Option<&TaxCategory> {
        let by_name = || self.taxes.iter().find(|tax| slug(&tax.name) == name);
        self.taxes
            .iter()
            .find(|tax| tax.id.0 == name)
            .or_else(by_name)
    }

    /// Replaces the row's tax with a category id. Returns the category if it is new.
    pub(super) fn resolve_tax(
        &mut self,
        patch: &mut RowPatch,
        old: Option<&Item>,
    ) -> Result<Option<TaxCategory>, ImportProblem> {
        if !patch.has("tax") {
            self.assume_tax(patch);
            return Ok(None);
        }
        let text = patch.text("tax")?.to_owned();
        if text.is_empty() && old.is_none() && self.default_tax.is_some() {
            self.note(patch.row, "No tax is given: new items are sold without tax");
        }
        let (name, rate) = (name_in(patch)?, self.rate_of(&text));
        let named = self
            .find_by_name(&name)
            .filter(|tax| tax.id.0 == name || rate.is_none());
        let stated = included_in(&name);
        let included = stated.unwrap_or_else(|| self.includes_tax(patch));
        let current = old.map(|old| old.tax.0.clone()).filter(|tax| tax != NO_TAX);
        // A plain `19%` never matches a category that was created for `19% excl.` as an exception to the
        // store's convention.
        let fits = |tax: &TaxCategory| {
            Some(tax.rate) == rate
                && (tax.included == included || stated.or(included_in(&tax.id.0)).is_none())
        };
        let same_rate = self.best_match(fits, current.as_ref());
        let id = match (named.or(same_rate), name.trim_end_matches("-rate")) {
            (Some(tax), _) => tax.id.0.clone(),
            (_, name) if NONE.contains(&name) => NO_TAX.to_owned(),
            (_, "yes" | "y" | "true" | "default-tax" | "taxable") => current
                .clone()
                .or_else(|| self.default_tax.clone())
                .unwrap_or(STANDARD.to_owned()),
            (_, STANDARD) if patch.is_foreign => {
                self.default_tax.clone().unwrap_or(STANDARD.to_owned())
            }
            (_, name) => name.to_owned(),
        };
        let is_known = id == NO_TAX || self.taxes.iter().any(|tax| tax.id.0 == id);
        let new = match rate {
            _ if is_known => None,
            Some(rate) => Some(TaxCategory {
                id: TaxId(id.clone()),
                name: text.replace(';', " + "),
                rate,
                included,
                parts: Vec::new(),
            }),
            None if old.is_some() && current.as_ref() != Some(&id) => {
                return Err(patch.problem(
                    "tax",
                    "the store has no such tax category: import it first, or write its rate",
                ));
            }
            None => {
                self.note(patch.row, &format!("The store has no tax category {id}: these items cannot be sold until a tax \
                 file gives its rate"));
                None
            }
        };
        patch.set("tax", id);
        Ok(new)
    }

    /// Chooses among the categories that match. Prefers the item's current category, then the standard one,
    /// then one without parts.
    fn best_match(
        &self,
        fits: impl Fn(&TaxCategory) -> bool,
        own: Option<&String>,
    ) -> Option<&TaxCategory> {
        let fitting = self.taxes.iter().filter(|tax| fits(tax));
        fitting.max_by_key(|tax| {
            (
                Some(&tax.id.0) == own,
                tax.id.0 == STANDARD,
                tax.parts.is_empty(),
            )
        })
    }

    fn assume_tax(&mut self, patch: &mut RowPatch) {
        let usual = self.default_tax.clone().filter(|_| patch.is_foreign);
        let note = usual.as_ref().map_or(
            "No tax is given: new items are sold without tax".to_owned(),
            |id| format!("No tax is given: new items get the tax {id}"),
        );
        self.note(patch.row, &note);
        patch.set("tax", usual.unwrap_or_default());
    }

    /// Returns whether a new tax is included in prices. Follows the store's other taxes (ignoring those whose
    /// names say "incl" or "excl"), or else the convention for its currency.
    fn includes_tax(&self, patch: &RowPatch) -> bool {
        let plain = self
            .taxes
            .iter()
            .filter(|tax| tax.rate != Rate::ZERO && included_in(&tax.id.0).is_none());
        let like = plain.min_by_key(|tax| tax.id.0 != STANDARD);
        like.map_or(!matches!(patch.currency.code(), "USD" | "CAD"), |tax| {
            tax.included
        })
    }
}

/// Converts the name of a row's tax to an id. Rejects a small decimal number as ambiguous: 0.07 could mean 7%
/// or 0.07%.
fn name_in(patch: &RowPatch) -> Result<String, ImportProblem> {
    let text = patch.get("tax");
    match normalize_number(text) {
        Some(zero) if zero == "0" => Ok(zero),
        Some(number) if number.contains('.') && rate_in(text).is_none() => {
            Err(patch.problem("tax", "write the rate with its percent sign, such as 7%"))
        }
        _ => Ok(slug(text)),
    }
}

/// Returns whether a tax is included in the price, if a name such as `19-excl` specifies that.
fn included_in(name: &str) -> Option<bool> {
    name.split('-').find_map(|word| match word {
        "inc" | "incl" | "included" | "inclusive" | "inkl" => Some(true),
        "exc" | "excl" | "excluded" | "exclusive" | "exkl" | "zzgl" => Some(false),
        _ => None,
    })
}

/// Returns the store's standard tax, or its only tax.
pub(super) fn default_tax(taxes: &[TaxCategory]) -> Option<String> {
    let mut levied = taxes.iter().filter(|tax| tax.rate != Rate::ZERO);
    let only = levied.next().filter(|_| levied.next().is_none());
    let standard = taxes.iter().find(|tax| tax.id.0 == STANDARD);
    standard.or(only).map(|tax| tax.id.0.clone())
}

/// Returns the sum of the percentages in text such as `GST 5% + PST 7%`. A bare number counts as a percentage
/// only from 4 up, because 1 could be a tax class and 0.2 a fraction.
fn rate_in(text: &str) -> Option<Rate> {
    let percent = |number: &str| Rate::parse_percent(&normalize_number(number)?).ok();
    let Some((rates, _)) = text.rsplit_once('%') else {
        return percent(text).filter(|rate| rate.millionths() >= 40_000);
    };
    let numbers = rates.split('%').map(|part| {
        part.trim_end()
            .rsplit(|c: char| !c.is_ascii_digit() && !".,".contains(c))
            .next()
    });
    let sum: i64 = numbers
        .map(|number| Some(percent(number?.trim_start_matches(','))?.millionths()))
        .sum::<Option<_>>()?;
    rate_from_millionths(sum)
}

fn rate_from_millionths(rate: i64) -> Option<Rate> {
    Rate::parse_percent(&format!("{}.{:04}", rate / 10_000, rate % 10_000)).ok()
}
