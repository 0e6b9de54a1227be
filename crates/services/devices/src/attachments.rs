//! Documents that accompany a receipt: gift receipts, card slips and store credit vouchers.

use model::{CardPayment, Line, Receipt};
use money::Money;
use schemars::JsonSchema;
use serde::Deserialize;

use crate::receipt::{
    approval_text, masked_card_text, total_label, write_receipt_number, write_signature_line,
    write_store_header, write_terminal_text,
};
use crate::{Block, Document, Emphasis, ReceiptStyle};
use i18n::{Text, printout};

/// A document that accompanies a receipt.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum ReceiptAttachment {
    /// A receipt without prices, used to return a gift. It exists only if something was sold.
    GiftReceipt,
    /// The store's copy of the card payments and refunds. It exists only if a card was used.
    CardSlip,
    /// A voucher for the store credit issued in the sale, showing the number needed to redeem it. It exists
    /// only if store credit was issued.
    StoreCredit,
}

impl ReceiptAttachment {
    /// Returns whether a receipt has this attachment. Training receipts have none, because nothing on them
    /// can be returned or redeemed.
    pub fn applies_to(self, receipt: &Receipt) -> bool {
        let exists = match self {
            ReceiptAttachment::GiftReceipt => sold_lines(receipt).next().is_some(),
            ReceiptAttachment::CardSlip => card_payments(receipt).next().is_some(),
            ReceiptAttachment::StoreCredit => issued_credits(receipt).next().is_some(),
        };
        exists && !receipt.detail.training
    }

    /// Lays out the attachment, or returns `None` if the receipt does not have it.
    pub fn build_document(self, receipt: &Receipt, style: &ReceiptStyle) -> Option<Document> {
        if !self.applies_to(receipt) {
            return None;
        }
        match self {
            ReceiptAttachment::GiftReceipt => Some(gift_receipt(receipt, style)),
            ReceiptAttachment::CardSlip => Some(card_slip(receipt, style)),
            ReceiptAttachment::StoreCredit => store_credit_voucher(receipt, style),
        }
    }
}

fn sold_lines(receipt: &Receipt) -> impl Iterator<Item = &Line> {
    receipt
        .lines
        .iter()
        .filter(|line| line.detail.returned.is_none())
}

fn card_payments(receipt: &Receipt) -> impl Iterator<Item = (Money, &CardPayment)> {
    receipt
        .tenders
        .iter()
        .filter_map(|tender| Some((tender.amount(), tender.card()?)))
}

/// Returns the number and value of each store credit that the receipt issued. Issued credit is recorded as a
/// negative tender.
fn issued_credits(receipt: &Receipt) -> impl Iterator<Item = (&str, Money)> {
    receipt
        .tenders
        .iter()
        .filter_map(|tender| Some((tender.issued_credit()?.expose(), -tender.amount())))
}

fn gift_receipt(receipt: &Receipt, style: &ReceiptStyle) -> Document {
    let mut doc = start_document(receipt, style, printout::GIFT_RECEIPT);
    let locale = style.locale;
    doc.push(Block::Rule);
    let rows = model::rows(sold_lines(receipt), &receipt.detail.terms, None);
    for model::Row { line, .. } in rows.rows {
        let quantity = locale.format_decimal(line.quantity);
        doc.push_pair(&line.description, &quantity);
        if let Some(serial) = &line.detail.marks.serial {
            let serial = printout::Serial { number: serial }.localize(locale);
            doc.push_pair(&format!("  {serial}"), "");
        }
    }
    doc.push(Block::Rule);
    doc.push(Block::Blank);
    doc.push(Block::Barcode(receipt.gift_barcode()));
    doc
}

fn card_slip(receipt: &Receipt, style: &ReceiptStyle) -> Document {
    let mut doc = start_document(receipt, style, printout::CARD_SLIP);
    let locale = style.locale;
    for (amount, card) in card_payments(receipt) {
        let approval = &card.approval;
        doc.push(Block::Rule);
        let label = printout::CardPayment {
            number: card.number,
        }
        .localize(locale);
        doc.push_pair(&label, &card.terminal);
        let transaction = &approval.transaction;
        let label = printout::CardTransaction {
            id: &transaction.id,
        }
        .localize(locale);
        doc.push_pair(&label, "");
        doc.push_pair(&transaction.time, "");
        let details = [masked_card_text(approval), approval_text(approval, locale)];
        for text in details.into_iter().flatten() {
            doc.push_pair(&text, "");
        }
        if let Some(tip) = card.tip() {
            doc.push_pair(printout::TIP, tip);
        }
        write_terminal_text(&mut doc, &approval.slip);
        let label = if amount.is_negative() {
            printout::CARD_REFUNDED
        } else {
            printout::CHARGED
        };
        doc.push_columns(Emphasis::Bold, label, approval.amount);
        if approval.signature {
            write_signature_line(&mut doc);
        }
    }
    doc
}

/// Returns whether the card terminal requires a signature on the store's copy.
pub fn requires_signature(receipt: &Receipt) -> bool {
    card_payments(receipt).any(|(_, card)| card.approval.signature)
}

/// The maximum number of characters in a barcode that fits on an 80 mm roll. If a code is longer, the barcode
/// omits the suffix that identifies the store, and the full code is printed as a QR code.
const BARCODE_CHARS_MAX: usize = 20;

/// Renders an employee badge as a printable PDF file.
pub fn render_badge_pdf(holder: &str, code: &str) -> Vec<u8> {
    crate::pdf::render(&badge_document(holder, code), holder)
}

/// Returns an employee badge with its barcode.
pub fn badge_document(holder: &str, code: &str) -> Document {
    let mut doc = Document::new(catalog::Locale::default());
    doc.push_heading(holder);
    doc.push(Block::Barcode(code.to_owned()));
    doc.push(Block::Qr(code.to_owned()));
    doc
}

fn store_credit_voucher(receipt: &Receipt, style: &ReceiptStyle) -> Option<Document> {
    let (number, worth) =
        issued_credits(receipt).reduce(|(number, sum), (_, more)| (number, sum + more))?;
    let mut doc = start_document(receipt, style, printout::STORE_CREDIT_TITLE);
    let locale = style.locale;
    doc.push(Block::Rule);
    // Add a suffix that identifies this store, because another store may have issued credit with the same
    // number.
    let code = receipt.append_store_mark(number);
    let label = printout::StoreCredit { number: &code }.localize(locale);
    doc.push_pair(&label, "");
    doc.push_columns(Emphasis::Tall, &total_label(worth, locale), worth);
    doc.push(Block::Rule);
    doc.push(Block::Blank);
    if code.len() > BARCODE_CHARS_MAX {
        doc.push(Block::Barcode(number.to_owned()));
        doc.push(Block::Qr(code));
    } else {
        doc.push(Block::Barcode(code));
    }
    Some(doc)
}

/// Starts an attachment with its header: the store, the title and the receipt number.
fn start_document(receipt: &Receipt, style: &ReceiptStyle, title: Text) -> Document {
    let mut doc = Document::new(style.locale);
    write_store_header(&mut doc, receipt, style);
    doc.push_heading(title);
    doc.push(Block::Blank);
    write_receipt_number(&mut doc, receipt);
    doc
}
