//! A week's baskets, sold with promotions at one lane and brought back in random parts and orders at another:
//! whatever comes back when, exactly what was paid is given back, to the tenders that paid it, and never more.
//!
//! The baskets are those of the folder that `LANEMESH_DATA` names, or else made up. Some of them are taken, or
//! `LANEMESH_BASKETS` of them, such as `all`. `LANEMESH_SEED` repeats a run.

use std::collections::BTreeMap;
use std::io::Read;
use std::path::Path;
use std::time::{SystemTime, UNIX_EPOCH};

use catalog::{Customer, Item, ItemId, Record, Role, TaxCategory, TaxId};
use ledger::{Entry, Fact, Proposal as StoreCommand, apply, computed_hash, stored_hash};
use money::{Currency, Money, Rate};
use promotions::workload::{self, Product, SplitMix};
use promotions::{CompiledBook, PromotionFile};
use sale::{
    Command, Context, Event, LocalTime, PayWith, Receipt, Refusal, Register, Rights, Undecided,
    card_answered, decide, evolve,
};
use testkit::words::said_by_terminal;

use crate::shop::{Journal, STORE, Shop, at, employee, item, usd};

/// Baskets of one run, unless it is told otherwise.
const TAKEN: usize = 25;
const PROMOTIONS: usize = 150;
/// Lines that come back in one return, at most.
const BACK_AT_ONCE_MAX: usize = 4;
const MANAGER: &str = "103";
/// Who may buy on account.
const CUSTOMER: &str = "700";

/// Items and how many pieces of them.
type Basket = Vec<(Product, i64)>;

fn rows(path: &Path) -> Vec<csv::StringRecord> {
    let packed = std::fs::File::open(path).unwrap_or_else(|e| panic!("{}: {e}", path.display()));
    let mut text = String::new();
    let mut unpacked = flate2::read::MultiGzDecoder::new(packed);
    unpacked.read_to_string(&mut text).expect("gzip text");
    let mut reader = csv::Reader::from_reader(text.as_bytes());
    reader.records().map(|row| row.expect("a row")).collect()
}

fn of_the_week(folder: &Path) -> Vec<Basket> {
    let products = rows(&folder.join("catalog.csv.gz"));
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
    let mut baskets: BTreeMap<String, Basket> = BTreeMap::new();
    for row in rows(&folder.join("baskets-week20.csv.gz")) {
        let product = products.get(&row[4]).expect("an item of the catalog");
        let basket = baskets.entry(row[0].to_owned()).or_default();
        basket.push((product.clone(), row[5].parse().expect("pieces")));
    }
    baskets.into_values().collect()
}

fn made_up() -> Vec<Basket> {
    let (products, baskets) = workload::made_up();
    let by_id: BTreeMap<&str, &Product> = products.iter().map(|p| (p.id.as_str(), p)).collect();
    let baskets = baskets.iter().map(|lines| {
        let lines = lines.iter().map(|line| {
            let pieces = line.quantity.pieces().expect("pieces");
            (by_id[line.item.0.as_str()].clone(), pieces)
        });
        lines.collect()
    });
    baskets.collect()
}

/// Some of the baskets, drawn anew.
fn taken(mut baskets: Vec<Basket>, dice: &mut SplitMix) -> Vec<Basket> {
    let count = match std::env::var("LANEMESH_BASKETS") {
        Ok(all) if all == "all" => baskets.len(),
        Ok(count) => count.parse().expect("LANEMESH_BASKETS is a number, or all"),
        Err(_) => TAKEN,
    };
    let count = count.min(baskets.len());
    let drawn = (0..count).map(|_| baskets.swap_remove(dice.roll(baskets.len())));
    drawn.collect()
}

fn seed() -> u64 {
    match std::env::var("LANEMESH_SEED") {
        Ok(seed) => seed.parse().expect("LANEMESH_SEED is a number"),
        Err(_) => {
            let now = SystemTime::now().duration_since(UNIX_EPOCH);
            now.expect("it is after 1970").subsec_nanos().into()
        }
    }
}

/// The item as the store sells it: some with a tax that is added or contained, some with a deposit.
fn on_the_shelf(product: &Product) -> Item {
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

/// The store: what its books say, and the promotions in force.
struct Store {
    shop: Shop,
    book: CompiledBook,
}

impl Store {
    fn selling(baskets: &[Basket], seed: u64) -> Store {
        let products: BTreeMap<&str, &Product> = baskets
            .iter()
            .flatten()
            .map(|(product, _)| (product.id.as_str(), product))
            .collect();
        let products: Vec<&Product> = products.into_values().collect();
        let tax = |id: &str, percent, included| {
            Record::Tax(TaxCategory {
                id: TaxId::from(id),
                name: id.to_owned(),
                rate: Rate::from_percent(percent),
                included,
                parts: Vec::new(),
            })
        };
        let mut customer = Customer::new(CUSTOMER.into());
        customer.detail.on_account = true;
        let mut manager = employee(MANAGER);
        manager.role = Role::Manager;
        let mut records = vec![
            tax("none", 0, false),
            tax("added", 7, false),
            tax("contained", 19, true),
            Record::Customer(customer),
            Record::Employee(manager),
        ];
        records.extend(products.iter().map(|p| Record::Item(on_the_shelf(p))));
        let mut shop = Shop::with_lanes("ab");
        shop.change(records);
        let text = workload::promotions(&products, &[], PROMOTIONS, seed);
        let file = PromotionFile::parse(&text).expect("promotions");
        let book = CompiledBook::compile(&file, Currency::USD).expect("promotions");
        Store { shop, book }
    }

    /// Takes entries as all lanes do. The hash over all of the state is compared at the end, not each time.
    fn ingest(&mut self, entries: Vec<Entry>) {
        self.shop.index += 1;
        let command = StoreCommand::Ingest { entries };
        apply(&mut self.shop.tables, self.shop.index, &command).unwrap();
    }
}

struct Lane {
    number: u32,
    journal: Journal,
    register: Register,
    now: LocalTime,
}

impl Lane {
    fn open(store: &mut Store, number: u32, letter: char) -> Lane {
        let mut lane = Lane {
            number,
            journal: Journal::of(letter),
            register: Register::default(),
            now: at(),
        };
        let sign_in = Command::SignIn {
            employee: MANAGER.into(),
            pin: sale::Pin(String::new()),
        };
        lane.done(store, &sign_in);
        lane
    }

    fn with<T>(&self, store: &Store, look: impl FnOnce(&Context<'_>) -> T) -> T {
        let view = store.shop.view();
        look(&Context {
            reference: &view,
            book: &store.book,
            newest: &store.book,
            in_training: false,
            now: self.now,
            store: STORE,
            lane: self.journal.lane,
            lane_number: self.number,
            lane_name: "Lane",
            queries: &view,
            lookups: None,
            rights: Rights::SOLE,
            terminal: Some("T1"),
            keyed_hash: &|_| 0,
            pin_matches: &|_, _| true,
        })
    }

    /// Carries a command out, and has the terminal approve what it is asked. What happened is in the store's
    /// books then.
    fn submit(&mut self, store: &mut Store, command: &Command) -> Result<(), Refusal> {
        self.now.unix_ms += 1000;
        let decided = self.with(store, |context| decide(&self.register, command, context));
        let events = decided.map_err(Undecided::refusal)?;
        self.keep(store, events);
        if self.register.cards.open.is_some() {
            let (number, answer) = said_by_terminal(&self.register, "approves");
            let events = self.with(store, |context| {
                card_answered(&self.register, number, &answer, context)
            })?;
            self.keep(store, events);
        }
        Ok(())
    }

    fn keep(&mut self, store: &mut Store, events: Vec<Event>) {
        let entries = events.into_iter().map(|event| {
            evolve(&mut self.register, &event);
            let request = None;
            self.journal.write(Fact::Register { event, request })
        });
        let entries = entries.collect();
        store.ingest(entries);
    }

    fn done(&mut self, store: &mut Store, command: &Command) {
        let done = self.submit(store, command);
        done.unwrap_or_else(|refusal| panic!("{command:?}: {refusal}"));
    }

    fn last_receipt(&self) -> &Receipt {
        self.register.last_receipt.as_ref().expect("a receipt")
    }
}

/// `number` is that of a voucher.
fn tender(kind: &str, number: String, amount: Option<Money>) -> Command {
    let with = match kind {
        "cash" => {
            let amount = amount.map(|amount| amount.to_string());
            return Command::TenderCash { amount };
        }
        "card" => PayWith::Card { tip: None },
        "account" => PayWith::Account,
        "voucher" => PayWith::Voucher { number },
        "store-credit" => PayWith::StoreCredit { number },
        other => panic!("nothing is paid with {other}"),
    };
    Command::Tender {
        with,
        amount: amount.map(|amount| amount.to_string()),
    }
}

/// Sells a basket, paid in one to three ways.
fn sell(store: &mut Store, lane: &mut Lane, basket: &Basket, dice: &mut SplitMix) -> Receipt {
    let customer = CUSTOMER.into();
    for (product, pieces) in basket {
        lane.done(
            store,
            &Command::Scan {
                code: product.id.clone(),
                quantity: Some(pieces.to_string()),
            },
        );
    }
    lane.done(store, &Command::SetCustomer { customer });
    for kind in ["card", "voucher", "account"] {
        let cart = lane.register.cart.as_ref().expect("it is not paid");
        let totals = lane.with(store, |context| {
            sale::price(cart, context.book, context.now, Currency::USD)
        });
        // Parts of a third at most, so that something is left to pay.
        let part = totals.total.minor() * i64::try_from(dice.roll(4)).unwrap_or(0) / 10;
        if part > 0 {
            let number = format!("V-{}", lane.register.receipts + 1);
            lane.done(store, &tender(kind, number, Some(usd(part))));
        }
    }
    lane.done(store, &tender("cash", String::new(), None));
    lane.last_receipt().clone()
}

/// Pays back what the open return owes, each part in the way that is asked for.
fn pay_back(store: &mut Store, lane: &mut Lane) {
    while lane.register.cart.is_some() {
        match lane.submit(store, &tender("cash", String::new(), None)) {
            Ok(()) => {}
            Err(Refusal::RefundFirst { tender: kind, left }) => {
                assert!(left.minor() > 0, "nothing goes back with {kind}");
                lane.done(store, &tender(&kind, String::new(), None));
            }
            Err(refusal) => panic!("{refusal}"),
        }
    }
}

/// What tenders come to by the way in which they are given back; change is cash.
fn by_way(receipt: &Receipt) -> BTreeMap<&'static str, i64> {
    let mut sums = BTreeMap::from([("cash", -receipt.change.minor())]);
    for tender in &receipt.tenders {
        let way = match tender.kind() {
            "voucher" => "store-credit",
            kind => kind,
        };
        *sums.entry(way).or_default() += tender.amount().minor();
    }
    sums.retain(|_, minor| *minor != 0);
    sums
}

/// Brings all of a receipt back, and sees to it that what was paid is given back.
fn bring_back(store: &mut Store, lane: &mut Lane, sold: &Receipt, dice: &mut SplitMix) {
    let mut left: Vec<(u32, i64)> = sold
        .lines
        .iter()
        .map(|line| (line.number, line.quantity.pieces().expect("pieces")))
        .collect();
    let back = |line: u32, pieces: i64| Command::Return {
        receipt: sold.code(),
        line,
        quantity: Some(pieces.to_string()),
        reason: "does not fit".to_owned(),
        restock: true,
        serial: None,
    };
    let mut given: BTreeMap<&str, i64> = BTreeMap::new();
    while !left.is_empty() {
        for _ in 0..=dice.roll(BACK_AT_ONCE_MAX) {
            let Some(place) = (!left.is_empty()).then(|| dice.roll(left.len())) else {
                break;
            };
            let (line, pieces) = &mut left[place];
            let more = lane.submit(store, &back(*line, *pieces + 1));
            assert!(
                matches!(more, Err(Refusal::AlreadyReturned { .. })),
                "{more:?}"
            );
            let some = 1 + i64::try_from(dice.roll(usize::try_from(*pieces).unwrap())).unwrap();
            lane.done(store, &back(*line, some));
            *pieces -= some;
            if *pieces == 0 {
                left.swap_remove(place);
            }
        }
        pay_back(store, lane);
        for (way, minor) in by_way(lane.last_receipt()) {
            *given.entry(way).or_default() -= minor;
        }
        let sum: i64 = given.values().sum();
        assert!(
            sum <= sold.totals.total.minor(),
            "{sum} of {}",
            sold.totals.total
        );
    }
    assert_eq!(given, by_way(sold), "receipt {}", sold.id);
    for line in &sold.lines {
        let more = lane.submit(store, &back(line.number, 1));
        assert!(
            matches!(more, Err(Refusal::AlreadyReturned { .. })),
            "{more:?}"
        );
    }
}

#[test]
fn a_week_of_baskets_comes_back_for_what_was_paid() {
    let seed = seed();
    println!("LANEMESH_SEED={seed}");
    let mut dice = SplitMix(seed);
    let baskets = match testkit::data_folder("made-up baskets come back") {
        Some(folder) => of_the_week(&folder),
        None => made_up(),
    };
    let baskets = taken(baskets, &mut dice);
    let mut store = Store::selling(&baskets, seed);
    let mut seller = Lane::open(&mut store, 1, 'a');
    let mut taker = Lane::open(&mut store, 2, 'b');
    let (mut paid, mut off, mut returns) = (0, 0, 0);
    for basket in &baskets {
        let sold = sell(&mut store, &mut seller, basket, &mut dice);
        paid += sold.totals.total.minor();
        off += sold.totals.discount.minor();
        bring_back(&mut store, &mut taker, &sold, &mut dice);
        returns = taker.register.receipts;
    }
    println!(
        "{} baskets for {}, {} taken off, came back in {returns} returns",
        baskets.len(),
        usd(paid),
        usd(off)
    );
    assert!(off > 0, "no promotion was given");
    let tables = &store.shop.tables;
    assert_eq!(stored_hash(tables).unwrap(), computed_hash(tables).unwrap());
    assert_eq!(store.shop.exceptions(), []);
    // All goods are on the shelf again, and the tills have nothing.
    let view = store.shop.view();
    let sold = baskets.iter().flatten();
    let missing = sold.filter(|(p, _)| view.stock_milli(&ItemId(p.id.clone())).unwrap() != 0);
    assert_eq!(missing.count(), 0);
    let taken: i64 = view
        .totals()
        .unwrap()
        .iter()
        .map(|(_, _, day)| day.total)
        .sum();
    assert_eq!(taken, 0);
}
