//! Simulated printers that run out of paper or stop responding.

use std::collections::BTreeSet;
use std::future::ready;
use std::sync::{Arc, Weak};

use catalog::Language;
use devices::Document;
use futures::future::BoxFuture;
use lane::{PrintFailure, PrintProgress, ReceiptPrinter};
use model::Receipt;
use parking_lot::Mutex;
use tokio::time::sleep;

use crate::checks::Check;
use crate::random::SimRng;
use crate::store::Store;
use crate::timeline::Timeline;

const NO_PAPER_PERMILLE: u64 = 60;
/// The probability that a device does its work but its response is lost.
const LOST_RESPONSE_PERMILLE: u64 = 40;
const PRINT_MS: (u64, u64) = (50, 400);
/// The longest latency at which a replica always arrives before a lane stops waiting for it.
const FAST_NETWORK_MS_MAX: u64 = 10;
/// How far back a printed receipt is looked for in its lane's journal.
const RECENT_ENTRIES: u64 = 10;

/// The printer of one lane. It persists across process restarts.
pub struct SimPeripherals {
    name: String,
    timeline: Arc<Timeline>,
    store: Weak<Store>,
    inner: Mutex<Inner>,
}

struct Inner {
    rng: SimRng,
    printed: BTreeSet<String>,
    /// Whether the last job failed.
    is_failing: bool,
}

impl SimPeripherals {
    pub fn new(name: &str, store: &Arc<Store>) -> SimPeripherals {
        let inner = Inner {
            rng: store.rng.fork(&format!("peripherals of {name}")),
            printed: BTreeSet::new(),
            is_failing: false,
        };
        SimPeripherals {
            name: name.to_owned(),
            timeline: store.timeline.clone(),
            store: Arc::downgrade(store),
            inner: Mutex::new(inner),
        }
    }

    /// Checks that a peer holds a receipt with an offline card payment before the customer does. The terminal alone
    /// would not tell the store what it is owed. A lane waits only briefly, so this needs a fast network without faults.
    fn check_replicated(&self, text: &str) -> Option<()> {
        let store = self.store.upgrade()?;
        let network = &store.scenario.network;
        let faults = store.timeline.all_faults();
        let is_calm = faults.iter().all(|fault| fault.kind == "wan-down")
            && store.scenario.hours.is_none()
            && network.wifi.is_none()
            && network.delay_ms.1 <= FAST_NETWORK_MS_MAX;

        let mut peers = store.running_lanes();
        let (_, own) = peers.swap_remove(peers.iter().position(|(it, _)| it.name == self.name)?);
        if !is_calm || peers.is_empty() {
            return None;
        }

        let lane = own.lane_id();
        let from = own
            .journal_length(lane)
            .saturating_sub(RECENT_ENTRIES)
            .max(1);
        let recent = own
            .lane
            .store
            .journal()
            .read(lane, from, usize::MAX, usize::MAX)
            .ok()?;
        let printed = recent.iter().find(|entry| {
            entry.receipt().is_some_and(|receipt| {
                receipt.offline_card_payments().next().is_some()
                    && text.contains(&receipt.barcode())
            })
        })?;

        let is_held = peers
            .iter()
            .any(|(_, peer)| peer.journal_length(lane) >= printed.seq);
        let wrong = (!is_held).then(|| format!("printed {printed:?} before any peer held it"));
        self.timeline.judge(Check::Devices, &self.name, wrong);
        Some(())
    }

    pub fn is_failing(&self) -> bool {
        self.inner.lock().is_failing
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
        inner.is_failing = inner.rng.chance_permille(NO_PAPER_PERMILLE);
        if inner.is_failing {
            return Box::pin(ready(failed("no paper", PrintProgress::Nothing)));
        }
        let mut text = devices::render_text(&document);
        // This slip has no number, so two refunds in one minute can look the same.
        if text.contains("Refund of prepayment") {
            text += &format!("job {number}");
        }
        self.timeline.record_judged(Check::Devices, 1);
        self.check_replicated(&text);
        if !text.contains("REPRINT") && inner.printed.contains(&text) {
            self.timeline.record_violation(
                Check::Devices,
                &self.name,
                format!("printed twice without a reprint mark:\n{text}"),
            );
        }
        inner.printed.insert(text);
        let takes = inner.rng.millis(PRINT_MS);
        inner.is_failing = inner.rng.chance_permille(LOST_RESPONSE_PERMILLE);
        let response = if inner.is_failing {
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
