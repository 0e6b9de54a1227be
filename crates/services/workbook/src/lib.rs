//! Converts an Excel workbook to CSV, so that both formats follow the same rules.

use std::borrow::Cow;
use std::collections::BTreeMap;
use std::io::Cursor;

use calamine::{Data, Reader, Xlsx};

/// A workbook is compressed, so a small file may expand without bound.
const TEXT_BYTES_MAX: usize = 128 * 1024 * 1024;
const ROWS_MAX: u32 = 1 << 20;
const COLUMNS_MAX: u32 = 256;

/// Converts the sheet of items, or else the first sheet. Each row keeps its number.
///
/// Any file that is not a readable workbook is returned unchanged, for the importer to read or refuse.
pub fn to_csv(file: &[u8]) -> Cow<'_, [u8]> {
    let Some(rows) = read_rows(file) else {
        return Cow::Borrowed(file);
    };

    // A title above the table is not its header.
    let table = rows.into_iter().skip_while(|(_, cells)| cells.len() < 2);
    let mut csv = String::new();
    let mut line = 0;
    let mut header_width = None;
    for (row, cells) in table {
        csv.extend((line..row).map(|_| '\n'));
        line = row;

        let width = cells.keys().next_back().map_or(0, |last| last + 1);
        let columns = 0..width.max(*header_width.get_or_insert(width));
        let texts = columns.map(|column| cells.get(&column).map_or("", String::as_str));
        csv += &Vec::from_iter(texts).join(",");
    }
    Cow::Owned(csv.into_bytes())
}

/// Returns the quoted text of each filled cell, by row and column.
fn read_rows(file: &[u8]) -> Option<BTreeMap<u32, BTreeMap<u32, String>>> {
    if !file.starts_with(b"PK") {
        return None;
    }

    let mut workbook = Xlsx::new(Cursor::new(file)).ok()?;
    let names = workbook.sheet_names();
    let items = names
        .iter()
        .find(|name| ["Items", "Products"].contains(&name.as_str()));
    let mut cells = workbook
        .worksheet_cells_reader(items.or(names.first())?)
        .ok()?;

    let mut rows = BTreeMap::<u32, BTreeMap<u32, String>>::new();
    let mut bytes = 0;
    while let Some((cell, style)) = cells.next_cell_with_style_id().ok()? {
        let (row, column) = cell.get_position();
        let format = cells
            .styles()
            .get(style)
            .and_then(|it| it.number_format.as_ref());
        let format = format.map_or("", |it| it.format_code.as_str());
        let text = cell_text(cell.get_value().clone().into(), format);
        if text.is_empty() {
            continue;
        }

        bytes += text.len() + size_of::<String>();
        if bytes > TEXT_BYTES_MAX || row >= ROWS_MAX || column >= COLUMNS_MAX {
            return None;
        }
        let text = text.replace('"', "\"\"").replace(char::is_control, " ");
        rows.entry(row)
            .or_default()
            .insert(column, format!("\"{text}\""));
    }
    Some(rows)
}

/// Returns a cell's text. Of its number format, only a percent sign, cents and leading zeros matter.
fn cell_text(value: Data, format: &str) -> String {
    match value {
        Data::Float(number) if format.ends_with("0%") => {
            format!("{}%", (number * 1e6).round() / 1e4)
        }
        Data::Float(number)
            if (2..=20).contains(&format.len()) && format.bytes().all(|it| it == b'0') =>
        {
            format!("{number:0width$}", width = format.len())
        }
        Data::Float(number) if number.fract() != 0.0 => {
            // A formula's result, such as 3.2890000000000006, is rounded to cents if it is shown that way.
            let shows_cents = format.contains("0.00") && !format.contains("0.000");
            let scale = if shows_cents { 1e2 } else { 1e4 };
            let text = ((number * scale).round() / scale).to_string();

            // Three decimals could be mistaken for a group of thousands.
            match text.split_once('.') {
                Some((_, decimals)) if decimals.len() == 3 => text + "0",
                _ => text,
            }
        }
        Data::DateTime(time) => {
            let (year, month, day, hour, minute, ..) = time.to_ymd_hms_milli();
            format!("{year}-{month:02}-{day:02}T{hour:02}:{minute:02}").replace("T00:00", "")
        }
        other => other.to_string(),
    }
}

#[cfg(test)]
mod tests {
    #[test]
    fn cells_are_read_as_they_are_shown() {
        let csv = super::to_csv(include_bytes!("../items.xlsx"));
        let csv = String::from_utf8_lossy(&csv);
        assert_eq!(
            Vec::from_iter(csv.lines()),
            [
                "",
                "",
                r#""SKU","Name","Barcode","Price","Tax","Brand""#,
                r#""00123","Tea, ""green""","4006381333931","2.3","7%","#
            ]
        );
    }
}
