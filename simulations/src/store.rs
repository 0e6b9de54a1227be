//! A simulated store: its lane processes, network and head office. It also records the responses that its
//! cashiers received.
//!
//! Each lane runs the real `lane::Lane` on simulated providers, as a process of the [`Executor`]. A process
//! can be killed immediately or after a number of polls or disk operations, with or without a power cut. It
//! can also be frozen, and its disk can fail as described in [`SimDevice`].
//!
//! Any call that may spawn tasks must run inside the lane's process, for example through
//! [`SimProcess::propose`].

mod backups;
mod recovery;
mod sales;
mod slot;
mod succession;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, OnceLock};
use std::time::Duration;

use anyhow::{Context, Result, anyhow, ensure};
use lane::{
    CardTerminal, Identity, InvitationCode, JoinDeps, Lane, LaneDeps, LaneError, LaneTimeouts, join,
};
use ledger::{CLUSTER_VERSION, Edit, Epoch, LaneId, Seq, StoreId};
use model::Receipt;
use parking_lot::{Mutex, MutexGuard};
use providers::{Discovery, PeerId, Providers, Random, SharedDisk};
use tokio::sync::watch;
use tokio::time::{Instant, sleep, timeout};
use wire::LaneContact;

use crate::accounts::Accounts;
use crate::checks::{Admission, Check, History, LivenessTracker, LostLane, Nights, Openings};
use crate::clock::SimClock;
use crate::cost::CostLog;
use crate::customers::Customers;
use crate::discovery::Announcements;
use crate::disk::{SimDevice, SimDisk, WorkerMode};
use crate::executor::{Executor, ProcessId, spawn_in_world};
use crate::fixtures;
use crate::head_office::{SimHeadOffice, SimHqLink};
use crate::lane_key::SimLaneKey;
use crate::network::{Fabric, SimNet};
use crate::peripherals::SimPeripherals;
use crate::random::{SimRandom, SimRng};
use crate::redemptions::RedemptionLog;
use crate::scenario::Scenario;
use crate::steering::Steering;
use crate::switches::Switches;
use crate::terminal::{SimTerminal, Terminals};
use crate::timeline::Timeline;

use slot::ProcessHandles;
pub use slot::{LanePhase, LaneSlot, RunningLane, SimProcess};
pub use succession::ForkedLane;
use succession::{Boot, Identities};

/// How long a lane may take to start, even when offline.
const START_MAX: Duration = Duration::from_secs(5);
/// How long a lane may take to shut down cleanly.
const CLOSE_MAX: Duration = Duration::from_secs(20);
/// How long a closed process is given to finish its last writes.
const FLUSH_DELAY: Duration = Duration::from_millis(50);
/// How long a lane may remain stopped after its disk recovers.
const DISK_RECOVERY_MAX: Duration = Duration::from_secs(5);
/// The delay between attempts to start a lane on a faulty disk.
const START_RETRY_DELAY: Duration = Duration::from_secs(1);
/// The time that the program takes to restart itself.
const RESTART_DELAY: Duration = Duration::from_millis(100);
/// How long a lane may keep failing to start, beyond the time that a fault can last.
const REPAIR_MAX: Duration = Duration::from_secs(60);
/// How long a new lane searches for the store.
const JOIN_TIMEOUT: Duration = Duration::from_secs(30);

/// A sale that a lane confirmed to its cashier.
#[derive(Clone, Debug, PartialEq)]
pub struct AcknowledgedSale {
    pub lane: LaneId,
    /// The sequence number of the sale in that lane's journal.
    pub seq: Seq,
    pub receipt: Receipt,
}

/// Statistics collected during a run.
#[derive(Clone, Debug, Default)]
pub struct RunCounters {
    pub commands: u64,
    /// The highest latency of a command, in virtual milliseconds.
    pub latency_ms_max: u64,
    /// The longest time that an entry waited to be committed while a majority of lanes was healthy, in
    /// virtual milliseconds.
    pub stalled_ms_max: u64,
    /// The number of additional sales made in a two-store run. They are tracked separately from the first
    /// store's acknowledged sales.
    pub sales_in_chain: u64,
    pub kills: u64,
    /// The number of commands rejected because the lane's disk was faulty.
    pub rejected_commands: u64,
    /// The number of sales made on machines that started with a clone of a lane's disk.
    pub clone_sales: u64,
    /// How long each failover took, from losing the leader to committing the next fact. Only some scenarios
    /// measure this.
    pub failovers_ms: Vec<u64>,
}

/// The way in which a process crashes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum CrashKind {
    /// The process is killed, and everything it wrote survives.
    Killed,
    /// The power fails, and any part of the unsynced data may be lost.
    PowerCut,
    /// The power fails, and every unsynced write loses some of its sectors.
    TornPowerCut,
}

/// The outcome of an attempt to start a process.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum StartOutcome {
    /// The process either started or failed permanently.
    Done,
    /// The machine must be started again after this delay.
    Retry(Duration),
}

/// What a store opens with, in place of the names and records that scenarios use.
pub struct Founding {
    pub store_name: String,
    /// Returns the name of the lane with this number.
    pub lane_name: fn(usize) -> String,
    /// If there are none, the store has yet to be set up.
    pub records: Vec<catalog::Record>,
    pub mailer: Arc<dyn lane::Mailer>,
}

/// The simulated environment of one process.
struct ProcessEnv {
    id: ProcessId,
    run: u32,
    providers: Providers,
    network: Arc<SimNet>,
    discovery: Arc<dyn Discovery>,
}

/// A simulated store and its environment.
pub struct Store {
    pub timeline: Arc<Timeline>,
    pub fabric: Arc<Fabric>,
    pub office: Arc<SimHeadOffice>,
    pub id: StoreId,
    /// The number in the first lane's name.
    first_lane: usize,
    founding: OnceLock<Founding>,
    announcements: Arc<Announcements>,
    executor: Executor,
    pub(crate) rng: SimRng,
    pub scenario: Scenario,
    slots: Mutex<Vec<Arc<LaneSlot>>>,
    identities: Mutex<Identities>,
    /// See [`Store::missing_lanes`].
    missing: Mutex<BTreeMap<LaneId, bool>>,
    /// See [`Store::has_lane_confirmed_off`]. Each lane has the epoch in which that was decided.
    confirmed_off: Mutex<BTreeMap<LaneId, ledger::Epoch>>,
    /// Lanes whose disks were lost.
    lost_lanes: Mutex<Vec<LostLane>>,
    observations: Mutex<Observations>,
    pub(crate) history: Mutex<History>,
    pub(crate) counters: Mutex<RunCounters>,
    /// The tickets, returns and credit that customers carry between lanes.
    pub customers: Customers,
    pub(crate) shelf: crate::shelf::Shelf,
    /// Tracks which lanes must be able to commit.
    pub liveness: LivenessTracker,
    pub(crate) openings: Openings,
    pub(crate) nights: Nights,
    /// The redemptions of limited promotions.
    pub redemptions: RedemptionLog,
    /// The balances and payouts of limited resources, as customers observed them.
    pub accounts: Arc<Accounts>,
    /// What the outages cost cashiers, customers and head office.
    pub cost: CostLog,
    pub switches: Switches,
    pub(crate) recorders: crate::outage_replay::SimRecorders,
    pub(crate) work: crate::coverage::WorkLog,
    pub(crate) steering: Steering,
    /// The card terminals, by lane name.
    pub(crate) terminals: Arc<Terminals>,
    backup_drive: Arc<backup::MemoryBlobs>,
    peripherals: Mutex<BTreeMap<String, Arc<SimPeripherals>>>,
    /// Held while a lane is down for a takeover, so that only one takeover runs at a time.
    pub takeover_lock: tokio::sync::Mutex<()>,
    /// Held for reading by each fault until it is over, so that `older-copy` can wait for the others.
    pub(crate) fault_lock: Arc<tokio::sync::RwLock<()>>,
}

#[derive(Default)]
struct Observations {
    receipts: Vec<AcknowledgedSale>,
    /// The lanes whose disks were destroyed, along with their print queues.
    destroyed: BTreeSet<LaneId>,
    /// The receipt numbers that two machines may have printed.
    contested: BTreeSet<String>,
    /// The print queues of the twins that became new lanes, and of the printers that were broken overnight.
    dropped_queues: Vec<String>,
}

impl Store {
    /// Creates a store with no lanes.
    pub fn new(
        scenario: &Scenario,
        rng: SimRng,
        executor: Executor,
        timeline: Arc<Timeline>,
    ) -> Arc<Store> {
        let office_clock = SimClock::new(timeline.started_at(), 0, 0, Duration::ZERO);
        let office = SimHeadOffice::open(office_clock, scenario.wan, rng.fork("wan"));
        Store::with_office(office, scenario, rng, executor, timeline, 1)
    }

    /// Creates a second store with the same head office and no lanes. Its lanes are numbered from `lane-101`.
    pub fn create_second_store(&self) -> Arc<Store> {
        Store::with_office(
            self.office.clone(),
            &self.scenario,
            self.rng.fork("second store"),
            self.executor.clone(),
            self.timeline.clone(),
            101,
        )
    }

    fn with_office(
        office: Arc<SimHeadOffice>,
        scenario: &Scenario,
        rng: SimRng,
        executor: Executor,
        timeline: Arc<Timeline>,
        first_lane: usize,
    ) -> Arc<Store> {
        let fabric = Fabric::new(rng.fork("network"), scenario.network.delay_ms);
        if let Some(wifi) = scenario.network.wifi {
            fabric.use_wifi(wifi);
        }
        let announcements = Announcements::new(fabric.clone(), rng.fork("discovery"));
        let mut id = [0; 16];
        SimRandom::new(rng.fork("store id")).fill(&mut id);
        office.enroll(StoreId(id));
        let store = Arc::new(Store {
            first_lane,
            founding: OnceLock::new(),
            timeline,
            fabric,
            office,
            id: StoreId(id),
            announcements,
            executor,
            rng,
            scenario: scenario.clone(),
            slots: Mutex::default(),
            identities: Mutex::default(),
            missing: Mutex::default(),
            confirmed_off: Mutex::default(),
            lost_lanes: Mutex::default(),
            observations: Mutex::default(),
            history: Mutex::default(),
            counters: Mutex::default(),
            customers: Customers::default(),
            shelf: Default::default(),
            liveness: LivenessTracker::default(),
            openings: Openings::default(),
            nights: Nights::default(),
            redemptions: RedemptionLog::default(),
            accounts: Arc::new(Accounts::new(scenario)),
            cost: CostLog::default(),
            switches: Switches::default(),
            recorders: Default::default(),
            work: Default::default(),
            steering: Steering::default(),
            terminals: Arc::default(),
            backup_drive: Arc::default(),
            peripherals: Mutex::default(),
            takeover_lock: Default::default(),
            fault_lock: Arc::default(),
        });
        spawn_in_world(crate::acquirer::deliver(Arc::downgrade(&store)));
        store
    }

    /// Returns the largest difference between two lanes' wall clocks, unless a fault moves one.
    pub(crate) fn clock_skew_max(&self) -> Duration {
        // The extra time covers drift, and timestamps that are rounded to milliseconds.
        Duration::from_millis(2 * self.scenario.clocks.offset_ms_max + 50)
    }

    /// Like [`Store::clock_skew_max`], but includes the clocks that faults have set.
    pub(crate) fn clock_skew_reached(&self) -> Duration {
        let faults = self.timeline.all_faults();
        let jumps_ms: u64 = faults
            .iter()
            .filter_map(|it| it.by_ms)
            .map(i64::unsigned_abs)
            .sum();
        self.clock_skew_max() + Duration::from_millis(jumps_ms)
    }

    fn observations(&self) -> MutexGuard<'_, Observations> {
        self.observations.lock()
    }

    /// Returns all lanes in creation order, except those that were lost.
    pub fn slots(&self) -> Vec<Arc<LaneSlot>> {
        self.slots.lock().clone()
    }

    /// Returns the network location of every machine.
    pub fn locations(&self) -> Vec<PeerId> {
        self.slots()
            .iter()
            .map(|slot| slot.location.clone())
            .collect()
    }

    /// Returns the lane with this number, or `None` if that lane was lost. Numbers start from 1.
    pub fn slot(&self, number: usize) -> Option<Arc<LaneSlot>> {
        let slots = self.slots.lock();
        slots.iter().find(|slot| slot.number() == number).cloned()
    }

    /// Returns the lanes that no machine runs as any more, because their disks were lost or they have successors.
    pub fn lost_lanes(&self) -> Vec<LostLane> {
        let mut lost = self.lost_lanes.lock().clone();
        for (lane, forked) in self.forked_lanes() {
            if self.machine_count(lane) == 0 && lost.iter().all(|it| it.lane != lane) {
                lost.push(LostLane::from_fork(lane, &forked));
            }
        }
        lost
    }

    /// Returns whether a disk or the end of a journal was destroyed.
    pub fn has_lost_entries(&self) -> bool {
        !self.lost_lanes.lock().is_empty() || self.forked_lanes().values().any(|it| it.is_truncated)
    }

    /// Permanently destroys a lane and its disk, and returns whether it did so. Does nothing if the lane's
    /// journal cannot be read, because the final checks need a copy of that journal.
    pub fn destroy_lane(&self, slot: &Arc<LaneSlot>) -> bool {
        let Some(gone) = LostLane::capture(self, slot) else {
            return false;
        };
        self.kill_lane(slot, CrashKind::Killed);
        slot.device.lock().wipe();
        self.observations().destroyed.insert(gone.lane);
        slot.gone.send_replace(true);
        slot.record_event(gone.describe_loss());
        self.slots.lock().retain(|other| !Arc::ptr_eq(other, slot));
        let mut all = self.lost_lanes.lock();
        for earlier in &mut *all {
            earlier.forget_peer(&slot.name);
        }
        all.push(gone);
        true
    }

    /// Returns each running lane with its process.
    pub fn running_lanes(&self) -> Vec<RunningLane> {
        self.slots()
            .into_iter()
            .filter_map(|slot| slot.process().map(|process| (slot, process)))
            .collect()
    }

    /// Returns the lane that believes it is the leader. If several do, returns the one with the highest term.
    pub fn leader(&self) -> Option<RunningLane> {
        let term = |process: &SimProcess| {
            let status = &process.view().status;
            status.is_leader.then_some(status.term)
        };
        self.running_lanes()
            .into_iter()
            .filter(|(slot, process)| !slot.is_frozen() && term(process).is_some())
            .max_by_key(|(_, process)| term(process))
    }

    pub fn is_led_by(&self, slot: &LaneSlot) -> bool {
        self.leader()
            .is_some_and(|(leader, _)| leader.name == slot.name)
    }

    /// Returns the lanes that a manager may have continued without, and whether the manager was asked about
    /// each of them.
    pub fn missing_lanes(&self) -> BTreeMap<LaneId, bool> {
        self.missing.lock().clone()
    }

    /// Returns the history of the changes and reads that managers have made so far.
    pub fn history(&self) -> History {
        self.history.lock().clone()
    }

    pub fn counters(&self) -> RunCounters {
        self.counters.lock().clone()
    }

    /// Like [`Store::create_first_lane`], for a store with names and records of its own.
    pub async fn found(self: &Arc<Self>, founding: Founding) -> Result<Arc<LaneSlot>> {
        ensure!(self.founding.set(founding).is_ok(), "the store exists");
        self.create_first_lane().await
    }

    fn lane_name(&self, slot: &LaneSlot) -> String {
        match self.founding.get() {
            Some(founding) => (founding.lane_name)(slot.number()),
            None => slot.name.clone(),
        }
    }

    /// Creates the store on its first lane and loads the initial reference data.
    pub async fn create_first_lane(self: &Arc<Self>) -> Result<Arc<LaneSlot>> {
        let slot = self.new_slot();
        let random = SimRandom::new(self.rng.fork("first lane"));
        let hq = if self.scenario.standalone {
            None
        } else {
            Some(ledger::StoreEnrollment::after(None, "simulated".to_owned()))
        };
        let (store_name, records) = match self.founding.get() {
            Some(founding) => (founding.store_name.as_str(), founding.records.clone()),
            None => ("Simulated store", fixtures::initial_records(&self.scenario)),
        };
        let identity = Identity {
            format: 1,
            store: self.id,
            store_name: store_name.to_owned(),
            lane: LaneId(random.next_id()),
            lane_name: self.lane_name(&slot),
            number: 1,
            hq,
            founding: true,
            certificate: None,
        };
        let setup_process = self.executor.new_process(|| {});
        let workers = WorkerMode::Process(self.executor.clone(), setup_process);
        let disk: SharedDisk = Arc::new(SimDisk::new("maker", &slot.device, workers, || {}));
        identity.write(&disk)?;
        self.set_up_backups(&disk)?;
        self.start_lane(&slot).await;
        let process = slot.process().context("the first lane did not start")?;
        if records.is_empty() {
            return Ok(slot);
        }

        let edit = Edit::new("simulation", records);
        match process.edit(edit).await {
            Some(Ok(_)) => Ok(slot),
            other => Err(anyhow!(
                "the initial reference data was rejected: {other:?}"
            )),
        }
    }

    /// Adds a machine with an empty disk.
    fn new_slot(&self) -> Arc<LaneSlot> {
        let gone = self.lost_lanes.lock().clone();
        let mut slots = self.slots.lock();
        let taken = Vec::from_iter(
            slots
                .iter()
                .map(|it| &it.name)
                .chain(gone.iter().map(|it| &it.name)),
        );
        let mut names = (taken.len() + self.first_lane..).map(|number| format!("lane-{number}"));
        let name = names
            .find(|name| !taken.contains(&name))
            .unwrap_or_default();

        let key = SimLaneKey::of_lane(&name).0;
        let slot = Arc::new(LaneSlot {
            location: PeerId(key.clone()),
            timeline: self.timeline.clone(),
            device: SimDevice::new(self.rng.fork(&format!("device of {name}"))),
            clock: Arc::new(self.new_clock(&name)),
            name,
            process: watch::Sender::new(None),
            gone: watch::Sender::new(false),
            generation: watch::Sender::new(0),
            state: Mutex::default(),
        });
        slot.state().key = key;
        slots.push(slot.clone());
        slot
    }

    fn new_clock(&self, name: &str) -> SimClock {
        let mut rng = self.rng.fork(&format!("clock of {name}"));
        let offset_ms = rng.around_zero(self.scenario.clocks.offset_ms_max);
        let drift_ppm = rng.around_zero(self.scenario.clocks.drift_ppm_max);
        let up_for = Duration::from_secs(rng.between(0, 1_000_000));
        SimClock::new(self.timeline.started_at(), offset_ms, drift_ppm, up_for)
    }

    /// Creates the simulated environment for a lane's next process.
    fn prepare_process(self: &Arc<Self>, slot: &Arc<LaneSlot>) -> ProcessEnv {
        let run = {
            let mut state = slot.state();
            state.incarnations += 1;
            state.incarnations
        };
        let store = Arc::downgrade(self);
        let died = Arc::downgrade(slot);
        let id = self.executor.new_process(move || {
            if let (Some(store), Some(slot)) = (store.upgrade(), died.upgrade()) {
                store.terminate(&slot, "crashes at a disk operation or await point");
            }
        });
        let executor = self.executor.clone();
        let disk = Arc::new(SimDisk::new(
            &format!("{}-{run}", slot.name),
            &slot.device,
            WorkerMode::Process(executor.clone(), id),
            move || executor.kill_from_within(id),
        ));
        slot.state().handles = Some(ProcessHandles {
            id,
            disk: disk.clone(),
        });
        let plugged_in = self
            .fabric
            .plug_in(slot.location.clone(), PeerId(slot.key().0));
        let network = Arc::new(plugged_in);
        let random = self.rng.fork(&format!("{} {run}", slot.name));
        ProcessEnv {
            id,
            run,
            providers: Providers {
                clock: slot.clock.clone(),
                random: Arc::new(SimRandom::new(random)),
                network: network.clone(),
                disk,
            },
            network,
            discovery: Arc::new(self.announcements.join(slot.location.clone())),
        }
    }

    /// Starts a lane's next process, retrying for as long as its disk is faulty.
    pub async fn start_lane(self: &Arc<Self>, slot: &Arc<LaneSlot>) {
        let deadline =
            Instant::now() + Duration::from_millis(self.scenario.duration.0) + REPAIR_MAX;
        // Another fault may already have restarted or destroyed the lane.
        while slot.is_off() && !slot.is_gone() && !slot.state().is_away {
            let world = self.prepare_process(slot);
            match self.start_in(slot, world).await {
                StartOutcome::Done => return,
                StartOutcome::Retry(_) if Instant::now() > deadline => {
                    return slot.record_violation(Check::Starts, "it keeps failing to start");
                }
                StartOutcome::Retry(delay) => sleep(delay).await,
            }
        }
    }

    async fn start_in(self: &Arc<Self>, slot: &Arc<LaneSlot>, world: ProcessEnv) -> StartOutcome {
        let ProcessEnv {
            id,
            run,
            providers,
            network,
            discovery,
        } = world;
        let link = SimHqLink {
            office: self.office.clone(),
            end: network.end.clone(),
        };
        let deps = LaneDeps {
            backups: self.backup_media(),
            recording: self.recorders.files_of(slot.number()),
            recorder_never_idles: self.scenario.recorded.is_some(),
            providers,
            discovery,
            hq: Arc::new(crate::head_office::SimHqConnector(Arc::new(link))),
            key: Arc::new(slot.key()),
            pin_check: Arc::new(|employee, pin| employee.pin_hash == pin.0),
            pin_hash: Arc::new(|pin, _| pin.0.clone()),
            release: "simulated".to_owned(),
            log_limits: self.scenario.log_limits(),
            timeouts: self.lane_timeouts(),
            supports: self.supported_version(slot),
            terminal: self.terminal_of(slot),
            printer: self.peripherals_of(slot).map(|printer| printer as _),
            scale: None,
            mailer: self.founding.get().map(|it| it.mailer.clone()),
        };
        self.observe_dropped_print_jobs(slot);

        let started_at = Instant::now();
        let boot = succession::boot(deps, PeerId(slot.next_key().0));
        let Some(started) = self.executor.run_in_process(id, boot).await else {
            return StartOutcome::Done;
        };
        self.finish_start(slot, id, run, started_at, started)
    }

    /// Judges an attempt to start a process, and publishes the process if it is running.
    fn finish_start(
        self: &Arc<Self>,
        slot: &Arc<LaneSlot>,
        id: ProcessId,
        run: u32,
        started_at: Instant,
        started: Result<Boot, LaneError>,
    ) -> StartOutcome {
        self.timeline.record_judged(Check::Starts, 1);
        self.timeline.record_judged(Check::NoPanic, 1);
        let took = started_at.elapsed();
        let excused = slot.was_stalled_since(started_at) || slot.device.was_faulty_within(took);
        if took > START_MAX && !excused {
            let message = format!("P2: it took {took:?} to start");
            slot.record_violation(Check::Starts, message);
        }
        match started {
            Ok(Boot::Running(lane)) => {
                self.record_identity(
                    slot,
                    lane.store.identity().lane,
                    lane.store.identity().number,
                );
                let since = Instant::now();
                slot.state().phase = LanePhase::Open { since };
                slot.record_event(format!("is running as process {run}"));

                let process = SimProcess {
                    lane,
                    run,
                    started_at,
                    id,
                    executor: self.executor.clone(),
                };
                slot.process.send_replace(Some(process.clone()));
                self.observe_double_vote(slot, &process);
                self.restart_on_request(slot, process);
            }
            Ok(Boot::Succeeded(admission)) => {
                self.terminate(slot, &format!("becomes register {}", admission.number));
                self.record_succession(slot, *admission);
                return StartOutcome::Retry(Duration::ZERO);
            }
            Err(LaneError::IdentityDoubted) => {
                self.terminate(slot, "doubts its identity");
                return StartOutcome::Retry(RESTART_DELAY);
            }
            Err(error) if slot.device.was_faulty_within(took) => {
                self.terminate(slot, &format!("cannot start on a faulty disk: {error}"));
                return StartOutcome::Retry(START_RETRY_DELAY);
            }
            Err(error) => {
                self.terminate(slot, "gives up");
                slot.record_violation(Check::Starts, format!("did not start: {error}"));
            }
        }
        StartOutcome::Done
    }

    /// Closes a process and starts the next one as soon as the lane asks for that, as `node` does.
    fn restart_on_request(self: &Arc<Self>, slot: &Arc<LaneSlot>, process: SimProcess) {
        let store = self.clone();
        let slot = slot.clone();
        let run = process.run;
        let mut current = slot.watch_process();
        self.executor.spawn(process.id, async move {
            let reason = tokio::select! {
                biased;
                _ = current.changed() => return,
                reason = process.lane.restart_needed() => reason,
            };

            spawn_in_world(async move {
                if slot.is_current_incarnation(run) {
                    slot.record_event(format!("restarts: {reason}"));
                    store.close_lane(&slot).await;
                    store.start_lane(&slot).await;
                }
            });
        });
    }

    fn lane_timeouts(&self) -> LaneTimeouts {
        self.scenario.override_timeouts(LaneTimeouts {
            scrub_interval: self.scenario.scrub_interval(),
            // Short runs should have checkpoints too.
            checkpoint_entries: if self.scenario.duration.0 < 3_600_000 {
                200
            } else {
                LaneTimeouts::default().checkpoint_entries
            },
            ..self.scenario.sealing_timeouts()
        })
    }

    fn peripherals_of(self: &Arc<Self>, slot: &LaneSlot) -> Option<Arc<SimPeripherals>> {
        let mut all = self.peripherals.lock();
        let new = || Arc::new(SimPeripherals::new(&slot.name, self));
        self.scenario
            .peripherals
            .then(|| all.entry(slot.name.clone()).or_insert_with(new).clone())
    }

    /// Records the print jobs that expire overnight, because their customers left while the printer did not work.
    pub fn observe_expiring_print_jobs(&self) {
        for slot in self.slots() {
            let printer = self.peripherals.lock().get(&slot.name).cloned();
            if printer.is_some_and(|it| it.is_failing()) {
                let queue = slot.device.read_text("print-queue.json");
                self.observations().dropped_queues.extend(queue);
            }
        }
    }

    /// Describes a receipt that is still waiting to be printed, if there is one. Always returns
    /// `None` if the lanes have no peripherals.
    pub fn unfinished_receipt(&self) -> Option<String> {
        let all = self.peripherals.lock();
        let observations = self.observations();
        if all.is_empty() {
            return None;
        }

        let mut receipts = observations
            .receipts
            .iter()
            .filter(|sale| !observations.destroyed.contains(&sale.lane))
            .map(|sale| &sale.receipt);
        let unfinished = receipts.find(|receipt| {
            let is_dropped = observations
                .dropped_queues
                .iter()
                .any(|queue| queue.contains(&receipt.barcode()));
            !(is_dropped || all.values().any(|lane| lane.has_printed(receipt)))
        });
        unfinished.map(|receipt| format!("receipt {} has not been printed", receipt.id))
    }

    /// Lets the terminals that reach the acquirer forward their stored payments, and returns its results.
    pub(crate) fn forward_stored_cards(&self) -> Vec<devices::nexo::AcquirerResult> {
        let terminals = self.terminals.lock();
        terminals
            .values()
            .flat_map(|it| it.take_results())
            .collect()
    }

    /// Returns a lane's card terminal, if the scenario uses cards.
    fn terminal_of(&self, slot: &LaneSlot) -> Option<Arc<dyn CardTerminal>> {
        if !self.scenario.all_tenders {
            return None;
        }
        let mut terminals = self.terminals.lock();
        // A real terminal keeps the requests of each lane identity apart.
        let terminal = terminals
            .entry(slot.label())
            .or_insert_with(|| Arc::new(SimTerminal::new(self, slot)));
        Some(terminal.clone())
    }

    /// Returns the cluster version that the lane's next process supports. To simulate an older release, this
    /// may return version 0, which no real release used.
    fn supported_version(&self, slot: &LaneSlot) -> u16 {
        let was_started = std::mem::replace(&mut slot.state().was_started, true);
        if self.scenario.starts_on_old_release && !was_started {
            CLUSTER_VERSION - 1
        } else {
            CLUSTER_VERSION
        }
    }

    /// Immediately kills a lane's process, whether it is running or still starting.
    pub fn kill_lane(&self, slot: &Arc<LaneSlot>, crash_kind: CrashKind) {
        let message = match crash_kind {
            CrashKind::Killed => "is killed",
            CrashKind::PowerCut => "loses power",
            CrashKind::TornPowerCut => "loses power while writing",
        };
        if self.terminate(slot, message) {
            self.counters.lock().kills += 1;
        }
        slot.device.apply_crash(crash_kind);
    }

    /// Kills a lane's process after `polls` more polls, at an arbitrary await point.
    pub fn kill_after_polls(&self, slot: &LaneSlot, polls: u64) {
        if let Some(handles) = &slot.state().handles {
            self.executor.kill_after_polls(handles.id, polls);
        }
    }

    /// Pauses a lane's process, so that it does nothing until it is thawed.
    pub fn freeze_lane(&self, slot: &LaneSlot) {
        let mut state = slot.state();
        if let Some(handles) = &state.handles {
            self.executor.freeze(handles.id);
            state.frozen_at.get_or_insert_with(Instant::now);
            slot.record_event("is frozen");
        }
    }

    /// Resumes a frozen process.
    pub fn thaw_lane(&self, slot: &LaneSlot) {
        let mut state = slot.state();
        if state.thaw() {
            slot.record_event("is thawed");
            if let Some(handles) = &state.handles {
                self.executor.thaw(handles.id);
            }
        }
    }

    /// Terminates a process and disconnects it from its disk and the network. Returns whether there was a
    /// process.
    fn terminate(&self, slot: &LaneSlot, message: &str) -> bool {
        let handles = {
            let mut state = slot.state();
            state.thaw();
            state.phase = LanePhase::Down;
            state.handles.take()
        };
        let Some(handles) = handles else {
            return false;
        };
        handles.disk.mark_dead();
        self.executor.kill(handles.id);
        self.fabric.unplug(&slot.location);
        self.announcements.leave(&slot.location);
        slot.record_event(message);
        slot.process.send_replace(None);
        true
    }

    /// Shuts a lane down cleanly.
    pub async fn close_lane(&self, slot: &Arc<LaneSlot>) {
        let Some(process) = slot.process.send_replace(None) else {
            return;
        };
        if let LanePhase::Open { since } = slot.phase() {
            slot.state().phase = LanePhase::Closing { since };
        }
        self.timeline.record_judged(Check::Starts, 1);
        slot.record_event("closes");
        self.openings.record_closed(slot);
        let closing = process.run_in_process(async |lane: Lane| lane.close().await);
        let closed = timeout(CLOSE_MAX, closing).await;
        if closed.is_err() && !slot.is_frozen() {
            let message = format!("did not close within {CLOSE_MAX:?}");
            slot.record_violation(Check::Starts, message);
        }
        // The process flushes its remaining writes when its last handle is dropped.
        let run = process.run;
        drop(process);
        sleep(FLUSH_DELAY).await;
        // Another fault may have killed this process and started the next one.
        if slot.state().incarnations != run {
            return;
        }
        self.terminate(slot, "is closed");
        if matches!(closed, Ok(Some(_))) {
            slot.state().phase = LanePhase::Closed;
        }
    }

    /// Closes all lanes, one after another.
    pub async fn close_lanes(&self) {
        for slot in self.slots() {
            self.close_lane(&slot).await;
        }
    }

    /// Adds a new lane, invited by `inviter`. A failed join does not count as a violation, since the store
    /// may have no quorum.
    pub async fn join_new_lane(self: &Arc<Self>, inviter: &RunningLane) -> Option<Arc<LaneSlot>> {
        let (host, process) = inviter;
        let clock = process.lane.providers().clock.clone();
        let expires_ms = clock.wall_ms() + u64::from(lane::INVITATION_MINUTES) * 60_000;
        let code = match process.create_invitation().await {
            Ok(code) => code,
            Err(failure) => {
                host.record_event(format!("cannot invite: {failure}"));
                return None;
            }
        };
        let joined = self.join_as(self.new_slot(), inviter, code).await;
        if joined.is_some() || clock.wall_ms() < expires_ms {
            return joined;
        }
        // The store corrected its time, so the code has expired. The error tells the owner to get a new one.
        Box::pin(self.join_new_lane(inviter)).await
    }

    /// Joins a machine to the store as a new lane.
    async fn join_as(
        self: &Arc<Self>,
        slot: Arc<LaneSlot>,
        inviter: &RunningLane,
        code: InvitationCode,
    ) -> Option<Arc<LaneSlot>> {
        let (host, process) = inviter;
        slot.record_event(format!("joins, invited by {}", host.name));
        let world = self.prepare_process(&slot);
        let contact = LaneContact {
            peer: host.key().0,
            addresses: process.lane.providers().network.local_addresses(),
        };
        let deps = JoinDeps {
            providers: world.providers.clone(),
            discovery: world.discovery.clone(),
            code,
            lane_name: self.lane_name(&slot),
            known_lanes: vec![contact],
            limit: JOIN_TIMEOUT,
        };
        let epoch = || Epoch::of(process.lane.store.raft_status().applied);
        let first_epoch = epoch();
        let requested_us = self.timeline.elapsed_us();
        let joined = async move { join(deps).await.map_err(|error| error.to_string()) };
        match self.executor.run_in_process(world.id, joined).await {
            Some(Ok(identity)) => {
                if epoch() == first_epoch && !self.is_split_at(first_epoch.base()) {
                    let admission = Admission {
                        requested_us,
                        responded_us: self.timeline.elapsed_us(),
                        number: identity.number,
                        epoch: first_epoch,
                    };
                    self.history.lock().admissions.push(admission);
                }
                self.start_in(&slot, world).await;
                Some(slot)
            }
            failed => {
                let reason = failed.and_then(Result::err);
                let reason = reason.unwrap_or_else(|| "it was killed".to_owned());
                slot.record_event(format!("did not join: {reason}"));
                self.terminate(&slot, "gives up");
                self.slots.lock().retain(|other| !Arc::ptr_eq(other, &slot));
                None
            }
        }
    }

    /// Repeats every lane's announcement, as mDNS does when the network returns.
    pub fn repeat_announcements(&self) {
        self.announcements.repeat_all();
    }
}
