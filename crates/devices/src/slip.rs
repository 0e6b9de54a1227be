//! The slip of a suspended sale, a quote or an order: its goods, what it costs, and the barcode that resumes
//! it.

use catalog::Language;
use money::Money;
use sale::{Cart, DocumentKind, LocalTime, SavedDocument};

use crate::receipt::Paper;
use crate::words::Words;
use crate::{Align, Block, Document, Emphasis};
use i18n::paper;

/// Lays out the slip. `at` is when the sale was suspended.
pub fn slip(
    number: &str,
    open: &Cart,
    store_name: &str,
    at: LocalTime,
    language: Language,
) -> Document {
    let words = Words(language);
    let mut doc = Document::new(language);
    doc.text(Align::Center, Emphasis::Tall, store_name);
    doc.push(Block::Blank);
    let kept = open.kept.as_deref();
    let kind = kept.map(|kept| kept.kind);
    let title = match kind {
        None => paper::SUSPENDED_SALE,
        Some(DocumentKind::Quote) => paper::QUOTE_TITLE,
        Some(DocumentKind::Order) => paper::ORDER_TITLE,
    };
    doc.text(Align::Center, Emphasis::Bold, words.say(title));
    if let Some((kind, until)) = kind.zip(kept.and_then(|kept| kept.until.as_ref())) {
        let day = words.day(&until.0);
        let text = match kind {
            DocumentKind::Quote => paper::ValidUntil { day }.said(language),
            DocumentKind::Order => paper::CollectOn { day }.said(language),
        };
        doc.text(Align::Center, Emphasis::Bold, &text);
    }
    doc.push(Block::Blank);
    let label = paper::Slip { number }.said(words.0);
    doc.columns(Emphasis::Plain, &label, &words.time(at));
    if let Some((id, name, _)) = &open.customer {
        doc.columns(
            Emphasis::Plain,
            &paper::Customer { customer: name }.said(words.0),
            &id.to_string(),
        );
    }
    let mut doc = match kept {
        None => goods(doc, open),
        Some(kept) => priced(doc, open, kept),
    };
    for note in &open.notes {
        doc.text(Align::Left, Emphasis::Plain, note);
    }
    doc.push(Block::Blank);
    doc.push(Block::Barcode(open.slip_barcode(number)));
    doc
}

/// The goods of a suspended sale. Its price is known once it is resumed.
fn goods(mut doc: Document, open: &Cart) -> Document {
    let words = Words(doc.language());
    doc.push(Block::Rule);
    for line in open.live_lines() {
        let quantity = words.quantity(line.quantity);
        doc.columns(Emphasis::Plain, &line.description, &quantity);
    }
    doc.push(Block::Rule);
    if let Some(paid) = open.paid().filter(|paid: &Money| !paid.is_zero()) {
        for tender in &open.tenders {
            let amount = words.money(tender.amount());
            doc.columns(Emphasis::Plain, words.tender(tender), &amount);
        }
        let label = words.say(paper::PAID_SO_FAR);
        doc.columns(Emphasis::Bold, label, &words.money(paid));
    }
    doc
}

/// The goods of a quote or an order and what they cost, laid out like a receipt.
fn priced(doc: Document, open: &Cart, kept: &SavedDocument) -> Document {
    let words = Words(doc.language());
    let mut paper = Paper::new(doc, &kept.totals);
    paper.goods(open.live_lines(), &kept.totals);
    if let Some(paid) = open.paid().filter(|paid: &Money| !paid.is_zero()) {
        for tender in &open.tenders {
            paper.amount(Emphasis::Plain, words.tender(tender), tender.amount());
        }
        paper.amount(Emphasis::Bold, words.say(paper::PAID_SO_FAR), paid);
        let left = kept.due - paid;
        paper.amount(Emphasis::Bold, words.say(paper::STILL_TO_PAY), left);
    }
    paper.doc.push(Block::Rule);
    paper.taxes(&kept.totals);
    paper.doc
}
