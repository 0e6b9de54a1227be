//! Simulated printers that run out of paper or stop responding, and signing devices that fail.

use std::collections::{BTreeMap, BTreeSet};
use std::future::ready;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use catalog::Language;
use devices::{Document, SoftwareSigner};
use futures::future::BoxFuture;
use lane::{PrintFailure, PrintProgress, ReceiptPrinter, SignRequest, Signer};
use model::Receipt;
use tokio::time::sleep;

use crate::checks::Check;
use crate::random::SimRng;
use crate::timeline::Timeline;

const NO_PAPER_PERMILLE: u64 = 60;
/// The probability that a device does its work but its response is lost.
const LOST_RESPONSE_PERMILLE: u64 = 40;
const PRINT_MS: (u64, u64) = (50, 400);
const SIGN_MS: (u64, u64) = (5, 300);

/// The printer and signing device of one lane. They persist across process restarts.
pub struct SimPeripherals {
    name: String,
    timeline: Arc<Timeline>,
    key: SoftwareSigner,
    inner: Mutex<Inner>,
}

struct Inner {
    rng: SimRng,
    printed: BTreeSet<String>,
    signed: BTreeMap<u64, String>,
    has_signer_failed: bool,
}

impl SimPeripherals {
    pub fn new(name: &str, rng: &SimRng, timeline: Arc<Timeline>) -> SimPeripherals {
        let inner = Inner {
            rng: rng.fork(&format!("peripherals of {name}")),
            printed: BTreeSet::new(),
            signed: BTreeMap::new(),
            has_signer_failed: false,
        };
        SimPeripherals {
            name: name.to_owned(),
            timeline,
            key: SoftwareSigner::new(&[7; SoftwareSigner::SECRET_KEY_LEN]),
            inner: Mutex::new(inner),
        }
    }

    fn lock(&self) -> MutexGuard<'_, Inner> {
        self.inner.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Returns whether this lane has printed a receipt, which another lane may have redirected to it.
    pub fn has_printed(&self, receipt: &Receipt) -> bool {
        let barcode = receipt.barcode();
        self.lock().printed.iter().any(|it| it.contains(&barcode))
    }

    pub fn has_signed(&self, receipt: &Receipt) -> bool {
        let id = receipt.id.as_str();
        self.lock().signed.values().any(|it| it.contains(id))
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
        let mut inner = self.lock();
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
        if text.contains("Signing device failed")
            && text.contains(&self.name)
            && !inner.has_signer_failed
            && !(self.timeline).had_fault_within_ms(self.timeline.elapsed_ms())
        {
            let message = format!("a receipt blames a signing device that works:\n{text}");
            (self.timeline).record_violation(Check::Devices, &self.name, message);
        }
        inner.printed.insert(text);
        let takes = Duration::from_millis(inner.rng.between(PRINT_MS.0, PRINT_MS.1));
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

impl Signer for SimPeripherals {
    fn name(&self) -> &str {
        &self.name
    }

    fn public_key(&self) -> String {
        self.key.public_key()
    }

    fn sign(
        &self,
        SignRequest { number, text, .. }: SignRequest,
    ) -> BoxFuture<'static, Result<String, String>> {
        let mut inner = self.lock();
        self.timeline.record_judged(Check::Devices, 1);
        if inner
            .signed
            .insert(number, text.clone())
            .is_some_and(|before| before != text)
        {
            self.timeline.record_violation(
                Check::Devices,
                &self.name,
                format!("signature {number} covers two sales"),
            );
        }
        let takes = Duration::from_millis(inner.rng.between(SIGN_MS.0, SIGN_MS.1));
        let response = if inner.rng.chance_permille(LOST_RESPONSE_PERMILLE) {
            inner.has_signer_failed = true;
            Err("no response".to_owned())
        } else {
            Ok(self.key.sign(&text))
        };
        Box::pin(async move {
            sleep(takes).await;
            response
        })
    }
}
