//! The layout of a receipt.

use std::collections::BTreeMap;

use catalog::{Locale, RecordId, Settings, TaxId};
use i18n::printout;
use itertools::{Itertools, chain};
use model::{
    CardApproval, CardPayment, Line, OverrideReason, Receipt, ReturnBasis, Returner, Row, Rows,
    TaxTotal, Tender, Terms, Totals,
};
use money::{Money, Rate, Unit};

use crate::document::Label;
use crate::{Bitmap, Block, Document, DocumentTitle, Emphasis};

/// Whether a receipt is the original or a reprint.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum PrintKind {
    #[default]
    Original,
    /// Marked as a reprint, so that it cannot be mistaken for a second sale.
    Reprint,
}

/// The store's receipt design.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ReceiptStyle {
    /// The rows printed below the store's name.
    pub address: Vec<String>,
    /// The text at the end of the receipt. Empty for no footer.
    pub footer: String,
    /// The image printed above the store's name.
    pub logo: Option<Bitmap>,
    /// The text to print as a QR code below the footer. If empty, no QR code is printed. `{receipt}` is
    /// replaced with the receipt's barcode text.
    pub qr: String,
    pub locale: Locale,
    pub kind: PrintKind,
}

/// Builds the receipt style from the store's settings.
pub fn receipt_style(settings: Settings, kind: PrintKind) -> ReceiptStyle {
    // The logo was validated before the settings took effect, so this fails only if there is none.
    let logo = Bitmap::from_base64(&settings.receipt_logo).ok();
    ReceiptStyle {
        locale: settings.locale(),
        address: settings.receipt_header(),
        footer: settings.receipt_footer,
        logo,
        qr: settings.receipt_qr,
        kind,
    }
}

/// The letters that link each line to its row in the tax table.
type TaxLetters = BTreeMap<(TaxId, Rate, bool, bool), char>;

/// Lays out a receipt. The same receipt and style always give the same document.
pub fn receipt_document(receipt: &Receipt, style: &ReceiptStyle) -> Document {
    let mut writer = ReceiptWriter::new(Document::new(style.locale), &receipt.totals);
    writer.write_header(receipt, style);
    writer.write_items(&receipt.rows(), &receipt.totals);
    writer.write_tenders(receipt);
    writer.doc.push(Block::Rule);
    writer.write_taxes(&receipt.totals, &receipt.detail.terms);
    writer.write_footer(receipt, style);
    writer.doc
}

/// Lays out a receipt, quote or order.
pub(crate) struct ReceiptWriter {
    pub(crate) doc: Document,
    locale: Locale,
    tax_letters: TaxLetters,
}

impl ReceiptWriter {
    /// Creates a writer that appends to `doc` and takes its tax letters from `totals`.
    pub(crate) fn new(doc: Document, totals: &Totals) -> ReceiptWriter {
        ReceiptWriter {
            locale: doc.locale(),
            tax_letters: listed_taxes(totals).map(tax_key).zip('A'..='Z').collect(),
            doc,
        }
    }

    /// Writes the rows and the sale's offers, followed by the totals.
    pub(crate) fn write_items(&mut self, rows: &Rows, totals: &Totals) {
        self.doc.push(Block::Rule);
        for row in &rows.rows {
            self.write_row(row);
        }
        for offer in &rows.offers {
            let label = offer.label(self.locale);
            self.write_amount(&label, -offer.amount);
        }

        self.doc.push(Block::Rule);
        for (label, amount) in subtotals(totals) {
            self.write_amount(label, amount);
        }
        let label = total_label(totals.total, self.locale);
        self.write_emphasized_amount(Emphasis::Tall, &label, totals.total);
    }

    /// Writes an indented row with details about the row above.
    fn write_detail(&mut self, text: impl std::fmt::Display) {
        self.doc.push_pair(&format!("  {text}"), "");
    }

    /// Writes a label and an amount, leaving the tax letter column blank.
    pub(crate) fn write_emphasized_amount(
        &mut self,
        emphasis: Emphasis,
        label: impl Label,
        amount: Money,
    ) {
        let amount = format!("{}  ", self.locale.format_amount(amount));
        self.doc.push_columns(emphasis, label, &amount);
    }

    pub(crate) fn write_amount(&mut self, label: impl Label, amount: Money) {
        self.write_emphasized_amount(Emphasis::Plain, label, amount);
    }

    fn write_header(&mut self, receipt: &Receipt, style: &ReceiptStyle) {
        let doc = &mut self.doc;
        let locale = self.locale;
        write_store_header(doc, receipt, style);
        if receipt.detail.training {
            write_training_banner(doc);
            doc.push(Block::Blank);
        }
        if style.kind == PrintKind::Reprint {
            doc.push_heading(printout::REPRINT);
            doc.push(Block::Blank);
        }
        write_void_notice(doc, receipt, locale);
        write_receipt_number(doc, receipt);
        doc.push_pair(
            &printout::Cashier {
                name: &receipt.cashier_name,
            }
            .localize(locale),
            &receipt.lane_name,
        );
        if let Some(customer) = &receipt.customer {
            let label = printout::Customer { customer: "" }.localize(locale);
            doc.push_pair(label.trim_end(), customer.number());
        }
        if let Some(reference) = &receipt.reference {
            doc.push_pair(printout::REFERENCE, reference);
        }
        if let Some(certificate) = &receipt.detail.terms.customer_snapshot.exemption {
            doc.push_pair(printout::TAX_EXEMPTION, certificate);
        }
    }

    /// Writes one row with its description, quantity, price, offers and deposit.
    fn write_row(&mut self, row: &Row) {
        let locale = self.locale;
        let line = &row.line;
        let key = (
            line.tax.id.clone(),
            line.tax.rate,
            line.tax.included,
            row.is_tax_exempt,
        );
        let letter = self.tax_letters.get(&key).copied().unwrap_or(' ');
        let extended = format!("{} {letter}", locale.format_amount(row.extended));
        self.doc.push_pair(&line.description, &extended);
        let quantity = locale.format_decimal(line.quantity);
        let price = locale.format_amount(line.exact_price());
        match line.quantity.unit() {
            Unit::Each if line.quantity.pieces() == Some(1) && line.detail.price_excess == 0 => {}
            Unit::Each => self.write_detail(format!("{quantity} × {price}")),
            unit => self.write_detail(format!("{quantity} × {price} /{}", unit.symbol())),
        }
        self.write_line_details(line);
        for offer in &row.offers {
            let label = format!("  {}", offer.label(locale));
            self.write_amount(&label, -offer.amount);
        }
        if !row.deposit.is_zero()
            && let Some(deposit) = line.deposit
        {
            let each = locale.format_amount(deposit);
            let label = printout::DepositOf { quantity, each }.localize(locale);
            self.write_amount(&format!("  {label}"), row.deposit);
        }
    }

    /// Writes the optional details of a line.
    fn write_line_details(&mut self, line: &Line) {
        let locale = self.locale;
        let detail = &line.detail;
        if detail.tare_grams != 0 {
            let grams = detail.tare_grams;
            self.write_detail(printout::LessTare { grams }.localize(locale));
        }
        if let Some(number) = &detail.marks.serial {
            self.write_detail(printout::Serial { number }.localize(locale));
        }
        if let Some(code) = &detail.marks.add_on {
            self.write_detail(printout::AddOn { code }.localize(locale));
        }
        if let Some(number) = &detail.gift_card {
            self.write_detail(match detail.returned {
                None => printout::LoadedOnto { number }.localize(locale),
                Some(_) => printout::DeductedFrom { number }.localize(locale),
            });
        }
        if let Some(OverrideReason { by, reason }) = &line.price_override {
            self.write_detail(printout::PriceSetBy { by, reason }.localize(locale));
        }
        if let Some(of) = &detail.returned {
            self.write_detail(match &of.basis {
                ReturnBasis::Receipted { receipt, .. } => {
                    printout::Returned { receipt }.localize(locale)
                }
                ReturnBasis::Adjustment { receipt, .. } => {
                    printout::Adjusted { receipt }.localize(locale)
                }
                ReturnBasis::Unreceipted(unreceipted)
                    if unreceipted.from == Returner::BottleReturn =>
                {
                    printout::DEPOSIT_REFUND.localize(locale).to_owned()
                }
                ReturnBasis::Unreceipted(_) => {
                    printout::RETURNED_WITHOUT.localize(locale).to_owned()
                }
            });
        }
        if let Some(OverrideReason { by, reason }) = &detail.tax_override {
            self.write_detail(printout::TaxSetBy { by, reason }.localize(locale));
        }
        for note in &detail.notes {
            self.write_detail(note);
        }
    }

    fn write_tenders(&mut self, receipt: &Receipt) {
        let locale = self.locale;
        for (index, tender) in receipt.tenders.iter().enumerate() {
            self.write_amount(tender.kind().localize(locale), tender.amount());
            if let Some(detail) = tender_detail(tender, locale) {
                self.write_detail(detail);
            }
            for (_, left) in receipt
                .detail
                .credit_left
                .iter()
                .filter(|(of, _)| *of == index)
            {
                let amount = locale.format_amount(*left);
                self.write_detail(printout::CreditLeft { amount }.localize(locale));
            }
            if let Tender::Card { amount, card } = tender {
                self.write_card_details(card, tender.surcharge(), amount.is_negative());
            }
        }
        self.write_emphasized_amount(Emphasis::Bold, printout::CHANGE, receipt.change);
        if let Some(owed) = owed_after(receipt) {
            self.write_amount(printout::ACCOUNT_BALANCE, owed);
        }

        let saved = receipt.totals.discount;
        // A return reverses the savings, so the amount can be negative. Show only actual savings.
        if saved.minor() > 0 {
            let amount = locale.format_amount(saved);
            let saved = printout::Saved { amount }.localize(locale);
            self.doc.push(Block::Blank);
            self.doc.push_heading(&saved);
        }
        let points = receipt.totals.points_total();
        if points != 0 {
            let earned = printout::PointsEarned { points }.localize(locale);
            self.doc.push_centered(&earned);
        }
        if receipt.detail.training {
            return;
        }

        for coupon in &receipt.detail.coupons_printed {
            self.doc.push(Block::Blank);
            self.doc.push_heading(printout::NEXT_COUPON);
            if let Some(day) = coupon.until {
                let until = printout::CouponUntil { day }.localize(locale);
                self.doc.push_centered(&until);
            }
            // Print the coupon code as a QR code too. On most rolls, the code is too long for a barcode, so
            // the barcode block falls back to text.
            let code = coupon.to_presented().to_string();
            self.doc.push(Block::Qr(code.clone()));
            self.doc.push(Block::Barcode(code));
        }
    }

    /// Writes the approval of a card payment, and any tip, surcharge or cash back.
    fn write_card_details(
        &mut self,
        card: &CardPayment,
        surcharge: Option<Money>,
        is_refund: bool,
    ) {
        let approval = &card.approval;
        if let Some(text) = approval_text(approval, self.locale) {
            self.write_detail(text);
        }
        let [tip, cash_back] = [card.tip(), approval.cash_back]
            .map(|extra| extra.map(|extra| if is_refund { -extra } else { extra }));
        for (phrase, extra) in [
            (printout::TIP, tip),
            (printout::SURCHARGE, surcharge),
            (printout::CASH_BACK, cash_back),
        ] {
            if let Some(extra) = extra {
                self.write_amount(phrase, extra);
            }
        }
        if tip.or(surcharge).or(cash_back).is_some() {
            let phrase = if is_refund {
                printout::CARD_REFUNDED
            } else {
                printout::CHARGED
            };
            self.write_amount(phrase, approval.amount);
        }
    }

    /// Writes each tax category with its rate, taxable amount and tax. If several authorities share a tax,
    /// each authority's portion is listed below the category.
    pub(crate) fn write_taxes(&mut self, totals: &Totals, terms: &Terms) {
        let locale = self.locale;
        let mode = terms.place.tax.rounding_mode;
        for tax in listed_taxes(totals) {
            let letter = self.tax_letters.get(&tax_key(tax)).copied().unwrap_or(' ');
            let mut label = if tax.included {
                format!(
                    "{letter} {} {}",
                    printout::INCLUDED.localize(locale),
                    tax.name
                )
            } else {
                format!("{letter} {}", tax.name)
            };

            if tax.parts.is_empty() {
                label = model::tax_label(&label, &locale.format_percent(tax.rate));
                let product = if tax.exempt {
                    label = format!("{label} {}", printout::EXEMPT.localize(locale));
                    None
                } else if tax.included {
                    Some(tax.taxable.included_tax(tax.rate, mode))
                } else {
                    Some(tax.taxable.share(tax.rate, mode))
                };
                self.write_tax(label, tax.taxable, tax.amount, product);
                continue;
            }

            // Several authorities share the tax, so each has its own rate instead of the combined one.
            self.write_amount(&label, tax.amount);
            for part in &tax.parts {
                let name = model::tax_label(&part.name, &locale.format_percent(part.rate));
                let is_added = !tax.included && !tax.exempt;
                let product = is_added.then(|| part.taxable.share(part.rate, mode));
                self.write_tax(format!("    {name}"), part.taxable, part.amount, product);
            }
        }
    }

    /// Writes a tax as its rate of `taxable`, unless that `product` is not the amount. This happens in a store
    /// that rounds each line, and with a return, which refunds the tax that was paid.
    fn write_tax(&mut self, label: String, taxable: Money, amount: Money, product: Option<Money>) {
        let locale = self.locale;
        let whole = locale.format_amount(taxable);
        if product.is_none_or(|product| product == amount) {
            let label = printout::Of { part: label, whole }.localize(locale);
            return self.write_amount(&label, amount);
        }

        self.write_amount(&label, amount);
        self.write_detail(printout::RoundedPerItem { whole }.localize(locale));
    }

    fn write_footer(&mut self, receipt: &Receipt, style: &ReceiptStyle) {
        let doc = &mut self.doc;
        if !style.footer.trim().is_empty() {
            doc.push(Block::Blank);
            doc.push_centered(&style.footer);
        }
        for note in &receipt.detail.notes {
            doc.push(Block::Blank);
            doc.push_line(note);
        }
        for card in receipt.tenders.iter().filter_map(Tender::card) {
            if !card.approval.customer_slip.is_empty() {
                doc.push(Block::Rule);
                write_terminal_text(doc, &card.approval.customer_slip);
            }
        }
        if receipt.detail.voids.is_some() {
            write_signature_line(doc);
        }
        // A training receipt gets no link, because the sale does not exist.
        if !style.qr.is_empty() && !receipt.detail.training {
            doc.push(Block::Blank);
            doc.push_qr(&style.qr.replace("{receipt}", &receipt.barcode()));
        }
        doc.push(Block::Blank);
        if receipt.detail.training {
            write_training_banner(doc)
        } else {
            doc.push(Block::Barcode(receipt.barcode()))
        }
    }
}

/// Writes the store's logo, name and address.
pub(crate) fn write_store_header(doc: &mut Document, receipt: &Receipt, style: &ReceiptStyle) {
    if let Some(logo) = &style.logo {
        doc.push(Block::Image(logo.clone()));
    }
    doc.push_title(&receipt.store_name);
    for row in &style.address {
        doc.push_centered(row);
    }
    doc.push(Block::Blank);
}

/// Writes the receipt's number and time.
pub(crate) fn write_receipt_number(doc: &mut Document, receipt: &Receipt) {
    let locale = doc.locale();
    let label = DocumentTitle::Receipt(&receipt.id).localize(locale);
    doc.push_pair(&label, &locale.format_date_time(receipt.priced_at));
}

/// Writes the banner that marks a training receipt as not valid.
fn write_training_banner(doc: &mut Document) {
    doc.push_title(printout::TRAINING);
    doc.push_title(printout::NO_RECEIPT);
}

/// Writes a notice if this receipt voids another one or has itself been voided.
fn write_void_notice(doc: &mut Document, receipt: &Receipt, locale: Locale) {
    let rows = match (&receipt.detail.voids, &receipt.detail.voided_by) {
        (Some(voids), _) => {
            let OverrideReason { by, reason } = &voids.reason;
            let receipt = &voids.receipt;
            vec![
                printout::Voids { receipt }.localize(locale),
                printout::ByReason { by, reason }.localize(locale),
            ]
        }
        (None, Some(by)) => vec![printout::VoidedBy { receipt: by }.localize(locale)],
        (None, None) => return,
    };
    doc.push_title(printout::VOID);
    for row in rows {
        doc.push_centered(&row);
    }
    doc.push(Block::Blank);
}

/// Writes text from a card terminal. The terminal aligns its columns with spaces, so rows that fit the paper
/// are left unchanged.
pub(crate) fn write_terminal_text(doc: &mut Document, lines: &[String]) {
    for line in lines {
        doc.push_verbatim(line);
    }
}

pub(crate) fn write_signature_line(doc: &mut Document) {
    doc.push(Block::Blank);
    doc.push(Block::Blank);
    doc.push(Block::SignHere);
    doc.push_line(printout::SIGN_HERE);
}

pub(crate) fn total_label(total: Money, locale: Locale) -> String {
    let currency = total.currency();
    printout::Total {
        currency: currency.code(),
    }
    .localize(locale)
}

/// Returns the value of the items and its nonzero adjustments, which add up to the total.
pub(crate) fn subtotals(totals: &Totals) -> Vec<(i18n::Text, Money)> {
    let mut rows = vec![
        (printout::DISCOUNTS, -totals.discount),
        (printout::DEPOSITS, totals.deposits),
        (printout::TAX, totals.tax_added),
    ];
    rows.retain(|(_, amount)| !amount.is_zero());
    rows.insert(0, (printout::ITEMS, totals.gross));
    rows
}

/// Returns what the customer still owes after the payments on account that a receipt takes, if that is known.
fn owed_after(receipt: &Receipt) -> Option<Money> {
    let payments = receipt
        .lines
        .iter()
        .filter(|line| line.detail.account.is_some() && line.detail.returned.is_none());
    let before = payments.clone().next_back()?.detail.owed?;

    Some(payments.fold(before, |owed, line| owed - line.unit_price))
}

/// Returns the detail text for a tender, if it has any.
fn tender_detail(tender: &Tender, locale: Locale) -> Option<String> {
    Some(match tender {
        Tender::Cash { .. }
        | Tender::Rounding { .. }
        | Tender::Ebt { .. }
        | Tender::StandaloneCard { .. }
        | Tender::Custom { .. } => return None,
        Tender::ForeignCash { given, rate, .. } => printout::ForeignRate {
            amount: locale.format_amount(*given),
            currency: given.currency().code(),
            rate: locale.format_decimal(rate),
        }
        .localize(locale),
        Tender::Voucher { number, face, .. } => {
            let amount = locale.format_amount(*face);
            printout::FaceValue { number, amount }.localize(locale)
        }
        Tender::Check { number, .. } => number.clone(),
        Tender::StoreCredit { number, .. } => {
            let number = number.store_credit_label();
            printout::StoreCredit { number }.localize(locale)
        }
        Tender::GiftCard {
            number, balance, ..
        } => {
            let amount = locale.format_amount(*balance);
            printout::Balance { number, amount }.localize(locale)
        }
        Tender::Points {
            points,
            balance: left,
            ..
        } => {
            let points = points.unsigned_abs();
            if tender.amount().is_negative() {
                printout::PointsCredited { points, left }.localize(locale)
            } else {
                printout::PointsRedeemed { points, left }.localize(locale)
            }
        }
        Tender::Account { customer, .. } => printout::Customer { customer }.localize(locale),
        Tender::Card { card, .. } => masked_card_text(&card.approval)?,
    })
}

/// Returns a card's brand and last digits.
pub(crate) fn masked_card_text(approval: &CardApproval) -> Option<String> {
    let digits = approval
        .last_four
        .as_ref()
        .map(|digits| format!("**** {digits}"));
    let text = chain(&approval.brand, &digits).join(" ");
    (!text.is_empty()).then_some(text)
}

/// Returns the approval code, and whether the terminal approved the payment offline. Returns `None` if there is
/// nothing to say.
pub(crate) fn approval_text(approval: &CardApproval, locale: Locale) -> Option<String> {
    match (approval.approval_code.as_deref(), approval.offline) {
        (Some(code), true) => Some(printout::ApprovalOffline { code }.localize(locale)),
        (Some(code), false) => Some(printout::Approval { code }.localize(locale)),
        (None, true) => Some(printout::APPROVED_OFFLINE.localize(locale).to_owned()),
        (None, false) => None,
    }
}

/// Returns the taxes that a receipt names. A rate of zero is one of them, but the absence of any tax is not.
fn listed_taxes(totals: &Totals) -> impl Iterator<Item = &TaxTotal> {
    let is_untaxed =
        |tax: &TaxTotal| tax.tax.is_untaxed() || tax.tax.0 == model::ACCOUNT_PAYMENT_ID;
    totals.taxes.iter().filter(move |tax| !is_untaxed(tax))
}

fn tax_key(tax: &TaxTotal) -> (TaxId, Rate, bool, bool) {
    (tax.tax.clone(), tax.rate, tax.included, tax.exempt)
}
