//! The state of a simulated lane that persists across restarts, and the handle to each of its processes.

use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use api::CommandRequest;
use catalog::BookVersion;
use lane::{DecisionError, EditError, InvitationCode, Lane, ProposeFailure};
use ledger::{Edit, LaneId, Outcome, Proposal, Seq};
use providers::PeerId;
use tokio::sync::watch;
use tokio::time::Instant;

use super::DISK_RECOVERY_MAX;
use crate::clock::SimClock;
use crate::disk::{SimDevice, SimDisk};
use crate::executor::{Executor, ProcessId};

/// Part of every message that tells a machine that another one has its lane identity.
const FORK_TEXT: &str = "with a copy of";
/// Part of the warning on a lane that knows none of the lanes that it finds.
const UNKNOWN_PEERS_TEXT: &str = "added while it was away";

/// A simulated lane's machine: the state that persists across process restarts.
pub struct LaneSlot {
    pub name: String,
    pub peer: PeerId,
    /// The machine's location on the network. It equals `peer` unless the machine is a clone.
    pub location: PeerId,
    pub clock: Arc<SimClock>,
    pub device: SimDevice,
    /// The running process, if any.
    pub(super) process: watch::Sender<Option<SimProcess>>,
    /// Whether the lane is permanently gone.
    pub(super) gone: watch::Sender<bool>,
    /// Whether another machine has taken over this lane's identity, so that this one must stop.
    pub(super) superseded: watch::Sender<bool>,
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
    /// Whether a copy of this disk has run, and the store has yet to choose between the two.
    pub(super) has_rival: bool,
    is_in_split_epoch: bool,
    /// Whether this is a clone that can tell that it runs on another computer.
    pub(super) is_new_hardware: bool,
    /// The head of the rival's journal once it had started.
    pub(super) rival_start: Option<ledger::Head>,
    /// Whether the machine has downloaded its rival's entries into its own journal.
    pub(super) follows_rival: bool,
    /// The incarnations that ran while the machine had a rival.
    pub(super) contested_runs: Vec<ledger::Incarnation>,
    /// Whether the machine is away for repairs or switched off for the day, so that no fault can start it.
    pub(super) is_away: bool,
    /// Whether the lane has refused to start, because the store chose its rival.
    pub(super) refused_as_fork: bool,
    /// Whether the disk was rolled back since the monitor last polled the lane.
    pub(super) was_rolled_back: bool,
    /// When the lane was last seen without a Raft log that it can trust.
    pub(super) log_lost_at: Option<Instant>,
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
    pub(super) id: ProcessId,
    pub(super) executor: Executor,
}

impl SimProcess {
    /// Runs `work` in this process. Returns `None` if the process is killed first.
    pub(crate) async fn run_in_process<T, F>(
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
        self.run_in_process(async move |lane: Lane| lane.edit(edit).await)
            .await
    }

    /// Proposes a change and waits for the store to commit it.
    pub async fn propose(&self, command: Proposal) -> Result<Outcome, ProposeFailure> {
        self.run_in_process(async move |lane: Lane| lane.propose(&command).await)
            .await
            .unwrap_or(Err(ProposeFailure::NoQuorum))
    }

    /// Retires a lane from the store on behalf of a manager.
    pub async fn retire_lane(&self, retired: LaneId) -> Result<Outcome, DecisionError> {
        self.run_in_process(async move |lane: Lane| lane.retire_lane(retired, "manager").await)
            .await
            .unwrap_or(Err(DecisionError::Pending))
    }

    /// Executes a register command. Returns `None` if the process is killed before it responds.
    pub async fn execute_command(&self, command: model::Command) -> Option<api::CommandResult> {
        let request = CommandRequest { id: None, command };
        self.run_in_process(async move |lane: Lane| lane.execute(request).await)
            .await
    }

    /// Waits up to `limit` for the store to apply this lane's journal entries up to and including `seq`.
    /// Returns the last applied sequence number.
    pub async fn wait_committed(&self, seq: Seq, limit: Duration) -> Option<Seq> {
        let waited = self
            .run_in_process(async move |lane: Lane| lane.wait_until_committed(seq, limit).await);
        waited.await?.ok()
    }

    pub async fn create_invitation(&self) -> Result<InvitationCode, ProposeFailure> {
        self.run_in_process(async move |lane: Lane| lane.invite().await)
            .await
            .unwrap_or(Err(ProposeFailure::NoQuorum))
    }
}

impl LaneSlot {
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

    /// Returns whether this machine runs a clone of another lane's disk.
    pub fn is_clone(&self) -> bool {
        self.location != self.peer
    }

    /// Returns whether this machine must stop selling because another one has its lane identity.
    pub fn is_superseded(&self) -> bool {
        self.is_clone() || *self.superseded.borrow()
    }

    /// Returns whether another machine has run under this one's lane identity, and has not lost to it.
    pub fn may_be_fenced(&self) -> bool {
        self.is_superseded() || self.state().has_rival
    }

    /// Returns whether a clone and its original may each have formed a quorum in this lane's current epoch.
    pub fn is_in_split_epoch(&self) -> bool {
        self.state().is_in_split_epoch
    }

    pub fn set_in_split_epoch(&self, is_split: bool) {
        self.state().is_in_split_epoch = is_split;
    }

    /// Returns whether this is a clone that can tell that it runs on another computer.
    pub fn is_new_hardware(&self) -> bool {
        self.state().is_new_hardware
    }

    /// Returns whether the machine says that another one has its lane identity, or has continued that one's journal.
    pub fn shows_fork(&self) -> bool {
        self.shows_warning(FORK_TEXT) || self.state().refused_as_fork || self.state().follows_rival
    }

    /// Returns whether the machine asks to join again, because it knows none of the lanes that it finds.
    pub fn shows_unknown_peers(&self) -> bool {
        self.shows_warning(UNKNOWN_PEERS_TEXT)
    }

    fn shows_warning(&self, text: &str) -> bool {
        let view = self.process().map(|it| it.lane.view().borrow().clone());
        view.is_some_and(|view| view.status.warnings.iter().any(|it| it.contains(text)))
    }

    pub fn set_rival_start(&self, head: Option<ledger::Head>) {
        self.state().rival_start = head;
    }

    /// Records that the store has chosen this machine over its clone.
    pub fn end_rivalry(&self) {
        self.state().has_rival = false;
    }

    pub fn set_away(&self, is_away: bool) {
        self.state().is_away = is_away;
    }

    pub fn mark_gone(&self) {
        self.gone.send_replace(true);
    }

    pub fn is_gone(&self) -> bool {
        *self.gone.borrow()
    }

    /// Returns whether the disk was rolled back since the last call.
    pub fn take_rollback(&self) -> bool {
        std::mem::take(&mut self.state().was_rolled_back)
    }

    /// Completes once the process has stopped selling because another machine has its lane identity.
    pub async fn wait_fenced(&self) {
        if !self.is_clone() {
            let mut superseded = self.superseded.subscribe();
            let mut process = self.watch_process();
            let fails = superseded.wait_for(|superseded| *superseded).await.is_err()
                || process.wait_for(Option::is_some).await.is_err();
            if fails {
                // The sender was dropped, so the lane will never be fenced.
                std::future::pending().await
            }
        }
        self.wait_stopped().await;
    }

    /// Completes once the lane is permanently gone.
    pub async fn wait_gone(&self) {
        let mut gone = self.gone.subscribe();
        if gone.wait_for(|gone| *gone).await.is_err() {
            // The sender was dropped, so the lane will never be marked as gone.
            std::future::pending().await
        }
    }

    /// Completes once the process has stopped selling.
    async fn wait_stopped(&self) {
        let is_stop = |mode: &api::Mode| matches!(mode, api::Mode::Stopped { .. });
        let Some(process) = self.process() else {
            return;
        };
        let mut view = process.lane.view();
        let stopped = view.wait_for(|view| is_stop(&view.status.mode));
        // A process that has exited also counts as stopped.
        drop(stopped.await);
    }

    /// Returns whether `run` is the current incarnation. Responses from other incarnations are discarded.
    pub fn is_current_incarnation(&self, run: u32) -> bool {
        let process = self.process.borrow();
        process.as_ref().is_some_and(|process| process.run == run)
    }

    pub(super) fn state(&self) -> MutexGuard<'_, SlotState> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Returns whether the machine has no process, not even one that is starting or shutting down.
    pub fn is_off(&self) -> bool {
        self.state().handles.is_none()
    }

    pub fn phase(&self) -> LanePhase {
        self.state().phase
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
