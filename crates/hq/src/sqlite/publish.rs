//! The numbered list of publications, and each store's progress through it.
//!
//! Invariant: numbers increase in order of publication and are never reused. If head office is restored from
//! a backup, this holds again as soon as the stores have reported their progress.

use ledger::StoreId;
use rusqlite::types::Type;
use rusqlite::{Connection, OptionalExtension, params};
use wire::{
    HQ_AUTHOR_CHARS_MAX, HQ_PUBLICATION_BYTES_MAX, HQ_PUBLICATION_RECORDS_MAX,
    HQ_TARGET_STORES_MAX, HqPublication, HqPublishRequest,
};

use super::ingest::SQLITE_INT_MAX;
use crate::{
    HqError, PUBLICATIONS_LISTED_MAX, PublicationProgress, PublicationSummary, Publications,
};

/// An SQL condition that matches the publications targeting the store in parameter `?1`.
const FOR_STORE: &str = "(NOT is_targeted OR EXISTS (SELECT 1 FROM publication_store
    WHERE publication_store.number = publication.number AND publication_store.store = ?1))";

/// Checks that a publication is not empty, is within the size limits, and can be decoded by this release.
pub fn validate_publication(publish: &HqPublishRequest) -> Result<(), HqError> {
    let bad = |reason: String| Err(HqError::BadPublication(reason));
    let records = &publish.records;
    let bytes: usize = records.iter().map(|record| record.0.len()).sum();
    if records.is_empty() {
        return bad("there are no records".to_owned());
    }
    if records.len() > HQ_PUBLICATION_RECORDS_MAX {
        return bad(format!(
            "there are {} records, more than {HQ_PUBLICATION_RECORDS_MAX}: split them into \
             several publications",
            records.len()
        ));
    }
    if bytes > HQ_PUBLICATION_BYTES_MAX {
        return bad(format!(
            "the records have {bytes} bytes, more than {HQ_PUBLICATION_BYTES_MAX}: split \
             them into several publications"
        ));
    }
    let author = publish.author.chars().count();
    if author == 0 || author > HQ_AUTHOR_CHARS_MAX {
        return bad(format!(
            "the author must have 1 to {HQ_AUTHOR_CHARS_MAX} characters"
        ));
    }
    match publish.stores.as_ref().map(Vec::len) {
        Some(0) => return bad("the list of target stores is empty".to_owned()),
        Some(stores) if stores > HQ_TARGET_STORES_MAX => {
            return bad(format!(
                "it targets more than {HQ_TARGET_STORES_MAX} stores"
            ));
        }
        _ => {}
    }
    for (record, number) in records.iter().zip(1..) {
        if let Err(error) = record.to_record() {
            return bad(format!(
                "record {number} cannot be read ({error}): if it was made by a newer release, \
                 upgrade head office"
            ));
        }
    }
    Ok(())
}

/// Stores a publication and returns its number. Must be called in a transaction.
pub fn publish(
    connection: &Connection,
    publish: HqPublishRequest,
    now_ms: u64,
) -> rusqlite::Result<u64> {
    let last: u64 = connection.query_row(
        "SELECT max(coalesce((SELECT max(number) FROM publication), 0),
                    coalesce((SELECT max(number) FROM publication_progress), 0))",
        [],
        |row| row.get(0),
    )?;
    let number = last + 1;
    let records = publish.records.len() as u64;
    let body = HqPublication {
        number,
        author: publish.author,
        at_ms: now_ms,
        records: publish.records,
    };
    let bytes = wire::encode(&body)
        .map_err(|error| rusqlite::Error::ToSqlConversionFailure(Box::new(error)))?;
    connection.execute(
        "INSERT INTO publication (number, author, published_ms, records, is_targeted, body)
         VALUES (?1, ?2, ?3, ?4, ?5, ?6)",
        params![
            number,
            body.author,
            now_ms.min(SQLITE_INT_MAX),
            records,
            publish.stores.is_some(),
            bytes
        ],
    )?;
    let mut name = connection.prepare_cached(
        "INSERT INTO publication_store (number, store) VALUES (?1, ?2) ON CONFLICT DO NOTHING",
    )?;
    for store in publish.stores.iter().flatten() {
        name.execute(params![number, store.0])?;
    }
    Ok(number)
}

/// Records the last publication that a store reports having applied.
pub fn record_progress(
    connection: &Connection,
    store: StoreId,
    after: u64,
    now_ms: u64,
) -> rusqlite::Result<()> {
    connection
        .prepare_cached(
            "INSERT INTO publication_progress (store, number, requested_ms) VALUES (?1, ?2, ?3)
             ON CONFLICT (store) DO UPDATE SET number = ?2, requested_ms = ?3",
        )?
        .execute(params![store.0, after, now_ms.min(SQLITE_INT_MAX)])?;
    Ok(())
}

/// Returns the store's first publication with a number greater than `after`.
pub fn next_publication(
    connection: &Connection,
    store: StoreId,
    after: u64,
) -> rusqlite::Result<Option<HqPublication>> {
    let skips = failpoints::is("publication-skipped") && after % 3 == 2;
    let after = after + u64::from(skips);
    let sql = format!(
        "SELECT body FROM publication WHERE number > ?2 AND {FOR_STORE} ORDER BY number LIMIT 1"
    );
    let body: Option<Vec<u8>> = connection
        .prepare_cached(&sql)?
        .query_row(params![store.0, after], |row| row.get(0))
        .optional()?;
    body.map(|body| {
        wire::decode(&body).map_err(|error| {
            rusqlite::Error::FromSqlConversionFailure(0, Type::Blob, Box::new(error))
        })
    })
    .transpose()
}

/// Returns the number of the latest publication for a store, or 0 if there is none.
pub fn latest_number(connection: &Connection, store: StoreId) -> rusqlite::Result<u64> {
    let sql =
        format!("SELECT number FROM publication WHERE {FOR_STORE} ORDER BY number DESC LIMIT 1");
    let last = connection
        .prepare_cached(&sql)?
        .query_row(params![store.0], |row| row.get(0))
        .optional()?;
    Ok(last.unwrap_or(0))
}

/// Returns the most recent publications, oldest first, and each store's progress.
pub fn list_publications(connection: &Connection) -> rusqlite::Result<Publications> {
    let mut statement = connection.prepare_cached(
        "SELECT number, author, published_ms, records, is_targeted FROM publication
         ORDER BY number DESC LIMIT ?1",
    )?;
    let rows = statement.query_map(params![PUBLICATIONS_LISTED_MAX as u64], |row| {
        let summary = PublicationSummary {
            number: row.get(0)?,
            author: row.get(1)?,
            published_ms: row.get(2)?,
            records: row.get(3)?,
            stores: None,
        };
        Ok((summary, row.get::<_, bool>(4)?))
    })?;
    let mut publications = Vec::new();
    for row in rows {
        let (mut summary, is_targeted) = row?;
        if is_targeted {
            summary.stores = Some(target_stores(connection, summary.number)?);
        }
        publications.push(summary);
    }
    publications.reverse();
    Ok(Publications {
        publications,
        stores: stores(connection)?,
    })
}

fn target_stores(connection: &Connection, number: u64) -> rusqlite::Result<Vec<StoreId>> {
    let mut statement = connection
        .prepare_cached("SELECT store FROM publication_store WHERE number = ?1 ORDER BY store")?;
    let rows = statement.query_map(params![number], |row| row.get(0).map(StoreId))?;
    rows.collect()
}

fn stores(connection: &Connection) -> rusqlite::Result<Vec<PublicationProgress>> {
    let mut statement = connection.prepare_cached(
        "SELECT known.store, coalesce(store.name, ''), coalesce(publication_progress.number, 0),
                coalesce(publication_progress.requested_ms, 0)
         FROM (SELECT store FROM store UNION SELECT store FROM publication_progress) AS known
         LEFT JOIN store ON store.store = known.store
         LEFT JOIN publication_progress ON publication_progress.store = known.store
         ORDER BY known.store",
    )?;
    let rows = statement.query_map([], |row| {
        Ok(PublicationProgress {
            store: StoreId(row.get(0)?),
            name: row.get(1)?,
            last: 0,
            applied: row.get(2)?,
            requested_ms: row.get(3)?,
        })
    })?;
    let mut stores: Vec<PublicationProgress> = rows.collect::<rusqlite::Result<_>>()?;
    for store in &mut stores {
        store.last = latest_number(connection, store.store)?;
    }
    Ok(stores)
}
