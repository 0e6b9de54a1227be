//! Row checksums for the state and the Raft log.
//!
//! Page checksums catch damage on the disk. A row's checksum also catches damage that happened in memory before
//! its page was written. When a writer finds no row, it verifies the rows on both sides of the key, because a
//! search that a corrupted key has misdirected ends next to that key.

use rusqlite::types::ValueRef;
use rusqlite::{Error, Row, ffi};

/// Verifies a row against its stored checksum.
pub(crate) fn verify_row(
    table: u8,
    key: &[u8],
    value: &[u8],
    checksum: ValueRef<'_>,
) -> rusqlite::Result<()> {
    let is_valid = match checksum {
        ValueRef::Integer(checksum) => {
            checksum == row_checksum(table, key, value) || failpoints::is("checksums-ignored")
        }
        ValueRef::Null | ValueRef::Real(_) | ValueRef::Text(_) | ValueRef::Blob(_) => false,
    };

    if is_valid {
        Ok(())
    } else {
        Err(corruption_error(format!(
            "the row at {} fails its checksum",
            describe_key(table, key)
        )))
    }
}

/// Computes a row's checksum: the CRC-32 of its table number, key length, key and value.
pub(crate) fn row_checksum(table: u8, key: &[u8], value: &[u8]) -> i64 {
    let mut hasher = crc32fast::Hasher::new();
    let mut header = [table; 9];
    header[1..].copy_from_slice(&(key.len() as u64).to_be_bytes());
    hasher.update(&header);
    hasher.update(key);
    hasher.update(value);
    i64::from(hasher.finalize())
}

/// Builds a `SQLITE_CORRUPT` error for damage that SQLite itself does not detect.
pub(crate) fn corruption_error(reason: String) -> Error {
    Error::SqliteFailure(ffi::Error::new(ffi::SQLITE_CORRUPT), Some(reason))
}

/// Returns the blob in a column. Any other type indicates corruption, because only blobs are written.
pub(crate) fn blob_column<'a>(row: &'a Row<'_>, column: usize) -> rusqlite::Result<&'a [u8]> {
    match row.get_ref(column)? {
        ValueRef::Blob(bytes) => Ok(bytes),
        other => Err(corruption_error(format!(
            "it contains a value of type {} instead of a blob",
            other.data_type()
        ))),
    }
}

/// Formats a row's table and key for an error message, truncating long keys.
fn describe_key(table: u8, key: &[u8]) -> String {
    const BYTES_SHOWN_MAX: usize = 16;
    let shown = hex::encode(&key[..key.len().min(BYTES_SHOWN_MAX)]);
    let rest = if key.len() > BYTES_SHOWN_MAX {
        "…"
    } else {
        ""
    };
    format!("key {shown}{rest} of table {table}")
}
