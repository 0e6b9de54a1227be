//! Tests for customer account balances.

use ledger::{ExceptionKind, Fact};
use model::{Tender, account_balance_key};

use crate::customers::parse_fact;
use crate::fixtures::{DAY, TestStore, cart_id, completed_fact, one_lane, receipt, two_lanes, usd};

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
    store.ingest_fact(&mut a, parse_fact("701 is 700", 'a', 0));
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
    let (mut store, mut a, mut b) = two_lanes();
    let settings = catalog::Settings {
        account_limit_minor: Some(500),
        ..catalog::Settings::default()
    };
    store.change_records(vec![catalog::Record::Settings(settings)]);
    store.ingest_fact(&mut a, account_change('a', "700", 500));
    assert_eq!(store.exceptions(), []);
    store.ingest_fact(&mut b, account_change('b', "700", 100));
    store.assert_raised(ExceptionKind::AccountOverLimit, 'b', 1);
    store.ingest_fact(&mut a, account_change('a', "700", -50));
    store.assert_raised(ExceptionKind::AccountOverLimit, 'b', 1);
}

#[test]
fn charging_an_erased_customer_raises_an_exception() {
    let (mut store, mut a) = one_lane();
    store.ingest_fact(&mut a, parse_fact("forget 700", 'a', 0));
    store.ingest_fact(&mut a, account_change('a', "700", 500));
    store.assert_raised(ExceptionKind::AccountErased, 'a', 2);
}
