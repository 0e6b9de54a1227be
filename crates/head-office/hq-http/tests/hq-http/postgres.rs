//! Tests of the PostgreSQL engine. The first one repeats the tests of all other modules on it.

use crate::office::assert_contains;
use std::collections::BTreeSet;
use std::path::Path;
use std::process::Command;
use std::sync::Barrier;

use hq::sql::{DISTINCT_KEYS, SqlConnection, Tx, TxMode, params};
use hq::{HqError, MIGRATIONS, migrate, schema_tables};
use hq_postgres::{PostgresAddress, PostgresConnection};
use testkit::postgres::{ENGINE_VARIABLE, PostgresCluster, is_installed};

#[test]
#[ignore = "needs PostgreSQL; run with --include-ignored"]
fn all_other_tests_pass_on_postgres() {
    if !is_installed() {
        return;
    }
    let mut tests = Command::new(std::env::current_exe().unwrap());
    tests.env(ENGINE_VARIABLE, "postgres");
    tests.arg("--include-ignored");
    tests.args(["--skip", "postgres::", "--skip", "outages::"]);
    // Its thousands of pages would take too long. The malformed requests to the API do run.
    tests.args(["--skip", "no_malformed_request_fails_a_page"]);
    let output = tests.output().unwrap();
    let report = String::from_utf8_lossy(&output.stdout);
    assert!(output.status.success(), "on PostgreSQL:\n{report}");
    assert!(report.matches("... ok").count() > 20, "{report}");
}

pub fn connect(url: &str) -> PostgresConnection {
    PostgresConnection::open(&PostgresAddress::parse(url).unwrap()).unwrap()
}

/// Runs `body` once in a write transaction.
pub fn write<T>(
    connection: &dyn SqlConnection,
    mut body: impl FnMut(&Tx<'_>) -> Result<T, HqError>,
) -> Result<T, HqError> {
    let mut result = None;
    connection.transact(TxMode::Write, &mut || {
        body(&Tx::new(connection)).map(|value| result = Some(value))
    })?;
    Ok(result.unwrap())
}

/// Returns the URL of a new database with head office's schema.
fn migrated(name: &str) -> Option<String> {
    let url = PostgresCluster::shared()?.database(name);
    migrate(&connect(&url)).unwrap();
    Some(url)
}

/// Collects the string literals that are complete SQL statements.
fn collect_statements(dir: &Path, found: &mut BTreeSet<String>) {
    for path in testkit::files_under(dir.to_owned()) {
        let source = std::fs::read_to_string(&path).unwrap().replace("\\\n", " ");
        for text in source.split('"').skip(1) {
            let (verb, rest) = text
                .trim()
                .split_once(char::is_whitespace)
                .unwrap_or_default();
            let is_sql = ["SELECT", "INSERT", "UPDATE", "DELETE", "WITH"].contains(&verb);
            if is_sql && !rest.contains('{') {
                found.insert(text.to_owned());
            }
        }
    }
}

/// Covers the statements that no other test reaches.
#[test]
#[ignore = "needs PostgreSQL; run with --include-ignored"]
fn every_statement_can_be_prepared() {
    let Some(url) = migrated("statements") else {
        return;
    };
    let mut statements = BTreeSet::new();
    collect_statements(
        Path::new(concat!(env!("CARGO_MANIFEST_DIR"), "/../hq/src")),
        &mut statements,
    );
    assert!(statements.len() > 50);
    let connection = connect(&url);
    let failures = Vec::from_iter(statements.iter().filter_map(|sql| {
        let prepared = write(&connection, |tx| tx.connection().execute_each(sql, &[]));
        prepared.err().map(|error| format!("{sql}\n    {error}"))
    }));
    assert!(failures.is_empty(), "{}", failures.join("\n"));
}

/// A column that the parser missed would be missing from every backup.
#[test]
#[ignore = "needs PostgreSQL; run with --include-ignored"]
fn the_parsed_schema_matches_the_database() {
    let Some(url) = migrated("schema") else {
        return;
    };
    let connection = connect(&url);
    let list = |sql: &'static str| -> BTreeSet<String> {
        let names = write(&connection, |tx| tx.fetch(sql, params![]));
        BTreeSet::from_iter(names.unwrap())
    };
    let mut columns = BTreeSet::new();
    let mut keys = BTreeSet::new();
    for table in schema_tables() {
        columns.extend(
            table
                .columns
                .iter()
                .map(|column| format!("{}.{column}", table.name)),
        );
        keys.insert(format!(
            "{} PRIMARY KEY ({})",
            table.name,
            table.primary_key.join(", ")
        ));
    }
    let actual = list(
        "SELECT table_name || '.' || column_name FROM information_schema.columns
         WHERE table_schema = current_schema() AND table_name <> 'migration'",
    );
    assert_eq!(columns, actual);
    let actual = list(
        "SELECT relname || ' ' || replace(pg_get_constraintdef(c.oid), '\"', '')
         FROM pg_constraint c JOIN pg_class t ON t.oid = conrelid
         WHERE contype = 'p' AND relname <> 'migration'
           AND connamespace = current_schema()::regnamespace",
    );
    assert_eq!(keys, actual);
    let unique_indexes = list(
        "SELECT indexdef FROM pg_indexes
         WHERE schemaname = current_schema() AND indexdef LIKE 'CREATE UNIQUE %'",
    );
    // Citus can enforce uniqueness only within one value of the distribution column.
    for table in schema_tables() {
        let column = match table.placement {
            hq::Placement::Distributed(column) => column,
            hq::Placement::Local => continue,
            hq::Placement::Reference => {
                let declaration = format!("-- reference\nCREATE TABLE {} ", table.name);
                assert!(MIGRATIONS.concat().contains(&declaration), "{table:?}");
                continue;
            }
        };
        let on_table = format!(".{} USING btree (", table.name);
        for index in &unique_indexes {
            if let Some((_, key)) = index.replace('"', "").split_once(&on_table) {
                assert_eq!(key.split([',', ')']).next(), Some(column), "{index}");
            }
        }
    }
    assert!(hq::citus_statements().contains("create_distributed_table('segment', 'store');"));
}

#[test]
#[ignore = "needs PostgreSQL; run with --include-ignored"]
fn processes_that_start_together_migrate_once() {
    let Some(cluster) = PostgresCluster::shared() else {
        return;
    };
    let url = cluster.database("race");
    let barrier = Barrier::new(3);
    std::thread::scope(|scope| {
        for connection in [connect(&url), connect(&url), connect(&url)] {
            let barrier = &barrier;
            scope.spawn(move || {
                barrier.wait();
                migrate(&connection).unwrap();
            });
        }
    });
}

const INSERT: &str = "INSERT INTO copy_state (state, attempt) VALUES ($1, $2)";

#[test]
#[ignore = "needs PostgreSQL; run with --include-ignored"]
fn a_deadlock_is_reported_as_contention() {
    let Some(url) = migrated("deadlock") else {
        return;
    };
    let barrier = Barrier::new(2);
    let run = |first: &str, second: &str| {
        write(&connect(&url), |tx| {
            tx.execute(INSERT, params![first, 0])?;
            barrier.wait();
            tx.execute(INSERT, params![second, 0])
        })
    };
    let outcomes = std::thread::scope(|scope| {
        let other = scope.spawn(|| run("a", "b"));
        [run("b", "a"), other.join().unwrap()]
    });
    let is_contended = |outcome: &_| matches!(outcome, Err(HqError::Contended(_)));
    assert!(outcomes.iter().any(is_contended), "{outcomes:?}");
    assert!(outcomes.iter().any(Result::is_ok), "{outcomes:?}");
}

#[test]
#[ignore = "needs PostgreSQL; run with --include-ignored"]
fn a_transaction_with_an_ignored_error_is_not_reported_as_committed() {
    let Some(url) = migrated("ignored") else {
        return;
    };
    let outcome = write(&connect(&url), |tx| {
        tx.execute(INSERT, params!["a", 0])?;
        Ok(tx.execute(INSERT, params!["a", 0]).is_err())
    });
    assert!(matches!(outcome, Err(HqError::Database(_))), "{outcome:?}");
}

#[test]
#[ignore = "needs PostgreSQL; run with --include-ignored"]
fn a_lost_connection_fails_its_transaction_and_is_replaced_for_the_next() {
    let Some(url) = migrated("lost") else {
        return;
    };
    let connection = connect(&url);
    let other = connect(&url);
    let backend = |tx: &Tx<'_>| tx.fetch_one("SELECT pg_backend_pid()", params![]);
    let terminate = |pid: i64| {
        let sql = "SELECT pg_terminate_backend(CAST($1 AS INT), 10000)";
        write(&other, |tx| tx.execute(sql, params![pid])).unwrap();
    };
    let outcome = write(&connection, |tx| {
        tx.execute(INSERT, params!["before", 0])?;
        terminate(backend(tx)?);
        assert!(tx.execute(INSERT, params!["during", 0]).is_err());
        tx.execute(INSERT, params!["after", 0])
    });
    assert!(
        matches!(outcome, Err(HqError::Unavailable(_))),
        "{outcome:?}"
    );
    // A connection that was lost while idle causes no error.
    terminate(write(&connection, backend).unwrap());
    let count = "SELECT count(*) FROM copy_state";
    let count = write(&connection, |tx| tx.fetch_one(count, params![]));
    assert_eq!(count.ok(), Some(0_i64));
}

#[test]
fn errors_never_contain_the_password() {
    for url in [
        "postgres://user:hunter2@127.0.0.1:1/hq",
        "postgres://user:hunter2@127.0.0.1:port/hq",
        "postgres://user:a?hunter2=b@127.0.0.1:1/hq",
        "mysql://user:hunter2@127.0.0.1/hq",
    ] {
        let error = hq_postgres::connect(url).err().unwrap();
        assert!(!format!("{error} {error:?}").contains("hunter2"), "{error}");
    }
}

#[test]
#[ignore = "needs PostgreSQL and CA certificates; run with --include-ignored"]
fn required_tls_never_falls_back_to_plain_text() {
    if !testkit::has_ca_certificates() {
        return;
    }

    let Some(cluster) = PostgresCluster::shared() else {
        return;
    };
    let url = cluster.database("tls") + "&sslmode=verify-full";
    let error = hq_postgres::connect(&url).err().unwrap();
    assert_contains(error, "does not support TLS");
}

#[test]
#[ignore = "needs PostgreSQL; run with --include-ignored"]
fn a_statement_for_many_lists_has_the_effect_of_one_execution_for_each() {
    let Some(url) = migrated("bulk") else {
        return;
    };

    let list = |key: i64| {
        let text = (key % 3 != 0).then(|| format!("$2 '{key}"));
        params![key, text, vec![key as u8], None::<i64>]
    };
    let lists = |keys: &[i64]| Vec::from_iter(keys.iter().copied().map(list));
    let insert = "INSERT INTO bulk AS t VALUES ($1, $2, $3, $4)";
    let count = "ON CONFLICT (key) DO UPDATE SET times = coalesce(t.times, 0) + 1";

    // (statement, the keys of its lists)
    let cases: [(String, &[i64]); 7] = [
        (insert.to_owned(), &[5, 3, 4]),
        (format!("{insert} ON CONFLICT DO NOTHING"), &[1, 1, 5, 6]),
        (format!("{insert} {count}"), &[7, 7, 7, 3]),
        (format!("{insert} {DISTINCT_KEYS} {count}"), &[9, 7, 12]),
        (
            format!("{insert} ON CONFLICT DO NOTHING RETURNING key, text"),
            &[20, 4, 11],
        ),
        (
            "SELECT *, key FROM bulk WHERE key < $1 AND bytes <> $3 AND (text <> $2 OR $2 IS NULL)
             AND key <> coalesce($4, 0) ORDER BY key DESC LIMIT 2 OFFSET $1 / 10"
                .to_owned(),
            &[12, 4, 0, 12, 7],
        ),
        (
            "SELECT * FROM bulk WHERE key = $1 AND bytes = $3 AND coalesce($2, '') <> 'x'
             AND key <> coalesce($4, 0) FOR UPDATE"
                .to_owned(),
            &[20, 1, 2, 7, 3, 1],
        ),
    ];

    let [together, apart] = [usize::MAX, 1].map(|size| {
        write(&connect(&url), |tx| {
            let connection = tx.connection();
            connection.execute_script(
                "DROP TABLE IF EXISTS bulk;
                 CREATE TABLE bulk (key BIGINT PRIMARY KEY, text TEXT, bytes BYTEA, times BIGINT)",
            )?;

            let mut rows = Vec::new();
            for (sql, keys) in &cases {
                for chunk in lists(keys).chunks(size) {
                    rows.extend(connection.query_each(sql, chunk)?);
                }
                rows.extend(
                    connection.query_each("SELECT * FROM bulk ORDER BY key", &[params![]])?,
                );
            }
            Ok(rows)
        })
    });
    assert_eq!(together.unwrap(), apart.unwrap());
}
