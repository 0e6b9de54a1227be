//! Records what happened in a simulation, in order, to help diagnose failures. It holds text events for
//! reading, and structured data (faults, leaders, sales and lane samples) for `explain` and `shrink`.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::time::Duration;

use derive_more::Display;
use parking_lot::{Mutex, MutexGuard};
use serde::Serialize;
use tokio::time::Instant;

use crate::checks::{Check, Excuse, JudgedCases};
use crate::log;
use crate::trace::{self, TraceKind};

/// The maximum number of events kept. Later events are only counted.
const EVENTS_MAX: usize = 50_000;
/// The maximum number of violations kept, apart from the first of each check. The first ones matter most.
const VIOLATIONS_MAX: usize = 20;
/// The number of samples of one lane at which they are thinned out.
const SAMPLES_MAX: usize = 4_000;

/// One line of the timeline.
#[derive(Clone, Debug, Serialize, Display)]
#[display("{}  {source:<8}  {message}", seconds(*at_ms))]
pub struct TimelineEvent {
    /// Virtual milliseconds since the simulation began.
    pub at_ms: u64,
    pub source: String,
    pub message: String,
}

/// Describes the result of a call into a lane. `None` means that its process ended first.
pub fn describe_outcome<T, E: fmt::Display>(result: Option<&Result<T, E>>) -> String {
    match result {
        Some(Ok(_)) => "done".to_owned(),
        Some(Err(error)) => error.to_string(),
        None => "the lane stopped before it answered".to_owned(),
    }
}

fn seconds(ms: u64) -> String {
    format!("{:>5}.{:03} s", ms / 1000, ms % 1000)
}

/// A violated guarantee and the check that detected it.
#[derive(Clone, Debug, Serialize, Display)]
#[display("{check} ({}), {source}, at {}: {message}", check.guarantee(), seconds(*at_ms).trim())]
pub struct Violation {
    pub check: Check,
    pub at_ms: u64,
    pub source: String,
    pub message: String,
}

/// One occurrence of a fault: the lanes and links it affected, and its start and end times. Links are (from,
/// to) pairs of lane numbers.
#[derive(Clone, Debug, Default, Serialize)]
pub struct InjectedFault {
    pub kind: String,
    /// The index of the fault's spec in the scenario.
    pub spec_index: usize,
    pub from_ms: u64,
    /// When the fault ended. `None` if it is still active or was instantaneous.
    pub to_ms: Option<u64>,
    pub lanes: Vec<usize>,
    pub links: Vec<(usize, usize)>,
    /// The size of the clock jump, if any.
    pub by_ms: Option<i64>,
}

/// A lane's status at one moment.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
pub struct LaneSample {
    /// The mode shown to the cashier, or `down` if the lane is not running.
    pub mode: &'static str,
    pub is_leader: bool,
    pub term: u64,
    pub applied: u64,
    pub unreplicated_sales: u64,
    pub unreplicated_entries: u64,
    pub hq_lag: u64,
}

/// Merges samples within the same period of `step_ms`. Keeps every change of mode or leader, and the peaks.
fn thin_out(samples: &mut Vec<(u64, LaneSample)>, step_ms: u64) {
    let key =
        |at_ms: u64, it: &LaneSample| (at_ms / step_ms.max(1), it.mode, it.is_leader, it.term);
    samples.dedup_by(|(at_ms, next), (kept_ms, kept)| {
        let merges = key(*at_ms, next) == key(*kept_ms, kept);
        if merges {
            kept.applied = next.applied;
            kept.unreplicated_sales = kept.unreplicated_sales.max(next.unreplicated_sales);
            kept.unreplicated_entries = kept.unreplicated_entries.max(next.unreplicated_entries);
            kept.hq_lag = kept.hq_lag.max(next.hq_lag);
        }
        merges
    });
}

/// The numbers of events and sales that a reader of the timeline has seen.
#[derive(Default)]
pub struct TimelineCursor {
    events: usize,
    sales: usize,
}

/// The faults, sales and status changes of a run.
#[derive(Clone, Debug, Default)]
pub struct TimelineData {
    /// When the cashiers started selling.
    pub opened_ms: u64,
    /// The number of lanes when the store opened.
    pub lanes_at_opening: u64,
    /// Whether the last fault has ended.
    pub have_faults_ended: bool,
    pub faults: Vec<InjectedFault>,
    pub sales: Vec<TimelineEvent>,
    /// Each lane's status changes, with their times.
    pub samples: BTreeMap<String, Vec<(u64, LaneSample)>>,
}

/// The event log of one simulation.
pub struct Timeline {
    started_at: Instant,
    inner: Mutex<Inner>,
}

#[derive(Default)]
struct Inner {
    events: Vec<TimelineEvent>,
    dropped: usize,
    violations: Vec<Violation>,
    judged: JudgedCases,
    excuses: BTreeSet<Excuse>,
    marks: TimelineData,
}

impl Timeline {
    /// Starts a timeline at the current virtual time.
    pub fn start() -> Timeline {
        Timeline {
            started_at: Instant::now(),
            inner: Mutex::default(),
        }
    }

    fn lock(&self) -> MutexGuard<'_, Inner> {
        self.inner.lock()
    }

    pub fn started_at(&self) -> Instant {
        self.started_at
    }

    pub fn elapsed_ms(&self) -> u64 {
        self.started_at.elapsed().as_millis() as u64
    }

    /// Returns the virtual microseconds since the timeline started.
    pub fn elapsed_us(&self) -> u64 {
        self.started_at.elapsed().as_micros() as u64
    }

    pub fn record_event(&self, source: &str, message: impl Into<String>) {
        let at_ms = self.elapsed_ms();
        let message = message.into();
        // Logging is optional, so it must not affect the trace.
        if source != log::SOURCE_NAME {
            trace::record_text(TraceKind::Note, &format!("{source} {message}"));
        }
        let mut inner = self.lock();
        if inner.events.len() >= EVENTS_MAX {
            inner.dropped += 1;
            return;
        }
        inner.events.push(TimelineEvent {
            at_ms,
            source: source.to_owned(),
            message,
        });
    }

    /// Records that `check` has judged this many more cases, whatever the verdicts.
    pub fn record_judged(&self, check: Check, cases: usize) {
        *self.lock().judged.entry(check).or_default() += cases as u64;
    }

    /// Records that `check` has judged one case, and the violation if it found one.
    pub fn judge(&self, check: Check, source: &str, wrong: Option<String>) {
        self.record_judged(check, 1);
        if let Some(message) = wrong {
            self.record_violation(check, source, message);
        }
    }

    /// Returns the number of cases that each check has judged. A violation always counts as a case.
    pub fn judged(&self) -> JudgedCases {
        let inner = self.lock();
        let count = |check: &Check| {
            let violations = inner.violations.iter().filter(|it| it.check == *check);
            let judged = inner.judged.get(check).copied().unwrap_or(0);
            (*check, judged.max(violations.count() as u64))
        };
        Check::ALL.iter().map(count).collect()
    }

    /// Records a violation detected by `check`. The check must also count the cases that it judges; see
    /// [`Timeline::judge`] and [`Timeline::record_judged`].
    pub fn record_violation(&self, check: Check, source: &str, message: impl Into<String>) {
        let message = message.into();
        self.record_event(source, format!("VIOLATION of {check}: {message}"));
        let at_ms = self.elapsed_ms();
        let mut inner = self.lock();
        let is_first = inner.violations.iter().all(|it| it.check != check);
        if inner.violations.len() < VIOLATIONS_MAX || is_first {
            inner.violations.push(Violation {
                check,
                at_ms,
                source: source.to_owned(),
                message,
            });
        }
    }

    /// Records that the run relies on an excuse.
    pub fn excuse(&self, excuse: Excuse) {
        self.lock().excuses.insert(excuse);
    }

    /// Records an excuse if it `applies`, and returns `applies`.
    pub fn excuse_if(&self, excuse: Excuse, applies: bool) -> bool {
        if applies {
            self.excuse(excuse);
        }
        applies
    }

    pub fn excuses(&self) -> BTreeSet<Excuse> {
        self.lock().excuses.clone()
    }

    pub fn violations(&self) -> Vec<Violation> {
        self.lock().violations.clone()
    }

    /// Records that the store opened with the given number of lanes.
    pub fn record_opening(&self, lanes: usize) {
        let marks = &mut self.lock().marks;
        marks.opened_ms = self.elapsed_ms();
        marks.lanes_at_opening = lanes as u64;
    }

    /// Returns the number of the lane that has been the leader throughout the past `window`, if any.
    pub fn steady_leader(&self, window: Duration) -> Option<usize> {
        let since = self.elapsed_ms().saturating_sub(window.as_millis() as u64);
        let inner = self.lock();
        let (name, _) = inner.marks.samples.iter().find(|(_, samples)| {
            let first = samples.partition_point(|(at_ms, _)| *at_ms <= since);

            first > 0
                && samples[first - 1..]
                    .iter()
                    .all(|(_, sample)| sample.is_leader)
        })?;
        name.trim_start_matches("lane-").parse().ok()
    }

    /// Records that the last fault has ended.
    pub fn record_faults_ended(&self) {
        self.lock().marks.have_faults_ended = true;
    }

    /// Records the start of a fault and returns the index to pass to [`Timeline::end_fault`].
    pub fn begin_fault(&self, fault: InjectedFault) -> usize {
        let from_ms = self.elapsed_ms();
        let faults = &mut self.lock().marks.faults;
        faults.push(InjectedFault { from_ms, ..fault });
        faults.len() - 1
    }

    /// Like [`Timeline::begin_fault`], for a fault that is not one of the scenario's.
    pub fn begin_lane_fault(&self, kind: String, lanes: Vec<usize>) -> usize {
        self.begin_fault(InjectedFault {
            kind,
            lanes,
            ..InjectedFault::default()
        })
    }

    /// Returns whether any fault is still active or has ended within the last `ms` milliseconds. Price
    /// changes do not count as faults.
    pub fn had_fault_within_ms(&self, ms: u64) -> bool {
        let faults = self.faults_within(Duration::from_millis(ms));
        faults.iter().any(|fault| fault.kind != "new-prices")
    }

    /// Returns the faults that are still active or that ended within the past `window`.
    pub fn faults_within(&self, window: Duration) -> Vec<InjectedFault> {
        let since = self.elapsed_ms().saturating_sub(window.as_millis() as u64);
        let faults = &self.lock().marks.faults;
        faults
            .iter()
            .filter(|fault| fault.to_ms.is_none_or(|to| to >= since))
            .cloned()
            .collect()
    }

    /// Returns every fault since the run began.
    pub fn all_faults(&self) -> Vec<InjectedFault> {
        self.lock().marks.faults.clone()
    }

    /// Returns whether the selling period is in progress.
    pub fn is_store_open(&self) -> bool {
        let marks = &self.lock().marks;
        marks.lanes_at_opening > 0 && !marks.have_faults_ended
    }

    pub fn end_fault(&self, number: usize) {
        if let Some(fault) = self.lock().marks.faults.get_mut(number) {
            fault.to_ms = Some(self.elapsed_ms());
        }
    }

    pub fn record_sale(&self, lane: &str, receipt: &model::Receipt) {
        let mark = TimelineEvent {
            at_ms: self.elapsed_ms(),
            source: lane.to_owned(),
            message: format!("prints receipt {} for {}", receipt.id, receipt.totals.total),
        };
        self.lock().marks.sales.push(mark);
    }

    /// Records a lane's status if it has changed.
    pub fn record_sample(&self, lane: &str, sample: LaneSample) {
        let at_ms = self.elapsed_ms();
        let samples = &mut self.lock().marks.samples;
        let of_lane = samples.entry(lane.to_owned()).or_default();
        if of_lane.last().is_none_or(|(_, last)| *last != sample) {
            if of_lane.len().is_multiple_of(SAMPLES_MAX) {
                thin_out(of_lane, 2 * at_ms / SAMPLES_MAX as u64);
            }
            of_lane.push((at_ms, sample));
        }
    }

    /// Returns when the store opened, if it has.
    pub fn opened_ms(&self) -> Option<u64> {
        let marks = &self.lock().marks;
        (marks.lanes_at_opening > 0).then_some(marks.opened_ms)
    }

    /// Returns the events and sales after `cursor`, and advances it.
    pub fn read_new(&self, cursor: &mut TimelineCursor) -> Vec<TimelineEvent> {
        let inner = self.lock();
        let mut events = inner.events[cursor.events..].to_vec();
        events.extend_from_slice(&inner.marks.sales[cursor.sales..]);
        events.sort_by_key(|event| event.at_ms);
        cursor.events = inner.events.len();
        cursor.sales = inner.marks.sales.len();
        events
    }

    /// Returns the time at which a log index was first applied, ignoring results that a new epoch replaced.
    pub fn applied_ms(&self, index: u64) -> Option<u64> {
        let inner = self.lock();
        let of_lanes = inner.marks.samples.values().filter_map(|samples| {
            let running = samples.iter().rev().filter(|(_, it)| it.applied > 0);
            Some(running.take_while(|(_, it)| it.applied >= index).last()?.0)
        });
        of_lanes.min()
    }

    pub fn marks(&self) -> TimelineData {
        self.lock().marks.clone()
    }

    pub fn events(&self) -> Vec<TimelineEvent> {
        let inner = self.lock();
        let mut events = inner.events.clone();
        if inner.dropped > 0 {
            events.push(TimelineEvent {
                at_ms: self.elapsed_ms(),
                source: "timeline".to_owned(),
                message: format!("{} more events were dropped", inner.dropped),
            });
        }
        events
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test(start_paused = true)]
    async fn a_long_run_keeps_few_samples_but_every_outage_and_peak() {
        let timeline = Timeline::start();
        for applied in 0..20_000 {
            let sample = LaneSample {
                mode: if applied == 777 {
                    "offline"
                } else {
                    "connected"
                },
                is_leader: true,
                term: 1,
                applied,
                unreplicated_sales: u64::from(applied == 1_234),
                unreplicated_entries: 0,
                hq_lag: 0,
            };
            timeline.record_sample("lane-1", sample);
            tokio::time::advance(Duration::from_millis(250)).await;
        }
        let samples = &timeline.marks().samples["lane-1"];
        assert!(samples.len() <= SAMPLES_MAX);
        let outage = samples
            .iter()
            .position(|(_, it)| it.mode == "offline")
            .unwrap();
        assert_eq!(
            (samples[outage].0, samples[outage + 1].0),
            (777 * 250, 778 * 250)
        );
        assert!(samples.iter().any(|(_, it)| it.unreplicated_sales == 1));
        assert_eq!(samples.last().unwrap().1.applied, 19_999);
    }
}
