//! Caches head office's responses about receipts, and about items sold at one store of a chain and returned
//! at another.
//!
//! The register never makes requests itself. The data it needs ([`sale::Need`]) is fetched on its behalf and
//! cached here, where `sale::decide` reads it through [`sale::StoreQueries`]. Returning an item that was sold
//! at this store waits only briefly for head office and then proceeds. A late response is still cached, so it
//! is available by the time the refund is paid.

use std::collections::{BTreeMap, VecDeque};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use catalog::{Reference as _, Settings};
use futures::future::join_all;
use ledger::{LaneId, Seq, StoreId, StoreView};
use model::{CartId, Event, Receipt, ReceiptCode, SaleEvent, SoldReceipt};
use providers::{SharedClock, timeout};
use sale::{Need, StoreQueries as _};
use sync::{HqLink, HqLinkError};
use wire::{HoldReturnRequest, HoldReturnResponse, HqReceipt};

use crate::Lane;
use crate::peripherals::print::PrintRequestError;

/// How long to wait for head office when the command can proceed without a response.
const OWN_STORE_TIMEOUT: Duration = Duration::from_millis(30);
/// How long to wait for head office when returning items that were sold at another store. Such a return
/// cannot proceed without a response.
const OTHER_STORE_TIMEOUT: Duration = Duration::from_secs(3);
/// The cache holds at most `RECEIPTS_MAX` receipts, and return reservations for at most `CARTS_MAX` carts.
const RECEIPTS_MAX: usize = 100;
const CARTS_MAX: usize = 10;

/// A receipt as reported by head office.
#[derive(Clone, Debug)]
pub struct RemoteReceipt {
    pub receipt: Receipt,
    /// The quantities returned and the amounts refunded at other stores. See [`HqReceipt`].
    pub returned_milli: BTreeMap<u32, i64>,
    pub refunded_minor: BTreeMap<u32, i64>,
}

/// A receipt that was requested from head office.
struct ReceiptLookup {
    /// The receipt's barcode.
    code: String,
    remote: Option<RemoteReceipt>,
    /// Whether the last request got a response.
    is_answered: bool,
}

/// The quantities that head office has reserved for return, in thousandths, keyed by receipt code and line.
type HeldQuantities = BTreeMap<(String, u32), i64>;

#[derive(Default)]
struct CacheState {
    /// The requested receipts, most recent last.
    receipts: VecDeque<ReceiptLookup>,
    /// The quantities reserved for return by each cart, most recent cart last.
    held: VecDeque<(CartId, HeldQuantities)>,
}

/// A cache of head office's most recent responses.
pub struct HqReceiptCache {
    store: StoreId,
    lane: LaneId,
    hq: Arc<super::enrollment::HqSlot>,
    clock: SharedClock,
    state: Mutex<CacheState>,
}

impl HqReceiptCache {
    pub fn new(
        store: StoreId,
        lane: LaneId,
        hq: Arc<super::enrollment::HqSlot>,
        clock: SharedClock,
    ) -> Arc<HqReceiptCache> {
        Arc::new(HqReceiptCache {
            store,
            lane,
            hq,
            clock,
            state: Mutex::default(),
        })
    }

    fn state(&self) -> MutexGuard<'_, CacheState> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Returns head office's latest data for a receipt, given its number or barcode.
    pub fn get(&self, receipt: &str) -> Option<RemoteReceipt> {
        let code = ReceiptCode::to_full_code(receipt, self.store);
        let state = self.state();
        let lookup = state.receipts.iter().find(|lookup| lookup.code == code);
        lookup?.remote.clone()
    }

    /// Whether the last request for a receipt is still unanswered.
    pub fn is_unanswered(&self, receipt: &str) -> bool {
        let code = ReceiptCode::to_full_code(receipt, self.store);
        let state = self.state();
        let mut lookup = state.receipts.iter();
        lookup.any(|lookup| lookup.code == code && !lookup.is_answered)
    }

    /// Returns how much of a receipt line `cart` may return, as reserved by head office. The quantity is in
    /// thousandths. Returns `None` if head office has not responded.
    pub fn held_milli(&self, cart: CartId, receipt: &str, line: u32) -> Option<i64> {
        let code = ReceiptCode::to_full_code(receipt, self.store);
        let state = self.state();
        let (_, kept) = state.held.iter().find(|(of, _)| *of == cart)?;
        kept.get(&(code, line)).copied()
    }

    /// Returns the full receipt code for typed or scanned text, or `None` if the text is not a receipt code.
    fn parse_code(&self, text: &str) -> Option<String> {
        ReceiptCode::parse(text)?;
        Some(ReceiptCode::to_full_code(text, self.store))
    }

    fn is_from_other_store(&self, code: &str) -> bool {
        ReceiptCode::is_from_other_store(&ReceiptCode::to_local_id(code, self.store))
    }

    /// Whether `need` involves items sold at another store, which cannot be returned without head office.
    fn concerns_other_store(&self, need: &Need) -> bool {
        match need {
            Need::Weight | Need::Reservation(_) | Need::Journal(_) | Need::ChainResource { .. } => {
                false
            }
            Need::Receipt(code) => self.is_from_other_store(code),
            Need::ReserveReturn { items, .. } => {
                items.iter().any(|of| self.is_from_other_store(&of.receipt))
            }
        }
    }

    /// Requests the data in `needs` from head office and waits briefly for the responses. Late responses are
    /// still cached. `after` is the sequence number of this lane's last journal entry.
    pub async fn fetch(self: &Arc<Self>, needs: &[Need], after: Seq) {
        let needs: Vec<Need> = needs
            .iter()
            .filter(|need| matches!(need, Need::Receipt(_) | Need::ReserveReturn { .. }))
            .cloned()
            .collect();
        let Some(link) = self.hq.link().filter(|_| !needs.is_empty()) else {
            return;
        };
        let limit = if needs.iter().any(|need| self.concerns_other_store(need)) {
            OTHER_STORE_TIMEOUT
        } else {
            OWN_STORE_TIMEOUT
        };
        self.state().mark_requested(&needs);
        let request = providers::spawn(self.clone().fetch_all(link, needs, after));
        if timeout(self.clock.as_ref(), limit, request).await.is_none() {
            tracing::debug!("head office is slow to respond");
        }
    }

    /// Sends the requests and caches the responses.
    async fn fetch_all(self: Arc<Self>, link: Arc<dyn HqLink>, needs: Vec<Need>, after: Seq) {
        let (cache, hq) = (&self, &link);
        let requests = needs.into_iter().map(|need| async move {
            match need {
                Need::Weight
                | Need::Reservation(_)
                | Need::Journal(_)
                | Need::ChainResource { .. } => {}
                Need::Receipt(code) => {
                    let answer = hq.fetch_receipt(cache.store, &code).await;
                    cache.record_receipt(&code, answer);
                }
                Need::ReserveReturn { cart, items } => {
                    let hold = HoldReturnRequest {
                        cart,
                        lane: cache.lane,
                        after,
                        items,
                    };
                    cache.record_hold(cart, hq.hold_return(cache.store, hold).await);
                }
            }
        });
        join_all(requests).await;
    }

    fn record_receipt(&self, code: &str, answer: Result<Option<HqReceipt>, HqLinkError>) {
        match answer {
            Ok(found) => {
                let remote = found.and_then(|found| self.decode(code, found));
                self.state().mark_answered(code, remote);
            }
            Err(error) => {
                tracing::warn!(%error, code, "failed to fetch a receipt from head office")
            }
        }
    }

    /// Decodes head office's response. Returns `None` for a receipt that is invalid or was written by a newer
    /// release. Also returns `None` for another store's receipt if the code printed on it differs from `code`.
    fn decode(&self, code: &str, found: HqReceipt) -> Option<RemoteReceipt> {
        let Some(Event::Sale(SaleEvent::Completed { receipt, .. })) = found.entry.event() else {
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
        let clamp = |sums: BTreeMap<u32, i64>, max| {
            let sums = sums.into_iter();
            sums.map(|(number, sum)| (number, sum.clamp(0, max)))
                .collect()
        };
        is_match.then_some(RemoteReceipt {
            receipt,
            returned_milli: clamp(found.returned_milli, money::MILLI_MAX),
            refunded_minor: clamp(found.refunded_minor, i64::MAX),
        })
    }

    fn record_hold(&self, cart: CartId, answer: Result<HoldReturnResponse, HqLinkError>) {
        match answer {
            Ok(held) => self.state().add_holds(cart, held),
            Err(error) => tracing::warn!(%error, "failed to hold returned items at head office"),
        }
    }
}

impl CacheState {
    fn mark_requested(&mut self, needs: &[Need]) {
        for need in needs {
            let Need::Receipt(code) = need else {
                continue;
            };
            let before = self.receipts.iter().position(|lookup| lookup.code == *code);
            let before = before.and_then(|place| self.receipts.remove(place));
            self.receipts.push_back(ReceiptLookup {
                code: code.clone(),
                remote: before.and_then(|lookup| lookup.remote),
                is_answered: false,
            });
        }
        while self.receipts.len() > RECEIPTS_MAX {
            self.receipts.pop_front();
        }
    }

    fn mark_answered(&mut self, code: &str, remote: Option<RemoteReceipt>) {
        let lookup = self.receipts.iter_mut().find(|lookup| lookup.code == code);
        if let Some(lookup) = lookup {
            lookup.remote = remote;
            lookup.is_answered = true;
        }
    }

    fn add_holds(&mut self, cart: CartId, held: HoldReturnResponse) {
        let before = self.held.iter().position(|(of, _)| *of == cart);
        let before = before.and_then(|place| self.held.remove(place));
        let mut all = before.map(|(_, all)| all).unwrap_or_default();
        let held = held.items.into_iter();
        all.extend(held.map(|goods| ((goods.receipt, goods.line), goods.milli)));
        self.held.push_back((cart, all));
        while self.held.len() > CARTS_MAX {
            self.held.pop_front();
        }
    }
}

impl Lane {
    /// Looks up a receipt by number or barcode. Receipts from other stores can be found only by barcode. If
    /// head office responds in time, the result includes returns made at any store.
    pub async fn receipt_from_any_store(
        &self,
        lookup: &str,
    ) -> Result<(SoldReceipt, Settings), PrintRequestError> {
        let cache = &self.shared.register.sources.hq_receipts;
        let Some(code) = cache.parse_code(lookup) else {
            return self.find_receipt(lookup).await;
        };
        let after = self.shared.register.state.borrow().seq;
        cache.fetch(&[Need::Receipt(code.clone())], after).await;
        if !cache.is_from_other_store(&code) {
            return self.find_receipt(lookup).await;
        }
        let found = self.query(|queries| Ok(queries.receipt(&code)))?;
        let settings = self.read_tentative(|tables| Ok(StoreView::new(tables).settings()))?;
        match found {
            Some(sold) => Ok((sold, Arc::unwrap_or_clone(settings))),
            None if cache.is_unanswered(&code) => Err(PrintRequestError::NoHeadOffice(code)),
            None => Err(PrintRequestError::OtherStore(code)),
        }
    }
}

#[cfg(test)]
mod tests {
    use futures::future::BoxFuture;
    use model::ReturnedQuantity;
    use providers::Clock;

    use super::*;

    const LANE: LaneId = LaneId([1; 16]);
    /// A store whose receipt codes end in `K7QF`.
    const STORE: StoreId = StoreId([0x99, 0xee, 0xf0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0]);

    struct NoClock;

    impl Clock for NoClock {
        fn wall_ms(&self) -> u64 {
            0
        }
        fn monotonic_time(&self) -> Duration {
            Duration::ZERO
        }
        fn sleep(&self, _: Duration) -> BoxFuture<'static, ()> {
            Box::pin(std::future::pending())
        }
    }

    fn cache() -> Arc<HqReceiptCache> {
        HqReceiptCache::new(STORE, LANE, Arc::default(), Arc::new(NoClock))
    }

    fn goods(receipt: &str, line: u32, milli: i64) -> ReturnedQuantity {
        ReturnedQuantity {
            receipt: receipt.to_owned(),
            line,
            milli,
        }
    }

    fn cart(number: u64) -> CartId {
        CartId { lane: LANE, number }
    }

    #[test]
    fn holds_accumulate_per_cart_and_old_carts_are_evicted() {
        let others = cache();
        let keeps = |number, goods| {
            let kept = HoldReturnResponse { items: vec![goods] };
            others.record_hold(cart(number), Ok(kept));
        };
        keeps(1, goods("1-000042-K7QF", 1, 1000));
        keeps(1, goods("1-000042-K7QG", 1, 0));
        let lost = HqLinkError::Unreachable("the line is down".to_owned());
        others.record_hold(cart(1), Err(lost));
        assert_eq!(others.held_milli(cart(1), "1-000042", 1), Some(1000));
        assert_eq!(others.held_milli(cart(1), "1-000042-K7QG", 1), Some(0));
        assert_eq!(others.held_milli(cart(1), "1-000042", 2), None);
        assert_eq!(others.held_milli(cart(2), "1-000042", 1), None);
        for number in 2..=1 + CARTS_MAX as u64 {
            keeps(number, goods("1-000042-K7QF", 1, 1000));
        }
        assert_eq!(others.held_milli(cart(1), "1-000042", 1), None);
    }

    #[test]
    fn a_lookup_stays_unanswered_until_head_office_responds() {
        let others = cache();
        let code = "1-000042-K7QG";
        assert!(!others.is_unanswered(code));
        others
            .state()
            .mark_requested(&[Need::Receipt(code.to_owned())]);
        assert!(others.is_unanswered(code));
        others.record_receipt(code, Err(HqLinkError::Unreachable(String::new())));
        assert!(others.is_unanswered(code));
        others.record_receipt(code, Ok(None));
        assert!(!others.is_unanswered(code) && others.get(code).is_none());
    }
}
