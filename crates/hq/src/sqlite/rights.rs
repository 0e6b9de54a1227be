//! What is good in every store: head office knows who may hold a balance and has it handed over, and it lets one
//! store have a single-use coupon.
//!
//! It keeps no money. If these tables are lost, the next request for a balance finds the stores' own counters again.

use ledger::{StoreId, Transfer, balances_raised};
use rusqlite::{Connection, OptionalExtension, Params, params};
use sale::{Receipt, voucher_of};
use wire::{HQ_TRANSFERS_MAX, HqRights, HqRightsRequest};

use super::take::NUMBER_MAX;

/// How long a store has to hand a balance over. Later the customer has gone, and it stays where it is.
const WANTED_FOR_MS: u64 = 60_000;
/// How long a coupon is kept for a store that has not sent the receipt.
const KEPT_FOR_MS: u64 = 15 * 60_000;

const HOLDS: &str = "INSERT INTO holder (balance, store) VALUES (?1, ?2) ON CONFLICT DO NOTHING";

fn run(connection: &Connection, sql: &str, with: impl Params) -> rusqlite::Result<()> {
    connection.prepare_cached(sql)?.execute(with).map(drop)
}

fn exists(connection: &Connection, sql: &str, with: impl Params) -> rusqlite::Result<bool> {
    connection.prepare_cached(sql)?.exists(with)
}

/// Notes the balances and coupons of a receipt. Answers, in words for a person, if another store took a coupon too.
pub fn note(
    connection: &Connection,
    store: StoreId,
    receipt: &Receipt,
) -> rusqlite::Result<Option<String>> {
    for balance in balances_raised(receipt) {
        run(connection, HOLDS, params![balance, store.0])?;
    }
    let mut twice = None;
    for code in receipt.used_once().filter(|key| voucher_of(key).is_none()) {
        let first: Option<(String, String)> = connection
            .prepare_cached(
                "SELECT name, receipt FROM coupon JOIN store USING (store)
                 WHERE code = ?1 AND store <> ?2 AND receipt IS NOT NULL",
            )?
            .query_row(params![code, store.0], |row| Ok((row.get(0)?, row.get(1)?)))
            .optional()?;
        twice = twice.or(first.map(|(name, first)| {
            format!(
                "the coupon {code} can be used once, and was used on receipt {first} of {name} and on receipt {} of \
                 this store: check who handed it in",
                receipt.id
            )
        }));
        let used =
            "INSERT OR REPLACE INTO coupon (code, store, receipt, kept_ms) VALUES (?1, ?2, ?3, 0)";
        run(connection, used, params![code, store.0, receipt.id])?;
    }
    if let Some(voids) = &receipt.detail.voids {
        for code in &voids.frees {
            let freed = "DELETE FROM coupon WHERE code = ?1 AND store = ?2 AND receipt = ?3";
            run(connection, freed, params![code, store.0, voids.receipt])?;
        }
    }
    Ok(twice)
}

/// Answers a store, and says which stores have something new to give or take.
pub fn answer(
    connection: &Connection,
    store: StoreId,
    request: &HqRightsRequest,
    now_ms: u64,
) -> rusqlite::Result<(HqRights, Vec<StoreId>)> {
    let now_ms = now_ms.clamp(1, NUMBER_MAX);
    let mut answer = HqRights {
        has_other_stores: exists(
            connection,
            "SELECT 1 FROM store WHERE store <> ?1",
            [store.0],
        )?,
        ..HqRights::default()
    };
    let mut concerned = Vec::new();
    match request {
        HqRightsRequest::Probe => {}
        HqRightsRequest::Recall(balance) => {
            concerned = recall(connection, store, balance, now_ms)?;
            answer.is_elsewhere = is_under_way(connection, store, balance)?;
        }
        HqRightsRequest::Recalled(balance) => {
            answer.is_elsewhere = is_under_way(connection, store, balance)?
        }
        HqRightsRequest::Coupon(code) => {
            answer.is_elsewhere = !keep(connection, store, code, now_ms)?
        }
        HqRightsRequest::Exchange { given, taken } => {
            report(connection, store, given, taken)?;
            concerned.extend(given.iter().map(|one| one.store));
            let since_ms = now_ms.saturating_sub(WANTED_FOR_MS);
            let give = "SELECT balance, taker, total FROM transfer WHERE giver = ?1 AND wanted_ms > 0 AND wanted_ms > ?2";
            answer.give = list(connection, give, params![store.0, since_ms])?;
            let take =
                "SELECT balance, giver, total FROM transfer WHERE taker = ?1 AND total > taken";
            answer.take = list(connection, take, [store.0])?;
        }
    }
    Ok((answer, concerned))
}

fn recall(
    connection: &Connection,
    store: StoreId,
    balance: &str,
    now_ms: u64,
) -> rusqlite::Result<Vec<StoreId>> {
    connection
        .prepare_cached(
            "INSERT INTO transfer (balance, taker, giver, wanted_ms, total, taken)
             SELECT balance, ?2, store, ?3, 0, 0 FROM holder WHERE balance = ?1 AND store <> ?2
             ON CONFLICT DO UPDATE SET wanted_ms = ?3
             RETURNING giver",
        )?
        .query_map(params![balance, store.0, now_ms], |row| {
            row.get(0).map(StoreId)
        })?
        .collect()
}

fn is_under_way(connection: &Connection, store: StoreId, balance: &str) -> rusqlite::Result<bool> {
    let sql = "SELECT 1 FROM transfer WHERE balance = ?1 AND taker = ?2 AND (wanted_ms > 0 OR total > taken)";
    exists(connection, sql, params![balance, store.0])
}

fn report(
    connection: &Connection,
    store: StoreId,
    given: &[Transfer],
    taken: &[Transfer],
) -> rusqlite::Result<()> {
    for one in given.iter().take(HQ_TRANSFERS_MAX) {
        let sql = "INSERT INTO transfer (balance, taker, giver, wanted_ms, total, taken) VALUES (?1, ?2, ?3, 0, ?4, 0)
                   ON CONFLICT DO UPDATE SET wanted_ms = 0, total = max(total, ?4)";
        run(
            connection,
            sql,
            params![one.balance, one.store.0, store.0, one.total],
        )?;
        if one.total > 0 {
            run(connection, HOLDS, params![one.balance, one.store.0])?;
        }
    }
    for one in taken.iter().take(HQ_TRANSFERS_MAX) {
        let sql = "UPDATE transfer SET taken = max(taken, ?4) WHERE balance = ?1 AND taker = ?2 AND giver = ?3";
        run(
            connection,
            sql,
            params![one.balance, store.0, one.store.0, one.total],
        )?;
    }
    Ok(())
}

fn list(connection: &Connection, sql: &str, with: impl Params) -> rusqlite::Result<Vec<Transfer>> {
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

/// Keeps a coupon for a store, unless another one has it.
fn keep(
    connection: &Connection,
    store: StoreId,
    code: &str,
    now_ms: u64,
) -> rusqlite::Result<bool> {
    let other = "SELECT 1 FROM coupon WHERE code = ?1 AND store <> ?2 AND (receipt IS NOT NULL OR kept_ms > ?3)";
    if exists(
        connection,
        other,
        params![code, store.0, now_ms.saturating_sub(KEPT_FOR_MS)],
    )? {
        return Ok(false);
    }
    let kept = "INSERT INTO coupon (code, store, kept_ms) VALUES (?1, ?2, ?3) ON CONFLICT DO UPDATE SET kept_ms = ?3";
    run(connection, kept, params![code, store.0, now_ms]).map(|()| true)
}
