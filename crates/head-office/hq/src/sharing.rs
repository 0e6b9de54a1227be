//! Receipts, balances and coupons that the stores of a chain share, and each store's witness.
//!
//! A request may come from a thief who has a lane's key. It can therefore change only rows that name the
//! requesting store, and a store can ask about only a limited number of names per hour.
//!
//! Locks are taken in this order: the requesting store, then names in the order of their buckets.

pub(crate) mod balances;
mod card_results;
mod custody;
pub(crate) mod holdings;
mod receipts;
mod repudiation;
pub(crate) mod settlement;
mod single_use;
mod witness;

use admin::{Actor, Permit};
use itertools::Itertools;
use ledger::{Decision, Fact, LaneId, Seq, StoreId};
use model::Receipt;
use wire::{HqCustody, HqReservationRequest, HqReservationResponse};

use crate::access::authorize;
use crate::customers::changes::{Sender, revert};
use crate::health::HOUR_MS;
use crate::ingest::NewEntry;
use crate::sql::{Tx, params};
use crate::{HeadOffice, HqError, PublishScope, Result, bail};

/// The longest name of a receipt, balance or coupon. A longer one might not fit in an index.
const NAME_BYTES_MAX: usize = 256;
/// The largest amount that is stored for one receipt, so that sums cannot overflow.
const AMOUNT_MAX: i64 = 1 << 53;
const LOCK_BUCKETS: u16 = 16_384;

/// The number of different receipts of other stores that a store may ask about per hour.
pub const RECEIPT_LOOKUPS_MAX: u64 = 200;
/// The number of different gift cards that a store may request per hour.
pub const GIFT_CARD_LOOKUPS_MAX: u64 = 300;
/// The same limit for customers' points, and for coupons. A busy store sees one of these in most sales.
const ROUTINE_LOOKUPS_MAX: u64 = 2_000;

#[derive(Clone, Copy)]
enum Lookup {
    Receipt,
    GiftCard,
    Points,
    Coupon,
}

/// Counts `name` against the store's hourly limit. Asking about the same name again is free.
fn count_lookup(
    tx: &Tx<'_>,
    store: StoreId,
    lookup: Lookup,
    name: &str,
    now_ms: u64,
) -> Result<()> {
    let (kind, max) = match lookup {
        Lookup::Receipt => ("receipts", RECEIPT_LOOKUPS_MAX),
        Lookup::GiftCard => ("gift cards", GIFT_CARD_LOOKUPS_MAX),
        Lookup::Points => ("customers", ROUTINE_LOOKUPS_MAX),
        Lookup::Coupon => ("coupons", ROUTINE_LOOKUPS_MAX),
    };

    let hour = now_ms / HOUR_MS;
    let hash = blake3::hash(name.as_bytes());
    let key = params![store, hour, kind, hash.as_bytes()];

    tx.lock_store(store)?;
    let known = "SELECT kind FROM lookup
                 WHERE store = $1 AND unix_hour = $2 AND kind = $3 AND hash = $4";
    if tx.exists(known, key.clone())? {
        return Ok(());
    }

    let count = "SELECT count(*) FROM lookup WHERE store = $1 AND unix_hour = $2 AND kind = $3";
    let count: u64 = tx.fetch_one(count, params![store, hour, kind])?;
    if count >= max {
        bail!(
            Forbidden,
            "this store has asked about {max} different {kind} within an hour, which is the limit: \
             try again in the next hour, and check whether a register was stolen"
        );
    }
    if count + 1 == max {
        tracing::warn!("store {store} has reached its hourly limit of {max} different {kind}");
    }

    let expire = "DELETE FROM lookup WHERE store = $1 AND unix_hour < $2";
    tx.execute(expire, params![store, hour])?;
    let insert = "INSERT INTO lookup (store, unix_hour, kind, hash) VALUES ($1, $2, $3, $4)";
    tx.run(insert, key)
}

/// Locks receipts, balances or coupons by name until the transaction ends.
fn lock_names(tx: &Tx<'_>, names: impl IntoIterator<Item = impl AsRef<str>>) -> Result<()> {
    let buckets = names.into_iter().map(|name| {
        let [high, low, ..] = *blake3::hash(name.as_ref().as_bytes()).as_bytes();
        u16::from_be_bytes([high, low]) % LOCK_BUCKETS
    });
    let buckets = buckets.sorted().dedup().map(|bucket| params![bucket]);
    // The update never applies, but it locks an existing row.
    let lock = "INSERT INTO name_lock (bucket) VALUES ($1)
                ON CONFLICT (bucket) DO UPDATE SET unused = 0 WHERE 1 = 0";
    tx.run_each(lock, buckets)
}

fn is_storable(name: &str) -> bool {
    name.len() <= NAME_BYTES_MAX && !name.contains('\0')
}

/// Returns the entries that complete a receipt, each with that receipt.
fn sales(entries: &[NewEntry]) -> impl Iterator<Item = (&NewEntry, &Receipt)> {
    entries
        .iter()
        .filter_map(|entry| Some((entry, entry.body.receipt()?)))
        .filter(|(_, receipt)| is_storable(receipt.id.as_str()))
}

/// Records what newly stored entries mean for other stores. Returns the entries to quarantine, with reasons.
/// `counted` holds the same entries as [`ledger::CountedReceipts`] admits them. The store must be locked.
pub(crate) fn record(
    tx: &Tx<'_>,
    store: StoreId,
    entries: &[NewEntry],
    counted: &[NewEntry],
) -> Result<Vec<(LaneId, Seq, String)>> {
    let mut changed = balances::record(tx, store, counted)?;
    changed.retain(|balance| holdings::can_be_overdrawn(balance));
    crate::books::record(tx, store, entries)?;
    receipts::index(tx, store, entries)?;

    let returned =
        sales(entries).flat_map(|(_, receipt)| receipts::returns(store, receipt).into_keys());
    let used = sales(counted).flat_map(|(_, receipt)| single_use::used(receipt));
    // The rows of a transfer are shared with the other store, and its requests lock their balances.
    let transferred = entries.iter().filter_map(|entry| match &entry.body.fact {
        Fact::Decided(Decision::Transferred { sent, received, .. }) => {
            Some(balances::valid(store, sent).chain(balances::valid(store, received)))
        }
        _ => None,
    });
    let transferred = transferred.flatten().map(|one| one.balance.clone());
    let names = returned.chain(used).chain(transferred);
    lock_names(tx, names.chain(changed.iter().cloned()))?;

    settlement::record(tx, store, entries)?;
    for balance in &changed {
        holdings::cover_overdrafts(tx, balance, 1)?;
    }

    let mut findings = Vec::new();
    for (entry, receipt) in sales(entries) {
        let reason = receipts::record_returns(tx, store, entry, receipt)?;
        findings.extend(reason.map(|reason| (entry.lane, entry.seq, reason)));
    }
    for (entry, receipt) in sales(counted) {
        let reason = single_use::record(tx, store, entry, receipt)?;
        findings.extend(reason.map(|reason| (entry.lane, entry.seq, reason)));
    }

    Ok(findings)
}

/// Stops serving a lane's receipts from entry `from` on. Their returns, coupons and balances stay recorded,
/// because those customers did get their money.
pub(crate) fn forget(tx: &Tx<'_>, store: StoreId, lane: LaneId, from: Seq) -> Result<()> {
    let sql = "DELETE FROM receipt WHERE store = $1 AND lane = $2 AND seq >= $3";
    tx.run(sql, params![store, lane, from])
}

/// Returns whether `store` is still waiting for a balance that it has requested, and where the balance is.
fn poll(tx: &Tx<'_>, store: StoreId, balance: &str, now_ms: u64) -> Result<(bool, HqCustody)> {
    let mut is_waiting = false;
    for name in balances::names_of(balance) {
        is_waiting = is_waiting || balances::poll(tx, store, &name)?;
    }
    let custody = custody::locate(tx, store, balance, is_waiting, now_ms)?;
    Ok((is_waiting, custody))
}

fn handle_reservations(
    tx: &Tx<'_>,
    store: StoreId,
    request: &HqReservationRequest,
    now_ms: u64,
) -> Result<HqReservationResponse> {
    let other = "SELECT store FROM store WHERE store <> $1 AND revoked_ms = 0 LIMIT 1";
    let mut response = HqReservationResponse {
        has_other_stores: tx.exists(other, params![store])?,
        ..HqReservationResponse::default()
    };

    match request {
        HqReservationRequest::Probe => {}
        HqReservationRequest::CardResults(references) => {
            response.card_results = card_results::find(tx, store, references)?;
        }
        HqReservationRequest::LookUpBalance(name)
        | HqReservationRequest::RequestBalance(name)
        | HqReservationRequest::PollBalance(name)
        | HqReservationRequest::SendBack(name)
            if !is_storable(name) =>
        {
            bail!(
                Invalid,
                "a card, customer or coupon number must be text of at most {NAME_BYTES_MAX} bytes"
            );
        }
        HqReservationRequest::LookUpBalance(_) | HqReservationRequest::RequestBalance(_)
            if !response.has_other_stores => {}
        HqReservationRequest::LookUpBalance(balance)
        | HqReservationRequest::RequestBalance(balance)
            if balances::is_issued_twice(tx, balance)? =>
        {
            balances::count_request(tx, store, balance, now_ms)?
        }
        HqReservationRequest::LookUpBalance(balance) => {
            balances::count_request(tx, store, balance, now_ms)?;
            response.posted_elsewhere = holdings::posted_elsewhere(tx, store, balance)?;
        }
        HqReservationRequest::RequestBalance(balance) => {
            if balances::request(tx, store, balance, now_ms)? {
                (response.is_elsewhere, response.custody) = poll(tx, store, balance, now_ms)?;
            } else {
                response.custody = HqCustody::InUse;
            }
        }
        HqReservationRequest::PollBalance(balance) => {
            (response.is_elsewhere, response.custody) = poll(tx, store, balance, now_ms)?;
        }
        HqReservationRequest::SendBack(balance) => balances::send_back(tx, store, balance, now_ms)?,
        HqReservationRequest::Exchange { sent, received } => {
            response.incoming = balances::exchange(tx, store, sent, received, now_ms)?;
            response.outgoing = balances::requested_from(tx, store, now_ms)?;
        }
    }
    Ok(response)
}

impl HeadOffice {
    /// Handles a request about a [`ledger::ChainBalance`], and signals the stores that now have transfers
    /// to process. `now_ms` is head office's wall-clock time in Unix milliseconds.
    ///
    /// Fails with [`HqError::Forbidden`] if the store has reached its hourly limit.
    pub async fn handle_reservations(
        &self,
        store: StoreId,
        request: HqReservationRequest,
        now_ms: u64,
    ) -> Result<HqReservationResponse> {
        let is_read = matches!(
            request,
            HqReservationRequest::Probe | HqReservationRequest::CardResults(_)
        );
        let handle = move |tx: &Tx<'_>| handle_reservations(tx, store, &request, now_ms.max(1));
        if is_read {
            self.read(handle).await
        } else {
            self.write(handle).await
        }
    }

    /// Undoes a stolen lane's effect on other stores' receipts and coupons. The lane's entries from `from` on
    /// no longer count as refundable receipts, returns or coupon uses, and the store's requests and
    /// unreleased transfers end. The balances that they added are frozen, and the lane's later edits to customers
    /// are reverted. The entries stay in the journal and in the totals.
    pub async fn repudiate(
        &self,
        store: StoreId,
        lane: LaneId,
        from: Seq,
        actor: &Actor,
        now_ms: u64,
    ) -> Result<()> {
        let actor = actor.clone();
        self.write(move |tx| {
            authorize(tx, &actor, Permit::Manage, &PublishScope::Store(store))?;
            tx.lock_store(store)?;
            let known = "SELECT number FROM lane WHERE store = $1 AND lane = $2";
            if !tx.exists(known, params![store, lane])? {
                return Err(HqError::UnknownLane { store, lane });
            }
            forget(tx, store, lane, from)?;
            for sql in [
                "DELETE FROM returned WHERE store = $1 AND lane = $2 AND seq >= $3",
                "DELETE FROM coupon_use WHERE store = $1 AND lane = $2 AND seq >= $3",
            ] {
                tx.execute(sql, params![store, lane, from])?;
            }
            for sql in [
                "DELETE FROM reported_return WHERE store = $1",
                // The thief may have confirmed transfers that the store never got. They are delivered again
                // when the balance is next requested, which is harmless if they did arrive.
                "UPDATE transfer SET received = 0, is_wanted = 0, wanted_ms = 0, due_ms = 0
                 WHERE receiver = $1",
                // The store reports its true totals again when a balance is next requested.
                "UPDATE transfer SET sent = released WHERE sender = $1 AND sent > released",
            ] {
                tx.execute(sql, params![store])?;
            }
            repudiation::freeze(tx, store, lane, from, now_ms)?;

            let since_ms = repudiation::trusted_until_ms(tx, store, lane, from)?;
            let count = revert(tx, Sender { store, lane }, since_ms..u64::MAX, now_ms)?;

            let detail =
                format!("store {store}, lane {lane}, from entry {from}, {count} edits reverted");
            tx.audit(&actor.name, "repudiate", &detail, now_ms)
        })
        .await
    }
}
