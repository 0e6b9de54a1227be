//! Faults in which a machine runs a clone of a lane's disk, either alongside that lane or in its place.

use std::sync::Arc;
use std::time::Duration;

use ledger::{ExceptionKind, LaneId, Seq, StoreView};
use tokio::time::{Instant, sleep, sleep_until};

use super::members::{REPLACEMENT_TIMEOUT, RETRY_DELAY};
use super::recovery::wait_until;
use super::{FaultDriver, links_between};
use crate::checks::{Check, Excuse};
use crate::scenario::{FaultKind, Range};
use crate::store::{CrashKind, LaneSlot, SimProcess, Store};

/// How long a machine may run without showing a warning after its journal has forked from the store's copy.
const WARNING_TIMEOUT: Duration = Duration::from_secs(30);
/// How long copying a disk takes, if the copy then checks whether it is out of date.
const COPYING_MS: Range = (0, 1_500);
/// How long the machine keeps running after it shows the warning, in milliseconds.
const OPERATOR_DELAY_MS: Range = (0, 4_000);
/// How long a fault waits for a card payment to interrupt.
const CARD_PAYMENT_TIMEOUT: Duration = Duration::from_secs(20);

/// Two machines that run under one lane identity.
struct Rivals {
    original: Arc<LaneSlot>,
    copy: Arc<LaneSlot>,
    lane: LaneId,
    began: Instant,
    /// The number of other lanes when the clone started.
    peers: usize,
    /// A sequence number from which on their journals differ.
    fork_seq: Seq,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Winner {
    Original,
    Copy,
}

impl Rivals {
    /// Returns whether a third machine has applied `machine`'s branch of the journal.
    fn is_chosen(&self, store: &Store, machine: &LaneSlot) -> bool {
        let has_applied = |peer: &SimProcess| {
            let record = peer
                .lane
                .read_committed(|tables| StoreView::new(tables).lane(self.lane));
            let head = record.ok()??.head;
            let own = machine
                .process()?
                .lane
                .journal()
                .hash_before(self.lane, head.next_seq);
            Some(head.next_seq > self.fork_seq && own.ok()?? == head.hash)
        };
        let mut peers = store.running_lanes().into_iter();
        peers.any(|(slot, peer)| slot.peer != machine.peer && has_applied(&peer) == Some(true))
    }
}

impl FaultDriver {
    /// Picks a running lane that has no clone yet.
    fn pick_original(&mut self) -> Option<(Arc<LaneSlot>, LaneId)> {
        let (slot, process) = self.pick_target()?;
        self.can_be_cloned(&slot)
            .then(|| (slot, process.lane.identity().lane))
    }

    fn can_be_cloned(&self, slot: &LaneSlot) -> bool {
        !slot.is_gone()
            && !slot.may_be_fenced()
            && self
                .store
                .clones()
                .iter()
                .all(|copy| copy.peer != slot.peer)
    }

    /// Starts a clone and its cashier.
    async fn start_rival(
        &mut self,
        original: Arc<LaneSlot>,
        copy: Arc<LaneSlot>,
        lane: LaneId,
    ) -> Rivals {
        let began = Instant::now();
        self.store
            .set_clone_hardware(&copy, self.spec.new_hardware == Some(true));
        if !self.store.scenario.journal_check().is_zero() {
            sleep(self.random_duration(COPYING_MS)).await;
            self.store.work.provoke(ExceptionKind::CaughtUp);
        }
        self.store.start_lane(&copy).await;
        // The receiver is gone once the store has closed.
        drop(self.joined.send(copy.clone()));
        let head = copy.process().map(|it| it.lane.journal().head(lane));
        // A copy that stopped at once may have written nothing of its own.
        original.set_rival_start(if copy.shows_fork() { None } else { head });
        let fork_seq = head.map_or(0, |head| head.next_seq - 1);
        Rivals {
            original,
            copy,
            lane,
            began,
            peers: self.store.slots().len().saturating_sub(1),
            fork_seq,
        }
    }

    /// Starts a second machine with a clone of a lane's disk, alongside the original.
    pub(super) async fn inject_cloned_disk(&mut self, end: Instant) {
        let Some((slot, lane)) = self.pick_original() else {
            return;
        };
        let fault_id = self.record_start(&[&slot], Vec::new());
        let copy = self.store.create_clone(&slot);
        let rivals = self.start_rival(slot, copy, lane).await;
        sleep_until(end).await;
        if self.wait_for_winner(&rivals).await == Some(Winner::Copy) {
            self.store.adopt_clone(&rivals.copy, lane);
            self.replace_original(&rivals, true).await;
        } else if rivals.copy.shows_unknown_peers() {
            // No lane can fence this clone, so it sells until someone follows its advice.
            self.store.adopt_clone(&rivals.copy, lane);
            self.join_as_new_lane(&rivals.copy, lane).await;
        }
        self.store.timeline.end_fault(fault_id);
    }

    /// Starts a clone and waits for it to be detected. The clone then joins the store as a new lane, keeping
    /// its sales.
    pub(super) async fn inject_clone_join(&mut self) {
        let Some((slot, lane)) = self.pick_original() else {
            return;
        };
        let fault_id = self.record_start(&[&slot], Vec::new());
        let copy = self.store.create_clone(&slot);
        let rivals = self.start_rival(slot, copy, lane).await;
        self.join_after_warning(&rivals).await;
        self.store.timeline.end_fault(fault_id);
    }

    /// Like `inject_clone_join`, but the clone sells while partitioned from all other lanes until `end`.
    pub(super) async fn inject_offline_clone(&mut self, end: Instant) {
        let Some((slot, lane)) = self.pick_original() else {
            return;
        };
        let fault_id = self.record_start(&[&slot], Vec::new());
        let copy = self.store.create_clone(&slot);
        let mut slots = self.store.slots().into_iter();
        let companion =
            slots.find(|it| Some(it.number()) == self.spec.companion && it.peer != slot.peer);
        let side = Vec::from_iter(
            companion
                .iter()
                .chain([&copy])
                .map(|it| it.location.clone()),
        );
        let mut others = self.peers();
        others.retain(|peer| !side.contains(peer));
        let cuts = Vec::from_iter(side.iter().flat_map(|it| links_between(it, &others)));
        for (from, to) in &cuts {
            self.store.fabric.cut(from, to);
        }
        let rivals = self.start_rival(slot, copy.clone(), lane).await;
        sleep_until(end).await;
        // A lane that restarts during a payment contacts its peers first, so the clone never finishes it.
        if self.wait_for_card_payment(&copy).await {
            self.store.kill_clone_in_payment(&copy, lane);
            self.store.start_lane(&copy).await;
        }
        for (from, to) in &cuts {
            self.store.fabric.heal(from, to);
        }
        let note = |message| self.store.timeline.record_event(&copy.name, message);
        note("is no longer partitioned".to_owned());
        self.store.repeat_announcements();
        self.supervise_split_brain(&rivals).await;
        self.join_after_warning(&rivals).await;
        self.store.timeline.end_fault(fault_id);
    }

    /// Waits while some lanes have applied the original's journal and others the clone's. openraft may panic when
    /// their logs meet. Such a lane restarts, as the real program does.
    async fn supervise_split_brain(&self, rivals: &Rivals) {
        let store = &self.store;
        let deadline = Instant::now() + WARNING_TIMEOUT;
        let is_split =
            || rivals.is_chosen(store, &rivals.original) && rivals.is_chosen(store, &rivals.copy);
        while self.spec.companion.is_some() && is_split() && Instant::now() < deadline {
            sleep(RETRY_DELAY).await;

            // A panic does not name its lane, and Raft also stops on a lane that is fenced.
            let panics = std::iter::from_fn(crate::simulation::take_raft_panic).count();
            for slot in store.slots().iter().chain([&rivals.copy]) {
                let has_failed = slot
                    .process()
                    .is_some_and(|it| it.lane.raft_status().failed.is_some());
                if has_failed && panics > 0 {
                    store.timeline.excuse(Excuse::RaftStops);
                    store
                        .timeline
                        .record_event(&slot.name, "restarts after a panic in openraft");
                    store.kill_lane(slot, CrashKind::Killed);
                    store.start_lane(slot).await;
                }
            }
        }
    }

    async fn join_after_warning(&mut self, rivals: &Rivals) {
        let Some(winner) = self.wait_for_winner(rivals).await else {
            return;
        };
        self.store.adopt_clone(&rivals.copy, rivals.lane);
        match winner {
            Winner::Original => self.join_as_new_lane(&rivals.copy, rivals.lane).await,
            Winner::Copy => self.replace_original(rivals, true).await,
        }
    }

    /// Retires a lane whose original machine has lost. That machine joins as a new lane, keeping its sales.
    async fn replace_original(&mut self, rivals: &Rivals, copy_joins_too: bool) {
        if copy_joins_too {
            self.join_as_new_lane(&rivals.copy, rivals.lane).await;
        }
        self.join_as_new_lane(&rivals.original, rivals.lane).await;
        self.store.supersede(&rivals.original, rivals.lane);
        self.retire_lane(rivals.lane).await;
    }

    /// Takes down a lane's machine and runs a spare machine from an image of its disk until `end`. The
    /// original machine then returns. If the store has accepted the spare, the original shows a warning. Each
    /// machine with sales that the store lacks joins as a new lane.
    pub(super) async fn inject_spare_machine(&mut self, end: Instant) {
        let Some((slot, lane)) = self.pick_original() else {
            return;
        };
        let began = Instant::now();
        self.wait_for_card_payment(&slot).await;
        if !self.can_be_cloned(&slot) {
            return;
        }
        let end = end + began.elapsed();
        let fault_id = self.record_start(&[&slot], Vec::new());
        let crash_kind = if self.rng.chance_permille(500) {
            CrashKind::Killed
        } else {
            CrashKind::PowerCut
        };
        self.store.kill_lane(&slot, crash_kind);
        slot.set_away(true);
        let spare = self.store.create_clone(&slot);
        let rivals = self.start_rival(slot.clone(), spare.clone(), lane).await;
        sleep_until(end).await;
        self.wait_for_card_payment(&spare).await;
        let is_accepted = rivals.is_chosen(&self.store, &spare);
        let held = |process: &SimProcess| process.lane.journal().head(lane).next_seq;
        let written = spare.process().as_ref().map_or(0, held);
        if is_accepted {
            self.store.supersede(&slot, lane);
        }
        self.store.adopt_clone(&spare, lane);
        let is_only_voter = spare.process().is_some_and(|it| {
            let raft = it.lane.raft_status();
            raft.voters.iter().eq([&raft.me])
        });
        self.store.close_lane(&spare).await;
        self.store.abandon_print_queue(&spare);
        spare.mark_gone();
        let is_drained = is_accepted
            && self
                .store
                .running_lanes()
                .iter()
                .any(|(_, peer)| held(peer) >= written);
        slot.set_away(false);
        self.store.start_lane(&slot).await;
        match self.wait_for_winner(&rivals).await {
            Some(Winner::Original) => {
                self.join_as_new_lane(&spare, lane).await;
                // A lane that claims a vote which the spare left at head office has to repeat that epoch.
                if is_only_voter {
                    for slot in self.store.slots().iter() {
                        self.store.allow_own_epoch(slot);
                    }
                }
            }
            Some(Winner::Copy) => self.replace_original(&rivals, !is_drained).await,
            None => {}
        }
        self.store.timeline.end_fault(fault_id);
    }

    /// If the scenario uses cards, waits for a while for a card payment to be in flight at this machine, so
    /// that the next step interrupts it. Returns whether there is one.
    async fn wait_for_card_payment(&self, slot: &LaneSlot) -> bool {
        let is_paying = || {
            let register = slot
                .process()
                .map(|process| process.lane.working_register());
            register.is_some_and(|register| register.cards.in_flight.is_some())
        };
        self.store.scenario.all_tenders && wait_until(CARD_PAYMENT_TIMEOUT, is_paying).await
    }

    /// Waits until the store has chosen one machine, and the other one says so or is gone.
    async fn wait_for_winner(&mut self, rivals: &Rivals) -> Option<Winner> {
        let Rivals { original, copy, .. } = rivals;
        let store = self.store.clone();
        let is_unanimous = || rivals.is_chosen(&store, original) && !rivals.is_chosen(&store, copy);
        let is_decided = || {
            let has_lost = copy.is_gone() || copy.shows_fork() || copy.shows_unknown_peers();
            original.shows_fork() || (has_lost && (!self.may_lose(rivals) || is_unanimous()))
        };
        let was_decided = wait_until(WARNING_TIMEOUT, is_decided).await
            || (self.was_disturbed_since(rivals.began)
                && wait_until(REPLACEMENT_TIMEOUT, is_decided).await);
        if !was_decided {
            let message = format!(
                "runs on a cloned disk, but no machine showed a warning within {WARNING_TIMEOUT:?}"
            );
            store
                .timeline
                .record_violation(Check::Starts, &copy.name, message);
            return None;
        }
        let winner = if original.shows_fork() {
            let wrong = (!self.may_lose(rivals))
                .then(|| "was running and reachable, but lost to its clone".to_owned());
            store
                .timeline
                .judge(Check::NeverBlocked, &original.name, wrong);
            store.supersede(original, rivals.lane);
            Winner::Copy
        } else {
            original.end_rivalry();
            Winner::Original
        };
        sleep(self.random_duration(OPERATOR_DELAY_MS)).await;
        Some(winner)
    }

    /// Returns whether a fault has hit the original, its links, its only peer or several peers. The store may then
    /// have met the clone first.
    fn may_lose(&self, rivals: &Rivals) -> bool {
        let number = rivals.original.number();
        let faults = self.disturbances_since(rivals.began);
        let hit = std::collections::BTreeSet::from_iter(faults.iter().flat_map(|it| &it.lanes));
        self.spec.kind == FaultKind::SpareMachine
            || self.spec.companion.is_some()
            || hit.len() > usize::from(rivals.peers > 1)
            || faults.iter().any(|it| {
                it.lanes.contains(&number)
                    || it
                        .links
                        .iter()
                        .any(|(from, to)| [from, to].contains(&&number))
            })
    }

    pub(super) async fn join_as_new_lane(&mut self, machine: &Arc<LaneSlot>, lane: LaneId) {
        machine.set_away(true);
        self.store.close_lane(machine).await;
        // Another fault may be starting or closing the machine.
        if !machine.is_off() {
            self.store.kill_lane(machine, CrashKind::Killed);
        }
        let deadline = Instant::now() + REPLACEMENT_TIMEOUT;
        while Instant::now() < deadline {
            let mut running = self.store.running_lanes();
            if !running.is_empty() {
                let inviter = running.swap_remove(self.rng.pick_index(running.len()));
                let joined = self.store.rejoin(machine, lane, &inviter).await;
                if let Some(successor) = joined {
                    drop(self.joined.send(successor));
                    return;
                }
                // The stopped machines may have held the votes.
                if Instant::now() + REPLACEMENT_TIMEOUT / 2 > deadline {
                    self.continue_where_waiting().await;
                }
            }
            sleep(RETRY_DELAY).await;
        }
    }
}
