//! Cursor feeds, which let a program read every receipt, stock movement, customer change or exception.
//!
//! An upload only appends to its own store's queue, so it takes no lock that other stores need. Before a
//! feed is read, the committed queue rows are given consecutive positions under a row lock, in 16 shards.
//!
//! Invariant: a position is visible only if all lower positions of its shard are. A reader therefore never
//! skips an upload that commits late.

mod lines;

use std::collections::BTreeMap;

use itertools::Itertools;
use ledger::{LaneId, Seq, StoreId};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use strum::{EnumString, IntoStaticStr, VariantNames};

use crate::ingest::NewEntry;
use crate::sql::{Cbor, Tx, params};
use crate::{HeadOffice, HqError, Result, bail};

const SHARDS: usize = 16;
/// The maximum number of items at one position.
const CHUNK_ITEMS_MAX: usize = 50;
/// The maximum number of queue rows per shard that get positions in one transaction.
const ASSIGNED_ROWS_MAX: usize = 64;
/// The maximum number of positions per shard that one page covers.
const PAGE_CHUNKS_MAX: usize = 256;

#[derive(
    Clone,
    Copy,
    Debug,
    PartialEq,
    Eq,
    PartialOrd,
    Ord,
    Serialize,
    Deserialize,
    JsonSchema,
    EnumString,
    IntoStaticStr,
    VariantNames,
)]
#[serde(rename_all = "kebab-case")]
#[strum(serialize_all = "kebab-case", parse_err_ty = HqError, parse_err_fn = unknown_feed)]
pub enum Feed {
    Receipts,
    Stock,
    Customers,
    Exceptions,
}

impl Feed {
    /// Returns the feed's name in URLs.
    pub fn name(self) -> &'static str {
        self.into()
    }
}

fn unknown_feed(_: &str) -> HqError {
    let names = Feed::VARIANTS.join(", ");
    HqError::NotFound(format!("there is no such feed: choose one of {names}"))
}

/// The last position that a reader has seen in each shard of one feed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, derive_more::Display)]
#[display("{}.{}", feed.name(), positions.iter().join("."))]
pub struct FeedCursor {
    feed: Feed,
    positions: [u64; SHARDS],
}

impl FeedCursor {
    /// Parses a cursor of `feed`. Without `text`, returns the start of the feed.
    pub fn parse(feed: Feed, text: Option<&str>) -> Result<FeedCursor> {
        let parse = |text: &str| {
            let numbers = text
                .strip_prefix(feed.name())?
                .strip_prefix('.')?
                .split('.');
            let numbers: Option<Vec<u64>> = numbers.map(|number| number.parse().ok()).collect();
            numbers?.try_into().ok()
        };
        let Some(positions) = text.map_or(Some([0; SHARDS]), parse) else {
            bail!(
                Invalid,
                "the cursor does not belong to this feed: send the one from the last response"
            );
        };
        Ok(FeedCursor { feed, positions })
    }
}

/// A page of a feed.
#[derive(Clone, Debug)]
pub struct FeedPage {
    pub lines: Vec<serde_json::Value>,
    pub next: FeedCursor,
    /// Whether the next page can be read right away. If so, this page may still be empty.
    pub has_more: bool,
}

#[derive(Clone, Debug, Serialize, Deserialize)]
enum Item {
    /// A reference to a journal entry.
    #[serde(rename = "e")]
    Entry(LaneId, Seq),
    /// A finished line of JSON, about something that is in no journal.
    Line(String),
}

type Items = BTreeMap<Feed, Vec<Item>>;
type Positions = BTreeMap<Feed, u64>;

/// Adds newly stored entries to the feeds. The store must be locked.
pub(crate) fn record(tx: &Tx<'_>, store: StoreId, entries: &[NewEntry]) -> Result<()> {
    let mut items = Items::new();
    for entry in entries {
        for feed in lines::feeds_of(&entry.body.fact) {
            let item = Item::Entry(entry.lane, entry.seq);
            items.entry(*feed).or_default().push(item);
        }
    }
    enqueue(tx, store, &items)
}

/// Adds a line to the exceptions feed. The store must be locked.
pub(crate) fn record_line(tx: &Tx<'_>, store: StoreId, line: &serde_json::Value) -> Result<()> {
    let item = Item::Line(line.to_string());
    enqueue(tx, store, &Items::from([(Feed::Exceptions, vec![item])]))
}

fn enqueue(tx: &Tx<'_>, store: StoreId, items: &Items) -> Result<()> {
    if items.is_empty() {
        return Ok(());
    }

    let shard = usize::from(store.0[0]) % SHARDS;
    let sql = "INSERT INTO feed_pending (store, number, shard, items)
               SELECT $1, coalesce(max(number), 0) + 1, $2, $3 FROM feed_pending WHERE store = $1";
    tx.defer(sql, vec![params![store, shard, Cbor(items)]])
}

/// Moves queued items to their positions. Returns whether a shard had more rows than one call handles.
fn assign_positions(tx: &Tx<'_>) -> Result<bool> {
    // Every transaction locks all shards in the same order, so two of them cannot deadlock.
    let create = "INSERT INTO feed_shard (shard, heads) VALUES ($1, $2) ON CONFLICT DO NOTHING";
    let shards = (0..SHARDS).map(|shard| params![shard, Cbor(Positions::new())]);
    tx.execute_each(create, shards)?;
    let lock = "SELECT heads FROM feed_shard WHERE shard = $1 FOR UPDATE";
    let shards = (0..SHARDS).map(|shard| params![shard]);
    let heads: Vec<Positions> = tx.decode_each(lock, shards)?;

    let mut has_more = false;
    for (shard, mut heads) in heads.into_iter().enumerate() {
        let sql = "SELECT store, number, items FROM feed_pending WHERE shard = $1
                   ORDER BY number, store LIMIT $2";
        let pending: Vec<(StoreId, u64, Cbor<Items>)> =
            tx.fetch(sql, params![shard, ASSIGNED_ROWS_MAX])?;
        if pending.is_empty() {
            continue;
        }
        has_more |= pending.len() == ASSIGNED_ROWS_MAX;

        let mut chunks = Vec::new();
        for (store, _, Cbor(items)) in &pending {
            for (feed, items) in items {
                let head = heads.entry(*feed).or_default();
                for chunk in items.chunks(CHUNK_ITEMS_MAX) {
                    *head += 1;
                    chunks.push(params![shard, feed.name(), *head, store, Cbor(chunk)]);
                }
            }
        }
        let columns = ["shard", "feed", "place", "store", "items"];
        tx.insert_rows("feed_chunk", &columns, chunks)?;

        let done = pending
            .iter()
            .map(|(store, number, _)| params![store, number]);
        let sql = "DELETE FROM feed_pending WHERE store = $1 AND number = $2";
        tx.execute_each(sql, done)?;

        let sql = "UPDATE feed_shard SET heads = $2 WHERE shard = $1";
        tx.execute(sql, params![shard, Cbor(heads)])?;
    }
    Ok(has_more)
}

fn heads(tx: &Tx<'_>, feed: Feed) -> Result<[u64; SHARDS]> {
    let mut heads = [0; SHARDS];
    let sql = "SELECT shard, heads FROM feed_shard";
    for (shard, Cbor(positions)) in tx.fetch::<(usize, Cbor<Positions>)>(sql, params![])? {
        if let Some(head) = heads.get_mut(shard) {
            *head = positions.get(&feed).copied().unwrap_or(0);
        }
    }
    Ok(heads)
}

/// Returns a number that increases whenever the feed grows. Call [`HeadOffice::advance_feeds`] first, or the
/// latest uploads are not counted.
pub(crate) fn head(tx: &Tx<'_>, feed: Feed) -> Result<u64> {
    Ok(heads(tx, feed)?.iter().sum())
}

fn read_page(
    tx: &Tx<'_>,
    mut cursor: FeedCursor,
    region: Option<&str>,
    limit: usize,
) -> Result<FeedPage> {
    let feed = cursor.feed;
    let heads = heads(tx, feed)?;
    if (0..SHARDS).any(|at| cursor.positions[at] > heads[at]) {
        bail!(
            Conflict,
            "the cursor is beyond the end of the feed, so head office may have been restored \
                      from a backup: read the feed from the start and skip the lines that you have"
        );
    }

    // The shard that is furthest behind goes first, so that a busy shard cannot starve the others.
    let shards = (0..SHARDS)
        .filter(|at| cursor.positions[*at] < heads[*at])
        .sorted_by_key(|at| std::cmp::Reverse(heads[*at] - cursor.positions[*at]));
    let mut lines = Vec::new();
    for shard in shards {
        if lines.len() >= limit {
            break;
        }

        let sql = "SELECT place, store, items FROM feed_chunk
                   WHERE shard = $1 AND feed = $2 AND place > $3 ORDER BY place LIMIT $4";
        let from = params![shard, feed.name(), cursor.positions[shard], PAGE_CHUNKS_MAX];
        let chunks: Vec<(u64, StoreId, Cbor<Vec<Item>>)> = tx.fetch(sql, from)?;
        for (position, store, Cbor(items)) in chunks {
            if lines.len() >= limit {
                break;
            }
            if region.is_none() || crate::stock::region_of(tx, store)?.as_deref() == region {
                lines.extend(lines::render(tx, feed, store, &items)?);
            }
            debug_assert!(position > cursor.positions[shard], "a cursor advances");
            cursor.positions[shard] = position;
        }
    }
    Ok(FeedPage {
        lines,
        next: cursor,
        has_more: cursor.positions != heads,
    })
}

impl HeadOffice {
    /// Assigns positions to queued items. Returns whether some are left.
    pub(crate) async fn advance_feeds(&self) -> Result<bool> {
        let has_pending =
            self.read(|tx| tx.exists("SELECT shard FROM feed_pending LIMIT 1", params![]));
        Ok(has_pending.await? && self.write(assign_positions).await?)
    }

    /// Returns the lines after `cursor`, for the stores in `region` or else for all stores. A page ends at
    /// the first position that brings it to `limit` lines, so it can be up to 49 lines longer.
    pub async fn read_feed(
        &self,
        cursor: FeedCursor,
        region: Option<&str>,
        limit: usize,
    ) -> Result<FeedPage> {
        let has_pending = self.advance_feeds().await?;
        let region = region.map(str::to_owned);
        let read = move |tx: &Tx<'_>| read_page(tx, cursor, region.as_deref(), limit.max(1));
        let mut page = self.read(read).await?;
        page.has_more |= has_pending;
        Ok(page)
    }
}
