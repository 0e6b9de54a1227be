//! The amount of goods in a package, from which a price per kilogram or liter follows.

use std::fmt;

use money::UnitPrice;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// The contents that a package declares, such as 750 ml.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct NetQuantity {
    /// The amount in thousandths of the unit. It is positive.
    pub milli: u32,
    pub unit: NetUnit,
}

/// The unit of a [`NetQuantity`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum NetUnit {
    Gram,
    Kilogram,
    Ounce,
    Pound,
    Milliliter,
    Centiliter,
    Liter,
    FluidOunce,
    Gallon,
    Meter,
    Count,
}

/// Each unit's symbol, followed by its other spellings.
const SYMBOLS: [(NetUnit, &[&str]); 11] = [
    (NetUnit::Gram, &["g", "gr"]),
    (NetUnit::Kilogram, &["kg"]),
    (NetUnit::Ounce, &["oz"]),
    (NetUnit::Pound, &["lb", "lbs"]),
    (NetUnit::Milliliter, &["ml"]),
    (NetUnit::Centiliter, &["cl"]),
    (NetUnit::Liter, &["l", "lt", "ltr"]),
    (NetUnit::FluidOunce, &["fl oz", "floz", "fl. oz", "fz"]),
    (NetUnit::Gallon, &["gal", "ga"]),
    (NetUnit::Meter, &["m"]),
    (NetUnit::Count, &["ct", "pcs", "pk", "stk"]),
];

impl NetQuantity {
    /// Returns the price of one standard unit in a package that costs `price`, with that unit. Returns `None` for a
    /// single piece.
    ///
    /// Metric and customary units are never converted. An ounce may be a weight or a volume, and the price per ounce is
    /// right for both.
    pub fn unit_price(self, price: UnitPrice) -> Option<(UnitPrice, NetUnit)> {
        let (unit, parts) = match self.unit {
            NetUnit::Gram => (NetUnit::Kilogram, 1000),
            NetUnit::Milliliter => (NetUnit::Liter, 1000),
            NetUnit::Centiliter => (NetUnit::Liter, 100),
            NetUnit::Count if self.milli <= 1000 => return None,
            unit => (unit, 1),
        };

        // Such small units often cost a few cents, so their prices keep a tenth of a cent.
        let is_small = matches!(unit, NetUnit::Ounce | NetUnit::FluidOunce | NetUnit::Count);
        let step = if is_small { 10 } else { 100 };
        let steps = money::pro_rata(
            price.hundredths(),
            parts * 1000,
            i64::from(self.milli) * step,
        );

        let rounded =
            UnitPrice::from_hundredths(steps.checked_mul(step)?, price.ceiling.currency());
        (steps > 0).then_some((rounded, unit))
    }

    /// Parses a number with up to three decimal places, followed by a unit: `750 ml`, `1,5L` or `12 CT`.
    pub fn parse(text: &str) -> Option<NetQuantity> {
        let text = text.trim().to_lowercase();
        let (number, symbol) = text.split_at(text.find(char::is_alphabetic)?);
        let (unit, _) = SYMBOLS
            .iter()
            .find(|(_, names)| names.contains(&symbol.trim_end_matches('.')))?;

        let (whole, decimals) = number
            .trim()
            .split_once(['.', ','])
            .unwrap_or((number.trim(), ""));
        // In `1,000 g`, the comma may separate thousands.
        let is_clear =
            decimals.len() < 3 || (decimals.len() == 3 && (whole == "0" || number.contains('.')));
        let milli = format!("{whole}{decimals:0<3}").parse().ok()?;
        (is_clear && milli > 0).then_some(NetQuantity { milli, unit: *unit })
    }
}

impl NetUnit {
    pub fn symbol(self) -> &'static str {
        let (_, names) = SYMBOLS[self as usize];
        names[0]
    }
}

impl fmt::Display for NetQuantity {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(
            f,
            "{} {}",
            f64::from(self.milli) / 1000.0,
            self.unit.symbol()
        )
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_unit_reads_back_as_it_is_written() {
        for (unit, _) in SYMBOLS {
            for milli in [1, 330, 1500, 1125, 750_000] {
                let quantity = NetQuantity { milli, unit };
                assert_eq!(NetQuantity::parse(&quantity.to_string()), Some(quantity));
            }
        }
    }

    #[test]
    fn unclear_quantities_are_refused() {
        assert_eq!(NetQuantity::parse("1,5L").unwrap().to_string(), "1.5 l");
        for text in [
            "",
            "ml",
            "0 g",
            "12",
            "-1 g",
            "1,000 g",
            "6 x 330 ml",
            "2 bags",
        ] {
            assert_eq!(NetQuantity::parse(text), None, "{text}");
        }
    }
}
