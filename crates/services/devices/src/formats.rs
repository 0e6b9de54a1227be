//! Document titles, output formats and paper roll sizes.

use std::ops::RangeInclusive;

use catalog::Locale;
use i18n::{Text, printout};
use model::BusinessDay;
use strum::VariantArray;

use crate::{Document, RECEIPT_COLUMNS, ReceiptAttachment, escpos, html, pdf, text};

/// The title of a document. It appears in the print queue and is used as the title of HTML pages and PDF
/// files.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum DocumentTitle<'a> {
    /// A receipt, with its number.
    Receipt(&'a str),
    /// An attachment, with the number of its receipt.
    Attachment(ReceiptAttachment, &'a str),
    /// A suspend ticket, with its number.
    SuspendTicket(&'a str),
    ReportX,
    /// A Z report, with its number.
    ReportZ(u64),
    /// The store-wide report for an open business day.
    StoreReportX(&'a BusinessDay),
    /// The store-wide report for a closed business day.
    StoreReportZ(&'a BusinessDay),
}

impl DocumentTitle<'_> {
    pub fn localize(self, locale: impl Into<Locale>) -> String {
        let locale = locale.into();
        let of_day = |title: Text, day: &BusinessDay| {
            format!("{} {}", title.localize(locale), locale.format_date(day))
        };
        match self {
            DocumentTitle::Receipt(number) => printout::Receipt { number }.localize(locale),
            DocumentTitle::Attachment(ReceiptAttachment::GiftReceipt, receipt) => {
                printout::GiftReceiptOf { receipt }.localize(locale)
            }
            DocumentTitle::Attachment(ReceiptAttachment::CardSlip, receipt) => {
                printout::CardSlipOf { receipt }.localize(locale)
            }
            DocumentTitle::Attachment(ReceiptAttachment::StoreCredit, receipt) => {
                printout::StoreCreditOf { receipt }.localize(locale)
            }
            DocumentTitle::SuspendTicket(number) => printout::Ticket { number }.localize(locale),
            DocumentTitle::ReportX => printout::REPORT_X.localize(locale).to_owned(),
            DocumentTitle::ReportZ(number) => printout::ReportZ { number }.localize(locale),
            DocumentTitle::StoreReportX(day) => of_day(printout::STORE_REPORT_X, day),
            DocumentTitle::StoreReportZ(day) => of_day(printout::STORE_REPORT_Z, day),
        }
    }
}

/// The supported row widths, in columns.
pub(crate) const ROW_COLUMNS_RANGE: RangeInclusive<usize> = 32..=64;

/// The paper roll in a printer, and the way to print on it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Roll {
    /// The number of characters per row in font A, whose characters are 12 dots wide.
    pub columns: usize,
    /// Whether the printer has a cutter. Otherwise the paper is torn off.
    pub has_cutter: bool,
    pub mode: PrintMode,
}

/// The data that a printer accepts.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum PrintMode {
    /// ESC/POS text in Windows-1252, with images for other characters.
    Text,
    /// ESC/POS images, for printers without that code page.
    Image,
    /// Star's raster commands.
    Star,
}

impl Roll {
    pub const WIDTH_80_MM: Roll = Roll {
        columns: RECEIPT_COLUMNS,
        has_cutter: true,
        mode: PrintMode::Text,
    };
    pub const WIDTH_58_MM: Roll = Roll {
        columns: 32,
        ..Roll::WIDTH_80_MM
    };
}

/// An output format for documents.
#[derive(Clone, Copy, Debug, PartialEq, Eq, VariantArray, strum::IntoStaticStr)]
#[strum(serialize_all = "lowercase")]
pub enum DocumentFormat {
    /// Plain text, [`crate::RECEIPT_COLUMNS`] characters wide.
    Text,
    /// Bytes for an ESC/POS printer with an 80 mm roll, cut at the end.
    Escpos,
    /// A self-contained HTML page.
    Html,
    /// A PDF file as wide as the paper roll.
    Pdf,
}

impl DocumentFormat {
    pub const ALL: [Self; Self::VARIANTS.len()] = *Self::VARIANTS.first_chunk().unwrap();

    pub fn name(self) -> &'static str {
        self.into()
    }

    /// Returns the format's MIME type.
    pub fn media_type(self) -> &'static str {
        match self {
            DocumentFormat::Text => "text/plain; charset=utf-8",
            DocumentFormat::Escpos => "application/octet-stream",
            DocumentFormat::Html => "text/html; charset=utf-8",
            DocumentFormat::Pdf => "application/pdf",
        }
    }

    /// Renders a document in this format. `title` is used by HTML and PDF.
    pub fn render(self, document: &Document, title: &str) -> Vec<u8> {
        match self {
            DocumentFormat::Text => text::render(document, RECEIPT_COLUMNS).into_bytes(),
            DocumentFormat::Escpos => escpos::render(document, Roll::WIDTH_80_MM),
            DocumentFormat::Html => html::render(document, title).into_bytes(),
            DocumentFormat::Pdf => pdf::render(document, title),
        }
    }
}
