//! The lane's receipt printer, driven by a dedicated thread.

use std::sync::mpsc;

use catalog::Language;
use devices::Document;
use devices::printer::{PrintError, Printer, PrinterAddress, PrinterTimeouts};
use futures::future::BoxFuture;
use i18n::printer;
use lane::{PrintFailure, PrintProgress, ReceiptPrinter};
use tokio::sync::oneshot;

enum Job {
    Print {
        number: u64,
        document: Document,
        done: oneshot::Sender<Result<Option<String>, PrintFailure>>,
    },
    OpenDrawer {
        language: Language,
        done: oneshot::Sender<Result<(), String>>,
    },
}

/// An ESC/POS printer, or a file that stands in for one.
pub struct EscposPrinter {
    name: String,
    jobs: mpsc::Sender<Job>,
}

impl EscposPrinter {
    pub fn new(at: &PrinterAddress) -> EscposPrinter {
        let (jobs, queue) = mpsc::channel();
        let printer = Printer::new(at.clone(), PrinterTimeouts::default());
        std::thread::spawn(move || process_jobs(printer, &queue));
        EscposPrinter {
            name: at.to_string(),
            jobs,
        }
    }
}

/// Processes print jobs until the lane closes or the printer is replaced.
fn process_jobs(mut printer: Printer, queue: &mpsc::Receiver<Job>) {
    let mut last_fault = None;
    // Failures to send a result are ignored, because they only occur while the lane is closing.
    for job in queue {
        match job {
            Job::Print {
                number,
                document,
                done,
            } => {
                let printed = printer.print(number, &document);
                let fault = printed.as_ref().err().map(ToString::to_string);
                if fault.is_some() && fault != last_fault {
                    tracing::warn!(fault, "the printer failed");
                }
                last_fault = fault;
                let printed = printed.map(|()| missing_characters_warning(&printer, &document));
                let printed = printed.map_err(|fault| PrintFailure {
                    progress: match fault {
                        PrintError::ConnectionLost { .. } => PrintProgress::Unknown,
                        _ if printer.is_in_progress(number) => PrintProgress::Partial,
                        _ => PrintProgress::Nothing,
                    },
                    why: fault.localize(document.language()),
                });
                drop(done.send(printed));
            }
            Job::OpenDrawer { language, done } => {
                let opened = printer.open_drawer();
                drop(done.send(opened.map_err(|fault| fault.localize(language))));
            }
        }
    }
}

/// Returns a warning if the document has characters that the printer could not render.
fn missing_characters_warning(printer: &Printer, document: &Document) -> Option<String> {
    let letters = printer.missing_characters(document);
    (!letters.is_empty()).then(|| printer::MissingGlyphs { letters }.localize(document.language()))
}

impl ReceiptPrinter for EscposPrinter {
    fn name(&self) -> &str {
        &self.name
    }

    fn print(
        &self,
        number: u64,
        document: Document,
    ) -> BoxFuture<'static, Result<Option<String>, PrintFailure>> {
        let language = document.language();
        let (done, printed) = oneshot::channel();
        let job = Job::Print {
            number,
            document,
            done,
        };
        // If the worker has exited, the job is dropped and the future below reports the failure.
        drop(self.jobs.send(job));
        Box::pin(async move {
            printed.await.unwrap_or_else(|_| {
                Err(PrintFailure {
                    why: printer::ENDED.localize(language).to_owned(),
                    progress: PrintProgress::Nothing,
                })
            })
        })
    }

    fn open_drawer(&self, language: Language) -> BoxFuture<'static, Result<(), String>> {
        let (done, opened) = oneshot::channel();
        drop(self.jobs.send(Job::OpenDrawer { language, done }));
        let ended = printer::ENDED.localize(language).to_owned();
        Box::pin(async move { opened.await.unwrap_or(Err(ended)) })
    }
}
