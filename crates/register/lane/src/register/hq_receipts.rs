//! Caches the receipts that head office has sent, so that items sold at one store of a chain can be returned at
//! another. The right to refund them arrives separately. See [`super::chain_reservations`].
//!
//! The register never makes requests itself. The data it needs ([`sale::Need`]) is fetched on its behalf and
//! cached here, where `sale::decide` reads it through [`sale::LiveQueries`]. A late response is still cached.

use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;
use std::time::Duration;

use futures::future::join_all;
use ledger::StoreId;
use model::{Portion, Receipt, ReceiptCode};
use parking_lot::Mutex;
use providers::{SharedClock, timeout};
use sync::{HqLink, HqLinkError};
use wire::HqReceipt;

/// How long to wait for head office when the command can proceed without a response.
const OWN_STORE_TIMEOUT: Duration = Duration::from_millis(30);
/// How long to wait for head office when returning items that were sold at another store. Such a return
/// cannot proceed without a response.
const OTHER_STORE_TIMEOUT: Duration = Duration::from_secs(3);
const RECEIPTS_MAX: usize = 100;

/// A receipt as reported by head office.
#[derive(Clone, Debug)]
pub struct RemoteReceipt {
    pub receipt: Receipt,
    /// See [`HqReceipt::returns`].
    pub returns: BTreeMap<StoreId, Portion>,
}

/// A receipt that was requested from head office.
struct ReceiptLookup {
    /// The receipt's barcode.
    code: String,
    remote: Option<RemoteReceipt>,
    /// Whether the last request got a response.
    is_answered: bool,
}

/// A cache of head office's most recent responses.
pub struct HqReceiptCache {
    pub store: StoreId,
    hq: Arc<replica::HqSlot>,
    clock: SharedClock,
    state: Mutex<VecDeque<ReceiptLookup>>,
}

impl HqReceiptCache {
    pub fn new(
        store: StoreId,
        hq: Arc<replica::HqSlot>,
        clock: SharedClock,
    ) -> Arc<HqReceiptCache> {
        Arc::new(HqReceiptCache {
            store,
            hq,
            clock,
            state: Mutex::default(),
        })
    }

    /// Returns head office's latest data for a receipt, given its number or barcode.
    pub fn get(&self, receipt: &str) -> Option<RemoteReceipt> {
        let code = ReceiptCode::to_full_code(receipt, self.store);
        let state = self.state.lock();
        let lookup = state.iter().find(|lookup| lookup.code == code);
        lookup?.remote.clone()
    }

    /// Whether the last request for a receipt is still unanswered.
    pub fn is_unanswered(&self, receipt: &str) -> bool {
        let code = ReceiptCode::to_full_code(receipt, self.store);
        let state = self.state.lock();
        state
            .iter()
            .any(|lookup| lookup.code == code && !lookup.is_answered)
    }

    pub fn is_from_other_store(&self, code: &str) -> bool {
        ReceiptCode::is_from_other_store(&ReceiptCode::to_local_id(code, self.store))
    }

    /// Requests receipts from head office by their full codes, and waits briefly for the responses.
    pub async fn fetch(self: &Arc<Self>, codes: Vec<String>) {
        if codes.is_empty() {
            return;
        }
        let Some(link) = self.hq.link() else {
            return;
        };
        let limit = if codes.iter().any(|code| self.is_from_other_store(code)) {
            OTHER_STORE_TIMEOUT
        } else {
            OWN_STORE_TIMEOUT
        };
        self.mark_requested(&codes);
        let request = providers::spawn(self.clone().fetch_all(link, codes));
        if timeout(self.clock.as_ref(), limit, request).await.is_none() {
            tracing::debug!("head office is slow to respond");
        }
    }

    /// Sends the requests and caches the responses.
    async fn fetch_all(self: Arc<Self>, link: Arc<dyn HqLink>, codes: Vec<String>) {
        let cache = &self;
        let hq = &link;
        let requests = codes.into_iter().map(|code| async move {
            cache.record_receipt(&code, hq.fetch_receipt(cache.store, &code).await);
        });
        join_all(requests).await;
    }

    fn record_receipt(&self, code: &str, answer: Result<Option<HqReceipt>, HqLinkError>) {
        match answer {
            Ok(found) => {
                let remote = found.and_then(|found| self.decode(code, found));
                let mut state = self.state.lock();
                if let Some(lookup) = state.iter_mut().find(|lookup| lookup.code == code) {
                    lookup.remote = remote;
                    lookup.is_answered = true;
                }
            }
            Err(error) => {
                tracing::warn!(%error, code, "failed to fetch a receipt from head office")
            }
        }
    }

    /// Decodes head office's response. Returns `None` for a receipt that is invalid or was written by a newer
    /// release. Also returns `None` for another store's receipt if the code printed on it differs from `code`.
    fn decode(&self, code: &str, found: HqReceipt) -> Option<RemoteReceipt> {
        let Some(receipt) = found.entry.receipt() else {
            let error = found.entry.body().err().map(|error| error.to_string());
            tracing::warn!(
                error,
                code,
                "head office sent a receipt that cannot be used"
            );
            return None;
        };
        let receipt = *receipt;
        let is_match = receipt.full_code() == code || !self.is_from_other_store(code);
        let returns = found.returns;
        is_match.then_some(RemoteReceipt { receipt, returns })
    }

    fn mark_requested(&self, codes: &[String]) {
        let mut state = self.state.lock();
        for code in codes {
            let before = state.iter().position(|lookup| lookup.code == *code);
            let before = before.and_then(|place| state.remove(place));
            state.push_back(ReceiptLookup {
                code: code.clone(),
                remote: before.and_then(|lookup| lookup.remote),
                is_answered: false,
            });
        }
        while state.len() > RECEIPTS_MAX {
            state.pop_front();
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    struct StoppedClock;

    impl providers::Clock for StoppedClock {
        fn wall_ms(&self) -> u64 {
            0
        }

        fn monotonic_time(&self) -> Duration {
            Duration::ZERO
        }

        fn sleep(&self, _: Duration) -> futures::future::BoxFuture<'static, ()> {
            Box::pin(std::future::pending())
        }
    }

    /// A store whose receipt codes end in `K7QF`.
    const STORE: StoreId = StoreId([0x99, 0xee, 0xf0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0]);

    #[test]
    fn a_lookup_stays_unanswered_until_head_office_responds() {
        let others = HqReceiptCache::new(STORE, Arc::default(), Arc::new(StoppedClock));
        let code = "1-000042-K7QG";
        assert!(!others.is_unanswered(code));
        others.mark_requested(&[code.to_owned()]);
        assert!(others.is_unanswered(code));
        others.record_receipt(code, Err(HqLinkError::Unreachable(String::new())));
        assert!(others.is_unanswered(code));
        others.record_receipt(code, Ok(None));
        assert!(!others.is_unanswered(code) && others.get(code).is_none());
    }
}
