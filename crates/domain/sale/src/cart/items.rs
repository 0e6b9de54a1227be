//! Items with special rules: open prices, serial numbers, linked items, kits and tare weights.
//!
//! A line records everything it needs when it is added, so changing, returning or counting it does not
//! require an item lookup.

use catalog::{Item, KitPart, SellingOptions, UnitDetails};
use itertools::Itertools;
use model::{Cart, LimitedResource, Line, Reason, Refusal};
use money::{MILLI_MAX, Money, Quantity, QuantityError, Unit};

use crate::cart::barcodes::{parse_gift_card_number, parse_new_number};
use crate::input::parse_amount;
use crate::{Context, Result};

/// Checks that the details entered with a code meet the item's requirements, and stores them in `found`.
pub(crate) fn apply_details(
    found: &mut FoundItem,
    code: &str,
    details: &ScanDetails<'_>,
    cart: Option<&Cart>,
    ctx: &Context<'_>,
) -> Result {
    apply_open_price(found, code, details.price, ctx)?;
    let units = crate::cart::kits::serialized_units(&found.item, &found.kit, ctx)?;
    if !units.is_empty() {
        return kit_serials(found, &units, code, details, cart, ctx);
    }

    let is_gift_card = found.item.selling.gift_card;
    let serial = match (&found.marks.serial, details.serial) {
        (Some(scanned), _) => Some(scanned.clone()),
        (None, Some(typed)) if is_gift_card => Some(parse_gift_card_number(typed, ctx)?),
        (None, Some(typed)) => Some(parse_new_number(typed, ctx)?),
        (None, None) => None,
    };
    found.marks.serial.clone_from(&serial);

    if !found.item.selling.ask_serial && !is_gift_card {
        return Ok(());
    }

    let Some(serial) = serial else {
        let scanned = code.to_owned();
        let description = found.item.description.clone();
        return Err(if is_gift_card {
            let book = cart.map_or(ctx.reference.version(), |cart| cart.book);
            let regular = ctx.reference.price_at(&found.item, book).ceiling;
            let amount = found.price.or(found.typed_price).unwrap_or(regular);
            Refusal::GiftCardNeeded {
                scanned,
                description,
                amount,
            }
        } else {
            Refusal::SerialNeeded {
                scanned,
                description,
            }
        });
    };

    check_one_unit(found, details)?;
    check_not_in_cart(&found.item, serial, cart)
}

/// Applies the lot numbers entered by the cashier to those of `items` whose code has none: one number for all,
/// or one for each lot-tracked item, separated by commas. Refuses if a lot-tracked item is left without a lot.
pub(crate) fn apply_lots(
    items: &mut [&mut FoundItem],
    code: &str,
    typed: Option<&str>,
    ctx: &Context<'_>,
) -> Result {
    let mut lacking: Vec<Item> = Vec::new();
    for FoundItem { item, marks, .. } in items.iter().map(|found| &**found) {
        if item.selling.by_lot && marks.lot.is_none() && !lacking.contains(item) {
            lacking.push(item.clone());
        }
    }

    let entered = typed
        .into_iter()
        .flat_map(|text| text.splitn(lacking.len().max(1), ','));
    let lots = entered.map(|text| parse_new_number(text, ctx));
    let lots: Vec<String> = lots.try_collect()?;
    if !lacking.is_empty() && lots.len() != 1 && lots.len() != lacking.len() {
        return Err(Refusal::LotNeeded {
            scanned: code.to_owned(),
            description: lacking.iter().map(|item| &item.description).join(", "),
        });
    }

    for found in items.iter_mut().filter(|found| found.marks.lot.is_none()) {
        let own = lacking.iter().position(|item| item.id == found.item.id);
        let index = if lots.len() == 1 { Some(0) } else { own };
        found.marks.lot = index.map(|index| lots[index].clone());
    }
    Ok(())
}

/// Applies a price entered by the cashier. A price is required for open-price items and refused for all
/// others.
pub(crate) fn apply_open_price(
    found: &mut FoundItem,
    code: &str,
    price: Option<&str>,
    ctx: &Context<'_>,
) -> Result {
    let is_required = found.item.selling.open_price && found.price.is_none();
    match price {
        Some(text) if is_required => {
            let price = parse_amount(text, ctx.money(0))?;
            if price.is_zero() {
                return Err(Refusal::bad_amount(Reason::ZeroPrice));
            }
            found.typed_price = Some(price);
            Ok(())
        }
        Some(_) => Err(Refusal::PriceIsFixed {
            description: found.item.description.clone(),
        }),
        None if is_required => Err(Refusal::PriceNeeded {
            scanned: code.to_owned(),
            description: found.item.description.clone(),
        }),
        None => Ok(()),
    }
}

/// Records the serial numbers of a kit's components, which are entered together and separated by commas.
fn kit_serials(
    found: &mut FoundItem,
    units: &[Item],
    code: &str,
    details: &ScanDetails<'_>,
    cart: Option<&Cart>,
    ctx: &Context<'_>,
) -> Result {
    let description = units.iter().map(|unit| &unit.description).join(", ");
    let Some(entered) = details.serial.or(found.marks.serial.as_deref()) else {
        let scanned = code.to_owned();
        return Err(Refusal::SerialNeeded {
            scanned,
            description,
        });
    };

    let serials: Vec<String> = entered
        .split(',')
        .map(|text| parse_new_number(text, ctx))
        .try_collect()?;
    if serials.len() != units.len() {
        return Err(Refusal::KitSerials { description });
    }
    check_one_unit(found, details)?;

    let mut seen = std::collections::BTreeSet::new();
    for (unit, serial) in units.iter().zip(&serials) {
        if !seen.insert((&unit.id, serial.to_ascii_uppercase())) {
            return Err(Refusal::KitSerials { description });
        }
        check_not_in_cart(unit, serial.clone(), cart)?;
    }

    found.marks.serial = Some(serials.join(","));
    Ok(())
}

fn check_one_unit(found: &FoundItem, details: &ScanDetails<'_>) -> Result {
    let fixed = found.quantity.is_none_or(|fixed| fixed == Quantity::ONE);
    let typed = details
        .quantity
        .is_none_or(|text| Quantity::parse(text, Unit::Each) == Ok(Quantity::ONE));
    if fixed && typed {
        Ok(())
    } else {
        Err(Refusal::bad_quantity(Reason::PiecesOneByOne))
    }
}

/// Returns a line's serialized units under the ids that their items have now.
pub(crate) fn current_units(line: &Line, ctx: &Context<'_>) -> Vec<LimitedResource> {
    let mut units = line.serialized_items();
    for unit in &mut units {
        if let LimitedResource::Serial { item, .. } = unit {
            *item = ctx.reference.current_id(item);
        }
    }
    units
}

fn check_not_in_cart(item: &Item, serial: String, cart: Option<&Cart>) -> Result {
    let unit = LimitedResource::Serial {
        item: item.id.clone(),
        serial: serial.to_ascii_uppercase(),
    };
    let mut lines = cart.into_iter().flat_map(Cart::live_lines);
    if lines.any(|line| line.detail.returned.is_none() && line.serialized_items().contains(&unit)) {
        let description = item.description.clone();
        return Err(Refusal::DuplicateSerial {
            description,
            serial,
        });
    }
    Ok(())
}

/// Refuses any quantity other than one for a serialized item, a gift card or an account payment.
pub(crate) fn check_single_unit(line: &Line, quantity: Quantity, ctx: &Context<'_>) -> Result {
    let by_serial = line.detail.marks.serial.is_some() && requires_serial(line, ctx);
    let numbered = by_serial || line.is_non_merchandise();
    if numbered && quantity != Quantity::ONE {
        Err(Refusal::bad_quantity(Reason::PiecesOneByOne))
    } else {
        Ok(())
    }
}

pub(crate) fn requires_serial(line: &Line, ctx: &Context<'_>) -> bool {
    let asks = |item: Item| item.selling.ask_serial;
    !line.detail.serial_items.is_empty() || ctx.reference.item(&line.item).is_some_and(asks)
}

/// Checks that a returned item has the serial number that was sold.
pub(crate) fn check_serial_matches(
    source: &Line,
    named: Option<&str>,
    ctx: &Context<'_>,
) -> Result {
    let Some(serial) = &source.detail.marks.serial else {
        return Ok(());
    };

    // A kit's numbers may be given in any order.
    let sorted = |text: &str| {
        let numbers = text.split(',').map(|one| one.trim().to_ascii_uppercase());
        numbers.sorted()
    };

    match named {
        Some(named) if sorted(named).eq(sorted(serial)) => Ok(()),
        Some(_) => Err(Refusal::SerialMismatch {
            description: source.description.clone(),
        }),
        None if requires_serial(source, ctx) => Err(Refusal::SerialNeeded {
            scanned: source.code.clone(),
            description: source.description.clone(),
        }),
        None => Ok(()),
    }
}

/// Returns the quantity of a linked item, given the `quantity` on the main line. There is one linked unit per
/// piece, or just one if the main item is weighed.
pub(crate) fn linked_quantity(main: &Line, quantity: Quantity) -> Quantity {
    let packed = main
        .detail
        .package_quantity
        .and_then(Quantity::pieces)
        .unwrap_or(1);
    let pieces = quantity.pieces().unwrap_or(1);
    let linked_quantity = Quantity::ONE.checked_mul(pieces.saturating_mul(packed));
    linked_quantity.unwrap_or(Quantity::each(pieces))
}

/// Refuses a line that is linked to a parent line.
pub(crate) fn check_not_linked(line: &Line) -> Result<&Line> {
    match line.detail.linked_to {
        Some(with) => Err(Refusal::LinkedLine { with }),
        None => Ok(line),
    }
}

pub(crate) fn linked_lines(cart: &Cart, main: u32) -> impl Iterator<Item = &Line> {
    cart.live_lines()
        .filter(move |line| line.detail.linked_to == Some(main))
}

/// Multiplies the quantity embedded in a code by a count that the cashier entered.
pub(crate) fn multiply_quantity(fixed: Quantity, text: &str) -> Result<Quantity> {
    let count = match Quantity::parse(text, Unit::Each) {
        Ok(count) => count.pieces().unwrap_or(1),
        Err(QuantityError::NotWhole(_)) => {
            return Err(Refusal::bad_quantity(Reason::QuantityInCode(fixed)));
        }
        Err(error) => return Err(Refusal::bad_quantity(error)),
    };
    let total = fixed.checked_mul(count);
    total.ok_or_else(|| Refusal::bad_quantity(QuantityError::OutOfRange(text.to_owned())))
}

/// Returns the quantity in a package that has a price label. The quantity is read from the code or derived
/// from the price. Returns `None` if it is unknown or exactly one unit.
pub(crate) fn package_quantity(
    item: &Item,
    encoded: Option<Quantity>,
    price: Money,
    regular_price: Money,
) -> Option<Quantity> {
    let paid_for = || {
        if !item.sold_by.is_measured() || regular_price.minor() <= 0 {
            return None;
        }
        let milli = i128::from(price.minor()) * 1000 + i128::from(regular_price.minor()) / 2;
        let milli = milli / i128::from(regular_price.minor());
        Some(Quantity::from_milli(
            i64::try_from(milli).ok()?,
            item.sold_by,
        ))
    };

    let package_quantity = encoded.or_else(paid_for)?;
    let is_some = (1..=MILLI_MAX).contains(&package_quantity.milli());
    (is_some && package_quantity.milli() != 1000).then_some(package_quantity)
}

/// Subtracts the tare from a gross weight.
pub(crate) fn net_weight(gross: Quantity, tare_grams: i64) -> Result<Quantity> {
    if tare_grams == 0 {
        return Ok(gross);
    }
    let tare = Quantity::from_grams(tare_grams).convert_to(gross.unit());
    match gross.milli() - tare.map_or(0, Quantity::milli) {
        net_weight if net_weight > 0 => Ok(Quantity::from_milli(net_weight, gross.unit())),
        _ => Err(Refusal::bad_quantity(Reason::WeightBelowTare {
            gross,
            grams: tare_grams,
        })),
    }
}

/// Details entered along with a code.
#[derive(Clone, Copy, Default, PartialEq)]
pub(crate) struct ScanDetails<'a> {
    pub quantity: Option<&'a str>,
    pub price: Option<&'a str>,
    pub serial: Option<&'a str>,
    /// The codes of the items that the customer chose for a kit.
    pub chosen: &'a [String],
    /// The lot number, if the code does not include it.
    pub lot: Option<&'a str>,
}

/// The item for a code, and any data embedded in the code.
pub(crate) struct FoundItem {
    pub item: Item,
    pub price: Option<Money>,
    /// The price that was typed for an open-price item, per piece or kilogram.
    pub typed_price: Option<Money>,
    pub quantity: Option<Quantity>,
    pub marks: UnitDetails,
    /// For a kit, the components to deduct from stock for each kit sold. The kit itself is not deducted.
    pub kit: Vec<KitPart>,
    /// The code that matched, after correcting any scanner errors.
    pub read_as: Option<String>,
}

impl FoundItem {
    /// Wraps an item that was found by a code with no embedded data.
    pub fn from_item(item: Item) -> FoundItem {
        FoundItem {
            price: None,
            typed_price: None,
            read_as: None,
            quantity: None,
            marks: UnitDetails::default(),
            kit: kit_parts(&item.selling, &[]),
            item,
        }
    }
}

/// Returns the components deducted from stock per kit.
pub(crate) fn kit_parts(selling: &SellingOptions, chosen_items: &[FoundItem]) -> Vec<KitPart> {
    let fixed = selling.kit.iter().take(SellingOptions::PARTS_MAX);
    let mut parts: Vec<KitPart> = fixed.cloned().collect();
    for found in chosen_items {
        let id = &found.item.id;
        match parts.iter_mut().find(|part| part.item == *id) {
            Some(part) => part.milli = part.milli.saturating_add(1000),
            None => parts.push(KitPart {
                item: id.clone(),
                milli: 1000,
            }),
        }
    }
    parts
}
