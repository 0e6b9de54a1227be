//! Tests for customer account balances.

use itertools::Itertools;
use ledger::{ExceptionKind, Fact};
use model::{Tender, account_balance_key};

use crate::common::{credit, paid_with, settings};
use crate::customers::parse_fact;
use crate::fixtures::{DAY, TestStore, cart_id, completed_fact, one_lane, receipt, two_lanes, usd};

/// Returns a sale on account if `minor` is positive, or a payment to the account if it is negative.
pub fn account_change(letter: char, customer: &str, minor: i64) -> Fact {
    let customer = customer.into();
    let amount = usd(minor.abs());
    let mut receipt = receipt(cart_id(letter, 1), DAY, &[("milk", 1000, minor.abs())]);

    let tender = if minor < 0 {
        receipt.lines[0].detail.account = Some(customer);
        Tender::Cash { amount }
    } else {
        Tender::Account { customer, amount }
    };
    completed_fact(paid_with(receipt, tender))
}

/// Returns the balances of customers 700 and 701.
fn owed(store: &TestStore) -> [Option<i64>; 2] {
    ["700", "701"].map(|id| credit(store, &account_balance_key(&id.into())))
}

#[test]
fn account_balance_is_purchases_minus_payments() {
    let (mut store, mut a, mut b) = two_lanes();
    store.ingest_fact(&mut a, account_change('a', "700", 500));
    store.ingest_fact(&mut b, account_change('b', "700", 300));
    store.ingest_fact(&mut b, account_change('b', "701", 100));
    store.ingest_fact(&mut a, account_change('a', "700", -600));
    assert_eq!(owed(&store), [Some(200), Some(100)]);
    store.ingest_fact(&mut a, parse_fact("701 is 700", 'a', 0));
    // Later activity under the old number is attributed to the surviving customer.
    store.ingest_fact(&mut b, account_change('b', "701", 50));
    assert_eq!(owed(&store), [Some(350), None]);
    assert_eq!(store.exceptions(), []);
}

#[test]
fn exceeding_the_account_limit_raises_an_exception() {
    let (mut store, mut a, mut b) = two_lanes();
    store.change_records(vec![settings(|it| it.account_limit_minor = Some(500))]);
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

#[test]
fn a_debt_that_meets_an_erasure_is_reported_in_every_order() {
    let races = [
        &["charge 700", "forget 700"][..],
        &["charge 700", "700 is 701", "forget 701"],
        &["charge 701", "700 is 701", "forget 700"],
    ];

    for order in races
        .iter()
        .flat_map(|steps| steps.iter().permutations(steps.len()))
    {
        let (mut store, mut a) = one_lane();
        for step in &order {
            let fact = match step.strip_prefix("charge ") {
                Some(customer) => account_change('a', customer, 500),
                None => parse_fact(step, 'a', 0),
            };
            store.ingest_fact(&mut a, fact);
        }

        let exceptions = store.exception_list();
        let reports = exceptions
            .iter()
            .filter(|it| it.kind == ExceptionKind::AccountErased);
        let amounts = Vec::from_iter(reports.map(|it| it.message.argument("amount")));
        assert_eq!(amounts, [Some("5.00")], "{order:?}");
    }
}
