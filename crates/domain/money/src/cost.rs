//! The cost of one unit of an item, with four decimal places.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::Currency;

const SCALE: i64 = 10_000;

/// The cost of one piece, kilogram or other unit.
#[derive(
    Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema, derive_more::Display,
)]
// Formats the cost as `1.2500`.
#[display("{}.{:04}", scaled / SCALE, (scaled % SCALE).abs())]
pub struct UnitCost {
    /// Ten-thousandths of the currency's major unit, so 12500 is $1.25.
    pub scaled: i64,
    pub currency: Currency,
}

/// Divides by a positive number, rounding half away from zero and saturating.
fn divide(dividend: i128, divisor: i128) -> i64 {
    let rounded = dividend.saturating_add(dividend.signum() * (divisor / 2)) / divisor;
    i64::try_from(rounded).unwrap_or(if rounded < 0 { -i64::MAX } else { i64::MAX })
}

/// Returns `minor * part / whole`, rounded half away from zero. The result is 0 if `whole` is.
pub fn pro_rata(minor: i64, part: i64, whole: i64) -> i64 {
    let product = i128::from(minor) * i128::from(part) * i128::from(whole.signum());
    divide(product, i128::from(whole).abs().max(1))
}

impl UnitCost {
    const SCALED_MAX: i64 = 10_000_000_000 * SCALE;

    /// Parses a number such as `1.25`. Digits after the fourth decimal place are rounded. Returns `None` if
    /// the text is not a number, or is negative or above ten billion.
    pub fn parse(text: &str, currency: Currency) -> Option<UnitCost> {
        let text = text.trim();
        let (whole, decimals) = text.split_once('.').unwrap_or((text, ""));
        let mut digits = whole.bytes().chain(decimals.bytes()).peekable();
        if digits.peek().is_none() || !digits.all(|digit| digit.is_ascii_digit()) {
            return None;
        }
        let finer: i64 = format!("{whole}{decimals:0<5.5}").parse().ok()?;
        let scaled = divide(finer.into(), 10);
        Some(UnitCost { scaled, currency }).filter(|cost| cost.is_valid())
    }

    /// Returns whether [`UnitCost::parse`] would accept this cost.
    pub fn is_valid(self) -> bool {
        (0..=UnitCost::SCALED_MAX).contains(&self.scaled)
    }

    /// Returns the value of `milli` thousandths of a unit in minor units, rounded half away from zero.
    pub fn value_minor(self, milli: i64) -> i64 {
        let exact = i128::from(self.scaled) * i128::from(milli);
        let minor_per_major = 10_i128.pow(self.currency.minor_digits());
        divide(
            exact.saturating_mul(minor_per_major),
            i128::from(SCALE) * 1000,
        )
    }

    /// Returns the cost at which a positive number of thousandths of a unit is worth `minor`.
    pub fn per_unit(minor: i64, milli: i64, currency: Currency) -> UnitCost {
        let minor_per_major = 10_i128.pow(currency.minor_digits());
        let scaled = divide(
            i128::from(minor) * i128::from(SCALE) * 1000,
            minor_per_major * i128::from(milli.max(1)),
        );
        UnitCost { scaled, currency }
    }

    /// Multiplies by `numerator / denominator`. A denominator below one counts as one.
    #[must_use]
    pub fn mul_ratio(self, numerator: i128, denominator: i128) -> UnitCost {
        let product = i128::from(self.scaled).saturating_mul(numerator);
        let scaled = divide(product, denominator.max(1));
        UnitCost { scaled, ..self }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn parses_averages_and_values() {
        let cost = |text| UnitCost::parse(text, Currency::USD);
        let shown = |text| cost(text).map(|cost| cost.to_string());
        assert_eq!(shown("1.25").as_deref(), Some("1.2500"));
        assert_eq!(shown(".33335").as_deref(), Some("0.3334"));
        for invalid in ["", ".", "-1", "1e3", "1,5", "99999999999"] {
            assert_eq!(shown(invalid), None, "{invalid}");
        }
        let average = UnitCost::per_unit(400, 3000, Currency::USD);
        assert_eq!(average.to_string(), "1.3333");
        assert_eq!(average.value_minor(3000), 400);
        assert_eq!(average.value_minor(-500), -67);
        let shares = [(101, 1, 2), (101, -1, 2), (-101, 1, -2), (5, 1, 0)];
        let shares = shares.map(|(minor, part, whole)| pro_rata(minor, part, whole));
        assert_eq!(shares, [51, -51, 51, 0]);
    }
}
