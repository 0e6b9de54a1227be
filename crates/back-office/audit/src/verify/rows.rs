//! Finds the tables in which two states differ.

use std::cmp::Ordering;

use ledger::{Rows, Table, TableError, Tables, stored_hash};

/// Compares two states and describes how many rows differ in each table. Rows that store state hashes are
/// ignored.
pub fn differing_tables(left: &dyn Tables, right: &dyn Tables) -> Result<Vec<String>, TableError> {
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
            differing.push(format!("{table:?} {rows}"));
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
