//! The database schema, as a list of migrations that is the same for both engines.

use crate::sql::{SqlConnection, Tx, params};
use crate::{HqError, Result};

/// The table that lists the migrations applied to a database.
pub(crate) const MIGRATION_TABLE: &str =
    "CREATE TABLE IF NOT EXISTS migration (version BIGINT NOT NULL, PRIMARY KEY (version))";

/// The SQL of each migration, starting with version 1. A released migration never changes.
///
/// The line before each `CREATE TABLE` says how Citus distributes the table.
pub const MIGRATIONS: &[&str] = &[concat!(
    include_str!("../schema/journals.sql"),
    include_str!("../schema/enrollment.sql"),
    include_str!("../schema/access.sql"),
    include_str!("../schema/publishing.sql"),
    include_str!("../schema/sharing.sql"),
    include_str!("../schema/customers.sql"),
    include_str!("../schema/stock.sql"),
    include_str!("../schema/feeds.sql"),
    include_str!("../schema/health.sql"),
    include_str!("../schema/copies.sql"),
    include_str!("../../../services/reports/schema.sql"),
    include_str!("../schema/reports.sql"),
    include_str!("../schema/office.sql"),
    include_str!("../schema/backups.sql"),
)];

/// Atomically applies the migrations that the database lacks. Fails if a later release has migrated it.
///
/// Several processes may do this at once. The one that inserts a version's row applies that version, and the
/// others wait for the row's lock.
pub fn migrate(connection: &dyn SqlConnection) -> Result<()> {
    crate::workers::write_alone(connection, &mut |tx| {
        tx.connection().execute_script(MIGRATION_TABLE)?;
        let current = check_version(tx)?;
        for (version, script) in (1..).zip(MIGRATIONS).skip(current) {
            let claim = "INSERT INTO migration (version) VALUES ($1) ON CONFLICT DO NOTHING";
            if tx.execute(claim, params![version])? == 1 {
                tx.connection().execute_script(script)?;
            }
        }
        Ok(())
    })
}

/// Returns the database's schema version. Fails if this release does not know it.
pub(crate) fn check_version(tx: &Tx<'_>) -> Result<usize> {
    let select = "SELECT coalesce(max(version), 0) FROM migration";
    let found = tx.fetch_one(select, params![])?;
    let known = MIGRATIONS.len();
    if found > known {
        return Err(HqError::NewerSchema { found, known });
    }
    Ok(found)
}
