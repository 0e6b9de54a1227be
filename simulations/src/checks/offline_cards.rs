//! Checks the card payments that were accepted without the acquirer, against the terminals' own records.
//!
//! Their total stays within the store's limit, and a manager hears of exactly those that were declined later.
//! The `charged-once` check requires all others to be charged.

use ledger::{ExceptionKind, ExceptionRecord};

use super::Check;
use crate::scenario::Cents;
use crate::store::Store;

fn reports(exception: &ExceptionRecord, receipt: &str) -> bool {
    exception.kind == ExceptionKind::CardUnpaid
        && exception
            .message
            .to_string()
            .split_whitespace()
            .any(|word| word == receipt)
}

/// Returns whether an exception names a receipt whose card was declined.
pub fn is_unpaid(store: &Store, exception: &ExceptionRecord) -> bool {
    let unpaid = store.accounts.with_charges(|it| it.unpaid_receipts());
    unpaid.iter().any(|receipt| reports(exception, receipt))
}

pub fn check_offline_cards(store: &Store, exceptions: &[ExceptionRecord]) {
    for receipt in store.accounts.with_charges(|it| it.unpaid_receipts()) {
        let count = exceptions.iter().filter(|it| reports(it, &receipt)).count();
        let expected = (store.accounts).with_charges(|it| it.expected_unpaid_reports(&receipt));
        let wrong = (!expected.contains(&count))
            .then(|| format!("{count} exceptions report the declined card of receipt {receipt}"));
        store.timeline.judge(Check::Reported, "store", wrong);
    }
    let (cards, risked) = store
        .accounts
        .with_charges(|it| (it.offline, it.risked_minor));
    if cards.payments > 0 {
        let peak = Cents(cards.peak_minor);
        let limit = Cents(store.scenario.offline_cards_limit_minor() + risked);
        let wrong = (peak > limit)
            .then(|| format!("cards for {peak} were waiting to be charged, but only {limit} may"));
        store.timeline.judge(Check::NeverOverspent, "store", wrong);
    }
}
