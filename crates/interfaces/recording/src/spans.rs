//! Interprets records as periods of time and as customers' requests.

use std::collections::BTreeSet;

use model::ModeKind;

use crate::{FlightBundle, FlightEvent, FlightRecord, FlightRequest, FlightStatus, LaneRecording};

/// The usual time until a lane reports a silent peer as lost.
pub const NOTICE_MS: u64 = 3_200;
/// The longest such time.
pub const NOTICE_MS_MAX: u64 = 5_000;

/// A range of Unix milliseconds.
pub type FlightPeriod = std::ops::Range<u64>;

/// A lane's state during a span of time.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum FlightState<'a> {
    Running(&'a FlightStatus),
    /// The lane was shut down, or its recording had not begun.
    Off,
    Dead,
    Paused,
}

impl<'a> FlightState<'a> {
    pub fn status(self) -> Option<&'a FlightStatus> {
        match self {
            FlightState::Running(status) => Some(status),
            FlightState::Off | FlightState::Dead | FlightState::Paused => None,
        }
    }

    pub fn mode(self) -> Option<ModeKind> {
        self.status().map(|status| status.mode)
    }
}

/// One customer's attempts to spend a limited resource.
#[derive(Clone, Copy, Debug)]
pub struct FlightVisit {
    pub first_ms: u64,
    pub last_ms: u64,
    pub last: FlightRequest,
}

/// Sorts periods, and joins those that are at most `gap_ms` apart.
pub fn merge_periods(mut periods: Vec<FlightPeriod>, gap_ms: u64) -> Vec<FlightPeriod> {
    periods.sort_by_key(|period| period.start);
    periods.dedup_by(|next, kept| {
        let is_joined = next.start <= kept.end.saturating_add(gap_ms);
        if is_joined {
            kept.end = kept.end.max(next.end);
        }
        is_joined
    });
    periods
}

impl LaneRecording {
    pub fn records_in(&self, window: &FlightPeriod) -> &[FlightRecord] {
        let index = |at_ms| self.records.partition_point(|it| it.at_ms < at_ms);
        self.records
            .get(index(window.start)..index(window.end))
            .unwrap_or_default()
    }

    /// Returns the lane's successive states during `window`.
    pub fn states(&self, window: &FlightPeriod) -> Vec<(FlightPeriod, FlightState<'_>)> {
        let changes = self.records.iter().filter_map(|record| {
            let state = match &record.event {
                FlightEvent::Status(status) => FlightState::Running(status),
                FlightEvent::Closed => FlightState::Off,
                FlightEvent::Died => FlightState::Dead,
                FlightEvent::Paused => FlightState::Paused,
                FlightEvent::Policy(_) | FlightEvent::Sale | FlightEvent::Request(_) => {
                    return None;
                }
            };
            Some((record.at_ms, state))
        });
        let mut states = Vec::new();
        let mut since_ms = 0;
        let mut state = FlightState::Off;
        for (at_ms, next) in changes.chain([(self.until_ms, FlightState::Off)]) {
            let period = window.start.max(since_ms)..window.end.min(at_ms);
            if !period.is_empty() {
                states.push((period, state));
            }
            since_ms = at_ms;
            state = next;
        }
        states
    }

    /// Returns the parts of `window` in which the lane's state passes `test`.
    pub fn periods(
        &self,
        window: &FlightPeriod,
        test: &dyn Fn(FlightState<'_>) -> bool,
    ) -> Vec<FlightPeriod> {
        let passing = self
            .states(window)
            .into_iter()
            .filter(|(_, state)| test(*state));
        merge_periods(passing.map(|(period, _)| period).collect(), 0)
    }

    /// Returns the parts of `window` in which the lane ran with a status that passes `test`.
    pub fn running(
        &self,
        window: &FlightPeriod,
        test: &dyn Fn(&FlightStatus) -> bool,
    ) -> Vec<FlightPeriod> {
        self.periods(window, &|state| state.status().is_some_and(test))
    }

    pub fn sales(&self, window: &FlightPeriod) -> Vec<u64> {
        let sales = self
            .records_in(window)
            .iter()
            .filter(|it| it.event == FlightEvent::Sale);
        sales.map(|record| record.at_ms).collect()
    }

    pub fn visits(&self, window: &FlightPeriod) -> Vec<FlightVisit> {
        let mut visits: Vec<FlightVisit> = Vec::new();
        for record in self.records_in(window) {
            if let FlightEvent::Request(last) = record.event {
                let repeated = visits.pop_if(|it| last.retry && it.last.outcome.is_refusal());
                let first_ms = repeated.map_or(record.at_ms, |visit| visit.first_ms);
                visits.push(FlightVisit {
                    first_ms,
                    last_ms: record.at_ms,
                    last,
                });
            }
        }
        visits
    }

    /// Counts the customers whose last attempt was refused because of an outage.
    pub fn refusals(&self, window: &FlightPeriod) -> usize {
        self.visits(window)
            .iter()
            .filter(|visit| visit.last.outcome.is_refusal())
            .count()
    }
}

impl FlightBundle {
    /// Corrects the deaths of idle lanes, whose last pulse can be minutes old, by when their peers lost them.
    #[must_use]
    pub fn with_deaths_dated_by_peers(mut self) -> FlightBundle {
        for index in 0..self.lanes.len() {
            let number = self.lanes[index].number;
            let seen = self.anywhere(&(0..u64::MAX), &|status| status.up.contains(&number));

            let lane = &mut self.lanes[index];
            let mut next_ms = lane.until_ms;
            for record in lane.records.iter_mut().rev() {
                if record.event == FlightEvent::Died
                    && let Some(period) = seen.iter().find(|it| it.contains(&record.at_ms))
                {
                    let lost_ms = period.end.min(next_ms);
                    if lost_ms.saturating_sub(record.at_ms) > NOTICE_MS_MAX {
                        record.at_ms = lost_ms - NOTICE_MS;
                    }
                }
                next_ms = record.at_ms;
            }
        }
        self
    }

    pub fn lane(&self, number: u32) -> Option<&LaneRecording> {
        self.lanes.iter().find(|lane| lane.number == number)
    }

    /// Returns the lanes that belonged to the store during `window`, with or without a recording.
    pub fn members(&self, window: &FlightPeriod) -> BTreeSet<u32> {
        let mut members = BTreeSet::new();
        for lane in &self.lanes {
            for status in lane
                .states(window)
                .iter()
                .filter_map(|(_, state)| state.status())
            {
                members.insert(lane.number);
                members.extend(status.up.iter().chain(&status.lost).chain(&status.off));
            }
        }
        members
    }

    /// Returns the parts of `window` in which any lane ran with a status that passes `test`.
    pub fn anywhere(
        &self,
        window: &FlightPeriod,
        test: &dyn Fn(&FlightStatus) -> bool,
    ) -> Vec<FlightPeriod> {
        let periods = self
            .lanes
            .iter()
            .flat_map(|lane| lane.running(window, test));
        merge_periods(periods.collect(), 0)
    }

    /// Returns the parts of `window` in which lanes ran, but none of them got through to head office.
    pub fn hq_outages(&self, window: &FlightPeriod) -> Vec<FlightPeriod> {
        let working = self.anywhere(window, &|status| !status.hq_down);
        let mut outages = Vec::new();
        for FlightPeriod { mut start, end } in self.anywhere(window, &|status| status.hq_down) {
            let first = working.partition_point(|it| it.end <= start);
            for period in working[first..].iter().take_while(|it| it.start < end) {
                outages.push(start..period.start);
                start = period.end;
            }
            outages.push(start..end);
        }
        outages.retain(|outage| !outage.is_empty());
        outages
    }

    /// Returns whether events during `window` were dropped for lack of space.
    pub fn has_gaps(&self, window: &FlightPeriod) -> bool {
        let mut records = self.lanes.iter().flat_map(|lane| lane.records_in(window));
        records.any(|record| record.skipped > 0)
    }
}
