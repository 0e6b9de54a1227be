//! Chain-wide balances and coupons. Head office tracks which stores may hold a balance and arranges transfers
//! between them. It also reserves each single-use coupon for one store at a time.
//!
//! Head office holds no money itself. If these tables are lost, the next request for a balance recovers the
//! totals from the stores' own counters.

use ledger::{StoreId, Transfer, credited_balances};
use model::{Receipt, parse_voucher_key};
use rusqlite::{Connection, OptionalExtension, Params, params};
use wire::{HQ_TRANSFERS_MAX, HqReservationRequest, HqReservationResponse};

use super::ingest::SQLITE_INT_MAX;

/// How long a store has to transfer a requested balance. After that the customer has probably left, so the
/// balance stays where it is.
const TRANSFER_REQUEST_TTL_MS: u64 = 60_000;
/// How long a coupon stays reserved for a store if the store does not upload a receipt that uses it.
const COUPON_RESERVATION_TTL_MS: u64 = 15 * 60_000;

const INSERT_HOLDER: &str =
    "INSERT INTO holder (balance, store) VALUES (?1, ?2) ON CONFLICT DO NOTHING";

fn execute(connection: &Connection, sql: &str, with: impl Params) -> rusqlite::Result<()> {
    connection.prepare_cached(sql)?.execute(with).map(drop)
}

fn exists(connection: &Connection, sql: &str, with: impl Params) -> rusqlite::Result<bool> {
    connection.prepare_cached(sql)?.exists(with)
}

/// Records which balances a receipt credits and which single-use coupons it uses. Returns a message if
/// another store also accepted one of the coupons.
pub fn record_receipt(
    connection: &Connection,
    store: StoreId,
    receipt: &Receipt,
) -> rusqlite::Result<Option<String>> {
    for balance in credited_balances(receipt) {
        execute(connection, INSERT_HOLDER, params![balance, store.0])?;
    }
    let mut twice = None;
    for code in receipt
        .single_use_ids()
        .filter(|key| parse_voucher_key(key).is_none())
    {
        let first: Option<(String, String)> = connection
            .prepare_cached(
                "SELECT name, receipt FROM coupon JOIN store USING (store)
                 WHERE code = ?1 AND store <> ?2 AND receipt IS NOT NULL",
            )?
            .query_row(params![code, store.0], |row| Ok((row.get(0)?, row.get(1)?)))
            .optional()?;
        twice = twice.or(first.map(|(name, first)| {
            format!(
                "the single-use coupon {code} was used on receipt {first} of {name} and on \
                 receipt {} of this store: check who presented it",
                receipt.id
            )
        }));
        let used =
            "INSERT OR REPLACE INTO coupon (code, store, receipt, held_ms) VALUES (?1, ?2, ?3, 0)";
        execute(
            connection,
            used,
            params![code, store.0, receipt.id.as_str()],
        )?;
    }
    if let Some(voids) = &receipt.detail.voids {
        for code in &voids.released {
            let freed = "DELETE FROM coupon WHERE code = ?1 AND store = ?2 AND receipt = ?3";
            execute(
                connection,
                freed,
                params![code, store.0, voids.receipt.as_str()],
            )?;
        }
    }
    Ok(twice)
}

/// Handles a reservation request. Returns the response and the stores that have new transfers to process.
pub fn handle_request(
    connection: &Connection,
    store: StoreId,
    request: &HqReservationRequest,
    now_ms: u64,
) -> rusqlite::Result<(HqReservationResponse, Vec<StoreId>)> {
    let now_ms = now_ms.clamp(1, SQLITE_INT_MAX);
    let mut response = HqReservationResponse {
        has_other_stores: exists(
            connection,
            "SELECT 1 FROM store WHERE store <> ?1",
            [store.0],
        )?,
        ..HqReservationResponse::default()
    };
    let mut affected = Vec::new();
    match request {
        HqReservationRequest::Probe => {}
        HqReservationRequest::RequestBalance(balance) => {
            affected = request_balance(connection, store, balance, now_ms)?;
            response.is_elsewhere = is_transfer_pending(connection, store, balance)?;
        }
        HqReservationRequest::PollBalance(balance) => {
            response.is_elsewhere = is_transfer_pending(connection, store, balance)?
        }
        HqReservationRequest::Coupon(code) => {
            response.is_elsewhere = !reserve_coupon(connection, store, code, now_ms)?
        }
        HqReservationRequest::Exchange { sent, received } => {
            record_transfers(connection, store, sent, received)?;
            affected.extend(sent.iter().map(|one| one.store));
            let since_ms = now_ms.saturating_sub(TRANSFER_REQUEST_TTL_MS);
            let give = "SELECT balance, receiver, total FROM transfer WHERE sender = ?1 AND requested_ms > 0 AND requested_ms > ?2";
            response.outgoing = query_transfers(connection, give, params![store.0, since_ms])?;
            let take = "SELECT balance, sender, total FROM transfer WHERE receiver = ?1 AND total > received";
            response.incoming = query_transfers(connection, take, [store.0])?;
        }
    }
    Ok((response, affected))
}

fn request_balance(
    connection: &Connection,
    store: StoreId,
    balance: &str,
    now_ms: u64,
) -> rusqlite::Result<Vec<StoreId>> {
    connection
        .prepare_cached(
            "INSERT INTO transfer (balance, receiver, sender, requested_ms, total, received)
             SELECT balance, ?2, store, ?3, 0, 0 FROM holder WHERE balance = ?1 AND store <> ?2
             ON CONFLICT DO UPDATE SET requested_ms = ?3
             RETURNING sender",
        )?
        .query_map(params![balance, store.0, now_ms], |row| {
            row.get(0).map(StoreId)
        })?
        .collect()
}

fn is_transfer_pending(
    connection: &Connection,
    store: StoreId,
    balance: &str,
) -> rusqlite::Result<bool> {
    let sql = "SELECT 1 FROM transfer WHERE balance = ?1 AND receiver = ?2 AND (requested_ms > 0 OR total > received)";
    exists(connection, sql, params![balance, store.0])
}

fn record_transfers(
    connection: &Connection,
    store: StoreId,
    sent: &[Transfer],
    received: &[Transfer],
) -> rusqlite::Result<()> {
    for one in sent.iter().take(HQ_TRANSFERS_MAX) {
        let sql = "INSERT INTO transfer (balance, receiver, sender, requested_ms, total, received) VALUES (?1, ?2, ?3, 0, ?4, 0)
                   ON CONFLICT DO UPDATE SET requested_ms = 0, total = max(total, ?4)";
        execute(
            connection,
            sql,
            params![one.balance, one.store.0, store.0, one.total],
        )?;
        if one.total > 0 {
            execute(connection, INSERT_HOLDER, params![one.balance, one.store.0])?;
        }
    }
    for one in received.iter().take(HQ_TRANSFERS_MAX) {
        let sql = "UPDATE transfer SET received = max(received, ?4) WHERE balance = ?1 AND receiver = ?2 AND sender = ?3";
        execute(
            connection,
            sql,
            params![one.balance, store.0, one.store.0, one.total],
        )?;
    }
    Ok(())
}

fn query_transfers(
    connection: &Connection,
    sql: &str,
    with: impl Params,
) -> rusqlite::Result<Vec<Transfer>> {
    let mut statement = connection.prepare_cached(sql)?;
    let rows = statement.query_map(with, |row| {
        Ok(Transfer {
            balance: row.get(0)?,
            store: StoreId(row.get(1)?),
            total: row.get(2)?,
        })
    })?;
    rows.take(HQ_TRANSFERS_MAX).collect()
}

/// Reserves a coupon for a store. Returns false if another store has reserved or used it.
fn reserve_coupon(
    connection: &Connection,
    store: StoreId,
    code: &str,
    now_ms: u64,
) -> rusqlite::Result<bool> {
    let other = "SELECT 1 FROM coupon WHERE code = ?1 AND store <> ?2 AND (receipt IS NOT NULL OR held_ms > ?3)";
    if exists(
        connection,
        other,
        params![
            code,
            store.0,
            now_ms.saturating_sub(COUPON_RESERVATION_TTL_MS)
        ],
    )? {
        return Ok(false);
    }
    let upsert = "INSERT INTO coupon (code, store, held_ms) VALUES (?1, ?2, ?3) ON CONFLICT DO UPDATE SET held_ms = ?3";
    execute(connection, upsert, params![code, store.0, now_ms]).map(|()| true)
}
