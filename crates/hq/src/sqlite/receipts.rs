//! Cross-store returns, which let one store refund another store's sale without anything being refunded
//! twice.
//!
//! Head office keeps an index of receipts and the quantities returned in each store, both derived from
//! journal entries. It also keeps holds, which reserve items for a return in progress. A hold is released
//! when the journal entry that ends the sale arrives.

use std::collections::BTreeMap;

use ledger::{CartId, Entry, LaneId, Seq, StoreId};
use model::{CART_LINES_MAX, Event, Receipt, ReceiptCode, SaleEvent};
use rusqlite::{Connection, OptionalExtension, params};
use wire::{HoldReturnRequest, HoldReturnResponse, HqReceipt, ReturnedQuantity};

use super::ingest::{self, SQLITE_INT_MAX};

/// How long a hold lasts if the end of its sale is never reported, for example because the lane was lost.
/// This is measured by head office's clock.
const HOLD_TTL_MS: u64 = 30 * 24 * 60 * 60 * 1000;

/// The maximum number of journal entries to search for the end of a sale when a hold request arrives. If the
/// lane has written more entries than this since sending the request, the request timed out long ago.
const LATER_ENTRIES_MAX: usize = 1_000;

/// The largest amount that is stored. A corrupt receipt may contain any amount, and capping it prevents an
/// overflow from blocking other receipts.
const AMOUNT_MAX: i64 = 1 << 53;

/// Indexes a receipt and records its returns and refunds. The store is identified by both its row id and its
/// store id.
pub fn index_receipt(
    connection: &Connection,
    (row, store): (i64, StoreId),
    (lane, seq): (i64, Seq),
    receipt: &Receipt,
) -> rusqlite::Result<()> {
    // If a cloned disk produced two receipts with the same number, the later one wins, as in the store's own
    // ledger.
    connection
        .prepare_cached(
            "INSERT INTO receipt (store, id, lane, seq) VALUES (?1, ?2, ?3, ?4)
             ON CONFLICT (store, id) DO UPDATE SET lane = ?3, seq = ?4",
        )?
        .execute(params![row, receipt.id.as_str(), lane, seq])?;
    let mut add = connection.prepare_cached(
        "INSERT INTO returned (receipt, store, is_tender, number, amount)
         VALUES (?1, ?2, ?3, ?4, ?5)
         ON CONFLICT (receipt, store, is_tender, number)
         DO UPDATE SET amount = max(-?6, min(?6, amount + ?5))",
    )?;
    let items = receipt
        .lines
        .iter()
        .filter_map(|line| line.receipted_return());
    let items = items.map(|part| (false, part));
    let money = receipt.refunds().map(|part| (true, part));
    for (is_tender, (of, number, amount)) in items.chain(money) {
        let code = ReceiptCode::to_full_code(of, store);
        let amount = amount.clamp(-AMOUNT_MAX, AMOUNT_MAX);
        add.execute(params![
            code, store.0, is_tender, number, amount, AMOUNT_MAX
        ])?;
    }
    Ok(())
}

/// A receipt that a store has uploaded.
struct SoldReceiptEntry {
    by: StoreId,
    entry: Entry,
}

impl SoldReceiptEntry {
    /// Returns whether this receipt's code refers to this receipt when it is used in `store`.
    ///
    /// A code contains only a short form of the store id. If another store has the same short form, it treats
    /// the code as one of its own receipts.
    fn is_resolved_by(&self, store: StoreId) -> bool {
        store == self.by || store.mark() != self.by.mark()
    }

    /// Returns the quantity sold on one line, in thousandths.
    fn sold_milli(&self, line: u32) -> i64 {
        let receipt = ingest::decode_receipt(&self.entry).ok().flatten();
        let mut lines = receipt.iter().flat_map(|receipt| &receipt.lines);
        let sold = lines.find(|sold| sold.number == line && sold.detail.returned.is_none());
        sold.map_or(0, |sold| sold.quantity.milli())
    }
}

/// Resolves a receipt code on behalf of the store `requester`. Returns `None` if the receipt is unknown or
/// the code is ambiguous. A code is ambiguous if two other stores have the same short store id and receipt
/// number.
fn sold(
    connection: &Connection,
    code: &str,
    requester: StoreId,
) -> rusqlite::Result<Option<SoldReceiptEntry>> {
    let Some(ReceiptCode {
        id,
        mark: Some(mark),
        ..
    }) = ReceiptCode::parse(code)
    else {
        return Ok(None);
    };
    let is_own = mark == requester.mark();
    let mut statement = connection.prepare_cached("SELECT id, store FROM store")?;
    let mut stores = statement.query([])?;
    let mut found = None;
    while let Some(store) = stores.next()? {
        let (row, by): (i64, StoreId) = (store.get(0)?, StoreId(store.get(1)?));
        if by.mark() != mark || (is_own && by != requester) {
            continue;
        }
        let Some(entry) = receipt_entry(connection, row, &id)? else {
            continue;
        };
        if found.replace(SoldReceiptEntry { by, entry }).is_some() {
            return Ok(None);
        }
    }
    Ok(found)
}

/// Returns the journal entry that contains a store's receipt.
fn receipt_entry(connection: &Connection, store: i64, id: &str) -> rusqlite::Result<Option<Entry>> {
    connection
        .prepare_cached(
            "SELECT lane.lane, entry.seq, entry.bytes
             FROM receipt JOIN lane ON receipt.lane = lane.id
                          JOIN entry ON receipt.lane = entry.lane AND receipt.seq = entry.seq
             WHERE receipt.store = ?1 AND receipt.id = ?2",
        )?
        .query_row(params![store, id], |row| {
            Ok(Entry {
                lane: LaneId(row.get(0)?),
                seq: row.get(1)?,
                bytes: row.get(2)?,
            })
        })
        .optional()
}

/// What has been returned against a receipt: the quantity for each line in thousandths, and the amount for
/// each tender in minor units.
#[derive(Default)]
struct Returned {
    lines: BTreeMap<u32, i64>,
    tenders: BTreeMap<u32, i64>,
}

/// Sums the returns against a receipt code. The `counts` predicate selects the stores to include.
fn returned(
    connection: &Connection,
    code: &str,
    counts: impl Fn(StoreId) -> bool,
) -> rusqlite::Result<Returned> {
    let mut statement = connection.prepare_cached(
        "SELECT store, is_tender, number, amount FROM returned WHERE receipt = ?1",
    )?;
    let mut rows = statement.query([code])?;
    let mut returned = Returned::default();
    while let Some(row) = rows.next()? {
        if !counts(StoreId(row.get(0)?)) {
            continue;
        }
        let is_tender: bool = row.get(1)?;
        let sums = if is_tender {
            &mut returned.tenders
        } else {
            &mut returned.lines
        };
        let amount: i64 = row.get(3)?;
        let sum = sums.entry(row.get(2)?).or_default();
        *sum = sum.saturating_add(amount);
    }
    Ok(returned)
}

/// Looks up a receipt by its code on behalf of `store`.
pub fn find_receipt(
    connection: &Connection,
    store: StoreId,
    code: &str,
) -> rusqlite::Result<Option<HqReceipt>> {
    let code = ReceiptCode::to_full_code(code, store);
    let Some(sold) = sold(connection, &code, store)? else {
        return Ok(None);
    };
    let elsewhere = |by: StoreId| by != store && sold.is_resolved_by(by);
    let Returned { lines, tenders } = returned(connection, &code, elsewhere)?;
    Ok(Some(HqReceipt {
        entry: sold.entry,
        returned_milli: lines,
        refunded_minor: tenders,
    }))
}

/// Holds the requested quantities for a return, or as much of them as is still returnable. Returns the
/// quantities held.
pub fn hold_return(
    connection: &Connection,
    store: StoreId,
    request: &HoldReturnRequest,
    now_ms: u64,
) -> rusqlite::Result<HoldReturnResponse> {
    let now_ms = now_ms.min(SQLITE_INT_MAX);
    connection
        .prepare_cached("DELETE FROM return_hold WHERE held_ms < ?1")?
        .execute([now_ms.saturating_sub(HOLD_TTL_MS)])?;
    let mut held = HoldReturnResponse { items: Vec::new() };
    if has_ended(connection, store, request)? {
        return Ok(held);
    }
    let cart = cart_key(request.cart);
    for items in request.items.iter().take(CART_LINES_MAX) {
        let code = ReceiptCode::to_full_code(&items.receipt, store);
        let left = returnable_milli(connection, (store, cart.as_slice()), &code, items.line)?;
        // A request never reduces a hold, so the order in which requests arrive does not matter.
        let milli = connection
            .prepare_cached(
                "INSERT INTO return_hold (store, cart, receipt, line, milli, held_ms)
                 VALUES (?1, ?2, ?3, ?4, min(?5, ?6), ?7)
                 ON CONFLICT (store, cart, receipt, line)
                 DO UPDATE SET milli = min(max(milli, ?5), ?6), held_ms = ?7
                 RETURNING milli",
            )?
            .query_row(
                params![
                    store.0,
                    cart,
                    code,
                    items.line,
                    items.milli.max(0),
                    left,
                    now_ms
                ],
                |row| row.get(0),
            )?;
        held.items.push(ReturnedQuantity {
            milli,
            ..items.clone()
        });
    }
    Ok(held)
}

/// Encodes a cart id as a blob, so that a corrupted cart number cannot overflow a SQLite integer.
fn cart_key(cart: CartId) -> Vec<u8> {
    [cart.lane.0.as_slice(), &cart.number.to_be_bytes()].concat()
}

/// Returns whether the sale ended before this hold request arrived.
fn has_ended(
    connection: &Connection,
    store: StoreId,
    request: &HoldReturnRequest,
) -> rusqlite::Result<bool> {
    let mut statement = connection.prepare_cached(
        "SELECT entry.seq, entry.bytes
         FROM entry JOIN lane ON entry.lane = lane.id JOIN store ON lane.store = store.id
         WHERE store.store = ?1 AND lane.lane = ?2 AND entry.seq > ?3
         ORDER BY entry.seq",
    )?;
    let after = request.after.min(SQLITE_INT_MAX);
    let mut rows = statement.query(params![store.0, request.lane.0, after])?;
    for _ in 0..LATER_ENTRIES_MAX {
        let Some(row) = rows.next()? else {
            return Ok(false);
        };
        let entry = Entry {
            lane: request.lane,
            seq: row.get(0)?,
            bytes: row.get(1)?,
        };
        let event = ingest::decode_event(&entry).ok().flatten();
        if event.as_ref().and_then(ended_cart) == Some(request.cart) {
            return Ok(true);
        }
    }
    Ok(true)
}

/// Returns how much of a receipt line the given sale may still return, in thousandths of a unit.
fn returnable_milli(
    connection: &Connection,
    (store, cart): (StoreId, &[u8]),
    code: &str,
    line: u32,
) -> rusqlite::Result<i64> {
    let Some(sold) = sold(connection, code, store)? else {
        // Head office does not have this receipt. If it belongs to the requesting store, it has not been
        // uploaded yet, so no other store can refund it. In that case, allow any quantity.
        let is_own = ReceiptCode::to_local_id(code, store) != code;
        return Ok(if is_own { i64::MAX } else { 0 });
    };
    let returned = returned(connection, code, |by| sold.is_resolved_by(by))?;
    let returned = returned.lines.get(&line).copied().unwrap_or(0);
    let mut statement = connection.prepare_cached(
        "SELECT store, cart, milli FROM return_hold WHERE receipt = ?1 AND line = ?2",
    )?;
    let mut rows = statement.query(params![code, line])?;
    let mut left = sold.sold_milli(line).saturating_sub(returned);
    while let Some(row) = rows.next()? {
        let (by, of): (StoreId, Vec<u8>) = (StoreId(row.get(0)?), row.get(1)?);
        let is_other_sale = if by == store {
            // If the requester is the selling store, ignore its own holds. Its ledger already coordinates
            // returns between its lanes.
            store != sold.by && of != cart
        } else {
            sold.is_resolved_by(by)
        };
        if is_other_sale {
            left = left.saturating_sub(row.get(2)?);
        }
    }
    Ok(left.max(0))
}

/// Returns the sale that `event` ends, if any.
pub fn ended_cart(event: &Event) -> Option<CartId> {
    match event {
        Event::Sale(SaleEvent::Completed { cart, .. })
        | Event::Sale(SaleEvent::CartVoided { cart, .. }) => Some(*cart),
        _ => None,
    }
}

pub fn release_holds(
    connection: &Connection,
    store: StoreId,
    cart: CartId,
) -> rusqlite::Result<()> {
    connection
        .prepare_cached("DELETE FROM return_hold WHERE store = ?1 AND cart = ?2")?
        .execute(params![store.0, cart_key(cart)])?;
    Ok(())
}

/// Returns a message if this receipt brings the returned quantity above the quantity sold. Cases that involve
/// only the selling store are skipped, because its own ledger detects them.
pub fn detect_over_return(
    connection: &Connection,
    store: StoreId,
    receipt: &Receipt,
) -> rusqlite::Result<Option<String>> {
    let lines = receipt.lines.iter();
    for (of, line, _) in lines.filter_map(|line| line.receipted_return()) {
        let code = ReceiptCode::to_full_code(of, store);
        let Some(sold) = sold(connection, &code, store)? else {
            continue;
        };
        let elsewhere = |by: StoreId| by != sold.by && sold.is_resolved_by(by);
        let elsewhere = returned(connection, &code, elsewhere)?;
        let all = returned(connection, &code, |by| sold.is_resolved_by(by))?;
        let is_over = all.lines.get(&line) > Some(&sold.sold_milli(line));
        if is_over && elsewhere.lines.contains_key(&line) {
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
