//! Exports sales and drawer counts as CSV. The `kind` column identifies each row:
//!
//! - A receipt has a `sale` or `return` row for each line. If it reverses another receipt entirely, it has
//!   `void` rows instead. It also has a `tender` row for each tender and a `change` row.
//! - A sale without a receipt has a `suspended` or `voided` row for each line. Discounts and taxes are known
//!   only for quotes and orders.
//! - A drawer count has a `count` row for each denomination, or a single `count` row for the total. It also
//!   has an `over` or `short` row.

use std::io::Write;

use catalog::CustomerId;
use model::{DrawerEvent, Event, Line, LineTotal, Receipt, SaleEvent};
use money::{Currency, Money};
use reports::accounting::escape_formula;

use super::{RegisterEvent, TenderCount, UnpaidSale, quantity_without_unit};

/// The CSV columns. Amounts are in the store's currency. They use that currency's number of decimal places
/// and have no thousands separators.
const COLUMNS: [&str; 25] = [
    "receipt",
    "lane",
    "business_day",
    "time",
    "cashier",
    "customer",
    "kind",
    "line",
    "item",
    "code",
    "description",
    "department",
    "quantity",
    "unit",
    "unit_price",
    "extended",
    "discount",
    "promotions",
    "deposit",
    "tax",
    "tax_amount",
    "tax_included",
    "tender",
    "amount",
    "currency",
];

/// Tells spreadsheets that the file is UTF-8.
const BYTE_ORDER_MARK: &[u8] = "\u{feff}".as_bytes();

pub struct CsvTable<W: Write> {
    out: csv::Writer<W>,
}

impl<W: Write> CsvTable<W> {
    pub fn begin(mut out: W) -> csv::Result<CsvTable<W>> {
        out.write_all(BYTE_ORDER_MARK)?;
        let mut out = csv::Writer::from_writer(out);
        out.write_record(COLUMNS)?;
        Ok(CsvTable { out })
    }

    pub fn finish(mut self) -> std::io::Result<()> {
        self.out.flush()
    }

    /// Writes the rows for an event. Returns `false` if the CSV does not include this kind of event.
    pub fn write_event(&mut self, register_event: &RegisterEvent<'_>) -> csv::Result<bool> {
        match register_event.event {
            Event::Sale(SaleEvent::Completed { receipt, .. }) => {
                self.write_receipt(register_event, receipt)?
            }
            Event::Drawer(DrawerEvent::DrawerCounted { .. }) => self.write_count(register_event)?,
            _ => match register_event.unpaid_sale() {
                Some(unpaid) => self.write_unpaid(register_event, &unpaid)?,
                None => return Ok(false),
            },
        }
        Ok(true)
    }

    fn write_receipt(
        &mut self,
        register_event: &RegisterEvent<'_>,
        receipt: &Receipt,
    ) -> csv::Result<()> {
        let customer = receipt.customer.as_ref();
        let mut rows = self.rows(register_event, &receipt.id, customer);
        for (line, total) in receipt.lines.iter().zip(&receipt.totals.lines) {
            let kind = match (&line.detail.returned, &receipt.detail.voids) {
                (None, _) => "sale",
                (Some(_), None) => "return",
                (Some(_), Some(_)) => "void",
            };
            rows.line(kind, line, Some(total))?;
        }
        for tender in &receipt.tenders {
            rows.amount_row("tender", tender.kind(), tender.amount())?;
        }
        if receipt.change.is_zero() {
            Ok(())
        } else {
            rows.amount_row("change", "cash", -receipt.change)
        }
    }

    fn write_unpaid(
        &mut self,
        register_event: &RegisterEvent<'_>,
        unpaid: &UnpaidSale<'_>,
    ) -> csv::Result<()> {
        let kind = match unpaid.ticket {
            Some(_) => "suspended",
            None => "voided",
        };
        let customer = unpaid.cart.customer.as_ref().map(|(id, _)| id);
        let mut rows = self.rows(register_event, unpaid.ticket.unwrap_or_default(), customer);
        for line in unpaid.cart.live_lines() {
            rows.line(kind, line, unpaid.line_total(line.number))?;
        }
        Ok(())
    }

    fn write_count(&mut self, register_event: &RegisterEvent<'_>) -> csv::Result<()> {
        let mut rows = self.rows(register_event, "", None);
        for TenderCount {
            tender,
            pieces,
            counted,
            expected,
        } in register_event.tender_counts()
        {
            for (denomination, count) in pieces {
                let amount = denomination.times(i64::from(*count));
                let mut cells = <[String; 15]>::default();
                cells[QUANTITY] = count.to_string();
                cells[UNIT_PRICE] = denomination.to_string();
                rows.row("count", cells, Some((tender, amount)))?;
            }
            if pieces.is_empty() {
                rows.amount_row("count", tender, counted)?;
            }
            let over = counted - expected;
            match (over.is_zero(), over.is_negative()) {
                (true, _) => {}
                (false, false) => rows.amount_row("over", tender, over)?,
                (false, true) => rows.amount_row("short", tender, over)?,
            }
        }
        Ok(())
    }

    fn rows<'r>(
        &'r mut self,
        register_event: &RegisterEvent<'_>,
        receipt: &str,
        customer: Option<&CustomerId>,
    ) -> RowWriter<'r, W> {
        let at = register_event.time_and_employee();
        let by = at.and_then(|(_, by)| by);
        RowWriter {
            out: &mut self.out,
            common_cells: [
                receipt.to_owned(),
                register_event.lane.to_string(),
                register_event
                    .business_day()
                    .map_or(String::new(), |day| day.to_string()),
                at.map_or(String::new(), |(at, _)| at.to_iso_string()),
                by.map_or(String::new(), ToString::to_string),
                customer.map_or(String::new(), ToString::to_string),
            ],
            currency: None,
        }
    }
}

/// Writes the rows for one event.
struct RowWriter<'r, W: Write> {
    out: &'r mut csv::Writer<W>,
    common_cells: [String; 6],
    /// The currency of the item lines.
    currency: Option<Currency>,
}

impl<W: Write> RowWriter<'_, W> {
    /// Writes a row that has a tender and an amount but no item line.
    fn amount_row(&mut self, kind: &str, tender: &str, amount: Money) -> csv::Result<()> {
        self.row(kind, Default::default(), Some((tender, amount)))
    }

    fn line(&mut self, kind: &str, line: &Line, total: Option<&LineTotal>) -> csv::Result<()> {
        self.currency = Some(line.unit_price.currency());
        self.row(kind, line_cells(line, total), None)
    }

    fn row(
        &mut self,
        kind: &str,
        line: [String; 15],
        paid: Option<(&str, Money)>,
    ) -> csv::Result<()> {
        let kind = [kind.to_owned()];
        let currency = paid.map(|(_, amount)| amount.currency()).or(self.currency);
        let paid = [
            paid.map_or("", |(tender, _)| tender).to_owned(),
            paid.map_or(String::new(), |(_, amount)| amount.to_string()),
            currency.map_or(String::new(), |currency| currency.code().to_owned()),
        ];
        let row = self
            .common_cells
            .iter()
            .chain(&kind)
            .chain(&line)
            .chain(&paid);
        self.out.write_record(row.map(|cell| escape_formula(cell)))
    }
}

/// Indexes into the cells of an item line.
const QUANTITY: usize = 5;
const UNIT_PRICE: usize = 7;

fn line_cells(line: &Line, total: Option<&LineTotal>) -> [String; 15] {
    let promotions = total.iter().flat_map(|total| &total.promotions);
    let promotions: Vec<&str> = promotions.map(|p| p.promotion.as_str()).collect();
    let amount = |of: &dyn Fn(&LineTotal) -> Money| {
        total.map_or(String::new(), |total| of(total).to_string())
    };
    [
        line.number.to_string(),
        line.item.to_string(),
        line.code.clone(),
        line.description.clone(),
        line.department.to_string(),
        quantity_without_unit(line.quantity),
        match line.quantity.unit() {
            money::Unit::Each => "each",
            unit => unit.symbol(),
        }
        .to_owned(),
        line.exact_price().to_string(),
        amount(&|total| total.extended),
        amount(&|total| total.discount),
        promotions.join(" "),
        amount(&|total| total.deposit),
        line.tax.id.to_string(),
        amount(&|total| total.tax),
        line.tax.included.to_string(),
    ]
}

#[cfg(test)]
mod tests {
    use super::escape_formula;

    #[test]
    fn no_cell_is_a_formula() {
        let check = |cell: &str, expected: &str| assert_eq!(escape_formula(cell), expected);
        check("=HYPERLINK(\"http://x\")", "'=HYPERLINK(\"http://x\")");
        check("+1+cmd|' /C calc'!A0", "'+1+cmd|' /C calc'!A0");
        check("-2+3", "'-2+3");
        check("@SUM(A1)", "'@SUM(A1)");
        check("\t=1", "'\t=1");
        check("-1.99", "-1.99");
        check("Milk = 1 l", "Milk = 1 l");
        check("", "");
    }
}
