//! Turns observations of a lane's status into changes, and decides when to journal them.
//!
//! The number of pending changes and the rate of facts are both bounded. Changes beyond those bounds are
//! merged, which preserves the number of outages and their total duration.

use std::collections::BTreeMap;
use std::time::Duration;

use model::{LaneCondition, PeerLink, StatusChange};

/// How long a lane may take to find its peers after starting. Outages that end sooner are not recorded.
const STARTUP_PERIOD: Duration = Duration::from_secs(5);
/// How long doubtful evidence of an outage must persist. See [`Watched::is_doubtful`].
const CONFIRMATION_PERIOD: Duration = Duration::from_secs(3);
/// How long a change waits for related ones, so that they share a fact.
const COALESCE_DELAY: Duration = Duration::from_secs(1);
/// The number of facts that may be written in quick succession.
const BURST_FACTS_MAX: u32 = 10;
/// The interval between facts once the burst is used up. A crash loses at most this much of the history.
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

/// The current condition of one subject. Times are monotonic.
struct Watched {
    condition: LaneCondition,
    /// When the current outage began, or the evidence for one first appeared.
    outage_since: Option<Duration>,
}

fn is_switched_off(condition: &LaneCondition) -> bool {
    matches!(condition, LaneCondition::Peer { link, .. } if *link == PeerLink::SwitchedOff)
}

fn to_ms(duration: Duration) -> u64 {
    u64::try_from(duration.as_millis()).unwrap_or(u64::MAX)
}

/// Returns a change to a condition that began `age` before `wall_ms`.
fn change_to(condition: LaneCondition, wall_ms: u64, age: Duration) -> StatusChange {
    StatusChange {
        at_ms: wall_ms.saturating_sub(to_ms(age)),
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

    fn update(&mut self, now: Duration, wall_ms: u64, new: LaneCondition) -> Option<StatusChange> {
        let mut change = change_to(new, wall_ms, Duration::ZERO);
        if change.condition.is_outage() {
            let age = now.saturating_sub(*self.outage_since.get_or_insert(now));
            if self.is_doubtful() {
                if age < CONFIRMATION_PERIOD {
                    return None;
                }
                change = change_to(change.condition, wall_ms, age);
            }
        } else if let Some(since) = self.outage_since.take() {
            let lasted = now.saturating_sub(since);
            // The news of a clean shutdown can arrive just after the connection is lost.
            let is_late_news = is_switched_off(&change.condition) && lasted < CONFIRMATION_PERIOD;
            if self.condition.is_outage() && !is_late_news {
                change.outages = 1;
                change.outage_ms = to_ms(lasted);
            }
        }
        let before = std::mem::replace(&mut self.condition, change.condition.clone());
        (before != change.condition).then_some(change)
    }
}

/// The conditions that a lane has observed, and the changes that are not journaled yet. Times are monotonic.
pub struct Recorder {
    /// The end of the startup period, or `None` once it has passed.
    starting_until: Option<Duration>,
    watched: BTreeMap<Subject, Watched>,
    pending: Vec<StatusChange>,
    /// When the pending changes have waited long enough for related ones.
    coalesced_at: Duration,
    /// When the full burst of facts will be available again.
    refilled_at: Duration,
}

impl Recorder {
    pub fn new(now: Duration) -> Recorder {
        Recorder {
            starting_until: Some(now + STARTUP_PERIOD),
            watched: BTreeMap::new(),
            pending: Vec::new(),
            coalesced_at: now,
            refilled_at: now,
        }
    }

    /// Records and logs every condition that differs from the last observation. The first condition of a
    /// subject is recorded only if it is an outage.
    pub fn observe(&mut self, now: Duration, wall_ms: u64, conditions: Vec<LaneCondition>) {
        let mut changes = Vec::new();
        for condition in conditions {
            let subject = Subject::of(&condition);
            if let Some(watched) = self.watched.get_mut(&subject) {
                changes.extend(watched.update(now, wall_ms, condition));
                continue;
            }
            let outage_since = condition.is_outage().then_some(now);
            if outage_since.is_some() {
                changes.push(change_to(condition.clone(), wall_ms, Duration::ZERO));
            }
            let watched = Watched {
                condition,
                outage_since,
            };
            self.watched.insert(subject, watched);
        }
        if let Some(until) = self.starting_until {
            if now < until {
                return;
            }
            self.starting_until = None;
            let outages = self.watched.values().filter(|it| it.condition.is_outage());
            changes = Vec::from_iter(outages.map(|outage| {
                let age = now.saturating_sub(outage.outage_since.unwrap_or(now));
                change_to(outage.condition.clone(), wall_ms, age)
            }));
        }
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
        self.pending.push(change);
        &self.pending[self.pending.len() - 1]
    }

    pub fn pending(&self) -> &[StatusChange] {
        &self.pending
    }

    /// Returns whether something may happen without a change in the view, so that the caller must poll.
    pub fn is_waiting(&self) -> bool {
        self.starting_until.is_some()
            || !self.pending.is_empty()
            || self.watched.values().any(|it| it.outage_since.is_some())
    }

    /// Removes and returns the pending changes if it is time to journal them.
    pub fn take_if_due(&mut self, now: Duration) -> Option<Vec<StatusChange>> {
        let is_allowed = self.refilled_at <= now + FACT_INTERVAL * (BURST_FACTS_MAX - 1);
        if self.pending.is_empty() || now < self.coalesced_at || !is_allowed {
            return None;
        }
        self.refilled_at = self.refilled_at.max(now) + FACT_INTERVAL;
        self.coalesced_at = now + COALESCE_DELAY;
        Some(self.take())
    }

    /// Removes and returns the pending changes.
    pub fn take(&mut self) -> Vec<StatusChange> {
        let merged = self.pending.iter().filter(|change| change.merged > 0);
        merged.for_each(log);
        std::mem::take(&mut self.pending)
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

    /// Observes each condition from its second until the next one, and returns the facts that were due.
    fn facts(steps: &[(u64, LaneCondition)]) -> Vec<Vec<StatusChange>> {
        let mut recorder = Recorder::new(Duration::ZERO);
        let end = steps[steps.len() - 1].0 + 60;
        let facts = (0..end).filter_map(|second| {
            let (_, condition) = steps.iter().rfind(|(from, _)| *from <= second)?;
            let now = Duration::from_secs(second);
            recorder.observe(now, second * 1000, vec![condition.clone()]);
            recorder.take_if_due(now)
        });
        facts.collect()
    }

    #[track_caller]
    fn check(steps: &[(u64, LaneCondition)], expected: &[&str]) {
        let changes = facts(steps).into_iter().flatten();
        let lines = changes.map(|change| format!("{}: {change}", change.at_ms / 1000));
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
        let mut recorder = Recorder::new(Duration::ZERO);
        let observe = |recorder: &mut Recorder, second, condition| {
            recorder.observe(Duration::from_secs(second), second * 1000, vec![condition]);
        };
        observe(&mut recorder, 9, UP);
        assert!(!recorder.is_waiting());
        observe(&mut recorder, 10, DOWN);
        let unwritten = recorder.take();
        observe(&mut recorder, 12, UP);
        recorder.restore(unwritten);
        let conditions = recorder.take().into_iter().map(|change| change.condition);
        assert_eq!(Vec::from_iter(conditions), [DOWN, UP]);
    }
}
