//! Renders documents as text, ESC/POS bytes, HTML and PDF, and drives a lane's devices: the printer, cash
//! drawer, scale and card terminal.
//!
//! A receipt is laid out once as a [`Document`] and every format is rendered from that, so the screen and the
//! printout always agree. Layout and rendering do no I/O. The card terminal ([`nexo`]) is reached over TCP,
//! the receipt printer ([`printer`]) over TCP, a serial port or a device file, and the scale ([`scale`]) over
//! TCP or a serial port.

mod attachments;
mod barcode;
mod bitmap;
mod code_page;
mod customer_display;
mod document;
mod escpos;
mod formats;
mod html;
mod localizer;
mod loopback_server;
pub mod nexo;
mod pdf;
pub mod printer;
mod raster;
mod receipt;
mod report;
pub mod scale;
mod signer;
mod store_report;
mod suspend_ticket;
mod text;
mod typeset;
mod wire;

pub use attachments::{ReceiptAttachment, badge_pdf, requires_signature};
pub use bitmap::{Bitmap, BitmapError, QR_BYTES_MAX};
pub use customer_display::customer_display;
pub use document::{Align, Block, COLUMNS, Document, DocumentError, Emphasis};
pub use formats::{DocumentFormat, DocumentTitle};
pub use receipt::{PrintKind, ReceiptStyle, receipt_document};
pub use report::{ReportHeader, ReportKind, ReportNames, report};
pub use signer::{SoftwareSigner, is_valid_signature};
pub use store_report::{StoreReportHeader, StoreReportLane, store_report};
pub use suspend_ticket::suspend_ticket;

pub use typeset::missing_characters;

/// Renders a document as plain text that is [`COLUMNS`] wide, with a line feed after each line.
pub fn render_text(document: &Document) -> String {
    text::render(document, COLUMNS)
}
