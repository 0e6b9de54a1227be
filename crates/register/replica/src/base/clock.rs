//! The clock that a lane uses for sales. It follows the machine's clock unless there is evidence that the
//! machine's clock is wrong.
//!
//! - The machine's clock is *in doubt* if it jumps, or if it is behind or far ahead of the last time in the
//!   journal. The lane then counts forward from the last trusted time and starts no new sale until the time
//!   is confirmed.
//! - Peers and head office act as *witnesses*: they report their times, and the time with the most support
//!   wins. Once a lane has adopted the witnesses' time, it stops reporting its own. This keeps a wrong time
//!   from circulating after the clock that produced it is gone.
//! - A person must confirm the date if there are no witnesses, or if the vote is tied between times that are
//!   hours apart. A date that was typed without seeing such a dispute counts no more than a clock.
//! - A lane cannot tell a night's closure from a clock that is a day ahead. If time has passed since its last
//!   event, startup therefore waits briefly for witnesses. Without any, the lane trusts the machine's clock.
//!
//! The machine's own clock is never changed.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use futures::future::BoxFuture;
use itertools::Itertools;
use ledger::{Fact, LaneId};
use model::LocalTime;
use parking_lot::{Mutex, MutexGuard};
use providers::{Clock, SharedClock};
use storage::{Journal, StorageError};
use tokio::sync::Notify;

const HOUR_MS: i64 = 3_600_000;
/// Two clocks agree if they differ by no more than this.
const TOLERANCE_MS: i64 = 5 * 60_000;
/// If the vote on the time is tied, the cashier is asked to confirm only when the tied times differ by more
/// than this.
const DISPUTE_MS: i64 = 2 * HOUR_MS;
/// How long a lane may be powered off before it asks for the date at startup.
const OFF_MS_MAX: i64 = 14 * 24 * HOUR_MS;
/// How long a machine may be paused before the lane asks for the date. A pause that the monotonic clock does
/// not count is indistinguishable from a forward clock jump.
const ASLEEP_MS_MAX: i64 = 20 * HOUR_MS;
/// How long a time report from a peer or head office remains valid.
const VOTE_AGE_MS_MAX: i64 = 60_000;
/// If another clock gains more than this on the monotonic clock between two readings, the machine may have
/// been paused. The value exceeds the jitter of time reports, and is less than the time between the end of a
/// lease and its earliest write-off.
const PAUSE_MS_MIN: i64 = 3_000;
/// The maximum number of recent journal entries to search for the time of the last event.
const ENTRIES_MAX: usize = 1000;

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Witness {
    Peer(LaneId),
    HeadOffice,
}

/// Where the lane's time comes from.
#[derive(Default, PartialEq)]
enum Source {
    #[default]
    Machine,
    Witnesses,
    /// A person typed the time without being shown any other.
    Typed,
    /// A person chose it during a dispute.
    Person,
    Guess,
}

struct Vote {
    /// The witness's wall time minus this lane's monotonic time.
    base_ms: i64,
    received_ms: i64,
    is_confirmed: bool,
}

#[derive(Default)]
struct State {
    source: Source,
    /// The last readings of the machine's wall clock and monotonic clock.
    machine_ms: i64,
    monotonic_ms: i64,
    /// The correction added to the machine's time.
    offset_ms: i64,
    /// The earliest time that the clock may return, which keeps it from going backward. Only a correction
    /// lowers this value.
    floor_ms: i64,
    votes: BTreeMap<Witness, Vote>,
    /// An upper bound on the time that the monotonic clock is known to have missed.
    paused_ms: i64,
    /// Whether the machine's clock has jumped since the last time report.
    has_jumped: bool,
}

impl State {
    fn now_ms(&self) -> i64 {
        (self.machine_ms + self.offset_ms).max(self.floor_ms)
    }

    fn set(&mut self, now_ms: i64, source: Source) {
        let is_machines = (now_ms - self.machine_ms).abs() <= TOLERANCE_MS;
        self.offset_ms = if is_machines {
            0
        } else {
            now_ms - self.machine_ms
        };
        self.source = match source {
            Source::Witnesses if is_machines => Source::Machine,
            source => source,
        };
        if now_ms < self.floor_ms - TOLERANCE_MS {
            self.floor_ms = now_ms;
        }
    }

    /// Trusts the machine's clock if it is consistent with the expected time.
    fn validate_machine_time(&mut self, expected_ms: i64, ahead_ms_max: i64) {
        if (-TOLERANCE_MS..=ahead_ms_max).contains(&(self.machine_ms - expected_ms)) {
            self.set(self.machine_ms, Source::Machine);
        } else {
            self.set(expected_ms, Source::Guess);
        }
    }

    /// Records that another clock gained `gained_ms` on the monotonic clock.
    fn record_gain(&mut self, gained_ms: i64) {
        if gained_ms > PAUSE_MS_MIN && !failpoints::is("lease-ignores-pause") {
            // No lease lasts an hour, and the limit keeps a broken clock from overflowing the sum.
            self.paused_ms += gained_ms.min(HOUR_MS);
        }
    }

    fn advance(&mut self, machine_ms: i64, monotonic_ms: i64) {
        let passed_ms = monotonic_ms - self.monotonic_ms;
        let jump_ms = machine_ms - self.machine_ms - passed_ms;
        self.record_gain(jump_ms);
        self.floor_ms = self.now_ms();
        self.machine_ms = machine_ms;
        self.monotonic_ms = monotonic_ms;
        self.votes
            .retain(|_, vote| monotonic_ms - vote.received_ms <= VOTE_AGE_MS_MAX);
        if jump_ms.abs() > TOLERANCE_MS {
            // Discard the stored time reports. They are relative to the monotonic clock, which may have been
            // paused when the machine's clock jumped.
            self.votes.clear();
            self.has_jumped = true;
            let ahead_ms_max = if self.source == Source::Guess {
                OFF_MS_MAX
            } else {
                ASLEEP_MS_MAX
            };
            self.validate_machine_time(self.floor_ms + passed_ms, ahead_ms_max);
        }
    }

    /// Returns the time of every clock that has a vote, starting with this lane's, and whether a person
    /// confirmed that time.
    fn times(&self) -> Vec<(i64, bool)> {
        let own =
            (self.source != Source::Guess).then(|| (self.now_ms(), self.source == Source::Person));
        let others = self
            .votes
            .values()
            .map(|vote| (vote.base_ms + self.monotonic_ms, vote.is_confirmed));
        own.into_iter().chain(others).collect()
    }

    /// Returns the times with the most votes. If this lane's time is among them, it comes first. Each clock
    /// has one vote, or one and a half if a person confirmed its time.
    fn majority_times(&self) -> Vec<i64> {
        let all = self.times();
        let support = |ms: i64| -> u32 {
            let agreeing = all
                .iter()
                .filter(|(other, _)| (other - ms).abs() <= TOLERANCE_MS);
            agreeing
                .map(|(_, is_confirmed)| 2 + u32::from(*is_confirmed))
                .sum()
        };
        all.iter()
            .map(|(ms, _)| *ms)
            .max_set_by_key(|ms| support(*ms))
    }

    /// Returns a time that is hours away from this lane's, and is tied for the most votes.
    fn disputed_ms(&self) -> Option<i64> {
        let leading = self.majority_times();
        let is_other = |ms: &i64| (ms - self.now_ms()).abs() > DISPUTE_MS;
        if !is_disputed(&leading) {
            return None;
        }
        leading.iter().copied().find(is_other)
    }
}

fn is_disputed(times: &[i64]) -> bool {
    times.iter().any(|ms| (ms - times[0]).abs() > DISPUTE_MS)
}

/// Converts milliseconds to `i64`, clamped so that sums of times cannot overflow.
fn to_signed_ms(ms: impl TryInto<i64>) -> i64 {
    ms.try_into().unwrap_or(i64::MAX).min(1 << 56)
}

pub struct LaneClock {
    machine: SharedClock,
    state: Mutex<State>,
    /// Whether the machine's clock agreed with the time of the lane's last event at startup.
    pub(crate) matches_journal: bool,
    /// Notified when witnesses or a person set the time.
    pub(crate) was_set: Notify,
}

impl LaneClock {
    /// Creates a clock. `last_ms` is the most recent time in the lane's journal.
    pub(crate) fn new(machine: SharedClock, last_ms: Option<u64>) -> Arc<LaneClock> {
        let machine_ms = machine.wall_ms();
        let floor_ms = to_signed_ms(last_ms.unwrap_or(machine_ms).max(LocalTime::EARLIEST_MS));
        let mut state = State {
            machine_ms: to_signed_ms(machine_ms),
            monotonic_ms: to_signed_ms(machine.monotonic_time().as_millis()),
            floor_ms,
            ..State::default()
        };
        let matches_journal =
            last_ms.is_some() && (state.machine_ms - floor_ms).abs() <= TOLERANCE_MS;
        state.validate_machine_time(floor_ms, OFF_MS_MAX);
        Arc::new(LaneClock {
            was_set: Notify::new(),
            machine,
            state: Mutex::new(state),
            matches_journal,
        })
    }

    fn state(&self) -> MutexGuard<'_, State> {
        let mut state = self.state.lock();
        state.advance(
            to_signed_ms(self.machine.wall_ms()),
            to_signed_ms(self.machine.monotonic_time().as_millis()),
        );
        state
    }

    /// The machine's clock, uncorrected.
    pub fn machine(&self) -> SharedClock {
        self.machine.clone()
    }

    /// Whether a person must confirm the date.
    pub fn is_in_doubt(&self) -> bool {
        let state = self.state();
        match state.source {
            Source::Guess => true,
            Source::Person => false,
            Source::Machine | Source::Witnesses | Source::Typed => {
                is_disputed(&state.majority_times())
            }
        }
    }

    /// Returns the time that another clock shows, if a person must choose between that and this lane's.
    pub fn disputed_time_ms(&self) -> Option<u64> {
        self.state().disputed_ms().map(i64::unsigned_abs)
    }

    /// Returns the time to report to peers, or `None` if this lane's time is an estimate or was adopted from
    /// other clocks.
    pub(crate) fn time_report(&self) -> Option<wire::TimeReport> {
        let state = self.state();
        matches!(
            state.source,
            Source::Machine | Source::Typed | Source::Person
        )
        .then(|| wire::TimeReport {
            unix_ms: state.now_ms().unsigned_abs(),
            is_confirmed: state.source == Source::Person,
        })
    }

    /// Returns the time by which this lane's leases expire, in milliseconds since an arbitrary instant.
    ///
    /// This is the monotonic time plus any pause that the wall clock or a witness has revealed, because the
    /// monotonic clock of a paused virtual machine may stop. A forward clock jump looks the same, and merely
    /// ends leases early.
    pub fn lease_time_ms(&self) -> u64 {
        let state = self.state();
        (state.monotonic_ms + state.paused_ms).unsigned_abs()
    }

    /// Records a time report from a peer or head office. It takes effect in
    /// [`LaneClock::adopt_majority_time`].
    pub fn record_report(&self, witness: Witness, report: Option<wire::TimeReport>) {
        let mut state = self.state();
        let received_ms = state.monotonic_ms;
        let before = state.votes.remove(&witness);
        if let Some(report) = report.filter(|report| report.unix_ms >= LocalTime::EARLIEST_MS) {
            let vote = Vote {
                base_ms: to_signed_ms(report.unix_ms) - received_ms,
                received_ms,
                is_confirmed: report.is_confirmed,
            };
            state.record_gain(before.map_or(0, |before| vote.base_ms - before.base_ms));
            state.votes.insert(witness, vote);
            state.has_jumped = false;
        }
    }

    /// Adopts the time that most clocks agree on.
    pub fn adopt_majority_time(&self) {
        let mut state = self.state();
        let leading = state.majority_times();
        if let Some(&agreed_ms) = leading.first()
            && !is_disputed(&leading)
            && (state.source == Source::Guess || (agreed_ms - state.now_ms()).abs() > TOLERANCE_MS)
        {
            state.set(agreed_ms, Source::Witnesses);
            self.was_set.notify_one();
        }
    }

    /// Returns whether any two clocks agree.
    pub(crate) fn has_agreement(&self) -> bool {
        let mut times = self.state().times();
        times.sort_unstable();
        times
            .array_windows()
            .any(|[earlier, later]| later.0 - earlier.0 <= TOLERANCE_MS)
    }

    /// Whether this lane's time would win the vote without head office, even if one more clock went wrong.
    pub fn has_safe_majority(&self) -> bool {
        let state = self.state();
        let agrees = |(ms, _): &(i64, bool)| (ms - state.now_ms()).abs() <= TOLERANCE_MS;
        let peers = state.votes.keys().filter(|it| **it != Witness::HeadOffice);
        peers.count() >= 2 && state.times().iter().all(agrees)
    }

    /// Whether the vote is tied, or nobody has witnessed a jump.
    pub(crate) fn may_differ(&self) -> bool {
        let state = self.state();
        let differs = |ms: &i64| (ms - state.now_ms()).abs() > TOLERANCE_MS;
        state.has_jumped || state.majority_times().iter().any(differs)
    }

    /// Sets the clock to a time that a person has confirmed.
    pub fn confirm_time(&self, unix_ms: u64) {
        let mut state = self.state();
        let source = match state.disputed_ms() {
            Some(_) => Source::Person,
            None => Source::Typed,
        };
        state.set(to_signed_ms(unix_ms), source);
        self.was_set.notify_one();
    }

    /// If other clocks or a person have corrected the machine's time, returns a fact that records the
    /// correction for the journal.
    pub(crate) fn correction(&self) -> Option<Fact> {
        let state = self.state();
        (state.offset_ms != 0 && state.source != Source::Guess).then(|| Fact::ClockCorrected {
            machine_ms: state.machine_ms.unsigned_abs(),
            now_ms: state.now_ms().unsigned_abs(),
        })
    }

    /// Returns the clock warning to show to the user, if any.
    pub fn warning(&self, language: catalog::Language) -> Option<String> {
        let phrase = match self.is_in_doubt() {
            true => i18n::clock::IN_DOUBT,
            false if self.state().offset_ms != 0 => i18n::clock::CORRECTED,
            false => return None,
        };
        Some(phrase.localize(language).to_owned())
    }
}

impl Clock for LaneClock {
    fn wall_ms(&self) -> u64 {
        self.state().now_ms().unsigned_abs()
    }

    fn monotonic_time(&self) -> Duration {
        self.machine.monotonic_time()
    }

    fn sleep(&self, duration: Duration) -> BoxFuture<'static, ()> {
        self.machine.sleep(duration)
    }
}

/// Returns the time of a lane's last event.
///
/// If no recent event has a time, this falls back to an entry's hybrid clock timestamp. Those timestamps are
/// less reliable. They follow the machine's clock but never go backward, so they stay wrong if that clock was
/// ever ahead.
pub fn last_event_time_ms(journal: &Journal, lane: LaneId) -> Result<Option<u64>, StorageError> {
    let mut stamp_ms = None;
    for seq in (1..journal.head(lane).next_seq).rev().take(ENTRIES_MAX) {
        let Some(Ok(body)) = journal
            .read(lane, seq, 1, 1)?
            .pop()
            .map(|entry| entry.body())
        else {
            continue;
        };
        if let Fact::Register { event, .. } = &body.fact
            && let Some(at) = ledger::event_time(event)
        {
            return Ok(Some(at.unix_ms));
        }
        stamp_ms = Some(body.hlc.wall_ms);
    }
    Ok(stamp_ms)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::base::manual_clock::ManualClock;

    const NOW: u64 = 1_795_773_600_000;
    const DAY: u64 = 86_400_000;
    const IN_2020: u64 = 1_577_836_800_000;

    fn report_of(unix_ms: u64) -> Option<wire::TimeReport> {
        Some(wire::TimeReport {
            unix_ms,
            is_confirmed: false,
        })
    }

    /// Starts a lane whose last sale was yesterday, sets its machine clock to each of `times` in turn, and
    /// then delivers the witnesses' reports.
    #[track_caller]
    fn check(times: &[u64], reported: &[u64], expected: Option<u64>) -> Arc<LaneClock> {
        let machine = ManualClock::at(times[0]);
        let clock = LaneClock::new(machine.clone(), Some(NOW - DAY));
        for time in times {
            machine.set_wall_ms(*time);
            assert!(clock.wall_ms() >= NOW - DAY);
        }
        let witnesses = [Witness::HeadOffice, Witness::Peer(LaneId([1; 16]))];
        for (witness, unix_ms) in witnesses.into_iter().zip(reported) {
            clock.record_report(witness, report_of(*unix_ms));
        }
        clock.adopt_majority_time();
        assert_eq!((!clock.is_in_doubt()).then(|| clock.wall_ms()), expected);
        clock
    }

    #[test]
    fn t9_an_offline_lane_asks_to_confirm_an_implausible_date() {
        check(&[NOW], &[], Some(NOW));
        check(&[NOW, NOW - 1000], &[], Some(NOW));
        check(&[IN_2020, NOW], &[], Some(NOW));
        for times in [
            &[IN_2020][..],
            &[NOW + 400 * DAY],
            &[NOW, IN_2020],
            &[NOW, NOW + DAY],
        ] {
            let clock = check(times, &[], None);
            assert_eq!(clock.time_report(), None);
            clock.confirm_time(NOW);
            assert_eq!((clock.is_in_doubt(), clock.wall_ms()), (false, NOW));
        }
    }

    #[test]
    fn a_typed_date_overrules_a_clock_only_after_both_were_shown() {
        let exchange = |one: &LaneClock, other: &LaneClock| {
            one.record_report(Witness::Peer(LaneId([1; 16])), other.time_report());
            other.record_report(Witness::Peer(LaneId([2; 16])), one.time_report());
            one.adopt_majority_time();
            other.adopt_majority_time();
        };

        for right_ms in [NOW, NOW - DAY] {
            let dead = check(&[IN_2020], &[], None);
            dead.confirm_time(NOW - DAY);
            let good = check(&[NOW], &[], Some(NOW));
            exchange(&dead, &good);
            assert!(dead.is_in_doubt() && good.is_in_doubt());
            assert_eq!(dead.disputed_time_ms(), Some(NOW));
            assert_eq!(good.disputed_time_ms(), Some(NOW - DAY));

            dead.confirm_time(right_ms);
            exchange(&dead, &good);
            assert!(!dead.is_in_doubt() && !good.is_in_doubt());
            assert_eq!([dead.wall_ms(), good.wall_ms()], [right_ms; 2]);
        }
    }

    #[test]
    fn startup_waits_until_two_clocks_agree() {
        let has_agreement =
            |machine, reported: &[u64], now| check(&[machine], reported, now).has_agreement();
        assert!(!has_agreement(NOW, &[], Some(NOW)));
        assert!(has_agreement(NOW, &[NOW + 1000], Some(NOW)));
        assert!(!has_agreement(NOW + DAY, &[NOW], None));
        assert!(has_agreement(NOW + DAY, &[NOW, NOW], Some(NOW)));
    }

    #[test]
    fn leases_count_a_pause_that_the_monotonic_clock_missed() {
        let lease_time_ms = |times: &[u64], later_report| {
            let clock = check(times, &[NOW], times.iter().max().copied());
            clock.record_report(Witness::HeadOffice, report_of(later_report));
            clock.lease_time_ms()
        };
        assert_eq!(lease_time_ms(&[NOW, NOW + 1000], NOW + 1000), 0);
        assert_eq!(lease_time_ms(&[NOW, NOW + 200_000], NOW), 200_000);
        // The wall clock stopped too, so only a witness reveals the pause.
        assert_eq!(lease_time_ms(&[NOW], NOW + 200_000), 200_000);
        // A clock that is set back never extends a lease.
        assert_eq!(lease_time_ms(&[NOW, NOW - 200_000], NOW - 200_000), 0);
    }

    #[test]
    fn t9_the_majority_corrects_a_clock() {
        assert_eq!(check(&[IN_2020], &[NOW], Some(NOW)).time_report(), None);
        check(&[NOW + DAY], &[NOW, NOW], Some(NOW));
        check(&[NOW], &[NOW + DAY, NOW], Some(NOW));
        check(&[NOW], &[IN_2020], Some(NOW));
        check(&[NOW], &[NOW + DAY], None);
    }
}
