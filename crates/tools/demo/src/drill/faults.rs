//! Schedules a drill's faults and applies them to the processes.
//!
//! The fleet is always brought to the union of the faults in progress, so faults may overlap.

use std::collections::BTreeSet;

use anyhow::{Result, bail, ensure};
use workload::scenario::{FaultTarget, Link, SpanRange, links_across};

use super::plan::{DrillFault, DrillFaultKind, DrillPlan};
use crate::fleet::{Fleet, FleetMember};
use harness::processes::ProcessExit;

/// How long a fault may wait for its target, and a lane may take to shut down after its fault, in milliseconds.
const OVERDUE_MS_MAX: u64 = 120_000;
/// Head office's number in the fleet.
const HQ: usize = 0;

/// A fault in progress. The numbers are those of [`FleetMember`].
#[derive(PartialEq, Eq)]
enum Effect {
    Cut(Vec<Link>),
    Killed(usize),
    Closed(usize),
    Frozen(usize),
    WanDown,
}

impl Effect {
    fn describe(&self) -> String {
        match self {
            Effect::Cut(links) => {
                let pairs = links.iter().filter(|link| link.from < link.to);
                let pairs = Vec::from_iter(pairs.map(|link| format!("{}-{}", link.from, link.to)));
                format!("no link between lanes {}", pairs.join(", "))
            }
            Effect::Killed(HQ) => "head office is killed with SIGKILL".to_owned(),
            Effect::Killed(lane) => format!("lane {lane} is killed with SIGKILL"),
            Effect::Closed(lane) => format!("lane {lane} shuts down"),
            Effect::Frozen(lane) => format!("lane {lane} is stopped with SIGSTOP"),
            Effect::WanDown => "no lane can reach head office".to_owned(),
        }
    }
}

/// A fault's next change: its end if it has an effect, and otherwise its start.
struct Step<'a> {
    fault: &'a DrillFault,
    due_ms: u64,
    effect: Option<Effect>,
}

pub struct DrillSchedule<'a> {
    plan: &'a DrillPlan,
    steps: Vec<Step<'a>>,
    random: blake3::OutputReader,
}

impl<'a> DrillSchedule<'a> {
    pub fn new(plan: &'a DrillPlan, seed: u64) -> Self {
        let random = blake3::Hasher::new()
            .update(&seed.to_le_bytes())
            .finalize_xof();
        let mut schedule = DrillSchedule {
            plan,
            steps: Vec::new(),
            random,
        };
        for fault in plan.faults.iter().map(toml::Spanned::get_ref) {
            let due_ms = schedule.draw(plan.first_start(fault));
            schedule.steps.push(Step {
                fault,
                due_ms,
                effect: None,
            });
        }
        schedule
    }

    fn draw(&mut self, SpanRange(low, high): SpanRange) -> u64 {
        let mut bytes = [0; 8];
        self.random.fill(&mut bytes);
        low + u64::from_le_bytes(bytes) % (high - low + 1)
    }

    pub fn is_done(&self) -> bool {
        self.steps.is_empty()
    }

    /// Returns the first time after `now_ms` at which a fault starts or ends.
    pub fn next_change_ms(&self, now_ms: u64) -> Option<u64> {
        self.steps
            .iter()
            .map(|step| step.due_ms)
            .filter(|due_ms| *due_ms > now_ms)
            .min()
    }

    /// Starts and ends the faults that are due, and describes each change. A fault that starts late, because
    /// there is no `leader` for example, still lasts as long as planned.
    pub fn advance(
        &mut self,
        now_ms: u64,
        leader: Option<usize>,
        fleet: &mut Fleet,
    ) -> Result<Vec<String>> {
        let mut changes = Vec::new();
        let closing_ms = self.plan.duration.0;
        for mut step in std::mem::take(&mut self.steps) {
            let kind = step.fault.kind;
            let in_time = now_ms < step.due_ms + OVERDUE_MS_MAX;
            match step.effect {
                _ if now_ms < step.due_ms => {}
                Some(Effect::Closed(lane)) if fleet.lanes[lane - 1].process.pid().is_some() => {
                    ensure!(in_time, "lane {lane} does not shut down");
                }
                Some(_) => {
                    changes.push(format!("{kind} ends"));
                    let again = step.fault.repeat_after.map(|it| now_ms + self.draw(it));
                    let Some(due_ms) = again.filter(|due_ms| *due_ms < closing_ms) else {
                        continue;
                    };
                    step.due_ms = due_ms;
                    step.effect = None;
                }
                None => match self.choose_effect(step.fault, leader, fleet) {
                    Some(effect) => {
                        changes.push(format!("{kind} begins: {}", effect.describe()));
                        let lasts_ms = self.draw(step.fault.duration).min(closing_ms - step.due_ms);
                        step.due_ms = now_ms + lasts_ms;
                        step.effect = Some(effect);
                    }
                    None => ensure!(in_time, "the {kind} fault finds no lane to act on"),
                },
            }
            self.steps.push(step);
        }
        if !changes.is_empty() {
            self.apply_to_network(fleet)?;
        }
        fleet
            .members()
            .try_for_each(|it| self.apply_to_process(it))?;
        Ok(changes)
    }

    fn choose_effect(
        &mut self,
        fault: &DrillFault,
        leader: Option<usize>,
        fleet: &Fleet,
    ) -> Option<Effect> {
        let mut lanes = Vec::from_iter(1..=fleet.lanes.len());
        lanes.sort_by_cached_key(|_| self.draw(SpanRange(0, u32::MAX.into())));
        let is_running = |lane: &usize| fleet.lanes[lane - 1].process.pid().is_some();
        let mut running = lanes.iter().copied().filter(is_running);
        let target = match fault.lane {
            FaultTarget::Any => running.next(),
            FaultTarget::Leader => leader,
            FaultTarget::Follower => running.find(|lane| leader.is_some_and(|it| it != *lane)),
            FaultTarget::Lane(lane) => Some(lane),
        };
        let named = fault.named_links();
        let cut = |groups: &[Vec<usize>]| Effect::Cut(links_across(groups));
        Some(match fault.kind {
            _ if !named.is_empty() => Effect::Cut(named),
            DrillFaultKind::Split => {
                let size = self.draw(SpanRange(1, lanes.len() as u64 - 1));
                cut(&[lanes.split_off(size as usize), lanes])
            }
            DrillFaultKind::Isolate => {
                lanes.retain(|lane| Some(*lane) != target);
                cut(&[vec![target?], lanes])
            }
            DrillFaultKind::IsolateAll => cut(&Vec::from_iter(lanes.chunks(1).map(Vec::from))),
            DrillFaultKind::Crash => Effect::Killed(target?),
            DrillFaultKind::Freeze => Effect::Frozen(target?),
            DrillFaultKind::Restart => Effect::Closed(target?),
            DrillFaultKind::WanDown => Effect::WanDown,
            DrillFaultKind::HqCrash => Effect::Killed(HQ),
        })
    }

    fn has(&self, effect: &Effect) -> bool {
        self.steps
            .iter()
            .any(|it| it.effect.as_ref() == Some(effect))
    }

    fn apply_to_network(&self, fleet: &Fleet) -> Result<()> {
        fleet.set_internet_cut(self.has(&Effect::WanDown));
        let cut = BTreeSet::from_iter(self.steps.iter().flat_map(|step| match &step.effect {
            Some(Effect::Cut(links)) => links.as_slice(),
            _ => &[],
        }));
        for lane in &fleet.lanes {
            let own = cut.iter().filter(|link| link.from == lane.number as usize);
            lane.set_cut_peers(&Vec::from_iter(own.map(|link| &fleet.lanes[link.to - 1])))?;
        }
        Ok(())
    }

    fn apply_to_process(&self, member: &mut FleetMember) -> Result<()> {
        let number = member.number as usize;
        let process = &mut member.process;
        let is_closed = self.has(&Effect::Closed(number));
        if let Some((_, exit)) = process.poll_exit()
            && !(is_closed && exit == ProcessExit::Closed)
        {
            bail!(
                "{} exited unexpectedly: {}",
                process.title,
                process.last_error()
            );
        }
        if self.has(&Effect::Killed(number)) {
            process.kill();
        } else if is_closed {
            process.request_close();
        } else if process.pid().is_none() {
            process.start()?;
        }
        Ok(process.set_frozen(self.has(&Effect::Frozen(number)))?)
    }
}
