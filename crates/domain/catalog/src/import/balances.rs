//! Imports opening balances: customers' points and account balances, and gift cards.

use itertools::Itertools;
use jiff::civil::Date;
use std::fmt;

use i18n::row;
use money::Money;
use serde::{Deserialize, Serialize};

use super::{ImportProblem, Problems, RowPatch, SeenKeys, both};
use crate::CustomerId;

/// The largest opening balance, in minor units or points.
pub const OPENING_BALANCE_MAX: i64 = 1_000_000_000_000;
/// The maximum length of a gift card's number, as at a register.
const NUMBER_CHARS_MAX: usize = 40;

/// A balance that a file takes over from a previous system. It is never zero.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, schemars::JsonSchema)]
pub struct ImportedBalance {
    /// The 1-based line number in the file.
    pub row: u64,
    pub of: BalanceOwner,
    /// Minor units or points.
    pub amount: i64,
}

/// The account that an [`ImportedBalance`] belongs to.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize, schemars::JsonSchema)]
pub enum BalanceOwner {
    /// A gift card, by its number.
    GiftCard(String),
    Points(CustomerId),
    /// The amount that a customer owes.
    Account(CustomerId),
}

impl fmt::Debug for BalanceOwner {
    /// Omits a gift card's number, which is worth money.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            BalanceOwner::GiftCard(_) => f.write_str("gift card"),
            BalanceOwner::Points(customer) => write!(f, "points of {customer}"),
            BalanceOwner::Account(customer) => write!(f, "account of {customer}"),
        }
    }
}

impl ImportedBalance {
    pub(super) fn is_debt(&self) -> bool {
        matches!(self.of, BalanceOwner::Account(_)) && self.amount > 0
    }

    fn unless_zero(cells: &RowPatch, of: BalanceOwner, amount: i64) -> Option<ImportedBalance> {
        (amount != 0).then_some(ImportedBalance {
            row: cells.row,
            of,
            amount,
        })
    }
}

fn balance_minor(cells: &RowPatch) -> Result<i64, ImportProblem> {
    let text = cells.get("balance");
    // Three decimal places are left unnormalized only if the point may mark thousands.
    let is_ambiguous = super::text::has_three_decimals(text) && cells.currency.minor_digits() < 3;
    match Money::parse(text, cells.currency).map(Money::minor) {
        _ if text.is_empty() => Ok(0),
        Ok(minor) if minor.abs() <= OPENING_BALANCE_MAX && !is_ambiguous => Ok(minor),
        _ => {
            let hint = row::WriteBalance {
                currency: cells.currency,
            }
            .note();
            cells.refuse("balance", hint)
        }
    }
}

fn points(cells: &RowPatch) -> Result<i64, ImportProblem> {
    let text = cells.get("points");
    // Loyverse writes whole points with two decimal places.
    match text.strip_suffix(".00").unwrap_or(text).parse() {
        _ if text.is_empty() => Ok(0),
        Ok(points @ 0..=OPENING_BALANCE_MAX) => Ok(points),
        _ => cells.refuse("points", row::WRITE_POINTS),
    }
}

pub(super) fn of_customer(cells: &RowPatch) -> Result<Vec<ImportedBalance>, Problems> {
    let (points, owed) = both(points(cells), balance_minor(cells))?;
    let customer = || CustomerId::from(cells.get("customer_id"));
    let points = ImportedBalance::unless_zero(cells, BalanceOwner::Points(customer()), points);
    let owed = ImportedBalance::unless_zero(cells, BalanceOwner::Account(customer()), owed);
    Ok(points.into_iter().chain(owed).collect())
}

/// Returns whether a date is before `today`, whether its day or its month comes first. A date that cannot be read is not.
pub(super) fn has_expired(date: &str, today: Date) -> bool {
    const FORMATS: [&str; 9] = [
        "%Y/%m/%d", "%d/%m/%Y", "%m/%d/%Y", "%d/%m/%y", "%m/%d/%y", "%d/%b/%Y", "%d/%b/%y",
        "%d/%B/%Y", "%b/%d/%Y",
    ];

    let words = date
        .split(['-', '.', '/', ',', ' '])
        .filter(|it| !it.is_empty());
    let mut text = words.take(3).join("/");
    // A time may follow, as in `2026-03-01T09:00`.
    if let Some(end) = text.find(':').and_then(|_| text.rfind('T')) {
        text.truncate(end);
    }

    let readings = FORMATS
        .iter()
        .filter_map(|format| Date::strptime(format, &text).ok());
    // Some systems write a date such as 1900-01-01 for a card that never expires.
    readings
        .max()
        .is_some_and(|latest| latest < today && latest.year() >= 2000)
}

pub(super) fn of_gift_card(
    cells: &RowPatch,
    seen: &mut SeenKeys,
) -> Result<Option<ImportedBalance>, Problems> {
    let field = "gift_card_number";
    // Numbers are often printed in groups, but scanned without the spaces.
    let number = cells.get(field).replace(' ', "").to_ascii_uppercase();
    let is_allowed = |c: char| c.is_ascii_alphanumeric() || "-_./".contains(c);
    let is_valid = (1..=NUMBER_CHARS_MAX).contains(&number.len()) && number.chars().all(is_allowed);
    let number = is_valid
        .then_some(number)
        .ok_or_else(|| cells.field_problem(field, row::WRITE_GIFT_CARD));
    let (number, minor) = both(number, balance_minor(cells))?;
    if minor < 0 {
        return cells.refuse("balance", row::NEGATIVE);
    }
    seen.insert_unique(cells, &[(field, number.clone())])?;
    Ok(ImportedBalance::unless_zero(
        cells,
        BalanceOwner::GiftCard(number),
        minor,
    ))
}
