//! How much of something: pieces, a weight, a length, a volume or a time, in thousandths.

use std::fmt;

use rust_decimal::Decimal;
use rust_decimal::prelude::ToPrimitive;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// The largest quantity of one line: 100,000 units, in thousandths.
pub const MILLI_MAX: i64 = 100_000_000;

/// What a quantity counts.
#[derive(
    Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize, JsonSchema,
)]
pub enum Unit {
    Each,
    Kilogram,
    /// Avoirdupois, 0.45359237 kg. Source: NIST Handbook 44, appendix C.
    Pound,
    Metre,
    Litre,
    Hour,
}

impl Unit {
    /// Such as `kg`; nothing for pieces.
    pub fn symbol(self) -> &'static str {
        match self {
            Unit::Each => "",
            Unit::Kilogram => "kg",
            Unit::Pound => "lb",
            Unit::Metre => "m",
            Unit::Litre => "l",
            Unit::Hour => "h",
        }
    }

    /// What one weighs, in hundred-thousandths of a gram; `None` if it is not a weight.
    fn mass(self) -> Option<i128> {
        match self {
            Unit::Each | Unit::Metre | Unit::Litre | Unit::Hour => None,
            Unit::Kilogram => Some(100_000_000),
            Unit::Pound => Some(45_359_237),
        }
    }

    /// Whether it is sold in fractions.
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
    #[error("'{0}' is out of range: a quantity is over 0 and at most 100000")]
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
        Quantity {
            milli: count * 1000,
            unit: Unit::Each,
        }
    }

    pub const fn grams(grams: i64) -> Quantity {
        Quantity {
            milli: grams,
            unit: Unit::Kilogram,
        }
    }

    /// A number of thousandths of a unit.
    pub const fn thousandths(milli: i64, unit: Unit) -> Quantity {
        Quantity { milli, unit }
    }

    /// `number` with `decimals` of its digits behind the point, to the nearest thousandth; `None` if that is
    /// zero or more than a line may have.
    pub fn of_digits(number: i64, decimals: u32, unit: Unit) -> Option<Quantity> {
        let one = 10_i128.checked_pow(decimals)?;
        Quantity::within((i128::from(number) * 1000 + one / 2) / one, unit)
    }

    /// The same quantity in another unit, to the nearest thousandth; `None` between pieces and weights, and if
    /// the result is zero or more than a line may have.
    pub fn to(self, unit: Unit) -> Option<Quantity> {
        if unit == self.unit {
            return Some(self);
        }
        let (own, other) = (self.unit.mass()?, unit.mass()?);
        Quantity::within((i128::from(self.milli) * own + other / 2) / other, unit)
    }

    /// What it weighs, to the nearest gram; 0 for pieces.
    pub fn in_grams(self) -> i64 {
        self.to(Unit::Kilogram).map_or(0, Quantity::milli)
    }

    fn within(milli: i128, unit: Unit) -> Option<Quantity> {
        let milli = i64::try_from(milli).ok()?;
        let is_one = (1..=MILLI_MAX).contains(&milli);
        is_one.then_some(Quantity { milli, unit })
    }

    /// Thousandths of the unit.
    pub const fn milli(self) -> i64 {
        self.milli
    }

    pub const fn unit(self) -> Unit {
        self.unit
    }

    /// This quantity times a number; `None` if the result is zero or more than a line may have.
    pub fn times(self, count: i64) -> Option<Quantity> {
        Quantity::within(self.milli.checked_mul(count)?.into(), self.unit)
    }

    /// Whole pieces; `None` for a weight.
    pub fn pieces(self) -> Option<i64> {
        (self.unit == Unit::Each).then_some(self.milli / 1000)
    }

    /// Like `parse`, but a weight may name its own unit, such as `1.25 lb`, and is then converted.
    pub fn parse_any(text: &str, unit: Unit) -> Result<Quantity, QuantityError> {
        let mut units = [Unit::Kilogram, Unit::Pound].into_iter();
        let said = units.find_map(|said| Some((text.trim().strip_suffix(said.symbol())?, said)));
        match said.filter(|_| unit.is_weight()) {
            Some((number, said)) => Quantity::parse(number, said)?
                .to(unit)
                .ok_or_else(|| QuantityError::OutOfRange(text.to_owned())),
            None => Quantity::parse(text.strip_suffix(unit.symbol()).unwrap_or(text), unit),
        }
    }

    /// Reads `3` or `0.455`. Pieces are whole; a weight has up to three decimal places; both are above 0 and at
    /// most `MILLI_MAX`.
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
    /// `3` pieces, `0.455 kg`, `1.250 lb`.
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
    use super::*;

    #[test]
    fn digits_are_a_weight_to_the_thousandth() {
        let check = |number, decimals, milli: Option<i64>| {
            let got = Quantity::of_digits(number, decimals, Unit::Pound);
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
            let got = from.to(to).map(|quantity| quantity.to_string());
            assert_eq!(got.as_deref(), expected, "{from}");
        };
        let pounds = |milli| Quantity::thousandths(milli, Unit::Pound);
        check(pounds(1000), Unit::Kilogram, Some("0.454 kg"));
        check(pounds(100_000), Unit::Kilogram, Some("45.359 kg"));
        check(pounds(1230), Unit::Pound, Some("1.230 lb"));
        check(Quantity::grams(1000), Unit::Pound, Some("2.205 lb"));
        check(Quantity::grams(MILLI_MAX), Unit::Pound, None);
        check(pounds(1), Unit::Kilogram, None);
        check(Quantity::ONE, Unit::Pound, None);
        check(pounds(1000), Unit::Each, None);
        assert_eq!(
            (pounds(1000).in_grams(), Quantity::ONE.in_grams()),
            (454, 0)
        );
    }

    #[test]
    fn quantities_are_read_exactly() {
        let check = |text: &str, unit, expected: Result<i64, &str>| {
            let got = Quantity::parse_any(text, unit);
            match expected {
                Ok(milli) => assert_eq!(got.unwrap().milli(), milli, "{text}"),
                Err(part) => assert!(got.unwrap_err().to_string().contains(part), "{text}"),
            }
        };
        check("3", Unit::Each, Ok(3000));
        check("0.455", Unit::Kilogram, Ok(455));
        check("12", Unit::Kilogram, Ok(12_000));
        check("1.25", Unit::Pound, Ok(1250));
        check("1.25 lb", Unit::Pound, Ok(1250));
        check("1 lb", Unit::Kilogram, Ok(454));
        check("0.5kg", Unit::Pound, Ok(1102));
        check("1 lb", Unit::Each, Err("not a quantity"));
        check("lb", Unit::Pound, Err("not a quantity"));
        check("1 lb lb", Unit::Pound, Err("not a quantity"));
        check("1.5", Unit::Each, Err("whole number"));
        check("0.4555", Unit::Kilogram, Err("gram"));
        check("0", Unit::Each, Err("out of range"));
        check("-1", Unit::Each, Err("out of range"));
        check("100001", Unit::Each, Err("out of range"));
        check("two", Unit::Each, Err("not a quantity"));
        assert_eq!(Quantity::grams(455).to_string(), "0.455 kg");
        assert_eq!(Quantity::each(3).to_string(), "3");
    }
}
