//! Papers as text, ESC/POS bytes, web pages and PDF, and the devices of a lane: printer, cash drawer, scale and
//! card terminal.
//!
//! A receipt is laid out once, as a [`Document`], and rendered from there, so the screen and the paper say the
//! same. Layout and rendering do no I/O. The card terminal ([`nexo`]) is reached over TCP, the receipt printer
//! ([`printer`]) over TCP, a serial line or a device file, the scale ([`scale`]) over TCP or a serial line.

mod bars;
mod beside;
mod code_page;
mod customer_display;
mod document;
mod escpos;
mod html;
mod listening;
pub mod nexo;
mod paper;
mod pdf;
mod picture;
pub mod printer;
mod raster;
mod receipt;
mod report;
pub mod scale;
mod signer;
mod slip;
mod store_report;
mod text;
mod typeset;
mod wire;
mod words;

pub use beside::{Beside, badge_pdf, wants_signature};
pub use customer_display::customer_display;
pub use document::{Align, Block, COLUMNS, Document, DocumentError, Emphasis};
pub use paper::{PaperFormat, Title};
pub use picture::{Picture, PictureError, QR_BYTES_MAX};
pub use receipt::{PrintKind, ReceiptStyle, document};
pub use report::{ReportHead, ReportKind, ReportNames, report};
pub use signer::{SoftwareSigner, is_signature};
pub use slip::slip;
pub use store_report::{StoreLane, StoreReportHead, store_report};

pub use typeset::missing_letters;

/// Any document as plain text, [`COLUMNS`] wide, each line ended by a line feed.
pub fn text_of(document: &Document) -> String {
    text::render(document, COLUMNS)
}
