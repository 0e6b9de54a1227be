//! Sells a week's worth of baskets with promotions on one lane. Another lane then returns each basket a few
//! items at a time, in random order. The refunds must always equal exactly what was paid and go to the
//! original tenders.
//!
//! Baskets come from the directory named by `LANEMESH_DATA`, or are generated if it is unset.
//! `LANEMESH_BASKETS` sets the sample size (a number or `all`). `LANEMESH_SEED` reproduces a run.

use std::collections::BTreeMap;
use std::path::Path;

use catalog::{Customer, Item, Record, Role, TaxCategory, TaxId};
use itertools::Itertools;
use model::{Event, LocalTime, Receipt, Refusal, Register};
use money::{Currency, Money, Rate};
use promotions::CompiledBook;
use promotions::workload::{self, Product, SplitMix};
use sale::{evolve, price_cart};
use testkit::assert_refused;
use testkit::register::{decide_step, promotion_book};

use crate::common::{assert_hash_is_current, ingest_unchecked, person, sales_minor};
use crate::fixtures::{Journal, TestStore, fixed_time, item, moved_milli, register_fact, tax, usd};

/// The default number of baskets per run.
const SAMPLE_SIZE: usize = 25;
const PROMOTIONS: usize = 150;
/// The maximum number of lines in one return.
const RETURN_LINES_MAX: usize = 4;
const MANAGER: &str = "103";
/// A customer who may buy on account.
const CUSTOMER: &str = "700";

/// Products and their quantities.
pub type Basket = Vec<(Product, i64)>;

fn read_rows(path: &Path) -> Vec<csv::StringRecord> {
    let packed = std::fs::File::open(path).unwrap_or_else(|e| panic!("{}: {e}", path.display()));
    let unpacked = flate2::read::MultiGzDecoder::new(packed);
    let mut reader = csv::Reader::from_reader(unpacked);
    reader.records().map(|row| row.expect("a row")).collect()
}

/// Returns the baskets in a file with their dates, oldest first.
pub fn load_dated_baskets(dir: &Path, file: &str) -> Vec<(String, Basket)> {
    let products = read_rows(&dir.join("catalog.csv.gz"));
    let products = products.iter().map(|row| {
        let price = Money::parse(&row[7], Currency::USD).expect("a price");
        let product = Product {
            id: row[0].to_owned(),
            category: row[2].to_owned(),
            brand: row[4].to_owned(),
            price_minor: price.minor(),
        };
        (product.id.clone(), product)
    });
    let products: BTreeMap<String, Product> = products.collect();
    let mut baskets: BTreeMap<(String, String), Basket> = BTreeMap::new();
    for row in read_rows(&dir.join(file)) {
        let product = products.get(&row[4]).expect("an item of the catalog");
        let basket = baskets
            .entry((row[3][..10].to_owned(), row[0].to_owned()))
            .or_default();
        basket.push((product.clone(), row[5].parse().expect("pieces")));
    }
    let baskets = baskets.into_iter();
    baskets.map(|((day, _), basket)| (day, basket)).collect()
}

pub fn generate_baskets() -> Vec<Basket> {
    let (products, baskets) = workload::synthetic_store();
    let (by_id, _) = workload::index_products(&products);
    let baskets = baskets.iter().map(|lines| {
        let lines = lines.iter().map(|line| {
            let pieces = line.quantity.pieces().expect("pieces");
            (by_id[line.item.0.as_str()].clone(), pieces)
        });
        lines.collect()
    });
    baskets.collect()
}

/// Returns how many of the available baskets to sell.
pub fn sample_size(available: usize) -> usize {
    let count = match std::env::var("LANEMESH_BASKETS") {
        Ok(all) if all == "all" => available,
        Ok(count) => count
            .parse()
            .expect("LANEMESH_BASKETS must be a number or `all`"),
        Err(_) => SAMPLE_SIZE,
    };
    count.min(available)
}

/// Returns a random sample of the baskets.
fn sample(mut baskets: Vec<Basket>, rng: &mut SplitMix) -> Vec<Basket> {
    let count = sample_size(baskets.len());
    let drawn = (0..count).map(|_| baskets.swap_remove(rng.next_below(baskets.len())));
    drawn.collect()
}

fn seed() -> u64 {
    match std::env::var("LANEMESH_SEED") {
        Ok(seed) => seed.parse().expect("LANEMESH_SEED must be a number"),
        Err(_) => fastrand::u64(..),
    }
}

/// Builds a catalog item for a product. Some items get an added or included tax, and some get a deposit.
fn catalog_item(product: &Product) -> Item {
    let sum = product.id.bytes().map(usize::from).sum::<usize>();
    Item {
        description: product.category.clone(),
        department: product.category.as_str().into(),
        brand: Some(product.brand.clone()),
        tax: TaxId::from(["none", "added", "contained"][sum % 3]),
        deposit: (sum % 7 == 0).then(|| usd(25)),
        ..item(
            &product.id,
            product.price_minor,
            &[&format!("i:{}", product.id)],
        )
    }
}

/// A store's ledger and its active promotions.
pub struct Store {
    pub ledger: TestStore,
    pub book: CompiledBook,
}

impl Store {
    pub fn for_baskets(baskets: &[Basket], seed: u64) -> Store {
        let products = baskets.iter().flatten().map(|(product, _)| product);
        let products = products
            .unique_by(|it| &it.id)
            .sorted_by_key(|it| &it.id)
            .collect_vec();
        let tax = |id: &str, percent, included| {
            Record::Tax(TaxCategory {
                included,
                ..tax(id, id, Rate::from_percent(percent))
            })
        };
        let mut customer = Customer::new(CUSTOMER.into());
        customer.detail.on_account = true;
        let mut records = vec![
            tax("none", 0, false),
            tax("added", 7, false),
            tax("contained", 19, true),
            Record::Customer(customer),
            person(MANAGER, Role::Manager),
        ];
        records.extend(products.iter().map(|p| Record::Item(catalog_item(p))));
        let mut ledger = TestStore::with_lanes("ab");
        ledger.change_records(records);
        let text = workload::random_book(&products, &[], PROMOTIONS, seed);
        let book = promotion_book(&text);
        Store { ledger, book }
    }
}

pub struct Lane {
    pub journal: Journal,
    pub register: Register,
    pub now: LocalTime,
}

impl Lane {
    pub fn open(store: &mut Store, letter: char) -> Lane {
        let mut lane = Lane {
            journal: Journal::for_lane(letter),
            register: Register::default(),
            now: fixed_time(),
        };
        lane.execute(store, &format!("in {MANAGER} 7391"));
        lane
    }

    /// Decides a command or a terminal's response, and applies the resulting events to the ledger.
    fn step(&mut self, store: &mut Store, text: &str) -> Result<(), Refusal> {
        let view = store.ledger.view();
        let context = self.journal.context(&view, &store.book, self.now);
        let events = decide_step(&self.register, text, &context)?;

        self.record(store, events);
        Ok(())
    }

    /// Executes a command, and approves any card request.
    fn submit(&mut self, store: &mut Store, text: &str) -> Result<(), Refusal> {
        self.now.unix_ms += 1000;
        self.step(store, text)?;
        self.approve_card(store)
    }

    /// Approves the card request in flight, if there is one.
    pub fn approve_card(&mut self, store: &mut Store) -> Result<(), Refusal> {
        if self.register.cards.in_flight.is_some() {
            self.step(store, "terminal approves")?;
        }
        Ok(())
    }

    pub fn record(&mut self, store: &mut Store, events: Vec<Event>) {
        let entries = events.into_iter().map(|event| {
            evolve(&mut self.register, &event);
            self.journal.write(register_fact(event))
        });
        // The state hash is checked once at the end.
        ingest_unchecked(&mut store.ledger, entries.collect());
    }

    pub fn execute(&mut self, store: &mut Store, commands: &str) {
        for text in commands.split(" / ") {
            let done = self.submit(store, text);
            done.unwrap_or_else(|refusal| panic!("{text}: {refusal}"));
        }
    }

    pub fn last_receipt(&self) -> &Receipt {
        self.register.last_receipt.as_ref().expect("a receipt")
    }
}

/// Sells a basket and pays for it with a random mix of tenders.
pub fn sell(store: &mut Store, lane: &mut Lane, basket: &Basket, rng: &mut SplitMix) -> Receipt {
    for (product, pieces) in basket {
        lane.execute(store, &format!("scan {} x {pieces}", product.id));
    }
    lane.execute(store, &format!("customer {CUSTOMER}"));
    let voucher = format!("voucher V-{}", lane.register.receipts + 1);
    for tender in ["card", &voucher, "account"] {
        let cart = lane.register.cart.as_ref().expect("the cart is still open");
        let totals = price_cart(cart, &store.book, lane.now, Currency::USD);
        // Limit each partial payment to less than a third of the total, so that some cash is still due.
        let part = totals.total.minor() * rng.next_below(4) as i64 / 10;
        if part > 0 {
            lane.execute(store, &format!("with {tender} {}", usd(part)));
        }
    }
    lane.execute(store, "cash");
    lane.last_receipt().clone()
}

/// Refunds the open return, using whichever tenders the register requires.
fn refund(store: &mut Store, lane: &mut Lane) {
    while lane.register.cart.is_some() {
        match lane.submit(store, "cash") {
            Ok(()) => {}
            Err(Refusal::RefundFirst { tender: kind, left }) => {
                assert!(left.minor() > 0, "nothing is left to refund to {kind}");
                lane.execute(
                    store,
                    &format!("with {}", kind.id().trim_start_matches("store-")),
                );
            }
            Err(refusal) => panic!("{refusal}"),
        }
    }
}

/// Sums a receipt's tenders by refund method. Change is deducted from cash.
fn totals_by_refund_method(receipt: &Receipt) -> BTreeMap<String, i64> {
    let mut sums = BTreeMap::from([("cash".to_owned(), -receipt.change.minor())]);
    for tender in &receipt.tenders {
        let method = match tender.kind().id() {
            "voucher" => "store-credit",
            kind => kind,
        };
        *sums.entry(method.to_owned()).or_default() += tender.amount().minor();
    }
    sums.retain(|_, minor| *minor != 0);
    sums
}

/// Refunds every item on a receipt and checks that the refunds equal the payments.
pub fn return_all(store: &mut Store, lane: &mut Lane, sold: &Receipt, rng: &mut SplitMix) {
    let mut left = sold
        .lines
        .iter()
        .map(|line| (line.number, line.quantity.pieces().expect("pieces")))
        .collect_vec();
    let back = |line: u32, pieces: i64| format!("return {} {line} x {pieces}", sold.full_code());
    let mut given: BTreeMap<String, i64> = BTreeMap::new();
    while !left.is_empty() {
        for _ in 0..=rng.next_below(RETURN_LINES_MAX) {
            if left.is_empty() {
                break;
            }
            let place = rng.next_below(left.len());
            let (line, pieces) = &mut left[place];
            let more = lane.submit(store, &back(*line, *pieces + 1));
            assert_refused!(more, AlreadyReturned);
            let some = 1 + rng.next_below(*pieces as usize) as i64;
            lane.execute(store, &back(*line, some));
            *pieces -= some;
            if *pieces == 0 {
                left.swap_remove(place);
            }
        }
        refund(store, lane);
        for (method, minor) in totals_by_refund_method(lane.last_receipt()) {
            *given.entry(method).or_default() -= minor;
        }
        let sum: i64 = given.values().sum();
        assert!(
            sum <= sold.totals.total.minor(),
            "{sum} of {}",
            sold.totals.total
        );
    }
    assert_eq!(given, totals_by_refund_method(sold), "receipt {}", sold.id);
    for line in &sold.lines {
        let more = lane.submit(store, &back(line.number, 1));
        assert_refused!(more, AlreadyReturned);
    }
}

#[test]
fn returning_a_week_of_baskets_refunds_exactly_what_was_paid() {
    let seed = seed();
    println!("LANEMESH_SEED={seed}");
    let mut rng = SplitMix(seed);
    let baskets = match testkit::data_dir("returning generated baskets") {
        Some(dir) => load_dated_baskets(&dir, "baskets-week20.csv.gz")
            .into_iter()
            .map(|(_, basket)| basket)
            .collect(),
        None => generate_baskets(),
    };
    let baskets = sample(baskets, &mut rng);
    let mut store = Store::for_baskets(&baskets, seed);
    let mut seller = Lane::open(&mut store, 'a');
    let mut returns_lane = Lane::open(&mut store, 'b');
    let mut paid = 0;
    let mut off = 0;

    for basket in &baskets {
        let sold = sell(&mut store, &mut seller, basket, &mut rng);
        paid += sold.totals.total.minor();
        off += sold.totals.discount.minor();
        return_all(&mut store, &mut returns_lane, &sold, &mut rng);
    }
    let returns = returns_lane.register.receipts;
    println!(
        "{} baskets sold for {} with {} in discounts were refunded in {returns} returns",
        baskets.len(),
        usd(paid),
        usd(off)
    );
    assert!(off > 0, "no promotion was applied");
    assert_hash_is_current(&store.ledger);
    assert_eq!(store.ledger.exceptions(), []);
    // All items are back in stock, and net sales are zero.
    let view = store.ledger.view();
    let sold = baskets.iter().flatten();
    let missing = sold.filter(|(p, _)| moved_milli(&view, &p.id) != 0);
    assert_eq!(missing.count(), 0);
    assert_eq!(sales_minor(&store.ledger), 0);
}
