//! Injects a scenario's faults into a store.
//!
//! Each fault has its own driver with its own RNG. A driver undoes its fault by the end of the selling
//! period, so that the store is healthy afterward.

mod bit_rot;
mod clones;
mod disks;
mod head_office;
mod links;
mod machines;
mod members;
mod older_copy;
mod recovery;
mod switches;

use std::sync::Arc;
use std::time::Duration;

use itertools::Itertools;
use ledger::{Edit, Seq};
use model::{Command, DrawerCommand, LineCommand};
use providers::{JoinHandle, PeerId};
use tokio::sync::mpsc::UnboundedSender;
use tokio::time::{Instant, sleep_until, timeout};

use crate::checks::{Check, PriceList, healthy_lanes};
use crate::fixtures;
use crate::random::SimRng;
use crate::scenario::{FaultKind, FaultSpec, FaultTarget, Link, Range};
use crate::store::{CrashKind, LaneSlot, RunningLane, SimProcess, Store};
use crate::timeline::{InjectedFault, describe_outcome};

/// The largest clock jump in either direction, in milliseconds.
const JUMP_MS_MAX: u64 = 3_600_000;
/// The store size at which faults stop adding lanes.
const LANES_MAX: usize = 12;
/// The sync latency of a slow disk, in milliseconds.
const SLOW_SYNC_MS: Range = (20, 300);
/// The maximum number of disk operations before a `crash-midway` fault kills the process.
const OPERATIONS_MAX: u64 = 60;
const POLLS_MAX: u64 = 3_000;
/// How long after its end a fault may still delay the recovery from another one.
const AFTEREFFECTS: Duration = Duration::from_secs(5);
/// How long after closing time a fault may still be waiting for a lane.
const OVERRUN_MAX: Duration = Duration::from_secs(600);

pub struct FaultDriver {
    pub store: Arc<Store>,
    /// The index of this fault in the scenario.
    pub number: usize,
    pub spec: FaultSpec,
    pub first_ms: Range,
    pub repeat_after_ms: Option<Range>,
    pub rng: SimRng,
    /// The time by which the fault must be undone.
    pub until: Instant,
    /// Receives the lanes that join because of this fault.
    pub joined: UnboundedSender<Arc<LaneSlot>>,
}

/// Starts a driver for each of the scenario's faults. All of them are undone by `until`.
pub fn spawn_faults(
    store: &Arc<Store>,
    rng: &SimRng,
    until: Instant,
    joined: &UnboundedSender<Arc<LaneSlot>>,
) -> Vec<JoinHandle<()>> {
    let scenario = &store.scenario;
    let mut faults = Vec::new();
    for (number, spec) in scenario.faults.iter().enumerate() {
        if spec.manual {
            continue;
        }
        let driver = FaultDriver {
            store: store.clone(),
            number,
            first_ms: scenario.start_range_ms(spec.at),
            repeat_after_ms: spec.repeat_after.map(|again| again.ms()),
            spec: spec.clone(),
            rng: rng.fork(&format!("fault {number}")),
            until,
            joined: joined.clone(),
        };
        faults.push(providers::spawn(driver.run()));
    }
    faults
}

impl FaultDriver {
    pub async fn run(mut self) {
        let lock = (self.spec.kind != FaultKind::OlderCopy).then(|| self.store.fault_lock.clone());
        let _in_progress = lock.map(|lock| lock.try_read_owned());
        let mut next = Instant::now() + self.rng.millis(self.first_ms);
        while next < self.until {
            self.store.steering.until_halted(sleep_until(next)).await;
            if self.store.steering.is_halted() {
                return;
            }
            let duration = self.rng.millis(self.spec.duration.ms());
            let end = (next + duration).min(self.until);
            let injected =
                tokio::time::timeout_at(self.until + OVERRUN_MAX, self.inject(duration, end));
            if injected.await.is_err() {
                let message = format!(
                    "{} was not over {OVERRUN_MAX:?} after closing time",
                    self.spec.kind
                );
                return self
                    .store
                    .timeline
                    .record_violation(Check::Settles, "store", message);
            }
            let Some(repeat_after_ms) = self.repeat_after_ms else {
                return;
            };
            next = Instant::now() + self.rng.millis(repeat_after_ms);
        }
    }

    async fn inject(&mut self, duration: Duration, end: Instant) {
        match self.spec.kind {
            FaultKind::Split => {
                let cuts = self.links().unwrap_or_else(|| self.split());
                self.partition(cuts, end).await;
            }
            FaultKind::IsolateAll => self.isolate_all(end).await,
            FaultKind::OneWay => {
                let cuts = self.links().unwrap_or_else(|| self.pick_one_way_link());
                self.cut("one-way partition", cuts, end).await;
            }
            FaultKind::Isolate => {
                let cuts = self.links().or_else(|| {
                    let (slot, _) = self.pick_target()?;
                    Some(links_between(&slot.location, &self.store.locations()))
                });
                self.cut("partition around one lane", cuts.unwrap_or_default(), end)
                    .await;
            }
            FaultKind::Crash => self.crash_one(CrashKind::Killed, end).await,
            FaultKind::PowerCut => self.crash_one(CrashKind::PowerCut, end).await,
            FaultKind::PowerCutTorn => self.crash_one(CrashKind::TornPowerCut, end).await,
            FaultKind::CrashMidway => {
                if let Some((slot, process)) = self.pick_target() {
                    self.crash_midway(&slot, process.run, end).await;
                }
            }
            FaultKind::Freeze => self.freeze_one(end).await,
            FaultKind::SlowDisk => self.slow_disk(end).await,
            FaultKind::PowerCutAll => self.cut_all_power(end).await,
            FaultKind::Restart => {
                if let Some((slot, _)) = self.pick_target() {
                    self.restart(&slot, end).await;
                }
            }
            FaultKind::RollingRestart => self.rolling_restart(duration).await,
            FaultKind::SwitchOff | FaultKind::WallSwitch => self.switch_lane_off(end).await,
            FaultKind::WanDown => self.take_wan_down(end).await,
            FaultKind::LaneWanDown => self.take_lane_wan_down(end).await,
            FaultKind::HqCrash => self.crash_hq(end).await,
            FaultKind::HqSlow => self.slow_down_hq(end).await,
            FaultKind::DiskErrors => self.inject_disk_errors(end).await,
            FaultKind::DiskFull => self.fill_disk(end).await,
            FaultKind::BadSector => self.inject_bad_sector().await,
            FaultKind::BitRot => self.inject_bit_rot(end).await,
            FaultKind::SlowLink
            | FaultKind::JitteryLink
            | FaultKind::ThrottledLink
            | FaultKind::LossyLink => self.degrade_links(end).await,
            FaultKind::Suspend => self.suspend(end).await,
            FaultKind::SlowStart => self.stall_startup(end).await,
            FaultKind::ClockDrift => self.inject_clock_drift(end).await,
            FaultKind::WrongDay => self.set_wrong_hq_day(end).await,
            FaultKind::ClockJump => self.jump_clock(),
            FaultKind::Join => self.join().await,
            FaultKind::WipedDisk => self.wipe_disk(end).await,
            FaultKind::DeadVoter => self.kill_voter(end).await,
            FaultKind::CrashDuringReconfig => self.crash_during_reconfig(duration).await,
            FaultKind::ManagerContinues => self.continue_where_waiting().await,
            FaultKind::MajorityLost => self.inject_majority_loss(end).await,
            FaultKind::NightShutdown => self.shut_down_overnight(end).await,
            FaultKind::NewPrices => self.change_prices().await,
            FaultKind::HqPublishes => self.publish_from_hq(),
            FaultKind::ClonedDisk => self.inject_cloned_disk(end).await,
            FaultKind::CloneOffline => self.inject_offline_clone(end).await,
            FaultKind::OlderCopy => Box::pin(self.restore_older_copy(end)).await,
            FaultKind::SpareMachine => self.inject_spare_machine(end).await,
        }
    }

    async fn partition(&mut self, cuts: Vec<(PeerId, PeerId)>, end: Instant) {
        if let Some(delay_ms) = self.spec.delay_ms {
            for (from, to) in &cuts {
                let noticed_at = Instant::now() + self.rng.millis(delay_ms);
                self.store.fabric.set_noticed_at(from, to, noticed_at);
            }
        }
        self.cut("partition", cuts, end).await;
    }

    async fn isolate_all(&mut self, end: Instant) {
        let peers = self.store.locations();
        let all = peers.iter().flat_map(|peer| links_between(peer, &peers));
        let cuts = all.sorted().dedup().collect();
        self.cut("partition of all lanes", cuts, end).await;
    }

    async fn crash_one(&mut self, crash_kind: CrashKind, end: Instant) {
        if let Some((slot, process)) = self.pick_target() {
            self.crash(slot, process, crash_kind, end).await;
        }
    }

    async fn freeze_one(&mut self, end: Instant) {
        if let Some((slot, fault_id)) = self.start_at_target() {
            let led = self.store.is_led_by(&slot);
            self.store.freeze_lane(&slot);
            if led {
                self.check_progress_without(&slot, end).await;
            }
            sleep_until(end).await;
            self.store.thaw_lane(&slot);
            self.record_end(fault_id);
        }
    }

    async fn slow_disk(&mut self, end: Instant) {
        if let Some((slot, fault_id)) = self.start_at_target() {
            let (from_ms, to_ms) = SLOW_SYNC_MS;
            let latency = (Duration::from_millis(from_ms), Duration::from_millis(to_ms));
            slot.device.set_sync_latency(Some(latency));
            sleep_until(end).await;
            slot.device.set_sync_latency(None);
            self.record_end(fault_id);
        }
    }

    async fn rolling_restart(&mut self, duration: Duration) {
        for slot in self.store.slots() {
            let end = (Instant::now() + duration).min(self.until);
            if slot.process().is_some() {
                self.restart(&slot, end).await;
            }
        }
    }

    /// Records the start of the fault on the timeline and returns its index.
    fn record_start(&self, slots: &[&LaneSlot]) -> usize {
        self.store.timeline.begin_fault(self.describe(slots))
    }

    fn record_link_fault(&self, links: Vec<(usize, usize)>) -> usize {
        self.store.timeline.begin_fault(InjectedFault {
            links,
            ..self.describe(&[])
        })
    }

    fn record_end(&self, id: usize) {
        self.store.timeline.end_fault(id);
    }

    fn describe(&self, slots: &[&LaneSlot]) -> InjectedFault {
        InjectedFault {
            kind: self.spec.kind.name(),
            spec_index: self.number,
            lanes: slots.iter().map(|slot| slot.number()).collect(),
            ..InjectedFault::default()
        }
    }

    /// Picks the target and records that the fault starts there.
    fn start_at_target(&mut self) -> Option<(Arc<LaneSlot>, usize)> {
        let (slot, _) = self.pick_target()?;
        let id = self.record_start(&[&slot]);
        Some((slot, id))
    }

    fn pick_crash_kind(&mut self) -> CrashKind {
        self.rng.either(CrashKind::Killed, CrashKind::PowerCut)
    }

    fn failover_max(&self) -> Option<Duration> {
        Some(Duration::from_millis(
            self.store.scenario.expect.failover_max?.0,
        ))
    }

    /// Returns whether another kind of fault has hit a lane or a link since shortly before `began`. The time limits
    /// for recovering from this fault then do not apply, but the store must still settle in the end.
    fn was_disturbed_since(&self, began: Instant) -> bool {
        let faults = self
            .store
            .timeline
            .faults_within(began.elapsed() + AFTEREFFECTS);
        let harmless =
            [self.spec.kind, FaultKind::NewPrices, FaultKind::LaneWanDown].map(FaultKind::name);
        faults
            .iter()
            .any(|it| !harmless.contains(&it.kind) && it.lanes.len() + it.links.len() > 0)
    }

    /// Picks the running lane that the fault targets.
    fn pick_target(&mut self) -> Option<RunningLane> {
        match self.spec.lane {
            FaultTarget::Leader => self.store.leader(),
            FaultTarget::Lane(number) => {
                let slot = self.lane(number)?;
                slot.process().map(|process| (slot, process))
            }
            FaultTarget::Any | FaultTarget::Follower => {
                let mut running = self.store.running_lanes();
                if self.spec.lane == FaultTarget::Follower {
                    running.retain(|(slot, _)| !self.store.is_led_by(slot));
                }
                self.rng.take_one(running)
            }
        }
    }

    /// Returns the lane with this number. If there is none, logs that the fault has no target.
    fn lane(&self, number: usize) -> Option<Arc<LaneSlot>> {
        let slot = self.store.slot(number);
        if slot.is_none() {
            let message = format!("{} finds no lane {number}", self.spec.kind.name());
            self.store.timeline.record_event("store", message);
        }
        slot
    }

    /// Picks the machine that the fault targets, whether or not its process is running.
    fn pick_machine(&mut self) -> Option<Arc<LaneSlot>> {
        match self.spec.lane {
            FaultTarget::Leader | FaultTarget::Follower => self.pick_target().map(|(slot, _)| slot),
            FaultTarget::Lane(number) => self.lane(number),
            FaultTarget::Any => Some(self.rng.pick(&self.store.slots()).clone()),
        }
    }

    /// Returns the links that the scenario specifies, if any.
    fn links(&self) -> Option<Vec<(PeerId, PeerId)>> {
        let peer = |number: usize| self.store.slot(number).map(|slot| slot.location.clone());
        let named = self.spec.cut_links();
        let links = named
            .iter()
            .filter_map(|Link { from, to }| peer(*from).zip(peer(*to)))
            .collect();
        (!named.is_empty()).then_some(links)
    }

    /// Splits the lanes into two random groups and returns all links between them.
    fn split(&mut self) -> Vec<(PeerId, PeerId)> {
        let mut peers = self.store.locations();
        if peers.len() < 2 {
            return Vec::new();
        }
        self.rng.shuffle(&mut peers);
        let (left, right) = peers.split_at(self.rng.between(1, peers.len() as u64 - 1) as usize);
        left.iter()
            .flat_map(|peer| links_between(peer, right))
            .collect()
    }

    fn pick_one_way_link(&mut self) -> Vec<(PeerId, PeerId)> {
        let mut peers = self.store.locations();
        self.rng.shuffle(&mut peers);
        match &peers[..] {
            [from, to, ..] => vec![(from.clone(), to.clone())],
            _ => Vec::new(),
        }
    }

    /// Converts links to pairs of lane numbers.
    fn to_lane_numbers(&self, links: &[(PeerId, PeerId)]) -> Vec<(usize, usize)> {
        let slots = self.store.slots();
        let number = |peer: &PeerId| {
            let slot = slots.iter().find(|slot| slot.location == *peer);
            slot.map_or(0, |slot| slot.number())
        };
        links
            .iter()
            .map(|(from, to)| (number(from), number(to)))
            .collect()
    }

    async fn cut(&self, message: &str, cuts: Vec<(PeerId, PeerId)>, end: Instant) {
        if cuts.is_empty() {
            return;
        }
        let links = self.to_lane_numbers(&cuts);
        let listed = links
            .iter()
            .map(|(from, to)| format!("{from}→{to}"))
            .join(" ");
        let fault_id = self.record_link_fault(links);
        self.store
            .timeline
            .record_event("network", format!("{message}: {listed}"));
        self.store.fabric.cut_all(&cuts);
        let heal = async {
            sleep_until(end).await;
            self.store.fabric.heal_all(&cuts);
            self.record_end(fault_id);
            self.store
                .timeline
                .record_event("network", format!("{message} healed"));
            self.store.repeat_announcements();
        };
        futures::join!(self.measure_failover_after_cut(), heal);
    }

    /// Measures the failover if the scenario limits it, and the leader has just been cut off from lanes that
    /// must be able to commit without it.
    async fn measure_failover_after_cut(&self) {
        let Some((limit, (leader, _))) = self.failover_max().zip(self.store.leader()) else {
            return;
        };
        let healthy = healthy_lanes(&self.store, Duration::ZERO);
        if !healthy.contains_key(&leader.number()) {
            let mut survivors = self.store.running_lanes();
            survivors.retain(|(slot, _)| healthy.contains_key(&slot.number()));
            self.measure_failover(limit, survivors).await;
        }
    }

    async fn crash(
        &self,
        slot: Arc<LaneSlot>,
        process: SimProcess,
        crash_kind: CrashKind,
        end: Instant,
    ) {
        let led = process.view().status.is_leader;
        let fault_id = self.record_start(&[&slot]);
        self.store.kill_lane(&slot, crash_kind);
        if led && let Some(limit) = self.failover_max() {
            self.measure_failover(limit, self.store.running_lanes())
                .await;
        }
        sleep_until(end).await;
        self.store.start_lane(&slot).await;
        self.record_end(fault_id);
    }

    /// Kills a process at a random disk operation or await point.
    async fn crash_midway(&mut self, slot: &Arc<LaneSlot>, run: u32, end: Instant) {
        let fault_id = self.record_start(&[slot]);
        if self.rng.chance_permille(500) {
            slot.kill_after_disk_ops(self.rng.between(1, OPERATIONS_MAX))
        } else {
            let polls = self.rng.between(1, POLLS_MAX);
            self.store.kill_after_polls(slot, polls);
        }
        sleep_until(end).await;
        // An idle process may not have done enough work for the countdown to expire, so kill it now.
        if slot.is_current_incarnation(run) {
            self.store.kill_lane(slot, CrashKind::Killed);
        }
        if slot.process().is_none() {
            self.store.start_lane(slot).await;
        }
        self.record_end(fault_id);
    }

    /// Journals a fact on a surviving lane, and measures the time until the fact is committed and that lane
    /// has applied it. Each call uses a different lane, because the time differs between the next leader and
    /// its followers.
    async fn measure_failover(&self, limit: Duration, running: Vec<RunningLane>) {
        let turn = self.store.counters().failovers_ms.len();
        let Some((slot, process)) = running.get(turn % running.len().max(1)) else {
            return;
        };
        let begun = Instant::now();
        let is_committed = match self.journal_fact(process).await {
            Some(seq) => process.wait_committed(seq, 2 * limit).await >= Some(seq),
            // The register accepts no command right now, so commit a manager's change instead.
            None => {
                let invited = timeout(2 * limit, process.create_invitation());
                invited.await.is_ok_and(|invited| invited.is_ok())
            }
        };
        let took = begun.elapsed();
        self.store
            .counters
            .lock()
            .failovers_ms
            .push(took.as_millis() as u64);
        if is_committed && took <= limit {
            let message = format!("its next fact was committed {took:?} after the leader was lost");
            slot.record_event(message);
        } else {
            let message = format!("nothing was committed within {limit:?} (waited {took:?})");
            slot.record_violation(Check::Expected, message);
        }
    }

    /// Checks that the other lanes make progress after the leader has stopped working. Before `end`, they
    /// must commit a manager's change and keep uploading to head office. Does nothing unless the scenario
    /// sets `failover_max`.
    async fn check_progress_without(&self, lost: &LaneSlot, end: Instant) {
        let Some(limit) = self
            .failover_max()
            .filter(|limit| Instant::now() + 3 * *limit < end)
        else {
            return;
        };
        let Some((slot, process)) = self
            .store
            .running_lanes()
            .into_iter()
            .find(|(slot, _)| slot.name != lost.name)
        else {
            return;
        };
        let begun = Instant::now();
        let changed = process.create_invitation().await;
        let took = begun.elapsed();
        self.store
            .counters
            .lock()
            .failovers_ms
            .push(took.as_millis() as u64);
        if changed.is_err() || took > limit {
            slot.record_violation(
                Check::MakesProgress,
                format!("a manager's change was not committed within {limit:?}"),
            );
        }
        sleep_until(begun + limit).await;
        if self.store.is_led_by(lost) {
            lost.record_violation(
                Check::MakesProgress,
                format!("it is still the leader after {limit:?}"),
            );
        }
        let applied = process
            .lane
            .store
            .view_committed(|view| view.entry_count())
            .unwrap_or(0);
        sleep_until(end).await;
        if self.store.office.acknowledged_entries(self.store.id) < applied {
            self.store.timeline.record_violation(
                Check::MakesProgress,
                "hq",
                "its backlog did not shrink",
            );
        }
    }

    /// Makes a lane journal a fact that does not affect its cashier's sale.
    async fn journal_fact(&self, process: &SimProcess) -> Option<Seq> {
        let text = || "failover".to_owned();
        let steps = [
            Command::Drawer(DrawerCommand::NoSale { reason: text() }),
            Command::Line(LineCommand::Note {
                line: None,
                text: text(),
            }),
        ];
        for step in steps {
            if let Some(Ok(done)) = process.execute_command(step).await {
                return Some(done.seq);
            }
        }
        None
    }

    async fn cut_all_power(&self, end: Instant) {
        let running = Vec::from_iter(self.store.running_lanes().into_iter().map(|(slot, _)| slot));
        let hit = Vec::from_iter(running.iter().map(Arc::as_ref));
        let fault_id = self.record_start(&hit);
        self.store.timeline.record_event("store", "the power fails");
        for slot in &running {
            self.store.kill_lane(slot, CrashKind::PowerCut);
        }
        sleep_until(end).await;
        self.store
            .timeline
            .record_event("store", "power is restored");
        self.record_end(fault_id);
        for slot in running {
            self.store.start_lane(&slot).await;
        }
    }

    async fn restart(&self, slot: &Arc<LaneSlot>, end: Instant) {
        let fault_id = self.record_start(&[slot]);
        self.store.close_lane(slot).await;
        sleep_until(end).await;
        self.store.start_lane(slot).await;
        self.record_end(fault_id);
    }

    fn jump_clock(&mut self) {
        let drawn_ms = self.rng.around_zero(JUMP_MS_MAX);
        let by_ms = self.spec.by_ms.unwrap_or(drawn_ms);
        let Some(slot) = self.pick_machine() else {
            return;
        };
        self.store.timeline.begin_fault(InjectedFault {
            to_ms: Some(self.store.timeline.elapsed_ms()),
            by_ms: Some(by_ms),
            ..self.describe(&[&slot])
        });
        slot.clock.jump_by_ms(by_ms);
        slot.record_event(format!("its wall clock jumps by {by_ms} ms"));
    }

    async fn join(&mut self) {
        if self.store.slots().len() >= LANES_MAX {
            return;
        }
        if let Some(inviter) = self.pick_target() {
            let fault_id = self.record_start(&[&inviter.0]);
            if let Some(slot) = self.store.join_new_lane(&inviter).await {
                // The receiver is gone once the store has closed.
                drop(self.joined.send(slot));
            }
            self.record_end(fault_id);
        }
    }

    /// Has a manager change prices at a lane and then read back the current prices.
    async fn change_prices(&mut self) {
        let Some((slot, process, _in_use)) = self.pick_open_lane() else {
            return;
        };
        let Some(number) = self.store.history.lock().next_change_number() else {
            return;
        };
        let (records, prices) = fixtures::random_prices(&mut self.rng, number);
        self.store.history.lock().changes.push(prices.clone());
        let fault_id = self.record_start(&[&slot]);
        let before = process
            .lane
            .store
            .view_tentative(|view| Ok(catalog::Reference::version(view)))
            .unwrap_or_default();
        let began = Instant::now();
        let is_healthy =
            || healthy_lanes(&self.store, began.elapsed()).contains_key(&slot.number());
        let result = process.edit(Edit::new("manager", records)).await;
        self.record_price_change_cost(
            &slot,
            result.as_ref().and_then(|result| result.as_ref().err()),
        );
        let outcome = describe_outcome(result.as_ref());
        slot.record_event(format!("a manager changes prices: {outcome}"));
        self.record_end(fault_id);
        let wrong = |message| slot.record_violation(Check::EditsMerge, message);
        if !slot.is_current_incarnation(process.run) {
            return;
        }
        let Ok(read) = process.lane.store.view_tentative(PriceList::read) else {
            return;
        };
        let is_shown = prices
            .iter()
            .all(|(item, price)| read.prices.get(item) == Some(price));
        // If another change set arrived in the meantime, it may be newer.
        let since = process
            .lane
            .store
            .view_tentative(|view| view.change_sets_since(before));
        let is_only_change = since.is_ok_and(|since| since.len() <= 1);
        match result {
            Some(Ok(_)) if !is_shown && is_only_change => {
                wrong(format!(
                    "a manager set {prices:?}, but the lane shows {read:?}"
                ));
            }
            Some(Err(error)) if is_healthy() => {
                wrong(format!("a change failed: {error}"));
            }
            _ => {}
        }
        self.store.history.lock().price_reads.push(read);
    }
}

/// Returns the links from `peer` to each of the other lanes, and the links back.
pub(crate) fn links_between(peer: &PeerId, others: &[PeerId]) -> Vec<(PeerId, PeerId)> {
    let others = others.iter().filter(|other| *other != peer);
    others
        .flat_map(|other| [(peer.clone(), other.clone()), (other.clone(), peer.clone())])
        .collect()
}
