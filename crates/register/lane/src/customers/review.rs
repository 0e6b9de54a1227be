//! Makes the journals and the directory agree, and flags customers for a manager. Only the leader does this,
//! so that the store journals each finding once. A repeated finding is harmless.
//!
//! Merges and erasures move purchases and balances, so the ledger must see those that were made in another
//! store or at head office.

use std::time::Duration;

use catalog::{CustomerField, Reference};
use itertools::Itertools;
use ledger::{CustomerRecord, StoreView};
use model::{CustomerConcern, CustomerEvent, Event, LocalTime};
use replica::{LaneError, StoreTime};
use serde::{Deserialize, Serialize};

use super::{HistoryPosition, SyncError};
use crate::register::handle::{RegisterHandle, event_fact};
use crate::shared::Core;

/// A change is reviewed one to two intervals after it arrives, when its own journal entry has arrived too.
const REVIEW_INTERVAL: Duration = Duration::from_secs(2);
const PAGE_RECORDS: usize = 100;
/// The number of customers with the same phone number or email address that one customer is compared with.
const CANDIDATES_MAX: usize = 10;
/// The maximum number of exceptions per review, so that one import cannot bury all other exceptions.
const FLAGS_MAX: usize = 100;
const POSITION_NOTE: &str = "review";
/// The author and the reason of a merge or an erasure that was made elsewhere.
const AUTHOR: &str = "chain";
const REASON: &str = "made elsewhere in the chain";

#[derive(Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
struct Position {
    directory: u64,
    journals: HistoryPosition,
}

pub async fn run(core: Core, register: RegisterHandle) {
    let mut position: Position = core.customers.load_position(POSITION_NOTE);
    let mut settled = 0;
    loop {
        providers::next_tick(core.clock.as_ref(), REVIEW_INTERVAL).await;
        if !core.is_leading() {
            continue;
        }
        let before = position;
        // If the directory is unreadable, the next round reviews no records and keeps its position.
        let through = std::mem::replace(&mut settled, core.customers.db.last_change().unwrap_or(0));
        let reviewed = async {
            review_records(&core, &register, &mut position.directory, through).await?;
            follow_journals(&core, &mut position.journals).await?;
            // Saving only after a change to the directory keeps ordinary sales from causing a write.
            if position.directory != before.directory {
                core.customers
                    .save_position(POSITION_NOTE, &position)
                    .await?;
            }
            Ok::<_, SyncError>(())
        };
        if let Err(error) = reviewed.await {
            tracing::debug!(error = error.to_string(), "failed to review the customers");
        }
    }
}

/// Journals the findings about the records that changed after `position`, up to the change `through`.
async fn review_records(
    core: &Core,
    register: &RegisterHandle,
    position: &mut u64,
    through: u64,
) -> Result<(), SyncError> {
    let mut flags = 0;
    while *position < through {
        let mut page = core.customers.db.changed_after(*position, PAGE_RECORDS)?;
        page.retain(|(change, _)| *change <= through);
        let found = core.tentative.read(|tables| {
            let store = StoreView::new(tables);
            let zone = &store.settings().time_zone;
            let at = StoreTime::default().local_time(core.clock.wall_ms(), zone);
            let each = page
                .iter()
                .map(|(_, record)| findings(core, &store, record, at));
            each.collect::<Result<Vec<_>, LaneError>>()
        })??;

        let mut facts = Vec::new();
        for event in found.into_iter().flatten() {
            let is_duplicate = matches!(
                event,
                CustomerEvent::CustomerFlagged {
                    concern: CustomerConcern::DuplicateOf(_),
                    ..
                }
            );
            flags += usize::from(is_duplicate);
            if !is_duplicate || flags <= FLAGS_MAX {
                facts.push(event_fact(Event::Customer(event)));
            }
        }
        if !facts.is_empty() {
            register.append_and_flush(facts).await?;
        }

        let survivors = core.tentative.view(|store| {
            let each = page
                .iter()
                .map(|(_, record)| store.survivor_of_cycle(&record.id));
            each.flatten_ok().collect()
        })?;
        core.customers.add(survivors).await?;

        *position = page.last().map_or(through, |(change, _)| *change);
        debug_assert!(*position <= through, "later changes wait for a round");
        tokio::task::yield_now().await;
    }
    Ok(())
}

/// Returns the events that the journals lack about a record.
fn findings(
    core: &Core,
    store: &StoreView<'_>,
    record: &CustomerRecord,
    at: LocalTime,
) -> Result<Vec<CustomerEvent>, LaneError> {
    let Some(current) = store.attributed_customer(&record.id)? else {
        return Ok(Vec::new());
    };
    let customer = || record.id.clone();

    if record.is_erased() {
        return Ok(vec![CustomerEvent::CustomerErased {
            customer: customer(),
            reason: REASON.to_owned(),
            by: AUTHOR.into(),
            at,
        }]);
    }

    let merges = store.merges_behind_directory(record)?.into_iter();
    let mut events = Vec::from_iter(merges.map(|(from, into)| CustomerEvent::CustomersMerged {
        from,
        into,
        reason: REASON.to_owned(),
        by: AUTHOR.into(),
        at,
    }));

    if current == record.id
        && record.merged_into().is_empty()
        && let Some(concern) = concern(core, record)?
        && !store.is_flagged(&record.id, &concern)?
    {
        let customer = customer();
        events.push(CustomerEvent::CustomerFlagged { customer, concern });
    }
    Ok(events)
}

fn concern(core: &Core, record: &CustomerRecord) -> Result<Option<CustomerConcern>, LaneError> {
    let Some(customer) = record.customer() else {
        return Ok(None);
    };
    // Only the store that added the later customer reviews a pair. Two stores might merge it in opposite
    // directions.
    let age = |it: &CustomerRecord| (it.written_ms(CustomerField::Name), it.id.clone());
    let others = core
        .customers
        .db
        .with_same_contact(record, CANDIDATES_MAX)?;
    let duplicate = others.into_iter().find(|other| {
        let later = std::cmp::max_by_key(record, other, |it| age(it));
        other.id != record.id
            && later.origin == Some(core.identity.store)
            && other
                .customer()
                .is_some_and(|it| it.is_likely_duplicate(&customer))
    });
    Ok(duplicate.map(|other| CustomerConcern::DuplicateOf(other.id)))
}

/// Carries the committed merges and erasures after `position` into the directory.
async fn follow_journals(core: &Core, position: &mut HistoryPosition) -> Result<(), LaneError> {
    loop {
        let (mut next, changed) = core.state.read_with_index(|index, tables| {
            let from = position.at_index(index);
            let changed = StoreView::new(tables).history_changes_after(from.position, PAGE_RECORDS);
            changed.map(|changed| (from, changed))
        })??;
        let Some((last, _)) = changed.last() else {
            return Ok(());
        };
        next.position = *last;
        let records = core.tentative.view(|store| {
            let behind = |(_, id): &(u64, _)| store.record_behind_journals(id, core.identity.store);
            changed.iter().map(behind).flatten_ok().collect()
        })?;
        core.customers.add(records).await?;
        *position = next;
        tokio::task::yield_now().await;
    }
}
