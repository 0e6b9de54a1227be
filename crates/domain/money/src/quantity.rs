//! Quantities (a count, weight, length, volume or duration), stored in thousandths of their unit.

use std::fmt;

use rust_decimal::Decimal;
use rust_decimal::prelude::ToPrimitive;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// The largest quantity allowed on one line, in thousandths. This equals 100,000 units.
pub const MILLI_MAX: i64 = 100_000_000;

#[derive(
    Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize, JsonSchema,
)]
pub enum Unit {
    Each,
    Kilogram,
    /// Avoirdupois, 0.45359237 kg. Source: NIST Handbook 44, appendix C.
    Pound,
    Meter,
    Liter,
    Hour,
}

impl Unit {
    /// Returns the unit's symbol, such as `kg`, or an empty string for pieces.
    pub fn symbol(self) -> &'static str {
        match self {
            Unit::Each => "",
            Unit::Kilogram => "kg",
            Unit::Pound => "lb",
            Unit::Meter => "m",
            Unit::Liter => "l",
            Unit::Hour => "h",
        }
    }

    /// Returns the mass of one unit in hundred-thousandths of a gram, or `None` if this is not a unit of
    /// weight.
    fn mass(self) -> Option<i128> {
        match self {
            Unit::Each | Unit::Meter | Unit::Liter | Unit::Hour => None,
            Unit::Kilogram => Some(100_000_000),
            Unit::Pound => Some(45_359_237),
        }
    }

    /// Whether items in this unit can be sold in fractional quantities.
    pub fn is_measured(self) -> bool {
        self != Unit::Each
    }

    pub fn is_weight(self) -> bool {
        self.mass().is_some()
    }
}

#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum QuantityError {
    #[error("'{0}' is not a quantity: write a number such as 3 or 0.455")]
    NotAQuantity(String),
    #[error("'{0}' is out of range: a quantity must be greater than 0 and at most 100000")]
    OutOfRange(String),
    #[error("this item is sold by the piece: '{0}' must be a whole number")]
    NotWhole(String),
    #[error("'{0}' has more than three decimal places, finer than a gram")]
    TooPrecise(String),
}

/// A quantity in thousandths of its unit: pieces × 1000, grams, or thousandths of a pound.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Serialize, Deserialize, JsonSchema)]
pub struct Quantity {
    milli: i64,
    unit: Unit,
}

impl Quantity {
    pub const ONE: Quantity = Quantity::each(1);

    pub const fn each(count: i64) -> Quantity {
        Quantity::from_milli(count * 1000, Unit::Each)
    }

    pub const fn from_grams(grams: i64) -> Quantity {
        Quantity::from_milli(grams, Unit::Kilogram)
    }

    /// Creates a quantity from thousandths of a unit.
    pub const fn from_milli(milli: i64, unit: Unit) -> Quantity {
        Quantity { milli, unit }
    }

    /// Creates a quantity from `number`, treating its last `decimals` digits as decimal places. The result is
    /// rounded to the nearest thousandth. Returns `None` if it is zero or exceeds `MILLI_MAX`.
    pub fn from_digits(number: i64, decimals: u32, unit: Unit) -> Option<Quantity> {
        let one = 10_i128.checked_pow(decimals)?;
        Quantity::if_in_range((i128::from(number) * 1000 + one / 2) / one, unit)
    }

    /// Converts to another unit, rounding to the nearest thousandth. Returns `None` if the units are
    /// incompatible, or if the result is zero or exceeds `MILLI_MAX`.
    pub fn convert_to(self, unit: Unit) -> Option<Quantity> {
        if unit == self.unit {
            return Some(self);
        }
        let own = self.unit.mass()?;
        let other = unit.mass()?;
        Quantity::if_in_range((i128::from(self.milli) * own + other / 2) / other, unit)
    }

    /// Returns the weight to the nearest gram, or 0 if the quantity is not a weight.
    pub fn to_grams(self) -> i64 {
        self.convert_to(Unit::Kilogram).map_or(0, Quantity::milli)
    }

    fn if_in_range(milli: i128, unit: Unit) -> Option<Quantity> {
        let milli = i64::try_from(milli).ok()?;
        let is_in_range = (1..=MILLI_MAX).contains(&milli);
        is_in_range.then_some(Quantity { milli, unit })
    }

    /// Returns the quantity in thousandths of its unit.
    pub const fn milli(self) -> i64 {
        self.milli
    }

    pub const fn unit(self) -> Unit {
        self.unit
    }

    /// Multiplies the quantity by `count`. Returns `None` if the result is zero or exceeds `MILLI_MAX`.
    pub fn checked_mul(self, count: i64) -> Option<Quantity> {
        Quantity::if_in_range(self.milli.checked_mul(count)?.into(), self.unit)
    }

    /// Returns the number of pieces, or `None` for a measured quantity such as a weight.
    pub fn pieces(self) -> Option<i64> {
        (self.unit == Unit::Each).then_some(self.milli / 1000)
    }

    /// Like `parse`, but also accepts a weight with an explicit unit, such as `1.25 lb`. The weight is
    /// converted to `unit`.
    pub fn parse_with_unit(text: &str, unit: Unit) -> Result<Quantity, QuantityError> {
        let mut units = [Unit::Kilogram, Unit::Pound].into_iter();
        let stated_unit = units.find_map(|stated_unit| {
            Some((text.trim().strip_suffix(stated_unit.symbol())?, stated_unit))
        });
        match stated_unit {
            Some((number, stated_unit)) if unit.is_weight() => {
                Quantity::parse(number, stated_unit)?
                    .convert_to(unit)
                    .ok_or_else(|| QuantityError::OutOfRange(text.to_owned()))
            }
            _ => Quantity::parse(text.strip_suffix(unit.symbol()).unwrap_or(text), unit),
        }
    }

    /// Parses a quantity such as `3` or `0.455`. Pieces must be whole numbers, and other units allow up to
    /// three decimal places. The result must be greater than 0 and at most `MILLI_MAX`.
    pub fn parse(text: &str, unit: Unit) -> Result<Quantity, QuantityError> {
        let value: Decimal = text
            .trim()
            .parse()
            .map_err(|_| QuantityError::NotAQuantity(text.to_owned()))?;
        let scaled = value
            .checked_mul(Decimal::from(1000))
            .ok_or_else(|| QuantityError::OutOfRange(text.to_owned()))?;
        if scaled.fract() != Decimal::ZERO {
            return Err(match unit {
                Unit::Each => QuantityError::NotWhole(text.to_owned()),
                _ => QuantityError::TooPrecise(text.to_owned()),
            });
        }
        let milli = scaled
            .to_i64()
            .filter(|milli| (1..=MILLI_MAX).contains(milli))
            .ok_or_else(|| QuantityError::OutOfRange(text.to_owned()))?;
        if unit == Unit::Each && milli % 1000 != 0 {
            return Err(QuantityError::NotWhole(text.to_owned()));
        }
        Ok(Quantity { milli, unit })
    }
}

impl fmt::Display for Quantity {
    /// Formats the quantity as `3` (pieces), `0.455 kg` or `1.250 lb`.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.unit {
            Unit::Each => write!(f, "{}", self.milli / 1000),
            unit => write!(f, "{} {}", Decimal::new(self.milli, 3), unit.symbol()),
        }
    }
}

impl fmt::Debug for Quantity {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(self, f)
    }
}

#[cfg(test)]
mod tests {
    use super::Unit::{Each, Kilogram, Pound};
    use super::*;

    #[test]
    fn from_digits_rounds_to_the_nearest_thousandth() {
        let check = |number, decimals, milli: Option<i64>| {
            let got = Quantity::from_digits(number, decimals, Pound);
            assert_eq!(got.map(Quantity::milli), milli, "{number} {decimals}");
        };
        check(1, 0, Some(1000));
        check(125, 2, Some(1250));
        check(12_345, 4, Some(1235));
        check(0, 2, None);
        check(1, 4, None);
        check(1_000_000, 0, None);
        check(1, u32::MAX, None);
    }

    #[test]
    fn weights_are_converted_to_the_thousandth() {
        let check = |from: Quantity, to, expected: Option<&str>| {
            let got = from.convert_to(to).map(|quantity| quantity.to_string());
            assert_eq!(got.as_deref(), expected, "{from}");
        };
        let pounds = |milli| Quantity::from_milli(milli, Pound);
        check(pounds(1000), Kilogram, Some("0.454 kg"));
        check(pounds(100_000), Kilogram, Some("45.359 kg"));
        check(pounds(1230), Pound, Some("1.230 lb"));
        check(Quantity::from_grams(1000), Pound, Some("2.205 lb"));
        check(Quantity::from_grams(MILLI_MAX), Pound, None);
        check(pounds(1), Kilogram, None);
        check(Quantity::ONE, Pound, None);
        check(pounds(1000), Each, None);
        assert_eq!(
            (pounds(1000).to_grams(), Quantity::ONE.to_grams()),
            (454, 0)
        );
    }

    #[test]
    fn parses_quantities_exactly() {
        let check = |text: &str, unit, expected: Result<i64, &str>| {
            let got = Quantity::parse_with_unit(text, unit);
            match expected {
                Ok(milli) => assert_eq!(got.unwrap().milli(), milli, "{text}"),
                Err(part) => assert!(got.unwrap_err().to_string().contains(part), "{text}"),
            }
        };
        check("3", Each, Ok(3000));
        check("0.455", Kilogram, Ok(455));
        check("12", Kilogram, Ok(12_000));
        check("1.25", Pound, Ok(1250));
        check("1.25 lb", Pound, Ok(1250));
        check("1 lb", Kilogram, Ok(454));
        check("0.5kg", Pound, Ok(1102));
        check("1 lb", Each, Err("not a quantity"));
        check("lb", Pound, Err("not a quantity"));
        check("1 lb lb", Pound, Err("not a quantity"));
        check("1.5", Each, Err("whole number"));
        check("0.4555", Kilogram, Err("gram"));
        check("0", Each, Err("out of range"));
        check("-1", Each, Err("out of range"));
        check("100001", Each, Err("out of range"));
        check("two", Each, Err("not a quantity"));
        assert_eq!(Quantity::from_grams(455).to_string(), "0.455 kg");
        assert_eq!(Quantity::each(3).to_string(), "3");
    }
}
