//! Checks for false and missing exceptions. A false exception reports a conflict or overspend that did not
//! happen.
//!
//! The check relies on what customers actually received, not on the store's commit order. For example, the
//! store may apply a gift card payment before it applies the entry that loaded the card. That card was not
//! overspent.

use ledger::{Entry, ExceptionKind, ExceptionRecord};
use model::{Event, SaleEvent};
use tokio::time::Instant;

use super::{Check, Excuse, offline_cards};
use crate::accounts::{Accounts, ObservedResponse, TrackedResource, spent_resources};
use crate::store::Store;

/// Returns the resources that an entry draws on.
fn resources(entry: &Entry) -> Vec<TrackedResource> {
    match entry.event() {
        Some(Event::Sale(SaleEvent::Resumed { ticket, .. })) => {
            vec![TrackedResource::SuspendedCart(ticket)]
        }
        Some(Event::Sale(SaleEvent::Completed { receipt, .. })) => spent_resources(&receipt),
        _ => Vec::new(),
    }
}

/// Returns whether an exception of this kind can refer to the given resource.
fn is_about(kind: ExceptionKind, resource: &TrackedResource) -> bool {
    kind == match resource {
        TrackedResource::SuspendedCart(_) => ExceptionKind::ResumedTwice,
        TrackedResource::Line(_) => ExceptionKind::ReturnedTwice,
        TrackedResource::GiftCard(_)
        | TrackedResource::StoreCredit(_)
        | TrackedResource::Points(_) => ExceptionKind::CreditOverspent,
        TrackedResource::Voucher(_) => ExceptionKind::VoucherUsedTwice,
        TrackedResource::Coupon(_) => ExceptionKind::CouponUsedTwice,
        TrackedResource::OnAccount(_) => ExceptionKind::AccountOverLimit,
        TrackedResource::Offer(..) => ExceptionKind::OfferOverLimit,
    }
}

/// Returns whether this kind of exception is about customers. The other kinds are about lanes and
/// publications, and are covered by other checks.
fn is_about_customers(kind: ExceptionKind) -> bool {
    !matches!(
        kind,
        ExceptionKind::LaneMissing
            | ExceptionKind::LaneCloned
            | ExceptionKind::SoldOnClone
            | ExceptionKind::RecordsRejected
    )
}

/// Reports every false or missing exception as a violation, and returns the number of false ones.
pub fn check_exceptions(
    store: &Store,
    exceptions: &[ExceptionRecord],
    applied: &[(u64, Entry)],
) -> u64 {
    record_card_reports(store, exceptions);
    offline_cards::check_offline_cards(store, exceptions);
    let counted = super::provoked::check_counts(store, exceptions, applied);
    let is_wrong = |exception: &&ExceptionRecord| {
        let kind = exception.kind;
        let message = exception.message.to_string();
        let place = exception.lane.zip(exception.seq);
        // Each branch of a forked journal may have an entry at this position.
        let entries = applied
            .iter()
            .map(|(_, entry)| entry)
            .filter(|entry| Some((entry.lane, entry.seq)) == place);
        let mut involved = entries.flat_map(resources);
        let happened = involved.any(|resource| {
            let is_it = is_about(kind, &resource) && resource.is_named_in(&message);
            is_it && store.accounts.was_overspent(&resource)
        });
        is_about_customers(kind)
            && !happened
            && !counted.contains(&kind)
            && !has_cause(store, exception)
    };
    let wrong: Vec<&ExceptionRecord> = exceptions.iter().filter(is_wrong).collect();
    for resource in reportable_resources(store, applied) {
        let is_reported = exceptions.iter().any(|raised| {
            is_about(raised.kind, &resource) && resource.is_named_in(&raised.message.to_string())
        });
        store.require(Check::Reported, is_reported, || {
            format!("{resource} was overspent, but no exception was raised")
        });
    }
    let judged = exceptions.iter().filter(|it| is_about_customers(it.kind));
    store
        .timeline
        .record_judged(Check::NoFalseExceptions, judged.count());
    for exception in &wrong {
        let what = format!("false exception: {}", exception.message);
        store
            .timeline
            .record_violation(Check::NoFalseExceptions, "store", what);
    }
    wrong.len() as u64
}

/// Returns the overdrawn resources that must have an exception. If a disk was lost, those are the ones
/// that the receipts which reached the store overdraw by themselves.
fn reportable_resources(store: &Store, applied: &[(u64, Entry)]) -> Vec<TrackedResource> {
    let mut overdrawn = store.accounts.overdrawn_resources();
    if !store.has_lost_entries() {
        return overdrawn;
    }

    let receipts = Vec::from_iter(applied.iter().filter_map(|(_, entry)| entry.receipt()));
    let known = Accounts::new(&store.scenario);
    let response = ObservedResponse::now("store", Instant::now(), 0);
    for receipt in &receipts {
        known.record_receipt(receipt, response.clone());
    }

    let known = known.overdrawn_resources();
    let count = overdrawn.len();
    overdrawn.retain(|resource| match resource {
        TrackedResource::Line((id, _)) if receipts.iter().all(|it| it.id.as_str() != id) => false,
        _ => known.contains(resource),
    });
    store
        .timeline
        .excuse_if(Excuse::LostDisk, overdrawn.len() < count);
    overdrawn
}

/// Records the open exceptions that report abandoned card payments. The `charged-once` check accepts the
/// charges that they identify.
fn record_card_reports(store: &Store, exceptions: &[ExceptionRecord]) {
    for lost in store.lost_lanes() {
        for id in lost.lost_card_transactions(store) {
            store.accounts.with_charges(|it| it.excuse_lost(&id));
        }
    }
    let kinds = [
        ExceptionKind::SaleStranded,
        ExceptionKind::CardInDoubt,
        ExceptionKind::CardResolved,
    ];
    for exception in exceptions {
        if exception.settled.is_none() && kinds.contains(&exception.kind) {
            let message = exception.message.to_string();
            store.accounts.with_charges(|it| it.record_report(&message));
        }
    }
}

/// Returns whether the run's faults explain an exception that is not about a customer.
pub fn has_cause(store: &Store, exception: &ExceptionRecord) -> bool {
    let faults = store.timeline.all_faults();
    let had_fault = |kind: &str| faults.iter().any(|fault| fault.kind == kind);
    match exception.kind {
        kind if store.work.was_provoked(kind) => {
            store.timeline.excuse(Excuse::ProvokedException);
            true
        }
        // Unless a cashier deferred a card request, only a salvaged entry can raise this exception.
        ExceptionKind::CardInDoubt if exception.seq.is_some() => store.may_have_forks(),
        // If the lane is running again, it must have resolved the exception.
        ExceptionKind::SaleStranded
        | ExceptionKind::ReservationsStranded
        | ExceptionKind::CardInDoubt => {
            let runs = store
                .running_lanes()
                .iter()
                .any(|(_, process)| Some(process.lane_id()) == exception.lane);
            !faults.is_empty() && (exception.settled.is_some() || !runs)
        }
        // The value came from the losing machine, and the store withdrew its report when it learned of that sale.
        ExceptionKind::CreditOverspent | ExceptionKind::AccountOverLimit => {
            let settled = exception.settled.as_ref();
            store.may_have_forks() && settled.is_some_and(|it| it.by == ledger::Settlement::BY_RULE)
        }
        ExceptionKind::UnpostedOnClone => store.may_have_forks(),
        // The manager retires only lanes whose disks were lost or copied.
        ExceptionKind::RecordsAfterRetirement => {
            !store.lost_lanes().is_empty() || store.may_have_forks()
        }
        ExceptionKind::CardUnpaid => offline_cards::is_unpaid(store, exception),
        ExceptionKind::CardOverLimit => offline_cards::is_over_limit(store, exception),
        ExceptionKind::OfflineLimitExceeded => offline_cards::is_limit_exceeded(store, exception),
        ExceptionKind::ClockWrong => {
            let clocks = &store.scenario.clocks;
            let drift_ms = store.timeline.elapsed_ms() * clocks.drift_ppm_max / 1_000_000;
            faults.iter().any(|fault| fault.kind.contains("clock"))
                || clocks.offset_ms_max + drift_ms > 120_000
        }
        // The `charged-once` check verifies that the charge was reversed and does not appear on any receipt.
        ExceptionKind::StrayCharge => had_fault("freeze") || had_fault("isolate"),
        // The sale that it names really was recalled twice.
        ExceptionKind::PaymentsDiffer => exception.message.argument("ticket").is_some_and(|it| {
            let ticket = TrackedResource::SuspendedCart(it.to_owned());
            store.accounts.was_overspent(&ticket)
        }),
        // Two lanes drew on the same payment. The `money-trail` check requires a risk on one of their sales.
        ExceptionKind::RefundedTwice => store.accounts.risks().has_refund_risk(),
        // Sales that arrive one by one leave a variance in between. The `stock` check judges the end result.
        ExceptionKind::StockRecount => store.scenario.workload.counts_permille > 0,
        ExceptionKind::RecordConflict => {
            // The initial prices are a local edit too, and look newer if the lane's clock was ahead of
            // head office's.
            let is_initial = (store.scenario.clocks.offset_ms_max > 0
                || faults.iter().any(|it| it.by_ms.is_some()))
                && exception.message.to_string().contains("simulation had set");
            had_fault("hq-publishes") && (had_fault("new-prices") || is_initial)
        }
        ExceptionKind::RecordsRejected => had_fault("hq-publishes"),
        // The machine that lost, or a peer, offered the other branch of a forked journal.
        ExceptionKind::BrokenChain => exception
            .lane
            .is_some_and(|lane| store.may_have_forked(lane)),
        ExceptionKind::DuplicateNumber => {
            exception.lane.is_some_and(|lane| store.shares_number(lane))
        }
        ExceptionKind::LaneMissing => !store.missing_lanes().is_empty(),
        // The `nothing-quarantined` check derives these from the journals.
        ExceptionKind::AccountErased => true,
        _ => false,
    }
}
