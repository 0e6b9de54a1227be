//! Tests that one store can refund another store's sale and that nothing is refunded twice.

use std::collections::BTreeMap;

use catalog::TaxId;
use hq_http::HttpHqLink;
use ledger::{CartId, Fact, Seq};
use model::{
    Event, Line, LineData, LineTax, LineTotal, LocalTime, ReceiptCode, Refund, ReturnBasis,
    ReturnOrigin, SaleEvent,
};
use money::{Currency, Money, Quantity, Rate};
use sync::HqLink;
use wire::{HoldReturnRequest, ReturnedQuantity};

use crate::office::Office;
use crate::test_store::{DAY, TestStore, receipt};

const NUMBER: &str = "1-000001";

fn usd(minor: i64) -> Money {
    Money::from_minor(minor, Currency::USD)
}

/// Builds a line that sells `pieces` units. If `of` names a receipt, the units are returned against that
/// receipt instead.
fn line(pieces: i64, of: Option<&str>) -> Line {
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
struct Branch {
    store: TestStore,
    link: HttpHqLink,
}

impl Branch {
    fn new(office: &Office, id: u8) -> Branch {
        Branch {
            store: TestStore::new(id, 1),
            link: HttpHqLink::new(&office.url(""), office.running.token()).unwrap(),
        }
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

    async fn commit(&mut self, office: &Office, event: Event) {
        let request = None;
        self.store.commit(0, Fact::Register { event, request });
        office.deliver(&self.store.full_batch()).await;
    }

    /// Completes the open sale with the receipt number `id` and uploads it immediately.
    async fn complete_sale(&mut self, office: &Office, id: &str, line: Line) {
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

    async fn void_sale(&mut self, office: &Office) {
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

    /// Requests a hold for `cart`, as if the lane's journal ended at `after`. Returns the number of units
    /// held.
    async fn hold_for(&self, code: &str, pieces: i64, cart: CartId, after: Seq) -> Option<i64> {
        let request = HoldReturnRequest {
            cart,
            lane: self.store.lane(0),
            after,
            items: vec![ReturnedQuantity {
                receipt: code.to_owned(),
                line: 1,
                milli: pieces.saturating_mul(1000),
            }],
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
    let office = Office::open().await;
    let [mut a, mut b, c] = [1, 2, 3].map(|id| Branch::new(&office, id));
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
    let office = Office::open().await;
    let [mut a, mut b, mut c] = [1, 2, 3].map(|id| Branch::new(&office, id));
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

    let office = Office::open_in(office.close().await).await;
    c.link = Branch::new(&office, 3).link;
    assert_eq!(c.hold(&code, 3).await, 0, "holds survive a restart");
}

#[tokio::test]
async fn stores_with_the_same_mark_keep_separate_receipts() {
    let office = Office::open().await;
    let [mut a, mut twin, c] = [1, 1, 3].map(|id| Branch::new(&office, id));
    twin.store.store.0[15] = 9;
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
    let office = Office::open().await;
    let [mut a, mut b, mut c] = [1, 2, 3].map(|id| Branch::new(&office, id));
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
