//! Exports receipts, suspended and voided sales, and drawer operations as ARTS POSLog 6.0.0.
//!
//! Element names, order and values follow `POSLogV6.0.0.xsd`. Only totals can be negative. Other amounts are
//! unsigned, so a returned item is written as a `Return`, and refunded money as a tender of type `Refund`.
//!
//! A receipt's `SequenceNumber` is the sequence number of its journal entry, which the lane never reuses. Its
//! `TransactionID` is the receipt number, which is unique within the store.

use std::fmt::Display;
use std::io::{self, Write};

use catalog::{CustomerId, EmployeeId, RecordId};
use ledger::Seq;
use model::{
    CashPlace, DrawerEvent, Event, Line, LineTotal, LocalTime, Receipt, SaleEvent, SessionEvent,
    TaxTotal, Tender, Totals,
};
use money::{Money, Unit};
use quick_xml::Writer;
use quick_xml::events::{BytesDecl, BytesEnd, BytesStart, BytesText, Event as Xml};

use super::{RegisterEvent, Store, TenderCount, UnpaidSale, quantity_without_unit};

const NAMESPACE: &str = "http://www.nrf-arts.org/IXRetail/namespace/";

type Attributes<'a> = &'a [(&'a str, &'a str)];

/// Where, when and by whom a transaction was performed.
#[derive(Clone, Copy)]
struct Header<'a> {
    store: &'a Store,
    lane: u32,
    seq: Seq,
    at: LocalTime,
    by: Option<&'a EmployeeId>,
}

/// A streaming POSLog writer.
pub struct PosLog {
    /// The XML that has not been written to the output yet.
    xml: Writer<Vec<u8>>,
    /// The names of the open elements.
    ancestors: Vec<String>,
}

impl PosLog {
    pub fn begin() -> PosLog {
        let mut document = PosLog {
            xml: Writer::new_with_indent(Vec::new(), ' ', 1),
            ancestors: Vec::new(),
        };
        document.emit(Xml::Decl(BytesDecl::new("1.0", Some("UTF-8"), None)));

        let version = [
            ("xmlns", NAMESPACE),
            ("MajorVersion", "6"),
            ("MinorVersion", "0"),
            ("FixVersion", "0"),
        ];
        document.open_with("POSLog", &version);
        document
    }

    /// Moves the pending XML to the output.
    pub fn drain(&mut self, out: &mut dyn Write) -> io::Result<()> {
        out.write_all(&std::mem::take(self.xml.get_mut()))
    }

    pub fn finish(mut self, out: &mut dyn Write) -> io::Result<()> {
        self.close();
        self.drain(out)?;
        writeln!(out)?;
        out.flush()
    }

    /// Writes a register event if the standard can represent it, and returns whether it was written.
    pub fn write_event(&mut self, store: &Store, register_event: &RegisterEvent<'_>) -> bool {
        let Some((at, by)) = register_event.time_and_employee() else {
            return false;
        };
        let head = Header {
            store,
            lane: register_event.lane,
            seq: register_event.seq,
            at,
            by,
        };

        match register_event.event {
            Event::Sale(SaleEvent::Completed { receipt, .. }) => self.write_receipt(head, receipt),
            Event::Sale(SaleEvent::Suspended { .. } | SaleEvent::CartVoided { .. }) => {
                let Some(unpaid) = register_event.unpaid_sale() else {
                    return false;
                };
                self.write_unpaid(head, &unpaid);
            }
            Event::Session(SessionEvent::SignedIn { .. }) => {
                self.session(head, "OperatorSignOn", "StartDateTimestamp");
            }
            Event::Session(SessionEvent::SignedOut { .. }) => {
                self.session(head, "OperatorSignOff", "EndDateTimestamp");
            }
            Event::Drawer(DrawerEvent::NoSale { reason, .. }) => {
                self.open_control(head, None);
                self.text("ReasonCode", reason);
                self.text("NoSale", at.to_iso_string());
            }
            Event::Drawer(DrawerEvent::CashMoved {
                from,
                to,
                amount,
                reason,
                ..
            }) if [*from, *to].contains(&CashPlace::Drawer) => {
                self.open_control(head, Some(amount));
                self.cash((*from, *to), *amount, reason);
            }
            Event::Drawer(DrawerEvent::DrawerOpened { float, .. }) => {
                self.open_control(head, Some(float));
                self.open_as("TenderLoan", "TenderType", "Cash");
                self.open("Totals");
                self.amount("Amount", *float);
            }
            Event::Drawer(DrawerEvent::TenderDropped { kind, amount, .. }) => {
                let kind = kind.item_kind().0.properties().poslog_type;
                self.open_control(head, Some(amount));
                self.open_as("TenderPickup", "TenderType", kind);
                self.tender_amount("Totals", kind, *amount);
            }
            Event::Drawer(DrawerEvent::DrawerCounted { counted, .. }) => {
                self.open_control(head, Some(counted));
                self.open("TillSettle");
                for count in register_event.tender_counts() {
                    self.write_count(&count);
                }
            }
            // The standard has no element for other events.
            _ => return false,
        }

        // Close the transaction and everything in it. Only the root stays open.
        while self.ancestors.len() > 1 {
            self.close();
        }
        true
    }

    /// Opens a transaction that is not a sale. With an `amount`, it is a drawer operation in that currency.
    fn open_control(&mut self, head: Header<'_>, amount: Option<&Money>) {
        self.open("Transaction");
        self.write_header(head, None);
        self.optional_text("OperatorID", head.by.map(RecordId::number));
        self.optional_text("CurrencyCode", amount.map(|amount| amount.currency()));
        self.text("BeginDateTime", head.at.to_iso_string());
        self.open(match amount {
            Some(_) => "TenderControlTransaction",
            None => "ControlTransaction",
        });
    }

    fn session(&mut self, head: Header<'_>, name: &str, time_name: &str) {
        self.open_control(head, None);
        self.open(name);
        self.text(time_name, head.at.to_iso_string());
    }

    fn cash(&mut self, (from, to): (CashPlace, CashPlace), amount: Money, reason: &str) {
        let is_transfer = from.is_asset() && to.is_asset();
        let name = match (is_transfer, to == CashPlace::Drawer) {
            (true, true) => "TenderLoan",
            (true, false) => "TenderPickup",
            (false, true) => "PaidIn",
            (false, false) => "PaidOut",
        };
        self.open_as(name, "TenderType", "Cash");
        if is_transfer {
            self.open_as("Totals", "TenderType", "Cash");
        }
        self.amount("Amount", amount);
        if !reason.is_empty() {
            self.text("Reason", reason);
        }
    }

    /// Writes the drawer count for one tender, either by denomination or as a total.
    fn write_count(&mut self, of: &TenderCount<'_>) {
        let kind = of.tender.properties().poslog_type;
        for (denomination, count) in of.pieces {
            let all = denomination.times(i64::from(*count));
            let denomination = denomination.to_string();
            let piece = [
                ("TenderType", kind),
                ("Denomination", denomination.as_str()),
            ];
            self.open("TenderSummary");
            self.open_with("Ending", &piece);
            self.amount("Amount", all);
            self.text("Count", count);
            self.close();
            self.close();
        }
        let over = of.counted - of.expected;
        if !of.pieces.is_empty() && over.is_zero() {
            return;
        }
        self.open("TenderSummary");
        if of.pieces.is_empty() {
            self.tender_amount("Ending", kind, of.counted);
        }
        if !over.is_zero() {
            let name = if over.is_negative() { "Short" } else { "Over" };
            self.tender_amount(name, kind, over);
        }
        self.close()
    }

    fn tender_amount(&mut self, name: &str, kind: &str, amount: Money) {
        self.open_as(name, "TenderType", kind);
        self.amount("Amount", amount);
        self.close()
    }

    /// Writes a suspended or voided sale.
    fn write_unpaid(&mut self, head: Header<'_>, unpaid: &UnpaidSale<'_>) {
        let cart = unpaid.cart;
        self.open_as("Transaction", "TypeCode", "SaleTransaction");
        self.write_header(head, unpaid.ticket);
        self.optional_text("OperatorID", head.by.map(RecordId::number));
        if let Some(line) = cart.lines.first() {
            self.text("CurrencyCode", line.unit_price.currency());
        }
        // In POSLog, a sale abandoned before payment is "canceled". Only a paid sale is "voided".
        let status = match unpaid.ticket {
            Some(_) => "Suspended",
            None => "Canceled",
        };
        self.open_as("RetailTransaction", "TransactionStatus", status);
        let mut lines = LineItemWriter::new(self, &cart.lines);
        for line in cart.live_lines() {
            lines.item_line(line, unpaid.line_total(line.number));
        }
        lines.tenders(&cart.tenders);
        if let Some(kept) = &cart.document {
            self.totals(&kept.totals);
        }
        if let Some((customer, _)) = &cart.customer {
            self.customer(customer);
        }
        self.optional_text("Reason", unpaid.reason);
        self.close();
        self.text("BusinessDayDate", cart.day);
        self.text("BeginDateTime", cart.opened_at.to_iso_string());
        self.text("EndDateTime", head.at.to_iso_string());
    }

    fn customer(&mut self, customer: &CustomerId) {
        self.open("Customer");
        self.text("CustomerID", customer.number());
        self.close()
    }

    /// Writes the store, lane and sequence number that start every transaction.
    fn write_header(&mut self, head: Header<'_>, id: Option<&str>) {
        self.open("BusinessUnit");
        let unit = [
            ("Name", head.store.name.as_str()),
            ("TypeCode", "RetailStore"),
        ];
        self.text_with("UnitID", &unit, &head.store.number);
        self.close();
        self.text_with("WorkstationID", &[("TypeCode", "POS")], head.lane);
        self.text("SequenceNumber", head.seq);
        self.optional_text("TransactionID", id);
    }

    fn write_receipt(&mut self, head: Header<'_>, receipt: &Receipt) {
        self.open_as("Transaction", "TypeCode", kind(receipt));
        self.write_header(head, Some(&receipt.id));
        let operator = [
            ("OperatorName", receipt.cashier_name.as_str()),
            ("OperatorType", "Cashier"),
        ];
        self.text_with("OperatorID", &operator, receipt.cashier.number());
        self.text("CurrencyCode", receipt.totals.total.currency());
        self.text("ReceiptDateTime", receipt.priced_at.to_iso_string());
        self.text("ReceiptNumber", &receipt.id);
        let voids = receipt.detail.voids.as_deref();
        let status = voids.map_or("Finished", |_| "PostVoided");
        self.open_as("RetailTransaction", "TransactionStatus", status);
        let mut lines = LineItemWriter::new(self, &receipt.lines);
        for (line, total) in receipt.lines.iter().zip(&receipt.totals.lines) {
            lines.item_line(line, Some(total));
        }
        for tax in &receipt.totals.taxes {
            if !tax.amount.is_zero() {
                lines.line_item(None, |log| log.tax_group(tax));
            }
        }
        lines.tenders(&receipt.tenders);
        if !receipt.change.is_zero() {
            lines.line_item(None, |log| {
                log.tender_amount("TenderChange", "Cash", receipt.change)
            });
        }

        self.totals(&receipt.totals);
        if let Some(customer) = &receipt.customer {
            self.customer(customer);
        }
        if let Some(voids) = voids {
            self.open_as("TransactionLink", "ReasonCode", "Voided");
            self.text("TransactionID", &voids.receipt);
            self.close();
            self.text("Reason", &voids.reason.reason);
        }
        self.close();
        self.text("BusinessDayDate", receipt.day);
        self.text("BeginDateTime", receipt.opened_at.to_iso_string());
        self.text("EndDateTime", receipt.priced_at.to_iso_string());
    }

    fn totals(&mut self, totals: &Totals) {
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
            self.text_with("Total", &attributes, amount);
        }
    }

    fn emit(&mut self, event: Xml<'_>) {
        self.xml
            .write_event(event)
            .expect("writing to memory cannot fail");
    }

    fn open(&mut self, name: &str) {
        self.open_with(name, &[]);
    }

    /// Opens an element that has one attribute.
    fn open_as(&mut self, name: &str, key: &str, value: &str) {
        self.open_with(name, &[(key, value)]);
    }

    fn open_with(&mut self, name: &str, attributes: Attributes<'_>) {
        let mut start = BytesStart::new(name);
        for (key, value) in attributes {
            start.push_attribute((*key, sanitize(value).as_str()));
        }
        self.emit(Xml::Start(start));
        self.ancestors.push(name.to_owned());
    }

    /// Closes the innermost open element.
    fn close(&mut self) {
        let name = self.ancestors.pop().expect("an element is open");
        self.emit(Xml::End(BytesEnd::new(name)));
    }

    fn text(&mut self, name: &str, text: impl Display) {
        self.text_with(name, &[], text);
    }

    fn optional_text(&mut self, name: &str, text: Option<impl Display>) {
        if let Some(text) = text {
            self.text(name, text);
        }
    }

    fn text_with(&mut self, name: &str, attributes: Attributes<'_>, text: impl Display) {
        self.open_with(name, attributes);
        self.emit(Xml::Text(BytesText::new(&sanitize(&text.to_string()))));
        self.close();
    }

    /// Writes an amount without its sign.
    fn amount(&mut self, name: &str, amount: Money) {
        self.amount_with(name, amount, &[])
    }

    fn amount_with(&mut self, name: &str, amount: Money, more: Attributes<'_>) {
        let currency = amount.currency();
        let attributes = [&[("Currency", currency.code())], more].concat();
        self.text_with(name, &attributes, amount.abs())
    }
}

/// Writes the line items of a receipt. Items keep their line numbers. Deposits, taxes and tenders are
/// numbered after them.
struct LineItemWriter<'l> {
    log: &'l mut PosLog,
    number: u32,
}

impl<'l> LineItemWriter<'l> {
    fn new(log: &'l mut PosLog, lines: &[Line]) -> LineItemWriter<'l> {
        let last = lines.iter().map(|line| line.number).max();
        LineItemWriter {
            log,
            number: last.unwrap_or(0),
        }
    }

    fn line_item(&mut self, number: Option<u32>, write: impl FnOnce(&mut PosLog)) {
        let number = number.unwrap_or_else(|| {
            self.number += 1;
            self.number
        });
        self.log.open("LineItem");
        write(self.log);
        self.log.text("SequenceNumber", number);
        self.log.close()
    }

    /// Writes an item line, including its totals if they are known.
    fn item_line(&mut self, line: &Line, total: Option<&LineTotal>) {
        self.line_item(Some(line.number), |log| log.sale_or_return(line, total));
        if let Some(total) = total
            && !total.deposit.is_zero()
        {
            self.line_item(None, |log| log.write_deposit(line, total));
        }
    }

    fn tenders(&mut self, tenders: &[Tender]) {
        for tender in tenders {
            self.line_item(None, |log| log.tender(tender));
        }
    }
}

impl PosLog {
    fn sale_or_return(&mut self, line: &Line, total: Option<&LineTotal>) {
        let returned = line.detail.returned.as_deref();
        let name = if returned.is_some() { "Return" } else { "Sale" };
        self.open_as(name, "ItemType", "Stock");
        self.open("POSIdentity");
        self.text("POSItemID", &line.code);
        self.close();
        self.text("ItemID", line.item.number());
        let department = [("Level", "Department")];
        self.text_with("MerchandiseHierarchy", &department, &line.department.0);
        self.optional_text("LotNumber", line.detail.marks.lot.as_ref());
        self.text_with("Description", &[("TypeCode", "Short")], &line.description);
        let unit = unit(line);
        self.unit_price("RegularSalesUnitPrice", line.exact_price(), unit);
        self.unit_price("ActualSalesUnitPrice", line.selling_price(), unit);
        if let Some(total) = total {
            self.amount("ExtendedAmount", total.net());
            if !total.discount.is_zero() {
                self.amount("ExtendedDiscountAmount", total.discount);
            }
        }
        let quantity = if line.is_adjustment() {
            "0".to_owned()
        } else {
            quantity_without_unit(line.quantity)
        };
        self.text_with("Quantity", &[("UnitOfMeasureCode", unit)], quantity);
        self.write_modifiers(line, total);
        if let Some(total) = total {
            self.line_tax(line, total);
        }
        self.optional_text("SerialNumber", line.detail.marks.serial.as_ref());
        if let Some((receipt, number, _)) = line.receipted_return() {
            self.open_as("TransactionLink", "ReasonCode", "Return");
            self.text("TransactionID", receipt);
            self.text("LineItemSequenceNumber", number);
            self.close();
        }
        self.optional_text("ItemLink", line.detail.linked_to);
        self.text("TaxIncludedInPriceFlag", line.tax.included);
        if let Some(of) = returned {
            let method = if of.restock {
                "ReturnToStock"
            } else {
                "WriteOff"
            };
            if !line.is_adjustment() {
                self.open_as("Disposal", "Method", method);
                self.close();
            }
            self.text("Reason", &of.reason);
        }
        self.close()
    }

    fn unit_price(&mut self, name: &str, price: money::UnitPrice, unit: &str) {
        let currency = price.ceiling.currency();
        let attributes = [("Currency", currency.code()), ("UnitOfMeasureCode", unit)];
        self.text_with(name, &attributes, price.to_string().trim_start_matches('-'))
    }

    /// Writes a line's price override and promotion discounts.
    fn write_modifiers(&mut self, line: &Line, total: Option<&LineTotal>) {
        let mut number = 1;
        if let Some(set) = &line.price_override {
            self.open_as("RetailPriceModifier", "MethodCode", "PriceOverride");
            self.text("SequenceNumber", number);
            number += 1;
            self.unit_price("NewPrice", line.selling_price(), unit(line));
            self.text("ReasonCode", &set.reason);
            self.close();
        }
        let promotions = total.iter().flat_map(|total| &total.promotions);
        let promotions =
            promotions.filter(|part| part.promotion != model::PromotionTotal::LOWERED_PRICE);
        for part in promotions.filter(|part| !part.amount.is_zero()) {
            self.open_as("RetailPriceModifier", "MethodCode", "Promotion");
            self.text("SequenceNumber", number);
            number += 1;
            self.amount_with("Amount", part.amount, &[("Action", "Subtract")]);
            self.text("PromotionID", &part.promotion);
            self.text("Description", &part.name);
            self.close();
        }
    }

    fn line_tax(&mut self, line: &Line, total: &LineTotal) {
        let detail = &total.tax_detail;
        if !detail.split.is_empty() {
            for tax in &detail.split {
                self.taxes_of_category(tax);
            }
            return;
        }

        self.taxes_of_category(&TaxTotal {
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
    fn taxes_of_category(&mut self, tax: &TaxTotal) {
        if tax.parts.is_empty() {
            return self.tax_group(tax);
        }

        for part in &tax.parts {
            self.open_as("Tax", "TaxType", tax_type(tax.included));
            self.text("TaxAuthority", &part.name);
            self.tax_amounts(part.taxable, tax.included, part.amount, &part.rate);
            self.close();
        }
    }

    fn tax_group(&mut self, tax: &TaxTotal) {
        self.open_as("Tax", "TaxType", tax_type(tax.included));
        self.tax_amounts(tax.taxable, tax.included, tax.amount, &tax.rate);
        self.text_with("TaxGroupID", &[("Name", &tax.name)], &tax.tax.0);
        self.close();
    }

    fn tax_amounts(&mut self, taxable: Money, included: bool, amount: Money, rate: &money::Rate) {
        let flag = if included { "true" } else { "false" };
        let flag = [("TaxIncludedInTaxableAmountFlag", flag)];
        self.amount_with("TaxableAmount", taxable, &flag);
        self.amount("Amount", amount);
        self.text("Percent", rate.to_string().trim_end_matches('%'))
    }

    fn write_deposit(&mut self, line: &Line, total: &LineTotal) {
        let (name, kind) = match line.detail.returned {
            None => ("Sale", "Deposit"),
            Some(_) => ("Return", "DepositRefund"),
        };
        self.open_as(name, "ItemType", kind);
        self.text("ItemID", line.item.number());
        self.text_with("Description", &[("TypeCode", "Short")], &line.description);
        self.amount("ExtendedAmount", total.deposit);
        self.text("ItemLink", line.number);
        self.close()
    }

    fn tender(&mut self, tender: &Tender) {
        let amount = tender.amount();
        if tender.is_rounding() {
            // A positive rounding tender means that the customer pays less, so the total was rounded down.
            let direction = if amount.is_negative() { "Up" } else { "Down" };
            return self.amount_with("Rounding", amount, &[("RoundingDirection", direction)]);
        }
        let kind = tender.kind().properties().poslog_type;
        let code = if amount.is_negative() {
            "Refund"
        } else {
            "Sale"
        };
        self.open_with("Tender", &[("TenderType", kind), ("TypeCode", code)]);
        self.amount("Amount", amount);
        self.tender_details(tender);
        self.close()
    }

    fn tender_details(&mut self, tender: &Tender) {
        match tender {
            Tender::ForeignCash { given, rate, .. } => {
                self.open("ForeignCurrency");
                self.text("CurrencyCode", given.currency());
                self.amount("OriginalFaceAmount", *given);
                self.text("ExchangeRate", rate);
                self.close();
            }
            Tender::Voucher { number, face, .. } => {
                self.open_as("Voucher", "TypeCode", "Voucher");
                self.amount("FaceValueAmount", *face);
                self.text("SerialNumber", number.expose());
                self.close();
            }
            Tender::StoreCredit { number, .. } => {
                self.open_as("Voucher", "TypeCode", "Voucher");
                self.text("SerialNumber", number.expose());
                self.close();
            }
            Tender::GiftCard {
                number, balance, ..
            } => {
                self.open("GiftCard");
                self.text("CardNumber", number.expose());
                self.amount("CurrentBalance", *balance);
                self.close();
            }
            Tender::Card { card, .. } => {
                if let Some(cash) = card.approval.cash_back {
                    self.amount("Cashback", cash);
                }
                if let Some(code) = &card.approval.approval_code {
                    self.open("Authorization");
                    self.text("AuthorizationCode", code);
                    self.text("ReferenceNumber", &card.approval.transaction.id);
                    self.close();
                }
                if let Some(tip) = card.approval.tip {
                    self.amount("Tip", tip);
                }
                if let Some(surcharge) = tender.surcharge() {
                    // This element is an extension in our own namespace.
                    self.amount_with("Surcharge", surcharge, &[("xmlns", "urn:lanemesh:poslog")]);
                }
            }
            Tender::Account { customer, .. } | Tender::Points { customer, .. } => {
                self.open("StoreAccount");
                self.text("AccountID", customer.number());
                self.close();
            }
            Tender::Custom { kind, .. } => {
                let name = kind.custom_name().unwrap_or(kind.id());
                self.text_with("TenderName", &[("xmlns", "urn:lanemesh:poslog")], name);
            }
            Tender::Cash { .. }
            | Tender::Rounding { .. }
            | Tender::StandaloneCard { .. }
            | Tender::Check { .. }
            | Tender::Ebt { .. } => {}
        }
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

/// Removes characters that XML cannot represent.
fn sanitize(text: &str) -> String {
    let is_valid = |c: &char| !c.is_control() || matches!(c, '\t' | '\n' | '\r');
    let is_valid = |c: &char| is_valid(c) && !matches!(c, '\u{fffe}' | '\u{ffff}');
    text.chars().filter(is_valid).collect()
}
