//! Exceptions that say of a customer, or of two lanes, what did not happen.
//!
//! The accounts of what customers were given decide, and not the order in which the store agreed on it:
//! a card that was spent before its loading was applied was not spent beyond what it held.

use ledger::{Entry, ExceptionKind, ExceptionRecord, Fact};
use sale::Event;

use super::Check;
use crate::accounts::{Thing, things_given};
use crate::store::Store;

/// What an entry gives out of.
fn things(entry: &Entry) -> Vec<Thing> {
    let Ok(body) = entry.body() else {
        return Vec::new();
    };
    match body.fact {
        Fact::Register { event, .. } => match event {
            Event::Resumed { slip, .. } => vec![Thing::Basket(slip)],
            Event::Completed { receipt, .. } => things_given(&receipt),
            _ => Vec::new(),
        },
        _ => Vec::new(),
    }
}

/// Whether an exception is about what customers did, and of which things it may speak.
fn is_about(kind: ExceptionKind, thing: &Thing) -> bool {
    match kind {
        ExceptionKind::ResumedTwice => matches!(thing, Thing::Basket(_)),
        ExceptionKind::ReturnedTwice => matches!(thing, Thing::Line(_)),
        ExceptionKind::CreditOverspent => matches!(
            thing,
            Thing::GiftCard(_) | Thing::CreditNote(_) | Thing::Points(_)
        ),
        ExceptionKind::VoucherUsedTwice => matches!(thing, Thing::Voucher(_)),
        ExceptionKind::CouponUsedTwice => matches!(thing, Thing::Coupon(_)),
        ExceptionKind::AccountOverLimit => matches!(thing, Thing::OnAccount(_)),
        ExceptionKind::OfferOverLimit => matches!(thing, Thing::Offer(..)),
        // Nothing else that an exception may be about happens to simulated customers.
        _ => false,
    }
}

/// What lanes did and what head office published is held against the simulation by other checks.
fn is_of_customers(kind: ExceptionKind) -> bool {
    !matches!(
        kind,
        ExceptionKind::LaneMissing
            | ExceptionKind::LaneCopied
            | ExceptionKind::SoldOnCopy
            | ExceptionKind::NotPublished
    )
}

/// How many exceptions say what did not happen. Each is a violation, and so is a missing one.
pub fn check(store: &Store, exceptions: &[ExceptionRecord], applied: &[(u64, Entry)]) -> u64 {
    let is_wrong = |exception: &&ExceptionRecord| {
        let (kind, message) = (exception.kind, exception.message.to_string());
        let place = exception.lane.zip(exception.seq);
        let mut entries = applied.iter().map(|(_, entry)| entry);
        let entry = entries.find(|entry| Some((entry.lane, entry.seq)) == place);
        let mut things = entry.map(things).unwrap_or_default().into_iter();
        let happened = things.any(|thing| {
            let is_it = is_about(kind, &thing) && thing.is_named_in(&message);
            is_it && store.accounts.was_overspent(&thing)
        });
        is_of_customers(kind) && !happened && !has_cause(store, exception)
    };
    let wrong: Vec<&ExceptionRecord> = exceptions.iter().filter(is_wrong).collect();
    // What a lost disk or a copy of one gave away, the store may never hear of.
    let hears_all = store.gone().is_empty() && store.copies_met().is_empty();
    for thing in store.accounts.overdrawn().into_iter().filter(|_| hears_all) {
        if !exceptions
            .iter()
            .any(|told| is_about(told.kind, &thing) && thing.is_named_in(&told.message.to_string()))
        {
            store.timeline.violation(
                Check::Reported,
                "store",
                format!("too much was given of {thing}, and nobody was told"),
            );
        }
    }
    for exception in &wrong {
        let what = format!("this did not happen: {}", exception.message);
        store
            .timeline
            .violation(Check::AccusedRightly, "store", what);
    }
    wrong.len() as u64
}

/// Whether the faults of the run account for an exception that is about no customer.
fn has_cause(store: &Store, exception: &ExceptionRecord) -> bool {
    let strikes = store.timeline.marks().strikes;
    let struck = |what: &str| strikes.iter().any(|strike| strike.what == what);
    match exception.kind {
        // A lane that came back has settled it.
        ExceptionKind::SaleStranded | ExceptionKind::RightsStranded => {
            let runs = store
                .running()
                .iter()
                .any(|(_, process)| Some(process.lane.identity().lane) == exception.lane);
            !strikes.is_empty() && (exception.settled.is_some() || !runs)
        }
        ExceptionKind::ClockWrong => {
            strikes.iter().any(|strike| strike.what.contains("clock"))
                || store.scenario.clocks.offset_ms_max > 120_000
        }
        // That the charge is on no receipt, and is reversed, is held against the terminals by `charged-once`.
        ExceptionKind::StrayCharge => struck("freeze") || struck("cut"),
        ExceptionKind::RecordConflict => struck("hq-publishes") && struck("new-prices"),
        // Nothing is delivered here, so only goods that came back twice are ever in stock.
        ExceptionKind::StockBelowZero => store.scenario.takes_risks,
        _ => false,
    }
}
