//! Freezes and reports the gift card balances and points that a stolen lane has added.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use ledger::{ChainBalance, Fact, Freeze, HEAD_OFFICE, LaneId, Seq, StoreId, balance_changes};
use model::BearerCode;
use money::Money;
use wire::HqTopic;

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

/// The amounts of one gift card that concern its freeze in one store, in minor units.
#[derive(Default)]
struct CardFreeze {
    repudiated: i64,
    /// The cumulative amounts that were sent to the store.
    frozen: i64,
    thawed: i64,
}

/// Sends `store` the transfers after which exactly the repudiated value of its gift cards is frozen there.
fn send_freezes(tx: &Tx<'_>, store: StoreId) -> Result<()> {
    let mut cards = BTreeMap::<String, CardFreeze>::new();

    let sql = "SELECT balance, gained FROM repudiated_gain WHERE store = $1";
    for (balance, gained) in tx.fetch::<(String, i64)>(sql, params![store])? {
        if let Some(ChainBalance::GiftCard { .. }) = ChainBalance::parse(&balance) {
            let card = cards.entry(balance).or_default();
            card.repudiated = card.repudiated.saturating_add(gained).min(AMOUNT_MAX);
        }
    }

    // After head office was restored from a backup, the store's journal may have the higher totals.
    let sql = "SELECT balance, released, journaled_received FROM transfer
               WHERE receiver = $1 AND sender = $2 AND substr(balance, 1, 5) <> 'once/'";
    let earlier: Vec<(String, i64, i64)> = tx.fetch(sql, params![store, HEAD_OFFICE])?;
    for (name, released, journaled) in earlier {
        let total = released.max(journaled);
        match Freeze::parse(&name) {
            Some(Freeze::Frozen(card)) => cards.entry(card.to_owned()).or_default().frozen = total,
            Some(Freeze::Thawed(card)) => cards.entry(card.to_owned()).or_default().thawed = total,
            None => {}
        }
    }

    let sql = "INSERT INTO transfer (balance, receiver, sender, sent, released, is_wanted)
               VALUES ($1, $2, $3, $4, $4, 1)
               ON CONFLICT (balance, receiver, sender)
               DO UPDATE SET sent = excluded.sent, released = excluded.released, is_wanted = 1";
    for (balance, card) in &cards {
        let frozen = card.frozen.max(card.thawed.saturating_add(card.repudiated));
        let thawed = frozen - card.repudiated;
        for (freeze, total) in [
            (Freeze::Frozen(balance), frozen),
            (Freeze::Thawed(balance), thawed),
        ] {
            let name = freeze.to_string();
            if total > 0 {
                tx.execute(sql, params![name, store, HEAD_OFFICE, total])?;
            }
        }
    }

    tx.signal(store, HqTopic::Balances)?;
    Ok(())
}

/// Keeps the gains from leaving the store, freezes the gift cards there, recalls those that have left it, and records
/// an incident. Repeating this replaces the lane's earlier repudiation.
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
    send_freezes(tx, store)?;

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
