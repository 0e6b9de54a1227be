//! Finds receipts for returns in other stores, and keeps track of what each store has refunded from them.
//!
//! The right to refund a receipt moves between stores like any other balance. The records here accompany it.
//! They also show a store that takes a risk what was already refunded, and detect a refund that was paid twice.

use std::collections::BTreeMap;

use ledger::{ChainBalance, Entry, Fact, LaneId, Seq, StoreId, Transfer, is_later_portion};
use model::{BASE32_ALPHABET, Event, MaskCodes, Portion, Receipt, ReceiptCode, SaleEvent};
use wire::HqReceipt;

use super::{Lookup, balances, count_lookup, is_storable, sales};
use crate::ingest::NewEntry;
use crate::publishing::adoption::Arrival;
use crate::sql::{Cbor, Tx, params};
use crate::{HeadOffice, Result, journals};

/// The largest portion that is recorded. It is far more than the longest receipt needs.
pub(super) const PORTION_BYTES_MAX: usize = 256 * 1024;

pub(super) fn encoded_len(portion: &Portion) -> usize {
    wire::encode(portion).map_or(usize::MAX, |bytes| bytes.len())
}

pub(super) fn index(tx: &Tx<'_>, store: StoreId, entries: &[NewEntry]) -> Result<()> {
    let rows = sales(entries)
        .map(|(entry, receipt)| params![store, receipt.id.as_str(), entry.lane, entry.seq]);
    // If a cloned disk produced two receipts with the same number, the later one wins, as in the store's own
    // ledger.
    let sql = "INSERT INTO receipt (store, id, lane, seq) VALUES ($1, $2, $3, $4)
               ON CONFLICT (store, id) DO UPDATE SET lane = excluded.lane, seq = excluded.seq";
    tx.defer(sql, rows)
}

/// Returns the portions that a receipt takes from earlier receipts, by their full codes.
pub(super) fn returns(store: StoreId, receipt: &Receipt) -> BTreeMap<String, Portion> {
    let taken = receipt.portions_taken().into_iter();
    let taken = taken.map(|(of, portion)| (ReceiptCode::to_full_code(of, store), portion));
    // A negative portion would make items returnable again.
    taken
        .filter(|(code, portion)| is_storable(code) && is_valid(portion))
        .collect()
}

fn is_valid(portion: &Portion) -> bool {
    encoded_len(portion) <= PORTION_BYTES_MAX && is_later_portion(portion, &Portion::default())
}

/// Returns a number that grows with every return and with every refund of an amount.
fn progress(portion: &Portion) -> i64 {
    (portion.lines.iter()).fold(portion.value_minor(), |sum, line| {
        sum.saturating_add(line.milli)
    })
}

/// Records a receipt's returns. The receipts that it refers to must be locked.
///
/// Returns a message if the returned quantity is now above the quantity sold. Cases that involve only the
/// selling store are skipped, because its own ledger detects them.
pub(super) fn record_returns(
    tx: &Tx<'_>,
    store: StoreId,
    entry: &NewEntry,
    receipt: &Receipt,
) -> Result<Option<String>> {
    let returns = returns(store, receipt);
    let rows = returns.iter().map(|(code, portion)| {
        let cart = [&receipt.cart.lane.0[..], &receipt.cart.number.to_be_bytes()].concat();
        params![
            code,
            store,
            entry.lane,
            entry.seq,
            entry.body.prev,
            cart,
            Cbor(portion)
        ]
    });
    let sql = "INSERT INTO returned (receipt, store, lane, seq, prev, cart, portion)
               VALUES ($1, $2, $3, $4, $5, $6, $7) ON CONFLICT DO NOTHING";
    tx.execute_each(sql, rows)?;

    for (code, portion) in &returns {
        let Some(sold) = sold(tx, code, store)? else {
            continue;
        };

        let mut by_store = uploaded_returns(tx, code)?;
        by_store.retain(|by, _| sold.is_resolved_by(*by));

        for line in portion.lines.iter().map(|taken| taken.line) {
            let returned = by_store.values().map(|portion| portion.milli(line));
            let mut elsewhere = by_store.iter().filter(|(by, _)| **by != sold.by);
            if returned.fold(0, i64::saturating_add) > sold.sold_milli(line)
                && elsewhere.any(|(_, portion)| portion.milli(line) > 0)
            {
                return Ok(Some(format!(
                    "more of line {line} of receipt {code} was returned than was sold, at least \
                     partly in another store; the last return was on receipt {}: check who \
                     received the refund",
                    receipt.id
                )));
            }
        }
    }
    Ok(None)
}

/// Records what `store` states about its own returns in the transfers that it has sent.
pub(super) fn record_reports(tx: &Tx<'_>, store: StoreId, sent: &[Transfer]) -> Result<()> {
    let rows = balances::valid(store, sent).filter_map(|one| {
        let ChainBalance::Receipt(code) = ChainBalance::parse(&one.balance)? else {
            return None;
        };
        let own = one.returns.get(&store).filter(|own| is_valid(own))?;
        Some(params![code, store, progress(own), Cbor(own)])
    });
    let sql = "INSERT INTO reported_return (receipt, store, milli, portion) VALUES ($1, $2, $3, $4)
               ON CONFLICT (receipt, store) DO UPDATE SET milli = excluded.milli, portion = excluded.portion
               WHERE reported_return.milli < excluded.milli";
    tx.run_each(sql, rows)
}

fn sum_by_store(tx: &Tx<'_>, sql: &'static str, code: &str) -> Result<BTreeMap<StoreId, Portion>> {
    let mut sums: BTreeMap<StoreId, Portion> = BTreeMap::new();
    for (store, Cbor(portion)) in tx.fetch(sql, params![code])? {
        sums.entry(store).or_default().add(&portion);
    }
    Ok(sums)
}

/// Returns what each store had refunded from a receipt when it last handed the receipt over.
pub(super) fn reported_returns(tx: &Tx<'_>, code: &str) -> Result<BTreeMap<StoreId, Portion>> {
    let sql = "SELECT store, portion FROM reported_return WHERE receipt = $1";
    sum_by_store(tx, sql, code)
}

/// Returns what each store's uploaded receipts have refunded from a receipt.
fn uploaded_returns(tx: &Tx<'_>, code: &str) -> Result<BTreeMap<StoreId, Portion>> {
    let sql = "SELECT store, portion FROM returned WHERE receipt = $1";
    sum_by_store(tx, sql, code)
}

/// A receipt that a store has uploaded.
struct Sold {
    by: StoreId,
    entry: Entry,
    receipt: Box<Receipt>,
}

impl Sold {
    /// Returns whether this receipt's code refers to this receipt when it is used in `store`.
    ///
    /// A code contains only a short form of the store id. If another store has the same short form, it treats
    /// the code as one of its own receipts.
    fn is_resolved_by(&self, store: StoreId) -> bool {
        store == self.by || store.mark() != self.by.mark()
    }

    /// Returns the quantity sold on one line, in thousandths.
    fn sold_milli(&self, line: u32) -> i64 {
        let mut lines = self.receipt.lines.iter();
        let sold = lines.find(|sold| sold.number == line && sold.detail.returned.is_none());
        sold.map_or(0, |sold| sold.quantity.milli())
    }

    /// Returns the entry as `store` may see it. Receipt numbers are easy to guess, so another store gets no
    /// gift card numbers or coupons. It does get the barcode's secret, which it needs to check a scan, and the costs
    /// that a return reverses.
    fn entry_for(&self, store: StoreId) -> Entry {
        if store == self.by {
            return self.entry.clone();
        }
        let Ok(mut body) = self.entry.body() else {
            return self.entry.clone();
        };
        let mut receipt = self.receipt.clone().masked();
        receipt
            .detail
            .secret
            .clone_from(&self.receipt.detail.secret);
        receipt.detail.costs.clone_from(&self.receipt.detail.costs);

        let cart = receipt.cart;
        body.fact = Fact::Register {
            event: Event::Sale(SaleEvent::Completed { cart, receipt }),
            request: None,
        };
        Entry::from_body(&body)
    }
}

/// Returns the lowest and highest store ids with this mark. See [`StoreId::mark`].
fn ids_with_mark(mark: &str) -> Option<(StoreId, StoreId)> {
    let mut lowest = 0_u128;
    let mut free_bits = u128::BITS;
    for letter in mark.bytes() {
        let value = BASE32_ALPHABET.iter().position(|known| *known == letter)?;
        free_bits = free_bits.checked_sub(5)?;
        lowest |= u128::try_from(value).ok()? << free_bits;
    }
    let highest = lowest | (1_u128.checked_shl(free_bits)? - 1);
    Some((
        StoreId(lowest.to_be_bytes()),
        StoreId(highest.to_be_bytes()),
    ))
}

/// Finds the entry of a full receipt code. A `requester` resolves a code with its own mark to its own receipt.
/// Returns `None` if the receipt is unknown, or if two stores have the same mark and receipt number.
fn position(
    tx: &Tx<'_>,
    code: &ReceiptCode<'_>,
    requester: Option<StoreId>,
) -> Result<Option<(StoreId, LaneId, Seq)>> {
    let own = requester.filter(|store| code.mark == Some(store.mark().as_str()));
    let stores = match (own, code.mark.and_then(ids_with_mark)) {
        (Some(own), _) => vec![own],
        (None, Some((lowest, highest))) => {
            let sql = "SELECT store FROM store WHERE store >= $1 AND store <= $2";
            tx.fetch(sql, params![lowest, highest])?
        }
        (None, None) => Vec::new(),
    };
    let sql = "SELECT store, lane, seq FROM receipt WHERE store = $1 AND id = $2";
    let keys = stores.iter().map(|store| params![store, code.id]);
    let mut found = tx.fetch_each(sql, keys)?;
    Ok(if found.len() == 1 { found.pop() } else { None })
}

/// Returns the store that issued the receipt with this full code.
pub(super) fn seller(tx: &Tx<'_>, code: &str) -> Result<Option<StoreId>> {
    // Only one spelling is accepted, because each would otherwise be a balance of its own.
    let is_canonical = |parsed: &ReceiptCode<'_>| {
        let mark = parsed.mark.map(str::to_ascii_uppercase);
        mark.is_some_and(|mark| format!("{}-{mark}", parsed.id) == code)
    };
    let Some(parsed) = ReceiptCode::parse(code).filter(is_canonical) else {
        return Ok(None);
    };
    Ok(position(tx, &parsed, None)?.map(|(store, ..)| store))
}

/// Resolves a full receipt code on behalf of the store `requester`. See [`position`].
fn sold(tx: &Tx<'_>, code: &str, requester: StoreId) -> Result<Option<Sold>> {
    let Some(code) = ReceiptCode::parse(code) else {
        return Ok(None);
    };
    let Some((by, lane, seq)) = position(tx, &code, Some(requester))? else {
        return Ok(None);
    };
    let entry = journals::entries(tx, by, lane, seq, 1)?.pop();
    Ok(entry.and_then(|entry| {
        let receipt = entry.receipt()?;
        (receipt.id.as_str() == code.id).then_some(Sold { by, entry, receipt })
    }))
}

fn find_receipt(tx: &Tx<'_>, store: StoreId, code: &str) -> Result<Option<HqReceipt>> {
    let Some(mut sold) = sold(tx, code, store)? else {
        return Ok(None);
    };

    // The receipt has its lane's estimate, which a correction may have changed since.
    if let Some(costs) = tx.reports(|db| reports::receipt_costs(db, sold.by, &sold.receipt))? {
        sold.receipt.detail.costs = costs;
    }
    let mut returns = uploaded_returns(tx, code)?;
    for (by, reported) in reported_returns(tx, code)? {
        let known = returns.entry(by).or_default();
        if is_later_portion(&reported, known) {
            *known = reported;
        }
    }
    returns.retain(|by, _| *by != store && sold.is_resolved_by(*by));
    let entry = sold.entry_for(store);
    Ok(Some(HqReceipt { entry, returns }))
}

impl HeadOffice {
    /// Looks up a receipt by its code. The result includes the returns made in stores other than `store`.
    /// Returns `None` if no store has uploaded the receipt.
    ///
    /// Fails with [`crate::HqError::Forbidden`] if the store has reached its hourly limit.
    pub async fn find_receipt(
        &self,
        store: StoreId,
        code: &str,
        now_ms: u64,
    ) -> Result<Option<HqReceipt>> {
        let code = ReceiptCode::to_full_code(code, store);
        let is_own = ReceiptCode::to_local_id(&code, store) != code;
        if is_own {
            return self.read(move |tx| find_receipt(tx, store, &code)).await;
        }

        let found = self.write(move |tx| {
            count_lookup(tx, store, Lookup::Receipt, &code, now_ms)?;
            let arrival = sold(tx, &code, store)?
                .map(|sold| Arrival::of_receipt(&sold.receipt, sold.by, store));
            Ok((find_receipt(tx, store, &code)?, arrival))
        });
        let (found, arrival) = found.await?;

        // The items may be about to come back to this store.
        if let Some(arrival) = arrival {
            self.introduce(arrival, now_ms).await;
        }
        Ok(found)
    }
}
