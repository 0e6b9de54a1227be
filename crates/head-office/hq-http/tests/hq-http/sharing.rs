//! Tests of balances and coupons that stores share, including attacks with an enrolled lane's key.

use std::time::Duration;

use hq::HqError;
use ledger::{Decision, Fact, Transfer};
use model::{CustomerEvent, Event, PresentedCoupon, Receipt, Tender};
use reqwest::Method;
use serde_json::json;
use sync::HqLink;
use testkit::journals::usd;
use wire::{HqCustody, HqReservationRequest, HqReservationResponse};

use crate::link::wait_for_news;
use crate::office::TestHq;
use crate::receipts::{Branch, line};
use crate::test_store::TIME;

const CARD: &str = "USD/gift:GC-1";

pub fn load_card(receipt: &mut Receipt, number: &str, minor: i64) {
    let mut load = line(1, None);
    load.unit_price = usd(minor);
    load.detail.gift_card = Some(number.into());
    receipt.lines.push(load);
}

pub async fn repudiate(office: &TestHq, thief: &Branch, from: u64) {
    let body = json!({ "store": thief.id(), "lane": thief.store.lane(0), "from": from });
    let operator = office.operator();
    let request = operator.request(Method::POST, "/v1/repudiations");
    operator.send(request.json(&body)).await.unwrap();
}

pub fn transfer(balance: &str, other: &Branch, total: i64) -> Vec<Transfer> {
    vec![Transfer::new(balance, other.id(), total)]
}

pub fn exchange(sent: Vec<Transfer>, received: Vec<Transfer>) -> HqReservationRequest {
    HqReservationRequest::Exchange { sent, received }
}

impl Branch {
    async fn sell_card(&mut self, office: &TestHq, number: &str, minor: i64) {
        self.sell(office, |receipt| load_card(receipt, number, minor))
            .await;
    }

    async fn call(&self, request: HqReservationRequest) -> HqReservationResponse {
        let response = self.link.request_reservations(self.id(), request);
        response.await.unwrap()
    }

    /// Requests a balance, and returns whether another store has yet to transfer it.
    pub async fn request(&self, balance: &str) -> bool {
        let request = HqReservationRequest::RequestBalance(balance.to_owned());
        self.call(request).await.is_elsewhere
    }

    /// Makes a request at a given time.
    pub async fn ask(
        &self,
        office: &TestHq,
        request: HqReservationRequest,
        now_ms: u64,
    ) -> HqReservationResponse {
        let hq = office.running.hq();
        let response = hq.handle_reservations(self.id(), request, now_ms);
        response.await.unwrap()
    }

    /// Returns the balances that this store is asked for.
    async fn outgoing(&self, office: &TestHq, now_ms: u64) -> Vec<Transfer> {
        let request = exchange(Vec::new(), Vec::new());
        self.ask(office, request, now_ms).await.outgoing
    }

    async fn look_up_balance(&self, balance: &str) -> Option<i64> {
        let request = HqReservationRequest::LookUpBalance(balance.to_owned());
        self.call(request).await.posted_elsewhere
    }

    async fn spend_card(&mut self, office: &TestHq, minor: i64) {
        let tender = Tender::GiftCard {
            number: "GC-1".into(),
            amount: usd(minor),
            balance: usd(0),
        };
        self.sell(office, |receipt| receipt.tenders.push(tender))
            .await;
    }

    /// Returns the transfers that are waiting for this store.
    pub async fn incoming(&self, office: &TestHq) -> Vec<Transfer> {
        let request = exchange(Vec::new(), Vec::new());
        self.ask(office, request, 0).await.incoming
    }

    async fn journal_sent(&mut self, office: &TestHq, sent: Vec<Transfer>) {
        self.journal(office, "2026-11-27", sent, Vec::new()).await;
    }

    async fn journal(
        &mut self,
        office: &TestHq,
        day: &str,
        sent: Vec<Transfer>,
        received: Vec<Transfer>,
    ) {
        let day = day.parse().unwrap();
        let decision = Decision::Transferred {
            day,
            received,
            sent,
        };
        self.store.commit(0, Fact::Decided(decision));
        office.deliver(&self.store.full_batch()).await;
    }
}

#[tokio::test]
async fn a_request_wakes_the_holder_and_its_answer_wakes_the_requester() {
    let office = TestHq::open().await;
    let [mut a, b, _] = Branch::three(&office).await;
    a.sell_card(&office, "GC-1", 5_000).await;
    let wait = async |branch: &Branch| {
        let news = wait_for_news(&branch.link, branch.id(), wire::HqTopic::Balances);
        news.await.unwrap();
        branch.call(exchange(Vec::new(), Vec::new())).await
    };
    let holder = async {
        assert_eq!(wait(&a).await.outgoing, transfer(CARD, &b, 0));
        a.call(exchange(transfer(CARD, &b, 5_000), Vec::new()))
            .await;
        std::future::pending::<()>().await;
    };
    let request = async {
        tokio::time::sleep(Duration::from_millis(200)).await;
        assert!(b.request(CARD).await);
    };
    // Without signals, both long polls would time out.
    let (response, ()) = tokio::select! {
        done = async { tokio::join!(wait(&b), request) } => done,
        () = holder => unreachable!(),
    };
    assert_eq!(response.incoming, transfer(CARD, &a, 5_000));
}

#[tokio::test]
async fn a_store_cannot_hand_over_more_than_it_gained() {
    let office = TestHq::open().await;
    let [mut thief, b, c] = Branch::three(&office).await;
    // The thief has never held the card. Neither a report nor a journal entry creates a balance.
    let minted = transfer(CARD, &b, 100_000_000);
    thief.call(exchange(minted.clone(), Vec::new())).await;
    thief.journal_sent(&office, minted).await;
    assert!(!b.request(CARD).await);
    assert_eq!(b.incoming(&office).await, []);

    // It can hand over what it has sold, but only once.
    thief.sell_card(&office, "GC-1", 500).await;
    assert!(b.request(CARD).await);
    assert!(c.request(CARD).await);
    let again = transfer(CARD, &c, i64::MAX);
    thief.call(exchange(again, Vec::new())).await;
    assert_eq!(b.incoming(&office).await, transfer(CARD, &thief, 500));
    assert_eq!(c.incoming(&office).await, []);
}

#[tokio::test]
async fn a_transfer_waits_for_a_late_upload_and_can_then_be_passed_on() {
    let office = TestHq::open().await;
    let [mut a, b, c] = Branch::three(&office).await;
    a.sell_card(&office, "GC-1", 500).await;
    assert!(b.request(CARD).await);
    let sent = exchange(transfer(CARD, &b, 800), Vec::new());
    a.call(sent).await;
    assert_eq!(b.incoming(&office).await, transfer(CARD, &a, 500));
    a.sell_card(&office, "GC-1", 300).await;
    assert_eq!(b.incoming(&office).await, transfer(CARD, &a, 800));

    assert!(c.request(CARD).await);
    let passed_on = exchange(transfer(CARD, &c, 800), transfer(CARD, &a, 800));
    b.call(passed_on).await;
    assert_eq!(b.incoming(&office).await, []);
    assert_eq!(c.incoming(&office).await, transfer(CARD, &b, 800));
}

#[tokio::test]
async fn a_store_cannot_answer_or_confirm_for_others_or_in_advance() {
    let office = TestHq::open().await;
    let [mut a, b, thief] = Branch::three(&office).await;
    a.sell_card(&office, "GC-1", 500).await;
    assert!(b.request(CARD).await);
    let forged = || exchange(transfer(CARD, &b, 500), transfer(CARD, &a, 500));
    for victim in [&a, &b] {
        let response = thief.link.request_reservations(victim.id(), forged());
        response.await.unwrap_err();
    }
    thief.call(forged()).await;
    let poll = HqReservationRequest::PollBalance(CARD.to_owned());
    assert!(b.call(poll).await.is_elsewhere);
    assert_eq!(b.incoming(&office).await, []);

    // A stolen lane of the receiver confirms the transfer before it is made.
    let early = exchange(Vec::new(), transfer(CARD, &a, i64::MAX));
    b.call(early).await;
    let sent = exchange(transfer(CARD, &b, 500), Vec::new());
    a.call(sent).await;
    assert_eq!(b.incoming(&office).await, transfer(CARD, &a, 500));
}

#[tokio::test]
async fn transfers_are_rebuilt_from_the_journals() {
    let office = TestHq::open().await;
    let [mut a, mut b, c] = Branch::three(&office).await;
    // The balance went back and forth 1,000 times before it was sent to the third store.
    b.journal_sent(&office, transfer(CARD, &a, 500_000)).await;
    a.sell_card(&office, "GC-1", 500).await;
    a.journal_sent(&office, transfer(CARD, &b, 500_000)).await;
    a.journal_sent(&office, transfer(CARD, &c, 500)).await;
    assert_eq!(c.incoming(&office).await, [], "nobody has asked for it");
    b.request(CARD).await;
    assert_eq!(c.incoming(&office).await, transfer(CARD, &a, 500));
    assert_eq!(a.incoming(&office).await, transfer(CARD, &b, 500_000));
}

#[tokio::test]
async fn the_points_of_merged_customers_can_be_handed_over_once() {
    let office = TestHq::open().await;
    let [mut a, b, _] = Branch::three(&office).await;
    for (customer, points) in [("500001", 30), ("900", 12)] {
        let refund = Tender::Points {
            customer: customer.into(),
            points: -points,
            amount: usd(-points),
            balance: points,
        };
        a.sell(&office, |receipt| receipt.tenders.push(refund))
            .await;
    }
    let merge = CustomerEvent::CustomersMerged {
        from: "500001".into(),
        into: "900".into(),
        reason: "duplicate".to_owned(),
        by: "101".into(),
        at: TIME,
    };
    a.commit(&office, Event::Customer(merge)).await;
    for balance in ["USD/points:900", "USD/points:500001"] {
        b.request(balance).await;
        let sent = exchange(transfer(balance, &b, 42), Vec::new());
        a.call(sent).await;
    }
    assert_eq!(
        b.incoming(&office).await,
        transfer("USD/points:900", &a, 42)
    );
}

#[tokio::test]
async fn a_store_can_guess_only_so_many_gift_cards_per_hour() {
    let office = TestHq::open().await;
    let [mut a, thief, _] = Branch::three(&office).await;
    a.sell_card(&office, "GC-1", 500).await;
    let hq = office.running.hq();
    let request = |balance| HqReservationRequest::RequestBalance(balance);
    let guess = |balance| hq.handle_reservations(thief.id(), request(balance), 1);
    let guesses = (0..hq::GIFT_CARD_LOOKUPS_MAX).map(|n| guess(format!("USD/gift:X{n}")));
    futures::future::try_join_all(guesses).await.unwrap();
    let refused = guess(CARD.to_owned()).await;
    assert!(matches!(refused, Err(HqError::Forbidden(_))));
    let look_up = HqReservationRequest::LookUpBalance(CARD.to_owned());
    let refused = hq.handle_reservations(thief.id(), look_up, 1).await;
    assert!(matches!(refused, Err(HqError::Forbidden(_))));
    // Polling is not counted, so it must not reveal whether a card exists.
    let poll = HqReservationRequest::PollBalance(CARD.to_owned());
    assert!(!thief.call(poll).await.is_elsewhere);
}

#[tokio::test]
async fn a_coupon_is_blocked_only_while_its_holder_may_be_using_it_or_until_its_use_is_repudiated()
{
    let office = TestHq::open().await;
    let [a, mut b, mut thief] = Branch::three(&office).await;
    let coupon = PresentedCoupon {
        code: "SPRING".to_owned(),
        serial: Some("7".to_owned()),
        requirements: None,
        discount_minor: 0,
    };
    let hq = office.running.hq();
    let is_blocked = async |by: &Branch, minute: u64| {
        let request = HqReservationRequest::RequestBalance(format!("once/{coupon}"));
        let response = hq.handle_reservations(by.id(), request, minute * 60_000);
        response.await.unwrap().custody == HqCustody::InUse
    };
    assert!(!is_blocked(&thief, 100).await);
    assert!(is_blocked(&a, 114).await);
    assert!(!is_blocked(&a, 116).await);

    let redeem = |receipt: &mut Receipt| receipt.detail.coupons_used = vec![coupon.clone()];
    thief.sell(&office, redeem).await;
    assert!(is_blocked(&a, 999).await);
    repudiate(&office, &thief, 1).await;
    assert!(!is_blocked(&a, 999).await);

    b.sell(&office, redeem).await;
    assert!(office.quarantined().await.is_empty());
    thief.sell(&office, redeem).await;
    let found = office.quarantined().await;
    assert!(found[0].reason.contains("single-use coupon"), "{found:?}");
}

#[tokio::test]
async fn a_voucher_is_issued_to_one_store_and_a_second_use_is_reported() {
    let office = TestHq::open().await;
    let [mut a, mut b, c] = Branch::three(&office).await;
    let name = "once/:voucher:V-2200";
    let request = || HqReservationRequest::RequestBalance(name.to_owned());
    assert_eq!(a.ask(&office, request(), 1).await.custody, HqCustody::Here);
    assert_eq!(b.ask(&office, request(), 1).await.custody, HqCustody::InUse);
    assert_eq!(
        (
            a.incoming(&office).await.len(),
            b.incoming(&office).await.len()
        ),
        (1, 0)
    );
    let poll = HqReservationRequest::PollBalance(name.to_owned());
    assert_eq!(
        c.ask(&office, poll, 1).await.custody,
        HqCustody::Unknown,
        "it has not asked"
    );
    a.ask(&office, exchange(transfer(name, &b, 1), Vec::new()), 1)
        .await;
    assert_eq!(b.incoming(&office).await, transfer(name, &a, 1));

    let number = "V-2200".into();
    let face = usd(2_200);
    let amount = usd(2_200);
    let voucher = Tender::Voucher {
        number,
        face,
        amount,
    };
    b.sell(&office, |receipt| receipt.tenders.push(voucher.clone()))
        .await;
    assert_eq!(
        c.ask(&office, request(), 86_400_000).await.custody,
        HqCustody::InUse
    );
    assert!(office.quarantined().await.is_empty());
    a.sell(&office, |receipt| receipt.tenders.push(voucher.clone()))
        .await;
    let found = office.quarantined().await;
    assert!(found[0].reason.starts_with("the voucher"), "{found:?}");
}

#[tokio::test]
async fn a_request_for_points_also_moves_a_negative_balance_up_to_the_points_deducted() {
    let office = TestHq::open().await;
    let [mut a, b, _] = Branch::three(&office).await;
    a.sell(&office, |receipt| {
        receipt.detail.points_lost = vec![("900".into(), 20)]
    })
    .await;
    assert!(b.request("USD/points:900").await);
    a.ask(
        &office,
        exchange(transfer("USD/owed:900", &b, 5_000), Vec::new()),
        1,
    )
    .await;
    assert_eq!(b.incoming(&office).await, transfer("USD/owed:900", &a, 20));
}

#[tokio::test]
async fn the_settlement_shows_whether_each_pair_of_entries_cancels_out() {
    let office = TestHq::open().await;
    let [mut a, mut b, _] = Branch::three(&office).await;
    let check = async |expected: [i64; 4]| {
        let found: serde_json::Value = office.operator().get("/v1/settlement").await.unwrap();
        let figures = ["sent", "received", "in_transit", "unmatched"];
        assert_eq!(
            figures.map(|name| found["pairs"][0][name].as_i64().unwrap()),
            expected
        );
        assert_eq!(found["is_balanced"], expected[3] == 0);
    };
    // A decision can be journaled twice, and the totals are cumulative.
    for (day, total) in [
        ("2026-11-27", 500),
        ("2026-11-27", 500),
        ("2026-11-28", 800),
    ] {
        a.journal(&office, day, transfer(CARD, &b, total), Vec::new())
            .await;
    }
    check([800, 0, 800, 0]).await;
    b.journal(&office, "2026-11-28", Vec::new(), transfer(CARD, &a, 800))
        .await;
    check([800, 800, 0, 0]).await;
    let other_card = transfer("USD/gift:GC-2", &a, 70);
    b.journal(&office, "2026-11-28", Vec::new(), other_card)
        .await;
    check([800, 870, 0, 70]).await;

    let path = format!("/v1/books?store={}&from=2026-11-28", a.id());
    let books: ledger::StoreBooks = office.operator().get(&path).await.unwrap();
    let lines = books.days.iter().flat_map(|day| day.changes.iter());
    let lines = Vec::from_iter(lines.map(|line| (line.account.name(), line.debit)));
    assert_eq!(lines, [("other-store", -300), ("gift-card", 300)]);
    let path = format!("/v1/liabilities?store={}", b.id());
    let found: hq::StoreLiabilities = office.operator().get(&path).await.unwrap();
    assert_eq!(
        (found.owed.gift_cards, found.owed.gift_cards_sent),
        (870, -870)
    );
}

#[tokio::test]
async fn a_day_that_closes_before_its_stock_is_reported_has_no_supplement() {
    let office = TestHq::open().await;
    let [mut a, ..] = Branch::three(&office).await;
    let mut closed = model::ClosedBooks::default();
    let from = model::AccountClass::Inventory;
    let to = model::AccountClass::CostOfSales;
    closed.changes.add_movement(from, to, 250);
    let close = model::DrawerEvent::StoreClosed {
        day: "2026-11-27".parse().unwrap(),
        lanes: Vec::new(),
        unreplicated_receipts: 0,
        books: Some(Box::new(closed.clone())),
        by: "101".into(),
        at: TIME,
    };
    a.commit(&office, Event::Drawer(close)).await;
    let books = office.running.hq().books(a.id(), None, None).await.unwrap();
    assert_eq!(books.days[0].changes, closed.changes);
    assert_eq!(books.days[0].closed.as_deref(), Some(&closed));
}

#[tokio::test]
async fn a_repudiated_gift_card_is_recalled_frozen_and_reported() {
    let office = TestHq::open().await;
    let [mut thief, b, c] = Branch::three(&office).await;
    let card = "USD/gift:60001234";
    let send = |to: &Branch, total: i64| exchange(transfer(card, to, total), Vec::new());
    thief.sell_card(&office, "60001234", 900_000).await;
    b.request(card).await;
    thief.ask(&office, send(&b, 900_000), 0).await;

    for _ in 0..2 {
        repudiate(&office, &thief, 1).await;
    }
    let incidents = office
        .running
        .hq()
        .lane_incidents(thief.id())
        .await
        .unwrap();
    assert_eq!(incidents[0].detail, "…1234: 9000.00 USD");

    let tomorrow = crate::office::now_ms() + 86_400_000;
    let asked = b
        .ask(&office, exchange(Vec::new(), Vec::new()), tomorrow)
        .await;
    assert_eq!(asked.outgoing, transfer(card, &thief, 0));

    b.ask(&office, send(&thief, 500_000), tomorrow).await;
    c.request(card).await;
    thief.ask(&office, send(&c, 500_000), 0).await;
    assert!(c.incoming(&office).await.is_empty());
    assert_eq!(c.look_up_balance(card).await, Some(0));
}

#[tokio::test]
async fn a_revoked_store_recalls_only_the_cards_whose_repudiated_value_has_left() {
    let office = TestHq::open().await;
    let [mut thief, mut b, _] = Branch::three(&office).await;
    b.sell_card(&office, "HONEST", 500).await;
    for number in ["HONEST", "GC-1"] {
        thief.sell_card(&office, number, 900).await;
    }
    b.request(CARD).await;
    thief
        .ask(&office, exchange(transfer(CARD, &b, 900), Vec::new()), 0)
        .await;

    let now_ms = crate::office::now_ms();
    let actor = admin::Actor::unrestricted("Ada");
    office
        .running
        .hq()
        .revoke(&actor, thief.id(), None, now_ms)
        .await
        .unwrap();
    repudiate(&office, &thief, 1).await;

    let asked = b
        .ask(&office, exchange(Vec::new(), Vec::new()), now_ms)
        .await;
    assert_eq!(asked.outgoing, transfer(CARD, &thief, 0));
}

#[tokio::test]
async fn a_lookup_moves_nothing_and_does_not_depend_on_transfers() {
    let office = TestHq::open().await;
    let [mut a, mut b, c] = Branch::three(&office).await;
    assert_eq!(b.look_up_balance(CARD).await, None);

    a.sell_card(&office, "GC-1", 5_000).await;
    a.spend_card(&office, 1_000).await;
    assert_eq!(b.look_up_balance(CARD).await, Some(4_000));
    assert_eq!(a.outgoing(&office, 1).await, []);

    b.request(CARD).await;
    let sent = exchange(transfer(CARD, &b, 4_000), Vec::new());
    a.ask(&office, sent, 1).await;
    b.spend_card(&office, 500).await;
    for (store, expected) in [(&a, -500), (&b, 4_000), (&c, 3_500)] {
        assert_eq!(store.look_up_balance(CARD).await, Some(expected));
    }
}

#[tokio::test]
async fn a_store_is_asked_for_an_overdrawn_gift_card_until_it_has_handed_it_over() {
    let office = TestHq::open().await;
    let [mut a, mut b, mut thief] = Branch::three(&office).await;
    let next_year = crate::office::now_ms() + 365 * 86_400_000;
    a.sell_card(&office, "GC-1", 5_000).await;
    thief.spend_card(&office, 1).await;
    b.request(CARD).await;
    assert_eq!(a.outgoing(&office, next_year).await, []);

    b.spend_card(&office, 2_000).await;
    let asked = transfer(CARD, &b, 0);
    assert_eq!(a.outgoing(&office, next_year).await, asked);

    // One of the store's sales has reserved the balance.
    let kept = exchange(asked.clone(), Vec::new());
    assert_eq!(a.ask(&office, kept, next_year).await.outgoing, []);
    assert_eq!(a.outgoing(&office, next_year + 60_000).await, asked);

    let sent = exchange(transfer(CARD, &b, 5_000), Vec::new());
    a.ask(&office, sent, next_year + 60_000).await;
    assert_eq!(a.outgoing(&office, next_year + 600_000).await, []);
    assert_eq!(b.incoming(&office).await, transfer(CARD, &a, 5_000));
}

#[tokio::test]
async fn a_debt_moves_to_the_store_that_was_paid_or_refunded_it_in_either_order() {
    let office = TestHq::open().await;
    let [mut a, mut b, _] = Branch::three(&office).await;
    for (customer, amounts) in [("1", [15_000, -100]), ("2", [-100, 15_000])] {
        for minor in amounts {
            let tender = Tender::Account {
                customer: customer.into(),
                amount: usd(minor),
            };
            let store = if minor > 0 { &mut a } else { &mut b };
            store
                .sell(&office, |receipt| receipt.tenders.push(tender))
                .await;
        }

        let account = format!("USD/account:{customer}");
        assert_eq!(a.outgoing(&office, 1).await, transfer(&account, &b, 0));
        let sent = exchange(transfer(&account, &b, 15_000), Vec::new());
        a.ask(&office, sent, 1).await;
        let received = transfer(&account, &a, 15_000);
        assert_eq!(b.incoming(&office).await, received);
        b.ask(&office, exchange(Vec::new(), received), 1).await;
    }
}
