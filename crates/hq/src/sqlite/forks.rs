//! Keeps the other branches of a forked journal as evidence.
//!
//! The branch that arrives first is the main branch, until another lane reports that the store has committed
//! a different one. Each fork holds all of its entries from the point where it left the main branch. Lanes
//! are identified by their row ids.

use std::collections::BTreeSet;

use ledger::{Entry, EntryHash, Head, LaneId, Seq, StoreId};
use model::BusinessDay;
use rusqlite::{Connection, OptionalExtension, params};
use wire::HqFork;

use super::ingest::{SQLITE_INT_MAX, decode_receipt};
use super::read::hash_column;
use crate::ForkSummary;

/// The maximum number of forks that can be started in one journal.
const FORKS_MAX: usize = 16;

/// Returns the position of the main branch just before entry `next_seq`, if the branch is that long.
pub fn main_position(
    connection: &Connection,
    lane: i64,
    next_seq: Seq,
) -> rusqlite::Result<Option<Head>> {
    if next_seq == 1 {
        return Ok(Some(Head::default()));
    }
    let hash = connection
        .prepare_cached("SELECT hash FROM entry WHERE lane = ?1 AND seq = ?2 - 1")?
        .query_row(params![lane, next_seq.min(SQLITE_INT_MAX)], |row| {
            hash_column(row, 0)
        })
        .optional()?;
    Ok(hash.map(|hash| Head { next_seq, hash }))
}

/// Returns each fork that has the entry before `next_seq`, with its position there.
fn fork_positions(
    connection: &Connection,
    lane: i64,
    next_seq: Seq,
) -> rusqlite::Result<Vec<(i64, Head)>> {
    connection
        .prepare_cached(
            "SELECT fork.id, hash FROM fork CROSS JOIN fork_entry ON fork_entry.fork = fork.id
             WHERE lane = ?1 AND seq = ?2 - 1 ORDER BY fork.id",
        )?
        .query_map(params![lane, next_seq.min(SQLITE_INT_MAX)], |row| {
            let hash = hash_column(row, 1)?;
            Ok((row.get(0)?, Head { next_seq, hash }))
        })?
        .collect()
}

/// Returns a fork that contains the position `head`.
pub fn containing(connection: &Connection, lane: i64, head: Head) -> rusqlite::Result<Option<i64>> {
    let mut forks = fork_positions(connection, lane, head.next_seq)?.into_iter();
    Ok(forks.find_map(|(fork, at)| (at == head).then_some(fork)))
}

fn list(connection: &Connection, lane: i64) -> rusqlite::Result<Vec<(i64, HqFork)>> {
    let end = |fork: i64, order: &str| {
        let select = format!(
            "SELECT seq + 1, hash FROM fork_entry WHERE fork = ?1 ORDER BY seq {order} LIMIT 1"
        );
        connection
            .prepare_cached(&select)?
            .query_row([fork], |row| {
                let (next_seq, hash) = (row.get(0)?, EntryHash(row.get(1)?));
                Ok(Head { next_seq, hash })
            })
    };
    connection
        .prepare_cached("SELECT id, is_displaced FROM fork WHERE lane = ?1 ORDER BY id")?
        .query_map([lane], |row| {
            let id = row.get(0)?;
            let fork = HqFork {
                first: end(id, "ASC")?,
                head: end(id, "DESC")?,
                is_displaced: row.get(1)?,
            };
            Ok((id, fork))
        })?
        .collect()
}

pub fn positions(connection: &Connection, lane: i64) -> rusqlite::Result<Vec<HqFork>> {
    let forks = list(connection, lane)?.into_iter();
    Ok(forks.map(|(_, fork)| fork).collect())
}

pub fn summaries(connection: &Connection, lane: i64) -> rusqlite::Result<Vec<ForkSummary>> {
    connection
        .prepare_cached(
            "SELECT fork.id, min(seq), count(*), sum(is_sale)
             FROM fork JOIN fork_entry ON fork_entry.fork = fork.id
             WHERE lane = ?1 GROUP BY fork.id ORDER BY fork.id",
        )?
        .query_map([lane], |row| {
            Ok(ForkSummary {
                id: row.get(0)?,
                from: row.get(1)?,
                entries: row.get(2)?,
                sales: row.get(3)?,
            })
        })?
        .collect()
}

/// Stores a new entry that does not continue the main branch. It either extends a fork or starts one. Returns
/// `false` if it follows no stored entry, or if the journal has too many forks.
pub fn append(
    connection: &Connection,
    store: StoreId,
    lane: i64,
    entry: &Entry,
) -> rusqlite::Result<bool> {
    let follows = |head: &Head| entry.check_follows(store, head).is_ok();
    let forks = list(connection, lane)?;
    if let Some((fork, _)) = forks.iter().find(|(_, fork)| follows(&fork.head)) {
        return insert(connection, *fork, entry).map(|_| true);
    }
    let mut parents = fork_positions(connection, lane, entry.seq)?.into_iter();
    let parent = parents.find_map(|(fork, head)| follows(&head).then_some(fork));
    let leaves_main =
        main_position(connection, lane, entry.seq)?.is_some_and(|head| follows(&head));
    if forks.len() >= FORKS_MAX || (parent.is_none() && !leaves_main) {
        return Ok(false);
    }
    tracing::warn!("the journal of store {store} forks at {entry:?}: keeping both branches");
    let fork = create(connection, lane, false)?;
    if let Some(parent) = parent.filter(|_| !leaves_main) {
        connection.execute(
            "INSERT INTO fork_entry (fork, seq, hash, is_sale, bytes)
             SELECT ?1, seq, hash, is_sale, bytes FROM fork_entry WHERE fork = ?2 AND seq < ?3",
            params![fork, parent, entry.seq],
        )?;
    }
    insert(connection, fork, entry).map(|_| true)
}

fn create(connection: &Connection, lane: i64, is_displaced: bool) -> rusqlite::Result<i64> {
    let insert = "INSERT INTO fork (lane, is_displaced) VALUES (?1, ?2) RETURNING id";
    connection.query_row(insert, params![lane, is_displaced], |row| row.get(0))
}

/// Adds an entry to a fork. Returns the business day of its receipt, if it has one.
fn insert(
    connection: &Connection,
    fork: i64,
    entry: &Entry,
) -> rusqlite::Result<Option<BusinessDay>> {
    let receipt = decode_receipt(entry).ok().flatten();
    connection
        .prepare_cached(
            "INSERT INTO fork_entry (fork, seq, hash, is_sale, bytes) VALUES (?1, ?2, ?3, ?4, ?5)",
        )?
        .execute(params![
            fork,
            entry.seq,
            entry.hash().0,
            receipt.is_some(),
            entry.bytes
        ])?;
    Ok(receipt.map(|receipt| receipt.day))
}

pub fn entry(
    connection: &Connection,
    fork: i64,
    lane: LaneId,
    seq: Seq,
) -> rusqlite::Result<Option<Entry>> {
    let bytes = connection
        .prepare_cached("SELECT bytes FROM fork_entry WHERE fork = ?1 AND seq = ?2")?
        .query_row(params![fork, seq], |row| row.get(0))
        .optional()?;
    Ok(bytes.map(|bytes| Entry { lane, seq, bytes }))
}

/// Returns the fork that should become the main branch because the store has committed `head`, and the
/// position at which it leaves the main branch.
///
/// A displaced branch never returns. Otherwise two diverged halves of a store would take turns forever.
pub fn candidate(
    connection: &Connection,
    store: StoreId,
    (lane, row): (LaneId, i64),
    head: Head,
) -> rusqlite::Result<Option<(i64, Head)>> {
    let id = containing(connection, row, head)?;
    let mut forks = list(connection, row)?.into_iter();
    let Some((id, fork)) = forks.find(|(other, fork)| Some(*other) == id && !fork.is_displaced)
    else {
        return Ok(None);
    };
    if main_position(connection, row, head.next_seq)? == Some(head) {
        return Ok(None);
    }
    let seq = fork.first.next_seq - 1;
    let first = entry(connection, id, lane, seq)?;
    let base = main_position(connection, row, seq)?;
    let base =
        base.filter(|base| first.is_some_and(|first| first.check_follows(store, base).is_ok()));
    Ok(base.map(|base| (id, base)))
}

/// Moves the main branch's entries from `from` on to a new fork. Returns the days of the receipts among them.
pub fn displace(
    connection: &Connection,
    (lane, row): (LaneId, i64),
    from: Seq,
) -> rusqlite::Result<BTreeSet<BusinessDay>> {
    let (fork, mut days) = (create(connection, row, true)?, BTreeSet::new());
    for_each_entry(connection, (lane, row), from, |entry| {
        days.extend(insert(connection, fork, entry)?);
        Ok(())
    })?;
    connection.execute(
        "DELETE FROM receipt WHERE lane = ?1 AND seq >= ?2",
        params![row, from],
    )?;
    connection.execute(
        "DELETE FROM entry WHERE lane = ?1 AND seq >= ?2",
        params![row, from],
    )?;
    // Every fork has at least one entry.
    if entry(connection, fork, lane, from)?.is_none() {
        delete(connection, fork)?;
    }
    Ok(days)
}

/// Visits the main branch's entries from `from` on.
pub fn for_each_entry(
    connection: &Connection,
    (lane, row): (LaneId, i64),
    from: Seq,
    mut visit: impl FnMut(&Entry) -> rusqlite::Result<()>,
) -> rusqlite::Result<()> {
    let select = "SELECT seq, bytes FROM entry WHERE lane = ?1 AND seq >= ?2 ORDER BY seq";
    let mut statement = connection.prepare(select)?;
    let mut rows = statement.query(params![row, from])?;
    while let Some(row) = rows.next()? {
        let (seq, bytes) = (row.get(0)?, row.get(1)?);
        visit(&Entry { lane, seq, bytes })?;
    }
    Ok(())
}

pub fn delete(connection: &Connection, fork: i64) -> rusqlite::Result<()> {
    connection.execute("DELETE FROM fork_entry WHERE fork = ?1", [fork])?;
    connection.execute("DELETE FROM fork WHERE id = ?1", [fork])?;
    Ok(())
}
