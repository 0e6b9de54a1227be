//! Runs a store's opening hours over several days.
//!
//! Each morning, a random subset of the lanes opens in random order. The store then trades for the scenario's
//! `duration`, during which its faults are injected and lanes may close early or open late. In the evening,
//! the lanes close in random order, with or without End of day. The days start 24 virtual hours apart, and the
//! nights cost no CPU time.
//!
//! On the first day all lanes are open, because they have just joined. After the last night, all lanes are
//! switched on for the final checks.

use std::sync::Arc;
use std::time::Duration;

use futures::future::join_all;
use tokio::sync::mpsc::UnboundedSender;
use tokio::time::{Instant, sleep, sleep_until};

use crate::checks::END_OF_DAY;
use crate::faults::spawn_faults;
use crate::random::SimRng;
use crate::scenario::{FaultKind, HoursSpec};
use crate::store::{CrashKind, LaneSlot, Store};
use crate::switches::{ClosedLane, WARM_UP};

const DAY: Duration = Duration::from_hours(24);
/// The longest delay between lanes that close together, but not at the same instant, in milliseconds.
const OVERLAP_MS_MAX: u64 = 1_000;

pub struct OpeningHours {
    store: Arc<Store>,
    spec: HoursSpec,
    rng: SimRng,
    /// The lanes that are off, each with the index of its fault on the timeline. The last one closed last.
    off: Vec<(ClosedLane, usize)>,
}

impl OpeningHours {
    pub fn new(store: Arc<Store>, spec: HoursSpec, rng: SimRng) -> OpeningHours {
        OpeningHours {
            store,
            spec,
            rng,
            off: Vec::new(),
        }
    }

    /// Runs all days. `joined` receives the lanes that faults add to the store.
    pub async fn run(mut self, joined: UnboundedSender<Arc<LaneSlot>>) {
        let first_morning = Instant::now();
        let trading = Duration::from_millis(self.store.scenario.duration.0);
        for day in 1..=self.spec.days {
            if self.store.steering.is_halted() {
                break;
            }
            self.store
                .timeline
                .record_event("store", format!("day {day} begins"));
            let mut outage = None;
            if day > 1 {
                outage = self.maybe_cut_wan();
                self.open_store(day).await;
            }
            let until = Instant::now() + trading;
            let rng = self.rng.fork(&format!("day {day}"));
            let faults = spawn_faults(&self.store, &rng, until, &joined);
            self.change_lanes_until(until - trading / 2).await;
            self.restore_wan(outage);
            self.change_lanes_until(until).await;
            join_all(faults).await;
            let outage = self.maybe_cut_wan();
            self.close_store().await;
            self.store.observe_expiring_print_jobs();
            self.restore_wan(outage);
            self.store
                .switches
                .pass_night(first_morning + DAY * day)
                .await;
            for (lane, _) in &self.off {
                self.store.openings.record_closed(&lane.slot);
            }
            self.store.liveness.begin_morning();
            self.store.nights.begin_morning();
        }
        let all = self.off.iter().map(|(lane, _)| lane.slot.clone());
        self.open_in_random_order(all.collect()).await;
    }

    /// Returns whether a lane opens only on some days.
    fn is_spare(&self, slot: &LaneSlot) -> bool {
        let lanes = self.store.slots();
        self.spec.spare_every > 0
            && lanes.len() > 1
            && lanes.last().is_some_and(|last| last.name == slot.name)
    }

    async fn open_store(&mut self, day: u32) {
        let off = self.off.iter().map(|(lane, _)| lane.slot.clone());
        let (spares, mut slots): (Vec<_>, Vec<_>) = off.partition(|slot| self.is_spare(slot));
        if let Some(spare) = spares.first()
            && (day - 1).is_multiple_of(self.spec.spare_every)
        {
            self.switch_on(spare).await;
            if self.rng.chance_permille(500) {
                return sleep(WARM_UP).await;
            }
        }

        if slots.len() > 1
            && self
                .rng
                .chance_permille(self.spec.last_lane_stays_off_permille)
        {
            slots.pop();
        }
        self.rng.shuffle(&mut slots);
        // At least one lane opens.
        let first = slots.pop();
        slots.retain(|_| self.rng.chance_permille(self.spec.open_permille));
        slots.extend(first);
        self.open_in_random_order(slots).await;
    }

    /// Switches lanes on, and waits until all of them take customers.
    async fn open_in_random_order(&mut self, mut slots: Vec<Arc<LaneSlot>>) {
        self.rng.shuffle(&mut slots);
        for slot in slots {
            self.pause().await;
            self.switch_on(&slot).await;
        }
        sleep(WARM_UP).await;
    }

    /// Waits until `until`. Meanwhile, a lane may close early or open late, but one lane always stays open.
    async fn change_lanes_until(&mut self, until: Instant) {
        let left = until.saturating_duration_since(Instant::now());
        if self.rng.chance_permille(self.spec.midday_changes_permille) {
            sleep(self.rng.millis((0, left.as_millis() as u64))).await;
            let slot = self.rng.pick(&self.store.slots()).clone();
            if self.position_in_off(&slot).is_some() {
                self.switch_on(&slot).await;
            } else if self.open_lanes().len() > 1 {
                self.switch_off(vec![slot]).await;
            }
        }
        sleep_until(until).await;
    }

    async fn close_store(&mut self) {
        let mut slots = self.open_lanes();
        self.rng.shuffle(&mut slots);
        slots.sort_by_key(|slot| !self.is_spare(slot));
        while let Some(slot) = slots.pop() {
            let mut group = vec![slot];
            while !slots.is_empty() && self.rng.chance_permille(self.spec.together_permille) {
                group.extend(slots.pop());
            }
            self.pause().await;
            self.switch_off(group).await;
        }
        self.store
            .timeline
            .record_event("store", "is closed for the night");
    }

    /// Switches lanes off together: either at the same instant, or so that their shutdowns overlap.
    async fn switch_off(&mut self, group: Vec<Arc<LaneSlot>>) {
        let closing = group.into_iter();
        let closed =
            join_all(closing.map(|slot| ClosedLane::close(self.store.clone(), slot))).await;
        let overlap_ms = *self.rng.pick(&[0, OVERLAP_MS_MAX]);
        let mut shutdowns = Vec::new();
        for lane in closed {
            let delay = self.rng.millis((0, overlap_ms));
            let at_wall = self.rng.chance_permille(self.spec.wall_switches_permille);
            let ends_day = self.rng.chance_permille(self.spec.end_of_day_permille);
            let kind = if ends_day {
                END_OF_DAY.to_owned()
            } else if at_wall {
                FaultKind::WallSwitch.name()
            } else {
                FaultKind::SwitchOff.name()
            };
            let store = self.store.clone();
            shutdowns.push(async move {
                sleep(delay).await;
                let fault_id = store
                    .timeline
                    .begin_lane_fault(kind, vec![lane.slot.number()]);
                if ends_day {
                    lane.end_day().await;
                }
                store.nights.record_closing(&store, &lane.slot);

                // A fault must not start the lane again, or leave it running overnight.
                lane.slot.set_away(true);
                lane.switch_off(at_wall).await;
                if !lane.slot.is_off() {
                    store.kill_lane(&lane.slot, CrashKind::PowerCut);
                }
                (Instant::now(), (lane, fault_id))
            });
        }
        let mut done = join_all(shutdowns).await;
        done.sort_by_key(|(at, _)| *at);
        self.off.extend(done.into_iter().map(|(_, off)| off));
    }

    async fn switch_on(&mut self, slot: &LaneSlot) {
        if let Some(position) = self.position_in_off(slot) {
            let (lane, fault_id) = self.off.remove(position);
            slot.set_away(false);
            lane.switch_on().await;
            self.store.timeline.end_fault(fault_id);
        }
    }

    fn position_in_off(&self, slot: &LaneSlot) -> Option<usize> {
        self.off
            .iter()
            .position(|(lane, _)| lane.slot.name == slot.name)
    }

    fn open_lanes(&self) -> Vec<Arc<LaneSlot>> {
        let mut slots = self.store.slots();
        slots.retain(|slot| self.position_in_off(slot).is_none());
        slots
    }

    /// Waits for the time that the staff takes to get to the next lane.
    async fn pause(&mut self) {
        sleep(self.rng.millis(self.spec.interval.ms())).await;
    }

    /// Sometimes takes the WAN down, and returns the index of that fault.
    fn maybe_cut_wan(&mut self) -> Option<usize> {
        self.rng
            .chance_permille(self.spec.wan_outages_permille)
            .then(|| {
                self.store.timeline.record_event("wan", "is down");
                self.store.office.cut_wan();
                self.store
                    .timeline
                    .begin_lane_fault(FaultKind::WanDown.name(), Vec::new())
            })
    }

    fn restore_wan(&self, outage: Option<usize>) {
        if let Some(fault_id) = outage {
            self.store.office.restore_wan();
            self.store.timeline.end_fault(fault_id);
            self.store.timeline.record_event("wan", "is up");
        }
    }
}
