//! Reads the columns that describe how an item is sold:
//! - `open_price`, `ask_serial`, `not_returnable`, `gift_card`, `fee`, `is_deposit` and `by_lot`: yes or no;
//! - `linked`: item numbers separated by `;`;
//! - `kit`: components, such as `4711 x 2; 4712 x 0.5`;
//! - `choose`: the buyer's choices for a kit, such as `6 of 4801 4802 4803; 1 of 4901 4902`;
//! - `min_stock`: the stock level at which the item is running low;
//! - `supplier`, `supplier_code` and `case_size`: how the item is ordered;
//! - `tare`: a weight in grams;
//! - `attributes`: pairs such as `organic=yes size=xl`.

use i18n::row;
use itertools::Itertools;
use money::{Quantity, Unit};

use super::{ImportProblem, Problems, RowPatch};
use crate::{
    Attributes, Category, ItemId, KitChoice, KitPart, NetQuantity, SellingOptions, Supplier,
};

const TARE_GRAMS_MAX: i64 = 100_000;

pub(super) fn selling(cells: &RowPatch) -> Result<SellingOptions, Problems> {
    let mut problems = Problems::default();
    let mut options = SellingOptions {
        open_price: problems.check(cells.parse_flag("open_price")),
        ask_serial: problems.check(cells.parse_flag("ask_serial")),
        gift_card: problems.check(cells.parse_flag("gift_card")),
        not_returnable: problems.check(cells.parse_flag("not_returnable")),
        linked: problems.check(linked(cells)),
        kit: problems.check(kit(cells)),
        choices: problems.check(choices(cells)),
        tare_grams: problems.check(tare(cells)),
        attributes: problems.check(attributes(cells)),
        fee: problems.check(cells.parse_flag("fee")),
        is_deposit: problems.check(cells.parse_flag("is_deposit")),
        by_lot: problems.check(cells.parse_flag("by_lot")),
        variant: super::variants::read(cells),
        subcategory: Category::subcategory(cells.get("subcategory")),
        net_quantity: NetQuantity::parse(cells.get("net_quantity"))
            .or_else(|| NetQuantity::parse(cells.get("package_size"))),
        supplier: given(cells, "supplier"),
        supplier_code: given(cells, "supplier_code"),
        case_size: Supplier::parse_case_size(cells.get("case_size"))
            .ok()
            .flatten(),
        ..SellingOptions::default()
    };
    problems.finish()?;

    options.fee |= options.is_deposit;
    options.min_stock_milli = min_stock_milli(cells)?;
    Ok(options)
}

fn given(cells: &RowPatch, field: &str) -> Option<String> {
    cells.has_value(field).then(|| cells.get(field).to_owned())
}

fn item(text: &str) -> Option<ItemId> {
    super::reference::is_item_number(text).then(|| ItemId::from(text))
}

fn linked(cells: &RowPatch) -> Result<Vec<ItemId>, ImportProblem> {
    cells.parse_list("linked", SellingOptions::PARTS_MAX, row::WRITE_LINKED, item)
}

fn kit(cells: &RowPatch) -> Result<Vec<KitPart>, ImportProblem> {
    cells.parse_list("kit", SellingOptions::PARTS_MAX, row::WRITE_KIT, |text| {
        let (id, quantity_text) = text.rsplit_once(" x ").unwrap_or((text, "1"));
        // Quantities are stored in thousandths, whether the component is sold by the piece or by weight.
        let quantity = Quantity::parse(quantity_text, Unit::Kilogram).ok()?;
        Some(KitPart {
            item: item(id.trim())?,
            milli: quantity.milli(),
        })
    })
}

fn choices(cells: &RowPatch) -> Result<Vec<KitChoice>, ImportProblem> {
    let choices = cells.parse_list(
        "choose",
        SellingOptions::PARTS_MAX,
        row::WRITE_CHOICES,
        |text| {
            let (pieces, of) = text.split_once(" of ")?;
            let pieces = pieces.trim().parse().ok();
            let pieces = pieces.filter(|pieces| (1..=KitChoice::PIECES_MAX).contains(pieces))?;
            let of: Vec<ItemId> = of.split_whitespace().map(item).collect::<Option<_>>()?;
            let is_valid = (1..=SellingOptions::PARTS_MAX).contains(&of.len());
            is_valid.then_some(KitChoice { pieces, of })
        },
    )?;
    let items = choices.iter().flat_map(|choice| &choice.of);
    match items.duplicates().next() {
        Some(twice) => cells.refuse("choose", row::RepeatedChoice { item: twice }.note()),
        None => Ok(choices),
    }
}

pub(super) fn min_stock_milli(cells: &RowPatch) -> Result<Option<i64>, ImportProblem> {
    match cells.text("min_stock")? {
        "" => Ok(None),
        "0" => Ok(Some(0)),
        text => match Quantity::parse(text, Unit::Kilogram) {
            Ok(quantity) => Ok(Some(quantity.milli())),
            Err(_) => cells.refuse("min_stock", row::WRITE_NUMBER),
        },
    }
}

fn tare(cells: &RowPatch) -> Result<i64, ImportProblem> {
    match cells.text("tare")? {
        "" => Ok(0),
        text => match text.parse() {
            Ok(grams @ 0..=TARE_GRAMS_MAX) => Ok(grams),
            _ => cells.refuse("tare", row::WRITE_GRAMS),
        },
    }
}

fn attributes(cells: &RowPatch) -> Result<Attributes, ImportProblem> {
    let read = Attributes::parse(cells.text("attributes")?);
    read.ok_or_else(|| {
        let max = Attributes::COUNT_MAX;
        let hint = row::WriteAttributes { max }.note();
        cells.field_problem("attributes", hint)
    })
}
