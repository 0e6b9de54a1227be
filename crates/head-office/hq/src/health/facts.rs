//! Reads everything that is recorded about one store's health.

use std::collections::BTreeMap;
use std::ops::Range;

use jiff::Timestamp;
use jiff::tz::TimeZone;
use ledger::{LaneId, Seq, StoreId};
use model::{BusinessDay, LocalTime};
use serde::{Deserialize, Serialize};
use wire::{LaneFault, LaneVitals};

use super::{DAY_MS, printable};
use crate::sql::{Cbor, Tx, params, sql_row};
use crate::{HqError, Result};

const NAME_CHARS_MAX: usize = 80;

/// A store's latest heartbeat, with what head office has concluded from the earlier ones.
#[derive(Clone, Default, Serialize, Deserialize)]
pub(super) struct HeartbeatRecord {
    pub at_ms: u64,
    pub day_starts_at_hour: u8,
    pub unsent_sales: u64,
    pub open_exceptions: u64,
    /// The store's members, by lane number.
    pub lanes: BTreeMap<u32, ReportedLane>,
    /// The number of forks and quarantined entries, and when it last grew.
    pub incidents: u64,
    pub incident_ms: u64,
}

#[derive(Clone, Default, Serialize, Deserialize)]
pub(super) struct ReportedLane {
    pub is_running: bool,
    pub is_switched_off: bool,
    /// The lane's last report, which is kept while the lane is away. Its faults are in `faults`.
    pub vitals: LaneVitals,
    pub reported_ms: u64,
    /// When each fault was first reported.
    pub faults: BTreeMap<LaneFault, u64>,
    /// Head office holds everything that the lane wrote before this time.
    pub confirmed_ms: u64,
}

/// A lane's journal at head office.
pub(super) struct HeldLane {
    pub lane: LaneId,
    pub number: u32,
    pub name: String,
    pub next_seq: Seq,
    pub quarantined: u64,
    /// The entries on each branch other than the main one.
    pub forks: Vec<Range<Seq>>,
    /// Whether the journal ends with a clean shutdown.
    pub is_off: bool,
    /// When the lane last started or shut down, or 0 if it never has.
    pub power_ms: u64,
}

/// A row of the `lane_day` table.
pub(super) struct LaneDayRow {
    pub day: BusinessDay,
    pub lane: LaneId,
    pub first_seq: Seq,
    pub last_seq: Seq,
    pub last_ms: u64,
    pub last_sale_ms: u64,
    pub receipts: u64,
    pub unreported: u64,
    pub wrong_report: u64,
    pub is_open: bool,
    pub is_trading: bool,
}

sql_row!(LaneDayRow {
    lane,
    first_seq,
    last_seq,
    last_ms,
    last_sale_ms,
    receipts,
    unreported,
    wrong_report,
    is_open,
    is_trading,
    day
});

pub(super) struct StoreFacts {
    pub store: StoreId,
    pub name: String,
    pub region: String,
    pub time_zone: String,
    pub enrolled_ms: u64,
    pub last_seen_ms: u64,
    pub heartbeat: Option<HeartbeatRecord>,
    pub lanes: Vec<HeldLane>,
    /// The rows of the days around the time for which the facts were read.
    pub recent: Vec<LaneDayRow>,
}

/// Returns the stores that are not revoked, in order, starting at `from`.
pub(super) fn store_ids(
    tx: &Tx<'_>,
    region: Option<&str>,
    from: Option<StoreId>,
    limit: usize,
) -> Result<Vec<StoreId>> {
    tx.fetch(
        "SELECT store FROM store
         WHERE store >= $1 AND revoked_ms = 0 AND (CAST($2 AS TEXT) IS NULL OR region = $2)
         ORDER BY store LIMIT $3",
        params![from.unwrap_or(StoreId([0; 16])), region, limit],
    )
}

pub(super) fn day_rows(
    tx: &Tx<'_>,
    store: StoreId,
    from: BusinessDay,
    to: BusinessDay,
) -> Result<Vec<LaneDayRow>> {
    tx.fetch(
        "SELECT lane, first_seq, last_seq, last_ms, last_sale_ms, receipts,
             unreported, wrong_report, is_open, is_trading, day
         FROM lane_day WHERE store = $1 AND day >= $2 AND day <= $3",
        params![store, from, to],
    )
}

fn held_lanes(tx: &Tx<'_>, store: StoreId) -> Result<Vec<HeldLane>> {
    let rows = tx.fetch(
        "SELECT l.lane, l.number, l.name, l.next_seq, l.quarantined, coalesce(p.is_off, 0),
            coalesce(p.at_ms, 0), l.forks
         FROM lane l LEFT JOIN lane_power p ON p.store = l.store AND p.lane = l.lane
         WHERE l.store = $1 ORDER BY l.number, l.lane",
        params![store],
    )?;

    let mut lanes = Vec::new();
    for (lane, number, name, next_seq, quarantined, is_off, power_ms, stored_forks) in rows {
        let sql = "SELECT min(first_seq), max(next_seq) FROM segment
                   WHERE store = $1 AND lane = $2 AND branch > 0 GROUP BY branch";
        let forks = match stored_forks {
            None::<Vec<u8>> => Vec::new(),
            Some(_) => tx.query(sql, params![store, lane], |(from, to)| from..to)?,
        };
        lanes.push(HeldLane {
            lane,
            number,
            name: printable_name(name),
            next_seq,
            quarantined,
            forks,
            is_off,
            power_ms,
        });
    }
    Ok(lanes)
}

fn printable_name(name: String) -> String {
    printable(&name, NAME_CHARS_MAX)
}

impl StoreFacts {
    /// Reads a store's facts, with the days around `at_ms` or its last contact, whichever is earlier.
    pub fn read(tx: &Tx<'_>, store: StoreId, at_ms: u64) -> Result<StoreFacts> {
        let found = tx.fetch_opt(
            "SELECT s.name, s.region, s.time_zone, s.last_seen_ms, h.record, s.enrolled_ms
             FROM store s LEFT JOIN heartbeat h ON h.store = s.store WHERE s.store = $1",
            params![store],
        )?;
        let (name, region, time_zone, last_seen_ms, heartbeat, enrolled_ms) =
            found.ok_or(HqError::UnknownStore(store))?;

        let mut facts = StoreFacts {
            store,
            name: printable_name(name),
            region,
            time_zone,
            last_seen_ms,
            heartbeat: Option::map(heartbeat, Cbor::into_inner),
            enrolled_ms,
            lanes: held_lanes(tx, store)?,
            recent: Vec::new(),
        };
        let day = facts.day_at(at_ms.min(facts.last_seen_ms));
        facts.recent = day_rows(tx, store, day.previous(), day.next())?;
        Ok(facts)
    }

    pub fn local_time(&self, unix_ms: u64) -> LocalTime {
        let zone = TimeZone::get(&self.time_zone).unwrap_or(TimeZone::UTC);
        let at = Timestamp::from_millisecond(unix_ms.cast_signed()).unwrap_or_default();
        LocalTime {
            unix_ms,
            offset_minutes: zone.to_offset(at).seconds() / 60,
        }
    }

    pub fn day_starts_at_hour(&self) -> u8 {
        self.heartbeat
            .as_ref()
            .map_or(0, |it| it.day_starts_at_hour)
    }

    pub fn day_at(&self, unix_ms: u64) -> BusinessDay {
        let time = self.local_time(unix_ms);
        time.business_day_starting_at(self.day_starts_at_hour())
    }

    pub fn reported(&self, lane: &HeldLane) -> Option<&ReportedLane> {
        self.heartbeat.as_ref()?.lanes.get(&lane.number)
    }

    /// Returns the lanes that have not been retired. A lane that is newer than the heartbeat is a member,
    /// because lane numbers only grow. A random number says nothing about a lane's age.
    pub fn members(&self) -> impl Iterator<Item = &HeldLane> {
        let newest = self.heartbeat.as_ref().and_then(|it| it.lanes.keys().max());
        let is_new = move |lane: &HeldLane| {
            let is_random = model::RECEIPT_SERIES.contains(&lane.number);
            newest.is_none_or(|newest| lane.number > *newest && !is_random)
        };
        let lanes = self.lanes.iter();
        lanes.filter(move |lane| is_new(lane) || self.reported(lane).is_some())
    }

    pub fn incidents(&self) -> u64 {
        let lanes = self.lanes.iter();
        lanes.map(|it| it.quarantined + it.forks.len() as u64).sum()
    }

    /// Whether the journals say that the store is open: a lane is in the middle of its day, or has been
    /// switched on since the last day ended.
    pub fn is_open(&self) -> bool {
        let ended = self.recent.iter().filter(|row| !row.is_open);
        let ended_ms = ended.map(|row| row.last_ms).max().unwrap_or(0);
        self.members().any(|lane| {
            let mut rows = self.recent.iter();
            (!lane.is_off && lane.power_ms > ended_ms)
                || rows.any(|row| row.lane == lane.lane && row.is_trading)
        })
    }

    /// If a store that was closed should have opened by now, returns when. Head office has no opening hours,
    /// so it uses the time of the first sale a week earlier.
    pub fn overdue_since(&self, tx: &Tx<'_>, now_ms: u64) -> Result<Option<u64>> {
        let from = self.last_seen_ms;
        let last_week = |ms: u64| self.day_at(ms.saturating_sub(7 * DAY_MS));
        let openings: Vec<u64> = tx.fetch(
            "SELECT min(first_ms) FROM lane_day
             WHERE store = $1 AND day >= $2 AND day <= $3 AND receipts > 0 GROUP BY day",
            params![self.store, last_week(from), last_week(now_ms)],
        )?;
        let expected = openings.into_iter().map(|ms| ms + 7 * DAY_MS);
        Ok(expected.filter(|ms| (from..=now_ms).contains(ms)).min())
    }
}
