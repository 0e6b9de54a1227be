//! The settlement between stores, according to the transfers in their own journals.
//!
//! Both stores post a transfer against each other, so the two entries must cancel out. The receiver's entry
//! comes later, and until then the amount is in transit.

use std::collections::BTreeMap;

use ledger::{ChainBalance, Decision, Fact, StoreId};
use model::{BusinessDay, PostingSums};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::balances::valid;
use super::custody::HEAD_OFFICE;
use super::receipts;
use crate::ingest::NewEntry;
use crate::sql::{Tx, params};
use crate::{HeadOffice, Result};

/// The largest cumulative amount that is reported for one balance, so that sums cannot overflow.
const REPORTED_MAX: i64 = 1 << 40;

/// The transfers of one kind of balance from one store to another, since the chain began.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct StoreSettlement {
    pub sender: StoreId,
    pub receiver: StoreId,
    pub currency: String,
    pub kind: SettledBalance,
    /// The amount in the sender's journal, in minor units or points. For gift cards, the sender collected this
    /// money and owes it to the receiver.
    pub sent: i64,
    /// The amount in the receiver's journal.
    pub received: i64,
    /// The amount that was sent and is not in the receiver's journal yet.
    pub in_transit: i64,
    /// The amount that was received and is not in the sender's journal. Unless the sender's upload is behind,
    /// this is an error.
    pub unmatched: i64,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum SettledBalance {
    GiftCards,
    Points,
    /// Negative points balances.
    PointsOwed,
    /// Customers' debts on account. The receiver collects this money and owes it to the sender.
    Accounts,
}

/// Records the transfers that a store has journaled. This also rebuilds the state of the protocol after head
/// office was restored from a backup. The balances must be locked.
pub(super) fn record(tx: &Tx<'_>, store: StoreId, entries: &[NewEntry]) -> Result<()> {
    let mut flows: BTreeMap<(&str, StoreId, StoreId), i64> = BTreeMap::new();
    let mut days = Vec::new();
    for entry in entries {
        let Fact::Decided(Decision::Transferred {
            day,
            sent,
            received,
        }) = &entry.body.fact
        else {
            continue;
        };

        receipts::record_reports(tx, store, sent)?;

        let sent = valid(store, sent).map(|one| (one, true));
        let all = sent.chain(valid(store, received).map(|one| (one, false)));
        for (one, is_sent) in all.filter(|(one, _)| one.total > 0) {
            let key = if is_sent {
                (one.balance.as_str(), one.store, store)
            } else {
                (one.balance.as_str(), store, one.store)
            };
            let total = flows.entry(key).or_default();
            *total = one.total.max(*total);

            let is_posted =
                ChainBalance::parse(&one.balance).is_some_and(|it| it.currency().is_some());
            if is_posted {
                let total = one.total.min(REPORTED_MAX);
                days.push(params![store, one.balance, one.store, is_sent, day, total]);
            }
        }
    }

    let sql = "INSERT INTO transfer_day (store, balance, other, is_sent, day, total)
               VALUES ($1, $2, $3, $4, $5, $6)
               ON CONFLICT (store, balance, other, is_sent, day) DO UPDATE SET total = excluded.total
               WHERE transfer_day.total < excluded.total";
    tx.execute_each(sql, days)?;

    let flows = flows
        .into_iter()
        .map(|((balance, receiver, sender), total)| {
            let reported = total.min(REPORTED_MAX);
            // Head office keeps no journal, so the receiver's entry is the record of an issued coupon.
            let is_issued = sender == HEAD_OFFICE && balance.starts_with("once/");
            let (sent, by_sender, by_receiver) = if sender == store {
                (total, reported, 0)
            } else {
                (i64::from(is_issued), 0, reported)
            };
            params![balance, receiver, sender, sent, by_sender, by_receiver]
        });

    let sql = "INSERT INTO transfer (balance, receiver, sender, sent, journaled_sent, journaled_received)
               VALUES ($1, $2, $3, $4, $5, $6)
               ON CONFLICT (balance, receiver, sender) DO UPDATE SET
                 sent = CASE WHEN transfer.sent < excluded.sent THEN excluded.sent ELSE transfer.sent END,
                 journaled_sent = CASE WHEN transfer.journaled_sent < excluded.journaled_sent
                   THEN excluded.journaled_sent ELSE transfer.journaled_sent END,
                 journaled_received = CASE WHEN transfer.journaled_received < excluded.journaled_received
                   THEN excluded.journaled_received ELSE transfer.journaled_received END";
    tx.run_each(sql, flows)
}

/// Returns the postings of a store's transfers by business day, as `StoreView::transfer_postings` does.
pub(crate) fn transfer_postings(
    tx: &Tx<'_>,
    store: StoreId,
    from: &str,
    to: &str,
) -> Result<BTreeMap<BusinessDay, PostingSums>> {
    let sql = "SELECT t.day, t.balance, t.other, t.is_sent, t.total - coalesce((
                 SELECT max(e.total) FROM transfer_day e
                 WHERE e.store = t.store AND e.balance = t.balance AND e.other = t.other
                   AND e.is_sent = t.is_sent AND e.day < t.day), 0)
               FROM transfer_day t WHERE t.store = $1 AND t.day >= $2 AND t.day <= $3";
    let mut days: BTreeMap<BusinessDay, PostingSums> = BTreeMap::new();
    let rows: Vec<(_, String, _, bool, i64)> = tx.fetch(sql, params![store, from, to])?;
    for (day, name, other, is_sent, units) in rows {
        let units = units.max(0);
        let gained = if is_sent { -units } else { units };
        if let Some(posting) = ChainBalance::parse(&name).and_then(|b| b.posting(other, gained)) {
            days.entry(day).or_default().add(&posting);
        }
    }
    Ok(days)
}

/// Returns the settlement of every pair of stores that has exchanged money or points.
fn settlements(tx: &Tx<'_>) -> Result<Vec<StoreSettlement>> {
    // The first eight characters of a name give the currency and the kind, as in `USD/gift`.
    let sql = "SELECT sender, receiver, substr(balance, 1, 8),
                 CAST(sum(journaled_sent) AS BIGINT), CAST(sum(journaled_received) AS BIGINT),
                 CAST(sum(CASE WHEN journaled_received > journaled_sent
                   THEN journaled_received - journaled_sent ELSE 0 END) AS BIGINT)
               FROM transfer WHERE substr(balance, 4, 1) = '/' AND journaled_sent + journaled_received > 0
               GROUP BY 1, 2, 3 ORDER BY 1, 2, 3";
    let rows: Vec<(_, _, String, i64, i64, i64)> = tx.fetch(sql, params![])?;

    let mut pairs = Vec::new();
    for (sender, receiver, prefix, sent, received, unmatched) in rows {
        let (currency, kind) = match prefix.split_once('/') {
            Some((currency, "gift")) => (currency, SettledBalance::GiftCards),
            Some((currency, "poin")) => (currency, SettledBalance::Points),
            Some((currency, "owed")) => (currency, SettledBalance::PointsOwed),
            Some((currency, "acco")) => (currency, SettledBalance::Accounts),
            _ => continue,
        };
        pairs.push(StoreSettlement {
            sender,
            receiver,
            currency: currency.to_owned(),
            kind,
            sent,
            received,
            in_transit: sent - received + unmatched,
            unmatched,
        });
    }
    Ok(pairs)
}

impl HeadOffice {
    /// Returns the settlement of every pair of stores that has exchanged gift card balances, points or debts.
    pub async fn settlements(&self) -> Result<Vec<StoreSettlement>> {
        self.read(settlements).await
    }
}
