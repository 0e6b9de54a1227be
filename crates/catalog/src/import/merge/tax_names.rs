//! Resolves a row's tax category by id, name or rate.

use money::Rate;

use super::{Merger, Problems, RowPatch};
use crate::import::reference::NO_TAX;
use crate::import::taxes;
use crate::import::text::normalize_number;
use crate::import::words::slugify;
use crate::{ImportProblem, Item, Record, TaxCategory, TaxId};

const NO_TAX_NAMES: [&str; 10] = [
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
    pub(super) fn merge_tax(&mut self, patch: &mut RowPatch) -> Result<Vec<Record>, Problems> {
        if !patch.has_field("included") && self.includes_tax(patch) {
            patch.set("included", "yes");
            self.add_note(
                patch.row,
                "New taxes are assumed to be included in prices; add a column named \
                 included to change that",
            );
        }
        let records = taxes::tax(patch, patch.currency, &mut self.seen)?;
        let is_tiny = |rate: Rate| Rate::ZERO < rate && rate < Rate::from_percent(1);
        if matches!(&records[..], [Record::Tax(tax)] if is_tiny(tax.rate)) {
            self.add_note(
                patch.row,
                "The rate is below 1%: for 19%, write 19 and not 0.19",
            );
        }
        Ok(records)
    }

    /// Returns the sum of the rates in text such as `GST (5%);Liquor tax`. Returns `None` if one of the taxes
    /// has no rate in the text and is unknown to the store.
    fn total_rate(&self, text: &str) -> Option<Rate> {
        // Odoo separates taxes with commas.
        let text = text.replace("%,", "%;").replace("%),", "%);");
        if !text.contains(';') {
            return parse_total_rate(&text);
        }
        let millionths = text.split(';').map(|part| {
            let named = || self.find_by_name(&slugify(part)).map(|tax| tax.rate);
            Some(parse_total_rate(part.trim()).or_else(named)?.millionths())
        });
        rate_from_millionths(millionths.sum::<Option<_>>()?)
    }

    /// Finds a category by id, or else by name.
    fn find_by_name(&self, name: &str) -> Option<&TaxCategory> {
        let by_name = || self.taxes.iter().find(|tax| slugify(&tax.name) == name);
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
        if !patch.has_field("tax") {
            self.assume_tax(patch);
            return Ok(None);
        }
        let text = patch.text("tax")?.to_owned();
        if text.is_empty() && old.is_none() && self.default_tax.is_some() {
            self.add_note(patch.row, "No tax is given: new items are sold without tax");
        }
        let (name, rate) = (tax_id_from_row(patch)?, self.total_rate(&text));
        let named = self
            .find_by_name(&name)
            .filter(|tax| tax.id.0 == name || rate.is_none());
        let stated = inclusion_from_name(&name);
        let included = stated.unwrap_or_else(|| self.includes_tax(patch));
        let current = old.map(|old| old.tax.0.clone()).filter(|tax| tax != NO_TAX);
        // A category with a name like `19% excl.` may differ from the store's other taxes in whether it is
        // included in prices. If it does, a plain `19%` must not match it.
        let fits = |tax: &TaxCategory| {
            Some(tax.rate) == rate
                && (tax.included == included || stated.or(inclusion_from_name(&tax.id.0)).is_none())
        };
        let same_rate = self.best_match(fits, current.as_ref());
        let id = match (named.or(same_rate), name.trim_end_matches("-rate")) {
            (Some(tax), _) => tax.id.0.clone(),
            (_, name) if NO_TAX_NAMES.contains(&name) => NO_TAX.to_owned(),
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
                return Err(patch.field_problem(
                    "tax",
                    "the store has no such tax category: import it first, or write its rate",
                ));
            }
            None => {
                self.add_note(patch.row, &format!("The store has no tax category {id}: these items cannot be sold until a tax \
                 file gives its rate"));
                None
            }
        };
        patch.set("tax", id);
        Ok(new)
    }

    /// Picks the best of the matching categories. The item's current category is preferred, then the standard
    /// category, and then any category that is not split among authorities.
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
        self.add_note(patch.row, &note);
        patch.set("tax", usual.unwrap_or_default());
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
        like.map_or(!matches!(patch.currency.code(), "USD" | "CAD"), |tax| {
            tax.included
        })
    }
}

/// Converts the name of a row's tax to an id. Rejects a small decimal number as ambiguous: 0.07 could mean 7%
/// or 0.07%.
fn tax_id_from_row(patch: &RowPatch) -> Result<String, ImportProblem> {
    let text = patch.get("tax");
    match normalize_number(text) {
        Some(zero) if zero == "0" => Ok(zero),
        Some(number) if number.contains('.') && parse_total_rate(text).is_none() => {
            Err(patch.field_problem("tax", "write the rate with its percent sign, such as 7%"))
        }
        _ => Ok(slugify(text)),
    }
}

/// Returns whether a tax is included in the price, based on a name such as `19-excl`. Returns `None` if the
/// name does not say.
fn inclusion_from_name(name: &str) -> Option<bool> {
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

/// Returns the sum of the percentages in text such as `GST 5% + PST 7%`. A number without a percent sign
/// counts as a percentage only if it is at least 4. Smaller numbers are ambiguous: `1` could be a tax class,
/// and `0.2` could mean 20%.
fn parse_total_rate(text: &str) -> Option<Rate> {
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
