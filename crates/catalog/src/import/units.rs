//! The units that other systems sell by.

use money::Unit;

use super::words::slug;

/// Each unit, how many of the named measure make one of it, and the names.
const UNITS: &[(Unit, u32, &str)] = &[
    (
        Unit::Each,
        1,
        "each ea piece pc unit item pack package box boxes bottle can bag case pair set roll dozen stück stk stck st \
         packung flasche dose glas beutel karton kiste paar rolle pièce unité unidad unidades pieza",
    ),
    (Unit::Kilogram, 1, "kg kilo kilogram kilogramm"),
    (Unit::Kilogram, 10, "100g"),
    (Unit::Kilogram, 1000, "g gram gramm"),
    (Unit::Pound, 1, "lb pound"),
    (Unit::Pound, 16, "oz ounce"),
    (Unit::Metre, 1, "m metre meter"),
    (Unit::Metre, 100, "cm centimetre centimeter"),
    (Unit::Litre, 1, "l litre liter"),
    (Unit::Litre, 10, "100ml"),
    (Unit::Litre, 1000, "ml millilitre milliliter"),
    (Unit::Hour, 1, "h hour"),
];

/// The unit that a text such as `Ounce (0.1)` is a part of, and how many such parts it has.
pub(super) fn unit_named(text: &str) -> Option<(Unit, u32)> {
    let name = slug(text).replace("100-", "100");
    let word = name.split('-').next()?;
    let is_meant = |name: &str| word == name || word.strip_suffix('s') == Some(name);
    let (unit, parts, _) = UNITS
        .iter()
        .find(|(.., names)| names.split(' ').any(is_meant))?;
    Some((*unit, *parts))
}
