//! Stores what head office knows as each store's witness. The rules are in [`WitnessRecord`].
//!
//! The witness never moves to a lower log index, and lanes adopt the epoch that it reports. An index near the
//! end of the range would leave no later epoch to start, so an index that the store cannot have reached is
//! refused.

use ledger::{Epoch, StoreId, WitnessRecord, WitnessRequest};
use wire::HqTopic;

use crate::sql::{Cbor, SqlValue, ToSqlValue, Tx, params};
use crate::{HeadOffice, Result, bail};

/// The number of epochs that a store may have started before it enrolled. A store starts about one a day.
const EPOCHS_AT_ENROLLMENT_MAX: u64 = 4_096;
/// The highest acceptable epoch number rises by one in this interval, so a later epoch is always available.
const EPOCH_INTERVAL_MS: u64 = 10 * 60_000;
/// A log may have this many commands, plus [`COMMANDS_PER_ENTRY_MAX`] for each uploaded journal entry.
const COMMANDS_WITHOUT_ENTRIES_MAX: u64 = 1_000_000;
const COMMANDS_PER_ENTRY_MAX: u64 = 16;
const RECORD_BYTES_MAX: usize = 1024 * 1024;

fn check_reachable(tx: &Tx<'_>, store: StoreId, index: u64, now_ms: u64) -> Result<()> {
    let enrolled = "SELECT enrolled_ms FROM store WHERE store = $1";
    let enrolled_ms: u64 = tx.fetch_one(enrolled, params![store])?;
    let epoch_max =
        EPOCHS_AT_ENROLLMENT_MAX + now_ms.saturating_sub(enrolled_ms) / EPOCH_INTERVAL_MS;
    let entries = "SELECT CAST(coalesce(sum(next_seq), 0) AS BIGINT) FROM lane WHERE store = $1";
    let entries: u64 = tx.fetch_one(entries, params![store])?;
    let offset_max = COMMANDS_WITHOUT_ENTRIES_MAX + entries * COMMANDS_PER_ENTRY_MAX;
    if u64::from(Epoch::of(index).number()) > epoch_max || Epoch::offset_of(index) > offset_max {
        bail!(
            Invalid,
            "the store cannot have reached log index {index}, so the witness was not changed: \
             upload the store's journals and try again"
        );
    }
    Ok(())
}

impl HeadOffice {
    /// Handles a request to the store's witness. The returned record is durable. `now_ms` is head office's
    /// wall-clock time in Unix milliseconds.
    pub async fn witness(
        &self,
        store: StoreId,
        request: WitnessRequest,
        now_ms: u64,
    ) -> Result<WitnessRecord> {
        self.write(move |tx| {
            tx.lock_store(store)?;

            let sql = "SELECT record FROM witness WHERE store = $1";
            let before: WitnessRecord = tx.decode_opt(sql, params![store])?.unwrap_or_default();
            let mut record = before.clone();
            record.apply(request.clone());
            if record == before {
                return Ok(record.into_response(&request));
            }

            check_reachable(tx, store, record.index, now_ms)?;
            let encoded = Cbor(&record).to_sql_value();
            if matches!(&encoded, SqlValue::Bytes(bytes) if bytes.len() > RECORD_BYTES_MAX) {
                bail!(Invalid, "the record is larger than {RECORD_BYTES_MAX} bytes, so the witness was not changed");
            }

            let sql = "INSERT INTO witness (store, record) VALUES ($1, $2)
                       ON CONFLICT (store) DO UPDATE SET record = excluded.record";
            tx.execute(sql, params![store, encoded])?;

if Epoch::of(record.index) != Epoch::of(before.index) || record.closing != before.closing {
tx.signal(store, HqTopic::Witness)?;
}
            Ok(record.into_response(&request))
        })
        .await
    }
}
