//! Finds receipts in the report tables, and reads each one in full from its journal.
//!
//! A receipt is masked before it is shown, so no page or copy has a code that is worth money.

mod search;
pub(super) mod view;

use std::collections::{BTreeMap, BTreeSet};

use ledger::{Entry, Seq};
use maud::html;
use model::{BusinessDay, LaneId, LocalTime, Receipt, StoreId};
use reports::{ReceiptCriteria, RowRange};

use crate::table::DataCell;
use crate::{Access, Cx, OfficeResult, PageRoute};

/// The number of journal entries that are read at once.
const PAGE_ENTRIES: u64 = 500;

pub(crate) fn routes() -> Vec<PageRoute> {
    vec![
        PageRoute::get("/receipts", Access::JOURNALS, search::page),
        PageRoute::form("/receipts/view", Access::JOURNALS, view::page, view::send),
    ]
}

fn receipt_in(entry: &Entry) -> Option<Receipt> {
    let body = entry.body().ok()?;
    body.salvaged_sale().unwrap_or(body).receipt().cloned()
}

/// Returns up to `limit` of the scope's receipts on these days, newest first, and whether there are more.
/// They are not masked. `read` is the request that reads a page of a journal.
pub(crate) fn load_receipts(
    cx: &Cx,
    first: BusinessDay,
    last: BusinessDay,
    limit: usize,
    read: fn(&Cx, StoreId, LaneId, Seq, usize) -> OfficeResult<Vec<Entry>>,
) -> OfficeResult<(Vec<Receipt>, bool)> {
    let filter = cx.filter(first, last);
    let range = RowRange::first(limit + 1);
    let hits =
        cx.report(|db| reports::receipts(db, &filter, &ReceiptCriteria::default(), range))?;

    let mut wanted: BTreeMap<_, BTreeSet<Seq>> = BTreeMap::new();
    for source in hits.iter().take(limit).map(|hit| &hit.source) {
        wanted
            .entry((source.store, source.lane))
            .or_default()
            .insert(source.seq);
    }

    // One read covers all of the wanted entries that fit in a page.
    let mut found = BTreeMap::new();
    for ((store, lane), mut seqs) in wanted {
        while let Some(from) = seqs.pop_first() {
            let until = seqs.range(..from + PAGE_ENTRIES).next_back();
            let count = until.unwrap_or(&from) - from + 1;
            debug_assert!(count <= PAGE_ENTRIES, "a read is bounded");

            for entry in read(cx, store, lane, from, count as usize)? {
                if entry.seq == from || seqs.remove(&entry.seq) {
                    let key = (store, lane, entry.seq);
                    found.extend(receipt_in(&entry).map(|receipt| (key, receipt)));
                }
            }
        }
    }

    let receipts = hits.iter().filter_map(|hit| {
        let mut receipt = found.remove(&(hit.source.store, hit.source.lane, hit.source.seq))?;
        receipt.detail.voided_by.clone_from(&hit.voided_by);
        Some(receipt)
    });
    Ok((receipts.collect(), hits.len() > limit))
}

/// Returns the names that tell the scope's stores apart. A single store needs none.
pub(crate) fn store_names(cx: &Cx) -> OfficeResult<BTreeMap<StoreId, String>> {
    if cx.is_one_store() {
        return Ok(BTreeMap::new());
    }
    cx.report(|db| reports::store_names(db, &cx.site.scope))
}

/// Shows a time as the store's own clock showed it.
pub(crate) fn time_cell(cx: &Cx, at: LocalTime) -> DataCell {
    DataCell::new(
        html! { (cx.date(at.business_day())) " " span.clock.soft { (cx.time(at)) } },
        at,
    )
}

fn view_url(cx: &Cx, store: StoreId, number: &str) -> String {
    let store = cx.site.is_head_office.then(|| store.to_string());
    cx.url(
        "/receipts/view",
        &[("id", number), ("store", &store.unwrap_or_default())],
    )
}
