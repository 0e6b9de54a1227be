//! Checks the card payments that were accepted without the acquirer, against the terminals' own records.
//!
//! Their total exceeds the store's limit only by recorded risks and by approvals that could not be reversed. A
//! manager hears of those approvals, and of exactly the payments that were declined later. The `charged-once`
//! check requires every approval that is not on a receipt to be reversed.

use ledger::{ExceptionKind, ExceptionRecord};

use super::{Check, Excuse};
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

/// Returns whether an exception states a total that exceeds the limit, by no more than the payments that lanes accepted
/// without a reservation. The terminals' peak is no bound, because the store hears of a result some time later.
pub fn is_limit_exceeded(store: &Store, exception: &ExceptionRecord) -> bool {
    let stated = exception.message.argument("amount").unwrap_or_default();
    let digits = String::from_iter(stated.chars().filter(char::is_ascii_digit));

    let limit = store.scenario.offline_cards_limit_minor();
    let unreserved = store.accounts.with_charges(|it| it.unreserved_minor());
    digits
        .parse::<i64>()
        .is_ok_and(|pending| pending > limit && pending - limit <= unreserved)
}

/// Requires an open exception if the terminals still hold more than the limit, now that the store has every receipt.
fn check_excess_is_reported(store: &Store, exceptions: &[ExceptionRecord]) {
    let pending = store.accounts.with_charges(|it| it.limited_minor());
    if pending <= store.scenario.offline_cards_limit_minor() {
        return;
    }

    let is_reported = exceptions
        .iter()
        .any(|it| it.kind == ExceptionKind::OfflineLimitExceeded && it.settled.is_none());
    let is_lost = !is_reported && store.has_lost_entries();
    store.timeline.excuse_if(Excuse::LostDisk, is_lost);
    store.require(Check::Reported, is_reported || is_lost, || {
        format!(
            "no exception reports that cards for {} are pending",
            Cents(pending)
        )
    });
}

pub fn check_offline_cards(store: &Store, exceptions: &[ExceptionRecord]) {
    check_excess_is_reported(store, exceptions);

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
