//! Finds receipts, prints or emails them on request, and prints other documents such as test pages.

mod invoices;
mod search;

use std::sync::Arc;

use admin::{Actor, Permit};
use api::{LaneProblem, ReceiptLookup, ReceiptVariant, request};
use catalog::{Settings, is_email};
use devices::{
    Document, DocumentFormat, DocumentTitle, PrintKind, ReceiptAttachment, receipt_style,
};
use model::{MaskCodes, Receipt, ReceiptCode, SoldReceipt};
use peripherals::{
    Email, Peripherals, PrintHandle, PrintRequestError, RedirectError, RedirectedJobs,
    attachment_document, receipt_document,
};
use sale::LiveQueries as _;

use crate::access::Caller;
use crate::shared::Answer;
use crate::store::Store;

/// The job number of a test page. The print queue counts from 1.
const TEST_PAGE_JOB: u64 = 0;

/// Finds, prints and emails receipts.
pub struct Receipts {
    pub(crate) store: Arc<Store>,
    pub(crate) peripherals: Arc<Peripherals>,
    /// Held while an invoice is issued, so that each one sees the one before it.
    pub(crate) invoice_turn: tokio::sync::Mutex<()>,
}

impl request::receipts::Handler for Receipts {
    type Caller = Caller;
    type Error = LaneProblem;

    async fn look_up(&self, _: &Caller, receipt: String) -> Answer<Box<ReceiptLookup>> {
        let found = self.receipt_from_any_store(&receipt).await;
        let (sold, _) = found.map_err(|error| self.store.problem_from_print_error(&error))?;
        Ok(Box::new(
            ReceiptLookup::from(&sold).for_presented_code(&receipt),
        ))
    }

    async fn search(
        &self,
        caller: &Caller,
        search: api::ReceiptSearch,
    ) -> Answer<api::ReceiptList> {
        self.search_receipts(caller.actor(), &search).await
    }

    async fn print(
        &self,
        caller: &Caller,
        receipt: String,
        variant: ReceiptVariant,
    ) -> Answer<u64> {
        let actor = caller.actor();
        let queued = match variant {
            ReceiptVariant::Receipt => self.print_receipt(actor, &receipt).await,
            ReceiptVariant::GiftReceipt => {
                self.print_attachment(actor, ReceiptAttachment::GiftReceipt, &receipt)
                    .await
            }
        };
        queued.map_err(|error| self.store.problem_from_print_error(&error))
    }

    async fn email(&self, caller: &Caller, receipt: String, to: String) -> Answer<String> {
        self.queue_email(caller.actor(), &receipt, &to, PrintKind::Original)
            .await
    }

    async fn copy(&self, caller: &Caller, receipt: String, email: Option<String>) -> Answer<()> {
        if let Some(to) = email {
            self.queue_email(caller.actor(), &receipt, &to, PrintKind::Reprint)
                .await?;
        } else {
            let queued = self.print_masked_copy(&receipt).await;
            queued.map_err(|error| self.store.problem_from_print_error(&error))?;
        }
        Ok(())
    }

    async fn redirect(&self, _: &Caller) -> Answer<String> {
        let sent = self.redirect_print_jobs(None).await?;
        Ok(sent.localize(self.store.locale().language))
    }
}

impl Receipts {
    /// Redirects this lane's queued jobs to the lane with the given number, or to the first lane that can
    /// print them.
    pub async fn redirect_print_jobs(&self, to: Option<u32>) -> Answer<RedirectedJobs> {
        let sent = self.peripherals.redirector.redirect_jobs(to).await;
        sent.map_err(|error| {
            let message = error.localize(self.store.locale());
            match error {
                RedirectError::NoLane => LaneProblem::not_found(message),
                RedirectError::NoJobs | RedirectError::InProgress | RedirectError::Refused(_) => {
                    LaneProblem::conflict(message)
                }
                RedirectError::Unreadable(_) => LaneProblem::unavailable(message),
            }
        })
    }

    /// Queues a receipt for printing and returns the job number. The receipt may come from any lane.
    ///
    /// Only the first print of this lane's latest receipt is an original. Every other print is marked as a
    /// reprint. A receipt issued before the lane started is always a reprint.
    async fn print_receipt(&self, actor: &Actor, id: &str) -> Result<u64, PrintRequestError> {
        let (SoldReceipt { receipt, .. }, settings) = self.find_receipt(id).await?;
        let last = self
            .store
            .working_register()
            .last_receipt
            .map(|last| last.id);
        let reprint_log = &self.peripherals.reprint_log;
        let is_reprint = reprint_log.record_receipt(&receipt.id, last.as_deref());
        let kind = if is_reprint {
            PrintKind::Reprint
        } else {
            PrintKind::Original
        };
        let title = DocumentTitle::Receipt(&receipt.id).localize(settings.locale());
        let receipt = self.for_customer(actor, receipt);
        let document = receipt_document(&receipt, settings, kind);
        let queued = self.peripherals.print.print(title, document).await;
        if queued.is_err() && !is_reprint {
            reprint_log.forget_receipt(&receipt.id);
        }
        queued
    }

    /// Queues a receipt's attachment for printing and returns the job number. The receipt may come from any
    /// lane.
    pub async fn print_attachment(
        &self,
        actor: &Actor,
        kind: ReceiptAttachment,
        id: &str,
    ) -> Result<u64, PrintRequestError> {
        let (title, document) =
            self.attachment_document(kind, id, |receipt| self.for_customer(actor, receipt))?;
        self.peripherals.print.print(title, document).await
    }

    /// Prepares a receipt for a copy that is printed or emailed. Only this lane's latest receipt still comes
    /// with its coupons, and no copy has a working barcode unless an employee is signed in.
    pub(crate) fn for_customer(&self, actor: &Actor, mut receipt: Receipt) -> Receipt {
        if !actor.may(Permit::View) {
            return receipt.masked();
        }
        let last = self.store.working_register().last_receipt;
        if last.is_none_or(|last| last.id != receipt.id) {
            receipt.detail.coupons_printed.clear();
        }
        receipt
    }

    /// Lays out a receipt's attachment for display, with its bearer codes masked, and returns it with its
    /// title.
    pub fn masked_attachment_document(
        &self,
        kind: ReceiptAttachment,
        id: &str,
    ) -> Result<(String, Document), PrintRequestError> {
        self.attachment_document(kind, id, Receipt::masked)
    }

    /// Lays out a receipt's attachment and returns it with its title. The receipt may come from any lane.
    /// Store credit is marked as a reprint, because the original is printed automatically when it is issued.
    fn attachment_document(
        &self,
        kind: ReceiptAttachment,
        id: &str,
        mask: impl FnOnce(Receipt) -> Receipt,
    ) -> Result<(String, Document), PrintRequestError> {
        let (SoldReceipt { receipt, .. }, settings) = self.find_receipt_now(id)?;
        let style = receipt_style(settings, PrintKind::Original);
        let paper = attachment_document(kind, &mask(receipt), &style);
        let (title, document) = paper.ok_or(PrintRequestError::NoSuchDocument)?;
        let document = match kind {
            ReceiptAttachment::StoreCredit => document.to_reprint(),
            ReceiptAttachment::GiftReceipt | ReceiptAttachment::CardSlip => document,
        };
        Ok((title, document))
    }

    /// Looks up a receipt and its returns by number or barcode. The receipt may come from any lane. In
    /// training mode, only the last training receipt can be found.
    pub async fn find_receipt(
        &self,
        text: &str,
    ) -> Result<(SoldReceipt, Settings), PrintRequestError> {
        let sealed = &self.store.register.sources.sealed_receipts;
        self.store.core.replica.cache_receipt(sealed, text).await?;
        self.find_receipt_now(text)
    }

    fn find_receipt_now(&self, text: &str) -> Result<(SoldReceipt, Settings), PrintRequestError> {
        let id = ReceiptCode::to_local_id(text, self.store.core.identity.store);
        if ReceiptCode::is_from_other_store(&id) {
            return Err(PrintRequestError::OtherStore(id));
        }
        let found = self.store.query(|queries| Ok(queries.receipt(&id)))?;
        let found = found.or_else(|| {
            let last = self.store.working_register().last_receipt?;
            (last.detail.training && last.id == id).then(|| SoldReceipt::new(*last))
        });
        let settings = self.store.settings()?;
        let Some(found) = found else {
            let receipt = id.clone();
            self.store
                .confirm_missing(&model::Refusal::UnknownReceipt { receipt })
                .map_err(|_| PrintRequestError::CannotCheck(id))?;
            return Err(PrintRequestError::UnknownReceipt);
        };
        Ok((found, Arc::unwrap_or_clone(settings)))
    }

    /// Queues a reprint of a receipt without its bearer codes.
    pub(crate) async fn print_masked_copy(&self, id: &str) -> Result<u64, PrintRequestError> {
        let (sold, settings) = self.find_receipt(id).await?;
        let title = DocumentTitle::Receipt(&sold.receipt.id).localize(settings.locale());
        let document = receipt_document(&sold.receipt.masked(), settings, PrintKind::Reprint);
        self.peripherals.print.print(title, document).await
    }

    /// Queues an email of a receipt to `to`, or to the receipt's customer if `to` is empty. Returns the recipient
    /// once the email is durable. A reprint has no bearer codes.
    pub(crate) async fn queue_email(
        &self,
        actor: &Actor,
        receipt: &str,
        to: &str,
        kind: PrintKind,
    ) -> Answer<String> {
        if catalog::contains_card_data(to) {
            return self.store.refuse(model::Refusal::CardData);
        }

        let (sold, settings) = self
            .find_receipt(receipt)
            .await
            .map_err(|error| self.store.problem_from_print_error(&error))?;

        let to = match (to.trim(), &sold.receipt.customer) {
            ("", Some(customer)) => {
                let customer = self
                    .store
                    .query(|queries| queries.store.resolve_customer(customer))?;
                customer
                    .map(|customer| customer.field_text(catalog::CustomerField::Email))
                    .unwrap_or_default()
            }
            (to, _) => to.to_owned(),
        };
        let queue = self.mail_queue(&settings, &to)?;

        let subject = DocumentTitle::Receipt(&sold.receipt.id).localize(settings.locale());
        let customer = sold.receipt.customer.clone();
        let sender_name = settings.store_name.clone();
        let receipt = match kind {
            PrintKind::Original => self.for_customer(actor, sold.receipt),
            PrintKind::Reprint => sold.receipt.masked(),
        };
        let document = receipt_document(&receipt, settings, kind);
        let [text, html] = [DocumentFormat::Text, DocumentFormat::Html].map(|format| {
            String::from_utf8_lossy(&format.render(&document, &subject)).into_owned()
        });
        let made_at_ms = self.store.core.clock.wall_ms();

        let email = Email {
            attachments: Vec::new(),
            id: self.email_id(made_at_ms),
            sender_name,
            to: to.clone(),
            subject,
            text,
            html,
            made_at_ms,
            customer,
        };
        let queued = queue.add(email);
        queued.map_err(|error| LaneProblem::unavailable(error.localize(self.store.locale())))?;
        Ok(to)
    }

    /// Returns the queue, if it can take an email to this address.
    fn mail_queue(&self, settings: &Settings, to: &str) -> Answer<&peripherals::MailQueue> {
        let queue = self
            .peripherals
            .mail
            .as_deref()
            .filter(|_| !settings.mail.server.is_empty());
        let queue = queue
            .ok_or_else(|| LaneProblem::conflict(self.store.localize(i18n::mail::NO_SERVER)))?;

        if !is_email(to) {
            return Err(LaneProblem::invalid(
                self.store.localize(i18n::mail::NO_ADDRESS),
            ));
        }
        if queue.is_full() {
            return Err(LaneProblem::conflict(self.store.localize(i18n::mail::FULL)));
        }
        Ok(queue)
    }

    fn email_id(&self, made_at_ms: u64) -> String {
        format!(
            "{made_at_ms:x}-{:x}",
            u128::from_be_bytes(self.store.core.random.next_id())
        )
    }

    /// Returns the print queue of this lane's printer.
    pub fn print_queue(&self) -> &PrintHandle {
        &self.peripherals.print
    }

    /// Looks up a receipt by number or barcode. Receipts from other stores can be found only by barcode. If
    /// head office responds in time, the result includes returns made at any store.
    pub async fn receipt_from_any_store(
        &self,
        lookup: &str,
    ) -> Result<(SoldReceipt, Settings), PrintRequestError> {
        let cache = &self.store.register.sources.hq_receipts;
        if ReceiptCode::parse(lookup).is_none() {
            return self.find_receipt(lookup).await;
        }

        let code = ReceiptCode::to_full_code(lookup, cache.store);
        cache.fetch(vec![code.clone()]).await;
        if !cache.is_from_other_store(&code) {
            return self.find_receipt(lookup).await;
        }
        let found = self.store.query(|queries| Ok(queries.receipt(&code)))?;
        let settings = self.store.settings()?;
        match found {
            Some(sold) => Ok((sold, Arc::unwrap_or_clone(settings))),
            None if cache.is_unanswered(&code) => Err(PrintRequestError::NoHeadOffice(code)),
            None => Err(PrintRequestError::OtherStore(code)),
        }
    }

    /// Prints a test page and waits for the result. The page is never queued.
    pub async fn print_test_page(&self) -> Answer<()> {
        let view = self.store.current_view();
        let page = devices::test_page_document(&view.store_name, &view.lane_name, view.language);
        self.print_now(TEST_PAGE_JOB, page).await
    }

    /// Prints a document that must not reach the disk or another lane, and waits for the result.
    pub(crate) async fn print_secret(&self, page: devices::Document) -> Answer<()> {
        // The job number is unique, so that no later job resumes a partly printed secret.
        let mut random = [0; 8];
        self.store.core.random.fill(&mut random);
        let number = u64::from_be_bytes(random) | (1 << 63);
        self.print_now(number, page).await
    }

    /// Prints a document without the print queue.
    async fn print_now(&self, number: u64, page: devices::Document) -> Answer<()> {
        let printer = self.store.register.sources.devices.printer.borrow().clone();
        let printer = printer.ok_or_else(|| {
            self.store
                .problem_from_print_error(&PrintRequestError::NoPrinter)
        })?;
        // Another job would make the printer abandon a receipt that is half printed.
        let status = self.print_queue().status.borrow().clone();
        let is_interrupted = self.print_queue().jobs().iter().any(|job| job.started);
        let fault = status
            .filter(|status| is_interrupted && status.name.as_deref() == Some(printer.name()));
        if let Some(fault) = fault.and_then(|status| status.error) {
            return Err(LaneProblem::conflict(fault));
        }
        let printed = printer.print(number, page).await;
        printed
            .map(drop)
            .map_err(|failure| LaneProblem::conflict(failure.why))
    }
}
