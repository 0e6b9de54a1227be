//! Goods from a file: choose it, check what its columns mean, import it.

use api::{GoodsImport, Query};
use catalog::{ColumnMap, ColumnUse};

use crate::model::Model;
use crate::panel::{ListRow, Pick};
use crate::words::fill;

/// What a column can be set to here, with the id of its name.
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

fn row(title: &str, detail: &str, pick: Pick) -> ListRow {
    ListRow {
        title: title.to_owned(),
        detail: detail.to_owned(),
        amount: String::new(),
        pick,
    }
}

fn import(file: &str, map: ColumnMap, dry_run: bool) -> Pick {
    Pick::Goods(Box::new(Query::ImportGoods {
        file: file.to_owned(),
        map,
        dry_run,
    }))
}

pub(super) fn file_rows(model: &Model, files: &[String]) -> Vec<ListRow> {
    let rows = files.iter().map(|file| {
        let (folder, name) = file.rsplit_once(['/', '\\']).unwrap_or(("", file));
        row(name, folder, import(file, ColumnMap::new(), true))
    });
    let again = row(
        model.say("goods-again"),
        model.say("goods-where"),
        Pick::Goods(Box::new(Query::GoodsFiles)),
    );
    rows.chain([again]).collect()
}

/// The key that imports, what there is to know first, and the columns: those in use before the others.
pub(super) fn preview_rows(model: &Model, goods: &GoodsImport) -> Vec<ListRow> {
    let count = |id, count: u64| fill(model.language(), id, &[("count", &count.to_string())]);
    let map: ColumnMap = goods
        .columns
        .iter()
        .map(|used| (used.column.clone(), used.field.clone()))
        .collect();
    let mut rows = vec![match goods.items {
        0 => row(model.say("goods-say-columns"), "", Pick::Nothing),
        items => row(
            &count("goods-import", items),
            &count("goods-left-out", goods.rows_left_out),
            import(&goods.file, map.clone(), false),
        ),
    }];
    if let Some(first) = goods.remarks.first() {
        rows.push(row(
            &count("goods-remarks", goods.remarks.len() as u64),
            first,
            Pick::Read(wrapped(&goods.remarks)),
        ));
    }
    let mut columns: Vec<&ColumnUse> = goods.columns.iter().collect();
    columns.sort_by_key(|used| used.field.is_empty());
    for used in columns {
        let choices = FIELDS.map(|(field, name)| {
            let mut map = map.clone();
            map.values_mut()
                .filter(|other| *other == field)
                .for_each(String::clear);
            map.insert(used.column.clone(), field.to_owned());
            row(
                model.say(name),
                &used.column,
                import(&goods.file, map, true),
            )
        });
        let named = FIELDS
            .iter()
            .find(|(field, _)| *field == used.field.trim_end_matches("_flag"));
        let amount = named.map_or(used.field.replace('_', " "), |(_, name)| {
            model.say(name).to_owned()
        });
        rows.push(ListRow {
            amount,
            ..row(&used.column, &used.example, Pick::Among(choices.into()))
        });
    }
    rows
}

/// As narrow as a report.
fn wrapped(remarks: &[String]) -> String {
    let mut lines = Vec::new();
    for remark in remarks {
        let mut line = String::new();
        for word in remark.split_inclusive(' ') {
            if line.len() + word.len() > devices::COLUMNS {
                lines.push(std::mem::take(&mut line));
            }
            line.push_str(word);
        }
        lines.extend([line, String::new()]);
    }
    lines.join("\n")
}
