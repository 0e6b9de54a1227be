//! Runs all tasks of a simulation on one thread, in an order determined by the seed.
//!
//! Each task belongs either to a lane's process or to the world process. The world process runs cashiers,
//! faults and the network. Killing a process drops its tasks before anything else runs. Freezing a process
//! stops its tasks from being polled, and defers their wakeups until it thaws.
//!
//! Invariant: the next task to run depends only on the set of ready tasks and the seed. It never depends on
//! the order in which wakers were called, because tokio's channels wake tasks in an unspecified order.
//!
//! Timers come from tokio, whose clock is paused and jumps to the next timer when no task is ready.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::future::poll_fn;
use std::panic::{AssertUnwindSafe, Location, catch_unwind, resume_unwind};
use std::rc::Rc;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::task::{Context, Poll, Wake, Waker};

use futures::FutureExt as _;
use futures::future::BoxFuture;
use itertools::Itertools;
use parking_lot::Mutex;
use providers::{Abort, Spawner};
use tokio::task::coop::unconstrained;

use crate::random::SimRng;
use crate::trace::{self, TraceKind};

/// The maximum number of polls at one virtual instant. A simulation that exceeds it is considered livelocked.
const POLLS_PER_INSTANT_MAX: u64 = 3_000_000;

/// Identifies a simulated process. Ids are never reused.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct ProcessId(u64);

/// The process that runs people, the network and faults. It is never killed.
pub const WORLD_PROCESS: ProcessId = ProcessId(0);

/// Identifies a task. Ids are ordered by spawn time.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
struct TaskId {
    number: u64,
    /// The task's slot in the task table. The slot is reused after the task ends.
    slot: usize,
}

/// A callback that runs when a process is killed for reaching its limit on polls or disk operations.
type OnKilled = Box<dyn FnOnce() + Send>;

struct Task {
    id: TaskId,
    process: ProcessId,
    /// `None` while the task is being polled.
    future: Option<BoxFuture<'static, ()>>,
    waker: Arc<TaskWaker>,
    aborted: bool,
}

#[derive(Default)]
struct Process {
    frozen: bool,
    /// Tasks that became ready while the process was frozen.
    deferred: Vec<TaskId>,
    /// The number of polls until the process is killed.
    polls_left: Option<u64>,
    on_killed: Option<OnKilled>,
}

/// Ready tasks, in the order of their ids.
#[derive(Default)]
struct Ready {
    ids: Vec<TaskId>,
    /// Set while the executor waits for time to pass.
    waiting: Option<Waker>,
}

impl Ready {
    fn insert(&mut self, id: TaskId) {
        if let Err(slot) = self.ids.binary_search(&id) {
            self.ids.insert(slot, id);
        }
        if let Some(waker) = self.waiting.take() {
            waker.wake();
        }
    }
}

struct TaskWaker {
    id: TaskId,
    queued: AtomicBool,
    ready: Arc<Mutex<Ready>>,
}

impl Wake for TaskWaker {
    fn wake(self: Arc<Self>) {
        self.wake_by_ref();
    }

    fn wake_by_ref(self: &Arc<Self>) {
        if !self.queued.swap(true, Ordering::Relaxed) {
            self.ready.lock().insert(self.id);
        }
    }
}

/// The task table. Every poll looks up a task, so tasks are indexed by slot for fast access.
#[derive(Default)]
struct Tasks {
    slots: Vec<Option<Task>>,
    free: Vec<usize>,
    spawned: u64,
}

impl Tasks {
    fn next_id(&mut self) -> TaskId {
        self.spawned += 1;
        let slot = self.free.pop().unwrap_or_else(|| {
            self.slots.push(None);
            self.slots.len() - 1
        });
        TaskId {
            number: self.spawned,
            slot,
        }
    }

    fn get_mut(&mut self, id: TaskId) -> Option<&mut Task> {
        let task = self.slots.get_mut(id.slot)?.as_mut();
        task.filter(|task| task.id == id)
    }

    fn remove(&mut self, id: TaskId) -> Option<Task> {
        self.get_mut(id)?;
        self.free.push(id.slot);
        self.slots[id.slot].take()
    }

    /// Returns the tasks of a process, oldest first.
    fn ids_for_process(&self, process: ProcessId) -> Vec<TaskId> {
        let tasks = self.slots.iter().flatten();
        let own = tasks.filter(|task| task.process == process);
        own.map(|task| task.id).sorted().collect()
    }
}

#[derive(Default)]
struct State {
    tasks: Tasks,
    processes: BTreeMap<ProcessId, Process>,
    processes_created: u64,
    current: ProcessId,
    /// Processes whose tasks are to be dropped.
    to_reap: Vec<ProcessId>,
    order_rng: SimRng,
    /// The RNG for third-party libraries, such as openraft.
    library_rng: SimRng,
}

/// Runs the tasks of one simulation. Clones share the same state.
#[derive(Clone)]
pub struct Executor {
    state: Arc<Mutex<State>>,
    ready: Arc<Mutex<Ready>>,
}

thread_local! {
    static CURRENT: RefCell<Option<Executor>> = const { RefCell::new(None) };
}

/// Spawns `task` in the world process, so that data in flight outlives the process that sent it. Without an
/// executor, as in unit tests, it spawns a tokio task instead.
#[track_caller]
pub fn spawn_in_world(task: impl Future<Output = ()> + Send + 'static) {
    match CURRENT.with_borrow(Clone::clone) {
        Some(executor) => {
            executor.spawn(WORLD_PROCESS, task);
        }
        None => {
            tokio::spawn(task);
        }
    }
}

/// Returns a runtime whose clock advances only while every task is waiting.
pub(crate) fn paused_runtime() -> tokio::runtime::Runtime {
    tokio::runtime::Builder::new_current_thread()
        .enable_time()
        .start_paused(true)
        .build()
        .expect("a runtime without I/O always starts")
}

impl Executor {
    pub fn new(rng: &SimRng) -> Executor {
        let state = State {
            current: WORLD_PROCESS,
            order_rng: rng.fork("order of tasks"),
            library_rng: rng.fork("libraries"),
            ..State::default()
        };
        Executor {
            state: Arc::new(Mutex::new(state)),
            ready: Arc::default(),
        }
    }

    /// Runs `main` and everything it spawns until `main` completes, then drops the remaining tasks. A panic
    /// in `main` propagates to the caller, while a panic in another task ends only that task.
    pub fn run<T: Send + 'static>(&self, main: impl Future<Output = T> + Send + 'static) -> T {
        let runtime = paused_runtime();
        let _entered = providers::install_spawner(Rc::new(self.clone()));
        CURRENT.set(Some(self.clone()));
        let outcome: Arc<Mutex<Option<std::thread::Result<T>>>> = Arc::default();
        let result_slot = outcome.clone();
        self.spawn(WORLD_PROCESS, async move {
            let value = AssertUnwindSafe(main).catch_unwind().await;
            *result_slot.lock() = Some(value);
        });
        // Disable tokio's cooperative budget, since this executor controls the task order.
        let value = runtime.block_on(unconstrained(poll_fn(|cx| {
            let value = self.run_ready(cx, &outcome);
            if value.is_ready() {
                // Drop the tasks while the runtime's virtual clock is still available.
                self.drop_all();
            }
            value
        })));
        CURRENT.set(None);
        value.unwrap_or_else(|panic| resume_unwind(panic))
    }

    /// Polls tasks until `outcome` is set or no task is ready.
    fn run_ready<T>(&self, cx: &Context<'_>, outcome: &Mutex<Option<T>>) -> Poll<T> {
        let mut polls = 0;
        trace::update_time();
        while let Some((id, action)) = self.next_task(cx) {
            if self.poll(id, action)
                && let Some(value) = outcome.lock().take()
            {
                return Poll::Ready(value);
            }
            polls += 1;
            assert!(
                polls < POLLS_PER_INSTANT_MAX,
                "livelock: {polls} polls without virtual time advancing"
            );
        }
        Poll::Pending
    }

    /// Reaps killed processes, then picks a random ready task.
    fn next_task(&self, cx: &Context<'_>) -> Option<(TaskId, TaskAction)> {
        let mut state = loop {
            let state = self.state.lock();
            if state.to_reap.is_empty() {
                break state;
            }
            drop(state);
            self.reap();
        };
        let mut ready = self.ready.lock();
        let slot = match ready.ids.len() {
            0 => {
                ready.waiting = Some(cx.waker().clone());
                return None;
            }
            1 => 0,
            len => state.order_rng.pick_index(len),
        };
        let id = ready.ids.remove(slot);
        drop(ready);
        Some((id, state.take(id)))
    }

    /// Polls a task and returns whether it finished. Finished tasks are dropped here, while no lock is held.
    fn poll(&self, id: TaskId, action: TaskAction) -> bool {
        let TaskAction::Poll(mut future, waker) = action else {
            return false;
        };
        waker.queued.store(false, Ordering::Relaxed);
        let waker = Waker::from(waker);
        let mut cx = Context::from_waker(&waker);
        let polled = catch_unwind(AssertUnwindSafe(|| future.as_mut().poll(&mut cx)));
        let is_pending = matches!(polled, Ok(Poll::Pending));
        let mut state = self.state.lock();
        state.current = WORLD_PROCESS;
        if is_pending && let Some(task) = state.tasks.get_mut(id) {
            task.future = Some(future);
            return false;
        }
        let ended = state.tasks.remove(id);
        drop(state);
        drop(ended);
        drop(future);
        true
    }

    /// Drops the tasks of killed processes and runs their `on_killed` callbacks.
    fn reap(&self) {
        loop {
            let (tasks, on_killed) = {
                let mut state = self.state.lock();
                let Some(id) = state.to_reap.pop() else {
                    return;
                };
                let ended = state.processes.remove(&id);
                let ids = state.tasks.ids_for_process(id);
                let tasks = ids
                    .into_iter()
                    .filter_map(|task| state.tasks.remove(task))
                    .collect_vec();
                (tasks, ended.and_then(|process| process.on_killed))
            };
            drop(tasks);
            if let Some(on_killed) = on_killed {
                on_killed();
            }
        }
    }

    fn drop_all(&self) {
        let mut tasks = std::mem::take(&mut self.state.lock().tasks.slots);
        tasks.sort_unstable_by_key(|task| task.as_ref().map(|task| task.id));
        drop(tasks);
    }

    /// Creates a process with no tasks. `on_killed` is called if the process is killed for reaching its limit
    /// on polls or disk operations.
    pub fn new_process(&self, on_killed: impl FnOnce() + Send + 'static) -> ProcessId {
        let mut state = self.state.lock();
        state.processes_created += 1;
        let id = ProcessId(state.processes_created);
        let process = Process {
            on_killed: Some(Box::new(on_killed)),
            ..Process::default()
        };
        state.processes.insert(id, process);
        id
    }

    /// Spawns `task` in a process. If the process has exited, the task never runs.
    #[track_caller]
    pub fn spawn(
        &self,
        process: ProcessId,
        task: impl Future<Output = ()> + Send + 'static,
    ) -> Arc<dyn Abort> {
        self.spawn_at(Location::caller(), process, Box::pin(task))
    }

    fn spawn_at(
        &self,
        from: &'static Location<'static>,
        process: ProcessId,
        future: BoxFuture<'static, ()>,
    ) -> Arc<dyn Abort> {
        let mut state = self.state.lock();
        let id = state.tasks.next_id();
        trace::record(
            TraceKind::Spawn,
            &[process.0, id.number, u64::from(from.line())],
            || {
                let file = from.file().rsplit('/').next().unwrap_or_default();
                let process = process.0;
                let task = id.number;
                format!("process {process} task {task} at {file}:{}", from.line())
            },
        );
        let waker = Arc::new(TaskWaker {
            id,
            queued: AtomicBool::new(false),
            ready: self.ready.clone(),
        });
        let handle = Arc::new(TaskHandle {
            id,
            executor: self.clone(),
        });
        if process != WORLD_PROCESS && !state.processes.contains_key(&process) {
            state.tasks.free.push(id.slot);
            return handle;
        }
        let task = Task {
            id,
            process,
            future: Some(future),
            waker: waker.clone(),
            aborted: false,
        };
        state.tasks.slots[id.slot] = Some(task);
        drop(state);
        waker.wake();
        handle
    }

    /// Runs `task` in a process and waits for its result. Returns `None` if the process is killed first.
    pub async fn run_in_process<T: Send + 'static>(
        &self,
        process: ProcessId,
        task: impl Future<Output = T> + Send + 'static,
    ) -> Option<T> {
        let (sender, outcome) = futures::channel::oneshot::channel();
        self.spawn(process, async move {
            // The receiver is gone if the simulation has ended.
            let _ = sender.send(task.await);
        });
        outcome.await.ok()
    }

    /// Kills a process without calling `on_killed`. None of its tasks is polled again.
    pub fn kill(&self, process: ProcessId) {
        let mut state = self.state.lock();
        if let Some(process) = state.processes.get_mut(&process) {
            process.on_killed = None;
        }
        state.to_reap.push(process);
    }

    /// Kills the process that is currently being polled, and calls its `on_killed`.
    pub fn kill_from_within(&self, process: ProcessId) {
        self.state.lock().to_reap.push(process);
    }

    /// Kills a process after `polls` more polls, which stops it at an arbitrary await point.
    pub fn kill_after_polls(&self, process: ProcessId, polls: u64) {
        if let Some(process) = self.state.lock().processes.get_mut(&process) {
            process.polls_left = Some(polls.max(1));
        }
    }

    /// Stops polling a process's tasks until it is thawed.
    pub fn freeze(&self, process: ProcessId) {
        if let Some(process) = self.state.lock().processes.get_mut(&process) {
            process.frozen = true;
        }
    }

    pub fn thaw(&self, process: ProcessId) {
        if let Some(process) = self.state.lock().processes.get_mut(&process) {
            process.frozen = false;
            for task in process.deferred.drain(..) {
                self.ready.lock().insert(task);
            }
        }
    }
}

/// The action to take for a ready task.
enum TaskAction {
    Poll(BoxFuture<'static, ()>, Arc<TaskWaker>),
    Drop(#[expect(dead_code, reason = "held to be dropped")] Task),
    Nothing,
}

impl State {
    fn take(&mut self, id: TaskId) -> TaskAction {
        let Some(task) = self.tasks.get_mut(id) else {
            return TaskAction::Nothing;
        };
        let owner = task.process;
        if let Some(process) = self.processes.get_mut(&owner) {
            if process.frozen {
                process.deferred.push(id);
                return TaskAction::Nothing;
            }
            if let Some(left) = &mut process.polls_left {
                *left -= 1;
                if *left == 0 {
                    self.to_reap.push(owner);
                    return TaskAction::Nothing;
                }
            }
        }
        if task.aborted {
            return self
                .tasks
                .remove(id)
                .map_or(TaskAction::Nothing, TaskAction::Drop);
        }
        self.current = owner;
        trace::record(TraceKind::Poll, &[owner.0, id.number], || {
            format!("process {} task {}", owner.0, id.number)
        });
        match task.future.take() {
            Some(future) => TaskAction::Poll(future, task.waker.clone()),
            None => TaskAction::Nothing,
        }
    }
}

struct TaskHandle {
    id: TaskId,
    executor: Executor,
}

impl Abort for TaskHandle {
    fn abort(&self) {
        if let Some(task) = self.executor.state.lock().tasks.get_mut(self.id) {
            task.aborted = true;
            task.waker.wake_by_ref();
        }
    }
}

/// Exposes the executor to lane code. A spawned task belongs to the same process as its parent.
impl Spawner for Executor {
    fn spawn(
        &self,
        from: &'static Location<'static>,
        task: BoxFuture<'static, ()>,
    ) -> Arc<dyn Abort> {
        let process = self.state.lock().current;
        self.spawn_at(from, process, task)
    }

    fn random(&self) -> u64 {
        self.state.lock().library_rng.next_u64()
    }
}
