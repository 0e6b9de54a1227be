//! Selects the journal entries of each feed and renders them as JSON.
//!
//! Only the events that are listed here can appear in a feed. Change sets, which hold PIN hashes, never do.

use std::collections::BTreeMap;

use ledger::{Entry, Fact, LaneId, Seq, StoreId};
use model::{CartEvent, DrawerEvent, Event, MaskCodes, SaleEvent, SessionEvent};
use serde_json::{Value, json};

use super::{Feed, Item};
use crate::sql::Tx;
use crate::{PAGE_ENTRIES_MAX, Result, journals};

pub(super) fn feeds_of(fact: &Fact) -> &'static [Feed] {
    let Fact::Register { event, .. } = fact else {
        return &[];
    };
    match event {
        Event::Sale(SaleEvent::Completed { .. }) => &[Feed::Receipts, Feed::Stock],
        Event::Stock(_) => &[Feed::Stock],
        Event::Customer(model::CustomerEvent::InvoiceIssued { .. }) => &[],
        Event::Customer(_) => &[Feed::Customers],
        Event::Sale(SaleEvent::CartVoided { .. })
        | Event::Cart(
            CartEvent::PriceOverridden { .. }
            | CartEvent::TaxOverridden { .. }
            | CartEvent::RefundMethodOverridden { .. },
        )
        | Event::Drawer(
            DrawerEvent::NoSale { .. }
            | DrawerEvent::PrepaymentRefunded { .. }
            | DrawerEvent::TenderCorrected { .. },
        )
        | Event::Session(SessionEvent::PinRecovered { .. }) => &[Feed::Exceptions],
        _ => &[],
    }
}

pub(super) fn render(
    tx: &Tx<'_>,
    feed: Feed,
    store: StoreId,
    items: &[Item],
) -> Result<Vec<Value>> {
    // The entries that were last read from each journal. Neighboring items usually share a segment.
    let mut loaded: BTreeMap<LaneId, Vec<Entry>> = BTreeMap::new();
    let mut lines = Vec::new();
    for item in items {
        let (lane, seq) = match item {
            Item::Entry(lane, seq) => (lane, seq),
            Item::Line(text) => {
                lines.extend(text.parse::<Value>());
                continue;
            }
        };

        let entries = loaded.entry(*lane).or_default();
        if !entries.iter().any(|entry| entry.seq == *seq) {
            *entries = journals::entries(tx, store, *lane, *seq, span(items, *lane, *seq))?;
        }

        let entry = entries.iter().find(|entry| entry.seq == *seq);
        lines.extend(entry.and_then(|entry| line(feed, store, entry)));
    }
    Ok(lines)
}

/// Returns how many entries to read from `from` on in order to cover the lane's items.
fn span(items: &[Item], lane: LaneId, from: Seq) -> usize {
    let own = items.iter().filter_map(|item| match item {
        Item::Entry(of, seq) if *of == lane => Some(*seq),
        _ => None,
    });
    let last = own.fold(from, Seq::max);
    usize::try_from(last - from).map_or(PAGE_ENTRIES_MAX, |gap| gap.min(PAGE_ENTRIES_MAX - 1) + 1)
}

/// Returns `None` if the entry has nothing for this feed, for example because a fork has replaced it.
fn line(feed: Feed, store: StoreId, entry: &Entry) -> Option<Value> {
    let body = entry.body().ok()?;
    let body = body.salvaged_sale().unwrap_or(body);
    let is_listed = feeds_of(&body.fact).contains(&feed);
    let event = match body.fact {
        Fact::Register { event, .. } if is_listed => event.masked(),
        _ => return None,
    };

    let mut line = json!({
        "store": store,
        "lane": entry.lane,
        "seq": entry.seq,
        "hash": hex::encode(entry.hash().0),
        "at_ms": body.hlc.wall_ms,
    });

    if feed == Feed::Stock {
        let moves = event.stock_moves().into_iter().map(|moved| {
            let limit = if moved.milli < 0 { i64::MIN } else { i64::MAX };
            let milli = i64::try_from(moved.milli).unwrap_or(limit);
            json!({ "item": moved.item, "lot": moved.lot, "milli": milli })
        });
        let moves = Vec::from_iter(moves);
        if moves.is_empty() && !matches!(event, Event::Stock(_)) {
            return None;
        }
        line["moves"] = moves.into();
    }

    match event.receipt() {
        Some(receipt) if feed == Feed::Stock => line["receipt_id"] = json!(receipt.id),
        Some(receipt) => line["receipt"] = json!(receipt),
        None => line["event"] = json!(event),
    }
    Some(line)
}
