//! Replays a store's year of baskets twice: with the orders that the ledger suggests, and with those of the formula that
//! Lightspeed publishes. Both stores order weekly, and turn customers away from an empty shelf.

use std::collections::BTreeMap;

use ledger::Hlc;
use model::{BusinessDay, CartId, Event, LocalTime, OrderSuggestion, StockEvent, StockOperation};

use crate::baskets::load_dated_baskets;
use crate::fixtures::{Journal, TestStore, completed_fact, one_lane, receipt, register_fact};

const OPENING_UNITS: i64 = 3;
const LEAD_DAYS: usize = 3;
const COVER_DAYS: usize = 7;
const HISTORY_DAYS: usize = 42;
const RECEIPT_LINES: usize = 100;

/// The units of each item that customers want on one day, or that arrive or leave.
type Units<'a> = BTreeMap<&'a str, i64>;

/// Decides how much to order. It is told of everything that happens on the shelves.
trait Buyer {
    fn receive(&mut self, day: usize, units: &Units<'_>);
    /// `stock` is what the shelves had before these sales.
    fn sell(&mut self, day: usize, stock: &Units<'_>, sold: &Units<'_>);
    fn order(&self, day: usize, item: &str, stock: i64) -> i64;
}

/// Six weeks of sales, divided by the days in stock, times the days to cover, less the stock.
#[derive(Default)]
struct Formula {
    /// For each item and day, the units sold if it was in stock.
    days: BTreeMap<String, Vec<Option<i64>>>,
}

impl Buyer for Formula {
    fn receive(&mut self, _: usize, _: &Units<'_>) {}

    fn sell(&mut self, _: usize, stock: &Units<'_>, sold: &Units<'_>) {
        for (item, units) in stock {
            let sales = (*units > 0).then(|| sold.get(item).copied().unwrap_or(0));
            self.days.entry(item.to_string()).or_default().push(sales);
        }
    }

    fn order(&self, _: usize, item: &str, stock: i64) -> i64 {
        let stocked = Vec::from_iter(
            self.days[item]
                .iter()
                .rev()
                .take(HISTORY_DAYS)
                .flatten()
                .copied(),
        );
        let needed = stocked.iter().sum::<i64>().cast_unsigned() * (LEAD_DAYS + COVER_DAYS) as u64;
        (needed.div_ceil(stocked.len().max(1) as u64).cast_signed() - stock).max(0)
    }
}

struct Ledger(TestStore, Journal);

fn time(day: usize, hour: u64) -> LocalTime {
    let first: BusinessDay = "2027-01-04".parse().unwrap();
    LocalTime::utc(first.after_days(day as u16).start_utc().unix_ms + hour * 3_600_000)
}

impl Ledger {
    fn write(&mut self, at: LocalTime, fact: ledger::Fact) {
        let entry = self.1.write_at(
            Hlc {
                wall_ms: at.unix_ms,
                counter: 0,
            },
            fact,
        );

        // `TestStore::ingest` hashes the whole state after each entry, which would take hours for a year.
        self.0.index += 1;
        let ingest = ledger::Proposal::Ingest {
            entries: vec![entry],
        };
        ledger::apply(&mut self.0.tables, self.0.index, &ingest).unwrap();
    }
}

impl Buyer for Ledger {
    fn receive(&mut self, day: usize, units: &Units<'_>) {
        let at = time(day, 7);
        for (item, units) in units {
            let event = StockEvent::StockMoved {
                item: (*item).into(),
                code: item.to_string(),
                operation: StockOperation::Receive { reference: None },
                milli: units * 1000,
                before_milli: None,
                booked: None,
                lot: None,
                cost: Some(super::cost("0.50")),
                by: "102".into(),
                at,
            };
            self.write(at, register_fact(Event::Stock(event)));
        }
    }

    fn sell(&mut self, day: usize, _: &Units<'_>, sold: &Units<'_>) {
        let at = time(day, 12);
        let lines = Vec::from_iter(sold.iter().map(|(item, units)| (*item, units * 1000, 99)));

        for lines in lines.chunks(RECEIPT_LINES) {
            let number = self.1.head.next_seq;
            let mut receipt = receipt(
                CartId {
                    lane: self.1.lane,
                    number,
                },
                &at.business_day().to_string(),
                lines,
            );
            receipt.id = format!("1-{number:06}").into();
            receipt.priced_at = at;
            self.write(at, completed_fact(receipt));
        }
    }

    fn order(&self, day: usize, item: &str, _: i64) -> i64 {
        let level = self.0.view().stock_level(&item.into()).unwrap().unwrap();
        let suggestion = OrderSuggestion {
            demand: level.demand(time(day, 6).business_day()),
            days: (LEAD_DAYS + COVER_DAYS) as u32,
            available_milli: level.milli.unwrap(),
            ..OrderSuggestion::default()
        };
        suggestion.order_milli() / 1000
    }
}

/// Returns the units that customers could not buy, and the average number of units in stock.
fn replay(days: &[Units<'_>], buyer: &mut dyn Buyer) -> (i64, i64) {
    let mut arriving = Units::from_iter(
        days.iter()
            .flatten()
            .map(|(item, _)| (*item, OPENING_UNITS)),
    );
    let mut stock = Units::new();
    let (mut lost, mut stocked) = (0, 0);

    for (day, wanted) in days.iter().enumerate() {
        if day == 0 || day % COVER_DAYS == LEAD_DAYS {
            buyer.receive(day, &arriving);
            for (item, units) in std::mem::take(&mut arriving) {
                *stock.entry(item).or_default() += units;
            }
        } else if day % COVER_DAYS == 0 {
            arriving.extend(
                stock
                    .iter()
                    .map(|(item, units)| (*item, buyer.order(day, item, *units))),
            );
            arriving.retain(|_, units| *units > 0);
        }

        let mut sold = Units::from_iter(
            wanted
                .iter()
                .map(|(item, units)| (*item, stock[item].min(*units))),
        );
        sold.retain(|_, units| *units > 0);
        buyer.sell(day, &stock, &sold);

        for (item, units) in &sold {
            *stock.get_mut(item).unwrap() -= units;
        }
        lost += wanted.values().sum::<i64>() - sold.values().sum::<i64>();
        stocked += stock.values().sum::<i64>();
    }
    (lost, stocked / days.len() as i64)
}

#[test]
#[ignore = "slow; run with --include-ignored"]
fn suggested_orders_do_as_well_as_the_published_formula() {
    let Some(dir) = testkit::data_dir("no year is replayed") else {
        return;
    };
    let baskets = load_dated_baskets(&dir, "baskets-store367-year.csv.gz");

    let number = |day: &str| day.parse::<BusinessDay>().unwrap().number();
    let mut days = Vec::<Units<'_>>::new();
    for (day, basket) in &baskets {
        days.resize(
            (number(day) - number(&baskets[0].0)) as usize + 1,
            Units::new(),
        );
        for (product, units) in basket {
            *days.last_mut().unwrap().entry(&product.id).or_default() += units;
        }
    }

    let (store, journal) = one_lane();
    let ours = replay(&days, &mut Ledger(store, journal));
    let formula = replay(&days, &mut Formula::default());

    let wanted: i64 = days.iter().flat_map(Units::values).sum();
    println!(
        "of {wanted} units, (lost, average stock) is {ours:?} with suggestions and {formula:?} with the formula"
    );
    assert!(ours.0 <= formula.0 && ours.1 <= formula.1);
}
