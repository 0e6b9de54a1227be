//! Arranges the transfers of every [`ChainBalance`] between stores. See [`Transfer`] for the stores' side.
//!
//! Invariant: for every balance and store, the amount released from the store is at most the amount that its
//! uploaded receipts added plus the amount released to it. A store may report more than that, for example
//! because its upload is behind. The rest is released once the receipts arrive.
//!
//! Spending is not subtracted here (see [`super::holdings`]). An offline lane can legitimately overspend a balance that is already on its way
//! to another store, and the customer must still receive it.
//!
//! Head office holds no money. Stores journal their transfers, so these tables are rebuilt from the uploads.

use std::collections::{BTreeMap, BTreeSet};

use ledger::{ChainBalance, StoreId, Transfer, balance_changes};
use model::{CustomerEvent, Event};
use wire::{HQ_TRANSFERS_MAX, HqTopic};

use super::{
    AMOUNT_MAX, Lookup, count_lookup, custody, holdings, is_storable, lock_names, receipts,
    single_use,
};
use crate::Result;
use crate::ingest::NewEntry;
use crate::sql::{Tx, params, sql_row};

/// How long a store has to transfer a requested balance. After that the customer has probably left, so the
/// balance stays where it is.
const REQUEST_TTL_MS: u64 = 60_000;
const RECALL_TTL_MS: u64 = 30 * 24 * super::HOUR_MS;
/// The number of steps after which [`releasable`] gives up until the next request.
const RELEASE_STEPS_MAX: usize = 256;
/// The number of merged customer numbers whose points count toward one balance.
const FAMILY_MAX: usize = 100;

/// Records the balances that entries change and the customers that they merge. Returns the balances' names.
pub(super) fn record(tx: &Tx<'_>, store: StoreId, entries: &[NewEntry]) -> Result<Vec<String>> {
    let mut changes: BTreeMap<String, (i64, i64, u64)> = BTreeMap::new();
    for entry in entries {
        let postings = entry.event().and_then(Event::postings);
        for (balance, added) in postings.iter().flat_map(balance_changes) {
            let at_ms = entry.body.hlc.wall_ms.min(i64::MAX.cast_unsigned());
            let (gained, spent, _) = changes.entry(balance).or_insert((0, 0, at_ms));
            let sum = if added > 0 { gained } else { spent };
            *sum = sum.saturating_add(added.saturating_abs()).min(AMOUNT_MAX);
        }
        if let Some(Event::Customer(CustomerEvent::CustomersMerged { from, into, .. })) =
            entry.event()
        {
            record_merge(tx, store, &from.0, &into.0)?;
        }
    }

    changes.retain(|balance, _| is_storable(balance));
    let rows = changes.iter().map(|(balance, (gained, spent, first_ms))| {
        params![balance, store, gained, spent, AMOUNT_MAX, first_ms]
    });
    let sql = "INSERT INTO balance_gain (balance, store, gained, spent, first_ms) VALUES ($1, $2, $3, $4, $6)
               ON CONFLICT (balance, store) DO UPDATE
               SET gained = balance_gain.gained + excluded.gained, spent = balance_gain.spent + excluded.spent,
                   first_ms = CASE WHEN balance_gain.first_ms < $6 THEN balance_gain.first_ms ELSE $6 END
               WHERE balance_gain.gained < $5 AND balance_gain.spent < $5";
    tx.execute_each(sql, rows)?;
    Ok(changes.into_keys().collect())
}

/// Returns whether several stores have issued a gift card with this number before they shared a chain. Those are
/// different cards, so each stays in its store.
pub(super) fn is_issued_twice(tx: &Tx<'_>, balance: &str) -> Result<bool> {
    if !matches!(
        ChainBalance::parse(balance),
        Some(ChainBalance::GiftCard { .. })
    ) {
        return Ok(false);
    }

    let sql = "SELECT store, first_ms FROM balance_gain WHERE balance = $1 AND gained > 0 ORDER BY first_ms";
    let issuers: Vec<(StoreId, u64)> = tx.fetch(sql, params![balance])?;
    let [_, (_, second_ms), ..] = issuers[..] else {
        return Ok(false);
    };

    // After head office has started over, all stores have enrolled later than the cards that they share.
    let sql = "SELECT sender, receiver FROM transfer WHERE balance = $1 AND sent > 0";
    let flows: Vec<(StoreId, StoreId)> = tx.fetch(sql, params![balance])?;
    let has_shared = |store| flows.iter().any(|(from, to)| [from, to].contains(&store));

    let sql = "SELECT enrolled_ms FROM store WHERE store = $1";
    let enrolled = tx.fetch_each::<u64>(sql, issuers.iter().map(|(store, _)| params![store]))?;
    let mut joined = issuers.iter().zip(enrolled);
    Ok(joined.any(|((store, first_ms), enrolled_ms)| {
        enrolled_ms > second_ms.max(*first_ms) && !has_shared(store)
    }))
}

pub(super) fn valid(store: StoreId, transfers: &[Transfer]) -> impl Iterator<Item = &Transfer> {
    let transfers = transfers.iter().take(HQ_TRANSFERS_MAX);
    transfers.filter(move |one| one.store != store && is_storable(&one.balance))
}

fn family_of(tx: &Tx<'_>, store: StoreId, customer: &str) -> Result<Option<String>> {
    let sql = "SELECT family FROM merged_customer WHERE store = $1 AND customer = $2";
    tx.fetch_opt(sql, params![store, customer])
}

/// Returns whether a store's journals have merged two customers.
pub(super) fn has_merged(tx: &Tx<'_>, store: StoreId, one: &str, other: &str) -> Result<bool> {
    let family = family_of(tx, store, one)?;
    Ok(family.is_some() && family == family_of(tx, store, other)?)
}

pub(crate) fn record_merge(tx: &Tx<'_>, store: StoreId, from: &str, into: &str) -> Result<()> {
    if !is_storable(from) || !is_storable(into) {
        return Ok(());
    }
    let family = family_of(tx, store, into)?.unwrap_or_else(|| into.to_owned());
    if let Some(old) = family_of(tx, store, from)? {
        let sql = "UPDATE merged_customer SET family = $3 WHERE store = $1 AND family = $2";
        tx.execute(sql, params![store, old, family])?;
    }
    let sql = "INSERT INTO merged_customer (store, customer, family) VALUES ($1, $2, $3)
               ON CONFLICT DO NOTHING";
    let members = [from, into].map(|customer| params![store, customer, family]);
    tx.run_each(sql, members)
}

/// Returns the customer number in the name of a points or account balance.
pub(super) fn customer_of(balance: &str) -> Option<&str> {
    match ChainBalance::parse(balance)? {
        ChainBalance::Points { customer, .. }
        | ChainBalance::PointsOwed { customer, .. }
        | ChainBalance::Account { customer, .. } => Some(customer),
        _ => None,
    }
}

/// An amount of one balance for each store.
pub(super) type Amounts = BTreeMap<StoreId, i128>;

/// The cumulative amounts of one balance that one store has sent to another.
struct Flow {
    sender: StoreId,
    receiver: StoreId,
    sent: i64,
    released: i64,
}

sql_row!(Flow {
    sender,
    receiver,
    sent,
    released
});

/// Everything that head office knows about one balance.
struct Account {
    /// How much more may be released from each store that has ever held part of the balance.
    allowances: Amounts,
    flows: Vec<Flow>,
}

impl Account {
    fn load(tx: &Tx<'_>, balance: &str) -> Result<Account> {
        let sql = "SELECT store, gained FROM balance_gain WHERE balance = $1
                   UNION ALL SELECT store, -gained FROM repudiated_gain WHERE balance = $1";
        let parts: Vec<(StoreId, i64)> = tx.fetch(sql, params![balance])?;
        let sql = "SELECT sender, receiver, sent, released FROM transfer
                   WHERE balance = $1 AND sent > 0 ORDER BY receiver, sender";
        let flows: Vec<Flow> = tx.fetch(sql, params![balance])?;
        let issued = custody::issuer(tx, balance)?.map(|issuer| (issuer, 1));

        let mut allowances = Amounts::new();
        for (store, gained) in parts.into_iter().chain(issued) {
            *allowances.entry(store).or_default() += i128::from(gained);
        }
        for flow in flows.iter().filter(|flow| flow.released > 0) {
            shift(&mut allowances, flow, flow.released);
        }
        Ok(Account { allowances, flows })
    }
}

fn shift(allowances: &mut Amounts, flow: &Flow, amount: i64) {
    *allowances.entry(flow.sender).or_default() -= i128::from(amount);
    *allowances.entry(flow.receiver).or_default() += i128::from(amount);
}

/// Returns how much more of a balance may be released from each store that has ever held part of it.
pub(super) fn allowances(tx: &Tx<'_>, balance: &str) -> Result<Amounts> {
    Ok(Account::load(tx, balance)?.allowances)
}

/// Returns the store that holds a balance of which there is exactly one.
pub(super) fn holder(tx: &Tx<'_>, balance: &str) -> Result<Option<StoreId>> {
    let mut allowances = allowances(tx, balance)?.into_iter();
    Ok(allowances.find_map(|(store, allowance)| (allowance > 0).then_some(store)))
}

/// Returns the total allowance that `store` has under the other numbers of a merged customer.
fn merged_allowance(tx: &Tx<'_>, store: StoreId, balance: &str) -> Result<i128> {
    let Some(customer) = customer_of(balance) else {
        return Ok(0);
    };
    let Some(family) = family_of(tx, store, customer)? else {
        return Ok(0);
    };
    // The lock keeps the same points from being released under two numbers at once.
    let sql = "SELECT customer FROM merged_customer WHERE store = $1 AND family = $2
               ORDER BY customer LIMIT $3 FOR UPDATE";
    let members: Vec<String> = tx.fetch(sql, params![store, family, FAMILY_MAX])?;
    let prefix = &balance[..balance.len() - customer.len()];
    let mut sum = 0;
    for other in members.iter().filter(|other| *other != customer) {
        let allowances = allowances(tx, &format!("{prefix}{other}"))?;
        sum += allowances.get(&store).copied().unwrap_or(0);
    }
    Ok(sum)
}

/// Returns how much more of each flow can be released without making an allowance negative.
///
/// This starts from releasing everything and then cuts back. Releasing one flow at a time would get stuck
/// when the tables are rebuilt, because a balance that went back and forth is then a cycle of flows.
fn releasable(flows: &[Flow], mut allowances: Amounts) -> Vec<i64> {
    let mut more = Vec::from_iter(flows.iter().map(|flow| flow.sent - flow.released));
    for (flow, amount) in flows.iter().zip(&more) {
        shift(&mut allowances, flow, *amount);
    }
    for _ in 0..RELEASE_STEPS_MAX {
        let mut is_covered = true;
        for (flow, amount) in flows.iter().zip(&mut more) {
            let excess = i64::try_from(-allowances[&flow.sender].min(0)).unwrap_or(i64::MAX);
            let cut = excess.min(*amount);
            *amount -= cut;
            shift(&mut allowances, flow, -cut);
            is_covered &= cut == 0;
        }
        if is_covered {
            return more;
        }
    }
    vec![0; flows.len()]
}

/// Releases as much of a balance's transfers as the invariant allows, and returns the stores that have ever
/// held part of it. The balance must be locked.
fn release(tx: &Tx<'_>, balance: &str) -> Result<BTreeSet<StoreId>> {
    let Account {
        mut allowances,
        flows,
    } = Account::load(tx, balance)?;
    let mut holders = BTreeSet::from_iter(allowances.keys().copied());
    let waiting = flows.iter().filter(|flow| flow.sent > flow.released);
    for sender in BTreeSet::from_iter(waiting.map(|flow| flow.sender)) {
        *allowances.entry(sender).or_default() += merged_allowance(tx, sender, balance)?;
    }

    let more = releasable(&flows, allowances);
    debug_assert_eq!(more.len(), flows.len());

    for (flow, more) in flows.iter().zip(more).filter(|(_, more)| *more > 0) {
        let sql =
            "UPDATE transfer SET released = $4, sent = CASE WHEN sent < $4 THEN $4 ELSE sent END
                   WHERE balance = $1 AND receiver = $2 AND sender = $3";
        let released = flow.released + more;
        tx.execute(sql, params![balance, flow.receiver, flow.sender, released])?;
        tx.signal(flow.receiver, HqTopic::Balances)?;
        holders.insert(flow.receiver);
    }
    Ok(holders)
}

pub(super) fn is_active(tx: &Tx<'_>, store: StoreId) -> Result<bool> {
    let sql = "SELECT store FROM store WHERE store = $1 AND revoked_ms = 0";
    tx.exists(sql, params![store])
}

/// Returns the names that a request for `balance` covers. A customer's points include any negative balances.
pub(super) fn names_of(balance: &str) -> Vec<String> {
    let mut names = vec![balance.to_owned()];
    if let Some(ChainBalance::Points { currency, customer }) = ChainBalance::parse(balance) {
        names.push(ChainBalance::PointsOwed { currency, customer }.to_string());
    }
    names
}

/// Counts a request about a balance against the store's hourly limit.
pub(super) fn count_request(tx: &Tx<'_>, store: StoreId, balance: &str, now_ms: u64) -> Result<()> {
    let (lookup, name) = match (ChainBalance::parse(balance), customer_of(balance)) {
        (_, Some(customer)) => (Lookup::Points, customer),
        (Some(ChainBalance::SingleUse(key)), _) => (Lookup::Coupon, key),
        (Some(ChainBalance::Receipt(code)), _) => (Lookup::Receipt, code),
        _ => (Lookup::GiftCard, balance),
    };
    count_lookup(tx, store, lookup, name, now_ms)
}

/// Asks every other store that may hold part of a balance to transfer it to `store`. Returns false, and asks
/// nobody, if the balance is a coupon or voucher that another store has used.
pub(super) fn request(tx: &Tx<'_>, store: StoreId, balance: &str, now_ms: u64) -> Result<bool> {
    // A store can make itself a holder with a forged receipt, so holders are counted too.
    count_request(tx, store, balance, now_ms)?;
    let names = names_of(balance);
    lock_names(tx, &names)?;
    if let Some(ChainBalance::SingleUse(key)) = ChainBalance::parse(balance) {
        if single_use::other_use(tx, store, key)?.is_some() {
            return Ok(false);
        }
        custody::issue(tx, store, balance)?;
    }

    for name in &names {
        let mut holders = release(tx, name)?;
        // Only one store has a coupon, voucher or receipt, so an earlier holder that is offline delays nobody.
        if custody::issuer(tx, name)?.is_some() {
            holders = holder(tx, name)?.into_iter().collect();
        }
        ask(tx, store, holders, name, now_ms)?;
    }
    Ok(true)
}

/// Asks `holders` to transfer a balance to `store`. The balance must be locked.
fn ask(
    tx: &Tx<'_>,
    store: StoreId,
    holders: impl IntoIterator<Item = StoreId>,
    balance: &str,
    now_ms: u64,
) -> Result<()> {
    for holder in holders {
        if holder != store && is_active(tx, holder)? {
            let sql = "INSERT INTO transfer (balance, receiver, sender, requested_ms, is_wanted)
                       VALUES ($1, $2, $3, $4, 1)
                       ON CONFLICT (balance, receiver, sender)
                       DO UPDATE SET requested_ms = excluded.requested_ms, is_wanted = 1";
            tx.execute(sql, params![balance, store, holder, now_ms])?;
            tx.signal(holder, HqTopic::Balances)?;
        }
    }

    let sql = "UPDATE transfer SET wanted_ms = $3 WHERE balance = $1 AND receiver = $2";
    tx.execute(sql, params![balance, store, now_ms])?;

    // A transfer that was rebuilt from a journal may never have reached its receiver.
    let sql =
        "UPDATE transfer SET is_wanted = 1 WHERE balance = $1 AND is_wanted = 0 AND released > 0
               RETURNING receiver";
    for receiver in BTreeSet::from_iter(tx.fetch(sql, params![balance])?) {
        tx.signal(receiver, HqTopic::Balances)?;
    }
    Ok(())
}

/// Asks the stores that may hold part of a balance to send it back to `store`, even if they connect only later.
/// The balance must be locked.
pub(super) fn recall(tx: &Tx<'_>, store: StoreId, balance: &str, now_ms: u64) -> Result<()> {
    // Nothing comes back from a revoked store, so a card goes there only if it carries repudiated value.
    let allowance = allowances(tx, balance)?.remove(&store);
    if allowance.unwrap_or(0) >= 0 && !is_active(tx, store)? {
        return Ok(());
    }

    ask(
        tx,
        store,
        release(tx, balance)?,
        balance,
        now_ms + RECALL_TTL_MS,
    )
}

/// Moves a receipt from `store` to the store that issued it. If `store` refunded the receipt without holding it,
/// the receipt is fetched first, because a store reports its returns by handing the receipt over.
pub(super) fn send_back(tx: &Tx<'_>, store: StoreId, balance: &str, now_ms: u64) -> Result<()> {
    let issuer = custody::issuer(tx, balance)?;
    let Some(seller) = issuer.filter(|issuer| ![store, custody::HEAD_OFFICE].contains(issuer))
    else {
        return Ok(());
    };
    tx.lock_store(store)?;
    lock_names(tx, [balance])?;
    release(tx, balance)?;
    if holder(tx, balance)? == Some(store) {
        ask(tx, seller, [store], balance, now_ms)
    } else {
        request(tx, store, balance, now_ms).map(drop)
    }
}

/// Returns whether `store` is still waiting for part of a balance that it has requested.
pub(super) fn poll(tx: &Tx<'_>, store: StoreId, balance: &str) -> Result<bool> {
    let sql = "SELECT sender, sent, released, received FROM transfer
               WHERE balance = $1 AND receiver = $2 AND is_wanted = 1
                 AND (requested_ms > 0 OR sent > received) ORDER BY sender";
    let open: Vec<(StoreId, i64, i64, i64)> = tx.fetch(sql, params![balance, store])?;
    if open.iter().any(|(_, sent, released, _)| sent > released) {
        lock_names(tx, [balance])?;
        release(tx, balance)?;
    }
    for (sender, _, released, received) in open {
        if released > received || is_active(tx, sender)? {
            return Ok(true);
        }
    }
    Ok(false)
}

/// Records what `store` has sent and received, and returns the transfers that it has yet to receive.
///
/// A store can answer only requests that were made to it, and confirm only amounts that were released to it.
pub(super) fn exchange(
    tx: &Tx<'_>,
    store: StoreId,
    sent: &[Transfer],
    received: &[Transfer],
    now_ms: u64,
) -> Result<Vec<Transfer>> {
    // Uploads do not release anything, which keeps them fast.
    let sql = "SELECT balance FROM transfer
               WHERE receiver = $1 AND sent > received AND sent > released AND is_wanted = 1
               ORDER BY balance LIMIT $2";
    let waiting: Vec<String> = tx.fetch(sql, params![store, HQ_TRANSFERS_MAX])?;
    let mut balances = BTreeSet::from_iter(waiting.iter().map(String::as_str));
    balances.extend(valid(store, sent).map(|one| one.balance.as_str()));
    let confirmed = valid(store, received).map(|one| one.balance.as_str());
    lock_names(tx, balances.iter().copied().chain(confirmed))?;

    let sql =
        "UPDATE transfer SET requested_ms = 0, sent = CASE WHEN sent < $4 THEN $4 ELSE sent END
               WHERE balance = $1 AND receiver = $2 AND sender = $3";
    for one in valid(store, sent) {
        if tx.execute(sql, params![one.balance, one.store, store, one.total])? > 0 {
            tx.signal(one.store, HqTopic::Balances)?;
        }
    }
    receipts::record_reports(tx, store, sent)?;

    let confirmations =
        valid(store, received).map(|one| params![one.balance, store, one.store, one.total]);
    let sql = "UPDATE transfer SET received = CASE WHEN released < $4 THEN released ELSE $4 END
               WHERE balance = $1 AND receiver = $2 AND sender = $3 AND received < $4";
    tx.execute_each(sql, confirmations)?;

    for balance in balances {
        release(tx, balance)?;
    }
    for one in valid(store, sent) {
        holdings::cover_overdrafts(tx, &one.balance, now_ms + holdings::COVER_RETRY_MS)?;
    }

    let sql = "SELECT balance, sender, released FROM transfer
               WHERE receiver = $1 AND sent > received AND released > received AND is_wanted = 1
               ORDER BY balance, sender LIMIT $2";
    let waiting = tx.query(sql, params![store, HQ_TRANSFERS_MAX], read_transfer)?;
    add_returns(tx, store, waiting)
}

/// Adds the other stores' returns to the transfers of receipts. If that makes the response large, the remaining
/// transfers wait for the next one.
fn add_returns(tx: &Tx<'_>, store: StoreId, waiting: Vec<Transfer>) -> Result<Vec<Transfer>> {
    let mut incoming = Vec::new();
    let mut bytes = 0;
    for mut one in waiting {
        if let Some(ChainBalance::Receipt(code)) = ChainBalance::parse(&one.balance) {
            // A store records these returns permanently, so only a store that held the receipt is believed.
            let holders = allowances(tx, &one.balance)?;
            one.returns = receipts::reported_returns(tx, code)?;
            one.returns
                .retain(|by, _| *by != store && holders.contains_key(by));
            bytes += one
                .returns
                .values()
                .map(receipts::encoded_len)
                .sum::<usize>();
        }
        incoming.push(one);
        if bytes > receipts::PORTION_BYTES_MAX {
            break;
        }
    }
    Ok(incoming)
}

/// Returns the balances that other stores have recently requested from `store`, or have overdrawn.
pub(super) fn requested_from(tx: &Tx<'_>, store: StoreId, now_ms: u64) -> Result<Vec<Transfer>> {
    let since_ms = now_ms.saturating_sub(REQUEST_TTL_MS);
    let sql = "SELECT balance, receiver, sent FROM transfer
               WHERE sender = $1
                 AND ((requested_ms > 0 AND requested_ms > $2) OR (due_ms > 0 AND due_ms <= $4))
               ORDER BY requested_ms, balance, receiver LIMIT $3";
    tx.query(
        sql,
        params![store, since_ms, HQ_TRANSFERS_MAX, now_ms],
        read_transfer,
    )
}

fn read_transfer((balance, store, total): (String, StoreId, i64)) -> Transfer {
    Transfer::new(balance, store, total)
}
