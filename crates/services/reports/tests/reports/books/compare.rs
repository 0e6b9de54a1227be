//! Compares the X and Z totals, the reports and the export with the bookkeeper's figures.

use std::collections::BTreeMap;

use jiff::ToSpan;
use jiff::civil::Date;
use ledger::{Ed25519Verifier, LaneKeys};
use model::{Figures, Tally};
use money::{Currency, Money};
use oracle::Figure::*;
use oracle::{Bookkeeper, Note, Sums};
use reports::accounting::{self, AccountingFormat};
use reports::value::SqlValue;
use reports::{
    ReceiptCriteria, ReportBatch, ReportDb, ReportError, ReportFilter, RowRange, SalesGroup,
    SalesRanking, SalesRow,
};
use testkit::journals::{STORE, lane};

use super::month::{KIT, Month, PRODUCTS, PROMOTED};
use super::store::{REGISTERS, Store};
use crate::shop::{SCOPE, between};

/// The report tables in memory.
pub struct Database(rusqlite::Connection);

impl ReportDb for Database {
    fn run(
        &self,
        sql: &str,
        params: Vec<Vec<SqlValue>>,
    ) -> Result<Vec<Vec<SqlValue>>, ReportError> {
        let rows = reports::sqlite::query_each(&self.0, sql, &params);
        rows.map_err(|error| ReportError(error.to_string()))
    }
}

impl Database {
    pub fn new() -> Database {
        let connection = rusqlite::Connection::open_in_memory().unwrap();
        connection.set_prepared_statement_cache_capacity(256);

        let schema = reports::sqlite::translate(include_str!("../../../schema.sql"));
        let stores = "CREATE TABLE store (store BLOB, name TEXT, region TEXT)";
        connection
            .execute_batch(&format!("{schema} {stores}"))
            .unwrap();

        let db = Database(connection);
        let insert = "INSERT INTO store VALUES ($1, '', '')";
        db.run(insert, vec![reports::params![STORE]]).unwrap();
        db.0.execute_batch("BEGIN").unwrap();
        db
    }

    /// Replaces the rows with those of a store's journals, which are added in the given order.
    pub fn load(&self, store: &Store, registers: &[u32]) {
        self.0.execute_batch("ROLLBACK; BEGIN").unwrap();

        let keys = LaneKeys::of_lanes(STORE, &[]);
        for register in registers {
            let entries = store.entries(*register).to_vec();
            let batch = ReportBatch::new(&keys, &Ed25519Verifier, entries);
            assert!(batch.apply(self).unwrap());
        }
    }
}

/// Returns the journal of all closed days, as CSV.
pub fn export(store: &Store) -> Vec<u8> {
    let books = store.view(1).books(None, None).unwrap().unwrap();
    let entries = accounting::entries(&books, false, &mut Vec::new());

    let mut csv = Vec::new();
    accounting::write_entries(&mut csv, &entries, AccountingFormat::Journal).unwrap();
    csv
}

/// A column of a report: its name, its amount in a row, and the bookkeeper's.
type Column<R> = (&'static str, fn(&R) -> i64, fn(&Sums) -> i64);

const FIGURES: &[Column<Figures>] = &[
    ("receipts", |it| it.receipts as i64, |sums| sums[Receipts]),
    ("gross", |it| it.gross, |sums| sums[Gross]),
    ("discounts", |it| it.discounts, |sums| sums[Discounts]),
    ("returns", |it| it.returns, |sums| sums[Returns]),
    ("voids", |it| it.voids, |sums| sums[Voids]),
    ("net", |it| it.net, |sums| sums[Net]),
    ("taxable", |it| it.taxable, |sums| sums[Taxable]),
    ("exempt", |it| it.exempt, |sums| sums[Exempt]),
    ("tax", |it| it.tax, |sums| sums[Tax]),
    ("gift cards", |it| it.gift_cards, |sums| sums[GiftCardsSold]),
    ("total", |it| it.total, |sums| sums[Total]),
    ("tips", |it| it.tips, |sums| sums[Tips]),
    ("average", Figures::average, Sums::average_sale),
];

const CASH: &[Column<Tally>] = &[
    ("drops", |it| it.drops.amount, |sums| sums[Drops]),
    ("paid in", |it| it.paid_in.amount, |sums| sums[PaidIn]),
    ("paid out", |it| it.paid_out.amount, |sums| sums[PaidOut]),
    ("over", |it| it.over_short.amount, |sums| sums[OverShort]),
    ("tips", |it| it.tips.amount, |sums| sums[Tips]),
    ("loans", |it| it.loans.amount, |sums| sums[Loans]),
    ("tips paid", |it| it.tips_paid.amount, |sums| sums[TipsPaid]),
    (
        "to the safe",
        |it| it.counts.values().map(|count| count.removed).sum(),
        |sums| sums[Removed],
    ),
];

/// The columns that items and departments have, too.
const LINE_SALES: &[Column<SalesRow>] = &[
    ("quantity", |it| it.milli, |sums| sums[Quantity]),
    ("gross", |it| it.gross.minor(), |sums| sums[Gross]),
    (
        "discounts",
        |it| it.discounts.minor(),
        |sums| sums[Discounts],
    ),
    (
        "returns",
        |it| it.returns.minor(),
        |sums| sums[Returns] + sums[Voids],
    ),
    ("net", |it| it.net.minor(), |sums| sums[Net]),
    ("tax", |it| it.tax.minor(), |sums| sums[Tax]),
    ("cost", |it| it.cost.minor(), |sums| sums[Cost]),
    (
        "profit",
        |it| it.profit().map_or(0, Money::minor),
        |sums| sums[CostedNet] - sums[Cost],
    ),
];

const RECEIPT_SALES: &[Column<SalesRow>] = &[
    ("receipts", |it| it.receipts as i64, |sums| sums[Receipts]),
    ("total", |it| it.total.minor(), |sums| sums[Total]),
    ("tips", |it| it.tips.minor(), |sums| sums[Tips]),
    ("average", |it| it.average.minor(), Sums::average_sale),
];

/// Returns the key of a note in a report that is grouped by `group`.
fn group_key(note: &Note, group: SalesGroup) -> Option<String> {
    let date = || note.at.day.parse::<Date>().unwrap();

    let if_sold = |key: String| (!note.about.receipt.is_empty()).then_some(key);

    match group {
        SalesGroup::Total | SalesGroup::Region => Some(String::new()),
        SalesGroup::Store => Some(STORE.to_string()),
        SalesGroup::Day => Some(note.at.day.clone()),
        SalesGroup::Week => {
            let since_monday = date().weekday().to_monday_zero_offset();
            Some((date() - since_monday.days()).to_string())
        }
        SalesGroup::Month => Some(date().first_of_month().to_string()),
        SalesGroup::Hour => if_sold(format!("{:02}", note.at.hour)),
        SalesGroup::Lane => if_sold(note.at.register.to_string()),
        SalesGroup::Cashier => if_sold(note.at.cashier.clone()),
        SalesGroup::Department => named(&note.about.department),
        SalesGroup::Item => named(&note.about.item),
    }
}

/// Pairs each row of a report with its key.
fn keyed<R>(
    rows: Result<Vec<R>, ReportError>,
    key: fn(&R) -> String,
) -> impl Iterator<Item = (String, R)> {
    rows.unwrap().into_iter().map(move |row| (key(&row), row))
}

fn named(name: &str) -> Option<String> {
    (!name.is_empty()).then(|| name.to_owned())
}

/// Returns the debits that a note should leave in the export, by account.
fn debits(note: &Note) -> Vec<(&'static str, i64)> {
    let tender = match note.about.tender.as_str() {
        "card" => "card-clearing",
        "ebt" => "ebt",
        "gift-card" => "gift-card",
        _ => "cash",
    };

    let debits = note
        .amounts
        .iter()
        .flat_map(|&(figure, amount)| match figure {
            // Returns and voids are exported before their discounts, so only the sum of these accounts is a figure.
            Net => vec![("net sales", -amount)],
            Tax => vec![("tax", -amount)],
            Tendered if tender != "cash" => vec![(tender, amount)],
            Tips => vec![("tips", -amount), (tender, amount)],
            GiftCardsSold => vec![("gift-card", -amount)],
            WrittenOff => vec![("write-offs", amount), ("card-clearing", -amount)],
            Gross => vec![("sales", -amount)],
            NetDiscounts => vec![("discounts", amount)],
            Cost => vec![("cost-of-sales", amount)],
            Inventory => vec![("inventory", amount)],
            Purchases => vec![("accrued-purchases", -amount)],
            Shrinkage => vec![("shrinkage", amount)],
            Shipped => vec![("other-store", amount)],
            OpeningStock | OpeningCash => vec![("opening-balances", -amount)],
            Drawers => vec![("cash", amount)],
            Safe => vec![("safe", amount)],
            ChangeFund => vec![("change-fund", amount)],
            Bank => vec![("bank", amount)],
            OverShort | SafeOverShort => vec![("over-short", -amount)],
            Income => vec![("paid-in", -amount)],
            Expenses => vec![("paid-out", amount)],
            TipsSettled => vec![("tips", amount)],
            _ => Vec::new(),
        });
    debits.collect()
}

/// The figures that differ from the bookkeeper's, one per line.
#[derive(Default)]
pub struct Differences(pub Vec<String>);

impl Differences {
    fn compare_amounts(&mut self, name: &str, found: i64, expected: i64) {
        if found != expected {
            self.0
                .push(format!("{name} is {found}, but should be {expected}"));
        }
    }

    fn compare<R>(
        &mut self,
        name: &str,
        rows: impl IntoIterator<Item = (String, R)>,
        expected: &BTreeMap<String, Sums>,
        columns: &[Column<R>],
    ) {
        // Amounts by row and column. A missing amount is zero.
        let mut found = BTreeMap::new();
        for (key, row) in rows {
            for (column, of_row, _) in columns {
                *found.entry((key.clone(), *column)).or_insert(0) += of_row(&row);
            }
        }

        for (key, sums) in expected {
            for (column, _, of_sums) in columns {
                let amount = found.remove(&(key.clone(), *column)).unwrap_or(0);
                if amount != of_sums(sums) {
                    self.compare_amounts(&format!("{name}: {key} {column}"), amount, of_sums(sums));
                }
            }
        }
        for ((key, column), amount) in found {
            self.compare_amounts(&format!("{name}: {key} {column}"), amount, 0);
        }
    }

    /// Compares the totals of an X or Z report with the notes that it covers.
    pub fn compare_tally(
        &mut self,
        name: &str,
        tally: &Tally,
        books: &Bookkeeper,
        covers: &dyn Fn(&Note) -> bool,
    ) {
        let by = |key: &dyn Fn(&Note) -> Option<String>| {
            books.sums_by(|note| if covers(note) { key(note) } else { None })
        };
        let total = by(&|_| Some(String::new()));
        self.compare(name, [(String::new(), tally.sales)], &total, FIGURES);
        self.compare(name, [(String::new(), tally.clone())], &total, CASH);

        let taxes = by(&|note| named(&note.about.tax));
        let group = |group| by(&|note| group_key(note, group));
        let tenders = tally.tenders.iter();
        let tenders = BTreeMap::from_iter(tenders.map(|(kind, sum)| (kind.to_string(), *sum)));
        let sections = [
            (
                "tenders",
                &tenders,
                &by(&|note| named(&note.about.tender)),
                Tendered,
            ),
            (
                "departments",
                &tally.departments,
                &group(SalesGroup::Department),
                Net,
            ),
            ("hours", &tally.hours, &group(SalesGroup::Hour), Total),
            (
                "cashiers",
                &tally.cashiers,
                &group(SalesGroup::Cashier),
                Total,
            ),
            ("taxes", &tally.taxes, &taxes, Tax),
            ("taxable", &tally.taxable, &taxes, Taxable),
            ("exempt", &tally.exempt, &taxes, Exempt),
        ];
        for (section, rows, expected, figure) in sections {
            let mut differences = BTreeMap::from_iter(
                expected
                    .iter()
                    .map(|(key, sums)| (key.as_str(), (0, sums[figure]))),
            );
            for (label, sum) in rows {
                // A tax's label ends with its rate.
                let key = label.split(' ').next().unwrap_or_default();
                differences.entry(key).or_default().0 += sum.amount;
            }
            for (key, (found, expected)) in differences {
                self.compare_amounts(&format!("{name}: {section} {key}"), found, expected);
            }
        }
    }

    fn compare_ledger(&mut self, store: &Store, books: &Bookkeeper) {
        let view = store.view(1);
        self.0.extend(view.check_invariants().unwrap());

        let register_of = |id| if id == lane('a') { 1 } else { 2 };
        let totals = view.daily_totals().unwrap().into_iter();
        let rows = totals.map(|(day, lane, total)| {
            (
                format!("{day} {}", register_of(lane)),
                total.figures().sales,
            )
        });
        let expected = books.sums_by(|note| Some(format!("{} {}", note.at.day, note.at.register)));
        self.compare("the daily totals", rows, &expected, FIGURES);

        let spent = books.sum(|note| note.about.tender == "gift-card")[Tendered];
        let unspent = books.sum(|_| true)[GiftCardsSold] - spent;
        let owed = view.liabilities().unwrap().gift_cards;
        self.compare_amounts("the balance of gift cards", owed, unspent);

        let all = books.sum(|_| true);
        let balances = view.liabilities().unwrap();
        self.compare_amounts("the safe", balances.safe, all[Safe]);
        self.compare_amounts("the tips owed", balances.tips, all[Tips] - all[TipsSettled]);

        let mut inventory = 0;
        for (day, sums) in books.days() {
            let mut tally = Tally::default();
            for (_, more) in view.tallies(&day.parse().unwrap()).unwrap() {
                tally.merge(&more);
            }
            let name = format!("the store's report of {day}");
            self.compare_tally(&name, &tally, books, &|note| note.at.day == day);

            inventory += sums[Inventory];
            let found = view.inventory_value_minor(&day.parse().unwrap()).unwrap();
            self.compare_amounts(&format!("the inventory on {day}"), found, inventory);
        }

        for product in PRODUCTS {
            let (milli, value) = books.on_hand(product.id).unwrap_or_default();
            let level = view.stock_level(&product.id.into()).unwrap();
            let stock = level.map(|level| level.stock).unwrap_or_default();
            self.compare_amounts(&format!("the stock of {}", product.id), stock.milli, milli);
            self.compare_amounts(&format!("the value of {}", product.id), stock.minor, value);
        }
    }

    fn compare_export(&mut self, store: &Store, books: &Bookkeeper) {
        let mut amounts = BTreeMap::<(String, String), (i64, i64)>::new();
        for note in books.notes() {
            for (account, debit) in debits(note) {
                amounts
                    .entry((note.at.day.clone(), account.to_owned()))
                    .or_default()
                    .1 += debit;
            }
        }

        let csv = export(store);
        for row in csv::Reader::from_reader(&csv[..])
            .records()
            .map(Result::unwrap)
        {
            let minor = |text: &str| Money::parse(text, Currency::USD).map_or(0, Money::minor);
            let accounts: &[&str] = match row[7].split(':').next().unwrap_or_default() {
                "returns" | "voids" => &["net sales"],
                account @ ("sales" | "discounts") => &["net sales", account],
                account => &[account],
            };
            for account in accounts {
                amounts
                    .entry((row[1].to_owned(), (*account).to_owned()))
                    .or_default()
                    .0 += minor(&row[8]) - minor(&row[9]);
            }
        }

        for ((day, account), (found, expected)) in amounts {
            self.compare_amounts(&format!("the export of {day}: {account}"), found, expected);
        }
    }

    fn compare_sales(&mut self, db: &Database, books: &Bookkeeper, filter: &ReportFilter) {
        use SalesGroup::*;
        let days = filter.first.to_string()..=filter.last.to_string();
        let by = |key: &dyn Fn(&Note) -> Option<String>| {
            books.sums_by(|note| {
                if days.contains(&note.at.day) {
                    key(note)
                } else {
                    None
                }
            })
        };
        let by_key = |rows| keyed(rows, |row: &SalesRow| row.key.clone());
        let all_columns = [LINE_SALES, RECEIPT_SALES].concat();

        for group in [
            Total, Day, Week, Month, Hour, Store, Region, Lane, Cashier, Department, Item,
        ] {
            let rows = by_key(reports::sales(db, filter, group));
            let columns = match group {
                Department | Item => LINE_SALES,
                _ => &all_columns,
            };
            let expected = by(&|note| group_key(note, group));
            self.compare(
                &format!("sales by {group:?} in {days:?}"),
                rows,
                &expected,
                columns,
            );
        }

        let rows = reports::item_sales(db, filter, SalesRanking::Profit, RowRange::first(10));
        let expected = by(&|note| group_key(note, Item));
        self.compare("the top items", by_key(rows), &expected, LINE_SALES);

        let rows = reports::sales_before_hour(db, filter, Total, 12);
        let expected =
            by(&|note| (note.at.hour < 12 && !note.about.receipt.is_empty()).then(String::new));
        self.compare("sales before noon", by_key(rows), &expected, &all_columns);

        let rows = reports::tenders(db, filter);
        self.compare(
            "payments",
            keyed(rows, |row| row.kind.to_string()),
            &by(&|note| named(&note.about.tender)),
            &[
                ("amount", |it| it.amount.minor(), |sums| sums[Tendered]),
                ("tips", |it| it.tips.minor(), |sums| sums[Tips]),
                (
                    "received",
                    |it| it.received.minor(),
                    |sums| sums[Tendered] + sums[Tips] - sums[Pending] - sums[Lost],
                ),
                ("pending", |it| it.pending.minor(), |sums| sums[Pending]),
                ("lost", |it| it.lost.minor(), |sums| sums[Lost]),
            ],
        );

        let columns: [Column<reports::TaxReportRow>; 3] = [
            ("tax", |it| it.tax.minor(), |sums| sums[Tax]),
            ("taxable", |it| it.taxable.minor(), |sums| sums[Taxable]),
            ("exempt", |it| it.exempt.minor(), |sums| sums[Exempt]),
        ];
        let taxes = by(&|note| named(&note.about.tax));
        for (name, rows, columns) in [
            (
                "tax by rate",
                reports::taxes_by_rate(db, filter),
                &columns[..],
            ),
            (
                "tax by authority",
                reports::taxes_by_authority(db, filter),
                &columns[..2],
            ),
        ] {
            let rows = keyed(rows, |row| row.name.clone());
            self.compare(name, rows, &taxes, columns);
        }

        let rows = reports::promotions(db, filter);
        self.compare(
            "promotions",
            keyed(rows, |row| (row.id == PROMOTED.0).to_string()),
            &by(&|note| Some((note.about.item == PROMOTED.0).to_string())),
            &[(
                "discount",
                |it| it.discount.minor(),
                |sums| sums[NetDiscounts],
            )],
        );

        let rows = reports::loss_prevention(db, filter);
        self.compare(
            "loss prevention",
            keyed(rows, |row| row.cashier.0.clone()),
            &by(&|note| group_key(note, Cashier)),
            &[
                (
                    "receipts",
                    |it| it.counts.receipts as i64,
                    |sums| sums[Receipts],
                ),
                (
                    "refunds",
                    |it| it.counts.refunds as i64,
                    |sums| sums[Refunds],
                ),
                (
                    "voids",
                    |it| it.counts.voids() as i64,
                    |sums| sums[VoidedReceipts],
                ),
                (
                    "refunded",
                    |it| it.refunded.map_or(0, Money::minor),
                    |sums| sums[Returns] + sums[Voids],
                ),
            ],
        );

        let items = Vec::from_iter(
            PRODUCTS
                .iter()
                .chain([&KIT])
                .map(|product| product.id.into()),
        );
        let sold = reports::daily_quantities(db, filter, &items).unwrap();
        let rows = sold.into_iter().flat_map(|(item, days)| {
            let days = (0..).zip(days).filter(|(_, milli)| *milli != 0);
            days.map(move |(day, milli)| {
                (format!("{item} {}", filter.first.after_days(day)), milli)
            })
        });
        let expected = by(&|note| Some(format!("{} {}", note.about.item, note.at.day)));
        self.compare(
            "daily sales",
            rows,
            &expected,
            &[("quantity", |it| *it, |sums| sums[Quantity])],
        );
    }

    fn compare_lists(&mut self, db: &Database, month: &Month, filter: &ReportFilter) {
        let books = &month.books;
        let all = RowRange::ALL;

        let rows = reports::receipts(db, filter, &ReceiptCriteria::default(), all);
        self.compare(
            "receipts",
            keyed(rows, |row| row.number.to_string()),
            &books.sums_by(|note| named(&note.about.receipt)),
            &[
                ("count", |_| 1, |sums| sums[Receipts]),
                ("total", |it| it.total.minor(), |sums| sums[Total]),
            ],
        );

        let rows = reports::cash_counts(db, filter, all);
        self.compare(
            "drawers",
            keyed(rows, |row| {
                format!("{} {}", row.source.day, row.source.lane_number)
            }),
            &books.sums_by(|note| Some(format!("{} {}", note.at.day, note.at.register))),
            &[
                ("over", |it| it.over_short.minor(), |sums| sums[OverShort]),
                ("to the safe", |it| it.removed.minor(), |sums| sums[Removed]),
            ],
        );

        let cause = Some(reports::MovementCause::Delivery);
        let rows = reports::stock_movements(db, filter, None, cause, all);
        self.compare(
            "deliveries",
            keyed(rows, |row| format!("{} {}", row.source.day, row.item)),
            &books.sums_by(|note| {
                let is_entered = note.about.receipt.is_empty();
                is_entered.then(|| format!("{} {}", note.at.day, note.about.item))
            }),
            &[(
                "value",
                |it| it.value.map_or(0, Money::minor),
                |sums| sums[Delivered],
            )],
        );

        // The month records the first close of each day.
        let rows = reports::day_closes(db, filter, all).map(|mut rows| {
            rows.reverse();
            rows.dedup_by_key(|row| row.source.day);
            rows
        });
        self.compare(
            "closed days",
            keyed(rows, |row| row.source.day.to_string()),
            &month.closes,
            &[
                ("closes", |_| 1, |_| 1),
                ("receipts", |it| it.receipts as i64, |sums| sums[Receipts]),
                ("total", |it| it.total_minor, |sums| sums[Total]),
                ("over", |it| it.over_short_minor, |sums| sums[OverShort]),
            ],
        );

        for product in PRODUCTS {
            let rows =
                reports::stock_movements(db, filter, Some(&product.id.into()), None, all).unwrap();
            let (milli, _) = books.on_hand(product.id).unwrap_or_default();
            let name = format!("the last movement of {}", product.id);
            self.compare_amounts(
                &name,
                rows.first().map_or(0, |row| row.on_hand_milli),
                milli,
            );
        }
    }
}

/// Returns every figure of a month that differs from the bookkeeper's. The seed varies the queries.
pub fn differences(mut month: Month, db: &Database, seed: u64) -> Vec<String> {
    let mut differences = std::mem::take(&mut month.differences);
    differences.0.extend(month.wrong_orders());
    let Month { store, books, .. } = &month;
    differences.compare_ledger(store, books);
    differences.compare_export(store, books);

    let mut registers = REGISTERS;
    registers.rotate_left(usize::from(seed % 4 < 2));
    db.load(store, &registers);

    // Queries for whole months and for some days read different rollups.
    let days = Vec::from_iter(month.closes.keys().map(|day| day.parse().unwrap()));
    let whole = between(&SCOPE, "2026-12-01", "2027-04-30");
    let part = ReportFilter::new(&SCOPE, days[1], days[days.len() - 1]);
    differences.compare_sales(db, books, &whole);
    differences.compare_sales(db, books, &part);
    differences.compare_lists(db, &month, &whole);
    differences.0
}
