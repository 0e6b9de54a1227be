//! What head office said of receipts, and of goods that one store of a chain sold and another one takes back.
//!
//! The register asks nobody. What it needs to know is fetched for it ([`sale::Need`]) and remembered here, where the
//! decision finds it ([`sale::StoreQueries::kept_milli`]). Goods of this store are taken back in any case, after a moment
//! at most; an answer that comes later than that is there by the time at which the money is given back.

use std::collections::{BTreeMap, VecDeque};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use catalog::{Reference as _, Settings};
use futures::future::join_all;
use ledger::{LaneId, Seq, StoreId, StoreView};
use providers::{SharedClock, timeout};
use sale::{CartId, Event, Need, Receipt, ReceiptCode, SoldReceipt, StoreQueries as _};
use sync::{HqLink, HqLinkError};
use wire::{HoldReturn, HqReceipt, ReturnHeld};

use crate::Lane;
use crate::peripherals::print::NotKept;

/// How long a command waits for head office that can do without it.
const OWN_LIMIT: Duration = Duration::from_millis(30);
/// How long one waits that is about another store's goods, and cannot.
const OTHERS_LIMIT: Duration = Duration::from_secs(3);
/// Receipts remembered, and sales for which goods are kept.
const RECEIPTS_MAX: usize = 100;
const SALES_MAX: usize = 10;

/// What head office said of a receipt.
#[derive(Clone, Debug)]
pub struct Told {
    pub receipt: Receipt,
    /// What came back of it in other stores, and what those gave back, see [`HqReceipt`].
    pub returned_milli: BTreeMap<u32, i64>,
    pub refunded_minor: BTreeMap<u32, i64>,
}

/// A receipt about which head office was asked.
struct Asked {
    /// What its barcode says.
    code: String,
    told: Option<Told>,
    /// Whether the last question was answered.
    is_answered: bool,
}

/// Thousandths that are kept, by a receipt's code and its line.
type KeptGoods = BTreeMap<(String, u32), i64>;

#[derive(Default)]
struct Memory {
    /// Whichever was asked about last is at the end.
    receipts: VecDeque<Asked>,
    /// What is kept for which sale; the last sale at the end.
    kept: VecDeque<(CartId, KeptGoods)>,
}

/// The last answers of head office.
pub struct HqReceiptCache {
    store: StoreId,
    lane: LaneId,
    link: Option<Arc<dyn HqLink>>,
    clock: SharedClock,
    memory: Mutex<Memory>,
}

impl HqReceiptCache {
    pub fn new(
        store: StoreId,
        lane: LaneId,
        link: Option<Arc<dyn HqLink>>,
        clock: SharedClock,
    ) -> Arc<HqReceiptCache> {
        Arc::new(HqReceiptCache {
            store,
            lane,
            link,
            clock,
            memory: Mutex::default(),
        })
    }

    fn memory(&self) -> MutexGuard<'_, Memory> {
        self.memory.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// What head office said last of a receipt, by its name or its code.
    pub fn told(&self, receipt: &str) -> Option<Told> {
        let code = ReceiptCode::full(receipt, self.store);
        let memory = self.memory();
        let asked = memory.receipts.iter().find(|asked| asked.code == code);
        asked?.told.clone()
    }

    /// Whether it has not answered the last question about a receipt.
    pub fn is_unanswered(&self, receipt: &str) -> bool {
        let code = ReceiptCode::full(receipt, self.store);
        let memory = self.memory();
        let mut asked = memory.receipts.iter();
        asked.any(|asked| asked.code == code && !asked.is_answered)
    }

    /// How much of a receipt's line it keeps for a sale, in thousandths; `None` where it has not said.
    pub fn kept_milli(&self, cart: CartId, receipt: &str, line: u32) -> Option<i64> {
        let code = ReceiptCode::full(receipt, self.store);
        let memory = self.memory();
        let (_, kept) = memory.kept.iter().find(|(of, _)| *of == cart)?;
        kept.get(&(code, line)).copied()
    }

    /// The code of what was typed or scanned, where it is a receipt.
    fn code(&self, text: &str) -> Option<String> {
        ReceiptCode::parse(text)?;
        Some(ReceiptCode::full(text, self.store))
    }

    fn is_others(&self, code: &str) -> bool {
        ReceiptCode::is_others(&ReceiptCode::name(code, self.store))
    }

    /// Whether this is about goods of another store, which are not taken back without head office.
    fn is_about_others(&self, need: &Need) -> bool {
        match need {
            Need::Weight | Need::Right(_) | Need::Journal(_) | Need::Elsewhere { .. } => false,
            Need::Receipt(code) => self.is_others(code),
            Need::HoldReturn { goods, .. } => goods.iter().any(|of| self.is_others(&of.receipt)),
        }
    }

    /// Asks head office, and waits a moment for its answers. Those that come later are remembered all the same.
    /// `after` is the last entry of this lane's journal.
    pub async fn fetch(self: &Arc<Self>, needs: &[Need], after: Seq) {
        let needs: Vec<Need> = needs
            .iter()
            .filter(|need| matches!(need, Need::Receipt(_) | Need::HoldReturn { .. }))
            .cloned()
            .collect();
        let Some(link) = self.link.clone().filter(|_| !needs.is_empty()) else {
            return;
        };
        let limit = match needs.iter().any(|need| self.is_about_others(need)) {
            true => OTHERS_LIMIT,
            false => OWN_LIMIT,
        };
        self.memory().asks(&needs);
        let asking = providers::spawn(self.clone().hear(link, needs, after));
        if timeout(self.clock.as_ref(), limit, asking).await.is_none() {
            tracing::debug!("head office takes its time to answer");
        }
    }

    /// Remembers what head office answers.
    async fn hear(self: Arc<Self>, link: Arc<dyn HqLink>, needs: Vec<Need>, after: Seq) {
        let (asks, way) = (&self, &link);
        let heard = needs.into_iter().map(|need| async move {
            match need {
                Need::Weight | Need::Right(_) | Need::Journal(_) | Need::Elsewhere { .. } => {}
                Need::Receipt(code) => {
                    let answer = way.receipt(asks.store, &code).await;
                    asks.learn_receipt(&code, answer);
                }
                Need::HoldReturn { cart, goods } => {
                    let hold = HoldReturn {
                        cart,
                        lane: asks.lane,
                        after,
                        goods,
                    };
                    asks.learn_held(cart, way.hold_return(asks.store, hold).await);
                }
            }
        });
        join_all(heard).await;
    }

    fn learn_receipt(&self, code: &str, answer: Result<Option<HqReceipt>, HqLinkError>) {
        match answer {
            Ok(found) => {
                let told = found.and_then(|found| self.read(code, found));
                self.memory().answered(code, told);
            }
            Err(error) => tracing::warn!(%error, code, "head office told nothing of a receipt"),
        }
    }

    /// What head office says of a receipt. One of a later release is as good as none, and so is one of another store
    /// on which that does not stand: its paper does not say it either.
    fn read(&self, code: &str, found: HqReceipt) -> Option<Told> {
        let Some(Event::Completed { receipt, .. }) = found.entry.event() else {
            return None;
        };
        let receipt = *receipt;
        let is_it = receipt.code() == code || !self.is_others(code);
        is_it.then_some(Told {
            receipt,
            returned_milli: found.returned_milli,
            refunded_minor: found.refunded_minor,
        })
    }

    fn learn_held(&self, cart: CartId, answer: Result<ReturnHeld, HqLinkError>) {
        match answer {
            Ok(held) => self.memory().holds(cart, held),
            Err(error) => tracing::warn!(%error, "head office holds no goods for a sale"),
        }
    }
}

impl Memory {
    /// These are asked about now.
    fn asks(&mut self, needs: &[Need]) {
        for need in needs {
            let Need::Receipt(code) = need else {
                continue;
            };
            let before = self.receipts.iter().position(|asked| asked.code == *code);
            let before = before.and_then(|place| self.receipts.remove(place));
            self.receipts.push_back(Asked {
                code: code.clone(),
                told: before.and_then(|asked| asked.told),
                is_answered: false,
            });
        }
        while self.receipts.len() > RECEIPTS_MAX {
            self.receipts.pop_front();
        }
    }

    fn answered(&mut self, code: &str, told: Option<Told>) {
        let asked = self.receipts.iter_mut().find(|asked| asked.code == code);
        if let Some(asked) = asked {
            asked.told = told;
            asked.is_answered = true;
        }
    }

    fn holds(&mut self, cart: CartId, held: ReturnHeld) {
        let before = self.kept.iter().position(|(of, _)| *of == cart);
        let before = before.and_then(|place| self.kept.remove(place));
        let mut all = before.map(|(_, all)| all).unwrap_or_default();
        let held = held.goods.into_iter();
        all.extend(held.map(|goods| ((goods.receipt, goods.line), goods.milli)));
        self.kept.push_back((cart, all));
        while self.kept.len() > SALES_MAX {
            self.kept.pop_front();
        }
    }
}

impl Lane {
    /// A receipt by its number, or of any store by what its barcode says, with what of it came back in all stores, as
    /// far as head office says within a moment.
    pub async fn receipt_of_any_store(
        &self,
        asked: &str,
    ) -> Result<(SoldReceipt, Settings), NotKept> {
        let others = &self.shared.register.sources.hq_receipts;
        let Some(code) = others.code(asked) else {
            return self.receipt(asked).await;
        };
        let after = self.shared.register.state.borrow().seq;
        others.fetch(&[Need::Receipt(code.clone())], after).await;
        if !others.is_others(&code) {
            return self.receipt(asked).await;
        }
        let found = self.query(|queries| Ok(queries.receipt(&code)))?;
        let settings = self.read(|tables| Ok(StoreView::new(tables).settings()))?;
        match found {
            Some(sold) => Ok((sold, Arc::unwrap_or_clone(settings))),
            None if others.is_unanswered(&code) => Err(NotKept::NoHeadOffice(code)),
            None => Err(NotKept::OtherStore(code)),
        }
    }
}

#[cfg(test)]
mod tests {
    use futures::future::BoxFuture;
    use providers::Clock;
    use sale::ReturnedGoods;

    use super::*;

    const LANE: LaneId = LaneId([1; 16]);
    /// Its mark is `K7QF`.
    const STORE: StoreId = StoreId([0x99, 0xee, 0xf0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0]);

    struct NoClock;

    impl Clock for NoClock {
        fn wall_ms(&self) -> u64 {
            0
        }
        fn monotonic(&self) -> Duration {
            Duration::ZERO
        }
        fn sleep(&self, _: Duration) -> BoxFuture<'static, ()> {
            Box::pin(std::future::pending())
        }
    }

    fn others() -> Arc<HqReceiptCache> {
        HqReceiptCache::new(STORE, LANE, None, Arc::new(NoClock))
    }

    fn goods(receipt: &str, line: u32, milli: i64) -> ReturnedGoods {
        ReturnedGoods {
            receipt: receipt.to_owned(),
            line,
            milli,
        }
    }

    fn cart(number: u64) -> CartId {
        CartId { lane: LANE, number }
    }

    #[test]
    fn answers_about_one_sale_add_up_and_old_ones_are_forgotten() {
        let others = others();
        let keeps = |number, goods| {
            let kept = ReturnHeld { goods: vec![goods] };
            others.learn_held(cart(number), Ok(kept));
        };
        keeps(1, goods("1-000042-K7QF", 1, 1000));
        keeps(1, goods("1-000042-K7QG", 1, 0));
        let lost = HqLinkError::Unreachable("the line is down".to_owned());
        others.learn_held(cart(1), Err(lost));
        assert_eq!(others.kept_milli(cart(1), "1-000042", 1), Some(1000));
        assert_eq!(others.kept_milli(cart(1), "1-000042-K7QG", 1), Some(0));
        assert_eq!(others.kept_milli(cart(1), "1-000042", 2), None);
        assert_eq!(others.kept_milli(cart(2), "1-000042", 1), None);
        for number in 2..=1 + SALES_MAX as u64 {
            keeps(number, goods("1-000042-K7QF", 1, 1000));
        }
        assert_eq!(others.kept_milli(cart(1), "1-000042", 1), None);
    }

    #[test]
    fn a_question_is_open_until_it_is_answered() {
        let others = others();
        let code = "1-000042-K7QG";
        assert!(!others.is_unanswered(code));
        others.memory().asks(&[Need::Receipt(code.to_owned())]);
        assert!(others.is_unanswered(code));
        others.learn_receipt(code, Err(HqLinkError::Unreachable(String::new())));
        assert!(others.is_unanswered(code));
        others.learn_receipt(code, Ok(None));
        assert!(!others.is_unanswered(code) && others.told(code).is_none());
    }
}
