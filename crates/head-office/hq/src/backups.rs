//! Keeps the stores' encrypted backups as named blobs.
//!
//! A *vault* is named by a public key that is derived from a recovery key, and belongs to the first store that
//! writes to it. Only that store's lanes can change it, and only a holder of the recovery key can read it.

use ledger::StoreId;

use crate::sql::{Tx, params};
use crate::{HeadOffice, HqError, Result, bail};

/// The total size of one store's vaults.
const STORE_BYTES_MAX: i64 = 16 << 30;
/// A smaller blob counts as this size, so that the quota also limits the number of rows.
const BLOB_BYTES_MIN: usize = 16 << 10;
const NAME_BYTES_MAX: usize = 80;
const NAMES_PER_PAGE: u64 = 5_000;

fn owner(tx: &Tx<'_>, vault: &str) -> Result<Option<StoreId>> {
    let sql = "SELECT store FROM backup_vault WHERE vault = $1";
    tx.fetch_opt(sql, params![vault])
}

fn known_owner(tx: &Tx<'_>, vault: &str) -> Result<StoreId> {
    owner(tx, vault)?
        .ok_or_else(|| HqError::NotFound("there is no backup for this recovery key".to_owned()))
}

fn check_name(name: &str) -> Result<()> {
    if name.len() > NAME_BYTES_MAX
        || !name
            .bytes()
            .all(|it| it.is_ascii_alphanumeric() || it == b'-')
    {
        bail!(Invalid, "this is not the name of a backup file");
    }
    Ok(())
}

impl HeadOffice {
    /// Durably replaces a blob, or removes it if `contents` is empty. Fails with [`HqError::Conflict`] if the
    /// store would exceed its quota.
    pub async fn write_backup_blob(
        &self,
        store: StoreId,
        vault: String,
        name: String,
        contents: Vec<u8>,
    ) -> Result<()> {
        check_name(&vault).and(check_name(&name))?;

        self.write(move |tx| {
            tx.lock_store(store)?;
            if owner(tx, &vault)?.is_some_and(|owner| owner != store) {
                bail!(Forbidden, "these backups belong to another store");
            }

            let sql = "DELETE FROM backup_blob WHERE store = $1 AND vault = $2 AND name = $3 RETURNING size";
            let freed = tx.fetch_opt::<i64>(sql, params![store, vault, name])?;
            let mut growth = -freed.unwrap_or(0);

            if !contents.is_empty() {
                let size = contents.len().max(BLOB_BYTES_MIN) as i64;
                growth += size;
                let sql = "SELECT CAST(coalesce(sum(size), 0) AS BIGINT) FROM backup_vault WHERE store = $1";
                if tx.fetch_one::<i64>(sql, params![store])? + growth > STORE_BYTES_MAX {
                    bail!(Conflict, "the store's backups have reached their size limit");
                }
                let sql = "INSERT INTO backup_blob (store, vault, name, size, contents) VALUES ($1, $2, $3, $4, $5)";
                tx.execute(sql, params![store, vault, name, size, contents])?;
            }

            let sql = "INSERT INTO backup_vault (store, vault, size) VALUES ($1, $2, $3)
                       ON CONFLICT (store, vault) DO UPDATE SET size = backup_vault.size + excluded.size";
            tx.execute(sql, params![store, vault, growth])?;
            tx.run("DELETE FROM backup_vault WHERE store = $1 AND size = 0", params![store])
        })
        .await
    }

    /// Returns the next page of a vault's blob names. The last page is empty.
    pub async fn backup_blob_names(&self, vault: String, after: String) -> Result<Vec<String>> {
        check_name(&after)?;
        self.read(move |tx| {
            let store = known_owner(tx, &vault)?;
            let sql = "SELECT name FROM backup_blob WHERE store = $1 AND vault = $2 AND name > $3
                       ORDER BY name LIMIT $4";
            tx.fetch(sql, params![store, vault, after, NAMES_PER_PAGE])
        })
        .await
    }

    pub async fn backup_blob(&self, vault: String, name: String) -> Result<Vec<u8>> {
        check_name(&name)?;
        self.read(move |tx| {
            let store = known_owner(tx, &vault)?;
            let sql =
                "SELECT contents FROM backup_blob WHERE store = $1 AND vault = $2 AND name = $3";
            let found = tx.fetch_opt(sql, params![store, vault, name])?;
            found.ok_or_else(|| HqError::NotFound(format!("there is no backup file {name}")))
        })
        .await
    }
}
