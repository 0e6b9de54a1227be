//! Simulated printers that run out of paper or stop responding.

use std::collections::BTreeSet;
use std::future::ready;
use std::sync::Arc;

use catalog::Language;
use devices::Document;
use futures::future::BoxFuture;
use lane::{PrintFailure, PrintProgress, ReceiptPrinter};
use model::Receipt;
use parking_lot::Mutex;
use tokio::time::sleep;

use crate::checks::Check;
use crate::random::SimRng;
use crate::timeline::Timeline;

const NO_PAPER_PERMILLE: u64 = 60;
/// The probability that a device does its work but its response is lost.
const LOST_RESPONSE_PERMILLE: u64 = 40;
const PRINT_MS: (u64, u64) = (50, 400);

/// The printer of one lane. It persists across process restarts.
pub struct SimPeripherals {
    name: String,
    timeline: Arc<Timeline>,
    inner: Mutex<Inner>,
}

struct Inner {
    rng: SimRng,
    printed: BTreeSet<String>,
}

impl SimPeripherals {
    pub fn new(name: &str, rng: &SimRng, timeline: Arc<Timeline>) -> SimPeripherals {
        let inner = Inner {
            rng: rng.fork(&format!("peripherals of {name}")),
            printed: BTreeSet::new(),
        };
        SimPeripherals {
            name: name.to_owned(),
            timeline,
            inner: Mutex::new(inner),
        }
    }

    /// Returns whether this lane has printed a receipt, which another lane may have redirected to it.
    pub fn has_printed(&self, receipt: &Receipt) -> bool {
        let barcode = receipt.barcode();
        self.inner
            .lock()
            .printed
            .iter()
            .any(|it| it.contains(&barcode))
    }
}

impl ReceiptPrinter for SimPeripherals {
    fn name(&self) -> &str {
        &self.name
    }

    fn print(
        &self,
        number: u64,
        document: Document,
    ) -> BoxFuture<'static, Result<Option<String>, PrintFailure>> {
        let mut inner = self.inner.lock();
        let failed = |why: &str, progress| {
            Err(PrintFailure {
                why: why.to_owned(),
                progress,
            })
        };
        if inner.rng.chance_permille(NO_PAPER_PERMILLE) {
            return Box::pin(ready(failed("no paper", PrintProgress::Nothing)));
        }
        let mut text = devices::render_text(&document);
        // This slip has no number, so two refunds in one minute can look the same.
        if text.contains("Refund of prepayment") {
            text += &format!("job {number}");
        }
        self.timeline.record_judged(Check::Devices, 1);
        if !text.contains("REPRINT") && inner.printed.contains(&text) {
            self.timeline.record_violation(
                Check::Devices,
                &self.name,
                format!("printed twice without a reprint mark:\n{text}"),
            );
        }
        inner.printed.insert(text);
        let takes = inner.rng.millis(PRINT_MS);
        let response = if inner.rng.chance_permille(LOST_RESPONSE_PERMILLE) {
            failed("no response", PrintProgress::Unknown)
        } else {
            Ok(None)
        };
        Box::pin(async move {
            sleep(takes).await;
            response
        })
    }

    fn open_drawer(&self, _language: Language) -> BoxFuture<'static, Result<(), String>> {
        Box::pin(ready(Ok(())))
    }
}
