//! Finds an item to edit, and lists the barcodes that were sold as custom amounts and still need a name.

use api::{Query, QueryReply};
use lucide_icons::Icon;
use model::UnknownBarcode;

use super::item_editor::{ItemDraft, ItemEditor};
use super::item_search::{ItemFinder, SEARCH};
use crate::sheet::{
    FieldValues, Page, PageBlock, PageTable, Sheet, SheetContext, SheetEvent, TableRow, Tone,
};
use crate::state::Model;

const UNKNOWN: &str = "unknown";
const ADD: &str = "add";

#[derive(Clone)]
pub struct ItemsSheet {
    finder: ItemFinder,
    unknown: Vec<UnknownBarcode>,
}

impl Default for ItemsSheet {
    fn default() -> ItemsSheet {
        ItemsSheet {
            finder: ItemFinder::with_archived(),
            unknown: Vec::new(),
        }
    }
}

impl ItemsSheet {
    fn unknown_blocks(&self, model: &Model) -> Vec<PageBlock> {
        let locale = model.locale();
        if self.unknown.is_empty() {
            return vec![model.hero(
                Icon::ScanBarcode,
                Tone::Muted,
                "items-help-title",
                "items-help",
            )];
        }

        let rows = self.unknown.iter().map(|sold| {
            let mut departments = model.tiles.departments.iter();
            let department = departments.find(|one| one.id == sold.department);
            TableRow::pickable(format!("{UNKNOWN}-{}", sold.code))
                .cell(&sold.code)
                .cell(department.map_or("", |one| &one.name))
                .cell(locale.format_date_time(sold.at))
                .cell(sold.sales.to_string())
                .cell(locale.format_money(sold.price))
        });

        let table = PageTable::new(model)
            .left("item-barcode", 3.0)
            .left("item-department", 3.0)
            .left("items-last-sold", 3.0)
            .right("items-times-sold", 1.5)
            .right("item-price", 1.5);

        vec![
            model.heading("items-unknown"),
            model.note("items-unknown-help", Tone::Muted),
            table.rows(rows).into(),
        ]
    }

    /// Opens the editor, prefilled from the last sale if the code is an unknown barcode.
    fn edit(&self, code: &str, cx: &mut SheetContext<'_>) {
        let is_same = |sold: &&UnknownBarcode| {
            sold.code.trim_start_matches('0') == code.trim_start_matches('0')
        };
        cx.open(match self.unknown.iter().find(is_same) {
            Some(sold) => {
                let draft = ItemDraft {
                    price: sold.price,
                    department: sold.department.clone(),
                    tax: sold.tax.clone(),
                };
                ItemEditor::new_item(code, Some(draft))
            }
            None => ItemEditor::for_code(code),
        });
    }
}

impl Sheet for ItemsSheet {
    fn page(&self, model: &Model, values: &FieldValues) -> Page {
        let page = model
            .page("action-items")
            .scans()
            .block(ItemFinder::field(model))
            .blocks(self.unknown_blocks(model))
            .button(
                model
                    .primary_button(ADD, "action-add-item")
                    .icon(Icon::Plus),
            );
        self.finder.overlay(page, model, values)
    }

    fn handle(&mut self, event: SheetEvent<'_>, cx: &mut SheetContext<'_>) {
        if let Some(code) = self.finder.handle(&event, cx) {
            return self.edit(&code, cx);
        }

        match event {
            SheetEvent::Opened => cx.query(UNKNOWN, Query::UnknownCodes),
            SheetEvent::Resumed => {
                cx.query(UNKNOWN, Query::UnknownCodes);
                cx.focus(SEARCH);
            }
            SheetEvent::Reply(UNKNOWN, QueryReply::UnknownCodes(sold)) => self.unknown = sold,
            SheetEvent::Picked(id) => {
                if let Some((UNKNOWN, code)) = id.split_once('-') {
                    self.edit(code, cx);
                }
            }
            SheetEvent::Pressed(ADD) => cx.open(ItemEditor::new_item("", None)),
            _ => {}
        }
    }
}
