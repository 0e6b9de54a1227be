//! Cross-store returns, which let one store refund another store's sale without anything being refunded
//! twice.
//!
//! Head office keeps an index of receipts and the quantities returned in each store, both derived from
//! journal entries. It also keeps holds, which reserve items for a return in progress. A hold is released
//! when the journal entry that ends the sale arrives.

use std::collections::{BTreeMap, BTreeSet};

use ledger::{CartId, Entry, Fact, LaneId, Seq, StoreId};
use model::{BASE32_ALPHABET, CART_LINES_MAX, Event, MaskCodes, Receipt, ReceiptCode, SaleEvent};
use wire::{HoldReturnRequest, HoldReturnResponse, HqReceipt, ReturnedQuantity};

use super::{AMOUNT_MAX, Lookup, completed_receipt, count_lookup, event, is_storable, lock_names};
use crate::ingest::NewEntry;
use crate::sql::{Tx, params};
use crate::{HeadOffice, HqError, journals};

/// How long a hold lasts if the end of its sale is never reported, for example because the lane was lost.
/// This is measured by head office's clock from the first request, so repeating a request does not extend it.
const RETURN_HOLD_TTL_MS: u64 = 7 * 24 * 60 * 60 * 1000;

/// The maximum number of journal entries to search for the end of a sale when a hold request arrives. If the
/// lane has written more entries than this since sending the request, the request timed out long ago.
const LATER_ENTRIES_MAX: usize = 1_000;

pub(super) fn index(tx: &Tx<'_>, store: StoreId, entries: &[NewEntry]) -> Result<(), HqError> {
    let rows = entries.iter().filter_map(|entry| {
        let id = completed_receipt(entry)?.id.as_str();
        Some(params![store, id, entry.lane, entry.seq])
    });
    // If a cloned disk produced two receipts with the same number, the later one wins, as in the store's own
    // ledger.
    let sql = "INSERT INTO receipt (store, id, lane, seq) VALUES ($1, $2, $3, $4)
               ON CONFLICT (store, id) DO UPDATE SET lane = excluded.lane, seq = excluded.seq";
    tx.execute_each(sql, rows.collect()).map(drop)
}

/// Releases the holds of the sales that `entries` end.
pub(super) fn release_holds(
    tx: &Tx<'_>,
    store: StoreId,
    entries: &[NewEntry],
) -> Result<(), HqError> {
    let ended = entries.iter().filter_map(|entry| ended_cart(event(entry)?));
    let ended = BTreeSet::from_iter(ended.map(cart_key));
    if ended.is_empty() {
        return Ok(());
    }
    let sql = "SELECT DISTINCT cart FROM return_hold WHERE store = $1";
    let held: Vec<Vec<u8>> = tx.query(sql, params![store], |row| row.get(0))?;
    let released = held.iter().filter(|cart| ended.contains(*cart));
    let sql = "DELETE FROM return_hold WHERE store = $1 AND cart = $2";
    tx.execute_each(sql, released.map(|cart| params![store, cart]).collect())
        .map(drop)
}

/// Returns the amounts that a receipt returns, keyed by receipt code, whether the amount belongs to a tender,
/// and the number of the tender or line.
pub(super) fn returns(store: StoreId, receipt: &Receipt) -> BTreeMap<(String, bool, u32), i64> {
    let items = (receipt.lines.iter()).filter_map(|line| line.receipted_return());
    let money = receipt.refunds().map(|part| (true, part));
    let mut sums = BTreeMap::new();
    for (is_tender, (of, number, amount)) in items.map(|part| (false, part)).chain(money) {
        let code = ReceiptCode::to_full_code(of, store);
        if is_storable(&code) {
            let sum: &mut i64 = sums.entry((code, is_tender, number)).or_default();
            *sum = sum.saturating_add(amount).clamp(-AMOUNT_MAX, AMOUNT_MAX);
        }
    }
    sums
}

/// Records a receipt's returns and refunds. The receipts that it refers to must be locked.
///
/// Returns a message if the returned quantity is now above the quantity sold. Cases that involve only the
/// selling store are skipped, because its own ledger detects them.
pub(super) fn record_returns(
    tx: &Tx<'_>,
    store: StoreId,
    entry: &NewEntry,
    receipt: &Receipt,
) -> Result<Option<String>, HqError> {
    let returns = returns(store, receipt);
    let rows = returns.iter().map(|((code, is_tender, number), amount)| {
        let (lane, seq, prev) = (entry.lane, entry.seq, entry.body.prev);
        let cart = cart_key(receipt.cart);
        params![
            code, store, lane, seq, prev, cart, is_tender, number, amount
        ]
    });
    let sql =
        "INSERT INTO returned (receipt, store, lane, seq, prev, cart, is_tender, number, amount)
               VALUES ($1, $2, $3, $4, $5, $6, $7, $8, $9) ON CONFLICT DO NOTHING";
    tx.execute_each(sql, rows.collect())?;
    for (code, _, line) in returns.keys().filter(|(_, is_tender, _)| !is_tender) {
        let Some(sold) = sold(tx, code, store)? else {
            continue;
        };
        let returned = Returned::load(tx, code)?;
        let elsewhere = returned.sums(false, |by| by != sold.by && sold.is_resolved_by(by));
        let all = returned.sums(false, |by| sold.is_resolved_by(by));
        if all.get(line) > Some(&sold.sold_milli(*line)) && elsewhere.contains_key(line) {
            return Ok(Some(format!(
                "more of line {line} of receipt {code} was returned than was sold, at least \
                 partly in another store; the last return was on receipt {}: check who \
                 received the refund",
                receipt.id
            )));
        }
    }
    Ok(None)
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
    /// gift card numbers or coupons. It does get the barcode's secret, which it needs to check a scan.
    fn entry_for(&self, store: StoreId) -> Entry {
        let Some(mut body) = self.entry.body().ok().filter(|_| store != self.by) else {
            return self.entry.clone();
        };
        let mut receipt = self.receipt.clone().masked();
        receipt
            .detail
            .secret
            .clone_from(&self.receipt.detail.secret);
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
    let (mut lowest, mut free_bits) = (0_u128, u128::BITS);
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

/// Resolves a full receipt code on behalf of the store `requester`. Returns `None` if the receipt is unknown
/// or the code is ambiguous. A code is ambiguous if two other stores have the same mark and receipt number.
fn sold(tx: &Tx<'_>, code: &str, requester: StoreId) -> Result<Option<Sold>, HqError> {
    let Some(ReceiptCode {
        id,
        mark: Some(mark),
        ..
    }) = ReceiptCode::parse(code)
    else {
        return Ok(None);
    };
    let stores: Vec<StoreId> = match ids_with_mark(mark) {
        _ if mark == requester.mark() => vec![requester],
        Some((lowest, highest)) => {
            let sql = "SELECT store FROM store WHERE store >= $1 AND store <= $2";
            tx.query(sql, params![lowest, highest], |row| row.get(0))?
        }
        None => Vec::new(),
    };
    let sql = "SELECT store, lane, seq FROM receipt WHERE store = $1 AND id = $2";
    let keys = stores.iter().map(|store| params![store, id]).collect();
    let found: Vec<(StoreId, LaneId, Seq)> =
        tx.query_each(sql, keys, |row| Ok((row.get(0)?, row.get(1)?, row.get(2)?)))?;
    let [(by, lane, seq)] = found[..] else {
        return Ok(None);
    };
    let entry = journals::entries(tx, by, lane, seq, 1)?.pop();
    Ok(entry.and_then(|entry| match entry.event()? {
        Event::Sale(SaleEvent::Completed { receipt, .. }) if receipt.id.as_str() == id => {
            Some(Sold { by, entry, receipt })
        }
        _ => None,
    }))
}

/// The amounts returned against one receipt, by store, whether they belong to a tender, and number.
struct Returned(BTreeMap<(StoreId, bool, u32), i64>);

impl Returned {
    fn load(tx: &Tx<'_>, code: &str) -> Result<Returned, HqError> {
        let sql = "SELECT store, is_tender, number, amount FROM returned WHERE receipt = $1";
        let mut sums = BTreeMap::new();
        tx.query(sql, params![code], |row| {
            let key = (row.get(0)?, row.get(1)?, row.get(2)?);
            let sum: &mut i64 = sums.entry(key).or_default();
            *sum = sum.saturating_add(row.get(3)?);
            Ok(())
        })?;
        Ok(Returned(sums))
    }

    /// Sums the lines (in thousandths) or the tenders (in minor units) over the stores that `counts` selects.
    fn sums(&self, of_tenders: bool, counts: impl Fn(StoreId) -> bool) -> BTreeMap<u32, i64> {
        let mut sums = BTreeMap::new();
        for ((store, is_tender, number), amount) in &self.0 {
            if *is_tender == of_tenders && counts(*store) {
                // A store can void its own returns, but not those of other stores.
                let sum: &mut i64 = sums.entry(*number).or_default();
                *sum = sum.saturating_add((*amount).max(0));
            }
        }
        sums
    }
}

fn is_own(code: &str, store: StoreId) -> bool {
    ReceiptCode::to_local_id(code, store) != code
}

fn find_receipt(tx: &Tx<'_>, store: StoreId, code: &str) -> Result<Option<HqReceipt>, HqError> {
    let Some(sold) = sold(tx, code, store)? else {
        return Ok(None);
    };
    let elsewhere = |by: StoreId| by != store && sold.is_resolved_by(by);
    let returned = Returned::load(tx, code)?;
    Ok(Some(HqReceipt {
        entry: sold.entry_for(store),
        returned_milli: returned.sums(false, elsewhere),
        refunded_minor: returned.sums(true, elsewhere),
    }))
}

fn hold_return(
    tx: &Tx<'_>,
    store: StoreId,
    request: &HoldReturnRequest,
    now_ms: u64,
) -> Result<HoldReturnResponse, HqError> {
    // This lock keeps the end of the sale from arriving between the check and the hold.
    tx.lock_store(store)?;
    let mut held = HoldReturnResponse { items: Vec::new() };
    if has_ended(tx, store, request)? {
        return Ok(held);
    }
    let items = request.items.iter().take(CART_LINES_MAX);
    let items = items.map(|item| (ReceiptCode::to_full_code(&item.receipt, store), item));
    let codes = BTreeSet::from_iter(items.clone().map(|(code, _)| code));
    for code in codes.iter().filter(|code| !is_own(code, store)) {
        count_lookup(tx, store, Lookup::Receipt, code, now_ms)?;
    }
    lock_names(tx, &codes)?;
    let expired_ms = now_ms.saturating_sub(RETURN_HOLD_TTL_MS);
    let expire = "DELETE FROM return_hold WHERE receipt = $1 AND held_ms < $2";
    let expired = codes.iter().map(|code| params![code, expired_ms]);
    tx.execute_each(expire, expired.collect())?;
    let cart = cart_key(request.cart);
    for (code, item) in items {
        let milli = hold_line(tx, (store, &cart), &code, item, now_ms)?;
        held.items.push(ReturnedQuantity {
            milli,
            ..item.clone()
        });
    }
    Ok(held)
}

/// Holds as much of `item` as the sale may still return, and returns the quantity held in thousandths.
fn hold_line(
    tx: &Tx<'_>,
    (store, cart): (StoreId, &[u8]),
    code: &str,
    item: &ReturnedQuantity,
    now_ms: u64,
) -> Result<i64, HqError> {
    let sql = "SELECT store, cart, milli FROM return_hold WHERE receipt = $1 AND line = $2";
    let holds: Vec<(StoreId, Vec<u8>, i64)> = tx.query(sql, params![code, item.line], |row| {
        Ok((row.get(0)?, row.get(1)?, row.get(2)?))
    })?;
    let left = match sold(tx, code, store)? {
        // The store's own receipt has not been uploaded yet, so no other store can refund it.
        None if is_own(code, store) => i64::MAX,
        None => 0,
        Some(sold) => {
            let returned = Returned::load(tx, code)?.sums(false, |by| sold.is_resolved_by(by));
            // The selling store's own holds do not compete, because its ledger coordinates its lanes.
            let others = holds.iter().filter(|(by, of, _)| {
                if *by == store {
                    store != sold.by && of != cart
                } else {
                    sold.is_resolved_by(*by)
                }
            });
            let taken = others
                .map(|(.., milli)| milli)
                .chain(returned.get(&item.line));
            taken.fold(sold.sold_milli(item.line), |left, milli| {
                left.saturating_sub(*milli)
            })
        }
    };
    // A request never reduces a hold, so the order in which requests arrive does not matter.
    let before = holds.iter().find(|(by, of, _)| *by == store && of == cart);
    let before = before.map_or(0, |(.., milli)| *milli);
    let milli = item.milli.max(before).min(left).max(0);
    if milli != before && is_storable(code) {
        let sql = "INSERT INTO return_hold (receipt, line, store, cart, milli, held_ms)
                   VALUES ($1, $2, $3, $4, $5, $6)
                   ON CONFLICT (receipt, line, store, cart) DO UPDATE SET milli = excluded.milli";
        tx.execute(sql, params![code, item.line, store, cart, milli, now_ms])?;
    }
    Ok(milli)
}

fn cart_key(cart: CartId) -> Vec<u8> {
    [cart.lane.0.as_slice(), &cart.number.to_be_bytes()].concat()
}

/// Returns whether the sale ended before this hold request arrived.
fn has_ended(tx: &Tx<'_>, store: StoreId, request: &HoldReturnRequest) -> Result<bool, HqError> {
    let from = request.after.saturating_add(1);
    let later = journals::entries(tx, store, request.lane, from, LATER_ENTRIES_MAX)?;
    let ends = |entry: &Entry| entry.event().as_ref().and_then(ended_cart) == Some(request.cart);
    Ok(later.len() >= LATER_ENTRIES_MAX || later.iter().any(ends))
}

/// Returns the sale that `event` ends, if any.
fn ended_cart(event: &Event) -> Option<CartId> {
    match event {
        Event::Sale(SaleEvent::Completed { cart, .. } | SaleEvent::CartVoided { cart, .. }) => {
            Some(*cart)
        }
        _ => None,
    }
}

impl HeadOffice {
    /// Looks up a receipt by its code. The result includes the returns made in stores other than `store`.
    /// Returns `None` if no store has uploaded the receipt.
    ///
    /// Fails with [`HqError::Forbidden`] if the store has reached its hourly limit.
    pub async fn find_receipt(
        &self,
        store: StoreId,
        code: &str,
        now_ms: u64,
    ) -> Result<Option<HqReceipt>, HqError> {
        let code = ReceiptCode::to_full_code(code, store);
        if is_own(&code, store) {
            return self
                .read(move |tx: &Tx<'_>| find_receipt(tx, store, &code))
                .await;
        }
        self.write(move |tx: &Tx<'_>| {
            count_lookup(tx, store, Lookup::Receipt, &code, now_ms)?;
            find_receipt(tx, store, &code)
        })
        .await
    }

    /// Places a hold on the items in a return, up to the quantities that are still returnable. Responds once
    /// the hold is durable. `now_ms` is head office's wall-clock time in Unix milliseconds.
    pub async fn hold_return(
        &self,
        store: StoreId,
        request: HoldReturnRequest,
        now_ms: u64,
    ) -> Result<HoldReturnResponse, HqError> {
        self.write(move |tx: &Tx<'_>| hold_return(tx, store, &request, now_ms))
            .await
    }
}
