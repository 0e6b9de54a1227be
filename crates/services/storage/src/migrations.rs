//! Changes to the schemas of a lane's databases.
//!
//! A migration runs at the first start after the store has reached its cluster version. By then, no lane can go
//! back to a release that does not know it. Each migration commits together with the schema's version, so a power
//! failure leaves either the old schema or the new one. A new database takes the same steps as an old one.

use providers::Disk;
use rusqlite::Connection;

use crate::{DatabaseConnection, Result, read_checked, write_checked};

/// The file with the highest cluster version that this lane has started with. It is absent at version 1.
const LIMIT_FILE: &str = "cluster-version";

/// One change to a schema. Once released, it is never edited or removed, because a spare register may skip
/// releases. Code must work without it until it has run.
#[derive(Debug)]
pub struct Migration {
    /// The cluster version that allows the change.
    pub since: u16,
    pub sql: &'static str,
}

/// Returns the highest cluster version whose migrations may run.
pub fn migration_limit(disk: &dyn Disk) -> Result<u16> {
    let bytes = read_checked(disk, LIMIT_FILE)?.unwrap_or_default();
    // The lowest limit is safe, because it only postpones migrations.
    Ok(String::from_utf8_lossy(&bytes).parse().unwrap_or(1))
}

/// Makes the databases that are opened from now on migrate up to `cluster_version`.
pub fn allow_migrations(disk: &dyn Disk, cluster_version: u16) -> Result<()> {
    if cluster_version > 1 && cluster_version > migration_limit(disk)? {
        write_checked(disk, LIMIT_FILE, cluster_version.to_string().as_bytes())?;
    }
    Ok(())
}

pub(crate) fn schema_version(connection: &Connection) -> rusqlite::Result<i64> {
    connection.pragma_query_value(None, "user_version", |row| row.get(0))
}

pub(crate) fn run(
    disk: &dyn Disk,
    writer: &DatabaseConnection,
    migrations: &[Migration],
) -> Result<()> {
    debug_assert!(migrations.is_sorted_by_key(|migration| migration.since));
    let failed = |error| writer.database.commit_error(&error);

    for (Migration { since, sql }, version) in migrations.iter().zip(2..) {
        if version > schema_version(writer).map_err(failed)? && *since <= migration_limit(disk)? {
            tracing::info!(version, "migrating {}", writer.database.file());
            let sql = format!("{sql}; PRAGMA user_version = {version}");
            writer.write(|writer| writer.execute_batch(&sql))?;
        }
    }
    Ok(())
}
