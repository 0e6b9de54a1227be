//! Combines a store's current state with the completeness of a range of its days.

use ledger::StoreId;
use model::BusinessDay;

use super::facts::{StoreFacts, day_rows};
use super::{CONTACT_TIMEOUT_MS, DayVerdict, StoreHealthSummary};
use crate::{HeadOffice, Result, ScopeStore};

/// One row of the completeness grid.
#[derive(Clone, Debug)]
pub struct StoreStanding {
    pub health: StoreHealthSummary,
    /// Consecutive days, oldest first.
    pub days: Vec<DayVerdict>,
}

impl ScopeStore {
    pub fn is_in_contact(&self, now_ms: u64) -> bool {
        now_ms.saturating_sub(self.last_seen_ms) <= CONTACT_TIMEOUT_MS
    }
}

impl HeadOffice {
    /// Returns each store's standing for `days` days up to `last`, which defaults to the store's yesterday.
    /// This takes a few queries for each store.
    pub async fn standings(
        &self,
        stores: Vec<StoreId>,
        last: Option<BusinessDay>,
        days: usize,
        now_ms: u64,
    ) -> Result<Vec<StoreStanding>> {
        self.read(move |tx| {
            let standing = |store: &StoreId| {
                let facts = StoreFacts::read(tx, *store, now_ms)?;
                let last = last.unwrap_or_else(|| facts.day_at(now_ms).previous());
                let earlier = std::iter::successors(Some(last), |day| Some(day.previous()));
                let days = Vec::from_iter(earlier.take(days));
                let mut rows = day_rows(tx, *store, *days.last().unwrap_or(&last), last)?;
                let verdicts = days.into_iter().rev().map(|day| {
                    let rows = rows.extract_if(.., |row| row.day == day).collect();
                    facts.verdict_from(tx, day, rows, now_ms)
                });
                Ok(StoreStanding {
                    days: verdicts.collect::<Result<_>>()?,
                    health: facts.health(tx, now_ms)?,
                })
            };
            stores.iter().map(standing).collect()
        })
        .await
    }
}
