//! Freezes and reports the gift card balances and points that a stolen lane has added.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use ledger::{ChainBalance, Fact, LaneId, Seq, StoreId, balance_changes};
use model::BearerCode;
use money::Money;

use super::{AMOUNT_MAX, NAME_BYTES_MAX, balances, is_storable, lock_names};
use crate::health::printable;
use crate::sql::{Tx, params};
use crate::{AlertCause, LaneIncident, PAGE_ENTRIES_MAX, Result, journals};

/// The number of balances that a report lists, largest first.
const LISTED_MAX: usize = 200;

/// Returns the amounts that a lane's entries from `from` on have added to each balance.
fn gains(
    tx: &Tx<'_>,
    store: StoreId,
    lane: LaneId,
    mut from: Seq,
) -> Result<BTreeMap<String, i64>> {
    let mut gains = BTreeMap::<String, i64>::new();
    loop {
        let page = journals::entries(tx, store, lane, from.max(1), PAGE_ENTRIES_MAX)?;
        let Some(last) = page.last() else {
            return Ok(gains);
        };
        from = last.seq + 1;

        for body in page.iter().flat_map(|entry| entry.body()) {
            let Fact::Register { event, .. } = body.salvaged_sale().unwrap_or(body).fact else {
                continue;
            };
            let changes = event
                .postings()
                .into_iter()
                .flat_map(|it| balance_changes(&it));
            for (balance, added) in changes.filter(|(_, added)| *added > 0) {
                let gained = gains.entry(balance).or_default();
                *gained = gained.saturating_add(added).min(AMOUNT_MAX);
            }
        }
    }
}

/// Returns the time of a lane's last entry before `from`, or 0. The thief chose the times of the later ones.
pub(super) fn trusted_until_ms(
    tx: &Tx<'_>,
    store: StoreId,
    lane: LaneId,
    from: Seq,
) -> Result<u64> {
    let sql = "SELECT next_seq FROM lane WHERE store = $1 AND lane = $2";
    let from = from.min(tx.fetch_one(sql, params![store, lane])?);
    if from <= 1 {
        return Ok(0);
    }

    let last = journals::entries(tx, store, lane, from - 1, 1)?.pop();
    let body = last.and_then(|entry| entry.body().ok());
    Ok(body.map_or(0, |body| body.hlc.wall_ms))
}

/// Describes a gain without revealing a gift card's number. Returns `None` for a debt.
fn describe(balance: &str, gained: i64) -> Option<String> {
    let text = match ChainBalance::parse(balance)? {
        ChainBalance::GiftCard { currency, number } => {
            let amount = Money::from_minor(gained, currency.parse().ok()?);
            format!(
                "…{}: {amount} {currency}",
                BearerCode::from(number).last_four()
            )
        }
        ChainBalance::Points { customer, .. } => format!("#{customer}: {gained}"),
        _ => return None,
    };
    Some(printable(&text, NAME_BYTES_MAX))
}

/// Keeps the gains from leaving the store, recalls the gift cards that have already left it, and records an
/// incident. Repeating this replaces the lane's earlier repudiation.
pub(super) fn freeze(
    tx: &Tx<'_>,
    store: StoreId,
    lane: LaneId,
    from: Seq,
    now_ms: u64,
) -> Result<()> {
    let mut gains = Vec::from_iter(gains(tx, store, lane, from)?);
    gains.retain(|(balance, _)| is_storable(balance));
    gains.sort_by_key(|(_, gained)| Reverse(*gained));
    lock_names(tx, gains.iter().map(|(balance, _)| balance))?;

    let sql = "DELETE FROM repudiated_gain WHERE store = $1 AND lane = $2";
    tx.execute(sql, params![store, lane])?;

    let mut listed = Vec::new();
    for (balance, gained) in &gains {
        let sql =
            "INSERT INTO repudiated_gain (balance, store, lane, gained) VALUES ($1, $2, $3, $4)";
        tx.execute(sql, params![balance, store, lane, gained])?;
        if let Some(ChainBalance::GiftCard { .. }) = ChainBalance::parse(balance) {
            balances::recall(tx, store, balance, now_ms)?;
        }
        listed.extend(describe(balance, *gained));
    }
    if listed.is_empty() {
        return Ok(());
    }

    listed.truncate(LISTED_MAX);
    let incident = LaneIncident {
        lane,
        cause: AlertCause::Repudiation,
        at_ms: now_ms,
        detail: listed.join(", "),
    };
    incident.save(tx, store)
}
