//! Tests of balances and coupons that stores share, including attacks with an enrolled lane's key.

use std::assert_matches;
use std::time::Duration;

use hq::HqError;
use ledger::{Decision, Fact, Transfer};
use model::{AccountClass, CustomerEvent, Event, PresentedCoupon, Receipt, Tender};
use serde_json::json;
use sync::{HqLink, SyncLink};
use testkit::journals::usd;
use wire::HqReservationRequest::{LookUpBalance, PollBalance, RequestBalance};
use wire::{HqCustody, HqReservationRequest, HqReservationResponse};

use crate::link::wait_for_news;
use crate::office::{TestHq, now_ms};
use crate::receipts::{Branch, line, three_branches};
use crate::test_store::{TIME, store_closed};

const CARD: &str = "USD/gift:GC-1";

pub fn load_card(receipt: &mut Receipt, number: &str, minor: i64) {
    let mut load = line(1, None);
    load.unit_price = usd(minor);
    load.detail.gift_card = Some(number.into());
    receipt.lines.push(load);
}

pub async fn repudiate(office: &TestHq, thief: &Branch, from: u64) {
    let body = json!({ "store": thief.id(), "lane": thief.store.lane(0), "from": from });
    office.submit("/v1/repudiations", &body).await
}

pub fn transfer(balance: &str, other: &Branch, total: i64) -> Vec<Transfer> {
    vec![Transfer::new(balance, other.id(), total)]
}

pub fn exchange(sent: Vec<Transfer>, received: Vec<Transfer>) -> HqReservationRequest {
    HqReservationRequest::Exchange { sent, received }
}

/// Returns an exchange that reports one transfer as sent.
pub fn sending(balance: &str, to: &Branch, total: i64) -> HqReservationRequest {
    exchange(transfer(balance, to, total), Vec::new())
}

impl Branch {
    async fn sell_card(&mut self, number: &str, minor: i64) {
        self.sell(|receipt| load_card(receipt, number, minor)).await;
    }

    async fn call(&self, request: HqReservationRequest) -> HqReservationResponse {
        let response = self.link.request_reservations(self.id(), request);
        response.await.unwrap()
    }

    /// Requests a balance, and returns whether another store has yet to transfer it.
    pub async fn request(&self, balance: &str) -> bool {
        let request = RequestBalance(balance.to_owned());
        self.call(request).await.is_elsewhere
    }

    /// Makes a request at a given time.
    pub async fn ask(&self, request: HqReservationRequest, now_ms: u64) -> HqReservationResponse {
        let response = self.hq.handle_reservations(self.id(), request, now_ms);
        response.await.unwrap()
    }

    /// Returns the balances that this store is asked for.
    pub async fn outgoing(&self, now_ms: u64) -> Vec<Transfer> {
        let request = exchange(Vec::new(), Vec::new());
        self.ask(request, now_ms).await.outgoing
    }

    pub async fn look_up_balance(&self, balance: &str) -> Option<i64> {
        let request = LookUpBalance(balance.to_owned());
        self.call(request).await.posted_elsewhere
    }

    async fn spend_card(&mut self, minor: i64) {
        self.pay_with(testkit::journals::gift_card_tender("GC-1", minor))
            .await;
    }

    /// Returns the transfers that are waiting for this store.
    pub async fn incoming(&self) -> Vec<Transfer> {
        let request = exchange(Vec::new(), Vec::new());
        self.ask(request, 0).await.incoming
    }

    async fn journal_sent(&mut self, sent: Vec<Transfer>) {
        self.journal("2026-11-27", sent, Vec::new()).await;
    }

    async fn journal(&mut self, day: &str, sent: Vec<Transfer>, received: Vec<Transfer>) {
        let day = day.parse().unwrap();
        let decision = Decision::Transferred {
            day,
            received,
            sent,
        };
        self.store.commit(0, Fact::Decided(decision));
        self.link.deliver(self.store.full_batch()).await.unwrap();
    }
}

#[tokio::test]
async fn a_request_wakes_the_holder_and_its_answer_wakes_the_requester() {
    let (_office, [mut a, b, _]) = three_branches().await;
    a.sell_card("GC-1", 5_000).await;
    let wait = async |branch: &Branch| {
        wait_for_news(&branch.link, branch.id(), wire::HqTopic::Balances)
            .await
            .unwrap();
        branch.call(exchange(Vec::new(), Vec::new())).await
    };
    let holder = async {
        assert_eq!(wait(&a).await.outgoing, transfer(CARD, &b, 0));
        a.call(sending(CARD, &b, 5_000)).await;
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
    let (_office, [mut thief, b, c]) = three_branches().await;
    // The thief has never held the card. Neither a report nor a journal entry creates a balance.
    let minted = transfer(CARD, &b, 100_000_000);
    thief.call(exchange(minted.clone(), Vec::new())).await;
    thief.journal_sent(minted).await;
    assert!(!b.request(CARD).await);
    assert_eq!(b.incoming().await, []);

    // It can hand over what it has sold, but only once.
    thief.sell_card("GC-1", 500).await;
    assert!(b.request(CARD).await);
    assert!(c.request(CARD).await);
    thief.call(sending(CARD, &c, i64::MAX)).await;
    assert_eq!(b.incoming().await, transfer(CARD, &thief, 500));
    assert_eq!(c.incoming().await, []);
}

#[tokio::test]
async fn a_transfer_waits_for_a_late_upload_and_can_then_be_passed_on() {
    let (_office, [mut a, b, c]) = three_branches().await;
    a.sell_card("GC-1", 500).await;
    assert!(b.request(CARD).await);
    a.call(sending(CARD, &b, 800)).await;
    assert_eq!(b.incoming().await, transfer(CARD, &a, 500));
    a.sell_card("GC-1", 300).await;
    assert_eq!(b.incoming().await, transfer(CARD, &a, 800));

    assert!(c.request(CARD).await);
    let passed_on = exchange(transfer(CARD, &c, 800), transfer(CARD, &a, 800));
    b.call(passed_on).await;
    assert_eq!(b.incoming().await, []);
    assert_eq!(c.incoming().await, transfer(CARD, &b, 800));
}

#[tokio::test]
async fn a_store_cannot_answer_or_confirm_for_others_or_in_advance() {
    let (_office, [mut a, b, thief]) = three_branches().await;
    a.sell_card("GC-1", 500).await;
    assert!(b.request(CARD).await);
    let forged = || exchange(transfer(CARD, &b, 500), transfer(CARD, &a, 500));
    for victim in [&a, &b] {
        let response = thief.link.request_reservations(victim.id(), forged());
        response.await.unwrap_err();
    }
    thief.call(forged()).await;
    let poll = PollBalance(CARD.to_owned());
    assert!(b.call(poll).await.is_elsewhere);
    assert_eq!(b.incoming().await, []);

    // A stolen lane of the receiver confirms the transfer before it is made.
    let early = exchange(Vec::new(), transfer(CARD, &a, i64::MAX));
    b.call(early).await;
    a.call(sending(CARD, &b, 500)).await;
    assert_eq!(b.incoming().await, transfer(CARD, &a, 500));
}

#[tokio::test]
async fn transfers_are_rebuilt_from_the_journals() {
    let (_office, [mut a, mut b, c]) = three_branches().await;
    // The balance went back and forth 1,000 times before it was sent to the third store.
    b.journal_sent(transfer(CARD, &a, 500_000)).await;
    a.sell_card("GC-1", 500).await;
    a.journal_sent(transfer(CARD, &b, 500_000)).await;
    a.journal_sent(transfer(CARD, &c, 500)).await;
    assert_eq!(c.incoming().await, [], "nobody has asked for it");
    b.request(CARD).await;
    assert_eq!(c.incoming().await, transfer(CARD, &a, 500));
    assert_eq!(a.incoming().await, transfer(CARD, &b, 500_000));
}

#[tokio::test]
async fn the_points_of_merged_customers_can_be_handed_over_once() {
    let (_office, [mut a, b, _]) = three_branches().await;
    for (customer, points) in [("500001", 30), ("900", 12)] {
        let refund = Tender::Points {
            customer: customer.into(),
            points: -points,
            amount: usd(-points),
            balance: points,
        };
        a.pay_with(refund).await;
    }
    let merge = CustomerEvent::CustomersMerged {
        from: "500001".into(),
        into: "900".into(),
        reason: "duplicate".to_owned(),
        by: "101".into(),
        at: TIME,
    };
    a.commit(Event::Customer(merge)).await;
    for balance in ["USD/points:900", "USD/points:500001"] {
        b.request(balance).await;
        a.call(sending(balance, &b, 42)).await;
    }
    assert_eq!(b.incoming().await, transfer("USD/points:900", &a, 42));
}

#[tokio::test]
async fn a_store_can_guess_only_so_many_gift_cards_per_hour() {
    let (office, [mut a, thief, _]) = three_branches().await;
    a.sell_card("GC-1", 500).await;
    let hq = office.hq();
    let guess = |balance| hq.handle_reservations(thief.id(), RequestBalance(balance), 1);
    let guesses = (0..hq::GIFT_CARD_LOOKUPS_MAX).map(|n| guess(format!("USD/gift:X{n}")));
    futures::future::try_join_all(guesses).await.unwrap();
    let refused = guess(CARD.to_owned()).await;
    assert_matches!(refused, Err(HqError::Forbidden(_)));
    let look_up = LookUpBalance(CARD.to_owned());
    let refused = hq.handle_reservations(thief.id(), look_up, 1).await;
    assert_matches!(refused, Err(HqError::Forbidden(_)));
    // Polling is not counted, so it must not reveal whether a card exists.
    let poll = PollBalance(CARD.to_owned());
    assert!(!thief.call(poll).await.is_elsewhere);
}

#[tokio::test]
async fn a_coupon_is_blocked_only_while_its_holder_may_be_using_it_or_until_its_use_is_repudiated()
{
    let (office, [a, mut b, mut thief]) = three_branches().await;
    let coupon = PresentedCoupon {
        code: "SPRING".to_owned(),
        serial: Some("7".to_owned()),
        requirements: None,
        discount_minor: 0,
    };
    let is_blocked = async |by: &Branch, minute: u64| {
        let request = RequestBalance(format!("once/{coupon}"));
        by.ask(request, minute * 60_000).await.custody == HqCustody::InUse
    };
    assert!(!is_blocked(&thief, 100).await);
    assert!(is_blocked(&a, 114).await);
    assert!(!is_blocked(&a, 116).await);

    let redeem = |receipt: &mut Receipt| receipt.detail.coupons_used = vec![coupon.clone()];
    thief.sell(redeem).await;
    assert!(is_blocked(&a, 999).await);
    repudiate(&office, &thief, 1).await;
    assert!(!is_blocked(&a, 999).await);

    b.sell(redeem).await;
    office.assert_no_quarantine().await;
    thief.sell(redeem).await;
    let found = office.quarantined().await;
    assert!(found[0].reason.contains("single-use coupon"), "{found:?}");
}

#[tokio::test]
async fn a_voucher_is_issued_to_one_store_and_a_second_use_is_reported() {
    let (office, [mut a, mut b, c]) = three_branches().await;
    let name = "once/:voucher:V-2200";
    let request = || RequestBalance(name.to_owned());
    assert_eq!(a.ask(request(), 1).await.custody, HqCustody::Here);
    assert_eq!(b.ask(request(), 1).await.custody, HqCustody::InUse);
    assert_eq!((a.incoming().await.len(), b.incoming().await.len()), (1, 0));
    let poll = PollBalance(name.to_owned());
    assert_eq!(
        c.ask(poll, 1).await.custody,
        HqCustody::Unknown,
        "it has not asked"
    );
    a.ask(sending(name, &b, 1), 1).await;
    assert_eq!(b.incoming().await, transfer(name, &a, 1));

    let voucher = Tender::Voucher {
        number: "V-2200".into(),
        face: usd(2_200),
        amount: usd(2_200),
    };
    b.pay_with(voucher.clone()).await;
    assert_eq!(c.ask(request(), 86_400_000).await.custody, HqCustody::InUse);
    office.assert_no_quarantine().await;
    a.pay_with(voucher).await;
    let found = office.quarantined().await;
    assert!(found[0].reason.starts_with("the voucher"), "{found:?}");
}

#[tokio::test]
async fn a_request_for_points_also_moves_a_negative_balance_up_to_the_points_deducted() {
    let (_office, [mut a, b, _]) = three_branches().await;
    a.sell(|receipt| receipt.detail.points_lost = vec![("900".into(), 20)])
        .await;
    assert!(b.request("USD/points:900").await);
    a.ask(sending("USD/owed:900", &b, 5_000), 1).await;
    assert_eq!(b.incoming().await, transfer("USD/owed:900", &a, 20));
}

#[tokio::test]
async fn the_settlement_shows_whether_each_pair_of_entries_cancels_out() {
    let (office, [mut a, mut b, _]) = three_branches().await;
    let check = async |expected: [i64; 4]| {
        let found: serde_json::Value = office.fetch("/v1/settlement").await;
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
        a.journal(day, transfer(CARD, &b, total), Vec::new()).await;
    }
    check([800, 0, 800, 0]).await;
    b.journal("2026-11-28", Vec::new(), transfer(CARD, &a, 800))
        .await;
    check([800, 800, 0, 0]).await;
    let other_card = transfer("USD/gift:GC-2", &a, 70);
    b.journal("2026-11-28", Vec::new(), other_card).await;
    check([800, 870, 0, 70]).await;

    let path = format!("/v1/books?store={}&from=2026-11-28", a.id());
    let books: ledger::StoreBooks = office.fetch(&path).await;
    let lines = books.days.iter().flat_map(|day| day.changes.iter());
    let lines = Vec::from_iter(lines.map(|line| (line.account.name(), line.debit)));
    assert_eq!(lines, [("other-store", -300), ("gift-card", 300)]);
    let path = format!("/v1/liabilities?store={}", b.id());
    let found: hq::StoreLiabilities = office.fetch(&path).await;
    assert_eq!(
        (found.owed.gift_cards, found.owed.gift_cards_sent),
        (870, -870)
    );
}

#[tokio::test]
async fn a_day_that_closes_before_its_stock_is_reported_has_no_supplement() {
    let (office, [mut a, ..]) = three_branches().await;
    let mut closed = model::ClosedBooks::default();
    let from = AccountClass::Inventory;
    let to = AccountClass::CostOfSales;
    closed.changes.add_movement(from, to, 250);
    a.commit(store_closed(closed.clone())).await;
    let books = office.hq().books(a.id(), None, None).await.unwrap();
    assert_eq!(books.days[0].changes, closed.changes);
    assert_eq!(books.days[0].closed.as_deref(), Some(&closed));
}

#[tokio::test]
async fn a_repudiated_gift_card_is_recalled_frozen_and_reported() {
    let (office, [mut thief, b, c]) = three_branches().await;
    let card = "USD/gift:60001234";
    thief.sell_card("60001234", 900_000).await;
    b.request(card).await;
    thief.ask(sending(card, &b, 900_000), 0).await;

    for _ in 0..2 {
        repudiate(&office, &thief, 1).await;
    }
    let incidents = office.hq().lane_incidents(thief.id()).await.unwrap();
    assert_eq!(incidents[0].detail, "…1234: 9000.00 USD");

    let tomorrow = now_ms() + 86_400_000;
    assert_eq!(b.outgoing(tomorrow).await, transfer(card, &thief, 0));

    b.ask(sending(card, &thief, 500_000), tomorrow).await;
    c.request(card).await;
    thief.ask(sending(card, &c, 500_000), 0).await;
    assert!(c.incoming().await.is_empty());
    assert_eq!(c.look_up_balance(card).await, Some(0));
}

#[tokio::test]
async fn a_store_is_told_to_freeze_a_repudiated_gift_card_until_it_confirms() {
    let (office, [mut thief, ..]) = three_branches().await;
    thief.sell_card("GC-1", 900).await;
    let [frozen, thawed] = ["frozen", "thawed"]
        .map(|kind| Transfer::new(format!("{kind}/{CARD}"), ledger::HEAD_OFFICE, 900));

    for _ in 0..2 {
        repudiate(&office, &thief, 1).await;
        assert_eq!(thief.incoming().await, std::slice::from_ref(&frozen));
    }
    thief.call(exchange(Vec::new(), vec![frozen.clone()])).await;
    assert_eq!(thief.incoming().await, []);

    // The sale turns out to be from before the theft.
    repudiate(&office, &thief, 1_000).await;
    assert_eq!(thief.incoming().await, [frozen, thawed]);
}

#[tokio::test]
async fn a_revoked_store_recalls_only_the_cards_whose_repudiated_value_has_left() {
    let (office, [mut thief, mut b, _]) = three_branches().await;
    b.sell_card("HONEST", 500).await;
    for number in ["HONEST", "GC-1"] {
        thief.sell_card(number, 900).await;
    }
    b.request(CARD).await;
    thief.ask(sending(CARD, &b, 900), 0).await;

    let now_ms = now_ms();
    let actor = admin::Actor::unrestricted("Ada");
    office
        .hq()
        .revoke(&actor, thief.id(), None, now_ms)
        .await
        .unwrap();
    repudiate(&office, &thief, 1).await;

    assert_eq!(b.outgoing(now_ms).await, transfer(CARD, &thief, 0));
}

#[tokio::test]
async fn a_lookup_moves_nothing_and_does_not_depend_on_transfers() {
    let (_office, [mut a, mut b, c]) = three_branches().await;
    assert_eq!(b.look_up_balance(CARD).await, None);

    a.sell_card("GC-1", 5_000).await;
    a.spend_card(1_000).await;
    assert_eq!(b.look_up_balance(CARD).await, Some(4_000));
    assert_eq!(a.outgoing(1).await, []);

    b.request(CARD).await;
    a.ask(sending(CARD, &b, 4_000), 1).await;
    b.spend_card(500).await;
    for (store, expected) in [(&a, -500), (&b, 4_000), (&c, 3_500)] {
        assert_eq!(store.look_up_balance(CARD).await, Some(expected));
    }
}

#[tokio::test]
async fn a_store_is_asked_for_an_overdrawn_gift_card_until_it_has_handed_it_over() {
    let (_office, [mut a, mut b, mut thief]) = three_branches().await;
    let next_year = now_ms() + 365 * 86_400_000;
    a.sell_card("GC-1", 5_000).await;
    thief.spend_card(1).await;
    b.request(CARD).await;
    assert_eq!(a.outgoing(next_year).await, []);

    b.spend_card(2_000).await;
    let asked = transfer(CARD, &b, 0);
    assert_eq!(a.outgoing(next_year).await, asked);

    // One of the store's sales has reserved the balance.
    let kept = sending(CARD, &b, 0);
    assert_eq!(a.ask(kept, next_year).await.outgoing, []);
    assert_eq!(a.outgoing(next_year + 60_000).await, asked);

    a.ask(sending(CARD, &b, 5_000), next_year + 60_000).await;
    assert_eq!(a.outgoing(next_year + 600_000).await, []);
    assert_eq!(b.incoming().await, transfer(CARD, &a, 5_000));
}

#[tokio::test]
async fn gift_cards_that_two_stores_issued_before_joining_stay_apart() {
    const JOIN_LATER: &str = "UPDATE store SET enrolled_ms = 9000000000000";

    let (office, [mut a, mut b, _]) = three_branches().await;
    a.sell_card("GC-1", 5_000).await;
    b.sell_card("GC-1", 2_000).await;
    office
        .hq()
        .write(|tx| tx.connection().execute_script(JOIN_LATER))
        .await
        .unwrap();

    assert!(!b.request(CARD).await);
    assert_eq!(b.look_up_balance(CARD).await, None);
    assert_eq!(a.outgoing(now_ms()).await, []);
}

#[tokio::test]
async fn a_debt_moves_to_the_store_that_was_paid_or_refunded_it_in_either_order() {
    let (_office, [mut a, mut b, _]) = three_branches().await;
    for (customer, amounts) in [("1", [15_000, -100]), ("2", [-100, 15_000])] {
        for minor in amounts {
            let tender = Tender::Account {
                customer: customer.into(),
                amount: usd(minor),
            };
            let store = if minor > 0 { &mut a } else { &mut b };
            store.pay_with(tender).await;
        }

        let account = format!("USD/account:{customer}");
        assert_eq!(a.outgoing(1).await, transfer(&account, &b, 0));
        a.ask(sending(&account, &b, 15_000), 1).await;
        let received = transfer(&account, &a, 15_000);
        assert_eq!(b.incoming().await, received);
        b.ask(exchange(Vec::new(), received), 1).await;
    }
}
