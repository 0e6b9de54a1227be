//! Imports items from a file: choose the file, review the column mapping, and run the import.

use api::{ItemImport, Query};
use catalog::{ColumnMap, ColumnMapping};

use crate::panel::{ListRow, RowAction};
use crate::state::Model;
use crate::texts::localize_with_args;

/// The fields that a column can be mapped to, each with the message id of its label.
const FIELDS: [(&str, &str); 10] = [
    ("description", "ask-name"),
    ("price", "field-price"),
    ("gtin", "field-barcode"),
    ("item_id", "field-number"),
    ("department", "field-department"),
    ("tax", "field-tax"),
    ("stock", "do-stock"),
    ("option", "field-option"),
    ("age_min", "field-age"),
    ("", "field-none"),
];

fn row(title: &str, detail: &str, action: RowAction) -> ListRow {
    ListRow {
        title: title.to_owned(),
        detail: detail.to_owned(),
        amount: String::new(),
        action,
    }
}

fn import(file: &str, map: ColumnMap, dry_run: bool) -> RowAction {
    RowAction::Import(Box::new(Query::ImportItems {
        file: file.to_owned(),
        map,
        dry_run,
    }))
}

pub(super) fn file_rows(model: &Model, files: &[String]) -> Vec<ListRow> {
    let rows = files.iter().map(|file| {
        let (dir, name) = file.rsplit_once(['/', '\\']).unwrap_or(("", file));
        row(name, dir, import(file, ColumnMap::new(), true))
    });
    let again = row(
        model.localize("goods-again"),
        model.localize("goods-where"),
        RowAction::Import(Box::new(Query::ItemFiles)),
    );
    rows.chain([again]).collect()
}

/// Builds the rows of the import preview: the import button, any warnings, and then the file's columns.
/// Mapped columns are listed first.
pub(super) fn preview_rows(model: &Model, preview: &ItemImport) -> Vec<ListRow> {
    let count =
        |id, count: u64| localize_with_args(model.language(), id, &[("count", &count.to_string())]);
    let map: ColumnMap = preview
        .columns
        .iter()
        .map(|used| (used.column.clone(), used.field.clone()))
        .collect();
    let mut rows = vec![match preview.items {
        0 => row(model.localize("goods-say-columns"), "", RowAction::Nothing),
        items => row(
            &count("goods-import", items),
            &count("goods-left-out", preview.rows_skipped),
            import(&preview.file, map.clone(), false),
        ),
    }];
    if let Some(first) = preview.remarks.first() {
        rows.push(row(
            &count("goods-remarks", preview.remarks.len() as u64),
            first,
            RowAction::ShowText(wrap_remarks(&preview.remarks)),
        ));
    }
    let mut columns: Vec<&ColumnMapping> = preview.columns.iter().collect();
    columns.sort_by_key(|used| used.field.is_empty());
    for used in columns {
        let choices = FIELDS.map(|(field, name)| {
            let mut map = map.clone();
            map.values_mut()
                .filter(|other| *other == field)
                .for_each(String::clear);
            map.insert(used.column.clone(), field.to_owned());
            row(
                model.localize(name),
                &used.column,
                import(&preview.file, map, true),
            )
        });
        let named = FIELDS
            .iter()
            .find(|(field, _)| *field == used.field.trim_end_matches("_flag"));
        let amount = named.map_or(used.field.replace('_', " "), |(_, name)| {
            model.localize(name).to_owned()
        });
        rows.push(ListRow {
            amount,
            ..row(
                &used.column,
                &used.example,
                RowAction::OpenList(choices.into()),
            )
        });
    }
    rows
}

/// Wraps the remarks to the width of a printed report.
fn wrap_remarks(remarks: &[String]) -> String {
    let mut lines = Vec::new();
    for remark in remarks {
        let mut line = String::new();
        for word in remark.split_inclusive(' ') {
            if line.len() + word.len() > devices::RECEIPT_COLUMNS {
                lines.push(std::mem::take(&mut line));
            }
            line.push_str(word);
        }
        lines.extend([line, String::new()]);
    }
    lines.join("\n")
}
