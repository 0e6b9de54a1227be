//! A lane's copy of the customer directory. This is the only database with customers' details.
//!
//! Invariants:
//! - Writes only merge (see [`CustomerRecord::merge`]), so they can be repeated in any order.
//! - Numbers that were merged belong to one person, so erasing any of them erases all of them.
//! - After an erasure and a [`CustomerDb::scrub`], no page of the file or its log holds the details.

use std::sync::Arc;

use checksums::SalvagedValue::{Bytes, Unsigned};
use ledger::{CustomerRecord, Row, short_digest};
use parking_lot::Mutex;
use providers::SharedDisk;
use rusqlite::{Connection, Params, params};
use tokio::sync::watch;

use crate::database::run_cached;
use crate::{
    Database, DatabaseConnection, DatabaseKind, Durability, QuarantinedFile, Result, StorageError,
    open_database, transact,
};

/// The number of groups into which records are hashed, so that two lanes can find their differences quickly.
pub const CUSTOMER_BUCKETS: usize = 512;
/// The name of the note that is present while erased details may remain in the files.
const SCRUB_NOTE: &str = "needs-scrub";
/// The number of records that are copied from a damaged database in one transaction.
const SALVAGE_RECORDS_MAX: usize = 5_000;

const CUSTOMERS: DatabaseKind = DatabaseKind {
    file: "customers.db",
    application_id: 0x4c4d_4355,
    migrations: &[],
    schema: "
        CREATE TABLE customer (
            change INTEGER PRIMARY KEY AUTOINCREMENT,
            id BLOB NOT NULL UNIQUE,
            bucket INTEGER NOT NULL,
            digest INTEGER NOT NULL,
            sent_generation INTEGER NOT NULL,
            phone TEXT,
            email TEXT,
            record BLOB NOT NULL
        );
        CREATE INDEX customer_by_bucket ON customer (bucket, id, digest);
        CREATE INDEX customer_by_generation ON customer (sent_generation, id);
        CREATE INDEX customer_by_phone ON customer (phone) WHERE phone IS NOT NULL;
        CREATE INDEX customer_by_email ON customer (email) WHERE email IS NOT NULL;
        CREATE TABLE alias (target BLOB, id BLOB, PRIMARY KEY (target, id)) WITHOUT ROWID;
        CREATE TABLE note (name TEXT PRIMARY KEY, value BLOB NOT NULL) WITHOUT ROWID",
    durability: Durability::EachCommit,
    auto_checkpoint_pages: 700,
    has_page_checksums: true,
    cache_kib: 2048,
    verify: find_damaged_record,
};

fn find_damaged_record(connection: &Connection) -> rusqlite::Result<Option<String>> {
    let mut statement = connection.prepare("SELECT record, digest FROM customer")?;
    let mut rows = statement.query([])?;
    while let Some(row) = rows.next()? {
        if short_digest(&row.get::<_, Vec<u8>>(0)?) != row.get::<_, i64>(1)?.cast_unsigned() {
            return Ok(Some("a record does not match its digest".to_owned()));
        }
    }
    Ok(None)
}

fn bucket_of(id: &[u8]) -> usize {
    (short_digest(id) % CUSTOMER_BUCKETS as u64) as usize
}

/// A handle to the directory. Clones share its connections. Reads never wait for writes. Writes block on the
/// disk, so they belong on a worker.
#[derive(Clone)]
pub struct CustomerDb(Arc<Shared>);

struct Shared {
    database: Database,
    reader: Mutex<DatabaseConnection>,
    writer: Mutex<DatabaseConnection>,
    /// For each bucket, the XOR of its records' digests.
    buckets: watch::Sender<Vec<u64>>,
}

impl CustomerDb {
    /// Opens the directory. If it is missing or damaged, creates a new one with the records that are still
    /// intact. Peers and head office then supply the rest.
    pub fn open(disk: &SharedDisk) -> Result<(CustomerDb, Option<QuarantinedFile>)> {
        let (db, quarantined) = CustomerDb::open_or_replace(disk)?;
        if let Some(file) = &quarantined
            && let Err(error) = db.salvage(disk, file)
        {
            tracing::warn!(%error, "failed to copy the customers from the damaged file");
        }
        Ok((db, quarantined))
    }

    /// Copies the intact records of a quarantined database. A store with one lane may have no other copy.
    fn salvage(&self, disk: &SharedDisk, damaged: &QuarantinedFile) -> Result<()> {
        let [database, log] = [&damaged.moved_to, &damaged.log_moved_to].map(|file| {
            file.as_ref()
                .map_or(Ok(None), |file| disk.read(file))
                .map(Option::unwrap_or_default)
        });

        let mut records = Vec::new();
        checksums::salvage_records(database?, log?, &mut |row| {
            // SQLite may omit the high bytes of a number.
            if let [_, _, _, Unsigned(digest), _, _, _, Bytes(bytes)] = *row
                && short_digest(bytes) as u32 == digest as u32
            {
                records.extend(CustomerRecord::from_bytes(bytes).ok());
            }
        });

        records
            .chunks(SALVAGE_RECORDS_MAX)
            .try_for_each(|page| self.merge(page.to_vec()))
    }

    fn open_or_replace(disk: &SharedDisk) -> Result<(CustomerDb, Option<QuarantinedFile>)> {
        let (database, writer, quarantined) = open_database(disk, &CUSTOMERS, None)?;
        let db = CustomerDb(Arc::new(Shared {
            reader: Mutex::new(database.connect_reader()?),
            writer: Mutex::new(writer),
            buckets: watch::Sender::new(Vec::new()),
            database,
        }));

        let digests = db.query::<(u32, i64)>("SELECT bucket, digest FROM customer", []);
        let digests = match digests {
            // The damage has been recorded, so opening the file again checks and quarantines it.
            Err(StorageError::Damaged { .. }) if quarantined.is_none() => {
                drop(db);
                let (.., quarantined) = open_database(disk, &CUSTOMERS, None)?;
                return match quarantined {
                    Some(_) => Ok((CustomerDb::open(disk)?.0, quarantined)),
                    None => Err(digests.expect_err("matched above")),
                };
            }
            digests => digests?,
        };

        let mut buckets = vec![0; CUSTOMER_BUCKETS];
        for (bucket, digest) in digests {
            buckets[bucket as usize % CUSTOMER_BUCKETS] ^= digest.cast_unsigned();
        }
        db.0.buckets.send_replace(buckets);
        Ok((db, quarantined))
    }

    /// Returns the first damage detected since the directory was opened.
    pub fn first_damage(&self) -> Option<StorageError> {
        self.0.database.damage_record().first_error()
    }

    /// Returns a channel with a digest of each bucket's records.
    pub fn watch_buckets(&self) -> watch::Receiver<Vec<u64>> {
        self.0.buckets.subscribe()
    }

    /// Returns a digest of all records.
    pub fn summary(&self) -> u64 {
        self.0.buckets.borrow().iter().fold(0, |all, one| all ^ one)
    }

    fn query<T: for<'a> TryFrom<&'a rusqlite::Row<'a>, Error = rusqlite::Error>>(
        &self,
        sql: &str,
        params: impl Params,
    ) -> Result<Vec<T>> {
        self.0
            .reader
            .lock()
            .attempt("read", |reader| select(reader, sql, params))
    }

    fn check(&self, bytes: Vec<u8>, digest: i64) -> Result<Vec<u8>> {
        if short_digest(&bytes) == digest.cast_unsigned() {
            return Ok(bytes);
        }
        let reason = "a record does not match its digest".to_owned();
        Err(self.0.database.record_damage(reason))
    }

    fn decode(&self, bytes: Vec<u8>, digest: i64) -> Result<CustomerRecord> {
        CustomerRecord::from_bytes(&self.check(bytes, digest)?)
            .map_err(|error| self.0.database.io_error("read", error))
    }

    /// Runs a query that selects a number, `record` and `digest`.
    fn records(&self, sql: &str, params: impl Params) -> Result<Vec<(u64, CustomerRecord)>> {
        let rows = self.query(sql, params)?;
        let decode = |(number, bytes, digest)| Ok((number, self.decode(bytes, digest)?));
        rows.into_iter().map(decode).collect()
    }

    pub fn get(&self, id: &str) -> Result<Option<CustomerRecord>> {
        let sql = "SELECT change, record, digest FROM customer WHERE id = ?1";
        Ok(self.records(sql, [id.as_bytes()])?.pop().map(|it| it.1))
    }

    /// Returns up to `limit` encoded records whose numbers are at least `from`, in order.
    pub fn scan(&self, from: &[u8], limit: usize) -> Result<Vec<Row>> {
        let sql = "SELECT id, record, digest FROM customer WHERE id >= ?1 ORDER BY id LIMIT ?2";
        let rows = self.query(sql, params![from, to_sql(limit)])?;
        let check = |(id, bytes, digest)| Ok((id, self.check(bytes, digest)?));
        rows.into_iter().map(check).collect()
    }

    /// Returns the number and digest of each record in a bucket.
    pub fn digests_in(&self, bucket: usize) -> Result<Vec<(String, u64)>> {
        let sql = "SELECT CAST(id AS TEXT), digest FROM customer WHERE bucket = ?1 ORDER BY id";
        let rows = self
            .query::<(String, i64)>(sql, [to_sql(bucket)])?
            .into_iter();
        Ok(rows
            .map(|(id, digest)| (id, digest.cast_unsigned()))
            .collect())
    }

    pub fn has_digest(&self, id: &str, digest: u64) -> Result<bool> {
        let sql = "SELECT 1 FROM customer WHERE id = ?1 AND digest = ?2";
        let found = self.query::<()>(sql, params![id.as_bytes(), digest.cast_signed()]);
        Ok(!found?.is_empty())
    }

    /// Returns up to `limit` records in the order in which they last changed on this lane, each with its
    /// position in that order.
    pub fn changed_after(&self, position: u64, limit: usize) -> Result<Vec<(u64, CustomerRecord)>> {
        let sql = "SELECT change, record, digest FROM customer WHERE change > ?1
                   ORDER BY change LIMIT ?2";
        self.records(sql, [to_sql(position), to_sql(limit)])
    }

    /// Returns the position of the last change. See [`CustomerDb::changed_after`].
    pub fn last_change(&self) -> Result<u64> {
        let sql = "SELECT coalesce(max(change), 0) FROM customer";
        let last = self.query(sql, [])?.pop();
        Ok(last.map_or(0, |(last,)| i64::cast_unsigned(last)))
    }

    /// Returns up to `limit` records that this generation of head office may lack, starting after the record
    /// `after`.
    pub fn unsent(
        &self,
        generation: u64,
        after: Option<&CustomerRecord>,
        limit: usize,
    ) -> Result<Vec<CustomerRecord>> {
        let sql = "SELECT change, record, digest FROM customer
                   WHERE sent_generation < ?1 AND (sent_generation, id) > (?2, ?3)
                   ORDER BY sent_generation, id LIMIT ?4";

        let sent = to_sql(after.map_or(0, CustomerRecord::sent_generation));
        let id = after.map_or("", |record| &record.id.0).as_bytes();
        let params = params![to_sql(generation.max(1)), sent, id, to_sql(limit)];
        Ok(Vec::from_iter(
            self.records(sql, params)?.into_iter().map(|it| it.1),
        ))
    }

    /// Returns up to `limit` records with the same phone number or email address as `record`, including it.
    pub fn with_same_contact(
        &self,
        record: &CustomerRecord,
        limit: usize,
    ) -> Result<Vec<CustomerRecord>> {
        let (phone, email) = contact_keys(record);
        let sql = "SELECT change, record, digest FROM customer WHERE phone = ?1
                   UNION ALL SELECT change, record, digest FROM customer WHERE email = ?2 LIMIT ?3";
        let found = self.records(sql, params![phone, email, to_sql(limit)])?;
        Ok(Vec::from_iter(found.into_iter().map(|it| it.1)))
    }

    /// Returns the numbers that were merged directly into `id`.
    pub fn aliases_of(&self, id: &str) -> Result<Vec<String>> {
        self.0
            .reader
            .lock()
            .attempt("read", |reader| aliases(reader, id))
    }

    /// Returns a value that was saved with [`CustomerDb::set_note`].
    pub fn note(&self, name: &str) -> Result<Option<Vec<u8>>> {
        let sql = "SELECT value FROM note WHERE name = ?1";
        Ok(self.query(sql, [name])?.pop().map(|(value,)| value))
    }

    /// Saves a value that describes these records, such as a cursor, so that it is lost together with them.
    pub fn set_note(&self, name: &str, value: &[u8]) -> Result<()> {
        self.merge_with_note(Vec::new(), Some((name, value)))
    }

    /// Merges records into the directory, atomically and durably.
    pub fn merge(&self, records: Vec<CustomerRecord>) -> Result<()> {
        if records.is_empty() {
            return Ok(());
        }
        self.merge_with_note(records, None)
    }

    /// Merges records, and saves a note with this name and value in the same transaction.
    pub fn merge_with_note(
        &self,
        mut records: Vec<CustomerRecord>,
        note: Option<(&str, &[u8])>,
    ) -> Result<()> {
        let writer = self.0.writer.lock();
        let mut changes = Vec::new();

        transact(&writer, || {
            if let Some((name, value)) = note {
                execute(&writer, SET_NOTE, params![name, value])?;
            }
            // This terminates because more records are added only for numbers that are not erased yet.
            while let Some(record) = records.pop() {
                changes.extend(self.merge_one(&writer, record, &mut records)?);
            }
            Ok::<_, StorageError>(())
        })?;

        self.0.buckets.send_if_modified(|buckets| {
            for (bucket, difference) in &changes {
                buckets[*bucket] ^= difference;
            }
            !changes.is_empty()
        });
        Ok(())
    }

    fn load(
        &self,
        connection: &DatabaseConnection,
        id: &str,
    ) -> Result<Option<(CustomerRecord, u64)>> {
        let sql = "SELECT record, digest FROM customer WHERE id = ?1";
        let mut found = connection.attempt("write", |it| select(it, sql, [id.as_bytes()]))?;
        found
            .pop()
            .map(|(bytes, digest)| Ok((self.decode(bytes, digest)?, digest.cast_unsigned())))
            .transpose()
    }

    /// Merges one record and adds the erasures that follow from it to `pending`. If the record changed,
    /// returns its bucket and the difference in that bucket's digest.
    fn merge_one(
        &self,
        connection: &DatabaseConnection,
        mut record: CustomerRecord,
        pending: &mut Vec<CustomerRecord>,
    ) -> Result<Option<(usize, u64)>> {
        let old = self.load(connection, &record.id.0)?;
        if let Some((old, _)) = &old {
            record.merge(old.clone());
            if record == *old {
                return Ok(None);
            }
        }

        let mut related = Vec::from_iter(record.merged_into().iter().map(|id| id.0.clone()));
        related.extend(connection.attempt("write", |it| aliases(it, &record.id.0))?);
        let mut others = Vec::new();
        for id in related {
            others.extend(self.load(connection, &id)?.map(|(other, _)| other));
        }

        if record.is_erased() || others.iter().any(CustomerRecord::is_erased) {
            record.erase();
            others.retain(|other| !other.is_erased());
            others.iter_mut().for_each(CustomerRecord::erase);
            pending.extend(others);
            if old.as_ref().is_some_and(|(old, _)| !old.is_erased()) {
                execute(connection, SET_NOTE, params![SCRUB_NOTE, [0_u8; 0]])?;
            }
        }

        let id = record.id.0.as_bytes();
        let bytes = record.to_bytes();
        let bucket = bucket_of(id);
        let digest = short_digest(&bytes);
        let (phone, email) = contact_keys(&record);
        debug_assert!(
            !record.is_erased() || (phone.is_none() && email.is_none()),
            "an erased customer leaves no details in the indexes"
        );
        let sent = to_sql(record.sent_generation());
        execute(
            connection,
            "REPLACE INTO customer (id, bucket, digest, sent_generation, phone, email, record)
             VALUES (?1, ?2, ?3, ?4, ?5, ?6, ?7)",
            params![
                id,
                to_sql(bucket),
                digest.cast_signed(),
                sent,
                phone,
                email,
                bytes
            ],
        )?;

        for target in record.merged_into() {
            let sql = "REPLACE INTO alias (target, id) VALUES (?1, ?2)";
            execute(connection, sql, [target.0.as_bytes(), id])?;
        }

        Ok(Some((bucket, digest ^ old.map_or(0, |(_, old)| old))))
    }

    /// Returns whether erased details may remain in unused parts of the files.
    pub fn needs_scrub(&self) -> Result<bool> {
        Ok(self.note(SCRUB_NOTE)?.is_some())
    }

    /// Rewrites the database and empties its log. `secure_delete` would not be enough, because SQLite leaves
    /// copies of rows behind when it moves them between pages.
    pub fn scrub(&self) -> Result<()> {
        let writer = self.0.writer.lock();
        writer.attempt("write", |it| it.execute_batch("VACUUM"))?;
        self.0.database.empty_log(&writer)?;
        transact(&writer, || {
            execute(&writer, "DELETE FROM note WHERE name = ?1", [SCRUB_NOTE])
        })
    }
}

/// Returns the rows of a query as tuples.
fn select<T: for<'a> TryFrom<&'a rusqlite::Row<'a>, Error = rusqlite::Error>>(
    connection: &Connection,
    sql: &str,
    params: impl Params,
) -> rusqlite::Result<Vec<T>> {
    connection
        .prepare_cached(sql)?
        .query_map(params, |row| T::try_from(row))?
        .collect()
}

fn execute(writer: &DatabaseConnection, sql: &str, params: impl Params) -> Result<()> {
    writer.attempt("write", |it| run_cached(it, sql, params))
}

fn aliases(connection: &Connection, id: &str) -> rusqlite::Result<Vec<String>> {
    let sql = "SELECT CAST(id AS TEXT) FROM alias WHERE target = ?1";
    connection
        .prepare_cached(sql)?
        .query_map([id.as_bytes()], |row| row.get(0))?
        .collect()
}

const SET_NOTE: &str = "REPLACE INTO note (name, value) VALUES (?1, ?2)";

/// Converts a number for SQLite, whose integers are signed. Larger ones saturate.
fn to_sql(number: impl TryInto<i64>) -> i64 {
    number.try_into().unwrap_or(i64::MAX)
}

fn contact_keys(record: &CustomerRecord) -> (Option<String>, Option<String>) {
    if record.merged_into().is_empty()
        && let Some(customer) = record.customer()
    {
        (customer.phone_key(), customer.email_key())
    } else {
        (None, None)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::tests::TestDir;

    /// Parses `A` (a customer), `A>B` (an alias of B) or `-A` (an erasure).
    fn record(text: &str) -> CustomerRecord {
        let mut parts = text.trim_start_matches('-').split('>');
        let mut record = CustomerRecord::new(parts.next().unwrap().into(), None);
        parts.for_each(|into| record.make_alias(into.into()));
        if text.starts_with('-') {
            record.erase();
        }
        record
    }

    #[test]
    fn a_damaged_page_loses_only_the_customers_near_it() {
        let dir = TestDir::new();
        let disk = dir.disk();
        let (db, _) = CustomerDb::open(&disk).unwrap();
        let records = (0..3000).map(|number| record(&format!("C{number:04}")));
        db.merge(records.collect()).unwrap();
        let middle = db.get("C1500").unwrap().unwrap().to_bytes();
        drop(db);
        let path = dir.file("customers.db");
        let mut bytes = std::fs::read(&path).unwrap();
        for page in bytes.chunks_mut(4096) {
            if page.windows(middle.len()).any(|part| part == middle) {
                page.fill(0xff);
            }
        }
        std::fs::write(&path, bytes).unwrap();

        // Opening may not read the damaged page, but a lookup does.
        drop(CustomerDb::open(&disk).unwrap().0.get("C1500"));
        let (db, _) = CustomerDb::open(&disk).unwrap();
        assert_eq!(db.get("C1500").unwrap(), None);
        let kept = db.scan(&[], usize::MAX).unwrap().len();
        assert!(kept > 2700, "{kept}");
    }

    #[test]
    fn erasing_a_number_erases_all_numbers_merged_with_it_in_any_order() {
        let mut summaries = Vec::new();
        for steps in [
            "A B C D A>B B>C -C",
            "A B C D -C A>B B>C",
            "-A B>C A>B D C",
            "A>B B>C D -B C",
        ] {
            let dir = TestDir::new();
            let disk = dir.disk();
            let (db, _) = CustomerDb::open(&disk).unwrap();
            for step in steps.split(' ') {
                db.merge(vec![record(step)]).unwrap();
            }
            let erased = ["A", "B", "C", "D"].map(|id| db.get(id).unwrap().unwrap().is_erased());
            assert_eq!(erased, [true, true, true, false], "{steps}");
            assert!(db.needs_scrub().unwrap());
            db.scrub().unwrap();
            assert!(!db.needs_scrub().unwrap());
            summaries.push(db.summary());
            drop(db);
            summaries.push(CustomerDb::open(&disk).unwrap().0.summary());
        }
        summaries.dedup();
        assert_eq!(summaries.len(), 1);
    }
}
