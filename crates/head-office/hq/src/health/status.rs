//! The current state of each store and its lanes, the completeness of its recent days, and its past outages.

use ledger::{LaneId, StoreId};
use model::{BusinessDay, LaneContactState, LocalTime};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use wire::LaneFault;

use super::facts::{HeldLane, StoreFacts, day_rows, store_ids};
use super::{CONTACT_TIMEOUT_MS, DayVerdict, MINUTE_MS, parse_cursor};
use crate::sql::{Tx, params};
use crate::{HeadOffice, Paged, Result, ScopeStore, page_limit};

/// A store counts as selling for this long after a receipt.
const SELLING_MS: u64 = 15 * MINUTE_MS;

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum StoreCondition {
    /// The store is open and has issued a receipt in the last 15 minutes.
    Selling,
    /// The store is open and in contact, but has no recent receipts.
    Quiet,
    /// The store has closed its day or shut down its lanes.
    Closed,
    /// The store should be open, but is not in contact.
    Silent,
    /// The store has enrolled, but has not uploaded anything yet.
    New,
}

#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct StoreHealthSummary {
    pub store: StoreId,
    pub name: String,
    pub region: String,
    pub activity: StoreCondition,
    pub last_seen: Option<LocalTime>,
    /// When the heartbeat arrived that the remaining fields are based on.
    pub reported: Option<LocalTime>,
    pub unsent_sales: u64,
    pub open_exceptions: u64,
    pub lanes: Vec<LaneHealth>,
}

/// A lane's state and its last report about itself.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct LaneHealth {
    pub lane: LaneId,
    pub number: u32,
    pub name: String,
    pub state: LaneContactState,
    pub release: String,
    /// The release's `date`, the `previous` version that the lane can go back to, a `staged` version, and one that
    /// was `rolled_back`. Each may be absent.
    #[schemars(with = "std::collections::BTreeMap<String, String>")]
    pub release_status: wire::ReleaseStatus,
    pub unreplicated_sales: u64,
    /// Any of `stopped`, `disk`, `clock` and `printer`.
    #[schemars(with = "Vec<String>")]
    pub faults: Vec<LaneFault>,
}

/// A period in which a store was open but did not reach head office.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct StoreOutage {
    pub since: LocalTime,
    pub until: LocalTime,
}

impl StoreFacts {
    pub(super) fn is_in_contact(&self, now_ms: u64) -> bool {
        now_ms.saturating_sub(self.last_seen_ms) <= CONTACT_TIMEOUT_MS
    }

    /// If the store is silent, returns since when it should have been in contact.
    pub(super) fn silent_since(&self, tx: &Tx<'_>, now_ms: u64) -> Result<Option<u64>> {
        if self.last_seen_ms == 0 || self.is_in_contact(now_ms) {
            Ok(None)
        } else if self.is_open() {
            Ok(Some(self.last_seen_ms))
        } else {
            self.overdue_since(tx, now_ms)
        }
    }

    pub(super) fn health(&self, tx: &Tx<'_>, now_ms: u64) -> Result<StoreHealthSummary> {
        let mut sales = self.recent.iter().map(|row| row.last_sale_ms);
        let activity = if self.last_seen_ms == 0 {
            StoreCondition::New
        } else if self.silent_since(tx, now_ms)?.is_some() {
            StoreCondition::Silent
        } else if !self.is_open() {
            StoreCondition::Closed
        } else if sales.any(|ms| now_ms.saturating_sub(ms) < SELLING_MS) {
            StoreCondition::Selling
        } else {
            StoreCondition::Quiet
        };

        let heartbeat = self.heartbeat.as_ref();
        // The count in a heartbeat includes the sales that arrived with it or since.
        let has_all = self.members().all(|lane| {
            self.reported(lane).is_some_and(|it| {
                (it.is_running || lane.is_off) && it.vitals.next_seq <= lane.next_seq
            })
        });

        Ok(StoreHealthSummary {
            store: self.store,
            name: self.name.clone(),
            region: self.region.clone(),
            activity,
            last_seen: (self.last_seen_ms > 0).then(|| self.local_time(self.last_seen_ms)),
            reported: heartbeat.map(|it| self.local_time(it.at_ms)),
            unsent_sales: if has_all {
                0
            } else {
                heartbeat.map_or(0, |it| it.unsent_sales)
            },
            open_exceptions: heartbeat.map_or(0, |it| it.open_exceptions),
            lanes: Vec::from_iter(self.members().map(|lane| self.lane_health(lane, now_ms))),
        })
    }

    fn lane_health(&self, lane: &HeldLane, now_ms: u64) -> LaneHealth {
        let at_ms = self.heartbeat.as_ref().map_or(0, |it| it.at_ms);
        let reported = self.reported(lane);
        let state = match reported {
            Some(it) if lane.is_off && lane.next_seq >= it.vitals.next_seq => {
                LaneContactState::SwitchedOff
            }
            _ if now_ms.saturating_sub(at_ms) > CONTACT_TIMEOUT_MS => LaneContactState::Unknown,
            None => LaneContactState::Unknown,
            Some(it) if it.is_running => LaneContactState::Running,
            Some(it) if it.is_switched_off => LaneContactState::SwitchedOff,
            Some(_) => LaneContactState::Unreachable,
        };
        let reported = reported.cloned().unwrap_or_default();
        LaneHealth {
            lane: lane.lane,
            number: lane.number,
            name: lane.name.clone(),
            state,
            release: reported.vitals.release,
            release_status: reported.vitals.release_status,
            unreplicated_sales: reported.vitals.unreplicated_sales,
            faults: reported.faults.into_keys().collect(),
        }
    }
}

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

    /// Lists the health of the stores in `region`, or of all stores.
    pub async fn store_health(
        &self,
        region: Option<String>,
        after: Option<&str>,
        limit: Option<usize>,
        now_ms: u64,
    ) -> Result<Paged<StoreHealthSummary>> {
        let after = parse_cursor(after)?;
        let limit = page_limit(limit);
        self.read(move |tx| {
            let stores = store_ids(tx, region.as_deref(), after, limit + 2)?.into_iter();
            let stores = stores.filter(|store| Some(*store) != after).take(limit + 1);
            let rows = stores.map(|store| StoreFacts::read(tx, store, now_ms)?.health(tx, now_ms));
            let rows = rows.collect::<Result<_>>()?;
            Ok(Paged::from_rows(rows, limit, |last| last.store))
        })
        .await
    }

    /// Returns the state of each of a store's lanes.
    pub async fn health_of_lanes(&self, store: StoreId, now_ms: u64) -> Result<Vec<LaneHealth>> {
        let read = self.read(move |tx| StoreFacts::read(tx, store, now_ms)?.health(tx, now_ms));
        Ok(read.await?.lanes)
    }

    /// Lists a store's past outages, newest first. A silence that began while the store was closed counts only
    /// if the store turns out to have opened during it.
    pub async fn store_outages(
        &self,
        store: StoreId,
        after: Option<&str>,
        limit: Option<usize>,
    ) -> Result<Paged<StoreOutage>> {
        let before_ms = parse_cursor(after)?.unwrap_or(u64::MAX);
        let limit = page_limit(limit);

        self.read(move |tx| {
            let facts = StoreFacts::read(tx, store, 0)?;
            let rows = tx.query(
                "SELECT s.since_ms, s.until_ms FROM silence s
                 WHERE s.store = $1 AND s.since_ms < $2 AND (s.was_open = 1 OR EXISTS (
                     SELECT d.day FROM lane_day d WHERE d.store = s.store
                         AND d.first_ms > s.since_ms AND d.first_ms < s.until_ms - $3))
                 ORDER BY s.since_ms DESC LIMIT $4",
                params![store, before_ms, CONTACT_TIMEOUT_MS, limit + 1],
                |(since_ms, until_ms)| StoreOutage {
                    since: facts.local_time(since_ms),
                    until: facts.local_time(until_ms),
                },
            )?;

            Ok(Paged::from_rows(rows, limit, |last| last.since.unix_ms))
        })
        .await
    }
}
