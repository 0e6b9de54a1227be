//! Asks about a change that a waiting one will undo. A scheduled file states all of its columns, changed or not.

use std::collections::{BTreeMap, BTreeSet};

use catalog::{LayerWrite, Record, RecordKey};
use i18n::{Note, admin};
use model::LocalTime;

use crate::{AdminState, Change, ScheduledWrite};

/// Returns the time at which a change takes effect.
pub(super) fn start_of(change: &Change, state: &dyn AdminState) -> LocalTime {
    let now = state.now();
    let write = LayerWrite {
        at_ms: now.unix_ms,
        starts: change.starts.clone(),
        ..LayerWrite::default()
    };

    let unix_ms = write.in_zone(&state.settings().time_zone).ms;
    LocalTime { unix_ms, ..now }
}

/// `replaced` has each record that the change alters, as it is now.
pub(crate) fn review(
    change: &Change,
    replaced: &BTreeMap<RecordKey, Record>,
    state: &dyn AdminState,
) -> Option<Note> {
    if replaced.is_empty() {
        return None;
    }

    let start = start_of(change, state);
    let mut waiting = state.scheduled_writes(&replaced.keys().collect());
    waiting.retain(|it| it.starts_ms > start.unix_ms);
    if waiting.is_empty() {
        return None;
    }
    waiting.sort_by_key(|it| it.starts_ms);

    let written = BTreeMap::from_iter(change.records.iter().map(|it| (it.key(), it)));
    let mut undone = waiting
        .iter()
        .filter_map(|ScheduledWrite { starts_ms, write }| {
            let key = write.key();
            let old = replaced.get(&key)?;
            let new = written.get(&key)?;

            // A price is expected to change again, unless it merely returns.
            let undoes = |field: &str| match write.field_value(field) {
                Some(later) if field == Record::PRICE => later == old.field_value(field),
                Some(later) => later != new.field_value(field),
                None => false,
            };

            let is_undone = old.changed_fields(new).iter().any(|field| undoes(field));
            is_undone.then_some((key, old, *starts_ms))
        });

    let (first, record, unix_ms) = undone.next()?;
    let keys = BTreeSet::from_iter(undone.map(|(key, ..)| key).chain([first]));
    let question = admin::ScheduledBack {
        count: keys.len(),
        name: crate::describe::name_of(record, state.settings().locale()),
        day: promotions::Day::local(LocalTime { unix_ms, ..start }.into()).to_date(),
    };
    Some(question.note())
}
