//! Checks the card payments that were accepted without the acquirer, against the terminals' own records.
//!
//! Their total exceeds the store's limit only by recorded risks and by approvals that could not be reversed. A
//! manager hears of those approvals, and of exactly the payments that were declined later. The `charged-once`
//! check requires every approval that is not on a receipt to be reversed.

use ledger::{ExceptionKind, ExceptionRecord};

use super::Check;
use crate::scenario::Cents;
use crate::store::Store;

/// A day, less the time by which a lane's clock may be off.
const OVERDUE_MS_MIN: u64 = 22 * 3_600_000;

fn reports(exception: &ExceptionRecord, kind: ExceptionKind, receipt: &str) -> bool {
    exception.kind == kind
        && exception
            .message
            .to_string()
            .split_whitespace()
            .any(|word| word == receipt)
}

fn is_about_overdue_result(exception: &ExceptionRecord) -> bool {
    exception.message.to_string().contains("has not confirmed")
}

/// Returns whether an exception names a receipt whose card was declined, or says that a result is overdue that
/// the store could not have had: the terminal held the payment for a day, or the store traded for a day without a WAN.
pub fn is_unpaid(store: &Store, exception: &ExceptionRecord) -> bool {
    let now_ms = store.timeline.elapsed_ms();
    let missed_a_day = store.office.longest_silence().as_millis() > u128::from(2 * OVERDUE_MS_MIN);
    let held_ms = if missed_a_day { 0 } else { OVERDUE_MS_MIN };

    let unpaid = store.accounts.with_charges(|it| {
        if is_about_overdue_result(exception) {
            it.receipts_held_for(held_ms, now_ms)
        } else {
            it.unpaid_receipts()
        }
    });
    unpaid
        .iter()
        .any(|receipt| reports(exception, ExceptionKind::CardUnpaid, receipt))
}

/// Returns whether an exception names a receipt with an approval that could not be reversed.
pub fn is_over_limit(store: &Store, exception: &ExceptionRecord) -> bool {
    let is_named = |receipt: &String| reports(exception, ExceptionKind::CardOverLimit, receipt);
    store
        .accounts
        .with_charges(|it| it.standing.values().any(is_named))
}

pub fn check_offline_cards(store: &Store, exceptions: &[ExceptionRecord]) {
    for receipt in store.accounts.with_charges(|it| it.unpaid_receipts()) {
        let count = exceptions
            .iter()
            .filter(|it| reports(it, ExceptionKind::CardUnpaid, &receipt))
            .filter(|it| !is_about_overdue_result(it))
            .count();
        let expected = store
            .accounts
            .with_charges(|it| it.expected_unpaid_reports(&receipt));
        store.require(Check::Reported, expected.contains(&count), || {
            format!("{count} exceptions report the declined card of receipt {receipt}")
        });
    }

    for receipt in store
        .accounts
        .with_charges(|it| it.standing.clone())
        .values()
    {
        let is_reported = exceptions
            .iter()
            .any(|it| reports(it, ExceptionKind::CardOverLimit, receipt));
        store.require(Check::Reported, is_reported, || {
            format!("no exception reports that receipt {receipt} exceeds the offline limit")
        });
    }

    let (peak, risked) = store
        .accounts
        .with_charges(|it| (Cents(it.peak_limited_minor), it.risked_minor));
    if peak.0 > 0 {
        let limit = Cents(store.scenario.offline_cards_limit_minor() + risked);
        store.require(Check::NeverOverspent, peak <= limit, || {
            format!("cards for {peak} were waiting to be forwarded, but only {limit} may")
        });
    }
}
