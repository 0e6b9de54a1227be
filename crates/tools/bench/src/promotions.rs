//! `bench promotions`: measures how long a basket takes to price, and how much the optimal price
//! saves.
//!
//! Realistically sized baskets are priced against 10 to 10,000 promotions. The baseline is the greedy
//! algorithm, run by the same code on the same basket. Each sample is a complete `evaluate` call, as after a
//! scan, with nothing cached from the previous scan.

use std::collections::BTreeMap;
use std::iter::repeat;
use std::path::{Path, PathBuf};
use std::time::Instant;

use ::workload::baskets::read_baskets;
use ::workload::measurements::{Measurement, format_table};
use anyhow::{Result, anyhow, ensure};
use catalog::{Item, ItemId};
use clap::Args;
use money::Currency;
use node::{Report, read_file, read_items};
use promotions::workload::{self, PRICING_TIME, Product};
use promotions::{
    Basket, BasketLine, BasketReplay, CompiledBook, Pricing, PromotionFile, Shopper, evaluate,
    evaluate_greedily,
};
use serde_json::{Value, json};

use super::store::{print_stage, report_with};

/// The maximum total number of promotions across the dense promotion books of one measurement. A dense book
/// is generated separately for each basket, which is slow.
const DENSE_MAX: usize = 100_000;
/// The minimum number of baskets per measurement.
const BASKETS_MIN: usize = 10;
/// The size of the basket, in lines, in the "one more scan" and "basket-wide" measurements.
const SCAN_BASE_LINES: usize = 50;
/// The number of stacking discounts in the "basket-wide" measurement.
const BASKET_WIDE_DISCOUNTS: usize = 100;
/// The size of the replayed book, and the number of stacking basket-wide discounts in it.
const REPLAY_PROMOTIONS: usize = 1_000;
const REPLAY_BASKET_WIDE: usize = 115;
const COMPILES: usize = 10;

/// The items and baskets used in the benchmark, and a description of their source.
pub struct Dataset {
    pub source: String,
    pub products: Vec<Product>,
    pub baskets: Vec<Vec<BasketLine>>,
}

impl Dataset {
    pub fn sparse_book(&self, promotions: usize) -> Result<CompiledBook> {
        compile_book(&workload::sparse_book(&self.products, promotions))
    }

    pub fn baskets_of_size(&self, lines: usize, count: usize) -> Vec<Basket> {
        workload::baskets_of_size(&self.baskets, lines, count)
    }
}

/// A measurement and the pricing results of its baskets.
struct Row {
    figure: Measurement,
    proven: usize,
    /// The total discount of all baskets in minor units.
    discount_minor: i64,
    greedy_discount_minor: i64,
}

#[derive(Debug, Args)]
pub struct BenchPromotionsArgs {
    /// A directory with catalog.csv.gz and baskets-week20.csv.gz [default: $LANEMESH_DATA, or else synthetic
    /// data].
    #[arg(long)]
    pub data: Option<PathBuf>,
    /// The number of baskets of each size.
    #[arg(long, default_value_t = 200)]
    pub baskets: usize,
    /// The number of promotions in the largest book.
    #[arg(long, default_value_t = 10_000)]
    pub promotions: usize,
    /// Measure only the replay of past baskets, as in `lanemesh promotions try`.
    #[arg(long)]
    pub only_try: bool,
}

pub fn run(args: &BenchPromotionsArgs) -> Result<Report> {
    let store = store(args.data.clone())?;
    print_stage(&format!("pricing with {}", store.source));
    let mut others = vec![measure_replay(&store, args.baskets)?];
    if args.only_try {
        return Ok(super::store::report("promotions", "", &others));
    }

    let mut counts = Vec::from(workload::BOOK_SIZES);
    counts.retain(|count| *count < args.promotions);
    counts.push(args.promotions);
    let mut rows = Vec::new();
    for size in workload::BASKET_SIZES {
        let baskets = store.baskets_of_size(size, args.baskets);
        for &count in &counts {
            print_stage(&format!("{size} lines, {count} promotions"));
            let label = format!("{size} lines × {count} promotions, sparse");
            rows.push(measure(
                label,
                repeat(&store.sparse_book(count)?).zip(&baskets),
            ));
            rows.push(measure_dense(&store, &baskets, size, count)?);
        }
    }
    print_stage("the pathological set");
    let (text, baskets) = workload::pathological(args.baskets);
    let book = compile_book(&text)?;
    let label = "any 6 of 20 products, 100 bundles".to_owned();
    rows.push(measure(label, repeat(&book).zip(&baskets)));
    print_stage("one more scan");
    let baskets = store.baskets_of_size(SCAN_BASE_LINES + 1, args.baskets);
    let count = args.promotions.min(1_000);
    let book = store.sparse_book(count)?;
    let label = format!("one more scan on {SCAN_BASE_LINES} lines × {count}, sparse");
    rows.push(measure(label, repeat(&book).zip(&baskets)));
    print_stage("basket-wide discounts");
    rows.push(measure_basket_wide(&store, args.baskets)?);
    print_stage("compiling");
    others.extend(compile(&store, args.promotions)?);
    Ok(report(&store, &rows, &others))
}

/// Measures pricing a past basket and adding it to each promotion's totals.
fn measure_replay(store: &Dataset, baskets: usize) -> Result<Measurement> {
    let mut file = parse(&workload::sparse_book(&store.products, REPLAY_PROMOTIONS))?;
    let wide = parse(&workload::basket_wide_book(REPLAY_BASKET_WIDE))?;
    file.promotions
        .splice(..REPLAY_BASKET_WIDE, wide.promotions);
    let book = CompiledBook::compile(&file, Currency::USD).map_err(invalid_promotions)?;

    let mut replay = BasketReplay::new(&book, &file);
    let mut times = Vec::new();
    for basket in store.baskets_of_size(SCAN_BASE_LINES, baskets) {
        let started = Instant::now();
        replay.price(basket, Shopper::default(), PRICING_TIME);
        times.push(started.elapsed());
    }

    let label = format!("promotions try, {SCAN_BASE_LINES} lines × {REPLAY_PROMOTIONS} promotions");
    Ok(Measurement::from_durations(label, &times))
}

/// Prices baskets with many stacking discounts, and divides the time by the number of discounts.
fn measure_basket_wide(store: &Dataset, baskets: usize) -> Result<Row> {
    let baskets = store.baskets_of_size(SCAN_BASE_LINES, baskets);
    let book = compile_book(&workload::basket_wide_book(BASKET_WIDE_DISCOUNTS))?;
    let label =
        format!("each of {BASKET_WIDE_DISCOUNTS} basket-wide discounts on {SCAN_BASE_LINES} lines");
    let mut row = measure(label, repeat(&book).zip(&baskets));
    let Measurement {
        p50,
        p99,
        max,
        baseline,
        ..
    } = &mut row.figure;
    for micros in [p50, p99, max].into_iter().chain(baseline) {
        *micros /= BASKET_WIDE_DISCOUNTS as f64;
    }
    Ok(row)
}

fn measure_dense(store: &Dataset, baskets: &[Basket], size: usize, count: usize) -> Result<Row> {
    let (by_id, by_category) = workload::index_products(&store.products);
    let some = (DENSE_MAX / count.max(1)).max(BASKETS_MIN);
    let mut tasks = Vec::new();
    for (basket, seed) in baskets.iter().take(some).zip(0..) {
        let text = workload::dense_book(&by_id, &by_category, basket, (count, seed));
        tasks.push((compile_book(&text)?, basket));
    }
    let label = format!("{size} lines × {count} promotions, dense");
    let tasks = tasks.iter().map(|(book, basket)| (book, *basket));
    Ok(measure(label, tasks))
}

/// Prices each basket once to warm up, then times each algorithm on it once.
fn measure<'b>(label: String, tasks: impl Iterator<Item = (&'b CompiledBook, &'b Basket)>) -> Row {
    let mut best = Vec::new();
    let mut greedy = Vec::new();
    let mut proven = 0;
    let mut discount_minor = 0;
    let mut greedy_discount_minor = 0;
    type Algorithm = fn(&CompiledBook, &Basket, &Shopper, promotions::Instant) -> Pricing;
    for (book, basket) in tasks {
        let time = |algorithm: Algorithm| {
            let started = Instant::now();
            let pricing = algorithm(book, basket, &Shopper::default(), PRICING_TIME);
            (started.elapsed().as_secs_f64() * 1e6, pricing)
        };
        time(evaluate);
        let (micros, pricing) = time(evaluate);
        best.push(micros);
        proven += usize::from(pricing.proven);
        discount_minor += pricing.total().minor();
        let (micros, pricing) = time(evaluate_greedily);
        greedy.push(micros);
        greedy_discount_minor += pricing.total().minor();
    }
    let baseline = Measurement::from_samples("greedy", "µs", greedy).p50;
    Row {
        figure: Measurement::from_samples(label, "µs", best).against(baseline),
        proven,
        discount_minor,
        greedy_discount_minor,
    }
}

/// Measures the time and memory needed to compile a large promotion book.
fn compile(store: &Dataset, count: usize) -> Result<Vec<Measurement>> {
    let file = parse(&workload::sparse_book(&store.products, count))?;
    // Keep every compiled book in memory. The first few books fit into the allocator's free space, so only
    // the later books show the memory growth.
    let mut books = Vec::new();
    let mut times = Vec::new();
    let mut resident = Vec::new();
    for _ in 0..COMPILES {
        let started = Instant::now();
        let book = CompiledBook::compile(&file, Currency::USD);
        times.push(started.elapsed());
        books.push(book.map_err(invalid_promotions)?);
        resident.extend(platform::process::resident_bytes(std::process::id()));
    }
    let last = &resident[resident.len() / 2..];
    let grown = (last.windows(2)).map(|two| two[1].saturating_sub(two[0]) as f64 / 1e6);
    let label = format!("compiling {count} promotions");
    let memory = "resident memory per compiled book";
    Ok(vec![
        Measurement::from_durations(label, &times),
        Measurement::from_samples(memory, "MB", grown.collect()),
    ])
}

pub fn compile_book(text: &str) -> Result<CompiledBook> {
    CompiledBook::compile(&parse(text)?, Currency::USD).map_err(invalid_promotions)
}

fn parse(text: &str) -> Result<PromotionFile> {
    PromotionFile::parse(text).map_err(invalid_promotions)
}

fn invalid_promotions(problems: Vec<promotions::PromotionFileProblem>) -> anyhow::Error {
    let first = problems.first().map(ToString::to_string);
    anyhow!("the generated promotions are invalid: {first:?}")
}

pub fn store(dir: Option<PathBuf>) -> Result<Dataset> {
    let named = std::env::var_os("LANEMESH_DATA").filter(|dir| !dir.is_empty());
    match dir.or(named.map(PathBuf::from)) {
        Some(dir) => load_real_data(&dir),
        None => {
            let (products, baskets) = workload::synthetic_store();
            let count = products.len();
            Ok(Dataset {
                source: format!("a synthetic store with {count} items (no data directory given)"),
                products,
                baskets,
            })
        }
    }
}

fn load_real_data(dir: &Path) -> Result<Dataset> {
    let items = read_items(&dir.join("catalog.csv.gz"), Currency::USD)?;
    let products: BTreeMap<&ItemId, Product> = items
        .iter()
        .filter(|(_, item)| item.price.minor() > 0)
        .map(|(id, item)| (id, product(item)))
        .collect();
    let path = dir.join("baskets-week20.csv.gz");
    let past = read_baskets(&read_file(&path)?, Currency::USD).map_err(|problems| {
        let first = problems.first();
        anyhow!("{} cannot be used: {first:?}", path.display())
    })?;
    let line = |line: &::workload::baskets::TripLine| {
        let product = products.get(&ItemId(line.code.clone()))?;
        Some(workload::line_of(product, i64::from(line.piece_count()?)))
    };
    let baskets = past
        .baskets
        .iter()
        .map(|basket| basket.lines.iter().filter_map(line).collect());
    let baskets: Vec<Vec<BasketLine>> = baskets.collect();
    let lines: usize = baskets.iter().map(Vec::len).sum();
    ensure!(lines > 0, "none of the baskets' items is in the catalog");
    Ok(Dataset {
        source: format!(
            "{} items and {} baskets of a real store",
            products.len(),
            baskets.len()
        ),
        products: products.into_values().collect(),
        baskets,
    })
}

fn product(item: &Item) -> Product {
    Product {
        id: item.id.0.clone(),
        category: item.department.0.clone(),
        brand: item.brand.clone().unwrap_or_default(),
        price_minor: item.price.minor(),
    }
}

fn report(store: &Dataset, rows: &[Row], others: &[Measurement]) -> Report {
    let all: Vec<Measurement> = rows.iter().map(|row| row.figure.clone()).collect();
    let mut text = format!(
        "{}\nbaseline: greedy\n\n{}\nproven optimal, and savings over greedy:\n",
        store.source,
        format_table(&all)
    );
    for row in rows {
        let more = row.discount_minor - row.greedy_discount_minor;
        text.push_str(&format!(
            "{:<58} {:>4} of {:<4} {:>8} more off than greedy\n",
            row.figure.name,
            row.proven,
            row.figure.n,
            money::Money::from_minor(more, Currency::USD)
        ));
    }
    text.push('\n');
    let row_json = |row: &Row| -> Value {
        json!({
            "measurement": row.figure, "proven": row.proven,
            "discount_minor": row.discount_minor, "greedy_discount_minor": row.greedy_discount_minor,
        })
    };
    let rows: Vec<Value> = rows.iter().map(row_json).collect();
    let json = json!({ "source": store.source, "rows": rows });
    report_with("promotions", &text, others, json)
}
