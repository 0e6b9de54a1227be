//! Checks that head office stored every publication it acknowledged, and that every lane applied each one
//! once and in order.

use hq::PublicationSummary;
use ledger::ExceptionKind;

use super::{Check, History, PublishAttempt};
use crate::store::{LaneSlot, SimProcess, Store};

/// Returns whether a lane has yet to apply head office's latest publication.
pub fn has_pending_publication(store: &Store, process: &SimProcess) -> bool {
    let last = store.office.last_publication_number();
    let taken = process.view().status.hq.published;
    taken < last
}

/// Checks the publications at head office and on every lane.
pub fn check_publications(store: &Store) -> anyhow::Result<()> {
    let listed = store.office.publications()?;
    let history = store.history();
    for attempt in &history.publish_attempts {
        let is_listed = |number| {
            listed
                .iter()
                .filter(|listed| listed.number == number)
                .any(|listed| listed.author == attempt.number.to_string())
        };
        if let Some(number) = attempt.response.filter(|number| !is_listed(*number)) {
            let message = format!("publication {number} was lost");
            store
                .timeline
                .record_violation(Check::PublishedOnce, "hq", message);
        }
    }
    let published: Vec<(u64, &PublishAttempt)> = listed
        .iter()
        .filter_map(|listed| Some((listed.number, find_attempt(&history, listed)?)))
        .collect();
    for (slot, process) in store.running_lanes() {
        check_lane(store, &slot, &process, &published)?;
    }
    Ok(())
}

/// Finds the publish attempt that produced a listed publication.
fn find_attempt<'a>(
    history: &'a History,
    listed: &PublicationSummary,
) -> Option<&'a PublishAttempt> {
    history
        .publish_attempts
        .iter()
        .find(|attempt| attempt.number.to_string() == listed.author)
}

/// Checks that a lane has applied exactly the expected publications.
fn check_lane(
    store: &Store,
    slot: &LaneSlot,
    process: &SimProcess,
    published: &[(u64, &PublishAttempt)],
) -> anyhow::Result<()> {
    let (taken, reported) = process.lane.view_committed(|view| {
        let unusable = view
            .exception_list()?
            .into_iter()
            .filter(|e| e.kind == ExceptionKind::RecordsRejected);
        Ok((view.applied_publications()?.recent, unusable.count()))
    })?;
    let unusable = published
        .iter()
        .filter(|(_, p)| p.has_unusable_record)
        .count();
    if reported != unusable {
        let message = format!(
            "{unusable} publications contain an unusable record, but it raised {reported} \
             exceptions"
        );
        slot.record_violation(Check::NothingQuarantined, message);
    }
    store
        .timeline
        .record_judged(Check::PublishedOnce, published.len());
    let numbers: Vec<u64> = taken.iter().map(|taken| taken.number).collect();
    let expected: Vec<u64> = published.iter().map(|(number, _)| *number).collect();
    if numbers == expected {
        return Ok(());
    }
    let message = format!("head office published {expected:?}, but the lane applied {numbers:?}");
    slot.record_violation(Check::PublishedOnce, message);
    Ok(())
}
