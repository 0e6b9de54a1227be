//! `bench office`: measures the back office's pages over HTTP, at a lane and at head office.
//!
//! The lane is a real process with its own back office. Its year of receipts is derived straight into `reports.db`,
//! without passing through its journal. Head office runs in this process, and ingests signed batches.

mod catalog_pages;
mod history;
mod purchasing;
mod stocking;

use std::cell::Cell;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use anyhow::{Context as _, Result, ensure};
use clap::Args;
use harness::Lane;
use harness::history::EntryChain;
use hq_http::HqConfig;
use ledger::EntryHash;
use model::StoreId;
use node::Report;
use reports::ReportFile;
use wire::{HqBatch, PackedEntries};
use workload::measurements::Measurement;

use crate::head_office::{LANE, enroll};
use crate::store::{self, CART_LINES, execute, print_stage, time, time_command};
use history::PastSales;

const FORM: &str = "application/x-www-form-urlencoded";
const YEAR_DAYS: u64 = 365;
const YEARLY_REPORTS: [&str; 10] = [
    "day",
    "hour",
    "item",
    "department",
    "cashier",
    "tender",
    "promotion",
    "tax",
    "cash",
    "loss",
];
/// The number of receipts that are derived in one transaction.
const BATCH_RECEIPTS: u64 = 10_000;
const SCAN_INTERVAL: Duration = Duration::from_millis(10);

#[derive(Debug, Args)]
pub struct BenchOfficeArgs {
    /// The URL of an empty PostgreSQL database for head office [default: SQLite in a temporary directory].
    #[arg(long)]
    pub database: Option<String>,
    /// A directory with catalog.csv.gz and baskets-week20.csv.gz [default: $LANEMESH_DATA, or else synthetic
    /// data].
    #[arg(long)]
    pub data: Option<PathBuf>,
    /// The number of items in the store.
    #[arg(long, default_value_t = 68_222, value_parser = clap::value_parser!(u32).range(1..))]
    pub items: u32,
    /// The number of 11-line receipts in the store's year. 0 skips the store.
    #[arg(long, default_value_t = 164_000)]
    pub receipts: u64,
    /// The number of stores with 20,000 stock levels and a week of item sales. 0 skips their pages.
    #[arg(long, default_value_t = 130)]
    pub stocked_stores: u64,
    /// The number of stores to which the chain then grows. 0 skips this.
    #[arg(long, default_value_t = 2_000)]
    pub stores: u64,
    /// The number of requests for each page. Yearly reports get a fifth as many.
    #[arg(long, default_value_t = 100)]
    pub requests: usize,
    /// The number of scans with and without reports running.
    #[arg(long, default_value_t = 600)]
    pub scans: u32,
    /// The number of items that get a photo. 0 skips this.
    #[arg(long, default_value_t = 10_000)]
    pub photos: usize,
}

pub async fn run(args: &BenchOfficeArgs) -> Result<Report> {
    let data = crate::promotions::store(args.data.clone())?;
    let history = PastSales::new(&data, args)?;
    let dir = tempfile::tempdir()?;
    let mut measurements = Vec::new();
    if args.receipts > 0 {
        measurements
            .extend(Box::pin(measure_store(&dir.path().join("lane"), &history, args)).await?);
    }
    if args.stocked_stores + args.stores > 0 {
        measurements.extend(Box::pin(measure_chain(&dir.path().join("hq"), &history, args)).await?);
    }
    let text = format!(
        "{}\nbaseline: the stylesheet for pages, and an idle back office for scans\n\n",
        data.source
    );
    Ok(store::report("office", &text, &measurements))
}

/// A signed-in client.
struct Session {
    client: reqwest::Client,
    link: reqwest::Url,
    cookie: String,
    baseline: Option<f64>,
    /// The time that the first request for Today took.
    first_load: Duration,
}

impl Session {
    async fn open(link: &str) -> Result<Session> {
        let client = reqwest::Client::builder()
            .no_proxy()
            .redirect(reqwest::redirect::Policy::none())
            .build()?;
        let response = client.get(link).send().await?;
        let cookie = response
            .headers()
            .get("set-cookie")
            .context("the link did not sign in")?;
        let cookie = cookie.to_str()?.split(';').take(1).collect();
        let mut session = Session {
            client,
            link: link.parse()?,
            cookie,
            baseline: None,
            first_load: Duration::ZERO,
        };

        let started = Instant::now();
        let page = session.get("/").await?;
        session.first_load = started.elapsed();

        let stylesheet = page
            .split('"')
            .find(|text| text.contains(".css"))
            .context("no stylesheet")?;
        session.baseline = Some(session.measure("stylesheet", stylesheet, 20).await?.p50);
        Ok(session)
    }

    async fn get(&self, path: &str) -> Result<String> {
        let response = self
            .client
            .get(self.link.join(path)?)
            .header("cookie", &self.cookie)
            .send()
            .await?;
        ensure!(
            response.status() == 200,
            "{path} returned {}",
            response.status()
        );
        Ok(response.text().await?)
    }

    async fn send(&self, path: &str, media_type: &str, body: Vec<u8>) -> Result<reqwest::Response> {
        let request = self
            .client
            .post(self.link.join(path)?)
            .header("cookie", &self.cookie)
            .header("origin", self.link.origin().ascii_serialization())
            .header("content-type", media_type);
        Ok(request.body(body).send().await?)
    }

    /// Posts a form that must be saved.
    async fn post(&self, path: &str, media_type: &str, body: Vec<u8>) -> Result<()> {
        let status = self.send(path, media_type, body).await?.status();
        ensure!(status == 303, "{path} returned {status}");
        Ok(())
    }

    /// Times requests, after one that warms the caches. `{n}` in the path is replaced with a changing number.
    async fn measure(&self, name: &str, path: &str, requests: usize) -> Result<Measurement> {
        let mut times = Vec::new();
        for n in 0..=requests.max(1) {
            let path = path.replace("{n}", &(n * 7).to_string());
            times.push(time(self.get(&path)).await?);
        }
        Ok(Measurement::from_durations(name, &times[1..]).against(self.baseline))
    }
}

/// Starts a lane with the catalog and a year of reports. Also returns the receipts derived per second.
async fn start_lane(dir: &Path, history: &PastSales, receipts: u64) -> Result<(Lane, f64)> {
    print_stage("importing the items");
    let mut lane = store::create_lane(dir, history.item_file()).await?;
    let wanted = history.items.len() as u64;
    lane.wait_for_status("the lane has the items", |status| {
        status.items >= wanted && status.unreplicated_entries == 0
    })
    .await;
    let id = lane.view().await.store;
    lane.process.kill();
    store::wait_for_dir(dir).await?;

    print_stage(&format!("deriving reports from {receipts} receipts"));
    let file = ReportFile::open(&dir.join("reports.db"), id, "")?;
    let mut journal = EntryChain::new(id, LANE);
    file.apply(&[], &history.deliveries(&mut journal, YEAR_DAYS))?;
    let started = Instant::now();
    for first in (0..receipts).step_by(BATCH_RECEIPTS as usize) {
        let numbers = first..receipts.min(first + BATCH_RECEIPTS);
        file.apply(
            &[],
            &Vec::from_iter(
                numbers.map(|number| history.sale(&mut journal, number, receipts, YEAR_DAYS)),
            ),
        )?;
    }
    let rate = receipts as f64 / started.elapsed().as_secs_f64();
    drop(file);
    let launcher = store::launcher().office(true);
    Ok((Lane::launch(&launcher, dir, &[]).await?, rate))
}

async fn measure_store(
    dir: &Path,
    history: &PastSales,
    args: &BenchOfficeArgs,
) -> Result<Vec<Measurement>> {
    let (mut lane, rate) = start_lane(dir, history, args.receipts).await?;
    let bytes = std::fs::metadata(dir.join("reports.db"))?.len() as f64 / args.receipts as f64;
    let session = Session::open(&lane.client.office_link().await?).await?;
    let [first, last] = [YEAR_DAYS - 1, 0].map(|ago| history.time(ago, 0).business_day());
    let year = format!("from={first}&to={last}");
    let listed = session.get(&format!("/receipts?{year}")).await?;
    ensure!(
        listed.contains(&history::receipt_number(args.receipts - 1)),
        "the history is not shown"
    );
    print_stage("the store's pages");
    let mut all = vec![
        Measurement::single("receipts derived", "1/s", rate),
        Measurement::single("reports.db per receipt", "bytes", bytes),
        session.measure("Today", "/", args.requests).await?,
        session
            .measure("item search", "/items?q=item+{n}", args.requests)
            .await?,
        session
            .measure(
                "receipt search in a year",
                &format!("/receipts?{year}&q={{n}}.17"),
                args.requests / 5,
            )
            .await?,
    ];
    all.push(catalog_pages::measure_product(&session, args.requests).await?);
    all.push(measure_price_change(&session, "save a price", history, args.requests / 5).await?);

    let paths = YEARLY_REPORTS.map(|by| format!("/reports?by={by}&{year}"));
    for (by, path) in YEARLY_REPORTS.iter().zip(&paths) {
        all.push(
            session
                .measure(&format!("yearly report: {by}"), path, args.requests / 5)
                .await?,
        );
    }
    print_stage("scans");
    all.extend(measure_scans(&lane, &session, &paths, args.scans).await?);

    if args.photos > 0 {
        print_stage("photos");
        let items = &history.items[..args.photos.min(history.items.len())];
        all.extend(Box::pin(catalog_pages::measure_photos(&mut lane, items, args.scans)).await?);
    }

    print_stage("orders and labels");
    all.extend(
        Box::pin(purchasing::measure(
            &lane,
            &history.items,
            args.requests / 5,
        ))
        .await?,
    );
    Ok(all)
}

/// Alternates between carts with and without reports, so that the machine's drift affects both alike.
async fn measure_scans(
    lane: &Lane,
    session: &Session,
    paths: &[String],
    scans: u32,
) -> Result<[Measurement; 2]> {
    store::sign_in(&lane.client).await?;
    let mut paths = paths.iter().cycle();
    let mut times = [Vec::new(), Vec::new()];
    for cart in 0..2 * scans.div_ceil(CART_LINES) as usize {
        let is_reporting = Cell::new(cart % 2 == 1);
        let report = async {
            for path in paths.by_ref().take_while(|_| is_reporting.get()) {
                session.get(path).await?;
            }
            anyhow::Ok(())
        };
        let scan = async {
            for n in 0..CART_LINES.min(scans) {
                tokio::time::sleep(SCAN_INTERVAL).await;
                times[cart % 2].push(time_command(&lane.client, store::scan_command(n)).await?);
            }
            is_reporting.set(false);
            execute(&lane.client, store::void_command()).await
        };
        tokio::try_join!(report, scan)?;
    }
    let idle = Measurement::from_durations("scan, back office idle", &times[0]);
    Ok([
        Measurement::from_durations("scan, while reports run", &times[1]).against(idle.p50),
        idle,
    ])
}

async fn add_store(
    hq: &hq::HeadOffice,
    history: &PastSales,
    number: u64,
    days_ago: &[u64],
) -> Result<StoreId> {
    let secret = EntryHash::compute(&number.to_be_bytes()).0;
    let name = format!("Store {number}");
    let region = format!("region-{}", number % 12);
    let (store, key) = enroll(hq, &secret, &name, &region, history.now_ms).await?;

    let mut entries = history.hourly_sales(&mut EntryChain::new(store, LANE), days_ago);
    ledger::sign_entries(store, LANE, &key, &mut entries);
    let entries = PackedEntries::pack_fast(store, &entries)?;
    hq.ingest(
        HqBatch {
            entries,
            ..HqBatch::empty(store)
        },
        history.now_ms,
    )
    .await?;
    Ok(store)
}

async fn publish_catalog(hq: &hq::HeadOffice, history: &PastSales) -> Result<()> {
    print_stage("publishing the catalog");
    let file = history.item_file();
    let currency = history.items[0].price.currency();
    let (rows, _) =
        catalog::Import::new(&file[..], None, currency, Box::new(str::to_owned)).into_parts();
    hq.publish(hq::PublishRequest::of_files("bench", rows), history.now_ms)
        .await?;
    Ok(())
}

/// Times saving a price together with the return to Items.
async fn measure_price_change(
    session: &Session,
    name: &str,
    history: &PastSales,
    requests: usize,
) -> Result<Measurement> {
    session.get("/items").await?;

    let mut times = Vec::new();
    for item in history.items.iter().take(requests.max(1)) {
        let started = Instant::now();
        let form = format!("id={}&price=77.77&_confirmed=yes", item.id);
        session
            .post("/items/price", FORM, form.into_bytes())
            .await?;
        session.get("/items").await?;
        times.push(started.elapsed());
    }
    Ok(Measurement::from_durations(name, &times).against(session.baseline))
}

/// Times the first request for each page, and then repeated ones.
async fn measure_stocked_pages(
    session: &Session,
    history: &PastSales,
    store: StoreId,
    requests: usize,
) -> Result<Vec<Measurement>> {
    let [first, last] = [6, 0].map(|ago| history.time(ago, 0).business_day());
    let week = format!("from={first}&to={last}");
    let region = "scope=region:region-1";
    let pages = [
        ("Items", "/items".to_owned()),
        ("item search", "/items?q=item+17".to_owned()),
        (
            "one item",
            format!("/items/view?id={}", history.items[0].id),
        ),
        ("Stock", "/stock".to_owned()),
        ("a week's best sellers", format!("/reports?by=item&{week}")),
        ("a week by day", format!("/reports?by=day&{week}")),
        ("a week by store", format!("/reports?by=store&{week}")),
        ("Receipts", "/receipts".to_owned()),
        ("Stores", "/stores".to_owned()),
        ("Publishing", "/publishing".to_owned()),
        ("a region's Items", format!("/items?{region}")),
        (
            "a region's best sellers",
            format!("/reports?by=item&{week}&{region}"),
        ),
        ("one store's Today", format!("/?scope=store:{store}")),
    ];

    let first_load = |name: &str, took: Duration| {
        let name = format!("stocked chain: {name}, first load");
        Measurement::from_durations(name, &[took]).against(session.baseline)
    };
    let mut all = vec![first_load("Today", session.first_load)];
    for (name, path) in &pages {
        all.push(first_load(name, time(session.get(path)).await?));
        all.push(
            session
                .measure(&format!("stocked chain: {name}"), path, requests)
                .await?,
        );
    }

    let slowest = all.iter().map(|page| page.max).fold(0.0, f64::max);
    all.push(
        Measurement::single("stocked chain: slowest page", "ms", slowest).against(session.baseline),
    );
    Ok(all)
}

/// Waits for the reports to catch up, and signs in.
async fn open_chain(running: &hq_http::RunningHq, args: &BenchOfficeArgs) -> Result<Session> {
    let hq = running.hq();
    hq.project_reports().await?;
    if args.database.is_some() {
        // Autovacuum would do this within a minute.
        hq.write(|tx| tx.connection().execute_script("ANALYZE"))
            .await?;
    }

    print_stage("the chain's pages");
    Session::open(&running.operator().office_link().await?).await
}

async fn measure_chain(
    dir: &Path,
    history: &PastSales,
    args: &BenchOfficeArgs,
) -> Result<Vec<Measurement>> {
    let config = HqConfig {
        database: args.database.clone(),
        pages: Some(office_hq::pages),
        ..HqConfig::new(dir, ([127, 0, 0, 1], 0).into())
    };
    let running = hq_http::serve(config).await?;
    let hq = running.hq();

    let mut stocked = Vec::new();
    for number in 0..args.stocked_stores.max(1) {
        stocked.push(add_store(hq, history, number, &[7, 6, 5, 4, 3, 2, 1, 0]).await?);
    }
    publish_catalog(hq, history).await?;

    let mut all = Vec::new();
    if args.stocked_stores > 0 {
        print_stage(&format!("stocking {} stores", stocked.len()));
        hq.project_reports().await?;
        stocking::fill(hq, history, &stocked).await?;
        let session = open_chain(&running, args).await?;
        all = measure_stocked_pages(&session, history, stocked[0], args.requests / 20).await?;
    }

    if args.stores > 0 {
        print_stage(&format!("a chain of {} stores", args.stores));
        for number in stocked.len() as u64..args.stores {
            add_store(hq, history, number, &[7, 0]).await?;
        }
        let session = open_chain(&running, args).await?;
        all.extend([
            Measurement::from_durations("the chain's Today, first load", &[session.first_load])
                .against(session.baseline),
            measure_price_change(
                &session,
                "save a price for the chain",
                history,
                args.requests / 5,
            )
            .await?,
            session
                .measure("the chain's Today", "/", args.requests)
                .await?,
            session
                .measure(
                    "the chain's sales by store",
                    "/reports?by=store",
                    args.requests / 5,
                )
                .await?,
        ]);
    }

    running.shutdown().await;
    Ok(all)
}
