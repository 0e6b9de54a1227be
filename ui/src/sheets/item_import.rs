//! Imports items from a file: choose the file, check the preview and the column mapping, and run the import.

use api::{ItemImport, Query, QueryReply};
use catalog::{ColumnMap, ColumnMapping};
use lucide_icons::Icon;

use crate::sheet::{
    FieldValues, Figure, Page, PageBlock, PageTable, Sheet, SheetButton, SheetContext, SheetEvent,
    SheetField, TableCell, TableColumn, TableRow, Tone,
};
use crate::state::{Model, NoticeKind};
use crate::texts::localize_with_args;

const REFRESH: &str = "refresh";
const OTHER_FILE: &str = "other-file";
const IMPORT: &str = "import";
/// The option for a column that is not imported.
const UNUSED: &str = "unused";

/// The number of remarks that the preview lists. The others are only counted.
const REMARKS_MAX: usize = 20;

/// The fields that a column can be mapped to, each with the message id of its label.
const FIELDS: [(&str, &str); 12] = [
    ("description", "import-field-name"),
    ("price", "import-field-price"),
    ("gtin", "import-field-barcode"),
    ("item_id", "import-field-number"),
    ("department", "import-field-department"),
    ("tax", "import-field-tax"),
    ("stock", "import-field-stock"),
    ("cost", "stock-cost"),
    ("min_stock", "stock-minimum"),
    ("option", "import-field-variation"),
    ("age_min", "import-field-age"),
    (UNUSED, "import-field-unused"),
];

#[derive(Clone, Default)]
pub struct ItemImportSheet {
    /// `None` until the lane has listed the files.
    files: Option<Vec<String>>,
    /// The result of the latest dry run for the chosen file.
    preview: Option<ItemImport>,
}

/// Splits a path into its directory and its file name.
fn split_path(file: &str) -> (&str, &str) {
    file.rsplit_once(['/', '\\']).unwrap_or(("", file))
}

fn column_id(index: usize) -> String {
    format!("column-{}", index + 1)
}

fn column_map(preview: &ItemImport) -> ColumnMap {
    let columns = preview.columns.iter();
    columns
        .map(|of| (of.column.clone(), of.field.clone()))
        .collect()
}

/// Returns a column's row. A field that was detected but is not among [`FIELDS`] is added to the options.
fn column_row(model: &Model, index: usize, mapping: &ColumnMapping) -> TableRow {
    let mut options = Vec::from(FIELDS.map(|(field, label)| (field, model.localize(label))));
    if !mapping.field.is_empty() && FIELDS.iter().all(|(field, _)| *field != mapping.field) {
        let plain = mapping.field.trim_end_matches("_flag");
        let known = FIELDS.iter().find(|(field, _)| *field == plain);
        let label = known.map_or("import-field-detected", |(_, label)| *label);
        options.insert(0, (&mapping.field, model.localize(label)));
    }
    TableRow::new()
        .cell(mapping.column.as_str())
        .cell(TableCell::toned(&mapping.example, Tone::Muted))
        .cell(SheetField::list(column_id(index), &mapping.column, options))
}

fn file_page(model: &Model, files: Option<&[String]>) -> Page {
    let rows = (1..).zip(files.unwrap_or_default()).map(|(number, file)| {
        let (dir, name) = split_path(file);
        TableRow::pickable(format!("file-{number}")).cell(TableCell::with_detail(name, dir))
    });
    let empty = files.map_or("import-searching", |_| "import-no-files");
    let table = PageTable::new([TableColumn::left("", 1.0)]).rows(rows);
    let refresh = SheetButton::new(REFRESH, model.localize("import-refresh"));
    Page::new(model.localize("action-import"))
        .block(PageBlock::note(model.localize("import-where"), Tone::Muted))
        .block(table.when_empty(model.localize(empty)))
        .button(refresh.icon(Icon::RefreshCw))
}

fn preview_page(model: &Model, preview: &ItemImport) -> Page {
    let column = |title| TableColumn::left(model.localize(title), 1.0);
    let mut columns = Vec::from_iter(preview.columns.iter().enumerate());
    // The order depends only on the file, so that a row stays in place when its mapping changes.
    columns.sort_by_key(|(_, mapping)| mapping.example.is_empty());
    let table = PageTable::new(["import-column", "import-example", "import-field"].map(column))
        .rows(
            columns
                .into_iter()
                .map(|(index, mapping)| column_row(model, index, mapping)),
        );
    let count =
        |id, count: u64| localize_with_args(model.locale(), id, &[("count", &count.to_string())]);
    let skipped = Figure::new(
        model.localize("import-skipped"),
        preview.rows_skipped.to_string(),
    );
    let import = SheetButton::new(IMPORT, count("import-run", preview.items)).primary();
    let mut page = Page::new(model.localize("action-import"))
        .subtitle(split_path(&preview.file).1)
        .block(table)
        .side(PageBlock::Facts(vec![
            Figure::new(model.localize("import-ready"), preview.items.to_string()),
            skipped.tone(if preview.rows_skipped > 0 {
                Tone::Warning
            } else {
                Tone::Normal
            }),
        ]))
        .button(import.enabled(preview.items > 0))
        .back(OTHER_FILE);
    if preview.items == 0 {
        page = page.side(PageBlock::note(
            model.localize("import-map-columns"),
            Tone::Warning,
        ));
    }
    if !preview.remarks.is_empty() {
        page = page.side(PageBlock::heading(count(
            "import-remarks",
            preview.remarks.len() as u64,
        )));
        let remarks = preview.remarks.iter().take(REMARKS_MAX);
        page.side
            .extend(remarks.map(|remark| PageBlock::note(remark, Tone::Muted)));
    }
    page
}

fn send_import(cx: &mut SheetContext<'_>, file: &str, map: ColumnMap, dry_run: bool) {
    let file = file.to_owned();
    // A dry run blocks the sheet too, so that the import always uses the mapping that is on screen.
    cx.request(IMPORT, Query::ImportItems { file, map, dry_run });
}

impl ItemImportSheet {
    /// Maps a column to the chosen field, which no other column keeps, and previews the result.
    fn remap(&self, id: &str, cx: &mut SheetContext<'_>) {
        let Some(preview) = &self.preview else { return };
        let Some(index) = (0..preview.columns.len()).find(|index| column_id(*index) == id) else {
            return;
        };
        let field = cx.values().optional(id).filter(|field| field != UNUSED);
        let field = field.unwrap_or_default();
        let mut map = column_map(preview);
        map.values_mut()
            .filter(|other| **other == field)
            .for_each(String::clear);
        map.insert(preview.columns[index].column.clone(), field);
        send_import(cx, &preview.file, map, true);
    }

    fn show_mapping(&self, cx: &mut SheetContext<'_>) {
        let columns = self.preview.iter().flat_map(|preview| &preview.columns);
        for (index, mapping) in columns.enumerate() {
            let field = Some(mapping.field.as_str()).filter(|field| !field.is_empty());
            cx.set(column_id(index), field.unwrap_or(UNUSED));
        }
    }
}

impl Sheet for ItemImportSheet {
    fn page(&self, model: &Model, _: &FieldValues) -> Page {
        let steps = ["import-step-file", "import-step-check"].map(|id| model.localize(id));
        match &self.preview {
            None => file_page(model, self.files.as_deref()).steps(steps, 0),
            Some(preview) => preview_page(model, preview).steps(steps, 1),
        }
    }

    fn handle(&mut self, event: SheetEvent<'_>, cx: &mut SheetContext<'_>) {
        match event {
            SheetEvent::Opened | SheetEvent::Pressed(REFRESH) => {
                cx.query(REFRESH, Query::ItemFiles)
            }
            SheetEvent::Picked(id) => {
                let mut files = (1..).zip(self.files.iter().flatten());
                if let Some((_, file)) = files.find(|(number, _)| format!("file-{number}") == id) {
                    send_import(cx, file, ColumnMap::new(), true);
                }
            }
            SheetEvent::Changed(id) => self.remap(id, cx),
            SheetEvent::Pressed(OTHER_FILE) => self.preview = None,
            SheetEvent::Pressed(IMPORT) => {
                if let Some(preview) = &self.preview {
                    send_import(cx, &preview.file, column_map(preview), false);
                }
            }
            SheetEvent::Reply(_, QueryReply::ItemFiles(files)) => self.files = Some(files),
            SheetEvent::Reply(_, QueryReply::ItemsImported(result)) if result.dry_run => {
                self.preview = Some(*result);
                self.show_mapping(cx);
            }
            SheetEvent::Reply(_, QueryReply::ItemsImported(result)) => {
                let count = [("count", &*result.items.to_string())];
                let message = localize_with_args(cx.model.locale(), "import-finished", &count);
                cx.notify(NoticeKind::Info, message, "");
                cx.close();
            }
            SheetEvent::Failed(..) => self.show_mapping(cx),
            _ => {}
        }
    }
}
