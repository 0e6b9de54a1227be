//! Tests for customer account balances.

use ledger::{ExceptionKind, Fact};
use model::{CustomerEvent, Event, Tender, account_balance_key};

use crate::fixtures::{
    DAY, Journal, TestStore, cart_id, completed_fact, fixed_time, lane, one_lane, receipt,
    register_fact, two_lanes, usd,
};

/// Returns a sale on account if `minor` is positive, or a payment to the account if it is negative.
pub fn account_change(letter: char, customer: &str, minor: i64) -> Fact {
    let mut receipt = receipt(cart_id(letter, 1), DAY, &[("milk", 1000, minor.abs())]);
    let customer = Some(customer.into());
    receipt.change = usd(0);
    if minor < 0 {
        receipt.tenders = vec![Tender::Cash {
            amount: usd(-minor),
        }];
        receipt.lines[0].detail.account = customer;
        return completed_fact(receipt);
    }
    receipt.tenders = customer
        .into_iter()
        .map(|customer| Tender::Account {
            customer,
            amount: usd(minor),
        })
        .collect();
    completed_fact(receipt)
}

fn owed(store: &TestStore, customer: &str) -> Option<i64> {
    let key = account_balance_key(&customer.into());
    store.view().credit_minor(&key).unwrap()
}

#[test]
fn account_balance_is_purchases_minus_payments() {
    let (mut store, mut a, mut b) = two_lanes();
    store.ingest_fact(&mut a, account_change('a', "700", 500));
    store.ingest_fact(&mut b, account_change('b', "700", 300));
    store.ingest_fact(&mut b, account_change('b', "701", 100));
    store.ingest_fact(&mut a, account_change('a', "700", -600));
    assert_eq!(
        (owed(&store, "700"), owed(&store, "701")),
        (Some(200), Some(100))
    );
    let merged = Event::Customer(CustomerEvent::CustomersMerged {
        from: "701".into(),
        into: "700".into(),
        reason: "signed up twice".to_owned(),
        by: "103".into(),
        at: fixed_time(),
    });
    store.ingest_fact(&mut a, register_fact(merged));
    // Later activity under the old number is attributed to the surviving customer.
    store.ingest_fact(&mut b, account_change('b', "701", 50));
    assert_eq!(
        (owed(&store, "700"), owed(&store, "701")),
        (Some(350), None)
    );
    assert_eq!(store.exceptions(), []);
}

#[test]
fn exceeding_the_account_limit_raises_an_exception() {
    let mut store = TestStore::with_lanes("ab");
    let settings = catalog::Settings {
        account_limit_minor: Some(500),
        ..catalog::Settings::default()
    };
    store.change_records(vec![catalog::Record::Settings(settings)]);
    let mut a = Journal::for_lane('a');
    let mut b = Journal::for_lane('b');
    store.ingest_fact(&mut a, account_change('a', "700", 500));
    assert_eq!(store.exceptions(), []);
    store.ingest_fact(&mut b, account_change('b', "700", 100));
    let expected = [(ExceptionKind::AccountOverLimit, Some((lane('b'), 1)))];
    assert_eq!(store.exceptions(), expected);
    store.ingest_fact(&mut a, account_change('a', "700", -50));
    assert_eq!(store.exceptions(), expected);
}

#[test]
fn charging_an_erased_customer_raises_an_exception() {
    let (mut store, mut a) = one_lane();
    let event = Event::Customer(CustomerEvent::CustomerErased {
        customer: "700".into(),
        reason: "asked for it".to_owned(),
        by: "101".into(),
        at: fixed_time(),
    });
    store.ingest_fact(&mut a, register_fact(event));
    store.ingest_fact(&mut a, account_change('a', "700", 500));
    assert_eq!(
        store.exceptions(),
        [(ExceptionKind::AccountErased, Some((lane('a'), 2)))]
    );
}
