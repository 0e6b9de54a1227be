//! Tests for balances that are imported from a previous system.

use ledger::ExceptionKind;
use model::{DrawerEvent, Event, MaskCodes, OpeningBalance};
use money::Currency;

use crate::fixtures::{Journal, TestStore, business_day, fixed_time, lane};

fn opened(balances: &[OpeningBalance]) -> Event {
    Event::Drawer(DrawerEvent::BalancesOpened {
        balances: balances.to_vec(),
        currency: Currency::USD,
        day: business_day(),
        by: "103".into(),
        at: fixed_time(),
    })
}

#[test]
fn an_account_receives_one_opening_balance_whatever_lanes_journal() {
    let balances = crate::samples::opening_balances("GC-SECRET-1234");
    let mut store = TestStore::with_lanes("ab");
    for letter in ['b', 'a'] {
        store.ingest_event(&mut Journal::for_lane(letter), opened(&balances));
    }
    let view = store.view();
    let keys = balances
        .each_ref()
        .map(|one| one.account().balance_key().unwrap());
    assert_eq!(
        keys.map(|key| view.credit_minor(&key).unwrap()),
        [2500, 1200, 3500].map(Some)
    );
    assert_eq!(view.balance_importer().unwrap().unwrap().lane, lane('b'));
    assert_eq!(view.check_invariants().unwrap(), [""; 0]);
    assert_eq!(store.exception_kinds(), [ExceptionKind::RecordConflict]);
    let masked = OpeningBalance::GiftCard {
        number: "1234".into(),
        minor: 2500,
    };
    assert_eq!(opened(&balances[..1]).masked(), opened(&[masked]));
}
