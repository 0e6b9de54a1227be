//! `lanemesh bench ui`: how long a cashier waits for the window.
//!
//! From a key to the frame on the screen that shows its line: typed into the real window, rung up by a real lane and
//! durable on its disk. Needs a display, such as that of `xvfb-run`. Items are found
//! in an index of their names, as the lane has it.

use std::path::Path;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::{Duration, Instant};

use anyhow::bail;
use catalog::{BookVersion, Employee, Item, Record, Role, TaxCategory};
use clap::Args;
use figures::{Figure, machine, table};
use lane::{ItemIndex, Lane};
use ledger::Outcome;
use money::Rate;
use promotions::workload;
use sale::{Command, Pin};
use serde_json::json;
use tokio::runtime::Handle;
use ui::{Context, Event, Key, Modifiers};

use super::promotions::store;
use super::sale::Shelf;
use super::store::{IDLE_FOR, SETTLE_LIMIT, first_frames, say, start_process, window_returns};
use crate::commands::lane::{LaneArgs, WindowServer};
use crate::commands::store::create;
use crate::commands::window::{self, WindowArgs};
use crate::production::{LaneOptions, released, start_lane};
use crate::report::Report;

/// Lines of a sale, and at which of them a key is measured.
const LINES: usize = 160;
const MEASURED: [(usize, &str); 3] = [
    (10, "lines 1 to 10"),
    (80, "lines 71 to 80"),
    (160, "lines 151 to 160"),
];
const MEASURED_EACH: usize = 10;
const CASHIER: &str = "101";
const PIN: &str = "1357";
/// As many as a search answers.
const FOUND: usize = 30;
/// A lane indexes its items soon after its start, and is at rest then.
const INDEXED_AFTER: Duration = Duration::from_secs(3);
const RECORDS_PER_CHANGE: usize = 500;
/// Looked for letter by letter. The hard ones come first: mistyped, never together, or not there at all.
const WORDS: [&str; 15] = [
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
const SORTS: [&str; 8] = [
    "Organic", "Dark", "Fresh", "Sliced", "Small", "Mild", "Smoked", "Red",
];
const GOODS: [&str; 8] = [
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
    /// Items of the store.
    #[arg(long, default_value_t = 100_000)]
    pub items: usize,
    /// Promotions that are in force.
    #[arg(long, default_value_t = 1_000)]
    pub promotions: usize,
    /// Sales of 160 lines.
    #[arg(long, default_value_t = 10)]
    pub sales: usize,
    /// Items of the index in which names are looked for.
    #[arg(long, default_value_t = 1_000_000)]
    pub found_among: usize,
}

pub fn run(args: &BenchUiArgs) -> anyhow::Result<Report> {
    let mut figures = vec![search_figure(args.found_among)];
    let runtime = crate::commands::runtime()?;
    let temporary = tempfile::Builder::new()
        .prefix("lanemesh-bench")
        .tempdir()?;
    let folder = temporary.path().join("lane-1");
    create(
        &folder,
        "Bench store".to_owned(),
        "Lane 1".to_owned(),
        None,
        None,
    )?;
    let running = runtime.block_on(start_lane(&folder, &LaneOptions::default()))?;
    say(&format!(
        "{} items, {} promotions",
        args.items, args.promotions
    ));
    let codes = runtime.block_on(fill(&running.lane, args))?;
    say("keys");
    let times = Times::default();
    let mut hand = Hand {
        handle: runtime.handle().clone(),
        lane: running.lane.clone(),
        codes,
        sales: args.sales,
        typed_at: None,
        times: times.clone(),
    };
    let types = move |context: &Context, lines| hand.next(context, lines);
    let lane = LaneArgs {
        dir: folder.clone(),
        ..LaneArgs::default()
    };
    let server = runtime.block_on(WindowServer::start(&lane, Some(running)));
    let window = WindowArgs {
        dir: folder.clone(),
        ..WindowArgs::default()
    };
    window::show(&runtime, &window, types)?;
    runtime.block_on(server.close());
    figures.extend(key_figures(
        &times.lock().unwrap_or_else(PoisonError::into_inner),
    ));
    runtime.block_on(released(&folder));
    figures.extend(runtime.block_on(starts(&folder))?);
    let json = json!({
        "ok": true, "bench": "ui", "machine": machine(), "items": args.items,
        "promotions": args.promotions, "figures": figures,
    });
    Ok(Report::done(table(&figures), json))
}

/// Puts items, promotions and a cashier into the store; answers what can be scanned.
async fn fill(lane: &Lane, args: &BenchUiArgs) -> anyhow::Result<Vec<String>> {
    let products = store(None)?.products;
    let shelf = Shelf::of(&products, args.items);
    let employee = Employee {
        id: CASHIER.into(),
        name: "Ada".to_owned(),
        role: Role::Supervisor,
        pin_hash: lane_http::pins::hash(PIN, lane.providers().random.as_ref()),
        left: false,
    };
    let tax = TaxCategory {
        id: "standard".into(),
        name: "Sales tax".to_owned(),
        rate: Rate::from_percent(8),
        included: false,
        parts: Vec::new(),
    };
    let promotions = workload::sparse(&products, args.promotions);
    let others = [Record::Tax(tax), Record::Employee(employee)];
    change(lane, others.into()).await?;
    let items: Vec<Record> = shelf.items.values().cloned().map(Record::Item).collect();
    for records in items.chunks(RECORDS_PER_CHANGE) {
        change(lane, records.to_vec()).await?;
    }
    change(lane, vec![Record::Promotions(promotions)]).await?;
    let sign_in = Command::SignIn {
        employee: CASHIER.into(),
        pin: Pin(PIN.to_owned()),
    };
    command(lane, sign_in).await?;
    let sold = products.iter().take(LINES);
    sold.map(|product| shelf.code_of(&product.id.as_str().into()))
        .collect()
}

async fn change(lane: &Lane, records: Vec<Record>) -> anyhow::Result<()> {
    let author = "bench".to_owned();
    match lane
        .propose(&ledger::Proposal::Reference {
            at_ms: 0,
            author,
            records,
        })
        .await?
    {
        Outcome::Refused { reason } => bail!("{reason}"),
        _ => Ok(()),
    }
}

async fn command(lane: &Lane, command: Command) -> anyhow::Result<()> {
    let request = api::CommandRequest { id: None, command };
    let answer = lane.command(request).await;
    answer
        .map(drop)
        .map_err(|problem| anyhow::anyhow!("{}", problem.message()))
}

/// The line that a key made, and how long after it that was on the screen.
type Times = Arc<Mutex<Vec<(usize, Duration)>>>;

/// Types one item after the other, each as soon as the one before is on the screen.
struct Hand {
    handle: Handle,
    lane: Lane,
    codes: Vec<String>,
    sales: usize,
    typed_at: Option<Instant>,
    times: Times,
}

impl Hand {
    /// What is typed once a frame with so many lines is on the screen.
    fn next(&mut self, context: &Context, lines: usize) -> Option<Vec<Event>> {
        if let Some(typed_at) = self.typed_at.take() {
            let mut times = self.times.lock().unwrap_or_else(PoisonError::into_inner);
            times.push((lines, typed_at.elapsed()));
        }
        match lines {
            0 if self.sales == 0 => {
                ui::close(context);
                return None;
            }
            0 => {
                self.sales -= 1;
                // The window may not be ready for keys yet.
                self.command(Command::Scan {
                    code: self.codes[0].clone(),
                    quantity: None,
                });
            }
            LINES => self.command(Command::VoidCart {
                reason: "measured".to_owned(),
            }),
            _ => {
                self.typed_at = Some(Instant::now());
                let [pressed, released] = [true, false].map(|pressed| Event::Key {
                    key: Key::Enter,
                    physical_key: None,
                    pressed,
                    repeat: false,
                    modifiers: Modifiers::NONE,
                });
                return Some(vec![
                    Event::Text(self.codes[lines].clone()),
                    pressed,
                    released,
                ]);
            }
        }
        Some(Vec::new())
    }

    fn command(&self, command: Command) {
        let lane = self.lane.clone();
        self.handle.spawn(async move {
            if let Err(error) = self::command(&lane, command).await {
                tracing::error!(%error, "a command of the bench failed");
            }
        });
    }
}

fn key_figures(times: &[(usize, Duration)]) -> Vec<Figure> {
    let figures = MEASURED.map(|(last, which)| {
        let lines = last + 1 - MEASURED_EACH..=last;
        let times = times.iter().filter(|(line, _)| lines.contains(line));
        let times: Vec<Duration> = times.map(|(_, time)| *time).collect();
        Figure::times(
            format!("key → its line on the screen, {which}"),
            &times,
            None,
        )
    });
    figures.into()
}

/// From the start of the process to the first frame, what it uses then, and what while nothing happens.
async fn starts(folder: &Path) -> anyhow::Result<Vec<Figure>> {
    say("start of a lane with its window");
    let mut lane = start_process(folder, &[]).await?;
    let (frames, mut memory) = first_frames(&mut lane).await?;
    tokio::time::sleep(INDEXED_AFTER).await;
    memory.extend(
        lane.process
            .resident_bytes()
            .map(|bytes| bytes as f64 / 1e6),
    );
    let window = lane
        .process
        .windows()
        .last()
        .and_then(|pid| u32::try_from(*pid).ok());
    let of_window = || {
        window
            .and_then(demo::processes::cpu_time_of)
            .ok_or_else(|| anyhow::anyhow!("the window's process is gone"))
    };
    let window_before = of_window()?;
    let before = lane.process.cpu_time().unwrap_or_default();
    tokio::time::sleep(IDLE_FOR).await;
    let used = lane.process.cpu_time().unwrap_or_default() - before;
    let used = 100.0 * used.as_secs_f64() / IDLE_FOR.as_secs_f64();
    let window_used = 100.0 * (of_window()? - window_before).div_duration_f64(IDLE_FOR);
    let returns = window_returns(&lane.process).await?;
    lane.process.close(SETTLE_LIMIT).await;
    Ok(vec![
        Figure::times("window killed → back on the screen", &returns, None),
        Figure::times("start → first frame on the screen", &frames, None),
        Figure::of("resident memory with the window", "MB", memory, None),
        Figure::of(
            "processor used at rest, with the window",
            "% core",
            vec![used],
            None,
        ),
        Figure::of("of that, by the window", "% core", vec![window_used], None),
    ])
}

/// How long each letter takes of words that somebody looks for.
fn search_figure(items: usize) -> Figure {
    say(&format!("names among {items} items"));
    let mut index = ItemIndex::new(BookVersion(1));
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
        let (sort, goods) = (SORTS[n % 8], GOODS[n / 8 % 8]);
        index.push(&Item {
            id: n.to_string().as_str().into(),
            description: format!("{sort} {goods}, item {n}"),
            codes: vec![catalog::ItemCode::Gtin(catalog::Gtin(
                4_000_000_000_000 + 7_919 * n as u64,
            ))],
            ..blank.clone()
        });
    }
    let mut times = Vec::new();
    for word in WORDS {
        for end in 2..=word.len() {
            let started = Instant::now();
            index.find(&word[..end], FOUND);
            times.push(started.elapsed());
        }
    }
    Figure::times(
        format!("a letter more of a name among {items} items"),
        &times,
        None,
    )
}
