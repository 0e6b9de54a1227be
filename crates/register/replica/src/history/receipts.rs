//! Reads receipts from segments, for returns, reprints, searches and reports.
//!
//! A segment supplies only a receipt's contents. Its returns always come from the state, so a cached receipt
//! is never out of date.

use std::collections::{BTreeMap, VecDeque};
use std::time::Duration;

use ledger::{Entry, Proposal, SealedDayPart, SegmentRef, receipts_in};
use model::{BusinessDay, Receipt, ReceiptCode};
use parking_lot::Mutex;
use storage::{Journal, SegmentId};

use crate::base::error::LaneError;
use crate::context::Core;

const CACHED_RECEIPTS_MAX: usize = 32;
const REVIEWS_MAX: usize = 256;
const REVIEW_INTERVAL: Duration = Duration::from_millis(500);
/// The timeout of a review, and the pause after one that failed.
const REVIEW_TIMEOUT: Duration = Duration::from_secs(5);

/// Finds a receipt and its entry. Only the entries that mention its id are decoded.
fn find_receipt(entries: &[Entry], id: &str) -> Option<(Entry, Receipt)> {
    let mentions = |entry: &&Entry| {
        entry
            .bytes
            .windows(id.len())
            .any(|text| text[0] == id.as_bytes()[0] && text == id.as_bytes())
    };
    let mut entries = Vec::from_iter(entries.iter().filter(mentions).cloned());
    let (at, receipt) = receipts_in(&entries)
        .into_iter()
        .rfind(|(_, one)| one.id.as_str() == id)?;
    Some((entries.swap_remove(at), receipt))
}

/// The sealed receipts that were used last. A return reads its receipt for every command.
#[derive(Default)]
pub struct SealedReceiptCache(Mutex<VecDeque<Receipt>>);

impl SealedReceiptCache {
    fn get(&self, id: &str) -> Option<Receipt> {
        self.0
            .lock()
            .iter()
            .find(|one| one.id.as_str() == id)
            .cloned()
    }

    fn insert(&self, receipt: Receipt) {
        let mut receipts = self.0.lock();
        receipts.push_front(receipt);
        receipts.truncate(CACHED_RECEIPTS_MAX);
    }

    /// Reads a receipt from this lane's disk. If the segment is not there, the journal asks for it.
    pub fn read(&self, journal: &Journal, segment: &SegmentRef, id: &str) -> Option<Receipt> {
        if let Some(cached) = self.get(id) {
            return Some(cached);
        }
        let count = SegmentId::from(segment).entry_count();
        let mut entries = Vec::new();
        while entries.len() < count {
            let from = segment.first_seq + entries.len() as u64;
            let page = journal.read(
                segment.lane,
                from,
                count - entries.len(),
                wire::MESSAGE_BYTES_MAX,
            );
            entries.extend(page.ok().filter(|page| !page.is_empty())?);
        }
        // The replica could be a clone's.
        entries
            .last()
            .filter(|last| last.hash() == segment.end.hash)?;
        let (_, receipt) = find_receipt(&entries, id)?;
        self.insert(receipt.clone());
        Some(receipt)
    }

    /// Caches the receipt with this number or barcode if it is sealed, fetching its segment if necessary.
    pub(crate) async fn load(&self, core: &Core, code: &str) -> Result<(), LaneError> {
        let id = ReceiptCode::to_local_id(code, core.identity.store);
        if self.get(&id).is_none()
            && let Some((_, receipt)) = Box::pin(core.sealed_receipt(&id)).await?
        {
            self.insert(receipt);
        }
        Ok(())
    }
}

/// Orders receipts from oldest to newest.
fn position(receipt: &Receipt) -> (BusinessDay, u64, &str) {
    (receipt.day, receipt.priced_at.unix_ms, &receipt.id)
}

impl Core {
    async fn sealed_receipt(&self, id: &str) -> Result<Option<(Entry, Receipt)>, LaneError> {
        let Some(segment) = self.state.view(|store| store.segment_of_receipt(id))? else {
            return Ok(None);
        };
        let segment = self.obtain_segment((&segment).into()).await?;
        let id = id.to_owned();
        self.on_history_worker(|_| async move { Ok(find_receipt(segment.entries(), &id)) })
            .await
    }

    /// Returns one of this store's receipts, whether or not it is sealed.
    pub(crate) async fn any_receipt(&self, id: &str) -> Result<Option<Receipt>, LaneError> {
        match self.tentative.view(|store| store.sold_receipt(id, None))? {
            Some(sold) => Ok(Some(sold.receipt)),
            None => Ok(Box::pin(self.sealed_receipt(id))
                .await?
                .map(|(_, receipt)| receipt)),
        }
    }

    async fn receipts_of_part(&self, part: SealedDayPart) -> Result<Vec<Receipt>, LaneError> {
        let segment = Box::pin(self.obtain_segment((&part.segment).into())).await?;
        self.on_history_worker(|core| async move {
            let mut receipts = BTreeMap::new();
            for (_, receipt) in receipts_in(segment.entries()) {
                let indexed = core
                    .state
                    .view(|store| store.segment_of_receipt(&receipt.id))?;
                if receipt.day == part.day && indexed.as_ref() == Some(&part.segment) {
                    receipts.insert(receipt.id.clone(), receipt);
                }
            }
            Ok(receipts.into_values().collect())
        })
        .await
    }

    /// Like [`ledger::StoreView::recent_receipts`], but includes sealed receipts. It reads only the segments that can
    /// contribute to the page.
    pub(crate) async fn list_receipts(
        &self,
        day: Option<BusinessDay>,
        after: Option<&Receipt>,
        limit: usize,
    ) -> Result<Vec<Receipt>, LaneError> {
        let mut page = self
            .tentative
            .view(|store| store.recent_receipts(day.as_ref(), after, limit))?;
        let until = day.or(after.map(|after| after.day));
        let mut previous = None;
        while let Some(part) = self
            .state
            .view(|store| store.next_sealed_part(until.as_ref(), previous.as_ref()))?
        {
            let time = |receipt: &Receipt| (receipt.day, receipt.priced_at.unix_ms);
            let last = if page.len() == limit {
                page.last()
            } else {
                None
            };
            if day.is_some_and(|day| day != part.day)
                || last.is_some_and(|last| time(last) > (part.day, part.newest_ms))
            {
                break;
            }
            if after.is_none_or(|after| (part.day, part.oldest_ms) <= time(after)) {
                let mut more = self.receipts_of_part(part.clone()).await?;
                more.retain(|one| after.is_none_or(|after| position(one) < position(after)));
                page.append(&mut more);
                page.sort_by(|one, other| position(other).cmp(&position(one)));
                // A receipt may have been sealed since the page was read.
                page.dedup_by(|one, other| one.id == other.id);
                page.truncate(limit);
            }
            previous = Some(part);
        }
        Ok(page)
    }

    /// Proposes the review of a sealed receipt, and returns whether the store carried it out.
    async fn propose_review(&self, id: &str) -> bool {
        let Ok(Some((original, _))) = self.sealed_receipt(id).await else {
            return false;
        };
        let outcome = self
            .proposer
            .propose(&Proposal::Review { original }, REVIEW_TIMEOUT)
            .await;
        matches!(outcome, Ok(ledger::Outcome::Done))
    }
}

/// Supplies the sealed receipts that the store's rules are waiting for, while this lane is the leader.
pub async fn supply_reviews(core: Core) {
    let mut applied = core.consensus.watch_applied_index();
    loop {
        core.clock.sleep(REVIEW_INTERVAL).await;
        applied.mark_unchanged();
        let waiting = core
            .state
            .view(|store| store.receipts_to_review(REVIEWS_MAX));
        let Ok(waiting) = waiting else {
            tracing::warn!(?waiting, "failed to read the receipts to review");
            continue;
        };

        let mut has_failed = false;
        for id in &waiting {
            has_failed |= core.raft_status().is_leader && !Box::pin(core.propose_review(id)).await;
        }
        if has_failed {
            core.clock.sleep(REVIEW_TIMEOUT).await;
        } else if waiting.is_empty() && applied.changed().await.is_err() {
            return;
        }
    }
}
