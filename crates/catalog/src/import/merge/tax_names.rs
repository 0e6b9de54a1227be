//! Finds the tax category that a row means: by its id, its name or its rate.

use money::Rate;

use super::{Merger, RowPatch};
use crate::import::reference::NO_TAX;
use crate::import::text::plain_number;
use crate::import::words::slug;
use crate::{ImportProblem, Item, TaxCategory, TaxId};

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
    /// Puts a category's id into the row; answers with the category if it is new.
    pub(super) fn name_tax(
        &mut self,
        patch: &mut RowPatch,
        old: Option<&Item>,
    ) -> Result<Option<TaxCategory>, ImportProblem> {
        if !patch.has("tax") {
            self.assume_tax(patch);
            return Ok(None);
        }
        let text = patch.text("tax")?.to_owned();
        let (name, rate) = (slug(&text), rate_in(&text));
        let named = self.taxes.iter().find(|tax| tax.id.0 == name).or_else(|| {
            self.taxes
                .iter()
                .find(|tax| slug(&tax.name) == name && rate.is_none())
        });
        let kept = old.map(|old| old.tax.0.clone()).filter(|tax| tax != NO_TAX);
        // Several categories may have one rate: an item keeps its own, and otherwise gets the plainest.
        let same_rate = self
            .taxes
            .iter()
            .filter(|tax| Some(tax.rate) == rate)
            .max_by_key(|tax| {
                (
                    Some(&tax.id.0) == kept.as_ref(),
                    tax.id.0 == STANDARD,
                    tax.parts.is_empty(),
                )
            });
        let id = match (named.or(same_rate), name.trim_end_matches("-rate")) {
            (Some(tax), _) => tax.id.0.clone(),
            (_, name) if NONE.contains(&name) => NO_TAX.to_owned(),
            (_, "yes" | "y" | "true" | "default-tax" | "taxable") => kept
                .clone()
                .or_else(|| self.usual_tax.clone())
                .unwrap_or(STANDARD.to_owned()),
            (_, STANDARD) if patch.is_foreign => {
                self.usual_tax.clone().unwrap_or(STANDARD.to_owned())
            }
            (_, name) => name.to_owned(),
        };
        let is_known = id == NO_TAX || self.taxes.iter().any(|tax| tax.id.0 == id);
        let new = match rate {
            _ if is_known => None,
            Some(rate) => {
                let included = self.includes_tax(patch);
                Some(TaxCategory {
                    id: TaxId(id.clone()),
                    name: text.replace(';', " + "),
                    rate,
                    included,
                    parts: Vec::new(),
                })
            }
            None if old.is_some() && kept.as_ref() != Some(&id) => {
                return Err(patch.problem(
                    "tax",
                    "the store has no such tax category: import it first, or write its rate",
                ));
            }
            None => {
                self.note(patch.row, &format!("The store has no tax category {id}: these items cannot be sold until a file of taxes gives its rate"));
                None
            }
        };
        patch.set("tax", id);
        Ok(new)
    }

    fn assume_tax(&mut self, patch: &mut RowPatch) {
        let usual = self.usual_tax.clone().filter(|_| patch.is_foreign);
        let note = usual.as_ref().map_or(
            "The file has no tax column: new items are sold without tax".to_owned(),
            |id| format!("The file has no tax column: new items get the tax {id}"),
        );
        self.note(patch.row, &note);
        patch.set("tax", usual.unwrap_or_default());
    }

    /// Like the store's other taxes, or else as is usual with its currency.
    fn includes_tax(&self, patch: &RowPatch) -> bool {
        let like = self.taxes.iter().find(|tax| tax.rate != Rate::ZERO);
        like.map_or(!matches!(patch.currency.code(), "USD" | "CAD"), |tax| {
            tax.included
        })
    }
}

/// A store's standard tax, or its only one.
pub(super) fn usual_tax(taxes: &[TaxCategory]) -> Option<String> {
    let mut levied = taxes.iter().filter(|tax| tax.rate != Rate::ZERO);
    let only = levied.next().filter(|_| levied.next().is_none());
    let standard = taxes.iter().find(|tax| tax.id.0 == STANDARD);
    standard.or(only).map(|tax| tax.id.0.clone())
}

/// The sum of the percentages in `GST (5%);PST (7%)`. A bare number is one from 4 up: 1 may be a class, and 0.2 a fifth.
fn rate_in(text: &str) -> Option<Rate> {
    let percent = |number: &str| Rate::parse_percent(&plain_number(number)?).ok();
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
    percent(&format!("{}.{:04}", sum / 10_000, sum % 10_000))
}
