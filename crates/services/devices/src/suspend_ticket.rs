//! The ticket for a suspended sale, quote or order. It lists the items and has the barcode that resumes the
//! sale. Quotes and orders also show prices.

use catalog::Locale;
use model::{Cart, DocumentKind, LocalTime, SavedDocument};

use crate::receipt::ReceiptWriter;
use crate::{Block, Document, Emphasis};
use i18n::printout;

/// Lays out the ticket. `at` is when the sale was suspended.
pub fn suspend_ticket_document(
    number: &str,
    cart: &Cart,
    store_name: &str,
    at: LocalTime,
    locale: Locale,
) -> Document {
    let mut doc = Document::new(locale);
    doc.push_title(store_name);
    doc.push(Block::Blank);
    let saved = cart.document.as_deref();
    let title = match saved.map(|saved| saved.kind) {
        None => printout::SUSPENDED_SALE,
        Some(DocumentKind::Quote) => printout::QUOTE_TITLE,
        Some(DocumentKind::Order) => printout::ORDER_TITLE,
    };
    doc.push_heading(title);
    if let Some(SavedDocument {
        kind,
        until: Some(until),
        ..
    }) = saved
    {
        let day = locale.format_date(until);
        let text = match kind {
            DocumentKind::Quote => printout::ValidUntil { day }.localize(locale),
            DocumentKind::Order => printout::PickupOn { day }.localize(locale),
        };
        doc.push_heading(&text);
    }
    doc.push(Block::Blank);
    let label = printout::Ticket { number }.localize(locale);
    doc.push_pair(&label, &locale.format_date_time(at));
    // Print jobs are queued on disk, possibly at another lane, so a ticket has no personal details.
    if let Some((customer, _)) = &cart.customer {
        let text = printout::Customer { customer }.localize(locale);
        doc.push_line(&text);
    }
    let mut doc = match saved {
        None => unpriced_items(doc, cart),
        Some(saved) => priced_items(doc, cart, saved),
    };
    for note in &cart.notes {
        doc.push_line(note);
    }
    doc.push(Block::Blank);
    doc.push(Block::Barcode(cart.ticket_barcode(number)));
    doc
}

/// Lists the items of a suspended sale without prices, because the sale is priced only when it is resumed.
fn unpriced_items(mut doc: Document, cart: &Cart) -> Document {
    let locale = doc.locale();
    doc.push(Block::Rule);
    for model::Row { line, .. } in cart.rows(None).rows {
        let quantity = locale.format_decimal(line.quantity);
        doc.push_pair(&line.description, &quantity);
    }
    doc.push(Block::Rule);
    if let Some(paid) = cart.amount_paid().filter(|paid| !paid.is_zero()) {
        for tender in &cart.tenders {
            doc.push_pair(tender.kind().localize(locale), tender.amount());
        }
        doc.push_columns(Emphasis::Bold, printout::PAID_SO_FAR, paid);
    }
    doc
}

/// Lists the items of a quote or order with their prices, as on a receipt.
fn priced_items(doc: Document, cart: &Cart, saved: &SavedDocument) -> Document {
    let locale = doc.locale();
    let mut writer = ReceiptWriter::new(doc, &saved.totals);
    writer.write_items(&cart.rows(Some(&saved.totals)), &saved.totals);
    if let Some(paid) = cart.amount_paid().filter(|paid| !paid.is_zero()) {
        for tender in &cart.tenders {
            writer.write_amount(tender.kind().localize(locale), tender.amount());
        }
        writer.write_emphasized_amount(Emphasis::Bold, printout::PAID_SO_FAR, paid);
        let left = saved.due - paid;
        writer.write_emphasized_amount(Emphasis::Bold, printout::BALANCE_DUE, left);
    }
    writer.doc.push(Block::Rule);
    writer.write_taxes(&saved.totals, &cart.terms);
    writer.doc
}
