//! Keeps the report tables up to date with the main branch of every journal, and lends them to readers.
//!
//! Uploads never wait for reports: a follower reads the stored segments later. Any number of processes may follow
//! at once. Many stores share a transaction.
//!
//! The tables and their cursors are part of the schema, so backups and moves include them.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::sync::mpsc;

use futures::{FutureExt, StreamExt, stream};
use ledger::{Head, LaneId, StoreId};
use reports::{ReportBatch, ReportCursor, ReportDb, ReportError, ReportScope};

use crate::segments::Branch;
use crate::sql::{Params, Tx, params};
use crate::{HeadOffice, HqError, JournalKeys, Result, bail};

/// The limits of one transaction. They are small, because on SQLite it shares the only writer with uploads.
const STEP_ENTRIES_MAX: usize = 1_000;
const STEP_BYTES_MAX: usize = 2 << 20;
const STEP_STORES_MAX: usize = 64;
/// The number of steps that one process works on at once.
const CONCURRENT_STEPS: usize = 2;

type Rows = Vec<Params>;

/// Runs statements with a function, and keeps the error so that the caller can still tell its kind.
struct Adapter<F> {
    run: F,
    failure: RefCell<Option<HqError>>,
}

impl<F: Fn(&str, Rows) -> Result<Rows>> ReportDb for Adapter<F> {
    fn run(&self, sql: &str, params: Rows) -> Result<Rows, ReportError> {
        (self.run)(sql, params)
            .map_err(|error| ReportError(self.failure.borrow_mut().insert(error).to_string()))
    }

    fn has_sums(&self) -> bool {
        true
    }
}

impl Tx<'_> {
    /// Runs functions of the `reports` crate in this transaction.
    pub fn reports<T>(
        &self,
        body: impl FnOnce(&dyn ReportDb) -> Result<T, ReportError>,
    ) -> Result<T> {
        let db = Adapter {
            run: |sql: &str, params: Rows| self.connection().query_each(sql, &params),
            failure: RefCell::default(),
        };
        body(&db).map_err(|error| db.failure.take().unwrap_or(HqError::Database(error.0)))
    }
}

enum Step {
    Apply {
        batch: ReportBatch,
        has_more: bool,
    },
    /// The reports include entries that are no longer on a main branch.
    Rebuild,
}

/// Divides the stores that are behind into groups that each take one step together, and keeps their order.
fn group_stores(lag: BTreeMap<StoreId, u64>) -> Vec<Vec<StoreId>> {
    let mut groups = Vec::<Vec<StoreId>>::new();
    let mut entries = 0;

    for (store, more) in lag {
        entries = more.saturating_add(entries);
        match groups.last_mut() {
            Some(group) if group.len() < STEP_STORES_MAX && entries <= STEP_ENTRIES_MAX as u64 => {
                group.push(store)
            }
            _ => {
                groups.push(vec![store]);
                entries = more;
            }
        }
    }
    groups
}

/// A journal's head, and the part of it that the reports include.
type Position = (LaneId, Head, ReportCursor);

fn load_positions(tx: &Tx<'_>, stores: &[StoreId]) -> Result<BTreeMap<StoreId, Vec<Position>>> {
    let cursors = tx.reports(|db| reports::cursors_of_stores(db, stores))?;

    let select = "SELECT store, lane, next_seq, hash FROM lane WHERE store = $1";
    let rows = tx.fetch_each(select, stores.iter().map(|store| params![store]))?;

    let mut positions = BTreeMap::<StoreId, Vec<Position>>::new();
    for (store, lane, next_seq, hash) in rows {
        let cursor = cursors.get(&(store, lane)).copied().unwrap_or_default();
        let position = (lane, Head { next_seq, hash }, cursor);
        positions.entry(store).or_default().push(position);
    }
    Ok(positions)
}

/// Reads a store's part of a step. `bytes` counts the entries of all parts.
fn plan(
    tx: &Tx<'_>,
    keys: &JournalKeys,
    mut lanes: Vec<Position>,
    bytes: &mut usize,
) -> Result<Step> {
    let store = keys.lanes.store;
    lanes.retain(|(_, head, cursor)| *head != cursor.head);
    // Costs are cheapest to derive in timestamp order.
    lanes.sort_by_key(|(lane, _, cursor)| (cursor.at_ms, *lane));

    let mut entries = Vec::new();
    let mut lag = 0;

    for (lane, head, cursor) in lanes {
        let from = cursor.head.next_seq;
        if from >= head.next_seq {
            return Ok(Step::Rebuild);
        }
        lag += head.next_seq - from;

        let limit = ((STEP_ENTRIES_MAX - entries.len()) as u64).min(head.next_seq - from);
        if limit > 0 && *bytes < STEP_BYTES_MAX {
            let page = Branch::main(store, lane).read(tx, from, limit as usize, STEP_BYTES_MAX)?;
            if page.first().is_none_or(|entry| entry.seq != from) {
                bail!(Database, "entry {from} of lane {lane} is missing");
            }
            *bytes += page.iter().map(|entry| entry.bytes.len()).sum::<usize>();
            entries.extend(page);
        }
    }

    debug_assert!(entries.len() <= STEP_ENTRIES_MAX, "a step is bounded");
    debug_assert!(entries.len() as u64 <= lag, "a step ends at the heads");
    Ok(Step::Apply {
        has_more: (entries.len() as u64) < lag,
        batch: ReportBatch::new(&keys.lanes, keys.verifier.as_ref(), entries),
    })
}

impl HeadOffice {
    /// Adds the entries that have been uploaded to the reports, until they have caught up.
    pub async fn project_reports(&self) -> Result<()> {
        self.project_reports_paced(0, || async {}).await
    }

    /// Like [`HeadOffice::project_reports`], but waits for `pace` before each step.
    ///
    /// `start` is any number, and selects the stores to begin with. Processes that began with the same ones would each
    /// read and decode every entry, and then wait for the one that writes it.
    pub async fn project_reports_paced<F: Future<Output = ()>>(
        &self,
        start: usize,
        pace: impl Fn() -> F,
    ) -> Result<()> {
        let _turn = self.report_turn.lock().await;
        loop {
            let mut groups = group_stores(self.report_lag(ReportScope::Chain).await?);
            let first = start % groups.len().max(1);
            groups.rotate_left(first);

            let steps = stream::iter(groups)
                .map(|stores| pace().then(move |()| self.project_group(stores)));
            let outcomes: Vec<_> = steps.buffer_unordered(CONCURRENT_STEPS).collect().await;
            let outcomes = outcomes.concat();

            // A store that fails does not hold up the others.
            if !outcomes.iter().any(|outcome| matches!(outcome, Ok(true))) {
                return outcomes
                    .into_iter()
                    .try_for_each(|outcome| outcome.map(drop));
            }
        }
    }

    /// Takes one step for all of these stores, or for each by itself if that fails.
    async fn project_group(&self, stores: Vec<StoreId>) -> Vec<Result<bool>> {
        let together = self.project_stores(stores.clone()).await;
        if stores.len() == 1 || matches!(together, Ok(_) | Err(HqError::Unavailable(_))) {
            return vec![together];
        }

        let mut outcomes = Vec::new();
        for store in stores {
            outcomes.push(self.project_stores(vec![store]).await);
        }
        outcomes
    }

    /// Takes one step in one transaction, and returns whether any store needs another.
    async fn project_stores(&self, stores: Vec<StoreId>) -> Result<bool> {
        let verifier = self.verifier.clone();
        let planned = self.read(move |tx| {
            let mut bytes = 0;
            let mut positions = load_positions(tx, &stores)?;

            let all = JournalKeys::load_each(tx, &stores, &verifier)?;
            let steps = all.into_iter().map(|keys| {
                let lanes = positions.remove(&keys.lanes.store).unwrap_or_default();
                Ok((plan(tx, &keys, lanes, &mut bytes)?, keys))
            });
            steps.collect::<Result<Vec<_>>>()
        });
        let planned = planned.await?;

        let loaded = planned
            .iter()
            .map(|(_, keys)| (keys.lanes.store, keys.clone()));
        self.key_cache.lock().extend(loaded);

        let write = self.write(move |tx| {
            tx.reports(|db| {
                let mut batches = Vec::new();
                let mut needs_more = false;
                for (step, keys) in &planned {
                    match step {
                        Step::Apply { batch, has_more } => {
                            batches.push(batch);
                            needs_more |= has_more;
                        }
                        Step::Rebuild => {
                            reports::clear(db, keys.lanes.store)?;
                            needs_more = true;
                        }
                    }
                }
                Ok(!ReportBatch::apply_all(&batches, db)? || needs_more)
            })
        });
        write.await
    }

    /// Returns the number of uploaded entries that the reports lack, for each store that is behind.
    pub async fn report_lag(&self, scope: ReportScope) -> Result<BTreeMap<StoreId, u64>> {
        let (condition, params) = match scope {
            ReportScope::Chain => ("", params![]),
            ReportScope::Region(name) => (
                "AND l.store IN (SELECT store FROM store WHERE region = $1)",
                params![name],
            ),
            ReportScope::Store(store) => ("AND l.store = $1", params![store]),
        };
        let select = format!(
            "SELECT l.store, CAST(sum(l.next_seq - CASE WHEN j.next_seq < l.next_seq THEN j.next_seq ELSE 1 END) AS BIGINT)
             FROM lane l LEFT JOIN report_journal j ON j.store = l.store AND j.lane = l.lane
             WHERE (j.hash <> l.hash OR j.hash IS NULL AND l.next_seq > 1) {condition} GROUP BY l.store"
        );
        let rows = self.read(move |tx| tx.fetch_built(&select, &params));
        Ok(rows.await?.into_iter().collect())
    }

    /// Deletes reports, so that the follower derives them again.
    pub async fn rebuild_reports(&self, scope: ReportScope) -> Result<()> {
        let stores = self.read(move |tx| tx.reports(|db| reports::store_names(db, &scope)));
        for store in stores.await?.into_keys() {
            self.write(move |tx| tx.reports(|db| reports::clear(db, store)))
                .await?;
        }
        Ok(())
    }

    /// Runs `query` on this thread, while a database worker runs its statements on one snapshot. This blocks, and
    /// `query` must not call head office.
    pub fn report_blocking(&self, query: &mut dyn FnMut(&dyn ReportDb)) -> Result<()> {
        let (request, requests) = mpsc::channel::<(String, Rows)>();
        let (respond, responses) = mpsc::channel();
        let serve = move |tx: &Tx<'_>| {
            for (sql, params) in &requests {
                respond
                    .send(tx.connection().query_each(&sql, &params))
                    .map_err(|_| HqError::Closed)?;
            }
            Ok(())
        };
        let forward = move |sql: &str, params: Rows| {
            request
                .send((sql.to_owned(), params))
                .map_err(|_| HqError::Closed)?;
            responses.recv().map_err(|_| HqError::Closed)?
        };
        // Dropping the adapter ends `serve`, even if `query` panics.
        self.queues.lend_reader(serve, move || {
            query(&Adapter {
                run: forward,
                failure: RefCell::default(),
            })
        })
    }
}
