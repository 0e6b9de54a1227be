//! The state of a simulated lane that persists across restarts, and the handle to each of its processes.

use std::sync::Arc;
use std::time::Duration;

use api::CommandRequest;
use catalog::BookVersion;
use lane::{DecisionError, EditError, InvitationCode, Lane, ProposeFailure};
use ledger::{Edit, LaneId, Outcome, Proposal, Seq};
use parking_lot::{Mutex, MutexGuard};
use providers::PeerId;
use tokio::sync::watch;
use tokio::time::Instant;

use super::DISK_RECOVERY_MAX;
use crate::checks::Check;
use crate::clock::SimClock;
use crate::disk::{SimDevice, SimDisk};
use crate::executor::{Executor, ProcessId};
use crate::lane_key::SimLaneKey;
use crate::timeline::Timeline;

/// A simulated lane's machine: the state that persists across process restarts.
pub struct LaneSlot {
    pub name: String,
    /// The machine's location on the network. It equals the peer id of its first key, unless it is a clone.
    pub location: PeerId,
    pub clock: Arc<SimClock>,
    pub device: SimDevice,
    pub(super) timeline: Arc<Timeline>,
    /// The running process, if any.
    pub(super) process: watch::Sender<Option<SimProcess>>,
    /// Whether the lane is permanently gone.
    pub(super) gone: watch::Sender<bool>,
    /// How often the machine has become a new lane.
    pub(super) generation: watch::Sender<u32>,
    pub(super) state: Mutex<SlotState>,
}

/// The stage of a lane's life. `since` is the time at which its process finished starting.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum LanePhase {
    /// The lane has crashed or is still starting.
    #[default]
    Down,
    Open {
        since: Instant,
    },
    Closing {
        since: Instant,
    },
    /// The lane has shut down cleanly.
    Closed,
}

#[derive(Default)]
pub(super) struct SlotState {
    pub(super) phase: LanePhase,
    /// The number of processes started so far.
    pub(super) incarnations: u32,
    /// The lane id that the processes run as.
    pub(super) lane: Option<LaneId>,
    /// Whether the lane has started before. From its second start on, it runs the newest release.
    pub(super) was_started: bool,
    /// The process that is running or starting.
    pub(super) handles: Option<ProcessHandles>,
    /// When the process was frozen, if it is frozen.
    pub(super) frozen_at: Option<Instant>,
    /// The peer id of the machine's current key.
    pub(super) key: String,
    /// The number of commands that the machine's cashiers have sent.
    commands: u64,
    pub(super) is_clone: bool,
    pub(super) has_twin: bool,
    /// Whether the machine's current lane has ever had a twin, whose entries can turn up late.
    pub(super) had_twin: bool,
    /// Whether the machine can tell that its files were copied.
    pub(super) is_visible_copy: bool,
    pub(super) has_damaged_journal: bool,
    /// The machine's Raft node id when it was last connected.
    pub(super) connected_node: Option<u64>,
    /// Whether the machine is away for repairs or switched off for the day, so that no fault can start it.
    pub(super) is_away: bool,
    /// Whether the disk was rolled back since the monitor last polled the lane.
    pub(super) was_rolled_back: bool,
    /// When the lane was last seen with a new Raft node that had not joined yet.
    log_lost_at: Option<Instant>,
    /// The start and end of the last freeze.
    pub(super) last_freeze: Option<(Instant, Instant)>,
}

impl SlotState {
    /// Ends a freeze and returns whether the process was frozen.
    pub(super) fn thaw(&mut self) -> bool {
        let Some(since) = self.frozen_at.take() else {
            return false;
        };
        self.last_freeze = Some((since, Instant::now()));
        true
    }

    /// Returns how long the current freeze has lasted. If the process is not frozen, returns the duration of
    /// the last freeze, provided that it ended within the past `window`.
    fn recent_freeze_duration(&self, window: Duration) -> Duration {
        if let Some(since) = self.frozen_at {
            return since.elapsed();
        }
        let last_freeze = self
            .last_freeze
            .filter(|(_, until)| until.elapsed() < window);
        last_freeze.map_or(Duration::ZERO, |(since, until)| until - since)
    }
}

/// The simulator's handles to a process. They are available even while the lane is still starting.
#[derive(Clone)]
pub(super) struct ProcessHandles {
    pub(super) id: ProcessId,
    pub(super) disk: Arc<SimDisk>,
}

/// A lane's process.
#[derive(Clone)]
pub struct SimProcess {
    pub lane: Lane,
    /// The incarnation number, starting from 1.
    pub run: u32,
    pub(crate) started_at: Instant,
    pub(super) id: ProcessId,
    pub(super) executor: Executor,
}

/// A machine and the process that runs on it.
pub type RunningLane = (Arc<LaneSlot>, SimProcess);

impl SimProcess {
    pub fn lane_id(&self) -> LaneId {
        self.lane.store.identity().lane
    }

    /// Returns what the lane shows now.
    pub fn view(&self) -> Arc<api::LaneView> {
        self.lane.store.view().borrow().clone()
    }

    /// Returns the exceptions in the committed state.
    pub fn exceptions(&self) -> Result<Vec<ledger::ExceptionRecord>, lane::LaneError> {
        self.lane.store.view_committed(|view| view.exception_list())
    }

    /// Returns the number of entries that this lane holds of `owner`'s journal.
    pub fn journal_length(&self, owner: LaneId) -> Seq {
        self.lane.store.journal().head(owner).next_seq - 1
    }

    pub fn awaits_terminal(&self) -> bool {
        self.lane.store.working_register().cards.in_flight.is_some()
    }

    /// Returns the Raft node id.
    pub fn node(&self) -> u64 {
        self.lane.store.raft_status().me
    }

    /// Runs `work` in this process. Returns `None` if the process is killed first.
    pub async fn run_in_process<T, F>(
        &self,
        work: impl FnOnce(Lane) -> F + Send + 'static,
    ) -> Option<T>
    where
        T: Send + 'static,
        F: Future<Output = T> + Send + 'static,
    {
        let lane = self.lane.clone();
        let work = async move { work(lane).await };
        self.executor.run_in_process(self.id, work).await
    }

    /// Changes reference data. Returns `None` if the process is killed before it responds.
    pub async fn edit(&self, edit: Edit) -> Option<Result<BookVersion, EditError>> {
        self.run_in_process(async move |lane: Lane| lane.store.edit(edit).await)
            .await
    }

    /// Proposes a change and waits for the store to commit it.
    pub async fn propose(&self, command: Proposal) -> Result<Outcome, ProposeFailure> {
        self.run_in_process(async move |lane: Lane| lane.store.propose(&command).await)
            .await
            .unwrap_or(Err(ProposeFailure::NoQuorum))
    }

    /// Retires a lane from the store on behalf of a manager.
    pub async fn retire_lane(&self, retired: LaneId) -> Result<Outcome, DecisionError> {
        self.run_in_process(async move |lane: Lane| {
            lane.decisions.retire_lane(retired, "manager").await
        })
        .await
        .unwrap_or(Err(DecisionError::Pending))
    }

    /// Executes a register command. Returns `None` if the process is killed before it responds.
    pub async fn execute_command(&self, command: model::Command) -> Option<api::CommandResult> {
        let request = CommandRequest { id: None, command };
        self.run_in_process(async move |lane: Lane| lane.checkout.execute(request).await)
            .await
    }

    /// Waits up to `limit` for the store to apply this lane's journal entries up to and including `seq`.
    /// Returns the last applied sequence number.
    pub async fn wait_committed(&self, seq: Seq, limit: Duration) -> Option<Seq> {
        let waited = self.run_in_process(async move |lane: Lane| {
            lane.store.wait_until_committed(seq, limit).await
        });
        waited.await?.ok()
    }

    pub async fn create_invitation(&self) -> Result<InvitationCode, ProposeFailure> {
        self.run_in_process(async move |lane: Lane| lane.decisions.open_invitation(None).await)
            .await
            .unwrap_or(Err(ProposeFailure::NoQuorum))
    }
}

impl LaneSlot {
    pub fn record_event(&self, message: impl Into<String>) {
        self.timeline.record_event(&self.name, message);
    }

    pub fn record_violation(&self, check: Check, message: impl Into<String>) {
        self.timeline.record_violation(check, &self.name, message);
    }

    /// Counts one case of `check`, and records a violation by this machine if something is `wrong`.
    pub fn judge(&self, check: Check, wrong: Option<String>) {
        self.timeline.judge(check, &self.name, wrong);
    }

    /// Like [`LaneSlot::judge`], for a condition that must hold.
    pub fn require(&self, check: Check, holds: bool, message: impl FnOnce() -> String) {
        self.judge(check, (!holds).then(message));
    }

    pub fn process(&self) -> Option<SimProcess> {
        self.process.borrow().clone()
    }

    pub fn watch_process(&self) -> watch::Receiver<Option<SimProcess>> {
        self.process.subscribe()
    }

    /// Returns the lane's number in the simulation, starting from 1, or 0 if its name has no number.
    pub fn number(&self) -> usize {
        let digits = self.name.trim_start_matches("lane-");
        digits.parse().unwrap_or(0)
    }

    /// Returns the lane that the machine runs as, once it has started.
    pub fn lane(&self) -> Option<LaneId> {
        self.state().lane
    }

    pub fn key(&self) -> SimLaneKey {
        SimLaneKey(self.state().key.clone())
    }

    /// Returns how often the machine has become a new lane.
    pub fn generation(&self) -> u32 {
        *self.generation.borrow()
    }

    pub fn watch_generation(&self) -> watch::Receiver<u32> {
        self.generation.subscribe()
    }

    /// Returns a name that changes whenever the machine becomes a new lane.
    pub fn label(&self) -> String {
        match self.generation() {
            0 => self.name.clone(),
            generation => format!("successor-{generation}-of-{}", self.name),
        }
    }

    pub(super) fn next_key(&self) -> SimLaneKey {
        SimLaneKey::of_lane(&format!("{}-{}", self.name, self.generation() + 1))
    }

    /// Switches to the next key. No earlier fault is a reason to doubt the new identity.
    pub(super) fn begin_generation(&self) {
        let mut state = self.state();
        state.key = self.next_key().0;
        state.has_twin = false;
        state.had_twin = false;
        state.is_visible_copy = false;
        state.has_damaged_journal = false;
        self.generation.send_modify(|generation| *generation += 1);
    }

    /// Returns whether this machine started with a clone of another lane's disk.
    pub fn is_clone(&self) -> bool {
        self.state().is_clone
    }

    /// Returns whether the store may still choose another copy of this machine's journal.
    pub fn has_twin(&self) -> bool {
        self.state().has_twin
    }

    pub fn set_has_twin(&self, has_twin: bool) {
        let mut state = self.state();
        state.had_twin |= state.has_twin;
        state.has_twin = has_twin;
    }

    /// Records that a file was damaged beyond what a checksum can correct.
    pub fn record_damage(&self, file: &str) {
        self.state().has_damaged_journal |= file.starts_with("journal.db");
    }

    /// Returns whether the machine is about to restart as a new lane.
    pub fn doubts_identity(&self) -> bool {
        lane::is_identity_doubted(&super::succession::mount(&self.device))
    }

    /// Tracks whether the machine has replaced its Raft node, and is waiting for the store to add the new one.
    pub fn observe_node(&self, node: u64, is_connected: bool) {
        let mut state = self.state();
        if state.connected_node.is_some_and(|known| known != node) {
            state.log_lost_at = Some(Instant::now());
        }
        if is_connected {
            state.connected_node = Some(node);
        }
    }

    pub fn command_count(&self) -> u64 {
        self.state().commands
    }

    /// Records how many commands were sent, so that the next cashier reuses no id.
    pub fn set_command_count(&self, commands: u64) {
        self.state().commands = commands;
    }

    pub fn set_away(&self, is_away: bool) {
        self.state().is_away = is_away;
    }

    pub fn is_gone(&self) -> bool {
        *self.gone.borrow()
    }

    /// Returns whether the disk was rolled back since the last call.
    pub fn take_rollback(&self) -> bool {
        std::mem::take(&mut self.state().was_rolled_back)
    }

    /// Completes once the lane is permanently gone.
    pub async fn wait_gone(&self) {
        // This cannot fail, because `self` holds the sender.
        drop(self.gone.subscribe().wait_for(|gone| *gone).await);
    }

    /// Returns whether `run` is the current incarnation. Responses from other incarnations are discarded.
    pub fn is_current_incarnation(&self, run: u32) -> bool {
        let process = self.process.borrow();
        process.as_ref().is_some_and(|process| process.run == run)
    }

    pub(super) fn state(&self) -> MutexGuard<'_, SlotState> {
        self.state.lock()
    }

    /// Returns whether the machine has no process, not even one that is starting or shutting down.
    pub fn is_off(&self) -> bool {
        self.state().handles.is_none()
    }

    pub fn phase(&self) -> LanePhase {
        self.state().phase
    }

    pub fn is_open_for(&self, duration: Duration) -> bool {
        matches!(self.phase(), LanePhase::Open { since } if since.elapsed() >= duration)
    }

    /// Returns whether the process was frozen at any time in the past `window`.
    pub fn was_frozen_within(&self, window: Duration) -> bool {
        self.is_frozen() || !self.state().recent_freeze_duration(window).is_zero()
    }

    pub fn lacked_log_within(&self, window: Duration) -> bool {
        self.state()
            .log_lost_at
            .is_some_and(|at| at.elapsed() < window)
    }

    pub fn is_frozen(&self) -> bool {
        self.state().frozen_at.is_some()
    }

    /// Returns how long the process has been frozen.
    pub fn frozen_duration(&self) -> Duration {
        self.state()
            .frozen_at
            .map_or(Duration::ZERO, |at| at.elapsed())
    }

    /// Returns whether the lane is allowed to refuse sales, because its disk is faulty or was faulty
    /// recently. Time spent frozen extends the grace period, since a frozen process cannot notice that its
    /// disk recovered.
    pub fn may_be_stopped(&self) -> bool {
        let recent_freeze_duration = self.state().recent_freeze_duration(DISK_RECOVERY_MAX);
        self.device
            .was_faulty_within(DISK_RECOVERY_MAX + recent_freeze_duration)
    }

    /// Returns whether the process has had a slow disk or has been frozen at any time since `then`.
    pub fn was_stalled_since(&self, then: Instant) -> bool {
        let state = self.state();
        let thawed = state.last_freeze.is_some_and(|(_, until)| until >= then);
        state.frozen_at.is_some() || thawed || self.device.was_slow_within(then.elapsed())
    }

    /// Kills the process after `operations` more disk operations.
    pub fn kill_after_disk_ops(&self, operations: u64) {
        if let Some(handles) = &self.state().handles {
            handles.disk.kill_after_ops(operations);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Regression test for `mixed` seeds 50039 and 50098, in which a disk recovered while its process was
    /// frozen.
    #[tokio::test(start_paused = true)]
    async fn a_freeze_is_remembered_for_a_while_after_it_ends() {
        let last = Duration::from_secs(5);
        let seconds = |s| tokio::time::advance(Duration::from_secs(s));
        let mut state = SlotState::default();
        assert!(!state.thaw());
        assert_eq!(state.recent_freeze_duration(last), Duration::ZERO);
        state.frozen_at = Some(Instant::now());
        seconds(20).await;
        assert_eq!(state.recent_freeze_duration(last), Duration::from_secs(20));
        assert!(state.thaw());
        seconds(4).await;
        assert_eq!(state.recent_freeze_duration(last), Duration::from_secs(20));
        seconds(1).await;
        assert_eq!(state.recent_freeze_duration(last), Duration::ZERO);
    }
}
