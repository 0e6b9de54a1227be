//! Identifies and compares published writes. Nothing here reads the database.

use catalog::{Record, RecordKey, RecordSection, RecordWrite};

/// Returns whether stores apply these records for good, instead of keeping them in a layer.
pub(super) fn is_permanent(section: RecordSection) -> bool {
    matches!(section, RecordSection::Stock | RecordSection::Recalls)
}

/// Returns a key that both engines can index.
pub(crate) fn indexable_key((section, id): RecordKey) -> RecordKey {
    (section, indexable(&id))
}

/// Returns a text that both engines can index. Only the ids of malformed records are changed by this.
pub(crate) fn indexable(id: &str) -> String {
    id.chars().filter(|c| *c != '\0').take(300).collect()
}

/// Returns whether `newer` leaves nothing of `older` in effect.
pub(super) fn covers(newer: &RecordWrite, older: &RecordWrite) -> bool {
    match (newer.as_whole(), older.as_whole()) {
        (
            Some(Record::Stock { milli, cost, .. }),
            Some(Record::Stock {
                milli: count,
                cost: price,
                ..
            }),
        ) => (milli.is_some() || count.is_none()) && (cost.is_some() || price.is_none()),
        // The lots of recalls add up.
        _ if newer.key().0 == RecordSection::Recalls => newer == older,
        // Only a tax is implied again with other values.
        _ if matches!(older, RecordWrite::Implied(_)) => {
            matches!(newer, RecordWrite::Implied(record) if matches!(**record, Record::Tax(_)))
        }
        _ => older.fields().iter().all(|field| newer.states(field)),
    }
}
