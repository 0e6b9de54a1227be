//! Infers faults from what the lanes recorded.
//!
//! A lane records when it noticed that a link failed, which is seconds after the failure. The failure is dated
//! by the first symptom at either end. The simulator has no libp2p, so the time that each lane took to notice
//! becomes part of the fault.

use model::ModeKind;
use recording::{FlightPeriod, FlightState, LaneRecording, NOTICE_MS, NOTICE_MS_MAX};

use super::{MARGIN_MS, OutageReplay, SETTLE_MS};
use crate::scenario::{FaultKind, Span};

/// The usual time until a lane that is cut off reports that it has no quorum.
const QUORUM_LOSS_MS: u64 = 500;
/// The average time until a change to a connection shows in a lane's status.
const STATUS_LAG_MS: u64 = 250;
/// Cuts whose times are this close are written as one fault.
const SAME_MS: u64 = 150;
/// A lane may lack a quorum for this long because of an election.
const ELECTION_MS: u64 = 900;

struct InferredFault {
    kind: FaultKind,
    period: FlightPeriod,
    /// A comment and further keys, as lines of TOML.
    details: String,
}

struct Cut {
    period: FlightPeriod,
    noticed_ms: u64,
    /// Pairs of the lane that noticed and its peer.
    links: Vec<(u32, u32)>,
}

impl OutageReplay<'_> {
    pub(super) fn fault_sections(&self) -> String {
        let mut faults = self.process_faults();
        faults.extend(self.cuts().iter().map(|cut| self.split(cut, "")));
        faults.extend(self.brief_cuts(&faults));
        let wan = super::wan_outages(self.bundle, &self.window).into_iter();
        faults.extend(wan.map(|period| InferredFault {
            kind: FaultKind::WanDown,
            period,
            details: String::new(),
        }));
        faults.sort_by_key(|fault| fault.period.start);
        String::from_iter(faults.into_iter().map(
            |InferredFault {
                 kind,
                 period,
                 details,
             }| {
                let mut at = self.scenario_time(period.start);
                let mut end = self.scenario_time(period.end);
                if period.start <= self.window.start {
                    at.0 -= SETTLE_MS;
                }
                if period.end + STATUS_LAG_MS >= self.window.end {
                    end.0 += MARGIN_MS;
                }
                format!(
                    "\n[[fault]]\nkind = \"{kind}\"\nat = \"{at}\"\nduration = \"{}\"\n{details}",
                    Span(end.0 - at.0)
                )
            },
        ))
    }

    fn process_faults(&self) -> Vec<InferredFault> {
        let window = &self.window;
        let mut faults = Vec::new();
        for number in &self.numbers {
            let mut add = |kind, periods: Vec<FlightPeriod>| {
                let details = format!("lane = {}\n", self.simulated_number(*number));
                faults.extend(periods.into_iter().map(|period| InferredFault {
                    kind,
                    period,
                    details: details.clone(),
                }));
            };
            let Some(lane) = self.bundle.lane(*number) else {
                add(
                    FaultKind::Restart,
                    self.bundle.anywhere(window, &|it| it.off.contains(number)),
                );
                continue;
            };
            add(
                FaultKind::Restart,
                lane.periods(window, &|it| it == FlightState::Off),
            );
            add(
                FaultKind::Crash,
                lane.periods(window, &|it| it == FlightState::Dead),
            );
            add(
                FaultKind::Freeze,
                lane.periods(window, &|it| it == FlightState::Paused),
            );
            add(
                FaultKind::DiskFull,
                lane.running(window, &|it| it.mode == ModeKind::Stopped),
            );
        }
        faults
    }

    fn cuts(&self) -> Vec<Cut> {
        let mut cuts = Vec::new();
        for lane in self.lanes() {
            for peer in &self.numbers {
                cuts.extend(self.cuts_seen_by(lane, *peer));
            }
        }
        cuts.sort_by_key(|cut| cut.noticed_ms);
        cuts.dedup_by(|next, kept| {
            let times = |cut: &Cut| [cut.period.start, cut.noticed_ms, cut.period.end];
            let is_same = times(next)
                .into_iter()
                .zip(times(kept))
                .all(|(a, b)| a.abs_diff(b) <= SAME_MS);
            if is_same {
                kept.links.append(&mut next.links);
            }
            is_same
        });
        cuts
    }

    /// Returns the moments at which something may have happened to a lane.
    fn symptoms(&self, lane: &LaneRecording) -> Vec<u64> {
        let states = lane.states(&self.window);
        Vec::from_iter(
            states
                .array_windows()
                .filter_map(|[(_, old), (period, new)]| {
                    let at_ms = period.start;
                    match (old.mode()?, new.mode()) {
                        (_, None) => Some(at_ms),
                        (ModeKind::Connected, Some(ModeKind::Partial | ModeKind::Offline)) => {
                            Some(at_ms - QUORUM_LOSS_MS)
                        }
                        _ => None,
                    }
                }),
        )
    }

    fn cuts_seen_by(&self, lane: &LaneRecording, peer: u32) -> Vec<Cut> {
        let window = &self.window;
        let other = self.bundle.lane(peer);
        let symptoms = Vec::from_iter(
            other
                .into_iter()
                .chain([lane])
                .flat_map(|it| self.symptoms(it)),
        );
        let seen = lane.running(window, &|it| it.up.contains(&peer));
        let seen_back =
            other.map(|other| other.running(window, &|it| it.up.contains(&lane.number)));
        let cuts = lane
            .running(window, &|it| it.lost.contains(&peer))
            .into_iter()
            .map(|lost| {
                let worked_ms = seen
                    .iter()
                    .find(|it| it.end == lost.start)
                    .map_or(lost.start, |it| it.start);
                let possible = worked_ms.max(lost.start - NOTICE_MS_MAX)..=lost.start;
                let usual_ms = worked_ms.max(lost.start - NOTICE_MS);
                let causes = symptoms
                    .iter()
                    .copied()
                    .filter(|at_ms| possible.contains(at_ms));
                let start = causes
                    .min_by_key(|at_ms| at_ms.abs_diff(usual_ms))
                    .unwrap_or(usual_ms);
                // The link works again as soon as either end sees the other.
                let mut returns = seen_back.iter().flatten().map(|it| it.start);
                let end =
                    returns.find(|at_ms| (lost.end - 2 * STATUS_LAG_MS..lost.end).contains(at_ms));
                let mut links = vec![(lane.number, peer)];
                links.extend(other.is_none().then_some((peer, lane.number)));
                Cut {
                    period: start..end.unwrap_or(lost.end) - STATUS_LAG_MS,
                    noticed_ms: lost.start - STATUS_LAG_MS,
                    links,
                }
            });
        cuts.filter(|cut| cut.period.end > cut.period.start + STATUS_LAG_MS)
            .collect()
    }

    /// Guesses a cut for each brief loss of the quorum that no other fault explains.
    fn brief_cuts(&self, known: &[InferredFault]) -> Vec<InferredFault> {
        if self.numbers.len() <= 1 {
            return Vec::new();
        }

        let mut faults = Vec::new();
        for lane in self.lanes() {
            for partial in lane.running(&self.window, &|it| it.mode == ModeKind::Partial) {
                let period = partial.start - QUORUM_LOSS_MS..partial.end - STATUS_LAG_MS;
                let is_new = |fault: &InferredFault| {
                    [fault.period.start, fault.period.end]
                        .into_iter()
                        .any(|at_ms| at_ms < period.end && period.start < at_ms + ELECTION_MS)
                };
                if (ELECTION_MS..NOTICE_MS_MAX).contains(&(partial.end - partial.start))
                    && !known.iter().any(is_new)
                {
                    let peers = self.numbers.iter().filter(|peer| **peer != lane.number);
                    let links = peers
                        .flat_map(|peer| [(lane.number, *peer), (*peer, lane.number)])
                        .collect();
                    let cut = Cut {
                        noticed_ms: period.end,
                        period,
                        links,
                    };
                    faults.push(self.split(
                        &cut,
                        "# A guess: the lane lost its quorum, but no connection.\n",
                    ));
                }
            }
        }
        faults
    }

    fn split(&self, cut: &Cut, comment: &str) -> InferredFault {
        let links = cut.links.iter().map(|(from, to)| {
            format!(
                "{}>{}",
                self.simulated_number(*from),
                self.simulated_number(*to)
            )
        });
        let links = Vec::from_iter(links);
        let delay_ms = cut.noticed_ms.saturating_sub(cut.period.start);
        InferredFault {
            kind: FaultKind::Split,
            period: cut.period.clone(),
            details: format!("{comment}links = {links:?}\ndelay_ms = [{delay_ms}, {delay_ms}]\n"),
        }
    }
}
