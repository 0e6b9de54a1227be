//! Generates past sales. A real register prices each basket once, and its receipt is reused with other dates.

use anyhow::{Context as _, ensure};
use catalog::{EmployeeId, Item};
use harness::history::{EntryChain, to_fact};
use ledger::Entry;
use model::{Event, LocalTime, Receipt, SaleEvent, StockEvent, StockOperation};
use money::UnitCost;

use super::BenchOfficeArgs;
use crate::promotions::Dataset;
use crate::sale::{BenchRegister, InMemoryCatalog};

const HOUR_MS: u64 = 3_600_000;
const DAY_MS: u64 = 24 * HOUR_MS;
const OPENS_AT_HOUR: u64 = 7;
const OPEN_HOURS: u64 = 14;
const BASKETS_MAX: u64 = 3_000;

pub fn receipt_number(number: u64) -> String {
    format!("{}-{:06}", 1 + number % 3, 1 + number / 3)
}

fn sell(journal: &mut EntryChain, mut receipt: Receipt, number: u64, at: LocalTime) -> Entry {
    receipt.id = receipt_number(number).into();
    receipt.cart.number = number + 1;
    receipt.opened_at = at;
    receipt.priced_at = at;
    receipt.day = at.business_day();
    receipt.cashier = EmployeeId((101 + number % 8).to_string());
    let cart = receipt.cart;
    let receipt = Box::new(receipt);
    let event = Event::Sale(SaleEvent::Completed { cart, receipt });
    journal.append(at.unix_ms, to_fact(event))
}

pub struct PastSales {
    pub now_ms: u64,
    pub items: Vec<Item>,
    receipts: Vec<Receipt>,
    one_line: Receipt,
}

impl PastSales {
    pub fn new(data: &Dataset, args: &BenchOfficeArgs) -> anyhow::Result<PastSales> {
        let inventory = InMemoryCatalog::new(&data.products, args.items as usize);
        let book = data.sparse_book(100)?;
        let mut register = BenchRegister::open(&inventory, &book)?;
        let mut ring_up = |lines, count: u64| {
            let mut receipts = Vec::new();
            for basket in data.baskets_of_size(lines, count as usize) {
                receipts.extend(
                    register
                        .sell(&basket)?
                        .iter()
                        .filter_map(Event::receipt)
                        .cloned(),
                );
            }
            ensure!(!receipts.is_empty(), "there are too few baskets");
            Ok(receipts)
        };
        Ok(PastSales {
            now_ms: hq_http::now_ms(),
            receipts: ring_up(11, args.receipts.clamp(1, BASKETS_MAX))?,
            one_line: ring_up(1, 1)?.pop().context("no receipt")?,
            items: inventory
                .items
                .values()
                .take(args.items as usize)
                .cloned()
                .collect(),
        })
    }

    /// Returns the time at which the store had been open for `open_ms`, some days ago.
    pub fn time(&self, days_ago: u64, open_ms: u64) -> LocalTime {
        let unix_ms =
            (self.now_ms / DAY_MS - days_ago) * DAY_MS + OPENS_AT_HOUR * HOUR_MS + open_ms;
        LocalTime::utc(unix_ms)
    }

    pub fn item_file(&self) -> Vec<u8> {
        let mut file = "item_id,description,department,price,tax\n".to_owned();
        for Item {
            id,
            description,
            department,
            price,
            ..
        } in &self.items
        {
            // The past sales use these ids, without a store's tag.
            let id = catalog::RecordId::exact_code(id);
            file += &format!("{id},{description},\"{department}\",{price},standard\n");
        }
        file.into_bytes()
    }

    /// Receives every item at 65% of its price.
    pub fn deliveries(&self, journal: &mut EntryChain, days_ago: u64) -> Vec<Entry> {
        let at = self.time(days_ago, 0);
        let events = self.items.iter().map(|item| StockEvent::StockMoved {
            item: item.id.clone(),
            code: item.id.0.clone(),
            operation: StockOperation::Receive { reference: None },
            milli: 100_000,
            before_milli: None,
            booked: None,
            lot: None,
            cost: Some(UnitCost {
                scaled: item.price.minor() * 65,
                currency: item.price.currency(),
            }),
            by: "101".into(),
            at,
        });
        events
            .map(|event| journal.append(at.unix_ms, to_fact(Event::Stock(event))))
            .collect()
    }

    /// Writes one of `count` sales that are spread over `days` days, ending today.
    pub fn sale(&self, journal: &mut EntryChain, number: u64, count: u64, days: u64) -> Entry {
        let open_ms = OPEN_HOURS * HOUR_MS;
        let elapsed_ms = days * open_ms / count * number;
        let mut receipt = self.receipts[number as usize % self.receipts.len()].clone();
        // The baskets cover only part of the catalog. Replacing one line makes every item sell during the year.
        receipt.lines[0].item = self.items[number as usize * 7919 % self.items.len()]
            .id
            .clone();
        sell(
            journal,
            receipt,
            number,
            self.time(days - 1 - elapsed_ms / open_ms, elapsed_ms % open_ms),
        )
    }

    /// Writes one sale in each hour of some days. The chain's Today reads only the hourly
    /// totals of two days, so more sales would not give it more rows to read.
    pub fn hourly_sales(&self, journal: &mut EntryChain, days_ago: &[u64]) -> Vec<Entry> {
        let times = days_ago
            .iter()
            .flat_map(|&ago| (0..OPEN_HOURS).map(move |hour| self.time(ago, hour * HOUR_MS)));
        (0..)
            .zip(times)
            .map(|(number, at)| sell(journal, self.one_line.clone(), number, at))
            .collect()
    }
}
