//! Converts an Excel workbook to CSV, so that both formats follow the same rules.

use std::borrow::Cow;
use std::io::{self, BufReader, Cursor, Read};

use calamine::{Data, Reader, Xlsx};
use quick_xml::events::Event;

/// The maximum size of the CSV text. Cells can share their texts, so a small file may expand without bound.
const TEXT_BYTES_MAX: usize = 64 * 1024 * 1024;
/// The maximum unpacked size of all parts. Sheets are read as streams.
const UNPACKED_BYTES_MAX: u64 = 128 * 1024 * 1024;
/// The maximum unpacked size of the shared texts, which take up to five times as much memory.
const SHARED_TEXT_BYTES_MAX: u64 = 24 * 1024 * 1024;
/// The maximum unpacked size of any other XML part. Styles take a hundred times as much memory.
const OTHER_XML_BYTES_MAX: u64 = 1024 * 1024;
/// The maximum size of the XML of one cell, which takes several times as much memory.
const CELL_XML_BYTES_MAX: u64 = 4 * 1024 * 1024;
const XML_DEPTH_MAX: usize = 64;
/// Excel allows 32,767 characters.
const CELL_BYTES_MAX: usize = 128 * 1024;
const ROWS_MAX: u32 = 1 << 20;
const COLUMNS_MAX: u32 = 256;

/// Converts the sheet of items, or else the first sheet. Each row keeps its number.
///
/// Any file that is not a readable workbook is returned unchanged, for the importer to read or refuse.
pub fn to_csv(file: &[u8]) -> Cow<'_, [u8]> {
    if file.starts_with(b"PK")
        && fits_in_memory(file) == Some(true)
        && let Some(csv) = read_sheet(file)
    {
        return Cow::Owned(csv.into_bytes());
    }
    Cow::Borrowed(file)
}

/// Unpacks each part without keeping it, because the sizes that an archive states may be false.
fn fits_in_memory(file: &[u8]) -> Option<bool> {
    let mut archive = zip::ZipArchive::new(Cursor::new(file)).ok()?;
    let mut left = UNPACKED_BYTES_MAX;

    for index in 0..archive.len() {
        let part = archive.by_index(index).ok()?;
        let path = String::from_utf8_lossy(part.name_raw()).to_lowercase();
        let limit = match path.rsplit(['/', '\\']).next()? {
            name if name.starts_with("sharedstrings") => SHARED_TEXT_BYTES_MAX,
            name if name.ends_with(".rels") => OTHER_XML_BYTES_MAX,
            name if ["styles", "workbook", "theme"]
                .iter()
                .any(|it| name.starts_with(it)) =>
            {
                OTHER_XML_BYTES_MAX
            }
            _ => left,
        };

        let limit = limit.min(left);
        let size = io::copy(&mut part.take(limit + 1), &mut io::sink()).ok()?;
        if size > limit {
            return Some(false);
        }
        left -= size;

        // Any part can be named as a sheet. One that is no larger than the file, such as a photo, does no harm.
        if size > CELL_XML_BYTES_MAX.max(file.len() as u64)
            && !has_small_cells(archive.by_index(index).ok()?)
        {
            return Some(false);
        }
    }
    Some(true)
}

/// Returns whether a part is well-formed XML in which no cell, tag or text exceeds [`CELL_XML_BYTES_MAX`].
fn has_small_cells(part: impl Read) -> bool {
    let mut xml = quick_xml::Reader::from_reader(BufReader::new(part).take(CELL_XML_BYTES_MAX));
    let mut buffer = Vec::new();
    // For each open element, whether it is a cell.
    let mut open = Vec::new();

    loop {
        buffer.clear();
        match xml.read_event_into(&mut buffer) {
            Ok(Event::Start(tag)) => open.push(tag.local_name().as_ref() == b"c"),
            Ok(Event::End(_)) => _ = open.pop(),
            Ok(Event::Eof) => return true,
            Ok(_) => {}
            Err(_) => return false,
        }

        if xml.get_ref().limit() == 0 || open.len() > XML_DEPTH_MAX {
            return false;
        }
        if !open.contains(&true) {
            xml.get_mut().set_limit(CELL_XML_BYTES_MAX);
        }
    }
}

/// CSV text, which receives the rows of a sheet in order.
#[derive(Default)]
struct Table {
    csv: String,
    line: u32,
    header_width: Option<usize>,
}

impl Table {
    /// Appends a row of quoted cells.
    fn push(&mut self, row: u32, mut cells: Vec<String>) {
        // A title above the table is not its header.
        let filled = cells.iter().filter(|it| !it.is_empty()).count();
        if filled == 0 || (filled == 1 && self.header_width.is_none()) {
            return;
        }

        let width = *self.header_width.get_or_insert(cells.len());
        cells.resize(width.max(cells.len()), String::new());
        self.csv.extend((self.line..row).map(|_| '\n'));
        self.line = row;
        self.csv += &cells.join(",");
    }
}

fn read_sheet(file: &[u8]) -> Option<String> {
    let mut workbook = Xlsx::new(Cursor::new(file)).ok()?;
    let names = workbook.sheet_names();
    let items = names
        .iter()
        .find(|name| ["Items", "Products"].contains(&name.as_str()));
    let mut cells = workbook
        .worksheet_cells_reader(items.or(names.first())?)
        .ok()?;

    let mut table = Table::default();
    let mut current = (0, Vec::<String>::new());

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

        if row > current.0 {
            table.push(current.0, std::mem::take(&mut current.1));
            current.0 = row;
        }
        let is_too_large = table.csv.len() > TEXT_BYTES_MAX || text.len() > CELL_BYTES_MAX;
        if is_too_large || row < current.0 || row >= ROWS_MAX || column >= COLUMNS_MAX {
            return None;
        }

        let text = text.replace('"', "\"\"").replace(char::is_control, " ");
        let cells = &mut current.1;
        cells.resize(cells.len().max(column as usize + 1), String::new());
        cells[column as usize] = format!("\"{text}\"");
    }

    table.push(current.0, current.1);
    Some(table.csv)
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

#[cfg(test)]
mod limits {
    use std::io::Write;

    use super::*;

    #[test]
    fn a_part_that_unpacks_to_too_much_is_not_parsed() {
        for (name, bytes, fits) in [
            ("xl/styles.xml", 1 << 10, true),
            ("xl/styles.xml", 2 << 20, false),
            ("worksheets/Styles.xml", 2 << 20, false),
            ("xl/worksheets/sheet1.xml", 2 << 20, true),
            ("xl/sharedStrings.xml", 25 << 20, false),
        ] {
            let mut archive = zip::ZipWriter::new(Cursor::new(Vec::new()));
            archive
                .start_file(name, zip::write::SimpleFileOptions::default())
                .unwrap();
            archive.write_all(&vec![b' '; bytes]).unwrap();

            let file = archive.finish().unwrap().into_inner();
            assert_eq!(
                fits_in_memory(&file),
                Some(fits),
                "{name} with {bytes} bytes"
            );
        }
    }

    #[test]
    fn a_large_sheet_must_consist_of_small_cells() {
        let run = format!("<r><t>{}</t></r>", "x".repeat(1000));
        for (before, repeated, after, fits) in [
            ("<row>", format!("<c><is>{run}</is></c>"), "</row>", true),
            ("<c><is>", run.clone(), "</is></c>", false),
            ("<c><is></c>", run.clone(), "</is>", false),
            ("<c><is>", format!("<!--</c>-->{run}"), "</is></c>", false),
            ("<v>", "x".repeat(1000), "</v>", false),
            ("", "<a>".repeat(300), "", false),
        ] {
            let xml = format!("{before}{}{after}", repeated.repeat(5000));
            assert_eq!(
                has_small_cells(xml.as_bytes()),
                fits,
                "{before}{repeated:.30}"
            );
        }
    }
}
