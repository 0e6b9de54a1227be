//! Merges the store's own items into the chain's that have the same barcode.
//!
//! The syncing lane does this whenever it finds work, so a crash or a late sale only delays it. If two lanes move the
//! same stock, the merged item ends up below zero, and the next move takes the excess back.

use catalog::{BookVersion, ItemId, ItemValue, Record, RecordWrite, Reference};
use ledger::{Edit, StoreView, TableError};
use providers::run_on_worker;
use replica::StoreTime;

use crate::register::RegisterHandle;
use crate::register::books::BookCache;
use crate::register::handle::event_fact;
use crate::register::queries::LaneQueries;
use crate::store::edits;

/// The name under which merges are journaled.
const AUTHOR: &str = "head office";
/// The number of items whose stock moves in one journal write.
const ITEMS_PER_WRITE: usize = 50;
const LOTS_MAX: usize = 1000;

/// Merges the duplicates. Returns the price book version that has none, and the items that were merged.
pub(super) async fn merge_duplicates(
    register: &RegisterHandle,
) -> Option<(BookVersion, Vec<ItemId>)> {
    let core = &register.sources.core;
    let tentative = core.tentative.clone();
    let now_ms = core.clock.wall_ms();
    let work = async move {
        tentative.view(|store| {
            let now = StoreTime::default().local_time(now_ms, &store.settings().time_zone);
            Ok((
                store.version(),
                store.merge_duplicates(AUTHOR, now.business_day())?,
            ))
        })
    };
    let (version, edit) = run_on_worker(&core.disk, "edit", work).await.ok()?.ok()?;
    let Some(edit) = edit else {
        return Some((version, Vec::new()));
    };

    let is_replaced = |value: &ItemValue| matches!(value, ItemValue::ReplacedBy(_));
    let merged = edit.writes.iter().filter_map(|write| match write {
        RecordWrite::Item(id, values) if values.iter().any(is_replaced) => Some(id.clone()),
        _ => None,
    });
    let merged = Vec::from_iter(merged);

    let submitted = edits::submit(register, edit).await;
    submitted
        .inspect_err(|error| tracing::warn!(%error, "cannot merge items"))
        .ok()?;
    Some((version, merged))
}

/// Returns the cost of a merged item or its replacement as that of the other, if only one of them has a cost.
fn missing_cost(store: &StoreView<'_>, merged: &ItemId) -> Result<Option<Record>, TableError> {
    let Some(current) = (store as &dyn Reference).current_item(merged) else {
        return Ok(None);
    };

    let cost_of =
        |id| Ok::<_, TableError>(store.stock_level(id)?.and_then(|level| level.stock.cost));
    let (item, cost) = match (cost_of(merged)?, cost_of(&current.id)?) {
        (cost @ Some(_), None) => (current.id, cost),
        (None, cost @ Some(_)) => (merged.clone(), cost),
        _ => return Ok(None),
    };
    Ok(Some(Record::Stock {
        item,
        milli: None,
        cost,
    }))
}

fn movements(register: &RegisterHandle, merged: &[ItemId]) -> Option<Vec<model::Event>> {
    let core = &register.sources.core;
    let state = register.state.borrow().clone();

    let decided = core.tentative.read(|tables| {
        let queries = LaneQueries::new(tables, &register.sources);
        let lots = merged
            .iter()
            .map(|id| Ok((id.clone(), queries.store.lots(id, LOTS_MAX)?)));
        let lots = lots.collect::<Result<Vec<_>, TableError>>()?;

        let now = StoreTime::default()
            .local_time(core.clock.wall_ms(), &queries.store.settings().time_zone);
        let decide =
            |context: sale::Context<'_>| sale::move_merged_stock(&lots, &AUTHOR.into(), &context);
        let events = BookCache::default().with_context(&state.register, &queries, now, decide)?;
        queries.store.check_read_errors().map(|()| events)
    });
    decided.ok()?.ok()
}

/// Moves the cost and the stock of merged items to their replacements. The stock keeps its value.
pub(super) async fn move_stock(register: &RegisterHandle, merged: &[ItemId]) -> Option<()> {
    let core = &register.sources.core;

    // What was sold of an item whose stock nobody tracks is no shortage.
    let tracked = core.tentative.view(|store| {
        let levels = merged.iter().map(|id| {
            Ok(store
                .stock_level(id)?
                .and_then(|it| it.milli)
                .map(|_| id.clone()))
        });
        levels.filter_map(Result::transpose).collect()
    });
    let tracked: Vec<ItemId> = tracked.ok()?;

    let costs = core.tentative.view(|store| {
        merged
            .iter()
            .filter_map(|id| missing_cost(store, id).transpose())
            .collect()
    });
    let costs: Vec<Record> = costs.ok()?;
    if !costs.is_empty() {
        edits::submit(register, Edit::new(AUTHOR, costs))
            .await
            .ok()?;
    }

    for batch in tracked.chunks(ITEMS_PER_WRITE) {
        let events = movements(register, batch)?;

        if !events.is_empty() {
            let last = register
                .append_and_flush(events.into_iter().map(event_fact).collect())
                .await
                .ok()?;
            edits::wait_until_applied(core, last).await;
        }
    }
    Some(())
}
