//! Checks that head office stored every publication it acknowledged, and that every lane applied each one
//! once and in order.

use ledger::ExceptionKind;

use super::Check;
use crate::store::Store;

/// Checks the publications at head office and on every lane.
pub fn check_publications(store: &Store) -> anyhow::Result<()> {
    let listed = store.office.publications()?;
    let history = store.history();
    for attempt in &history.publish_attempts {
        let is_listed = |number| {
            listed.iter().any(|listed| {
                listed.number == number && listed.author == attempt.number.to_string()
            })
        };
        if let Some(number) = attempt.response.filter(|number| !is_listed(*number)) {
            let message = format!("publication {number} was lost");
            store
                .timeline
                .record_violation(Check::PublishedOnce, "hq", message);
        }
    }

    // Find the publish attempt that produced each listed publication.
    let mut expected = Vec::new();
    let mut unusable = 0;
    for listed in &listed {
        let mut attempts = history.publish_attempts.iter();
        if let Some(attempt) = attempts.find(|it| it.number.to_string() == listed.author) {
            expected.push(listed.number);
            unusable += usize::from(attempt.has_unusable_record);
        }
    }

    // Every lane must have applied exactly those publications.
    for (slot, process) in store.running_lanes() {
        let (taken, reported) = process.lane.store.view_committed(|view| {
            let unusable = view
                .exception_list()?
                .into_iter()
                .filter(|e| e.kind == ExceptionKind::RecordsRejected);
            Ok((view.applied_publications()?.recent, unusable.count()))
        })?;
        if reported != unusable {
            let message = format!(
                "{unusable} publications contain an unusable record, but it raised {reported} \
                 exceptions"
            );
            slot.record_violation(Check::NothingQuarantined, message);
        }
        store
            .timeline
            .record_judged(Check::PublishedOnce, expected.len());
        let numbers: Vec<u64> = taken.iter().map(|taken| taken.number).collect();
        if numbers != expected {
            let message =
                format!("head office published {expected:?}, but the lane applied {numbers:?}");
            slot.record_violation(Check::PublishedOnce, message);
        }
    }
    Ok(())
}
