//! Exports receipts, suspended and voided sales, and drawer operations as ARTS POSLog 6.0.0.
//!
//! Element names, order and values follow `POSLogV6.0.0.xsd`. Only totals can be negative. Other amounts are
//! unsigned, so a returned item is written as a `Return`, and refunded money as a tender of type `Refund`.
//!
//! A receipt's `SequenceNumber` is the sequence number of its journal entry, which the lane never reuses. Its
//! `TransactionID` is the receipt number, which is unique within the store.

use std::io::Write;

use catalog::{CustomerId, EmployeeId};
use ledger::Seq;
use model::{
    CashMovement, DrawerEvent, Event, Line, LineTotal, LocalTime, Receipt, SaleEvent, SessionEvent,
    TaxTotal, Tender, Totals,
};
use money::{Currency, Money, Unit};
use quick_xml::Writer;
use quick_xml::events::{BytesDecl, BytesEnd, BytesStart, BytesText, Event as Xml};

use super::{RegisterEvent, TenderCount, UnpaidSale, drawer_tender_kind, quantity_without_unit};

const NAMESPACE: &str = "http://www.nrf-arts.org/IXRetail/namespace/";
/// The prefix for values that are not in the standard's enumerations.
const EXTENSION_PREFIX: &str = "Lanemesh";

type Attributes<'a> = &'a [(&'a str, &'a str)];

/// The store, lane and journal position of an event.
pub struct Workstation<'a> {
    /// The store number assigned by head office, or else the store id.
    pub store: &'a str,
    pub store_name: &'a str,
    pub lane: u32,
    pub seq: Seq,
}

/// Where, when and by whom a non-sale transaction was performed.
#[derive(Clone, Copy)]
struct ControlHeader<'a> {
    place: &'a Workstation<'a>,
    at: LocalTime,
    by: Option<&'a EmployeeId>,
}

/// A streaming POSLog writer.
pub struct PosLog<W: Write> {
    out: Writer<W>,
}

impl<W: Write> PosLog<W> {
    pub fn begin(out: W) -> std::io::Result<PosLog<W>> {
        let mut out = Writer::new_with_indent(out, b' ', 1);
        out.write_event(Xml::Decl(BytesDecl::new("1.0", Some("UTF-8"), None)))?;
        let mut log = PosLog { out };
        let version = [
            ("xmlns", NAMESPACE),
            ("MajorVersion", "6"),
            ("MinorVersion", "0"),
            ("FixVersion", "0"),
        ];
        log.open("POSLog", &version)?;
        Ok(log)
    }

    pub fn finish(mut self) -> std::io::Result<W> {
        self.close("POSLog")?;
        let mut out = self.out.into_inner();
        out.write_all(b"\n")?;
        Ok(out)
    }

    /// Writes a register event if the standard can represent it, and returns whether it was written.
    pub fn write_event(
        &mut self,
        place: &Workstation<'_>,
        register_event: &RegisterEvent<'_>,
    ) -> std::io::Result<bool> {
        let Some((at, by)) = register_event.time_and_employee() else {
            return Ok(false);
        };
        let head = ControlHeader { place, at, by };
        match register_event.event {
            Event::Sale(SaleEvent::Completed { receipt, .. }) => {
                self.write_receipt(place, receipt)?
            }
            Event::Sale(SaleEvent::Suspended { .. } | SaleEvent::CartVoided { .. }) => {
                let Some(unpaid) = register_event.unpaid_sale() else {
                    return Ok(false);
                };
                self.write_unpaid(place, &unpaid, at, by)?;
            }
            Event::Session(SessionEvent::SignedIn { .. }) => {
                self.write_control(head, None, |log| log.session("OperatorSignOn", at))?;
            }
            Event::Session(SessionEvent::SignedOut { .. }) => {
                self.write_control(head, None, |log| log.session("OperatorSignOff", at))?;
            }
            Event::Drawer(DrawerEvent::NoSale { reason, .. }) => {
                self.write_control(head, None, |log| log.no_sale(reason, at))?;
            }
            Event::Drawer(DrawerEvent::CashMoved {
                movement,
                amount,
                reason,
                ..
            }) => {
                self.tender_control(head, *amount, |log| log.cash(*movement, *amount, reason))?;
            }
            Event::Drawer(DrawerEvent::DrawerOpened { float, .. }) => {
                self.tender_control(head, *float, |log| log.loan(*float))?;
            }
            Event::Drawer(DrawerEvent::TenderDropped { kind, amount, .. }) => {
                let kind = tender_type(drawer_tender_kind(kind));
                self.tender_control(head, *amount, |log| log.pickup(kind, *amount))?;
            }
            Event::Drawer(DrawerEvent::DrawerCounted { counted, .. }) => {
                self.tender_control(head, *counted, |log| {
                    log.open("TillSettle", &[])?;
                    for count in register_event.tender_counts() {
                        log.write_count(&count)?;
                    }
                    log.close("TillSettle")
                })?;
            }
            // The standard has no element for other events.
            _ => return Ok(false),
        }
        Ok(true)
    }

    /// Writes a transaction that is not a sale.
    fn write_control(
        &mut self,
        head: ControlHeader<'_>,
        currency: Option<Currency>,
        body: impl FnOnce(&mut Self) -> std::io::Result<()>,
    ) -> std::io::Result<()> {
        self.open("Transaction", &[])?;
        self.write_header(head.place, None)?;
        if let Some(by) = head.by {
            self.text("OperatorID", &[], &by.to_string())?;
        }
        if let Some(currency) = currency {
            self.text("CurrencyCode", &[], currency.code())?;
        }
        self.text("BeginDateTime", &[], &head.at.to_iso_string())?;
        body(self)?;
        self.close("Transaction")
    }

    /// Writes a drawer operation in the currency of `amount`.
    fn tender_control(
        &mut self,
        head: ControlHeader<'_>,
        amount: Money,
        body: impl FnOnce(&mut Self) -> std::io::Result<()>,
    ) -> std::io::Result<()> {
        self.write_control(head, Some(amount.currency()), |log| {
            log.open("TenderControlTransaction", &[])?;
            body(log)?;
            log.close("TenderControlTransaction")
        })
    }

    fn no_sale(&mut self, reason: &str, at: LocalTime) -> std::io::Result<()> {
        self.open("ControlTransaction", &[])?;
        self.text("ReasonCode", &[], reason)?;
        self.text("NoSale", &[], &at.to_iso_string())?;
        self.close("ControlTransaction")
    }

    fn loan(&mut self, float: Money) -> std::io::Result<()> {
        self.open("TenderLoan", &[("TenderType", "Cash")])?;
        self.open("Totals", &[])?;
        self.amount("Amount", float)?;
        self.close("Totals")?;
        self.close("TenderLoan")
    }

    fn pickup(&mut self, kind: &str, amount: Money) -> std::io::Result<()> {
        self.open("TenderPickup", &[("TenderType", kind)])?;
        self.tender_amount("Totals", kind, amount)?;
        self.close("TenderPickup")
    }

    fn session(&mut self, name: &str, at: LocalTime) -> std::io::Result<()> {
        self.open("ControlTransaction", &[])?;
        self.open(name, &[])?;
        let word = match name {
            "OperatorSignOn" => "StartDateTimestamp",
            _ => "EndDateTimestamp",
        };
        self.text(word, &[], &at.to_iso_string())?;
        self.close(name)?;
        self.close("ControlTransaction")
    }

    fn cash(&mut self, movement: CashMovement, amount: Money, reason: &str) -> std::io::Result<()> {
        let name = match movement {
            CashMovement::Drop => "TenderPickup",
            CashMovement::PayIn => "PaidIn",
            CashMovement::PayOut => "PaidOut",
        };
        self.open(name, &[("TenderType", "Cash")])?;
        if movement == CashMovement::Drop {
            self.open("Totals", &[("TenderType", "Cash")])?;
        }
        self.amount("Amount", amount)?;
        if !reason.is_empty() {
            self.text("Reason", &[], reason)?;
        }
        if movement == CashMovement::Drop {
            self.close("Totals")?;
        }
        self.close(name)
    }

    /// Writes the drawer count for one tender, either by denomination or as a total.
    fn write_count(&mut self, of: &TenderCount<'_>) -> std::io::Result<()> {
        let kind = tender_type(of.tender);
        for (denomination, count) in of.pieces {
            let all = denomination.times(i64::from(*count));
            let denomination = denomination.to_string();
            let count = count.to_string();
            let piece = [
                ("TenderType", kind),
                ("Denomination", denomination.as_str()),
            ];
            self.open("TenderSummary", &[])?;
            self.open("Ending", &piece)?;
            self.amount("Amount", all)?;
            self.text("Count", &[], &count)?;
            self.close("Ending")?;
            self.close("TenderSummary")?;
        }
        let over = of.counted - of.expected;
        if !of.pieces.is_empty() && over.is_zero() {
            return Ok(());
        }
        self.open("TenderSummary", &[])?;
        if of.pieces.is_empty() {
            self.tender_amount("Ending", kind, of.counted)?;
        }
        match (over.is_zero(), over.is_negative()) {
            (true, _) => {}
            (false, false) => self.tender_amount("Over", kind, over)?,
            (false, true) => self.tender_amount("Short", kind, over)?,
        }
        self.close("TenderSummary")
    }

    fn tender_amount(&mut self, name: &str, kind: &str, amount: Money) -> std::io::Result<()> {
        self.open(name, &[("TenderType", kind)])?;
        self.amount("Amount", amount)?;
        self.close(name)
    }

    /// Writes a suspended or voided sale.
    fn write_unpaid(
        &mut self,
        place: &Workstation<'_>,
        unpaid: &UnpaidSale<'_>,
        at: LocalTime,
        by: Option<&EmployeeId>,
    ) -> std::io::Result<()> {
        let cart = unpaid.cart;
        self.open("Transaction", &[("TypeCode", "SaleTransaction")])?;
        self.write_header(place, unpaid.ticket)?;
        if let Some(by) = by {
            self.text("OperatorID", &[], &by.to_string())?;
        }
        if let Some(line) = cart.lines.first() {
            let currency = line.unit_price.currency();
            self.text("CurrencyCode", &[], currency.code())?;
        }
        // In POSLog, a sale abandoned before payment is "canceled". Only a paid sale is "voided".
        let status = match unpaid.ticket {
            Some(_) => "Suspended",
            None => "Canceled",
        };
        self.open("RetailTransaction", &[("TransactionStatus", status)])?;
        let mut lines = LineItemWriter::new(self, &cart.lines);
        for line in cart.live_lines() {
            lines.item_line(line, unpaid.line_total(line.number))?;
        }
        for tender in &cart.tenders {
            lines.line_item(None, |log| log.tender(tender))?;
        }
        if let Some(kept) = &cart.document {
            self.totals(&kept.totals)?;
        }
        if let Some((customer, _)) = &cart.customer {
            self.customer(customer)?;
        }
        if let Some(reason) = unpaid.reason {
            self.text("Reason", &[], reason)?;
        }
        self.close("RetailTransaction")?;
        self.text("BusinessDayDate", &[], &cart.day.to_string())?;
        self.text("BeginDateTime", &[], &cart.opened_at.to_iso_string())?;
        self.text("EndDateTime", &[], &at.to_iso_string())?;
        self.close("Transaction")
    }

    fn customer(&mut self, customer: &CustomerId) -> std::io::Result<()> {
        self.open("Customer", &[])?;
        self.text("CustomerID", &[], &customer.to_string())?;
        self.close("Customer")
    }

    /// Writes the store, lane and sequence number that start every transaction.
    fn write_header(&mut self, place: &Workstation<'_>, id: Option<&str>) -> std::io::Result<()> {
        self.open("BusinessUnit", &[])?;
        let unit = [("Name", place.store_name), ("TypeCode", "RetailStore")];
        self.text("UnitID", &unit, place.store)?;
        self.close("BusinessUnit")?;
        self.text(
            "WorkstationID",
            &[("TypeCode", "POS")],
            &place.lane.to_string(),
        )?;
        self.text("SequenceNumber", &[], &place.seq.to_string())?;
        match id {
            Some(id) => self.text("TransactionID", &[], id),
            None => Ok(()),
        }
    }

    fn write_receipt(&mut self, place: &Workstation<'_>, receipt: &Receipt) -> std::io::Result<()> {
        let kind = kind(receipt);
        self.open("Transaction", &[("TypeCode", kind)])?;
        self.write_header(place, Some(&receipt.id))?;
        let operator = [
            ("OperatorName", receipt.cashier_name.as_str()),
            ("OperatorType", "Cashier"),
        ];
        self.text("OperatorID", &operator, &receipt.cashier.to_string())?;
        let currency = receipt.totals.total.currency();
        self.text("CurrencyCode", &[], currency.code())?;
        self.text("ReceiptDateTime", &[], &receipt.priced_at.to_iso_string())?;
        self.text("ReceiptNumber", &[], &receipt.id)?;
        let voids = receipt.detail.voids.as_deref();
        let status = voids.map_or("Finished", |_| "PostVoided");
        self.open("RetailTransaction", &[("TransactionStatus", status)])?;
        let mut lines = LineItemWriter::new(self, &receipt.lines);
        for (line, total) in receipt.lines.iter().zip(&receipt.totals.lines) {
            lines.item_line(line, Some(total))?;
        }
        lines.taxes(&receipt.totals.taxes)?;
        lines.tenders(receipt)?;
        self.totals(&receipt.totals)?;
        if let Some(customer) = &receipt.customer {
            self.customer(customer)?;
        }
        if let Some(voids) = voids {
            self.open("TransactionLink", &[("ReasonCode", "Voided")])?;
            self.text("TransactionID", &[], &voids.receipt)?;
            self.close("TransactionLink")?;
            self.text("Reason", &[], &voids.reason.reason)?;
        }
        self.close("RetailTransaction")?;
        self.text("BusinessDayDate", &[], &receipt.day.to_string())?;
        self.text("BeginDateTime", &[], &receipt.opened_at.to_iso_string())?;
        self.text("EndDateTime", &[], &receipt.priced_at.to_iso_string())?;
        self.close("Transaction")
    }

    fn totals(&mut self, totals: &Totals) -> std::io::Result<()> {
        let currency = totals.total.currency();
        let currency = currency.code();
        for (name, amount) in [
            ("TransactionGrossAmount", totals.gross),
            ("DiscountAmount", totals.discount),
            // The net amount includes deposits and any tax contained in prices.
            ("TransactionNetAmount", totals.total - totals.tax_added),
            ("TransactionTaxAmount", totals.tax_added),
            ("TransactionTaxIncluded", totals.tax_included),
            ("TransactionGrandAmount", totals.total),
        ] {
            let attributes = [("TotalType", name), ("CurrencyCode", currency)];
            self.text("Total", &attributes, &amount.to_string())?;
        }
        Ok(())
    }

    fn open(&mut self, name: &str, attributes: Attributes<'_>) -> std::io::Result<()> {
        let mut start = BytesStart::new(name);
        for (key, value) in attributes {
            start.push_attribute((*key, sanitize(value).as_str()));
        }
        self.out.write_event(Xml::Start(start))
    }

    fn close(&mut self, name: &str) -> std::io::Result<()> {
        self.out.write_event(Xml::End(BytesEnd::new(name)))
    }

    fn text(&mut self, name: &str, attributes: Attributes<'_>, text: &str) -> std::io::Result<()> {
        self.open(name, attributes)?;
        let text = sanitize(text);
        self.out.write_event(Xml::Text(BytesText::new(&text)))?;
        self.close(name)
    }

    /// Writes an amount without its sign.
    fn amount(&mut self, name: &str, amount: Money) -> std::io::Result<()> {
        self.amount_with(name, amount, &[])
    }

    fn amount_with(
        &mut self,
        name: &str,
        amount: Money,
        more: Attributes<'_>,
    ) -> std::io::Result<()> {
        let currency = amount.currency();
        let attributes = [&[("Currency", currency.code())], more].concat();
        self.text(name, &attributes, &absolute(amount).to_string())
    }
}

/// Writes the line items of a receipt. Items keep their line numbers. Deposits, taxes and tenders are
/// numbered after them.
struct LineItemWriter<'l, W: Write> {
    log: &'l mut PosLog<W>,
    number: u32,
}

impl<'l, W: Write> LineItemWriter<'l, W> {
    fn new(log: &'l mut PosLog<W>, lines: &[Line]) -> LineItemWriter<'l, W> {
        let last = lines.iter().map(|line| line.number).max();
        LineItemWriter {
            log,
            number: last.unwrap_or(0),
        }
    }

    fn line_item(
        &mut self,
        number: Option<u32>,
        write: impl FnOnce(&mut PosLog<W>) -> std::io::Result<()>,
    ) -> std::io::Result<()> {
        let number = number.unwrap_or_else(|| {
            self.number += 1;
            self.number
        });
        self.log.open("LineItem", &[])?;
        write(self.log)?;
        self.log.text("SequenceNumber", &[], &number.to_string())?;
        self.log.close("LineItem")
    }

    /// Writes an item line, including its totals if they are known.
    fn item_line(&mut self, line: &Line, total: Option<&LineTotal>) -> std::io::Result<()> {
        self.line_item(Some(line.number), |log| log.sale_or_return(line, total))?;
        match total.filter(|total| !total.deposit.is_zero()) {
            Some(total) => self.line_item(None, |log| log.write_deposit(line, total)),
            None => Ok(()),
        }
    }

    fn taxes(&mut self, taxes: &[TaxTotal]) -> std::io::Result<()> {
        for tax in taxes.iter().filter(|tax| !tax.amount.is_zero()) {
            self.line_item(None, |log| {
                log.open("Tax", &[("TaxType", tax_type(tax.included))])?;
                log.tax_amounts(None, tax.taxable, tax.included, tax.amount, &tax.rate)?;
                log.text("TaxGroupID", &[("Name", &tax.name)], &tax.tax.0)?;
                log.close("Tax")
            })?;
        }
        Ok(())
    }

    fn tenders(&mut self, receipt: &Receipt) -> std::io::Result<()> {
        for tender in &receipt.tenders {
            self.line_item(None, |log| log.tender(tender))?;
        }
        if receipt.change.is_zero() {
            return Ok(());
        }
        self.line_item(None, |log| {
            log.open("TenderChange", &[("TenderType", "Cash")])?;
            log.amount("Amount", receipt.change)?;
            log.close("TenderChange")
        })
    }
}

impl<W: Write> PosLog<W> {
    fn sale_or_return(&mut self, line: &Line, total: Option<&LineTotal>) -> std::io::Result<()> {
        let returned = line.detail.returned.as_deref();
        let name = if returned.is_some() { "Return" } else { "Sale" };
        self.open(name, &[("ItemType", "Stock")])?;
        self.open("POSIdentity", &[])?;
        self.text("POSItemID", &[], &line.code)?;
        self.close("POSIdentity")?;
        self.text("ItemID", &[], &line.item.0)?;
        let department = [("Level", "Department")];
        self.text("MerchandiseHierarchy", &department, &line.department.0)?;
        if let Some(lot) = &line.detail.marks.lot {
            self.text("LotNumber", &[], lot)?;
        }
        self.text("Description", &[("TypeCode", "Short")], &line.description)?;
        let unit = unit(line);
        self.unit_price("RegularSalesUnitPrice", line.exact_price(), unit)?;
        self.unit_price("ActualSalesUnitPrice", line.exact_price(), unit)?;
        if let Some(total) = total {
            self.amount("ExtendedAmount", total.net())?;
            if !total.discount.is_zero() {
                self.amount("ExtendedDiscountAmount", total.discount)?;
            }
        }
        let quantity = quantity_without_unit(line.quantity);
        self.text("Quantity", &[("UnitOfMeasureCode", unit)], &quantity)?;
        self.write_modifiers(line, total)?;
        if let Some(total) = total {
            self.line_tax(line, total)?;
        }
        if let Some(serial) = &line.detail.marks.serial {
            self.text("SerialNumber", &[], serial)?;
        }
        if let Some((receipt, number, _)) = line.receipted_return() {
            self.open("TransactionLink", &[("ReasonCode", "Return")])?;
            self.text("TransactionID", &[], receipt)?;
            self.text("LineItemSequenceNumber", &[], &number.to_string())?;
            self.close("TransactionLink")?;
        }
        if let Some(with) = line.detail.linked_to {
            self.text("ItemLink", &[], &with.to_string())?;
        }
        let included = if line.tax.included { "true" } else { "false" };
        self.text("TaxIncludedInPriceFlag", &[], included)?;
        if let Some(of) = returned {
            let method = if of.restock {
                "ReturnToStock"
            } else {
                "WriteOff"
            };
            self.open("Disposal", &[("Method", method)])?;
            self.close("Disposal")?;
            self.text("Reason", &[], &of.reason)?;
        }
        self.close(name)
    }

    fn unit_price(
        &mut self,
        name: &str,
        price: money::UnitPrice,
        unit: &str,
    ) -> std::io::Result<()> {
        let currency = price.ceiling.currency();
        let attributes = [("Currency", currency.code()), ("UnitOfMeasureCode", unit)];
        self.text(name, &attributes, price.to_string().trim_start_matches('-'))
    }

    /// Writes a line's price override and promotion discounts.
    fn write_modifiers(&mut self, line: &Line, total: Option<&LineTotal>) -> std::io::Result<()> {
        let mut number = 0;
        let mut next = || {
            number += 1;
            number.to_string()
        };
        if let Some(set) = &line.price_override {
            self.open("RetailPriceModifier", &[("MethodCode", "PriceOverride")])?;
            self.text("SequenceNumber", &[], &next())?;
            self.unit_price("NewPrice", line.exact_price(), unit(line))?;
            self.text("ReasonCode", &[], &set.reason)?;
            self.close("RetailPriceModifier")?;
        }
        let promotions = total.iter().flat_map(|total| &total.promotions);
        for part in promotions.filter(|part| !part.amount.is_zero()) {
            self.open("RetailPriceModifier", &[("MethodCode", "Promotion")])?;
            self.text("SequenceNumber", &[], &next())?;
            self.amount_with("Amount", part.amount, &[("Action", "Subtract")])?;
            self.text("PromotionID", &[], &part.promotion)?;
            self.text("Description", &[], &part.name)?;
            self.close("RetailPriceModifier")?;
        }
        Ok(())
    }

    fn line_tax(&mut self, line: &Line, total: &LineTotal) -> std::io::Result<()> {
        let detail = &total.tax_detail;
        if !detail.split.is_empty() {
            return detail
                .split
                .iter()
                .try_for_each(|tax| self.taxes_of_category(tax));
        }
        self.taxes_of_category(&model::TaxTotal {
            tax: line.tax.id.clone(),
            name: line.tax.name.clone(),
            rate: line.tax.rate,
            included: line.tax.included,
            taxable: total.taxable_amount(),
            amount: total.tax,
            exempt: detail.exempt,
            parts: detail.parts.clone(),
        })
    }

    /// Writes a line's tax in one category, with one element per authority.
    fn taxes_of_category(&mut self, tax: &model::TaxTotal) -> std::io::Result<()> {
        let kind = [("TaxType", tax_type(tax.included))];
        if tax.parts.is_empty() {
            self.open("Tax", &kind)?;
            self.tax_amounts(None, tax.taxable, tax.included, tax.amount, &tax.rate)?;
            self.text("TaxGroupID", &[("Name", &tax.name)], &tax.tax.0)?;
            return self.close("Tax");
        }
        for part in &tax.parts {
            self.open("Tax", &kind)?;
            let authority = Some(part.name.as_str());
            self.tax_amounts(
                authority,
                part.taxable,
                tax.included,
                part.amount,
                &part.rate,
            )?;
            self.close("Tax")?;
        }
        Ok(())
    }

    fn tax_amounts(
        &mut self,
        authority: Option<&str>,
        taxable: Money,
        included: bool,
        amount: Money,
        rate: &money::Rate,
    ) -> std::io::Result<()> {
        if let Some(authority) = authority {
            self.text("TaxAuthority", &[], authority)?;
        }
        let flag = if included { "true" } else { "false" };
        let flag = [("TaxIncludedInTaxableAmountFlag", flag)];
        self.amount_with("TaxableAmount", taxable, &flag)?;
        self.amount("Amount", amount)?;
        self.text("Percent", &[], rate.to_string().trim_end_matches('%'))
    }

    fn write_deposit(&mut self, line: &Line, total: &LineTotal) -> std::io::Result<()> {
        let (name, kind) = match line.detail.returned {
            None => ("Sale", "Deposit"),
            Some(_) => ("Return", "DepositRefund"),
        };
        self.open(name, &[("ItemType", kind)])?;
        self.text("ItemID", &[], &line.item.0)?;
        self.text("Description", &[("TypeCode", "Short")], &line.description)?;
        self.amount("ExtendedAmount", total.deposit)?;
        self.text("ItemLink", &[], &line.number.to_string())?;
        self.close(name)
    }

    fn tender(&mut self, tender: &Tender) -> std::io::Result<()> {
        let amount = tender.amount();
        if let Tender::Rounding { .. } = tender {
            // A positive rounding tender means that the customer pays less, so the total was rounded down.
            let direction = if amount.is_negative() { "Up" } else { "Down" };
            return self.amount_with("Rounding", amount, &[("RoundingDirection", direction)]);
        }
        let own = format!("{EXTENSION_PREFIX}:StoreCredit");
        let points = format!("{EXTENSION_PREFIX}:Points");
        let custom = format!("{EXTENSION_PREFIX}:Custom");
        let kind = match tender {
            Tender::Cash { .. } | Tender::Rounding { .. } | Tender::ForeignCash { .. } => "Cash",
            Tender::Voucher { .. } => "Voucher",
            Tender::Check { .. } => "Check",
            Tender::Ebt { .. } => "FoodStamps",
            Tender::StoreCredit { .. } => &own,
            Tender::GiftCard { .. } => "GiftCard",
            Tender::Points { .. } => &points,
            Tender::Account { .. } => "CustomerAccount",
            Tender::Card { .. } | Tender::StandaloneCard { .. } => "CreditDebit",
            Tender::Custom { .. } => &custom,
        };
        let code = if amount.is_negative() {
            "Refund"
        } else {
            "Sale"
        };
        self.open("Tender", &[("TenderType", kind), ("TypeCode", code)])?;
        self.amount("Amount", amount)?;
        self.tender_details(tender)?;
        self.close("Tender")
    }

    fn tender_details(&mut self, tender: &Tender) -> std::io::Result<()> {
        match tender {
            Tender::ForeignCash { given, rate, .. } => {
                self.open("ForeignCurrency", &[])?;
                self.text("CurrencyCode", &[], given.currency().code())?;
                self.amount("OriginalFaceAmount", *given)?;
                self.text("ExchangeRate", &[], rate)?;
                self.close("ForeignCurrency")?;
            }
            Tender::Voucher { number, face, .. } => {
                self.open("Voucher", &[("TypeCode", "Voucher")])?;
                self.amount("FaceValueAmount", *face)?;
                self.text("SerialNumber", &[], number.expose())?;
                self.close("Voucher")?;
            }
            Tender::StoreCredit { number, .. } => {
                self.open("Voucher", &[("TypeCode", "Voucher")])?;
                self.text("SerialNumber", &[], number.expose())?;
                self.close("Voucher")?;
            }
            Tender::GiftCard {
                number, balance, ..
            } => {
                self.open("GiftCard", &[])?;
                self.text("CardNumber", &[], number.expose())?;
                self.amount("CurrentBalance", *balance)?;
                self.close("GiftCard")?;
            }
            Tender::Card { card, .. } => {
                if let Some(cash) = card.approval.cash_back {
                    self.amount("Cashback", cash)?;
                }
                if let Some(code) = &card.approval.approval_code {
                    self.open("Authorization", &[])?;
                    self.text("AuthorizationCode", &[], code)?;
                    self.text("ReferenceNumber", &[], &card.approval.transaction.id)?;
                    self.close("Authorization")?;
                }
                if let Some(tip) = card.approval.tip {
                    self.amount("Tip", tip)?;
                }
                if let Some(surcharge) = tender.surcharge() {
                    // This element is an extension in our own namespace.
                    self.amount_with("Surcharge", surcharge, &[("xmlns", "urn:lanemesh:poslog")])?;
                }
            }
            Tender::Account { customer, .. } | Tender::Points { customer, .. } => {
                self.open("StoreAccount", &[])?;
                self.text("AccountID", &[], &customer.to_string())?;
                self.close("StoreAccount")?;
            }
            Tender::Custom { kind, .. } => {
                let name = model::custom_tender_name(kind).unwrap_or(kind);
                self.text("TenderName", &[("xmlns", "urn:lanemesh:poslog")], name)?;
            }
            Tender::Cash { .. }
            | Tender::Rounding { .. }
            | Tender::StandaloneCard { .. }
            | Tender::Check { .. }
            | Tender::Ebt { .. } => {}
        }
        Ok(())
    }
}

/// Returns the POSLog tender type for a tender in the drawer.
fn tender_type(tender: &str) -> &'static str {
    match tender {
        "check" => "Check",
        "voucher" => "Voucher",
        _ => "Cash",
    }
}

/// Returns the POSLog transaction type of a receipt.
fn kind(receipt: &Receipt) -> &'static str {
    let returned = receipt.lines.iter().filter(|l| l.detail.returned.is_some());
    match returned.count() {
        0 => "SaleTransaction",
        all if all == receipt.lines.len() => "ReturnTransaction",
        _ => "ExchangeTransaction",
    }
}

fn tax_type(included: bool) -> &'static str {
    if included { "VAT" } else { "Sales" }
}

fn unit(line: &Line) -> &'static str {
    match line.quantity.unit() {
        Unit::Each => "EA",
        Unit::Kilogram => "KGM",
        Unit::Pound => "LBR",
        Unit::Meter => "MTR",
        Unit::Liter => "LTR",
        Unit::Hour => "Hours",
    }
}

fn absolute(amount: Money) -> Money {
    if amount.is_negative() {
        -amount
    } else {
        amount
    }
}

/// Removes characters that XML cannot represent.
fn sanitize(text: &str) -> String {
    let is_valid = |c: &char| !c.is_control() || matches!(c, '\t' | '\n' | '\r');
    let is_valid = |c: &char| is_valid(c) && !matches!(c, '\u{fffe}' | '\u{ffff}');
    text.chars().filter(is_valid).collect()
}
