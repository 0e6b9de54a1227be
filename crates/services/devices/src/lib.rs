//! Renders documents as text, ESC/POS bytes, HTML and PDF, and drives a lane's devices: the printer, cash
//! drawer, scale and card terminal.
//!
//! A receipt is laid out once as a [`Document`]. Every format is rendered from that document, so the screen
//! and the printout always agree. Layout and rendering do no I/O.
//!
//! The devices are connected as follows:
//!
//! - the card terminal ([`nexo`]) over TCP
//! - the receipt printer ([`printer`]) over TCP, a serial port or a device file
//! - the scale ([`scale`]) over TCP or a serial port

mod attachments;
mod barcode;
mod canvas;
mod code_page;
mod customer_display;
mod delivery_note;
mod document;
mod escpos;
mod formats;
mod html;
mod invoice;
pub mod label;
mod loopback_server;
pub mod nexo;
mod pages;
pub mod pdf;
pub mod printer;
mod printout;
mod purchase_order;
mod qr;
mod raster;
mod receipt;
mod recovery_key;
mod refund_slip;
mod report;
pub mod scale;
mod star;
mod store_report;
mod suspend_ticket;
mod test_page;
mod text;
mod typeset;
mod wire;

pub use attachments::{ReceiptAttachment, badge_document, render_badge_pdf, requires_signature};
pub use canvas::Paper;
pub use catalog::Bitmap;
pub use customer_display::customer_display_rows;
pub use delivery_note::delivery_note_document;
pub use document::{Align, Block, Document, DocumentError, Emphasis, RECEIPT_COLUMNS};
pub use formats::{DocumentFormat, DocumentTitle};
pub use invoice::InvoiceDocument;
pub use purchase_order::{purchase_order_csv, purchase_order_pdf, purchase_order_title};
pub use receipt::{PrintKind, ReceiptStyle, receipt_document, receipt_style};
pub use recovery_key::recovery_key_document;
pub use refund_slip::RefundSlip;
pub use report::{ReportHeader, ReportKind, ReportNames, append_journal_head, report_document};
pub use store_report::{StoreReportHeader, StoreReportLane, store_report_document};
pub use suspend_ticket::suspend_ticket_document;
pub use test_page::test_page_document;

pub use typeset::missing_characters;
pub use wire::DevicePort;

/// Renders a document as plain text that is [`RECEIPT_COLUMNS`] characters wide, with a line feed after each
/// line.
pub fn render_text(document: &Document) -> String {
    text::render(document, RECEIPT_COLUMNS)
}
