//! Converts an Excel workbook to CSV, so that both formats follow the same rules.
//!
//! A workbook is untrusted, and is read in the process that sells. At most six of its parts are unpacked, each once,
//! as a stream, and up to a named maximum. No size or count that it declares is believed. The memory in use is that
//! of the shared texts, one row and the CSV text, and stays below 200 MB.

mod archive;
mod book;
mod format;
#[cfg(test)]
mod tests;
mod text;

use std::borrow::Cow;

use archive::{Archive, Attributes, Node};
use book::Book;
use text::TextReader;

const FILE_BYTES_MAX: usize = 256 * 1024 * 1024;
/// The maximum unpacked size of the sheet.
const SHEET_BYTES_MAX: u64 = 128 * 1024 * 1024;
/// The maximum size of the CSV text, and of all cells together. Cells can share their texts, so a small file may
/// expand without bound.
const TEXT_BYTES_MAX: usize = 64 * 1024 * 1024;
const ROWS_MAX: u32 = 1 << 20;
const COLUMNS_MAX: u32 = 256;

/// Converts the sheet of items, or else the first sheet. Each row keeps its number.
///
/// Any file that is not a readable workbook is returned unchanged, for the importer to read or refuse.
pub fn to_csv(file: &[u8]) -> Cow<'_, [u8]> {
    if file.starts_with(b"PK")
        && file.len() <= FILE_BYTES_MAX
        && let Some(csv) = read_sheet(file)
    {
        return Cow::Owned(csv.into_bytes());
    }
    Cow::Borrowed(file)
}

fn read_sheet(file: &[u8]) -> Option<String> {
    let mut archive = Archive::open(file)?;
    let book = Book::read(&mut archive)?;

    let mut table = None;
    let mut cell = Cell::default();
    let mut value = TextReader::default();

    archive.read(book.sheet, SHEET_BYTES_MAX, |node| {
        match (node, &mut table) {
            (Node::Start("sheetData", _), None) => table = Some(Table::default()),
            (Node::Start("row", attributes), Some(_)) => {
                if let Some(number) = attributes.get("r") {
                    cell.row = parse_row(&number)?;
                }
            }
            (Node::End("row"), Some(_)) => {
                cell.row = cell.row.checked_add(1)?;
                cell.column = 0;
            }
            (Node::Start("c", attributes), Some(_)) => cell.start(attributes)?,
            (Node::End("c"), Some(table)) => {
                table.set(cell.row, cell.column, &cell.text(&value.take(), &book)?)?;
                cell.column = cell.column.checked_add(1)?;
            }
            (_, Some(_)) => value.visit(node)?,
            (_, None) => {}
        }
        Some(())
    })?;

    let mut table = table?;
    table.end_row()?;
    Some(table.csv)
}

/// The cell that is being read. One that does not state its position follows the previous one.
#[derive(Default)]
struct Cell {
    row: u32,
    column: u32,
    kind: Option<String>,
    style: Option<usize>,
}

impl Cell {
    fn start(&mut self, attributes: Attributes<'_>) -> Option<()> {
        if let Some(place) = attributes.get("r") {
            let (letters, digits) = place.split_at(place.find(|it: char| it.is_ascii_digit())?);
            self.row = parse_row(digits)?;
            self.column = parse_column(letters)?;
        }

        self.kind = attributes.get("t");
        self.style = attributes.get("s").and_then(|it| it.parse().ok());
        Some(())
    }

    /// Returns the text that the cell shows for its stored value.
    fn text(&self, value: &str, book: &Book) -> Option<String> {
        let trimmed = value.trim_ascii();
        Some(match self.kind.as_deref() {
            Some("s" | "b") if trimmed.is_empty() => String::new(),
            Some("s") => book.shared.get(trimmed.parse().ok()?)?.to_owned(),
            Some("b") => (!matches!(trimmed, "0" | "false")).to_string(),
            Some("n") | None if let Ok(number) = trimmed.parse() => {
                let format = self.style.and_then(|style| book.formats.get(style));
                format.copied().unwrap_or_default().show(number, book.epoch)
            }
            _ => value.to_owned(),
        })
    }
}

/// Returns the index of a row, which is 0 for `1`.
fn parse_row(digits: &str) -> Option<u32> {
    digits.parse::<u32>().ok()?.checked_sub(1)
}

/// Returns the index of a column, which is 0 for `A`.
fn parse_column(letters: &str) -> Option<u32> {
    let mut number = 0_u32;
    for letter in letters.chars() {
        number = number
            .checked_mul(26)?
            .checked_add(letter.to_digit(36)? - 9)?;
    }
    number.checked_sub(1)
}

/// CSV text, which receives the cells of a sheet row by row.
#[derive(Default)]
struct Table {
    csv: String,
    line: u32,
    header_width: Option<usize>,
    row: u32,
    /// The quoted cells of the current row.
    cells: Vec<String>,
    /// The size of all cells so far, including those that were left out or replaced, which also took time.
    cell_bytes: usize,
}

impl Table {
    fn set(&mut self, row: u32, column: u32, text: &str) -> Option<()> {
        if text.is_empty() {
            return Some(());
        }

        let text = text.replace('"', "\"\"").replace(char::is_control, " ");
        self.cell_bytes += text.len();
        let is_outside = row < self.row || row >= ROWS_MAX || column >= COLUMNS_MAX;
        if is_outside || self.cell_bytes > TEXT_BYTES_MAX {
            return None;
        }

        if row > self.row {
            self.end_row()?;
            self.row = row;
        }

        let column = column as usize;
        self.cells
            .resize(self.cells.len().max(column + 1), String::new());
        self.cells[column] = ["\"", &text, "\""].concat();
        Some(())
    }

    fn end_row(&mut self) -> Option<()> {
        let mut cells = std::mem::take(&mut self.cells);

        // A title above the table is not its header.
        let filled = cells.iter().filter(|it| !it.is_empty()).count();
        if filled == 0 || (filled == 1 && self.header_width.is_none()) {
            return Some(());
        }

        let width = *self.header_width.get_or_insert(cells.len());
        cells.resize(width.max(cells.len()), String::new());
        self.csv.extend((self.line..self.row).map(|_| '\n'));
        self.line = self.row;

        for (column, cell) in cells.into_iter().enumerate() {
            if column > 0 {
                self.csv.push(',');
            }
            self.csv += &cell;
        }
        (self.csv.len() <= TEXT_BYTES_MAX).then_some(())
    }
}
