//! The task that records a lane's status, settings and pulse, and journals its outages for the reports.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use api::{HqStatus, LaneStatus, LaneView, Mode};
use catalog::OfflinePolicy;
use futures::future::BoxFuture;
use ledger::{Fact, LaneId, Seq};
use model::{ModeKind, StatusChange};
use providers::await_optional;
use recording::{FlightEvent, FlightPolicy, FlightStatus, IDLE_PULSE_MS, PULSE_MS};
use replica::LaneError;
use tokio::sync::watch;

use crate::flight::Job;
use crate::flight::changes::ChangeTracker;
use crate::register::handle::RegisterHandle;
use crate::shared::Core;

/// How long a lane counts as busy after a journal entry or a change to its status.
const BUSY_TIME: Duration = Duration::from_secs(5);
/// How often an idle lane checks whether it was paused. The check does not touch the disk.
const IDLE_TICK_MS: u64 = 2_000;
/// A tick that is later than this means that the process was not running.
const PAUSE_MIN: Duration = Duration::from_secs(1);

pub async fn run(core: Core, register: RegisterHandle, mut view: watch::Receiver<Arc<LaneView>>) {
    let recorder = &core.flight;
    let mut reader = StatusReader::default();
    let mut tracker = ChangeTracker::new(core.clock.wall_ms());
    let mut recorded_status = None;
    let mut recorded_policy = None;
    let mut book_version = None;
    let mut journal_seq = 0;
    let mut busy_until = Duration::ZERO;
    let mut tick = Tick::after(&core, 0);
    let mut writing = None;

    loop {
        let mut is_due = false;
        tokio::select! {
            biased;
            () = &mut tick.timer => is_due = true,
            unwritten = await_optional(&mut writing) => {
                writing = None;
                recorder.unjournaled.lock().restore(unwritten);
            }
            changed = view.changed() => if changed.is_err() { return },
        }

        let now = core.clock.monotonic_time();
        let now_ms = core.clock.wall_ms();
        if now > tick.due_at + PAUSE_MIN {
            recorder.record_at(tick.started_ms + tick.interval_ms / 2, FlightEvent::Paused);
            recorded_status = None;
            is_due = true;
        }

        let current = view.borrow_and_update().clone();
        let version = current.status.book_version;
        if book_version.replace(version) != Some(version)
            && let Some(policy) = read_policy(&core)
            && recorded_policy.as_ref() != Some(&policy)
            && recorder.record_at(now_ms, FlightEvent::Policy(policy.clone()))
        {
            recorded_policy = Some(policy);
        }

        let status = reader.read(&core, &current.status);
        let mode = status.mode;
        let has_changed = recorded_status.as_ref() != Some(&status);
        if has_changed || is_due {
            let mut unjournaled = recorder.unjournaled.lock();
            unjournaled.add(now, tracker.observe(now_ms, &status));
            if mode != ModeKind::Stopped && writing.is_none() {
                let due = unjournaled.take_if_due(now);
                writing = due.map(|changes| write(register.clone(), changes));
            }
        }
        if has_changed {
            let is_queued = recorder.record_at(now_ms, FlightEvent::Status(status.clone()));
            recorded_status = is_queued.then_some(status);
        }

        if has_changed || journal_seq != current.status.journal_seq {
            journal_seq = current.status.journal_seq;
            busy_until = now + BUSY_TIME;
        }

        // Peers can date an idle lane's death, unless it is cut off from them.
        let is_busy = now < busy_until || mode == ModeKind::Offline || recorder.never_idles;
        let interval_ms = if is_busy { PULSE_MS } else { IDLE_TICK_MS };
        if is_due || interval_ms < tick.interval_ms {
            if is_busy || now_ms / IDLE_PULSE_MS != tick.started_ms / IDLE_PULSE_MS {
                drop(recorder.jobs.try_send(Job::Pulse(now_ms)));
            }
            tick = Tick::after(&core, interval_ms);
        }
    }
}

struct Tick {
    timer: BoxFuture<'static, ()>,
    /// The Unix time at which the timer was set.
    started_ms: u64,
    interval_ms: u64,
    /// The monotonic time at which the timer expires.
    due_at: Duration,
}

impl Tick {
    fn after(core: &Core, interval_ms: u64) -> Tick {
        let interval = Duration::from_millis(interval_ms);
        Tick {
            timer: core.clock.sleep(interval),
            started_ms: core.clock.wall_ms(),
            interval_ms,
            due_at: core.clock.monotonic_time() + interval,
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

fn mode_kind(mode: &Mode) -> ModeKind {
    match mode {
        Mode::Connected => ModeKind::Connected,
        Mode::Partial { .. } => ModeKind::Partial,
        Mode::Offline { .. } => ModeKind::Offline,
        Mode::Stopped { .. } => ModeKind::Stopped,
    }
}

fn read_policy(core: &Core) -> Option<FlightPolicy> {
    let settings = core.tentative.settings().ok()?;
    let offline = OfflinePolicy {
        // The default depends on the currency, which is not recorded.
        risk_max_minor: settings
            .offline
            .risk_limit_minor(settings.currency)
            .try_into()
            .ok(),
        ..(*settings.offline).clone()
    };
    let cards_max_minor = settings.offline_cards.total_limit_minor(settings.currency);
    Some(FlightPolicy {
        offline,
        cards_max_minor: Some(cards_max_minor),
    })
}

/// Reduces a lane's status to the part that is recorded.
#[derive(Default)]
struct StatusReader {
    /// Whether each absent peer is switched off, as of this head of its journal.
    absent: BTreeMap<LaneId, (Seq, bool)>,
    /// Head office's last known lag, for as long as it is unreachable.
    lag_in_outage: Option<u64>,
}

impl StatusReader {
    fn read(&mut self, core: &Core, status: &LaneStatus) -> FlightStatus {
        let mut lanes = Vec::from_iter(&status.lanes);
        lanes.sort_unstable_by_key(|lane| lane.number);
        let voters = lanes.iter().filter(|lane| lane.voter);
        let mut summary = FlightStatus {
            mode: mode_kind(&status.mode),
            leader: lanes
                .iter()
                .find(|lane| lane.leader)
                .map(|lane| lane.number),
            voters: voters.map(|lane| lane.number).collect(),
            up: Vec::new(),
            lost: Vec::new(),
            off: Vec::new(),
            hq_down: status.hq.configured && !self.is_hq_reachable(&status.hq),
        };

        for peer in lanes.iter().filter(|lane| !lane.this_lane) {
            if peer.reachable {
                self.absent.remove(&peer.lane);
                summary.up.push(peer.number);
            } else if peer.switched_off || self.is_switched_off(core, peer.lane) {
                summary.off.push(peer.number);
            } else {
                summary.lost.push(peer.number);
            }
        }
        summary
    }

    fn is_switched_off(&mut self, core: &Core, peer: LaneId) -> bool {
        let held = core.journal.head(peer).next_seq;
        if let Some((seq, is_off)) = self.absent.get(&peer)
            && *seq == held
        {
            return *is_off;
        }

        // Without evidence of a clean shutdown, a peer counts as unreachable.
        let is_off = has_closed(core, peer, held).unwrap_or(false);
        self.absent.insert(peer, (held, is_off));
        is_off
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
fn has_closed(core: &Core, peer: LaneId, held: Seq) -> Result<bool, LaneError> {
    let record = core.state.view(|store| store.lane(peer))?;
    if let Some(record) = record.filter(|record| record.head.next_seq >= held) {
        return Ok(record.closed || record.head.next_seq == 1);
    }
    let last = core.journal.read(peer, held.max(2) - 1, 1, 1)?.pop();
    let body = last.and_then(|entry| entry.body().ok());
    Ok(body.is_some_and(|body| body.fact == Fact::LaneClosed))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_head_office_outage_ends_only_when_head_office_receives_something() {
        let mut reader = StatusReader::default();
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
