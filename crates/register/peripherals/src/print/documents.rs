//! Decides which documents a register event produces and when the cash drawer opens.

use std::sync::Arc;

use catalog::{EmployeeId, Reference, Settings};
use devices::{
    Document, DocumentTitle, PrintKind, ReceiptAttachment, ReceiptStyle, RefundSlip, ReportHeader,
    ReportKind, ReportNames, receipt_style,
};
use i18n::printout;
use ledger::{StoreView, TableError};
use model::{DrawerEvent, Event, LocalTime, Receipt, SaleEvent, Tally, TrainingEvent};
use promotions::PromotionFile;
use replica::{Identity, TentativeReader};
use storage::StorageError;

use crate::{ReprintLog, StoreDay};

/// Lays out the documents that are printed automatically.
pub struct Layout {
    pub state: TentativeReader,
    pub reprint_log: Arc<ReprintLog>,
    pub identity: Arc<Identity>,
}

impl Layout {
    /// Returns the documents to print for an event, with their titles. A failure records nothing as printed, so
    /// the call can be repeated.
    pub fn documents_for(&self, event: &Event) -> Result<Vec<(String, Document)>, StorageError> {
        Ok(match event {
            Event::Training(TrainingEvent::Training { event }) => self.documents_for(event)?,
            Event::Sale(SaleEvent::Completed { receipt, .. }) => {
                let settings = Arc::unwrap_or_clone(self.state.settings()?);
                // A void receipt is always printed, because it must be signed.
                let is_printed = !settings.receipts_on_request || receipt.detail.voids.is_some();

                // Always print the store credit, which is worth money, and the card slip, which must be
                // signed.
                let mut due = Vec::new();
                if ReceiptAttachment::StoreCredit.applies_to(receipt) {
                    due.push(ReceiptAttachment::StoreCredit);
                }
                if devices::requires_signature(receipt) {
                    due.push(ReceiptAttachment::CardSlip);
                }
                if !is_printed && due.is_empty() {
                    return Ok(Vec::new());
                }

                let style = receipt_style(settings, PrintKind::Original);
                let due = due
                    .into_iter()
                    .filter_map(|attachment| attachment_document(attachment, receipt, &style));
                let receipt = is_printed.then(|| {
                    self.reprint_log
                        .record_receipt(&receipt.id, Some(&receipt.id));
                    let title = DocumentTitle::Receipt(&receipt.id).localize(style.locale);
                    (title, devices::receipt_document(receipt, &style))
                });

                receipt.into_iter().chain(due).collect()
            }
            Event::Sale(SaleEvent::Suspended {
                ticket, open, at, ..
            }) => {
                let settings = self.state.settings()?;
                let store_name = &settings.store_name;
                let locale = settings.locale();
                let document =
                    devices::suspend_ticket_document(ticket, open, store_name, *at, locale);
                vec![(
                    DocumentTitle::SuspendTicket(ticket).localize(locale),
                    document,
                )]
            }
            Event::Drawer(DrawerEvent::ReportedZ {
                number, report, at, ..
            }) => {
                let settings = self.state.settings()?;
                let names = self.state.view(|store| report_names(report, store))?;

                let reprint = self.reprint_log.record_z_report(*number);
                let title = DocumentTitle::ReportZ(*number).localize(settings.locale());
                let document = z_report_document(
                    *number,
                    report,
                    *at,
                    &self.identity.lane_name,
                    &settings,
                    reprint,
                    names,
                );
                vec![(title, document)]
            }
            Event::Drawer(event) => self.drawer_documents(event)?,
            _ => Vec::new(),
        })
    }

    /// Returns the slip for a refunded prepayment, or the store's Z report.
    fn drawer_documents(
        &self,
        event: &DrawerEvent,
    ) -> Result<Vec<(String, Document)>, StorageError> {
        self.state.view(|store| {
            let settings = store.settings();
            let name = |id: &EmployeeId| store.employee(id).map_or(id.to_string(), |of| of.name);

            match event {
                DrawerEvent::PrepaymentRefunded {
                    tenders,
                    cashier,
                    by,
                    at,
                    ..
                } => {
                    let slip = RefundSlip {
                        store_name: &settings.store_name,
                        lane_name: &self.identity.lane_name,
                        tenders,
                        cashier_name: &name(cashier),
                        approver_name: &name(by),
                        at: *at,
                    };
                    let title = printout::PREPAYMENT_REFUND.localize(settings.locale());
                    Ok(vec![(title.to_owned(), slip.lay_out(settings.locale()))])
                }
                DrawerEvent::StoreClosed {
                    day,
                    lanes,
                    unreplicated_receipts,
                    at,
                    ..
                } => {
                    let report = StoreDay::read(store, *day, lanes, *unreplicated_receipts)?;
                    let names = report.names(store)?;
                    // Laying out the report records it as printed.
                    store.check_read_errors()?;
                    let document = report.lay_out(&settings, &names, *at, &self.reprint_log);
                    Ok(vec![(report.title(settings.locale()), document)])
                }
                _ => Ok(Vec::new()),
            }
        })
    }

    /// Ends a Z report with the head of the journal, which is the report's own `entry`.
    pub fn append_journal_head(&self, report: &mut Document, entry: &ledger::Entry) {
        let lines = ledger::JournalMark::new(self.identity.number, entry).lines();
        devices::append_journal_head(report, &lines, self.state.locale());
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
        locale: settings.locale(),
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
    let title = DocumentTitle::Attachment(attachment, &receipt.id).localize(style.locale);
    Some((title, document))
}
