//! Splits a CSV file into rows and recovers from malformed rows.
//!
//! The `csv` crate is not used because it reads the rest of the file as one cell after an unclosed quote.
//! Here, a row with unbalanced quotes is reported at its first line, and parsing resumes at the next line.
//! Well-formed files are read exactly as the `csv` crate reads them (a test compares the two).

use std::collections::VecDeque;
use std::io::{BufRead, BufReader, Read};

use i18n::{Note, row};
use itertools::Itertools;

use super::ImportProblem;

/// The maximum length of a line, in bytes.
const LINE_BYTES_MAX: usize = 64 * 1024;
/// The maximum number of lines that a row with quoted line breaks may span.
pub(super) const ROW_LINES_MAX: usize = 500;
/// The maximum number of cells in a row, not counting empty ones at its end.
const CELLS_MAX: usize = 1000;

/// A row of raw cells, which are not necessarily UTF-8.
#[derive(Debug)]
pub(super) struct Row {
    /// The 1-based line number at which the row starts.
    pub line: u64,
    pub cells: Vec<Vec<u8>>,
}

impl Row {
    /// Returns whether the cell at `index` is the only non-empty one.
    pub fn has_only_cell(&self, index: usize) -> bool {
        self.cells
            .iter()
            .positions(|cell| !cell.is_empty())
            .eq([index])
    }

    /// Returns whether a cell ends with a quote that was not opened in this row. A digit before it makes it an
    /// inch mark.
    pub fn closes_quote(&self) -> bool {
        let closes = |cell: &Vec<u8>| match &cell[..] {
            [text @ .., b'"'] => {
                !text.contains(&b'"') && !text.last().is_some_and(u8::is_ascii_digit)
            }
            _ => false,
        };
        self.cells.iter().any(closes)
    }

    /// Returns whether a multi-line cell appears to contain other rows. This happens when a quote is left
    /// open and an inch mark (`"`) in a later row closes it.
    ///
    /// A cell is suspect if its lines would form rows with `cells` columns each, and one of the values looks
    /// like an amount.
    pub fn contains_other_rows(&self, cells: usize, delimiter: u8) -> bool {
        let mut long = self
            .cells
            .iter()
            .enumerate()
            .filter(|(_, cell)| cell.contains(&b'\n'));
        long.any(|(index, cell)| {
            let lines = cell.split(|b| *b == b'\n');
            let counts = Vec::from_iter(lines.map(|line| line.split(|b| *b == delimiter).count()));
            let is_amount = |part: &[u8]| part.first().is_some_and(u8::is_ascii_digit) && !part.iter().any(u8::is_ascii_alphabetic);
            matches!(&counts[..], [first, whole @ .., last]
                if *first > 1 && index + first == cells && *last == index + 1 && whole.iter().all(|count| *count == cells))
                && cell.split(|b| [delimiter, b'\n'].contains(b)).any(is_amount)
        })
    }
}

/// A line without its terminator, or the error that occurred while reading it.
pub(super) struct Line {
    number: u64,
    text: Result<Vec<u8>, Note>,
}

pub(super) struct Rows<R> {
    reader: BufReader<R>,
    lines_read: u64,
    /// Lines that were read ahead and pushed back after a row with unbalanced quotes.
    ahead: VecDeque<Line>,
    pub delimiter: u8,
    ended: bool,
}

impl<R: Read> Rows<R> {
    pub fn new(reader: R) -> Rows<R> {
        Rows {
            reader: BufReader::new(reader),
            lines_read: 0,
            ahead: VecDeque::new(),
            delimiter: b',',
            ended: false,
        }
    }

    /// Returns the next raw line without consuming it, so that the delimiter can be detected.
    pub fn peek_line(&mut self) -> Option<&[u8]> {
        let line = self.next_line()?;
        self.ahead.push_front(line);
        self.ahead.front()?.text.as_deref().ok()
    }

    pub fn next_line(&mut self) -> Option<Line> {
        self.ahead.pop_front().or_else(|| self.read_line())
    }

    fn read_line(&mut self) -> Option<Line> {
        if self.ended {
            return None;
        }
        let number = self.lines_read + 1;
        let mut text = Vec::new();
        let limit = LINE_BYTES_MAX as u64 + 1;
        let read = self
            .reader
            .by_ref()
            .take(limit)
            .read_until(b'\n', &mut text);
        let text = match read {
            Err(error) => {
                self.ended = true;
                Err(row::Unreadable { error }.note())
            }
            Ok(0) => {
                self.ended = true;
                return None;
            }
            Ok(_) if text.len() > LINE_BYTES_MAX && text.last() != Some(&b'\n') => {
                // A lasting read error is reported for the next line.
                _ = self.reader.skip_until(b'\n');
                Err(row::LongLine {
                    max: LINE_BYTES_MAX,
                }
                .note())
            }
            Ok(_) => {
                for end in *b"\n\r" {
                    text.pop_if(|last| *last == end);
                }
                Ok(text)
            }
        };
        self.lines_read = number;
        Some(Line { number, text })
    }

    /// Reads the row that starts with the line `text`, consuming more lines until all quotes are closed.
    fn row(&mut self, number: u64, mut text: Vec<u8>) -> Result<Row, ImportProblem> {
        let mut taken = Vec::new();
        let reason = loop {
            match split(&text, self.delimiter) {
                Ok(cells) if cells.iter().skip(CELLS_MAX).any(|cell| !cell.is_empty()) => {
                    break row::TOO_MANY_CELLS;
                }
                Ok(mut cells) => {
                    cells.truncate(CELLS_MAX);
                    cells.shrink_to_fit();
                    return Ok(Row {
                        line: number,
                        cells,
                    });
                }
                Err(QuoteError::Stray) => {
                    break row::STRAY_QUOTE;
                }
                Err(QuoteError::Open) => {}
            }
            let next = if taken.len() + 1 < ROW_LINES_MAX && text.len() < LINE_BYTES_MAX {
                self.next_line()
            } else {
                None
            };
            let Some(next) = next else {
                break row::OPEN_QUOTE;
            };
            if let Ok(more) = &next.text {
                text.push(b'\n');
                text.extend_from_slice(more);
            }
            let damaged = next.text.is_err();
            taken.push(next);
            if damaged {
                break row::OPEN_QUOTE;
            }
        };
        for line in taken.into_iter().rev() {
            self.ahead.push_front(line);
        }
        Err(ImportProblem::for_row(number, reason))
    }
}

impl<R: Read> Iterator for Rows<R> {
    type Item = Result<Row, ImportProblem>;

    /// Returns the next non-empty row.
    fn next(&mut self) -> Option<Self::Item> {
        loop {
            let Line { number, text } = self.next_line()?;
            let first = text.map_err(|message| ImportProblem::for_row(number, message));
            match first.and_then(|first| self.row(number, first)) {
                Ok(row) if row.cells.iter().all(|cell| cell.trim_ascii().is_empty()) => {}
                result => return Some(result),
            }
        }
    }
}

/// The reason why text cannot be parsed as a complete row.
enum QuoteError {
    /// A quoted cell is not closed.
    Open,
    /// Something other than a delimiter follows a closing quote.
    Stray,
}

/// Splits a row into cells (RFC 4180). In a cell that does not start with a quote, a quote is an ordinary
/// character, as in `Nail 3"`.
fn split(text: &[u8], delimiter: u8) -> Result<Vec<Vec<u8>>, QuoteError> {
    let mut cells = Vec::new();
    let mut rest = text;
    loop {
        let (cell, after) = match rest.strip_prefix(b"\"") {
            Some(quoted) => quoted_cell(quoted)?,
            None => {
                let end = rest.iter().position(|b| *b == delimiter);
                let (cell, after) = rest.split_at(end.unwrap_or(rest.len()));
                (cell.to_vec(), after)
            }
        };
        cells.push(cell);
        match after {
            [] => return Ok(cells),
            [first, after @ ..] if *first == delimiter => rest = after,
            _ => return Err(QuoteError::Stray),
        }
    }
}

/// Returns the contents of a quoted cell and the bytes after its closing quote.
fn quoted_cell(mut rest: &[u8]) -> Result<(Vec<u8>, &[u8]), QuoteError> {
    let mut cell = Vec::new();
    loop {
        let end = rest
            .iter()
            .position(|b| *b == b'"')
            .ok_or(QuoteError::Open)?;
        cell.extend_from_slice(&rest[..end]);
        rest = &rest[end + 1..];
        match rest.strip_prefix(b"\"") {
            Some(after) => {
                cell.push(b'"');
                rest = after;
            }
            None => return Ok((cell, rest)),
        }
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    fn render(text: &[u8]) -> Vec<String> {
        Rows::new(text)
            .map(|row| match row {
                Ok(row) => {
                    let mut cells = row.cells.iter().map(|c| String::from_utf8_lossy(c));
                    format!("{}: {}", row.line, cells.join("|"))
                }
                Err(problem) => problem.to_string(),
            })
            .collect()
    }

    fn check(text: &str, expected: &[&str]) {
        assert_eq!(render(text.as_bytes()), expected, "{text:?}");
    }

    #[test]
    fn splits_rows() {
        check("", &[]);
        check("a,b\r\nc,d", &["1: a|b", "2: c|d"]);
        check("a,\n\n,,\n,b\n", &["1: a|", "4: |b"]);
        check("\"a,b\",\"say \"\"hi\"\"\"", &["1: a,b|say \"hi\""]);
        check("Nail 3\",x", &["1: Nail 3\"|x"]);
        check("\"two\nlines\",x\ny,z", &["1: two\nlines|x", "3: y|z"]);
    }

    #[test]
    fn a_damaged_row_does_not_affect_other_rows() {
        let open = "a quote is opened in this row and not closed";
        let stray = "a quoted cell contains a quote: double it, or remove it";
        check(
            "a,b\n1,\"x\n2,y\n3,z",
            &["1: a|b", &format!("line 2: {open}"), "3: 2|y", "4: 3|z"],
        );
        check(
            "1,\"x,2\n2,\"y\",3",
            &[&format!("line 1: {stray}"), "2: 2|y|3"],
        );
        check("1,\"x\"y,2\n2,z", &[&format!("line 1: {stray}"), "2: 2|z"]);
        let long_after = format!("\"x\n{}last,1\n", "row,1\n".repeat(40));
        let rows = render(long_after.as_bytes());
        assert_eq!(rows.len(), 42);
        assert_eq!(rows[0], format!("line 1: {open}"));
        assert_eq!(rows[41], "42: last|1");
    }

    #[test]
    fn skips_an_overlong_line() {
        let mut text = vec![b'x'; 3 * LINE_BYTES_MAX];
        text.extend_from_slice(b"\na,b\n");
        let rows = render(&text);
        assert!(
            rows[0].starts_with("line 1: the line is longer"),
            "{rows:?}"
        );
        assert_eq!(rows[1..], ["2: a|b"]);
    }

    #[test]
    fn a_read_error_ends_the_file_with_a_problem() {
        struct Fails;
        impl Read for Fails {
            fn read(&mut self, _: &mut [u8]) -> std::io::Result<usize> {
                Err(std::io::Error::other("unplugged"))
            }
        }
        let rows = Rows::new(b"a,b\n".chain(Fails)).collect_vec();
        assert!(rows[0].is_ok());
        assert!(rows[1].as_ref().unwrap_err().message.contains("unplugged"));
        assert_eq!(rows.len(), 2);
    }

    proptest! {
        #[test]
        fn matches_the_csv_crate_on_well_formed_rows(
            rows in prop::collection::vec(
                prop::collection::vec("[a,\" é\n]{0,6}", 2..5), 0..8)
        ) {
            let mut writer = csv::WriterBuilder::new().flexible(true).from_writer(Vec::new());
            for row in &rows {
                writer.write_record(row).unwrap();
            }
            let text = writer.into_inner().unwrap();
            let filled = |row: &&Vec<String>| {
                row.iter().any(|c| !c.as_bytes().trim_ascii().is_empty())
            };
            let expected: Vec<&Vec<String>> = rows.iter().filter(filled).collect();
            let got: Vec<Vec<String>> = Rows::new(text.as_slice())
                .map(|row| {
                    let cells = row.unwrap().cells.into_iter();
                    cells.map(|cell| String::from_utf8(cell).unwrap()).collect()
                })
                .collect();
            prop_assert_eq!(got.iter().collect_vec(), expected);
        }
    }
}
