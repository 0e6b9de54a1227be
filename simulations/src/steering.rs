//! Changes the course of a run without changing its past.
//!
//! An ordinary fault has a task from the moment the store opens, so adding one reorders all tasks from then on.
//! The controls here act only at one of the monitor's polls. Invariant: until that poll, the trace is identical
//! to that of a run without them.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::ControlFlow;
use std::sync::Arc;
use std::time::Duration;

use futures::future::join_all;
use parking_lot::Mutex;
use providers::JoinHandle;
use tokio::sync::{Notify, mpsc, watch};

use crate::faults::FaultDriver;
use crate::random::SimRng;
use crate::scenario::FaultSpec;
use crate::store::Store;

/// Is called at each of the monitor's polls, and abandons the run if it breaks. Virtual time stands still while
/// it blocks. It must not read a lane's disk, because that is part of the trace.
pub type RunObserver = Box<dyn FnMut(&Store) -> ControlFlow<()> + Send>;

#[derive(Default)]
pub struct Steering {
    halted: watch::Sender<bool>,
    /// Is notified when the observer abandons the run.
    pub abandoned: Notify,
    manual: Mutex<ManualFaults>,
}

/// Faults are identified by their index in the scenario.
#[derive(Default)]
struct ManualFaults {
    waiting: BTreeMap<usize, FaultSpec>,
    known: BTreeSet<usize>,
    drivers: Vec<JoinHandle<()>>,
}

impl Steering {
    /// Ends the selling period early. Faults and payments in progress run their course, but nothing else starts.
    pub fn halt(&self) {
        self.halted.send_replace(true);
    }

    pub fn is_halted(&self) -> bool {
        *self.halted.borrow()
    }

    /// Runs `work` until it completes or the run is halted.
    pub async fn until_halted(&self, work: impl Future<Output = ()>) {
        let mut halted = self.halted.subscribe();
        tokio::select! {
            biased;
            _ = halted.wait_for(|is_halted| *is_halted) => {}
            () = work => {}
        }
    }

    /// Schedules the manual faults among `faults` that were not scheduled before.
    pub fn schedule(&self, faults: &[FaultSpec]) {
        let mut manual = self.manual.lock();
        for (number, spec) in faults.iter().enumerate() {
            if spec.manual && manual.known.insert(number) {
                manual.waiting.insert(number, spec.clone());
            }
        }
    }

    /// Starts the manual faults that are due.
    pub fn start_due_faults(&self, store: &Arc<Store>, rng: &SimRng) {
        let timeline = &store.timeline;
        let scenario = &store.scenario;
        let Some(opened_ms) = timeline.opened_ms() else {
            return;
        };
        let closes_ms = opened_ms + scenario.duration.0;
        let manual = &mut *self.manual.lock();
        let due = manual.waiting.extract_if(.., |_, spec| {
            opened_ms + scenario.start_range_ms(spec.at).0 <= timeline.elapsed_ms()
        });
        for (number, spec) in due {
            let driver = FaultDriver {
                store: store.clone(),
                number,
                first_ms: (0, 0),
                repeat_after_ms: None,
                spec,
                rng: rng.fork(&format!("fault {number}")),
                until: timeline.started_at() + Duration::from_millis(closes_ms),
                joined: mpsc::unbounded_channel().0,
            };
            manual.drivers.push(providers::spawn(driver.run()));
        }
    }

    /// Waits until the manual faults that have started are undone.
    pub async fn wait_for_faults(&self) {
        let drivers = std::mem::take(&mut self.manual.lock().drivers);
        join_all(drivers).await;
    }
}
