//! The exceptions that stores report, and the incidents that head office records about their lanes.

use ledger::{ExceptionRecord, LaneId, StoreId};
use serde_json::json;
use wire::HqException;

use super::{AlertCause, HOUR_MS};
use crate::sql::{Cbor, Tx, params, sql_row};
use crate::{HeadOffice, Result, feeds};

const INCIDENTS_MAX: usize = 100;

/// Something that a lane has done to the rest of the chain, and that an operator should review.
#[derive(Clone, Debug)]
pub struct LaneIncident {
    pub lane: LaneId,
    /// [`AlertCause::Customers`] or [`AlertCause::Repudiation`].
    pub cause: AlertCause,
    /// The time is stored to the hour. A lane has one incident per hour and cause.
    pub at_ms: u64,
    /// The number of changed customers, or the list of repudiated balances. It is the same in every language.
    pub detail: String,
}

sql_row!(LaneIncident {
    lane,
    cause: Cbor::into_inner,
    at_ms: |unix_hour: u64| unix_hour * HOUR_MS,
    detail
});

impl LaneIncident {
    pub(crate) fn save(&self, tx: &Tx<'_>, store: StoreId) -> Result<()> {
        let sql = "INSERT INTO lane_incident (store, unix_hour, lane, cause, detail)
                   VALUES ($1, $2, $3, $4, $5)
                   ON CONFLICT (store, unix_hour, lane, cause) DO UPDATE SET detail = $5";
        let row = params![
            store,
            self.at_ms / HOUR_MS,
            self.lane,
            Cbor(self.cause),
            self.detail
        ];
        tx.run(sql, row)
    }
}

pub(super) fn incidents(tx: &Tx<'_>, store: StoreId, since_ms: u64) -> Result<Vec<LaneIncident>> {
    let sql = "SELECT lane, cause, unix_hour, detail FROM lane_incident
               WHERE store = $1 AND unix_hour >= $2 ORDER BY unix_hour DESC, lane LIMIT $3";
    tx.fetch(sql, params![store, since_ms / HOUR_MS, INCIDENTS_MAX])
}

/// Saves the exceptions of a heartbeat, and adds those that are new or changed to the feed.
pub(super) fn record_exceptions(
    tx: &Tx<'_>,
    store: StoreId,
    reported: &[HqException],
) -> Result<()> {
    let reported = reported.iter().take(HqException::PER_HEARTBEAT_MAX);
    let bounded = reported.filter(|it| it.0.len() <= HqException::BYTES_MAX);
    for record in bounded.flat_map(|it| wire::decode::<ExceptionRecord>(&it.0)) {
        let sql =
            "INSERT INTO store_exception (store, number, is_open, record) VALUES ($1, $2, $3, $4)
                   ON CONFLICT (store, number) DO UPDATE SET is_open = $3, record = $4
                   WHERE store_exception.record <> $4";
        let row = params![
            store,
            record.number,
            record.settled.is_none(),
            Cbor(&record)
        ];
        if tx.execute(sql, row)? == 0 {
            continue;
        }

        let exception = json!({
            "number": record.number,
            "kind": record.kind,
            "message": record.message.to_string(),
            "amount": record.message.argument("amount"),
            "settled": record.settled,
        });
        let line = json!({ "store": store, "lane": record.lane, "seq": record.seq, "exception": exception });
        feeds::record_line(tx, store, &line)?;
    }
    Ok(())
}

impl HeadOffice {
    /// Returns a store's open exceptions and then its settled ones, each newest first.
    pub async fn store_exceptions(
        &self,
        store: StoreId,
        offset: usize,
        limit: usize,
    ) -> Result<Vec<ExceptionRecord>> {
        let sql = "SELECT record FROM store_exception WHERE store = $1
                   ORDER BY is_open DESC, number DESC LIMIT $2 OFFSET $3";
        self.read(move |tx| tx.decode(sql, params![store, limit, offset]))
            .await
    }

    /// Returns a store's latest incidents, newest first.
    pub async fn lane_incidents(&self, store: StoreId) -> Result<Vec<LaneIncident>> {
        self.read(move |tx| incidents(tx, store, 0)).await
    }
}
