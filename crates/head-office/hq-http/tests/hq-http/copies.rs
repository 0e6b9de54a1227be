//! Tests of moves, backups and restores.

use std::assert_matches;
use std::path::Path;

use hq::sql::{SqlConnection, SqlRow, SqlValue, TxMode};
use hq::{DatabaseCopy, HqError, open_sqlite, open_sqlite_snapshot, schema_tables};
use hq_http::{HqConfig, serve};
use testkit::postgres::database_for;
use tokio::runtime::Runtime;

use crate::office::{TestHq, assert_contains, config, disk, temp_dir};
use crate::postgres::{connect, write};
use crate::test_store::TestStore;

type Connection = Box<dyn SqlConnection>;

pub fn sqlite(dir: &Path) -> Connection {
    open_sqlite(&disk(dir)).unwrap()
}

/// Opens the database that a head office in `dir` uses on the engine under test.
fn database(dir: &Path, open_dir: fn(&Path) -> Connection) -> Connection {
    database_for(dir).map_or_else(|| open_dir(dir), |url| Box::new(connect(&url)))
}

pub fn snapshot(dir: &Path) -> Connection {
    open_sqlite_snapshot(dir).unwrap()
}

fn copy(
    source: &dyn SqlConnection,
    target: &dyn SqlConnection,
    is_move: bool,
) -> Result<(), HqError> {
    let copy = DatabaseCopy {
        source,
        target,
        attempt: 1,
        is_move,
    };
    copy.copy_rows()?;
    copy.finish()
}

/// Returns every row of every table that is copied.
fn dump(connection: &dyn SqlConnection) -> Vec<(&'static str, Vec<SqlRow>)> {
    let tables = schema_tables()
        .into_iter()
        .filter(|table| table.name != "copy_state");
    let dump_table = |table: hq::SchemaTable| {
        let select = format!(
            "SELECT * FROM {} ORDER BY {}",
            table.name,
            table.primary_key.join(", ")
        );
        let rows = write(connection, |tx| {
            tx.connection().query_each(&select, &[Vec::new()])
        });
        (table.name, rows.unwrap())
    };
    tables.map(dump_table).collect()
}

/// A connection that calls a function before it inserts into the `segment` table.
struct BeforeSegments<F>(Connection, F);

impl<F: Fn() -> Result<(), HqError> + Send> SqlConnection for BeforeSegments<F> {
    fn transact(
        &self,
        mode: TxMode,
        body: &mut dyn FnMut() -> Result<(), HqError>,
    ) -> Result<(), HqError> {
        self.0.transact(mode, body)
    }

    fn execute_script(&self, sql: &str) -> Result<(), HqError> {
        self.0.execute_script(sql)
    }

    fn execute_each(&self, sql: &str, params: &[Vec<SqlValue>]) -> Result<u64, HqError> {
        self.0.execute_each(sql, params)
    }

    fn query_each(&self, sql: &str, params: &[Vec<SqlValue>]) -> Result<Vec<SqlRow>, HqError> {
        self.0.query_each(sql, params)
    }

    fn insert_rows(
        &self,
        table: &str,
        columns: &[&str],
        rows: &[Vec<SqlValue>],
    ) -> Result<(), HqError> {
        if table == "segment" {
            self.1()?;
        }
        self.0.insert_rows(table, columns, rows)
    }
}

fn start_error(runtime: &Runtime, config: HqConfig) -> hq_http::ServeError {
    runtime.block_on(serve(config)).err().unwrap()
}

#[test]
fn a_backup_taken_during_uploads_is_consistent_and_catches_up_after_a_restore() {
    let runtime = Runtime::new().unwrap();
    let office = runtime.block_on(TestHq::open());
    let store = TestStore::with_sales(1, 2, 20);
    runtime.block_on(office.deliver(store.batch(1, 10)));
    let totals = runtime.block_on(office.totals(""));

    // More sales arrive after the journals' heads have been copied, and before their entries and totals.
    let backup = temp_dir();
    let restored = temp_dir();
    let target = BeforeSegments(sqlite(backup.path()), || {
        assert_eq!(runtime.block_on(office.upload(&store)), 20);
        Ok(())
    });
    copy(&*database(office.dir.path(), snapshot), &target, false).unwrap();
    drop(target);
    let complete = runtime.block_on(office.totals(""));
    assert_ne!(complete, totals);

    let source = snapshot(backup.path());
    let target = database(restored.path(), sqlite);
    copy(&*source, &*target, false).unwrap();
    assert_eq!(dump(&*source), dump(&*target));
    let error = copy(&*source, &*target, false).unwrap_err();
    assert_contains(error, "already holds a head office");
    drop(target);

    runtime.block_on(async {
        let office = TestHq::open_in(restored).await;
        assert_eq!(office.totals("").await, totals);
        assert_eq!(office.deliver(store.batch(1, 0)).await, 10);
        assert_eq!(office.deliver(store.batch(11, 20)).await, 20);
        assert_eq!(office.totals("").await, complete);
    });
}

#[test]
fn an_interrupted_move_resumes_even_if_the_source_has_changed() {
    let runtime = Runtime::new().unwrap();
    let store = TestStore::with_sales(1, 3, 30);
    let old = temp_dir();
    let new = temp_dir();
    let on_sqlite = || HqConfig {
        database: None,
        ..config(old.path())
    };
    let upload = |sales: std::ops::RangeInclusive<u64>| {
        runtime.block_on(async {
            let office = TestHq::open_with(temp_dir(), |config| *config = on_sqlite()).await;
            for sale in sales {
                assert_eq!(office.deliver(store.batch(sale, sale)).await, sale);
            }
            office.close().await;
        });
    };
    upload(1..=15);

    let inserts = std::sync::atomic::AtomicU32::new(0);
    let failing = BeforeSegments(database(new.path(), sqlite), || {
        match inserts.fetch_add(1, std::sync::atomic::Ordering::SeqCst) {
            0 | 1 => Ok(()),
            _ => Err(HqError::Closed),
        }
    });
    copy(&*sqlite(old.path()), &failing, true).unwrap_err();
    drop(failing);
    assert_contains(start_error(&runtime, config(new.path())), "unfinished copy");
    upload(16..=30);

    let source = sqlite(old.path());
    let target = database(new.path(), sqlite);
    copy(&*source, &*target, true).unwrap();
    assert_eq!(dump(&*source), dump(&*target));
    drop((source, target));
    assert_contains(start_error(&runtime, on_sqlite()), "has moved");
    let outdated = hq::OfflineHq::open(&on_sqlite().dir).err().unwrap();
    assert_contains(outdated.to_string(), "has moved");
    runtime.block_on(async {
        let office = TestHq::open_in(new).await;
        office.assert_journal(&store, 2, 100).await;
    });
}

#[test]
fn a_later_copy_fences_an_earlier_one() {
    let old = temp_dir();
    let new = temp_dir();
    let source = sqlite(old.path());
    let target = database(new.path(), sqlite);
    hq::migrate(&*source).unwrap();
    let [first, second] = [1, 2].map(|attempt| DatabaseCopy {
        source: &*source,
        target: &*target,
        attempt,
        is_move: false,
    });
    first.copy_rows().unwrap();
    second.copy_rows().unwrap();
    assert_matches!(first.finish(), Err(HqError::Conflict(_)));
    second.finish().unwrap();
}
