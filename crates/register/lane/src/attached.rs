//! The printer, card terminal and scale that are attached to a lane. They can be replaced while it runs.

use std::sync::Arc;

use api::LaneProblem;
use catalog::Language;
use i18n::device;
use ledger::{AuditAction, AuditedChange};
use model::Register;
use tokio::sync::watch;

use crate::register::inputs::Input;
use crate::{CardTerminal, Lane, PrintRequestError, ReceiptPrinter, Scale};

/// The job number of a test page. The print queue counts from 1.
const TEST_PAGE_JOB: u64 = 0;

pub struct AttachedDevices {
    pub printer: watch::Sender<Option<Arc<dyn ReceiptPrinter>>>,
    /// Only the register's task replaces the terminal, so that this never happens during a card payment.
    pub terminal: watch::Sender<Option<Arc<dyn CardTerminal>>>,
    pub scale: watch::Sender<Option<Arc<dyn Scale>>>,
}

impl AttachedDevices {
    /// Replaces the card terminal, unless a payment still needs the current one.
    pub fn replace_terminal(
        &self,
        terminal: Option<Arc<dyn CardTerminal>>,
        register: &Register,
        language: Language,
    ) -> Result<(), LaneProblem> {
        let mut tenders = register.cart.iter().flat_map(|cart| &cart.tenders);
        let has_card = tenders.any(|tender| tender.card().is_some());
        if register.cards.in_flight.is_some() || has_card {
            return Err(LaneProblem::unavailable(
                device::TERMINAL_IN_USE.localize(language),
            ));
        }
        self.terminal.send_replace(terminal);
        Ok(())
    }
}

impl Lane {
    /// Replaces or removes the printer once the current job ends. Queued jobs go to the new printer.
    pub fn attach_printer(&self, printer: Option<Arc<dyn ReceiptPrinter>>) {
        self.devices().printer.send_replace(printer);
    }

    /// Replaces or removes the card terminal. Fails if a payment still needs the current one.
    pub async fn attach_terminal(
        &self,
        terminal: Option<Arc<dyn CardTerminal>>,
    ) -> Result<(), LaneProblem> {
        let input = Input::AttachTerminal(terminal);
        self.register.submit(input).await.map(drop)
    }

    pub fn attach_scale(&self, scale: Option<Arc<dyn Scale>>) {
        self.devices().scale.send_replace(scale);
    }

    /// Records in the audit trail that `author` changed a device.
    pub async fn audit_device_change(&self, author: &str, change: AuditedChange) {
        let action = AuditAction::Changed(vec![change]);
        if let Err(error) = self.register.append_audit(author, action).await {
            tracing::warn!(error, "failed to journal a device change");
        }
    }

    /// Prints a test page and waits for the result. The page is never queued.
    pub async fn print_test_page(&self) -> Result<(), LaneProblem> {
        let view = self.current_view();
        let page = devices::test_page_document(&view.store_name, &view.lane_name, view.language);
        self.print_now(TEST_PAGE_JOB, page).await
    }

    /// Prints a document that must not reach the disk or another lane, and waits for the result.
    pub(crate) async fn print_secret(&self, page: devices::Document) -> Result<(), LaneProblem> {
        // The job number is unique, so that no later job resumes a partly printed secret.
        let mut random = [0; 8];
        self.providers.random.fill(&mut random);
        let number = u64::from_be_bytes(random) | (1 << 63);
        self.print_now(number, page).await
    }

    /// Prints a document without the print queue.
    async fn print_now(&self, number: u64, page: devices::Document) -> Result<(), LaneProblem> {
        let printer = self.devices().printer.borrow().clone();
        let printer =
            printer.ok_or_else(|| self.problem_from_print_error(&PrintRequestError::NoPrinter))?;
        // Another job would make the printer abandon a receipt that is half printed.
        let status = self.print_queue().status.borrow().clone();
        let is_interrupted = self.print_queue().jobs().iter().any(|job| job.started);
        let fault = status
            .filter(|status| is_interrupted && status.name.as_deref() == Some(printer.name()));
        if let Some(fault) = fault.and_then(|status| status.error) {
            return Err(LaneProblem::unavailable(fault));
        }
        let printed = printer.print(number, page).await;
        printed
            .map(drop)
            .map_err(|failure| LaneProblem::unavailable(failure.why))
    }

    fn devices(&self) -> &AttachedDevices {
        &self.register.sources.devices
    }
}
