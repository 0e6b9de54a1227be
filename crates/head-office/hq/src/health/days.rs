//! Decides whether head office has everything that a store did on a business day.

use ledger::StoreId;
use model::BusinessDay;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::facts::{HeldLane, LaneDayRow, StoreFacts, day_rows, store_ids};
use super::parse_cursor;
use crate::sql::{Tx, params};
use crate::{HeadOffice, HqError, Paged, Result, bail, page_limit};

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum Completeness {
    /// Every lane is accounted for, and the receipts add up to the Z reports.
    Complete,
    /// Head office has some of the day, but cannot confirm that it is complete.
    Partial,
    /// Head office has nothing of the day, and does not know whether the store sold anything.
    Missing,
    /// The store has confirmed that it sold nothing.
    Closed,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum DayFindingKind {
    /// The day has not ended, and nothing of it has arrived.
    NotOver,
    NotClosed,
    /// Some receipts are on no Z report.
    NoReport,
    /// A Z report disagrees with the receipts.
    WrongReport,
    /// The lane has written entries that head office lacks.
    Gap,
    /// The lane may have sold without head office knowing.
    Unheard,
    Quarantined,
    Forked,
}

/// A reason why a day is not complete.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct DayFinding {
    pub kind: DayFindingKind,
    /// The lane's number, unless the finding is about the whole store.
    pub lane: Option<u32>,
    pub message: String,
}

#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct DayVerdict {
    pub store: StoreId,
    pub name: String,
    pub day: BusinessDay,
    pub status: Completeness,
    pub receipts: u64,
    pub reasons: Vec<DayFinding>,
}

#[derive(Clone, Debug, Default, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct DaysQuery {
    pub store: Option<StoreId>,
    /// The first day. It defaults to `to`.
    pub from: Option<BusinessDay>,
    /// The last day. It defaults to yesterday in each store.
    pub to: Option<BusinessDay>,
    /// The `next` value of the previous page.
    pub after: Option<String>,
    pub limit: Option<usize>,
}

impl HeldLane {
    fn finding(&self, kind: DayFindingKind, text: &str) -> DayFinding {
        DayFinding {
            kind,
            lane: Some(self.number),
            message: format!("Lane {} {text}.", self.number),
        }
    }
}

impl StoreFacts {
    pub(super) fn verdict(&self, tx: &Tx<'_>, day: BusinessDay, now_ms: u64) -> Result<DayVerdict> {
        self.verdict_from(tx, day, day_rows(tx, self.store, day, day)?, now_ms)
    }

    pub(super) fn verdict_from(
        &self,
        tx: &Tx<'_>,
        day: BusinessDay,
        rows: Vec<LaneDayRow>,
        now_ms: u64,
    ) -> Result<DayVerdict> {
        let mut reasons = Vec::new();
        for lane in &self.lanes {
            if let Some(row) = rows.iter().find(|row| row.lane == lane.lane) {
                reasons.extend(self.check_lane(tx, lane, row)?);
            }
        }

        let store_finding = |kind, message: &str| DayFinding {
            kind,
            lane: None,
            message: message.to_owned(),
        };
        if rows.is_empty() && self.day_at(now_ms) <= day {
            let message = "The day is not over.";
            reasons.push(store_finding(DayFindingKind::NotOver, message));
        } else if rows.is_empty() && self.day_at(self.last_seen_ms) <= day {
            let message = "The store has not been in contact since the day ended.";
            reasons.push(store_finding(DayFindingKind::Unheard, message));
        } else {
            let lanes = self.members();
            reasons.extend(lanes.filter_map(|lane| self.check_arrival(lane, day, &rows)));
        }

        Ok(DayVerdict {
            store: self.store,
            name: self.name.clone(),
            day,
            status: match (rows.is_empty(), reasons.is_empty()) {
                (false, true) => Completeness::Complete,
                (false, false) => Completeness::Partial,
                (true, false) => Completeness::Missing,
                (true, true) => Completeness::Closed,
            },
            receipts: rows.iter().map(|row| row.receipts).sum(),
            reasons,
        })
    }

    /// Checks the entries that have arrived from a lane.
    fn check_lane(
        &self,
        tx: &Tx<'_>,
        lane: &HeldLane,
        row: &LaneDayRow,
    ) -> Result<Vec<DayFinding>> {
        let mut found = Vec::new();
        let mut add = |kind, text: &str| found.push(lane.finding(kind, text));

        if row.is_open {
            add(DayFindingKind::NotClosed, "has not closed the day");
        } else if row.unreported > 0 {
            let text = "closed the day without a Z report for all of its receipts";
            add(DayFindingKind::NoReport, text);
        }
        if row.wrong_report > 0 {
            let number = row.wrong_report;
            let text = format!("has receipts that do not add up to its Z report {number}");
            add(DayFindingKind::WrongReport, &text);
        }
        // The next entry of an open day belongs to it, even if it could not be stored.
        let last_seq = if row.is_open {
            lane.next_seq
        } else {
            row.last_seq
        };
        if lane.quarantined > 0 {
            let first: Option<u64> = tx.fetch_one(
                "SELECT min(seq) FROM quarantine
                 WHERE store = $1 AND lane = $2 AND seq >= $3 AND seq <= $4",
                params![self.store, lane.lane, row.first_seq, last_seq],
            )?;
            if let Some(seq) = first {
                add(
                    DayFindingKind::Quarantined,
                    &format!("has its entry {seq} in quarantine"),
                );
            }
        }
        let mut forks = lane.forks.iter();
        if forks.any(|fork| fork.start <= last_seq && row.first_seq < fork.end) {
            let text = "has a forked journal, and only one branch is counted";
            add(DayFindingKind::Forked, text);
        }
        Ok(found)
    }

    /// Checks that a lane cannot have entries for `day` that have not arrived.
    fn check_arrival(
        &self,
        lane: &HeldLane,
        day: BusinessDay,
        rows: &[LaneDayRow],
    ) -> Option<DayFinding> {
        let reported = self.reported(lane);
        let confirmed_ms = reported.map_or(0, |it| it.confirmed_ms);
        let last_ms = rows.iter().map(|row| row.last_ms).max();
        if self.day_at(confirmed_ms) > day || last_ms.is_some_and(|ms| confirmed_ms >= ms) {
            return None;
        }

        if reported.is_some_and(|it| it.vitals.next_seq > lane.next_seq) {
            let text = format!(
                "has entries from {} on that have not arrived",
                lane.next_seq
            );
            return Some(lane.finding(DayFindingKind::Gap, &text));
        }

        // The last lanes to shut down cannot send another heartbeat, so their journals must speak for them.
        let has_ended = lane.is_off && !rows.is_empty();
        if has_ended || rows.iter().any(|row| row.lane == lane.lane) {
            return None;
        }
        let text = "has not been heard from, and may have sales that have not arrived";
        Some(lane.finding(DayFindingKind::Unheard, text))
    }
}

impl HeadOffice {
    /// Lists the completeness of each day, by store and then by day. `region` limits the stores.
    pub async fn day_verdicts(
        &self,
        region: Option<String>,
        query: DaysQuery,
        now_ms: u64,
    ) -> Result<Paged<DayVerdict>> {
        let cursor = query.after.as_deref();
        let cursor = cursor.map(|after| after.split_once('.').unwrap_or((after, "")));
        let after_store = parse_cursor(cursor.map(|parts| parts.0))?;
        let after = after_store.zip(parse_cursor::<BusinessDay>(cursor.map(|parts| parts.1))?);

        if query.from.zip(query.to).is_some_and(|(from, to)| from > to) {
            bail!(Invalid, "`from` is after `to`: swap them");
        }
        let limit = page_limit(query.limit);

        self.read(move |tx| {
            let region = region.as_deref();
            let mut rows = Vec::new();
            let mut stores = store_ids(tx, region, query.store.or(after_store), usize::MAX)?;
            if let Some(store) = query.store {
                stores.retain(|id| *id == store);
                stores.first().ok_or(HqError::UnknownStore(store))?;
            }

            for store in stores {
                let facts = StoreFacts::read(tx, store, now_ms)?;
                let to = query.to.unwrap_or_else(|| facts.day_at(now_ms).previous());
                let first = query.from.unwrap_or(to);
                let next = |day: &BusinessDay| (*day < to).then(|| day.next());
                let first = match after {
                    Some((id, day)) if id == store => next(&day),
                    _ => Some(first).filter(|first| *first <= to),
                };

                for day in std::iter::successors(first, next).take(limit + 1 - rows.len()) {
                    rows.push(facts.verdict(tx, day, now_ms)?);
                }

                if rows.len() > limit {
                    break;
                }
            }
            debug_assert!(rows.len() <= limit + 1, "one extra row shows a next page");
            let cursor = |last: &DayVerdict| format!("{}.{}", last.store, last.day);
            Ok(Paged::from_rows(rows, limit, cursor))
        })
        .await
    }
}
