//! Tests for customer account balances.

use itertools::Itertools;
use ledger::{ExceptionKind, Fact};
use model::{AccountClass, DrawerEvent, ErasedBalances, Event, Tender, account_balance_key};

use crate::common::{credit, paid_with, settings};
use crate::customers::parse_fact;
use crate::fixtures::{
    DAY, TestStore, cart_id, completed_fact, fixed_time, one_lane, receipt, register_fact,
    two_lanes, usd,
};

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

#[test]
fn the_books_write_off_an_erased_customers_balances_once() {
    let day = DAY.parse().unwrap();
    let write_off = |balances| {
        register_fact(Event::Drawer(DrawerEvent::BalancesWrittenOff {
            balances,
            currency: money::Currency::USD,
            day,
            at: fixed_time(),
        }))
    };

    for (minor, erased_after) in [500, -300].into_iter().cartesian_product(0..=2) {
        let (mut store, mut a, mut b) = two_lanes();
        let mut facts = vec![
            parse_fact("sell 700", 'a', 2),
            account_change('a', "700", minor),
        ];
        facts.insert(erased_after, parse_fact("forget 700", 'a', 0));
        for fact in facts {
            store.ingest_fact(&mut a, fact);
        }

        // Two leaders post the same balances, and the next one reverses the surplus.
        let due = store.view().due_adjustments().unwrap().erased;
        assert_eq!((due.owed_minor, due.points), (minor, 5));
        store.ingest_fact(&mut a, write_off(due));
        store.ingest_fact(&mut b, write_off(due));
        let surplus = store.view().due_adjustments().unwrap().erased;
        store.ingest_fact(&mut a, write_off(surplus));

        let view = store.view();
        assert_eq!(
            view.due_adjustments().unwrap().erased,
            ErasedBalances::default()
        );
        assert_eq!(
            view.trial_balance().unwrap()[&AccountClass::WriteOffs],
            minor
        );

        let changes = view.day_books(&day).unwrap().changes;
        let debits = [
            AccountClass::Receivable,
            AccountClass::Points,
            AccountClass::WriteOffs,
        ]
        .map(|class| {
            let own = changes.iter().filter(|one| one.account == class);
            own.map(|one| one.debit).sum::<i64>()
        });
        assert_eq!(debits, [0, 0, minor]);
    }
}
