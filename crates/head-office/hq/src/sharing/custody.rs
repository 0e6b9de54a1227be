//! The balances of which there is exactly one: a coupon, a voucher, or the right to refund a receipt.
//!
//! They move by the transfers in [`super::balances`]. A receipt starts out in the store that issued it. No store
//! issues a coupon or a voucher, so head office hands it to the first store that asks.

use ledger::{ChainBalance, StoreId};
use wire::HqCustody;

use super::{balances, receipts};
use crate::Result;
use crate::sql::{Tx, params};

/// The sender of a coupon or voucher's first transfer.
pub(super) const HEAD_OFFICE: StoreId = ledger::HEAD_OFFICE;

/// How long after its last request a store counts as using what it holds. After that, a store that does not
/// hand something over cannot keep the others from accepting it at a risk.
const IN_USE_MS: u64 = 15 * 60_000;

/// Returns the first holder of a balance, if there is exactly one of it.
pub(super) fn issuer(tx: &Tx<'_>, balance: &str) -> Result<Option<StoreId>> {
    Ok(match ChainBalance::parse(balance) {
        Some(ChainBalance::SingleUse(_)) => Some(HEAD_OFFICE),
        Some(ChainBalance::Receipt(code)) => receipts::seller(tx, code)?,
        _ => None,
    })
}

/// Sends a coupon or voucher to `store`, unless some store already has it. The balance must be locked.
pub(super) fn issue(tx: &Tx<'_>, store: StoreId, balance: &str) -> Result<()> {
    let sql = "SELECT sent FROM transfer WHERE balance = $1 AND sender = $2 AND sent > 0 LIMIT 1";
    if !tx.exists(sql, params![balance, HEAD_OFFICE])? {
        let sql = "INSERT INTO transfer (balance, receiver, sender, sent) VALUES ($1, $2, $3, 1)
                   ON CONFLICT (balance, receiver, sender) DO UPDATE SET sent = 1";
        tx.execute(sql, params![balance, store, HEAD_OFFICE])?;
    }
    Ok(())
}

/// Returns where a balance is, from the point of view of `store`. `is_waiting` tells whether a store has yet to
/// answer its request.
pub(super) fn locate(
    tx: &Tx<'_>,
    store: StoreId,
    balance: &str,
    is_waiting: bool,
    now_ms: u64,
) -> Result<HqCustody> {
    let Some(issuer) = issuer(tx, balance)? else {
        return Ok(HqCustody::Unknown);
    };

    let wanted_ms = |store: StoreId| {
        let sql = "SELECT wanted_ms FROM transfer WHERE balance = $1 AND receiver = $2
                   ORDER BY wanted_ms DESC LIMIT 1";
        let found = tx.fetch_opt::<u64>(sql, params![balance, store]);
        found.map(Option::unwrap_or_default)
    };

    // Polling is not counted against the hourly limit, so it must reveal nothing without a request.
    if wanted_ms(store)? == 0 {
        return Ok(HqCustody::Unknown);
    }

    let holder = match balances::holder(tx, balance)? {
        Some(holder) if holder == store => return Ok(HqCustody::Here),
        Some(holder) if balances::is_active(tx, holder)? => holder,
        _ => return Ok(HqCustody::Unknown),
    };

    let last_ms = wanted_ms(holder)?;
    let is_recent = last_ms > 0 && now_ms < last_ms.saturating_add(IN_USE_MS);
    // A coupon's holder has probably used it, but a receipt's holder has to say so.
    let is_in_use = if issuer == HEAD_OFFICE {
        is_recent
    } else {
        !is_waiting && (is_recent || holder == issuer)
    };
    Ok(if is_in_use {
        HqCustody::InUse
    } else {
        HqCustody::Unknown
    })
}
