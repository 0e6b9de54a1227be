//! Keeps the report tables up to date with the main branch of every journal, and lends them to readers.
//!
//! Uploads never wait for reports: a follower reads the stored segments later. Any number of processes may follow
//! at once. The tables and their cursors are part of the schema, so backups and moves include them.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::sync::mpsc;

use futures::{FutureExt, StreamExt, stream};
use ledger::{Head, LaneId, StoreId};
use reports::{ReportBatch, ReportDb, ReportError, ReportScope};

use crate::segments::Branch;
use crate::sql::{Params, Tx, params};
use crate::{HeadOffice, HqError, JournalKeys, Result, bail};

/// The limits of one transaction. They are small, because on SQLite it shares the only writer with uploads.
const STEP_ENTRIES_MAX: usize = 1_000;
const STEP_BYTES_MAX: usize = 2 << 20;
/// The number of stores that one process works on at once.
const CONCURRENT_STORES: usize = 2;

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

fn plan(tx: &Tx<'_>, keys: &JournalKeys) -> Result<Step> {
    let store = keys.lanes.store;
    let cursors = tx.reports(|db| reports::cursors(db, store))?;
    let select = "SELECT lane, next_seq, hash FROM lane WHERE store = $1";
    let mut lanes = tx.query(
        select,
        params![store],
        |(lane, next_seq, hash): (LaneId, _, _)| {
            let cursor = cursors.get(&lane).copied().unwrap_or_default();
            (lane, Head { next_seq, hash }, cursor)
        },
    )?;

    lanes.retain(|(_, head, cursor)| *head != cursor.head);
    // Costs are cheapest to derive in timestamp order.
    lanes.sort_by_key(|(lane, _, cursor)| (cursor.at_ms, *lane));

    let mut entries = Vec::new();
    let mut lag = 0;
    let mut bytes = 0;
    for (lane, head, cursor) in lanes {
        let from = cursor.head.next_seq;
        if from >= head.next_seq {
            return Ok(Step::Rebuild);
        }
        lag += head.next_seq - from;

        let limit = ((STEP_ENTRIES_MAX - entries.len()) as u64).min(head.next_seq - from);
        if limit > 0 && bytes < STEP_BYTES_MAX {
            let page = Branch::main(store, lane).read(tx, from, limit as usize, STEP_BYTES_MAX)?;
            if page.first().is_none_or(|entry| entry.seq != from) {
                bail!(Database, "entry {from} of lane {lane} is missing");
            }
            bytes += page.iter().map(|entry| entry.bytes.len()).sum::<usize>();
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
        self.project_reports_paced(|| async {}).await
    }

    /// Like [`HeadOffice::project_reports`], but waits for `pace` before each step.
    pub async fn project_reports_paced<F: Future<Output = ()>>(
        &self,
        pace: impl Fn() -> F,
    ) -> Result<()> {
        loop {
            let due = self.report_lag(ReportScope::Chain).await?.into_keys();
            let steps =
                stream::iter(due).map(|store| pace().then(move |()| self.project_store(store)));
            let outcomes: Vec<_> = steps.buffer_unordered(CONCURRENT_STORES).collect().await;
            // A store that fails does not hold up the others.
            if !outcomes.iter().any(|outcome| matches!(outcome, Ok(true))) {
                return outcomes
                    .into_iter()
                    .try_for_each(|outcome| outcome.map(drop));
            }
        }
    }

    /// Takes one step, and returns whether the store needs another.
    async fn project_store(&self, store: StoreId) -> Result<bool> {
        let keys = self.load_journal_keys(store).await?;
        let step = self.read(move |tx| plan(tx, &keys)).await?;
        let write = self.write(move |tx| {
            tx.reports(|db| match &step {
                Step::Apply { batch, has_more } => Ok(!batch.apply(db)? || *has_more),
                Step::Rebuild => reports::clear(db, store).map(|()| true),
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
