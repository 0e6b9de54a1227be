//! Compares the recordings of a replay with the real ones.

use model::ModeKind;
use recording::{FlightBundle, FlightEvent, FlightOutcome, FlightPeriod, LaneRecording};
use serde::Serialize;

use super::{OutageReplay, RecordedRun};

/// The outage's effect on customers during the period.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize)]
pub struct ReplayedCost {
    pub sales: usize,
    pub requests: usize,
    pub refusals: usize,
    pub approvals: usize,
    pub risked_minor: i64,
    /// The part of `risked_minor` that terminals approved offline.
    pub offline_cards_minor: i64,
}

/// The longest time for which a simulated lane was in another mode than the real one. A lane that is not
/// running has no mode.
#[derive(Clone, Copy, Debug, Default, Serialize)]
pub struct ModeDifference {
    pub lane: u32,
    /// The number of times that the real lane changed its mode.
    pub changes: usize,
    pub longest_ms: u64,
    pub at_ms: u64,
    pub recorded: Option<ModeKind>,
    pub replayed: Option<ModeKind>,
}

#[derive(Clone, Debug, Serialize)]
pub struct ReplayComparison {
    pub modes: Vec<ModeDifference>,
    pub recorded: ReplayedCost,
    pub replayed: ReplayedCost,
}

impl ReplayComparison {
    /// Returns whether modes match within one second, and refusals within 10%.
    pub fn matches(&self) -> bool {
        self.modes.iter().all(|lane| lane.longest_ms <= 1000)
            && 10 * self.recorded.refusals.abs_diff(self.replayed.refusals)
                <= self.recorded.refusals
    }
}

fn compare_modes(
    real: &LaneRecording,
    simulated: &LaneRecording,
    window: &FlightPeriod,
) -> ModeDifference {
    let ours = real.states(window);
    let theirs = simulated.states(window);
    let changes = ours
        .array_windows()
        .filter(|[old, new]| old.1.mode() != new.1.mode())
        .count();
    let mut worst = ModeDifference {
        lane: real.number,
        changes,
        ..ModeDifference::default()
    };
    let mut current = None;
    for (period, state) in ours {
        let first = theirs.partition_point(|(other, _)| other.end <= period.start);
        for (other, other_state) in theirs[first..]
            .iter()
            .take_while(|(other, _)| other.start < period.end)
        {
            let recorded = state.mode();
            let replayed = other_state.mode();
            if recorded == replayed {
                current = None;
                continue;
            }
            let at_ms = period.start.max(other.start);
            let difference = current.get_or_insert(ModeDifference {
                at_ms,
                recorded,
                replayed,
                ..worst
            });
            difference.longest_ms = period.end.min(other.end) - difference.at_ms;
            if difference.longest_ms > worst.longest_ms {
                worst = *difference;
            }
        }
    }
    worst
}

impl OutageReplay<'_> {
    /// Returns a run's recordings with the real store's times and lane numbers.
    fn translate(&self, run: &RecordedRun) -> FlightBundle {
        let renumber = |number: &mut u32| {
            *number = self.numbers.get(*number as usize - 1).copied().unwrap_or(0)
        };
        let shift = |ms: &mut u64| *ms = *ms + self.window.start - self.lead_ms - run.opened_ms;
        let mut lanes = run.bundle.lanes.clone();
        for lane in &mut lanes {
            renumber(&mut lane.number);
            shift(&mut lane.until_ms);
            for record in &mut lane.records {
                shift(&mut record.at_ms);
                if let FlightEvent::Status(status) = &mut record.event {
                    let lists = [
                        &mut status.voters,
                        &mut status.up,
                        &mut status.lost,
                        &mut status.off,
                    ];
                    lists
                        .into_iter()
                        .flatten()
                        .chain(&mut status.leader)
                        .for_each(renumber);
                }
            }
        }
        FlightBundle::new(lanes)
    }

    fn totals(&self, bundle: &FlightBundle) -> ReplayedCost {
        let mut totals = ReplayedCost::default();
        for lane in &bundle.lanes {
            totals.sales += lane.sales(&self.window).len();
            for visit in lane.visits(&self.window) {
                let request = visit.last;
                totals.requests += 1;
                totals.refusals += usize::from(request.outcome.is_refusal());
                totals.approvals += usize::from(request.outcome == FlightOutcome::Approved);
                if matches!(
                    request.outcome,
                    FlightOutcome::Approved | FlightOutcome::Risked
                ) {
                    totals.risked_minor += i64::from(request.minor);
                    if request.kind == Some(catalog::ResourceKind::OfflineCards) {
                        totals.offline_cards_minor += i64::from(request.minor);
                    }
                }
            }
        }
        totals
    }

    pub fn compare(&self, run: &RecordedRun) -> ReplayComparison {
        let replayed = self.translate(run);
        let absent = LaneRecording {
            until_ms: u64::MAX,
            ..LaneRecording::default()
        };
        let modes = self.bundle.lanes.iter().map(|lane| {
            compare_modes(
                lane,
                replayed.lane(lane.number).unwrap_or(&absent),
                &self.window,
            )
        });
        ReplayComparison {
            modes: modes.collect(),
            recorded: self.totals(self.bundle),
            replayed: self.totals(&replayed),
        }
    }
}
