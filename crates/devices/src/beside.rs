//! The papers that go with a receipt: gift receipts, card slips and credit notes.

use money::Money;
use sale::{CardPaid, Line, Receipt, Tender};
use schemars::JsonSchema;
use serde::Deserialize;

use crate::receipt::{approval_text, card_digits, sign_here, store_head, terminal_text};
use crate::words::Words;
use crate::{Align, Block, Document, Emphasis, ReceiptStyle};
use i18n::{Text, paper};

/// A paper that goes with a receipt.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum Beside {
    /// A receipt without prices, with which a gift can be returned; none if nothing was sold.
    GiftReceipt,
    /// The store's copy of card payments and refunds; none if no card was used.
    CardSlip,
    /// A credit note that this receipt issued, with the number that spends it; none if it issued none.
    CreditNote,
}

impl Beside {
    /// Whether a receipt has such a paper. A training has none, because nothing of it can be returned or spent.
    pub fn goes_with(self, receipt: &Receipt) -> bool {
        let has_it = match self {
            Beside::GiftReceipt => sold(receipt).next().is_some(),
            Beside::CardSlip => cards(receipt).next().is_some(),
            Beside::CreditNote => credits(receipt).next().is_some(),
        };
        has_it && !receipt.detail.training
    }

    /// Lays out the paper, if the receipt has it.
    pub fn document(self, receipt: &Receipt, style: &ReceiptStyle) -> Option<Document> {
        if !self.goes_with(receipt) {
            return None;
        }
        match self {
            Beside::GiftReceipt => Some(gift_receipt(receipt, style)),
            Beside::CardSlip => Some(card_slip(receipt, style)),
            Beside::CreditNote => credit_note(receipt, style),
        }
    }
}

fn sold(receipt: &Receipt) -> impl Iterator<Item = &Line> {
    let lines = receipt.lines.iter();
    lines.filter(|line| line.detail.returned.is_none())
}

fn cards(receipt: &Receipt) -> impl Iterator<Item = (Money, &CardPaid)> {
    receipt.tenders.iter().filter_map(|tender| match tender {
        Tender::Card { amount, card } => Some((*amount, card.as_ref())),
        _ => None,
    })
}

/// Credit notes that were issued, and their worth. Issued ones are negative tenders.
fn credits(receipt: &Receipt) -> impl Iterator<Item = (&String, Money)> {
    receipt.tenders.iter().filter_map(|tender| match tender {
        Tender::StoreCredit { number, amount } if amount.is_negative() => Some((number, -*amount)),
        _ => None,
    })
}

fn gift_receipt(receipt: &Receipt, style: &ReceiptStyle) -> Document {
    let mut doc = begun(receipt, style, paper::GIFT_RECEIPT);
    let words = Words(style.language);
    doc.push(Block::Rule);
    for line in sold(receipt) {
        let quantity = words.quantity(line.quantity);
        doc.columns(Emphasis::Plain, &line.description, &quantity);
        if let Some(serial) = &line.detail.marks.serial {
            let serial = paper::Serial { number: serial }.said(words.0);
            doc.columns(Emphasis::Plain, &format!("  {serial}"), "");
        }
    }
    doc.push(Block::Rule);
    doc.push(Block::Blank);
    doc.push(Block::Barcode(receipt.gift_code()));
    doc
}

fn card_slip(receipt: &Receipt, style: &ReceiptStyle) -> Document {
    let mut doc = begun(receipt, style, paper::CARD_SLIP);
    let words = Words(style.language);
    for (amount, card) in cards(receipt) {
        let approval = &card.approval;
        doc.push(Block::Rule);
        let number = card.number.to_string();
        let label = paper::CardPayment { number }.said(words.0);
        doc.columns(Emphasis::Plain, &label, &card.terminal);
        let transaction = &approval.transaction;
        let label = paper::CardTransaction {
            id: &transaction.id,
        }
        .said(words.0);
        doc.columns(Emphasis::Plain, &label, "");
        doc.columns(Emphasis::Plain, &transaction.time, "");
        let told = [card_digits(approval), approval_text(approval, words)];
        for text in told.into_iter().flatten() {
            doc.columns(Emphasis::Plain, &text, "");
        }
        if let Some(tip) = card.tip() {
            let label = words.say(paper::TIP);
            doc.columns(Emphasis::Plain, label, &words.money(tip));
        }
        terminal_text(&mut doc, &approval.slip);
        let label = match amount.is_negative() {
            true => paper::CARD_REFUNDED,
            false => paper::CHARGED,
        };
        let charged = words.money(approval.amount);
        doc.columns(Emphasis::Bold, words.say(label), &charged);
        if approval.signature {
            sign_here(&mut doc);
        }
    }
    doc
}

/// Whether a card terminal wants the store's copy to be signed.
pub fn wants_signature(receipt: &Receipt) -> bool {
    cards(receipt).any(|(_, card)| card.approval.signature)
}

/// What fits an 80 mm roll. A longer code loses its store's mark there, and is printed as a QR code, too.
const BARCODE_CHARS_MAX: usize = 20;

/// An employee's badge, as a PDF file to print.
pub fn badge_pdf(holder: &str, code: &str) -> Vec<u8> {
    let mut doc = Document::new(catalog::Language::default());
    doc.text(crate::Align::Center, Emphasis::Bold, holder);
    doc.push(Block::Barcode(code.to_owned()));
    doc.push(Block::Qr(code.to_owned()));
    crate::pdf::render(&doc, holder)
}

fn credit_note(receipt: &Receipt, style: &ReceiptStyle) -> Option<Document> {
    let (number, worth) =
        credits(receipt).reduce(|(number, sum), (_, more)| (number, sum + more))?;
    let mut doc = begun(receipt, style, paper::CREDIT_NOTE_TITLE);
    let words = Words(style.language);
    doc.push(Block::Rule);
    // Another store may have a credit note with the same number.
    let code = receipt.with_mark(number);
    let label = paper::CreditNote { number: &code }.said(words.0);
    doc.columns(Emphasis::Plain, &label, "");
    let label = paper::Total {
        currency: worth.currency().code(),
    }
    .said(words.0);
    doc.columns(Emphasis::Tall, &label, &words.money(worth));
    doc.push(Block::Rule);
    doc.push(Block::Blank);
    if code.len() > BARCODE_CHARS_MAX {
        doc.push(Block::Barcode(number.clone()));
        doc.push(Block::Qr(code));
    } else {
        doc.push(Block::Barcode(code));
    }
    Some(doc)
}

/// The head of such a paper: the store, its title and the receipt.
fn begun(receipt: &Receipt, style: &ReceiptStyle, title: Text) -> Document {
    let words = Words(style.language);
    let mut doc = Document::new(style.language);
    store_head(&mut doc, receipt, style);
    doc.text(Align::Center, Emphasis::Bold, words.say(title));
    doc.push(Block::Blank);
    let label = paper::Receipt {
        number: &receipt.id,
    }
    .said(words.0);
    doc.columns(Emphasis::Plain, &label, &words.time(receipt.priced_at));
    doc
}
