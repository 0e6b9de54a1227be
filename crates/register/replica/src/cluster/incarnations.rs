//! Tracks which incarnation (process instance) of each lane this lane accepts. It accepts messages from at
//! most one incarnation per lane at a time.
//!
//! Cloning a disk creates a second process with the same key, lane id and Raft node id. If both were
//! accepted, both would vote, and the store could commit conflicting entries. Every stream between members
//! therefore starts with both ends identifying their incarnations. Nothing else is sent until each end
//! considers the other *active*.
//!
//! An incarnation becomes active when it introduces itself and no other incarnation of its lane is alive. Two
//! conditions must hold:
//!
//! - Every other incarnation has been silent for [`LIVENESS_TIMEOUT`] or has closed all of its streams.
//! - No reachable member accepts another incarnation.
//!
//! If two incarnations contact different lanes at the same time, the one with the lower id wins. If both
//! contact this lane, the one that started at the earlier journal position wins, because a clone of a
//! running lane starts after the original. A clone of a stopped lane starts at the same position as the
//! original, and then the one that has been running longer wins.
//!
//! A second incarnation is a *contender* and is ignored while the first is alive. Messages can be delayed or
//! reordered, so this lane uses *tickets* to prove that both are alive at the same time. A ticket is an
//! increasing number that a peer receives in a response and presents in its next hello. The contender must
//! present a ticket that was issued after the first incarnation became active. This shows that its hello is
//! not a delayed message from a dead process. The first incarnation must then present an even later ticket.
//! After that, an entry in the Raft log permanently fences one of the two. Until then, a contender may only exchange
//! contacts, because it may be the only process that knows the lanes that can commit that entry.
//!
//! An incarnation that has started a newer epoch replaces the active one at once, unless it has been fenced. It is
//! that epoch's only voter, so nothing could be committed while it was ignored.
//!
//! Limitation: if the original and the clone are on opposite sides of a network partition, no lane hears from
//! both, and each side accepts the incarnation it can reach. Both sides may then have a majority that
//! includes the cloned lane's vote (two of three voters, or three of five). In that case both sides can
//! commit, and their states differ until [`crate::repair::divergence`] rebuilds them. This requires a clone that
//! cannot tell that it runs on other hardware (see [`crate::mark_new_hardware`]). In any other partition, at
//! most one side can commit, and the second incarnation is detected once the network heals. Each process
//! keeps its own sales on its own disk.
//!
//! A disk image that is started after its lane has stopped is not a concurrent incarnation. However, if the
//! lane ran on another machine in the meantime, the store's entries differ from the image's. Each incarnation
//! therefore reports its journal head at startup, and is rejected if the store has a different entry at that
//! position ([`crate::replication::fork_rescue`]). A lane that has not yet applied that entry cannot detect
//! the fork.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use ledger::{Epoch, Head, Incarnation, LaneId, Seq};
use providers::{SharedClock, timeout};
use tokio::sync::{mpsc, watch};
use wire::{Hello, SeenIncarnation};

use crate::lock;

/// An incarnation that has been silent for this long is considered dead, and a new incarnation may replace
/// it.
const LIVENESS_TIMEOUT: Duration = Duration::from_secs(5);
/// The time allowed for deciding whether to accept an incarnation.
pub const DECISION_TIMEOUT: Duration = Duration::from_millis(300);
/// If two incarnations each send a hello within this window, both are considered alive. The window is longer
/// than the time between hellos, even if each round of hellos waits for a peer that is switched off.
const CONCURRENCY_WINDOW: Duration = Duration::from_millis(2_500);
/// The maximum number of waiting incarnations tracked per lane.
const WAITING_MAX: usize = 8;
/// The maximum number of queued fencing checks. A check that does not fit is retried on the next hello.
const FENCING_CHECKS_MAX: usize = 1024;

/// A request to ask other members whether they already accept a different incarnation of `lane`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct FencingCheck {
    pub lane: LaneId,
    pub incarnation: Incarnation,
}

/// Two incarnations of the same lane that are alive at the same time.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct IncarnationConflict {
    pub keep: Incarnation,
    pub fence: Incarnation,
}

/// The result of processing a hello.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct IntroductionResult {
    /// The ticket to include in the response. The peer presents it in its next hello to prove that it is
    /// still alive.
    pub ticket: u64,
    pub conflict: Option<IncarnationConflict>,
    /// Whether this lane currently accepts the incarnation.
    pub accepted: bool,
}

struct ActiveIncarnation {
    incarnation: Incarnation,
    last_heard: Duration,
    /// Whether the incarnation has opened streams to this lane. If so, it is considered dead once they have
    /// all ended.
    had_streams: bool,
    /// The last ticket issued before the incarnation became active.
    after_ticket: u64,
}

/// An incarnation that appeared while another incarnation of the same lane was active.
struct Contender {
    incarnation: Incarnation,
    /// The ticket issued to the contender when it first proved that it was alive. The contender proves this
    /// by presenting a ticket newer than the active incarnation's `after_ticket`.
    alive_ticket: Option<u64>,
}

/// An incarnation that has been heard from but is not active.
struct WaitingIncarnation {
    /// The journal position at which it started.
    start_seq: Seq,
    /// The latest time at which it can have started, on this lane's monotonic clock. The value is negative if
    /// that was before the clock's origin.
    start_ms: i128,
    last_heard: Duration,
}

/// The known incarnations of one lane.
#[derive(Default)]
struct LaneIncarnations {
    active: Option<ActiveIncarnation>,
    /// The incarnation that will become active unless a member objects, paired with the start time of its
    /// fencing check.
    candidate: Option<(Incarnation, Duration)>,
    contender: Option<Contender>,
    fenced: BTreeSet<Incarnation>,
    waiting: BTreeMap<Incarnation, WaitingIncarnation>,
    /// The incarnation whose journal has forked from the store's.
    forked: Option<Incarnation>,
    /// The newest epoch that this lane is known to have started, and the incarnation that said so first.
    founder: Option<(Epoch, Incarnation)>,
    /// The number of open streams from each incarnation to this lane.
    streams: BTreeMap<Incarnation, u32>,
}

impl LaneIncarnations {
    fn has_live_active(&self, now: Duration) -> bool {
        self.active.as_ref().is_some_and(|active| {
            let silent = now.saturating_sub(active.last_heard) >= LIVENESS_TIMEOUT;
            let gone = active.had_streams && !self.streams.contains_key(&active.incarnation);
            !silent && !gone
        })
    }

    fn is_pending(&self, incarnation: Incarnation, now: Duration) -> bool {
        self.candidate.is_some_and(|(candidate, since)| {
            candidate == incarnation && now.saturating_sub(since) < DECISION_TIMEOUT
        })
    }

    /// Records a contender that presented the ticket `presented`.
    fn record_contender(&mut self, incarnation: Incarnation, presented: u64, answered_with: u64) {
        let after = self.active.as_ref().map_or(0, |active| active.after_ticket);
        if self
            .contender
            .as_ref()
            .is_none_or(|other| other.incarnation != incarnation)
        {
            self.contender = Some(Contender {
                incarnation,
                alive_ticket: None,
            });
        }
        if presented > after
            && let Some(contender) = self.contender.as_mut()
        {
            contender.alive_ticket.get_or_insert(answered_with);
        }
    }

    fn is_active(&self, incarnation: Incarnation) -> bool {
        self.active
            .as_ref()
            .is_some_and(|active| active.incarnation == incarnation)
    }

    fn activate(&mut self, incarnation: Incarnation, now: Duration, after_ticket: u64) {
        self.active = Some(ActiveIncarnation {
            incarnation,
            last_heard: now,
            had_streams: self.streams.contains_key(&incarnation),
            after_ticket,
        });
        self.candidate = None;
        self.contender = None;
        self.waiting.clear();
    }

    fn record_waiting(&mut self, incarnation: Incarnation, mut heard: WaitingIncarnation) {
        if let Some(before) = self.waiting.remove(&incarnation) {
            heard.start_ms = heard.start_ms.min(before.start_ms);
        }
        self.waiting
            .retain(|_, other| other.is_alive(heard.last_heard));
        if self.waiting.len() < WAITING_MAX {
            self.waiting.insert(incarnation, heard);
        }
    }

    /// Returns whether another live, waiting incarnation started before `incarnation`.
    fn has_earlier_starter(&self, incarnation: Incarnation, now: Duration) -> bool {
        let Some(own) = self.waiting.get(&incarnation) else {
            return false;
        };
        self.waiting.iter().any(|(id, other)| {
            other.is_alive(now)
                && !self.fenced.contains(id)
                && (other.start_seq, other.start_ms) < (own.start_seq, own.start_ms)
        })
    }
}

impl WaitingIncarnation {
    fn is_alive(&self, now: Duration) -> bool {
        now.saturating_sub(self.last_heard) < CONCURRENCY_WINDOW
    }
}

/// Returns whether an incarnation's starting journal head conflicts with the store's entry at that position.
pub type ForkCheck = Box<dyn Fn(LaneId, Head) -> bool + Send + Sync>;

/// Tracks the incarnations of this lane's peers.
pub struct IncarnationRegistry {
    clock: SharedClock,
    fork_check: ForkCheck,
    lanes: Mutex<BTreeMap<LaneId, LaneIncarnations>>,
    /// The last ticket issued. Each process starts counting at a different value, so that it never mistakes a
    /// ticket from an earlier process for its own.
    tickets: Mutex<u64>,
    first_ticket: u64,
    /// When this process started, on the monotonic clock.
    since: Duration,
    founded: Mutex<Option<Epoch>>,
    fencing_checks: mpsc::Sender<FencingCheck>,
    /// Incremented whenever a fencing check completes.
    decisions: watch::Sender<u64>,
}

impl IncarnationRegistry {
    /// Creates an empty registry for the process `me`, and returns it with the receiver for its fencing
    /// checks.
    pub fn new(
        clock: SharedClock,
        me: Incarnation,
        fork_check: ForkCheck,
    ) -> (Arc<IncarnationRegistry>, mpsc::Receiver<FencingCheck>) {
        let (fencing_checks, receiver) = mpsc::channel(FENCING_CHECKS_MAX);
        // Halving leaves room to count up without overflow.
        let first_ticket = me.0 / 2;
        let registry = IncarnationRegistry {
            since: clock.monotonic_time(),
            clock,
            fork_check,
            lanes: Mutex::default(),
            tickets: Mutex::new(first_ticket),
            first_ticket,
            founded: Mutex::default(),
            fencing_checks,
            decisions: watch::Sender::new(0),
        };
        (Arc::new(registry), receiver)
    }

    /// Returns how long this process has been running. See [`Hello::uptime_ms`].
    pub fn uptime_ms(&self) -> u64 {
        let uptime = self.clock.monotonic_time().saturating_sub(self.since);
        u64::try_from(uptime.as_millis()).unwrap_or(u64::MAX)
    }

    /// Returns the last epoch that this process started. See [`Hello::founded`].
    pub fn founded_epoch(&self) -> Option<Epoch> {
        *lock(&self.founded)
    }

    pub fn set_founded_epoch(&self, epoch: Epoch) {
        *lock(&self.founded) = Some(epoch);
    }

    /// Accepts the incarnation that started `epoch`, which this lane has yet to join, in place of its rival.
    pub fn prefer_founder(&self, lane: LaneId, incarnation: Incarnation, epoch: Epoch) {
        let now = self.clock.monotonic_time();
        let given = *lock(&self.tickets);
        let mut lanes = lock(&self.lanes);
        let known = lanes.entry(lane).or_default();
        known.founder.take_if(|(before, _)| *before < epoch);
        let is_founder = *known.founder.get_or_insert((epoch, incarnation)) == (epoch, incarnation);
        if !is_founder || known.is_active(incarnation) || known.fenced.contains(&incarnation) {
            return;
        }
        // The new epoch replaces the state that its journal was compared with.
        let was_forked = known.forked.take_if(|it| *it == incarnation).is_some();
        if was_forked || known.has_live_active(now) {
            known.activate(incarnation, now, given);
        }
    }

    fn issue_ticket(&self) -> u64 {
        let mut tickets = lock(&self.tickets);
        *tickets += 1;
        *tickets
    }

    /// Records a hello from a peer.
    pub fn record_hello(&self, hello: &Hello) -> IntroductionResult {
        self.check_for_fork(
            hello.lane,
            hello.incarnation,
            hello.started,
            hello.uptime_ms,
        );
        self.observe(hello.lane, hello.incarnation, hello.nonce)
    }

    /// Records which incarnation sent a response. A response presents no ticket, so it does not prove that
    /// the sender is still alive.
    pub fn record_response(&self, lane: LaneId, incarnation: Incarnation, started: Head) {
        self.check_for_fork(lane, incarnation, Some(started), 0);
        self.observe(lane, incarnation, 0);
    }

    /// Checks whether an incarnation's journal has forked from the store's. An active incarnation is skipped,
    /// because it has already passed this check.
    fn check_for_fork(
        &self,
        lane: LaneId,
        incarnation: Incarnation,
        started: Option<Head>,
        uptime_ms: u64,
    ) {
        let is_known = self.accepts(lane, incarnation) || self.is_forked(lane, incarnation);
        if is_known {
            return;
        }
        let Some(started) = started else {
            return;
        };
        let has_forked = (self.fork_check)(lane, started);
        let now = self.clock.monotonic_time();
        let mut lanes = lock(&self.lanes);
        let known = lanes.entry(lane).or_default();
        if has_forked {
            known.forked = Some(incarnation);
            known.waiting.remove(&incarnation);
        } else {
            let heard = WaitingIncarnation {
                start_seq: started.next_seq,
                start_ms: now.as_millis().cast_signed() - i128::from(uptime_ms),
                last_heard: now,
            };
            known.record_waiting(incarnation, heard);
        }
    }

    /// Whether the incarnation's journal was found to have forked from the store's.
    pub fn is_forked(&self, lane: LaneId, incarnation: Incarnation) -> bool {
        let lanes = lock(&self.lanes);
        lanes
            .get(&lane)
            .is_some_and(|known| known.forked == Some(incarnation))
    }

    fn observe(
        &self,
        lane: LaneId,
        incarnation: Incarnation,
        presented: u64,
    ) -> IntroductionResult {
        let now = self.clock.monotonic_time();
        let ticket = self.issue_ticket();
        // Ignore tickets issued by an earlier process of this lane.
        let is_ours = (self.first_ticket + 1..ticket).contains(&presented);
        let presented = if is_ours { presented } else { 0 };
        let heard = |conflict, accepted| IntroductionResult {
            ticket,
            conflict,
            accepted,
        };
        let mut lanes = lock(&self.lanes);
        let known = lanes.entry(lane).or_default();
        if failpoints::is("clone-not-fenced") {
            known.activate(incarnation, now, ticket);
            return heard(None, true);
        }
        if known.fenced.contains(&incarnation) || known.forked == Some(incarnation) {
            return heard(None, false);
        }
        if let Some(active) = known
            .active
            .as_mut()
            .filter(|active| active.incarnation == incarnation)
        {
            active.last_heard = now;
            let proved = known.contender.as_ref().filter(|contender| {
                contender
                    .alive_ticket
                    .is_some_and(|lives| presented >= lives)
            });
            let conflict = proved.map(|contender| IncarnationConflict {
                keep: incarnation,
                fence: contender.incarnation,
            });
            return heard(conflict, true);
        }
        if known.has_live_active(now) {
            known.record_contender(incarnation, presented, ticket);
            return heard(None, false);
        }
        let is_free = known
            .candidate
            .is_none_or(|(_, since)| now.saturating_sub(since) >= DECISION_TIMEOUT);
        // If the queue is full, the check is retried on the next hello.
        if is_free
            && !known.has_earlier_starter(incarnation, now)
            && self
                .fencing_checks
                .try_send(FencingCheck { lane, incarnation })
                .is_ok()
        {
            known.candidate = Some((incarnation, now));
        }
        heard(None, false)
    }

    /// Completes a fencing check. The candidate incarnation becomes active unless a member accepts a different
    /// incarnation. `seen` holds the members' responses.
    pub fn complete_fencing_check(&self, fencing_check: FencingCheck, seen: &[SeenIncarnation]) {
        let FencingCheck { lane, incarnation } = fencing_check;
        let now = self.clock.monotonic_time();
        let given = *lock(&self.tickets);
        {
            let mut lanes = lock(&self.lanes);
            let known = lanes.entry(lane).or_default();
            if known
                .candidate
                .is_none_or(|(candidate, _)| candidate != incarnation)
            {
                return;
            }
            let others = seen.iter().filter(|seen| seen.incarnation != incarnation);
            let others = others.filter(|seen| !known.fenced.contains(&seen.incarnation));
            let objects = |seen: &SeenIncarnation| seen.active || seen.incarnation < incarnation;
            let is_taken =
                known.has_live_active(now) || known.has_earlier_starter(incarnation, now);
            if others.clone().any(objects) || is_taken {
                known.candidate = None;
            } else {
                known.activate(incarnation, now, given);
            }
        }
        self.decisions.send_modify(|decisions| *decisions += 1);
    }

    /// Returns the live incarnation of `lane`, based only on this lane's own observations.
    pub fn live_incarnation(&self, lane: LaneId) -> Option<SeenIncarnation> {
        let now = self.clock.monotonic_time();
        let lanes = lock(&self.lanes);
        let known = lanes.get(&lane)?;
        if known.has_live_active(now)
            && let Some(active) = known.active.as_ref()
        {
            return Some(SeenIncarnation {
                incarnation: active.incarnation,
                active: true,
            });
        }
        let candidate = known.candidate.map(|(incarnation, _)| incarnation);
        let pending = candidate.filter(|incarnation| known.is_pending(*incarnation, now));
        pending.map(|incarnation| SeenIncarnation {
            incarnation,
            active: false,
        })
    }

    /// Records which incarnations of `lane` the store has fenced.
    pub fn set_fenced(&self, lane: LaneId, fenced: &[Incarnation]) {
        let mut lanes = lock(&self.lanes);
        if fenced.is_empty() && !lanes.contains_key(&lane) {
            return;
        }
        let known = lanes.entry(lane).or_default();
        known.fenced = fenced.iter().copied().collect();
        known
            .active
            .take_if(|active| fenced.contains(&active.incarnation));
        known
            .candidate
            .take_if(|(incarnation, _)| fenced.contains(incarnation));
        known
            .contender
            .take_if(|contender| fenced.contains(&contender.incarnation));
    }

    /// Whether this lane accepts the given incarnation of `lane`.
    pub fn accepts(&self, lane: LaneId, incarnation: Incarnation) -> bool {
        let lanes = lock(&self.lanes);
        lanes
            .get(&lane)
            .is_some_and(|known| known.is_active(incarnation))
            || failpoints::is("clone-not-fenced")
    }

    /// Whether the incarnation is ignored only because this lane met another one first.
    pub fn is_contender(&self, lane: LaneId, incarnation: Incarnation) -> bool {
        let lanes = lock(&self.lanes);
        let contender = lanes.get(&lane).and_then(|known| known.contender.as_ref());
        contender.is_some_and(|contender| contender.incarnation == incarnation)
    }

    /// Whether a fencing check for the incarnation is in progress.
    pub fn is_pending(&self, lane: LaneId, incarnation: Incarnation) -> bool {
        let now = self.clock.monotonic_time();
        let lanes = lock(&self.lanes);
        lanes
            .get(&lane)
            .is_some_and(|known| known.is_pending(incarnation, now))
    }

    /// Like [`IncarnationRegistry::accepts`], but first waits for any fencing check in progress.
    pub async fn wait_until_accepted(&self, lane: LaneId, incarnation: Incarnation) -> bool {
        let mut decisions = self.decisions();
        if !self.accepts(lane, incarnation) && self.is_pending(lane, incarnation) {
            let decided = decisions.wait_for(|_| !self.is_pending(lane, incarnation));
            drop(timeout(self.clock.as_ref(), DECISION_TIMEOUT, decided).await);
        }
        self.accepts(lane, incarnation)
    }

    /// Returns a channel that changes whenever a fencing check completes.
    pub fn decisions(&self) -> watch::Receiver<u64> {
        self.decisions.subscribe()
    }
}

/// A guard that marks a stream from an incarnation as open until the guard is dropped.
pub struct StreamGuard {
    registry: Arc<IncarnationRegistry>,
    pub lane: LaneId,
    pub incarnation: Incarnation,
}

impl StreamGuard {
    pub fn new(
        registry: &Arc<IncarnationRegistry>,
        lane: LaneId,
        incarnation: Incarnation,
    ) -> StreamGuard {
        let mut lanes = lock(&registry.lanes);
        let known = lanes.entry(lane).or_default();
        *known.streams.entry(incarnation).or_default() += 1;
        if let Some(active) = known
            .active
            .as_mut()
            .filter(|active| active.incarnation == incarnation)
        {
            active.had_streams = true;
        }
        StreamGuard {
            registry: registry.clone(),
            lane,
            incarnation,
        }
    }
}

impl Drop for StreamGuard {
    fn drop(&mut self) {
        let mut lanes = lock(&self.registry.lanes);
        let Some(known) = lanes.get_mut(&self.lane) else {
            return;
        };
        if let Some(streams) = known.streams.get_mut(&self.incarnation) {
            *streams -= 1;
            if *streams == 0 {
                known.streams.remove(&self.incarnation);
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use ledger::Hlc;

    use super::*;
    use crate::manual_clock::ManualClock;

    const LANE: LaneId = LaneId([7; 16]);

    /// Returns an incarnation's starting head. Incarnation 9 has a forked journal.
    fn start(incarnation: u64) -> Head {
        Head {
            next_seq: incarnation,
            ..Head::default()
        }
    }

    fn hello_from(incarnation: u64) -> Hello {
        Hello {
            lane: LANE,
            incarnation: Incarnation(incarnation),
            nonce: 0,
            timestamp: Hlc::default(),
            started: Some(start(incarnation)),
            uptime_ms: 0,
            founded: None,
        }
    }

    fn is_other_start(_: LaneId, started: Head) -> bool {
        started == start(9)
    }

    /// A registry whose fencing checks are answered by the test.
    struct Fixture {
        clock: Arc<ManualClock>,
        registry: Arc<IncarnationRegistry>,
        fencing_checks: mpsc::Receiver<FencingCheck>,
    }

    impl Fixture {
        fn new() -> Fixture {
            let clock = ManualClock::at(0);
            let (registry, fencing_checks) =
                IncarnationRegistry::new(clock.clone(), Incarnation(70), Box::new(is_other_start));
            Fixture {
                clock,
                registry,
                fencing_checks,
            }
        }

        fn hello(
            &mut self,
            at_s: u64,
            incarnation: u64,
            nonce: u64,
            seen: &[SeenIncarnation],
        ) -> IntroductionResult {
            self.clock.set_monotonic_s(at_s);
            let heard = self.registry.record_hello(&Hello {
                nonce,
                ..hello_from(incarnation)
            });
            if let Ok(fencing_check) = self.fencing_checks.try_recv() {
                self.registry.complete_fencing_check(fencing_check, seen);
            }
            heard
        }

        fn active(&self) -> Option<u64> {
            let active =
                (1..10).find(|incarnation| self.registry.accepts(LANE, Incarnation(*incarnation)));
            let lanes = lock(&self.registry.lanes);
            let held = lanes.get(&LANE).and_then(|known| known.active.as_ref());
            assert_eq!(active, held.map(|active| active.incarnation.0));
            active
        }
    }

    /// Fields: time in seconds, incarnation, index of the response whose ticket is presented, expected
    /// conflict, and expected active incarnation.
    type HelloCase = (u64, u64, Option<usize>, Option<(u64, u64)>, Option<u64>);

    /// Delivers the hellos in order and checks the result of each.
    fn check(hellos: &[HelloCase]) {
        let mut fixture = Fixture::new();
        let mut tickets = Vec::new();
        for (at, incarnation, ticket_index, expected, expected_active) in hellos {
            let presented = ticket_index.map_or(0, |answer| tickets[answer]);
            let heard = fixture.hello(*at, *incarnation, presented, &[]);
            tickets.push(heard.ticket);
            let expected = expected.map(|(keep, fence)| IncarnationConflict {
                keep: Incarnation(keep),
                fence: Incarnation(fence),
            });
            assert_eq!(heard.conflict, expected, "{hellos:?} at {at}");
            assert_eq!(fixture.active(), *expected_active, "{hellos:?} at {at}");
        }
    }

    #[test]
    fn rejects_an_incarnation_with_a_forked_journal() {
        check(&[
            (0, 9, None, None, None),
            (1, 9, Some(0), None, None),
            (2, 1, None, None, Some(1)),
            // A forked incarnation never counts as a live contender either.
            (3, 9, Some(2), None, Some(1)),
            (3, 1, Some(3), None, Some(1)),
            (4, 9, Some(4), None, Some(1)),
            (5, 1, Some(5), None, Some(1)),
        ]);
    }

    #[test]
    fn detects_two_live_incarnations_and_keeps_the_first() {
        check(&[
            (0, 1, None, None, Some(1)),
            (1, 2, None, None, Some(1)),
            // This ticket predates the second incarnation, so the hello does not prove that both were alive
            // at the same time.
            (1, 1, Some(0), None, Some(1)),
            // The second incarnation's hello may have been sent before the first one started.
            (2, 1, Some(2), None, Some(1)),
            (3, 2, Some(1), None, Some(1)),
            (3, 1, Some(3), None, Some(1)),
            (4, 1, Some(5), Some((1, 2)), Some(1)),
            (5, 2, Some(4), None, Some(1)),
            (5, 1, Some(6), Some((1, 2)), Some(1)),
        ]);
    }

    #[test]
    fn a_delayed_hello_from_a_dead_process_is_not_a_clone() {
        check(&[
            (0, 2, None, None, Some(2)),
            (1, 1, None, None, Some(2)),
            (2, 2, Some(0), None, Some(2)),
            (3, 2, Some(2), None, Some(2)),
            (4, 2, Some(3), None, Some(2)),
        ]);
        let mut fixture = Fixture::new();
        fixture.hello(0, 2, 0, &[]);
        for presented in [1, u64::MAX] {
            // The ticket was issued by an earlier process of the receiving lane.
            fixture.hello(1, 1, presented, &[]);
            let ticket = fixture.hello(1, 2, 0, &[]).ticket;
            assert_eq!(fixture.hello(1, 2, ticket, &[]).conflict, None);
        }
    }

    #[test]
    fn a_restart_is_not_a_clone() {
        check(&[
            (0, 1, None, None, Some(1)),
            (1, 2, None, None, Some(1)),
            (2, 2, Some(1), None, Some(1)),
            // A delayed hello from the first incarnation arrives after it has exited.
            (2, 1, Some(0), None, Some(1)),
            (6, 2, Some(2), None, Some(1)),
            (8, 2, Some(4), None, Some(2)),
            (9, 2, Some(5), None, Some(2)),
        ]);
        // Several quick restarts in a row.
        check(&[
            (0, 1, None, None, Some(1)),
            (1, 2, None, None, Some(1)),
            (2, 3, None, None, Some(1)),
            (3, 4, None, None, Some(1)),
            (9, 4, Some(3), None, Some(4)),
            (10, 4, Some(4), None, Some(4)),
        ]);
    }

    #[test]
    fn an_incarnation_is_replaced_as_soon_as_its_streams_end() {
        let mut fixture = Fixture::new();
        fixture.hello(0, 1, 0, &[]);
        let streams = [(); 2].map(|()| StreamGuard::new(&fixture.registry, LANE, Incarnation(1)));
        fixture.hello(1, 2, 0, &[]);
        assert_eq!(fixture.active(), Some(1));
        let [first, second] = streams;
        drop(first);
        fixture.hello(1, 2, 0, &[]);
        assert_eq!(
            fixture.active(),
            Some(1),
            "one of its streams is still open"
        );
        drop(second);
        assert_eq!(fixture.registry.live_incarnation(LANE), None);
        fixture.hello(1, 2, 0, &[]);
        assert_eq!(fixture.active(), Some(2));
    }

    #[test]
    fn rejects_an_incarnation_while_a_member_accepts_another() {
        let check = |incarnation: u64, active: bool, expected: Option<u64>| {
            let mut fixture = Fixture::new();
            let incarnation = Incarnation(incarnation);
            let heard = fixture.hello(
                0,
                5,
                0,
                &[SeenIncarnation {
                    incarnation,
                    active,
                }],
            );
            assert!(
                !heard.accepted,
                "no incarnation is accepted before the members are asked"
            );
            assert_eq!(fixture.active(), expected);
        };
        check(5, true, Some(5));
        check(5, false, Some(5));
        check(7, true, None);
        check(3, true, None);
        // Two incarnations appear simultaneously.
        check(3, false, None);
        check(7, false, Some(5));
    }

    #[test]
    fn activates_the_waiting_incarnation_that_started_first() {
        let check = |hellos: &[(u64, u64)], expected: Option<u64>| {
            let mut fixture = Fixture::new();
            for (at, incarnation) in hellos {
                fixture.clock.set_monotonic_s(*at);
                fixture.registry.record_response(
                    LANE,
                    Incarnation(*incarnation),
                    start(*incarnation),
                );
            }
            let fencing_check = fixture
                .fencing_checks
                .try_recv()
                .expect("a fencing check is queued");
            fixture.registry.complete_fencing_check(fencing_check, &[]);
            assert_eq!(fixture.active(), expected, "{hellos:?}");
        };
        check(&[(0, 2)], Some(2));
        check(&[(0, 2), (0, 5)], Some(2));
        // The clone is heard first, so no incarnation is activated until the original's next hello.
        check(&[(0, 5), (0, 2)], None);
        // An incarnation that has been silent for 5 seconds is considered dead.
        let mut fixture = Fixture::new();
        fixture
            .registry
            .record_response(LANE, Incarnation(2), start(2));
        let first = fixture
            .fencing_checks
            .try_recv()
            .expect("a fencing check is queued");
        fixture.clock.set_monotonic_s(5);
        fixture
            .registry
            .record_response(LANE, Incarnation(5), start(5));
        let second = fixture
            .fencing_checks
            .try_recv()
            .expect("a fencing check is queued");
        fixture.registry.complete_fencing_check(first, &[]);
        assert_eq!(
            fixture.active(),
            None,
            "another incarnation is the candidate by now"
        );
        fixture.registry.complete_fencing_check(second, &[]);
        assert_eq!(fixture.active(), Some(5));
    }

    #[test]
    fn the_longest_running_incarnation_replaces_one_that_was_killed() {
        // Each hello is a time in seconds, an incarnation and its uptime in seconds. Incarnation 1 is killed
        // at time 0, and the others start from the same journal position.
        let check = |hellos: &[(u64, u64, u64)], expected: u64| {
            let mut fixture = Fixture::new();
            fixture.hello(0, 1, 0, &[]);
            for &(at_s, incarnation, uptime_s) in hellos {
                fixture.clock.set_monotonic_s(at_s);
                fixture.registry.record_hello(&Hello {
                    incarnation: Incarnation(incarnation),
                    uptime_ms: uptime_s * 1_000,
                    ..hello_from(2)
                });
                if let Ok(fencing_check) = fixture.fencing_checks.try_recv() {
                    fixture.registry.complete_fencing_check(fencing_check, &[]);
                }
            }
            assert_eq!(fixture.active(), Some(expected), "{hellos:?}");
        };
        check(&[(3, 7, 1), (4, 3, 0), (5, 3, 1), (5, 7, 3)], 7);
        check(&[(3, 3, 1), (4, 7, 0), (5, 7, 1), (5, 3, 3)], 3);
        // The original is heard after the clone.
        check(&[(3, 3, 0), (4, 7, 3), (5, 3, 2), (5, 7, 4)], 7);
        // The first hello on a stream does not state an uptime.
        check(&[(3, 7, 2), (4, 3, 1), (4, 7, 0), (5, 3, 2), (5, 7, 0)], 7);
        // The earlier incarnation has exited.
        check(&[(2, 7, 1), (4, 3, 0), (5, 3, 1)], 3);
    }

    #[test]
    fn the_first_founder_of_the_newest_epoch_replaces_its_rival() {
        let mut fixture = Fixture::new();
        fixture.hello(0, 1, 0, &[]);
        fixture.hello(0, 9, 0, &[]);
        fixture.registry.set_fenced(LANE, &[Incarnation(4)]);
        let second = Epoch::FIRST.next(1);
        let third = second.next(1);
        for (founder, epoch, expected) in [
            (2, second, 2),
            (3, second, 2),
            (9, third, 9),
            (2, second, 9),
            (4, third.next(1), 9),
        ] {
            fixture
                .registry
                .prefer_founder(LANE, Incarnation(founder), epoch);
            assert!(fixture.hello(1, expected, 0, &[]).accepted, "{founder}");
        }
    }

    #[test]
    fn a_fenced_incarnation_is_never_accepted_again() {
        let mut fixture = Fixture::new();
        fixture.hello(0, 1, 0, &[]);
        fixture.registry.set_fenced(LANE, &[Incarnation(1)]);
        assert_eq!(fixture.active(), None);
        assert!(!fixture.hello(1, 1, 0, &[]).accepted);
        assert_eq!(fixture.active(), None);
        let fenced = SeenIncarnation {
            incarnation: Incarnation(1),
            active: true,
        };
        fixture.hello(1, 2, 0, &[fenced]);
        assert_eq!(fixture.active(), Some(2));
    }
}
