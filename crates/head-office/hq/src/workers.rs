//! The database workers, and group commit.
//!
//! A writer takes everything that is queued into one transaction, so that one sync of the disk serves many
//! stores. It needs no timer, because the next group forms while the previous one commits.
//!
//! Invariants: a response is sent only after its commit is durable, and a job that fails does not fail the
//! other jobs in its group. A call whose caller has gone before it starts is skipped.

use std::sync::Arc;

use providers::{Disk, SharedDisk};
use tokio::sync::{Mutex, Semaphore, mpsc, oneshot};
use wire::HqAck;

use crate::ingest::{self, Upload};
use crate::sql::{SqlConnection, Tx, TxMode};
use crate::{HeadOffice, HqConnections, HqError, Result};

/// The capacity of each queue. When it is full, callers wait.
const QUEUE_CAPACITY: usize = 256;
/// The weight at which a group is closed. A job weighs 1, plus 1 for each entry that it uploads.
const GROUP_WEIGHT_MAX: usize = 8_000;
/// The maximum number of attempts at a transaction that keeps deadlocking.
const ATTEMPTS_MAX: usize = 5;
/// The number of readers that reports may occupy. The others stay free for short reads.
const LENT_READERS_MAX: usize = 2;

/// A database worker. It blocks, so it needs a thread of its own.
type HqWorker = futures::future::BoxFuture<'static, ()>;
type Reply<T> = oneshot::Sender<Result<T>>;

/// A closure whose result is held back until its transaction has ended.
trait Call: Send {
    fn run(&mut self, tx: &Tx<'_>) -> Result<()>;
    fn finish(self: Box<Self>, outcome: Result<()>);
}

struct PendingCall<F, T> {
    body: F,
    result: Result<T>,
    reply: Reply<T>,
}

impl<F: Fn(&Tx<'_>) -> Result<T> + Send, T: Send> Call for PendingCall<F, T> {
    fn run(&mut self, tx: &Tx<'_>) -> Result<()> {
        // A client could otherwise queue up any amount of work, by disconnecting after each request.
        if self.reply.is_closed() {
            return Ok(());
        }

        self.result = (self.body)(tx);
        self.result.as_ref().map(drop).map_err(HqError::clone)
    }

    fn finish(self: Box<Self>, outcome: Result<()>) {
        // The caller may have dropped the receiver since. The changes are committed regardless.
        let _ = self.reply.send(outcome.and(self.result));
    }
}

enum Job {
    Call(Box<dyn Call>),
    Revocation(Box<dyn Call>),
    Upload(Box<Upload>, Reply<HqAck>),
    EmptyLog(Reply<()>),
}

#[derive(Clone)]
pub(crate) struct Queues {
    lookups: mpsc::Sender<Box<dyn Call>>,
    reads: mpsc::Sender<Box<dyn Call>>,
    writes: mpsc::Sender<Job>,
    uploads: mpsc::Sender<Job>,
    lendable: Arc<Semaphore>,
}

impl HeadOffice {
    /// Runs `body` on a snapshot of the database. It does not wait for writes.
    pub async fn read<T: Send + 'static>(
        &self,
        body: impl Fn(&Tx<'_>) -> Result<T> + Send + 'static,
    ) -> Result<T> {
        submit(&self.queues.reads, |reply| pending_call(body, reply)).await
    }

    /// Runs `body` atomically, and returns once its changes are durable. If it fails, nothing is changed.
    ///
    /// `body` runs again after a deadlock, or if another write in the same transaction fails, so it must have
    /// no effects outside the database.
    pub async fn write<T: Send + 'static>(
        &self,
        body: impl Fn(&Tx<'_>) -> Result<T> + Send + 'static,
    ) -> Result<T> {
        submit(&self.queues.writes, |reply| {
            Job::Call(pending_call(body, reply))
        })
        .await
    }

    /// Like [`HeadOffice::write`], for a change that ends someone's access. It may use the disk's reserved space, so
    /// that a full disk does not keep a stolen credential valid.
    pub(crate) async fn write_revocation(
        &self,
        body: impl Fn(&Tx<'_>) -> Result<()> + Send + 'static,
    ) -> Result<()> {
        submit(&self.queues.writes, |reply| {
            Job::Revocation(pending_call(body, reply))
        })
        .await
    }
}

impl Queues {
    /// Like [`HeadOffice::read`], for a lookup by key. It never waits for other reads, so no slow query can keep a caller
    /// from being authenticated. Lookups that are queued together share a transaction.
    pub async fn look_up<T: Send + 'static>(
        &self,
        body: impl Fn(&Tx<'_>) -> Result<T> + Send + 'static,
    ) -> Result<T> {
        submit(&self.lookups, |reply| pending_call(body, reply)).await
    }

    /// Runs `body` on a reader and `meanwhile` on this thread, and blocks until both have ended.
    pub fn lend_reader(
        &self,
        body: impl Fn(&Tx<'_>) -> Result<()> + Send + 'static,
        meanwhile: impl FnOnce(),
    ) -> Result<()> {
        let _permit = futures::executor::block_on(self.lendable.acquire());
        let (reply, response) = oneshot::channel();
        let sent = self.reads.blocking_send(pending_call(body, reply));
        sent.map_err(|_| HqError::Closed)?;
        meanwhile();
        response.blocking_recv().map_err(|_| HqError::Closed)?
    }

    /// See [`SqlConnection::empty_log`].
    pub async fn empty_log(&self) -> Result<()> {
        submit(&self.writes, Job::EmptyLog).await
    }

    pub async fn upload(&self, upload: Upload) -> Result<HqAck> {
        submit(&self.uploads, |reply| Job::Upload(Box::new(upload), reply)).await
    }
}

fn pending_call<T: Send + 'static>(
    body: impl Fn(&Tx<'_>) -> Result<T> + Send + 'static,
    reply: Reply<T>,
) -> Box<dyn Call> {
    Box::new(PendingCall {
        body,
        result: Err(HqError::Closed),
        reply,
    })
}

async fn submit<J, T>(queue: &mpsc::Sender<J>, job: impl FnOnce(Reply<T>) -> J) -> Result<T> {
    let (reply, response) = oneshot::channel();
    queue.send(job(reply)).await.map_err(|_| HqError::Closed)?;
    response.await.map_err(|_| HqError::Closed)?
}

/// The receiving end of a queue. Idle workers take turns waiting on it.
type Inbox<J> = Arc<Mutex<mpsc::Receiver<J>>>;

fn queue<J>() -> (mpsc::Sender<J>, Inbox<J>) {
    let (sender, receiver) = mpsc::channel(QUEUE_CAPACITY);
    (sender, Arc::new(Mutex::new(receiver)))
}

pub(crate) fn start(connections: HqConnections, disk: &SharedDisk) -> (Queues, Vec<HqWorker>) {
    let mut workers: Vec<HqWorker> = Vec::new();
    let mut start_readers = |connections: Vec<_>, calls_max| {
        let (calls, inbox) = queue();
        for connection in connections {
            workers.push(Box::pin(run_reader(connection, inbox.clone(), calls_max)));
        }
        calls
    };
    let lookups = start_readers(connections.lookups, QUEUE_CAPACITY);
    let reads = start_readers(connections.readers, 1);

    let mut start_writers = |connections: Vec<_>, weight_max| {
        let (jobs, inbox) = queue();
        for connection in connections {
            let writer = run_writer(connection, disk.clone(), inbox.clone(), weight_max);
            workers.push(Box::pin(writer));
        }
        jobs
    };

    let (writes, uploads) = if connections.uploaders.is_empty() {
        let jobs = start_writers(connections.writers, GROUP_WEIGHT_MAX);
        (jobs.clone(), jobs)
    } else {
        let writes = start_writers(connections.writers, 1);
        let uploads = start_writers(connections.uploaders, GROUP_WEIGHT_MAX);
        (writes, uploads)
    };

    let queues = Queues {
        lookups,
        reads,
        writes,
        uploads,
        lendable: Arc::new(Semaphore::new(LENT_READERS_MAX)),
    };
    (queues, workers)
}

async fn run_reader(
    connection: Box<dyn SqlConnection>,
    inbox: Inbox<Box<dyn Call>>,
    calls_max: usize,
) {
    let mut calls = Vec::new();
    while inbox.lock().await.recv_many(&mut calls, calls_max).await > 0 {
        let connection = connection.as_ref();
        let outcome = connection.transact(TxMode::Read, &mut || {
            // Each call keeps its own error.
            for call in &mut calls {
                _ = call.run(&Tx::new(connection));
            }
            Ok(())
        });

        for call in calls.drain(..) {
            call.finish(outcome.clone());
        }
    }
}

async fn run_writer(
    connection: Box<dyn SqlConnection>,
    disk: SharedDisk,
    inbox: Inbox<Job>,
    weight_max: usize,
) {
    loop {
        let mut group = Group::default();
        {
            let mut inbox = inbox.lock().await;
            let Some(job) = inbox.recv().await else {
                return;
            };
            group.push(job);
            while group.weight < weight_max
                && let Ok(job) = inbox.try_recv()
            {
                group.push(job);
            }
        }

        let revocations = std::mem::take(&mut group.revocations);
        let waiting = std::mem::take(&mut group.waiting_for_empty_log);
        group.commit(connection.as_ref());

        // These come last, so that removing an account also ends a token that it has just created.
        for revocation in revocations {
            commit_revocation(connection.as_ref(), disk.as_ref(), revocation);
        }

        for reply in waiting {
            let _ = reply.send(connection.empty_log());
        }
    }
}

/// Commits a revocation in a transaction of its own, so that no other job takes the reserved space.
fn commit_revocation(connection: &dyn SqlConnection, disk: &dyn Disk, mut call: Box<dyn Call>) {
    let mut write = || write_alone(connection, &mut |tx| call.run(tx));

    let mut outcome = write();
    if matches!(&outcome, Err(HqError::Storage(error)) if error.is_retryable()) {
        disk.retry_with_reserve(&mut || outcome = write());
    }

    call.finish(outcome);
}

/// Runs `body` in a write transaction of its own, and again after a deadlock.
pub(crate) fn write_alone(
    connection: &dyn SqlConnection,
    body: &mut dyn FnMut(&Tx<'_>) -> Result<()>,
) -> Result<()> {
    let mut attempts = 1;
    loop {
        match connection.transact(TxMode::Write, &mut || body(&Tx::new(connection))) {
            Err(HqError::Contended(_)) if attempts < ATTEMPTS_MAX => attempts += 1,
            outcome => return outcome,
        }
    }
}

/// The jobs that share a transaction.
#[derive(Default)]
struct Group {
    calls: Vec<Box<dyn Call>>,
    uploads: Vec<(Box<Upload>, Reply<HqAck>)>,
    revocations: Vec<Box<dyn Call>>,
    waiting_for_empty_log: Vec<Reply<()>>,
    weight: usize,
}

impl Group {
    fn push(&mut self, job: Job) {
        self.weight += 1;
        match job {
            Job::Call(call) => self.calls.push(call),
            Job::Revocation(call) => self.revocations.push(call),
            Job::EmptyLog(reply) => self.waiting_for_empty_log.push(reply),
            Job::Upload(upload, reply) => {
                self.weight += upload.batch.entry_count();
                self.uploads.push((upload, reply));
            }
        }
    }

    /// Commits the group and responds to its jobs. If a job fails, each half of the group is committed
    /// separately, until that job is alone.
    fn commit(mut self, connection: &dyn SqlConnection) {
        let mut acks = Vec::new();
        let mut has_job_failed = false;
        let outcome = write_alone(connection, &mut |tx| {
            let result = self.run(tx);
            has_job_failed = result.is_err();
            result.map(|result| acks = result)
        });

        // A failed commit is never repeated, because it may have taken effect.
        let is_outage = matches!(outcome, Err(HqError::Unavailable(_)));
        let jobs = self.calls.len() + self.uploads.len();
        if has_job_failed && !is_outage && jobs > 1 {
            let calls = self.calls.into_iter().map(Job::Call);
            let uploads = self.uploads.into_iter();
            let uploads = uploads.map(|(upload, reply)| Job::Upload(upload, reply));
            let mut rest = calls.chain(uploads);
            for count in [jobs / 2, jobs - jobs / 2] {
                debug_assert!((1..jobs).contains(&count), "splitting a group ends");
                let mut half = Group::default();
                rest.by_ref().take(count).for_each(|job| half.push(job));
                half.commit(connection);
            }
            return;
        }

        for call in self.calls {
            call.finish(outcome.clone());
        }

        // A committed group has a response for each upload.
        debug_assert!(outcome.is_err() || acks.len() == self.uploads.len());
        let mut acks = acks.into_iter();
        for (_, reply) in self.uploads {
            let ack = acks.next().unwrap_or(Err(HqError::Closed));
            let _ = reply.send(outcome.clone().and(ack));
        }
    }

    fn run(&mut self, tx: &Tx<'_>) -> Result<Vec<Result<HqAck>>> {
        for call in &mut self.calls {
            let own = Tx::new(tx.connection());
            // A job that is refused before it writes anything keeps its error without disturbing the group.
            if let Err(error) = call.run(&own)
                && own.needs_rollback()
            {
                return Err(error);
            }
        }
        let uploads = Vec::from_iter(self.uploads.iter().map(|(upload, _)| upload.as_ref()));
        ingest::ingest_group(tx, &uploads)
    }
}
