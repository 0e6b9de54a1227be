//! `bench ui`: measures how long a cashier waits for the window.
//!
//! The main measurement runs from a key press to the frame that shows the new line. The key is typed into the
//! real window, and a real lane rings up the item and writes it to disk. This requires a display, such as one
//! from `xvfb-run`. Item search is measured on the same name index that a lane uses.

use std::path::Path;
use std::sync::mpsc;
use std::time::{Duration, Instant};

use ::workload::measurements::Measurement;
use anyhow::{Context as _, Result, ensure};
use catalog::{BookVersion, Employee, Item, Record, Reference as _, Role};
use clap::Args;
use harness::commands::{scan, sign_in};
use lane::{ItemIndex, Lane};
use model::Command;
use node::{
    LaneArgs, LaneOptions, Report, WindowArgs, WindowServer, create_store, show_window, start_lane,
};
use promotions::workload;
use serde_json::json;
use tokio::runtime::Handle;
use ui::{Context, Event};

use super::promotions::store;
use super::sale::InMemoryCatalog;
use super::selling::Transport;
use super::store::{
    ProcessBenchArgs, SETTLE_LIMIT, measure_first_frames, print_stage, report_with, resident_mb,
    start_process, void_command, wait_for_dir, window_restart_times,
};

/// The number of lines in each measured range. Key presses are measured at the start, in the middle and at
/// the end of a sale.
const MEASURED_EACH: usize = 10;
const CASHIER: &str = "101";
const PIN: &str = "1357";
/// The number of results that a search returns.
const SEARCH_RESULTS: usize = 30;
/// The time after startup by which a lane has indexed its items and gone idle.
const INDEXED_AFTER: Duration = Duration::from_secs(3);
const RECORDS_PER_CHANGE: usize = 500;
/// Search terms, typed one character at a time. The hard cases come first: typos, words that never occur
/// together, and words that do not occur at all.
const SEARCH_TERMS: [&str; 15] = [
    "baked beans",
    "mild cheddar",
    "yogurt",
    "choclate",
    "smokde tomatos",
    "organic dark",
    "quinoa",
    "4006381333931",
    "999999",
    "banana",
    "organic milk",
    "900",
    "tomato",
    "dark choc",
    "item 77",
];
const ADJECTIVES: [&str; 8] = [
    "Organic", "Dark", "Fresh", "Sliced", "Small", "Mild", "Smoked", "Red",
];
const PRODUCT_NAMES: [&str; 8] = [
    "bananas",
    "milk",
    "tomatoes",
    "chocolate",
    "bread",
    "cheese",
    "beans",
    "tea",
];

#[derive(Debug, Args)]
pub struct BenchUiArgs {
    /// The number of items in the store. The sample store has about 2,000.
    #[arg(long, default_value_t = 100_000)]
    pub items: usize,
    /// The number of active promotions.
    #[arg(long, default_value_t = 1_000)]
    pub promotions: usize,
    /// The number of lines per sale.
    #[arg(long, default_value_t = 160)]
    pub lines: usize,
    /// The number of sales.
    #[arg(long, default_value_t = 10)]
    pub sales: usize,
    /// The number of items in the search index.
    #[arg(long, default_value_t = 1_000_000)]
    pub search_items: usize,
    #[command(flatten)]
    pub process: ProcessBenchArgs,
}

pub fn run(args: &BenchUiArgs) -> Result<Report> {
    ensure!(
        (2 * MEASURED_EACH..=args.items).contains(&args.lines),
        "--lines must be at least {} and at most --items",
        2 * MEASURED_EACH
    );
    let mut measurements = vec![measure_search(args.search_items)];
    let runtime = node::runtime()?;
    let temporary = tempfile::Builder::new()
        .prefix("lanemesh-bench")
        .tempdir()?;
    let dir = temporary.path().join("lane-1");
    create_store(&dir, "Bench store".to_owned(), "Lane 1".to_owned())?;
    let running = runtime.block_on(start_lane(&dir, &LaneOptions::default()))?;
    print_stage(&format!(
        "{} items, {} promotions",
        args.items, args.promotions
    ));
    let codes = runtime.block_on(populate_store(&running.lane, args))?;
    print_stage("keys");
    let (times, measured) = mpsc::channel();
    let mut typist = Typist {
        handle: runtime.handle().clone(),
        lane: running.lane.clone(),
        codes,
        sales: args.sales,
        typed_at: None,
        times,
    };
    let types = move |context: &Context, lines| typist.next_input(context, lines);
    let lane = LaneArgs {
        dir: dir.clone(),
        ..LaneArgs::default()
    };
    let server = runtime.block_on(WindowServer::start(&lane, Some(running)));
    let window = WindowArgs {
        dir: dir.clone(),
        ..WindowArgs::default()
    };
    show_window(&runtime, &window, types)?;
    runtime.block_on(server.close());
    measurements.extend(key_measurements(
        &Vec::from_iter(measured.try_iter()),
        args.lines,
    ));
    runtime.block_on(wait_for_dir(&dir))?;
    measurements.extend(runtime.block_on(measure_startup(&dir, &args.process))?);
    let json = json!({ "items": args.items, "promotions": args.promotions });
    Ok(report_with("ui", "", &measurements, json))
}

/// Loads items, promotions and a cashier into the store. Returns the code to scan for each line of a sale.
async fn populate_store(lane: &Lane, args: &BenchUiArgs) -> Result<Vec<String>> {
    let mut products = store(None)?.products;
    products.truncate(args.items);
    let inventory = InMemoryCatalog::new(&products, args.items);
    let employee = Employee {
        id: CASHIER.into(),
        name: "Ada".to_owned(),
        role: Role::Supervisor,
        pin_hash: lane_http::pins::hash(PIN, lane.providers().random.as_ref()),
        left: false,
    };
    let tax = inventory.tax(&"standard".into()).context("no tax")?;
    let promotions = workload::sparse_book(&products, args.promotions);
    let import = |records: Vec<Record>| lane.store.edit(ledger::Edit::new("bench", records));
    import(vec![Record::Tax(tax), Record::Employee(employee)]).await?;
    let items: Vec<Record> = inventory
        .items
        .values()
        .cloned()
        .map(Record::Item)
        .collect();
    for records in items.chunks(RECORDS_PER_CHANGE) {
        import(records.to_vec()).await?;
    }
    import(Record::promotions(&promotions).expect("the file is TOML")).await?;
    Transport::InProcess(lane)
        .execute(sign_in(CASHIER, PIN))
        .await?;
    products
        .iter()
        .cycle()
        .take(args.lines)
        .map(|product| inventory.barcode_for(&product.id.as_str().into()))
        .collect()
}

/// Types item codes one at a time, each as soon as the previous item is on the screen.
struct Typist {
    handle: Handle,
    lane: Lane,
    codes: Vec<String>,
    sales: usize,
    typed_at: Option<Instant>,
    /// For each key press, the number of the line that it added and the time until that line was on the screen.
    times: mpsc::Sender<(usize, Duration)>,
}

impl Typist {
    /// Returns the input to send after a frame with `lines` lines has been shown.
    fn next_input(&mut self, context: &Context, lines: usize) -> Option<Vec<Event>> {
        if let Some(typed_at) = self.typed_at.take() {
            let _ = self.times.send((lines, typed_at.elapsed()));
        }
        match lines {
            0 if self.sales == 0 => {
                ui::close(context);
                return None;
            }
            0 => {
                self.sales -= 1;
                // Add the first line directly, because the window may not be ready for key presses yet.
                self.command(scan(&self.codes[0]));
            }
            _ if lines == self.codes.len() => self.command(void_command()),
            _ => {
                self.typed_at = Some(Instant::now());
                return Some(ui::headless::scan_events(self.codes[lines].clone()));
            }
        }
        Some(Vec::new())
    }

    fn command(&self, command: Command) {
        let lane = self.lane.clone();
        self.handle.spawn(async move {
            if let Err(error) = Transport::InProcess(&lane).execute(command).await {
                tracing::error!(%error, "a command of the bench failed");
            }
        });
    }
}

fn key_measurements(times: &[(usize, Duration)], sale_lines: usize) -> [Measurement; 3] {
    [MEASURED_EACH, sale_lines / 2, sale_lines].map(|last| {
        let first = last + 1 - MEASURED_EACH;
        let lines = first..=last;
        let times: Vec<Duration> = times
            .iter()
            .filter(|(line, _)| lines.contains(line))
            .map(|(_, time)| *time)
            .collect();
        Measurement::from_durations(
            format!("key → its line on the screen, lines {first} to {last}"),
            &times,
        )
    })
}

/// Measures the time from process start to the first frame, the memory use at that point, and the idle CPU
/// use.
async fn measure_startup(dir: &Path, args: &ProcessBenchArgs) -> Result<Vec<Measurement>> {
    print_stage("lane startup with a window");
    let mut lane = start_process(dir).await?;
    let (frames, mut memory) = measure_first_frames(&mut lane, args.starts).await?;
    tokio::time::sleep(INDEXED_AFTER).await;
    memory.extend(resident_mb(&lane));
    let window = lane.process.window_pids().last().copied();
    let of_window = || {
        window
            .and_then(platform::process::cpu_time)
            .context("the window's process is gone")
    };
    let window_before = of_window()?;
    let before = lane.process.cpu_time().unwrap_or_default();
    tokio::time::sleep(args.idle_time()).await;
    let used = lane.process.cpu_time().unwrap_or_default() - before;
    let used = 100.0 * used.div_duration_f64(args.idle_time());
    let window_used = 100.0 * (of_window()? - window_before).div_duration_f64(args.idle_time());
    let returns = window_restart_times(&lane.process, args.starts).await?;
    lane.process.close(SETTLE_LIMIT).await;
    Ok(vec![
        Measurement::from_durations("window killed → back on the screen", &returns),
        frames,
        Measurement::from_samples("resident memory with the window", "MB", memory),
        Measurement::single("idle CPU use, with the window", "% core", used),
        Measurement::single("of that, by the window", "% core", window_used),
    ])
}

/// Measures search latency for each character typed.
fn measure_search(items: usize) -> Measurement {
    print_stage(&format!("searching {items} items"));
    let mut index = ItemIndex::new(BookVersion(1), catalog::Language::English);
    let blank = super::sale::item(
        &workload::Product {
            id: String::new(),
            category: "grocery".to_owned(),
            brand: String::new(),
            price_minor: 100,
        },
        0,
    );
    for n in 0..items {
        let sort = ADJECTIVES[n % 8];
        let product_name = PRODUCT_NAMES[n / 8 % 8];
        index.push(&Item {
            id: n.to_string().as_str().into(),
            description: format!("{sort} {product_name}, item {n}"),
            codes: vec![catalog::ItemCode::Gtin(catalog::Gtin(
                4_000_000_000_000 + 7_919 * n as u64,
            ))],
            ..blank.clone()
        });
    }
    let mut times = Vec::new();
    for word in SEARCH_TERMS {
        for end in 2..=word.len() {
            let started = Instant::now();
            index.find(&word[..end], SEARCH_RESULTS, false);
            times.push(started.elapsed());
        }
    }
    Measurement::from_durations(format!("search per keystroke in {items} items"), &times)
}
