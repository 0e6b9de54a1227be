//! Recognizes other systems' names for units of sale.
//!
//! Grams and ounces are deliberately omitted: `100 g` is just as often a package size, and a later price list
//! would give no indication that its prices need converting.

use money::Unit;

use super::words::slug;

const UNITS: [(Unit, &str); 6] = [
    (
        Unit::Each,
        "each ea piece pc unit item pack package box boxes bottle can bag case pair set roll dozen stück stk stck st \
         packung flasche dose glas beutel karton kiste paar rolle pièce unité unidad unidades pieza",
    ),
    (Unit::Kilogram, "kg kilo kilogram kilogramm"),
    (Unit::Pound, "lb pound"),
    (Unit::Meter, "m metre meter"),
    (Unit::Liter, "l litre liter"),
    (Unit::Hour, "h hour"),
];

/// Parses a unit from text such as `Pound (0.01)` or `Boxes`. Rejects text such as `case/kg`, which names two
/// units.
pub(super) fn parse_unit(text: &str) -> Option<Unit> {
    let name = slug(text);
    let word = name.split('-').next().filter(|_| !text.contains('/'))?;
    let is_match = |name: &str| word == name || word.strip_suffix('s') == Some(name);
    let (unit, _) = UNITS
        .iter()
        .find(|(_, names)| names.split(' ').any(is_match))?;
    Some(*unit)
}
