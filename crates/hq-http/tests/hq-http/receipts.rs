//! Tests that one store can refund another store's sale and that nothing is refunded twice.

use std::collections::BTreeMap;

use catalog::TaxId;
use hq_http::HttpHqLink;
use ledger::{CartId, Fact, Seq, StoreId};
use model::{
    Event, Line, LineData, LineTax, LineTotal, LocalTime, Receipt, ReceiptCode, Refund,
    ReturnBasis, ReturnOrigin, SaleEvent,
};
use money::{Currency, Money, Quantity, Rate};
use sync::HqLink;
use wire::{HoldReturnRequest, ReturnedQuantity};

use crate::office::TestHq;
use crate::test_store::{DAY, TestStore, receipt};

const NUMBER: &str = "1-000001";

pub fn usd(minor: i64) -> Money {
    Money::from_minor(minor, Currency::USD)
}

/// Builds a line that sells `pieces` units. If `of` names a receipt, the units are returned against that
/// receipt instead.
pub fn line(pieces: i64, of: Option<&str>) -> Line {
    let returned = of.map(|receipt| {
        Box::new(ReturnOrigin {
            basis: ReturnBasis::Receipted {
                receipt: receipt.into(),
                line: 1,
            },
            before_milli: 0,
            cost: LineTotal {
                line: 1,
                extended: usd(-100 * pieces),
                discount: usd(0),
                deposit: usd(0),
                tax: usd(0),
                promotions: Vec::new(),
                tax_detail: Default::default(),
                units: Vec::new(),
            },
            reason: "does not fit".to_owned(),
            restock: true,
            gift: false,
        })
    });
    Line::from(LineData {
        number: 1,
        item: "milk".into(),
        code: "milk".to_owned(),
        description: "Milk".to_owned(),
        department: "dairy".into(),
        brand: None,
        quantity: Quantity::each(pieces),
        unit_price: usd(100),
        deposit: None,
        tax: LineTax {
            id: TaxId::from("none"),
            name: "None".to_owned(),
            rate: Rate::ZERO,
            included: false,
            parts: Vec::new(),
        },
        price_override: None,
        voided: false,
        detail: model::LineDetail {
            returned,
            ..Default::default()
        },
    })
}

/// A store with one lane and a link to head office.
pub struct Branch {
    pub store: TestStore,
    pub link: HttpHqLink,
}

impl Branch {
    async fn enroll(office: &TestHq, store: TestStore) -> Branch {
        let link = office.link(store.store).await;
        Branch { store, link }
    }

    /// Enrolls three stores.
    pub async fn three(office: &TestHq) -> [Branch; 3] {
        let enroll = |id| Branch::enroll(office, TestStore::new(id, 1));
        [enroll(1).await, enroll(2).await, enroll(3).await]
    }

    pub fn id(&self) -> StoreId {
        self.store.store
    }

    /// Uploads a receipt that `fill` completes.
    pub async fn sell(&mut self, office: &TestHq, fill: impl FnOnce(&mut Receipt)) {
        let cart = self.cart();
        let mut receipt = Box::new(receipt(cart.lane, cart.number, DAY, 0));
        fill(&mut receipt);
        self.commit(office, Event::Sale(SaleEvent::Completed { cart, receipt }))
            .await;
    }

    /// Returns the barcode of the store's first receipt.
    fn code(&self) -> String {
        ReceiptCode::to_full_code(NUMBER, self.store.store)
    }

    /// Returns the sequence number of the lane's last entry.
    fn last(&self) -> Seq {
        self.store.committed.len() as Seq
    }

    fn cart(&self) -> CartId {
        CartId {
            lane: self.store.lane(0),
            number: self.last() + 1,
        }
    }

    pub async fn commit(&mut self, office: &TestHq, event: Event) {
        let request = None;
        self.store.commit(0, Fact::Register { event, request });
        office.deliver(&self.store.full_batch()).await;
    }

    /// Completes the open sale with the receipt number `id` and uploads it immediately.
    async fn complete_sale(&mut self, office: &TestHq, id: &str, line: Line) {
        let cart = self.cart();
        let mut receipt = receipt(cart.lane, cart.number, DAY, 0);
        receipt.id = id.into();
        let of = line.detail.returned.as_ref();
        let refund = of.map(|of| Refund {
            receipt: of.sold_line().unwrap().0.clone(),
            tender: 1,
            amount: -of.cost.extended,
        });
        receipt.detail.refunds = refund.into_iter().collect();
        receipt.lines = vec![line];
        let receipt = Box::new(receipt);
        self.commit(office, Event::Sale(SaleEvent::Completed { cart, receipt }))
            .await;
    }

    async fn void_sale(&mut self, office: &TestHq) {
        let event = Event::Sale(SaleEvent::CartVoided {
            cart: self.cart(),
            reason: "left the shop".to_owned(),
            at: LocalTime {
                unix_ms: 1_795_773_600_000,
                offset_minutes: 0,
            },
        });
        self.commit(office, event).await;
    }

    /// Looks up a receipt. Returns the bytes of its journal entry, the quantity returned in other stores, and
    /// the amount refunded in other stores.
    async fn look_up(&self, code: &str) -> Option<(Vec<u8>, i64, i64)> {
        let found = self
            .link
            .fetch_receipt(self.store.store, code)
            .await
            .unwrap()?;
        let first = |sums: &BTreeMap<u32, i64>| sums.get(&1).copied().unwrap_or(0);
        let (back, given) = (first(&found.returned_milli), first(&found.refunded_minor));
        Some((found.entry.bytes, back, given))
    }

    fn hold_request(&self, code: &str, pieces: i64) -> HoldReturnRequest {
        HoldReturnRequest {
            cart: self.cart(),
            lane: self.store.lane(0),
            after: self.last(),
            items: vec![ReturnedQuantity {
                receipt: code.to_owned(),
                line: 1,
                milli: pieces.saturating_mul(1000),
            }],
        }
    }

    /// Requests a hold for `cart`, as if the lane's journal ended at `after`. Returns the number of units
    /// held.
    async fn hold_for(&self, code: &str, pieces: i64, cart: CartId, after: Seq) -> Option<i64> {
        let request = HoldReturnRequest {
            cart,
            after,
            ..self.hold_request(code, pieces)
        };
        let held = self
            .link
            .hold_return(self.store.store, request)
            .await
            .unwrap();
        held.items.first().map(|items| items.milli / 1000)
    }

    /// Requests a hold for the open sale and returns the number of units held.
    async fn hold(&self, code: &str, pieces: i64) -> i64 {
        let held = self.hold_for(code, pieces, self.cart(), self.last()).await;
        held.expect("the sale is open")
    }
}

#[tokio::test]
async fn a_lookup_includes_returns_made_in_other_stores() {
    let office = TestHq::open().await;
    let [mut a, mut b, c] = Branch::three(&office).await;
    assert_eq!(b.look_up(&a.code()).await, None);
    a.complete_sale(&office, NUMBER, line(3, None)).await;
    b.complete_sale(&office, NUMBER, line(5, None)).await;
    let sold = a.store.committed[0].bytes.clone();
    assert_eq!(c.look_up(&a.code()).await, Some((sold.clone(), 0, 0)));
    // A store refers to its own receipts by number alone.
    a.complete_sale(&office, "1-000002", line(1, Some(NUMBER)))
        .await;
    b.complete_sale(&office, "1-000002", line(1, Some(&a.code())))
        .await;
    for (requester, back, given) in [(&a, 1000, 100), (&b, 1000, 100), (&c, 2000, 200)] {
        let expected = Some((sold.clone(), back, given));
        assert_eq!(requester.look_up(&a.code()).await, expected);
    }
    let other = b.store.committed[0].bytes.clone();
    assert_eq!(c.look_up(&b.code()).await, Some((other, 0, 0)));
    for unknown in ["1-000009-0000", "S1-7"] {
        assert_eq!(c.look_up(unknown).await, None, "{unknown}");
    }
    assert!(office.quarantined().await.is_empty());
}

#[tokio::test]
async fn items_are_held_for_one_sale_until_it_ends() {
    let office = TestHq::open().await;
    let [mut a, mut b, mut c] = Branch::three(&office).await;
    let code = a.code();
    // Before a receipt is uploaded, only the selling store can place a hold on its items.
    assert_eq!((a.hold(&code, 1).await, b.hold(&code, 1).await), (1, 0));
    a.complete_sale(&office, NUMBER, line(3, None)).await;

    assert_eq!(b.hold(&code, 2).await, 2);
    assert_eq!(c.hold(&code, 2).await, 1);
    // Retrying is harmless, and requesting a smaller quantity does not reduce the hold.
    assert_eq!((b.hold(&code, 2).await, b.hold(&code, 1).await), (2, 2));
    assert_eq!(a.hold(&code, i64::MAX).await, 0);

    let (sale, before) = (b.cart(), b.last());
    b.complete_sale(&office, "1-000002", line(2, Some(&code)))
        .await;
    assert_eq!(b.hold(&code, 3).await, 0);
    // This hold request arrives after the sale that it was made for has ended.
    assert_eq!(b.hold_for(&code, 2, sale, before).await, None);
    assert_eq!(a.hold(&code, 3).await, 0);
    c.void_sale(&office).await;
    assert_eq!(a.hold(&code, 3).await, 1);
    assert_eq!(c.hold(&code, 3).await, 0);
    assert!(office.quarantined().await.is_empty());

    let office = TestHq::open_in(office.close().await).await;
    c.link = office.link(c.id()).await;
    assert_eq!(c.hold(&code, 3).await, 0, "holds survive a restart");
}

#[tokio::test]
async fn stores_with_the_same_mark_keep_separate_receipts() {
    let office = TestHq::open().await;
    let [mut a, _, c] = Branch::three(&office).await;
    let mut twin = TestStore::new(1, 1);
    twin.store.0[15] = 9;
    let mut twin = Branch::enroll(&office, twin).await;
    assert_eq!(a.code(), twin.code());
    a.complete_sale(&office, NUMBER, line(1, None)).await;
    a.complete_sale(&office, "1-000002", line(1, Some(NUMBER)))
        .await;
    assert!(c.look_up(&a.code()).await.is_some());
    twin.complete_sale(&office, NUMBER, line(1, None)).await;
    assert_eq!(c.look_up(&a.code()).await, None, "the code is ambiguous");
    assert_eq!(
        (a.hold(NUMBER, 1).await, twin.hold(NUMBER, 1).await),
        (0, 1)
    );
}

#[tokio::test]
async fn a_double_return_across_stores_is_flagged_for_review() {
    let office = TestHq::open().await;
    let [mut a, mut b, mut c] = Branch::three(&office).await;
    a.complete_sale(&office, NUMBER, line(3, None)).await;
    b.complete_sale(&office, "1-000002", line(2, Some(&a.code())))
        .await;
    assert!(office.quarantined().await.is_empty());
    c.complete_sale(&office, "1-000002", line(2, Some(&a.code())))
        .await;
    let found = office.quarantined().await;
    let [found] = found.as_slice() else {
        panic!("{found:?}");
    };
    assert!(found.stored && found.store == c.store.store);
    let words = format!("more of line 1 of receipt {} was returned", a.code());
    assert!(found.reason.contains(&words), "{}", found.reason);
}

#[tokio::test]
async fn another_stores_receipt_reveals_no_gift_card_numbers() {
    let office = TestHq::open().await;
    let [mut a, thief, _] = Branch::three(&office).await;
    a.sell(&office, |receipt| {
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
    let office = TestHq::open().await;
    let [mut a, thief, c] = Branch::three(&office).await;
    a.complete_sale(&office, NUMBER, line(1, None)).await;
    let code = |number| ReceiptCode::to_full_code(&format!("2-{number:06}"), a.id());
    let hq = office.running.hq();
    let guesses = (0..hq::RECEIPT_LOOKUPS_MAX).map(code);
    let guesses = guesses.map(async |code| hq.find_receipt(thief.id(), &code, 0).await);
    futures::future::try_join_all(guesses).await.unwrap();
    let found =
        async |by: &Branch, code: &str, now_ms| hq.find_receipt(by.id(), code, now_ms).await;
    let refused = found(&thief, &a.code(), 0).await;
    assert!(matches!(refused, Err(hq::HqError::Forbidden(_))));
    let hold = hq.hold_return(thief.id(), thief.hold_request(&a.code(), 1), 0);
    assert!(matches!(hold.await, Err(hq::HqError::Forbidden(_))));
    // Repeated questions, the store's own receipts, other stores and the next hour are not affected.
    found(&thief, &code(0), 0).await.unwrap();
    found(&thief, NUMBER, 0).await.unwrap();
    assert!(found(&c, &a.code(), 0).await.unwrap().is_some());
    assert!(found(&thief, &a.code(), 3_600_000).await.unwrap().is_some());
}

#[tokio::test]
async fn repeating_a_hold_does_not_extend_it() {
    const DAY_MS: u64 = 24 * 60 * 60 * 1000;
    let office = TestHq::open().await;
    let [mut a, thief, c] = Branch::three(&office).await;
    a.complete_sale(&office, NUMBER, line(1, None)).await;
    let hq = office.running.hq();
    for (by, day, held) in [
        (&thief, 1, 1000),
        (&thief, 7, 1000),
        (&c, 7, 0),
        (&c, 9, 1000),
    ] {
        let hold = hq.hold_return(by.id(), by.hold_request(&a.code(), 1), day * DAY_MS);
        assert_eq!(hold.await.unwrap().items[0].milli, held, "day {day}");
    }
}

#[tokio::test]
async fn simultaneous_holds_never_exceed_the_quantity_sold() {
    let office = TestHq::open().await;
    let [mut a, b, c] = Branch::three(&office).await;
    for _ in 0..5 {
        a.sell(&office, |receipt| receipt.lines = vec![line(3, None)])
            .await;
        let code = ReceiptCode::to_full_code(&format!("1-{:06}", a.last()), a.id());
        let held = tokio::join!(a.hold(&code, 2), b.hold(&code, 2), c.hold(&code, 2));
        assert_eq!(held.0 + held.1 + held.2, 3);
    }
}

#[tokio::test]
async fn a_forged_void_does_not_make_items_returnable_again() {
    let office = TestHq::open().await;
    let [mut a, mut b, mut thief] = Branch::three(&office).await;
    let code = a.code();
    a.complete_sale(&office, NUMBER, line(1, None)).await;
    b.complete_sale(&office, NUMBER, line(1, Some(&code))).await;
    thief
        .complete_sale(&office, NUMBER, line(-1, Some(&code)))
        .await;
    assert_eq!(a.hold(&code, 1).await, 0);
}

#[tokio::test]
async fn repudiating_a_lane_ends_its_forged_receipts_returns_and_holds() {
    let office = TestHq::open().await;
    let [mut a, b, mut thief] = Branch::three(&office).await;
    let code = a.code();
    a.complete_sale(&office, NUMBER, line(4, None)).await;
    // The first return was made before the theft.
    for id in ["1-000007", "1-000008"] {
        thief.complete_sale(&office, id, line(1, Some(&code))).await;
    }
    thief.complete_sale(&office, NUMBER, line(9, None)).await;
    assert_eq!(thief.hold(&code, 2).await, 2);
    assert_eq!(b.hold(&code, 4).await, 0);
    assert!(b.look_up(&thief.code()).await.is_some());

    crate::sharing::repudiate(&office, &thief, 2).await;
    assert_eq!(b.hold(&code, 4).await, 3);
    assert_eq!(b.look_up(&thief.code()).await, None);
}
