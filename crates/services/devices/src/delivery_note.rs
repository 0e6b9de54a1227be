//! The delivery note that travels with a transfer of stock.

use catalog::{ItemId, Locale};
use i18n::printout;
use model::StockTransfer;

use crate::{Block, Document};

/// Lays out a shipment's lines, and the QR codes with which the other store receives it offline.
pub fn delivery_note_document(
    transfer: &StockTransfer,
    describe: &dyn Fn(&ItemId) -> String,
    locale: Locale,
) -> Document {
    let mut doc = Document::new(locale);
    let number = &transfer.number;
    let title = printout::DeliveryNote { number }.localize(locale);
    doc.push_heading(&title);
    let from = &transfer.from.name;
    let to = &transfer.to.name;
    let route = printout::DeliveryRoute { from, to }.localize(locale);
    doc.push_centered(&route);
    doc.push(Block::Rule);
    for line in transfer.shipped_lines() {
        let lot = line
            .lot
            .as_ref()
            .map_or(String::new(), |lot| format!(" ({lot})"));
        let quantity = locale.format_decimal(line.quantity);
        doc.push_pair(&(describe(&line.item) + &lot), &quantity);
    }
    doc.push(Block::Rule);
    doc.push_centered(printout::DELIVERY_SCAN);
    let codes = transfer.note_codes();
    for (part, code) in (1..).zip(&codes) {
        doc.push(Block::Blank);
        doc.push_centered(&format!("{part}/{}", codes.len()));
        doc.push_qr(code);
    }
    doc
}
