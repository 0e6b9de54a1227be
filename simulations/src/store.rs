//! A simulated store: its lanes' processes, its network and head office, and what its cashiers were
//! told.
//!
//! A lane's process is the real node code, `lane::Lane`, on simulated providers, its tasks a
//! process of the [`Executor`]. It can be killed at any moment, at an await or a disk operation that
//! was counted down to, with the power of its disk or without; it can be frozen; and its disk fails
//! as [`SimDevice`] says. Whatever is asked of a lane that may spawn tasks is asked inside its
//! process ([`SimProcess::propose`] and the like).

mod again;
mod sales;
mod slot;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError, Weak};
use std::time::Duration;

use anyhow::anyhow;
use lane::{CardTerminal, Code, Identity, JoinParts, Lane, LaneParts, join, leave_behind};
use ledger::{LaneId, Outcome, Proposal, Seq, StoreId};
use providers::{Discovery, PeerId, Providers, SharedDisk};
use sale::Receipt;
use sync::HqLink;
use tokio::sync::watch;
use tokio::time::{Instant, timeout};
use wire::LaneContact;

use crate::accounts::Accounts;
use crate::checks::{Admission, Check, Copied, Gone, History};
use crate::clock::SimClock;
use crate::customers::Customers;
use crate::discovery::Announcements;
use crate::disk::{SimDevice, SimDisk, Workers};
use crate::executor::{Executor, ProcessId};
use crate::given::GivenOut;
use crate::goods;
use crate::network::{Fabric, SimNet};
use crate::office::{Office, OfficeLink};
use crate::peripherals::SimPeripherals;
use crate::random::{Dice, SimRandom};
use crate::scenario::Scenario;
use crate::terminal::{SimTerminal, Terminals};
use crate::timeline::Timeline;

use slot::Begun;
pub use slot::{SimProcess, Slot};

/// The longest a lane may take to start, alone or not.
const START_MAX: Duration = Duration::from_secs(5);
/// The longest a lane may take to close in good order.
const CLOSE_MAX: Duration = Duration::from_secs(10);
/// How long a closed process may take over its last writes.
const LAST_WRITES: Duration = Duration::from_millis(50);
/// How long a lane may still be stopped once its disk is good again.
const STOPPED_MAX: Duration = Duration::from_secs(5);
/// Between two attempts to start a lane whose disk is bad.
const START_AGAIN_AFTER: Duration = Duration::from_secs(1);
/// How long a new lane looks for the store.
const JOIN_FOR: Duration = Duration::from_secs(30);

/// A sale that a cashier was told is done.
#[derive(Clone, Debug)]
pub struct Acknowledged {
    pub lane: LaneId,
    /// Its entry in that lane's journal.
    pub seq: Seq,
    pub receipt: Receipt,
}

/// What the cashiers did, in numbers.
#[derive(Clone, Debug, Default)]
pub struct Counts {
    pub commands: u64,
    /// The longest that a command was held, in virtual milliseconds.
    pub held_ms_max: u64,
    /// The longest that an entry waited for its commit while most lanes worked, in virtual milliseconds.
    pub stalled_ms_max: u64,
    /// Sales of which the first store does not keep the books.
    pub sales_in_chain: u64,
    pub kills: u64,
    /// Commands that a lane did not take because its disk was bad.
    pub stopped: u64,
    pub restarts: u64,
    pub joined: u64,
    /// Sales at machines with a copy of a lane's disk that became lanes of their own.
    pub sales_at_copies: u64,
    /// From each loss of a leader to the next committed fact, where the scenario asks for it.
    pub failovers_ms: Vec<u64>,
}

/// How a process ends.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Death {
    /// What it had written is there for the next one.
    Killed,
    /// Of what it had not synced, any part is lost.
    PowerCut,
    /// Of each write that it had not synced, some sectors are lost and others are not.
    TornPowerCut,
}

/// Whether a process has started.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Started {
    /// It has, or never will.
    Done,
    /// Not on this disk as it is now.
    DiskIsBad,
}

/// What a process is begun with.
struct World {
    id: ProcessId,
    run: u32,
    providers: Providers,
    network: Arc<SimNet>,
    discovery: Arc<dyn Discovery>,
}

/// The store and everything around it.
pub struct Store {
    pub timeline: Arc<Timeline>,
    pub fabric: Arc<Fabric>,
    pub office: Arc<Office>,
    pub id: StoreId,
    /// The number in the name of its first lane.
    first_lane: usize,
    board: Arc<Announcements>,
    executor: Executor,
    dice: Dice,
    pub scenario: Scenario,
    slots: Mutex<Vec<Arc<Slot>>>,
    /// Machines that work with a copy of a lane's disk.
    copies: Mutex<Vec<Arc<Slot>>>,
    /// Those that became lanes of their own, as they were before.
    adopted: Mutex<Vec<Copied>>,
    /// Lanes that were not there when the store was told to go on without them.
    missing: Mutex<BTreeSet<LaneId>>,
    /// Lanes whose disks are no more.
    gone: Mutex<Vec<Gone>>,
    told: Mutex<Told>,
    /// What customers carry from lane to lane.
    pub customers: Customers,
    /// What was given of promotions that are given only so often.
    pub given: GivenOut,
    /// What customers had a claim to, and what they were given of it.
    pub accounts: Arc<Accounts>,
    /// By the names of their lanes.
    terminals: Arc<Terminals>,
    peripherals: Mutex<BTreeMap<String, Arc<SimPeripherals>>>,
    /// Held while a lane is down for a take-over: one at a time.
    pub rescue: tokio::sync::Mutex<()>,
}

#[derive(Default)]
struct Told {
    receipts: Vec<Acknowledged>,
    /// Receipts of copies: nobody but their own disks has to have them.
    at_copies: Vec<Acknowledged>,
    history: History,
    counts: Counts,
}

impl Store {
    /// A store with nothing in it yet.
    pub fn new(
        scenario: &Scenario,
        dice: Dice,
        executor: Executor,
        timeline: Arc<Timeline>,
    ) -> anyhow::Result<Arc<Store>> {
        let office_clock = SimClock::new(timeline.begun(), 0, 0, Duration::ZERO);
        let office = Office::open(office_clock, (&scenario.wan).into(), dice.fork("wan"));
        let office = office.map_err(|reason| anyhow!("head office did not open: {reason}"))?;
        Ok(Store::of(office, scenario, dice, (executor, timeline), 1))
    }

    /// Another store of the same head office, with nothing in it yet. Its lanes are called `lane-101` and up.
    pub fn second(&self) -> Arc<Store> {
        let world = (self.executor.clone(), self.timeline.clone());
        Store::of(
            self.office.clone(),
            &self.scenario,
            self.dice.fork("second store"),
            world,
            101,
        )
    }

    fn of(
        office: Arc<Office>,
        scenario: &Scenario,
        dice: Dice,
        (executor, timeline): (Executor, Arc<Timeline>),
        first_lane: usize,
    ) -> Arc<Store> {
        let fabric = Fabric::new(dice.fork("network"), scenario.network.delay_ms);
        let board = Announcements::new(fabric.clone(), dice.fork("discovery"));
        let mut id = [0; 16];
        providers::Random::fill(&SimRandom::new(dice.fork("store id")), &mut id);
        Arc::new(Store {
            first_lane,
            timeline,
            fabric,
            office,
            id: StoreId(id),
            board,
            executor,
            dice,
            scenario: scenario.clone(),
            slots: Mutex::default(),
            copies: Mutex::default(),
            adopted: Mutex::default(),
            missing: Mutex::default(),
            gone: Mutex::default(),
            told: Mutex::default(),
            customers: Customers::default(),
            given: GivenOut::default(),
            accounts: Arc::new(Accounts::of(scenario)),
            terminals: Arc::default(),
            peripherals: Mutex::default(),
            rescue: Default::default(),
        })
    }

    fn slots_lock(&self) -> MutexGuard<'_, Vec<Arc<Slot>>> {
        self.slots.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn told(&self) -> MutexGuard<'_, Told> {
        self.told.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Every lane that was ever begun, in order, but for those that are gone.
    pub fn slots(&self) -> Vec<Arc<Slot>> {
        self.slots_lock().clone()
    }

    /// The lane of that number, from 1, unless it is gone.
    pub fn slot(&self, number: usize) -> Option<Arc<Slot>> {
        let slots = self.slots_lock();
        slots.iter().find(|slot| slot.number() == number).cloned()
    }

    fn gone_lock(&self) -> MutexGuard<'_, Vec<Gone>> {
        self.gone.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Lanes whose disks are no more, in the order in which they went.
    pub fn gone(&self) -> Vec<Gone> {
        self.gone_lock().clone()
    }

    /// A lane's disk is lost with all that is on it, and the lane will not come back. Whether it was:
    /// what cannot be read now could not be checked afterwards.
    pub fn lose(&self, slot: &Arc<Slot>) -> bool {
        let Some(gone) = Gone::of(self, slot) else {
            return false;
        };
        self.kill(slot, Death::Killed);
        slot.device.wipe();
        slot.gone.send_replace(true);
        self.timeline.note(&slot.name, gone.in_words());
        self.slots_lock().retain(|other| !Arc::ptr_eq(other, slot));
        let mut all = self.gone_lock();
        all.iter_mut()
            .for_each(|earlier| earlier.forget(&slot.name));
        all.push(gone);
        true
    }

    /// Lanes with a process, and that process.
    pub fn running(&self) -> Vec<(Arc<Slot>, SimProcess)> {
        let slots = self.slots().into_iter();
        slots
            .filter_map(|slot| slot.process().map(|process| (slot, process)))
            .collect()
    }

    /// The lane that leads, as far as it knows itself; of several the one with the highest term.
    pub fn leader(&self) -> Option<(Arc<Slot>, SimProcess)> {
        let term = |process: &SimProcess| {
            let view = process.lane.view();
            let status = &view.borrow().status;
            status.is_leader.then_some(status.term)
        };
        let awake = self.running().into_iter();
        awake
            .filter(|(slot, process)| !slot.is_frozen() && term(process).is_some())
            .max_by_key(|(_, process)| term(process))
    }

    fn copies_lock(&self) -> MutexGuard<'_, Vec<Arc<Slot>>> {
        self.copies.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Machines that work with a copy of a lane's disk.
    pub fn copies(&self) -> Vec<Arc<Slot>> {
        self.copies_lock().clone()
    }

    /// Machines that worked with a copy of a lane's disk beside it, and what each was told.
    pub fn copies_met(&self) -> Vec<Copied> {
        let copies = self.copies();
        let mut copied: Vec<Copied> = copies.iter().filter_map(|c| Copied::of(c)).collect();
        copied.extend(self.adopted_lock().iter().copied());
        copied
    }

    fn adopted_lock(&self) -> MutexGuard<'_, Vec<Copied>> {
        self.adopted.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Lanes that were not there when the store was told to go on without them.
    pub fn missing(&self) -> BTreeSet<LaneId> {
        let missing = self.missing.lock();
        missing.unwrap_or_else(PoisonError::into_inner).clone()
    }

    /// Another machine begins to work with a copy of a lane's disk, as it is now.
    pub async fn copy(self: &Arc<Self>, original: &Slot) -> Arc<Slot> {
        let copy = self.copied(original);
        self.start(&copy).await;
        copy
    }

    /// A machine that is to work with a copy of a lane's disk, as it is now, and is not started yet.
    pub fn copied(&self, original: &Slot) -> Arc<Slot> {
        let number = self.copies().len() + self.adopted_lock().len() + 1;
        let name = format!("copy-{number}-of-{}", original.name);
        let clock = self.new_clock(&name);
        let copy = Arc::new(Slot {
            peer: original.peer.clone(),
            place: PeerId(format!("place-of-{name}")),
            device: SimDevice::new(self.dice.fork(&format!("device of {name}"))),
            name,
            clock: Arc::new(clock),
            process: watch::Sender::new(None),
            gone: watch::Sender::new(false),
            apart: watch::Sender::new(false),
            state: Mutex::default(),
        });
        copy.device.become_copy_of(&original.device);
        self.copies_lock().push(copy.clone());
        let what = format!("begins with a copy of the disk of {}", original.name);
        self.timeline.note(&copy.name, what);
        copy
    }

    /// What managers changed and read so far.
    pub fn history(&self) -> History {
        self.told().history.clone()
    }

    pub fn record<T>(&self, record: impl FnOnce(&mut History) -> T) -> T {
        record(&mut self.told().history)
    }

    pub fn count(&self, count: impl FnOnce(&mut Counts)) {
        count(&mut self.told().counts);
    }

    pub fn counts(&self) -> Counts {
        self.told().counts.clone()
    }

    /// Creates the store on its first lane and gives it something to sell.
    pub async fn create(self: &Arc<Self>) -> anyhow::Result<Arc<Slot>> {
        let slot = self.new_slot();
        let random = SimRandom::new(self.dice.fork("first lane"));
        let identity = Identity {
            format: 1,
            store: self.id,
            store_name: "Simulated store".to_owned(),
            lane: LaneId(providers::Random::id(&random)),
            lane_name: slot.name.clone(),
            number: 1,
            node: 1,
            hq_url: None,
            founding: true,
            epoch: ledger::Epoch::FIRST,
            recovering: None,
        };
        let maker = self.executor.new_process(|| {});
        let workers = Workers::Process(self.executor.clone(), maker);
        let disk: SharedDisk = Arc::new(SimDisk::new("maker", &slot.device, workers, || {}));
        identity.write(&disk)?;
        self.start(&slot).await;
        let process = slot
            .process()
            .ok_or_else(|| anyhow!("the first lane did not start"))?;
        let command = Proposal::Reference {
            at_ms: 0,
            author: "simulation".to_owned(),
            records: goods::everything(&self.scenario),
        };
        match process.propose(command).await? {
            Outcome::Changed { .. } => Ok(slot),
            other => Err(anyhow!("the goods were not taken: {other:?}")),
        }
    }

    fn new_slot(&self) -> Arc<Slot> {
        self.new_slot_on(None)
    }

    /// A lane that is to be, on a machine of its own, or on that of a lane that was.
    fn new_slot_on(&self, machine: Option<&Slot>) -> Arc<Slot> {
        let gone = self.gone_lock().len();
        let mut slots = self.slots_lock();
        let name = format!("lane-{}", slots.len() + gone + self.first_lane);
        let clock = machine.map(|machine| machine.clock.clone());
        let clock = clock.unwrap_or_else(|| Arc::new(self.new_clock(&name)));
        let device = machine.map(|machine| machine.device.clone());
        let dice = || self.dice.fork(&format!("device of {name}"));
        let device = device.unwrap_or_else(|| SimDevice::new(dice()));
        let peer = PeerId(format!("peer-of-{name}"));
        let slot = Arc::new(Slot {
            place: peer.clone(),
            peer,
            device,
            name,
            clock,
            process: watch::Sender::new(None),
            gone: watch::Sender::new(false),
            apart: watch::Sender::new(false),
            state: Mutex::default(),
        });
        slots.push(slot.clone());
        slot
    }

    fn new_clock(&self, name: &str) -> SimClock {
        let mut dice = self.dice.fork(&format!("clock of {name}"));
        let offset_max = self.scenario.clocks.offset_ms_max;
        let drift_max = self.scenario.clocks.drift_ppm_max;
        let mut around_zero = |max: u64| dice.between(0, 2 * max) as i64 - max as i64;
        let (offset_ms, drift_ppm) = (around_zero(offset_max), around_zero(drift_max));
        let up_for = Duration::from_secs(dice.between(0, 1_000_000));
        SimClock::new(self.timeline.begun(), offset_ms, drift_ppm, up_for)
    }

    /// The simulated world for a lane's next process.
    fn begin(self: &Arc<Self>, slot: &Arc<Slot>) -> World {
        let run = {
            let mut state = slot.state();
            state.runs += 1;
            state.runs
        };
        let (store, died) = (Arc::downgrade(self), Arc::downgrade(slot));
        let id = self.executor.new_process(move || {
            if let (Some(store), Some(slot)) = (store.upgrade(), Weak::upgrade(&died)) {
                store.end(&slot, "dies at a disk operation or an await");
            }
        });
        let executor = self.executor.clone();
        let disk = Arc::new(SimDisk::new(
            &format!("{}-{run}", slot.name),
            &slot.device,
            Workers::Process(executor.clone(), id),
            move || executor.kill_from_within(id),
        ));
        slot.state().begun = Some(Begun {
            id,
            disk: disk.clone(),
        });
        let plugged_in = self.fabric.plug_in(slot.place.clone(), slot.peer.clone());
        let network = Arc::new(plugged_in);
        let random = self.dice.fork(&format!("{} {run}", slot.name));
        World {
            id,
            run,
            providers: Providers {
                clock: slot.clock.clone(),
                random: Arc::new(SimRandom::new(random)),
                network: network.clone(),
                disk,
            },
            network,
            discovery: Arc::new(self.board.join(slot.place.clone())),
        }
    }

    /// Starts a lane's next process on its disk; again and again while the disk is bad.
    pub async fn start(self: &Arc<Self>, slot: &Arc<Slot>) {
        // Two faults that overlap may both want the lane they struck to run again, or one of them may
        // have ended it for good.
        while slot.state().begun.is_none() && !*slot.gone.borrow() {
            let world = self.begin(slot);
            match self.start_in(slot, world).await {
                Started::Done => return,
                Started::DiskIsBad => tokio::time::sleep(START_AGAIN_AFTER).await,
            }
        }
    }

    async fn start_in(&self, slot: &Arc<Slot>, world: World) -> Started {
        let World {
            id,
            run,
            providers,
            network,
            discovery,
        } = world;
        let link = OfficeLink::new(self.office.clone(), network.end().clone());
        let parts = LaneParts {
            providers,
            discovery,
            hq: Some(Arc::new(link) as Arc<dyn HqLink>),
            hq_token: None,
            pin_check: Arc::new(|employee, pin| employee.pin_hash == pin.0),
            release: "simulated".to_owned(),
            log_limits: self.scenario.log_limits(),
            supports: self.release_of(slot),
            terminal: self.terminal_of(slot),
            printer: self.peripherals_of(slot).map(|printer| printer as _),
            scale: None,
            signer: self.peripherals_of(slot).map(|signer| signer as _),
            mailer: None,
        };
        let started_at = Instant::now();
        let Some(started) = self.executor.call(id, Lane::start(parts)).await else {
            return Started::Done;
        };
        let took = started_at.elapsed();
        let excused = slot.was_held_up_since(started_at) || slot.device.was_bad_within(took);
        if took > START_MAX && !excused {
            let what = format!("P2: it took {took:?} to start");
            self.timeline.violation(Check::Starts, &slot.name, what);
        }
        match started {
            Ok(lane) => {
                slot.state().lane = Some(lane.identity().lane);
                self.timeline
                    .note(&slot.name, format!("runs, process {run}"));
                let executor = self.executor.clone();
                slot.process.send_replace(Some(SimProcess {
                    lane,
                    run,
                    id,
                    executor,
                }));
            }
            Err(error) if slot.device.was_bad_within(took) => {
                self.end(slot, &format!("does not start on a bad disk: {error}"));
                return Started::DiskIsBad;
            }
            Err(error) => {
                self.end(slot, "gives up");
                self.timeline.violation(
                    Check::Starts,
                    &slot.name,
                    format!("did not start: {error}"),
                );
            }
        }
        Started::Done
    }

    fn peripherals_of(&self, slot: &Slot) -> Option<Arc<SimPeripherals>> {
        let mut all = self
            .peripherals
            .lock()
            .unwrap_or_else(PoisonError::into_inner);
        let new = || {
            Arc::new(SimPeripherals::new(
                &slot.name,
                &self.dice,
                self.timeline.clone(),
            ))
        };
        self.scenario
            .peripherals
            .then(|| all.entry(slot.name.clone()).or_insert_with(new).clone())
    }

    /// A receipt that has yet to be printed or signed, where lanes do that.
    pub fn unfinished_receipt(&self) -> Option<String> {
        let all = self
            .peripherals
            .lock()
            .unwrap_or_else(PoisonError::into_inner);
        let told = self.told();
        let mut receipts = told
            .receipts
            .iter()
            .map(|sale| &sale.receipt)
            .filter(|_| !all.is_empty());
        let unfinished =
            receipts.find(|receipt| !all.values().any(|lane| lane.has_finished(receipt)));
        unfinished.map(|receipt| format!("receipt {} is not printed and signed", receipt.id))
    }

    /// The card terminal at a lane, where the store takes cards.
    fn terminal_of(&self, slot: &Slot) -> Option<Arc<dyn CardTerminal>> {
        if !self.scenario.every_tender {
            return None;
        }
        let terminals = self.terminals.lock();
        let mut terminals = terminals.unwrap_or_else(PoisonError::into_inner);
        let terminal = terminals.entry(slot.name.clone()).or_insert_with(|| {
            let (timeline, accounts) = (self.timeline.clone(), self.accounts.clone());
            Arc::new(SimTerminal::new(
                &slot.name,
                &self.dice,
                timeline,
                accounts,
                Arc::downgrade(&self.terminals),
            ))
        });
        Some(terminal.clone())
    }

    /// The version that the release supports with which a lane starts now. Version 0 is made up: what a store
    /// would keep to whose lanes were installed before the first release.
    fn release_of(&self, slot: &Slot) -> u16 {
        let was_started = std::mem::replace(&mut slot.state().was_started, true);
        match self.scenario.older_release && !was_started {
            true => ledger::CLUSTER_VERSION - 1,
            false => ledger::CLUSTER_VERSION,
        }
    }

    /// Ends a lane's process, running or starting, at once.
    pub fn kill(&self, slot: &Arc<Slot>, death: Death) {
        let told = match death {
            Death::Killed => "is killed",
            Death::PowerCut => "loses its power",
            Death::TornPowerCut => "loses its power while it writes",
        };
        if self.end(slot, told) {
            self.count(|counts| counts.kills += 1);
        }
        slot.device.after(death);
    }

    /// Kills a lane's process before its `polls`-th next step, at whatever await that is.
    pub fn kill_after_polls(&self, slot: &Slot, polls: u64) {
        if let Some(begun) = &slot.state().begun {
            self.executor.kill_after_polls(begun.id, polls);
        }
    }

    /// The process stands still: it does, answers and notices nothing until it thaws.
    pub fn freeze(&self, slot: &Slot) {
        let mut state = slot.state();
        if let Some(begun) = &state.begun {
            self.executor.freeze(begun.id);
            state.frozen_at.get_or_insert_with(Instant::now);
            self.timeline.note(&slot.name, "is frozen");
        }
    }

    /// A frozen process goes on, as if nothing had been.
    pub fn thaw(&self, slot: &Slot) {
        let mut state = slot.state();
        if state.thaw() {
            self.timeline.note(&slot.name, "goes on");
            if let Some(begun) = &state.begun {
                self.executor.thaw(begun.id);
            }
        }
    }

    /// Takes the process away from everything; whether there was one.
    fn end(&self, slot: &Slot, told: &str) -> bool {
        let begun = {
            let mut state = slot.state();
            state.thaw();
            state.begun.take()
        };
        let Some(begun) = begun else {
            return false;
        };
        begun.disk.die();
        self.executor.kill(begun.id);
        self.wall_off(slot);
        self.timeline.note(&slot.name, told);
        slot.process.send_replace(None);
        true
    }

    /// Closes a lane in good order.
    pub async fn close(&self, slot: &Arc<Slot>) {
        let Some(process) = slot.process.send_replace(None) else {
            return;
        };
        self.timeline.note(&slot.name, "closes");
        self.count(|counts| counts.restarts += 1);
        let closing = process.within(async |lane: Lane| lane.close().await);
        let closed = timeout(CLOSE_MAX, closing).await;
        if closed.is_err() && !slot.is_frozen() {
            let what = format!("did not close within {CLOSE_MAX:?}");
            self.timeline.violation(Check::Starts, &slot.name, what);
        }
        // Whatever it still had to write it writes when its last handle goes.
        drop(process);
        tokio::time::sleep(LAST_WRITES).await;
        self.end(slot, "is closed");
    }

    fn wall_off(&self, slot: &Slot) {
        self.fabric.unplug(&slot.place);
        self.board.leave(&slot.place);
    }

    /// A new lane joins, invited by `inviter`. Not getting in is no fault where lanes cannot agree.
    pub async fn join(self: &Arc<Self>, inviter: &(Arc<Slot>, SimProcess)) -> Option<Arc<Slot>> {
        let (host, process) = inviter;
        let code = match process.invite().await {
            Ok(code) => code,
            Err(failure) => {
                self.timeline
                    .note(&host.name, format!("cannot invite: {failure}"));
                return None;
            }
        };
        let slot = self.new_slot();
        self.join_as(slot, inviter, code).await
    }

    /// A machine joins with what there is on its disk, which is no lane's any more.
    async fn join_as(
        self: &Arc<Self>,
        slot: Arc<Slot>,
        inviter: &(Arc<Slot>, SimProcess),
        code: Code,
    ) -> Option<Arc<Slot>> {
        let (host, process) = inviter;
        self.timeline
            .note(&slot.name, format!("joins, invited by {}", host.name));
        let world = self.begin(&slot);
        let contact = LaneContact {
            peer: host.peer.0.clone(),
            addresses: process.lane.providers().network.local_addresses(),
        };
        let parts = JoinParts {
            providers: world.providers.clone(),
            discovery: world.discovery.clone(),
            code,
            lane_name: slot.name.clone(),
            known: vec![contact],
            limit: JOIN_FOR,
        };
        let disk = world.providers.disk.clone();
        let asked_us = self.timeline.elapsed_us();
        let joined = async move {
            leave_behind(&disk).map_err(|error| error.to_string())?;
            join(parts).await.map_err(|error| error.to_string())
        };
        match self.executor.call(world.id, joined).await {
            Some(Ok(joined)) => {
                let identity = joined.identity;
                self.record(|history| {
                    history.admitted(Admission {
                        asked_us,
                        answered_us: self.timeline.elapsed_us(),
                        epoch: identity.epoch,
                        number: identity.number,
                        node: identity.node,
                    });
                });
                self.count(|counts| counts.joined += 1);
                self.start_in(&slot, world).await;
                Some(slot)
            }
            failed => {
                let why = failed.and_then(Result::err);
                let why = why.unwrap_or_else(|| "it was killed".to_owned());
                self.timeline
                    .note(&slot.name, format!("did not join: {why}"));
                self.end(&slot, "gives up");
                self.slots_lock().retain(|other| !Arc::ptr_eq(other, &slot));
                None
            }
        }
    }

    /// Announces all lanes again, as happens when a network heals.
    pub fn announce_again(&self) {
        self.board.repeat();
    }
}
