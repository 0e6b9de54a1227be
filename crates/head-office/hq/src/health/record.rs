//! Records health facts while a batch is ingested. The caller holds the store's lock.

use std::collections::BTreeMap;

use ledger::{Fact, LaneId, Seq, StoreId};
use model::{BusinessDay, DrawerEvent, Event, SaleEvent, Sum};
use wire::{HqHeartbeat, LaneFault, LanePresence};

use super::facts::{HeartbeatRecord, StoreFacts};
use super::{CONTACT_TIMEOUT_MS, printable};
use crate::ingest::NewEntry;
use crate::sql::{Cbor, Tx, params};
use crate::{Result, journals};

/// Totals are added modulo this number, so that no receipt can overflow a column.
const SUM_MODULUS: i64 = 1 << 60;
const LANES_MAX: usize = 1_000;
const TEXT_CHARS_MAX: usize = 64;

fn add_to_sum(sum: i64, amount: i64) -> i64 {
    (sum + amount.rem_euclid(SUM_MODULUS)) % SUM_MODULUS
}

/// Where and when an entry was written.
#[derive(Clone, Copy)]
struct Mark {
    lane: LaneId,
    seq: Seq,
    at_ms: u64,
}

/// A lane's activity on one day that has not been written yet.
struct Activity {
    first: Mark,
    last: Mark,
    last_sale_ms: u64,
    receipts: u64,
    sum: i64,
    is_open: bool,
}

struct Recorder<'a> {
    tx: &'a Tx<'a>,
    store: StoreId,
    pending: BTreeMap<(BusinessDay, LaneId), Activity>,
}

/// Records new entries. Receipts cost one statement per batch, and scans cost none.
pub(crate) fn record(tx: &Tx<'_>, store: StoreId, entries: &[NewEntry], now_ms: u64) -> Result<()> {
    let pending = BTreeMap::new();
    let mut recorder = Recorder { tx, store, pending };
    for NewEntry { lane, seq, body } in entries {
        let mark = Mark {
            lane: *lane,
            seq: *seq,
            at_ms: body.hlc.wall_ms.min(now_ms),
        };
        match &body.fact {
            Fact::LaneStarted { .. } => recorder.set_power(mark, false)?,
            Fact::LaneClosed => recorder.set_power(mark, true)?,
            Fact::Register { event, .. } => recorder.apply(mark, event)?,
            _ => {}
        }
    }
    recorder.flush()
}

impl Recorder<'_> {
    fn apply(&mut self, mark: Mark, event: &Event) -> Result<()> {
        match event {
            Event::Sale(SaleEvent::Completed { receipt, .. }) => {
                let activity = self.touch(receipt.day, mark);
                activity.receipts += 1;
                activity.sum = add_to_sum(activity.sum, receipt.totals.total.minor());
                activity.last_sale_ms = mark.at_ms;
                activity.is_open = true;
            }
            Event::Drawer(DrawerEvent::DayOpened { day, .. }) => {
                self.touch(*day, mark).is_open = true;
            }
            Event::Drawer(DrawerEvent::DayClosed { day, .. }) => {
                self.touch(*day, mark);
                self.flush()?;
                // As in the store, a close ends every day that the lane has left open.
                self.tx.execute(
                    "UPDATE lane_day SET is_open = 0, is_trading = 0
                     WHERE store = $1 AND lane = $2 AND is_open = 1",
                    params![self.store, mark.lane],
                )?;
            }
            Event::Drawer(DrawerEvent::StoreClosed { day, .. }) => {
                self.touch(*day, mark);
                self.flush()?;
                self.tx.execute(
                    "UPDATE lane_day SET is_trading = 0
                     WHERE store = $1 AND day <= $2 AND is_trading = 1",
                    params![self.store, day],
                )?;
            }
            Event::Drawer(DrawerEvent::ReportedZ { number, report, .. }) => {
                self.check_report(mark, *number, report.receipts)?;
            }
            _ => {}
        }
        Ok(())
    }

    fn touch(&mut self, day: BusinessDay, mark: Mark) -> &mut Activity {
        let activity = self.pending.entry((day, mark.lane)).or_insert(Activity {
            first: mark,
            last: mark,
            last_sale_ms: 0,
            receipts: 0,
            sum: 0,
            is_open: false,
        });
        activity.last = mark;
        activity
    }

    fn set_power(&mut self, mark: Mark, is_off: bool) -> Result<()> {
        self.tx.execute(
            "INSERT INTO lane_power (store, lane, is_off, at_ms) VALUES ($1, $2, $3, $4)
             ON CONFLICT (store, lane) DO UPDATE SET is_off = excluded.is_off, at_ms = excluded.at_ms",
            params![self.store, mark.lane, is_off, mark.at_ms],
        )?;
        if is_off {
            self.flush()?;
            self.tx.execute(
                "UPDATE lane_day SET is_trading = 0 WHERE store = $1 AND lane = $2 AND is_trading = 1",
                params![self.store, mark.lane],
            )?;
        }
        Ok(())
    }

    /// Compares a Z report with the lane's receipts since its previous one, which may span several days.
    fn check_report(&mut self, mark: Mark, number: u64, reported: Sum) -> Result<()> {
        self.flush()?;
        let days: Vec<(u64, i64)> = self.tx.fetch(
            "SELECT unreported, unreported_sum FROM lane_day
             WHERE store = $1 AND lane = $2 AND unreported > 0",
            params![self.store, mark.lane],
        )?;
        let count: u64 = days.iter().map(|(count, _)| count).sum();
        let sum = days.iter().fold(0, |sum, day| add_to_sum(sum, day.1));
        if (count, sum) != (reported.count, add_to_sum(0, reported.amount)) {
            // A report that has no receipts at all counts against the lane's latest day.
            self.tx.execute(
                "UPDATE lane_day SET wrong_report = $3
                 WHERE store = $1 AND lane = $2 AND (unreported > 0 OR day =
                     (SELECT max(day) FROM lane_day WHERE store = $1 AND lane = $2))",
                params![self.store, mark.lane, number.max(1)],
            )?;
        }
        self.tx.run(
            "UPDATE lane_day SET unreported = 0, unreported_sum = 0
             WHERE store = $1 AND lane = $2 AND unreported > 0",
            params![self.store, mark.lane],
        )
    }

    fn flush(&mut self) -> Result<()> {
        let pending = std::mem::take(&mut self.pending).into_iter();
        let rows = pending.map(|((day, lane), it)| {
            params![
                self.store,
                day,
                lane,
                it.first.seq,
                it.last.seq,
                it.first.at_ms,
                it.last.at_ms,
                it.last_sale_ms,
                it.receipts,
                it.sum,
                it.is_open,
                SUM_MODULUS
            ]
        });

        self.tx.defer(
            "INSERT INTO lane_day (store, day, lane, first_seq, last_seq, first_ms, last_ms,
                 last_sale_ms, receipts, unreported, unreported_sum, is_open, is_trading)
             VALUES ($1, $2, $3, $4, $5, $6, $7, $8, $9, $9, $10, $11, $11)
             ON CONFLICT (store, day, lane) DO UPDATE SET
                 last_seq = excluded.last_seq,
                 last_ms = excluded.last_ms,
                 last_sale_ms = CASE WHEN excluded.receipts > 0
                     THEN excluded.last_sale_ms ELSE lane_day.last_sale_ms END,
                 receipts = lane_day.receipts + excluded.receipts,
                 unreported = lane_day.unreported + excluded.unreported,
                 unreported_sum = (lane_day.unreported_sum + excluded.unreported_sum) % $12,
                 is_open = lane_day.is_open | excluded.is_open,
                 is_trading = lane_day.is_trading | excluded.is_trading",
            rows,
        )
    }
}

/// Rebuilds a lane's facts from its stored journal, after head office has switched to another branch.
pub(crate) fn recount(tx: &Tx<'_>, store: StoreId, lane: LaneId, now_ms: u64) -> Result<()> {
    for delete in [
        "DELETE FROM lane_day WHERE store = $1 AND lane = $2",
        "DELETE FROM lane_power WHERE store = $1 AND lane = $2",
    ] {
        tx.execute(delete, params![store, lane])?;
    }
    crate::store_records::forget(tx, store, lane)?;

    let mut from = 1;
    loop {
        let page = journals::entries(tx, store, lane, from, journals::PAGE_ENTRIES_MAX)?;
        let Some(last) = page.last() else {
            return Ok(());
        };
        from = last.seq + 1;
        let readable = page.iter().filter_map(|entry| {
            let seq = entry.seq;
            let body = entry.body().ok()?;
            Some(NewEntry { lane, seq, body })
        });
        let readable = Vec::from_iter(readable);
        crate::store_records::record(tx, store, &readable)?;
        record(tx, store, &readable, now_ms)?;
    }
}

/// Records the end of a silence. Call this before the entries of the batch that ended it are recorded.
pub(crate) fn contact(tx: &Tx<'_>, store: StoreId, last_seen_ms: u64, now_ms: u64) -> Result<()> {
    if last_seen_ms == 0 || now_ms.saturating_sub(last_seen_ms) <= CONTACT_TIMEOUT_MS {
        return Ok(());
    }
    let was_open = StoreFacts::read(tx, store, last_seen_ms)?.is_open();
    tx.run(
        "INSERT INTO silence (store, since_ms, until_ms, was_open) VALUES ($1, $2, $3, $4)
         ON CONFLICT (store, since_ms) DO NOTHING",
        params![store, last_seen_ms, now_ms, was_open],
    )
}

/// Records a heartbeat. Call this after the batch's entries have been stored.
pub(crate) fn heartbeat(
    tx: &Tx<'_>,
    store: StoreId,
    heartbeat: &HqHeartbeat,
    now_ms: u64,
) -> Result<()> {
    super::problems::record_exceptions(tx, store, &heartbeat.exceptions)?;

    let facts = StoreFacts::read(tx, store, now_ms)?;
    let before = facts.heartbeat.clone().unwrap_or_default();
    let mut after = HeartbeatRecord {
        at_ms: now_ms,
        day_starts_at_hour: heartbeat.day_starts_at_hour.min(23),
        unsent_sales: heartbeat.unsent_sales,
        open_exceptions: heartbeat.open_exceptions,
        lanes: BTreeMap::new(),
        incidents: facts.incidents(),
        incident_ms: before.incident_ms,
    };
    if after.incidents > before.incidents {
        after.incident_ms = now_ms;
    }
    for (number, presence) in heartbeat.lanes.iter().take(LANES_MAX) {
        let mut lane = before.lanes.get(number).cloned().unwrap_or_default();
        let held = facts.lanes.iter().find(|lane| lane.number == *number);
        let has_all = |next_seq: Seq| held.map_or(1, |held| held.next_seq) >= next_seq;
        // A busy lane is always a few scans ahead, so its previous report is checked as well.
        if has_all(lane.vitals.next_seq) {
            lane.confirmed_ms = lane.confirmed_ms.max(lane.reported_ms);
        }
        lane.is_running = matches!(presence, LanePresence::Running(_));
        lane.is_switched_off = *presence == LanePresence::SwitchedOff;
        if let LanePresence::Running(vitals) = presence {
            let since = |fault: &LaneFault| (*fault, *lane.faults.get(fault).unwrap_or(&now_ms));
            lane.faults = vitals.faults.iter().map(since).collect();
            lane.vitals.release = printable(&vitals.release, TEXT_CHARS_MAX);
            lane.vitals.release_status = vitals.release_status.clone();
            let status = &mut lane.vitals.release_status;
            let versions = [
                &mut status.previous,
                &mut status.staged,
                &mut status.rolled_back,
            ];
            for version in versions.into_iter().flatten() {
                *version = printable(version, TEXT_CHARS_MAX);
            }
            lane.vitals.next_seq = vitals.next_seq;
            lane.vitals.unreplicated_sales = vitals.unreplicated_sales;
            lane.reported_ms = now_ms;
        }
        let has_ended = lane.is_switched_off && held.is_some_and(|held| held.is_off);
        if (lane.is_running || has_ended) && has_all(lane.vitals.next_seq) {
            lane.confirmed_ms = now_ms;
        }
        after.lanes.insert(*number, lane);
    }
    tx.execute(
        "INSERT INTO heartbeat (store, record) VALUES ($1, $2)
         ON CONFLICT (store) DO UPDATE SET record = excluded.record",
        params![store, Cbor(after)],
    )?;
    let zone = &heartbeat.time_zone;
    if *zone != facts.time_zone && jiff::tz::TimeZone::get(zone).is_ok() {
        let update = "UPDATE store SET time_zone = $2 WHERE store = $1";
        tx.execute(update, params![store, zone])?;
    }
    if let Ok(currency) = heartbeat.currency.parse::<money::Currency>() {
        let update = "UPDATE store SET currency = $2 WHERE store = $1 AND currency = ''";
        tx.execute(update, params![store, currency])?;
    }
    Ok(())
}
