//! Tests for returns, store credit, single-use coupons, points and purchase history.

use ledger::{ExceptionKind, Fact};
use model::{
    CardEvent, CardOperation, CardResponse, Event, Fund, FundOrigin, PresentedCoupon, Receipt,
    Tender, gift_card_key, points_key, voucher_key,
};

use crate::common::{
    assert_contains, assert_first_exception_says, card_requested, card_responded, credit,
    paid_with, voucher,
};
use crate::fixtures::{
    DAY, Journal, TestStore, card_approval, card_payment, card_refund, card_request,
    card_transaction, cart_id, completed_fact, fixed_time, gift_card_tender, lane, line_total,
    moved_milli, one_lane, receipt, register_fact, return_origin, settled_in_cash, two_lanes, usd,
};
use crate::limits::earned_points;

/// Returns a receipt for two milks on lane `a`.
pub fn sold(id: &str) -> Receipt {
    let mut receipt = receipt(cart_id('a', 1), DAY, &[("milk", 2000, 198)]);
    receipt.id = id.into();
    receipt
}

/// Returns a receipt that refunds some of the milk on receipt 1-000001. `milli` is the quantity in
/// thousandths.
pub fn return_receipt(id: &str, milli: i64, restock: bool) -> Receipt {
    let mut receipt = receipt(cart_id('b', 1), DAY, &[("milk", milli, 99)]);
    receipt.id = id.into();
    let mut origin = return_origin("1-000001", line_total(1, usd(-99)));
    origin.restock = restock;
    receipt.lines[0].detail.returned = Some(origin);
    receipt
}

fn stock(store: &TestStore) -> i64 {
    moved_milli(&store.view(), "milk")
}

#[test]
fn stock_and_returns_follow_the_receipts() {
    let (mut store, mut a, mut b) = two_lanes();
    store.ingest_receipt(&mut a, sold("1-000001"));
    assert_eq!(stock(&store), -2000);
    store.ingest_receipt(&mut b, return_receipt("2-000001", 1000, true));
    assert_eq!(stock(&store), -1000);
    store.ingest_receipt(&mut b, return_receipt("2-000002", 1000, false));
    assert_eq!(stock(&store), -1000);
    let record = store.view().receipt("1-000001").unwrap().unwrap();
    assert_eq!((record.entry, record.returned_milli[&1]), (Some(1), 2000));
    assert_eq!(store.exceptions(), []);
}

#[test]
fn a_deferred_refund_is_not_owed_once_its_receipt_has_been_returned_twice() {
    let (mut store, mut a, mut b) = two_lanes();
    let request = card_request(7, card_refund(99, &card_transaction("t-1")));
    let is_owed = |store: &TestStore| store.view().is_refund_owed(lane('b'), &request).unwrap();

    store.ingest_receipt(&mut a, sold("1-000001"));
    store.ingest_receipt(&mut b, return_receipt("2-000001", 2000, true));
    assert!(is_owed(&store));

    store.ingest_receipt(&mut b, return_receipt("2-000002", 1000, true));
    assert!(!is_owed(&store));
}

#[test]
fn selling_and_returning_a_kit_moves_the_stock_of_its_parts() {
    let (mut store, mut a, mut b) = two_lanes();
    let part = |item: &str, milli| catalog::KitPart {
        item: item.into(),
        milli,
    };
    let kit = vec![part("milk", 2000), part("nuts", 500)];
    let mut check = |journal: &mut Journal, mut receipt: Receipt, expected: [i64; 3]| {
        receipt.lines[0].item = "hamper".into();
        receipt.lines[0].detail.kit.clone_from(&kit);
        store.ingest_receipt(journal, receipt);
        let stock = |item: &str| moved_milli(&store.view(), item);
        assert_eq!(["hamper", "milk", "nuts"].map(stock), expected);
    };

    check(&mut a, sold("1-000001"), [0, -4000, -1000]);
    check(
        &mut b,
        return_receipt("2-000001", 1000, true),
        [0, -2000, -500],
    );
    check(
        &mut b,
        return_receipt("2-000002", 1000, false),
        [0, -2000, -500],
    );
    assert_eq!(store.exceptions(), []);
}

#[test]
fn returning_an_item_on_two_lanes_raises_an_exception() {
    let (mut store, mut a, mut b) = two_lanes();
    store.ingest_receipt(&mut a, sold("1-000001"));
    store.ingest_receipt(&mut b, return_receipt("2-000001", 2000, true));
    store.ingest_receipt(&mut a, return_receipt("1-000002", 1000, true));
    store.assert_raised(ExceptionKind::ReturnedTwice, 'a', 2);
}

#[test]
fn a_return_may_be_applied_before_its_sale() {
    let check = |milli: i64, expected: usize| {
        let (mut store, mut a, mut b) = two_lanes();
        store.ingest_receipt(&mut b, return_receipt("2-000001", milli, true));
        assert_eq!(store.exceptions(), []);
        store.ingest_receipt(&mut a, sold("1-000001"));
        assert_eq!(store.exceptions().len(), expected, "{milli}");
        assert_eq!(stock(&store), milli - 2000);
    };
    check(1000, 0);
    check(2000, 0);
    check(3000, 1);
}

#[test]
fn store_credit_is_issued_and_spent() {
    let (mut store, mut a, _) = two_lanes();
    let mut pay = |store: &mut TestStore, minor: i64| {
        let mut receipt = sold("1-000001");
        receipt.tenders = vec![Tender::StoreCredit {
            number: "C1-1".into(),
            amount: usd(minor),
        }];
        store.ingest_receipt(&mut a, settled_in_cash(receipt));
        credit(store, "C1-1")
    };
    assert_eq!(credit(&store, "C1-1"), None);
    assert_eq!(pay(&mut store, -500), Some(500));
    assert_eq!(pay(&mut store, 300), Some(200));
    assert_eq!(store.exceptions(), []);
    assert_eq!(pay(&mut store, 300), Some(-100));
    store.assert_raised(ExceptionKind::CreditOverspent, 'a', 3);
    // Only a corrupt receipt could contain this amount, and it is quarantined.
    assert_eq!(pay(&mut store, i64::MIN), Some(-100));
}

#[test]
fn gift_cards_are_loaded_and_spent() {
    let (mut store, mut a, mut b) = two_lanes();
    let mut pay = |store: &mut TestStore, minor| {
        let mut receipt = sold("1-000001");
        receipt.tenders = vec![gift_card_tender("G-1", minor)];
        store.ingest_receipt(&mut a, settled_in_cash(receipt));
        credit(store, &gift_card_key(&"G-1".into()))
    };
    let mut receipt = sold("1-000001");
    receipt.lines[0].detail.gift_card = Some("G-1".into());
    let loaded = receipt.lines[0].unit_price.minor();
    store.ingest_receipt(&mut b, receipt);
    assert_eq!(pay(&mut store, loaded - 1), Some(1));
    assert_eq!(pay(&mut store, -1), Some(2));
    assert_eq!(credit(&store, "G-1"), None);
    assert_eq!(store.exceptions(), []);
    assert_eq!(pay(&mut store, 3), Some(-1));
    store.assert_raised(ExceptionKind::CreditOverspent, 'a', 3);
    let told = store.first_exception_message();
    assert!(
        told.starts_with("Gift card …G-1 was overspent by 0.01"),
        "{told}"
    );
}

/// Two disconnected lanes each return one of two milks, and both refund the half that a gift card paid.
#[test]
fn a_fund_that_is_refunded_twice_raises_an_exception_in_any_order() {
    let mut sale = sold("1-000001");
    sale.detail.funding = Some(vec![
        Fund::new(FundOrigin::StoreCredit, 99),
        Fund::new(FundOrigin::Cash, 99),
    ]);
    let back = |id, fund| {
        let mut receipt = return_receipt(id, 1000, true);
        let origin = receipt.lines[0].detail.returned.as_mut().unwrap();
        origin.funding.taken.funds = vec![(fund, 99)];
        receipt
    };
    for (second_fund, expected) in [(1, vec![]), (0, vec![ExceptionKind::RefundedTwice])] {
        for order in [[0, 1, 2], [1, 0, 2], [1, 2, 0]] {
            let mut store = TestStore::with_lanes("abc");
            let entries = [
                Journal::for_lane('a').complete(sale.clone()),
                Journal::for_lane('b').complete(back("2-000001", 0)),
                Journal::for_lane('c').complete(back("3-000001", second_fund)),
            ];
            for at in order {
                store.ingest(&entries[at..=at]);
            }
            let raised = store.exception_kinds();
            assert_eq!(raised, expected, "{order:?}");
            let sold = store.view().sold_receipt("1-000001", None).unwrap();
            assert_eq!(sold.unwrap().remainder.value_minor(), 0);
        }
    }
}

#[test]
fn a_refund_to_another_card_raises_an_exception() {
    for (last_four, is_raised) in [(None, false), (Some("0119"), false), (Some("2222"), true)] {
        let (mut store, mut a) = one_lane();
        let mut approval = Box::new(card_approval(1000, "t-2"));
        approval.last_four = last_four.map(str::to_owned);
        let request = card_request(1, card_refund(1000, &card_transaction("t-1")));
        let refunded = card_responded(&request, CardResponse::Approved { approval }, false);
        store.ingest_event(&mut a, refunded);

        let expected = is_raised.then_some((ExceptionKind::CardDiffers, Some((lane('a'), 1))));
        assert_eq!(store.exceptions(), Vec::from_iter(expected));
    }
}

#[test]
fn an_offline_payment_that_stands_over_the_limit_raises_an_exception() {
    for over_limit in [false, true] {
        let (mut store, mut a) = one_lane();
        let receipt = sold("1-000001");
        let amount = receipt.totals.total;
        let mut card = Box::new(card_payment(1, card_approval(amount.minor(), "t-1")));
        card.approval.offline = true;
        card.over_limit = over_limit;
        store.ingest_receipt(&mut a, paid_with(receipt, Tender::Card { amount, card }));

        let expected = over_limit.then_some((ExceptionKind::CardOverLimit, Some((lane('a'), 1))));
        assert_eq!(store.exceptions(), Vec::from_iter(expected));
        assert_eq!(store.view().exposure().unwrap().minor, amount.minor());
    }
}

#[test]
fn an_in_doubt_card_payment_and_its_late_outcome_raise_exceptions() {
    let pay = CardOperation::Pay {
        amount: usd(1200),
        tip: Some(usd(100)),
    };
    let refund = card_refund(1200, &card_transaction("t-1"));
    let reverse = CardOperation::Reverse {
        amount: usd(1300),
        original: card_transaction("t-1"),
        tender: None,
        source: None,
    };
    let approved = || CardResponse::Approved {
        approval: Box::new(card_approval(1300, "t-1")),
    };
    let reason = || "no answer".to_owned();
    let declined = || CardResponse::Declined {
        reason: reason(),
        cause: model::DeclineCause::Other,
    };
    let check = |operation, left: &str, approved_text: &str, declined_text: &str| {
        let (mut store, mut a) = one_lane();
        let request = card_request(7, operation);
        let answered = |response, late| card_responded(&request, response, late);
        let doubtful = CardResponse::Unknown { reason: reason() };
        let events = [
            card_requested(&request),
            // A response that arrives in time raises no exception. An approved payment appears on the
            // receipt, and any other response has no effect.
            answered(approved(), false),
            answered(declined(), false),
            answered(doubtful.clone(), false),
            Event::Card(CardEvent::CardDeferred {
                request: Box::new(request.clone()),
                unknown_reason: reason(),
                reason: "closing time".to_owned(),
                lanes_off: Vec::new(),
                by: "102".into(),
                at: fixed_time(),
            }),
            answered(doubtful, true),
            answered(approved(), true),
            answered(declined(), true),
        ];
        store.ingest(&events.map(|event| a.write(register_fact(event))));
        let told = |seq| Some((lane('a'), seq));
        let expected = [
            (ExceptionKind::CardInDoubt, told(5)),
            (ExceptionKind::CardResolved, told(7)),
            (ExceptionKind::CardResolved, told(8)),
        ];
        assert_eq!(store.exceptions(), expected);
        let list = store.exception_list();
        assert!(
            list[0].settled.is_some(),
            "the outcome is no longer unknown"
        );
        for (exception, words) in list.iter().zip([left, approved_text, declined_text]) {
            assert_contains(&exception.message, words);
        }
    };
    check(
        pay,
        "whether a card was charged 12.00 and a tip of 1.00. Cause: no answer.",
        "It went through. It is not part of any sale, so the terminal is being asked to reverse it",
        "It did not go through (no answer). No action is needed",
    );
    check(
        refund,
        "whether 12.00 was refunded to the card on receipt 1-000001. Cause: no answer.",
        "It went through. No action is needed",
        "refund it there only if it is missing",
    );
    check(
        reverse,
        "whether a charge of 13.00 was reversed. Cause: no answer.",
        "It went through. No action is needed",
        "could not reverse the charge (no answer)",
    );
}

#[test]
fn a_serialized_coupon_can_be_used_only_once() {
    let (mut store, mut a, mut b) = two_lanes();
    let used = |id: &str, serial: Option<&str>| {
        let mut receipt = sold(id);
        receipt.detail.coupons_used = vec![PresentedCoupon {
            code: "SPRING".to_owned(),
            serial: serial.map(str::to_owned),
            requirements: None,
            discount_minor: 500,
        }];
        completed_fact(receipt)
    };
    store.ingest_fact(&mut a, used("1-000001", Some("7")));
    store.ingest_fact(&mut b, used("2-000001", None));
    store.ingest_fact(&mut b, used("2-000002", Some("8")));
    assert_eq!(store.exceptions(), []);
    store.ingest_fact(&mut b, used("2-000003", Some("7")));
    store.assert_raised(ExceptionKind::CouponUsedTwice, 'b', 3);
    assert_first_exception_says(&store, "The amount at stake is 5.00.");
    let first = store.view().coupon_receipt_id("SPRING:7").unwrap();
    assert_eq!(first.as_deref(), Some("1-000001"));
}

#[test]
fn a_voucher_can_be_used_only_once() {
    let (mut store, mut a, mut b) = two_lanes();
    store.ingest_fact(&mut a, paid_by_voucher("1-000001", "V-1"));
    store.ingest_fact(&mut b, paid_by_voucher("2-000001", "V-2"));
    assert_eq!(store.exceptions(), []);
    store.ingest_fact(&mut b, paid_by_voucher("2-000002", "V-1"));
    store.assert_raised(ExceptionKind::VoucherUsedTwice, 'b', 2);
    assert_first_exception_says(&store, "The amount at stake is 1.98.");
    let first = store
        .view()
        .coupon_receipt_id(&voucher_key(&"V-1".into()))
        .unwrap();
    assert_eq!(first.as_deref(), Some("1-000001"));
}

fn paid_by_voucher(id: &str, number: &str) -> Fact {
    completed_fact(paid_with(sold(id), voucher(number, 500, 198)))
}

#[test]
fn records_purchase_history() {
    let (mut store, mut a, _) = two_lanes();
    let mut buy = |times: u32| {
        let mut receipt = sold("1-000001");
        receipt.customer = Some("700".into());
        receipt.totals.promotions = vec![crate::limits::part("tv", times)];
        store.ingest_receipt(&mut a, receipt);
        let history = store.view().history(&"700".into()).unwrap();
        let given = history.redemptions.get("tv").copied();
        (history.receipts, history.spent_minor, given)
    };
    assert_eq!(buy(0), (1, 198, None));
    assert_eq!(buy(2), (2, 396, Some(2)));
    assert_eq!(buy(1), (3, 594, Some(3)));
}

#[test]
fn counts_purchases_by_item() {
    let (mut store, mut a) = one_lane();
    let mut bought = |mut receipt: Receipt, customer: &str| {
        receipt.customer = Some(customer.into());
        store.ingest_receipt(&mut a, receipt);
        let view = store.view();
        ["700", "701"].map(|customer| view.units_bought(&customer.into(), &"milk".into()).unwrap())
    };
    assert_eq!(bought(sold("1-000001"), "700"), [2, 0]);
    assert_eq!(bought(sold("1-000003"), "701"), [2, 2]);
    assert_eq!(
        bought(return_receipt("1-000004", 1000, true), "700"),
        [1, 2]
    );
    assert_eq!(store.exceptions(), []);
}

#[test]
fn points_are_earned_spent_and_reversed() {
    let total = |line| line_total(line, usd(1000));
    let mut earns = receipt(cart_id('a', 1), "2026-11-27", &[("tv", 3000, 1000)]);
    earns.customer = Some("700".into());
    earns.totals.lines = vec![total(1)];
    earns.totals.points = vec![earned_points("tv", 10)];
    let mut spends = earns.clone();
    spends.id = "1-000009".into();
    spends.totals.points.clear();
    spends.tenders = vec![Tender::Points {
        customer: "700".into(),
        points: 8,
        amount: usd(100),
        balance: 2,
    }];
    let back = |milli: i64| {
        let mut back = spends.clone();
        back.id = format!("1-00001{milli}").into();
        back.tenders.clear();
        back.customer = None;
        back.detail.points_lost = vec![("700".into(), (10 * milli + 1000) / 3000)];
        back.lines[0].quantity = money::Quantity::each(milli / 1000);
        back.lines[0].detail.returned = Some(return_origin(earns.id.as_str(), total(1)));
        back
    };
    // Checks the points of customer 700 after lane `a` writes these receipts.
    let check = |receipts: &[&Receipt], expected| {
        let (mut store, mut a) = one_lane();
        for &receipt in receipts {
            store.ingest_receipt(&mut a, settled_in_cash(receipt.clone()));
        }
        assert_eq!(credit(&store, &points_key(&"700".into())), expected);
    };
    check(&[], None);
    check(&[&earns], Some(10));
    check(&[&earns, &spends], Some(2));
    // Returning a third of the items reverses a third of the points, rounded down. Returning all of them
    // reverses all points.
    check(&[&earns, &back(1000)], Some(7));
    check(&[&earns, &back(1000), &back(2000)], Some(0));
    check(&[&earns, &spends, &back(3000)], Some(-8));
    // The return is applied before the sale.
    check(&[&back(1000), &earns], Some(7));
    // A sale without a customer earns no points.
    let mut nobody = earns.clone();
    nobody.customer = None;
    check(&[&nobody], None);
}

#[test]
fn points_are_refunded_to_the_customer_who_spent_them() {
    // The receipt refunds eight points to customer 700. It also awards five points to the receipt's customer,
    // who may be someone else.
    let points = |customer: Option<&str>| {
        let (mut store, mut a) = one_lane();
        let mut receipt = sold("1-000001");
        receipt.customer = customer.map(Into::into);
        receipt.totals.points = vec![earned_points("milk", 5)];
        receipt.tenders = vec![Tender::Points {
            customer: "700".into(),
            points: -8,
            amount: usd(-100),
            balance: 8,
        }];
        store.ingest_receipt(&mut a, settled_in_cash(receipt));
        ["700", "701"].map(|customer| credit(&store, &points_key(&customer.into())))
    };
    assert_eq!(points(None), [Some(8), None]);
    assert_eq!(points(Some("700")), [Some(13), None]);
    assert_eq!(points(Some("701")), [Some(8), Some(5)]);
}

#[test]
fn m24_a_return_is_deducted_from_the_original_buyer_in_any_order() {
    for bearer in [None, Some("700"), Some("701")] {
        for order in [[0, 1], [1, 0]] {
            let (mut store, mut a, mut b) = two_lanes();
            let mut sale = sold("1-000001");
            let mut refund = return_receipt("2-000001", 2000, true);
            sale.customer = Some("700".into());
            refund.customer = bearer.map(Into::into);
            sale.totals.lines = vec![line_total(1, usd(198))];
            refund.totals.lines = vec![line_total(1, usd(-198))];
            refund.totals.total = usd(-198);
            let entries = [a.complete(sale), b.complete(refund)];
            for at in order {
                store.ingest(&entries[at..=at]);
            }
            for customer in ["700".into(), "701".into()] {
                assert_eq!(store.view().history(&customer).unwrap(), Default::default());
                assert_eq!(
                    store
                        .view()
                        .units_bought(&customer, &"milk".into())
                        .unwrap(),
                    0
                );
            }
        }
    }
}
