//! A simulation that runs only as far as the viewer has asked, on a thread of its own.
//!
//! Invariant: the frames are those of a plain run of the session's scenario with its seed, because the only way
//! to steer is to edit that scenario's manual faults. An edit at the newest frame takes effect in the running
//! simulation. Any other edit starts a new one, which replays the past first.

use std::ops::ControlFlow;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context as _, Result, anyhow, ensure};
use parking_lot::{Condvar, Mutex, MutexGuard};
use serde_json::{Value, json};

use super::frame;
use crate::cause;
use crate::scenario::{self, FaultSpec, Scenario, SpanRange, StartTime};
use crate::simulation::{Options, RunReport, replay, simulate_observed};
use crate::store::Store;
use crate::timeline::TimelineCursor;

/// The maximum number of frames in a session, which is five hours of trading.
const FRAMES_MAX: usize = 72_000;
const FRAMES_PER_RESPONSE_MAX: usize = 1_000;
/// How long a request waits for frames before it returns those that exist.
const WAIT_MAX: Duration = Duration::from_millis(200);

pub struct LiveSession {
    seed: u64,
    state: Mutex<State>,
    changed: Condvar,
}

struct State {
    scenario: Scenario,
    /// Counts the edits, so that a page notices those made by another.
    revision: u64,
    frames: Vec<Frame>,
    /// The number of frames that the viewer has asked for.
    wanted: usize,
    run: Progress,
}

struct Frame {
    /// The virtual time since the store opened, if it has.
    open_for_ms: Option<u64>,
    json: String,
}

#[derive(Default)]
struct Progress {
    /// The revision at which this simulation was started.
    id: u64,
    frames: usize,
    is_waiting: bool,
    is_done: bool,
    report: Option<RunReport>,
    error: Option<String>,
}

impl LiveSession {
    pub fn start(scenario: Scenario, seed: u64) -> std::io::Result<Arc<LiveSession>> {
        let state = State {
            scenario,
            revision: 0,
            frames: Vec::new(),
            wanted: 1,
            run: Progress::default(),
        };
        let session = Arc::new(LiveSession {
            seed,
            state: Mutex::new(state),
            changed: Condvar::new(),
        });
        let worker = session.clone();
        std::thread::Builder::new()
            .stack_size(16 << 20)
            .spawn(move || worker.work())?;
        Ok(session)
    }

    fn wait_while(&self, condition: impl FnMut(&mut State) -> bool) -> MutexGuard<'_, State> {
        self.changed.notify_all();
        let mut state = self.state.lock();
        self.changed.wait_while(&mut state, condition);
        state
    }

    /// Locks the state, unless an edit has replaced the simulation `id`.
    fn lock_run(&self, id: u64) -> Result<MutexGuard<'_, State>> {
        Some(self.state.lock())
            .filter(|state| state.run.id == id)
            .context("the run was replaced")
    }

    fn work(self: Arc<Self>) {
        loop {
            let state = self.wait_while(|state| state.run.is_done);
            let id = state.run.id;
            let scenario = state.scenario.clone();
            drop(state);
            let result = catch_unwind(AssertUnwindSafe(|| self.run(id, &scenario)));
            let result =
                result.unwrap_or_else(|_| Err(anyhow!("the simulator panicked; see the terminal")));
            if let Ok(mut state) = self.lock_run(id) {
                state.run.is_done = true;
                state.run.error = result.err().map(|error| format!("{error:#}"));
            }
        }
    }

    fn run(self: &Arc<Self>, id: u64, scenario: &Scenario) -> Result<()> {
        frame::take_traffic();
        let session = self.clone();
        let mut cursor = TimelineCursor::default();
        let observer = Box::new(move |store: &Store| session.observe(id, store, &mut cursor));
        let report = simulate_observed(scenario, self.seed, Options::default(), observer)?;
        let mut report = report
            .context("the live view ends after five hours; save the scenario and use `run`")?;
        let scenario = self.lock_run(id)?.scenario.clone();
        report.replay = replay(&file_name(&scenario), self.seed);
        self.lock_run(id)?.run.report = Some(report.clone());
        if !report.ok {
            let found = cause::find(&scenario, &report, &mut |_| self.lock_run(id).map(drop))?;
            report.cause = Some(found);
            self.lock_run(id)?.run.report = Some(report);
        }
        Ok(())
    }

    /// Records a frame, and blocks the simulation until the viewer wants the next one.
    fn observe(&self, id: u64, store: &Store, cursor: &mut TimelineCursor) -> ControlFlow<()> {
        let opened_ms = store.timeline.opened_ms();
        let frame = Frame {
            open_for_ms: opened_ms.map(|opened_ms| store.timeline.elapsed_ms() - opened_ms),
            json: frame::capture(store, cursor).to_string(),
        };
        if let Ok(mut state) = self.lock_run(id) {
            let index = state.run.frames;
            match state.frames.get_mut(index) {
                Some(replayed) => *replayed = frame,
                None => state.frames.push(frame),
            }
            state.run.frames += 1;
            state.run.is_waiting = true;
        }
        let mut state =
            self.wait_while(|state| state.run.id == id && state.run.frames >= state.wanted);
        state.run.is_waiting = false;
        if state.run.id != id || state.run.frames >= FRAMES_MAX {
            return ControlFlow::Break(());
        }
        store.steering.schedule(&state.scenario.faults);
        ControlFlow::Continue(())
    }

    /// Runs until there are `wanted` frames. Returns JSON with the session's status and the frames after the
    /// first `known`.
    pub fn advance(&self, known: usize, wanted: usize) -> String {
        let mut state = self.state.lock();
        // A viewer that goes away must not leave the simulation running.
        state.wanted = wanted.min(state.frames.len() + FRAMES_PER_RESPONSE_MAX);
        self.changed.notify_all();
        let is_busy = |state: &mut State| state.frames.len() < wanted && !state.run.is_done;
        self.changed.wait_while_for(&mut state, is_busy, WAIT_MAX);
        let frames = state
            .frames
            .iter()
            .skip(known)
            .take(FRAMES_PER_RESPONSE_MAX);
        let frames = Vec::from_iter(frames.map(|frame| frame.json.as_str())).join(",");
        format!(
            r#"{{"status":{},"frames":[{frames}]}}"#,
            self.status(&state)
        )
    }

    fn status(&self, state: &State) -> Value {
        let scenario = &state.scenario;
        let run = &state.run;
        json!({
            "name": scenario.name,
            "description": scenario.description,
            "seed": self.seed,
            "file": file_name(scenario),
            "replay": replay(&file_name(scenario), self.seed),
            "selling_ms": scenario.duration.0,
            "is_manual": Vec::from_iter(scenario.faults.iter().map(|fault| fault.manual)),
            "revision": state.revision,
            "recorded": state.frames.len(),
            "simulated": run.frames,
            "is_done": run.is_done,
            "report": run.report,
            "exceptions": run.report.as_ref().map(|report| &report.exceptions),
            "error": run.error,
        })
    }

    /// Starts a fault right after a frame.
    pub fn inject(&self, frame: usize, mut fault: FaultSpec) -> Result<()> {
        self.edit(frame, |scenario, now_ms| {
            let lasts_ms = fault.duration.0.min(scenario.duration.0);
            fault.manual = true;
            fault.at = StartTime::After(SpanRange(now_ms, now_ms));
            fault.duration = SpanRange(lasts_ms, lasts_ms);
            scenario.faults.push(fault);
            Ok(false)
        })
    }

    /// Ends the manual fault with this index right after a frame.
    pub fn repair(&self, frame: usize, index: usize) -> Result<()> {
        self.edit(frame, |scenario, now_ms| {
            let fault = scenario.faults.get(index).filter(|fault| fault.manual);
            let at = fault
                .context("only a fault that was added by hand can be repaired")?
                .at;
            let lasts_ms = (now_ms + 1).saturating_sub(scenario.start_range_ms(at).0);
            scenario.faults[index].duration = SpanRange(lasts_ms, lasts_ms);
            Ok(true)
        })
    }

    /// Discards the frames and manual faults after a frame, and changes the scenario. `change` receives the time
    /// since the store opened, and returns whether it changed a fault that is already scheduled.
    fn edit(
        &self,
        frame: usize,
        change: impl FnOnce(&mut Scenario, u64) -> Result<bool>,
    ) -> Result<()> {
        let state = &mut *self.state.lock();
        let old = &state.scenario;
        let mut new = state.scenario.clone();
        let now_ms = state.frames.get(frame).and_then(|frame| frame.open_for_ms);
        let now_ms = now_ms.context("the store has not opened yet")?;
        ensure!(
            now_ms < old.duration.0,
            "the store has closed; rewind first"
        );
        // A fault's index seeds its random choices, so only the last faults can be removed.
        let is_later =
            |fault: &mut FaultSpec| fault.manual && old.start_range_ms(fault.at).0 > now_ms;
        let mut must_replay = !(state.run.is_waiting && state.run.frames == frame + 1);
        while new.faults.pop_if(is_later).is_some() {
            must_replay = true;
        }
        must_replay |= change(&mut new, now_ms)?;
        scenario::parse(&file_name(&new), &new.to_string())?;
        state.scenario = new;
        state.revision += 1;
        state.wanted = frame + 1;
        state.frames.truncate(frame + 1);
        if must_replay {
            state.run = Progress {
                id: state.revision,
                ..Progress::default()
            };
        }
        self.changed.notify_all();
        Ok(())
    }

    /// Returns the text of a scenario file that reproduces this run.
    pub fn scenario_file(&self) -> String {
        let scenario = &self.state.lock().scenario;
        let command = replay(&file_name(scenario), self.seed);
        format!("# Saved from the live view. To reproduce the run:\n# {command}\n{scenario}")
    }
}

fn file_name(scenario: &Scenario) -> String {
    let name = scenario.name.replace(|c: char| !c.is_alphanumeric(), "-");
    format!("{name}-live.toml")
}
