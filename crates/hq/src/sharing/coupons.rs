//! Reserves each single-use coupon for one store at a time, and detects coupons that two stores accepted.

use ledger::StoreId;
use model::{BearerCode, Receipt, parse_voucher_key};

use super::{is_storable, lock_names};
use crate::HqError;
use crate::ingest::NewEntry;
use crate::sql::{Tx, params};

/// How long a coupon stays reserved for a store if the store does not upload a receipt that uses it.
const HOLD_TTL_MS: u64 = 15 * 60_000;

/// Returns the single-use coupons that a receipt uses up.
pub(super) fn used(receipt: &Receipt) -> impl Iterator<Item = String> {
    let is_coupon = |id: &String| parse_voucher_key(id).is_none() && is_storable(id);
    receipt.single_use_ids().filter(is_coupon)
}

/// Returns another store that has used the coupon, and its receipt number.
fn other_use(
    tx: &Tx<'_>,
    store: StoreId,
    code: &str,
) -> Result<Option<(StoreId, String)>, HqError> {
    let sql = "SELECT store, receipt FROM coupon_use WHERE code = $1 AND store <> $2
               ORDER BY store, receipt LIMIT 1";
    tx.query_opt(sql, params![code, store], |row| {
        Ok((row.get(0)?, row.get(1)?))
    })
}

/// Records the coupons that a receipt uses or releases. Returns a message if another store also accepted one
/// of them. The used coupons must be locked.
pub(super) fn record(
    tx: &Tx<'_>,
    store: StoreId,
    entry: &NewEntry,
    receipt: &Receipt,
) -> Result<Option<String>, HqError> {
    let (id, mut twice) = (receipt.id.as_str(), None);
    for code in used(receipt) {
        if let Some((other, first)) = other_use(tx, store, &code)? {
            let name = "SELECT name FROM store WHERE store = $1";
            let name: String = tx.query_one(name, params![other], |row| row.get(0))?;
            twice.get_or_insert(format!(
                "the single-use coupon {} was used on receipt {first} of {name} and on receipt \
                 {id} of this store: check who presented it",
                BearerCode::from(code.as_str())
            ));
        }
        let insert = "INSERT INTO coupon_use (code, store, receipt, lane, seq)
                      VALUES ($1, $2, $3, $4, $5) ON CONFLICT DO NOTHING";
        tx.execute(insert, params![code, store, id, entry.lane, entry.seq])?;
        let release = "DELETE FROM coupon_hold WHERE code = $1 AND store = $2";
        tx.execute(release, params![code, store])?;
    }
    if let Some(voids) = &receipt.detail.voids {
        let freed =
            (voids.released.iter()).map(|code| params![code, store, voids.receipt.as_str()]);
        let sql = "DELETE FROM coupon_use WHERE code = $1 AND store = $2 AND receipt = $3";
        tx.execute_each(sql, freed.collect())?;
    }
    Ok(twice)
}

/// Reserves a coupon for a store. Returns false if another store has reserved or used it.
pub(super) fn reserve(
    tx: &Tx<'_>,
    store: StoreId,
    code: &str,
    now_ms: u64,
) -> Result<bool, HqError> {
    lock_names(tx, [code])?;
    if other_use(tx, store, code)?.is_some() {
        return Ok(false);
    }
    let expired_ms = now_ms.saturating_sub(HOLD_TTL_MS);
    let expire = "DELETE FROM coupon_hold WHERE store = $1 AND held_ms <= $2";
    tx.execute(expire, params![store, expired_ms])?;
    let hold = "INSERT INTO coupon_hold (code, store, held_ms) VALUES ($1, $2, $3)
                ON CONFLICT (code) DO UPDATE SET store = excluded.store, held_ms = excluded.held_ms
                WHERE coupon_hold.store = excluded.store OR coupon_hold.held_ms <= $4";
    Ok(tx.execute(hold, params![code, store, now_ms, expired_ms])? > 0)
}
