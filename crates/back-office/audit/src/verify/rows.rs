//! Iterates over the rows of a state table, and finds the tables in which two states differ.

use std::cmp::Ordering;

use ledger::{Row, Table, TableError, Tables, stored_hash};

/// The number of rows to read at a time.
const PAGE_ROWS: usize = 1_000;

/// The rows of a table in key order.
pub struct Rows<'a> {
    tables: &'a dyn Tables,
    table: Table,
    page: std::vec::IntoIter<Row>,
    /// The key at which the next page starts, or `None` after the last page.
    from: Option<Vec<u8>>,
}

impl<'a> Rows<'a> {
    pub fn new(tables: &'a dyn Tables, table: Table) -> Rows<'a> {
        Rows {
            tables,
            table,
            page: Vec::new().into_iter(),
            from: Some(Vec::new()),
        }
    }
}

impl Iterator for Rows<'_> {
    type Item = Result<Row, TableError>;

    fn next(&mut self) -> Option<Self::Item> {
        if let Some(row) = self.page.next() {
            return Some(Ok(row));
        }
        let from = self.from.take()?;
        match self.tables.scan(self.table, &from, PAGE_ROWS) {
            Ok(rows) => {
                if let (Some((key, _)), PAGE_ROWS) = (rows.last(), rows.len()) {
                    self.from = Some([key.as_slice(), &[0]].concat());
                }
                self.page = rows.into_iter();
                self.page.next().map(Ok)
            }
            Err(error) => Some(Err(error)),
        }
    }
}

/// Compares two states and counts the rows that differ in each table. Rows that store state hashes are
/// ignored.
pub fn differing_tables(
    left: &dyn Tables,
    right: &dyn Tables,
) -> Result<Vec<(Table, u64)>, TableError> {
    let hash_rows = u64::from(stored_hash(left)? != stored_hash(right)?);
    let mut differing = Vec::new();
    for table in Table::ALL.into_iter().filter(|t| *t != Table::HashAt) {
        let rows = count_differing_rows(Rows::new(left, table), Rows::new(right, table))?;
        // The latest state hash is stored as a row in the `Meta` table, so exclude that row from the count.
        let rows = match table {
            Table::Meta => rows.saturating_sub(hash_rows),
            _ => rows,
        };
        if rows > 0 {
            differing.push((table, rows));
        }
    }
    Ok(differing)
}

fn count_differing_rows(mut left: Rows<'_>, mut right: Rows<'_>) -> Result<u64, TableError> {
    let mut a = left.next().transpose()?;
    let mut b = right.next().transpose()?;
    let mut differing = 0;
    loop {
        let order = match (&a, &b) {
            (None, None) => return Ok(differing),
            (Some(_), None) => Ordering::Less,
            (None, Some(_)) => Ordering::Greater,
            (Some((left, _)), Some((right, _))) => left.cmp(right),
        };
        differing += u64::from(a != b);
        if order.is_le() {
            a = left.next().transpose()?;
        }
        if order.is_ge() {
            b = right.next().transpose()?;
        }
    }
}
