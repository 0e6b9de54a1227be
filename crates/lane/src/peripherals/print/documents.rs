//! Decides which documents a register event produces and when the cash drawer opens.

use std::sync::Arc;

use catalog::{Reference, Settings};
use devices::{
    Bitmap, Document, DocumentTitle, PrintKind, ReceiptAttachment, ReceiptStyle, ReportHeader,
    ReportKind, ReportNames,
};
use ledger::{StoreView, TableError};
use model::{
    CartEvent, DrawerEvent, Event, LocalTime, Receipt, SaleEvent, Tally, Tender, TrainingEvent,
};
use promotions::PromotionFile;

use super::{ReprintLog, Signatures};
use crate::tentative::TentativeReader;

/// Lays out the documents that are printed automatically.
pub struct Layout {
    pub state: TentativeReader,
    pub reprint_log: Arc<ReprintLog>,
    pub lane_name: String,
    pub signatures: Signatures,
}

impl Layout {
    /// Returns the documents to print for an event, with their titles.
    pub fn documents_for(&self, event: &Event) -> Vec<(String, Document)> {
        match event {
            Event::Training(TrainingEvent::Training { event }) => self.documents_for(event),
            Event::Sale(SaleEvent::Completed { receipt, .. }) => {
                let signed = Signatures::is_pending(receipt)
                    .then(|| self.signatures.latest_receipt(receipt));
                let receipt = signed.as_ref().unwrap_or(receipt);
                let settings = self.settings();
                // A void receipt is always printed, because it must be signed.
                let is_printed = !settings.receipts_on_request || receipt.detail.voids.is_some();
                // Always print the store credit, which is worth money, and the card slip, which must be
                // signed.
                let due = [
                    ReceiptAttachment::StoreCredit
                        .applies_to(receipt)
                        .then_some(ReceiptAttachment::StoreCredit),
                    devices::requires_signature(receipt).then_some(ReceiptAttachment::CardSlip),
                ];
                let due: Vec<ReceiptAttachment> = due.into_iter().flatten().collect();
                if !is_printed && due.is_empty() {
                    return Vec::new();
                }
                let style = receipt_style(settings, PrintKind::Original);
                let due = due.into_iter();
                let due =
                    due.filter_map(|attachment| attachment_document(attachment, receipt, &style));
                let receipt = is_printed.then(|| {
                    self.reprint_log
                        .record_receipt(&receipt.id, Some(&receipt.id));
                    let title = DocumentTitle::Receipt(&receipt.id).localize(style.language);
                    (title, devices::receipt_document(receipt, &style))
                });
                receipt.into_iter().chain(due).collect()
            }
            Event::Sale(SaleEvent::Suspended {
                ticket, open, at, ..
            }) => {
                let Settings {
                    store_name,
                    language,
                    ..
                } = self.settings();
                let document =
                    devices::suspend_ticket_document(ticket, open, &store_name, *at, language);
                vec![(
                    DocumentTitle::SuspendTicket(ticket).localize(language),
                    document,
                )]
            }
            Event::Drawer(DrawerEvent::ReportedZ {
                number, report, at, ..
            }) => {
                let reprint = self.reprint_log.record_z_report(*number);
                let settings = self.settings();
                let title = DocumentTitle::ReportZ(*number).localize(settings.language);
                let names = self.read_report_names(report);
                let document = z_report_document(
                    *number,
                    report,
                    *at,
                    &self.lane_name,
                    &settings,
                    reprint,
                    names,
                );
                vec![(title, document)]
            }
            _ => Vec::new(),
        }
    }

    fn read_report_names(&self, report: &Tally) -> ReportNames {
        let read = self
            .state
            .read(|tables| report_names(report, &StoreView::new(tables)));
        let read = read.map_err(|error| error.to_string());
        let names = read.and_then(|names| names.map_err(|error| error.to_string()));
        names.unwrap_or_else(|error| {
            tracing::warn!(%error, "failed to read the names for a report");
            ReportNames::default()
        })
    }

    pub fn settings(&self) -> Settings {
        let read = self.state.read(|tables| StoreView::new(tables).settings());
        read.map(Arc::unwrap_or_clone).unwrap_or_else(|error| {
            tracing::warn!(%error, "failed to read the settings; printing with the defaults");
            Settings::default()
        })
    }
}

/// Lays out a Z report using the store's settings.
pub fn z_report_document(
    number: u64,
    report: &Tally,
    at: LocalTime,
    lane_name: &str,
    settings: &Settings,
    reprint: bool,
    names: ReportNames,
) -> Document {
    let head = ReportHeader {
        store_name: settings.store_name.clone(),
        kind: ReportKind::Z(number),
        lane_name: lane_name.to_owned(),
        at,
        language: settings.language,
        reprint,
        names,
    };
    devices::report_document(&head, report, settings.currency)
}

/// Looks up the current names of the cashiers, departments and promotions in a report.
pub fn report_names(report: &Tally, store: &StoreView<'_>) -> Result<ReportNames, TableError> {
    let cashiers = report.cashiers.keys().filter_map(|id| {
        let employee = store.employee(&id.as_str().into())?;
        Some((id.clone(), employee.name))
    });
    let departments = report.departments.keys().filter_map(|id| {
        let department = store.department(&id.as_str().into())?;
        Some((id.clone(), department.name))
    });
    let file = if report.promotions.is_empty() {
        None
    } else {
        store.promotions_at(store.version())?
    };
    // If a newer release wrote the promotion file, only the ids are available.
    let file = file.and_then(|text| PromotionFile::parse(&text).ok());
    let promotions = file.into_iter().flat_map(|file| file.promotions);
    Ok(ReportNames {
        cashiers: cashiers.collect(),
        departments: departments.collect(),
        promotions: promotions.map(|of| (of.id.0, of.name)).collect(),
    })
}

/// Lays out a receipt using the store's settings.
pub fn receipt_document(receipt: &Receipt, settings: Settings, kind: PrintKind) -> Document {
    devices::receipt_document(receipt, &receipt_style(settings, kind))
}

/// Lays out a receipt's attachment and returns it with its title. Returns `None` if the receipt has no such
/// attachment.
pub fn attachment_document(
    attachment: ReceiptAttachment,
    receipt: &Receipt,
    style: &ReceiptStyle,
) -> Option<(String, Document)> {
    let document = attachment.build_document(receipt, style)?;
    let title = DocumentTitle::Attachment(attachment, &receipt.id).localize(style.language);
    Some((title, document))
}

/// Builds the receipt style from the store's settings.
pub fn receipt_style(settings: Settings, kind: PrintKind) -> ReceiptStyle {
    let logo = &settings.receipt_logo;
    // The logo was validated before the settings took effect.
    let logo = (!logo.is_empty()).then(|| Bitmap::from_base64(logo));
    ReceiptStyle {
        address: settings.address,
        footer: settings.receipt_footer,
        logo: logo.and_then(Result::ok),
        qr: settings.receipt_qr,
        language: settings.language,
        kind,
    }
}

/// Whether printing for this event must wait until the signing device returns a signature or fails.
pub fn waits_for_signature(event: &Event) -> bool {
    match event {
        Event::Sale(SaleEvent::Completed { receipt, .. }) => Signatures::is_pending(receipt),
        Event::Training(TrainingEvent::Training { event }) => waits_for_signature(event),
        _ => false,
    }
}

/// Whether this event opens the cash drawer. The drawer never opens in training mode.
pub fn opens_drawer(event: &Event) -> bool {
    match event {
        Event::Cart(CartEvent::Tendered { tender, .. }) => matches!(
            tender,
            Tender::Cash { .. }
                | Tender::ForeignCash { .. }
                | Tender::Check { .. }
                | Tender::Voucher { .. }
        ),
        Event::Drawer(DrawerEvent::NoSale { .. })
        | Event::Drawer(DrawerEvent::CashMoved { .. })
        | Event::Drawer(DrawerEvent::DrawerOpened { .. })
        | Event::Cart(CartEvent::TenderVoided { .. })
        | Event::Cart(CartEvent::TendersCanceled { .. }) => true,
        _ => false,
    }
}
