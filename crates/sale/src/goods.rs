//! Goods with special rules: open prices, serial numbers, linked items, kits, and weights with packaging.
//!
//! A line records everything that it will need when it is added, so that changing, returning or counting it
//! needs no look-up of the item.

use catalog::{Item, ItemId, Selling};
use money::{Money, Quantity, QuantityError, Unit};

use crate::decide::parse_amount;
use crate::scan::{FoundItem, ScanDetails, line_for};
use crate::tender::number_of;
use crate::{Cart, Context, Line, Reason, Refusal};

/// Checks the details given with a code against what its item requires, and adds them.
pub(crate) fn asked_for(
    found: &mut FoundItem,
    code: &str,
    given: &ScanDetails<'_>,
    cart: Option<&Cart>,
    ctx: &Context<'_>,
) -> Result<(), Refusal> {
    open_price(found, code, given.price, ctx)?;
    serial(found, code, given, cart)
}

/// Asks for the lot if stock is kept by lot.
pub(crate) fn lot(found: &mut FoundItem, code: &str, typed: Option<&str>) -> Result<(), Refusal> {
    if let (None, Some(typed)) = (&found.marks.lot, typed) {
        found.marks.lot = Some(number_of(typed)?);
    }
    match found.item.selling.by_lot && found.marks.lot.is_none() {
        true => Err(Refusal::LotNeeded {
            scanned: code.to_owned(),
            description: found.item.description.clone(),
        }),
        false => Ok(()),
    }
}

/// Checks whether a price that was given with a code is needed and allowed.
pub(crate) fn open_price(
    found: &mut FoundItem,
    code: &str,
    price: Option<&str>,
    ctx: &Context<'_>,
) -> Result<(), Refusal> {
    let asked = found.item.selling.open_price && found.price.is_none();
    match price {
        Some(text) if asked => {
            let currency = ctx.reference.settings().currency;
            let price = parse_amount(text, Money::zero(currency))?;
            if price.is_zero() {
                return Err(Refusal::amount(Reason::NothingCharged));
            }
            found.typed_price = Some(price);
            Ok(())
        }
        Some(_) => Err(Refusal::PriceIsSet {
            description: found.item.description.clone(),
        }),
        None if asked => Err(Refusal::PriceNeeded {
            scanned: code.to_owned(),
            description: found.item.description.clone(),
        }),
        None => Ok(()),
    }
}

/// A serial number is recorded if the item requires one or the code contains it. For a gift card it is the
/// number of the card.
fn serial(
    found: &mut FoundItem,
    code: &str,
    given: &ScanDetails<'_>,
    cart: Option<&Cart>,
) -> Result<(), Refusal> {
    let serial = match (&found.marks.serial, given.serial) {
        (Some(scanned), _) => Some(scanned.clone()),
        (None, Some(typed)) => Some(number_of(typed)?),
        (None, None) => None,
    };
    let is_gift_card = found.item.selling.gift_card;
    let serial = serial.map(|serial| {
        if is_gift_card {
            serial.to_ascii_uppercase()
        } else {
            serial
        }
    });
    found.marks.serial.clone_from(&serial);
    if !found.item.selling.ask_serial && !is_gift_card {
        return Ok(());
    }
    let description = || found.item.description.clone();
    let Some(serial) = serial else {
        let (scanned, description) = (code.to_owned(), description());
        return Err(match is_gift_card {
            true => Refusal::GiftCardNeeded {
                scanned,
                description,
            },
            false => Refusal::SerialNeeded {
                scanned,
                description,
            },
        });
    };
    let fixed = found.quantity.is_none_or(|fixed| fixed == Quantity::ONE);
    let typed = given.quantity.is_none_or(|text| {
        let quantity = Quantity::parse(text, Unit::Each);
        quantity == Ok(Quantity::ONE)
    });
    if !fixed || !typed {
        return Err(one_by_one());
    }
    let lines = cart.into_iter().flat_map(Cart::live_lines);
    let mut same = lines.filter(|line| {
        let sold = line.detail.returned.is_none() && line.item == found.item.id;
        sold && line
            .detail
            .marks
            .serial
            .as_ref()
            .is_some_and(|own| own.eq_ignore_ascii_case(&serial))
    });
    match same.next() {
        Some(_) => Err(Refusal::SerialTwice {
            description: description(),
            serial,
        }),
        None => Ok(()),
    }
}

fn one_by_one() -> Refusal {
    Refusal::quantity(Reason::PiecesOneByOne)
}

/// Refuses any quantity but one for a piece with its own number.
pub(crate) fn one_piece(line: &Line, quantity: Quantity, ctx: &Context<'_>) -> Result<(), Refusal> {
    let by_serial = line.detail.marks.serial.is_some() && asks_serial(&line.item, ctx);
    let numbered = by_serial || line.is_money();
    match numbered && quantity != Quantity::ONE {
        true => Err(one_by_one()),
        false => Ok(()),
    }
}

pub(crate) fn asks_serial(item: &ItemId, ctx: &Context<'_>) -> bool {
    let found = ctx.reference.item(item);
    found.is_some_and(|item| item.selling.ask_serial)
}

/// Whether the piece that comes back is the one that was sold.
pub(crate) fn same_piece(
    source: &Line,
    named: Option<&str>,
    ctx: &Context<'_>,
) -> Result<(), Refusal> {
    let Some(serial) = &source.detail.marks.serial else {
        return Ok(());
    };
    match named.map(str::trim) {
        Some(named) if named.eq_ignore_ascii_case(serial) => Ok(()),
        Some(_) => Err(Refusal::OtherSerial {
            description: source.description.clone(),
        }),
        None if asks_serial(&source.item, ctx) => Err(Refusal::SerialNeeded {
            scanned: source.code.clone(),
            description: source.description.clone(),
        }),
        None => Ok(()),
    }
}

/// The items that are linked to one. Their own links are not followed.
pub(crate) fn linked(item: &Item, ctx: &Context<'_>) -> Result<Vec<FoundItem>, Refusal> {
    let linked = item.selling.linked.iter().take(Selling::PARTS_MAX);
    linked
        .map(|id| {
            let found = ctx.reference.item(id);
            let found = found.filter(|other| {
                let how = &other.selling;
                let plain = !how.open_price && !how.ask_serial && !how.gift_card;
                plain && how.choices.is_empty() && other.sold_by == Unit::Each
            });
            let item = found.ok_or_else(|| Refusal::LinkedMissing {
                description: item.description.clone(),
                item: id.to_string(),
            })?;
            Ok(FoundItem::plain(item))
        })
        .collect()
}

/// The line of a linked item: one for each piece of the main line.
pub(crate) fn along_with(
    main: &Line,
    mut found: FoundItem,
    number: u32,
    cart: Option<&Cart>,
    ctx: &Context<'_>,
) -> Result<Line, Refusal> {
    found.quantity = Some(along(main, main.quantity));
    let code = found.item.id.to_string();
    let mut line = line_for(found, &code, number, None, cart, ctx)?;
    line.detail.linked_to = Some(main.number);
    Ok(line)
}

/// The number of linked items for a quantity of the main line: one for each piece, one for a weight.
pub(crate) fn along(main: &Line, quantity: Quantity) -> Quantity {
    let packed = main.detail.holds.and_then(Quantity::pieces).unwrap_or(1);
    let pieces = quantity.pieces().unwrap_or(1);
    let along = Quantity::ONE.times(pieces.saturating_mul(packed));
    along.unwrap_or(Quantity::each(pieces))
}

/// A line that is not linked to another.
pub(crate) fn own_line(line: &Line) -> Result<&Line, Refusal> {
    match line.detail.linked_to {
        Some(with) => Err(Refusal::LinkedLine { with }),
        None => Ok(line),
    }
}

/// The lines that are linked to one.
pub(crate) fn lines_along(cart: &Cart, main: u32) -> impl Iterator<Item = &Line> {
    cart.live_lines()
        .filter(move |line| line.detail.linked_to == Some(main))
}

/// A number of pieces of a code that contains its own quantity.
pub(crate) fn times(fixed: Quantity, text: &str) -> Result<Quantity, Refusal> {
    let count = match Quantity::parse(text, Unit::Each) {
        Ok(count) => count.pieces().unwrap_or(1),
        Err(QuantityError::NotWhole(_)) => {
            return Err(Refusal::quantity(Reason::CodeSaysHowMuch(fixed)));
        }
        Err(error) => return Err(Refusal::quantity(error)),
    };
    let much = fixed.times(count);
    much.ok_or_else(|| Refusal::quantity(QuantityError::OutOfRange(text.to_owned())))
}

/// The quantity in a piece with a price label: from the code, or from the price; `None` if it is one or
/// unknown.
pub(crate) fn held(
    item: &Item,
    said: Option<Quantity>,
    price: Money,
    usual: Money,
) -> Option<Quantity> {
    let paid_for = || {
        let by_weight = item.sold_by.is_measured() && usual.minor() > 0;
        let milli = i128::from(price.minor()) * 1000 + i128::from(usual.minor()) / 2;
        let milli = by_weight.then(|| milli / i128::from(usual.minor()))?;
        Some(Quantity::thousandths(
            i64::try_from(milli).ok()?,
            item.sold_by,
        ))
    };
    let held = said.or_else(paid_for)?;
    let is_some = (1..=money::MILLI_MAX).contains(&held.milli());
    (is_some && held.milli() != 1000).then_some(held)
}

/// A weight without its packaging.
pub(crate) fn net(gross: Quantity, tare_grams: i64) -> Result<Quantity, Refusal> {
    if tare_grams == 0 {
        return Ok(gross);
    }
    let tare = Quantity::grams(tare_grams).to(gross.unit());
    match gross.milli() - tare.map_or(0, Quantity::milli) {
        net if net > 0 => Ok(Quantity::thousandths(net, gross.unit())),
        _ => Err(Refusal::quantity(Reason::OnlyPacking {
            gross,
            grams: tare_grams,
        })),
    }
}
