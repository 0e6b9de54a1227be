//! Reads past baskets from a CSV file that has one row per basket line.
//!
//! An invalid row is reported and skipped. The catalog is needed for parsing, because the item determines
//! whether a quantity is in pieces or kilograms.

use std::collections::BTreeMap;

use anyhow::Context;
use catalog::{Item, ItemId};
use csv::{ReaderBuilder, StringRecord, Trim};
use jiff::tz::TimeZone;
use money::{Quantity, Unit};
use promotions::Instant;

/// A basket from a past sale.
#[derive(Debug)]
pub struct PastBasket {
    pub time: Option<Instant>,
    pub household: Option<String>,
    pub lines: Vec<(ItemId, Quantity)>,
}

/// An invalid row.
#[derive(Debug, derive_more::Display, serde::Serialize)]
#[display("line {line}: {reason}")]
pub struct InvalidRow {
    /// The 1-based line number in the file.
    pub line: u64,
    pub reason: String,
}

/// The parsed contents of a basket file.
#[derive(Debug, Default)]
pub struct PastBasketFile {
    /// The baskets, sorted by time. Baskets with equal or missing times stay in file order.
    pub baskets: Vec<PastBasket>,
    pub bad: Vec<InvalidRow>,
    /// The items that are not in the catalog, with the number of rows for each.
    pub unknown: BTreeMap<ItemId, u64>,
}

/// The index of each column.
struct Columns {
    item: usize,
    quantity: usize,
    basket: Option<usize>,
    time: Option<usize>,
    household: Option<usize>,
    /// The column that holds the row's type (sale, return, tender and so on), if the file is a Lanemesh
    /// export.
    kind: Option<usize>,
}

/// A valid row, including the basket that it belongs to.
struct Row {
    basket: String,
    time: Option<Instant>,
    household: Option<String>,
    item: ItemId,
    /// `None` if the item is not in the catalog.
    quantity: Option<Quantity>,
}

/// Reads past baskets. Fails if the header lacks a required column.
pub fn read(
    bytes: &[u8],
    items: &BTreeMap<ItemId, Item>,
    zone: &TimeZone,
) -> anyhow::Result<PastBasketFile> {
    let mut reader = ReaderBuilder::new().trim(Trim::All).from_reader(bytes);
    let columns = Columns::from_header(reader.headers().context("the baskets have no header")?)?;
    let mut file = PastBasketFile::default();
    let mut indexes = BTreeMap::new();
    for record in reader.records() {
        let (line, row) = match &record {
            Ok(record)
                if columns
                    .kind
                    .is_some_and(|kind| record.get(kind) != Some("sale")) =>
            {
                continue;
            }
            Ok(record) => (record.position(), columns.row(record, items, zone)),
            Err(error) => (error.position(), Err(describe_csv_error(error))),
        };
        let line = line.map_or(0, csv::Position::line);
        if let Err(reason) = row.and_then(|row| file.add_row(row, &mut indexes)) {
            file.bad.push(InvalidRow { line, reason });
        }
    }
    file.baskets
        .sort_by_key(|basket| basket.time.map(|time| time.unix_ms));
    Ok(file)
}

fn describe_csv_error(error: &csv::Error) -> String {
    match error.kind() {
        csv::ErrorKind::UnequalLengths {
            expected_len, len, ..
        } => format!("it has {len} cells, and the header has {expected_len}"),
        csv::ErrorKind::Utf8 { .. } => "it is not UTF-8 text".to_owned(),
        _ => format!("it cannot be read: {error}"),
    }
}

impl Columns {
    fn from_header(header: &StringRecord) -> anyhow::Result<Columns> {
        let column = |names: &[&str]| {
            names
                .iter()
                .find_map(|name| header.iter().position(|title| title == *name))
        };
        let needed = |names: &[&str]| {
            column(names).with_context(|| {
                let name = names[0];
                format!("the baskets have no column '{name}': they need item and quantity, and may have basket, time and household")
            })
        };

        // The accepted names for each column. The first name that appears in the header is used.
        Ok(Columns {
            item: needed(&["item", "product_id"])?,
            quantity: needed(&["quantity"])?,
            basket: column(&["basket", "basket_id", "receipt"]),
            time: column(&["time", "transaction_timestamp"]),
            household: column(&["household", "household_id", "customer"]),
            kind: column(&["receipt"]).and(column(&["kind"])),
        })
    }

    fn row(
        &self,
        record: &StringRecord,
        items: &BTreeMap<ItemId, Item>,
        zone: &TimeZone,
    ) -> Result<Row, String> {
        let text = |column: usize| record.get(column).unwrap_or_default();
        let stated = |column: Option<usize>| column.map(text).filter(|text| !text.is_empty());
        let item = text(self.item);
        if item.is_empty() {
            return Err("it names no item".to_owned());
        }
        let basket = match (self.basket, stated(self.basket)) {
            (Some(_), None) => return Err("it names no basket".to_owned()),
            (_, basket) => basket.unwrap_or_default(),
        };
        let item = ItemId(item.to_owned());
        let found = items.get(&item);
        // An unknown item might be sold by weight, so allow a fractional quantity.
        let unit = found.map_or(Unit::Kilogram, |item| item.sold_by);
        let quantity = Quantity::parse(text(self.quantity), unit).map_err(|e| e.to_string())?;
        let time = |text| super::parse_time(Some(text), zone).map_err(|error| error.to_string());
        Ok(Row {
            basket: basket.to_owned(),
            time: stated(self.time).map(time).transpose()?,
            household: stated(self.household).map(str::to_owned),
            item,
            quantity: found.map(|_| quantity),
        })
    }
}

impl PastBasketFile {
    /// Adds a row to its basket, creating the basket on its first row.
    fn add_row(&mut self, row: Row, indexes: &mut BTreeMap<String, usize>) -> Result<(), String> {
        let next = self.baskets.len();
        let index = *indexes.entry(row.basket.clone()).or_insert(next);
        if index == next {
            self.baskets.push(PastBasket {
                time: row.time,
                household: row.household.clone(),
                lines: Vec::new(),
            });
        }
        let basket = &mut self.baskets[index];
        if basket.time != row.time || basket.household != row.household {
            let id = row.basket;
            return Err(format!(
                "the basket '{id}' began at another time or for another household"
            ));
        }
        match row.quantity {
            Some(quantity) => basket.lines.push((row.item, quantity)),
            None => *self.unknown.entry(row.item).or_default() += 1,
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use itertools::Itertools;
    use money::Currency;

    use super::super::tests::sample;
    use super::*;

    /// Returns the test items. Item `16102` is sold by the piece, and `potatoes` is sold by the kilogram.
    fn items() -> BTreeMap<ItemId, Item> {
        let mut items = super::super::items(&sample("items.csv"), Currency::USD).unwrap();
        let mut potatoes = items[&ItemId::from("16102")].clone();
        potatoes.id = ItemId::from("potatoes");
        potatoes.sold_by = Unit::Kilogram;
        items.insert(potatoes.id.clone(), potatoes);
        items
    }

    /// Parses `text` and compares a summary of the result with `expected`.
    ///
    /// A summary looks like `8: 16102 2, potatoes 0.4; bad line 3: …; unknown x 1`. Each basket starts with
    /// its household (here `8`), followed by its items and their quantities.
    fn check(text: &str, expected: &str) {
        let file = read(text.as_bytes(), &items(), &TimeZone::UTC).unwrap();
        let baskets = file.baskets.iter().map(|basket| {
            let mut lines = basket
                .lines
                .iter()
                .map(|(item, count)| format!("{item} {count}"));
            let household = basket.household.as_deref().unwrap_or("?");
            format!("{household}: {}", lines.join(", "))
        });
        let bad = file.bad.iter().map(|bad| format!("bad {bad}"));
        let unknown = file
            .unknown
            .iter()
            .map(|(item, rows)| format!("unknown {item} {rows}"));
        let got = baskets.chain(bad).chain(unknown).join("; ");
        assert_eq!(got, expected, "{text}");
    }

    #[test]
    fn groups_rows_into_baskets() {
        check(
            "item,quantity\n16102,2\npotatoes,0.4\n",
            "?: 16102 2, potatoes 0.400 kg",
        );
        check(
            "basket,item,quantity\na,16102,2\nb,16102,1\na,potatoes,1\n",
            "?: 16102 2, potatoes 1.000 kg; ?: 16102 1",
        );
    }

    #[test]
    fn r6_reads_an_unmodified_export() {
        check(
            "\u{feff}receipt,time,customer,kind,item,quantity\n\
             1-1,2026-12-23T21:30:18-05:00,8,sale,16102,2\n\
             1-1,2026-12-23T21:30:18-05:00,8,tender,,\n\
             1-2,2026-12-23T21:31:00-05:00,8,return,16102,1\n\
             ,2026-12-23T21:32:00-05:00,,voided,16102,1\n\
             1-3,2026-12-23T21:33:00-05:00,,sale,potatoes,0.400\n",
            "8: 16102 2; ?: potatoes 0.400 kg",
        );
    }

    #[test]
    fn sorts_baskets_by_time() {
        check(
            "basket_id,household_id,store_id,transaction_timestamp,product_id,quantity,sales_value\n\
             1,8,3,2017-01-02 18:24:46,16102,2,7.38\n\
             2,9,3,2017-01-01 09:00:00,16102,1,3.69\n",
            "9: 16102 1; 8: 16102 2",
        );
    }

    #[test]
    fn reports_invalid_rows_and_reads_the_rest() {
        check(
            "basket,household,time,item,quantity\n\
             a,8,2026-05-01 12:00,16102,1\n\
             a,8,2026-05-01 12:00,16102,0.5\n\
             a,8,2026-05-01 12:00,,1\n\
             a,8,yesterday,16102,1\n\
             a,9,2026-05-01 12:00,16102,1\n\
             ,8,2026-05-01 12:00,16102,1\n\
             a,8\n\
             a,8,2026-05-01 12:00,x,1\n\
             a,8,2026-05-01 12:00,x,many\n\
             a,8,2026-05-01 12:00,16102,4\n",
            "8: 16102 1, 16102 4; \
             bad line 3: this item is sold by the piece: '0.5' must be a whole number; \
             bad line 4: it names no item; \
             bad line 5: 'yesterday' is not a time: write one like 2026-11-27 09:00:00; \
             bad line 6: the basket 'a' began at another time or for another household; \
             bad line 7: it names no basket; \
             bad line 8: it has 2 cells, and the header has 5; \
             bad line 10: 'many' is not a quantity: write a number such as 3 or 0.455; \
             unknown x 1",
        );
    }

    #[test]
    fn a_header_without_a_needed_column_is_refused() {
        let error = read(b"basket,item\n1,16102\n", &items(), &TimeZone::UTC).unwrap_err();
        assert!(
            error.to_string().contains("no column 'quantity'"),
            "{error}"
        );
    }
}
