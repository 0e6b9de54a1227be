//! What customers owe on account, in the store's books.

use ledger::{ExceptionKind, Fact, Proposal};
use sale::{CartId, Event, Tender, account_key};

use crate::shop::{DAY, Journal, Shop, at, completed, lane, receipt, usd};

/// A sale on account over zero, a payment of it below.
pub fn moved(letter: char, customer: &str, minor: i64) -> Fact {
    let cart = CartId {
        lane: lane(letter),
        number: 1,
    };
    let mut receipt = receipt(cart, DAY, &[("milk", 1000, minor.abs())]);
    let customer = Some(customer.into());
    receipt.change = usd(0);
    if minor < 0 {
        receipt.tenders = vec![Tender::Cash {
            amount: usd(-minor),
        }];
        receipt.lines[0].detail.account = customer;
        return completed(receipt);
    }
    receipt.tenders = customer
        .into_iter()
        .map(|customer| Tender::Account {
            customer,
            amount: usd(minor),
        })
        .collect();
    completed(receipt)
}

fn ingest(shop: &mut Shop, journal: &mut Journal, fact: Fact) {
    let entries = vec![journal.write(fact)];
    shop.apply(&Proposal::Ingest { entries });
}

fn owed(shop: &Shop, customer: &str) -> Option<i64> {
    let key = account_key(&customer.into());
    shop.view().credit_minor(&key).unwrap()
}

#[test]
fn what_customers_owe_is_what_they_bought_less_what_they_paid() {
    let mut shop = Shop::with_lanes("ab");
    let (mut a, mut b) = (Journal::of('a'), Journal::of('b'));
    ingest(&mut shop, &mut a, moved('a', "700", 500));
    ingest(&mut shop, &mut b, moved('b', "700", 300));
    ingest(&mut shop, &mut b, moved('b', "701", 100));
    ingest(&mut shop, &mut a, moved('a', "700", -600));
    assert_eq!(
        (owed(&shop, "700"), owed(&shop, "701")),
        (Some(200), Some(100))
    );
    let merged = Event::CustomersMerged {
        from: "701".into(),
        into: "700".into(),
        reason: "signed up twice".to_owned(),
        by: "103".into(),
        at: at(),
    };
    let request = None;
    let event = merged;
    ingest(&mut shop, &mut a, Fact::Register { event, request });
    // What comes later under the old number counts as the other one's.
    ingest(&mut shop, &mut b, moved('b', "701", 50));
    assert_eq!((owed(&shop, "700"), owed(&shop, "701")), (Some(350), None));
    assert_eq!(shop.exceptions(), []);
}

#[test]
fn who_owes_more_than_the_settings_say_is_put_before_a_person() {
    let mut shop = Shop::with_lanes("ab");
    let settings = catalog::Settings {
        account_limit_minor: Some(500),
        ..catalog::Settings::default()
    };
    shop.change(vec![catalog::Record::Settings(settings)]);
    let (mut a, mut b) = (Journal::of('a'), Journal::of('b'));
    ingest(&mut shop, &mut a, moved('a', "700", 500));
    assert_eq!(shop.exceptions(), []);
    ingest(&mut shop, &mut b, moved('b', "700", 100));
    let expected = [(ExceptionKind::AccountOverLimit, Some((lane('b'), 1)))];
    assert_eq!(shop.exceptions(), expected);
    ingest(&mut shop, &mut a, moved('a', "700", -50));
    assert_eq!(shop.exceptions(), expected);
}

#[test]
fn a_debt_of_a_customer_who_was_erased_meanwhile_is_put_before_a_person() {
    let (mut shop, mut a) = (Shop::with_lanes("a"), Journal::of('a'));
    let event = Event::CustomerErased {
        customer: "700".into(),
        reason: "asked for it".to_owned(),
        by: "101".into(),
        at: at(),
    };
    ingest(
        &mut shop,
        &mut a,
        Fact::Register {
            event,
            request: None,
        },
    );
    ingest(&mut shop, &mut a, moved('a', "700", 500));
    assert_eq!(
        shop.exceptions(),
        [(ExceptionKind::AccountErased, Some((lane('a'), 2)))]
    );
}
