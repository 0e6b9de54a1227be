//! Stores what head office knows as each store's witness. The rules are in [`WitnessRecord`].

use ledger::{StoreId, WitnessRecord, WitnessRequest};
use rusqlite::types::Type;
use rusqlite::{Connection, OptionalExtension, params};

/// Applies a request and returns the resulting record. Must be called in a transaction.
pub fn handle_request(
    connection: &Connection,
    store: StoreId,
    request: WitnessRequest,
) -> rusqlite::Result<WitnessRecord> {
    let stored: Option<Vec<u8>> = connection
        .prepare_cached("SELECT record FROM witness WHERE store = ?1")?
        .query_row(params![store.0], |row| row.get(0))
        .optional()?;
    let before: WitnessRecord = stored
        .map(|bytes| wire::decode(&bytes))
        .transpose()
        .map_err(|error| rusqlite::Error::FromSqlConversionFailure(0, Type::Blob, error.into()))?
        .unwrap_or_default();
    let mut record = before.clone();
    record.apply(request);
    if record != before {
        let bytes = wire::encode(&record)
            .map_err(|error| rusqlite::Error::ToSqlConversionFailure(error.into()))?;
        connection
            .prepare_cached(
                "INSERT INTO witness (store, record) VALUES (?1, ?2)
                 ON CONFLICT (store) DO UPDATE SET record = ?2",
            )?
            .execute(params![store.0, bytes])?;
    }
    Ok(record)
}
