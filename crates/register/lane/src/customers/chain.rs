//! Exchanges customers with head office, on the lane that syncs for the store.
//!
//! The lane sends the records that head office lacks and the totals of the store's committed receipts. It
//! receives the chain's changes, each with the customer's purchases in all other stores.

use std::cmp::Reverse;
use std::sync::Arc;
use std::time::Duration;

use api::PurchaseSummary;
use catalog::{CustomerId, Reference};
use ledger::{CustomerCursor, CustomerRecord, StoreView};
use replica::LaneError;
use serde::{Deserialize, Serialize};
use sync::{HqLink, HqLinkError, TopicWatch};
use wire::{CUSTOMER_PAGE_BYTES, CUSTOMERS_PER_MESSAGE_MAX, HqCustomerPage, HqCustomerSync};

use super::{HistoryPosition, SyncError};
use crate::shared::Core;

/// How long new totals accumulate, and how soon a failed request or a deferred record is sent again.
const SEND_INTERVAL: Duration = Duration::from_secs(3);
/// The minimum pause after a complete exchange, so that quick changes share a request.
const PAUSE_MIN: Duration = Duration::from_millis(200);
/// Enough for a full page in each direction on a slow line.
const EXCHANGE_TIMEOUT: Duration = Duration::from_secs(60);
/// How long a cashier waits for the purchases in other stores.
const PURCHASES_TIMEOUT: Duration = Duration::from_secs(2);
/// The maximum number of a customer's numbers whose purchases are fetched.
const NUMBERS_MAX: usize = 16;
const POSITION_NOTE: &str = "head-office";

/// How far this lane has exchanged with head office.
#[derive(Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
struct Position {
    received: CustomerCursor,
    reported: HistoryPosition,
}

struct Exchange {
    core: Core,
    link: Arc<dyn HqLink>,
    position: Position,
    /// The last record of the previous request, if more were waiting. Head office may defer a record, which
    /// must not hold up the others.
    resume_after: Option<CustomerRecord>,
    /// Whether to send a request even if it is empty.
    is_due: bool,
    /// Whether the last exchange had records.
    has_sent_records: bool,
}

pub async fn run(core: Core, link: Arc<dyn HqLink>, mut topic: TopicWatch) {
    let clock = core.clock.clone();
    let mut changes = core.customers.db.watch_buckets();
    let mut applied = core.replica.watch_applied_index();
    let mut exchange = Exchange {
        position: core.customers.load_position(POSITION_NOTE),
        resume_after: None,
        is_due: true,
        has_sent_records: false,
        core,
        link,
    };

    while topic.connected().await {
        exchange.is_due |= topic.mark_seen();
        applied.mark_unchanged();
        changes.mark_unchanged();

        match exchange.step().await {
            Ok(true) => {}
            Ok(false) => {
                clock.sleep(PAUSE_MIN).await;
                let has_more = async {
                    clock.sleep(SEND_INTERVAL).await;
                    exchange.has_sent_records || applied.changed().await.is_ok()
                };
                tokio::select! {
                    biased;
                    () = topic.changed() => {}
                    Ok(()) = changes.changed() => {}
                    true = has_more => {}
                }
            }
            Err(error) => {
                tracing::debug!(
                    error = error.to_string(),
                    "failed to exchange customers with head office"
                );
                clock.sleep(SEND_INTERVAL).await;
            }
        }
    }
}

/// Shortens a list to one page, and returns whether more may follow.
fn fit_page<T: Serialize>(items: &mut Vec<T>) -> bool {
    let found = items.len();
    let mut bytes = 0;
    items.retain(|item| {
        let has_room = bytes < CUSTOMER_PAGE_BYTES;
        bytes += wire::encode(item).map_or(0, |encoded| encoded.len());
        has_room
    });
    items.len() < found || found == CUSTOMERS_PER_MESSAGE_MAX
}

impl Exchange {
    /// Sends one request, if it is needed, and stores the response. Returns whether more is waiting in
    /// either direction.
    async fn step(&mut self) -> Result<bool, SyncError> {
        let (mut request, reported, has_more_totals) = self.request()?;
        self.has_sent_records = !request.records.is_empty() || self.resume_after.is_some();
        self.is_due |= self.has_sent_records || !request.totals.is_empty() || has_more_totals;
        if !self.is_due {
            return Ok(false);
        }

        let has_more_records = fit_page(&mut request.records);
        let last = if has_more_records {
            request.records.last().cloned()
        } else {
            None
        };
        let sent = self.link.sync_customers(self.core.identity.store, request);
        let page = self.core.timeout(EXCHANGE_TIMEOUT, sent).await;
        let page = page.unwrap_or(Err(HqLinkError::timed_out(EXCHANGE_TIMEOUT)))?;
        let is_new = page.cursor.generation != self.position.received.generation;
        let has_more = page.has_more || is_new || has_more_records || has_more_totals;
        let position = Position {
            received: page.cursor,
            reported: if is_new {
                HistoryPosition::default()
            } else {
                reported
            },
        };
        self.store(page, position).await?;
        self.resume_after = last;
        self.is_due = has_more;
        Ok(has_more)
    }

    /// Returns the next request, the position after its totals, and whether more totals may follow.
    fn request(&self) -> Result<(HqCustomerSync, HistoryPosition, bool), LaneError> {
        let db = &self.core.customers.db;
        let after = self.position.received;
        let resume = self.resume_after.as_ref();
        let records = db.unsent(after.generation, resume, CUSTOMERS_PER_MESSAGE_MAX)?;

        self.core.state.read_with_index(|applied_index, tables| {
            let store = StoreView::new(tables);
            let mut reported = self.position.reported.at_index(applied_index);
            let mut changed = Vec::new();
            for (position, id) in
                store.history_changes_after(reported.position, CUSTOMERS_PER_MESSAGE_MAX)?
            {
                changed.push((position, store.history(&id)?, id));
            }
            let has_more = fit_page(&mut changed);

            let mut totals = Vec::new();
            for (position, history, id) in changed {
                reported.position = position;
                totals.push((id, history));
            }

            let request = HqCustomerSync {
                after,
                records,
                totals,
                applied_index,
                currency: store.settings().currency,
            };
            Ok((request, reported, has_more))
        })?
    }

    async fn store(&mut self, page: HqCustomerPage, position: Position) -> Result<(), LaneError> {
        let directory = &self.core.customers;
        let now_ms = self.core.clock.wall_ms();
        let records = page.records.into_iter().filter(|it| it.is_valid(now_ms));
        directory.add(records.collect()).await?;
        if position != self.position {
            directory.save_position(POSITION_NOTE, &position).await?;
            self.position = position;
        }
        Ok(())
    }
}

impl Core {
    /// Fetches a customer's latest purchases in other stores, newest first. There are none if the store is
    /// not enrolled.
    pub(crate) async fn purchases_elsewhere(
        &self,
        id: &CustomerId,
    ) -> Result<Vec<PurchaseSummary>, SyncError> {
        let db = &self.customers.db;
        let Some(link) = self.hq.link() else {
            return Ok(Vec::new());
        };

        let mut numbers = vec![id.clone()];
        let mut next = 0;
        while next < numbers.len() && numbers.len() < NUMBERS_MAX {
            let aliases = db.aliases_of(&numbers[next].0)?;
            numbers.extend(aliases.into_iter().map(CustomerId));
            next += 1;
        }

        let fetched = link.customer_purchases(self.identity.store, numbers);
        let found = self.timeout(PURCHASES_TIMEOUT, fetched).await;
        let mut found = found.unwrap_or(Err(HqLinkError::timed_out(PURCHASES_TIMEOUT)))?;

        found.sort_by_key(|purchase| Reverse(purchase.at.unix_ms));
        let summaries = found.into_iter().map(|purchase| PurchaseSummary {
            receipt: purchase.receipt,
            day: purchase.day,
            at: purchase.at,
            lane_name: String::new(),
            other_store: Some(purchase.store_name),
            total: purchase.total,
        });
        Ok(summaries.collect())
    }
}
