//! The chain's customer directory (see [`ledger::CustomerRecord`]), and each store's purchases by customer.
//!
//! Any store may add and edit customers. It reports only its own purchases, under the id that its key proves,
//! and receives the sum of all other stores'. Its changes to existing customers are limited per hour.
//!
//! Every write locks the counter first, so changes become visible in the order of their numbers.

pub(crate) mod changes;
mod editing;
mod published;
mod purchases;

use std::collections::BTreeMap;

use catalog::{Customer, CustomerId};
use ledger::{CUSTOMER_RECORD_BYTES_MAX, CustomerCursor, CustomerRecord, LaneId, StoreId};
use model::PurchaseHistory;
use wire::{
    CUSTOMER_PAGE_BYTES, CUSTOMERS_PER_MESSAGE_MAX, HqCustomerPage, HqCustomerSync, HqTopic,
};

use crate::health::HOUR_MS;
use crate::sql::{Cbor, Tx, params};
use crate::{HeadOffice, HqError, Result, bail};
pub use changes::CUSTOMER_CHANGES_MAX;
use changes::Sender;
pub use editing::ChainCustomer;
pub(crate) use editing::numbers_of;
pub(crate) use published::PublishedCustomers;
pub(crate) use purchases::record;

/// The maximum size of the totals that travel with a record.
const TOTALS_BYTES_MAX: usize = CUSTOMER_RECORD_BYTES_MAX / 2;

/// A customer's current row.
struct Stored {
    record: CustomerRecord,
    version: u64,
    bytes: usize,
    published: i64,
}

fn decode(bytes: Vec<u8>) -> Result<CustomerRecord> {
    CustomerRecord::from_bytes(&bytes)
        .map_err(|error| HqError::Database(format!("a customer is damaged: {}", error.reason)))
}

fn load(tx: &Tx<'_>, id: &CustomerId) -> Result<Option<Stored>> {
    let sql = "SELECT v.record, c.version, c.published FROM customer c
               JOIN customer_version v ON v.version = c.version WHERE c.customer = $1";
    let Some((bytes, version, published)) = tx.fetch_opt(sql, params![id.0])? else {
        return Ok(None);
    };
    Ok(Some(Stored {
        bytes: Vec::len(&bytes),
        record: decode(bytes)?,
        version,
        published,
    }))
}

fn wipe_version(tx: &Tx<'_>, version: u64, bytes: usize) -> Result<()> {
    let sql = "UPDATE customer_version SET record = $2 WHERE version = $1";
    tx.run(sql, params![version, vec![0_u8; bytes]])
}

fn position(tx: &Tx<'_>) -> Result<Option<CustomerCursor>> {
    let sql = "SELECT generation, issued FROM customer_counter";
    let found = tx.fetch_opt(sql, params![])?;
    Ok(found.map(|(generation, change)| CustomerCursor { generation, change }))
}

/// Returns whether a store's cursor shows that the database was rolled back, for example with PostgreSQL's own
/// tools. A new generation makes all stores send everything again, so a store can cause only one per hour.
fn is_rolled_back(tx: &Tx<'_>, after: CustomerCursor, now_ms: u64) -> Result<bool> {
    let is_behind = |at: CustomerCursor| at < after && now_ms >= at.generation + HOUR_MS;
    Ok(position(tx)?.is_some_and(is_behind))
}

/// The directory, locked for writing until the transaction ends.
struct Directory<'a> {
    tx: &'a Tx<'a>,
    issued: u64,
}

impl<'a> Directory<'a> {
    fn write<T>(
        tx: &'a Tx<'a>,
        now_ms: u64,
        write: impl FnOnce(&mut Directory<'a>) -> Result<T>,
    ) -> Result<T> {
        let lock = "INSERT INTO customer_counter (id, generation, issued, purge_after)
                    VALUES (1, $1, 0, 0)
                    ON CONFLICT (id) DO UPDATE SET issued = customer_counter.issued";
        tx.execute(lock, params![now_ms.max(1)])?;
        let issued = position(tx)?.unwrap_or_default().change;
        let mut directory = Directory { tx, issued };
        let result = write(&mut directory)?;
        let sql = "UPDATE customer_counter SET issued = $1";
        tx.execute(sql, params![directory.issued])?;
        if directory.issued != issued {
            tx.signal_all(HqTopic::Customers)?;
        }
        Ok(result)
    }

    fn next_number(&mut self) -> u64 {
        self.issued += 1;
        self.issued
    }

    /// Makes `record` the current version, and overwrites the version `old`.
    fn save(&mut self, old: Option<&Stored>, record: &CustomerRecord) -> Result<()> {
        let tx = self.tx;
        let number = self.next_number();
        let id = &record.id.0;
        if let Some(old) = old {
            wipe_version(tx, old.version, old.bytes)?;
        }
        let sql = "INSERT INTO customer_version (version, record) VALUES ($1, $2)";
        tx.execute(sql, params![number, record.to_bytes()])?;
        let sql = "INSERT INTO customer (customer, last_change, version, published)
                   VALUES ($1, $2, $2, 0)
                   ON CONFLICT (customer) DO UPDATE SET last_change = $2, version = $2";
        tx.execute(sql, params![id, number])?;
        if record.is_erased() {
            changes::wipe(tx, &record.id)?;
            for sql in [
                "UPDATE customer SET published = 0 WHERE customer = $1",
                "DELETE FROM customer_total WHERE customer = $1",
                "DELETE FROM customer_receipt WHERE customer = $1",
            ] {
                tx.execute(sql, params![id])?;
            }
            let sql = "UPDATE customer_counter SET purge_after = $1";
            tx.execute(sql, params![number])?;
        }
        Ok(())
    }

    /// Merges a store's record.
    fn receive(
        &mut self,
        sender: Sender,
        record: &CustomerRecord,
        counts: &mut BTreeMap<String, u64>,
        now_ms: u64,
    ) -> Result<()> {
        let Some(old) = load(self.tx, &record.id)? else {
            return self.save(None, &record.clone().into_shared(record.origin));
        };

        let mut merged = record.clone().into_shared(old.record.origin);
        merged.merge(old.record.clone());
        if merged != old.record {
            self.save_change(sender, &old, &merged, counts, now_ms)?;
        }
        Ok(())
    }

    /// Makes all stores fetch a customer again.
    fn announce(&mut self, id: &CustomerId) -> Result<()> {
        let sql = "UPDATE customer SET last_change = $2 WHERE customer = $1";
        let number = self.next_number();
        self.tx.run(sql, params![id.0, number])
    }

    fn sync(&mut self, sender: Sender, request: &HqCustomerSync, now_ms: u64) -> Result<()> {
        let store = sender.store;
        if is_rolled_back(self.tx, request.after, now_ms)? {
            tracing::warn!("store {store} has customer changes that this database has lost");
            resume_after_restore(self.tx, now_ms)?;
            self.tx.signal_all(HqTopic::Customers)?;
        }

        changes::expire(self.tx, now_ms)?;
        let earlier = changes::counts(self.tx, store, now_ms)?;
        let mut counts = earlier.clone();
        for record in request.records.iter().filter(|it| it.is_valid(now_ms)) {
            self.receive(sender, record, &mut counts, now_ms)?;
        }
        if counts != earlier {
            changes::report(self.tx, sender, counts.values().sum(), now_ms)?;
        }

        for (id, history) in &request.totals {
            let is_wanted = CustomerRecord::new(id.clone(), None).is_valid(now_ms)
                && load(self.tx, id)?.is_none_or(|it| !it.record.is_erased());
            let sql =
                "INSERT INTO customer_total (customer, store, applied_index, currency, history)
                       VALUES ($1, $2, $3, $4, $5) ON CONFLICT (customer, store)
                       DO UPDATE SET applied_index = $3, currency = $4, history = $5
                       WHERE customer_total.applied_index <= $3 AND customer_total.history <> $5";
            let index = request.applied_index;

            let params = params![
                id.0,
                store,
                index,
                request.currency,
                Cbor(bounded(history.clone()))
            ];
            if is_wanted && self.tx.execute(sql, params)? > 0 {
                self.announce(id)?;
            }
        }
        Ok(())
    }
}

/// Drops the breakdown of a history that is too large to travel with a record.
fn bounded(history: PurchaseHistory) -> PurchaseHistory {
    if wire::encode(&history).is_ok_and(|bytes| bytes.len() <= TOTALS_BYTES_MAX) {
        return history;
    }
    PurchaseHistory {
        receipts: history.receipts,
        spent_minor: history.spent_minor,
        ..PurchaseHistory::default()
    }
}

/// Returns the changes that follow the request's cursor, or `None` if the directory does not exist yet.
fn read_page(
    tx: &Tx<'_>,
    store: StoreId,
    after: CustomerCursor,
    currency: &str,
) -> Result<Option<HqCustomerPage>> {
    let Some(CustomerCursor { generation, .. }) = position(tx)? else {
        return Ok(None);
    };
    let change = if after.generation == generation {
        after.change
    } else {
        0
    };
    let sql = "SELECT c.last_change, v.record FROM customer c
               JOIN customer_version v ON v.version = c.version
               WHERE c.last_change > $1 ORDER BY c.last_change LIMIT $2";
    let mut rows = Vec::new();
    for (change, bytes) in tx.fetch(sql, params![change, CUSTOMERS_PER_MESSAGE_MAX])? {
        rows.push((change, decode(bytes)?));
    }

    let sql = "SELECT customer, history FROM customer_total
               WHERE customer = $1 AND store <> $2 AND currency = $3 ORDER BY store";
    let keys = rows.iter().map(|(_, it)| params![it.id.0, store, currency]);
    let mut elsewhere: BTreeMap<String, PurchaseHistory> = BTreeMap::new();
    for (customer, Cbor(history)) in tx.fetch_each(sql, keys)? {
        elsewhere.entry(customer).or_default().merge(history);
    }

    let mut page = HqCustomerPage {
        cursor: CustomerCursor { generation, change },
        has_more: rows.len() == CUSTOMERS_PER_MESSAGE_MAX,
        records: Vec::new(),
    };
    let mut bytes = 0;
    for (change, record) in rows {
        if bytes >= CUSTOMER_PAGE_BYTES {
            page.has_more = true;
            break;
        }
        page.cursor.change = change;
        let totals = bounded(elsewhere.remove(&record.id.0).unwrap_or_default());
        let record = record.for_store(page.cursor, totals);
        bytes += record.to_bytes().len();
        page.records.push(record);
    }
    Ok(Some(page))
}

/// Starts a new generation in a restored backup. Stores then send their records and totals again, including
/// the erasures that the backup lacks.
pub(crate) fn resume_after_restore(tx: &Tx<'_>, now_ms: u64) -> Result<()> {
    let generation = position(tx)?.map_or(0, |at| at.generation + 1).max(now_ms);
    let sql = "UPDATE customer_counter SET generation = $1";
    tx.run(sql, params![generation])
}

fn not_found(id: &CustomerId) -> HqError {
    HqError::NotFound(format!(
        "the chain has no customer {:.60}: check the number",
        id.0
    ))
}

impl HeadOffice {
    /// Merges a store's customers and totals, and returns the next page of the chain's changes.
    pub async fn sync_customers(
        &self,
        store: StoreId,
        lane: LaneId,
        request: HqCustomerSync,
        now_ms: u64,
    ) -> Result<HqCustomerPage> {
        if request.records.len().max(request.totals.len()) > CUSTOMERS_PER_MESSAGE_MAX {
            bail!(
                Invalid,
                "a request may have at most {CUSTOMERS_PER_MESSAGE_MAX} customers"
            );
        }
        let after = request.after;
        let currency = request.currency;
        let read = move |tx: &Tx<'_>| read_page(tx, store, after, currency.code());
        let read_if_current = move |tx: &Tx<'_>| {
            if is_rolled_back(tx, after, now_ms)? {
                return Ok(None);
            }
            read(tx)
        };
        if request.records.is_empty()
            && request.totals.is_empty()
            && let Some(page) = self.read(read_if_current).await?
        {
            return Ok(page);
        }
        self.write(move |tx| {
            Directory::write(tx, now_ms, |it| {
                it.sync(Sender { store, lane }, &request, now_ms)
            })
        })
        .await?;
        self.read(read).await?.ok_or(HqError::Closed)
    }

    /// Returns a customer's fields. Fails with [`HqError::NotFound`] if the number is unknown or erased.
    pub async fn customer(&self, id: CustomerId) -> Result<Customer> {
        self.read(move |tx| {
            let found =
                load(tx, &editing::with_number(tx, &id)?)?.and_then(|it| it.record.customer());
            found.ok_or_else(|| not_found(&id))
        })
        .await
    }

    /// Removes erased details from the database's log, if it may hold any. Every process calls this
    /// periodically.
    pub async fn purge_erased_customers(&self) -> Result<()> {
        let sql = "SELECT purge_after FROM customer_counter WHERE purge_after > 0";
        let due = self.read(move |tx| tx.fetch_opt::<u64>(sql, params![]));
        let Some(number) = due.await? else {
            return Ok(());
        };
        self.queues.empty_log().await?;
        let sql = "UPDATE customer_counter SET purge_after = 0 WHERE purge_after = $1";
        self.write(move |tx| tx.run(sql, params![number])).await
    }
}
