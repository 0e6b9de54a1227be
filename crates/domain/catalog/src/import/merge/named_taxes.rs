//! Finds the taxes in text such as `GST 5%;QST (9.975%)`, each with its authority and rate.

use money::Rate;

use crate::import::text::normalize_number;
use crate::import::words::slugify;
use crate::{TaxCategory, TaxPart};

use super::tax_names::inclusion_from_name;

/// Splits text into one piece for each tax.
pub(super) fn split_taxes(text: &str) -> Vec<&str> {
    let mut pieces = Vec::new();
    for listed in text
        .split(';')
        .flat_map(|listed| listed.split_inclusive("%)"))
    {
        if rate_in_parentheses(listed).is_some() || listed.matches('%').count() < 2 {
            pieces.push(listed);
        } else if listed.contains('+') {
            pieces.extend(listed.split('+'));
        } else {
            pieces.extend(listed.split_inclusive('%'));
        }
    }
    // A remainder such as `incl.` is not another tax.
    let is_tax = |piece: &&str| piece.contains('%') || !authority(piece).is_empty();
    pieces.into_iter().map(str::trim).filter(is_tax).collect()
}

fn percent(number: &str) -> Option<Rate> {
    Rate::parse_percent(&normalize_number(number.trim())?).ok()
}

/// Square and Loyverse append a tax's rate to its name, which may itself mention a rate: `GST 5% (5%)`.
fn rate_in_parentheses(text: &str) -> Option<Rate> {
    percent(text.trim_end().strip_suffix("%)")?.rsplit_once('(')?.1)
}

fn is_in_number(c: char) -> bool {
    c.is_ascii_digit() || ".,".contains(c)
}

/// Returns the rate of one tax. A number without a percent sign counts as a rate only if it is at least 4.
/// Smaller numbers are ambiguous: `1` could be a tax class, and `0.2` could mean 20%.
pub(super) fn stated_rate(text: &str) -> Option<Rate> {
    let Some((before, _)) = text.rsplit_once('%') else {
        return percent(text).filter(|rate| *rate >= Rate::from_percent(4));
    };
    let number = before.trim_end().rsplit(|c| !is_in_number(c)).next()?;
    percent(number.trim_start_matches(','))
}

/// Returns the name of one tax without its rate, and without words such as `incl.`.
fn authority(text: &str) -> String {
    let words = text
        .split_inclusive('%')
        .map(|piece| match piece.strip_suffix('%') {
            Some(before) => before.trim_end().trim_end_matches(is_in_number),
            None => piece,
        });
    let words = words.flat_map(|piece| piece.split([' ', '(', ')', ',', '+']));
    let is_name = |word: &&str| {
        word.contains(char::is_alphanumeric) && inclusion_from_name(&slugify(word)).is_none()
    };
    Vec::from_iter(words.filter(is_name)).join(" ")
}

/// Parses one tax. If the text is only a rate, that is also its name.
pub(super) fn parse_tax(text: &str) -> Option<TaxPart> {
    let rate = stated_rate(text)?;
    let name = Some(authority(text)).filter(|name| name.contains(char::is_alphabetic));
    Some(TaxPart::new(name.unwrap_or_else(|| rate.to_string()), rate))
}

/// Returns a category's parts. A category without any is its own only authority.
pub(super) fn parts_of(tax: &TaxCategory) -> Vec<TaxPart> {
    if !tax.parts.is_empty() {
        return tax.parts.clone();
    }
    let named = parse_tax(&tax.name).map(|part| part.name);
    vec![TaxPart::new(
        named.unwrap_or_else(|| tax.name.clone()),
        tax.rate,
    )]
}

pub(super) fn is_same_tax(one: &TaxPart, other: &TaxPart) -> bool {
    one.rate == other.rate && slugify(&one.name) == slugify(&other.name)
}
