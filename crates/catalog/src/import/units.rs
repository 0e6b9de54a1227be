//! The units that other systems sell by.
//!
//! Grams and ounces are not among them: `100 g` is as often the size of a pack, and a later price list would not
//! say that its prices must be converted.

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
    (Unit::Metre, "m metre meter"),
    (Unit::Litre, "l litre liter"),
    (Unit::Hour, "h hour"),
];

/// The unit that a text such as `Pound (0.01)` or `Boxes` names. `case/kg` names two.
pub(super) fn unit_named(text: &str) -> Option<Unit> {
    let name = slug(text);
    let word = name.split('-').next().filter(|_| !text.contains('/'))?;
    let is_meant = |name: &str| word == name || word.strip_suffix('s') == Some(name);
    let (unit, _) = UNITS
        .iter()
        .find(|(_, names)| names.split(' ').any(is_meant))?;
    Some(*unit)
}
