//! A product's page: grids of its variants, for their prices, barcodes, quantities and names.

use admin::{AdminCommand, ItemFields};
use catalog::{Item, ItemId, Permission, Record, Variant, fold_text};
use itertools::Itertools;
use maud::{Html, html};
use model::{StockOperation, StockTaskLine, WorksheetKind};

use super::edit::code_text;
use super::product::{option_values, variants};
use super::{picture, requested, view_url};
use crate::form::{self, field};
use crate::pages::stock;
use crate::{Cx, Icon, OfficeError, OfficeResult, PageResult, SiteRecords, t};

const NAME_CHARS_MAX: usize = 60;

/// What the cells of a grid hold.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Grid {
    Prices,
    Barcodes,
    Delivery,
    Count,
    Names,
}

/// Each grid with its parameter, its tab and its hint.
const GRIDS: [(Grid, &str, &str, &str); 5] = [
    (Grid::Prices, "", "variants-prices", "variants-prices-hint"),
    (
        Grid::Barcodes,
        "barcodes",
        "items-codes",
        "variants-barcodes-hint",
    ),
    (
        Grid::Delivery,
        "delivery",
        "stock-delivery",
        "variants-delivery-hint",
    ),
    (
        Grid::Count,
        "count",
        "stock-cause-count",
        "variants-count-hint",
    ),
    (
        Grid::Names,
        "names",
        "variants-names",
        "variants-names-hint",
    ),
];

impl Grid {
    fn is_offered(self, cx: &Cx, records: &SiteRecords) -> bool {
        match self {
            Grid::Delivery => stock::may(cx, records, Permission::ReceiveStock),
            Grid::Count => stock::may(cx, records, Permission::CountStock),
            Grid::Prices | Grid::Barcodes | Grid::Names => true,
        }
    }

    /// Returns the name of a variant's cell. It is also the field that a refusal names.
    fn cell(self, id: &ItemId) -> String {
        match self {
            Grid::Prices => format!("{id} price"),
            Grid::Barcodes => format!("{id} codes"),
            Grid::Delivery | Grid::Count | Grid::Names => format!("{id} quantity"),
        }
    }
}

/// The product of the request, and the grid that it asks for.
struct Product<'a> {
    name: &'a str,
    /// The variants on sale, in order. There is at least one.
    variants: Vec<(&'a Item, &'a Variant)>,
    grid: Grid,
    hint: &'static str,
}

impl<'a> Product<'a> {
    fn requested(cx: &Cx, records: &'a SiteRecords) -> OfficeResult<Product<'a>> {
        let variants = variants(records, &*requested(cx, "id")?);
        let &(_, first) = variants.first().ok_or(OfficeError::NotFound)?;
        let (grid, .., hint) = GRIDS
            .into_iter()
            .find(|(grid, key, ..)| *key == cx.param("grid") && grid.is_offered(cx, records))
            .ok_or(OfficeError::NotFound)?;

        Ok(Product {
            name: &first.name,
            variants,
            grid,
            hint,
        })
    }
}

pub(super) fn page(cx: &Cx) -> PageResult {
    let records = cx.records()?;
    let product = Product::requested(cx, &records)?;
    let (first, _) = product.variants[0];

    let cells = match product.grid {
        Grid::Names => name_fields(cx, &product),
        _ => variant_rows(cx, &product)?,
    };
    let button = match product.grid {
        Grid::Delivery | Grid::Count => "variants-to-worksheet",
        _ => "form-save",
    };
    let mut sheets = cx.options(&[("", "variants-new-delivery")]);
    if product.grid == Grid::Delivery {
        sheets.extend(stock::open_supplier_sheets(cx, &records)?);
    }
    let offered = GRIDS
        .into_iter()
        .filter(|(grid, ..)| grid.is_offered(cx, &records));

    let body = html! {
        .card.pad.stack.variants {
            .item-hero {
                (picture(cx, first))
                .tabs { @for (grid, key, label, _) in offered {
                    (cx.view_tab(("grid", key), label, None, grid == product.grid))
                } }
            }
            (form::post_here(cx, html! {
                (cx.hint(product.hint))
                (cells)
                @if sheets.len() > 1 { (field(cx, "sheet", "variants-sheet").select(sheets)) }
                (form::buttons(cx, button, &view_url(cx, first)))
            }))
        }
    };
    let add = cx.button(
        &cx.link_to("/items/product", &first.id.0),
        Icon::Plus,
        "items-add-variant",
    );
    cx.page_with_actions(product.name.to_owned(), add, body)
}

/// Renders one cell per variant. The last option, such as the size, runs along each row.
fn variant_rows(cx: &Cx, product: &Product<'_>) -> OfficeResult<Html> {
    let stock = cx.stock()?;
    let row_name = |variant: &Variant| {
        let leading = variant
            .options
            .split_last()
            .map_or(&[][..], |(_, rest)| rest);
        leading.iter().map(|(_, value)| value).join(", ")
    };
    let rows = product
        .variants
        .chunk_by(|a, b| row_name(a.1) == row_name(b.1));

    let cell = |item: &Item, variant: &Variant| {
        let name = product.grid.cell(&item.id);
        let label = variant.options.last().map(|(_, value)| value.clone());
        let input = field(cx, &name, label.unwrap_or_else(|| item.description.clone()));

        let (input, text) = match product.grid {
            Grid::Prices => (
                input.decimal(),
                cx.locale.format_decimal(item.exact_price()),
            ),
            Grid::Barcodes => (input, item.codes.iter().map(code_text).join("; ")),
            _ => {
                let on_hand = cx.level_of(item, stock.of(&item.id).milli);
                let hint = format!("{}: {on_hand}", t!(cx, "items-on-hand"));
                (input.decimal().hint(hint), String::new())
            }
        };
        let shown = shown_field(&name);
        html! { (input.value(&text)) (form::hidden(&shown, cx.posted(&shown).unwrap_or(&text))) }
    };

    Ok(html! {
        @if product.grid == Grid::Prices { .cells { (field(cx, "price", "variants-one-price").decimal()) } }
        @for row in rows {
            fieldset {
                @let name = row_name(row[0].1);
                legend { @if name.is_empty() { (product.name) } @else { (name) } }
                .cells.wide[product.grid == Grid::Barcodes] data-enter-advances {
                    @for (item, variant) in row { (cell(item, variant)) }
                }
            }
        }
    })
}

/// Returns the hidden field with a cell's text when the page was opened. Only cells that differ from it are
/// saved, so that other people's changes to the rest are kept.
fn shown_field(cell: &str) -> String {
    format!("{cell} shown")
}

/// Returns the name of the field that renames a value. It holds the value, in case the product changes meanwhile.
fn value_field(option: usize, value: &str) -> String {
    format!("value {option} {}", hex::encode(value))
}

fn name_fields(cx: &Cx, product: &Product<'_>) -> Html {
    html! {
        (field(cx, "description", "items-name").value(product.name))
        @for (option, values) in option_values(&product.variants).into_iter().enumerate() {
            fieldset {
                legend { (t!(cx, "items-option-values", number = option + 1)) }
                .cells { @for value in values {
                    (field(cx, &value_field(option, value), value.to_owned()).value(value))
                } }
            }
        }
    }
}

pub(super) fn save(cx: &Cx) -> PageResult {
    let records = cx.records()?;
    let product = Product::requested(cx, &records)?;

    let command = match product.grid {
        Grid::Prices | Grid::Barcodes => AdminCommand::SaveItems(read_edits(cx, &product)),
        Grid::Names => AdminCommand::SaveRecords(read_names(cx, &records, &product)),
        Grid::Delivery | Grid::Count => return fill_worksheet(cx, &product),
    };
    let message = t!(cx, "items-saved", name = product.name);
    cx.save_form(command, &cx.here(&[]), message, page)
}

/// Returns the edit of each variant whose price or barcodes were changed.
fn read_edits(cx: &Cx, product: &Product<'_>) -> Vec<(ItemId, ItemFields)> {
    let edit = |item: &Item| {
        let cell = product.grid.cell(&item.id);
        let (typed, shown) = (cx.param(&cell), cx.param(&shown_field(&cell)));

        if product.grid == Grid::Barcodes {
            return (typed != shown).then(|| code_edit(item, shown, typed));
        }
        let price = if typed == shown {
            cx.given("price")?
        } else {
            typed.to_owned()
        };
        Some(ItemFields {
            // A text that is not a number is passed on as it is, to be refused.
            price: Some(cx.plain_amount(&price).unwrap_or(price)),
            ..ItemFields::default()
        })
    };

    let items = product.variants.iter();
    items
        .filter_map(|&(item, _)| Some((item.id.clone(), edit(item)?)))
        .collect()
}

fn code_edit(item: &Item, shown: &str, typed: &str) -> ItemFields {
    let split = |text: &str| Vec::from_iter(text.split(';').map(|code| code.trim().to_owned()));
    let (old, mut new) = (split(shown), split(typed));

    let removed = item.codes.iter().filter(|code| {
        let text = code_text(code);
        old.contains(&text) && !new.contains(&text)
    });
    let remove_codes = removed.cloned().collect();
    new.retain(|code| !old.contains(code));
    ItemFields {
        add_codes: new,
        remove_codes,
        ..ItemFields::default()
    }
}

/// Returns the renamed variants, including archived ones, which may return to sale.
fn read_names(cx: &Cx, records: &SiteRecords, product: &Product<'_>) -> Vec<Record> {
    let Some(name) = cx.read_text("description", NAME_CHARS_MAX) else {
        return Vec::new();
    };

    let mut labels = Vec::new();
    let mut renamed = Vec::new();
    let id = product.variants[0].0.product();
    for item in records.items.values().filter(|it| it.product() == id) {
        let mut item = Item::clone(item);
        let Some(variant) = &mut item.selling.variant else {
            continue;
        };
        let (old_label, old_description) = (fold_text(&variant.label()), variant.description());

        variant.name.clone_from(&name);
        for (option, (_, value)) in variant.options.iter_mut().enumerate() {
            let field = value_field(option, value);
            if cx
                .posted(&field)
                .is_some_and(|typed| typed != value.as_str())
                && let Some(typed) = cx.read_text(&field, NAME_CHARS_MAX)
            {
                // These characters separate the options in a file.
                *value = typed.replace([';', '='], " ");
            }
        }

        let label = fold_text(&variant.label());
        if labels
            .iter()
            .any(|(old, new)| *new == label && *old != old_label)
        {
            cx.reject("", t!(cx, "variants-same-name", name = variant.label()));
        }
        labels.push((old_label, label));

        if variant.description() != old_description {
            item.description = variant.description();
            renamed.push(Record::Item(item));
        }
    }
    renamed
}

/// Starts a delivery or a count with the quantities that were typed.
fn fill_worksheet(cx: &Cx, product: &Product<'_>) -> PageResult {
    let (kind, operation) = if product.grid == Grid::Count {
        (WorksheetKind::ShelfCount, StockOperation::Count)
    } else {
        (
            WorksheetKind::Delivery,
            StockOperation::Receive { reference: None },
        )
    };

    let stock = cx.stock()?;
    let mut lines = Vec::new();
    let mut questions = Vec::new();
    for (item, _) in &product.variants {
        let cell = product.grid.cell(&item.id);
        let typed = cx.if_given(&cell, |cx, name| cx.read_quantity(name, item.sold_by));
        let Some(milli) = typed
            .map(|it| it.milli())
            .filter(|milli| *milli > 0 || kind.is_count())
        else {
            continue;
        };

        let known = stock.of(&item.id).known();
        questions.extend(admin::review_stock(item, &operation, milli, None, known));
        lines.push(StockTaskLine::new(item.id.clone(), milli, None));
    }

    if lines.is_empty() && !cx.has_errors() {
        cx.reject("", "items-no-changes");
    }
    if cx.has_errors() || cx.has(form::DECLINED) {
        return page(cx);
    }
    if !questions.is_empty() && !cx.is_confirmed() {
        return Err(OfficeError::Question(questions));
    }

    let filled = crate::pages::stock::fill_worksheet(cx, kind, product.name, lines);
    cx.attempt("", filled)?.map_or_else(|| page(cx), Ok)
}
