//! Exports sales and drawer counts as CSV. The `kind` column identifies each row:
//!
//! - A receipt has a `sale` or `return` row for each line. If it reverses another receipt entirely, it has
//!   `void` rows instead. It also has a `tender` row for each tender and a `change` row.
//! - A sale without a receipt has a `suspended` or `voided` row for each line. Discounts and taxes are known
//!   only for quotes and orders.
//! - Money that a `tender` row does not show has a `tip`, `surcharge`, `cash-back`, `prepayment`, `correction` or
//!   `unpaid` row. A prepayment is reversed when its sale is resumed. A card's rows thus add up to what the bank receives.
//! - A drawer count has a `count` row for each denomination, or a single `count` row for the total. It also
//!   has an `over` or `short` row.

use std::io::{self, Write};

use catalog::{CustomerId, RecordId};
use itertools::{Itertools, chain};
use model::{Account, DrawerEvent, Event, Line, LineTotal, Receipt, TenderKind};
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

pub fn begin<W: Write>(mut out: W) -> io::Result<csv::Writer<W>> {
    out.write_all(BYTE_ORDER_MARK).map_err(csv::Error::from)?;
    let mut table = csv::Writer::from_writer(out);
    table.write_record(COLUMNS)?;
    Ok(table)
}

/// Writes the rows for an event. Returns `false` if the CSV does not include this kind of event.
pub fn write_event(
    out: &mut csv::Writer<impl Write>,
    event: &RegisterEvent<'_>,
) -> io::Result<bool> {
    let others = other_amounts(event.event);
    let mut writer;

    if let Some(receipt) = event.event.receipt() {
        writer = RowWriter::new(out, event, &receipt.id, receipt.customer.as_ref());
        writer.write_receipt(receipt)?;
    } else if let Some(unpaid) = event.unpaid_sale() {
        let customer = unpaid.cart.customer.as_ref().map(|(id, _)| id);
        writer = RowWriter::new(out, event, unpaid.ticket.unwrap_or_default(), customer);
        writer.write_unpaid(&unpaid)?;
    } else if let Event::Drawer(DrawerEvent::DrawerCounted { .. }) = event.event {
        writer = RowWriter::new(out, event, "", None);
        writer.write_count(event)?;
    } else if !others.is_empty() {
        writer = RowWriter::new(out, event, "", None);
    } else {
        return Ok(false);
    }

    for (kind, tender, amount) in others {
        writer.amount_row(kind, &tender, amount)?;
    }
    Ok(true)
}

/// Returns the kind, the tender and the amount of each row for money that is not among a receipt's tenders.
fn other_amounts(event: &Event) -> Vec<(&'static str, TenderKind, Money)> {
    let Some((dated, currency)) = event.postings().zip(event.posting_currency()) else {
        return Vec::new();
    };

    let mut rows = Vec::new();
    for posting in dated.postings.iter().filter(|it| it.amount != 0) {
        let kind = match (&posting.from, &posting.to, event) {
            (Account::Tips, ..) => "tip",
            (Account::Surcharges, ..) => "surcharge",
            (Account::Cash, Account::CardClearing(_), _) => "cash-back",
            (Account::CardClearing(_), Account::WriteOffs, _) => "unpaid",
            (Account::Prepaid(_) | Account::TakenOver, ..) => "prepayment",
            (Account::Checkout, _, Event::Drawer(_)) => "correction",
            _ => continue,
        };
        for (account, debit) in posting.debits() {
            if let Some(tender) = account.class().tender_kind(&account.name()) {
                rows.push((kind, tender, Money::from_minor(debit, currency)));
            }
        }
    }
    rows
}

fn optional_cell(value: Option<impl ToString>) -> String {
    value.map_or(String::new(), |value| value.to_string())
}

/// Writes the rows for one event.
struct RowWriter<'r, W: Write> {
    out: &'r mut csv::Writer<W>,
    common_cells: [String; 6],
    /// The currency of the item lines.
    currency: Option<Currency>,
}

impl<'r, W: Write> RowWriter<'r, W> {
    fn new(
        out: &'r mut csv::Writer<W>,
        event: &RegisterEvent<'_>,
        receipt: &str,
        customer: Option<&CustomerId>,
    ) -> Self {
        let (at, by) = event.time_and_employee().unzip();
        RowWriter {
            out,
            common_cells: [
                receipt.to_owned(),
                event.lane.to_string(),
                optional_cell(event.business_day()),
                optional_cell(at.map(|at| at.to_iso_string())),
                optional_cell(by.flatten().map(RecordId::number)),
                optional_cell(customer.map(RecordId::number)),
            ],
            currency: None,
        }
    }

    fn write_receipt(&mut self, receipt: &Receipt) -> csv::Result<()> {
        for (line, total) in receipt.lines.iter().zip(&receipt.totals.lines) {
            let kind = match (&line.detail.returned, &receipt.detail.voids) {
                (None, _) => "sale",
                (Some(_), None) => "return",
                (Some(_), Some(_)) => "void",
            };
            self.line(kind, line, Some(total))?;
        }
        for tender in &receipt.tenders {
            self.amount_row("tender", &tender.kind(), tender.amount())?;
        }
        if receipt.change.is_zero() {
            Ok(())
        } else {
            self.amount_row("change", &TenderKind::Cash, -receipt.change)
        }
    }

    fn write_unpaid(&mut self, unpaid: &UnpaidSale<'_>) -> csv::Result<()> {
        let kind = match unpaid.ticket {
            Some(_) => "suspended",
            None => "voided",
        };
        for line in unpaid.cart.live_lines() {
            self.line(kind, line, unpaid.line_total(line.number))?;
        }
        Ok(())
    }

    fn write_count(&mut self, register_event: &RegisterEvent<'_>) -> csv::Result<()> {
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
                self.row("count", cells, Some((&tender.to_string(), amount)))?;
            }
            if pieces.is_empty() {
                self.amount_row("count", &tender, counted)?;
            }
            let over = counted - expected;
            if !over.is_zero() {
                let kind = if over.is_negative() { "short" } else { "over" };
                self.amount_row(kind, &tender, over)?;
            }
        }
        Ok(())
    }

    /// Writes a row that has a tender and an amount but no item line.
    fn amount_row(&mut self, kind: &str, tender: &TenderKind, amount: Money) -> csv::Result<()> {
        let tender = tender.to_string();
        self.row(kind, Default::default(), Some((&tender, amount)))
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
        let (tender, amount) = paid.unzip();
        let currency = amount.map(Money::currency).or(self.currency);
        let paid = [
            optional_cell(tender),
            optional_cell(amount),
            optional_cell(currency),
        ];

        let row = chain!(&self.common_cells, &kind, &line, &paid);
        self.out.write_record(row.map(|cell| escape_formula(cell)))
    }
}

/// Indexes into the cells of an item line.
const QUANTITY: usize = 5;
const UNIT_PRICE: usize = 7;

fn line_cells(line: &Line, total: Option<&LineTotal>) -> [String; 15] {
    let promotions = total.iter().flat_map(|total| &total.promotions);
    let amount = |of: fn(&LineTotal) -> Money| optional_cell(total.map(of));
    [
        line.number.to_string(),
        line.item.number().to_owned(),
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
        amount(|total| total.extended),
        amount(|total| total.discount),
        promotions.map(|part| &part.promotion).join(" "),
        amount(|total| total.deposit),
        line.tax.id.to_string(),
        amount(|total| total.tax),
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
