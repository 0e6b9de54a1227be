//! The health of many stores at once.
//!
//! Checking a store takes several queries, so a page checks only a few stores itself. For more, it uses the
//! result of a background check, which starts when it is first needed and then runs every minute.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use hq::{
    DayFindingKind, HeadOffice, HqError, PublishScope, ScopeStore, StoreCondition, StoreStanding,
};
use ledger::StoreId;
use model::{BusinessDay, LaneContactState};
use office::{Cx, OfficeResult, t};
use parking_lot::Mutex;
use tokio::sync::Notify;

use crate::attention::is_incomplete;
use crate::{ChainOffice, chain, head_office, now_ms, stores_in_scope, wait};

/// The number of days in a completeness grid.
pub(crate) const GRID_DAYS: usize = 14;
/// The number of stores that a page checks itself.
const DIRECT_STORES_MAX: usize = 12;
const STORES_PER_READ: usize = 25;
const REFRESH_INTERVAL: Duration = Duration::from_secs(60);
/// The number of stores that are named before they are only counted.
pub(crate) const NAMED_MAX: usize = 3;

pub(crate) type Standings = BTreeMap<StoreId, Arc<StoreStanding>>;

#[derive(Default)]
pub(crate) struct StandingCache {
    latest: Mutex<Standings>,
    needed: Notify,
}

/// Checks the stores' days up to `last`, or up to yesterday.
pub(crate) async fn check(
    hq: &HeadOffice,
    stores: &[ScopeStore],
    last: Option<BusinessDay>,
) -> Result<Standings, HqError> {
    let mut all = Standings::new();
    for stores in stores.chunks(STORES_PER_READ) {
        let ids = stores.iter().map(|store| store.store).collect();
        let found = hq.standings(ids, last, GRID_DAYS, now_ms()).await?;
        all.extend(found.into_iter().map(|it| (it.health.store, Arc::new(it))));
    }
    Ok(all)
}

impl StandingCache {
    pub async fn keep_fresh(&self, hq: &HeadOffice) {
        self.needed.notified().await;
        loop {
            let checked =
                async { check(hq, &hq.stores_in(PublishScope::Chain).await?, None).await }.await;
            let checked =
                checked.inspect_err(|error| tracing::warn!("cannot check the stores: {error}"));
            // After a failure the stores count as not checked yet, rather than keeping standings that may be stale.
            *self.latest.lock() = checked.unwrap_or_default();
            tokio::time::sleep(REFRESH_INTERVAL).await;
        }
    }
}

impl ChainOffice {
    /// Returns the standings of these stores. A store is absent if it has not been checked yet.
    pub(crate) fn standings(&self, stores: &[ScopeStore]) -> OfficeResult<Standings> {
        if stores.len() <= DIRECT_STORES_MAX {
            return wait(check(&self.hq, stores, None));
        }
        self.standings.needed.notify_one();
        let latest = self.standings.latest.lock();
        let known = |store: &ScopeStore| Some((store.store, latest.get(&store.store)?.clone()));
        Ok(stores.iter().filter_map(known).collect())
    }
}

/// Returns whether a store is out of contact, and is not known to be closed.
pub(crate) fn is_offline(cx: &Cx, store: &ScopeStore, standings: &Standings) -> bool {
    let standing = standings.get(&store.store);
    !store.is_in_contact(cx.site.now.unix_ms)
        && standing.is_none_or(|it| it.health.activity != StoreCondition::Closed)
}

pub(crate) fn offline_text(cx: &Cx, store: &ScopeStore) -> String {
    match store.last_seen_ms {
        0 => t!(cx, "chain-never-reported", store = store.name),
        ms => t!(cx, "chain-offline", store = store.name, time = cx.when(ms)),
    }
}

/// Explains why reports up to the day `last` may be incomplete.
pub(crate) fn missing(cx: &Cx, last: BusinessDay) -> OfficeResult<Vec<String>> {
    let stores = stores_in_scope(cx)?;
    let standings = chain(cx).standings(&stores)?;
    let mut reasons = Vec::new();
    let mut count = 0;
    let mut add = |reason: &dyn Fn() -> String| {
        count += 1;
        reasons.extend((count <= NAMED_MAX).then(reason));
    };
    for store in &stores {
        // A store that closed may have opened again without a connection.
        let is_unheard =
            !store.is_in_contact(cx.site.now.unix_ms) && is_incomplete(store, &standings);
        if (is_unheard || is_offline(cx, store, &standings))
            && cx.day_at(store.last_seen_ms) <= last
        {
            add(&|| format!("{}.", offline_text(cx, store)));
        } else if let Some(standing) = standings.get(&store.store) {
            let lanes = standing.health.lanes.iter();
            let away = lanes
                .filter(|it| it.state == LaneContactState::Unreachable && last >= cx.site.today);
            let findings = standing
                .days
                .iter()
                .filter(|it| it.day <= last)
                .flat_map(|it| &it.reasons);
            let gaps = findings
                .filter(|it| matches!(it.kind, DayFindingKind::Gap | DayFindingKind::Unheard));
            if let Some(lane) = away
                .map(|it| it.number)
                .chain(gaps.filter_map(|it| it.lane))
                .next()
            {
                add(&|| t!(cx, "chain-missing-lane", store = store.name, lane = lane));
            }
        }
    }
    if count > NAMED_MAX {
        reasons = vec![t!(cx, "chain-missing-stores", count = count)];
    }
    let lag = wait(head_office(cx).report_lag(cx.site.scope.clone()))?;
    if lag.values().any(|entries| *entries > 0) {
        reasons.push(t!(cx, "chain-missing-lag"));
    }
    Ok(reasons)
}
