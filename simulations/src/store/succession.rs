//! Copies disks, and follows each machine from one lane identity to the next.
//!
//! A machine keeps its slot when it becomes a new lane. The simulator never decides which of two machines keeps an
//! identity. It only knows which faults give a machine a reason to doubt its own.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use lane::{Identity, Lane, LaneDeps, LaneError};
use ledger::{Admission, Epoch, ExceptionKind, LaneId, Outcome, SuccessionCause};
use providers::{PeerId, SharedDisk};
use tokio::time::{Instant, sleep};

use super::{LaneSlot, SimProcess, Store};
use crate::checks::{Check, Excuse};
use crate::disk::{SimDevice, SimDisk};
use crate::executor::spawn_in_world;
use crate::fixtures::MANAGER_ID;

/// The longest time between two visits of the manager to a new lane, in milliseconds.
const VISIT_MS_MAX: u64 = 8_000;
/// How long the manager lets the store wait for a lane that no longer exists.
const MANAGER_PATIENCE: Duration = Duration::from_secs(20);

/// A lane whose disk was copied, or that a machine has given up.
#[derive(Clone, Debug, Default)]
pub struct ForkedLane {
    /// The name of the first machine that ran as this lane.
    pub name: String,
    /// How often a sale may have lost its cashier, so that no customer got its receipt.
    pub interruptions: usize,
    /// Whether damage has destroyed the end of the journal.
    pub is_truncated: bool,
}

#[derive(Default)]
pub(super) struct Identities {
    /// The number of every lane that has run.
    numbers: BTreeMap<LaneId, u32>,
    forked: BTreeMap<LaneId, ForkedLane>,
    /// The machines of the new lanes whose question a manager has yet to answer.
    unanswered: BTreeMap<LaneId, String>,
    /// The predecessors about which the store must ask a manager, by successor.
    questions: BTreeMap<LaneId, LaneId>,
    /// The epochs in which two machines have held the same vote.
    split_epochs: BTreeSet<Epoch>,
}

/// The result of starting a machine.
pub(super) enum Boot {
    Running(Lane),
    /// The machine has become a new lane, and must start again with its new key.
    Succeeded(Box<Admission>),
}

/// Starts a lane as `node` does. `next_peer` is the key that the machine takes if it doubts its identity.
pub(super) async fn boot(deps: LaneDeps, next_peer: PeerId) -> Result<Boot, LaneError> {
    let host = &deps.providers;
    let identity = if lane::is_identity_doubted(&host.disk) {
        lane::appoint_successor(
            &host.disk,
            &host.clock,
            host.random.as_ref(),
            deps.key.as_ref(),
            &next_peer,
        )?
    } else {
        Identity::read(&host.disk)?
    };

    match identity.certificate {
        Some(certificate) if certificate.admission.peer == next_peer.0 => {
            Ok(Boot::Succeeded(Box::new(certificate.admission)))
        }
        _ => Ok(Boot::Running(Lane::start(deps).await?)),
    }
}

/// Opens a device from outside its machine.
pub(super) fn mount(device: &SimDevice) -> SharedDisk {
    Arc::new(SimDisk::manual("image", device, &Arc::default()))
}

impl Store {
    pub fn forked_lanes(&self) -> BTreeMap<LaneId, ForkedLane> {
        self.identities.lock().forked.clone()
    }

    pub fn may_have_forked(&self, lane: LaneId) -> bool {
        self.identities.lock().forked.contains_key(&lane)
    }

    pub fn may_have_forks(&self) -> bool {
        !self.identities.lock().forked.is_empty()
    }

    /// Returns how many machines consider themselves to be `lane`, whether or not they are running.
    pub fn machine_count(&self, lane: LaneId) -> usize {
        self.slots()
            .iter()
            .filter(|slot| slot.lane() == Some(lane))
            .count()
    }

    /// Returns the lanes about which the store must ask whether a computer replaces them, by that computer's lane.
    pub fn replacement_questions(&self) -> BTreeMap<LaneId, LaneId> {
        self.identities.lock().questions.clone()
    }

    /// Returns whether a clone and its original may each have formed a quorum in the epoch of a term or log index.
    pub fn is_split_at(&self, position: u64) -> bool {
        self.identities
            .lock()
            .split_epochs
            .contains(&Epoch::of(position))
    }

    pub fn is_in_split_epoch(&self, slot: &LaneSlot) -> bool {
        self.may_have_forks()
            && slot
                .process()
                .is_some_and(|it| self.is_split_at(it.lane.store.raft_status().applied))
    }

    /// Notices if an exact clone runs with its original's vote, which Raft cannot prevent.
    pub fn observe_double_vote(&self, slot: &LaneSlot, process: &SimProcess) {
        if !slot.is_clone() || !slot.has_twin() {
            return;
        }

        let node = process.node();
        for (_, other) in self.running_lanes() {
            let raft = other.lane.store.raft_status();
            if raft.voters.contains(&node) {
                self.timeline.excuse(Excuse::UnseenClone);
                self.identities
                    .lock()
                    .split_epochs
                    .insert(Epoch::of(raft.applied));
            }
        }
    }

    /// Describes an identity or a number that is not settled yet, if there is one.
    pub fn unsettled_identity(&self) -> Option<String> {
        let slots = self.slots();
        let identities = self.identities.lock();
        if let Some(name) = identities.unanswered.values().next() {
            return Some(format!(
                "no manager has been able to say whether {name} replaces a register"
            ));
        }

        let mut holders = BTreeMap::new();
        for slot in &slots {
            if let Some(number) = slot.lane().and_then(|lane| identities.numbers.get(&lane))
                && let Some(other) = holders.insert(*number, &slot.name)
            {
                return Some(format!(
                    "{other} and {} both have the number {number}",
                    slot.name
                ));
            }
        }
        None
    }

    /// Adds a machine with an image of a lane's disk, without starting it. If `is_visible`, the machine can tell
    /// that it is another computer.
    pub fn create_clone(&self, original: &LaneSlot, is_visible: bool) -> Arc<LaneSlot> {
        let copy = self.new_slot();
        copy.state().is_clone = true;
        copy.state().lane = original.lane();
        copy.state().key = original.key().0;
        copy.state().connected_node = Some(0);
        copy.state().has_damaged_journal = original.state().has_damaged_journal;
        self.openings.inherit(&copy, original);
        // The copy of a store's only lane must take itself for the replacement, and has nobody to wait for.
        if is_visible && self.slots().len() == 2 {
            self.openings.record_closed(&copy);
        }

        let image = SimDevice::new(self.rng.fork("image"));
        image.clone_from_device(&original.device);
        self.install_image(&copy, &image, is_visible);
        if !is_visible {
            self.timeline.excuse(Excuse::UnseenClone);
            self.record_interruption(original, false);
            original.set_has_twin(true);
        }

        copy.record_event(format!("starts with a clone of {}'s disk", original.name));
        copy
    }

    /// Replaces a stopped machine's disk with an image. If `is_visible`, the lane can see that its files were copied.
    pub fn install_image(&self, slot: &LaneSlot, image: &SimDevice, is_visible: bool) {
        if is_visible {
            lane::doubt_identity(&mount(image), SuccessionCause::Copied)
                .expect("the image has no faults");
        }
        slot.device.clone_from_device(image);

        let mut state = slot.state();
        state.was_rolled_back = true;
        state.is_visible_copy = is_visible;
        state.has_twin = !is_visible;
    }

    /// Records the print jobs that a machine is about to drop, because its twin may have printed them.
    pub(super) fn observe_dropped_print_jobs(&self, slot: &LaneSlot) {
        if self.scenario.peripherals && slot.has_twin() && slot.doubts_identity() {
            let queue = slot.device.read_text("print-queue.json");
            self.observations().dropped_queues.extend(queue);
        }
    }

    fn record_interruption(&self, slot: &LaneSlot, is_truncated: bool) {
        let Some(lane) = slot.lane() else {
            return;
        };

        let mut identities = self.identities.lock();
        let forked = identities.forked.entry(lane).or_insert_with(|| ForkedLane {
            name: slot.name.clone(),
            ..ForkedLane::default()
        });
        forked.interruptions += 1;
        forked.is_truncated |= is_truncated;
    }

    pub(super) fn record_identity(&self, slot: &LaneSlot, lane: LaneId, number: u32) {
        slot.state().lane = Some(lane);
        self.identities.lock().numbers.insert(lane, number);
    }

    /// Returns the first machine that last ran with this register number.
    pub fn machine_of_register(&self, number: u32) -> Option<Arc<LaneSlot>> {
        let has_number = |lane| self.identities.lock().numbers.get(&lane) == Some(&number);
        self.slots()
            .into_iter()
            .find(|slot| slot.lane().is_some_and(has_number))
    }

    /// Returns whether a fault has given a machine this reason to give up `lane`.
    fn is_justified(&self, slot: &LaneSlot, lane: LaneId, cause: SuccessionCause) -> bool {
        let state = slot.state();
        match cause {
            SuccessionCause::Copied => state.is_visible_copy,
            SuccessionCause::Overtaken => {
                state.has_twin || state.had_twin || state.has_damaged_journal
            }
            SuccessionCause::JournalLost => state.has_damaged_journal,
            SuccessionCause::DuplicateNumber => self.shares_number(lane),
        }
    }

    /// Returns whether another lane has run with this one's number.
    pub fn shares_number(&self, lane: LaneId) -> bool {
        let identities = self.identities.lock();
        let own = identities.numbers.get(&lane);
        identities
            .numbers
            .iter()
            .any(|(other, number)| *other != lane && Some(number) == own)
    }

    /// Checks a machine's reason for becoming a new lane, and gives it its new key and a new cashier.
    pub(super) fn record_succession(self: &Arc<Self>, slot: &Arc<LaneSlot>, admission: Admission) {
        let cause = admission.succession;
        let is_justified = cause.is_some_and(|it| self.is_justified(slot, admission.sponsor, it));
        slot.require(Check::Recovers, is_justified, || {
            format!("it became a new lane, but no fault explains {cause:?}")
        });

        let is_truncated = slot.state().has_damaged_journal;
        self.record_interruption(slot, is_truncated);
        self.record_identity(slot, admission.lane, admission.number);
        slot.begin_generation();

        if cause.is_some_and(|it| !it.replaces_predecessor()) {
            let mut identities = self.identities.lock();
            identities
                .questions
                .insert(admission.lane, admission.sponsor);
            identities
                .unanswered
                .insert(admission.lane, slot.name.clone());
            spawn_in_world(self.clone().visit_until_answered(slot.clone(), admission));
        }
    }

    /// Returns whether a lane has admitted every machine. Until then, a manager cannot tell what became of a twin, and
    /// retiring its lane would lock it out.
    fn lists_every_machine(&self, process: &SimProcess) -> bool {
        let lanes = process
            .lane
            .store
            .view_committed(|view| view.lanes())
            .unwrap_or_default();
        self.slots()
            .iter()
            .filter_map(|slot| slot.lane())
            .all(|lane| lanes.iter().any(|it| it.lane == lane))
    }

    /// Plays the manager who is asked whether a computer replaces its predecessor.
    async fn visit_until_answered(self: Arc<Self>, slot: Arc<LaneSlot>, admission: Admission) {
        let mut rng = self.rng.fork(&format!("manager of {}", slot.label()));
        let began = Instant::now();
        loop {
            sleep(rng.millis((500, VISIT_MS_MAX))).await;
            let Some(process) = slot.process() else {
                continue;
            };

            let replaces = self.machine_count(admission.sponsor) == 0;
            if self.lists_every_machine(&process)
                && answer(&process, admission.sponsor, replaces)
                    .await
                    .is_some()
            {
                let verb = if replaces {
                    "replaces"
                } else {
                    "does not replace"
                };
                slot.record_event(format!("{verb} its predecessor, says a manager"));
                self.identities.lock().unanswered.remove(&admission.lane);
                return;
            }

            let is_waiting = !process.view().status.waiting_for.is_empty();
            if replaces && is_waiting && began.elapsed() > MANAGER_PATIENCE {
                self.continue_on(&process).await;
            }
        }
    }
}

/// Says whether a new lane replaces its predecessor. Returns `None` if the store cannot record that yet.
async fn answer(process: &SimProcess, predecessor: LaneId, replaces: bool) -> Option<()> {
    let state = process
        .lane
        .store
        .view_committed(|view| Ok((view.lane(predecessor)?, view.exception_list()?)));
    let Ok((Some(record), exceptions)) = state else {
        return None;
    };

    if replaces && record.is_member() {
        let outcome = process.retire_lane(predecessor).await.ok()?;
        return (!matches!(outcome, Outcome::Refused { .. })).then_some(());
    }

    let question = exceptions.iter().find(|it| {
        it.kind == ExceptionKind::LaneCloned && it.lane == Some(predecessor) && it.settled.is_none()
    });
    let Some(number) = question.map(|it| it.number) else {
        return Some(());
    };
    let settle = async move |lane: Lane| {
        lane.decisions
            .settle_exception(MANAGER_ID.to_owned(), number, "both are in use", false)
            .await
            .ok()
    };
    process.run_in_process(settle).await?
}
