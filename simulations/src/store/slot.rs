//! A lane of the store through all its processes, and each of these.

use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use api::CommandRequest;
use lane::{Code, Lane, ProposeFailure};
use ledger::{LaneId, LeftWhy, Outcome, Proposal, Seq};
use providers::PeerId;
use tokio::sync::watch;
use tokio::time::Instant;

use super::STOPPED_MAX;
use crate::clock::SimClock;
use crate::disk::{SimDevice, SimDisk};
use crate::executor::{Executor, ProcessId};

/// A lane of the store, through all its processes.
pub struct Slot {
    pub name: String,
    pub peer: PeerId,
    /// Where it is plugged into the network: its peer, but for a copy of another lane's disk.
    pub place: PeerId,
    pub clock: Arc<SimClock>,
    pub device: SimDevice,
    /// The process that runs, if one does.
    pub(super) process: watch::Sender<Option<SimProcess>>,
    /// Whether its disk is lost, and it with it.
    pub(super) gone: watch::Sender<bool>,
    /// Whether another machine has gone on as its lane, so that it has to stop.
    pub(super) apart: watch::Sender<bool>,
    pub(super) state: Mutex<SlotState>,
}

#[derive(Default)]
pub(super) struct SlotState {
    /// Processes begun.
    pub(super) runs: u32,
    /// The lane that its processes are.
    pub(super) lane: Option<LaneId>,
    /// Whether the lane was started; from the second start on it has the newest release.
    pub(super) was_started: bool,
    /// The process that runs or starts.
    pub(super) begun: Option<Begun>,
    /// Since when the process stands still, if it does.
    pub(super) frozen_at: Option<Instant>,
    /// When the last standstill began and ended.
    pub(super) stood: Option<(Instant, Instant)>,
}

impl SlotState {
    /// Ends a standstill; whether there was one.
    pub(super) fn thaw(&mut self) -> bool {
        let Some(since) = self.frozen_at.take() else {
            return false;
        };
        self.stood = Some((since, Instant::now()));
        true
    }

    /// For how long the process stands still, or stood still until less than `last` ago.
    fn stood_still(&self, last: Duration) -> Duration {
        if let Some(since) = self.frozen_at {
            return since.elapsed();
        }
        let stood = self.stood.filter(|(_, until)| until.elapsed() < last);
        stood.map_or(Duration::ZERO, |(since, until)| until - since)
    }
}

/// What the simulator itself has of a process, from its first moment.
#[derive(Clone)]
pub(super) struct Begun {
    pub(super) id: ProcessId,
    pub(super) disk: Arc<SimDisk>,
}

/// A lane's process.
#[derive(Clone)]
pub struct SimProcess {
    pub lane: Lane,
    /// Which process of its lane this is, from 1.
    pub run: u32,
    pub(super) id: ProcessId,
    pub(super) executor: Executor,
}

impl SimProcess {
    /// Runs something in this process; `None` if it is killed before that is done.
    pub(super) async fn within<T, F>(
        &self,
        work: impl FnOnce(Lane) -> F + Send + 'static,
    ) -> Option<T>
    where
        T: Send + 'static,
        F: Future<Output = T> + Send + 'static,
    {
        let lane = self.lane.clone();
        let work = async move { work(lane).await };
        self.executor.call(self.id, work).await
    }

    /// Has the store agree on a change.
    pub async fn propose(&self, command: Proposal) -> Result<Outcome, ProposeFailure> {
        self.within(async move |lane: Lane| lane.propose(&command).await)
            .await
            .unwrap_or(Err(ProposeFailure::NoQuorum))
    }

    /// Takes a lane out of the store, on a manager's word.
    pub async fn retire(&self, lane: LaneId) -> Result<Outcome, ProposeFailure> {
        let command = Proposal::Retire {
            lane,
            why: LeftWhy::Retired,
            by: "manager".to_owned(),
            now_ms: self.lane.providers().clock.wall_ms(),
        };
        self.propose(command).await
    }

    /// Has the register carry out a command; `None` if the process is killed before it answers.
    pub async fn command(&self, command: sale::Command) -> Option<api::Answer> {
        let request = CommandRequest { id: None, command };
        self.within(async move |lane: Lane| lane.command(request).await)
            .await
    }

    /// How far the store has applied this lane's journal, once it has up to `seq` or after `limit`.
    pub async fn wait_shared(&self, seq: Seq, limit: Duration) -> Option<Seq> {
        let waited = self.within(async move |lane: Lane| lane.wait_shared(seq, limit).await);
        waited.await?.ok()
    }

    pub async fn invite(&self) -> Result<Code, ProposeFailure> {
        self.within(async move |lane: Lane| lane.invite().await)
            .await
            .unwrap_or(Err(ProposeFailure::NoQuorum))
    }
}

impl Slot {
    pub fn process(&self) -> Option<SimProcess> {
        self.process.borrow().clone()
    }

    pub fn watch(&self) -> watch::Receiver<Option<SimProcess>> {
        self.process.subscribe()
    }

    /// The lane's number in the simulation, from 1; 0 for a name that has none.
    pub fn number(&self) -> usize {
        let digits = self.name.trim_start_matches("lane-");
        digits.parse().unwrap_or(0)
    }

    /// Whether it works with a copy of another lane's disk.
    pub fn is_copy(&self) -> bool {
        self.place != self.peer
    }

    /// Whether its process is to stop selling, as another one works as its lane.
    pub fn is_apart(&self) -> bool {
        self.is_copy() || *self.apart.borrow()
    }

    /// Completes once its process has stopped selling because another one works as its lane.
    pub async fn fenced(&self) {
        if !self.is_copy() {
            let (mut apart, mut process) = (self.apart.subscribe(), self.watch());
            let fails = apart.wait_for(|apart| *apart).await.is_err()
                || process.wait_for(Option::is_some).await.is_err();
            if fails {
                // Nobody is left to say that it has.
                std::future::pending().await
            }
        }
        self.stopped().await;
    }

    /// Completes once the lane is gone for good.
    pub async fn has_gone(&self) {
        let mut gone = self.gone.subscribe();
        if gone.wait_for(|gone| *gone).await.is_err() {
            // Nobody is left to say that it has.
            std::future::pending().await
        }
    }

    /// Completes once its process has stopped selling.
    async fn stopped(&self) {
        let is_stop = |mode: &api::Mode| matches!(mode, api::Mode::Stop { .. });
        let Some(process) = self.process() else {
            return;
        };
        let mut view = process.lane.view();
        let stopped = view.wait_for(|view| is_stop(&view.status.mode));
        // A process that has ended has stopped, too.
        drop(stopped.await);
    }

    /// Whether `run` is the process that runs now: what another one says, nobody hears.
    pub fn runs(&self, run: u32) -> bool {
        let process = self.process.borrow();
        process.as_ref().is_some_and(|process| process.run == run)
    }

    pub(super) fn state(&self) -> MutexGuard<'_, SlotState> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Whether its process is frozen now.
    pub fn is_frozen(&self) -> bool {
        self.state().frozen_at.is_some()
    }

    /// How long the process has been standing still.
    pub fn frozen_for(&self) -> Duration {
        self.state()
            .frozen_at
            .map_or(Duration::ZERO, |at| at.elapsed())
    }

    /// Whether the lane may refuse to sell now: its disk is bad, or was a moment ago. A process that
    /// stood still meanwhile has yet to notice that its disk is good again.
    pub fn may_be_stopped(&self) -> bool {
        let stood_still = self.state().stood_still(STOPPED_MAX);
        self.device.was_bad_within(STOPPED_MAX + stood_still)
    }

    /// Whether the process stood still at some moment since `then`, or has a slow disk.
    pub fn was_held_up_since(&self, then: Instant) -> bool {
        let state = self.state();
        let thawed = state.stood.is_some_and(|(_, until)| until >= then);
        state.frozen_at.is_some() || thawed || self.device.is_slow()
    }

    /// Kills the process at its `operations`-th next operation on its disk.
    pub fn die_after_operations(&self, operations: u64) {
        if let Some(begun) = &self.state().begun {
            begun.disk.die_after(operations);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Found by mixed with seeds 50039 and 50098: a disk became good again under a frozen process.
    #[tokio::test(start_paused = true)]
    async fn how_long_a_process_stood_still_counts_for_a_while_after() {
        let last = Duration::from_secs(5);
        let seconds = |s| tokio::time::advance(Duration::from_secs(s));
        let mut state = SlotState::default();
        assert!(!state.thaw());
        assert_eq!(state.stood_still(last), Duration::ZERO);
        state.frozen_at = Some(Instant::now());
        seconds(20).await;
        assert_eq!(state.stood_still(last), Duration::from_secs(20));
        assert!(state.thaw());
        seconds(4).await;
        assert_eq!(state.stood_still(last), Duration::from_secs(20));
        seconds(1).await;
        assert_eq!(state.stood_still(last), Duration::ZERO);
    }
}
