//! The ticket for a suspended sale, quote or order. It lists the items and has the barcode that resumes the
//! sale. Quotes and orders also show prices.

use catalog::Language;
use model::{Cart, DocumentKind, LocalTime, SavedDocument};
use money::Money;

use crate::localizer::Localizer;
use crate::receipt::ReceiptWriter;
use crate::{Align, Block, Document, Emphasis};
use i18n::paper;

/// Lays out the ticket. `at` is when the sale was suspended.
pub fn suspend_ticket(
    number: &str,
    cart: &Cart,
    store_name: &str,
    at: LocalTime,
    language: Language,
) -> Document {
    let localizer = Localizer(language);
    let mut doc = Document::new(language);
    doc.text(Align::Center, Emphasis::Tall, store_name);
    doc.push(Block::Blank);
    let saved = cart.document.as_deref();
    let kind = saved.map(|saved| saved.kind);
    let title = match kind {
        None => paper::SUSPENDED_SALE,
        Some(DocumentKind::Quote) => paper::QUOTE_TITLE,
        Some(DocumentKind::Order) => paper::ORDER_TITLE,
    };
    doc.text(Align::Center, Emphasis::Bold, localizer.text(title));
    if let Some((kind, until)) = kind.zip(saved.and_then(|saved| saved.until.as_ref())) {
        let day = localizer.day(&until.to_string());
        let text = match kind {
            DocumentKind::Quote => paper::ValidUntil { day }.localize(language),
            DocumentKind::Order => paper::PickupOn { day }.localize(language),
        };
        doc.text(Align::Center, Emphasis::Bold, &text);
    }
    doc.push(Block::Blank);
    let label = paper::Ticket { number }.localize(localizer.0);
    doc.columns(Emphasis::Plain, &label, &localizer.time(at));
    if let Some((id, name, _)) = &cart.customer {
        doc.columns(
            Emphasis::Plain,
            &paper::Customer { customer: name }.localize(localizer.0),
            &id.to_string(),
        );
    }
    let mut doc = match saved {
        None => unpriced_items(doc, cart),
        Some(saved) => priced_items(doc, cart, saved),
    };
    for note in &cart.notes {
        doc.text(Align::Left, Emphasis::Plain, note);
    }
    doc.push(Block::Blank);
    doc.push(Block::Barcode(cart.ticket_barcode(number)));
    doc
}

/// Lists the items of a suspended sale without prices, because it is priced only when it is resumed.
fn unpriced_items(mut doc: Document, cart: &Cart) -> Document {
    let localizer = Localizer(doc.language());
    doc.push(Block::Rule);
    for line in cart.live_lines() {
        let quantity = localizer.quantity(line.quantity);
        doc.columns(Emphasis::Plain, &line.description, &quantity);
    }
    doc.push(Block::Rule);
    if let Some(paid) = cart.paid().filter(|paid: &Money| !paid.is_zero()) {
        for tender in &cart.tenders {
            let amount = localizer.money(tender.amount());
            doc.columns(Emphasis::Plain, localizer.tender(tender), &amount);
        }
        let label = localizer.text(paper::PAID_SO_FAR);
        doc.columns(Emphasis::Bold, label, &localizer.money(paid));
    }
    doc
}

/// Lists the items of a quote or order with their prices, as on a receipt.
fn priced_items(doc: Document, cart: &Cart, saved: &SavedDocument) -> Document {
    let localizer = Localizer(doc.language());
    let mut writer = ReceiptWriter::new(doc, &saved.totals);
    writer.write_items(cart.live_lines(), &saved.totals);
    if let Some(paid) = cart.paid().filter(|paid: &Money| !paid.is_zero()) {
        for tender in &cart.tenders {
            writer.amount(Emphasis::Plain, localizer.tender(tender), tender.amount());
        }
        writer.amount(Emphasis::Bold, localizer.text(paper::PAID_SO_FAR), paid);
        let left = saved.due - paid;
        writer.amount(Emphasis::Bold, localizer.text(paper::BALANCE_DUE), left);
    }
    writer.doc.push(Block::Rule);
    writer.write_taxes(&saved.totals);
    writer.doc
}
