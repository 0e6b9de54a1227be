//! This lane's print spooler, which handles automatic printing, the print queue and the cash drawer.
//!
//! Once an event is durable, its document is laid out and stored in a file until it has been printed. The
//! document therefore survives a restart or an empty paper roll. No sale waits for or depends on printing.

mod documents;
mod queue;
mod redirect;

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use api::PrinterStatus;
use catalog::{Language, Locale};
use derive_more::{Display, From};
use devices::Document;
use futures::future::BoxFuture;
use i18n::{printer, unsent};
use ledger::{Fact, Seq};
use model::Event;
use providers::await_optional;
use replica::LaneError;
use storage::StorageError;
use tokio::sync::broadcast::error::RecvError;
use tokio::sync::{broadcast, mpsc, oneshot, watch};
use wire::ForwardedPrintJob;

use crate::{LaneEvent, RegisterLink, RegisterState, ReprintLog, Services};
use documents::Layout;
pub use documents::{attachment_document, receipt_document, report_names, z_report_document};
pub use queue::PrintJobInfo;
use queue::{JobOrigin, PrintQueue, QueueFull};

pub use redirect::{PrintRedirector, RedirectError, RedirectedJobs};

/// The delay before retrying a failed print job.
const RETRY_DELAY: Duration = Duration::from_secs(2);
/// The number of consecutive failures after which the printer is considered out of order.
const OUTAGE_FAILURES: u32 = 3;
/// The capacity of the spooler's request queue.
const REQUESTS_MAX: usize = 64;
/// The number of journal entries read at once.
const PAGE_ENTRIES: usize = 500;
const PAGE_BYTES: usize = 8 * 1024 * 1024;

/// How much of a document was printed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum PrintProgress {
    Nothing,
    /// Part of the document was printed, and the printer resumes with the rest when it can.
    Partial,
    /// It is not known how much was printed.
    Unknown,
}

/// A failed print attempt, with a message for the cashier.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PrintFailure {
    pub why: String,
    pub progress: PrintProgress,
}

/// A lane's receipt printer. It handles requests one at a time, in order.
pub trait ReceiptPrinter: Send + Sync {
    /// Returns the printer's human-readable location.
    fn name(&self) -> &str;
    /// Prints a document. Calling this again with the same job `number` resumes a partly printed document. On
    /// success, returns a warning if some characters could not be printed.
    fn print(
        &self,
        number: u64,
        document: Document,
    ) -> BoxFuture<'static, Result<Option<String>, PrintFailure>>;
    /// Opens the cash drawer attached to the printer. The error is a localized message.
    fn open_drawer(&self, language: Language) -> BoxFuture<'static, Result<(), String>>;
}

/// The reason a document could not be produced or queued for printing.
#[derive(Debug, Display, From)]
#[display("{}", self.localize(Locale::default()))]
pub enum PrintRequestError {
    UnknownReceipt,
    /// The receipt with this number was not found, but this lane may be behind.
    CannotCheck(String),
    OtherStore(String),
    NoHeadOffice(String),
    /// The receipt has no such attachment.
    NoSuchDocument,
    NoPrinter,
    QueueFull,
    Closing,
    #[from]
    Unreadable(LaneError),
}

/// A request to the spooler.
enum SpoolerRequest {
    Print {
        title: String,
        document: Document,
        reply: oneshot::Sender<Result<u64, PrintRequestError>>,
    },
    /// Takes all jobs so that they can be redirected to another lane. Printing on this lane pauses until the
    /// batch's `outcomes` channel is closed.
    HandOver(oneshot::Sender<RedirectBatch>),
    /// Queues a job from another lane. The error is a localized message.
    Receive {
        paper: ForwardedPrintJob,
        reply: oneshot::Sender<Result<(), String>>,
    },
    /// Removes a job and reports whether it existed.
    Cancel {
        number: u64,
        was_there: oneshot::Sender<bool>,
    },
}

/// Print jobs that are being redirected to another lane.
struct RedirectBatch {
    jobs: Vec<(PrintJobInfo, Document)>,
    /// Receives the outcome of each job, by job number. A job that is not listed was not sent. If the channel is
    /// dropped, every outcome is unknown.
    outcomes: oneshot::Sender<BTreeMap<u64, RedirectOutcome>>,
}

/// The outcome of redirecting a print job.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum RedirectOutcome {
    /// Another lane accepted the job.
    Accepted,
    NotSent,
    Unknown,
}

/// A handle to the print spooler. Cloning returns another handle to the same spooler.
#[derive(Clone)]
pub struct PrintHandle {
    requests: mpsc::Sender<SpoolerRequest>,
    jobs: watch::Receiver<Arc<Vec<PrintJobInfo>>>,
    pub status: watch::Receiver<Option<PrinterStatus>>,
}

impl PrintHandle {
    /// Sends a request and waits for its reply. Returns `None` if the spooler drops either.
    async fn ask<T>(
        &self,
        request: impl FnOnce(oneshot::Sender<T>) -> SpoolerRequest,
    ) -> Option<T> {
        let (reply, answer) = oneshot::channel();
        self.requests.send(request(reply)).await.ok()?;
        answer.await.ok()
    }

    /// Queues a document for printing and returns its job number.
    pub async fn print(&self, title: String, document: Document) -> Result<u64, PrintRequestError> {
        let answer = self.ask(|reply| SpoolerRequest::Print {
            title,
            document,
            reply,
        });
        answer.await.ok_or(PrintRequestError::Closing)?
    }

    /// Cancels a queued job and returns whether it existed.
    pub async fn cancel_job(&self, number: u64) -> Option<bool> {
        self.ask(|was_there| SpoolerRequest::Cancel { number, was_there })
            .await
    }

    /// Takes the queued jobs for redirection. Returns `None` if a redirect is already in progress.
    async fn hand_over(&self) -> Option<RedirectBatch> {
        self.ask(SpoolerRequest::HandOver).await
    }

    /// Queues a job that another lane redirected here. The error is a localized message.
    pub async fn receive_job(&self, paper: ForwardedPrintJob) -> Result<(), String> {
        let answer = self.ask(|reply| SpoolerRequest::Receive { paper, reply });
        answer
            .await
            .ok_or_else(|| PrintRequestError::Closing.to_string())?
    }

    /// Returns the queued jobs, oldest first.
    pub fn jobs(&self) -> Arc<Vec<PrintJobInfo>> {
        self.jobs.borrow().clone()
    }
}

/// The print job in progress.
type InFlight = BoxFuture<'static, (u64, Result<Option<String>, PrintFailure>)>;
type Opening = BoxFuture<'static, Result<(), String>>;
/// Resolves to the job number and outcome of each redirected job.
type RedirectFuture = BoxFuture<'static, Vec<(u64, RedirectOutcome)>>;

/// Queues print jobs and prints them in order.
pub struct PrintSpooler {
    printer: Option<Arc<dyn ReceiptPrinter>>,
    /// The printer to use once the job in progress has ended.
    attached: watch::Receiver<Option<Arc<dyn ReceiptPrinter>>>,
    register: watch::Receiver<Arc<RegisterState>>,
    layout: Layout,
    services: Services,
    queue: PrintQueue,
    fault: Option<String>,
    /// The number of failed attempts since a job was last printed.
    failures: u32,
    drawer_fault: Option<String>,
    /// A warning that is set if any characters have failed to print since the lane started.
    character_warning: Option<String>,
    /// Set while a failed read of the journal or the state waits for its retry. Events that arrive in the
    /// meantime are read from the journal afterwards.
    read_retry: Option<BoxFuture<'static, ()>>,
    /// A request to redirect the queued jobs, which is served once the printer is idle.
    redirect_request: Option<oneshot::Sender<RedirectBatch>>,
    /// Set while a redirect is in progress. It resolves to the jobs' outcomes.
    redirect: Option<RedirectFuture>,
    /// The monotonic time of the next print attempt.
    retry_at: Duration,
    requests: mpsc::Receiver<SpoolerRequest>,
    events: broadcast::Receiver<Arc<LaneEvent>>,
    waiting: watch::Sender<Arc<Vec<PrintJobInfo>>>,
    status: watch::Sender<Option<PrinterStatus>>,
}

impl PrintSpooler {
    pub fn new(
        services: &Services,
        register: &RegisterLink,
        reprint_log: Arc<ReprintLog>,
    ) -> (PrintSpooler, PrintHandle) {
        let (request_sender, requests) = mpsc::channel(REQUESTS_MAX);
        let events = register.events.subscribe();
        let attached = register.printer.clone();
        let printer = attached.borrow().clone();

        // Sales made before this lane had a printer are not printed.
        let seq = register.state.borrow().seq;
        let queue = PrintQueue::open(services.disk.clone(), printer.is_some().then_some(seq));

        let (waiting, waiting_seen) = watch::channel(Arc::new(queue.jobs()));
        let (status, status_seen) = watch::channel(None);

        let spooler = PrintSpooler {
            printer,
            attached,
            register: register.state.clone(),
            layout: Layout {
                state: services.tentative.clone(),
                identity: services.identity.clone(),
                reprint_log,
            },
            services: services.clone(),
            queue,
            fault: None,
            failures: 0,
            drawer_fault: None,
            character_warning: None,
            read_retry: None,
            redirect_request: None,
            redirect: None,
            retry_at: Duration::ZERO,
            requests,
            events,
            waiting,
            status,
        };
        spooler.publish_status();

        let handle = PrintHandle {
            requests: request_sender,
            jobs: waiting_seen,
            status: status_seen,
        };
        (spooler, handle)
    }

    /// Runs the spooler's loop, which handles register events, print requests and printer results.
    pub async fn run(mut self) {
        if self.printer.is_some() {
            self.catch_up();
        }

        let mut in_flight: Option<InFlight> = None;
        let mut opening: Option<Opening> = None;
        loop {
            if in_flight.is_none() {
                self.hand_over();
                in_flight = self.start_next_job();
            }

            let now = self.services.clock.monotonic_time();
            let pause = self.retry_at.saturating_sub(now);
            let waits = in_flight.is_none()
                && self.redirect.is_none()
                && self.printer.is_some()
                && !self.queue.is_empty();

            tokio::select! {
                biased;
                Ok(()) = self.attached.changed(), if in_flight.is_none() => self.change_printer(),
                event = self.events.recv(), if self.printer.is_some() => match event {
                    Ok(event) => {
                        if event.event.opens_drawer() && opening.is_none() {
                            let language = self.services.tentative.locale().language;
                            let printer = self.printer.as_ref();
                            opening = printer.map(|printer| printer.open_drawer(language));
                        }
                        if has_offline_card_payment(&event.event) {
                            self.services.replicas.wait_for_replica(event.seq).await;
                        }
                        self.on_event(event.seq, &event.event);
                    }
                    Err(RecvError::Lagged(_)) => self.catch_up(),
                    Err(RecvError::Closed) => return,
                },
                opened = await_optional(&mut opening) => {
                    opening = None;
                    self.on_drawer_opened(opened);
                }
                () = await_optional(&mut self.read_retry) => {
                    self.read_retry = None;
                    self.catch_up();
                }
                gone = await_optional(&mut self.redirect) => {
                    self.redirect = None;
                    self.on_redirected(gone);
                }
                (number, printed) = await_optional(&mut in_flight) => {
                    in_flight = None;
                    self.on_printed(number, printed);
                }
                request = self.requests.recv() => match request {
                    Some(request) => self.on_request(request),
                    None => return,
                },
                () = self.services.clock.sleep(pause), if waits => {}
            }
        }
    }

    /// Switches to the attached printer. Queued jobs are kept.
    fn change_printer(&mut self) {
        if self.printer.is_none() {
            // Events from the time without a printer must not open the drawer now.
            self.events = self.events.resubscribe();
        }

        self.printer = self.attached.borrow_and_update().clone();
        let seq = self.register.borrow().seq;
        self.queue
            .change_printer(self.printer.is_some().then_some(seq));

        self.fault = None;
        self.drawer_fault = None;
        self.character_warning = None;
        self.retry_at = Duration::ZERO;
        self.publish_status();
    }

    /// Creates print jobs for the journal entries that have not been processed yet.
    fn catch_up(&mut self) {
        while let Some(through) = self.queue.last_processed_seq() {
            let page = self.services.journal.read(
                self.services.identity.lane,
                through + 1,
                PAGE_ENTRIES,
                PAGE_BYTES,
            );
            let page = match page {
                Ok(page) if page.is_empty() => return,
                Ok(page) => page,
                Err(error @ StorageError::Io { .. }) => return self.delay_printing(&error),
                Err(error) => {
                    tracing::warn!(%error, "failed to read the journal; some documents will not be printed");
                    return;
                }
            };

            for entry in page {
                if self.read_retry.is_some() {
                    return;
                }
                match entry.body().map(|body| body.fact) {
                    Ok(Fact::Register { event, .. }) => self.on_event(entry.seq, &event),
                    _ => self.queue.mark_processed(entry.seq),
                }
            }
        }
    }

    /// Processes no event until a failed read has been retried, because that would skip the earlier ones for good.
    fn delay_printing(&mut self, error: &StorageError) {
        tracing::warn!(%error, "failed to read what to print; printing is delayed");
        self.read_retry = Some(self.services.clock.sleep(RETRY_DELAY));
    }

    fn on_event(&mut self, seq: Seq, event: &Event) {
        let is_processed = self
            .queue
            .last_processed_seq()
            .is_none_or(|through| seq <= through);
        if is_processed || self.read_retry.is_some() {
            return;
        }

        let mut documents = match self.layout.documents_for(event) {
            Ok(documents) => documents,
            Err(error) => return self.delay_printing(&error),
        };
        self.queue.mark_processed(seq);

        if let (Event::Drawer(model::DrawerEvent::ReportedZ { .. }), [(_, report)]) =
            (event, documents.as_mut_slice())
        {
            match self
                .services
                .journal
                .read(self.services.identity.lane, seq, 1, 1)
                .as_deref()
            {
                Ok([entry]) => self.layout.append_journal_head(report, entry),
                failed => tracing::warn!(?failed, "printing a Z report without the journal's head"),
            }
        }

        if !documents.is_empty() {
            if let Err(QueueFull) = self.enqueue(documents) {
                tracing::warn!("the print queue is full: a document was dropped");
            }
        } else if event.receipt().is_some() {
            // Persist the journal position, so that this receipt is not processed again after a restart.
            // Otherwise, it would be printed then if automatic printing had since been turned on.
            self.queue.save();
        }
    }

    fn enqueue(&mut self, documents: Vec<(String, Document)>) -> Result<u64, QueueFull> {
        let queued = self.queue.push(documents, self.services.clock.wall_ms());
        self.publish_status();
        queued
    }

    fn on_request(&mut self, request: SpoolerRequest) {
        match request {
            SpoolerRequest::Print {
                title,
                document,
                reply,
            } => {
                let number = match self.printer {
                    Some(_) => self
                        .enqueue(vec![(title, document)])
                        .map_err(|QueueFull| PrintRequestError::QueueFull),
                    None => Err(PrintRequestError::NoPrinter),
                };
                // The caller may have stopped waiting.
                let _ = reply.send(number);
            }
            SpoolerRequest::HandOver(batch_sender) => {
                // Allow one redirect at a time. Dropping `batch_sender` tells the caller that another
                // redirect is in progress.
                if self.redirect.is_none() {
                    self.redirect_request.get_or_insert(batch_sender);
                }
            }
            SpoolerRequest::Receive { paper, reply } => {
                let taken = self.receive(paper);
                // If the response is lost, the other lane retries.
                let _ = reply.send(taken);
            }
            SpoolerRequest::Cancel { number, was_there } => {
                let _ = was_there.send(self.queue.remove(number));
                self.on_jobs_removed();
            }
        }
    }

    /// Hands over the queued jobs if a redirect was requested. The printer must be idle.
    fn hand_over(&mut self) {
        let Some(redirect_request) = self.redirect_request.take() else {
            return;
        };

        debug_assert!(self.redirect.is_none(), "one redirect runs at a time");
        let jobs = self.queue.begin_redirect();
        let numbers: Vec<u64> = jobs.iter().map(|(listed, _)| listed.number).collect();
        let (outcomes, gone) = oneshot::channel();
        if redirect_request
            .send(RedirectBatch { jobs, outcomes })
            .is_err()
        {
            // The requester is gone, so no job was sent.
            let unsent = numbers
                .into_iter()
                .map(|number| (number, RedirectOutcome::NotSent));
            return self.on_redirected(unsent.collect());
        }

        self.redirect = Some(Box::pin(async move {
            let reported = gone.await;
            let of = |number| match &reported {
                Ok(reported) => (
                    number,
                    *reported.get(&number).unwrap_or(&RedirectOutcome::NotSent),
                ),
                Err(_) => (number, RedirectOutcome::Unknown),
            };
            numbers.into_iter().map(of).collect()
        }));
        self.publish_status();
    }

    /// Removes the jobs that another lane accepted. Jobs with an unknown outcome stay queued and are marked
    /// as reprints.
    fn on_redirected(&mut self, jobs: Vec<(u64, RedirectOutcome)>) {
        for (number, gone) in jobs {
            match gone {
                RedirectOutcome::Accepted => {
                    self.queue.remove(number);
                }
                RedirectOutcome::NotSent => {
                    self.queue.record_failure(number, PrintProgress::Nothing)
                }
                RedirectOutcome::Unknown => {
                    self.queue.record_failure(number, PrintProgress::Unknown)
                }
            }
        }
        self.on_jobs_removed();
    }

    /// Clears the printer's fault once no job is waiting, and publishes the status.
    fn on_jobs_removed(&mut self) {
        if self.queue.is_empty() {
            self.fault = None;
        }
        self.publish_status();
    }

    /// Queues a job from another lane, if this lane can print.
    fn receive(&mut self, paper: ForwardedPrintJob) -> Result<(), String> {
        let language = self.services.tentative.locale().language;
        if self.printer.is_none() {
            return Err(unsent::NO_PRINTER.localize(language).to_owned());
        }
        if let Some(why) = &self.fault {
            return Err(why.clone());
        }

        let document = serde_json::from_slice(&paper.document).map_err(|error| {
            tracing::warn!(%error, "failed to decode a print job from another lane");
            unsent::OTHER_VERSION.localize(language).to_owned()
        })?;

        let origin = JobOrigin {
            lane: paper.from,
            number: paper.number,
            made_at_ms: paper.created_at_ms,
        };

        let now_ms = self.services.clock.wall_ms();
        let reply = self
            .queue
            .receive_job(origin, paper.title, document, now_ms);
        self.publish_status();
        reply.map_err(|QueueFull| unsent::QUEUE_FULL.localize(language).to_owned())
    }

    /// Starts printing the oldest job, if it is due.
    fn start_next_job(&mut self) -> Option<InFlight> {
        let printer = self.printer.clone()?;
        if self.redirect.is_some() || self.services.clock.monotonic_time() < self.retry_at {
            return None;
        }

        let expired = self.queue.expire(self.services.clock.wall_ms());
        if expired > 0 {
            tracing::info!(expired, "dropped old print jobs");
            self.on_jobs_removed();
        }

        let (number, document) = self.queue.start_next_job()?;
        let printing = printer.print(number, document);
        Some(Box::pin(async move { (number, printing.await) }))
    }

    fn on_printed(&mut self, number: u64, printed: Result<Option<String>, PrintFailure>) {
        debug_assert!(self.redirect.is_none(), "a redirect pauses printing");

        match printed {
            Ok(warning) => {
                self.queue.remove(number);
                self.failures = 0;
                self.fault = None;
                self.drawer_fault = None;
                self.character_warning = warning.or(self.character_warning.take());
            }
            Err(PrintFailure { why, progress }) => {
                self.queue.record_failure(number, progress);
                self.failures = self.failures.saturating_add(1);
                if self.failures >= OUTAGE_FAILURES {
                    self.queue.record_outage();
                }
                if self.fault.as_ref() != Some(&why) {
                    tracing::warn!(why, number, "failed to print a job");
                }
                self.fault = Some(why);
                self.retry_at = self.services.clock.monotonic_time() + RETRY_DELAY;
            }
        }
        self.publish_status();
    }

    fn on_drawer_opened(&mut self, opened: Result<(), String>) {
        self.drawer_fault = opened.err().map(|why| {
            tracing::warn!(why, "the drawer was not opened");
            let language = self.services.tentative.locale().language;
            printer::DrawerNotOpened { why }.localize(language)
        });
        self.publish_status();
    }

    /// Publishes the printer's status and the list of queued jobs.
    fn publish_status(&self) {
        let waiting = self.queue.jobs();
        let is_shown = self.printer.is_some() || !waiting.is_empty();
        let status = is_shown.then(|| PrinterStatus {
            name: self
                .printer
                .as_ref()
                .map(|printer| printer.name().to_owned()),
            waiting: waiting.len() as u64,
            error: [&self.fault, &self.drawer_fault, &self.character_warning]
                .into_iter()
                .find_map(Clone::clone),
        });
        self.waiting.send_replace(Arc::new(waiting));
        self.status
            .send_if_modified(|old| std::mem::replace(old, status) != *old);
    }
}

/// Whether the event is a receipt with an offline card payment that has not been charged yet. Such an event
/// is replicated before printing, so that the payment survives the loss of this lane.
fn has_offline_card_payment(event: &Event) -> bool {
    event
        .receipt()
        .is_some_and(|receipt| receipt.offline_card_payments().next().is_some())
}

#[cfg(test)]
mod tests;
