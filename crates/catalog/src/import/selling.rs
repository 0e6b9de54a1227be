//! The columns of an item about how it is sold: `open_price`, `ask_serial`, `not_returnable`, `gift_card`,
//! `fee`, `is_deposit` and `by_lot` are yes or no; `linked` names items divided by `;`; `kit` is parts such as
//! `4711 x 2; 4712 x 0.5`; `choose` is what the buyer chooses for a kit, such as `6 of 4801 4802 4803; 1 of
//! 4901 4902`; `tare` is in grams; `attributes` are words such as `organic=yes size=xl`.

use std::collections::BTreeSet;

use money::{Quantity, Unit};

use super::RowPatch;
use super::{ImportProblem, Problems, both};
use crate::{Attributes, ItemId, KitChoice, KitPart, Selling};

/// The heaviest packaging, in grams.
const TARE_GRAMS_MAX: i64 = 100_000;

pub(super) fn selling(cells: &RowPatch) -> Result<Selling, Problems> {
    let asked = both(
        cells.yes("open_price"),
        both(cells.yes("ask_serial"), cells.yes("gift_card")),
    );
    let parts = both(
        linked(cells),
        both(kit(cells), both(choices(cells), tare(cells))),
    );
    let known = both(
        attributes(cells),
        both(
            cells.yes("fee"),
            both(cells.yes("is_deposit"), cells.yes("by_lot")),
        ),
    );
    let ((open_price, (ask_serial, gift_card)), (not_returnable, parts)) =
        both(asked, both(cells.yes("not_returnable"), both(parts, known)))?;
    let ((linked, (kit, (choices, tare_grams))), (attributes, (fee, (is_deposit, by_lot)))) = parts;
    Ok(Selling {
        open_price,
        ask_serial,
        not_returnable,
        linked,
        kit,
        choices,
        tare_grams,
        floor: None,
        gift_card,
        attributes,
        fee: fee || is_deposit,
        is_deposit,
        by_lot,
    })
}

fn item(text: &str) -> Option<ItemId> {
    super::reference::is_item_number(text).then(|| ItemId::from(text))
}

fn linked(cells: &RowPatch) -> Result<Vec<ItemId>, ImportProblem> {
    let why = "write item numbers divided by ;";
    cells.list("linked", Selling::PARTS_MAX, why, item)
}

fn kit(cells: &RowPatch) -> Result<Vec<KitPart>, ImportProblem> {
    let why = "write parts like: 4711 x 2; 4712 x 0.5";
    cells.list("kit", Selling::PARTS_MAX, why, |text| {
        let (id, much) = text.rsplit_once(" x ").unwrap_or((text, "1"));
        // Parts sold by the piece and by weight are both kept in thousandths.
        let quantity = Quantity::parse(much, Unit::Kilogram).ok()?;
        Some(KitPart {
            item: item(id.trim())?,
            milli: quantity.milli(),
        })
    })
}

fn choices(cells: &RowPatch) -> Result<Vec<KitChoice>, ImportProblem> {
    let why = "write choices like: 6 of 4801 4802 4803; 1 of 4901 4902";
    let choices = cells.list("choose", Selling::PARTS_MAX, why, |text| {
        let (pieces, of) = text.split_once(" of ")?;
        let pieces = pieces.trim().parse().ok();
        let pieces = pieces.filter(|pieces| (1..=KitChoice::PIECES_MAX).contains(pieces))?;
        let of: Vec<ItemId> = of.split_whitespace().map(item).collect::<Option<_>>()?;
        let is_one = (1..=Selling::PARTS_MAX).contains(&of.len());
        is_one.then_some(KitChoice { pieces, of })
    })?;
    let mut seen = BTreeSet::new();
    let mut items = choices.iter().flat_map(|choice| &choice.of);
    match items.find(|id| !seen.insert(*id)) {
        Some(twice) => Err(cells.problem("choose", format!("{twice} is there twice"))),
        None => Ok(choices),
    }
}

fn tare(cells: &RowPatch) -> Result<i64, ImportProblem> {
    match cells.text("tare")? {
        "" => Ok(0),
        text => match text.parse() {
            Ok(grams) if (0..=TARE_GRAMS_MAX).contains(&grams) => Ok(grams),
            _ => Err(cells.problem("tare", "write whole grams")),
        },
    }
}

fn attributes(cells: &RowPatch) -> Result<Attributes, ImportProblem> {
    let read = Attributes::parse(cells.text("attributes")?);
    read.ok_or_else(|| {
        let most = Attributes::COUNT_MAX;
        let why = format!("write at most {most} words like organic=yes size=xl, each name once");
        cells.problem("attributes", why)
    })
}
