//! Prices per unit, which may include a fraction of a minor unit.

use std::fmt;

use rust_decimal::Decimal;
use rust_decimal::prelude::ToPrimitive;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::amount::divide;
use crate::{Currency, Money, MoneyError, Quantity, Rounding};

/// The price of one unit, exact to a hundredth of a minor unit, such as 1.759 per liter.
///
/// It is stored rounded up, so that `ceiling` is a safe bound for range checks and is zero only for a free
/// item. Amounts that are paid are always whole minor units.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct UnitPrice {
    /// The price, rounded up to a whole minor unit.
    pub ceiling: Money,
    /// The hundredths of a minor unit by which `ceiling` exceeds the price, from 0 to 99.
    #[serde(default)]
    pub excess: u8,
}

impl From<Money> for UnitPrice {
    fn from(ceiling: Money) -> UnitPrice {
        UnitPrice { ceiling, excess: 0 }
    }
}

impl UnitPrice {
    /// Returns the price in hundredths of a minor unit, by which prices can be compared.
    pub fn hundredths(self) -> i64 {
        self.ceiling.minor().saturating_mul(100) - i64::from(self.excess)
    }

    /// The inverse of [`UnitPrice::hundredths`].
    pub fn from_hundredths(hundredths: i64, currency: Currency) -> UnitPrice {
        let excess = (-hundredths).rem_euclid(100);
        UnitPrice {
            ceiling: Money::from_minor(hundredths.saturating_add(excess) / 100, currency),
            excess: excess as u8,
        }
    }

    /// The number of decimal places that a price may have in addition to those of its currency.
    const EXTRA_DIGITS: u32 = 2;
    const STEPS_PER_MINOR: i128 = 10_i128.pow(Self::EXTRA_DIGITS);

    /// Parses a price such as `0.035`. Fails like [`Money::parse`], but allows two more decimal places unless
    /// the price is negative.
    pub fn parse(text: &str, currency: Currency) -> Result<UnitPrice, MoneyError> {
        let whole = Money::parse(text, currency);
        let (Err(MoneyError::TooPrecise { .. }), Ok(value)) =
            (&whole, text.trim().parse::<Decimal>())
        else {
            return whole.map(UnitPrice::from);
        };
        let digits = currency.minor_digits() + Self::EXTRA_DIGITS;
        if value.is_sign_negative() {
            return Err(MoneyError::OutOfRange(text.to_owned()));
        }
        if value.normalize().scale() > digits {
            return Err(MoneyError::TooPrecise {
                text: text.to_owned(),
                digits,
                currency,
            });
        }
        let rounded = value.round_dp_with_strategy(
            currency.minor_digits(),
            rust_decimal::RoundingStrategy::AwayFromZero,
        );
        let excess = (rounded - value) * Decimal::from(10_i64.pow(digits));
        Ok(UnitPrice {
            ceiling: Money::parse(&rounded.to_string(), currency)?,
            excess: excess.to_u8().unwrap_or(0),
        })
    }

    /// Returns whether the price includes a fraction of a minor unit.
    pub fn is_fractional(self) -> bool {
        self.excess != 0
    }

    /// Returns whether `excess` is in range. Check this for prices that were decoded instead of parsed.
    pub fn is_valid(self) -> bool {
        !self.is_fractional()
            || (i128::from(self.excess) < Self::STEPS_PER_MINOR && self.ceiling.minor() > 0)
    }

    fn steps(self) -> i128 {
        i128::from(self.ceiling.minor()) * Self::STEPS_PER_MINOR - i128::from(self.excess)
    }

    /// Multiplies the price by a quantity, rounding once.
    pub fn for_quantity(self, quantity: Quantity, rounding: Rounding) -> Money {
        let product = self.steps() * i128::from(quantity.milli());
        let minor = divide(product, 1000 * Self::STEPS_PER_MINOR, rounding);
        Money::from_minor(minor, self.ceiling.currency())
    }
}

impl fmt::Display for UnitPrice {
    /// Formats the price like an amount, with more decimal places only if it needs them: `0.035`.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if !self.is_fractional() {
            return fmt::Display::fmt(&self.ceiling, f);
        }
        let digits = self.ceiling.currency().minor_digits() + Self::EXTRA_DIGITS;
        f.pad(
            &Decimal::from_i128_with_scale(self.steps(), digits)
                .normalize()
                .to_string(),
        )
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::Unit;

    #[test]
    fn fractional_prices_are_exact() {
        let check = |text: &str, code: &str, milli, total: &str| {
            let price = UnitPrice::parse(text, code.parse().unwrap()).unwrap();
            assert!(price.is_valid());
            assert_eq!(price.to_string(), text);
            let quantity = Quantity::from_milli(milli, Unit::Liter);
            assert_eq!(
                price.for_quantity(quantity, Rounding::HalfUp).to_string(),
                total
            );
        };
        check("0.035", "USD", 200_000, "7.00");
        check("1.759", "EUR", 10_000, "17.59");
        check("0.0001", "USD", 1_000_000, "0.10");
        check("2.50", "USD", 3000, "7.50");
        check("0.999", "USD", 1000, "1.00");
        check("168.5", "JPY", 3000, "506");
        for bad in ["0.00001", "-0.035", "x"] {
            assert!(UnitPrice::parse(bad, Currency::USD).is_err(), "{bad}");
        }
    }
}
