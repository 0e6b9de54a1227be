//! The audit log of changes made by operators and programs.
//!
//! A record is written in the transaction that makes the change, so neither exists without the other. Records
//! are numbered under a row lock, so the numbers have no gaps and a reader never skips a late commit.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::sql::{Tx, params, sql_row};
use crate::{HeadOffice, Paged, Result};

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct AuditRecord {
    pub number: u64,
    /// The time of the change in Unix milliseconds.
    pub at_ms: u64,
    /// The author, such as `user:ada`, `token:erp:ID` or `admin-token`.
    pub actor: String,
    pub action: String,
    pub detail: String,
}

sql_row!(AuditRecord {
    number,
    at_ms,
    actor,
    action,
    detail
});

impl Tx<'_> {
    /// Appends a record. `detail` must not contain secrets.
    pub fn audit(&self, actor: &str, action: &str, detail: &str, now_ms: u64) -> Result<()> {
        let number: u64 = self.fetch_one(
            "INSERT INTO audit_head (id, number) VALUES (1, 1)
         ON CONFLICT (id) DO UPDATE SET number = audit_head.number + 1 RETURNING number",
            params![],
        )?;
        self.run(
            "INSERT INTO audit (number, at_ms, actor, action, detail) VALUES ($1, $2, $3, $4, $5)",
            params![number, now_ms, actor, action, detail],
        )
    }
}

impl HeadOffice {
    /// Returns the number of the last record, which is also the number of records.
    pub async fn audit_length(&self) -> Result<u64> {
        let sql = "SELECT coalesce(max(number), 0) FROM audit_head";
        self.read(move |tx| tx.fetch_one(sql, params![])).await
    }

    /// Returns up to `limit` records that follow the record numbered `after`, oldest first.
    pub async fn audit_log(&self, after: u64, limit: usize) -> Result<Paged<AuditRecord>> {
        let rows = self.read(move |tx| {
            tx.fetch::<AuditRecord>(
                "SELECT number, at_ms, actor, action, detail FROM audit
                 WHERE number > $1 ORDER BY number LIMIT $2",
                params![after, limit + 1],
            )
        });
        Ok(Paged::from_rows(rows.await?, limit, |last| last.number))
    }
}
