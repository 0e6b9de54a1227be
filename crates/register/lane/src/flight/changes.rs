//! Turns recorded statuses into changes, and decides when to log and journal them.
//!
//! The number of pending changes and the rate of facts are both bounded. Changes beyond those bounds are
//! merged, which preserves the number of outages and their total duration.

use std::collections::BTreeMap;
use std::time::Duration;

use model::{LaneCondition, PeerLink, StatusChange};
use recording::{FlightEvent, FlightRecord, FlightStatus};

/// How long a lane may take to find its peers after starting. Outages that end sooner are ignored.
const STARTUP_MS: u64 = 5_000;
/// How long doubtful evidence of an outage must persist. See [`Watched::is_doubtful`].
const CONFIRMATION_MS: u64 = 3_000;
/// How long a change waits for related ones, so that they share a fact.
const COALESCE_DELAY: Duration = Duration::from_secs(1);
/// The number of facts that may be written in quick succession.
const BURST_FACTS_MAX: u32 = 10;
/// The interval between facts once the burst is used up.
const FACT_INTERVAL: Duration = Duration::from_secs(30);
/// The maximum number of pending changes per subject.
const SUBJECT_CHANGES_MAX: usize = 4;

/// The aspect of the status that a condition describes.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Subject {
    Peer(u32),
    Leader,
    Voters,
    Mode,
    HeadOffice,
}

impl Subject {
    fn of(condition: &LaneCondition) -> Subject {
        match condition {
            LaneCondition::Peer { lane, .. } => Subject::Peer(*lane),
            LaneCondition::Leader { .. } => Subject::Leader,
            LaneCondition::Voters { .. } => Subject::Voters,
            LaneCondition::Mode { .. } => Subject::Mode,
            LaneCondition::HeadOffice { .. } => Subject::HeadOffice,
        }
    }
}

/// The current condition of one subject.
struct Watched {
    condition: LaneCondition,
    /// When the current outage began, or the evidence for one first appeared.
    outage_since_ms: Option<u64>,
}

fn is_switched_off(condition: &LaneCondition) -> bool {
    matches!(condition, LaneCondition::Peer { link, .. } if *link == PeerLink::SwitchedOff)
}

fn conditions_of(status: &FlightStatus) -> Vec<LaneCondition> {
    let mut conditions = Vec::new();
    for (lanes, link) in [
        (&status.up, PeerLink::Reachable),
        (&status.lost, PeerLink::Unreachable),
        (&status.off, PeerLink::SwitchedOff),
    ] {
        conditions.extend(lanes.iter().map(|&lane| LaneCondition::Peer { lane, link }));
    }

    // The list is empty if the store's state cannot be read, which says nothing about its lanes.
    if !status.voters.is_empty() {
        let lanes = status.voters.clone();
        conditions.push(LaneCondition::Leader {
            lane: status.leader,
        });
        conditions.push(LaneCondition::Voters { lanes });
    }

    let reachable = !status.hq_down;
    conditions.push(LaneCondition::Mode { mode: status.mode });
    conditions.push(LaneCondition::HeadOffice { reachable });
    conditions
}

fn change_to(condition: LaneCondition, at_ms: u64) -> StatusChange {
    StatusChange {
        at_ms,
        condition,
        outages: 0,
        outage_ms: 0,
        merged: 0,
    }
}

impl Watched {
    /// Returns whether evidence of an outage must be confirmed first.
    ///
    /// One failed request to head office is not an outage. Recording it would cause another upload, which
    /// could fail in turn. And a peer's first entry can arrive before the view shows its connection.
    fn is_doubtful(&self) -> bool {
        is_switched_off(&self.condition) || Subject::of(&self.condition) == Subject::HeadOffice
    }

    fn update(&mut self, now_ms: u64, new: LaneCondition) -> Option<StatusChange> {
        let mut change = change_to(new, now_ms);
        if change.condition.is_outage() {
            let since_ms = *self.outage_since_ms.get_or_insert(now_ms);
            if self.is_doubtful() {
                if now_ms.abs_diff(since_ms) < CONFIRMATION_MS {
                    return None;
                }
                change.at_ms = since_ms;
            }
        } else if let Some(since_ms) = self.outage_since_ms.take() {
            let lasted_ms = now_ms.saturating_sub(since_ms);
            // The news of a clean shutdown can arrive just after the connection is lost.
            let is_late_news = is_switched_off(&change.condition) && lasted_ms < CONFIRMATION_MS;
            if self.condition.is_outage() && !is_late_news {
                change.outages = 1;
                change.outage_ms = lasted_ms;
            }
        }

        let before = std::mem::replace(&mut self.condition, change.condition.clone());
        (before != change.condition).then_some(change)
    }
}

/// Finds the changes in the statuses of one process. Times are Unix milliseconds.
pub struct ChangeTracker {
    /// When the process started, or `None` once the startup period has passed.
    started_ms: Option<u64>,
    latest: Vec<LaneCondition>,
    watched: BTreeMap<Subject, Watched>,
}

impl ChangeTracker {
    pub fn new(now_ms: u64) -> ChangeTracker {
        ChangeTracker {
            started_ms: Some(now_ms),
            latest: Vec::new(),
            watched: BTreeMap::new(),
        }
    }

    pub fn observe(&mut self, now_ms: u64, status: &FlightStatus) -> Vec<StatusChange> {
        let mut changes = self.advance(now_ms);
        self.latest = conditions_of(status);
        changes.extend(self.advance(now_ms));
        changes
    }

    /// Returns the changes that follow if the latest status holds until now. The first condition of a subject
    /// is a change only if it is an outage.
    fn advance(&mut self, now_ms: u64) -> Vec<StatusChange> {
        let mut changes = Vec::new();
        for condition in self.latest.iter().cloned() {
            let subject = Subject::of(&condition);
            if let Some(watched) = self.watched.get_mut(&subject) {
                changes.extend(watched.update(now_ms, condition));
                continue;
            }

            let outage_since_ms = condition.is_outage().then_some(now_ms);
            if condition.is_outage() {
                changes.push(change_to(condition.clone(), now_ms));
            }
            self.watched.insert(
                subject,
                Watched {
                    condition,
                    outage_since_ms,
                },
            );
        }

        let Some(started_ms) = self.started_ms else {
            return changes;
        };
        if now_ms.abs_diff(started_ms) < STARTUP_MS {
            return Vec::new();
        }

        self.started_ms = None;
        let outages = self.watched.values().filter(|it| it.condition.is_outage());
        outages
            .map(|it| change_to(it.condition.clone(), it.outage_since_ms.unwrap_or(now_ms)))
            .collect()
    }
}

pub struct HistoryLine {
    pub at_ms: u64,
    pub summary: String,
    pub change: Option<StatusChange>,
}

/// Derives the outage history from a lane's records, oldest first.
pub fn history(records: &[FlightRecord], now_ms: u64) -> Vec<HistoryLine> {
    let note = |at_ms, summary: &str| HistoryLine {
        at_ms,
        summary: summary.to_owned(),
        change: None,
    };
    let line = |change: StatusChange| HistoryLine {
        at_ms: change.at_ms,
        summary: change.to_string(),
        change: Some(change),
    };
    let is_end =
        |record: &FlightRecord| matches!(record.event, FlightEvent::Closed | FlightEvent::Died);

    let mut lines = Vec::new();
    for (index, run) in records.split_inclusive(is_end).enumerate() {
        // The first run may have started before the recording begins.
        if index > 0 {
            lines.push(note(run[0].at_ms, "this lane started"));
        }

        let mut tracker = ChangeTracker::new(run[0].at_ms);
        for record in run {
            if let FlightEvent::Status(status) = &record.event {
                lines.extend(tracker.observe(record.at_ms, status).into_iter().map(line));
            }
        }

        let last = &run[run.len() - 1];
        let until_ms = if is_end(last) { last.at_ms } else { now_ms };
        lines.extend(tracker.advance(until_ms).into_iter().map(line));
        if last.event == FlightEvent::Closed {
            lines.push(note(until_ms, "this lane shut down"));
        }
    }
    lines
}

/// The changes that are not journaled yet. Times are monotonic.
#[derive(Default)]
pub struct PendingChanges {
    pending: Vec<StatusChange>,
    /// When the pending changes have waited long enough for related ones.
    coalesced_at: Duration,
    /// When the full burst of facts will be available again.
    refilled_at: Duration,
}

impl PendingChanges {
    /// Adds and logs changes.
    pub fn add(&mut self, now: Duration, changes: Vec<StatusChange>) {
        for change in changes {
            if self.pending.is_empty() {
                self.coalesced_at = now + COALESCE_DELAY;
            }
            let change = self.push(change);
            // A merged change is logged when it is journaled, so the log has the same rate limit.
            if change.merged == 0 {
                log(change);
            }
        }
    }

    /// Adds a pending change. If its subject already has too many, the latest one is merged into it.
    fn push(&mut self, mut change: StatusChange) -> &StatusChange {
        let subject = Subject::of(&change.condition);
        let mut same = (0..self.pending.len())
            .filter(|at| Subject::of(&self.pending[*at].condition) == subject);
        if let Some(latest) = same.nth(SUBJECT_CHANGES_MAX - 1) {
            let latest = self.pending.remove(latest);
            change.outages = change.outages.saturating_add(latest.outages);
            change.outage_ms = change.outage_ms.saturating_add(latest.outage_ms);
            change.merged = (change.merged.saturating_add(latest.merged)).saturating_add(1);
        }
        self.pending.push_mut(change)
    }

    /// Removes and returns the pending changes if it is time to journal them.
    pub fn take_if_due(&mut self, now: Duration) -> Option<Vec<StatusChange>> {
        let is_allowed = self.refilled_at <= now + FACT_INTERVAL * (BURST_FACTS_MAX - 1);
        if self.pending.is_empty() || now < self.coalesced_at || !is_allowed {
            return None;
        }
        self.refilled_at = self.refilled_at.max(now) + FACT_INTERVAL;
        self.coalesced_at = now + COALESCE_DELAY;
        self.take()
    }

    /// Removes and returns the pending changes, without those that no report needs.
    pub fn take(&mut self) -> Option<Vec<StatusChange>> {
        let merged = self.pending.iter().filter(|change| change.merged > 0);
        merged.for_each(log);

        let mut changes = std::mem::take(&mut self.pending);
        changes.retain(|it| {
            !matches!(
                Subject::of(&it.condition),
                Subject::Leader | Subject::Voters
            )
        });
        (!changes.is_empty()).then_some(changes)
    }

    /// Puts back changes that could not be journaled.
    pub fn restore(&mut self, unwritten: Vec<StatusChange>) {
        for change in std::mem::replace(&mut self.pending, unwritten) {
            self.push(change);
        }
    }
}

fn log(change: &StatusChange) {
    if change.condition.is_outage() {
        tracing::warn!("{change}");
    } else {
        tracing::info!("{change}");
    }
}

#[cfg(test)]
mod tests {
    use model::ModeKind;

    use super::*;

    const UP: LaneCondition = peer(PeerLink::Reachable);
    const DOWN: LaneCondition = peer(PeerLink::Unreachable);
    const OFF: LaneCondition = peer(PeerLink::SwitchedOff);

    const fn peer(link: PeerLink) -> LaneCondition {
        LaneCondition::Peer { lane: 2, link }
    }

    fn status(condition: &LaneCondition) -> FlightStatus {
        let peers = |link| Vec::from_iter((*condition == link).then_some(2));
        FlightStatus {
            mode: match condition {
                LaneCondition::Mode { mode } => *mode,
                _ => ModeKind::Connected,
            },
            leader: None,
            voters: Vec::new(),
            up: peers(UP),
            lost: peers(DOWN),
            off: peers(OFF),
            hq_down: *condition == LaneCondition::HeadOffice { reachable: false },
        }
    }

    /// Observes each condition from its second until the next one, and returns the facts that were due.
    fn facts(steps: &[(u64, LaneCondition)]) -> Vec<Vec<StatusChange>> {
        let mut tracker = ChangeTracker::new(0);
        let mut pending = PendingChanges::default();
        let end = steps[steps.len() - 1].0 + 60;
        let facts = (0..end).filter_map(|second| {
            let (_, condition) = steps.iter().rfind(|(from, _)| *from <= second)?;
            let now = Duration::from_secs(second);
            pending.add(now, tracker.observe(second * 1000, &status(condition)));
            pending.take_if_due(now)
        });
        facts.collect()
    }

    /// Checks both the journaled changes and the history that is derived from the recording.
    #[track_caller]
    fn check(steps: &[(u64, LaneCondition)], expected: &[&str]) {
        let changes = facts(steps).into_iter().flatten();
        let lines = changes.map(|change| format!("{}: {change}", change.at_ms / 1000));
        assert_eq!(Vec::from_iter(lines), expected);

        let records = steps.iter().map(|(second, condition)| FlightRecord {
            at_ms: second * 1000,
            skipped: 0,
            event: FlightEvent::Status(status(condition)),
        });
        let lines = history(&Vec::from_iter(records), u64::MAX).into_iter();
        let lines = lines.map(|line| format!("{}: {}", line.at_ms / 1000, line.summary));
        assert_eq!(Vec::from_iter(lines), expected);
    }

    #[test]
    fn startup_is_quiet_unless_an_outage_outlasts_it() {
        check(&[(0, UP)], &[]);
        check(&[(0, DOWN), (3, UP)], &[]);
        check(&[(0, OFF)], &[]);
        check(
            &[(0, DOWN), (200, UP)],
            &[
                "0: lane 2 is unreachable",
                "200: lane 2 is reachable after an outage of 3 min 20 s",
            ],
        );
    }

    #[test]
    fn a_clean_shutdown_is_not_an_outage() {
        check(
            &[(0, UP), (10, OFF), (50, DOWN), (51, UP)],
            &["10: lane 2 is switched off", "51: lane 2 is reachable"],
        );
        check(
            &[(0, UP), (10, DOWN), (11, OFF)],
            &["10: lane 2 is unreachable", "11: lane 2 is switched off"],
        );
        check(
            &[(0, OFF), (10, DOWN), (40, OFF)],
            &[
                "10: lane 2 is unreachable",
                "40: lane 2 is switched off after an outage of 30.0 s",
            ],
        );
    }

    #[test]
    fn an_outage_continues_across_modes() {
        let mode = |mode| LaneCondition::Mode { mode };
        check(
            &[
                (0, mode(ModeKind::Connected)),
                (10, mode(ModeKind::Partial)),
                (12, mode(ModeKind::Offline)),
                (7_330, mode(ModeKind::Connected)),
            ],
            &[
                "10: this lane reaches peers, but cannot commit",
                "12: this lane is offline",
                "7330: this lane is connected after an outage of 2 h 2 min",
            ],
        );
    }

    #[test]
    fn one_failed_upload_is_not_an_outage() {
        let hq = |reachable| LaneCondition::HeadOffice { reachable };
        check(&[(0, hq(true)), (10, hq(false)), (12, hq(true))], &[]);
        check(
            &[(0, hq(true)), (10, hq(false)), (20, hq(true))],
            &[
                "10: head office is unreachable",
                "20: head office is reachable after an outage of 10.0 s",
            ],
        );
    }

    #[test]
    fn a_flapping_link_is_rate_limited_without_losing_outages() {
        let flaps = (0..300).flat_map(|flap| [(10 + 3 * flap, DOWN), (12 + 3 * flap, UP)]);
        let facts = facts(&Vec::from_iter([(0, UP)].into_iter().chain(flaps)));
        assert!(facts.len() <= 10 + 900 / 30 + 1, "{}", facts.len());
        assert!(facts.iter().all(|fact| fact.len() <= SUBJECT_CHANGES_MAX));
        let sum = |of: fn(&StatusChange) -> u64| facts.iter().flatten().map(of).sum::<u64>();
        assert_eq!(sum(|change| change.outages.into()), 300);
        assert_eq!(sum(|change| change.outage_ms), 600_000);
        assert_eq!(sum(|change| 1 + u64::from(change.merged)), 600);
    }

    #[test]
    fn changes_survive_a_failed_write_in_order() {
        let mut pending = PendingChanges::default();
        pending.add(Duration::ZERO, vec![change_to(DOWN, 0)]);
        let unwritten = pending.take().unwrap();
        pending.add(Duration::ZERO, vec![change_to(UP, 0)]);
        pending.restore(unwritten);

        let conditions = pending
            .take()
            .unwrap()
            .into_iter()
            .map(|change| change.condition);
        assert_eq!(Vec::from_iter(conditions), [DOWN, UP]);
    }
}
