//! An in-memory overlay of changes on top of read-only tables.

use std::cell::OnceCell;
use std::collections::BTreeMap;
use std::ops::Bound;

use crate::{Result, Row, Table, TableError, Tables};

/// Changed rows by table and key. `None` marks a deleted row.
#[derive(Clone, Debug, Default)]
pub(crate) struct ChangedRows(BTreeMap<Table, BTreeMap<Vec<u8>, Option<Vec<u8>>>>);

impl ChangedRows {
    pub fn get_change(&self, table: Table, key: &[u8]) -> Option<&Option<Vec<u8>>> {
        self.0.get(&table)?.get(key)
    }

    pub fn set(&mut self, table: Table, key: Vec<u8>, value: Option<Vec<u8>>) {
        self.0.entry(table).or_default().insert(key, value);
    }

    pub fn retain_tables(&mut self, keep: impl Fn(Table) -> bool) {
        self.0.retain(|table, _| keep(*table));
    }

    pub fn table_rows(&self, table: Table) -> impl Iterator<Item = (&[u8], Option<&[u8]>)> {
        let rows = self.0.get(&table).into_iter().flatten();
        rows.map(|(key, value)| (key.as_slice(), value.as_deref()))
    }

    pub fn into_rows(self) -> impl Iterator<Item = (Table, Vec<u8>, Option<Vec<u8>>)> {
        let of_table = |(table, rows): (Table, BTreeMap<_, _>)| {
            rows.into_iter()
                .map(move |(key, value)| (table, key, value))
        };
        self.0.into_iter().flat_map(of_table)
    }

    pub fn get(&self, below: &dyn Tables, table: Table, key: &[u8]) -> Result<Option<Vec<u8>>> {
        match self.get_change(table, key) {
            Some(changed) => Ok(changed.clone()),
            None => below.get(table, key),
        }
    }

    /// Scans `below` with the changes applied. The cost depends on the size of the result, not on the number
    /// of changed rows.
    pub fn scan(
        &self,
        below: &dyn Tables,
        table: Table,
        from: &[u8],
        limit: usize,
    ) -> Result<Vec<Row>> {
        let Some(changed) = self.0.get(&table) else {
            return below.scan(table, from, limit);
        };

        let mut changed = changed
            .range::<[u8], _>((Bound::Included(from), Bound::Unbounded))
            .map(|(key, value)| (key.as_slice(), value.as_deref()));
        scan_with_changes(below, &mut changed, table, from, limit)
    }
}

/// Scans `below` as if `changed` had been written to it. `changed` yields the table's changed rows from `from` onward,
/// in key order, with `None` for a deleted one.
///
/// # Errors
///
/// Fails if `below` cannot be read.
pub fn scan_with_changes(
    below: &dyn Tables,
    changed: &mut dyn Iterator<Item = (&[u8], Option<&[u8]>)>,
    table: Table,
    from: &[u8],
    limit: usize,
) -> Result<Vec<Row>> {
    let mut changed = changed.peekable();
    let mut rows: Vec<Row> = Vec::new();
    let mut from = from.to_vec();
    while rows.len() < limit {
        let wanted = limit - rows.len();
        let page = below.scan(table, &from, wanted)?;
        let is_last = page.len() < wanted;
        if let Some((last, _)) = page.last() {
            from = [last.as_slice(), &[0]].concat();
        }

        for (key, value) in page {
            while rows.len() < limit
                && let Some((key, value)) = changed.next_if(|(changed, _)| **changed < *key)
            {
                rows.extend(value.map(|value| (key.to_vec(), value.to_vec())));
            }
            match changed.next_if(|(changed, _)| **changed == *key) {
                Some((_, value)) => rows.extend(value.map(|value| (key, value.to_vec()))),
                None => rows.push((key, value)),
            }
        }

        if is_last {
            let rest = changed.filter_map(|(key, value)| Some((key.to_vec(), value?.to_vec())));
            rows.extend(rest.take(limit.saturating_sub(rows.len())));
            break;
        }
    }

    rows.truncate(limit);
    Ok(rows)
}

/// Tables that buffer writes in memory and leave the underlying tables unchanged.
pub(crate) struct Overlay<'a> {
    below: &'a dyn Tables,
    pub changed: ChangedRows,
    /// The first error from `below`, saved in case the caller ignores it.
    read_error: OnceCell<TableError>,
}

impl<'a> Overlay<'a> {
    pub fn new(below: &'a dyn Tables) -> Overlay<'a> {
        Overlay {
            below,
            changed: ChangedRows::default(),
            read_error: OnceCell::new(),
        }
    }

    /// Returns the buffered writes. Fails if any read from the underlying tables failed.
    pub fn into_changes(self) -> Result<ChangedRows> {
        self.read_error.into_inner().map_or(Ok(self.changed), Err)
    }

    fn save_error(&self, error: &TableError) {
        self.read_error.get_or_init(|| error.clone());
    }
}

impl Tables for Overlay<'_> {
    fn get(&self, table: Table, key: &[u8]) -> Result<Option<Vec<u8>>> {
        let row = self.changed.get(self.below, table, key);
        row.inspect_err(|error| self.save_error(error))
    }

    fn set(&mut self, table: Table, key: &[u8], value: Option<&[u8]>) -> Result<()> {
        let value = value.map(<[u8]>::to_vec);
        self.changed.set(table, key.to_vec(), value);
        Ok(())
    }

    fn scan(&self, table: Table, from: &[u8], limit: usize) -> Result<Vec<Row>> {
        let rows = self.changed.scan(self.below, table, from, limit);
        rows.inspect_err(|error| self.save_error(error))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::MemoryTables;

    #[test]
    fn scanning_an_overlay_matches_scanning_the_written_tables() {
        let mut below = MemoryTables::default();
        for key in [b"b", b"d", b"f", b"h"] {
            below.set(Table::Stock, key, Some(b"old")).unwrap();
        }
        let mut written = below.clone();
        let mut over = Overlay::new(&below);
        let changes: [(&[u8], Option<&[u8]>); 7] = [
            (b"a", Some(b"new")),
            (b"b", None),
            (b"c", Some(b"new")),
            (b"d", None),
            (b"f", Some(b"new")),
            (b"i", Some(b"new")),
            (b"j", None),
        ];
        for (key, value) in changes {
            over.set(Table::Stock, key, value).unwrap();
            written.set(Table::Stock, key, value).unwrap();
        }
        for from in [&b""[..], b"a", b"b", b"bb", b"e", b"i", b"k"] {
            for limit in 0..7 {
                let expected = written.scan(Table::Stock, from, limit).unwrap();
                let seen = over.scan(Table::Stock, from, limit).unwrap();
                assert_eq!(seen, expected, "{from:?} {limit}");
            }
        }
    }
}
