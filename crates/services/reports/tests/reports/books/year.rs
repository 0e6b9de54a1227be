//! Sells a year of third-party baskets, and lets hledger add up the export.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::process::Command;

use catalog::{Item, Record};
use jiff::civil::{Date, DateTime};
use money::{Currency, Money};
use reports::{ReportFilter, RowRange};
use testkit::journals::{self, usd};

use super::compare::{self, Database};
use super::month::{Country, typed_cost};
use super::store::{REGISTERS, Store, manager};
use crate::shop::SCOPE;

/// The data is from 2017, and a register distrusts a clock that is so far behind.
const YEAR: i16 = 2027;
const DEFAULT_DAYS: usize = 14;
const CASE_UNITS: i64 = 6;
const REDUCED_DEPARTMENTS: [&str; 4] = ["GROCERY", "PRODUCE", "MEAT", "DELI"];

/// Each line of the export moves its amount against a clearing account, which must end up empty.
const RULES: &str = "skip 1
fields code, date, store, store_name, state, number, name, detail, debit, credit, unit
account1 %number
amount1-in %debit
amount1-out %credit
account2 unbalanced
";

struct BasketLine {
    product: String,
    units: i64,
    unit_price: i64,
    discount: i64,
}

/// The baskets of one day, by time and id.
type Baskets = BTreeMap<(DateTime, String), Vec<BasketLine>>;

fn rows(path: &Path) -> impl Iterator<Item = csv::StringRecord> + use<> {
    let file = flate2::read::GzDecoder::new(std::fs::File::open(path).unwrap());
    csv::Reader::from_reader(file)
        .into_records()
        .map(Result::unwrap)
}

fn minor(text: &str) -> i64 {
    Money::parse(text, Currency::USD).unwrap().minor()
}

fn read_days(dir: &Path) -> BTreeMap<Date, Baskets> {
    let mut days = BTreeMap::<Date, Baskets>::new();
    for row in rows(&dir.join("baskets-store367-year.csv.gz")) {
        let time: DateTime = row[3].parse().unwrap();
        let time = time.with().year(time.year() - 2017 + YEAR).build().unwrap();
        let units: i64 = row[5].parse().unwrap();
        let paid = minor(&row[6]);

        // The unit price is rounded up, so that a discount can make the line cost what was paid.
        let unit_price = ((paid + minor(&row[7]) + units - 1) / units).max(1);
        let basket = (days.entry(time.date()).or_default()).entry((time, row[0].to_owned()));
        basket.or_default().push(BasketLine {
            product: format!("p{}", &row[4]),
            units,
            unit_price,
            discount: unit_price * units - paid,
        });
    }
    days
}

fn open_store(dir: &Path, days: &[(Date, Baskets)]) -> Store {
    let lines = days
        .iter()
        .flat_map(|(_, baskets)| baskets.values().flatten());
    let sold = BTreeSet::from_iter(lines.map(|line| line.product.as_str()));

    let country = Country::UnitedStates;
    let mut records = country.records();
    for row in rows(&dir.join("catalog.csv.gz")) {
        let id = format!("p{}", &row[0]);
        if !sold.contains(id.as_str()) {
            continue;
        }

        let tax = country.tax(REDUCED_DEPARTMENTS.contains(&&row[1]));
        let mut item = Item {
            department: row[1].to_lowercase().replace(' ', "-").as_str().into(),
            tax: tax.name.as_str().into(),
            ..journals::item(&id, 0, &[&format!("i:{id}")])
        };
        item.selling.open_price = true;
        records.push(Record::Item(item));
    }
    Store::new(records)
}

/// Receives the cases that a basket needs. Every third delivery is entered only after its items were sold.
fn restock(
    store: &mut Store,
    shelves: &mut BTreeMap<String, i64>,
    lines: &[BasketLine],
    is_late: bool,
) {
    for line in lines {
        let shelf = shelves.entry(line.product.clone()).or_default();
        *shelf -= line.units;
        if *shelf >= 0 || is_late {
            continue;
        }

        let units = (CASE_UNITS - *shelf) / CASE_UNITS * CASE_UNITS;
        *shelf += units;
        let cost = typed_cost(line.unit_price * 63);
        store.run(
            1,
            &format!("stock receive {} x {units} at {cost}", line.product),
        );
    }
}

fn ring_up(store: &mut Store, register: u32, lines: &[BasketLine], is_by_card: bool) {
    for (number, line) in (1..).zip(lines) {
        let price = usd(line.unit_price);
        store.run(
            register,
            &format!("sell {} x {} at {price}", line.product, line.units),
        );
        if line.discount > 0 {
            store.run(
                register,
                &format!("off {number} {} club", usd(line.discount)),
            );
        }
    }

    let is_free = (lines.iter()).all(|line| line.discount == line.unit_price * line.units);
    if is_by_card && !is_free {
        store.run(register, "with card");
        store.run(register, "terminal approves");
    } else {
        store.run(register, "cash");
    }
}

fn trade(store: &mut Store, days: &[(Date, Baskets)]) {
    let mut shelves = BTreeMap::new();
    for (day, baskets) in days {
        store.wait_until(day.at(0, 0, 0, 0));
        for register in REGISTERS {
            if store.register(register).cashier.is_none() {
                store.run(register, &format!("in {} 7391", manager(register).id));
            }
            store.run(register, "drawer 200");
        }

        for (number, ((time, _), lines)) in (0..).zip(baskets) {
            // The last hour is left for closing.
            store.wait_until(day.at(23, 0, 0, 0).min(*time));
            restock(store, &mut shelves, lines, number % 3 == 2);
            // A few baskets have more discounts than one sale allows.
            for lines in lines.chunks(model::DISCOUNTS_MAX) {
                ring_up(store, 1 + number % 2, lines, number % 5 < 2);
            }
        }

        for register in REGISTERS {
            let short = i64::from(day.day() % 7 == 0) * 125;
            let counted = store.register(register).contents.cash_minor - short;
            store.run(register, &format!("count {}x1", usd(counted)));
            store.run(register, "z");
        }
        store.run(1, &format!("close store {day}"));
        store.story.clear();
    }
}

/// Returns hledger's balance of each account number, in which a credit is negative.
fn balances(export: &[u8]) -> BTreeMap<String, i64> {
    let dir = tempfile::tempdir().unwrap();
    std::fs::write(dir.path().join("export.csv"), export).unwrap();
    std::fs::write(dir.path().join("export.csv.rules"), RULES).unwrap();

    let mut hledger = Command::new("hledger");
    hledger.args(["-f", "export.csv", "balance", "--flat", "-N", "-O", "csv"]);
    let output = hledger.current_dir(dir.path()).output().unwrap();
    assert!(output.status.success(), "{output:?}");

    let rows = csv::Reader::from_reader(&output.stdout[..]).into_records();
    let balances = rows.map(Result::unwrap).map(|row| {
        let (sign, digits) = row[1].strip_prefix('-').map_or((1, &row[1]), |it| (-1, it));
        (row[0].to_owned(), sign * minor(digits))
    });
    balances.collect()
}

/// `LANEMESH_DAYS=366` sells the whole year.
#[test]
#[ignore = "needs hledger and third-party data"]
fn hledger_computes_the_same_figures_from_the_export() {
    if Command::new("hledger").arg("--version").output().is_err() {
        return testkit::skip("hledger");
    }
    let Some(dir) = testkit::data_dir("nothing is compared") else {
        return;
    };

    let count = super::setting("LANEMESH_DAYS").map_or(DEFAULT_DAYS, |days| days as usize);
    let days = Vec::from_iter(read_days(&dir).into_iter().take(count));
    let mut store = open_store(&dir, &days);
    trade(&mut store, &days);

    let ledger = balances(&compare::export(&store));
    let sum = |numbers: &[&str]| -> i64 { numbers.iter().filter_map(|it| ledger.get(*it)).sum() };
    assert_eq!(sum(&["unbalanced"]), 0);

    let db = Database::new();
    db.load(&store, &REGISTERS);
    let filter = ReportFilter::all_time(&SCOPE);

    let sales = reports::sales_total(&db, &filter, Currency::USD).unwrap();
    let lines = days
        .iter()
        .flat_map(|(_, baskets)| baskets.values().flatten());
    let paid: i64 = lines.map(|it| it.unit_price * it.units - it.discount).sum();
    assert_eq!(sales.net.minor(), paid);

    let taxes = reports::taxes_by_rate(&db, &filter).unwrap();
    let tenders = reports::tenders(&db, &filter).unwrap();
    let received = |kind: &str| {
        let row = tenders.iter().find(|row| row.kind.id() == kind);
        row.unwrap().received.minor()
    };
    let counts = reports::cash_counts(&db, &filter, RowRange::ALL).unwrap();
    let over: i64 = counts.iter().map(|row| row.over_short.minor()).sum();
    let stock = store.view(1).stock_after(None, usize::MAX).unwrap();

    let figures = [
        ("gross sales", -sum(&["4000"]), sales.gross.minor()),
        (
            "net sales",
            -sum(&["4000", "4100", "4200"]),
            sales.net.minor(),
        ),
        (
            "tax",
            -sum(&["2100"]),
            taxes.iter().map(|row| row.tax.minor()).sum(),
        ),
        ("cost of sales", sum(&["5000"]), sales.cost.minor()),
        ("cards", sum(&["1100"]), received("card")),
        (
            "cash",
            sum(&["1000", "1010", "1020", "1030"]),
            received("cash") + over,
        ),
        (
            "the safe",
            sum(&["1020"]) + sum(&["1010"]),
            counts.iter().map(|row| row.removed.minor()).sum(),
        ),
        ("over and short", -sum(&["6100"]), over),
        (
            "inventory",
            sum(&["1400"]),
            stock.iter().map(|(_, level)| level.stock.minor).sum(),
        ),
    ];
    for (name, computed, reported) in figures {
        println!("{name}: {}", usd(computed));
        assert_eq!(computed, reported, "{name}");
        assert_ne!(computed, 0, "{name}");
    }
}
