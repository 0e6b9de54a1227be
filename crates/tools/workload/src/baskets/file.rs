//! Reads baskets from a plain or gzipped CSV file with one row per basket line.
//!
//! A line's price is exactly the amount paid plus the store's discount (`sales_value` + `retail_disc`). If
//! any row cannot be rung up, the whole file is rejected. Skipping the row would make the sales total differ
//! from the file's total.

use std::collections::BTreeMap;
use std::io::Read;

use csv::{ReaderBuilder, StringRecord, Trim};
use flate2::read::MultiGzDecoder;
use money::{Currency, Money};

use crate::baskets::basket::{LineAmount, ShoppingTrip, TripLine};

/// The maximum number of pieces on one line. A larger number is a typo or a fuel sale.
const PIECES_MAX: u32 = 1000;
/// The maximum number of problems to report. If a whole file is malformed, the first few problems are enough
/// to diagnose it.
const PROBLEMS_MAX: usize = 20;

const COLUMNS: [&str; 5] = [
    "basket_id",
    "product_id",
    "quantity",
    "sales_value",
    "retail_disc",
];

/// The baskets in a file, in order of first appearance.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct BasketFile {
    pub baskets: Vec<ShoppingTrip>,
    /// The total of all lines.
    pub expected_total: Money,
    /// The number of lines in all baskets.
    pub lines: usize,
}

/// Reads the baskets in a file, interpreting amounts in `currency`. On failure, returns at most 20 problems,
/// each of which starts with its 1-based line number.
pub fn read_baskets(bytes: &[u8], currency: Currency) -> Result<BasketFile, Vec<String>> {
    const GZIP: [u8; 2] = [0x1f, 0x8b];
    if bytes.starts_with(&GZIP) {
        read(MultiGzDecoder::new(bytes), currency)
    } else {
        read(bytes, currency)
    }
}

fn read(reader: impl Read, currency: Currency) -> Result<BasketFile, Vec<String>> {
    let mut rows = ReaderBuilder::new().trim(Trim::All).from_reader(reader);
    let header = rows
        .headers()
        .map_err(|error| vec![unreadable_row(1, &error)])?;
    let columns = columns(header).map_err(|problem| vec![problem])?;

    let mut baskets: Vec<ShoppingTrip> = Vec::new();
    let mut places = BTreeMap::new();
    let mut problems = Vec::new();
    for row in rows.records() {
        if problems.len() >= PROBLEMS_MAX {
            break;
        }
        let read = match &row {
            Ok(row) => line(row, &columns, currency),
            Err(error) => Err(unreadable_row(0, error)),
        };
        match read {
            Ok((id, line)) => {
                let place = *places.entry(id.clone()).or_insert(baskets.len());
                if place == baskets.len() {
                    baskets.push(ShoppingTrip {
                        id,
                        ..ShoppingTrip::default()
                    });
                }
                baskets[place].lines.push(line);
            }
            Err(problem) => problems.push(problem),
        }
    }
    if baskets.is_empty() && problems.is_empty() {
        problems.push("line 1: the file contains no baskets".to_owned());
    }
    if problems.is_empty() {
        Ok(BasketFile {
            expected_total: baskets
                .iter()
                .filter_map(ShoppingTrip::expected_total)
                .fold(Money::zero(currency), |sum, amount| sum + amount),
            lines: baskets.iter().map(|basket| basket.lines.len()).sum(),
            baskets,
        })
    } else {
        Err(problems)
    }
}

fn unreadable_row(row: u64, error: &csv::Error) -> String {
    let row = error.position().map_or(row, csv::Position::line);
    format!("line {row}: the row cannot be read: {error}")
}

/// Returns the position of each of [`COLUMNS`] in the header.
fn columns(header: &StringRecord) -> Result<[usize; COLUMNS.len()], String> {
    let mut found = [0; COLUMNS.len()];
    for (place, name) in found.iter_mut().zip(COLUMNS) {
        *place = header
            .iter()
            .position(|title| title == name)
            .ok_or_else(|| {
                let needed = COLUMNS.join(", ");
                format!("line 1, {name}: the column is missing: a basket file needs {needed}")
            })?;
    }
    Ok(found)
}

fn line(
    row: &StringRecord,
    columns: &[usize; COLUMNS.len()],
    currency: Currency,
) -> Result<(String, TripLine), String> {
    let at = row.position().map_or(0, csv::Position::line);
    let problem =
        |column: usize, message: String| format!("line {at}, {}: {message}", COLUMNS[column]);
    let text = |column: usize| row.get(columns[column]).unwrap_or_default();
    let amount = |column: usize| match text(column) {
        "" => Ok(Money::zero(currency)),
        text => Money::parse(text, currency).map_err(|e| problem(column, e.to_string())),
    };
    for column in [0, 1] {
        if text(column).is_empty() {
            return Err(problem(column, "the value is empty".to_owned()));
        }
    }
    let Ok(pieces @ 1..=PIECES_MAX) = text(2).parse::<u32>() else {
        let message = format!("'{}' is not a whole number from 1 to {PIECES_MAX}", text(2));
        return Err(problem(2, message));
    };
    let extended = amount(3)? + amount(4)?;
    if extended.is_negative() {
        return Err(problem(3, format!("the line total {extended} is negative")));
    }
    let line = TripLine {
        code: text(1).to_owned(),
        quantity: LineAmount::Pieces(pieces),
        extended: Some(extended),
    };
    Ok((text(0).to_owned(), line))
}

#[cfg(test)]
mod tests {
    use super::*;
    use flate2::Compression;
    use flate2::write::GzEncoder;
    use itertools::Itertools;
    use std::io::Write;

    const HEADER: &str = "basket_id,household_id,store_id,transaction_timestamp,product_id,\
                          quantity,sales_value,retail_disc,coupon_disc,coupon_match_disc\n";

    fn check(rows: &str, expected: Result<&str, &str>) {
        let text = format!("{HEADER}{rows}");
        let shown = match read_baskets(text.as_bytes(), Currency::USD) {
            Ok(file) => {
                let mut baskets = file.baskets.iter().map(|basket| {
                    let mut lines = basket.lines.iter().map(|line| {
                        format!(
                            "{} {:?} {}",
                            line.code,
                            line.quantity,
                            line.extended.unwrap()
                        )
                    });
                    format!("{}: {}", basket.id, lines.join(", "))
                });
                let baskets = baskets.join("; ");
                Ok(format!(
                    "{baskets} = {} in {}",
                    file.expected_total, file.lines
                ))
            }
            Err(problems) => Err(problems.join("; ")),
        };
        let shown = shown.as_deref().map_err(String::as_str);
        assert_eq!(shown, expected);
    }

    #[test]
    fn rows_become_baskets() {
        check(
            "1,8,3,2017-01-01 18:24:46,852856,2,7.38,0.0,0.0,0.0\n\
             1,8,3,2017-01-01 18:24:46,899814,1,3.77,0.22,0.0,0.0\n\
             2,9,3,2017-01-01 18:30:00,852856,1,3.69,,0,0\n\
             1,8,3,2017-01-01 18:24:46,948420,1,0.82,0.07,0.0,0.0\n",
            Ok(
                "1: 852856 Pieces(2) 7.38, 899814 Pieces(1) 3.99, 948420 Pieces(1) 0.89; \
                 2: 852856 Pieces(1) 3.69 = 15.95 in 4",
            ),
        );
    }

    #[test]
    fn errors_report_their_line_and_column() {
        check("", Err("line 1: the file contains no baskets"));
        check(
            "1,8,3,x,852856,0,7.38,0.0,0.0,0.0\n1,8,3,x,,1,7.38,0.0,0.0,0.0\n",
            Err(
                "line 2, quantity: '0' is not a whole number from 1 to 1000; \
                 line 3, product_id: the value is empty",
            ),
        );
        check(
            "1,8,3,x,852856,1,7.385,0.0,0.0,0.0\n1,8,3,x,852856,1,-1.00,0.5,0.0,0.0\n",
            Err(
                "line 2, sales_value: '7.385' has more than 2 decimal places, the maximum for \
                 USD; line 3, sales_value: the line total -0.50 is negative",
            ),
        );
    }

    #[test]
    fn a_header_without_a_column_is_refused() {
        let problems = read_baskets(b"basket_id,quantity\n1,1\n", Currency::USD).unwrap_err();
        assert!(problems[0].starts_with("line 1, product_id:"));
    }

    #[test]
    fn reads_gzipped_files() {
        let text = format!("{HEADER}1,8,3,x,852856,2,7.38,0.0,0.0,0.0\n");
        let mut packed = GzEncoder::new(Vec::new(), Compression::fast());
        packed.write_all(text.as_bytes()).unwrap();
        let packed = packed.finish().unwrap();
        let plain = read_baskets(text.as_bytes(), Currency::USD);
        assert_eq!(read_baskets(&packed, Currency::USD), plain);
        assert!(read_baskets(&packed[..packed.len() / 2], Currency::USD).is_err());
    }
}
