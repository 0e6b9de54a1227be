//! Imports tax category rows, including taxes that are split among several authorities.
//!
//! Each authority's part is written like `City 4.5 exempt-below 110 holiday 2026-08-01 2026-08-07 up-to 100`.
//! Parts are separated by `;`. A part consists of:
//!
//! - The authority's name.
//! - Its rate, as a percentage.
//! - The word `compound`, if the tax is also levied on the taxes before it.
//! - A threshold, written as `exempt-below` or `only-above` followed by a unit price.
//! - Any number of tax holidays. `up-to` sets the maximum unit price that a holiday covers.

use i18n::row;
use money::{Currency, Money, Rate};

use super::reference::{NO_TAX, id_and_name};
use super::{ImportProblem, Problems, RowPatch, SeenKeys};
use crate::dates::is_date;
use crate::{Record, TaxCategory, TaxHoliday, TaxId, TaxPart, TaxThreshold};

pub(super) fn tax(cells: &RowPatch, seen: &mut SeenKeys) -> Result<Vec<Record>, Problems> {
    let field = "tax_id";
    let rate = match cells.get("rate") {
        "" if cells.has_value("parts") => Ok(None),
        _ => cells.required_text("rate").and_then(|text| {
            rate(text)
                .map(Some)
                .ok_or_else(|| cells.field_problem("rate", row::WRITE_RATE))
        }),
    };
    let mut problems = Problems::default();
    let (id, default_name) = problems.check(id_and_name(cells, field));
    let name = problems.check(cells.text("name"));
    let rate = problems.check(rate);
    let included = problems.check(cells.parse_flag("included"));
    let parts = problems.check(parts(cells));
    problems.finish()?;

    let name = match name {
        "" => default_name,
        name => name.to_owned(),
    };
    let rate = match rate {
        Some(rate) if parts.is_empty() => rate,
        stated => combined_rate(cells, &parts, stated)?,
    };
    if id == NO_TAX && rate != Rate::ZERO {
        return cells.refuse(field, row::RESERVED_TAX);
    }
    seen.insert_unique(cells, &[(field, id.clone())])?;
    Ok(vec![Record::Tax(TaxCategory {
        id: TaxId(id),
        name,
        rate,
        included,
        parts,
    })])
}

/// Returns the rate of all parts together. A stated rate must be that rate, or the sum of the parts' rates.
fn combined_rate(
    cells: &RowPatch,
    parts: &[TaxPart],
    stated: Option<Rate>,
) -> Result<Rate, ImportProblem> {
    let sum: i64 = parts.iter().map(|part| part.rate.millionths()).sum();
    match TaxPart::combined_rate(parts) {
        Some(rate) if stated.is_none_or(|it| it == rate || it.millionths() == sum) => Ok(rate),
        Some(_) => cells.refuse("parts", row::PARTS_DIFFER),
        None => cells.refuse("parts", row::PARTS_TOO_HIGH),
    }
}

fn rate(text: &str) -> Option<Rate> {
    Rate::parse_percent(text.trim_end_matches('%')).ok()
}

fn parts(cells: &RowPatch) -> Result<Vec<TaxPart>, ImportProblem> {
    cells.parse_list(
        "parts",
        TaxCategory::PARTS_MAX,
        row::WRITE_TAX_PARTS,
        |text| part(text, cells.currency),
    )
}

fn part(text: &str, currency: Currency) -> Option<TaxPart> {
    let words: Vec<&str> = text.split_whitespace().collect();
    // A name may contain digits, so find the rate by position. It is the last word before any threshold or
    // holiday.
    let clauses = ["compound", "exempt-below", "only-above", "holiday"];
    let end = words.iter().position(|word| clauses.contains(word));
    let at = end
        .unwrap_or(words.len())
        .checked_sub(1)
        .filter(|at| *at > 0)?;
    let mut part = TaxPart::new(words[..at].join(" "), rate(words[at])?);

    let price = |text: &str| {
        let price = Money::parse(text, currency).ok()?;
        (price.minor() > 0).then_some(price)
    };
    let mut rest = &words[at + 1..];
    while !rest.is_empty() {
        rest = match rest {
            ["compound", rest @ ..] => {
                part.compound = true;
                rest
            }
            ["exempt-below", text, rest @ ..] if part.threshold.is_none() => {
                part.threshold = Some(TaxThreshold::ExemptBelow(price(text)?));
                rest
            }
            ["only-above", text, rest @ ..] if part.threshold.is_none() => {
                part.threshold = Some(TaxThreshold::OnlyAbove(price(text)?));
                rest
            }
            ["holiday", first, last, rest @ ..] if part.holidays.len() < TaxPart::HOLIDAYS_MAX => {
                if !(is_date(first) && is_date(last) && first <= last) {
                    return None;
                }
                let (price_max, rest) = match rest {
                    ["up-to", text, rest @ ..] => (Some(price(text)?), rest),
                    rest => (None, rest),
                };
                part.holidays.push(TaxHoliday {
                    first_day: first.to_string(),
                    last_day: last.to_string(),
                    price_max,
                });
                rest
            }
            _ => return None,
        };
    }
    Some(part)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn accepts_only_valid_calendar_dates() {
        let check = |text: &str, expected: bool| assert_eq!(is_date(text), expected, "{text}");
        check("2026-08-01", true);
        check("2028-02-29", true);
        check("2100-02-29", false);
        check("2026-02-29", false);
        check("2026-13-01", false);
        check("2026-04-31", false);
        check("2026-4-30", false);
        check("2026-04-00", false);
        check("20260401", false);
        check("2026-04-01-01", false);
    }
}
