//! The outage history: logs and journals every change to this lane's mode, leader, voter set and links, and
//! reads those changes back.
//!
//! One task watches the view and feeds a [`Recorder`]. Journaling a change advances counters in the view,
//! but none of the watched conditions, so the task does not trigger itself.

mod recorder;

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use api::{HqStatus, LaneStatus, LaneView, Mode, OutageHistory, OutageRecord, PeerStatus};
use catalog::Reference;
use futures::future::BoxFuture;
use ledger::{Entry, Fact, LaneId, StoreView};
use model::{LaneCondition, ModeKind, PeerLink, Refusal, StatusChange};
use parking_lot::{Mutex, MutexGuard};
use providers::await_optional;
use replica::StoreTime;
use tokio::sync::watch;

use crate::register::RegisterHandle;
use crate::{Core, Lane, LaneError};
use recorder::Recorder;

/// How often the task wakes up while it is waiting for something other than a new view.
const POLL_INTERVAL: Duration = Duration::from_millis(500);
/// How often to check whether an absent peer shut down cleanly. Each check reads from disk.
const ABSENT_PEER_INTERVAL: Duration = Duration::from_secs(1);
/// A history stops growing at this many records.
const RECORDS_MAX: usize = 2_000;
/// The maximum number of journal entries that are searched for one history.
const SEARCHED_ENTRIES_MAX: u64 = 1_000_000;
/// The number of entries read at a time. The journal has one reader, so this is kept small.
const PAGE_ENTRIES: u64 = 100;
const DAY_MS: u64 = 86_400_000;

/// A handle to the changes that are not journaled yet. Cloning returns another handle to the same changes.
#[derive(Clone)]
pub struct OutageLog(Arc<Mutex<Recorder>>);

impl OutageLog {
    pub fn new(core: &Core) -> OutageLog {
        let recorder = Recorder::new(core.clock.monotonic_time());
        OutageLog(Arc::new(Mutex::new(recorder)))
    }

    fn recorder(&self) -> MutexGuard<'_, Recorder> {
        self.0.lock()
    }

    /// Returns a fact with all changes that are not journaled yet, regardless of the rate limit. The register
    /// writes it when the lane closes.
    pub fn take_remaining(&self) -> Option<Fact> {
        let changes = self.recorder().take();
        (!changes.is_empty()).then_some(Fact::StatusChanged { changes })
    }

    /// Watches the view and journals its changes until the lane closes.
    pub async fn run(
        self,
        core: Core,
        register: RegisterHandle,
        mut view: watch::Receiver<Arc<LaneView>>,
    ) {
        let mut reader = ConditionReader::default();
        // Resolves to the changes that could not be written.
        let mut writing: Option<BoxFuture<'static, Vec<StatusChange>>> = None;
        loop {
            let current = view.borrow_and_update().clone();
            let conditions = reader.read(&core, &current.status);
            let now = core.clock.monotonic_time();
            let is_waiting = {
                let mut recorder = self.recorder();
                recorder.observe(now, core.clock.wall_ms(), conditions);
                let can_write = !matches!(current.status.mode, Mode::Stopped { .. });
                if can_write && writing.is_none() {
                    let due = recorder.take_if_due(now);
                    writing = due.map(|changes| write(register.clone(), changes));
                }
                recorder.is_waiting()
            };
            tokio::select! {
                biased;
                unwritten = await_optional(&mut writing) => {
                    writing = None;
                    self.recorder().restore(unwritten);
                }
                changed = view.changed() => if changed.is_err() { return },
                () = core.clock.sleep(POLL_INTERVAL), if is_waiting => {}
            }
        }
    }
}

/// Journals the changes, and returns them if that fails.
fn write(
    register: RegisterHandle,
    changes: Vec<StatusChange>,
) -> BoxFuture<'static, Vec<StatusChange>> {
    Box::pin(async move {
        let fact = Fact::StatusChanged {
            changes: changes.clone(),
        };
        match register.write_facts(vec![fact]).await {
            Some(Ok(_)) => Vec::new(),
            Some(Err(_)) | None => changes,
        }
    })
}

pub fn mode_kind(mode: &Mode) -> ModeKind {
    match mode {
        Mode::Connected => ModeKind::Connected,
        Mode::Partial { .. } => ModeKind::Partial,
        Mode::Offline { .. } => ModeKind::Offline,
        Mode::Stopped { .. } => ModeKind::Stopped,
    }
}

/// Derives the watched conditions from a lane's status.
#[derive(Default)]
struct ConditionReader {
    /// The link to each absent peer, and when it was determined.
    absent: BTreeMap<LaneId, (PeerLink, Duration)>,
    /// Head office's last known lag, for as long as it is unreachable.
    lag_in_outage: Option<u64>,
}

impl ConditionReader {
    fn read(&mut self, core: &Core, status: &LaneStatus) -> Vec<LaneCondition> {
        let mode = mode_kind(&status.mode);
        let mut conditions = Vec::new();
        for peer in status.lanes.iter().filter(|peer| !peer.this_lane) {
            let lane = peer.number;
            let link = self.link_to(core, peer);
            conditions.push(LaneCondition::Peer { lane, link });
        }
        // The list is empty if the store's state cannot be read, which says nothing about its lanes.
        if !status.lanes.is_empty() {
            let leader = status.lanes.iter().find(|peer| peer.leader);
            let voters = status.lanes.iter().filter(|peer| peer.voter);
            let mut lanes = Vec::from_iter(voters.map(|peer| peer.number));
            lanes.sort_unstable();
            let lane = leader.map(|peer| peer.number);
            conditions.extend([
                LaneCondition::Leader { lane },
                LaneCondition::Voters { lanes },
            ]);
        }
        conditions.push(LaneCondition::Mode { mode });
        if status.hq.configured {
            let reachable = self.is_hq_reachable(&status.hq);
            conditions.push(LaneCondition::HeadOffice { reachable });
        }
        conditions
    }

    fn link_to(&mut self, core: &Core, peer: &PeerStatus) -> PeerLink {
        if peer.reachable {
            self.absent.remove(&peer.lane);
            return PeerLink::Reachable;
        }
        let now = core.clock.monotonic_time();
        match self.absent.get(&peer.lane) {
            Some((link, at)) if now < *at + ABSENT_PEER_INTERVAL => *link,
            _ => {
                let link = if is_switched_off(core, peer.lane).unwrap_or(false) {
                    PeerLink::SwitchedOff
                } else {
                    PeerLink::Unreachable
                };
                self.absent.insert(peer.lane, (link, now));
                link
            }
        }
    }

    /// Returns whether head office is reachable. The problem also clears when this lane merely stops
    /// uploading, so an outage ends only once head office has received something.
    fn is_hq_reachable(&mut self, hq: &HqStatus) -> bool {
        let is_stuck = |before| hq.lag_entries > 0 && hq.lag_entries >= before;
        let is_down = hq.problem.is_some() || self.lag_in_outage.is_some_and(is_stuck);
        self.lag_in_outage = is_down.then_some(hq.lag_entries);
        !is_down
    }
}

/// Returns whether a peer's journal is empty or ends with a clean shutdown. Without a quorum, only this
/// lane's replica shows the shutdown.
fn is_switched_off(core: &Core, peer: LaneId) -> Result<bool, LaneError> {
    let held = core.journal.head(peer).next_seq;
    let record = core.state.view(|store| store.lane(peer))?;
    if let Some(record) = record.filter(|record| record.head.next_seq >= held) {
        return Ok(record.closed || record.head.next_seq == 1);
    }
    let last = core.journal.read(peer, held.max(2) - 1, 1, 1)?.pop();
    let body = last.and_then(|entry| entry.body().ok());
    Ok(body.is_some_and(|body| body.fact == Fact::LaneClosed))
}

/// Logs a refusal if it was caused by an outage. Resource names show only the last digits of a card or code.
pub fn log_refusal(refusal: &Refusal) {
    if let Some((what, reason)) = outage_reason(refusal) {
        tracing::warn!("refused {what}: {reason}");
    }
}

/// Returns what was refused and why, if an outage was the cause.
pub fn outage_reason(refusal: &Refusal) -> Option<(&str, &'static str)> {
    Some(match refusal {
        Refusal::Offline { what } => (&**what, "the settings forbid it while offline"),
        Refusal::RiskNeeded { what, .. } => (&**what, "it needs a manager while offline"),
        Refusal::RiskLimit { what, .. } => (&**what, "it exceeds the offline risk limit"),
        Refusal::NotConfirmed { what } => (&**what, "the store did not confirm it"),
        // The name can contain whatever was typed, so it is not logged.
        Refusal::CannotCheck { .. } => ("an unknown number", "this lane may be behind"),
        Refusal::CustomersNotSynced => ("an unknown customer", "this lane may be behind"),
        Refusal::OtherStoreUnreachable { what } | Refusal::OtherStoreRiskNeeded { what, .. } => {
            (&**what, "another store did not confirm it")
        }
        Refusal::CouponUnconfirmed { .. } => ("a coupon", "head office did not confirm it"),
        Refusal::HeadOfficeUnreachable { .. } => ("a return", "head office is unreachable"),
        _ => return None,
    })
}

/// A record's Unix time in milliseconds, its summary and its change.
type HistoryLine = (u64, String, Option<StatusChange>);

fn change_line(change: StatusChange) -> HistoryLine {
    (change.at_ms, change.to_string(), Some(change))
}

/// Returns the history lines in a journal entry, oldest first.
fn lines_of(entry: &Entry) -> Vec<HistoryLine> {
    let Ok(body) = entry.body() else {
        return Vec::new();
    };
    let line = |summary: &str| vec![(body.hlc.wall_ms, summary.to_owned(), None)];
    match body.fact {
        Fact::StatusChanged { changes } => changes.into_iter().map(change_line).collect(),
        Fact::LaneStarted { .. } => line("this lane started"),
        Fact::LaneClosed => line("this lane shut down"),
        _ => Vec::new(),
    }
}

impl Lane {
    /// Returns this lane's outage history for the last `days` days, including changes that are not journaled
    /// yet. This reads the journal for the whole period, so it blocks.
    pub fn outage_history(&self, days: u32) -> Result<OutageHistory, LaneError> {
        let core = &self.shared.core;
        let since_ms = (core.clock.wall_ms()).saturating_sub(u64::from(days) * DAY_MS);
        // Read the head first. A change that is journaled in between is then left out instead of repeated.
        let mut end = core.journal.head(core.identity.lane).next_seq;
        let pending = self.shared.outages.recorder().pending().to_vec();
        let mut newest_first = Vec::from_iter(pending.into_iter().rev().map(change_line));
        let first = end.saturating_sub(SEARCHED_ENTRIES_MAX).max(1);
        let mut is_covered = false;
        while !is_covered && end > first && newest_first.len() < RECORDS_MAX {
            let from = end.saturating_sub(PAGE_ENTRIES).max(first);
            let count = (end - from) as usize;
            let page = (core.journal).read(core.identity.lane, from, count, usize::MAX)?;
            newest_first.extend(page.iter().flat_map(lines_of).rev());
            let oldest = page.first().and_then(|entry| entry.timestamp().ok());
            is_covered = from == 1 || oldest.is_some_and(|at| at.wall_ms < since_ms);
            end = from;
        }
        let settings = (core.state).read(|tables| StoreView::new(tables).settings());
        let zone = settings.map_or(String::new(), |settings| settings.time_zone.clone());
        let mut time = StoreTime::default();
        let lines = newest_first.into_iter().rev();
        let records =
            lines
                .filter(|(at_ms, ..)| *at_ms >= since_ms)
                .map(|(at_ms, summary, change)| OutageRecord {
                    at: time.local_time(at_ms, &zone),
                    summary,
                    change,
                });
        Ok(OutageHistory {
            records: records.collect(),
            truncated: !is_covered,
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_head_office_outage_ends_only_when_head_office_receives_something() {
        let mut reader = ConditionReader::default();
        let mut check = |has_problem: bool, lag_entries, expected| {
            let hq = HqStatus {
                configured: true,
                lag_entries,
                problem: has_problem.then(|| "no response".to_owned()),
                ..HqStatus::default()
            };
            assert_eq!(reader.is_hq_reachable(&hq), expected, "{hq:?}");
        };
        check(false, 3, true);
        check(true, 5, false);
        check(false, 5, false);
        check(false, 9, false);
        check(false, 4, true);
        check(true, 0, false);
        check(false, 0, true);
    }
}
