//! Tests that one store can refund another store's sale and that nothing is refunded twice.

use std::assert_matches;

use hq_http::HttpHqLink;
use ledger::{CartId, StoreId, Transfer};
use model::{Event, Line, LinePortion, Portion, Receipt, ReceiptCode, SaleEvent};
use money::Rate;
use sync::{HqLink, SyncLink};
use testkit::journals::{line_total, register_fact, return_origin, usd};
use wire::HqCustody;
use wire::HqReservationRequest::{PollBalance, RequestBalance, SendBack};

use crate::office::{TestHq, assert_contains};
use crate::sharing::{exchange, sending, transfer};
use crate::test_store::{DAY, TestStore, receipt};

const NUMBER: &str = "1-000001";

/// Returns `pieces` units of the first line, at 1.00 each.
fn portion(pieces: i64) -> Portion {
    let line = LinePortion {
        line: 1,
        milli: pieces * 1000,
        ..LinePortion::default()
    };
    let lines = vec![line];
    let funds = vec![(0, pieces * 100)];
    Portion { lines, funds }
}

/// Builds a line that sells `pieces` units. If `of` names a receipt, the units are returned against that
/// receipt instead.
pub fn line(pieces: i64, of: Option<&str>) -> Line {
    let mut line = testkit::journals::line(1, "milk", pieces * 1000, usd(100));
    line.tax.rate = Rate::ZERO;

    if let Some(receipt) = of {
        let mut origin = return_origin(receipt, line_total(1, usd(-100 * pieces)));
        origin.funding.taken = portion(pieces);
        line.detail.returned = Some(origin);
    }
    line
}

/// A store with one lane and a link to head office.
pub struct Branch {
    pub store: TestStore,
    pub link: HttpHqLink,
    pub hq: hq::HeadOffice,
}

/// Starts head office with three enrolled stores.
pub async fn three_branches() -> (TestHq, [Branch; 3]) {
    let office = TestHq::open().await;
    let enroll = |id| Branch::enroll(&office, TestStore::new(id, 1));
    let branches = [enroll(1).await, enroll(2).await, enroll(3).await];
    (office, branches)
}

impl Branch {
    async fn enroll(office: &TestHq, store: TestStore) -> Branch {
        let link = office.link(store.store).await;
        Branch {
            store,
            link,
            hq: office.hq().clone(),
        }
    }

    pub fn id(&self) -> StoreId {
        self.store.store
    }

    /// Uploads a receipt that `fill` completes.
    pub async fn sell(&mut self, fill: impl FnOnce(&mut Receipt)) {
        let cart = CartId {
            lane: self.store.lane(0),
            number: self.store.committed.len() as u64 + 1,
        };
        let mut receipt = Box::new(receipt(cart.lane, cart.number, DAY, 0));
        fill(&mut receipt);
        self.commit(Event::Sale(SaleEvent::Completed { cart, receipt }))
            .await;
    }

    /// Returns the barcode of the store's first receipt.
    pub fn code(&self) -> String {
        ReceiptCode::to_full_code(NUMBER, self.store.store)
    }

    pub async fn commit(&mut self, event: Event) {
        self.store.commit(0, register_fact(event));
        self.link.deliver(self.store.full_batch()).await.unwrap();
    }

    /// Completes the open sale with the receipt number `id` and uploads it immediately.
    async fn complete_sale(&mut self, id: &str, line: Line) {
        let fill = |receipt: &mut Receipt| {
            receipt.id = id.into();
            receipt.lines = vec![line];
        };
        self.sell(fill).await;
    }

    /// Sells milk on the receipt [`NUMBER`].
    async fn sell_pieces(&mut self, pieces: i64) {
        self.complete_sale(NUMBER, line(pieces, None)).await;
    }

    /// Refunds milk from the receipt `of` on a new receipt with the number `id`.
    async fn refund(&mut self, id: &str, pieces: i64, of: &str) {
        self.complete_sale(id, line(pieces, Some(of))).await;
    }

    pub async fn pay_with(&mut self, tender: model::Tender) {
        self.sell(|receipt| receipt.tenders.push(tender)).await;
    }

    /// Looks up a receipt. Returns the bytes of its journal entry, the quantity returned in other stores, and
    /// the amount refunded in other stores.
    async fn look_up(&self, code: &str) -> Option<(Vec<u8>, i64, i64)> {
        let found = self
            .link
            .fetch_receipt(self.store.store, code)
            .await
            .unwrap()?;
        let mut all = Portion::default();
        found.returns.values().for_each(|portion| all.add(portion));
        Some((found.entry.bytes, all.milli(1), all.value_minor()))
    }

    /// Returns the name under which the store's first receipt moves between stores.
    fn balance(&self) -> String {
        format!("receipt/{}", self.code())
    }

    /// Reports that the store has sent a receipt to `to` for the first time, after refunding `pieces` units.
    async fn hand_over(&self, balance: &str, to: &Branch, pieces: i64) {
        let mut sent = transfer(balance, to, 1);
        sent[0].returns.insert(self.id(), portion(pieces));
        self.ask(exchange(sent, Vec::new()), 1).await;
    }

    /// Returns the senders of the waiting transfers, each with the units that other stores have refunded.
    async fn arrivals(&self) -> Vec<(StoreId, i64)> {
        let pieces = |one: &Transfer| one.returns.values().map(|it| it.milli(1) / 1000).sum();
        let incoming = self.incoming().await;
        incoming
            .iter()
            .map(|one| (one.store, pieces(one)))
            .collect()
    }
}

#[tokio::test]
async fn a_lookup_includes_returns_made_in_other_stores() {
    let (office, [mut a, mut b, c]) = three_branches().await;
    assert_eq!(b.look_up(&a.code()).await, None);
    a.sell_pieces(3).await;
    b.sell_pieces(5).await;
    let sold = a.store.committed[0].bytes.clone();
    assert_eq!(c.look_up(&a.code()).await, Some((sold.clone(), 0, 0)));
    // A store refers to its own receipts by number alone.
    a.refund("1-000002", 1, NUMBER).await;
    b.refund("1-000002", 1, &a.code()).await;
    for (requester, back, given) in [(&a, 1000, 100), (&b, 1000, 100), (&c, 2000, 200)] {
        let expected = Some((sold.clone(), back, given));
        assert_eq!(requester.look_up(&a.code()).await, expected);
    }
    let other = b.store.committed[0].bytes.clone();
    assert_eq!(c.look_up(&b.code()).await, Some((other, 0, 0)));
    for unknown in ["1-000009-0000", "S1-7"] {
        assert_eq!(c.look_up(unknown).await, None, "{unknown}");
    }
    office.assert_no_quarantine().await;
}

#[tokio::test]
async fn a_receipt_moves_with_its_returns_and_goes_back_to_the_seller() {
    let (_office, [mut a, b, c]) = three_branches().await;
    let name = a.balance();
    assert!(!b.request(&name).await, "the receipt has not been uploaded");
    a.sell_pieces(3).await;
    assert!(b.request(&name).await);
    a.hand_over(&name, &b, 1).await;
    assert_eq!(b.arrivals().await, [(a.id(), 1)]);

    let send_back = || SendBack(name.clone());
    b.ask(send_back(), 1).await;
    let asked = b.ask(exchange(Vec::new(), transfer(&name, &a, 1)), 1);
    assert_eq!(asked.await.outgoing, transfer(&name, &a, 0));
    b.hand_over(&name, &a, 2).await;
    assert_eq!(a.arrivals().await, [(b.id(), 2)]);
    // The reports count even before the stores have uploaded their returns.
    assert_eq!(c.look_up(&a.code()).await.unwrap().1, 3000);

    // A store that has refunded at a risk gets the receipt first, so that it can report that.
    c.ask(send_back(), 1).await;
    assert_eq!(a.outgoing(1).await, transfer(&name, &c, 0));
}

#[tokio::test]
async fn stores_with_the_same_mark_keep_separate_receipts() {
    let (office, [mut a, _, c]) = three_branches().await;
    let mut twin = TestStore::new(1, 1);
    twin.store.0[15] = 9;
    let mut twin = Branch::enroll(&office, twin).await;
    assert_eq!(a.code(), twin.code());
    a.sell_pieces(1).await;
    a.refund("1-000002", 1, NUMBER).await;
    assert!(c.look_up(&a.code()).await.is_some());
    twin.sell_pieces(1).await;
    assert_eq!(c.look_up(&a.code()).await, None, "the code is ambiguous");
    assert!(!c.request(&a.balance()).await);
    assert!(a.look_up(NUMBER).await.is_some());
}

#[tokio::test]
async fn a_double_return_across_stores_is_flagged_for_review() {
    let (office, [mut a, mut b, mut c]) = three_branches().await;
    a.sell_pieces(3).await;
    b.refund("1-000002", 2, &a.code()).await;
    office.assert_no_quarantine().await;
    c.refund("1-000002", 2, &a.code()).await;
    let found = office.only_quarantined().await;
    assert!(found.stored && found.store == c.store.store);
    let words = format!("more of line 1 of receipt {} was returned", a.code());
    assert_contains(found.reason, &words);
}

#[tokio::test]
async fn another_stores_receipt_reveals_no_gift_card_numbers() {
    let (_office, [mut a, thief, _]) = three_branches().await;
    a.sell(|receipt| {
        crate::sharing::load_card(receipt, "GC-77001234", 5_000);
        receipt.detail.secret = Some("9XW2M4TB".to_owned());
    })
    .await;
    let shows = async |branch: &Branch, text: &str| {
        let (bytes, ..) = branch.look_up(&a.code()).await.unwrap();
        String::from_utf8_lossy(&bytes).contains(text)
    };
    assert!(shows(&a, "GC-77001234").await);
    assert!(!shows(&thief, "GC-77001234").await);
    assert!(shows(&thief, "9XW2M4TB").await, "a scan can be checked");
}

#[tokio::test]
async fn a_store_can_ask_about_only_so_many_receipts_per_hour() {
    let (office, [mut a, thief, c]) = three_branches().await;
    a.sell_pieces(1).await;
    let code = |number| ReceiptCode::to_full_code(&format!("2-{number:06}"), a.id());
    let hq = office.hq();
    let guesses = (0..hq::RECEIPT_LOOKUPS_MAX).map(code);
    let guesses = guesses.map(async |code| hq.find_receipt(thief.id(), &code, 0).await);
    futures::future::try_join_all(guesses).await.unwrap();
    let found =
        async |by: &Branch, code: &str, now_ms| hq.find_receipt(by.id(), code, now_ms).await;
    let refused = found(&thief, &a.code(), 0).await;
    assert_matches!(refused, Err(hq::HqError::Forbidden(_)));
    let request = RequestBalance(a.balance());
    let request = hq.handle_reservations(thief.id(), request, 0);
    assert_matches!(request.await, Err(hq::HqError::Forbidden(_)));
    // Repeated questions, the store's own receipts, other stores and the next hour are not affected.
    found(&thief, &code(0), 0).await.unwrap();
    found(&thief, NUMBER, 0).await.unwrap();
    assert!(found(&c, &a.code(), 0).await.unwrap().is_some());
    assert!(found(&thief, &a.code(), 3_600_000).await.unwrap().is_some());
}

#[tokio::test]
async fn a_store_that_keeps_a_receipt_blocks_the_others_only_for_a_while() {
    let (_office, [mut a, thief, _]) = three_branches().await;
    a.sell_pieces(1).await;
    let name = a.balance();
    let request = || RequestBalance(name.clone());
    thief.ask(request(), 60_000).await;
    a.hand_over(&name, &thief, 0).await;
    for (minute, expected) in [(15, HqCustody::InUse), (17, HqCustody::Unknown)] {
        let waiting = a.ask(request(), minute * 60_000).await;
        assert_eq!(
            (waiting.is_elsewhere, waiting.custody),
            (true, HqCustody::Unknown)
        );
        let declined = sending(&name, &a, 0);
        thief.ask(declined, minute * 60_000).await;
        let poll = PollBalance(name.clone());
        assert_eq!(a.ask(poll, minute * 60_000).await.custody, expected);
    }
}

#[tokio::test]
async fn a_receipt_is_released_to_only_one_store_and_only_by_its_holder() {
    let (_office, [mut a, b, c]) = three_branches().await;
    a.sell_pieces(3).await;
    let name = a.balance();
    assert_eq!(
        tokio::join!(b.request(&name), c.request(&name)),
        (true, true)
    );
    // This store has never held the receipt, so neither its transfer nor its returns are passed on.
    c.hand_over(&name, &b, 3).await;
    assert_eq!(b.arrivals().await, []);
    a.hand_over(&name, &b, 0).await;
    a.hand_over(&name, &c, 0).await;
    assert_eq!(b.arrivals().await, [(a.id(), 0)]);
    assert_eq!(c.arrivals().await, []);
    let misspelled = name.replace("1-000001", "1-1");
    assert!(!c.request(&misspelled).await);
}

#[tokio::test]
async fn a_forged_void_does_not_make_items_returnable_again() {
    let (_office, [mut a, mut b, mut thief]) = three_branches().await;
    let code = a.code();
    a.sell_pieces(1).await;
    b.refund(NUMBER, 1, &code).await;
    thief.refund(NUMBER, -1, &code).await;
    thief.hand_over(&a.balance(), &a, -1).await;
    assert_eq!(a.look_up(&code).await.unwrap().1, 1000);
}

#[tokio::test]
async fn repudiating_a_lane_ends_its_forged_receipts_and_returns() {
    let (office, [mut a, b, mut thief]) = three_branches().await;
    let code = a.code();
    a.sell_pieces(4).await;
    // The first return was made before the theft.
    for id in ["1-000007", "1-000008"] {
        thief.refund(id, 1, &code).await;
    }
    thief.sell_pieces(9).await;
    thief.hand_over(&a.balance(), &a, 4).await;
    assert_eq!(b.look_up(&code).await.unwrap().1, 4000);
    assert!(b.look_up(&thief.code()).await.is_some());

    crate::sharing::repudiate(&office, &thief, 2).await;
    assert_eq!(b.look_up(&code).await.unwrap().1, 1000);
    assert_eq!(b.look_up(&thief.code()).await, None);
}
