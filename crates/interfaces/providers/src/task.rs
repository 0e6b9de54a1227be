//! Task spawning. Tasks run on tokio in production and on the current thread's executor in the simulator.
//!
//! Invariant: a lane starts every task with [`spawn`], including its consensus tasks. This lets the simulator
//! kill or freeze a process as a whole. The executor is stored in a thread-local rather than passed as an
//! argument, because openraft spawns through a function that takes no context.
//!
//! In production this costs one thread-local lookup per spawned task.

use std::cell::RefCell;
use std::panic::Location;
use std::pin::Pin;
use std::rc::Rc;
use std::sync::Arc;
use std::task::{Context, Poll};

use futures::channel::oneshot;
use futures::future::BoxFuture;

/// An executor that replaces tokio for the tasks of one thread.
pub trait Spawner {
    /// Spawns `task`. `from` is the source location of the caller.
    fn spawn(
        &self,
        from: &'static Location<'static>,
        task: BoxFuture<'static, ()>,
    ) -> Arc<dyn Abort>;

    /// Returns a seeded random number, for code that cannot be passed a [`crate::Random`].
    fn random(&self) -> u64;
}

/// Cancels a task at its next await point, or before it starts.
pub trait Abort: Send + Sync {
    fn abort(&self);
}

thread_local! {
    static SPAWNER: RefCell<Option<Rc<dyn Spawner>>> = const { RefCell::new(None) };
}

/// A guard that keeps a [`Spawner`] installed on the current thread. Dropping the guard uninstalls it.
#[must_use]
pub struct SpawnerGuard(Option<Rc<dyn Spawner>>);

/// Installs `spawner` on the current thread. It runs every task that the thread spawns until the guard is
/// dropped.
pub fn install_spawner(spawner: Rc<dyn Spawner>) -> SpawnerGuard {
    SpawnerGuard(SPAWNER.replace(Some(spawner)))
}

impl Drop for SpawnerGuard {
    fn drop(&mut self) {
        SPAWNER.set(self.0.take());
    }
}

/// Returns a seeded random number from this thread's [`Spawner`], or `None` in production.
pub fn seeded_random() -> Option<u64> {
    SPAWNER.with_borrow(|spawner| spawner.as_ref().map(|spawner| spawner.random()))
}

/// Spawns `task` to run concurrently. Dropping the handle does not cancel it.
#[track_caller]
pub fn spawn<F>(task: F) -> JoinHandle<F::Output>
where
    F: Future + Send + 'static,
    F::Output: Send + 'static,
{
    let spawner = SPAWNER.with_borrow(Clone::clone);
    JoinHandle(match spawner {
        None => Handle::Tokio(tokio::spawn(task)),
        Some(spawner) => {
            let (sender, outcome) = oneshot::channel();
            let report = ResultSender(Some(sender));
            let task = Box::pin(async move {
                let mut report = report;
                let value = task.await;
                report.send(Ok(value));
            });
            Handle::Other {
                outcome,
                task: spawner.spawn(Location::caller(), task),
            }
        }
    })
}

/// Sends a task's result to its [`JoinHandle`].
struct ResultSender<T>(Option<oneshot::Sender<Result<T, TaskError>>>);

impl<T> ResultSender<T> {
    fn send(&mut self, result: Result<T, TaskError>) {
        if let Some(sender) = self.0.take() {
            // The join handle may have been dropped.
            let _ = sender.send(result);
        }
    }
}

impl<T> Drop for ResultSender<T> {
    fn drop(&mut self) {
        let error = if std::thread::panicking() {
            TaskError::Panicked
        } else {
            TaskError::Aborted
        };
        self.send(Err(error));
    }
}

pub struct JoinHandle<T>(Handle<T>);

enum Handle<T> {
    Tokio(tokio::task::JoinHandle<T>),
    Other {
        outcome: oneshot::Receiver<Result<T, TaskError>>,
        task: Arc<dyn Abort>,
    },
}

impl<T> JoinHandle<T> {
    pub fn abort_handle(&self) -> AbortHandle {
        AbortHandle(match &self.0 {
            Handle::Tokio(handle) => Arc::new(handle.abort_handle()),
            Handle::Other { task, .. } => task.clone(),
        })
    }
}

impl<T> Future for JoinHandle<T> {
    type Output = Result<T, TaskError>;

    fn poll(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<Self::Output> {
        match &mut self.0 {
            Handle::Tokio(handle) => Pin::new(handle).poll(cx).map_err(|error| {
                if error.is_panic() {
                    TaskError::Panicked
                } else {
                    TaskError::Aborted
                }
            }),
            Handle::Other { outcome, .. } => Pin::new(outcome)
                .poll(cx)
                .map(|result| result.unwrap_or(Err(TaskError::Aborted))),
        }
    }
}

/// The reason a task did not complete.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum TaskError {
    #[error("the task was aborted")]
    Aborted,
    #[error("the task panicked")]
    Panicked,
}

#[derive(Clone)]
pub struct AbortHandle(Arc<dyn Abort>);

impl Abort for tokio::task::AbortHandle {
    fn abort(&self) {
        // This calls the inherent method.
        self.abort();
    }
}

impl AbortHandle {
    /// Cancels the task at its next await point. Calling this again has no effect.
    pub fn abort(&self) {
        self.0.abort();
    }
}
