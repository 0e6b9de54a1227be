//! Sales and drawer counts as a table. `kind` says what a row is:
//!
//! - Of a receipt: `sale` or `return` for each line, `void` where it takes back a receipt as a whole; `tender` for
//!   each, `change`, and `signature` where a signing device signed it.
//! - Of a sale without a receipt: `suspended` or `voided` for each line that it held. What promotions and taxes
//!   would have come to is known of quotes and orders alone.
//! - Of a drawer: `count` for each kind of coin and note, or for all, and `over` or `short`.

use std::io::Write;

use catalog::CustomerId;
use money::{Currency, Money};
use sale::{Event, Line, LineTotal, Receipt, Signed, Signing};

use super::{Counted, Happened, Unpaid, bare};

/// The columns; amounts are in the store's currency, with its decimal places and no thousands signs.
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

/// By which spreadsheets know that the file is in UTF-8.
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

    pub fn end(mut self) -> std::io::Result<()> {
        self.out.flush()
    }

    /// Writes what happened, where it is in the table; whether it is.
    pub fn event(&mut self, happened: &Happened<'_>) -> csv::Result<bool> {
        match happened.event {
            Event::Completed { receipt, .. } => self.receipt(happened, receipt)?,
            Event::DrawerCounted { .. } => self.count(happened)?,
            Event::Signing {
                what: Signing::Signed { link },
                ..
            } => return self.signature(happened, link),
            _ => match happened.unpaid() {
                Some(unpaid) => self.unpaid(happened, &unpaid)?,
                None => return Ok(false),
            },
        }
        Ok(true)
    }

    fn receipt(&mut self, happened: &Happened<'_>, receipt: &Receipt) -> csv::Result<()> {
        let customer = receipt.customer.as_ref();
        let mut rows = self.rows(happened, &receipt.id, customer);
        for (line, total) in receipt.lines.iter().zip(&receipt.totals.lines) {
            let kind = match (&line.detail.returned, &receipt.detail.voids) {
                (None, _) => "sale",
                (Some(_), None) => "return",
                (Some(_), Some(_)) => "void",
            };
            rows.line(kind, line, Some(total))?;
        }
        for tender in &receipt.tenders {
            rows.paid("tender", tender.kind(), tender.amount())?;
        }
        match receipt.change.is_zero() {
            true => Ok(()),
            false => rows.paid("change", "cash", -receipt.change),
        }
    }

    fn unpaid(&mut self, happened: &Happened<'_>, unpaid: &Unpaid<'_>) -> csv::Result<()> {
        let kind = match unpaid.slip {
            Some(_) => "suspended",
            None => "voided",
        };
        let customer = unpaid.cart.customer.as_ref().map(|(id, _, _)| id);
        let mut rows = self.rows(happened, unpaid.slip.unwrap_or_default(), customer);
        for line in unpaid.cart.live_lines() {
            rows.line(kind, line, unpaid.total(line.number))?;
        }
        Ok(())
    }

    fn count(&mut self, happened: &Happened<'_>) -> csv::Result<()> {
        let mut rows = self.rows(happened, "", None);
        for Counted {
            tender,
            pieces,
            counted,
            expected,
        } in happened.counted()
        {
            for (worth, count) in pieces {
                let amount = worth.times(i64::from(*count));
                let mut cells = <[String; 15]>::default();
                cells[QUANTITY] = count.to_string();
                cells[UNIT_PRICE] = worth.to_string();
                rows.row("count", cells, Some((tender, amount)))?;
            }
            if pieces.is_empty() {
                rows.paid("count", tender, counted)?;
            }
            let over = counted - expected;
            match (over.is_zero(), over.is_negative()) {
                (true, _) => {}
                (false, false) => rows.paid("over", tender, over)?,
                (false, true) => rows.paid("short", tender, over)?,
            }
        }
        Ok(())
    }

    /// What the receipt shows, as its description; whether it is of a receipt.
    fn signature(&mut self, happened: &Happened<'_>, link: &Signed) -> csv::Result<bool> {
        let Some(id) = &link.receipt else {
            return Ok(false);
        };
        let mut cells = <[String; 15]>::default();
        cells[DESCRIPTION] = link.code();
        self.rows(happened, id, None)
            .row("signature", cells, None)?;
        Ok(true)
    }

    fn rows<'r>(
        &'r mut self,
        happened: &Happened<'_>,
        receipt: &str,
        customer: Option<&CustomerId>,
    ) -> Rows<'r, W> {
        let at = happened.at();
        let by = at.and_then(|(_, by)| by);
        Rows {
            out: &mut self.out,
            begin: [
                receipt.to_owned(),
                happened.lane.to_string(),
                happened.day().map_or(String::new(), |day| day.0),
                at.map_or(String::new(), |(at, _)| at.iso()),
                by.map_or(String::new(), ToString::to_string),
                customer.map_or(String::new(), ToString::to_string),
            ],
            currency: None,
        }
    }
}

/// The rows of one thing that happened.
struct Rows<'r, W: Write> {
    out: &'r mut csv::Writer<W>,
    begin: [String; 6],
    /// Of lines.
    currency: Option<Currency>,
}

impl<W: Write> Rows<'_, W> {
    /// Something that is of no line.
    fn paid(&mut self, kind: &str, tender: &str, amount: Money) -> csv::Result<()> {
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
        let row = self.begin.iter().chain(&kind).chain(&line).chain(&paid);
        self.out.write_record(row.map(|cell| harmless(cell)))
    }
}

/// A cell that no spreadsheet takes for a formula: one that begins like one, and is no number, gets an apostrophe.
/// Source: OWASP, CSV Injection.
fn harmless(cell: &str) -> String {
    let is_formula = cell.starts_with(['=', '+', '-', '@', '\t', '\r', '＝', '＋', '－', '＠']);
    let digits = cell.strip_prefix('-').unwrap_or(cell);
    let is_number = digits.chars().all(|c| c.is_ascii_digit() || c == '.');
    match is_formula && !is_number {
        true => format!("'{cell}"),
        false => cell.to_owned(),
    }
}

/// Places among the cells of a line.
const DESCRIPTION: usize = 3;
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
        bare(line.quantity),
        match line.quantity.unit() {
            money::Unit::Each => "each",
            unit => unit.symbol(),
        }
        .to_owned(),
        line.unit_price.to_string(),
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
    use super::harmless;

    #[test]
    fn no_cell_is_a_formula() {
        let check = |cell: &str, expected: &str| assert_eq!(harmless(cell), expected);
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
