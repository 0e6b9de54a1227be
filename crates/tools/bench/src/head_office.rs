//! `bench hq`: measures how fast head office takes in sales.
//!
//! The stores send real 11-line sales in signed HTTP requests over loopback. Their batches are built before the clock
//! starts. For a backlog, the server runs in this process. [Live stores](live) have real head office processes.

mod live;

use std::path::PathBuf;
use std::time::{Duration, Instant};

use ::workload::measurements::Measurement;
use anyhow::{Context as _, Result, ensure};
use clap::Args;
use futures::future::try_join_all;
use harness::history::{EntryChain, to_fact};
use hq::HeadOffice;
use hq::sql::SqlValue;
use hq_http::{HqAddress, HqConfig, HttpHqLink};
use ledger::{Ed25519LaneKey, Entry, EntryHash};
use model::{LaneId, StoreId};
use node::Report;
use promotions::workload::PRICING_TIME;
use promotions::{Basket, CompiledBook};
use serde_json::json;
use sync::SyncLink;
use wire::{HqBatch, HqLaneKey, HqLaneKeys, HqStoreProfile, PackedEntries};

use super::promotions::store;
use super::sale::{BenchRegister, InMemoryCatalog};
use super::store::{prepare_store, print_stage, report_with};

pub const LANE: LaneId = LaneId([1; 16]);
const SALE_LINES: usize = 11;
/// The number of different baskets, and the number of promotions that they are priced with.
const BASKETS: usize = 1_000;
const PROMOTIONS: usize = 100;
/// The number of sales in one batch of a backlog.
const BATCH_SALES: usize = 75;

#[derive(Debug, Args)]
pub struct BenchHqArgs {
    /// The URL of a scratch PostgreSQL database, which is left with the benchmark's stores [default: SQLite
    /// in a temporary directory].
    #[arg(long)]
    pub database: Option<String>,
    /// A directory with catalog.csv.gz and baskets-week20.csv.gz [default: $LANEMESH_DATA, or else synthetic
    /// data].
    #[arg(long)]
    pub data: Option<PathBuf>,
    /// The number of stores that send a backlog at the same time.
    #[arg(long, default_value_t = 50)]
    pub stores: usize,
    /// The number of sales in each store's backlog.
    #[arg(long, default_value_t = 150)]
    pub sales: usize,
    /// The number of times that the backlog is measured. 0 skips it.
    #[arg(long, default_value_t = 3)]
    pub rounds: usize,
    /// The number of stores that send each sale as it happens.
    #[arg(long, default_value_t = 2_000)]
    pub live_stores: usize,
    /// The number of sales in each live store.
    #[arg(long, default_value_t = 8)]
    pub live_sales: usize,
    /// The number of sales per second in all live stores together.
    #[arg(long, default_value_t = 4_000, value_parser = clap::value_parser!(u32).range(1..))]
    pub rate: u32,
    /// The number of head office processes for the live stores. More than one needs a database.
    #[arg(long, default_value_t = 1, value_parser = clap::value_parser!(u8).range(1..))]
    pub processes: u8,
    /// Kill one of those processes halfway through, and start it again.
    #[arg(long)]
    pub kill: bool,
    /// The process id of a PostgreSQL server on this machine, whose CPU time then counts. Repeat it for each node.
    #[arg(long)]
    pub database_pid: Vec<u32>,
}

/// An enrolled store with one lane, and the sales that it has yet to send.
struct SendingStore {
    id: StoreId,
    link: HttpHqLink,
    secret: [u8; 32],
    key: Ed25519LaneKey,
    /// The journal entries of each sale.
    sales: Vec<Vec<Entry>>,
}

impl SendingStore {
    fn entries(&self) -> impl Iterator<Item = &Entry> {
        self.sales.iter().flatten()
    }

    fn batch(
        &self,
        sales: &[Vec<Entry>],
        pack: fn(StoreId, &[Entry]) -> Result<PackedEntries, wire::WireError>,
    ) -> Result<HqBatch> {
        let mut entries = sales.concat();
        ledger::sign_entries(self.id, LANE, &self.key, &mut entries);
        Ok(HqBatch {
            entries: pack(self.id, &entries)?,
            ..HqBatch::empty(self.id)
        })
    }

    fn backlog(&self) -> Result<Vec<HqBatch>> {
        let chunks = self.sales.chunks(BATCH_SALES);
        chunks
            .map(|sales| self.batch(sales, PackedEntries::pack))
            .collect()
    }
}

/// Enrolls a store whose only lane has this secret key.
pub async fn enroll(
    hq: &HeadOffice,
    secret: &[u8; 32],
    name: &str,
    region: &str,
    now_ms: u64,
) -> Result<(StoreId, Ed25519LaneKey)> {
    let store = StoreId(std::array::from_fn(|index| secret[index]));
    let key = Ed25519LaneKey::from_secret(secret).context("invalid key")?;
    let peer = key.peer().to_owned();

    let profile = HqStoreProfile {
        store,
        currency: "USD".to_owned(),
        time_zone: "UTC".to_owned(),
        lanes: HqLaneKeys {
            active: vec![HqLaneKey { lane: LANE, peer }],
            retired: Vec::new(),
        },
    };
    hq.enroll_directly(name, region, profile, now_ms).await?;
    Ok((store, key))
}

/// A running head office, and what is needed to create stores for it.
struct BenchChain {
    hq: HeadOffice,
    address: HqAddress,
    is_postgres: bool,
    inventory: InMemoryCatalog,
    book: CompiledBook,
    baskets: Vec<Basket>,
}

pub async fn run(args: &BenchHqArgs) -> Result<Report> {
    let data = store(args.data.clone())?;
    let site = prepare_store(None)?;
    let mut config = HqConfig::new(site.hq_dir(), ([127, 0, 0, 1], 0).into());
    config.database.clone_from(&args.database);
    let running = hq_http::serve(config.clone()).await?;
    let chain = BenchChain {
        hq: running.hq().clone(),
        address: HqAddress::new(&format!("http://{}", running.local_addr()), None)?,
        is_postgres: args.database.is_some(),
        inventory: InMemoryCatalog::new(&data.products, 0),
        book: data.sparse_book(PROMOTIONS)?,
        baskets: data.baskets_of_size(SALE_LINES, BASKETS),
    };
    ensure!(!chain.baskets.is_empty(), "there are too few baskets");

    let mut measurements = Vec::new();
    if args.rounds > 0 {
        measurements = chain.measure_backlog(args).await?;
    }
    print_stage(&format!("{} live stores", args.live_stores));
    let stores = chain
        .enroll_stores(args.live_stores, args.live_sales)
        .await?;
    let engine = if chain.is_postgres {
        "PostgreSQL"
    } else {
        "SQLite"
    };
    drop(chain);
    running.shutdown().await;
    measurements.extend(live::measure(args, site, config, &stores).await?);

    let text = format!(
        "{engine}; products and baskets: {}\n\
         baseline: the same entries written as one row each, with no HTTP and no checks\n\n",
        data.source
    );
    let json = json!({ "engine": engine, "source": data.source });
    Ok(report_with("hq", &text, &measurements, json))
}

impl BenchChain {
    async fn measure_backlog(&self, args: &BenchHqArgs) -> Result<Vec<Measurement>> {
        let [mut rates, mut bare, mut sent, mut stored] = [const { Vec::new() }; 4];
        for round in 1..=args.rounds {
            print_stage(&format!("backlog of {} stores, round {round}", args.stores));
            let stores = self.enroll_stores(args.stores, args.sales).await?;
            let batches = stores
                .iter()
                .map(SendingStore::backlog)
                .collect::<Result<Vec<_>>>()?;
            let bytes: usize = batches.iter().flatten().map(|b| b.entries.len()).sum();
            let entries = stores.iter().flat_map(SendingStore::entries).count() as f64;
            let size_before = self.database_bytes().await?;

            let started = Instant::now();
            let send = async |(store, batches): (&SendingStore, Vec<HqBatch>)| {
                for batch in batches {
                    store.link.deliver(batch).await?;
                }
                anyhow::Ok(())
            };
            try_join_all(stores.iter().zip(batches).map(send)).await?;
            rates.push(entries / started.elapsed().as_secs_f64());

            check_complete(&self.hq, &stores).await?;
            let sales = (args.stores * args.sales) as f64;
            sent.push(bytes as f64 / sales);
            stored.push((self.database_bytes().await? - size_before) as f64 / sales);
            bare.push(entries / self.write_bare_rows(&stores).await?.as_secs_f64());
        }
        let bare = Measurement::from_samples("bare rows (COPY on PostgreSQL)", "1/s", bare);
        Ok(vec![
            Measurement::from_samples("entries of a backlog", "1/s", rates).against(bare.p50),
            bare,
            Measurement::from_samples("11-line sale in a batch", "bytes", sent),
            Measurement::from_samples("11-line sale at rest", "bytes", stored),
        ])
    }

    async fn enroll_stores(&self, count: usize, sales: usize) -> Result<Vec<SendingStore>> {
        let now_ms = hq_http::now_ms();
        let mut stores = Vec::new();
        for number in 0..count {
            // The time keeps these stores apart from those of earlier runs in the same database.
            let name = format!("Store {now_ms}-{number}");
            let secret = EntryHash::compute(name.as_bytes()).0;
            let (id, key) = enroll(&self.hq, &secret, &name, "", now_ms).await?;
            let link = HttpHqLink::new(&self.address, &secret)?;
            let sales = self.ring_up(id, number * sales, sales)?;
            stores.push(SendingStore {
                id,
                link,
                secret,
                key,
                sales,
            });
        }
        Ok(stores)
    }

    /// Sells `count` baskets, starting at basket `first`, and returns the journal entries of each sale.
    fn ring_up(&self, store: StoreId, first: usize, count: usize) -> Result<Vec<Vec<Entry>>> {
        let mut register = BenchRegister::open(&self.inventory, &self.book)?;
        register.store = store;
        let mut chain = EntryChain::new(store, LANE);
        let mut journal = |event| {
            let at_ms = PRICING_TIME.unix_ms + chain.head.next_seq * 1_371;
            chain.append(at_ms, to_fact(event))
        };
        let baskets = self.baskets.iter().cycle().skip(first % self.baskets.len());
        let sell = |basket| {
            Ok(register
                .sell(basket)?
                .into_iter()
                .map(&mut journal)
                .collect())
        };
        baskets.take(count).map(sell).collect()
    }

    async fn database_bytes(&self) -> Result<i64> {
        let sql = if self.is_postgres {
            "SELECT pg_database_size(current_database())"
        } else {
            "SELECT (page_count - freelist_count) * page_size
             FROM pragma_page_count(), pragma_freelist_count(), pragma_page_size()"
        };
        let size = self.hq.read(move |tx| tx.fetch_one(sql, Vec::new()));
        Ok(size.await?)
    }

    /// Returns the time that it takes to write the stores' entries to a scratch table in one transaction.
    async fn write_bare_rows(&self, stores: &[SendingStore]) -> Result<Duration> {
        let row = |store: StoreId, entry: &Entry| {
            vec![
                SqlValue::Bytes(store.0.to_vec()),
                SqlValue::Integer(entry.seq.cast_signed()),
                SqlValue::Bytes(entry.bytes.clone()),
            ]
        };
        let rows = stores
            .iter()
            .flat_map(|s| s.entries().map(|entry| row(s.id, entry)));
        let rows = std::sync::Arc::new(Vec::from_iter(rows));
        let script =
            |sql: &'static str| self.hq.write(move |tx| tx.connection().execute_script(sql));
        script("CREATE TABLE bench_entry (store BYTEA, seq BIGINT, bytes BYTEA, PRIMARY KEY (store, seq))")
            .await?;
        let shared = rows.clone();
        let columns = ["store", "seq", "bytes"];
        let started = Instant::now();
        self.hq
            .write(move |tx| {
                tx.connection()
                    .insert_rows("bench_entry", &columns, &shared)
            })
            .await?;
        let took = started.elapsed();
        script("DROP TABLE bench_entry").await?;
        Ok(took)
    }
}

/// Fails unless head office has stored every entry, quarantined none, and counted each sale once.
async fn check_complete(hq: &HeadOffice, stores: &[SendingStore]) -> Result<()> {
    let summaries = hq.stores().await?;
    for store in stores {
        let summary = summaries.iter().find(|summary| summary.store == store.id);
        let summary = summary.context("head office does not list a store")?;
        let sent = store.entries().count() as u64;
        ensure!(
            (summary.entries, summary.quarantined) == (sent, 0),
            "{sent} entries were sent, but {} were stored and {} quarantined",
            summary.entries,
            summary.quarantined
        );

        let totals = hq.totals(Some(store.id)).await?;
        let counted: u64 = totals.iter().map(|row| row.total.sales.receipts).sum();
        let sold = store.sales.len() as u64;
        ensure!(
            counted == sold,
            "{sold} sales were sent, but {counted} are in the totals"
        );
    }
    Ok(())
}
