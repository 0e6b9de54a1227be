//! Where each receipt is, what of it came back in which store, and what is kept for sales that take it back: so that
//! one store takes back what another one sold, and nothing is paid back twice.
//!
//! Where receipts are and what came back follows from the entries. What is kept is let go with the entry that ends its
//! sale.

use std::collections::BTreeMap;

use ledger::{CartId, Entry, LaneId, Seq, StoreId};
use rusqlite::{Connection, OptionalExtension, params};
use sale::{Event, LINES_MAX, Receipt, ReceiptCode};
use wire::{HoldReturn, HqReceipt, ReturnHeld, ReturnedGoods};

use super::take::{self, NUMBER_MAX};

/// How long goods are kept for a sale of whose end nothing is heard, by head office's clock: its lane may be lost.
const KEPT_FOR_MS: u64 = 30 * 24 * 60 * 60 * 1000;

/// The most entries behind a question that are looked through for the end of its sale. A question behind which there
/// are more is older than any store waits.
const LATER_ENTRIES_MAX: usize = 1_000;

/// The most of one sum: a damaged receipt may say any amount, and must not stop the others from being kept.
const AMOUNT_MAX: i64 = 1 << 53;

/// Notes a receipt of a store, given by its row and its id, and what comes back with it.
pub fn note(
    connection: &Connection,
    (row, store): (i64, StoreId),
    (lane, seq): (i64, Seq),
    receipt: &Receipt,
) -> rusqlite::Result<()> {
    // Of two with one number, one of which a copied disk gave out, the later is it, as in the store's own books.
    connection
        .prepare_cached(
            "INSERT INTO receipt (store, id, lane, seq) VALUES (?1, ?2, ?3, ?4)
             ON CONFLICT (store, id) DO UPDATE SET lane = ?3, seq = ?4",
        )?
        .execute(params![row, receipt.id, lane, seq])?;
    let mut add = connection.prepare_cached(
        "INSERT INTO returned (receipt, store, is_tender, number, amount)
         VALUES (?1, ?2, ?3, ?4, ?5)
         ON CONFLICT (receipt, store, is_tender, number)
         DO UPDATE SET amount = max(-?6, min(?6, amount + ?5))",
    )?;
    let goods = receipt.lines.iter().filter_map(|line| line.takes_back());
    let goods = goods.map(|part| (false, part));
    let money = receipt.refunds().map(|part| (true, part));
    for (is_tender, (of, number, amount)) in goods.chain(money) {
        let code = ReceiptCode::full(of, store);
        let amount = amount.clamp(-AMOUNT_MAX, AMOUNT_MAX);
        add.execute(params![
            code, store.0, is_tender, number, amount, AMOUNT_MAX
        ])?;
    }
    Ok(())
}

/// A receipt that a store has sent.
struct Sold {
    by: StoreId,
    entry: Entry,
}

impl Sold {
    /// Whether it is what a store means by its code: one with the same mark means a receipt of its own.
    fn is_meant_by(&self, store: StoreId) -> bool {
        store == self.by || store.mark() != self.by.mark()
    }

    /// Thousandths that were sold of one of its lines.
    fn sold_milli(&self, line: u32) -> i64 {
        let receipt = take::receipt(&self.entry).ok().flatten();
        let mut lines = receipt.iter().flat_map(|receipt| &receipt.lines);
        let sold = lines.find(|sold| sold.number == line && sold.detail.returned.is_none());
        sold.map_or(0, |sold| sold.quantity.milli())
    }
}

/// What a store means by a receipt's code. None where it is not known, or two other stores have its mark, and each a
/// receipt of this number.
fn sold(connection: &Connection, code: &str, asks: StoreId) -> rusqlite::Result<Option<Sold>> {
    let Some(ReceiptCode {
        id,
        mark: Some(mark),
        ..
    }) = ReceiptCode::parse(code)
    else {
        return Ok(None);
    };
    let is_own = mark == asks.mark();
    let mut statement = connection.prepare_cached("SELECT id, store FROM store")?;
    let mut stores = statement.query([])?;
    let mut found = None;
    while let Some(store) = stores.next()? {
        let (row, by): (i64, StoreId) = (store.get(0)?, StoreId(store.get(1)?));
        if by.mark() != mark || (is_own && by != asks) {
            continue;
        }
        let Some(entry) = printed(connection, row, &id)? else {
            continue;
        };
        if found.replace(Sold { by, entry }).is_some() {
            return Ok(None);
        }
    }
    Ok(found)
}

/// The entry that printed a receipt of a store.
fn printed(connection: &Connection, store: i64, id: &str) -> rusqlite::Result<Option<Entry>> {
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

/// What came back of a receipt: thousandths by line, and minor units by tender.
#[derive(Default)]
struct Returned {
    lines: BTreeMap<u32, i64>,
    tenders: BTreeMap<u32, i64>,
}

/// What came back under a code in the stores that count.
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
        let sums = match is_tender {
            true => &mut returned.tenders,
            false => &mut returned.lines,
        };
        let amount: i64 = row.get(3)?;
        let sum = sums.entry(row.get(2)?).or_default();
        *sum = sum.saturating_add(amount);
    }
    Ok(returned)
}

/// A receipt by its code, for a store that asks.
pub fn find(
    connection: &Connection,
    store: StoreId,
    code: &str,
) -> rusqlite::Result<Option<HqReceipt>> {
    let code = ReceiptCode::full(code, store);
    let Some(sold) = sold(connection, &code, store)? else {
        return Ok(None);
    };
    let elsewhere = |by: StoreId| by != store && sold.is_meant_by(by);
    let Returned { lines, tenders } = returned(connection, &code, elsewhere)?;
    Ok(Some(HqReceipt {
        entry: sold.entry,
        returned_milli: lines,
        refunded_minor: tenders,
    }))
}

/// Keeps goods for a sale, as much of each as is left; gives how much that is.
pub fn hold_return(
    connection: &Connection,
    store: StoreId,
    asked: &HoldReturn,
    now_ms: u64,
) -> rusqlite::Result<ReturnHeld> {
    let now_ms = now_ms.min(NUMBER_MAX);
    connection
        .prepare_cached("DELETE FROM kept WHERE kept_ms < ?1")?
        .execute([now_ms.saturating_sub(KEPT_FOR_MS)])?;
    let mut kept = ReturnHeld { goods: Vec::new() };
    if has_ended(connection, store, asked)? {
        return Ok(kept);
    }
    let cart = key(asked.cart);
    for goods in asked.goods.iter().take(LINES_MAX) {
        let code = ReceiptCode::full(&goods.receipt, store);
        let left = left_milli(connection, (store, cart.as_slice()), &code, goods.line)?;
        // What is kept stays kept, so it does not matter in which order questions arrive.
        let milli = connection
            .prepare_cached(
                "INSERT INTO kept (store, cart, receipt, line, milli, kept_ms)
                 VALUES (?1, ?2, ?3, ?4, min(?5, ?6), ?7)
                 ON CONFLICT (store, cart, receipt, line)
                 DO UPDATE SET milli = min(max(milli, ?5), ?6), kept_ms = ?7
                 RETURNING milli",
            )?
            .query_row(
                params![
                    store.0,
                    cart,
                    code,
                    goods.line,
                    goods.milli.max(0),
                    left,
                    now_ms
                ],
                |row| row.get(0),
            )?;
        kept.goods.push(ReturnedGoods {
            milli,
            ..goods.clone()
        });
    }
    Ok(kept)
}

/// A sale in the books: no damaged number of one is too large for them.
fn key(cart: CartId) -> Vec<u8> {
    [cart.lane.0.as_slice(), &cart.number.to_be_bytes()].concat()
}

/// Whether the sale was over before the question about it arrived.
fn has_ended(
    connection: &Connection,
    store: StoreId,
    asked: &HoldReturn,
) -> rusqlite::Result<bool> {
    let mut statement = connection.prepare_cached(
        "SELECT entry.seq, entry.bytes
         FROM entry JOIN lane ON entry.lane = lane.id JOIN store ON lane.store = store.id
         WHERE store.store = ?1 AND lane.lane = ?2 AND entry.seq > ?3
         ORDER BY entry.seq",
    )?;
    let after = asked.after.min(NUMBER_MAX);
    let mut rows = statement.query(params![store.0, asked.lane.0, after])?;
    for _ in 0..LATER_ENTRIES_MAX {
        let Some(row) = rows.next()? else {
            return Ok(false);
        };
        let entry = Entry {
            lane: asked.lane,
            seq: row.get(0)?,
            bytes: row.get(1)?,
        };
        let event = take::event(&entry).ok().flatten();
        if event.as_ref().and_then(ended_by) == Some(asked.cart) {
            return Ok(true);
        }
    }
    Ok(true)
}

/// What is left of a receipt's line for a sale of a store, in thousandths.
fn left_milli(
    connection: &Connection,
    (store, cart): (StoreId, &[u8]),
    code: &str,
    line: u32,
) -> rusqlite::Result<i64> {
    let Some(sold) = sold(connection, code, store)? else {
        // A receipt of its own may be on its way here, and no other store can have been told of it.
        let is_own = ReceiptCode::name(code, store) != code;
        return Ok(if is_own { i64::MAX } else { 0 });
    };
    let returned = returned(connection, code, |by| sold.is_meant_by(by))?;
    let returned = returned.lines.get(&line).copied().unwrap_or(0);
    let mut statement = connection
        .prepare_cached("SELECT store, cart, milli FROM kept WHERE receipt = ?1 AND line = ?2")?;
    let mut rows = statement.query(params![code, line])?;
    let mut left = sold.sold_milli(line).saturating_sub(returned);
    while let Some(row) = rows.next()? {
        let (by, of): (StoreId, Vec<u8>) = (StoreId(row.get(0)?), row.get(1)?);
        let is_other_sale = match by == store {
            // The lanes of the store that sold it know of each other what they take back.
            true => store != sold.by && of != cart,
            false => sold.is_meant_by(by),
        };
        if is_other_sale {
            left = left.saturating_sub(row.get(2)?);
        }
    }
    Ok(left.max(0))
}

/// The sale that is over with an event.
pub fn ended_by(event: &Event) -> Option<CartId> {
    match event {
        Event::Completed { cart, .. } | Event::CartVoided { cart, .. } => Some(*cart),
        _ => None,
    }
}

/// Lets go of what was kept for a sale.
pub fn let_go(connection: &Connection, store: StoreId, cart: CartId) -> rusqlite::Result<()> {
    connection
        .prepare_cached("DELETE FROM kept WHERE store = ?1 AND cart = ?2")?
        .execute(params![store.0, key(cart)])?;
    Ok(())
}

/// What is wrong where more came back with a receipt than was sold, in words for a person. Where only the store that
/// sold it took it back, its own books have found that.
pub fn over_returned(
    connection: &Connection,
    store: StoreId,
    receipt: &Receipt,
) -> rusqlite::Result<Option<String>> {
    let lines = receipt.lines.iter();
    for (of, line, _) in lines.filter_map(|line| line.takes_back()) {
        let code = ReceiptCode::full(of, store);
        let Some(sold) = sold(connection, &code, store)? else {
            continue;
        };
        let elsewhere = |by: StoreId| by != sold.by && sold.is_meant_by(by);
        let elsewhere = returned(connection, &code, elsewhere)?;
        let all = returned(connection, &code, |by| sold.is_meant_by(by))?;
        let is_over = all.lines.get(&line) > Some(&sold.sold_milli(line));
        if is_over && elsewhere.lines.contains_key(&line) {
            return Ok(Some(format!(
                "more of line {line} of receipt {code} came back than was sold, not all of it in the store \
                 that sold it; the last of it with receipt {}: check who was given the money",
                receipt.id
            )));
        }
    }
    Ok(None)
}
