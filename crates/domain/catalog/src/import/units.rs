//! Recognizes the names that other systems use for units of sale.
//!
//! Grams and ounces are deliberately omitted, for two reasons. First, `100 g` may be a package size instead
//! of a unit of sale. Second, prices would have to be converted to a price per kilogram or pound. If a later
//! price list had no unit column, its prices would be imported without that conversion.

use money::Unit;

use super::words::slugify;

const UNITS: [(Unit, &str); 6] = [
    (
        Unit::Each,
        "each ea piece pc unit item pack package box boxes bottle can bag case pair set roll dozen stück stk stck st \
         packung flasche dose glas beutel karton kiste paar rolle pièce unité unidad unidades pieza",
    ),
    (
        Unit::Kilogram,
        "kg kgm kilo kilogram kilogramm kilogramme kilogramo",
    ),
    (Unit::Pound, "lb pound"),
    (Unit::Meter, "m metre meter mètre metro"),
    (Unit::Liter, "l litre liter litro"),
    (Unit::Hour, "h hour stunde heure hora"),
];

/// Parses a unit from text such as `Pound (0.01)` or `Boxes`. Rejects text such as `case/kg`, which names two
/// units.
pub(super) fn parse_unit(text: &str) -> Option<Unit> {
    let name = slugify(text);
    if text.contains('/') {
        return None;
    }
    if text == "#" {
        return Some(Unit::Pound);
    }

    // Odoo writes `uom.product_uom_kgm`.
    let word = name
        .split('-')
        .find(|word| !["uom", "product", "per"].contains(word))?;
    let is_match = |name: &str| word == name || word.strip_suffix('s') == Some(name);
    let (unit, _) = UNITS
        .iter()
        .find(|(_, names)| names.split(' ').any(is_match))?;
    Some(*unit)
}
