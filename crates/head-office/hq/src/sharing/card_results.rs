//! The acquirer's results of card payments. Head office keeps them until they expire, and each store asks for
//! those of its own offline payments.

use model::{CardResult, StoreId};
use wire::{HQ_CARD_RESULTS_MAX, HqTopic};

use super::{HOUR_MS, is_storable};
use crate::sql::{Cbor, Tx, params};
use crate::{HeadOffice, Result};

/// How long a result is kept. A store that is cut off for longer imports the acquirer's report instead.
const KEPT_MS: u64 = 60 * 24 * HOUR_MS;

/// Returns a store's own results. The merchant account also has those of other stores, and of any web shop.
pub(super) fn find(tx: &Tx<'_>, store: StoreId, references: &[String]) -> Result<Vec<CardResult>> {
    let own = model::merchant_reference_prefix(store);
    let references = references.iter().take(HQ_CARD_RESULTS_MAX);
    let keys = references
        .filter(|it| it.starts_with(&own) && is_storable(it))
        .map(|it| params![it]);
    let sql = "SELECT merchant_reference, outcome FROM card_result WHERE merchant_reference = $1";
    let rows = tx.fetch_each(sql, keys)?.into_iter();
    Ok(rows
        .map(|(reference, Cbor(outcome))| CardResult { reference, outcome })
        .collect())
}

impl HeadOffice {
    /// Stores verified results durably. One that does not supersede the stored result is ignored.
    pub async fn record_card_results(&self, results: Vec<CardResult>, now_ms: u64) -> Result<()> {
        let sql = "INSERT INTO card_result (merchant_reference, precedence, outcome, at_ms)
                   VALUES ($1, $2, $3, $4) ON CONFLICT (merchant_reference) DO UPDATE
                   SET precedence = excluded.precedence, outcome = excluded.outcome, at_ms = excluded.at_ms
                   WHERE card_result.precedence < excluded.precedence";
        self.write(move |tx| {
            let mut added = 0;
            for result in results.iter().filter(|it| is_storable(&it.reference)) {
                let outcome = result.outcome.clone().sanitized();
                let precedence = outcome.precedence();
                added += tx.execute(
                    sql,
                    params![result.reference, precedence, Cbor(&outcome), now_ms],
                )?;
            }

            if added > 0 {
                tx.signal_all(HqTopic::CardResults)?;
            }
            Ok(())
        })
        .await
    }

    pub async fn expire_card_results(&self, now_ms: u64) -> Result<()> {
        let sql = "DELETE FROM card_result WHERE at_ms < $1";
        let before_ms = now_ms.saturating_sub(KEPT_MS);
        self.write(move |tx| tx.run(sql, params![before_ms])).await
    }
}
