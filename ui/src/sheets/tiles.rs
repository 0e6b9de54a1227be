//! Arranges the tiles of the favorites and of each department, for all registers.

use std::collections::{BTreeMap, VecDeque};

use api::{ItemDetails, Query, QueryReply, TileCatalog};
use lucide_icons::Icon;

use super::item_fields::department_options;
use super::item_search::ItemFinder;
use crate::sheet::{
    FieldValues, Page, PageTable, Sheet, SheetButton, SheetContext, SheetEvent, SheetField,
    TableColumn, TableRow,
};
use crate::state::{Model, NoticeKind};
use crate::texts::localize_with_args;

const TAB: &str = "tab";
const LOOK_UP: &str = "look-up";
const SAVE: &str = "save";
const RESET: &str = "reset";

/// The buttons of a row: their id prefix, the message id of their label, and their icon.
const ROW_BUTTONS: [(&str, &str, Icon); 4] = [
    ("first", "tiles-move-first", Icon::ArrowUpToLine),
    ("up", "tiles-move-up", Icon::ArrowUp),
    ("down", "tiles-move-down", Icon::ArrowDown),
    ("remove", "item-remove", Icon::Trash2),
];

#[derive(Clone)]
struct Tile {
    code: String,
    name: String,
}

#[derive(Clone, Default)]
pub struct TilesSheet {
    finder: ItemFinder,
    /// The codes that are being looked up, oldest first.
    lookups: VecDeque<String>,
    /// The tiles of each tab that has unsaved changes.
    edited: BTreeMap<String, Vec<Tile>>,
}

fn saved_tiles(model: &Model, tab: &str) -> Vec<Tile> {
    let department = model.tiles.departments.iter().find(|one| one.id.0 == tab);
    let items = department.map_or(&model.tiles.favorites, |one| &one.tiles);
    let tiles = items.iter().map(|item| Tile {
        code: item.code.clone(),
        name: item.description.clone(),
    });
    tiles.collect()
}

impl TilesSheet {
    fn tiles_to_edit(&mut self, cx: &mut SheetContext<'_>) -> &mut Vec<Tile> {
        cx.set_unsaved(true);
        let tab = cx.values().text(TAB);
        let entry = self.edited.entry(tab.to_owned());
        entry.or_insert_with(|| saved_tiles(cx.model, tab))
    }

    fn add(&mut self, found: ItemDetails, cx: &mut SheetContext<'_>) {
        let item = found.item;
        let is_same = |tile: &Tile| {
            tile.code == item.id.0 || item.codes.iter().any(|code| code.to_printed() == tile.code)
        };
        let tiles = self.tiles_to_edit(cx);
        let (kind, message) = if item.archived {
            (NoticeKind::Refused, "item-was-archived")
        } else if tiles.iter().any(is_same) {
            (NoticeKind::Refused, "tiles-duplicate")
        } else if tiles.len() >= TileCatalog::TILES_MAX {
            (NoticeKind::Refused, "tiles-full")
        } else {
            let code = item.id.0.clone();
            let name = item.description.clone();
            tiles.push(Tile { code, name });
            (NoticeKind::Info, "tiles-added")
        };
        let args = [("item", item.description.as_str())];
        cx.notify(
            kind,
            localize_with_args(cx.model.locale(), message, &args),
            "",
        );
    }

    /// Handles a button of a row. Its id contains the tile's code, so the focus follows a tile that moves.
    fn rearrange(&mut self, button: &str, cx: &mut SheetContext<'_>) {
        let Some((verb, code)) = button.split_once('-') else {
            return;
        };
        let tiles = self.tiles_to_edit(cx);
        let Some(place) = tiles.iter().position(|tile| tile.code == code) else {
            return;
        };
        let tile = tiles.remove(place);
        match verb {
            "first" => tiles.insert(0, tile),
            "up" => tiles.insert(place.saturating_sub(1), tile),
            "down" => tiles.insert(tiles.len().min(place + 1), tile),
            _ => {}
        }
    }

    /// Saves the next edited tab, or closes the sheet if none is left.
    fn save_next(&self, cx: &mut SheetContext<'_>) {
        let Some((tab, tiles)) = self.edited.first_key_value() else {
            cx.notify(NoticeKind::Info, cx.model.localize("tiles-saved"), "");
            return cx.close();
        };
        let codes = Some(tiles.iter().map(|tile| tile.code.clone()).collect());
        let page = tab.as_str().into();
        cx.request(SAVE, Query::SetTiles { page, codes });
    }

    fn look_up_next(&self, cx: &mut SheetContext<'_>) {
        if let Some(code) = self.lookups.front().cloned() {
            cx.query(LOOK_UP, Query::Item { code });
        }
    }

    fn table(&self, model: &Model, tab: &str) -> PageTable {
        let tiles = self.edited.get(tab).cloned();
        let tiles = tiles.unwrap_or_else(|| saved_tiles(model, tab));
        let rows = (1..).zip(tiles).map(|(number, tile): (u32, _)| {
            let row = TableRow::new().cell(format!("{number}.  {}", tile.name));
            ROW_BUTTONS.iter().fold(row, |row, (verb, label, icon)| {
                let label = localize_with_args(model.locale(), label, &[("item", &tile.name)]);
                row.cell(SheetButton::new(format!("{verb}-{}", tile.code), label).icon_only(*icon))
            })
        });
        let buttons = ROW_BUTTONS.map(|_| TableColumn::right("", 1.0));
        PageTable::new([TableColumn::left("", 9.0)].into_iter().chain(buttons))
            .rows(rows)
            .when_empty(model.localize("tiles-empty"))
    }
}

impl Sheet for TilesSheet {
    fn page(&self, model: &Model, values: &FieldValues) -> Page {
        let tab = values.text(TAB);
        let mut tabs = department_options(model);
        tabs[0] = (
            TileCatalog::FAVORITES.to_owned(),
            model.localize("tiles-favorites").to_owned(),
        );
        let page = Page::new(model.localize("action-arrange-tiles"))
            .scans()
            .block(ItemFinder::field(model))
            .block(SheetField::list(TAB, model.localize("tiles-tab"), tabs))
            .block(self.table(model, tab));
        let reset = SheetButton::new(RESET, model.localize("tiles-reset"));
        let page = page
            .button(reset.enabled(tab != TileCatalog::FAVORITES))
            .button(SheetButton::new(SAVE, model.localize("item-save")).primary());
        self.finder.overlay(page, model, values)
    }

    fn handle(&mut self, event: SheetEvent<'_>, cx: &mut SheetContext<'_>) {
        if let Some(code) = self.finder.handle(&event, cx) {
            self.lookups.push_back(code);
            if self.lookups.len() == 1 {
                self.look_up_next(cx);
            }
            return;
        }
        match event {
            SheetEvent::Opened => cx.set(TAB, TileCatalog::FAVORITES),
            SheetEvent::Changed(TAB) => cx.set_unsaved(!self.edited.is_empty()),
            SheetEvent::Reply(LOOK_UP, _) | SheetEvent::Failed(LOOK_UP, _) => {
                if let SheetEvent::Reply(_, QueryReply::Item(found)) = event {
                    self.add(*found, cx);
                }
                self.lookups.pop_front();
                self.look_up_next(cx);
            }
            SheetEvent::Pressed(SAVE) => self.save_next(cx),
            SheetEvent::Pressed(RESET) => {
                let page = cx.values().text(TAB).into();
                cx.request(RESET, Query::SetTiles { page, codes: None });
            }
            SheetEvent::Pressed(button) => self.rearrange(button, cx),
            SheetEvent::Reply(tag, QueryReply::Tiles(tiles)) => {
                cx.model.tiles = tiles;
                if tag == SAVE {
                    self.edited.pop_first();
                    self.save_next(cx);
                } else {
                    self.edited.remove(cx.values().text(TAB));
                }
                cx.set_unsaved(!self.edited.is_empty());
            }
            _ => {}
        }
    }
}
