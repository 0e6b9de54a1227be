//! Imports generated files with varied headers, languages, locations, duplicates and damaged cells.
//!
//! Set `LANEMESH_IMPORT_RUNS` to change the number of files.

use std::assert_matches;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use catalog::{
    Department, DepartmentId, Employee, EmployeeId, FileLayout, Gtin, HeaderFault, Import,
    ImportKind, ImportPlan, Item, ItemCode, ItemId, Record, RecordSection, RecordWrite, Reference,
    Settings, TaxCategory, TaxId,
};
use itertools::Itertools;
use money::{Currency, Money};

const RUNS_DEFAULT: u64 = 1000;
/// The store has the items with lower numbers, and stock of each.
const KNOWN_ITEMS: u64 = 10;

const SKU_NAMES: &str =
    "SKU|Item #|Item Number|Artikelnummer|Référence|Product Code|Variant SKU|Stock Code";
const NAME_NAMES: &str = "Description|Item Description|Artikelname|Libellé|Product Description";
const BARCODE_NAMES: &str = "UPC|Barcode|EAN|Strichcode|Code-barres|UPC Code|Código de barras";
const PRICE_NAMES: &str =
    "Price|New Retail|Retail Price|Verkaufspreis|Prix de vente|Sell Price|Precio|Retail Price USD";
const COST_NAMES: &str = "Cost|Unit Cost|New Cost|Einkaufspreis|Coût|Purchase Price|Net Cost";
const STOCK_NAMES: &str = "Qty on Hand|Stock on Hand|Current Stock|Stock Qty|Stock Level|Units in Stock|Inventory|\
    On Hand Quantity|Bestand|Quantité|Existencias|Qty";
const LOCATED_NAMES: &str =
    "Current Quantity {}|In stock [{}]|Stock {}|{} Qty|inventory_{}|Stock on Hand ({})";
const UNKNOWN_NAMES: [&str; 5] = ["Aisle", "Notes", "Season", "Regal", "Image URL"];
const LOCATIONS: [&str; 2] = ["Basement", "Harbor"];
const DAMAGE: [&str; 4] = ["n.a.", "#REF!", "12..5", "-3 x"];

struct Rng(u64);

impl Rng {
    fn below(&mut self, end: u64) -> u64 {
        self.0 = self
            .0
            .wrapping_mul(6_364_136_223_846_793_005)
            .wrapping_add(1_442_695_040_888_963_407);
        (self.0 >> 33) % end
    }

    fn pick<'a>(&mut self, names: &'a str) -> &'a str {
        let names = names.split('|').collect_vec();
        names[self.below(names.len() as u64) as usize]
    }
}

fn barcode(number: u64) -> Gtin {
    let digits = 400_638_100_000 + number;
    Gtin(digits * 10 + u64::from(Gtin::check_digit(digits)))
}

fn known_item(number: u64) -> Item {
    Item {
        description: format!("Own name {number}"),
        price: Money::from_minor(999, Currency::USD),
        codes: vec![ItemCode::Gtin(barcode(number))],
        tax: "none".into(),
        ..Item::blank(ItemId(format!("S{number}")), Currency::USD)
    }
}

pub struct Store;

impl Reference for Store {
    fn item(&self, id: &ItemId) -> Option<Item> {
        (0..KNOWN_ITEMS).map(known_item).find(|it| it.id == *id)
    }

    fn item_by_code(&self, code: &ItemCode) -> Option<Item> {
        (0..KNOWN_ITEMS)
            .map(known_item)
            .find(|it| it.codes.contains(code))
    }

    fn customer(&self, id: &catalog::CustomerId) -> Option<catalog::Customer> {
        (id.0 == "7").then(|| catalog::Customer {
            name: "Theatre Co".to_owned(),
            ..catalog::Customer::new(id.clone())
        })
    }

    fn department(&self, _: &DepartmentId) -> Option<Department> {
        None
    }

    fn tax(&self, _: &TaxId) -> Option<TaxCategory> {
        None
    }

    fn employee(&self, _: &EmployeeId) -> Option<Employee> {
        None
    }

    fn has_stock(&self, item: &ItemId) -> bool {
        self.item(item).is_some()
    }

    fn settings(&self) -> Arc<Settings> {
        Arc::default()
    }
}

#[derive(Clone, Copy, Debug, PartialEq)]
enum Holds {
    Sku,
    Name,
    Barcode,
    Price,
    Cost,
    /// The stock in this store.
    Stock,
    OtherStock,
    Unknown,
    Nothing,
}

struct Row {
    number: u64,
    damaged: Option<Holds>,
    /// Whether the row has the barcode of the first row, as another item.
    shares_barcode: bool,
}

struct File {
    kind: ImportKind,
    columns: Vec<(String, Holds)>,
    rows: Vec<Row>,
    location: Option<String>,
    text: String,
}

impl File {
    fn generate(rng: &mut Rng) -> File {
        let kinds = [
            ImportKind::Items,
            ImportKind::Prices,
            ImportKind::Count,
            ImportKind::Delivery,
        ];
        let kind = kinds[rng.below(4) as usize];

        let mut columns = Vec::new();
        for (names, holds) in [
            (SKU_NAMES, Holds::Sku),
            (NAME_NAMES, Holds::Name),
            (BARCODE_NAMES, Holds::Barcode),
            (PRICE_NAMES, Holds::Price),
            (COST_NAMES, Holds::Cost),
        ] {
            if matches!(holds, Holds::Sku | Holds::Name | Holds::Price) || rng.below(3) > 0 {
                columns.push((rng.pick(names).to_owned(), holds));
            }
        }

        let mut location = None;
        if kind != ImportKind::Delivery && rng.below(3) == 0 {
            let own = LOCATIONS[rng.below(2) as usize];
            let pattern = rng.pick(LOCATED_NAMES);
            let holds = |it| {
                if it == own {
                    Holds::Stock
                } else {
                    Holds::OtherStock
                }
            };
            columns.extend(LOCATIONS.map(|it| (pattern.replace("{}", it), holds(it))));
            location = Some(own.to_owned());
        } else {
            columns.push((rng.pick(STOCK_NAMES).to_owned(), Holds::Stock));
        }

        for name in UNKNOWN_NAMES {
            let holds = [None, Some(Holds::Unknown), Some(Holds::Nothing)][rng.below(3) as usize];
            columns.extend(holds.map(|it| (name.to_owned(), it)));
        }
        columns.sort_by_cached_key(|_| rng.below(100));

        // The first rows are sound, so that each column can be recognized.
        let first = rng.below(KNOWN_ITEMS);
        let rows = (0..6 + rng.below(6)).map(|place| Row {
            number: first + place,
            damaged: (place > 5)
                .then(|| [Holds::Price, Holds::Cost, Holds::Stock][rng.below(3) as usize]),
            shares_barcode: kind == ImportKind::Items && place == 5 && rng.below(2) == 0,
        });
        let rows = rows.collect_vec();

        let separator = rng.pick(",|;|\t");
        let mut text = columns.iter().map(|it| &it.0).join(separator);
        for row in &rows {
            let number = row.number;
            let mut cells = columns.iter().map(|(_, holds)| match holds {
                _ if row.damaged == Some(*holds) => DAMAGE[rng.below(4) as usize].to_owned(),
                Holds::Sku => format!("S{number}"),
                Holds::Name => format!("File name {number}"),
                Holds::Barcode => format!(
                    "{:013}",
                    barcode(if row.shares_barcode { first } else { number }).0
                ),
                Holds::Price => format!("{}.50", 20 + number),
                Holds::Cost => format!("{}.25", 1 + number),
                Holds::Stock => (30 + number).to_string(),
                Holds::OtherStock => "77".to_owned(),
                Holds::Unknown => "see the other list".to_owned(),
                Holds::Nothing => String::new(),
            });
            text += &format!("\n{}", cells.join(separator));
        }
        File {
            kind,
            columns,
            rows,
            location,
            text,
        }
    }

    fn open(&self, location: Option<String>) -> Import<&[u8]> {
        let layout = FileLayout {
            location,
            ..FileLayout::default()
        };
        Import::with_layout(
            self.text.as_bytes(),
            Some(self.kind),
            Currency::USD,
            Box::new(str::to_owned),
            &layout,
        )
    }

    fn has(&self, holds: Holds) -> bool {
        self.columns.iter().any(|it| it.1 == holds)
    }

    fn check_columns(&self, plan: &ImportPlan) {
        for ((name, holds), column) in self.columns.iter().zip(&plan.report.columns) {
            let is_named = plan.report.ignored_columns.contains(name);
            let is_used = !column.field.is_empty();
            assert_eq!(is_used || is_named, *holds != Holds::Nothing, "{name}");
            assert!(
                !(is_used && matches!(holds, Holds::Unknown | Holds::OtherStock)),
                "{name}"
            );
        }
    }

    fn check_rows(&self, plan: &ImportPlan) {
        let report = &plan.report;
        let named = BTreeSet::from_iter(report.problems.iter().map(|it| it.row));
        assert_eq!(
            report.imported + report.rows_skipped,
            self.rows.len() as u64
        );
        assert!(named.len() as u64 >= report.rows_skipped);

        let writes = BTreeMap::from_iter(plan.writes.values().flatten().map(|it| (it.key(), it)));
        for (row, line) in self.rows.iter().zip(2..) {
            let id = format!("S{}", row.number);
            let old = Store.item(&id.as_str().into()).map(Record::Item);
            let item = writes
                .get(&(RecordSection::Items, id.clone()))
                .and_then(|it| it.apply(old.as_ref()));
            let stock = plan.stock.iter().find(|it| it.item.0 == id);

            if self.kind == ImportKind::Items {
                assert!(item.is_some(), "{id} was lost");
            } else if old.is_none() {
                assert!(
                    named.contains(&line) && item.is_none() && stock.is_none(),
                    "{id} is unknown"
                );
                continue;
            }

            if row.damaged.is_some_and(|it| self.has(it)) {
                continue;
            }
            let milli = (30 + row.number).cast_signed() * 1000;
            match (self.kind, item) {
                (ImportKind::Count | ImportKind::Delivery, _) => {
                    assert_eq!(stock.map(|it| it.milli), Some(milli), "{id}")
                }
                (_, Some(Record::Item(item))) => {
                    assert_eq!(item.price.to_string(), format!("{}.50", 20 + row.number))
                }
                (_, other) => panic!("{id} became {other:?}"),
            }

            if self.kind == ImportKind::Items && old.is_none() {
                let opening = writes[&(RecordSection::Stock, id)].as_whole();
                assert_matches!(opening, Some(Record::Stock { milli: Some(it), .. }) if *it == milli);
            }
        }
    }

    fn check_purpose(&self, plan: &ImportPlan) {
        for write in plan.writes.values().flatten() {
            let is_known = Store.has_stock(&ItemId(write.key().1));
            let is_allowed = match (self.kind, write, write.as_whole()) {
                (ImportKind::Items, _, Some(Record::Stock { milli, .. })) => {
                    milli.is_none() || !is_known
                }
                (ImportKind::Items, RecordWrite::Item(..) | RecordWrite::Implied(_), _) => true,
                (ImportKind::Prices, RecordWrite::Item(..), _) => {
                    is_known && write.fields() == [Record::PRICE.into()].into()
                }
                (ImportKind::Prices, _, Some(Record::Stock { milli, .. })) => milli.is_none(),
                (ImportKind::Count, _, Some(Record::Stock { cost, .. })) => cost.is_none(),
                _ => false,
            };
            assert!(is_allowed, "{write:?}");
        }
    }
}

#[test]
fn a_file_loses_nothing_silently_and_stays_within_its_purpose() {
    let runs =
        std::env::var("LANEMESH_IMPORT_RUNS").map_or(RUNS_DEFAULT, |runs| runs.parse().unwrap());
    let mut failures = Vec::new();

    for seed in 0..runs {
        let file = File::generate(&mut Rng(seed));
        let checked = std::panic::catch_unwind(|| {
            let unanswered = file.open(None);
            let asks = matches!(unanswered.header_fault(), Some(HeaderFault::Locations(_)));
            assert_eq!(
                asks,
                file.location.is_some(),
                "{:?}",
                unanswered.locations()
            );

            let mut plan = ImportPlan::default();
            let mut import = file.open(file.location.clone());
            assert_eq!(import.header_fault(), None);
            import.read_into(&mut plan, &Store, usize::MAX);

            file.check_columns(&plan);
            file.check_rows(&plan);
            file.check_purpose(&plan);
        });

        if checked.is_err() {
            failures.push(format!(
                "seed {seed}, {}:\n{}",
                file.kind,
                file.text.lines().take(2).join("\n")
            ));
        }
        assert!(failures.len() < 5, "{}", failures.join("\n"));
    }
    assert!(failures.is_empty(), "{}", failures.join("\n"));
}

/// Each case has a purpose, a file from the findings of real stores, and parts of the expected plan.
#[test]
fn the_files_of_real_stores_do_what_their_owners_meant() {
    let known = format!("{:013}", barcode(1).0);
    let late_location = format!("SKU,Location,Qty\n{}S1,Mill,5", "S1,Harbor,1\n".repeat(300));
    let cases: &[(Option<ImportKind>, &str, &[&str])] = &[
        (
            Some(ImportKind::Delivery),
            "STYLE,DESCRIPTION,UPC,QTY,AMOUNT\nSN-1,SNOWMAN W/ SCARF,KNOWN,6,$4.25",
            &["S1 gets 6000 at 4.25", "ignores STYLE"],
        ),
        (
            None,
            "SKU,Description,Qty,Unit Price,Extended\nS2,REINDEER,12,4.25,51.00",
            &["is delivery", "S2 gets 12000 at 4.25"],
        ),
        (
            Some(ImportKind::Delivery),
            "SKU,Qty,Extended\nS2,12,51.00\nN2,1,2.00",
            &["S2 gets 12000 at 4.25", "no such item"],
        ),
        (
            Some(ImportKind::Prices),
            "Item #,Description,New Cost,New Retail\nS3,HAM,4.00,6.49",
            &["S3 Own name 3 6.49"],
        ),
        (
            Some(ImportKind::Prices),
            "Item #,UPC,Price\nS3,036000291452,1.00",
            &["has another barcode"],
        ),
        (None, "SKU,Qty on Hand\nS4,7", &["is count", "S4 gets 7000"]),
        (
            None,
            "Token,Item Name,Variation Name,SKU,Price\nT1,Ornament,Red,036000291452,18.99\nT2,Ornament,Blue,036000291452,18.99",
            &[
                "Ornament, Red 18.99 with 1 codes",
                "Ornament, Blue 18.99 with 0 codes",
            ],
        ),
        (
            None,
            "Token,Item Name,Unit and Precision,Price\nT3,Rolls,Half Dozen 1,9.00",
            &["T3 Rolls 9.00", "by the piece"],
        ),
        (
            None,
            "Token,Item Name,Price\nT4,Misc,0",
            &["T4 Misc 0.00", "cashier is asked"],
        ),
        (
            None,
            "SKU,Name,Price\nA,\"Tall 6\" vase\nhand made\nin Spain, boxed\",4\nB,Mug,2",
            &["1 skipped", "B Mug 2.00"],
        ),
        (
            Some(ImportKind::Count),
            &late_location,
            &["several locations (Harbor, Mill)"],
        ),
        (
            Some(ImportKind::Count),
            "SKU,Qty\nS1,No\nS2,3",
            &["1 skipped", "S2 gets 3000"],
        ),
        (
            Some(ImportKind::Delivery),
            "SKU,Qty,Rate,Amount\nS2,12,4.25,51.00",
            &["S2 gets 12000 at 4.25"],
        ),
        (
            Some(ImportKind::Prices),
            "ID,SKU,Price\nS3,OTHER,1.00",
            &["no such item"],
        ),
        (
            None,
            "SKU,Name,Price,age_min\nG,Gin,9,adults",
            &["G Gin 9.00", "but archived", "line 2, age_min"],
        ),
        (
            None,
            "SKU,Name,Price\nS1,Jam,cheap",
            &["S1 Jam 9.99", "0 skipped", "line 2, Price"],
        ),
        (
            None,
            "Name,Barcode,Price\nRed,036000291452,1\nBlue,036000291452,2",
            &["Red 1.00 with 1", "Blue 2.00 with 0"],
        ),
        (
            None,
            "SKU,Name,Price\nA,\"Tall\" vase,4,\nB,Mug,2,\nC,Cup,3,",
            &["1 skipped", "B Mug", "C Cup"],
        ),
        (
            None,
            "Token,Item Name,Price Storage,Price Main St\nT1,Mug,1,2",
            &["several locations"],
        ),
        (
            Some(ImportKind::Customers),
            "Name,Email,Store Credit Balance\nAda,a@example.com,5",
            &["ignores Store Credit Balance"],
        ),
        (
            Some(ImportKind::Employees),
            "First Name,Last Name,Job Title\nBea,Miller,Manager",
            &["Bea Miller Supervisor", "cannot sign in"],
        ),
    ];

    for (kind, file, expected) in cases {
        let file = file.replace("KNOWN", &known);
        let mut plan = ImportPlan::default();
        Import::new(
            file.as_bytes(),
            *kind,
            Currency::USD,
            Box::new(str::to_owned),
        )
        .read_into(&mut plan, &Store, usize::MAX);

        let report = &plan.report;
        let mut found = vec![format!(
            "is {}, {} skipped, ignores {}",
            report.kind,
            report.rows_skipped,
            report.ignored_columns.join(" ")
        )];
        found.extend(
            report
                .problems
                .iter()
                .map(ToString::to_string)
                .chain(report.summary.notes.clone()),
        );
        for line in &plan.stock {
            found.push(format!(
                "{} gets {} at {}",
                line.item,
                line.milli,
                line.cost.iter().join("")
            ));
        }
        for write in plan.writes.values().flatten() {
            match write.apply(
                Store
                    .item(&ItemId(write.key().1))
                    .map(Record::Item)
                    .as_ref(),
            ) {
                Some(Record::Item(it)) => found.push(format!(
                    "{} {} {} with {} codes",
                    it.id,
                    it.description,
                    it.price,
                    it.codes.len()
                )),
                Some(Record::Employee(it)) => found.push(format!("{} {:?}", it.name, it.role)),
                _ => {}
            }
        }

        for part in *expected {
            assert!(
                found.iter().any(|it| it.contains(part)),
                "{file}\nlacks '{part}': {found:#?}"
            );
        }
    }
}
