//! Printers that run out of paper or fall silent, and signing devices that fail.

use std::collections::{BTreeMap, BTreeSet};
use std::future::ready;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use catalog::Language;
use devices::{Document, SoftwareSigner};
use futures::future::BoxFuture;
use lane::{CameOut, NotPrinted, ReceiptPrinter, Signer, ToSign};
use sale::Receipt;
use tokio::time::sleep;

use crate::checks::Check;
use crate::random::Dice;
use crate::timeline::Timeline;

const NO_PAPER_PERMILLE: u64 = 60;
/// The device does its work, and the answer is lost.
const SILENT_PERMILLE: u64 = 40;
const PRINTS_MS: (u64, u64) = (50, 400);
const SIGNS_MS: (u64, u64) = (5, 300);

/// The printer and the signing device of one lane. They outlive its processes.
pub struct SimPeripherals {
    name: String,
    timeline: Arc<Timeline>,
    key: SoftwareSigner,
    inner: Mutex<Inner>,
}

struct Inner {
    dice: Dice,
    papers: BTreeSet<String>,
    signed: BTreeMap<u64, String>,
}

impl SimPeripherals {
    pub fn new(name: &str, dice: &Dice, timeline: Arc<Timeline>) -> SimPeripherals {
        let inner = Inner {
            dice: dice.fork(&format!("peripherals of {name}")),
            papers: BTreeSet::new(),
            signed: BTreeMap::new(),
        };
        SimPeripherals {
            name: name.to_owned(),
            timeline,
            key: SoftwareSigner::new(&[7; SoftwareSigner::SECRET_BYTES]),
            inner: Mutex::new(inner),
        }
    }

    fn lock(&self) -> MutexGuard<'_, Inner> {
        self.inner.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Whether a receipt has come out here, and has been signed.
    pub fn has_finished(&self, receipt: &Receipt) -> bool {
        let (inner, barcode) = (self.lock(), receipt.barcode());
        inner.papers.iter().any(|paper| paper.contains(&barcode))
            && inner.signed.values().any(|text| text.contains(&receipt.id))
    }
}

impl ReceiptPrinter for SimPeripherals {
    fn name(&self) -> &str {
        &self.name
    }

    fn print(
        &self,
        _number: u64,
        document: Document,
    ) -> BoxFuture<'static, Result<Option<String>, NotPrinted>> {
        let mut inner = self.lock();
        let failed = |why: &str, came_out| {
            Err(NotPrinted {
                why: why.to_owned(),
                came_out,
            })
        };
        if inner.dice.chance(NO_PAPER_PERMILLE) {
            return Box::pin(ready(failed("no paper", CameOut::Nothing)));
        }
        let text = devices::text_of(&document);
        if !text.contains("REPRINT") && inner.papers.contains(&text) {
            self.timeline.violation(
                Check::Devices,
                &self.name,
                format!("this came out twice, unmarked:\n{text}"),
            );
        }
        inner.papers.insert(text);
        let takes = Duration::from_millis(inner.dice.between(PRINTS_MS.0, PRINTS_MS.1));
        let answer = match inner.dice.chance(SILENT_PERMILLE) {
            true => failed("no answer", CameOut::Unknown),
            false => Ok(None),
        };
        Box::pin(async move {
            sleep(takes).await;
            answer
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
        ToSign { number, text, .. }: ToSign,
    ) -> BoxFuture<'static, Result<String, String>> {
        let mut inner = self.lock();
        if inner
            .signed
            .insert(number, text.clone())
            .is_some_and(|before| before != text)
        {
            self.timeline.violation(
                Check::Devices,
                &self.name,
                format!("signature {number} stands for two sales"),
            );
        }
        let takes = Duration::from_millis(inner.dice.between(SIGNS_MS.0, SIGNS_MS.1));
        let answer = match inner.dice.chance(SILENT_PERMILLE) {
            true => Err("no answer".to_owned()),
            false => Ok(self.key.sign(&text)),
        };
        Box::pin(async move {
            sleep(takes).await;
            answer
        })
    }
}
