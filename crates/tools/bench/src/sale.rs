//! `bench sale`: measures the pure core of a register, without disk or network I/O.
//!
//! A scan is timed from the command to the priced cart. That covers deciding the command, applying its events
//! to the register, and repricing all lines with every promotion, as a lane does before it shows anything.
//! The baseline is the same scan without promotions. Commands per second are measured on one core with
//! reference data in memory, whereas a real lane reads that data from its database.

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::{Duration, Instant};

use ::workload::measurements::Measurement;
use anyhow::{Context as _, Result, anyhow, ensure};
use catalog::{
    BookVersion, Department, DepartmentId, Employee, EmployeeId, Gtin, Item, ItemCode, ItemId,
    Reference, Role, Settings, TaxCategory, TaxId,
};
use clap::Args;
use harness::commands::CASH;
use model::{
    Command, Event, ItemCommand, LaneId, LineCommand, LocalTime, Register, StoreId, Totals,
};
use money::{Currency, Money, Rate, Unit};
use node::Report;
use promotions::workload::{PRICING_TIME, Product};
use promotions::{Basket, CompiledBook};
use sale::{Context, NoOtherLanes, Reservations, decide_without_fetching, evolve, price_cart};
use serde_json::json;

use super::promotions::{compile_book, store};
use super::store::{print_stage, quantity_command, report_with, void_command};

/// The line numbers at which a scan is measured. The last number is also the length of a sale.
const LINES: [usize; 3] = [1, 50, 160];
/// The number of samples in the throughput measurement.
const SAMPLES: usize = 20;
/// The number of scans per sale in the throughput measurement.
const SCANS: usize = 10;
const CASHIER: &str = "101";
const TAX: &str = "standard";
/// The first generated 13-digit code, without its check digit. Its prefix is reserved for in-store use.
const CODES_FROM: u64 = 400_000_000_000;

/// In-memory reference data: the items and the cashier.
#[derive(Default)]
pub struct InMemoryCatalog {
    pub items: BTreeMap<ItemId, Item>,
    codes: BTreeMap<String, ItemId>,
    settings: Arc<Settings>,
}

impl InMemoryCatalog {
    /// Creates a catalog of all `products`, and adds generated products until it has `count` items.
    pub fn new(products: &[Product], count: usize) -> InMemoryCatalog {
        let more = (products.len()..count).map(|n| Product {
            id: format!("more-{n}"),
            category: format!("more-{}", n % 300),
            brand: String::new(),
            price_minor: 100 + (n % 900) as i64,
        });
        let mut inventory = InMemoryCatalog::default();
        for (product, n) in products.iter().cloned().chain(more).zip(CODES_FROM..) {
            let item = item(&product, n);
            for code in &item.codes {
                inventory.codes.insert(code.key(), item.id.clone());
            }
            inventory.items.insert(item.id.clone(), item);
        }
        inventory
    }

    pub fn barcode_for(&self, id: &ItemId) -> Result<String> {
        let item = self
            .items
            .get(id)
            .context("a basket's item is not in the catalog")?;
        match item.codes.first() {
            Some(ItemCode::Gtin(gtin)) => Ok(gtin.to_string()),
            _ => Err(anyhow!("every item has a GTIN")),
        }
    }
}

pub fn item(product: &Product, body: u64) -> Item {
    let code = Gtin(body * 10 + u64::from(Gtin::check_digit(body)));
    Item {
        id: ItemId(product.id.clone()),
        description: format!("Item {}", product.id),
        department: DepartmentId(product.category.clone()),
        brand: Some(product.brand.clone()),
        sold_by: Unit::Each,
        price: Money::from_minor(product.price_minor, Currency::USD),
        tax: TaxId::from(TAX),
        age_min: None,
        deposit: None,
        codes: vec![ItemCode::Gtin(code)],
        selling: catalog::SellingOptions::default(),
        archived: false,
        price_excess: 0,
    }
}

impl Reference for InMemoryCatalog {
    fn version(&self) -> BookVersion {
        BookVersion(1)
    }

    fn item(&self, id: &ItemId) -> Option<Item> {
        self.items.get(id).cloned()
    }

    fn item_by_code(&self, code: &ItemCode) -> Option<Item> {
        self.item(self.codes.get(&code.key())?)
    }

    fn department(&self, _: &DepartmentId) -> Option<Department> {
        None
    }

    fn tax(&self, id: &TaxId) -> Option<TaxCategory> {
        Some(TaxCategory {
            id: id.clone(),
            name: "Sales tax".to_owned(),
            rate: Rate::from_percent(8),
            included: false,
            parts: Vec::new(),
        })
    }

    fn employee(&self, id: &EmployeeId) -> Option<Employee> {
        Some(Employee {
            id: id.clone(),
            name: "Ada".to_owned(),
            role: Role::Manager,
            pin_hash: String::new(),
            left: false,
        })
    }

    fn settings(&self) -> Arc<Settings> {
        self.settings.clone()
    }
}

/// A register that runs without a lane.
#[derive(Clone)]
pub struct BenchRegister<'a> {
    inventory: &'a InMemoryCatalog,
    book: &'a CompiledBook,
    register: Register,
    pub now: LocalTime,
    pub store: StoreId,
    pub lane_number: u8,
}

impl<'a> BenchRegister<'a> {
    pub fn open(
        inventory: &'a InMemoryCatalog,
        book: &'a CompiledBook,
    ) -> Result<BenchRegister<'a>> {
        let mut register = BenchRegister {
            inventory,
            book,
            register: Register::default(),
            now: LocalTime {
                unix_ms: PRICING_TIME.unix_ms,
                offset_minutes: PRICING_TIME.offset_minutes,
            },
            store: StoreId([9; 16]),
            lane_number: 1,
        };
        register.submit(&harness::commands::sign_in(CASHIER, ""))?;
        Ok(register)
    }

    pub fn lane(&self) -> LaneId {
        LaneId([self.lane_number; 16])
    }

    /// Sells a basket for cash, and returns the events.
    pub fn sell(&mut self, basket: &Basket) -> Result<Vec<Event>> {
        let mut events = Vec::new();
        for line in &basket.lines {
            events.extend(self.submit(&scan(self.inventory, line)?)?);
        }
        events.extend(self.submit(&CASH)?);
        Ok(events)
    }

    pub fn submit(&mut self, command: &Command) -> Result<Vec<Event>> {
        self.submit_with_reservations(command, Reservations::UNCONTENDED)
    }

    pub fn submit_with_reservations(
        &mut self,
        command: &Command,
        reservations: Reservations<'_>,
    ) -> Result<Vec<Event>> {
        let context = Context {
            lane_name: "Lane 1",
            reservations,
            keyed_hash: &|_| u64::from_be_bytes(std::array::from_fn(|index| self.store.0[index])),
            pin_matches: &|_, _| true,
            ..Context::new(
                self.inventory,
                &NoOtherLanes,
                self.book,
                self.now,
                self.store,
                self.lane(),
                self.lane_number.into(),
            )
        };
        let events = decide_without_fetching(&self.register, command, &context)
            .map_err(|refusal| anyhow!("{} was refused: {refusal}", command.name()))?;
        for event in &events {
            evolve(&mut self.register, event);
        }
        Ok(events)
    }

    fn price_cart(&self) -> Option<Totals> {
        let cart = self.register.cart.as_ref()?;
        Some(price_cart(cart, self.book, self.now, Currency::USD))
    }
}

#[derive(Debug, Args)]
pub struct BenchSaleArgs {
    /// A directory with catalog.csv.gz and baskets-week20.csv.gz [default: $LANEMESH_DATA, or else synthetic
    /// data].
    #[arg(long)]
    pub data: Option<PathBuf>,
    /// The number of items in the store. If the data has fewer, the rest are generated.
    #[arg(long, default_value_t = 100_000)]
    pub items: usize,
    /// The number of active promotions.
    #[arg(long, default_value_t = 1_000)]
    pub promotions: usize,
    /// The number of 160-line sales.
    #[arg(long, default_value_t = 200)]
    pub sales: usize,
    /// The number of commands per throughput sample.
    #[arg(long, default_value_t = 20_000)]
    pub commands: usize,
}

pub fn run(args: &BenchSaleArgs) -> Result<Report> {
    let store = store(args.data.clone())?;
    let inventory = InMemoryCatalog::new(&store.products, args.items);
    let full = store.sparse_book(args.promotions)?;
    let empty = compile_book("schema = 1\n")?;
    let last = LINES[LINES.len() - 1];
    let baskets = store.baskets_of_size(last, args.sales);
    ensure!(
        !baskets.is_empty(),
        "there are too few baskets for one of {last} lines"
    );
    print_stage(&format!("{} sales of {last} lines", baskets.len()));
    let bare = scans(&inventory, &empty, &baskets)?;
    let priced = scans(&inventory, &full, &baskets)?;
    let mut measurements = Vec::new();
    for (samples, bare, line) in itertools::izip!(&priced, &bare, LINES) {
        let baseline = Measurement::from_durations("without promotions", bare).p50;
        let label = format!("scan → priced basket, line {line}");
        measurements.push(Measurement::from_durations(label, samples).against(baseline));
    }
    print_stage("commands per second");
    for (label, end) in [
        (
            "scans, quantities and voids, decided and applied",
            void_command(),
        ),
        (
            "the same with payments, for which the basket is priced",
            CASH,
        ),
    ] {
        let script = script(&inventory, &baskets, end)?;
        let register = BenchRegister::open(&inventory, &full)?;
        measurements.push(rate(label, register, &script, args.commands)?);
    }
    let items = inventory.items.len();
    let from = format!(
        "{items} items and {} promotions; products and baskets: {}",
        args.promotions, store.source
    );
    let text =
        format!("{from}\nbaseline: the same without promotions; one core, nothing on disk\n\n");
    let json = json!({ "source": from, "items": items, "promotions": args.promotions });
    Ok(report_with("sale", &text, &measurements, json))
}

/// Times the scans at each of [`LINES`].
fn scans(
    inventory: &InMemoryCatalog,
    book: &CompiledBook,
    baskets: &[Basket],
) -> Result<[Vec<Duration>; LINES.len()]> {
    let mut samples: [Vec<Duration>; LINES.len()] = Default::default();
    let mut register = BenchRegister::open(inventory, book)?;
    for basket in baskets {
        for (line, number) in basket.lines.iter().zip(1..) {
            let scan = scan(inventory, line)?;
            let started = Instant::now();
            register.submit(&scan)?;
            let totals = register.price_cart();
            let took = started.elapsed();
            let shown = totals.map_or(0, |totals| totals.lines.len());
            assert_eq!(shown, number, "every line is priced");
            if let Some(place) = LINES.iter().position(|measured| *measured == number) {
                samples[place].push(took);
            }
        }
        register.submit(&void_command())?;
    }
    Ok(samples)
}

fn scan(inventory: &InMemoryCatalog, line: &promotions::BasketLine) -> Result<Command> {
    let pieces = line.quantity.pieces().unwrap_or(1);
    Ok(Command::Item(ItemCommand::Scan {
        code: inventory.barcode_for(&line.item)?,
        quantity: (pieces > 1).then(|| pieces.to_string()),
        cart: None,
    }))
}

/// Builds sales that each have ten scans, a quantity change and a voided line.
fn script(inventory: &InMemoryCatalog, baskets: &[Basket], end: Command) -> Result<Vec<Command>> {
    let mut script = Vec::new();
    for lines in baskets.iter().flat_map(|basket| basket.lines.chunks(SCANS)) {
        for line in lines {
            script.push(scan(inventory, line)?);
        }
        script.push(quantity_command(3));
        if lines.len() > 1 {
            script.push(Command::Line(LineCommand::VoidLine { line: 2 }));
        }
        script.push(end.clone());
    }
    Ok(script)
}

/// Measures commands per second, using [`SAMPLES`] samples of `commands` commands each.
fn rate(
    label: &str,
    mut register: BenchRegister<'_>,
    script: &[Command],
    commands: usize,
) -> Result<Measurement> {
    let mut script = script.iter().cycle();
    let mut rates = Vec::with_capacity(SAMPLES);
    for _ in 0..SAMPLES {
        let started = Instant::now();
        for command in script.by_ref().take(commands) {
            register.submit(command)?;
        }
        rates.push(commands as f64 / started.elapsed().as_secs_f64());
    }
    Ok(Measurement::from_samples(label, "1/s", rates))
}
