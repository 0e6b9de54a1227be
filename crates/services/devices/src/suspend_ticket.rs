//! The ticket for a suspended sale, quote or order. It lists the items and has the barcode that resumes the
//! sale. Quotes and orders also show prices.

use catalog::Locale;
use model::{Cart, DocumentKind, LocalTime, SavedDocument};
use money::Money;

use crate::localizer::Localizer;
use crate::receipt::ReceiptWriter;
use crate::{Align, Block, Document, Emphasis};
use i18n::printout;

/// Lays out the ticket. `at` is when the sale was suspended.
pub fn suspend_ticket_document(
    number: &str,
    cart: &Cart,
    store_name: &str,
    at: LocalTime,
    locale: Locale,
) -> Document {
    let localizer = Localizer(locale);
    let mut doc = Document::new(locale);
    doc.push_text(Align::Center, Emphasis::Tall, store_name);
    doc.push(Block::Blank);
    let saved = cart.document.as_deref();
    let kind = saved.map(|saved| saved.kind);
    let title = match kind {
        None => printout::SUSPENDED_SALE,
        Some(DocumentKind::Quote) => printout::QUOTE_TITLE,
        Some(DocumentKind::Order) => printout::ORDER_TITLE,
    };
    doc.push_text(Align::Center, Emphasis::Bold, localizer.text(title));
    if let Some((kind, until)) = kind.zip(saved.and_then(|saved| saved.until.as_ref())) {
        let day = localizer.format_date(&until.to_string());
        let text = match kind {
            DocumentKind::Quote => printout::ValidUntil { day }.localize(locale),
            DocumentKind::Order => printout::PickupOn { day }.localize(locale),
        };
        doc.push_text(Align::Center, Emphasis::Bold, &text);
    }
    doc.push(Block::Blank);
    let label = printout::Ticket { number }.localize(localizer.0);
    doc.push_columns(Emphasis::Plain, &label, &localizer.format_date_time(at));
    // Print jobs are queued on disk, possibly at another lane, so a ticket has no personal details.
    if let Some((customer, _)) = &cart.customer {
        let text = printout::Customer { customer }.localize(localizer.0);
        doc.push_text(Align::Left, Emphasis::Plain, &text);
    }
    let mut doc = match saved {
        None => unpriced_items(doc, cart),
        Some(saved) => priced_items(doc, cart, saved),
    };
    for note in &cart.notes {
        doc.push_text(Align::Left, Emphasis::Plain, note);
    }
    doc.push(Block::Blank);
    doc.push(Block::Barcode(cart.ticket_barcode(number)));
    doc
}

/// Lists the items of a suspended sale without prices, because the sale is priced only when it is resumed.
fn unpriced_items(mut doc: Document, cart: &Cart) -> Document {
    let localizer = Localizer(doc.locale());
    doc.push(Block::Rule);
    for model::Row { line, .. } in cart.rows(None).rows {
        let quantity = localizer.format_quantity(line.quantity);
        doc.push_columns(Emphasis::Plain, &line.description, &quantity);
    }
    doc.push(Block::Rule);
    if let Some(paid) = cart.amount_paid().filter(|paid: &Money| !paid.is_zero()) {
        for tender in &cart.tenders {
            let amount = localizer.format_money(tender.amount());
            doc.push_columns(Emphasis::Plain, localizer.tender_name(tender), &amount);
        }
        let label = localizer.text(printout::PAID_SO_FAR);
        doc.push_columns(Emphasis::Bold, label, &localizer.format_money(paid));
    }
    doc
}

/// Lists the items of a quote or order with their prices, as on a receipt.
fn priced_items(doc: Document, cart: &Cart, saved: &SavedDocument) -> Document {
    let localizer = Localizer(doc.locale());
    let mut writer = ReceiptWriter::new(doc, &saved.totals);
    writer.write_items(&cart.rows(Some(&saved.totals)), &saved.totals);
    if let Some(paid) = cart.amount_paid().filter(|paid: &Money| !paid.is_zero()) {
        for tender in &cart.tenders {
            writer.write_amount(
                Emphasis::Plain,
                localizer.tender_name(tender),
                tender.amount(),
            );
        }
        writer.write_amount(Emphasis::Bold, localizer.text(printout::PAID_SO_FAR), paid);
        let left = saved.due - paid;
        writer.write_amount(Emphasis::Bold, localizer.text(printout::BALANCE_DUE), left);
    }
    writer.doc.push(Block::Rule);
    writer.write_taxes(&saved.totals, &cart.terms);
    writer.doc
}
