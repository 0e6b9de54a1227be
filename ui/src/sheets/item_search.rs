//! The item search that sheets share. It finds the same items in the same order as the search in a sale.

use api::{ItemMatch, Query, QueryReply};
use lucide_icons::Icon;

use crate::commands::Key;
use crate::entry::is_barcode;
use crate::sheet::{
    FieldValues, Page, PageTable, Sheet, SheetButton, SheetContext, SheetEvent, SheetField,
    TableCell, TableRow, Tone,
};
use crate::state::Model;

/// The id of the button that opens an [`ItemSearchSheet`].
pub const FIND: &str = "find";
/// The id of the search field, and the tag of its query.
pub(super) const SEARCH: &str = "item-search";
const RESULT_PREFIX: &str = "found-";

pub fn find_button(model: &Model) -> SheetButton {
    let button = model.button(FIND, "action-find");
    button.icon(Icon::Search).key(Key::F(2))
}

/// A search field and its results, for use within a sheet whose page [asks for scans](Page::scans).
#[derive(Clone, Default)]
pub(super) struct ItemFinder {
    with_archived: bool,
    found: Vec<ItemMatch>,
    is_waiting: bool,
    /// Whether Enter was pressed before the results arrived.
    picks_first: bool,
}

impl ItemFinder {
    pub fn with_archived() -> ItemFinder {
        ItemFinder {
            with_archived: true,
            ..ItemFinder::default()
        }
    }

    /// Returns the search field. Scans bypass it, so they work wherever the focus is.
    pub fn field(model: &Model) -> SheetField {
        SheetField::search(SEARCH, model.localize("item-search-prompt")).without_scans()
    }

    /// While something is typed, replaces the page's contents with the results. The steps and the footer are
    /// hidden too, which leaves room for several results above the keyboard.
    pub fn overlay(&self, mut page: Page, model: &Model, values: &FieldValues) -> Page {
        if !values.text(SEARCH).is_empty() {
            page.main = vec![ItemFinder::field(model).into(), self.results(model).into()];
            (page.steps, page.footer, page.summary) = Default::default();
        }
        page
    }

    fn results(&self, model: &Model) -> PageTable {
        let rows = self.found.iter().enumerate().map(|(place, item)| {
            let detail = if item.archived {
                model.localize("item-archived")
            } else {
                &item.department
            };
            TableRow::pickable(format!("{RESULT_PREFIX}{place}"))
                .cell(&item.description)
                .cell(TableCell::toned(detail, Tone::Muted))
                .cell(api::format_unit_price(
                    item.unit_price,
                    item.unit,
                    model.locale(),
                ))
        });

        let empty = if self.is_waiting {
            "looking"
        } else {
            "nothing-found"
        };
        PageTable::new(model)
            .left("", 5.0)
            .left("", 2.5)
            .right("", 1.5)
            .rows(rows)
            .when_empty(empty)
    }

    /// Handles the events that concern the search. Returns the code of an item that was scanned or chosen.
    pub fn handle(&mut self, event: &SheetEvent<'_>, cx: &mut SheetContext<'_>) -> Option<String> {
        let text = cx.text(SEARCH).to_owned();

        let code = match event {
            SheetEvent::Changed(SEARCH) => {
                self.search(text, cx);
                None
            }
            SheetEvent::Scanned(code) => Some(code.to_string()),
            SheetEvent::Picked(id) => {
                let place: usize = id.strip_prefix(RESULT_PREFIX)?.parse().ok()?;
                Some(self.found.get(place)?.code.clone())
            }
            SheetEvent::Entered(SEARCH) if text.is_empty() => None,
            // A number is a code, even if a longer code contains it.
            SheetEvent::Entered(SEARCH) if text.bytes().all(|b| b.is_ascii_digit()) => Some(text),
            SheetEvent::Entered(SEARCH) => {
                self.picks_first = self.is_waiting;
                (!self.is_waiting).then(|| self.first_or(text))
            }
            SheetEvent::Reply(
                SEARCH,
                QueryReply::Items(found) | QueryReply::CatalogItems(found),
            ) => {
                self.found = found.clone();
                self.is_waiting = false;
                self.picks_first.then(|| self.first_or(text))
            }
            SheetEvent::Failed(SEARCH, _) => {
                self.is_waiting = false;
                self.picks_first = false;
                None
            }
            _ => None,
        }?;

        self.found.clear();
        self.is_waiting = false;
        self.picks_first = false;
        cx.set(SEARCH, "");
        Some(code)
    }

    /// Returns the code of the best result. Without results, the text may still be a code that has letters.
    fn first_or(&self, text: String) -> String {
        self.found.first().map_or(text, |item| item.code.clone())
    }

    fn search(&mut self, text: String, cx: &mut SheetContext<'_>) {
        self.picks_first = false;
        self.is_waiting = !text.is_empty();
        if text.is_empty() || is_barcode(&text) {
            self.found.clear();
        }
        if self.is_waiting {
            let query = if self.with_archived {
                Query::CatalogItems { text }
            } else {
                Query::Items { text }
            };
            cx.query(SEARCH, query);
        }
    }
}

/// A search that fills a field of the sheet below with the chosen item's code.
#[derive(Clone)]
pub struct ItemSearchSheet {
    field: &'static str,
    finder: ItemFinder,
}

impl ItemSearchSheet {
    pub fn for_field(field: &'static str) -> ItemSearchSheet {
        ItemSearchSheet {
            field,
            finder: ItemFinder::with_archived(),
        }
    }
}

impl Sheet for ItemSearchSheet {
    fn page(&self, model: &Model, values: &FieldValues) -> Page {
        let page = model
            .page("action-find")
            .scans()
            .block(ItemFinder::field(model));
        self.finder.overlay(page, model, values)
    }

    fn handle(&mut self, event: SheetEvent<'_>, cx: &mut SheetContext<'_>) {
        if let Some(code) = self.finder.handle(&event, cx) {
            cx.close_with(self.field, &code);
        }
    }
}
